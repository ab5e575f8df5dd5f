//! Handles TxnOffsetCommit, which adds a group's offsets to a transaction so they take effect when it commits.
//!
//! The request is converted to an OffsetCommit for the group coordinator.

use super::group::response_error;
use super::group_requests::SplitCommit;
use super::{Broker, Served, Serving};
use crate::cluster::Resource;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use crate::wire::messages::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use crate::wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use crate::wire::messages::{
    OffsetCommitRequest, OffsetCommitResponse, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};
use crate::wire::{ErrorCode, Request, ResponseKind};
use std::sync::Arc;

/// The first version whose clients can handle COORDINATOR_LOAD_IN_PROGRESS.
const MIN_VERSION_WITH_LOAD_IN_PROGRESS: i16 = 2;

impl Broker {
    /// Handles a TxnOffsetCommit request. `verified` is the transaction coordinator's result, if it has been consulted.
    pub(super) fn handle_txn_offset_commit(
        &mut self,
        (pending, request): (&Pending, &Arc<Request>),
        body: &TxnOffsetCommitRequest,
        verified: Option<Result<(), ErrorCode>>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let may_write =
            self.authorize(pending.conn, AclOperation::Write, Resource::TransactionalId(&body.transactional_id));
        let may_read = || self.authorize(pending.conn, AclOperation::Read, Resource::Group(&body.group_id));
        if let Err(error) = may_write.and_then(|()| may_read()) {
            return Served::Now(response(
                pending.version,
                SplitCommit::from_request(&to_offset_commit(body)).into_error_response(error),
            ));
        }
        let commit = self.split_commit(pending, &to_offset_commit(body));
        if commit.accepted.topics.is_empty() {
            return Served::Now(response(pending.version, commit.rejected));
        }
        let rejection = match verified {
            _ if body.group_id.is_empty() => Some(ErrorCode::INVALID_GROUP_ID),
            None if self.maybe_verify_offsets((pending, request), body, serving) => return Served::Parked,
            None | Some(Ok(())) => None,
            Some(Err(error)) => Some(response_error(error)),
        };
        match rejection {
            Some(error) => Served::Now(response(pending.version, commit.into_error_response(error))),
            None => self.commit_offsets((pending, request), commit, serving),
        }
    }
}

pub(super) fn to_offset_commit(body: &TxnOffsetCommitRequest) -> OffsetCommitRequest {
    let partition = |partition: &TxnOffsetCommitRequestPartition| {
        OffsetCommitRequestPartition::default()
            .with_partition_index(partition.partition_index)
            .with_committed_offset(partition.committed_offset)
            .with_committed_leader_epoch(partition.committed_leader_epoch)
            .with_committed_metadata(partition.committed_metadata.clone())
    };
    let topic = |topic: &TxnOffsetCommitRequestTopic| {
        OffsetCommitRequestTopic::default()
            .with_name(topic.name.clone())
            .with_partitions(topic.partitions.iter().map(partition).collect())
    };
    OffsetCommitRequest::default()
        .with_group_id(body.group_id.clone())
        .with_generation_id_or_member_epoch(body.generation_id)
        .with_member_id(body.member_id.clone())
        .with_group_instance_id(body.group_instance_id.clone())
        .with_topics(body.topics.iter().map(topic).collect())
}

/// Converts an OffsetCommit response to a TxnOffsetCommit response.
pub(super) fn response(version: i16, commit_response: OffsetCommitResponse) -> ResponseKind {
    let error = |error: i16| match ErrorCode(error) {
        ErrorCode::COORDINATOR_LOAD_IN_PROGRESS if version < MIN_VERSION_WITH_LOAD_IN_PROGRESS => {
            ErrorCode::COORDINATOR_NOT_AVAILABLE
        }
        error => error,
    };
    let topics = commit_response.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|partition| {
            TxnOffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error(partition.error_code).0)
        });
        TxnOffsetCommitResponseTopic::default().with_name(topic.name).with_partitions(partitions.collect())
    });
    ResponseKind::TxnOffsetCommit(TxnOffsetCommitResponse::default().with_topics(topics.collect()))
}

//! Handles OffsetFetch, which returns the committed offsets of one group, or of several since version 8 (KIP-709).

use super::coordinators::request_token;
use super::group_requests::{PartialGroupResponse, request_context};
use super::{Broker, Served, Serving};
use crate::cluster::Resource;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use crate::wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions, OffsetFetchResponseTopic,
    OffsetFetchResponseTopics,
};
use crate::wire::messages::{OffsetFetchRequest, OffsetFetchResponse};
use crate::wire::{ErrorCode, Request, ResponseKind, StrBytes};
use std::sync::Arc;

/// The first version that can request multiple groups.
const FIRST_WITH_GROUPS: i16 = 8;

/// The first version with a group-level error code.
const FIRST_WITH_ERROR: i16 = 2;

/// The per-group responses, in request order. An entry is `None` until its coordinator responds.
pub(super) type GroupResponses = Vec<Option<OffsetFetchResponseGroup>>;

impl Broker {
    pub(super) fn offset_fetch(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &OffsetFetchRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let groups = requested_groups(pending.version, body);
        let fetch_now = |requested: &OffsetFetchRequestGroup| {
            let allowed = self.authorize(pending.conn, AclOperation::Describe, Resource::Group(&requested.group_id));
            match allowed.and_then(|()| self.coordinators.shard(self.partition_of_group(&requested.group_id))) {
                Err(error) => Some(group_error(pending.version, requested, error)),
                Ok(shard) => (!body.require_stable).then(|| shard.fetch_offsets(requested)),
            }
        };
        let responses: GroupResponses = groups.iter().map(fetch_now).collect();
        let waiting: Vec<usize> = (0..groups.len()).filter(|part| responses[*part].is_none()).collect();
        if waiting.is_empty() {
            return Served::Now(self.offset_fetch_response(pending, body, responses.into_iter().flatten().collect()));
        }
        let request_id = self.coordinators.add_pending(pending, request, PartialGroupResponse::OffsetFetch(responses));
        for part in waiting {
            let mut context = request_context(request_id, request);
            context.token = request_token(request_id, part);
            let partition = self.partition_of_group(&groups[part].group_id);
            self.with_shard(partition, serving, |shard, turn| {
                shard.fetch_stable_offsets(turn, &context, &groups[part]);
            });
        }
        Served::Parked
    }

    /// Builds the response, withholding the offsets of topics that the caller can't describe.
    pub(super) fn offset_fetch_response(
        &self,
        pending: &Pending,
        body: &OffsetFetchRequest,
        mut responses: Vec<OffsetFetchResponseGroup>,
    ) -> ResponseKind {
        for (group, requested) in responses.iter_mut().zip(requested_groups(pending.version, body)) {
            let is_unauthorized = |topic: &OffsetFetchResponseTopics| {
                !self.allows(pending.conn, AclOperation::Describe, Resource::Topic(&topic.name))
            };
            // If the caller requested all topics, don't reveal that the unauthorized ones exist.
            group.topics.retain(|topic| requested.topics.is_some() || !is_unauthorized(topic));
            for topic in group.topics.iter_mut().filter(|topic| is_unauthorized(topic)) {
                let indexes = topic.partitions.iter().map(|partition| partition.partition_index);
                topic.partitions =
                    indexes.map(|index| partition_error(index, ErrorCode::TOPIC_AUTHORIZATION_FAILED)).collect();
            }
        }
        versioned_response(pending.version, responses)
    }
}

/// Returns the requested groups, regardless of the request version.
fn requested_groups(version: i16, body: &OffsetFetchRequest) -> Vec<OffsetFetchRequestGroup> {
    if version >= FIRST_WITH_GROUPS {
        return body.groups.clone();
    }
    let topic = |topic: &crate::wire::messages::offset_fetch_request::OffsetFetchRequestTopic| {
        OffsetFetchRequestTopics::default()
            .with_name(topic.name.clone())
            .with_partition_indexes(topic.partition_indexes.clone())
    };
    let topics = body.topics.as_ref().map(|topics| topics.iter().map(topic).collect());
    vec![OffsetFetchRequestGroup::default().with_group_id(body.group_id.clone()).with_topics(topics)]
}

/// Builds the error response for one group.
fn group_error(version: i16, requested: &OffsetFetchRequestGroup, error: ErrorCode) -> OffsetFetchResponseGroup {
    let group = OffsetFetchResponseGroup::default().with_group_id(requested.group_id.clone());
    if version >= FIRST_WITH_ERROR {
        return group.with_error_code(error.0);
    }
    let partition = |index: &i32| partition_error(*index, error);
    let topic = |topic: &OffsetFetchRequestTopics| {
        OffsetFetchResponseTopics::default()
            .with_name(topic.name.clone())
            .with_partitions(topic.partition_indexes.iter().map(partition).collect())
    };
    group.with_topics(requested.topics.iter().flatten().map(topic).collect())
}

fn partition_error(index: i32, error: ErrorCode) -> OffsetFetchResponsePartitions {
    OffsetFetchResponsePartitions::default()
        .with_partition_index(index)
        .with_committed_offset(-1)
        .with_committed_leader_epoch(-1)
        .with_metadata(Some(StrBytes::new()))
        .with_error_code(error.0)
}

/// Builds the response in the format for `version`.
fn versioned_response(version: i16, mut groups: Vec<OffsetFetchResponseGroup>) -> ResponseKind {
    if version >= FIRST_WITH_GROUPS {
        return ResponseKind::OffsetFetch(OffsetFetchResponse::default().with_groups(groups));
    }
    let group = groups.swap_remove(0);
    let partition = |partition: OffsetFetchResponsePartitions| {
        OffsetFetchResponsePartition::default()
            .with_partition_index(partition.partition_index)
            .with_committed_offset(partition.committed_offset)
            .with_committed_leader_epoch(partition.committed_leader_epoch)
            .with_metadata(partition.metadata)
            .with_error_code(partition.error_code)
    };
    let topic = |topic: OffsetFetchResponseTopics| {
        OffsetFetchResponseTopic::default()
            .with_name(topic.name)
            .with_partitions(topic.partitions.into_iter().map(partition).collect())
    };
    let response = OffsetFetchResponse::default().with_topics(group.topics.into_iter().map(topic).collect());
    let error = if version >= FIRST_WITH_ERROR { group.error_code } else { 0 };
    ResponseKind::OffsetFetch(response.with_error_code(error))
}

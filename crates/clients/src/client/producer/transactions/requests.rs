//! Orders, routes, and builds transactional requests (`TxnRequestHandler`).
//!
//! Only one is in flight at a time, and no batch is sent in the meantime.

use super::super::sequences::ProducerIdAndEpoch;
use super::super::transaction_manager::{ProducerState, TransactionManager};
use super::{CallNumber, GroupMetadata, TransactionOffset};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition, by_topic};
use crate::client::find_coordinator::CoordinatorType;
use crate::client::request_fields::topic_name;
use crate::network::NodeId;
use crate::wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use crate::wire::messages::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use crate::wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, EndTxnRequest, GroupId, InitProducerIdRequest, ProducerId,
    TransactionalId, TxnOffsetCommitRequest,
};
use crate::wire::{ApiKey, RequestKind, str_bytes};
use std::sync::Arc;

/// The last request versions before `transaction.version` 2.
const MAX_TXN_V1_END_TXN_VERSION: i16 = 4;
const MAX_TXN_V1_OFFSET_COMMIT_VERSION: i16 = 4;
/// The last AddPartitionsToTxn version for clients. Only partition leaders send later versions.
const MAX_CLIENT_ADD_PARTITIONS_VERSION: i16 = 3;

/// A request's type and contents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TxnRequestKind {
    FindCoordinator(CoordinatorType, Arc<str>),
    InitProducerId {
        identity: ProducerIdAndEpoch,
        is_bump: bool,
    },
    AddPartitions {
        identity: ProducerIdAndEpoch,
        partitions: Arc<[TopicPartition]>,
    },
    AddOffsets {
        identity: ProducerIdAndEpoch,
        offsets: Arc<[TransactionOffset]>,
        group: Arc<GroupMetadata>,
    },
    CommitOffsets {
        identity: ProducerIdAndEpoch,
        offsets: Arc<[TransactionOffset]>,
        group: Arc<GroupMetadata>,
        is_v2: bool,
    },
    EndTxn {
        identity: ProducerIdAndEpoch,
        is_commit: bool,
        is_v2: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionalRequest {
    pub(super) kind: TxnRequestKind,
    /// An earlier attempt failed or couldn't be sent, so this one backs off first.
    pub(super) is_retry: bool,
    /// Overrides `retry.backoff.ms`.
    pub(super) backoff: Option<SimDuration>,
    /// The application call that is waiting for the response.
    pub(super) call: Option<CallNumber>,
}

impl TransactionalRequest {
    /// Returns the position in the queue order (`Priority`): coordinator lookups, the producer ID, the transaction's
    /// contents, its end, and finally an epoch bump.
    fn priority(&self) -> u8 {
        match self.kind {
            TxnRequestKind::FindCoordinator(..) => 0,
            TxnRequestKind::InitProducerId { is_bump: false, .. } => 1,
            TxnRequestKind::AddPartitions { .. }
            | TxnRequestKind::AddOffsets { .. }
            | TxnRequestKind::CommitOffsets { .. } => 2,
            TxnRequestKind::EndTxn { .. } => 3,
            TxnRequestKind::InitProducerId { is_bump: true, .. } => 4,
        }
    }

    pub fn api(&self) -> ApiKey {
        match self.kind {
            TxnRequestKind::FindCoordinator(..) => ApiKey::FindCoordinator,
            TxnRequestKind::InitProducerId { .. } => ApiKey::InitProducerId,
            TxnRequestKind::AddPartitions { .. } => ApiKey::AddPartitionsToTxn,
            TxnRequestKind::AddOffsets { .. } => ApiKey::AddOffsetsToTxn,
            TxnRequestKind::CommitOffsets { .. } => ApiKey::TxnOffsetCommit,
            TxnRequestKind::EndTxn { .. } => ApiKey::EndTxn,
        }
    }

    /// Returns the maximum request version, or `None` to use the highest that both sides support.
    pub(in super::super) fn version_limit(&self) -> Option<i16> {
        match self.kind {
            TxnRequestKind::AddPartitions { .. } => Some(MAX_CLIENT_ADD_PARTITIONS_VERSION),
            TxnRequestKind::CommitOffsets { is_v2: false, .. } => Some(MAX_TXN_V1_OFFSET_COMMIT_VERSION),
            TxnRequestKind::EndTxn { is_v2: false, .. } => Some(MAX_TXN_V1_END_TXN_VERSION),
            _ => None,
        }
    }

    /// Returns the delay before sending, which is at most `retry.backoff.ms`.
    pub(in super::super) fn delay(&self, retry_backoff: SimDuration) -> SimDuration {
        match self.is_retry {
            true => self.backoff.unwrap_or(retry_backoff).min(retry_backoff),
            false => SimDuration::ZERO,
        }
    }

    fn is_end_txn(&self) -> bool {
        matches!(self.kind, TxnRequestKind::EndTxn { .. })
    }

    /// Builds the request body with the producer's transactional ID and timeout.
    pub(in super::super) fn body(&self, id: Option<&str>, timeout_ms: i32, version: i16) -> RequestKind {
        let id = id.map(|id| TransactionalId(str_bytes(id)));
        let required_id = || id.clone().expect("only a transactional producer sends this request");
        match &self.kind {
            TxnRequestKind::FindCoordinator(coordinator_type, key) => {
                RequestKind::FindCoordinator(coordinator_type.single_key_request(str_bytes(key), version))
            }
            TxnRequestKind::InitProducerId { identity: (producer_id, epoch), .. } => RequestKind::InitProducerId(
                InitProducerIdRequest::default()
                    .with_transactional_id(id)
                    .with_transaction_timeout_ms(timeout_ms)
                    .with_producer_id(ProducerId(*producer_id))
                    .with_producer_epoch(*epoch),
            ),
            TxnRequestKind::AddPartitions { identity: (producer_id, epoch), partitions } => {
                RequestKind::AddPartitionsToTxn(
                    AddPartitionsToTxnRequest::default()
                        .with_v3_and_below_transactional_id(required_id())
                        .with_v3_and_below_producer_id(ProducerId(*producer_id))
                        .with_v3_and_below_producer_epoch(*epoch)
                        .with_v3_and_below_topics(topics_to_add(partitions)),
                )
            }
            TxnRequestKind::AddOffsets { identity: (producer_id, epoch), group, .. } => RequestKind::AddOffsetsToTxn(
                AddOffsetsToTxnRequest::default()
                    .with_transactional_id(required_id())
                    .with_producer_id(ProducerId(*producer_id))
                    .with_producer_epoch(*epoch)
                    .with_group_id(GroupId(str_bytes(&group.group))),
            ),
            TxnRequestKind::CommitOffsets { identity, offsets, group, .. } => RequestKind::TxnOffsetCommit(
                txn_offset_commit_request(required_id(), *identity, offsets, group, version),
            ),
            TxnRequestKind::EndTxn { identity: (producer_id, epoch), is_commit, .. } => RequestKind::EndTxn(
                EndTxnRequest::default()
                    .with_transactional_id(required_id())
                    .with_producer_id(ProducerId(*producer_id))
                    .with_producer_epoch(*epoch)
                    .with_committed(*is_commit),
            ),
        }
    }
}

fn topics_to_add(partitions: &[TopicPartition]) -> Vec<AddPartitionsToTxnTopic> {
    let topics = by_topic(partitions).into_iter();
    topics
        .map(|(name, partitions)| {
            AddPartitionsToTxnTopic::default().with_name(topic_name(&name)).with_partitions(partitions)
        })
        .collect()
}

fn txn_offset_commit_request(
    id: TransactionalId,
    (producer_id, epoch): ProducerIdAndEpoch,
    offsets: &[TransactionOffset],
    group: &GroupMetadata,
    version: i16,
) -> TxnOffsetCommitRequest {
    let mut topics: SortedMap<&str, Vec<TxnOffsetCommitRequestPartition>> = SortedMap::new();
    for offset in offsets {
        let partition = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(offset.partition.partition)
            .with_committed_offset(offset.offset)
            .with_committed_leader_epoch(if version >= 2 { offset.leader_epoch.unwrap_or(-1) } else { -1 })
            .with_committed_metadata(Some(str_bytes(&offset.metadata)));
        topics.entry(&offset.partition.topic).or_default().push(partition);
    }
    let topics = topics.iter().map(|(name, partitions)| {
        TxnOffsetCommitRequestTopic::default().with_name(topic_name(name)).with_partitions(partitions.clone())
    });
    let request = TxnOffsetCommitRequest::default()
        .with_transactional_id(id)
        .with_group_id(GroupId(str_bytes(&group.group)))
        .with_producer_id(ProducerId(producer_id))
        .with_producer_epoch(epoch)
        .with_topics(topics.collect());
    match version {
        0..3 => request,
        _ => request
            .with_generation_id(group.generation)
            .with_member_id(str_bytes(&group.member))
            .with_group_instance_id(group.instance.as_deref().map(str_bytes)),
    }
}

impl TransactionManager {
    pub(super) fn enqueue(&mut self, kind: TxnRequestKind, call: Option<CallNumber>) {
        self.insert_by_priority(TransactionalRequest { kind, is_retry: false, backoff: None, call });
    }

    fn insert_by_priority(&mut self, request: TransactionalRequest) {
        let requests = &mut self.transaction.requests;
        let at = requests.iter().take_while(|other| other.priority() <= request.priority()).count();
        requests.insert(at, request);
    }

    /// Requeues a request for a retry.
    pub(in super::super) fn retry(&mut self, request: TransactionalRequest) {
        self.insert_by_priority(TransactionalRequest { is_retry: true, ..request });
    }

    /// Queues a request to add all the new partitions.
    pub(super) fn add_new_partitions(&mut self) {
        let new = std::mem::take(&mut self.transaction.new_partitions);
        if new.is_empty() {
            return;
        }
        self.transaction.pending_partitions.extend(new);
        let partitions = self.transaction.pending_partitions.iter().cloned().collect();
        self.enqueue(TxnRequestKind::AddPartitions { identity: self.identity, partitions }, None);
    }

    /// Queues a TxnOffsetCommit for these offsets and any that are still pending.
    pub(super) fn commit_offsets(
        &mut self,
        offsets: impl IntoIterator<Item = TransactionOffset>,
        group: Arc<GroupMetadata>,
        call: Option<CallNumber>,
    ) {
        let (identity, is_v2) = (self.identity, self.transaction.is_v2);
        let pending = &mut self.transaction.pending_offsets;
        pending.extend(offsets.into_iter().map(|offset| (offset.partition.clone(), offset)));
        let offsets = pending.values().cloned().collect();
        self.enqueue(TxnRequestKind::CommitOffsets { identity, offsets, group, is_v2 }, call);
    }

    /// Takes the next request to send, if any. `has_batches` says whether any batch is unacknowledged.
    ///
    /// EndTxn waits until there are no such batches. In an error state, the transaction's requests fail instead of
    /// being sent. If the coordinator is unknown, a lookup goes first.
    pub fn next_request(&mut self, has_batches: bool) -> Option<TransactionalRequest> {
        self.add_new_partitions();
        while let Some(next) = self.transaction.requests.front() {
            let is_end_txn = next.is_end_txn();
            if is_end_txn && has_batches {
                return None;
            }
            let request = self.transaction.requests.pop_front()?;
            let is_abortable = matches!(self.state(), ProducerState::AbortableError(_));
            if let Some(error) = self.last_error.clone().filter(|_| self.has_error()) {
                // An abort will need the coordinator.
                if is_abortable && matches!(request.kind, TxnRequestKind::FindCoordinator(..)) {
                    return Some(request);
                }
                self.transaction.finish_call(request.call, Err(error));
            } else if is_end_txn && !self.transaction.started {
                // No broker knows about the transaction, so there's nothing to send.
                self.reset_transaction_state();
                self.transaction.finish_call(request.call, Ok(()));
            } else if self.destination(&request) == Destination::Coordinator(None) {
                self.look_up_coordinator_for(&request);
                self.retry(request);
            } else {
                return Some(request);
            }
        }
        None
    }

    /// Returns where a request should go.
    pub(in super::super) fn destination(&self, request: &TransactionalRequest) -> Destination {
        match request.kind {
            TxnRequestKind::FindCoordinator(..) => Destination::AnyBroker,
            TxnRequestKind::InitProducerId { .. } if !self.is_transactional() => Destination::AnyBroker,
            TxnRequestKind::CommitOffsets { .. } => Destination::Coordinator(self.transaction.group_coordinator),
            _ => Destination::Coordinator(self.transaction.coordinator),
        }
    }

    /// Looks up the coordinator again after a request couldn't reach it.
    pub(in super::super) fn look_up_coordinator_for(&mut self, request: &TransactionalRequest) {
        match &request.kind {
            TxnRequestKind::CommitOffsets { group, .. } => self.look_up_group_coordinator(&group.group.clone()),
            _ => self.look_up_transaction_coordinator(),
        }
    }

    pub(super) fn look_up_transaction_coordinator(&mut self) {
        self.transaction.coordinator = None;
        if let Some(id) = self.transaction.id.clone() {
            self.enqueue(TxnRequestKind::FindCoordinator(CoordinatorType::Transaction, id), None);
        }
    }

    pub(super) fn look_up_group_coordinator(&mut self, group: &Arc<str>) {
        self.transaction.group_coordinator = None;
        self.enqueue(TxnRequestKind::FindCoordinator(CoordinatorType::Group, group.clone()), None);
    }

    /// Records whether the transaction coordinator's API versions support epoch bumps (`handleCoordinatorReady`).
    pub fn coordinator_ready(&mut self, bumps_epochs: bool) {
        self.transaction.coordinator_supports_bump = bumps_epochs;
    }

    /// Returns the transactional ID and the timeout in milliseconds. Without an ID, the timeout is `i32::MAX`.
    pub(in super::super) fn id_and_timeout(&self) -> (Option<Arc<str>>, i32) {
        let transaction = &self.transaction;
        let timeout_ms = transaction.id.as_ref().map_or(i32::MAX, |_| transaction.timeout_ms);
        (transaction.id.clone(), timeout_ms)
    }

    pub(super) fn clear_pending_partitions(&mut self, responded: &SortedSet<TopicPartition>) {
        self.transaction.pending_partitions.retain(|tp| !responded.contains(tp));
    }
}

/// A request's destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in super::super) enum Destination {
    AnyBroker,
    /// A coordinator, or `None` if it hasn't been found.
    Coordinator(Option<NodeId>),
}

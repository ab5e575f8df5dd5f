//! Defines a transactional ID's metadata and its state transitions (Kafka's `TransactionMetadata`).
//!
//! Every transition returns a new value. The old value stays in effect until the new one's record is committed.

use super::state::TransactionState;
use crate::base::{OrdSet, TopicPartition, by_topic};
use crate::wire::ErrorCode;
use crate::wire::StrBytes;
use crate::wire::transaction_records::{PartitionsSchema, TransactionLogValue};
use std::sync::Arc;

pub(super) const NO_PRODUCER_ID: i64 = -1;

/// The highest epoch that a producer can have. The one above it is reserved for fencing.
const MAX_PRODUCER_EPOCH: i16 = i16::MAX - 1;

/// The first transaction version that bumps the producer epoch at the end of every transaction (KIP-890).
pub(in crate::broker) const TXN_VERSION_WITH_EPOCH_BUMP: i16 = 2;

/// A transactional ID's producer and most recent transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The producer that currently owns the transactional ID.
    pub producer_id: i64,
    /// The producer ID before the latest transition, or -1. It differs from `producer_id` after the epochs were
    /// exhausted.
    pub previous_producer_id: i64,
    /// The producer ID to switch to when this transaction ends, if the epochs are exhausted. Otherwise -1.
    pub next_producer_id: i64,
    /// The producer epoch. A producer with an older epoch is fenced.
    pub epoch: i16,
    /// The previous epoch of a producer that is recovering from an error, or -1.
    pub last_epoch: i16,
    /// The producer's `transaction.timeout.ms`.
    pub timeout_ms: i32,
    pub state: TransactionState,
    /// The partitions in the transaction that don't have a marker yet.
    pub partitions: OrdSet<TopicPartition>,
    /// When the transaction began (ms since the Unix epoch), or -1 before the first transaction.
    pub start_ms: i64,
    /// When this metadata last changed.
    pub updated_ms: i64,
    /// The transaction version that the producer uses.
    pub client_version: i16,
}

impl Transaction {
    /// Creates the metadata for a new transactional ID.
    pub(super) fn new(producer_id: i64, timeout_ms: i32, now_ms: i64) -> Self {
        Self {
            producer_id,
            previous_producer_id: NO_PRODUCER_ID,
            next_producer_id: NO_PRODUCER_ID,
            epoch: -1,
            last_epoch: -1,
            timeout_ms,
            state: TransactionState::Empty,
            partitions: OrdSet::new(),
            start_ms: -1,
            updated_ms: now_ms,
            client_version: 0,
        }
    }

    /// Returns `true` if the producer ID has no epochs left.
    pub(super) fn is_epoch_exhausted(&self) -> bool {
        self.epoch >= MAX_PRODUCER_EPOCH
    }

    /// Returns the copy that every transition starts from.
    fn transition_to(&self, state: TransactionState, now_ms: i64) -> Self {
        Self { state, previous_producer_id: self.producer_id, updated_ms: now_ms, ..self.clone() }
    }

    /// Bumps the epoch for InitProducerId. `expected` is the epoch sent by a producer that is recovering from an error.
    ///
    /// # Errors
    /// PRODUCER_FENCED if another producer has been initialized since.
    pub(super) fn with_next_epoch(
        &self,
        timeout_ms: i32,
        expected: Option<i16>,
        now_ms: i64,
    ) -> Result<Self, ErrorCode> {
        let (epoch, last_epoch) = match expected {
            None => (self.epoch + 1, -1),
            Some(expected) if self.epoch == -1 || expected == self.epoch => (self.epoch + 1, self.epoch),
            // This is a retry after a lost response.
            Some(expected) if expected == self.last_epoch => (self.epoch, self.last_epoch),
            Some(_) => return Err(ErrorCode::PRODUCER_FENCED),
        };
        let next = self.prepare_empty(timeout_ms, now_ms);
        Ok(Self { epoch, last_epoch, ..next })
    }

    /// Switches to a new producer ID because the epochs are exhausted.
    pub(super) fn with_new_producer_id(&self, id: i64, timeout_ms: i32, record_last_epoch: bool, now_ms: i64) -> Self {
        let last_epoch = if record_last_epoch { self.epoch } else { -1 };
        Self { producer_id: id, epoch: 0, last_epoch, ..self.prepare_empty(timeout_ms, now_ms) }
    }

    fn prepare_empty(&self, timeout_ms: i32, now_ms: i64) -> Self {
        let next = self.transition_to(TransactionState::Empty, now_ms);
        Self { timeout_ms, partitions: OrdSet::new(), start_ms: -1, next_producer_id: NO_PRODUCER_ID, ..next }
    }

    /// Adds partitions to the transaction. The first one begins it.
    pub(super) fn with_partitions(&self, added: &[TopicPartition], client_version: i16, now_ms: i64) -> Self {
        let mut next = self.transition_to(TransactionState::Ongoing, now_ms);
        next.partitions.extend(added.iter().cloned());
        let start_ms = if self.state.is_idle() { now_ms } else { self.start_ms };
        Self { start_ms, client_version, ..next }
    }

    /// Moves to PrepareCommit or PrepareAbort. `next_producer_id` is set if the producer's epochs are exhausted.
    pub(super) fn prepare_abort_or_commit(
        &self,
        commit: bool,
        client_version: i16,
        next_producer_id: i64,
        now_ms: i64,
    ) -> Self {
        let state = if commit { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        let (epoch, last_epoch) = match client_version >= TXN_VERSION_WITH_EPOCH_BUMP {
            true => (self.epoch.saturating_add(1), self.epoch),
            false => (self.epoch, self.last_epoch),
        };
        // A transaction that is aborted before any write has no start time yet.
        let start_ms = if self.state.is_idle() { now_ms } else { self.start_ms };
        let next = self.transition_to(state, now_ms);
        Self { epoch, last_epoch, start_ms, next_producer_id, client_version, ..next }
    }

    /// Fences a producer under an older transaction version by moving to an epoch that no producer is given.
    pub(super) fn prepare_fence_producer_epoch(&self, has_failed_before: bool) -> Self {
        let epoch = if has_failed_before { self.epoch } else { self.epoch.saturating_add(1) };
        Self { epoch, last_epoch: -1, ..self.clone() }
    }

    /// Moves to CompleteCommit or CompleteAbort once all markers are written.
    pub(super) fn prepare_complete(&self, now_ms: i64) -> Self {
        let state = match self.state {
            TransactionState::PrepareCommit => TransactionState::CompleteCommit,
            _ => TransactionState::CompleteAbort,
        };
        let next =
            Self { partitions: OrdSet::new(), next_producer_id: NO_PRODUCER_ID, ..self.transition_to(state, now_ms) };
        match self.next_producer_id {
            NO_PRODUCER_ID => next,
            producer_id => Self { producer_id, epoch: 0, ..next },
        }
    }

    /// Restores the metadata from a log record. Returns `None` if the record has an unknown state.
    pub(super) fn from_record(value: &TransactionLogValue) -> Option<Self> {
        let topics = value.transaction_partitions.iter().flatten();
        let partitions =
            topics.flat_map(|topic| topic.partition_ids.iter().map(|index| TopicPartition::new(&*topic.topic, *index)));
        Some(Self {
            producer_id: value.producer_id,
            previous_producer_id: value.previous_producer_id,
            next_producer_id: value.next_producer_id,
            epoch: value.producer_epoch,
            last_epoch: -1,
            timeout_ms: value.transaction_timeout_ms,
            state: TransactionState::of_number(value.transaction_status)?,
            partitions: partitions.collect(),
            start_ms: value.transaction_start_timestamp_ms,
            updated_ms: value.transaction_last_update_timestamp_ms,
            client_version: value.client_transaction_version,
        })
    }

    pub(super) fn to_record(&self) -> TransactionLogValue {
        let topic = |(topic, partition_ids): (Arc<str>, Vec<i32>)| PartitionsSchema {
            topic: StrBytes::from_string(topic.to_string()),
            partition_ids,
        };
        let topics = || by_topic(self.partitions.iter()).into_iter().map(topic).collect();
        TransactionLogValue {
            producer_id: self.producer_id,
            previous_producer_id: self.previous_producer_id,
            next_producer_id: self.next_producer_id,
            producer_epoch: self.epoch,
            transaction_timeout_ms: self.timeout_ms,
            transaction_status: self.state.number(),
            transaction_partitions: (self.state != TransactionState::Empty).then(topics),
            transaction_last_update_timestamp_ms: self.updated_ms,
            transaction_start_timestamp_ms: self.start_ms,
            client_transaction_version: self.client_version,
        }
    }
}

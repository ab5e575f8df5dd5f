//! What a coordinator knows of a transactional id, and what it becomes (`TransactionMetadata`).
//!
//! Every change is a copy with other values: it counts when its record is committed, and until then the old one stands.

use super::state::TransactionState;
use crate::base::{OrdSet, TopicPartition, by_topic};
use crate::wire::ErrorCode;
use crate::wire::StrBytes;
use crate::wire::transaction_records::{PartitionsSchema, TransactionLogValue};
use std::sync::Arc;

/// No producer id, or no epoch.
pub(super) const NONE: i64 = -1;

/// The last epoch that a producer may have: one more is kept for fencing it.
const LAST_EPOCH: i16 = i16::MAX - 1;

/// The version of transactions from which on every end of one gives its producer a new epoch (KIP-890).
pub(super) const WITH_EPOCH_BUMP: i16 = 2;

/// A transactional id with its producer and its last transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The producer that may write under this id.
    pub producer_id: i64,
    /// The id that it had before its epochs were used up; -1 if there is none.
    pub previous_producer_id: i64,
    /// The id that it gets with the end of this transaction, since its epochs are used up; -1 if it keeps its own.
    pub next_producer_id: i64,
    /// The producer's epoch. Whoever has an older one is fenced.
    pub epoch: i16,
    /// The epoch before, of a producer that goes on after an error; -1 if there is none.
    pub last_epoch: i16,
    /// `transaction.timeout.ms` of the producer.
    pub timeout_ms: i32,
    /// Where the transaction stands.
    pub state: TransactionState,
    /// The partitions that are part of it and have no marker yet.
    pub partitions: OrdSet<TopicPartition>,
    /// When it began, in ms since the Unix epoch; -1 before the first.
    pub start_ms: i64,
    /// When this last changed.
    pub updated_ms: i64,
    /// The version of transactions that the producer speaks.
    pub client_version: i16,
}

impl Transaction {
    /// An id that no producer has had.
    pub(super) fn new(producer_id: i64, timeout_ms: i32, now_ms: i64) -> Self {
        Self {
            producer_id,
            previous_producer_id: NONE,
            next_producer_id: NONE,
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

    /// Whether the producer has used up the epochs of its id.
    pub(super) fn is_epoch_exhausted(&self) -> bool {
        self.epoch >= LAST_EPOCH
    }

    /// What a change begins with.
    fn changed(&self, state: TransactionState, now_ms: i64) -> Self {
        Self { state, previous_producer_id: self.producer_id, updated_ms: now_ms, ..self.clone() }
    }

    /// For a producer that is initialised: the next epoch. `expected` is the epoch of one that goes on after an error.
    ///
    /// # Errors
    /// PRODUCER_FENCED: another producer has been initialised since.
    pub(super) fn with_next_epoch(
        &self,
        timeout_ms: i32,
        expected: Option<i16>,
        now_ms: i64,
    ) -> Result<Self, ErrorCode> {
        let (epoch, last_epoch) = match expected {
            None => (self.epoch + 1, -1),
            Some(expected) if self.epoch == -1 || expected == self.epoch => (self.epoch + 1, self.epoch),
            // It asks again, since the answer was lost.
            Some(expected) if expected == self.last_epoch => (self.epoch, self.last_epoch),
            Some(_) => return Err(ErrorCode::PRODUCER_FENCED),
        };
        let next = self.initialised(timeout_ms, now_ms);
        Ok(Self { epoch, last_epoch, ..next })
    }

    /// For a producer whose epochs are used up: another id.
    pub(super) fn with_new_producer_id(&self, id: i64, timeout_ms: i32, goes_on: bool, now_ms: i64) -> Self {
        let last_epoch = if goes_on { self.epoch } else { -1 };
        Self { producer_id: id, epoch: 0, last_epoch, ..self.initialised(timeout_ms, now_ms) }
    }

    fn initialised(&self, timeout_ms: i32, now_ms: i64) -> Self {
        let next = self.changed(TransactionState::Empty, now_ms);
        Self { timeout_ms, partitions: OrdSet::new(), start_ms: -1, next_producer_id: NONE, ..next }
    }

    /// With more partitions in the transaction, which begins with the first.
    pub(super) fn with_partitions(&self, added: &[TopicPartition], client_version: i16, now_ms: i64) -> Self {
        let mut next = self.changed(TransactionState::Ongoing, now_ms);
        next.partitions.extend(added.iter().cloned());
        let start_ms = if self.state.is_at_rest() { now_ms } else { self.start_ms };
        Self { start_ms, client_version, ..next }
    }

    /// About to be committed or aborted. `next_producer_id` is for a producer whose epochs are used up.
    pub(super) fn ending(&self, commit: bool, client_version: i16, next_producer_id: i64, now_ms: i64) -> Self {
        let state = if commit { TransactionState::PrepareCommit } else { TransactionState::PrepareAbort };
        let (epoch, last_epoch) = match client_version >= WITH_EPOCH_BUMP {
            true => (self.epoch.saturating_add(1), self.epoch),
            false => (self.epoch, self.last_epoch),
        };
        // One that is aborted before it has written anything has no beginning.
        let start_ms = if self.state.is_at_rest() { now_ms } else { self.start_ms };
        let next = self.changed(state, now_ms);
        Self { epoch, last_epoch, start_ms, next_producer_id, client_version, ..next }
    }

    /// For a producer of an older version that is fenced: an epoch that nobody gets.
    pub(super) fn fenced(&self, has_failed_before: bool) -> Self {
        let epoch = if has_failed_before { self.epoch } else { self.epoch.saturating_add(1) };
        Self { epoch, last_epoch: -1, ..self.clone() }
    }

    /// All markers are written.
    pub(super) fn completed(&self, now_ms: i64) -> Self {
        let state = match self.state {
            TransactionState::PrepareCommit => TransactionState::CompleteCommit,
            _ => TransactionState::CompleteAbort,
        };
        let next = Self { partitions: OrdSet::new(), next_producer_id: NONE, ..self.changed(state, now_ms) };
        match self.next_producer_id {
            NONE => next,
            producer_id => Self { producer_id, epoch: 0, ..next },
        }
    }

    /// As a record of the log has it; none of a state that the log does not have.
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

    /// The record that says so.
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

//! What makes a producer idempotent or transactional (`TransactionManager`): its id and epoch, the states that it goes
//! through, and what the errors of its batches mean.
//!
//! When the order of batches cannot be kept, because one was given up whose fate is unknown, or a leader has lost what it
//! knew, an idempotent producer raises its own epoch, without asking anyone, and numbers what is in flight from 0 again
//! (KIP-360). A transactional producer has its transaction aborted instead: that is its application's to do, and until
//! then every other call fails.

use super::batch::{Batch, BatchId, Batches};
use super::sequences::{Identity, Sequences};
use super::transactions::{Transaction, TransactionError};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::wire::records::ProducerStamp;
use crate::wire::{ErrorCode, Treatment};

/// Where a producer is with its id and its transaction (`TransactionManager.State`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProducerState {
    /// It has no id and has not asked for one.
    #[default]
    Uninitialized,
    /// It asks for one.
    Initializing,
    /// It has one, and no transaction is open.
    Ready,
    /// It writes in a transaction.
    InTransaction,
    /// It has asked for its transaction to be committed.
    CommittingTransaction,
    /// It has asked for its transaction to be aborted.
    AbortingTransaction,
    /// Its transaction can only be aborted. Without transactions: what was to be sent failed, and the producer begins
    /// again.
    AbortableError(ErrorCode),
    /// Nothing can be sent any more.
    FatalError(ErrorCode),
}

impl ProducerState {
    /// Kafka's name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Uninitialized => "UNINITIALIZED",
            Self::Initializing => "INITIALIZING",
            Self::Ready => "READY",
            Self::InTransaction => "IN_TRANSACTION",
            Self::CommittingTransaction => "COMMITTING_TRANSACTION",
            Self::AbortingTransaction => "ABORTING_TRANSACTION",
            Self::AbortableError(_) => "ABORTABLE_ERROR",
            Self::FatalError(_) => "FATAL_ERROR",
        }
    }

    /// Whether it can come after another (`isTransitionValid`).
    fn may_follow(self, before: Self) -> bool {
        use ProducerState as S;
        match self {
            S::Uninitialized => matches!(before, S::Ready | S::AbortableError(_)),
            S::Initializing => {
                matches!(before, S::Uninitialized | S::CommittingTransaction | S::AbortingTransaction)
            }
            S::Ready => matches!(before, S::Initializing | S::CommittingTransaction | S::AbortingTransaction),
            S::InTransaction => before == S::Ready,
            S::CommittingTransaction => before == S::InTransaction,
            S::AbortingTransaction => matches!(before, S::InTransaction | S::AbortableError(_)),
            S::AbortableError(_) => {
                matches!(before, S::InTransaction | S::CommittingTransaction | S::AbortableError(_) | S::Initializing)
            }
            S::FatalError(_) => true,
        }
    }
}

/// A producer's id, epoch, sequence numbers, and its transaction if it has any.
#[derive(Clone, Debug)]
pub struct TransactionManager {
    state: ProducerState,
    /// Why it is in a state of error.
    pub(super) last_error: Option<TransactionError>,
    pub(super) identity: Identity,
    pub(super) sequences: Sequences,
    /// Partitions of which a batch was given up that may have been appended: nothing new is sent to them until it is
    /// known; with the sequence number after that batch.
    unresolved: SortedMap<TopicPartition, i32>,
    /// The epoch is to be raised: by the producer itself, or, in transactions of version 1, by InitProducerId behind EndTxn.
    pub(super) bump_required: bool,
    to_rewrite: SortedSet<TopicPartition>,
    /// What only a transactional producer has.
    pub(super) transaction: Transaction,
}

impl TransactionManager {
    /// Of a producer with this `transactional.id` and `transaction.timeout.ms`, or of an idempotent one without.
    pub fn new(transactional_id: Option<&str>, timeout_ms: i32) -> Self {
        let transaction = Transaction::new(transactional_id.map(Into::into), timeout_ms);
        Self {
            state: ProducerState::Uninitialized,
            last_error: None,
            identity: (-1, -1),
            sequences: Sequences::default(),
            unresolved: SortedMap::new(),
            bump_required: false,
            to_rewrite: SortedSet::new(),
            transaction,
        }
    }

    /// Where it is.
    pub fn state(&self) -> ProducerState {
        self.state
    }

    /// Why it is in a state of error.
    pub fn last_error(&self) -> Option<&TransactionError> {
        self.last_error.as_ref()
    }

    /// The producer's id; -1 while it has none.
    pub fn producer_id(&self) -> i64 {
        self.identity.0
    }

    /// The producer's epoch; -1 while it has no id.
    pub fn epoch(&self) -> i16 {
        self.identity.1
    }

    /// Whether batches can be stamped.
    pub fn has_producer_id(&self) -> bool {
        self.identity.0 >= 0 && self.identity.1 >= 0
    }

    /// Whether it has a `transactional.id`.
    pub fn is_transactional(&self) -> bool {
        self.transaction.id.is_some()
    }

    /// Goes into another state for the application.
    ///
    /// # Errors
    /// That state does not follow on this one.
    pub(super) fn call_for(&mut self, to: ProducerState) -> Result<(), TransactionError> {
        if !to.may_follow(self.state) {
            return Err(self.invalid_transition(to));
        }
        (self.state, self.last_error) = (to, None);
        Ok(())
    }

    /// Goes into another state by itself; one that does not follow on this one ends the producer.
    pub(super) fn go_to(&mut self, to: ProducerState) {
        if !to.may_follow(self.state) {
            let error = self.invalid_transition(to);
            self.state = ProducerState::FatalError(error.error);
            self.last_error = Some(error);
            return;
        }
        (self.state, self.last_error) = (to, None);
    }

    fn invalid_transition(&self, to: ProducerState) -> TransactionError {
        let whose = self.transaction.id.as_ref().map(|id| format!("TransactionalId {id}: ")).unwrap_or_default();
        let (from, to) = (self.state.name(), to.name());
        TransactionError::illegal_state(format!("{whose}Invalid transition attempted from state {from} to state {to}"))
    }

    /// The transaction can only be aborted now, unless that is being done (`transitionToAbortableError`).
    pub(super) fn abortable(&mut self, error: TransactionError) {
        if self.state != ProducerState::AbortingTransaction {
            self.go_to(ProducerState::AbortableError(error.error));
            self.last_error.get_or_insert(error);
        }
    }

    /// Nothing can be sent any more (`transitionToFatalError`).
    pub(super) fn fatal(&mut self, error: TransactionError) {
        self.go_to(ProducerState::FatalError(error.error));
        self.last_error = Some(error.clone());
        self.fail_pending_call(&error);
    }

    /// An error after which a transaction can be aborted only if somebody raises the producer's epoch.
    pub(super) fn abortable_if_epoch_rises(&mut self, abortable: TransactionError, fatal: TransactionError) {
        if self.transaction.epoch_can_rise() {
            self.bump_required |= self.transaction.epoch_rises_by_client();
            self.abortable(abortable);
        } else {
            self.fatal(fatal);
        }
    }

    pub(super) fn is_fatal(&self) -> bool {
        matches!(self.state, ProducerState::FatalError(_))
    }

    pub(super) fn has_error(&self) -> bool {
        matches!(self.state, ProducerState::AbortableError(_) | ProducerState::FatalError(_))
    }

    /// Whether the end of a transaction is asked for: what it holds is sent at once.
    pub(super) fn is_completing(&self) -> bool {
        matches!(self.state, ProducerState::CommittingTransaction | ProducerState::AbortingTransaction)
    }

    /// Takes the error with which a batch, or a call of `send`, failed (`maybeTransitionToErrorState`).
    pub fn batch_error(&mut self, error: ErrorCode, message: &str) {
        let found = TransactionError::new(error, message);
        if matches!(
            error,
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED
                | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                | ErrorCode::PRODUCER_FENCED
                | ErrorCode::UNSUPPORTED_VERSION
                | ErrorCode::INVALID_PRODUCER_ID_MAPPING
        ) {
            self.fatal(found);
        } else if self.is_transactional() && !self.is_fatal() {
            let has_run_out = error.treatment() != Treatment::Fatal || error == ErrorCode::INVALID_TXN_STATE;
            let found = match has_run_out {
                true => TransactionError::new(
                    ErrorCode::TRANSACTION_ABORTABLE,
                    "Transaction Request was aborted after exhausting retries.",
                ),
                false => found,
            };
            self.bump_required |= self.transaction.epoch_rises_by_client() && !self.is_completing();
            self.abortable(found);
        }
    }

    /// The same of a call of `send` that has failed before there was a batch.
    pub(super) fn send_error(&mut self, error: ErrorCode, message: &str) {
        if self.is_transactional() && ProducerState::AbortableError(error).may_follow(self.state) {
            self.batch_error(error, message);
        }
    }

    /// What was to be sent has failed for want of a permission; it begins again (`transitionToUninitialized`).
    pub(super) fn reset_state(&mut self) {
        if let Some(error) = self.last_error.clone() {
            self.fail_requests(&error);
            self.fail_pending_call(&error);
        }
        self.go_to(ProducerState::Uninitialized);
    }

    /// Whether nothing of the partition may be sent now; `first` is the first in its queue
    /// (`shouldStopDrainBatchesForPartition`).
    pub(super) fn stops(&self, partition: &TopicPartition, first: &Batch) -> bool {
        if self.is_fatal() || !self.has_producer_id() || !self.transaction.may_write_to(partition) {
            return true;
        }
        let first_in_flight = self.sequences.first_in_flight(partition);
        if first.has_sequence() {
            // It was sent before: it waits until it is the next in the sequence. So retries go one by one.
            return first_in_flight.is_some_and(|sequence| sequence != first.stamp().base_sequence);
        }
        // A batch of a new epoch must not overtake those of the old one.
        let stale = first_in_flight.is_some() && self.sequences.is_stale(partition, self.identity);
        stale || self.unresolved.contains_key(partition)
    }

    /// Gives a batch that is sent for the first time its place in the sequence, and in the transaction.
    pub(super) fn number(&mut self, partition: &TopicPartition, id: BatchId, batches: &mut Batches) {
        self.sequences.number(partition, self.identity, id, batches);
        if self.is_transactional() {
            batches.get_mut(id).join_transaction();
        }
    }

    /// A batch was given up. `adjust` when it is certain that no leader has it.
    pub(super) fn failed(
        &mut self,
        batch: &Batch,
        (error, message): (ErrorCode, &str),
        adjust: bool,
        batches: &mut Batches,
    ) {
        let (partition, stamp) = (&batch.partition, batch.stamp());
        self.batch_error(error, message);
        self.sequences.untrack(partition, stamp);
        if self.is_fatal() {
            return;
        }
        if error == ErrorCode::UNKNOWN_PRODUCER_ID {
            self.sequences.forget(partition);
            self.unresolved.remove(partition);
        } else if self.is_transactional() {
            if adjust && batch.has_sequence() {
                self.sequences.close_gap(partition, stamp, batch.record_count(), batches);
            }
        } else if error == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER || adjust {
            self.request_bump(partition);
        }
    }

    /// Asks for an epoch bump, after which what is in flight to the partition begins at 0.
    fn request_bump(&mut self, partition: &TopicPartition) {
        self.bump_required = true;
        self.to_rewrite.insert(partition.clone());
    }

    /// Whether a batch that got an error is to be sent again. Requests an epoch bump where nothing else helps.
    pub(super) fn can_retry(
        &mut self,
        id: BatchId,
        error: ErrorCode,
        log_start_offset: i64,
        batches: &mut Batches,
    ) -> bool {
        let batch = batches.get(id);
        let (partition, sequence) = (batch.partition.clone(), batch.stamp().base_sequence);
        let has_been_reset = batch.sequence_has_been_reset();
        match error {
            // Without the log's start nothing can be told. And when the first in flight has been renumbered, the others
            // come back with this error too.
            ErrorCode::UNKNOWN_PRODUCER_ID if log_start_offset == -1 || has_been_reset => true,
            ErrorCode::UNKNOWN_PRODUCER_ID if self.is_transactional() => {
                // All that the leader knew is deleted by now: so it takes a new beginning.
                let is_deleted = self.sequences.last_acked_offset(&partition) < log_start_offset;
                if is_deleted {
                    self.sequences.start_at_beginning(&partition, self.identity, batches);
                }
                is_deleted
            }
            ErrorCode::UNKNOWN_PRODUCER_ID => {
                self.request_bump(&partition);
                true
            }
            ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER => {
                let unresolved = self.unresolved.get(&partition).copied();
                let is_next = self.sequences.is_next(&partition, sequence);
                let out_of_turn = unresolved.is_none() && (has_been_reset || !is_next);
                if self.is_transactional() {
                    return out_of_turn;
                }
                // A batch that overtook another only waits for it. One whose turn it is shows a gap in the log.
                if !out_of_turn && unresolved.is_none_or(|next| next == sequence) {
                    self.request_bump(&partition);
                }
                true
            }
            _ => error.treatment() != Treatment::Fatal,
        }
    }

    /// A batch was given up that a leader may have appended.
    pub(super) fn mark_unresolved(&mut self, batch: &Batch) {
        let next = batch.last_sequence().wrapping_add(1);
        let known = self.unresolved.entry(batch.partition.clone()).or_insert(next);
        *known = (*known).max(next);
    }

    /// Looks whether the fate of what was given up is known by now: when nothing is in flight any more. If the last
    /// that was acknowledged is the last that was sent, nothing is missing; else the epoch is bumped, and a transaction has
    /// to be aborted.
    pub(super) fn resolve_sequences(&mut self) {
        for partition in self.unresolved.keys().cloned().collect::<Vec<_>>() {
            if self.sequences.first_in_flight(&partition).is_some() {
                continue;
            }
            self.unresolved.remove(&partition);
            if self.sequences.are_all_acknowledged(&partition) {
                continue;
            }
            if self.is_transactional() {
                let error = |end: &str| {
                    let text = "The client hasn't received acknowledgment for some previously sent messages and can no \
                                longer retry them. ";
                    TransactionError::new(ErrorCode::UNKNOWN_SERVER_ERROR, format!("{text}{end}"))
                };
                let abortable = error("It is safe to abort the transaction and continue.");
                self.abortable_if_epoch_rises(abortable, error("It isn't safe to continue."));
            } else {
                self.request_bump(&partition);
            }
        }
    }

    /// Carries out a bump that an idempotent producer asked for; whether there was one. At the last epoch there is, the
    /// producer gives its id up and will ask for another.
    pub(super) fn bump_if_required(&mut self, batches: &mut Batches) -> bool {
        if self.is_transactional() || !std::mem::take(&mut self.bump_required) {
            return false;
        }
        if self.identity.1 == i16::MAX {
            self.identity = (-1, -1);
            self.go_to(ProducerState::Uninitialized);
        } else {
            self.identity.1 += 1;
        }
        for partition in std::mem::take(&mut self.to_rewrite) {
            self.sequences.start_at_beginning(&partition, self.identity, batches);
            self.unresolved.remove(&partition);
        }
        true
    }

    /// Begins everywhere at 0, under a new epoch.
    pub(super) fn reset_sequences(&mut self) {
        self.sequences.reset();
        self.unresolved = SortedMap::new();
    }

    /// Follows a batch that has its sequence number: a part of one that was split.
    pub(super) fn track(&mut self, partition: &TopicPartition, stamp: ProducerStamp, id: BatchId) {
        self.sequences.track(partition, stamp, id);
    }

    pub(super) fn untrack(&mut self, partition: &TopicPartition, stamp: ProducerStamp) {
        self.sequences.untrack(partition, stamp);
    }

    /// A batch was acknowledged, or found to have been before: then without an offset.
    pub(super) fn acknowledged(
        &mut self,
        partition: &TopicPartition,
        stamp: ProducerStamp,
        records: u32,
        base_offset: i64,
    ) {
        self.sequences.acknowledged(partition, stamp, records, Some(base_offset).filter(|offset| *offset >= 0));
    }
}

#[cfg(test)]
mod tests;

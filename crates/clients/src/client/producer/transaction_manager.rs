//! The state of an idempotent or transactional producer (`TransactionManager`): its ID and epoch, its state machine,
//! and how it handles batch errors.
//!
//! Ordering can't be preserved if a batch fails with an unknown outcome, or if a leader loses the producer's state. An
//! idempotent producer then bumps its own epoch locally, and renumbers its in-flight batches from 0 (KIP-360). With a
//! transactional producer, the application must abort the transaction instead, and every other call fails until it
//! does.

use super::batch::{Batch, BatchId, Batches};
use super::sequences::{ProducerIdAndEpoch, Sequences};
use super::transactions::{Transaction, TransactionError};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::wire::records::ProducerStamp;
use crate::wire::{ErrorCode, ErrorHandling};

/// Kafka's `TransactionManager.State`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProducerState {
    /// It has no producer ID and hasn't requested one.
    #[default]
    Uninitialized,
    /// It has requested a producer ID.
    Initializing,
    /// It has a producer ID, and no transaction is open.
    Ready,
    InTransaction,
    CommittingTransaction,
    AbortingTransaction,
    /// The transaction can only be aborted. A non-transactional producer fails its pending batches and starts over.
    AbortableError(ErrorCode),
    /// Nothing more can be sent.
    FatalError(ErrorCode),
}

impl ProducerState {
    /// Returns Kafka's name for the state.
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

    /// Returns whether the transition from `before` is valid (`isTransitionValid`).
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

/// A producer's ID, epoch, sequence numbers, and transaction.
#[derive(Clone, Debug)]
pub struct TransactionManager {
    state: ProducerState,
    /// The cause of the current error state.
    pub(super) last_error: Option<TransactionError>,
    pub(super) identity: ProducerIdAndEpoch,
    pub(super) sequences: Sequences,
    /// Partitions with a failed batch that may have been appended, each with the sequence number after that batch.
    /// Nothing new is sent to them until the outcome is known.
    unresolved: SortedMap<TopicPartition, i32>,
    /// The epoch must be bumped, either locally or, in transaction version 1, by InitProducerId after EndTxn.
    pub(super) bump_required: bool,
    partitions_to_rewrite: SortedSet<TopicPartition>,
    /// The state that is specific to transactions.
    pub(super) transaction: Transaction,
}

impl TransactionManager {
    /// Creates a manager for a transactional producer, or for an idempotent one if `transactional_id` is `None`.
    pub fn new(transactional_id: Option<&str>, timeout_ms: i32) -> Self {
        let transaction = Transaction::new(transactional_id.map(Into::into), timeout_ms);
        Self {
            state: ProducerState::Uninitialized,
            last_error: None,
            identity: (-1, -1),
            sequences: Sequences::default(),
            unresolved: SortedMap::new(),
            bump_required: false,
            partitions_to_rewrite: SortedSet::new(),
            transaction,
        }
    }

    pub fn state(&self) -> ProducerState {
        self.state
    }

    /// Returns the cause of the current error state.
    pub fn last_error(&self) -> Option<&TransactionError> {
        self.last_error.as_ref()
    }

    /// Returns the producer ID, or -1 if there is none.
    pub fn producer_id(&self) -> i64 {
        self.identity.0
    }

    /// Returns the epoch, or -1 if there is no producer ID.
    pub fn epoch(&self) -> i16 {
        self.identity.1
    }

    pub fn has_producer_id(&self) -> bool {
        self.identity.0 >= 0 && self.identity.1 >= 0
    }

    pub fn is_transactional(&self) -> bool {
        self.transaction.id.is_some()
    }

    /// Makes a state transition that the application requested.
    ///
    /// # Errors
    /// Fails if the transition is invalid.
    pub(super) fn try_transition_to(&mut self, to: ProducerState) -> Result<(), TransactionError> {
        if !to.may_follow(self.state) {
            return Err(self.invalid_transition(to));
        }
        self.state = to;
        self.last_error = None;
        Ok(())
    }

    /// Makes an internal state transition. An invalid one is fatal.
    pub(super) fn transition_to(&mut self, to: ProducerState) {
        if !to.may_follow(self.state) {
            let error = self.invalid_transition(to);
            self.state = ProducerState::FatalError(error.error);
            self.last_error = Some(error);
            return;
        }
        self.state = to;
        self.last_error = None;
    }

    fn invalid_transition(&self, to: ProducerState) -> TransactionError {
        let prefix = self.transaction.id.as_ref().map(|id| format!("TransactionalId {id}: ")).unwrap_or_default();
        let (from, to) = (self.state.name(), to.name());
        TransactionError::illegal_state(format!("{prefix}Invalid transition attempted from state {from} to state {to}"))
    }

    /// Requires the transaction to be aborted, unless it's already aborting (`transitionToAbortableError`).
    pub(super) fn transition_to_abortable_error(&mut self, error: TransactionError) {
        if self.state != ProducerState::AbortingTransaction {
            self.transition_to(ProducerState::AbortableError(error.error));
            self.last_error.get_or_insert(error);
        }
    }

    /// Stops the producer permanently (`transitionToFatalError`).
    pub(super) fn transition_to_fatal_error(&mut self, error: TransactionError) {
        self.transition_to(ProducerState::FatalError(error.error));
        self.last_error = Some(error.clone());
        self.fail_pending_call(&error);
    }

    /// Handles an error that is abortable if the epoch can be bumped, and fatal otherwise.
    pub(super) fn transition_to_abortable_or_fatal_error(
        &mut self,
        abortable: TransactionError,
        fatal: TransactionError,
    ) {
        if self.transaction.can_bump_epoch() {
            self.bump_required |= self.transaction.needs_client_epoch_bump();
            self.transition_to_abortable_error(abortable);
        } else {
            self.transition_to_fatal_error(fatal);
        }
    }

    pub(super) fn is_fatal(&self) -> bool {
        matches!(self.state, ProducerState::FatalError(_))
    }

    pub(super) fn has_error(&self) -> bool {
        matches!(self.state, ProducerState::AbortableError(_) | ProducerState::FatalError(_))
    }

    /// Returns whether the transaction is committing or aborting, in which case batches are sent immediately.
    pub(super) fn is_completing(&self) -> bool {
        matches!(self.state, ProducerState::CommittingTransaction | ProducerState::AbortingTransaction)
    }

    /// Handles the error from a failed batch or `send` call (`maybeTransitionToErrorState`).
    pub fn batch_error(&mut self, error: ErrorCode, message: &str) {
        let txn_error = TransactionError::new(error, message);
        if matches!(
            error,
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED
                | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                | ErrorCode::PRODUCER_FENCED
                | ErrorCode::UNSUPPORTED_VERSION
                | ErrorCode::INVALID_PRODUCER_ID_MAPPING
        ) {
            self.transition_to_fatal_error(txn_error);
        } else if self.is_transactional() && !self.is_fatal() {
            let retries_exhausted = error.treatment() != ErrorHandling::Fatal || error == ErrorCode::INVALID_TXN_STATE;
            let txn_error = match retries_exhausted {
                true => TransactionError::new(
                    ErrorCode::TRANSACTION_ABORTABLE,
                    "Transaction Request was aborted after exhausting retries.",
                ),
                false => txn_error,
            };
            self.bump_required |= self.transaction.needs_client_epoch_bump() && !self.is_completing();
            self.transition_to_abortable_error(txn_error);
        }
    }

    /// Handles the error from a `send` call that failed before its record was batched.
    pub(super) fn handle_send_error(&mut self, error: ErrorCode, message: &str) {
        if self.is_transactional() && ProducerState::AbortableError(error).may_follow(self.state) {
            self.batch_error(error, message);
        }
    }

    /// Starts over after an authorization failure (`transitionToUninitialized`).
    pub(super) fn reset_state(&mut self) {
        if let Some(error) = self.last_error.clone() {
            self.fail_requests(&error);
            self.fail_pending_call(&error);
        }
        self.transition_to(ProducerState::Uninitialized);
    }

    /// Returns whether a partition must not be drained now. `first` is the first batch in its queue
    /// (`shouldStopDrainBatchesForPartition`).
    pub(super) fn should_stop_drain(&self, partition: &TopicPartition, first: &Batch) -> bool {
        if self.is_fatal() || !self.has_producer_id() || !self.transaction.may_write_to(partition) {
            return true;
        }
        let first_in_flight = self.sequences.first_in_flight(partition);
        if first.has_sequence() {
            // A retry waits until it's next in the sequence, so retries go out one at a time.
            return first_in_flight.is_some_and(|sequence| sequence != first.stamp().base_sequence);
        }
        // A batch from the new epoch must not overtake batches from the old one.
        let stale = first_in_flight.is_some() && self.sequences.is_stale(partition, self.identity);
        stale || self.unresolved.contains_key(partition)
    }

    /// Assigns a sequence number to a batch that is being sent for the first time, and adds it to any transaction.
    pub(super) fn assign_sequence(&mut self, partition: &TopicPartition, id: BatchId, batches: &mut Batches) {
        self.sequences.assign_sequence(partition, self.identity, id, batches);
        if self.is_transactional() {
            batches.get_mut(id).join_transaction();
        }
    }

    /// Handles a failed batch. `adjust_sequences` means that no leader can have appended it.
    pub(super) fn handle_failed_batch(
        &mut self,
        batch: &Batch,
        (error, message): (ErrorCode, &str),
        adjust_sequences: bool,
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
            if adjust_sequences && batch.has_sequence() {
                self.sequences.close_gap(partition, stamp, batch.record_count(), batches);
            }
        } else if error == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER || adjust_sequences {
            self.request_bump(partition);
        }
    }

    /// Requests an epoch bump, after which the partition's in-flight batches are renumbered from 0.
    fn request_bump(&mut self, partition: &TopicPartition) {
        self.bump_required = true;
        self.partitions_to_rewrite.insert(partition.clone());
    }

    /// Returns whether a batch should be retried after an error. Requests an epoch bump as a last resort.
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
            // Without the log start offset, the cause is unknown. And once the first in-flight batch has been
            // renumbered, the others come back with this error too.
            ErrorCode::UNKNOWN_PRODUCER_ID if log_start_offset == -1 || has_been_reset => true,
            ErrorCode::UNKNOWN_PRODUCER_ID if self.is_transactional() => {
                // If all of this producer's records have been deleted, the leader will accept a new sequence from 0.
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
                let is_out_of_order = unresolved.is_none() && (has_been_reset || !is_next);
                if self.is_transactional() {
                    return is_out_of_order;
                }
                // A batch that overtook another just has to wait. If it was next in the sequence, the log has a gap.
                if !is_out_of_order && unresolved.is_none_or(|next| next == sequence) {
                    self.request_bump(&partition);
                }
                true
            }
            _ => error.treatment() != ErrorHandling::Fatal,
        }
    }

    /// Records that a failed batch may have been appended.
    pub(super) fn mark_unresolved(&mut self, batch: &Batch) {
        let next = batch.last_sequence().wrapping_add(1);
        let known = self.unresolved.entry(batch.partition.clone()).or_insert(next);
        *known = (*known).max(next);
    }

    /// Resolves failed batches once their partition has nothing in flight. If the last batch sent was acknowledged,
    /// nothing is missing. Otherwise, the epoch is bumped, and any transaction must be aborted.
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
                let error = |suffix: &str| {
                    let text = "The client hasn't received acknowledgment for some previously sent messages and can no \
                                longer retry them. ";
                    TransactionError::new(ErrorCode::UNKNOWN_SERVER_ERROR, format!("{text}{suffix}"))
                };
                let abortable = error("It is safe to abort the transaction and continue.");
                self.transition_to_abortable_or_fatal_error(abortable, error("It isn't safe to continue."));
            } else {
                self.request_bump(&partition);
            }
        }
    }

    /// Performs an idempotent producer's requested epoch bump, and returns whether there was one. At the maximum epoch,
    /// the producer drops its ID and requests a new one.
    pub(super) fn maybe_bump_epoch(&mut self, batches: &mut Batches) -> bool {
        if self.is_transactional() || !std::mem::take(&mut self.bump_required) {
            return false;
        }
        if self.identity.1 == i16::MAX {
            self.identity = (-1, -1);
            self.transition_to(ProducerState::Uninitialized);
        } else {
            self.identity.1 += 1;
        }
        for partition in std::mem::take(&mut self.partitions_to_rewrite) {
            self.sequences.start_at_beginning(&partition, self.identity, batches);
            self.unresolved.remove(&partition);
        }
        true
    }

    /// Restarts every partition at 0 for a new epoch.
    pub(super) fn reset_sequences(&mut self) {
        self.sequences.reset();
        self.unresolved = SortedMap::new();
    }

    /// Tracks a batch that already has a sequence number because it came from a split.
    pub(super) fn track(&mut self, partition: &TopicPartition, stamp: ProducerStamp, id: BatchId) {
        self.sequences.track(partition, stamp, id);
    }

    pub(super) fn untrack(&mut self, partition: &TopicPartition, stamp: ProducerStamp) {
        self.sequences.untrack(partition, stamp);
    }

    /// Records an acknowledgment. A duplicate may come without an offset.
    pub(super) fn record_acknowledgment(
        &mut self,
        partition: &TopicPartition,
        stamp: ProducerStamp,
        records: u32,
        base_offset: i64,
    ) {
        self.sequences.record_acknowledgment(
            partition,
            stamp,
            records,
            Some(base_offset).filter(|offset| *offset >= 0),
        );
    }
}

#[cfg(test)]
mod tests;

//! The state that a transactional producer adds to an idempotent one: the transaction's partitions, the queued
//! requests, and the call that the application is waiting on (`TransactionManager`).
//!
//! There are two protocols. With `transaction.version` 2, a partition joins the transaction when its first batch is
//! written, and the epoch is bumped at the end of every transaction. With version 1, the producer adds each partition
//! before writing to it, and keeps its epoch. Brokers report the version in ApiVersions.

mod requests;
mod responses;

pub(super) use requests::Destination;
pub use requests::TransactionalRequest;

use super::transaction_manager::{ProducerState, TransactionManager};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition, Vector};
use crate::machine::TransactionCall;
use crate::network::NodeId;
use crate::wire::ErrorCode;
use requests::TxnRequestKind;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// The reason a transaction call failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionError {
    /// The error code for the Java client's exception, or UNKNOWN_SERVER_ERROR if the exception has no code.
    pub error: ErrorCode,
    /// Kafka's message.
    pub message: Arc<str>,
}

impl TransactionError {
    pub(super) fn new(error: ErrorCode, message: impl Into<Arc<str>>) -> Self {
        Self { error, message: message.into() }
    }

    pub(super) fn from_code(error: ErrorCode) -> Self {
        Self::new(error, error.message())
    }

    /// Returns an `IllegalStateException`, for a call that isn't valid now.
    pub(super) fn illegal_state(message: impl Into<Arc<str>>) -> Self {
        Self::new(ErrorCode::UNKNOWN_SERVER_ERROR, message)
    }
}

impl fmt::Display for TransactionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for TransactionError {}

/// The group member whose offsets are being committed (`ConsumerGroupMetadata`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMetadata {
    pub group: Arc<str>,
    /// The generation (classic protocol) or member epoch (consumer protocol). -1 for a non-member.
    pub generation: i32,
    /// The member ID. Empty for a non-member.
    pub member: Arc<str>,
    /// `group.instance.id`.
    pub instance: Option<Arc<str>>,
}

impl GroupMetadata {
    /// Returns the metadata for committing to a group as a non-member.
    pub fn non_member(group: &str) -> Self {
        Self { group: group.into(), generation: -1, member: "".into(), instance: None }
    }
}

/// An offset to commit with a transaction (`OffsetAndMetadata`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransactionOffset {
    pub partition: TopicPartition,
    /// The offset of the next record to read.
    pub offset: i64,
    /// The leader epoch of the last record read, if known.
    pub leader_epoch: Option<i32>,
    /// Application data to store with the offset.
    pub metadata: Arc<str>,
}

impl TransactionOffset {
    /// Creates an offset with no metadata or leader epoch.
    pub fn new(partition: TopicPartition, offset: i64) -> Self {
        Self { partition, offset, leader_epoch: None, metadata: "".into() }
    }
}

/// Returns the name of the Java method that blocks for this call.
fn java_method_name(call: TransactionCall) -> &'static str {
    match call {
        TransactionCall::Begin => "initTransactions",
        TransactionCall::SendOffsets => "sendOffsetsToTransaction",
        TransactionCall::Commit => "commitTransaction",
        TransactionCall::Abort => "abortTransaction",
    }
}

/// Identifies a call, so that a response can be matched to it.
pub(super) type CallNumber = u32;

/// A state-changing call whose result the application hasn't seen yet (`PendingStateTransition`). If it times out, the
/// application must retry it before making any other call.
#[derive(Clone, Copy, Debug)]
struct PendingCall {
    number: CallNumber,
    call: TransactionCall,
    /// The request's name in the timeout message.
    request_name: &'static str,
}

/// A transaction and its queued requests. Without a transactional ID, it only requests a producer ID.
#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// `transactional.id`.
    pub(super) id: Option<Arc<str>>,
    /// `transaction.timeout.ms`.
    timeout_ms: i32,
    /// `transaction.version` is 2, so brokers add partitions automatically.
    is_v2: bool,
    /// The finalized features epoch that `is_v2` is based on.
    features_epoch: i64,
    /// The latest features epoch and transaction version that brokers have reported.
    reported_version: Option<(i64, i16)>,
    /// The requests to send, in order.
    requests: Vector<TransactionalRequest>,
    coordinator: Option<NodeId>,
    group_coordinator: Option<NodeId>,
    /// The coordinator supports epoch bumps (KIP-360).
    coordinator_supports_bump: bool,
    /// Partitions that still need to be added.
    new_partitions: SortedSet<TopicPartition>,
    /// Partitions that are being added.
    pending_partitions: SortedSet<TopicPartition>,
    /// Partitions that are in the transaction.
    partitions: SortedSet<TopicPartition>,
    /// Offsets that the group coordinator hasn't accepted yet.
    pending_offsets: SortedMap<TopicPartition, TransactionOffset>,
    /// The coordinator may know about the transaction, so it needs an EndTxn.
    started: bool,
    last_call_number: CallNumber,
    pending_call: Option<PendingCall>,
    /// Call results that the application hasn't taken yet.
    outcomes: SortedMap<CallNumber, Result<(), TransactionError>>,
}

impl Transaction {
    pub(super) fn new(id: Option<Arc<str>>, timeout_ms: i32) -> Self {
        Self { id, timeout_ms, features_epoch: -1, ..Self::default() }
    }

    /// Returns whether batches can be sent to a partition. A transactional producer must add the partition first
    /// (`isSendToPartitionAllowed`).
    pub(super) fn may_write_to(&self, partition: &TopicPartition) -> bool {
        self.id.is_none() || self.partitions.contains(partition)
    }

    /// Returns whether the client has to request any epoch bump itself (`needToTriggerEpochBumpFromClient`).
    pub(super) fn needs_client_epoch_bump(&self) -> bool {
        self.coordinator_supports_bump && !self.is_v2
    }

    /// Returns whether the epoch can be bumped after an error (`canHandleAbortableError`).
    pub(super) fn can_bump_epoch(&self) -> bool {
        self.coordinator_supports_bump || self.is_v2
    }

    fn finish_call(&mut self, call: Option<CallNumber>, outcome: Result<(), TransactionError>) {
        if let Some(call) = call {
            self.outcomes.entry(call).or_insert(outcome);
        }
    }
}

impl TransactionManager {
    /// Returns the partitions whose offsets the group coordinator hasn't accepted yet.
    pub fn pending_offsets(&self) -> impl Iterator<Item = &TopicPartition> {
        self.transaction.pending_offsets.keys()
    }

    /// Returns whether it uses `transaction.version` 2, in which brokers add partitions automatically.
    pub fn is_v2(&self) -> bool {
        self.transaction.is_v2
    }

    /// Returns the partitions in the transaction.
    pub fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.transaction.partitions.iter()
    }

    /// Adopts a newly reported transaction version (`maybeUpdateTransactionV2Enabled`). A transaction ends in the
    /// version that it began with, and the first one after an upgrade needs a new epoch.
    pub fn learn_version(&mut self, is_initialization: bool) {
        let Some((features_epoch, version)) = self.transaction.reported_version else { return };
        if self.transaction.features_epoch >= features_epoch {
            return;
        }
        self.transaction.features_epoch = features_epoch;
        let was_v2 = std::mem::replace(&mut self.transaction.is_v2, version >= 2);
        self.bump_required |= !is_initialization && !was_v2 && version >= 2;
    }

    /// Stores the features epoch and transaction version that brokers reported.
    pub fn set_reported_version(&mut self, version: Option<(i64, i16)>) {
        self.transaction.reported_version = version;
    }

    /// Returns whether initialization has finished or failed.
    pub(super) fn is_initialized(&self) -> bool {
        !matches!(self.state(), ProducerState::Uninitialized | ProducerState::Initializing)
    }

    /// Fails if the producer is in an error state (`maybeFailWithError`).
    fn check_no_error(&self) -> Result<(), TransactionError> {
        if !self.has_error() {
            return Ok(());
        }
        let error = self.last_error.as_ref().map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |error| error.error);
        let (id, (producer_id, epoch)) = (self.transaction.id.as_deref().unwrap_or("null"), self.identity);
        let producer = format!("Producer with transactionalId '{id}' and (producerId={producer_id}, epoch={epoch})");
        Err(match error {
            ErrorCode::PRODUCER_FENCED => TransactionError::new(
                error,
                format!("{producer} has been fenced by another producer with the same transactionalId"),
            ),
            ErrorCode::INVALID_PRODUCER_EPOCH => {
                TransactionError::new(error, format!("{producer} attempted to produce with an old epoch"))
            }
            _ => TransactionError::new(error, "Cannot execute transactional method because we are in an error state"),
        })
    }

    /// Fails if a call that timed out has to be retried first (`throwIfPendingState`).
    fn check_no_pending_call(&mut self, operation: &str) -> Result<(), TransactionError> {
        let Some(pending) = self.transaction.pending_call else { return Ok(()) };
        let before = java_method_name(pending.call);
        Err(TransactionError::illegal_state(format!(
            "Cannot attempt operation `{operation}` because the previous call to `{before}` timed out and must be retried"
        )))
    }

    /// Returns the call that is still waiting, or that timed out and must be retried.
    pub(super) fn pending_call(&self) -> Option<TransactionCall> {
        self.transaction.pending_call.map(|pending| pending.call)
    }

    /// Returns the number of the timed-out call that this one retries, or `None` if it's a new call
    /// (`handleCachedTransactionRequestResult`).
    fn retried_call_number(&mut self, call: TransactionCall) -> Result<Option<CallNumber>, TransactionError> {
        match self.transaction.pending_call {
            Some(pending) if pending.call == call => Ok(Some(pending.number)),
            _ => self.check_no_pending_call(java_method_name(call)).map(|()| None),
        }
    }

    fn next_call_number(&mut self) -> CallNumber {
        self.transaction.last_call_number += 1;
        self.transaction.last_call_number
    }

    fn set_pending_call(
        &mut self,
        number: CallNumber,
        call: TransactionCall,
        request_name: &'static str,
    ) -> CallNumber {
        self.transaction.pending_call = Some(PendingCall { number, call, request_name });
        number
    }

    /// Starts `initTransactions`.
    ///
    /// # Errors
    /// Fails if the call isn't valid in the current state.
    pub fn initialize(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.retried_call_number(TransactionCall::Begin)? {
            return Ok(number);
        }
        self.check_no_error()?;
        self.try_transition_to(ProducerState::Initializing)?;
        let number = self.next_call_number();
        self.enqueue(TxnRequestKind::InitProducerId { identity: (-1, -1), is_bump: false }, Some(number));
        Ok(self.set_pending_call(number, TransactionCall::Begin, "InitProducerId"))
    }

    /// Requests a producer ID if a non-transactional producer has none.
    pub(super) fn maybe_request_producer_id(&mut self) {
        if !self.is_transactional() && !self.has_producer_id() && self.state() != ProducerState::Initializing {
            self.transition_to(ProducerState::Initializing);
            self.enqueue(TxnRequestKind::InitProducerId { identity: (-1, -1), is_bump: false }, None);
        }
    }

    /// Runs `beginTransaction`, which sends no request.
    ///
    /// # Errors
    /// Fails if the call isn't valid in the current state.
    pub fn begin(&mut self) -> Result<(), TransactionError> {
        self.check_no_pending_call("beginTransaction")?;
        self.check_no_error()?;
        self.try_transition_to(ProducerState::InTransaction)
    }

    /// Starts `commitTransaction`.
    ///
    /// # Errors
    /// Fails if the call isn't valid in the current state.
    pub fn begin_commit(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.retried_call_number(TransactionCall::Commit)? {
            return Ok(number);
        }
        self.check_no_error()?;
        self.try_transition_to(ProducerState::CommittingTransaction)?;
        Ok(self.begin_completing(TransactionCall::Commit))
    }

    /// Starts `abortTransaction`.
    ///
    /// # Errors
    /// Fails if the call isn't valid in the current state.
    pub fn begin_abort(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.retried_call_number(TransactionCall::Abort)? {
            return Ok(number);
        }
        if !matches!(self.state(), ProducerState::AbortableError(_)) {
            self.check_no_error()?;
        }
        self.try_transition_to(ProducerState::AbortingTransaction)?;
        self.transaction.new_partitions = SortedSet::new();
        Ok(self.begin_completing(TransactionCall::Abort))
    }

    fn begin_completing(&mut self, call: TransactionCall) -> CallNumber {
        self.add_new_partitions();
        let is_commit = call == TransactionCall::Commit;
        let end = self.next_call_number();
        let kind = TxnRequestKind::EndTxn { identity: self.identity, is_commit, is_v2: self.transaction.is_v2 };
        self.enqueue(kind, Some(end));
        // This transaction ends in the version that it began with, but the next one can upgrade.
        self.learn_version(false);
        if !self.bump_required {
            return self.set_pending_call(end, call, if is_commit { "EndTxn(true)" } else { "EndTxn(false)" });
        }
        // The application also waits for the new epoch.
        let bump = self.next_call_number();
        self.enqueue(TxnRequestKind::InitProducerId { identity: self.identity, is_bump: true }, Some(bump));
        self.set_pending_call(bump, call, "InitProducerId")
    }

    /// Starts `sendOffsetsToTransaction`.
    ///
    /// # Errors
    /// Fails if the group metadata is invalid, or the call isn't valid in the current state.
    pub fn send_offsets(
        &mut self,
        offsets: Vec<TransactionOffset>,
        group: &GroupMetadata,
    ) -> Result<CallNumber, TransactionError> {
        if group.generation > 0 && group.member.is_empty() {
            let text = format!(
                "Passed in group metadata of {} has generationId > 0 but the member.id is unknown",
                group.group
            );
            return Err(TransactionError::illegal_state(text));
        }
        self.check_no_pending_call("sendOffsetsToTransaction")?;
        self.check_no_error()?;
        if self.state() != ProducerState::InTransaction {
            let state = self.state().name();
            let text = format!("Cannot send offsets if a transaction is not in progress (currentState= {state})");
            return Err(TransactionError::illegal_state(text));
        }
        let number = self.next_call_number();
        let (identity, group) = (self.identity, Arc::new(group.clone()));
        if self.transaction.is_v2 {
            self.transaction.started = true;
            self.commit_offsets(offsets, group, Some(number));
        } else {
            self.enqueue(TxnRequestKind::AddOffsets { identity, offsets: offsets.into(), group }, Some(number));
        }
        Ok(number)
    }

    /// Checks that a record can be sent now (the first half of `maybeAddPartition`).
    pub(super) fn check_send(&mut self, partition: &TopicPartition) -> Result<(), TransactionError> {
        self.check_no_error()?;
        self.check_no_pending_call("send")?;
        if !self.has_producer_id() {
            let text =
                format!("Cannot add partition {partition} to transaction before completing a call to initTransactions");
            return Err(TransactionError::illegal_state(text));
        }
        if self.state() != ProducerState::InTransaction {
            let state = self.state().name();
            let text = format!("Cannot add partition {partition} to transaction while in state  {state}");
            return Err(TransactionError::illegal_state(text));
        }
        Ok(())
    }

    /// Adds a partition to the transaction, or queues it to be added, once a record for it is batched.
    pub fn add_partition(&mut self, partition: &TopicPartition) {
        let transaction = &mut self.transaction;
        let is_known = transaction.partitions.contains(partition) || transaction.pending_partitions.contains(partition);
        if is_known {
            return;
        }
        if transaction.is_v2 {
            transaction.partitions.insert(partition.clone());
            transaction.started = true;
        } else {
            transaction.new_partitions.insert(partition.clone());
        }
    }

    pub(super) fn has_outcome(&self, call: CallNumber) -> bool {
        self.transaction.outcomes.contains_key(&call)
    }

    /// Takes a call's result if it has finished. The call is then no longer pending.
    pub fn take_outcome(&mut self, call: CallNumber) -> Option<Result<(), TransactionError>> {
        let outcome = self.transaction.outcomes.remove(&call)?;
        if self.transaction.pending_call.is_some_and(|pending| pending.number == call) {
            self.transaction.pending_call = None;
        }
        Some(outcome)
    }

    /// Returns the error for a call that timed out.
    pub(super) fn timeout_error(&self, call: CallNumber, after: SimDuration) -> TransactionError {
        let pending = self.transaction.pending_call.filter(|pending| pending.number == call);
        let offsets_request = if self.transaction.is_v2 { "TxnOffsetCommitHandler" } else { "AddOffsetsToTxn" };
        let request_name = pending.map_or(offsets_request, |pending| pending.request_name);
        let text = format!("Timeout expired after {}ms while awaiting {request_name}", after.as_millis());
        TransactionError::new(ErrorCode::REQUEST_TIMED_OUT, text)
    }

    /// Fails the pending state-changing call immediately.
    pub(super) fn fail_pending_call(&mut self, error: &TransactionError) {
        let pending = self.transaction.pending_call.map(|pending| pending.number);
        self.transaction.finish_call(pending, Err(error.clone()));
    }

    /// Fails all the queued requests without sending them.
    pub(super) fn fail_requests(&mut self, error: &TransactionError) {
        for request in std::mem::take(&mut self.transaction.requests) {
            self.transaction.finish_call(request.call, Err(error.clone()));
        }
    }

    /// Resets the state after a transaction ends (`resetTransactionState`).
    fn reset_transaction_state(&mut self) {
        let needs_bump = std::mem::take(&mut self.bump_required);
        self.transition_to(if needs_bump { ProducerState::Initializing } else { ProducerState::Ready });
        let transaction = &mut self.transaction;
        transaction.started = false;
        transaction.new_partitions = SortedSet::new();
        transaction.pending_partitions = SortedSet::new();
        transaction.partitions = SortedSet::new();
    }
}

//! What a transactional producer has beside an idempotent one: which partitions are in its transaction, which requests are
//! to be sent about it, and what the application waits for (`TransactionManager`).
//!
//! There are two protocols. With `transaction.version` 2 a partition joins a transaction with the first batch that is
//! written to it, and every end of a transaction raises the producer's epoch. With version 1 the producer adds each
//! partition itself before it writes, and keeps its epoch. Which of them it is, brokers say with their ApiVersions.

mod answers;
mod requests;

pub(super) use requests::Receiver;
pub use requests::TransactionalRequest;

use super::transaction_manager::{ProducerState, TransactionManager};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition, Vector};
use crate::machine::TransactionCall;
use crate::network::NodeId;
use crate::wire::ErrorCode;
use requests::Asks;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// Why a call about a transaction failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionError {
    /// The error code whose exception the Java client throws; UNKNOWN_SERVER_ERROR for an exception that is no code's.
    pub error: ErrorCode,
    /// Kafka's message.
    pub message: Arc<str>,
}

impl TransactionError {
    pub(super) fn new(error: ErrorCode, message: impl Into<Arc<str>>) -> Self {
        Self { error, message: message.into() }
    }

    pub(super) fn of(error: ErrorCode) -> Self {
        Self::new(error, error.message())
    }

    /// A call that cannot be made now (`IllegalStateException`).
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

/// The member of a group whose offsets are committed (`ConsumerGroupMetadata`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMetadata {
    /// The group.
    pub group: Arc<str>,
    /// The generation of a classic group, or the member's epoch in a group of the new protocol; -1 of nobody in it.
    pub generation: i32,
    /// The member's id; empty of nobody in it.
    pub member: Arc<str>,
    /// `group.instance.id`.
    pub instance: Option<Arc<str>>,
}

impl GroupMetadata {
    /// A group, by somebody who is no member of it.
    pub fn of_nobody(group: &str) -> Self {
        Self { group: group.into(), generation: -1, member: "".into(), instance: None }
    }
}

/// An offset that is to be committed with a transaction (`OffsetAndMetadata`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransactionOffset {
    /// The partition that was read.
    pub partition: TopicPartition,
    /// The offset of the next record to read.
    pub offset: i64,
    /// The leader's epoch of the last record that was read, if it is known.
    pub leader_epoch: Option<i32>,
    /// What the application wants kept beside it.
    pub metadata: Arc<str>,
}

impl TransactionOffset {
    /// Without metadata, and without a leader's epoch.
    pub fn new(partition: TopicPartition, offset: i64) -> Self {
        Self { partition, offset, leader_epoch: None, metadata: "".into() }
    }
}

/// The Java method that waits.
fn method(call: TransactionCall) -> &'static str {
    match call {
        TransactionCall::Begin => "initTransactions",
        TransactionCall::SendOffsets => "sendOffsetsToTransaction",
        TransactionCall::Commit => "commitTransaction",
        TransactionCall::Abort => "abortTransaction",
    }
}

/// The number of a call: requests say with it whose answer they bring.
pub(super) type CallNumber = u32;

/// A call that changes the producer's state and whose outcome the application has not heard yet
/// (`PendingStateTransition`). If it waited too long, the same call has to be made again, and no other can.
#[derive(Clone, Copy, Debug)]
struct PendingCall {
    number: CallNumber,
    call: TransactionCall,
    /// What the request behind it is called where the wait for it is too long.
    awaits: &'static str,
}

/// A transaction, and all that is to be asked about it. Without a transactional id it only asks for a producer id.
#[derive(Clone, Debug, Default)]
pub(super) struct Transaction {
    /// `transactional.id`.
    pub(super) id: Option<Arc<str>>,
    /// `transaction.timeout.ms`.
    timeout_ms: i32,
    /// Brokers add partitions by themselves: `transaction.version` is 2.
    is_v2: bool,
    /// Since which epoch of the cluster's features that is known.
    features_epoch: i64,
    /// The latest that brokers have said of both.
    said: Option<(i64, i16)>,
    /// Requests that are to be sent, in order.
    requests: Vector<TransactionalRequest>,
    coordinator: Option<NodeId>,
    group_coordinator: Option<NodeId>,
    /// The coordinator raises an epoch when it is asked to (KIP-360).
    coordinator_bumps: bool,
    /// Partitions that are to be added.
    new_partitions: SortedSet<TopicPartition>,
    /// Those that are being added.
    pending_partitions: SortedSet<TopicPartition>,
    /// Those that are in the transaction.
    partitions: SortedSet<TopicPartition>,
    /// Offsets that the group's coordinator has not taken yet.
    pending_offsets: SortedMap<TopicPartition, TransactionOffset>,
    /// The coordinator may know of the transaction: it has to hear of its end.
    started: bool,
    calls: CallNumber,
    pending_call: Option<PendingCall>,
    /// What came of calls that the application has not heard of yet.
    outcomes: SortedMap<CallNumber, Result<(), TransactionError>>,
}

impl Transaction {
    pub(super) fn new(id: Option<Arc<str>>, timeout_ms: i32) -> Self {
        Self { id, timeout_ms, features_epoch: -1, ..Self::default() }
    }

    /// Whether batches for a partition may be sent: without transactions always, else once it is in one
    /// (`isSendToPartitionAllowed`).
    pub(super) fn may_write_to(&self, partition: &TopicPartition) -> bool {
        self.id.is_none() || self.partitions.contains(partition)
    }

    /// Whether the client has to ask for a higher epoch where one is needed (`needToTriggerEpochBumpFromClient`).
    pub(super) fn epoch_rises_by_client(&self) -> bool {
        self.coordinator_bumps && !self.is_v2
    }

    /// Whether the epoch can rise after an error at all (`canHandleAbortableError`).
    pub(super) fn epoch_can_rise(&self) -> bool {
        self.coordinator_bumps || self.is_v2
    }

    fn finish(&mut self, call: Option<CallNumber>, outcome: Result<(), TransactionError>) {
        if let Some(call) = call {
            self.outcomes.entry(call).or_insert(outcome);
        }
    }
}

impl TransactionManager {
    /// The partitions whose offsets the group's coordinator has not taken yet.
    pub fn pending_offsets(&self) -> impl Iterator<Item = &TopicPartition> {
        self.transaction.pending_offsets.keys()
    }

    /// Whether brokers add partitions to its transactions by themselves (`transaction.version` 2).
    pub fn is_v2(&self) -> bool {
        self.transaction.is_v2
    }

    /// The partitions in its transaction.
    pub fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.transaction.partitions.iter()
    }

    /// Takes in which version of transactions the cluster has, if brokers have said anything new. A transaction ends as it
    /// began; the first of a higher version needs an epoch of its own (`maybeUpdateTransactionV2Enabled`).
    pub fn learn_version(&mut self, is_first: bool) {
        let Some((features_epoch, version)) = self.transaction.said else { return };
        if self.transaction.features_epoch >= features_epoch {
            return;
        }
        self.transaction.features_epoch = features_epoch;
        let was_v2 = std::mem::replace(&mut self.transaction.is_v2, version >= 2);
        self.bump_required |= !is_first && !was_v2 && version >= 2;
    }

    /// Takes note of what brokers say of the cluster's features: since which epoch, and which version transactions have.
    pub fn brokers_say(&mut self, said: Option<(i64, i16)>) {
        self.transaction.said = said;
    }

    /// Whether its application has had it initialised, or tried to.
    pub(super) fn is_initialized(&self) -> bool {
        !matches!(self.state(), ProducerState::Uninitialized | ProducerState::Initializing)
    }

    /// Why a call cannot be made in a state of error (`maybeFailWithError`).
    fn check_no_error(&self) -> Result<(), TransactionError> {
        if !self.has_error() {
            return Ok(());
        }
        let error = self.last_error.as_ref().map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |error| error.error);
        let (id, (producer_id, epoch)) = (self.transaction.id.as_deref().unwrap_or("null"), self.identity);
        let who = format!("Producer with transactionalId '{id}' and (producerId={producer_id}, epoch={epoch})");
        Err(match error {
            ErrorCode::PRODUCER_FENCED => TransactionError::new(
                error,
                format!("{who} has been fenced by another producer with the same transactionalId"),
            ),
            ErrorCode::INVALID_PRODUCER_EPOCH => {
                TransactionError::new(error, format!("{who} attempted to produce with an old epoch"))
            }
            _ => TransactionError::new(error, "Cannot execute transactional method because we are in an error state"),
        })
    }

    /// A call that waited too long has to be made again before any other (`throwIfPendingState`).
    fn check_no_pending_call(&mut self, operation: &str) -> Result<(), TransactionError> {
        let Some(pending) = self.transaction.pending_call else { return Ok(()) };
        let before = method(pending.call);
        Err(TransactionError::illegal_state(format!(
            "Cannot attempt operation `{operation}` because the previous call to `{before}` timed out and must be retried"
        )))
    }

    /// The call that waited too long, and has to be made again; or the one that waits.
    pub(super) fn given_up_waiting_for(&self) -> Option<TransactionCall> {
        self.transaction.pending_call.map(|pending| pending.call)
    }

    /// The same call, which waited too long; none: it is to be made now (`handleCachedTransactionRequestResult`).
    fn made_before(&mut self, call: TransactionCall) -> Result<Option<CallNumber>, TransactionError> {
        match self.transaction.pending_call {
            Some(pending) if pending.call == call => Ok(Some(pending.number)),
            _ => self.check_no_pending_call(method(call)).map(|()| None),
        }
    }

    fn next_call(&mut self) -> CallNumber {
        self.transaction.calls += 1;
        self.transaction.calls
    }

    fn remember(&mut self, number: CallNumber, call: TransactionCall, awaits: &'static str) -> CallNumber {
        self.transaction.pending_call = Some(PendingCall { number, call, awaits });
        number
    }

    /// `initTransactions`.
    ///
    /// # Errors
    /// Why it cannot be called now.
    pub fn initialize(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.made_before(TransactionCall::Begin)? {
            return Ok(number);
        }
        self.check_no_error()?;
        self.call_for(ProducerState::Initializing)?;
        let number = self.next_call();
        self.enqueue(Asks::InitProducerId { identity: (-1, -1), is_bump: false }, Some(number));
        Ok(self.remember(number, TransactionCall::Begin, "InitProducerId"))
    }

    /// An idempotent producer asks for its id by itself, whenever it has none.
    pub(super) fn ask_for_id(&mut self) {
        if !self.is_transactional() && !self.has_producer_id() && self.state() != ProducerState::Initializing {
            self.go_to(ProducerState::Initializing);
            self.enqueue(Asks::InitProducerId { identity: (-1, -1), is_bump: false }, None);
        }
    }

    /// `beginTransaction`: nobody is told.
    ///
    /// # Errors
    /// Why none can begin now.
    pub fn begin(&mut self) -> Result<(), TransactionError> {
        self.check_no_pending_call("beginTransaction")?;
        self.check_no_error()?;
        self.call_for(ProducerState::InTransaction)
    }

    /// `commitTransaction`.
    ///
    /// # Errors
    /// Why it cannot be committed.
    pub fn begin_commit(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.made_before(TransactionCall::Commit)? {
            return Ok(number);
        }
        self.check_no_error()?;
        self.call_for(ProducerState::CommittingTransaction)?;
        Ok(self.complete(TransactionCall::Commit))
    }

    /// `abortTransaction`.
    ///
    /// # Errors
    /// Why it cannot be aborted.
    pub fn begin_abort(&mut self) -> Result<CallNumber, TransactionError> {
        if let Some(number) = self.made_before(TransactionCall::Abort)? {
            return Ok(number);
        }
        if !matches!(self.state(), ProducerState::AbortableError(_)) {
            self.check_no_error()?;
        }
        self.call_for(ProducerState::AbortingTransaction)?;
        self.transaction.new_partitions = SortedSet::new();
        Ok(self.complete(TransactionCall::Abort))
    }

    fn complete(&mut self, call: TransactionCall) -> CallNumber {
        self.add_new_partitions();
        let is_commit = call == TransactionCall::Commit;
        let end = self.next_call();
        let asks = Asks::EndTxn { identity: self.identity, is_commit, is_v2: self.transaction.is_v2 };
        self.enqueue(asks, Some(end));
        // A transaction ends as it began; the next may be of a higher version.
        self.learn_version(false);
        if !self.bump_required {
            return self.remember(end, call, if is_commit { "EndTxn(true)" } else { "EndTxn(false)" });
        }
        // The application waits for its new epoch too.
        let bump = self.next_call();
        self.enqueue(Asks::InitProducerId { identity: self.identity, is_bump: true }, Some(bump));
        self.remember(bump, call, "InitProducerId")
    }

    /// `sendOffsetsToTransaction`.
    ///
    /// # Errors
    /// Why they cannot be part of a transaction.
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
        let number = self.next_call();
        let (identity, group) = (self.identity, Arc::new(group.clone()));
        if self.transaction.is_v2 {
            self.transaction.started = true;
            self.commit_offsets(offsets, group, Some(number));
        } else {
            self.enqueue(Asks::AddOffsets { identity, offsets: offsets.into(), group }, Some(number));
        }
        Ok(number)
    }

    /// Why a record cannot be sent now (the first half of `maybeAddPartition`).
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

    /// A record for a partition is in a batch: the partition is, or is to be, part of the transaction.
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

    /// Whether a call is over.
    pub(super) fn has_outcome(&self, call: CallNumber) -> bool {
        self.transaction.outcomes.contains_key(&call)
    }

    /// What came of a call, if it is over. The application has heard it then.
    pub fn take_outcome(&mut self, call: CallNumber) -> Option<Result<(), TransactionError>> {
        let outcome = self.transaction.outcomes.remove(&call)?;
        if self.transaction.pending_call.is_some_and(|pending| pending.number == call) {
            self.transaction.pending_call = None;
        }
        Some(outcome)
    }

    /// What the application is told when a call has waited too long.
    pub(super) fn timed_out(&self, call: CallNumber, after: SimDuration) -> TransactionError {
        let pending = self.transaction.pending_call.filter(|pending| pending.number == call);
        let offsets = if self.transaction.is_v2 { "TxnOffsetCommitHandler" } else { "AddOffsetsToTxn" };
        let awaits = pending.map_or(offsets, |pending| pending.awaits);
        let text = format!("Timeout expired after {}ms while awaiting {awaits}", after.as_millis());
        TransactionError::new(ErrorCode::REQUEST_TIMED_OUT, text)
    }

    /// Who waits for a call that changes the state hears of a fatal error at once.
    pub(super) fn fail_pending_call(&mut self, error: &TransactionError) {
        let pending = self.transaction.pending_call.map(|pending| pending.number);
        self.transaction.finish(pending, Err(error.clone()));
    }

    /// Nothing of what was to be asked is sent.
    pub(super) fn fail_requests(&mut self, error: &TransactionError) {
        for request in std::mem::take(&mut self.transaction.requests) {
            self.transaction.finish(request.call, Err(error.clone()));
        }
    }

    /// The transaction is over (`resetTransactionState`).
    fn transaction_over(&mut self) {
        let bumps = std::mem::take(&mut self.bump_required);
        self.go_to(if bumps { ProducerState::Initializing } else { ProducerState::Ready });
        let transaction = &mut self.transaction;
        transaction.started = false;
        transaction.new_partitions = SortedSet::new();
        transaction.pending_partitions = SortedSet::new();
        transaction.partitions = SortedSet::new();
    }
}

//! The application's transaction API: `begin_transaction`, `send`, `send_offsets_to_transaction`, `commit_transaction`,
//! and `abort_transaction`.
//!
//! In Java, all of these except `send` block. Here, each call returns immediately and is queued. The calls then run one
//! after another, as they would on a single thread, so an application can queue a whole transaction without waiting.
//! [`Producer::transaction_status`] reports their progress.

use super::transaction_manager::{ProducerState, TransactionManager};
use super::transactions::{CallNumber, GroupMetadata, TransactionError, TransactionOffset};
use super::{Producer, ProducerRecord};
use crate::base::SimTime;
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::APPLICATION;
use crate::machine::{Ctx, Fact, TransactionCall};
use std::collections::VecDeque;
use std::sync::Arc;

/// The progress of the application's transaction calls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TransactionStatus {
    /// No call has been made yet.
    #[default]
    Unused,
    /// This call is waiting for its response, or for earlier calls.
    Waits(TransactionCall),
    /// The last call succeeded.
    Done(TransactionCall),
    /// The last call failed. In `AbortableError`, the application can abort the transaction and begin another. In
    /// `FatalError`, it can only close the producer.
    Failed(TransactionCall, TransactionError),
}

/// A queued call.
#[derive(Clone, Debug)]
enum Call {
    Transaction(TransactionCall),
    SendOffsets(Vec<TransactionOffset>, GroupMetadata),
    Send(ProducerRecord),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Calls {
    queue: VecDeque<Call>,
    /// The call in progress, and when it started.
    pub(super) in_progress: Option<(TransactionCall, CallNumber, SimTime)>,
    /// The result of the last call.
    last_status: TransactionStatus,
}

impl Calls {
    /// Returns whether the application is blocked in a call.
    pub(super) fn is_blocked(&self) -> bool {
        self.in_progress.is_some() || !self.queue.is_empty()
    }

    /// Returns whether a transaction will be open once all the pending calls succeed, or `None` if they don't change
    /// that.
    fn leaves_open(&self) -> Option<bool> {
        let opens = |call: TransactionCall| match call {
            TransactionCall::Begin => Some(true),
            TransactionCall::Commit | TransactionCall::Abort => Some(false),
            TransactionCall::SendOffsets => None,
        };
        let queued = self.queue.iter().rev().find_map(|call| match call {
            Call::Transaction(call) => opens(*call),
            _ => None,
        });
        queued.or_else(|| self.in_progress.and_then(|(call, ..)| opens(call)))
    }
}

impl Producer {
    pub fn transaction_status(&self) -> TransactionStatus {
        let queued = self.calls.queue.iter().find_map(|call| match call {
            Call::Transaction(call) => Some(*call),
            Call::SendOffsets(..) => Some(TransactionCall::SendOffsets),
            Call::Send(_) => None,
        });
        match self.calls.in_progress.map(|(call, ..)| call).or(queued) {
            Some(call) => TransactionStatus::Waits(call),
            None => self.calls.last_status.clone(),
        }
    }

    /// Returns the transaction calls that are valid now, not counting `sendOffsetsToTransaction`.
    pub fn transaction_calls(&self) -> &'static [TransactionCall] {
        let manager = self.manager.as_ref().filter(|manager| manager.is_transactional());
        let Some(manager) = manager.filter(|_| !self.closing && !self.calls.is_blocked()) else { return &[] };
        match (manager.pending_call(), manager.state()) {
            (Some(TransactionCall::Begin), _) | (None, ProducerState::Uninitialized | ProducerState::Ready) => {
                &[TransactionCall::Begin]
            }
            (Some(TransactionCall::Commit), _) => &[TransactionCall::Commit],
            (None, ProducerState::InTransaction) => &[TransactionCall::Commit, TransactionCall::Abort],
            (Some(_), _) | (None, ProducerState::AbortableError(_)) => &[TransactionCall::Abort],
            _ => &[],
        }
    }

    /// Begins a transaction. The first call also initializes the producer, which gets a new epoch that fences older
    /// producers with the same transactional ID.
    ///
    /// # Errors
    /// Fails if there's no transactional ID, a transaction is already open, or the producer is in an error state.
    pub fn begin_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.submit_call(Call::Transaction(TransactionCall::Begin), ctx)
    }

    /// Adds a consumer group's offsets to the transaction.
    ///
    /// # Errors
    /// Fails if no transaction is open, or the producer is in an error state.
    pub fn send_offsets_to_transaction(
        &mut self,
        offsets: Vec<TransactionOffset>,
        group: GroupMetadata,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), TransactionError> {
        self.submit_call(Call::SendOffsets(offsets, group), ctx)
    }

    /// Commits the transaction once all its records are acknowledged.
    ///
    /// # Errors
    /// Fails if no transaction is open, or the producer is in an error state.
    pub fn commit_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.submit_call(Call::Transaction(TransactionCall::Commit), ctx)
    }

    /// Aborts the transaction.
    ///
    /// # Errors
    /// Fails if no transaction is open, or the producer has had a fatal error.
    pub fn abort_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.submit_call(Call::Transaction(TransactionCall::Abort), ctx)
    }

    /// Returns whether the application can send now. A transactional producer needs an open transaction.
    pub(super) fn can_write(&self) -> bool {
        let manager = self.manager.as_ref().filter(|manager| manager.is_transactional());
        manager.is_none_or(|manager| manager.state() == ProducerState::InTransaction && !self.calls.is_blocked())
    }

    /// Queues a record after the pending calls, or returns it if there are none.
    ///
    /// # Errors
    /// Fails if the record would be outside a transaction.
    pub(super) fn queue_if_blocked(
        &mut self,
        record: ProducerRecord,
    ) -> Result<Option<ProducerRecord>, TransactionError> {
        if self.manager.as_ref().is_none_or(|manager| !manager.is_transactional()) {
            return Ok(Some(record));
        }
        let call = Call::Send(record);
        self.check_call(&call)?;
        match call {
            Call::Send(record) if !self.calls.is_blocked() => Ok(Some(record)),
            call => {
                self.calls.queue.push_back(call);
                Ok(None)
            }
        }
    }

    fn submit_call(&mut self, call: Call, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.check_call(&call)?;
        self.calls.queue.push_back(call);
        // If no other call is pending, start this one now so the caller gets any error immediately.
        let is_first = !self.is_waiting_for_call() && self.calls.queue.len() == 1;
        let mut rejection = None;
        if is_first {
            let call = self.calls.queue.pop_front().expect("the call was just queued");
            rejection = self.start_call(call, ctx).err();
        }
        self.run_until_blocked(true, ctx);
        rejection.map_or(Ok(()), Err)
    }

    fn is_waiting_for_call(&self) -> bool {
        self.calls.in_progress.is_some() || !self.blocked_sends.is_empty()
    }

    /// Rejects a call that can never succeed, with a plainer message than Kafka's.
    fn check_call(&self, call: &Call) -> Result<(), TransactionError> {
        let reject = |text: String| Err(TransactionError::illegal_state(text));
        if self.closing {
            return reject("Cannot perform operation after producer has been closed".into());
        }
        let name = &self.name;
        let Some(manager) = self.manager.as_ref().filter(|manager| manager.is_transactional()) else {
            return reject(format!(
                "producer {name} has no transactional.id: `--command-property transactional.id=ID` gives it one"
            ));
        };
        let is_begin = matches!(call, Call::Transaction(TransactionCall::Begin));
        let is_open = match manager.state() {
            // In an error state, let the transaction manager return Kafka's own message.
            ProducerState::AbortableError(_) | ProducerState::FatalError(_) => return Ok(()),
            _ if manager.pending_call().is_some() && !self.calls.is_blocked() => return Ok(()),
            state => self.calls.leaves_open().unwrap_or(state == ProducerState::InTransaction),
        };
        match (is_begin, is_open) {
            (true, true) => {
                reject(format!("producer {name} has a transaction open: `commit {name}` or `abort {name}` ends it"))
            }
            (false, false) => reject(format!("producer {name} has no transaction open: `begin {name}` begins one")),
            _ => Ok(()),
        }
    }

    /// Runs the queued calls that can start. Returns whether the sender has work to do.
    pub(super) fn run_queued_calls(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let mut wake = false;
        loop {
            if !self.poll_call_result(ctx) || !self.blocked_sends.is_empty() {
                return wake;
            }
            let Some(call) = self.calls.queue.pop_front() else { return wake };
            wake = true;
            // The caller has already returned, so errors only appear in the trace.
            self.start_call(call, ctx).ok();
        }
    }

    pub(super) fn has_call_result(&self) -> bool {
        let manager = self.manager.as_ref();
        self.calls.in_progress.zip(manager).is_some_and(|((_, number, _), manager)| manager.has_outcome(number))
    }

    /// Returns when the call in progress will reach `max.block.ms`.
    pub(super) fn calls_deadline(&self) -> Option<SimTime> {
        self.calls.in_progress.map(|(_, _, since)| since + self.config.max_block)
    }

    /// Takes the result of the call in progress. Returns `true` if no call is still waiting.
    fn poll_call_result(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some((call, number, since)) = self.calls.in_progress else { return true };
        let manager = self.manager.as_mut().expect("only a transactional producer has pending calls");
        let outcome = match manager.take_outcome(number) {
            Some(outcome) => outcome,
            None if since + self.config.max_block <= ctx.now() => {
                Err(manager.timeout_error(number, self.config.max_block))
            }
            None => return false,
        };
        self.calls.in_progress = None;
        let outcome = match (call, outcome) {
            (TransactionCall::Begin, Ok(())) => {
                manager.set_reported_version(self.net.transaction_version());
                manager.learn_version(true);
                manager.begin()
            }
            (_, outcome) => outcome,
        };
        self.record_call_result(call, &outcome, ctx);
        true
    }

    fn start_call(&mut self, call: Call, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        let manager = self.manager.as_mut().expect("`check_call` found a transaction manager");
        manager.set_reported_version(self.net.transaction_version());
        let (call, started) = match call {
            Call::Send(record) => {
                self.send_now(record, ctx);
                return Ok(());
            }
            Call::SendOffsets(offsets, _) if offsets.is_empty() => (TransactionCall::SendOffsets, Ok(None)),
            Call::SendOffsets(offsets, group) => {
                (TransactionCall::SendOffsets, manager.send_offsets(offsets, &group).map(Some))
            }
            Call::Transaction(call) => (
                call,
                match call {
                    TransactionCall::Begin if manager.is_initialized() => manager.begin().map(|()| None),
                    TransactionCall::Begin => manager.initialize().map(Some),
                    TransactionCall::Commit => manager.begin_commit().map(Some),
                    _ => manager.begin_abort().map(Some),
                },
            ),
        };
        if let Ok(Some(number)) = started {
            self.calls.in_progress = Some((call, number, ctx.now()));
            return Ok(());
        }
        let outcome = started.map(drop);
        self.record_call_result(call, &outcome, ctx);
        outcome
    }

    /// Records a call's result and adds it to the trace.
    fn record_call_result(&mut self, call: TransactionCall, outcome: &Result<(), TransactionError>, ctx: &mut Ctx<'_>) {
        let manager = self.manager.as_ref().expect("only a transactional producer makes these calls");
        let id: Arc<str> = manager.id_and_timeout().0.expect("the producer is transactional");
        let (producer_id, epoch) = (manager.producer_id(), manager.epoch());
        match outcome {
            Ok(()) => {
                ctx.fact(Fact::TransactionCalled { id, call, producer_id, epoch });
                self.calls.last_status = TransactionStatus::Done(call);
            }
            Err(error) => {
                let (code, message) = (error.error, error.message.to_string());
                log!(ctx, Error, APPLICATION, "Transaction error: {}", exceptions::producer_exception(code, &message));
                ctx.fact(Fact::TransactionCallFailed { id, call, error: code, message });
                self.last_error = Some(error.message.to_string());
                self.calls.last_status = TransactionStatus::Failed(call, error.clone());
            }
        }
    }

    /// Aborts any open transaction before the producer closes. Returns whether a transaction is still ending.
    pub(super) fn abort_before_close(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some(manager) = self.manager.as_mut().filter(|manager| manager.is_transactional()) else { return false };
        if self.calls.is_blocked() {
            return true;
        }
        let is_open = matches!(manager.state(), ProducerState::InTransaction | ProducerState::AbortableError(_));
        if is_open && manager.begin_abort().is_ok() {
            self.run_sender(ctx);
        }
        self.manager.as_ref().is_some_and(TransactionManager::is_completing)
    }
}

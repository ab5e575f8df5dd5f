//! The calls by which an application uses transactions: `begin_transaction`, `send`, `send_offsets_to_transaction`,
//! `commit_transaction`, `abort_transaction`.
//!
//! In Java each of them but `send` blocks. Here none does: a call returns at once, and those that follow are made when it
//! has its answer, in their order, as one thread makes them. [`Producer::transaction_status`] tells how far they are. An
//! application may so hand over a whole transaction at once.

use super::transaction_manager::{ProducerState, TransactionManager};
use super::transactions::{CallNumber, GroupMetadata, TransactionError, TransactionOffset};
use super::{Producer, ProducerRecord};
use crate::base::SimTime;
use crate::machine::{Ctx, Fact, TransactionCall};
use std::collections::VecDeque;
use std::sync::Arc;

/// How far the application's calls are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TransactionStatus {
    /// None was made yet.
    #[default]
    Unused,
    /// This one waits for its answer, or for those before it.
    Waits(TransactionCall),
    /// The last of them has returned.
    Done(TransactionCall),
    /// The last of them has failed. In the state `AbortableError` the application can abort the transaction and begin
    /// another; in `FatalError` it can only close the producer.
    Failed(TransactionCall, TransactionError),
}

/// A call that is to be made.
#[derive(Clone, Debug)]
enum Call {
    Transaction(TransactionCall),
    SendOffsets(Vec<TransactionOffset>, GroupMetadata),
    Send(ProducerRecord),
}

/// The application's calls.
#[derive(Clone, Debug, Default)]
pub(super) struct Calls {
    queue: VecDeque<Call>,
    /// The one that waits for its answer, and since when.
    waits: Option<(TransactionCall, CallNumber, SimTime)>,
    /// What came of the last.
    last: TransactionStatus,
}

impl Calls {
    /// Whether the application waits in one.
    pub(super) fn is_blocked(&self) -> bool {
        self.waits.is_some() || !self.queue.is_empty()
    }

    /// Whether a transaction will be open when all calls have returned well; none: that is as it is now.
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
        queued.or_else(|| self.waits.and_then(|(call, ..)| opens(call)))
    }
}

impl Producer {
    /// How far the application's calls about transactions are.
    pub fn transaction_status(&self) -> TransactionStatus {
        let queued = self.calls.queue.iter().find_map(|call| match call {
            Call::Transaction(call) => Some(*call),
            Call::SendOffsets(..) => Some(TransactionCall::SendOffsets),
            Call::Send(_) => None,
        });
        match self.calls.waits.map(|(call, ..)| call).or(queued) {
            Some(call) => TransactionStatus::Waits(call),
            None => self.calls.last.clone(),
        }
    }

    /// What its application can call now about transactions, but for `sendOffsetsToTransaction`.
    pub fn transaction_calls(&self) -> &'static [TransactionCall] {
        let manager = self.manager.as_ref().filter(|manager| manager.is_transactional());
        let Some(manager) = manager.filter(|_| !self.closing && !self.calls.is_blocked()) else { return &[] };
        match (manager.given_up_waiting_for(), manager.state()) {
            (Some(TransactionCall::Begin), _) | (None, ProducerState::Uninitialized | ProducerState::Ready) => {
                &[TransactionCall::Begin]
            }
            (Some(TransactionCall::Commit), _) => &[TransactionCall::Commit],
            (None, ProducerState::InTransaction) => &[TransactionCall::Commit, TransactionCall::Abort],
            (Some(_), _) | (None, ProducerState::AbortableError(_)) => &[TransactionCall::Abort],
            _ => &[],
        }
    }

    /// Begins a transaction; the first time, the producer is initialised before that: its id gets an epoch of its own, by
    /// which no older producer with the same transactional id can write.
    ///
    /// # Errors
    /// It has no transactional id, a transaction is open, or it is in a state of error.
    pub fn begin_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.make(Call::Transaction(TransactionCall::Begin), ctx)
    }

    /// Has offsets committed with the transaction, as the group that this member is of reads them.
    ///
    /// # Errors
    /// No transaction is open, or it is in a state of error.
    pub fn send_offsets_to_transaction(
        &mut self,
        offsets: Vec<TransactionOffset>,
        group: GroupMetadata,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), TransactionError> {
        self.make(Call::SendOffsets(offsets, group), ctx)
    }

    /// Commits the transaction, after all that was sent in it is acknowledged.
    ///
    /// # Errors
    /// No transaction is open, or it is in a state of error.
    pub fn commit_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.make(Call::Transaction(TransactionCall::Commit), ctx)
    }

    /// Aborts the transaction.
    ///
    /// # Errors
    /// No transaction is open, or the producer cannot go on at all.
    pub fn abort_transaction(&mut self, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.make(Call::Transaction(TransactionCall::Abort), ctx)
    }

    /// Whether its application writes now: without transactions always, else while one is open.
    pub(super) fn can_write(&self) -> bool {
        let manager = self.manager.as_ref().filter(|manager| manager.is_transactional());
        manager.is_none_or(|manager| manager.state() == ProducerState::InTransaction && !self.calls.is_blocked())
    }

    /// Keeps a record for its turn behind the calls that wait; gives it back when there are none.
    ///
    /// # Errors
    /// It would be in no transaction.
    pub(super) fn in_turn(&mut self, record: ProducerRecord) -> Result<Option<ProducerRecord>, TransactionError> {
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

    fn make(&mut self, call: Call, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        self.check_call(&call)?;
        self.calls.queue.push_back(call);
        // Who makes a call hears at once of what cannot be.
        let is_first = !self.is_waiting_for_a_call() && self.calls.queue.len() == 1;
        let mut refusal = None;
        if is_first {
            let call = self.calls.queue.pop_front().expect("it was just put there");
            refusal = self.begin_call(call, ctx).err();
        }
        self.act(true, ctx);
        refusal.map_or(Ok(()), Err)
    }

    fn is_waiting_for_a_call(&self) -> bool {
        self.calls.waits.is_some() || !self.sends.is_empty()
    }

    /// Refuses in plain words what no producer can do.
    fn check_call(&self, call: &Call) -> Result<(), TransactionError> {
        let refuse = |text: String| Err(TransactionError::illegal_state(text));
        if self.closing {
            return refuse("Cannot perform operation after producer has been closed".into());
        }
        let name = &self.name;
        let Some(manager) = self.manager.as_ref().filter(|manager| manager.is_transactional()) else {
            return refuse(format!(
                "producer {name} has no transactional.id: `--producer-property transactional.id=ID` gives it one"
            ));
        };
        let begins = matches!(call, Call::Transaction(TransactionCall::Begin));
        let is_open = match manager.state() {
            // What can be done then, Kafka's client says itself.
            ProducerState::AbortableError(_) | ProducerState::FatalError(_) => return Ok(()),
            _ if manager.given_up_waiting_for().is_some() && !self.calls.is_blocked() => return Ok(()),
            state => self.calls.leaves_open().unwrap_or(state == ProducerState::InTransaction),
        };
        match (begins, is_open) {
            (true, true) => {
                refuse(format!("producer {name} has a transaction open: `commit {name}` or `abort {name}` ends it"))
            }
            (false, false) => refuse(format!("producer {name} has no transaction open: `begin {name}` begins one")),
            _ => Ok(()),
        }
    }

    /// Makes the calls whose turn it is; whether the sender has something to do now.
    pub(super) fn make_calls(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let mut wake = false;
        loop {
            if !self.hear(ctx) || !self.sends.is_empty() {
                return wake;
            }
            let Some(call) = self.calls.queue.pop_front() else { return wake };
            wake = true;
            // Nobody waits for this one; what is wrong with it, the trace tells.
            self.begin_call(call, ctx).ok();
        }
    }

    /// Whether the call that waited has its answer.
    pub(super) fn has_answer(&self) -> bool {
        let manager = self.manager.as_ref();
        self.calls.waits.zip(manager).is_some_and(|((_, number, _), manager)| manager.has_outcome(number))
    }

    /// When the call that waits has waited for `max.block.ms`.
    pub(super) fn calls_deadline(&self) -> Option<SimTime> {
        self.calls.waits.map(|(_, _, since)| since + self.config.max_block)
    }

    /// Hears what came of the call that waits; whether none waits any more.
    fn hear(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some((call, number, since)) = self.calls.waits else { return true };
        let manager = self.manager.as_mut().expect("only a transactional producer waits");
        let outcome = match manager.take_outcome(number) {
            Some(outcome) => outcome,
            None if since + self.config.max_block <= ctx.now() => Err(manager.timed_out(number, self.config.max_block)),
            None => return false,
        };
        self.calls.waits = None;
        let outcome = match (call, outcome) {
            (TransactionCall::Begin, Ok(())) => {
                manager.brokers_say(self.net.transaction_version());
                manager.learn_version(true);
                manager.begin()
            }
            (_, outcome) => outcome,
        };
        self.returned(call, &outcome, ctx);
        true
    }

    fn begin_call(&mut self, call: Call, ctx: &mut Ctx<'_>) -> Result<(), TransactionError> {
        let manager = self.manager.as_mut().expect("it was looked at");
        manager.brokers_say(self.net.transaction_version());
        let (call, begun) = match call {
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
        if let Ok(Some(number)) = begun {
            self.calls.waits = Some((call, number, ctx.now()));
            return Ok(());
        }
        let outcome = begun.map(drop);
        self.returned(call, &outcome, ctx);
        outcome
    }

    /// A call has returned: the trace is told.
    fn returned(&mut self, call: TransactionCall, outcome: &Result<(), TransactionError>, ctx: &mut Ctx<'_>) {
        let manager = self.manager.as_ref().expect("only a transactional producer calls");
        let id: Arc<str> = manager.names().0.expect("it is transactional");
        let (producer_id, epoch) = (manager.producer_id(), manager.epoch());
        match outcome {
            Ok(()) => {
                ctx.fact(Fact::TransactionCalled { id, call, producer_id, epoch });
                self.calls.last = TransactionStatus::Done(call);
            }
            Err(error) => {
                let (code, message) = (error.error, error.message.to_string());
                ctx.fact(Fact::TransactionCallFailed { id, call, error: code, message });
                self.last_error = Some(error.message.to_string());
                self.calls.last = TransactionStatus::Failed(call, error.clone());
            }
        }
    }

    /// Ends what was left open, before the producer closes; whether that is still under way.
    pub(super) fn is_ending_transaction(&mut self, ctx: &mut Ctx<'_>) -> bool {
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

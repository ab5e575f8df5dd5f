//! A copier: an application that reads records, works on each, and writes what comes of them to another topic, each time
//! in one transaction with the offsets that it has come to (Kafka's `TransactionalMessageCopier`).
//!
//! It polls by hand, and not again before the transaction is over. What goes wrong in one is aborted, and the copier goes
//! back to what its group has committed. Once another process has its transactional id, it ends.

mod config;

pub use config::{CopierChanges, CopierConfig};

use super::process;
use super::{
    Call, ConfigError, Consumer, ConsumerRecord, Producer, ProducerRecord, ProducerState, TransactionOffset,
    TransactionStatus,
};
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::machine::{Ctx, Fact, Input, TransactionCall};
use std::collections::VecDeque;
use std::sync::Arc;

/// How long a poll waits for records. Kafka's copier polls for 200 ms again and again, which shows nowhere.
const POLL: SimDuration = SimDuration::from_secs(3_600);

/// A copier's process.
#[derive(Clone, Debug)]
pub struct Copier {
    name: Arc<str>,
    config: CopierConfig,
    consumer: Consumer,
    producer: Producer,
    stage: Stage,
    /// What the last poll gave and is not sent on yet.
    in_hand: VecDeque<ConsumerRecord>,
    /// How many records its consumer's application had worked on when it last sent some on.
    followed: u64,
    /// The first offset of each partition in this transaction.
    first: SortedMap<TopicPartition, i64>,
    /// How many records it has written in this transaction.
    written: u64,
    /// It ends as soon as this transaction is over.
    closing: bool,
}

/// What its application is at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Its producer is being initialised: nothing is read before.
    Starting,
    /// It polls.
    Polling,
    /// It works on what the poll gave, and sends it on.
    Copying,
    /// It waits for a call about its transaction.
    Calling,
    /// It closes its producer, and then its consumer.
    Closing,
    /// Its process has ended by itself.
    Ended,
}

impl Copier {
    /// A copier that has not started yet.
    pub fn new(name: &str, config: CopierConfig, bootstrap: Vec<Endpoint>) -> Self {
        let consumer = Consumer::new(name, config.from.clone(), config.consumer.clone(), bootstrap.clone());
        Self {
            name: name.into(),
            consumer: consumer.reading(usize::MAX, true),
            producer: Producer::new(name, &config.to, config.producer.clone(), None, bootstrap),
            config,
            stage: Stage::Starting,
            in_hand: VecDeque::new(),
            followed: 0,
            first: SortedMap::new(),
            written: 0,
            closing: false,
        }
    }

    /// The same copier as it is before its start, but for these changes.
    ///
    /// # Errors
    /// Why there is no such copier.
    pub fn again(&self, changes: &CopierChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        Ok(Self::new(&self.name, changes.config(Some(&self.config))?, bootstrap))
    }

    /// Its name, and the `client.id` of both its clients.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// What it reads with.
    pub fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    /// What it writes with.
    pub fn producer(&self) -> &Producer {
        &self.producer
    }

    /// Takes an input.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        match self.stage {
            // The first transaction begins with `initTransactions`. Java's consumer does nothing before it is polled.
            Stage::Starting => process::give(&mut [&mut self.producer], &input, ctx),
            _ => process::give(&mut [&mut self.consumer, &mut self.producer], &input, ctx),
        }
        if matches!(input, Input::Started) {
            self.call(TransactionCall::Begin, ctx);
        }
        self.go_on(ctx);
    }

    /// When it wants to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.stage {
            Stage::Ended => None,
            Stage::Starting => self.producer.next_deadline(),
            _ => process::next_deadline(&[&self.consumer, &self.producer]),
        }
    }

    /// Ends it in good order: the transaction that it is in is committed first.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.closing = true;
        self.go_on(ctx);
    }

    /// Does what the application does until that waits for something.
    fn go_on(&mut self, ctx: &mut Ctx<'_>) {
        while self.step(ctx) {}
        ctx.stay();
        if self.stage == Stage::Ended {
            ctx.exit();
        }
    }

    /// The next thing that the application does; false when it waits.
    fn step(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.stage {
            Stage::Ended => return false,
            Stage::Closing => return self.end(ctx),
            Stage::Starting | Stage::Polling if self.closing => self.begin_closing(ctx),
            // An exception has come out of `poll`.
            _ if self.consumer.is_closing() => self.begin_closing(ctx),
            Stage::Polling => return self.take(ctx),
            Stage::Copying => return self.copy(ctx),
            Stage::Starting | Stage::Calling => return self.hear(ctx),
        }
        true
    }

    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = Stage::Polling;
        self.consumer.call(Call::Poll(POLL), ctx).expect("it polls by hand");
    }

    /// Looks whether `poll` has returned.
    fn take(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let records = self.consumer.take_records();
        if records.is_empty() {
            let is_over = self.consumer.is_idle();
            if is_over {
                self.poll(ctx);
            }
            return is_over;
        }
        (self.first, self.written) = (SortedMap::new(), 0);
        for record in &records {
            self.first.entry(record.partition.clone()).or_insert(record.offset);
        }
        self.in_hand = records.into();
        match self.state() {
            ProducerState::InTransaction => self.stage = Stage::Copying,
            _ => self.call(TransactionCall::Begin, ctx),
        }
        true
    }

    /// Sends on what it has worked on. When that is all, the offsets follow.
    fn copy(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let worked = self.consumer.worked();
        let count = (worked - std::mem::replace(&mut self.followed, worked)) as usize;
        for ConsumerRecord { record, .. } in self.in_hand.drain(..count.min(self.in_hand.len())).collect::<Vec<_>>() {
            let record = ProducerRecord { record: (*record).clone(), ..ProducerRecord::default() };
            if self.producer.send(record, ctx).is_err() {
                self.failed(ctx);
                return true;
            }
            self.written += 1;
        }
        let is_done = self.in_hand.is_empty() && self.consumer.is_idle();
        if is_done {
            self.call(TransactionCall::SendOffsets, ctx);
        }
        is_done
    }

    /// Makes a call about its transaction.
    fn call(&mut self, call: TransactionCall, ctx: &mut Ctx<'_>) {
        if !self.try_call(call, ctx) {
            self.failed(ctx);
        }
    }

    /// The same; false if the producer refuses it at once.
    fn try_call(&mut self, call: TransactionCall, ctx: &mut Ctx<'_>) -> bool {
        if self.stage != Stage::Starting {
            self.stage = Stage::Calling;
        }
        let made = match call {
            TransactionCall::Begin => self.producer.begin_transaction(ctx),
            TransactionCall::SendOffsets => {
                let offset = |(partition, offset)| TransactionOffset::new(partition, offset);
                let offsets = self.consumer.positions().into_iter().map(offset).collect();
                let group = self.consumer.group_metadata().expect("it is in a group");
                self.producer.send_offsets_to_transaction(offsets, group, ctx)
            }
            TransactionCall::Commit => self.producer.commit_transaction(ctx),
            TransactionCall::Abort => self.producer.abort_transaction(ctx),
        };
        made.is_ok()
    }

    /// Goes on with what came of its last call about its transaction.
    fn hear(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.producer.transaction_status() {
            TransactionStatus::Unused | TransactionStatus::Waits(_) => return false,
            TransactionStatus::Failed(..) => self.failed(ctx),
            TransactionStatus::Done(TransactionCall::Begin) if self.stage == Stage::Starting => {
                self.consumer.handle(Input::Started, ctx);
                self.poll(ctx);
            }
            TransactionStatus::Done(TransactionCall::Begin) => self.stage = Stage::Copying,
            TransactionStatus::Done(TransactionCall::SendOffsets) => {
                self.tell(ctx);
                self.call(TransactionCall::Commit, ctx);
            }
            TransactionStatus::Done(TransactionCall::Commit) => self.poll(ctx),
            TransactionStatus::Done(TransactionCall::Abort) => {
                self.consumer.seek_to_committed();
                self.poll(ctx);
            }
        }
        true
    }

    /// Tells the trace what is about to be committed.
    fn tell(&self, ctx: &mut Ctx<'_>) {
        let read = |(tp, end): (TopicPartition, i64)| {
            let first = self.first.get(&tp).copied().unwrap_or(end);
            (tp, first, end)
        };
        ctx.fact(Fact::Copied {
            group: self.consumer.group().unwrap_or_default().into(),
            id: self.config.producer.transactional_id.as_deref().unwrap_or_default().into(),
            producer_id: self.producer.producer_id().unwrap_or(-1),
            epoch: self.producer.epoch().unwrap_or(-1),
            read: self.consumer.positions().into_iter().map(read).collect(),
            to: self.config.to.as_str().into(),
            written: self.written,
        });
    }

    fn state(&self) -> ProducerState {
        self.producer.transaction_manager().map_or(ProducerState::Uninitialized, |manager| manager.state())
    }

    /// An exception has come out of a call of the producer's. What it was working on is dropped.
    fn failed(&mut self, ctx: &mut Ctx<'_>) {
        self.in_hand.clear();
        self.consumer.stop_working();
        self.followed = self.consumer.worked();
        // After it has waited too long for an answer, only the same call can follow.
        let must_commit = self.producer.transaction_calls() == [TransactionCall::Commit];
        let next = match self.state() {
            ProducerState::AbortableError(_) if must_commit => TransactionCall::Commit,
            ProducerState::CommittingTransaction => TransactionCall::Commit,
            ProducerState::Initializing => TransactionCall::Begin,
            ProducerState::InTransaction | ProducerState::AbortableError(_) | ProducerState::AbortingTransaction => {
                TransactionCall::Abort
            }
            _ => return self.begin_closing(ctx),
        };
        if !self.try_call(next, ctx) {
            self.begin_closing(ctx);
        }
    }

    fn begin_closing(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = Stage::Closing;
        self.producer.close(ctx);
    }

    /// Closes one client after the other.
    fn end(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if !self.producer.has_ended() {
            return false;
        }
        if self.consumer.has_ended() {
            self.stage = Stage::Ended;
            return true;
        }
        let is_open = !self.consumer.is_closing();
        if is_open {
            self.consumer.close(ctx);
        }
        is_open
    }
}

//! A consume-transform-produce application, modeled on Kafka's `TransactionalMessageCopier`.
//!
//! The copier writes each poll's results to another topic and commits its offsets in the same transaction. It polls
//! manually, and never while a transaction is in progress. On an error, it aborts and rewinds to the group's committed
//! offsets. If another process takes over its transactional ID, it exits.

mod config;

pub use config::{CopierChanges, CopierConfig};

use super::{
    Call, ConfigError, Consumer, ConsumerRecord, Producer, ProducerRecord, ProducerState, TransactionOffset,
    TransactionStatus, process,
};
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::machine::{Ctx, Fact, Input, TransactionCall};
use std::collections::VecDeque;
use std::sync::Arc;

/// The poll timeout. Kafka's copier loops on 200 ms polls, which is indistinguishable from one long poll.
const POLL_TIMEOUT: SimDuration = SimDuration::from_secs(3_600);

#[derive(Clone, Debug)]
pub struct Copier {
    name: Arc<str>,
    config: CopierConfig,
    consumer: Consumer,
    producer: Producer,
    stage: Stage,
    /// Records from the last poll that haven't been forwarded yet.
    unforwarded: VecDeque<ConsumerRecord>,
    /// The consumer's processed count when records were last forwarded.
    last_processed_count: u64,
    /// The first offset read from each partition in this transaction.
    first_offsets: SortedMap<TopicPartition, i64>,
    /// The number of records written in this transaction.
    written: u64,
    /// Whether to exit once this transaction ends.
    closing: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Initializing the producer. Nothing is read until that's done.
    Starting,
    Polling,
    /// Processing and forwarding the polled records.
    Copying,
    /// Waiting for a transaction call to complete.
    Calling,
    /// Closing the producer, then the consumer.
    Closing,
    /// The process has exited.
    Ended,
}

impl Copier {
    pub fn new(name: &str, config: CopierConfig, bootstrap: Vec<Endpoint>) -> Self {
        let consumer = Consumer::new(name, config.from.clone(), config.consumer.clone(), bootstrap.clone());
        Self {
            name: name.into(),
            consumer: consumer.reading(usize::MAX, true),
            producer: Producer::new(name, &config.to, config.producer.clone(), None, bootstrap),
            config,
            stage: Stage::Starting,
            unforwarded: VecDeque::new(),
            last_processed_count: 0,
            first_offsets: SortedMap::new(),
            written: 0,
            closing: false,
        }
    }

    /// Returns a new, unstarted copier with `changes` applied. Fails if the resulting config is invalid.
    pub fn with_changes(&self, changes: &CopierChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        Ok(Self::new(&self.name, changes.config(Some(&self.config))?, bootstrap))
    }

    /// Returns the copier's name, which is also the `client.id` of both clients.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    pub fn producer(&self) -> &Producer {
        &self.producer
    }

    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        match self.stage {
            // The first transaction starts with `initTransactions`. Java's consumer does nothing until it's polled.
            Stage::Starting => process::route_input(&mut [&mut self.producer], &input, ctx),
            _ => process::route_input(&mut [&mut self.consumer, &mut self.producer], &input, ctx),
        }
        if matches!(input, Input::Started) {
            self.call(TransactionCall::Begin, ctx);
        }
        self.run_until_blocked(ctx);
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.stage {
            Stage::Ended => None,
            Stage::Starting => self.producer.next_deadline(),
            _ => process::next_deadline(&[&self.consumer, &self.producer]),
        }
    }

    /// Shuts down gracefully, after committing the current transaction.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.closing = true;
        self.run_until_blocked(ctx);
    }

    /// Runs the application until it blocks.
    fn run_until_blocked(&mut self, ctx: &mut Ctx<'_>) {
        while self.step(ctx) {}
        ctx.cancel_exit();
        if self.stage == Stage::Ended {
            ctx.exit();
        }
    }

    /// Runs one step of the application. Returns `false` if it's blocked.
    fn step(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.stage {
            Stage::Ended => return false,
            Stage::Closing => return self.finish_closing(ctx),
            Stage::Starting | Stage::Polling if self.closing => self.start_closing(ctx),
            // `poll` threw an exception.
            _ if self.consumer.is_closing() => self.start_closing(ctx),
            Stage::Polling => return self.handle_poll_result(ctx),
            Stage::Copying => return self.forward_records(ctx),
            Stage::Starting | Stage::Calling => return self.handle_call_result(ctx),
        }
        true
    }

    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = Stage::Polling;
        self.consumer.call(Call::Poll(POLL_TIMEOUT), ctx).expect("the copier polls manually");
    }

    /// Handles the result of `poll`, if it has returned.
    fn handle_poll_result(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let records = self.consumer.take_records();
        if records.is_empty() {
            let has_returned = self.consumer.is_idle();
            if has_returned {
                self.poll(ctx);
            }
            return has_returned;
        }
        self.first_offsets = SortedMap::new();
        self.written = 0;
        for record in &records {
            self.first_offsets.entry(record.partition.clone()).or_insert(record.offset);
        }
        self.unforwarded = records.into();
        match self.state() {
            ProducerState::InTransaction => self.stage = Stage::Copying,
            _ => self.call(TransactionCall::Begin, ctx),
        }
        true
    }

    /// Forwards the processed records. After the last one, sends the offsets to the transaction.
    fn forward_records(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let processed = self.consumer.processed();
        let count = (processed - std::mem::replace(&mut self.last_processed_count, processed)) as usize;
        for ConsumerRecord { record, .. } in
            self.unforwarded.drain(..count.min(self.unforwarded.len())).collect::<Vec<_>>()
        {
            let record = ProducerRecord { record: (*record).clone(), ..ProducerRecord::default() };
            if self.producer.send(record, ctx).is_err() {
                self.handle_producer_error(ctx);
                return true;
            }
            self.written += 1;
        }
        let is_done = self.unforwarded.is_empty() && self.consumer.is_idle();
        if is_done {
            self.call(TransactionCall::SendOffsets, ctx);
        }
        is_done
    }

    /// Makes a transaction call and handles an immediate failure.
    fn call(&mut self, call: TransactionCall, ctx: &mut Ctx<'_>) {
        if !self.try_call(call, ctx) {
            self.handle_producer_error(ctx);
        }
    }

    /// Makes a transaction call. Returns `false` if the producer rejects it immediately.
    fn try_call(&mut self, call: TransactionCall, ctx: &mut Ctx<'_>) -> bool {
        if self.stage != Stage::Starting {
            self.stage = Stage::Calling;
        }
        let result = match call {
            TransactionCall::Begin => self.producer.begin_transaction(ctx),
            TransactionCall::SendOffsets => {
                let offset = |(partition, offset)| TransactionOffset::new(partition, offset);
                let offsets = self.consumer.positions().into_iter().map(offset).collect();
                let group = self.consumer.group_metadata().expect("the consumer is in a group");
                self.producer.send_offsets_to_transaction(offsets, group, ctx)
            }
            TransactionCall::Commit => self.producer.commit_transaction(ctx),
            TransactionCall::Abort => self.producer.abort_transaction(ctx),
        };
        result.is_ok()
    }

    /// Handles the result of the last transaction call.
    fn handle_call_result(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.producer.transaction_status() {
            TransactionStatus::Unused | TransactionStatus::Waits(_) => return false,
            TransactionStatus::Failed(..) => self.handle_producer_error(ctx),
            TransactionStatus::Done(TransactionCall::Begin) if self.stage == Stage::Starting => {
                self.consumer.handle(Input::Started, ctx);
                self.poll(ctx);
            }
            TransactionStatus::Done(TransactionCall::Begin) => self.stage = Stage::Copying,
            TransactionStatus::Done(TransactionCall::SendOffsets) => {
                self.trace_copied(ctx);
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

    /// Records what's about to be committed in the trace.
    fn trace_copied(&self, ctx: &mut Ctx<'_>) {
        let read = |(tp, end): (TopicPartition, i64)| {
            let first = self.first_offsets.get(&tp).copied().unwrap_or(end);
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

    /// Handles an exception from the producer, and discards the records being processed.
    fn handle_producer_error(&mut self, ctx: &mut Ctx<'_>) {
        self.unforwarded.clear();
        self.consumer.stop_working();
        self.last_processed_count = self.consumer.processed();
        // After a call times out, the producer only allows that same call again.
        let must_commit = self.producer.transaction_calls() == [TransactionCall::Commit];
        let next = match self.state() {
            ProducerState::AbortableError(_) if must_commit => TransactionCall::Commit,
            ProducerState::CommittingTransaction => TransactionCall::Commit,
            ProducerState::Initializing => TransactionCall::Begin,
            ProducerState::InTransaction | ProducerState::AbortableError(_) | ProducerState::AbortingTransaction => {
                TransactionCall::Abort
            }
            _ => return self.start_closing(ctx),
        };
        if !self.try_call(next, ctx) {
            self.start_closing(ctx);
        }
    }

    fn start_closing(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = Stage::Closing;
        self.producer.close(ctx);
    }

    /// Closes the consumer once the producer has closed.
    fn finish_closing(&mut self, ctx: &mut Ctx<'_>) -> bool {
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

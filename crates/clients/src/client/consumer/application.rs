//! The simulated application around a consumer: a loop that polls, processes each record, and commits.
//!
//! Kafka's consumer knows nothing about processing. It only sees calls to `poll`. Duplicates and lost records come from
//! the order in which an application processes, commits, and crashes, so that order is configurable.

use super::share::Lock;
use super::worker_thread::WorkerThread;
use super::{Consumer, ConsumerConfig, OffsetReset, OnFailure};
use crate::base::{SimDuration, SimTime, SortedMap, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::config::ConfigError;
use crate::machine::logging::log;
use crate::machine::logging::loggers::APPLICATION;
use crate::machine::{Ctx, Fact, Measurement};
use crate::wire::records::{BatchHeader, Record};
use crate::wire::share::AcknowledgeType;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

/// The settings of a simulated application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplicationConfig {
    /// The processing time per record.
    pub work: SimDuration,
    pub commits: Commits,
    /// Whether it polls only on command (`--manual`).
    pub by_hand: bool,
    /// The value of a record that always crashes it. The process exits without closing the consumer.
    pub poison: Option<String>,
    /// A planned crash.
    pub dies: Option<PlannedCrash>,
    /// What happens to the rest of the current batch when the application shuts down.
    pub on_close: OnClose,
    /// Whether each wait for records is a single long `poll` call. Otherwise, it models a loop of short calls.
    pub long_polls: bool,
    /// Whether it queues polled records for a worker thread and keeps polling.
    pub hands_off: bool,
    /// The value of the records that it fails to process. It catches the exception.
    pub fail_on: Option<String>,
    /// How many attempts fail before the problem clears up. `None` means that it never does.
    pub fail_times: Option<u64>,
    /// What it does after a failed attempt.
    pub on_failure: OnFailure,
    /// The most that a record can take on top of `work`. The extra time is uniformly distributed.
    pub work_spread: SimDuration,
    /// How long the rebalance listener blocks for each partition that is assigned.
    pub assign_cost: SimDuration,
    /// How long the rebalance listener blocks for each partition that is revoked or lost.
    pub revoke_cost: SimDuration,
}

/// What an application does with the records it has polled but not yet processed when it shuts down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum OnClose {
    /// Processes them and commits as usual, then closes the consumer. This is the usual `wakeup()` pattern.
    #[default]
    Finish,
    /// Closes the consumer immediately. With auto-commit, `close()` commits past them and the group skips them.
    Drop,
}

/// When an application commits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Commits {
    /// Never, although `enable.auto.commit` may still commit.
    #[default]
    Never,
    /// `commitSync()` after processing all the records from a poll.
    Sync,
    /// `commitAsync()` after processing all the records from a poll.
    Async,
    /// `commitSync(offset)` after each record.
    Each,
    /// `commitSync()` as soon as a poll returns records, before processing them.
    First,
}

/// A planned crash, just before or after the commit that covers a given record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedCrash {
    /// Whether it crashes before the commit is sent. Otherwise, it crashes as soon as the commit is acknowledged.
    pub before: bool,
    /// The record's number among all the records that the consumer has returned, starting at 1.
    pub record: u64,
}

impl ApplicationConfig {
    /// Checks the settings against each other and against the consumer's configs.
    ///
    /// # Errors
    /// Fails if two settings conflict, or if one requires another that is missing.
    pub(super) fn validate(&self, config: &ConsumerConfig) -> Result<(), ConfigError> {
        let reject = |text: &str| Err(ConfigError(text.into()));
        if self.commits != Commits::Never && config.group_id.is_none() {
            return reject("missing `--group`: `--commit` needs a group to commit offsets for");
        }
        if self.commits != Commits::Never && config.enable_auto_commit == Some(true) {
            return reject("cannot combine `--commit` with enable.auto.commit=true: choose one way to commit");
        }
        if self.dies.is_some() && matches!(self.commits, Commits::Never | Commits::Async) {
            return reject(
                "cannot use `--dies` without a synchronous commit: set `--commit` to `sync`, `each`, or `first`",
            );
        }
        if self.hands_off && (self.by_hand || self.dies.is_some() || self.fail_on.is_some()) {
            return reject("cannot combine `--hand-off` with `--manual`, `--dies`, or `--fail-on`");
        }
        if self.by_hand && self.assign_cost + self.revoke_cost > SimDuration::ZERO {
            return reject("cannot combine `--manual` with `--assign-cost` or `--revoke-cost`");
        }
        if self.fail_on.is_none() && (self.fail_times.is_some() || self.on_failure != OnFailure::Retry) {
            return reject("missing `--fail-on`: `--fail-times` and `--on-failure` need a value to fail on");
        }
        Ok(())
    }

    pub(super) fn sample_processing_time(&self, ctx: &mut Ctx<'_>) -> SimDuration {
        match self.work_spread.0 {
            0 => self.work,
            spread => self.work + SimDuration(ctx.rng().below(spread.saturating_add(1))),
        }
    }
}

/// A record that `poll` returned.
#[derive(Clone, Debug)]
pub(super) struct PolledRecord {
    pub(super) partition: TopicPartition,
    /// The ID of the topic that it was fetched from.
    pub(super) topic_id: Uuid,
    pub(super) offset: i64,
    pub(super) epoch: i32,
    pub(super) timestamp_ms: i64,
    pub(super) timestamp_type: TimestampType,
    pub(super) is_poison: bool,
    pub(super) record: Option<Arc<Record>>,
    /// `None` outside a share group.
    pub(super) lock: Option<Lock>,
}

impl PolledRecord {
    /// Returns the error message for a failure to process this record.
    pub(super) fn failure_message(&self) -> String {
        format!("the application fails on {} @{}", self.partition, self.offset)
    }

    /// Reports the record's end-to-end latency, now that it has been processed.
    pub(super) fn measure_latency(&self, ctx: &mut Ctx<'_>) {
        let age_ms = ctx.wall_clock_ms().saturating_sub(self.timestamp_ms).max(0);
        ctx.measure(Measurement::Processed(SimDuration::from_millis(age_ms as u64)));
    }
}

/// A consumed record with its contents, for applications that read them.
#[derive(Clone, Debug)]
pub struct ConsumerRecord {
    pub partition: TopicPartition,
    pub offset: i64,
    pub record: Arc<Record>,
}

/// Whether a record's timestamp came from its producer or from the broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimestampType {
    CreateTime,
    LogAppendTime,
}

impl TimestampType {
    pub fn of(header: &BatchHeader) -> Self {
        if header.append_time_ms().is_some() { Self::LogAppendTime } else { Self::CreateTime }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::CreateTime => "CreateTime",
            Self::LogAppendTime => "LogAppendTime",
        }
    }
}

/// Returns the timestamp type of each record that [`Consumer::take_records`] will return next. [`ConsumerRecord`] is
/// released, so it can't gain a field.
pub fn timestamp_types(consumer: &Consumer) -> Vec<TimestampType> {
    consumer.collector.iter().flat_map(|collector| &collector.records).map(|(_, kind)| *kind).collect()
}

/// The records that the application has read, waiting for [`Consumer::take_records`].
#[derive(Clone, Debug)]
pub(super) struct RecordCollector {
    records: Vec<(ConsumerRecord, TimestampType)>,
    /// How many more records it wants before it closes the consumer.
    remaining: usize,
    /// Whether it also takes the rest of the poll that reaches the limit.
    takes_whole_polls: bool,
}

/// A command for the application from outside its loop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Polls once with this timeout. Only valid for an application that polls manually.
    Poll(SimDuration),
    /// `commitSync()` or `commitAsync()`.
    Commit {
        is_async: bool,
    },
    /// `seek`, `seekToBeginning`, or `seekToEnd`.
    Seek(TopicPartition, SeekTo),
    Pause(TopicPartition),
    Resume(TopicPartition),
    Unsubscribe,
    /// Stays busy with other work for this long.
    Busy(SimDuration),
}

/// The target of a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SeekTo {
    Offset(i64),
    Beginning,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ApplicationActivity {
    /// In `poll`, with an optional deadline.
    Polling(Option<SimTime>),
    /// Processing the first record in hand if `on_record` is set, and otherwise busy with something else.
    Working { until: SimTime, on_record: bool },
    /// In `commitSync`, or waiting for a tool to acknowledge the records that it took.
    Committing,
    /// Waiting for the acknowledgment of the first record in hand, which it has forwarded.
    Forwarding,
    /// Waiting for a command, because it polls manually.
    Idle,
}

/// Why the application leaves its loop after the current batch.
#[derive(Clone, Debug)]
enum Exit {
    /// It was told to shut down (`wakeup()`).
    Shutdown,
    /// The next `poll` throws this exception.
    Exception(Throwable),
}

/// The state of the application's loop.
#[derive(Clone, Debug)]
pub(super) struct Application {
    activity: ApplicationActivity,
    pending_records: VecDeque<PolledRecord>,
    pub(super) worker: WorkerThread,
    /// A poll returned records, and the commit that follows their processing hasn't been made yet.
    needs_commit: bool,
    calls: VecDeque<Call>,
    /// Set when the application will leave its loop instead of polling again.
    exit: Option<Exit>,
    /// The total numbers of records received and processed.
    received_count: u64,
    processed_count: u64,
    /// How long its current record takes, or its last one took.
    pub(super) record_time: SimDuration,
    /// When the rebalance listener returns, or last returned.
    pub(super) listener_until: SimTime,
}

impl Application {
    pub(super) fn new(config: &ApplicationConfig) -> Self {
        let activity = if config.by_hand { ApplicationActivity::Idle } else { ApplicationActivity::Polling(None) };
        Self {
            activity,
            pending_records: VecDeque::new(),
            worker: WorkerThread::default(),
            needs_commit: false,
            calls: VecDeque::new(),
            exit: None,
            received_count: 0,
            processed_count: 0,
            record_time: SimDuration::ZERO,
            listener_until: SimTime::ZERO,
        }
    }

    /// Returns whether it's inside `poll`. Outside `poll`, the consumer only sends heartbeats.
    pub(super) fn is_polling(&self) -> bool {
        matches!(self.activity, ApplicationActivity::Polling(_))
    }

    pub(super) fn is_on_record(&self) -> bool {
        matches!(self.activity, ApplicationActivity::Working { on_record: true, .. })
    }

    pub(super) fn is_shutting_down(&self) -> bool {
        matches!(self.exit, Some(Exit::Shutdown))
    }

    /// Returns whether it polls manually and has nothing to do.
    pub(super) fn is_idle(&self) -> bool {
        self.activity == ApplicationActivity::Idle && self.calls.is_empty()
    }

    /// Returns the number of polled records that it has yet to process.
    pub(super) fn backlog(&self) -> usize {
        self.pending_records.len() + self.worker.queue.len()
    }

    /// Returns those records, starting with the current one.
    pub(super) fn unfinished(&self) -> impl Iterator<Item = &PolledRecord> {
        self.worker.queue.iter().chain(&self.pending_records)
    }

    /// Puts a record back and sleeps until the next attempt.
    pub(super) fn retry_at(&mut self, record: PolledRecord, until: SimTime) {
        self.pending_records.push_front(record);
        self.activity = ApplicationActivity::Working { until, on_record: false };
    }

    /// Keeps a forwarded record in hand until it's acknowledged.
    pub(super) fn wait_for_forward(&mut self, record: PolledRecord) {
        self.pending_records.push_front(record);
        self.activity = ApplicationActivity::Forwarding;
    }

    /// Returns whether it has anything to do before its next `poll`.
    fn is_busy(&self) -> bool {
        matches!(self.activity, ApplicationActivity::Working { .. } | ApplicationActivity::Committing)
            || !self.pending_records.is_empty()
    }

    /// Drops the unprocessed records and waits for the next command.
    pub(super) fn stop_working(&mut self) {
        self.pending_records.clear();
        self.activity = ApplicationActivity::Idle;
        self.needs_commit = false;
    }

    /// Returns when it will finish its records if each takes `work`, or `None` if it isn't working.
    pub(super) fn done_at(&self, work: SimDuration) -> Option<SimTime> {
        let ApplicationActivity::Working { until, on_record } = self.activity else { return None };
        Some(until + work * (self.pending_records.len() as u64).saturating_sub(u64::from(on_record)))
    }

    pub(super) fn processed_count(&self) -> u64 {
        self.processed_count
    }
}

impl Consumer {
    /// Queues a call, which the application makes at its next opportunity.
    ///
    /// # Errors
    /// Fails if the call needs manual polling, a group, or an assigned partition that this consumer doesn't have.
    pub fn call(&mut self, call: Call, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let is_manual = self.config.application.by_hand;
        match &call {
            Call::Poll(_) if !is_manual => {
                return Err(format!(
                    "cannot poll consumer {}: it polls automatically unless you start it with `--manual`",
                    self.name
                ));
            }
            Call::Commit { .. } if self.membership.is_none() => {
                return Err(format!("cannot commit: consumer {} is not in a group", self.name));
            }
            Call::Seek(..) | Call::Pause(_) | Call::Resume(_) if self.is_share() => {
                let name = &self.name;
                return Err(format!("cannot seek or pause a partition of {name}: a share consumer has no position"));
            }
            Call::Seek(tp, _) | Call::Pause(tp) | Call::Resume(tp) if self.subscription.get(tp).is_none() => {
                // `SubscriptionState.assignedState`
                return Err(format!("No current assignment for partition {tp}"));
            }
            _ => {}
        }
        self.application.calls.push_back(call);
        self.drive(ctx);
        Ok(())
    }

    /// Shuts the application down gracefully. Unless it's set to [`OnClose::Drop`], it finishes its current batch before it
    /// closes the consumer.
    pub fn shut_down(&mut self, ctx: &mut Ctx<'_>) {
        let is_busy = self.application.is_busy() || self.application.worker.is_busy();
        if self.config.application.on_close == OnClose::Finish && is_busy && !self.is_closing() {
            self.application.exit.get_or_insert(Exit::Shutdown);
        } else {
            self.close(ctx);
        }
    }

    /// Throws an exception from `poll`. The application doesn't catch it, and closes its consumer.
    ///
    /// An error that arrives in the middle of a batch has to wait for the next `poll`, as it does in Java. Otherwise, the
    /// commit in `close()` would skip the rest of the batch.
    pub(super) fn throw(&mut self, exception: Throwable, ctx: &mut Ctx<'_>) {
        if !self.application.pending_records.is_empty() && !self.is_closing() {
            self.application.exit.get_or_insert(Exit::Exception(exception));
        } else if !self.has_failed {
            self.report_exception(&exception, ctx);
            self.has_failed = true;
            self.needs_another_round = true;
        }
    }

    /// Makes the application read the contents of its records, and close the consumer after `max_records` of them. With
    /// `takes_whole_polls`, it also takes the rest of the last poll.
    pub fn reading(self, max_records: usize, takes_whole_polls: bool) -> Self {
        Self {
            collector: Some(RecordCollector { records: Vec::new(), remaining: max_records, takes_whole_polls }),
            ..self
        }
    }

    /// Makes the application seek in its manually assigned partitions before the first poll.
    pub fn seeking(mut self, to: SeekTo) -> Self {
        for (_, position) in self.subscription.iter_mut() {
            match to {
                SeekTo::Offset(offset) => position.set(offset, None, None),
                SeekTo::Beginning => position.seek(OffsetReset::Earliest),
                SeekTo::End => position.seek(OffsetReset::Latest),
            }
        }
        self
    }

    /// Returns the records read since the last call.
    pub fn take_records(&mut self) -> Vec<ConsumerRecord> {
        let Some(collector) = &mut self.collector else { return Vec::new() };
        std::mem::take(&mut collector.records).into_iter().map(|(record, _)| record).collect()
    }

    /// Acknowledges the records that a share consumer's [`Consumer::take_records`] returned, in order, and then polls
    /// again or closes. Any records beyond `kinds` stay acquired until it closes.
    pub fn acknowledge_taken(&mut self, kinds: &[AcknowledgeType], should_close: bool, ctx: &mut Ctx<'_>) {
        for (record, kind) in std::mem::take(&mut self.application.pending_records).iter().zip(kinds) {
            self.report_processed(record, 1, ctx);
            self.acknowledge(record, *kind);
        }
        self.advance_application(ctx);
        if should_close {
            self.start_closing(ctx);
        }
        self.drive(ctx);
    }

    /// Returns whether the application is waiting for a commit.
    pub fn is_committing(&self) -> bool {
        self.application.activity == ApplicationActivity::Committing
    }

    fn has_reached_record_limit(&self) -> bool {
        self.collector.as_ref().is_some_and(|collector| collector.remaining == 0)
    }

    /// Keeps records up to the application's limit, and rewinds the position so that the rest count as unread.
    fn collect_up_to_limit(&mut self, records: &mut Vec<PolledRecord>) {
        let Some(collector) = &mut self.collector else { return };
        let count = if collector.takes_whole_polls { records.len() } else { collector.remaining.min(records.len()) };
        let rest = records.split_off(count);
        collector.remaining = collector.remaining.saturating_sub(count);
        let to_consumer_record = |polled: &PolledRecord| {
            let (partition, offset) = (polled.partition.clone(), polled.offset);
            Some((ConsumerRecord { partition, offset, record: polled.record.clone()? }, polled.timestamp_type))
        };
        collector.records.extend(records.iter().filter_map(to_consumer_record));
        self.delivered -= rest.len() as u64;
        for unread in rest.iter().rev().filter(|it| it.lock.is_none()) {
            let position =
                self.subscription.get_mut(&unread.partition).expect("a polled record's partition is assigned");
            position.offset = Some(unread.offset);
            position.offset_epoch = None;
        }
    }

    /// Blocks the application in its rebalance listener. Heartbeats continue, but it can't rejoin or process records.
    pub(super) fn call_listener(&mut self, duration: SimDuration, ctx: &Ctx<'_>) {
        if duration > SimDuration::ZERO {
            let until = self.application.listener_until.max(ctx.now()) + duration;
            if self.application.is_polling() || self.is_in_listener(ctx) {
                self.application.activity = ApplicationActivity::Working { until, on_record: false };
            }
            self.application.listener_until = until;
        }
    }

    /// Returns whether the rebalance listener is still running, and if so, schedules a wakeup for when it returns.
    pub(super) fn is_in_listener(&mut self, ctx: &Ctx<'_>) -> bool {
        let until = self.application.listener_until;
        if until > ctx.now() {
            self.wake(until);
        }
        until > ctx.now()
    }

    /// Runs the application until it has to wait. Returns whether it's inside `poll` at that point.
    pub(super) fn run_application(&mut self, ctx: &mut Ctx<'_>) -> bool {
        self.run_worker(ctx);
        while !self.is_closing() {
            if matches!(self.application.activity, ApplicationActivity::Polling(_) | ApplicationActivity::Idle)
                && self.commit_finished_offsets(ctx)
            {
                continue;
            }
            match self.application.activity {
                // Stop polling and let the worker thread finish.
                ApplicationActivity::Polling(_) | ApplicationActivity::Idle
                    if self.application.exit.is_some() && self.application.worker.is_busy() =>
                {
                    self.application.activity = ApplicationActivity::Idle;
                    return false;
                }
                ApplicationActivity::Polling(_) | ApplicationActivity::Idle if self.application.exit.is_some() => {
                    self.leave_loop(ctx)
                }
                ApplicationActivity::Polling(_) if self.has_reached_record_limit() => {
                    self.start_closing(ctx);
                    self.needs_another_round = true;
                }
                ApplicationActivity::Polling(until) => {
                    if let Some(call) = self.application.calls.pop_front() {
                        self.execute_call(call, ctx);
                        continue;
                    }
                    if until.is_some_and(|until| until <= ctx.now()) {
                        let is_blocked = self.is_waiting_for_coordinator();
                        self.application.activity = ApplicationActivity::Idle;
                        // A blocked poll still checks for records once before it returns.
                        if is_blocked {
                            self.poll_for_fetches(ctx);
                        }
                        continue;
                    }
                    if let Some(until) = until {
                        self.wake(until);
                    }
                    return true;
                }
                ApplicationActivity::Working { until, on_record } => {
                    if until > ctx.now() {
                        self.wake(until);
                        if on_record {
                            self.renew_locks(ctx);
                        }
                        return false;
                    }
                    if on_record {
                        self.finish_record(ctx);
                    } else {
                        self.advance_application(ctx);
                    }
                }
                // `on_commit_sync_returned` resumes the loop.
                ApplicationActivity::Committing => return false,
                ApplicationActivity::Forwarding => {
                    if !self.is_forwarded(ctx) {
                        return false;
                    }
                    let record = self.application.pending_records.pop_front().expect("the forwarded record is in hand");
                    self.acknowledge(&record, AcknowledgeType::Accept);
                    self.continue_after_record(record, ctx);
                }
                ApplicationActivity::Idle => match self.application.calls.pop_front() {
                    Some(call) => self.execute_call(call, ctx),
                    None => return false,
                },
            }
        }
        false
    }

    /// Finishes any remaining work and calls, then closes the consumer.
    fn leave_loop(&mut self, ctx: &mut Ctx<'_>) {
        if self.application.is_busy() || !self.application.calls.is_empty() {
            return self.advance_application(ctx);
        }
        match self.application.exit.take() {
            Some(Exit::Exception(exception)) => self.throw(exception, ctx),
            _ => self.start_closing(ctx),
        }
        self.needs_another_round = true;
    }

    /// Takes the next step in the application's loop.
    fn advance_application(&mut self, ctx: &mut Ctx<'_>) {
        if let Some(call) = self.application.calls.pop_front() {
            return self.execute_call(call, ctx);
        }
        if let Some(record) = self.application.pending_records.pop_front_if(|next| self.failures.is_diverted(next)) {
            self.needs_another_round = true;
            return self.forward(record, ctx);
        }
        if !self.application.pending_records.is_empty() {
            self.application.record_time = self.config.application.sample_processing_time(ctx);
            let until = ctx.now() + self.application.record_time;
            self.application.activity = ApplicationActivity::Working { until, on_record: true };
            return;
        }
        if std::mem::take(&mut self.application.needs_commit) {
            match self.config.application.commits {
                Commits::Sync => return self.commit_and_wait(self.positions_to_commit(), ctx),
                Commits::Async => self.commit_async(self.positions_to_commit(), ctx),
                Commits::Never | Commits::Each | Commits::First => {}
            }
        }
        let is_manual = self.config.application.by_hand;
        self.application.activity =
            if is_manual { ApplicationActivity::Idle } else { ApplicationActivity::Polling(None) };
    }

    fn execute_call(&mut self, call: Call, ctx: &mut Ctx<'_>) {
        match call {
            Call::Poll(timeout) => {
                self.application.activity = ApplicationActivity::Polling(Some(ctx.now() + timeout));
                return;
            }
            Call::Commit { is_async: false } => return self.commit_and_wait(self.positions_to_commit(), ctx),
            Call::Commit { is_async: true } => self.commit_async(self.positions_to_commit(), ctx),
            Call::Busy(duration) => {
                self.application.activity =
                    ApplicationActivity::Working { until: ctx.now() + duration, on_record: false };
                return;
            }
            Call::Seek(tp, to) => self.seek(&tp, to, ctx),
            Call::Pause(tp) => {
                if let Some(position) = self.subscription.get_mut(&tp) {
                    position.paused = true;
                }
            }
            Call::Resume(tp) => {
                if let Some(position) = self.subscription.get_mut(&tp) {
                    position.paused = false;
                }
            }
            Call::Unsubscribe => self.unsubscribe(ctx),
        }
        if !self.application.is_polling() {
            self.advance_application(ctx);
        }
    }

    /// Hands the records from a poll to the application.
    pub(super) fn deliver_records(&mut self, mut records: Vec<PolledRecord>, ctx: &mut Ctx<'_>) {
        self.collect_up_to_limit(&mut records);
        self.sequence.append(&records);
        self.application.received_count += records.len() as u64;
        match self.config.application.hands_off {
            true => self.application.worker.queue.extend(records),
            false => self.application.pending_records.extend(records),
        }
        self.application.needs_commit = true;
        match self.config.application.commits {
            _ if self.is_share() && self.collector.is_some() => {
                self.application.activity = ApplicationActivity::Committing
            }
            Commits::First => self.commit_and_wait(self.positions_to_commit(), ctx),
            _ => self.advance_application(ctx),
        }
    }

    /// Finishes processing the first record in hand. If processing takes no time, also finishes the consecutive records
    /// of the same partition.
    fn finish_record(&mut self, ctx: &mut Ctx<'_>) {
        let Some(record) = self.application.pending_records.pop_front() else { return self.advance_application(ctx) };
        if record.is_poison {
            return self.crash(record.failure_message(), ctx);
        }
        if self.fails_on(&record) {
            return self.handle_processing_failure(record, ctx);
        }
        self.acknowledge(&record, AcknowledgeType::Accept);
        let (mut records, mut last_offset) = (1, record.offset);
        let config = &self.config.application;
        if config.work + config.work_spread == SimDuration::ZERO
            && config.commits != Commits::Each
            && config.fail_on.is_none()
        {
            let is_next = |next: &PolledRecord, after: i64| {
                let position = (&next.partition, next.topic_id, next.offset);
                position == (&record.partition, record.topic_id, after + 1) && !next.is_poison
            };
            while let Some(next) = self.application.pending_records.pop_front_if(|next| is_next(next, last_offset)) {
                next.measure_latency(ctx);
                self.acknowledge(&next, AcknowledgeType::Accept);
                records += 1;
                last_offset += 1;
            }
        }
        self.report_processed(&record, records, ctx);
        self.continue_after_record(record, ctx);
    }

    /// Counts and reports a run of consecutive records that starts with `record`.
    pub(super) fn report_processed(&mut self, record: &PolledRecord, records: u32, ctx: &mut Ctx<'_>) {
        self.application.processed_count += u64::from(records);
        record.measure_latency(ctx);
        if let Some(membership) = &self.membership {
            let (group, partition) = (membership.group.clone(), record.partition.clone());
            let (first_offset, topic_id) = (record.offset, record.topic_id);
            let last_offset = first_offset + i64::from(records) - 1;
            ctx.fact(Fact::Processed { group, partition, first_offset, last_offset, records, topic_id });
        }
    }

    /// Continues after a record that was processed, skipped, or forwarded.
    pub(super) fn continue_after_record(&mut self, record: PolledRecord, ctx: &mut Ctx<'_>) {
        if self.config.application.commits == Commits::Each {
            let next = (record.offset + 1, Some(record.epoch));
            return self.commit_and_wait(SortedMap::from([(record.partition, next)]), ctx);
        }
        self.advance_application(ctx);
    }

    /// Calls `commitSync`, which blocks the application.
    pub(super) fn commit_and_wait(&mut self, offsets: super::Offsets, ctx: &mut Ctx<'_>) {
        if self.should_crash_at_commit(true) {
            return self.crash("the process dies before it commits".into(), ctx);
        }
        self.application.activity = ApplicationActivity::Committing;
        match self.is_share() {
            true => self.commit_acknowledgments(ctx),
            false => self.commit_sync(offsets, ctx),
        }
    }

    /// Resumes the application after `commitSync` returns.
    pub(super) fn on_commit_sync_returned(&mut self, is_ok: bool, ctx: &mut Ctx<'_>) {
        if is_ok && self.should_crash_at_commit(false) {
            return self.crash("the process dies after its commit".into(), ctx);
        }
        self.commit_outcome = Some(is_ok);
        self.advance_application(ctx);
        self.needs_another_round = true;
    }

    /// Returns whether the current commit triggers the planned crash.
    fn should_crash_at_commit(&self, is_before: bool) -> bool {
        let covered = match self.config.application.commits {
            Commits::First => self.application.received_count,
            _ => self.application.processed_count,
        };
        self.config.application.dies.is_some_and(|crash| crash.before == is_before && crash.record <= covered)
    }

    /// Exits the process without closing the consumer.
    pub(super) fn crash(&mut self, message: String, ctx: &mut Ctx<'_>) {
        log!(ctx, Error, APPLICATION, "Exiting: {}", message);
        ctx.fact(Fact::ClientError { message });
        self.net.close(ctx);
        self.has_exited = true;
        ctx.exit();
    }
}

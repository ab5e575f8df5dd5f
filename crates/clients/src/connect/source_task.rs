//! A source task (`WorkerSourceTask`), which polls, transforms, converts, and sends records.
//!
//! It only saves its offsets every `offset.flush.interval.ms`, and only for records that Kafka has acknowledged. After
//! a crash, the task resumes from those offsets, so nothing is lost but later records are duplicated.

use super::config::WorkerConfig;
use super::job::CONNECT_EXCEPTION;
use super::logs::{Logs, ReadTicket};
use super::plugins::Plugin;
use super::setup::Setup;
use super::sources::{self, MAX_POLL_ITEMS, SourceItem};
use super::systems::Systems;
use crate::base::{Json, SimDuration, SimTime, earlier};
use crate::client::{Producer, ProducerConfig, ProducerRecord, TaskHealth, process, producer_memory};
use crate::machine::{ConnectFact, Ctx, Input, Mutant};
use crate::wire::records::Record;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(super) struct SourceTask {
    setup: Arc<Setup>,
    producer: Producer,
    stage: Stage,
    inputs: Vec<Progress>,
    /// `None` while the task is paused or waiting for acknowledgments.
    wake_at: Option<SimTime>,
    poll_at: SimTime,
    flush_at: SimTime,
    flush_interval: SimDuration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Reading the offsets topic to the end.
    Starting(ReadTicket),
    Running,
    Closing,
    Ended,
}

/// A task's progress through one input.
#[derive(Clone, Debug)]
struct Progress {
    input: sources::SourceInput,
    polled: Option<i64>,
    acked: Option<i64>,
    flushed: Option<i64>,
    /// The source offset after each unacknowledged record.
    sent: Vec<i64>,
}

impl SourceTask {
    pub(super) fn start(
        setup: Arc<Setup>,
        worker: &WorkerConfig,
        logs: &mut Logs,
        ctx: &mut Ctx<'_>,
    ) -> Result<Self, String> {
        let mut config = ProducerConfig::for_connect();
        for (name, value) in &setup.client_configs {
            config.set(name, value).map_err(|error| error.to_string())?;
        }
        config.validate().map_err(|error| error.to_string())?;
        let mut producer =
            Producer::new(&format!("connector-producer-{}", setup.id), "", config, None, logs.bootstrap.clone());
        producer.handle(Input::Started, ctx);
        let progress = |input| Progress { input, polled: None, acked: None, flushed: None, sent: Vec::new() };
        let flush_interval = worker.duration("offset.flush.interval.ms");
        Ok(Self {
            inputs: sources::SourceInput::all(setup.plugin, &setup.source).into_iter().map(progress).collect(),
            setup,
            producer,
            stage: Stage::Starting(logs.read_to_end()),
            wake_at: None,
            poll_at: ctx.now(),
            flush_at: ctx.after(flush_interval),
            flush_interval,
        })
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if !self.producer.has_ended() {
            process::route_input(&mut [&mut self.producer], input, ctx);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match self.stage {
            Stage::Ended => None,
            // The final offsets still have to be written.
            Stage::Closing if self.producer.has_ended() => Some(SimTime::ZERO),
            Stage::Running => earlier(self.producer.next_deadline(), earlier(self.wake_at, Some(self.flush_at))),
            Stage::Starting(_) | Stage::Closing => self.producer.next_deadline(),
        }
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        if !matches!(self.stage, Stage::Closing | Stage::Ended) {
            self.stage = Stage::Closing;
            self.producer.close(ctx);
        }
    }

    pub(super) fn has_ended(&self) -> bool {
        self.stage == Stage::Ended
    }

    /// Runs the task. Returns the stack trace if it fails.
    pub(super) fn drive(
        &mut self,
        is_paused: bool,
        logs: &mut Logs,
        systems: &Systems,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), String> {
        if matches!(self.stage, Stage::Starting(ticket) if logs.has_read(ticket)) {
            for progress in &mut self.inputs {
                let stored = logs.stores.offsets.get(&(self.setup.id.connector.clone(), progress.input.key.clone()));
                let stored = stored.and_then(|offset| offset.field(progress.input.offset_field?)?.integer());
                progress.polled = stored;
                progress.acked = stored;
                progress.flushed = stored;
            }
            self.stage = Stage::Running;
        }
        let has_send_failure = self.producer.failed() > 0 && !self.setup.tolerates_errors;
        if self.producer.pending() == 0 && !has_send_failure {
            self.mark_acknowledged(ctx);
        }
        match self.stage {
            Stage::Closing if self.producer.has_ended() => {
                self.commit_source_offsets(logs, ctx);
                self.stage = Stage::Ended;
            }
            Stage::Running if has_send_failure => {
                let reason = self.producer.last_error().unwrap_or_default();
                return Err(format!(
                    "{CONNECT_EXCEPTION}: Unrecoverable exception from producer send callback: {reason}"
                ));
            }
            Stage::Running => {
                if self.flush_at <= ctx.now() {
                    self.commit_source_offsets(logs, ctx);
                }
                if !is_paused && self.producer.pending() == 0 && self.poll_at <= ctx.now() {
                    self.poll(systems, ctx)?;
                }
                self.wake_at = (!is_paused && self.producer.pending() == 0).then_some(self.poll_at);
            }
            _ => {}
        }
        Ok(())
    }

    /// Polls the source system for new records and produces them to Kafka.
    fn poll(&mut self, systems: &Systems, ctx: &mut Ctx<'_>) -> Result<(), String> {
        self.poll_at = ctx.after(self.setup.source.poll_interval);
        for n in 0..self.inputs.len() {
            let Progress { input, polled, .. } = &self.inputs[n];
            let items = input.read(*polled, &self.setup.source, systems);
            if items.len() == MAX_POLL_ITEMS && input.offset_field.is_some() {
                self.poll_at = ctx.now();
            }
            items.into_iter().try_for_each(|item| self.send(n, item, ctx))?;
        }
        Ok(())
    }

    fn send(&mut self, input: usize, (records, end): SourceItem, ctx: &mut Ctx<'_>) -> Result<(), String> {
        for mut record in records {
            record.timestamp = (self.setup.plugin == Plugin::FileSource).then(|| ctx.wall_clock_ms());
            let record = match self.setup.transforms.apply(record) {
                Ok(Some(record)) => record,
                Err(error) if !self.setup.tolerates_errors => return Err(error.stack_trace()),
                Ok(None) | Err(_) => continue,
            };
            let (key, value) =
                (self.setup.key_converter.serialize(&record.key), self.setup.value_converter.serialize(&record.value));
            let (topic, record) = (Some(record.topic.into()), Record { key, value, ..Record::default() });
            // The producer counts failed sends, and `drive` checks that count.
            let _ = self.producer.send(ProducerRecord { topic, record, ..ProducerRecord::default() }, ctx);
            self.inputs[input].sent.push(end);
        }
        self.inputs[input].polled = Some(end);
        Ok(())
    }

    /// Records that Kafka has acknowledged everything polled so far.
    fn mark_acknowledged(&mut self, ctx: &mut Ctx<'_>) {
        for progress in &mut self.inputs {
            let ends = std::mem::take(&mut progress.sent);
            if let Some(reached) =
                progress.polled.filter(|_| progress.polled != progress.acked && progress.input.offset_field.is_some())
            {
                let (connector, partition) = (self.setup.id.connector.clone(), progress.input.key.as_str().into());
                ctx.fact(ConnectFact::Copied { connector, partition, ends, reached }.into());
            }
            progress.acked = progress.polled;
        }
    }

    /// Flushes the source offsets of acknowledged records to the offsets topic (`offset.flush.interval.ms`).
    fn commit_source_offsets(&mut self, logs: &mut Logs, ctx: &mut Ctx<'_>) {
        self.flush_at = ctx.after(self.flush_interval);
        for progress in &mut self.inputs {
            let committable =
                if ctx.is_mutant(Mutant::SourceFlushesBeforeAck) { progress.polled } else { progress.acked };
            let Some((field, offset)) =
                progress.input.offset_field.zip(committable).filter(|_| committable != progress.flushed)
            else {
                continue;
            };
            let (connector, partition) = (self.setup.id.connector.clone(), progress.input.key.as_str().into());
            logs.write_offset(&connector, &progress.input.key, Some(Json::object([(field, offset.into())])), ctx);
            ctx.fact(ConnectFact::OffsetFlushed { connector, partition, offset }.into());
            progress.flushed = committable;
        }
    }

    pub(super) fn report(&self) -> (TaskHealth, String) {
        if matches!(self.stage, Stage::Starting(_)) {
            return (TaskHealth::Waiting, "loading offsets".into());
        }
        let inputs: Vec<String> = self.inputs.iter().map(|it| it.input.describe(it.polled)).collect();
        (TaskHealth::Working, format!("{} sent · {}", self.producer.acked(), inputs.join(", ")))
    }

    /// Returns the estimated bytes of memory for its producer.
    pub(super) fn memory(&self) -> u64 {
        producer_memory(&self.producer)
    }
}

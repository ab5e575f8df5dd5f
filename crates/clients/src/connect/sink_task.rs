//! A sink task (`WorkerSinkTask`): a consumer in the group `connect-NAME` that converts, transforms, and writes
//! records.
//!
//! The consumer group, not Connect, assigns partitions to tasks. So when a task fails on a record, the next task gets
//! that record, and a crashed worker's tasks block all the others until their consumer sessions expire.

use super::admin::{AdminCall, AdminOperation, new_topic};
use super::config::WorkerConfig;
use super::converters::{ConnectRecord, DataError};
use super::job::CONNECT_EXCEPTION;
use super::logs::Logs;
use super::setup::Setup;
use super::sinks;
use super::systems::Systems;
use crate::base::{SimDuration, SimTime, SortedMap, TopicPartition};
use crate::client::{
    Call, Consumer, ConsumerConfig, ConsumerRecord, OffsetReset, Producer, ProducerConfig, ProducerRecord, Reads,
    SeekTo, TaskHealth, consumer_memory, process, producer_memory,
};
use crate::machine::{ConnectFact, Ctx, Input, Mutant};
use std::sync::Arc;

const POLL_TIMEOUT: SimDuration = SimDuration::from_secs(3_600);

#[derive(Clone, Debug)]
pub(super) struct SinkTask {
    setup: Arc<Setup>,
    consumer: Consumer,
    /// Writes to the dead letter queue.
    producer: Producer,
    stage: Stage,
    is_paused: bool,
    written_count: u64,
    error_count: u64,
}

#[derive(Clone, Debug)]
enum Stage {
    /// Creating the dead letter queue, if there is one.
    Starting(Option<AdminCall>),
    Running,
    /// Closing the producer and then the consumer, which commits.
    Closing,
    Ended,
}

impl SinkTask {
    pub(super) fn new(setup: Arc<Setup>, worker: &WorkerConfig, logs: &Logs) -> Result<Self, String> {
        let (id, sink) = (&setup.id, &setup.sink);
        let mut config = ConsumerConfig {
            group_id: Some(format!("connect-{}", id.connector)),
            auto_offset_reset: OffsetReset::Earliest,
            ..ConsumerConfig::default()
        };
        for (name, value) in &setup.client_configs {
            config.set(name, value).map_err(|error| error.to_string())?;
        }
        // Connect commits at this interval, before revoking partitions, and on shutdown. Auto-commit fires at the same
        // three points, and only inside `poll`, when all earlier records have been written.
        config.enable_auto_commit = Some(true);
        config.auto_commit_interval = worker.duration("offset.flush.interval.ms");
        config.application.by_hand = true;
        config.validate().map_err(|error| error.to_string())?;
        let reads = sink.pattern.clone().map_or(Reads::Topics(sink.topics.clone()), Reads::Pattern);
        let consumer = Consumer::new(&format!("connector-consumer-{id}"), reads, config, logs.bootstrap.clone());
        let (name, dlq_topic) = (format!("connector-dlq-producer-{id}"), sink.dlq_topic.as_deref());
        let producer = Producer::new(
            &name,
            dlq_topic.unwrap_or_default(),
            ProducerConfig::for_connect(),
            None,
            logs.bootstrap.clone(),
        );
        let replicas = sink.dlq_replication_factor;
        let create = dlq_topic.map(|dlq_topic| {
            logs.admin_call(AdminOperation::CreateTopics(vec![new_topic(dlq_topic, 1, replicas, &[])]))
        });
        let (consumer, stage) = (consumer.reading(usize::MAX, true), Stage::Starting(create));
        Ok(Self { setup, consumer, producer, stage, is_paused: false, written_count: 0, error_count: 0 })
    }

    /// Returns whether the producer is active. It doesn't start until the first bad record.
    fn is_producer_active(&self) -> bool {
        self.producer.acked() + self.producer.failed() + self.producer.pending() > 0 && !self.producer.has_ended()
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        match &mut self.stage {
            Stage::Starting(Some(call)) => call.handle(input, ctx),
            Stage::Running | Stage::Closing => {
                ctx.without_facts(|ctx| process::route_input(&mut [&mut self.consumer], input, ctx));
                if self.is_producer_active() {
                    process::route_input(&mut [&mut self.producer], input, ctx);
                }
            }
            Stage::Starting(None) | Stage::Ended => {}
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match &self.stage {
            Stage::Starting(call) => call.as_ref()?.next_deadline(),
            Stage::Ended => None,
            _ if self.is_producer_active() => process::next_deadline(&[&self.consumer, &self.producer]),
            _ => self.consumer.next_deadline(),
        }
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        match &mut self.stage {
            Stage::Starting(call) => {
                if let Some(call) = call {
                    call.close(ctx);
                }
                self.stage = Stage::Ended;
            }
            Stage::Running => {
                self.stage = Stage::Closing;
                let undelivered = self.consumer.take_records();
                self.rewind(&undelivered, ctx);
                self.producer.close(ctx);
                self.continue_closing(ctx);
            }
            Stage::Closing | Stage::Ended => {}
        }
    }

    fn continue_closing(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_producer_active() {
            ctx.without_facts(|ctx| self.consumer.close(ctx));
        }
        if self.consumer.has_ended() {
            self.stage = Stage::Ended;
        }
    }

    pub(super) fn has_ended(&self) -> bool {
        matches!(self.stage, Stage::Ended)
    }

    fn call(&mut self, call: Call, ctx: &mut Ctx<'_>) {
        // The consumer rejects calls for partitions that it has since lost, and those calls are no longer needed.
        let _ = ctx.without_facts(|ctx| self.consumer.call(call, ctx));
    }

    /// Runs the task. Returns the stack trace if it fails.
    pub(super) fn drive(&mut self, is_paused: bool, systems: &mut Systems, ctx: &mut Ctx<'_>) -> Result<(), String> {
        if let Stage::Starting(call) = &mut self.stage {
            if let Some(call) = call {
                let Some(created) = call.drive(ctx) else { return Ok(()) };
                let dlq_topic = self.producer.topic();
                created.map_err(|reason| {
                    format!("{CONNECT_EXCEPTION}: Could not initialize dead letter queue with topic={dlq_topic}\nCaused by: {reason}")
                })?;
            }
            self.stage = Stage::Running;
            ctx.without_facts(|ctx| self.consumer.handle(Input::Started, ctx));
        }
        if matches!(self.stage, Stage::Closing) {
            self.continue_closing(ctx);
        }
        while matches!(self.stage, Stage::Running) {
            if self.consumer.is_closing() {
                return Err(format!("{CONNECT_EXCEPTION}: {}", self.consumer.last_error().unwrap_or_default()));
            }
            let records = self.consumer.take_records();
            if is_paused {
                self.rewind(&records, ctx);
            } else {
                self.deliver(&records, systems, ctx)?;
            }
            // A rebalance may have given a paused task new, unpaused partitions.
            if std::mem::replace(&mut self.is_paused, is_paused) != is_paused || is_paused && !records.is_empty() {
                for partition in self.consumer.assigned() {
                    self.call(if is_paused { Call::Pause(partition) } else { Call::Resume(partition) }, ctx);
                }
            } else if self.consumer.is_idle() && self.producer.pending() == 0 {
                self.call(Call::Poll(POLL_TIMEOUT), ctx);
            } else {
                break;
            }
        }
        Ok(())
    }

    /// Rewinds to records that weren't written, so that no commit skips them.
    fn rewind(&mut self, records: &[ConsumerRecord], ctx: &mut Ctx<'_>) {
        for (partition, offsets) in offsets_by_partition(records) {
            self.call(Call::Seek(partition, SeekTo::Offset(offsets[0])), ctx);
        }
    }

    /// Puts polled records into the sink, and rewinds the consumer on failure so that their offsets aren't committed.
    fn deliver(&mut self, records: &[ConsumerRecord], systems: &mut Systems, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let result = self.convert_and_put(records, systems, ctx);
        for (tp, offsets) in offsets_by_partition(records) {
            let connector = self.setup.id.connector.clone();
            ctx.fact(Into::into(match result {
                Ok(()) => {
                    let ends: Vec<i64> = offsets.iter().map(|offset| offset + 1).collect();
                    ConnectFact::Copied {
                        connector,
                        partition: tp.to_string().into(),
                        reached: ends[ends.len() - 1],
                        ends,
                    }
                }
                Err(_) => ConnectFact::NotPut { connector, partition: tp, offset: offsets[0] },
            }));
        }
        if result.is_err() && !ctx.is_mutant(Mutant::SinkCommitsWhatFailed) {
            self.rewind(records, ctx);
        }
        result
    }

    /// Converts the whole poll before writing anything, so one bad record also blocks the good records before it.
    fn convert_and_put(
        &mut self,
        records: &[ConsumerRecord],
        systems: &mut Systems,
        ctx: &mut Ctx<'_>,
    ) -> Result<(), String> {
        let mut batch = Vec::new();
        for record in records {
            match self.convert(record) {
                Ok(converted) => batch.extend(converted),
                Err(error) => {
                    self.report_error(record, &error, ctx);
                    if !self.setup.tolerates_errors {
                        return Err(error.stack_trace());
                    }
                }
            }
        }
        for record in &batch {
            sinks::put(self.setup.plugin, &self.setup.sink, record, systems).map_err(|reason| {
                format!(
                    "{CONNECT_EXCEPTION}: Exiting WorkerSinkTask due to unrecoverable exception.\nCaused by: {CONNECT_EXCEPTION}: {reason}"
                )
            })?;
            self.written_count += 1;
        }
        Ok(())
    }

    fn convert(
        &self,
        ConsumerRecord { partition, offset, record }: &ConsumerRecord,
    ) -> Result<Option<ConnectRecord>, DataError> {
        self.setup.transforms.apply(ConnectRecord {
            topic: partition.topic.to_string(),
            partition_offset: Some((partition.partition, *offset)),
            timestamp: Some(record.timestamp_ms),
            key: self.setup.key_converter.deserialize(record.key.as_ref(), "KEY_CONVERTER")?,
            value: self.setup.value_converter.deserialize(record.value.as_ref(), "VALUE_CONVERTER")?,
        })
    }

    /// Sends the original record to the dead letter queue, if there is one.
    fn report_error(&mut self, failed: &ConsumerRecord, error: &DataError, ctx: &mut Ctx<'_>) {
        let (id, dlq_topic) = (&self.setup.id, self.setup.sink.dlq_topic.as_deref());
        self.error_count += 1;
        if self.setup.tolerates_errors {
            let (partition, offset, dlq_topic) = (failed.partition.clone(), failed.offset, dlq_topic.map(Into::into));
            ctx.fact(ConnectFact::Skipped { task: id.to_string(), partition, offset, queue: dlq_topic }.into());
        }
        if dlq_topic.is_none() {
            return;
        }
        let mut record = (*failed.record).clone();
        if self.setup.sink.dlq_has_headers {
            let headers = [
                ("topic", failed.partition.topic.to_string()),
                ("partition", failed.partition.partition.to_string()),
                ("offset", failed.offset.to_string()),
                ("connector.name", id.connector.to_string()),
                ("task.id", id.task.unwrap_or_default().to_string()),
                ("stage", error.stage.into()),
                ("class.name", error.class.clone()),
                ("exception.class.name", DataError::CLASS.into()),
                ("exception.message", error.message.clone()),
                ("exception.stacktrace", format!("{}: {}", DataError::CLASS, error.message)),
            ];
            record
                .headers
                .extend(headers.map(|(name, value)| (format!("__connect.errors.{name}"), Some(value.into()))));
        }
        // Kafka also only logs a failed write to the dead letter queue.
        let _ = self.producer.send(ProducerRecord { record, ..ProducerRecord::default() }, ctx);
    }

    pub(super) fn report(&self) -> (TaskHealth, String) {
        let assigned: Vec<String> = self.consumer.assigned().iter().map(ToString::to_string).collect();
        let skipped = if self.error_count > 0 { format!(" · {} skipped", self.error_count) } else { String::new() };
        let (health, text) = match assigned.is_empty() {
            false => (TaskHealth::Working, assigned.join(", ")),
            true if self.consumer.is_rebalancing() || self.consumer.membership().is_none() => {
                (TaskHealth::Waiting, format!("waiting for group {}", self.consumer.group().unwrap_or_default()))
            }
            true => (TaskHealth::Idle, "no partitions assigned".into()),
        };
        (health, format!("{} written · {text}{skipped}", self.written_count))
    }

    /// Returns the estimated bytes of memory for its clients.
    pub(super) fn memory(&self) -> u64 {
        consumer_memory(&self.consumer) + producer_memory(&self.producer)
    }
}

fn offsets_by_partition(records: &[ConsumerRecord]) -> SortedMap<TopicPartition, Vec<i64>> {
    let mut offsets: SortedMap<TopicPartition, Vec<i64>> = SortedMap::new();
    for record in records.iter() {
        offsets.entry(record.partition.clone()).or_default().push(record.offset);
    }
    offsets
}

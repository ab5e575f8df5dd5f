//! Creates, tails, and writes to a worker's three internal topics (`KafkaBasedLog`).

use super::admin::{AdminCall, AdminOperation, new_topic};
use super::config::{Properties, WorkerConfig};
use super::protocol::JobId;
use super::stores::{Change, Stores};
use crate::base::{Endpoint, Json, SimDuration, SimTime, TopicPartition, earlier};
use crate::client::storage_topics::{StorageTopic, check_compacted};
use crate::client::{
    Consumer, ConsumerConfig, ConsumerRecord, OffsetReset, Producer, ProducerConfig, ProducerRecord, Reads,
    consumer_memory, process, producer_memory,
};
use crate::machine::{ConnectFact, Ctx, Input};
use crate::wire::records::Record;
use bytes::Bytes;
use std::sync::Arc;

/// The delay before retrying a request for the end offsets.
const BACKOFF: SimDuration = SimDuration::from_millis(100);

/// Why a worker has to exit.
pub(super) struct FatalError {
    /// The text between the worker's name and the reason. It's part of the trace hash.
    pub(super) prefix: &'static str,
    pub(super) reason: String,
}

impl FatalError {
    fn cannot_create_topics(reason: String) -> Self {
        Self { prefix: "cannot create its topics and ends: ", reason }
    }

    fn unsuitable_topic(reason: String) -> Self {
        Self { prefix: "exits: ", reason }
    }
}

/// Identifies a request to read to the end. See [`Logs::has_read`].
pub(super) type ReadTicket = u64;

#[derive(Clone, Debug)]
pub(super) struct Logs {
    pub(super) stores: Stores,
    pub(super) cluster_id: String,
    /// The `client.id` of the worker's admin clients.
    admin_id: String,
    pub(super) bootstrap: Vec<Endpoint>,
    /// The config, offset, and status topics.
    topics: [Arc<str>; 3],
    consumer: Consumer,
    producer: Producer,
    stage: Stage,
    /// The latest ticket issued.
    requested_ticket: ReadTicket,
    /// The latest ticket fulfilled.
    completed_ticket: ReadTicket,
    /// The number of unacknowledged writes to the config topic.
    unacked_config_writes: usize,
    /// The offset after this worker's last write to the config topic.
    config_write_offset: i64,
}

#[derive(Clone, Debug)]
enum Stage {
    Creating(AdminCall),
    Following,
    ListingEndOffsets(ReadTicket, AdminCall),
    BackingOff(SimTime),
    ReadingToEnd(ReadTicket, Vec<(TopicPartition, i64)>),
}

impl Logs {
    pub(super) fn new(worker: &str, config: &WorkerConfig, bootstrap: Vec<Endpoint>) -> Self {
        let (topics, id) = (config.topics(), format!("{}-{worker}", config.string("group.id")));
        let topic = |name: &str, kind: &str, partitions| {
            let replicas = config.number(&format!("{kind}.storage.replication.factor"));
            new_topic(name, partitions, replicas, &[("cleanup.policy", "compact")])
        };
        let new_topics = vec![
            topic(topics[1], "offset", config.number("offset.storage.partitions")),
            topic(topics[2], "status", config.number("status.storage.partitions")),
            topic(topics[0], "config", 1),
        ];
        let consumer_config = ConsumerConfig {
            auto_offset_reset: OffsetReset::Earliest,
            allow_auto_create_topics: false,
            ..ConsumerConfig::default()
        };
        let consumer =
            Consumer::new(&id, Reads::All(topics.map(Into::into).into()), consumer_config, bootstrap.clone());
        let admin_id = format!("{id}-shared-admin");
        Self {
            stores: Stores::new(),
            cluster_id: String::new(),
            stage: Stage::Creating(AdminCall::new(&admin_id, &bootstrap, AdminOperation::CreateTopics(new_topics))),
            admin_id,
            topics: topics.map(Into::into),
            consumer: consumer.reading(usize::MAX, true),
            producer: Producer::new(&id, topics[0], ProducerConfig::for_connect(), None, bootstrap.clone()).reporting(),
            bootstrap,
            requested_ticket: 1,
            completed_ticket: 0,
            unacked_config_writes: 0,
            config_write_offset: -1,
        }
    }

    pub(super) fn admin_call(&self, operation: AdminOperation) -> AdminCall {
        AdminCall::new(&self.admin_id, &self.bootstrap, operation)
    }

    /// Returns whether the worker has read everything that the topics contained at startup.
    pub(super) fn is_loaded(&self) -> bool {
        self.completed_ticket > 0
    }

    /// Requests a read of everything that any worker has written so far.
    pub(super) fn read_to_end(&mut self) -> ReadTicket {
        self.requested_ticket += 1;
        self.requested_ticket
    }

    pub(super) fn has_read(&self, ticket: ReadTicket) -> bool {
        self.completed_ticket >= ticket
    }

    /// Returns whether the worker has written configs that it hasn't read back yet.
    pub(super) fn is_writing_configs(&self) -> bool {
        self.unacked_config_writes > 0 || self.stores.config_offset < self.config_write_offset
    }

    /// Returns whether all writes have been acknowledged.
    pub(super) fn is_flushed(&self) -> bool {
        self.producer.pending() == 0
    }

    pub(super) fn write_config(&mut self, key: String, value: Option<Json>, ctx: &mut Ctx<'_>) {
        self.unacked_config_writes += 1;
        self.write(StorageTopic::Config, key, value, ctx);
    }

    pub(super) fn write_tasks(&mut self, connector: &str, tasks: &[Properties], ctx: &mut Ctx<'_>) {
        for (n, task) in tasks.iter().enumerate() {
            self.write_config(
                format!("task-{connector}-{n}"),
                Some(Json::object([("properties", task.to_json())])),
                ctx,
            );
        }
        let count = Json::object([("tasks", (tasks.len() as i64).into())]);
        self.write_config(format!("commit-{connector}"), Some(count), ctx);
    }

    pub(super) fn write_offset(&mut self, connector: &str, partition: &str, value: Option<Json>, ctx: &mut Ctx<'_>) {
        self.write(StorageTopic::Offset, format!("[{},{partition}]", Json::from(connector)), value, ctx);
    }

    pub(super) fn write_status(&mut self, job: &JobId, value: Option<Json>, ctx: &mut Ctx<'_>) {
        let kind = if job.task.is_some() { "task" } else { "connector" };
        self.write(StorageTopic::Status, format!("status-{kind}-{job}"), value, ctx);
    }

    fn write(&mut self, kind: StorageTopic, key: String, value: Option<Json>, ctx: &mut Ctx<'_>) {
        let (key, value) = (Some(key.into()), value.map(|value| value.to_string().into()));
        let record = Record { key, value, ..Record::default() };
        let record = ProducerRecord { topic: Some(self.topic(kind).clone()), record, ..ProducerRecord::default() };
        // An immediate failure is also reported as an outcome.
        let _ = self.producer.send(record, ctx);
    }

    /// Handles any of the process's inputs.
    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        if let Stage::Creating(call) | Stage::ListingEndOffsets(_, call) = &mut self.stage {
            call.handle(input, ctx);
        }
        if !matches!(self.stage, Stage::Creating(_)) {
            ctx.without_facts(|ctx| process::route_input(&mut [&mut self.consumer, &mut self.producer], input, ctx));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let deadline = match &self.stage {
            Stage::Creating(call) => return call.next_deadline(),
            Stage::ListingEndOffsets(_, call) => call.next_deadline(),
            Stage::BackingOff(until) => Some(*until),
            Stage::Following | Stage::ReadingToEnd(..) => None,
        };
        earlier(deadline, process::next_deadline(&[&self.consumer, &self.producer]))
    }

    /// Processes new records and acknowledgments, and returns the changes that the worker must act on.
    pub(super) fn take_changes(&mut self, ctx: &mut Ctx<'_>) -> Vec<Change> {
        let configs = self.topic(StorageTopic::Config).clone();
        for outcome in self.producer.take_outcomes().into_iter().filter(|outcome| outcome.topic == configs) {
            self.unacked_config_writes = self.unacked_config_writes.saturating_sub(outcome.records.len());
            match outcome.result {
                Ok((_, base_offset)) => self.config_write_offset = base_offset + outcome.records.len() as i64,
                Err((_, reason)) => {
                    ctx.fact(ConnectFact::Trouble { message: format!("cannot write configs: {reason}") }.into())
                }
            }
        }
        self.consumer.take_records().iter().filter_map(|record| self.apply_record(record)).collect()
    }

    fn apply_record(&mut self, ConsumerRecord { partition, offset, record }: &ConsumerRecord) -> Option<Change> {
        let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
        let key = record.key.as_ref().map(text).unwrap_or_default();
        let value = record.value.as_ref().map(|value| Json::parse(&text(value)).unwrap_or(Json::Null));
        match self.kind_of(&partition.topic) {
            StorageTopic::Config => return self.stores.apply_config_record(*offset, &key, value),
            StorageTopic::Offset => self.stores.apply_offset_record(&key, value),
            StorageTopic::Status => self.stores.apply_status_record(&key, value),
        }
        None
    }

    fn topic(&self, kind: StorageTopic) -> &Arc<str> {
        &self.topics[kind as usize]
    }

    fn kind_of(&self, topic: &str) -> StorageTopic {
        let is_match = |kind: &StorageTopic| **self.topic(*kind) == *topic;
        [StorageTopic::Config, StorageTopic::Offset].into_iter().find(is_match).unwrap_or(StorageTopic::Status)
    }

    /// Continues creating the topics or reading to their end, and returns whether it made progress. Fails if the topics
    /// can't be created or aren't suitable.
    pub(super) fn drive(&mut self, ctx: &mut Ctx<'_>) -> Result<bool, FatalError> {
        self.stage = match &mut self.stage {
            Stage::Creating(call) => {
                let Some(result) = call.drive(ctx) else { return Ok(false) };
                let result = result.map_err(FatalError::cannot_create_topics)?;
                for (topic, policy) in &result.policies {
                    check_compacted(self.kind_of(topic), topic, policy).map_err(FatalError::unsuitable_topic)?;
                }
                self.cluster_id = result.cluster_id.unwrap_or_default();
                ctx.without_facts(|ctx| {
                    process::route_input(&mut [&mut self.consumer, &mut self.producer], &Input::Started, ctx)
                });
                Stage::Following
            }
            Stage::Following if self.requested_ticket > self.completed_ticket && self.producer.pending() == 0 => {
                let topics = self.topics.iter().map(ToString::to_string).collect();
                Stage::ListingEndOffsets(self.requested_ticket, self.admin_call(AdminOperation::EndOffsets(topics)))
            }
            Stage::ListingEndOffsets(ticket, call) => match call.drive(ctx) {
                Some(Ok(result)) => {
                    let configs = &self.topics[StorageTopic::Config as usize];
                    let count = result.offsets.iter().filter(|(partition, _)| partition.topic == *configs).count();
                    if count > 1 && self.completed_ticket == 0 {
                        return Err(FatalError::unsuitable_topic(format!(
                            "Topic '{configs}' supplied via the 'config.storage.topic' property is required to \
                             have a single partition in order to guarantee consistency of connector configurations, \
                             but found {count} partitions."
                        )));
                    }
                    Stage::ReadingToEnd(*ticket, result.offsets)
                }
                Some(Err(_)) => Stage::BackingOff(ctx.after(BACKOFF)),
                None => return Ok(false),
            },
            Stage::BackingOff(until) if *until <= ctx.now() => Stage::Following,
            Stage::ReadingToEnd(ticket, ends) => {
                let positions = self.consumer.positions();
                ends.retain(|(partition, end)| {
                    *end > 0 && !positions.iter().any(|(tp, position)| tp == partition && position >= end)
                });
                if !ends.is_empty() {
                    return Ok(false);
                }
                self.completed_ticket = *ticket;
                Stage::Following
            }
            Stage::Following | Stage::BackingOff(_) => return Ok(false),
        };
        Ok(true)
    }

    /// Returns the estimated bytes of memory for its clients, and for the state that they have read.
    pub(super) fn memory(&self) -> u64 {
        consumer_memory(&self.consumer) + producer_memory(&self.producer) + self.stores.memory()
    }
}

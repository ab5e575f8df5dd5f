//! Accepts records from the application, and tracks blocked `send` calls (`KafkaProducer.doSend`).
//!
//! `send` waits up to `max.block.ms` in total for the topic's metadata and for buffer memory. Each call waits
//! independently, but memory is granted in call order.

use super::accumulator::AppendResult;
use super::transactions::TransactionError;
use super::{Outcome, Produced, Producer};
use crate::base::{SimTime, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::avro::CodecError;
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::APPLICATION;
use crate::machine::{Ctx, Fact, Measurement, RegistryFact};
use crate::network::LoginFailure;
use crate::wire::records::{HEADER_LEN, Record, size_upper_bound};
use crate::wire::{ErrorCode, ErrorHandling};
use std::sync::Arc;

/// A record to send, and its destination.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProducerRecord {
    /// `None` means the producer's default topic.
    pub topic: Option<Arc<str>>,
    /// `None` lets the partitioner choose.
    pub partition: Option<i32>,
    /// Milliseconds since the Unix epoch. `None` means the time when the producer accepts the record.
    pub timestamp_ms: Option<i64>,
    /// The key, value, and headers. Its timestamp is ignored.
    pub record: Record,
}

/// A `send` call.
#[derive(Clone, Debug)]
pub(super) struct SendCall {
    topic: Arc<str>,
    partition: Option<i32>,
    record: Record,
    has_timestamp: bool,
    is_serialized: bool,
    pub(super) since: SimTime,
    /// When it started waiting for memory.
    pub(super) memory_since: Option<SimTime>,
    /// Whether the workload made this call. The workload pauses while it's blocked.
    pub(super) is_from_workload: bool,
}

impl SendCall {
    pub(super) fn record(&self) -> &Record {
        &self.record
    }
}

/// The result of one attempt at a `send` call.
enum SendAttempt {
    /// The record is in a batch. `wake` says whether the sender has work to do.
    Appended {
        wake: bool,
    },
    /// The topic or the requested partition is unknown.
    NoMetadata,
    NoMemory,
    /// The serializer is waiting for the schema registry.
    NoSchemaId,
    /// The serializer rejected the record.
    NotSerialized(String),
    Failed(ErrorCode, String),
}

impl Producer {
    /// Sends a record.
    ///
    /// # Errors
    /// Returns Kafka's message if the partition or timestamp is negative, if [`Producer::close`] was already called, or
    /// if the record fails immediately. Later failures only show up in [`Producer::failed`].
    pub fn send(&mut self, record: ProducerRecord, ctx: &mut Ctx<'_>) -> Result<(), super::SendError> {
        if self.closing {
            return Err(super::SendError("Cannot perform operation after producer has been closed".into()));
        }
        let Some(record) = self.queue_if_blocked(record).map_err(|error| super::SendError(error.to_string()))? else {
            return Ok(());
        };
        let (wake, failure) = self.send_now(record, ctx);
        self.run_until_blocked(wake, ctx);
        failure.map_or(Ok(()), |message| Err(super::SendError(message)))
    }

    /// Validates a record and starts its `send` call. Returns whether the sender has work to do, and any immediate
    /// error.
    pub(super) fn send_now(&mut self, record: ProducerRecord, ctx: &mut Ctx<'_>) -> (bool, Option<String>) {
        let ProducerRecord { topic, partition, timestamp_ms, record } = record;
        let topic = topic.unwrap_or_else(|| self.topic.clone());
        if let Some(message) = invalid_record_error(partition, timestamp_ms) {
            self.accepted += 1;
            log_failure(&topic, 1, &|| Throwable::new(exceptions::ILLEGAL_ARGUMENT, &*message), ctx);
            self.record_send_failure(&topic, 1, ErrorCode::INVALID_REQUEST, message.clone(), ctx);
            return (false, Some(message));
        }
        let record = Record { timestamp_ms: timestamp_ms.unwrap_or(0), ..record };
        self.start_send(topic, partition, record, timestamp_ms.is_some(), false, ctx)
    }

    /// Returns an error message if the record is too large (`KafkaProducer.ensureValidRecordSize`).
    fn size_error(&self, record: &Record) -> Option<String> {
        let size = HEADER_LEN + size_upper_bound(record);
        let (max_size, memory) = (self.config.max_request_size, self.config.buffer_memory);
        let limit = if size > max_size {
            format!("{max_size}, which is the value of the max.request.size configuration.")
        } else if size as u64 > memory {
            "the total memory buffer you have configured with the buffer.memory configuration.".into()
        } else {
            return None;
        };
        Some(format!("The message is {size} bytes when serialized which is larger than {limit}"))
    }

    /// Starts a `send` call. Returns whether the sender has work to do, and any immediate error.
    fn start_send(
        &mut self,
        topic: Arc<str>,
        partition: Option<i32>,
        record: Record,
        has_timestamp: bool,
        is_from_workload: bool,
        ctx: &mut Ctx<'_>,
    ) -> (bool, Option<String>) {
        self.accepted += 1;
        self.accepted_bytes += record.value.as_ref().map_or(0, |value| value.len() as u64);
        let since = ctx.now();
        self.net.metadata_mut().use_topic(&topic, since);
        self.blocked_sends.push_back(SendCall {
            topic,
            partition,
            record,
            has_timestamp,
            is_serialized: false,
            since,
            memory_since: None,
            is_from_workload,
        });
        self.try_sends(ctx)
    }

    /// Sends the workload's records that are due. Returns whether the sender has work to do.
    /// `before` is what had been sent when the current input arrived.
    pub(super) fn run_workload(&mut self, before: Produced, ctx: &mut Ctx<'_>) -> bool {
        let mut wake = false;
        while !self.closing
            && !Produced::by(self).since(before).exceeds_input_limit()
            && !self.is_application_blocked()
            && self.can_write()
            && let Some(workload) = &mut self.running_workload
            && let Some((key, value)) = workload.next_record(&self.name, ctx.now(), ctx.rng(), || {
                self.net.metadata().topic(&self.topic).map_or(0, |topic| topic.partitions.len())
            })
        {
            let partition = workload.next_partition();
            self.closing = partition.is_some() && workload.backlog.is_empty();
            let record = Record { key, value: Some(value), ..Record::default() };
            wake |= self.start_send(self.topic.clone(), partition, record, false, true, ctx).0;
        }
        wake
    }

    pub(super) fn is_application_blocked(&self) -> bool {
        self.blocked_sends.iter().any(|send| send.is_from_workload)
    }

    /// Retries every blocked `send` call. Returns whether the sender has work to do.
    pub(super) fn retry_blocked_sends(&mut self, ctx: &mut Ctx<'_>) -> bool {
        !self.blocked_sends.is_empty() && self.try_sends(ctx).0
    }

    /// Tries every pending `send` call. Returns whether the sender has work to do, and the last call's error, if any.
    fn try_sends(&mut self, ctx: &mut Ctx<'_>) -> (bool, Option<String>) {
        let (mut wake, mut may_allocate, mut failure) = (false, true, None);
        for mut send in std::mem::take(&mut self.blocked_sends) {
            let attempt = match self.try_send(&mut send, may_allocate, ctx) {
                SendAttempt::NoMetadata | SendAttempt::NoMemory if send.since + self.config.max_block <= ctx.now() => {
                    self.timeout_error(&send)
                }
                SendAttempt::NoSchemaId if send.since + self.config.max_block <= ctx.now() => {
                    SendAttempt::NotSerialized("Error registering Avro schema: Read timed out".into())
                }
                attempt => attempt,
            };
            failure = None;
            match attempt {
                SendAttempt::Appended { wake: should_wake } => wake |= should_wake,
                SendAttempt::Failed(error, message) => {
                    failure = Some(message.clone());
                    self.fail_send(&send, error, message, ctx);
                }
                SendAttempt::NoSchemaId => self.blocked_sends.push_back(send),
                SendAttempt::NotSerialized(reason) => {
                    failure = Some(reason.clone());
                    self.fail_serializing(send, reason, ctx);
                }
                SendAttempt::NoMetadata => {
                    self.net.metadata_mut().use_topic(&send.topic, ctx.now());
                    self.net.metadata_mut().request_topic(&send.topic);
                    self.blocked_sends.push_back(send);
                }
                SendAttempt::NoMemory => {
                    // Starting to wait for memory makes every batch ready.
                    wake |= send.memory_since.is_none();
                    may_allocate = false;
                    send.memory_since.get_or_insert(ctx.now());
                    self.blocked_sends.push_back(send);
                }
            }
        }
        (wake, failure)
    }

    fn fail_send(&mut self, send: &SendCall, error: ErrorCode, message: String, ctx: &mut Ctx<'_>) {
        if let Some(manager) = &mut self.manager {
            manager.handle_send_error(error, &message);
        }
        let SendCall { topic, record, since, .. } = send;
        self.exceeded_limit = (ctx.now().since(*since) >= self.config.max_block).then_some("max.block.ms");
        ctx.measure(Measurement::Stalled(ctx.now().since(*since)));
        let result = Err((error, message.clone()));
        self.report_outcome(|| Outcome {
            topic: topic.clone(),
            records: [record.clone()].into_iter().collect(),
            result,
        });
        let exception = || match error {
            ErrorCode::REQUEST_TIMED_OUT if send.memory_since.is_some() => {
                Throwable::new(exceptions::BUFFER_EXHAUSTED, &*message)
            }
            ErrorCode::INVALID_CONFIG => Throwable::new(exceptions::ILLEGAL_ARGUMENT, &*message),
            // `send` waits out a retriable error until `max.block.ms` has passed.
            _ if error.treatment() != ErrorHandling::Fatal => {
                Throwable::of(ErrorCode::REQUEST_TIMED_OUT, Some(&message))
            }
            _ => exceptions::producer_exception(error, &message),
        };
        log_failure(topic, 1, &exception, ctx);
        self.last_failure = (record.key.clone(), self.acked);
        self.record_send_failure(&send.topic, 1, error, message, ctx);
    }

    /// Fails a `send` with a `SerializationException`. No broker has seen the record, so an open transaction isn't
    /// affected.
    fn fail_serializing(&mut self, SendCall { topic, record, since, .. }: SendCall, reason: String, ctx: &mut Ctx<'_>) {
        ctx.measure(Measurement::Stalled(ctx.now().since(since)));
        let result = Err((ErrorCode::INVALID_RECORD, reason.clone()));
        self.last_failure = (record.key.clone(), self.acked);
        self.report_outcome(|| Outcome { topic: topic.clone(), records: [record].into_iter().collect(), result });
        self.failed += 1;
        self.last_error = Some(reason.clone());
        log_failure(&topic, 1, &|| Throwable::new(exceptions::SERIALIZATION, &*reason), ctx);
        ctx.fact(Fact::Registry(RegistryFact::NotSerialized { topic, reason }));
    }

    /// Serializes a record to Avro, if the producer uses Avro and hasn't done so yet.
    fn serialize(&mut self, send: &mut SendCall, ctx: &mut Ctx<'_>) -> Result<(), SendAttempt> {
        if let Some(serializer) = self.serializer.as_mut().filter(|_| !send.is_serialized) {
            let serialized =
                serializer.serialize(&send.topic, &send.record, send.is_from_workload.then_some(self.accepted), ctx);
            send.record = serialized.map_err(|error| match error {
                CodecError::Pending => SendAttempt::NoSchemaId,
                CodecError::Failed(_, reason) => SendAttempt::NotSerialized(reason),
            })?;
            send.is_serialized = true;
        }
        Ok(())
    }

    /// Handles a failed login. It fails the calls that are waiting for metadata, and is fatal for a transactional
    /// producer with no ID yet. Batches are retried until they expire.
    pub(super) fn handle_login_failure(&mut self, failure: &LoginFailure, ctx: &mut Ctx<'_>) {
        if let Some(manager) = self.manager.as_mut().filter(|manager| manager.is_transactional())
            && !manager.has_producer_id()
        {
            manager.transition_to_fatal_error(TransactionError::new(failure.error, &*failure.message));
        }
        for send in std::mem::take(&mut self.blocked_sends) {
            match send.memory_since {
                Some(_) => self.blocked_sends.push_back(send),
                None => self.fail_send(&send, failure.error, failure.message.clone(), ctx),
            }
        }
    }

    /// Serializes, partitions, and batches a record, unless `send` must block for metadata or `buffer.memory`.
    fn try_send(&mut self, send: &mut SendCall, may_allocate: bool, ctx: &mut Ctx<'_>) -> SendAttempt {
        let Some(partitions) = self.net.metadata().topic(&send.topic).map(|topic| topic.partitions.len()) else {
            return match self.net.metadata().error(&send.topic) {
                Some(error @ ErrorCode::TOPIC_AUTHORIZATION_FAILED) => {
                    SendAttempt::Failed(error, exceptions::topic_authorization_message(&send.topic))
                }
                Some(error) if error.treatment() == ErrorHandling::Fatal => {
                    SendAttempt::Failed(error, format!("Invalid topics: [{}]", send.topic))
                }
                _ => SendAttempt::NoMetadata,
            };
        };
        if send.partition.is_some_and(|partition| partition as usize >= partitions) {
            return SendAttempt::NoMetadata;
        }
        if let Err(attempt) = self.serialize(send, ctx) {
            return attempt;
        }
        if !send.has_timestamp {
            send.record.timestamp_ms = ctx.wall_clock_ms();
        }
        let partition = self.choose_partition(send, partitions);
        // Check the size this late because an oversized record still waits for metadata and uses up a round-robin turn.
        if let Some(text) = self.size_error(&send.record) {
            return SendAttempt::Failed(ErrorCode::MESSAGE_TOO_LARGE, text);
        }
        if let Some(manager) = self.manager.as_mut().filter(|manager| manager.is_transactional())
            && let Err(error) = manager.check_send(&TopicPartition::new(send.topic.clone(), partition.unwrap_or(0)))
        {
            return SendAttempt::Failed(error.error, error.message.to_string());
        }
        let needed = self.accumulator.size_for(&send.record);
        if needed as u64 > self.config.buffer_memory {
            let limit = self.config.buffer_memory;
            let text = format!(
                "Attempt to allocate {needed} bytes, but there is a hard limit of {limit} on memory allocations."
            );
            return SendAttempt::Failed(ErrorCode::INVALID_CONFIG, text);
        }
        let (metadata, now) = (self.net.metadata(), ctx.now());
        let entry = (partition, &send.record, send.since);
        let (partition, wake) =
            match self.accumulator.append(&send.topic, entry, may_allocate, metadata, now, ctx.rng()) {
                AppendResult::ExistingBatch { partition, full } => (partition, full),
                AppendResult::NewBatch { partition, full } => (partition, full || self.schedule_linger(ctx)),
                AppendResult::NoMemory => return SendAttempt::NoMemory,
            };
        if let Some(manager) = self.manager.as_mut().filter(|manager| manager.is_transactional()) {
            manager.add_partition(&TopicPartition::new(send.topic.clone(), partition));
        }
        SendAttempt::Appended { wake }
    }

    /// Chooses a record's partition (`KafkaProducer.partition`). `None` leaves it to the accumulator's sticky partitioner.
    fn choose_partition(&mut self, send: &mut SendCall, partitions: usize) -> Option<i32> {
        let key = send.record.key.as_ref().filter(|_| !self.config.ignore_keys);
        if let Some(round_robin) = &mut self.round_robin
            && send.partition.is_none()
        {
            // Pick only once, however long the call waits afterward.
            send.partition = Some(round_robin.next(&send.topic, self.net.metadata()));
        }
        let librdkafka = self.config.librdkafka_partitioner.as_deref();
        let by_key = || super::partitioner::partition_for_key(librdkafka, key.map(|key| &key[..]), partitions as u32);
        send.partition.or_else(by_key)
    }

    /// Schedules the sender for when a new batch has lingered. Returns whether it should run immediately instead.
    fn schedule_linger(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let linger_deadline = ctx.after(self.config.linger);
        self.sender_wakeup_at = Some(self.sender_wakeup_at.map_or(linger_deadline, |at| at.min(linger_deadline)));
        linger_deadline <= ctx.now() || self.accumulator.skips_linger()
    }

    /// Returns the error that `send` throws after `max.block.ms`.
    fn timeout_error(&self, send: &SendCall) -> SendAttempt {
        let max_block = self.config.max_block;
        let waited_for_memory = send.memory_since.map(|since| max_block.saturating_sub(since.since(send.since)));
        if let Some(waited) = waited_for_memory {
            let (size, total) = (self.accumulator.size_for(&send.record), self.config.buffer_memory);
            let (available, poolable) = (self.accumulator.available_memory(), self.config.batch_size.max(1));
            let text = format!(
                "Failed to allocate {size} bytes within the configured max blocking time {} ms. Total memory: {total} \
                 bytes. Available memory: {available} bytes. Poolable size: {poolable} bytes",
                waited.as_millis()
            );
            return SendAttempt::Failed(ErrorCode::REQUEST_TIMED_OUT, text);
        }
        let (topic, ms) = (&send.topic, max_block.as_millis());
        let text = match (self.net.metadata().topic(topic), send.partition) {
            (Some(known), Some(partition)) => format!(
                "Partition {partition} of topic {topic} with partition count {} is not present in metadata after {ms} ms.",
                known.partitions.len()
            ),
            _ => format!("Topic {topic} not present in metadata after {ms} ms."),
        };
        let error = self.net.metadata().error(topic).unwrap_or(ErrorCode::REQUEST_TIMED_OUT);
        SendAttempt::Failed(error, text)
    }

    /// Returns when the next `send` call will reach `max.block.ms`.
    pub(super) fn sends_deadline(&self) -> Option<SimTime> {
        let registry_deadline = self.serializer.as_ref().and_then(|serializer| serializer.deadline());
        self.blocked_sends.iter().map(|send| send.since + self.config.max_block).chain(registry_deadline).min()
    }

    /// Returns whether any `send` call is waiting for memory.
    pub(super) fn is_exhausted(&self) -> bool {
        self.blocked_sends.iter().any(|send| send.memory_since.is_some())
    }

    /// Counts failed records and adds them to the trace.
    pub(super) fn record_send_failure(
        &mut self,
        topic: &Arc<str>,
        records: u32,
        error: ErrorCode,
        message: String,
        ctx: &mut Ctx<'_>,
    ) {
        self.failed += u64::from(records);
        self.last_error = Some(message);
        ctx.fact(Fact::SendFailed { topic: topic.clone(), records, error });
    }
}

/// Returns the error that the `ProducerRecord` constructor would throw, if any.
fn invalid_record_error(partition: Option<i32>, timestamp_ms: Option<i64>) -> Option<String> {
    let invalid = |field: &str, value: i64, name: &str| {
        format!("Invalid {field}: {value}. {name} should always be non-negative or null.")
    };
    let timestamp = timestamp_ms.filter(|timestamp| *timestamp < 0);
    let partition = partition.filter(|partition| *partition < 0).map(i64::from);
    let partition_error = || Some(invalid("partition", partition?, "Partition number"));
    timestamp.map(|value| invalid("timestamp", value, "Timestamp")).or_else(partition_error)
}

/// Logs an exception from `send` or its callback, once for each batch.
pub(super) fn log_failure(topic: &Arc<str>, records: u32, exception: &dyn Fn() -> Throwable, ctx: &mut Ctx<'_>) {
    log!(ctx, Error, APPLICATION, "Could not send {} record(s) to {}: {}", records, topic, exception());
}

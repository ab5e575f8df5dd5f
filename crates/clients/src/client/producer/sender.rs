//! Drains batches from the accumulator to the brokers, and handles the responses (`Sender`).
//!
//! Each pass finds the leaders that have a batch ready, and sends each of them one Produce request. The leader responds
//! once it has appended the batches (`acks=1`), or once every in-sync replica has them (`acks=all`). With `acks=0`,
//! there is no response, and a batch counts as delivered as soon as it's sent.
//!
//! A response has a separate result for each batch, which `complete_batch` acts on:
//!
//! | Result | Action |
//! |---|---|
//! | Success, or `DUPLICATE_SEQUENCE_NUMBER` | Report success to the application. |
//! | `MESSAGE_TOO_LARGE`, for more than one record | Split the batch, and queue the parts. |
//! | A retriable error, or a lost connection | Queue the batch again, and retry after a backoff. |
//! | Any other error, or no retries or time left | Report the failure to the application. |
//!
//! An error that suggests stale metadata, such as `NOT_LEADER_OR_FOLLOWER`, also triggers a metadata refresh.
//!
//! A failure doesn't prove that the records weren't written. A batch expires after `delivery.timeout.ms` even if it's
//! in flight, and the leader may have appended it. The application gets one result per batch, so it never hears of an
//! acknowledgment that arrives later.

use super::batch::{Batch, BatchId};
use super::sends::log_failure;
use super::transaction_manager::TransactionManager;
use super::{Outcome, Producer, ProducerRequestContext};
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, TopicPartition, earlier};
use crate::client::admin::Throwable;
use crate::client::exceptions;
use crate::client::metadata::LeaderHint;
use crate::client::waits::RefreshTrigger;
use crate::machine::logging::loggers::SENDER;
use crate::machine::logging::{ToValue, Value, log};
use crate::machine::{Ctx, Fact, Measurement};
use crate::network::Limits;
use crate::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use crate::wire::messages::produce_response::PartitionProduceResponse;
use crate::wire::messages::{ProduceRequest, ProduceResponse, TransactionalId};
use crate::wire::records::ProducerStamp;
use crate::wire::{ApiKey, ErrorCode, ErrorHandling, RequestKind, StrBytes, TopicName};
use bytes::Bytes;
use std::sync::Arc;
use uuid::Uuid;

/// The last Produce version for transaction version 1.
const MAX_TXN_V1_PRODUCE_VERSION: i16 = 11;

/// A snapshot of a batch as it was sent. The batch may be renumbered or failed before the response arrives.
#[derive(Clone, Debug)]
pub(super) struct SentBatch {
    id: BatchId,
    pub(super) partition: TopicPartition,
    topic_id: Uuid,
    stamp: ProducerStamp,
    records: u32,
    crc: u32,
    /// The request's destination, for the log.
    node: i32,
    /// The request's correlation ID, for the log.
    correlation_id: i32,
}

/// A request's batches, by topic name and ID.
type RequestData = SortedMap<(Arc<str>, Uuid), Vec<PartitionProduceData>>;

/// A broker's response for one batch.
struct BatchResponse {
    error: ErrorCode,
    message: Option<String>,
    base_offset: i64,
    log_start_offset: i64,
    /// Whether the connection was lost before a response arrived.
    is_disconnect: bool,
}

impl BatchResponse {
    fn error(error: ErrorCode) -> Self {
        Self { error, message: None, base_offset: -1, log_start_offset: -1, is_disconnect: !error.is_ok() }
    }

    /// Returns the error message as Java logs it.
    fn logged_message(&self, node: i32) -> Option<Value> {
        match self.error {
            _ if !self.is_disconnect => self.message.as_ref().map(ToValue::to_value),
            ErrorCode::REQUEST_TIMED_OUT => Some(Value::of("Disconnected from node {} due to timeout", &[&node])),
            _ => Some(Value::of("Disconnected from node {}", &[&node])),
        }
    }
}

impl Producer {
    /// Repeats Kafka's `runOnce` until it makes no more progress.
    pub(super) fn run_sender(&mut self, ctx: &mut Ctx<'_>) {
        self.sender_wakeup_at = None;

        // A transaction can't end, and the producer can't close, while batches are queued, so they stop lingering.
        let is_completing = self.manager.as_ref().is_some_and(TransactionManager::is_completing);
        self.accumulator.closed = (self.closing && self.blocked_sends.is_empty()) || is_completing;

        while self.prepare_transaction(ctx) && self.send_producer_data(ctx) {}
    }

    /// Sends the ready batches, one request per broker. Returns whether it made progress.
    fn send_producer_data(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let exhausted = self.is_exhausted();
        let ready = self.accumulator.ready(self.net.metadata(), exhausted, ctx.now());
        for topic in &ready.unknown_leader_topics {
            // The topic may have been dropped from the metadata as idle.
            self.net.metadata_mut().use_topic(topic, ctx.now());
            self.net.metadata_mut().request_refresh();
        }

        // Drain only for brokers that can take a request now. The other batches stay queued, where they can still fill.
        let mut next = ready.next_check;
        let mut requests = Vec::new();
        for node in ready.nodes {
            let can_drain = self.net.ready(node, ctx);
            self.accumulator.update_node_latency(node, can_drain, ctx.now());
            if can_drain {
                let manager = self.manager.as_mut();
                requests.push((node, self.accumulator.drain(node, self.net.metadata(), ctx.now(), manager)));
            } else {
                next = earlier(next, self.net.retry_at(node));
            }
        }
        let has_ready_node = !requests.is_empty();
        requests.retain(|(_, batches): &(_, Vec<BatchId>)| !batches.is_empty());

        // With one request per connection, a new leader could still get the next batch while the old leader has this
        // one. Muting the partition prevents that reordering.
        for id in requests.iter().flat_map(|(_, batches)| batches) {
            let partition = self.accumulator.batches.get(*id).partition.clone();
            if self.config.max_in_flight == 1 {
                self.accumulator.mute(&partition);
            }
            self.in_flight.entry(partition).or_default().push_back(*id);
        }

        // A drained batch is sent even if it has just expired.
        let prepared: Vec<_> =
            requests.iter().map(|(node, batches)| (*node, self.build_request_data(batches))).collect();
        let (expired, next_expiry) = self.expire_batches(ctx);

        let sent = !prepared.is_empty();
        for (node, (sent, data)) in prepared {
            self.send_request(node, sent, data, ctx);
        }

        self.sender_wakeup_at = earlier(next, next_expiry);
        // While any node is ready, Java's sender polls with a timeout of zero.
        if !has_ready_node && !expired {
            self.net.block(ctx.now());
        }

        sent || expired
    }

    /// Fails the queued and in-flight batches that have reached `delivery.timeout.ms`. Returns whether there were any,
    /// and the next expiration time.
    fn expire_batches(&mut self, ctx: &mut Ctx<'_>) -> (bool, Option<SimTime>) {
        // Batches expire in creation order, so unless they've been reordered, checking the oldest one is enough.
        let timeout = self.config.delivery_timeout();
        let first_deadline = self.accumulator.batches.oldest().map(|batch| batch.created_at + timeout);
        if !self.accumulator.is_reordered && first_deadline.is_none_or(|at| at > ctx.now()) {
            return (false, first_deadline);
        }

        let (mut expired, mut next) = self.accumulator.expire(ctx.now());
        for batches in self.in_flight.values() {
            let deadline = |id: &BatchId| self.accumulator.batches.get(*id).created_at + timeout;
            let expired_count = batches.iter().take_while(|id| deadline(id) <= ctx.now()).count();
            expired.extend(batches.iter().take(expired_count));
            next = earlier(next, batches.get(expired_count).map(deadline));
        }

        for id in &expired {
            let batch = self.accumulator.batches.get(*id);
            let message = format!(
                "Expiring {} record(s) for {}:{} ms has passed since batch creation",
                batch.record_count(),
                batch.partition,
                ctx.now().since(batch.created_at).as_millis()
            );
            self.exceeded_limit = Some("delivery.timeout.ms");
            let batch = self.fail_batch(*id, ErrorCode::REQUEST_TIMED_OUT, message, false, ctx);
            if let (Some(manager), Some(batch)) = (&mut self.manager, batch.filter(|batch| batch.attempts > 0)) {
                // The batch may have been appended, so send nothing new until that's known.
                manager.mark_unresolved(&batch);
            }
        }

        (!expired.is_empty(), next)
    }

    /// Builds a request's contents from its batches.
    fn build_request_data(&self, batches: &[BatchId]) -> (Vec<SentBatch>, RequestData) {
        let mut sent = Vec::with_capacity(batches.len());
        let mut data = RequestData::new();
        for id in batches {
            let batch = self.accumulator.batches.get(*id);
            let (bytes, crc) = batch.encoded();
            let partition = batch.partition.clone();
            let topic_id = self.net.metadata().topic(&partition.topic).map_or(Uuid::nil(), |topic| topic.id);
            data.entry((partition.topic.clone(), topic_id)).or_default().push(partition_data(&partition, bytes));

            sent.push(SentBatch {
                id: *id,
                partition,
                topic_id,
                stamp: batch.stamp(),
                records: batch.record_count(),
                crc,
                node: -1,
                correlation_id: -1,
            });
        }

        (sent, data)
    }

    fn send_request(&mut self, node: i32, mut sent: Vec<SentBatch>, data: RequestData, ctx: &mut Ctx<'_>) {
        for batch in &mut sent {
            batch.node = node;
            batch.correlation_id = self.net.next_correlation_id();
        }

        let transactional = self.manager.as_ref().filter(|manager| manager.is_transactional());
        let id = transactional.and_then(|manager| manager.id_and_timeout().0);
        let body = request_body(data, id, self.config.acks, self.config.common.request_timeout);

        if self.config.acks == 0 {
            // The broker won't respond, so the batches succeed now, with no offset.
            self.net.send(node, ApiKey::Produce, None, ctx, body);
            for batch in &sent {
                self.complete_batch(batch, &BatchResponse::error(ErrorCode::NONE), ctx);
            }
        } else {
            self.requests_in_flight += 1;
            // In later versions, the leader adds the partition to the transaction.
            let version = transactional.filter(|manager| !manager.is_v2()).map(|_| MAX_TXN_V1_PRODUCE_VERSION);
            let limits = Limits { version, ..Limits::default() };
            self.net.send_with(limits, node, ApiKey::Produce, Some(ProducerRequestContext::Produce(sent)), ctx, body);
        }
    }

    /// Completes each batch in a Produce response, and applies any leader hints that came with the errors.
    pub(super) fn handle_produce_response(
        &mut self,
        sent: &[SentBatch],
        response: &ProduceResponse,
        ctx: &mut Ctx<'_>,
    ) {
        self.requests_in_flight -= 1;

        let mut hints = Vec::new();
        for topic in &response.responses {
            for partition in &topic.partition_responses {
                let is_match = |sent: &&SentBatch| {
                    let same_topic = **topic.name == *sent.partition.topic
                        || (!topic.topic_id.is_nil() && topic.topic_id == sent.topic_id);
                    same_topic && sent.partition.partition == partition.index
                };
                let sent = sent.iter().find(is_match).expect("a response only includes partitions from its request");
                hints.extend(leader_hint(sent, partition));

                // Records that were rejected individually have their own messages.
                let record_message =
                    partition.record_errors.iter().find_map(|it| it.batch_index_error_message.as_ref());
                let batch_response = BatchResponse {
                    error: ErrorCode(partition.error_code),
                    message: record_message.or(partition.error_message.as_ref()).map(|message| message.to_string()),
                    base_offset: partition.base_offset,
                    log_start_offset: partition.log_start_offset,
                    is_disconnect: false,
                };
                self.complete_batch(sent, &batch_response, ctx);
            }
        }

        // With a hint, the retry can go to the new leader without waiting for a metadata refresh (KIP-951).
        if !hints.is_empty() {
            let node = |node: &crate::wire::messages::produce_response::NodeEndpoint| {
                (node.node_id.0, Endpoint { host: (*node.host).into(), port: node.port as u16 })
            };
            self.net.apply_leader_hints(hints, response.node_endpoints.iter().map(node).collect());
        }
    }

    /// Handles a Produce request that will never get a response.
    pub(super) fn handle_produce_failure(&mut self, sent: &[SentBatch], error: ErrorCode, ctx: &mut Ctx<'_>) {
        self.requests_in_flight -= 1;
        for batch in sent {
            self.complete_batch(batch, &BatchResponse::error(error), ctx);
        }
    }

    /// Completes, fails, or retries a batch (`completeBatch`).
    fn complete_batch(&mut self, sent: &SentBatch, response: &BatchResponse, ctx: &mut Ctx<'_>) {
        let error = response.error;
        // The batch is gone if it expired or was aborted while the request was in flight.
        let records = self.accumulator.batches.find(sent.id).map(Batch::record_count);

        if error == ErrorCode::MESSAGE_TOO_LARGE && records.is_some_and(|records| records > 1) {
            self.split_batch(sent.id);
        } else if error == ErrorCode::NONE {
            self.handle_acknowledgment(sent, response, ctx);
        } else {
            if self.can_retry(sent.id, response, ctx.now()) {
                self.retry_batch(sent, response, ctx);
            } else if error == ErrorCode::DUPLICATE_SEQUENCE_NUMBER {
                // The batch was appended so long ago that the leader no longer knows its offset.
                self.handle_acknowledgment(sent, response, ctx);
            } else if let Some(batch) = self.accumulator.batches.find(sent.id) {
                // If the retries ran out, a leader may still have the batch.
                let has_retries = batch.attempts < self.config.retries;
                let is_expired = ctx.now().since(batch.created_at) >= self.config.delivery_timeout();
                self.exceeded_limit =
                    is_expired.then_some("delivery.timeout.ms").or((!has_retries).then_some("retries"));

                let message = match error {
                    ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                        exceptions::topic_authorization_message(&sent.partition.topic)
                    }
                    _ => response.message.clone().unwrap_or_else(|| error_message(error)),
                };
                self.fail_batch(sent.id, error, message, has_retries, ctx);
            }

            // The leader may have moved, so refresh the metadata whether or not this batch is retried.
            if error.treatment() == ErrorHandling::RefreshAndRetry {
                log_invalid_metadata(sent, response, ctx);
                self.net.metadata_mut().request_refresh_after(RefreshTrigger::PartitionError(sent.partition.clone()));
            }
        }

        if self.config.max_in_flight == 1 {
            self.accumulator.unmute(&sent.partition);
        }
    }

    /// Puts a failed batch back in its partition's queue (`reenqueueBatch`).
    fn retry_batch(&mut self, sent: &SentBatch, response: &BatchResponse, ctx: &mut Ctx<'_>) {
        self.log_retry(sent, response, ctx);
        ctx.measure(Measurement::Retried(response.error, sent.records));
        self.accumulator.reenqueue(sent.id, ctx.now(), ctx.rng());
        self.forget_in_flight(&sent.partition, sent.id);
    }

    fn log_retry(&self, sent: &SentBatch, response: &BatchResponse, ctx: &mut Ctx<'_>) {
        log!(
            ctx,
            Warn,
            SENDER,
            "Got error produce response with correlation id {} on topic-partition {}, retrying ({} attempts left). \
             Error: {}",
            sent.correlation_id,
            sent.partition,
            self.config.retries - self.accumulator.batches.get(sent.id).attempts - 1,
            Value::list(
                ". Error Message: ",
                [response.error.to_value()].into_iter().chain(response.logged_message(sent.node))
            )
        );
    }

    /// Returns whether a batch has time and retries left, and its error is retriable. With idempotence, some sequence
    /// errors are retriable too, and this check may request an epoch bump or renumber the batches.
    fn can_retry(&mut self, id: BatchId, response: &BatchResponse, now: SimTime) -> bool {
        let batches = &mut self.accumulator.batches;
        let Some(batch) = batches.find(id) else { return false };

        let in_time = batch.created_at + self.config.delivery_timeout() > now;
        in_time
            && batch.attempts < self.config.retries
            && match &mut self.manager {
                Some(manager) => manager.can_retry(id, response.error, response.log_start_offset, batches),
                None => response.error.treatment() != ErrorHandling::Fatal,
            }
    }

    /// Replaces a batch that was too large with smaller ones. This doesn't count as a retry.
    fn split_batch(&mut self, id: BatchId) {
        let batch = self.accumulator.batches.get(id);
        let partition = batch.partition.clone();
        let stamp = batch.stamp();
        self.forget_in_flight(&partition, id);
        let parts = self.accumulator.split(id);

        // The parts reuse the original's sequence numbers, so they take its place in the ordering.
        if let Some(manager) = &mut self.manager {
            manager.untrack(&partition, stamp);
            let stamp = |id: &BatchId| self.accumulator.batches.get(*id).stamp();
            for id in parts.iter() {
                manager.track(&partition, stamp(id), *id);
            }
        }
    }

    /// Handles an acknowledgment. If the batch already failed, the application isn't notified again.
    fn handle_acknowledgment(&mut self, sent: &SentBatch, response: &BatchResponse, ctx: &mut Ctx<'_>) {
        // Even if the batch has expired, its acknowledgment shows which sequence numbers the leader has.
        let batch = self.accumulator.remove(sent.id);
        let stamp = batch.as_ref().map_or(sent.stamp, |batch| batch.stamp());
        if let Some(manager) = &mut self.manager {
            manager.record_acknowledgment(&sent.partition, stamp, sent.records, response.base_offset);
        }

        let Some(batch) = batch else { return };
        let result = Ok((sent.partition.partition, response.base_offset));
        self.report_outcome(|| Outcome {
            topic: sent.partition.topic.clone(),
            records: batch.records().clone(),
            result,
        });

        self.forget_in_flight(&sent.partition, sent.id);
        self.acked += u64::from(sent.records);
        self.remember_acked(batch.records(), ctx.now());

        for sent_at in batch.send_times() {
            let waited = ctx.now().since(sent_at);
            self.slowest_ack = self.slowest_ack.max(waited);
            ctx.measure(Measurement::Acknowledged(waited));
        }

        ctx.fact(Fact::Acknowledged {
            partition: sent.partition.clone(),
            topic_id: sent.topic_id,
            base_offset: response.base_offset,
            records: sent.records,
            acks: self.config.acks,
            crc: sent.crc,
            sequence: (stamp.producer_id, stamp.epoch, stamp.base_sequence),
        });
    }

    /// Fails a batch, unless it has already failed.
    fn fail_batch(
        &mut self,
        id: BatchId,
        error: ErrorCode,
        message: String,
        adjust_sequences: bool,
        ctx: &mut Ctx<'_>,
    ) -> Option<Arc<Batch>> {
        let batch = self.accumulator.remove(id)?;

        // The failure may leave a gap in the sequence numbers, and any open transaction can no longer commit.
        if let Some(manager) = &mut self.manager {
            let before = manager.state();
            manager.handle_failed_batch(&batch, (error, &message), adjust_sequences, &mut self.accumulator.batches);
            self.report_error_transition(before, ctx);
        }

        self.forget_in_flight(&batch.partition, id);
        self.report_failure(&batch, error, message, ctx);
        Some(batch)
    }

    /// Fails every batch (`maybeAbortBatches`).
    pub(super) fn abort_batches(&mut self, error: ErrorCode, ctx: &mut Ctx<'_>) {
        for id in self.accumulator.abort() {
            self.drop_batch(id, error, &error_message(error), ctx);
        }
        self.in_flight.clear();
    }

    /// Fails a batch that has already been dequeued.
    pub(super) fn drop_batch(&mut self, id: BatchId, error: ErrorCode, message: &str, ctx: &mut Ctx<'_>) {
        let batch = self.accumulator.remove(id).expect("a dequeued batch exists");
        self.report_failure(&batch, error, message.to_owned(), ctx);
    }

    fn report_failure(&mut self, batch: &Batch, error: ErrorCode, message: String, ctx: &mut Ctx<'_>) {
        for sent_at in batch.send_times() {
            ctx.measure(Measurement::Stalled(ctx.now().since(sent_at)));
        }

        self.report_outcome(|| failure_outcome(batch, error, &message));
        log_failure(
            &batch.partition.topic,
            batch.record_count(),
            &|| exceptions::producer_exception(error, &message),
            ctx,
        );

        self.last_failure = (batch.records().back().and_then(|record| record.key.clone()), self.acked);
        self.record_send_failure(&batch.partition.topic, batch.record_count(), error, message, ctx);
    }

    fn forget_in_flight(&mut self, partition: &TopicPartition, id: BatchId) {
        if let Some(batches) = self.in_flight.get_mut(partition) {
            batches.retain(|other| *other != id);
            if batches.is_empty() {
                self.in_flight.remove(partition);
            }
        }
    }
}

fn failure_outcome(batch: &Batch, error: ErrorCode, message: &str) -> Outcome {
    let result = Err((error, message.to_owned()));
    Outcome { topic: batch.partition.topic.clone(), records: batch.records().clone(), result }
}

/// Returns the message for an error, using the producer's own wording where Kafka has one.
fn error_message(error: ErrorCode) -> String {
    match error {
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => "The producer is not authorized to do idempotent sends".into(),
        _ => error.message().into(),
    }
}

/// Extracts the leader hint from an error response (KIP-951).
fn leader_hint(sent: &SentBatch, response: &PartitionProduceResponse) -> Option<LeaderHint> {
    let has_hint =
        matches!(ErrorCode(response.error_code), ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::FENCED_LEADER_EPOCH);
    let leader = response.current_leader.leader_id.0;
    let epoch = response.current_leader.leader_epoch;
    (has_hint && leader != -1 && epoch != -1).then(|| LeaderHint {
        topic: sent.partition.topic.clone(),
        partition: sent.partition.partition,
        leader,
        epoch,
    })
}

fn partition_data(partition: &TopicPartition, bytes: Bytes) -> PartitionProduceData {
    PartitionProduceData::default().with_index(partition.partition).with_records(Some(bytes))
}

fn request_body(
    data: RequestData,
    transactional_id: Option<Arc<str>>,
    acks: i16,
    timeout: SimDuration,
) -> impl FnOnce(i16) -> RequestKind {
    move |version| {
        let topic = |((name, id), data): ((Arc<str>, Uuid), Vec<PartitionProduceData>)| {
            let topic = TopicProduceData::default().with_partition_data(data);
            // From v13, Produce identifies topics by ID (KIP-516).
            if version >= 13 {
                topic.with_topic_id(id)
            } else {
                topic.with_name(TopicName(StrBytes::from_string(name.to_string())))
            }
        };

        let request = ProduceRequest::default()
            .with_transactional_id(transactional_id.map(|id| TransactionalId(StrBytes::from_string(id.to_string()))))
            .with_acks(acks)
            .with_timeout_ms(timeout.as_millis() as i32)
            .with_topic_data(data.into_iter().map(topic).collect());
        RequestKind::Produce(request)
    }
}

fn log_invalid_metadata(sent: &SentBatch, response: &BatchResponse, ctx: &mut Ctx<'_>) {
    match response.error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => log!(
            ctx,
            Warn,
            SENDER,
            "Received unknown topic or partition error in produce request on partition {}. The topic-partition may \
             not exist or the user may not have Describe access to it",
            sent.partition
        ),
        error => log!(
            ctx,
            Warn,
            SENDER,
            "Received invalid metadata error in produce request on partition {} due to {}: {} Going to request \
             metadata update now",
            sent.partition,
            Throwable::of(error, None).class(),
            response.logged_message(sent.node).unwrap_or_else(|| error.message().to_value())
        ),
    }
}

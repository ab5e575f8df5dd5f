//! A producer that batches records, sends them to partition leaders, and retries until they're acknowledged or time
//! out.
//!
//! As in Kafka, it has two halves: the application's `send` calls, and the sender. A record takes this path:
//!
//! 1. `send` waits for the topic's metadata and for buffer memory, for up to `max.block.ms` (`sends`).
//! 2. The record joins a batch in its partition's queue (`partitioner`, `accumulator`).
//! 3. The sender drains the ready batches into one Produce request per leader, with at most one batch per partition in
//!    each request (`sender`).
//! 4. The leader acknowledges the batch. After a retriable error, the batch goes back into its queue instead, until it
//!    runs out of `retries` or reaches `delivery.timeout.ms`.
//!
//! A producer that gets no response can't tell whether the leader appended the batch. Idempotence, which is on by
//! default, keeps the retry from duplicating or reordering records (`sequences`).
//!
//! With a `transactional.id`, the producer writes in transactions. `calls` has the application's API, `transactions`
//! and `transaction_manager` have the state, and `txn_sender` sends the requests.

mod accumulator;
mod batch;
mod calls;
mod changes;
mod config;
mod partitioner;
mod sampling;
mod sender;
mod sends;
mod sequences;
mod transaction_manager;
mod transactions;
mod txn_sender;
mod usage;
mod waiting;
mod workload;

pub use accumulator::retry_queue;
pub use calls::TransactionStatus;
pub use changes::ProducerChanges;
pub use config::ProducerConfig;
pub use partitioner::{LoadStats, key_hash};
pub use sends::ProducerRecord;
pub use transaction_manager::{ProducerState, TransactionManager};
pub use transactions::{GroupMetadata, TransactionError, TransactionOffset, TransactionalRequest};
pub use usage::{Produced, producer_memory};
pub use waiting::WaitingWrites;
pub use workload::{Burst, Keys, Workload, sample_workload, set_rate, write_backlog};

use super::avro::Codec;
use super::metadata::{CachedLeaders, RequestedTopics};
use super::network::{NetEvent, NetworkClient, NetworkConfig};
use crate::base::{ConnId, Countdown, Endpoint, SimDuration, SimTime, SortedMap, TopicPartition, Vector, earlier};
use crate::client::ProducerSettings;
use crate::machine::logging::WithLogger;
use crate::machine::logging::loggers::PRODUCER_NETWORK;
use crate::machine::{Ctx, Input};
use crate::wire::records::Record;
use crate::wire::{ErrorCode, ResponseKind};
use accumulator::Accumulator;
use batch::BatchId;
use bytes::Bytes;
use calls::Calls;
use partitioner::RoundRobin;
use std::fmt;
use std::sync::Arc;
use txn_sender::TxnRequestState;
use workload::RunningWorkload;

/// How many acknowledged records [`Producer::recent_keys`] can return.
const RECENT_ACKS: usize = 3;

/// A producer process.
#[derive(Clone, Debug)]
pub struct Producer {
    name: Arc<str>,
    topic: Arc<str>,
    config: Arc<ProducerSettings>,
    running_workload: Option<RunningWorkload>,
    net: NetworkClient<ProducerRequestContext>,
    accumulator: Accumulator,
    /// `None` unless `RoundRobinPartitioner` replaces the built-in partitioner.
    round_robin: Option<RoundRobin>,
    /// `None` without idempotence.
    manager: Option<TransactionManager>,
    txn_request: TxnRequestState,
    /// `None` unless it writes Avro.
    serializer: Option<Box<Codec>>,
    calls: Calls,
    /// Blocked `send` calls, in order.
    blocked_sends: Vector<sends::SendCall>,
    /// Each partition's in-flight batches, in the order they were sent.
    in_flight: SortedMap<TopicPartition, Vector<BatchId>>,
    /// The number of Produce requests that are waiting for a response.
    requests_in_flight: usize,
    /// When the sender next runs, unless something wakes it sooner.
    sender_wakeup_at: Option<SimTime>,
    accepted: u64,
    /// The total size of the accepted records' values.
    accepted_bytes: u64,
    acked: u64,
    /// The keys of the last few acknowledged records, oldest first, and when each acknowledgment arrived.
    recently_acked: Vec<(Option<Bytes>, SimTime)>,
    /// The longest that a record has waited for its acknowledgment.
    slowest_ack: SimDuration,
    failed: u64,
    last_error: Option<String>,
    /// The setting whose limit last made a record fail.
    exceeded_limit: Option<&'static str>,
    /// The key of the last record that failed, and the value of `acked` at that time.
    last_failure: (Option<Bytes>, u64),
    /// The send results, if the application wants them.
    outcomes: Option<Vec<Outcome>>,
    closing: bool,
    /// The process has exited.
    ended: bool,
}

/// Returns the key of the last record that failed, and how many records have been acknowledged since.
pub fn last_failure(producer: &Producer) -> (Option<&Bytes>, u64) {
    let (key, acked) = &producer.last_failure;
    (key.as_ref(), producer.acked - acked)
}

/// The result of sending some records.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub topic: Arc<str>,
    pub records: Vector<Record>,
    /// The partition and the first record's offset (-1 with `acks=0`), or the reason for the failure.
    pub result: Result<(i32, i64), (ErrorCode, String)>,
}

/// The context for handling a request's response.
#[derive(Clone, Debug)]
enum ProducerRequestContext {
    Produce(Vec<sender::SentBatch>),
    Transactional(TransactionalRequest),
}

/// The reason `send` rejected a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SendError(pub String);

impl fmt::Display for SendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for SendError {}

/// The batch counts for one partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionQueue {
    pub queued: usize,
    pub in_flight: usize,
}

impl ProducerSettings {
    /// Creates a producer that hasn't started yet.
    pub fn into_producer(
        self,
        name: &str,
        topic: &str,
        workload: Option<Workload>,
        bootstrap: Vec<Endpoint>,
    ) -> Producer {
        Producer::with_settings(name, topic, self, workload, bootstrap)
    }
}

impl Producer {
    /// Creates a producer that hasn't started yet.
    pub fn new(
        name: &str,
        topic: &str,
        config: ProducerConfig,
        workload: Option<Workload>,
        bootstrap: Vec<Endpoint>,
    ) -> Self {
        Self::with_settings(name, topic, config.into(), workload, bootstrap)
    }

    fn with_settings(
        name: &str,
        topic: &str,
        config: ProducerSettings,
        workload: Option<Workload>,
        bootstrap: Vec<Endpoint>,
    ) -> Self {
        let config = Arc::new(config);
        let network = NetworkConfig {
            max_in_flight: config.max_in_flight,
            metadata_max_idle: Some(config.metadata_max_idle),
            ..config.common.network(name, bootstrap)
        };

        Self {
            name: name.into(),
            topic: topic.into(),
            running_workload: workload.map(RunningWorkload::new),
            net: NetworkClient::new(network, RequestedTopics::default()).with_logger(PRODUCER_NETWORK),
            accumulator: Accumulator::new(config.clone()),
            round_robin: config.round_robin_partitioner.then(RoundRobin::default),
            manager: config
                .is_idempotent()
                .then(|| TransactionManager::new(config.transactional_id.as_deref(), config.transaction_timeout_ms)),
            txn_request: TxnRequestState::default(),
            serializer: Codec::from_config(&config.common.avro),
            calls: Calls::default(),
            blocked_sends: Vector::new(),
            in_flight: SortedMap::new(),
            requests_in_flight: 0,
            sender_wakeup_at: None,
            accepted: 0,
            accepted_bytes: 0,
            acked: 0,
            recently_acked: Vec::new(),
            slowest_ack: SimDuration::ZERO,
            failed: 0,
            last_error: None,
            exceeded_limit: None,
            last_failure: (None, 0),
            outcomes: None,
            closing: false,
            ended: false,
            config,
        }
    }

    /// Makes the producer collect results for [`Producer::take_outcomes`].
    pub fn reporting(self) -> Self {
        Self { outcomes: Some(Vec::new()), ..self }
    }

    /// Returns the results since the last call.
    pub fn take_outcomes(&mut self) -> Vec<Outcome> {
        self.outcomes.as_mut().map(std::mem::take).unwrap_or_default()
    }

    fn report_outcome(&mut self, outcome: impl FnOnce() -> Outcome) {
        if let Some(outcomes) = &mut self.outcomes {
            outcomes.push(outcome());
        }
    }

    /// Returns whether it has closed and exited.
    pub fn has_ended(&self) -> bool {
        self.ended
    }

    /// Returns the producer's name, which is also its default `client.id`.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn topic(&self) -> &str {
        &self.topic
    }

    pub fn config(&self) -> &ProducerConfig {
        &self.config
    }

    pub fn workload(&self) -> Option<&Workload> {
        self.running_workload.as_ref().map(|work| &work.workload)
    }

    /// Returns the number of records acknowledged or, with `acks=0`, sent.
    pub fn acked(&self) -> u64 {
        self.acked
    }

    /// Returns the longest that a record has waited for its acknowledgment, measured from its `send` call.
    pub fn slowest_ack(&self) -> SimDuration {
        self.slowest_ack
    }

    /// Returns the number of records that failed.
    pub fn failed(&self) -> u64 {
        self.failed
    }

    /// Returns the number of records that are blocked, batched, or in flight.
    pub fn pending(&self) -> u64 {
        self.accepted - self.acked - self.failed
    }

    /// Returns the oldest unacknowledged batch's partition, and the countdown from its creation to
    /// `delivery.timeout.ms`.
    pub fn oldest_batch(&self) -> Option<(&TopicPartition, Countdown)> {
        let batch = self.accumulator.batches.oldest()?;
        let since = batch.created_at;
        let timeout = self.config.delivery_timeout();
        Some((&batch.partition, Countdown { since, until: since + timeout }))
    }

    /// Returns the number of `send` calls that are waiting for metadata or memory.
    pub fn blocked(&self) -> usize {
        self.blocked_sends.len()
    }

    /// Returns the transaction manager, or `None` without idempotence.
    pub fn transaction_manager(&self) -> Option<&TransactionManager> {
        self.manager.as_ref()
    }

    /// Returns the idempotent producer's ID, once it has one.
    pub fn producer_id(&self) -> Option<i64> {
        self.manager.as_ref().filter(|manager| manager.has_producer_id()).map(TransactionManager::producer_id)
    }

    /// Returns the idempotent producer's epoch, once it has an ID.
    pub fn epoch(&self) -> Option<i16> {
        self.manager.as_ref().filter(|manager| manager.has_producer_id()).map(TransactionManager::epoch)
    }

    /// Returns the free bytes of `buffer.memory`.
    pub fn buffer_available_bytes(&self) -> u64 {
        self.accumulator.available_memory()
    }

    /// Returns the number of batches in flight.
    pub fn in_flight(&self) -> usize {
        self.in_flight.values().map(Vector::len).sum()
    }

    /// Returns the batch counts for each partition that it has sent to or queued for.
    pub fn queues(&self) -> SortedMap<TopicPartition, PartitionQueue> {
        let mut queues: SortedMap<TopicPartition, PartitionQueue> = SortedMap::new();
        for (partition, queued) in self.accumulator.queues() {
            queues.entry(partition).or_default().queued = queued;
        }
        for (partition, batches) in &self.in_flight {
            queues.entry(partition.clone()).or_default().in_flight = batches.len();
        }
        queues
    }

    pub fn cached_leaders(&self) -> CachedLeaders<'_> {
        CachedLeaders(self.net.metadata())
    }

    /// Returns the keys of the unacknowledged records, newest first, followed by the keys of the last three
    /// acknowledged records with the time of each acknowledgment. With `acks=0`, no record is ever acknowledged.
    pub fn recent_keys(&self) -> impl Iterator<Item = (Option<&Bytes>, Option<SimTime>)> {
        let blocked = self.blocked_sends.iter().rev().map(sends::SendCall::record);
        let batched = self.accumulator.batches.newest_first().flat_map(|batch| batch.records().iter().rev());
        let acked = self.recently_acked.iter().rev().map(|(key, at)| (key.as_ref(), Some(*at)));
        blocked.chain(batched).map(|record| (record.key.as_ref(), None)).chain(acked)
    }

    fn remember_acked(&mut self, records: &Vector<Record>, now: SimTime) {
        if self.config.acks != 0 {
            let last = records.iter().rev().take(RECENT_ACKS).rev();
            self.recently_acked.extend(last.map(|record| (record.key.clone(), now)));
            self.recently_acked.drain(..self.recently_acked.len().saturating_sub(RECENT_ACKS));
        }
    }

    /// Returns the topics in its metadata cache.
    pub fn known_topics(&self) -> impl Iterator<Item = &str> {
        self.net.metadata().topic_names().map(|(name, _)| &**name)
    }

    /// Returns Kafka's message for the last failure.
    pub fn last_error(&self) -> Option<&str> {
        self.last_error.as_deref()
    }

    /// Returns whether a connection belongs to this producer.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn) || self.serializer.as_ref().is_some_and(|serializer| serializer.owns(conn))
    }

    /// Handles one input, such as a response or a timer, and then does all the work that has become possible.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if let (Input::Started, Some(workload)) = (&input, &mut self.running_workload) {
            workload.start(ctx.now());
        }

        if self.serializer.as_mut().is_some_and(|serializer| serializer.handle(&input, ctx)) {
            return self.run_until_blocked(true, ctx);
        }

        // A timer may be meant for the application alone. Any other input or network event wakes the sender.
        let woken = matches!(input, Input::Woken);
        let mut wake = !woken || self.net.is_throttled() || self.sender_wakeup_at.is_some_and(|at| at <= ctx.now());
        for event in self.net.handle(input, ctx) {
            wake = true;
            self.handle_event(event, ctx);
        }

        self.run_until_blocked(wake, ctx);
    }

    fn handle_event(&mut self, event: NetEvent<ProducerRequestContext>, ctx: &mut Ctx<'_>) {
        match event {
            NetEvent::Metadata => {}
            NetEvent::LoginFailed(failure) => self.handle_login_failure(&failure, ctx),
            NetEvent::Response(context, response) => match (context, &response.body) {
                (ProducerRequestContext::Produce(sent), ResponseKind::Produce(body)) => {
                    self.handle_produce_response(&sent, body, ctx)
                }
                (ProducerRequestContext::Transactional(request), body) => {
                    self.handle_transactional_response(request, body, ctx)
                }
                (_, other) => panic!("expected a response that matches the request, found {other:?}"),
            },
            NetEvent::Failed(ProducerRequestContext::Produce(sent), error) => {
                self.handle_produce_failure(&sent, error, ctx)
            }
            NetEvent::Failed(ProducerRequestContext::Transactional(request), _) => {
                self.handle_transactional_disconnect(request)
            }
        }
    }

    /// Runs the application, and runs the sender if it has work to do.
    fn run_until_blocked(&mut self, mut wake: bool, ctx: &mut Ctx<'_>) {
        let before = Produced::by(self);
        loop {
            wake |= self.retry_blocked_sends(ctx);
            wake |= self.run_queued_calls(ctx);
            wake |= self.run_workload(before, ctx);
            if !std::mem::take(&mut wake) {
                break;
            }

            let available = self.accumulator.available_memory();
            for event in self.net.unblock(ctx) {
                self.handle_event(event, ctx);
            }
            self.run_sender(ctx);

            // Failed batches may have freed memory for blocked sends.
            wake = !self.blocked_sends.is_empty() && self.accumulator.available_memory() > available
                || self.has_call_result();
        }
        self.net.poll(ctx);

        // A graceful close waits until there is nothing left to send and every Produce request has completed.
        if self.closing
            && self.blocked_sends.is_empty()
            && self.requests_in_flight == 0
            && !self.accumulator.has_undrained()
            && !self.abort_before_close(ctx)
        {
            self.net.close(ctx);
            self.ended = true;
            ctx.exit();
        }
    }

    /// Returns when it next needs to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let can_generate = !self.closing && !self.is_application_blocked() && self.can_write();
        let workload = self.running_workload.as_ref().filter(|_| can_generate);
        let deadline = earlier(self.net.next_deadline(), workload.and_then(RunningWorkload::next_at));
        let application = earlier(self.sends_deadline(), self.calls_deadline());
        earlier(earlier(deadline, application), self.sender_wakeup_at)
    }

    /// Sends all batches immediately, full or not.
    pub fn flush(&mut self, ctx: &mut Ctx<'_>) {
        self.accumulator.flush();
        self.run_until_blocked(true, ctx);
    }

    /// Closes the connections immediately, abandoning any pending records (`close(Duration.ZERO)`).
    pub fn close_now(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
        self.closing = true;
        self.ended = true;
    }

    /// Sends the pending records and then exits.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.closing = true;
        self.run_until_blocked(true, ctx);
    }
}

//! A consumer that behaves like Kafka's Java consumers (`ClassicKafkaConsumer`, `AsyncKafkaConsumer`).
//!
//! It reads the partitions that its group assigns, manually assigned partitions, or every partition of a topic. For
//! each one, it keeps a *position*: the offset of the next record to return. The position only exists in the consumer's
//! memory, so the partition's next owner starts from the group's *committed offset* instead.
//!
//! Start reading at `Consumer::poll`, which takes these steps:
//!
//! 1. Join the group, or continue a rebalance (`membership`).
//! 2. Commit the positions, if an auto-commit is due (`commits`).
//! 3. Give each partition a valid position. A new partition starts at the committed offset (`commits`) or follows
//!    `auto.offset.reset` (`resets`). After a leader change, the position is validated (`validation`, KIP-320).
//! 4. Return buffered records, and fetch more from the leaders or the nearest replicas (`fetcher`).
//!
//! A member of a share group acquires and acknowledges records instead (`share`).
//!
//! Everything except heartbeats happens inside `poll`, which the application (`application`) calls once it has
//! processed its records. A simulated application polls in an endless loop, so `poll` is modeled as a state rather than
//! a duration: anything that arrives while the application is in that state is handled immediately.

mod aborted_transactions;
mod application;
mod changes;
mod classic_member;
mod closing;
mod commit_failure;
mod commits;
mod config;
mod consumer_member;
mod coordinator;
mod failures;
mod fetcher;
mod group_heartbeat;
mod heartbeat;
mod in_transaction;
mod joining;
mod logging;
mod low_level;
mod membership;
mod resets;
mod sequence;
mod share;
mod subscription;
mod unsent;
mod validation;
mod waiting;
mod worker_thread;

pub use application::{
    ApplicationConfig, Call, Commits, ConsumerRecord, OnClose, PlannedCrash, SeekTo, TimestampType, timestamp_types,
};
pub use changes::{ConsumerChanges, set_work};
pub use config::{ConsumerConfig, GroupProtocol, OffsetReset};
pub use failures::{OnFailure, last_exception};
pub use fetcher::{consumer_memory, has_paused_all};
pub use low_level::RebalanceStep;
pub use share::ShareConfig;
pub use subscription::{Reads, compile_pattern};
pub use waiting::WaitingReads;

use super::avro::Codec;
use super::metadata::{CachedLeaders, RequestedTopics};
use super::network::{NetEvent, NetworkClient, NetworkConfig};
use super::request_fields::topic_name;
use super::{earlier, process};
use crate::base::{ConnId, Countdown, Endpoint, OrdMap, SimTime, SortedMap, SortedSet, TopicPartition, Vector};
use crate::client::admin::Throwable;
use crate::client::{ConsumerSettings, exceptions};
use crate::machine::logging::WithLogger;
use crate::machine::logging::loggers::CONSUMER_NETWORK;
use crate::machine::{Ctx, Input};
use crate::network::{FetchSession, NodeId};
use crate::wire::{ErrorCode, ErrorHandling, MAX_STRING_BYTES, Response, ResponseKind};
use application::Application;
use classic_member::Generation;
use commits::{CommitKind, Offsets};
use fetcher::NodeFetchState;
use membership::Membership;
use std::collections::VecDeque;
use std::sync::Arc;
use subscription::{Position, Subscription};
use unsent::UnsentRequest;
use uuid::Uuid;
use validation::PositionToValidate;

/// Where to fetch a partition from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FetchFrom {
    offset: i64,
    leader_epoch: i32,
    /// Distinguishes a recreated topic. It's nil while the topic is missing from the metadata.
    topic_id: Uuid,
}

/// The most rounds that can run at one instant without delivering a record. A consumer that exceeds this is stuck in a
/// loop.
const MAX_IDLE_ROUNDS: u32 = 1_000;

/// A consumer process.
#[derive(Clone, Debug)]
pub struct Consumer {
    name: Arc<str>,
    config: ConsumerSettings,
    /// What it was told to read at startup.
    reads: Reads,
    net: NetworkClient<ConsumerRequestContext>,
    subscription: Subscription,
    node_fetch_states: SortedMap<i32, NodeFetchState>,
    fetch_plan: fetcher::FetchPlan,
    /// Requests that are waiting for a connection.
    unsent: Vec<(NodeId, UnsentRequest)>,
    fetch_sessions: SortedMap<i32, FetchSession<TopicPartition, FetchFrom>>,
    membership: Option<Membership>,
    commits: commits::CommitState,
    share: share::Share,
    application: Application,
    failures: failures::Failures,
    /// `None` unless it reads Avro.
    deserializer: Option<Box<Codec>>,
    custom_assignor: Option<low_level::CustomAssignor>,
    /// Whether the last `commitSync` succeeded. Cleared when the application takes the result.
    commit_outcome: Option<bool>,
    /// The records that the application has read, if it reads their contents.
    collector: Option<application::RecordCollector>,
    /// Responses that won't be read until the next poll.
    unread_responses: VecDeque<(ConsumerRequestContext, Arc<Response>)>,
    delivered: u64,
    sequence: sequence::Sequence,
    closing: Option<closing::Closing>,
    /// The number of requests to leave the group that are in flight.
    leaves_in_flight: u32,
    /// `poll` threw an exception, so the application will close the consumer.
    has_failed: bool,
    /// The last exception that the application saw.
    last_error: Option<Throwable>,
    has_exited: bool,
    /// The state has changed, so `drive` should run another round at this instant.
    needs_another_round: bool,
    wake_at: Option<SimTime>,
}

/// The context for handling a request's response.
#[derive(Clone, Debug)]
enum ConsumerRequestContext {
    ListOffsets {
        partitions: SortedMap<TopicPartition, i32>,
        reset: OffsetReset,
    },
    /// OffsetForLeaderEpoch.
    Validation {
        positions: SortedMap<TopicPartition, PositionToValidate>,
    },
    Fetch {
        node: i32,
        partitions: OrdMap<TopicPartition, FetchFrom>,
    },
    CloseSession,
    FindCoordinator,
    Join {
        generation: Generation,
    },
    Sync {
        generation: Generation,
    },
    Heartbeat {
        generation: Generation,
    },
    /// ConsumerGroupHeartbeat or ShareGroupHeartbeat.
    GroupHeartbeat,
    /// ShareFetch or ShareAcknowledge, in the share session with this index.
    Share {
        session: usize,
    },
    Leave,
    Commit {
        kind: CommitKind,
        generation: Generation,
        offsets: Offsets,
    },
    OffsetFetch {
        partitions: SortedSet<TopicPartition>,
    },
}

impl ConsumerSettings {
    /// Returns the configs that a consumer runs with.
    pub fn of(consumer: &Consumer) -> &Self {
        &consumer.config
    }

    /// Creates a consumer that hasn't started yet.
    pub fn into_consumer(self, name: &str, reads: Reads, bootstrap: Vec<Endpoint>) -> Consumer {
        Consumer::with_settings(name, reads, self, bootstrap)
    }
}

impl Consumer {
    /// Creates a consumer that hasn't started yet.
    pub fn new(name: &str, reads: Reads, config: ConsumerConfig, bootstrap: Vec<Endpoint>) -> Self {
        Self::with_settings(name, reads, config.into(), bootstrap)
    }

    fn with_settings(name: &str, reads: Reads, config: ConsumerSettings, bootstrap: Vec<Endpoint>) -> Self {
        let failures = failures::Failures::new(name, &config, &bootstrap);

        let network = NetworkConfig {
            max_in_flight: 100,
            allow_auto_topic_creation: config.allow_auto_create_topics,
            ..config.common.network(name, bootstrap)
        };
        let subscription = Subscription::new(reads.clone());
        let mut net = NetworkClient::new(network, RequestedTopics::new()).with_logger(CONSUMER_NETWORK);
        net.metadata_mut().set_wanted_topics(subscription.topics.clone(), subscription.is_pattern());

        Self {
            name: name.into(),
            reads,
            net,
            subscription,
            node_fetch_states: SortedMap::new(),
            fetch_plan: fetcher::FetchPlan::default(),
            unsent: Vec::new(),
            fetch_sessions: SortedMap::new(),
            membership: Membership::new(&config),
            commits: commits::CommitState::default(),
            share: share::Share::default(),
            application: Application::new(&config.application),
            failures,
            custom_assignor: None,
            commit_outcome: None,
            deserializer: Codec::from_config(&config.common.avro),
            collector: None,
            unread_responses: VecDeque::new(),
            delivered: 0,
            sequence: sequence::Sequence::default(),
            closing: None,
            leaves_in_flight: 0,
            has_failed: false,
            last_error: None,
            has_exited: false,
            needs_another_round: false,
            wake_at: None,
            config,
        }
    }

    /// Returns the consumer's name, which is also its default `client.id`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether `isolation.level` is `read_committed`.
    pub fn reads_committed(&self) -> bool {
        self.config.read_committed
    }

    /// Returns what it was told to read at startup.
    pub fn reads(&self) -> &Reads {
        &self.reads
    }

    /// Returns the topics that it's assigned or subscribed to.
    pub fn topics(&self) -> impl Iterator<Item = &Arc<str>> {
        self.subscription.topics.iter()
    }

    /// Returns whether it reads every partition of a topic without a group.
    pub fn reads_without_group(&self, topic: &str) -> bool {
        matches!(self.subscription.reads, Some(Reads::All(_))) && self.subscription.topics.contains(topic)
    }

    pub fn config(&self) -> &ConsumerConfig {
        &self.config
    }

    pub fn group(&self) -> Option<&str> {
        self.membership.as_ref().map(|member| &*member.group)
    }

    /// Returns its member ID and its generation or epoch, if it has joined.
    pub fn membership(&self) -> Option<(&str, i32)> {
        let member = self.membership.as_ref()?;
        let generation = member.generation().id;
        (generation >= 0).then_some((member.member_id(), generation))
    }

    /// Returns the countdown to `max.poll.interval.ms` if the application won't finish its records in time. The member
    /// leaves the group when the countdown ends.
    pub fn poll_timeout_countdown(&self) -> Option<Countdown> {
        let since = self.member_enforcing_timeouts()?.polled_at;
        let until = since + self.config.max_poll_interval;
        let done_at = self.application.done_at(self.config.application.work)?;
        (done_at > until && self.config.share.renew.is_none()).then_some(Countdown { since, until })
    }

    /// Returns whether its group is rebalancing, as far as it knows.
    pub fn is_rebalancing(&self) -> bool {
        self.membership.as_ref().is_some_and(Membership::is_rebalancing)
    }

    /// Returns whether it has joined its group, finished rebalancing, and found its position in every partition.
    pub fn is_settled(&self, now: SimTime) -> bool {
        let is_member = self.membership().is_some() && !self.is_rebalancing();
        is_member
            && self.application.listener_until <= now
            && (self.is_share() || self.subscription.has_all_positions())
    }

    /// Returns the number of records that its polls have returned.
    pub fn delivered(&self) -> u64 {
        self.delivered
    }

    /// Returns the values of the polled records in order, with `None` for a tombstone. Returns `None` once there are
    /// too many to keep.
    pub fn sequence(&self) -> Option<&Vector<Option<Arc<str>>>> {
        self.sequence.values()
    }

    /// Returns the number of records that the application has processed.
    pub fn processed(&self) -> u64 {
        self.application.processed_count()
    }

    /// Returns the number of polled records that the application has yet to process.
    pub fn backlog(&self) -> usize {
        self.application.backlog()
    }

    /// Returns the number of records queued for the worker thread, including the one in progress.
    pub fn queued(&self) -> usize {
        self.application.worker.queue.len()
    }

    pub fn cached_leaders(&self) -> CachedLeaders<'_> {
        CachedLeaders(self.net.metadata())
    }

    /// Returns the topics in its metadata cache.
    pub fn known_topics(&self) -> impl Iterator<Item = &str> {
        self.net.metadata().topic_names().map(|(name, _)| &**name)
    }

    /// Returns the message of the last exception that the application saw.
    pub fn last_error(&self) -> Option<&str> {
        self.last_error.as_ref().map(Throwable::message)
    }

    pub fn assigned(&self) -> Vec<TopicPartition> {
        self.subscription.assigned().into_iter().collect()
    }

    /// Returns whether it rejoined as a static leader and kept the group's assignment. It assumes that the assignment
    /// covers the current metadata, so partitions added in the meantime have no consumer until the next rebalance. Real
    /// Kafka does the same.
    pub fn has_skipped_assignment(&self) -> bool {
        let member = self.membership.as_ref().and_then(Membership::classic);
        member.is_some_and(|member| member.has_skipped_assignment)
    }

    /// Returns the offset of the next record that `poll` will return from each partition.
    pub fn positions(&self) -> Vec<(TopicPartition, i64)> {
        self.subscription.iter().filter_map(|(tp, position)| Some((tp.clone(), position.offset?))).collect()
    }

    /// Returns the latest leader epoch that it has seen for a partition.
    pub fn leader_epoch(&self, tp: &TopicPartition) -> Option<i32> {
        self.net.metadata().leader_epoch(&tp.topic, tp.partition)
    }

    /// Returns whether a connection belongs to this consumer.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
            || self.deserializer.as_ref().is_some_and(|deserializer| deserializer.owns(conn))
            || self.failures.producer.as_ref().is_some_and(|producer| producer.owns(conn))
    }

    /// Handles one input, such as a response or a timer, and then does all the work that has become possible.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            self.commits.next_auto_commit_at = self.next_auto_commit(ctx.now());
            self.generate_member_id(ctx);
            if self.subscription.topics.iter().any(|topic| topic.len() > MAX_STRING_BYTES) {
                self.throw(Throwable::new(exceptions::RUNTIME, "'name' field is too long to be serialized"), ctx);
            }
        }

        // The producer that forwards failed records and the Avro deserializer have their own connections.
        if let Some(producer) = &mut self.failures.producer {
            let is_for_producer = match &input {
                Input::Connected(conn) | Input::Disconnected(conn) | Input::Received(conn, _) => producer.owns(*conn),
                _ => false,
            };
            process::route_input(&mut [&mut **producer], &input, ctx);
            if is_for_producer {
                return self.drive(ctx);
            }
        }
        if self.deserializer.as_mut().is_some_and(|deserializer| deserializer.handle(&input, ctx)) {
            return self.drive(ctx);
        }

        for event in self.net.handle(input, ctx) {
            match event {
                NetEvent::Metadata => self.on_metadata_update(ctx),
                NetEvent::LoginFailed(failure) => self.throw(Throwable::of(failure.error, Some(&failure.message)), ctx),
                // Without a heartbeat thread, nothing reads responses while the application is busy.
                NetEvent::Response(context @ ConsumerRequestContext::Join { .. }, response)
                    if !self.application.is_polling()
                        && !self.reads_responses_in_background()
                        && !self.is_closing() =>
                {
                    self.unread_responses.push_back((context, response));
                }
                NetEvent::Response(context, response) => self.handle_response(context, &response.body, ctx),
                NetEvent::Failed(context, error) => self.handle_request_failure(context, error, ctx),
            }
        }

        self.drive(ctx);
    }

    fn on_metadata_update(&mut self, ctx: &mut Ctx<'_>) {
        let topics = self.subscription.topics.clone();
        let is_invalid =
            |topic: &&Arc<str>| self.net.metadata().error(topic) == Some(ErrorCode::INVALID_TOPIC_EXCEPTION);
        if let Some(topic) = topics.iter().find(is_invalid) {
            return self.throw(
                Throwable::of(ErrorCode::INVALID_TOPIC_EXCEPTION, Some(&format!("Invalid topics: [{topic}]"))),
                ctx,
            );
        }

        let error = |topic: &&Arc<str>| self.net.metadata().error(topic);
        let is_denied = |topic: &&Arc<str>| error(topic) == Some(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        let denied: Vec<&str> = topics.iter().filter(is_denied).map(|topic| &**topic).collect();
        if !denied.is_empty() {
            return self.throw(exceptions::topic_authorization_exception(&denied.join(", ")), ctx);
        }

        // A pattern may match different topics now.
        self.subscription.update_from_metadata(self.net.metadata(), &self.config);
        if topics != self.subscription.topics {
            self.update_metadata_topics();
        }

        // A group leader may be waiting for this metadata to assign partitions, or may find its assignment outdated.
        self.perform_assignment(ctx);
        self.check_metadata_changed();

        self.update_position_leaders();
    }

    fn handle_response(&mut self, context: ConsumerRequestContext, body: &ResponseKind, ctx: &mut Ctx<'_>) {
        match (context, body) {
            (ConsumerRequestContext::ListOffsets { partitions, reset }, ResponseKind::ListOffsets(body)) => {
                self.handle_list_offsets_response(&partitions, reset, body, ctx);
            }
            (ConsumerRequestContext::Fetch { node, partitions }, ResponseKind::Fetch(body)) => {
                self.handle_fetch_response(node, &partitions, body, ctx)
            }
            (ConsumerRequestContext::Validation { positions }, ResponseKind::OffsetForLeaderEpoch(body)) => {
                self.handle_validation_response(&positions, body, ctx);
            }
            (ConsumerRequestContext::CloseSession, _) => self.on_fetch_session_closed(),
            (ConsumerRequestContext::FindCoordinator, ResponseKind::FindCoordinator(body)) => {
                self.handle_find_coordinator_response(body, ctx)
            }
            (ConsumerRequestContext::Join { generation }, ResponseKind::JoinGroup(body)) => {
                self.handle_join_response(&generation, body, ctx)
            }
            (ConsumerRequestContext::Sync { generation }, ResponseKind::SyncGroup(body)) => {
                self.handle_sync_response(&generation, body, ctx)
            }
            (ConsumerRequestContext::Heartbeat { generation }, ResponseKind::Heartbeat(body)) => {
                self.handle_heartbeat_response(&generation, body, ctx);
            }
            (ConsumerRequestContext::GroupHeartbeat, ResponseKind::ConsumerGroupHeartbeat(body)) => {
                self.handle_group_heartbeat_response(body, ctx);
            }
            (ConsumerRequestContext::GroupHeartbeat, ResponseKind::ShareGroupHeartbeat(body)) => {
                self.handle_share_heartbeat_response(body, ctx);
            }
            (
                ConsumerRequestContext::Share { session },
                ResponseKind::ShareFetch(body) | ResponseKind::ShareAcknowledge(body),
            ) => self.handle_share_response(session, body, ctx),
            (ConsumerRequestContext::Leave, _) => self.leaves_in_flight = self.leaves_in_flight.saturating_sub(1),
            (ConsumerRequestContext::Commit { kind, generation, offsets }, ResponseKind::OffsetCommit(body)) => {
                self.handle_commit_response((kind, &generation, &offsets), body, ctx);
            }
            (ConsumerRequestContext::OffsetFetch { partitions }, ResponseKind::OffsetFetch(body)) => {
                self.handle_offset_fetch_response(&partitions, body, ctx)
            }
            (_, other) => panic!("expected a response that matches the request, found {other:?}"),
        }
    }

    fn handle_request_failure(&mut self, context: ConsumerRequestContext, error: ErrorCode, ctx: &mut Ctx<'_>) {
        // A timeout closes the connection. Unlike the producer, the Java consumer only sees the disconnect.
        let error = if error == ErrorCode::REQUEST_TIMED_OUT { ErrorCode::NETWORK_EXCEPTION } else { error };

        match context {
            ConsumerRequestContext::ListOffsets { partitions, .. } => {
                for tp in partitions.keys() {
                    self.retry_position_request(tp, error, ctx);
                }
            }
            ConsumerRequestContext::Validation { positions } => {
                for tp in positions.keys() {
                    self.retry_position_request(tp, error, ctx);
                }
            }
            ConsumerRequestContext::Fetch { node, partitions } => self.handle_fetch_failure(node, &partitions),
            ConsumerRequestContext::CloseSession => self.on_fetch_session_closed(),
            ConsumerRequestContext::FindCoordinator => self.handle_find_coordinator_failure(error, ctx),
            // There's no need to mark the coordinator unknown here, because the failed connection already reveals that.
            ConsumerRequestContext::Join { .. } | ConsumerRequestContext::Sync { .. } => {
                self.handle_join_request_failure(error)
            }
            ConsumerRequestContext::Heartbeat { .. } => self.on_heartbeat_failure(ctx),
            ConsumerRequestContext::GroupHeartbeat => self.handle_group_heartbeat_disconnect(ctx),
            ConsumerRequestContext::Share { session } => self.handle_share_request_failure(session, error, ctx),
            ConsumerRequestContext::Leave => self.leaves_in_flight = self.leaves_in_flight.saturating_sub(1),
            ConsumerRequestContext::Commit { kind, offsets, .. } => {
                self.handle_commit_request_failure(kind, &offsets, error, ctx)
            }
            ConsumerRequestContext::OffsetFetch { .. } => self.handle_offset_fetch_failure(ctx),
        }
    }

    /// Retries a failed lookup or validation after `retry.backoff.ms`.
    fn retry_position_request(&mut self, tp: &TopicPartition, error: ErrorCode, ctx: &mut Ctx<'_>) {
        let Some(position) = self.subscription.get_mut(tp) else { return };
        position.is_request_in_flight = false;
        if error.treatment() == ErrorHandling::Fatal {
            return self.fail_partition(tp, error, ctx);
        }

        position.not_before = ctx.now() + self.config.common.retry_backoff;
        self.net.metadata_mut().request_refresh();
    }

    /// Stops fetching a partition after a non-retriable error.
    fn fail_partition(&mut self, tp: &TopicPartition, error: ErrorCode, ctx: &mut Ctx<'_>) {
        if let Some(position) = self.subscription.get_mut(tp) {
            position.has_failed = true;
        }

        match error {
            ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                self.throw(exceptions::topic_authorization_exception(&tp.topic), ctx);
            }
            _ => self
                .throw_for_partition(Throwable::of(error, Some(&format!("{tp}: {error}: {}", error.message()))), ctx),
        }
    }

    /// Returns when it next needs to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        if self.has_exited {
            return None;
        }
        let registry_deadline = self.deserializer.as_ref().and_then(|deserializer| deserializer.deadline());
        let producer_deadline = self.failures.producer.as_ref().and_then(|producer| producer.next_deadline());
        earlier(earlier(self.net.next_deadline(), self.wake_at), earlier(registry_deadline, producer_deadline))
    }

    /// Schedules a wakeup no later than `at`.
    fn wake(&mut self, at: SimTime) {
        self.wake_at = earlier(self.wake_at, Some(at));
    }

    /// Returns whether a node can take a request now. If it's in a backoff, schedules a wakeup for when that ends.
    fn ensure_node_ready(&mut self, node: NodeId, ctx: &mut Ctx<'_>) -> bool {
        let ready = self.net.ready(node, ctx);
        if !ready && let Some(at) = self.net.retry_at(node) {
            self.wake(at);
        }
        ready
    }

    /// Runs rounds until there is nothing more to do at this instant.
    fn drive(&mut self, ctx: &mut Ctx<'_>) {
        let mut idle_rounds = 0;
        loop {
            assert!(idle_rounds < MAX_IDLE_ROUNDS, "consumer {} is stuck in a loop at {}", self.name, ctx.now());
            if self.has_exited {
                return;
            }

            // Each round sets these again for whatever it's still waiting for.
            self.needs_another_round = false;
            self.wake_at = None;
            let delivered = self.delivered;
            self.run_round(ctx);

            // With a small `max.poll.records` and no processing time, an application can legitimately poll thousands of
            // times in one instant.
            idle_rounds = if self.delivered == delivered { idle_rounds + 1 } else { 0 };
            if !self.needs_another_round {
                break;
            }
        }

        if !self.has_exited {
            self.net.poll(ctx);
        }
    }

    /// Runs one iteration of both threads.
    fn run_round(&mut self, ctx: &mut Ctx<'_>) {
        if self.has_failed && self.closing.is_none() {
            self.start_closing(ctx);
        }
        if self.closing.is_some() {
            return self.continue_closing(ctx);
        }

        // Heartbeats continue while the application is busy, but only polling resets the `max.poll.interval.ms` timer.
        if let Some(member) = self.membership.as_mut().filter(|_| self.application.is_polling()) {
            member.polled_at = ctx.now();
        }
        self.drive_heartbeats(ctx);

        if self.application.is_polling() || self.reads_responses_in_background() {
            self.send_unsent(ctx);
        }
        if self.is_share() {
            self.drive_share_commit(ctx);
        } else if self.membership.is_some() {
            self.drive_commits(ctx);
        }

        if self.run_application(ctx) {
            self.poll(ctx);
        }
    }

    /// Does the application thread's work inside `poll`.
    fn poll(&mut self, ctx: &mut Ctx<'_>) {
        // This also counts a poll that returns buffered records immediately.
        if let Some(member) = &mut self.membership {
            member.polled_at = ctx.now();
        }

        while let Some((context, response)) = self.unread_responses.pop_front() {
            self.handle_response(context, &response.body, ctx);
        }

        let is_member = self.rebalance(ctx);
        if self.is_closing() {
            self.needs_another_round = true;
            return;
        }
        if self.is_share() {
            return self.poll_share(ctx);
        }

        // The rebalance listener and a custom assignor run on the application thread, so no records are returned until
        // they finish.
        if self.is_in_listener(ctx) {
            return;
        }
        if self.has_rebalance_step() {
            return self.wake_up();
        }
        if self.is_waiting_for_coordinator() {
            return;
        }

        // Auto-commit comes before this poll advances the positions, so it only covers records from earlier polls.
        if is_member {
            if self.membership.is_some() {
                self.maybe_auto_commit(ctx);
            }
            self.update_positions(ctx);
        }

        self.poll_for_fetches(ctx);
    }

    /// Returns whether `poll` is blocked until it finds the group's coordinator or times out
    /// (`ensureCoordinatorReady`).
    ///
    /// Only a subscribed member of a classic group blocks. A loop of short polls times out often enough to keep
    /// reading.
    fn is_waiting_for_coordinator(&self) -> bool {
        self.config.application.long_polls
            && self.subscription.has_auto_assigned_partitions()
            && self.membership.as_ref().and_then(Membership::classic).is_some()
            && self.last_known_coordinator().is_none()
    }

    /// Returns buffered records to the application and sends the next fetches (`pollForFetches`).
    fn poll_for_fetches(&mut self, ctx: &mut Ctx<'_>) {
        // Send the next fetches before returning, so that they're in flight while the application processes records.
        let records = self.collect_fetch(ctx);
        self.send_fetches(ctx);

        if !records.is_empty() {
            self.deliver_records(records, ctx);
            self.needs_another_round = true;
        }
    }

    /// Makes sure that every partition has a position (`updateFetchPositions`).
    fn update_positions(&mut self, ctx: &mut Ctx<'_>) {
        let has_fetched_offsets = std::mem::take(&mut self.commits.has_fetched_offsets);
        if self.subscription.has_all_positions() {
            return;
        }

        // Java waits for the committed offsets between validation and lookup. So when they arrive, lookups run first,
        // and validation waits until the next round.
        match has_fetched_offsets {
            true => self.needs_another_round = true,
            false => self.validate_positions(ctx),
        }

        // `auto.offset.reset` only applies to a new partition once it's known to have no committed offset.
        if self.fetch_committed_offsets(ctx) {
            self.reset_initializing_positions(ctx);
            self.reset_positions_if_needed(ctx);
        }
    }

    /// Returns whether the process has exited.
    pub fn has_ended(&self) -> bool {
        self.has_exited
    }

    /// Returns whether it's closing, about to close, or has exited.
    pub fn is_closing(&self) -> bool {
        self.closing.is_some() || self.has_failed || self.has_exited
    }

    /// Updates the set of topics to request metadata for.
    fn update_metadata_topics(&mut self) {
        // A classic group's leader assigns every member's topics, so it needs their metadata too.
        let mut topics = self.subscription.topics.clone();
        let member = self.membership.as_ref();
        topics
            .extend(member.and_then(Membership::classic).iter().flat_map(|member| member.group_topics.iter().cloned()));

        // When the coordinator resolves the pattern, the member only learns the IDs of its topics.
        let by_id = member.filter(|_| self.subscription.is_broker_pattern()).map(Membership::assigned_topics);
        self.net.metadata_mut().set_wanted_topics(topics, self.subscription.is_pattern());
        self.net.metadata_mut().set_wanted_ids(by_id);
    }
}

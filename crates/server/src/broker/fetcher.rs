//! Replicates a leader's log to a follower (`ReplicaFetcherThread`, `AbstractFetcherThread`).
//!
//! A broker has one fetcher per leader (`num.replica.fetchers` is 1), with one incremental fetch in flight at a time.
//! For each partition, the fetch carries the follower's log end offset, which acknowledges everything before it, and
//! its last fetched epoch (KIP-595), so the leader can detect where the logs diverge. The follower acts on the
//! response:
//!
//! - **Records:** it appends them unchanged, and adopts the leader's high watermark. If this follower is in the ISR,
//!   the leader can't commit these records until the next fetch acknowledges them, so the follower's high watermark
//!   lags by one fetch.
//! - **A diverging epoch:** it has records that the leader doesn't. It truncates its log and fetches again.
//! - **OFFSET_OUT_OF_RANGE:** it asks for the leader's end and start offsets with ListOffsets. If its log is longer
//!   than the leader's, it truncates. If its log ends before the leader's starts, it starts over from there.
//! - **FENCED_LEADER_EPOCH:** there's a newer leader epoch, so it waits for the metadata to deliver it.
//! - **Any other error:** it retries after `replica.fetch.backoff.ms`.
//!
//! A follower never asks to join the ISR or starts an election. It only fetches, and the leader and the controller
//! decide the rest.

use super::logging::log_location;
use super::{Broker, Serving};
use crate::base::{ConnId, Endpoint, OrdMap, SimTime, SortedMap, SortedSet, TopicPartition, earlier};
use crate::machine::logging::loggers::{FETCHER_NETWORK, REPLICA_FETCHER, UNIFIED_LOG};
use crate::machine::logging::{Value, WithLogger, log};
use crate::machine::{Ctx, Fact, Input, LogStartMove};
use crate::network::{FetchSession, NetEvent, NetworkClient, NetworkConfig, NextFetch};
use crate::storage::{AppendError, EpochEnd, Log, LogId};
use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic, ReplicaState};
use crate::wire::messages::fetch_response::PartitionData;
use crate::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use crate::wire::messages::{FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind, ResponseKind, TopicName};
use std::sync::Arc;
use uuid::Uuid;

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;

/// Identifies a partition in a fetch session.
type Key = (Uuid, i32);

/// The per-partition fields of a fetch request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FetchParams {
    offset: i64,
    log_start_offset: i64,
    leader_epoch: i32,
    last_fetched_epoch: i32,
    max_bytes: i32,
}

/// Why a fetcher has given up on a partition until its next leader epoch (`markPartitionFailed`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    /// The leader fenced this epoch.
    Fenced,
    /// The leader's batches don't continue from the end of the follower's log.
    OffsetMismatch,
}

/// The result of appending fetched records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AppendOutcome {
    Done,
    Retry,
    OffsetMismatch,
}

/// A partition assigned to a fetcher.
#[derive(Clone, Debug)]
struct PartitionFetchState {
    tp: TopicPartition,
    log: LogId,
    /// The leader epoch according to the metadata log.
    leader_epoch: i32,
    /// The end of the backoff after an error.
    not_before: SimTime,
    failure: Option<Failure>,
    /// Whether the fetch offset is out of range, so the fetcher is looking up the leader's end and start offsets.
    out_of_range: bool,
    /// How far the replica was behind the high watermark in the last response. Unless that's 0, it can be throttled.
    lag: Option<u64>,
}

/// The context of an in-flight request.
#[derive(Clone, Debug)]
enum FetcherRequest {
    /// Every partition in the session, and what the request itself lists.
    Fetch(OrdMap<Key, FetchParams>, NextFetch<Key, FetchParams>),
    Latest(Key),
    Earliest(Key),
}

/// Fetches all the partitions that one broker leads.
#[derive(Clone, Debug)]
pub(super) struct ReplicaFetcher {
    source: i32,
    endpoint: Endpoint,
    net: NetworkClient<FetcherRequest>,
    session: FetchSession<Key, FetchParams>,
    partitions: OrdMap<Key, PartitionFetchState>,
    /// The name of every topic that it has fetched, because a failed request can list a partition that's gone.
    topic_names: OrdMap<Uuid, Arc<str>>,
    in_flight: bool,
    not_before: SimTime,
    /// The end of the backoff that starts when every fetchable partition is throttled.
    throttled_until: SimTime,
    /// Whether the next fetch can be based on the last one: it covered every partition, there were no errors, and only
    /// the `responded` partitions have changed.
    can_reuse_last_fetch: bool,
    /// The partitions that were in a response since the last fetch was sent.
    responded: SortedSet<Key>,
}

/// Returns a follower's `MaxLag`. Only responses update it, so it doesn't grow while a fetch is stuck.
pub fn max_follower_lag(broker: &Broker) -> u64 {
    let fetchers = broker.fetchers.sources().filter_map(|source| broker.fetchers.get(source));
    fetchers.flat_map(|fetcher| fetcher.partitions.values()).filter_map(|it| it.lag).max().unwrap_or(0)
}

/// Returns whether a follower has stopped fetching a partition because the leader's batches don't line up with its log.
pub fn has_offset_mismatch(broker: &Broker, tp: &TopicPartition) -> bool {
    let fetchers = broker.fetchers.sources().filter_map(|source| broker.fetchers.get(source));
    let mut states = fetchers.flat_map(|fetcher| fetcher.partitions.values());
    states.any(|state| state.tp == *tp && state.failure == Some(Failure::OffsetMismatch))
}

impl ReplicaFetcher {
    fn new(broker: i32, source: i32, endpoint: Endpoint, timeout: crate::base::SimDuration) -> Self {
        let config = NetworkConfig {
            request_timeout: timeout,
            max_in_flight: 1,
            ..NetworkConfig::new(format!("broker-{broker}-fetcher-0"))
        };
        Self {
            source,
            endpoint,
            net: NetworkClient::new(config).with_logger(FETCHER_NETWORK),
            session: FetchSession::default(),
            partitions: OrdMap::new(),
            topic_names: OrdMap::new(),
            in_flight: false,
            not_before: SimTime::ZERO,
            throttled_until: SimTime::ZERO,
            can_reuse_last_fetch: false,
            responded: SortedSet::new(),
        }
    }

    /// Returns the connection to the leader, if any.
    pub(super) fn connection(&self) -> Option<ConnId> {
        self.net.connection(self.source)
    }

    /// Returns `true` if there's nothing left to fetch and no session to close.
    fn is_done(&self) -> bool {
        let in_session = self.session.is_established() && self.net.in_flight(self.source).is_some();
        self.partitions.is_empty() && !self.in_flight && !in_session
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let mut deadline = self.net.next_deadline();
        if self.in_flight {
            return deadline;
        }

        let ready =
            self.partitions.values().filter(|state| state.failure.is_none()).map(|state| state.not_before).min();
        if let Some(ready) = ready
            && !self.net.is_waiting(self.source)
        {
            let retry = self.net.retry_at(self.source).unwrap_or(SimTime::ZERO);
            deadline = earlier(deadline, Some(ready.max(self.not_before).max(self.throttled_until).max(retry)));
        }
        deadline
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
        self.in_flight = false;
    }

    /// Requests the leader's end or start offset for a partition whose fetch offset is out of range
    /// (`handleOutOfRangeError`).
    fn send_list_offsets(&mut self, broker: i32, key: Key, timestamp: i64, ctx: &mut Ctx<'_>) {
        if !self.net.ready(self.source, &self.endpoint, ctx) {
            return;
        }

        let state = &self.partitions[&key];
        let partition = ListOffsetsPartition::default()
            .with_partition_index(key.1)
            .with_current_leader_epoch(state.leader_epoch)
            .with_timestamp(timestamp);
        let topic = ListOffsetsTopic::default()
            .with_name(TopicName(super::str_bytes(&state.tp.topic)))
            .with_partitions(vec![partition]);
        let request = ListOffsetsRequest::default().with_replica_id(BrokerId(broker)).with_topics(vec![topic]);

        let context = if timestamp == LATEST { FetcherRequest::Latest(key) } else { FetcherRequest::Earliest(key) };
        self.in_flight = true;
        self.net.send(self.source, ApiKey::ListOffsets, Some(context), ctx, |_| RequestKind::ListOffsets(request));
    }
}

impl Broker {
    /// Starts fetching a partition from its leader.
    pub(super) fn start_fetching(&mut self, tp: &TopicPartition, topic_id: Uuid, leader: i32, leader_epoch: i32) {
        let Some(endpoint) = self.metadata.brokers().endpoint(leader) else { return };
        let id = self.id;
        let timeout = self.config.request_timeout;
        let log = self.partitions[tp].log;

        let fetcher =
            self.fetchers.get_or_insert_with(leader, || ReplicaFetcher::new(id, leader, endpoint.clone(), timeout));
        fetcher.endpoint = endpoint;

        let state = PartitionFetchState {
            tp: tp.clone(),
            log,
            leader_epoch,
            not_before: SimTime::ZERO,
            failure: None,
            out_of_range: false,
            lag: None,
        };
        fetcher.throttled_until = SimTime::ZERO;
        fetcher.partitions.insert((topic_id, tp.partition), state);
        fetcher.topic_names.insert(topic_id, tp.topic.clone());
        fetcher.can_reuse_last_fetch = false;
    }

    pub(super) fn stop_fetching(&mut self, topic_id: Uuid, index: i32) {
        for source in self.fetcher_sources((topic_id, index)) {
            let fetcher = self.fetcher_mut(source);
            fetcher.partitions.remove(&(topic_id, index));
            fetcher.can_reuse_last_fetch = false;
        }
    }

    /// Makes the next fetch resend a partition's log start offset, if this broker fetches the partition.
    pub(super) fn resend_log_start_offset(&mut self, topic_id: Uuid, index: i32) {
        for source in self.fetcher_sources((topic_id, index)) {
            self.fetcher_mut(source).can_reuse_last_fetch = false;
        }
    }

    /// Returns the leaders whose fetchers are assigned a partition.
    fn fetcher_sources(&self, key: Key) -> Vec<i32> {
        let has_partition =
            |source: &i32| self.fetchers.get(*source).is_some_and(|fetcher| fetcher.partitions.contains_key(&key));
        self.fetchers.sources().filter(has_partition).collect()
    }

    /// Sends the fetches that are due.
    pub(super) fn poll_fetchers(&mut self, serving: &mut Serving<'_, '_>) {
        for source in self.fetchers.take_touched(serving.ctx.now()) {
            let Some(mut fetcher) = self.fetchers.take(source) else { continue };
            if !fetcher.in_flight {
                self.poll_fetcher(Arc::make_mut(&mut fetcher), serving);
            }

            // Kafka shuts down idle fetchers.
            if fetcher.is_done() {
                self.fetchers.remove(source);
                Arc::make_mut(&mut fetcher).close(serving.ctx);
            } else {
                self.fetchers.put_back(source, fetcher);
            }
        }
    }

    /// Sends a follower's next fetch to the leader, which is how it replicates the log (`ReplicaFetcherThread`).
    fn poll_fetcher(&self, fetcher: &mut ReplicaFetcher, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        if fetcher.not_before.max(fetcher.throttled_until) > now {
            return;
        }

        // Usually, only the partitions in the last response have changed, so there's no need to go through them all.
        let is_throttled = !fetcher.responded.is_empty() && self.is_follower_quota_exceeded(now);
        let mut plan = None;
        if !fetcher.can_reuse_last_fetch || is_throttled || !fetcher.session.has_partitions() {
            if let Some(key) = fetcher.partitions.iter().find(|(_, state)| state.out_of_range).map(|(key, _)| *key) {
                return fetcher.send_list_offsets(self.id, key, LATEST, serving.ctx);
            }

            let partitions = plan.insert(self.fetch_plan(fetcher, now, serving));
            // Even with nothing to fetch, there may be partitions to remove from the session.
            if partitions.is_empty() && !(fetcher.session.is_established() && fetcher.session.has_partitions()) {
                let is_ready = |state: &PartitionFetchState| state.failure.is_none() && state.not_before <= now;
                if fetcher.partitions.values().any(is_ready) {
                    fetcher.throttled_until = now + self.config.replica_fetch_backoff;
                }
                return;
            }
        }

        if !fetcher.net.ready(fetcher.source, &fetcher.endpoint, serving.ctx) {
            return;
        }

        let params_for = |key: &Key| Some((*key, self.fetch_params(&fetcher.partitions[key], serving)?));
        let next = match plan {
            Some(partitions) => fetcher.session.next(partitions),
            None => fetcher.session.next_with_changes(fetcher.responded.iter().filter_map(params_for).collect()),
        };

        let partitions = fetcher.session.partitions().clone();
        fetcher.in_flight = true;
        fetcher.can_reuse_last_fetch = partitions.len() == fetcher.partitions.len();
        fetcher.responded.clear();

        let body = RequestKind::Fetch(self.fetch_request(&next));
        let context = FetcherRequest::Fetch(partitions, next);
        fetcher.net.send(fetcher.source, ApiKey::Fetch, Some(context), serving.ctx, |_| body);
    }

    /// Returns the partitions and offsets for the next fetch.
    fn fetch_plan(
        &self,
        fetcher: &ReplicaFetcher,
        now: SimTime,
        serving: &Serving<'_, '_>,
    ) -> OrdMap<Key, FetchParams> {
        // A replica with no lag is never throttled, so that a throttle doesn't push it out of the ISR (KIP-73).
        let is_over_quota = self.is_follower_quota_exceeded(now);
        let is_throttled = |state: &PartitionFetchState| {
            is_over_quota && state.lag != Some(0) && self.is_follower_throttled(&state.tp)
        };

        let ready = fetcher
            .partitions
            .iter()
            .filter(|(_, state)| state.failure.is_none() && state.not_before <= now && !is_throttled(state));
        let ready = ready.filter(|(key, _)| !serving.disk.stalled.contains_key(*key));
        ready.filter_map(|(key, state)| Some((*key, self.fetch_params(state, serving)?))).collect()
    }

    fn fetch_params(&self, state: &PartitionFetchState, serving: &Serving<'_, '_>) -> Option<FetchParams> {
        let log = serving.disk.get(state.log)?;
        Some(FetchParams {
            offset: log.log_end_offset(),
            log_start_offset: log.log_start_offset(),
            leader_epoch: state.leader_epoch,
            last_fetched_epoch: log.epochs().latest().unwrap_or(-1),
            max_bytes: self.config.replica_fetch_max_bytes,
        })
    }

    fn fetch_request(&self, next: &NextFetch<Key, FetchParams>) -> FetchRequest {
        let partition = |((_, index), params): &(Key, FetchParams)| {
            let mut partition = FetchPartition::default();
            partition.partition = *index;
            partition.current_leader_epoch = params.leader_epoch;
            partition.fetch_offset = params.offset;
            partition.last_fetched_epoch = params.last_fetched_epoch;
            partition.log_start_offset = params.log_start_offset;
            partition.partition_max_bytes = params.max_bytes;
            partition
        };

        let mut forgotten: SortedMap<Uuid, Vec<i32>> = SortedMap::new();
        for (topic_id, index) in &next.forgotten {
            forgotten.entry(*topic_id).or_default().push(*index);
        }

        // The broker epoch tells the leader which incarnation of this broker has the records (KIP-903).
        let epoch = self.lifecycle.epoch().unwrap_or(-1);
        let replica = ReplicaState::default().with_replica_id(BrokerId(self.id)).with_replica_epoch(epoch);

        let topic = |entries: &[(Key, FetchParams)]| {
            FetchTopic::default().with_topic_id(entries[0].0.0).with_partitions(entries.iter().map(partition).collect())
        };
        let forgotten_topic =
            |(id, partitions)| ForgottenTopic::default().with_topic_id(id).with_partitions(partitions);

        let mut request = FetchRequest::default();
        request.replica_state = replica;
        request.max_wait_ms = self.config.replica_fetch_wait_max.as_millis() as i32;
        request.min_bytes = self.config.replica_fetch_min_bytes;
        request.max_bytes = self.config.replica_fetch_response_max_bytes;
        request.session_id = next.id;
        request.session_epoch = next.epoch;
        request.topics = next.named.chunk_by(|(a, _), (b, _)| a.0 == b.0).map(topic).collect();
        request.forgotten_topics_data = forgotten.into_iter().map(forgotten_topic).collect();
        request
    }

    /// Handles an input on a fetcher's connection.
    pub(super) fn handle_fetcher_input(&mut self, source: i32, input: Input, serving: &mut Serving<'_, '_>) {
        for event in self.fetcher_mut(source).net.handle(input, serving.ctx) {
            match event {
                NetEvent::Response(_, request, response) => match (request, &response.body) {
                    (FetcherRequest::Fetch(partitions, _), ResponseKind::Fetch(body)) => {
                        self.handle_fetch_response(source, &partitions, body, serving)
                    }
                    (request, ResponseKind::ListOffsets(body)) => {
                        self.handle_list_offsets_response(source, request, body, serving)
                    }
                    (request, other) => panic!("unexpected response type for {request:?}: {other:?}"),
                },
                NetEvent::Failed(_, request, _) => self.handle_fetch_failure(source, &request, serving),
                NetEvent::Disconnected(_) => {}
            }
        }
    }

    fn fetcher_mut(&mut self, source: i32) -> &mut ReplicaFetcher {
        self.fetchers.get_mut(source).expect("the fetcher exists")
    }

    /// Backs off for `replica.fetch.backoff.ms` after a failed request.
    fn handle_fetch_failure(&mut self, source: i32, sent: &FetcherRequest, serving: &mut Serving<'_, '_>) {
        let retry_at = serving.ctx.after(self.config.replica_fetch_backoff);
        let fetcher = self.fetcher_mut(source);
        fetcher.in_flight = false;
        fetcher.not_before = retry_at;

        if let FetcherRequest::Fetch(_, request) = sent {
            // The leader may or may not have seen the request, so the next fetch must be a full one.
            fetcher.session.handle_error();
            log!(
                serving.ctx,
                Warn,
                REPLICA_FETCHER.with_subject(&source),
                "Error in response for fetch request {}",
                self.describe_fetch(source, request)
            );
        }
    }

    /// Formats a fetch as `FetchRequest.Builder` does.
    fn describe_fetch(&self, source: i32, request: &NextFetch<Key, FetchParams>) -> Value {
        let names = &self.fetchers.get(source).expect("the fetcher sent the request").topic_names;
        let name =
            |(topic_id, partition): &Key| TopicPartition { topic: names[topic_id].clone(), partition: *partition };
        let removed = |key: &Key| Value::of("{}:{}", &[&key.0, &name(key)]);

        let partition = |(key, params): &(Key, FetchParams)| {
            let tp = &name(key);
            let last_epoch = match params.last_fetched_epoch {
                ..0 => Value::of("Optional.empty", &[]),
                epoch => Value::of("Optional[{}]", &[&epoch]),
            };
            Value::of(
                "{}=PartitionData(topicId={}, fetchOffset={}, logStartOffset={}, maxBytes={}, \
                 currentLeaderEpoch=Optional[{}], lastFetchedEpoch={})",
                &[
                    tp,
                    &key.0,
                    &params.offset,
                    &params.log_start_offset,
                    &params.max_bytes,
                    &params.leader_epoch,
                    &last_epoch,
                ],
            )
        };

        let name_if_zero =
            |number: i32, name| if number == 0 { Value::of(name, &[]) } else { Value::Number(number.into()) };
        Value::of(
            "(type=FetchRequest, replicaId={}, maxWait={}, minBytes={}, maxBytes={}, fetchData={{}}, \
             isolationLevel=read_uncommitted, removed={}, replaced=, metadata=(sessionId={}, epoch={}), rackId=)",
            &[
                &self.id,
                &(self.config.replica_fetch_wait_max.as_millis() as i64),
                &self.config.replica_fetch_min_bytes,
                &self.config.replica_fetch_response_max_bytes,
                &Value::list(", ", request.named.iter().map(partition)),
                &Value::list(", ", request.forgotten.iter().map(removed)),
                &name_if_zero(request.id, "INVALID"),
                &name_if_zero(request.epoch, "INITIAL"),
            ],
        )
    }

    fn handle_fetch_response(
        &mut self,
        source: i32,
        partitions: &OrdMap<Key, FetchParams>,
        body: &FetchResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        let error = ErrorCode(body.error_code);
        let retry_at = serving.ctx.after(self.config.replica_fetch_backoff);

        let fetcher = self.fetcher_mut(source);
        fetcher.in_flight = false;
        fetcher.session.handle_response(body.session_id, error);
        fetcher.can_reuse_last_fetch &= error == ErrorCode::NONE;
        if error != ErrorCode::NONE {
            fetcher.not_before = retry_at;
            return;
        }

        for topic in &body.responses {
            for data in &topic.partitions {
                let key = (topic.topic_id, data.partition_index);
                if let Some(params) = partitions.get(&key) {
                    self.process_partition_data(source, key, params, data, serving);
                }
            }
        }

        // Consumers that fetch from this follower are also waiting for the high watermark.
        self.complete_delayed_requests(serving);
    }

    /// Processes a partition's fetch response, unless it's stale.
    fn process_partition_data(
        &mut self,
        source: i32,
        key: Key,
        params: &FetchParams,
        data: &PartitionData,
        serving: &mut Serving<'_, '_>,
    ) {
        let retry_at = serving.ctx.after(self.config.replica_fetch_backoff);
        let fetcher = self.fetcher_mut(source);
        let Some(state) = fetcher.partitions.get_mut(&key) else { return };
        fetcher.responded.insert(key);
        fetcher.can_reuse_last_fetch &= data.error_code == 0;

        // The leader epoch or the log may have changed while the fetch was in flight. The response then describes a
        // position that this follower is no longer at.
        let tp = state.tp.clone();
        let id = state.log;
        let is_current = state.leader_epoch == params.leader_epoch
            && serving.disk.get(id).is_some_and(|log| log.log_end_offset() == params.offset);
        if !is_current {
            return;
        }

        match ErrorCode(data.error_code) {
            // Ignore this response's high watermark. It doesn't apply to this log until the two logs match.
            ErrorCode::NONE if data.diverging_epoch.epoch >= 0 => {
                self.truncate_on_divergence(source, &tp, data, serving)
            }
            ErrorCode::NONE => {
                let lag_before = state.lag;
                let outcome = self.append_fetched((&tp, id), params, data, serving);
                if outcome == AppendOutcome::OffsetMismatch {
                    return self.handle_offset_mismatch(source, key, params.offset, serving);
                }

                let is_appended = outcome == AppendOutcome::Done;
                let end = serving.disk.get(id).map_or(0, Log::log_end_offset);
                let lag = Some((data.high_watermark - end).max(0) as u64);
                if !is_appended || lag != lag_before {
                    let fetcher = self.fetcher_mut(source);
                    fetcher.can_reuse_last_fetch &= is_appended;
                    let Some(state) = fetcher.partitions.get_mut(&key) else { return };
                    state.lag = lag;
                    state.not_before = if is_appended { state.not_before } else { retry_at };
                }
            }
            ErrorCode::OFFSET_OUT_OF_RANGE => state.out_of_range = true,
            // This epoch has ended. Wait for the metadata log to name the new leader.
            ErrorCode::FENCED_LEADER_EPOCH => {
                state.failure = Some(Failure::Fenced);
                log!(
                    serving.ctx,
                    Info,
                    REPLICA_FETCHER.with_subject(&source),
                    "Partition {} has an older epoch ({}) than the current leader. Will await the new LeaderAndIsr \
                     state before resuming fetching.",
                    tp,
                    params.leader_epoch
                );
            }
            _ => state.not_before = retry_at,
        }
    }

    /// Stops fetching a partition whose records can't be appended, so the follower drops out of the ISR.
    fn handle_offset_mismatch(&mut self, source: i32, key: Key, offset: i64, serving: &mut Serving<'_, '_>) {
        let fetcher = self.fetcher_mut(source);
        fetcher.can_reuse_last_fetch = false;
        let Some(state) = fetcher.partitions.get_mut(&key) else { return };
        state.failure = Some(Failure::OffsetMismatch);
        state.lag = None;

        log!(
            serving.ctx,
            Error,
            REPLICA_FETCHER.with_subject(&source),
            "Unexpected error occurred while processing data for partition {} at offset {}",
            state.tp,
            offset
        );
        log!(serving.ctx, Warn, REPLICA_FETCHER.with_subject(&source), "Partition {} marked as failed", state.tp);
    }

    /// Truncates a follower's log where it diverges from the leader's, by leader epoch (`truncateOnFetchResponse`).
    fn truncate_on_divergence(
        &mut self,
        source: i32,
        tp: &TopicPartition,
        data: &PartitionData,
        serving: &mut Serving<'_, '_>,
    ) {
        let Some(log) = serving.disk.log(tp) else { return };

        // If this doesn't remove all of the divergence, the next fetch gets another diverging epoch.
        let leader_end = EpochEnd { epoch: data.diverging_epoch.epoch, end_offset: data.diverging_epoch.end_offset };
        let truncation = log.truncation_for(leader_end);
        let from = log.log_end_offset();
        let to = truncation.offset;

        log!(
            serving.ctx,
            Info,
            REPLICA_FETCHER.with_subject(&source),
            "Truncating partition {} with TruncationState(offset={}, completed={}) due to leader epoch and offset \
             EpochEndOffset(errorCode=0, partition={}, leaderEpoch={}, endOffset={})",
            tp,
            to,
            truncation.completed,
            tp.partition,
            leader_end.epoch,
            leader_end.end_offset
        );
        self.truncate_log(tp, from, to, serving);
    }

    /// Truncates a log and traces the change.
    pub(super) fn truncate_log(&mut self, tp: &TopicPartition, from: i64, to: i64, serving: &mut Serving<'_, '_>) {
        let before = serving.disk.log(tp).map_or(0, Log::high_watermark);
        serving.disk.truncate_to(tp, to);
        if to < from {
            log!(
                serving.ctx,
                Info,
                UNIFIED_LOG.with_subject(&log_location(tp, serving.disk)),
                "Truncating to offset {}",
                to
            );
            serving.ctx.fact(Fact::Truncated { partition: tp.clone(), from, to });
        }

        // Truncating below the high watermark lowers it, which can happen after an unclean election.
        let after = serving.disk.log(tp).map_or(0, Log::high_watermark);
        if before != after {
            serving.ctx.fact(Fact::HighWatermark { partition: tp.clone(), from: before, to: after });
        }
    }

    /// Appends the fetched records and follows the leader's high watermark.
    fn append_fetched(
        &mut self,
        (tp, id): (&TopicPartition, LogId),
        params: &FetchParams,
        data: &PartitionData,
        serving: &mut Serving<'_, '_>,
    ) -> AppendOutcome {
        if let Some(records) = data.records.as_ref().filter(|records| !records.is_empty()) {
            if !serving.disk.try_write(serving.disk.dir_of(tp), records.len()) {
                return AppendOutcome::Retry;
            }

            let Some(log) = serving.disk.get_mut(id) else { return AppendOutcome::Done };
            match log.append_as_follower(records, params.leader_epoch) {
                Ok(Some(appended)) => {
                    serving.disk.record_work(&appended.work);
                    self.record_throttled_fetch(tp, records.len(), serving.ctx.now());
                    self.wake_cleaner_after_roll(id, &appended.work, serving);
                    serving.ctx.fact(Fact::Replicated {
                        partition: tp.clone(),
                        base_offset: appended.first_offset,
                        last_offset: appended.last_offset,
                        size: (records.len() - appended.left_out) as u32,
                    });
                }
                Ok(None) => {}
                Err(AppendError::Corrupt(_)) => return AppendOutcome::Retry,
                Err(AppendError::OutOfOrder { .. } | AppendError::Unexpected { .. }) => {
                    return AppendOutcome::OffsetMismatch;
                }
            }
        }

        // The leader's high watermark can be past the end of this log, so it's capped at the log end offset.
        let Some(log) = serving.disk.get_mut(id) else { return AppendOutcome::Done };
        let before = log.high_watermark();
        let moved = log.update_high_watermark(data.high_watermark);

        // Following the leader's log start offset is how DeleteRecords reaches the followers (KIP-107).
        let start = log.log_start_offset();
        log.advance_log_start(data.log_start_offset);
        let new_start = log.log_start_offset();

        if let Some(to) = moved {
            serving.ctx.fact(Fact::HighWatermark { partition: tp.clone(), from: before, to });
            self.wake_delayed_requests(tp, to);
        }
        if new_start > start {
            let cause = LogStartMove::Leader;
            serving.ctx.fact(Fact::LogStartMoved { partition: tp.clone(), from: start, to: new_start, cause });
        }
        AppendOutcome::Done
    }

    /// Truncates a follower's log if its fetch offset is outside the leader's log (`fetchOffsetAndTruncate`).
    fn handle_list_offsets_response(
        &mut self,
        source: i32,
        request: FetcherRequest,
        body: &ListOffsetsResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        let retry_at = serving.ctx.after(self.config.replica_fetch_backoff);
        let fetcher = self.fetcher_mut(source);
        fetcher.in_flight = false;

        let (FetcherRequest::Latest(key) | FetcherRequest::Earliest(key)) = request else { return };
        let Some(state) = fetcher.partitions.get_mut(&key) else { return };
        let response = body.topics.first().and_then(|topic| topic.partitions.first());
        let Some(response) = response.filter(|response| response.error_code == 0) else {
            state.out_of_range = false;
            state.not_before = retry_at;
            return;
        };

        let tp = state.tp.clone();
        let end = serving.disk.log(&tp).map_or(0, Log::log_end_offset);
        match request {
            // The follower isn't ahead of the leader, so it may be behind the leader's log start offset.
            FetcherRequest::Latest(_) if response.offset >= end => {
                let id = self.id;
                self.fetcher_mut(source).send_list_offsets(id, key, EARLIEST, serving.ctx);
            }
            // The follower is ahead of the leader, as it can be after an unclean election.
            FetcherRequest::Latest(_) => {
                state.out_of_range = false;
                self.truncate_log(&tp, end, response.offset, serving);
            }
            _ => {
                state.out_of_range = false;

                // If the leader has deleted the records that come next, the follower can only continue from the
                // leader's log start offset.
                if response.offset > end
                    && let Some(log) = serving.disk.log_mut(&tp)
                {
                    log.truncate_fully_and_start_at(response.offset);
                    log!(
                        serving.ctx,
                        Warn,
                        REPLICA_FETCHER.with_subject(&source),
                        "Truncate fully and reset fetch offset for partition {} from {} to the current leader's \
                         start offset {} because the local replica's end offset is smaller than the current leader's \
                         start offsets.",
                        tp,
                        end,
                        response.offset
                    );
                    serving.ctx.fact(Fact::Truncated { partition: tp, from: end, to: response.offset });
                }
            }
        }
    }
}

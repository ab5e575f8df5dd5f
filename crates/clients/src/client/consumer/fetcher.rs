//! Fetches and buffers records (`Fetcher`, `FetchCollector`).
//!
//! The consumer pulls. A Fetch request names an offset for each partition, and the broker holds the request until it
//! has `fetch.min.bytes` to return or `fetch.max.wait.ms` passes. It returns whole batches, up to the high watermark,
//! or up to the last stable offset with `read_committed`. The leader may instead name a nearer replica to fetch from
//! (KIP-392).
//!
//! Records take three steps to reach the application:
//!
//! 1. `send_fetches` asks each broker for its partitions. At most one fetch is in flight per broker, in an incremental
//!    fetch session, so a request only lists the partitions that have changed (KIP-227).
//! 2. `handle_fetch_response` buffers the records, except for transaction markers and, with `read_committed`, aborted
//!    records. If the position has moved since the request was sent, it discards them.
//! 3. `collect_fetch` takes up to `max.poll.records` from the buffer for each poll.
//!
//! The position doesn't move past a buffered record until `poll` returns it. Commits use the position, so they never
//! cover records that the application hasn't received.
//!
//! New fetches only go to brokers that have no buffered records (KAFKA-17182). A fetch that left out the buffered
//! partitions would remove them from the session.

use super::aborted_transactions::AbortedTransactionFilter;
use super::application::{PolledRecord, TimestampType};
use super::logging::{fetch_position, log_fetch_error};
use super::subscription::{BufferedRecord, FetchState};
use super::unsent::UnsentRequest;
use super::{Consumer, ConsumerRequestContext, FetchFrom, OffsetReset, Position, topic_name};
use crate::base::{OrdMap, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::avro::{Codec, CodecError};
use crate::client::exceptions;
use crate::client::metadata::CachedLeaders;
use crate::machine::logging::loggers::{APPLICATION, COMPLETED_FETCH, FETCH_COLLECTOR};
use crate::machine::logging::{Value, log};
use crate::machine::{Ctx, Fact, Mutant, RegistryFact};
use crate::network::Limits;
use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use crate::wire::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use crate::wire::messages::{FetchRequest, FetchResponse};
use crate::wire::records::{BatchHeader, Record};
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes, records};
use bytes::Bytes;
use std::ops::RangeInclusive;
use std::sync::Arc;
use uuid::Uuid;

/// The last Fetch version that identifies topics by name. It's used while a topic's ID is missing from the metadata.
const LAST_VERSION_WITH_TOPIC_NAMES: i16 = 12;

/// The minimum time for one iteration of the application's loop. A fetch that immediately comes back empty is repeated
/// with no backoff, but simulated time still has to advance.
pub(super) const MIN_LOOP_TIME: SimDuration = SimDuration::from_millis(1);

/// The most memory for the records that a consumer unpacks ahead of its application. Compression can make them hundreds
/// of times as large as the response. The batches that don't fit are fetched again.
const MAX_UNPACKED_BYTES: u64 = 256 << 20;

/// A partition can always unpack this much.
const MIN_UNPACKED_BYTES: u64 = 1 << 20;

/// The estimated bytes of memory for an assigned partition, including its part of a fetch session.
const PARTITION_MEMORY: u64 = 1_000;

/// Returns the estimated bytes of memory for a consumer's partitions, and the records that it has fetched but not
/// polled.
pub fn consumer_memory(consumer: &Consumer) -> u64 {
    // The middle record stands for the others, because there can be millions.
    let memory = |position: &Position| {
        let count = position.buffered.len();
        count as u64 * position.buffered.get(count / 2).map_or(0, BufferedRecord::memory)
    };
    consumer.subscription.iter().map(|(_, position)| PARTITION_MEMORY + memory(position)).sum::<u64>()
        + consumer.net.metadata().memory()
}

/// Returns whether a consumer has partitions, and its application has paused all of them.
pub fn has_paused_all(consumer: &Consumer) -> bool {
    let mut positions = consumer.subscription.iter();
    positions.len() > 0 && positions.all(|(_, position)| position.paused)
}

/// The state of fetching from one broker.
#[derive(Clone, Copy, Debug)]
pub(super) enum NodeFetchState {
    /// A fetch has been in flight, or waiting for a connection, since this time.
    InFlight(SimTime),
    /// The last fetch was empty, and the next one is due at this time.
    Delayed(SimTime),
}

/// What to fetch from each broker. It's kept between polls, so that each one only has to update the active partitions.
#[derive(Clone, Debug, Default)]
pub(super) struct FetchPlan {
    by_node: SortedMap<i32, OrdMap<TopicPartition, FetchFrom>>,
    /// How many metadata updates the topic IDs reflect.
    metadata_updates: u64,
}

/// A record that couldn't be deserialized.
struct DeserializationFailure {
    /// The exception that `poll` throws.
    exception: Throwable,
    /// The message for the consumer's last error, which includes the cause.
    message: String,
    fact: RegistryFact,
}

impl Consumer {
    /// Takes up to `max.poll.records` buffered records for the application.
    pub(super) fn collect_fetch(&mut self, ctx: &mut Ctx<'_>) -> Vec<PolledRecord> {
        let mut remaining = self.config.max_poll_records;
        let mut records = Vec::new();
        let mut failure = None;

        for tp in &self.subscription.fetchable(|position| !position.buffered.is_empty()) {
            let Some(position) = self.subscription.get_mut(tp) else { continue };
            let mut count = remaining.min(position.buffered.len());
            if let Some(deserializer) = &mut self.deserializer {
                count = deserialize_buffered(deserializer, (tp, position), count, &mut failure, ctx);
            }
            if count == 0 {
                continue;
            }

            let drained: Vec<BufferedRecord> = position.buffered.drain(..count).collect();
            let first = drained[0].offset;
            let last = &drained[count - 1];
            remaining -= count;

            // The last record may be followed by offsets that the application never sees, such as a transaction marker.
            position.offset =
                Some(if position.buffered.is_empty() { position.next_fetch_offset } else { last.offset + 1 });
            // After a leader change, this epoch is how the consumer detects truncation (see `validation`).
            position.offset_epoch = Some(last.epoch);

            ctx.fact(Fact::Polled {
                partition: tp.clone(),
                first_offset: first,
                last_offset: last.offset,
                records: count as u32,
                topic_id: position.topic_id,
            });
            let topic_id = position.topic_id;
            records.extend(drained.into_iter().map(|record| record.into_polled(tp.clone(), topic_id)));
        }

        // Return the records before the bad one first. The next poll will hit it again.
        if let Some(DeserializationFailure { exception, message, fact }) = failure.filter(|_| records.is_empty()) {
            log!(ctx, Error, APPLICATION, "Could not poll: {}", exception);
            ctx.fact(Fact::Registry(fact));
            // Confluent's console consumer deserializes in its formatter, so it sees this class.
            self.last_error = Some(Throwable::new(exceptions::SERIALIZATION, message));
            self.has_failed = true;
            self.needs_another_round = true;
        }

        self.delivered += records.len() as u64;
        records
    }

    /// Groups the partitions that match `is_due` by target node, each with its leader epoch.
    pub(super) fn group_by_node(
        &self,
        is_due: impl Fn(&Position) -> bool,
        node_of: impl Fn(&TopicPartition, &Position) -> Option<(i32, i32)>,
    ) -> SortedMap<i32, Vec<(TopicPartition, i32)>> {
        let mut by_node: SortedMap<i32, Vec<(TopicPartition, i32)>> = SortedMap::new();
        for (tp, position) in self.subscription.iter().filter(|(_, position)| is_due(position)) {
            if let Some((node, epoch)) = node_of(tp, position) {
                by_node.entry(node).or_default().push((tp.clone(), epoch));
            }
        }
        by_node
    }

    /// Clears preferred read replicas that have expired or are no longer available (`selectReadReplica`).
    fn expire_read_replicas(&mut self, now: SimTime) {
        let mut is_replica_missing = false;
        for tp in &self.subscription.fetchable(|position| position.read_replica.is_some()) {
            let Some(position) = self.subscription.get_mut(tp) else { continue };
            let Some((replica, until)) = position.read_replica else { continue };
            let is_available = self.net.metadata().has_replica(tp, replica);
            if now > until || !is_available {
                position.read_replica = None;
                is_replica_missing |= now <= until;
            }
        }

        // A replica that disappeared before it expired may mean that the metadata is stale.
        if is_replica_missing {
            self.net.metadata_mut().request_refresh();
        }
    }

    /// Schedules a wakeup for the earliest backoff to expire among the partitions that match `is_waiting`.
    pub(super) fn wake_for_backoffs(&mut self, is_waiting: impl Fn(&Position) -> bool, now: SimTime) {
        let backoff_ends =
            self.subscription.iter().filter(|(_, p)| is_waiting(p) && p.not_before > now).map(|(_, p)| p.not_before);
        if let Some(at) = backoff_ends.min() {
            self.wake(at);
        }
    }

    /// Fetches from each broker that has no fetch in progress and no buffered records.
    pub(super) fn send_fetches(&mut self, ctx: &mut Ctx<'_>) {
        self.expire_read_replicas(ctx.now());
        let (buffered, is_leader_missing) = self.plan_fetches();

        let by_node = std::mem::take(&mut self.fetch_plan.by_node);
        for (&node, partitions) in &by_node {
            let buffered = buffered.get(&node).copied().unwrap_or(0);
            match self.node_fetch_states.get(&node).copied() {
                Some(NodeFetchState::InFlight(_)) => {}
                Some(NodeFetchState::Delayed(until)) if until > ctx.now() && buffered < partitions.len() => {
                    self.wake(until)
                }
                _ if buffered > 0 || self.is_unavailable(node, ctx) => {}
                _ => {
                    self.node_fetch_states.insert(node, NodeFetchState::InFlight(ctx.now()));
                    self.send_or_queue(node, UnsentRequest::Fetch(partitions.clone()), ctx);
                }
            }
        }
        self.fetch_plan.by_node = by_node;

        // Refresh as often as the backoff allows.
        if is_leader_missing {
            self.net.metadata_mut().request_refresh();
        }
    }

    /// Updates the plan. Returns how many of each broker's partitions have buffered records, and whether any
    /// partition's leader is unknown.
    fn plan_fetches(&mut self) -> (SortedMap<i32, usize>, bool) {
        let metadata = self.net.metadata();
        let FetchPlan { by_node, metadata_updates } = &mut self.fetch_plan;

        // Start over if the metadata or the assignment may have changed, or a partition's source broker has.
        let has_same_node = |(tp, position): (&TopicPartition, &Position)| match position.fetch_source() {
            Some((node, _)) => by_node.get(&node).is_some_and(|partitions| partitions.contains_key(tp)),
            None => !by_node.values().any(|partitions| partitions.contains_key(tp)),
        };
        let latest = CachedLeaders(metadata).updates();
        if *metadata_updates != latest
            || self.subscription.are_all_active()
            || !self.subscription.active().all(has_same_node)
        {
            self.subscription.activate_all();
            *by_node = SortedMap::new();
            *metadata_updates = latest;
        }

        let mut buffered = SortedMap::new();
        let mut is_leader_missing = false;
        let mut topics = metadata.finder();
        for (tp, position) in self.subscription.active() {
            let Some((node, epoch)) = position.fetch_source() else {
                is_leader_missing |= position.is_fetchable();
                continue;
            };
            if !position.buffered.is_empty() {
                *buffered.entry(node).or_default() += 1;
            }

            let topic_id = topics.find(&tp.topic).map_or(Uuid::nil(), |topic| topic.id);
            let from = FetchFrom { offset: position.next_fetch_offset, leader_epoch: epoch, topic_id };
            let partitions = by_node.entry(node).or_default();
            if partitions.get(tp) != Some(&from) {
                partitions.insert(tp.clone(), from);
            }
        }

        self.subscription.deactivate_idle();
        (buffered, is_leader_missing)
    }

    /// Sends a Fetch request with the differences between `partitions` and the broker's fetch session.
    pub(super) fn send_fetch(&mut self, node: i32, partitions: OrdMap<TopicPartition, FetchFrom>, ctx: &mut Ctx<'_>) {
        let session = self.fetch_sessions.entry(node).or_default();
        let session_partitions = session.partitions().clone();
        let next = session.next(partitions.clone());

        // The leader epoch lets the broker reject the fetch if either side has stale metadata (KIP-320).
        let max_bytes = self.config.max_partition_fetch_bytes;
        let to_fetch_partition = |(tp, from): (TopicPartition, FetchFrom)| {
            let mut partition = FetchPartition::default();
            partition.partition = tp.partition;
            partition.current_leader_epoch = from.leader_epoch;
            partition.fetch_offset = from.offset;
            partition.partition_max_bytes = max_bytes;
            ((tp.topic, from.topic_id), partition)
        };

        // A recreated topic replaces the old one in the session (replaced partitions in `FetchSessionHandler`).
        let is_replaced = |(tp, from): &&(TopicPartition, FetchFrom)| {
            session_partitions.get(tp).is_some_and(|known| {
                known.topic_id != from.topic_id && !known.topic_id.is_nil() && !from.topic_id.is_nil()
            })
        };
        let replaced = next.named.iter().filter(|_| next.epoch != 0).filter(is_replaced).map(|(tp, _)| tp);
        let to_forgotten_partition =
            |tp: &TopicPartition| ((tp.topic.clone(), session_partitions[tp].topic_id), tp.partition);
        let forgotten = by_topic(next.forgotten.iter().chain(replaced).map(to_forgotten_partition));

        // A request identifies all of its topics the same way, so one missing ID means falling back to names.
        let all_have_ids =
            partitions.iter().all(|(_, from)| !from.topic_id.is_nil()) && forgotten.keys().all(|(_, id)| !id.is_nil());
        let limits = Limits { version: (!all_have_ids).then_some(LAST_VERSION_WITH_TOPIC_NAMES), ..Limits::default() };
        let to_send = by_topic(next.named.into_iter().map(to_fetch_partition));

        let mut request = FetchRequest::default();
        request.max_wait_ms = self.config.fetch_max_wait.as_millis() as i32;
        request.min_bytes = self.config.fetch_min_bytes;
        request.max_bytes = self.config.fetch_max_bytes;
        request.isolation_level = i8::from(self.config.read_committed);
        request.session_id = next.id;
        request.session_epoch = next.epoch;

        let rack = StrBytes::from_string(self.config.client_rack.clone());
        let context = Some(ConsumerRequestContext::Fetch { node, partitions });
        self.net.send_with(limits, node, ApiKey::Fetch, context, ctx, |version| {
            let by_id = version > LAST_VERSION_WITH_TOPIC_NAMES;
            // From v11, the broker can direct the consumer to a follower (KIP-392).
            if version >= 11 {
                request.rack_id = rack;
            }

            let topic = |((name, id), partitions): ((Arc<str>, Uuid), Vec<FetchPartition>)| {
                let topic = FetchTopic::default().with_partitions(partitions);
                if by_id { topic.with_topic_id(id) } else { topic.with_topic(topic_name(&name)) }
            };
            let to_forgotten_topic = |((name, id), partitions): ((Arc<str>, Uuid), Vec<i32>)| {
                let topic = ForgottenTopic::default().with_partitions(partitions);
                if by_id { topic.with_topic_id(id) } else { topic.with_topic(topic_name(&name)) }
            };
            request.topics = to_send.into_iter().map(topic).collect();
            request.forgotten_topics_data = forgotten.into_iter().map(to_forgotten_topic).collect();
            RequestKind::Fetch(request)
        });
    }

    /// Handles a failed fetch. The partitions go back to their leaders, which may suggest other replicas.
    pub(super) fn handle_fetch_failure(&mut self, node: i32, requested: &OrdMap<TopicPartition, FetchFrom>) {
        self.node_fetch_states.remove(&node);
        self.fetch_sessions.entry(node).or_default().handle_error();

        for tp in requested.keys() {
            if let Some(position) = self.subscription.get_mut(tp) {
                position.read_replica = None;
            }
        }
    }

    /// Updates the fetch session, and then handles each partition's records or error.
    pub(super) fn handle_fetch_response(
        &mut self,
        node: i32,
        requested: &OrdMap<TopicPartition, FetchFrom>,
        response: &FetchResponse,
        ctx: &mut Ctx<'_>,
    ) {
        self.schedule_next_fetch(node, response, ctx.now());

        // A top-level error is about the session. Each partition has its own error code.
        let error = ErrorCode(response.error_code);
        self.fetch_sessions.entry(node).or_default().handle_response(response.session_id, error);
        if error == ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR {
            self.net.metadata_mut().request_refresh();
        }
        if error != ErrorCode::NONE {
            // The next fetch opens a new session.
            return;
        }

        self.apply_leader_hints(response, requested);
        for topic in &response.responses {
            let Some(name) = response_topic_name(topic, requested) else { continue };
            for partition_data in &topic.partitions {
                let tp = TopicPartition::new(name.clone(), partition_data.partition_index);
                if let Some(from) = requested.get(&tp) {
                    self.handle_partition_data(&tp, *from, partition_data, ctx);
                }
            }
        }
    }

    /// Allows the next fetch from a broker. It's delayed only if this one immediately came back empty.
    fn schedule_next_fetch(&mut self, node: i32, response: &FetchResponse, now: SimTime) {
        let Some(NodeFetchState::InFlight(since)) = self.node_fetch_states.remove(&node) else { return };

        let mut partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let has_records =
            partitions.any(|partition| partition.records.as_ref().is_some_and(|records| !records.is_empty()));
        if !has_records && now < since + MIN_LOOP_TIME {
            self.node_fetch_states.insert(node, NodeFetchState::Delayed(since + MIN_LOOP_TIME));
        }
    }

    fn handle_partition_data(
        &mut self,
        tp: &TopicPartition,
        FetchFrom { offset: fetch_offset, topic_id, .. }: FetchFrom,
        partition_data: &PartitionData,
        ctx: &mut Ctx<'_>,
    ) {
        let Some(position) = self.subscription.get_mut(tp) else { return };
        // The position has become invalid since the fetch was sent. Kafka discards the response, including errors.
        if position.state != FetchState::Fetching {
            return;
        }

        // After a seek, for example, the response has records for an offset that the consumer no longer wants.
        let has_moved = position.next_fetch_offset != fetch_offset;
        match ErrorCode(partition_data.error_code) {
            ErrorCode::NONE if has_moved => {}
            ErrorCode::NONE => {
                position.topic_id = topic_id;
                let end = if self.config.read_committed {
                    partition_data.last_stable_offset
                } else {
                    partition_data.high_watermark
                };
                position.end_offset = Some(end).filter(|end| *end >= 0);
                self.buffer_records(tp, partition_data, fetch_offset, ctx);
            }
            ErrorCode::OFFSET_OUT_OF_RANGE => self.handle_offset_out_of_range(tp, fetch_offset, ctx),
            error => self.handle_partition_fetch_error(tp, error, ctx),
        }
    }

    /// Handles a partition error (`handleInitializeErrors`). The next fetch goes to the last known leader with no
    /// backoff.
    fn handle_partition_fetch_error(&mut self, tp: &TopicPartition, error: ErrorCode, ctx: &mut Ctx<'_>) {
        log_fetch_error(tp, error, ctx);
        match error {
            ErrorCode::NOT_LEADER_OR_FOLLOWER
            | ErrorCode::REPLICA_NOT_AVAILABLE
            | ErrorCode::KAFKA_STORAGE_ERROR
            | ErrorCode::FENCED_LEADER_EPOCH
            | ErrorCode::OFFSET_NOT_AVAILABLE
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
            | ErrorCode::UNKNOWN_TOPIC_ID
            | ErrorCode::INCONSISTENT_TOPIC_ID => {
                if let Some(position) = self.subscription.get_mut(tp) {
                    position.read_replica = None;
                }
                self.net.metadata_mut().request_refresh();
            }
            // The broker hasn't learned about this leader epoch yet.
            ErrorCode::UNKNOWN_LEADER_EPOCH | ErrorCode::UNKNOWN_SERVER_ERROR => {}
            error => self.fail_partition(tp, error, ctx),
        }
    }

    /// Buffers a response's records, starting at the requested offset.
    fn buffer_records(
        &mut self,
        tp: &TopicPartition,
        partition_data: &PartitionData,
        fetch_offset: i64,
        ctx: &mut Ctx<'_>,
    ) {
        let batches = match partition_data.records.clone().map_or(Ok(Vec::new()), records::split) {
            Ok(batches) => batches,
            Err(error) => return self.handle_corrupt_batch(tp, &error, ctx),
        };

        let check_crcs = self.config.check_crcs;
        let poison = self.config.application.poison.clone();
        let may_fail = self.config.application.fail_on.is_some();
        let needs_contents =
            self.collector.is_some() || self.deserializer.is_some() || self.sequence.is_recording() || may_fail;

        // The broker returns aborted records along with the others, and leaves it to the consumer to drop them.
        let skips_aborted = self.config.read_committed && !ctx.is_mutant(Mutant::ConsumerTakesWhatWasAborted);
        let mut aborted = if skips_aborted {
            AbortedTransactionFilter::from_response(partition_data)
        } else {
            AbortedTransactionFilter::default()
        };

        let mut skipped: Vec<SkippedOffsets> = Vec::new();
        let mut remaining_bytes = (MAX_UNPACKED_BYTES / self.subscription.iter().len() as u64).max(MIN_UNPACKED_BYTES);

        // The preferred read replica expires after `metadata.max.age.ms`, so that the leader gets to choose again.
        let fresh_until = ctx.now() + self.config.common.metadata_max_age;
        let position = self.subscription.get_mut(tp).expect("the caller checked that the partition is assigned");
        if partition_data.preferred_read_replica.0 >= 0 {
            position.set_read_replica(partition_data.preferred_read_replica.0, fresh_until);
        }

        for (header, bytes) in batches {
            if remaining_bytes == 0 {
                break;
            }

            // A gap before the batch means that compaction removed those records.
            add_skipped_offsets(&mut skipped, position.next_fetch_offset..=header.base_offset - 1, false);
            if check_crcs && let Err(error) = records::check_crc(&bytes) {
                return self.handle_corrupt_batch(tp, &error, ctx);
            }

            let is_aborted = aborted.is_aborted(&header, &bytes);
            // Applications never see control records.
            if is_aborted || header.is_control() {
                add_skipped_offsets(&mut skipped, header.base_offset..=header.last_offset(), is_aborted);
            } else {
                // The broker returns whole batches, so the first one may start before the fetch offset.
                let decoded =
                    if needs_contents { decode_batch(&header, &bytes, poison.as_deref(), fetch_offset) } else { None };
                let decoded = decoded
                    .unwrap_or_else(|| decode_batch_without_contents(&header, &bytes, poison.as_deref(), fetch_offset));

                // A batch with fewer records than offsets has lost some to compaction.
                if header.record_count <= header.last_offset_delta {
                    let offsets = decoded.iter().map(|record| record.offset).chain([header.next_offset()]);
                    offsets.fold(header.base_offset.max(fetch_offset), |next, offset| {
                        add_skipped_offsets(&mut skipped, next..=offset - 1, false);
                        offset + 1
                    });
                }

                remaining_bytes = remaining_bytes.saturating_sub(decoded.iter().map(BufferedRecord::memory).sum());
                position.buffered.extend(decoded);
            }

            position.next_fetch_offset = header.next_offset();
        }

        // There are no records for the application, so advance the position now.
        if position.buffered.is_empty() && position.next_fetch_offset > fetch_offset {
            position.offset = Some(position.next_fetch_offset);
        }

        for SkippedOffsets { first_offset, last_offset, is_aborted } in skipped {
            let partition = tp.clone();
            let topic_id = position.topic_id;
            ctx.fact(Fact::PassedOver { partition, first_offset, last_offset, is_aborted, topic_id });
        }
    }

    fn handle_corrupt_batch(&mut self, tp: &TopicPartition, error: &records::BatchError, ctx: &mut Ctx<'_>) {
        if let Some(position) = self.subscription.get_mut(tp) {
            position.has_failed = true;
        }
        ctx.fact(Fact::ClientError { message: format!("{tp}: {error}") });
    }

    /// Resets the offset after `OFFSET_OUT_OF_RANGE`, or fails if `auto.offset.reset` is `none`.
    fn handle_offset_out_of_range(&mut self, tp: &TopicPartition, offset: i64, ctx: &mut Ctx<'_>) {
        let reset = self.config.auto_offset_reset;
        let Some(position) = self.subscription.get_mut(tp) else { return };

        // A follower may be lagging, so check with the leader before resetting.
        if position.read_replica.take().is_some() || position.next_fetch_offset != offset {
            return;
        }

        let fetched = fetch_position(offset, position, self.net.metadata());
        let message = Value::of("Fetch position {} is out of range for partition {}", &[&fetched, tp]);
        if reset == OffsetReset::None {
            position.has_failed = true;
            log!(
                ctx,
                Info,
                FETCH_COLLECTOR,
                "{}, raising error to the application since no reset policy is configured",
                message
            );
            return self.throw_for_partition(Throwable::new(exceptions::OUT_OF_RANGE, message.to_string()), ctx);
        }

        log!(ctx, Info, FETCH_COLLECTOR, "{}, resetting offset", message);
        position.reset(reset);
    }

    /// Raises an exception for one partition. A group member exits, but a standalone consumer continues with its other
    /// partitions.
    pub(super) fn throw_for_partition(&mut self, exception: Throwable, ctx: &mut Ctx<'_>) {
        match self.membership.is_some() {
            true => self.throw(exception, ctx),
            false => self.report_exception(&exception, ctx),
        }
    }
}

/// Deserializes up to `count` buffered Avro records, and returns how many succeeded. Stores any failure in
/// `last_failure`.
fn deserialize_buffered(
    deserializer: &mut Codec,
    (tp, position): (&TopicPartition, &mut Position),
    count: usize,
    last_failure: &mut Option<DeserializationFailure>,
    ctx: &mut Ctx<'_>,
) -> usize {
    for (n, BufferedRecord { offset, record, .. }) in position.buffered.iter_mut().take(count).enumerate() {
        let Some(record) = record else { continue };
        match deserializer.deserialize(record, ctx) {
            Ok(deserialized) => *record = Arc::new(deserialized),
            Err(CodecError::Pending) => return n,
            Err(CodecError::Failed(label, reason)) => {
                log!(
                    ctx,
                    Error,
                    COMPLETED_FETCH,
                    "{} Deserializers with error: {}",
                    label,
                    deserializer.deserializers()
                );

                let failure =
                    format!("Error deserializing {} for partition {tp} at offset {offset}", label.to_uppercase());
                let advice = format!("{failure}. If needed, please seek past the record to continue consumption.");
                let message = format!("{failure}: {reason}");
                let fact = RegistryFact::NotDeserialized { partition: tp.clone(), offset: *offset, reason };
                let exception = Throwable::new(exceptions::DESERIALIZATION, advice);
                *last_failure = Some(DeserializationFailure { exception, message, fact });
                return n;
            }
        }
    }
    count
}

/// A range of offsets that the application doesn't see.
struct SkippedOffsets {
    first_offset: i64,
    last_offset: i64,
    is_aborted: bool,
}

/// Adds a range of offsets, unless it's empty. Extends the last range if it's adjacent and of the same kind.
fn add_skipped_offsets(skipped: &mut Vec<SkippedOffsets>, offsets: RangeInclusive<i64>, is_aborted: bool) {
    let (first_offset, last_offset) = offsets.into_inner();
    if first_offset > last_offset {
        return;
    }

    match skipped.last_mut() {
        Some(last) if (last.last_offset + 1, last.is_aborted) == (first_offset, is_aborted) => {
            last.last_offset = last_offset;
        }
        _ => skipped.push(SkippedOffsets { first_offset, last_offset, is_aborted }),
    }
}

/// Decodes a batch's records, including their contents, starting at offset `fetch_offset`.
pub(super) fn decode_batch(
    header: &BatchHeader,
    bytes: &Bytes,
    poison: Option<&str>,
    fetch_offset: i64,
) -> Option<Vec<BufferedRecord>> {
    let wanted = records::decode(bytes).ok()?.into_iter().filter(|(offset, _)| *offset >= fetch_offset);
    let buffered = |(offset, record): (i64, Record)| {
        let poison = poison.is_some_and(|poison| record.value.as_deref() == Some(poison.as_bytes()));
        BufferedRecord {
            offset,
            epoch: header.leader_epoch,
            timestamp_ms: record.timestamp_ms,
            timestamp_type: TimestampType::of(header),
            poison,
            record: Some(Arc::new(record)),
        }
    };
    Some(wanted.map(buffered).collect())
}

/// Lists a batch's records without their contents, starting at offset `fetch_offset`. If this build can't decode the
/// batch, the offsets come from its header.
fn decode_batch_without_contents(
    header: &BatchHeader,
    bytes: &Bytes,
    poison: Option<&str>,
    fetch_offset: i64,
) -> Vec<BufferedRecord> {
    let epoch = header.leader_epoch;
    let timestamp_type = TimestampType::of(header);
    let is_poison = |value: Option<&[u8]>| poison.is_some_and(|poison| value == Some(poison.as_bytes()));

    let mut buffered = Vec::new();
    let result = records::for_each_record(bytes, |offset, record| {
        if offset >= fetch_offset {
            buffered.push(BufferedRecord {
                offset,
                epoch,
                timestamp_ms: record.timestamp_ms,
                timestamp_type,
                poison: is_poison(record.value),
                record: None,
            });
        }
    });

    if result.is_err() {
        let offsets = header.base_offset.max(fetch_offset)..=header.last_offset();
        buffered = offsets
            .map(|offset| BufferedRecord {
                offset,
                epoch,
                timestamp_ms: header.base_timestamp_ms,
                timestamp_type,
                poison: false,
                record: None,
            })
            .collect();
    }
    buffered
}

/// Returns the name of a topic in a response, which may identify it by name or by ID.
pub(super) fn response_topic_name(
    topic: &FetchableTopicResponse,
    requested: &OrdMap<TopicPartition, FetchFrom>,
) -> Option<Arc<str>> {
    match topic.topic_id.is_nil() {
        true => Some((**topic.topic).into()),
        false => requested.iter().find(|(_, from)| from.topic_id == topic.topic_id).map(|(tp, _)| tp.topic.clone()),
    }
}

pub(super) fn by_topic<K: Ord, T>(items: impl Iterator<Item = (K, T)>) -> SortedMap<K, Vec<T>> {
    let mut topics: SortedMap<K, Vec<T>> = SortedMap::new();
    for (topic, item) in items {
        topics.entry(topic).or_default().push(item);
    }
    topics
}

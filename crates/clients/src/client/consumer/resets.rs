//! Sets positions by looking them up with `auto.offset.reset`, or from a `seek` (`OffsetFetcher`).

use super::application::SeekTo;
use super::fetcher::by_topic;
use super::logging::fetch_position;
use super::subscription::FetchState;
use super::unsent::UnsentRequest;
use super::{Consumer, ConsumerRequestContext, OffsetReset, Position, topic_name};
use crate::base::{SimDuration, SortedMap, TopicPartition};
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::SUBSCRIPTION_STATE;
use crate::machine::{Ctx, Fact, PositionFrom};
use crate::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use crate::wire::messages::{ListOffsetsRequest, ListOffsetsResponse};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind};
use std::sync::Arc;

impl Consumer {
    /// Resets the partitions that have no committed offset, or raises an exception if there's no reset policy
    /// (`resetInitializingPositions`).
    pub(super) fn reset_initializing_positions(&mut self, ctx: &mut Ctx<'_>) {
        let reset = self.config.auto_offset_reset;
        let initializing = |position: &Position| position.state == FetchState::Initializing && !position.has_failed;
        let mut without_policy = Vec::new();
        for (tp, position) in self.subscription.iter_mut().filter(|(_, position)| initializing(position)) {
            match reset {
                OffsetReset::None => {
                    position.has_failed = true;
                    without_policy.push(tp.clone());
                }
                reset => position.reset(reset),
            }
        }
        for tp in without_policy {
            self.throw_for_partition(exceptions::no_offset_exception(&tp), ctx);
        }
    }

    /// Resets offsets for `auto.offset.reset` or a seek, by sending ListOffsets to the partitions' leaders.
    pub(super) fn reset_positions_if_needed(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let awaits_reset = |position: &Position| {
            matches!(position.state, FetchState::AwaitReset(_))
                && !position.is_request_in_flight
                && !position.has_failed
        };
        let leader = |tp: &TopicPartition, _: &Position| self.net.metadata().leader(&tp.topic, tp.partition);
        let is_due = |position: &Position| awaits_reset(position) && position.not_before <= now;
        let due = self.group_by_node(is_due, leader);
        if self.subscription.iter().any(|(tp, position)| is_due(position) && leader(tp, position).is_none()) {
            self.net.request_refresh_and_reset_backoff();
        }
        self.wake_for_backoffs(awaits_reset, now);
        for (leader, partitions) in due {
            if self.is_unavailable(leader, ctx) {
                continue;
            }
            // Kafka sends one request per leader. Reset strategies only differ after a seek.
            let mut by_reset: Vec<(OffsetReset, SortedMap<TopicPartition, i32>)> = Vec::new();
            for (tp, epoch) in partitions {
                let Some(FetchState::AwaitReset(reset)) = self.subscription.get(&tp).map(|p| p.state) else { continue };
                match by_reset.iter_mut().find(|(known, _)| *known == reset) {
                    Some((_, same_reset)) => {
                        same_reset.insert(tp, epoch);
                    }
                    None => by_reset.push((reset, SortedMap::from([(tp, epoch)]))),
                }
            }
            let request_deadline = now + self.config.common.request_timeout;
            for (reset, partitions) in by_reset {
                for tp in partitions.keys() {
                    let position =
                        self.subscription.get_mut(tp).expect("a partition that is due for a lookup is assigned");
                    position.is_request_in_flight = true;
                    position.not_before = request_deadline;
                }
                self.send_or_queue(leader, UnsentRequest::Offsets { partitions, reset }, ctx);
            }
        }
    }

    pub(super) fn send_list_offsets(
        &mut self,
        leader: i32,
        reset: OffsetReset,
        partitions: SortedMap<TopicPartition, i32>,
        ctx: &mut Ctx<'_>,
    ) {
        let timestamp = match reset {
            OffsetReset::Earliest => -2,
            OffsetReset::Latest | OffsetReset::None => -1,
            OffsetReset::ByDuration(SimDuration(us)) => ctx.wall_clock_ms() - (us / 1_000) as i64,
        };
        let to_request_partition = |(tp, epoch): (&TopicPartition, &i32)| {
            let partition = ListOffsetsPartition::default()
                .with_partition_index(tp.partition)
                .with_current_leader_epoch(*epoch)
                .with_timestamp(timestamp);
            (tp.topic.clone(), partition)
        };
        let topic = |(name, partitions): (Arc<str>, Vec<ListOffsetsPartition>)| {
            ListOffsetsTopic::default().with_name(topic_name(&name)).with_partitions(partitions)
        };
        let topics = by_topic(partitions.iter().map(to_request_partition)).into_iter().map(topic).collect();
        let timeout_ms = self.config.common.request_timeout.as_millis() as i32;
        let isolation = i8::from(self.config.read_committed);
        let context = ConsumerRequestContext::ListOffsets { partitions, reset };
        self.net.send(leader, ApiKey::ListOffsets, Some(context), ctx, |version| {
            let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics);
            let request = if version >= 2 { request.with_isolation_level(isolation) } else { request };
            RequestKind::ListOffsets(if version >= 10 { request.with_timeout_ms(timeout_ms) } else { request })
        });
    }

    pub(super) fn handle_list_offsets_response(
        &mut self,
        partitions: &SortedMap<TopicPartition, i32>,
        reset: OffsetReset,
        response: &ListOffsetsResponse,
        ctx: &mut Ctx<'_>,
    ) {
        for tp in partitions.keys() {
            let Some(position) = self.subscription.get_mut(tp) else { continue };
            // There was a seek in the meantime, or the partition was reassigned in a different state.
            if position.state != FetchState::AwaitReset(reset) {
                continue;
            }
            position.is_request_in_flight = false;
            let topic = response.topics.iter().find(|topic| **topic.name == *tp.topic);
            let result = topic.and_then(|topic| topic.partitions.iter().find(|a| a.partition_index == tp.partition));
            let result = result.expect("a response includes every requested partition");
            match ErrorCode(result.error_code) {
                // No record is that recent. The lookup is repeated after `request.timeout.ms`.
                ErrorCode::NONE if result.offset < 0 => {}
                ErrorCode::NONE => {
                    let from = if position.is_seek { PositionFrom::Seek } else { PositionFrom::Policy };
                    self.set_position(tp, result.offset, from, ctx);
                }
                error => self.retry_position_request(tp, error, ctx),
            }
        }
    }

    /// Sets a position that needs no validation, because the leader just returned it or the application chose it.
    fn set_position(&mut self, tp: &TopicPartition, offset: i64, from: PositionFrom, ctx: &mut Ctx<'_>) {
        let leader = self.net.metadata().leader(&tp.topic, tp.partition);
        if let Some(position) = self.subscription.get_mut(tp) {
            let is_reset = matches!(position.state, FetchState::AwaitReset(_));
            position.set(offset, None, leader);
            if is_reset {
                log!(
                    ctx,
                    Info,
                    SUBSCRIPTION_STATE,
                    "Resetting offset for partition {} to position {}.",
                    tp,
                    fetch_position(offset, position, self.net.metadata())
                );
            }
            ctx.fact(Fact::OffsetReset { partition: tp.clone(), offset, from });
        }
    }

    /// Seeks, discarding any buffered records.
    pub(super) fn seek(&mut self, tp: &TopicPartition, to: SeekTo, ctx: &mut Ctx<'_>) {
        match to {
            SeekTo::Offset(offset) => self.set_position(tp, offset, PositionFrom::Seek, ctx),
            SeekTo::Beginning => {
                if let Some(position) = self.subscription.get_mut(tp) {
                    position.seek(OffsetReset::Earliest);
                }
            }
            SeekTo::End => {
                if let Some(position) = self.subscription.get_mut(tp) {
                    position.seek(OffsetReset::Latest);
                }
            }
        }
    }
}

//! Validates positions after a leader change (KIP-320, `OffsetsForLeaderEpochUtils` and `SubscriptionState`).
//!
//! After an unclean leader election, the new leader's log may be missing records that the old leader served, and have
//! different records at those offsets. An offset alone can't reveal that, so a consumer also remembers the leader epoch
//! of the last record it returned.
//!
//! When the leader or its epoch changes, the consumer stops fetching the partition, and sends OffsetForLeaderEpoch to
//! ask the leader where that record's epoch ends:
//!
//! | End offset | Meaning | Action |
//! |---|---|---|
//! | At or after the position | The leader has everything that the consumer read. | Resume fetching. |
//! | Before the position | The log was truncated. | Rewind to the end offset. |
//! | Unknown | The leader can't say where the logs diverge. | Follow `auto.offset.reset`. |
//!
//! If `auto.offset.reset` is `none`, the last two raise `LogTruncationException` instead.
//!
//! For example, a consumer has read offsets 0 to 9 in epoch 0. A replica that only has 0 to 6 becomes the leader, and
//! appends new records at 7 to 11. Fetching from offset 10 would succeed, but would skip three of them. The leader says
//! that epoch 0 ends at offset 7, so the consumer resumes there.

use super::fetcher::{by_topic, response_topic_name};
use super::logging::fetch_position;
use super::subscription::FetchState;
use super::{Consumer, ConsumerRequestContext, FetchFrom, OffsetReset, Position, topic_name};
use crate::base::{Endpoint, OrdMap, SortedMap, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::exceptions;
use crate::client::metadata::LeaderHint;
use crate::machine::logging::log;
use crate::machine::logging::loggers::SUBSCRIPTION_STATE;
use crate::machine::{Ctx, Fact, PositionFrom};
use crate::wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use crate::wire::messages::offset_for_leader_epoch_response::EpochEndOffset;
use crate::wire::messages::{FetchResponse, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, fetch_response};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind};
use std::sync::Arc;

/// A snapshot of a position, taken when its validation was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PositionToValidate {
    offset: i64,
    /// The leader epoch of the record before `offset`.
    epoch: i32,
    leader: i32,
    current_leader_epoch: i32,
}

impl Position {
    /// Returns a snapshot of the position if it needs validation.
    fn pending_validation(&self) -> Option<PositionToValidate> {
        let offset = self.offset?;
        let epoch = self.offset_epoch?;
        let (leader, current_leader_epoch) = self.leader?;
        let snapshot = PositionToValidate { offset, epoch, leader, current_leader_epoch };
        (self.state == FetchState::AwaitValidation).then_some(snapshot)
    }
}

impl Consumer {
    /// Checks each position's leader against the current metadata (`maybeValidatePositionForCurrentLeader`).
    pub(super) fn update_position_leaders(&mut self) {
        for (tp, position) in self.subscription.iter_mut() {
            let Some(leader) = self.net.metadata().leader(&tp.topic, tp.partition) else { continue };
            let Some(offset) = position.offset.filter(|_| position.leader != Some(leader)) else { continue };

            position.leader = Some(leader);
            position.read_replica = None;

            // Without an epoch to compare, such as after an offset lookup, truncation can't be detected.
            let needs_validation = position.offset_epoch.is_some() && leader.1 >= 0;
            position.state = if needs_validation { FetchState::AwaitValidation } else { FetchState::Fetching };
            if needs_validation {
                // The buffered records were fetched before the change, so the leader's log may no longer have them.
                position.buffered.clear();
                position.next_fetch_offset = offset;
            }
        }
    }

    /// Applies the leader hints that came with partition errors (KIP-951).
    pub(super) fn apply_leader_hints(&mut self, response: &FetchResponse, wanted: &OrdMap<TopicPartition, FetchFrom>) {
        let mut hints = Vec::new();
        for topic in &response.responses {
            for partition in &topic.partitions {
                let error = ErrorCode(partition.error_code);
                let has_hint = matches!(error, ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::FENCED_LEADER_EPOCH);
                let leader = partition.current_leader.leader_id.0;
                let epoch = partition.current_leader.leader_epoch;
                if has_hint
                    && leader != -1
                    && epoch != -1
                    && let Some(topic) = response_topic_name(topic, wanted)
                {
                    hints.push(LeaderHint { topic, partition: partition.partition_index, leader, epoch });
                }
            }
        }

        if !hints.is_empty() {
            let node = |node: &fetch_response::NodeEndpoint| {
                (node.node_id.0, Endpoint { host: (*node.host).into(), port: node.port as u16 })
            };
            self.net.apply_leader_hints(hints, response.node_endpoints.iter().map(node).collect());
            self.update_position_leaders();
        }
    }

    /// Asks the leaders for the epoch end offsets of the positions that need validation.
    pub(super) fn validate_positions(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        let needs_request = |position: &Position| {
            position.pending_validation().is_some() && !position.is_request_in_flight && !position.has_failed
        };
        let due = self.group_by_node(|p| needs_request(p) && p.not_before <= now, |_, position| position.leader);
        self.wake_for_backoffs(needs_request, now);

        for (leader, partitions) in due {
            if !self.ensure_node_ready(leader, ctx) {
                continue;
            }

            let to_validate = |(tp, _): (TopicPartition, i32)| {
                let snapshot = self.subscription.get(&tp).and_then(Position::pending_validation)?;
                Some((tp, snapshot))
            };
            let positions: SortedMap<TopicPartition, PositionToValidate> =
                partitions.into_iter().filter_map(to_validate).collect();

            // The request has two epochs: the current one, which the broker checks against its own, and the one whose
            // end offset the consumer wants.
            let request_partition = |(tp, snapshot): (&TopicPartition, &PositionToValidate)| {
                let partition = OffsetForLeaderPartition::default()
                    .with_partition(tp.partition)
                    .with_current_leader_epoch(snapshot.current_leader_epoch)
                    .with_leader_epoch(snapshot.epoch);
                (tp.topic.clone(), partition)
            };
            let topic = |(name, partitions): (Arc<str>, Vec<OffsetForLeaderPartition>)| {
                OffsetForLeaderTopic::default().with_topic(topic_name(&name)).with_partitions(partitions)
            };
            let topics = by_topic(positions.iter().map(request_partition)).into_iter().map(topic).collect();

            let context = ConsumerRequestContext::Validation { positions: positions.clone() };
            self.net.send(leader, ApiKey::OffsetForLeaderEpoch, Some(context), ctx, |version| {
                let request = OffsetForLeaderEpochRequest::default().with_topics(topics);
                // A replica ID of -1 means a consumer.
                let request = if version >= 3 { request.with_replica_id(BrokerId(-1)) } else { request };
                RequestKind::OffsetForLeaderEpoch(request)
            });

            for tp in positions.keys() {
                if let Some(position) = self.subscription.get_mut(tp) {
                    position.is_request_in_flight = true;
                }
            }
        }
    }

    pub(super) fn handle_validation_response(
        &mut self,
        positions: &SortedMap<TopicPartition, PositionToValidate>,
        response: &OffsetForLeaderEpochResponse,
        ctx: &mut Ctx<'_>,
    ) {
        for (tp, snapshot) in positions {
            let Some(position) = self.subscription.get_mut(tp) else { continue };
            position.is_request_in_flight = false;

            // The leader changed in the meantime, so this response says nothing about the new leader's log.
            if position.pending_validation() != Some(*snapshot) {
                continue;
            }

            let topic = response.topics.iter().find(|topic| **topic.topic == *tp.topic);
            let epoch_end = topic.and_then(|topic| topic.partitions.iter().find(|a| a.partition == tp.partition));
            let epoch_end = epoch_end.expect("a response includes every requested partition");
            match ErrorCode(epoch_end.error_code) {
                ErrorCode::NONE => self.complete_validation(tp, snapshot.offset, epoch_end, ctx),
                error => self.retry_position_request(tp, error, ctx),
            }
        }
    }

    /// Detects log truncation, and resumes at the old position or where the logs diverge (`maybeCompleteValidation`).
    fn complete_validation(&mut self, tp: &TopicPartition, offset: i64, end: &EpochEndOffset, ctx: &mut Ctx<'_>) {
        let reset = self.config.auto_offset_reset;
        let is_unknown = end.end_offset < 0 || end.leader_epoch < 0;
        let Some(position) = self.subscription.get_mut(tp) else { return };

        if !is_unknown && end.end_offset >= offset {
            position.state = FetchState::Fetching;
        } else if reset == OffsetReset::None {
            // Without a reset policy, the application decides where to continue.
            position.has_failed = true;
            let epoch = end.leader_epoch;
            let offset = end.end_offset;
            let divergent = match is_unknown {
                true => String::new(),
                false => format!("{tp}=OffsetAndMetadata{{offset={offset}, leaderEpoch={epoch}, metadata=''}}"),
            };
            let message = format!("Truncated partitions detected with divergent offsets {{{divergent}}}");
            self.throw_for_partition(Throwable::new(exceptions::LOG_TRUNCATION, message), ctx);
        } else if is_unknown {
            log!(
                ctx,
                Info,
                SUBSCRIPTION_STATE,
                "Truncation detected for partition {} at offset {}, resetting offset",
                tp,
                fetch_position(offset, position, self.net.metadata())
            );
            position.reset(reset);
        } else {
            // The logs match up to the end offset. The epoch is set separately, so that `set` doesn't start another
            // validation.
            let before = fetch_position(offset, position, self.net.metadata());
            let leader = position.leader;
            position.set(end.end_offset, None, leader);
            position.offset_epoch = Some(end.leader_epoch);

            log!(
                ctx,
                Info,
                SUBSCRIPTION_STATE,
                "Truncation detected for partition {} at offset {}, resetting offset to the first offset known to \
                 diverge {}",
                tp,
                before,
                fetch_position(end.end_offset, position, self.net.metadata())
            );
            let partition = tp.clone();
            let offset = end.end_offset;
            let from = PositionFrom::Truncation;
            ctx.fact(Fact::OffsetReset { partition, offset, from });
        }
    }
}

//! Low-level consumer control for applications such as Kafka Streams: a custom assignor, commits of specific offsets,
//! and manual assignment of individual partitions.
//!
//! Java calls the application's assignor and rebalance listener from inside `poll`, where they may block. Here, `poll`
//! returns with a [`RebalanceStep`] instead. The rebalance continues once the application responds and polls again.

use super::classic_member::MemberState;
use super::subscription::FetchState;
use super::{Consumer, SeekTo};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::assignor::Member;
use crate::machine::Ctx;
use crate::wire::StrBytes;
use crate::wire::consumer_protocol::{Assignment, CONSUMER_PROTOCOL_VERSION};
use crate::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use bytes::Bytes;
use std::collections::VecDeque;
use std::sync::Arc;

/// A rebalance step that the application must handle.
#[derive(Clone, Debug)]
pub enum RebalanceStep {
    /// The consumer is about to join, and is waiting for [`Consumer::subscribe_with`].
    Subscribe,
    /// The consumer leads these members, and is waiting for [`Consumer::send_assignments`]. The map has the partition
    /// count of each subscribed topic that exists.
    Assign(Vec<Member>, SortedMap<Arc<str>, i32>),
    /// The consumer received its assignment, with this user data. If any partitions were revoked, it rejoins on the
    /// next poll.
    Assigned(Option<Bytes>),
    /// The consumer is no longer in the group. Other members may already own its partitions.
    Lost,
}

/// An assignor that the application implements.
#[derive(Clone, Debug)]
pub(super) struct CustomAssignor {
    pub(super) name: &'static str,
    /// The user data for the next JoinGroup.
    pub(super) user_data: Option<Bytes>,
    steps: VecDeque<RebalanceStep>,
}

impl Consumer {
    /// Uses an assignor that the application implements. The application must poll manually. As in Kafka Streams, the
    /// consumer doesn't leave its group when it closes.
    pub fn with_own_assignor(self, name: &'static str) -> Self {
        Self { custom_assignor: Some(CustomAssignor { name, user_data: None, steps: VecDeque::new() }), ..self }
    }

    /// Makes `poll` return with a step, if the application has a custom assignor.
    pub(super) fn queue_rebalance_step(&mut self, step: RebalanceStep) {
        let Some(assignor) = &mut self.custom_assignor else { return };
        assignor.steps.push_back(step);
        self.wake_up();
    }

    pub(super) fn has_rebalance_step(&self) -> bool {
        self.custom_assignor.as_ref().is_some_and(|assignor| !assignor.steps.is_empty())
    }

    /// Returns the next rebalance step that the application must handle.
    pub fn take_rebalance_step(&mut self) -> Option<RebalanceStep> {
        self.custom_assignor.as_mut()?.steps.pop_front()
    }

    /// Sets the user data for the next JoinGroup.
    pub fn subscribe_with(&mut self, user_data: Bytes) {
        if let Some(assignor) = &mut self.custom_assignor {
            assignor.user_data = Some(user_data);
        }
    }

    /// Sends the assignments that the application computed.
    pub fn send_assignments(&mut self, assignments: Vec<(Arc<str>, Assignment)>, ctx: &mut Ctx<'_>) {
        let encoded = |(member, assignment): (Arc<str>, Assignment)| {
            SyncGroupRequestAssignment::default()
                .with_member_id(StrBytes::from(member.to_string()))
                .with_assignment(assignment.encode(CONSUMER_PROTOCOL_VERSION))
        };
        self.send_sync(assignments.into_iter().map(encoded).collect(), ctx);
        self.drive(ctx);
    }

    /// Returns whether the consumer has its assignment and isn't rebalancing.
    pub fn is_stable(&self) -> bool {
        let member = self.membership.as_ref().and_then(|member| member.classic());
        member.is_some_and(|member| member.state == MemberState::Stable)
    }

    /// Rejoins the classic group (`enforceRebalance`).
    pub fn enforce_rebalance(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        self.classic().request_rejoin(reason, ctx);
        self.drive(ctx);
    }

    /// Calls `unsubscribe` and then `subscribe`. The consumer leaves its classic group, and joins as a new member on
    /// the next poll.
    pub fn subscribe_again(&mut self, ctx: &mut Ctx<'_>) {
        self.wake_up();
        self.drop_assignment(ctx);
        self.leave("the consumer unsubscribed from all topics", ctx);
        // The application already knows that it owns nothing. Keep only the steps of a join that still has to finish.
        let is_unfinished = |step: &RebalanceStep| matches!(step, RebalanceStep::Subscribe | RebalanceStep::Assign(..));
        if let Some(assignor) = &mut self.custom_assignor {
            assignor.steps.retain(is_unfinished);
        }
        self.drive(ctx);
    }

    /// Interrupts a waiting `poll` (`wakeup`).
    pub fn wake_up(&mut self) {
        if self.application.is_polling() {
            self.application.stop_working();
        }
    }

    /// Starts `commitSync(offsets)`. Use [`Consumer::take_commit_outcome`] to get the result.
    pub fn commit_offsets(&mut self, offsets: Vec<(TopicPartition, i64)>, ctx: &mut Ctx<'_>) {
        let with_epoch = |(tp, offset): (TopicPartition, i64)| {
            let position = self.subscription.get(&tp).filter(|position| position.offset == Some(offset));
            let epoch = position.and_then(|position| position.offset_epoch);
            (tp, (offset, epoch))
        };
        let offsets = offsets.into_iter().map(with_epoch).collect();
        self.commit_outcome = None;
        self.commit_and_wait(offsets, ctx);
        self.drive(ctx);
    }

    /// Returns whether the last `commitSync` succeeded, or `None` if it hasn't returned.
    pub fn take_commit_outcome(&mut self) -> Option<bool> {
        self.commit_outcome.take()
    }

    /// Resumes the `active` partitions and pauses all the others.
    pub fn pause_all_but(&mut self, active: &SortedSet<TopicPartition>, ctx: &mut Ctx<'_>) {
        let mut resumed = false;
        for (tp, position) in self.subscription.iter_mut() {
            let paused = !active.contains(tp);
            resumed |= position.paused && !paused;
            position.paused = paused;
        }
        if resumed {
            self.drive(ctx);
        }
    }

    /// Returns the offset of the next record that `poll` will return, if it's known and validated.
    pub fn position(&self, tp: &TopicPartition) -> Option<i64> {
        self.subscription.get(tp).filter(|position| position.state == FetchState::Fetching)?.offset
    }

    /// Returns the lag as of the last known end offset (`currentLag`).
    pub fn lag(&self, tp: &TopicPartition) -> Option<i64> {
        Some((self.subscription.get(tp)?.end_offset? - self.position(tp)?).max(0))
    }

    /// Adds a partition to the manual assignment.
    pub fn assign_also(&mut self, tp: &TopicPartition, from: SeekTo, ctx: &mut Ctx<'_>) {
        let mut assigned = self.subscription.assigned();
        assigned.insert(tp.clone());
        self.subscription.assign(&assigned);
        if self.subscription.topics.insert(tp.topic.clone()) {
            self.update_metadata_topics();
        }
        self.seek(tp, from, ctx);
        self.drive(ctx);
    }

    /// Removes a partition from the manual assignment.
    pub fn unassign(&mut self, tp: &TopicPartition) {
        let mut assigned = self.subscription.assigned();
        assigned.remove(tp);
        self.subscription.assign(&assigned);
    }
}

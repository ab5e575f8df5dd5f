//! What an application needs that drives its consumer closely, as Kafka Streams does: an assignor of its own, commits of
//! offsets that it chooses, and partitions that it assigns itself one by one.
//!
//! Java calls an application's assignor and rebalance listener from inside `poll`, and they may block. Here `poll` returns
//! instead, with a [`RebalanceStep`]. The rebalance goes on when the application has answered and polls again.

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

/// A step of a rebalance that is the application's to take.
#[derive(Clone, Debug)]
pub enum RebalanceStep {
    /// It is about to join, and waits for [`Consumer::subscribe_with`].
    Subscribe,
    /// It leads these members, and waits for [`Consumer::send_assignments`]. The map has the number of partitions of each
    /// of their topics that exists.
    Assign(Vec<Member>, SortedMap<Arc<str>, i32>),
    /// It has its assignment, with this user data. It joins again at the next poll if it had to give partitions up.
    Assigned(Option<Bytes>),
    /// It is no longer in its group: others may have its partitions already.
    Lost,
}

/// An assignor that is the application's own.
#[derive(Clone, Debug)]
pub(super) struct OwnAssignor {
    pub(super) name: &'static str,
    /// For the next JoinGroup.
    pub(super) user_data: Option<Bytes>,
    steps: VecDeque<RebalanceStep>,
}

impl Consumer {
    /// The same with an assignor that is its application's own. The application must poll by hand. Like the consumer of
    /// Kafka Streams, it does not leave its group when it is closed.
    pub fn with_own_assignor(self, name: &'static str) -> Self {
        Self { own_assignor: Some(OwnAssignor { name, user_data: None, steps: VecDeque::new() }), ..self }
    }

    /// Makes `poll` return with a step for an application that has its own assignor.
    pub(super) fn hand_over_step(&mut self, step: RebalanceStep) {
        let Some(own) = &mut self.own_assignor else { return };
        own.steps.push_back(step);
        self.wake_up();
    }

    pub(super) fn has_rebalance_step(&self) -> bool {
        self.own_assignor.as_ref().is_some_and(|own| !own.steps.is_empty())
    }

    /// The next step of a rebalance that waits for the application.
    pub fn take_rebalance_step(&mut self) -> Option<RebalanceStep> {
        self.own_assignor.as_mut()?.steps.pop_front()
    }

    /// Gives the next JoinGroup its user data.
    pub fn subscribe_with(&mut self, user_data: Bytes) {
        self.own_assignor.iter_mut().for_each(|own| own.user_data = Some(user_data.clone()));
    }

    /// Sends what its application has assigned to each member.
    pub fn send_assignments(&mut self, assignments: Vec<(Arc<str>, Assignment)>, ctx: &mut Ctx<'_>) {
        let encoded = |(member, assignment): (Arc<str>, Assignment)| {
            SyncGroupRequestAssignment::default()
                .with_member_id(StrBytes::from(member.to_string()))
                .with_assignment(assignment.encode(CONSUMER_PROTOCOL_VERSION))
        };
        self.send_sync(assignments.into_iter().map(encoded).collect(), ctx);
        self.drive(ctx);
    }

    /// Whether it has its assignment and is in no rebalance.
    pub fn is_stable(&self) -> bool {
        let member = self.membership.as_ref().and_then(|member| member.classic());
        member.is_some_and(|member| member.state == MemberState::Stable)
    }

    /// Joins its classic group again (`enforceRebalance`).
    pub fn enforce_rebalance(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        self.classic().request_rejoin(reason);
        self.drive(ctx);
    }

    /// `unsubscribe` and `subscribe` in one: it leaves its classic group, and joins as a new member at the next poll.
    pub fn subscribe_again(&mut self, ctx: &mut Ctx<'_>) {
        self.wake_up();
        self.drop_assignment(ctx);
        self.leave("the consumer unsubscribed from all topics", ctx);
        // The application knows that it has nothing. The other steps are of a join that must still come to its end.
        let is_open = |step: &RebalanceStep| matches!(step, RebalanceStep::Subscribe | RebalanceStep::Assign(..));
        self.own_assignor.iter_mut().for_each(|own| own.steps.retain(is_open));
        self.drive(ctx);
    }

    /// Ends a `poll` that waits (`wakeup`).
    pub fn wake_up(&mut self) {
        if self.application.is_polling() {
            self.application.stop_working();
        }
    }

    /// `commitSync(offsets)`. [`Consumer::take_commit_outcome`] tells when it has returned.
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

    /// Whether the last `commitSync` has succeeded, once it has returned.
    pub fn take_commit_outcome(&mut self) -> Option<bool> {
        self.commit_outcome.take()
    }

    /// Pauses every partition but these.
    pub fn pause_all_but(&mut self, wanted: &SortedSet<TopicPartition>, ctx: &mut Ctx<'_>) {
        let mut resumed = false;
        for (tp, position) in self.subscription.iter_mut() {
            let paused = !wanted.contains(tp);
            resumed |= position.paused && !paused;
            position.paused = paused;
        }
        if resumed {
            self.drive(ctx);
        }
    }

    /// The offset of the next record that a poll gives of a partition, if that is known and in no doubt.
    pub fn position(&self, tp: &TopicPartition) -> Option<i64> {
        self.subscription.get(tp).filter(|position| position.state == FetchState::Fetching)?.offset
    }

    /// How far it was behind a partition's end when it last heard of it (`currentLag`).
    pub fn lag(&self, tp: &TopicPartition) -> Option<i64> {
        Some((self.subscription.get(tp)?.end? - self.position(tp)?).max(0))
    }

    /// Adds a partition to those that it has assigned itself.
    pub fn assign_also(&mut self, tp: &TopicPartition, from: SeekTo, ctx: &mut Ctx<'_>) {
        let mut assigned = self.subscription.assigned();
        assigned.insert(tp.clone());
        self.subscription.assign(&assigned);
        if self.subscription.topics.insert(tp.topic.clone()) {
            self.refresh_wanted();
        }
        self.seek(tp, from, ctx);
        self.drive(ctx);
    }

    /// Takes a partition out of those that it has assigned itself.
    pub fn unassign(&mut self, tp: &TopicPartition) {
        let mut assigned = self.subscription.assigned();
        assigned.remove(tp);
        self.subscription.assign(&assigned);
    }
}

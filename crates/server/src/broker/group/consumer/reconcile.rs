//! A member's way to what it shall have (`CurrentAssignmentBuilder`). It first gives up what it shall not keep, in its old
//! epoch; then it comes to the new epoch and takes what is free; what others still have it takes when they have let go.

use super::member::{ConsumerMember, MemberState};
use super::partitions::Partitions;
use super::refused::Refused;
use crate::wire::ErrorCode;
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use uuid::Uuid;

/// Where a member is to come, and what is known on the way.
pub(super) struct Target<'a> {
    /// The epoch of the target assignment.
    pub(super) epoch: i32,
    /// What the member shall have in it.
    pub(super) partitions: &'a Partitions,
    /// What it says that it has; none when it does not say.
    pub(super) owned: Option<&'a [TopicPartitions]>,
    /// Whether somebody has a partition.
    pub(super) is_taken: &'a dyn Fn(Uuid, i32) -> bool,
}

impl Target<'_> {
    /// The member's next state: the same if it cannot go on yet.
    ///
    /// # Errors
    /// FENCED_MEMBER_EPOCH for one whose state a later Kafka wrote, until it has let go of everything.
    pub(super) fn reconcile(&self, member: &ConsumerMember) -> Result<ConsumerMember, Refused> {
        match member.state {
            MemberState::Stable if member.epoch == self.epoch => Ok(member.clone()),
            MemberState::UnrevokedPartitions if self.still_owns(&member.revoking) => Ok(member.clone()),
            MemberState::UnrevokedPartitions => Ok(self.next(member, member.epoch + 1)),
            MemberState::Stable | MemberState::UnreleasedPartitions => Ok(self.next(member, member.epoch)),
            MemberState::Unknown if self.owned.is_none_or(|owned| !owned.is_empty()) => Err(Refused::new(
                ErrorCode::FENCED_MEMBER_EPOCH,
                "The consumer group member is in a unknown state. The member must abandon all its partitions and \
                 rejoin.",
            )),
            MemberState::Unknown => Ok(self.next(member, self.epoch)),
        }
    }

    /// Whether the member has said nothing, or that it has one of these.
    fn still_owns(&self, revoking: &Partitions) -> bool {
        let Some(owned) = self.owned else { return true };
        owned.iter().any(|topic| topic.partitions.iter().any(|index| revoking.contains(topic.topic_id, *index)))
    }

    fn next(&self, member: &ConsumerMember, epoch: i32) -> ConsumerMember {
        let keeps = member.assigned.filter(|topic, index| self.partitions.contains(topic, index));
        let gives = member.assigned.filter(|topic, index| !self.partitions.contains(topic, index));
        let mut next = member.clone();
        next.previous_epoch = member.epoch;
        if !gives.is_empty() && self.still_owns(&gives) {
            next.epoch = epoch;
            next.state = MemberState::UnrevokedPartitions;
            next.assigned = keeps;
            next.revoking = gives;
            return next;
        }
        let mut waits = false;
        let takes = |topic, index| {
            let is_free = keeps.contains(topic, index) || !(self.is_taken)(topic, index);
            waits |= !is_free;
            is_free
        };
        next.assigned = self.partitions.filter(takes);
        next.epoch = self.epoch;
        next.state = if waits { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        next.revoking = Partitions::default();
        next
    }
}

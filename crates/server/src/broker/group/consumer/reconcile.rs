//! Moves a member toward its target assignment (Kafka's `CurrentAssignmentBuilder`).
//!
//! The member first revokes the partitions it's losing, while still in its old epoch. It then moves to the new epoch
//! and gets the partitions that are free. It gets the rest as other members release them.
//!
//! ```text
//! Stable --> UnrevokedPartitions --> UnreleasedPartitions --> Stable
//!            (waits for itself)      (waits for other members)
//! ```
//!
//! A member skips any state in which it has nothing to wait for, and a new target can send it back to revoking.
//!
//! Two rules make this work. A partition is only assigned when no member owns it, so it never has two owners. And a
//! member revokes before it waits for others, so two members that swap partitions can't deadlock.

use super::member::{ConsumerMember, MemberState};
use super::partitions::Partitions;
use super::rejection::GroupRejection;
use crate::wire::ErrorCode;
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use uuid::Uuid;

/// A member's target assignment, plus the ownership information needed to reconcile it.
pub(super) struct Target<'a> {
    /// The epoch of the target assignment.
    pub(super) epoch: i32,
    /// The member's partitions in the target assignment.
    pub(super) partitions: &'a Partitions,
    /// The partitions that the member reports owning, or `None` if it didn't report any list.
    pub(super) owned: Option<&'a [TopicPartitions]>,
    /// Returns `true` if any member still owns the partition.
    pub(super) is_owned: &'a dyn Fn(Uuid, i32) -> bool,
}

impl Target<'_> {
    /// Returns the member's next state, which is unchanged if it can't make progress yet.
    ///
    /// # Errors
    /// FENCED_MEMBER_EPOCH if a newer version of Kafka wrote the member's state, until the member releases all its
    /// partitions.
    pub(super) fn reconcile(&self, member: &ConsumerMember) -> Result<ConsumerMember, GroupRejection> {
        match member.state {
            MemberState::Stable if member.epoch == self.epoch => Ok(member.clone()),
            // A member acknowledges a revocation by sending a heartbeat that no longer lists those partitions.
            MemberState::UnrevokedPartitions if self.still_owns(&member.revoking) => Ok(member.clone()),
            // The member has acknowledged, so its epoch advances even if a newer target has more for it to revoke.
            MemberState::UnrevokedPartitions => Ok(self.next_assignment(member, member.epoch + 1)),
            // There's a new target, or other members may have released partitions since the last heartbeat.
            MemberState::Stable | MemberState::UnreleasedPartitions => Ok(self.next_assignment(member, member.epoch)),
            MemberState::Unknown if self.owned.is_none_or(|owned| !owned.is_empty()) => Err(GroupRejection::new(
                ErrorCode::FENCED_MEMBER_EPOCH,
                "The consumer group member is in a unknown state. The member must abandon all its partitions and \
                 rejoin.",
            )),
            MemberState::Unknown => Ok(self.next_assignment(member, self.epoch)),
        }
    }

    /// Returns `true` if the member reports owning any of these partitions, or didn't report what it owns.
    fn still_owns(&self, revoking: &Partitions) -> bool {
        let Some(owned) = self.owned else { return true };
        owned.iter().any(|topic| topic.partitions.iter().any(|index| revoking.contains(topic.topic_id, *index)))
    }

    /// Makes a member revoke the partitions it's losing, or else assigns it the target partitions that are free.
    /// `epoch` is the member's epoch while it revokes. With nothing to revoke, it moves straight to the target's.
    fn next_assignment(&self, member: &ConsumerMember, epoch: i32) -> ConsumerMember {
        let kept = member.assigned.filter(|topic, index| self.partitions.contains(topic, index));
        let revoked = member.assigned.filter(|topic, index| !self.partitions.contains(topic, index));
        let mut next = member.clone();
        next.previous_epoch = member.epoch;

        // The response lists only the kept partitions, which is how the member learns what to revoke. The others still
        // count as owned until it acknowledges.
        if !revoked.is_empty() && self.still_owns(&revoked) {
            next.epoch = epoch;
            next.state = MemberState::UnrevokedPartitions;
            next.assigned = kept;
            next.revoking = revoked;
            return next;
        }

        // Assign what's free now, so one slow owner doesn't hold up the member's other partitions.
        let mut has_unreleased = false;
        let can_assign = |topic, index| {
            let is_free = kept.contains(topic, index) || !(self.is_owned)(topic, index);
            has_unreleased |= !is_free;
            is_free
        };
        next.assigned = self.partitions.filter(can_assign);
        next.epoch = self.epoch;
        next.state = if has_unreleased { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        next.revoking = Partitions::default();
        next
    }
}

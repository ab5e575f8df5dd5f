//! Removes members that leave a consumer group or time out.
//!
//! Kafka calls this *fencing*. The member's partitions are free immediately, without a revocation, and the group epoch
//! is bumped so that the next heartbeat computes a new target assignment. If the member is still running, its
//! heartbeats and offset commits fail with UNKNOWN_MEMBER_ID until it rejoins.

use super::draft::Draft;
use super::group::ConsumerGroup;
use super::member::{ConsumerMember, MemberState};
use crate::broker::group::effect::{Effect, GroupEvent, Removal, Turn};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::{Completion, Replay};
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::machine::logging::{Value, log};
use crate::wire::StrBytes;
use std::sync::Arc;

impl GroupShard {
    /// Removes members and bumps the group epoch. If only classic members remain, downgrades the group to a classic
    /// group.
    pub(super) fn fence_members(
        &mut self,
        turn: &mut Turn<'_>,
        group: &Arc<ConsumerGroup>,
        members: &[StrBytes],
        removal: Removal,
        completion: Completion,
    ) {
        if members.is_empty() {
            return self.append_records(turn, Vec::new(), Replay::Now, true, completion);
        }

        for member_id in members {
            let member_id = group.member(member_id).map_or_else(|| member_id.clone(), ConsumerMember::label);
            turn.push(Effect::Event(GroupEvent::Removed { group: group.group_id.clone(), member_id, why: removal }));
        }

        if self.should_downgrade(group, members, 0) {
            let records = self.downgrade_without(turn, group, members);
            return self.append_records(turn, records, Replay::Skip, true, completion);
        }

        let mut draft = Draft::new(ConsumerGroup::clone(group));
        for member_id in members {
            draft.remove(member_id);
        }

        let is_unused = |regex: &&StrBytes| draft.group.regex_subscriber_count(regex) == 0;
        let unused: Vec<StrBytes> = group.regexes().filter(is_unused).cloned().collect();
        for regex in &unused {
            draft.remove_regex(regex);
        }

        let hash = self.image.cached_metadata_hash(draft.group.subscribed_topics(), &mut self.topic_hashes);
        draft.bump_epoch(hash);

        for member_id in members {
            self.cancel_timers(&group.group_id, member_id);
        }
        let (records, replay) = draft.finish();
        self.append_records(turn, records, replay, true, completion);
    }

    fn cancel_timers(&mut self, group_id: &StrBytes, member_id: &StrBytes) {
        let kinds = [TimerKey::Session, TimerKey::Revocation, TimerKey::ClassicJoin, TimerKey::ClassicSync];
        for key in kinds {
            self.timers.cancel(&key(group_id.clone(), member_id.clone()));
        }
    }

    /// Removes a member whose session expired, or that didn't revoke, join, or sync in time.
    pub(in crate::broker::group) fn expire_member(
        &mut self,
        turn: &mut Turn<'_>,
        group_id: &StrBytes,
        member_id: &StrBytes,
        task: TimerTask,
        removal: Removal,
    ) {
        let Some(group) = self.timeline.current().consumer_group(group_id).cloned() else { return };
        let Some(member) = group.member(member_id) else { return };

        // The member has moved to another epoch since the timer was set.
        if matches!(task, TimerTask::Generation(epoch) if epoch != member.epoch) {
            return;
        }

        let reason = match removal {
            Removal::DidNotRevoke => Value::of(
                "it failed to transition from epoch {} within {}ms",
                &[&member.epoch, &member.rebalance_timeout_ms],
            ),
            Removal::DidNotJoin => Value::of("the classic member failed to join within the rebalance timeout", &[]),
            Removal::DidNotSync => Value::of("the member failed to sync within timeout", &[]),
            Removal::SessionExpired | Removal::Left => Value::of("the member session expired", &[]),
        };
        log!(
            turn,
            Info,
            GROUP_METADATA,
            "[GroupId {}] Member {} fenced from the group because {}.",
            group_id,
            member_id,
            reason
        );

        self.fence_members(turn, &group, std::slice::from_ref(member_id), removal, Completion::Nothing);
    }

    /// Starts the member timers for a group that was just loaded from the log. Deadlines aren't stored, so each member
    /// gets its full timeout again.
    pub(in crate::broker::group) fn start_member_timers(&mut self, turn: &Turn<'_>, group: &ConsumerGroup) {
        for member in group.members() {
            // On load, Kafka uses the consumer protocol's session timeout even for classic members.
            let consumer_member = ConsumerMember { classic: None, ..member.clone() };
            self.schedule_session(turn, &group.group_id, &consumer_member);
            if member.state == MemberState::UnrevokedPartitions {
                self.schedule_revocation(turn, &group.group_id, member);
            }
        }
    }
}

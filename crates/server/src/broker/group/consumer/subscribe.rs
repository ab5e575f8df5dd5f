//! Tracks a consumer group's subscriptions and keeps its target assignment up to date.
//!
//! A change to a subscription or a subscribed topic bumps the group epoch, and each new epoch needs a new target
//! assignment. A heartbeat calls these in order:
//!
//! 1. `update_subscription` stores what the member subscribes to.
//! 2. `maybe_bump_group_epoch` also checks the topics' metadata, so new partitions are noticed here, not by clients.
//! 3. `update_target_assignment` runs the assignor for the whole group.
//! 4. `reconcile` moves the member that sent the heartbeat toward its part of the target.

use super::assignor::{MemberSpec, ServerAssignor};
use super::draft::{Draft, target_epoch_record, target_record};
use super::group::ConsumerGroup;
use super::image::ClusterImage;
use super::member::{ConsumerMember, MemberState};
use super::reconcile::Target;
use super::rejection::GroupRejection;
use crate::base::SortedSet;
use crate::broker::group::effect::{GroupEvent, Turn};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use crate::wire::{ErrorCode, StrBytes};
use std::sync::Arc;
use uuid::Uuid;

/// How long a group's topic metadata stays fresh if no change is reported (`METADATA_REFRESH_INTERVAL_MS`).
const REFRESH_INTERVAL_MS: i64 = i32::MAX as i64;

impl GroupShard {
    /// Writes a member's metadata if it changed. Returns `true` if the group epoch must be bumped.
    pub(super) fn update_subscription(
        &mut self,
        turn: &Turn<'_>,
        draft: &mut Draft,
        member: &ConsumerMember,
        updated: &ConsumerMember,
    ) -> Result<bool, GroupRejection> {
        // A new group always advances past epoch 0.
        let mut bump_epoch = draft.group.epoch == 0;
        let before = draft.group.clone();

        // Every change is stored, but only a change to the subscription needs a new assignment.
        if updated != member {
            draft.write(updated.metadata_record(&before.group_id));
            bump_epoch |= updated.topics != member.topics;
        }

        bump_epoch |= self.subscribe_to_regex(turn, draft, &before, member, updated)?;
        Ok(bump_epoch)
    }

    /// Bumps the group epoch if `bump_epoch` is set or the group's topics have changed.
    pub(super) fn maybe_bump_group_epoch(&mut self, turn: &Turn<'_>, draft: &mut Draft, bump_epoch: bool) {
        let now_ms = turn.now_ms();
        let group_id = draft.group.group_id.clone();

        // Skip the hash while the metadata is fresh. A change to a subscribed topic clears the deadline. Ignore a
        // deadline that was set for an epoch that never made it into the log.
        let is_fresh = |(until_ms, epoch): &(i64, i32)| now_ms < *until_ms && draft.group.epoch >= *epoch;
        if !bump_epoch && self.metadata_refresh_deadlines.get(&group_id).is_some_and(is_fresh) {
            return;
        }

        let hash = self.image.cached_metadata_hash(draft.group.subscribed_topics(), &mut self.topic_hashes);
        if bump_epoch || hash != draft.group.metadata_hash {
            draft.bump_epoch(hash);
        }
        self.metadata_refresh_deadlines.insert(group_id.clone(), (now_ms + REFRESH_INTERVAL_MS, draft.group.epoch));

        // The hash replaces the record in which Kafka 4.0 stored the topics' metadata (KIP-1101).
        if draft.group.has_partition_metadata {
            draft.write(super::draft::partition_metadata_tombstone(&group_id));
        }
    }

    /// Computes a new target assignment if the current one is older than the group epoch. Returns the event to report.
    pub(super) fn update_target_assignment(&mut self, draft: &mut Draft) -> Result<Option<GroupEvent>, GroupRejection> {
        let epoch = draft.group.epoch;
        if epoch <= draft.group.assignment_epoch {
            return Ok(None);
        }

        let assignor = self.assignor_of(&draft.group);
        let assigned = assign(&draft.group, &self.image, assignor).map_err(|reason| {
            let message = format!("Failed to compute a new target assignment for epoch {epoch}: {reason}");
            GroupRejection::new(ErrorCode::UNKNOWN_SERVER_ERROR, message)
        })?;

        // Write only the targets that changed, so a small change to a large group takes few records.
        let group_id = draft.group.group_id.clone();
        let members: Vec<StrBytes> = draft.group.members().map(|member| member.member_id.clone()).collect();
        for (member_id, partitions) in members.iter().zip(&assigned) {
            if !draft.group.has_target(member_id) || draft.group.target(member_id) != *partitions {
                draft.write(target_record(&group_id, member_id, partitions));
            }
        }
        draft.write(target_epoch_record(&group_id, Some(epoch)));

        let topics = draft.group.subscribed_topics().filter_map(|name| self.image.topic(name));
        let topics = topics.map(|topic| (topic.id, topic.name.clone())).collect();
        let label =
            |member_id: &StrBytes| draft.group.member(member_id).map_or_else(StrBytes::new, ConsumerMember::label);
        let assignment = members.iter().map(label).zip(assigned).collect();
        Ok(Some(GroupEvent::Targeted { group: group_id, epoch, assignment, topics }))
    }

    /// Returns the members' preferred assignor, or else the first one configured on the broker.
    pub fn assignor_of(&self, group: &ConsumerGroup) -> ServerAssignor {
        let assignors = &self.config.consumer.assignors;
        let preferred =
            group.preferred_assignor().and_then(|name| assignors.iter().find(|assignor| *assignor.name == **name));
        preferred.or_else(|| assignors.first()).copied().unwrap_or(ServerAssignor::UNIFORM)
    }

    /// Moves a member one step toward its target assignment. The member has its rebalance timeout to revoke any
    /// partitions.
    pub(super) fn reconcile(
        &mut self,
        turn: &Turn<'_>,
        draft: &mut Draft,
        member: &ConsumerMember,
        owned: Option<&[TopicPartitions]>,
    ) -> Result<ConsumerMember, GroupRejection> {
        let epoch = draft.group.assignment_epoch;
        if member.is_reconciled_to(epoch) {
            return Ok(member.clone());
        }

        let partitions = &draft.group.target(&member.member_id);
        let is_owned = &|topic, index| draft.group.is_owned(topic, index);
        let next = Target { epoch, partitions, owned, is_owned }.reconcile(member)?;
        if next == *member {
            return Ok(next);
        }

        debug_assert!(
            next.assigned.each().all(|(topic, index)| partitions.contains(topic, index)),
            "a member is only assigned partitions from its target"
        );
        debug_assert!(
            next.assigned
                .each()
                .all(|(topic, index)| member.assigned.contains(topic, index) || !draft.group.is_owned(topic, index)),
            "a partition only moves after its owner has released it"
        );

        let group_id = draft.group.group_id.clone();
        draft.write(next.assignment_record(&group_id));

        // A classic member revokes by rejoining, so its join and sync timers apply instead.
        if !next.is_classic() {
            self.schedule_revocation(turn, &group_id, &next);
        }
        Ok(next)
    }

    /// Starts the revocation timer if the member has partitions to revoke, and cancels it otherwise.
    pub(super) fn schedule_revocation(&mut self, turn: &Turn<'_>, group_id: &StrBytes, member: &ConsumerMember) {
        // Without this timer, a member that sends heartbeats but never revokes would block the new owner forever.
        let key = TimerKey::Revocation(group_id.clone(), member.member_id.clone());
        if member.state == MemberState::UnrevokedPartitions {
            let timeout_ms = member.rebalance_timeout_ms.into();
            self.timers.schedule(key, turn.now, timeout_ms, TimerTask::Generation(member.epoch));
        } else {
            self.timers.cancel(&key);
        }
    }
}

/// Returns the existing topics that a member subscribes to, by name or by regular expression.
fn subscribed_topic_ids(group: &ConsumerGroup, image: &ClusterImage, member: &ConsumerMember) -> Arc<SortedSet<Uuid>> {
    let resolved = group.resolved_regexes.get(&member.regex).into_iter().flat_map(|regex| &*regex.topics);
    let ids = member.topics.iter().chain(resolved).filter_map(|name| image.topic(name)).map(|topic| topic.id);
    Arc::new(ids.collect())
}

/// Computes each member's target assignment, in member order.
fn assign(
    group: &ConsumerGroup,
    image: &ClusterImage,
    assignor: ServerAssignor,
) -> Result<Vec<super::partitions::Partitions>, String> {
    // If all members have the same subscription, look its topics up only once.
    let is_homogeneous = group.is_homogeneous();
    let mut shared_topics = None;
    let members = group.members().map(|member| {
        let topics = match (&shared_topics, is_homogeneous) {
            (Some(topics), true) => Arc::clone(topics),
            _ => subscribed_topic_ids(group, image, member),
        };
        shared_topics.get_or_insert_with(|| topics.clone());

        // The assignor starts from the previous target, not from what members own so far.
        let assigned = group.target(&member.member_id);
        MemberSpec { member_id: &member.member_id, instance: member.instance.as_ref(), topics, assigned }
    });

    let members: Vec<MemberSpec<'_>> = members.collect();
    (assignor.assign)(&members, is_homogeneous, &|topic| image.partition_count(topic))
}

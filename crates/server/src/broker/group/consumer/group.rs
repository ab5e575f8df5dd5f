//! Tracks a consumer group's members, subscriptions, and current and target assignments (Kafka's `ConsumerGroup`).
//!
//! The *target* assignment is where the assignor wants each partition to be. A member's *current* assignment is what
//! it has been given so far. The two differ while the group is reconciling.
//!
//! A group must only change by replaying log records, so that it can be rolled back when a write fails. A new
//! coordinator replays the same records, so it can continue in the middle of a reconciliation. The subscription counts
//! and the set of owned partitions aren't in the log, but are updated with each record.

use super::member::{ConsumerMember, MemberState};
use super::partitions::Partitions;
use crate::base::{OrdMap, OrdSet, SortedSet};
use crate::broker::group::classic::{CONSUMER, java_bucket};
use crate::wire::group_records::*;
use crate::wire::{GroupRecord, StrBytes};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsumerGroupState {
    /// The group has no members.
    Empty,
    /// The target assignment is older than the group epoch. The next heartbeat computes a new one.
    Assigning,
    /// Some members haven't reached their target assignment yet.
    Reconciling,
    /// Every member has reached its target assignment.
    Stable,
}

impl ConsumerGroupState {
    /// Returns the state's name as it appears in responses.
    pub fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Assigning => "Assigning",
            Self::Reconciling => "Reconciling",
            Self::Stable => "Stable",
        }
    }
}

/// The subscription counts for one topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Subscribers {
    /// The number of members that subscribe to the topic by name.
    by_name: usize,
    /// The number of regular expressions that match the topic.
    by_regex: usize,
}

/// The topics that a regular expression matched.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ResolvedRegex {
    pub(super) topics: Arc<SortedSet<StrBytes>>,
    /// The metadata log offset at which the expression was resolved.
    pub(super) version: i64,
    /// When the expression was resolved (ms since the Unix epoch).
    pub(super) timestamp_ms: i64,
}

/// Member counts by name. Entries are removed when they reach zero.
type Counts = OrdMap<StrBytes, usize>;

#[derive(Clone, Debug)]
pub struct ConsumerGroup {
    pub(super) group_id: StrBytes,
    /// Increases whenever the group's members or topics change.
    pub(super) epoch: i32,
    /// The epoch of the target assignment, or -1 after its record is deleted.
    pub(super) assignment_epoch: i32,
    /// A hash of the subscribed topics' metadata as of this epoch. It detects changes such as added partitions.
    pub(super) metadata_hash: i64,
    /// Whether the log contains a partition metadata record for the group, as written by Kafka 4.0.
    pub(super) has_partition_metadata: bool,
    members: OrdMap<StrBytes, Arc<ConsumerMember>>,
    /// Member IDs by instance ID.
    static_members: OrdMap<StrBytes, StrBytes>,
    /// The target assignment by member ID.
    target: OrdMap<StrBytes, Partitions>,
    /// Partitions that are assigned to a member or are still pending revocation.
    owned_partitions: OrdSet<(Uuid, i32)>,
    topics: OrdMap<StrBytes, Subscribers>,
    regexes: Counts,
    pub(super) resolved_regexes: OrdMap<StrBytes, ResolvedRegex>,
    assignors: Counts,
    classic_members: usize,
    classic_protocols: Counts,
}

impl ConsumerGroup {
    pub(in crate::broker::group) fn new(group_id: StrBytes) -> Self {
        Self {
            group_id,
            epoch: 0,
            assignment_epoch: 0,
            metadata_hash: 0,
            has_partition_metadata: false,
            members: OrdMap::new(),
            static_members: OrdMap::new(),
            target: OrdMap::new(),
            owned_partitions: OrdSet::new(),
            topics: OrdMap::new(),
            regexes: Counts::new(),
            resolved_regexes: OrdMap::new(),
            assignors: Counts::new(),
            classic_members: 0,
            classic_protocols: Counts::new(),
        }
    }

    pub fn group_id(&self) -> &StrBytes {
        &self.group_id
    }

    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns the epoch of the target assignment.
    pub fn assignment_epoch(&self) -> i32 {
        self.assignment_epoch
    }

    /// Returns the group's state, which is derived from its epochs and members rather than stored.
    pub fn state(&self) -> ConsumerGroupState {
        if self.members.is_empty() {
            ConsumerGroupState::Empty
        } else if self.epoch > self.assignment_epoch {
            ConsumerGroupState::Assigning
        } else if self.members().all(|member| member.is_reconciled_to(self.assignment_epoch)) {
            ConsumerGroupState::Stable
        } else {
            ConsumerGroupState::Reconciling
        }
    }

    /// Returns the members, sorted by ID.
    pub fn members(&self) -> impl ExactSizeIterator<Item = &ConsumerMember> + Clone {
        self.members.values().map(|member| &**member)
    }

    pub fn member(&self, member_id: &StrBytes) -> Option<&ConsumerMember> {
        self.members.get(member_id).map(|member| &**member)
    }

    /// Looks up a static member by instance ID.
    pub fn static_member(&self, instance: &StrBytes) -> Option<&ConsumerMember> {
        self.member(self.static_members.get(instance)?)
    }

    /// Returns a member's target assignment.
    pub fn target(&self, member_id: &StrBytes) -> Partitions {
        self.target.get(member_id).cloned().unwrap_or_default()
    }

    pub(super) fn has_target(&self, member_id: &StrBytes) -> bool {
        self.target.contains_key(member_id)
    }

    /// Returns `true` if any member subscribes to `topic`, by name or by regular expression.
    pub fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        self.topics.contains_key(topic)
    }

    pub(super) fn subscribed_topics(&self) -> impl Iterator<Item = &StrBytes> {
        self.topics.keys()
    }

    /// Returns `true` if any member still owns the partition.
    pub(super) fn is_owned(&self, topic: Uuid, partition: i32) -> bool {
        self.owned_partitions.contains(&(topic, partition))
    }

    /// Returns the number of members that subscribe to a regular expression.
    pub(super) fn regex_subscriber_count(&self, regex: &StrBytes) -> usize {
        self.regexes.get(regex).copied().unwrap_or(0)
    }

    pub(super) fn regexes(&self) -> impl ExactSizeIterator<Item = &StrBytes> {
        self.regexes.keys()
    }

    /// Returns `true` if the subscription counts alone show that all members subscribe to the same topics.
    pub(super) fn is_homogeneous(&self) -> bool {
        let members = self.members.len();
        match self.regexes.values().next() {
            None => self.topics.values().all(|topic| topic.by_name == members),
            Some(count) if *count == members => {
                self.topics.values().all(|topic| topic.by_regex == 1 && topic.by_name == 0)
            }
            Some(_) => false,
        }
    }

    /// Returns the assignor that the most members request. Ties are broken by Java `HashMap` order.
    pub(super) fn preferred_assignor(&self) -> Option<&StrBytes> {
        let max_count = self.assignors.values().max()?;
        let winners = self.assignors.iter().filter(|(_, count)| *count == max_count).map(|(name, _)| name);
        winners.min_by_key(|name| java_bucket(name, self.assignors.len()))
    }

    pub(super) fn classic_members(&self) -> usize {
        self.classic_members
    }

    /// Returns `true` if a classic member can join, which requires a protocol that all existing classic members
    /// support.
    pub(super) fn supports<'a>(&self, protocol_type: &str, mut names: impl Iterator<Item = &'a StrBytes>) -> bool {
        let is_supported_by_all =
            |name: &StrBytes| self.classic_protocols.get(name).copied().unwrap_or(0) == self.classic_members;
        protocol_type == CONSUMER && names.any(is_supported_by_all)
    }

    /// Returns `true` if `member` is waiting for a partition that another member hasn't released.
    pub(super) fn is_waiting_for_release(&self, member: &ConsumerMember) -> bool {
        let is_unreleased = |(topic, index)| !member.assigned.contains(topic, index) && self.is_owned(topic, index);
        member.state == MemberState::UnreleasedPartitions && self.target(&member.member_id).each().any(is_unreleased)
    }

    /// Applies a record to the group. Returns `false` if the record deletes the group.
    pub(in crate::broker::group) fn replay(&mut self, record: &GroupRecord) -> bool {
        match record {
            GroupRecord::ConsumerGroupMetadata(_, Some(value)) => {
                self.epoch = value.epoch;
                self.metadata_hash = value.metadata_hash;
            }
            GroupRecord::ConsumerGroupMetadata(_, None) => return false,
            GroupRecord::ConsumerGroupPartitionMetadata(_, value) => self.has_partition_metadata = value.is_some(),
            GroupRecord::ConsumerGroupTargetAssignmentMetadata(_, value) => {
                self.assignment_epoch = value.as_ref().map_or(-1, |value| value.assignment_epoch);
            }
            GroupRecord::ConsumerGroupTargetAssignmentMember(key, Some(value)) => {
                self.target.insert(key.member_id.clone(), Partitions::from_record(&value.topic_partitions));
            }
            GroupRecord::ConsumerGroupTargetAssignmentMember(key, None) => {
                self.target.remove(&key.member_id);
            }
            GroupRecord::ConsumerGroupMemberMetadata(key, Some(value)) => {
                self.update_member(&key.member_id, |member| member.apply_metadata(value));
            }
            GroupRecord::ConsumerGroupMemberMetadata(key, None) => self.remove(&key.member_id),
            GroupRecord::ConsumerGroupCurrentMemberAssignment(key, Some(value)) => {
                self.update_member(&key.member_id, |member| member.apply_assignment(value));
            }
            GroupRecord::ConsumerGroupCurrentMemberAssignment(key, None) => {
                if self.members.contains_key(&key.member_id) {
                    self.update_member(&key.member_id, ConsumerMember::clear_assignment);
                }
            }
            GroupRecord::ConsumerGroupRegularExpression(key, value) => {
                self.update_resolved_regex(&key.regular_expression, value.as_ref());
            }
            GroupRecord::OffsetCommit(..) | GroupRecord::GroupMetadata(..) | GroupRecord::Share(..) => {}
        }

        debug_assert!(self.classic_members <= self.members.len(), "`classic_members` only counts current members");
        true
    }

    /// Applies `change` to a member, creating the member if needed, and updates everything derived from it.
    fn update_member(&mut self, member_id: &StrBytes, change: impl FnOnce(&mut ConsumerMember)) {
        let before = self.members.get(member_id).cloned();
        let mut member = before.as_deref().cloned().unwrap_or_else(|| ConsumerMember::new(member_id.clone()));
        change(&mut member);

        self.update_owned_partitions(before.as_deref(), Some(&member));
        if let Some(before) = &before {
            self.update_counts(before, &member, -1);
        }
        self.update_counts(&member, before.as_deref().unwrap_or(&ConsumerMember::new(StrBytes::new())), 1);

        if let Some(instance) = &member.instance {
            self.static_members.insert(instance.clone(), member_id.clone());
        }
        self.members.insert(member_id.clone(), Arc::new(member));
    }

    fn remove(&mut self, member_id: &StrBytes) {
        let Some(member) = self.members.remove(member_id) else { return };
        self.update_owned_partitions(Some(&member), None);
        self.update_counts(&member, &ConsumerMember::new(StrBytes::new()), -1);

        // The instance ID may already belong to this member's replacement.
        let instance = member.instance.as_ref();
        if let Some(instance) = instance.filter(|instance| self.static_members.get(*instance) == Some(member_id)) {
            self.static_members.remove(instance);
        }
    }

    /// Updates `owned_partitions` with the partitions that a member gained or lost.
    fn update_owned_partitions(&mut self, before: Option<&ConsumerMember>, after: Option<&ConsumerMember>) {
        // A partition that's pending revocation is still owned, because the member may still be consuming it.
        let owns = |member: Option<&ConsumerMember>, (topic, index)| {
            member.is_some_and(|it| it.assigned.contains(topic, index) || it.revoking.contains(topic, index))
        };
        if let Some((before, after)) = before.zip(after)
            && before.assigned == after.assigned
            && before.revoking == after.revoking
        {
            return;
        }

        if let Some(before) = before {
            let partitions =
                before.assigned.each().chain(before.revoking.each()).filter(|partition| !owns(after, *partition));
            for partition in partitions {
                self.owned_partitions.remove(&partition);
            }
        }

        if let Some(after) = after {
            let partitions =
                after.assigned.each().chain(after.revoking.each()).filter(|partition| !owns(before, *partition));
            for partition in partitions {
                self.owned_partitions.insert(partition);
            }
        }
    }

    /// Adds `delta` to the group's counts for each property in which `member` differs from `other`.
    fn update_counts(&mut self, member: &ConsumerMember, other: &ConsumerMember, delta: isize) {
        if member.topics != other.topics {
            for topic in &*member.topics {
                self.update_subscribers(topic, |topic| topic.by_name = topic.by_name.saturating_add_signed(delta));
            }
        }

        if member.regex != other.regex && !member.regex.is_empty() {
            adjust_count(&mut self.regexes, &member.regex, delta);
        }

        if member.assignor != other.assignor
            && let Some(assignor) = &member.assignor
        {
            adjust_count(&mut self.assignors, assignor, delta);
        }

        if member.classic != other.classic {
            let protocols = member.classic.iter().flat_map(|classic| &classic.supported_protocols);
            for protocol in protocols {
                adjust_count(&mut self.classic_protocols, &protocol.name, delta);
            }
            if member.is_classic() {
                self.classic_members = self.classic_members.saturating_add_signed(delta);
            }
        }
    }

    fn update_subscribers(&mut self, topic: &StrBytes, update: impl FnOnce(&mut Subscribers)) {
        let mut subscribers = self.topics.get(topic).copied().unwrap_or_default();
        update(&mut subscribers);
        if subscribers == Subscribers::default() {
            self.topics.remove(topic);
        } else {
            self.topics.insert(topic.clone(), subscribers);
        }
    }

    /// Replaces the topics that a regular expression matches. `None` removes the expression.
    fn update_resolved_regex(&mut self, regex: &StrBytes, value: Option<&ConsumerGroupRegularExpressionValue>) {
        for topic in self.resolved_regexes.remove(regex).iter().flat_map(|before| &*before.topics) {
            self.update_subscribers(topic, |topic| topic.by_regex = topic.by_regex.saturating_sub(1));
        }

        let Some(value) = value else { return };
        let topics: SortedSet<StrBytes> = value.topics.iter().cloned().collect();
        for topic in topics.iter() {
            self.update_subscribers(topic, |topic| topic.by_regex += 1);
        }

        let resolved =
            ResolvedRegex { topics: Arc::new(topics), version: value.version, timestamp_ms: value.timestamp };
        self.resolved_regexes.insert(regex.clone(), resolved);
    }
}

fn adjust_count(counts: &mut Counts, key: &StrBytes, delta: isize) {
    match counts.get(key).copied().unwrap_or(0).saturating_add_signed(delta) {
        0 => counts.remove(key),
        count => counts.insert(key.clone(), count),
    };
}

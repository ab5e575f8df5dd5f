//! Stages a request's changes on a copy of the group.
//!
//! Each record is applied to the copy as soon as it's staged. If the request is rejected, the draft is discarded.

use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use crate::broker::group::writes::Replay;
use crate::wire::group_records::*;
use crate::wire::{GroupRecord, StrBytes};
use std::sync::Arc;

/// The updated group and the records that produce it.
#[derive(Clone, Debug)]
pub(in crate::broker::group) struct Draft {
    pub(super) group: ConsumerGroup,
    pub(super) records: Vec<GroupRecord>,
}

impl Draft {
    pub(super) fn new(group: ConsumerGroup) -> Self {
        Self { group, records: Vec::new() }
    }

    /// Returns the staged records and a `Replay` that contains the updated group.
    pub(super) fn finish(self) -> (Vec<GroupRecord>, Replay) {
        (self.records, Replay::Done(Arc::new(self.group)))
    }

    /// Stages a record and applies it to the copy, so the request's later steps see its effect.
    pub(super) fn write(&mut self, record: GroupRecord) {
        self.group.replay(&record);
        self.records.push(record);
    }

    /// Stages the next group epoch, which makes the target assignment out of date.
    pub(super) fn bump_epoch(&mut self, metadata_hash: i64) {
        self.write(epoch_record(&self.group.group_id, self.group.epoch + 1, metadata_hash));
    }

    /// Stages the tombstones that remove a member.
    pub(super) fn remove(&mut self, member_id: &StrBytes) {
        let group_id = self.group.group_id.clone();
        for record in member_tombstones(&group_id, member_id) {
            self.write(record);
        }
    }

    /// Replaces a static member that rejoined with a new ID. The new member inherits the old one's state and starts at
    /// epoch 0.
    pub(super) fn replace(&mut self, old_id: &StrBytes, new_id: StrBytes) -> ConsumerMember {
        let old = self.group.member(old_id).expect("the replaced member is in the group");
        let new = ConsumerMember { member_id: new_id, epoch: 0, previous_epoch: 0, ..old.clone() };
        let target = self.group.target(old_id);

        // The target and current assignments carry over, so the replacement itself moves no partitions.
        self.remove(old_id);
        let group_id = self.group.group_id.clone();
        self.write(new.metadata_record(&group_id));
        self.write(target_record(&group_id, &new.member_id, &target));
        self.write(new.assignment_record(&group_id));
        new
    }

    /// Stages a tombstone for a regular expression that has no subscribers left.
    pub(super) fn remove_regex(&mut self, regex: &StrBytes) {
        let key = ConsumerGroupRegularExpressionKey {
            group_id: self.group.group_id.clone(),
            regular_expression: regex.clone(),
        };
        self.write(GroupRecord::ConsumerGroupRegularExpression(key, None));
    }
}

pub(super) fn epoch_record(group_id: &StrBytes, epoch: i32, metadata_hash: i64) -> GroupRecord {
    let key = ConsumerGroupMetadataKey { group_id: group_id.clone() };
    GroupRecord::ConsumerGroupMetadata(key, Some(ConsumerGroupMetadataValue { epoch, metadata_hash }))
}

pub(super) fn target_record(
    group_id: &StrBytes,
    member_id: &StrBytes,
    partitions: &super::partitions::Partitions,
) -> GroupRecord {
    let key = ConsumerGroupTargetAssignmentMemberKey { group_id: group_id.clone(), member_id: member_id.clone() };
    let value = ConsumerGroupTargetAssignmentMemberValue { topic_partitions: partitions.to_record() };
    GroupRecord::ConsumerGroupTargetAssignmentMember(key, Some(value))
}

pub(super) fn target_epoch_record(group_id: &StrBytes, epoch: Option<i32>) -> GroupRecord {
    let key = ConsumerGroupTargetAssignmentMetadataKey { group_id: group_id.clone() };
    let value = epoch.map(|assignment_epoch| ConsumerGroupTargetAssignmentMetadataValue { assignment_epoch });
    GroupRecord::ConsumerGroupTargetAssignmentMetadata(key, value)
}

pub(super) fn partition_metadata_tombstone(group_id: &StrBytes) -> GroupRecord {
    GroupRecord::ConsumerGroupPartitionMetadata(ConsumerGroupPartitionMetadataKey { group_id: group_id.clone() }, None)
}

/// Returns the tombstones for a member's current assignment, target assignment, and metadata.
fn member_tombstones(group_id: &StrBytes, member_id: &StrBytes) -> [GroupRecord; 3] {
    let group_id = group_id.clone();
    let member_id = member_id.clone();
    let current = ConsumerGroupCurrentMemberAssignmentKey { group_id: group_id.clone(), member_id: member_id.clone() };
    let target = ConsumerGroupTargetAssignmentMemberKey { group_id: group_id.clone(), member_id: member_id.clone() };
    [
        GroupRecord::ConsumerGroupCurrentMemberAssignment(current, None),
        GroupRecord::ConsumerGroupTargetAssignmentMember(target, None),
        GroupRecord::ConsumerGroupMemberMetadata(ConsumerGroupMemberMetadataKey { group_id, member_id }, None),
    ]
}

impl ConsumerGroup {
    /// Returns the tombstones that delete the group and everything in it.
    pub(in crate::broker::group) fn tombstones(&self) -> Vec<GroupRecord> {
        let group_id = &self.group_id;
        let member_records: Vec<[GroupRecord; 3]> =
            self.members().map(|member| member_tombstones(group_id, &member.member_id)).collect();
        let nth = |n: usize| member_records.iter().map(move |records| records[n].clone());

        // Kafka's replay requires this order: assignments before their members, and the group itself last.
        let mut records: Vec<GroupRecord> = nth(0).chain(nth(1)).collect();
        records.push(target_epoch_record(group_id, None));
        records.extend(nth(2));
        records.extend(self.resolved_regexes.keys().map(|regex| {
            let key =
                ConsumerGroupRegularExpressionKey { group_id: group_id.clone(), regular_expression: regex.clone() };
            GroupRecord::ConsumerGroupRegularExpression(key, None)
        }));
        records.push(partition_metadata_tombstone(group_id));
        let key = ConsumerGroupMetadataKey { group_id: group_id.clone() };
        records.push(GroupRecord::ConsumerGroupMetadata(key, None));
        records
    }
}

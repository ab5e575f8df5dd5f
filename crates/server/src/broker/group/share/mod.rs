//! Coordinates the membership of share groups (KIP-932).
//!
//! This is the consumer protocol without revocation: a partition can have several members, so each one takes its target
//! assignment at its next heartbeat. A partition is only assigned once the share coordinator has state for it
//! (`state`). The rest of the share group code is in `broker::share`.

mod assignor;
mod heartbeat;
mod state;

pub(in crate::broker) use heartbeat::error_response;
pub use state::StateChange;

use super::shard::GroupShard;
use super::timeline::GroupSnapshot;
use crate::base::reports::{MemberInfo, ShareGroupInfo};
use crate::base::{SortedSet, TopicPartition, member_name};
use crate::wire::share::{DescribedGroup, DescribedMember, NamedAssignment, NamedPartitions, TopicPartitions};
use crate::wire::share_records::{
    GroupEpoch, MemberAssignment, MemberMetadata, ShareGroupKey, ShareGroupValue, StatePartitions, TargetEpoch,
};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

/// A share group. It only changes by replaying records.
#[derive(Clone, Debug)]
pub(super) struct ShareGroup {
    pub(super) id: StrBytes,
    epoch: GroupEpoch,
    target: TargetEpoch,
    members: Vec<ShareMember>,
    partitions: StatePartitions,
}

#[derive(Clone, Debug, Default)]
struct ShareMember {
    id: StrBytes,
    metadata: MemberMetadata,
    target: Option<Vec<TopicPartitions>>,
    current: MemberAssignment,
}

impl ShareMember {
    /// Returns the member's name in the trace.
    fn label(&self) -> StrBytes {
        StrBytes::from_string(member_name::of(&self.metadata.client_id, &self.id))
    }

    fn target(&self) -> &[TopicPartitions] {
        self.target.as_deref().unwrap_or_default()
    }
}

/// An error code with Kafka's message.
type Rejection = (ErrorCode, String);

impl ShareGroup {
    pub(super) fn new(id: StrBytes) -> Self {
        let (epoch, target) = (GroupEpoch { epoch: 1, metadata_hash: 0 }, TargetEpoch { epoch: 1, timestamp_ms: 0 });
        Self { id, epoch, target, members: Vec::new(), partitions: StatePartitions::default() }
    }

    pub(super) fn state(&self) -> StrBytes {
        StrBytes::from_static_str(if self.members.is_empty() { "Empty" } else { "Stable" })
    }

    fn member(&self, id: &StrBytes) -> Option<&ShareMember> {
        self.members.iter().find(|member| member.id == *id)
    }

    fn topics(&self) -> SortedSet<StrBytes> {
        self.members.iter().flat_map(|member| &member.metadata.topics).cloned().collect()
    }

    /// Applies a record. Returns `false` if it deletes the group.
    pub(super) fn replay(&mut self, member_id: &StrBytes, value: &ShareGroupValue) -> bool {
        match value {
            ShareGroupValue::Epoch(None) => return false,
            ShareGroupValue::Epoch(Some(epoch)) => self.epoch = epoch.clone(),
            ShareGroupValue::TargetEpoch(target) => self.target = target.clone().unwrap_or_default(),
            ShareGroupValue::Partitions(partitions) => self.partitions = partitions.clone().unwrap_or_default(),
            ShareGroupValue::Member(None) => self.members.retain(|member| member.id != *member_id),
            ShareGroupValue::Member(Some(metadata)) => self.member_mut(member_id).metadata = metadata.clone(),
            ShareGroupValue::Target(Some(target)) => {
                self.member_mut(member_id).target = Some(target.topic_partitions.clone())
            }
            ShareGroupValue::Current(Some(current)) => self.member_mut(member_id).current = current.clone(),
            // The member's own tombstone follows.
            ShareGroupValue::Target(None) | ShareGroupValue::Current(None) => {}
        }
        true
    }

    fn member_mut(&mut self, id: &StrBytes) -> &mut ShareMember {
        let index = self.members.partition_point(|member| member.id < *id);
        if self.members.get(index).is_none_or(|member| member.id != *id) {
            self.members.insert(index, ShareMember { id: id.clone(), ..ShareMember::default() });
        }
        &mut self.members[index]
    }

    /// Applies a change to this copy of the group, and adds its record to `records`.
    fn write(&mut self, member_id: &StrBytes, value: ShareGroupValue, records: &mut Vec<GroupRecord>) {
        self.replay(member_id, &value);
        records.push(self.record(member_id, value));
    }

    fn record(&self, member_id: &StrBytes, value: ShareGroupValue) -> GroupRecord {
        GroupRecord::Share(ShareGroupKey { group_id: self.id.clone(), member_id: member_id.clone() }, value)
    }
}

/// Returns a copy of a share group, or a new one if `create_if_missing` is set. Fails if the ID belongs to another type
/// of group.
fn find_share_group(snapshot: &GroupSnapshot, id: &StrBytes, create_if_missing: bool) -> Result<ShareGroup, Rejection> {
    let reason = match snapshot.share_group(id) {
        Some(group) => return Ok(group.clone()),
        None if snapshot.has_group(id) => "is not a share group",
        None if create_if_missing => return Ok(ShareGroup::new(id.clone())),
        None => "not found",
    };
    Err((ErrorCode::GROUP_ID_NOT_FOUND, format!("Group {id} {reason}.")))
}

impl GroupShard {
    /// Returns the tombstones that delete a share group, which must have no members and no state left.
    pub(super) fn share_tombstones(&self, group: &ShareGroup) -> Result<Vec<GroupRecord>, ErrorCode> {
        if !group.members.is_empty() {
            return Err(ErrorCode::NON_EMPTY_GROUP);
        }
        if !self.share_state_topics(&group.id, false).is_empty() {
            return Err(ErrorCode::COORDINATOR_NOT_AVAILABLE);
        }
        let values =
            [ShareGroupValue::TargetEpoch(None), ShareGroupValue::Partitions(None), ShareGroupValue::Epoch(None)];
        Ok(values.into_iter().map(|value| group.record(&StrBytes::new(), value)).collect())
    }

    /// Describes a group from committed state. The caller fills in its ID and authorized operations.
    pub(in crate::broker) fn describe_share_group(&self, id: &StrBytes) -> DescribedGroup {
        let group = match find_share_group(self.timeline.committed(), id, false) {
            Ok(group) => group,
            Err((error, message)) => {
                return DescribedGroup {
                    error_code: error.0,
                    error_message: Some(message.into()),
                    ..Default::default()
                };
            }
        };
        let with_topic_name = |TopicPartitions { topic_id, partitions }| {
            Some(NamedPartitions { topic_id, topic_name: self.image.topic_name(topic_id)?, partitions })
        };
        let member = |ShareMember { id, metadata, current, .. }| DescribedMember {
            member_id: id,
            rack_id: metadata.rack_id,
            member_epoch: current.epoch,
            client_id: metadata.client_id,
            client_host: metadata.client_host,
            subscribed_topic_names: metadata.topics,
            assignment: NamedAssignment {
                topic_partitions: current.partitions.into_iter().filter_map(with_topic_name).collect(),
            },
        };
        DescribedGroup {
            group_state: group.state(),
            group_epoch: group.epoch.epoch,
            assignment_epoch: group.target.epoch,
            assignor_name: StrBytes::from_static_str("simple"),
            members: group.members.into_iter().map(member).collect(),
            ..DescribedGroup::default()
        }
    }

    fn to_topic_partitions(&self, topics: &[TopicPartitions]) -> Vec<TopicPartition> {
        let mut partitions = Vec::new();
        for topic in topics {
            let Some(name) = self.image.topic_name(topic.topic_id) else { continue };
            partitions.extend(topic.partitions.iter().map(|index| TopicPartition::new(&*name, *index)));
        }
        partitions
    }

    /// Returns the share groups, including uncommitted changes.
    pub fn share_groups(&self) -> Vec<ShareGroupInfo> {
        let info = |group: &ShareGroup| {
            let members = group.members.iter().map(|member| MemberInfo {
                id: (*member.id).into(),
                client: (*member.metadata.client_id).into(),
                host: (*member.metadata.client_host).into(),
                assigned: self.to_topic_partitions(&member.current.partitions),
                target: Some((member.current.epoch, self.to_topic_partitions(member.target()))),
                session: self.session(&group.id, &member.id),
                ..MemberInfo::default()
            });
            ShareGroupInfo { id: (*group.id).into(), epoch: group.epoch.epoch, members: members.collect() }
        };
        self.timeline.current().share_groups().map(info).collect()
    }
}

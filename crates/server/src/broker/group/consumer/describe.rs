//! Handles ConsumerGroupDescribe, using only committed state.

use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use super::partitions::Partitions;
use crate::broker::group::shard::GroupShard;
use crate::wire::messages::consumer_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};
use crate::wire::messages::{GroupId, TopicName};
use crate::wire::{ErrorCode, StrBytes};

impl GroupShard {
    /// Describes one of the groups in a ConsumerGroupDescribe request.
    pub fn describe_consumer_group(&self, group_id: &GroupId) -> DescribedGroup {
        let snapshot = self.timeline.committed();
        if let Some(group) = snapshot.consumer_group(group_id) {
            return self.to_described_group(group);
        }
        let is_other_type = snapshot.has_group(group_id);
        let reason = if is_other_type { "is not a consumer group" } else { "not found" };
        let message = StrBytes::from_string(format!("Group {} {reason}.", group_id.as_str()));
        DescribedGroup::default()
            .with_group_id(group_id.clone())
            .with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0)
            .with_error_message(Some(message))
    }

    fn to_described_group(&self, group: &ConsumerGroup) -> DescribedGroup {
        let member = |member: &ConsumerMember| {
            Member::default()
                .with_member_id(member.member_id.clone())
                .with_instance_id(member.instance.clone())
                .with_rack_id(member.rack.clone())
                .with_member_epoch(member.epoch)
                .with_client_id(member.client_id.clone())
                .with_client_host(member.client_host.clone())
                .with_subscribed_topic_names(member.topics.iter().cloned().map(TopicName).collect())
                .with_subscribed_topic_regex(Some(member.regex.clone()))
                .with_assignment(self.assignment_with_names(&member.assigned))
                .with_target_assignment(self.assignment_with_names(&group.target(&member.member_id)))
                .with_member_type(i8::from(!member.is_classic()))
        };
        DescribedGroup::default()
            .with_group_id(GroupId(group.group_id.clone()))
            .with_group_state(StrBytes::from_static_str(group.state().name()))
            .with_group_epoch(group.epoch)
            .with_assignment_epoch(group.assignment_epoch)
            .with_assignor_name(StrBytes::from_static_str(self.assignor_of(group).name))
            .with_members(group.members().map(member).collect())
    }

    /// Adds topic names to `partitions`, dropping topics that no longer exist.
    fn assignment_with_names(&self, partitions: &Partitions) -> Assignment {
        let topics = partitions.iter().filter_map(|(topic, partitions)| {
            let name = TopicName(self.image.topic_name(topic)?);
            let partitions = partitions.iter().copied().collect();
            Some(TopicPartitions::default().with_topic_id(topic).with_topic_name(name).with_partitions(partitions))
        });
        Assignment::default().with_topic_partitions(topics.collect())
    }
}

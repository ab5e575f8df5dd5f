//! Deletes committed offsets on OffsetDelete (KIP-496), on expiration (KIP-211), and when their topic is deleted.

use super::classic::{ClassicGroup, ClassicState};
use super::effect::{Effect, GroupResponse, RequestContext, Turn};
use super::offsets::{OffsetAndMetadata, offset_tombstone};
use super::shard::GroupShard;
use super::writes::{Completion, Replay};
use crate::base::TopicPartition;
use crate::wire::messages::offset_delete_request::OffsetDeleteRequestTopic;
use crate::wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use crate::wire::messages::{OffsetDeleteRequest, OffsetDeleteResponse};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

impl GroupShard {
    /// Handles an OffsetDelete request.
    pub fn delete_offsets(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &OffsetDeleteRequest) {
        let response = OffsetDeleteResponse::default();
        if let Err(error) = self.validate_offset_delete(&request.group_id) {
            let response = GroupResponse::OffsetDelete(response.with_error_code(error.0));
            return turn.push(Effect::Respond { request: context.token, response });
        }
        let mut records = Vec::new();
        let delete = |topic| self.delete_topic_offsets(&request.group_id, topic, &mut records);
        let topics = request.topics.iter().map(delete).collect();
        let response = GroupResponse::OffsetDelete(response.with_topics(topics));
        self.append_and_respond(turn, records, context.token, response);
    }

    fn delete_topic_offsets(
        &self,
        group_id: &StrBytes,
        topic: &OffsetDeleteRequestTopic,
        records: &mut Vec<GroupRecord>,
    ) -> OffsetDeleteResponseTopic {
        let snapshot = self.timeline.current();
        let in_use = match snapshot.consumer_group(group_id) {
            Some(group) => group.is_subscribed_to(&topic.name),
            None => {
                snapshot.group(group_id).is_some_and(|group| self.timeline.group(group).is_subscribed_to(&topic.name))
            }
        };
        let error = if in_use { ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC } else { ErrorCode::NONE };
        let mut partitions = Vec::new();
        for index in topic.partitions.iter().map(|partition| partition.partition_index) {
            let exists = snapshot.offsets.get(group_id, &topic.name, index).is_some()
                || snapshot.offsets.is_pending(group_id, &topic.name, index);
            if !in_use && exists {
                records.push(offset_tombstone(group_id, &topic.name, index));
            }
            let partition_response = OffsetDeleteResponsePartition::default().with_partition_index(index);
            partitions.push(partition_response.with_error_code(error.0));
        }
        OffsetDeleteResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions)
    }

    /// Checks that the group is empty or uses the `consumer` protocol type. In the second case, the caller skips
    /// subscribed topics.
    fn validate_offset_delete(&self, group_id: &StrBytes) -> Result<(), ErrorCode> {
        if group_id.is_empty() {
            return Err(ErrorCode::INVALID_GROUP_ID);
        }
        if self.timeline.current().consumer_group(group_id).is_some() {
            return Ok(());
        }
        let group = self.timeline.current().group(group_id).ok_or(ErrorCode::GROUP_ID_NOT_FOUND)?;
        let classic = self.timeline.group(group);
        match classic.state() {
            ClassicState::Empty => Ok(()),
            _ if classic.uses_consumer_protocol() => Ok(()),
            _ => Err(ErrorCode::NON_EMPTY_GROUP),
        }
    }

    /// Deletes the offsets of deleted partitions. The broker calls this on every shard.
    pub fn partitions_deleted(&mut self, turn: &mut Turn<'_>, partitions: &[TopicPartition]) {
        let name = |partition: &TopicPartition| StrBytes::from_string(partition.topic.to_string());
        let partitions: Vec<(StrBytes, i32)> = partitions.iter().map(|tp| (name(tp), tp.partition)).collect();
        let mut records = Vec::new();
        for (group_id, topics) in self.timeline.current().offsets.all() {
            let has_offset = |(topic, index): &&(StrBytes, i32)| {
                topics.get(topic).is_some_and(|offsets| offsets.contains_key(index))
            };
            records.extend(
                partitions.iter().filter(has_offset).map(|(topic, index)| offset_tombstone(group_id, topic, *index)),
            );
        }
        self.append_records(turn, records, Replay::Now, false, Completion::Nothing);
    }

    /// Adds tombstones for a group's expired offsets. Returns `true` if the group has no other offsets.
    pub(super) fn expire_offsets(
        &self,
        group_id: &StrBytes,
        has_expired: impl Fn(&StrBytes, &OffsetAndMetadata) -> bool,
        records: &mut Vec<GroupRecord>,
    ) -> bool {
        let mut all_expired = true;
        for (topic, partitions) in self.timeline.current().offsets.committed_for(group_id).into_iter().flatten() {
            for (index, offset) in partitions {
                if has_expired(topic, offset) {
                    records.push(offset_tombstone(group_id, topic, *index));
                } else {
                    all_expired = false;
                }
            }
        }
        all_expired
    }
}

impl ClassicGroup {
    /// Returns `true` if no member subscribes to the topic and the retention period has passed (KIP-211).
    ///
    /// If the last member has left, retention is measured from that moment, so all offsets expire together. Otherwise
    /// it's measured from each commit. Nothing expires during a rebalance, or if the coordinator can't decode the
    /// subscriptions.
    pub(super) fn has_expired(
        &self,
        topic: &StrBytes,
        offset: &OffsetAndMetadata,
        now_ms: i64,
        retention_ms: i64,
    ) -> bool {
        let since_ms = match self.state() {
            _ if self.protocol_type().is_none() => offset.commit_timestamp_ms,
            ClassicState::Empty => self.state_timestamp_ms.unwrap_or(offset.commit_timestamp_ms),
            ClassicState::Stable if self.uses_consumer_protocol() && self.knows_subscribed_topics() => {
                offset.commit_timestamp_ms
            }
            _ => return false,
        };
        offset.is_expired(since_ms, now_ms, retention_ms) && !self.is_subscribed_to(topic)
    }
}

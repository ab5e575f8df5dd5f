//! Handles OffsetFetch, which returns a group's committed offsets.

use super::effect::{GroupResponse, RequestContext, Turn};
use super::offsets::{OffsetAndMetadata, PartitionOffsets};
use super::shard::GroupShard;
use super::timeline::GroupSnapshot;
use super::writes::response_error;
use crate::wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use crate::wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use crate::wire::{ErrorCode, StrBytes, TopicName};
use uuid::Uuid;

impl GroupShard {
    /// Handles one group of an OffsetFetch without `requireStable`, using only state that is committed in the log.
    pub fn fetch_offsets(&self, request: &OffsetFetchRequestGroup) -> OffsetFetchResponseGroup {
        group_response(self.timeline.committed(), request, false)
    }

    /// Handles one group of an OffsetFetch with `requireStable` (KIP-447). Reads the latest state and responds once all
    /// of it is committed. A partition with an offset in an open transaction gets UNSTABLE_OFFSET_COMMIT.
    pub fn fetch_stable_offsets(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &OffsetFetchRequestGroup,
    ) {
        let response = GroupResponse::OffsetFetch(group_response(self.timeline.current(), request, true));
        self.append_and_respond(turn, Vec::new(), context.token, response);
    }
}

/// Builds the response for one group. An unknown group has no offsets, and a null topic list means all topics.
fn group_response(
    snapshot: &GroupSnapshot,
    request: &OffsetFetchRequestGroup,
    require_stable: bool,
) -> OffsetFetchResponseGroup {
    if let Some(group) = snapshot.consumer_group(&request.group_id)
        && let Err(error) = group.validate_offset_fetch(request.member_id.as_ref(), request.member_epoch)
    {
        return OffsetFetchResponseGroup::default().with_group_id(request.group_id.clone()).with_error_code(error.0);
    }
    if snapshot.share_group(&request.group_id).is_some() {
        let response = OffsetFetchResponseGroup::default().with_group_id(request.group_id.clone());
        return response.with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0);
    }
    let group_exists = snapshot.has_group(&request.group_id);
    let offsets = snapshot.offsets.committed_for(&request.group_id).filter(|_| group_exists);
    let mut topics: Vec<OffsetFetchResponseTopics> = match &request.topics {
        Some(topics) => topics
            .iter()
            .map(|topic| requested_topic_response(topic, offsets.and_then(|by_topic| by_topic.get(&topic.name.0))))
            .collect(),
        None => offsets.into_iter().flatten().map(|(name, offsets)| whole_topic_response(name, offsets)).collect(),
    };
    if require_stable && snapshot.offsets.has_pending(&request.group_id) {
        for topic in &mut topics {
            let is_pending = |index: i32| snapshot.offsets.is_pending(&request.group_id, &topic.name, index);
            for entry in topic.partitions.iter_mut().filter(|entry| is_pending(entry.partition_index)) {
                *entry = partition_response(entry.partition_index, None)
                    .with_error_code(ErrorCode::UNSTABLE_OFFSET_COMMIT.0);
            }
        }
    }
    OffsetFetchResponseGroup::default().with_group_id(request.group_id.clone()).with_topics(topics)
}

fn requested_topic_response(
    topic: &OffsetFetchRequestTopics,
    offsets: Option<&PartitionOffsets>,
) -> OffsetFetchResponseTopics {
    // An offset committed under a different topic ID belongs to a deleted topic.
    let is_other_topic = |topic_id: Uuid| !topic_id.is_nil() && !topic.topic_id.is_nil() && topic_id != topic.topic_id;
    let offset = |index: &i32| offsets?.get(index).filter(|offset| !is_other_topic(offset.topic_id));
    OffsetFetchResponseTopics::default().with_name(topic.name.clone()).with_topic_id(topic.topic_id).with_partitions(
        topic.partition_indexes.iter().map(|index| partition_response(*index, offset(index))).collect(),
    )
}

fn whole_topic_response(name: &StrBytes, offsets: &PartitionOffsets) -> OffsetFetchResponseTopics {
    OffsetFetchResponseTopics::default()
        .with_name(TopicName(name.clone()))
        .with_partitions(offsets.iter().map(|(index, offset)| partition_response(*index, Some(offset))).collect())
}

/// Builds the response for one partition, with offset -1 if nothing is committed.
fn partition_response(index: i32, offset: Option<&OffsetAndMetadata>) -> OffsetFetchResponsePartitions {
    let response = OffsetFetchResponsePartitions::default().with_partition_index(index);
    match offset {
        Some(offset) => response
            .with_committed_offset(offset.offset)
            .with_committed_leader_epoch(offset.leader_epoch.unwrap_or(-1))
            .with_metadata(Some(offset.metadata.clone())),
        None => response.with_committed_offset(-1).with_committed_leader_epoch(-1).with_metadata(Some(StrBytes::new())),
    }
}

/// Builds the response for when an earlier write failed. Where other APIs return COORDINATOR_NOT_AVAILABLE, this one
/// returns NOT_COORDINATOR, which older clients also retry.
pub(super) fn to_error_response(response: OffsetFetchResponseGroup, error: ErrorCode) -> OffsetFetchResponseGroup {
    let error = match error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::REQUEST_TIMED_OUT => {
            ErrorCode::NOT_COORDINATOR
        }
        other => response_error(other),
    };
    response.with_error_code(error.0).with_topics(Vec::new())
}

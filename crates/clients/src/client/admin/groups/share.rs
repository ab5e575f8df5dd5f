//! Share group operations (KIP-932). Each one is a single request to the group's coordinator.

use super::super::driver::{BrokerResult, Handler, LookupStrategy, single_result};
use super::super::engine::java_api_name;
use super::super::{Admin, Call, Route, Step, Throwable, body, check_error, str_bytes};
use super::{GroupDescription, GroupError, GroupMember, STATES, canonical_name, classify_group_error};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::client::find_coordinator::CoordinatorType;
use crate::network::NodeId;
use crate::wire::share::{
    ChangeOffsetsRequest, DescribeOffsetsGroup, DescribeShareGroupOffsetsRequest, DescribedMember, NamedPartitions,
    PartitionOffset, ShareGroupDescribeRequest, TopicOffsets,
};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind};

/// A share group's progress in a partition. Each value is `None` until the group has started reading there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SharePartitionOffsets {
    pub partition: TopicPartition,
    pub start_offset: Option<i64>,
    pub leader_epoch: Option<i32>,
    pub lag: Option<i64>,
}

impl Admin<'_, '_> {
    /// Describes a share group (`describeShareGroups`).
    pub fn describe_share_group(&mut self, group: &str, timeout: Option<SimDuration>) -> Step<GroupDescription> {
        let request =
            ShareGroupDescribeRequest { group_ids: vec![str_bytes(group)], include_authorized_operations: false };
        let request = (ApiKey::ShareGroupDescribe, RequestKind::ShareGroupDescribe(request));
        let (coordinator, response) = self.send_to_coordinator("describeShareGroups", group, request, timeout)?;
        let described = &body!(ShareGroupDescribe, &response).groups[0];
        check_error(described.error_code, described.error_message.as_ref())?;
        let partitions = |topic: &NamedPartitions| -> Vec<TopicPartition> {
            topic.partitions.iter().map(|index| TopicPartition::new(&*topic.topic_name, *index)).collect()
        };
        let member = |member: &DescribedMember| GroupMember {
            member_id: member.member_id.to_string(),
            instance_id: None,
            client_id: member.client_id.to_string(),
            host: member.client_host.to_string(),
            assignment: member.assignment.topic_partitions.iter().flat_map(partitions).collect(),
            target_assignment: None,
            epoch: Some(member.member_epoch),
            is_upgraded: None,
        };
        Ok(GroupDescription {
            group_id: group.to_owned(),
            state: canonical_name(&STATES, &described.group_state),
            assignor: described.assignor_name.to_string(),
            members: described.members.iter().map(member).collect(),
            coordinator,
            group_epoch: Some(described.group_epoch),
            assignment_epoch: Some(described.assignment_epoch),
        })
    }

    /// Returns a share group's progress in all of its partitions (`listShareGroupOffsets`). A partition with an error is
    /// left out.
    pub fn list_share_group_offsets(
        &mut self,
        group: &str,
        timeout: Option<SimDuration>,
    ) -> Step<Vec<SharePartitionOffsets>> {
        let groups = vec![DescribeOffsetsGroup { group_id: str_bytes(group), topics: None }];
        let request = RequestKind::DescribeShareGroupOffsets(DescribeShareGroupOffsetsRequest { groups });
        let request = (ApiKey::DescribeShareGroupOffsets, request);
        let (_, response) = self.send_to_coordinator("describeShareGroupOffsets", group, request, timeout)?;
        let described = &body!(DescribeShareGroupOffsets, &response).groups[0];
        check_error(described.error_code, described.error_message.as_ref())?;
        let mut offsets = Vec::new();
        for topic in &described.topics {
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let has_started = partition.start_offset >= 0;
                offsets.push(SharePartitionOffsets {
                    partition: TopicPartition::new(&*topic.topic_name, partition.partition_index),
                    start_offset: has_started.then_some(partition.start_offset),
                    leader_epoch: (has_started && partition.leader_epoch >= 0).then_some(partition.leader_epoch),
                    lag: (has_started && partition.lag >= 0).then_some(partition.lag),
                });
            }
        }
        Ok(offsets)
    }

    /// Sets the start offsets of an empty share group (`alterShareGroupOffsets`). Fails with the first error, if any.
    pub fn alter_share_group_offsets(
        &mut self,
        group: &str,
        offsets: &SortedMap<TopicPartition, i64>,
        timeout: Option<SimDuration>,
    ) -> Step<()> {
        let mut request = ChangeOffsetsRequest { group_id: str_bytes(group), topics: Vec::new() };
        for (tp, offset) in offsets {
            let last_topic = request.topics.pop_if(|topic| *topic.topic_name == *tp.topic);
            let mut topic = last_topic.unwrap_or_else(|| empty_topic_offsets(&tp.topic));
            let (partition_index, start_offset) = (tp.partition, *offset);
            topic.partitions.push(PartitionOffset { partition_index, start_offset, ..PartitionOffset::default() });
            request.topics.push(topic);
        }
        let request = (ApiKey::AlterShareGroupOffsets, RequestKind::AlterShareGroupOffsets(request));
        let (_, response) = self.send_to_coordinator("alterShareGroupOffsets", group, request, timeout)?;
        let response = body!(AlterShareGroupOffsets, &response);
        let mut result = check_error(response.error_code, response.error_message.as_ref());
        let mut failed: Vec<String> = offsets.keys().filter(|_| result.is_err()).map(ToString::to_string).collect();
        for topic in response.responses.iter().filter(|_| response.error_code == 0) {
            for partition in topic.partitions.iter().filter(|partition| partition.error_code != 0) {
                result = result.and(check_error(partition.error_code, partition.error_message.as_ref()));
                failed.push(format!("{}-{}", &*topic.topic_name, partition.partition_index));
            }
        }
        let Err(exception) = result else { return Ok(()) };
        let (first_error, failed) = (exception.message(), failed.join(", "));
        let message = format!("{first_error} Failed altering group offsets for the following partitions: [{failed}]");
        Err(Throwable::of(exception.error().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR), Some(&message)).into())
    }

    /// Deletes an empty share group's state for `topics`, and returns the topics that failed
    /// (`deleteShareGroupOffsets`).
    pub fn delete_share_group_offsets(
        &mut self,
        group: &str,
        topics: &SortedSet<String>,
        timeout: Option<SimDuration>,
    ) -> Step<Vec<(String, Throwable)>> {
        let topics = topics.iter().map(|topic| empty_topic_offsets(topic)).collect();
        let request = RequestKind::DeleteShareGroupOffsets(ChangeOffsetsRequest { group_id: str_bytes(group), topics });
        let request = (ApiKey::DeleteShareGroupOffsets, request);
        let (_, response) = self.send_to_coordinator("deleteShareGroupOffsets", group, request, timeout)?;
        let response = body!(DeleteShareGroupOffsets, &response);
        check_error(response.error_code, response.error_message.as_ref())?;
        let failure = |topic: &TopicOffsets| {
            Some((topic.topic_name.to_string(), check_error(topic.error_code, topic.error_message.as_ref()).err()?))
        };
        Ok(response.responses.iter().filter_map(failure).collect())
    }

    /// Sends a request to a group's coordinator, and returns the coordinator and its response.
    fn send_to_coordinator(
        &mut self,
        operation: &'static str,
        group: &str,
        (api, request): (ApiKey, RequestKind),
        timeout: Option<SimDuration>,
    ) -> Step<(NodeId, ResponseKind)> {
        let mut handler = ShareOperation { operation, api, request };
        single_result(self.drive(&mut handler, SortedSet::from([group.to_owned()]), &SortedMap::new(), timeout)?)
    }
}

fn empty_topic_offsets(name: &str) -> TopicOffsets {
    TopicOffsets { topic_name: str_bytes(name), ..TopicOffsets::default() }
}

struct ShareOperation {
    operation: &'static str,
    api: ApiKey,
    request: RequestKind,
}

impl Handler for ShareOperation {
    type Key = String;
    type Value = (NodeId, ResponseKind);

    const NAME: &'static str = "shareGroups";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn name(&self) -> &'static str {
        self.operation
    }

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let name = format!("{}(api={})", self.operation, java_api_name(self.api));
        (Call::with_api(name, Route::Broker(broker), self.api, self.request.clone()), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        keys: &SortedSet<String>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let code = match response {
            ResponseKind::ShareGroupDescribe(body) => body.groups[0].error_code,
            ResponseKind::DescribeShareGroupOffsets(body) => body.groups[0].error_code,
            ResponseKind::AlterShareGroupOffsets(body) => body.error_code,
            other => body!(DeleteShareGroupOffsets, other).error_code,
        };
        let mut broker_result = BrokerResult::<Self>::empty();
        match classify_group_error(ErrorCode(code)) {
            GroupError::Retry => {}
            GroupError::FindCoordinator => broker_result.unmapped = keys.clone(),
            // The caller reads the result, which has the broker's error message.
            GroupError::Failed => {
                for group in keys {
                    broker_result.done.insert(group.clone(), Ok((broker, response.clone())));
                }
            }
        }
        broker_result
    }
}

//! Share group operations (KIP-932). Each one is a single request to the group's coordinator.

use super::super::driver::{BrokerResult, Handler, KeyLookupResult, only};
use super::super::engine::java_name;
use super::super::{Admin, Call, Route, Step, Throwable, body, check, text};
use super::{GroupDescription, GroupError, GroupMember, STATES, group_error, name_among};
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
        let request = ShareGroupDescribeRequest { group_ids: vec![text(group)], include_authorized_operations: false };
        let request = (ApiKey::ShareGroupDescribe, RequestKind::ShareGroupDescribe(request));
        let (coordinator, response) = self.ask_coordinator("describeShareGroups", group, request, timeout)?;
        let described = &body!(ShareGroupDescribe, &response).groups[0];
        check(described.error_code, described.error_message.as_ref())?;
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
            state: name_among(&STATES, &described.group_state),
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
        let groups = vec![DescribeOffsetsGroup { group_id: text(group), topics: None }];
        let request = RequestKind::DescribeShareGroupOffsets(DescribeShareGroupOffsetsRequest { groups });
        let request = (ApiKey::DescribeShareGroupOffsets, request);
        let (_, response) = self.ask_coordinator("describeShareGroupOffsets", group, request, timeout)?;
        let described = &body!(DescribeShareGroupOffsets, &response).groups[0];
        check(described.error_code, described.error_message.as_ref())?;
        let mut all = Vec::new();
        for topic in &described.topics {
            for it in topic.partitions.iter().filter(|it| it.error_code == 0) {
                let has_started = it.start_offset >= 0;
                all.push(SharePartitionOffsets {
                    partition: TopicPartition::new(&*topic.topic_name, it.partition_index),
                    start_offset: has_started.then_some(it.start_offset),
                    leader_epoch: (has_started && it.leader_epoch >= 0).then_some(it.leader_epoch),
                    lag: (has_started && it.lag >= 0).then_some(it.lag),
                });
            }
        }
        Ok(all)
    }

    /// Sets the start offsets of an empty share group (`alterShareGroupOffsets`). Fails with the first error, if any.
    pub fn alter_share_group_offsets(
        &mut self,
        group: &str,
        offsets: &SortedMap<TopicPartition, i64>,
        timeout: Option<SimDuration>,
    ) -> Step<()> {
        let mut request = ChangeOffsetsRequest { group_id: text(group), topics: Vec::new() };
        for (tp, offset) in offsets {
            let known = request.topics.pop_if(|topic| *topic.topic_name == *tp.topic);
            let mut topic = known.unwrap_or_else(|| topic_named(&tp.topic));
            let (partition_index, start_offset) = (tp.partition, *offset);
            topic.partitions.push(PartitionOffset { partition_index, start_offset, ..PartitionOffset::default() });
            request.topics.push(topic);
        }
        let request = (ApiKey::AlterShareGroupOffsets, RequestKind::AlterShareGroupOffsets(request));
        let (_, response) = self.ask_coordinator("alterShareGroupOffsets", group, request, timeout)?;
        let response = body!(AlterShareGroupOffsets, &response);
        let mut result = check(response.error_code, response.error_message.as_ref());
        let mut failed: Vec<String> = offsets.keys().filter(|_| result.is_err()).map(ToString::to_string).collect();
        for topic in response.responses.iter().filter(|_| response.error_code == 0) {
            for it in topic.partitions.iter().filter(|it| it.error_code != 0) {
                result = result.and(check(it.error_code, it.error_message.as_ref()));
                failed.push(format!("{}-{}", &*topic.topic_name, it.partition_index));
            }
        }
        let Err(why) = result else { return Ok(()) };
        let (first, failed) = (why.message(), failed.join(", "));
        let message = format!("{first} Failed altering group offsets for the following partitions: [{failed}]");
        Err(Throwable::of(why.error().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR), Some(&message)).into())
    }

    /// Deletes an empty share group's state for `topics`, and returns the topics that failed
    /// (`deleteShareGroupOffsets`).
    pub fn delete_share_group_offsets(
        &mut self,
        group: &str,
        topics: &SortedSet<String>,
        timeout: Option<SimDuration>,
    ) -> Step<Vec<(String, Throwable)>> {
        let topics = topics.iter().map(|topic| topic_named(topic)).collect();
        let request = RequestKind::DeleteShareGroupOffsets(ChangeOffsetsRequest { group_id: text(group), topics });
        let request = (ApiKey::DeleteShareGroupOffsets, request);
        let (_, response) = self.ask_coordinator("deleteShareGroupOffsets", group, request, timeout)?;
        let response = body!(DeleteShareGroupOffsets, &response);
        check(response.error_code, response.error_message.as_ref())?;
        let failure = |it: &TopicOffsets| {
            Some((it.topic_name.to_string(), check(it.error_code, it.error_message.as_ref()).err()?))
        };
        Ok(response.responses.iter().filter_map(failure).collect())
    }

    /// Sends a request to a group's coordinator, and returns the coordinator and its response.
    fn ask_coordinator(
        &mut self,
        operation: &'static str,
        group: &str,
        (api, request): (ApiKey, RequestKind),
        timeout: Option<SimDuration>,
    ) -> Step<(NodeId, ResponseKind)> {
        let mut handler = ShareOperation { operation, api, request };
        only(self.drive(&mut handler, SortedSet::from([group.to_owned()]), &SortedMap::new(), timeout)?)
    }
}

fn topic_named(name: &str) -> TopicOffsets {
    TopicOffsets { topic_name: text(name), ..TopicOffsets::default() }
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

    fn lookup(&self, keys: &SortedSet<String>) -> Call {
        CoordinatorType::Group.lookup(self.operation, keys)
    }

    fn looked_up(&mut self, _: &SortedSet<String>, response: &ResponseKind) -> KeyLookupResult<String> {
        CoordinatorType::Group.found(response)
    }

    fn request(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let name = format!("{}(api={})", self.operation, java_name(self.api));
        (Call::of_api(name, Route::Broker(broker), self.api, self.request.clone()), keys.clone())
    }

    fn answered(&mut self, broker: NodeId, keys: &SortedSet<String>, response: &ResponseKind) -> BrokerResult<Self> {
        let code = match response {
            ResponseKind::ShareGroupDescribe(it) => it.groups[0].error_code,
            ResponseKind::DescribeShareGroupOffsets(it) => it.groups[0].error_code,
            ResponseKind::AlterShareGroupOffsets(it) => it.error_code,
            other => body!(DeleteShareGroupOffsets, other).error_code,
        };
        let mut answered: BrokerResult<Self> = BrokerResult { done: SortedMap::new(), unmapped: SortedSet::new() };
        match group_error(ErrorCode(code)) {
            GroupError::Again => {}
            GroupError::Elsewhere => answered.unmapped = keys.clone(),
            // The caller reads the result, which has the broker's error message.
            GroupError::Failed(_) => {
                keys.iter().for_each(|group| drop(answered.done.insert(group.clone(), Ok((broker, response.clone())))));
            }
        }
        answered
    }
}

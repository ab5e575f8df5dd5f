//! The `describeConsumerGroups` operation. It tries the consumer protocol (KIP-848) first, then falls back to classic
//! groups.

use super::super::driver::{BrokerResult, Handler, LookupStrategy, named_call};
use super::super::{Admin, Call, Route, Step, Throwable, body};
use super::{GroupDescription, GroupMember, STATES, canonical_name, group_id, handle_group_error};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::client::find_coordinator::CoordinatorType;
use crate::network::NodeId;
use crate::wire::messages::consumer_group_describe_response::{Assignment, DescribedGroup as ConsumerGroup, Member};
use crate::wire::messages::describe_groups_response::{DescribedGroup as ClassicGroup, DescribedGroupMember};
use crate::wire::messages::{ConsumerGroupDescribeRequest, ConsumerProtocolAssignment, DescribeGroupsRequest};
use crate::wire::{ErrorCode, ResponseKind};
use bytes::Buf;
use kafka_protocol::protocol::Decodable;

impl Admin<'_, '_> {
    /// Describes consumer groups of either protocol and returns a result per group (`describeConsumerGroups`).
    pub fn describe_consumer_groups(
        &mut self,
        groups: &[String],
        timeout: Option<SimDuration>,
    ) -> Step<SortedMap<String, Result<GroupDescription, Throwable>>> {
        let mut handler = DescribeGroups::default();
        self.drive(&mut handler, groups.iter().cloned().collect(), &SortedMap::new(), timeout)
    }
}

#[derive(Default)]
struct DescribeGroups {
    /// Groups that have fallen back to the classic DescribeGroups API.
    classic: SortedSet<String>,
    /// ConsumerGroupDescribe's error messages for unknown groups, which are more informative than the classic API's.
    not_found: SortedMap<String, Option<String>>,
}

impl Handler for DescribeGroups {
    type Key = String;
    type Value = GroupDescription;

    const NAME: &'static str = "describeConsumerGroups";
    const LOOKUP: &'static dyn LookupStrategy<String> = &CoordinatorType::Group;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<String>) -> (Call, SortedSet<String>) {
        let (classic_groups, consumer_groups): (SortedSet<String>, SortedSet<String>) =
            keys.iter().cloned().partition(|group| self.classic.contains(group));
        // A broker gets one request at a time, so classic groups wait until the others are done.
        if consumer_groups.is_empty() {
            let request =
                DescribeGroupsRequest::default().with_groups(classic_groups.iter().map(|g| group_id(g)).collect());
            return (named_call(Self::NAME, Route::Broker(broker), request), classic_groups);
        }
        let request = ConsumerGroupDescribeRequest::default()
            .with_group_ids(consumer_groups.iter().map(|g| group_id(g)).collect());
        (named_call(Self::NAME, Route::Broker(broker), request), consumer_groups)
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        _: &SortedSet<String>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        match response {
            ResponseKind::ConsumerGroupDescribe(response) => {
                for group in &response.groups {
                    self.handle_consumer_group(broker, group, &mut broker_result);
                }
            }
            other => {
                for group in &body!(DescribeGroups, other).groups {
                    self.handle_classic_group(broker, group, &mut broker_result);
                }
            }
        }
        broker_result
    }

    fn handle_unsupported_version(&mut self, keys: &SortedSet<String>) -> SortedSet<String> {
        // Fall back to the classic API. A group fails only if that is unsupported too.
        keys.iter().filter(|group| !self.classic.insert((*group).clone())).cloned().collect()
    }
}

impl DescribeGroups {
    fn handle_consumer_group(
        &mut self,
        coordinator: NodeId,
        group: &ConsumerGroup,
        broker_result: &mut BrokerResult<Self>,
    ) {
        let name = group.group_id.to_string();
        match ErrorCode(group.error_code) {
            ErrorCode::NONE => {
                let description = GroupDescription {
                    group_id: name.clone(),
                    state: canonical_name(&STATES, &group.group_state),
                    assignor: group.assignor_name.to_string(),
                    members: group.members.iter().map(consumer_member).collect(),
                    coordinator,
                    group_epoch: Some(group.group_epoch),
                    assignment_epoch: Some(group.assignment_epoch),
                };
                broker_result.done.insert(name, Ok(description));
            }
            ErrorCode::UNSUPPORTED_VERSION => {
                self.classic.insert(name);
            }
            ErrorCode::GROUP_ID_NOT_FOUND => {
                let message = group.error_message.as_ref().map(|message| message.to_string());
                self.not_found.insert(name.clone(), message);
                self.classic.insert(name);
            }
            error => handle_group_error(name, error, group.error_message.as_ref(), broker_result),
        }
    }

    fn handle_classic_group(
        &mut self,
        coordinator: NodeId,
        group: &ClassicGroup,
        broker_result: &mut BrokerResult<Self>,
    ) {
        let name = group.group_id.to_string();
        let error = ErrorCode(group.error_code);
        if error == ErrorCode::GROUP_ID_NOT_FOUND {
            let classic_message = group.error_message.as_ref().map(|message| message.to_string());
            let message = self.not_found.get(&name).cloned().unwrap_or(classic_message);
            let exception = Throwable::of(error, message.as_deref());
            broker_result.done.insert(name, Err(exception));
            return;
        }
        if !error.is_ok() {
            return handle_group_error(name, error, group.error_message.as_ref(), broker_result);
        }
        let protocol = &*group.protocol_type;
        if !matches!(protocol, "consumer" | "") {
            let message = format!("GroupId {name} is not a consumer group ({protocol}).");
            broker_result.done.insert(name, Err(Throwable::new(Throwable::ILLEGAL_ARGUMENT, message)));
            return;
        }
        let description = GroupDescription {
            group_id: name.clone(),
            state: canonical_name(&STATES, &group.group_state),
            assignor: group.protocol_data.to_string(),
            members: group.members.iter().map(classic_member).collect(),
            coordinator,
            group_epoch: None,
            assignment_epoch: None,
        };
        broker_result.done.insert(name, Ok(description));
    }
}

fn consumer_member(member: &Member) -> GroupMember {
    GroupMember {
        member_id: member.member_id.to_string(),
        instance_id: member.instance_id.as_ref().map(|id| id.to_string()),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        assignment: partitions(&member.assignment),
        target_assignment: Some(partitions(&member.target_assignment)),
        epoch: Some(member.member_epoch),
        is_upgraded: (member.member_type != -1).then_some(member.member_type == 1),
    }
}

fn partitions(assignment: &Assignment) -> SortedSet<TopicPartition> {
    let topics = assignment.topic_partitions.iter();
    topics.flat_map(|topic| topic.partitions.iter().map(|p| TopicPartition::new(&**topic.topic_name, *p))).collect()
}

fn classic_member(member: &DescribedGroupMember) -> GroupMember {
    GroupMember {
        member_id: member.member_id.to_string(),
        instance_id: member.group_instance_id.as_ref().map(|id| id.to_string()),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        assignment: decode_assignment(&member.member_assignment),
        target_assignment: None,
        epoch: None,
        is_upgraded: None,
    }
}

/// Decodes the assignment that the group leader wrote for a member (`ConsumerProtocol`): a version, then the payload.
/// Returns no partitions if it doesn't parse.
fn decode_assignment(assignment: &bytes::Bytes) -> SortedSet<TopicPartition> {
    let mut bytes = assignment.clone();
    if bytes.len() < 2 {
        return SortedSet::new();
    }
    let version = bytes.get_i16().min(3);
    let Ok(assignment) = ConsumerProtocolAssignment::decode(&mut bytes, version) else { return SortedSet::new() };
    let topics = assignment.assigned_partitions.iter();
    topics.flat_map(|topic| topic.partitions.iter().map(|p| TopicPartition::new(&**topic.topic, *p))).collect()
}

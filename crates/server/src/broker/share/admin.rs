//! Serves the share APIs of the group coordinator: heartbeats, descriptions, and changes to a group's offsets.
//!
//! The offsets are in the share coordinators, so a change has three steps. The group coordinator logs what it's about
//! to do, calls the share coordinators, and then logs the result.

use super::calls::{Call, Purpose};
use super::{Broker, Served, Serving, error_message};
use crate::base::TopicPartition;
use crate::broker::disabled_features::GROUP_OPERATIONS;
use crate::broker::group::share::{StateChange, error_response};
use crate::cluster::Resource;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::share::{
    ChangeOffsetsRequest, ChangeOffsetsResponse, DescribeOffsetsGroup, DescribeShareGroupOffsetsResponse,
    DescribedGroup, GroupOffsets, PartitionOffset, PartitionState, ShareGroupDescribeRequest,
    ShareGroupDescribeResponse, ShareGroupHeartbeatRequest, TopicOffsets,
};
use crate::wire::share_records::ShareStateKey;
use crate::wire::{ApiKey, ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use std::sync::Arc;

/// Work on one group that is waiting for the group coordinator's log or for calls.
#[derive(Clone, Debug)]
pub(super) struct Operation {
    change: StateChange,
    /// `None` if a heartbeat started it.
    admin_request: Option<AdminRequest>,
}

/// An admin request. Its groups are handled one at a time.
#[derive(Clone, Debug)]
struct AdminRequest {
    pending: Pending,
    request: Arc<Request>,
    next_group: usize,
    described: Vec<GroupOffsets>,
}

impl Broker {
    pub(super) fn share_heartbeat(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &ShareGroupHeartbeatRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let mut topics = body.subscribed_topic_names.iter().flatten();
        let allowed = self.check_share_group(pending, AclOperation::Read, &body.group_id).and_then(|()| {
            topics.try_for_each(|topic| self.authorize(pending.conn, AclOperation::Describe, Resource::Topic(topic)))
        });
        match allowed {
            Ok(()) => self.send_to_group_coordinator(pending, request, serving),
            Err(error) => Served::Now(ResponseKind::ShareGroupHeartbeat(error_response(error, None))),
        }
    }

    fn check_share_group(&self, pending: &Pending, operation: AclOperation, group: &str) -> Result<(), ErrorCode> {
        self.check_share_version()?;
        self.authorize(pending.conn, operation, Resource::Group(group))
    }

    /// Like `check_share_group`, for an admin request that must go to the group's coordinator.
    fn share_group_coordinator(
        &self,
        pending: &Pending,
        operation: AclOperation,
        group: &str,
    ) -> Result<&crate::broker::group::GroupShard, ErrorCode> {
        self.check_share_group(pending, operation, group)?;
        if group.is_empty() {
            Err(ErrorCode::INVALID_GROUP_ID)
        } else {
            self.coordinators.shard(self.partition_of_group(group))
        }
    }

    pub(super) fn describe_share_groups(&self, pending: &Pending, body: &ShareGroupDescribeRequest) -> Served {
        let describe = |group_id: &StrBytes| {
            let described = self.share_group_coordinator(pending, AclOperation::Describe, group_id).and_then(|shard| {
                let group = shard.describe_share_group(group_id);
                let mut topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
                topics.try_for_each(|topic| {
                    self.authorize(pending.conn, AclOperation::Describe, Resource::Topic(&topic.topic_name))
                })?;
                Ok(group)
            });
            let group =
                described.unwrap_or_else(|error| DescribedGroup { error_code: error.0, ..DescribedGroup::default() });
            let authorized_operations = match body.include_authorized_operations && group.error_code == 0 {
                true => self.allowed_operations(pending.conn, GROUP_OPERATIONS, Resource::Group(group_id)),
                false => i32::MIN,
            };
            DescribedGroup { group_id: group_id.clone(), authorized_operations, ..group }
        };
        let groups = body.group_ids.iter().map(describe).collect();
        Served::Now(ResponseKind::ShareGroupDescribe(ShareGroupDescribeResponse { throttle_time_ms: 0, groups }))
    }

    /// Handles a request that describes, alters, or deletes offsets. Also handles DeleteGroups, which has to delete
    /// its share groups' offsets first.
    pub(in crate::broker) fn start_share_admin(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        self.next_share_operation(
            AdminRequest { pending: pending.clone(), request: request.clone(), next_group: 0, described: Vec::new() },
            serving,
        )
    }

    fn next_share_operation(&mut self, mut admin_request: AdminRequest, serving: &mut Serving<'_, '_>) -> Served {
        let (pending, request) = (admin_request.pending.clone(), admin_request.request.clone());
        let mut change = match &request.body {
            RequestKind::DeleteGroups(body) => loop {
                let Some(group) = body.groups_names.get(admin_request.next_group) else {
                    return self.delete_groups(&pending, &request, body, serving);
                };
                admin_request.next_group += 1;
                let shard = self
                    .authorize(pending.conn, AclOperation::Delete, Resource::Group(group))
                    .ok()
                    .and(self.group_shard(group));
                let topics = shard.map(|shard| shard.share_state_topics(group, false)).unwrap_or_default();
                if !topics.is_empty() {
                    break StateChange::new(ApiKey::DeleteShareGroupState, group, topics);
                }
            },
            RequestKind::DescribeShareGroupOffsets(body) => match body.groups.get(admin_request.described.len()) {
                Some(group) => self.offsets_to_describe(&pending, group),
                None => {
                    let response =
                        DescribeShareGroupOffsetsResponse { throttle_time_ms: 0, groups: admin_request.described };
                    return Served::Now(ResponseKind::DescribeShareGroupOffsets(response));
                }
            },
            RequestKind::AlterShareGroupOffsets(body) | RequestKind::DeleteShareGroupOffsets(body) => {
                self.offsets_to_change(&pending, body)
            }
            other => unreachable!("expected a share admin request, found {other:?}"),
        };
        change.operation = self.shares.next_id();
        self.shares.operations.push(Operation { change: change.clone(), admin_request: Some(admin_request) });
        if change.api == ApiKey::ReadShareGroupStateSummary || !change.error.is_ok() {
            self.shares.on_change_logged(change);
        } else {
            self.with_shard(self.partition_of_group(&change.group), serving, |shard, turn| {
                shard.start_state_change(turn, change)
            });
        }
        Served::Parked
    }

    /// Fills in a topic's ID, or else an error if the topic is unknown or the client isn't authorized.
    fn resolve_topic(&self, pending: &Pending, operation: AclOperation, topic: &mut TopicOffsets) {
        let info = self.metadata.topics().by_name(&topic.topic_name);
        let allowed = self.authorize(pending.conn, operation, Resource::Topic(&topic.topic_name));
        let found = allowed.and(info.ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
        match found {
            Ok(info) => topic.topic_id = info.id,
            Err(error) => (topic.error_code, topic.error_message) = (error.0, error_message(error.message())),
        }
        for partition in &mut topic.partitions {
            if !found.is_ok_and(|info| info.partitions.contains_key(&partition.partition_index)) {
                let error = found.err().unwrap_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
                (partition.error_code, partition.error_message) = (error.0, error_message(error.message()));
            }
        }
    }

    fn offsets_to_change(&self, pending: &Pending, body: &ChangeOffsetsRequest) -> StateChange {
        let (api, operation) = match pending.api {
            ApiKey::AlterShareGroupOffsets => (ApiKey::InitializeShareGroupState, AclOperation::Read),
            _ => (ApiKey::DeleteShareGroupState, AclOperation::Delete),
        };
        let mut change = StateChange::new(api, &body.group_id, body.topics.clone());
        for topic in &mut change.topics {
            self.resolve_topic(pending, AclOperation::Read, topic);
        }
        change.error =
            self.share_group_coordinator(pending, operation, &body.group_id).err().unwrap_or(ErrorCode::NONE);
        change
    }

    fn offsets_to_describe(&self, pending: &Pending, requested: &DescribeOffsetsGroup) -> StateChange {
        let mut change = StateChange::new(ApiKey::ReadShareGroupStateSummary, &requested.group_id, Vec::new());
        match self.share_group_coordinator(pending, AclOperation::Describe, &requested.group_id) {
            Ok(shard) if requested.topics.is_none() => {
                change.topics = shard.share_state_topics(&requested.group_id, true)
            }
            Ok(_) => {}
            Err(error) => change.error = error,
        }
        for topic in requested.topics.iter().flatten() {
            change.topics.push(StateChange::topic_offsets(&topic.topic_name, uuid::Uuid::nil(), &topic.partitions, -1));
        }
        for topic in &mut change.topics {
            self.resolve_topic(pending, AclOperation::Describe, topic);
        }
        change.topics.retain(|topic| requested.topics.is_some() || topic.error_code == 0);
        change
    }

    /// Calls the share coordinators for each partition in a change.
    pub(super) fn send_share_change(&mut self, mut change: StateChange, serving: &mut Serving<'_, '_>) {
        if change.operation == 0 {
            change.operation = self.shares.next_id();
            self.shares.operations.push(Operation { change: change.clone(), admin_request: None });
        }
        for (topic_index, topic) in change.topics.iter().enumerate().filter(|_| change.error.is_ok()) {
            for (partition_index, partition) in topic.partitions.iter().enumerate().filter(|(_, it)| it.error_code == 0)
            {
                let key = ShareStateKey {
                    group_id: change.group.clone(),
                    topic_id: topic.topic_id,
                    partition: partition.partition_index,
                };
                let tp = TopicPartition::new(&*topic.topic_name, key.partition);
                let state = PartitionState {
                    state_epoch: change.epoch,
                    start_offset: partition.start_offset,
                    ..Default::default()
                };
                self.shares.calls.push(
                    change.api,
                    (&key, &tp),
                    state,
                    (change.operation, Purpose::Operation(topic_index, partition_index)),
                );
            }
        }
        let index = self.operation_index(change.operation);
        self.shares.operations[index].change = change;
        self.finish_share_operation(index, serving);
    }

    fn operation_index(&self, id: u64) -> usize {
        self.shares.operations.iter().position(|it| it.change.operation == id).expect("an operation outlives its calls")
    }

    pub(super) fn handle_share_call_result(
        &mut self,
        call: &Call,
        (topic_index, partition_index): (usize, usize),
        result: PartitionState,
        serving: &mut Serving<'_, '_>,
    ) {
        let index = self.operation_index(call.owner);
        let topic = &mut self.shares.operations[index].change.topics[topic_index];
        let partition = &mut topic.partitions[partition_index];
        match (call.api, ErrorCode(result.error_code)) {
            (ApiKey::ListOffsets, ErrorCode::NONE) => {
                let completed_offset = partition.start_offset.saturating_add(call.state.delivery_complete_count.into());
                partition.lag = result.start_offset - completed_offset;
            }
            (ApiKey::ReadShareGroupStateSummary, ErrorCode::NONE) => {
                partition.start_offset = result.start_offset;
                partition.leader_epoch = result.leader_epoch;
                if result.start_offset >= 0 && result.delivery_complete_count >= 0 {
                    let owner = (call.owner, Purpose::Operation(topic_index, partition_index));
                    self.shares.calls.push(ApiKey::ListOffsets, (&call.key, &call.tp), result, owner);
                }
            }
            (ApiKey::ReadShareGroupStateSummary, _) | (_, ErrorCode::NONE) => {}
            (_, error) => {
                (partition.error_code, partition.error_message) = (error.0, error_message(error.message()));
                (topic.error_code, topic.error_message) = (error.0, error_message(error.message()));
            }
        }
        self.finish_share_operation(index, serving);
    }

    /// If an operation has no calls left, logs its result, and responds or continues with the request's next group.
    fn finish_share_operation(&mut self, index: usize, serving: &mut Serving<'_, '_>) {
        if self.shares.calls.has_owner(self.shares.operations[index].change.operation) {
            return;
        }
        let Operation { change, admin_request } = self.shares.operations.remove(index);
        if change.api != ApiKey::ReadShareGroupStateSummary && change.error.is_ok() {
            self.with_shard(self.partition_of_group(&change.group), serving, |shard, turn| {
                shard.finish_state_change(turn, &change)
            });
        }
        let Some(mut admin_request) = admin_request else { return };
        let StateChange { group, mut topics, error, message: change_message, .. } = change;
        let (pending, error_code, error_message) =
            (admin_request.pending.clone(), error.0, change_message.or(error_message(error.message())));
        topics.retain(|_| error.is_ok());
        let served = match pending.api {
            ApiKey::DeleteGroups => self.next_share_operation(admin_request, serving),
            ApiKey::DescribeShareGroupOffsets => {
                // A partition that doesn't exist has no start offset, which isn't an error.
                let is_unknown =
                    |partition: &&mut PartitionOffset| partition.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0;
                for partition in topics.iter_mut().flat_map(|topic| &mut topic.partitions).filter(is_unknown) {
                    partition.error_code = 0;
                    partition.error_message = None;
                }
                admin_request.described.push(GroupOffsets { group_id: group, topics, error_code, error_message });
                self.next_share_operation(admin_request, serving)
            }
            api => {
                let response =
                    ChangeOffsetsResponse { throttle_time_ms: 0, error_code, error_message, responses: topics };
                Served::Now(match api {
                    ApiKey::AlterShareGroupOffsets => ResponseKind::AlterShareGroupOffsets(response),
                    _ => ResponseKind::DeleteShareGroupOffsets(response),
                })
            }
        };
        if let Served::Now(body) = served {
            self.shares.responses.push((pending, body));
        }
    }
}

//! Routes group requests to their coordinators and sends the responses (Kafka's `GroupCoordinatorService`).
//!
//! A request that covers several groups is split up here, and the results are merged into one response.

use super::coordinators::{OFFSETS_TOPIC, PendingCoordinatorRequest, request_token, unpack_token};
use super::disabled_features::GROUP_OPERATIONS;
use super::group::{
    FIRST_JOIN_WITHOUT_PROTOCOL, FIRST_SYNC_WITH_PROTOCOLS, GroupResponse, GroupShard, RequestContext, RequestToken,
    Turn, consumer, coordinator_partition, share,
};
use super::{Broker, Served, Serving, txn_offset_commit};
use crate::base::{SortedMap, TopicPartition};
use crate::cluster::{GROUP_FEATURE, Resource};
use crate::machine::Fact;
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::delete_groups_response::DeletableGroupResult;
use crate::wire::messages::describe_groups_response::DescribedGroup;
use crate::wire::messages::offset_commit_request::OffsetCommitRequestTopic;
use crate::wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use crate::wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use crate::wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, DeleteGroupsRequest, DeleteGroupsResponse,
    DescribeGroupsRequest, DescribeGroupsResponse, GroupId, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse,
    LeaveGroupResponse, ListGroupsRequest, ListGroupsResponse, OffsetCommitRequest, OffsetCommitResponse,
    OffsetDeleteRequest, OffsetDeleteResponse, SyncGroupRequest, SyncGroupResponse, consumer_group_describe_response,
};
use crate::wire::{ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use std::sync::Arc;

/// The address of every client, in Java's format. All simulated hosts are on one machine.
const CLIENT_HOST: StrBytes = StrBytes::from_static_str("/127.0.0.1");

/// The part of a response that is ready while the request waits for its coordinators.
#[derive(Clone, Debug)]
pub(super) enum PartialGroupResponse {
    /// Nothing is ready. One coordinator provides the whole response.
    Whole,
    /// The errors for unknown partitions. The coordinator handles the other partitions.
    OffsetCommit(OffsetCommitResponse),
    /// The errors for unknown partitions, as for `OffsetCommit`.
    OffsetDelete(OffsetDeleteResponse),
    /// The results in request order, with `None` for groups that are still waiting for their coordinator.
    OffsetFetch(super::offset_fetch::GroupResponses),
    /// The results so far, and the number of coordinators that haven't responded.
    DeleteGroups(Vec<DeletableGroupResult>, usize),
}

/// An offset commit, split by whether the partitions exist.
#[derive(Clone, Debug)]
pub(super) struct SplitCommit {
    /// The request for the partitions that exist.
    pub(super) accepted: OffsetCommitRequest,
    /// The error responses for the other partitions.
    pub(super) rejected: OffsetCommitResponse,
}

impl SplitCommit {
    /// Wraps an entire request, with no partitions rejected yet.
    pub(super) fn from_request(body: &OffsetCommitRequest) -> Self {
        Self { accepted: body.clone(), rejected: OffsetCommitResponse::default() }
    }

    /// Builds the response for a commit that no coordinator accepted.
    pub(super) fn into_error_response(self, error: ErrorCode) -> OffsetCommitResponse {
        let topics = self.accepted.topics.iter().map(|topic| topic_commit_response(topic, error)).collect();
        merge_commit_responses(self.rejected, OffsetCommitResponse::default().with_topics(topics))
    }
}

impl Broker {
    /// Returns the partition of `__consumer_offsets` that stores a group.
    pub(super) fn partition_of_group(&self, group: &str) -> i32 {
        let partition_count = self.metadata.topics().by_name(OFFSETS_TOPIC).map(|topic| topic.partitions.len() as i32);
        coordinator_partition(group, partition_count.unwrap_or(self.config.offsets_topic.partitions))
    }

    /// Returns `true` if consumer groups are enabled (KIP-848).
    pub(super) fn has_consumer_groups(&self) -> bool {
        self.config.group.consumer.are_served && self.metadata.features().level(GROUP_FEATURE) >= 1
    }

    /// Forwards a single-group request to its coordinator.
    pub(super) fn send_to_group_coordinator(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let (group, partial) = match &request.body {
            RequestKind::JoinGroup(body) => (&body.group_id, PartialGroupResponse::Whole),
            RequestKind::SyncGroup(body) => (&body.group_id, PartialGroupResponse::Whole),
            RequestKind::Heartbeat(body) => (&body.group_id, PartialGroupResponse::Whole),
            RequestKind::LeaveGroup(body) => (&body.group_id, PartialGroupResponse::Whole),
            RequestKind::ConsumerGroupHeartbeat(body) => (&body.group_id, PartialGroupResponse::Whole),
            RequestKind::ShareGroupHeartbeat(body) => (&GroupId(body.group_id.clone()), PartialGroupResponse::Whole),
            other => unreachable!("expected a single-group request, found {other:?}"),
        };
        let partition = self.partition_of_group(group);
        let invalid = self.validate_group_request(&request.body, pending.version);
        if let Some(error) = invalid.or_else(|| self.coordinators.shard(partition).err()) {
            return Served::Now(group_error_response(&request.body, pending.version, error));
        }
        let request_id = self.coordinators.add_pending(pending, request, partial);
        self.with_shard(partition, serving, |shard, turn| {
            dispatch_to_shard(shard, turn, &request_context(request_id, request), &request.body)
        });
        Served::Parked
    }

    /// Validates the parts of a request that don't depend on the coordinator. Returns the error, if any.
    fn validate_group_request(&self, request: &RequestKind, version: i16) -> Option<ErrorCode> {
        let group = match request {
            RequestKind::SyncGroup(SyncGroupRequest { protocol_type, protocol_name, .. })
                if version >= FIRST_SYNC_WITH_PROTOCOLS && (protocol_type.is_none() || protocol_name.is_none()) =>
            {
                return Some(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
            }
            RequestKind::JoinGroup(body) => &body.group_id,
            RequestKind::SyncGroup(body) => &body.group_id,
            RequestKind::Heartbeat(body) => &body.group_id,
            RequestKind::LeaveGroup(body) => &body.group_id,
            _ => return None,
        };
        let config = &self.config.group;
        let timeouts = config.min_session_timeout_ms..=config.max_session_timeout_ms;
        match request {
            _ if group.is_empty() => Some(ErrorCode::INVALID_GROUP_ID),
            RequestKind::JoinGroup(JoinGroupRequest { session_timeout_ms, .. })
                if !timeouts.contains(session_timeout_ms) =>
            {
                Some(ErrorCode::INVALID_SESSION_TIMEOUT)
            }
            _ => None,
        }
    }

    /// Handles OffsetCommit. Unknown partitions are rejected without involving the coordinator.
    pub(super) fn offset_commit(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &OffsetCommitRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let commit = self.split_commit(pending, body);
        if let Err(error) = self.authorize(pending.conn, AclOperation::Read, Resource::Group(&body.group_id)) {
            return Served::Now(ResponseKind::OffsetCommit(SplitCommit::from_request(body).into_error_response(error)));
        }
        match commit.accepted.topics.is_empty() {
            true => Served::Now(ResponseKind::OffsetCommit(commit.rejected)),
            false => self.commit_offsets((pending, request), commit, serving),
        }
    }

    /// Splits a commit into the partitions that exist and that the client may read, and error responses for the rest.
    pub(super) fn split_commit(&self, pending: &Pending, body: &OffsetCommitRequest) -> SplitCommit {
        let (mut accepted, mut rejected) = (Vec::new(), Vec::new());
        for topic in &body.topics {
            if let Err(error) = self.authorize(pending.conn, AclOperation::Read, Resource::Topic(&topic.name)) {
                rejected.push(topic_commit_response(topic, error));
                continue;
            }
            let is_known = |index: i32| self.partition_exists(&TopicPartition::new(&**topic.name, index));
            let (existing, missing): (Vec<_>, Vec<_>) =
                topic.partitions.iter().cloned().partition(|partition| is_known(partition.partition_index));
            if !missing.is_empty() {
                let topic = topic.clone().with_partitions(missing);
                rejected.push(topic_commit_response(&topic, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
            }
            if !existing.is_empty() {
                accepted.push(topic.clone().with_partitions(existing));
            }
        }
        let rejected = OffsetCommitResponse::default().with_topics(rejected);
        SplitCommit { accepted: body.clone().with_topics(accepted), rejected }
    }

    /// Forwards an offset commit to the group's coordinator.
    pub(super) fn commit_offsets(
        &mut self,
        (pending, request): (&Pending, &Arc<Request>),
        commit: SplitCommit,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let partition = self.partition_of_group(&commit.accepted.group_id);
        if let Err(error) = self.coordinators.shard(partition) {
            return Served::Now(wrap_commit_response(request, commit.into_error_response(error)));
        }
        let SplitCommit { accepted, rejected } = commit;
        let request_id = self.coordinators.add_pending(pending, request, PartialGroupResponse::OffsetCommit(rejected));
        let context = request_context(request_id, request);
        self.with_shard(partition, serving, |shard, turn| match &request.body {
            RequestKind::TxnOffsetCommit(body) => {
                let producer = (body.producer_id.0, body.producer_epoch);
                shard.commit_offsets_in_transaction(turn, &context, &accepted, producer);
            }
            _ => shard.commit_offsets(turn, &context, &accepted),
        });
        Served::Parked
    }

    /// Handles OffsetDelete. Unknown partitions are rejected without involving the coordinator.
    pub(super) fn offset_delete(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &OffsetDeleteRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let partition = self.partition_of_group(&body.group_id);
        let invalid = body.group_id.is_empty().then_some(ErrorCode::INVALID_GROUP_ID);
        if let Some(error) = invalid.or_else(|| self.coordinators.shard(partition).err()) {
            let response = OffsetDeleteResponse::default().with_error_code(error.0);
            return Served::Now(ResponseKind::OffsetDelete(response));
        }
        let (mut accepted, mut rejected) = (Vec::new(), Vec::new());
        for topic in &body.topics {
            let allowed = self.authorize(pending.conn, AclOperation::Read, Resource::Topic(&topic.name));
            let error = allowed.err().unwrap_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
            let is_known =
                |index: i32| allowed.is_ok() && self.partition_exists(&TopicPartition::new(&**topic.name, index));
            let (existing, missing): (Vec<_>, Vec<_>) =
                topic.partitions.iter().cloned().partition(|partition| is_known(partition.partition_index));
            if !missing.is_empty() {
                let partition_response =
                    |partition: &crate::wire::messages::offset_delete_request::OffsetDeleteRequestPartition| {
                        OffsetDeleteResponsePartition::default()
                            .with_partition_index(partition.partition_index)
                            .with_error_code(error.0)
                    };
                let partitions = missing.iter().map(partition_response).collect();
                let topic_response = OffsetDeleteResponseTopic::default().with_name(topic.name.clone());
                rejected.push(topic_response.with_partitions(partitions));
            }
            if !existing.is_empty() {
                accepted.push(topic.clone().with_partitions(existing));
            }
        }
        let rejected = OffsetDeleteResponse::default().with_topics(rejected);
        let request_id = self.coordinators.add_pending(pending, request, PartialGroupResponse::OffsetDelete(rejected));
        let body = body.clone().with_topics(accepted);
        self.with_shard(partition, serving, |shard, turn| {
            shard.delete_offsets(turn, &request_context(request_id, request), &body)
        });
        Served::Parked
    }

    /// Handles DescribeGroups immediately, from committed state.
    pub(super) fn describe_groups(&self, pending: &Pending, body: &DescribeGroupsRequest) -> Served {
        let describe = |group: &GroupId| {
            let allowed = self.authorize(pending.conn, AclOperation::Describe, Resource::Group(group));
            let described = match allowed.and_then(|()| self.coordinators.shard(self.partition_of_group(group))) {
                Ok(shard) => shard.describe_groups(pending.version, std::slice::from_ref(group)).swap_remove(0),
                Err(error) => DescribedGroup::default().with_group_id(group.clone()).with_error_code(error.0),
            };
            let include_operations = body.include_authorized_operations && described.error_code == 0;
            let operations = || self.allowed_operations(pending.conn, GROUP_OPERATIONS, Resource::Group(group));
            if include_operations { described.with_authorized_operations(operations()) } else { described }
        };
        let groups = body.groups.iter().map(describe).collect();
        Served::Now(ResponseKind::DescribeGroups(DescribeGroupsResponse::default().with_groups(groups)))
    }

    /// Handles ConsumerGroupDescribe immediately, from committed state.
    pub(super) fn describe_consumer_groups(&self, pending: &Pending, body: &ConsumerGroupDescribeRequest) -> Served {
        let describe = |group: &GroupId| {
            let allowed = self.authorize(pending.conn, AclOperation::Describe, Resource::Group(group));
            let described = match allowed.and_then(|()| self.coordinators.shard(self.partition_of_group(group))) {
                _ if group.is_empty() => consumer_group_error(group, ErrorCode::INVALID_GROUP_ID),
                Ok(shard) => self.authorize_described_group(pending, shard.describe_consumer_group(group)),
                Err(error) => consumer_group_error(group, error),
            };
            let include_operations = body.include_authorized_operations && described.error_code == 0;
            let operations = || self.allowed_operations(pending.conn, GROUP_OPERATIONS, Resource::Group(group));
            if include_operations { described.with_authorized_operations(operations()) } else { described }
        };
        let groups = body.group_ids.iter().map(describe).collect();
        Served::Now(ResponseKind::ConsumerGroupDescribe(ConsumerGroupDescribeResponse::default().with_groups(groups)))
    }

    /// Replaces a group's description with an error if its members use a topic that the client isn't authorized to
    /// describe.
    fn authorize_described_group(
        &self,
        pending: &Pending,
        group: consumer_group_describe_response::DescribedGroup,
    ) -> consumer_group_describe_response::DescribedGroup {
        let can_describe = |topic: &str| self.allows(pending.conn, AclOperation::Describe, Resource::Topic(topic));
        let is_authorized = |member: &consumer_group_describe_response::Member| {
            let assigned = member.assignment.topic_partitions.iter().chain(&member.target_assignment.topic_partitions);
            member.subscribed_topic_names.iter().all(|name| can_describe(name)) && {
                let mut assigned = assigned;
                assigned.all(|topic| can_describe(&topic.topic_name))
            }
        };
        if group.members.iter().all(is_authorized) {
            return group;
        }
        let message = "The group has described topic(s) that the client is not authorized to describe.";
        consumer_group_error(&group.group_id, ErrorCode::TOPIC_AUTHORIZATION_FAILED)
            .with_error_message(Some(StrBytes::from_static_str(message)))
    }

    /// Handles ListGroups across all of this broker's coordinators. Returns an error if any of them is still loading.
    pub(super) fn list_groups(&self, pending: &Pending, body: &ListGroupsRequest) -> Served {
        let mut response = ListGroupsResponse::default();
        for partition in self.coordinators.partitions() {
            match self.coordinators.shard(partition) {
                Ok(shard) => response.groups.extend(shard.list_groups(body)),
                Err(ErrorCode::NOT_COORDINATOR) => {}
                Err(error) => {
                    response = ListGroupsResponse::default().with_error_code(error.0);
                    break;
                }
            }
        }
        if !self.allows(pending.conn, AclOperation::Describe, Resource::Cluster) {
            response
                .groups
                .retain(|group| self.allows(pending.conn, AclOperation::Describe, Resource::Group(&group.group_id)));
        }
        Served::Now(ResponseKind::ListGroups(response))
    }

    /// Handles DeleteGroups by sending each coordinator its own groups.
    pub(super) fn delete_groups(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &DeleteGroupsRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let mut by_partition = SortedMap::<i32, Vec<GroupId>>::new();
        let mut rejected = Vec::new();
        for group in &body.groups_names {
            if let Err(error) = self.authorize(pending.conn, AclOperation::Delete, Resource::Group(group)) {
                rejected.push(DeletableGroupResult::default().with_group_id(group.clone()).with_error_code(error.0));
                continue;
            }
            let groups = by_partition.entry(self.partition_of_group(group)).or_default();
            if !groups.contains(group) {
                groups.push(group.clone());
            }
        }
        by_partition.retain(|partition, groups| {
            let Err(error) = self.coordinators.shard(*partition) else { return true };
            let result =
                |group: &GroupId| DeletableGroupResult::default().with_group_id(group.clone()).with_error_code(error.0);
            rejected.extend(groups.iter().map(result));
            false
        });
        if by_partition.is_empty() {
            let response = DeleteGroupsResponse::default().with_results(rejected);
            return Served::Now(ResponseKind::DeleteGroups(response));
        }
        let request_id = self.coordinators.add_pending(
            pending,
            request,
            PartialGroupResponse::DeleteGroups(rejected, by_partition.len()),
        );
        for (partition, groups) in by_partition {
            let context = request_context(request_id, request);
            self.with_shard(partition, serving, |shard, turn| shard.delete_groups(turn, &context, &groups));
        }
        Served::Parked
    }

    /// Handles a coordinator's response to one part of a request, and responds to the client once all parts are done.
    pub(super) fn handle_group_response(
        &mut self,
        request: RequestToken,
        response: GroupResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        let (request_id, part) = unpack_token(request);
        let PendingCoordinatorRequest { pending, request, partial_response: partial } =
            self.coordinators.take_pending(request_id);
        let body = match (response, partial) {
            (GroupResponse::Join(body), _) => ResponseKind::JoinGroup(body),
            (GroupResponse::Sync(body), _) => ResponseKind::SyncGroup(body),
            (GroupResponse::Heartbeat(body), _) => ResponseKind::Heartbeat(body),
            (GroupResponse::Leave(body), _) => ResponseKind::LeaveGroup(body),
            (GroupResponse::ConsumerHeartbeat(body), _) => ResponseKind::ConsumerGroupHeartbeat(body),
            (GroupResponse::ShareHeartbeat(body), _) => ResponseKind::ShareGroupHeartbeat(body),
            (GroupResponse::OffsetCommit(body), PartialGroupResponse::OffsetCommit(rejected)) => {
                trace_commit(&request.body, &body, serving);
                wrap_commit_response(&request, merge_commit_responses(rejected, body))
            }
            (GroupResponse::OffsetDelete(body), PartialGroupResponse::OffsetDelete(rejected)) => {
                ResponseKind::OffsetDelete(merge_delete_responses(rejected, body))
            }
            (GroupResponse::DeleteGroups(results), PartialGroupResponse::DeleteGroups(mut merged, remaining)) => {
                merged.extend(results);
                if remaining > 1 {
                    let partial = PartialGroupResponse::DeleteGroups(merged, remaining - 1);
                    self.coordinators.put_back_pending(
                        request_id,
                        PendingCoordinatorRequest { pending, request, partial_response: partial },
                    );
                    return;
                }
                ResponseKind::DeleteGroups(DeleteGroupsResponse::default().with_results(merged))
            }
            (GroupResponse::OffsetFetch(group), PartialGroupResponse::OffsetFetch(mut groups)) => {
                groups[part] = Some(group);
                if groups.iter().any(Option::is_none) {
                    let partial = PartialGroupResponse::OffsetFetch(groups);
                    self.coordinators.put_back_pending(
                        request_id,
                        PendingCoordinatorRequest { pending, request, partial_response: partial },
                    );
                    return;
                }
                let RequestKind::OffsetFetch(body) = &request.body else {
                    unreachable!("only OffsetFetch has this kind of partial response")
                };
                self.offset_fetch_response(&pending, body, groups.into_iter().flatten().collect())
            }
            (response, partial) => {
                panic!("coordinator response {response:?} does not match partial response {partial:?}")
            }
        };
        if self.server.owns(pending.conn) {
            self.complete_request(&pending, body, serving);
        }
    }
}

/// Dispatches a single-group request to the shard.
fn dispatch_to_shard(shard: &mut GroupShard, turn: &mut Turn<'_>, context: &RequestContext, request: &RequestKind) {
    match request {
        RequestKind::JoinGroup(body) => shard.join_group(turn, context, body),
        RequestKind::SyncGroup(body) => shard.sync_group(turn, context, body),
        RequestKind::Heartbeat(body) => shard.heartbeat(turn, context, body),
        RequestKind::LeaveGroup(body) => shard.leave_group(turn, context, body),
        RequestKind::ConsumerGroupHeartbeat(body) => shard.consumer_group_heartbeat(turn, context, body),
        RequestKind::ShareGroupHeartbeat(body) => shard.share_group_heartbeat(turn, context, body),
        other => unreachable!("expected a single-group request, found {other:?}"),
    }
}

/// Builds the error entry for a consumer group that can't be described.
fn consumer_group_error(group: &GroupId, error: ErrorCode) -> consumer_group_describe_response::DescribedGroup {
    let described = consumer_group_describe_response::DescribedGroup::default();
    described.with_group_id(group.clone()).with_error_code(error.0)
}

pub(super) fn request_context(request_id: u64, request: &Request) -> RequestContext {
    RequestContext {
        token: request_token(request_id, 0),
        api_version: request.version,
        client_id: request.client_id.clone(),
        client_host: CLIENT_HOST,
    }
}

/// Builds the error response for a request that no coordinator accepted.
pub(super) fn group_error_response(request: &RequestKind, version: i16, error: ErrorCode) -> ResponseKind {
    let code = error.0;
    match request {
        RequestKind::JoinGroup(body) => {
            let response = JoinGroupResponse::default().with_member_id(body.member_id.clone()).with_error_code(code);
            let protocol = (version < FIRST_JOIN_WITHOUT_PROTOCOL).then(StrBytes::new);
            ResponseKind::JoinGroup(response.with_protocol_name(protocol))
        }
        RequestKind::SyncGroup(_) => ResponseKind::SyncGroup(SyncGroupResponse::default().with_error_code(code)),
        // Heartbeats succeed while the coordinator is loading, so the client can keep running.
        RequestKind::Heartbeat(_) if error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {
            ResponseKind::Heartbeat(HeartbeatResponse::default())
        }
        RequestKind::Heartbeat(_) => ResponseKind::Heartbeat(HeartbeatResponse::default().with_error_code(code)),
        RequestKind::LeaveGroup(_) => ResponseKind::LeaveGroup(LeaveGroupResponse::default().with_error_code(code)),
        RequestKind::ConsumerGroupHeartbeat(_) => {
            ResponseKind::ConsumerGroupHeartbeat(consumer::error_response(error, None))
        }
        RequestKind::ShareGroupHeartbeat(_) => ResponseKind::ShareGroupHeartbeat(share::error_response(error, None)),
        other => unreachable!("expected a single-group request, found {other:?}"),
    }
}

/// Builds one topic's commit response, with the same error code for every partition.
fn topic_commit_response(topic: &OffsetCommitRequestTopic, error: ErrorCode) -> OffsetCommitResponseTopic {
    let partition =
        |index: i32| OffsetCommitResponsePartition::default().with_partition_index(index).with_error_code(error.0);
    OffsetCommitResponseTopic::default()
        .with_name(topic.name.clone())
        .with_topic_id(topic.topic_id)
        .with_partitions(topic.partitions.iter().map(|requested| partition(requested.partition_index)).collect())
}

/// Merges the coordinator's response into the errors collected earlier, topic by topic.
fn merge_commit_responses(mut merged: OffsetCommitResponse, response: OffsetCommitResponse) -> OffsetCommitResponse {
    for topic in response.topics {
        match merged.topics.iter_mut().find(|existing| existing.name == topic.name) {
            Some(existing) => existing.partitions.extend(topic.partitions),
            None => merged.topics.push(topic),
        }
    }
    merged
}

/// Merges OffsetDelete responses like `merge_commit_responses`, except that a top-level error replaces everything else.
fn merge_delete_responses(mut merged: OffsetDeleteResponse, response: OffsetDeleteResponse) -> OffsetDeleteResponse {
    if response.error_code != 0 {
        return response;
    }
    for topic in response.topics {
        match merged.topics.iter_mut().find(|existing| existing.name == topic.name) {
            Some(existing) => existing.partitions.extend(topic.partitions),
            None => merged.topics.push(topic),
        }
    }
    merged
}

/// Wraps a commit result as an OffsetCommit or TxnOffsetCommit response, to match the request.
fn wrap_commit_response(request: &Request, response: OffsetCommitResponse) -> ResponseKind {
    match request.body {
        RequestKind::TxnOffsetCommit(_) => txn_offset_commit::response(request.version, response),
        _ => ResponseKind::OffsetCommit(response),
    }
}

/// Records in the trace which offsets were committed or added to a transaction.
fn trace_commit(request: &RequestKind, response: &OffsetCommitResponse, serving: &mut Serving<'_, '_>) {
    let converted;
    let (body, producer_id) = match request {
        RequestKind::OffsetCommit(body) => (body, None),
        RequestKind::TxnOffsetCommit(body) => {
            converted = txn_offset_commit::to_offset_commit(body);
            (&converted, Some(body.producer_id.0))
        }
        other => unreachable!("expected an offset commit, found {other:?}"),
    };
    let is_committed = |topic: &str, index: i32| {
        let topics = response.topics.iter().filter(|topics| &**topics.name == topic);
        topics.flat_map(|topic| &topic.partitions).any(|p| p.partition_index == index && p.error_code == 0)
    };
    let mut offsets = Vec::new();
    for topic in &body.topics {
        let name: Arc<str> = (&**topic.name).into();
        for partition in topic.partitions.iter().filter(|partition| is_committed(&name, partition.partition_index)) {
            let tp = TopicPartition::new(name.clone(), partition.partition_index);
            offsets.push((tp, partition.committed_offset));
        }
    }
    if offsets.is_empty() {
        return;
    }
    let (group, member) = ((&**body.group_id).into(), (&*body.member_id).into());
    serving.ctx.fact(match producer_id {
        Some(producer_id) => Fact::OffsetsPending { group, member, producer_id, offsets },
        None => {
            let generation = body.generation_id_or_member_epoch;
            Fact::OffsetsCommitted { group, member, generation, offsets }
        }
    });
}

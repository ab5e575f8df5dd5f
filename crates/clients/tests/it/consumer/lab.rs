//! A consumer test harness in which the test plays the brokers and the coordinator.
//!
//! Connections succeed immediately. The harness responds to ApiVersions, Metadata, FindCoordinator, and Fetch, using
//! the records that the test has produced. The test responds to coordinator requests manually.

use crate::client_lab::{Brokers, IsolatedClient, START_MS, Topic, api_versions, endpoint, metadata, text};
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use terrarium_base::{ConnId, Endpoint, SimDuration, SimTime, TopicPartition};
use terrarium_clients::client::{Call, Consumer, ConsumerConfig, Reads};
use terrarium_protocol::machine::{Fact, Input};
use terrarium_protocol::wire::consumer_protocol::{Assignment, Subscription};
use terrarium_protocol::wire::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use terrarium_protocol::wire::messages::find_coordinator_response::Coordinator;
use terrarium_protocol::wire::messages::join_group_response::JoinGroupResponseMember;
use terrarium_protocol::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use terrarium_protocol::wire::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use terrarium_protocol::wire::messages::offset_commit_request::OffsetCommitRequestTopic;
use terrarium_protocol::wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use terrarium_protocol::wire::messages::offset_fetch_request::OffsetFetchRequestTopics;
use terrarium_protocol::wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use terrarium_protocol::wire::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use terrarium_protocol::wire::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderTopicResult,
};
use terrarium_protocol::wire::messages::{
    FetchResponse, FindCoordinatorResponse, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupResponse,
    ListOffsetsRequest, ListOffsetsResponse, OffsetCommitResponse, OffsetFetchResponse, OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse, SyncGroupRequest, SyncGroupResponse,
};
use terrarium_protocol::wire::records::{self, Record};
use terrarium_protocol::wire::{ApiKey, BrokerId, ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use uuid::Uuid;

/// A pending request to the coordinator.
pub(crate) struct HeldCoordinatorRequest {
    pub(crate) at: SimTime,
    conn: ConnId,
    pub(crate) request: Arc<Request>,
}

pub(crate) struct Lab {
    isolated: IsolatedClient<Consumer>,
    /// Each topic's partition count.
    pub(crate) topics: BTreeMap<String, i32>,
    pub(crate) end_offsets: BTreeMap<i32, i64>,
    /// Pending coordinator requests, oldest first.
    pub(crate) held_requests: Vec<HeldCoordinatorRequest>,
    /// Fetches that are waiting for records.
    fetches: Vec<(ConnId, Arc<Request>, SimTime)>,
    /// Requests queued behind those fetches.
    queued: Vec<(ConnId, Arc<Request>)>,
    pub(crate) committed: BTreeMap<i32, i64>,
    /// The FindCoordinator result.
    pub(crate) coordinator: Result<i32, ErrorCode>,
    pub(crate) lookups: usize,
    /// Every request that a broker received, with its time and broker ID.
    pub(crate) received: Vec<(SimTime, i32, Arc<Request>)>,
    /// Brokers that refuse connections.
    pub(crate) unreachable: Vec<i32>,
    /// The preferred read replica that broker 1 reports.
    pub(crate) preferred_replica: Option<i32>,
    /// A broker and the error that it returns for fetches.
    pub(crate) fetch_error: Option<(i32, ErrorCode)>,
}

impl Deref for Lab {
    type Target = IsolatedClient<Consumer>;

    fn deref(&self) -> &Self::Target {
        &self.isolated
    }
}

impl DerefMut for Lab {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.isolated
    }
}

impl Brokers for Lab {
    type Client = Consumer;

    fn isolated(&mut self) -> &mut IsolatedClient<Consumer> {
        &mut self.isolated
    }

    fn accepts(&mut self, to: &Endpoint) -> bool {
        !self.unreachable.iter().any(|broker| endpoint(*broker) == *to)
    }

    /// Handles each connection's requests in order, so a waiting fetch blocks the requests after it.
    fn handle_request(&mut self, broker: i32, conn: ConnId, request: &Arc<Request>) {
        let now = self.now;
        self.received.push((now, broker, request.clone()));
        if self.has_waiting_fetch(conn) || self.queued.iter().any(|(queued_conn, _)| *queued_conn == conn) {
            return self.queued.push((conn, request.clone()));
        }
        self.serve(conn, request);
    }
}

pub(crate) fn tps(partitions: &[i32]) -> Vec<TopicPartition> {
    partitions.iter().map(|p| TopicPartition::new("t", *p)).collect()
}

pub(crate) const COOPERATIVE: (&str, &str) =
    ("partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor");
pub(crate) const RANGE: (&str, &str) =
    ("partition.assignment.strategy", "org.apache.kafka.clients.consumer.RangeAssignor");

impl Lab {
    /// Creates a member of group `g` that subscribes to topic `t`.
    pub(crate) fn new(configs: &[(&str, &str)], partitions: i32) -> Self {
        let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
        config.set("auto.offset.reset", "earliest").expect("the config is valid");
        for (name, value) in configs.iter() {
            config.set(name, value).expect("the config is valid");
        }
        Self::with_config(config, partitions)
    }

    pub(crate) fn with_config(config: ConsumerConfig, partitions: i32) -> Self {
        Self::reading(Reads::Topics(vec!["t".into()]), config, &[("t", partitions)])
    }

    /// Creates a consumer in a cluster with the given topics and partition counts.
    pub(crate) fn reading(reads: Reads, config: ConsumerConfig, topics: &[(&str, i32)]) -> Self {
        config.validate().expect("the configs are valid");
        let mut lab = Self {
            isolated: IsolatedClient::new(Consumer::new("c", reads, config, vec![endpoint(9)])),
            topics: topics.iter().map(|(topic, partitions)| ((*topic).to_owned(), *partitions)).collect(),
            end_offsets: BTreeMap::new(),
            held_requests: Vec::new(),
            fetches: Vec::new(),
            queued: Vec::new(),
            committed: BTreeMap::new(),
            coordinator: Ok(2),
            lookups: 0,
            received: Vec::new(),
            unreachable: Vec::new(),
            preferred_replica: None,
            fetch_error: None,
        };
        lab.input(Input::Started);
        lab
    }

    pub(crate) fn call(&mut self, call: Call) {
        self.try_call(call).expect("the application makes the call");
    }

    /// Makes a call and returns the consumer's result.
    pub(crate) fn try_call(&mut self, call: Call) -> Result<(), String> {
        let mut result = Ok(());
        self.with_client(|consumer, ctx| result = consumer.call(call, ctx));
        result.map_err(|error| error.to_string())
    }

    pub(crate) fn close(&mut self) {
        self.with_client(Consumer::close);
    }

    /// Disconnects from a broker and makes it unreachable.
    pub(crate) fn make_unreachable(&mut self, broker: i32) {
        self.unreachable.push(broker);
        let is_broker = |at: &Endpoint| *at == endpoint(broker);
        let lost: Vec<ConnId> = self.conns.iter().filter(|(_, at)| is_broker(at)).map(|(conn, _)| *conn).collect();
        for conn in lost {
            self.disconnect(conn);
        }
    }

    fn has_waiting_fetch(&self, conn: ConnId) -> bool {
        self.fetches.iter().any(|(fetch_conn, ..)| *fetch_conn == conn)
    }

    fn serve(&mut self, conn: ConnId, request: &Arc<Request>) {
        let body = match &request.body {
            RequestKind::ApiVersions(_) => ResponseKind::ApiVersions(api_versions()),
            RequestKind::Metadata(_) => ResponseKind::Metadata(metadata(self.metadata_topics())),
            RequestKind::FindCoordinator(body) => {
                self.lookups += 1;
                let key = body.coordinator_keys[0].clone();
                ResponseKind::FindCoordinator(self.find_coordinator_response(key))
            }
            RequestKind::ListOffsets(body) => ResponseKind::ListOffsets(zero_offsets_response(body)),
            RequestKind::Fetch(body) if body.session_epoch == -1 => ResponseKind::Fetch(FetchResponse::default()),
            RequestKind::Fetch(_) => return self.handle_fetch(conn, request),
            RequestKind::OffsetForLeaderEpoch(body) => {
                ResponseKind::OffsetForLeaderEpoch(endless_epochs_response(body))
            }
            _ => {
                let at = self.now;
                self.held_requests.push(HeldCoordinatorRequest { at, conn, request: request.clone() });
                return;
            }
        };
        self.respond(conn, request, body);
    }

    fn find_coordinator_response(&self, key: StrBytes) -> FindCoordinatorResponse {
        let coordinator = Coordinator::default().with_key(key).with_node_id(BrokerId(-1)).with_port(-1);
        let coordinator = match self.coordinator {
            Ok(id) => {
                let at = endpoint(id);
                coordinator.with_node_id(BrokerId(id)).with_host(text(&at.host)).with_port(i32::from(at.port))
            }
            Err(error) => coordinator.with_error_code(error.0),
        };
        FindCoordinatorResponse::default().with_coordinators(vec![coordinator])
    }

    /// Returns the topics, all led by broker 1.
    fn metadata_topics(&self) -> Vec<Topic> {
        let topic = |(id, (name, partitions)): (u128, (&String, &i32))| {
            (name.clone(), Uuid::from_u128(id), vec![(1, 0); *partitions as usize])
        };
        (1..).zip(&self.topics).map(topic).collect()
    }

    /// Adds a partition, which the consumer sees at its next metadata refresh.
    pub(crate) fn add_partition(&mut self) {
        *self.topics.get_mut("t").expect("the topic exists") += 1;
    }

    /// Responds to a fetch immediately if there are records, and otherwise after 500 ms.
    fn handle_fetch(&mut self, conn: ConnId, request: &Arc<Request>) {
        let RequestKind::Fetch(body) = &request.body else { panic!("a fetch") };
        let broker = self.conns.get(&conn).map(|to| i32::from(to.port) - 9_000);
        let response_with = |data: PartitionData| {
            let topic = FetchableTopicResponse::default().with_topic_id(body.topics[0].topic_id);
            let topic = topic.with_topic(body.topics[0].topic.clone()).with_partitions(vec![data]);
            ResponseKind::Fetch(FetchResponse::default().with_responses(vec![topic]))
        };
        if let Some((_, error)) = self.fetch_error.filter(|(failing, _)| Some(*failing) == broker) {
            return self.respond(conn, request, response_with(PartitionData::default().with_error_code(error.0)));
        }
        if let Some(replica) = self.preferred_replica.filter(|_| broker == Some(1)) {
            let data = PartitionData::default().with_preferred_read_replica(BrokerId(replica));
            return self.respond(conn, request, response_with(data));
        }
        let mut partitions = Vec::new();
        for wanted in body.topics.iter().flat_map(|topic| &topic.partitions) {
            let end = self.end_offsets.get(&wanted.partition).copied().unwrap_or(0);
            let count = (end - wanted.fetch_offset).max(0);
            if count > 0 {
                let value = |n: i64| Some(format!("v{}", wanted.fetch_offset + n).into_bytes().into());
                let record = |n: i64| Record { timestamp_ms: START_MS, value: value(n), ..Record::default() };
                let fetched: Vec<Record> = (0..count).map(record).collect();
                let batch = records::stamp(&records::build(&fetched), wanted.fetch_offset, 0);
                let data = PartitionData::default().with_partition_index(wanted.partition).with_records(Some(batch));
                partitions.push(data.with_high_watermark(end));
            }
        }
        if partitions.is_empty() {
            return self.fetches.push((conn, request.clone(), self.now + SimDuration::from_millis(500)));
        }
        // Without a fetch session, each fetch lists all partitions.
        let topic = FetchableTopicResponse::default().with_topic_id(body.topics[0].topic_id);
        let topic = topic.with_topic(body.topics[0].topic.clone()).with_partitions(partitions);
        self.respond(conn, request, ResponseKind::Fetch(FetchResponse::default().with_responses(vec![topic])));
    }

    /// Handles the requests that were queued behind completed fetches.
    fn serve_queued(&mut self) {
        while let Some(at) = self.queued.iter().position(|(conn, _)| !self.has_waiting_fetch(*conn)) {
            let (conn, request) = self.queued.remove(at);
            self.serve(conn, &request);
        }
    }

    /// Appends records to a partition.
    pub(crate) fn produce(&mut self, partition: i32, records: i64) {
        *self.end_offsets.entry(partition).or_default() += records;
        for (conn, request, _) in std::mem::take(&mut self.fetches) {
            self.handle_fetch(conn, &request);
        }
        self.serve_queued();
    }

    /// Advances time, waking the consumer at its deadlines.
    pub(crate) fn run(&mut self, ms: u64) {
        let until = self.now + SimDuration::from_millis(ms);
        for _ in 0..100_000 {
            let fetch = self.fetches.iter().map(|(.., at)| *at).min();
            let wake = self.client.next_deadline();
            let next = [fetch, wake].into_iter().flatten().min().filter(|at| *at <= until);
            let Some(at) = next else {
                self.now = until;
                return;
            };
            self.now = self.now.max(at);
            match fetch.filter(|fetch| *fetch <= self.now) {
                Some(_) => {
                    let due = self.fetches.iter().position(|(.., at)| *at <= self.now).expect("a fetch is due");
                    let (conn, request, _) = self.fetches.remove(due);
                    self.respond(conn, &request, ResponseKind::Fetch(FetchResponse::default()));
                    self.serve_queued();
                }
                None => self.input(Input::Woken),
            }
        }
        panic!("the client is stuck in a wakeup loop at {}", self.now);
    }

    /// Takes the oldest coordinator request and asserts that it's for `api`.
    pub(crate) fn take(&mut self, api: ApiKey) -> HeldCoordinatorRequest {
        assert!(!self.held_requests.is_empty(), "no pending {api:?} at {}", self.now);
        let held = self.held_requests.remove(0);
        assert_eq!(held.request.api, api, "at {}", self.now);
        held
    }

    pub(crate) fn take_join(&mut self) -> (HeldCoordinatorRequest, JoinGroupRequest) {
        let held = self.take(ApiKey::JoinGroup);
        let RequestKind::JoinGroup(body) = &held.request.body else { panic!("a JoinGroup") };
        let body = body.clone();
        (held, body)
    }

    pub(crate) fn respond_with(&mut self, held: &HeldCoordinatorRequest, body: ResponseKind) {
        self.respond(held.conn, &held.request, body);
    }

    /// Responds to a request with an error for the whole request.
    pub(crate) fn respond_with_error(&mut self, held: &HeldCoordinatorRequest, error: ErrorCode) {
        let body = match &held.request.body {
            RequestKind::JoinGroup(_) => ResponseKind::JoinGroup(JoinGroupResponse::default().with_error_code(error.0)),
            RequestKind::SyncGroup(_) => ResponseKind::SyncGroup(SyncGroupResponse::default().with_error_code(error.0)),
            RequestKind::Heartbeat(_) => ResponseKind::Heartbeat(HeartbeatResponse::default().with_error_code(error.0)),
            RequestKind::LeaveGroup(_) => {
                ResponseKind::LeaveGroup(LeaveGroupResponse::default().with_error_code(error.0))
            }
            RequestKind::OffsetCommit(body) => {
                let with_error = |index: i32| {
                    let partition = OffsetCommitResponsePartition::default().with_partition_index(index);
                    partition.with_error_code(error.0)
                };
                let topic = |topic: &OffsetCommitRequestTopic| {
                    let partitions = topic.partitions.iter().map(|p| with_error(p.partition_index)).collect();
                    OffsetCommitResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions)
                };
                let topics = body.topics.iter().map(topic).collect();
                ResponseKind::OffsetCommit(OffsetCommitResponse::default().with_topics(topics))
            }
            RequestKind::OffsetFetch(_) => {
                let group = OffsetFetchResponseGroup::default().with_group_id(text("g").into());
                let groups = vec![group.with_error_code(error.0)];
                ResponseKind::OffsetFetch(OffsetFetchResponse::default().with_groups(groups))
            }
            other => panic!("unexpected coordinator request: {other:?}"),
        };
        self.respond_with(held, body);
    }

    /// Responds to a JoinGroup with `MEMBER_ID_REQUIRED` and a member ID.
    pub(crate) fn require_member_id(&mut self, held: &HeldCoordinatorRequest, id: &str) {
        let response = JoinGroupResponse::default().with_error_code(ErrorCode::MEMBER_ID_REQUIRED.0);
        self.respond_with(held, ResponseKind::JoinGroup(response.with_member_id(text(id))));
    }

    /// Completes a JoinGroup with the given generation and leader.
    pub(crate) fn complete_join(
        &mut self,
        held: &HeldCoordinatorRequest,
        generation: i32,
        member_id: &str,
        leader: &str,
        others: &[&str],
    ) {
        let RequestKind::JoinGroup(body) = &held.request.body else { panic!("a JoinGroup") };
        let protocol = body.protocols[0].clone();
        let member =
            |id: &str, metadata| JoinGroupResponseMember::default().with_member_id(text(id)).with_metadata(metadata);
        let mut members = vec![member(member_id, protocol.metadata)];
        let other_subscription = Subscription { topics: vec!["t".into()], ..Subscription::default() };
        members.extend(others.iter().map(|id| member(id, other_subscription.encode(3))));
        let response = JoinGroupResponse::default()
            .with_generation_id(generation)
            .with_protocol_type(Some(text("consumer")))
            .with_protocol_name(Some(protocol.name))
            .with_leader(text(leader))
            .with_member_id(text(member_id))
            .with_members(if member_id == leader { members } else { Vec::new() });
        self.respond_with(held, ResponseKind::JoinGroup(response));
    }

    /// Responds to the pending SyncGroup with an assignment, and returns the request.
    pub(crate) fn assign(&mut self, partitions: &[i32]) -> SyncGroupRequest {
        let held = self.take(ApiKey::SyncGroup);
        let RequestKind::SyncGroup(body) = &held.request.body else { panic!("a SyncGroup") };
        let body = body.clone();
        let assignment = Assignment { partitions: tps(partitions), user_data: None };
        let response = SyncGroupResponse::default()
            .with_protocol_type(Some(text("consumer")))
            .with_protocol_name(body.protocol_name.clone())
            .with_assignment(assignment.encode(3));
        self.respond_with(&held, ResponseKind::SyncGroup(response));
        body
    }

    /// Joins as member `m` and receives `partitions` in generation 1.
    pub(crate) fn join(&mut self, partitions: &[i32]) {
        self.run(50);
        let (held, _) = self.take_join();
        self.require_member_id(&held, "m");
        let (held, _) = self.take_join();
        self.complete_join(&held, 1, "m", "l", &[]);
        self.assign(partitions);
        if !partitions.is_empty() {
            self.respond_to_offset_fetch();
        }
    }

    pub(crate) fn respond_to_offset_fetch(&mut self) {
        let held = self.take(ApiKey::OffsetFetch);
        let RequestKind::OffsetFetch(body) = &held.request.body else { panic!("an OffsetFetch") };
        let group = &body.groups[0];
        let partition = |index: &i32| {
            let offset = self.committed.get(index).copied().unwrap_or(-1);
            let partition = OffsetFetchResponsePartitions::default().with_partition_index(*index);
            partition.with_committed_offset(offset).with_committed_leader_epoch(if offset < 0 { -1 } else { 0 })
        };
        let topic = |topic: &OffsetFetchRequestTopics| {
            let partitions = topic.partition_indexes.iter().map(partition).collect();
            OffsetFetchResponseTopics::default().with_name(topic.name.clone()).with_partitions(partitions)
        };
        let topics = group.topics.as_ref().expect("the request lists topics").iter().map(topic).collect();
        let group = OffsetFetchResponseGroup::default().with_group_id(group.group_id.clone()).with_topics(topics);
        self.respond_with(&held, ResponseKind::OffsetFetch(OffsetFetchResponse::default().with_groups(vec![group])));
    }

    /// Responds to the pending OffsetCommit and returns its offsets.
    pub(crate) fn take_commit(&mut self) -> BTreeMap<i32, i64> {
        let held = self.take(ApiKey::OffsetCommit);
        let RequestKind::OffsetCommit(body) = &held.request.body else { panic!("an OffsetCommit") };
        let partitions = &body.topics[0].partitions;
        let offsets: BTreeMap<i32, i64> = partitions.iter().map(|p| (p.partition_index, p.committed_offset)).collect();
        self.committed.extend(&offsets);
        self.respond_with_error(&held, ErrorCode::NONE);
        offsets
    }

    pub(crate) fn respond_to_heartbeat(&mut self, error: ErrorCode) {
        let held = self.take(ApiKey::Heartbeat);
        self.respond_with_error(&held, error);
    }

    /// Responds to heartbeats until the oldest pending request is something else.
    pub(crate) fn respond_to_heartbeats(&mut self) {
        while self.held_requests.first().is_some_and(|held| held.request.api == ApiKey::Heartbeat) {
            self.respond_to_heartbeat(ErrorCode::NONE);
        }
    }

    /// Returns the rebalance listener's calls in order, formatted as `+[0, 1]`, `-[0]`, or `lost[1]`.
    pub(crate) fn listener_calls(&self) -> Vec<String> {
        let indexes = |partitions: &[TopicPartition]| partitions.iter().map(|tp| tp.partition).collect::<Vec<_>>();
        let describe = |fact: &Fact| match fact {
            Fact::PartitionsAssigned { added, .. } => Some(format!("+{:?}", indexes(added))),
            Fact::PartitionsRevoked { partitions, .. } => Some(format!("-{:?}", indexes(partitions))),
            Fact::PartitionsLost { partitions, .. } => Some(format!("lost{:?}", indexes(partitions))),
            _ => None,
        };
        self.facts.iter().filter_map(describe).collect()
    }

    /// Returns the errors reported to the application.
    pub(crate) fn errors(&self) -> Vec<String> {
        let error = |fact: &Fact| match fact {
            Fact::ClientError { message } | Fact::CommitFailed { message, .. } => Some(message.clone()),
            _ => None,
        };
        self.facts.iter().filter_map(error).collect()
    }

    /// Closes the connection that a request came in on.
    pub(crate) fn reset_connection(&mut self, held: &HeldCoordinatorRequest) {
        self.disconnect(held.conn);
    }
}

fn zero_offsets_response(body: &ListOffsetsRequest) -> ListOffsetsResponse {
    let topic = |topic: &ListOffsetsTopic| {
        let partition = |p: &ListOffsetsPartition| {
            ListOffsetsPartitionResponse::default().with_partition_index(p.partition_index).with_offset(0)
        };
        let partitions = topic.partitions.iter().map(partition).collect();
        ListOffsetsTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions)
    };
    ListOffsetsResponse::default().with_topics(body.topics.iter().map(topic).collect())
}

/// Responds as if no epoch ever ends.
fn endless_epochs_response(body: &OffsetForLeaderEpochRequest) -> OffsetForLeaderEpochResponse {
    let topic = |topic: &OffsetForLeaderTopic| {
        let end = |p: &OffsetForLeaderPartition| {
            let end = EpochEndOffset::default().with_partition(p.partition).with_leader_epoch(p.leader_epoch);
            end.with_end_offset(i64::MAX)
        };
        let partitions = topic.partitions.iter().map(end).collect();
        OffsetForLeaderTopicResult::default().with_topic(topic.topic.clone()).with_partitions(partitions)
    };
    OffsetForLeaderEpochResponse::default().with_topics(body.topics.iter().map(topic).collect())
}

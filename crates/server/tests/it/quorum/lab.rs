//! A test harness for the quorum: replicas, a queue-based network with virtual time, faults, and invariant checks.
//!
//! Every message is encoded and decoded, so each is one that a real controller could send or read.

use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use terrarium_base::{Endpoint, Rng, SimDuration, SimTime};
use terrarium_protocol::wire::messages::add_raft_voter_request::Listener;
use terrarium_protocol::wire::messages::api_versions_response::SupportedFeatureKey;
use terrarium_protocol::wire::messages::{AddRaftVoterRequest, ApiVersionsResponse, RemoveRaftVoterRequest};
use terrarium_protocol::wire::records::Record;
use terrarium_protocol::wire::{
    ApiKey, CONTROLLER_APIS, ErrorCode, Request, RequestKind, Response, ResponseKind, StrBytes,
};
use terrarium_server::quorum::{
    DurableRaftState, Effect, MetadataLog, QuorumConfig, Replica, ReplicaKey, RequestToken, Role, Turn, Voter, Voters,
};
use uuid::Uuid;

pub(crate) fn ms(ms: u64) -> SimDuration {
    SimDuration::from_millis(ms)
}

/// A message in flight.
#[derive(Clone)]
enum InFlightMessage {
    Request { from: i32, correlation_id: i32, api: ApiKey, version: i16, frame: Bytes },
    Response { from: i32, correlation_id: i32, api: ApiKey, version: i16, frame: Bytes },
    Failure { from: i32, correlation_id: i32 },
}

/// A node has a replica while it's running, and only its disk otherwise.
struct Node {
    replica: Option<Replica>,
    disk: DurableRaftState,
    rng: Rng,
    /// Incremented on each start, so that messages for an earlier process don't reach this one.
    incarnation: u32,
    /// The senders of the requests that have no response yet.
    pending_requests: BTreeMap<u64, (i32, i32, ApiKey, i16)>,
    next_token: u64,
}

pub(crate) struct Lab {
    pub(crate) now: SimTime,
    nodes: BTreeMap<i32, Node>,
    voters: Vec<(i32, Endpoint)>,
    /// Whether the voter set comes from the log.
    is_dynamic: bool,
    queue: BTreeMap<(SimTime, u64), (i32, u32, InFlightMessage)>,
    sent_count: u64,
    pub(crate) rng: Rng,
    cut_links: BTreeSet<(i32, i32)>,
    /// Each epoch's leader.
    pub(crate) leaders: BTreeMap<i32, i32>,
    /// Each committed batch's epoch, checksum, and end offset, by base offset.
    committed: BTreeMap<i64, (i32, u32, i64)>,
    /// How many times a log was truncated.
    pub(crate) truncations: u32,
    /// Every request sent, as (time, from, to, request).
    pub(crate) sent_requests: Vec<(SimTime, i32, i32, RequestKind)>,
}

impl Lab {
    /// Creates a quorum without starting it. Voter IDs start at 1, and observer IDs at 101.
    pub(crate) fn idle(seed: u64, voters: i32, observers: i32) -> Self {
        let endpoint = |id: i32| (id, Endpoint { host: "node".into(), port: 9_000 + id as u16 });
        let node = |id: i32| {
            let rng = Rng::stream(seed, &format!("node {id}"));
            let (disk, pending_requests) = (DurableRaftState::default(), BTreeMap::new());
            (id, Node { replica: None, disk, rng, incarnation: 0, pending_requests, next_token: 0 })
        };
        Self {
            now: SimTime::ZERO,
            nodes: (1..=voters).chain(101..101 + observers).map(node).collect(),
            voters: (1..=voters).map(endpoint).collect(),
            is_dynamic: false,
            queue: BTreeMap::new(),
            sent_count: 0,
            rng: Rng::stream(seed, "lab"),
            cut_links: BTreeSet::new(),
            leaders: BTreeMap::new(),
            committed: BTreeMap::new(),
            truncations: 0,
            sent_requests: Vec::new(),
        }
    }

    /// Creates a quorum and starts its nodes.
    pub(crate) fn new(seed: u64, voters: i32, observers: i32) -> Self {
        let mut lab = Self::idle(seed, voters, observers);
        for id in lab.ids() {
            lab.start(id);
        }
        lab
    }

    /// Like `new`, but with a dynamic quorum whose initial controllers were formatted with each other as voters.
    pub(crate) fn dynamic(seed: u64, voters: i32, observers: i32) -> Self {
        let mut lab = Self::idle(seed, voters, observers);
        lab.is_dynamic = true;
        let voter = |(id, endpoint): &(i32, Endpoint)| {
            (*id, Voter { key: ReplicaKey::new(*id, directory_id(*id)), endpoint: endpoint.clone() })
        };
        let initial_voters: Voters = lab.voters.iter().map(voter).collect();
        for id in 1..=voters {
            let log = MetadataLog::formatted(initial_voters.clone());
            lab.nodes.get_mut(&id).expect("the node should exist").disk =
                DurableRaftState { log, ..DurableRaftState::default() };
        }
        for id in lab.ids() {
            lab.start(id);
        }
        lab
    }

    /// Asks the current leader to add a voter.
    pub(crate) fn add_voter(&mut self, id: i32) {
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str("CONTROLLER"))
            .with_host(StrBytes::from_static_str("node"))
            .with_port(9_000 + id as u16);
        let request = AddRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(id)
            .with_voter_directory_id(directory_id(id))
            .with_listeners(vec![listener]);
        self.send_to_leader(ApiKey::AddRaftVoter, request.into());
    }

    /// Asks the current leader to remove a voter.
    pub(crate) fn remove_voter(&mut self, id: i32) {
        let request = RemoveRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(id)
            .with_voter_directory_id(directory_id(id));
        self.send_to_leader(ApiKey::RemoveRaftVoter, request.into());
    }

    /// The response goes back to the leader itself, which isn't expecting it and ignores it.
    fn send_to_leader(&mut self, api: ApiKey, body: RequestKind) {
        let Some(leader) = self.leader() else { return };
        let (version, correlation_id, client_id) = (0, -1, StrBytes::from_static_str("admin"));
        let frame = Request { api, version, correlation_id, client_id, body }.frame().slice(4..);
        self.enqueue(leader, leader, InFlightMessage::Request { from: leader, correlation_id, api, version, frame });
    }

    pub(crate) fn ids(&self) -> Vec<i32> {
        self.nodes.keys().copied().collect()
    }

    pub(crate) fn replica(&self, id: i32) -> &Replica {
        self.nodes[&id].replica.as_ref().expect("the node should be running")
    }

    pub(crate) fn is_up(&self, id: i32) -> bool {
        self.nodes[&id].replica.is_some()
    }

    pub(crate) fn config(&self, id: i32) -> Arc<QuorumConfig> {
        let config = QuorumConfig::new(id, directory_id(id), "lab", &self.voters);
        let voters = if self.is_dynamic { Voters::new() } else { config.voters.clone() };
        let listener = Some(Endpoint { host: "node".into(), port: 9_000 + id as u16 });
        Arc::new(QuorumConfig { voters, listener, ..config })
    }

    /// Starts a node from its disk.
    pub(crate) fn start(&mut self, id: i32) {
        let config = self.config(id);
        let now = self.now;
        let node = self.nodes.get_mut(&id).expect("the node should exist");
        let mut effects = Vec::new();
        let turn = &mut Turn::new(now, 0, &mut node.rng, &mut effects);
        node.replica = Some(Replica::start(config, node.disk.clone(), turn));
        node.incarnation += 1;
        self.apply_effects(id, effects);
        self.input(id, |replica, turn| replica.poll(turn));
    }

    /// Kills a node's process, sometimes with a power loss. Its connections break, which fails the requests waiting on
    /// them.
    pub(crate) fn crash(&mut self, id: i32) {
        let is_power_loss = self.rng.below(2) == 0;
        let node = self.nodes.get_mut(&id).expect("the node should exist");
        let replica = node.replica.take().expect("the node should be running");
        node.disk = if is_power_loss { replica.durable_after_power_loss() } else { replica.durable() };
        for (to, correlation_id, ..) in std::mem::take(&mut node.pending_requests).into_values() {
            self.enqueue(id, to, InFlightMessage::Failure { from: id, correlation_id });
        }
    }

    /// Drops messages between two nodes in both directions.
    pub(crate) fn cut(&mut self, a: i32, b: i32) {
        self.cut_links.extend([(a, b), (b, a)]);
    }

    /// Drops messages in one direction.
    pub(crate) fn cut_one_way(&mut self, from: i32, to: i32) {
        self.cut_links.insert((from, to));
    }

    pub(crate) fn isolate(&mut self, id: i32) {
        for other in self.ids().into_iter().filter(|other| *other != id) {
            self.cut(id, other);
        }
    }

    pub(crate) fn heal(&mut self) {
        self.cut_links.clear();
    }

    /// Passes an input to a running replica, polls it, and runs its effects.
    pub(crate) fn input<T>(&mut self, id: i32, f: impl FnOnce(&mut Replica, &mut Turn<'_>) -> T) -> T {
        let now = self.now;
        let node = self.nodes.get_mut(&id).expect("the node should exist");
        let replica = node.replica.as_mut().expect("the node should be running");
        let mut effects = Vec::new();
        let mut turn = Turn::new(now, 0, &mut node.rng, &mut effects);
        let result = f(replica, &mut turn);
        replica.poll(&mut turn);
        self.apply_effects(id, effects);
        result
    }

    fn apply_effects(&mut self, id: i32, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Send { to, correlation_id, version, body } => {
                    self.send_request(id, to, correlation_id, version, body);
                }
                Effect::Respond { request, body } => self.send_response(id, request, body),
                Effect::Changed { role: Role::Leader, epoch, .. } => self.check_election(id, epoch),
                Effect::HighWatermark(offset) => self.check_commit(id, offset),
                Effect::Failed(reason) => panic!("{}: node {id} failed: {reason}", self.now),
                Effect::Persist(election) => {
                    let replica = self.nodes[&id].replica.as_ref();
                    assert!(replica.is_none_or(|r| r.epoch() >= election.epoch), "the epoch must never decrease");
                }
                Effect::Truncated(_) => self.truncations += 1,
                Effect::Changed { .. } | Effect::SnapshotTaken(_) | Effect::Stopped => {}
            }
        }
    }

    fn send_request(&mut self, from: i32, to: i32, correlation_id: i32, version: i16, body: RequestKind) {
        let api = api_of(&body);
        self.sent_requests.push((self.now, from, to, body.clone()));
        let client_id = StrBytes::from_static_str("raft");
        let frame = Request { api, version, correlation_id, client_id, body }.frame().slice(4..);
        if self.is_up(to) {
            self.enqueue(from, to, InFlightMessage::Request { from, correlation_id, api, version, frame });
        } else {
            self.enqueue(to, from, InFlightMessage::Failure { from: to, correlation_id });
        }
    }

    fn send_response(&mut self, from: i32, token: RequestToken, body: ResponseKind) {
        let pending = self.nodes.get_mut(&from).expect("the node should exist").pending_requests.remove(&token.0);
        let (to, correlation_id, api, version) = pending.expect("a request should get only one response");
        let frame = Response { api, version, correlation_id, body }.frame().slice(4..);
        self.enqueue(from, to, InFlightMessage::Response { from, correlation_id, api, version, frame });
    }

    fn enqueue(&mut self, from: i32, to: i32, message: InFlightMessage) {
        if !self.cut_links.contains(&(from, to)) {
            let arrival = self.now + SimDuration(500 + self.rng.below(2_000));
            self.queue.insert((arrival, self.sent_count), (to, self.nodes[&to].incarnation, message));
            self.sent_count += 1;
        }
    }

    fn check_election(&mut self, id: i32, epoch: i32) {
        let other = self.leaders.insert(epoch, id);
        assert!(other.is_none_or(|other| other == id), "epoch {epoch} has two leaders: {other:?} and {id}");
        // A starting replica isn't stored in its node yet. It can only be elected then as the sole voter, with just its
        // own disk.
        let Some(replica) = self.nodes[&id].replica.as_ref() else { return };
        for (base, (epoch, crc, _)) in &self.committed {
            let batch = replica.log().batches_from(*base).next();
            let is_same = batch.is_some_and(|b| b.header.crc == *crc && b.header.leader_epoch == *epoch);
            assert!(is_same, "{}: leader {id} is missing the committed batch at {base}", self.now);
        }
    }

    fn check_commit(&mut self, id: i32, high_watermark: i64) {
        let Some(replica) = self.nodes[&id].replica.as_ref() else { return };
        assert!(high_watermark <= replica.log().end_offset(), "node {id} has a high watermark past its log end offset");
        for batch in replica.log().batches_from(0).take_while(|b| b.header.last_offset() < high_watermark) {
            let header = &batch.header;
            let ours = (header.leader_epoch, header.crc, header.next_offset());
            let known = *self.committed.entry(header.base_offset).or_insert(ours);
            assert_eq!(known, ours, "{}: node {id} committed a different batch at {}", self.now, header.base_offset);
        }
    }

    /// Returns the highest offset that any node knows to be committed.
    pub(crate) fn committed_end_offset(&self) -> i64 {
        self.committed.last_key_value().map_or(0, |(_, (_, _, next))| *next)
    }

    /// Runs for `span`.
    pub(crate) fn run(&mut self, span: SimDuration) {
        let end = self.now + span;
        while let Some(at) = self.next_event().filter(|at| *at <= end) {
            self.now = self.now.max(at);
            self.step();
        }
        self.now = end;
    }

    /// Runs until `condition` is true, for at most `limit`.
    pub(crate) fn run_until(&mut self, limit: SimDuration, condition: impl Fn(&Self) -> bool) -> SimDuration {
        let start = self.now;
        while !condition(self) {
            assert!(self.now.since(start) < limit, "the condition was not met within {limit}");
            self.run(ms(1));
        }
        self.now.since(start)
    }

    fn next_event(&self) -> Option<SimTime> {
        let timers = self.nodes.values().filter_map(|node| node.replica.as_ref()?.next_deadline());
        timers.chain(self.queue.keys().map(|(at, _)| *at).next()).min()
    }

    fn step(&mut self) {
        if self.queue.first_key_value().is_some_and(|((at, _), _)| *at <= self.now) {
            let (_, (to, incarnation, message)) = self.queue.pop_first().expect("the queue was checked above");
            return self.deliver(to, incarnation, message);
        }
        let is_due =
            |node: &Node| node.replica.as_ref().and_then(Replica::next_deadline).is_some_and(|at| at <= self.now);
        let id = *self.nodes.iter().find(|(_, node)| is_due(node)).expect("a node should be due").0;
        self.input(id, |_, _| ());
    }

    fn deliver(&mut self, to: i32, incarnation: u32, message: InFlightMessage) {
        let is_deliverable = self.is_up(to) && self.nodes[&to].incarnation == incarnation;
        match message {
            // The connection broke when the process exited.
            InFlightMessage::Request { from, correlation_id, .. } if !is_deliverable => {
                self.enqueue(to, from, InFlightMessage::Failure { from: to, correlation_id });
            }
            _ if !is_deliverable => {}
            InFlightMessage::Request { from, correlation_id, api, version, frame } => {
                let request = Request::decode_for(&frame, CONTROLLER_APIS).expect("the request should decode");
                if api == ApiKey::ApiVersions {
                    let range = SupportedFeatureKey::default()
                        .with_name(StrBytes::from_static_str("kraft.version"))
                        .with_max_version(1);
                    let body = ApiVersionsResponse::default().with_supported_features(vec![range]).into();
                    let frame = Response { api, version, correlation_id, body }.frame().slice(4..);
                    return self.enqueue(
                        to,
                        from,
                        InFlightMessage::Response { from: to, correlation_id, api, version, frame },
                    );
                }
                let node = self.nodes.get_mut(&to).expect("the node should exist");
                let token = RequestToken(node.next_token);
                node.next_token += 1;
                node.pending_requests.insert(token.0, (from, correlation_id, api, version));
                let is_handled =
                    self.input(to, |replica, turn| replica.handle_request(token, version, &request.body, turn));
                assert!(is_handled, "{api:?} is not a Raft request");
            }
            InFlightMessage::Response { from, correlation_id, api, version, frame } => {
                let response = Response::decode(&frame, api, version).expect("the response should decode");
                self.input(to, |replica, turn| replica.handle_response(from, correlation_id, &response.body, turn));
            }
            InFlightMessage::Failure { from, correlation_id } => {
                let error = ErrorCode::BROKER_NOT_AVAILABLE;
                self.input(to, |replica, turn| replica.handle_failure(from, correlation_id, error, turn));
            }
        }
    }

    /// Returns the running leader with the highest epoch.
    pub(crate) fn leader(&self) -> Option<i32> {
        let is_leader = |id: &i32| self.is_up(*id) && self.replica(*id).role() == Role::Leader;
        self.ids().into_iter().filter(is_leader).max_by_key(|id| self.replica(*id).epoch())
    }

    /// Runs until there's a leader that has committed the first record of its epoch.
    pub(crate) fn elect(&mut self) -> i32 {
        let has_stable_leader = |lab: &Self| lab.leader().is_some_and(|id| lab.replica(id).high_watermark().is_some());
        self.run_until(ms(60_000), has_stable_leader);
        self.leader().expect("a leader was just elected")
    }

    /// Appends a record on `leader`, if it's still the leader.
    pub(crate) fn append(&mut self, leader: i32, value: &str) -> Option<i64> {
        let record = Record {
            timestamp_ms: (self.now.0 / 1_000) as i64,
            value: Some(Bytes::copy_from_slice(value.as_bytes())),
            ..Record::default()
        };
        let epoch = self.replica(leader).epoch();
        self.input(leader, |replica, turn| replica.append(epoch, vec![record], turn)).ok()
    }

    /// Runs until every running node has all committed records.
    pub(crate) fn converge(&mut self) {
        // Lingering records aren't in any log yet.
        self.run(ms(30));
        let has_converged = |lab: &Self| {
            let end = lab.leader().map(|id| lab.replica(id).log().end_offset());
            let reached = |id: &i32| end.is_some() && lab.replica(*id).high_watermark() == end;
            lab.ids().iter().filter(|id| lab.is_up(**id)).all(reached)
        };
        self.run_until(ms(60_000), has_converged);
    }
}

fn directory_id(id: i32) -> Uuid {
    Uuid::from_u128(0xd000 + id as u128)
}

fn api_of(request: &RequestKind) -> ApiKey {
    match request {
        RequestKind::Vote(_) => ApiKey::Vote,
        RequestKind::BeginQuorumEpoch(_) => ApiKey::BeginQuorumEpoch,
        RequestKind::EndQuorumEpoch(_) => ApiKey::EndQuorumEpoch,
        RequestKind::Fetch(_) => ApiKey::Fetch,
        RequestKind::FetchSnapshot(_) => ApiKey::FetchSnapshot,
        RequestKind::UpdateRaftVoter(_) => ApiKey::UpdateRaftVoter,
        RequestKind::ApiVersions(_) => ApiKey::ApiVersions,
        other => panic!("unexpected request from a replica: {other:?}"),
    }
}

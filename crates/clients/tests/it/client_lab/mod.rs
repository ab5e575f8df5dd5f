//! A harness that runs one client in isolation. The test supplies inputs, advances time, and plays the brokers.
//!
//! Connections succeed immediately unless they're refused. Each request goes to the harness, which responds immediately
//! or holds it. The client's effects are applied in order, and any effects that they cause are applied afterward.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use terrarium_base::{ConnId, Endpoint, Rng, SimTime};
use terrarium_clients::client::{Consumer, Producer};
use terrarium_protocol::machine::{Ctx, Effect, Fact, Input};
use terrarium_protocol::wire::messages::api_versions_response::ApiVersion;
use terrarium_protocol::wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use terrarium_protocol::wire::messages::{ApiVersionsResponse, MetadataResponse};
use terrarium_protocol::wire::{
    ApiRange, BROKER_APIS, BrokerId, Message, Request, Response, ResponseKind, StrBytes, TopicName,
};
use uuid::Uuid;

pub(crate) const START_MS: i64 = 1_767_225_600_000;

/// Returns a broker's address. Broker 9 is the bootstrap server, which never appears in metadata.
pub(crate) fn endpoint(broker: i32) -> Endpoint {
    Endpoint { host: "localhost".into(), port: 9_000 + broker as u16 }
}

pub(crate) trait Client {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>);
}

impl Client for Producer {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        Producer::handle(self, input, ctx);
    }
}

impl Client for Consumer {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        Consumer::handle(self, input, ctx);
    }
}

/// A client and its harness state.
pub(crate) struct IsolatedClient<C> {
    pub(crate) client: C,
    pub(crate) now: SimTime,
    rng: Rng,
    next_conn: u32,
    /// The open connections and their destinations.
    pub(crate) conns: BTreeMap<ConnId, Endpoint>,
    /// Effects that haven't been applied yet. The first one is in progress.
    effects: VecDeque<Effect>,
    pub(crate) facts: Vec<Fact>,
    pub(crate) exited: bool,
}

impl<C> IsolatedClient<C> {
    pub(crate) fn new(client: C) -> Self {
        Self {
            client,
            now: SimTime::ZERO,
            rng: Rng::stream(1, "lab"),
            next_conn: 0,
            conns: BTreeMap::new(),
            effects: VecDeque::new(),
            facts: Vec::new(),
            exited: false,
        }
    }
}

/// The mock brokers.
pub(crate) trait Brokers {
    type Client: Client;

    fn isolated(&mut self) -> &mut IsolatedClient<Self::Client>;

    /// Returns whether the broker at an address accepts connections.
    fn accepts(&mut self, to: &Endpoint) -> bool;

    /// Handles a request that a broker received.
    fn handle_request(&mut self, broker: i32, conn: ConnId, request: &Arc<Request>);

    /// Calls `act` on the client and applies the resulting effects.
    fn with_client(&mut self, act: impl FnOnce(&mut Self::Client, &mut Ctx<'_>)) {
        let isolated = self.isolated();
        let mut effects = Vec::new();
        let mut ctx = Ctx::new(isolated.now, START_MS, &mut isolated.rng, &mut isolated.next_conn, &mut effects);
        act(&mut isolated.client, &mut ctx);
        let is_first = isolated.effects.is_empty();
        isolated.effects.extend(effects);
        if !is_first {
            // An outer call is already applying effects and will pick these up.
            return;
        }
        while let Some(effect) = self.isolated().effects.front().cloned() {
            match effect {
                Effect::Connect(conn, to) => self.connect(conn, to),
                Effect::Send(conn, Message::Request(request)) => {
                    if let Some(to) = self.isolated().conns.get(&conn) {
                        let broker = i32::from(to.port) - 9_000;
                        self.handle_request(broker, conn, &request);
                    }
                }
                Effect::Send(_, other) => panic!("a client sends requests: {other:?}"),
                Effect::Close(conn) => {
                    self.isolated().conns.remove(&conn);
                }
                Effect::Fact(fact) => self.isolated().facts.push(fact),
                Effect::Exit => self.isolated().exited = true,
            }
            self.isolated().effects.pop_front();
        }
    }

    fn connect(&mut self, conn: ConnId, to: Endpoint) {
        if !self.accepts(&to) {
            return self.input(Input::Disconnected(conn));
        }
        self.isolated().conns.insert(conn, to);
        self.input(Input::Connected(conn));
    }

    fn input(&mut self, input: Input) {
        self.with_client(|client, ctx| client.handle(input, ctx));
    }

    /// Responds to a request if its connection is still open.
    fn respond(&mut self, conn: ConnId, request: &Request, body: ResponseKind) {
        let (api, version, correlation_id) = (request.api, request.version, request.correlation_id);
        let response = Response { api, version, correlation_id, body };
        if self.isolated().conns.contains_key(&conn) {
            self.input(Input::Received(conn, Message::Response(Arc::new(response))));
        }
    }

    fn disconnect(&mut self, conn: ConnId) {
        self.isolated().conns.remove(&conn);
        self.input(Input::Disconnected(conn));
    }
}

pub(crate) fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// A topic's name and ID, and each partition's leader and leader epoch.
pub(crate) type Topic = (String, Uuid, Vec<(i32, i32)>);

/// Builds a Metadata response with brokers 1, 2, and 3.
pub(crate) fn metadata(topics: Vec<Topic>) -> MetadataResponse {
    let broker = |id: i32| {
        let at = endpoint(id);
        let broker = MetadataResponseBroker::default().with_node_id(BrokerId(id));
        broker.with_host(text(&at.host)).with_port(i32::from(at.port))
    };
    let partition = |(index, (leader, epoch)): (i32, (i32, i32))| {
        let partition = MetadataResponsePartition::default().with_partition_index(index);
        let replicas = (1..=3).map(BrokerId).collect();
        partition.with_leader_id(BrokerId(leader)).with_leader_epoch(epoch).with_replica_nodes(replicas)
    };
    let topic = |(name, id, leaders): Topic| {
        let topic = MetadataResponseTopic::default().with_name(Some(TopicName(text(&name)))).with_topic_id(id);
        topic.with_partitions((0..).zip(leaders).map(partition).collect())
    };
    let brokers = (1..=3).map(broker).collect();
    MetadataResponse::default().with_brokers(brokers).with_topics(topics.into_iter().map(topic).collect())
}

pub(crate) fn api_versions() -> ApiVersionsResponse {
    let entry = |range: &ApiRange| {
        ApiVersion::default().with_api_key(range.api as i16).with_min_version(range.min).with_max_version(range.max)
    };
    ApiVersionsResponse::default().with_api_keys(BROKER_APIS.iter().map(entry).collect())
}

//! Observes real clients, which are the gateway's clients and code lab programs.
//!
//! They report no facts, so everything here comes from their requests and the responses that reach them. Nothing here
//! reaches the trace. This runs for every request at the gateway, so it reads batch headers but never records.

mod by_id;
mod fetches;
mod writes;

pub use by_id::{has_external_consumers, real_client_host};
pub use fetches::refetched_among;

use super::World;
use super::episodes::Caller;
use crate::base::{ConnId, EventId, HostId, OrdMap, OrdSet, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::machine::qualified;
use crate::wire::{ApiKey, Message, Request, RequestKind, ResponseKind, request_head, subjects};
use fetches::{FetchState, RealGroup};
use std::collections::VecDeque;
use std::sync::Arc;
use uuid::Uuid;

/// The requests that are worth decoding.
const OBSERVED_APIS: [ApiKey; 10] = [
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::Metadata,
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::OffsetFetch,
    ApiKey::OffsetCommit,
    ApiKey::TxnOffsetCommit,
];

/// Disconnected clients are forgotten whenever the number of clients reaches a multiple of this.
const CLEANUP_INTERVAL: usize = 1_024;

/// A host and a `client.id`.
type ClientKey = (HostId, Arc<str>);

/// What real clients have done. Topics and groups are named as in the trace.
#[derive(Clone, Debug, Default)]
pub(crate) struct RealClients {
    clients: OrdMap<ClientKey, Client>,
    /// The hosts that stand for single clients in faults, by `client.id`.
    handles: OrdMap<Arc<str>, HostId>,
    /// The groups that have had a real consumer.
    groups: OrdMap<Arc<str>, RealGroup>,
    /// The partitions that real consumers have fetched from.
    fetched_partitions: OrdSet<TopicPartition>,
    /// The hosts that have sent a Produce request.
    producers: OrdSet<HostId>,
    /// The number of acknowledged records in each topic. It's 0 if no write has been acknowledged yet.
    acknowledged: OrdMap<Arc<str>, u64>,
    /// When each host last resumed after a pause.
    pub(super) resumed_at: OrdMap<HostId, SimTime>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Client {
    /// The number of requests by API key.
    pub(crate) requests: SortedMap<i16, u64>,
    /// The number of records whose acknowledgment reached its socket, even if it had stopped waiting.
    pub(crate) acked: u64,
    /// How many of those were acknowledged so late that the client may have stopped waiting.
    pub(crate) acked_late: u64,
    /// The producer ID and epoch of its last acknowledged batch, if that was idempotent.
    pub(crate) producer: Option<(i64, i16)>,
    /// The groups that its requests have named, and whether it asked to join each one.
    groups: OrdMap<Arc<str>, bool>,
    /// Whether it fetched records that no group could be found for.
    fetched_without_group: bool,
}

/// The state of a real client's connection. The connection owns it, so they're dropped together.
#[derive(Clone, Debug, Default)]
pub(super) struct RealConnection {
    pub(super) client_id: Option<Arc<str>>,
    /// The Produce, Fetch, and Metadata requests that are waiting for a response, with the times they were sent.
    pending: VecDeque<(Arc<Request>, SimTime)>,
    fetches: SortedMap<TopicPartition, FetchState>,
    /// When the last slow response arrived.
    stalled_at: Option<SimTime>,
}

/// The two ends of a real client's connection.
struct Peers {
    client: ClientKey,
    broker: HostId,
}

impl Peers {
    fn caller(&self) -> Caller<'_> {
        Caller { host: self.client.0, client_id: &self.client.1, broker: self.broker }
    }
}

impl RealClients {
    /// Returns whether a real client has tried to commit or abort a transaction.
    pub(crate) fn has_ended_transaction(&self) -> bool {
        self.clients.values().any(|client| client.requests.contains_key(&(ApiKey::EndTxn as i16)))
    }

    pub(crate) fn has_producers(&self) -> bool {
        !self.producers.is_empty()
    }

    pub(crate) fn has_consumers(&self) -> bool {
        !self.groups.is_empty() || !self.fetched_partitions.is_empty()
    }

    pub(crate) fn has_client(&self, client_id: &str) -> bool {
        self.clients.keys().any(|(_, id)| **id == *client_id)
    }

    pub(crate) fn has_group(&self, group: &str) -> bool {
        self.groups.contains_key(group)
    }

    pub(crate) fn has_fetched(&self, tp: &TopicPartition) -> bool {
        self.fetched_partitions.contains(tp)
    }

    pub(crate) fn groups(&self) -> impl Iterator<Item = &Arc<str>> {
        self.groups.keys()
    }

    /// Returns the topics that real producers have written to.
    pub(crate) fn written_topics(&self) -> impl Iterator<Item = &Arc<str>> {
        self.acknowledged.keys()
    }

    /// Returns the number of records that were acknowledged to real producers.
    pub(crate) fn acknowledged(&self) -> u64 {
        self.acknowledged.values().sum()
    }
}

impl World {
    /// Observes a message that a real client is sending.
    pub(super) fn observe_real_request(&mut self, conn: ConnId, message: &Message) {
        let Some((api, client_id)) = subjects::api_and_client(message) else { return };
        let Some(state) = self.connections.get_mut(conn).and_then(|it| it.real.as_mut()) else { return };
        state.client_id.get_or_insert_with(|| client_id.into());
        self.with_real_connection(conn, |world, state, peers| {
            world.remember_client(&peers.client);
            *world.real_clients.clients.entry(peers.client.clone()).or_default().requests.entry(api).or_default() += 1;
            let Some(request) = observed_request(message) else { return };
            if request.api == ApiKey::Produce {
                world.real_clients.producers.insert(peers.client.0);
            }
            match &request.body {
                RequestKind::Produce(body) if body.acks == 0 => world.observe_write_without_acks(peers, body),
                RequestKind::Produce(body) => {
                    let faults = world.connections.get(conn).and_then(|connection| connection.faults.as_ref());
                    world.observe_write_attempt(peers, body, faults.is_some_and(|faults| faults.is_withholding()));
                    state.pending.push_back((request, world.now()));
                }
                RequestKind::Fetch(_) | RequestKind::Metadata(_) => state.pending.push_back((request, world.now())),
                body => world.observe_group_request(peers, body),
            }
        });
    }

    /// Observes a message that reached a real client at `event`.
    pub(super) fn observe_real_response(&mut self, conn: ConnId, message: &Message, event: EventId) {
        let Message::Response(response) = message else { return };
        self.with_real_connection(conn, |world, state, peers| {
            // A broker responds in order.
            let Some((request, sent_at)) = state.pending.pop_front_if(|(it, _)| it.api == response.api) else { return };
            match (&request.body, &response.body) {
                (RequestKind::Produce(request), ResponseKind::Produce(response)) => {
                    world.note_stall(state, sent_at);
                    let is_late = world.is_response_late(state, peers.broker, sent_at);
                    world.observe_write(peers, (request, response), is_late, event);
                }
                (RequestKind::Fetch(request), ResponseKind::Fetch(response)) => {
                    world.observe_fetch(state, peers, request, response);
                }
                // A slow Metadata request delays the writes that are queued after it.
                _ => world.note_stall(state, sent_at),
            }
        });
    }

    /// Calls `observe` with a connection's state, once a request has identified its client.
    fn with_real_connection(&mut self, conn: ConnId, observe: impl FnOnce(&mut Self, &mut RealConnection, &Peers)) {
        let Some(connection) = self.connections.get_mut(conn) else { return };
        let Some(mut state) = connection.real.take() else { return };
        if let (Some(client_id), Some(broker)) = (state.client_id.clone(), connection.server) {
            let peers = Peers { client: (connection.client, client_id), broker };
            observe(self, &mut state, &peers);
        }
        self.connections.get_mut(conn).expect("observing never closes a connection").real = Some(state);
    }

    fn remember_client(&mut self, key: &ClientKey) {
        let clients = &mut self.real_clients.clients;
        if clients.contains_key(key) {
            return;
        }
        if clients.len().is_multiple_of(CLEANUP_INTERVAL) {
            let connections = self.connections.iter();
            let connected: SortedSet<ClientKey> =
                connections.filter_map(|(_, it)| Some((it.client, it.real.as_ref()?.client_id.clone()?))).collect();
            clients.retain(|key, _| connected.contains(key));
        }
        clients.insert(key.clone(), Client::default());
    }

    /// Returns the trace name and the ID of a topic that a message identifies by one or the other, if it exists.
    pub(super) fn resolve_topic(&self, broker: HostId, name: &str, id: Uuid) -> Option<(Arc<str>, Uuid)> {
        if name.is_empty() {
            return Some((self.guarantee_state().topic_name(id)?, id));
        }
        let name = qualified(self.prefix(self.cluster_of(broker)), name);
        let id = self.guarantee_state().topic_id(&name)?;
        Some((name, id))
    }
}

fn observed_request(message: &Message) -> Option<Arc<Request>> {
    match message {
        Message::Request(request) => OBSERVED_APIS.contains(&request.api).then(|| request.clone()),
        Message::Frame(frame) => {
            let api = ApiKey::try_from(request_head(frame)?.0).ok()?;
            OBSERVED_APIS.contains(&api).then(|| Request::decode(frame))?.ok().map(Arc::new)
        }
        _ => None,
    }
}

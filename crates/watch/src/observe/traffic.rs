//! Works out who the real clients are from their requests and responses. In the simulation, they are all one host.
//!
//! Connections with the same `client.id` belong to one [`Client`]. Libraries have default IDs, so one client can play
//! several [`ClientInstance`]s: producers, a consumer without a group, and any number of group members.

use super::clients::MAX_RECENT_RECORDS;
use crate::base::{ConnId, EventId, HostId, OrdMap, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::machine::Fact;
use crate::sim::{Packet, TraceEvent, TraceKind};
use crate::wire::consumer_protocol::{Assignment, Subscription};
use crate::wire::messages::{FetchResponse, ProduceRequest};
use crate::wire::{ErrorCode, Message, Request, RequestKind, Response, ResponseKind, records};
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_model::scene::{ConsumedRecord, FIRST_REAL_HOST, OUTSIDE, RATE_WINDOW_SECONDS};
use uuid::Uuid;

/// The slots of a client's parts. Members take the first free slot from `FIRST_MEMBER_SLOT` on, and further producers from
/// `FIRST_EXTRA_PRODUCER_SLOT` on.
pub(super) const PRODUCER_SLOT: u32 = 0;
pub(super) const STANDALONE_SLOT: u32 = 1;
const FIRST_MEMBER_SLOT: u32 = 2;
const FIRST_EXTRA_PRODUCER_SLOT: u32 = 1_000;
const SLOTS_PER_CLIENT: u32 = 1_024;

pub(super) fn is_producer(slot: u32) -> bool {
    slot == PRODUCER_SLOT || slot >= FIRST_EXTRA_PRODUCER_SLOT
}

/// The number of records for each partition in a Produce request.
type RecordCounts = Vec<(TopicPartition, i64)>;

/// The last version and the number of requests, by API.
type RequestCounts = SortedMap<i16, (i16, u64)>;

/// Beyond this many clients, a new one replaces the one that has been disconnected the longest.
const MAX_CLIENTS: usize = 256;

/// Cheap to clone, and bounded by the open connections and [`MAX_CLIENTS`].
#[derive(Clone, Debug, Default)]
pub(super) struct Traffic {
    pub(super) outside: Option<HostId>,
    pub(super) connections: OrdMap<ConnId, Connection>,
    /// Keyed by the host ID of each client's first slot.
    pub(super) clients: OrdMap<u32, Arc<Client>>,
    topics: OrdMap<Uuid, Arc<str>>,
    /// The responses in flight. Each one only counts if it arrives.
    responses: OrdMap<EventId, (ConnId, Arc<Response>, RecordCounts)>,
}

#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) client: u32,
    pub(super) broker: HostId,
    /// The part that last used it.
    pub(super) slot: Option<u32>,
    /// The group of its last JoinGroup, ConsumerGroupHeartbeat, or ShareGroupHeartbeat request.
    group: Option<Arc<str>>,
    /// The record counts in the Produce request that is waiting for its response.
    produced: RecordCounts,
    read_committed: bool,
    /// The API and version of its last request, until that's counted.
    uncounted: Option<(i16, i16)>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Client {
    pub(super) id: Arc<str>,
    pub(super) library: String,
    /// When it last sent a request or lost a connection.
    pub(super) last_seen: SimTime,
    /// The requests on connections that no part had used yet.
    pub(super) requests: RequestCounts,
    /// The last error on a connection that no part has used.
    pub(super) error: Option<(SimTime, ErrorCode)>,
    pub(super) instances: SortedMap<u32, ClientInstance>,
    /// The last member that left its group, with its slot.
    pub(super) former_member: Option<(u32, ClientInstance)>,
    has_joined: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ClientInstance {
    /// Its group and member ID.
    pub(super) member: Option<(Arc<str>, Arc<str>)>,
    /// The partitions that a member was last assigned, or last reported owning.
    pub(super) assigned: Vec<TopicPartition>,
    pub(super) generation: i32,
    pub(super) is_joining: bool,
    /// Whether it's a member of a share group, which has no positions.
    pub(super) is_share: bool,
    /// The longest normal gap between a member's heartbeats.
    pub(super) heartbeat_interval: SimDuration,
    pub(super) flows: SortedMap<TopicPartition, Flow>,
    /// The last records that it wrote or fetched, oldest first.
    pub(super) recent: VecDeque<ConsumedRecord>,
    pub(super) total_records: u64,
    pub(super) requests: RequestCounts,
    /// The records in each of the last few seconds that had any.
    records_by_second: VecDeque<(u64, u64)>,
    pub(super) acks: i16,
    /// Set if the producer is idempotent.
    pub(super) producer_id: Option<i64>,
    pub(super) is_transactional: bool,
    pub(super) read_committed: bool,
    pub(super) error: Option<(SimTime, ErrorCode)>,
}

/// A part's traffic to or from one partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flow {
    /// The broker that last served it.
    pub(super) broker: HostId,
    /// The first offset, and the offset after the last.
    pub(super) offsets: (i64, i64),
    /// The leader that a producer has learned about since then.
    pub(super) leader: Option<i32>,
}

impl ClientInstance {
    /// Returns the number of records in the last [`RATE_WINDOW_SECONDS`] whole seconds.
    pub(super) fn recent_record_count(&self, now: SimTime) -> u64 {
        let second = now.0 / 1_000_000;
        let window = second.saturating_sub(RATE_WINDOW_SECONDS)..second;
        self.records_by_second.iter().filter(|(at, _)| window.contains(at)).map(|(_, count)| count).sum()
    }

    /// Notes that a broker served a partition, with `count` records that end before the offset `end`.
    fn record_served(&mut self, tp: TopicPartition, broker: HostId, (count, end): (i64, i64), at: SimTime) {
        let flow = self.flows.entry(tp.clone()).or_insert(Flow { broker, offsets: (end - count, end), leader: None });
        flow.broker = broker;
        flow.leader = None;
        if count <= 0 {
            return;
        }
        flow.offsets.1 = end;
        self.total_records += count as u64;
        let second = at.0 / 1_000_000;
        match self.records_by_second.back_mut() {
            Some((last, sum)) if *last == second => *sum += count as u64,
            _ => self.records_by_second.push_back((second, count as u64)),
        }
        self.records_by_second.pop_front_if(|(oldest, _)| *oldest + RATE_WINDOW_SECONDS < second);
        let offsets = (end - count.min(MAX_RECENT_RECORDS as i64)).max(0)..end;
        self.recent.extend(offsets.map(|offset| ConsumedRecord {
            key: None,
            partition: tp.clone(),
            offset,
            at,
            restarts: 0,
            group: None,
        }));
        self.recent.drain(..self.recent.len().saturating_sub(MAX_RECENT_RECORDS));
    }

    fn assign(&mut self, mut partitions: Vec<TopicPartition>) {
        crate::base::Sort::order(&mut partitions[..]);
        self.flows.retain(|tp, _| partitions.binary_search(tp).is_ok());
        self.assigned = partitions;
    }
}

impl Client {
    fn slot_of(&self, group: &str, member: &str) -> Option<u32> {
        let is_member =
            |instance: &ClientInstance| instance.member.as_ref().is_some_and(|it| (&*it.0, &*it.1) == (group, member));
        self.instances.iter().find(|(_, instance)| is_member(instance)).map(|(slot, _)| *slot)
    }

    /// Returns a member's slot, and gives it one if it's new.
    fn join(&mut self, group: &str, member: &str) -> Option<u32> {
        self.has_joined = true;
        if member.is_empty() {
            return None;
        }
        self.slot_of(group, member).or_else(|| {
            let slot =
                (FIRST_MEMBER_SLOT..FIRST_EXTRA_PRODUCER_SLOT).find(|slot| !self.instances.contains_key(slot))?;
            let instance = ClientInstance {
                member: Some((group.into(), member.into())),
                is_joining: true,
                ..ClientInstance::default()
            };
            self.instances.insert(slot, instance);
            Some(slot)
        })
    }
}

impl Traffic {
    /// Takes in an event. If it's a real client's Produce request, returns it.
    pub(super) fn on_event(&mut self, event: &TraceEvent) -> Option<ProduceRequest> {
        match &event.kind {
            TraceKind::Started { name } if name == OUTSIDE => self.outside = event.host,
            TraceKind::Fact(Fact::TopicCreated { topic, id }) => {
                self.topics.insert(*id, topic.clone());
            }
            TraceKind::Fact(Fact::TopicDeleted { topic }) => {
                self.topics.retain(|_, name| name != topic);
                for (_, client) in self.clients.iter_mut() {
                    let instances = Arc::make_mut(client).instances.values_mut();
                    for instance in instances {
                        instance.flows.retain(|tp, _| tp.topic != *topic);
                    }
                }
            }
            _ if self.outside.is_none() => {}
            TraceKind::Sent { packet, message: Message::Frame(frame) } if event.host == self.outside => {
                let request = Request::decode(frame).ok()?;
                let is_fetch = matches!(request.body, RequestKind::Fetch(_));
                self.count_request(packet.conn);
                let produce = self.handle_request(packet, request, event.at);
                // A Fetch request doesn't name its member, so it's counted once its response has arrived.
                if !is_fetch {
                    self.count_request(packet.conn);
                }
                return produce;
            }
            TraceKind::Sent { packet, message: Message::Response(response) } if Some(packet.to) == self.outside => {
                let produced = std::mem::take(&mut self.connections.get_mut(&packet.conn)?.produced);
                self.responses.insert(event.id, (packet.conn, response.clone(), produced));
            }
            TraceKind::Received { sent } if event.host == self.outside => {
                let (conn, response, produced) = self.responses.remove(sent)?;
                self.handle_response(conn, &response.body, &produced, event.at);
                self.count_request(conn);
            }
            TraceKind::Lost { sent } => {
                self.responses.remove(sent);
            }
            TraceKind::Disconnected { conn } if event.host == self.outside => {
                let connection = self.connections.remove(conn)?;
                Arc::make_mut(self.clients.get_mut(&connection.client)?).last_seen = event.at;
            }
            TraceKind::Fact(
                Fact::MemberRemoved { group, member, .. }
                | Fact::MemberFenced { group, member, .. }
                | Fact::MemberReplaced { group, old: member, .. },
            ) => {
                let found = self.clients.iter().find_map(|(id, client)| Some((*id, client.slot_of(group, member)?)));
                if let Some((client, slot)) = found {
                    self.remove_member(client, slot);
                }
            }
            _ => {}
        }
        None
    }

    /// Counts a connection's last request for the part that's using it, or for the whole client if that isn't known.
    fn count_request(&mut self, conn: ConnId) -> Option<()> {
        let connection = self.connections.get_mut(&conn)?;
        let (api, version) = connection.uncounted.take()?;
        let client = Arc::make_mut(self.clients.get_mut(&connection.client)?);
        let instance = connection.slot.and_then(|slot| client.instances.get_mut(&slot));
        let counts = instance.map_or(&mut client.requests, |instance| &mut instance.requests).entry(api).or_default();
        *counts = (version, counts.1 + 1);
        Some(())
    }

    fn remove_member(&mut self, client: u32, slot: u32) {
        if let Some(client) = self.clients.get_mut(&client).map(Arc::make_mut) {
            let as_former_member = |instance| {
                (
                    slot,
                    ClientInstance {
                        member: None,
                        assigned: Vec::new(),
                        flows: SortedMap::new(),
                        is_joining: false,
                        ..instance
                    },
                )
            };
            client.former_member = client.instances.remove(&slot).map(as_former_member);
        }
        for (_, connection) in self.connections.iter_mut().filter(|(_, it)| it.client == client) {
            connection.slot.take_if(|own| *own == slot);
        }
    }

    /// Returns the key of the client with this `client.id`, and adds the client if it's new.
    fn get_or_add_client(&mut self, id: &str) -> u32 {
        if let Some((key, _)) = self.clients.iter().find(|(_, client)| &*client.id == id) {
            return *key;
        }
        let is_idle = |key: &u32| self.connections.values().all(|connection| connection.client != *key);
        let replaced = (self.clients.len() >= MAX_CLIENTS).then(|| self.clients.iter().filter(|(key, _)| is_idle(key)));
        let replaced = replaced.and_then(|idle| idle.min_by_key(|(_, client)| client.last_seen)).map(|(key, _)| *key);
        let key = replaced.unwrap_or(FIRST_REAL_HOST + self.clients.len() as u32 * SLOTS_PER_CLIENT);
        self.clients.insert(key, Arc::new(Client { id: id.into(), ..Client::default() }));
        key
    }

    fn handle_request(&mut self, packet: &Packet, request: Request, at: SimTime) -> Option<ProduceRequest> {
        if !self.connections.contains_key(&packet.conn) {
            let (client, broker) = (self.get_or_add_client(&request.client_id), packet.to);
            let connection = Connection {
                client,
                broker,
                slot: None,
                group: None,
                produced: Vec::new(),
                read_committed: false,
                uncounted: None,
            };
            self.connections.insert(packet.conn, connection);
        }
        if let RequestKind::Produce(body) = &request.body {
            self.connections.get_mut(&packet.conn)?.slot = self.producer_slot(packet.conn, body);
        }
        let connection = self.connections.get_mut(&packet.conn)?;
        let client = Arc::make_mut(self.clients.get_mut(&connection.client)?);
        client.last_seen = at;
        connection.uncounted = Some((packet.api, packet.version));
        match request.body {
            RequestKind::ApiVersions(body) if !body.client_software_name.is_empty() => {
                client.library = format!("{} {}", &*body.client_software_name, &*body.client_software_version);
            }
            RequestKind::Produce(body) => {
                let instance = client.instances.entry(*connection.slot.get_or_insert(PRODUCER_SLOT)).or_default();
                instance.acks = body.acks;
                connection.produced.clear();
                for topic in &body.topic_data {
                    let Some(name) = topic_name(&self.topics, &topic.name, topic.topic_id) else { continue };
                    for partition in &topic.partition_data {
                        let Some(Ok(header)) = partition.records.as_deref().map(records::header) else { continue };
                        instance.producer_id = Some(header.producer_id).filter(|id| *id >= 0);
                        instance.is_transactional = header.is_transactional();
                        connection
                            .produced
                            .push((TopicPartition::new(name.clone(), partition.index), header.record_count.into()));
                    }
                }
                if body.acks == 0 {
                    // No response will say where the records went.
                    for (tp, count) in connection.produced.drain(..) {
                        instance.record_served(tp, packet.to, (count, 0), at);
                    }
                }
                return Some(body);
            }
            RequestKind::Fetch(body) => connection.read_committed = body.isolation_level == 1,
            RequestKind::JoinGroup(body) => {
                connection.group = Some(body.group_id.as_str().into());
                connection.slot = client.join(&body.group_id, &body.member_id);
                // An eager member has revoked everything by now, and a cooperative one lists what it kept.
                let subscription = body.protocols.first().and_then(|it| Subscription::decode(&it.metadata).ok());
                let instance = client.instances.get_mut(&connection.slot?)?;
                instance.is_joining = true;
                // Brokers aren't told `heartbeat.interval.ms`. Kafka recommends at most a third of the session timeout.
                instance.heartbeat_interval = SimDuration::from_millis(body.session_timeout_ms.max(0) as u64 / 3);
                instance.assign(subscription.map(|it| it.owned_partitions).unwrap_or_default());
            }
            RequestKind::SyncGroup(body) => connection.slot = client.slot_of(&body.group_id, &body.member_id),
            RequestKind::OffsetCommit(body) if !body.member_id.is_empty() => {
                connection.slot = client.slot_of(&body.group_id, &body.member_id);
            }
            RequestKind::Heartbeat(body) => connection.slot = client.slot_of(&body.group_id, &body.member_id),
            RequestKind::ConsumerGroupHeartbeat(body) if body.member_epoch >= 0 => {
                connection.group = Some(body.group_id.as_str().into());
                connection.slot = client.join(&body.group_id, &body.member_id);
                let instance = client.instances.get_mut(&connection.slot?)?;
                let owned = body.topic_partitions.as_ref()?.iter().filter_map(|topic| {
                    let name = self.topics.get(&topic.topic_id)?;
                    Some(topic.partitions.iter().map(|partition| TopicPartition::new(name.clone(), *partition)))
                });
                instance.assign(owned.flatten().collect());
            }
            RequestKind::ShareGroupHeartbeat(body) => {
                let slot = client.join(&body.group_id, &body.member_id)?;
                connection.slot = Some(slot);
                connection.group = Some(body.group_id.as_str().into());
                client.instances.get_mut(&slot)?.is_share = true;
                if body.member_epoch < 0 {
                    let client = connection.client;
                    self.remove_member(client, slot);
                }
            }
            RequestKind::ShareFetch(body) | RequestKind::ShareAcknowledge(body) => {
                connection.slot = client.slot_of(body.group_id.as_ref()?, body.member_id.as_ref()?);
            }
            _ => {}
        }
        None
    }

    fn handle_response(
        &mut self,
        conn: ConnId,
        body: &ResponseKind,
        produced: &RecordCounts,
        at: SimTime,
    ) -> Option<()> {
        if let ResponseKind::Fetch(body) = body {
            self.handle_fetch_response(conn, body, at);
        }
        let connection = self.connections.get_mut(&conn)?;
        let client = Arc::make_mut(self.clients.get_mut(&connection.client)?);
        let error = first_error(body);
        match (body, error) {
            (ResponseKind::Produce(body), _) => {
                let instance = client
                    .instances
                    .get_mut(&connection.slot.filter(|slot| is_producer(*slot)).unwrap_or(PRODUCER_SLOT))?;
                for topic in &body.responses {
                    let name = topic_name(&self.topics, &topic.name, topic.topic_id);
                    for partition in topic.partition_responses.iter().filter(|partition| partition.error_code == 0) {
                        let is_same_partition =
                            |tp: &TopicPartition| tp.partition == partition.index && Some(&tp.topic) == name.as_ref();
                        if let Some((tp, count)) = produced.iter().find(|(tp, _)| is_same_partition(tp)) {
                            instance.record_served(
                                tp.clone(),
                                connection.broker,
                                (*count, partition.base_offset + count),
                                at,
                            );
                        }
                    }
                }
            }
            // A consumer soon fetches from a new leader, but an idle producer would keep pointing to the old one.
            (ResponseKind::Metadata(body), _) => {
                let producers = client.instances.iter_mut().filter(|(slot, _)| is_producer(**slot));
                for (tp, flow) in producers.flat_map(|(_, instance)| instance.flows.iter_mut()) {
                    let topic =
                        body.topics.iter().find(|it| it.name.as_ref().is_some_and(|name| name.as_str() == &*tp.topic));
                    let partition =
                        topic.and_then(|it| it.partitions.iter().find(|it| it.partition_index == tp.partition));
                    flow.leader = partition.map(|it| it.leader_id.0).or(flow.leader);
                }
            }
            (ResponseKind::JoinGroup(body), None) if body.error_code == 0 => {
                connection.slot = client.join(connection.group.as_ref()?, &body.member_id);
                client.instances.get_mut(&connection.slot?)?.generation = body.generation_id;
            }
            (ResponseKind::SyncGroup(body), None) => {
                let instance = client.instances.get_mut(&connection.slot?)?;
                instance.is_joining = false;
                instance.assign(Assignment::decode(&body.assignment).map(|it| it.partitions).unwrap_or_default());
            }
            (ResponseKind::ConsumerGroupHeartbeat(body), None) if body.member_epoch > 0 => {
                connection.slot = client.join(connection.group.as_ref()?, body.member_id.as_ref()?);
                let instance = client.instances.get_mut(&connection.slot?)?;
                instance.generation = body.member_epoch;
                instance.is_joining = false;
                instance.heartbeat_interval = SimDuration::from_millis(body.heartbeat_interval_ms.max(0) as u64);
            }
            (ResponseKind::ShareGroupHeartbeat(body), None) => {
                let instance = client.instances.get_mut(&connection.slot?)?;
                instance.generation = body.member_epoch;
                instance.is_joining = false;
                let mut assigned = Vec::new();
                for topic in &body.assignment.as_ref()?.topic_partitions {
                    let name = self.topics.get(&topic.topic_id)?;
                    assigned.extend(topic.partitions.iter().map(|it| TopicPartition::new(name.clone(), *it)));
                }
                instance.assign(assigned);
            }
            (ResponseKind::ShareFetch(body), _) => {
                let instance = client.instances.get_mut(&connection.slot?)?;
                for topic in &body.responses {
                    let name = self.topics.get(&topic.topic_id)?;
                    for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                        let count =
                            partition.acquired_records.iter().map(|run| run.last_offset - run.first_offset + 1).sum();
                        let end = partition.acquired_records.last().map_or(0, |run| run.last_offset + 1);
                        instance.record_served(
                            TopicPartition::new(name.clone(), partition.partition_index),
                            connection.broker,
                            (count, end),
                            at,
                        );
                    }
                }
            }
            _ => {}
        }
        let (error, slot) = (error?, connection.slot);
        match slot.and_then(|slot| client.instances.get_mut(&slot)) {
            Some(instance) if instance.member.is_some() && error == ErrorCode::UNKNOWN_MEMBER_ID => {
                client.error = Some((at, error));
                let client = connection.client;
                self.remove_member(client, slot?);
            }
            Some(instance) => instance.error = Some((at, error)),
            None => client.error = Some((at, error)),
        }
        Some(())
    }

    fn handle_fetch_response(&mut self, conn: ConnId, body: &FetchResponse, at: SimTime) -> Option<()> {
        let mut served = Vec::new();
        for topic in &body.responses {
            let Some(name) = topic_name(&self.topics, &topic.topic, topic.topic_id) else { continue };
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let (mut rest, mut count, mut end) =
                    (partition.records.as_deref().unwrap_or_default(), 0_i64, partition.high_watermark);
                // The last batch may be truncated.
                while let Some(header) = records::header(rest).ok().filter(|header| header.size <= rest.len()) {
                    if !header.is_control() {
                        count += i64::from(header.record_count);
                        end = header.next_offset();
                    }
                    rest = &rest[header.size..];
                }
                served.push((TopicPartition::new(name.clone(), partition.partition_index), (count, end)));
            }
        }
        let slot = self.consumer_slot(conn, &served.first()?.0)?;
        let connection = self.connections.get_mut(&conn)?;
        let instance = Arc::make_mut(self.clients.get_mut(&connection.client)?).instances.entry(slot).or_default();
        connection.slot = Some(slot);
        instance.read_committed = connection.read_committed;
        for (tp, records) in served {
            instance.record_served(tp, connection.broker, records, at);
        }
        Some(())
    }

    /// Returns the producer that is writing on a connection. Those with the same `client.id` differ by their producer
    /// ID. Without one, they only differ by having their own connections to the same broker.
    fn producer_slot(&self, conn: ConnId, request: &ProduceRequest) -> Option<u32> {
        let connection = self.connections.get(&conn)?;
        if connection.slot.is_some_and(is_producer) {
            return connection.slot;
        }
        let instances = &self.clients.get(&connection.client)?.instances;
        let batch = request.topic_data.first()?.partition_data.first()?.records.as_deref()?;
        let producer_id = Some(records::header(batch).ok()?.producer_id).filter(|id| *id >= 0);
        if let Some((slot, _)) =
            instances.iter().find(|(_, instance)| producer_id.is_some() && instance.producer_id == producer_id)
        {
            return Some(*slot);
        }
        let is_taken = |slot: u32| {
            let differs = instances.get(&slot).is_some_and(|instance| instance.producer_id != producer_id);
            let mut used =
                self.connections.values().filter(|it| it.client == connection.client && it.slot == Some(slot));
            // A connection that's waiting for a response may be the one that this producer has given up on.
            used.any(|it| differs || it.broker == connection.broker && it.produced.is_empty())
        };
        [PRODUCER_SLOT].into_iter().chain(FIRST_EXTRA_PRODUCER_SLOT..SLOTS_PER_CLIENT).find(|slot| !is_taken(*slot))
    }

    /// Returns the part that is fetching a partition on a connection. A Fetch request doesn't name its member, so this
    /// goes by the assignments. Members of different groups can own the same partition, but they don't share connections.
    fn consumer_slot(&self, conn: ConnId, tp: &TopicPartition) -> Option<u32> {
        let connection = self.connections.get(&conn)?;
        let client = self.clients.get(&connection.client)?;
        let owners = || {
            client.instances.iter().filter(|(_, instance)| instance.assigned.binary_search(tp).is_ok()).map(|it| *it.0)
        };
        let connection_count = |slot: &u32| {
            let others =
                self.connections.values().filter(|it| (it.client, it.broker) == (connection.client, connection.broker));
            others.filter(|it| it.slot == Some(*slot) && it.group.is_none()).count()
        };
        let owner =
            owners().find(|slot| connection.slot == Some(*slot)).or_else(|| owners().min_by_key(connection_count));
        owner.or((!client.has_joined).then_some(STANDALONE_SLOT))
    }
}

/// Returns a topic's name, if it exists. A message identifies it by name or by ID.
fn topic_name(topics: &OrdMap<Uuid, Arc<str>>, name: &str, id: Uuid) -> Option<Arc<str>> {
    if name.is_empty() { topics.get(&id) } else { topics.values().find(|known| &***known == name) }.cloned()
}

/// Returns the first error in a response that producers and consumers get. MEMBER_ID_REQUIRED is a normal part of joining.
pub(super) fn first_error(body: &ResponseKind) -> Option<ErrorCode> {
    fn first_nonzero(mut codes: impl Iterator<Item = i16>) -> i16 {
        codes.find(|code| *code != 0).unwrap_or(0)
    }
    let code = match body {
        ResponseKind::Produce(response) => {
            first_nonzero(response.responses.iter().flat_map(|it| &it.partition_responses).map(|it| it.error_code))
        }
        ResponseKind::Fetch(response) if response.error_code != 0 => response.error_code,
        ResponseKind::Fetch(response) => first_nonzero(
            response.responses.iter().flat_map(|response| &response.partitions).map(|response| response.error_code),
        ),
        ResponseKind::ListOffsets(response) => first_nonzero(
            response.topics.iter().flat_map(|response| &response.partitions).map(|response| response.error_code),
        ),
        ResponseKind::OffsetCommit(response) => first_nonzero(
            response.topics.iter().flat_map(|response| &response.partitions).map(|response| response.error_code),
        ),
        ResponseKind::TxnOffsetCommit(response) => {
            first_nonzero(response.topics.iter().flat_map(|it| &it.partitions).map(|it| it.error_code))
        }
        ResponseKind::OffsetFetch(response) => {
            first_nonzero(response.groups.iter().map(|response| response.error_code).chain([response.error_code]))
        }
        ResponseKind::FindCoordinator(response) => {
            first_nonzero(response.coordinators.iter().map(|it| it.error_code).chain([response.error_code]))
        }
        ResponseKind::Metadata(response) => first_nonzero(response.topics.iter().map(|response| response.error_code)),
        ResponseKind::CreateTopics(response) => {
            first_nonzero(response.topics.iter().map(|response| response.error_code))
        }
        ResponseKind::JoinGroup(response) => response.error_code,
        ResponseKind::SyncGroup(response) => response.error_code,
        ResponseKind::Heartbeat(response) => response.error_code,
        ResponseKind::ConsumerGroupHeartbeat(response) => response.error_code,
        ResponseKind::ShareGroupHeartbeat(response) => response.error_code,
        ResponseKind::ShareFetch(response) | ResponseKind::ShareAcknowledge(response) => {
            super::signal::share_error(response)
        }
        ResponseKind::InitProducerId(response) => response.error_code,
        ResponseKind::AddOffsetsToTxn(response) => response.error_code,
        ResponseKind::EndTxn(response) => response.error_code,
        ResponseKind::SaslHandshake(response) => response.error_code,
        ResponseKind::SaslAuthenticate(response) => response.error_code,
        _ => 0,
    };
    Some(ErrorCode(code)).filter(|error| ![ErrorCode::NONE, ErrorCode::MEMBER_ID_REQUIRED].contains(error))
}

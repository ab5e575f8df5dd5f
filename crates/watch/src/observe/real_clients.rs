//! Puts real clients on the stage, each as a separate host.

use super::Observer;
use super::traffic::{Client, ClientInstance, PRODUCER_SLOT, STANDALONE_SLOT, is_producer};
use crate::base::{SimDuration, SimTime, SortedMap, SortedSet, TopicPartition};
use crate::sim::{World, real_client_host};
use crate::wire::api_key_name;
use std::sync::Arc;
use terrarium_model::scene::{
    ClientKnowledge, ConsumedRecord, ConsumerView, Delta, HostView, OutgoingRecord, Process, ProducerView, RealClient,
    Role, is_real_client,
};

/// How long a producer or a standalone consumer stays on the stage without a connection. It may be waiting to retry.
const LINGER: SimDuration = SimDuration::from_secs(20);

/// The same for any client in a recording, which usually ends just after its clients have disconnected.
const LINGER_IN_RECORDING: SimDuration = SimDuration::from_secs(600);

/// The expected heartbeat interval of a member without connections. It's the default in Java, librdkafka, and KafkaJS.
const DEFAULT_HEARTBEAT_INTERVAL: SimDuration = SimDuration::from_secs(3);

/// The longest name, in characters.
const MAX_NAME_LEN: usize = 19;

/// One real client on the stage.
struct ClientCard<'a> {
    host: u32,
    name: Arc<str>,
    client: &'a Client,
    /// `None` if it neither produces nor consumes.
    instance: Option<(u32, &'a ClientInstance)>,
    brokers: Vec<i32>,
}

impl Observer {
    /// Updates the real clients. Returns whether any came or went.
    pub(super) fn update_real_clients(&mut self, world: &World, delta: &mut Delta) -> bool {
        if self.digest.traffic.clients.is_empty() && self.scene.real.is_empty() {
            return false;
        }
        let clients = self.digest.traffic.clients.clone();
        let (mut cards, mut names) = (Vec::new(), SortedSet::new());
        names.extend(
            self.scene.hosts.iter().filter(|(host, _)| !is_real_client(**host)).map(|(_, view)| view.name.clone()),
        );
        for (key, client) in clients.iter() {
            self.collect_cards(world, *key, client, &mut names, &mut cards);
        }
        let is_current = |host: u32, name: &Arc<str>| cards.iter().any(|card| card.host == host && card.name == *name);
        let old = self.scene.real.keys().map(|host| (*host, self.scene.host_name(*host)));
        let gone: Vec<(u32, Arc<str>)> = old.filter(|(host, name)| !is_current(*host, name)).collect();
        let has_changed = !gone.is_empty() || cards.len() != self.scene.real.len();
        for (host, name) in &gone {
            delta.hosts.remove(&mut self.scene.hosts, host);
            delta.real.remove(&mut self.scene.real, host);
            delta.clients.remove(&mut self.scene.clients, host);
            delta.producers.remove(&mut self.scene.producers, name);
            delta.consumers.remove(&mut self.scene.consumers, name);
        }
        for card in cards {
            self.update_card(world, card, delta);
        }
        if has_changed {
            self.update_links(world, delta);
        }
        has_changed
    }

    /// Adds the cards of one client. `names` contains the names that are already taken.
    fn collect_cards<'a>(
        &self,
        world: &World,
        key: u32,
        client: &'a Client,
        names: &mut SortedSet<Arc<str>>,
        cards: &mut Vec<ClientCard<'a>>,
    ) {
        let connections = || self.digest.traffic.connections.values().filter(|it| it.client == key);
        let is_connected = connections().next().is_some();
        let is_remembered = !self.digest.is_sampled && world.now() < client.last_seen + LINGER_IN_RECORDING;
        let is_present = is_connected || is_remembered || world.now() < client.last_seen + LINGER;
        // A member that has lost its connections stays for as long as its coordinator keeps it.
        let is_shown = |(slot, instance): &(u32, &ClientInstance)| match &instance.member {
            Some(_) if connections().any(|it| it.slot == Some(*slot)) => true,
            Some((group, id)) => world.group(group).map_or(is_present, |it| it.members.iter().any(|it| it.id == *id)),
            None if *slot > STANDALONE_SLOT && !is_remembered => connections().any(|it| it.slot == Some(*slot)),
            None => is_present,
        };
        let mut instances: Vec<_> =
            client.instances.iter().map(|(slot, instance)| (*slot, instance)).filter(is_shown).map(Some).collect();
        if is_remembered && instances.iter().flatten().all(|(_, instance)| instance.member.is_none()) {
            instances.extend(client.former_member.as_ref().map(|(slot, instance)| Some((*slot, instance))));
        }
        if instances.is_empty() && (is_connected || is_remembered) {
            instances.push(None);
        }
        for instance in instances {
            let slot = instance.map(|(slot, _)| slot);
            let own_connections = connections().filter(|it| it.slot.is_none() || it.slot == slot);
            let brokers: SortedSet<i32> = own_connections.filter_map(|it| self.broker_id(it.broker)).collect();
            let (name, brokers) = (claim_unique_name(&client.id, names), brokers.into_iter().collect());
            cards.push(ClientCard { host: key + slot.unwrap_or(PRODUCER_SLOT), name, client, instance, brokers });
        }
    }

    fn update_card(
        &mut self,
        world: &World,
        ClientCard { host, name, client, instance, brokers }: ClientCard<'_>,
        delta: &mut Delta,
    ) {
        let empty = ClientInstance::default();
        let (slot, instance) = instance.map_or((None, &empty), |(slot, instance)| (Some(slot), instance));
        let mut knowledge =
            ClientKnowledge { leaders: self.last_serving_brokers(instance), ..ClientKnowledge::default() };
        let role = match slot {
            None => Role::Tool,
            Some(slot) if is_producer(slot) => {
                knowledge.outbox = instance.recent.iter().filter_map(|record| self.outgoing_record(record)).collect();
                let topic = instance.recent.back().map(|it| &it.partition).or(instance.flows.keys().next());
                let (topic, acks, acked) =
                    (topic.map(|tp| tp.topic.clone()).unwrap_or_default(), instance.acks, instance.total_records);
                let view =
                    ProducerView { host, topic, acks, pending: 0, acked, failed: 0, oldest: None, transaction: None };
                delta.producers.put(&mut self.scene.producers, name.clone(), view);
                Role::Producer
            }
            Some(slot) => {
                knowledge.polled = instance.recent.iter().cloned().collect();
                delta.consumers.put(
                    &mut self.scene.consumers,
                    name.clone(),
                    consumer_view(host, slot, instance, !brokers.is_empty()),
                );
                Role::Consumer
            }
        };
        let (process, since) = match real_client_host(world, &client.id).filter(|handle| world.is_paused(*handle)) {
            Some(handle) => (Process::Paused, world.host_since(handle)),
            // It leaves the stage, but its messages still need its name.
            None if role == Role::Tool && brokers.is_empty() => (Process::Stopped, client.last_seen),
            None => (Process::Running, SimTime::ZERO),
        };
        let dirs = Vec::new();
        let view = HostView { name, role, process, since, skew_ms: 0, slow_disk: 1, slow_cpu: 1, dirs, program: None };
        let mut requests = client.requests.clone();
        for (api, (version, count)) in instance.requests.iter() {
            let total = requests.entry(*api).or_default();
            *total = (*version, total.1 + count);
        }
        let request_count = |(api, (version, count)): (&i16, &(i16, u64))| {
            (format!("{} v{version}", api_key_name(*api).unwrap_or_default()).into(), *count)
        };
        let real = RealClient {
            client_id: client.id.clone(),
            library: client.library.clone(),
            brokers,
            recent: instance.recent_record_count(world.now()),
            is_idempotent: instance.producer_id.is_some(),
            is_transactional: instance.is_transactional,
            error: instance.error.max(client.error).map(|(at, error)| (error.name().into(), at)),
            requests: requests.iter().map(request_count).collect(),
        };
        delta.hosts.put(&mut self.scene.hosts, host, view);
        delta.clients.put(&mut self.scene.clients, host, knowledge);
        delta.real.put(&mut self.scene.real, host, real);
    }

    /// Returns the broker that last served each of a part's partitions, or the leader that it has been told about since.
    fn last_serving_brokers(&self, instance: &ClientInstance) -> Vec<(Arc<str>, Arc<[i32]>)> {
        let mut topics: SortedMap<Arc<str>, Vec<i32>> = SortedMap::new();
        for (tp, flow) in instance.flows.iter().filter(|(tp, _)| self.scene.partitions.contains_key(*tp)) {
            let leaders = topics.entry(tp.topic.clone()).or_default();
            leaders.resize(tp.partition as usize, -1);
            leaders.push(flow.leader.or_else(|| self.broker_id(flow.broker)).unwrap_or(-1));
        }
        topics.into_iter().map(|(topic, leaders)| (topic, leaders.into())).collect()
    }

    /// Returns an acknowledged record, as long as it's still in its log's tail.
    fn outgoing_record(&self, record: &ConsumedRecord) -> Option<OutgoingRecord> {
        let tail = &self.scene.foremost_replica(&record.partition)?.tail;
        let cell = tail.iter().rfind(|cell| cell.offset == record.offset)?;
        Some(OutgoingRecord { key: cell.key.clone(), acked: Some(record.at) })
    }
}

fn consumer_view(host: u32, slot: u32, instance: &ClientInstance, is_connected: bool) -> ConsumerView {
    let fetched = || -> Vec<TopicPartition> { instance.flows.keys().cloned().collect() };
    let flows = || instance.flows.iter().filter(|_| !instance.is_share);
    ConsumerView {
        host,
        delivered: instance.total_records,
        read_committed: instance.read_committed,
        positions: flows().map(|(tp, flow)| (tp.clone(), flow.offsets.1)).collect(),
        begun: flows().map(|(_, flow)| flow.offsets.0).collect(),
        group: instance.member.as_ref().map(|(group, _)| group.clone()),
        member: instance.member.as_ref().map(|(_, id)| id.clone()),
        generation: instance.generation,
        rebalances: instance.is_joining,
        is_closing: false,
        assigned: if slot == STANDALONE_SLOT { fetched() } else { instance.assigned.clone() },
        heartbeat: if is_connected {
            instance.heartbeat_interval.max(DEFAULT_HEARTBEAT_INTERVAL)
        } else {
            DEFAULT_HEARTBEAT_INTERVAL
        },
        overworked: None,
    }
}

/// Returns a name for a `client.id`: shortened in the middle if it's long, and numbered if it's taken.
fn claim_unique_name(id: &str, taken: &mut SortedSet<Arc<str>>) -> Arc<str> {
    let chars: Vec<char> = id.chars().collect();
    let short = match chars.len() {
        0 => "(no client.id)".into(),
        1..=MAX_NAME_LEN => id.to_owned(),
        n => chars[..MAX_NAME_LEN / 2].iter().chain(&['…']).chain(&chars[n - MAX_NAME_LEN / 2..]).collect(),
    };
    let mut name: Arc<str> = short.as_str().into();
    for n in 2.. {
        if taken.insert(name.clone()) {
            break;
        }
        name = format!("{short} #{n}").into();
    }
    name
}

//! The world itself: the clock, scheduler, hosts, and connections.

use super::bandwidth::NetworkInterface;
use super::clusters::Cluster;
use super::docker::Unreachable;
use super::ensemble::Ensemble;
use super::faults::Link;
use super::host::{Alarm, Host, Node};
use super::meter::Meter;
use super::net::{Connection, Connections, InFlight, LaneItem, Side};
use super::nodes::node_setups;
use super::permission::Permission;
use super::real_clients::RealClients;
use super::reported_metadata::ReportedMetadata;
use super::request_faults::RequestFaults;
use super::requests::Requests;
use super::scheduler::Scheduler;
use super::shares::Shares;
use super::slow_disk::records_in;
use super::spec::{ClusterSpec, NetworkProfile};
use super::trace::{Packet, TraceEvent, TraceKind};
use super::usage::{Counters, Usage};
use crate::base::{
    ConnId, Endpoint, EventId, HostId, OrdSet, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, TraceHasher,
    Vector,
};
use crate::broker::{Broker, BrokerProcess};
use crate::check::{Allowance, Guarantees};
use crate::machine::logging::with_outbox;
use crate::machine::{Ctx, Effect, Fact, Input, Measurement, Mutant, qualified_partition};
use crate::server::Server;
use crate::wire::http::HTTP_API;
use crate::wire::zookeeper::ZOOKEEPER_API;
use crate::wire::{Message, request_head};
use std::sync::Arc;

/// How many times in a row a machine may ask to be woken at the current instant.
const MAX_SPINS: u32 = 64;
/// How long a machine is kept busy once it reaches `MAX_SPINS`.
const SPIN_DELAY: SimDuration = SimDuration::from_millis(1);
const GUARANTEES_IN_USE: &str = "a check never reads its own state through the world";

/// A complete simulation. Cloning it takes a snapshot.
#[derive(Clone, Debug)]
pub struct World {
    spec: Arc<ClusterSpec>,
    seed: u64,
    now: SimTime,
    steps: u64,
    pub(super) scheduler: Scheduler<ScheduledAction>,
    hosts: Vector<Arc<Host>>,
    /// The hosts that are cluster nodes. This avoids scanning `hosts`, which includes every tool that ever ran.
    servers: Vector<HostId>,
    pub(super) connections: Connections,
    pub(super) links: SortedMap<(HostId, HostId), Link>,
    /// The brokers that have a bandwidth limit.
    pub(super) interfaces: SortedMap<HostId, NetworkInterface>,
    /// The host listening at each address.
    pub(super) listeners: SortedMap<Endpoint, HostId>,
    /// The addresses that each host has already failed to reach.
    unreachable: SortedSet<(HostId, Endpoint)>,
    /// When a host connects to itself, the server end gets its own ID. This maps that ID to the connection.
    loopback_ends: SortedMap<ConnId, ConnId>,
    next_conn: u32,
    /// The host that represents external clients, once there has been one.
    pub(super) outside: Option<HostId>,
    /// The schema registry's host, if there is one.
    pub(super) registry: Option<HostId>,
    pub(super) ensemble: Ensemble,
    event_count: u64,
    message_count: u64,
    pub(super) logged_lines: u64,
    /// Whether to skip the work that no experiment's metric needs: the trace, its hash, and the operators' metrics.
    pub(super) is_lean: bool,
    hasher: TraceHasher,
    trace: Vec<TraceEvent>,
    /// `None` only while the checks are reading the rest of the world.
    guarantees: Option<Box<Guarantees>>,
    /// The conditions under which records may be lost.
    pub(super) permissions: Vector<Arc<dyn Permission>>,
    pub(super) requests: Requests,
    pub(super) request_faults: RequestFaults,
    /// One per cluster.
    reported_metadata: [ReportedMetadata; 2],
    /// The hosts on the second cluster's side of the link.
    pub(super) second_cluster_hosts: OrdSet<HostId>,
    mutant: Option<Mutant>,
    /// The host of each cluster node, by node ID.
    pub(super) nodes: Arc<SortedMap<i32, HostId>>,
    /// External systems: files and tables.
    pub(super) systems: crate::connect::Systems,
    effects: Vec<Effect>,
    measurements: Vec<Measurement>,
    pub(super) meter: Meter,
    pub(super) shares: Shares,
    pub(crate) real_clients: RealClients,
    pub(crate) usage: Usage,
}

/// An item in the scheduler.
#[derive(Clone, Copy, Debug)]
pub(super) enum ScheduledAction {
    /// The next item in a connection's lane arrives at this side.
    Arrival(ConnId, Side),
    /// A host's alarm fires, unless it has been rescheduled.
    Wake(HostId),
}

impl World {
    /// Creates a world from a spec, with every node's process just started.
    pub fn new(spec: ClusterSpec, seed: u64) -> Self {
        let reported = ReportedMetadata::new(spec.has_zookeeper());
        let mut world = Self {
            spec: Arc::new(spec),
            seed,
            now: SimTime::ZERO,
            steps: 0,
            scheduler: Scheduler::new(),
            hosts: Vector::new(),
            servers: Vector::new(),
            connections: Connections::new(),
            links: SortedMap::new(),
            interfaces: SortedMap::new(),
            listeners: SortedMap::new(),
            unreachable: SortedSet::new(),
            loopback_ends: SortedMap::new(),
            next_conn: 0,
            outside: None,
            registry: None,
            ensemble: Ensemble::default(),
            event_count: 0,
            message_count: 0,
            logged_lines: 0,
            is_lean: false,
            hasher: TraceHasher::new(),
            trace: Vec::new(),
            guarantees: Some(Box::default()),
            permissions: Vector::new(),
            requests: Requests::default(),
            request_faults: RequestFaults::default(),
            reported_metadata: [reported.clone(), reported],
            second_cluster_hosts: OrdSet::default(),
            mutant: None,
            nodes: Arc::default(),
            systems: Default::default(),
            effects: Vec::new(),
            measurements: Vec::new(),
            meter: Meter::default(),
            shares: Shares::new(),
            real_clients: RealClients::default(),
            usage: Usage::default(),
        };
        world.start_ensemble();
        let first_host = world.hosts.len() as u32;
        let mut setups = node_setups(&world.spec, seed);
        let first_cluster_size = setups.len();
        setups.extend(world.spec.second.iter().flat_map(|second| node_setups(second, seed)));
        for host in first_cluster_size..setups.len() {
            world.assign_to_cluster(HostId(first_host + host as u32), Cluster::Second);
        }
        world.nodes = Arc::new(setups.iter().zip(first_host..).map(|(setup, host)| (setup.id, HostId(host))).collect());
        for setup in setups {
            let name = match setup.broker {
                Some(_) => format!("broker {}", setup.id),
                None => format!("controller {}", setup.id),
            };
            // Named listeners are resolved separately, based on where the client runs.
            let listeners = [setup.broker.clone().filter(|_| setup.listeners.is_empty()), setup.controller.clone()];
            let host = HostId(world.hosts.len() as u32);
            world.listeners.extend(listeners.into_iter().flatten().map(|endpoint| (endpoint, host)));
            world.add_host(Host::new(name, Node::Server(Box::new(Server::new(setup))), seed, SimTime::ZERO));
        }
        world
    }

    /// Makes the machines exhibit a deliberate bug from now on, to show that a guarantee check catches it.
    pub fn with_mutant(self, mutant: Mutant) -> Self {
        Self { mutant: Some(mutant), ..self }
    }

    /// Runs until every broker is in service, or until `limit`. Returns `true` if they all are.
    pub fn boot(&mut self, limit: SimTime) -> bool {
        while !self.is_up() {
            match self.next_at() {
                Some(at) if at <= limit => drop(self.step()),
                _ => return false,
            }
        }
        true
    }

    /// Returns `true` if every broker and ZooKeeper server is in service.
    pub fn is_up(&self) -> bool {
        self.brokers()
            .all(|(_, server)| server.broker().is_some_and(|broker| broker.process() == BrokerProcess::Running))
            && self.zookeeper_servers().all(|(_, server)| server.is_serving())
            && (!self.spec.has_zookeeper() || self.brokers_know_each_other())
    }

    /// In ZooKeeper mode, a broker starts serving before the controller has told it about the other brokers.
    fn brokers_know_each_other(&self) -> bool {
        let knows_all = |broker: &Broker| broker.metadata_image().brokers().iter().count() == self.brokers().count();
        self.brokers().all(|(_, server)| server.broker().is_some_and(knows_all))
    }

    /// Returns the spec that the world was created from.
    pub fn spec(&self) -> &ClusterSpec {
        &self.spec
    }

    pub fn seed(&self) -> u64 {
        self.seed
    }

    pub fn now(&self) -> SimTime {
        self.now
    }

    /// Returns the number of arrivals and alarms handled so far.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Returns the number of trace events so far.
    pub fn event_count(&self) -> u64 {
        self.event_count
    }

    /// Returns the number of messages delivered so far.
    pub fn message_count(&self) -> u64 {
        self.message_count
    }

    /// Returns the hash of the trace so far.
    pub fn trace_hash(&self) -> u64 {
        self.hasher.value()
    }

    /// Takes the events since the last call.
    pub fn take_trace(&mut self) -> Vec<TraceEvent> {
        self.usage.trace_taken_at = self.work();
        // Expect about as many events next time, or slightly more.
        let next = Vec::with_capacity(self.trace.len() * 5 / 4);
        std::mem::replace(&mut self.trace, next)
    }

    /// Returns the time of the next scheduled item.
    pub fn next_at(&self) -> Option<SimTime> {
        self.scheduler.peek().filter(|_| !self.usage.is_exhausted).map(|(at, _)| at)
    }

    /// Handles the next arrival or alarm. Returns `false` if there is none.
    pub fn step(&mut self) -> bool {
        if self.usage.is_exhausted {
            return false;
        }
        let Some((at, action)) = self.scheduler.pop() else { return false };
        assert!(at >= self.now, "time must not go backward");
        self.sample_until(at);
        self.now = at;
        self.steps += 1;
        match action {
            ScheduledAction::Wake(host) => self.wake(host),
            ScheduledAction::Arrival(conn, side) => self.handle_arrival(conn, side),
        }
        self.drop_stale_alarms();
        true
    }

    /// Handles everything up to and including `t`, then advances the clock to `t`.
    pub fn run_until(&mut self, t: SimTime) {
        while self.next_at().is_some_and(|at| at <= t) {
            self.step();
        }
        self.advance_clock(t);
    }

    /// Advances the clock to `t`. Nothing may be scheduled before then.
    pub fn advance_clock(&mut self, t: SimTime) {
        let next = self.next_at();
        assert!(next.is_none_or(|at| at >= t), "cannot advance the clock past a scheduled item");
        self.sample_until(t);
        self.now = self.now.max(t);
    }

    /// Drops rescheduled alarms from the front of the queue, so the next item is one that will really happen.
    pub(super) fn drop_stale_alarms(&mut self) {
        while let Some((at, ScheduledAction::Wake(id))) = self.scheduler.peek().map(|(at, action)| (at, *action)) {
            let (alarm, next_alarm_check) = (self.host(id).alarm, self.host(id).next_alarm_check);
            if alarm.is_some_and(|alarm| alarm.at == at) {
                return;
            }
            self.scheduler.pop();
            if next_alarm_check == Some(at) {
                self.host_mut(id).next_alarm_check = alarm.map(|alarm| alarm.at);
                if let Some(Alarm { at, sequence, .. }) = alarm {
                    self.scheduler.plan_with_sequence(at, sequence, ScheduledAction::Wake(id));
                }
            }
        }
    }

    pub(super) fn add_host(&mut self, host: Host) -> HostId {
        let id = self.add_host_with_cause(host, None);
        self.with_host(id, None, |host, ctx| host.handle(Input::Started, ctx));
        id
    }

    pub(super) fn add_host_with_cause(&mut self, host: Host, cause: Option<EventId>) -> HostId {
        let name = host.name.clone();
        let id = self.insert_host(host);
        self.emit(Some(id), cause, TraceKind::Started { name });
        id
    }

    /// Adds a host without starting a process.
    pub(super) fn insert_host(&mut self, host: Host) -> HostId {
        let id = HostId(self.hosts.len() as u32);
        if matches!(host.node, Node::Server(_)) {
            self.servers.push_back(id);
        }
        self.usage.add_host(&host);
        self.hosts.push_back(Arc::new(host));
        id
    }

    pub(super) fn host_count(&self) -> usize {
        self.hosts.len()
    }

    pub(super) fn server_ids(&self) -> impl Iterator<Item = HostId> {
        self.servers.iter().copied()
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = (HostId, &Host)> {
        self.hosts.iter().enumerate().map(|(n, host)| (HostId(n as u32), &**host))
    }

    pub(super) fn host(&self, id: HostId) -> &Host {
        &self.hosts[id.0 as usize]
    }

    pub(super) fn host_mut(&mut self, id: HostId) -> &mut Host {
        Arc::make_mut(&mut self.hosts[id.0 as usize])
    }

    /// Gives every running host a different random stream.
    pub(crate) fn reseed(&mut self, salt: u64) {
        for index in 0..self.hosts.len() {
            if self.hosts[index].is_running {
                let rng = &mut self.host_mut(HostId(index as u32)).rng;
                *rng = crate::base::Rng::stream(salt ^ rng.below(u64::MAX), "reseeded");
            }
        }
    }

    /// Returns the state of the guarantee checks.
    pub fn guarantee_state(&self) -> &Guarantees {
        self.guarantees.as_ref().expect(GUARANTEES_IN_USE)
    }

    pub(super) fn guarantee_state_mut(&mut self) -> &mut Guarantees {
        self.guarantees.as_mut().expect(GUARANTEES_IN_USE)
    }

    /// Runs `act` on a host's machine, then performs its effects and sets its alarm.
    pub(super) fn with_host(&mut self, id: HostId, cause: Option<EventId>, act: impl FnOnce(&mut Host, &mut Ctx<'_>)) {
        let mut effects = std::mem::take(&mut self.effects);
        let host = Arc::make_mut(&mut self.hosts[id.0 as usize]);
        // Clone the stream because `act` borrows both the host and the context.
        let mut rng = host.rng.clone();
        let start_ms = self.spec.start_ms + host.skew_us / 1_000;
        let ctx = Ctx::new(self.now, start_ms, &mut rng, &mut self.next_conn, &mut effects);
        let mut outbox = host.log.outbox.take();
        let ctx = with_outbox(ctx, outbox.as_deref_mut().filter(|_| !self.is_lean));
        let mut ctx = ctx.with_mutant(self.mutant).with_measurements(&mut self.measurements);
        host.node.swap_systems(&mut self.systems);
        let before = Counters::of(&host.node);
        act(host, &mut ctx);
        self.usage.add_input(&before, &host.node);
        host.node.swap_systems(&mut self.systems);
        host.rng = rng;
        if let Some(outbox) = outbox.as_mut().filter(|outbox| !outbox.events.is_empty()) {
            for event in outbox.events.drain(..) {
                host.append_log(id, self.logged_lines, self.now, start_ms, event);
                self.logged_lines += 1;
            }
        }
        host.log.outbox = outbox;
        let cost = host.take_busy_time(self.now);
        if cost > SimDuration::ZERO {
            host.busy_until = host.busy_until.max(self.now) + cost;
        }
        while let Some(measurement) = self.measurements.pop() {
            self.meter_measurement(id, measurement);
        }
        for effect in effects.drain(..) {
            self.perform_effect(id, effect, cause);
        }
        self.effects = effects;
        self.set_alarm(id, cause);
    }

    fn perform_effect(&mut self, host: HostId, effect: Effect, cause: Option<EventId>) {
        match effect {
            Effect::Connect(conn, to) => self.connect(host, conn, &to, cause),
            Effect::Send(conn, message) => self.send(host, conn, message, cause),
            Effect::Close(conn) => self.close(host, conn, cause),
            Effect::Fact(fact) => self.report_fact(host, fact, cause),
            Effect::Exit => {
                let exited = self.exit(host, cause);
                self.start_next(host, exited);
            }
        }
    }

    pub(super) fn set_alarm(&mut self, id: HostId, cause: Option<EventId>) {
        let host = self.host(id);
        let deadline = if host.is_running && !host.is_paused {
            host.next_deadline().map(|at| at.max(self.now).max(host.busy_until))
        } else {
            None
        };
        if deadline == host.alarm.map(|alarm| alarm.at) {
            return;
        }
        let Some(at) = deadline else {
            self.host_mut(id).alarm = None;
            return;
        };
        let sequence = self.scheduler.reserve_sequence();
        let host = self.host_mut(id);
        host.alarm = Some(Alarm { at, sequence, cause });
        if host.next_alarm_check.is_none_or(|next_alarm_check| at < next_alarm_check) {
            host.next_alarm_check = Some(at);
            self.scheduler.plan_with_sequence(at, sequence, ScheduledAction::Wake(id));
        }
    }

    fn wake(&mut self, id: HostId) {
        let now = self.now;
        let host = self.host_mut(id);
        let Alarm { at, cause, .. } = host.alarm.take().expect("the host has an alarm");
        host.next_alarm_check = None;
        self.with_host(id, cause, |host, ctx| host.handle(Input::Woken, ctx));
        let host = self.host_mut(id);
        host.spin_count = if host.alarm.is_some_and(|next| next.at == at) { host.spin_count + 1 } else { 0 };
        if host.spin_count == MAX_SPINS {
            // An interval of 0 would be due immediately, forever. In Kafka, loops take time and the clock ticks in
            // milliseconds.
            host.busy_until = now + SPIN_DELAY;
            host.alarm = None;
            host.spin_count = 0;
            self.set_alarm(id, cause);
        }
    }

    fn report_fact(&mut self, host: HostId, mut fact: Fact, cause: Option<EventId>) {
        let cluster = self.cluster_of(host);
        if self.reported_metadata[cluster as usize].is_repeated(host, &fact) {
            return;
        }
        if let Fact::ZooKeeper(fact) = &mut fact
            && !self.complete_zookeeper_fact(fact)
        {
            return;
        }
        if let Some(prefix) = self.prefix(cluster).filter(|_| !self.is_mirror(host)) {
            fact.qualify(prefix);
        }
        self.meter_fact(host, &fact);
        self.observe_share_fact(&fact);
        self.check_fact(EventId(self.event_count), host, &fact);
        self.emit(Some(host), cause, TraceKind::Fact(fact));
    }

    /// Checks a fact that `event` reports, or that was inferred from it.
    pub(super) fn check_fact(&mut self, event: EventId, host: HostId, fact: &Fact) {
        let mut guarantees = self.guarantees.take().expect(GUARANTEES_IN_USE);
        guarantees.observe(event, host, fact, self);
        self.guarantees = Some(guarantees);
    }

    /// Tells the checks where a node's logs end after a power loss or a disk replacement.
    pub(super) fn report_log_truncation(
        &mut self,
        event: EventId,
        node: (i32, Allowance),
        end_offsets: &[(TopicPartition, i64)],
    ) {
        let mut guarantees = self.guarantees.take().expect(GUARANTEES_IN_USE);
        let prefix = self.host_of_node(node.0).and_then(|host| self.prefix(self.cluster_of(host)));
        let end_offsets: Vec<_> = end_offsets.iter().map(|(tp, end)| (qualified_partition(prefix, tp), *end)).collect();
        guarantees.logs_cut(event, node, &end_offsets, self);
        self.guarantees = Some(guarantees);
    }

    /// Returns the events that haven't been taken yet.
    pub fn untaken_trace(&self) -> &[TraceEvent] {
        &self.trace
    }

    /// Returns the host of a cluster node.
    pub(super) fn host_of_node(&self, node: i32) -> Option<HostId> {
        self.nodes.get(&node).copied()
    }

    pub(super) fn exit(&mut self, id: HostId, cause: Option<EventId>) -> EventId {
        self.count_abandoned(id);
        let now = self.now();
        let host = self.host_mut(id);
        host.is_running = false;
        host.state_since = now;
        self.guarantee_state_mut().consumer_stopped(id, now);
        let involves_host = |connection: &Connection| connection.client == id || connection.server == Some(id);
        let open: Vec<ConnId> =
            self.connections.iter().filter(|(_, c)| involves_host(c)).map(|(conn, _)| conn).collect();
        for conn in open {
            let server_end = self.local_conn_id(conn, Side::Server);
            self.close(id, conn, cause);
            if server_end != conn {
                self.close(id, server_end, cause);
            }
        }
        self.emit(Some(id), cause, TraceKind::Exited)
    }

    /// Resolves an address to a host and its socket. If it's unreachable, records the reason in the trace, once per
    /// client and address.
    fn find_listener(&mut self, client: HostId, to: &Endpoint, cause: Option<EventId>) -> (Option<HostId>, Endpoint) {
        let found = self.listeners.get(to).copied().or_else(|| self.http_host(to));
        let route = found.is_none().then(|| self.route(client, to)).flatten();
        let is_unknown = matches!(route, Some(Err(Unreachable::NameOfContainer | Unreachable::UnknownName)));
        self.host_mut(client).log.record_resolution(to, !is_unknown);
        match route {
            Some(Ok((host, socket))) => return (Some(host), socket),
            Some(Err(reason)) if self.unreachable.insert((client, to.clone())) => {
                self.report_fact(
                    client,
                    Fact::Unreachable { address: to.to_string(), reason: reason.trace_reason(to) },
                    cause,
                );
            }
            _ => {}
        }
        (found, to.clone())
    }

    fn connect(&mut self, client: HostId, conn: ConnId, to: &Endpoint, cause: Option<EventId>) {
        let (host, socket) = self.find_listener(client, to, cause);
        if let Some(server) = host {
            self.move_client_to_server_cluster(client, server);
        }
        let to = &socket;
        let listens = |id: &HostId| {
            let host = self.host(*id);
            host.is_running && host.node.listens_on(to)
        };
        let is_powered_off = host.is_some_and(|id| self.host(id).is_powered_off);
        let server = host.filter(listens);
        let mut connection = Connection::new(client, server, to.clone(), self.seed, conn.0);
        connection.real = matches!(self.host(client).node, Node::Outside(_) | Node::Program(_)).then(Box::default);
        let sent = self.emit(Some(client), cause, TraceKind::Connecting { conn, to: server });
        let network = self.network_between(client, server);
        let arrives_at_server = connection.reserve_arrival(Side::Server, self.now, || 0, &network);
        let planned = match server {
            Some(_) => Some((Side::Server, LaneItem::Open, arrives_at_server)),
            // A machine without power doesn't respond.
            None if is_powered_off => None,
            // Nothing is listening, so the connection is refused.
            None => Some((
                Side::Client,
                LaneItem::Close,
                connection.reserve_arrival(Side::Client, arrives_at_server, || 0, &network),
            )),
        };
        if let Some((side, payload, at)) = planned {
            connection.push(side, InFlight { sent, arrives: at, payload });
            self.scheduler.plan(at, ScheduledAction::Arrival(conn, side));
        }
        self.connections.insert(conn, connection);
    }

    /// Resolves a host's connection ID to the connection and the host's side of it.
    fn resolve_local_conn(&self, host: HostId, conn: ConnId) -> (ConnId, Side) {
        match self.loopback_ends.get(&conn) {
            Some(conn) => (*conn, Side::Server),
            None => (conn, self.connections.get(conn).map_or(Side::Client, |connection| connection.side_of(host))),
        }
    }

    /// Returns the ID that a host uses for its end of a connection.
    pub(super) fn local_conn_id(&self, conn: ConnId, side: Side) -> ConnId {
        let is_loopback = |connection: &Connection| connection.server == Some(connection.client);
        match side == Side::Server && self.connections.get(conn).is_some_and(is_loopback) {
            true => {
                self.loopback_ends.iter().find(|(_, target)| **target == conn).map_or(conn, |(local_id, _)| *local_id)
            }
            false => conn,
        }
    }

    fn send(&mut self, from: HostId, conn: ConnId, mut message: Message, cause: Option<EventId>) {
        let (conn, side) = self.resolve_local_conn(from, conn);
        let Some(connection) = self.connections.get(conn) else { return };
        let (true, Some(to)) = (connection.is_open(side), connection.host(side.other())) else { return };
        let may_have_faults = connection.faults.is_some() || self.pending_faults().next().is_some();
        if side == Side::Client && connection.real.is_some() {
            self.observe_real_request(conn, &message);
        }
        let delay = if may_have_faults { self.apply_request_faults(conn, &mut message) } else { None };
        let toward = side.other();
        let client_link = self.client_link(conn, toward).filter(|link| self.links.contains_key(link));
        let link = client_link.unwrap_or((from, to));
        let network = self.apply_link_limits(self.network_between(from, Some(to)), client_link);
        let unsimulated_per_record = self.traffic_scale() - 1;
        // Scaled records use the bandwidth of all the records that they stand for.
        let size = || {
            message.size()
                + if unsimulated_per_record > 0 {
                    (records_in(&message).1 * unsimulated_per_record) as usize
                } else {
                    0
                }
        };
        let departs = self.transmit(conn, from, to, size) + delay.unwrap_or(SimDuration::ZERO);
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        let mut arrives = connection.reserve_arrival(toward, departs, size, &network);
        if let Some(loss) = self.links.get(&link).and_then(|link| link.limits.loss_per_million) {
            arrives = connection.retransmit(toward, message.size(), loss);
        }
        let packet = packet_for(&message, conn, from, to, arrives);
        self.usage.add_message(&message, self.nodes.len());
        if !packet.response {
            self.requests.on_sent(from, packet.api);
        }
        // The connection needs the event's ID before the event is emitted.
        connection.push(
            toward,
            InFlight { sent: EventId(self.event_count), arrives, payload: LaneItem::Message(message.clone()) },
        );
        if !self.is_lean {
            self.meter_message(&packet, &message);
        }
        self.emit(Some(from), cause, TraceKind::Sent { packet, message });
        self.scheduler.plan(arrives, ScheduledAction::Arrival(conn, toward));
    }

    fn close(&mut self, host: HostId, conn: ConnId, cause: Option<EventId>) {
        let (conn, side) = self.resolve_local_conn(host, conn);
        let Some(connection) = self.connections.get(conn) else { return };
        if !connection.is_open(side) {
            return;
        }
        let (now, toward) = (self.now, side.other());
        let network = self.network_between(host, connection.host(toward));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        connection.set_open(side, false);
        let at = connection.reserve_arrival(toward, now, || 0, &network);
        connection.push(toward, InFlight { sent: EventId(self.event_count), arrives: at, payload: LaneItem::Close });
        self.emit(Some(host), cause, TraceKind::Disconnected { conn });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, toward));
    }

    fn handle_arrival(&mut self, conn: ConnId, side: Side) {
        if self.hold_if_blocked(conn, side) {
            return;
        }
        let local_id = self.local_conn_id(conn, side);
        let connection = self.connections.get_mut(conn).expect("every arrival has a connection");
        let InFlight { sent, payload, .. } = connection.pop(side).expect("every arrival has an item in flight");
        let is_open = connection.is_open(side);
        let host = connection.host(side);
        let reaches_real_client = side == Side::Client && connection.real.is_some();
        match payload {
            LaneItem::Open => self.handle_handshake(conn, side, sent),
            LaneItem::Close if is_open => {
                connection.set_open(side, false);
                let host = host.expect("an open end has a host");
                let event = self.emit(Some(host), Some(sent), TraceKind::Disconnected { conn });
                // Both ends are now closed, and both know it.
                self.deliver_input(host, Input::Disconnected(local_id), event);
            }
            LaneItem::Close => {}
            LaneItem::Message(message) if is_open => {
                let delivered = match &mut connection.faults {
                    Some(faults) => faults.deliver(side, sent, message),
                    None => Some(message),
                };
                let Some(message) = delivered else {
                    self.emit(host, Some(sent), TraceKind::Lost { sent });
                    return;
                };
                self.message_count += 1;
                let host = host.expect("an open end has a host");
                let event = self.emit(Some(host), Some(sent), TraceKind::Received { sent });
                if reaches_real_client {
                    self.observe_real_response(conn, &message, event);
                }
                self.deliver(host, local_id, message, event);
            }
            LaneItem::Message(_) => {
                let event = self.emit(host, Some(sent), TraceKind::Lost { sent });
                self.reset_stale_connection(conn, side, event);
            }
        }
        if self.connections.get(conn).is_some_and(|connection| connection.is_finished()) {
            self.connections.remove(conn);
            self.loopback_ends.remove(&local_id);
        }
    }

    /// Resets a connection when a message arrives at a machine that has forgotten it, as after a power loss.
    fn reset_stale_connection(&mut self, conn: ConnId, side: Side, event: EventId) {
        let now = self.now;
        let Some(connection) = self.connections.get(conn) else { return };
        let toward = side.other();
        let (Some(host), Some(to)) = (connection.host(side), connection.host(toward)) else { return };
        if self.host(host).is_powered_off || !connection.is_open(toward) || connection.is_closing(toward) {
            return;
        }
        let network = self.network_between(host, Some(to));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        let at = connection.reserve_arrival(toward, now, || 0, &network);
        connection.push(toward, InFlight { sent: event, arrives: at, payload: LaneItem::Close });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, toward));
    }

    /// Handles a handshake arriving at the server, which responds, or back at the client.
    fn handle_handshake(&mut self, conn: ConnId, side: Side, sent: EventId) {
        let now = self.now;
        let connection = self.connections.get(conn).expect("the connection is being opened");
        let Some(host) = connection.host(side) else { return };
        let network = self.network_between(host, connection.host(side.other()));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        if side == Side::Client {
            if connection.is_open(Side::Client) {
                let event = self.emit(Some(host), Some(sent), TraceKind::Connected { conn });
                self.deliver_input(host, Input::Connected(conn), event);
            }
            return;
        }
        let listener = connection.listener.clone();
        let is_listening = {
            let host = &self.hosts[host.0 as usize];
            host.is_running && host.node.listens_on(&listener)
        };
        connection.set_open(Side::Server, is_listening);
        let is_loopback = connection.client == host;
        let at = connection.reserve_arrival(Side::Client, now, || 0, &network);
        let payload = if is_listening { LaneItem::Open } else { LaneItem::Close };
        connection.push(Side::Client, InFlight { sent: EventId(self.event_count), arrives: at, payload });
        let event = self.emit(Some(host), Some(sent), TraceKind::Connected { conn });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, Side::Client));
        if is_listening {
            let mut local_id = conn;
            if is_loopback {
                local_id = ConnId(self.next_conn);
                self.next_conn += 1;
                self.loopback_ends.insert(local_id, conn);
            }
            self.deliver_input(host, Input::Accepted(local_id, listener), event);
        }
    }

    /// Returns the current network profile between two hosts. External clients already cross a real network, so the
    /// world only adds the latency that a fault asks for.
    pub(super) fn network_between(&self, from: HostId, to: Option<HostId>) -> NetworkProfile {
        let is_external = self.outside.is_some() && (self.outside == Some(from) || self.outside == to);
        let crosses_clusters = |to: &HostId| self.cluster_of(from) != self.cluster_of(*to);
        let network = match &self.spec.second {
            _ if is_external => NetworkProfile::NONE,
            Some(second) if to.as_ref().is_some_and(crosses_clusters) => second.network,
            _ => self.spec.network,
        };
        self.apply_link_limits(network, to.map(|to| (from, to)))
    }

    /// Applies a link's limits, if it has any.
    fn apply_link_limits(&self, network: NetworkProfile, link: Option<(HostId, HostId)>) -> NetworkProfile {
        let Some(Link { limits, .. }) = link.and_then(|link| self.links.get(&link)) else { return network };
        let bandwidth_bytes_per_s = limits.bandwidth_bytes_per_s.or(network.bandwidth_bytes_per_s);
        NetworkProfile { latency: limits.latency.unwrap_or(network.latency), bandwidth_bytes_per_s, ..network }
    }

    /// Turns off what an experiment's results don't need.
    pub(crate) fn keep_only_metrics(&mut self) {
        self.is_lean = true;
        self.guarantee_state_mut().skip_send_order();
    }

    pub(super) fn emit(&mut self, host: Option<HostId>, cause: Option<EventId>, kind: TraceKind) -> EventId {
        let id = EventId(self.event_count);
        self.event_count += 1;
        if !self.is_lean {
            let event = TraceEvent { id, at: self.now, cause, host, kind };
            self.hasher.update(&event);
            self.trace.push(event);
        }
        id
    }

    #[deprecated(note = "renamed to `guarantee_state`")]
    pub fn law_state(&self) -> &Guarantees {
        self.guarantee_state()
    }
}

fn packet_for(message: &Message, conn: ConnId, from: HostId, to: HostId, arrives: SimTime) -> Packet {
    let (api, version, correlation_id, response) = match message {
        Message::Request(request) => (request.api as i16, request.version, request.correlation_id, false),
        Message::Response(response) => (response.api as i16, response.version, response.correlation_id, true),
        // Read the request header. Bytes that aren't a request have no known API.
        Message::Frame(frame) => match request_head(frame) {
            Some((api, version, correlation_id)) => (api, version, correlation_id, false),
            None => (-1, -1, -1, false),
        },
        Message::HttpRequest(_) => (HTTP_API, HTTP_API, 0, false),
        Message::HttpResponse(_) => (HTTP_API, HTTP_API, 0, true),
        Message::Control(control) => (control.api(), control.version(), control.correlation_id, control.is_response()),
        Message::ZooKeeper(zk_message) => {
            (zk_message.kind(), ZOOKEEPER_API, zk_message.xid(), zk_message.is_response())
        }
    };
    Packet { conn, from, to, api, version, correlation_id, response, arrives }
}

//! The world itself: the clock, the scheduler, and the hosts. `transport` has the connections between them.

mod transport;

use super::annotations::Annotations;
use super::bandwidth::NetworkInterface;
use super::clusters::Cluster;
use super::ensemble::Ensemble;
use super::episodes::Episodes;
use super::exchanges::LatestExchanges;
use super::faults::Link;
use super::host::{Alarm, Host, Node};
use super::meter::Meter;
use super::net::{Connection, Connections, Side};
use super::nodes::node_setups;
use super::permission::Permission;
use super::real_clients::RealClients;
use super::reported_metadata::ReportedMetadata;
use super::request_faults::RequestFaults;
use super::requests::Requests;
use super::scheduler::Scheduler;
use super::shares::Shares;
use super::spec::ClusterSpec;
use super::trace::{TraceEvent, TraceKind};
use super::usage::{Counters, Usage};
use crate::base::{
    ConnId, Endpoint, EventId, HostId, OrdMap, OrdSet, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition,
    TraceHasher, Vector,
};
use crate::broker::{Broker, BrokerProcess};
use crate::check::{Allowance, Guarantees};
use crate::machine::events::{MachineEvent, with_events};
use crate::machine::logging::with_outbox;
use crate::machine::{Ctx, Effect, Fact, Input, Measurement, Mutant, qualified_partition};
use crate::server::Server;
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
    pub(super) latest_exchanges: LatestExchanges,
    pub(super) request_faults: RequestFaults,
    /// For each producer, how many `send` commands have left the partition to chance.
    pub(crate) unrouted_sends: OrdMap<String, u64>,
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
    pub(super) machine_events: Vec<MachineEvent>,
    pub(crate) annotations: Annotations,
    pub(super) meter: Meter,
    pub(super) episodes: Episodes,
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
            latest_exchanges: LatestExchanges::default(),
            request_faults: RequestFaults::default(),
            unrouted_sends: OrdMap::default(),
            reported_metadata: [reported.clone(), reported],
            second_cluster_hosts: OrdSet::default(),
            mutant: None,
            nodes: Arc::default(),
            systems: Default::default(),
            effects: Vec::new(),
            measurements: Vec::new(),
            machine_events: Vec::new(),
            annotations: Annotations::default(),
            meter: Meter::default(),
            episodes: Episodes::default(),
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
                Some(at) if at <= limit => {
                    self.step();
                }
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
        let input = match action {
            ScheduledAction::Wake(host) => {
                self.wake(host);
                None
            }
            ScheduledAction::Arrival(conn, side) => {
                self.handle_arrival(conn, side);
                Some(conn)
            }
        };
        self.drop_stale_alarms();
        self.review_step(input);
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
        let ctx = with_events(ctx, &mut self.machine_events);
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
        if !self.machine_events.is_empty() {
            self.record_machine_events(id);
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

    /// Schedules a host's timer for its machine's next deadline.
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

    /// Fires a host's timer.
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

    /// Passes a machine's fact to the metrics, the guarantee checks, and the trace.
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
        self.annotations.on_fact(EventId(self.event_count), host, &fact);
        self.observe_episode_fact(host, &fact);
        self.check_fact(EventId(self.event_count), host, &fact);
        self.emit(Some(host), cause, TraceKind::Fact(fact));
    }

    /// Checks a fact that `event` reports, or that was inferred from it.
    pub(super) fn check_fact(&mut self, event: EventId, host: HostId, fact: &Fact) {
        let mut guarantees = self.guarantees.take().expect(GUARANTEES_IN_USE);
        guarantees.observe(event, host, fact, self);
        self.guarantees = Some(guarantees);

        while let Some((guarantee, what)) = self.guarantee_state_mut().take_new_breach() {
            self.blame_breach(guarantee, &what, host, fact);
        }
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

    /// Marks a process as exited, and closes its connections.
    pub(super) fn exit(&mut self, id: HostId, cause: Option<EventId>) -> EventId {
        self.count_abandoned(id);
        let running_since = self.host(id).state_since;
        let now = self.now();
        let host = self.host_mut(id);
        host.is_running = false;
        host.state_since = now;
        self.guarantee_state_mut().consumer_stopped(id, now);
        self.episodes.request_review(now);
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
        let exited = self.emit(Some(id), cause, TraceKind::Exited);
        self.explain_exit(exited, id, running_since);
        exited
    }

    /// Turns off what an experiment's results don't need.
    pub(crate) fn keep_only_metrics(&mut self) {
        self.is_lean = true;
        self.guarantee_state_mut().skip_send_order();
    }

    /// Records an event in the trace and the trace hash, unless the world keeps only metrics.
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
}

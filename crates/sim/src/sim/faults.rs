//! Faults in hosts and in the links between them.
//!
//! Links behave like TCP, so a cut or slow link delays messages but doesn't lose them. Messages in flight wait at a cut
//! and arrive after it heals. Only a reset loses them.
//!
//! A paused host (a stopped process or a long GC pause) does nothing, but its kernel still accepts connections and
//! buffers data until the process resumes. A machine without power doesn't respond at all, so its peers only find out
//! through their own timeouts.

use super::host::{BufferedInput, Host, Node};
use super::net::{LaneItem, Side};
use super::slow_disk::DiskQueue;
use super::world::{ScheduledAction, World};
use super::{Applied, CommandError, TraceKind};
use crate::base::{ConnId, EventId, HostId, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::check::Allowance;
use crate::machine::Input;
use crate::server::End;
use crate::sim::CommandLine;
use crate::storage::{Disk, DiskFault};
use serde::{Deserialize, Serialize};

/// A fault, or the end of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// A process crashes. It stops sending and its connections close, but its writes survive in the page cache.
    Crash(HostId),
    /// A node's machine loses power. Unflushed data is lost, and its connections are left half-open.
    PowerLoss(HostId),
    /// A node shuts down gracefully: it hands over its leaderships and exits.
    Stop(HostId),
    /// Starts a node that is down.
    Start(HostId),
    /// A host's process freezes.
    Pause(HostId),
    /// A frozen process resumes.
    Resume(HostId),
    /// Blocks traffic from one host to another.
    Cut {
        from: HostId,
        to: HostId,
        /// If `false`, both directions are cut.
        one_way: bool,
    },
    /// Restores the links between two hosts, or all links, to the network profile. `None` also heals stalled replicas.
    Heal(Option<(HostId, HostId)>),
    /// Sets the latency between two hosts, in both directions.
    SlowLink {
        from: HostId,
        to: HostId,
        /// The one-way latency.
        latency: SimDuration,
    },
    /// Resets every connection between two hosts. Messages in flight are lost.
    Reset(HostId, HostId),
    /// Delays an in-flight message, along with everything after it on the same connection.
    Delay(EventId, SimDuration),
    /// Drops an in-flight message. TCP retransmits it when no acknowledgment arrives.
    Drop(EventId),
    /// Slows a node's disk by this factor. A factor of 1 restores it.
    SlowDisk(HostId, u32),
    /// Slows a host's CPU by this factor. A factor of 1 restores it.
    SlowCpu(HostId, u32),
    /// Skews a host's wall clock by this many microseconds.
    Skew(HostId, i64),
    /// Shuts a node down gracefully and starts it once it has exited. A node that is already down just starts.
    Restart(HostId),
    /// Starts every node that is down.
    StartAll,
    /// Applies a disk fault to one of a node's log directories, or to all of them.
    Disk(HostId, Option<String>, DiskFault),
    /// Limits the link between two hosts, in both directions.
    LimitLink { from: HostId, to: HostId, limits: LinkLimits },
}

/// How a link differs from the network profile. Anything left unset stays as it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkLimits {
    /// The one-way latency.
    pub latency: Option<SimDuration>,
    /// Per connection and direction.
    pub bandwidth_bytes_per_s: Option<u64>,
    /// How many packets in a million are lost. TCP retransmits them, so loss shows up as delay.
    pub loss_per_million: Option<u32>,
}

impl LinkLimits {
    /// Fills in the unset limits from `fallback`.
    pub(super) fn or(self, fallback: Self) -> Self {
        Self {
            latency: self.latency.or(fallback.latency),
            bandwidth_bytes_per_s: self.bandwidth_bytes_per_s.or(fallback.bandwidth_bytes_per_s),
            loss_per_million: self.loss_per_million.or(fallback.loss_per_million),
        }
    }
}

/// TCP's minimum retransmission timeout (`TCP_RTO_MIN` on Linux).
pub(super) const RETRANSMISSION_TIMEOUT: SimDuration = SimDuration::from_millis(200);

/// The state of a one-way link that differs from the network profile.
#[derive(Clone, Debug, Default)]
pub(super) struct Link {
    pub(super) limits: LinkLimits,
    is_cut: bool,
    /// Arrivals waiting at the cut, in order.
    waiting: Vec<(ConnId, Side)>,
}

impl Link {
    pub(super) fn is_cut(&self) -> bool {
        self.is_cut
    }
}

impl World {
    pub(super) fn apply_fault_command(&mut self, line: &CommandLine, fault: &Fault) -> Result<Applied, CommandError> {
        self.check_fault(fault)?;
        let cause = self.record_command(line);
        self.inject_fault(fault, cause);
        Ok(Applied::Done)
    }

    /// Injects a fault, such as a broker crash, a pause, or a network partition. It must have passed `check_fault`.
    pub(super) fn inject_fault(&mut self, fault: &Fault, cause: EventId) {
        self.mark_fault(fault);
        self.blame_fault(fault);
        match *fault {
            Fault::Crash(host) => self.kill_process(host, End::Crash, cause),
            Fault::PowerLoss(host) => self.kill_process(host, End::PowerLoss, cause),
            Fault::Stop(host) => {
                self.host_mut(host).restarts_on_exit = false;
                self.stop_process(host, cause);
            }
            Fault::Restart(host) if self.is_running(host) => {
                self.host_mut(host).restarts_on_exit = true;
                self.stop_process(host, cause);
            }
            Fault::Start(host) | Fault::Restart(host) => self.start_stopped_process(host, cause),
            Fault::StartAll => {
                let down: Vec<HostId> = self
                    .zookeeper_servers()
                    .map(|(host, _)| host)
                    .chain(self.server_ids())
                    .chain(self.registry)
                    .filter(|host| !self.is_running(*host))
                    .collect();
                for host in down {
                    self.start_stopped_process(host, cause);
                }
            }
            Fault::Pause(host) => self.pause_process(host),
            Fault::Resume(host) => self.resume_process(host, cause),
            Fault::Cut { from, to, one_way } => {
                self.link_mut(from, to).is_cut = true;
                if !one_way {
                    self.link_mut(to, from).is_cut = true;
                }
            }
            Fault::Heal(Some((a, b))) => {
                for a in self.with_handles(a) {
                    for b in self.with_handles(b) {
                        self.heal_link(a, b, cause);
                        self.heal_link(b, a, cause);
                    }
                }
            }
            Fault::Heal(None) => {
                self.request_faults.cancel();
                let links: Vec<(HostId, HostId)> = self.links.keys().copied().collect();
                for (from, to) in links {
                    self.heal_link(from, to, cause);
                }
                for tp in self.stalled_partitions() {
                    self.resume_replicas(&tp, cause);
                }
            }
            Fault::SlowLink { from, to, latency } => {
                let limits = LinkLimits { latency: Some(latency), ..LinkLimits::default() };
                self.inject_fault(&Fault::LimitLink { from, to, limits }, cause);
            }
            Fault::LimitLink { from, to, limits } => {
                for (from, to) in [(from, to), (to, from)] {
                    let link = self.link_mut(from, to);
                    link.limits = limits.or(link.limits);
                }
            }
            Fault::Reset(a, b) => self.reset_connections(a, b, cause),
            Fault::Delay(message, duration) => self.delay_message(message, duration, cause),
            Fault::Drop(message) => {
                let round_trip = SimDuration((self.spec().network.latency.0 + self.spec().network.jitter.0) * 2);
                self.delay_message(message, RETRANSMISSION_TIMEOUT.max(round_trip), cause);
            }
            Fault::SlowDisk(host, factor) => {
                let host = self.host_mut(host);
                host.slow_disk = factor;
                host.disk_queue = DiskQueue::default();
            }
            Fault::Disk(host, ..) if self.instance(host).is_some() => self.replace_instance_disk(host),
            Fault::Disk(host, ref path, fault) => self.apply_disk_fault(host, path.as_deref(), fault, cause),
            Fault::SlowCpu(host, factor) => self.host_mut(host).slow_cpu = factor,
            Fault::Skew(host, micros) => self.host_mut(host).skew_us = micros,
        }
    }

    /// Rejects an invalid fault before anything changes.
    pub(super) fn check_fault(&self, fault: &Fault) -> Result<(), CommandError> {
        let reject = |message: String| Err(CommandError(message));
        let name = |host: HostId| self.host_name(host);
        match *fault {
            Fault::Crash(host)
            | Fault::PowerLoss(host)
            | Fault::Stop(host)
            | Fault::Start(host)
            | Fault::Restart(host)
            | Fault::Skew(host, _)
            | Fault::SlowCpu(host, _)
            | Fault::SlowDisk(host, _)
            | Fault::Disk(host, ..)
                if self.is_client_handle(host) =>
            {
                reject(format!(
                    "cannot apply this fault to {}, which is a real process: you can only pause, cut, slow, or reset its connections",
                    name(host)
                ))
            }
            Fault::Disk(host, ref path, fault) if self.instance(host).is_some() => {
                self.check_instance_disk(host, path.as_deref(), fault)
            }
            Fault::PowerLoss(host) | Fault::SlowDisk(host, _) | Fault::Disk(host, ..)
                if matches!(self.host(host).node, Node::Application(_)) =>
            {
                reject(format!("{} has no simulated disk: you can crash, stop, or pause it instead", name(host)))
            }
            Fault::PowerLoss(host) | Fault::SlowDisk(host, _) | Fault::Disk(host, ..)
                if self.registry == Some(host) =>
            {
                reject("the registry has no disk: it stores its schemas in the _schemas topic".into())
            }
            Fault::PowerLoss(host) | Fault::SlowDisk(host, _) | Fault::Disk(host, ..)
                if self.program(host).is_some() =>
            {
                reject(format!("{} has no disk", name(host)))
            }
            Fault::SlowDisk(host, _) | Fault::Disk(host, ..) if self.zookeeper_server(host).is_some() => {
                reject(format!("disk faults are not supported for {}, but you can simulate a power loss", name(host)))
            }
            Fault::PowerLoss(host)
            | Fault::Stop(host)
            | Fault::Start(host)
            | Fault::Restart(host)
            | Fault::SlowDisk(host, _)
            | Fault::Disk(host, ..)
                if !matches!(
                    self.host(host).node,
                    Node::Server(_) | Node::Registry(_) | Node::Application(_) | Node::Program(_) | Node::ZooKeeper(_)
                ) =>
            {
                let hint = match fault {
                    Fault::Start(_) => "use `restart` to start it again",
                    _ => "it has no disk, and you use `close` to stop it",
                };
                reject(format!("{} is not a cluster node: {hint}", name(host)))
            }
            Fault::Crash(host) | Fault::Pause(host) | Fault::Skew(host, _) | Fault::SlowCpu(host, _)
                if self.outside == Some(host) =>
            {
                let explanation = "is not a simulated process: you can only cut, slow, or reset its connections";
                reject(format!("{} {explanation}", name(host)))
            }
            Fault::Disk(host, ref path, fault) => self.check_disk_fault(host, path.as_deref(), fault),
            Fault::Start(host) if self.is_running(host) => reject(format!("{} is already running", name(host))),
            Fault::Crash(host) | Fault::PowerLoss(host) | Fault::Pause(host) | Fault::Stop(host)
                if !self.is_running(host) =>
            {
                reject(format!("{} is already down", name(host)))
            }
            Fault::Stop(host) | Fault::Restart(host) if self.is_paused(host) => {
                reject(format!("{} is paused", name(host)))
            }
            Fault::Pause(host) if self.is_paused(host) => reject(format!("{} is already paused", name(host))),
            Fault::Resume(host) if !self.is_paused(host) => reject(format!("{} is not paused", name(host))),
            Fault::Cut { from, to, .. }
            | Fault::SlowLink { from, to, .. }
            | Fault::LimitLink { from, to, .. }
            | Fault::Reset(from, to)
                if from == to =>
            {
                reject(format!("{} has no link to itself", name(from)))
            }
            Fault::Delay(message, _) | Fault::Drop(message) if self.find_in_flight(message).is_none() => {
                reject(format!("message {} is not in flight", message.0))
            }
            _ => Ok(()),
        }
    }

    /// Returns `true` if a host's process is frozen.
    pub fn is_paused(&self, host: HostId) -> bool {
        self.host(host).is_paused
    }

    /// Returns `true` if traffic from `from` to `to` is blocked.
    pub fn is_cut(&self, from: HostId, to: HostId) -> bool {
        self.links.get(&(from, to)).is_some_and(|link| link.is_cut)
    }

    fn link_mut(&mut self, from: HostId, to: HostId) -> &mut Link {
        self.links.entry((from, to)).or_default()
    }

    /// Crashes a broker or any other process, without giving it a chance to shut down.
    pub(super) fn kill_process(&mut self, id: HostId, end_kind: End, cause: EventId) {
        let now = self.now();
        let host = self.host_mut(id);
        host.has_crashed = true;
        host.next_node = None;
        host.restarts_on_exit = false;
        host.is_powered_off = end_kind == End::PowerLoss;
        host.is_paused = false;
        host.buffered_inputs.clear();
        host.busy_until = SimTime::ZERO;
        let Host { node, disk, rng, .. } = host;
        match node {
            Node::Program(program) => program.on_killed(now, "SIGKILL"),
            Node::ZooKeeper(server) => server.end(),
            _ => {}
        }
        let mut truncated = None;
        if let Node::Server(server) = node {
            let end_offsets = |disk: &Disk| -> Vec<(TopicPartition, i64)> {
                disk.logs().map(|(tp, log)| (tp.clone(), log.log_end_offset())).collect()
            };
            let before = end_offsets(disk);
            server.end(end_kind, disk, rng);
            let if_truncated = |((tp, end), (_, before)): ((TopicPartition, i64), &(TopicPartition, i64))| {
                (end < *before).then_some((tp, end))
            };
            truncated = Some((
                server.id(),
                end_offsets(disk).into_iter().zip(&before).filter_map(if_truncated).collect::<Vec<_>>(),
            ));
        }
        if let Some((node, end_offsets)) = truncated {
            self.report_log_truncation(cause, (node, Allowance::PowerLoss), &end_offsets);
        }
        match end_kind {
            // The kernel survives and closes the process's connections.
            End::Crash => {
                self.exit(id, Some(cause));
            }
            End::PowerLoss => self.power_off(id, cause),
        }
        self.host_mut(id).alarm = None;
    }

    /// Powers off a machine. Its ends of all connections vanish without notifying the peers, and messages in flight to
    /// it are lost.
    fn power_off(&mut self, id: HostId, cause: EventId) {
        let now = self.now();
        let host = self.host_mut(id);
        host.is_running = false;
        host.state_since = now;
        let conns: Vec<ConnId> = self.connections.iter().map(|(conn, _)| conn).collect();
        for conn in conns {
            for side in [Side::Client, Side::Server] {
                let connection = self.connections.get(conn).expect("the connection exists");
                if connection.host(side) == Some(id) && connection.is_open(side) {
                    self.connections.get_mut(conn).expect("the connection exists").set_open(side, false);
                    self.emit(Some(id), Some(cause), TraceKind::Disconnected { conn });
                }
            }
        }
        self.emit(Some(id), Some(cause), TraceKind::Exited);
    }

    /// Asks a process to shut down gracefully.
    pub(super) fn stop_process(&mut self, id: HostId, cause: EventId) {
        self.with_host(id, Some(cause), |host, ctx| {
            host.disk.set_clock(ctx.now());
            match &mut host.node {
                Node::Program(program) => program.terminate(ctx.now()),
                Node::Application(process) => process.stop(ctx),
                Node::ZooKeeper(server) => server.end(),
                _ => {}
            }
            let has_exited = match &mut host.node {
                Node::Server(server) => server.stop(ctx, &mut host.disk),
                node => matches!(node, Node::Registry(_) | Node::ZooKeeper(_)),
            };
            if has_exited {
                ctx.exit();
            }
        });
    }

    /// Starts a process that is down. A node recovers from what's on its disk.
    pub(super) fn start_stopped_process(&mut self, id: HostId, cause: EventId) {
        let now = self.now();
        let host = self.host_mut(id);
        host.is_running = true;
        host.has_crashed = false;
        host.is_powered_off = false;
        host.is_paused = false;
        host.state_since = now;
        let name = host.name.clone();
        self.requests.on_started(id);
        let started = self.emit(Some(id), Some(cause), TraceKind::Started { name });
        self.run_process(id, started);
    }

    /// Freezes a process, as a long GC pause does.
    fn pause_process(&mut self, id: HostId) {
        let now = self.now();
        let host = self.host_mut(id);
        host.is_paused = true;
        host.state_since = now;
        host.alarm = None;
        self.guarantee_state_mut().set_consumer_paused(id, true, now);
    }

    /// Resumes a frozen process, which then handles its buffered input in order, and any overdue alarm.
    fn resume_process(&mut self, id: HostId, cause: EventId) {
        self.record_repair(id, cause);
        let now = self.now();
        let host = self.host_mut(id);
        host.is_paused = false;
        host.state_since = now;
        let (mut waiting, buffered) = (Vec::new(), std::mem::take(&mut host.buffered_inputs));
        self.guarantee_state_mut().set_consumer_paused(id, false, now);
        self.real_clients.resumed_at.insert(id, now);
        for item in buffered {
            match item {
                BufferedInput::Arrival(conn, side) => waiting.push((conn, side)),
                BufferedInput::Input(input, input_cause) => {
                    self.with_host(id, input_cause, |host, ctx| host.handle(input, ctx))
                }
            }
        }
        self.release_arrivals(waiting, self.now(), cause);
        self.set_alarm(id, Some(cause));
    }

    /// Restores a link and releases everything that was waiting at the cut.
    fn heal_link(&mut self, from: HostId, to: HostId, cause: EventId) {
        let Some(link) = self.links.remove(&(from, to)) else { return };
        self.record_repair(from, cause);
        if let Some(latency) = link.limits.latency {
            self.remember_slow_link(from, to, latency);
        }

        let latency = self.network_between(from, Some(to)).latency;
        self.release_arrivals(link.waiting, self.now() + latency, cause);
    }

    /// Schedules the waiting arrivals for `at`, in order.
    fn release_arrivals(&mut self, waiting: Vec<(ConnId, Side)>, at: SimTime, cause: EventId) {
        let mut next_index: SortedMap<(ConnId, bool), usize> = SortedMap::new();
        for (conn, side) in waiting {
            self.scheduler.plan(at, ScheduledAction::Arrival(conn, side));
            let index = next_index.entry((conn, side == Side::Client)).or_default();
            let Some(connection) = self.connections.get(conn) else { continue };
            let (to, message) = (connection.host(side), connection.nth_message(side, *index));
            if let Some(sent) = message {
                self.emit(to, Some(cause), TraceKind::Delayed { sent, arrives: Some(at) });
            }
            *index += 1;
        }
    }

    /// Holds a packet during a network partition (a cut link) or a pause, instead of dropping it.
    /// Returns `true` if the arrival has to wait.
    pub(super) fn hold_if_blocked(&mut self, conn: ConnId, side: Side) -> bool {
        let Some(connection) = self.connections.get(conn) else { return true };
        let Some(to) = connection.host(side) else { return false };
        // `None` for a connection refusal, which has no listening host.
        let from = connection.host(side.other());
        let Some(front) = connection.front(side) else { return true };
        let (sent, arrives) = (front.sent, front.arrives);
        let (is_message, is_open) =
            (matches!(front.payload, LaneItem::Message(_)), matches!(front.payload, LaneItem::Open));
        if arrives > self.now() {
            self.scheduler.plan(arrives, ScheduledAction::Arrival(conn, side));
            return true;
        }
        let busy_until = self.host(to).busy_until;
        if let Some(from) = from.filter(|from| self.is_cut(*from, to)) {
            self.link_mut(from, to).waiting.push((conn, side));
        } else if let Some((from, to)) = self.client_link(conn, side).filter(|(from, to)| self.is_cut(*from, *to)) {
            self.link_mut(from, to).waiting.push((conn, side));
        } else if let Some(client) = self.client_handle(conn).filter(|client| self.is_paused(*client)) {
            self.host_mut(client).buffered_inputs.push_back(BufferedInput::Arrival(conn, side));
        } else if self.is_paused(to) && !is_open {
            // The kernel completes handshakes for a frozen process, and buffers everything else.
            self.host_mut(to).buffered_inputs.push_back(BufferedInput::Arrival(conn, side));
        } else if busy_until > self.now() && !is_open {
            self.scheduler.plan(busy_until, ScheduledAction::Arrival(conn, side));
            return true;
        } else {
            return from.is_some_and(|from| self.hold_for_slow_disk(conn, side, from, to));
        }
        if is_message {
            self.emit(Some(to), Some(sent), TraceKind::Delayed { sent, arrives: None });
        }
        true
    }

    /// Resets every connection between two hosts, and drops their messages in flight.
    fn reset_connections(&mut self, a: HostId, b: HostId, cause: EventId) {
        let is_between = |client: HostId, server: Option<HostId>| {
            (client, server) == (a, Some(b)) || (client, server) == (b, Some(a))
        };
        let affected = self.connections.iter().filter(|(conn, connection)| {
            is_between(connection.client, connection.server)
                || self.client_handle(*conn).is_some_and(|client| is_between(client, connection.server))
        });
        let conns: Vec<ConnId> = affected.map(|(conn, _)| conn).collect();
        for conn in conns {
            let mut connection = self.connections.remove(conn).expect("the connection exists");
            for side in [Side::Client, Side::Server] {
                while let Some(in_flight) = connection.pop(side) {
                    if matches!(in_flight.payload, LaneItem::Message(_)) {
                        let sent = in_flight.sent;
                        self.emit(connection.host(side), Some(cause), TraceKind::Lost { sent });
                    }
                }
            }
            for side in [Side::Client, Side::Server] {
                if let (true, Some(host)) = (connection.is_open(side), connection.host(side)) {
                    let event = self.emit(Some(host), Some(cause), TraceKind::Disconnected { conn });
                    // A host's link to itself can't be reset, so both ends use the same connection ID.
                    self.deliver_input(host, Input::Disconnected(conn), event);
                }
            }
        }
    }

    /// Delivers an input to a host, or buffers it if the host is paused.
    pub(super) fn deliver_input(&mut self, id: HostId, input: Input, cause: EventId) {
        if self.is_paused(id) {
            self.host_mut(id).buffered_inputs.push_back(BufferedInput::Input(input, Some(cause)));
        } else {
            self.with_host(id, Some(cause), |host: &mut Host, ctx| host.handle(input, ctx));
        }
    }

    /// Returns `true` if the message sent by this event is still in flight.
    pub fn is_in_flight(&self, message: EventId) -> bool {
        self.find_in_flight(message).is_some()
    }

    pub(super) fn find_in_flight(&self, message: EventId) -> Option<(ConnId, Side)> {
        self.connections.iter().find_map(|(conn, connection)| Some((conn, connection.side_of_message(message)?)))
    }

    fn delay_message(&mut self, message: EventId, duration: SimDuration, cause: EventId) {
        let (conn, side) = self.find_in_flight(message).expect("the message is in flight");
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        let to = connection.host(side);
        for (sent, arrives) in connection.delay_message(side, message, duration) {
            self.emit(to, Some(cause), TraceKind::Delayed { sent, arrives: Some(arrives) });
        }
    }
}

//! A host: one machine with its name, random stream, disk, and alarm.

use super::deployments::DeployHistory;
use super::logs::ProcessLog;
use super::net::Side;
use super::outside::Outside;
use super::program::Program;
use super::slow_disk::DiskQueue;
use crate::base::{ConnId, EventId, Rng, SimDuration, SimTime};
use crate::broker::BrokerProcess;
use crate::client::registry::Registry;
use crate::client::{ApplicationProcess, Consumer, Copier, Producer};
use crate::machine::{Ctx, Input};
use crate::server::Server;
use crate::storage::Disk;
use crate::tools::Tool;
use crate::zookeeper::ZooKeeperServer;
use std::collections::VecDeque;

/// The CPU time to handle one input at normal speed. It's only charged when the CPU is slowed.
const CPU_COST: SimDuration = SimDuration::from_micros(100);

#[derive(Clone, Debug)]
pub(super) struct Host {
    pub(super) name: String,
    pub(super) node: Node,
    /// The node that replaces this one when the current process exits.
    pub(super) next_node: Option<Box<Node>>,
    /// Whether the process restarts when it exits.
    pub(super) restarts_on_exit: bool,
    pub(super) deploys: DeployHistory,
    pub(super) disk: Disk,
    pub(super) log: ProcessLog,
    pub(super) rng: Rng,
    pub(super) is_running: bool,
    /// When the process entered its current state.
    pub(super) state_since: SimTime,
    pub(super) alarm: Option<Alarm>,
    /// When the scheduler will next check the alarm. A postponed alarm isn't rescheduled until then, because most
    /// alarms are postponed many times.
    pub(super) next_alarm_check: Option<SimTime>,
    /// Whether the process was killed.
    pub(super) has_crashed: bool,
    /// Without power, not even the kernel responds.
    pub(super) is_powered_off: bool,
    /// Whether the process is frozen.
    pub(super) is_paused: bool,
    /// The disk's slowdown factor. At 1, disk access takes no time.
    pub(super) slow_disk: u32,
    pub(super) disk_queue: DiskQueue,
    /// The CPU's slowdown factor. At 1, processing takes no time.
    pub(super) slow_cpu: u32,
    /// The process is busy with earlier input until this time.
    pub(super) busy_until: SimTime,
    /// Input that the kernel buffered while the process was frozen.
    pub(super) buffered_inputs: VecDeque<BufferedInput>,
    /// The wall clock's skew, in microseconds.
    pub(super) skew_us: i64,
    /// How many times in a row the host was woken at the same instant. A machine that keeps asking for this would stall
    /// the clock.
    pub(super) spin_count: u32,
}

/// When a host will be woken.
#[derive(Clone, Copy, Debug)]
pub(super) struct Alarm {
    pub(super) at: SimTime,
    /// Its position among everything scheduled for that instant.
    pub(super) sequence: u64,
    /// The event that set it.
    pub(super) cause: Option<EventId>,
}

/// Input waiting for a frozen process.
#[derive(Clone, Debug)]
pub(super) enum BufferedInput {
    /// The next item in a connection's lane.
    Arrival(ConnId, Side),
    /// An input, and the event that caused it.
    Input(Input, Option<EventId>),
}

/// The state machine that runs on a host.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "each host has only one, and most hosts are clients")]
pub(super) enum Node {
    Server(Box<Server>),
    Producer(Producer),
    Consumer(Consumer),
    Copier(Box<Copier>),
    Tool(Box<Tool>),
    Outside(Outside),
    Application(Box<dyn ApplicationProcess>),
    Registry(Box<Registry>),
    Program(Box<Program>),
    ZooKeeper(Box<ZooKeeperServer>),
}

/// The prefixes of client host names.
const CLIENT_KINDS: [&str; 4] = ["producer", "consumer", "copier", "program"];

/// Parses a host name into a client kind and a client name.
pub fn client_of(host: &str) -> Option<(&str, &str)> {
    host.split_once(' ').filter(|(kind, _)| CLIENT_KINDS.contains(kind))
}

impl Node {
    /// Returns the producer that this node is or contains.
    pub(super) fn producer(&self) -> Option<&Producer> {
        match self {
            Self::Producer(producer) => Some(producer),
            Self::Copier(copier) => Some(copier.producer()),
            Self::Tool(tool) => tool.producer(),
            _ => None,
        }
    }

    /// Returns the consumer that this node is or contains.
    pub(super) fn consumer(&self) -> Option<&Consumer> {
        match self {
            Self::Consumer(consumer) => Some(consumer),
            Self::Copier(copier) => Some(copier.consumer()),
            Self::Tool(tool) => tool.consumer(),
            _ => None,
        }
    }

    /// Returns the client's name, if this is a client started by a command.
    pub(super) fn client_name(&self) -> Option<&str> {
        match self {
            Self::Producer(producer) => Some(producer.name()),
            Self::Consumer(consumer) => Some(consumer.name()),
            Self::Copier(copier) => Some(copier.name()),
            Self::Program(program) => Some(program.name()),
            Self::Server(_)
            | Self::Tool(_)
            | Self::Registry(_)
            | Self::Application(_)
            | Self::Outside(_)
            | Self::ZooKeeper(_) => None,
        }
    }
}

impl Host {
    pub(super) fn new(name: String, node: Node, seed: u64, now: SimTime) -> Self {
        let rng = Rng::stream(seed, &name);
        Self {
            name,
            log: ProcessLog::new(&node),
            node,
            next_node: None,
            restarts_on_exit: false,
            deploys: DeployHistory::default(),
            disk: Disk::default(),
            rng,
            is_running: true,
            state_since: now,
            alarm: None,
            next_alarm_check: None,
            has_crashed: false,
            is_powered_off: false,
            is_paused: false,
            slow_disk: 1,
            disk_queue: DiskQueue::default(),
            slow_cpu: 1,
            busy_until: SimTime::ZERO,
            buffered_inputs: VecDeque::new(),
            skew_us: 0,
            spin_count: 0,
        }
    }

    /// Passes an input to the host's machine: a broker, a client, a tool, or another process.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        match &mut self.node {
            Node::Server(server) => {
                self.disk.set_clock(ctx.now());
                if server.handle(input, ctx, &mut self.disk) {
                    self.has_crashed = server.has_halted();
                    ctx.exit();
                }
            }
            Node::Producer(producer) => producer.handle(input, ctx),
            Node::Consumer(consumer) => consumer.handle(input, ctx),
            Node::Copier(copier) => copier.handle(input, ctx),
            Node::Tool(tool) => tool.handle(input, ctx),
            Node::Registry(registry) => registry.handle(input, ctx),
            Node::ZooKeeper(server) => server.handle(input, ctx),
            Node::Outside(outside) => outside.handle(input),
            Node::Application(process) => process.handle(input, ctx),
            Node::Program(program) => {
                program.handle(&input, ctx);
                self.has_crashed = program.has_failed();
            }
        }
    }

    /// Returns how long the last input keeps the host busy, if its CPU or disk is slowed.
    pub(super) fn take_busy_time(&mut self, now: SimTime) -> SimDuration {
        let disk = self.disk.take_work();
        let cpu = if self.slow_cpu > 1 { CPU_COST * u64::from(self.slow_cpu) } else { SimDuration::ZERO };
        let disk = if self.slow_disk > 1 { disk * u64::from(self.slow_disk) } else { SimDuration::ZERO };
        // Once a broker is running, its heartbeats and its other requests don't wait for the disk.
        if disk > SimDuration::ZERO
            && let Node::Server(server) = &self.node
            && server.broker().is_some_and(|broker| broker.process() >= BrokerProcess::Running)
        {
            self.disk_queue.add_work(now, disk);
            return cpu;
        }
        cpu + disk
    }

    /// Returns the node that will run after a pending restart, or else the current one.
    pub(super) fn upcoming_node(&self) -> &Node {
        self.next_node.as_deref().unwrap_or(&self.node)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match &self.node {
            Node::Server(server) => server.next_deadline(),
            Node::Producer(producer) => producer.next_deadline(),
            Node::Consumer(consumer) => consumer.next_deadline(),
            Node::Copier(copier) => copier.next_deadline(),
            Node::Tool(tool) => tool.next_deadline(),
            Node::Registry(registry) => registry.next_deadline(),
            Node::ZooKeeper(server) => server.next_deadline(),
            Node::Outside(_) => None,
            Node::Application(process) => process.next_deadline(),
            Node::Program(program) => program.next_deadline(),
        }
    }
}

//! The scene's view of hosts, including brokers, controllers, and the links between them.

use crate::base::reports::DirInfo;
use crate::base::{Countdown, SimDuration, SimTime};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostView {
    /// The display name, such as `checkout` or `broker 1`.
    pub name: Arc<str>,
    /// A combined broker and controller counts as a broker.
    pub role: Role,
    pub process: Process,
    /// When the process entered its current state.
    pub since: SimTime,
    /// The wall clock's skew, in milliseconds.
    pub skew_ms: i64,
    /// The disk's slowdown factor, where 1 is normal.
    pub slow_disk: u32,
    /// The CPU's slowdown factor, where 1 is normal.
    pub slow_cpu: u32,
    /// The log directories. Their free space is as of the last command or failure.
    pub dirs: Vec<DirInfo>,
    /// Set if the host runs a code lab program.
    pub program: Option<ProgramView>,
}

/// A code lab program, as of its most recent process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgramView {
    /// The source line that created its consumer, or its producer if it has no consumer.
    pub line: Option<u32>,
    pub group: Option<Arc<str>>,
}

impl HostView {
    /// Returns a label for each active impairment, such as `clock +500 ms` or `disk ×10 slower`.
    pub fn impairments(&self) -> Vec<String> {
        let clock = (self.skew_ms != 0).then(|| format!("clock {:+} ms", self.skew_ms));
        let disk = (self.slow_disk > 1).then(|| format!("disk ×{} slower", self.slow_disk));
        let cpu = (self.slow_cpu > 1).then(|| format!("CPU ×{} slower", self.slow_cpu));
        let describe_dir = |dir: &DirInfo| match self.dirs.len() {
            1 => Some(format!("disk {}", dir.trouble()?)),
            _ => Some(format!("disk {}: {}", dir.trouble()?, dir.path)),
        };
        self.dirs.iter().map(describe_dir).chain([clock, disk, cpu]).flatten().collect()
    }
}

/// The kind of host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    Broker(i32),
    Controller(i32),
    Producer,
    Consumer,
    /// A command-line tool that runs once.
    Tool,
    /// A consumer and a producer in one process.
    Copier,
    /// The schema registry.
    Registry,
    /// One process of an application.
    Application(crate::base::reports::ApplicationKind),
    ZooKeeper(i32),
}

impl Role {
    /// Returns whether the host has a consumer, in which case it's drawn with its group.
    pub fn reads(self) -> bool {
        matches!(self, Self::Consumer | Self::Copier | Self::Application(_))
    }

    /// Returns whether the host is part of the cluster rather than a client.
    pub fn is_server(self) -> bool {
        matches!(self, Self::Broker(_) | Self::Controller(_) | Self::ZooKeeper(_))
    }

    /// Returns whether the host has a producer.
    pub fn writes(self) -> bool {
        matches!(self, Self::Producer | Self::Copier)
    }

    /// Returns the role as a single word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Broker(_) => "broker",
            Self::Controller(_) => "controller",
            Self::ZooKeeper(_) => "zookeeper",
            Self::Producer => "producer",
            Self::Consumer => "consumer",
            Self::Copier => "copier",
            Self::Registry => "registry",
            Self::Tool => "tool",
            Self::Application(kind) => kind.process_word(),
        }
    }
}

/// The state of a host's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Process {
    #[default]
    Running,
    /// Frozen, as in a long garbage collection pause.
    Paused,
    /// The process died, or its machine lost power.
    Crashed,
    /// The process exited on its own or was shut down gracefully.
    Stopped,
}

impl Process {
    /// Returns whether the process exists, even if it's paused.
    pub fn is_up(self) -> bool {
        matches!(self, Self::Running | Self::Paused)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerView {
    pub host: u32,
    pub rack: Option<Arc<str>>,
    /// Its listener, such as `localhost:9092`.
    pub listener: String,
    /// The broker epoch from its registration with the controller, or `None` if it isn't registered.
    pub epoch: Option<i64>,
    /// Whether the controller has fenced it. In ZooKeeper mode, whether its znode is missing.
    pub fenced: bool,
    /// When it was last fenced or unfenced.
    pub fenced_since: SimTime,
    /// When the active controller or the ZooKeeper leader last heard from it, and when its session expires.
    pub session: Option<Countdown>,
    /// The longest normal gap between heartbeats: `broker.heartbeat.interval.ms`, or the ping interval in ZooKeeper
    /// mode.
    pub heartbeat: SimDuration,
    /// The lifecycle phase of its process.
    pub phase: BrokerPhase,
    /// The offset of the next metadata record to replay.
    pub metadata_offset: i64,
    /// The number of partitions it leads, according to the cluster metadata.
    pub leads: u32,
    /// The number of replicas assigned to it.
    pub holds: u32,
}

/// A broker's lifecycle phase, based on Kafka's `BrokerState`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum BrokerPhase {
    /// Registering and reading the metadata log.
    Starting,
    /// Opening its logs and waiting to be unfenced.
    Recovery,
    /// In service, as far as it knows.
    #[default]
    Running,
    /// Handing over its leaderships in a controlled shutdown, or shutting down.
    Stopping,
}

/// A controller, which is one replica of the metadata log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerView {
    pub host: u32,
    /// The role that it believes it has in the quorum.
    pub role: RaftRole,
    /// The latest quorum epoch that it knows.
    pub epoch: i32,
    /// The log end offset of its `__cluster_metadata` replica.
    pub leo: i64,
    /// The high watermark that it knows, or `None` if it hasn't learned one yet.
    pub hw: Option<i64>,
    /// While there is no active controller, the time at which this one will time out and act.
    pub patience: Option<SimTime>,
}

/// A controller's role in the quorum, using Kafka's names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RaftRole {
    /// Has no known leader.
    Unattached,
    /// Requesting pre-votes (KIP-996).
    Prospective,
    /// Requesting votes in a new epoch.
    Candidate,
    /// The active controller.
    Leader,
    /// Led this epoch and stepped down.
    Resigned,
    /// Fetching from the leader.
    Follower,
}

impl fmt::Display for RaftRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unattached => "unattached",
            Self::Prospective => "prospective",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
            Self::Resigned => "resigned",
            Self::Follower => "follower",
        })
    }
}

/// The state of the metadata quorum in its latest epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumView {
    /// The controller that leads the latest epoch, if any.
    pub active: Option<i32>,
    /// The latest epoch that any controller knows.
    pub epoch: i32,
    /// The metadata log's high watermark. Records below it are committed.
    pub hw: i64,
    /// The most recent notable record.
    pub record: Option<QuorumRecord>,
    /// If there is no active controller, when the last one was lost.
    pub leaderless_since: Option<SimTime>,
}

/// A summary of a metadata record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumRecord {
    /// Its offset in the metadata log.
    pub offset: i64,
    /// A short description, such as `orders-1: leader 3, epoch 5`.
    pub words: String,
}

/// The faults on a network link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkView {
    /// Whether the link drops all traffic.
    pub cut: bool,
    /// The one-way latency, if the link was slowed down.
    pub latency: Option<SimDuration>,
}

impl LinkView {
    /// Returns whether the link has no faults and follows the network profile.
    pub fn is_usual(&self) -> bool {
        *self == Self::default()
    }
}

//! The syntax tree of a parsed script.

use super::breakpoints::BreakCommand;
use super::error::{Error, Position};
use super::expression::Expression;
use super::overrides::Override;
use super::runner::RolloutPlan;
use super::shell::Pipeline;
use crate::base::reports::Experiment;
use crate::base::{EventId, HostId, SimDuration, SimTime, SortedSet, TopicPartition};
use crate::client::ConsumerChanges;
use crate::cluster::PartitionState;
use crate::sim::Tuning;
use crate::sim::request_faults::RequestFault;
use crate::sim::{Backlog, ClusterSpec, Command, LinkLimits, World};
use crate::storage::DiskFault;
use crate::tools::{Invocation, ToolInput};
use std::sync::Arc;

/// A parsed script: the cluster that it sets up, and its lines.
#[derive(Clone, Debug, PartialEq)]
pub struct Script {
    /// The first heading in the notes, such as `> # The leader dies`.
    pub title: Option<String>,
    /// The cluster from the setup lines, or the default cluster if there are none.
    pub spec: ClusterSpec,
    /// The parts of `spec` that the script sets explicitly.
    pub stated: ExplicitSettings,
    /// All lines in order, including notes and setup lines.
    pub lines: Vec<Line>,
}

/// Records which settings a script sets explicitly, so that the caller can supply its own defaults for the rest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExplicitSettings {
    /// `cluster --network`.
    pub network: bool,
    /// `cluster --date`.
    pub date: bool,
    /// Brokers whose host name is set with `broker N --host`.
    pub hosts: SortedSet<i32>,
    /// Brokers whose port is set with `broker N --port`.
    pub ports: SortedSet<i32>,
}

impl Script {
    /// Parses a script.
    ///
    /// # Errors
    /// Returns the first error, with its position.
    pub fn parse(text: &str) -> Result<Self, Error> {
        Self::with_experiment(text).map(|(script, _)| script)
    }

    /// Like [`Self::parse`], but never skips a command, even if the text looks like a tutorial.
    ///
    /// # Errors
    /// Returns the first error, with its position.
    pub fn parse_strictly(text: &str) -> Result<Self, Error> {
        super::grammar::strict_script(text).map(|(script, _)| script)
    }

    /// Parses a script, and also returns what its `param`, `choice`, and `experiment` lines declare.
    pub(crate) fn with_experiment(text: &str) -> Result<(Self, Experiment), Error> {
        super::grammar::script(text)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    pub at: Position,
    /// The command's text, with continued lines joined, and without comments or its heredoc.
    pub text: Arc<str>,
    pub kind: Statement,
}

impl Line {
    /// Parses one command, as typed into a running simulation.
    ///
    /// # Errors
    /// Fails if `text` isn't exactly one valid command or note.
    pub fn parse(text: &str) -> Result<Self, Error> {
        super::grammar::typed_command(text)
    }
}

/// A typed command, parsed once for everything that needs it. Cloning is cheap.
#[derive(Clone, Debug, PartialEq)]
pub struct TypedLine {
    /// Everything that was typed, which is what a save stores.
    pub source: Arc<str>,
    pub line: Arc<Line>,
}

impl TypedLine {
    /// Parses a typed command.
    ///
    /// # Errors
    /// Fails if `source` isn't exactly one valid command or note.
    pub fn parse(source: &str) -> Result<Self, Error> {
        Ok(Self { source: source.into(), line: Arc::new(Line::parse(source)?) })
    }

    pub fn statement(&self) -> &Statement {
        &self.line.kind
    }
}

/// The meaning of a script line. Where a new command needs a decision, match on it without a wildcard.
#[derive(Clone, Debug, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "scripts are short, and most lines use the large variant")]
pub enum Statement {
    /// `> …`: narration for the user.
    Note(String),
    /// `cluster …` or `broker N …`, which is already reflected in [`Script::spec`].
    SetUp {
        target: SetupTarget,
        /// Configs that the line sets but the simulation ignores.
        ignored: Vec<String>,
    },
    /// A command that changes the simulation immediately.
    Change(Command),
    /// One of Kafka's command-line tools.
    Tool(Invocation),
    /// A shell line that is more than a single tool call, such as `kafka-topics.sh --list | grep orders` or `echo
    /// hello > FILE`.
    Shell(Arc<[Pipeline]>),
    /// Input for a running tool: `input TEXT`, `input --end`, or `interrupt`.
    Input(ToolInput),
    /// `fg NAME`: sends future input to that tool.
    Front(String),
    Fault(Fault),
    /// `run 10s`.
    Run(SimDuration),
    /// `run until PREDICATE [within 30s]`.
    RunUntil {
        predicate: Expression,
        /// The timeout.
        within: SimDuration,
    },
    /// `at 12s COMMAND`: schedules a command without blocking later lines.
    At {
        time: SimTime,
        then: Box<Line>,
    },
    /// `show EXPRESSION`.
    Show(Expression),
    /// `status`.
    Status,
    /// `allow PREDICATE`: declares that record loss is intentional. Losses don't break a guarantee while the predicate
    /// is true.
    Allow(Expression),
    /// `expect PREDICATE`.
    Expect(Expression),
    /// `expect output <<END`: the previous tool printed exactly this text.
    ExpectOutput(String),
    /// `expect output matches "REGEX"`: the previous tool's output matches the pattern.
    ExpectOutputMatches(Pattern),
    /// `expect error "TEXT"`: the previous command failed with a message that contains this text.
    ExpectError(String),
    /// `break when …`, `break list`, `break remove`.
    Break(BreakCommand),
    /// A typed `consumer NAME --count N`. In a script, the lines take its place.
    Several(Vec<Line>),
    /// `restart group NAME FLAGS`: restarts all of a group's consumers with these flags.
    RestartGroup {
        group: String,
        /// The flags as they were written, for each member's command.
        flags: String,
        changes: Box<ConsumerChanges>,
    },
    /// `roll group NAME` or `roll brokers`.
    Roll(Roll),
    /// `reset metrics`.
    ResetMetrics,
    /// `partition orders-0 --leader 2 --isr 2,3`.
    SetPartition(TopicPartition, Box<PartitionState>),
    /// `cancel script`.
    CancelScript,
    /// `heal partition orders-0`.
    HealPartition(TopicPartition),
    /// `limit memory 4GB`, in bytes.
    LimitMemory(u64),
    /// `clone consumer c1 c2`.
    CloneConsumer {
        original: String,
        name: String,
    },
    /// `override producer shop --command-property acks=1`.
    Override(Arc<Override>),
    /// `tune producer shop --rate 20/s`.
    Tune(Tuning),
    /// `settle --within 2m --jitter 5s`.
    Settle {
        within: SimDuration,
        jitter: SimDuration,
    },
    /// `roll group billing --as deployment`.
    Rollout(Box<RolloutPlan>),
    /// `scale traffic 10`. The factor is `None` for `auto`, until the whole script is parsed.
    ScaleTraffic(Option<u64>),
    /// `backlog orders 50000`.
    Backlog(String, Backlog),
    /// `limit bandwidth broker 1 100Mbit`. Without a broker, it applies to every broker.
    LimitBandwidth {
        broker: Option<i32>,
        bytes_per_second: Option<u64>,
    },
    /// `metrics`.
    Metrics,
    /// `why`.
    Why,
    /// `scale group billing 6`.
    ScaleGroup(String, usize),
    /// `rollback group billing`.
    RollBack(RollbackTarget, String),
    /// `restart --force c1`.
    ForceRestart(String),
    /// `drop next Produce --response`.
    RequestFault(Box<RequestFault>),
}

/// What a setup line describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetupTarget {
    Cluster,
    Broker,
    Controller,
}

impl SetupTarget {
    pub(crate) fn from_verb(verb: &str) -> Self {
        match verb {
            "cluster" => Self::Cluster,
            "controller" => Self::Controller,
            _ => Self::Broker,
        }
    }
}

/// What the name in a `rollback` command refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RollbackTarget {
    Producer,
    Consumer,
    Group,
}

/// A rolling restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Roll {
    /// The group whose consumers to restart, or `None` for the brokers.
    pub group: Option<String>,
    /// How long each process stays down.
    pub down: SimDuration,
    /// The pause before the next one stops.
    pub gap: SimDuration,
    /// Whether each process is killed instead of shutting down gracefully.
    pub kills: bool,
    /// Whether the pause starts only when no partition is under-replicated.
    pub waits_for_isr: bool,
}

/// A compiled regular expression from a script.
#[derive(Clone, Debug)]
pub struct Pattern(pub(super) regex_lite::Regex);

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.0.as_str() == other.0.as_str()
    }
}

/// A reference to a host in a command or an expression.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Node {
    /// `broker 2`.
    Broker(i32),
    /// `controller 101`.
    Controller(i32),
    /// `zookeeper 2`.
    ZooKeeper(i32),
    /// `producer p1`.
    Producer(String),
    /// `consumer c1`.
    Consumer(String),
    /// `copier c1`.
    Copier(String),
    /// `program app`: an instance of a user's program.
    Program(String),
    /// An application process: `worker w1`, `instance counts-1`, or `mirror mm`.
    Process(crate::client::ApplicationKind, String),
    /// `registry`: the schema registry.
    Registry,
    /// `outside`: all external clients, such as those connected through the gateway.
    Outside,
    /// A function call that evaluates to a host, such as `leader(orders-0)`.
    Found(Expression),
}

/// A host reference and its source position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocatedNode {
    pub node: Node,
    /// The position of the host's ID or name.
    pub at: Position,
}

impl LocatedNode {
    fn host(&self, world: &World) -> Result<HostId, Error> {
        self.node.host(world).map_err(|message| Error::new(self.at, message))
    }
}

/// A command that injects or clears a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// `crash NODE`: kills the process. The page cache survives.
    Crash(LocatedNode),
    /// `power-loss NODE`: also loses any unflushed data.
    PowerLoss(LocatedNode),
    /// `stop NODE`: a graceful shutdown.
    Stop(LocatedNode),
    /// `start NODE`.
    Start(LocatedNode),
    /// `start all`: starts every cluster node that is down.
    StartAll,
    /// `restart NODE`: shuts down gracefully, then starts again.
    Restart(LocatedNode),
    /// `pause NODE`: freezes the process, like a long garbage collection pause.
    Pause(LocatedNode),
    /// `resume NODE`.
    Resume(LocatedNode),
    /// `cut NODE NODE [--one-way]`: blocks traffic between two hosts.
    Cut {
        from: LocatedNode,
        to: LocatedNode,
        /// Whether traffic can still flow from `to` to `from`.
        one_way: bool,
    },
    /// `heal`: restores every link, or just the one between two hosts.
    Heal(Option<(LocatedNode, LocatedNode)>),
    /// `slow link NODE NODE --latency 300ms`.
    SlowLink {
        from: LocatedNode,
        to: LocatedNode,
        /// The one-way latency.
        latency: SimDuration,
    },
    /// `reset NODE NODE`: closes the connections between two hosts.
    Reset(LocatedNode, LocatedNode),
    /// `drop MESSAGE`.
    Drop(EventId),
    /// `delay MESSAGE 2s`.
    Delay(EventId, SimDuration),
    /// `skew NODE +500ms`: offsets the node's clock by this many microseconds.
    Skew(LocatedNode, i64),
    /// `slow disk NODE x10`.
    SlowDisk(LocatedNode, u32),
    /// `slow cpu NODE x10`.
    SlowCpu(LocatedNode, u32),
    /// `fail disk NODE [--dir PATH]`, and likewise `fill`, `repair`, and `replace`.
    Disk(LocatedNode, Option<String>, DiskFault),
    /// `slow link NODE NODE` with `--bandwidth` or `--loss`.
    LimitLink { from: LocatedNode, to: LocatedNode, limits: LinkLimits },
}

impl Fault {
    /// Returns the hosts that the fault refers to.
    pub(super) fn nodes_mut(&mut self) -> impl Iterator<Item = &mut LocatedNode> {
        let (first, second) = match self {
            Self::Crash(node)
            | Self::PowerLoss(node)
            | Self::Stop(node)
            | Self::Start(node)
            | Self::Restart(node)
            | Self::Pause(node)
            | Self::Resume(node)
            | Self::Skew(node, _)
            | Self::SlowDisk(node, _)
            | Self::Disk(node, ..)
            | Self::SlowCpu(node, _) => (Some(node), None),
            Self::Cut { from: a, to: b, .. }
            | Self::SlowLink { from: a, to: b, .. }
            | Self::LimitLink { from: a, to: b, .. }
            | Self::Reset(a, b)
            | Self::Heal(Some((a, b))) => (Some(a), Some(b)),
            Self::StartAll | Self::Heal(None) | Self::Drop(_) | Self::Delay(..) => (None, None),
        };
        first.into_iter().chain(second)
    }

    /// Resolves the fault's hosts against the current state of `world`.
    ///
    /// # Errors
    /// Fails if a host doesn't exist.
    pub(super) fn resolve(&self, world: &World) -> Result<crate::sim::Fault, Error> {
        use crate::sim::Fault as WorldFault;
        Ok(match self {
            Self::Crash(node) => WorldFault::Crash(node.host(world)?),
            Self::Pause(node) => WorldFault::Pause(node.host(world)?),
            Self::Resume(node) => WorldFault::Resume(node.host(world)?),
            Self::Cut { from, to, one_way } => {
                WorldFault::Cut { from: from.host(world)?, to: to.host(world)?, one_way: *one_way }
            }
            Self::Heal(None) => WorldFault::Heal(None),
            Self::Heal(Some((a, b))) => WorldFault::Heal(Some((a.host(world)?, b.host(world)?))),
            Self::SlowLink { from, to, latency } => {
                WorldFault::SlowLink { from: from.host(world)?, to: to.host(world)?, latency: *latency }
            }
            Self::LimitLink { from, to, limits } => {
                WorldFault::LimitLink { from: from.host(world)?, to: to.host(world)?, limits: *limits }
            }
            Self::Reset(a, b) => WorldFault::Reset(a.host(world)?, b.host(world)?),
            Self::Delay(message, delay) => WorldFault::Delay(*message, *delay),
            Self::Skew(node, micros) => WorldFault::Skew(node.host(world)?, *micros),
            Self::PowerLoss(node) => WorldFault::PowerLoss(node.host(world)?),
            Self::Stop(node) => WorldFault::Stop(node.host(world)?),
            Self::Start(node) => WorldFault::Start(node.host(world)?),
            Self::StartAll => WorldFault::StartAll,
            Self::Restart(node) => WorldFault::Restart(node.host(world)?),
            Self::Drop(message) => WorldFault::Drop(*message),
            Self::SlowDisk(node, factor) => WorldFault::SlowDisk(node.host(world)?, *factor),
            Self::Disk(node, path, fault) => WorldFault::Disk(node.host(world)?, path.clone(), *fault),
            Self::SlowCpu(node, factor) => WorldFault::SlowCpu(node.host(world)?, *factor),
        })
    }
}

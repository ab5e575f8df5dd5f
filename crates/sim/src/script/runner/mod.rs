//! Runs a script against a simulation.
//!
//! A runner never blocks. It takes one turn at a time, and each turn is one of the following:
//!
//! - A script line that is due.
//! - One pending simulation event.
//! - A timer: the end of `run 10s`, a command scheduled with `at 12s`, or a tool's timeout.
//!
//! When several are due at the same time, simulation events go first. The next turn must depend only on the simulation
//! and the script, never on how far the caller advances in one call, so that a run is identical however it's split up.

mod breakpoints;
mod containers;
mod execute;
mod expectations;
mod logs;
mod memory_limit;
mod partitions;
mod replay;
mod roll;
mod rollout;
mod settle;
mod shell;
mod status;
mod terminals;
mod why;

pub use execute::Reply;
pub use replay::NodeChoice;
pub use roll::group_restarts;
pub use shell::ReadOffsets;
pub(crate) use why::brief_why_text;
pub use why::{why_text, why_text_with_bars};

pub(crate) use rollout::{Pods, RolloutPlan};

use super::ast::{Line, Script};
use super::breakpoints::Breakpoints;
use super::error::{Error, Position};
use super::expression::Expression;
use super::output::{Origin, Output, Summary};
use crate::base::{HostId, OrdMap, SimDuration, SimTime, Vector};
use crate::sim::{CommandLine, World};
use crate::tools::ToolOutput;
use replay::{ExpressionKey, Stopped};
use shell::Job;
use std::sync::{Arc, OnceLock};

/// A running script and its simulation. Cloning is cheap.
#[derive(Clone, Debug)]
pub struct Runner {
    script: Arc<Script>,
    /// Caches the result of [`Runner::script`].
    pub(crate) released_script: Arc<OnceLock<crate::released::Script>>,
    world: World,
    next_line: usize,
    wait: Wait,
    /// Commands scheduled with `at`, keyed by time and then by the order in which they were scheduled.
    scheduled: OrdMap<(SimTime, u32), Scheduled>,
    next_scheduled: u32,
    tools: Vector<RunningTool>,
    /// The foreground tool, if `fg` has chosen one.
    foreground: Option<HostId>,
    overrides: Vector<Arc<super::overrides::Override>>,
    outputs: Vector<Output>,
    previous_results: OrdMap<CommandSequence, PreviousResults>,
    met: u32,
    failed: u32,
    typed_count: u32,
    stopped: Option<Box<Stopped>>,
    /// The nodes that expressions have resolved to.
    chosen: Vector<NodeChoice>,
    /// Choices pinned by an earlier run.
    pinned_choices: OrdMap<ExpressionKey, i32>,
    /// Breakpoints set by the script.
    breakpoints: Breakpoints,
    rolling: Option<Box<roll::ActiveRoll>>,
    /// Whether the script is a tutorial, which continues after a rejected command.
    is_tutorial: bool,
    /// Whether a tool has run since the tutorial's other terminals last had time to react.
    terminals_are_behind: bool,
}

/// What the script is waiting for.
#[derive(Clone, Debug)]
enum Wait {
    /// Every broker to come up, with this deadline.
    Cluster(SimTime),
    /// Nothing, so the next line is due.
    Nothing,
    /// The end of `run 10s`.
    Time(SimTime),
    /// The predicate of the `run until …` at index `line`.
    Predicate { line: usize, expression: Arc<Expression>, moments: Arc<[SimTime]>, deadline: SimTime },
    /// A tool to exit.
    Tool(HostId),
    /// The end of a roll, or of `settle`.
    Roll,
}

/// The longest that a script waits for its cluster to come up.
const BOOT_TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// A command scheduled with `at`.
#[derive(Clone, Debug)]
struct Scheduled {
    line: Arc<Line>,
    origin: Origin,
}

/// A tool that hasn't exited yet, or a `docker stop` whose node hasn't.
#[derive(Clone, Debug)]
struct RunningTool {
    host: HostId,
    source: CommandSource,
    job: Job,
}

/// Identifies the command that is being executed.
#[derive(Clone, Debug)]
struct CommandSource {
    origin: Origin,
    at: Position,
    command: CommandLine,
    /// The index of the script line, used to check whether an `expect error` follows it.
    line: Option<usize>,
}

/// An independent sequence of commands. `expect output` and `expect error` refer to the previous command in the same
/// sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum CommandSequence {
    Script,
    At,
    Typed,
}

/// The results of a sequence's previous commands.
#[derive(Clone, Debug, Default)]
struct PreviousResults {
    /// The last tool's output.
    tool: Option<ToolOutput>,
    /// The last command's error, if it failed.
    failure: Option<String>,
}

/// A runner's next action.
enum Next {
    Line,
    World(SimTime),
    Due(SimTime),
    Nothing,
}

/// What happened in a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// The script acted. It may have added pending events, but none were processed.
    Acted,
    /// The simulation processed one pending event.
    Stepped,
    /// Nothing else is due before the limit, and the clock has advanced to it.
    Rests,
}

impl Script {
    /// Creates a runner at the start of the script, in a new simulation with this seed.
    pub fn into_runner(self, seed: u64) -> Runner {
        let world = World::new(self.spec.clone(), seed);
        Runner::with_world(self, world)
    }
}

impl Runner {
    /// Creates a runner at the start of `script`. `world` must have been built from the script's spec.
    pub(crate) fn with_world(script: Script, world: World) -> Self {
        // A lone ZooKeeper server with no brokers is up before any event occurs.
        let wait = if world.next_at().is_none() { Wait::Nothing } else { Wait::Cluster(SimTime::ZERO + BOOT_TIMEOUT) };
        Self {
            is_tutorial: script.lines.iter().any(|line| line.kind.is_from_tutorial()),
            terminals_are_behind: false,
            script: Arc::new(script),
            released_script: Arc::default(),
            world,
            next_line: 0,
            wait,
            scheduled: OrdMap::new(),
            next_scheduled: 0,
            tools: Vector::new(),
            foreground: None,
            overrides: Vector::new(),
            outputs: Vector::new(),
            previous_results: OrdMap::new(),
            met: 0,
            failed: 0,
            typed_count: 0,
            stopped: None,
            chosen: Vector::new(),
            pinned_choices: OrdMap::new(),
            breakpoints: Breakpoints::default(),
            rolling: None,
        }
    }

    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns the `World` mutably, for draining its trace or connecting external clients.
    pub fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }

    pub(crate) fn parsed_script(&self) -> &Script {
        &self.script
    }

    /// Returns the index of the script line that is next or waiting.
    pub fn next_line(&self) -> usize {
        self.next_line
    }

    /// Returns the output of every command so far, in order.
    pub fn outputs(&self) -> &Vector<Output> {
        &self.outputs
    }

    /// Returns the error that stopped the script, if any.
    pub fn stopped(&self) -> Option<&Error> {
        self.stopped.as_ref().map(|stopped| &stopped.error)
    }

    /// Returns `true` if the script has stopped, or if all of its lines, scheduled commands, and tools have finished.
    pub fn is_done(&self) -> bool {
        let is_busy = !self.scheduled.is_empty() || !self.tools.is_empty() || self.rolling.is_some();
        self.stopped.is_some() || (self.all_lines_ran() && !is_busy)
    }

    /// Returns `true` if no more script lines will run. Commands scheduled with `at` may still be pending.
    pub fn lines_are_over(&self) -> bool {
        self.stopped.is_some() || self.all_lines_ran()
    }

    fn all_lines_ran(&self) -> bool {
        matches!(self.wait, Wait::Nothing) && !self.has_more_lines()
    }

    /// A tutorial ends by stopping its consumers, which counts as a line.
    fn has_more_lines(&self) -> bool {
        self.next_line < self.script.lines.len() || self.has_other_terminals()
    }

    /// Skips the remaining script lines. Commands scheduled with `at` still run.
    pub fn end_lines(&mut self) {
        self.rolling.take_if(|_| matches!(self.wait, Wait::Roll));
        self.next_line = self.script.lines.len();
        self.wait = Wait::Nothing;
    }

    /// Skips the script's remaining lines, and the commands that it scheduled with `at`.
    fn cancel_script(&mut self) {
        self.end_lines();
        let is_scripted = |command: &Scheduled| !matches!(command.origin, Origin::Typed(_));
        let keys: Vec<_> =
            self.scheduled.iter().filter(|(_, command)| is_scripted(command)).map(|(key, _)| *key).collect();
        for key in keys {
            self.scheduled.remove(&key);
        }
    }

    /// Summarizes the run so far.
    pub fn summary(&self) -> Summary {
        Summary {
            seed: self.world.seed(),
            time: self.world.now(),
            messages: self.world.message_count(),
            met: self.met,
            failed: self.failed,
            laws_broken: self
                .world
                .guarantees()
                .into_iter()
                .filter(|guarantee| guarantee.breach.is_some())
                .map(|guarantee| guarantee.name)
                .collect(),
            trace_hash: self.world.trace_hash(),
        }
    }

    /// Runs everything that is due at or before `limit`, then advances the clock to `limit`.
    pub fn advance_to(&mut self, limit: SimTime) {
        while self.turn(limit) != Turn::Rests {}
    }

    /// Takes turns until the script is done.
    pub fn finish(&mut self) {
        while !self.is_done() {
            self.turn(SimTime(u64::MAX));
        }
    }

    /// Takes one turn, if one is due at or before `limit`.
    pub fn turn(&mut self, limit: SimTime) -> Turn {
        let turn = match self.next() {
            Next::Line => {
                self.run_line();
                Turn::Acted
            }
            Next::World(at) if at <= limit => {
                let stepped = self.world.step();
                assert!(stepped, "expected a pending event at {at}");
                self.check_progress();
                Turn::Stepped
            }
            Next::Due(at) if at <= limit => {
                self.move_clock(at);
                self.run_due(at);
                Turn::Acted
            }
            _ => {
                self.move_clock(limit);
                // How often a run rests depends on its caller, so this must not check the limit.
                return Turn::Rests;
            }
        };
        self.enforce_memory_limit();
        turn
    }

    /// Runs everything that is due now, without processing any simulation events.
    pub fn settle(&mut self) {
        self.settle_until(self.world.now());
    }

    /// Runs everything that is due at or before `limit`, stopping at the next simulation event.
    pub fn settle_until(&mut self, limit: SimTime) {
        loop {
            match self.next() {
                Next::Line => {}
                Next::Due(at) if at <= limit => {}
                _ => return,
            }
            self.turn(limit);
        }
    }

    /// Returns `true` if neither the simulation nor the script has anything left to do.
    pub fn is_idle(&self) -> bool {
        matches!(self.next(), Next::Nothing)
    }

    /// Returns the time of the next simulation event or script action, if there is one.
    pub fn next_at(&self) -> Option<SimTime> {
        match self.next() {
            Next::Line => Some(self.world.now()),
            Next::World(at) | Next::Due(at) => Some(at),
            Next::Nothing => None,
        }
    }

    /// Advances the clock to `time`.
    ///
    /// # Errors
    /// Fails, leaving the clock unchanged, if a simulation event is due earlier or `time` is in the past.
    pub fn rest_at(&mut self, time: SimTime) -> Result<(), SimTime> {
        let now = self.world.now();
        match self.next() {
            Next::World(at) if at < time => Err(at),
            _ if now > time => Err(now),
            _ => {
                self.move_clock(time);
                Ok(())
            }
        }
    }

    fn move_clock(&mut self, to: SimTime) {
        if to > self.world.now() {
            self.world.advance_clock(to);
        }
    }

    fn next(&self) -> Next {
        if self.stopped.is_none() && matches!(self.wait, Wait::Nothing) && self.has_more_lines() {
            return Next::Line;
        }
        match (self.world.next_at(), self.next_due()) {
            (Some(event), Some(due)) if due < event => Next::Due(due),
            (Some(event), _) => Next::World(event),
            (None, Some(due)) => Next::Due(due),
            (None, None) => Next::Nothing,
        }
    }

    /// Returns the next time at which the script or a tool acts without waiting for an event.
    fn next_due(&self) -> Option<SimTime> {
        let now = self.world.now();
        let waiting = match &self.wait {
            Wait::Time(time) | Wait::Cluster(time) => Some(*time),
            Wait::Predicate { moments, deadline, .. } => {
                moments.iter().copied().filter(|time| *time > now).chain([*deadline]).min()
            }
            Wait::Nothing | Wait::Tool(_) | Wait::Roll => None,
        };
        let scheduled = self.scheduled.get_min().map(|((time, _), _)| *time);
        let next_kill = self.tools.iter().filter_map(|tool| Some(tool.job.shutdown.as_ref()?.deadline)).min();
        let next_roll_step = self.rolling.as_ref().and_then(|it| it.until);
        let due = [waiting, scheduled, next_kill, next_roll_step].into_iter().flatten().min();
        // Anything overdue is due now.
        due.map(|time| time.max(now))
    }
}

//! A session: one interactive run of the simulation. The page's worker owns one.
//!
//! The source of truth is the script, the seed, the log of typed commands, and the input from external clients, each
//! with its position in the history. A save stores these along with periodic trace hashes, and loading replays the
//! history and compares the hashes. If a different engine version diverges, the inputs are replayed at their original
//! times, and [`Difference`] describes what changed.

mod checkpoints;
mod difference;
mod engine;
mod external;
mod failure;
mod legacy_formats;
pub mod limits;
mod link;
mod load;
mod programs;
mod rebalance_comparison;
mod response_tracker;
mod run_input;
mod save;
mod time_travel;
mod tree;

pub use difference::Difference;
pub use engine::engine;
pub use external::{External, ExternalInput};
pub use failure::{explain_failure, failure_message};
pub use link::{LinkError, MAX_LINK_LEN, link_in, link_of, packed, part_of, save_of_link, unpacked};
pub use load::{LoadError, Loading, SessionLoader};
pub use rebalance_comparison::{
    ConsumerInterval, MemberChange, Observation, PartitionOutcome, Rebalancing, Trial, TrialResult, observe_group,
};
pub use save::{FORMAT_VERSION, SaveSummary, describe, is_save, retitled};
pub use time_travel::SnapshotLadder;
pub use tree::{Branch, ChangedSetting, Fork, Tree};

use crate::base::{SimDuration, SimTime, Vector};
use crate::script::{
    self, CommandResult, Expression, NodeChoice, Origin, Output, ReadOffsets, Reply, Runner, Script, Statement,
    Summary, Turn, TypedLine,
};
use crate::sim::{TraceEvent, World};
use crate::tools::Invocation;
use checkpoints::Checkpoints;
use programs::Programs;
use response_tracker::ResponseTracker;
use run_input::RunInput;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One run: the script, the commands typed since, and the simulation. Cloning it takes a snapshot.
#[derive(Clone, Debug)]
pub struct Session {
    title: Option<String>,
    source: Arc<str>,
    pub(crate) runner: Runner,
    log: Vector<TypedCommand>,
    /// The parsed form of each command in `log`, or `None` if it was rejected.
    parsed_log: Vector<Option<TypedLine>>,
    /// Input from external clients, or `None` if it isn't being recorded.
    external_inputs: Option<Vector<ExternalInput>>,
    responses: ResponseTracker,
    checkpoints: Checkpoints,
    /// Inputs still to be replayed from the run that this session is following.
    pending_inputs: Vector<RunInput>,
    /// How the history differs from the save it was loaded from, if at all.
    difference: Option<Arc<Difference>>,
    programs: Programs,
}

/// A typed command and its position in the history. The position needs both the time and the step count, because
/// several steps can share a timestamp and a command can come between them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TypedCommand {
    pub at: SimTime,
    /// The number of simulation steps taken before the command.
    pub steps: u64,
    pub line: String,
    /// The number of script lines completed before the command.
    pub script: u32,
    /// The error message, if the command was rejected.
    pub refused: Option<String>,
}

/// Returns whether a `roll` is in progress. A typed `roll` returns immediately, and continues as time advances.
pub fn is_rolling(session: &Session) -> bool {
    session.runner.is_rolling()
}

/// Changes a session's future random choices. It can't be replayed after that, so use a throwaway clone.
pub fn reseed(session: &mut Session, salt: u64) {
    session.stop_following();
    session.runner.world_mut().reseed(salt);
}

type AfterTurn<'a> = &'a mut dyn FnMut(&mut Session) -> Result<(), String>;

impl Session {
    /// Creates a session in which no script lines have run yet.
    ///
    /// # Errors
    /// Fails if the script doesn't parse.
    pub fn start(script: &str, seed: u64) -> Result<Self, script::Error> {
        let parsed = Script::parse(script)?;
        Ok(Self {
            title: parsed.title.clone(),
            source: script.into(),
            runner: parsed.into_runner(seed),
            log: Vector::new(),
            parsed_log: Vector::new(),
            external_inputs: Some(Vector::new()),
            responses: ResponseTracker::default(),
            checkpoints: Checkpoints::default(),
            pending_inputs: Vector::new(),
            difference: None,
            programs: Programs::default(),
        })
    }

    /// Returns the script's first heading, or the title set by [`Session::rename`].
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    pub fn rename(&mut self, title: Option<String>) {
        self.title = title;
    }

    /// Returns the script's text.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Returns the index of the script line that is waiting or will run next.
    pub fn next_line(&self) -> usize {
        self.runner.next_line()
    }

    /// Returns the error that stopped the script, if any. The simulation can still continue, unless it reached its
    /// memory limit.
    pub fn stopped(&self) -> Option<&script::Error> {
        self.runner.stopped()
    }

    /// Returns whether the script has finished or stopped. Commands scheduled with `at` may still be pending.
    pub fn lines_are_over(&self) -> bool {
        self.runner.lines_are_over()
    }

    /// Returns the time of the next simulation or script event, if there is one.
    pub fn next_at(&self) -> Option<SimTime> {
        self.runner.next_at()
    }

    /// Returns whether the script is done. The simulation itself can run indefinitely.
    pub fn is_done(&self) -> bool {
        self.runner.is_done()
    }

    pub fn seed(&self) -> u64 {
        self.world().seed()
    }

    pub fn world(&self) -> &World {
        self.runner.world()
    }

    /// Returns the output of all commands so far, in order.
    pub fn outputs(&self) -> &Vector<Output> {
        self.runner.outputs()
    }

    /// Returns the output so far of each running tool, with the command that started it.
    pub fn printing(&self) -> impl Iterator<Item = (script::Origin, &script::ToolOutput)> {
        self.runner.running_tools().filter_map(|(origin, host)| Some((origin, self.world().tool_printed(host)?)))
    }

    /// Returns the tool that a command is waiting for.
    pub fn running(&self, origin: Origin) -> Option<&Invocation> {
        self.runner.running(origin)
    }

    /// Returns whether a command hasn't finished yet.
    pub fn is_waiting(&self, origin: Origin) -> bool {
        self.runner.is_waiting(origin)
    }

    /// Returns whether typed text currently goes to the standard input of the tool that a command is waiting for.
    pub fn reads_input(&self, origin: Origin) -> bool {
        self.runner.reads_input(origin)
    }

    /// Returns the `fg` name of the tool that a command is waiting for, if typed input might go to a different tool.
    pub fn background_tool_name(&self, origin: Origin) -> Option<&str> {
        self.runner.background_tool_name(origin)
    }

    /// Returns the stdout and stderr that a running command has printed since `seen`.
    pub fn printed_since(&self, origin: Origin, seen: ReadOffsets) -> Option<(String, String)> {
        self.runner.printed_since(origin, seen)
    }

    /// Returns the commands typed so far.
    pub fn log(&self) -> &Vector<TypedCommand> {
        &self.log
    }

    /// Returns the nodes selected by expressions in commands, such as `leader(orders-0)` in `crash leader(orders-0)`.
    pub fn chosen(&self) -> &Vector<NodeChoice> {
        self.runner.chosen()
    }

    /// Returns how the history differs from the save, if the session was loaded and has diverged.
    pub fn difference(&self) -> Option<&Difference> {
        self.difference.as_deref()
    }

    pub fn summary(&self) -> Summary {
        self.runner.summary()
    }

    /// Takes the trace events since the last call.
    pub fn take_trace(&mut self) -> Vec<TraceEvent> {
        self.runner.world_mut().take_trace()
    }

    /// Runs everything due at or before `t`, then sets the clock to `t`. Does nothing if `t` is in the past.
    pub fn advance_to(&mut self, t: SimTime) {
        while !self.advance_within(t, u64::MAX) {}
    }

    /// Advances toward `t` for at most `turns` turns, so that a worker stays responsive. Returns `true` on reaching
    /// `t`. Only then is the session at rest, which commands require.
    pub fn advance_within(&mut self, t: SimTime, turns: u64) -> bool {
        for _ in 0..turns {
            if self.turn(t) == Turn::Rests {
                return true;
            }
        }
        self.runner.settle();
        false
    }

    /// Runs the script in simulated time for at most `turns` turns. Returns whether its lines are finished.
    pub fn run_lines(&mut self, turns: u64) -> bool {
        for _ in 0..turns {
            if self.lines_are_over() {
                return true;
            }
            self.turn(SimTime(u64::MAX));
        }
        self.lines_are_over()
    }

    /// Advances by one simulation event, running any script lines due by then. Returns `false` if no events are left.
    pub fn step(&mut self) -> bool {
        while !self.runner.is_idle() || self.is_following() {
            if self.turn(SimTime(u64::MAX)) == Turn::Stepped {
                self.runner.settle();
                return true;
            }
        }
        false
    }

    /// Skips the rest of the script. Use it only on a throwaway clone that the user is exploring.
    pub fn end_script(&mut self) {
        self.stop_following();
        self.runner.end_lines();
    }

    /// Runs a typed command.
    ///
    /// `run 10s` and `run until …` advance time immediately. Every other command is recorded in the log. A Kafka tool
    /// finishes later, and its output then appears in [`Session::outputs`] with the command's origin.
    ///
    /// If the session is following another one ([`Session::follow`]), it diverges here.
    ///
    /// # Errors
    /// Fails if the command is invalid or rejected. The simulation is left unchanged. Also fails once the simulation
    /// has reached its memory limit.
    pub fn command(&mut self, text: &str) -> Result<Reply, script::Error> {
        self.run_typed(&TypedLine::parse(text)?)
    }

    /// Runs a typed command, and calls `after_turn` after each turn of a `run`. An error from it ends the `run`.
    fn command_with(&mut self, typed: &TypedLine, after_turn: AfterTurn<'_>) -> Result<Reply, script::Error> {
        let line = &typed.line;
        let failed = |message: String| script::Error::new(line.at, message);
        let reply = match &line.kind {
            Statement::Run(duration) => {
                let end = self.world().now() + *duration;
                while self.turn(end) != Turn::Rests {
                    after_turn(self).map_err(failed)?;
                }
                Reply::Done
            }
            Statement::RunUntil { predicate, within } => {
                self.run_until(predicate, *within, after_turn).map_err(failed)?
            }
            _ => {
                self.stop_following();
                self.runner.settle();
                return self.type_line(typed);
            }
        };
        self.runner.memory_limit_error().map_or(Ok(reply), |error| Err(failed(error.message.clone())))
    }

    /// Runs a command and records it in the log.
    fn type_line(&mut self, typed: &TypedLine) -> Result<Reply, script::Error> {
        let (at, steps, script) = (self.world().now(), self.world().steps(), self.runner.lines_done() as u32);
        let reply = self.runner.run_typed(&typed.line);
        let rejection = reply.as_ref().err().map(|error| error.message.clone());
        self.log.push_back(TypedCommand { at, steps, line: typed.source.to_string(), script, refused: rejection });
        self.parsed_log.push_back(reply.is_ok().then(|| typed.clone()));
        reply
    }

    fn run_until(
        &mut self,
        predicate: &Expression,
        within: SimDuration,
        after_turn: AfterTurn<'_>,
    ) -> Result<Reply, String> {
        let start = self.world().now();
        let limit = start + within;
        while !predicate.holds(self.world()) {
            // A comparison with `time()` can become true between two events.
            let now = self.world().now();
            let stop = predicate.moments().into_iter().filter(|at| *at > now).chain([limit]).min().unwrap_or(limit);
            if self.turn(stop.min(limit)) == Turn::Rests && stop >= limit {
                break;
            }
            after_turn(self)?;
        }
        self.runner.settle();
        Ok(match predicate.holds(self.world()) {
            true => Reply::Said(CommandResult::Met),
            false => Reply::Said(CommandResult::Failed(predicate.why_not(self.world()))),
        })
    }

    /// Returns the text of the command whose expression selected a node.
    fn command_of(&self, choice: &NodeChoice) -> String {
        let typed = choice.typed.and_then(|index| self.log.get(index as usize)).map(|typed| typed.line.as_str());
        let text = typed.or_else(|| self.source.lines().nth(choice.line.saturating_sub(1) as usize));
        text.unwrap_or_default().trim().to_owned()
    }

    fn turn(&mut self, limit: SimTime) -> Turn {
        let Some((steps, at)) = self.pending_inputs.front().map(RunInput::position) else {
            return if self.run_program(limit) { Turn::Acted } else { self.runner_turn(limit) };
        };
        if self.world().steps() < steps || at > limit {
            let turn = self.runner_turn(limit.min(at));
            assert!(turn != Turn::Rests || at > limit, "the input recorded at step {steps}, time {at}, is reachable");
            return turn;
        }
        let input = self.pending_inputs.pop_front().expect("the queue is not empty");
        input.advance_session(self);
        input.apply(self).expect("a broker that was connected to in the original run exists");
        Turn::Acted
    }

    fn runner_turn(&mut self, limit: SimTime) -> Turn {
        let turn = self.runner.turn(limit);
        if turn == Turn::Stepped {
            self.checkpoints.take_if_due(self.runner.world());
        }
        turn
    }
}

/// The methods of [`Session`] that other crates need, but that aren't released.
pub trait SessionExt {
    fn parsed_script(&self) -> &Script;

    /// Like [`Session::command`], for a command that's already parsed.
    fn run_typed(&mut self, typed: &TypedLine) -> Result<Reply, script::Error>;

    /// Returns the parsed form of the `nth` command in the log, unless it was rejected.
    fn typed_line(&self, nth: usize) -> Option<&TypedLine>;

    /// Returns the accepted commands in the log, starting at index `from`, each with its time.
    fn accepted_commands(&self, from: usize) -> impl Iterator<Item = (SimTime, &TypedLine)>;
}

impl SessionExt for Session {
    fn parsed_script(&self) -> &Script {
        self.runner.parsed_script()
    }

    fn run_typed(&mut self, typed: &TypedLine) -> Result<Reply, script::Error> {
        self.command_with(typed, &mut |_| Ok(()))
    }

    fn typed_line(&self, nth: usize) -> Option<&TypedLine> {
        self.parsed_log.get(nth)?.as_ref()
    }

    fn accepted_commands(&self, from: usize) -> impl Iterator<Item = (SimTime, &TypedLine)> {
        (from..self.log.len()).filter_map(|nth| Some((self.log[nth].at, self.typed_line(nth)?)))
    }
}

//! The session as the worker runs it. Each turn becomes a frame, and output is routed back to the typed command that
//! caused it.

use crate::base::{SimDuration, SimTime, SortedMap};
use crate::programs::run_turn;
use crate::script;
use crate::script::{BreakCommand, Breakpoints, CommandResult, Origin, Output, Reply, TypedLine};
use crate::session::Session;
use crate::session::limits::MAX_OPENING_EVENTS;
use terrarium_import::import::describe::risk::is_outage_script;
use terrarium_model::link::{CommandRejection, Opened};
use terrarium_model::playback::{Goal, Position, SeekResult, StageFrame, ToolOutputUpdate, Undoable};
use terrarium_model::scenarios::BuiltIn;
use terrarium_model::timeline::TimelineDelta;
use terrarium_watch::branches::{Branches, BranchesExt, BranchesLoader};
use terrarium_watch::detour;
use terrarium_watch::history::{HistoryAnalyzer, Watch, WatchExt, watch_within};
use terrarium_watch::narrate::confirm;

/// A session and its observers.
pub(super) struct Run {
    pub(super) branches: Branches,
    /// Breakpoints apply to every branch until the page is closed. They are never saved.
    pub(super) breakpoints: Breakpoints,
    seen_outputs: usize,
    pending_commands: SortedMap<Origin, u32>,
    /// Like `pending_commands`, but for the other branches, where the same origin is a different command.
    other_branch_commands: SortedMap<u32, SortedMap<Origin, u32>>,
    /// How many bytes of each running tool's stdout and stderr have been sent to the page.
    sent_bytes: SortedMap<Origin, [usize; 2]>,
}

pub(super) enum CommandOutcome {
    /// It finished with this output.
    Output(String),
    /// A tool is still waiting for a response.
    Pending,
}

impl Run {
    /// Starts a session and runs its script to the end, so that the user arrives after it has finished.
    pub(super) fn start(script: &str, seed: u64) -> Result<Self, script::Error> {
        Ok(Self::from_watch(watch_within(Session::start(script, seed)?, MAX_OPENING_EVENTS)?))
    }

    /// Wraps an existing session and its history.
    pub(super) fn from_watch(watched: (Watch, TimelineDelta)) -> Self {
        Self::from_branches(Branches::new(watched))
    }

    fn from_branches(mut branches: Branches) -> Self {
        branches.open_mut().watch.set_runtime(run_turn);
        let seen_outputs = branches.open().watch.session().outputs().len();
        Self {
            branches,
            breakpoints: Breakpoints::default(),
            seen_outputs,
            pending_commands: SortedMap::new(),
            other_branch_commands: SortedMap::new(),
            sent_bytes: SortedMap::new(),
        }
    }

    /// Returns the open branch.
    pub(super) fn watch(&self) -> &Watch {
        &self.branches.open().watch
    }

    fn watch_mut(&mut self) -> &mut Watch {
        &mut self.branches.open_mut().watch
    }

    /// Returns what the page needs to show the session.
    pub(super) fn opened(&self, is_paused: bool) -> Opened {
        let session = self.watch().session();
        Opened {
            title: session.title().map(str::to_owned),
            scene: self.watch().stage_scene().clone(),
            recent: self.watch().recent_frame(),
            history: self.branches.open().chronicle.whole(),
            position: self.position(),
            hop: self.typical_hop(),
            seed: session.seed(),
            is_paused,
            tour: self.watch().tour().cloned(),
        }
    }

    /// Returns the current position in the history.
    pub(super) fn position(&self) -> Position {
        self.watch().position()
    }

    /// Returns the end of the history, if that's later than the current position.
    pub(super) fn history_end(&self) -> Option<Position> {
        self.watch().tip()
    }

    /// Starts analyzing the history up to the current position.
    pub(super) fn start_analysis(&self) -> HistoryAnalyzer {
        self.watch().history_analyzer()
    }

    /// Returns what can be undone and redone.
    pub(super) fn undoable(&self) -> Undoable {
        self.branches.undoable()
    }

    fn typical_hop(&self) -> SimDuration {
        self.watch().session().world().spec().network.typical_hop()
    }

    /// Returns the session at the end of its history.
    pub(super) fn full_session(&self) -> &Session {
        self.watch().full_session()
    }

    /// Returns the trace hash at the end of the history, the current time, and the whole session as a save.
    pub(super) fn to_save(&self) -> (u64, u64, Vec<u8>) {
        let (session, at) = (self.watch().full_session(), self.position().at);
        (session.world().trace_hash(), at.0, self.branches.to_save())
    }

    /// Returns `true` if the session is worth keeping, because it's more than an unmodified built-in scenario.
    pub(super) fn is_worth_keeping(&self) -> bool {
        let session = self.watch().full_session();
        let built_in = BuiltIn::of(session.source()).filter(|scenario| session.title() == Some(scenario.title));
        built_in.is_none() || !session.log().is_empty() || self.branches.all().len() > 1
    }

    /// Returns when the action starts, if the session is an imported outage, or a built-in scenario that has any.
    pub(super) fn action_start(&self) -> Option<SimTime> {
        let source = self.watch().full_session().source();
        let is_story = BuiltIn::of(source).is_some_and(|scenario| scenario.is_story)
            || is_outage_script(source)
            || terrarium_errors::is_scenario(source);
        is_story.then(|| self.watch().tour())?.map(|tour| tour.start)
    }

    /// Returns the first problem in the script's `#:` lines, and how many others there are.
    pub(super) fn tour_problem(&self) -> Option<String> {
        let (first, others) = self.watch().tour_problems().split_first()?;
        let more = if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
        Some(format!("{}: {}{more}", first.line, first.message))
    }

    /// Seeks, and doesn't return until the goal is reached.
    pub(super) fn seek_blocking(&mut self, goal: Goal) {
        if self.seek(goal) {
            self.continue_seek(goal, u64::MAX);
        }
    }

    /// Describes how the history differs from the saved one, if an earlier version or a larger machine saved it.
    pub(super) fn difference(&self) -> Option<String> {
        let session =
            self.branches.all().iter().map(|track| track.watch.full_session()).find(|it| it.difference().is_some())?;
        match crate::session::limits::memory_limit_error(session) {
            Some(error) => {
                Some(format!("Only part of this session fits in the browser: {}.", error.message.trim_end_matches('.')))
            }
            None => session.difference().map(ToString::to_string),
        }
    }

    pub(super) fn title(&self) -> String {
        self.watch().session().title().unwrap_or("session").to_owned()
    }

    pub(super) fn rename(&mut self, title: &str) {
        self.watch_mut().rename(title);
    }

    /// Marks the point from which the simulation runs ahead of the playhead.
    pub(super) fn start_lookahead(&mut self) {
        self.watch_mut().start_batch();
    }

    /// Advances toward `to`. Returns `false` once it has arrived.
    pub(super) fn advance(&mut self, to: SimTime, is_skipping: bool, frames: &mut Vec<StageFrame>) -> bool {
        let (watch, breakpoints) = (&mut self.branches.open_mut().watch, &mut self.breakpoints);
        let (frame, has_arrived) = if is_skipping { watch.skip(to, breakpoints) } else { watch.play(to, breakpoints) };
        self.record_frame(frame, frames);
        !has_arrived
    }

    /// Sets, lists, or removes breakpoints, and returns the command's output.
    pub(super) fn change_breakpoints(&mut self, command: &BreakCommand) -> Result<String, CommandRejection> {
        let result = self.breakpoints.command(command, self.branches.open().watch.session().world());
        result.map_err(|message| CommandRejection { message, column: None })
    }

    /// Advances the simulation by one step.
    pub(super) fn step(&mut self, frames: &mut Vec<StageFrame>) {
        let frame = self.watch_mut().step_frame();
        self.breakpoints.reset(self.branches.open().watch.session().world());
        self.record_frame(frame, frames);
    }

    /// Adds a frame to the timeline log, and attaches any tool output to it, so that the output doesn't appear before the
    /// playhead gets there.
    fn record_frame(&mut self, frame: Option<StageFrame>, frames: &mut Vec<StageFrame>) {
        if let Some(mut frame) = frame {
            frame.base.said = self.take_new_output();
            self.branches.open_mut().chronicle.apply(frame.base.chapter.clone());
            frames.push(frame);
        }
    }

    /// Starts a seek. Returns `false` if the goal doesn't exist.
    pub(super) fn seek(&mut self, goal: Goal) -> bool {
        self.branches.seek(goal)
    }

    /// Continues a seek for at most `turns` turns. Returns the result once the goal is reached.
    pub(super) fn continue_seek(&mut self, goal: Goal, turns: u64) -> Option<SeekResult> {
        let previous_branch = self.branches.open().branch.id;
        let result = self.branches.poll_seek(goal, turns)?;
        self.watch_mut().set_runtime(run_turn);
        self.breakpoints.reset(self.branches.open().watch.session().world());
        self.other_branch_commands.insert(previous_branch, std::mem::take(&mut self.pending_commands));
        self.pending_commands = self.other_branch_commands.remove(&self.branches.open().branch.id).unwrap_or_default();
        // Anything that tools printed during the seek has been sent before.
        self.seen_outputs = self.watch().session().outputs().len();
        let printing = self.watch().session().printing();
        self.sent_bytes =
            printing.map(|(origin, output)| (origin, [output.stdout.len(), output.stderr.len()])).collect();
        Some(result)
    }

    /// Runs a typed command, which the page identifies by `id`. In the past, that's only allowed with `starts_branch`, and then
    /// the result includes how many events the new branch shares with its parent.
    pub(super) fn command(
        &mut self,
        id: u32,
        typed: &TypedLine,
        starts_branch: bool,
        frames: &mut Vec<StageFrame>,
    ) -> Result<(CommandOutcome, Option<u64>), CommandRejection> {
        let previous_branch = self.branches.open().branch.id;
        let (reply, frame, shared_events) = self.branches.run_typed(typed, starts_branch).map_err(rejection)?;
        if shared_events.is_some() {
            self.other_branch_commands.insert(previous_branch, self.pending_commands.clone());
        }
        self.record_frame(frame, frames);
        let outcome = match reply {
            Reply::Done => {
                CommandOutcome::Output(confirm(typed.statement(), self.watch().session()).unwrap_or_default())
            }
            Reply::Said(result) => CommandOutcome::Output(format_result(&result)?),
            Reply::Waits(origin) => {
                self.pending_commands.insert(origin, id);
                CommandOutcome::Pending
            }
        };
        Ok((outcome, shared_events))
    }

    /// Keeps a detour's script from running in the branch that a command has just started.
    pub(super) fn cancel_script_again(&mut self, frames: &mut Vec<StageFrame>) {
        for frame in detour::cancel_script_again(&mut self.branches) {
            self.record_frame(Some(frame), frames);
        }
    }

    /// Returns what typed tool commands have printed since the last call, with their IDs. Output from a recomputed
    /// period is sent again, because the worker can't know whether the user saw it the first time.
    fn take_new_output(&mut self) -> Vec<(u32, ToolOutputUpdate)> {
        let session = self.branches.open().watch.session();
        let outputs = session.outputs();
        let to_update = |output: &Output| {
            let result = format_result(&output.said).map_err(|rejection| rejection.message);
            Some((*self.pending_commands.get(&output.origin)?, ToolOutputUpdate::All(result)))
        };
        let mut updates: Vec<(u32, ToolOutputUpdate)> =
            outputs.iter().skip(self.seen_outputs).filter_map(to_update).collect();
        self.seen_outputs = outputs.len();
        for (origin, output) in session.printing() {
            let Some(id) = self.pending_commands.get(&origin) else { continue };
            let sent = self.sent_bytes.entry(origin).or_default();
            let text =
                [output.stdout.get(sent[0]..), output.stderr.get(sent[1]..)].map(Option::unwrap_or_default).concat();
            if !text.is_empty() {
                updates.push((*id, ToolOutputUpdate::More((sent[0] + sent[1]) as u64, text)));
                *sent = [output.stdout.len(), output.stderr.len()];
            }
        }
        updates
    }

    pub(super) fn script_error(&self) -> Option<String> {
        self.watch().session().stopped().map(|error| format!("{}: {}", error.line, error.message))
    }
}

pub(super) fn rejection(error: script::Error) -> CommandRejection {
    CommandRejection { message: error.message, column: Some(error.column) }
}

/// Formats a command's result for the terminal.
pub(super) fn format_result(result: &CommandResult) -> Result<String, CommandRejection> {
    match result {
        // Exit code 130 means that the user pressed Ctrl+C.
        CommandResult::Tool(tool) if matches!(tool.exit, 0 | 130) => Ok(tool.combined_output()),
        CommandResult::Tool(tool) => {
            Err(CommandRejection { message: tool.combined_output().trim_end().to_owned(), column: None })
        }
        CommandResult::Value(value) => Ok(value.rounded()),
        CommandResult::Status(text) => Ok(text.clone()),
        CommandResult::Met => Ok("as expected".into()),
        CommandResult::Failed(text) | CommandResult::Refused(text) => {
            Err(CommandRejection { message: text.clone(), column: None })
        }
    }
}

/// A saved session that is being replayed.
pub(super) struct RunLoader(BranchesLoader);

pub(super) enum LoadProgress {
    /// The fraction that is done, in thousandths.
    Partial(u16),
    Done(Box<Run>),
}

impl RunLoader {
    /// Starts replaying a save.
    pub(super) fn new(save: &[u8]) -> Result<Self, String> {
        BranchesLoader::new(save).map(Self).map_err(|error| error.to_string())
    }

    /// Replays for at most `turns` turns.
    pub(super) fn advance(&mut self, turns: u64) -> Result<LoadProgress, String> {
        Ok(match self.0.advance(turns).map_err(|error| error.to_string())? {
            None => LoadProgress::Partial(self.0.permille()),
            Some(branches) => LoadProgress::Done(Box::new(Run::from_branches(branches))),
        })
    }
}

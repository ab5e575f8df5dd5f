//! Plays a challenge's moves on the stage, one command at a time, and judges the attempt as it goes.
//!
//! Time pauses at the end of every wait, and the next command runs only after the goals were checked there. Within
//! a wait, they're checked at fixed moments, even if playback skips those. That makes a sequence of moves end the same
//! way as in `lesson check`, however fast the learner clicks and however slow the device is.

use crate::base::{SimDuration, SimTime};
use crate::session::Session;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use terrarium_model::lesson::{Attempt, ResolvedLesson, sample_times, verdict_time};
use terrarium_model::terminal::CommandKind;

/// For this many milliseconds, a wait slows down to show what happens in it. Then it rushes to its end.
const RUSH_AFTER_MS: f64 = 3_500.0;

/// How long the rest of a wait takes then, and how long a repeated wait takes in all.
const RUSH_MS: f64 = 1_000.0;
const REPEAT_MS: f64 = 150.0;

/// In the queue, this comes before each move's commands.
const MOVE_START: &str = "# move";

/// The lookahead checks the goals at other moments than a wait does, so its wait is this much longer.
const VERDICT_MARGIN: SimDuration = SimDuration::from_secs(2);

/// What the current command is waiting for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Waiting {
    #[default]
    Nothing,
    /// The command's result.
    Result,
    /// The worker's report of when a `run until` will finish.
    End,
    /// The worker's report of whether waiting would solve the challenge.
    Lookahead,
    /// A moment.
    Time(SimTime),
}

/// A moment of an attempt. Playing to each one and running its command repeats the attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LogEntry {
    at: SimTime,
    /// `None` where a wait starts or ends.
    command: Option<String>,
    /// Whether **Undo** returns to this entry.
    #[serde(default)]
    starts_move: bool,
}

impl LogEntry {
    fn moment(at: SimTime) -> Self {
        Self { at, command: None, starts_move: false }
    }

    fn move_start(at: SimTime) -> Self {
        Self { starts_move: true, ..Self::moment(at) }
    }
}

/// An attempt at a challenge, and the commands that have yet to run.
#[derive(Default)]
pub(super) struct Moves {
    /// One for each of the lesson's tasks.
    pub(super) attempts: Vec<Attempt>,
    lines: VecDeque<String>,
    waiting: Waiting,
    /// The scene's version and the time at which the goals were last checked.
    checked: Option<(u64, f64)>,
    /// The moments of the current wait at which the goals have yet to be checked.
    due: VecDeque<SimTime>,
    /// What has happened so far, whether the learner clicked it or typed it.
    log: Vec<LogEntry>,
    /// What each undo removed from the log.
    undone: Vec<Vec<LogEntry>>,
    /// The part of an earlier visit's log that has yet to be repeated.
    to_repeat: VecDeque<LogEntry>,
    /// Whether time keeps running after that.
    resumes_playing: bool,
    /// The commands of the learner's latest move.
    pub(super) latest: String,
    pub(super) latest_at: Option<crate::base::SimTime>,
    /// Whether an assessment's fix has been submitted, and is getting time to work.
    pub(super) is_submitted: bool,
    /// Whether the picture has had time to catch up with a solution.
    has_settled: bool,
    /// When the current wait starts to rush, by the wall clock, and how long it takes from there.
    rush: Option<(f64, f64)>,
    /// The length of the log when the worker last looked for a verdict.
    looked_ahead: usize,
}

impl Moves {
    /// Queues the commands of one move.
    pub(super) fn queue(&mut self, lines: impl IntoIterator<Item = String>) {
        self.undone.clear();
        self.lines.push_back(MOVE_START.into());
        self.lines.extend(lines);
    }

    /// Continues a wait that the learner has paused, because their next move has to come after it.
    pub(super) fn unpause(&self, session: &Session) {
        if let Waiting::Time(until) = self.waiting
            && !session.is_playing()
            && session.playhead() < until.0 as f64
        {
            session.fast_forward_to(until);
        }
    }

    /// Returns an attempt that repeats a log up to `end` without slowing down, and then runs the `queued` commands.
    pub(super) fn resume(log: Vec<LogEntry>, queued: Vec<String>, end: Option<SimTime>, resumes_playing: bool) -> Self {
        let end = end.filter(|_| !log.is_empty() && queued.is_empty()).map(LogEntry::moment);
        Self {
            to_repeat: log.into_iter().chain(end).collect(),
            lines: queued.into(),
            resumes_playing,
            ..Self::default()
        }
    }

    /// The log that repeats this attempt.
    pub(super) fn log(&self) -> Vec<LogEntry> {
        self.log.iter().chain(&self.to_repeat).cloned().collect()
    }

    /// The commands that have yet to run.
    pub(super) fn queued(&self) -> Vec<String> {
        self.lines.iter().cloned().collect()
    }

    /// Logs the commands that the learner has typed since the last call. Each one is a move.
    pub(super) fn record(&mut self, session: &Session) {
        self.log_commands(session, true);
    }

    fn log_commands(&mut self, session: &Session, are_typed: bool) {
        for (at, command) in session.take_challenge_commands() {
            // A command in the past replaces what came after it.
            self.log.retain(|entry| entry.at <= at);
            if are_typed {
                self.undone.clear();
                self.log.push(LogEntry::move_start(at));
            }
            self.log.push(LogEntry { command: Some(command), ..LogEntry::moment(at) });
        }
    }

    pub(super) fn can_undo(&self) -> bool {
        self.log.iter().chain(&self.to_repeat).any(|entry| entry.starts_move)
    }

    /// Becomes an attempt that repeats all but the last move. Returns whether the lesson has to be opened again.
    pub(super) fn undo(&mut self) -> bool {
        let mut log = self.log();
        let Some(start) = log.iter().rposition(|entry| entry.starts_move) else { return false };

        // Only a move that has finished can be redone.
        let removed = log.split_off(start);
        let end = removed[0].at;
        let mut undone = std::mem::take(&mut self.undone);
        undone.extend(self.lines.is_empty().then_some(removed));
        *self = Self { undone, ..Self::resume(log, Vec::new(), Some(end), false) };
        true
    }

    /// The opposite of [`Self::undo`].
    pub(super) fn redo(&mut self) -> bool {
        let Some(restored) = self.undone.pop() else { return false };
        let undone = std::mem::take(&mut self.undone);
        *self = Self { undone, ..Self::resume([self.log(), restored].concat(), Vec::new(), None, false) };
        true
    }

    /// Whether the learner has made a move.
    pub(super) fn has_started(&self) -> bool {
        !self.log.is_empty() || self.is_busy()
    }

    /// Whether these are the commands of the learner's latest move.
    pub(super) fn is_latest(&self, commands: &str) -> bool {
        self.latest == commands
    }

    /// Whether the moves of an earlier visit have yet to be repeated.
    pub(super) fn is_replaying(&self) -> bool {
        !self.to_repeat.is_empty()
    }

    /// Whether a move is still playing.
    pub(super) fn is_busy(&self) -> bool {
        !self.lines.is_empty() || self.is_replaying() || self.waiting != Waiting::Nothing
    }

    /// A verdict waits for the end of its move, where the picture has all of its evidence.
    pub(super) fn is_solved(&self) -> bool {
        !self.is_busy() && !self.attempts.is_empty() && self.attempts.iter().all(|attempt| attempt.solved)
    }

    pub(super) fn is_broken(&self) -> bool {
        self.attempts.iter().any(|attempt| attempt.broken.is_some())
    }

    /// Checks the goals, and runs the next command if the last one is done. With `runs_to_verdict`, time keeps passing
    /// after a move if that's all it takes to solve the challenge.
    pub(super) fn advance(&mut self, lesson: &ResolvedLesson, session: &Session, runs_to_verdict: bool) {
        if session.is_lesson_open() && !session.is_seeking() {
            self.record(session);
            let is_checked = self.check_goals(lesson, session);
            if self.is_done(session) && (is_checked || session.is_playing()) {
                self.run_next(lesson, session);
                self.log_commands(session, false);
                if runs_to_verdict && lesson.format > 1 {
                    self.look_ahead(session);
                }
            }
            if self.is_solved() && !std::mem::replace(&mut self.has_settled, true) {
                let now = SimTime(session.playhead() as u64);
                if let Some(until) = session.with_player(|player| verdict_time(player.scene(), now)).flatten() {
                    self.wait(until, false, session);
                }
            }
        }
    }

    /// Asks whether waiting would solve the challenge, once after each move that has no verdict.
    fn look_ahead(&mut self, session: &Session) {
        let is_open = !self.is_busy() && !self.is_solved() && !self.is_broken() && !session.is_playing();
        if let Some(attempt) = self.attempts.first().filter(|_| is_open && self.looked_ahead != self.log.len()) {
            self.looked_ahead = self.log.len();
            session.request_time_to_solve(attempt.done.len());
            self.waiting = Waiting::Lookahead;
        }
    }

    /// Grades the challenge with each new sample. Returns whether its goals have been checked at the current moment.
    fn check_goals(&mut self, lesson: &ResolvedLesson, session: &Session) -> bool {
        self.attempts.resize_with(lesson.tasks.len(), Attempt::default);
        while let Some((at, results)) = session.take_sample() {
            let was_finished = self.is_broken() || self.is_solved();
            let holds = |predicate: &str| results.iter().any(|(text, holds)| text == predicate && *holds);
            for (attempt, task) in self.attempts.iter_mut().zip(&lesson.tasks) {
                attempt.observe(task, at, holds);
            }
            // A move plays to its end, so that the learner sees what it costs.
            if (self.is_broken() || self.is_solved()) && !was_finished && !self.is_busy() {
                session.set_playing(false);
            }
        }
        let predicates = || lesson.task_predicates().cloned().collect();
        while let Some(at) = self.due.pop_front_if(|at| at.0 as f64 <= session.playhead()) {
            session.request_sample_at(at, predicates());
        }
        if matches!(self.waiting, Waiting::Time(until) if session.playhead() < until.0 as f64) {
            return false;
        }
        // Every response refreshes the page, so asking about an unchanged moment would loop forever.
        let moment = session.with_player(|player| (player.version(), player.now()));
        if self.checked != moment && session.request_sample(predicates()) {
            self.checked = moment;
        }
        self.checked == moment && !session.is_sampling()
    }

    /// Whether the current command is done.
    fn is_done(&mut self, session: &Session) -> bool {
        match self.waiting {
            Waiting::Nothing => true,
            Waiting::Result if session.has_pending_command() => {
                // A tool needs time to pass.
                if !session.is_playing() && session.running_tool().is_some() {
                    session.resume();
                }
                false
            }
            Waiting::Result if session.is_playing() && !self.lines.is_empty() => {
                session.set_playing(false);
                false
            }
            Waiting::Result => true,
            Waiting::End => {
                if let Some(until) = session.take_until_time() {
                    self.lines.pop_front();
                    self.wait(until, false, session);
                }
                false
            }
            Waiting::Lookahead => match session.take_time_to_solve() {
                // A move that the learner has made in the meantime goes first.
                Some(Some(span)) if self.lines.is_empty() => {
                    self.wait(SimTime(session.playhead() as u64) + span + VERDICT_MARGIN, false, session);
                    false
                }
                answer => answer.is_some(),
            },
            Waiting::Time(until) => {
                if let Some((_, ms)) = self.rush.take_if(|(at, _)| js_sys::Date::now() >= *at) {
                    session.rush_fast_forward(until, ms);
                }
                session.playhead() >= until.0 as f64
            }
        }
    }

    fn run_next(&mut self, lesson: &ResolvedLesson, session: &Session) {
        let last = std::mem::take(&mut self.waiting);
        if self.repeat_next(session) {
            return;
        }
        while self.lines.pop_front_if(|line| line == MOVE_START).is_some() {
            self.log.push(LogEntry::move_start(SimTime(session.playhead() as u64)));
        }
        let Some(line) = self.lines.pop_front() else {
            // A move that doesn't end with a wait leaves the cluster running, unless it only ran a tool.
            let is_tool =
                lesson.format > 1 && session.terminal_entries().last().is_some_and(|entry| entry.kind.is_tool());
            if last == Waiting::Result && is_tool == session.is_playing() {
                session.set_playing(!is_tool);
            }
            return;
        };
        match CommandKind::of(&line) {
            CommandKind::Run(span) => self.wait(SimTime(session.playhead() as u64) + span, false, session),
            CommandKind::Until(_) => {
                session.set_playing(false);
                session.request_until_time(&line);
                // The line stays queued until its wait is in the log.
                self.lines.push_front(line);
                self.waiting = Waiting::End;
            }
            _ => {
                session.run_command(&line);
                self.waiting = Waiting::Result;
                self.checked = None;
            }
        }
    }

    /// Repeats the next wait or command of an earlier visit. Returns `false` if there are none left.
    fn repeat_next(&mut self, session: &Session) -> bool {
        while let Some(entry) = self.to_repeat.pop_front() {
            if session.playhead() < entry.at.0 as f64 {
                self.wait(entry.at, true, session);
                self.to_repeat.push_front(entry);
                return true;
            }
            if entry.starts_move {
                self.log.push(entry.clone());
            }
            if let Some(command) = entry.command {
                session.run_command(&command);
                self.checked = None;
                if self.to_repeat.is_empty() && !self.lines.is_empty() {
                    self.waiting = Waiting::Result;
                }
                return true;
            }
        }
        if std::mem::take(&mut self.resumes_playing) {
            session.set_playing(true);
        }
        false
    }

    fn wait(&mut self, until: SimTime, is_repeat: bool, session: &Session) {
        let now = SimTime(session.playhead() as u64);
        self.log.extend([now, until].map(LogEntry::moment));
        self.waiting = Waiting::Time(until);
        self.rush = Some(if is_repeat { (0.0, REPEAT_MS) } else { (js_sys::Date::now() + RUSH_AFTER_MS, RUSH_MS) });
        self.due = sample_times(now, until).collect();
        session.fast_forward_to(until);
    }
}

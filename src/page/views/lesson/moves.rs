//! Plays a challenge's moves on the stage, one command at a time, and judges the attempt as it goes.
//!
//! Time pauses at the end of every wait, and the next command runs only after the goals were checked there. Within
//! a wait, they're checked at fixed moments, even if playback skips those. That makes a sequence of moves end the same way
//! as in `lesson check`, however fast the learner clicks and however slow the device is.

use crate::base::SimTime;
use crate::session::Session;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use terrarium_model::lesson::{Attempt, ResolvedLesson, sample_times, verdict_time};
use terrarium_model::terminal::CommandKind;

/// For this many milliseconds, a wait slows down to show what happens in it. Then it rushes to its end.
const RUSH_AFTER_MS: f64 = 3_500.0;

/// What the current command is waiting for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Waiting {
    #[default]
    Nothing,
    /// The command's result.
    Result,
    /// The worker's report of when a `run until` will finish.
    End,
    /// A moment.
    Time(SimTime),
}

/// A moment of an attempt. Playing to each one and running its command repeats the attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LogEntry {
    at: SimTime,
    /// `None` where a wait starts or ends.
    command: Option<String>,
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
    /// When the current wait starts to rush, by the wall clock.
    rush_at: Option<f64>,
}

impl Moves {
    pub(super) fn queue(&mut self, lines: impl IntoIterator<Item = String>) {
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
        let end = end.filter(|_| !log.is_empty() && queued.is_empty()).map(|at| LogEntry { at, command: None });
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

    /// Logs the commands that the session has run since the last call.
    pub(super) fn record(&mut self, session: &Session) {
        for (at, command) in session.take_challenge_commands() {
            // A command in the past replaces what came after it.
            self.log.retain(|entry| entry.at <= at);
            self.log.push(LogEntry { at, command: Some(command) });
        }
    }

    /// Removes a command from the log, with everything after it.
    pub(super) fn undo(&mut self, command: &str) {
        let index = self.log.iter().rposition(|entry| entry.command.as_deref().map(str::trim) == Some(command));
        self.undone.push(self.log.split_off(index.unwrap_or(self.log.len())));
    }

    pub(super) fn redo(&mut self) {
        self.log.extend(self.undone.pop().into_iter().flatten());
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

    /// Checks the goals, and runs the next command if the last one is done.
    pub(super) fn advance(&mut self, lesson: &ResolvedLesson, session: &Session) {
        if session.is_lesson_open() && !session.is_seeking() {
            let is_checked = self.check_goals(lesson, session);
            if self.is_done(session) && (is_checked || session.is_playing()) {
                self.run_next(lesson, session);
                self.record(session);
            }
            if self.is_solved() && !std::mem::replace(&mut self.has_settled, true) {
                let now = SimTime(session.playhead() as u64);
                if let Some(until) = session.with_player(|player| verdict_time(player.scene(), now)).flatten() {
                    self.wait(until, RUSH_AFTER_MS, session);
                }
            }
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
                    self.wait(until, RUSH_AFTER_MS, session);
                }
                false
            }
            Waiting::Time(until) => {
                if self.rush_at.take_if(|at| js_sys::Date::now() >= *at).is_some() {
                    session.rush_fast_forward(until);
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
            CommandKind::Run(span) => self.wait(SimTime(session.playhead() as u64) + span, RUSH_AFTER_MS, session),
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
                self.wait(entry.at, 0.0, session);
                self.to_repeat.push_front(entry);
                return true;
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

    fn wait(&mut self, until: SimTime, rush_after_ms: f64, session: &Session) {
        let now = SimTime(session.playhead() as u64);
        self.log.extend([now, until].map(|at| LogEntry { at, command: None }));
        self.waiting = Waiting::Time(until);
        self.rush_at = Some(js_sys::Date::now() + rush_after_ms);
        self.due = sample_times(now, until).collect();
        session.fast_forward_to(until);
    }
}

//! Plays a challenge's moves on the stage, one command at a time, and judges the attempt as it goes.
//!
//! Time pauses at the end of every wait, and the next command runs only after the goals were checked there. Within
//! a wait, they're checked at fixed moments, even if playback skips those. That makes a sequence of moves end the same way
//! as in `lesson check`, however fast the learner clicks and however slow the device is.

use crate::base::SimTime;
use crate::session::Session;
use std::collections::VecDeque;
use terrarium_model::lesson::{Attempt, ResolvedLesson, sample_times};
use terrarium_model::terminal::Pacing;

/// For this many milliseconds, a wait slows down to show what happens in it. Then it rushes to its end.
const PATIENCE_MS: f64 = 3_500.0;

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
    /// Every command that has been queued.
    pub(super) made: Vec<String>,
    /// Whether the commands are being repeated to restore the learner's place.
    is_repeating: bool,
    /// The commands of the learner's latest move.
    pub(super) latest: String,
    /// When the current wait starts to rush, by the wall clock.
    rush_at: Option<f64>,
}

impl Moves {
    pub(super) fn queue(&mut self, lines: impl IntoIterator<Item = String>) {
        for line in lines {
            self.made.push(line.clone());
            self.lines.push_back(line);
        }
        self.is_repeating = false;
    }

    /// Repeats an earlier visit's commands, without slowing down for them.
    pub(super) fn repeat(&mut self, lines: Vec<String>) {
        self.queue(lines);
        self.is_repeating = true;
    }

    /// Keeps an undone command, and the waits after it, from being repeated.
    pub(super) fn forget(&mut self, undone: Option<&String>) {
        if let Some(at) = self.made.iter().rposition(|line| Some(line) == undone) {
            self.made.truncate(at);
        }
    }

    /// Whether the learner has made a move.
    pub(super) fn has_started(&self) -> bool {
        !self.made.is_empty()
    }

    /// Whether a move is still playing.
    pub(super) fn is_busy(&self) -> bool {
        !self.lines.is_empty() || self.waiting != Waiting::Nothing
    }

    pub(super) fn is_solved(&self) -> bool {
        !self.attempts.is_empty() && self.attempts.iter().all(|attempt| attempt.solved)
    }

    pub(super) fn is_broken(&self) -> bool {
        self.attempts.iter().any(|attempt| attempt.broken.is_some())
    }

    /// Checks the goals, and runs the next command if the last one is done.
    pub(super) fn advance(&mut self, lesson: &ResolvedLesson, session: &Session) {
        if session.is_lesson_open() && !session.is_seeking() {
            let is_judged = self.judge(lesson, session);
            if self.is_done(session) && (is_judged || session.playing()) {
                self.run_next(lesson, session);
            }
        }
    }

    /// Returns whether the goals have been checked at the current moment.
    fn judge(&mut self, lesson: &ResolvedLesson, session: &Session) -> bool {
        self.attempts.resize_with(lesson.tasks.len(), Attempt::default);
        while let Some((at, results)) = session.take_sample() {
            let was_broken = self.is_broken();
            let holds = |predicate: &str| results.iter().any(|(text, holds)| text == predicate && *holds);
            self.attempts.iter_mut().zip(&lesson.tasks).for_each(|(attempt, task)| attempt.observe(task, at, holds));
            // A move plays to its end, so that the learner sees what it costs.
            if self.is_broken() && !was_broken && !self.is_busy() {
                session.play(false);
            }
        }
        let predicates = || lesson.task_predicates().cloned().collect();
        while let Some(at) = self.due.pop_front_if(|at| at.0 as f64 <= session.playhead()) {
            session.ask_whether_at(at, predicates());
        }
        if matches!(self.waiting, Waiting::Time(until) if session.playhead() < until.0 as f64) {
            return false;
        }
        // Every response refreshes the page, so asking about an unchanged moment would loop forever.
        let moment = session.with(|player| (player.version(), player.now()));
        if self.checked != moment && session.ask_whether(predicates()) {
            self.checked = moment;
        }
        self.checked == moment && !session.is_sampling()
    }

    /// Whether the current command is done.
    fn is_done(&mut self, session: &Session) -> bool {
        match self.waiting {
            Waiting::Nothing => true,
            Waiting::Result if session.waits_for_answer() => {
                // A tool needs time to pass.
                if !session.playing() && session.runner().is_some() {
                    session.play_on();
                }
                false
            }
            Waiting::Result if session.playing() && !self.lines.is_empty() => {
                session.play(false);
                false
            }
            Waiting::Result => true,
            Waiting::End => {
                session.take_until().into_iter().for_each(|until| self.wait(until, session));
                false
            }
            Waiting::Time(until) => {
                if self.rush_at.take_if(|at| js_sys::Date::now() >= *at).is_some() {
                    session.rush(until);
                }
                session.playhead() >= until.0 as f64
            }
        }
    }

    fn run_next(&mut self, lesson: &ResolvedLesson, session: &Session) {
        let last = std::mem::take(&mut self.waiting);
        let Some(line) = self.lines.pop_front() else {
            // A move that doesn't end with a wait leaves the cluster running, unless it only ran a tool.
            let is_tool =
                lesson.format > 1 && session.typed().last().is_some_and(|typed| typed.line.starts_with("kafka-"));
            if last == Waiting::Result && is_tool == session.playing() {
                session.play(!is_tool);
            }
            return;
        };
        match Pacing::of(&line) {
            Some(Pacing::Run(span)) => self.wait(SimTime(session.playhead() as u64) + span, session),
            Some(Pacing::Until(_)) => {
                session.play(false);
                session.ask_until(&line);
                self.waiting = Waiting::End;
            }
            _ => {
                session.command(&line);
                (self.waiting, self.checked) = (Waiting::Result, None);
            }
        }
    }

    fn wait(&mut self, until: SimTime, session: &Session) {
        self.waiting = Waiting::Time(until);
        self.rush_at = Some(js_sys::Date::now() + if self.is_repeating { 0.0 } else { PATIENCE_MS });
        self.due = sample_times(SimTime(session.playhead() as u64), until).collect();
        session.pass_until(until);
    }
}

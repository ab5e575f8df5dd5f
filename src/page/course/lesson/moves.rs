//! Plays a challenge's moves on the stage, one command at a time, and judges the attempt as it goes.
//!
//! Time pauses at the end of every wait, and the next command runs only after the goals were checked there. Within
//! a wait, they're checked at fixed moments, even if playback skips those. That makes a sequence of moves end the same way
//! as in `lesson check`, however fast the learner clicks and however slow the device is.

use crate::base::SimTime;
use crate::desk::Desk;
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
    has_started: bool,
    /// The commands of the learner's latest move.
    pub(super) latest: String,
    /// When the current wait starts to rush, by the wall clock.
    rush_at: Option<f64>,
}

impl Moves {
    pub(super) fn queue(&mut self, lines: impl IntoIterator<Item = String>) {
        self.lines.extend(lines);
        self.has_started = true;
    }

    /// Whether the learner has made a move.
    pub(super) fn has_started(&self) -> bool {
        self.has_started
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
    pub(super) fn advance(&mut self, told: &ResolvedLesson, desk: &Desk) {
        if desk.is_lesson_open() && !desk.is_seeking() {
            let is_judged = self.judge(told, desk);
            if self.is_done(desk) && (is_judged || desk.playing()) {
                self.run_next(told, desk);
            }
        }
    }

    /// Returns whether the goals have been checked at the current moment.
    fn judge(&mut self, told: &ResolvedLesson, desk: &Desk) -> bool {
        self.attempts.resize_with(told.tasks.len(), Attempt::default);
        while let Some((at, results)) = desk.take_sample() {
            let was_broken = self.is_broken();
            let holds = |predicate: &str| results.iter().any(|(text, holds)| text == predicate && *holds);
            self.attempts.iter_mut().zip(&told.tasks).for_each(|(attempt, task)| attempt.observe(task, at, holds));
            // A move plays to its end, so that the learner sees what it costs.
            if self.is_broken() && !was_broken && !self.is_busy() {
                desk.play(false);
            }
        }
        let predicates = || told.task_predicates().cloned().collect();
        while let Some(at) = self.due.pop_front_if(|at| at.0 as f64 <= desk.playhead()) {
            desk.ask_whether_at(at, predicates());
        }
        if matches!(self.waiting, Waiting::Time(until) if desk.playhead() < until.0 as f64) {
            return false;
        }
        // Every response refreshes the page, so asking about an unchanged moment would loop forever.
        let moment = desk.with(|player| (player.version(), player.now()));
        if self.checked != moment && desk.ask_whether(predicates()) {
            self.checked = moment;
        }
        self.checked == moment && !desk.is_sampling()
    }

    /// Whether the current command is done.
    fn is_done(&mut self, desk: &Desk) -> bool {
        match self.waiting {
            Waiting::Nothing => true,
            Waiting::Result if desk.waits_for_answer() => {
                // A tool needs time to pass.
                if !desk.playing() && desk.runner().is_some() {
                    desk.play_on();
                }
                false
            }
            Waiting::Result if desk.playing() && !self.lines.is_empty() => {
                desk.play(false);
                false
            }
            Waiting::Result => true,
            Waiting::End => {
                desk.take_until().into_iter().for_each(|until| self.wait(until, desk));
                false
            }
            Waiting::Time(until) => {
                if self.rush_at.take_if(|at| js_sys::Date::now() >= *at).is_some() {
                    desk.rush(until);
                }
                desk.playhead() >= until.0 as f64
            }
        }
    }

    fn run_next(&mut self, told: &ResolvedLesson, desk: &Desk) {
        let last = std::mem::take(&mut self.waiting);
        let Some(line) = self.lines.pop_front() else {
            // A move that doesn't end with a wait leaves the cluster running, unless it only ran a tool.
            let is_tool = told.format > 1 && desk.typed().last().is_some_and(|typed| typed.line.starts_with("kafka-"));
            if last == Waiting::Result && is_tool == desk.playing() {
                desk.play(!is_tool);
            }
            return;
        };
        match Pacing::of(&line) {
            Some(Pacing::Run(span)) => self.wait(SimTime(desk.playhead() as u64) + span, desk),
            Some(Pacing::Until(_)) => {
                desk.play(false);
                desk.ask_until(&line);
                self.waiting = Waiting::End;
            }
            _ => {
                desk.command(&line);
                (self.waiting, self.checked) = (Waiting::Result, None);
            }
        }
    }

    fn wait(&mut self, until: SimTime, desk: &Desk) {
        (self.waiting, self.rush_at) = (Waiting::Time(until), Some(js_sys::Date::now() + PATIENCE_MS));
        self.due = sample_times(SimTime(desk.playhead() as u64), until).collect();
        desk.pass_until(until);
    }
}

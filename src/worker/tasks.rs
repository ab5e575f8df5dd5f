//! Runs the page's long tasks in slices, so that the worker stays responsive.

use super::Worker;
use crate::base::SimTime;
use crate::requests::Responder;
use gloo::timers::callback::Timeout;
use std::rc::Rc;
use terrarium_model::link::requests::AnalyzeHistory;
use terrarium_model::link::{Notice, Notification};
use terrarium_model::playback::{Goal, SeekResult, StageFrame};
use wasm_bindgen::JsCast;

/// How long a slice runs before the worker checks for messages again.
pub(super) const SLICE_MS: f64 = 8.0;

/// After each slice, the page renders and asks for new reports, which can take longer than a short slice. So a skip uses
/// longer ones.
const SKIP_SLICE_MS: f64 = 200.0;

/// The maximum number of frames in a slice, because the page has to process them too.
const MAX_SLICE_FRAMES: usize = 1_000;

/// A long-running request from the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    /// Simulates up to a time.
    Advance(SimTime),
    /// The same, without the details of a period that won't be shown.
    Skip(SimTime),
    /// Simulates up to the next notable event, or at most up to a time.
    Find(SimTime),
    /// Takes one step.
    Step,
    /// Moves to another point in history.
    Seek(Goal),
}

/// The number of turns to replay between clock checks.
const SEEK_TURNS: u64 = 64;

impl Worker {
    /// Starts a task. A running task stops where it is, and every task is reported as done exactly once.
    pub(super) fn start_task(self: Rc<Self>, task: Task) {
        self.finish_seeking();
        if let (Task::Advance(_) | Task::Skip(_), Some(run)) = (task, self.run.borrow_mut().as_mut()) {
            run.start_lookahead();
        }
        self.started_tasks.update(|count| count + 1);
        match self.task.replace(Some(task)) {
            None => self.run_task_slice(),
            Some(_) => self.send_frames(Vec::new(), true),
        }
    }

    /// Stops the current task and reports how far it got.
    pub(super) fn stop_task(&self) {
        match self.task.take() {
            None => {}
            Some(Task::Seek(goal)) => self.notify(Notification::SeekFinished { goal, result: None }),
            Some(Task::Advance(_) | Task::Skip(_) | Task::Find(_) | Task::Step) => self.send_frames(Vec::new(), true),
        }
    }

    /// Finishes any seek in progress, so that the next request applies to its target.
    pub(super) fn finish_seeking(&self) {
        let Some(Task::Seek(goal)) = *self.task.borrow() else { return };
        self.task.replace(None);
        let result = self.run.borrow_mut().as_mut().and_then(|run| run.continue_seek(goal, u64::MAX));
        self.send_seek_result(goal, result);
    }

    /// Stops the current task and seeks. A seek back to the lagging playhead (`Goal::Unseen`) finishes immediately, so
    /// that the next request applies to that time.
    pub(super) fn seek(self: Rc<Self>, goal: Goal) {
        self.stop_task();
        let has_started = self.run.borrow_mut().as_mut().is_some_and(|run| run.seek(goal));
        if !has_started {
            self.notify(Notification::SeekFinished { goal, result: None });
        } else if matches!(goal, Goal::Unseen(_)) {
            let result = self.run.borrow_mut().as_mut().and_then(|run| run.continue_seek(goal, u64::MAX));
            self.send_seek_result(goal, result);
        } else {
            self.started_tasks.update(|count| count + 1);
            self.task.replace(Some(Task::Seek(goal)));
            self.run_task_slice();
        }
    }

    fn send_seek_result(&self, goal: Goal, result: Option<SeekResult>) {
        self.send_branches();
        self.notify(Notification::SeekFinished { goal, result: result.map(Box::new) });
        if let Some(run) = self.run.borrow().as_ref() {
            self.notify(Notification::Undoable(run.undoable()));
        }
    }

    fn run_seek_slice(self: Rc<Self>, goal: Goal) {
        let started_ms = self.clock_ms();
        while self.clock_ms() - started_ms < SLICE_MS {
            let result = self.run.borrow_mut().as_mut().and_then(|run| run.continue_seek(goal, SEEK_TURNS));
            if result.is_some() {
                self.task.replace(None);
                self.send_seek_result(goal, result);
                return;
            }
        }
        Timeout::new(0, move || self.run_task_slice()).forget();
    }

    fn run_task_slice(self: Rc<Self>) {
        let Some(task) = *self.task.borrow() else { return };
        if let Task::Seek(goal) = task {
            return self.run_seek_slice(goal);
        }
        let (frames, is_done) = match self.run.borrow_mut().as_mut() {
            Some(run) => compute(run, task, &self),
            None => (Vec::new(), true),
        };
        if is_done {
            self.task.replace(None);
        }
        self.send_frames(frames, is_done);
        if !is_done {
            Timeout::new(0, move || self.run_task_slice()).forget();
        }
    }

    pub(super) fn send_frames(&self, frames: Vec<StageFrame>, is_done: bool) {
        let run = self.run.borrow();
        let Some(run) = run.as_ref() else { return };
        self.notify(Notification::Frames { frames, computed: run.position(), tip: run.history_end(), done: is_done });
        if let (Some(reason), false) =
            (run.script_error(), self.has_reported_stop.replace(run.script_error().is_some()))
        {
            self.notify(Notification::Notice(Notice::ScriptStopped { reason }));
        }
    }

    /// Starts analyzing the history, abandoning any analysis in progress.
    pub(super) fn start_analysis(self: Rc<Self>, responder: Responder<AnalyzeHistory>) {
        let analyzer = self.run.borrow().as_ref().map(|run| (run.start_analysis(), responder));
        if self.analyzer.replace(analyzer).is_none() {
            self.run_analysis_slice();
        }
    }

    fn run_analysis_slice(self: Rc<Self>) {
        let started_ms = self.clock_ms();
        while self.clock_ms() - started_ms < SLICE_MS {
            let progress = self.analyzer.borrow_mut().as_mut().map(|(analyzer, _)| analyzer.advance(SEEK_TURNS));
            let Some(analysis) = progress else { return };
            if let Some(analysis) = analysis
                && let Some((_, responder)) = self.analyzer.take()
            {
                return responder.respond(&analysis);
            }
        }
        Timeout::new(0, move || self.run_analysis_slice()).forget();
    }

    /// Returns the worker's real time in milliseconds.
    pub(super) fn clock_ms(&self) -> f64 {
        let performance = js_sys::Reflect::get(&self.scope, &"performance".into()).ok();
        performance.and_then(|p| p.dyn_into::<web_sys::Performance>().ok()).map_or(0.0, |p| p.now())
    }
}

/// Runs the simulation for one slice of a task. Returns the new frames, and whether the task is done.
fn compute(run: &mut crate::run::Run, task: Task, worker: &Worker) -> (Vec<StageFrame>, bool) {
    let mut frames = Vec::new();
    let to = match task {
        Task::Step => {
            run.step(&mut frames);
            return (frames, true);
        }
        Task::Advance(to) | Task::Skip(to) | Task::Find(to) => to,
        Task::Seek(_) => panic!("seeks are handled by `seek_slice`"),
    };
    let started_ms = worker.clock_ms();
    let stops_at_event = matches!(task, Task::Find(_));
    let is_skipping = matches!(task, Task::Skip(_));
    let slice_ms = if is_skipping { SKIP_SLICE_MS } else { SLICE_MS };
    while run.advance(to, is_skipping, &mut frames) {
        if stops_at_event && frames.last().is_some_and(|frame| !frame.base.chapter.marks.is_empty()) {
            return (frames, true);
        }
        let is_full = frames.len() >= MAX_SLICE_FRAMES;
        if is_full || frames.len() % 4 == 0 && worker.clock_ms() - started_ms > slice_ms {
            return (frames, false);
        }
    }
    (frames, true)
}

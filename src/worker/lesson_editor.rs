//! The worker's side of the lesson editor. Long tasks run in slices until another one starts.

use super::Worker;
use crate::run::Run;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::lesson::{Draft, DraftReport, SEEDS};
use terrarium_model::link::Notification;
use terrarium_model::playback::Goal;
use terrarium_teach::lesson::{DraftRuns, Lesson, LessonCheck, Search};

#[derive(Default)]
pub(super) struct LessonEditor {
    /// The run of the most recent draft.
    draft_runs: RefCell<Option<DraftRuns>>,
    /// Incremented when a task starts, which cancels the earlier ones.
    generation: Cell<u32>,
}

impl Worker {
    /// Runs a draft if its script has changed, and reports what is still missing.
    pub(super) fn run_draft(self: Rc<Self>, text: String, at_end: bool) {
        let is_same = self.editor.draft_runs.borrow().as_ref().is_some_and(|runs| runs.has_same_script(&text));
        let mut new_run = None;
        if !is_same {
            match DraftRuns::run(&text) {
                Ok((runs, watched)) => {
                    self.editor.draft_runs.replace(Some(runs));
                    new_run = Some(Run::from_watch(watched));
                }
                Err(problem) => {
                    return self.notify(Notification::DraftReport(Box::new(DraftReport {
                        wrong: vec![problem],
                        ..DraftReport::default()
                    })));
                }
            }
        }
        let has_lesson = self.send_draft_report(&text, |moments| {
            let Some(mut run) = new_run.take() else { return };
            self.stop_task();
            run.seek_blocking(Goal::Time(if at_end { moments.end } else { moments.bet }));
            self.show(run, true);
        });
        if !has_lesson && !is_same {
            self.editor.draft_runs.take();
        }
        self.run_in_slices(move |worker| {
            let has_more = worker.editor.draft_runs.borrow_mut().as_mut().is_some_and(DraftRuns::run_more);
            if has_more {
                worker.send_draft_report(&text, |_| {});
            }
            has_more
        });
    }

    /// Sends the draft's findings to the page, and calls `show` if it produced a lesson. Returns `true` if it did.
    fn send_draft_report(&self, text: &str, show: impl FnOnce(&terrarium_model::lesson::Moments)) -> bool {
        let result = self.editor.draft_runs.borrow().as_ref().map(|runs| runs.analyze(text));
        let Some((report, lesson)) = result else { return false };
        let moments = lesson.as_ref().map(|lesson| lesson.moments.clone());
        if let Some(lesson) = lesson {
            self.notify(Notification::Lesson(Box::new(lesson)));
        }
        if let Some(moments) = &moments {
            show(moments);
        }
        self.notify(Notification::DraftReport(Box::new(report)));
        moments.is_some()
    }

    /// Checks a lesson with every seed.
    pub(super) fn check_lesson(self: Rc<Self>, text: String) {
        let mut check = LessonCheck::without_pictures(&text, SEEDS);
        self.run_in_slices(move |worker| {
            let has_more = check.check_next_seed();
            let problems = if has_more {
                Vec::new()
            } else {
                Draft::read(&text).problems_from_findings(std::mem::take(&mut check.found))
            };
            worker.notify(Notification::LessonCheckProgress {
                done: check.done,
                total: SEEDS,
                is_finished: !has_more,
                problems,
            });
            has_more
        });
    }

    /// Searches for changes that would make the other options correct.
    pub(super) fn search_alternatives(self: Rc<Self>, text: &str) {
        let Ok(lesson) = Lesson::parse(&Draft::read(text).filled().text()) else { return };
        let mut search = Search::new(lesson);
        self.run_in_slices(move |worker| {
            let has_more = search.try_next_change();
            worker.notify(Notification::OptionSearchProgress {
                permille: search.permille(),
                is_finished: !has_more,
                found: search.found.clone(),
            });
            has_more
        });
    }

    /// Calls `slice` repeatedly, until it returns `false` or another task starts.
    pub(super) fn run_in_slices(self: Rc<Self>, slice: impl FnMut(&Rc<Self>) -> bool + 'static) {
        let generation = self.editor.generation.get() + 1;
        self.editor.generation.set(generation);
        self.schedule_slice(generation, slice);
    }

    fn schedule_slice(self: Rc<Self>, generation: u32, mut slice: impl FnMut(&Rc<Self>) -> bool + 'static) {
        let next = move || {
            if self.editor.generation.get() == generation && slice(&self) {
                self.schedule_slice(generation, slice);
            }
        };
        Timeout::new(0, next).forget();
    }
}

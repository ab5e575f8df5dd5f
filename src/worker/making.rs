//! The worker's side of the lesson editor. Long tasks run in slices until another one starts.

use super::Worker;
use crate::run::Run;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::lesson::{Draft, DraftReport, SEEDS};
use terrarium_model::link::ToPage;
use terrarium_model::playback::Goal;
use terrarium_watch::lesson::{DraftRuns, Lesson, LessonCheck, Search, lesson_of};

#[derive(Default)]
pub(super) struct Maker {
    /// The run of the most recent draft.
    making: RefCell<Option<DraftRuns>>,
    /// Incremented when a task starts, which cancels the earlier ones.
    turn: Cell<u32>,
}

impl Worker {
    /// Turns the session into a lesson draft, leaving its text blank.
    pub(super) fn record(&self) {
        let lesson = self.run.borrow().as_ref().map(|run| lesson_of(run.whole(), None));
        lesson.into_iter().for_each(|lesson| self.tell(&ToPage::Recorded(lesson)));
    }

    /// Exports the session as files to download.
    pub(super) fn export_as(&self, format: terrarium_model::link::Format) {
        let files = self.run.borrow().as_ref().map(|run| terrarium_watch::export::export(run.whole(), format));
        files.into_iter().for_each(|files| self.tell(&ToPage::ExportedAs(format, files)));
    }

    /// Runs a draft if its script has changed, and reports what is still missing.
    pub(super) fn make(self: Rc<Self>, text: String, at_end: bool) {
        self.early.take();
        let is_same = self.maker.making.borrow().as_ref().is_some_and(|making| making.is_of(&text));
        let mut fresh = None;
        if !is_same {
            match DraftRuns::run(&text) {
                Ok((making, watched)) => {
                    self.maker.making.replace(Some(making));
                    fresh = Some(Run::of(watched));
                }
                Err(wrong) => {
                    return self
                        .tell(&ToPage::Made(Box::new(DraftReport { wrong: vec![wrong], ..DraftReport::default() })));
                }
            }
        }
        let is_told = self.tell_made(&text, |told| {
            let Some(mut run) = fresh.take() else { return };
            self.hold();
            run.go(Goal::Time(if at_end { told.end } else { told.bet }));
            self.show(run, true);
        });
        if !is_told && !is_same {
            self.maker.making.take();
        }
        self.slices(move |worker| {
            let is_more = worker.maker.making.borrow_mut().as_mut().is_some_and(DraftRuns::run_more);
            if is_more {
                worker.tell_made(&text, |_| {});
            }
            is_more
        });
    }

    /// Sends the draft's findings to the page, and calls `show` if it produced a lesson. Returns `true` if it did.
    fn tell_made(&self, text: &str, show: impl FnOnce(&terrarium_model::lesson::Moments)) -> bool {
        let looked = self.maker.making.borrow().as_ref().map(|making| making.look(text));
        let Some((made, told)) = looked else { return false };
        let moments = told.as_ref().map(|told| told.moments.clone());
        told.into_iter().for_each(|told| self.tell(&ToPage::Lesson(Box::new(told))));
        if let Some(moments) = &moments {
            show(moments);
        }
        self.tell(&ToPage::Made(Box::new(made)));
        moments.is_some()
    }

    /// Checks a lesson with every seed.
    pub(super) fn check_lesson(self: Rc<Self>, text: String) {
        let mut checking = LessonCheck::without_pictures(&text, SEEDS);
        self.slices(move |worker| {
            let goes_on = checking.go_on();
            let wrong =
                if goes_on { Vec::new() } else { Draft::read(&text).found(std::mem::take(&mut checking.found)) };
            worker.tell(&ToPage::Checked { done: checking.done, of: SEEDS, over: !goes_on, wrong });
            goes_on
        });
    }

    /// Searches for changes that would make the other options correct.
    pub(super) fn search(self: Rc<Self>, text: &str) {
        let Ok(lesson) = Lesson::parse(&Draft::read(text).filled().text()) else { return };
        let mut search = Search::new(lesson);
        self.slices(move |worker| {
            let goes_on = search.go_on();
            worker.tell(&ToPage::Searched { permille: search.permille(), over: !goes_on, found: search.found.clone() });
            goes_on
        });
    }

    /// Calls `slice` repeatedly, until it returns `false` or another task starts.
    pub(super) fn slices(self: Rc<Self>, slice: impl FnMut(&Rc<Self>) -> bool + 'static) {
        let turn = self.maker.turn.get() + 1;
        self.maker.turn.set(turn);
        self.slice_of(turn, slice);
    }

    fn slice_of(self: Rc<Self>, turn: u32, mut slice: impl FnMut(&Rc<Self>) -> bool + 'static) {
        let next = move || {
            if self.maker.turn.get() == turn && slice(&self) {
                self.slice_of(turn, slice);
            }
        };
        Timeout::new(0, next).forget();
    }
}

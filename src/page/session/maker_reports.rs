//! The worker's reports on the lesson that's being edited.

use super::{Event, Session};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::lesson::{DraftProblem, DraftReport, OptionVariant};
use terrarium_model::link::Instruction;

#[derive(Default)]
pub(super) struct MakerReports {
    /// The source being edited, and whether to show the end of its run. `None` while a lesson is being taken.
    pub(super) text: RefCell<Option<(String, bool)>>,
    pub(super) is_worker_ready: Cell<bool>,
    draft_report: RefCell<Rc<DraftReport>>,
    text_being_checked: RefCell<String>,
    check_progress: RefCell<Option<Rc<LessonCheckProgress>>>,
    search_progress: RefCell<Option<Rc<LessonSearchProgress>>>,
}

/// The progress of a lesson check.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct LessonCheckProgress {
    /// How many seeds have been checked.
    pub(crate) done: u64,
    /// The total number of seeds.
    pub(crate) total: u64,
    pub(crate) is_finished: bool,
    pub(crate) problems: Vec<DraftProblem>,
}

/// The progress of a search for changes.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct LessonSearchProgress {
    /// The progress in thousandths.
    pub(crate) permille: u16,
    pub(crate) is_finished: bool,
    pub(crate) found: Vec<OptionVariant>,
}

impl Session {
    /// Runs the lesson that's being edited. If it `is_new`, the previous lesson's state is dropped.
    pub(crate) fn run_draft(&self, text: String, at_end: bool, is_new: bool) {
        let Some(state) = &self.lesson_state else { return };
        self.replace_failed_worker();
        let maker = &state.maker;
        maker.check_progress.take();
        maker.text_being_checked.take();
        // The worker abandons any search in progress.
        let is_finished = maker.search_progress.borrow().as_ref().is_none_or(|progress| progress.is_finished);
        if is_new || !is_finished {
            maker.search_progress.take();
        }
        if is_new {
            maker.draft_report.take();
            state.reset();
        }
        maker.text.replace(Some((text.clone(), at_end)));
        // A worker that's still starting asks for the lesson when it's ready.
        self.start_once();
        if maker.is_worker_ready.get() {
            self.send(&Instruction::RunDraft { text, at_end });
        }
    }

    /// Checks a lesson with many seeds.
    pub(crate) fn check_lesson(&self, text: String) {
        if let Some(state) = &self.lesson_state {
            state.maker.text_being_checked.borrow_mut().clone_from(&text);
        }
        self.on_lesson_check_progress(LessonCheckProgress {
            done: 0,
            total: 1,
            is_finished: false,
            problems: Vec::new(),
        });
        self.send(&Instruction::CheckLesson { text });
    }

    /// Searches for changes that would make the other options correct.
    pub(crate) fn search_lesson_variants(&self, text: String) {
        self.on_lesson_search_progress(LessonSearchProgress { permille: 0, is_finished: false, found: Vec::new() });
        self.send(&Instruction::SearchOptions { text });
    }

    pub(super) fn on_draft_report(&self, report: DraftReport) {
        if let Some(state) = &self.lesson_state {
            state.maker.draft_report.replace(Rc::new(report));
        }
        self.emit(&Event::Changed);
    }

    pub(super) fn on_lesson_check_progress(&self, progress: LessonCheckProgress) {
        if let Some(state) = &self.lesson_state {
            if progress.is_finished && progress.problems.is_empty() {
                crate::store::custom_lessons::mark_passed(&state.maker.text_being_checked.borrow());
            }
            state.maker.check_progress.replace(Some(Rc::new(progress)));
        }
        self.emit(&Event::Changed);
    }

    pub(super) fn on_lesson_search_progress(&self, progress: LessonSearchProgress) {
        if let Some(state) = &self.lesson_state {
            state.maker.search_progress.replace(Some(Rc::new(progress)));
        }
        self.emit(&Event::Changed);
    }

    /// Returns the worker's report on the lesson that's being edited.
    pub(crate) fn draft_report(&self) -> Rc<DraftReport> {
        self.lesson_state.as_ref().map(|state| state.maker.draft_report.borrow().clone()).unwrap_or_default()
    }

    /// Returns the check's progress, if one has started.
    pub(crate) fn lesson_check_progress(&self) -> Option<Rc<LessonCheckProgress>> {
        self.lesson_state.as_ref()?.maker.check_progress.borrow().clone()
    }

    /// Returns the search's progress, if one has started.
    pub(crate) fn lesson_search_progress(&self) -> Option<Rc<LessonSearchProgress>> {
        self.lesson_state.as_ref()?.maker.search_progress.borrow().clone()
    }
}

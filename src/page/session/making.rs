//! The worker's reports on the lesson that's being edited.

use super::{Event, Session};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::lesson::{DraftProblem, DraftReport, OptionVariant};
use terrarium_model::link::ToWorker;

#[derive(Default)]
pub(super) struct MakerReports {
    /// The source being edited, and whether to show the end of its run. `None` while a lesson is being taken.
    pub(super) text: RefCell<Option<(String, bool)>>,
    /// Whether the worker is ready for requests.
    pub(super) listens: Cell<bool>,
    made: RefCell<Rc<DraftReport>>,
    /// The source that is being checked.
    checking: RefCell<String>,
    checked: RefCell<Option<Rc<LessonCheckProgress>>>,
    searched: RefCell<Option<Rc<LessonSearchProgress>>>,
}

/// The progress of a lesson check.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct LessonCheckProgress {
    /// How many seeds have been checked.
    pub(crate) done: u64,
    /// The total number of seeds.
    pub(crate) of: u64,
    /// Whether the check has finished.
    pub(crate) over: bool,
    /// The problems found.
    pub(crate) wrong: Vec<DraftProblem>,
}

/// The progress of a search for changes.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct LessonSearchProgress {
    /// The progress in thousandths.
    pub(crate) permille: u16,
    /// Whether the search has finished.
    pub(crate) over: bool,
    pub(crate) found: Vec<OptionVariant>,
}

impl Session {
    /// Runs the lesson that's being edited. If it `is_new`, the previous lesson's state is dropped.
    pub(crate) fn make(&self, text: String, at_end: bool, is_new: bool) {
        let Some(teaching) = &self.teaches else { return };
        self.replace_failed_worker();
        let making = &teaching.making;
        making.checked.take();
        making.checking.take();
        // The worker abandons any search in progress.
        let is_over = making.searched.borrow().as_ref().is_none_or(|searched| searched.over);
        if is_new || !is_over {
            making.searched.take();
        }
        if is_new {
            making.made.take();
            teaching.forget();
        }
        making.text.replace(Some((text.clone(), at_end)));
        // A worker that's still starting asks for the lesson when it's ready.
        self.start_once();
        if making.listens.get() {
            self.ask(&ToWorker::Make { text, at_end });
        }
    }

    /// Checks a lesson with many seeds.
    pub(crate) fn check_lesson(&self, text: String) {
        self.teaches.iter().for_each(|teaching| teaching.making.checking.borrow_mut().clone_from(&text));
        self.is_checked(LessonCheckProgress { done: 0, of: 1, over: false, wrong: Vec::new() });
        self.ask(&ToWorker::CheckLesson { text });
    }

    /// Searches for changes that would make the other options correct.
    pub(crate) fn search(&self, text: String) {
        self.is_searched(LessonSearchProgress { permille: 0, over: false, found: Vec::new() });
        self.ask(&ToWorker::Search { text });
    }

    pub(super) fn is_made(&self, made: DraftReport) {
        if let Some(teaching) = &self.teaches {
            teaching.making.made.replace(Rc::new(made));
        }
        self.emit(&Event::Changed);
    }

    pub(super) fn is_checked(&self, checked: LessonCheckProgress) {
        if let Some(teaching) = &self.teaches {
            if checked.over && checked.wrong.is_empty() {
                crate::store::own::pass(&teaching.making.checking.borrow());
            }
            teaching.making.checked.replace(Some(Rc::new(checked)));
        }
        self.emit(&Event::Changed);
    }

    pub(super) fn is_searched(&self, searched: LessonSearchProgress) {
        if let Some(teaching) = &self.teaches {
            teaching.making.searched.replace(Some(Rc::new(searched)));
        }
        self.emit(&Event::Changed);
    }

    /// Returns the worker's report on the lesson that's being edited.
    pub(crate) fn made(&self) -> Rc<DraftReport> {
        self.teaches.as_ref().map(|teaching| teaching.making.made.borrow().clone()).unwrap_or_default()
    }

    /// Returns the check's progress, if one has started.
    pub(crate) fn checked(&self) -> Option<Rc<LessonCheckProgress>> {
        self.teaches.as_ref()?.making.checked.borrow().clone()
    }

    /// Returns the search's progress, if one has started.
    pub(crate) fn searched(&self) -> Option<Rc<LessonSearchProgress>> {
        self.teaches.as_ref()?.making.searched.borrow().clone()
    }
}

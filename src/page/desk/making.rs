//! What the worker says of a lesson that is being written.

use super::{Desk, Event};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::lesson::{Elsewhere, Made, Wrong};
use terrarium_model::link::ToWorker;

/// See the module.
#[derive(Default)]
pub(super) struct Making {
    /// What is made: the text, and whether its end is shown. None where a lesson is taken.
    pub(super) text: RefCell<Option<(String, bool)>>,
    /// Whether the worker listens.
    pub(super) listens: Cell<bool>,
    made: RefCell<Rc<Made>>,
    checked: RefCell<Option<Rc<Checked>>>,
    searched: RefCell<Option<Rc<Searched>>>,
}

/// How far a check is.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Checked {
    /// On how many seeds it has been.
    pub(crate) done: u64,
    /// Of how many.
    pub(crate) of: u64,
    /// Whether that is all.
    pub(crate) over: bool,
    /// What is wrong.
    pub(crate) wrong: Vec<Wrong>,
}

/// How far a search for changes is.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Searched {
    /// How much is done, in thousandths.
    pub(crate) permille: u16,
    /// Whether that is all.
    pub(crate) over: bool,
    /// What was found.
    pub(crate) found: Vec<Elsewhere>,
}

impl Desk {
    /// Runs a lesson that somebody writes. What was known of another lesson is forgotten if it `is_new`.
    pub(crate) fn make(&self, text: String, at_end: bool, is_new: bool) {
        let Some(teaching) = &self.teaches else { return };
        let making = &teaching.making;
        making.checked.take();
        // The worker gives up what it was searching for.
        let is_over = making.searched.borrow().as_ref().is_none_or(|searched| searched.over);
        if is_new || !is_over {
            making.searched.take();
        }
        if is_new {
            making.made.take();
            teaching.forget();
        }
        making.text.replace(Some((text.clone(), at_end)));
        // One that is on its way to listen asks for it when it does.
        self.start_once();
        if making.listens.get() {
            self.ask(&ToWorker::Make { text, at_end });
        }
    }

    /// Has a lesson checked on many seeds.
    pub(crate) fn check_lesson(&self, text: String) {
        self.is_checked(Checked { done: 0, of: 1, over: false, wrong: Vec::new() });
        self.ask(&ToWorker::CheckLesson { text });
    }

    /// Has changes searched with which other options would be right.
    pub(crate) fn search(&self, text: String) {
        self.is_searched(Searched { permille: 0, over: false, found: Vec::new() });
        self.ask(&ToWorker::Search { text });
    }

    pub(super) fn is_made(&self, made: Made) {
        if let Some(teaching) = &self.teaches {
            teaching.making.made.replace(Rc::new(made));
        }
        self.say(&Event::Changed);
    }

    pub(super) fn is_checked(&self, checked: Checked) {
        if let Some(teaching) = &self.teaches {
            teaching.making.checked.replace(Some(Rc::new(checked)));
        }
        self.say(&Event::Changed);
    }

    pub(super) fn is_searched(&self, searched: Searched) {
        if let Some(teaching) = &self.teaches {
            teaching.making.searched.replace(Some(Rc::new(searched)));
        }
        self.say(&Event::Changed);
    }

    /// What there is to know of the lesson that is made.
    pub(crate) fn made(&self) -> Rc<Made> {
        self.teaches.as_ref().map(|teaching| teaching.making.made.borrow().clone()).unwrap_or_default()
    }

    /// How far its check is, if there is one.
    pub(crate) fn checked(&self) -> Option<Rc<Checked>> {
        self.teaches.as_ref()?.making.checked.borrow().clone()
    }

    /// How far the search for changes is, if there is one.
    pub(crate) fn searched(&self) -> Option<Rc<Searched>> {
        self.teaches.as_ref()?.making.searched.borrow().clone()
    }
}

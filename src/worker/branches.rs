//! Handles branches in the worker: what-ifs and side-by-side comparisons.

use super::Worker;
use crate::tasks::SLICE_MS;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::compare::{BranchEdit, PairRequest, PairResponse, Sides, WhatIf};
use terrarium_model::link::Notification;
use terrarium_model::playback::Goal;
use terrarium_teach::lesson::Lesson;
use terrarium_watch::compare::{Pair, PairExt};

#[derive(Default)]
pub(super) struct ComparisonState {
    /// The open lesson and its seed.
    pub(super) lesson: RefCell<Option<(Lesson, u64)>>,
    pair: RefCell<Option<Pair>>,
    is_preparing: Cell<bool>,
}

impl Worker {
    /// Sends the list of branches to the page.
    pub(super) fn send_branches(&self) {
        if let Some(run) = self.run.borrow().as_ref() {
            self.notify(Notification::Branches(run.branches.list()));
        }
    }

    pub(super) fn start_what_if(self: Rc<Self>, what_if: &WhatIf) {
        self.finish_seeking();
        if let Some(run) = self.run.borrow_mut().as_mut() {
            run.branches.what_if(what_if);
        }
        self.seek(Goal::WhatIf);
    }

    /// Renames or removes a branch.
    pub(super) fn edit_branch(&self, edit: &BranchEdit) {
        self.finish_seeking();
        if let Some(run) = self.run.borrow_mut().as_mut() {
            run.branches.edit(edit);
            self.notify(Notification::Undoable(run.undoable()));
        }
        self.send_branches();
    }

    /// Handles a comparison request from the page.
    pub(super) fn handle_pair_request(self: Rc<Self>, request: PairRequest) {
        match request {
            PairRequest::Open(sides) => {
                let pair =
                    self.create_pair(sides).map_err(|reason| self.send_pair_response(PairResponse::Refused(reason)));
                self.comparison.pair.replace(pair.ok());
                self.comparison.is_preparing.set(true);
                self.prepare_pair();
            }
            // This request was meant for the previous comparison.
            PairRequest::Advance(_) | PairRequest::Seek(_) if self.comparison.is_preparing.get() => {}
            PairRequest::Advance(to) | PairRequest::Seek(to) => {
                if let Some(pair) = self.comparison.pair.borrow_mut().as_mut() {
                    self.send_pair_response(pair.move_sides(to, request == PairRequest::Seek(to)));
                }
            }
            PairRequest::Close => drop(self.comparison.pair.take()),
        }
    }

    fn create_pair(&self, sides: Sides) -> Result<Pair, String> {
        self.finish_seeking();
        match (sides, &*self.comparison.lesson.borrow()) {
            (Sides::Bet(option), Some((lesson, seed))) => lesson.compare_with_option(option, *seed),
            (Sides::Bet(_), None) => Err("No lesson is open.".into()),
            (Sides::Modes, _) => {
                Pair::of_modes(self.run.borrow().as_ref().ok_or("No session is open.")?.branches.open())
            }
            (Sides::Branches(ids), _) => {
                let pair = self.run.borrow().as_ref().and_then(|run| Pair::of_branches(&run.branches, ids));
                pair.ok_or_else(|| "This session doesn’t have both of these branches.".into())
            }
        }
    }

    fn prepare_pair(self: Rc<Self>) {
        let started_ms = self.clock_ms();
        while self.clock_ms() - started_ms < SLICE_MS {
            let mut pair = self.comparison.pair.borrow_mut();
            let Some(pair) = pair.as_mut().filter(|_| self.comparison.is_preparing.get()) else { return };
            if let Some(opened) = pair.poll() {
                self.comparison.is_preparing.set(false);
                return self.send_pair_response(opened);
            }
        }
        Timeout::new(0, move || self.prepare_pair()).forget();
    }

    fn send_pair_response(&self, response: PairResponse) {
        self.notify(Notification::Pair(Box::new(response)));
    }
}

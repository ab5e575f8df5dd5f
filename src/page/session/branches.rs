//! The session's branches, what-ifs, and comparisons.

use super::{Event, Session};
use std::cell::{Cell, RefCell};
use terrarium_model::compare::{BranchEdit, BranchList, PairRequest, PairResponse, WhatIf};
use terrarium_model::link::ToWorker;
use terrarium_model::playback::Player;
use yew::Callback;

/// The worker's latest report on the branches.
#[derive(Default)]
pub(super) struct Branching {
    list: RefCell<BranchList>,
    /// Whether a what-if is being computed.
    pub(super) computes: Cell<bool>,
    /// The comparison view's callback.
    comparer: RefCell<Callback<Option<PairResponse>>>,
}

impl Session {
    /// Returns the branches. The open one grows during playback.
    pub(crate) fn branches(&self) -> BranchList {
        let mut list = self.branching.list.borrow().clone();
        if let Some(open) = list.all.iter_mut().find(|view| view.branch.id == list.open) {
            open.end.0 = self.with(Player::end).unwrap_or_default() as u64;
        }
        list
    }

    pub(super) fn has_branches(&self, list: BranchList) {
        self.branching.list.replace(list);
        self.emit(&Event::Changed);
    }

    /// Renames or removes a branch.
    pub(crate) fn edit_branch(&self, edit: BranchEdit) {
        self.ask(&ToWorker::EditBranch(edit));
    }

    /// Sends the worker's comparison updates to `comparer` from now on, and `None` when another session opens.
    pub(crate) fn hear_pair(&self, comparer: Callback<Option<PairResponse>>) {
        self.branching.comparer.replace(comparer);
    }

    pub(super) fn tell_pair(&self, news: Option<PairResponse>) {
        let comparer = self.branching.comparer.borrow().clone();
        comparer.emit(news);
    }

    /// Sends a request about a comparison.
    pub(crate) fn ask_pair(&self, action: PairRequest) {
        self.ask(&ToWorker::Pair(action));
    }

    /// Pauses playback if it's running.
    pub(crate) fn stand_still(&self) {
        if self.playing() {
            self.play(false);
        }
    }

    /// Computes a what-if, and opens its branch.
    pub(crate) fn what_if(&self, what: WhatIf) {
        self.stand_still();
        self.branching.computes.set(true);
        self.ask(&ToWorker::WhatIf(what));
        self.emit(&Event::Changed);
    }

    /// Whether a what-if is being computed.
    pub(crate) fn computes_what_if(&self) -> bool {
        self.branching.computes.get()
    }

    /// Cancels the what-if in progress.
    pub(crate) fn cancel_what_if(&self) {
        if self.computes_what_if() {
            self.pull_back();
        }
    }
}

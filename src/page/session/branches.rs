//! The session's branches, what-ifs, and comparisons.

use super::{Event, Session};
use crate::base::SimTime;
use std::cell::{Cell, RefCell};
use terrarium_model::activity::CANCEL_SCRIPT;
use terrarium_model::compare::{BranchEdit, BranchList, PairRequest, PairResponse, WhatIf};
use terrarium_model::link::Instruction;
use terrarium_model::playback::{Goal, Player};
use yew::Callback;

/// The worker's latest report on the branches.
#[derive(Default)]
pub(super) struct Branching {
    list: RefCell<BranchList>,
    /// The branch and the time that the user was at, while a what-if is being computed.
    origin: Cell<Option<(u32, SimTime)>>,
    /// Whether that what-if is a rerun, which stays open.
    is_rerun: Cell<bool>,
    /// The comparison view's callback.
    comparison_listener: RefCell<Callback<Option<PairResponse>>>,
}

impl Branching {
    /// Resets the state for a new session or worker.
    pub(super) fn reset(&self) {
        self.origin.take();
        self.is_rerun.take();
    }
}

impl Session {
    /// Whether a scenario's script will keep running, even though this branch doesn't show its steps.
    pub(crate) fn has_hidden_script(&self) -> bool {
        !self.has_tour() && self.activity().has_script_left
    }

    pub(crate) fn cancel_script(&self) {
        self.run_command(CANCEL_SCRIPT);
    }

    /// Whether the user has changed the cluster.
    pub(crate) fn has_changes(&self) -> bool {
        self.has_commands() || self.branches().all.len() > 1
    }

    /// Goes to a moment in a branch.
    pub(crate) fn open_branch(&self, id: u32, at: SimTime) {
        self.seek(Goal::Branch(id));
        self.seek(Goal::Time(at));
    }

    /// Handles the end of a what-if. The worker has opened its branch if it `succeeded`, so this goes back, unless it's
    /// a rerun.
    pub(super) fn on_what_if(&self, succeeded: bool) {
        let Some((branch, at)) = self.branching.origin.take() else { return };
        if self.branching.is_rerun.take() {
            self.emit(&Event::RerunFinished(succeeded));
        } else if succeeded {
            self.emit(&Event::Branched([branch, self.branches().open]));
            self.open_branch(branch, at);
        }
    }

    /// Returns the branches. The open one grows during playback.
    pub(crate) fn branches(&self) -> BranchList {
        let mut list = self.branching.list.borrow().clone();
        if let Some(open) = list.all.iter_mut().find(|view| view.branch.id == list.open) {
            open.end.0 = self.with_player(Player::end).unwrap_or_default() as u64;
        }
        list
    }

    pub(super) fn on_branches(&self, list: BranchList) {
        self.branching.list.replace(list);
        self.emit(&Event::Changed);
    }

    /// Renames or removes a branch.
    pub(crate) fn edit_branch(&self, edit: BranchEdit) {
        self.send(&Instruction::EditBranch(edit));
    }

    /// Sends the worker's comparison updates to `listener` from now on, and `None` when another session opens.
    pub(crate) fn set_comparison_listener(&self, listener: Callback<Option<PairResponse>>) {
        self.branching.comparison_listener.replace(listener);
    }

    pub(super) fn notify_comparison_listener(&self, response: Option<PairResponse>) {
        let listener = self.branching.comparison_listener.borrow().clone();
        listener.emit(response);
    }

    pub(crate) fn send_comparison_request(&self, request: PairRequest) {
        self.send(&Instruction::Pair(request));
    }

    pub(crate) fn pause_if_playing(&self) {
        if self.is_playing() {
            self.set_playing(false);
        }
    }

    /// Computes a what-if in a new branch. The user stays where they are.
    pub(crate) fn start_what_if(&self, what_if: WhatIf) {
        self.pause_if_playing();
        self.branching.origin.set(Some((self.branches().open, SimTime(self.playhead() as u64))));
        self.send(&Instruction::WhatIf(what_if));
        self.emit(&Event::Changed);
    }

    /// Computes a what-if from the branch `parent`, and opens its branch.
    pub(crate) fn start_rerun(&self, parent: u32, what_if: WhatIf) {
        if self.branches().open != parent {
            self.seek(Goal::Branch(parent));
        }
        self.start_what_if(what_if);
        self.branching.is_rerun.set(true);
    }

    pub(crate) fn is_computing_what_if(&self) -> bool {
        self.branching.origin.get().is_some()
    }

    /// Cancels the what-if in progress.
    pub(crate) fn cancel_what_if(&self) {
        if self.is_computing_what_if() {
            self.rewind_to_playhead();
        }
    }
}

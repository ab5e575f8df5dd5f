//! The list of a session's branches.

use crate::base::SimTime;
use crate::base::reports::Branch;
use serde::{Deserialize, Serialize};

/// What can be done to the list of branches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BranchEdit {
    /// Give a branch another name.
    Rename(u32, String),
    /// Remove a branch. The first one and the open one stay.
    Remove(u32),
}

/// The branches, as the page lists them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchList {
    /// All of them, the oldest first.
    pub all: Vec<BranchView>,
    /// The number of the one that is open.
    pub open: u32,
    /// Why the last what-if made no branch.
    pub refused: Option<String>,
}

/// A branch in the list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchView {
    /// The branch.
    pub branch: Branch,
    /// Where its history ends.
    pub end: SimTime,
}

impl BranchList {
    /// The branch with a number.
    pub fn get(&self, id: u32) -> Option<&Branch> {
        self.all.iter().map(|view| &view.branch).find(|branch| branch.id == id)
    }

    /// The two to compare unless somebody picks others: the open branch and its parent, or else the newest branch.
    pub fn pair(&self) -> Option<[u32; 2]> {
        match &self.get(self.open)?.fork {
            Some(fork) => Some([fork.parent, self.open]),
            None => self.all[1..].last().map(|newest| [self.open, newest.branch.id]),
        }
    }
}

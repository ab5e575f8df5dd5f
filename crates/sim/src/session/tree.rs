//! Stores a session's branches in a save.
//!
//! The save itself is the open branch, so anything that reads saves can play it. The tree is appended after a tag.
//! Every other branch is a complete save, so it stays valid if its parent is undone or removed.

use super::load::LoadError;
use super::save::Save;
pub use crate::base::reports::{Branch, ChangedSetting, Fork};
use serde::{Deserialize, Serialize};

const TAG: &[u8] = b"TREE";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tree {
    /// The branches in ID order, each with its save. The open branch has `None`.
    pub branches: Vec<(Branch, Option<Vec<u8>>)>,
    /// The ID of the next branch.
    pub next: u32,
}

impl Default for Tree {
    fn default() -> Self {
        Self { branches: vec![(Branch::default(), None)], next: 1 }
    }
}

impl Tree {
    /// Returns a save's tree. A save without one has a single branch.
    ///
    /// # Errors
    /// Fails if the bytes aren't a save that this version can read.
    pub fn of(save: &[u8]) -> Result<Self, LoadError> {
        Ok(Save::from_bytes(save)?.tree)
    }

    /// Parses the tree from the start of a save's appended data, and returns the remaining bytes too.
    pub(super) fn take_from_bytes(bytes: &[u8]) -> Result<(Self, &[u8]), LoadError> {
        let Some(bytes) = bytes.strip_prefix(TAG) else { return Ok((Self::default(), bytes)) };
        postcard::take_from_bytes::<Self>(bytes).ok().filter(|(tree, _)| tree.is_valid()).ok_or(LoadError::Corrupted)
    }

    /// Appends the tree to a save's body, unless it is the default.
    pub(super) fn append(&self, mut body: Vec<u8>) -> Vec<u8> {
        if *self == Self::default() {
            return body;
        }
        body.extend_from_slice(TAG);
        postcard::to_extend(self, &mut body).expect("serializing to memory cannot fail");
        body
    }

    /// Checks that exactly one branch is open, IDs increase, and every branch except the first has an older parent.
    fn is_valid(&self) -> bool {
        let is_valid_branch = |(n, (branch, _)): (usize, &(Branch, _))| {
            let mut older = self.branches[..n].iter().map(|(it, _)| it.id);
            branch.id < self.next
                && older.clone().all(|id| id < branch.id)
                && branch.fork.as_ref().map_or(n == 0, |fork| older.any(|id| id == fork.parent))
        };
        let open = self.branches.iter().filter(|(_, save)| save.is_none()).count();
        open == 1 && self.next < u32::MAX / 2 && self.branches.iter().enumerate().all(is_valid_branch)
    }
}

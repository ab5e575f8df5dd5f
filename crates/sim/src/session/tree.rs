//! The branches of a session, as a save holds them.
//!
//! The save itself is the branch that is open, so whatever reads a save can play that one. The tree follows it, behind a tag.
//! Each other branch is a whole save: it stays true when its parent is undone or removed.

use super::load::LoadError;
use super::save::Save;
pub use crate::base::reports::{Branch, ChangedSetting, Fork};
use serde::{Deserialize, Serialize};

const TAG: &[u8] = b"TREE";

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tree {
    /// The branches by number, each with its save. The one that is open has none.
    pub branches: Vec<(Branch, Option<Vec<u8>>)>,
    /// The number of the next branch.
    pub next: u32,
}

impl Default for Tree {
    fn default() -> Self {
        Self { branches: vec![(Branch::default(), None)], next: 1 }
    }
}

impl Tree {
    /// The tree of a save. A save without one has a single branch.
    ///
    /// # Errors
    /// When the bytes are no save that this version reads.
    pub fn of(save: &[u8]) -> Result<Self, LoadError> {
        Ok(Save::from_bytes(save)?.tree)
    }

    /// Takes the tree from the front of what is appended to a save.
    pub(super) fn take(bytes: &[u8]) -> Result<(Self, &[u8]), LoadError> {
        let Some(bytes) = bytes.strip_prefix(TAG) else { return Ok((Self::default(), bytes)) };
        postcard::take_from_bytes::<Self>(bytes).ok().filter(|(tree, _)| tree.is_valid()).ok_or(LoadError::Corrupted)
    }

    /// Appends it to a save, unless it says nothing.
    pub(super) fn append(&self, mut body: Vec<u8>) -> Vec<u8> {
        if *self == Self::default() {
            return body;
        }
        body.extend_from_slice(TAG);
        postcard::to_extend(self, body).expect("a save can be written to memory")
    }

    /// One branch is open, numbers rise, and each branch but the first has an older one as its parent.
    fn is_valid(&self) -> bool {
        let fits = |(n, (branch, _)): (usize, &(Branch, _))| {
            let mut older = self.branches[..n].iter().map(|(it, _)| it.id);
            branch.id < self.next
                && older.clone().all(|id| id < branch.id)
                && branch.fork.as_ref().map_or(n == 0, |fork| older.any(|id| id == fork.parent))
        };
        let open = self.branches.iter().filter(|(_, save)| save.is_none()).count();
        open == 1 && self.next < u32::MAX / 2 && self.branches.iter().enumerate().all(fits)
    }
}

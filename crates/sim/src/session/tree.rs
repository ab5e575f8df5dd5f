//! The branches of a session, as a save holds them.
//!
//! The save itself is the branch that is open, so whatever reads a save can play that one. The tree follows it, behind a tag.
//! Each other branch is a whole save: it stays true when its parent is undone or removed.

use super::load::LoadError;
use super::save::Save;
use crate::base::SimTime;
use serde::{Deserialize, Serialize};

const TAG: &[u8] = b"TREE";

/// One history of a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Branch {
    /// Its number. No other branch of the session ever gets it.
    pub id: u32,
    /// Its name.
    pub name: String,
    /// Where it leaves another branch; none for the first.
    pub fork: Option<Fork>,
}

/// Where and how a branch leaves its parent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fork {
    /// The parent's number.
    pub parent: u32,
    /// The moment.
    pub at: SimTime,
    /// The command that started the branch.
    pub line: String,
    /// The setting that this command changes, if somebody picked one.
    pub setting: Option<ChangedSetting>,
    /// How many commands the branch had when it was made. Undo takes them back together with the branch.
    pub commands: u32,
}

/// A setting that has another value in a branch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedSetting {
    /// Its name.
    pub name: String,
    /// Its value in the parent, and in the branch.
    pub values: [String; 2],
}

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tree {
    /// The branches by number, each with its save. The one that is open has none.
    pub branches: Vec<(Branch, Option<Vec<u8>>)>,
    /// The number of the next branch.
    pub next: u32,
}

impl Fork {
    /// The change in a few words: `acks=all`, `crash broker 2`.
    pub fn change(&self) -> String {
        // Without its input, such as a program's whole source.
        let command = self.line.split(" <<").next().unwrap_or_default();
        self.setting.as_ref().map_or_else(|| command.to_owned(), |it| format!("{}={}", it.name, it.values[1]))
    }
}

impl Default for Branch {
    fn default() -> Self {
        Self { id: 0, name: "main".into(), fork: None }
    }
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

//! The branches of a session's history.

use crate::SimTime;
use serde::{Deserialize, Serialize};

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

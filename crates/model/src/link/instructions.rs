//! The messages from the page that get no response.

use super::{Entry, SetUp};
use crate::base::SimTime;
use crate::base::reports::Options;
use crate::compare::{BranchEdit, PairRequest, WhatIf};
use crate::playback::Goal;
use serde::{Deserialize, Serialize};

/// Something for the worker to do. It runs one task at a time: advancing, finding an event, stepping, or seeking.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Instruction {
    /// Journal entries from earlier page loads that may not have been saved. Sent before [`Self::Open`].
    LoadJournal {
        /// The number of the last entry written by any page.
        last: u64,
        /// The entries that may be missing from the save.
        unsaved: Vec<Entry>,
    },
    /// Opens the saved session, or starts a new one from this script if there isn't one.
    Open {
        script: String,
        /// The seed for a new session. `None` picks one at random.
        seed: Option<u64>,
        /// Ignores browser storage: the session starts from the script and stays in memory.
        is_temporary: bool,
        /// The session that a temporary one continues, instead of running its script.
        link: Option<String>,
        /// Sets the saved session aside. That's the way out of a session that crashes whenever it's replayed.
        skips_save: bool,
    },
    /// Starts a lesson. The worker has no other session and stores nothing.
    OpenLesson {
        id: String,
        seed: u64,
        /// Skips the setup animation and starts at the prediction.
        reduced_motion: bool,
        /// The lesson's text, if it isn't part of the course.
        text: Option<String>,
    },
    /// Runs a draft lesson and reports what it offers and what's still missing.
    RunDraft {
        text: String,
        /// Shows the end of the lesson instead of the moment of the prediction.
        at_end: bool,
    },
    /// Checks a lesson against many seeds.
    CheckLesson { text: String },
    /// Searches for changes that would make a lesson's other options correct.
    SearchOptions { text: String },
    /// Replaces the current session with a new one started from this script.
    Restart {
        script: String,
        /// `None` picks a seed at random.
        seed: Option<u64>,
    },
    /// Simulates up to the given time.
    Advance { to: SimTime },
    /// The same, for a period that the page jumps over instead of playing it.
    Skip { to: SimTime },
    /// Jumps to another point in history.
    Seek { goal: Goal },
    /// Simulates up to the next notable event, but no further than `within`.
    FindEvent { within: SimTime },
    /// Simulates one step.
    Step,
    /// Simulates a what-if and opens its branch. It finishes like a seek to [`Goal::WhatIf`].
    WhatIf(WhatIf),
    /// Renames or removes a branch.
    EditBranch(BranchEdit),
    /// Controls the side-by-side view of two histories.
    Pair(PairRequest),
    /// Searches for faults that break a setup. The worker does nothing else.
    Explore {
        setup: SetUp,
        /// The condition that must never be true.
        never: String,
        /// What the search may try.
        options: Options,
    },
    /// Stops the search and reports its results so far.
    StopExploring,
    /// Lists the saved sessions.
    ListSaves,
    /// Saves a copy of the session under a title.
    SaveCopy { title: String },
    /// Opens a saved session, after adding the current one to the saved sessions.
    OpenSave {
        /// The storage key.
        key: String,
    },
    /// Renames a saved session.
    Rename {
        /// The storage key, or `None` for the current session.
        key: Option<String>,
        title: String,
    },
    /// Deletes a saved session.
    RemoveSave {
        /// The storage key.
        key: String,
    },
    /// Adds a file to the saved sessions if it's a valid save.
    ImportSave {
        bytes: Vec<u8>,
        /// The title for a save that has none.
        title: Option<String>,
    },
    /// Reports what the session's script printed, and whether its expectations were met.
    ShowScriptOutput,
}

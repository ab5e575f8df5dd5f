//! The protocol between the page and the worker. Messages are encoded with postcard, and sent through `postMessage`.
//!
//! A [`Request`] gets at most one typed response. An [`Instruction`] gets none, and the worker reports its
//! effects in [`Notification`]s.

mod export;
mod instructions;
mod notifications;
mod parsing;
mod questions;
pub mod requests;

pub use instructions::Instruction;
pub use notifications::Notification;
pub use parsing::{ConfigFinding, ConfigReport, DescribedCluster};
pub use requests::{AnyRequest, Request};

pub use export::{File, Format};
pub use questions::{Answer, Question};

use crate::base::reports::SearchGoal;
use crate::base::{SimDuration, SimTime};
use crate::compare::{BranchEdit, WhatIf};
use crate::playback::{Goal, Position, StageFrame};
use crate::scene::Scene;
use crate::timeline::TimelineDelta;
use crate::tour::Tour;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A message from the page to the worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PageMessage {
    Request { id: u32, request: AnyRequest },
    Instruction(Instruction),
}

/// A message from the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum WorkerMessage {
    Response {
        id: u32,
        /// The encoded [`Request::Response`], or `None` if the worker dropped the request because it no longer applies.
        body: Option<Vec<u8>>,
    },
    Notification(Notification),
}

impl PageMessage {
    /// Returns whether the worker holds the message back until it has opened a session.
    pub fn needs_session(&self) -> bool {
        match self {
            Self::Request { request, .. } => request.needs_session(),
            Self::Instruction(instruction) => !matches!(
                instruction,
                Instruction::LoadJournal { .. }
                    | Instruction::Open { .. }
                    | Instruction::OpenLesson { .. }
                    | Instruction::RunDraft { .. }
                    | Instruction::Explore { .. }
                    | Instruction::StopExploring
            ),
        }
    }

    /// Returns the action to journal for this message, or `None` if it makes no lasting change.
    pub fn journal_action(&self) -> Option<JournalAction> {
        Some(match self {
            Self::Request { request: AnyRequest::RunCommand(command), .. } => JournalAction::Line(command.line.clone()),
            Self::Instruction(Instruction::Seek { goal: Goal::Undo }) => JournalAction::Undo,
            Self::Instruction(Instruction::Seek { goal: Goal::Redo }) => JournalAction::Redo,
            Self::Instruction(Instruction::Seek { goal: Goal::Branch(id) }) => JournalAction::Branch(*id),
            Self::Instruction(Instruction::WhatIf(what_if)) => JournalAction::WhatIf(what_if.clone()),
            Self::Instruction(Instruction::EditBranch(edit)) => JournalAction::EditBranch(edit.clone()),
            _ => return None,
        })
    }
}

/// A user action on a session.
///
/// The page writes it to its journal before sending it to the worker, because journal writes are synchronous. If the
/// page closes before the session is saved, the action is replayed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalAction {
    /// Runs a script line.
    Line(String),
    Undo,
    Redo,
    /// Opens the branch with this ID.
    Branch(u32),
    WhatIf(WhatIf),
    /// Renames or removes a branch.
    EditBranch(BranchEdit),
}

/// An entry in the page's journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The sequence number. The page and the worker both increment it for every message that has a [`PageMessage::journal_action`].
    pub number: u64,
    pub session: u64,
    pub act: JournalAction,
    pub at: SimTime,
    /// The simulation's step count, if the page knows it.
    pub steps: Option<u64>,
}

/// The parts of a session that the explorer needs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SetUp {
    pub script: String,
    pub seed: u64,
    /// The commands in the open branch, with their times.
    pub typed: Vec<(SimTime, String)>,
    /// The end of the session's history.
    pub end: SimTime,
    /// Guarantees that the user may want to check.
    pub promises: Vec<SearchGoal>,
}

/// A link to a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    /// The part of the URL after `#session=`.
    pub link: String,
    /// The time at which the link opens.
    pub at: SimTime,
}

/// An entry in the list of saved sessions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedSessionEntry {
    /// The storage key.
    pub key: String,
    pub title: Option<String>,
    /// The size in bytes.
    pub size: u64,
    /// The simulated time it reached, or `None` if the save is unreadable.
    pub at: Option<SimTime>,
    /// The number of commands the user typed.
    pub commands: u32,
}

/// The state of a session that was just started or resumed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Opened {
    pub title: Option<String>,
    pub scene: Scene,
    /// The most recent messages and log lines, used to fill the lists and to show messages that are still in flight.
    pub recent: StageFrame,
    /// The full history so far, for the timeline.
    pub history: TimelineDelta,
    pub position: Position,
    /// The duration of a typical network hop.
    pub hop: SimDuration,
    pub seed: u64,
    /// Whether the session opens paused, as it does from a link to a specific moment.
    pub is_paused: bool,
    /// The guided tour for the session's script or lesson.
    pub tour: Option<Tour>,
}

/// The reason a command was rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandRejection {
    /// What was found and what was expected.
    pub message: String,
    /// The 1-based column of the error.
    pub column: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SaveStatus {
    /// Saved in this browser.
    Saved,
    /// Kept in memory only.
    MemoryOnly,
    /// Saving failed, and the worker will retry.
    Failing,
}

/// A notice to the user about the session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    /// The browser denied access to storage.
    NoStorage {
        /// The browser's error message.
        reason: String,
    },
    /// Another tab has this session open, so this tab has an unsaved copy.
    OtherTab,
    /// The saved session was unreadable. It was set aside, and a new one was started.
    SetAside {
        /// The storage key of the unreadable save.
        key: String,
        reason: String,
    },
    /// The scenario's script can't continue, but the simulation can.
    ScriptStopped {
        /// The line and what's wrong with it.
        reason: String,
    },
    /// A saved session couldn't be opened, so the current one stays open.
    NotOpened { reason: String },
    /// The worker stopped, and a new one resumed from the last save.
    Recovered {
        /// Why the old worker stopped.
        reason: String,
    },
    SaveFailed {
        /// The browser's error message.
        reason: String,
    },
    /// The session was saved by an earlier version, and it replays differently in this one.
    HistoryDiffers {
        /// The storage key of the original save.
        key: String,
        /// A sentence that says when the histories diverge.
        how: String,
    },
    /// Saving works again.
    SavedAgain,
    /// A new version of the page is available.
    NewVersion,
    /// A script that the user opened has finished.
    ScriptRan {
        seed: u64,
        /// The lines whose expectations or tools failed.
        failed: Vec<u32>,
    },
    /// One of the script's `#:` lines has a problem. The script runs anyway.
    TourProblem {
        /// The line and what's wrong with it.
        reason: String,
    },
}

/// Encodes a message with postcard.
pub fn encode<T: Serialize>(message: &T) -> Vec<u8> {
    postcard::to_vec(message).expect("messages between the page and the worker are always serializable")
}

/// Decodes a message, or returns `None` if the bytes are invalid.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}

/// What the page shows about a lesson apart from its text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LessonDetails {
    /// The commands that run after the prediction.
    pub commands: Vec<String>,
    /// For an incident, the number of commands it takes to find the cause.
    pub par: Option<usize>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_waits_for_the_session_and_is_journaled_but_parsing_is_not() {
        let command = requests::RunCommand { entry: 7, line: "heal".into(), starts_branch: true, is_detour: false };
        let command = PageMessage::Request { id: 1, request: command.into() };
        assert!(command.needs_session());
        assert_eq!(command.journal_action(), Some(JournalAction::Line("heal".into())));
        assert_eq!(decode(&encode(&command)), Some(command));

        let parse = PageMessage::Request { id: 2, request: requests::ParseScript { text: "heal".into() }.into() };
        assert!(!parse.needs_session());
        assert_eq!(parse.journal_action(), None);
    }
}

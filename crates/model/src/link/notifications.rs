//! The messages from the worker that aren't responses.

use super::{CommandRejection, LessonDetails, Notice, Opened, SaveStatus, SavedSessionEntry};
use crate::base::SimTime;
use crate::base::reports::Progress;
use crate::compare::{BranchList, PairResponse};
use crate::lesson::{DraftProblem, DraftReport, OptionVariant, ResolvedLesson};
use crate::playback::{Goal, Position, SeekResult, StageFrame, Undoable};
use crate::save::Mark;
use crate::terminal::Vocabulary;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Notification {
    /// The worker has started and is listening.
    Ready,
    /// A saved session is being replayed.
    Loading {
        /// Progress, in thousandths.
        permille: u16,
    },
    /// The lesson that's starting, filled in from its run. Its session follows.
    Lesson(Box<ResolvedLesson>),
    /// The report on a draft lesson.
    DraftReport(Box<DraftReport>),
    /// The progress of a lesson check.
    LessonCheckProgress {
        /// The number of seeds checked so far.
        done: u64,
        /// The total number of seeds.
        total: u64,
        /// Whether the check has finished.
        is_finished: bool,
        /// The problems found.
        problems: Vec<DraftProblem>,
    },
    /// The progress of the search for changes that make a lesson's other options correct.
    OptionSearchProgress {
        /// Progress, in thousandths.
        permille: u16,
        /// Whether the search has finished.
        is_finished: bool,
        found: Vec<OptionVariant>,
    },
    /// The session is open.
    Opened(Box<Opened>),
    /// Newly simulated history.
    Frames {
        /// One frame per step, in order.
        frames: Vec<StageFrame>,
        /// How far the simulation has advanced.
        computed: Position,
        /// The end of history, if it's after `computed`.
        tip: Option<Position>,
        /// Whether this is the last batch for the task.
        done: bool,
    },
    /// The result of a seek.
    SeekFinished {
        goal: Goal,
        /// `None` if there is no such point in history.
        result: Option<Box<SeekResult>>,
    },
    /// The user acted in the past, so a new branch starts after the first `events` events.
    Branched {
        events: u64,
    },
    /// The commands available to undo and redo have changed.
    Undoable(Undoable),
    Branches(BranchList),
    /// An update for the side-by-side view of two histories.
    Pair(Box<PairResponse>),
    /// The save status.
    Saved {
        status: SaveStatus,
        /// Identifies what was saved, if the storage outlives the page.
        mark: Option<Mark>,
    },
    Notice(Notice),
    /// The commands in a session that was resumed, with their times and results.
    EarlierCommands(Vec<(SimTime, String, Result<String, CommandRejection>)>),
    /// The current breakpoints.
    Breakpoints(Vec<String>),
    /// The explorer's progress.
    ExplorerProgress(Progress),
    /// The saved sessions, and the outcome of the last instruction about them.
    Saves {
        saves: Vec<SavedSessionEntry>,
        /// Why the last instruction failed, if it did, as a sentence fragment.
        failure: Option<String>,
    },
    /// The session was renamed.
    Renamed {
        title: String,
    },
    /// The worker can't continue.
    Failed {
        /// The reason, as a full sentence.
        message: String,
    },
    /// What the script's commands printed: the time, the command, and its output or error.
    ScriptOutput(Vec<(SimTime, String, Result<String, CommandRejection>)>),
    /// The terminal's completions. Sent once, before [`Self::Ready`].
    Vocabulary(Box<Vocabulary>),
    /// Extra details for the [`Self::Lesson`] that follows.
    LessonDetails(LessonDetails),
    /// The engine is still downloading. The page sends this to itself.
    Downloading {
        /// Progress, in thousandths.
        permille: u16,
    },
}

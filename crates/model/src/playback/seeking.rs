//! Seek targets, and the worker's response to a seek.

use super::frame::{Position, StageFrame};
use crate::base::SimTime;
use crate::timeline::TimelineDelta;
use crate::tour::Tour;
use serde::{Deserialize, Serialize};

/// The target of a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Goal {
    /// A time, clamped to the end of history.
    Time(SimTime),
    /// The point after this many simulation steps.
    Steps(u64),
    /// The point before the last command, as if it had never been run.
    Undo,
    /// The point from which the last undo started.
    Redo,
    /// An earlier time. Everything after it was computed ahead but never shown, so it isn't part of history.
    Unseen(SimTime),
    /// The same time in the branch with this ID.
    Branch(u32),
    /// The branch of the most recently prepared what-if.
    WhatIf,
}

/// The result of a seek.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SeekResult {
    /// The scene's changes since the last frame, and the most recent messages and log lines.
    pub frame: StageFrame,
    /// The end of history, if it's after this point.
    pub tip: Option<Position>,
    /// After an undo, the number of events that remain in history.
    pub undone: Option<u64>,
    /// After a switch to another branch, its full history and the parts that redo can restore.
    pub branch: Option<(TimelineDelta, Vec<TimelineDelta>)>,
    /// After a switch to another branch, that branch's tour.
    pub tour: Option<Tour>,
}

/// The commands that undo and redo would apply to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Undoable {
    pub undo: Option<String>,
    pub redo: Option<String>,
}

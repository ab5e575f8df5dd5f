//! The messages that the page and the worker exchange about a comparison of two histories.

use crate::base::{SimDuration, SimTime};
use crate::playback::{Position, SeekResult, StageFrame};
use crate::presentation::Subject;
use crate::scene::{Scene, Tone};
use crate::stage::Selection;
use crate::timeline::{MarkKind, TimelineDelta};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The two histories to compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sides {
    /// Two branches, by ID.
    Branches([u32; 2]),
    /// A lesson's run, and the run in which this option is correct.
    Bet(usize),
    /// The open branch in ZooKeeper mode and in KRaft mode.
    Modes,
}

/// A request from the page about a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PairRequest {
    /// Starts a comparison.
    Open(Sides),
    /// Simulates both sides up to this time.
    Advance(SimTime),
    /// Moves both sides to this time.
    Seek(SimTime),
    /// Ends the comparison.
    Close,
}

/// A response from the worker about a comparison.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PairResponse {
    /// The comparison, each side's scene, last frame, and full history, and the typical network latency.
    Opened(Box<Comparison>, Vec<(Scene, StageFrame, TimelineDelta)>, SimDuration),
    /// Both sides reached this time. Each has the result of its seek, if any, the frames since then, and its position.
    Moved(SimTime, Vec<(Option<SeekResult>, Vec<StageFrame>, Position)>),
    /// A sentence that explains why the two can't be compared.
    Refused(String),
}

/// A summary of how two histories differ. Backticks mark names.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Comparison {
    /// The effect of the change.
    pub sentence: String,
    pub detail: String,
    /// Left and right.
    pub sides: [Side; 2],
    /// The differences, in chronological order.
    pub contrasts: Vec<Contrast>,
    /// The subject that shows the differences best.
    pub subject: Option<Subject>,
    /// The producer that matters most to the result, if one stands out.
    pub producer: Option<Arc<str>>,
    /// The start of the timeline.
    pub from: SimTime,
    /// When the two histories diverge.
    pub fork: SimTime,
    /// The playhead's initial position.
    pub start: SimTime,
    /// The end of the timeline.
    pub end: SimTime,
}

/// One of the two histories.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Side {
    pub name: String,
    /// What sets this side apart: a setting's name, or a command.
    pub change: String,
    /// The setting's value.
    pub value: String,
    /// The outcome in a few words. The tone is bad for the worse side, plain for the better side, and otherwise quiet.
    pub result: Option<(String, Tone)>,
    pub end: SimTime,
}

/// A point where the two histories differ. Backticks mark names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contrast {
    pub at: SimTime,
    /// What just happened on both sides. May be empty.
    pub both: String,
    /// What happens on the left and on the right.
    pub sides: [String; 2],
    /// The most serious kind of event involved.
    pub kind: MarkKind,
    /// That event's subject.
    pub about: Option<Selection>,
}

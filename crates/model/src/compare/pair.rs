//! Two histories side by side, as the worker reports them.

use crate::base::{SimDuration, SimTime};
use crate::playback::{Frame, Position, Sought};
use crate::presentation::Subject;
use crate::scene::{Scene, Tone};
use crate::stage::Selection;
use crate::timeline::{Chapter, MarkKind};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What is compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sides {
    /// Two branches, by their numbers.
    Branches([u32; 2]),
    /// A lesson's run, and the one in which this option holds.
    Bet(usize),
    /// The open branch in ZooKeeper mode and in KRaft.
    Modes,
}

/// What the page asks of a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PairWish {
    /// Compare these.
    Open(Sides),
    /// Compute both up to a moment.
    Advance(SimTime),
    /// Take both to a moment.
    Seek(SimTime),
    /// Nobody looks any more.
    Close,
}

/// What a pair tells the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PairNews {
    /// The comparison, and of each side its scene, position and whole history; how long a typical hop takes.
    Opened(Box<Comparison>, Vec<(Scene, Position, Chapter)>, SimDuration),
    /// Both have come to a moment. Of each side: where it jumped first, its frames since, and its position.
    Moved(SimTime, Vec<(Option<Sought>, Vec<Frame>, Position)>),
    /// Why they cannot be compared, in a sentence.
    Refused(String),
}

/// What can be said of two histories. Names stand between backticks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Comparison {
    /// What the change did.
    pub sentence: String,
    /// What else there is to say.
    pub detail: String,
    /// Left and right.
    pub sides: [Side; 2],
    /// The differences, in order of time.
    pub contrasts: Vec<Contrast>,
    /// Where the differences show best.
    pub subject: Option<Subject>,
    /// The producer that matters most to the result, if one stands out.
    pub producer: Option<Arc<str>>,
    /// The first moment that is shown.
    pub from: SimTime,
    /// Where the two part.
    pub fork: SimTime,
    /// The moment at which it opens.
    pub start: SimTime,
    /// The last moment that is shown.
    pub end: SimTime,
}

/// One of two histories.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Side {
    /// Its name.
    pub name: String,
    /// What is particular to it: a setting's name, or a command.
    pub change: String,
    /// The setting's value.
    pub value: String,
    /// How it ends, in a few words: bad for the worse side, plain for the better, else quiet.
    pub result: Option<(String, Tone)>,
    /// Where it ends.
    pub end: SimTime,
}

/// A moment at which two histories differ. Names stand between backticks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contrast {
    /// When.
    pub at: SimTime,
    /// What has just happened in both; it may be empty.
    pub both: String,
    /// What happens left, and right.
    pub sides: [String; 2],
    /// The gravest kind of thing in it.
    pub kind: MarkKind,
    /// What that happens to.
    pub about: Option<Selection>,
}

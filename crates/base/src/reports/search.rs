//! The options and results of a search for faults that break a guarantee.

use crate::SimTime;
use serde::{Deserialize, Serialize};

/// A kind of fault. The milder ones come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FaultKind {
    /// A node shuts down in good order, and starts again.
    Stop,
    /// A link is slow.
    Slow,
    /// A node's process dies, and starts again.
    Crash,
    /// A client dies or stands still.
    Client,
    /// A node's process stands still.
    Pause,
    /// Links are cut.
    Cut,
    /// A node loses its power.
    PowerLoss,
    /// A broker's disk breaks, and is replaced by an empty one.
    Disk,
}

impl FaultKind {
    /// All of them, the mildest first.
    pub const ALL: [Self; 8] =
        [Self::Stop, Self::Slow, Self::Crash, Self::Client, Self::Pause, Self::Cut, Self::PowerLoss, Self::Disk];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        self.words().0
    }

    /// What it is.
    pub fn about(self) -> &'static str {
        self.words().1
    }

    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Stop => ("stop", "a node shuts down in good order"),
            Self::Slow => ("slow", "a link is slow"),
            Self::Crash => ("crash", "a node's process dies"),
            Self::Client => ("client", "a client dies or stands still"),
            Self::Pause => ("pause", "a node stands still, as in a long garbage collection"),
            Self::Cut => ("cut", "a link is cut, or a broker is cut off from other nodes"),
            Self::PowerLoss => ("power-loss", "a node loses what was not on its disk"),
            Self::Disk => ("disk", "a broker's disk breaks, and is replaced by an empty one"),
        }
    }
}

/// Something that people want of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promise {
    /// In words: `orders loses nothing`.
    pub title: String,
    /// The expression that breaks it.
    pub never: String,
}

/// What a search may do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// The kinds of faults that it adds.
    pub faults: Vec<FaultKind>,
    /// After how many tries it gives up. Shrinking comes on top.
    pub tries: u32,
    /// The most faults of one try, 1 to 8.
    pub max_faults: u32,
}

impl Default for Options {
    fn default() -> Self {
        Self { faults: FaultKind::ALL.into(), tries: 1_000, max_faults: 3 }
    }
}

/// How far a search is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// How many tries it has made.
    pub tries: u32,
    /// How many it makes at most.
    pub of: u32,
    /// What it does.
    pub sentence: String,
    /// What came of it, once it is over.
    pub outcome: Option<Outcome>,
}

/// What came of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// It breaks.
    Found(Found),
    /// Nothing broke it; the text says what was tried.
    Nothing(String),
    /// The set-up cannot answer the question; the text says why.
    Unfit(String),
}

/// A run that makes the expression true.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Found {
    /// Its script, which ends at that moment.
    pub script: String,
    /// Its seed.
    pub seed: u64,
    /// How many commands the script has.
    pub lines: u32,
    /// When its first fault comes.
    pub first_fault: Option<SimTime>,
    /// When the expression comes true.
    pub at: SimTime,
    /// Whether the search had to add faults; else it broke as it was given.
    pub needs_faults: bool,
    /// What has happened then, and why.
    pub sentence: String,
}

impl From<Outcome> for Progress {
    fn from(outcome: Outcome) -> Self {
        Self { tries: 0, of: 0, sentence: String::new(), outcome: Some(outcome) }
    }
}

//! The options and results of a search for faults that break a guarantee.

use crate::SimTime;
use serde::{Deserialize, Serialize};

/// A kind of fault, ordered from mildest to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FaultKind {
    /// A node shuts down gracefully and restarts.
    Stop,
    /// A link slows down.
    Slow,
    /// A node's process crashes and restarts.
    Crash,
    /// A client crashes or freezes.
    Client,
    /// A node's process freezes.
    Pause,
    /// Links are cut.
    Cut,
    /// A node loses power.
    PowerLoss,
    /// A broker's disk fails and is replaced with an empty one.
    Disk,
}

impl FaultKind {
    /// Every kind, mildest first.
    pub const ALL: [Self; 8] =
        [Self::Stop, Self::Slow, Self::Crash, Self::Client, Self::Pause, Self::Cut, Self::PowerLoss, Self::Disk];

    /// Returns the name used on the command line.
    pub fn name(self) -> &'static str {
        self.name_and_description().0
    }

    /// Returns a short description.
    pub fn about(self) -> &'static str {
        self.name_and_description().1
    }

    fn name_and_description(self) -> (&'static str, &'static str) {
        match self {
            Self::Stop => ("stop", "a node shuts down gracefully"),
            Self::Slow => ("slow", "a network link slows down"),
            Self::Crash => ("crash", "a node's process crashes"),
            Self::Client => ("client", "a client crashes or freezes"),
            Self::Pause => ("pause", "a node freezes, as in a long GC pause"),
            Self::Cut => ("cut", "a link is cut, or a broker is isolated from other nodes"),
            Self::PowerLoss => ("power-loss", "a node loses power and any unflushed data"),
            Self::Disk => ("disk", "a broker's disk fails and is replaced with an empty one"),
        }
    }
}

/// A property that users want their cluster to have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchGoal {
    /// A short description, such as `orders loses nothing`.
    pub title: String,
    /// The expression that becomes true when the property is violated.
    pub never: String,
}

/// The limits of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// The kinds of faults to inject.
    pub faults: Vec<FaultKind>,
    /// The maximum number of attempts, not counting shrinking.
    pub tries: u32,
    /// The maximum number of faults per attempt, from 1 to 8.
    pub max_faults: u32,
}

impl Default for Options {
    fn default() -> Self {
        Self { faults: FaultKind::ALL.into(), tries: 1_000, max_faults: 3 }
    }
}

/// The progress of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The number of attempts so far.
    pub tries: u32,
    /// The maximum number of attempts.
    pub of: u32,
    /// Describes what the search is doing.
    pub sentence: String,
    /// The result, once the search has finished.
    pub outcome: Option<Outcome>,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// A violation was found.
    Found(Counterexample),
    /// No violation was found. The text says what was tried.
    Nothing(String),
    /// The setup can't answer the question. The text says why.
    Unfit(String),
}

/// A run that makes the expression true.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counterexample {
    /// The run's script, which ends at the violation.
    pub script: String,
    pub seed: u64,
    /// The number of commands in the script.
    pub lines: u32,
    /// When the first fault is injected.
    pub first_fault: Option<SimTime>,
    /// When the expression becomes true.
    pub at: SimTime,
    /// `false` if the original setup already violates the property without any faults.
    pub needs_faults: bool,
    /// Describes what happened and why.
    pub sentence: String,
}

impl From<Outcome> for Progress {
    fn from(outcome: Outcome) -> Self {
        Self { tries: 0, of: 0, sentence: String::new(), outcome: Some(outcome) }
    }
}

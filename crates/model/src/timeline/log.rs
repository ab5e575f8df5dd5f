//! The lines of the event log.

use crate::base::SimTime;
use serde::{Deserialize, Serialize};

/// A line of the event log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// When.
    pub at: SimTime,
    /// How much it matters.
    pub weight: Weight,
    /// The sentence.
    pub text: String,
}

/// How much a line of the event log matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Weight {
    /// Daily business: spoken at speed 1 and below.
    Routine,
    /// Something new: always spoken.
    Notable,
    /// Something went wrong.
    Alarm,
}

//! The lines of the event log.

use crate::base::SimTime;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub at: SimTime,
    pub weight: Weight,
    pub text: String,
}

/// The importance of a line in the event log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Weight {
    /// A routine event, which is announced only at speed 1 and below.
    Routine,
    /// A notable event, which is always announced.
    Notable,
    /// Something went wrong.
    Alarm,
}

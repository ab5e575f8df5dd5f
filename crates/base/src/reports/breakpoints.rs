//! A breakpoint that was hit.

use crate::{EventId, SimTime};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a breakpoint waited for has happened.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hit<B> {
    /// When.
    pub at: SimTime,
    /// After how many steps of the world.
    pub steps: u64,
    /// The event; none for an expression.
    pub event: Option<EventId>,
    /// Which breakpoint.
    pub breakpoint: B,
    /// What has happened.
    pub sentence: String,
}

impl<B> Hit<B> {
    /// Replaces the parsed breakpoint with its text, for code that doesn't have the parser.
    pub fn into_text(self) -> Hit<String>
    where
        B: fmt::Display,
    {
        let Self { at, steps, event, breakpoint, sentence } = self;
        Hit { at, steps, event, breakpoint: breakpoint.to_string(), sentence }
    }

    /// What to say when no `run` was there to stop, as while a tool waits for its answer.
    pub fn in_passing(&self) -> String {
        format!("Breakpoint at {}: {}", self.at, self.sentence)
    }
}

impl<B> fmt::Display for Hit<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Stopped at {}: {}", self.at, self.sentence)
    }
}

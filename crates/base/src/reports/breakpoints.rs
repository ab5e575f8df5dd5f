//! Breakpoint hits.

use crate::{EventId, SimTime};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A breakpoint whose condition was met.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hit<B> {
    pub at: SimTime,
    /// The number of steps the world had taken.
    pub steps: u64,
    /// The triggering event, or `None` if the breakpoint is an expression.
    pub event: Option<EventId>,
    pub breakpoint: B,
    /// Describes what happened.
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

    /// Returns the message for a hit with no `run` to stop, for example while a tool is waiting for a response.
    pub fn message_without_stopping(&self) -> String {
        format!("Breakpoint at {}: {}", self.at, self.sentence)
    }
}

impl<B> fmt::Display for Hit<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Stopped at {}: {}", self.at, self.sentence)
    }
}

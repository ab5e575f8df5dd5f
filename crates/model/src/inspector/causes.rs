//! The causes of an event.

use crate::base::{EventId, SimDuration, SimTime};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// The explanation of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Why {
    /// The event being explained.
    pub id: EventId,
    /// The causes that a person would name, in chronological order, ending with the event itself. Empty if only
    /// messages led to it.
    pub causes: Vec<Cause>,
    /// The messages and commands that led to the event, most recent first. Includes the event itself if it's a message
    /// or a command.
    pub links: Vec<Link>,
    /// Whether the chain of messages goes back further than `links`.
    pub more: bool,
    /// The last command before the event, if the chain of messages doesn't lead back to one.
    pub before: Option<(SimTime, Arc<str>)>,
}

/// One cause of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The event to show. For something that failed to happen, this is the last time it did happen.
    pub id: EventId,
    /// The time to show.
    pub at: SimTime,
    pub kind: CauseKind,
    /// A sentence about what happened or failed to happen.
    pub text: String,
    /// The setting that is responsible.
    pub setting: Option<Setting>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CauseKind {
    /// The user ran a command.
    Command,
    /// Something failed to happen for this long.
    Missing(SimDuration),
    Event,
    /// The event being explained.
    Outcome,
}

impl CauseKind {
    pub fn css_class(self) -> &'static str {
        match self {
            Self::Command => "command",
            Self::Missing(_) => "missing",
            Self::Event => "",
            Self::Outcome => "outcome",
        }
    }
}

/// A Kafka setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    pub name: Arc<str>,
    /// The value in effect at the time, if known.
    pub value: Option<Arc<str>>,
}

/// Formats as `acks=1`, or as just the name if the value is unknown.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{}={value}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

impl Cause {
    /// Creates a cause without a setting.
    pub fn new(id: EventId, at: SimTime, kind: CauseKind, text: impl Into<String>) -> Self {
        Self { id, at, kind, text: text.into(), setting: None }
    }

    /// Attaches the setting that is responsible.
    pub fn with(self, setting: Setting) -> Self {
        Self { setting: Some(setting), ..self }
    }
}

/// One step in a chain of messages and commands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    pub id: EventId,
    pub at: SimTime,
    /// A one-sentence description.
    pub text: String,
    pub is_message: bool,
    pub is_command: bool,
    /// The delay on its host between its cause and this event, due to a timer or processing time.
    pub waited: SimDuration,
}

impl Setting {
    /// Creates a setting whose value is known from the trace.
    pub fn known(name: &str, value: impl ToString) -> Self {
        Self { name: name.into(), value: Some(value.to_string().into()) }
    }

    /// Parses the value as a number.
    pub fn number(&self) -> Option<i64> {
        self.value.as_deref()?.trim().parse().ok()
    }
}

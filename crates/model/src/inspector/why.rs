//! The causes of an event.

use crate::base::{EventId, SimDuration, SimTime};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// Why something happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Why {
    /// The event that was asked about.
    pub id: EventId,
    /// The causes that a person would name, in order of time; the last one is the event itself. There are none where
    /// only messages led to it.
    pub causes: Vec<Cause>,
    /// The messages and commands that led to it, the nearest first; the event itself is among them if it is one.
    pub links: Vec<Link>,
    /// Whether the chain of messages goes further back than is shown.
    pub more: bool,
    /// The last command before the event, when the chain of messages does not end in one.
    pub before: Option<(SimTime, Arc<str>)>,
}

/// One of the causes of something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The event to look at. For something that did not happen: the last time that it did.
    pub id: EventId,
    /// The moment to look at.
    pub at: SimTime,
    /// What kind of cause it is.
    pub kind: CauseKind,
    /// What happened, or did not, in a sentence.
    pub text: String,
    /// The setting behind it.
    pub setting: Option<Setting>,
}

/// Kinds of causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CauseKind {
    /// Somebody gave a command.
    Command,
    /// Something did not happen for so long.
    Missing(SimDuration),
    /// Something happened.
    Event,
    /// What was asked about.
    Outcome,
}

impl CauseKind {
    /// Its name in a style sheet.
    pub fn word(self) -> &'static str {
        match self {
            Self::Command => "command",
            Self::Missing(_) => "missing",
            Self::Event => "",
            Self::Outcome => "outcome",
        }
    }
}

/// A setting of Kafka's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// Its name.
    pub name: Arc<str>,
    /// The value that was in force, where it is known.
    pub value: Option<Arc<str>>,
}

/// `acks=1`, or the name alone.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{}={value}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

impl Cause {
    /// A cause without a setting.
    pub fn new(id: EventId, at: SimTime, kind: CauseKind, text: impl Into<String>) -> Self {
        Self { id, at, kind, text: text.into(), setting: None }
    }

    /// Adds the setting behind it.
    pub fn with(self, setting: Setting) -> Self {
        Self { setting: Some(setting), ..self }
    }
}

/// A link of a chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The event.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// What happened, in a sentence.
    pub text: String,
    /// Whether it is a message.
    pub is_message: bool,
    /// Whether it is a command.
    pub is_command: bool,
    /// How long its host waited after what caused it: a timer ran, or work took so long.
    pub waited: SimDuration,
}

impl Setting {
    /// A setting whose value the trace itself tells.
    pub fn known(name: &str, value: impl ToString) -> Self {
        Self { name: name.into(), value: Some(value.to_string().into()) }
    }

    /// Its value as a number.
    pub fn number(&self) -> Option<i64> {
        self.value.as_deref()?.trim().parse().ok()
    }
}

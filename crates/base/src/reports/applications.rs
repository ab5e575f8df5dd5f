//! What a Streams, Connect, or MirrorMaker process reports about itself.

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The framework that an application is built on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ApplicationKind {
    Streams,
    Connect,
    MirrorMaker,
}

impl ApplicationKind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Streams => "Kafka Streams",
            Self::Connect => "Kafka Connect",
            Self::MirrorMaker => "MirrorMaker 2",
        }
    }

    /// Returns the word for one of its processes, as in `crash worker w1`.
    pub fn process_word(self) -> &'static str {
        match self {
            Self::Streams => "instance",
            Self::Connect => "worker",
            Self::MirrorMaker => "mirror",
        }
    }

    /// The inverse of `process_word`.
    pub fn of_process_word(word: &str) -> Option<Self> {
        [Self::Streams, Self::Connect, Self::MirrorMaker].into_iter().find(|kind| kind.process_word() == word)
    }
}

/// The status that an application's process reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessReport {
    /// The application's name. If a group has the same ID, the two share a bracket on the stage.
    pub application: Arc<str>,
    /// One line per data flow, such as `orders → count → counts`.
    pub topology: Vec<String>,
    /// A one-word state, such as `RUNNING` or `leader`.
    pub state: String,
    pub health: TaskHealth,
    /// Names and values for the inspector.
    pub details: Vec<(String, String)>,
    pub tasks: Vec<TaskReport>,
    /// Topics that the stage hides unless they're selected, like `__consumer_offsets`.
    pub hidden_topics: Vec<Arc<str>>,
}

/// The status of one task in a process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskReport {
    /// The task's name, such as `0_1` or `sink-0`.
    pub label: String,
    /// Kafka's name for the state, such as `RUNNING` or `RESTORING`.
    pub state: String,
    pub health: TaskHealth,
    /// A one-line description. The stage shows only the part before the first ` · `, which fits about 14 characters.
    pub detail: String,
}

/// The health of a task or a process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskHealth {
    #[default]
    Working,
    /// Deliberately idle, like a standby or a paused task.
    Idle,
    /// Starting, restoring, or waiting for a rebalance.
    Waiting,
    Failed,
}

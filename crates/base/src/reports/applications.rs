//! What a Streams, Connect, or MirrorMaker process reports about itself.

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What an application is built on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ApplicationKind {
    /// Kafka Streams.
    Streams,
    /// Kafka Connect.
    Connect,
    /// MirrorMaker 2.
    MirrorMaker,
}

impl ApplicationKind {
    /// Its name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Streams => "Kafka Streams",
            Self::Connect => "Kafka Connect",
            Self::MirrorMaker => "MirrorMaker 2",
        }
    }

    /// What one of its processes is called, as in `crash worker w1`.
    pub fn process_word(self) -> &'static str {
        match self {
            Self::Streams => "instance",
            Self::Connect => "worker",
            Self::MirrorMaker => "mirror",
        }
    }

    /// The kind whose processes are called so.
    pub fn of_process_word(word: &str) -> Option<Self> {
        [Self::Streams, Self::Connect, Self::MirrorMaker].into_iter().find(|kind| kind.process_word() == word)
    }
}

/// What a process of an application says of itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessReport {
    /// The application's name. If a group has the same id, the two share a bracket on the stage.
    pub application: Arc<str>,
    /// How records flow, one line for each flow: `orders → count → counts`.
    pub topology: Vec<String>,
    /// Its state in a word: `RUNNING`, `leader`.
    pub state: String,
    /// What that state means.
    pub health: TaskHealth,
    /// Names and values for the inspector.
    pub details: Vec<(String, String)>,
    /// Its tasks.
    pub tasks: Vec<TaskReport>,
    /// Topics that the stage leaves out until one is selected, as it does with `__consumer_offsets`.
    pub hidden_topics: Vec<Arc<str>>,
}

/// A task of a process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskReport {
    /// Its name: `0_1`, `sink-0`.
    pub label: String,
    /// Its state, by Kafka's name: `RUNNING`, `RESTORING`.
    pub state: String,
    /// What that state means.
    pub health: TaskHealth,
    /// One line about it. The stage shows what stands before the first ` · `, about 14 characters.
    pub detail: String,
}

/// How a task or a process is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskHealth {
    /// It works.
    #[default]
    Working,
    /// It has nothing to do, on purpose: a standby, a paused task.
    Idle,
    /// It cannot work yet: it starts, restores or waits for a rebalance.
    Waiting,
    /// It has failed.
    Failed,
}

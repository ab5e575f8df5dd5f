//! What an instance of a Kafka Streams application tells the trace.

use crate::base::TopicPartition;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something that happens in an instance. Tasks are named as Kafka names them: `1_2`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StreamsFact {
    /// It is in another state (`KafkaStreams.State`).
    State(Arc<str>),
    /// It has other tasks than before.
    Tasks {
        /// Those that it runs.
        active: Vec<Arc<str>>,
        /// Those of which it keeps a copy.
        standby: Vec<Arc<str>>,
    },
    /// A task's stores are up to date, and it begins to work.
    Restored {
        /// The task.
        task: Arc<str>,
        /// Each changelog, with the offset that the store had and the one that it has now.
        changelogs: Vec<(TopicPartition, i64, i64)>,
        /// How many records it has read of them.
        records: u64,
    },
    /// It is about to commit a transaction.
    Committing {
        /// Its `application.id`.
        application: Arc<str>,
        /// The tasks that have come further.
        tasks: Vec<TaskProgress>,
    },
    /// It has dropped its active tasks with all that they had not committed (`TaskMigratedException`).
    Migrated {
        /// Why.
        reason: String,
    },
}

/// What a task has done since its last commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskProgress {
    /// The task.
    pub task: Arc<str>,
    /// Each partition that it reads, with the offset at which it was and the one at which it is.
    pub read: Vec<(TopicPartition, i64, i64)>,
    /// The changelog topics of its stores.
    pub changelogs: Vec<Arc<str>>,
    /// The sum of its counts then and now, if it has any.
    pub total: Option<(i64, i64)>,
}

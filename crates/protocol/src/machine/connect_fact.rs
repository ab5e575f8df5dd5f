//! What Connect's workers tell the trace.

use super::Fact;
use crate::base::{SimDuration, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something worth knowing that happened in a worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConnectFact {
    /// It has the leader's assignment.
    Assigned {
        /// The generation of the workers' group.
        generation: i32,
        /// The connectors and tasks that it starts.
        assigned: Vec<String>,
        /// Those that it stops.
        revoked: Vec<String>,
        /// How long the work of a lost worker still waits.
        delay: SimDuration,
    },
    /// Records have arrived: Kafka has acknowledged a source's, or a sink has dealt with its own.
    Copied {
        /// The connector.
        connector: Arc<str>,
        /// Where they are from: a source partition, or a partition of Kafka's.
        partition: Arc<str>,
        /// The offset behind each of them there.
        ends: Vec<i64>,
        /// The offset up to which it is done.
        reached: i64,
    },
    /// A source task writes an offset to the offsets topic.
    OffsetFlushed {
        /// The connector.
        connector: Arc<str>,
        /// The source partition.
        partition: Arc<str>,
        /// The offset.
        offset: i64,
    },
    /// A sink task has polled records and failed before it was done with them.
    NotPut {
        /// The connector.
        connector: Arc<str>,
        /// Their partition.
        partition: TopicPartition,
        /// The first of them.
        offset: i64,
    },
    /// A sink task skips a bad record (`errors.tolerance=all`).
    Skipped {
        /// The task.
        task: String,
        /// The record's partition.
        partition: TopicPartition,
        /// Its offset.
        offset: i64,
        /// The dead letter queue that gets it.
        queue: Option<String>,
    },
    /// A task has failed.
    TaskFailed {
        /// The task.
        task: String,
        /// The message of its exception.
        why: String,
    },
    /// Somebody has a connector start from the beginning.
    OffsetsReset {
        /// The connector.
        connector: Arc<str>,
    },
    /// The worker itself has trouble.
    Trouble {
        /// What, to follow the worker's name.
        message: String,
    },
}

impl From<ConnectFact> for Fact {
    fn from(fact: ConnectFact) -> Self {
        Self::Connect(fact)
    }
}

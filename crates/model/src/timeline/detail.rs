//! The facts behind a mark. Captions and comparisons use these, and never read a mark's text.

use crate::base::SimTime;
use crate::base::TopicPartition;
use crate::base::reports::{ElectionReason, SegmentDeletion};
use serde::{Deserialize, Serialize};

/// What a mark says beyond its kind and its subject.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarkDetail {
    #[default]
    None,
    /// A command that injects a fault.
    Fault {
        /// Whether it only slows something down.
        slows: bool,
        /// The broker that it names last.
        broker: Option<i32>,
    },
    /// A producer's transaction ended.
    TransactionEnded {
        /// The producer's name.
        producer: String,
        /// Whether it was committed rather than aborted.
        committed: bool,
    },
    /// The producer with this name was fenced.
    ProducerFenced(String),
    /// Compaction kept some of a replica's records.
    Compacted {
        /// How many it kept.
        kept: u64,
        /// How many there were.
        of: u64,
    },
    /// Retention deleted this many segments.
    SegmentsDeleted(u32, SegmentDeletion),
    /// A client deleted the records before this offset.
    RecordsDeleted(i64),
    /// A follower truncated its log.
    Truncated {
        /// The old log end offset.
        from: i64,
        /// The new one.
        to: i64,
    },
    /// The registry or client with this name registered or rejected a schema.
    Schema(String, SchemaEvent),
    /// A broker can't start while its old ZooKeeper session lasts.
    OldSession,
    /// A process halted with this message.
    Halted(String),
    /// A guarantee was violated.
    Broken {
        /// The guarantee's title.
        guarantee: String,
        /// What happened.
        what: String,
    },
    /// Something happened to a share group's records, from the first offset through the second.
    Shared(i64, i64, ShareEvent),
    /// A partition got a new leader.
    Elected(ElectionReason),
    /// The producer with this name got an acknowledgment, which ended the stall that started at this time.
    Resumed(String, SimTime),
}

/// What happened to a share group's records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShareEvent {
    /// The consumer with this name didn't acknowledge them in time.
    Expired(String),
    /// A consumer rejected them.
    Rejected,
    /// They were delivered this many times, which is the limit.
    OutOfDeliveries(i16),
    /// They were written to this topic.
    DeadLettered(String),
    /// They couldn't be written to this topic.
    NotDeadLettered(String),
}

/// Something that happened to a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SchemaEvent {
    /// The registry stored a new version.
    Registered {
        subject: String,
        version: i32,
        /// The schema's ID.
        id: i32,
    },
    /// The registry rejected a schema.
    Rejected {
        subject: String,
        /// The version that it's incompatible with.
        version: i32,
        /// The subject's compatibility level.
        level: String,
        /// The registry's message.
        reason: String,
    },
    /// A consumer couldn't deserialize the record at this offset, and failed with this message.
    Unreadable(TopicPartition, i64, String),
}

impl SchemaEvent {
    /// Returns a sentence about what `actor` did, and a second one with the details. Neither ends with a period.
    pub fn sentences(&self, actor: &str) -> (String, String) {
        match self {
            Self::Registered { subject, version, id } => (
                format!("{actor} registered version {version} of {subject}"),
                format!("Records that use this schema start with its ID, {id}"),
            ),
            Self::Rejected { subject, version, level, reason } => (
                format!("{actor} rejected a schema for {subject}"),
                format!("It isn’t {level} compatible with version {version}: {reason}"),
            ),
            Self::Unreadable(partition, offset, reason) => {
                (format!("{actor} can’t read offset {offset} of {partition}"), reason.trim_end_matches('!').to_owned())
            }
        }
    }
}

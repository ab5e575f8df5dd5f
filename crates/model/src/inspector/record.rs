//! One record, with the replicas that have it and the groups that have committed past it.

use crate::base::{EventId, TopicPartition};
use serde::{Deserialize, Serialize};

/// A record, as its partition's leader has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordView {
    /// The partition.
    pub tp: TopicPartition,
    /// The record's offset.
    pub offset: i64,
    /// Names and values; empty when no leader's log has it.
    pub rows: Vec<(String, String)>,
    /// Each replica's broker, and what it has of the record.
    pub replicas: Vec<(String, String)>,
    /// Each group, and whether it has come past the record.
    pub groups: Vec<(String, String)>,
    /// The event that wrote it to the leader's log, while that is remembered.
    pub written: Option<EventId>,
}

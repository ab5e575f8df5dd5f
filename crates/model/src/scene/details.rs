//! What a lesson's picture needs besides the ordinary scene. A sandbox has none of it, and pays nothing for it.

use super::{Cell, Tone};
use crate::base::TopicPartition;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StageDetails {
    pub readouts: Vec<Readout>,
    /// The last records that were passed to `send`, in order. Their offsets count the sends.
    pub sent: Vec<Cell>,
    /// The offsets in `sent` of the records that a broker rejected.
    pub rejected: Vec<i64>,
    /// The newest records that a group has skipped, each with the group.
    pub skipped: Vec<(Arc<str>, TopicPartition, i64)>,
    /// Whether these are a recording's details instead of a lesson's. Released scenes leave those out.
    pub is_recording: bool,
    /// In a recording, the newest records that a group's real consumers have fetched more than once.
    pub refetched: Vec<(TopicPartition, i64)>,
    /// In a recording, the partitions in which a repeated record may be from a producer's retry.
    pub retried: Vec<TopicPartition>,
    /// The records that retention or compaction has removed from short logs.
    pub removed: Vec<(TopicPartition, Cell)>,
    /// For the newest records of idempotent producers: the offset, the producer ID, and the sequence number.
    pub sequences: Vec<(TopicPartition, i64, (i64, i32))>,
    /// The last rows of each table: its name, and the row's text values.
    pub rows: Vec<(Arc<str>, String)>,
    /// The texts of the rows that have no record in Kafka.
    pub stranded: Vec<String>,
}

/// A count, a setting, or an error, for the strip below the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readout {
    /// It's empty for a count of zero that isn't worth showing.
    pub text: String,
    pub tone: Tone,
    /// The script function that it shows, and its value.
    pub value: Option<(String, String)>,
    /// The clients or topics that it's about, if it names any.
    pub subjects: Vec<Arc<str>>,
    /// Whether it appears only next to a verdict.
    pub is_for_verdict: bool,
    /// Whether only the prediction depends on it.
    pub is_for_prediction: bool,
}

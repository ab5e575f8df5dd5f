//! What a MirrorMaker tells the trace. Topics of the second cluster have its name in front.

use crate::base::TopicPartition;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something that a MirrorMaker did. New kinds go to the end: the hash counts them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MirrorFact {
    /// It starts to copy a topic.
    TopicFound {
        /// The topic on the source.
        from: Arc<str>,
        /// Its copy on the target.
        to: Arc<str>,
    },
    /// The target has acknowledged the copies of records that follow each other without a gap.
    Copied {
        /// The partition on the source.
        from: TopicPartition,
        /// Its copy on the target.
        to: TopicPartition,
        /// The first record's offset on the source.
        upstream: i64,
        /// Its offset on the target.
        downstream: i64,
        /// How many records.
        records: u32,
    },
    /// It writes an offset sync: one record's offset on both clusters.
    OffsetSync {
        /// The partition on the source.
        from: TopicPartition,
        /// The offset on the source.
        upstream: i64,
        /// The offset on the target.
        downstream: i64,
    },
    /// It writes a checkpoint: a group's committed offset, translated.
    Checkpoint {
        /// The group's id, which is the same on both clusters.
        group: Arc<str>,
        /// The partition on the target.
        to: TopicPartition,
        /// What the group has committed on the source.
        upstream: i64,
        /// Where it would go on on the target.
        downstream: i64,
    },
}

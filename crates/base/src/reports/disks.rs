//! The state of a log directory, and the reasons for deleting a segment.

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// How a log directory is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirInfo {
    /// Its path.
    pub path: Arc<str>,
    /// Its volume has failed.
    pub failed: bool,
    /// How many bytes more fit on it, if there is a limit.
    pub free: Option<u64>,
    /// The broker does not use it any more.
    pub offline: bool,
}

impl DirInfo {
    /// What is wrong with it, in a word.
    pub fn trouble(&self) -> Option<&'static str> {
        match self.free {
            _ if self.failed => Some("failed"),
            Some(0) => Some("full"),
            _ if self.offline => Some("offline"),
            Some(_) => Some("filling"),
            None => None,
        }
    }
}

/// Why a broker deletes segments of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SegmentDeletion {
    /// All their records are older than `retention.ms`, which is this.
    RetentionMs(i64),
    /// The log is at least as long as `retention.bytes`, which is this, without them.
    RetentionBytes(i64),
    /// They lie before the log's start.
    LogStart,
}

//! Share groups (KIP-932), as their coordinators and the partition leaders see them.

use super::MemberInfo;
use crate::{Countdown, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A record's state in one share group. The numbers are Kafka's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShareRecordState {
    /// Any member can acquire it.
    #[default]
    Available = 0,
    /// One member has a lock on it.
    Acquired = 1,
    /// A member accepted it.
    Acknowledged = 2,
    /// It's being written to the dead-letter queue, and will then be archived.
    Archiving = 3,
    /// It won't be delivered again. See [`ArchiveCause`].
    Archived = 4,
}

impl ShareRecordState {
    /// Returns whether the group is finished with the record, so that the start offset can pass it.
    pub fn is_done(self) -> bool {
        matches!(self, Self::Acknowledged | Self::Archived)
    }
}

/// What a share consumer says about a record that it acquired. The numbers are Kafka's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AcknowledgeType {
    /// The offset has no record for the application.
    Gap = 0,
    /// The record was processed.
    Accept = 1,
    /// The record should be delivered again.
    Release = 2,
    /// The record can't be processed, and shouldn't be delivered again.
    Reject = 3,
    /// The record is still being processed, so its lock should start over (KIP-1222).
    Renew = 4,
}

impl AcknowledgeType {
    /// Returns the type with this number in the protocol.
    pub fn from_code(code: i8) -> Option<Self> {
        [Self::Gap, Self::Accept, Self::Release, Self::Reject, Self::Renew].get(usize::try_from(code).ok()?).copied()
    }
}

/// Why a record was archived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ArchiveCause {
    /// A member rejected it.
    Rejected,
    /// Its last allowed delivery ended without an acceptance (`share.delivery.count.limit`).
    DeliveryLimit,
    /// The offset has nothing to deliver: it's a transaction marker, or compaction removed it.
    Gap,
    /// Its transaction was aborted, and the group has `share.isolation.level=read_committed`.
    Aborted,
    /// The log no longer has it, because the log start offset passed it.
    Deleted,
}

/// Consecutive in-flight records that have the same state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareRecords {
    pub first_offset: i64,
    pub last_offset: i64,
    pub state: ShareRecordState,
    pub delivery_count: i16,
    /// While they're acquired: the member's name in the trace, and its lock.
    pub holder: Option<(Arc<str>, Countdown)>,
}

/// One share group's progress in one partition, according to the partition's leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharePartitionInfo {
    pub group: Arc<str>,
    pub partition: TopicPartition,
    /// The group is finished with every record before this offset.
    pub start_offset: i64,
    /// The number of offsets from the start offset to the high watermark that the group isn't finished with.
    pub lag: i64,
    /// `share.delivery.count.limit`.
    pub delivery_limit: i16,
    /// The in-flight records, from the start offset on, without holes. Later records haven't been delivered yet.
    pub records: Vec<ShareRecords>,
}

/// A share group, according to its group coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareGroupInfo {
    pub id: Arc<str>,
    pub epoch: i32,
    /// The group is `Stable` if it has any, and `Empty` otherwise.
    pub members: Vec<MemberInfo>,
}

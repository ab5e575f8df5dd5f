//! Facts about share groups (KIP-932). Members appear under their names in the trace (`member_name`).

use crate::base::SimDuration;
use crate::base::reports::{AcknowledgeType, ArchiveCause, ShareRecordState};
use crate::wire::ErrorCode;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A change to a share group's progress in one partition. The partition's leader reports it, unless noted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SharePartitionEvent {
    /// The share coordinator replaced the state with an empty one, for a new subscription or an offset reset. A start
    /// offset of -1 leaves it to `share.auto.offset.reset`.
    Initialized { state_epoch: i32, start_offset: i64 },
    /// The share coordinator deleted the state.
    Deleted,
    /// The leader read the state from the share coordinator. Locks aren't stored, so no record is acquired.
    Loaded {
        leader_epoch: i32,
        state_epoch: i32,
        start_offset: i64,
        /// Whether the start offset came from `share.auto.offset.reset`, because none was stored.
        is_reset: bool,
    },
    /// The leader dropped its copy of the state, along with every lock.
    Unloaded,
    /// The start offset advanced past records that the group is finished with.
    StartMoved { from: i64, to: i64 },
    /// Something happened to the records from `first_offset` through `last_offset`.
    Records {
        first_offset: i64,
        last_offset: i64,
        delivery_count: i16,
        /// Their state after the event. In a consumer's facts, this is always `Acquired`.
        state: ShareRecordState,
        event: ShareRecordEvent,
    },
    /// The leader couldn't read or write the state in the share coordinator, and stopped retrying.
    StateFailed { error: ErrorCode },
}

/// An event for a range of records in a share partition. The partition's leader reports it, unless noted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShareRecordEvent {
    /// A member acquired the records, and their lock expires after `lock`.
    Acquired { member: Arc<str>, lock: SimDuration },
    /// A member renewed its lock, which now expires after `lock`.
    Renewed { member: Arc<str>, lock: SimDuration },
    /// A member accepted, released, or rejected the records. The change still has to be saved.
    Acknowledged { member: Arc<str>, kind: AcknowledgeType },
    /// A member's lock expired. The records become available, unless that was their last delivery.
    LockExpired { member: Arc<str> },
    /// A member's share session ended, which released its records.
    SessionClosed { member: Arc<str> },
    /// The records won't be delivered again. This follows the event that caused it, if there is one. They're
    /// `Archiving` if they go to the dead-letter queue first.
    Archived { cause: ArchiveCause },
    /// The records were written to the group's dead-letter queue (KIP-1191).
    DeadLettered { topic: Arc<str> },
    /// The records are archived without reaching the dead-letter queue. `reason` is a sentence.
    DeadLetterFailed { topic: Arc<str>, reason: Arc<str> },
    /// The share coordinator confirmed that it stored this state, which now survives a failover.
    Saved,
    /// An acknowledgment couldn't be saved, so the member has the records again.
    RolledBack { member: Arc<str> },
    /// A share consumer's poll returned the records to the application. The consumer reports this.
    Delivered { member: Arc<str> },
    /// A share consumer learned the result of its acknowledgment. `error` is `NONE` if it succeeded.
    AcknowledgmentCompleted { member: Arc<str>, kind: AcknowledgeType, error: ErrorCode },
}

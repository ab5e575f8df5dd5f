//! Tracks acknowledged records that have disappeared, and why.
//!
//! A record is *missing* when the partition's leader doesn't have it. It can still come back, because a replica that
//! has it may be elected next. It is *lost* once no log has it, or once every log that has it conflicts with what the
//! leader has committed since. Even then, an unclean election can bring it back, and it stops counting as lost.
//! In a partition that a real producer has written to, a missing record is lost as soon as there is a leader.
//!
//! [`Loss`] is the only source of counts and causes. Anything that reports a loss must read them from there.

use super::window::Span;
use super::{Evidence, Guarantees};
pub(super) use crate::base::reports::due_to;
pub use crate::base::reports::{Allowance, Loss};
use crate::base::{EventId, TopicPartition};
use std::ops::Range;

/// Records that a follower removed to match its leader.
#[derive(Clone, Debug)]
pub(super) struct Truncation {
    pub(super) event: EventId,
    pub(super) offsets: Range<i64>,
    /// From the newest leader epoch in the follower's log to the epoch of the leader that it follows.
    pub(super) epochs: Range<i32>,
}

/// Records that are missing from the leader's log.
#[derive(Clone, Debug)]
pub(super) struct MissingRecords {
    pub(super) span: Span,
    /// Whether a high watermark had passed them.
    pub(super) was_committed: bool,
}

/// The tail of a log that was lost to a power failure or a disk replacement.
#[derive(Clone, Copy, Debug)]
pub(super) struct LostTail {
    pub(super) broker: i32,
    pub(super) cause: Allowance,
    /// The new log end offset.
    pub(super) offset: i64,
    /// The partition's leader epoch at the time.
    pub(super) epoch: i32,
}

impl LostTail {
    /// Returns `true` if these batches may have been in the lost tail.
    pub(super) fn may_contain(&self, span: &Span) -> bool {
        self.offset <= span.last && span.epoch <= self.epoch
    }
}

/// Returns how many of the lost records a replica removed in a truncation.
pub(super) fn removed_by(loss: &Loss, truncation: &Truncation) -> u64 {
    // Offsets are reused after a loss, so the epochs must match too.
    if loss.epochs.start >= truncation.epochs.end || truncation.epochs.start >= loss.epochs.end {
        return 0;
    }
    let overlap = loss.offsets.end.min(truncation.offsets.end) - loss.offsets.start.max(truncation.offsets.start);
    loss.records.min(u64::try_from(overlap).unwrap_or(0))
}

impl Guarantees {
    /// Returns `true` if a record that the leader doesn't have was acknowledged.
    pub(crate) fn was_acknowledged(&self, tp: &TopicPartition, offset: i64, epoch: i32) -> bool {
        self.partitions.get(tp).is_some_and(|check| check.was_acknowledged(offset, epoch))
    }

    /// Returns how many acknowledged records only the `stopped` brokers have. They don't count as lost, because those
    /// brokers may come back.
    pub(crate) fn records_only_on(&self, stopped: &[i32], running: &[i32], evidence: &dyn Evidence) -> u64 {
        let counts = self.partitions.iter().map(|(tp, check)| {
            let logs = |brokers: &[i32]| Vec::from_iter(brokers.iter().filter_map(|id| evidence.log(*id, tp)));
            match &logs(stopped)[..] {
                [] => 0,
                stopped_logs => check.records_only_in(stopped_logs, &logs(running)),
            }
        });
        counts.sum()
    }
}

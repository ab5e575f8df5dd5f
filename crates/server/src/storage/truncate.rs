//! Truncates a log, and decides where a follower should truncate.
//!
//! After an election, a follower can have records that the new leader never got. The leader will reuse their offsets,
//! so the follower must remove them. After a clean election, none of them were committed.
//!
//! A follower doesn't truncate to its high watermark, which lags by one fetch and so can be below committed records. It
//! compares leader epochs instead (KIP-101). The leader returns its largest epoch that is at most the follower's last
//! epoch, with that epoch's end offset. The follower truncates to that offset, or to where the epoch ends in its own
//! log if that's earlier. If the follower doesn't have the epoch, it truncates to the end of the closest earlier one
//! and asks again (KIP-279).
//!
//! For example, these are the leader epochs of the records in two logs:
//!
//! ```text
//! offset    0  1  2  3  4
//! leader    1  1  1  2  2
//! follower  1  1  1  1
//! ```
//!
//! The follower fetches from offset 4, with 1 as its last epoch. The leader responds that epoch 1 ends at offset 3, so
//! the follower removes its record at offset 3 and fetches from there.

use super::config::IoWork;
use super::epochs::EpochEnd;
use super::log::Log;
use super::segment::Segment;
use crate::base::Vector;
use std::sync::Arc;

/// Where a follower should truncate its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Truncation {
    /// The new log end offset.
    pub offset: i64,
    /// Whether the logs match up to `offset`. If not, the follower must ask the leader again.
    pub completed: bool,
}

impl Log {
    /// Decides where to truncate, given the leader's end offset for this follower's last epoch.
    pub fn truncation_for(&self, leader: EpochEnd) -> Truncation {
        let end = self.log_end_offset;
        if leader.end_offset < 0 {
            // The leader has no epoch information, so fall back to what is known to be committed.
            return Truncation { offset: self.high_watermark, completed: true };
        }

        let local = if leader.epoch < 0 { EpochEnd::UNDEFINED } else { self.end_offset_for_epoch(leader.epoch) };
        match local {
            // This log has no end offset for that epoch, so use the leader's.
            EpochEnd { end_offset: -1, .. } => Truncation { offset: leader.end_offset.min(end), completed: true },
            // This log skips the leader's epoch. Remove the epochs after it, which the leader doesn't have, and then
            // ask about the one before it, which may diverge too.
            EpochEnd { epoch, end_offset } if epoch != leader.epoch => {
                Truncation { offset: end_offset.min(end), completed: false }
            }
            // Both logs have the epoch, and a single leader wrote it, so they match up to the earlier of its two ends.
            EpochEnd { end_offset, .. } => {
                Truncation { offset: end_offset.min(leader.end_offset).min(end), completed: true }
            }
        }
    }

    /// Truncates the log, removing all records at or after `offset`. Returns `false` if there are none, although epochs
    /// may still be removed.
    ///
    /// Only whole batches are removed. If `offset` is inside a batch, the log still ends at `offset`, with a gap before
    /// it.
    pub fn truncate_to(&mut self, offset: i64) -> bool {
        assert!(offset >= 0, "cannot truncate to negative offset {offset}");

        if offset >= self.log_end_offset {
            // The leader may never have had an epoch that started here and wrote nothing.
            self.epochs.truncate_from_end(self.log_end_offset);
            return false;
        }
        if offset < self.segments[0].base_offset() {
            self.truncate_fully_and_start_at(offset);
            return true;
        }

        let removed_offsets: Vec<i64> =
            self.segments().map(Segment::base_offset).filter(|base| *base > offset).collect();
        self.segments.truncate(self.segments.len() - removed_offsets.len());
        self.producers.remove_snapshots(|snapshot| removed_offsets.contains(&snapshot));
        let config = self.config.clone();
        let now = self.clock;
        self.active_segment_mut().truncate_to(offset, &config, now);

        // Nothing may refer to the removed records. In particular, stale producer state would make a retry of a removed
        // batch look like a duplicate.
        self.log_end_offset = offset;
        self.recovery_point = self.recovery_point.min(offset);
        self.truncate_cleaner_checkpoint();
        self.epochs.truncate_from_end(offset);
        self.log_start_offset = self.log_start_offset.min(offset);
        self.rebuild_producers(offset, false);
        self.high_watermark = self.high_watermark.clamp(self.log_start_offset, offset);

        self.checkpoint_recovery_point();
        self.debug_assert_consistent();
        true
    }

    /// Deletes everything and restarts the log at `offset`. A follower does this when the leader's log starts after its
    /// own log ends.
    pub fn truncate_fully_and_start_at(&mut self, offset: i64) -> IoWork {
        self.segments = Vector::unit(Arc::new(Segment::new(offset, self.clock)));
        self.epochs.clear();
        self.producers.clear(offset);

        self.log_start_offset = offset;
        self.log_end_offset = offset;
        self.high_watermark = offset;
        self.recovery_point = self.recovery_point.min(offset);
        self.truncate_cleaner_checkpoint();
        self.checkpoint_recovery_point()
    }

    /// Moves the cleaner checkpoint back, because new records are dirty even at offsets that had been cleaned.
    fn truncate_cleaner_checkpoint(&mut self) {
        let active = self.active_segment().base_offset();
        self.checkpointed.first_dirty = self.checkpointed.first_dirty.map(|first| first.min(active));
    }

    /// Writes and fsyncs the recovery point checkpoint. Kafka does this after every truncation so that the file never
    /// covers removed data.
    pub(super) fn checkpoint_recovery_point(&mut self) -> IoWork {
        self.checkpointed.recovery_point = Some(self.recovery_point);
        IoWork { syncs: 1, ..IoWork::default() }
    }
}

//! How much of a log is dirty, and up to where it may be cleaned (`LogCleanerManager`).
//!
//! A log that is compacted has a clean part, which a cleaning has covered, and behind it a dirty one. Of that the cleaner
//! takes whole segments, and never the active one, what lies behind the last stable offset, or what is younger than
//! `min.compaction.lag.ms`.

use super::log::Log;
use super::segment::Segment;

/// A log's configs that concern its compaction.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CompactionConfig {
    /// `min.cleanable.dirty.ratio`: the log is cleaned when a greater part of it than this is dirty.
    pub min_dirty_ratio: f64,
    /// `min.compaction.lag.ms`: how long a record is safe from the cleaner.
    pub min_lag_ms: i64,
    /// `max.compaction.lag.ms`: after this long a record is due, however little is dirty.
    pub max_lag_ms: i64,
    /// `delete.retention.ms`: how long a tombstone stays after the first cleaning that meets it.
    pub delete_retention_ms: i64,
}

impl Default for CompactionConfig {
    fn default() -> Self {
        Self { min_dirty_ratio: 0.5, min_lag_ms: 0, max_lag_ms: i64::MAX, delete_retention_ms: 24 * 3_600_000 }
    }
}

/// What a cleaning of a log would cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleanable {
    /// Where the dirty part begins.
    pub first_dirty: i64,
    /// Where the first segment begins that must not be cleaned yet.
    pub end: i64,
    /// Length in bytes of the segments before the dirty part.
    pub clean_bytes: usize,
    /// Length in bytes of the dirty segments that may be cleaned.
    pub dirty_bytes: usize,
    /// Something in them has waited for longer than `max.compaction.lag.ms`.
    pub is_overdue: bool,
    /// The checkpoint file names an offset that the log does not have; it must be written again.
    pub is_checkpoint_wrong: bool,
}

impl Cleanable {
    /// How much of what a cleaning would go through is dirty, from 0 to 1.
    pub fn dirty_ratio(&self) -> f64 {
        match self.clean_bytes + self.dirty_bytes {
            0 => 0.0,
            all => self.dirty_bytes as f64 / all as f64,
        }
    }

    /// Whether it is time for a cleaning.
    pub fn is_due(&self, config: &CompactionConfig) -> bool {
        self.is_overdue && self.dirty_bytes > 0 || self.dirty_ratio() > config.min_dirty_ratio
    }
}

impl Log {
    /// Where the dirty part begins, and whether the checkpoint file names an offset that the log does not have.
    pub fn first_dirty_offset(&self, checkpointed: Option<i64>) -> (i64, bool) {
        let known = checkpointed.unwrap_or(self.log_start_offset);
        match (self.log_start_offset..=self.log_end_offset).contains(&known) {
            true => (known, false),
            false => (self.log_start_offset, true),
        }
    }

    /// What a cleaning at this moment would cover.
    pub fn cleanable(&self, config: &CompactionConfig, now_ms: i64) -> Cleanable {
        let (first_dirty, is_checkpoint_wrong) = self.first_dirty_offset(self.checkpointed.first_dirty);
        let active = self.active().base_offset();
        let dirty = || self.segments().skip(self.segment_index(first_dirty)).take_while(|s| s.base_offset() < active);
        let is_young = |segment: &&Segment| {
            config.min_lag_ms > 0 && segment.max_timestamp_ms() > now_ms.saturating_sub(config.min_lag_ms)
        };
        let young = dirty().find(is_young).map_or(active, Segment::base_offset);
        let upto = self.last_stable_offset().min(active).min(young).max(first_dirty);
        let end = self.segments[self.segment_index(upto)].base_offset();
        let size = |from: i64, to: i64| {
            let inside = self.segments().filter(|s| (from..to).contains(&s.base_offset()));
            inside.map(Segment::size).sum()
        };
        let first = self.segments[self.segment_index(first_dirty)].base_offset().min(end);
        let oldest = dirty().filter_map(|segment| segment.batches().get(0)).map(|batch| batch.max_timestamp_ms);
        let oldest = oldest.filter(|timestamp| *timestamp > 0).min();
        Cleanable {
            first_dirty,
            end,
            clean_bytes: size(i64::MIN, first),
            dirty_bytes: size(first, end),
            is_overdue: oldest.is_some_and(|oldest| oldest < now_ms.saturating_sub(config.max_lag_ms)),
            is_checkpoint_wrong,
        }
    }
}

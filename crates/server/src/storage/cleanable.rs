//! Determines how much of a log is dirty and how far it can be cleaned (Kafka's `LogCleanerManager`).
//!
//! A compacted log has a clean section, which the cleaner has already processed, followed by a dirty section. The
//! cleaner only takes whole segments. It never takes the active segment, anything past the last stable offset, or
//! anything newer than `min.compaction.lag.ms`.

use super::log::Log;
use super::segment::Segment;

/// A log's compaction settings.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CompactionConfig {
    /// `min.cleanable.dirty.ratio`: the log is cleaned when its dirty ratio exceeds this.
    pub min_dirty_ratio: f64,
    /// `min.compaction.lag.ms`: the minimum age of a record before it can be compacted.
    pub min_lag_ms: i64,
    /// `max.compaction.lag.ms`: a record this old is due for compaction, regardless of the dirty ratio.
    pub max_lag_ms: i64,
    /// `delete.retention.ms`: how long a tombstone is kept after the cleaner first sees it.
    pub delete_retention_ms: i64,
}

impl Default for CompactionConfig {
    fn default() -> Self {
        Self { min_dirty_ratio: 0.5, min_lag_ms: 0, max_lag_ms: i64::MAX, delete_retention_ms: 24 * 3_600_000 }
    }
}

/// The range of a log that the cleaner would process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleanable {
    /// The first offset of the dirty section.
    pub first_dirty: i64,
    /// The base offset of the first segment that can't be cleaned yet.
    pub end: i64,
    /// The size of the segments before the dirty section.
    pub clean_bytes: usize,
    /// The size of the dirty segments that can be cleaned.
    pub dirty_bytes: usize,
    /// Whether a dirty record is older than `max.compaction.lag.ms`.
    pub is_overdue: bool,
    /// Whether the checkpointed offset is outside the log, so the checkpoint must be rewritten.
    pub is_checkpoint_wrong: bool,
}

impl Cleanable {
    /// Returns the dirty fraction (0 to 1) of the bytes that the cleaner would process.
    pub fn dirty_ratio(&self) -> f64 {
        match self.clean_bytes + self.dirty_bytes {
            0 => 0.0,
            total => self.dirty_bytes as f64 / total as f64,
        }
    }

    pub fn is_due(&self, config: &CompactionConfig) -> bool {
        self.is_overdue && self.dirty_bytes > 0 || self.dirty_ratio() > config.min_dirty_ratio
    }
}

impl Log {
    /// Returns the first dirty offset, and whether the checkpointed offset is outside the log.
    pub fn first_dirty_offset(&self, checkpointed: Option<i64>) -> (i64, bool) {
        let offset = checkpointed.unwrap_or(self.log_start_offset);
        match (self.log_start_offset..=self.log_end_offset).contains(&offset) {
            true => (offset, false),
            false => (self.log_start_offset, true),
        }
    }

    /// Returns the range that the cleaner would process now.
    pub fn cleanable(&self, config: &CompactionConfig, now_ms: i64) -> Cleanable {
        let (first_dirty, is_checkpoint_wrong) = self.first_dirty_offset(self.checkpointed.first_dirty);
        let active = self.active_segment().base_offset();
        let dirty = || self.segments().skip(self.segment_index(first_dirty)).take_while(|s| s.base_offset() < active);
        let is_too_recent = |segment: &&Segment| {
            config.min_lag_ms > 0 && segment.max_timestamp_ms() > now_ms.saturating_sub(config.min_lag_ms)
        };
        let first_too_recent = dirty().find(is_too_recent).map_or(active, Segment::base_offset);
        let first_uncleanable = self.last_stable_offset().min(active).min(first_too_recent).max(first_dirty);
        let end = self.segments[self.segment_index(first_uncleanable)].base_offset();
        let size = |from: i64, to: i64| {
            let in_range = self.segments().filter(|s| (from..to).contains(&s.base_offset()));
            in_range.map(Segment::size).sum()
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

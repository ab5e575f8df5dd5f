//! A segment of a partition's log: its age, and when retention will delete it.

use crate::base::SimDuration;
use crate::base::format::{format_approx_duration, format_config_duration};
use crate::base::reports::SegmentDeletion;
use crate::text::count;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentView {
    /// The offset that its file is named after.
    pub base: i64,
    /// The next segment's base offset, or the log end offset.
    pub end: i64,
    /// After compaction, there are fewer records than offsets.
    pub records: i64,
    pub bytes: u64,
    /// The age of its newest record, or `None` if it's empty.
    pub age: Option<SimDuration>,
    /// Whether records are still being appended to it.
    pub is_active: bool,
    /// How long until the broker deletes it, assuming nothing more is appended, and why. `None` if no config would
    /// delete it.
    pub goes: Option<(SimDuration, SegmentDeletion)>,
}

impl SegmentView {
    /// Describes in a few words what will happen to the segment.
    pub fn retention_status(&self) -> String {
        match self.goes {
            Some((span, _)) => format!("deleted in {}", format_approx_duration(span)),
            None if self.is_active => "active".into(),
            None => "retained".into(),
        }
    }

    /// Explains why the segment will be deleted. Returns an empty string if it won't be.
    pub fn deletion_explanation(&self) -> String {
        let Some((_, cause)) = self.goes else { return String::new() };
        let cause = match cause {
            SegmentDeletion::RetentionMs(retention_ms) => {
                format!(
                    "by then, all its records will be older than retention.ms ({})",
                    format_config_duration(SimDuration::from_millis(retention_ms.unsigned_abs()))
                )
            }
            _ => deletion_reason(1, cause),
        };
        let unless = if self.is_active { " unless more records are written" } else { "" };
        format!("The broker checks for old segments periodically. It will delete this one{unless}: {cause}.")
    }

    /// Describes the segment's record count, size, and age.
    pub fn content(&self) -> String {
        let Some(age) = self.age else { return "empty".into() };
        let offsets = self.end - self.base;
        let records = match self.records {
            kept if kept < offsets => format!("{kept} of {}", count(offsets, "record")),
            total => count(total, "record"),
        };
        format!("{records}, {}, {} old", format_size(self.bytes), format_approx_duration(age))
    }
}

/// Formats a size: `812 B`, `2.1 kB`, `14 MB`.
pub fn format_size(bytes: u64) -> String {
    let (value, unit) = match bytes {
        0..1_000 => return format!("{bytes} B"),
        1_000..1_000_000 => (bytes as f64 / 1e3, "kB"),
        1_000_000..1_000_000_000 => (bytes as f64 / 1e6, "MB"),
        _ => (bytes as f64 / 1e9, "GB"),
    };
    if value < 10.0 { format!("{value:.1} {unit}") } else { format!("{value:.0} {unit}") }
}

/// Explains why retention deletes this many segments.
pub fn deletion_reason(segments: u32, cause: SegmentDeletion) -> String {
    let (their, subject) = if segments == 1 { ("its", "it is") } else { ("their", "they are") };
    match cause {
        SegmentDeletion::RetentionMs(retention_ms) => {
            let retention = SimDuration::from_millis(retention_ms.unsigned_abs());
            format!("all {their} records are older than retention.ms ({})", format_config_duration(retention))
        }
        SegmentDeletion::RetentionBytes(retention_bytes) => {
            format!("the log is larger than retention.bytes ({})", count(retention_bytes, "byte"))
        }
        SegmentDeletion::LogStart => format!("{subject} below the log start offset"),
    }
}

/// `oldest segment`, or `3 oldest segments`.
pub fn oldest_segments_text(segments: u32) -> String {
    if segments == 1 { "oldest segment".into() } else { format!("{segments} oldest segments") }
}

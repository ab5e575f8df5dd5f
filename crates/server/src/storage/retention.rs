//! Deletes old segments (Kafka's `UnifiedLog.deleteOldSegments`).
//!
//! Only whole segments are deleted, oldest first. A segment is deleted if it's entirely before the log start offset, or
//! if `cleanup.policy` includes `delete` and the segment breaches `retention.bytes` or `retention.ms`. A segment's age
//! is the age of its newest record. Segments with uncommitted records are never deleted. A log always has at least one
//! segment, so if they have all expired, it rolls a new one first.
//!
//! A deleted segment no longer serves reads. Its files are renamed and kept for `file.delete.delay.ms`, so that reads
//! in progress can finish.

use super::log::Log;
use super::segment::Segment;
use crate::base::SimTime;
use crate::machine::SegmentDeletion;
use std::sync::Arc;

/// A deleted segment whose files still exist.
#[derive(Clone, Debug)]
pub(super) struct DeletedSegment {
    pub(super) segment: Arc<Segment>,
    /// The size of the segment's producer snapshot, if it had one.
    pub(super) snapshot_size: Option<usize>,
    /// When the files are removed.
    pub(super) remove_at: SimTime,
}

/// The segments that one retention rule deleted in one pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SegmentsDeleted {
    pub segments: usize,
    pub bytes: usize,
    /// The base offset of the first deleted segment.
    pub from: i64,
    /// The base offset of the first remaining segment.
    pub to: i64,
    pub cause: SegmentDeletion,
}

/// When and why a segment becomes eligible for deletion, assuming that nothing more is written to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SegmentExpiry {
    /// The host's wall-clock time, in ms since the Unix epoch.
    pub at_ms: i64,
    pub cause: SegmentDeletion,
}

impl Log {
    /// Returns when each segment can be deleted, oldest first. Stops at the first segment that no rule would delete.
    pub fn segment_expiries(&self, now: SimTime, now_ms: i64) -> Vec<SegmentExpiry> {
        let rules: Vec<SegmentDeletion> = self.deletion_rules().collect();
        let deletable_counts: Vec<(usize, SegmentDeletion)> =
            rules.iter().map(|rule| (self.count_deletable_segments(*rule, now, now_ms), *rule)).collect();
        let mut newest_ms = i64::MIN;
        let expiry = |(n, segment): (usize, &Arc<Segment>)| {
            newest_ms = newest_ms.max(segment.newest_ms(now, now_ms));
            if let Some((_, cause)) = deletable_counts.iter().find(|(count, _)| n < *count) {
                return Some(SegmentExpiry { at_ms: now_ms, cause: *cause });
            }
            let by_age = rules.iter().find_map(|rule| match rule {
                SegmentDeletion::RetentionMs(retention_ms) => Some(SegmentExpiry {
                    at_ms: newest_ms.saturating_add(*retention_ms).saturating_add(1),
                    cause: *rule,
                }),
                _ => None,
            });
            by_age.filter(|_| segment.size() > 0)
        };
        self.segments.iter().enumerate().map_while(expiry).collect()
    }

    /// Returns `true` if [`Log::delete_old_segments`] would change anything.
    pub(super) fn has_old_segments(&self, now: SimTime, now_ms: i64) -> bool {
        self.deleted.first().is_some_and(|deleted| deleted.remove_at <= now)
            || self.deletion_rules().any(|rule| self.count_deletable_segments(rule, now, now_ms) > 0)
    }

    /// Deletes the segments that breach the retention rules, using the host's wall clock. Returns what each rule
    /// deleted.
    pub fn delete_old_segments(&mut self, now_ms: i64) -> Vec<SegmentsDeleted> {
        let now = self.clock;
        self.deleted.retain(|deleted| deleted.remove_at > now);
        let rules: Vec<SegmentDeletion> = self.deletion_rules().collect();
        let delete = |rule| self.delete_oldest_segments(self.count_deletable_segments(rule, now, now_ms), rule);
        rules.into_iter().filter_map(delete).collect()
    }

    /// Returns the deletion rules that the log's config enables, in Kafka's order.
    fn deletion_rules(&self) -> impl Iterator<Item = SegmentDeletion> + use<> {
        let (retention_ms, retention_bytes) = (self.config.retention_ms, self.config.retention_bytes);
        let by_retention = [
            (retention_bytes >= 0).then_some(SegmentDeletion::RetentionBytes(retention_bytes)),
            (retention_ms >= 0).then_some(SegmentDeletion::RetentionMs(retention_ms)),
        ];
        let deletes = self.config.deletes;
        let by_retention = by_retention.into_iter().flatten().filter(move |_| deletes);
        std::iter::once(SegmentDeletion::LogStart).chain(by_retention)
    }

    /// Counts the oldest segments that breach `rule`: `retention.ms`, `retention.bytes`, or the log start offset.
    fn count_deletable_segments(&self, rule: SegmentDeletion, now: SimTime, now_ms: i64) -> usize {
        let mut excess_bytes = match rule {
            SegmentDeletion::RetentionBytes(retention_bytes) => self.size() as i64 - retention_bytes,
            _ => 0,
        };
        let mut breaches_rule = |segment: &Segment, next: Option<i64>| match rule {
            SegmentDeletion::LogStart => next.is_some_and(|next| next <= self.log_start_offset),
            SegmentDeletion::RetentionMs(retention_ms) => now_ms - segment.newest_ms(now, now_ms) > retention_ms,
            SegmentDeletion::RetentionBytes(_) => {
                excess_bytes -= segment.size() as i64;
                excess_bytes >= 0
            }
        };
        let mut next_base_offsets = self.segments.iter().skip(1).map(|segment| segment.base_offset());
        let is_deletable = |segment: &&Arc<Segment>| {
            let next_base_offset = next_base_offsets.next();
            let is_committed = next_base_offset.unwrap_or(self.log_end_offset) <= self.high_watermark;
            let is_empty_active = next_base_offset.is_none() && segment.size() == 0;
            is_committed && !is_empty_active && breaches_rule(segment, next_base_offset)
        };
        self.segments.iter().take_while(is_deletable).count()
    }

    /// Deletes `count` segments and advances the log start offset. Their files remain for `file.delete.delay.ms`.
    fn delete_oldest_segments(&mut self, count: usize, cause: SegmentDeletion) -> Option<SegmentsDeleted> {
        if count == 0 {
            return None;
        }
        if count == self.segments.len() {
            self.roll(self.log_end_offset);
        }
        let remaining = self.segments.split_off(count);
        let old = std::mem::replace(&mut self.segments, remaining);
        let (from, to) = (old[0].base_offset(), self.segments[0].base_offset());
        assert!(
            self.advance_log_start(to),
            "cannot delete segments up to offset {to}: the high watermark is {}",
            self.high_watermark
        );
        let remove_at = self.clock + self.config.file_delete_delay;
        let mut bytes = 0;
        for segment in old.iter() {
            bytes += segment.size();
            let snapshot_size = self.producers.remove_snapshot_at(segment.base_offset());
            self.deleted.push(DeletedSegment { segment: segment.clone(), snapshot_size, remove_at });
        }
        Some(SegmentsDeleted { segments: old.len(), bytes, from, to, cause })
    }
}

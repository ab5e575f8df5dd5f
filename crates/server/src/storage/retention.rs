//! Deleting old records (`UnifiedLog.deleteOldSegments`).
//!
//! Whole segments go, the oldest first: those that lie before the log's start, and where `cleanup.policy` has `delete` in
//! it, those that `retention.bytes` and `retention.ms` leave no room for. A segment is as old as its newest record. None
//! goes that is not committed, and a log always has a segment: when all are too old, the active one is rolled first.
//!
//! A segment that is deleted is read no more. Its files get another name and stay for `file.delete.delay.ms`, for readers
//! that are at them.

use super::log::Log;
use super::segment::Segment;
use crate::base::SimTime;
use crate::machine::SegmentDeletion;
use std::sync::Arc;

/// A segment that is deleted, while its files are there.
#[derive(Clone, Debug)]
pub(super) struct DeletedSegment {
    pub(super) segment: Arc<Segment>,
    /// The length of the snapshot of producers that belonged to it.
    pub(super) snapshot: Option<usize>,
    /// When its files go.
    pub(super) until: SimTime,
}

/// The segments that one rule has deleted at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SegmentsDeleted {
    /// How many.
    pub segments: usize,
    /// How many bytes.
    pub bytes: usize,
    /// Where the first of them began.
    pub from: i64,
    /// Where the first that is left begins.
    pub to: i64,
    /// The rule.
    pub cause: SegmentDeletion,
}

/// When and why the configs let a segment go, unless something is written to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Departure {
    /// From when on, by the host's wall clock in ms since the Unix epoch.
    pub at_ms: i64,
    /// The rule.
    pub cause: SegmentDeletion,
}

impl Log {
    /// When each segment may go, the oldest first. The list ends where no config lets the next one go.
    pub fn departures(&self, now: SimTime, now_ms: i64) -> Vec<Departure> {
        let rules: Vec<SegmentDeletion> = self.rules().collect();
        let old: Vec<(usize, SegmentDeletion)> =
            rules.iter().map(|rule| (self.count_old(*rule, now, now_ms), *rule)).collect();
        let mut newest_ms = i64::MIN;
        let departs = |(n, segment): (usize, &Arc<Segment>)| {
            newest_ms = newest_ms.max(segment.newest_ms(now, now_ms));
            if let Some((_, cause)) = old.iter().find(|(count, _)| n < *count) {
                return Some(Departure { at_ms: now_ms, cause: *cause });
            }
            let by_age = rules.iter().find_map(|rule| match rule {
                SegmentDeletion::RetentionMs(most) => {
                    Some(Departure { at_ms: newest_ms.saturating_add(*most).saturating_add(1), cause: *rule })
                }
                _ => None,
            });
            by_age.filter(|_| segment.size() > 0)
        };
        self.segments.iter().enumerate().map_while(departs).collect()
    }

    /// Whether [`Log::delete_old_segments`] would change anything.
    pub(super) fn has_old_segments(&self, now: SimTime, now_ms: i64) -> bool {
        self.deleted.first().is_some_and(|deleted| deleted.until <= now)
            || self.rules().any(|rule| self.count_old(rule, now, now_ms) > 0)
    }

    /// Deletes the segments that are too old by the host's wall clock, and those that are too many: what each rule took.
    pub fn delete_old_segments(&mut self, now_ms: i64) -> Vec<SegmentsDeleted> {
        let now = self.clock;
        self.deleted.retain(|deleted| deleted.until > now);
        let rules: Vec<SegmentDeletion> = self.rules().collect();
        let delete = |rule| self.delete_oldest(self.count_old(rule, now, now_ms), rule);
        rules.into_iter().filter_map(delete).collect()
    }

    /// What the log's configs have deleted, in Kafka's order.
    fn rules(&self) -> impl Iterator<Item = SegmentDeletion> + use<> {
        let (by_age, by_size) = (self.config.retention_ms, self.config.retention_bytes);
        let by_retention = [
            Some(SegmentDeletion::RetentionBytes(by_size)).filter(|_| by_size >= 0),
            Some(SegmentDeletion::RetentionMs(by_age)).filter(|_| by_age >= 0),
        ];
        let deletes = self.config.deletes;
        let by_retention = by_retention.into_iter().flatten().filter(move |_| deletes);
        std::iter::once(SegmentDeletion::LogStart).chain(by_retention)
    }

    /// How many of the oldest segments a rule has deleted.
    fn count_old(&self, rule: SegmentDeletion, now: SimTime, now_ms: i64) -> usize {
        let mut spare = match rule {
            SegmentDeletion::RetentionBytes(most) => self.size() as i64 - most,
            _ => 0,
        };
        let mut is_old = |segment: &Segment, next: Option<i64>| match rule {
            SegmentDeletion::LogStart => next.is_some_and(|next| next <= self.log_start_offset),
            SegmentDeletion::RetentionMs(most) => now_ms - segment.newest_ms(now, now_ms) > most,
            SegmentDeletion::RetentionBytes(_) => {
                spare -= segment.size() as i64;
                spare >= 0
            }
        };
        let mut next = self.segments.iter().skip(1).map(|segment| segment.base_offset());
        let goes = |segment: &&Arc<Segment>| {
            let next = next.next();
            let is_committed = next.unwrap_or(self.log_end_offset) <= self.high_watermark;
            let is_new = next.is_none() && segment.size() == 0;
            is_committed && !is_new && is_old(segment, next)
        };
        self.segments.iter().take_while(goes).count()
    }

    fn delete_oldest(&mut self, count: usize, cause: SegmentDeletion) -> Option<SegmentsDeleted> {
        if count == 0 {
            return None;
        }
        if count == self.segments.len() {
            self.roll(self.log_end_offset);
        }
        let left = self.segments.split_off(count);
        let old = std::mem::replace(&mut self.segments, left);
        let (from, to) = (old[0].base_offset(), self.segments[0].base_offset());
        assert!(self.advance_log_start(to), "segments up to {to} are committed, at {}", self.high_watermark);
        let until = self.clock + self.config.file_delete_delay;
        let mut bytes = 0;
        for segment in old.iter() {
            bytes += segment.size();
            let snapshot = self.producers.take_out_snapshot(segment.base_offset());
            self.deleted.push(DeletedSegment { segment: segment.clone(), snapshot, until });
        }
        Some(SegmentsDeleted { segments: old.len(), bytes, from, to, cause })
    }
}

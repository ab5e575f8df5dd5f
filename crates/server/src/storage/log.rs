//! A partition replica's log: its state and its read path.
//!
//! A log tracks four offsets:
//!
//! - The **log end offset** is the offset of the next record.
//! - Records below the **high watermark** are committed: they're on every in-sync replica, and consumers can read them.
//! - Records below the **log start offset** have been deleted.
//! - Everything below the **recovery point** has been fsynced, so it doesn't need to be reread after a crash.
//!
//! All four are in-memory state. The disk only has this partition's lines in three checkpoint files ([`Checkpointed`]),
//! which are written periodically and so are always slightly stale.

use super::batches::StoredBatch;
use super::config::LogConfig;
use super::epochs::{EpochEnd, LeaderEpochs};
use super::producer_state_manager::Producers;
use super::retention::DeletedSegment;
use super::segment::Segment;
use crate::base::{SimTime, Vector};
use crate::wire::records;
use bytes::{Bytes, BytesMut};
use std::sync::Arc;
use uuid::Uuid;

/// A partition replica's log: the segments from the log start offset to the log end offset, plus the high watermark.
#[derive(Clone, Debug)]
pub struct Log {
    pub(super) config: Arc<LogConfig>,
    /// The operating system's time at the last mutable access.
    pub(super) clock: SimTime,
    pub(super) segments: Vector<Arc<Segment>>,
    /// Deleted segments whose files still exist, oldest first.
    pub(super) deleted: Vec<DeletedSegment>,
    pub(super) epochs: LeaderEpochs,
    pub(super) producers: Producers,
    pub(super) log_start_offset: i64,
    pub(super) high_watermark: i64,
    pub(super) log_end_offset: i64,
    pub(super) recovery_point: i64,
    pub(super) last_flushed: SimTime,
    pub(super) checkpointed: Checkpointed,
    /// Whether the log was closed by a clean shutdown and hasn't been reopened.
    pub(super) is_closed: bool,
    topic_id: Option<Uuid>,
}

/// A partition's lines in its log directory's checkpoint files, which a restart reads. `None` means that the file has
/// no line for the partition yet, and recovery treats a missing offset as 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Checkpointed {
    /// Written to `recovery-point-offset-checkpoint` every `log.flush.offset.checkpoint.interval.ms` (1 min).
    pub recovery_point: Option<i64>,
    /// Written to `replication-offset-checkpoint` every `replica.high.watermark.checkpoint.interval.ms` (5 s).
    pub high_watermark: Option<i64>,
    /// The first dirty offset, written to `cleaner-offset-checkpoint` after each cleaner run.
    pub first_dirty: Option<i64>,
    /// Written to `log-start-offset-checkpoint` every `log.flush.start.offset.checkpoint.interval.ms` (1 min).
    pub log_start_offset: Option<i64>,
}

/// An offset and its physical location (`LogOffsetMetadata`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetPosition {
    pub offset: i64,
    pub segment_base_offset: i64,
    /// The byte position of the offset's batch in the segment file.
    pub position: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct ReadLimit {
    /// The exclusive upper bound: the high watermark for consumers, or the log end offset for replicas.
    pub upto_offset: i64,
    /// The last batch is cut off at this limit, as in a file read. If even the first batch doesn't fit, nothing is
    /// read.
    pub max_bytes: usize,
    /// Return the whole first batch even if it exceeds `max_bytes`, so that a fetch always makes progress (KIP-74).
    pub at_least_one: bool,
}

/// The result of validating a replica's or consumer's fetch position against the leader's log (KIP-320, KIP-595).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FetchPosition {
    /// The position is valid.
    Sound,
    /// The fetcher has records from this epoch or later ones that this log doesn't have. It must truncate to this end
    /// offset and fetch again.
    Diverging(EpochEnd),
    /// OFFSET_OUT_OF_RANGE.
    OutOfRange,
}

impl Log {
    /// Creates an empty log with the given `segment.bytes`.
    pub fn new(segment_bytes: usize) -> Self {
        Self::with_config(Arc::new(LogConfig { segment_bytes, ..LogConfig::default() }), SimTime::ZERO)
    }

    pub fn with_config(config: Arc<LogConfig>, now: SimTime) -> Self {
        Self {
            config,
            clock: now,
            segments: Vector::unit(Arc::new(Segment::new(0, now))),
            deleted: Vec::new(),
            epochs: LeaderEpochs::default(),
            producers: Producers::default(),
            log_start_offset: 0,
            high_watermark: 0,
            log_end_offset: 0,
            recovery_point: 0,
            last_flushed: now,
            checkpointed: Checkpointed::default(),
            is_closed: false,
            topic_id: None,
        }
    }

    /// Returns `true` if the log was last modified at `now` and uses this same config allocation.
    pub(super) fn matches_clock_and_config(&self, now: SimTime, config: &Arc<LogConfig>) -> bool {
        self.clock == now && Arc::ptr_eq(&self.config, config)
    }

    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Replaces the config, starting with the next append.
    pub fn set_config(&mut self, config: Arc<LogConfig>) {
        self.config = config;
    }

    /// Sets the current time. [`Disk::log_mut`](super::Disk::log_mut) calls this.
    pub fn set_clock(&mut self, now: SimTime) {
        self.clock = now;
    }

    pub fn log_start_offset(&self) -> i64 {
        self.log_start_offset
    }

    /// Returns the offset below which records are committed, meaning that every in-sync replica has them.
    pub fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    pub fn log_end_offset(&self) -> i64 {
        self.log_end_offset
    }

    /// Returns the offset below which everything has been fsynced.
    pub fn recovery_point(&self) -> i64 {
        self.recovery_point
    }

    /// Returns this log's values in the checkpoint files.
    pub fn checkpointed(&self) -> Checkpointed {
        self.checkpointed
    }

    pub fn epochs(&self) -> &LeaderEpochs {
        &self.epochs
    }

    pub fn producers(&self) -> &Producers {
        &self.producers
    }

    /// Returns the producer state so that the caller can expire producers.
    pub fn producers_mut(&mut self) -> &mut Producers {
        &mut self.producers
    }

    /// Returns the log's size in bytes.
    pub fn size(&self) -> usize {
        self.segments.iter().map(|segment| segment.size()).sum()
    }

    /// Returns the number of bytes that a power loss at `now` could destroy.
    pub fn unflushed(&self, now: SimTime) -> usize {
        self.segments().map(|segment| segment.unflushed(now, &self.config)).sum()
    }

    /// Returns the topic ID from `partition.metadata`, or `None` if it hasn't been assigned.
    pub fn topic_id(&self) -> Option<Uuid> {
        self.topic_id
    }

    /// Stores the topic ID in `partition.metadata` (KIP-516).
    pub fn assign_topic_id(&mut self, id: Uuid) {
        self.topic_id = Some(id);
    }

    /// Returns the segments, oldest first. The last one is the active segment.
    pub fn segments(&self) -> impl DoubleEndedIterator<Item = &Segment> + ExactSizeIterator {
        self.segments.iter().map(|segment| &**segment)
    }

    pub fn batches_newest_first(&self) -> impl Iterator<Item = &StoredBatch> {
        self.segments.iter().rev().flat_map(|segment| segment.batches().iter().rev())
    }

    /// Returns the batch that contains `offset`, or else the next one.
    pub fn batch_at(&self, offset: i64) -> Option<&StoredBatch> {
        self.batches_from(offset).next()
    }

    /// Returns the batches in order, starting with the one that contains `offset`.
    pub fn batches_from(&self, offset: i64) -> impl Iterator<Item = &StoredBatch> {
        let first = self.segment_index(offset);
        self.segments.iter().skip(first).enumerate().flat_map(move |(n, segment)| {
            let skip = if n == 0 { segment.index_of(offset) } else { 0 };
            segment.batches().from(skip)
        })
    }

    /// Returns the index of the segment that contains `offset`, or 0 if the offset is before the first segment.
    pub(super) fn segment_index(&self, offset: i64) -> usize {
        if self.segments.len() == 1 {
            return 0;
        }
        let order = |segment: &Arc<Segment>| segment.base_offset().cmp(&offset);
        match self.segments.binary_search_by(order) {
            Ok(index) => index,
            Err(next_index) => next_index.saturating_sub(1),
        }
    }

    pub fn position_of(&self, offset: i64) -> OffsetPosition {
        let segment = &self.segments[self.segment_index(offset)];
        OffsetPosition { offset, segment_base_offset: segment.base_offset(), position: segment.position_of(offset) }
    }

    pub fn high_watermark_position(&self) -> OffsetPosition {
        self.position_of(self.high_watermark)
    }

    /// Sets the high watermark.
    ///
    /// # Panics
    /// Panics if `offset` isn't between the log start offset and the log end offset.
    pub fn set_high_watermark(&mut self, offset: i64) {
        assert!(
            (self.log_start_offset..=self.log_end_offset).contains(&offset),
            "high watermark {offset} is outside the log ({} to {})",
            self.log_start_offset,
            self.log_end_offset
        );
        self.high_watermark = offset;
    }

    /// Sets the high watermark to `offset`, clamped to the log's range, as a follower does with its leader's value.
    /// Returns the new value if it changed.
    pub fn update_high_watermark(&mut self, offset: i64) -> Option<i64> {
        let before = self.high_watermark;
        self.high_watermark = offset.clamp(self.log_start_offset, self.log_end_offset);
        (self.high_watermark != before).then_some(self.high_watermark)
    }

    /// Advances the high watermark, as a leader does. Returns the old value if it changed.
    ///
    /// # Panics
    /// Panics if `offset` is past the log end offset.
    pub fn advance_high_watermark(&mut self, offset: i64) -> Option<i64> {
        let before = self.high_watermark;
        if offset <= before {
            return None;
        }
        self.set_high_watermark(offset);
        Some(before)
    }

    /// Advances the log start offset. Returns `false` if `offset` is past the high watermark. Earlier segments remain
    /// until [`Log::delete_old_segments`] runs.
    pub fn advance_log_start(&mut self, offset: i64) -> bool {
        if offset > self.high_watermark {
            return false;
        }
        if offset > self.log_start_offset {
            self.log_start_offset = offset;
            // Recovery doesn't need to read anything before the log start offset.
            self.recovery_point = self.recovery_point.max(offset);
            self.epochs.truncate_from_start(offset);
            self.producers.on_log_start_offset_changed(offset);
        }
        true
    }

    /// Returns the largest epoch that is at most `epoch`, and its end offset (OffsetForLeaderEpoch).
    pub fn end_offset_for_epoch(&self, epoch: i32) -> EpochEnd {
        self.epochs.end_offset_for(epoch, self.log_end_offset)
    }

    /// Validates a fetch from `offset` whose previous record has `last_epoch`. `None` skips the epoch check.
    pub fn check_fetch(&self, offset: i64, last_epoch: Option<i32>) -> FetchPosition {
        if let Some(last_epoch) = last_epoch {
            let end = self.end_offset_for_epoch(last_epoch);
            if end.epoch < 0 || end.end_offset < 0 || offset < self.log_start_offset {
                return FetchPosition::OutOfRange;
            }
            if end.epoch < last_epoch || end.end_offset < offset {
                return FetchPosition::Diverging(end);
            }
        }
        match (self.log_start_offset..=self.log_end_offset).contains(&offset) {
            true => FetchPosition::Sound,
            false => FetchPosition::OutOfRange,
        }
    }

    /// Reads from `offset` within a single segment, as a fetch does. Returns empty bytes at the limit, and `None` if
    /// the offset is out of range.
    pub fn read(&self, offset: i64, limit: ReadLimit) -> Option<Bytes> {
        if offset < self.log_start_offset || offset > self.log_end_offset {
            return None;
        }
        // Fast path: most fetches are waiting at the end of the log.
        if offset >= limit.upto_offset {
            return Some(Bytes::new());
        }
        let mut parts = self.batches_to_read(offset, limit);
        let Some((first, size)) = parts.next() else { return Some(Bytes::new()) };
        let others: Vec<&[u8]> = parts.map(|(batch, size)| &batch.bytes[..size]).collect();
        if others.is_empty() {
            return Some(first.bytes.slice(..size));
        }
        let mut joined = BytesMut::with_capacity(size + others.iter().map(|part| part.len()).sum::<usize>());
        joined.extend_from_slice(&first.bytes[..size]);
        for part in others {
            joined.extend_from_slice(part);
        }
        Some(joined.freeze())
    }

    /// Returns the number of bytes that [`Log::read`] would return.
    pub fn readable(&self, offset: i64, limit: ReadLimit) -> usize {
        if offset >= limit.upto_offset { 0 } else { self.batches_to_read(offset, limit).map(|(_, size)| size).sum() }
    }

    /// Returns the batches in a read, and the number of bytes to take from each.
    fn batches_to_read(&self, offset: i64, limit: ReadLimit) -> impl Iterator<Item = (&StoredBatch, usize)> {
        let mut batches = self.batches_from(offset).take_while(move |batch| batch.last_offset < limit.upto_offset);
        let first = batches.next();
        let mut remaining_bytes = match first.map_or(0, |batch| batch.bytes.len()) {
            first_size if limit.at_least_one => first_size.max(limit.max_bytes),
            first_size if first_size > limit.max_bytes => 0,
            _ => limit.max_bytes,
        };
        // A batch at position 0 is the start of the next segment.
        let others = batches.take_while(|batch| batch.position > 0);
        first.into_iter().chain(others).map_while(move |batch| {
            let size = remaining_bytes.min(batch.bytes.len());
            remaining_bytes -= size;
            (size > 0).then_some((batch, size))
        })
    }

    /// Counts the bytes between `offset` and `end_offset`, stopping once it reaches `stop_at_bytes`.
    pub fn bytes_between(&self, offset: i64, end_offset: i64, stop_at_bytes: usize) -> usize {
        let mut bytes = 0;
        if offset >= end_offset {
            return bytes;
        }
        for batch in self.batches_from(offset).take_while(|batch| batch.last_offset < end_offset) {
            bytes += batch.bytes.len();
            if bytes >= stop_at_bytes {
                break;
            }
        }
        bytes
    }

    /// Returns `true` if `offset` is in an older segment than the last record before `end_offset`
    /// (`LogOffsetMetadata.onOlderSegment`).
    pub fn ends_segment_between(&self, offset: i64, end_offset: i64) -> bool {
        offset < end_offset && self.segment_index(offset) < self.segment_index(end_offset - 1)
    }

    /// Returns the offset, timestamp, and leader epoch of the first record at or after `timestamp_ms` (ms since the
    /// Unix epoch).
    pub fn offset_for_timestamp(&self, timestamp_ms: i64, end_offset: i64) -> Option<(i64, i64, i32)> {
        let segment = self.segments.iter().find(|s| s.max_timestamp_ms() >= timestamp_ms)?;
        let first = segment.base_offset().max(self.log_start_offset);
        let batches = self.batches_from(first).take_while(|batch| batch.last_offset < end_offset);
        for batch in batches.filter(|batch| batch.max_timestamp_ms >= timestamp_ms) {
            let records = records::decode(&batch.bytes).expect("batches should have been validated on append");
            let is_match = |(offset, record): &(i64, records::Record)| {
                record.timestamp_ms >= timestamp_ms && *offset >= self.log_start_offset
            };
            if let Some((offset, record)) = records.into_iter().find(is_match) {
                return Some((offset, record.timestamp_ms, batch.leader_epoch));
            }
        }
        None
    }

    /// Checks the log's offsets against each other and against its segments, epochs, and producer state. They only
    /// have to agree after an append, a truncation, or recovery: a power loss leaves them inconsistent.
    pub(super) fn debug_assert_consistent(&self) {
        let (start, end) = (self.log_start_offset, self.log_end_offset);
        debug_assert!((start..=end).contains(&self.high_watermark), "the high watermark is outside the log");
        debug_assert!(self.recovery_point <= end, "the recovery point is past the log end offset");
        debug_assert!(self.segments[0].base_offset() <= start, "the log starts before its first segment");
        debug_assert!(self.active_segment().next_offset() <= end, "the active segment ends past the log end offset");
        debug_assert!(
            self.epochs.entries().last().is_none_or(|latest| latest.start_offset <= end),
            "a leader epoch starts past the log end offset"
        );
        debug_assert!(self.producers.end_offset() == end, "the producer state doesn't end at the log end offset");
    }

    pub(super) fn active_segment(&self) -> &Segment {
        self.segments.back().expect("a log should have an active segment")
    }

    pub(super) fn active_segment_mut(&mut self) -> &mut Segment {
        Arc::make_mut(self.segments.back_mut().expect("a log should have an active segment"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::AppendInfo;
    use crate::wire::records::Record;

    fn append(log: &mut Log, values: &[&str]) -> AppendInfo {
        let records: Vec<Record> = values
            .iter()
            .map(|v| Record {
                timestamp_ms: 10 * log.log_end_offset(),
                value: Some(v.to_string().into()),
                ..Record::default()
            })
            .collect();
        let batch = records::build(&records);
        let header = records::check_crc(&batch).unwrap();
        log.append_as_leader(&header, &batch, 3)
    }

    fn limit(upto_offset: i64, max_bytes: usize) -> ReadLimit {
        ReadLimit { upto_offset, max_bytes, at_least_one: true }
    }

    #[test]
    fn appends_stamp_offsets_and_keep_the_checksum() {
        let mut log = Log::new(1 << 20);
        append(&mut log, &["a", "b"]);
        let second = append(&mut log, &["c"]);
        assert_eq!((second.base_offset, second.last_offset, log.log_end_offset()), (2, 2, 3));
        let all = log.read(0, limit(3, 1 << 20)).unwrap();
        let batches = records::split(all).unwrap();
        assert_eq!(batches.len(), 2);
        for (header, bytes) in &batches {
            assert_eq!(records::check_crc(bytes).unwrap().leader_epoch, 3);
            assert_eq!(header.crc, records::check_crc(bytes).unwrap().crc);
        }
        assert_eq!(batches[1].0.base_offset, 2);
    }

    #[test]
    fn reads_stop_at_the_limit_and_start_inside_a_batch() {
        let mut log = Log::new(1 << 20);
        append(&mut log, &["a", "b", "c"]);
        append(&mut log, &["d"]);
        assert!(log.read(0, limit(0, 100)).unwrap().is_empty());
        assert_eq!(records::split(log.read(1, limit(3, 9_999)).unwrap()).unwrap()[0].0.base_offset, 0);
        assert!(log.read(5, limit(4, 100)).is_none());
        assert!(log.read(4, limit(4, 100)).unwrap().is_empty());
        let first = log.batch_at(0).unwrap().bytes.len();
        assert_eq!(log.read(0, limit(4, 1)).unwrap().len(), first, "the first batch is returned in full");
        assert_eq!(log.read(0, limit(4, first + 5)).unwrap().len(), first + 5, "the next batch is cut off");
        let at_most = |max_bytes| ReadLimit { upto_offset: 4, max_bytes, at_least_one: false };
        let sizes = [0, first - 1, first, first + 5].map(|max_bytes| log.read(0, at_most(max_bytes)).unwrap().len());
        assert_eq!(sizes, [0, 0, first, first + 5], "the first batch is never split");
        assert_eq!([0, first - 1, first, first + 5].map(|max_bytes| log.readable(0, at_most(max_bytes))), sizes);
    }

    #[test]
    fn rolls_by_bytes_and_finds_offsets_across_segments() {
        let mut log = Log::new(150);
        for n in 0..10 {
            append(&mut log, &[&n.to_string()]);
        }
        assert!(log.segments().len() > 3);
        for offset in 0..10 {
            assert_eq!(log.batch_at(offset).unwrap().base_offset, offset);
        }
        assert_eq!(log.offset_for_timestamp(35, 10), Some((4, 40, 3)));
        assert_eq!(log.offset_for_timestamp(91, 10), None);
        assert_eq!(log.bytes_between(0, 10, usize::MAX), log.size());
        assert_eq!(
            log.readable(0, limit(10, 1 << 20)),
            log.segments().next().expect("the log should have segments").size()
        );
        let next = log.segments().nth(1).expect("the log should have more than three segments").base_offset();
        assert!(!log.ends_segment_between(0, next) && log.ends_segment_between(0, next + 1));
        assert!(!log.ends_segment_between(next, next));
    }

    #[test]
    #[should_panic(expected = "outside the log")]
    fn the_high_watermark_cannot_be_set_outside_the_log() {
        Log::new(100).set_high_watermark(1);
    }
}

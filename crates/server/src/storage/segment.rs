//! A log segment: a file of consecutive batches, plus its indexes. Logs roll and delete whole segments.
//!
//! The process reads from the page cache. A prefix of each file is also on disk, and a power loss can destroy the rest.
//! The operating system writes a file back after it has been dirty for a while. Only a power loss can observe that, so
//! writeback is computed lazily on the next access and doesn't need a timer.

use super::batches::{Batches, StoredBatch};
use super::config::{IoWork, LogConfig};
use super::index::{Entry, OffsetIndex, TimeIndex};
use super::transactions::{AbortedTransaction, TransactionIndex};
use crate::base::{Rng, SimTime};
use crate::wire::records::{self, BatchHeader};
use bytes::{Bytes, BytesMut};
use std::sync::Arc;

/// Files grow on disk in units of this size, so a torn file can end in zeros up to a page boundary.
const PAGE: usize = 4096;

/// The part of a file's unflushed data that survives a power loss.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SurvivingBytes {
    /// The number of bytes that happened to be written back.
    pub bytes: usize,
    /// Whether the file's length reached the disk before its contents, which leaves up to a page of zeros after those
    /// bytes.
    pub zeros: bool,
}

/// The largest timestamp in a segment, and the last offset of the batch that contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct MaxTimestampOffset {
    pub(super) timestamp_ms: i64,
    pub(super) offset: i64,
}

#[derive(Clone, Debug)]
pub struct Segment {
    base_offset: i64,
    /// When the file was created. Used for time-based rolling if the segment has no timestamps.
    created: SimTime,
    /// When the file was last written.
    written: SimTime,
    batches: Batches,
    /// The first batch's largest timestamp, which every append checks.
    first_timestamp_ms: i64,
    size: usize,
    /// How many of those bytes share their memory with another replica.
    pub(super) shared: usize,
    /// The bytes after the last complete batch. Empty except between a power loss and recovery.
    torn: Bytes,
    flushed: usize,
    dirty_since: Option<SimTime>,
    offset_index: OffsetIndex,
    time_index: TimeIndex,
    /// Created when the first transaction is aborted.
    transaction_index: Option<Arc<TransactionIndex>>,
    youngest: MaxTimestampOffset,
    bytes_since_index_entry: usize,
}

impl Segment {
    /// Creates an empty segment whose first batch will be at or after `base_offset`.
    pub fn new(base_offset: i64, now: SimTime) -> Self {
        Self {
            base_offset,
            created: now,
            written: now,
            batches: Batches::default(),
            first_timestamp_ms: -1,
            size: 0,
            shared: 0,
            torn: Bytes::new(),
            flushed: 0,
            dirty_since: None,
            offset_index: OffsetIndex::default(),
            time_index: TimeIndex::default(),
            transaction_index: None,
            youngest: MaxTimestampOffset { timestamp_ms: -1, offset: base_offset },
            bytes_since_index_entry: 0,
        }
    }

    /// Returns the lowest offset that the segment can contain. Kafka names the segment's files after it.
    pub fn base_offset(&self) -> i64 {
        self.base_offset
    }

    /// Returns the offset after the last record, or the base offset if the segment is empty.
    pub fn next_offset(&self) -> i64 {
        self.batches.last().map_or(self.base_offset, |batch| batch.last_offset + 1)
    }

    /// Returns the size in bytes.
    pub fn size(&self) -> usize {
        self.size
    }

    /// Returns the number of bytes that are on disk at `now`.
    pub fn flushed(&self, now: SimTime, config: &LogConfig) -> usize {
        if self.is_written_back(now, config) { self.size } else { self.flushed }
    }

    /// Returns the largest timestamp in ms since the Unix epoch, or -1 if the segment is empty.
    pub fn max_timestamp_ms(&self) -> i64 {
        self.youngest.timestamp_ms
    }

    /// Returns the timestamp that retention uses, in ms since the Unix epoch: the newest record's, or the time of the
    /// last write if the records have none. `now` and `now_ms` must be the same instant.
    pub fn newest_ms(&self, now: SimTime, now_ms: i64) -> i64 {
        match self.youngest.timestamp_ms {
            0.. => self.youngest.timestamp_ms,
            _ => now_ms - now.since(self.written).as_millis() as i64,
        }
    }

    pub(super) fn written(&self) -> SimTime {
        self.written
    }

    pub fn batches(&self) -> &Batches {
        &self.batches
    }

    /// Returns the bytes that a power loss left after the last complete batch. Recovery truncates them.
    pub fn torn(&self) -> &Bytes {
        &self.torn
    }

    pub fn offset_index(&self) -> &OffsetIndex {
        &self.offset_index
    }

    pub fn time_index(&self) -> &TimeIndex {
        &self.time_index
    }

    /// Returns the index of aborted transactions (`.txnindex`), or `None` if the segment has never had one.
    pub fn transaction_index(&self) -> Option<&TransactionIndex> {
        self.transaction_index.as_deref()
    }

    /// Indexes the transaction whose abort marker was just appended. Returns the number of bytes written.
    pub(super) fn index_aborted(&mut self, aborted: AbortedTransaction) -> usize {
        Arc::make_mut(self.transaction_index.get_or_insert_default()).append(aborted);
        AbortedTransaction::LEN
    }

    /// Returns the index of the first batch that ends at or after `offset`.
    pub fn index_of(&self, offset: i64) -> usize {
        self.batches.partition_point(|batch| batch.last_offset < offset)
    }

    /// Returns the file position of the batch that contains or follows `offset`, or the file size if there isn't one.
    pub fn position_of(&self, offset: i64) -> usize {
        self.batches.get(self.index_of(offset)).map_or(self.size, |batch| batch.position as usize)
    }

    /// Returns `true` if the incoming batches need a new segment. That happens if this one would get too large, its
    /// first batch is too old, an index is full, or the relative offset wouldn't fit in four bytes.
    pub(super) fn should_roll(
        &self,
        config: &LogConfig,
        bytes: usize,
        last_offset: i64,
        max_timestamp_ms: i64,
        now: SimTime,
    ) -> bool {
        let waited_ms = match self.first_timestamp_ms {
            first @ 0.. if !self.batches.is_empty() => max_timestamp_ms - first,
            _ => now.since(self.created).as_millis() as i64,
        };
        // An empty segment can't roll, because the new one would have the same file name.
        self.size > 0
            && (self.size + bytes > config.segment_bytes
                || waited_ms > config.max_segment_ms() - self.jitter_ms(config)
                || self.offset_index.is_full(config.segment_index_bytes)
                || self.time_index.is_full(config.segment_index_bytes)
                || !self.has_room_for(last_offset))
    }

    /// Returns how much earlier than `segment.ms` this segment rolls. The creation time and first batch seed the random
    /// value.
    fn jitter_ms(&self, config: &LogConfig) -> i64 {
        let most = config.segment_jitter_ms.min(config.segment_ms);
        if most <= 0 {
            return 0;
        }
        let first = self.batches.get(0).map_or(0, |batch| batch.crc);
        Rng::stream(self.created.0 ^ u64::from(first) << 32, "segment.jitter.ms").below(most as u64) as i64
    }

    fn has_room_for(&self, offset: i64) -> bool {
        (0..=i64::from(i32::MAX)).contains(&(offset - self.base_offset))
    }

    fn relative(&self, offset: i64) -> u32 {
        assert!(
            self.has_room_for(offset),
            "offset {offset} is out of range for the segment with base offset {}",
            self.base_offset
        );
        (offset - self.base_offset) as u32
    }

    /// Appends a batch that already has its offsets and epoch.
    pub(super) fn push(&mut self, header: &BatchHeader, bytes: Bytes, config: &LogConfig, now: SimTime) {
        assert!(self.torn.is_empty(), "cannot append to a torn segment before recovery");
        self.settle(now, config);
        self.dirty_since.get_or_insert(now);
        self.written = now;
        self.admit(header, bytes, config);
    }

    /// Adds a batch and indexes it. Appends, recovery, and the cleaner all use this.
    pub(super) fn admit(&mut self, header: &BatchHeader, bytes: Bytes, config: &LogConfig) {
        let last = self.relative(header.last_offset());
        if header.max_timestamp_ms > self.youngest.timestamp_ms {
            self.youngest = MaxTimestampOffset { timestamp_ms: header.max_timestamp_ms, offset: header.last_offset() };
        }
        if self.bytes_since_index_entry > config.index_interval_bytes {
            self.offset_index.append(last, self.size as u32);
            self.index_youngest();
            self.bytes_since_index_entry = 0;
        }
        if self.batches.is_empty() {
            self.first_timestamp_ms = header.max_timestamp_ms;
        }
        let position = self.size as u32;
        self.size += bytes.len();
        self.bytes_since_index_entry += bytes.len();
        self.batches.push(StoredBatch {
            base_offset: header.base_offset,
            last_offset: header.last_offset(),
            max_timestamp_ms: header.max_timestamp_ms,
            leader_epoch: header.leader_epoch,
            crc: header.crc,
            position,
            bytes,
        });
    }

    /// Adds a time index entry for the largest timestamp. Every segment gets one when it closes.
    pub(super) fn index_youngest(&mut self) {
        if self.youngest.timestamp_ms >= 0 {
            self.time_index.append_if_later(self.youngest.timestamp_ms, self.relative(self.youngest.offset));
        }
    }

    /// Removes every batch that ends at or after `offset`. Returns the number of bytes removed.
    pub(super) fn truncate_to(&mut self, offset: i64, config: &LogConfig, now: SimTime) -> usize {
        self.settle(now, config);
        let keep = self.index_of(offset);
        let (before, position) = (self.size, self.position_of(offset));
        self.batches.truncate(keep);
        self.size = position;
        self.shared = self.shared.saturating_sub(before - position);
        // The file system journals the new length immediately, so truncated data can't reappear.
        self.flushed = self.flushed.min(position);
        let relative = self.relative(offset.clamp(self.base_offset, self.base_offset + i64::from(i32::MAX)));
        self.offset_index.truncate_to(relative);
        self.time_index.truncate_to(relative);
        self.change_transaction_index(|index| index.truncate_to(offset));
        if self.size == 0 {
            self.created = now;
        }
        self.bytes_since_index_entry = 0;
        self.find_youngest();
        before - self.size
    }

    /// Recomputes the largest timestamp from the last time index entry and the batches after it.
    fn find_youngest(&mut self) {
        let indexed = self.time_index.entries().last();
        let mut youngest = indexed.map_or(MaxTimestampOffset { timestamp_ms: -1, offset: self.base_offset }, |entry| {
            MaxTimestampOffset {
                timestamp_ms: entry.timestamp_ms,
                offset: self.base_offset + i64::from(entry.relative_offset),
            }
        });
        for batch in self.batches.from(self.index_of(youngest.offset)) {
            if batch.max_timestamp_ms > youngest.timestamp_ms {
                youngest = MaxTimestampOffset { timestamp_ms: batch.max_timestamp_ms, offset: batch.last_offset };
            }
        }
        self.youngest = youngest;
    }

    /// Flushes the segment and its indexes.
    pub(super) fn flush(&mut self) -> IoWork {
        let mut synced = self.size - self.flushed + self.offset_index.flush() + self.time_index.flush();
        self.change_transaction_index(|index| synced += index.flush());
        self.flushed = self.size;
        self.dirty_since = None;
        let files = if self.transaction_index.is_some() { 4 } else { 3 };
        IoWork { syncs: files, synced, ..IoWork::default() }
    }

    fn change_transaction_index(&mut self, change: impl FnOnce(&mut TransactionIndex)) {
        if let Some(index) = &mut self.transaction_index {
            change(Arc::make_mut(index));
        }
    }

    /// Returns `true` if a power loss at `now` could destroy any data.
    pub fn is_dirty(&self, now: SimTime, config: &LogConfig) -> bool {
        self.dirty_since.is_some() && !self.is_written_back(now, config)
    }

    fn is_written_back(&self, now: SimTime, config: &LogConfig) -> bool {
        let Some((since, after)) = self.dirty_since.zip(config.writeback_after) else { return false };
        since + after <= now
    }

    /// Applies any operating system writeback that is due by `now`.
    fn settle(&mut self, now: SimTime, config: &LogConfig) {
        if self.is_written_back(now, config) {
            self.flush();
        }
    }

    /// Returns the number of bytes that a power loss at `now` could destroy.
    pub fn unflushed(&self, now: SimTime, config: &LogConfig) -> usize {
        self.size - self.flushed(now, config)
    }

    /// Simulates a power loss, dropping all unflushed data except what `survives` specifies.
    pub(super) fn lose_power(&mut self, survives: SurvivingBytes, config: &LogConfig, now: SimTime) {
        self.settle(now, config);
        let kept = self.size.min(self.flushed + survives.bytes);
        let whole = self.batches.partition_point(|batch| batch.end() <= kept);
        self.torn = match self.batches.get(whole) {
            Some(cut) => {
                let mut torn = BytesMut::from(&cut.bytes[..kept - cut.position as usize]);
                let zeros = if survives.zeros { (self.size - kept).min(PAGE - kept % PAGE) } else { 0 };
                torn.resize(torn.len() + zeros, 0);
                torn.freeze()
            }
            None => Bytes::new(),
        };
        self.batches.truncate(whole);
        self.size = self.batches.last().map_or(0, StoredBatch::end) + self.torn.len();
        self.flushed = self.size;
        self.dirty_since = None;
        self.offset_index.lose_unflushed();
        self.time_index.lose_unflushed();
        self.change_transaction_index(TransactionIndex::lose_unflushed);
        self.find_youngest();
    }

    /// Resets the count of bytes since the last index entry, as a process does when it opens the file.
    pub(super) fn opened(&mut self) {
        self.bytes_since_index_entry = 0;
    }

    /// Rereads the file, validating and reindexing each batch. `seen` gets each batch and returns the transaction that
    /// it aborted, if any. Truncates the file at the first batch that's incomplete or fails its checksum, and returns
    /// the number of bytes removed.
    pub(super) fn recover(
        &mut self,
        config: &LogConfig,
        now: SimTime,
        mut seen: impl FnMut(&BatchHeader, &Bytes) -> Option<AbortedTransaction>,
    ) -> usize {
        let (before, old) = (self.size, std::mem::take(&mut self.batches));
        let mut torn = std::mem::take(&mut self.torn);
        self.offset_index.clear();
        self.time_index.clear();
        self.change_transaction_index(TransactionIndex::clear);
        (self.size, self.bytes_since_index_entry) = (0, 0);
        self.youngest = MaxTimestampOffset { timestamp_ms: -1, offset: self.base_offset };
        let mut admit = |bytes: Bytes| match records::check_crc(&bytes) {
            Ok(header) if self.has_room_for(header.base_offset) && self.has_room_for(header.last_offset()) => {
                seen(&header, &bytes).into_iter().for_each(|aborted| {
                    self.index_aborted(aborted);
                });
                self.admit(&header, bytes.slice(..header.size), config);
                Some(header.size)
            }
            _ => None,
        };
        let mut sound = old.iter().all(|batch| admit(batch.bytes.clone()).is_some());
        while sound && !torn.is_empty() {
            match admit(torn.clone()) {
                Some(size) => torn = torn.slice(size..),
                None => sound = false,
            }
        }
        self.index_youngest();
        self.flushed = self.flushed.min(self.size);
        // The indexes were rewritten.
        self.dirty_since = Some(now);
        before - self.size
    }
}

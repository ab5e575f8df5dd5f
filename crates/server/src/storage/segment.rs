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
const PAGE_SIZE: usize = 4096;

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
    created_at: SimTime,
    /// When the file was last written.
    last_written_at: SimTime,
    batches: Batches,
    /// The first batch's largest timestamp, which every append checks.
    first_timestamp_ms: i64,
    size: usize,
    /// How many of those bytes share their memory with another replica.
    pub(super) shared_bytes: usize,
    /// The bytes after the last complete batch. Empty except between a power loss and recovery.
    torn: Bytes,
    flushed_bytes: usize,
    dirty_since: Option<SimTime>,
    offset_index: OffsetIndex,
    time_index: TimeIndex,
    /// Created when the first transaction is aborted.
    transaction_index: Option<Arc<TransactionIndex>>,
    max_timestamp: MaxTimestampOffset,
    bytes_since_index_entry: usize,
}

impl Segment {
    /// Creates an empty segment whose first batch will be at or after `base_offset`.
    pub fn new(base_offset: i64, now: SimTime) -> Self {
        Self {
            base_offset,
            created_at: now,
            last_written_at: now,
            batches: Batches::default(),
            first_timestamp_ms: -1,
            size: 0,
            shared_bytes: 0,
            torn: Bytes::new(),
            flushed_bytes: 0,
            dirty_since: None,
            offset_index: OffsetIndex::default(),
            time_index: TimeIndex::default(),
            transaction_index: None,
            max_timestamp: MaxTimestampOffset { timestamp_ms: -1, offset: base_offset },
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
        if self.is_written_back(now, config) { self.size } else { self.flushed_bytes }
    }

    /// Returns the largest timestamp in ms since the Unix epoch, or -1 if the segment is empty.
    pub fn max_timestamp_ms(&self) -> i64 {
        self.max_timestamp.timestamp_ms
    }

    /// Returns the timestamp that retention uses, in ms since the Unix epoch: the newest record's, or the time of the
    /// last write if the records have none. `now` and `now_ms` must be the same instant.
    pub fn newest_ms(&self, now: SimTime, now_ms: i64) -> i64 {
        match self.max_timestamp.timestamp_ms {
            0.. => self.max_timestamp.timestamp_ms,
            _ => now_ms - now.since(self.last_written_at).as_millis() as i64,
        }
    }

    pub(super) fn last_written_at(&self) -> SimTime {
        self.last_written_at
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
    pub(super) fn update_txn_index(&mut self, aborted: AbortedTransaction) -> usize {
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

    /// Returns `true` if the segment must roll because of its size (`segment.bytes`) or age (`segment.ms`), or because
    /// an index is full or the incoming batches' relative offset wouldn't fit in four bytes.
    pub(super) fn should_roll(
        &self,
        config: &LogConfig,
        bytes: usize,
        last_offset: i64,
        max_timestamp_ms: i64,
        now: SimTime,
    ) -> bool {
        let age_ms = match self.first_timestamp_ms {
            first @ 0.. if !self.batches.is_empty() => max_timestamp_ms - first,
            _ => now.since(self.created_at).as_millis() as i64,
        };
        // An empty segment can't roll, because the new one would have the same file name.
        self.size > 0
            && (self.size + bytes > config.segment_bytes
                || age_ms > config.max_segment_ms() - self.jitter_ms(config)
                || self.offset_index.is_full(config.segment_index_bytes)
                || self.time_index.is_full(config.segment_index_bytes)
                || !self.fits_relative_offset(last_offset))
    }

    /// Returns how much earlier than `segment.ms` this segment rolls. The creation time and first batch seed the random
    /// value.
    fn jitter_ms(&self, config: &LogConfig) -> i64 {
        let max_jitter_ms = config.segment_jitter_ms.min(config.segment_ms);
        if max_jitter_ms <= 0 {
            return 0;
        }
        let first_crc = self.batches.get(0).map_or(0, |batch| batch.crc);
        Rng::stream(self.created_at.0 ^ u64::from(first_crc) << 32, "segment.jitter.ms").below(max_jitter_ms as u64)
            as i64
    }

    fn fits_relative_offset(&self, offset: i64) -> bool {
        (0..=i64::from(i32::MAX)).contains(&(offset - self.base_offset))
    }

    fn relative_offset(&self, offset: i64) -> u32 {
        assert!(
            self.fits_relative_offset(offset),
            "offset {offset} is out of range for the segment with base offset {}",
            self.base_offset
        );
        (offset - self.base_offset) as u32
    }

    /// Appends a batch that already has its offsets and epoch.
    pub(super) fn push(&mut self, header: &BatchHeader, bytes: Bytes, config: &LogConfig, now: SimTime) {
        assert!(self.torn.is_empty(), "cannot append to a torn segment before recovery");
        self.apply_writeback(now, config);
        self.dirty_since.get_or_insert(now);
        self.last_written_at = now;
        self.add_batch(header, bytes, config);
    }

    /// Adds a batch and indexes it. Appends, recovery, and the cleaner all use this.
    pub(super) fn add_batch(&mut self, header: &BatchHeader, bytes: Bytes, config: &LogConfig) {
        debug_assert!(header.last_offset() >= self.next_offset(), "a segment's offsets must increase");
        debug_assert!(self.size == self.batches.last().map_or(0, StoredBatch::end), "a segment's file has a gap");
        let last_relative_offset = self.relative_offset(header.last_offset());
        if header.max_timestamp_ms > self.max_timestamp.timestamp_ms {
            self.max_timestamp =
                MaxTimestampOffset { timestamp_ms: header.max_timestamp_ms, offset: header.last_offset() };
        }
        if self.bytes_since_index_entry > config.index_interval_bytes {
            self.offset_index.append(last_relative_offset, self.size as u32);
            self.index_max_timestamp();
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
    pub(super) fn index_max_timestamp(&mut self) {
        if self.max_timestamp.timestamp_ms >= 0 {
            self.time_index
                .append_if_later(self.max_timestamp.timestamp_ms, self.relative_offset(self.max_timestamp.offset));
        }
    }

    /// Removes every batch that ends at or after `offset`. Returns the number of bytes removed.
    pub(super) fn truncate_to(&mut self, offset: i64, config: &LogConfig, now: SimTime) -> usize {
        self.apply_writeback(now, config);
        let retained_len = self.index_of(offset);
        let (old_size, position) = (self.size, self.position_of(offset));
        self.batches.truncate(retained_len);
        self.size = position;
        self.shared_bytes = self.shared_bytes.saturating_sub(old_size - position);
        // The file system journals the new length immediately, so truncated data can't reappear.
        self.flushed_bytes = self.flushed_bytes.min(position);
        let relative = self.relative_offset(offset.clamp(self.base_offset, self.base_offset + i64::from(i32::MAX)));
        self.offset_index.truncate_to(relative);
        self.time_index.truncate_to(relative);
        self.with_transaction_index(|index| index.truncate_to(offset));
        if self.size == 0 {
            self.created_at = now;
        }
        self.bytes_since_index_entry = 0;
        self.recompute_max_timestamp();
        old_size - self.size
    }

    /// Recomputes the largest timestamp from the last time index entry and the batches after it.
    fn recompute_max_timestamp(&mut self) {
        let indexed = self.time_index.entries().last();
        let mut max_timestamp =
            indexed.map_or(MaxTimestampOffset { timestamp_ms: -1, offset: self.base_offset }, |entry| {
                MaxTimestampOffset {
                    timestamp_ms: entry.timestamp_ms,
                    offset: self.base_offset + i64::from(entry.relative_offset),
                }
            });
        for batch in self.batches.from(self.index_of(max_timestamp.offset)) {
            if batch.max_timestamp_ms > max_timestamp.timestamp_ms {
                max_timestamp = MaxTimestampOffset { timestamp_ms: batch.max_timestamp_ms, offset: batch.last_offset };
            }
        }
        self.max_timestamp = max_timestamp;
    }

    /// Flushes the segment and its indexes.
    pub(super) fn flush(&mut self) -> IoWork {
        let mut synced = self.size - self.flushed_bytes + self.offset_index.flush() + self.time_index.flush();
        self.with_transaction_index(|index| synced += index.flush());
        self.flushed_bytes = self.size;
        self.dirty_since = None;
        let files = if self.transaction_index.is_some() { 4 } else { 3 };
        IoWork { syncs: files, synced, ..IoWork::default() }
    }

    fn with_transaction_index(&mut self, change: impl FnOnce(&mut TransactionIndex)) {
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
    fn apply_writeback(&mut self, now: SimTime, config: &LogConfig) {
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
        self.apply_writeback(now, config);
        let kept = self.size.min(self.flushed_bytes + survives.bytes);
        let complete_batches = self.batches.partition_point(|batch| batch.end() <= kept);
        self.torn = match self.batches.get(complete_batches) {
            Some(torn_batch) => {
                let mut torn = BytesMut::from(&torn_batch.bytes[..kept - torn_batch.position as usize]);
                let zeros = if survives.zeros { (self.size - kept).min(PAGE_SIZE - kept % PAGE_SIZE) } else { 0 };
                torn.resize(torn.len() + zeros, 0);
                torn.freeze()
            }
            None => Bytes::new(),
        };
        self.batches.truncate(complete_batches);
        self.size = self.batches.last().map_or(0, StoredBatch::end) + self.torn.len();
        self.flushed_bytes = self.size;
        self.dirty_since = None;
        self.offset_index.lose_unflushed();
        self.time_index.lose_unflushed();
        self.with_transaction_index(TransactionIndex::lose_unflushed);
        self.recompute_max_timestamp();
    }

    /// Resets the count of bytes since the last index entry, as a process does when it opens the file.
    pub(super) fn on_open(&mut self) {
        self.bytes_since_index_entry = 0;
    }

    /// Rereads the file, validating and reindexing each batch. `on_batch` gets each batch and returns the transaction
    /// that it aborted, if any. Truncates the file at the first batch that's incomplete or fails its checksum, and
    /// returns the number of bytes removed.
    pub(super) fn recover(
        &mut self,
        config: &LogConfig,
        now: SimTime,
        mut on_batch: impl FnMut(&BatchHeader, &Bytes) -> Option<AbortedTransaction>,
    ) -> usize {
        let (old_size, old_batches) = (self.size, std::mem::take(&mut self.batches));
        let mut torn = std::mem::take(&mut self.torn);
        self.offset_index.clear();
        self.time_index.clear();
        self.with_transaction_index(TransactionIndex::clear);
        self.size = 0;
        self.bytes_since_index_entry = 0;
        self.max_timestamp = MaxTimestampOffset { timestamp_ms: -1, offset: self.base_offset };
        let mut try_add = |bytes: Bytes| match records::check_crc(&bytes) {
            Ok(header)
                if self.fits_relative_offset(header.base_offset) && self.fits_relative_offset(header.last_offset()) =>
            {
                if let Some(aborted) = on_batch(&header, &bytes) {
                    self.update_txn_index(aborted);
                }
                self.add_batch(&header, bytes.slice(..header.size), config);
                Some(header.size)
            }
            _ => None,
        };
        let mut is_valid = old_batches.iter().all(|batch| try_add(batch.bytes.clone()).is_some());
        while is_valid && !torn.is_empty() {
            match try_add(torn.clone()) {
                Some(size) => torn = torn.slice(size..),
                None => is_valid = false,
            }
        }
        self.index_max_timestamp();
        self.flushed_bytes = self.flushed_bytes.min(self.size);
        // The indexes were rewritten.
        self.dirty_since = Some(now);
        old_size - self.size
    }
}

//! Appends to a log as the leader or a follower, and rolls and flushes segments.
//!
//! The leader stamps each batch with its offsets and the leader epoch, and followers store the batch unchanged. So
//! every replica can derive the same state from its own log: where each leader epoch starts, and each producer's
//! sequence numbers and transactions. That's how a follower can detect duplicates as soon as it becomes the leader.
//!
//! Kafka rarely calls fsync: when a segment rolls, it flushes the old segment and advances the recovery point, but it
//! leaves the active segment to the operating system. Records are protected by replication, not by the local disk.

use super::config::IoWork;
use super::log::Log;
use super::producers::Origin;
use super::segment::Segment;
use crate::wire::ErrorCode;
use crate::wire::records::{self, BatchError, BatchHeader};
use bytes::Bytes;
use std::fmt;
use std::sync::Arc;

/// The result of a leader append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendInfo {
    pub base_offset: i64,
    pub last_offset: i64,
    pub crc: u32,
    /// The batch's size in bytes.
    pub size: usize,
    /// The log append time in ms since the Unix epoch, or -1 if the producer's timestamps are used. A duplicate batch
    /// reports the original's time.
    pub append_time_ms: i64,
    pub work: IoWork,
}

/// The result of a follower append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerAppend {
    pub first_offset: i64,
    pub last_offset: i64,
    pub batches: usize,
    /// The number of bytes skipped: a partial batch at the fetch size limit, and batches with a later epoch than the
    /// leader's.
    pub left_out: usize,
    pub work: IoWork,
}

/// The reason a follower rejected the leader's records. None of the records are appended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppendError {
    /// A batch doesn't match its checksum (`CorruptRecordException`).
    Corrupt(BatchError),
    /// The batches' offsets don't increase (`OffsetsOutOfOrderException`).
    OutOfOrder {
        last_offset: i64,
        /// The last offset of the previous batch.
        after: i64,
    },
    /// The first batch starts before the log end offset (`UnexpectedAppendOffsetException`).
    Unexpected {
        first_offset: i64,
        /// The last offset of the last batch.
        last_offset: i64,
        log_end_offset: i64,
    },
}

impl fmt::Display for AppendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Corrupt(error) => error.fmt(f),
            Self::OutOfOrder { last_offset, after } => {
                write!(f, "a batch that ends at offset {last_offset} follows one that ends at {after}")
            }
            Self::Unexpected { first_offset, log_end_offset, .. } => {
                write!(f, "the first offset {first_offset} is less than the next offset {log_end_offset}")
            }
        }
    }
}

impl std::error::Error for AppendError {}

impl Log {
    /// Starts a leader epoch at the log end offset, which its first record (if any) will get.
    pub fn begin_leader_epoch(&mut self, epoch: i32) {
        self.epochs.assign(epoch, self.log_end_offset);
    }

    /// Deduplicates an idempotent producer's batch, and validates its epoch and sequence numbers before an append.
    /// For a duplicate, returns the result of the original append, and the caller must not append the batch again.
    ///
    /// # Errors
    /// `INVALID_PRODUCER_EPOCH`, `OUT_OF_ORDER_SEQUENCE_NUMBER`, `INVALID_TXN_STATE`, or
    /// `TRANSACTION_COORDINATOR_FENCED`.
    pub fn check_producer(
        &self,
        header: &BatchHeader,
        batch: &Bytes,
        origin: Origin,
    ) -> Result<Option<AppendInfo>, ErrorCode> {
        let duplicate = self.producers.check(header, batch, origin)?;
        Ok(duplicate.map(|original| AppendInfo {
            base_offset: original.first_offset(),
            last_offset: original.last_offset,
            crc: header.crc,
            size: header.size,
            append_time_ms: original.timestamp_ms,
            work: IoWork::default(),
        }))
    }

    /// Appends a producer's batch as the partition leader, assigning it the next offsets and the leader epoch.
    ///
    /// `header` must be the batch's header, and the caller must have verified the checksum.
    pub fn append_as_leader(&mut self, header: &BatchHeader, batch: &Bytes, leader_epoch: i32) -> AppendInfo {
        // The CRC doesn't cover the base offset or the leader epoch, so the batch's checksum stays valid.
        let base_offset = self.log_end_offset;
        let bytes = records::stamp(batch, base_offset, leader_epoch);
        let header = BatchHeader { base_offset, leader_epoch, ..*header };

        let mut work = self.maybe_roll(bytes.len(), base_offset, header.last_offset(), header.max_timestamp_ms);
        self.push(&header, bytes, &mut work);
        work += self.maybe_flush_by_count();

        let last_offset = header.last_offset();
        let append_time_ms = header.append_time_ms().unwrap_or(-1);
        AppendInfo { base_offset, last_offset, crc: header.crc, size: header.size, append_time_ms, work }
    }

    /// Appends records fetched from the leader of `leader_epoch`, keeping their offsets and epochs.
    ///
    /// Returns `None` if there isn't a complete batch.
    ///
    /// # Errors
    /// Fails if the records are corrupt or don't continue from the end of the log.
    pub fn append_as_follower(
        &mut self,
        records: &Bytes,
        leader_epoch: i32,
    ) -> Result<Option<FollowerAppend>, AppendError> {
        let batches = validate_follower_batches(records, leader_epoch)?;
        let (Some((first, _)), Some((last, _))) = (batches.first(), batches.last()) else { return Ok(None) };
        let first_offset = first.base_offset;
        let last_offset = last.last_offset();

        // The batches must not overlap the log. A gap before them is fine, because compaction removes offsets.
        let mut work = IoWork::default();
        if first_offset < self.log_end_offset {
            // The leader's log start offset can be in the middle of a batch. An empty log that starts there accepts the
            // whole batch.
            let is_empty = self.log_end_offset == self.log_start_offset;
            if !is_empty || last_offset < self.log_end_offset {
                let log_end_offset = self.log_end_offset;
                return Err(AppendError::Unexpected { first_offset, last_offset, log_end_offset });
            }
            work += self.truncate_fully_and_start_at(first_offset);
        }

        let bytes: usize = batches.iter().map(|(header, _)| header.size).sum();
        let max_timestamp_ms = batches.iter().map(|(header, _)| header.max_timestamp_ms).max().unwrap_or(-1);
        work += self.maybe_roll(bytes, first_offset, last_offset, max_timestamp_ms);

        let count = batches.len();
        for (header, batch) in batches {
            // A slice would keep the response's partial last batch in memory for as long as this one.
            let batch = if bytes < records.len() { Bytes::copy_from_slice(&batch) } else { batch };
            self.push(&header, batch, &mut work);
        }
        if count == 1 && bytes == records.len() {
            // `Log::read` only copies when it has to join batches.
            self.active_segment_mut().shared_bytes += bytes;
        }

        work += self.maybe_flush_by_count();
        Ok(Some(FollowerAppend { first_offset, last_offset, batches: count, left_out: records.len() - bytes, work }))
    }

    /// Appends a batch to the active segment. It already has its offsets and has been validated.
    fn push(&mut self, header: &BatchHeader, bytes: Bytes, work: &mut IoWork) {
        // A new epoch costs an fsync, for `leader-epoch-checkpoint`.
        if header.leader_epoch >= 0 && self.epochs.assign(header.leader_epoch, header.base_offset) {
            work.syncs += 1;
        }

        work.written += bytes.len();
        let aborted = self.producers.apply_batch(header, &bytes, self.high_watermark);
        let active = self.segments.back_mut().expect("a log should have an active segment");
        Arc::make_mut(active).push(header, bytes, &self.config, self.clock);
        if let Some(aborted) = aborted {
            work.written += self.active_segment_mut().update_txn_index(aborted);
        }

        self.log_end_offset = header.next_offset();
        self.producers.set_end_offset(self.log_end_offset);
        self.debug_assert_consistent();
    }

    /// Rolls a new segment if the incoming batches don't belong in the active one.
    fn maybe_roll(&mut self, bytes: usize, first_offset: i64, last_offset: i64, max_timestamp_ms: i64) -> IoWork {
        if self.active_segment().should_roll(&self.config, bytes, last_offset, max_timestamp_ms, self.clock) {
            self.roll(first_offset)
        } else {
            IoWork::default()
        }
    }

    /// Rolls a new log segment at `offset` or the log end offset, whichever is greater, and flushes the old one. (Kafka
    /// starts that flush immediately, but in the background.)
    pub fn roll(&mut self, offset: i64) -> IoWork {
        let base_offset = offset.max(self.log_end_offset);
        if self.active_segment().size() == 0 && self.active_segment().base_offset() == base_offset {
            return IoWork::default();
        }

        debug_assert!(base_offset > self.active_segment().base_offset(), "segments' base offsets must increase");
        self.active_segment_mut().index_max_timestamp();
        self.segments.push_back(Arc::new(Segment::new(base_offset, self.clock)));

        // With a snapshot at the segment boundary, recovery can rebuild the producer state without reading the earlier
        // segments.
        self.producers.set_end_offset(base_offset);
        let mut work = IoWork { written: self.producers.take_snapshot().unwrap_or(0), ..IoWork::default() };
        work += self.flush_up_to(base_offset);
        work
    }

    /// Flushes the whole log and advances the recovery point to the log end offset.
    pub fn flush(&mut self) -> IoWork {
        self.flush_up_to(self.log_end_offset)
    }

    /// Flushes the segments below `offset` and advances the recovery point to it.
    pub(super) fn flush_up_to(&mut self, offset: i64) -> IoWork {
        let mut work = IoWork::default();
        if offset <= self.recovery_point {
            return work;
        }

        for index in self.segment_index(self.recovery_point)..self.segments.len() {
            if self.segments[index].base_offset() < offset {
                work += Arc::make_mut(&mut self.segments[index]).flush();
            }
        }
        let (files, bytes) = self.producers.flush();
        work += IoWork { syncs: files, synced: bytes, ..IoWork::default() };

        self.recovery_point = offset;
        self.last_flushed = self.clock;
        work
    }

    fn maybe_flush_by_count(&mut self) -> IoWork {
        if self.log_end_offset - self.recovery_point >= self.config.flush_messages {
            self.flush()
        } else {
            IoWork::default()
        }
    }

    /// Returns `true` if there's unflushed data and `flush.ms` has passed since the last flush.
    pub(super) fn is_flush_due(&self, now: crate::base::SimTime) -> bool {
        let has_unflushed = self.log_end_offset > self.recovery_point;
        has_unflushed && self.config.flush_after.is_some_and(|after| self.last_flushed + after <= now)
    }
}

/// Splits fetched records into complete batches and validates them. Stops at the first batch with a later epoch than
/// the leader's, because it can't be that leader's.
fn validate_follower_batches(records: &Bytes, leader_epoch: i32) -> Result<Vec<(BatchHeader, Bytes)>, AppendError> {
    let mut batches = records::split(records.clone()).map_err(AppendError::Corrupt)?;
    let first_later_epoch = batches.iter().position(|(header, _)| header.leader_epoch > leader_epoch);
    batches.truncate(first_later_epoch.unwrap_or(batches.len()));

    let mut after = -1;
    for (header, bytes) in &batches {
        records::check_crc(bytes).map_err(AppendError::Corrupt)?;
        if header.last_offset() <= after {
            return Err(AppendError::OutOfOrder { last_offset: header.last_offset(), after });
        }
        after = header.last_offset();
    }
    Ok(batches)
}

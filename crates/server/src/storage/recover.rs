//! Recovers a log when its broker starts (Kafka's `LogLoader`).
//!
//! After a clean shutdown, the log is loaded as is. Otherwise, recovery reads every batch in the segments from the
//! recovery point on and rebuilds their indexes. It truncates the log at the first batch that's incomplete or fails its
//! checksum, then updates the leader epochs and producer state to match. The high watermark comes from the checkpoint,
//! capped at the log end offset, and the leader supplies the rest.
//!
//! Recovery must only use the disk and checkpoints, never the old process's memory. It's idempotent.

use super::config::IoWork;
use super::log::Log;
use super::segment::{Segment, SurvivingBytes};
use crate::base::Vector;
use std::sync::Arc;

/// The result of recovering a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogRecovery {
    pub segments_read: usize,
    /// The number of torn or corrupt bytes removed, including any later segments.
    pub truncated_bytes: usize,
    pub log_end_offset: i64,
    pub high_watermark: i64,
    pub work: IoWork,
}

impl Log {
    /// Loads the log on startup, and runs log recovery after an unclean shutdown (`had_clean_shutdown` is `false`).
    pub fn recover(&mut self, had_clean_shutdown: bool) -> LogRecovery {
        let checkpointed = self.checkpointed;
        let log_start = checkpointed.log_start_offset.unwrap_or(0).max(self.segments[0].base_offset());
        let recovery_point = checkpointed.recovery_point.unwrap_or(0);
        let mut recovery = LogRecovery::default();
        self.high_watermark = checkpointed.high_watermark.unwrap_or(0);
        self.producers.reset_in_memory_state();
        self.deleted.clear();
        if !had_clean_shutdown {
            self.recover_unflushed_segments(recovery_point, log_start, &mut recovery);
        }
        let (_, end) = self.segment_offset_range();
        let reaches_log_start = end >= log_start;
        if !reaches_log_start {
            // DeleteRecords moved the log start offset past the data that survived.
            self.segments = Vector::unit(Arc::new(Segment::new(log_start, self.clock)));
            self.epochs.clear();
            self.producers.clear(log_start);
        }
        self.active_segment_mut().on_open();
        self.is_closed = false;
        let (start, end) = self.segment_offset_range();
        self.log_end_offset = end;
        self.recovery_point = if had_clean_shutdown && reaches_log_start { end } else { recovery_point.min(end) };
        self.log_start_offset = log_start.max(start);
        self.epochs.truncate_from_end(end);
        self.epochs.truncate_from_start(log_start);
        let base_offsets: Vec<i64> = self.segments().map(Segment::base_offset).collect();
        self.producers.remove_stray_snapshots(&base_offsets);
        self.rebuild_producers(end, had_clean_shutdown);
        self.high_watermark = self.high_watermark.clamp(self.log_start_offset, end);
        self.last_flushed = self.clock;
        self.debug_assert_consistent();
        LogRecovery { log_end_offset: end, high_watermark: self.high_watermark, ..recovery }
    }

    /// Returns the start of the first segment and the end of the last one.
    fn segment_offset_range(&self) -> (i64, i64) {
        (self.segments[0].base_offset(), self.active_segment().next_offset())
    }

    /// Rereads the segments from the recovery point on, and truncates the log at the first corrupt batch.
    fn recover_unflushed_segments(&mut self, recovery_point: i64, log_start: i64, recovery: &mut LogRecovery) {
        let (config, now) = (self.config.clone(), self.clock);
        for index in self.segment_index(recovery_point)..self.segments.len() {
            let base = self.segments[index].base_offset();
            self.rebuild_producers_from(log_start, base, false);
            recovery.segments_read += 1;
            recovery.work.read += self.segments[index].size();
            let (segment, epochs) = (Arc::make_mut(&mut self.segments[index]), &mut self.epochs);
            let (producers, high_watermark) = (&mut self.producers, self.high_watermark);
            let truncated_bytes = segment.recover(&config, now, |header, bytes| {
                if header.leader_epoch > epochs.latest().unwrap_or(-1) {
                    epochs.assign(header.leader_epoch, header.base_offset);
                }
                let aborted = producers.apply_batch(header, bytes, high_watermark);
                producers.set_end_offset(header.next_offset());
                aborted
            });
            // Take a snapshot so that recovering the next segment doesn't reread this one.
            self.producers.take_snapshot();
            self.producers.reset_in_memory_state();
            if truncated_bytes > 0 {
                let later_segments = self.segments.split_off(index + 1);
                recovery.truncated_bytes =
                    truncated_bytes + later_segments.iter().map(|segment| segment.size()).sum::<usize>();
                let removed_offsets: Vec<i64> = later_segments.iter().map(|segment| segment.base_offset()).collect();
                self.producers.remove_snapshots(|offset| removed_offsets.contains(&offset));
                return;
            }
        }
    }

    /// Rebuilds the producer state up to `end` by loading the newest usable snapshot and replaying the log after it.
    pub(super) fn rebuild_producers(&mut self, end: i64, had_clean_shutdown: bool) {
        self.rebuild_producers_from(self.log_start_offset, end, had_clean_shutdown);
    }

    /// Rebuilds the producer state from the latest snapshot, and by replaying the log from there up to `end`.
    fn rebuild_producers_from(&mut self, log_start: i64, end: i64, had_clean_shutdown: bool) {
        let base_offsets: Vec<i64> = self.segments().map(Segment::base_offset).collect();
        let last_two = &base_offsets[base_offsets.len().saturating_sub(2)..];
        if self.producers.snapshots().is_empty() && had_clean_shutdown {
            // The log has never had a producer. Empty snapshots save the next startup from reading the whole log to
            // find that out.
            for offset in last_two.iter().copied().chain([end]) {
                self.producers.set_end_offset(offset);
                self.producers.take_snapshot();
            }
            return;
        }
        let was_empty = self.producers.is_empty_at(end);
        self.producers.reload(log_start, end);
        if end > self.producers.end_offset() && !was_empty {
            let segments = self.segments.clone();
            for segment in segments.iter().skip(self.segment_index(self.producers.end_offset())) {
                if segment.base_offset() >= end {
                    break;
                }
                let start = segment.base_offset().max(self.producers.end_offset()).max(log_start);
                self.producers.set_end_offset(start);
                if last_two.contains(&segment.base_offset()) {
                    self.producers.take_snapshot();
                }
                let batches = segment.batches().from(segment.index_of(start));
                for batch in batches.take_while(|batch| batch.base_offset < end) {
                    let header = crate::wire::records::header(&batch.bytes)
                        .expect("batches should have been validated on append");
                    self.producers.apply_batch(&header, &batch.bytes, self.high_watermark);
                }
            }
        }
        self.producers.set_end_offset(end);
        self.producers.take_snapshot();
    }

    /// Drops the in-memory state, as a process crash does. Data in the page cache survives.
    pub(super) fn reset_in_memory_state(&mut self) {
        self.recovery_point = self.checkpointed.recovery_point.unwrap_or(0).min(self.log_end_offset);
        let start = self.checkpointed.log_start_offset.unwrap_or(0).max(self.segments[0].base_offset());
        self.log_start_offset = start.min(self.log_end_offset);
        let high_watermark = self.checkpointed.high_watermark.unwrap_or(0);
        self.high_watermark = high_watermark.clamp(self.log_start_offset, self.log_end_offset);
    }

    /// Simulates a power loss. For each segment, `survives(base_offset, unflushed_bytes)` decides how much unflushed
    /// data reached the disk.
    pub fn lose_power(&mut self, survives: &mut dyn FnMut(i64, usize) -> SurvivingBytes) {
        let (config, now) = (self.config.clone(), self.clock);
        self.producers.lose_power();
        for index in 0..self.segments.len() {
            let segment = &self.segments[index];
            if segment.is_dirty(now, &config) {
                let surviving = survives(segment.base_offset(), segment.unflushed(now, &config));
                Arc::make_mut(&mut self.segments[index]).lose_power(surviving, &config, now);
            }
        }
        self.log_end_offset = self.active_segment().next_offset().max(self.segments[0].base_offset());
        self.reset_in_memory_state();
    }

    /// Closes the log for a clean shutdown: flushes everything and takes a producer snapshot at the log end offset.
    pub(super) fn close(&mut self) -> IoWork {
        self.is_closed = true;
        let mut work = self.flush();
        work.written += self.producers.take_snapshot().unwrap_or(0);
        let (syncs, synced) = self.producers.flush();
        self.active_segment_mut().index_max_timestamp();
        work += self.active_segment_mut().flush();
        work += IoWork { syncs, synced, ..IoWork::default() };
        work
    }
}

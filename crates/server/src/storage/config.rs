//! Log and disk settings: Kafka's log configs, operating system writeback, and the cost of I/O.

use super::cleanable::CompactionConfig;
use crate::base::SimDuration;

/// A log's settings. Each comes from the topic config, or else from the broker config in parentheses.
#[derive(Clone, Debug, PartialEq)]
pub struct LogConfig {
    /// `segment.bytes` (`log.segment.bytes`): a segment rolls before it would exceed this size.
    pub segment_bytes: usize,
    /// `segment.ms` (`log.roll.ms`): a segment rolls when a batch arrives that is this much newer than its first batch,
    /// based on record timestamps.
    pub segment_ms: i64,
    /// `segment.jitter.ms` (`log.roll.jitter.ms`): each segment rolls early by a random time up to this value, so that
    /// a broker's logs don't all roll at the same time.
    pub segment_jitter_ms: i64,
    /// Whether `cleanup.policy` (`log.cleanup.policy`) includes `delete`, which enables retention by age and size.
    pub deletes: bool,
    /// `retention.ms` (`log.retention.ms`): a segment is deleted when its newest record is older than this. Negative
    /// means unlimited.
    pub retention_ms: i64,
    /// `retention.bytes` (`log.retention.bytes`): the oldest segments are deleted as long as the rest of the log is at
    /// least this large. Negative means unlimited.
    pub retention_bytes: i64,
    /// `file.delete.delay.ms` (`log.segment.delete.delay.ms`): how long a deleted segment's files are kept.
    pub file_delete_delay: SimDuration,
    /// `index.interval.bytes` (`log.index.interval.bytes`): offset index entries are more than this many bytes apart.
    pub index_interval_bytes: usize,
    /// `segment.index.bytes` (`log.index.size.max.bytes`): a segment rolls when one of its indexes is full.
    pub segment_index_bytes: usize,
    /// `flush.messages` (`log.flush.interval.messages`): fsync after this many records. The default, `i64::MAX`, leaves
    /// flushing to the operating system.
    pub flush_messages: i64,
    /// `flush.ms` (`log.flush.interval.ms`): the longest that data can stay unflushed. Checked by
    /// [`flush_due`](super::Disk::flush_due).
    pub flush_after: Option<SimDuration>,
    /// `None` unless `cleanup.policy` includes `compact`.
    pub compaction: Option<CompactionConfig>,
    /// The operating system writes back a file that has been dirty for this long (`vm.dirty_expire_centisecs` on
    /// Linux). Writeback never advances the recovery point, which only counts Kafka's own fsyncs.
    pub writeback_after: Option<SimDuration>,
}

impl LogConfig {
    /// Returns the effective `segment.ms`. For a compacted log, it's capped at `max.compaction.lag.ms` so that no
    /// record waits longer than that to be cleaned.
    pub(super) fn max_segment_ms(&self) -> i64 {
        self.compaction.map_or(self.segment_ms, |compaction| self.segment_ms.min(compaction.max_lag_ms))
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        Self {
            segment_bytes: 1 << 30,
            segment_ms: 7 * 24 * 3_600_000,
            segment_jitter_ms: 0,
            deletes: true,
            retention_ms: 7 * 24 * 3_600_000,
            retention_bytes: -1,
            file_delete_delay: SimDuration::from_secs(60),
            index_interval_bytes: 4096,
            segment_index_bytes: 10 << 20,
            flush_messages: i64::MAX,
            flush_after: None,
            compaction: None,
            writeback_after: Some(SimDuration::from_secs(30)),
        }
    }
}

/// An amount of disk I/O. The storage layer only counts it. [`DiskSpeed::cost`] converts it to a duration, and the
/// broker decides what has to wait.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct IoWork {
    /// Bytes written to the page cache.
    pub written: usize,
    /// Bytes read.
    pub read: usize,
    /// The number of files fsynced.
    pub syncs: u32,
    /// Bytes that those fsyncs wrote to disk.
    pub synced: usize,
}

impl std::ops::AddAssign for IoWork {
    fn add_assign(&mut self, other: Self) {
        self.written += other.written;
        self.read += other.read;
        self.syncs += other.syncs;
        self.synced += other.synced;
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpeed {
    /// The time to copy 1 MiB to or from the page cache.
    pub cache_per_mib: SimDuration,
    /// The fixed cost of an fsync.
    pub sync: SimDuration,
    /// The time to write 1 MiB to disk.
    pub sync_per_mib: SimDuration,
}

impl DiskSpeed {
    /// A server SSD: 0.5 ms per fsync and 500 MiB/s.
    pub const SSD: Self = Self {
        cache_per_mib: SimDuration::from_micros(200),
        sync: SimDuration::from_micros(500),
        sync_per_mib: SimDuration::from_millis(2),
    };
    /// A spinning disk: 10 ms per fsync and 125 MiB/s.
    pub const HDD: Self = Self {
        cache_per_mib: SimDuration::from_micros(200),
        sync: SimDuration::from_millis(10),
        sync_per_mib: SimDuration::from_millis(8),
    };

    /// Returns how long `work` takes. This is the hook for simulating a slow or failing disk.
    pub fn cost(&self, work: &IoWork) -> SimDuration {
        let transfer_time = |per_mib: SimDuration, bytes: usize| {
            SimDuration::from_micros(((u128::from(per_mib.as_micros()) * bytes as u128) >> 20) as u64)
        };
        transfer_time(self.cache_per_mib, work.written + work.read)
            + self.sync * u64::from(work.syncs)
            + transfer_time(self.sync_per_mib, work.synced)
    }
}

impl Default for DiskSpeed {
    fn default() -> Self {
        Self::SSD
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cost_adds_up_cache_sync_and_transfer_time() {
        let work = IoWork { written: 1 << 20, read: 0, syncs: 2, synced: 1 << 19 };
        assert_eq!(DiskSpeed::SSD.cost(&work), SimDuration::from_micros(200 + 1_000 + 1_000));
        assert_eq!(DiskSpeed::HDD.cost(&IoWork::default()), SimDuration::ZERO);
    }
}

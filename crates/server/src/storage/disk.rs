//! A broker's disk: its logs and checkpoint files, and what happens to them on shutdown and startup.
//!
//! | Event | Page cache | Checkpoints | Next startup |
//! |---|---|---|---|
//! | [Clean shutdown](Disk::shut_down) | Flushed | Up to date | Loads the logs without recovery |
//! | [Process crash](Disk::crash) | Kept | Stale | Recovers from the recovery point and loses nothing |
//! | [Power loss](Disk::lose_power) | Lost | Stale | Recovers from the recovery point and truncates torn writes |
//!
//! A checkpoint file is written in full, fsynced, and renamed, so it can be stale but never torn. The
//! `.kafka_cleanshutdown` marker is written last and removed on the next startup. It contains the broker epoch, which
//! tells the controller whether the broker shut down cleanly.

use super::config::{DiskSpeed, IoWork, LogConfig};
use super::dirs::Dirs;
use super::log::{Checkpointed, Log};
use super::recover::LogRecovery;
use super::retention::SegmentsDeleted;
use super::segment::SurvivingBytes;
use crate::base::{OrdMap, Rng, SimDuration, SimTime, Slots, TopicPartition};
use std::sync::Arc;

/// One broker's disk. Clones share each log until one of them modifies it.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    logs: Slots<Arc<Log>>,
    ids: OrdMap<TopicPartition, LogId>,
    /// The ID for the next new log.
    next_id: LogId,
    /// The broker epoch in the `.kafka_cleanshutdown` file, if the file exists.
    pub(super) clean_shutdown: Option<i64>,
    speed: DiskSpeed,
    now: SimTime,
    /// Blocking I/O that hasn't been converted to a delay yet.
    pending_work: IoWork,
    /// The most recently created log, in its initial state. Logs created at the same time with the same config share it
    /// until they change.
    empty_log_template: Option<Arc<Log>>,
    pub(super) dirs: Dirs,
    /// The replicas that the simulation keeps from fetching, by topic ID and index, with the leader epoch at the time.
    pub(crate) stalled: OrdMap<(uuid::Uuid, i32), i32>,
}

/// A handle for direct access to a log. A disk never reuses an ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogId(u32);

impl LogId {
    /// Returns the log's position among all the logs that the disk has ever had.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

/// A checkpoint file in a log directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checkpoint {
    /// `recovery-point-offset-checkpoint`.
    RecoveryPoint,
    /// `replication-offset-checkpoint`: high watermarks.
    HighWatermark,
    /// `log-start-offset-checkpoint`: only lists logs whose start offset is past the first segment's base offset.
    LogStart,
    /// `cleaner-offset-checkpoint`: the first dirty offset of each compacted log. Written after every cleaner run.
    Cleaner,
}

impl Checkpoint {
    /// The checkpoint files that a broker writes periodically and on a clean shutdown.
    pub const ALL: [Self; 3] = [Self::RecoveryPoint, Self::HighWatermark, Self::LogStart];

    pub fn file_name(self) -> &'static str {
        match self {
            Self::RecoveryPoint => "recovery-point-offset-checkpoint",
            Self::HighWatermark => "replication-offset-checkpoint",
            Self::LogStart => "log-start-offset-checkpoint",
            Self::Cleaner => "cleaner-offset-checkpoint",
        }
    }

    fn entry_mut(self, checkpointed: &mut Checkpointed) -> &mut Option<i64> {
        match self {
            Self::RecoveryPoint => &mut checkpointed.recovery_point,
            Self::HighWatermark => &mut checkpointed.high_watermark,
            Self::LogStart => &mut checkpointed.log_start_offset,
            Self::Cleaner => &mut checkpointed.first_dirty,
        }
    }

    /// Returns the value that would be written for `log` now.
    fn current_value(self, log: &Log) -> Option<i64> {
        match self {
            Self::RecoveryPoint => Some(log.recovery_point()),
            Self::HighWatermark => Some(log.high_watermark()),
            Self::Cleaner => log.checkpointed().first_dirty,
            Self::LogStart => {
                let first = log.segments().next().expect("a log should have at least one segment").base_offset();
                (log.log_start_offset() > first).then_some(log.log_start_offset())
            }
        }
    }
}

/// The result of loading a disk on startup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// The broker epoch from the clean shutdown marker, or `None` after a crash. The broker registers with it as
    /// `previousBrokerEpoch` (-1 for `None`).
    pub clean_shutdown: Option<i64>,
    pub logs: Vec<(TopicPartition, LogRecovery)>,
    /// The total I/O time.
    pub time: SimDuration,
}

impl Disk {
    /// Sets the current time. The broker's owner must call this before each input.
    pub fn set_clock(&mut self, now: SimTime) {
        self.now = now;
    }

    pub fn set_speed(&mut self, speed: DiskSpeed) {
        self.speed = speed;
    }

    /// Records blocking I/O.
    pub fn record_work(&mut self, work: &IoWork) {
        self.pending_work += *work;
    }

    /// Returns the duration of the I/O recorded since the last call, and resets the count.
    pub fn take_work(&mut self) -> SimDuration {
        let work = std::mem::take(&mut self.pending_work);
        if work == IoWork::default() { SimDuration::ZERO } else { self.speed.cost(&work) }
    }

    /// Returns how long `work` takes on this disk.
    pub fn cost(&self, work: &IoWork) -> SimDuration {
        self.speed.cost(work)
    }

    pub fn log(&self, partition: &TopicPartition) -> Option<&Log> {
        self.get(*self.ids.get(partition)?)
    }

    pub fn log_mut(&mut self, partition: &TopicPartition) -> Option<&mut Log> {
        self.get_mut(*self.ids.get(partition)?)
    }

    /// Returns the log, or `None` if it was deleted.
    pub fn get(&self, id: LogId) -> Option<&Log> {
        self.logs.get(id.index()).map(|log| &**log)
    }

    /// Returns the log for writing, or `None` if it was deleted.
    pub fn get_mut(&mut self, id: LogId) -> Option<&mut Log> {
        let log = self.logs.get_mut(id.index()).map(Arc::make_mut)?;
        log.set_clock(self.now);
        Some(log)
    }

    /// Creates an empty log if the partition doesn't have one.
    pub fn create(&mut self, partition: TopicPartition, segment_bytes: usize) {
        self.create_with(partition, &Arc::new(LogConfig { segment_bytes, ..LogConfig::default() }));
    }

    /// Creates an empty log with `config` if the partition doesn't have one, and returns the ID of the partition's log.
    /// The config is shared, not copied.
    pub fn create_with(&mut self, partition: TopicPartition, config: &Arc<LogConfig>) -> LogId {
        let (now, next_id) = (self.now, self.next_id);
        let id = *self.ids.entry(partition).or_insert(next_id);
        if id == next_id {
            self.next_id = LogId(next_id.0 + 1);
            let template = self.empty_log_template.take_if(|log| log.matches_clock_and_config(now, config));
            let log = template.unwrap_or_else(|| Arc::new(Log::with_config(config.clone(), now)));
            self.logs.insert(id.index(), self.empty_log_template.insert(log).clone());
        }
        id
    }

    /// Deletes a log and its files. Returns `false` if it doesn't exist. (Kafka first renames the directory and deletes
    /// it after `file.delete.delay.ms`, but the difference isn't observable.)
    pub fn delete(&mut self, partition: &TopicPartition) -> bool {
        let id = self.ids.remove(partition);
        self.dirs.remove_log(partition);
        id.and_then(|id| self.logs.remove(id.index())).is_some()
    }

    /// Returns all logs in partition order.
    pub fn logs(&self) -> impl Iterator<Item = (&TopicPartition, &Log)> {
        self.ids.iter().filter_map(|(partition, id)| Some((partition, self.get(*id)?)))
    }

    /// Truncates a log and checkpoints the recovery points. Returns `false` if nothing was truncated.
    pub fn truncate_to(&mut self, partition: &TopicPartition, offset: i64) -> bool {
        let was_truncated = self.log_mut(partition).is_some_and(|log| log.truncate_to(offset));
        if was_truncated {
            self.write_checkpoint(Checkpoint::RecoveryPoint);
        }
        was_truncated
    }

    /// Writes the current values to a checkpoint file, which is what recovery will find after a crash.
    ///
    /// The broker writes high watermarks every `replica.high.watermark.checkpoint.interval.ms` (5 s). It writes the
    /// other files every `log.flush.offset.checkpoint.interval.ms` and `log.flush.start.offset.checkpoint.interval.ms`
    /// (1 min), starting 30 s after startup.
    pub fn write_checkpoint(&mut self, file: Checkpoint) {
        // This is how an idle broker discovers a bad disk.
        for dir in 0..self.dirs().len() {
            self.try_write(dir, 1);
        }
        self.update_logs(
            |log| *file.entry_mut(&mut log.checkpointed()) != file.current_value(log),
            |log| *file.entry_mut(&mut log.checkpointed) = file.current_value(log),
        );
    }

    /// Returns the I/O needed to write a checkpoint file of its current size.
    pub fn checkpoint_work(&self, file: Checkpoint) -> IoWork {
        IoWork { syncs: 1, written: self.checkpoint(file).len(), ..IoWork::default() }
    }

    /// Returns a checkpoint file's contents as last written.
    pub fn checkpoint(&self, file: Checkpoint) -> String {
        let line = |(tp, log): (&TopicPartition, &Log)| {
            let value = (*file.entry_mut(&mut log.checkpointed()))?;
            Some(format!("{} {} {value}\n", tp.topic, tp.partition))
        };
        let lines: Vec<String> = self.logs().filter_map(line).collect();
        format!("0\n{}\n{}", lines.len(), lines.concat())
    }

    /// Flushes the logs that are due according to `flush.ms`. Kafka checks every `log.flush.scheduler.interval.ms`
    /// (default: never).
    pub fn flush_due(&mut self) -> IoWork {
        let now = self.now;
        let mut work = IoWork::default();
        self.update_logs(|log| log.is_flush_due(now), |log| work += log.flush());
        work
    }

    /// Applies retention to each log whose config satisfies `wanted`, using the host's wall clock. Returns what was
    /// deleted from each log.
    pub fn delete_old_segments(
        &mut self,
        now_ms: i64,
        wanted: impl Fn(&LogConfig) -> bool,
    ) -> Vec<(TopicPartition, SegmentsDeleted)> {
        let now = self.now;
        let has_old = |(_, log): &(&TopicPartition, &Log)| wanted(log.config()) && log.has_old_segments(now, now_ms);
        let partitions: Vec<TopicPartition> = self.online_logs().filter(has_old).map(|(tp, _)| tp.clone()).collect();
        let mut deletions = Vec::new();
        for tp in partitions {
            let deleted = self.log_mut(&tp).expect("a listed partition should have a log").delete_old_segments(now_ms);
            deletions.extend(deleted.into_iter().map(|deleted| (tp.clone(), deleted)));
        }
        deletions
    }

    /// Shuts down cleanly: flushes and closes every log, writes the checkpoints, and writes the marker last.
    pub fn shut_down(&mut self, broker_epoch: i64) -> IoWork {
        let mut work = IoWork::default();
        self.write_checkpoint(Checkpoint::HighWatermark);
        self.update_logs(|_| true, |log| work += log.close());
        self.write_checkpoint(Checkpoint::RecoveryPoint);
        self.write_checkpoint(Checkpoint::LogStart);
        for file in Checkpoint::ALL {
            work += self.checkpoint_work(file);
        }
        // A shutdown is only clean if every directory has the marker.
        match self.online_dirs().count() < self.dirs().len() {
            true => self.crash(),
            false => self.clean_shutdown = Some(broker_epoch),
        }
        work.syncs += 1;
        work
    }

    /// Simulates a process crash. Written data survives in the page cache, so only the process's in-memory state is
    /// lost.
    pub fn crash(&mut self) {
        for id in self.ids.values().copied().collect::<Vec<_>>() {
            self.get_mut(id).expect("a listed partition should have a log").reset_in_memory_state();
        }
    }

    /// Simulates a power loss. For each segment file, `survives(partition, base_offset, unflushed_bytes)` decides how
    /// much unflushed data reached the disk.
    pub fn lose_power(&mut self, mut survives: impl FnMut(&TopicPartition, i64, usize) -> SurvivingBytes) {
        let partitions: Vec<TopicPartition> = self.ids.keys().cloned().collect();
        for tp in partitions {
            let log = self.log_mut(&tp).expect("a listed partition should have a log");
            log.lose_power(&mut |base_offset, bytes| survives(&tp, base_offset, bytes));
        }
    }

    /// Simulates a power loss in which a random prefix of each file's unflushed data survives.
    pub fn lose_power_randomly(&mut self, rng: &mut Rng) {
        self.lose_power(|_, _, bytes| SurvivingBytes {
            bytes: rng.below(bytes as u64 + 1) as usize,
            zeros: rng.below(2) == 1,
        });
    }

    /// Returns the broker epoch from the clean shutdown marker, if the marker exists.
    pub fn clean_shutdown(&self) -> Option<i64> {
        self.clean_shutdown
    }

    /// Removes the clean shutdown marker and loads every readable log, as a broker does on startup.
    pub fn recover(&mut self) -> Recovery {
        let clean_shutdown = self.clean_shutdown.take();
        let mut work = IoWork::default();
        let mut logs = Vec::with_capacity(self.ids.len());
        let partitions: Vec<TopicPartition> = self.online_logs().map(|(tp, _)| tp.clone()).collect();
        for tp in partitions {
            let log = self.log_mut(&tp).expect("a listed partition should have a log");
            let recovery = log.recover(clean_shutdown.is_some());
            work += recovery.work;
            logs.push((tp, recovery));
        }
        Recovery { clean_shutdown, logs, time: self.cost(&work) }
    }

    /// Applies `change` to the online logs that need it. The others are left untouched so that they stay shared with
    /// clones.
    fn update_logs(&mut self, needs_update: impl Fn(&Log) -> bool, mut change: impl FnMut(&mut Log)) {
        let partitions = self.online_logs().filter(|(_, log)| needs_update(log)).map(|(tp, _)| tp.clone());
        for tp in partitions.collect::<Vec<_>>() {
            change(self.log_mut(&tp).expect("a listed partition should have a log"));
        }
    }
}

//! Compacts logs, starting with the highest dirty ratio (`LogCleaner`).
//!
//! An idle thread checks again after `log.cleaner.backoff.ms`. If every log is clean, it sleeps until a segment rolls
//! and then resumes on its original schedule. A cleaning takes as long as its disk reads and writes, and doesn't block
//! anything else. Each broker cleans its replicas on its own schedule, so replicas have the same latest records but not
//! the same bytes.

use super::config::ConfigLayers;
use super::{Broker, Serving};
use crate::base::{SimDuration, SimTime, SortedSet, TopicPartition};
use crate::machine::{Fact, Mutant};
use crate::storage::{Cleanable, CleanerParams, Disk, IoWork, Log, LogId};

/// The size of an offset map entry: a 16-byte key hash and an 8-byte offset.
const BYTES_PER_KEY: u64 = 24;

/// Kafka accepts any thread count, but each thread uses memory here.
const MAX_THREADS: u64 = 256;

/// The log cleaner's settings (`CleanerConfig`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CleanerConfig {
    /// `log.cleaner.threads`, or 0 if `log.cleaner.enable` is false.
    pub threads: usize,
    /// `log.cleaner.backoff.ms`.
    pub backoff: SimDuration,
    /// The number of keys that fit in a thread's offset map: its share of `log.cleaner.dedupe.buffer.size`, filled up
    /// to `log.cleaner.io.buffer.load.factor`.
    pub room: usize,
    /// `log.cleaner.io.max.bytes.per.second`, counting both reads and writes.
    pub bytes_per_second: u64,
}

impl CleanerConfig {
    /// Reads the settings from `layers`.
    pub fn new(layers: &ConfigLayers<'_>) -> Self {
        let threads = layers.number::<u64>("log.cleaner.threads").min(MAX_THREADS);
        let buffer: u64 = layers.number("log.cleaner.dedupe.buffer.size");
        let slots = (buffer / threads.max(1)).min(i32::MAX as u64) / BYTES_PER_KEY;
        let load_factor: f64 = layers.number("log.cleaner.io.buffer.load.factor");
        let bytes_per_second: f64 = layers.number("log.cleaner.io.max.bytes.per.second");
        Self {
            threads: if layers.boolean("log.cleaner.enable") { threads as usize } else { 0 },
            backoff: layers.millis("log.cleaner.backoff.ms"),
            room: ((slots as f64 * load_factor) as usize).max(1),
            bytes_per_second: (bytes_per_second as u64).max(1),
        }
    }
}

/// The cleaner threads and the set of uncleanable partitions.
#[derive(Clone, Debug, Default)]
pub(super) struct LogCleaner {
    config: CleanerConfig,
    threads: Vec<Thread>,
    uncleanable: SortedSet<TopicPartition>,
}

#[derive(Clone, Debug)]
struct Thread {
    /// When the thread next looks for a log or finishes its current job. `None` while every log is clean.
    due: Option<SimTime>,
    /// When the thread last looked for a log.
    last_checked: SimTime,
    job: Option<Job>,
}

#[derive(Clone, Debug)]
struct Job {
    partition: TopicPartition,
    log: LogId,
    params: CleanerParams,
}

impl LogCleaner {
    /// Applies new settings. Any change restarts the threads and abandons their jobs.
    pub(super) fn configure(&mut self, config: &CleanerConfig, now: SimTime) {
        if self.config != *config {
            self.config = *config;
            self.threads = vec![Thread { due: None, last_checked: now, job: None }; config.threads];
        }
    }

    /// Returns the earliest time that a thread is due.
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.threads.iter().filter_map(|thread| thread.due).min()
    }

    /// Reschedules the sleeping threads because a log may need cleaning.
    pub(super) fn wake(&mut self, now: SimTime) {
        let backoff = self.config.backoff.0.max(1);
        for thread in self.threads.iter_mut().filter(|thread| thread.due.is_none()) {
            thread.due =
                Some(thread.last_checked + SimDuration(now.since(thread.last_checked).0.div_ceil(backoff) * backoff));
        }
    }

    /// Returns `true` if any log needs cleaning now or later, or has both compaction and deletion enabled.
    fn has_work(&self, disk: &Disk) -> bool {
        let compacts_and_deletes = |log: &Log| log.config().deletes && log.config().compaction.is_some();
        disk.online_logs().any(|(tp, log)| compacts_and_deletes(log) || is_dirty(log) && !self.uncleanable.contains(tp))
    }

    /// Returns the log with the highest dirty ratio among those that are due for cleaning.
    fn dirtiest_log(&self, disk: &Disk, now_ms: i64) -> Option<(TopicPartition, Cleanable)> {
        let mut dirtiest: Option<(&TopicPartition, Cleanable)> = None;
        for (tp, log) in disk.online_logs() {
            let Some(config) = &log.config().compaction else { continue };
            let is_taken = |thread: &Thread| thread.job.as_ref().is_some_and(|job| job.partition == *tp);
            if log.segments().len() < 2 || self.uncleanable.contains(tp) || self.threads.iter().any(is_taken) {
                continue;
            }
            let cleanable = log.cleanable(config, now_ms);
            let is_dirtier = |other: &Cleanable| cleanable.dirty_ratio() > other.dirty_ratio();
            if cleanable.is_due(config) && dirtiest.as_ref().is_none_or(|(_, other)| is_dirtier(other)) {
                dirtiest = Some((tp, cleanable));
            }
        }
        dirtiest.map(|(tp, cleanable)| (tp.clone(), cleanable))
    }
}

/// Returns `true` if a compacted log has uncleaned segments before its active segment.
fn is_dirty(log: &Log) -> bool {
    let active = log.segments().next_back().map_or(0, |segment| segment.base_offset());
    log.config().compaction.is_some() && log.first_dirty_offset(log.checkpointed().first_dirty).0 < active
}

impl Broker {
    /// Runs log compaction on the log cleaner threads that are due.
    pub(super) fn run_cleaner(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        for index in 0..self.cleaner.threads.len() {
            if self.cleaner.threads[index].due.is_none_or(|due| due > now) {
                continue;
            }
            if let Some(job) = self.cleaner.threads[index].job.take() {
                self.finish_cleaning(&job, serving);
            }
            // With `cleanup.policy=compact,delete`, the cleaner is also responsible for deleting old segments.
            self.delete_old_segments(true, serving);
            let next = self.start_cleaning(serving);
            let retry_after =
                self.cleaner.has_work(serving.disk).then_some(self.cleaner.config.backoff.max(SimDuration(1_000)));
            let thread = &mut self.cleaner.threads[index];
            thread.last_checked = now;
            (thread.due, thread.job) = match next {
                Some((job, duration)) => (Some(now + duration), Some(job)),
                None => (retry_after.map(|backoff| now + backoff), None),
            };
        }
    }

    /// Wakes the cleaner if an append rolled a segment and left the log dirty.
    pub(super) fn wake_cleaner_after_roll(&mut self, log: LogId, work: &IoWork, serving: &Serving<'_, '_>) {
        if work.syncs > 0 && serving.disk.get(log).is_some_and(is_dirty) {
            self.cleaner.wake(serving.ctx.now());
        }
    }

    /// Wakes the cleaner if needed after logs are opened or reconfigured.
    pub(super) fn wake_cleaner_if_needed(&mut self, serving: &Serving<'_, '_>) {
        if self.cleaner.has_work(serving.disk) {
            self.cleaner.wake(serving.ctx.now());
        }
    }

    /// Starts cleaning the dirtiest log. Returns the job and its duration.
    fn start_cleaning(&self, serving: &mut Serving<'_, '_>) -> Option<(Job, SimDuration)> {
        let now_ms = serving.ctx.wall_clock_ms();
        let (partition, cleanable) = self.cleaner.dirtiest_log(serving.disk, now_ms)?;
        let Cleanable { first_dirty, mut end, clean_bytes, dirty_bytes, .. } = cleanable;
        let log = self.partitions.log(&partition)?;
        if serving.ctx.is_mutant(Mutant::CleanerIgnoresTransactions) {
            end = serving.disk.get(log)?.segments().next_back()?.base_offset();
        }
        serving.ctx.fact(Fact::CleaningBegan { partition: partition.clone(), first_dirty, end });
        let (read, written) = (clean_bytes + 2 * dirty_bytes, clean_bytes + dirty_bytes);
        let work = IoWork { read, written, syncs: 3, synced: written };
        let throttled =
            ((read + written) as u128 * 1_000_000 / u128::from(self.cleaner.config.bytes_per_second)) as u64;
        let duration = serving.disk.cost(&work).max(SimDuration(throttled));
        let params = CleanerParams { first_dirty, end, room: self.cleaner.config.room, now_ms };
        Some((Job { partition, log, params }, duration))
    }

    /// Applies a job once its duration has elapsed, unless the log was truncated or deleted in the meantime.
    fn finish_cleaning(&mut self, job: &Job, serving: &mut Serving<'_, '_>) {
        let Job { partition, log, params } = job;
        let is_intact = |log: &Log| {
            let active = log.segments().next_back().map_or(0, |segment| segment.base_offset());
            active >= params.end && log.first_dirty_offset(log.checkpointed().first_dirty).0 <= params.first_dirty
        };
        if !serving.disk.get(*log).is_some_and(is_intact) {
            return;
        }
        let partition = partition.clone();
        let log = serving.disk.get_mut(*log).expect("the log was just looked up");
        serving.ctx.fact(match log.clean(params) {
            Ok(result) => Fact::LogCleaned {
                partition,
                first_dirty: params.first_dirty,
                end: result.first_dirty,
                records: (result.before.records, result.after.records),
                bytes: (result.before.bytes, result.after.bytes),
            },
            Err(error) => {
                self.cleaner.uncleanable.insert(partition.clone());
                Fact::CleaningFailed { partition, reason: error.to_string() }
            }
        });
    }
}

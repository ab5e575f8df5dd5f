//! The log cleaner (`LogCleaner`): threads that compact logs, each time the one of which the greatest part is dirty.
//!
//! A thread that finds nothing to do looks again after `log.cleaner.backoff.ms`, unless everything is clean: then it waits
//! for a segment to end, and looks when it would have looked without that. A cleaning takes as long as the disk needs
//! to read and write, and nobody waits for it. Each replica of a partition is cleaned by its own broker, when that comes
//! to it, so replicas have the same newest records but not the same bytes.

use super::config::ConfigLayers;
use super::{Broker, Serving};
use crate::base::{SimDuration, SimTime, SortedSet, TopicPartition};
use crate::machine::{Fact, Mutant};
use crate::storage::{Cleanable, Cleaning, Disk, IoWork, Log, LogId};

/// Bytes that the cleaner takes to remember a key: a hash of 16 and its offset.
const BYTES_PER_KEY: u64 = 24;

/// Kafka accepts any number of threads, and each takes memory here.
const MOST_THREADS: u64 = 256;

/// The settings of a broker's log cleaner (`CleanerConfig`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CleanerConfig {
    /// `log.cleaner.threads`; none without `log.cleaner.enable`.
    pub threads: usize,
    /// `log.cleaner.backoff.ms`.
    pub backoff: SimDuration,
    /// How many keys a thread can remember: its part of `log.cleaner.dedupe.buffer.size`, filled as far as
    /// `log.cleaner.io.buffer.load.factor` says.
    pub room: usize,
    /// `log.cleaner.io.max.bytes.per.second`, read and written.
    pub bytes_per_second: u64,
}

impl CleanerConfig {
    /// The settings as these layers have them.
    pub fn new(layers: &ConfigLayers<'_>) -> Self {
        let threads = layers.number::<u64>("log.cleaner.threads").min(MOST_THREADS);
        let buffer: u64 = layers.number("log.cleaner.dedupe.buffer.size");
        let slots = (buffer / threads.max(1)).min(i32::MAX as u64) / BYTES_PER_KEY;
        let load_factor: f64 = layers.number("log.cleaner.io.buffer.load.factor");
        let bytes_per_second: f64 = layers.number("log.cleaner.io.max.bytes.per.second");
        Self {
            threads: if layers.truth("log.cleaner.enable") { threads as usize } else { 0 },
            backoff: layers.millis("log.cleaner.backoff.ms"),
            room: ((slots as f64 * load_factor) as usize).max(1),
            bytes_per_second: (bytes_per_second as u64).max(1),
        }
    }
}

/// The cleaner's threads, and the logs that they cannot clean.
#[derive(Clone, Debug, Default)]
pub(super) struct LogCleaner {
    config: CleanerConfig,
    threads: Vec<Thread>,
    uncleanable: SortedSet<TopicPartition>,
}

#[derive(Clone, Debug)]
struct Thread {
    /// When it looks for a log, or is done with the one that it has; none while everything is clean.
    due: Option<SimTime>,
    /// When it looked last.
    looked: SimTime,
    job: Option<Job>,
}

#[derive(Clone, Debug)]
struct Job {
    partition: TopicPartition,
    log: LogId,
    cleaning: Cleaning,
}

impl LogCleaner {
    /// Takes new settings. Its threads begin again if those concern them, and what they were at is not done.
    pub(super) fn configure(&mut self, config: &CleanerConfig, now: SimTime) {
        if self.config != *config {
            self.config = *config;
            self.threads = vec![Thread { due: None, looked: now, job: None }; config.threads];
        }
    }

    /// When a thread has something to do.
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.threads.iter().filter_map(|thread| thread.due).min()
    }

    /// There may be something to clean again.
    pub(super) fn stir(&mut self, now: SimTime) {
        let backoff = self.config.backoff.0.max(1);
        for thread in self.threads.iter_mut().filter(|thread| thread.due.is_none()) {
            thread.due = Some(thread.looked + SimDuration(now.since(thread.looked).0.div_ceil(backoff) * backoff));
        }
    }

    /// Whether there is a log to clean, now or some time, or one that is compacted and loses old segments.
    fn finds_dirt(&self, disk: &Disk) -> bool {
        let loses_old = |log: &Log| log.config().deletes && log.config().compaction.is_some();
        disk.online_logs().any(|(tp, log)| loses_old(log) || is_dirty(log) && !self.uncleanable.contains(tp))
    }

    /// The log of which the greatest part is dirty, of those that are due.
    fn dirtiest(&self, disk: &Disk, now_ms: i64) -> Option<(TopicPartition, Cleanable)> {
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

/// Whether a log is compacted, and has segments behind it that no cleaning has covered.
fn is_dirty(log: &Log) -> bool {
    let active = log.segments().next_back().map_or(0, |segment| segment.base_offset());
    log.config().compaction.is_some() && log.first_dirty_offset(log.checkpointed().first_dirty).0 < active
}

impl Broker {
    /// Lets the cleaner's threads go on that are due.
    pub(super) fn run_cleaner(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        for at in 0..self.cleaner.threads.len() {
            if self.cleaner.threads[at].due.is_none_or(|due| due > now) {
                continue;
            }
            if let Some(job) = self.cleaner.threads[at].job.take() {
                self.finish_cleaning(&job, serving);
            }
            // With `cleanup.policy=compact,delete` old segments go too, and the cleaner is the one who looks for them.
            self.delete_old_segments(true, serving);
            let next = self.begin_cleaning(serving);
            let again =
                self.cleaner.finds_dirt(serving.disk).then_some(self.cleaner.config.backoff.max(SimDuration(1_000)));
            let thread = &mut self.cleaner.threads[at];
            thread.looked = now;
            (thread.due, thread.job) = match next {
                Some((job, time)) => (Some(now + time), Some(job)),
                None => (again.map(|backoff| now + backoff), None),
            };
        }
    }

    /// A log was written to: if a segment of it has ended, there may be something to clean.
    pub(super) fn stir_cleaner(&mut self, log: LogId, work: &IoWork, serving: &Serving<'_, '_>) {
        if work.syncs > 0 && serving.disk.get(log).is_some_and(is_dirty) {
            self.cleaner.stir(serving.ctx.now());
        }
    }

    /// Logs were opened, or have other configs.
    pub(super) fn look_for_dirt(&mut self, serving: &Serving<'_, '_>) {
        if self.cleaner.finds_dirt(serving.disk) {
            self.cleaner.stir(serving.ctx.now());
        }
    }

    /// Begins with the dirtiest log; what is to be done, and how long it takes.
    fn begin_cleaning(&self, serving: &mut Serving<'_, '_>) -> Option<(Job, SimDuration)> {
        let now_ms = serving.ctx.wall_clock_ms();
        let (partition, found) = self.cleaner.dirtiest(serving.disk, now_ms)?;
        let Cleanable { first_dirty, mut end, clean_bytes, dirty_bytes, .. } = found;
        let log = self.partitions.log(&partition)?;
        if serving.ctx.is_mutant(Mutant::CleanerIgnoresTransactions) {
            end = serving.disk.get(log)?.segments().next_back()?.base_offset();
        }
        serving.ctx.fact(Fact::CleaningBegan { partition: partition.clone(), first_dirty, end });
        let (read, written) = (clean_bytes + 2 * dirty_bytes, clean_bytes + dirty_bytes);
        let work = IoWork { read, written, syncs: 3, synced: written };
        let throttled =
            ((read + written) as u128 * 1_000_000 / u128::from(self.cleaner.config.bytes_per_second)) as u64;
        let time = serving.disk.cost(&work).max(SimDuration(throttled));
        let cleaning = Cleaning { first_dirty, end, room: self.cleaner.config.room, now_ms };
        Some((Job { partition, log, cleaning }, time))
    }

    /// Cleans a log at the end of the time that it took, unless its end was cut off meanwhile, or it is gone.
    fn finish_cleaning(&mut self, job: &Job, serving: &mut Serving<'_, '_>) {
        let Job { partition, log, cleaning } = job;
        let is_whole = |log: &Log| {
            let active = log.segments().next_back().map_or(0, |segment| segment.base_offset());
            active >= cleaning.end && log.first_dirty_offset(log.checkpointed().first_dirty).0 <= cleaning.first_dirty
        };
        if !serving.disk.get(*log).is_some_and(is_whole) {
            return;
        }
        let partition = partition.clone();
        let log = serving.disk.get_mut(*log).expect("it was just there");
        serving.ctx.fact(match log.clean(cleaning) {
            Ok(done) => Fact::LogCleaned {
                partition,
                first_dirty: cleaning.first_dirty,
                end: done.first_dirty,
                records: (done.before.records, done.after.records),
                bytes: (done.before.bytes, done.after.bytes),
            },
            Err(error) => {
                self.cleaner.uncleanable.insert(partition.clone());
                Fact::CleaningFailed { partition, reason: error.to_string() }
            }
        });
    }
}

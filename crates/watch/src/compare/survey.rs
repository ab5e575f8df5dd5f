//! Replays one side of a comparison from the fork, to find what its end doesn't show: who had to wait, and why.

use super::causes;
use super::measures::lost_records;
use super::reruns::Rerun;
use crate::base::reports::{HistoryAnalysis, Measure, RunMetrics};
use crate::base::{SimDuration, SimTime, SortedMap, TopicPartition};
use crate::branches::Track;
use crate::history::{HistoryAnalyzer, WatchExt};
use std::sync::Arc;
use terrarium_model::scene::{Scene, is_system_topic};

/// The shortest time between two samples.
const MIN_STEP: SimDuration = SimDuration::from_millis(250);

const MAX_SAMPLES: u64 = 240;

/// A shorter wait than this is normal.
const NORMAL_WAIT: SimDuration = SimDuration::from_secs(1);

/// How many turns the history check replays at a time.
const CHECK_TURNS: u64 = 256;

/// The time that a client spent waiting.
#[derive(Debug, Default)]
pub(super) struct Stall {
    /// The last moment at which it was waiting.
    pub(super) until: SimTime,
    /// The microseconds for each cause. `None` is an unknown cause.
    pub(super) causes: SortedMap<Option<String>, u64>,
}

impl Stall {
    /// Returns the total in microseconds.
    pub(super) fn total(&self) -> u64 {
        self.causes.values().sum()
    }

    fn extend(&mut self, since: SimTime, now: SimTime, cause: impl FnOnce() -> Option<String>) {
        if self.until < now {
            *self.causes.entry(cause()).or_default() += now.since(since.max(self.until)).0;
            self.until = now;
        }
    }
}

/// How far a group or a standalone consumer has read a partition.
#[derive(Debug)]
struct ReadPosition {
    offset: i64,
    read_committed: bool,
    /// When it last advanced or had nothing to read.
    since: SimTime,
}

/// A producer's counters at the last sample. They start over when it restarts.
#[derive(Debug)]
struct ProducerCounts {
    acked: u64,
    failed: u64,
    /// When it last got an acknowledgment or had nothing to send.
    since: SimTime,
}

/// What happened on one side after the fork.
#[derive(Debug)]
pub(super) struct Survey {
    /// A copy of the side, positioned at the last sample.
    track: Track,
    next_sample: Option<SimTime>,
    analyzer: Option<HistoryAnalyzer>,
    may_duplicate: bool,
    positions: SortedMap<(Arc<str>, TopicPartition), ReadPosition>,
    counts: SortedMap<Arc<str>, ProducerCounts>,
    pub(super) fork: SimTime,
    pub(super) step: SimDuration,
    /// The metrics at the side's end.
    pub(super) metrics: RunMetrics,
    pub(super) lost_at_fork: u64,
    pub(super) readable_at_fork: u64,
    /// The number of records that producers failed to send.
    pub(super) failed: u64,
    /// The latest such failure, as a clause.
    pub(super) last_failure: Option<String>,
    /// How long each producer waited for overdue acknowledgments.
    pub(super) write_stalls: SortedMap<Arc<str>, Stall>,
    /// How long each group or standalone consumer didn't read a partition that had records for it.
    pub(super) read_stalls: SortedMap<Arc<str>, Stall>,
    /// How long each partition couldn't acknowledge writes, or kept a producer waiting.
    pub(super) outages: SortedMap<TopicPartition, Stall>,
    /// The history check. It runs only if a retry may have duplicated or reordered records.
    pub(super) analysis: Option<HistoryAnalysis>,
    /// The number of records that retries reordered. The history check counts them.
    pub(super) reordered: u64,
    /// `None` unless timing could explain a difference.
    pub(super) reruns: Option<Vec<Rerun>>,
}

impl Survey {
    pub(super) fn new(track: &Track, fork: SimTime) -> Self {
        // The first sample must include the clients that the change stops.
        let fork = SimTime(fork.0.saturating_sub(1));
        let mut track = track.clone();
        track.seek_to(fork);
        Self {
            next_sample: Some(fork),
            analyzer: None,
            may_duplicate: false,
            positions: SortedMap::new(),
            counts: SortedMap::new(),
            fork,
            step: SimDuration(track.end().since(fork).0 / MAX_SAMPLES).max(MIN_STEP),
            metrics: track.watch.full_session().world().metrics(),
            lost_at_fork: lost_records(track.watch.session().world()),
            readable_at_fork: readable_records(track.watch.stage_scene()),
            failed: 0,
            last_failure: None,
            write_stalls: SortedMap::new(),
            read_stalls: SortedMap::new(),
            outages: SortedMap::new(),
            analysis: None,
            reordered: 0,
            reruns: None,
            track,
        }
    }

    /// Does one slice of the work. Returns whether the survey is complete.
    pub(super) fn advance(&mut self) -> bool {
        if let Some(now) = self.next_sample {
            self.track.seek_to(now);
            self.sample_producers(now);
            self.sample_consumers(now);
            let (watch, end) = (&self.track.watch, self.track.end());
            self.next_sample = (now < end).then(|| (now + self.step).min(end));
            if now >= end && self.may_duplicate && watch.full_session().world().measure(Measure::Retries) > 0 {
                self.analyzer = Some(watch.history_analyzer());
            }
        } else if let Some(analyzer) = &mut self.analyzer
            && let Some(analysis) = analyzer.advance(CHECK_TURNS)
        {
            self.analysis = Some(analysis);
            self.reordered = analyzer.reordered;
            self.analyzer = None;
        }
        self.next_sample.is_none() && self.analyzer.is_none() && self.reruns.iter_mut().flatten().all(Rerun::advance)
    }

    /// Returns whether a group or a standalone consumer ever had a position.
    pub(super) fn has_consumer(&self, name: &str) -> bool {
        self.positions.keys().any(|(consumer, _)| **consumer == *name)
    }

    fn sample_producers(&mut self, now: SimTime) {
        let (scene, world) = (self.track.watch.stage_scene(), self.track.watch.session().world());
        let previous = SimTime(now.0.saturating_sub(self.step.0));
        for tp in user_partitions(scene) {
            let needs_replicas = scene.producers.values().any(|it| it.acks == -1 && it.topic == tp.topic);
            let replication = || causes::explain_blocked_replication(scene, tp).filter(|_| needs_replicas);
            let survivors = causes::explain_too_few_survivors(scene, tp).filter(|_| needs_replicas);
            if let Some(cause) = survivors.or_else(|| causes::explain_missing_leader(scene, tp)).or_else(replication) {
                self.outages.entry(tp.clone()).or_default().extend(previous, now, || Some(cause));
            }
        }
        for (name, view) in scene.producers.iter() {
            let Some(producer) = world.producer(name) else { continue };
            self.may_duplicate |= !producer.config().is_idempotent();
            let failed = if now == self.fork { view.failed } else { 0 };
            let counts =
                self.counts.entry(name.clone()).or_insert_with(|| ProducerCounts { acked: 0, failed, since: now });
            let failures = view.failed.checked_sub(counts.failed).unwrap_or(view.failed);
            if failures > 0 {
                self.failed += failures;
                self.last_failure = producer.last_error().map(|error| causes::explain_failure(name, error));
            }
            let is_waiting = view.pending > 0 && view.acked == counts.acked;
            let since = if is_waiting { counts.since } else { now };
            *counts = ProducerCounts { acked: view.acked, failed: view.failed, since };
            // A record that's waiting for metadata isn't in a batch yet.
            let since = view.oldest.as_ref().map_or(since, |(_, batch)| batch.since + producer.config().linger);
            if now > since + NORMAL_WAIT {
                let stall = self.write_stalls.entry(name.clone()).or_default();
                stall.extend(since.max(self.fork), now, || causes::explain_blocked_write(scene, view));
                if let Some((tp, _)) = &view.oldest {
                    let outage = self.outages.entry(tp.clone()).or_default();
                    outage.extend(previous, now, || causes::explain_blocked_write(scene, view));
                }
            }
        }
    }

    fn sample_consumers(&mut self, now: SimTime) {
        let scene = self.track.watch.stage_scene();
        // A member that was removed from its group may still have an old position.
        let mut furthest: SortedMap<_, (i64, bool)> = SortedMap::new();
        for (name, consumer) in scene.consumers.iter() {
            for (tp, offset) in &consumer.positions {
                let entry = furthest.entry((consumer.group.as_ref().unwrap_or(name).clone(), tp.clone())).or_default();
                *entry = (entry.0.max(*offset), consumer.read_committed);
            }
        }
        // While a partition has no reader, its next one will start at the committed offset.
        for (key, position) in self.positions.iter() {
            if let Some(offset) = scene.groups.get(&key.0).and_then(|group| group.committed(&key.1)) {
                furthest.entry(key.clone()).or_insert_with(|| (offset, position.read_committed));
            }
        }
        for (key, &(offset, read_committed)) in furthest.iter() {
            if self.positions.get(key).is_none_or(|position| position.offset != offset) {
                self.positions.insert(key.clone(), ReadPosition { offset, read_committed, since: now });
            }
        }
        for ((name, tp), position) in self.positions.iter_mut() {
            let log = scene.foremost_replica(tp);
            // If the leader is down, whether a record is left over is a matter of milliseconds.
            if log.is_none_or(|log| log.hw <= position.offset) || causes::explain_missing_leader(scene, tp).is_some() {
                position.since = now;
            } else if now > position.since + NORMAL_WAIT.max(self.step) {
                let stall = self.read_stalls.entry(name.clone()).or_default();
                let is_held = position.read_committed && log.is_some_and(|log| log.lso <= position.offset);
                let transaction = || is_held.then(|| format!("an open transaction held back `{tp}`"));
                stall
                    .extend(position.since, now, || causes::explain_stalled_read(scene, name, tp).or_else(transaction));
            }
        }
    }
}

pub(super) fn user_partitions(scene: &Scene) -> impl Iterator<Item = &TopicPartition> {
    scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic))
}

/// Returns the sum of those partitions' high watermarks.
pub(super) fn readable_records(scene: &Scene) -> u64 {
    user_partitions(scene).filter_map(|tp| scene.foremost_replica(tp)).map(|replica| replica.hw.max(0) as u64).sum()
}

//! Collects what happened on one side of a comparison after the fork: who had to wait, and why.

use super::causes;
use super::measures::lost_records;
use super::reruns::Rerun;
use crate::base::reports::{EpisodeReport, HistoryAnalysis, Measure, RunMetrics, StallKind};
use crate::base::{SimDuration, SimTime, Sort, SortedMap, SortedSet, TopicPartition};
use crate::branches::Track;
use crate::history::{HistoryAnalyzer, WatchExt};
use crate::sim::episodes::episodes_in_past_tense;
use std::sync::Arc;
use terrarium_model::scene::{Scene, is_system_topic};

/// A shorter wait than this is normal.
const NORMAL_WAIT: SimDuration = SimDuration::from_secs(1);

/// How many turns the history check replays at a time.
const CHECK_TURNS: u64 = 256;

/// The time that a client spent waiting.
#[derive(Debug, Default)]
pub(super) struct Stall {
    /// The last moment at which it was waiting.
    pub(super) until: SimTime,
    /// The microseconds for each kind of wait and its cause. `None` is an unknown cause.
    pub(super) causes: SortedMap<(String, Option<String>), u64>,
}

impl Stall {
    /// Returns the total in microseconds.
    pub(super) fn total(&self) -> u64 {
        self.causes.values().sum()
    }

    /// Adds the part of a wait that no earlier one covers. Waits must be added in the order of their starts.
    fn extend(&mut self, start: SimTime, end: SimTime, cause: (String, Option<String>)) {
        if self.until < end {
            *self.causes.entry(cause).or_default() += end.since(start.max(self.until)).0;
            self.until = end;
        }
    }
}

/// What happened on one side after the fork.
#[derive(Debug)]
pub(super) struct Survey {
    analyzer: Option<HistoryAnalyzer>,
    /// The groups and standalone consumers, at the fork or at the end.
    consumers: SortedSet<Arc<str>>,
    pub(super) fork: SimTime,
    /// The metrics at the side's end.
    pub(super) metrics: RunMetrics,
    pub(super) lost_at_fork: u64,
    pub(super) readable_at_fork: u64,
    /// The number of records that producers failed to send.
    pub(super) failed: u64,
    /// The latest such failure, as a clause.
    pub(super) last_failure: Option<String>,
    /// How long each producer couldn't write to some partition.
    pub(super) write_stalls: SortedMap<Arc<str>, Stall>,
    /// How long each group or standalone consumer couldn't read some partition.
    pub(super) read_stalls: SortedMap<Arc<str>, Stall>,
    /// The history check. It runs only if a retry may have duplicated or reordered records.
    pub(super) analysis: Option<HistoryAnalysis>,
    /// The number of records that retries reordered. The history check counts them.
    pub(super) reordered: u64,
    /// `None` unless timing could explain a difference.
    pub(super) reruns: Option<Vec<Rerun>>,
}

impl Survey {
    pub(super) fn of_sides(tracks: &[Track; 2], fork: SimTime) -> [Self; 2] {
        // Start just before the fork, to include any clients that the change stops.
        let fork = SimTime(fork.0.saturating_sub(1));
        let ends = tracks.clone().map(|mut track| {
            track.seek_to(track.end());
            track
        });

        // A rerun forks at the very start, but the group's first join has nothing to do with what's being compared.
        let reports = ends.each_ref().map(|track| episodes_in_past_tense(track.watch.session().world()));
        let since = first_different_stall(&reports).unwrap_or(fork).max(fork);
        [0, 1].map(|n| Self::new(&ends[n], fork, &reports[n], since))
    }

    /// Surveys a track that's at its end. Its stalls count from `since`.
    fn new(last: &Track, fork: SimTime, report: &EpisodeReport, since: SimTime) -> Self {
        let mut first = last.clone();
        first.seek_to(fork);
        let (before, world) = (first.watch.session().world(), last.watch.session().world());

        let readers = [&first, last].map(|it| it.watch.stage_scene()).into_iter().flat_map(|scene| {
            scene.consumers.iter().map(|(name, consumer)| consumer.group.as_ref().unwrap_or(name).clone())
        });
        let may_duplicate = before.producers().chain(world.producers()).any(|(_, it)| !it.config().is_idempotent());
        let has_retries = world.measure(Measure::Retries) > 0;
        let errors = world.producers().filter_map(|(_, it)| Some(causes::explain_failure(it.name(), it.last_error()?)));
        let failed = world.measure(Measure::Failed).saturating_sub(before.measure(Measure::Failed));

        Self {
            analyzer: (may_duplicate && has_retries).then(|| last.watch.history_analyzer()),
            consumers: readers.collect(),
            fork,
            metrics: world.metrics(),
            lost_at_fork: lost_records(before),
            readable_at_fork: readable_records(first.watch.stage_scene()),
            failed,
            last_failure: errors.last().filter(|_| failed > 0),
            write_stalls: stalls(report, StallKind::Writes, since),
            read_stalls: stalls(report, StallKind::Reads, since),
            analysis: None,
            reordered: 0,
            reruns: None,
        }
    }

    /// Does one slice of the work. Returns whether the survey is complete.
    pub(super) fn advance(&mut self) -> bool {
        if let Some(analyzer) = &mut self.analyzer
            && let Some(analysis) = analyzer.advance(CHECK_TURNS)
        {
            self.analysis = Some(analysis);
            self.reordered = analyzer.reordered;
            self.analyzer = None;
        }
        self.analyzer.is_none() && self.reruns.iter_mut().flatten().all(Rerun::advance)
    }

    pub(super) fn has_consumer(&self, name: &str) -> bool {
        self.consumers.contains(name)
    }
}

/// Returns the start of the first stall that only one side has.
fn first_different_stall(reports: &[EpisodeReport; 2]) -> Option<SimTime> {
    let [left, right] = reports.each_ref().map(|report| {
        let stalls = report.episodes.iter().flat_map(|episode| &episode.stalls);
        SortedSet::from_iter(stalls.map(|stall| (stall.start, stall.end, &stall.client)))
    });
    let only_left = left.iter().filter(|stall| !right.contains(*stall));
    only_left.chain(right.iter().filter(|stall| !left.contains(*stall))).map(|(start, ..)| *start).min()
}

/// Adds up each client's stalls of one kind, from a time on.
fn stalls(report: &EpisodeReport, kind: StallKind, since: SimTime) -> SortedMap<Arc<str>, Stall> {
    let now = report.time;
    let all = || report.episodes.iter().flat_map(|episode| &episode.stalls).filter(|stall| stall.kind == kind);

    // As in an episode's headline, a short stall counts if it overlaps a long one.
    let long = Vec::from_iter(all().filter(|stall| stall.length(now) >= NORMAL_WAIT));
    let stalls = all().filter(|stall| {
        let (start, end) = (stall.start, stall.end.unwrap_or(now));
        long.iter().any(|it| it.client == stall.client && it.start <= end && start <= it.end.unwrap_or(now))
    });
    let mut waits = Vec::from_iter(stalls.flat_map(|stall| stall.waits.iter().map(move |wait| (&stall.client, wait))));
    waits.retain(|(_, wait)| wait.end.unwrap_or(now) > since);
    waits.order_by_key(|(_, wait)| wait.start);

    let mut totals: SortedMap<Arc<str>, Stall> = SortedMap::new();
    for (client, wait) in waits {
        let total = totals.entry(client.as_str().into()).or_default();
        total.extend(wait.start.max(since), wait.end.unwrap_or(now), (wait.label.clone(), causes::explain_wait(wait)));
    }
    totals
}

pub(super) fn user_partitions(scene: &Scene) -> impl Iterator<Item = &TopicPartition> {
    scene.partitions.keys().filter(|tp| !is_system_topic(&tp.topic))
}

/// Returns the sum of those partitions' high watermarks.
pub(super) fn readable_records(scene: &Scene) -> u64 {
    user_partitions(scene).filter_map(|tp| scene.foremost_replica(tp)).map(|replica| replica.hw.max(0) as u64).sum()
}

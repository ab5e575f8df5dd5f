//! Measures a run from its start: lag, latency, errors, rebalances, and the health of partitions.
//!
//! The meter is part of the world, so every snapshot has the measurements up to its time. It only observes, and nothing
//! in it reaches the trace. Its memory is bounded, because the time series halves its resolution whenever it's full.

mod histogram;

use super::World;
use crate::base::reports::{FaultMarker, Measure, NEVER, RunMetrics, Sample, Series, Unit};
use crate::base::{HostId, OrdMap, SimDuration, SimTime, TopicPartition, Vector};
use crate::machine::{Fact, Measurement};
use histogram::Histogram;

/// How often lag and the other gauges are read, in microseconds.
const TICK: u64 = 250_000;

const MAX_SAMPLES: usize = 320;

const MAX_MARKERS: usize = 200;

/// A write that waits at least this long counts as downtime.
const STALL: SimDuration = SimDuration::from_secs(1);

/// How many separate periods of downtime can still be merged by one long write.
const MAX_STALLS: usize = 64;

/// A group has caught up when its lag is down to this percentage of the peak.
const CAUGHT_UP: u64 = 5;

const FAULTS: [&str; 15] = [
    "crash",
    "power-loss",
    "stop",
    "pause",
    "cut",
    "slow",
    "fail",
    "fill",
    "close",
    "restart",
    "busy",
    "reset",
    "skew",
    "drop",
    "delay",
];

const RECOVERIES: [&str; 6] = ["start", "resume", "heal", "repair", "replace", "restart"];

#[derive(Clone, Debug, Default)]
pub(super) struct Meter {
    totals: Totals,
    /// Whether each unhealthy partition is under-replicated, and whether it's offline.
    unhealthy: OrdMap<TopicPartition, [bool; 2]>,
    /// The number of under-replicated and of offline partitions, and when they were last added to the totals.
    health: ([u64; 2], SimTime),
    /// The lag and the number of partitions without an owner, unless something may have changed them.
    gauges: Option<(u64, u64)>,
    next_tick: SimTime,
    /// How many times the samples' interval has doubled.
    doublings: u32,
    samples: Vector<Sample>,
    /// The current interval. Rates are counts until it ends.
    open: Sample,
    /// The produce and end-to-end latencies in the current interval.
    latencies: [Histogram; 2],
    markers: Vector<FaultMarker>,
}

/// Everything that `reset metrics` clears.
#[derive(Clone, Debug, Default)]
struct Totals {
    /// The time of the last reset.
    since: Option<SimTime>,
    /// The measures that are plain counters. If a guarantee check keeps the count, this is its value at the last reset.
    counters: [u64; Measure::ALL.len()],
    latencies: [Histogram; 2],
    lag: Histogram,
    peak_at: SimTime,
    caught_up_at: Option<SimTime>,
    /// The latest periods of downtime, in order and without overlaps.
    stalls: Vec<(SimTime, SimTime)>,
    errors: OrdMap<String, u64>,
}

impl Totals {
    fn count(&mut self, measure: Measure, more: u64) {
        self.counters[measure as usize] += more;
    }

    fn stalled(&mut self, now: SimTime, waited: SimDuration) {
        if waited < STALL {
            return;
        }
        let mut from = (now - waited).max(self.since.unwrap_or_default());
        while let Some((start, end)) = self.stalls.pop_if(|(_, end)| *end >= from) {
            self.counters[Measure::Downtime as usize] -= end.since(start).0;
            from = from.min(start);
        }
        if self.stalls.len() == MAX_STALLS {
            self.stalls.remove(0);
        }
        self.stalls.push((from, now));
        self.count(Measure::Downtime, now.since(from).0);
    }
}

impl Meter {
    fn step(&self) -> u64 {
        TICK << self.doublings
    }

    pub(super) fn measured(&mut self, now: SimTime, measurement: Measurement) {
        match measurement {
            Measurement::Acknowledged(waited) => {
                self.latency(0, waited);
                self.totals.stalled(now, waited);
            }
            Measurement::Processed(age) => self.latency(1, age),
            Measurement::Stalled(waited) => self.totals.stalled(now, waited),
            Measurement::Retried(error, records) => {
                self.write_error(Measure::Retries, format!("Retried: {error}"), records)
            }
        }
    }

    fn latency(&mut self, which: usize, latency: SimDuration) {
        // In a sample, 0 means that there was no record.
        let latency = latency.0.max(1);
        self.latencies[which].add(latency, 1);
        self.totals.latencies[which].add(latency, 1);
    }

    fn write_error(&mut self, measure: Measure, kind: String, records: u32) {
        self.totals.count(measure, records.into());
        self.open[Series::Errors as usize] += u64::from(records);
        self.error(kind, records);
    }

    fn error(&mut self, kind: String, count: u32) {
        *self.totals.errors.entry(kind).or_default() += u64::from(count);
    }

    fn set_health(&mut self, now: SimTime, tp: &TopicPartition, health: [bool; 2]) {
        let before = match health {
            [false, false] => self.unhealthy.remove(tp),
            _ => self.unhealthy.insert(tp.clone(), health),
        };
        for (n, measure) in [Measure::UnderReplicatedTime, Measure::OfflineTime].into_iter().enumerate() {
            let more = self.unhealthy_for(n, now);
            self.totals.count(measure, more);
            self.health.0[n] = self.health.0[n] + u64::from(health[n]) - u64::from(before.unwrap_or_default()[n]);
        }
        self.health.1 = now;
    }

    /// Returns the time that hasn't been added to the totals yet.
    fn unhealthy_for(&self, n: usize, now: SimTime) -> u64 {
        if self.health.0[n] > 0 { now.since(self.health.1).0 } else { 0 }
    }

    /// Adds a marker for a fault, or ends the markers that a command undoes.
    pub(super) fn commanded(&mut self, now: SimTime, line: &str) {
        self.gauges = None;
        let words: Vec<&str> = line.split_whitespace().take(3).take_while(|word| !word.starts_with("--")).collect();
        let (Some(verb), Some(subject)) = (words.first(), words.last()) else { return };
        if RECOVERIES.contains(verb) {
            let is_about = |it: &FaultMarker| it.until.is_none() && it.command.rsplit(' ').next() == Some(subject);
            let is_known = self.markers.iter().any(is_about);
            if is_known || *verb != "restart" {
                let ended = self.markers.iter_mut().filter(|it| is_about(it) || it.until.is_none() && !is_known);
                return ended.for_each(|marker| marker.until = Some(now));
            }
        }
        // After the warm-up, a new consumer disturbs its group too.
        let joins = *verb == "consumer" && self.totals.since.is_some();
        if (FAULTS.contains(verb) || joins) && self.markers.last().is_none_or(|last| last.at < now || !joins) {
            if self.markers.len() == MAX_MARKERS {
                self.markers.pop_front();
            }
            let until = (joins || *verb == "restart").then_some(now);
            let command = if joins { "add consumers".into() } else { words.join(" ") };
            self.markers.push_back(FaultMarker { at: now, until, command });
        }
    }

    fn tick(&mut self, at: SimTime, (lag, unowned): (u64, u64), ticks: u32) {
        let [under_replicated, offline] = self.health.0;
        let gauges = [Series::Lag, Series::Unowned, Series::UnderReplicated, Series::Offline];
        for (series, value) in gauges.into_iter().zip([lag, unowned, under_replicated, offline]) {
            self.open[series as usize] = self.open[series as usize].max(value);
        }
        let (peak, totals) = (self.totals.lag.percentile(100), &mut self.totals);
        if lag > peak {
            (totals.peak_at, totals.caught_up_at) = (at, None);
        } else if lag * 100 <= peak * CAUGHT_UP {
            totals.caught_up_at.get_or_insert(at);
        }
        totals.lag.add(lag, ticks);
    }

    fn end_interval(&mut self) {
        let (mut sample, step) = (std::mem::take(&mut self.open), self.step());
        let pairs = [(Series::Produce, Series::Acknowledged), (Series::EndToEnd, Series::Processed)];
        for ((latency, rate), histogram) in pairs.into_iter().zip(&mut self.latencies) {
            (sample[latency as usize], sample[rate as usize]) = (histogram.percentile(99), histogram.len());
            histogram.clear();
        }
        let is_rate = |series: Series| series.quantity().unit == Unit::Rate;
        for series in Series::ALL.into_iter().filter(|series| is_rate(*series)) {
            sample[series as usize] = sample[series as usize].saturating_mul(1_000_000_000) / step;
        }
        self.samples.push_back(sample);
        if self.samples.len() == MAX_SAMPLES {
            let merged = |n: usize| {
                Series::ALL.map(|series| {
                    let (a, b) = (self.samples[2 * n][series as usize], self.samples[2 * n + 1][series as usize]);
                    if is_rate(series) { a.midpoint(b) } else { a.max(b) }
                })
            };
            self.samples = (0..MAX_SAMPLES / 2).map(merged).collect();
            self.doublings += 1;
        }
    }
}

impl World {
    /// Reads the gauges at every tick before `to`, which is the time of the next event.
    #[inline]
    pub(super) fn sample_until(&mut self, to: SimTime) {
        while self.meter.next_tick < to {
            self.sample(to);
        }
    }

    fn sample(&mut self, to: SimTime) {
        let (at, laws) = (self.meter.next_tick, self.law_state());
        let gauges =
            self.meter.gauges.unwrap_or_else(|| (laws.backlog() + self.share_backlog(), laws.unowned(at).partitions));
        let meter = &mut self.meter;
        // Nothing changes before `to`, so the ticks up to the end of the interval are identical.
        let ends = at.0.checked_next_multiple_of(meter.step()).unwrap_or(u64::MAX);
        let last = ends.min((to.0 - 1) / TICK * TICK);
        meter.gauges = Some(gauges);
        meter.tick(at, gauges, u32::try_from((last - at.0) / TICK + 1).unwrap_or(u32::MAX));
        if last == ends && last > 0 {
            meter.end_interval();
        }
        meter.next_tick = SimTime(last) + SimDuration(TICK);
    }

    pub(super) fn meter_fact(&mut self, host: HostId, fact: &Fact) {
        let now = self.now();
        let is_lost = matches!(fact, Fact::PartitionsLost { .. } | Fact::ShareAssigned { epoch: -1, .. });
        let is_evicted = is_lost && self.consumer_on(host).is_some_and(|it| !it.is_closing());
        let meter = &mut self.meter;
        match fact {
            Fact::MetadataCommitted { .. } => return,
            Fact::PartitionChanged { partition, replicas, isr, leader, adding, .. } => {
                meter.set_health(now, partition, [isr.len() + adding.len() < replicas.len(), leader.is_none()]);
            }
            Fact::TopicDeleted { topic } => {
                let gone: Vec<_> = meter.unhealthy.keys().filter(|tp| tp.topic == *topic).cloned().collect();
                gone.iter().for_each(|tp| meter.set_health(now, tp, [false; 2]));
            }
            Fact::SendFailed { records, error, .. } => {
                meter.write_error(Measure::Failed, format!("Failed: {error}"), *records)
            }
            Fact::CommitFailed { .. } => meter.error("Failed offset commits".into(), 1),
            Fact::ClientError { .. } => meter.error("Exceptions in applications".into(), 1),
            Fact::GroupAssigned { .. } | Fact::GroupTargeted { .. } => meter.totals.count(Measure::Rebalances, 1),
            _ if is_evicted => meter.totals.count(Measure::Evictions, 1),
            _ => {}
        }
        meter.gauges = None;
    }

    /// Resets the totals, so they leave out a warm-up. The time series continue.
    pub fn reset_metrics(&mut self) {
        let now = self.now();
        self.meter.totals = Totals { since: Some(now), ..Totals::default() };
        self.meter.health.1 = now;
        self.law_state_mut().reset_unowned(now);
        for measure in [Measure::Lost, Measure::Duplicates, Measure::Skipped] {
            let before = self.measure(measure);
            self.meter.totals.count(measure, before);
        }
    }

    /// Returns the number of partitions that have fewer in-sync replicas than their replication factor.
    pub fn under_replicated_partitions(&self) -> u64 {
        self.meter.health.0[0]
    }

    /// Returns the number of partitions that have no leader.
    pub fn offline_partitions(&self) -> u64 {
        self.meter.health.0[1]
    }

    /// Returns one of the run's totals, in the measure's unit.
    pub fn measure(&self, measure: Measure) -> u64 {
        let (now, laws, totals) = (self.now(), self.law_state(), &self.meter.totals);
        let (counter, [produce, end_to_end]) = (totals.counters[measure as usize], &totals.latencies);
        match measure {
            Measure::PeakLag => totals.lag.percentile(100),
            Measure::LagP50 => totals.lag.percentile(50),
            Measure::LagP99 => totals.lag.percentile(99),
            Measure::CatchUp if totals.lag.percentile(100) == 0 => 0,
            Measure::CatchUp => totals.caught_up_at.map_or(NEVER, |at| at.since(totals.peak_at).0),
            Measure::EndToEndP50 => end_to_end.percentile(50),
            Measure::EndToEndP99 => end_to_end.percentile(99),
            Measure::EndToEndMax => end_to_end.percentile(100),
            Measure::ProduceP50 => produce.percentile(50),
            Measure::ProduceP99 => produce.percentile(99),
            Measure::ProduceMax => produce.percentile(100),
            Measure::Downtime | Measure::Retries | Measure::Failed | Measure::Rebalances | Measure::Evictions => {
                counter
            }
            Measure::Lost => laws.lost().saturating_sub(counter),
            Measure::Duplicates => laws.group_totals().0.saturating_sub(counter),
            Measure::Skipped => {
                let of_shares: u64 = self.shares.iter().map(|(_, it)| it.unprocessed()).sum();
                (laws.group_totals().1 + of_shares).saturating_sub(counter)
            }
            Measure::UnownedMax => laws.unowned(now).longest.0,
            Measure::UnownedTotal => laws.unowned(now).total.0,
            Measure::UnderReplicatedTime => counter + self.meter.unhealthy_for(0, now),
            Measure::OfflineTime => counter + self.meter.unhealthy_for(1, now),
        }
    }

    /// Returns everything that the run has measured so far.
    pub fn metrics(&self) -> RunMetrics {
        RunMetrics {
            totals: Measure::ALL.into_iter().map(|measure| self.measure(measure)).collect(),
            errors: self.meter.totals.errors.iter().map(|(kind, count)| (kind.clone(), *count)).collect(),
            step: SimDuration(self.meter.step()),
            samples: self.meter.samples.iter().copied().collect(),
            faults: self.meter.markers.iter().cloned().collect(),
            end: self.now(),
        }
    }
}

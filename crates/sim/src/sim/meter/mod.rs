//! Measures a run from its start: lag, latency, errors, rebalances, and the health of partitions.
//!
//! The meter is part of the world, so every snapshot has the measurements up to its time. It only observes, and nothing
//! in it reaches the trace. Its memory is bounded, because the time series halves its resolution whenever it's full.

mod histogram;
mod markers;
pub mod monitoring;
mod operators;
mod sources;
mod waiting;

pub use operators::{BrokerMetric, last_send_time, operator_metrics};

use super::World;
use crate::base::reports::{EXPIRED_LOCKS, Measure, NEVER, RunMetrics, Sample, Series, Unit};
use crate::base::{HostId, OrdMap, SimDuration, SimTime, TopicPartition, Vector};
use crate::client::{Reads, compile_pattern};
use crate::machine::{Fact, Measurement, RegistryFact, SharePartitionEvent, ShareRecordEvent, qualified};
use histogram::Histogram;
use markers::Markers;
use std::sync::Arc;

/// How often lag and the other gauges are read, in microseconds.
const TICK_US: u64 = 250_000;

const MAX_SAMPLES: usize = 320;

/// A write that waits at least this long counts as downtime.
const STALL_THRESHOLD: SimDuration = SimDuration::from_secs(1);

/// How many separate periods of downtime can still be merged by one long write.
const MAX_STALLS: usize = 64;

/// A group has caught up when its lag is down to this percentage of the peak, or back to normal.
const CAUGHT_UP_PERCENT: u64 = 5;

/// Two peaks of one backlog are equally high if they differ by at most this percentage.
const SAME_PEAK_PERCENT: u64 = 5;

/// A busy consumer can have this many records queued without being behind, because records arrive unevenly.
const NORMAL_QUEUE_LEN: u64 = 5;

/// The series that count unhealthy partitions.
const PARTITION_COUNTS: [Series; 3] = [Series::UnderReplicated, Series::Offline, Series::Unowned];

/// The indexes of the two latencies.
const PRODUCE: usize = 0;

const END_TO_END: usize = 1;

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
    current: Sample,
    /// For each sample, a bit for each of the [`PARTITION_COUNTS`] that was 0 at some point in its interval.
    zeros: Vec<u8>,
    current_zeros: u8,
    /// The produce and end-to-end latencies in the current interval.
    latencies: [Histogram; 2],
    pub(super) markers: Markers,
    operators: operators::OperatorMeter,
    sources: sources::Sources,
    /// How many records each simulated one stands for, after `scale traffic`.
    scale: Option<u64>,
}

/// Everything that `reset metrics` clears.
#[derive(Clone, Debug, Default)]
struct Totals {
    /// The time of the last reset.
    reset_at: Option<SimTime>,
    /// The measures that are plain counters. If a guarantee check keeps the count, this is its value at the last reset.
    counters: [u64; Measure::ALL.len()],
    latencies: [Histogram; 2],
    lag: Histogram,
    peak_at: SimTime,
    /// The lag at `peak_at`, once it has clearly fallen from there.
    passed_peak: Option<u64>,
    /// When consumers were first added to help with the backlog that has the peak.
    scaled_at: Option<SimTime>,
    caught_up_at: Option<SimTime>,
    downtime: Downtime,
    roll_time: SimDuration,
    errors: OrdMap<String, u64>,
}

impl Totals {
    fn count(&mut self, measure: Measure, amount: u64) {
        self.counters[measure as usize] += amount;
    }

    fn record_wait(&mut self, now: SimTime, waited: SimDuration) {
        self.downtime.add(now, waited, self.reset_at);
    }
}

/// The time during which at least one write was stuck.
#[derive(Clone, Debug, Default)]
struct Downtime {
    /// In microseconds.
    total: u64,
    /// The latest periods, in order and without overlaps.
    stalls: Vec<(SimTime, SimTime)>,
}

impl Downtime {
    /// Adds a write's wait, except for any part before the metrics were reset.
    fn add(&mut self, now: SimTime, waited: SimDuration, reset_at: Option<SimTime>) {
        if waited < STALL_THRESHOLD {
            return;
        }
        let mut from = SimTime(now.0.saturating_sub(waited.0)).max(reset_at.unwrap_or_default());
        while let Some((start, end)) = self.stalls.pop_if(|(_, end)| *end >= from) {
            self.total -= end.since(start).0;
            from = from.min(start);
        }
        if self.stalls.len() == MAX_STALLS {
            self.stalls.remove(0);
        }
        self.stalls.push((from, now));
        self.total += now.since(from).0;
    }
}

impl Meter {
    fn interval_us(&self) -> u64 {
        TICK_US << self.doublings
    }

    fn record_latency(&mut self, latency_kind: usize, latency: SimDuration, records: u32) {
        // In a sample, 0 means that there was no record.
        let latency = latency.0.max(1);
        self.latencies[latency_kind].add(latency, records);
        self.totals.latencies[latency_kind].add(latency, records);
    }

    fn record_write_error(&mut self, measure: Measure, kind: String, records: u32) {
        let records = u64::from(records) * self.scale.unwrap_or(1);
        self.totals.count(measure, records);
        self.current[Series::Errors as usize] += records;
        self.record_error(kind, records);
    }

    fn record_error(&mut self, kind: String, count: u64) {
        *self.totals.errors.entry(kind).or_default() += count;
    }

    fn set_health(&mut self, now: SimTime, tp: &TopicPartition, health: [bool; 2]) {
        let before = match health {
            [false, false] => self.unhealthy.remove(tp),
            _ => self.unhealthy.insert(tp.clone(), health),
        };
        for (n, measure) in [Measure::UnderReplicatedTime, Measure::OfflineTime].into_iter().enumerate() {
            let amount = self.uncounted_unhealthy_time(n, now);
            self.totals.count(measure, amount);
            self.health.0[n] = self.health.0[n] + u64::from(health[n]) - u64::from(before.unwrap_or_default()[n]);
            self.current_zeros |= u8::from(self.health.0[n] == 0) << n;
        }
        self.health.1 = now;
    }

    /// Returns the time that hasn't been added to the totals yet.
    fn uncounted_unhealthy_time(&self, n: usize, now: SimTime) -> u64 {
        if self.health.0[n] > 0 { now.since(self.health.1).0 } else { 0 }
    }

    pub(super) fn on_command(&mut self, line: &str) {
        self.gauges = None;
        self.markers.on_command(line);
    }

    pub(super) fn on_consumer_added(&mut self, now: SimTime) {
        // After the warm-up, a new consumer disturbs its group too.
        if self.totals.reset_at.is_some() {
            self.markers.add_consumer(now);
            if self.totals.caught_up_at.is_none() {
                self.totals.scaled_at.get_or_insert(now);
            }
        }
    }

    fn tick(&mut self, at: SimTime, (lag, unowned): (u64, u64), normal_lag: u64, ticks: u32) {
        let [under_replicated, offline] = self.health.0;
        let gauges = [Series::Lag, Series::Unowned, Series::UnderReplicated, Series::Offline];
        for (series, value) in gauges.into_iter().zip([lag, unowned, under_replicated, offline]) {
            self.current[series as usize] = self.current[series as usize].max(value);
        }
        for (n, count) in [under_replicated, offline, unowned].into_iter().enumerate() {
            self.current_zeros |= u8::from(count == 0) << n;
        }
        let confirmation_time = SimDuration(self.interval_us()) + SimDuration::from_secs(1);
        let (peak, totals) = (self.totals.lag.percentile(100), &mut self.totals);
        if lag > peak {
            // A rollout's restarts make nearly equal peaks, and a few records shouldn't decide between them.
            let is_higher = totals.passed_peak.is_none_or(|passed| lag * 100 > passed * (100 + SAME_PEAK_PERCENT));
            let is_new_backlog = totals.caught_up_at.take().is_some();
            if is_higher || is_new_backlog {
                totals.peak_at = at;
                totals.passed_peak = None;
            }
            if is_new_backlog {
                totals.scaled_at = None;
            }
        } else if lag * 100 < peak * (100 - SAME_PEAK_PERCENT) {
            totals.passed_peak.get_or_insert(peak);
        }

        if lag * 100 <= peak * CAUGHT_UP_PERCENT || lag <= normal_lag {
            totals.caught_up_at.get_or_insert(at);
        } else if lag > NORMAL_QUEUE_LEN * self.scale.unwrap_or(1)
            && totals.caught_up_at.is_some_and(|caught_up_at| at <= caught_up_at + confirmation_time)
        {
            // One consumer's burst made the other consumers' backlog look like a second's work, but it's still there.
            totals.caught_up_at = Some(at + SimDuration(TICK_US * u64::from(ticks)));
        }
        totals.lag.add(lag, ticks);
    }

    /// Returns the samples. An interval's highest value would hide a brief recovery between two outages, so such an
    /// interval shows 0, unless that would hide a peak.
    fn samples_with_recoveries(&self) -> Vec<Sample> {
        let mut samples: Vec<Sample> = self.samples.iter().copied().collect();
        for index in 1..samples.len().saturating_sub(1) {
            for (n, series) in PARTITION_COUNTS.into_iter().enumerate() {
                let [before, value, after] = [index - 1, index, index + 1].map(|it| samples[it][series as usize]);
                if self.zeros[index] & (1 << n) != 0 && before.min(after) > 0 && value <= before.max(after) {
                    samples[index][series as usize] = 0;
                }
            }
        }
        samples
    }

    /// `waiting` is the longest wait of the unfinished records, for each latency.
    fn end_interval(&mut self, waiting: [SimDuration; 2]) {
        let (mut sample, step) = (std::mem::take(&mut self.current), self.interval_us());
        for (latency_kind, series) in [(PRODUCE, Series::Produce), (END_TO_END, Series::EndToEnd)] {
            sample[series as usize] = self.latencies[latency_kind].percentile(99).max(waiting[latency_kind].0);
            self.latencies[latency_kind].clear();
        }
        let is_rate = |series: Series| series.quantity().unit == Unit::Rate;
        for series in Series::ALL.into_iter().filter(|series| is_rate(*series)) {
            sample[series as usize] = sample[series as usize].saturating_mul(1_000_000_000) / step;
        }
        self.samples.push_back(sample);
        self.zeros.push(std::mem::take(&mut self.current_zeros));
        if self.samples.len() == MAX_SAMPLES {
            let merge_pair = |n: usize| {
                Series::ALL.map(|series| {
                    let (a, b) = (self.samples[2 * n][series as usize], self.samples[2 * n + 1][series as usize]);
                    if is_rate(series) { a.midpoint(b) } else { a.max(b) }
                })
            };
            self.samples = (0..MAX_SAMPLES / 2).map(merge_pair).collect();
            self.zeros = self.zeros.chunks(2).map(|pair| pair[0] | pair[1]).collect();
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

    /// Samples the metrics, such as consumer lag, at the next tick.
    fn sample(&mut self, to: SimTime) {
        let at = self.meter.next_tick;
        let gauges =
            self.meter.gauges.unwrap_or_else(|| (self.total_lag(), self.guarantee_state().unowned(at).partitions));
        let normal_lag = if gauges.0 > 0 { self.normal_lag() } else { 0 };
        // Nothing changes before `to`, so the ticks up to the end of the interval are usually identical.
        let interval_end = at.0.checked_next_multiple_of(self.meter.interval_us()).unwrap_or(u64::MAX);
        let last_tick = if self.count_unsent(at) { at.0 } else { interval_end.min((to.0 - 1) / TICK_US * TICK_US) };
        self.meter.gauges = Some(gauges);
        self.meter.tick(at, gauges, normal_lag, u32::try_from((last_tick - at.0) / TICK_US + 1).unwrap_or(u32::MAX));
        if last_tick == interval_end && last_tick > 0 {
            let waiting = [PRODUCE, END_TO_END].map(|latency_kind| self.longest_wait(latency_kind, SimTime(last_tick)));
            self.meter.end_interval(waiting);
        }
        if !self.is_lean {
            self.sample_operator_metrics(SimTime(last_tick));
        }
        self.meter.next_tick = SimTime(last_tick) + SimDuration(TICK_US);
    }

    /// Returns the number of committed records that all groups have yet to process.
    pub(crate) fn total_lag(&self) -> u64 {
        let records = self.guarantee_state().backlog() + self.share_backlog();
        match self.traffic_scale() {
            1 => records,
            // Of the records that one in progress stands for, some are done and the others have only just arrived.
            scale => records * scale - self.busy_consumers().min(records) * (scale - 1),
        }
    }

    fn busy_consumers(&self) -> u64 {
        self.consumers().filter(|(host, consumer)| consumer.backlog() > 0 && !self.is_paused(*host)).count() as u64
    }

    /// Returns the lag that groups can have while they keep up: a second's work, or a short queue per busy consumer.
    fn normal_lag(&self) -> u64 {
        let per_second = self.meter.samples.last().map_or(0, |sample| sample[Series::Processed as usize] / 1_000);
        per_second.max(self.busy_consumers() * NORMAL_QUEUE_LEN)
    }

    /// Returns how many records each simulated one stands for.
    pub(crate) fn traffic_scale(&self) -> u64 {
        self.meter.scale.unwrap_or(1)
    }

    pub(crate) fn set_traffic_scale(&mut self, factor: u64) {
        self.meter.scale = Some(factor);
    }

    /// Returns whether the groups have more than `factor` times their normal lag, not just records in transit.
    pub(crate) fn is_behind(&self, factor: u64) -> bool {
        self.total_lag() > factor * self.normal_lag() && self.longest_wait(END_TO_END, self.now()) >= STALL_THRESHOLD
    }

    pub(super) fn meter_measurement(&mut self, host: HostId, measurement: Measurement) {
        let (now, scale) = (self.now(), self.traffic_scale());
        let meter = &mut self.meter;
        match measurement {
            Measurement::Acknowledged(waited) => {
                meter.sources.has_finished_send = true;
                meter.current[Series::Acknowledged as usize] += scale;
                if !self.is_lean {
                    meter.operators.on_acknowledged(host, waited);
                }
                meter.record_latency(PRODUCE, waited, 1);
                meter.totals.record_wait(now, waited);
            }
            Measurement::Processed(age) => {
                meter.sources.has_processed_record = true;
                meter.current[Series::Processed as usize] += scale;
                meter.record_latency(END_TO_END, age, 1);
            }
            Measurement::Stalled(waited) => {
                meter.sources.has_finished_send = true;
                // Writes that fail quickly are an outage too.
                meter.totals.record_wait(now, waited.max(STALL_THRESHOLD));
                self.count_undelivered(host, waited, 1);
            }
            Measurement::Retried(error, records) => {
                meter.record_write_error(Measure::Retries, format!("Retried: {error}"), records)
            }
        }
    }

    /// Records that a host's process started.
    pub(super) fn meter_start(&mut self, host: HostId) {
        let now = self.now();
        self.meter.markers.on_started(now, host);
        self.track_subscription(host, None);
    }

    /// Tells the checks which topics a host's group wants, so that their lag and their wait for an owner count even
    /// before the consumer knows about them. A pattern is matched against `new_topic`, or else against every topic.
    fn track_subscription(&mut self, host: HostId, new_topic: Option<&Arc<str>>) {
        let Some(consumer) = self.consumer_on(host).filter(|consumer| !consumer.is_share()) else { return };
        let cluster = self.cluster_of(host);
        let Some(group) = consumer.group().map(|group| qualified(self.prefix(cluster), group)) else { return };

        let topics: Vec<Arc<str>> = match consumer.reads() {
            Reads::Topics(topics) if new_topic.is_none() => {
                topics.iter().map(|topic| qualified(self.prefix(cluster), topic)).collect()
            }
            Reads::Pattern(pattern) | Reads::BrokerPattern(pattern) => {
                let Ok(pattern) = compile_pattern(pattern) else { return };
                let is_match = |topic: &&Arc<str>| {
                    let (owner, name) = self.split_name(topic);
                    owner == cluster && !name.starts_with("__") && pattern.is_match(name)
                };
                let existing = self.guarantee_state().topic_names().take_while(|_| new_topic.is_none());
                existing.chain(new_topic).filter(is_match).cloned().collect()
            }
            _ => return,
        };

        let now = self.now();
        for topic in topics {
            self.guarantee_state_mut().subscribe(&group, &topic, now);
        }
    }

    pub(crate) fn add_roll_time(&mut self, time: SimDuration) {
        self.meter.totals.roll_time = self.meter.totals.roll_time + time;
    }

    /// Returns how long the finished `roll` commands took.
    pub(crate) fn roll_time(&self) -> SimDuration {
        self.meter.totals.roll_time
    }

    pub(super) fn meter_fact(&mut self, host: HostId, fact: &Fact) {
        if let Fact::TopicCreated { topic, .. } = fact {
            for consumer in self.consumers().map(|(host, _)| host).collect::<Vec<_>>() {
                self.track_subscription(consumer, Some(topic));
            }
        }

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
                let deleted: Vec<_> = meter.unhealthy.keys().filter(|tp| tp.topic == *topic).cloned().collect();
                for tp in deleted.iter() {
                    meter.set_health(now, tp, [false; 2]);
                }
            }
            Fact::SendFailed { records, error, .. } => {
                meter.record_write_error(Measure::Failed, format!("Failed: {error}"), *records)
            }
            Fact::Registry(RegistryFact::NotSerialized { .. }) => {
                meter.record_write_error(Measure::Failed, "Failed: SerializationException".into(), 1)
            }
            Fact::CommitFailed { .. } => meter.record_error("Failed offset commits".into(), 1),
            Fact::ClientError { .. } => meter.record_error("Exceptions in applications".into(), 1),
            Fact::SharePartition {
                event:
                    SharePartitionEvent::Records {
                        first_offset,
                        last_offset,
                        event: ShareRecordEvent::LockExpired { .. },
                        ..
                    },
                ..
            } => meter
                .record_error(EXPIRED_LOCKS.into(), (last_offset - first_offset + 1) as u64 * meter.scale.unwrap_or(1)),
            Fact::GroupAssigned { .. } | Fact::GroupTargeted { .. } => {
                meter.sources.has_rebalance = true;
                meter.totals.count(Measure::Rebalances, 1);
            }
            Fact::Acknowledged { acks, .. } => meter.sources.has_acknowledgment |= *acks != 0,
            _ if is_evicted => meter.totals.count(Measure::Evictions, 1),
            _ => {}
        }
        meter.gauges = None;
    }

    /// Resets the totals, so they leave out a warm-up. The time series continue.
    pub fn reset_metrics(&mut self) {
        let now = self.now();
        self.meter.totals = Totals { reset_at: Some(now), ..Totals::default() };
        self.meter.health.1 = now;
        self.guarantee_state_mut().reset_unowned(now);
        for measure in [Measure::Lost, Measure::Duplicates, Measure::Skipped] {
            let before = self.measure(measure);
            self.meter.totals.count(measure, before);
        }
    }

    pub(crate) fn metrics_reset_at(&self) -> Option<SimTime> {
        self.meter.totals.reset_at
    }

    /// Returns the number of partitions that have fewer in-sync replicas than their replication factor.
    pub fn under_replicated_partitions(&self) -> u64 {
        self.meter.health.0[0]
    }

    /// Returns the number of partitions that have no leader.
    pub fn offline_partitions(&self) -> u64 {
        self.meter.health.0[1]
    }

    /// Returns one of the run's totals, in the measure's unit. See [`World::metrics`] for what it leaves out.
    pub fn measure(&self, measure: Measure) -> u64 {
        let (now, guarantees, totals) = (self.now(), self.guarantee_state(), &self.meter.totals);
        let (counter, scale) = (totals.counters[measure as usize], self.traffic_scale());
        let longest = |latency_kind: usize| {
            totals.latencies[latency_kind].percentile(100).max(self.longest_wait(latency_kind, now).0)
        };
        match measure {
            Measure::PeakLag => totals.lag.percentile(100),
            Measure::LagP50 => totals.lag.percentile(50),
            Measure::LagP99 => totals.lag.percentile(99),
            Measure::CatchUp if totals.lag.percentile(100) == 0 => 0,
            // The latest tick postponed `caught_up_at`.
            Measure::CatchUp if totals.caught_up_at == Some(self.meter.next_tick) && self.is_behind(1) => NEVER,
            Measure::CatchUp => {
                // Lag keeps growing until new consumers get their partitions, and that wait counts too.
                let start = totals.scaled_at.map_or(totals.peak_at, |at| at.min(totals.peak_at));
                totals.caught_up_at.map_or(NEVER, |at| at.since(start).0)
            }
            Measure::EndToEndP50 => self.latencies_so_far(END_TO_END).percentile(50),
            Measure::EndToEndP99 => self.latencies_so_far(END_TO_END).percentile(99),
            Measure::EndToEndMax => longest(END_TO_END),
            Measure::ProduceP50 => self.latencies_so_far(PRODUCE).percentile(50),
            Measure::ProduceP99 => self.latencies_so_far(PRODUCE).percentile(99),
            Measure::ProduceMax => longest(PRODUCE),
            Measure::Downtime => {
                let mut downtime = totals.downtime.clone();
                downtime.add(now, self.longest_wait(PRODUCE, now), totals.reset_at);
                downtime.total
            }
            Measure::Retries | Measure::Failed | Measure::Rebalances | Measure::Evictions => counter,
            Measure::Lost => (guarantees.lost() * scale).saturating_sub(counter),
            Measure::Duplicates => (guarantees.group_totals().0 * scale).saturating_sub(counter),
            Measure::Skipped => {
                let from_share_groups: u64 = self.shares.iter().map(|(_, it)| it.unprocessed()).sum();
                ((guarantees.group_totals().1 + from_share_groups) * scale).saturating_sub(counter)
            }
            Measure::UnownedMax => guarantees.unowned(now).longest.0,
            Measure::UnownedTotal => guarantees.unowned(now).total.0,
            Measure::UnderReplicatedTime => counter + self.meter.uncounted_unhealthy_time(0, now),
            Measure::OfflineTime => counter + self.meter.uncounted_unhealthy_time(1, now),
        }
    }

    /// Returns everything that the run has measured so far.
    ///
    /// A metric that no client can give is 0, such as lag without a consumer, or lost records with `acks=0`. Real
    /// clients and code lab programs only count toward [`Measure::Lost`] and [`Measure::Rebalances`], because brokers
    /// can't see their latency, retries, failures, or processing. To get an error instead of a misleading 0, run
    /// `show metric(NAME)` in the session.
    pub fn metrics(&self) -> RunMetrics {
        RunMetrics {
            totals: Measure::ALL.into_iter().map(|measure| self.measure(measure)).collect(),
            errors: self.meter.totals.errors.iter().map(|(kind, count)| (kind.clone(), *count)).collect(),
            step: SimDuration(self.meter.interval_us()),
            samples: self.meter.samples_with_recoveries(),
            faults: self.meter.markers.list(),
            end: self.now(),
        }
    }
}

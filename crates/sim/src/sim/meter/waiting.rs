//! Finds the records that are still waiting to be written or processed, so that no latency improves when work stops.

use super::histogram::Histogram;
use super::{END_TO_END, PRODUCE, TICK_US};
use crate::base::{HostId, SimDuration, SimTime, TopicPartition};
use crate::client::WaitingWrites;
use crate::machine::qualified;
use crate::sim::World;
use crate::wire::records;

impl World {
    /// Returns whether a group reads the topic that a host's producer writes to.
    pub(super) fn has_consuming_group(&self, host: HostId) -> bool {
        self.producer_on(host).is_some_and(|producer| {
            let topic = qualified(self.prefix(self.cluster_of(host)), producer.topic());
            self.guarantee_state().is_subscribed(&topic) || self.shares.keys().any(|(_, tp)| tp.topic == topic)
        })
    }

    /// Returns the producers' unfinished records that count toward the produce or the end-to-end latency.
    fn waiting_writes(&self, latency_kind: usize) -> impl Iterator<Item = WaitingWrites<'_>> {
        let busy = self.producers().filter(|(_, producer)| producer.pending() > 0);
        busy.filter(move |(host, _)| latency_kind == PRODUCE || self.has_consuming_group(*host))
            .map(|(_, it)| WaitingWrites(it))
    }

    /// Returns the offset and age of each record in a partition, starting at `from`. Records past the high watermark
    /// are included. To avoid decoding batches, it assumes that a batch's timestamps are evenly spaced.
    pub(crate) fn record_ages(
        &self,
        tp: &TopicPartition,
        from: i64,
        now: SimTime,
    ) -> impl Iterator<Item = (i64, SimDuration)> {
        let now_ms = self.spec().start_ms + (now.0 / 1_000) as i64;
        let log = self.partition_registration(tp).and_then(|registration| {
            let longest = || {
                registration
                    .replicas
                    .iter()
                    .filter_map(|id| self.replica(*id, tp))
                    .max_by_key(|log| log.log_end_offset())
            };
            self.replica(registration.leader, tp).or_else(longest)
        });
        let from = log.map_or(from, |log| from.max(log.log_start_offset()));
        let batches =
            log.filter(|log| from < log.log_end_offset()).into_iter().flat_map(move |log| log.batches_from(from));
        let headers = batches.filter_map(|batch| records::header(&batch.bytes).ok()).filter(|it| !it.is_control());
        headers.flat_map(move |header| {
            let last = i64::from(header.last_offset_delta);
            let spread_ms = header.max_timestamp_ms.saturating_sub(header.base_timestamp_ms).max(0);
            // Compaction can leave a batch with fewer records than offsets.
            let first = (from - header.base_offset).max(last + 1 - i64::from(header.record_count));
            (first..=last).map(move |delta| {
                let earlier_ms = spread_ms.saturating_mul(last - delta) / last.max(1);
                let age_ms = now_ms.saturating_sub(header.max_timestamp_ms).saturating_add(earlier_ms).max(0);
                (header.base_offset + delta, SimDuration((age_ms as u64).saturating_mul(1_000)))
            })
        })
    }

    /// Returns the ages of the first `limit` unprocessed records of each group and partition.
    fn unprocessed_ages(&self, now: SimTime, limit: usize) -> impl Iterator<Item = SimDuration> {
        let positions = self.guarantee_state().positions();
        let consumer_ages = positions.flat_map(move |(_, tp, next)| self.record_ages(tp, next, now).take(limit));
        let share_ages = self.share_positions().flat_map(move |(_, tp, start, progress)| {
            self.record_ages(tp, start, now).filter(|(offset, _)| progress.is_waiting(*offset)).take(limit)
        });
        consumer_ages.chain(share_ages).map(|(_, age)| age)
    }

    /// Returns how long the oldest unfinished record has waited, or zero if there is none.
    pub(super) fn longest_wait(&self, latency_kind: usize, now: SimTime) -> SimDuration {
        let writes =
            self.waiting_writes(latency_kind).filter_map(WaitingWrites::oldest).map(|(since, _)| now.since(since));
        let reads = if latency_kind == END_TO_END { self.unprocessed_ages(now, 1).max() } else { None };
        writes.chain(reads).max().unwrap_or(SimDuration::ZERO)
    }

    /// Returns the run's latencies, including each unfinished record's wait so far.
    pub(super) fn latencies_so_far(&self, latency_kind: usize) -> Histogram {
        let now = self.now();
        let mut histogram = self.meter.totals.latencies[latency_kind].clone();
        for since in self.waiting_writes(latency_kind).flat_map(WaitingWrites::send_times) {
            histogram.add(now.since(since).0, 1);
        }
        if latency_kind == END_TO_END {
            for age in self.unprocessed_ages(now, usize::MAX) {
                histogram.add(age.0, 1);
            }
        }
        histogram
    }

    /// Counts the records that workloads would have sent during the last tick, had they not been blocked in `send`.
    /// Otherwise a long outage would be a single slow record (coordinated omission). Returns whether any is blocked.
    pub(super) fn count_unsent(&mut self, at: SimTime) -> bool {
        let running = self.producers().filter(|(host, _)| !self.is_paused(*host));
        let blocked: Vec<_> =
            running.filter_map(|(host, producer)| Some((host, WaitingWrites(producer).blocked_workload()?))).collect();
        for &(host, (since, interval)) in &blocked {
            let (waited, interval) = (at.since(since), interval.0.max(1));
            let unsent = waited.0 / interval - waited.0.saturating_sub(TICK_US) / interval;
            if unsent > 0 {
                self.count_undelivered(host, waited, unsent as u32);
            }
        }
        !blocked.is_empty()
    }

    /// Counts the records that a producer still had when its process exited.
    pub(in crate::sim) fn count_abandoned(&mut self, host: HostId) {
        let Some(producer) = self.producer_on(host).filter(|_| self.is_running(host)) else { return };
        let now = self.now();
        for since in WaitingWrites(producer).send_times().collect::<Vec<_>>() {
            self.count_undelivered(host, now.since(since), 1);
            self.meter.totals.record_wait(now, now.since(since));
        }
    }

    /// Adds the wait of records that will never be delivered to the latencies.
    pub(super) fn count_undelivered(&mut self, host: HostId, waited: SimDuration, records: u32) {
        let writes = self.meter.operators.writes.entry(host).or_default();
        writes.failed += u64::from(records);
        writes.delayed += u64::from(records);
        self.meter.record_latency(PRODUCE, waited, records);
        if self.has_consuming_group(host) {
            self.meter.record_latency(END_TO_END, waited, records);
        }
    }
}

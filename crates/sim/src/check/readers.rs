//! Measures how long each partition goes without a consumer.
//!
//! A consumer counts from when it has a position in the partition until the partition is revoked, or until its process
//! exits or freezes. The wait for a partition's first consumer starts when the partition exists and a group wants it.

use crate::base::{HostId, OrdMap, OrdSet, SimDuration, SimTime, TopicPartition};
use crate::machine::Fact;

/// The consumers of each partition, and the gaps between them.
#[derive(Clone, Debug, Default)]
pub(super) struct Readers {
    /// The partitions that each consumer reads, or will continue to read when it resumes.
    reading: OrdMap<HostId, OrdSet<TopicPartition>>,
    /// The consumers that are frozen.
    still: OrdSet<HostId>,
    partitions: OrdMap<TopicPartition, ConsumerCoverage>,
    /// When each partition that has never had a consumer started to wait for one.
    awaited: OrdMap<TopicPartition, SimTime>,
    /// The gaps that have ended since `counted_from`.
    ended: Unowned,
    counted_from: SimTime,
}

/// How long partitions have gone without a consumer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Unowned {
    /// The number of gaps that are still open.
    pub(crate) partitions: u64,
    pub(crate) longest: SimDuration,
    /// The sum over all partitions.
    pub(crate) total: SimDuration,
}

impl Unowned {
    fn add(&mut self, gap: SimDuration) {
        (self.longest, self.total) = (self.longest.max(gap), self.total + gap);
    }
}

/// The state of a partition that has had a consumer.
#[derive(Clone, Copy, Debug, Default)]
struct ConsumerCoverage {
    readers: u32,
    /// When its last consumer left.
    since: SimTime,
    longest: SimDuration,
}

impl Readers {
    /// Processes a fact from `host`.
    pub(super) fn observe(&mut self, host: HostId, fact: &Fact, now: SimTime) {
        match fact {
            Fact::OffsetReset { partition, .. } if self.reads(host).insert(partition.clone()) => {
                self.comes(partition, now);
            }
            Fact::PartitionsRevoked { partitions, .. } | Fact::PartitionsLost { partitions, .. } => {
                let reading = self.reads(host);
                let gone: Vec<&TopicPartition> = partitions.iter().filter(|tp| reading.remove(*tp).is_some()).collect();
                if !self.still.contains(&host) {
                    gone.into_iter().for_each(|tp| self.goes(tp, now));
                }
            }
            _ => {}
        }
    }

    /// Records that a group subscribes to a partition.
    pub(super) fn subscribed(&mut self, tp: &TopicPartition, now: SimTime) {
        if !self.partitions.contains_key(tp) {
            self.awaited.entry(tp.clone()).or_insert(now);
        }
    }

    /// Records that a consumer stopped consuming.
    pub(super) fn ended(&mut self, host: HostId, now: SimTime) {
        self.paused(host, now);
        self.still.remove(&host);
        self.reading.remove(&host);
    }

    /// Records that a consumer froze.
    pub(super) fn paused(&mut self, host: HostId, now: SimTime) {
        let Some(reading) = self.reading.get(&host).cloned() else { return };
        if self.still.insert(host) {
            reading.iter().for_each(|tp| self.goes(tp, now));
        }
    }

    /// Records that a consumer resumed.
    pub(super) fn resumed(&mut self, host: HostId, now: SimTime) {
        if self.still.remove(&host).is_some() {
            let reading = self.reading.get(&host).cloned().unwrap_or_default();
            reading.iter().for_each(|tp| self.comes(tp, now));
        }
    }

    /// Drops the state of a deleted partition.
    pub(super) fn forget(&mut self, tp: &TopicPartition) {
        self.partitions.remove(tp);
        self.awaited.remove(tp);
        for host in self.reading.keys().copied().collect::<Vec<_>>() {
            self.reads(host).remove(tp);
        }
    }

    /// Returns the longest time without a consumer so far, or `None` if the partition never had one.
    pub(super) fn unread(&self, tp: &TopicPartition, now: SimTime) -> Option<SimDuration> {
        let ConsumerCoverage { readers, since, longest } = *self.partitions.get(tp)?;
        Some(if readers == 0 { longest.max(now.since(since)) } else { longest })
    }

    pub(super) fn unowned(&self, now: SimTime) -> Unowned {
        let mut all = self.ended;
        let abandoned = self.partitions.values().filter(|it| it.readers == 0).map(|it| it.since);
        for since in abandoned.chain(self.awaited.values().copied()) {
            all.partitions += 1;
            all.add(now.since(since.max(self.counted_from)));
        }
        all
    }

    pub(super) fn reset_unowned(&mut self, now: SimTime) {
        (self.ended, self.counted_from) = (Unowned::default(), now);
    }

    fn reads(&mut self, host: HostId) -> &mut OrdSet<TopicPartition> {
        self.reading.entry(host).or_default()
    }

    fn comes(&mut self, tp: &TopicPartition, now: SimTime) {
        if let Some(since) = self.awaited.remove(tp) {
            self.ended.add(now.since(since.max(self.counted_from)));
        }
        let known = self
            .partitions
            .entry(tp.clone())
            .or_insert_with(|| ConsumerCoverage { since: now, ..ConsumerCoverage::default() });
        if known.readers == 0 {
            known.longest = known.longest.max(now.since(known.since));
            self.ended.add(now.since(known.since.max(self.counted_from)));
        }
        known.readers += 1;
    }

    fn goes(&mut self, tp: &TopicPartition, now: SimTime) {
        if let Some(known) = self.partitions.get_mut(tp) {
            known.readers = known.readers.saturating_sub(1);
            known.since = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_longest_time_without_a_consumer() {
        let (tp, [a, b]) = (TopicPartition::new("t", 0), [HostId(1), HostId(2)]);
        let at = |seconds: u64| SimTime(seconds * 1_000_000);
        let reads = || Fact::OffsetReset { partition: tp.clone(), offset: 0, from: Default::default() };
        let gives_up =
            || Fact::PartitionsRevoked { group: "g".into(), member: "m".into(), partitions: vec![tp.clone()] };
        let mut readers = Readers::default();
        let unread = |readers: &Readers, now| readers.unread(&tp, at(now)).map(|span| span.0 / 1_000_000);
        assert_eq!(unread(&readers, 9), None);
        readers.observe(a, &reads(), at(10));
        assert_eq!(unread(&readers, 20), Some(0));
        readers.observe(a, &gives_up(), at(20));
        assert_eq!(unread(&readers, 23), Some(3));
        readers.observe(b, &reads(), at(24));
        readers.observe(b, &reads(), at(25));
        assert_eq!(unread(&readers, 90), Some(4));
        readers.paused(b, at(100));
        assert_eq!(unread(&readers, 102), Some(4));
        readers.observe(a, &reads(), at(110));
        readers.resumed(b, at(120));
        readers.ended(a, at(130));
        readers.ended(a, at(131));
        assert_eq!(unread(&readers, 200), Some(10));
        readers.paused(b, at(200));
        readers.ended(b, at(220));
        assert_eq!(unread(&readers, 250), Some(50));
        readers.forget(&tp);
        assert_eq!(unread(&readers, 250), None);
    }
}

//! Reads a group's lag over time, including the time that the page didn't play.

use crate::base::{SimTime, TopicPartition, Vector};
use crate::machine::Fact;
use crate::sim::{TraceEvent, TraceKind, World};
use std::sync::Arc;
use terrarium_model::metrics::LagHistory;

/// The shortest time between two samples, in microseconds. It doubles whenever there are too many.
const FIRST_INTERVAL_MICROS: u64 = 100_000;

const MAX_SAMPLES: usize = 256;

/// The most partitions in a sample, across all groups. The others only have the session's snapshots.
const MAX_SAMPLED_PARTITIONS: usize = 200;

/// A group, a partition, its high watermark, and the committed offset.
type Offsets = (Arc<str>, TopicPartition, i64, i64);

/// Samples every group's offsets soon after they change, because a quiet session's snapshots are far apart. Cheap to
/// clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct LagLog {
    samples: Vector<(SimTime, Arc<[Offsets]>)>,
    /// How many times the interval has doubled.
    doublings: u32,
    /// Whether an offset may have changed since the last sample.
    is_stale: bool,
}

impl LagLog {
    /// Returns a group's offsets in these partitions, from snapshots and from the samples before `now`.
    pub(crate) fn history<'a>(
        &self,
        snapshots: impl Iterator<Item = &'a World>,
        now: SimTime,
        group: &str,
        partitions: &[TopicPartition],
    ) -> LagHistory {
        let mut history = LagHistory { group: group.into(), points: Vec::new() };
        let mut add = |at: SimTime, offsets: &[Offsets]| {
            let wanted = offsets.iter().filter(|(name, tp, ..)| &**name == group && partitions.contains(tp));
            history.points.extend(wanted.map(|(_, tp, end, committed)| (tp.clone(), at, *end, *committed)));
        };
        for world in snapshots {
            let mut committed = world.group(group).map_or(Vec::new(), |info| info.committed);
            committed.retain(|(tp, _)| partitions.contains(tp));
            add(world.now(), &offsets_of(world, group, &committed));
        }
        for (at, offsets) in self.samples.iter().filter(|(at, _)| *at < now) {
            add(*at, offsets);
        }
        history
    }

    pub(crate) fn on_event(&mut self, event: &TraceEvent) {
        self.is_stale |= matches!(
            event.kind,
            TraceKind::Fact(
                Fact::HighWatermark { .. }
                    | Fact::OffsetsCommitted { .. }
                    | Fact::TransactionOffsetsEnded { .. }
                    | Fact::SharePartition { .. }
            )
        );
    }

    /// Takes a sample if one is due. The log must have received all of the world's events.
    pub(crate) fn sample(&mut self, world: &World) {
        if !self.is_stale {
            return;
        }
        match self.samples.back().map(|(at, _)| world.now().since(*at).0) {
            // The last sample was taken partway through this instant.
            Some(0) => self.samples.truncate(self.samples.len() - 1),
            Some(elapsed) if elapsed < self.interval() => return,
            _ => {}
        }
        self.is_stale = false;
        let groups = world.groups();
        let offsets = groups.iter().flat_map(|info| offsets_of(world, &info.id, &info.committed));
        self.samples.push_back((world.now(), offsets.take(MAX_SAMPLED_PARTITIONS).collect()));
        while self.samples.len() > MAX_SAMPLES {
            self.thin_out();
        }
    }

    fn interval(&self) -> u64 {
        FIRST_INTERVAL_MICROS << self.doublings
    }

    /// Doubles the interval, and keeps the last sample in each one, which is still true in a quiet period after it.
    fn thin_out(&mut self) {
        self.doublings += 1;
        let interval = self.interval();
        let mut samples: Vec<_> = self.samples.iter().cloned().collect();
        samples.reverse();
        samples.dedup_by_key(|(at, _)| at.0 / interval);
        self.samples = samples.into_iter().rev().collect();
    }
}

/// Returns a group's offsets in the partitions that have a leader.
fn offsets_of(world: &World, group: &str, committed: &[(TopicPartition, i64)]) -> Vec<Offsets> {
    let name: Arc<str> = group.into();
    let end_of = |tp: &TopicPartition| Some(world.replica(world.acting_leader(tp)?, tp)?.high_watermark());
    let shares = world.share_progress(group);
    let shared = shares.iter().filter_map(|&(tp, progress)| {
        let end = end_of(tp)?;
        Some((name.clone(), tp.clone(), end, end - world.share_lag(tp, progress)? as i64))
    });
    let unshared = committed.iter().filter(|(tp, _)| shares.iter().all(|(other, _)| *other != tp));
    shared.chain(unshared.filter_map(|(tp, offset)| Some((name.clone(), tp.clone(), end_of(tp)?, *offset)))).collect()
}

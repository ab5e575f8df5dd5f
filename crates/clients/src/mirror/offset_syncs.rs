//! Offset syncs: when they're written, and how they're used to translate offsets.
//!
//! A mirrored record gets whatever offset the target's log has reached. That only equals its source offset if both logs
//! started at 0 and have no gaps or duplicates. MirrorMaker can't know that, so it periodically records a pair of
//! offsets, and never extrapolates more than one record past a pair.

use crate::base::{SortedMap, TopicPartition};
use crate::wire::mirror_records::OffsetSync;

/// The number of syncs kept in memory per partition.
const SYNCS_PER_PARTITION: usize = 64;

/// Decides which offset pairs are written as syncs (`OffsetSyncWriter`).
#[derive(Clone, Debug, Default)]
pub struct OffsetSyncWriter {
    partitions: SortedMap<TopicPartition, PartitionState>,
}

#[derive(Clone, Copy, Debug)]
struct PartitionState {
    /// The source and target offsets of the last copied record.
    last: (i64, i64),
    /// The target offset in the last sync that was written immediately.
    synced: i64,
    /// Whether `last` is waiting for the next flush.
    is_delayed: bool,
}

impl OffsetSyncWriter {
    /// Records a mirrored record's offsets. Returns an offset sync if one is due before the next flush.
    pub fn copied(
        &mut self,
        tp: &TopicPartition,
        (upstream, downstream): (i64, i64),
        lag_max: i64,
    ) -> Option<OffsetSync> {
        let can_delay = |state: &PartitionState| {
            upstream == state.last.0 + 1 && downstream >= state.last.1 && downstream - (state.synced + 1) < lag_max
        };
        let last = (upstream, downstream);
        if let Some(state) = self.partitions.get_mut(tp).filter(|state| can_delay(state)) {
            state.last = last;
            state.is_delayed = true;
            return None;
        }
        self.partitions.insert(tp.clone(), PartitionState { last, synced: downstream, is_delayed: false });
        Some(OffsetSync { partition: tp.clone(), upstream, downstream })
    }

    /// Returns a sync for each partition that has advanced since its last one. Called when the task flushes its
    /// offsets.
    pub fn flush(&mut self) -> Vec<OffsetSync> {
        let delayed = |(tp, state): (&TopicPartition, &mut PartitionState)| {
            let (upstream, downstream) = state.last;
            std::mem::take(&mut state.is_delayed).then(|| OffsetSync { partition: tp.clone(), upstream, downstream })
        };
        self.partitions.iter_mut().filter_map(delayed).collect()
    }
}

/// Stores syncs and uses them to translate offsets (`OffsetSyncStore`).
#[derive(Clone, Debug, Default)]
pub struct OffsetSyncStore {
    /// `(upstream, downstream)` pairs, oldest first.
    partitions: SortedMap<TopicPartition, Vec<(i64, i64)>>,
}

impl OffsetSyncStore {
    pub fn add(&mut self, sync: OffsetSync) {
        let pairs = self.partitions.entry(sync.partition).or_default();
        // Mirroring has rewound, for example after a crash, so the older pairs are no longer valid.
        if pairs.last().is_some_and(|(upstream, _)| *upstream > sync.upstream) {
            pairs.clear();
        }
        pairs.push((sync.upstream, sync.downstream));
        if pairs.len() > SYNCS_PER_PARTITION {
            // Drop the pair that leaves the smallest gap relative to its age, so that old pairs are sparse and recent
            // ones dense.
            let age = |at: usize| sync.upstream as f64 - pairs[at].0 as f64 + 1.0;
            let loss = |at: &usize| age(at - 1) / age(at + 1);
            let least_useful = (1..SYNCS_PER_PARTITION).min_by(|a, b| loss(a).total_cmp(&loss(b)));
            pairs.remove(least_useful.expect("the range isn't empty"));
        }
    }

    /// Translates a committed source offset to the target. Returns `None` if the offset is older than every sync.
    pub fn translate(&self, tp: &TopicPartition, offset: i64) -> Option<i64> {
        let (upstream, downstream) = self.partitions.get(tp)?.iter().rfind(|(upstream, _)| *upstream <= offset)?;
        Some(downstream.saturating_add(i64::from(offset > *upstream)))
    }
}

//! Offset syncs: when one is written, and how an offset is translated with them.
//!
//! A record's offset on the target is whatever the target's log had reached. It equals the source's only if both logs
//! began at 0 and neither has a gap or a duplicate. MirrorMaker cannot know that, so it writes down a pair of offsets now
//! and then, and never counts further than one record from a pair.

use crate::base::{SortedMap, TopicPartition};
use crate::wire::mirror_records::OffsetSync;

/// How many syncs of a partition are kept in memory.
const KEPT: usize = 64;

/// Decides which pairs of offsets are written (`OffsetSyncWriter`).
#[derive(Clone, Debug, Default)]
pub struct OffsetSyncWriter {
    partitions: SortedMap<TopicPartition, Progress>,
}

#[derive(Clone, Copy, Debug)]
struct Progress {
    /// The last record that was copied: its offsets on the source and on the target.
    last: (i64, i64),
    /// The target's offset in the last sync that could not wait.
    synced: i64,
    /// The last record's pair waits for the next flush.
    is_delayed: bool,
}

impl OffsetSyncWriter {
    /// A record was copied. Returns its sync if that cannot wait for the next flush.
    pub fn copied(
        &mut self,
        tp: &TopicPartition,
        (upstream, downstream): (i64, i64),
        lag_max: i64,
    ) -> Option<OffsetSync> {
        let follows = |known: &Progress| {
            upstream == known.last.0 + 1 && downstream >= known.last.1 && downstream - (known.synced + 1) < lag_max
        };
        let last = (upstream, downstream);
        if let Some(known) = self.partitions.get_mut(tp).filter(|known| follows(known)) {
            (known.last, known.is_delayed) = (last, true);
            return None;
        }
        self.partitions.insert(tp.clone(), Progress { last, synced: downstream, is_delayed: false });
        Some(OffsetSync { partition: tp.clone(), upstream, downstream })
    }

    /// The task flushes its offsets. Returns a sync for each partition that has moved since its last.
    pub fn flush(&mut self) -> Vec<OffsetSync> {
        let delayed = |(tp, known): (&TopicPartition, &mut Progress)| {
            let (upstream, downstream) = known.last;
            std::mem::take(&mut known.is_delayed).then(|| OffsetSync { partition: tp.clone(), upstream, downstream })
        };
        self.partitions.iter_mut().filter_map(delayed).collect()
    }
}

/// The syncs that were read, for translating offsets (`OffsetSyncStore`).
#[derive(Clone, Debug, Default)]
pub struct OffsetSyncStore {
    /// Pairs of upstream and downstream offsets, the oldest first.
    partitions: SortedMap<TopicPartition, Vec<(i64, i64)>>,
}

impl OffsetSyncStore {
    /// Takes in a sync.
    pub fn add(&mut self, sync: OffsetSync) {
        let pairs = self.partitions.entry(sync.partition).or_default();
        // The copy has gone back, as after a crash: older pairs no longer hold.
        if pairs.last().is_some_and(|(upstream, _)| *upstream > sync.upstream) {
            pairs.clear();
        }
        pairs.push((sync.upstream, sync.downstream));
        if pairs.len() > KEPT {
            // Drop the pair that leaves the smallest gap for its age, so that old pairs are few and new ones dense.
            let age = |at: usize| sync.upstream as f64 - pairs[at].0 as f64 + 1.0;
            let loss = |at: &usize| age(at - 1) / age(at + 1);
            let least = (1..KEPT).min_by(|a, b| loss(a).total_cmp(&loss(b)));
            pairs.remove(least.expect("there are many"));
        }
    }

    /// Where a group goes on on the target that has committed this offset on the source. None if no sync is that old.
    pub fn translate(&self, tp: &TopicPartition, offset: i64) -> Option<i64> {
        let (upstream, downstream) = self.partitions.get(tp)?.iter().rfind(|(upstream, _)| *upstream <= offset)?;
        Some(downstream.saturating_add(i64::from(offset > *upstream)))
    }
}

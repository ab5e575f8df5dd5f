//! Tracks when records were acknowledged in each partition.

use crate::base::{EventId, SimDuration, SimTime, SortedMap, TopicPartition};
use serde::{Deserialize, Serialize};

/// An acknowledged write to a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Write {
    /// The event, or the first one if several were merged.
    pub id: EventId,
    pub at: SimTime,
    /// The producer's host.
    pub producer: u32,
    pub records: u32,
}

/// Acknowledgments this close together are merged.
const MERGE_WINDOW: SimDuration = SimDuration::from_millis(100);

/// The maximum number of writes kept per partition. The oldest are dropped.
const MAX_WRITES: usize = 6_000;

/// The number of recent writes used to estimate the usual interval.
const RECENT_WRITES: usize = 6;

/// All writes in a history, except for writes to internal topics and writes that no producer gets an acknowledgment
/// for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Writes(SortedMap<TopicPartition, Vec<Write>>);

impl Writes {
    pub fn add(&mut self, partition: TopicPartition, write: Write) {
        let writes = self.0.entry(partition).or_default();
        let is_close = |last: &&mut Write| last.producer == write.producer && write.at.since(last.at) < MERGE_WINDOW;
        if let Some(last) = writes.last_mut().filter(is_close) {
            last.records += write.records;
            return;
        }
        if writes.len() == MAX_WRITES {
            writes.drain(..MAX_WRITES / 4);
        }
        writes.push(write);
    }

    /// Returns a partition's writes in order.
    pub fn of(&self, partition: &TopicPartition) -> &[Write] {
        self.0.get(partition).map_or(&[], Vec::as_slice)
    }

    /// Returns each partition that was written to, with its writes.
    pub fn iter(&self) -> impl Iterator<Item = (&TopicPartition, &[Write])> {
        self.0.iter().map(|(partition, writes)| (partition, writes.as_slice()))
    }

    /// Removes and returns the writes from the event `from` onward.
    pub fn cut(&mut self, from: EventId) -> Vec<(TopicPartition, Write)> {
        let mut removed = Vec::new();
        for (partition, writes) in self.0.iter_mut() {
            let at = writes.partition_point(|write| write.id < from);
            removed.extend(writes.split_off(at).into_iter().map(|write| (partition.clone(), write)));
        }
        self.0.retain(|_, writes| !writes.is_empty());
        removed
    }

    /// Returns the time of the last write before `before`, and the longest recent gap between writes. Returns `None` if
    /// there are fewer than two.
    pub fn rhythm(&self, partition: &TopicPartition, before: SimTime) -> Option<(SimTime, SimDuration)> {
        let writes = self.of(partition);
        let end = writes.partition_point(|write| write.at < before);
        let recent = &writes[end.saturating_sub(RECENT_WRITES)..end];
        let longest = recent.windows(2).map(|pair| pair[1].at.since(pair[0].at)).max()?;
        Some((recent.last()?.at, longest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(id: u64, ms: u64) -> Write {
        Write { id: EventId(id), at: SimTime(ms * 1_000), producer: 3, records: 1 }
    }

    #[test]
    fn merges_nearby_writes_and_returns_what_is_cut() {
        let tp = TopicPartition::new("orders", 0);
        let mut writes = Writes::default();
        for (id, ms) in [(1, 0), (2, 60), (3, 500), (4, 1_300), (5, 9_000)] {
            writes.add(tp.clone(), write(id, ms));
        }
        assert_eq!(
            writes.of(&tp).iter().map(|w| (w.id.0, w.records)).collect::<Vec<_>>(),
            [(1, 2), (3, 1), (4, 1), (5, 1)]
        );
        assert_eq!(writes.rhythm(&tp, SimTime(9_000_000)), Some((SimTime(1_300_000), SimDuration::from_millis(800))));
        assert_eq!(writes.rhythm(&tp, SimTime(400_000)), None);
        let expected = writes.clone();
        let later = writes.cut(EventId(4));
        assert_eq!((writes.of(&tp).len(), later.len()), (2, 2));
        for (tp, write) in later {
            writes.add(tp, write);
        }
        assert_eq!(writes, expected);
    }
}

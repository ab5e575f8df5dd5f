//! The sequence numbers of a producer's batches, by partition (`TxnPartitionMap`, `TxnPartitionEntry`).
//!
//! A batch gets its number when it is first sent and keeps it over every retry, so that the leader knows a copy for what
//! it is and takes batches only in their order.

use super::batch::{Batch, BatchId, Batches};
use crate::base::{OrdMap, SortedMap, TopicPartition};
use crate::wire::records::ProducerStamp;

/// No acknowledged sequence number, and no acknowledged offset.
const NONE: i32 = -1;

/// A producer's id and epoch.
pub(super) type Identity = (i64, i16);

/// What is known of one partition.
#[derive(Clone, Debug)]
struct Entry {
    identity: Identity,
    next_sequence: i32,
    last_acked_sequence: i32,
    last_acked_offset: i64,
    /// Batches that were sent and are neither acknowledged nor given up, in the order of (id, epoch, sequence).
    in_flight: SortedMap<(i64, i16, i32), BatchId>,
}

impl Default for Entry {
    fn default() -> Self {
        Self {
            identity: (-1, -1),
            next_sequence: 0,
            last_acked_sequence: NONE,
            last_acked_offset: i64::from(NONE),
            in_flight: SortedMap::new(),
        }
    }
}

fn key(stamp: ProducerStamp) -> (i64, i16, i32) {
    (stamp.producer_id, stamp.epoch, stamp.base_sequence)
}

impl Entry {
    /// Gives what is in flight other numbers; none: it keeps the one that it has.
    fn renumber(&mut self, batches: &mut Batches, mut stamp: impl FnMut(&Batch) -> Option<ProducerStamp>) {
        for id in std::mem::take(&mut self.in_flight).into_values() {
            let batch = batches.get_mut(id);
            if let Some(stamp) = stamp(batch) {
                batch.reset_stamp(stamp);
            }
            self.in_flight.insert(key(batch.stamp()), id);
        }
    }
}

/// The sequence numbers of all partitions.
#[derive(Clone, Debug, Default)]
pub(super) struct Sequences {
    partitions: OrdMap<TopicPartition, Entry>,
}

impl Sequences {
    fn entry(&mut self, partition: &TopicPartition) -> &mut Entry {
        self.partitions.entry(partition.clone()).or_default()
    }

    /// The lowest number in flight to a partition.
    pub(super) fn first_in_flight(&self, partition: &TopicPartition) -> Option<i32> {
        self.partitions.get(partition)?.in_flight.keys().next().map(|(_, _, sequence)| *sequence)
    }

    /// Whether a partition's numbers are those of another id or epoch.
    pub(super) fn is_stale(&self, partition: &TopicPartition, identity: Identity) -> bool {
        self.partitions.get(partition).is_none_or(|entry| entry.identity != identity)
    }

    /// Whether a number follows the last that was acknowledged.
    pub(super) fn is_next(&self, partition: &TopicPartition, sequence: i32) -> bool {
        let last = self.partitions.get(partition).map_or(NONE, |entry| entry.last_acked_sequence);
        sequence.wrapping_sub(last) == 1
    }

    /// Whether every number that was given out is acknowledged.
    pub(super) fn are_all_acknowledged(&mut self, partition: &TopicPartition) -> bool {
        let next = self.entry(partition).next_sequence;
        self.is_next(partition, next)
    }

    /// The offset of the last record that was acknowledged; -1 before the first.
    pub(super) fn last_acked_offset(&self, partition: &TopicPartition) -> i64 {
        self.partitions.get(partition).map_or(i64::from(NONE), |entry| entry.last_acked_offset)
    }

    /// Numbers what is in flight to a partition from 0, under this id and epoch.
    pub(super) fn start_at_beginning(
        &mut self,
        partition: &TopicPartition,
        (producer_id, epoch): Identity,
        batches: &mut Batches,
    ) {
        let entry = self.entry(partition);
        let mut sequence = 0;
        entry.renumber(batches, |batch| {
            let base_sequence = sequence;
            sequence += batch.record_count() as i32;
            Some(ProducerStamp { producer_id, epoch, base_sequence })
        });
        entry.identity = (producer_id, epoch);
        entry.next_sequence = sequence;
        entry.last_acked_sequence = NONE;
    }

    /// Gives a batch that is sent for the first time its place.
    pub(super) fn number(
        &mut self,
        partition: &TopicPartition,
        identity: Identity,
        id: BatchId,
        batches: &mut Batches,
    ) {
        let entry = self.entry(partition);
        if entry.identity != identity && entry.in_flight.is_empty() {
            self.start_at_beginning(partition, identity, batches);
        }
        let entry = self.entry(partition);
        let batch = batches.get_mut(id);
        let (producer_id, epoch) = identity;
        let stamp = ProducerStamp { producer_id, epoch, base_sequence: entry.next_sequence };
        batch.set_stamp(stamp);
        entry.next_sequence = sequence_after(entry.next_sequence, batch.record_count() as i32);
        entry.in_flight.insert(key(stamp), id);
    }

    /// Follows a batch that has its number: a part of one that was split.
    pub(super) fn track(&mut self, partition: &TopicPartition, stamp: ProducerStamp, id: BatchId) {
        self.entry(partition).in_flight.insert(key(stamp), id);
    }

    pub(super) fn untrack(&mut self, partition: &TopicPartition, stamp: ProducerStamp) {
        self.entry(partition).in_flight.remove(&key(stamp));
    }

    /// A batch was acknowledged; without an offset when the leader no longer knew it.
    pub(super) fn acknowledged(
        &mut self,
        partition: &TopicPartition,
        stamp: ProducerStamp,
        records: u32,
        base_offset: Option<i64>,
    ) {
        let entry = self.entry(partition);
        let last_sequence = stamp.base_sequence.wrapping_add(records as i32 - 1);
        entry.last_acked_sequence = entry.last_acked_sequence.max(last_sequence);
        let last_offset = base_offset.map_or(i64::from(NONE), |base| base + i64::from(records) - 1);
        entry.last_acked_offset = entry.last_acked_offset.max(last_offset);
        entry.in_flight.remove(&key(stamp));
    }

    /// No leader has taken a batch: those behind it move up (`adjustSequencesDueToFailedBatch`).
    pub(super) fn close_gap(
        &mut self,
        partition: &TopicPartition,
        failed: ProducerStamp,
        records: u32,
        batches: &mut Batches,
    ) {
        if !self.partitions.contains_key(partition) {
            return;
        }
        let entry = self.entry(partition);
        entry.next_sequence = entry.next_sequence.saturating_sub(records as i32).max(0);
        entry.renumber(batches, |batch| {
            let stamp = batch.stamp();
            let moves = stamp.base_sequence >= failed.base_sequence;
            moves.then(|| ProducerStamp { base_sequence: stamp.base_sequence - records as i32, ..stamp })
        });
    }

    /// Forgets a partition: the leader knows nothing of the producer either.
    pub(super) fn forget(&mut self, partition: &TopicPartition) {
        self.partitions.remove(partition);
    }

    /// Begins everywhere at 0.
    pub(super) fn reset(&mut self) {
        self.partitions = OrdMap::new();
    }
}

/// The sequence number `step` after another; after the last comes 0.
fn sequence_after(sequence: i32, step: i32) -> i32 {
    if sequence > i32::MAX - step { step - (i32::MAX - sequence) - 1 } else { sequence + step }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequences_go_round() {
        assert_eq!(sequence_after(i32::MAX, 1), 0);
        assert_eq!(sequence_after(i32::MAX - 1, 4), 2);
    }
}

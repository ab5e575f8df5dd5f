//! Tracks a producer's sequence numbers by partition (`TxnPartitionMap`, `TxnPartitionEntry`).
//!
//! An idempotent producer numbers the records that it sends to each partition, starting at 0 (KIP-98). Each batch
//! carries the producer ID, the producer epoch, and its first record's sequence number. The leader appends a batch only
//! if it's next in the sequence. It acknowledges a duplicate of one of the last five batches without appending it
//! again, and rejects a gap with `OUT_OF_ORDER_SEQUENCE_NUMBER`.
//!
//! So a batch gets its sequence number when it's first sent, and keeps it across retries. A renumbered batch looks new
//! to the leader, so `transaction_manager` only renumbers when the old sequence can't continue:
//!
//! - `start_at_beginning` restarts at 0, after an epoch bump or when the leader has lost the producer's state
//!   (KIP-360).
//! - `close_gap` reuses the numbers of a transactional batch that no leader appended.

use super::batch::{Batch, BatchId, Batches};
use crate::base::{OrdMap, SortedMap, TopicPartition};
use crate::wire::records::ProducerStamp;

/// The last acknowledged sequence number or offset before anything is acknowledged.
const NONE: i32 = -1;

pub(super) type ProducerIdAndEpoch = (i64, i16);

/// One partition's sequence state.
#[derive(Clone, Debug)]
struct PartitionEntry {
    identity: ProducerIdAndEpoch,
    next_sequence: i32,
    last_acked_sequence: i32,
    last_acked_offset: i64,
    /// Sent batches that haven't been acknowledged or failed, ordered by producer ID, epoch, and sequence.
    in_flight: SortedMap<InFlightKey, BatchId>,
}

impl Default for PartitionEntry {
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

/// The sort key of an in-flight batch. The order of the fields is the sort order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct InFlightKey {
    producer_id: i64,
    epoch: i16,
    base_sequence: i32,
}

fn key(stamp: ProducerStamp) -> InFlightKey {
    InFlightKey { producer_id: stamp.producer_id, epoch: stamp.epoch, base_sequence: stamp.base_sequence }
}

impl PartitionEntry {
    /// Renumbers the in-flight batches. A batch keeps its number if `stamp` returns `None`.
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

#[derive(Clone, Debug, Default)]
pub(super) struct Sequences {
    partitions: OrdMap<TopicPartition, PartitionEntry>,
}

impl Sequences {
    fn entry(&mut self, partition: &TopicPartition) -> &mut PartitionEntry {
        self.partitions.entry(partition.clone()).or_default()
    }

    /// Returns a partition's lowest in-flight sequence number.
    pub(super) fn first_in_flight(&self, partition: &TopicPartition) -> Option<i32> {
        self.partitions.get(partition)?.in_flight.keys().next().map(|key| key.base_sequence)
    }

    /// Returns whether a partition's sequence numbers belong to a different producer ID or epoch.
    pub(super) fn is_stale(&self, partition: &TopicPartition, identity: ProducerIdAndEpoch) -> bool {
        self.partitions.get(partition).is_none_or(|entry| entry.identity != identity)
    }

    /// Returns whether `sequence` immediately follows the last acknowledged one.
    pub(super) fn is_next(&self, partition: &TopicPartition, sequence: i32) -> bool {
        let last = self.partitions.get(partition).map_or(NONE, |entry| entry.last_acked_sequence);
        sequence.wrapping_sub(last) == 1
    }

    /// Returns whether every assigned sequence number has been acknowledged.
    pub(super) fn are_all_acknowledged(&mut self, partition: &TopicPartition) -> bool {
        let next = self.entry(partition).next_sequence;
        self.is_next(partition, next)
    }

    /// Returns the offset of the last acknowledged record, or -1 if there is none.
    pub(super) fn last_acked_offset(&self, partition: &TopicPartition) -> i64 {
        self.partitions.get(partition).map_or(i64::from(NONE), |entry| entry.last_acked_offset)
    }

    /// Renumbers a partition's in-flight batches from 0, with this producer ID and epoch.
    pub(super) fn start_at_beginning(
        &mut self,
        partition: &TopicPartition,
        (producer_id, epoch): ProducerIdAndEpoch,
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

    /// Assigns a sequence number to a batch that is being sent for the first time.
    pub(super) fn assign_sequence(
        &mut self,
        partition: &TopicPartition,
        identity: ProducerIdAndEpoch,
        id: BatchId,
        batches: &mut Batches,
    ) {
        // A new epoch must start at 0. The partition switches to it once the old epoch's batches have completed.
        let entry = self.entry(partition);
        if entry.identity != identity && entry.in_flight.is_empty() {
            self.start_at_beginning(partition, identity, batches);
        }

        let entry = self.entry(partition);
        let batch = batches.get_mut(id);
        let (producer_id, epoch) = identity;
        let stamp = ProducerStamp { producer_id, epoch, base_sequence: entry.next_sequence };
        batch.set_stamp(stamp);

        // Sequence numbers count records, not batches.
        entry.next_sequence = increment_sequence(entry.next_sequence, batch.record_count() as i32);
        entry.in_flight.insert(key(stamp), id);
    }

    /// Tracks a batch that already has a sequence number because it came from a split.
    pub(super) fn track(&mut self, partition: &TopicPartition, stamp: ProducerStamp, id: BatchId) {
        self.entry(partition).in_flight.insert(key(stamp), id);
    }

    pub(super) fn untrack(&mut self, partition: &TopicPartition, stamp: ProducerStamp) {
        self.entry(partition).in_flight.remove(&key(stamp));
    }

    /// Records an acknowledgment. `base_offset` is `None` if the leader no longer knew it.
    pub(super) fn record_acknowledgment(
        &mut self,
        partition: &TopicPartition,
        stamp: ProducerStamp,
        records: u32,
        base_offset: Option<i64>,
    ) {
        let entry = self.entry(partition);
        let last_sequence = stamp.base_sequence.wrapping_add(records as i32 - 1);
        entry.last_acked_sequence = entry.last_acked_sequence.max(last_sequence);

        // If the leader forgets this producer, this offset shows whether that's because its records were deleted.
        let last_offset = base_offset.map_or(i64::from(NONE), |base| base + i64::from(records) - 1);
        entry.last_acked_offset = entry.last_acked_offset.max(last_offset);

        entry.in_flight.remove(&key(stamp));
    }

    /// Shifts later sequence numbers down to fill the gap left by a batch that no leader appended
    /// (`adjustSequencesDueToFailedBatch`).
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
            let is_later = stamp.base_sequence >= failed.base_sequence;
            is_later.then(|| ProducerStamp { base_sequence: stamp.base_sequence - records as i32, ..stamp })
        });
    }

    /// Forgets a partition whose leader has forgotten this producer.
    pub(super) fn forget(&mut self, partition: &TopicPartition) {
        self.partitions.remove(partition);
    }

    /// Restarts every partition at 0.
    pub(super) fn reset(&mut self) {
        self.partitions = OrdMap::new();
    }
}

/// Adds `step` to a sequence number, wrapping around to 0.
fn increment_sequence(sequence: i32, step: i32) -> i32 {
    if sequence > i32::MAX - step { step - (i32::MAX - sequence) - 1 } else { sequence + step }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequence_numbers_wrap_around() {
        assert_eq!(increment_sequence(i32::MAX, 1), 0);
        assert_eq!(increment_sequence(i32::MAX - 1, 4), 2);
    }
}

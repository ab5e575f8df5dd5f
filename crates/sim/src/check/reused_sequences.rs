//! Finds records that a real producer lost by reusing a sequence number.
//!
//! The leader takes such a batch for a retry, so it acknowledges the batch without storing it. No log ever has those
//! records, so the checks of the logs can't notice that they're missing.

use super::acked_counts::AckedCounts;
use super::duplicate_writes::hash_fields;
use super::{Evidence, Guarantees, Loss};
use crate::base::{EventId, HostId, SimTime, TopicPartition};
use crate::wire::records::{self, BatchHeader};
use bytes::Bytes;

/// Identifies a batch by its partition, its acknowledged offset, and a hash of its keys and values.
pub(super) type DiscardedBatch = (TopicPartition, i64, u64);

/// Returns whether two batches are from the same producer and epoch, and start with the same sequence number.
pub(super) fn have_same_stamp(one: &BatchHeader, other: &BatchHeader) -> bool {
    let stamp = |header: &BatchHeader| (header.producer_id, header.producer_epoch, header.base_sequence);
    stamp(one) == stamp(other)
}

impl Guarantees {
    /// Returns the loss if a batch was acknowledged at an offset that has other records with the same sequence numbers.
    /// Only keys and values are compared, because a retry can have new timestamps and tracing headers.
    pub(crate) fn find_reused_sequence(
        &self,
        event: EventId,
        (tp, base_offset): (&TopicPartition, i64),
        sent: &Bytes,
        evidence: &dyn Evidence,
    ) -> Option<Loss> {
        let header = records::header(sent).ok().filter(|header| header.producer_id >= 0)?;
        let check = self.partitions.get(tp)?;
        let stored = check.last_leader_log(tp, evidence)?.batch_at(base_offset)?;
        let looks_like_retry =
            |old: BatchHeader| have_same_stamp(&old, &header) && old.record_count == header.record_count;
        if stored.crc == check.stored_crc(base_offset, header.crc)
            || !records::header(&stored.bytes).is_ok_and(looks_like_retry)
        {
            return None;
        }
        let pairs = records::decode(sent).ok()?.into_iter().zip(records::decode(&stored.bytes).ok()?);
        let lost = pairs.filter(|((_, new), (_, old))| new.key != old.key || new.value != old.value).count();
        (lost > 0).then(|| Loss {
            event,
            partition: tp.clone(),
            offsets: base_offset..base_offset + i64::from(header.record_count),
            records: lost as u64,
            causes: Vec::new(),
            single_replica: false,
            epochs: stored.leader_epoch..stored.leader_epoch,
        })
    }

    /// Counts the loss and returns `true`, unless the batch is a retry of one that was already counted.
    pub(crate) fn record_reused_sequence(&mut self, producer: HostId, loss: Loss, sent: &Bytes, now: SimTime) -> bool {
        let decoded = records::decode(sent).expect("the loss was found by decoding this batch");
        let fields = decoded.iter().flat_map(|(_, record)| [record.key.as_deref(), record.value.as_deref()]);
        let batch = (loss.partition.clone(), loss.offsets.start, hash_fields(fields));
        if self.violations.discarded_batches.contains(&batch) {
            return false;
        }
        self.violations.discarded_batches.insert(batch);
        self.violations.record_loss(&AckedCounts::One(producer, loss.records as u32), loss, now);
        true
    }
}

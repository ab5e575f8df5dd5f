//! Checks that a fenced producer can't write.
//!
//! A producer's epoch ends when a newer producer takes over its transactional ID, or when its transaction is ended for
//! it. A leader that has seen the newer epoch must reject its batches.

use super::violations::{Guarantee, Violations};
use crate::base::{OrdMap, TopicPartition};
use crate::wire::records::BatchHeader;

/// The latest epoch of each transactional producer in each partition, and the offset where it was seen.
#[derive(Clone, Debug, Default)]
pub(super) struct FencingCheck {
    partitions: OrdMap<TopicPartition, OrdMap<i64, (i16, i64)>>,
}

impl FencingCheck {
    /// Drops the state of a deleted partition.
    pub(super) fn remove_partition(&mut self, tp: &TopicPartition) {
        self.partitions.remove(tp);
    }

    /// Checks a batch that a leader appended at `offset`. Anything previously at or after that offset has been
    /// truncated, so the epochs seen there are forgotten.
    pub(super) fn check_append(
        &mut self,
        tp: &TopicPartition,
        offset: i64,
        batch: &BatchHeader,
        violations: &mut Violations,
    ) {
        if let Some(producers) = self.partitions.get_mut(tp) {
            let is_truncated = |(_, (_, seen_offset)): &(&i64, &(i16, i64))| *seen_offset >= offset;
            for id in producers.iter().filter(is_truncated).map(|(id, _)| *id).collect::<Vec<_>>() {
                producers.remove(&id);
            }
        }
        if !batch.is_transactional() {
            return;
        }
        let (id, epoch) = (batch.producer_id, batch.producer_epoch);
        let producers = self.partitions.entry(tp.clone()).or_default();
        match producers.get(&id) {
            Some((newest, fenced_offset)) if *newest > epoch => {
                let message = format!(
                    "producer {id} wrote to {tp} at offset {offset} with epoch {epoch}, but epoch {newest} \
                     had fenced it at offset {fenced_offset}"
                );
                violations.report(Guarantee::FencedSilent, message);
            }
            _ => {
                producers.insert(id, (epoch, offset));
            }
        }
    }
}

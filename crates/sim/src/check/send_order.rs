//! Checks that an idempotent producer's batches are stored in sequence order in each partition.
//!
//! All records for a key go to one partition, so this is also per-key ordering. Without idempotence, Kafka doesn't
//! guarantee ordering when more than one request is in flight, so nothing is checked.
//!
//! With `acks=1` or after an unclean election, a new leader may be missing acknowledged batches and reuse their
//! offsets. Only the batches that it has are compared, and late acknowledgments of the others are ignored.

use super::violations::{Guarantee, Violations};
use crate::base::{OrdMap, TopicPartition, Vector};
use crate::machine::Fact;

/// How many batches to remember per partition. Acknowledgments arrive soon after the append.
const MAX_BATCHES: usize = 64;

/// How many producers to remember per partition. An application may create a new one for every record.
const MAX_PRODUCERS: usize = 256;

/// The last acknowledged batch of each producer in each partition.
#[derive(Clone, Debug, Default)]
pub(super) struct SendOrderCheck {
    histories: OrdMap<TopicPartition, AppendHistory>,
    pub(super) is_disabled: bool,
}

#[derive(Clone, Debug, Default)]
struct AppendHistory {
    /// The latest leader epoch with an append.
    leader_epoch: i32,
    /// The base offset and checksum of each recent batch.
    appended: Vector<(i64, u32)>,
    /// For each producer ID, the epoch and sequence number of its latest batch, and that batch's offset.
    producers: OrdMap<i64, ((i16, i32), i64)>,
}

impl AppendHistory {
    /// Records an append by the current leader or a later one. Anything previously at or after `base_offset` has been
    /// truncated.
    fn append(&mut self, base_offset: i64, crc: u32) {
        while self.appended.back().is_some_and(|(offset, _)| *offset >= base_offset) {
            self.appended.pop_back();
        }
        self.appended.push_back((base_offset, crc));
        if self.appended.len() > MAX_BATCHES {
            self.appended.pop_front();
        }
        let is_truncated = |(_, (_, offset)): &(&i64, &((i16, i32), i64))| *offset >= base_offset;
        for id in self.producers.iter().filter(is_truncated).map(|(id, _)| *id).collect::<Vec<_>>() {
            self.producers.remove(&id);
        }
        if self.producers.len() > MAX_PRODUCERS
            && let Some((&oldest, _)) = self.producers.iter().min_by_key(|(_, (_, offset))| *offset)
        {
            self.producers.remove(&oldest);
        }
    }
}

impl SendOrderCheck {
    /// Drops the state of a deleted partition.
    pub(super) fn remove_partition(&mut self, tp: &TopicPartition) {
        self.histories.remove(tp);
    }

    /// Processes an append or an acknowledgment.
    pub(super) fn observe(&mut self, fact: &Fact, violations: &mut Violations) {
        match fact {
            _ if self.is_disabled => {}
            Fact::Appended { partition, base_offset, leader_epoch, crc, .. } => {
                let history = self.histories.entry(partition.clone()).or_default();
                if *leader_epoch >= history.leader_epoch {
                    history.leader_epoch = *leader_epoch;
                    history.append(*base_offset, *crc);
                }
            }
            Fact::Acknowledged { partition, base_offset, crc, sequence: (id, epoch, first), .. } if *id >= 0 => {
                let Some(history) = self.histories.get_mut(partition) else { return };
                if !history.appended.iter().rev().any(|batch| *batch == (*base_offset, *crc)) {
                    return;
                }
                let (sequence, offset) = ((*epoch, *first), *base_offset);
                match history.producers.get(id).copied() {
                    Some((last, last_offset)) if (sequence > last) != (offset > last_offset) && sequence != last => {
                        let (earlier, later) = (last.min(sequence).1, last.max(sequence).1);
                        let (first, second) =
                            if last < sequence { (last_offset, offset) } else { (offset, last_offset) };
                        let message = format!(
                            "producer {id} sent sequence {earlier} before {later} to {partition}, but they \
                             were stored at offsets {first} and {second}"
                        );
                        violations.report(Guarantee::OrderPerKey, message);
                    }
                    Some((last, _)) if last > sequence => {}
                    _ => {
                        history.producers.insert(*id, (sequence, offset));
                    }
                }
            }
            _ => {}
        }
    }
}

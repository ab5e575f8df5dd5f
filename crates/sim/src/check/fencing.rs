//! What a fenced producer writes: nothing. Its epoch is over as soon as a newer producer has its transactional id, or its
//! transaction was ended without it, and no leader that knows so takes a batch of it.

use super::verdicts::{Law, Verdicts};
use crate::base::{OrdMap, TopicPartition};
use crate::wire::records::BatchHeader;

/// The newest epoch of each transactional producer in each partition, and the offset at which it was seen.
#[derive(Clone, Debug, Default)]
pub(super) struct Fencing {
    partitions: OrdMap<TopicPartition, OrdMap<i64, (i16, i64)>>,
}

impl Fencing {
    /// A partition is gone.
    pub(super) fn forget(&mut self, tp: &TopicPartition) {
        self.partitions.remove(tp);
    }

    /// A leader wrote a batch at an offset. What lay from there on is gone, and with it what the leader before had known.
    pub(super) fn appended(&mut self, tp: &TopicPartition, offset: i64, batch: &BatchHeader, verdicts: &mut Verdicts) {
        if let Some(producers) = self.partitions.get_mut(tp) {
            let is_gone = |(_, (_, at)): &(&i64, &(i16, i64))| *at >= offset;
            for id in producers.iter().filter(is_gone).map(|(id, _)| *id).collect::<Vec<_>>() {
                producers.remove(&id);
            }
        }
        if !batch.is_transactional() {
            return;
        }
        let (id, epoch) = (batch.producer_id, batch.producer_epoch);
        let producers = self.partitions.entry(tp.clone()).or_default();
        match producers.get(&id) {
            Some((newest, at)) if *newest > epoch => {
                let what = format!(
                    "producer {id} wrote to {tp} @{offset} in epoch {epoch}, and epoch {newest} had fenced it @{at}"
                );
                verdicts.breach(Law::FencedSilent, what);
            }
            _ => drop(producers.insert(id, (epoch, offset))),
        }
    }
}

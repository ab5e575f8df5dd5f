//! Tracks what producers have sent: the first record keys, and the batches that a truncation may remove.
//!
//! A truncated record is gone from the simulation, so only these copies can show it after a seek.

use crate::base::{OrdMap, OrdSet, TopicPartition};
use crate::wire::messages::ProduceRequest;
use crate::wire::records;
use bytes::Bytes;
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_model::scene::{TAIL, is_system_topic, key_label};
use uuid::Uuid;

/// How many keys get their own token.
pub(super) const MAX_KEYS: usize = 42;

/// How many batches are searched for new keys.
const MAX_SEARCHED_BATCHES: u32 = 400;

/// The maximum number of batches in flight to a log. Beyond that, the oldest are dropped.
const MAX_IN_FLIGHT: usize = 64;

/// How many of a partition's leader epochs keep their batches.
const MAX_EPOCHS: usize = 3;

/// How many bytes each leader epoch keeps besides its newest batch.
const MAX_EPOCH_BYTES: usize = 8 * 1024;

/// A batch in a log. Its bytes are as the producer sent them, so their offsets start at 0.
#[derive(Clone, Debug)]
pub(super) struct RetainedBatch {
    pub(super) base_offset: i64,
    pub(super) last_offset: i64,
    pub(super) epoch: i32,
    pub(super) bytes: Bytes,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ProducedBatches {
    pub(super) keys: Vec<Arc<str>>,
    searched_batches: u32,
    system_topics: OrdSet<Uuid>,
    /// The batches that no leader has appended yet, with their checksums.
    in_flight: VecDeque<(u32, Bytes)>,
    /// Each partition's last batches, by leader epoch, oldest first.
    appended: OrdMap<TopicPartition, Arc<Vec<VecDeque<RetainedBatch>>>>,
}

impl ProducedBatches {
    /// Returns whether a new key would still be added to `keys`.
    pub(super) fn is_collecting_keys(&self) -> bool {
        self.keys.len() < MAX_KEYS && self.searched_batches < MAX_SEARCHED_BATCHES
    }

    pub(super) fn on_topic_created(&mut self, name: &str, id: Uuid) {
        if is_system_topic(name) {
            self.system_topics.insert(id);
        }
    }

    pub(super) fn on_topic_deleted(&mut self, name: &str) {
        self.appended.retain(|tp, _| &*tp.topic != name);
    }

    pub(super) fn on_produce_request(&mut self, request: &ProduceRequest) {
        for topic in &request.topic_data {
            for batch in topic.partition_data.iter().filter_map(|it| it.records.as_ref()) {
                let Ok(header) = records::header(batch) else { continue };
                if self.in_flight.len() == MAX_IN_FLIGHT {
                    self.in_flight.pop_front();
                }
                self.in_flight.push_back((header.crc, batch.clone()));
                if self.is_collecting_keys()
                    && !self.system_topics.contains(&topic.topic_id)
                    && !is_system_topic(&topic.name)
                {
                    self.collect_keys(batch);
                }
            }
        }
    }

    fn collect_keys(&mut self, batch: &[u8]) {
        self.searched_batches += 1;
        // The broker rejects a corrupt batch. Here, it just adds fewer keys.
        let _ = records::for_each_record(batch, |_, record| {
            if let Some(key) = record.key.filter(|_| self.keys.len() < MAX_KEYS).map(key_label)
                && !self.keys.contains(&key)
            {
                self.keys.push(key);
            }
        });
    }

    /// Records that a leader appended the batch that was sent with this checksum.
    pub(super) fn on_appended(
        &mut self,
        tp: &TopicPartition,
        (base_offset, last_offset): (i64, i64),
        epoch: i32,
        crc: u32,
    ) {
        let index = self.in_flight.iter().position(|batch| batch.0 == crc);
        let Some((_, bytes)) = index.and_then(|index| self.in_flight.remove(index)) else { return };
        let epochs = Arc::make_mut(self.appended.entry(tp.clone()).or_default());
        let index = epochs.partition_point(|batches| batches[0].epoch < epoch);
        if epochs.get(index).is_none_or(|batches| batches[0].epoch != epoch) {
            epochs.insert(index, VecDeque::new());
        }
        let batches = &mut epochs[index];
        while batches.len() >= TAIL || batches.iter().map(|it| it.bytes.len()).sum::<usize>() > MAX_EPOCH_BYTES {
            batches.pop_front();
        }
        batches.push_back(RetainedBatch { base_offset, last_offset, epoch, bytes });
        epochs.drain(..epochs.len().saturating_sub(MAX_EPOCHS));
    }

    /// Returns the known batches between two offsets of a log that last grew in this leader epoch, oldest first.
    pub(super) fn batches_between(&self, tp: &TopicPartition, from: i64, to: i64, epoch: i32) -> Vec<RetainedBatch> {
        let epochs = self.appended.get(tp).into_iter().flat_map(|epochs| epochs.iter());
        let (mut found, mut end) = (Vec::new(), to);
        // Where epochs overlap, the newer one replaced the older one's records.
        for batch in epochs.flatten().rev().filter(|batch| batch.epoch <= epoch && batch.last_offset >= from) {
            if batch.base_offset < end {
                end = batch.base_offset;
                found.push(batch.clone());
            }
        }
        found.reverse();
        found
    }
}

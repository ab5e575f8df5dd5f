//! Picks the keys for a workload in which each record stands for several.
//!
//! Drawing fewer keys would make the partitions' loads much less even than the full traffic's. So this draws all of the
//! keys, and keeps every nth one of each partition.

use super::partitioner;
use super::workload::{Keys, key_name};
use crate::base::Rng;
use bytes::Bytes;
use std::sync::Arc;

/// How many keys have their partitions cached.
const CACHED_KEYS: u64 = 10_000;

#[derive(Clone, Debug)]
pub(super) struct KeySampler {
    factor: u32,
    /// The name of a librdkafka partitioner.
    partitioner: Option<String>,
    /// How many keys each partition has had since its last kept one.
    counts: Vec<u32>,
    partitions: Arc<[usize]>,
}

impl KeySampler {
    pub(super) fn new(factor: u32, partitioner: Option<String>) -> Self {
        Self { factor, partitioner, counts: Vec::new(), partitions: Arc::default() }
    }

    pub(super) fn draw(&mut self, keys: &Keys, partitions: usize, rng: &mut Rng) -> Option<Bytes> {
        let partition_of = |index: u64| {
            let partition =
                partitioner::partition_for_key(self.partitioner.as_deref(), Some(&key_name(index)), partitions as u32);
            partition.expect("every partitioner hashes a key that isn't empty") as usize
        };
        if self.counts.len() != partitions {
            // Steps of the golden ratio keep the partitions from all getting their first record together.
            self.counts = (0..partitions).map(|n| (n * 618 % 1_000) as u32 * self.factor / 1_000).collect();
            self.partitions = (0..CACHED_KEYS).map(partition_of).collect();
        }
        loop {
            let index = keys.draw_index(rng)?;
            let count =
                &mut self.counts[self.partitions.get(index as usize).copied().unwrap_or_else(|| partition_of(index))];
            *count = (*count + 1) % self.factor;
            if *count == 0 {
                return Some(key_name(index));
            }
        }
    }
}

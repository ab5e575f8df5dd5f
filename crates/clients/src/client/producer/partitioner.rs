//! Chooses a record's partition (`BuiltInPartitioner`).
//!
//! A record with a key goes to the partition given by the key's murmur2 hash. Other records stick to one partition for
//! `batch.size` bytes, so that batches fill up, and then switch (uniform sticky partitioning, KIP-794). The next
//! partition is random. When some brokers are slower than others, partitions with shorter queues are picked more often.
//!
//! Kafka's only other partitioner, `RoundRobinPartitioner`, cycles through the partitions and ignores keys. Its
//! well-known bug, skipping a partition whenever a new batch started, went away with `Partitioner.onNewBatch` in Kafka
//! 4.0.
//!
//! librdkafka and the clients built on it hash keys with CRC-32 by default, so the same key can land in two partitions
//! when both kinds of client are in use. librdkafka's `partitioner` config is supported here to demonstrate that.

use crate::base::{OrdSet, Rng, Sort, SortedMap, murmur2};
use crate::client::metadata::Metadata;
use std::sync::Arc;

/// Hashes a key to choose its partition (murmur2 by default). Returns `None` if the record can go anywhere.
pub(super) fn partition_for_key(librdkafka: Option<&str>, key: Option<&[u8]>, partitions: u32) -> Option<i32> {
    key_hash(librdkafka, key).map(|(_, hash)| (hash % partitions) as i32)
}

/// Returns the name of the partitioner's hash function, and its result. `librdkafka` names a librdkafka partitioner.
/// The ones without `_random` treat a missing key as an empty one.
pub fn key_hash(librdkafka: Option<&str>, key: Option<&[u8]>) -> Option<(&'static str, u32)> {
    let crc = |key: &[u8]| ("CRC32", crc32(key));
    let murmur = |key: &[u8]| ("murmur2", murmur2(key) & 0x7fff_ffff);
    match librdkafka {
        Some("consistent_random") => key.filter(|key| !key.is_empty()).map(crc),
        Some("consistent") => Some(crc(key.unwrap_or_default())),
        Some("murmur2") => Some(murmur(key.unwrap_or_default())),
        _ => key.map(murmur),
    }
}

fn crc32(key: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(key);
    crc.sum()
}

/// The current partition for a topic's records that have no key.
#[derive(Clone, Debug)]
pub(super) struct StickyPartition {
    partition: i32,
    produced_bytes: usize,
}

/// The weights for picking the next partition when queue sizes differ (`PartitionLoadStats`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadStats {
    /// The running total of the weights. A random number below the total picks the first entry that exceeds it.
    pub cumulative: Vec<u32>,
    pub partitions: Vec<i32>,
}

impl LoadStats {
    /// Weights each partition by the longest queue's size plus one, minus its own queue's size. `partition_count` is the total
    /// number of partitions, including those on slow brokers, which the lists leave out.
    ///
    /// Returns `None` if all partitions should be equally likely.
    pub fn of_queues(queue_sizes: &[u32], partitions: Vec<i32>, partition_count: usize) -> Option<Self> {
        let longest = queue_sizes.iter().max()?;
        let all_equal = queue_sizes.iter().all(|size| size == longest);
        if partition_count < 2 || (all_equal && queue_sizes.len() == partition_count) {
            return None;
        }
        let add_weight = |sum: &mut u32, size: &u32| {
            *sum += longest + 1 - size;
            Some(*sum)
        };
        Some(Self { cumulative: queue_sizes.iter().scan(0, add_weight).collect(), partitions })
    }

    /// Maps a random number to a partition.
    pub fn pick(&self, random: u32) -> i32 {
        let total = self.cumulative.last().expect("there is at least one partition");
        let at = self.cumulative.partition_point(|sum| *sum <= random % total);
        self.partitions[at]
    }
}

/// A topic's queue sizes when the sender last checked them. The weights are only needed for a switch, which is rare.
#[derive(Clone, Debug)]
pub(super) struct QueueSizes {
    /// The partitions that have ever had a queue.
    pub(super) used: OrdSet<i32>,
    /// The partitions that have a leader.
    pub(super) available: Arc<Vec<i32>>,
    /// The sizes of the non-empty queues, with `None` if the leader is stalled.
    pub(super) sizes: Vec<(i32, Option<u32>)>,
}

impl QueueSizes {
    fn load_stats(&self) -> Option<LoadStats> {
        let (mut sizes, mut partitions) = (Vec::new(), Vec::new());
        for index in self.available.iter().filter(|index| self.used.contains(*index)) {
            let queued = self.sizes.binary_search_by_key(index, |(index, _)| *index);
            if let Some(size) = queued.map_or(Some(0), |at| self.sizes[at].1) {
                sizes.push(size);
                partitions.push(*index);
            }
        }
        LoadStats::of_queues(&sizes, partitions, self.used.len())
    }
}

/// One topic's partitioner.
#[derive(Clone, Debug, Default)]
pub(super) struct Partitioner {
    sticky: Option<StickyPartition>,
    queues: Option<QueueSizes>,
}

impl Partitioner {
    /// Returns the current partition for records without a key.
    pub(super) fn current_partition(&mut self, topic: &str, metadata: &Metadata, rng: &mut Rng) -> i32 {
        if self.sticky.is_none() {
            self.switch_partition(topic, metadata, rng);
        }
        self.sticky.as_ref().expect("`switch_partition` picked a partition").partition
    }

    /// Counts the bytes appended to the current partition, and switches at `batch_size`. While the last batch isn't
    /// full (`may_switch` is false), the switch is delayed, up to twice that size.
    pub(super) fn count_appended_bytes(
        &mut self,
        bytes: usize,
        may_switch: bool,
        batch_size: usize,
        topic: &str,
        metadata: &Metadata,
        rng: &mut Rng,
    ) {
        let Some(sticky) = &mut self.sticky else { return };
        sticky.produced_bytes += bytes;
        let produced = sticky.produced_bytes;
        if (produced >= batch_size && may_switch) || produced >= batch_size * 2 {
            self.switch_partition(topic, metadata, rng);
        }
    }

    pub(super) fn set_queue_sizes(&mut self, queues: Option<QueueSizes>) {
        self.queues = queues;
    }

    /// Picks the sticky partitioner's next partition at random. Adaptive partitioning favors shorter queues.
    fn switch_partition(&mut self, topic: &str, metadata: &Metadata, rng: &mut Rng) {
        let random = rng.below(1 << 31) as u32;
        let count = metadata.topic(topic).map_or(1, |topic| topic.partitions.len()) as i32;
        let partition = match self.queues.as_ref().and_then(QueueSizes::load_stats) {
            Some(load) => load.pick(random),
            None => {
                let available: Vec<i32> = (0..count).filter(|p| metadata.leader(topic, *p).is_some()).collect();
                let partitions = if available.is_empty() { (0..count).collect() } else { available };
                partitions[random as usize % partitions.len()]
            }
        };
        self.sticky = Some(StickyPartition { partition, produced_bytes: 0 });
    }
}

/// Kafka's `RoundRobinPartitioner`. It skips partitions without a leader, unless none has one.
#[derive(Clone, Debug, Default)]
pub(super) struct RoundRobin {
    counters: SortedMap<Arc<str>, u32>,
}

impl RoundRobin {
    /// Returns the partition for a topic's next record. The topic must be in the metadata.
    pub(super) fn next(&mut self, topic: &Arc<str>, metadata: &Metadata) -> i32 {
        let counter = self.counters.entry(topic.clone()).or_default();
        let next_value = (*counter & i32::MAX as u32) as usize;
        *counter = counter.wrapping_add(1);
        let count = metadata.topic(topic).map_or(1, |topic| topic.partitions.len()) as i32;
        let mut available: Vec<i32> = (0..count).filter(|p| metadata.leader(topic, *p).is_some()).collect();
        if available.is_empty() {
            return (next_value % count as usize) as i32;
        }
        available.order_by_key(|partition| java_bucket(topic, *partition, metadata.partition_count()));
        available[next_value % available.len()]
    }
}

/// Returns a partition's bucket in a Java `HashMap<TopicPartition, _>` of size `entries`. The map iterates in bucket
/// order, and `Cluster.availablePartitionsForTopic` keeps that order.
fn java_bucket(topic: &str, partition: i32, entries: usize) -> u32 {
    let topic_hash = topic.encode_utf16().fold(0u32, |hash, unit| hash.wrapping_mul(31).wrapping_add(u32::from(unit)));
    let hash = (31 + partition as u32).wrapping_mul(31).wrapping_add(topic_hash);
    let capacity = entries.next_power_of_two();
    let capacity = if entries * 4 > capacity * 3 { capacity * 2 } else { capacity };
    (hash ^ (hash >> 16)) & (capacity as u32 - 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::SimTime;
    use crate::client::metadata::MetadataRequestTag;
    use crate::wire::messages::MetadataResponse;
    use crate::wire::messages::metadata_response::{
        MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
    };
    use crate::wire::{BrokerId, StrBytes, TopicName};

    /// Returns the first few partitions picked for the last of `topics`, which are pairs of a name and a partition
    /// count.
    fn picked_partitions(topics: &[(&str, i32)], leaderless: &[i32]) -> Vec<i32> {
        let partition = |index: i32| {
            let leader = if leaderless.contains(&index) { -1 } else { 1 };
            MetadataResponsePartition::default().with_partition_index(index).with_leader_id(BrokerId(leader))
        };
        let topic = |(name, count): &(&str, i32)| {
            let name = Some(TopicName(StrBytes::from_string((*name).to_owned())));
            MetadataResponseTopic::default().with_name(name).with_partitions((0..*count).map(partition).collect())
        };
        let broker = MetadataResponseBroker::default().with_node_id(BrokerId(1)).with_port(9092);
        let response_topics = topics.iter().map(topic).collect();
        let response = MetadataResponse::default().with_brokers(vec![broker]).with_topics(response_topics);
        let mut metadata = Metadata::default();
        metadata.update(&response, MetadataRequestTag::default(), SimTime::ZERO);
        let (name, count) = topics[topics.len() - 1];
        let mut partitioner = RoundRobin::default();
        (0..count + 2).map(|_| partitioner.next(&name.into(), &metadata)).collect()
    }

    /// The expected values come from `RoundRobinPartitioner` in kafka-clients 4.1.1, given the same `Metadata`.
    #[test]
    fn round_robin_matches_javas_order() {
        assert_eq!(picked_partitions(&[("orders", 3)], &[]), [0, 1, 2, 0, 1]);
        assert_eq!(picked_partitions(&[("orders", 6)], &[]), [0, 1, 2, 3, 4, 5, 0, 1]);
        assert_eq!(picked_partitions(&[("orders", 6)], &[1, 4]), [0, 2, 3, 5, 0, 2, 3, 5]);
        assert_eq!(picked_partitions(&[("orders", 2)], &[0, 1]), [0, 1, 0, 1]);
        assert_eq!(picked_partitions(&[("t", 5)], &[]), [4, 3, 2, 1, 0, 4, 3]);
        assert_eq!(picked_partitions(&[("t", 12)], &[]), [5, 4, 3, 2, 1, 0, 11, 10, 9, 8, 7, 6, 5, 4]);
        assert_eq!(picked_partitions(&[("clicks", 7)], &[]), [6, 5, 2, 1, 4, 3, 0, 6, 5]);
        assert_eq!(picked_partitions(&[("clicks", 20), ("orders", 3)], &[]), [0, 1, 2, 0, 1]);
        assert_eq!(picked_partitions(&[("clicks", 60), ("orders", 3)], &[]), [1, 2, 0, 1, 2]);
        let long = "a-rather-long-topic-name.with_dots";
        assert_eq!(picked_partitions(&[(long, 9)], &[]), [3, 2, 1, 0, 7, 6, 5, 4, 8, 3, 2]);
    }

    #[test]
    fn short_queues_are_picked_more_often() {
        // Kafka's own example: queue sizes of 0, 3, and 1.
        let load = LoadStats::of_queues(&[0, 3, 1], vec![0, 1, 2], 3).expect("queues differ");
        assert_eq!(load.cumulative, [4, 5, 8]);
        let picked: Vec<i32> = (0..8).map(|random| load.pick(random)).collect();
        assert_eq!(picked, [0, 0, 0, 0, 1, 2, 2, 2]);
        assert_eq!(load.pick(8), 0);
    }

    #[test]
    fn skips_partitions_on_a_slow_broker() {
        let load = LoadStats::of_queues(&[2], vec![5], 3).expect("two are left out");
        assert_eq!((load.pick(0), load.pick(77)), (5, 5));
        assert_eq!(LoadStats::of_queues(&[], Vec::new(), 3), None);
    }
}

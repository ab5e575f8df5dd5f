//! Gives the coordinator a snapshot of the cluster's topics, replica placement, and group configs.
//!
//! This is the subset of Kafka's `MetadataImage` that consumer groups need.

use crate::base::{OrdMap, Sort, SortedMap};
use crate::cluster::{ConfigControl, Controller, ReplicationControl, ResourceType, TopicInfo};
use crate::wire::StrBytes;
use std::sync::Arc;
use uuid::Uuid;
use xxhash_rust::xxh3::Xxh3;

/// The cluster metadata as of one metadata log offset. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct ClusterImage {
    topics: ReplicationControl,
    racks: OrdMap<i32, Arc<str>>,
    configs: ConfigControl,
    /// The offset of the last record included.
    offset: i64,
}

impl ClusterImage {
    /// Creates an image from metadata that has been replayed through `offset`.
    pub fn new(metadata: &Controller, offset: i64) -> Self {
        let racks = metadata.brokers().iter().filter_map(|broker| Some((broker.id, broker.rack.clone()?)));
        Self { topics: metadata.topics().clone(), racks: racks.collect(), configs: metadata.configs().clone(), offset }
    }

    /// Creates an image as of `offset` that contains only topics.
    pub fn of_topics(topics: ReplicationControl, offset: i64) -> Self {
        Self { topics, offset, ..Self::default() }
    }

    pub(in crate::broker::group) fn offset(&self) -> i64 {
        self.offset
    }

    pub(in crate::broker::group) fn topic(&self, name: &str) -> Option<&TopicInfo> {
        self.topics.by_name(name)
    }

    pub(in crate::broker::group) fn topic_name(&self, id: Uuid) -> Option<StrBytes> {
        self.topics.by_id(id).map(|topic| StrBytes::from_string(topic.name.to_string()))
    }

    pub(in crate::broker::group) fn partition_count(&self, id: Uuid) -> Option<i32> {
        self.topics.by_id(id).map(|topic| topic.partitions.len() as i32)
    }

    pub(super) fn topic_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.topics.iter_by_name().map(|topic| &topic.name)
    }

    pub(in crate::broker::group) fn configs(&self) -> &ConfigControl {
        &self.configs
    }

    /// Returns a group's override for a duration config, if it has one.
    pub(super) fn group_config(&self, group: &StrBytes, name: &str) -> Option<i32> {
        self.configs.of(ResourceType::Group, group)?.get(name)?.parse().ok()
    }

    /// Returns a hash that changes when the topics' IDs, partitions, or racks do (`ModernGroup.computeMetadataHash`,
    /// KIP-1101).
    pub fn metadata_hash<'a>(&self, topics: impl Iterator<Item = &'a StrBytes>) -> i64 {
        self.cached_metadata_hash(topics, &mut TopicHashes::default())
    }

    pub(in crate::broker::group) fn cached_metadata_hash<'a>(
        &self,
        topics: impl Iterator<Item = &'a StrBytes>,
        cache: &mut TopicHashes,
    ) -> i64 {
        let mut hasher = Xxh3::new();
        let mut is_empty = true;
        for topic in topics.filter_map(|name| self.topics.by_name(name)) {
            let hash = *cache.0.entry(topic.name.clone()).or_insert_with(|| self.hash_topic(topic));
            hasher.update(&hash.to_le_bytes());
            is_empty = false;
        }
        if is_empty { 0 } else { hasher.digest() as i64 }
    }

    fn hash_topic(&self, topic: &TopicInfo) -> u64 {
        let mut hasher = Xxh3::new();
        let (high, low) = topic.id.as_u64_pair();
        hasher.update(&[0]);
        hasher.update(&high.to_le_bytes());
        hasher.update(&low.to_le_bytes());
        hash_string(&mut hasher, &topic.name);
        hasher.update(&(topic.partitions.len() as i32).to_le_bytes());
        for (index, partition) in &topic.partitions {
            hasher.update(&index.to_le_bytes());
            let mut racks: Vec<&str> =
                partition.replicas.iter().filter_map(|replica| self.racks.get(replica)).map(|rack| &**rack).collect();
            racks.order();
            for rack in racks {
                hasher.update(&utf16_length(rack).to_le_bytes());
                hash_string(&mut hasher, rack);
            }
        }
        hasher.digest()
    }
}

/// A cache of topic hashes. Each entry is valid until its topic changes.
#[derive(Clone, Debug, Default)]
pub(in crate::broker::group) struct TopicHashes(SortedMap<Arc<str>, u64>);

impl TopicHashes {
    pub(in crate::broker::group) fn invalidate(&mut self, topic: &str) {
        self.0.remove(topic);
    }
}

fn utf16_length(text: &str) -> i32 {
    text.encode_utf16().count() as i32
}

/// Hashes a string the way Kafka's hashing library does: its UTF-16 code units, followed by their count.
fn hash_string(hasher: &mut Xxh3, text: &str) {
    for unit in text.encode_utf16() {
        hasher.update(&unit.to_le_bytes());
    }
    hasher.update(&utf16_length(text).to_le_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::metadata_records::{PartitionRecord, TopicRecord};

    /// The expected hash was written by a real 4.1.1 broker for a topic with three partitions.
    #[test]
    fn metadata_hash_matches_kafka() {
        let topic_id = crate::base::uuid_from_text("9iLofx_GQBmZvf8yaeBrPg").unwrap();
        let mut topics = ReplicationControl::default();
        topics.replay_topic(&TopicRecord { name: StrBytes::from_static_str("t"), topic_id });
        for partition_id in 0..3 {
            topics.replay_partition(&PartitionRecord { topic_id, partition_id, ..Default::default() });
        }
        let image = ClusterImage::of_topics(topics, 0);
        let hash = |topic| image.metadata_hash([StrBytes::from_static_str(topic)].iter());
        assert_eq!((hash("t"), hash("other")), (8073944195121728218, 0));
    }
}

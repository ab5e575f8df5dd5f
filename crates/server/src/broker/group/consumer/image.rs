//! What a coordinator knows of the cluster: its topics, where their replicas stand, and what is set for groups (Kafka's
//! `MetadataImage`, as far as consumer groups need it).

use crate::base::{OrdMap, Sort, SortedMap};
use crate::cluster::{ConfigControl, Controller, ReplicationControl, ResourceType, TopicInfo};
use crate::wire::StrBytes;
use std::sync::Arc;
use uuid::Uuid;
use xxhash_rust::xxh3::Xxh3;

/// The cluster as of a record of the metadata log. Cheap to copy.
#[derive(Clone, Debug, Default)]
pub struct ClusterImage {
    topics: ReplicationControl,
    racks: OrdMap<i32, Arc<str>>,
    configs: ConfigControl,
    /// The offset of the last record in it.
    offset: i64,
}

impl ClusterImage {
    /// What a node knows that has taken in the metadata log up to the record at `offset`.
    pub fn new(metadata: &Controller, offset: i64) -> Self {
        let racks = metadata.brokers().iter().filter_map(|broker| Some((broker.id, broker.rack.clone()?)));
        Self { topics: metadata.topics().clone(), racks: racks.collect(), configs: metadata.configs().clone(), offset }
    }

    /// A cluster of topics alone, as of the record at `offset`.
    pub fn of_topics(topics: ReplicationControl, offset: i64) -> Self {
        Self { topics, offset, ..Self::default() }
    }

    pub(in crate::broker::group) fn offset(&self) -> i64 {
        self.offset
    }

    pub(super) fn topic(&self, name: &str) -> Option<&TopicInfo> {
        self.topics.by_name(name)
    }

    pub(super) fn name(&self, id: Uuid) -> Option<StrBytes> {
        self.topics.by_id(id).map(|topic| StrBytes::from_string(topic.name.to_string()))
    }

    pub(super) fn partitions(&self, id: Uuid) -> Option<i32> {
        self.topics.by_id(id).map(|topic| topic.partitions.len() as i32)
    }

    pub(super) fn topic_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.topics.iter_by_name().map(|topic| &topic.name)
    }

    /// A time that is set for one group.
    pub(super) fn group_config(&self, group: &StrBytes, name: &str) -> Option<i32> {
        self.configs.of(ResourceType::Group, group)?.get(name)?.parse().ok()
    }

    /// What changes when the topics do: their ids, partitions or racks (`ModernGroup.computeMetadataHash`, KIP-1101).
    pub fn metadata_hash<'a>(&self, topics: impl Iterator<Item = &'a StrBytes>) -> i64 {
        self.hash_of(topics, &mut TopicHashes::default())
    }

    pub(super) fn hash_of<'a>(&self, topics: impl Iterator<Item = &'a StrBytes>, known: &mut TopicHashes) -> i64 {
        let mut hasher = Xxh3::new();
        let mut is_empty = true;
        for topic in topics.filter_map(|name| self.topics.by_name(name)) {
            let hash = *known.0.entry(topic.name.clone()).or_insert_with(|| self.hash_topic(topic));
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
        put_text(&mut hasher, &topic.name);
        hasher.update(&(topic.partitions.len() as i32).to_le_bytes());
        for (index, partition) in &topic.partitions {
            hasher.update(&index.to_le_bytes());
            let mut racks: Vec<&str> =
                partition.replicas.iter().filter_map(|replica| self.racks.get(replica)).map(|rack| &**rack).collect();
            racks.order();
            for rack in racks {
                hasher.update(&utf16_length(rack).to_le_bytes());
                put_text(&mut hasher, rack);
            }
        }
        hasher.digest()
    }
}

/// The hashes of topics that have not changed since they were computed.
#[derive(Clone, Debug, Default)]
pub(in crate::broker::group) struct TopicHashes(SortedMap<Arc<str>, u64>);

impl TopicHashes {
    /// A topic has changed.
    pub(in crate::broker::group) fn forget(&mut self, topic: &str) {
        self.0.remove(topic);
    }
}

fn utf16_length(text: &str) -> i32 {
    text.encode_utf16().count() as i32
}

/// As the library hashes a text that Kafka uses: its UTF-16 units and how many they are.
fn put_text(hasher: &mut Xxh3, text: &str) {
    text.encode_utf16().for_each(|unit| hasher.update(&unit.to_le_bytes()));
    hasher.update(&utf16_length(text).to_le_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::metadata_records::{PartitionRecord, TopicRecord};

    /// The hash that a real 4.1.1 broker wrote for a topic with three partitions.
    #[test]
    fn the_hash_is_kafkas() {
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

//! Stores sets of partitions, keyed by topic ID.

use crate::base::{SortedMap, SortedSet};
use crate::wire::group_records::TopicPartitions;
use std::sync::Arc;
use uuid::Uuid;

/// A set of partitions, grouped by topic ID. Cheap to clone. Never contains a topic with no partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Partitions(Arc<SortedMap<Uuid, SortedSet<i32>>>);

impl Partitions {
    /// Iterates over the topics and their partitions.
    pub fn iter(&self) -> impl Iterator<Item = (Uuid, &SortedSet<i32>)> {
        self.0.iter().map(|(topic, partitions)| (*topic, partitions))
    }

    /// Iterates over the individual partitions.
    pub fn each(&self) -> impl Iterator<Item = (Uuid, i32)> {
        self.iter().flat_map(|(topic, partitions)| partitions.iter().map(move |partition| (topic, *partition)))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains(&self, topic: Uuid, partition: i32) -> bool {
        self.0.get(&topic).is_some_and(|partitions| partitions.contains(&partition))
    }

    /// Returns the partitions for which `keep` returns `true`.
    pub(super) fn filter(&self, mut keep: impl FnMut(Uuid, i32) -> bool) -> Self {
        let kept = self.iter().map(|(topic, partitions)| {
            let partitions = partitions.iter().copied().filter(|partition| keep(topic, *partition));
            (topic, partitions.collect())
        });
        kept.collect()
    }

    /// Converts the set into a map that can be modified.
    pub(super) fn into_map(self) -> SortedMap<Uuid, SortedSet<i32>> {
        Arc::unwrap_or_clone(self.0)
    }

    pub(super) fn from_record(record: &[TopicPartitions]) -> Self {
        record.iter().map(|topic| (topic.topic_id, topic.partitions.iter().copied().collect())).collect()
    }

    pub(super) fn to_record(&self) -> Vec<TopicPartitions> {
        let topic = |(topic_id, partitions): (Uuid, &SortedSet<i32>)| TopicPartitions {
            topic_id,
            partitions: partitions.iter().copied().collect(),
        };
        self.iter().map(topic).collect()
    }
}

impl FromIterator<(Uuid, SortedSet<i32>)> for Partitions {
    fn from_iter<I: IntoIterator<Item = (Uuid, SortedSet<i32>)>>(topics: I) -> Self {
        Self(Arc::new(topics.into_iter().filter(|(_, partitions)| !partitions.is_empty()).collect()))
    }
}

//! Builds the fields that many requests have.

use crate::base::{SortedMap, TopicPartition};
use crate::wire::{TopicName, str_bytes};

pub(super) fn topic_name(name: &str) -> TopicName {
    TopicName(str_bytes(name))
}

/// Builds a request's list of topics, each with its partitions. The topics are sorted by name.
pub(super) fn request_topics<'a, P, T>(
    partitions: impl IntoIterator<Item = &'a TopicPartition>,
    build_partition: impl Fn(&TopicPartition) -> P,
    build_topic: impl Fn(TopicName, Vec<P>) -> T,
) -> Vec<T> {
    let mut topics: SortedMap<&str, Vec<P>> = SortedMap::new();
    for tp in partitions {
        topics.entry(&*tp.topic).or_default().push(build_partition(tp));
    }
    topics.into_iter().map(|(name, partitions)| build_topic(topic_name(name), partitions)).collect()
}

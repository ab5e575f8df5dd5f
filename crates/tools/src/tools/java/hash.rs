//! Reproduces the iteration order of `java.util.HashMap`: by bucket, then by insertion order within a bucket.
//!
//! Kafka's tools print maps as they iterate over them, so matching their output requires this exact order.

use crate::base::{Sort, SortedSet, TopicPartition};

/// A type with an equivalent of Java's `Object.hashCode`.
pub(in crate::tools) trait JavaHash {
    fn java_hash(&self) -> i32;
}

/// `String.hashCode`.
pub(in crate::tools) fn string_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

impl JavaHash for str {
    fn java_hash(&self) -> i32 {
        string_hash(self)
    }
}

impl JavaHash for String {
    fn java_hash(&self) -> i32 {
        string_hash(self)
    }
}

impl JavaHash for i32 {
    fn java_hash(&self) -> i32 {
        *self
    }
}

impl JavaHash for TopicPartition {
    fn java_hash(&self) -> i32 {
        (31 + self.partition).wrapping_mul(31).wrapping_add(string_hash(&self.topic))
    }
}

impl<T: JavaHash + ?Sized> JavaHash for &T {
    fn java_hash(&self) -> i32 {
        (**self).java_hash()
    }
}

/// The initial table size of `new HashMap()`.
const DEFAULT_CAPACITY: usize = 16;

/// Returns the iteration order of a `HashMap` that `entries` were inserted into, in order.
pub(in crate::tools) fn hash_order<K: JavaHash, V>(entries: Vec<(K, V)>) -> Vec<(K, V)> {
    sort_by_bucket(entries, DEFAULT_CAPACITY)
}

/// Like [`hash_order`], but for a map with an initial capacity (`new HashMap<>(n)`).
pub(in crate::tools) fn hash_order_sized<K: JavaHash, V>(entries: Vec<(K, V)>, initial_capacity: usize) -> Vec<(K, V)> {
    sort_by_bucket(entries, initial_capacity.next_power_of_two().max(1))
}

/// Deduplicates items and returns them in the order of a `HashSet` that they were added to one at a time.
pub(in crate::tools) fn hash_set_order<T: JavaHash + Ord + Clone>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    hash_order(distinct(items).into_iter().map(|item| (item, ())).collect())
        .into_iter()
        .map(|(item, ())| item)
        .collect()
}

/// Like [`hash_set_order`], but for a `HashSet` created with the copy constructor.
pub(in crate::tools) fn copied_hash_set_order<T: JavaHash + Ord + Clone>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items = distinct(items);
    // `new HashSet<>(list)` has a capacity of 4/3 of the list's size, and at least 16.
    let capacity = (items.len() * 4 / 3 + 1).max(16);
    let ordered = hash_order_sized(items.into_iter().map(|item| (item, ())).collect(), capacity);
    ordered.into_iter().map(|(item, ())| item).collect()
}

fn distinct<T: Ord + Clone>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut seen = SortedSet::new();
    items.into_iter().filter(|item| seen.insert(item.clone())).collect()
}

fn sort_by_bucket<K: JavaHash, V>(mut entries: Vec<(K, V)>, initial_capacity: usize) -> Vec<(K, V)> {
    // The table doubles when it's more than 75% full. Keys in the same bucket keep their order.
    let mut capacity = initial_capacity;
    while entries.len() * 4 > capacity * 3 {
        capacity *= 2;
    }
    let bucket = |hash: i32| {
        let hash = hash as u32;
        (hash ^ (hash >> 16)) as usize & (capacity - 1)
    };
    entries.order_by_key(|(key, _)| bucket(key.java_hash()));
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order(keys: &[&str]) -> Vec<String> {
        hash_order(keys.iter().map(|key| (key.to_string(), ())).collect()).into_iter().map(|(key, ())| key).collect()
    }

    /// The expected order is how Kafka's tools listed the groups and topics of a real cluster.
    #[test]
    fn matches_java_hash_map_order() {
        let sorted = [
            "console-consumer-12871",
            "console-consumer-25496",
            "console-consumer-30302",
            "console-consumer-5098",
            "console-consumer-67803",
            "g1",
            "g848",
        ];
        let expected = [
            "console-consumer-12871",
            "console-consumer-67803",
            "console-consumer-5098",
            "console-consumer-30302",
            "g1",
            "g848",
            "console-consumer-25496",
        ];
        assert_eq!(order(&sorted), expected);
        assert_eq!(order(&["cfg", "orders", "quickstart-events"]), ["quickstart-events", "cfg", "orders"]);
    }

    #[test]
    fn a_table_grows_when_it_is_three_quarters_full() {
        let numbers = |n: i32| hash_order_sized((0..n).rev().map(|key| (key, ())).collect(), 1);
        assert_eq!(numbers(3).into_iter().map(|(key, ())| key).collect::<Vec<_>>(), [0, 1, 2]);
        assert_eq!(string_hash("orders"), "orders".java_hash());
        assert_eq!(TopicPartition::new("a", 0).java_hash(), 31 * 31 + 97);
    }
}

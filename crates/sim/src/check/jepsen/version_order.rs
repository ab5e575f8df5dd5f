//! Reconstructs the order of each key's values from a history.

use super::{Action, Anomaly, Op, Outcome, is_committed, read_by_ok};
use crate::base::{SortedMap, SortedSet};

/// Each key's offsets in order, with their values.
pub(super) struct VersionOrder {
    keys: SortedMap<String, KeyOrder>,
}

#[derive(Default)]
struct KeyOrder {
    values_by_offset: Vec<(i64, Vec<String>)>,
    /// Each value's indexes in `values_by_offset`.
    indexes_by_value: SortedMap<String, Vec<usize>>,
}

impl VersionOrder {
    pub(super) fn from_history(history: &[&Op]) -> Self {
        let read = read_by_ok(history);
        let mut offsets: SortedMap<String, SortedMap<i64, SortedSet<String>>> = SortedMap::new();
        let mut insert = |key: &str, offset: i64, value: &str| {
            offsets.entry(key.into()).or_default().entry(offset).or_default().insert(value.into());
        };
        for op in history {
            if op.outcome != Outcome::Fail && is_committed(op, &read) {
                for action in op.actions() {
                    if let Action::Send { key, value, offset: Some(offset) } = action {
                        insert(key, *offset, value);
                    }
                }
            }
            for (key, offset, value) in op.reads() {
                insert(key, offset, value);
            }
        }
        let key = |(key, offsets): (String, SortedMap<i64, SortedSet<String>>)| {
            let mut order = KeyOrder::default();
            for (index, (offset, values)) in offsets.into_iter().enumerate() {
                for value in values.iter() {
                    order.indexes_by_value.entry(value.clone()).or_default().push(index);
                }
                order.values_by_offset.push((offset, values.into_iter().collect()));
            }
            (key, order)
        };
        Self { keys: offsets.into_iter().map(key).collect() }
    }

    /// Returns a value's first index.
    pub(super) fn first_index(&self, key: &str, value: &str) -> Option<usize> {
        self.keys.get(key)?.indexes_by_value.get(value)?.first().copied()
    }

    /// Returns a value's last index.
    pub(super) fn last_index(&self, key: &str, value: &str) -> Option<usize> {
        self.keys.get(key)?.indexes_by_value.get(value)?.last().copied()
    }

    /// Returns the values strictly between two indexes.
    pub(super) fn values_between(&self, key: &str, from: usize, to: usize) -> Vec<String> {
        let entries = self.keys.get(key).map_or(&[][..], |key| &key.values_by_offset);
        entries.get(from + 1..to).unwrap_or_default().iter().flat_map(|(_, values)| values.clone()).collect()
    }

    /// Returns each pair of consecutive values, with their key.
    pub(super) fn consecutive_pairs(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.keys.iter().flat_map(|(key, order)| {
            order
                .values_by_offset
                .windows(2)
                .map(move |pair| (key.as_str(), pair[0].1[0].as_str(), pair[1].1[0].as_str()))
        })
    }

    pub(super) fn inconsistent_offsets(&self) -> Vec<Anomaly> {
        let mut found = Vec::new();
        for (key, order) in &self.keys {
            for (index, (offset, values)) in
                order.values_by_offset.iter().enumerate().filter(|(_, (_, values))| values.len() > 1)
            {
                let (key, offset, values) = (key.clone(), *offset, values.clone());
                found.push(Anomaly::InconsistentOffsets { key, offset, index, values });
            }
        }
        found
    }

    pub(super) fn duplicates(&self) -> Vec<Anomaly> {
        let mut found = Vec::new();
        for (key, order) in &self.keys {
            for (value, indexes) in order.indexes_by_value.iter().filter(|(_, indexes)| indexes.len() > 1) {
                let offsets = indexes.iter().map(|index| order.values_by_offset[*index].0).collect();
                found.push(Anomaly::Duplicate { key: key.clone(), value: value.clone(), offsets });
            }
        }
        found
    }
}

//! A state store: a key-value table, its write cache, and its changelog position.

use super::field::parse_number;
use super::topology::{StoreSpec, Window};
use crate::base::{OrdMap, TopicPartition};
use crate::wire::records::Record;
use bytes::Bytes;
use std::sync::Arc;

/// Approximates the per-entry overhead that Kafka's cache counts for pointers and the record context.
const ENTRY_OVERHEAD: usize = 64;

/// The estimated bytes of the simulator's memory for an entry, on top of its key and value.
const ENTRY_MEMORY: u64 = 120;

/// One task's state store.
#[derive(Clone, Debug)]
pub struct Store {
    pub name: Arc<str>,
    pub changelog: TopicPartition,
    /// The offset after the last changelog record that the store is known to contain.
    pub offset: i64,
    pub(super) window: Option<Window>,
    table: OrdMap<Bytes, Bytes>,
    /// The estimated bytes of memory for the table.
    pub(super) memory: u64,
    /// The sum of all numeric values.
    total: i64,
    /// Keys changed since the last flush, with the timestamp of each change.
    cache: OrdMap<Bytes, i64>,
    cached_bytes: usize,
    /// The highest timestamp seen so far.
    pub(super) stream_time: i64,
}

impl Store {
    pub(super) fn new(spec: &StoreSpec, partition: i32) -> Self {
        Self {
            name: spec.name.clone(),
            changelog: TopicPartition::new(spec.changelog.clone(), partition),
            offset: 0,
            window: spec.window,
            table: OrdMap::new(),
            memory: 0,
            total: 0,
            cache: OrdMap::new(),
            cached_bytes: 0,
            stream_time: i64::MIN,
        }
    }

    pub fn get(&self, key: &[u8]) -> Option<&Bytes> {
        self.table.get(key)
    }

    /// Returns a key's value as a number.
    pub fn number(&self, key: &[u8]) -> Option<i64> {
        parse_number(self.get(key)?)
    }

    /// Returns the entries, sorted by key.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (&Bytes, &Bytes)> {
        self.table.keys().zip(self.table.values())
    }

    /// Returns the sum of all numeric values.
    pub fn total(&self) -> i64 {
        self.total
    }

    /// Returns the number of keys with changes that haven't been written to the changelog.
    pub fn cached(&self) -> usize {
        self.cache.len()
    }

    pub(super) fn cached_bytes(&self) -> usize {
        self.cached_bytes
    }

    fn write(&mut self, key: Bytes, value: Option<Bytes>) {
        let numeric = |value: Option<&Bytes>| value.and_then(|value| parse_number(value)).unwrap_or(0);
        let new = numeric(value.as_ref());
        let key_size = key.len();
        let memory = |value: &Bytes| ENTRY_MEMORY + (key_size + value.len()) as u64;
        self.memory += value.as_ref().map_or(0, memory);
        let old = match value {
            Some(value) => self.table.insert(key, value),
            None => self.table.remove(&key),
        };
        self.memory -= old.as_ref().map_or(0, memory);
        self.total = self.total.wrapping_add(new).wrapping_sub(numeric(old.as_ref()));
    }

    /// Sets a key, or deletes it if `value` is `None`. The change stays in the cache until the next flush.
    pub(super) fn put(&mut self, key: Bytes, value: Option<Bytes>, timestamp_ms: i64) {
        let before = self.cache.get(&key).copied();
        if before.is_none() {
            self.cached_bytes += ENTRY_OVERHEAD + key.len() + value.as_ref().map_or(0, Bytes::len);
        }
        self.cache.insert(key.clone(), timestamp_ms.max(before.unwrap_or(i64::MIN)));
        self.stream_time = self.stream_time.max(timestamp_ms);
        self.write(key, value);
    }

    /// Empties the cache and returns one record per changed key, with its latest value.
    pub(super) fn flush(&mut self) -> Vec<Record> {
        self.cached_bytes = 0;
        let changed = std::mem::take(&mut self.cache);
        let record = |(key, timestamp_ms): (&Bytes, &i64)| Record {
            timestamp_ms: *timestamp_ms,
            key: Some(key.clone()),
            value: self.table.get(key).cloned(),
            headers: Vec::new(),
        };
        changed.iter().map(record).collect()
    }

    /// Applies a changelog record.
    pub(super) fn restore(&mut self, offset: i64, record: &Record) {
        self.offset = offset + 1;
        self.stream_time = self.stream_time.max(record.timestamp_ms);
        if let Some(key) = &record.key {
            self.write(key.clone(), record.value.clone());
        }
    }

    /// Returns a record's windowed key, `key@start/end`, or `None` if its window is closed.
    pub(super) fn window_key(&self, window: Window, key: &[u8], timestamp_ms: i64) -> Option<Bytes> {
        let size = (window.size.as_millis() as i64).max(1);
        let start = timestamp_ms - timestamp_ms.rem_euclid(size);
        let end = start.saturating_add(size);
        (!self.is_closed(window, end)).then(|| [key, format!("@{start}/{end}").as_bytes()].concat().into())
    }

    fn is_closed(&self, window: Window, end: i64) -> bool {
        end.saturating_add(window.grace.as_millis() as i64) <= self.stream_time
    }

    /// Removes closed windows. The cache must be empty.
    pub(super) fn remove_closed_windows(&mut self) {
        let Some(window) = self.window else { return };
        let end = |key: &Bytes| key.rsplit(|byte| *byte == b'/').next().and_then(parse_number);
        let is_closed = |key: &&Bytes| end(key).is_some_and(|end| self.is_closed(window, end));
        for key in self.table.keys().filter(is_closed).cloned().collect::<Vec<_>>() {
            self.write(key, None);
        }
    }
}

//! A state store: a table of keys and values, the cache before it, and how far it has come in its changelog.

use super::field::number;
use super::topology::{StoreSpec, Window};
use crate::base::{OrdMap, TopicPartition};
use crate::wire::records::Record;
use bytes::Bytes;
use std::sync::Arc;

/// About what Kafka's cache counts for an entry beside its key and value: pointers and the record's context.
const ENTRY_OVERHEAD: usize = 64;

/// A store of one task.
#[derive(Clone, Debug)]
pub struct Store {
    /// Its name.
    pub name: Arc<str>,
    /// Its partition of its changelog.
    pub changelog: TopicPartition,
    /// The offset behind the last record of the changelog that it is known to have.
    pub offset: i64,
    pub(super) window: Option<Window>,
    table: OrdMap<Bytes, Bytes>,
    /// The sum of all values that are numbers.
    total: i64,
    /// Keys that have changed since the last flush, with the timestamp of the change.
    cache: OrdMap<Bytes, i64>,
    cached_bytes: usize,
    /// The highest timestamp that it has seen.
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
            total: 0,
            cache: OrdMap::new(),
            cached_bytes: 0,
            stream_time: i64::MIN,
        }
    }

    /// The value of a key.
    pub fn get(&self, key: &[u8]) -> Option<&Bytes> {
        self.table.get(key)
    }

    /// The value of a key as a number.
    pub fn number(&self, key: &[u8]) -> Option<i64> {
        number(self.get(key)?)
    }

    /// Its keys and values, by key.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (&Bytes, &Bytes)> {
        self.table.keys().zip(self.table.values())
    }

    /// The sum of its values.
    pub fn total(&self) -> i64 {
        self.total
    }

    /// How many keys have changes that are not in the changelog yet.
    pub fn cached(&self) -> usize {
        self.cache.len()
    }

    pub(super) fn cached_bytes(&self) -> usize {
        self.cached_bytes
    }

    fn write(&mut self, key: Bytes, value: Option<Bytes>) {
        let worth = |value: Option<&Bytes>| value.and_then(|value| number(value)).unwrap_or(0);
        let new = worth(value.as_ref());
        let old = match value {
            Some(value) => self.table.insert(key, value),
            None => self.table.remove(&key),
        };
        self.total = self.total.wrapping_add(new).wrapping_sub(worth(old.as_ref()));
    }

    /// Changes a key; no value deletes it. The change waits in the cache.
    pub(super) fn put(&mut self, key: Bytes, value: Option<Bytes>, timestamp_ms: i64) {
        let before = self.cache.get(&key).copied();
        if before.is_none() {
            self.cached_bytes += ENTRY_OVERHEAD + key.len() + value.as_ref().map_or(0, Bytes::len);
        }
        self.cache.insert(key.clone(), timestamp_ms.max(before.unwrap_or(i64::MIN)));
        self.stream_time = self.stream_time.max(timestamp_ms);
        self.write(key, value);
    }

    /// Empties the cache: one record for each key that has changed, with its newest value.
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

    /// Takes in a record of its changelog.
    pub(super) fn restore(&mut self, offset: i64, record: &Record) {
        self.offset = offset + 1;
        self.stream_time = self.stream_time.max(record.timestamp_ms);
        if let Some(key) = &record.key {
            self.write(key.clone(), record.value.clone());
        }
    }

    /// The key of the window that a record falls into, `key@start/end`; none if that window is closed.
    pub(super) fn window_key(&self, window: Window, key: &[u8], timestamp_ms: i64) -> Option<Bytes> {
        let size = (window.size.as_millis() as i64).max(1);
        let start = timestamp_ms - timestamp_ms.rem_euclid(size);
        let end = start.saturating_add(size);
        (!self.is_closed(window, end)).then(|| [key, format!("@{start}/{end}").as_bytes()].concat().into())
    }

    fn is_closed(&self, window: Window, end: i64) -> bool {
        end.saturating_add(window.grace.as_millis() as i64) <= self.stream_time
    }

    /// Forgets the windows that are closed. The cache must be empty.
    pub(super) fn expire(&mut self) {
        let Some(window) = self.window else { return };
        let end = |key: &Bytes| key.rsplit(|byte| *byte == b'/').next().and_then(number);
        let is_closed = |key: &&Bytes| end(key).is_some_and(|end| self.is_closed(window, end));
        for key in self.table.keys().filter(is_closed).cloned().collect::<Vec<_>>() {
            self.write(key, None);
        }
    }
}

//! A segment's offset index (offset to position) and time index (timestamp to offset). The index of aborted
//! transactions is in `transactions`.
//!
//! Both indexes are sparse, with one entry per `index.interval.bytes` of batches. An offset entry has a batch's last
//! offset and its starting position. A time entry has the largest timestamp so far and the last offset of the batch
//! containing it, and is only added when that timestamp increases. Each index is limited to `segment.index.bytes`. The
//! time index reserves its last slot for the entry that is added when the segment closes.

use crate::base::Vector;

/// An offset index entry (8 bytes on disk).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetEntry {
    /// The batch's last offset, relative to the segment's base offset.
    pub relative_offset: u32,
    /// The batch's byte position in the segment file.
    pub position: u32,
}

/// A time index entry (12 bytes on disk).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeEntry {
    /// The largest timestamp so far, in ms since the Unix epoch.
    pub timestamp_ms: i64,
    /// The last offset of the batch with that timestamp, relative to the segment's base offset.
    pub relative_offset: u32,
}

/// A fixed-size index entry.
pub trait Entry: Copy {
    /// The size on disk, in bytes.
    const LEN: usize;
    /// Appends the entry in Kafka's file format.
    fn put(&self, file: &mut Vec<u8>);
}

impl Entry for OffsetEntry {
    const LEN: usize = 8;

    fn put(&self, file: &mut Vec<u8>) {
        file.extend_from_slice(&self.relative_offset.to_be_bytes());
        file.extend_from_slice(&self.position.to_be_bytes());
    }
}

impl Entry for TimeEntry {
    const LEN: usize = 12;

    fn put(&self, file: &mut Vec<u8>) {
        file.extend_from_slice(&self.timestamp_ms.to_be_bytes());
        file.extend_from_slice(&self.relative_offset.to_be_bytes());
    }
}

/// An index file. The first `flushed` entries are on disk, and the rest are only in the page cache.
#[derive(Clone, Debug)]
pub struct Index<E: Entry> {
    entries: Vector<E>,
    flushed: usize,
}

impl<E: Entry> Default for Index<E> {
    fn default() -> Self {
        Self { entries: Vector::new(), flushed: 0 }
    }
}

impl<E: Entry> Index<E> {
    pub fn entries(&self) -> &Vector<E> {
        &self.entries
    }

    /// Returns the number of entries that are on disk.
    pub fn flushed(&self) -> usize {
        self.flushed
    }

    /// Encodes the entries in Kafka's file format. An active segment's file is also padded with zeros to
    /// [`Self::file_len`].
    pub fn bytes(&self) -> Vec<u8> {
        let mut file = Vec::with_capacity(self.entries.len() * E::LEN);
        for entry in self.entries.iter() {
            entry.put(&mut file);
        }
        file
    }

    /// Returns the maximum number of entries.
    pub fn max_entries(segment_index_bytes: usize) -> usize {
        segment_index_bytes / E::LEN
    }

    /// Returns the file size. An active segment's index is preallocated to its maximum size, and the others are
    /// trimmed.
    pub fn file_len(&self, segment_index_bytes: usize, is_active: bool) -> usize {
        E::LEN * if is_active { Self::max_entries(segment_index_bytes) } else { self.entries.len() }
    }

    pub fn unflushed_bytes(&self) -> usize {
        (self.entries.len() - self.flushed) * E::LEN
    }

    pub(super) fn flush(&mut self) -> usize {
        let bytes = self.unflushed_bytes();
        self.flushed = self.entries.len();
        bytes
    }

    pub(super) fn lose_unflushed(&mut self) {
        self.entries.truncate(self.flushed);
    }

    pub(super) fn clear(&mut self) {
        self.truncate(0);
    }

    pub(super) fn push(&mut self, entry: E) {
        self.entries.push_back(entry);
    }

    pub(super) fn truncate(&mut self, len: usize) {
        self.entries.truncate(len);
        self.flushed = self.flushed.min(len);
    }

    /// Returns the index of the first entry for which `before` is false.
    pub(super) fn partition_point(&self, before: impl Fn(&E) -> bool) -> usize {
        let order = |entry: &E| if before(entry) { std::cmp::Ordering::Less } else { std::cmp::Ordering::Greater };
        self.entries.binary_search_by(order).unwrap_or_else(|at| at)
    }
}

/// The offset index (`.index`).
pub type OffsetIndex = Index<OffsetEntry>;
/// The time index (`.timeindex`).
pub type TimeIndex = Index<TimeEntry>;

impl Index<OffsetEntry> {
    /// Returns the last entry at or before `relative_offset`, which is where a scan for that offset starts.
    pub fn lookup(&self, relative_offset: u32) -> Option<OffsetEntry> {
        let index = self.partition_point(|entry| entry.relative_offset <= relative_offset).checked_sub(1)?;
        self.entries.get(index).copied()
    }

    pub(super) fn is_full(&self, segment_index_bytes: usize) -> bool {
        self.entries.len() >= Self::max_entries(segment_index_bytes)
    }

    pub(super) fn append(&mut self, relative_offset: u32, position: u32) {
        let is_increasing = self.entries.last().is_none_or(|last| last.relative_offset < relative_offset);
        assert!(
            is_increasing,
            "offset index entries must increase: got {relative_offset} after {:?}",
            self.entries.last()
        );
        self.entries.push_back(OffsetEntry { relative_offset, position });
    }

    /// Removes the entries at or after `relative_offset`.
    pub(super) fn truncate_to(&mut self, relative_offset: u32) {
        self.truncate(self.partition_point(|entry| entry.relative_offset < relative_offset));
    }
}

impl Index<TimeEntry> {
    /// Returns the last entry at or before `timestamp_ms`. All newer records are after that entry's offset.
    pub fn lookup(&self, timestamp_ms: i64) -> Option<TimeEntry> {
        let index = self.partition_point(|entry| entry.timestamp_ms <= timestamp_ms).checked_sub(1)?;
        self.entries.get(index).copied()
    }

    pub(super) fn is_full(&self, segment_index_bytes: usize) -> bool {
        self.entries.len() + 1 >= Self::max_entries(segment_index_bytes)
    }

    /// Adds an entry if its timestamp is larger than the last one's.
    pub(super) fn append_if_later(&mut self, timestamp_ms: i64, relative_offset: u32) {
        if timestamp_ms > self.entries.last().map_or(-1, |last| last.timestamp_ms) {
            self.entries.push_back(TimeEntry { timestamp_ms, relative_offset });
        }
    }

    /// Removes the entries at or after `relative_offset`.
    pub(super) fn truncate_to(&mut self, relative_offset: u32) {
        self.truncate(self.partition_point(|entry| entry.relative_offset < relative_offset));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lookup_finds_the_closest_earlier_entry() {
        let mut index = OffsetIndex::default();
        assert_eq!(index.lookup(9), None);
        for (offset, position) in [(3, 388), (5, 728), (7, 1068)] {
            index.append(offset, position);
        }
        let found = |offset| index.lookup(offset).map(|entry| entry.position);
        assert_eq!(
            [2, 3, 4, 5, 6, 7, 99].map(found),
            [None, Some(388), Some(388), Some(728), Some(728)].into_iter().chain([Some(1068); 2]).collect::<Vec<_>>()[..]
        );
        assert_eq!(index.bytes()[..12], [0, 0, 0, 3, 0, 0, 1, 0x84, 0, 0, 0, 5]);
        index.flush();
        index.truncate_to(5);
        assert_eq!((index.entries().len(), index.flushed()), (1, 1));
        assert_eq!(index.file_len(10 << 20, true), 10_485_760);
        assert_eq!(TimeIndex::default().file_len(10 << 20, true), 10_485_756);
    }

    #[test]
    fn the_time_index_only_grows_when_the_timestamp_increases() {
        let mut index = TimeIndex::default();
        for (timestamp, offset) in [(10, 1), (10, 2), (9, 3), (20, 4)] {
            index.append_if_later(timestamp, offset);
        }
        assert_eq!(index.entries().iter().map(|e| e.relative_offset).collect::<Vec<_>>(), [1, 4]);
        assert_eq!(index.lookup(19).unwrap().relative_offset, 1);
        assert_eq!(index.lookup(9), None);
        assert!(index.is_full(36) && !index.is_full(48));
    }
}

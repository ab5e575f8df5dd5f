//! Tracks a log's transactions: those that block `read_committed` consumers, and those that were aborted.
//!
//! A transaction is *undecided* until its marker is in the log, and *unstable* until the high watermark passes that
//! marker. The last stable offset is where the first unstable transaction starts, so everything below it is decided.
//!
//! Aborted records stay in the log. Each segment indexes the transactions whose abort markers it contains
//! (`.txnindex`), and the broker uses that to tell consumers what to skip.

use super::index::{Entry, Index};
use super::log::Log;
use super::producers::CompletedTransaction;
use super::segment::Segment;

/// A transaction index entry (34 bytes on disk).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    pub producer_id: i64,
    pub first_offset: i64,
    /// The abort marker's offset.
    pub last_offset: i64,
    /// The log's last stable offset once the high watermark passes the marker. A search for offsets below it can stop
    /// at this entry.
    pub last_stable_offset: i64,
}

impl AbortedTransaction {
    /// The entry format's version.
    pub const VERSION: i16 = 0;
}

impl Entry for AbortedTransaction {
    const LEN: usize = 34;

    fn put(&self, file: &mut Vec<u8>) {
        file.extend_from_slice(&Self::VERSION.to_be_bytes());
        for field in [self.producer_id, self.first_offset, self.last_offset, self.last_stable_offset] {
            file.extend_from_slice(&field.to_be_bytes());
        }
    }
}

/// The index of aborted transactions (`.txnindex`).
pub type TransactionIndex = Index<AbortedTransaction>;

impl Index<AbortedTransaction> {
    pub(super) fn append(&mut self, aborted: AbortedTransaction) {
        self.push(aborted);
    }

    /// Removes the transactions whose markers are at or after `offset`.
    pub(super) fn truncate_to(&mut self, offset: i64) {
        self.truncate(self.partition_point(|entry| entry.last_offset < offset));
    }

    /// Adds the aborted transactions that overlap `from..end` to `found`. Returns `true` if later segments can be
    /// skipped.
    fn collect_aborted(&self, from: i64, end: i64, found: &mut Vec<AbortedTransaction>) -> bool {
        for entry in self.entries().iter() {
            if entry.last_offset >= from && entry.first_offset < end {
                found.push(*entry);
            }
            if entry.last_stable_offset >= end {
                return true;
            }
        }
        false
    }
}

/// A log's unstable transactions.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// The first offset and producer ID of each transaction that has no marker, sorted by first offset.
    undecided: Vec<(i64, i64)>,
    /// The first offset and marker offset of each completed transaction that the high watermark may not have passed.
    decided: Vec<(i64, i64)>,
}

impl Transactions {
    /// Creates the state from the first offsets and producer IDs of the open transactions.
    pub(super) fn from_undecided(open: impl Iterator<Item = (i64, i64)>) -> Self {
        let mut transactions = Self::default();
        for (first_offset, producer_id) in open {
            transactions.begin(first_offset, producer_id);
        }
        transactions
    }

    /// Records the first batch of a transaction.
    pub(super) fn begin(&mut self, first_offset: i64, producer_id: i64) {
        debug_assert!(
            self.undecided.iter().all(|(_, producer)| *producer != producer_id),
            "a producer has two open transactions"
        );
        let index = self.undecided.partition_point(|(first, _)| *first < first_offset);
        self.undecided.insert(index, (first_offset, producer_id));
    }

    /// Records a transaction's marker. Returns the index entry if the transaction was aborted.
    pub(super) fn end(
        &mut self,
        producer_id: i64,
        completed: CompletedTransaction,
        high_watermark: i64,
    ) -> Option<AbortedTransaction> {
        let CompletedTransaction { first_offset, last_offset, aborted } = completed;
        debug_assert!(self.undecided.contains(&(first_offset, producer_id)), "a marker ends an unknown transaction");
        self.undecided.retain(|(_, producer)| *producer != producer_id);
        self.decided.retain(|(_, marker)| *marker >= high_watermark);
        self.decided.push((first_offset, last_offset));
        let last_stable_offset = self.undecided.first().map_or(last_offset + 1, |(first, _)| *first);
        aborted.then_some(AbortedTransaction { producer_id, first_offset, last_offset, last_stable_offset })
    }

    /// Returns the first offset of the earliest transaction that has no marker below the high watermark.
    pub(super) fn first_unstable_offset(&self, high_watermark: i64) -> Option<i64> {
        let undecided = self.undecided.first().map(|(first, _)| *first);
        let decided = self.decided.iter().filter(|(_, marker)| *marker >= high_watermark).map(|(first, _)| *first);
        decided.chain(undecided).min()
    }
}

impl Log {
    /// Returns the last stable offset (LSO), below which all records are committed and all transactions are decided.
    /// `read_committed` consumers stop here.
    pub fn last_stable_offset(&self) -> i64 {
        self.last_stable_offset_at(self.high_watermark)
    }

    /// Returns what the last stable offset would be at `high_watermark`, which must be at least the log's own.
    pub fn last_stable_offset_at(&self, high_watermark: i64) -> i64 {
        let unstable = self.producers.first_unstable_offset(high_watermark);
        unstable.map_or(high_watermark, |first| first.clamp(self.log_start_offset, high_watermark))
    }

    /// Returns the number of transactions that have written to the log and have no marker yet.
    pub fn open_transactions(&self) -> usize {
        self.producers.iter().filter(|(_, producer)| producer.transaction_start.is_some()).count()
    }

    /// Returns the aborted transactions for a read of `size` bytes from `offset`, in marker order. As in Kafka, this
    /// can include some past the end of the read, because that end comes from the sparse offset index.
    pub fn aborted_transactions(&self, offset: i64, size: usize) -> Vec<AbortedTransaction> {
        let first = self.segment_index(offset);
        match (first..self.segments.len()).any(|at| self.segments[at].transaction_index().is_some()) {
            true => self.aborted_between(offset, self.fetch_upper_bound_offset(first, offset, size)),
            false => Vec::new(),
        }
    }

    /// Returns the aborted transactions that overlap `from..end`, in marker order.
    pub(super) fn aborted_between(&self, from: i64, end: i64) -> Vec<AbortedTransaction> {
        let mut found = Vec::new();
        let mut indexes = self.segments.iter().skip(self.segment_index(from)).filter_map(|s| s.transaction_index());
        indexes.any(|index| index.collect_aborted(from, end, &mut found));
        found
    }

    /// Returns an offset past the end of a read of `size` bytes from `offset`, which is in the segment at
    /// `segment_index`.
    fn fetch_upper_bound_offset(&self, mut segment_index: usize, offset: i64, size: usize) -> i64 {
        let mut end = self.segments[segment_index].position_of(offset) + size;
        while end > self.segments[segment_index].size() && segment_index + 1 < self.segments.len() {
            end -= self.segments[segment_index].size();
            segment_index += 1;
        }
        let next = || self.segments.get(segment_index + 1).map(|segment| segment.base_offset());
        indexed_offset_at(&self.segments[segment_index], end).or_else(next).unwrap_or(self.log_end_offset)
    }
}

/// Returns the offset of the first index entry that points at or after `position`.
fn indexed_offset_at(segment: &Segment, position: usize) -> Option<i64> {
    let entries = segment.offset_index().entries();
    let entry = entries.get(entries.partition_point(|entry| (entry.position as usize) < position))?;
    Some(segment.base_offset() + i64::from(entry.relative_offset))
}

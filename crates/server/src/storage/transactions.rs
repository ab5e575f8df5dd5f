//! Transactions as a log sees them: which of them keep `read_committed` readers waiting, and which were aborted.
//!
//! A transaction is *undecided* until its marker is in the log, and *unstable* until the high watermark has passed that
//! marker. Below the first unstable transaction everything is decided: that is the last stable offset.
//!
//! What an aborted transaction has written stays in the log. Each segment has an index of the transactions whose abort
//! markers lie in it (`.txnindex`), from which a reader is told what to leave out.

use super::index::{Entry, Index};
use super::log::Log;
use super::producers::CompletedTransaction;
use super::segment::Segment;

/// A transaction that was aborted, as the index has it: 34 bytes in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    /// The producer's id.
    pub producer_id: i64,
    /// Offset of its first record.
    pub first_offset: i64,
    /// Offset of its marker.
    pub last_offset: i64,
    /// The last stable offset that the log has once the high watermark has passed the marker. An index is read no further
    /// for offsets below it.
    pub last_stable_offset: i64,
}

impl AbortedTransaction {
    /// Version of the entry's format.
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

    /// Drops the transactions whose markers lie at and after an offset.
    pub(super) fn truncate_to(&mut self, offset: i64) {
        self.truncate(self.point(|entry| entry.last_offset < offset));
    }

    /// Adds what a reader from `from` to below `upto` has to know to `found`; whether that is all, so that later segments
    /// need not be asked.
    fn collect(&self, from: i64, upto: i64, found: &mut Vec<AbortedTransaction>) -> bool {
        for entry in self.entries().iter() {
            if entry.last_offset >= from && entry.first_offset < upto {
                found.push(*entry);
            }
            if entry.last_stable_offset >= upto {
                return true;
            }
        }
        false
    }
}

/// The transactions of a log that are not stable.
#[derive(Clone, Debug, Default)]
pub(super) struct Transactions {
    /// First offset and producer of those that have no marker yet, in the order of their beginnings.
    undecided: Vec<(i64, i64)>,
    /// First offset and marker's offset of those that have one, as far as the high watermark may not have passed it.
    decided: Vec<(i64, i64)>,
}

impl Transactions {
    /// Those that have no marker yet.
    pub(super) fn undecided(open: impl Iterator<Item = (i64, i64)>) -> Self {
        let mut transactions = Self::default();
        open.for_each(|(first_offset, producer_id)| transactions.begin(first_offset, producer_id));
        transactions
    }

    /// A producer has written the first batch of a transaction.
    pub(super) fn begin(&mut self, first_offset: i64, producer_id: i64) {
        let at = self.undecided.partition_point(|(first, _)| *first < first_offset);
        self.undecided.insert(at, (first_offset, producer_id));
    }

    /// A marker has ended a transaction. The entry for the index, if it was aborted.
    pub(super) fn end(
        &mut self,
        producer_id: i64,
        ended: CompletedTransaction,
        high_watermark: i64,
    ) -> Option<AbortedTransaction> {
        let CompletedTransaction { first_offset, last_offset, aborted } = ended;
        self.undecided.retain(|(_, producer)| *producer != producer_id);
        self.decided.retain(|(_, marker)| *marker >= high_watermark);
        self.decided.push((first_offset, last_offset));
        let last_stable_offset = self.undecided.first().map_or(last_offset + 1, |(first, _)| *first);
        aborted.then_some(AbortedTransaction { producer_id, first_offset, last_offset, last_stable_offset })
    }

    /// Where the first transaction begins whose end is not below the high watermark.
    pub(super) fn first_unstable_offset(&self, high_watermark: i64) -> Option<i64> {
        let undecided = self.undecided.first().map(|(first, _)| *first);
        let decided = self.decided.iter().filter(|(_, marker)| *marker >= high_watermark).map(|(first, _)| *first);
        decided.chain(undecided).min()
    }
}

impl Log {
    /// Offset below which everything is committed and every transaction is decided: how far `read_committed` reads.
    pub fn last_stable_offset(&self) -> i64 {
        self.last_stable_offset_at(self.high_watermark)
    }

    /// What the last stable offset would be with a high watermark that is at least the log's own.
    pub fn last_stable_offset_at(&self, high_watermark: i64) -> i64 {
        let unstable = self.producers.first_unstable_offset(high_watermark);
        unstable.map_or(high_watermark, |first| first.clamp(self.log_start_offset, high_watermark))
    }

    /// How many transactions have written to it and have no marker yet.
    pub fn open_transactions(&self) -> usize {
        self.producers.iter().filter(|(_, producer)| producer.transaction_start.is_some()).count()
    }

    /// The aborted transactions that a reader has to know who got `size` bytes from `offset` on, in the order of their
    /// markers. There may be some beyond what it got, as in Kafka: the offset index says where that ends, and is sparse.
    pub fn aborted_transactions(&self, offset: i64, size: usize) -> Vec<AbortedTransaction> {
        let first = self.segment_index(offset);
        match (first..self.segments.len()).any(|at| self.segments[at].transaction_index().is_some()) {
            true => self.aborted_between(offset, self.offset_beyond(first, offset, size)),
            false => Vec::new(),
        }
    }

    /// The aborted transactions that have something between two offsets, in the order of their markers.
    pub(super) fn aborted_between(&self, from: i64, upto: i64) -> Vec<AbortedTransaction> {
        let mut found = Vec::new();
        let mut indexes = self.segments.iter().skip(self.segment_index(from)).filter_map(|s| s.transaction_index());
        indexes.any(|index| index.collect(from, upto, &mut found));
        found
    }

    /// An offset that does not lie in the `size` bytes from `offset` on, which lies in the segment `at`.
    fn offset_beyond(&self, mut at: usize, offset: i64, size: usize) -> i64 {
        let mut end = self.segments[at].position_of(offset) + size;
        while end > self.segments[at].size() && at + 1 < self.segments.len() {
            end -= self.segments[at].size();
            at += 1;
        }
        let next = || self.segments.get(at + 1).map(|segment| segment.base_offset());
        indexed_at(&self.segments[at], end).or_else(next).unwrap_or(self.log_end_offset)
    }
}

/// The offset of the first entry of a segment's offset index that points at a position or behind it.
fn indexed_at(segment: &Segment, position: usize) -> Option<i64> {
    let entries = segment.offset_index().entries();
    let entry = entries.get(entries.partition_point(|entry| (entry.position as usize) < position))?;
    Some(segment.base_offset() + i64::from(entry.relative_offset))
}

//! The state of all of a log's producers, and the snapshots that restore it.
//!
//! A snapshot is a file next to the segments, such as `00000000000000000032.snapshot`. It has each producer's state at
//! one offset, but only the producer's last batch. The log takes a snapshot on every roll and on a clean shutdown.
//! After a crash or truncation, it loads the newest usable snapshot and replays the log from there. This restores each
//! producer's last five batches, to the extent that they come after the snapshot.

use super::producers::{Origin, ProducerAppend, ProducerEntry, RememberedBatch};
use super::transactions::{AbortedTransaction, Transactions};
use crate::base::OrdMap;
use crate::wire::ErrorCode;
use crate::wire::records::BatchHeader;
use bytes::Bytes;
use std::sync::Arc;

/// A producer snapshot file: a version and checksum, then 46 bytes per producer.
#[derive(Clone, Debug)]
pub struct Snapshot {
    offset: i64,
    producers: Arc<[(i64, ProducerEntry)]>,
    is_flushed: bool,
}

impl Snapshot {
    /// Returns the offset that the snapshot covers the log up to, which is also its file name.
    pub fn offset(&self) -> i64 {
        self.offset
    }

    /// Returns the producers, sorted by ID.
    pub fn producers(&self) -> &[(i64, ProducerEntry)] {
        &self.producers
    }

    pub fn file_len(&self) -> usize {
        10 + 46 * self.producers.len()
    }

    /// Returns `true` if the file is on disk and not just in the page cache.
    pub fn is_flushed(&self) -> bool {
        self.is_flushed
    }
}

/// A log's producer state.
#[derive(Clone, Debug, Default)]
pub struct Producers {
    entries: OrdMap<i64, Arc<ProducerEntry>>,
    transactions: Transactions,
    snapshots: Vec<Snapshot>,
    /// The entries reflect the log up to this offset.
    end_offset: i64,
    /// No snapshot is taken at or below this offset.
    last_snapshot_offset: i64,
}

impl Producers {
    pub fn get(&self, producer_id: i64) -> Option<&ProducerEntry> {
        self.entries.get(&producer_id).map(|entry| &**entry)
    }

    /// Returns all producers in ID order.
    pub fn iter(&self) -> impl Iterator<Item = (i64, &ProducerEntry)> {
        self.entries.iter().map(|(id, entry)| (*id, &**entry))
    }

    /// Returns the snapshot files, oldest first.
    pub fn snapshots(&self) -> &[Snapshot] {
        &self.snapshots
    }

    /// Returns the first offset of the earliest transaction that has no marker below the high watermark.
    pub(super) fn first_unstable_offset(&self, high_watermark: i64) -> Option<i64> {
        self.transactions.first_unstable_offset(high_watermark)
    }

    /// Validates a batch before the leader appends it. For a duplicate, returns the original batch.
    ///
    /// # Errors
    /// See [`ProducerAppend::stored`].
    pub fn check(
        &self,
        header: &BatchHeader,
        bytes: &Bytes,
        origin: Origin,
    ) -> Result<Option<RememberedBatch>, ErrorCode> {
        if header.producer_id < 0 {
            return Ok(None);
        }
        let empty_entry = ProducerEntry::default();
        let entry = self.get(header.producer_id).unwrap_or(&empty_entry);
        if origin == Origin::Client
            && let Some(duplicate) = entry.duplicate_of(header)
        {
            return Ok(Some(duplicate));
        }
        ProducerAppend::new(entry, origin).stored(header, bytes).map(|_| None)
    }

    /// Applies a batch that is in the log. If it's an abort marker, returns the aborted transaction.
    pub(super) fn apply_batch(
        &mut self,
        header: &BatchHeader,
        bytes: &Bytes,
        high_watermark: i64,
    ) -> Option<AbortedTransaction> {
        if header.producer_id < 0 {
            return None;
        }
        let entry = self.entries.entry(header.producer_id).or_default();
        let mut append = ProducerAppend::new(entry, Origin::Replication);
        // A leader already validated the batch. If it still fails (a non-transactional batch inside a transaction),
        // ignore it.
        let completed = append.stored(header, bytes).ok()?;
        let (old_txn_start, new_txn_start) = (entry.transaction_start, append.new.transaction_start);
        Arc::make_mut(entry).update(append.new);
        if let Some(first_offset) = new_txn_start.filter(|_| old_txn_start.is_none()) {
            self.transactions.begin(first_offset, header.producer_id);
        }
        self.transactions.end(header.producer_id, completed?, high_watermark)
    }

    /// Records that the entries reflect the log up to `offset`.
    pub(super) fn set_end_offset(&mut self, offset: i64) {
        self.end_offset = offset;
    }

    /// Returns `true` if there are no producers even though the state covers the log up to `offset`.
    pub(super) fn is_empty_at(&self, offset: i64) -> bool {
        self.entries.is_empty() && self.end_offset >= offset
    }

    pub(super) fn end_offset(&self) -> i64 {
        self.end_offset
    }

    /// Takes a snapshot and returns its size in bytes. Returns `None` if the last snapshot is already up to date.
    pub(super) fn take_snapshot(&mut self) -> Option<usize> {
        if self.end_offset <= self.last_snapshot_offset {
            return None;
        }
        let last_batch_only = |(id, entry): (i64, &ProducerEntry)| {
            let batches = entry.batches.last().copied().into_iter().collect();
            (id, ProducerEntry { batches, ..entry.clone() })
        };
        let producers = self.iter().map(last_batch_only).collect();
        let snapshot = Snapshot { offset: self.end_offset, producers, is_flushed: false };
        let len = snapshot.file_len();
        self.snapshots.retain(|other| other.offset != snapshot.offset);
        let index = self.snapshots.partition_point(|other| other.offset < snapshot.offset);
        self.snapshots.insert(index, snapshot);
        self.last_snapshot_offset = self.end_offset;
        Some(len)
    }

    /// Restores the state from the newest snapshot at or before `end`. The caller must replay the log from that
    /// snapshot's offset.
    pub(super) fn reload(&mut self, log_start: i64, end: i64) {
        self.snapshots.retain(|snapshot| snapshot.offset <= end && snapshot.offset > log_start);
        if end == self.end_offset {
            self.on_log_start_offset_changed(log_start);
            return;
        }
        let newest = self.snapshots.last();
        self.end_offset = newest.map_or(log_start, |snapshot| snapshot.offset);
        self.last_snapshot_offset = self.end_offset;
        let producers = newest.map(|snapshot| snapshot.producers.clone());
        let entries = producers.iter().flat_map(|p| p.iter());
        self.entries = entries.map(|(id, entry)| (*id, Arc::new(entry.clone()))).collect();
        let open = self.entries.iter().filter_map(|(id, entry)| Some((entry.transaction_start?, *id)));
        self.transactions = Transactions::from_undecided(open);
    }

    pub(super) fn on_log_start_offset_changed(&mut self, log_start: i64) {
        self.end_offset = self.end_offset.max(log_start);
        self.last_snapshot_offset = self.snapshots.last().map_or(log_start, |snapshot| snapshot.offset);
    }

    /// Clears all state for a log that restarts at `offset`.
    pub(super) fn clear(&mut self, offset: i64) {
        *self = Self { end_offset: offset, ..Self::default() };
    }

    /// Drops the in-memory state and keeps only the snapshot files, as after a process restart.
    pub(super) fn reset_in_memory_state(&mut self) {
        *self = Self { snapshots: std::mem::take(&mut self.snapshots), ..Self::default() };
    }

    /// Removes the snapshots that don't match a segment, except for the newest one if it's past the last segment's base
    /// offset.
    pub(super) fn remove_stray_snapshots(&mut self, segment_bases: &[i64]) {
        let newest = self.snapshots.last().map(|snapshot| snapshot.offset);
        let last_base = segment_bases.last().copied();
        self.snapshots.retain(|snapshot| {
            let is_past_last_segment = Some(snapshot.offset) == newest && Some(snapshot.offset) > last_base;
            is_past_last_segment || segment_bases.contains(&snapshot.offset)
        });
    }

    /// Removes the snapshots of deleted segments.
    pub(super) fn remove_snapshots(&mut self, should_remove: impl Fn(i64) -> bool) {
        self.snapshots.retain(|snapshot| !should_remove(snapshot.offset));
    }

    /// Removes the snapshot at `offset` and returns its size, if there was one.
    pub(super) fn remove_snapshot_at(&mut self, offset: i64) -> Option<usize> {
        let index = self.snapshots.iter().position(|snapshot| snapshot.offset == offset)?;
        Some(self.snapshots.remove(index).file_len())
    }

    /// Flushes the snapshots. Returns the number of files and bytes flushed.
    pub(super) fn flush(&mut self) -> (u32, usize) {
        let dirty = self.snapshots.iter_mut().filter(|snapshot| !snapshot.is_flushed);
        dirty.fold((0, 0), |(files, bytes), snapshot| {
            snapshot.is_flushed = true;
            (files + 1, bytes + snapshot.file_len())
        })
    }

    pub(super) fn lose_power(&mut self) {
        self.snapshots.retain(|snapshot| snapshot.is_flushed);
    }

    /// Expires the producer IDs that have no open transaction and have been idle for `expiration_ms`
    /// (`producer.id.expiration.ms`, 1 day). The broker checks on startup and every
    /// `producer.id.expiration.check.interval.ms` (10 min).
    pub fn expire(&mut self, now_ms: i64, expiration_ms: i64) {
        let is_active = |entry: &ProducerEntry| {
            entry.transaction_start.is_some() || now_ms - entry.last_timestamp_ms < expiration_ms
        };
        let expired: Vec<i64> = self.iter().filter(|(_, entry)| !is_active(entry)).map(|(id, _)| id).collect();
        for id in &expired {
            self.entries.remove(id);
        }
    }
}

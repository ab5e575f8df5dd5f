//! One replica's metadata log: its batches, the start offset of each leader epoch, and its snapshots.

use super::voters::{Voters, from_record, to_record};
use crate::base::{SortedMap, Vector};
use crate::machine::Fact;
use crate::wire::VersionedRecord;
use crate::wire::control::{self, Control};
use crate::wire::messages::VotersRecord;
use crate::wire::records::{self, BatchHeader};
use bytes::{Bytes, BytesMut};
use std::sync::Arc;

/// The end of a log or snapshot: an offset, and the epoch of the record before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct OffsetAndEpoch {
    pub offset: i64,
    pub epoch: i32,
}

/// Orders by epoch, then by offset. A log that ends in a later epoch is more up to date than a longer one.
impl Ord for OffsetAndEpoch {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.epoch, self.offset).cmp(&(other.epoch, other.offset))
    }
}

impl PartialOrd for OffsetAndEpoch {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

/// The result of comparing a follower's log end with the leader's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    /// The follower's log is a prefix of the leader's, so the fetch can be served.
    Valid,
    /// The logs diverge. Contains the leader's end of the last epoch that they might share, which the follower
    /// truncates to.
    Diverging(OffsetAndEpoch),
    /// The follower's log ends before the leader's starts, so it must fetch this snapshot first.
    Snapshot(OffsetAndEpoch),
}

#[derive(Clone, Debug)]
pub struct LogBatch {
    pub header: BatchHeader,
    /// The whole batch, including the header.
    pub bytes: Bytes,
}

impl LogBatch {
    /// Returns the trace fact that says a node knows this batch is committed.
    pub fn committed_fact(&self) -> Fact {
        Fact::MetadataCommitted {
            base_offset: self.header.base_offset,
            last_offset: self.header.last_offset(),
            epoch: self.header.leader_epoch,
            crc: self.header.crc,
        }
    }

    /// Returns the voter IDs if the batch contains a voters record.
    pub fn voters(&self) -> Option<Vec<i32>> {
        let last_record = self.header.is_control().then(|| voters_records(&self.bytes)).into_iter().flatten().last();
        last_record.map(|(_, record)| record.voters.iter().map(|voter| voter.voter_id.0).collect())
    }

    /// Returns the batch's metadata records with their offsets. For a control batch, returns the `kraft.version` level
    /// as an ordinary feature level record.
    ///
    /// # Panics
    /// Panics if the batch can't be decoded. Only controllers write to the metadata log, and replication verifies
    /// checksums.
    pub fn metadata_records(&self) -> Vec<(i64, VersionedRecord)> {
        let records = records::decode(&self.bytes).expect("batches in the metadata log should be valid");
        if self.header.is_control() {
            let level =
                |(offset, record): (i64, records::Record)| Some((offset, control::kraft_version_level(&record)?));
            return records.into_iter().filter_map(level).collect();
        }
        let decode = |(offset, record): (i64, records::Record)| {
            let value = record.value.expect("a metadata record should have a value");
            (offset, VersionedRecord::decode(&value).expect("a metadata record should decode"))
        };
        records.into_iter().map(decode).collect()
    }
}

/// One replica's metadata log. It outlives the process, but only flushed records are durable. Clones share their data.
#[derive(Clone, Debug, Default)]
pub struct MetadataLog {
    start_offset: i64,
    end_offset: i64,
    flushed_offset: i64,
    high_watermark: i64,
    batches: Vector<LogBatch>,
    /// Each epoch and its start offset.
    epochs: Vector<(i32, i64)>,
    snapshots: SortedMap<OffsetAndEpoch, Bytes>,
    /// The voters records that apply to this log, with their offsets. The set that the disk was formatted with has
    /// offset -1.
    voters: Vector<(i64, Arc<Voters>)>,
}

impl MetadataLog {
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates the empty log of a controller whose disk was formatted with these voters (`kafka-storage.sh format
    /// --initial-controllers`).
    pub fn formatted(voters: Voters) -> Self {
        Self { voters: Vector::unit((BOOTSTRAP_VOTERS_OFFSET, Arc::new(voters))), ..Self::default() }
    }

    /// Returns the latest voter set, if the log has one.
    pub fn voters(&self) -> Option<&Voters> {
        self.voters.back().map(|(_, voters)| &**voters)
    }

    /// Returns the offset of the last voters record, or -1 if the voters come from formatting the disk.
    pub(super) fn voters_offset(&self) -> Option<i64> {
        self.voters.back().map(|(offset, _)| *offset)
    }

    /// Returns the last voters record before `offset`, for use in a snapshot.
    pub fn voters_record_before(&self, offset: i64) -> Option<VotersRecord> {
        self.voters.iter().take_while(|(at, _)| *at < offset).last().map(|(_, voters)| to_record(voters))
    }

    pub fn start_offset(&self) -> i64 {
        self.start_offset
    }

    pub fn end_offset(&self) -> i64 {
        self.end_offset
    }

    /// Returns the epoch of the last record, or a newer epoch that starts at the end of the log (`lastFetchedEpoch`).
    pub fn last_epoch(&self) -> i32 {
        let latest = self.epochs.back().map(|(epoch, _)| *epoch);
        latest.or(self.latest_snapshot().map(|id| id.epoch)).unwrap_or(0)
    }

    pub fn end(&self) -> OffsetAndEpoch {
        OffsetAndEpoch { offset: self.end_offset, epoch: self.last_epoch() }
    }

    /// Returns the offset below which this replica knows that everything is committed. It never decreases while the
    /// process runs, whereas the replica's own high watermark is unknown after it becomes leader.
    pub fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    /// Returns the batches in order, starting with the one that contains `offset`.
    pub fn batches_from(&self, offset: i64) -> impl Iterator<Item = &LogBatch> {
        let first = match self.batches.binary_search_by_key(&offset, |batch| batch.header.last_offset()) {
            Ok(index) | Err(index) => index,
        };
        (first..self.batches.len()).map(|index| &self.batches[index])
    }

    /// Reads whole batches from `offset`, up to `max_bytes`. The first batch is returned even if it's larger.
    pub fn read(&self, offset: i64, max_bytes: usize) -> Bytes {
        let mut batches = self.batches_from(offset).peekable();
        let Some(first) = batches.next() else { return Bytes::new() };
        // A replica usually needs only one batch. Skip the copy so that all replicas share its bytes.
        if batches.peek().is_none_or(|second| first.bytes.len() + second.bytes.len() > max_bytes) {
            return first.bytes.clone();
        }
        let mut out = BytesMut::from(&first.bytes[..]);
        for batch in batches {
            if out.len() + batch.bytes.len() > max_bytes {
                break;
            }
            out.extend_from_slice(&batch.bytes);
        }
        out.freeze()
    }

    /// Appends a batch as the leader, assigning it the next offsets and `epoch`.
    pub(super) fn append_as_leader(&mut self, batch: &Bytes, epoch: i32) {
        let bytes = records::stamp(batch, self.end_offset, epoch);
        let header = records::header(&bytes).expect("the leader should build complete batches");
        self.push(LogBatch { header, bytes });
        self.flush();
    }

    /// Appends batches from the leader of `epoch`, stopping at the first one that's corrupt or has a later epoch.
    /// Returns `false` if the offsets don't continue from the end of the log.
    pub(super) fn append_as_follower(&mut self, batches: Bytes, epoch: i32) -> bool {
        for (_, bytes) in records::split(batches).unwrap_or_default() {
            let Ok(header) = records::check_crc(&bytes) else { return true };
            if header.leader_epoch > epoch {
                return true;
            }
            if header.base_offset != self.end_offset {
                return false;
            }
            self.push(LogBatch { header, bytes });
        }
        true
    }

    fn push(&mut self, batch: LogBatch) {
        debug_assert!(batch.header.base_offset == self.end_offset, "the metadata log's offsets must be consecutive");
        self.begin_epoch(batch.header.leader_epoch);
        if batch.header.is_control() {
            for (offset, record) in voters_records(&batch.bytes) {
                self.voters.push_back((offset, Arc::new(from_record(&record))));
            }
        }
        self.end_offset = batch.header.next_offset();
        self.batches.push_back(batch);
    }

    /// Records that a new leader epoch starts at the end of the log.
    pub(super) fn begin_epoch(&mut self, epoch: i32) {
        if self.epochs.back().is_none_or(|(last, _)| *last < epoch) {
            while self.epochs.back().is_some_and(|(_, start)| *start >= self.end_offset) {
                self.epochs.pop_back();
            }
            self.epochs.push_back((epoch, self.end_offset));
        }
    }

    pub(super) fn flush(&mut self) {
        self.flushed_offset = self.end_offset;
    }

    /// Returns the log as it is after a process restart. All written records survive, but the replica must learn the
    /// high watermark again.
    pub fn reopened(&self) -> Self {
        let mut log = self.clone();
        log.truncate(log.end_offset);
        log.high_watermark = log.start_offset;
        log
    }

    /// Returns the log as it is after a power loss. Only flushed records survive. Voters flush on every append, but
    /// observers don't.
    pub fn after_power_loss(&self) -> Self {
        let mut log = self.reopened();
        log.truncate(log.flushed_offset.max(log.start_offset));
        log
    }

    pub(super) fn advance_high_watermark(&mut self, offset: i64) {
        self.high_watermark = self.high_watermark.max(offset);
    }

    /// Returns the end offset (exclusive) of `epoch`, or of the closest earlier epoch if this log doesn't have it.
    pub fn end_of_epoch(&self, epoch: i32) -> OffsetAndEpoch {
        if epoch >= self.last_epoch() {
            return self.end();
        }
        let later = self.epochs.iter().position(|(e, _)| *e > epoch);
        let end = later.map_or(self.end_offset, |index| self.epochs[index].1);
        match later.and_then(|index| index.checked_sub(1)) {
            Some(index) => OffsetAndEpoch { offset: end, epoch: self.epochs[index].0 },
            None => match self.earliest_snapshot() {
                Some(oldest) if oldest.offset == end => oldest,
                _ => OffsetAndEpoch { offset: end, epoch },
            },
        }
    }

    /// Checks a follower's fetch offset and last epoch against this log.
    pub fn validate(&self, offset: i64, epoch: i32) -> Validity {
        if self.start_offset == 0 && offset == 0 {
            return Validity::Valid;
        }
        if let Some(oldest) = self.earliest_snapshot() {
            let is_before_snapshot = offset < self.start_offset || epoch < oldest.epoch;
            if is_before_snapshot || (offset == self.start_offset && epoch != oldest.epoch) {
                return Validity::Snapshot(self.latest_snapshot().expect("the log should have at least one snapshot"));
            }
        }
        let end = self.end_of_epoch(epoch);
        if end.epoch == epoch && end.offset >= offset { Validity::Valid } else { Validity::Diverging(end) }
    }

    /// Returns the offset to truncate to, given the leader's diverging epoch and its end offset.
    pub(super) fn truncation_offset(&self, leader_end: OffsetAndEpoch) -> i64 {
        if leader_end.epoch == 0 {
            return leader_end.offset.min(self.end_offset);
        }
        let local_end = self.end_of_epoch(leader_end.epoch);
        if local_end.epoch == leader_end.epoch { local_end.offset.min(leader_end.offset) } else { local_end.offset }
    }

    /// Removes everything from `offset` on.
    pub(super) fn truncate(&mut self, offset: i64) {
        while self.batches.back().is_some_and(|batch| batch.header.last_offset() >= offset) {
            self.batches.pop_back();
        }
        while self.epochs.back().is_some_and(|(_, start)| *start >= offset) {
            self.epochs.pop_back();
        }
        while self.voters.back().is_some_and(|(at, _)| *at >= offset) {
            self.voters.pop_back();
        }
        let last = self.batches.back().map_or(self.start_offset, |batch| batch.header.next_offset());
        self.end_offset = last;
        self.flushed_offset = self.flushed_offset.min(last);
    }
}

/// The pseudo-offset of the voter set that the disk was formatted with.
pub(super) const BOOTSTRAP_VOTERS_OFFSET: i64 = -1;

/// Returns the voters records in a control batch, with their offsets.
fn voters_records(batch: &Bytes) -> Vec<(i64, VotersRecord)> {
    let records = records::decode(batch).unwrap_or_default().into_iter();
    let voters = records.filter_map(|(offset, record)| match control::read(&record) {
        Ok(Control::Voters(record)) => Some((offset, record)),
        _ => None,
    });
    voters.collect()
}

/// Snapshots (KIP-630). A snapshot stores the state up to an offset and replaces the log before that offset.
impl MetadataLog {
    pub fn latest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshots.last_key_value().map(|(id, _)| *id)
    }

    pub fn earliest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshots.first_key_value().map(|(id, _)| *id)
    }

    pub fn snapshot(&self, id: OffsetAndEpoch) -> Option<&Bytes> {
        self.snapshots.get(&id)
    }

    /// Stores a snapshot of the committed state up to `offset`, and deletes earlier batches and snapshots.
    ///
    /// # Panics
    /// Panics if this replica doesn't know that `offset` is committed.
    pub fn keep_snapshot(&mut self, offset: i64, content: Bytes) {
        assert!(
            (self.start_offset..=self.high_watermark).contains(&offset),
            "cannot snapshot up to offset {offset}: the high watermark is {}",
            self.high_watermark
        );
        let epoch = self.epochs.iter().rev().find(|(_, start)| *start < offset).map_or(0, |(epoch, _)| *epoch);
        self.snapshots = SortedMap::from([(OffsetAndEpoch { offset, epoch }, content)]);
        while self.batches.front().is_some_and(|batch| batch.header.last_offset() < offset) {
            self.batches.pop_front();
        }
        while self.epochs.len() > 1 && self.epochs[1].1 <= offset {
            self.epochs.pop_front();
        }
        if let Some((_, start)) = self.epochs.front_mut() {
            *start = (*start).max(offset);
        }
        while self.voters.len() > 1 && self.voters[1].0 < offset {
            self.voters.pop_front();
        }
        self.start_offset = offset;
    }

    /// Replaces the whole log with the leader's snapshot.
    pub(super) fn reset_to_snapshot(&mut self, id: OffsetAndEpoch, content: Bytes) {
        let batches = records::split(content.clone()).unwrap_or_default().into_iter();
        let last_record =
            batches.filter(|(header, _)| header.is_control()).flat_map(|(_, batch)| voters_records(&batch)).last();
        *self = Self {
            voters: last_record
                .map(|(_, record)| (id.offset - 1, Arc::new(from_record(&record))))
                .into_iter()
                .collect(),
            start_offset: id.offset,
            end_offset: id.offset,
            flushed_offset: id.offset,
            high_watermark: id.offset.max(self.high_watermark),
            snapshots: SortedMap::from([(id, content)]),
            ..Self::default()
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::records::Record;

    /// Builds a log whose epochs end at the given offsets, with one record per batch.
    fn log(epochs: &[(i32, i64)]) -> MetadataLog {
        let mut log = MetadataLog::new();
        for (epoch, end) in epochs {
            while log.end_offset() < *end {
                log.append_as_leader(&records::build(&[Record::default()]), *epoch);
            }
        }
        log
    }

    fn at(offset: i64, epoch: i32) -> OffsetAndEpoch {
        OffsetAndEpoch { offset, epoch }
    }

    #[test]
    fn an_epoch_ends_where_the_next_one_starts() {
        let log = log(&[(1, 3), (4, 5), (6, 9)]);
        let ends: Vec<_> = (0..=7).map(|epoch| log.end_of_epoch(epoch)).collect();
        let (one, four, six) = (at(3, 1), at(5, 4), at(9, 6));
        assert_eq!(ends, [at(0, 0), one, one, one, four, four, six, six]);
    }

    #[test]
    fn a_fetch_is_only_valid_on_a_common_prefix() {
        let log = log(&[(1, 3), (4, 5), (6, 9)]);
        for (offset, epoch) in [(0, 0), (0, 9), (2, 1), (3, 1), (5, 4), (9, 6)] {
            assert_eq!(log.validate(offset, epoch), Validity::Valid, "{offset} in epoch {epoch}");
        }
        assert_eq!(log.validate(4, 1), Validity::Diverging(at(3, 1)), "the follower's epoch is longer");
        assert_eq!(log.validate(4, 3), Validity::Diverging(at(3, 1)), "the leader doesn't have this epoch");
        assert_eq!(log.validate(10, 6), Validity::Diverging(at(9, 6)));
        assert_eq!(log.validate(1, 0), Validity::Diverging(at(0, 0)));
    }

    #[test]
    fn a_follower_truncates_to_the_earlier_epoch_end() {
        let mut follower = log(&[(1, 3), (2, 6)]);
        assert_eq!(follower.truncation_offset(at(5, 2)), 5);
        assert_eq!(follower.truncation_offset(at(9, 2)), 6);
        assert_eq!(follower.truncation_offset(at(2, 1)), 2);
        assert_eq!(follower.truncation_offset(at(4, 3)), 6, "an unknown epoch is resolved in the next round");
        follower.truncate(2);
        assert_eq!((follower.end(), follower.batches_from(0).count()), (at(2, 1), 2));
        follower.truncate(0);
        assert_eq!(follower.end(), at(0, 0));
    }

    #[test]
    fn a_snapshot_replaces_the_log_before_it() {
        let mut log = log(&[(1, 3), (2, 6)]);
        log.advance_high_watermark(6);
        log.keep_snapshot(3, "state".into());
        assert_eq!((log.start_offset(), log.end_offset(), log.latest_snapshot()), (3, 6, Some(at(3, 1))));
        assert_eq!(log.validate(3, 1), Validity::Valid, "the fetch continues from the snapshot");
        assert_eq!(log.validate(4, 2), Validity::Valid);
        for (offset, epoch) in [(2, 1), (3, 2), (5, 0)] {
            assert_eq!(log.validate(offset, epoch), Validity::Snapshot(at(3, 1)), "{offset} in epoch {epoch}");
        }
        let mut other = MetadataLog::new();
        other.reset_to_snapshot(at(3, 1), "state".into());
        assert_eq!((other.end(), other.high_watermark()), (at(3, 1), 3));
    }

    #[test]
    fn only_a_power_loss_drops_unflushed_records() {
        let leader_log = log(&[(1, 3)]);
        let mut follower = log(&[(1, 2)]);
        assert!(follower.append_as_follower(leader_log.read(2, 1), 1));
        follower.begin_epoch(5);
        assert_eq!(follower.last_epoch(), 5);
        assert_eq!(follower.reopened().end(), at(3, 1), "an epoch without records is forgotten");
        assert_eq!(follower.after_power_loss().end(), at(2, 1));
        follower.flush();
        assert_eq!(follower.after_power_loss().end(), at(3, 1));
    }

    #[test]
    fn a_follower_rejects_corrupt_batches_later_epochs_and_gaps() {
        let leader_log = log(&[(1, 2), (3, 4)]);
        let mut follower = MetadataLog::new();
        assert!(
            follower.append_as_follower(leader_log.read(0, usize::MAX), 2),
            "batches from a later epoch are skipped"
        );
        assert_eq!(follower.end(), at(2, 1));
        let mut corrupt = leader_log.read(2, usize::MAX).to_vec();
        *corrupt.last_mut().unwrap() ^= 1;
        assert!(follower.append_as_follower(corrupt.into(), 3));
        assert_eq!(follower.end(), at(3, 3), "the append stops at the corrupt batch");
        assert!(
            !follower.append_as_follower(leader_log.read(1, 1), 3),
            "offsets must continue from the log end offset"
        );
    }
}

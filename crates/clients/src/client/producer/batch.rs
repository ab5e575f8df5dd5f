//! A batch of records for one partition (`ProducerBatch`, `MemoryRecordsBuilder`).

use crate::base::{OrdMap, SimDuration, SimTime, TopicPartition, Vector};
use crate::wire::Compression;
use crate::wire::records::{self, HEADER_LEN, ProducerStamp, Record};
use bytes::Bytes;
use std::sync::Arc;

/// A batch's ID within its producer. IDs increase in creation order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BatchId(pub(super) u64);

/// A producer's compression settings.
#[derive(Clone, Copy, Debug)]
pub(super) struct Codec {
    pub(super) compression: Compression,
    pub(super) level: i32,
}

/// A safety margin on the estimated compressed size (`COMPRESSION_RATE_ESTIMATION_FACTOR`).
const ESTIMATION_FACTOR: f32 = 1.05;

#[derive(Clone, Debug)]
pub(super) struct Batch {
    pub(super) partition: TopicPartition,
    records: Vector<Record>,
    /// When `send` was called for each record.
    send_times: Vec<SimTime>,
    /// The uncompressed size of the records.
    records_size: usize,
    /// The size limit, which only the first record may exceed.
    write_limit: usize,
    /// The bytes of `buffer.memory` that it has reserved.
    pub(super) memory: u64,
    pub(super) created_at: SimTime,
    last_attempt_at: SimTime,
    /// How long to wait after the last attempt.
    backoff: SimDuration,
    /// The number of times it has been requeued for a retry.
    pub(super) attempts: u32,
    /// It accepts no more records.
    closed: bool,
    codec: Codec,
    /// The expected compressed size per byte of records.
    estimated_ratio: f32,
    encoded: Option<Bytes>,
    stamp: ProducerStamp,
    is_transactional: bool,
    /// Its sequence number has changed since it was last sent.
    reopened: bool,
    leader_epoch: Option<i32>,
    attempts_at_leader_change: u32,
}

impl Batch {
    /// Creates an empty batch. `size` must be large enough for the first record.
    pub(super) fn new(
        partition: TopicPartition,
        codec: Codec,
        estimated_ratio: f32,
        size: usize,
        now: SimTime,
    ) -> Self {
        Self {
            partition,
            records: Vector::new(),
            send_times: Vec::new(),
            records_size: 0,
            write_limit: size,
            memory: 0,
            created_at: now,
            last_attempt_at: now,
            backoff: SimDuration::ZERO,
            attempts: 0,
            closed: false,
            codec,
            estimated_ratio,
            encoded: None,
            stamp: ProducerStamp::NONE,
            is_transactional: false,
            reopened: false,
            leader_epoch: None,
            attempts_at_leader_change: 0,
        }
    }

    /// Appends a record. If there's no room, closes the batch to further appends and returns `false`.
    pub(super) fn try_append(&mut self, record: &Record, sent_at: SimTime) -> bool {
        let base_timestamp = self.records.front().unwrap_or(record).timestamp_ms;
        let size =
            records::record_size(record, record.timestamp_ms.wrapping_sub(base_timestamp), self.records.len() as i64);
        let has_room = self.records.is_empty() || self.estimated_size() + size <= self.write_limit;
        if self.is_full() || !has_room {
            self.closed = true;
            return false;
        }
        self.records_size += size;
        self.records.push_back(record.clone());
        self.send_times.push(sent_at);
        true
    }

    /// Returns the size in bytes, which is an estimate until a compressed batch is encoded.
    pub(super) fn estimated_size(&self) -> usize {
        match (&self.encoded, self.codec.compression) {
            (Some(bytes), _) => bytes.len(),
            (None, Compression::None) => HEADER_LEN + self.records_size,
            (None, _) => HEADER_LEN + (self.records_size as f32 * self.estimated_ratio * ESTIMATION_FACTOR) as usize,
        }
    }

    /// Returns the size of the records plus the size of the encoded batch, because it keeps both.
    pub(super) fn held_bytes(&self) -> usize {
        self.records_size + self.encoded.as_ref().map_or(0, Bytes::len)
    }

    pub(super) fn is_full(&self) -> bool {
        self.closed || (!self.records.is_empty() && self.write_limit <= self.estimated_size())
    }

    pub(super) fn records(&self) -> &Vector<Record> {
        &self.records
    }

    pub(super) fn send_times(&self) -> impl Iterator<Item = SimTime> {
        self.send_times.iter().copied()
    }

    pub(super) fn record_count(&self) -> u32 {
        self.records.len() as u32
    }

    /// Closes, encodes, and compresses the batch. Returns the compression ratio, on the first call only.
    pub(super) fn close(&mut self) -> Option<f32> {
        self.closed = true;
        self.reopened = false;
        if self.encoded.is_some() {
            return None;
        }
        let Codec { compression, level } = self.codec;
        let bytes = records::build_with(self.records.iter(), compression, level, self.stamp);
        let ratio = (bytes.len() - HEADER_LEN) as f32 / self.records_size as f32;
        self.encoded = Some(if self.is_transactional { records::in_transaction(&bytes) } else { bytes });
        Some(ratio)
    }

    /// Returns the encoded batch and its checksum.
    ///
    /// # Panics
    /// Panics if the batch isn't closed.
    pub(super) fn encoded(&self) -> (Bytes, u32) {
        let bytes = self.encoded.clone().expect("a batch is closed before it is sent");
        let crc = records::header(&bytes).expect("it was just built").crc;
        (bytes, crc)
    }

    /// Returns the ratio of compressed to uncompressed size, or 1 if the batch isn't closed.
    pub(super) fn compression_ratio(&self) -> f32 {
        self.encoded.as_ref().map_or(1.0, |bytes| (bytes.len() - HEADER_LEN) as f32 / self.records_size as f32)
    }

    pub(super) fn stamp(&self) -> ProducerStamp {
        self.stamp
    }

    pub(super) fn has_sequence(&self) -> bool {
        self.stamp.base_sequence >= 0
    }

    /// Returns the last record's sequence number, which overflows as it does in Java.
    pub(super) fn last_sequence(&self) -> i32 {
        self.stamp.base_sequence.wrapping_add(self.records.len() as i32 - 1)
    }

    /// Sets the producer ID, epoch, and base sequence.
    pub(super) fn set_stamp(&mut self, stamp: ProducerStamp) {
        self.stamp = stamp;
        self.encoded = self.encoded.as_ref().map(|bytes| records::restamp(bytes, stamp));
    }

    /// Marks the batch as transactional. Call this before closing it.
    pub(super) fn join_transaction(&mut self) {
        self.is_transactional = true;
    }

    /// Renumbers a batch that has already been sent.
    pub(super) fn reset_stamp(&mut self, stamp: ProducerStamp) {
        self.reopened = true;
        self.set_stamp(stamp);
    }

    /// Returns whether its sequence number has changed since it was sent.
    pub(super) fn sequence_has_been_reset(&self) -> bool {
        self.reopened
    }

    /// Counts a failed attempt and starts the backoff.
    pub(super) fn mark_reenqueued(&mut self, now: SimTime, backoff: SimDuration) {
        self.attempts += 1;
        self.last_attempt_at = now;
        self.backoff = backoff;
    }

    /// Records the current leader epoch (KIP-951).
    pub(super) fn update_leader_epoch(&mut self, latest: Option<i32>) {
        if latest.is_some() && self.leader_epoch < latest {
            self.attempts_at_leader_change = self.attempts;
            self.leader_epoch = latest;
        }
    }

    /// Returns when the retry backoff ends. There's no backoff if the leader has changed since the last attempt.
    pub(super) fn backoff_deadline(&self) -> Option<SimTime> {
        let has_leader_changed = self.attempts == self.attempts_at_leader_change;
        (self.attempts > 0 && !has_leader_changed).then(|| self.last_attempt_at + self.backoff)
    }

    pub(super) fn linger_deadline(&self, linger: SimDuration) -> SimTime {
        self.last_attempt_at + linger
    }

    /// Splits the records into batches of `size` bytes, in order (`ProducerBatch.split`).
    pub(super) fn split(&self, size: usize, estimated_ratio: f32) -> Vec<Self> {
        let capacity = |record: &Record| size.max(HEADER_LEN + records::size_upper_bound(record));
        let new_part =
            |record| Self::new(self.partition.clone(), self.codec, estimated_ratio, capacity(record), self.created_at);
        let mut parts: Vec<Self> = Vec::new();
        for (record, sent_at) in self.records.iter().zip(self.send_times()) {
            if !parts.last_mut().is_some_and(|part| part.try_append(record, sent_at)) {
                let mut part = new_part(record);
                assert!(part.try_append(record, sent_at), "an empty batch accepts any record");
                parts.push(part);
            }
        }
        let mut sequence = self.stamp.base_sequence;
        for part in &mut parts {
            part.closed = true;
            part.is_transactional = self.is_transactional;
            if self.has_sequence() {
                part.stamp = ProducerStamp { base_sequence: sequence, ..self.stamp };
                sequence += part.records.len() as i32;
            }
        }
        parts
    }
}

/// All the batches that haven't been acknowledged or failed. Queues, in-flight requests, and sequences refer to them by
/// ID.
#[derive(Clone, Debug, Default)]
pub(super) struct Batches {
    batches: OrdMap<BatchId, Arc<Batch>>,
    next_id: u64,
}

impl Batches {
    pub(super) fn add(&mut self, batch: Batch) -> BatchId {
        let id = BatchId(self.next_id);
        self.next_id += 1;
        self.batches.insert(id, Arc::new(batch));
        id
    }

    pub(super) fn find(&self, id: BatchId) -> Option<&Batch> {
        self.batches.get(&id).map(|batch| &**batch)
    }

    /// Returns a batch that must exist.
    pub(super) fn get(&self, id: BatchId) -> &Batch {
        self.find(id).expect("a queued or tracked batch exists")
    }

    pub(super) fn get_mut(&mut self, id: BatchId) -> &mut Batch {
        Arc::make_mut(self.batches.get_mut(&id).expect("a queued or tracked batch exists"))
    }

    /// Records a batch's current leader epoch.
    pub(super) fn update_leader_epoch(&mut self, id: BatchId, latest: Option<i32>) {
        if self.get(id).leader_epoch < latest {
            self.get_mut(id).update_leader_epoch(latest);
        }
    }

    pub(super) fn oldest(&self) -> Option<&Batch> {
        self.batches.get_min().map(|(_, batch)| &**batch)
    }

    /// Returns the ID that the next batch will get.
    pub(super) fn next_id(&self) -> BatchId {
        BatchId(self.next_id)
    }

    pub(super) fn remove(&mut self, id: BatchId) -> Option<Arc<Batch>> {
        self.batches.remove(&id)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    pub(super) fn newest_first(&self) -> impl Iterator<Item = &Batch> {
        self.batches.values().rev().map(|batch| &**batch)
    }

    /// Returns the IDs, oldest first.
    pub(super) fn ids(&self) -> impl Iterator<Item = BatchId> {
        self.batches.keys().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Codec = Codec { compression: Compression::None, level: 0 };

    fn record(size: usize) -> Record {
        Record { timestamp_ms: 7, value: Some(vec![b'v'; size].into()), ..Record::default() }
    }

    fn batch(codec: Codec, size: usize) -> Batch {
        Batch::new(TopicPartition::new("t", 0), codec, 1.0, size, SimTime::ZERO)
    }

    #[test]
    fn predicts_the_encoded_size() {
        let mut batch = batch(PLAIN, 10_000);
        for n in 0..100 {
            assert!(batch.try_append(&record(n), SimTime::ZERO), "{n}");
        }
        let expected = batch.estimated_size();
        batch.close();
        assert_eq!(batch.encoded().0.len(), expected);
        assert!(!batch.try_append(&record(1), SimTime::ZERO), "a closed batch rejects records");
    }

    #[test]
    fn first_record_always_fits_and_a_full_batch_rejects_more() {
        let mut batch = batch(PLAIN, 100);
        assert!(
            batch.try_append(&record(1_000), SimTime::ZERO)
                && batch.is_full()
                && !batch.try_append(&record(0), SimTime::ZERO)
        );
        // The header takes 61 bytes, and each of these records takes 9, including its length.
        let mut small = super::tests::batch(PLAIN, 61 + 9 * 3);
        let appended = (0..10).filter(|_| small.try_append(&record(2), SimTime::ZERO)).count();
        assert_eq!(appended, 3);
    }

    #[test]
    fn estimated_compression_makes_room_for_more_records() {
        let gzip = Codec { compression: Compression::Gzip, level: -1 };
        let mut batch = Batch { estimated_ratio: 0.1, ..batch(gzip, 1_000) };
        let appended = (0..1_000).take_while(|_| batch.try_append(&record(50), SimTime::ZERO)).count();
        assert!(appended > 100, "{appended} records of 50 bytes in a batch of 1000");
        let ratio = batch.close().expect("it was not closed before");
        assert!(ratio < 0.1 && batch.close().is_none() && batch.compression_ratio() == ratio);
    }

    #[test]
    fn split_preserves_order_and_sequence_numbers() {
        let mut original = batch(PLAIN, 10_000);
        for n in 0..20 {
            assert!(original.try_append(&record(n), SimTime::ZERO));
        }
        original.set_stamp(ProducerStamp { producer_id: 4, epoch: 1, base_sequence: 100 });
        let parts = original.split(160, 1.0);
        assert!(parts.len() > 2 && parts.iter().all(Batch::is_full));
        let mut sequence = 100;
        let mut lengths = Vec::new();
        for part in &parts {
            assert_eq!((part.stamp.base_sequence, part.created_at), (sequence, original.created_at));
            sequence = part.last_sequence() + 1;
            lengths.extend(part.records.iter().map(|record| record.value.as_ref().map_or(0, Bytes::len)));
        }
        assert_eq!(lengths, (0..20).collect::<Vec<_>>());
    }

    #[test]
    fn retry_backs_off_unless_the_leader_changed() {
        let mut batch = batch(PLAIN, 100);
        batch.update_leader_epoch(Some(3));
        assert_eq!(batch.backoff_deadline(), None);
        batch.mark_reenqueued(SimTime(1_000), SimDuration(50));
        batch.update_leader_epoch(Some(3));
        assert_eq!(batch.backoff_deadline(), Some(SimTime(1_050)));
        batch.update_leader_epoch(Some(4));
        assert_eq!(batch.backoff_deadline(), None);
        batch.mark_reenqueued(SimTime(2_000), SimDuration(50));
        batch.update_leader_epoch(Some(4));
        assert_eq!(batch.backoff_deadline(), Some(SimTime(2_050)));
    }
}

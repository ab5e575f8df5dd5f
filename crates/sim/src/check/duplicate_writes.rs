//! Finds records that a producer wrote again because it didn't get their acknowledgment in time.
//!
//! A retry can have different batch boundaries, a new timestamp, and even another partition, so records are compared by
//! key, value, and headers. That's too slow for every batch. Instead, each partition remembers the few batches that are
//! *in doubt*, and the logs are only read when the count is requested and there is such a batch.

use super::{Evidence, Guarantees, topic_range};
use crate::base::{OrdMap, SortedMap, TopicPartition};
use crate::storage::{Log, StoredBatch};
use crate::wire::records::{self, Record};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// How many batches can be in doubt in one partition.
const MAX_BATCHES: usize = 4_096;

const AMBIGUOUS: &str = "identical records look like retries, so give each record its own key or value";

/// Why a producer may send a stored batch again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Doubt {
    Unacknowledged,
    /// The acknowledgment took so long that a real client may have stopped waiting for it.
    AcknowledgedLate,
}

/// A partition's batches in doubt, by base offset and checksum.
#[derive(Clone, Debug, Default)]
pub(super) struct BatchesInDoubt {
    batches: OrdMap<(i64, u32), Doubt>,
    has_overflowed: bool,
}

impl BatchesInDoubt {
    pub(super) fn insert(&mut self, batch: (i64, u32), doubt: Doubt) {
        if self.batches.len() == MAX_BATCHES {
            *self = Self { batches: OrdMap::new(), has_overflowed: true };
        }
        if !self.has_overflowed {
            self.batches.insert(batch, doubt);
        }
    }

    pub(super) fn remove(&mut self, batch: (i64, u32)) {
        self.batches.remove(&batch);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.batches.is_empty() && !self.has_overflowed
    }
}

/// A stored record that wasn't acknowledged.
struct Attempt {
    timestamp_ms: i64,
    /// Its batch, as an index in the scan.
    batch: usize,
    is_idempotent: bool,
}

/// The stored records that have the same content.
#[derive(Default)]
struct IdenticalRecords {
    unacknowledged: Vec<Attempt>,
    acked_late: u64,
    acked_on_time: u64,
    /// The newest timestamp of an acknowledged one.
    newest_acked_timestamp: Option<i64>,
    /// The last batch that had one, as an index in the scan.
    last_batch: Option<usize>,
    repeats_in_a_batch: bool,
}

impl IdenticalRecords {
    /// `has_acks_zero` says whether the topic has records that were sent with `acks=0`, which are never retried.
    fn duplicates(&self, has_acks_zero: bool) -> Result<u64, &'static str> {
        if self.acked_late > 0 && (self.acked_on_time > 1 || self.repeats_in_a_batch) {
            return Err(AMBIGUOUS);
        }
        // A retry is never older than the first attempt.
        let has_acked_retry = |attempt: &&Attempt| Some(attempt.timestamp_ms) <= self.newest_acked_timestamp;
        let retried = self.unacknowledged.iter().filter(has_acked_retry).count() as u64;
        // The rest may be retries of each other, unless the leader would have discarded those.
        let rest = self.unacknowledged.iter().filter(|attempt| !has_acked_retry(attempt) && !attempt.is_idempotent);
        let mut batches: Vec<usize> = rest.map(|attempt| attempt.batch).collect();
        let count = batches.len();
        batches.dedup();
        // One of them is the first attempt, unless that was acknowledged too late.
        let first_attempts = usize::from(self.acked_late == 0 || self.acked_on_time > 0);
        let failed_retries = batches.len().saturating_sub(first_attempts) as u64;
        if failed_retries > 0 && (has_acks_zero || count > batches.len()) {
            return Err(AMBIGUOUS);
        }
        Ok(retried + failed_retries + (self.acked_late + self.acked_on_time.min(1)).saturating_sub(1))
    }
}

impl Guarantees {
    /// Returns how many of a topic's records are known to be in a log, although their producers haven't been told.
    pub(crate) fn unacknowledged_writes(&self, topic: &Arc<str>, evidence: &dyn Evidence) -> usize {
        let mut count = 0;
        for (tp, check) in self.partitions.range(topic_range(topic)) {
            let Some(log) = check.last_leader_log(tp, evidence) else { continue };
            let batches = check.in_doubt.batches.iter().filter(|(_, doubt)| **doubt == Doubt::Unacknowledged);
            for (&(base_offset, crc), _) in batches {
                let stored = log.batch_at(base_offset).filter(|it| (it.base_offset, it.crc) == (base_offset, crc));
                count += stored.into_iter().flat_map(records_of).count();
            }
        }
        count
    }

    /// Returns the number of extra records that retries have left in a topic.
    ///
    /// # Errors
    /// Returns the reason if they can't be counted.
    pub(crate) fn duplicate_writes(&self, topic: &Arc<str>, evidence: &dyn Evidence) -> Result<u64, &'static str> {
        let partitions = self.partitions.range(topic_range(topic));
        if partitions.clone().all(|(_, check)| check.in_doubt.is_empty()) {
            return Ok(0);
        }
        let logs = partitions.map(|(tp, check)| Some((&check.in_doubt, check.last_leader_log(tp, evidence)?)));
        let logs = logs.collect::<Option<Vec<_>>>().ok_or("a partition is currently unreadable")?;
        count_duplicates(&logs, self.without_acks.keys().any(|(_, written)| written == topic))
    }
}

/// Returns whether a producer may have resent a batch that a partition already had. It's much faster than counting.
pub fn may_have_duplicate_writes(guarantees: &Guarantees, tp: &TopicPartition) -> bool {
    guarantees.partitions.get(tp).is_some_and(|check| !check.in_doubt.is_empty())
}

/// Returns the base offset of a partition's newest batch that's committed, but that its producer may not know about.
pub fn last_unconfirmed_offset(guarantees: &Guarantees, tp: &TopicPartition) -> Option<i64> {
    let check = guarantees.partitions.get(tp)?;
    check.in_doubt.batches.keys().map(|(offset, _)| *offset).take_while(|offset| *offset < check.committed_end()).last()
}

/// Counts the extra records in a topic, given the leader's log of each partition.
fn count_duplicates(partitions: &[(&BatchesInDoubt, &Log)], has_acks_zero: bool) -> Result<u64, &'static str> {
    let mut contents: SortedMap<u64, IdenticalRecords> = SortedMap::new();
    for (in_doubt, log) in partitions {
        if in_doubt.has_overflowed {
            return Err("too many batches were acknowledged late or not at all");
        }
        for &(base_offset, crc) in in_doubt.batches.keys() {
            let stored = log.batch_at(base_offset).filter(|batch| (batch.base_offset, batch.crc) == (base_offset, crc));
            for record in stored.into_iter().flat_map(records_of) {
                contents.entry(content_hash(&record)).or_default();
            }
        }
    }
    if contents.is_empty() {
        return Ok(0);
    }
    let batches = partitions.iter().flat_map(|(in_doubt, log)| {
        let stored = log.batches_from(log.log_start_offset());
        stored.map(|batch| (batch, in_doubt.batches.get(&(batch.base_offset, batch.crc))))
    });
    for (index, (batch, doubt)) in batches.enumerate() {
        for record in records_of(batch) {
            let Some(identical) = contents.get_mut(&content_hash(&record)) else { continue };
            identical.repeats_in_a_batch |= identical.last_batch.replace(index) == Some(index);
            match doubt {
                Some(Doubt::Unacknowledged) => {
                    let is_idempotent = records::header(&batch.bytes).is_ok_and(|header| header.producer_id >= 0);
                    let attempt = Attempt { timestamp_ms: record.timestamp_ms, batch: index, is_idempotent };
                    identical.unacknowledged.push(attempt);
                    continue;
                }
                Some(Doubt::AcknowledgedLate) => identical.acked_late += 1,
                None => identical.acked_on_time += 1,
            }
            identical.newest_acked_timestamp = identical.newest_acked_timestamp.max(Some(record.timestamp_ms));
        }
    }
    contents.values().map(|identical| identical.duplicates(has_acks_zero)).sum()
}

fn records_of(batch: &StoredBatch) -> impl Iterator<Item = Record> {
    records::decode(&batch.bytes).into_iter().flatten().map(|(_, record)| record)
}

fn content_hash(record: &Record) -> u64 {
    let headers = record.headers.iter().flat_map(|(name, value)| [Some(name.as_bytes()), value.as_deref()]);
    hash_fields([record.key.as_deref(), record.value.as_deref()].into_iter().chain(headers))
}

pub(super) fn hash_fields<'a>(fields: impl Iterator<Item = Option<&'a [u8]>>) -> u64 {
    fields.fold(0, |hash, field| field.map_or(!hash, |bytes| xxh3_64_with_seed(bytes, hash)))
}

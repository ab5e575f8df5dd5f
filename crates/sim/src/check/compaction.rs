//! Checks that compaction keeps the latest committed record for each key.
//!
//! When a broker starts cleaning a log, the log is still complete. The check notes which records must survive, and
//! looks for them when cleaning ends. It ignores records that compaction may remove: tombstones, and records of
//! transactions that haven't committed.

use super::violations::{Guarantee, Violations};
use crate::base::{OrdMap, Sort, SortedMap, SortedSet, TopicPartition};
use crate::storage::Log;
use crate::wire::control;
use crate::wire::records::{self, RecordRef};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

/// A record's offset, and a hash of its key and value.
type RecordFingerprint = (i64, u64);

/// The records that must survive each cleaning in progress, by broker and partition.
#[derive(Clone, Debug, Default)]
pub(super) struct CompactionCheck {
    must_survive: OrdMap<(i32, TopicPartition), Arc<[RecordFingerprint]>>,
}

impl CompactionCheck {
    /// Notes the records that must survive when a broker starts cleaning its log up to `end`.
    pub(super) fn on_cleaning_started(&mut self, broker: i32, tp: &TopicPartition, log: &Log, end: i64) {
        let mut must_survive = newest_committed(log, log.high_watermark());
        must_survive.retain(|(offset, _)| *offset < end);
        // After a crash, the high watermark falls back to the last checkpoint, but the cleaner still sees the markers
        // after it.
        let at_log_end = newest_committed(log, log.log_end_offset());
        must_survive.retain(|fingerprint| at_log_end.binary_search(fingerprint).is_ok());
        self.must_survive.insert((broker, tp.clone()), must_survive.into());
    }

    /// Checks that the noted records survived the cleaning.
    pub(super) fn on_cleaning_finished(
        &mut self,
        broker: i32,
        tp: &TopicPartition,
        log: &Log,
        violations: &mut Violations,
    ) {
        let Some(must_survive) = self.must_survive.remove(&(broker, tp.clone())) else { return };
        let mut found = SortedSet::new();
        for batch in log.batches_from(log.log_start_offset()) {
            let result = records::for_each_record(&batch.bytes, |offset, record| {
                found.insert((offset, record_hash(&record)));
            });
            debug_assert_eq!(result, Ok(()), "the cleaner writes readable batches");
        }
        let is_missing =
            |fingerprint: &&RecordFingerprint| fingerprint.0 >= log.log_start_offset() && !found.contains(*fingerprint);
        if let Some((offset, _)) = must_survive.iter().find(is_missing) {
            let message =
                format!("broker {broker} compacted {tp} and removed the latest record for a key (offset {offset})");
            violations.report(Guarantee::NewestKept, message);
        }
    }

    /// Drops the state of a deleted topic.
    pub(super) fn remove_topic(&mut self, topic: &str) {
        self.must_survive.retain(|(_, tp), _| &*tp.topic != topic);
    }
}

/// Returns the latest record for each key, sorted by offset, as an offset and a hash of the key and value. Skips
/// tombstones and records in open or aborted transactions.
pub fn newest_committed(log: &Log, end_offset: i64) -> Vec<(i64, u64)> {
    let mut newest: SortedMap<u64, (i64, Option<u64>)> = SortedMap::new();
    let mut undecided: SortedMap<i64, Vec<(u64, i64, Option<u64>)>> = SortedMap::new();
    let mut keep_if_newer = |key: u64, offset: i64, hash: Option<u64>| {
        let latest = newest.entry(key).or_insert((offset, hash));
        if offset > latest.0 {
            *latest = (offset, hash);
        }
    };
    for batch in log.batches_from(log.log_start_offset()).take_while(|b| b.last_offset < end_offset) {
        let Ok(header) = records::header(&batch.bytes) else { continue };
        if header.is_control() {
            let written = undecided.remove(&header.producer_id).unwrap_or_default();
            if control::end_of_transaction(&batch.bytes) == Some(true) {
                for (key, offset, hash) in written {
                    keep_if_newer(key, offset, hash);
                }
            }
            continue;
        }
        let mut entries = Vec::new();
        // An unreadable batch makes the cleaning fail, so it stays unchanged.
        let _ = records::for_each_record(&batch.bytes, |offset, record| {
            if let Some(key) = record.key {
                entries.push((xxh3_64(key), offset, record.value.map(|_| record_hash(&record))));
            }
        });
        if header.is_transactional() {
            undecided.entry(header.producer_id).or_default().extend(entries);
        } else {
            for (key, offset, hash) in entries {
                keep_if_newer(key, offset, hash);
            }
        }
    }
    let mut kept: Vec<RecordFingerprint> =
        newest.into_values().filter_map(|(offset, hash)| Some((offset, hash?))).collect();
    kept.order();
    kept
}

fn record_hash(record: &RecordRef<'_>) -> u64 {
    let hash = |part: Option<&[u8]>| part.map_or(0, xxh3_64);
    hash(record.key).rotate_left(1) ^ hash(record.value)
}

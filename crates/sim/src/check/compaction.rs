//! What compaction promises: of each key the newest committed record stays.
//!
//! When a broker begins to clean a log, the log still has everything: what must stay is noted then, and looked for when
//! the cleaning is over. What it may take, a tombstone or what is in no committed transaction, is not noted.

use super::verdicts::{Law, Verdicts};
use crate::base::{OrdMap, Sort, SortedMap, SortedSet, TopicPartition};
use crate::storage::Log;
use crate::wire::control;
use crate::wire::records::{self, RecordRef};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

/// A record by its offset and a hash of its key and its value.
type Known = (i64, u64);

/// What must be left of the logs that are being cleaned, by broker and partition.
#[derive(Clone, Debug, Default)]
pub(super) struct Cleanings {
    kept: OrdMap<(i32, TopicPartition), Arc<[Known]>>,
}

impl Cleanings {
    /// A broker has begun to clean its log up to `end`.
    pub(super) fn began(&mut self, broker: i32, tp: &TopicPartition, log: &Log, end: i64) {
        let mut kept = newest_committed(log, log.high_watermark());
        kept.retain(|(offset, _)| *offset < end);
        // After a crash the high watermark is that of the last checkpoint. The cleaner knows the markers beyond it.
        let by_the_end = newest_committed(log, log.log_end_offset());
        kept.retain(|known| by_the_end.binary_search(known).is_ok());
        self.kept.insert((broker, tp.clone()), kept.into());
    }

    /// The cleaning is over.
    pub(super) fn ended(&mut self, broker: i32, tp: &TopicPartition, log: &Log, verdicts: &mut Verdicts) {
        let Some(kept) = self.kept.remove(&(broker, tp.clone())) else { return };
        let mut found = SortedSet::new();
        for batch in log.batches_from(log.log_start_offset()) {
            let noted = records::look_at_records(&batch.bytes, |offset, record| {
                found.insert((offset, mark(&record)));
            });
            debug_assert_eq!(noted, Ok(()), "a cleaning writes what can be read");
        }
        let is_gone = |known: &&Known| known.0 >= log.log_start_offset() && !found.contains(*known);
        if let Some((offset, _)) = kept.iter().find(is_gone) {
            let what = format!("broker {broker} compacted {tp}, and the newest record of a key, @{offset}, is gone");
            verdicts.breach(Law::NewestKept, what);
        }
    }

    /// A topic is gone.
    pub(super) fn forget(&mut self, topic: &str) {
        self.kept.retain(|(_, tp), _| &*tp.topic != topic);
    }
}

/// The newest record of each key that no undecided or aborted transaction has written, in the order of their offsets: each
/// offset with a hash of key and value. Tombstones are left out.
pub fn newest_committed(log: &Log, upto: i64) -> Vec<(i64, u64)> {
    let mut newest: SortedMap<u64, (i64, Option<u64>)> = SortedMap::new();
    let mut undecided: SortedMap<i64, Vec<(u64, i64, Option<u64>)>> = SortedMap::new();
    let mut take = |key: u64, offset: i64, mark: Option<u64>| {
        let known = newest.entry(key).or_insert((offset, mark));
        if offset > known.0 {
            *known = (offset, mark);
        }
    };
    for batch in log.batches_from(log.log_start_offset()).take_while(|b| b.last_offset < upto) {
        let Ok(header) = records::header(&batch.bytes) else { continue };
        if header.is_control() {
            let written = undecided.remove(&header.producer_id).unwrap_or_default();
            if control::end_of_transaction(&batch.bytes) == Some(true) {
                written.into_iter().for_each(|(key, offset, mark)| take(key, offset, mark));
            }
            continue;
        }
        let mut all = Vec::new();
        // One that cannot be read stays as it is: its cleaning fails.
        let _ = records::look_at_records(&batch.bytes, |offset, record| {
            if let Some(key) = record.key {
                all.push((xxh3_64(key), offset, record.value.map(|_| mark(&record))));
            }
        });
        match header.is_transactional() {
            true => undecided.entry(header.producer_id).or_default().extend(all),
            false => all.into_iter().for_each(|(key, offset, mark)| take(key, offset, mark)),
        }
    }
    let mut kept: Vec<Known> = newest.into_values().filter_map(|(offset, mark)| Some((offset, mark?))).collect();
    kept.order();
    kept
}

fn mark(record: &RecordRef<'_>) -> u64 {
    let hash = |part: Option<&[u8]>| part.map_or(0, xxh3_64);
    hash(record.key).rotate_left(1) ^ hash(record.value)
}

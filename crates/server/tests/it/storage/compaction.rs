//! Compacts a log repeatedly and compares it with a plain map of each key's latest value.

use crate::storage::{Batch, describe_state, disk, log, log_mut};
use terrarium_base::{Rng, SimTime, SortedMap};
use terrarium_protocol::wire::control;
use terrarium_protocol::wire::records::{self, ProducerStamp, Record};
use terrarium_server::storage::{
    Checkpoint, CleanerParams, CompactionConfig, Log, LogConfig, ProducerEntry, ReadLimit,
};

/// How long tombstones are kept.
const RETENTION_MS: i64 = 500;

fn config(segment_bytes: usize) -> LogConfig {
    let compaction = Some(CompactionConfig { delete_retention_ms: RETENTION_MS, ..CompactionConfig::default() });
    LogConfig { segment_bytes, index_interval_bytes: 200, compaction, ..LogConfig::default() }
}

fn record(timestamp_ms: i64, key: u64, value: Option<String>) -> Record {
    Record { timestamp_ms, key: Some(key.to_string().into()), value: value.map(Into::into), headers: Vec::new() }
}

fn append(log: &mut Log, batch: &bytes::Bytes) {
    log.append_as_leader(&records::check_crc(batch).expect("a new batch should be valid"), batch, 0);
    log.set_high_watermark(log.log_end_offset());
}

fn clean(log: &mut Log, now_ms: i64, max_keys: usize) {
    let cleanable = log.cleanable(&log.config().compaction.expect("the log should be compacted"), now_ms);
    log.clean(&CleanerParams { first_dirty: cleanable.first_dirty, end: cleanable.end, room: max_keys, now_ms })
        .expect("the log should be readable");
}

/// Returns all the records that a `read_committed` consumer would get, one fetch at a time.
fn read_all(log: &Log) -> Vec<(i64, Record)> {
    let limit = ReadLimit { upto_offset: log.last_stable_offset(), max_bytes: 300, at_least_one: true };
    let (mut consumed, mut offset) = (Vec::new(), log.log_start_offset());
    while offset < limit.upto_offset {
        let bytes = log.read(offset, limit).expect("the offset should be in range");
        let aborted = log.aborted_transactions(offset, bytes.len());
        let batches = records::split(bytes).expect("the batches should be valid");
        assert!(!batches.is_empty(), "a read at {offset} should make progress");
        for (header, batch) in batches {
            let is_aborted = aborted.iter().any(|transaction| {
                transaction.producer_id == header.producer_id
                    && (transaction.first_offset..=transaction.last_offset).contains(&header.base_offset)
            });
            if !(header.is_control() || header.is_transactional() && is_aborted) {
                consumed.extend(
                    records::decode(&batch)
                        .expect("the records should be valid")
                        .into_iter()
                        .filter(|(record_offset, _)| *record_offset >= offset),
                );
            }
            offset = header.next_offset();
        }
    }
    consumed
}

fn latest_values(records: &[(i64, Record)]) -> SortedMap<String, String> {
    let text = |part: &bytes::Bytes| String::from_utf8_lossy(part).into_owned();
    let mut latest = SortedMap::new();
    for (_, record) in records {
        let key = text(record.key.as_ref().expect("every record has a key"));
        match &record.value {
            Some(value) => {
                latest.insert(key, text(value));
            }
            None => {
                latest.remove(&key);
            }
        }
    }
    latest
}

/// Runs one random sequence of plain records, transactions, tombstones, cleaner runs with a small offset map, and
/// crashes.
fn run_random_sequence(seed: u64) {
    let mut rng = Rng::stream(seed, "compacted");
    let mut disk = disk(config(400 + rng.below(1_500) as usize));
    // A committed transaction becomes visible at its marker, but the record with the highest offset wins for each key.
    let mut sequence = 0;
    for step in 0..400i64 {
        let now_ms = 1_000_000 + step * 20;
        let before = latest_values(&read_all(log(&disk)));
        match rng.below(12) {
            0..=6 => {
                let value = |rng: &mut Rng| (rng.below(5) > 0).then(|| format!("{step}"));
                let count = 1 + rng.below(4);
                let new_records: Vec<Record> =
                    (0..count).map(|_| (rng.below(12), value(&mut rng))).map(|(k, v)| record(now_ms, k, v)).collect();
                let batch = records::build(&new_records);
                let in_transaction = rng.below(3) == 0;
                if !in_transaction {
                    append(log_mut(&mut disk), &batch);
                    continue;
                }
                let stamp = ProducerStamp { producer_id: 7, epoch: 0, base_sequence: sequence };
                sequence += count as i32;
                append(log_mut(&mut disk), &records::in_transaction(&records::restamp(&batch, stamp)));
                if rng.below(2) == 0 {
                    log_mut(&mut disk).roll(0);
                }
                append(log_mut(&mut disk), &control::end_transaction(now_ms, (7, 0), rng.below(2) == 0, 0));
            }
            7..=9 => {
                let max_keys = if rng.below(4) == 0 { 1 + rng.below(5) as usize } else { usize::MAX };
                clean(log_mut(&mut disk), now_ms, max_keys);
                assert_eq!(latest_values(&read_all(log(&disk))), before, "seed {seed}, step {step}");
                let (first_dirty, _) = log(&disk).first_dirty_offset(log(&disk).checkpointed().first_dirty);
                if max_keys == usize::MAX {
                    let clean = read_all(log(&disk)).into_iter().filter(|(offset, _)| *offset < first_dirty);
                    let keys: Vec<_> = clean.map(|(_, record)| record.key).collect();
                    let distinct: std::collections::BTreeSet<_> = keys.iter().collect();
                    assert_eq!(keys.len(), distinct.len(), "seed {seed}, step {step}: each key appears once");
                }
            }
            10 => {
                log_mut(&mut disk).roll(0);
            }
            _ => {
                let state_of = |log: &Log| {
                    let batches = log.batches_from(0).map(|batch| (batch.base_offset, batch.crc)).collect::<Vec<_>>();
                    let last = |(id, entry): (i64, &ProducerEntry)| (id, entry.epoch, entry.batches.last().copied());
                    (batches, log.producers().iter().map(last).collect::<Vec<_>>(), read_all(log))
                };
                let before = state_of(log(&disk));
                disk.crash();
                disk.recover();
                let end = log(&disk).log_end_offset();
                log_mut(&mut disk).set_high_watermark(end);
                assert_eq!(state_of(log(&disk)), before, "seed {seed}, step {step}: a crash loses nothing");
            }
        }
    }
    let (leader, follower) = (log(&disk), &mut Log::new(1 << 20));
    let limit = ReadLimit { upto_offset: leader.log_end_offset(), max_bytes: 500, at_least_one: true };
    while follower.log_end_offset() < leader.log_end_offset() {
        let bytes = leader.read(follower.log_end_offset(), limit).expect("the offset should be in range");
        follower.append_as_follower(&bytes, 0).expect("the batches should be valid").expect("there should be a batch");
    }
    follower.set_high_watermark(follower.log_end_offset());
    assert_eq!(read_all(follower), read_all(leader), "seed {seed}: a follower gets every record");
}

#[test]
fn a_compacted_log_keeps_the_latest_record_for_each_key() {
    for seed in 0..15 {
        run_random_sequence(seed);
    }
}

#[test]
fn a_tombstone_is_kept_until_delete_retention_expires() {
    let mut disk = disk(config(1 << 20));
    let log = log_mut(&mut disk);
    let write = |log: &mut Log, value: Option<&str>| {
        append(log, &records::build(&[record(0, 1, value.map(str::to_owned))]));
        log.roll(0);
    };
    let offsets = |log: &Log| read_all(log).iter().map(|(offset, _)| *offset).collect::<Vec<_>>();
    write(log, Some("v"));
    write(log, None);
    clean(log, 1_000, usize::MAX);
    assert_eq!((offsets(log), log.segments().len()), (vec![1], 2));
    assert_eq!(records::header(&log.batch_at(0).unwrap().bytes).unwrap().delete_horizon_ms(), Some(1_500));
    clean(log, 1_499, usize::MAX);
    assert_eq!(offsets(log), [1]);
    clean(log, 1_500, usize::MAX);
    assert!(offsets(log).is_empty());
    // The last cleaned batch is kept without its record, so that followers can reach the log end offset.
    assert_eq!(log.batch_at(0).map(|batch| (batch.base_offset, batch.bytes.len())), Some((1, 61)));
}

#[test]
fn cleaning_leaves_an_unreadable_log_unchanged() {
    let mut disk = disk(config(1 << 20));
    let log = log_mut(&mut disk);
    let batch = Batch { timestamps: vec![1], value_size: 10, producer: None }.bytes();
    let mut damaged = batch.to_vec();
    damaged[61] = 99;
    let crc = crc32c::crc32c(&damaged[21..]);
    damaged[17..21].copy_from_slice(&crc.to_be_bytes());
    append(log, &damaged.into());
    log.roll(0);
    let before = describe_state(log);
    let params = CleanerParams { first_dirty: 0, end: 1, room: 9, now_ms: 0 };
    assert!(log.clean(&params).is_err());
    assert_eq!((describe_state(log), log.checkpointed().first_dirty), (before, None));
}

#[test]
fn the_cleanable_range_excludes_recent_records_and_open_transactions() {
    let mut disk = disk(config(1 << 20));
    let log = log_mut(&mut disk);
    // Five segments with one record each, one second apart, plus the active segment.
    for second in 0..5 {
        append(log, &records::build(&[record(1_000 + second * 1_000, second as u64, Some("v".into()))]));
        log.roll(0);
    }
    let cleanable_range = |log: &Log, config: CompactionConfig, now_ms| {
        let cleanable = log.cleanable(&config, now_ms);
        (cleanable.first_dirty, cleanable.end, cleanable.is_due(&config))
    };
    let defaults = CompactionConfig::default();
    assert_eq!(cleanable_range(log, defaults, 6_000), (0, 5, true));
    // Nothing newer than 2.5 seconds is cleanable.
    assert_eq!(cleanable_range(log, CompactionConfig { min_lag_ms: 2_500, ..defaults }, 6_000), (0, 3, true));
    assert_eq!(cleanable_range(log, CompactionConfig { min_lag_ms: 9_000, ..defaults }, 6_000), (0, 0, false));
    // One dirty segment out of five isn't enough, unless it's overdue.
    log.clean(&CleanerParams { first_dirty: 0, end: 4, room: usize::MAX, now_ms: 6_000 })
        .expect("the log should be readable");
    assert_eq!(cleanable_range(log, defaults, 6_000), (4, 5, false));
    assert_eq!(cleanable_range(log, CompactionConfig { min_dirty_ratio: 0.1, ..defaults }, 6_000), (4, 5, true));
    assert_eq!(cleanable_range(log, CompactionConfig { max_lag_ms: 1_000, ..defaults }, 6_000), (4, 5, false));
    assert_eq!(cleanable_range(log, CompactionConfig { max_lag_ms: 999, ..defaults }, 6_000), (4, 5, true));
    // An open transaction blocks its segment and all later ones.
    let stamp = ProducerStamp { producer_id: 7, epoch: 0, base_sequence: 0 };
    let open = records::restamp(&records::build(&[record(7_000, 1, None)]), stamp);
    append(log, &records::in_transaction(&open));
    log.roll(0);
    append(log, &records::build(&[record(8_000, 1, None)]));
    log.roll(0);
    assert_eq!((log.log_end_offset(), cleanable_range(log, defaults, 9_000).1), (7, 5));
    append(log, &control::end_transaction(9_000, (7, 0), true, 0));
    assert_eq!(cleanable_range(log, defaults, 9_000).1, 7);
}

/// A real Kafka 4.1.1 broker compacted the same records (the `compaction` scenario), and our log must match it byte for
/// byte.
#[test]
fn compaction_matches_a_real_log_byte_for_byte() {
    const START: i64 = 1_795_240_000_000;
    let compaction = Some(CompactionConfig { delete_retention_ms: 8_000, ..CompactionConfig::default() });
    let mut disk = disk(LogConfig { compaction, ..LogConfig::default() });
    let log = log_mut(&mut disk);
    let write = |log: &mut Log, producer_id: i64, entries: &[(i64, &str, Option<&str>)]| {
        log.roll(0);
        let record = |(at, key, value): &(i64, &str, Option<&str>)| Record {
            timestamp_ms: START + at,
            key: Some(key.to_string().into()),
            value: value.map(|value| value.to_string().into()),
            headers: Vec::new(),
        };
        let stamp = ProducerStamp { producer_id, epoch: 0, base_sequence: 0 };
        append(log, &records::restamp(&records::build(&entries.iter().map(record).collect::<Vec<_>>()), stamp));
    };
    let crcs = |log: &Log| log.batches_from(0).map(|batch| batch.crc).collect::<Vec<_>>();
    let files = |log: &Log| {
        let listed = log.files(SimTime::ZERO).into_iter().filter(|file| !file.name.contains("index"));
        let shown = listed.map(|file| format!("{} {}", file.name.trim_start_matches('0'), file.len));
        shown.filter(|file| !file.starts_with("leader")).collect::<Vec<_>>()
    };
    let (one, two, three) = (Some("1"), Some("2"), Some("3"));
    let first = [(59_653, "a", one), (59_669, "b", one), (59_670, "c", one), (59_670, "a", two), (59_670, "d", one)];
    write(log, 0, &[&first[..], &[(59_671, "b", two)]].concat());
    assert_eq!(crcs(log), [2_585_493_185]);
    write(log, 1, &[(66_839, "a", three), (66_856, "c", None)]);
    clean(log, START + 68_000, usize::MAX);
    assert_eq!(log.segments().next().map(|segment| segment.size()), Some(97));
    write(log, 2, &[(74_807, "e", one)]);
    clean(log, START + 76_368, usize::MAX);
    assert_eq!(crcs(log), [1_115_965_022, 690_434_343, 2_886_887_194]);
    let recorded =
        [".log 161", ".log.deleted 97", "6.log.deleted 78", "6.snapshot.deleted 56", "8.log 70", "8.snapshot 102"];
    assert_eq!(files(log), recorded);
    write(log, 3, &[(92_531, "f", one)]);
    clean(log, START + 94_000, usize::MAX);
    write(log, 4, &[(102_388, "g", one)]);
    clean(log, START + 104_000, usize::MAX);
    assert_eq!(crcs(log), [1_115_965_022, 3_148_356_536, 2_886_887_194, 3_148_568_408, 1_952_479_867]);
    let recorded = [
        ".log 291",
        ".log.deleted 221",
        "6.log.deleted 78",
        "6.snapshot.deleted 56",
        "8.log.deleted 70",
        "8.snapshot.deleted 102",
        "9.log.deleted 70",
        "9.snapshot.deleted 148",
        "10.log 70",
        "10.snapshot 194",
    ];
    assert_eq!(files(log), recorded);
    assert_eq!(disk.checkpoint(Checkpoint::Cleaner), "0\n1\nt 0 10\n");
}

//! Tests the last stable offset and the transaction index against Kafka's `UnifiedLogTest`, and the aborted
//! transactions that a consumer receives.

use crate::storage::{disk, log, log_mut};
use bytes::Bytes;
use terrarium_protocol::wire::ErrorCode;
use terrarium_protocol::wire::control;
use terrarium_protocol::wire::records::{self, ProducerStamp, Record};
use terrarium_server::storage::{Log, LogConfig, Origin, ReadLimit, SurvivingBytes};

/// Builds a transactional batch of `count` records, or a plain batch if `producer_id` is -1.
pub(crate) fn data_batch(producer_id: i64, count: usize, base_sequence: i32) -> Bytes {
    let batch = records::build(&vec![Record { value: Some("v".into()), ..Record::default() }; count]);
    if producer_id < 0 {
        return batch;
    }
    records::in_transaction(&records::restamp(&batch, ProducerStamp { producer_id, epoch: 0, base_sequence }))
}

/// Appends a batch as the leader and returns its last offset.
pub(crate) fn append(log: &mut Log, batch: &Bytes) -> i64 {
    let header = records::check_crc(batch).expect("a new batch should be valid");
    log.append_as_leader(&header, batch, 0).last_offset
}

fn append_marker(log: &mut Log, producer_id: i64, is_commit: bool) -> i64 {
    append(log, &control::end_transaction(0, (producer_id, 0), is_commit, 0))
}

/// Returns all transaction index entries in order, as (producer ID, first offset, last offset, last stable offset).
pub(crate) fn txn_index_entries(log: &Log) -> Vec<(i64, i64, i64, i64)> {
    let entries =
        log.segments().flat_map(|segment| segment.transaction_index()).flat_map(|index| index.entries().iter());
    entries.map(|e| (e.producer_id, e.first_offset, e.last_offset, e.last_stable_offset)).collect()
}

/// Kafka's `testTransactionIndexUpdated`, extended to a follower and to crash recovery.
#[test]
fn the_transaction_index_matches_kafka() {
    let mut disk = disk(LogConfig { segment_bytes: 700, ..LogConfig::default() });
    let leader = log_mut(&mut disk);
    let steps = "1:5 -:3 2:2 1:4 3:3 -:2 1:10 1:abort 2:6 4:3 -:10 3:9 3:commit 4:8 2:7 2:abort -:10 4:4 4:commit";
    for step in steps.split(' ') {
        let (producer, action) = step.split_once(':').expect("expected `producer:action`");
        let producer = producer.parse().unwrap_or(-1);
        match action.parse() {
            Ok(count) => append(leader, &data_batch(producer, count, 0)),
            Err(_) => append_marker(leader, producer, action == "commit"),
        };
    }
    let expected = [(1, 0, 29, 8), (2, 8, 74, 36)];
    assert_eq!(txn_index_entries(leader), expected);
    let no_limit = ReadLimit { upto_offset: leader.log_end_offset(), max_bytes: usize::MAX, at_least_one: true };
    let mut follower = Log::new(2_000);
    while follower.log_end_offset() < leader.log_end_offset() {
        let records = leader.read(follower.log_end_offset(), no_limit).expect("the offset should be in range");
        follower.append_as_follower(&records, 0).expect("the records should be valid");
    }
    assert_eq!(txn_index_entries(&follower), expected);
    for log in [leader, &mut follower] {
        let leo = log.log_end_offset();
        let stable = [0, 8, 9, 29, 30, 74, 75, leo - 1, leo].map(|high_watermark| {
            log.update_high_watermark(high_watermark);
            log.last_stable_offset()
        });
        assert_eq!(stable, [0, 0, 0, 0, 8, 8, 36, 36, leo]);
    }

    disk.write_checkpoint(terrarium_server::storage::Checkpoint::HighWatermark);
    let mut powered_off = disk.clone();
    disk.crash();
    disk.recover();
    assert_eq!(
        (txn_index_entries(log(&disk)), log(&disk).last_stable_offset()),
        (expected.to_vec(), log(&disk).log_end_offset())
    );
    powered_off.lose_power(|_, _, _| SurvivingBytes::default());
    powered_off.recover();
    let surviving = log(&powered_off);
    assert!(surviving.log_end_offset() < 89, "the last segment wasn't flushed");
    assert_eq!(
        txn_index_entries(surviving),
        expected.into_iter().filter(|(.., last, _)| *last < surviving.log_end_offset()).collect::<Vec<_>>()
    );
    log_mut(&mut disk).truncate_to(74);
    assert_eq!(txn_index_entries(log(&disk)), expected[..1]);
    assert_eq!(log(&disk).last_stable_offset(), 8, "the transaction is open again");
    log_mut(&mut disk).truncate_to(5);
    assert_eq!((txn_index_entries(log(&disk)), log(&disk).last_stable_offset()), (vec![], 0));
}

/// Kafka's `testLastStableOffsetWithMixedProducerData`.
#[test]
fn a_transaction_is_stable_when_its_marker_is_committed() {
    let mut log = Log::new(1 << 20);
    let mut lso_at = |step: &dyn Fn(&mut Log) -> i64, high_watermark| {
        step(&mut log);
        log.update_high_watermark(high_watermark);
        log.last_stable_offset()
    };
    assert_eq!(lso_at(&|log| append(log, &data_batch(1, 3, 0)), 3), 0);
    assert_eq!(lso_at(&|log| append(log, &data_batch(-1, 3, 0)), 6), 0);
    assert_eq!(lso_at(&|log| append(log, &data_batch(2, 3, 0)), 9), 0);
    assert_eq!(lso_at(&|log| append_marker(log, 1, false), 9), 0, "the marker is not committed");
    assert_eq!(lso_at(&|_| 0, 10), 6);
    assert_eq!(lso_at(&|log| append_marker(log, 2, true), 11), 11);
}

/// Kafka's `testZombieCoordinatorFenced`.
#[test]
fn a_zombie_coordinator_is_fenced() {
    let mut log = Log::new(1 << 20);
    let mut end_transaction = |is_commit, coordinator_epoch| {
        append(&mut log, &data_batch(1, 5, 0));
        let marker = control::end_transaction(0, (1, 0), is_commit, coordinator_epoch);
        let header = records::header(&marker).expect("a new batch should be valid");
        log.check_producer(&header, &marker, Origin::Coordinator)?;
        Ok(append(&mut log, &marker))
    };
    assert_eq!([end_transaction(false, 1), end_transaction(true, 2)], [Ok(5), Ok(11)]);
    assert_eq!(end_transaction(false, 1), Err(ErrorCode::TRANSACTION_COORDINATOR_FENCED));
}

#[test]
fn a_read_reports_the_aborted_transactions_it_overlaps() {
    // Every batch is indexed, and each segment has room for three.
    let config = LogConfig { index_interval_bytes: 0, segment_bytes: 250, ..LogConfig::default() };
    let mut disk = disk(config);
    let log = log_mut(&mut disk);
    for producer in 1..=6 {
        append(log, &data_batch(producer, 1, 0));
        append_marker(log, producer, producer % 2 == 0);
    }
    log.advance_high_watermark(12);
    assert!(log.segments().len() > 3);
    let aborted_producers = |from, max_bytes| {
        let limit = ReadLimit { upto_offset: log.last_stable_offset(), max_bytes, at_least_one: true };
        let read = log.read(from, limit).expect("the offset should be in range");
        log.aborted_transactions(from, read.len()).iter().map(|it| it.producer_id).collect::<Vec<_>>()
    };
    // A read stops at the end of a segment.
    assert_eq!(
        (aborted_producers(0, usize::MAX), aborted_producers(2, usize::MAX), aborted_producers(3, usize::MAX)),
        (vec![1], vec![], vec![3])
    );
    assert_eq!(
        (aborted_producers(0, 1), aborted_producers(1, 1), aborted_producers(2, 1), aborted_producers(4, 1)),
        (vec![1], vec![1], vec![], vec![3])
    );
    assert_eq!(aborted_producers(4, 200), [3]);
}

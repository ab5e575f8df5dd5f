//! Tests which old segments are deleted, when, and which files remain.

use crate::storage::{Batch, at_second, base_offsets, disk, log, log_mut, tp};
use terrarium_base::SimDuration;
use terrarium_protocol::machine::SegmentDeletion;
use terrarium_server::storage::{Disk, LogConfig, SegmentsDeleted};

/// Builds a log in which each segment has two committed single-record batches, one second apart.
fn filled_disk(config: LogConfig, records: i64) -> Disk {
    let mut disk = disk(LogConfig { segment_ms: 1_500, ..config });
    for at in 0..records {
        disk.set_clock(at_second(at as u64));
        Batch { timestamps: vec![at * 1_000], value_size: 20, ..Batch::default() }.append_to(log_mut(&mut disk), 0);
    }
    let end = log(&disk).log_end_offset();
    log_mut(&mut disk).set_high_watermark(end);
    disk
}

fn file_names(disk: &Disk, seconds: u64) -> Vec<String> {
    let files = log(disk).files(at_second(seconds));
    files.into_iter().map(|file| file.name).filter(|name| name.contains(".log") || name.contains(".snap")).collect()
}

fn apply_retention(disk: &mut Disk, seconds: u64) -> Vec<SegmentsDeleted> {
    disk.set_clock(at_second(seconds));
    let deleted = disk.delete_old_segments(seconds as i64 * 1_000, |_| true);
    deleted
        .into_iter()
        .map(|(partition, deleted)| (partition == tp()).then_some(deleted).expect("there should be only one log"))
        .collect()
}

#[test]
fn a_segment_expires_with_its_newest_record_and_its_files_are_removed_later() {
    let config =
        LogConfig { retention_ms: 10_000, file_delete_delay: SimDuration::from_secs(2), ..LogConfig::default() };
    let mut disk = filled_disk(config, 6);
    assert_eq!(base_offsets(log(&disk)), [0, 2, 4]);
    assert_eq!(apply_retention(&mut disk, 11), [], "the newest record of the first segment is 10 s old, not more");
    let size = log(&disk).segments().next().expect("the log should have three segments").size();
    let deleted =
        SegmentsDeleted { segments: 1, bytes: size, from: 0, to: 2, cause: SegmentDeletion::RetentionMs(10_000) };
    assert_eq!(apply_retention(&mut disk, 12), [deleted]);
    assert_eq!((log(&disk).log_start_offset(), base_offsets(log(&disk))), (2, vec![2, 4]));
    let remaining = ["00000000000000000002.log", "00000000000000000002.snapshot"];
    let remaining = remaining.into_iter().chain(["00000000000000000004.log", "00000000000000000004.snapshot"]);
    let remaining: Vec<&str> = remaining.collect();
    assert_eq!(file_names(&disk, 13), [&["00000000000000000000.log.deleted"][..], &remaining].concat());
    assert_eq!(file_names(&disk, 14), remaining);
    // Deleting everything would leave nothing to write to, so the active segment rolls first.
    let all = apply_retention(&mut disk, 60);
    assert_eq!(all.iter().map(|it| (it.segments, it.from, it.to)).collect::<Vec<_>>(), [(2, 2, 6)]);
    assert_eq!((log(&disk).log_start_offset(), log(&disk).log_end_offset(), base_offsets(log(&disk))), (6, 6, vec![6]));
    assert_eq!(apply_retention(&mut disk, 90), [], "an empty segment stays");
    disk.crash();
    disk.recover();
    assert_eq!((log(&disk).log_start_offset(), log(&disk).log_end_offset(), log(&disk).size()), (6, 6, 0));
    assert_eq!(file_names(&disk, 60), ["00000000000000000006.log"], "startup removes deleted segments' files");
}

#[test]
fn retention_bytes_deletes_the_oldest_segments_while_enough_data_remains() {
    let one_segment_disk = filled_disk(LogConfig::default(), 2);
    let segment_size = log(&one_segment_disk).size() as i64;
    let remaining = |retention_bytes| {
        let mut disk = filled_disk(LogConfig { retention_bytes, ..LogConfig::default() }, 8);
        apply_retention(&mut disk, 9);
        base_offsets(log(&disk))
    };
    assert_eq!(remaining(-1), [0, 2, 4, 6]);
    assert_eq!(remaining(2 * segment_size + 1), [2, 4, 6]);
    assert_eq!(remaining(2 * segment_size), [4, 6]);
    assert_eq!(remaining(0), [8]);
}

#[test]
fn a_compacted_log_only_deletes_segments_before_its_start_offset() {
    let mut disk =
        filled_disk(LogConfig { deletes: false, retention_ms: 0, retention_bytes: 0, ..LogConfig::default() }, 6);
    assert_eq!(apply_retention(&mut disk, 60), []);
    assert!(log_mut(&mut disk).advance_log_start(3));
    let deleted = apply_retention(&mut disk, 61);
    assert_eq!((deleted.len(), deleted[0].to, deleted[0].cause), (1, 2, SegmentDeletion::LogStart));
    assert_eq!((log(&disk).log_start_offset(), base_offsets(log(&disk))), (3, vec![2, 4]));
}

#[test]
fn each_segment_rolls_early_by_its_own_jitter() {
    let segment_lengths = |segment_jitter_ms| {
        let config = LogConfig { segment_ms: 100_000, segment_jitter_ms, ..LogConfig::default() };
        let mut disk = disk(config);
        for at in 0..2_000 {
            disk.set_clock(at_second(at));
            let timestamps = vec![at as i64 * 1_000];
            Batch { timestamps, value_size: 1, ..Batch::default() }.append_to(log_mut(&mut disk), 0);
        }
        let offsets = base_offsets(log(&disk));
        offsets.windows(2).map(|pair| pair[1] - pair[0]).collect::<Vec<i64>>()
    };
    assert!(segment_lengths(0).iter().all(|records| *records == 101));
    let with_jitter = segment_lengths(50_000);
    assert!(with_jitter.iter().all(|records| (51..=101).contains(records)), "{with_jitter:?}");
    assert!(with_jitter.iter().max() > with_jitter.iter().min().map(|least| least + 10).as_ref(), "{with_jitter:?}");
}

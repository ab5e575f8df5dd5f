//! Tests what survives a process crash, a power loss, and a clean shutdown, and that recovery keeps every complete
//! batch.

use crate::storage::{Batch, at_second, describe_state, disk, log, log_mut, tp};
use terrarium_base::SimDuration;
use terrarium_server::storage::{Checkpoint, Disk, LogConfig, StoredBatch, SurvivingBytes};

/// Builds a log with `flushed` batches on disk, followed by `unflushed` batches that aren't. The last batch has a new
/// epoch.
fn half_flushed(flushed: usize, unflushed: usize) -> Disk {
    let mut disk = disk(LogConfig { index_interval_bytes: 100, ..LogConfig::default() });
    for n in 0..flushed + unflushed {
        let epoch = if n + 1 == flushed + unflushed { 7 } else { 3 };
        let batch =
            Batch { timestamps: vec![n as i64; 1 + n % 2], value_size: 40, producer: Some((9, 0, 2 * n as i32)) };
        let log = log_mut(&mut disk);
        batch.append_to(log, epoch);
        if n + 1 == flushed {
            log.flush();
        }
    }
    disk
}

#[test]
fn a_power_loss_at_any_byte_keeps_the_complete_batches() {
    let (flushed, unflushed) = (2, 3);
    let full = half_flushed(flushed, unflushed);
    let segment = log(&full).segments().next().unwrap();
    let ends: Vec<usize> = segment.batches().iter().map(|batch| batch.end()).collect();
    let unflushed_bytes = segment.size() - ends[flushed - 1];
    for bytes in 0..=unflushed_bytes {
        for zeros in [false, true] {
            let mut disk = full.clone();
            disk.lose_power(|_, base, at_risk| {
                assert_eq!((base, at_risk), (0, unflushed_bytes));
                SurvivingBytes { bytes, zeros }
            });
            let surviving_size = ends[flushed - 1] + bytes;
            let by_length = ends.iter().filter(|end| **end <= surviving_size).count();
            let is_torn = !log(&disk).segments().next().unwrap().torn().is_empty();
            assert_eq!(
                is_torn,
                surviving_size > ends[by_length - 1] || (zeros && surviving_size < segment.size()),
                "{bytes} {zeros}"
            );
            // If a batch is only missing zeros, the zero padding completes it.
            let only_zeros =
                |batch: &StoredBatch| batch.bytes[surviving_size - batch.position as usize..].iter().all(|b| *b == 0);
            let is_completed_by_zeros = zeros && segment.batches().get(by_length).is_some_and(only_zeros);
            let kept = by_length + usize::from(is_completed_by_zeros);
            let recovery = disk.recover().logs[0].1;
            assert_eq!(
                recovery.truncated_bytes > 0,
                is_torn && !(is_completed_by_zeros && kept == ends.len()),
                "{bytes} {zeros}"
            );
            assert_eq!(log(&disk).batches_from(0).count(), kept, "{bytes} {zeros}");
            // The result must match a log in which only those batches were written and then recovered.
            let mut reference = half_flushed(flushed, unflushed);
            let end = log(&disk).log_end_offset();
            log_mut(&mut reference).truncate_to(end);
            reference.crash();
            reference.recover();
            assert_eq!(describe_state(log(&disk)), describe_state(log(&reference)), "{bytes} {zeros}");
            let last_epoch = if kept == ends.len() { 7 } else { 3 };
            assert_eq!(log(&disk).epochs().latest(), Some(last_epoch));
            // Recovery is idempotent.
            let once = describe_state(log(&disk));
            disk.recover();
            assert_eq!(describe_state(log(&disk)), once);
        }
    }
}

#[test]
fn crash_power_loss_and_clean_shutdown_keep_different_data() {
    let mut disk = half_flushed(4, 3);
    let partition_log = log_mut(&mut disk);
    let end = partition_log.log_end_offset();
    partition_log.advance_high_watermark(3);
    disk.write_checkpoint(Checkpoint::HighWatermark);
    log_mut(&mut disk).advance_high_watermark(end);
    let after_recovery = |mut disk: Disk| {
        let recovery = disk.recover();
        let log = log(&disk);
        (recovery.clean_shutdown, recovery.logs[0].1.segments_read, log.log_end_offset(), log.high_watermark())
    };
    let (mut crashed, mut powered_off, mut clean) = (disk.clone(), disk.clone(), disk.clone());
    crashed.crash();
    assert_eq!(after_recovery(crashed), (None, 1, end, 3), "nothing is lost, but the high watermark is stale");
    powered_off.lose_power(|_, _, _| SurvivingBytes::default());
    assert_eq!(after_recovery(powered_off), (None, 1, 6, 3), "the unflushed batches are gone");
    clean.shut_down(5);
    // A power loss after a clean shutdown loses nothing.
    clean.lose_power(|_, _, _| panic!("no data should be unflushed"));
    assert_eq!(after_recovery(clean), (Some(5), 0, end, end));
}

#[test]
fn the_operating_system_writes_back_dirty_files_after_a_delay() {
    let mut disk = disk(LogConfig::default());
    let batch = Batch { timestamps: vec![0], value_size: 10, ..Batch::default() };
    disk.set_clock(at_second(10));
    let size = batch.append_to(log_mut(&mut disk), 0).size;
    disk.set_clock(at_second(39));
    batch.append_to(log_mut(&mut disk), 0);
    let unflushed = |disk: &Disk, at| log(disk).unflushed(at_second(at));
    assert_eq!((unflushed(&disk, 39), unflushed(&disk, 40)), (2 * size, 0), "30 s after the file became dirty");
    disk.set_clock(at_second(45));
    batch.append_to(log_mut(&mut disk), 0);
    assert_eq!((unflushed(&disk, 45), unflushed(&disk, 75)), (size, 0));
    // Kafka doesn't know about the writeback, so it rereads everything.
    assert_eq!(log(&disk).recovery_point(), 0);
    disk.lose_power(|_, _, _| SurvivingBytes::default());
    let recovery = disk.recover().logs[0].1;
    assert_eq!((recovery.segments_read, recovery.log_end_offset), (1, 2));
}

#[test]
fn flush_settings_move_the_recovery_point() {
    let batch = Batch { timestamps: vec![0, 0], value_size: 10, ..Batch::default() };
    let mut counting = disk(LogConfig { flush_messages: 5, ..LogConfig::default() });
    let points = [0, 0, 6, 6, 6, 12].map(|expected| {
        let info = batch.append_to(log_mut(&mut counting), 0);
        let log = log(&counting);
        assert_eq!(log.recovery_point() == log.log_end_offset(), info.work.syncs > 1, "expected {expected}");
        log.recovery_point()
    });
    assert_eq!(points, [0, 0, 6, 6, 6, 12]);
    let after = Some(SimDuration::from_secs(2));
    let mut timed = disk(LogConfig { flush_after: after, ..LogConfig::default() });
    batch.append_to(log_mut(&mut timed), 0);
    for (at, point) in [(1, 0), (2, 2)] {
        timed.set_clock(at_second(at));
        timed.flush_due();
        assert_eq!(log(&timed).recovery_point(), point);
    }
    assert!(timed.cost(&timed.checkpoint_work(Checkpoint::RecoveryPoint)) > SimDuration::ZERO);
}

#[test]
fn a_torn_active_segment_is_kept_but_emptied() {
    let mut disk = disk(LogConfig { segment_bytes: 200, ..LogConfig::default() });
    for n in 0..5 {
        Batch { timestamps: vec![n], value_size: 40, ..Batch::default() }.append_to(log_mut(&mut disk), 0);
    }
    assert_eq!((log(&disk).segments().len(), log(&disk).recovery_point()), (5, 4));
    disk.lose_power(|partition, base_offset, _| {
        assert_eq!((partition, base_offset), (&tp(), 4), "rolled segments are on disk");
        SurvivingBytes { bytes: 30, zeros: true }
    });
    // The recovery point was never checkpointed, so every segment is read.
    let recovery = disk.recover().logs[0].1;
    assert_eq!((recovery.segments_read, recovery.log_end_offset), (5, 4));
    assert_eq!((log(&disk).segments().len(), log(&disk).segments().last().unwrap().size()), (5, 0));
    let next = Batch { timestamps: vec![9], value_size: 40, ..Batch::default() }.append_to(log_mut(&mut disk), 1);
    assert_eq!(next.base_offset, 4);
}

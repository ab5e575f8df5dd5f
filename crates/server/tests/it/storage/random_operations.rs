//! Runs random operations on a log and on a plain list of batches.
//!
//! The operations are appends, truncations, rolls, flushes, checkpoints, clock changes, and every kind of shutdown.
//! After each step, the log must match the list and be internally consistent.

use crate::storage::transactions::data_batch;
use crate::storage::{Batch, describe_state, disk, log, log_mut};
use std::collections::BTreeMap;
use terrarium_base::{Rng, SimTime};
use terrarium_protocol::wire::{control, records};
use terrarium_server::storage::{Checkpoint, Disk, Log, LogConfig, ReadLimit};

/// A batch in the reference list.
#[derive(Clone, Debug, PartialEq)]
struct ExpectedBatch {
    base_offset: i64,
    last_offset: i64,
    crc: u32,
    epoch: i32,
}

struct RandomLogRun {
    rng: Rng,
    now: SimTime,
    disk: Disk,
    batches: Vec<ExpectedBatch>,
    end: i64,
    epoch: i32,
    sequences: BTreeMap<i64, i32>,
}

impl RandomLogRun {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::stream(seed, "life of a log");
        let config = LogConfig {
            segment_bytes: 300 + rng.below(2_000) as usize,
            segment_ms: 500 + rng.below(20_000) as i64,
            index_interval_bytes: rng.below(600) as usize,
            segment_index_bytes: 48 + 12 * rng.below(20) as usize,
            retention_ms: if rng.below(2) == 0 { 60_000 } else { -1 },
            retention_bytes: if rng.below(2) == 0 { 4_000 } else { -1 },
            flush_messages: if rng.below(4) == 0 { 7 } else { i64::MAX },
            ..LogConfig::default()
        };
        let disk = disk(config);
        Self { rng, now: SimTime::ZERO, disk, batches: Vec::new(), end: 0, epoch: 0, sequences: BTreeMap::new() }
    }

    fn chance(&mut self, percent: u64) -> bool {
        self.rng.below(100) < percent
    }

    fn step(&mut self) -> &'static str {
        self.now = SimTime(self.now.0 + self.rng.below(4_000_000));
        self.disk.set_clock(self.now);
        match self.rng.below(100) {
            0..=49 => self.append(),
            50..=64 => self.transaction(),
            65..=69 => self.truncate(),
            70..=74 => {
                self.epoch += 1;
                log_mut(&mut self.disk).begin_leader_epoch(self.epoch);
                "new epoch"
            }
            75..=77 => {
                log_mut(&mut self.disk).roll(0);
                "roll"
            }
            78..=79 => {
                log_mut(&mut self.disk).flush();
                "flush"
            }
            80..=85 => {
                let end = self.end;
                let (high_watermark, offset) =
                    (log(&self.disk).high_watermark(), self.rng.below(end as u64 + 1) as i64);
                log_mut(&mut self.disk).advance_high_watermark(high_watermark.max(offset));
                "high watermark"
            }
            86..=87 => {
                let offset = self.rng.below(log(&self.disk).high_watermark() as u64 + 1) as i64;
                assert!(log_mut(&mut self.disk).advance_log_start(offset));
                "log start"
            }
            88..=89 => self.delete_old_segments(),
            90..=92 => {
                let file = Checkpoint::ALL[self.rng.below(3) as usize];
                self.disk.write_checkpoint(file);
                "checkpoint"
            }
            _ => self.restart(),
        }
    }

    fn append(&mut self) -> &'static str {
        let count = 1 + self.rng.below(4) as usize;
        let now_ms = 1_000 + (self.now.0 / 1_000) as i64;
        let timestamps = (0..count).map(|_| now_ms - self.rng.below(300) as i64).collect();
        let producer = if self.chance(60) {
            let id = self.rng.below(3) as i64;
            let sequence = self.sequences.entry(id).or_insert(0);
            let first = *sequence;
            *sequence += count as i32;
            Some((id, 0, first))
        } else {
            None
        };
        let batch = Batch { timestamps, value_size: self.rng.below(60) as usize, producer };
        let epoch = self.epoch;
        let (base, crc) = if self.chance(30) {
            // Append as a follower, sometimes with a gap, as in a compacted log.
            let base = self.end + if self.chance(20) { self.rng.below(50) as i64 } else { 0 };
            let bytes = records::stamp(&batch.bytes(), base, epoch);
            let appended = log_mut(&mut self.disk).append_as_follower(&bytes, epoch).unwrap().unwrap();
            assert_eq!((appended.first_offset, appended.left_out), (base, 0));
            (base, records::header(&bytes).unwrap().crc)
        } else {
            let info = batch.append_to(log_mut(&mut self.disk), epoch);
            assert_eq!(info.base_offset, self.end);
            (info.base_offset, info.crc)
        };
        let last_offset = base + count as i64 - 1;
        self.batches.push(ExpectedBatch { base_offset: base, last_offset, crc, epoch });
        self.end = last_offset + 1;
        "append"
    }

    /// Writes a transactional batch or ends a transaction.
    fn transaction(&mut self) -> &'static str {
        let producer_id = 10 + self.rng.below(3) as i64;
        let (batch, step) = match self.rng.below(3) {
            0 => (control::end_transaction(0, (producer_id, 0), false, 0), "abort"),
            1 => (control::end_transaction(0, (producer_id, 0), true, 0), "commit"),
            _ => (data_batch(producer_id, 1 + self.rng.below(3) as usize, 0), "transaction"),
        };
        let (base_offset, epoch) = (self.end, self.epoch);
        let bytes = records::stamp(&batch, base_offset, epoch);
        log_mut(&mut self.disk).append_as_follower(&bytes, epoch).unwrap().unwrap();
        let header = records::header(&bytes).unwrap();
        self.batches.push(ExpectedBatch { base_offset, last_offset: header.last_offset(), crc: header.crc, epoch });
        self.end = header.next_offset();
        step
    }

    fn truncate(&mut self) -> &'static str {
        let distance = self.rng.below(12) as i64;
        let to = (self.end - distance).max(0);
        let tp = crate::storage::tp();
        assert_eq!(self.disk.truncate_to(&tp, to), to < self.end);
        if to < self.end {
            self.batches.retain(|batch| batch.last_offset < to);
            self.end = to;
            self.reset_sequences();
        }
        "truncate"
    }

    /// Resets each producer's sequence number to match the log's producer state.
    fn reset_sequences(&mut self) {
        for (id, sequence) in &mut self.sequences {
            let entry = log(&self.disk).producers().get(*id);
            *sequence = entry.map_or(0, |entry| entry.last_sequence() + 1);
        }
    }

    fn delete_old_segments(&mut self) -> &'static str {
        let before = log(&self.disk).log_start_offset();
        let deleted = self.disk.delete_old_segments(1_000 + (self.now.0 / 1_000) as i64, |_| true);
        if let Some((_, last)) = deleted.last() {
            self.batches.retain(|batch| batch.last_offset >= last.to);
            assert_eq!(log(&self.disk).log_start_offset(), last.to.max(before));
        }
        self.end = log(&self.disk).log_end_offset();
        "old segments"
    }

    fn restart(&mut self) -> &'static str {
        let (recovery_point, start) = (log(&self.disk).recovery_point(), log(&self.disk).log_start_offset());
        let shutdown_kind = self.rng.below(3);
        let epoch = self.rng.below(100) as i64;
        match shutdown_kind {
            0 => self.disk.crash(),
            1 => self.disk.lose_power_randomly(&mut self.rng),
            _ => {
                self.disk.shut_down(epoch);
            }
        }
        let recovery = self.disk.recover();
        assert_eq!(recovery.clean_shutdown, (shutdown_kind == 2).then_some(epoch));
        let recovery = recovery.logs[0].1;
        let end = log(&self.disk).log_end_offset();
        if shutdown_kind == 1 {
            let flushed = self.batches.iter().rfind(|batch| batch.last_offset < recovery_point);
            assert!(
                flushed.is_none_or(|batch| batch.last_offset < end),
                "flushed batches survive: {end} {recovery_point}"
            );
            // Data before the log start offset may not have been flushed, and some of it can become readable again.
            let log = log(&self.disk);
            let is_stored =
                |batch: &ExpectedBatch| log.batch_at(batch.base_offset).is_some_and(|stored| stored.crc == batch.crc);
            self.batches.retain(|batch| batch.last_offset < end && (batch.last_offset >= start || is_stored(batch)));
        } else {
            assert_eq!((end, recovery.truncated_bytes), (log(&self.disk).segments().last().unwrap().next_offset(), 0));
            let written = self.batches.last().map_or(0, |batch| batch.last_offset + 1);
            assert!(end >= written, "nothing is lost: {end} {written}");
        }
        if self.batches.last().is_some_and(|batch| batch.last_offset < log(&self.disk).log_start_offset()) {
            // The checkpointed log start offset is past all the surviving data, so the log restarts there.
            self.batches.retain(|_| log(&self.disk).size() > 0);
        }
        // After a truncation inside a batch, or a roll after a gap, the files determine the log end offset.
        self.end = end;
        let mut recovered_again = self.disk.clone();
        if shutdown_kind == 2 {
            // A clean startup keeps the indexes as they are, including an entry for each time the segment was closed.
            recovered_again.recover();
        }
        let once = describe_state(log(&recovered_again));
        recovered_again.recover();
        assert_eq!(describe_state(log(&recovered_again)), once, "recovery changes nothing the second time");
        self.reset_sequences();
        if log(&self.disk).checkpointed().recovery_point > Some(end) {
            // As in Kafka, the checkpoint keeps covering lost data until it's rewritten. A power loss in that window
            // could leave a hole, which this test doesn't cover.
            self.disk.write_checkpoint(Checkpoint::RecoveryPoint);
        }
        ["crash", "power loss", "clean shutdown"][shutdown_kind as usize]
    }

    fn check(&mut self) {
        let log = log(&self.disk);
        let to_expected = |batch: &terrarium_server::storage::StoredBatch| ExpectedBatch {
            base_offset: batch.base_offset,
            last_offset: batch.last_offset,
            crc: batch.crc,
            epoch: batch.leader_epoch,
        };
        assert_eq!(log.batches_from(0).map(to_expected).collect::<Vec<_>>(), self.batches);
        assert_eq!(log.log_end_offset(), self.end);
        assert!((0..=self.end).contains(&log.high_watermark()) && (0..=self.end).contains(&log.recovery_point()));
        let start = log.log_start_offset();
        assert!((0..=log.high_watermark()).contains(&start));
        let limit = ReadLimit { upto_offset: self.end, max_bytes: usize::MAX, at_least_one: false };
        // A read stops at the end of a segment.
        let (mut offset, mut read) = (start, 0);
        while let Some(last) = log.read(offset, limit).and_then(|bytes| {
            read += bytes.len();
            records::split(bytes).expect("the batches should be complete").pop()
        }) {
            offset = last.0.next_offset();
        }
        assert_eq!(read, log.bytes_between(start, self.end, usize::MAX));
        check_epochs(log, &self.batches);
        check_indexes(log);
        check_producers(log, &self.sequences);
        check_transactions(log);
    }
}

/// Checks that each batch's epoch matches the epoch cache, and that the cache's epochs and offsets both increase.
fn check_epochs(log: &Log, batches: &[ExpectedBatch]) {
    // A log start offset that wasn't checkpointed moves back after a crash, but the earlier epochs stay deleted.
    let start = log.epochs().entries().first().map_or(0, |first| first.start_offset).max(log.log_start_offset());
    for batch in batches.iter().filter(|batch| batch.last_offset >= start) {
        let first = batch.base_offset.max(start);
        assert_eq!(log.epochs().epoch_at(first), Some(batch.epoch), "{batch:?} {:?}", log.epochs());
        assert_eq!(log.epochs().epoch_at(batch.last_offset), Some(batch.epoch));
    }
    let is_increasing =
        log.epochs().entries().windows(2).all(|w| w[0].epoch < w[1].epoch && w[0].start_offset < w[1].start_offset);
    assert!(is_increasing, "{:?}", log.epochs());
}

/// Checks that every index entry points at an existing batch, and that the segments are in order.
fn check_indexes(log: &Log) {
    let mut next = 0;
    for segment in log.segments() {
        assert!(segment.base_offset() >= next && segment.torn().is_empty());
        next = segment.next_offset();
        let base = segment.base_offset();
        for entry in segment.offset_index().entries() {
            let batch = segment.batches().get(segment.index_of(base + i64::from(entry.relative_offset))).unwrap();
            assert_eq!((batch.last_offset - base, batch.position), (i64::from(entry.relative_offset), entry.position));
        }
        for entry in segment.time_index().entries() {
            let index = segment.index_of(base + i64::from(entry.relative_offset));
            let before = segment.batches().iter().take(index).map(|batch| batch.max_timestamp_ms).max().unwrap_or(-1);
            assert_eq!(segment.batches().get(index).unwrap().max_timestamp_ms, entry.timestamp_ms);
            assert!(before < entry.timestamp_ms, "the entry points at the first batch with its timestamp");
        }
        let max_timestamp_ms = segment.batches().iter().map(|batch| batch.max_timestamp_ms).max().unwrap_or(-1);
        assert_eq!(segment.max_timestamp_ms(), max_timestamp_ms);
        let positions = segment.batches().iter().try_fold(0, |at, b| (b.position as usize == at).then_some(b.end()));
        assert_eq!(positions, Some(segment.size()));
    }
}

/// Checks that each producer's state matches the log: its last batch and up to four earlier ones.
fn check_producers(log: &Log, sequences: &BTreeMap<i64, i32>) {
    for id in sequences.keys() {
        let is_from_producer = |batch: &&terrarium_server::storage::StoredBatch| {
            records::header(&batch.bytes).is_ok_and(|header| header.producer_id == *id)
        };
        let last = log.batches_newest_first().find(is_from_producer).map(|batch| batch.last_offset);
        let remembered =
            log.producers().get(*id).and_then(|remembered| remembered.batches.last()).map(|batch| batch.last_offset);
        // A batch before the log start offset may have been forgotten, or may be remembered after it was deleted.
        let is_old = |offset: Option<i64>| offset.is_none_or(|offset| offset < log.log_start_offset());
        assert!(
            remembered == last || is_old(remembered) && is_old(last),
            "producer {id}: {remembered:?}, in the log {last:?}"
        );
    }
}

/// Checks the last stable offset and the transaction indexes against a replay of the batches.
fn check_transactions(log: &Log) {
    let (stable, high_watermark) = (log.last_stable_offset(), log.high_watermark());
    assert!((log.log_start_offset()..=high_watermark).contains(&stable));
    if log.log_start_offset() > 0 {
        // Transactions that began before the log start offset may have been forgotten.
        return;
    }
    let (mut open, mut unstable, mut aborted) = (BTreeMap::new(), Vec::new(), Vec::new());
    for batch in log.batches_from(0) {
        let header = records::header(&batch.bytes).unwrap();
        if !header.is_transactional() {
            continue;
        }
        if !header.is_control() {
            open.entry(header.producer_id).or_insert(batch.base_offset);
        } else if let Some(first) = open.remove(&header.producer_id) {
            unstable.extend((batch.base_offset >= high_watermark).then_some(first));
            let next = open.values().min().copied().unwrap_or(batch.base_offset + 1);
            let (_, record) = records::decode(&batch.bytes).unwrap().remove(0);
            if let Ok(control::Control::EndTransaction { is_commit: false, .. }) = control::read(&record) {
                aborted.push((header.producer_id, first, batch.base_offset, next));
            }
        }
    }
    // As in Kafka, a log restored from a snapshot doesn't know about transactions that ended before the snapshot.
    let cap_at_high_watermark = |first: Option<i64>| first.map_or(high_watermark, |first| first.min(high_watermark));
    let undecided = open.values().min().copied();
    let valid_range =
        cap_at_high_watermark(unstable.into_iter().chain(undecided).min())..=cap_at_high_watermark(undecided);
    assert!(valid_range.contains(&stable), "{stable} is not in {valid_range:?}");
    assert_eq!(crate::storage::transactions::txn_index_entries(log), aborted);
}

#[test]
fn a_log_matches_a_plain_list_under_random_operations() {
    let mut steps = BTreeMap::new();
    for seed in 0..150 {
        let mut run = RandomLogRun::new(seed);
        let mut history = Vec::new();
        for _ in 0..150 {
            history.push(run.step());
            let checked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| run.check()));
            assert!(checked.is_ok(), "seed {seed}: {:?}", &history[history.len().saturating_sub(8)..]);
        }
        for step in history {
            *steps.entry(step).or_insert(0) += 1;
        }
    }
    assert_eq!(steps.len(), 15, "every kind of step happened: {steps:?}");
    assert!(steps.values().all(|count| *count > 100), "{steps:?}");
}

//! Chooses the records that a ShareFetch acquires from one partition.
//!
//! Available records go out in offset order, so redeliveries come before new records. With
//! `share.acquire.mode=batch_optimized`, the record limit is rounded up to the end of a batch. With `record_limit`,
//! it's exact.
//!
//! Records that keep failing go out in smaller groups, so that a poison record doesn't use up its neighbors'
//! deliveries. Starting at half the delivery limit, each delivery has half as many records, and the last has only one.

use super::records::{Member, ShareGroupConfig, SharePartition};
use crate::base::reports::{ArchiveCause, ShareRecordState};
use crate::machine::{Ctx, Mutant, ShareRecordEvent};
use crate::storage::{Log, StoredBatch};
use crate::wire::records;
use crate::wire::share::{AcquiredRecords, PartitionData};

/// What a ShareFetch can still take.
pub(super) struct AcquireLimits<'a> {
    pub(super) member: &'a Member,
    pub(super) rules: &'a ShareGroupConfig,
    pub(super) max_records: i64,
    /// A partition's first batch is returned even if it's larger.
    pub(super) max_bytes: usize,
    /// The preferred size of an in-flight batch, or `None` in `record_limit` mode.
    pub(super) batch_size: Option<i64>,
}

/// Returns the offset up to which a group can read.
pub(super) fn readable_end(log: &Log, rules: &ShareGroupConfig) -> i64 {
    if rules.is_read_committed { log.last_stable_offset() } else { log.high_watermark() }
}

fn is_aborted(log: &Log, batch: &StoredBatch) -> bool {
    let header = records::header(&batch.bytes).expect("batches in the log were validated on append");
    header.is_transactional()
        && !header.is_control()
        && log.aborted_transactions(batch.base_offset, batch.bytes.len()).iter().any(|aborted| {
            aborted.producer_id == header.producer_id
                && (aborted.first_offset..aborted.last_offset).contains(&batch.base_offset)
        })
}

impl SharePartition {
    /// Acquires records for a share consumer by locking them. Adds them to `data`, and returns how many.
    pub(super) fn acquire(
        &mut self,
        log: &Log,
        limits: &AcquireLimits<'_>,
        data: &mut PartitionData,
        ctx: &mut Ctx<'_>,
    ) -> i64 {
        loop {
            let from = self.next_offset();
            if from < log.log_start_offset() {
                self.skip((self.start_offset, log.log_start_offset() - 1), ArchiveCause::Deleted, ctx);
                self.advance_start_offset(ctx);
                continue;
            }
            let capacity = limits.rules.max_in_flight - (self.end_offset() - self.start_offset);
            // At the in-flight limit, only records that are already in flight can go out.
            let (max_records, last) = match limits.max_records.min(capacity) {
                ..=0 => (limits.max_records.min(self.end_offset() - from), self.end_offset() - 1),
                max_records => (max_records, i64::MAX),
            };
            let batches = self.read_batches(log, from, max_records, limits);
            let (Some(first_batch), Some(last_batch)) = (batches.first(), batches.last()) else { return 0 };
            if from < first_batch.base_offset {
                self.skip((from, first_batch.base_offset - 1), ArchiveCause::Gap, ctx);
            }
            let last = last.min(last_batch.last_offset);
            for batch in batches.iter().filter(|batch| limits.rules.is_read_committed && is_aborted(log, batch)) {
                self.skip((batch.base_offset, batch.last_offset), ArchiveCause::Aborted, ctx);
            }
            self.extend_to(last);
            let acquired_count =
                self.acquire_available(&batches, (max_records, last), limits, &mut data.acquired_records, ctx);
            while self.runs.pop_if(|run| run.batch.is_none() && run.is_available()).is_some() {}
            if let (Some(first), Some(last)) = (data.acquired_records.first(), data.acquired_records.last()) {
                let sent =
                    batches.iter().filter(|b| b.last_offset >= first.first_offset && b.base_offset <= last.last_offset);
                data.records = sent
                    .fold(Vec::new(), |mut bytes, batch| {
                        bytes.extend_from_slice(&batch.bytes);
                        bytes
                    })
                    .into();
                return acquired_count;
            }
            // Everything that was read was skipped, so there may be more after it.
            self.advance_start_offset(ctx);
            if self.next_offset() == from {
                return 0;
            }
        }
    }

    /// Returns the batches from offset `from` that could contain the next `max_records` available records.
    fn read_batches<'a>(
        &self,
        log: &'a Log,
        from: i64,
        max_records: i64,
        limits: &AcquireLimits<'_>,
    ) -> Vec<&'a StoredBatch> {
        let (mut batches, mut bytes, end) = (Vec::new(), 0, readable_end(log, limits.rules));
        if max_records <= 0 || from >= end {
            return batches;
        }
        for batch in log.batches_from(from).take_while(|batch| batch.last_offset < end) {
            bytes += batch.bytes.len();
            if !batches.is_empty() && (bytes > limits.max_bytes || batch.base_offset - self.end_offset() >= max_records)
            {
                break;
            }
            batches.push(batch);
        }
        batches
    }

    /// Locks about `max_records` available records up to offset `last`, one in-flight batch at a time.
    fn acquire_available(
        &mut self,
        batches: &[&StoredBatch],
        (max_records, last): (i64, i64),
        limits: &AcquireLimits<'_>,
        acquired: &mut Vec<AcquiredRecords>,
        ctx: &mut Ctx<'_>,
    ) -> i64 {
        let limit = limits.rules.delivery_limit;
        let throttled_from = ((limit + 1) / 2).max(2);
        let ignores_locks = ctx.is_mutant(Mutant::ShareLeaderIgnoresLocks);
        let next_available = |this: &Self, from: i64, to: i64| {
            let is_free = |run: &super::records::Run| {
                run.is_available() || ignores_locks && run.state == ShareRecordState::Acquired
            };
            this.runs.iter().position(|run| run.first_offset >= from && run.first_offset <= to && is_free(run))
        };
        let (mut acquired_count, mut from) =
            (0, if ignores_locks { batches[0].base_offset } else { self.start_offset });
        while let Some(index) = next_available(self, from, last).filter(|_| acquired_count < max_records) {
            let (first, remaining) = (self.runs[index].first_offset, max_records - acquired_count);
            let (batch_first, batch_last) = self.runs[index].batch.unwrap_or_else(|| {
                let min_last_offset = first + limits.batch_size.map_or(remaining, |size| size.clamp(1, remaining)) - 1;
                let end = batches.iter().map(|batch| batch.last_offset).find(|end| *end >= min_last_offset);
                let end = end.unwrap_or(last).min(last).min(self.runs[index].last_offset);
                self.split_range(first, end);
                *self.runs[index].batch.insert((first, end))
            });
            let to = batch_last.min(last);
            let mut rest = self.runs[index..].iter().take_while(|run| run.first_offset <= to);
            let is_throttled = rest.any(|run| run.is_available() && run.delivery_count >= throttled_from);
            if is_throttled && acquired_count > 0 {
                break;
            }
            let (mut batch_count, mut allowed) = (0, if limits.batch_size.is_some() { i64::MAX } else { remaining });
            while let Some(index) = next_available(self, from, to) {
                let (first, count) = (self.runs[index].first_offset, self.runs[index].delivery_count);
                if limit > 2 && count == limit - 1 {
                    allowed = 1;
                } else if count >= throttled_from {
                    let halvings = (count - throttled_from + 1).min(62);
                    allowed = allowed.min(((batch_last - batch_first + 1) >> halvings).max(1));
                }
                let records = (self.runs[index].last_offset.min(to) - first + 1).min(allowed - batch_count);
                if records <= 0 {
                    break;
                }
                let (last_offset, delivery_count) = (first + records - 1, count.saturating_add(1));
                self.split_range(first, last_offset);
                self.runs[index].delivery_count = delivery_count;
                self.lock(index, limits.member, limits.rules, ctx.now());
                let (member, lock) = (limits.member.name.clone(), limits.rules.lock_duration);
                self.emit_run_event(ctx, index, ShareRecordEvent::Acquired { member, lock });
                let is_contiguous = |previous: &&mut AcquiredRecords| {
                    batch_count > 0 && (previous.last_offset + 1, previous.delivery_count) == (first, delivery_count)
                };
                match acquired.last_mut().filter(is_contiguous) {
                    Some(previous) => previous.last_offset = last_offset,
                    None => acquired.push(AcquiredRecords { first_offset: first, last_offset, delivery_count }),
                }
                batch_count += records;
                from = last_offset + 1;
            }
            acquired_count += batch_count;
            from = to + 1;
            if is_throttled {
                break;
            }
        }
        acquired_count
    }
}

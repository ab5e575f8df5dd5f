//! Chooses the records that a ShareFetch acquires from one partition.
//!
//! Available records go out in offset order, so redeliveries come before new records. With
//! `share.acquire.mode=batch_optimized`, the record limit is rounded up to the end of a batch. With `record_limit`,
//! it's exact.
//!
//! Records that keep failing go out in smaller groups, so that a poison record doesn't use up its neighbors'
//! deliveries. Starting at half the delivery limit, each delivery has half as many records, and the last has only one.

use super::records::{Member, Rules, SharePartition};
use crate::base::reports::{ArchiveCause, ShareRecordState};
use crate::machine::{Ctx, Mutant, ShareRecordEvent};
use crate::storage::{Log, StoredBatch};
use crate::wire::records;
use crate::wire::share::{AcquiredRecords, PartitionData};

/// What a ShareFetch can still take.
pub(super) struct Appetite<'a> {
    pub(super) member: &'a Member,
    pub(super) rules: &'a Rules,
    pub(super) max_records: i64,
    /// A partition's first batch is returned even if it's larger.
    pub(super) max_bytes: usize,
    /// The preferred size of an in-flight batch, or `None` in `record_limit` mode.
    pub(super) batch_size: Option<i64>,
}

/// Returns the offset up to which a group can read.
pub(super) fn readable_end(log: &Log, rules: &Rules) -> i64 {
    if rules.reads_committed { log.last_stable_offset() } else { log.high_watermark() }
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
    /// Acquires records into `data`, and returns how many.
    pub(super) fn acquire(
        &mut self,
        log: &Log,
        wants: &Appetite<'_>,
        data: &mut PartitionData,
        ctx: &mut Ctx<'_>,
    ) -> i64 {
        loop {
            let from = self.next_offset();
            if from < log.log_start_offset() {
                self.skip((self.start, log.log_start_offset() - 1), ArchiveCause::Deleted, ctx);
                self.advance(ctx);
                continue;
            }
            let room = wants.rules.max_in_flight - (self.end() - self.start);
            // At the in-flight limit, only records that are already in flight can go out.
            let (most, last) = match wants.max_records.min(room) {
                ..=0 => (wants.max_records.min(self.end() - from), self.end() - 1),
                most => (most, i64::MAX),
            };
            let batches = self.read(log, from, most, wants);
            let (Some(head), Some(tail)) = (batches.first(), batches.last()) else { return 0 };
            if from < head.base_offset {
                self.skip((from, head.base_offset - 1), ArchiveCause::Gap, ctx);
            }
            let last = last.min(tail.last_offset);
            for batch in batches.iter().filter(|batch| wants.rules.reads_committed && is_aborted(log, batch)) {
                self.skip((batch.base_offset, batch.last_offset), ArchiveCause::Aborted, ctx);
            }
            self.extend_to(last);
            let taken = self.take(&batches, (most, last), wants, &mut data.acquired_records, ctx);
            while self.runs.pop_if(|run| run.batch.is_none() && run.is_available()).is_some() {}
            if let (Some(first), Some(last)) = (data.acquired_records.first(), data.acquired_records.last()) {
                let sent =
                    batches.iter().filter(|b| b.last_offset >= first.first_offset && b.base_offset <= last.last_offset);
                data.records = sent
                    .fold(Vec::new(), |mut all, batch| {
                        all.extend_from_slice(&batch.bytes);
                        all
                    })
                    .into();
                return taken;
            }
            // Everything that was read was skipped, so there may be more after it.
            self.advance(ctx);
            if self.next_offset() == from {
                return 0;
            }
        }
    }

    /// Returns the batches from offset `from` that could contain the next `most` available records.
    fn read<'a>(&self, log: &'a Log, from: i64, most: i64, wants: &Appetite<'_>) -> Vec<&'a StoredBatch> {
        let (mut batches, mut bytes, end) = (Vec::new(), 0, readable_end(log, wants.rules));
        if most <= 0 || from >= end {
            return batches;
        }
        for batch in log.batches_from(from).take_while(|batch| batch.last_offset < end) {
            bytes += batch.bytes.len();
            if !batches.is_empty() && (bytes > wants.max_bytes || batch.base_offset - self.end() >= most) {
                break;
            }
            batches.push(batch);
        }
        batches
    }

    /// Locks about `most` available records up to offset `last`, one in-flight batch at a time.
    fn take(
        &mut self,
        batches: &[&StoredBatch],
        (most, last): (i64, i64),
        wants: &Appetite<'_>,
        acquired: &mut Vec<AcquiredRecords>,
        ctx: &mut Ctx<'_>,
    ) -> i64 {
        let limit = wants.rules.delivery_limit;
        let throttled_from = ((limit + 1) / 2).max(2);
        let steals = ctx.is_mutant(Mutant::ShareLeaderIgnoresLocks);
        let next = |this: &Self, from: i64, to: i64| {
            let is_free =
                |run: &super::records::Run| run.is_available() || steals && run.state == ShareRecordState::Acquired;
            this.runs.iter().position(|run| run.first >= from && run.first <= to && is_free(run))
        };
        let (mut taken, mut from) = (0, if steals { batches[0].base_offset } else { self.start });
        while let Some(at) = next(self, from, last).filter(|_| taken < most) {
            let (first, wanted) = (self.runs[at].first, most - taken);
            let (batch_first, batch_last) = self.runs[at].batch.unwrap_or_else(|| {
                let enough = first + wants.batch_size.map_or(wanted, |size| size.clamp(1, wanted)) - 1;
                let end = batches.iter().map(|batch| batch.last_offset).find(|end| *end >= enough);
                let end = end.unwrap_or(last).min(last).min(self.runs[at].last);
                self.cut(first, end);
                *self.runs[at].batch.insert((first, end))
            });
            let to = batch_last.min(last);
            let mut rest = self.runs[at..].iter().take_while(|run| run.first <= to);
            let is_throttled = rest.any(|run| run.is_available() && run.count >= throttled_from);
            if is_throttled && taken > 0 {
                break;
            }
            let (mut of_batch, mut allowed) = (0, if wants.batch_size.is_some() { i64::MAX } else { wanted });
            while let Some(at) = next(self, from, to) {
                let (first, count) = (self.runs[at].first, self.runs[at].count);
                if limit > 2 && count == limit - 1 {
                    allowed = 1;
                } else if count >= throttled_from {
                    let halvings = (count - throttled_from + 1).min(62);
                    allowed = allowed.min(((batch_last - batch_first + 1) >> halvings).max(1));
                }
                let records = (self.runs[at].last.min(to) - first + 1).min(allowed - of_batch);
                if records <= 0 {
                    break;
                }
                let (last_offset, delivery_count) = (first + records - 1, count.saturating_add(1));
                self.cut(first, last_offset);
                self.runs[at].count = delivery_count;
                self.lock(at, wants.member, wants.rules, ctx.now());
                let (member, lock) = (wants.member.name.clone(), wants.rules.lock);
                self.tell_run(ctx, at, ShareRecordEvent::Acquired { member, lock });
                let continues = |before: &&mut AcquiredRecords| {
                    of_batch > 0 && (before.last_offset + 1, before.delivery_count) == (first, delivery_count)
                };
                match acquired.last_mut().filter(continues) {
                    Some(before) => before.last_offset = last_offset,
                    None => acquired.push(AcquiredRecords { first_offset: first, last_offset, delivery_count }),
                }
                (of_batch, from) = (of_batch + records, last_offset + 1);
            }
            (taken, from) = (taken + of_batch, to + 1);
            if is_throttled {
                break;
            }
        }
        taken
    }
}

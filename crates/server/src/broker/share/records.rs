//! Tracks one share group's in-flight records in one partition (Kafka's `SharePartition`).
//!
//! The in-flight records run from the start offset to the last record that was ever acquired. They're stored as runs of
//! records in the same state, and a run is split when only part of it changes.

use crate::base::reports::{AcknowledgeType, ArchiveCause, SharePartitionInfo, ShareRecordState, ShareRecords};
use crate::base::{Countdown, SimDuration, SimTime, TopicPartition, earlier};
use crate::machine::{Ctx, Fact, Mutant, SharePartitionEvent, ShareRecordEvent};
use crate::wire::share::{AcknowledgementBatch, StateBatch};
use crate::wire::share_records::ShareStateKey;
use crate::wire::{ErrorCode, StrBytes};
use ShareRecordState::{Acknowledged, Acquired, Archived, Archiving, Available};
use std::ops::Range;
use std::sync::Arc;

/// An error code with Kafka's message.
pub(super) type Failure = (ErrorCode, &'static str);

#[derive(Clone, Debug)]
pub(super) struct Member {
    pub(super) id: StrBytes,
    /// The member's name in the trace.
    pub(super) name: Arc<str>,
}

/// The configs that apply to a group's records.
#[derive(Clone, Copy, Debug)]
pub(super) struct ShareGroupConfig {
    pub(super) lock_duration: SimDuration,
    pub(super) delivery_limit: i16,
    pub(super) max_in_flight: i64,
    pub(super) is_read_committed: bool,
    pub(super) is_renew_enabled: bool,
    pub(super) has_dead_letter_queue: bool,
}

/// Consecutive records in the same state.
#[derive(Clone, Debug, Default)]
pub(super) struct Run {
    pub(super) first_offset: i64,
    pub(super) last_offset: i64,
    pub(super) state: ShareRecordState,
    pub(super) delivery_count: i16,
    /// The first and last offset of the records that went in flight together (`InFlightBatch`). `None` for records that
    /// haven't yet.
    pub(super) batch: Option<(i64, i64)>,
    /// The lock, which is kept while an acknowledgment is being saved in case that fails.
    lock: Option<(Member, Countdown)>,
    is_saving: bool,
    pub(super) is_rejected: bool,
}

impl Run {
    pub(super) fn is_available(&self) -> bool {
        self.state == Available && !self.is_saving
    }

    fn is_held_by(&self, member: &Member) -> bool {
        self.state == Acquired && self.lock.as_ref().is_some_and(|(holder, _)| holder.id == member.id)
    }

    pub(super) fn as_batch(&self) -> StateBatch {
        let (first_offset, last_offset) = (self.first_offset, self.last_offset);
        StateBatch { first_offset, last_offset, delivery_state: self.state as i8, delivery_count: self.delivery_count }
    }
}

#[derive(Clone, Debug)]
pub(super) struct SharePartition {
    /// Distinguishes this copy of the state from earlier ones, whose responses may still arrive.
    pub(super) id: u64,
    pub(super) key: ShareStateKey,
    pub(super) tp: TopicPartition,
    pub(super) leader_epoch: i32,
    /// `None` until the state has been read from the share coordinator.
    pub(super) state_epoch: Option<i32>,
    pub(super) start_offset: i64,
    /// The log's high watermark, for the lag.
    pub(super) high_watermark: i64,
    pub(super) runs: Vec<Run>,
    /// No lock expires before this time.
    pub(super) next_lock_expiry: Option<SimTime>,
}

/// Returns the state of a stored batch. Locks are never stored.
pub(super) fn stored_state(batch: &StateBatch) -> ShareRecordState {
    match batch.delivery_state {
        2 => Acknowledged,
        3 => Archiving,
        4 => Archived,
        _ => Available,
    }
}

pub(super) fn emit_event(ctx: &mut Ctx<'_>, group: &str, partition: &TopicPartition, event: SharePartitionEvent) {
    ctx.fact(Fact::SharePartition { group: group.into(), partition: partition.clone(), event });
}

pub(super) fn records_event(
    batch: &StateBatch,
    state: ShareRecordState,
    event: ShareRecordEvent,
) -> SharePartitionEvent {
    let StateBatch { first_offset, last_offset, delivery_count, .. } = *batch;
    SharePartitionEvent::Records { first_offset, last_offset, delivery_count, state, event }
}

impl SharePartition {
    pub(super) fn new(id: u64, key: ShareStateKey, tp: TopicPartition, leader_epoch: i32) -> Self {
        Self {
            id,
            key,
            tp,
            leader_epoch,
            state_epoch: None,
            start_offset: 0,
            high_watermark: 0,
            runs: Vec::new(),
            next_lock_expiry: None,
        }
    }

    /// Adopts the share coordinator's state. The offsets between `batches` have never been acknowledged or released.
    pub(super) fn restore(&mut self, start_offset: i64, batches: &[StateBatch], delivery_limit: i16) {
        self.start_offset = start_offset;
        for batch in batches.iter().filter(|batch| batch.last_offset >= start_offset) {
            let (first_offset, last_offset, delivery_count) =
                (batch.first_offset.max(start_offset), batch.last_offset, batch.delivery_count);
            self.extend_to(first_offset - 1);
            // The cause of archiving isn't stored, so Kafka infers it.
            let (state, is_rejected) = (stored_state(batch), delivery_count < delivery_limit);
            self.runs.push(Run {
                first_offset,
                last_offset,
                state,
                delivery_count,
                batch: Some((first_offset, last_offset)),
                is_rejected,
                ..Run::default()
            });
        }
    }

    pub(super) fn emit_event(&self, ctx: &mut Ctx<'_>, event: SharePartitionEvent) {
        emit_event(ctx, &self.key.group_id, &self.tp, event);
    }

    pub(super) fn emit_run_event(&self, ctx: &mut Ctx<'_>, index: usize, event: ShareRecordEvent) {
        self.emit_event(ctx, records_event(&self.runs[index].as_batch(), self.runs[index].state, event));
    }

    /// Returns the offset after the in-flight records.
    pub(super) fn end_offset(&self) -> i64 {
        self.runs.last().map_or(self.start_offset, |run| run.last_offset + 1)
    }

    /// Returns the first offset that a member could acquire.
    pub(super) fn next_offset(&self) -> i64 {
        self.runs.iter().find(|run| run.is_available()).map_or_else(|| self.end_offset(), |run| run.first_offset)
    }

    /// Returns how many in-flight records the group is finished with (`DeliveryCompleteCount`).
    pub(super) fn delivery_complete_count(&self) -> i64 {
        self.runs.iter().filter(|run| run.state.is_done()).map(|run| run.last_offset - run.first_offset + 1).sum()
    }

    pub(super) fn has_locks(&self) -> bool {
        self.runs.iter().any(|run| run.lock.is_some())
    }

    pub(super) fn extend_to(&mut self, last_offset: i64) {
        let first_offset = self.end_offset();
        if last_offset >= first_offset {
            self.runs.push(Run { first_offset, last_offset, ..Run::default() });
        }
    }

    /// Makes a run start at `offset`, and returns its index.
    fn split_at(&mut self, offset: i64) -> usize {
        let index = self.runs.partition_point(|run| run.last_offset < offset);
        let Some(run) = self.runs.get_mut(index).filter(|run| run.first_offset < offset) else { return index };
        let rest = Run { first_offset: offset, ..run.clone() };
        run.last_offset = offset - 1;
        self.runs.insert(index + 1, rest);
        index + 1
    }

    /// Returns the indexes of the runs from `first` through `last`, splitting the ones at the edges.
    pub(super) fn split_range(&mut self, first: i64, last: i64) -> Range<usize> {
        self.split_at(first)..self.split_at(last + 1)
    }

    /// Starts or restarts a member's lock on a run.
    pub(super) fn lock(&mut self, index: usize, member: &Member, config: &ShareGroupConfig, now: SimTime) {
        debug_assert!(matches!(self.runs[index].state, Available | Acquired), "a finished record is never locked");
        let until = now + config.lock_duration;
        self.runs[index].state = Acquired;
        self.runs[index].lock = Some((member.clone(), Countdown { since: now, until }));
        self.next_lock_expiry = earlier(self.next_lock_expiry, Some(until));
    }

    /// Acknowledges, releases, or archives a run according to `kind`, and returns the change to save.
    /// A released run that has reached the delivery count limit is archived instead of redelivered.
    fn end_delivery(
        &mut self,
        index: usize,
        (kind, event): (AcknowledgeType, ShareRecordEvent),
        config: &ShareGroupConfig,
        ctx: &mut Ctx<'_>,
    ) -> StateBatch {
        let run = &mut self.runs[index];
        let is_last_delivery =
            run.delivery_count >= config.delivery_limit && !ctx.is_mutant(Mutant::ShareLeaderIgnoresDeliveryLimit);
        let archived = if config.has_dead_letter_queue { Archiving } else { Archived };
        let (state, cause) = match kind {
            AcknowledgeType::Accept => (Acknowledged, None),
            AcknowledgeType::Gap => (Archived, Some(ArchiveCause::Gap)),
            AcknowledgeType::Reject => (archived, Some(ArchiveCause::Rejected)),
            _ if is_last_delivery => (archived, Some(ArchiveCause::DeliveryLimit)),
            _ => (Available, None),
        };
        run.state = state;
        run.is_saving = true;
        run.is_rejected = kind == AcknowledgeType::Reject;
        self.emit_run_event(ctx, index, event);
        if let Some(cause) = cause {
            self.emit_run_event(ctx, index, ShareRecordEvent::Archived { cause });
        }
        self.runs[index].as_batch()
    }

    /// Applies a member's acknowledgments, either all or none of them. Returns the changes to save.
    pub(super) fn acknowledge(
        &mut self,
        member: &Member,
        batches: &[AcknowledgementBatch],
        config: &ShareGroupConfig,
        ctx: &mut Ctx<'_>,
    ) -> Result<Vec<StateBatch>, Failure> {
        batches.iter().try_for_each(|batch| self.validate_acknowledgment(member, batch, config))?;
        let mut changes = Vec::new();
        for batch in batches {
            let mut first = batch.first_offset;
            for same_types in batch.acknowledge_types.chunk_by(|a, b| a == b) {
                let is_whole = same_types.len() == batch.acknowledge_types.len();
                let last = if is_whole { batch.last_offset } else { first + same_types.len() as i64 - 1 };
                let kind = AcknowledgeType::from_code(same_types[0]).expect("the types were validated");
                for index in self.split_range(first, last) {
                    let name = member.name.clone();
                    if kind == AcknowledgeType::Renew {
                        self.lock(index, member, config, ctx.now());
                        self.emit_run_event(
                            ctx,
                            index,
                            ShareRecordEvent::Renewed { member: name, lock: config.lock_duration },
                        );
                    } else {
                        let event = ShareRecordEvent::Acknowledged { member: name, kind };
                        changes.push(self.end_delivery(index, (kind, event), config, ctx));
                    }
                }
                first = last + 1;
            }
        }
        Ok(changes)
    }

    /// Checks that the member holds every record in `batch`. Records before the start offset are ignored.
    fn validate_acknowledgment(
        &self,
        member: &Member,
        batch: &AcknowledgementBatch,
        config: &ShareGroupConfig,
    ) -> Result<(), Failure> {
        let invalid = |message| Err((ErrorCode::INVALID_RECORD_STATE, message));
        if batch.last_offset < self.start_offset {
            return Ok(());
        }
        if self.runs.is_empty() {
            return invalid("Batch record not found. The request batch offsets are not found in the cache.");
        }
        if batch.last_offset >= self.end_offset() {
            let message = match batch.first_offset >= self.end_offset() {
                true => "Batch record not found. The first offset in request is past acquired records.",
                false => "Batch record not found. The last offset in request is past acquired records.",
            };
            return Err((ErrorCode::INVALID_REQUEST, message));
        }
        let mut overlapping = self
            .runs
            .iter()
            .filter(|run| run.last_offset >= batch.first_offset && run.first_offset <= batch.last_offset);
        if let Some(run) = overlapping.find(|run| !run.is_held_by(member)) {
            return invalid(match (run.batch == Some((run.first_offset, run.last_offset)), run.state) {
                (true, Acquired) => "Member is not the owner of batch record",
                (true, _) => "The batch cannot be acknowledged. The batch is not in the acquired state.",
                (false, Acquired) => "Member is not the owner of offset",
                (false, _) => "The offset cannot be acknowledged. The offset is not acquired.",
            });
        }
        match !config.is_renew_enabled && batch.acknowledge_types.contains(&(AcknowledgeType::Renew as i8)) {
            true => invalid("Renewing acquisition locks is not enabled for the group."),
            false => Ok(()),
        }
    }

    /// Releases the records of a member whose session has ended. Returns the changes to save.
    pub(super) fn release(&mut self, member: &Member, config: &ShareGroupConfig, ctx: &mut Ctx<'_>) -> Vec<StateBatch> {
        let mut changes = Vec::new();
        for index in 0..self.runs.len() {
            if self.runs[index].is_held_by(member) {
                let event = ShareRecordEvent::SessionClosed { member: member.name.clone() };
                changes.push(self.end_delivery(index, (AcknowledgeType::Release, event), config, ctx));
            }
        }
        changes
    }

    /// Releases the records whose acquisition locks have timed out, and returns the changes to save. Unlike an
    /// acknowledgment, this takes effect immediately and is never rolled back.
    pub(super) fn release_expired_locks(&mut self, config: &ShareGroupConfig, ctx: &mut Ctx<'_>) -> Vec<StateBatch> {
        let mut changes = Vec::new();
        self.next_lock_expiry = None;
        for index in 0..self.runs.len() {
            let run = &mut self.runs[index];
            if run.is_saving {
                continue;
            }
            match run.lock.take_if(|(_, lock)| lock.until <= ctx.now()) {
                Some((member, _)) => {
                    let event = ShareRecordEvent::LockExpired { member: member.name };
                    changes.push(self.end_delivery(index, (AcknowledgeType::Release, event), config, ctx));
                    self.runs[index].is_saving = false;
                }
                None => {
                    self.next_lock_expiry =
                        earlier(self.next_lock_expiry, run.lock.as_ref().map(|(_, lock)| lock.until))
                }
            }
        }
        changes
    }

    /// Completes an acknowledgment or a release, or gives the records back to their member if it wasn't saved.
    pub(super) fn on_saved(&mut self, batch: &StateBatch, is_saved: bool, ctx: &mut Ctx<'_>) {
        for index in self.split_range(batch.first_offset, batch.last_offset) {
            let run = &mut self.runs[index];
            run.is_saving = false;
            run.lock.take_if(|_| is_saved);
            if let Some((member, lock)) = run.lock.clone() {
                run.state = Acquired;
                self.next_lock_expiry = earlier(self.next_lock_expiry, Some(lock.until));
                self.emit_run_event(ctx, index, ShareRecordEvent::RolledBack { member: member.name });
            }
        }
    }

    /// Archives the offsets from `first` through `last` that have nothing to deliver. As in Kafka, this isn't saved.
    pub(super) fn skip(&mut self, (first, last): (i64, i64), cause: ArchiveCause, ctx: &mut Ctx<'_>) {
        self.extend_to(last);
        for index in self.split_range(first, last) {
            let run = &mut self.runs[index];
            if run.is_available() || (cause == ArchiveCause::Deleted && !run.state.is_done()) {
                *run = Run { state: Archived, lock: None, is_saving: false, ..*run };
                self.emit_run_event(ctx, index, ShareRecordEvent::Archived { cause });
            }
            self.runs[index].is_saving &= cause != ArchiveCause::Deleted;
        }
    }

    /// Moves the start offset past the finished records. Returns `true` if it moved.
    pub(super) fn advance_start_offset(&mut self, ctx: &mut Ctx<'_>) -> bool {
        debug_assert!(
            self.runs.first().is_none_or(|run| run.first_offset == self.start_offset),
            "the in-flight records begin at the start offset"
        );
        debug_assert!(
            self.runs.is_sorted_by(|a, b| a.last_offset + 1 == b.first_offset),
            "the runs have no gaps or overlaps"
        );
        let is_done = |run: &Run| run.state.is_done() && !run.is_saving;
        let finished_runs = match ctx.is_mutant(Mutant::ShareStartSkipsUnfinished) {
            true => self.runs.iter().rposition(is_done).map_or(0, |index| index + 1),
            false => self.runs.iter().take_while(|run| is_done(run)).count(),
        };
        let Some(last) = self.runs.drain(..finished_runs).next_back().map(|run| run.last_offset) else { return false };
        let from = std::mem::replace(&mut self.start_offset, last + 1);
        self.emit_event(ctx, SharePartitionEvent::StartMoved { from, to: self.start_offset });
        true
    }

    pub(super) fn info(&self, delivery_limit: i16) -> SharePartitionInfo {
        let records = self.runs.iter().map(|run| ShareRecords {
            first_offset: run.first_offset,
            last_offset: run.last_offset,
            state: run.state,
            delivery_count: run.delivery_count,
            holder: run.lock.as_ref().filter(|_| !run.is_saving).map(|(member, lock)| (member.name.clone(), *lock)),
        });
        SharePartitionInfo {
            group: (*self.key.group_id).into(),
            partition: self.tp.clone(),
            start_offset: self.start_offset,
            lag: (self.high_watermark - self.start_offset - self.delivery_complete_count()).max(0),
            delivery_limit,
            records: records.collect(),
        }
    }
}

//! What a consumer does differently in a share group (KIP-932), like Java's `KafkaShareConsumer`.
//!
//! A share consumer has no positions and commits no offsets. Partition leaders lock records for it (`session`), and it
//! acknowledges each one. It keeps the application loop of every other consumer, and the membership of the consumer
//! protocol.
//!
//! An acknowledgment is local until the application polls or commits. A commit sends it in a ShareAcknowledge request.
//! A poll adds it to the next ShareFetch request, unless the poll has buffered records to return.

mod config;
mod session;

pub use config::ShareConfig;

use super::Consumer;
use super::application::PolledRecord;
use crate::base::{SimTime, TopicPartition};
use crate::client::admin::Throwable;
use crate::machine::{Ctx, Fact, SharePartitionEvent, ShareRecordEvent};
use crate::wire::ErrorCode;
use crate::wire::share::{AcknowledgeType, ShareRecordState};
use session::Session;
use std::collections::VecDeque;
use uuid::Uuid;

/// A share consumer's lock on a record.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lock {
    /// The leader that granted it. No other broker can take the acknowledgment.
    node: i32,
    pub(super) delivery_count: i16,
    /// Whether the record is the last acquired one in its batch.
    ends_batch: bool,
}

/// How far an acknowledgment has gotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Waiting for the application to poll or commit.
    Local,
    /// Waiting for the next fetch from its leader.
    Piggybacked,
    /// Waiting for its own request.
    Committed,
    InFetch,
    InCommit,
}

#[derive(Clone, Debug)]
struct Acknowledgment {
    partition: TopicPartition,
    topic_id: Uuid,
    offset: i64,
    lock: Lock,
    kind: AcknowledgeType,
    stage: Stage,
}

/// The state of a share consumer. It stays empty in any other consumer.
#[derive(Clone, Debug, Default)]
pub(super) struct Share {
    sessions: Vec<Session>,
    /// Acquired records that `poll` hasn't returned yet. Their locks are already counting down.
    buffered: VecDeque<PolledRecord>,
    acknowledgments: Vec<Acknowledgment>,
    /// Set by a poll that finds nothing, and cleared when records arrive. So a share consumer never fetches ahead.
    wants_records: bool,
    /// With `record_limit`, the index of the assigned partition whose leader gets the next fetch.
    next_partition: usize,
    /// When the last commit stops retrying.
    retry_until: SimTime,
    /// When the application last received or renewed its records.
    renewed_at: SimTime,
}

impl Share {
    fn acknowledge(&mut self, record: &PolledRecord, kind: AcknowledgeType) {
        let Some(lock) = record.lock else { return };
        let (partition, topic_id, offset) = (record.partition.clone(), record.topic_id, record.offset);
        self.acknowledgments.push(Acknowledgment { partition, topic_id, offset, lock, kind, stage: Stage::Local });
    }

    /// Moves the local acknowledgments to `stage`.
    fn submit(&mut self, stage: Stage) {
        for acknowledgment in self.acknowledgments.iter_mut().filter(|it| it.stage == Stage::Local) {
            acknowledgment.stage = stage;
        }
    }

    /// Returns whether a commit has yet to complete.
    pub(super) fn is_committing(&self) -> bool {
        self.acknowledgments.iter().any(|it| matches!(it.stage, Stage::Committed | Stage::InCommit))
    }
}

impl Consumer {
    /// Returns whether it's a member of a share group.
    pub fn is_share(&self) -> bool {
        self.config.share.enabled
    }

    /// Returns the partition, offset, and delivery count of each record that a share consumer's application has yet to
    /// finish, starting with the current one.
    pub fn held(&self) -> impl Iterator<Item = (&TopicPartition, i64, i16)> {
        self.application.unfinished().filter_map(|it| Some((&it.partition, it.offset, it.lock?.delivery_count)))
    }

    /// Does the application thread's work inside `poll`.
    pub(super) fn poll_share(&mut self, ctx: &mut Ctx<'_>) {
        let share = &mut self.share;
        // `max.poll.records` doesn't split a record batch.
        let rest = share.buffered.iter().skip(self.config.max_poll_records - 1);
        let extra = rest.take_while(|it| it.lock.is_some_and(|lock| !lock.ends_batch)).count();
        let count = share.buffered.len().min(self.config.max_poll_records + extra);
        if count == 0 {
            share.submit(Stage::Piggybacked);
            share.wants_records = true;
            return self.drive_share_sessions(ctx);
        }
        share.renewed_at = ctx.now();
        let records: Vec<PolledRecord> = share.buffered.drain(..count).collect();
        self.commit_acknowledgments(ctx);
        let count_and_offset =
            |record: &PolledRecord| (record.lock.map_or(0, |lock| lock.delivery_count), record.offset);
        let follows = |a: &PolledRecord, b: &PolledRecord| {
            a.partition == b.partition && count_and_offset(b) == (count_and_offset(a).0, a.offset + 1)
        };
        for run in records.chunk_by(follows) {
            let event = ShareRecordEvent::Delivered { member: self.member().owner_name() };
            self.report_share_records(&run[0].partition, count_and_offset(&run[0]), run.len(), event, ctx);
        }
        if !self.config.acknowledges_explicitly() {
            for record in records.iter() {
                self.share.acknowledge(record, AcknowledgeType::Accept);
            }
        }
        self.delivered += count as u64;
        self.deliver_records(records, ctx);
    }

    /// Acknowledges a record, unless the next poll or commit does that implicitly.
    pub(super) fn acknowledge(&mut self, record: &PolledRecord, kind: AcknowledgeType) {
        if record.lock.is_some() && self.config.acknowledges_explicitly() {
            self.share.acknowledge(record, kind);
        }
    }

    /// Starts sending the local acknowledgments (`commitAsync`).
    pub(super) fn commit_acknowledgments(&mut self, ctx: &Ctx<'_>) {
        self.share.submit(Stage::Committed);
        self.share.retry_until = ctx.now() + self.config.default_api_timeout;
        self.needs_another_round = true;
    }

    /// Does the network thread's work, and lets `commitSync` return once its acknowledgments have completed.
    pub(super) fn drive_share_commit(&mut self, ctx: &mut Ctx<'_>) {
        self.drive_share_sessions(ctx);
        if self.is_committing() && self.collector.is_none() && !self.share.is_committing() {
            self.on_commit_sync_returned(true, ctx);
        }
    }

    /// Renews the locks on the application's records if that's due, and schedules the next renewal. The application
    /// commits the renewals and polls, which returns the same records, so it also stays in the group.
    pub(super) fn renew_locks(&mut self, ctx: &Ctx<'_>) {
        let Some(interval) = self.config.share.renew else { return };
        if self.share.renewed_at + interval <= ctx.now() {
            for record in self.application.unfinished() {
                self.share.acknowledge(record, AcknowledgeType::Renew);
            }
            self.commit_acknowledgments(ctx);
            self.share.renewed_at = ctx.now();
            self.member().polled_at = ctx.now();
        }
        self.wake(self.share.renewed_at + interval);
    }

    /// Prepares the acknowledgments for `close()`, which doesn't acknowledge implicitly. So an application that stops in
    /// the middle of a poll's records gives them all back.
    pub(super) fn close_share(&mut self) {
        if !self.config.acknowledges_explicitly() && self.application.backlog() > 0 {
            self.share.acknowledgments.retain(|it| it.stage != Stage::Local);
        }
        self.share.submit(Stage::Piggybacked);
    }

    /// Removes the acknowledgments that `result` has an error code for, and reports them.
    fn complete_acknowledgments(&mut self, result: &dyn Fn(&Acknowledgment) -> Option<ErrorCode>, ctx: &mut Ctx<'_>) {
        let mut completed = Vec::new();
        self.share.acknowledgments.retain(|it| result(it).map(|error| completed.push((it.clone(), error))).is_none());
        let run_key = |(ack, error): &(Acknowledgment, ErrorCode)| (ack.kind, ack.lock.delivery_count, *error);
        let runs = completed.chunk_by(|a, b| {
            run_key(a) == run_key(b) && a.0.partition == b.0.partition && a.0.offset + 1 == b.0.offset
        });
        for run in runs {
            let (Acknowledgment { partition, offset, lock, kind, .. }, error) = &run[0];
            // Kafka reports the error to a callback or in the result of `commitSync`, and the application continues.
            if !error.is_ok() && self.collector.is_none() {
                self.last_error = Some(Throwable::of(*error, None));
            }
            let member = self.member().owner_name();
            let event = ShareRecordEvent::AcknowledgmentCompleted { member, kind: *kind, error: *error };
            self.report_share_records(partition, (lock.delivery_count, *offset), run.len(), event, ctx);
            self.needs_another_round = true;
        }
    }

    /// Reports an event for `count` consecutive records.
    fn report_share_records(
        &mut self,
        partition: &TopicPartition,
        (delivery_count, first_offset): (i16, i64),
        count: usize,
        event: ShareRecordEvent,
        ctx: &mut Ctx<'_>,
    ) {
        let (last_offset, state) = (first_offset + count as i64 - 1, ShareRecordState::Acquired);
        let event = SharePartitionEvent::Records { first_offset, last_offset, delivery_count, state, event };
        ctx.fact(Fact::SharePartition { group: self.member().group.clone(), partition: partition.clone(), event });
    }

    /// Reports the partitions that a share consumer now fetches from.
    pub(super) fn report_share_assignment(&mut self, owned: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        let member = self.member();
        let (group, epoch) = (member.group.clone(), member.generation().id);
        ctx.fact(Fact::ShareAssigned { group, member: member.owner_name(), epoch, owned });
    }
}

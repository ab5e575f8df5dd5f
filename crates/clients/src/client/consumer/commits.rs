//! Commits offsets, automatically or on request, and fetches committed offsets to start from (`ConsumerCoordinator`).
//!
//! Auto-commit runs inside `poll`, at most once per `auto.commit.interval.ms`, and inside `close`. It commits the
//! positions left by earlier polls, so it only covers records that the application has already received.

use super::classic_member::Generation;
use super::commit_failure::CommitFailure;
use super::logging::CoordinatorLoss;
use super::logging::fetch_position;
use super::subscription::FetchState;
use super::{Consumer, ConsumerRequestContext, OffsetReset};
use crate::base::{SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, by_topic, exponential_backoff};
use crate::client::admin::Throwable;
use crate::client::exceptions;
use crate::client::request_fields::{request_topics, topic_name};
use crate::machine::logging::loggers::{CONSUMER_COORDINATOR, CONSUMER_UTILS};
use crate::machine::logging::{Value, log};
use crate::machine::{Ctx, Fact, Mutant, PositionFrom};
use crate::network::NodeId;
use crate::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use crate::wire::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use crate::wire::messages::{OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest, OffsetFetchResponse};
use crate::wire::{ApiKey, ErrorCode, ErrorHandling, RequestKind, StrBytes};
use std::collections::VecDeque;
use std::sync::Arc;

/// Offsets to commit, each with the leader epoch of the previous record, if known.
pub(super) type Offsets = SortedMap<TopicPartition, (i64, Option<i32>)>;

/// The reason for a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommitKind {
    /// `auto.commit.interval.ms` has elapsed.
    Auto,
    /// The member's partitions are about to be revoked.
    BeforeRebalance,
    /// `commitAsync`.
    Async,
    /// `commitSync`, or the commit in `close`.
    Sync,
}

/// The state of pending commits and committed offset fetches.
#[derive(Clone, Debug, Default)]
pub(super) struct CommitState {
    pub(super) next_auto_commit_at: SimTime,
    /// Commits that are waiting for the coordinator to be found.
    waiting: VecDeque<(CommitKind, Offsets)>,
    in_flight: u32,
    before_rebalance_in_flight: bool,
    /// The result of the commit before a rebalance. An error says whether it's retriable, and when to retry.
    pub(super) before_rebalance_result: Option<Result<(), (bool, SimTime)>>,
    sync: Option<SyncCommit>,
    offset_fetch_in_flight: bool,
    fetch_not_before: SimTime,
    fetch_failures: u32,
    /// Positions have just been set from the committed offsets.
    pub(super) has_fetched_offsets: bool,
}

/// A `commitSync` call in progress.
#[derive(Clone, Debug)]
struct SyncCommit {
    offsets: Offsets,
    deadline: SimTime,
    not_before: SimTime,
    failures: u32,
    in_flight: bool,
}

impl CommitState {
    /// Returns whether any commit is in flight or queued.
    pub(super) fn is_any_pending(&self) -> bool {
        self.in_flight > 0 || !self.waiting.is_empty()
    }

    /// Returns whether `commitSync` is still blocking.
    pub(super) fn is_sync_in_progress(&self) -> bool {
        self.sync.is_some()
    }
}

impl Consumer {
    /// Returns when the next auto-commit is due. That's at least 1 ms from now, the resolution of Kafka's clock.
    pub(super) fn next_auto_commit(&self, now: SimTime) -> SimTime {
        now + self.config.auto_commit_interval.max(SimDuration::from_millis(1))
    }

    /// Returns the positions that can be committed (`SubscriptionState.allConsumed`).
    pub(super) fn positions_to_commit(&self) -> Offsets {
        let valid = self.subscription.iter().filter(|(_, position)| position.state == FetchState::Fetching);
        let position = |(tp, position): (&TopicPartition, &super::Position)| {
            Some((tp.clone(), (position.offset?, position.offset_epoch)))
        };
        valid.filter_map(position).collect()
    }

    /// Auto-commits the consumer's offsets every `auto.commit.interval.ms`, if `enable.auto.commit` is set.
    pub(super) fn maybe_auto_commit(&mut self, ctx: &mut Ctx<'_>) {
        if !self.config.is_auto_commit_enabled() {
            return;
        }
        if self.commits.next_auto_commit_at > ctx.now() {
            let due = self.commits.next_auto_commit_at;
            return self.wake(due);
        }
        self.commits.next_auto_commit_at = self.next_auto_commit(ctx.now());
        let due = self.commits.next_auto_commit_at;
        self.wake(due);
        let mut offsets = self.positions_to_commit();
        if ctx.is_mutant(Mutant::ConsumerCommitsWhatIsFetched) {
            for (tp, (offset, _)) in offsets.iter_mut() {
                *offset = self.subscription.get(tp).map_or(*offset, |position| position.next_fetch_offset);
            }
        }
        self.commit(CommitKind::Auto, offsets, ctx);
    }

    pub(super) fn commit_async(&mut self, offsets: Offsets, ctx: &mut Ctx<'_>) {
        match self.is_share() {
            true => self.commit_acknowledgments(ctx),
            false => self.commit(CommitKind::Async, offsets, ctx),
        }
    }

    /// Commits before partitions are revoked, retrying after retriable errors. Returns `true` when it's finished.
    pub(super) fn commit_before_rebalance(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.commits.before_rebalance_result.take() {
            Some(Ok(())) | Some(Err((false, _))) => true,
            Some(Err((true, not_before))) if not_before > ctx.now() => {
                self.commits.before_rebalance_result = Some(Err((true, not_before)));
                self.wake(not_before);
                false
            }
            None | Some(Err(_)) => {
                if self.commits.before_rebalance_in_flight {
                    return false;
                }
                let offsets = self.positions_to_commit();
                if offsets.is_empty() {
                    return true;
                }
                self.commit(CommitKind::BeforeRebalance, offsets, ctx);
                matches!(self.commits.before_rebalance_result, Some(Ok(()) | Err((false, _))))
            }
        }
    }

    /// Starts a `commitSync`. The result goes to [`Consumer::on_commit_sync_returned`], unless the consumer is closing.
    pub(super) fn commit_sync(&mut self, offsets: Offsets, ctx: &mut Ctx<'_>) {
        let deadline = ctx.now() + self.config.default_api_timeout;
        let (not_before, failures) = (SimTime::ZERO, 0);
        self.commits.sync = Some(SyncCommit { offsets, deadline, not_before, failures, in_flight: false });
        self.needs_another_round = true;
    }

    /// Sends the commits that were waiting for the coordinator, and advances `commitSync`.
    pub(super) fn drive_commits(&mut self, ctx: &mut Ctx<'_>) {
        if !self.commits.waiting.is_empty()
            && let Some(node) = self.ensure_coordinator_ready(ctx)
        {
            for (kind, offsets) in std::mem::take(&mut self.commits.waiting) {
                self.send_commit(node, kind, offsets, ctx);
            }
        }
        let Some(sync) = self.commits.sync.clone() else { return };
        if sync.offsets.is_empty() {
            return self.finish_commit_sync(Ok(()), ctx);
        }
        if sync.deadline <= ctx.now() {
            let timeout = self.config.default_api_timeout.as_millis();
            let message = format!("Timeout of {timeout}ms expired before successfully committing offsets");
            return self.finish_commit_sync(
                Err(CommitFailure::fatal(Throwable::of(ErrorCode::REQUEST_TIMED_OUT, Some(&message)))),
                ctx,
            );
        }
        self.wake(sync.deadline);
        if sync.in_flight {
            return;
        }
        if sync.not_before > ctx.now() {
            return self.wake(sync.not_before);
        }
        if let Some(node) = self.ensure_coordinator_ready(ctx) {
            self.commits.sync.as_mut().expect("`sync` was checked above").in_flight = true;
            self.send_commit(node, CommitKind::Sync, sync.offsets, ctx);
        }
    }

    fn finish_commit_sync(&mut self, outcome: Result<(), CommitFailure>, ctx: &mut Ctx<'_>) {
        let Some(sync) = self.commits.sync.take() else { return };
        if let Err(failure) = &outcome {
            self.report_commit_failure(CommitKind::Sync, failure, &sync.offsets, ctx);
            // Errors in `close` are only logged.
            if !self.is_closing() {
                self.last_error = Some(failure.exception.clone());
            }
        }
        self.needs_another_round = true;
        if !self.is_closing() {
            self.on_commit_sync_returned(outcome.is_ok(), ctx);
        }
    }

    /// Commits offsets, or queues the commit until the group coordinator is found.
    pub(super) fn commit(&mut self, kind: CommitKind, offsets: Offsets, ctx: &mut Ctx<'_>) {
        if offsets.is_empty() {
            return self.complete_commit(kind, &offsets, Ok(()), ctx);
        }
        if kind == CommitKind::BeforeRebalance {
            self.commits.before_rebalance_in_flight = true;
        }
        match self.ensure_coordinator_ready(ctx) {
            Some(node) => self.send_commit(node, kind, offsets, ctx),
            None => self.commits.waiting.push_back((kind, offsets)),
        }
    }

    fn send_commit(&mut self, node: NodeId, kind: CommitKind, offsets: Offsets, ctx: &mut Ctx<'_>) {
        let (generation, instance) = match self.commit_identity() {
            Ok(committer) => committer,
            Err(failure) => {
                log!(
                    ctx,
                    Info,
                    CONSUMER_COORDINATOR,
                    "Failing OffsetCommit request since the consumer is not part of an active group"
                );
                return self.complete_commit(kind, &offsets, Err(failure), ctx);
            }
        };
        let request = OffsetCommitRequest::default()
            .with_group_id(self.member().group_id())
            .with_generation_id_or_member_epoch(generation.id)
            .with_member_id(StrBytes::from_string(generation.member_id.to_string()))
            .with_topics(commit_topics(&offsets));
        self.commits.in_flight += 1;
        let context = ConsumerRequestContext::Commit { kind, generation, offsets };
        self.net.send(node, ApiKey::OffsetCommit, Some(context), ctx, |version| {
            RequestKind::OffsetCommit(if version >= 7 { request.with_group_instance_id(instance) } else { request })
        });
    }

    pub(super) fn handle_commit_response(
        &mut self,
        (kind, sent_generation, offsets): (CommitKind, &Generation, &Offsets),
        response: &OffsetCommitResponse,
        ctx: &mut Ctx<'_>,
    ) {
        self.commits.in_flight -= 1;
        let failed = response.topics.iter().find_map(|topic| {
            let partition = topic.partitions.iter().find(|partition| partition.error_code != 0)?;
            Some((TopicPartition::new(&**topic.name, partition.partition_index), ErrorCode(partition.error_code)))
        });
        let outcome = match failed {
            None => Ok(()),
            Some((tp, error)) => {
                self.log_commit_error(&tp, offsets, error, sent_generation, ctx);
                Err(self.handle_commit_error((kind, error), sent_generation, ctx))
            }
        };
        self.complete_commit(kind, offsets, outcome, ctx);
    }

    /// Fails a commit whose connection was lost.
    pub(super) fn handle_commit_request_failure(
        &mut self,
        kind: CommitKind,
        offsets: &Offsets,
        error: ErrorCode,
        ctx: &mut Ctx<'_>,
    ) {
        self.commits.in_flight -= 1;
        self.complete_commit(kind, offsets, Err(CommitFailure::from_error(error)), ctx);
    }

    /// Fails the queued commits after a failed coordinator lookup. They may be retried.
    pub(super) fn fail_waiting_commits(&mut self, error: ErrorCode, ctx: &mut Ctx<'_>) {
        for (kind, offsets) in std::mem::take(&mut self.commits.waiting) {
            self.complete_commit(kind, &offsets, Err(CommitFailure::from_error(error)), ctx);
        }
    }

    fn complete_commit(
        &mut self,
        kind: CommitKind,
        offsets: &Offsets,
        outcome: Result<(), CommitFailure>,
        ctx: &mut Ctx<'_>,
    ) {
        if outcome.is_ok() && !offsets.is_empty() {
            let member = self.member();
            let (group, generation) = (member.group.clone(), member.generation().id);
            let offsets = offsets.iter().map(|(tp, (offset, _))| (tp.clone(), *offset)).collect();
            ctx.fact(Fact::CommitAcknowledged { group, generation, offsets });
        }
        let retry_at = ctx.now() + self.config.common.retry_backoff;
        let is_fenced = outcome.as_ref().is_err_and(|it| it.exception.error() == Some(ErrorCode::FENCED_INSTANCE_ID));
        if is_fenced && kind != CommitKind::Sync && self.member().classic().is_some() {
            self.throw_fenced(ctx);
        }
        match (kind, outcome) {
            (CommitKind::Sync, Ok(())) => self.finish_commit_sync(Ok(()), ctx),
            (CommitKind::Sync, Err(failure)) if failure.is_retriable => {
                let (backoff, max) = (self.config.common.retry_backoff, self.config.common.retry_backoff_max);
                if let Some(sync) = &mut self.commits.sync {
                    sync.in_flight = false;
                    sync.failures += 1;
                    sync.not_before = ctx.now() + exponential_backoff(sync.failures, backoff, max, ctx.rng());
                }
            }
            (CommitKind::Sync, Err(failure)) => self.finish_commit_sync(Err(failure), ctx),
            (CommitKind::BeforeRebalance, outcome) => {
                self.commits.before_rebalance_in_flight = false;
                if let Err(failure) = outcome.as_ref()
                    && !failure.is_retriable
                {
                    self.report_commit_failure(kind, failure, offsets, ctx);
                }
                self.commits.before_rebalance_result =
                    Some(outcome.map_err(|failure| (failure.is_retriable, retry_at)));
                self.needs_another_round = true;
            }
            (CommitKind::Auto, Err(failure)) if failure.is_retriable => self.commits.next_auto_commit_at = retry_at,
            (kind, Err(failure)) => {
                if kind == CommitKind::Async {
                    self.last_error = Some(failure.exception.clone());
                }
                self.report_commit_failure(kind, &failure, offsets, ctx);
            }
            (_, Ok(())) => {}
        }
    }

    /// Fails the next poll after an asynchronous commit was fenced (`asyncCommitFenced`).
    fn throw_fenced(&mut self, ctx: &mut Ctx<'_>) {
        let member = self.member();
        let message = format!(
            "Get fenced exception for group.instance.id {}, current member.id is {}",
            member.instance.as_deref().unwrap_or("unset_instance_id"),
            member.generation().member_id
        );
        self.throw(Throwable::of(ErrorCode::FENCED_INSTANCE_ID, Some(&message)), ctx);
    }

    fn report_commit_failure(
        &mut self,
        kind: CommitKind,
        failure: &CommitFailure,
        offsets: &Offsets,
        ctx: &mut Ctx<'_>,
    ) {
        self.log_commit_failure(kind, failure, offsets, ctx);
        let group = self.member().group.clone();
        let offsets = offsets.iter().map(|(tp, (offset, _))| (tp.clone(), *offset)).collect();
        ctx.fact(Fact::CommitFailed { group, offsets, message: failure.exception.message().into() });
    }

    /// Fetches committed offsets for partitions without a position (`initWithCommittedOffsetsIfNeeded`). Returns `true`
    /// if none are missing.
    pub(super) fn fetch_committed_offsets(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let initializing =
            |position: &super::Position| position.state == FetchState::Initializing && !position.has_failed;
        let missing: SortedSet<TopicPartition> =
            self.subscription.iter().filter(|(_, position)| initializing(position)).map(|(tp, _)| tp.clone()).collect();
        if missing.is_empty() || self.membership.is_none() {
            return true;
        }
        if self.commits.offset_fetch_in_flight {
            return false;
        }
        if self.commits.fetch_not_before > ctx.now() {
            let at = self.commits.fetch_not_before;
            self.wake(at);
            return false;
        }
        if let Some(node) = self.ensure_coordinator_ready(ctx) {
            self.send_offset_fetch(node, &missing, ctx);
        }
        false
    }

    fn send_offset_fetch(&mut self, node: NodeId, missing: &SortedSet<TopicPartition>, ctx: &mut Ctx<'_>) {
        self.commits.offset_fetch_in_flight = true;
        let group = self.member().group_id();
        let member_epoch = self.member().member_id_and_epoch();
        let topics = by_topic(missing);
        self.net.send(
            node,
            ApiKey::OffsetFetch,
            Some(ConsumerRequestContext::OffsetFetch { partitions: missing.clone() }),
            ctx,
            |version| {
                let request = OffsetFetchRequest::default();
                let request = if version >= 7 { request.with_require_stable(true) } else { request };
                RequestKind::OffsetFetch(if version >= 8 {
                    let topic = |(topic, partitions): (Arc<str>, Vec<i32>)| {
                        OffsetFetchRequestTopics::default()
                            .with_name(topic_name(&topic))
                            .with_partition_indexes(partitions)
                    };
                    let topics = Some(topics.into_iter().map(topic).collect());
                    let group = OffsetFetchRequestGroup::default().with_group_id(group).with_topics(topics);
                    request.with_groups(vec![match member_epoch.filter(|_| version >= 9) {
                        Some((member_id, epoch)) => group.with_member_id(Some(member_id)).with_member_epoch(epoch),
                        None => group,
                    }])
                } else {
                    let topic = |(topic, partitions): (Arc<str>, Vec<i32>)| {
                        OffsetFetchRequestTopic::default()
                            .with_name(topic_name(&topic))
                            .with_partition_indexes(partitions)
                    };
                    request.with_group_id(group).with_topics(Some(topics.into_iter().map(topic).collect()))
                })
            },
        );
    }

    pub(super) fn handle_offset_fetch_response(
        &mut self,
        requested: &SortedSet<TopicPartition>,
        response: &OffsetFetchResponse,
        ctx: &mut Ctx<'_>,
    ) {
        self.commits.offset_fetch_in_flight = false;
        let (error, results) = parse_offset_fetch_response(response);
        match error {
            ErrorCode::NONE => {}
            ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR => {
                self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx);
                return self.back_off_offset_fetch(ctx);
            }
            error if error.treatment() != ErrorHandling::Fatal => return self.back_off_offset_fetch(ctx),
            // The member has moved to another epoch in the meantime, or is about to rejoin.
            ErrorCode::STALE_MEMBER_EPOCH => return self.back_off_offset_fetch(ctx),
            error => {
                return self.throw(self.fatal_exception(error, "Unexpected error in fetch offset response: "), ctx);
            }
        }
        for (tp, _, _, error) in &results {
            match *error {
                ErrorCode::NONE => {}
                ErrorCode::UNSTABLE_OFFSET_COMMIT => {
                    let unstable = results.iter().filter(|(.., other)| other == error).map(|(tp, ..)| tp);
                    log!(
                        ctx,
                        Info,
                        self.commit_logger(),
                        "The following partitions still have unstable offsets which are not cleared on the broker \
                         side: [{}], this could be either transactional offsets waiting for completion, or normal \
                         offsets waiting for replication after appending to local log",
                        Value::list(", ", unstable)
                    );
                    return self.back_off_offset_fetch(ctx);
                }
                ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                    return self.throw(
                        Throwable::new(exceptions::KAFKA, format!("Topic or Partition {tp} does not exist")),
                        ctx,
                    );
                }
                error => {
                    let text = "Unexpected error in fetch offset response for partition";
                    return self
                        .throw(Throwable::new(exceptions::KAFKA, format!("{text} {tp}: {}", error.message())), ctx);
                }
            }
        }
        self.commits.fetch_failures = 0;
        for (tp, offset, epoch, _) in results.into_iter().filter(|(tp, ..)| requested.contains(tp)) {
            if offset < 0 {
                log!(ctx, Info, self.commit_logger(), "Found no committed offset for partition {}", tp);
            }
            self.start_from_committed(&tp, offset, epoch, ctx);
        }
        self.commits.has_fetched_offsets = true;
        self.needs_another_round = true;
    }

    /// Sets a partition's position to its committed offset, or falls back on `auto.offset.reset`.
    fn start_from_committed(&mut self, tp: &TopicPartition, offset: i64, epoch: i32, ctx: &mut Ctx<'_>) {
        let leader = self.net.metadata().leader(&tp.topic, tp.partition);
        let reset = self.config.auto_offset_reset;
        let Some(position) = self.subscription.get_mut(tp).filter(|p| p.state == FetchState::Initializing) else {
            return;
        };
        if offset >= 0 {
            position.set(offset, (epoch >= 0).then_some(epoch), leader);
            log!(
                ctx,
                Info,
                CONSUMER_UTILS,
                "Setting offset for partition {} to the committed offset {}",
                tp,
                fetch_position(offset, position, self.net.metadata())
            );
            ctx.fact(Fact::OffsetReset { partition: tp.clone(), offset, from: PositionFrom::Committed });
        } else if reset == OffsetReset::None {
            self.throw(exceptions::no_offset_exception(tp), ctx);
        } else {
            position.reset(reset);
        }
    }

    pub(super) fn handle_offset_fetch_failure(&mut self, ctx: &mut Ctx<'_>) {
        self.commits.offset_fetch_in_flight = false;
        self.back_off_offset_fetch(ctx);
    }

    fn back_off_offset_fetch(&mut self, ctx: &mut Ctx<'_>) {
        let (backoff, max) = (self.config.common.retry_backoff, self.config.common.retry_backoff_max);
        self.commits.fetch_failures += 1;
        let wait = exponential_backoff(self.commits.fetch_failures, backoff, max, ctx.rng());
        self.commits.fetch_not_before = ctx.now() + wait;
    }
}

fn commit_topics(offsets: &Offsets) -> Vec<OffsetCommitRequestTopic> {
    let partition = |tp: &TopicPartition| {
        let (offset, epoch) = offsets[tp];
        OffsetCommitRequestPartition::default()
            .with_partition_index(tp.partition)
            .with_committed_offset(offset)
            .with_committed_leader_epoch(epoch.unwrap_or(-1))
            .with_committed_metadata(Some(StrBytes::from_static_str("")))
    };
    request_topics(offsets.keys(), partition, |name, partitions| {
        OffsetCommitRequestTopic::default().with_name(name).with_partitions(partitions)
    })
}

/// Returns an OffsetFetch response's top-level error, and each partition's offset, leader epoch, and error.
fn parse_offset_fetch_response(
    response: &OffsetFetchResponse,
) -> (ErrorCode, Vec<(TopicPartition, i64, i32, ErrorCode)>) {
    let mut results = Vec::new();
    let Some(group) = response.groups.first() else {
        for topic in &response.topics {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, partition.partition_index);
                results.push((
                    tp,
                    partition.committed_offset,
                    partition.committed_leader_epoch,
                    ErrorCode(partition.error_code),
                ));
            }
        }
        return (ErrorCode(response.error_code), results);
    };
    for topic in &group.topics {
        for partition in &topic.partitions {
            let tp = TopicPartition::new(&**topic.name, partition.partition_index);
            results.push((
                tp,
                partition.committed_offset,
                partition.committed_leader_epoch,
                ErrorCode(partition.error_code),
            ));
        }
    }
    (ErrorCode(group.error_code), results)
}

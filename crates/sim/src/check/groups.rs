//! Tracks consumer groups: partition ownership per generation, committed offsets, and the records that applications
//! processed.
//!
//! Kafka doesn't guarantee that a group processes each record exactly once. Records that were processed twice, or
//! committed without being processed, are counted here along with their causes, but they aren't violations. A recreated
//! topic is a new topic, in which the group has no progress.

use super::Guarantees;
use super::evidence::Evidence;
use super::violations::{Guarantee, Violations};
use crate::base::{HostId, OrdMap, OrdSet, Sort, TopicPartition, format, member_name};
use crate::machine::{Assigned, Fact, LogStartMove, PositionFrom, SegmentDeletion};
use crate::storage::Log;
use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

/// How many generations to remember.
const MAX_GENERATIONS: usize = 4;

/// How many causes to remember.
const MAX_CAUSES: usize = 20;

/// The name for every member of a share group. They take turns in a partition, so their own names would split its
/// processed offsets into one span per record.
const SHARE_MEMBER: &str = "a share consumer";

/// The reason for a skip that the consumer's reset policy chose, although the records were still there.
const RESET_POLICY: &str = "auto.offset.reset";

/// The state of all groups and their consumers.
#[derive(Clone, Debug, Default)]
pub(super) struct Groups {
    groups: OrdMap<Arc<str>, Arc<Group>>,
    /// Each consumer's group and member name.
    members: OrdMap<HostId, (Arc<str>, Arc<str>)>,
    /// For each consumer and partition, where it last started reading and the highest offset it may commit.
    consumer_positions: OrdMap<(HostId, TopicPartition), ConsumerPosition>,
    /// The offset up to which each partition's old records were deleted, and why.
    deletions: OrdMap<TopicPartition, (i64, &'static str)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct ConsumerPosition {
    start_offset: i64,
    furthest_offset: i64,
}

#[derive(Clone, Debug, Default)]
struct Group {
    /// The partition owners in each generation, oldest first.
    generations: VecDeque<(i32, OrdMap<TopicPartition, Arc<str>>)>,
    /// The latest generation that the coordinator has started.
    latest_generation: i32,
    partitions: OrdMap<TopicPartition, PartitionProgress>,
    /// The topics that its members have subscribed to.
    topics: OrdSet<Arc<str>>,
    /// The topics that its coordinator has ever assigned, including to real consumers.
    assigned_topics: OrdSet<Arc<str>>,
    /// The last generation in which it was assigned a partition.
    assigned_generation: i32,
    /// The subscribed partitions that no member has started to read, each with its end offset when the wait began.
    /// Earlier records don't count as lag, because `auto.offset.reset` may skip them.
    unstarted: OrdMap<TopicPartition, i64>,
    duplicates: u64,
    /// The number of partitions revoked since the group's newest consumer started.
    revoked: u64,
    causes: VecDeque<ReprocessedSpan>,
}

/// Records that were reprocessed.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ReprocessedSpan {
    partition: TopicPartition,
    span: Span,
    /// The member that processed them before.
    previous_member: Arc<str>,
    /// The member that reprocessed them. `start_offset` is where it started reading.
    member: Arc<str>,
    start_offset: i64,
}

/// An inclusive range of offsets.
pub(super) type Span = (i64, i64);

/// Records that a member skipped by starting after them.
#[derive(Clone, Debug)]
struct SkippedSpan {
    span: Span,
    member: Arc<str>,
    reason: &'static str,
}

/// A group's progress in one partition.
#[derive(Clone, Debug, Default)]
struct PartitionProgress {
    /// The log start offset when the group first saw the partition.
    initial_log_start: i64,
    /// The first offset that the group is responsible for: the oldest record available when its first member started.
    start: Option<i64>,
    committed: i64,
    /// The last offset that the coordinator stored, no matter who committed it.
    stored: Option<i64>,
    /// Whether the last commit came from outside the group.
    is_set_externally: bool,
    skipped: VecDeque<SkippedSpan>,
    /// The processed offsets in order, each with the member that processed it last.
    processed: Vec<(Span, Arc<str>)>,
    /// The offsets with nothing to process, in order: transaction markers and aborted records.
    passed_over: Vec<Span>,
}

impl PartitionProgress {
    /// Marks a span as processed. Returns the parts that had already been processed, and by which member.
    fn mark_processed(&mut self, (first, last): Span, member: &Arc<str>) -> Vec<(Span, Arc<str>)> {
        // Fast path: the span directly follows the last one.
        if let Some((last_span, owner)) = self.processed.last_mut()
            && last_span.1 + 1 == first
            && owner == member
        {
            last_span.1 = last;
            return Vec::new();
        }
        let (mut reprocessed, mut kept) = (Vec::new(), Vec::new());
        for (span, owner) in std::mem::take(&mut self.processed) {
            let overlap = (span.0.max(first), span.1.min(last));
            if overlap.0 > overlap.1 {
                kept.push((span, owner));
                continue;
            }
            if span.0 < overlap.0 {
                kept.push(((span.0, overlap.0 - 1), owner.clone()));
            }
            if span.1 > overlap.1 {
                kept.push(((overlap.1 + 1, span.1), owner.clone()));
            }
            reprocessed.push((overlap, owner));
        }
        kept.push(((first, last), member.clone()));
        kept.order();
        for (span, owner) in kept {
            match self.processed.last_mut() {
                Some((last_span, last_owner)) if last_span.1 + 1 == span.0 && *last_owner == owner => {
                    last_span.1 = span.1
                }
                _ => self.processed.push((span, owner)),
            }
        }
        reprocessed
    }

    /// Returns the offset after the last record that was processed or skipped, or `None` if no member has started.
    fn next_offset(&self) -> Option<i64> {
        let spans = [
            self.processed.last().map(|it| it.0),
            self.passed_over.last().copied(),
            self.skipped.back().map(|it| it.span),
        ];
        Some(spans.into_iter().flatten().map(|(_, last)| last + 1).fold(self.start?, i64::max))
    }

    /// Marks a span as having nothing to process.
    fn mark_passed_over(&mut self, (mut first, mut last): Span) {
        let touches = |other: &Span| other.0 <= last + 1 && first <= other.1 + 1;
        let (touching, mut others): (Vec<Span>, Vec<Span>) = self.passed_over.iter().partition(|other| touches(other));
        for other in touching {
            first = first.min(other.0);
            last = last.max(other.1);
        }
        others.insert(others.partition_point(|other| *other < (first, last)), (first, last));
        self.passed_over = others;
    }

    /// Returns the number of unprocessed offsets before the committed offset.
    fn unprocessed(&self) -> u64 {
        self.start.map_or(0, |start| self.committed_unprocessed_in((start, i64::MAX)))
    }

    /// Like `unprocessed`, but only within a span.
    fn committed_unprocessed_in(&self, (first, last): Span) -> u64 {
        self.count_unprocessed((first, last.min(self.committed - 1)))
    }

    /// Returns how many of a span's records no member has processed.
    fn count_unprocessed(&self, (first, last): Span) -> u64 {
        let done = self.processed.iter().map(|(span, _)| span).chain(&self.passed_over);
        let done: i64 = done.map(|(from, to)| (to.min(&last) - from.max(&first) + 1).max(0)).sum();
        (last + 1 - first - done).max(0) as u64
    }

    /// Records that a member starts reading at `offset`. `deleted` is the offset up to which old records were deleted,
    /// and why.
    fn start_reading(
        &mut self,
        offset: i64,
        from: PositionFrom,
        member: &Arc<str>,
        deleted: Option<(i64, &'static str)>,
    ) {
        // The offsets after a truncation belong to new records.
        if from == PositionFrom::Truncation {
            self.processed.retain(|((first, _), _)| *first < offset);
            if let Some(((_, last), _)) = self.processed.last_mut() {
                *last = (*last).min(offset - 1);
            }
        }

        // Records before the group's own commit were processed by members that we can't observe, such as real clients.
        let continues = from == PositionFrom::Committed && !self.is_set_externally;
        let start = self.start.unwrap_or(if continues { offset } else { self.initial_log_start }).min(offset);
        self.start = Some(start);
        let processed = self.processed.last().map_or(0, |((_, last), _)| last + 1);
        let skipped = self.skipped.back().map_or(0, |skipped| skipped.span.1 + 1);
        let reached = start.max(self.committed).max(processed).max(skipped);
        if offset <= reached {
            return;
        }
        let reason = match from {
            PositionFrom::Committed if self.is_set_externally => "the offset was set from outside the group",
            // The group made this commit itself but never got the response.
            PositionFrom::Committed => {
                self.committed = offset;
                return;
            }
            // If the position was deleted, no consumer could have read the skipped records.
            PositionFrom::Policy => {
                deleted.filter(|(deleted_to, _)| *deleted_to > reached).map_or(RESET_POLICY, |(_, reason)| reason)
            }
            PositionFrom::Seek => "seek",
            PositionFrom::Truncation => "truncation",
        };
        self.skipped.push_back(SkippedSpan { span: (reached, offset - 1), member: member.clone(), reason });
        if self.skipped.len() > MAX_CAUSES {
            self.skipped.pop_front();
        }
    }

    /// Describes the records that were never processed, with one sentence per cause.
    fn describe_unprocessed(&self, tp: &TopicPartition) -> Vec<String> {
        let (mut reported, mut lines) = (0, Vec::new());
        let records = |count: u64| format::count(count as i64, "record");
        for SkippedSpan { span, member, reason } in &self.skipped {
            let count = self.committed_unprocessed_in(*span);
            if count > 0 {
                let ((first, last), member) = (span, short_member_name(member));
                lines.push(format!(
                    "{tp}: {} never processed: {member} skipped offsets {first} to {last} ({reason})",
                    records(count)
                ));
            }
            reported += count;
        }
        let (rest, committed) = (self.unprocessed().saturating_sub(reported), self.committed);
        if rest > 0 {
            lines.push(format!(
                "{tp}: {} never processed: offset {committed} was committed before processing finished",
                records(rest)
            ));
        }
        lines
    }
}

impl ReprocessedSpan {
    fn can_merge_with(&self, other: &Self) -> bool {
        self.span.0 <= other.span.1 + 1
            && other.span.0 <= self.span.1 + 1
            && (Self { span: other.span, ..self.clone() }) == *other
    }
}

impl fmt::Display for ReprocessedSpan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { partition, span: (first, last), previous_member, member, start_offset } = self;
        let offsets = if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") };
        if **member == *SHARE_MEMBER {
            let them = if first == last { "it" } else { "them" };
            return write!(f, "{partition}: {offsets} reprocessed: the share group delivered {them} again");
        }
        let (previous_member, member) = (short_member_name(previous_member), short_member_name(member));
        write!(
            f,
            "{partition}: {offsets} reprocessed: first by {previous_member}, then by {member}, which started at offset {start_offset}"
        )
    }
}

/// Returns those of a partition's offsets that a group has skipped, and hasn't processed since.
pub fn skipped_among(guarantees: &Guarantees, group: &str, tp: &TopicPartition, offsets: Range<i64>) -> Vec<i64> {
    let group = guarantees.groups.groups.get(group);
    let Some(progress) = group.and_then(|group| group.partitions.get(tp)) else { return Vec::new() };

    let is_skipped = |offset: &i64| {
        let is_in_span = progress.skipped.iter().any(|it| (it.span.0..=it.span.1).contains(offset));
        is_in_span && progress.count_unprocessed((*offset, *offset)) > 0
    };
    offsets.filter(is_skipped).collect()
}

/// Returns whether a console consumer generated the group, which is then abandoned when the tool exits.
fn is_temporary(group: &str) -> bool {
    group.contains("console-consumer-")
}

/// Returns a member's name without its trailing UUID.
fn short_member_name(member: &str) -> &str {
    member_name::split(member).0
}

impl Groups {
    /// Processes a fact from `host`.
    pub(super) fn observe(&mut self, host: HostId, fact: &Fact, evidence: &dyn Evidence, violations: &mut Violations) {
        match fact {
            Fact::OffsetReset { partition, offset, from } => {
                let position = self.consumer_positions.entry((host, partition.clone())).or_default();
                position.start_offset = *offset;
                position.furthest_offset = position.furthest_offset.max(*offset);
                if let Some((group, member)) = self.members.get(&host).cloned() {
                    let deleted = self.deletions.get(partition).copied();
                    self.group_mut(&group).unstarted.remove(partition);
                    self.group_mut(&group)
                        .progress_mut(partition, evidence)
                        .start_reading(*offset, *from, &member, deleted);
                }
            }
            Fact::SegmentsDeleted { partition, to, cause, .. } => match cause {
                SegmentDeletion::RetentionMs(_) => self.record_deletion(partition, *to, "deleted by retention.ms"),
                SegmentDeletion::RetentionBytes(_) => {
                    self.record_deletion(partition, *to, "deleted by retention.bytes")
                }
                SegmentDeletion::LogStart => {}
            },
            Fact::LogStartMoved { partition, to, cause: LogStartMove::DeleteRecords, .. } => {
                self.record_deletion(partition, *to, "deleted manually");
            }
            Fact::Polled { partition, last_offset, .. } => self.advance_position(host, partition, *last_offset),
            Fact::PassedOver { partition, first_offset, last_offset, .. } => {
                self.advance_position(host, partition, *last_offset);
                if let Some((group, _)) = self.members.get(&host).cloned() {
                    self.group_mut(&group)
                        .progress_mut(partition, evidence)
                        .mark_passed_over((*first_offset, *last_offset));
                }
            }
            Fact::Processed { group, partition, first_offset, last_offset, .. } => {
                self.record_processed((host, group), partition, (*first_offset, *last_offset), evidence);
            }
            Fact::GroupGeneration { group, generation, .. } => self.group_mut(group).start_generation(*generation),
            Fact::JoinedGroup { group, member, generation, .. } => {
                self.members.insert(host, (group.clone(), member.clone()));
                self.group_mut(group).on_member_joined(*generation);
            }
            Fact::GroupAssigned { group, generation, assignment } => {
                self.record_assignment(group, *generation, assignment);
            }
            Fact::GroupTargeted { group, epoch, assignment } => {
                self.group_mut(group).start_generation(*epoch);
                self.record_assignment(group, *epoch, assignment);
            }
            Fact::MemberEpoch { group, member, epoch, owned, .. } => {
                self.members.insert(host, (group.clone(), member.clone()));
                self.group_mut(group).on_member_joined(*epoch);
                self.group_mut(group).check_assignment((group, member), *epoch, owned, violations);
            }
            Fact::ShareAssigned { group, .. } => {
                self.members.insert(host, (group.clone(), SHARE_MEMBER.into()));
            }
            Fact::PartitionsAssigned { group, member, generation, owned, .. } => {
                self.group_mut(group).check_assignment((group, member), *generation, owned, violations);
            }
            Fact::PartitionsRevoked { group, member, partitions } => {
                self.group_mut(group).revoked += partitions.len() as u64;
                self.group_mut(group).release_partitions(member, partitions);
            }
            Fact::PartitionsLost { group, member, partitions } => {
                self.group_mut(group).release_partitions(member, partitions)
            }
            Fact::CommitAcknowledged { group, offsets, .. } => {
                for (tp, offset) in offsets {
                    let furthest =
                        self.consumer_positions.get(&(host, tp.clone())).map_or(0, |position| position.furthest_offset);
                    if *offset > furthest {
                        let message = format!(
                            "a consumer committed offset {offset} for {tp} but had only reached offset {furthest}"
                        );
                        violations.report(Guarantee::CommittedWithinPolled, message);
                    }
                    self.group_mut(group).progress_mut(tp, evidence).committed = *offset;
                }
            }
            // This commits a member's offsets, but the member isn't notified.
            Fact::TransactionOffsetsEnded { group, offsets, is_commit: true, .. } => {
                for (tp, offset) in offsets {
                    let progress = self.group_mut(group).progress_mut(tp, evidence);
                    progress.committed = *offset;
                    progress.is_set_externally = false;
                }
            }
            Fact::OffsetsCommitted { group, member, offsets, .. } => {
                for (tp, offset) in offsets {
                    let progress = self.group_mut(group).progress_mut(tp, evidence);
                    progress.is_set_externally = member.is_empty();
                    progress.stored = (*offset >= 0).then_some(*offset);
                }
            }
            _ => {}
        }
    }

    /// Records that a consumer has moved past `last_offset`, so it may commit the next offset.
    pub(super) fn advance_position(&mut self, host: HostId, tp: &TopicPartition, last_offset: i64) {
        let position = self.consumer_positions.entry((host, tp.clone())).or_default();
        position.furthest_offset = position.furthest_offset.max(last_offset + 1);
    }

    fn record_deletion(&mut self, tp: &TopicPartition, end_offset: i64, reason: &'static str) {
        let deletion = self.deletions.entry(tp.clone()).or_insert((end_offset, reason));
        if end_offset > deletion.0 {
            *deletion = (end_offset, reason);
        }
    }

    fn group_mut(&mut self, name: &Arc<str>) -> &mut Group {
        Arc::make_mut(self.groups.entry(name.clone()).or_default())
    }

    /// Resets every group's progress in a topic that was recreated.
    pub(super) fn reset_recreated_topic(&mut self, topic: &Arc<str>) {
        self.deletions.retain(|tp, _| tp.topic != *topic);
        for name in self.groups.keys().cloned().collect::<Vec<_>>() {
            let group = self.group_mut(&name);
            for tp in group.partitions.keys().filter(|tp| tp.topic == *topic).cloned().collect::<Vec<_>>() {
                group.partitions.remove(&tp);
            }
        }
    }

    fn record_processed(
        &mut self,
        (host, group): (HostId, &Arc<str>),
        tp: &TopicPartition,
        span: Span,
        evidence: &dyn Evidence,
    ) {
        let member =
            self.members.get(&host).map_or_else(|| "a manually assigned consumer".into(), |member| member.1.clone());
        let start_offset = self.consumer_positions.get(&(host, tp.clone())).map_or(0, |position| position.start_offset);
        let group = self.group_mut(group);
        let reprocessed = group.progress_mut(tp, evidence).mark_processed(span, &member);
        for (span, previous_member) in reprocessed {
            group.duplicates += (span.1 - span.0 + 1) as u64;
            let cause =
                ReprocessedSpan { partition: tp.clone(), span, previous_member, member: member.clone(), start_offset };
            group.add_cause(cause);
        }
    }

    pub(super) fn revoked(&self, group: &str) -> u64 {
        self.groups.get(group).map_or(0, |group| group.revoked)
    }

    pub(super) fn on_consumer_started(&mut self, group: &Arc<str>) {
        if self.revoked(group) > 0 {
            self.group_mut(group).revoked = 0;
        }
    }

    /// Returns how many times a group reprocessed a record.
    pub(super) fn duplicates(&self, group: &str) -> u64 {
        self.groups.get(group).map_or(0, |group| group.duplicates)
    }

    /// Returns the offsets that a group has processed in a partition, in order, and the offset that it has reached.
    pub(super) fn processed_spans(&self, group: &str, tp: &TopicPartition) -> Option<(Vec<Span>, i64)> {
        let progress = self.groups.get(group)?.partitions.get(tp)?;
        Some((
            progress.processed.iter().map(|(span, _)| *span).collect(),
            progress.committed.max(progress.next_offset().unwrap_or(0)),
        ))
    }

    /// Returns the number of records before a group's committed offsets that it never processed.
    pub(super) fn unprocessed(&self, group: &str) -> u64 {
        self.groups.get(group).map_or(0, |group| group.partitions.values().map(PartitionProgress::unprocessed).sum())
    }

    /// Returns how many of the unprocessed records were skipped by starting after them. The rest were committed before
    /// they were processed.
    pub(super) fn skipped(&self, group: &str) -> u64 {
        let count = |progress: &PartitionProgress| {
            progress.skipped.iter().map(|skipped| progress.committed_unprocessed_in(skipped.span)).sum::<u64>()
        };
        self.groups.get(group).map_or(0, |group| group.partitions.values().map(count).sum())
    }

    /// Returns how many unprocessed records are before a group's offsets, whoever set those, or have been deleted.
    pub(super) fn missing(&self, group: &str) -> u64 {
        let count = |(tp, progress): (&TopicPartition, &PartitionProgress)| {
            let ends = [
                progress.stored,
                progress.skipped.back().map(|it| it.span.1 + 1),
                self.deletions.get(tp).map(|it| it.0),
            ];
            let end = ends.into_iter().flatten().fold(progress.committed, i64::max);
            progress.start.map_or(0, |start| progress.count_unprocessed((start, end - 1)))
        };
        self.groups.get(group).map_or(0, |group| group.partitions.iter().map(count).sum())
    }

    /// Returns how many records a group has skipped without committing past them yet.
    pub(super) fn skipped_uncommitted(&self, group: &str) -> u64 {
        let count = |progress: &PartitionProgress| {
            progress
                .skipped
                .iter()
                .map(|it| progress.count_unprocessed(it.span) - progress.committed_unprocessed_in(it.span))
                .sum::<u64>()
        };
        self.groups.get(group).map_or(0, |group| group.partitions.values().map(count).sum())
    }

    /// Returns how many records a group skipped when it first started, because of `auto.offset.reset`.
    pub(super) fn skipped_at_start(&self, group: &str) -> u64 {
        let count = |progress: &PartitionProgress| {
            let first =
                progress.skipped.front().filter(|it| it.reason == RESET_POLICY && Some(it.span.0) == progress.start);
            first.map_or(0, |skipped| progress.count_unprocessed(skipped.span))
        };
        self.groups.get(group).map_or(0, |group| group.partitions.values().map(count).sum())
    }

    /// Returns the duplicates and the unprocessed records of all groups.
    pub(super) fn totals(&self) -> (u64, u64) {
        self.groups.iter().fold((0, 0), |sums, (name, it)| (sums.0 + it.duplicates, sums.1 + self.unprocessed(name)))
    }

    /// Records that a group subscribes to a topic. Returns `false` if that's already known, or if the group doesn't
    /// count.
    pub(super) fn subscribe(&mut self, group: &Arc<str>, topic: &Arc<str>) -> bool {
        !is_temporary(group) && self.group_mut(group).topics.insert(topic.clone())
    }

    fn record_assignment(&mut self, group: &Arc<str>, generation: i32, assignment: &[Assigned]) {
        if assignment.iter().all(|member| member.partitions.is_empty()) {
            return;
        }
        let group = self.group_mut(group);
        // Generations start over when a deleted group's name is reused.
        if generation <= std::mem::replace(&mut group.assigned_generation, generation) {
            group.assigned_topics.clear();
        }
        for tp in assignment.iter().flat_map(|member| &member.partitions) {
            group.assigned_topics.insert(tp.topic.clone());
        }
    }

    pub(super) fn assigned_topics(&self, group: &str) -> impl Iterator<Item = &Arc<str>> {
        self.groups.get(group).into_iter().flat_map(|group| group.assigned_topics.iter())
    }

    pub(super) fn subscribers(&self, topic: &Arc<str>) -> impl Iterator<Item = &Arc<str>> {
        self.groups.iter().filter(|(_, group)| group.topics.contains(topic)).map(|(name, _)| name)
    }

    /// Records that a group is responsible for a partition's records from `offset` on.
    pub(super) fn await_start(&mut self, group: &Arc<str>, tp: &TopicPartition, offset: i64) {
        let group = self.group_mut(group);
        if group.partitions.get(tp).is_none_or(|progress| progress.start.is_none()) {
            group.unstarted.insert(tp.clone(), offset);
        }
    }

    /// Returns each group and partition, with the offset after the last record that the group has processed.
    pub(super) fn positions(&self) -> impl Iterator<Item = (&Arc<str>, &TopicPartition, i64)> {
        self.groups.iter().filter(|(name, _)| !is_temporary(name)).flat_map(|(name, group)| {
            let started = group.partitions.iter().filter_map(|(tp, progress)| Some((tp, progress.next_offset()?)));
            let unstarted = group.unstarted.iter().map(|(tp, offset)| (tp, *offset));
            started.chain(unstarted).map(move |(tp, offset)| (name, tp, offset))
        })
    }

    /// Returns each group and partition that has a committed offset, with that offset.
    pub(super) fn commits(&self) -> impl Iterator<Item = (&Arc<str>, &TopicPartition, i64)> {
        let groups = self.groups.iter().filter(|(name, _)| !is_temporary(name));
        groups
            .flat_map(|(name, group)| group.partitions.iter().filter_map(move |(tp, it)| Some((name, tp, it.stored?))))
    }

    /// Explains why records were reprocessed or never processed.
    pub(super) fn causes(&self, group: &str) -> Vec<String> {
        let Some(group) = self.groups.get(group) else { return Vec::new() };
        let unprocessed = group.partitions.iter().flat_map(|(tp, progress)| progress.describe_unprocessed(tp));
        group.causes.iter().map(ReprocessedSpan::to_string).chain(unprocessed).collect()
    }
}

impl Group {
    /// Remembers reprocessed records, merged with every range that they touch and that has the same cause. Partitions
    /// take turns, and a share group's members finish records out of order, so that isn't always the latest range.
    fn add_cause(&mut self, mut new: ReprocessedSpan) {
        let mut index = self.causes.len();
        while let Some(position) = self.causes.iter().position(|known| known.can_merge_with(&new)) {
            let existing = self.causes.remove(position).expect("the cause was just found");
            new.span = (new.span.0.min(existing.span.0), new.span.1.max(existing.span.1));
            index = index.min(position);
        }
        self.causes.insert(index, new);
        if self.causes.len() > MAX_CAUSES {
            self.causes.pop_front();
        }
    }

    /// Returns the group's progress in a partition.
    fn progress_mut(&mut self, tp: &TopicPartition, evidence: &dyn Evidence) -> &mut PartitionProgress {
        let oldest = || evidence.logs(tp).into_iter().map(Log::log_start_offset).max().unwrap_or(0);
        self.partitions
            .entry(tp.clone())
            .or_insert_with(|| PartitionProgress { initial_log_start: oldest(), ..PartitionProgress::default() })
    }

    /// Records that the coordinator started a generation. A repeated generation number means that the group's state is
    /// gone: it was deleted, or its log was lost.
    fn start_generation(&mut self, generation: i32) {
        if generation <= self.latest_generation {
            self.generations.clear();
        }
        self.latest_generation = generation;
    }

    /// Records that a member joined a generation.
    fn on_member_joined(&mut self, generation: i32) {
        if !self.generations.iter().any(|(known, _)| *known == generation) {
            self.generations.push_back((generation, OrdMap::new()));
            if self.generations.len() > MAX_GENERATIONS {
                self.generations.pop_front();
            }
        }
    }

    fn check_assignment(
        &mut self,
        (group, member): (&Arc<str>, &Arc<str>),
        generation: i32,
        owned: &[TopicPartition],
        violations: &mut Violations,
    ) {
        let Some((_, owners)) = self.generations.iter_mut().find(|(known, _)| *known == generation) else { return };
        for tp in owned {
            match owners.insert(tp.clone(), member.clone()) {
                Some(other) if other != *member => {
                    let message = format!(
                        "{tp} was assigned to both {other} and {member} in generation {generation} of group \
                         {group}"
                    );
                    violations.report(Guarantee::OneOwner, message);
                }
                _ => {}
            }
        }
    }

    fn release_partitions(&mut self, member: &Arc<str>, partitions: &[TopicPartition]) {
        for (_, owners) in &mut self.generations {
            for tp in partitions {
                if owners.get(tp) == Some(member) {
                    owners.remove(tp);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn processed_offsets_are_counted_once() {
        let mut progress = PartitionProgress { start: Some(0), committed: 20, ..PartitionProgress::default() };
        let (a, b): (Arc<str>, Arc<str>) = ("a".into(), "b".into());
        assert!(progress.mark_processed((0, 4), &a).is_empty() && progress.mark_processed((5, 9), &a).is_empty());
        assert_eq!(progress.processed, [((0, 9), a.clone())]);
        assert!(progress.mark_processed((15, 16), &a).is_empty());
        assert_eq!(progress.unprocessed(), 8);
        assert_eq!(progress.mark_processed((8, 15), &b), [((8, 9), a.clone()), ((15, 15), a.clone())]);
        assert_eq!(progress.processed, [((0, 7), a.clone()), ((8, 15), b.clone()), ((16, 16), a.clone())]);
        assert_eq!((progress.mark_processed((9, 10), &a), progress.unprocessed()), (vec![((9, 10), b)], 3));
        progress.committed = 17;
        assert_eq!(progress.unprocessed(), 0);
        progress.committed = 30;
        for span in [(20, 21), (25, 25), (17, 17), (18, 19), (20, 21)] {
            progress.mark_passed_over(span);
        }
        assert_eq!((progress.passed_over.as_slice(), progress.unprocessed()), (&[(17, 21), (25, 25)][..], 7));
    }
}

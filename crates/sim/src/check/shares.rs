//! Checks share groups: locks, redelivery, the delivery limit, and the start offset.
//!
//! Locks exist only in a leader's memory, so they're checked for each leader separately. A deposed leader can keep
//! delivering records until it finds out, but it can't save anything. What a leader has saved binds every later leader,
//! unless an admin resets the group or `__share_group_state` loses records.

use super::evidence::Evidence;
use super::offset_set::OffsetSet;
use super::violations::{Guarantee, Violations};
use crate::base::reports::ShareRecordState;
use crate::base::{HostId, TopicPartition};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(super) struct ShareGroupCheck {
    pub(super) is_used: bool,
    partitions: Vec<Arc<SharePartitionProgress>>,
}

/// One group's progress in one partition.
#[derive(Clone, Debug)]
struct SharePartitionProgress {
    group: Arc<str>,
    tp: TopicPartition,
    /// The highest leader epoch in which a leader has loaded the state.
    leader_epoch: i32,
    /// The records that were saved as finished since the state was last reset.
    saved: OffsetSet,
    /// The offsets that a start offset may pass: those that any leader finished, and those that a reset skipped.
    passable: OffsetSet,
    leaders: Vec<Leader>,
}

/// What a leader has done since it loaded the state.
#[derive(Clone, Debug)]
struct Leader {
    host: HostId,
    /// Whether the state has been reset since then.
    is_stale: bool,
    locked: OffsetSet,
    /// The records that the leader knows were saved as finished.
    saved: OffsetSet,
}

/// Where a fact came from.
pub(super) struct FactSource<'a> {
    pub(super) host: HostId,
    pub(super) group: &'a Arc<str>,
    pub(super) tp: &'a TopicPartition,
    /// Whether `__share_group_state` may have lost records.
    pub(super) may_have_lost: bool,
}

impl ShareGroupCheck {
    /// Drops the state of a deleted topic.
    pub(super) fn remove_topic(&mut self, topic: &str) {
        self.partitions.retain(|progress| &*progress.tp.topic != topic);
    }

    pub(super) fn observe(
        &mut self,
        source: &FactSource<'_>,
        event: &SharePartitionEvent,
        evidence: &dyn Evidence,
        violations: &mut Violations,
    ) {
        let &FactSource { host, group, tp, .. } = source;
        self.is_used = true;
        let index = self.partitions.iter().position(|progress| progress.group == *group && progress.tp == *tp);
        if index.is_none() && matches!(event, SharePartitionEvent::Initialized { .. }) {
            let (group, tp, (saved, passable)) = (group.clone(), tp.clone(), Default::default());
            self.partitions.push(Arc::new(SharePartitionProgress {
                group,
                tp,
                leader_epoch: 0,
                saved,
                passable,
                leaders: Vec::new(),
            }));
            return self.observe(source, event, evidence, violations);
        }
        let Some(progress) = index.map(|at| Arc::make_mut(&mut self.partitions[at])) else { return };
        match *event {
            SharePartitionEvent::Initialized { start_offset, .. } => progress.reset(start_offset),
            SharePartitionEvent::Deleted => progress.reset(0),
            SharePartitionEvent::Loaded { leader_epoch, start_offset, is_reset, .. } => {
                let inherits = leader_epoch >= progress.leader_epoch && !source.may_have_lost;
                let saved = if inherits { progress.saved.clone() } else { OffsetSet::default() };
                progress.leader_epoch = progress.leader_epoch.max(leader_epoch);
                progress.leaders.retain(|leader| leader.host != host);
                progress.leaders.push(Leader { host, is_stale: false, locked: OffsetSet::default(), saved });
                if is_reset {
                    progress.passable.set((0, start_offset), true);
                }
                progress.check_start_offset(start_offset, violations);
            }
            SharePartitionEvent::Unloaded => progress.leaders.retain(|leader| leader.host != host),
            SharePartitionEvent::StartMoved { to, .. } if progress.leaders.iter().any(|it| it.host == host) => {
                progress.check_start_offset(to, violations);
            }
            SharePartitionEvent::Records { first_offset, last_offset, delivery_count, state, ref event } => {
                progress.on_records_changed(host, (first_offset, last_offset + 1), state, event, violations);
                let is_freed = state == ShareRecordState::Available && *event != ShareRecordEvent::Saved;
                let limit = is_freed.then(|| evidence.delivery_limit(host, group)).flatten();
                if let Some(limit) = limit.filter(|limit| delivery_count >= *limit) {
                    let message = format!(
                        "offset {first_offset} of {tp} became available to {group} again after delivery \
                         {delivery_count}, although the limit is {limit}"
                    );
                    violations.report(Guarantee::DeliveryLimit, message);
                }
            }
            _ => {}
        }
    }
}

impl SharePartitionProgress {
    fn reset(&mut self, start_offset: i64) {
        self.saved = OffsetSet::default();
        self.passable.set((0, start_offset), true);
        for leader in self.leaders.iter_mut() {
            leader.is_stale = true;
        }
    }

    fn check_start_offset(&self, to: i64, violations: &mut Violations) {
        if self.passable.count((0, to)) < to as u64 {
            let message =
                format!("the start offset of {} in {} moved to {to}, past an unfinished record", self.group, self.tp);
            violations.report(Guarantee::ShareSkipsNothing, message);
        }
    }

    fn on_records_changed(
        &mut self,
        host: HostId,
        span: (i64, i64),
        state: ShareRecordState,
        event: &ShareRecordEvent,
        violations: &mut Violations,
    ) {
        let Self { group, tp, .. } = self;
        let Some(leader) = self.leaders.iter_mut().find(|leader| leader.host == host) else { return };
        if let ShareRecordEvent::Acquired { member, .. } = event {
            let checks =
                [(&leader.locked, Guarantee::OneLock, "locked"), (&leader.saved, Guarantee::FinishedStays, "finished")];
            for (_, guarantee, state_name) in checks.into_iter().filter(|(offsets, ..)| offsets.count(span) > 0) {
                let (first, last) = (span.0, span.1 - 1);
                let message = format!(
                    "{member} acquired offsets {first} to {last} of {tp}, where {group} had already {state_name} a record"
                );
                violations.report(guarantee, message);
            }
        }
        let is_finished = !matches!(state, ShareRecordState::Available | ShareRecordState::Acquired);
        leader.locked.set(span, state == ShareRecordState::Acquired);
        if is_finished {
            self.passable.set(span, true);
        }
        if is_finished && *event == ShareRecordEvent::Saved {
            leader.saved.set(span, true);
            if !leader.is_stale {
                self.saved.set(span, true);
            }
        }
    }
}

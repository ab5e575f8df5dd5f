//! Checks share groups: locks, redelivery, the delivery limit, and the start offset.
//!
//! Locks exist only in a leader's memory, so they're checked for each leader separately. A deposed leader can keep
//! delivering records until it finds out, but it can't save anything. What a leader has saved binds every later leader,
//! unless an admin resets the group or `__share_group_state` loses records.

use super::evidence::Evidence;
use super::offsets::Offsets;
use super::verdicts::{Law, Verdicts};
use crate::base::reports::ShareRecordState;
use crate::base::{HostId, TopicPartition};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use std::sync::Arc;

#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    pub(super) is_used: bool,
    partitions: Vec<Arc<Progress>>,
}

/// One group's progress in one partition.
#[derive(Clone, Debug)]
struct Progress {
    group: Arc<str>,
    tp: TopicPartition,
    /// The highest leader epoch in which a leader has loaded the state.
    leader_epoch: i32,
    /// The records that were saved as finished since the state was last reset.
    saved: Offsets,
    /// The offsets that a start offset may pass: those that any leader finished, and those that a reset skipped.
    passable: Offsets,
    leaders: Vec<Leader>,
}

/// What a leader has done since it loaded the state.
#[derive(Clone, Debug)]
struct Leader {
    host: HostId,
    /// Whether the state has been reset since then.
    is_stale: bool,
    locked: Offsets,
    /// The records that the leader knows were saved as finished.
    saved: Offsets,
}

/// Where a fact came from.
pub(super) struct Source<'a> {
    pub(super) host: HostId,
    pub(super) group: &'a Arc<str>,
    pub(super) tp: &'a TopicPartition,
    /// Whether `__share_group_state` may have lost records.
    pub(super) may_have_lost: bool,
}

impl Shares {
    /// Drops the state of a deleted topic.
    pub(super) fn forget(&mut self, topic: &str) {
        self.partitions.retain(|progress| &*progress.tp.topic != topic);
    }

    pub(super) fn observe(
        &mut self,
        from: &Source<'_>,
        event: &SharePartitionEvent,
        evidence: &dyn Evidence,
        verdicts: &mut Verdicts,
    ) {
        let &Source { host, group, tp, .. } = from;
        self.is_used = true;
        let known = self.partitions.iter().position(|progress| progress.group == *group && progress.tp == *tp);
        if known.is_none() && matches!(event, SharePartitionEvent::Initialized { .. }) {
            let (group, tp, (saved, passable)) = (group.clone(), tp.clone(), Default::default());
            self.partitions.push(Arc::new(Progress {
                group,
                tp,
                leader_epoch: 0,
                saved,
                passable,
                leaders: Vec::new(),
            }));
            return self.observe(from, event, evidence, verdicts);
        }
        let Some(progress) = known.map(|at| Arc::make_mut(&mut self.partitions[at])) else { return };
        match *event {
            SharePartitionEvent::Initialized { start_offset, .. } => progress.reset(start_offset),
            SharePartitionEvent::Deleted => progress.reset(0),
            SharePartitionEvent::Loaded { leader_epoch, start_offset, is_reset, .. } => {
                let inherits = leader_epoch >= progress.leader_epoch && !from.may_have_lost;
                let saved = if inherits { progress.saved.clone() } else { Offsets::default() };
                progress.leader_epoch = progress.leader_epoch.max(leader_epoch);
                progress.leaders.retain(|leader| leader.host != host);
                progress.leaders.push(Leader { host, is_stale: false, locked: Offsets::default(), saved });
                if is_reset {
                    progress.passable.set((0, start_offset), true);
                }
                progress.start_moved(start_offset, verdicts);
            }
            SharePartitionEvent::Unloaded => progress.leaders.retain(|leader| leader.host != host),
            SharePartitionEvent::StartMoved { to, .. } if progress.leaders.iter().any(|it| it.host == host) => {
                progress.start_moved(to, verdicts);
            }
            SharePartitionEvent::Records { first_offset, last_offset, delivery_count, state, ref event } => {
                progress.records(host, (first_offset, last_offset + 1), state, event, verdicts);
                let is_freed = state == ShareRecordState::Available && *event != ShareRecordEvent::Saved;
                let limit = is_freed.then(|| evidence.delivery_limit(host, group)).flatten();
                if let Some(limit) = limit.filter(|limit| delivery_count >= *limit) {
                    let what = format!(
                        "offset {first_offset} of {tp} became available to {group} again after delivery \
                         {delivery_count}, although the limit is {limit}"
                    );
                    verdicts.breach(Law::DeliveryLimit, what);
                }
            }
            _ => {}
        }
    }
}

impl Progress {
    fn reset(&mut self, start_offset: i64) {
        self.saved = Offsets::default();
        self.passable.set((0, start_offset), true);
        self.leaders.iter_mut().for_each(|leader| leader.is_stale = true);
    }

    fn start_moved(&self, to: i64, verdicts: &mut Verdicts) {
        if self.passable.count((0, to)) < to as u64 {
            let what =
                format!("the start offset of {} in {} moved to {to}, past an unfinished record", self.group, self.tp);
            verdicts.breach(Law::ShareSkipsNothing, what);
        }
    }

    fn records(
        &mut self,
        host: HostId,
        span: (i64, i64),
        state: ShareRecordState,
        event: &ShareRecordEvent,
        verdicts: &mut Verdicts,
    ) {
        let Self { group, tp, .. } = self;
        let Some(leader) = self.leaders.iter_mut().find(|leader| leader.host == host) else { return };
        if let ShareRecordEvent::Acquired { member, .. } = event {
            let checks = [(&leader.locked, Law::OneLock, "locked"), (&leader.saved, Law::FinishedStays, "finished")];
            for (_, law, why) in checks.into_iter().filter(|(offsets, ..)| offsets.count(span) > 0) {
                let (first, last) = (span.0, span.1 - 1);
                let what = format!(
                    "{member} acquired offsets {first} to {last} of {tp}, where {group} had already {why} a record"
                );
                verdicts.breach(law, what);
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

//! State that only the active controller has: metadata that includes uncommitted records, broker heartbeats, and
//! responses that are waiting for their records to commit.

use super::{Node, QuorumController};
use crate::base::reports::ElectionTrigger;
use crate::base::{SimTime, SortedMap, earlier};
use crate::cluster::{Controller, FeatureControl, Heartbeats, Outcome};
use crate::machine::logging::loggers::QUORUM_CONTROLLER;
use crate::machine::logging::{ToValue, log};
use crate::machine::{Fact, Mutant};
use crate::network::Pending;
use crate::quorum::Role;
use crate::wire::records::Record;
use crate::wire::{MetadataRecord, ResponseKind, VersionedRecord};

#[derive(Clone, Debug)]
pub(super) struct ActiveState {
    pub(super) epoch: i32,
    /// Includes records that have been appended but not yet committed.
    pub(super) state: Controller,
    pub(super) heartbeats: Heartbeats,
    pub(super) next_write_offset: i64,
    /// Deferred responses, keyed by the offset that must be committed first.
    deferred: SortedMap<i64, Vec<(Pending, ResponseKind)>>,
    pub(super) next_no_op: SimTime,
    pub(super) next_fence_check: SimTime,
    pub(super) next_balance: Option<SimTime>,
    pub(super) next_unclean_election: SimTime,
}

impl ActiveState {
    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let fixed = self.next_no_op.min(self.next_fence_check).min(self.next_unclean_election);
        earlier(Some(fixed), self.next_balance)
    }
}

impl QuorumController {
    /// Becomes the active controller once this node is the Raft leader and has applied all records from earlier epochs
    /// (`QuorumController.claim`).
    pub(super) fn maybe_become_active_controller(&mut self, node: &mut Node<'_, '_>) {
        let replica = node.raft.replica();
        let Some(epoch_start) = replica.epoch_start().filter(|_| replica.role() == Role::Leader) else { return };
        if self.active.is_some() || self.next_offset <= epoch_start {
            return;
        }
        let (epoch, next_write_offset, now) = (replica.epoch(), replica.log().end_offset(), node.ctx.now());
        let config = &self.config;
        let balance = config.auto_leader_rebalance.then_some(now + config.leader_imbalance_check_interval);
        self.active = Some(ActiveState {
            epoch,
            heartbeats: self.committed.begin_heartbeats(config.broker_session_timeout, now),
            state: self.committed.clone(),
            next_write_offset,
            deferred: SortedMap::new(),
            next_no_op: config.next_no_op(now),
            next_fence_check: now + super::tasks::fence_check_interval(config),
            next_balance: balance,
            next_unclean_election: now + config.unclean_leader_election_interval,
        });
        log!(
            node.ctx,
            Info,
            QUORUM_CONTROLLER,
            "Becoming the active controller at epoch {}, next write offset {}.",
            epoch,
            next_write_offset
        );
        node.ctx.fact(Fact::ControllerActive { epoch });
        let is_new = epoch_start == 0 && node.raft.replica().log().batches_from(0).nth(1).is_none();
        if is_new {
            // The log is empty, so write the records that the cluster was formatted with (`bootstrap.checkpoint`).
            self.append(FeatureControl::bootstrap(self.config.min_insync_replicas), None, node);
        }
    }

    /// Steps down, discarding uncommitted state and failing all deferred responses (`QuorumController.renounce`).
    pub(super) fn resign_as_active_controller(&mut self, node: &mut Node<'_, '_>) {
        let Some(active) = self.active.take() else { return };
        log!(
            node.ctx,
            Warn,
            QUORUM_CONTROLLER,
            "Renouncing the leadership due to a metadata log event. We were the leader at epoch {}, but in the new \
             epoch {}, the leader is {}. Reverting to last stable offset {}.",
            active.epoch,
            node.raft.replica().epoch(),
            node.raft.leader().map_or_else(|| "(none)".to_value(), |(id, _)| id.to_value()),
            self.next_offset - 1
        );
        node.ctx.fact(Fact::ControllerInactive { epoch: active.epoch });
        for (pending, body) in active.deferred.into_values().flatten() {
            let rejection = super::requests::not_controller_response(&pending, &body);
            self.server.respond(&pending, rejection, node.ctx);
        }
    }

    /// Returns the metadata with its uncommitted records, if this is the active controller.
    pub(crate) fn active_metadata(&self) -> Option<&Controller> {
        self.active.as_ref().map(|active| &active.state)
    }

    /// Refreshes the next write offset, because the Raft replica appends its own records when the voters change.
    pub(super) fn refresh_write_offset(&mut self, node: &Node<'_, '_>) {
        if let (Some(active), Some(next)) = (&mut self.active, node.raft.replica().next_offset()) {
            active.next_write_offset = next;
        }
    }

    /// Appends and replays records. Returns the last record's offset, or `None` if this node is no longer the leader.
    /// `trigger` is the reason for any elections among them.
    pub(crate) fn append(
        &mut self,
        mut records: Vec<VersionedRecord>,
        trigger: Option<ElectionTrigger>,
        node: &mut Node<'_, '_>,
    ) -> Option<i64> {
        self.refresh_write_offset(node);
        if node.ctx.is_mutant(Mutant::UncleanElectionKeepsIsr) {
            for record in &mut records {
                inject_keep_isr_bug(record);
            }
        }
        let active = self.active.as_mut()?;
        let (epoch, timestamp_ms) = (active.epoch, node.ctx.wall_clock_ms());
        let encode = |record: &VersionedRecord| Record {
            timestamp_ms,
            key: None,
            value: Some(record.encode()),
            headers: Vec::new(),
        };
        let encoded: Vec<Record> = records.iter().map(encode).collect();
        let appended = node.raft.act(node.ctx, node.events, |replica, turn| replica.append(epoch, encoded, turn));
        let last = appended.ok()?;
        assert_eq!(
            last + 1,
            active.next_write_offset + records.len() as i64,
            "only the controller appends to the log, at {}",
            node.ctx.now()
        );
        for (offset, record) in (active.next_write_offset..).zip(&records) {
            active.state.report_election(&record.record, trigger, node.ctx);
            active.state.replay(&record.record, offset);
            active.heartbeats.replay(&record.record, active.state.brokers());
        }
        active.next_write_offset = last + 1;
        Some(last)
    }

    /// Appends an operation's records and sends the response once they're committed.
    pub(super) fn append_and_respond(
        &mut self,
        pending: Pending,
        outcome: Outcome<ResponseKind>,
        trigger: Option<ElectionTrigger>,
        node: &mut Node<'_, '_>,
    ) {
        let wait_for = match outcome.records.is_empty() {
            // Even a read-only response can depend on uncommitted records from any writer, so it has to wait for them
            // (`deferredEventQueue.highestPendingOffset`).
            true => self
                .active
                .as_ref()
                .map(|active| active.next_write_offset)
                .filter(|next| *next > self.next_offset)
                .map(|next| next - 1),
            false => match self.append(outcome.records, trigger, node) {
                Some(last) => Some(last),
                None => {
                    let rejection = super::requests::not_controller_response(&pending, &outcome.response);
                    return self.server.respond(&pending, rejection, node.ctx);
                }
            },
        };
        match (wait_for, &mut self.active) {
            (Some(offset), Some(active)) => {
                active.deferred.entry(offset).or_default().push((pending, outcome.response))
            }
            _ => self.server.respond(&pending, outcome.response, node.ctx),
        }
    }

    /// Sends the deferred responses whose records are now committed, then serves the requests that were queued after
    /// them.
    pub(super) fn complete_deferred(&mut self, node: &mut Node<'_, '_>) {
        let next_offset = self.next_offset;
        let Some(active) = &mut self.active else { return };
        let later = active.deferred.split_off(&next_offset);
        let ready = std::mem::replace(&mut active.deferred, later);
        let mut conns = Vec::new();
        for (pending, body) in ready.into_values().flatten() {
            conns.push(pending.conn);
            self.server.respond(&pending, body, node.ctx);
        }
        for conn in conns {
            self.drain(conn, node);
        }
    }
}

/// Injects the bug for [`Mutant::UncleanElectionKeepsIsr`].
fn inject_keep_isr_bug(record: &mut VersionedRecord) {
    if let MetadataRecord::PartitionChange(change) = &mut record.record
        && change.leader_recovery_state == 1
    {
        change.isr = None;
    }
}

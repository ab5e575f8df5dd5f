//! Runs the active controller's periodic tasks (Kafka's `PeriodicTaskControlManager`).

use super::{ControllerConfig, Node, QuorumController};
use crate::base::SimDuration;
use crate::base::reports::ElectionTrigger;
use crate::machine::events::MachineEvent;
use crate::wire::VersionedRecord;
use crate::wire::metadata_records::NoOpRecord;

/// Returns the interval between checks for expired broker sessions, which is 1/8 of the session timeout
/// (`maybeFenceStaleBrokerPeriodNs`). Kafka 4.1.1 logs a period of 1,125 ms with the default 9-second timeout.
pub(super) fn fence_check_interval(config: &ControllerConfig) -> SimDuration {
    SimDuration((config.broker_session_timeout.0 / 8).max(1_000))
}

impl QuorumController {
    /// Runs the tasks that are due.
    pub(super) fn run_tasks(&mut self, node: &mut Node<'_, '_>) {
        let now = node.ctx.now();
        if self.active.as_ref().is_some_and(|active| active.next_no_op <= now) {
            self.append(vec![VersionedRecord::new(NoOpRecord {}, 0)], None, node);
            self.reschedule(|active, config| active.next_no_op = config.next_no_op(now));
        }
        if self.active.as_ref().is_some_and(|active| active.next_fence_check <= now) {
            self.fence_stale_brokers(node);
            self.reschedule(|active, config| active.next_fence_check = now + fence_check_interval(config));
        }
        if self.active.as_ref().is_some_and(|active| active.next_balance.is_some_and(|at| at <= now)) {
            self.elect_until_done(node, ElectionTrigger::ImbalanceCheck, |active| {
                active.state.maybe_balance_partition_leaders()
            });
            self.reschedule(|active, config| {
                active.next_balance = Some(now + config.leader_imbalance_check_interval);
            });
        }
        if self.active.as_ref().is_some_and(|active| active.next_unclean_election <= now) {
            self.elect_until_done(node, ElectionTrigger::UncleanCheck, |active| {
                active.state.maybe_elect_unclean_leaders()
            });
            self.reschedule(|active, config| {
                active.next_unclean_election = now + config.unclean_leader_election_interval;
            });
        }
    }

    fn reschedule(&mut self, update: impl FnOnce(&mut super::ActiveState, &ControllerConfig)) {
        if let Some(active) = &mut self.active {
            update(active, &self.config);
        }
    }

    /// Fences the brokers that have sent no heartbeat within their session timeout (`broker.session.timeout.ms`).
    fn fence_stale_brokers(&mut self, node: &mut Node<'_, '_>) {
        let now = node.ctx.now();
        loop {
            let Some(active) = &mut self.active else { return };
            let oldest = active.heartbeats.oldest_session();
            let outcome = active.state.maybe_fence_stale_broker(&mut active.heartbeats, now);
            super::logging::log_fencing(&outcome.records, node.ctx);

            let has_more = outcome.response;
            if let Some((broker, session)) = oldest.filter(|_| !outcome.records.is_empty()) {
                MachineEvent::BrokerSessionExpired(broker, session).report(node.ctx);
                self.append(outcome.records, Some(ElectionTrigger::BrokerFailed), node);
            }
            if !has_more {
                return;
            }
        }
    }

    fn elect_until_done(
        &mut self,
        node: &mut Node<'_, '_>,
        trigger: ElectionTrigger,
        elect: impl Fn(&super::ActiveState) -> crate::cluster::Outcome<bool>,
    ) {
        loop {
            let Some(active) = &self.active else { return };
            let outcome = elect(active);
            let has_more = outcome.response && !outcome.records.is_empty();
            if !outcome.records.is_empty() {
                self.append(outcome.records, Some(trigger), node);
            }
            if !has_more {
                return;
            }
        }
    }
}

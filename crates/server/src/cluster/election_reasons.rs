//! Reports why a controller elected a leader, in either mode.

use super::{Controller, LeaderRecoveryState, PartitionRegistration};
use crate::base::TopicPartition;
use crate::base::reports::{ElectionReason, ElectionTrigger, ElectionWinner};
use crate::machine::Ctx;
use crate::machine::events::{LeaderChoice, MachineEvent};
use crate::wire::{MetadataRecord, RequestKind};

impl Controller {
    /// Returns why a request leads to elections, or `None` if it never does. Call it before replaying the request's records.
    pub(crate) fn election_trigger(&self, request: &RequestKind) -> Option<ElectionTrigger> {
        Some(match request {
            RequestKind::BrokerHeartbeat(body) if body.want_shut_down => ElectionTrigger::ControlledShutdown,
            RequestKind::BrokerHeartbeat(body) if body.want_fence => ElectionTrigger::BrokerFailed,
            RequestKind::BrokerHeartbeat(body) if !self.brokers.is_active(body.broker_id.0) => {
                ElectionTrigger::BrokerReturned
            }
            // An active broker's heartbeat changes partitions only when it lists an offline directory.
            RequestKind::BrokerHeartbeat(_) | RequestKind::AssignReplicasToDirs(_) => ElectionTrigger::LogDirFailed,
            RequestKind::BrokerRegistration(body) => ElectionTrigger::BrokerRegistered(body.broker_id.0),
            RequestKind::UnregisterBroker(_) => ElectionTrigger::BrokerUnregistered,
            RequestKind::ElectLeaders(body) if body.election_type == 0 => ElectionTrigger::PreferredRequest,
            RequestKind::ElectLeaders(_) => ElectionTrigger::UncleanRequest,
            // A new ISR moves the leadership only when it completes a reassignment.
            RequestKind::AlterPartition(_) | RequestKind::AlterPartitionReassignments(_) => {
                ElectionTrigger::Reassignment
            }
            _ => return None,
        })
    }

    /// Reports the election in a record that's about to be replayed, if there is one.
    pub(crate) fn report_election(&self, record: &MetadataRecord, trigger: Option<ElectionTrigger>, ctx: &mut Ctx<'_>) {
        if let MetadataRecord::PartitionChange(change) = record
            && change.leader >= 0
            && let Some(topic) = self.topics.by_id(change.topic_id)
            && let Some(before) = topic.partitions.get(&change.partition_id)
        {
            let tp = TopicPartition::new(topic.name.clone(), change.partition_id);
            before.report_election(&tp, &before.merge(change), trigger, ctx);
        }
    }
}

impl PartitionRegistration {
    /// Reports the change to `after` if it has a new leader.
    pub(crate) fn report_election(
        &self,
        tp: &TopicPartition,
        after: &Self,
        trigger: Option<ElectionTrigger>,
        ctx: &mut Ctx<'_>,
    ) {
        if !after.has_leader() || after.leader == self.leader {
            return;
        }
        debug_assert!(trigger.is_some(), "an operation without a trigger elected a leader of {tp}");
        let Some(trigger) = trigger else { return };

        let reason = ElectionReason { trigger, winner: self.winner(after, trigger) };
        let choice = LeaderChoice { leader: after.leader, partition_epoch: after.partition_epoch, reason };
        MachineEvent::LeaderChosen(tp.clone(), choice).report(ctx);
    }

    fn winner(&self, after: &Self, trigger: ElectionTrigger) -> ElectionWinner {
        if self.elr.contains(&after.leader) {
            return ElectionWinner::Eligible;
        }

        // A replica can join the ISR and take over in one change. An unclean election leaves it recovering instead, except
        // when a canceled reassignment removes the whole ISR.
        let is_isr_canceled = !self.isr.is_empty()
            && self.isr.iter().all(|id| self.adding_replicas.contains(id) && !after.replicas.contains(id));
        let is_recovering = after.leader_recovery_state == LeaderRecoveryState::Recovering;
        if self.isr.contains(&after.leader) || !(is_recovering || is_isr_canceled) {
            return ElectionWinner::InSync;
        }

        // A broker that registers after a crash stops being a candidate in the same change.
        let has_candidates =
            self.isr.iter().chain(&self.elr).any(|id| trigger != ElectionTrigger::BrokerRegistered(*id));
        if !has_candidates && self.last_known_elr == [after.leader] {
            ElectionWinner::LastKnownLeader
        } else {
            ElectionWinner::OutOfSync
        }
    }
}

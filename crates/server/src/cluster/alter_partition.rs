//! Handles AlterPartition, which a leader sends to change a partition's ISR (KIP-497, KIP-841, KIP-903).
//!
//! The leader decides which followers are in sync (see `broker::isr`). The controller checks that the leader's view is
//! current, and writes the change to the metadata log as a PartitionChangeRecord, which bumps the partition epoch.
//!
//! The request is a compare-and-set. It carries the leader epoch and partition epoch that the leader knows, plus the
//! proposed ISR with each member's broker epoch. An epoch newer than the controller's means this node is no longer the
//! active controller. An older epoch means the leader's metadata is stale. A broker can't join the ISR if it's fenced,
//! shutting down, or has restarted since the leader last saw it.
//!
//! A request can both return an error and take effect: if the new ISR completes a reassignment that removes the leader,
//! the response is NEW_LEADER_ELECTED.

use super::result::ApiError;
use super::{Controller, Election, LEADER_NO_CHANGE, LeaderRecoveryState, Outcome, PartitionRegistration, TopicInfo};
use crate::wire::messages::alter_partition_request::{BrokerState, PartitionData};
use crate::wire::messages::alter_partition_response::{PartitionData as PartitionResponse, TopicData as TopicResponse};
use crate::wire::messages::{AlterPartitionRequest, AlterPartitionResponse, BrokerId};
use crate::wire::{ErrorCode, MetadataRecord, VersionedRecord};

/// A member of a proposed ISR.
struct IsrMember {
    id: i32,
    /// The broker epoch that the leader knows for this member, or -1 to skip the check.
    broker_epoch: i64,
}

impl Controller {
    /// Handles AlterPartition v2 and v3.
    ///
    /// # Errors
    /// Fails the whole request with STALE_BROKER_EPOCH if the sender's epoch isn't current.
    pub fn alter_partition(
        &self,
        request: &AlterPartitionRequest,
    ) -> Result<Outcome<AlterPartitionResponse>, ApiError> {
        self.brokers.check_epoch(request.broker_id.0, request.broker_epoch)?;

        let mut records = Vec::new();
        let topics = request.topics.iter().map(|requested| {
            let topic = self.topics.by_id(requested.topic_id);
            let partitions = requested.partitions.iter().map(|partition| match topic {
                Some(topic) => self.alter_single_partition(request.broker_id.0, topic, partition, &mut records),
                None => error_response(partition, ErrorCode::UNKNOWN_TOPIC_ID),
            });
            TopicResponse::default().with_topic_id(requested.topic_id).with_partitions(partitions.collect())
        });

        let response = AlterPartitionResponse::default().with_topics(topics.collect());
        Ok(Outcome { records, response })
    }

    /// Validates and applies a leader's request to shrink or expand the ISR, on the controller.
    fn alter_single_partition(
        &self,
        broker: i32,
        topic: &TopicInfo,
        requested: &PartitionData,
        records: &mut Vec<VersionedRecord>,
    ) -> PartitionResponse {
        let Some(partition) = topic.partitions.get(&requested.partition_index) else {
            return error_response(requested, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        };

        let new_isr = new_isr(requested);
        let recovery = match self.validate_alter_partition(broker, partition, requested, &new_isr) {
            Ok(recovery) => recovery,
            Err(error) => return error_response(requested, error),
        };

        // Use the builder, because a new ISR can also complete a reassignment or change the eligible leader replicas.
        let mut builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        if self.unclean_election_enabled(&topic.name) {
            builder.election = Election::Unclean;
        }
        builder.target_isr = new_isr.iter().map(|member| member.id).collect();
        builder.target_recovery_state = recovery;
        let record = builder.build(topic.id, requested.partition_index, |id| self.brokers.default_directory(id));
        let Some(record) = record else { return success_response(requested, partition) };

        let MetadataRecord::PartitionChange(change) = &record.record else {
            unreachable!("the builder returns a PartitionChangeRecord")
        };
        let changed = partition.merge(change);
        let leader = change.leader;
        debug_assert!(changed.isr.iter().all(|id| changed.replicas.contains(id)), "an ISR member isn't a replica");
        records.push(record);

        // Completing a reassignment can replace the leader. The change still applies, and the error tells the sender.
        if leader != broker && leader != LEADER_NO_CHANGE {
            return error_response(requested, ErrorCode::NEW_LEADER_ELECTED);
        }
        success_response(requested, &changed)
    }

    /// Checks a proposed ISR against the partition's current state. Returns the requested leader recovery state.
    fn validate_alter_partition(
        &self,
        broker: i32,
        partition: &PartitionRegistration,
        requested: &PartitionData,
        new_isr: &[IsrMember],
    ) -> Result<LeaderRecoveryState, ErrorCode> {
        // Only a controller creates epochs, so a later one means that the leader has heard from a newer controller.
        if requested.leader_epoch > partition.leader_epoch || requested.partition_epoch > partition.partition_epoch {
            return Err(ErrorCode::NOT_CONTROLLER);
        }

        // Only the current leader can change the ISR, and only from the current state. Otherwise, a delayed request
        // could undo a later change.
        if requested.leader_epoch < partition.leader_epoch {
            return Err(ErrorCode::FENCED_LEADER_EPOCH);
        }
        if broker != partition.leader {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        if requested.partition_epoch < partition.partition_epoch {
            return Err(ErrorCode::INVALID_UPDATE_VERSION);
        }

        let is_duplicate = |index: usize| new_isr[..index].iter().any(|other| other.id == new_isr[index].id);
        let is_valid =
            (0..new_isr.len()).all(|index| !is_duplicate(index) && partition.replicas.contains(&new_isr[index].id));
        if !is_valid || !new_isr.iter().any(|member| member.id == partition.leader) {
            return Err(ErrorCode::INVALID_REQUEST);
        }

        // After an unclean election, the leader is alone in the ISR until it has recovered. Only an election can put a
        // partition into that state (KIP-704).
        let recovery =
            LeaderRecoveryState::from_value(requested.leader_recovery_state).ok_or(ErrorCode::INVALID_REQUEST)?;
        let is_recovering = recovery == LeaderRecoveryState::Recovering;
        if is_recovering && (new_isr.len() > 1 || partition.leader_recovery_state == LeaderRecoveryState::Recovered) {
            return Err(ErrorCode::INVALID_REQUEST);
        }

        // A broker that restarted after its last fetch may have lost the records that it reported then (KIP-903).
        if new_isr.iter().all(|member| self.is_eligible_for_isr(member.id, member.broker_epoch)) {
            return Ok(recovery);
        }
        Err(ErrorCode::INELIGIBLE_REPLICA)
    }

    /// Returns `true` if the broker is eligible for the ISR at this broker epoch. An epoch of -1 matches any.
    fn is_eligible_for_isr(&self, id: i32, epoch: i64) -> bool {
        let broker = self.brokers.registration(id);
        broker.is_some_and(|broker| broker.is_active() && (epoch == -1 || epoch == broker.epoch))
    }
}

/// Returns the proposed ISR. Version 2 has no broker epochs, so they're -1.
fn new_isr(requested: &PartitionData) -> Vec<IsrMember> {
    let without_epochs = requested.new_isr.iter().map(|id| IsrMember { id: id.0, broker_epoch: -1 });
    let with_epochs = |state: &BrokerState| IsrMember { id: state.broker_id.0, broker_epoch: state.broker_epoch };
    without_epochs.chain(requested.new_isr_with_epochs.iter().map(with_epochs)).collect()
}

fn error_response(requested: &PartitionData, error: ErrorCode) -> PartitionResponse {
    PartitionResponse::default().with_partition_index(requested.partition_index).with_error_code(error.0)
}

fn success_response(requested: &PartitionData, partition: &PartitionRegistration) -> PartitionResponse {
    PartitionResponse::default()
        .with_partition_index(requested.partition_index)
        .with_leader_id(BrokerId(partition.leader))
        .with_leader_epoch(partition.leader_epoch)
        .with_isr(partition.isr.iter().copied().map(BrokerId).collect())
        .with_leader_recovery_state(partition.leader_recovery_state.value())
        .with_partition_epoch(partition.partition_epoch)
}

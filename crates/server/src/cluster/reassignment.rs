//! Handles AlterPartitionReassignments and ListPartitionReassignments (KIP-455).
//!
//! A reassignment is stored as three lists in the partition: all replicas (the targets first, then the ones that are
//! leaving), the replicas being added, and the replicas being removed. It completes when AlterPartition puts all of the
//! targets in the ISR. Canceling it removes the replicas that were being added.

use super::create_topics::{broker_ids, invalid_assignment};
use super::result::ApiError;
use super::{Controller, Election, Outcome, PartitionRegistration, TopicInfo};
use crate::base::SortedSet;
use crate::wire::messages::alter_partition_reassignments_request::ReassignablePartition;
use crate::wire::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use crate::wire::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use crate::wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, BrokerId,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, TopicName,
};
use crate::wire::{ErrorCode, VersionedRecord, str_bytes};

impl Controller {
    /// Handles AlterPartitionReassignments.
    pub fn alter_partition_reassignments(
        &self,
        request: &AlterPartitionReassignmentsRequest,
    ) -> Outcome<AlterPartitionReassignmentsResponse> {
        let mut records = Vec::new();
        let may_change_factor = request.allow_replication_factor_change;
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|requested| {
                let response = ReassignablePartitionResponse::default().with_partition_index(requested.partition_index);
                match self.reassign(&topic.name, requested, may_change_factor) {
                    Ok(record) => {
                        records.extend(record);
                        response.with_error_message(None)
                    }
                    Err(rejection) => {
                        response.with_error_code(rejection.error.0).with_error_message(rejection.wire_message())
                    }
                }
            });
            ReassignableTopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions.collect())
        });
        let response = AlterPartitionReassignmentsResponse::default()
            .with_allow_replication_factor_change(may_change_factor)
            .with_error_message(None)
            .with_responses(topics.collect());
        Outcome { records, response }
    }

    fn reassign(
        &self,
        name: &str,
        requested: &ReassignablePartition,
        may_change_factor: bool,
    ) -> Result<Option<VersionedRecord>, ApiError> {
        let unknown = |message: String| ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, message);
        let topic =
            self.topics.by_name(name).ok_or_else(|| unknown(format!("Unable to find a topic named {name}.")))?;
        let index = requested.partition_index;
        let partition = topic.partitions.get(&index);
        let partition = partition.ok_or_else(|| unknown(format!("Unable to find partition {name}:{index}.")))?;
        match &requested.replicas {
            Some(replicas) => {
                self.start_reassignment(topic, index, partition, &broker_ids(replicas), may_change_factor)
            }
            None => self.cancel_reassignment(topic, index, partition),
        }
    }

    /// Starts a partition reassignment. The old replicas stay until the new ones have joined the ISR.
    fn start_reassignment(
        &self,
        topic: &TopicInfo,
        index: i32,
        partition: &PartitionRegistration,
        target: &[i32],
        may_change_factor: bool,
    ) -> Result<Option<VersionedRecord>, ApiError> {
        self.check_assignment(target, None)?;
        let factor = replication_factor(partition);
        if !may_change_factor && factor != target.len() {
            let message = format!("The replication factor is changed from {factor} to {}", target.len());
            return Err(ApiError::new(ErrorCode::INVALID_REPLICATION_FACTOR, message));
        }
        let (current, wanted): (SortedSet<i32>, SortedSet<i32>) =
            (partition.replicas.iter().copied().collect(), target.iter().copied().collect());
        let removing: Vec<i32> = current.difference(&wanted).copied().collect();
        let adding: Vec<i32> = wanted.difference(&current).copied().collect();
        let mut builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        builder.target_replicas = target.iter().chain(&removing).copied().collect();
        if !removing.is_empty() {
            builder.target_removing = removing;
        }
        if !adding.is_empty() {
            builder.target_adding = adding;
        }
        Ok(builder.build(topic.id, index, |id| self.brokers.default_directory(id)))
    }

    /// Cancels a partition reassignment by dropping the replicas that were being added.
    fn cancel_reassignment(
        &self,
        topic: &TopicInfo,
        index: i32,
        partition: &PartitionRegistration,
    ) -> Result<Option<VersionedRecord>, ApiError> {
        if !partition.is_reassigning() {
            return Err(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS.into());
        }
        let is_kept = |replica: &i32| !partition.adding_replicas.contains(replica);
        let mut isr: Vec<i32> = partition.isr.iter().copied().filter(is_kept).collect();
        let replicas: Vec<i32> = partition.replicas.iter().copied().filter(is_kept).collect();
        let may_be_unclean = self.unclean_election_enabled(&topic.name);
        if isr.is_empty() {
            // Every ISR member was being added, so reverting means trusting an out-of-sync replica.
            let Some(&first) = replicas.first() else {
                let message = "Invalid replica assignment: addingReplicas contains all replicas.";
                return Err(invalid_assignment(message.into()));
            };
            if !may_be_unclean {
                return Err(invalid_assignment(format!(
                    "Unable to revert partition assignment for {}:{index} because it would require an unclean leader \
                     election.",
                    topic.name
                )));
            }
            isr.push(first);
        }
        let mut builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        if may_be_unclean {
            builder.election = Election::Unclean;
        }
        builder.target_isr = isr;
        builder.target_replicas = replicas;
        builder.target_removing = Vec::new();
        builder.target_adding = Vec::new();
        Ok(builder.build(topic.id, index, |id| self.brokers.default_directory(id)))
    }

    /// Handles ListPartitionReassignments.
    pub fn list_partition_reassignments(
        &self,
        request: &ListPartitionReassignmentsRequest,
    ) -> ListPartitionReassignmentsResponse {
        let is_requested = |topic: &TopicInfo, index: i32| match &request.topics {
            None => true,
            Some(topics) => topics.iter().any(|t| **t.name == *topic.name && t.partition_indexes.contains(&index)),
        };
        let topics = self.topics.iter_by_name().filter_map(|topic| {
            let ongoing =
                topic.partitions.iter().filter(|(index, p)| p.is_reassigning() && is_requested(topic, **index));
            let partitions: Vec<_> =
                ongoing.map(|(index, partition)| describe_reassignment(*index, partition)).collect();
            let name = TopicName(str_bytes(&topic.name));
            let found = OngoingTopicReassignment::default().with_name(name).with_partitions(partitions);
            (!found.partitions.is_empty()).then_some(found)
        });
        ListPartitionReassignmentsResponse::default().with_error_message(None).with_topics(topics.collect())
    }
}

/// Returns the replication factor that the partition will have once any ongoing reassignment completes.
fn replication_factor(partition: &PartitionRegistration) -> usize {
    let all: SortedSet<i32> = partition.replicas.iter().chain(&partition.adding_replicas).copied().collect();
    all.iter().filter(|replica| !partition.removing_replicas.contains(replica)).count()
}

fn describe_reassignment(index: i32, partition: &PartitionRegistration) -> OngoingPartitionReassignment {
    let ids = |list: &[i32]| list.iter().copied().map(BrokerId).collect();
    OngoingPartitionReassignment::default()
        .with_partition_index(index)
        .with_replicas(ids(&partition.replicas))
        .with_adding_replicas(ids(&partition.adding_replicas))
        .with_removing_replicas(ids(&partition.removing_replicas))
}

//! Tracks brokers' log directories (KIP-858).
//!
//! A broker reports which directory holds each replica and which directories have failed. A replica in a failed
//! directory is treated like one on a dead broker.

use super::fencing::{BrokerTransition, NO_TRANSITION};
use super::result::ApiError;
use super::{BrokerRegistration, Controller, Outcome, PartitionRegistration, TopicInfo, uuid_text};
use crate::wire::messages::assign_replicas_to_dirs_request::TopicData;
use crate::wire::messages::assign_replicas_to_dirs_response::{
    DirectoryData as DirectoryResponse, PartitionData as PartitionResponse, TopicData as TopicResponse,
};
use crate::wire::messages::{AssignReplicasToDirsRequest, AssignReplicasToDirsResponse};
use crate::wire::metadata_records::BrokerRegistrationChangeRecord;
use crate::wire::{ErrorCode, VersionedRecord};
use uuid::Uuid;

/// Returns `true` if the ID is in the range that Kafka reserves for special directory IDs.
fn is_reserved(directory: &Uuid) -> bool {
    let (high, low) = directory.as_u64_pair();
    high == 0 && (low as i64) < 100
}

impl Controller {
    /// Handles AssignReplicasToDirs.
    ///
    /// # Errors
    /// Returns STALE_BROKER_EPOCH if the broker's epoch isn't current, or UNSUPPORTED_VERSION if `metadata.version` is
    /// below 3.7-IV2.
    pub fn assign_replicas_to_dirs(
        &self,
        request: &AssignReplicasToDirsRequest,
    ) -> Result<Outcome<AssignReplicasToDirsResponse>, ApiError> {
        if !self.features.metadata_version().has_directories() {
            let message = "Directory assignment is not supported yet.";
            return Err(ApiError::new(ErrorCode::UNSUPPORTED_VERSION, message));
        }
        let id = request.broker_id.0;
        let broker = self.brokers.check_epoch(id, request.broker_epoch)?;
        let (mut records, mut lost) = (Vec::new(), Vec::new());
        let directories = request.directories.iter().map(|directory| {
            let is_lost = !broker.has_online_directory(directory.id);
            let mut assign = |topic: &TopicData| {
                let partitions = topic.partitions.iter().map(|partition| {
                    let index = partition.partition_index;
                    let response = PartitionResponse::default().with_partition_index(index);
                    match self.assign_directory(topic.topic_id, index, (id, directory.id), &mut records) {
                        Ok(found) if is_lost => lost.push(found),
                        Ok(_) => {}
                        Err(error) => return response.with_error_code(error.0),
                    }
                    response
                });
                TopicResponse::default().with_topic_id(topic.topic_id).with_partitions(partitions.collect())
            };
            DirectoryResponse::default()
                .with_id(directory.id)
                .with_topics(directory.topics.iter().map(&mut assign).collect())
        });
        let response = AssignReplicasToDirsResponse::default().with_directories(directories.collect());
        for (position, &(topic, index, partition)) in lost.iter().enumerate() {
            if !lost[..position].iter().any(|(other, i, _)| (other.id, *i) == (topic.id, index)) {
                records.extend(self.leader_and_isr_update(
                    BrokerTransition { remove: id, ..NO_TRANSITION },
                    topic,
                    index,
                    partition,
                ));
            }
        }
        Ok(Outcome { records, response })
    }

    /// Assigns a replica to a directory and returns the partition's state before the change. As in Kafka 4.1, the
    /// change clears the eligible leader replicas.
    fn assign_directory(
        &self,
        topic: Uuid,
        index: i32,
        assigned: (i32, Uuid),
        records: &mut Vec<VersionedRecord>,
    ) -> Result<(&TopicInfo, i32, &PartitionRegistration), ErrorCode> {
        let topic = self.topics.by_id(topic).ok_or(ErrorCode::UNKNOWN_TOPIC_ID)?;
        let partition = topic.partitions.get(&index).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
        if !partition.replicas.contains(&assigned.0) {
            return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
        }
        let mut builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        builder.elr_enabled = false;
        builder.assigned_directory = Some(assigned);
        records.extend(builder.build(topic.id, index, |id| self.brokers.default_directory(id)));
        Ok((topic, index, partition))
    }

    /// Validates the directories in a broker's registration. Each must belong to only one broker.
    pub(super) fn check_directories(&self, id: i32, directories: &[Uuid]) -> Result<(), ApiError> {
        let reject = |message: String| Err(ApiError::new(ErrorCode::INVALID_REGISTRATION, message));
        if directories.is_empty() {
            return reject("No directories specified in request".into());
        }
        if directories.iter().any(is_reserved) {
            return reject("Reserved directory ID in request".into());
        }
        if (1..directories.len()).any(|index| directories[..index].contains(&directories[index])) {
            return reject("Duplicate directory ID in request".into());
        }
        for directory in directories {
            let owner = self.brokers.iter().find(|broker| broker.id != id && broker.directories.contains(directory));
            if let Some(BrokerRegistration { id, .. }) = owner {
                let directory = uuid_text(*directory);
                return reject(format!("Broker {id} is already registered with directory {directory}"));
            }
        }
        Ok(())
    }

    /// Handles the failed directories reported in a heartbeat.
    pub(super) fn handle_directories_offline(&self, id: i32, offline: &[Uuid], records: &mut Vec<VersionedRecord>) {
        let broker = self.brokers.registration(id).expect("the broker is registered");
        let is_offline = |directory: &Uuid| offline.contains(directory);
        for failed in broker.directories.iter().filter(|directory| is_offline(directory)) {
            let is_affected = |partition: &PartitionRegistration| partition.directories.contains(failed);
            self.generate_leader_and_isr_updates(
                BrokerTransition { remove: id, ..NO_TRANSITION },
                is_affected,
                records,
            );
        }
        if !broker.directories.iter().any(is_offline) {
            return;
        }
        let record = BrokerRegistrationChangeRecord {
            broker_id: id,
            broker_epoch: broker.epoch,
            log_dirs: broker.directories.iter().copied().filter(|directory| !is_offline(directory)).collect(),
            ..Default::default()
        };
        records.push(VersionedRecord::new(record, 2));
    }
}

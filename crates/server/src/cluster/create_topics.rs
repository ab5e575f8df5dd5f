//! Handles CreateTopics.
//!
//! The order of the checks matters, because it decides which error a topic with several problems gets: request-level
//! rules, the name, whether the topic exists, config names and values, and finally counts and placement. Topics are
//! independent, so rejecting one doesn't affect the others.

use super::names::{check_new_topic_name, duplicates};
use super::result::{ApiError, v0};
use super::{Controller, ControllerRandom, MutationQuota, Outcome, PartitionRegistration, place_replicas};
use crate::base::{Sort, SortedMap};
use crate::wire::messages::create_topics_request::{CreatableReplicaAssignment, CreatableTopic};
use crate::wire::messages::create_topics_response::{CreatableTopicConfigs, CreatableTopicResult};
use crate::wire::messages::{BrokerId, CreateTopicsRequest, CreateTopicsResponse};
use crate::wire::metadata_records::TopicRecord;
use crate::wire::{ErrorCode, VersionedRecord, str_bytes};
use std::sync::Arc;

/// The maximum total number of partitions in one request (`ReplicationControlManager.MAX_PARTITIONS_PER_BATCH`).
const MAX_PARTITIONS_PER_BATCH: i64 = 10_000;

/// The metadata log's topic name, which clients can't create.
const CLUSTER_METADATA_TOPIC: &str = "__cluster_metadata";

impl Controller {
    /// Handles CreateTopics.
    pub fn create_topics(
        &self,
        request: &CreateTopicsRequest,
        quota: &mut MutationQuota,
        random: &mut impl ControllerRandom,
    ) -> Outcome<CreateTopicsResponse> {
        let mut records = Vec::new();
        let mut results = Vec::new();
        let duplicate_names = duplicates(request.topics.iter().map(|topic| &**topic.name).collect());
        let is_duplicate = |topic: &CreatableTopic| duplicate_names.contains::<str>(&topic.name);
        let is_internal = |topic: &CreatableTopic| &**topic.name == CLUSTER_METADATA_TOPIC;
        let accepted = || request.topics.iter().filter(|topic| !is_duplicate(topic) && !is_internal(topic));
        let has_too_many_partitions =
            accepted().map(|topic| self.requested_partition_count(topic)).sum::<i64>() > MAX_PARTITIONS_PER_BATCH;
        for topic in accepted() {
            let created = if let Err(expired) = self.check_deadline(request.timeout_ms) {
                Err(expired)
            } else if has_too_many_partitions {
                let message = "Excessively large number of partitions per request.";
                Err(ApiError::new(ErrorCode::POLICY_VIOLATION, message))
            } else {
                self.create_topic(topic, quota, random)
            };
            results.push(match created {
                Ok((mut topic_records, result)) => {
                    records.append(&mut topic_records);
                    result
                }
                Err(rejection) => error_result(topic, rejection),
            });
        }
        // Each duplicate name gets a single result.
        let mut unreported = duplicate_names.clone();
        for topic in request.topics.iter().filter(|topic| unreported.remove::<str>(&topic.name)) {
            results.push(error_result(topic, ApiError::new(ErrorCode::INVALID_REQUEST, "Duplicate topic name.")));
        }
        for topic in request.topics.iter().filter(|topic| is_internal(topic) && !is_duplicate(topic)) {
            let message = format!("Creation of internal topic {CLUSTER_METADATA_TOPIC} is prohibited.");
            results.push(error_result(topic, ApiError::new(ErrorCode::INVALID_REQUEST, message)));
        }
        let response = CreateTopicsResponse::default().with_topics(results);
        if request.validate_only { Outcome::unchanged(response) } else { Outcome { records, response } }
    }

    fn requested_partition_count(&self, topic: &CreatableTopic) -> i64 {
        match topic.assignments.len() {
            0 if topic.num_partitions == -1 => i64::from(self.settings.num_partitions),
            0 => i64::from(topic.num_partitions),
            assigned => assigned as i64,
        }
    }

    fn create_topic(
        &self,
        topic: &CreatableTopic,
        quota: &mut MutationQuota,
        random: &mut impl ControllerRandom,
    ) -> Result<(Vec<VersionedRecord>, CreatableTopicResult), ApiError> {
        check_new_topic_name(&topic.name, &self.topics)?;
        let configs = topic.configs.iter().map(|config| (&*config.name, config.value.as_deref()));
        let configs: SortedMap<&str, Option<&str>> = configs.collect();
        let config_records = self.new_topic_config_records(&topic.name, &configs)?;
        let partitions =
            if topic.assignments.is_empty() { self.place_topic(topic, random)? } else { self.assign_topic(topic)? };
        quota.charge(partitions.len())?;
        let id = random.topic_id();
        let mut records = vec![v0(TopicRecord { name: topic.name.0.clone(), topic_id: id })];
        records.extend(config_records);
        let version = self.features.metadata_version();
        let to_record =
            |(index, partition): (usize, &PartitionRegistration)| partition.to_record(id, index as i32, version);
        records.extend(partitions.iter().enumerate().map(to_record));
        let result = CreatableTopicResult::default()
            .with_name(topic.name.clone())
            .with_topic_id(id)
            .with_error_message(None)
            .with_num_partitions(partitions.len() as i32)
            .with_replication_factor(partitions[0].replicas.len() as i16)
            .with_configs(Some(self.configs_of_new_topic(&configs)));
        Ok((records, result))
    }

    /// Returns all of the new topic's effective configs.
    fn configs_of_new_topic(&self, configs: &SortedMap<&str, Option<&str>>) -> Vec<CreatableTopicConfigs> {
        let overrides =
            configs.iter().filter_map(|(name, value)| Some((Arc::from(*name), Arc::from((*value)?)))).collect();
        let effective = self.effective_topic_configs(&overrides).into_iter();
        let entry = |config: super::EffectiveConfig| {
            CreatableTopicConfigs::default()
                .with_name(str_bytes(config.name))
                .with_value(config.value.as_deref().map(str_bytes))
                .with_config_source(config.source as i8)
        };
        effective.map(entry).collect()
    }

    /// Places the partitions of a topic that specifies a partition count and replication factor.
    fn place_topic(
        &self,
        topic: &CreatableTopic,
        random: &mut impl ControllerRandom,
    ) -> Result<Vec<PartitionRegistration>, ApiError> {
        if topic.replication_factor < -1 || topic.replication_factor == 0 {
            let message = "Replication factor must be larger than 0, or -1 to use the default value.";
            return Err(ApiError::new(ErrorCode::INVALID_REPLICATION_FACTOR, message));
        }
        if topic.num_partitions < -1 || topic.num_partitions == 0 {
            let message = "Number of partitions was set to an invalid non-positive value.";
            return Err(ApiError::new(ErrorCode::INVALID_PARTITIONS, message));
        }
        let or_default = |requested: i32, default: i32| if requested == -1 { default } else { requested };
        let partitions = or_default(topic.num_partitions, self.settings.num_partitions) as usize;
        let replication_factor =
            or_default(i32::from(topic.replication_factor), i32::from(self.settings.default_replication_factor)) as i16;
        let placed = place_replicas(self.brokers.usable(), partitions, replication_factor, random);
        let placed = placed.map_err(|reason| cannot_replicate_error(replication_factor, &reason))?;
        placed
            .into_iter()
            .map(|replicas| self.new_partition(replicas).ok_or_else(|| no_active_brokers_error(replication_factor)))
            .collect()
    }

    /// Builds the partitions of a topic that has a manual replica assignment.
    fn assign_topic(&self, topic: &CreatableTopic) -> Result<Vec<PartitionRegistration>, ApiError> {
        let conflict = |field: &str| {
            let message = format!("A manual partition assignment was specified, but {field} was not set to -1.");
            Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
        };
        if topic.replication_factor != -1 {
            return conflict("replication factor");
        }
        if topic.num_partitions != -1 {
            return conflict("numPartitions");
        }
        let mut partitions = SortedMap::new();
        let mut replication_factor = None;
        for CreatableReplicaAssignment { partition_index, broker_ids, .. } in &topic.assignments {
            let replicas: Vec<i32> = broker_ids.iter().map(|id| id.0).collect();
            if partitions.contains_key(partition_index) {
                let message = format!("Found multiple manual partition assignments for partition {partition_index}");
                return Err(invalid_assignment(message));
            }
            self.check_assignment(&replicas, replication_factor)?;
            replication_factor = Some(replicas.len());
            let partition = self.new_partition(replicas).ok_or_else(|| all_fenced_error(*partition_index))?;
            partitions.insert(*partition_index, partition);
        }
        if !partitions.keys().copied().eq(0..partitions.len() as i32) {
            return Err(invalid_assignment("partitions should be a consecutive 0-based integer sequence".into()));
        }
        Ok(partitions.into_values().collect())
    }

    /// Creates a partition with these replicas, or returns `None` if none of their brokers is active.
    pub(super) fn new_partition(&self, replicas: Vec<i32>) -> Option<PartitionRegistration> {
        let isr: Vec<i32> = replicas.iter().copied().filter(|id| self.brokers.is_active(*id)).collect();
        let directories = replicas.iter().map(|id| self.brokers.default_directory(*id)).collect();
        (!isr.is_empty()).then(|| PartitionRegistration::new(replicas, directories, isr))
    }

    /// Validates a manual replica assignment.
    pub(super) fn check_assignment(&self, replicas: &[i32], replication_factor: Option<usize>) -> Result<(), ApiError> {
        let reject =
            |problem: String| Err(invalid_assignment(format!("The manual partition assignment includes {problem}")));
        if replicas.is_empty() {
            return reject("an empty replica list.".into());
        }
        let mut sorted = replicas.to_vec();
        sorted.order();
        for (index, id) in sorted.iter().enumerate() {
            if self.brokers.registration(*id).is_none() {
                return reject(format!("broker {id}, but no such broker is registered."));
            }
            if index > 0 && sorted[index - 1] == *id {
                return reject(format!("the broker {id} more than once."));
            }
        }
        match replication_factor {
            Some(replication_factor) if replication_factor != replicas.len() => reject(format!(
                "a partition with {} replica(s), but this is not consistent with previous partitions, which have \
                 {replication_factor} replica(s).",
                replicas.len()
            )),
            _ => Ok(()),
        }
    }
}

fn error_result(topic: &CreatableTopic, rejection: ApiError) -> CreatableTopicResult {
    CreatableTopicResult::default()
        .with_name(topic.name.clone())
        .with_error_code(rejection.error.0)
        .with_error_message(rejection.wire_message())
        .with_configs(Some(Vec::new()))
}

pub(super) fn invalid_assignment(message: String) -> ApiError {
    ApiError::new(ErrorCode::INVALID_REPLICA_ASSIGNMENT, message)
}

pub(super) fn all_fenced_error(partition: i32) -> ApiError {
    invalid_assignment(format!(
        "All brokers specified in the manual partition assignment for partition {partition} are fenced or in \
         controlled shutdown."
    ))
}

pub(super) fn no_active_brokers_error(replication_factor: i16) -> ApiError {
    cannot_replicate_error(replication_factor, "All brokers are currently fenced or in controlled shutdown.")
}

fn cannot_replicate_error(replication_factor: i16, reason: &str) -> ApiError {
    let message = format!("Unable to replicate the partition {replication_factor} time(s): {reason}");
    ApiError::new(ErrorCode::INVALID_REPLICATION_FACTOR, message)
}

pub(super) fn broker_ids(list: &[BrokerId]) -> Vec<i32> {
    list.iter().map(|id| id.0).collect()
}

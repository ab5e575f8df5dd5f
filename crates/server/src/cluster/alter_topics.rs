//! Handles CreatePartitions and DeleteTopics.

use super::create_topics::{all_fenced_error, broker_ids, invalid_assignment, no_active_brokers_error};
use super::names::duplicates;
use super::result::{ApiError, v0};
use super::{Controller, ControllerRandom, MutationQuota, Outcome, TopicInfo, place_replicas};
use crate::wire::messages::create_partitions_request::CreatePartitionsTopic;
use crate::wire::messages::create_partitions_response::CreatePartitionsTopicResult;
use crate::wire::messages::delete_topics_request::DeleteTopicState;
use crate::wire::messages::delete_topics_response::DeletableTopicResult;
use crate::wire::messages::{
    CreatePartitionsRequest, CreatePartitionsResponse, DeleteTopicsRequest, DeleteTopicsResponse, TopicName,
};
use crate::wire::metadata_records::RemoveTopicRecord;
use crate::wire::{ErrorCode, VersionedRecord};
use uuid::Uuid;

/// The maximum number of records that one request can generate (`QuorumController.MAX_RECORDS_PER_USER_OP`).
const MAX_RECORDS_PER_USER_OP: usize = 10_000;

impl Controller {
    /// Handles CreatePartitions.
    pub fn create_partitions(
        &self,
        request: &CreatePartitionsRequest,
        quota: &mut MutationQuota,
        random: &mut impl ControllerRandom,
    ) -> Outcome<CreatePartitionsResponse> {
        let mut records = Vec::new();
        let mut results = Vec::new();
        let duplicate_names = duplicates(request.topics.iter().map(|topic| &**topic.name).collect());
        let is_duplicate = |topic: &CreatePartitionsTopic| duplicate_names.contains::<str>(&topic.name);
        let error_result = |topic: &CreatePartitionsTopic, rejection: ApiError| {
            let result = CreatePartitionsTopicResult::default().with_name(topic.name.clone());
            result.with_error_code(rejection.error.0).with_error_message(rejection.wire_message())
        };
        // Each duplicate name gets a single result, listed before the others.
        let mut unreported = duplicate_names.clone();
        for topic in request.topics.iter().filter(|topic| unreported.remove::<str>(&topic.name)) {
            results.push(error_result(topic, ApiError::new(ErrorCode::INVALID_REQUEST, "Duplicate topic name.")));
        }
        for topic in request.topics.iter().filter(|topic| !is_duplicate(topic)) {
            let deadline_check = self.check_deadline(request.timeout_ms);
            results.push(
                match deadline_check.and_then(|()| self.add_partitions(topic, records.len(), quota, random)) {
                    Ok(mut added) => {
                        records.append(&mut added);
                        CreatePartitionsTopicResult::default().with_name(topic.name.clone()).with_error_message(None)
                    }
                    Err(rejection) => error_result(topic, rejection),
                },
            );
        }
        let response = CreatePartitionsResponse::default().with_results(results);
        if request.validate_only { Outcome::unchanged(response) } else { Outcome { records, response } }
    }

    fn add_partitions(
        &self,
        topic: &CreatePartitionsTopic,
        records_before: usize,
        quota: &mut MutationQuota,
        random: &mut impl ControllerRandom,
    ) -> Result<Vec<VersionedRecord>, ApiError> {
        let info = self.topics.by_name(&topic.name).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
        let current_count = info.partitions.len() as i32;
        if topic.count <= current_count {
            let message = if topic.count == current_count {
                format!("Topic already has {current_count} partition(s).")
            } else {
                let name = &*topic.name;
                format!(
                    "The topic {} currently has {current_count} partition(s); {} would not be an increase.",
                    &**name, topic.count
                )
            };
            return Err(ApiError::new(ErrorCode::INVALID_PARTITIONS, message));
        }
        // Kafka overflows its bounded record list here and reports that as an unexpected error.
        if (topic.count - current_count) as usize + records_before > MAX_RECORDS_PER_USER_OP {
            return Err(ErrorCode::UNKNOWN_SERVER_ERROR.into());
        }
        let placed = self.place_new_partitions(topic, info, current_count, random)?;
        quota.charge(placed.len())?;
        let version = self.features.metadata_version();
        let record =
            |(index, partition): (i32, super::PartitionRegistration)| partition.to_record(info.id, index, version);
        Ok((current_count..).zip(placed).map(record).collect())
    }

    fn place_new_partitions(
        &self,
        topic: &CreatePartitionsTopic,
        info: &TopicInfo,
        current_count: i32,
        random: &mut impl ControllerRandom,
    ) -> Result<Vec<super::PartitionRegistration>, ApiError> {
        let additional = (topic.count - current_count) as usize;
        let replication_factor =
            info.partitions.values().next().expect("a topic has at least one partition").replicas.len();
        let Some(assignments) = &topic.assignments else {
            let placed = place_replicas(self.brokers.usable(), additional, replication_factor as i16, random);
            let placed = placed.map_err(|reason| ApiError::new(ErrorCode::INVALID_REPLICATION_FACTOR, reason))?;
            let partition = |replicas| {
                self.new_partition(replicas).ok_or_else(|| no_active_brokers_error(replication_factor as i16))
            };
            return placed.into_iter().map(partition).collect();
        };
        if assignments.len() != additional {
            return Err(invalid_assignment(format!(
                "Attempted to add {additional} additional partition(s), but only {} assignment(s) were specified.",
                assignments.len()
            )));
        }
        let assigned = (current_count..).zip(assignments).map(|(index, assignment)| {
            let replicas = broker_ids(&assignment.broker_ids);
            self.check_assignment(&replicas, Some(replication_factor))?;
            self.new_partition(replicas).ok_or_else(|| all_fenced_error(index))
        });
        assigned.collect()
    }

    /// Deletes topics by ID.
    pub fn delete_topics_by_id(&self, ids: &[Uuid]) -> Outcome<Vec<(Uuid, ErrorCode)>> {
        let mut records = Vec::new();
        let delete = |id: &Uuid| match self.topics.by_id(*id) {
            Some(_) => {
                records.push(v0(RemoveTopicRecord { topic_id: *id }));
                (*id, ErrorCode::NONE)
            }
            None => (*id, ErrorCode::UNKNOWN_TOPIC_ID),
        };
        let response = ids.iter().map(delete).collect();
        Outcome { records, response }
    }

    /// Handles DeleteTopics. Topics are identified by name, or in v6 and later by name or ID.
    ///
    /// # Errors
    /// Returns Kafka's error if the whole request is rejected.
    pub fn delete_topics(
        &self,
        request: &DeleteTopicsRequest,
        quota: &mut MutationQuota,
        version: i16,
    ) -> Result<Outcome<DeleteTopicsResponse>, ApiError> {
        if !self.settings.delete_topic_enable {
            let disabled = if version < 3 { ErrorCode::INVALID_REQUEST } else { ErrorCode::TOPIC_DELETION_DISABLED };
            return Err(disabled.into());
        }
        let by_name = |name: &TopicName| DeleteTopicState::default().with_name(Some(name.clone()));
        let requested: Vec<DeleteTopicState> =
            request.topic_names.iter().map(by_name).chain(request.topics.iter().cloned()).collect();
        let mut records = Vec::new();
        let mut responses: Vec<DeletableTopicResult> = Vec::new();
        for (index, topic) in requested.iter().enumerate() {
            let is_same = |other: &DeleteTopicState| (&other.name, other.topic_id) == (&topic.name, topic.topic_id);
            // A duplicate topic gets a single result and isn't deleted.
            if requested[..index].iter().any(is_same) {
                continue;
            }
            let result = DeletableTopicResult::default().with_name(topic.name.clone()).with_topic_id(topic.topic_id);
            let is_duplicate = requested[index + 1..].iter().any(is_same);
            let checked = check_named_once(topic, is_duplicate).and_then(|()| self.check_deadline(request.timeout_ms));
            let found = checked.and_then(|()| self.find_topic_to_delete(topic, &requested));
            let found = found.and_then(|found| quota.charge(found.partitions.len()).map(|()| found));
            responses.push(match found {
                Ok(found) => {
                    records.push(v0(RemoveTopicRecord { topic_id: found.id }));
                    let name = TopicName(crate::wire::str_bytes(&found.name));
                    result.with_name(Some(name)).with_topic_id(found.id)
                }
                Err(rejection) => {
                    result.with_error_code(rejection.error.0).with_error_message(rejection.wire_message())
                }
            });
        }
        Ok(Outcome { records, response: DeleteTopicsResponse::default().with_responses(responses) })
    }

    fn find_topic_to_delete(
        &self,
        topic: &DeleteTopicState,
        requested: &[DeleteTopicState],
    ) -> Result<&TopicInfo, ApiError> {
        let with_default_message = |error: ErrorCode| ApiError::new(error, error.message());
        let Some(name) = &topic.name else {
            return self.topics.by_id(topic.topic_id).ok_or_else(|| with_default_message(ErrorCode::UNKNOWN_TOPIC_ID));
        };
        let found = self.topics.by_name(name);
        let found = found.ok_or_else(|| with_default_message(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION))?;
        if requested.iter().any(|other| other.name.is_none() && other.topic_id == found.id) {
            let message = "The provided topic name maps to an ID that was already supplied.";
            return Err(ApiError::new(ErrorCode::INVALID_REQUEST, message));
        }
        Ok(found)
    }
}

/// Checks that a topic is identified by either name or ID, and appears only once.
fn check_named_once(topic: &DeleteTopicState, is_duplicate: bool) -> Result<(), ApiError> {
    let message = match (topic.name.is_some(), !topic.topic_id.is_nil()) {
        (false, false) => "Neither topic name nor id were specified.",
        (true, true) => "You may not specify both topic name and topic id.",
        (true, false) if is_duplicate => "Duplicate topic name.",
        (false, true) if is_duplicate => "Duplicate topic id.",
        _ => return Ok(()),
    };
    Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
}

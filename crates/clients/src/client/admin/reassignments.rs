//! Partition reassignment operations (KIP-455): `alterPartitionReassignments` and `listPartitionReassignments`.

use super::{
    Admin, Call, Route, Step, Throwable, body, check_error, check_not_controller_error, exception_for, request_topics,
    to_node_ids, unrepresentable_topic_error,
};
use crate::base::{SortedMap, TopicPartition};
use crate::wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use crate::wire::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use crate::wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, BrokerId,
    ListPartitionReassignmentsRequest,
};
use crate::wire::{ErrorCode, RequestKind};

/// A reassignment in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    /// All replicas, including those being added or removed.
    pub replicas: Vec<i32>,
    pub adding: Vec<i32>,
    pub removing: Vec<i32>,
}

/// The target replicas for each partition. `None` cancels the reassignment in progress.
pub type NewReassignments = SortedMap<TopicPartition, Option<Vec<i32>>>;

impl Admin<'_, '_> {
    /// Lists the reassignments in progress for `partitions`, or for all partitions (`listPartitionReassignments`).
    pub fn list_partition_reassignments(
        &mut self,
        partitions: Option<&[TopicPartition]>,
    ) -> Step<SortedMap<TopicPartition, Reassignment>> {
        let topics = partitions.map(|partitions| {
            let topic = |name, indexes| {
                ListPartitionReassignmentsTopics::default().with_name(name).with_partition_indexes(indexes)
            };
            request_topics(partitions, |tp| tp.partition, topic)
        });
        let request = ListPartitionReassignmentsRequest::default().with_topics(topics);
        let call = Call::new("listPartitionReassignments", Route::Controller, request)
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::ListPartitionReassignments(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| check_not_controller_error([body!(ListPartitionReassignments, response).error_code]));
        let response = self.call(call)?;
        let response = body!(ListPartitionReassignments, &response.body);
        check_error(response.error_code, response.error_message.as_ref())?;
        let mut ongoing = SortedMap::new();
        for topic in &response.topics {
            for partition in &topic.partitions {
                let reassignment = Reassignment {
                    replicas: to_node_ids(&partition.replicas),
                    adding: to_node_ids(&partition.adding_replicas),
                    removing: to_node_ids(&partition.removing_replicas),
                };
                ongoing.insert(TopicPartition::new(&**topic.name, partition.partition_index), reassignment);
            }
        }
        Ok(ongoing)
    }

    /// Starts or cancels reassignments (`alterPartitionReassignments`). Returns the error for each partition that
    /// failed.
    pub fn alter_partition_reassignments(
        &mut self,
        reassignments: &NewReassignments,
        allow_replication_factor_change: bool,
    ) -> Step<SortedMap<TopicPartition, Throwable>> {
        let mut failed: SortedMap<TopicPartition, Throwable> =
            reassignments.keys().filter_map(|tp| Some((tp.clone(), invalid_partition_error(tp)?))).collect();
        let requested: Vec<&TopicPartition> = reassignments.keys().filter(|tp| !failed.contains_key(*tp)).collect();
        let partition = |tp: &TopicPartition| {
            let ids = reassignments[tp].as_ref().map(|replicas| replicas.iter().copied().map(BrokerId).collect());
            ReassignablePartition::default().with_partition_index(tp.partition).with_replicas(ids)
        };
        let topics = request_topics(requested.iter().copied(), partition, |name, partitions| {
            ReassignableTopic::default().with_name(name).with_partitions(partitions)
        });
        if topics.is_empty() {
            return Ok(failed);
        }
        let request = AlterPartitionReassignmentsRequest::default()
            .with_allow_replication_factor_change(allow_replication_factor_change)
            .with_topics(topics);
        let call = Call::new("alterPartitionReassignments", Route::Controller, request)
            .since(if allow_replication_factor_change { 0 } else { 1 })
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::AlterPartitionReassignments(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| check_not_controller_error([body!(AlterPartitionReassignments, response).error_code]));
        match super::caught(self.call(call))? {
            Ok(response) => failed.extend(partition_errors(body!(AlterPartitionReassignments, &response.body))),
            Err(exception) => failed.extend(requested.into_iter().map(|tp| (tp.clone(), exception.clone()))),
        }
        Ok(failed)
    }
}

fn invalid_partition_error(tp: &TopicPartition) -> Option<Throwable> {
    if tp.topic.is_empty() {
        return Some(unrepresentable_topic_error(&tp.topic));
    }
    let message = format!("The given partition index {} is not valid.", tp.partition);
    (tp.partition < 0).then(|| Throwable::of(ErrorCode::INVALID_TOPIC_EXCEPTION, Some(&message)))
}

fn partition_errors(response: &AlterPartitionReassignmentsResponse) -> Vec<(TopicPartition, Throwable)> {
    let top_level_error = exception_for(response.error_code, response.error_message.as_ref());
    let partitions = response.responses.iter().flat_map(|topic| topic.partitions.iter().map(move |p| (&topic.name, p)));
    let errors = partitions.filter_map(|(topic, partition)| {
        let exception = top_level_error
            .clone()
            .or_else(|| exception_for(partition.error_code, partition.error_message.as_ref()))?;
        Some((TopicPartition::new(&***topic, partition.partition_index), exception))
    });
    errors.collect()
}

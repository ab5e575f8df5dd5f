//! Finds the leaders of partitions (`PartitionLeaderStrategy`).

use super::driver::{BrokerResult, Handler, KeyLookupResult, KeyOutcome, LookupStrategy, named_call};
use super::{Call, Route, Throwable, body, topic_name};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::network::NodeId;
use crate::wire::messages::MetadataRequest;
use crate::wire::messages::metadata_request::MetadataRequestTopic;
use crate::wire::{ErrorCode, ResponseKind};

pub(super) struct PartitionLeaders;

impl LookupStrategy<TopicPartition> for PartitionLeaders {
    fn build_lookup_call(&self, operation: &str, keys: &SortedSet<TopicPartition>) -> Call {
        let topics: SortedSet<&str> = keys.iter().map(|tp| &*tp.topic).collect();
        let topic = |name: &str| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
        let request = MetadataRequest::default()
            .with_topics(Some(topics.into_iter().map(topic).collect()))
            .with_allow_auto_topic_creation(false);
        named_call(operation, Route::LeastLoaded, request)
    }

    fn handle_lookup_response(
        &self,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> KeyLookupResult<TopicPartition> {
        let mut lookup = KeyLookupResult { brokers: SortedMap::new(), failed: SortedMap::new() };
        for topic in &body!(Metadata, response).topics {
            let name = topic.name.as_ref().map(|name| name.to_string()).unwrap_or_default();
            let topic_partitions = keys.iter().filter(|tp| *tp.topic == *name);
            let error = ErrorCode(topic.error_code);
            if !error.is_ok() {
                let failed = topic_partitions.filter_map(|tp| Some((tp.clone(), topic_failure(error, tp)?)));
                lookup.failed.extend(failed);
                continue;
            }
            for tp in topic_partitions {
                let Some(partition) =
                    topic.partitions.iter().find(|partition| partition.partition_index == tp.partition)
                else {
                    continue;
                };
                match (ErrorCode(partition.error_code), partition.leader_id.0) {
                    (ErrorCode::NONE, leader @ 0..) => {
                        lookup.brokers.insert(tp.clone(), leader);
                    }
                    (error, _) if is_transient(error) => {}
                    (error, _) => {
                        let message = format!("Unexpected error during metadata lookup for {tp}");
                        lookup.failed.insert(tp.clone(), Throwable::of(error, Some(&message)));
                    }
                }
            }
        }
        lookup
    }
}

/// Collects the outcomes in a leader's response. Unless a partition has moved, any partition that's missing fails.
pub(super) fn leader_result<H: Handler<Key = TopicPartition>>(
    broker: NodeId,
    requested: &SortedSet<TopicPartition>,
    outcomes: Vec<(TopicPartition, KeyOutcome<H::Value>)>,
) -> BrokerResult<H> {
    let mut result = BrokerResult::<H>::empty();
    let mut missing = requested.clone();
    for (tp, outcome) in outcomes {
        missing.remove(&tp);
        result.record(tp, outcome);
    }
    if result.unmapped.is_empty() {
        for tp in missing {
            let message =
                format!("The response from broker {broker} did not contain a result for topic partition {tp}");
            result.done.insert(tp, Err(Throwable::new("org.apache.kafka.common.errors.ApiException", message)));
        }
    }
    result
}

/// Returns whether a partition error is transient, so the lookup should be retried.
fn is_transient(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NONE
            | ErrorCode::NOT_LEADER_OR_FOLLOWER
            | ErrorCode::REPLICA_NOT_AVAILABLE
            | ErrorCode::LEADER_NOT_AVAILABLE
            | ErrorCode::BROKER_NOT_AVAILABLE
            | ErrorCode::KAFKA_STORAGE_ERROR
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
    )
}

/// Converts a topic error to an exception for one of its partitions, or `None` if the error is transient.
fn topic_failure(error: ErrorCode, tp: &TopicPartition) -> Option<Throwable> {
    let (prefix, topic) = (format!("Failed to fetch metadata for partition {tp}"), &tp.topic);
    let message = match error {
        ErrorCode::LEADER_NOT_AVAILABLE | ErrorCode::BROKER_NOT_AVAILABLE => return None,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            format!("{prefix} because metadata for topic `{topic}` could not be found")
        }
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => format!("{prefix} due to topic authorization failure"),
        ErrorCode::INVALID_TOPIC_EXCEPTION => format!("{prefix} due to invalid topic `{topic}`"),
        _ => format!("{prefix} due to unexpected error for topic `{topic}`"),
    };
    Some(Throwable::of(error, Some(&message)))
}

//! The `listOffsets` operation, which is sent to partition leaders.

use super::driver::{BrokerResult, Handler, KeyLookupResult, Results, named_call};
use super::{Admin, Call, Route, Step, Throwable, body, topic_name};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::network::NodeId;
use crate::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use crate::wire::messages::metadata_request::MetadataRequestTopic;
use crate::wire::messages::{ListOffsetsRequest, MetadataRequest};
use crate::wire::{BrokerId, ErrorCode, ErrorHandling, ResponseKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedOffset {
    /// -1 if no offset matches the query.
    pub offset: i64,
    /// The record's timestamp for a lookup by time, and otherwise -1.
    pub timestamp: i64,
    /// The epoch of the leader that wrote the record, if known.
    pub leader_epoch: Option<i32>,
}

/// Special ListOffsets timestamps (`ListOffsetsRequest`).
const MAX_TIMESTAMP: i64 = -3;
const EARLIEST_LOCAL_TIMESTAMP: i64 = -4;
const LATEST_TIERED_TIMESTAMP: i64 = -5;

impl Admin<'_, '_> {
    /// Looks up an offset by timestamp and returns a result per partition (`listOffsets`).
    ///
    /// A timestamp in milliseconds since the Unix epoch finds the first record at or after that time. The special
    /// values are:
    ///
    /// - -1: the latest offset
    /// - -2: the earliest offset
    /// - -3: the offset with the largest timestamp
    /// - -4: the earliest local offset
    /// - -5: the latest offset in tiered storage
    pub fn list_offsets(
        &mut self,
        partitions: &SortedMap<TopicPartition, i64>,
        timeout: Option<SimDuration>,
    ) -> Step<SortedMap<TopicPartition, Result<ListedOffset, Throwable>>> {
        let timeout_ms = timeout.unwrap_or(self.client.config.default_api_timeout()).as_millis() as i32;
        let mut handler = ListOffsets { timestamps: partitions, timeout_ms, leaders: self.leaders.clone() };
        let known = self.leaders.clone();
        let results = self.drive(&mut handler, partitions.keys().cloned().collect(), &known, timeout)?;
        // Cache the leaders for this client's later operations.
        self.leaders = handler.leaders;
        for (tp, result) in &results {
            if result.is_err() {
                self.leaders.remove(tp);
            }
        }
        Ok(results)
    }
}

struct ListOffsets<'a> {
    timestamps: &'a SortedMap<TopicPartition, i64>,
    timeout_ms: i32,
    leaders: SortedMap<TopicPartition, NodeId>,
}

impl Handler for ListOffsets<'_> {
    type Key = TopicPartition;
    type Value = ListedOffset;

    const NAME: &'static str = "listOffsets";

    fn build_lookup_call(&self, keys: &SortedSet<TopicPartition>) -> Call {
        build_leader_lookup_call(Self::NAME, keys)
    }

    fn handle_lookup_response(
        &mut self,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> KeyLookupResult<TopicPartition> {
        let lookup = handle_leader_lookup_response(keys, response);
        self.leaders.extend(lookup.brokers.iter().map(|(tp, leader)| (tp.clone(), *leader)));
        lookup
    }

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let mut topics: Vec<ListOffsetsTopic> = Vec::new();
        for tp in keys {
            let partition = ListOffsetsPartition::default()
                .with_partition_index(tp.partition)
                .with_current_leader_epoch(-1)
                .with_timestamp(self.timestamps[tp]);
            match topics.last_mut().filter(|topic| **topic.name == *tp.topic) {
                Some(topic) => topic.partitions.push(partition),
                None => topics.push(
                    ListOffsetsTopic::default().with_name(topic_name(&tp.topic)).with_partitions(vec![partition]),
                ),
            }
        }
        let request = ListOffsetsRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_topics(topics)
            .with_timeout_ms(self.timeout_ms);
        // Special timestamps need newer versions (`ListOffsetsRequest.Builder.forConsumer`).
        let min_version_for = |timestamp: i64| match timestamp {
            LATEST_TIERED_TIMESTAMP => 9,
            EARLIEST_LOCAL_TIMESTAMP => 8,
            MAX_TIMESTAMP => 7,
            _ => 1,
        };
        let min_version = keys.iter().map(|tp| min_version_for(self.timestamps[tp])).max().unwrap_or(1);
        (named_call(Self::NAME, Route::Broker(broker), request).since(min_version), keys.clone())
    }

    fn handle_response(
        &mut self,
        broker: NodeId,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut done: Results<Self> = SortedMap::new();
        let (mut unmapped, mut retriable) = (SortedSet::new(), SortedSet::new());
        for topic in &body!(ListOffsets, response).topics {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, partition.partition_index);
                match ErrorCode(partition.error_code) {
                    ErrorCode::NONE => {
                        let leader_epoch = Some(partition.leader_epoch).filter(|epoch| *epoch >= 0);
                        done.insert(
                            tp,
                            Ok(ListedOffset { offset: partition.offset, timestamp: partition.timestamp, leader_epoch }),
                        );
                    }
                    ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::LEADER_NOT_AVAILABLE => {
                        unmapped.insert(tp);
                    }
                    error if error.treatment() != ErrorHandling::Fatal => {
                        retriable.insert(tp);
                    }
                    error => {
                        done.insert(tp, Err(Throwable::of(error, None)));
                    }
                }
            }
        }
        for tp in keys {
            if unmapped.is_empty() && !done.contains_key(tp) && !retriable.contains(tp) {
                let message =
                    format!("The response from broker {broker} did not contain a result for topic partition {tp}");
                done.insert(tp.clone(), Err(Throwable::new("org.apache.kafka.common.errors.ApiException", message)));
            }
        }
        BrokerResult { done, unmapped }
    }

    fn handle_unsupported_version(&mut self, keys: &SortedSet<TopicPartition>) -> SortedSet<TopicPartition> {
        // If any partitions use `MAX_TIMESTAMP`, fail only those and retry the rest.
        let uses_max_timestamp = |tp: &&TopicPartition| self.timestamps[*tp] == MAX_TIMESTAMP;
        let max_timestamp_keys: SortedSet<TopicPartition> = keys.iter().filter(uses_max_timestamp).cloned().collect();
        if max_timestamp_keys.is_empty() { keys.clone() } else { max_timestamp_keys }
    }
}

/// Builds the call that finds partition leaders (`PartitionLeaderStrategy`).
pub(super) fn build_leader_lookup_call(operation: &str, keys: &SortedSet<TopicPartition>) -> Call {
    let topics: SortedSet<&str> = keys.iter().map(|tp| &*tp.topic).collect();
    let topic = |name: &str| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
    let request = MetadataRequest::default()
        .with_topics(Some(topics.into_iter().map(topic).collect()))
        .with_allow_auto_topic_creation(false);
    named_call(operation, Route::LeastLoaded, request)
}

/// Extracts the leaders from the response to `build_leader_lookup_call`.
pub(super) fn handle_leader_lookup_response(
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
            let Some(partition) = topic.partitions.iter().find(|partition| partition.partition_index == tp.partition)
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

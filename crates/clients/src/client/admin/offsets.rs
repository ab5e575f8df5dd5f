//! The `listOffsets` operation, which is sent to partition leaders.

use super::driver::{BrokerResult, Handler, KeyOutcome, LookupStrategy, named_call};
use super::leaders::{PartitionLeaders, leader_result};
use super::{Admin, Call, Route, Step, Throwable, body, request_topics};
use crate::base::{SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::network::NodeId;
use crate::wire::messages::ListOffsetsRequest;
use crate::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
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
    const LOOKUP: &'static dyn LookupStrategy<TopicPartition> = &PartitionLeaders;

    fn on_lookup(&mut self, brokers: &SortedMap<TopicPartition, NodeId>) {
        self.leaders.extend(brokers.iter().map(|(tp, leader)| (tp.clone(), *leader)));
    }

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let partition = |tp: &TopicPartition| {
            ListOffsetsPartition::default()
                .with_partition_index(tp.partition)
                .with_current_leader_epoch(-1)
                .with_timestamp(self.timestamps[tp])
        };
        let topics = request_topics(keys, partition, |name, partitions| {
            ListOffsetsTopic::default().with_name(name).with_partitions(partitions)
        });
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
        let mut outcomes = Vec::new();
        for topic in &body!(ListOffsets, response).topics {
            for partition in &topic.partitions {
                let outcome = match ErrorCode(partition.error_code) {
                    ErrorCode::NONE => KeyOutcome::Done(Ok(ListedOffset {
                        offset: partition.offset,
                        timestamp: partition.timestamp,
                        leader_epoch: Some(partition.leader_epoch).filter(|epoch| *epoch >= 0),
                    })),
                    ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::LEADER_NOT_AVAILABLE => KeyOutcome::LookUpAgain,
                    error if error.treatment() != ErrorHandling::Fatal => KeyOutcome::Retry,
                    error => KeyOutcome::Done(Err(Throwable::of(error, None))),
                };
                outcomes.push((TopicPartition::new(&**topic.name, partition.partition_index), outcome));
            }
        }
        leader_result::<Self>(broker, keys, outcomes)
    }

    fn handle_unsupported_version(&mut self, keys: &SortedSet<TopicPartition>) -> SortedSet<TopicPartition> {
        // If any partitions use `MAX_TIMESTAMP`, fail only those and retry the rest.
        let uses_max_timestamp = |tp: &&TopicPartition| self.timestamps[*tp] == MAX_TIMESTAMP;
        let max_timestamp_keys: SortedSet<TopicPartition> = keys.iter().filter(uses_max_timestamp).cloned().collect();
        if max_timestamp_keys.is_empty() { keys.clone() } else { max_timestamp_keys }
    }
}

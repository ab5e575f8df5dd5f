//! Producer state operations: `describeProducers` and `abortTransaction`.

use super::driver::{BrokerResult, Handler, KeyOutcome, LookupStrategy, Results, named_call, single_result};
use super::leaders::PartitionLeaders;
use super::{Admin, Call, Route, Step, Throwable, body, request_topics, topic_name};
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::network::NodeId;
use crate::wire::messages::describe_producers_request::TopicRequest;
use crate::wire::messages::describe_producers_response::{PartitionResponse, ProducerState};
use crate::wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use crate::wire::messages::{DescribeProducersRequest, WriteTxnMarkersRequest};
use crate::wire::{ErrorCode, ResponseKind};

/// A producer's state in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActiveProducer {
    pub producer_id: i64,
    pub epoch: i32,
    /// The sequence number of the last record, or -1 if the producer hasn't written in this epoch.
    pub last_sequence: i32,
    /// The timestamp of the last batch, in milliseconds since the Unix epoch.
    pub last_timestamp_ms: i64,
    /// The epoch of the coordinator that ended the producer's last transaction.
    pub coordinator_epoch: Option<i32>,
    /// The first offset of the open transaction.
    pub transaction_start: Option<i64>,
}

/// Identifies a transaction to abort in one partition (`AbortTransactionSpec`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AbortedProducer {
    pub partition: TopicPartition,
    pub producer_id: i64,
    pub epoch: i16,
    /// Must be at least the coordinator epoch of the last marker in the partition.
    pub coordinator_epoch: i32,
}

impl Admin<'_, '_> {
    /// Describes each partition's active producers (`describeProducers`). Queries `broker` if given, and otherwise the
    /// leaders.
    pub fn describe_producers(
        &mut self,
        partitions: &SortedSet<TopicPartition>,
        broker: Option<i32>,
    ) -> Step<SortedMap<TopicPartition, Result<Vec<ActiveProducer>, Throwable>>> {
        let known = broker.into_iter().flat_map(|broker| partitions.iter().map(move |tp| (tp.clone(), broker)));
        self.drive(&mut DescribeProducers { broker }, partitions.clone(), &known.collect(), None)
    }

    /// Tells a partition leader to abort a producer's transaction, bypassing the coordinator (`abortTransaction`).
    pub fn abort_transaction(&mut self, spec: &AbortedProducer) -> Step<()> {
        let keys = SortedSet::from([spec.partition.clone()]);
        single_result(self.drive(&mut AbortTransaction(spec), keys, &SortedMap::new(), None)?)
    }
}

struct DescribeProducers {
    broker: Option<i32>,
}

impl Handler for DescribeProducers {
    type Key = TopicPartition;
    type Value = Vec<ActiveProducer>;

    const NAME: &'static str = "describeProducers";
    const LOOKUP: &'static dyn LookupStrategy<TopicPartition> = &PartitionLeaders;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let topic = |name, indexes| TopicRequest::default().with_name(name).with_partition_indexes(indexes);
        let topics = request_topics(keys, |tp| tp.partition, topic);
        let request = DescribeProducersRequest::default().with_topics(topics);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(
        &mut self,
        _: NodeId,
        _: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let mut broker_result = BrokerResult::<Self>::empty();
        for topic in &body!(DescribeProducers, response).topics {
            for partition in &topic.partitions {
                let tp = TopicPartition::new(&**topic.name, partition.partition_index);
                let outcome = match ErrorCode(partition.error_code) {
                    ErrorCode::NONE => {
                        KeyOutcome::Done(Ok(partition.active_producers.iter().map(active_producer).collect()))
                    }
                    ErrorCode::NOT_LEADER_OR_FOLLOWER if self.broker.is_none() => KeyOutcome::LookUpAgain,
                    ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => KeyOutcome::Retry,
                    error => KeyOutcome::Done(Err(self.failure(error, &tp, partition))),
                };
                broker_result.record(tp, outcome);
            }
        }
        broker_result
    }
}

impl DescribeProducers {
    fn failure(&self, error: ErrorCode, tp: &TopicPartition, response: &PartitionResponse) -> Throwable {
        let message = match (error, self.broker) {
            (ErrorCode::NOT_LEADER_OR_FOLLOWER, Some(broker)) => {
                format!("Failed to describe active producers for partition {tp} on brokerId {broker}")
            }
            (ErrorCode::INVALID_TOPIC_EXCEPTION, _) => {
                let reason = response.error_message.as_deref().unwrap_or(error.message());
                format!("Failed to fetch metadata for partition {tp} due to invalid topic error: {reason}")
            }
            _ => format!("Failed to describe active producers for partition {tp} due to unexpected error"),
        };
        Throwable::of(error, Some(&message))
    }
}

fn active_producer(state: &ProducerState) -> ActiveProducer {
    ActiveProducer {
        producer_id: state.producer_id.0,
        epoch: state.producer_epoch,
        last_sequence: state.last_sequence,
        last_timestamp_ms: state.last_timestamp,
        coordinator_epoch: Some(state.coordinator_epoch).filter(|epoch| *epoch >= 0),
        transaction_start: Some(state.current_txn_start_offset).filter(|offset| *offset >= 0),
    }
}

struct AbortTransaction<'a>(&'a AbortedProducer);

impl Handler for AbortTransaction<'_> {
    type Key = TopicPartition;
    type Value = ();

    const NAME: &'static str = "abortTransaction";
    const LOOKUP: &'static dyn LookupStrategy<TopicPartition> = &PartitionLeaders;

    fn build_call(&self, broker: NodeId, keys: &SortedSet<TopicPartition>) -> (Call, SortedSet<TopicPartition>) {
        let AbortedProducer { partition, producer_id, epoch, coordinator_epoch } = self.0;
        let topic = WritableTxnMarkerTopic::default()
            .with_name(topic_name(&partition.topic))
            .with_partition_indexes(vec![partition.partition]);
        let marker = WritableTxnMarker::default()
            .with_producer_id((*producer_id).into())
            .with_producer_epoch(*epoch)
            .with_coordinator_epoch(*coordinator_epoch)
            .with_transaction_result(false)
            .with_topics(vec![topic]);
        let request = WriteTxnMarkersRequest::default().with_markers(vec![marker]);
        (named_call(Self::NAME, Route::Broker(broker), request), keys.clone())
    }

    fn handle_response(
        &mut self,
        _: NodeId,
        keys: &SortedSet<TopicPartition>,
        response: &ResponseKind,
    ) -> BrokerResult<Self> {
        let markers = body!(WriteTxnMarkers, response).markers.iter();
        let mut partitions = markers.flat_map(|marker| &marker.topics).flat_map(|topic| &topic.partitions);
        let error =
            partitions.next().map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |partition| ErrorCode(partition.error_code));
        let result = match error {
            ErrorCode::NONE => Ok(()),
            ErrorCode::NOT_LEADER_OR_FOLLOWER
            | ErrorCode::REPLICA_NOT_AVAILABLE
            | ErrorCode::BROKER_NOT_AVAILABLE
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                return BrokerResult { done: SortedMap::new(), unmapped: keys.clone() };
            }
            error => Err(self.failure(error)),
        };
        let done: Results<Self> = SortedMap::from([(self.0.partition.clone(), result)]);
        BrokerResult { done, unmapped: SortedSet::new() }
    }
}

impl AbortTransaction<'_> {
    fn failure(&self, error: ErrorCode) -> Throwable {
        let epoch = self.0.coordinator_epoch;
        let reason = match error {
            ErrorCode::INVALID_PRODUCER_EPOCH => "due an invalid producer epoch".to_owned(),
            ErrorCode::TRANSACTION_COORDINATOR_FENCED => {
                format!("since the provided coordinator epoch {epoch} has been fenced by the active coordinator")
            }
            error => format!("due to unexpected error: {}", error.message()),
        };
        Throwable::of(error, Some(&format!("WriteTxnMarkers request with {} failed {reason}", self.0)))
    }
}

/// Matches `AbortTransactionSpec.toString`.
impl std::fmt::Display for AbortedProducer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { partition, producer_id, epoch, coordinator_epoch } = self;
        write!(
            f,
            "AbortTransactionSpec(topicPartition={partition}, producerId={producer_id}, producerEpoch={epoch}, \
             coordinatorEpoch={coordinator_epoch})"
        )
    }
}

//! Handles DescribeProducers, which reports a replica's producer state (KIP-664).

use super::{Broker, Served, str_bytes};
use crate::base::TopicPartition;
use crate::cluster::{Resource, check_topic_name};
use crate::network::Pending;
use crate::storage::{Disk, ProducerEntry};
use crate::wire::acl::AclOperation;
use crate::wire::messages::describe_producers_request::TopicRequest;
use crate::wire::messages::describe_producers_response::{PartitionResponse, ProducerState, TopicResponse};
use crate::wire::messages::{DescribeProducersRequest, DescribeProducersResponse};
use crate::wire::{ErrorCode, ResponseKind};

impl Broker {
    pub(super) fn describe_producers(
        &self,
        pending: &Pending,
        request: &DescribeProducersRequest,
        disk: &Disk,
    ) -> Served {
        let topics = request.topics.iter().map(|topic| self.describe_topic_producers(pending, topic, disk)).collect();
        Served::Now(ResponseKind::DescribeProducers(DescribeProducersResponse::default().with_topics(topics)))
    }

    fn describe_topic_producers(&self, pending: &Pending, topic: &TopicRequest, disk: &Disk) -> TopicResponse {
        let name = &**topic.name;
        let invalid = check_topic_name(name).err().map(|error| (error.error, error.message));
        let unknown = || {
            let error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
            self.metadata.topics().by_name(name).is_none().then(|| (error, Some(error.message().into())))
        };
        let unauthorized = self.authorize(pending.conn, AclOperation::Read, Resource::Topic(name)).err();
        let unauthorized = unauthorized.map(|error| (error, Some(error.message().into())));
        let rejection = unauthorized.or(invalid).or_else(unknown);
        let describe_partition = |index: &i32| {
            let response = PartitionResponse::default().with_partition_index(*index);
            if let Some((error, message)) = &rejection {
                return response.with_error_code(error.0).with_error_message(message.as_deref().map(str_bytes));
            }
            let tp = TopicPartition::new(name, *index);
            match self.partitions.get(&tp).and_then(|partition| disk.get(partition.log)) {
                Some(log) => response.with_active_producers(log.producers().iter().map(producer_state).collect()),
                None => response.with_error_code(self.missing_replica_error(&tp).0),
            }
        };
        let partitions = topic.partition_indexes.iter().map(describe_partition).collect();
        TopicResponse::default().with_name(topic.name.clone()).with_partitions(partitions)
    }
}

fn producer_state((id, entry): (i64, &ProducerEntry)) -> ProducerState {
    ProducerState::default()
        .with_producer_id(id.into())
        .with_producer_epoch(entry.epoch.into())
        .with_last_sequence(entry.last_sequence())
        .with_last_timestamp(entry.last_timestamp_ms)
        .with_coordinator_epoch(entry.coordinator_epoch)
        .with_current_txn_start_offset(entry.transaction_start.unwrap_or(-1))
}

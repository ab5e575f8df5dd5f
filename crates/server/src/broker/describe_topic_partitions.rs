//! Handles DescribeTopicPartitions, a paginated topic description that includes eligible leader replicas (KIP-966).

use super::disabled_features::TOPIC_OPERATIONS;
use super::metadata::is_internal;
use super::{Broker, Served, str_bytes};
use crate::base::SortedSet;
use crate::cluster::{PartitionRegistration, Resource, TopicInfo};
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use crate::wire::messages::{DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse};
use crate::wire::{BrokerId, ErrorCode, ResponseKind, TopicName};
use std::sync::Arc;

/// `max.request.partition.size.limit`.
const MAX_PARTITIONS: i32 = 2_000;

impl Broker {
    pub(super) fn describe_topic_partitions(
        &self,
        pending: &Pending,
        request: &DescribeTopicPartitionsRequest,
    ) -> Served {
        let topics = self.metadata.topics();
        let fetch_all = request.topics.is_empty();
        let mut names: SortedSet<Arc<str>> = match fetch_all {
            true => topics.iter_by_name().map(|topic| topic.name.clone()).collect(),
            false => request.topics.iter().map(|topic| Arc::from(&**topic.name)).collect(),
        };
        let mut first_index = 0;
        if let Some(cursor) = &request.cursor {
            let cursor_topic: &str = &cursor.topic_name;
            names.retain(|name| &**name >= cursor_topic);
            if names.first().is_some_and(|name| &**name == cursor_topic) {
                first_index = cursor.partition_index;
            }
        }
        let is_authorized = |name: &Arc<str>| self.allows(pending.conn, AclOperation::Describe, Resource::Topic(name));
        let unauthorized: Vec<Arc<str>> = names.iter().filter(|name| !is_authorized(name)).cloned().collect();
        names.retain(|name| !unauthorized.contains(name));
        let mut remaining = request.response_partition_limit.clamp(1, MAX_PARTITIONS);
        let mut response = DescribeTopicPartitionsResponse::default().with_next_cursor(None);
        if !fetch_all {
            response.topics.extend(
                unauthorized.iter().map(|name| topic_error_response(name, ErrorCode::TOPIC_AUTHORIZATION_FAILED)),
            );
        }
        for name in names {
            let first = std::mem::take(&mut first_index);
            let Some(topic) = topics.by_name(&name) else {
                response.topics.push(unknown_topic_response(&name));
                continue;
            };
            let cursor = |index: i32| {
                Cursor::default().with_topic_name(TopicName(str_bytes(&topic.name))).with_partition_index(index)
            };
            if remaining == 0 {
                response.next_cursor = Some(cursor(first));
                break;
            }
            let partitions: Vec<_> = topic.partitions.range(first..).take(remaining as usize).collect();
            let next = partitions.last().map_or(first, |(index, _)| *index + 1);
            remaining -= partitions.len() as i32;
            response.topics.push(self.describe_topic_page(pending, topic, &partitions));
            if topic.partitions.range(next..).next().is_some() {
                response.next_cursor = Some(cursor(next));
                break;
            }
        }
        Served::Now(ResponseKind::DescribeTopicPartitions(response))
    }

    fn describe_topic_page(
        &self,
        pending: &Pending,
        topic: &TopicInfo,
        partitions: &[(&i32, &Arc<PartitionRegistration>)],
    ) -> DescribeTopicPartitionsResponseTopic {
        DescribeTopicPartitionsResponseTopic::default()
            .with_name(Some(TopicName(str_bytes(&topic.name))))
            .with_topic_id(topic.id)
            .with_is_internal(is_internal(&topic.name))
            .with_topic_authorized_operations(self.allowed_operations(
                pending.conn,
                TOPIC_OPERATIONS,
                Resource::Topic(&topic.name),
            ))
            .with_partitions(
                partitions.iter().map(|(index, partition)| self.describe_page_partition(**index, partition)).collect(),
            )
    }

    fn describe_page_partition(
        &self,
        index: i32,
        partition: &PartitionRegistration,
    ) -> DescribeTopicPartitionsResponsePartition {
        let brokers = self.metadata.brokers();
        let ids = |ids: &[i32]| ids.iter().copied().map(BrokerId).collect::<Vec<_>>();
        let offline = brokers.offline_replicas(partition);
        let has_leader = partition.has_leader() && brokers.is_alive(partition.leader);
        let error = if has_leader { ErrorCode::NONE } else { ErrorCode::LEADER_NOT_AVAILABLE };
        DescribeTopicPartitionsResponsePartition::default()
            .with_error_code(error.0)
            .with_partition_index(index)
            .with_leader_id(BrokerId(if has_leader { partition.leader } else { -1 }))
            .with_leader_epoch(partition.leader_epoch)
            .with_replica_nodes(ids(&partition.replicas))
            .with_isr_nodes(ids(&partition.isr))
            .with_eligible_leader_replicas(Some(ids(&partition.elr)))
            .with_last_known_elr(Some(ids(&partition.last_known_elr)))
            .with_offline_replicas(ids(&offline))
    }
}

fn unknown_topic_response(name: &str) -> DescribeTopicPartitionsResponseTopic {
    let error = match crate::cluster::check_topic_name(name) {
        Ok(()) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        Err(_) => ErrorCode::INVALID_TOPIC_EXCEPTION,
    };
    topic_error_response(name, error).with_topic_authorized_operations(TOPIC_OPERATIONS)
}

fn topic_error_response(name: &str, error: ErrorCode) -> DescribeTopicPartitionsResponseTopic {
    DescribeTopicPartitionsResponseTopic::default().with_error_code(error.0).with_name(Some(TopicName(str_bytes(name))))
}

//! Handles Metadata, which lists the unfenced brokers and the partition leaders of the requested topics.
//!
//! A response is only as fresh as this broker's view of the metadata log.

use super::coordinators::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use super::disabled_features::TOPIC_OPERATIONS;
use super::{Broker, Served, Serving, str_bytes};
use crate::base::OrdSet;
use crate::cluster::{PartitionRegistration, Resource, TopicInfo, check_topic_name};
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::metadata_request::MetadataRequestTopic;
use crate::wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use crate::wire::messages::{MetadataRequest, MetadataResponse};
use crate::wire::share::SHARE_STATE_TOPIC;
use crate::wire::{BrokerId, ErrorCode, Request, ResponseKind, TopicName};
use std::sync::Arc;

const INTERNAL_TOPICS: [&str; 3] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC];

pub(super) fn is_internal(topic: &str) -> bool {
    INTERNAL_TOPICS.contains(&topic)
}

impl Broker {
    /// Handles a Metadata request, which can also auto-create topics (`auto.create.topics.enable`).
    pub(super) fn metadata(
        &mut self,
        pending: &Pending,
        request: &Request,
        body: &MetadataRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let version = pending.version;
        let mut topics = match &body.topics {
            None => self.all_topics_metadata(pending),
            // Version 0 had no null array, so an empty list meant all topics.
            Some(requested) if requested.is_empty() && version == 0 => self.all_topics_metadata(pending),
            Some(requested) => {
                // `allow_auto_topic_creation` was added in version 4.
                let may_create = self.config.auto_create_topics && (version < 4 || body.allow_auto_topic_creation);
                self.requested_topics_metadata(pending, requested, may_create, request, serving)
            }
        };
        if body.include_topic_authorized_operations {
            for topic in topics.iter_mut().filter(|topic| topic.error_code != ErrorCode::TOPIC_AUTHORIZATION_FAILED.0) {
                let Some(name) = &topic.name else { continue };
                topic.topic_authorized_operations =
                    self.allowed_operations(pending.conn, TOPIC_OPERATIONS, Resource::Topic(name));
            }
        }
        let mut response = MetadataResponse::default()
            .with_brokers(self.unfenced_brokers(pending))
            .with_cluster_id(Some(self.cluster_id.clone()))
            .with_controller_id(BrokerId(self.reported_controller_id(serving)))
            .with_topics(topics);
        if body.include_cluster_authorized_operations {
            response.cluster_authorized_operations = self.allowed_cluster_operations(pending.conn);
        }
        Served::Now(ResponseKind::Metadata(response))
    }

    fn unfenced_brokers(&self, pending: &Pending) -> Vec<MetadataResponseBroker> {
        let alive = self.metadata.brokers().iter().filter(|broker| !broker.fenced);
        let entry = |broker: &crate::cluster::BrokerRegistration| {
            let listener = self.address_for(pending.conn, broker)?;
            let entry = MetadataResponseBroker::default()
                .with_node_id(BrokerId(broker.id))
                .with_host(listener.host.clone())
                .with_port(i32::from(listener.port))
                .with_rack(broker.rack.as_deref().map(str_bytes));
            Some(entry)
        };
        alive.filter_map(entry).collect()
    }

    /// Returns the controller ID for a Metadata response. In KRaft mode, this is a random unfenced broker, since any
    /// broker forwards to the real controller (KIP-590). ZooKeeper mode has no forwarding, so it's the real controller.
    pub(super) fn reported_controller_id(&self, serving: &mut Serving<'_, '_>) -> i32 {
        if let Some(mode) = &self.zookeeper {
            return mode.controller.unwrap_or(-1);
        }
        let alive: Vec<i32> = self.metadata.brokers().iter().filter(|b| !b.fenced).map(|b| b.id).collect();
        let index = serving.ctx.rng().below(alive.len() as u64) as usize;
        alive.get(index).copied().unwrap_or(-1)
    }

    /// Describes every topic that the caller is authorized to describe.
    fn all_topics_metadata(&self, pending: &Pending) -> Vec<MetadataResponseTopic> {
        let topics = self.metadata.topics().iter_by_name();
        let authorized =
            topics.filter(|topic| self.allows(pending.conn, AclOperation::Describe, Resource::Topic(&topic.name)));
        authorized.map(|topic| self.topic_metadata(pending.version, topic)).collect()
    }

    fn requested_topics_metadata(
        &mut self,
        pending: &Pending,
        requested: &[MetadataRequestTopic],
        may_create: bool,
        request: &Request,
        serving: &mut Serving<'_, '_>,
    ) -> Vec<MetadataResponseTopic> {
        let mut topics = Vec::with_capacity(requested.len());
        let mut to_create: Vec<Arc<str>> = Vec::new();
        // As in Kafka, a topic that is requested twice is described once.
        let mut seen = OrdSet::new();
        for topic in requested {
            if !seen.insert(topic.name.as_ref().map_or(&topic.topic_id.as_bytes()[..], |name| name.as_bytes())) {
                continue;
            }
            let info = match &topic.name {
                Some(name) => self.metadata.topics().by_name(name),
                None => self.metadata.topics().by_id(topic.topic_id),
            };
            let name = info.map(|info| &*info.name).or(topic.name.as_ref().map(|name| &***name));
            if name.is_some_and(|name| !self.allows(pending.conn, AclOperation::Describe, Resource::Topic(name))) {
                // Don't reveal whether the topic exists.
                topics.push(unauthorized_topic(topic));
                continue;
            }
            topics.push(match (info, &topic.name) {
                (Some(info), _) => self.topic_metadata(pending.version, info),
                (None, None) => MetadataResponseTopic::default()
                    .with_error_code(ErrorCode::UNKNOWN_TOPIC_ID.0)
                    .with_name(None)
                    .with_topic_id(topic.topic_id),
                (None, Some(name)) if may_create && !self.may_create(pending, name) => unauthorized_topic(topic),
                (None, Some(name)) => {
                    // An auto-created topic appears in a later response, not this one.
                    let error = match check_topic_name(name) {
                        Err(_) => ErrorCode::INVALID_TOPIC_EXCEPTION,
                        Ok(()) if may_create => {
                            to_create.push(Arc::from(&***name));
                            self.error_while_creating()
                        }
                        Ok(()) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                    };
                    MetadataResponseTopic::default().with_error_code(error.0).with_name(Some(name.clone()))
                }
            });
        }
        if !to_create.is_empty() {
            self.auto_create_topics(to_create, (pending, request), serving);
        }
        topics
    }

    /// Returns the error for a topic that is being auto-created. In ZooKeeper mode, the broker creates the topic
    /// itself, so it knows that only the leaders are missing.
    fn error_while_creating(&self) -> ErrorCode {
        let brokers = self.metadata.brokers().iter().count() as i64;
        match self.zookeeper {
            None => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            Some(_) if i64::from(self.config.default_replication_factor) > brokers => {
                ErrorCode::INVALID_REPLICATION_FACTOR
            }
            Some(_) => ErrorCode::LEADER_NOT_AVAILABLE,
        }
    }

    fn may_create(&self, pending: &Pending, topic: &str) -> bool {
        let can_create = |resource| self.allows(pending.conn, AclOperation::Create, resource);
        can_create(Resource::Cluster) || can_create(Resource::Topic(topic))
    }

    fn topic_metadata(&self, version: i16, topic: &TopicInfo) -> MetadataResponseTopic {
        let partitions = topic.partitions.iter().map(|(index, p)| self.partition_metadata(version, *index, p));
        MetadataResponseTopic::default()
            .with_name(Some(TopicName(str_bytes(&topic.name))))
            .with_topic_id(topic.id)
            .with_is_internal(is_internal(&topic.name))
            .with_partitions(partitions.collect())
    }

    fn partition_metadata(
        &self,
        version: i16,
        index: i32,
        partition: &PartitionRegistration,
    ) -> MetadataResponsePartition {
        let brokers = self.metadata.brokers();
        let ids = |ids: &[i32]| ids.iter().copied().map(BrokerId).collect::<Vec<_>>();
        let offline = brokers.offline_replicas(partition);
        let (leader, error) = match partition.leader {
            leader if leader >= 0 && brokers.is_alive(leader) => (leader, ErrorCode::NONE),
            // The response never names a leader that is fenced or unregistered.
            _ => (-1, ErrorCode::LEADER_NOT_AVAILABLE),
        };
        // Version 0 treated an offline replica as an error.
        let error = if error == ErrorCode::NONE && version == 0 && !offline.is_empty() {
            ErrorCode::REPLICA_NOT_AVAILABLE
        } else {
            error
        };
        MetadataResponsePartition::default()
            .with_error_code(error.0)
            .with_partition_index(index)
            .with_leader_id(BrokerId(leader))
            .with_leader_epoch(partition.leader_epoch)
            .with_replica_nodes(ids(&partition.replicas))
            .with_isr_nodes(ids(&partition.isr))
            .with_offline_replicas(ids(&offline))
    }
}

/// Builds the response for a topic that the caller can't describe or create, echoing only the requested name and ID.
fn unauthorized_topic(requested: &MetadataRequestTopic) -> MetadataResponseTopic {
    MetadataResponseTopic::default()
        .with_error_code(ErrorCode::TOPIC_AUTHORIZATION_FAILED.0)
        .with_name(requested.name.clone())
        .with_topic_id(requested.topic_id)
}

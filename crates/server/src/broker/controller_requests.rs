//! Handles the controller's requests in ZooKeeper mode (`KafkaApis`, `ZkMetadataCache`).
//!
//! Three requests do the job of the metadata log. UpdateMetadata only changes the broker's Metadata responses.
//! LeaderAndIsr makes it a leader or follower, and StopReplica removes replicas. All three go through `publish`, just
//! like the metadata log.

use super::publish::MetadataDelta;
use super::{Broker, Serving};
use crate::base::TopicPartition;
use crate::cluster::{LeaderRecoveryState, PartitionRegistration, ResourceType};
use crate::storage::Log;
use crate::wire::controller_requests::{
    ControlBody, DURING_DELETE, LeaderAndIsrPartition, LeaderAndIsrRequest, LeaderAndIsrResponse, LeaderAndIsrTopic,
    LiveBroker, LiveEndpoint, PartitionError, StopReplicaError, StopReplicaPartition, StopReplicaRequest,
    StopReplicaResponse, TopicErrors, UpdateMetadataRequest, UpdateMetadataResponse, UpdateMetadataTopic,
};
use crate::wire::metadata_records::{
    BrokerEndpoint, RegisterBrokerRecord, RemoveTopicRecord, TopicRecord, UnregisterBrokerRecord,
};
use crate::wire::{ErrorCode, MetadataRecord};
use std::sync::Arc;
use uuid::Uuid;

/// UpdateMetadata doesn't include the epochs of the live brokers.
pub(super) const UNKNOWN_BROKER_EPOCH: i64 = -1;

impl Broker {
    /// Returns the topics for which the request assigns new replicas to this broker.
    pub fn topics_of_new_replicas(&self, request: &ControlBody) -> Vec<Arc<str>> {
        let ControlBody::LeaderAndIsr(request) = request else { return Vec::new() };
        let with_new_replicas = |topic: &LeaderAndIsrTopic| {
            let name: Arc<str> = (*topic.topic_name).into();
            let is_missing = |state: &LeaderAndIsrPartition| {
                let known = self.partitions.get(&TopicPartition::new(name.clone(), state.partition_index));
                known.is_none_or(|known| known.topic_id != topic.topic_id)
            };
            topic.partition_states.iter().any(is_missing).then_some(name)
        };
        request.topic_states.iter().filter_map(with_new_replicas).collect()
    }

    /// Handles a controller request. Returns `None` for any other message.
    pub fn serve_controller(&mut self, request: &ControlBody, serving: &mut Serving<'_, '_>) -> Option<ControlBody> {
        self.last_poll = None;
        Some(match request {
            ControlBody::LeaderAndIsr(request) => {
                let ErrorCode(error_code) = self.check_epochs(request.controller_epoch, request.broker_epoch);
                let topics = if error_code == 0 { self.handle_leader_and_isr(request, serving) } else { Vec::new() };
                ControlBody::LeaderAndIsrResponse(LeaderAndIsrResponse { error_code, topics })
            }
            ControlBody::StopReplica(request) => {
                let ErrorCode(error_code) = self.check_epochs(request.controller_epoch, request.broker_epoch);
                let partition_errors =
                    if error_code == 0 { self.handle_stop_replica(request, serving) } else { Vec::new() };
                ControlBody::StopReplicaResponse(StopReplicaResponse { error_code, partition_errors })
            }
            ControlBody::UpdateMetadata(request) => {
                let ErrorCode(error_code) = self.check_epochs(request.controller_epoch, request.broker_epoch);
                if error_code == 0 {
                    self.handle_update_metadata(request, serving);
                }
                ControlBody::UpdateMetadataResponse(UpdateMetadataResponse { error_code })
            }
            _ => return None,
        })
    }

    /// Rejects requests that target an earlier incarnation of this broker or come from a stale controller.
    fn check_epochs(&mut self, controller_epoch: i32, broker_epoch: i64) -> ErrorCode {
        let Some(mode) = &mut self.zookeeper else { return ErrorCode::UNSUPPORTED_VERSION };
        if self.lifecycle.epoch().is_some_and(|current| broker_epoch < current) {
            return ErrorCode::STALE_BROKER_EPOCH;
        }
        if controller_epoch < mode.controller_epoch {
            return ErrorCode::STALE_CONTROLLER_EPOCH;
        }
        mode.controller_epoch = controller_epoch;
        ErrorCode::NONE
    }

    fn handle_leader_and_isr(
        &mut self,
        request: &LeaderAndIsrRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Vec<TopicErrors> {
        let mut topics = Vec::new();
        for topic in &request.topic_states {
            let name: Arc<str> = (*topic.topic_name).into();
            let apply = |state: &LeaderAndIsrPartition| {
                let tp = TopicPartition::new(name.clone(), state.partition_index);
                let error = self.become_leader_or_follower(&tp, topic.topic_id, state, serving);
                PartitionError { partition_index: state.partition_index, error_code: error.0 }
            };
            topics.push(TopicErrors {
                topic_id: topic.topic_id,
                partition_errors: topic.partition_states.iter().map(apply).collect(),
            });
        }
        self.wake_cleaner_if_needed(serving);
        topics
    }

    fn become_leader_or_follower(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        state: &LeaderAndIsrPartition,
        serving: &mut Serving<'_, '_>,
    ) -> ErrorCode {
        let known = self.partitions.get(tp).filter(|known| known.topic_id == topic_id);
        if known.is_some_and(|known| known.metadata.leader_epoch >= state.leader_epoch) {
            // Usually this just means that the broker already has this state.
            return ErrorCode::STALE_CONTROLLER_EPOCH;
        }
        let registration = PartitionRegistration {
            leader: state.leader,
            leader_epoch: state.leader_epoch,
            isr: state.isr.clone(),
            partition_epoch: state.partition_epoch,
            adding_replicas: state.adding_replicas.clone(),
            removing_replicas: state.removing_replicas.clone(),
            leader_recovery_state: LeaderRecoveryState::from_value(state.leader_recovery_state).unwrap_or_default(),
            ..PartitionRegistration::new(state.replicas.clone(), Vec::new(), state.replicas.clone())
        };
        self.apply_partition(tp.clone(), topic_id, Arc::new(registration), serving);
        if self.partitions.get(tp).is_some() { ErrorCode::NONE } else { ErrorCode::KAFKA_STORAGE_ERROR }
    }

    fn handle_stop_replica(
        &mut self,
        request: &StopReplicaRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Vec<StopReplicaError> {
        let mut errors = Vec::new();
        for topic in &request.topic_states {
            for state in &topic.partition_states {
                let tp = TopicPartition::new(&*topic.topic_name, state.partition_index);
                let error_code = self.stop_one_replica(&tp, state, serving).0;
                errors.push(StopReplicaError {
                    topic_name: topic.topic_name.clone(),
                    partition_index: tp.partition,
                    error_code,
                });
            }
        }
        errors
    }

    fn stop_one_replica(
        &mut self,
        tp: &TopicPartition,
        state: &StopReplicaPartition,
        serving: &mut Serving<'_, '_>,
    ) -> ErrorCode {
        let known = self.partitions.get(tp).map(|known| known.metadata.leader_epoch);
        if state.leader_epoch != DURING_DELETE && known.is_some_and(|epoch| state.leader_epoch < epoch) {
            return ErrorCode::FENCED_LEADER_EPOCH;
        }
        match serving.disk.log(tp).and_then(Log::topic_id) {
            Some(topic_id) if state.delete_partition => self.drop_replica(tp, topic_id, serving),
            Some(topic_id) => self.stop_fetching(topic_id, tp.partition),
            None => {}
        }
        ErrorCode::NONE
    }

    fn handle_update_metadata(&mut self, request: &UpdateMetadataRequest, serving: &mut Serving<'_, '_>) {
        let mut delta = MetadataDelta::default();
        let is_live = |id: &i32| request.live_brokers.iter().any(|live| live.id == *id);
        let removed = self.metadata.brokers().iter().map(|broker| broker.id).filter(|id| !is_live(id));
        let unregister = |broker_id| UnregisterBrokerRecord { broker_id, broker_epoch: UNKNOWN_BROKER_EPOCH }.into();
        let brokers: Vec<MetadataRecord> =
            removed.map(unregister).chain(request.live_brokers.iter().map(registration_record)).collect();
        for record in brokers.iter() {
            self.replay_metadata_record(record, self.metadata_offset, &mut delta);
        }
        for topic in &request.topic_states {
            for record in self.topic_records(topic).iter() {
                self.replay_metadata_record(record, self.metadata_offset, &mut delta);
            }
        }
        // There's no metadata log offset to version the metadata, so count updates instead.
        self.metadata_offset += 1;
        self.zookeeper.as_mut().expect("`check_epochs` only passes in ZooKeeper mode").controller =
            Some(request.controller_id);
        self.publish(&delta.without_replicas(), serving);
    }

    /// Returns the metadata records that bring a topic in line with the controller's update.
    fn topic_records(&self, topic: &UpdateMetadataTopic) -> Vec<MetadataRecord> {
        let (name, topic_id) = (&topic.topic_name, topic.topic_id);
        let is_deleted = topic.partition_states.iter().any(|it| it.leader == DURING_DELETE);
        let known = self.metadata.topics().by_name(name).map(|known| known.id);
        let mut records = Vec::new();
        if let Some(topic_id) = known.filter(|known| is_deleted || *known != topic_id) {
            records.push(RemoveTopicRecord { topic_id }.into());
            // Configs arrive separately from ZooKeeper, and may already belong to a recreated topic with this name.
            let configs = self.metadata.configs().of(ResourceType::Topic, name).cloned().unwrap_or_default();
            let mut cleared = self.metadata.clone();
            cleared.replace_configs_of(ResourceType::Topic, name, &Default::default());
            records.extend(cleared.records_for_configs(ResourceType::Topic, name, &configs));
        }
        if is_deleted {
            return records;
        }
        if known != Some(topic_id) {
            records.push(TopicRecord { name: name.clone(), topic_id }.into());
        }
        for state in &topic.partition_states {
            let partition = PartitionRegistration {
                leader: state.leader,
                leader_epoch: state.leader_epoch,
                isr: state.isr.clone(),
                partition_epoch: state.zk_version,
                ..PartitionRegistration::new(state.replicas.clone(), Vec::new(), state.replicas.clone())
            };
            records.push(
                partition.replacing_record(topic_id, state.partition_index, |id| state.offline_replicas.contains(&id)),
            );
        }
        records
    }
}

fn registration_record(broker: &LiveBroker) -> MetadataRecord {
    let endpoint = |live: &LiveEndpoint| BrokerEndpoint {
        name: live.listener.clone(),
        host: live.host.clone(),
        port: live.port as u16,
        security_protocol: live.security_protocol,
    };
    RegisterBrokerRecord {
        broker_id: broker.id,
        broker_epoch: UNKNOWN_BROKER_EPOCH,
        end_points: broker.endpoints.iter().map(endpoint).collect(),
        rack: broker.rack.clone(),
        fenced: false,
        ..Default::default()
    }
    .into()
}

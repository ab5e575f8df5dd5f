//! Sends the controller's requests to brokers and handles the responses (Kafka's `ControllerBrokerRequestBatch`).
//!
//! LeaderAndIsr goes to a partition's live replicas, UpdateMetadata to all live brokers, and StopReplica to replicas
//! that must stop. Each broker receives them in that order.

use super::{Change, KafkaController, Repair, Task};
use crate::base::reports::ElectionTrigger;
use crate::base::{SortedMap, SortedSet, TopicPartition, by_topic};
use crate::cluster::{BrokerRegistration, PartitionRegistration, TopicInfo};
use crate::machine::Ctx;
use crate::wire::controller_requests::{
    ControlBody, LeaderAndIsrPartition, LeaderAndIsrRequest, LeaderAndIsrResponse, LeaderAndIsrTopic, LiveBroker,
    LiveEndpoint, LiveLeader, StopReplicaPartition, StopReplicaRequest, StopReplicaTopic, UpdateMetadataPartition,
    UpdateMetadataRequest, UpdateMetadataTopic,
};
use crate::wire::metadata_records::BrokerEndpoint;
use crate::wire::{ErrorCode, str_bytes};
use std::sync::Arc;

impl KafkaController {
    /// Notifies the brokers of written changes. A leader that requested a change learns of it from the response
    /// instead.
    pub(super) fn send_changes(&mut self, changes: &[Change], ctx: &mut Ctx<'_>) {
        let brokers = self.live_brokers();
        let with_new_epoch =
            || changes.iter().filter(|it| it.from.as_ref().is_none_or(|from| from.leader_epoch < it.to.leader_epoch));
        for &broker in &brokers {
            // A broker that is shutting down has been told to stop following, but it still needs to know when it loses
            // leadership.
            let is_active = self.image.brokers().is_active(broker);
            let is_old_or_new_leader = |change: &Change| {
                change.to.leader == broker || change.from.as_ref().is_some_and(|from| from.leader == broker)
            };
            let to_notify: Vec<TopicPartition> =
                with_new_epoch().filter(|it| is_active || is_old_or_new_leader(it)).map(|it| it.tp.clone()).collect();
            let is_new = |change: &&Change| change.from.as_ref().is_none_or(|from| !from.replicas.contains(&broker));
            let new: SortedSet<&TopicPartition> = with_new_epoch().filter(is_new).map(|it| &it.tp).collect();
            self.send_leader_and_isr(broker, &to_notify, |tp| new.contains(tp), ctx);
        }
        self.send_update_metadata(&brokers, &changes.iter().map(|it| it.tp.clone()).collect::<Vec<_>>(), ctx);
        for broker in brokers {
            let removed = changes.iter().filter(|it| it.removed_replicas().any(|id| id == broker));
            let with_epoch = |epochs_back: i32| {
                removed.clone().map(|it| (it.tp.clone(), it.to.leader_epoch - epochs_back)).collect::<Vec<_>>()
            };
            // Stop the replica in the last epoch in which it was assigned.
            self.send_stop_replica(broker, &with_epoch(1), false, ctx);
            self.send_stop_replica(broker, &with_epoch(0), true, ctx);
        }
    }

    /// Sends the current state of `partitions`. A broker that already has it responds with STALE_CONTROLLER_EPOCH,
    /// which is harmless.
    pub(super) fn broadcast_state(&mut self, partitions: &[TopicPartition], ctx: &mut Ctx<'_>) {
        let brokers = self.live_brokers();
        for broker in &brokers {
            self.send_leader_and_isr(*broker, partitions, |_| false, ctx);
        }
        self.send_update_metadata(&brokers, partitions, ctx);
    }

    pub(super) fn resend_state(&mut self, brokers: &[i32], ctx: &mut Ctx<'_>) {
        self.broadcast_state(&self.partitions_where(|it| it.replicas.iter().any(|id| brokers.contains(id))), ctx);
    }

    fn group_by_topic<'a>(
        &self,
        partitions: impl IntoIterator<Item = &'a TopicPartition>,
    ) -> impl Iterator<Item = (&TopicInfo, Vec<i32>)> {
        let with_topic_info =
            |(name, indexes): (Arc<str>, Vec<i32>)| Some((self.image.topics().by_name(&name)?, indexes));
        by_topic(partitions).into_iter().filter_map(with_topic_info)
    }

    /// Sends LeaderAndIsr for those of `partitions` that `broker` has a replica of.
    pub(super) fn send_leader_and_isr(
        &mut self,
        broker: i32,
        partitions: &[TopicPartition],
        is_new: impl Fn(&TopicPartition) -> bool,
        ctx: &mut Ctx<'_>,
    ) {
        let hosted: Vec<&TopicPartition> =
            partitions.iter().filter(|tp| self.partition(tp).replicas.contains(&broker)).collect();
        if hosted.is_empty() {
            return;
        }
        let topic = |(topic, indexes): (&TopicInfo, Vec<i32>)| {
            let state = |partition_index: i32| {
                let partition = &topic.partitions[&partition_index];
                LeaderAndIsrPartition {
                    partition_index,
                    controller_epoch: self.epoch.number,
                    leader: partition.leader,
                    leader_epoch: partition.leader_epoch,
                    isr: partition.isr.clone(),
                    partition_epoch: partition.partition_epoch,
                    replicas: partition.replicas.clone(),
                    adding_replicas: partition.adding_replicas.clone(),
                    removing_replicas: partition.removing_replicas.clone(),
                    is_new: is_new(&TopicPartition::new(topic.name.clone(), partition_index)),
                    leader_recovery_state: partition.leader_recovery_state.value(),
                }
            };
            LeaderAndIsrTopic {
                topic_name: str_bytes(&topic.name),
                topic_id: topic.id,
                partition_states: indexes.into_iter().map(state).collect(),
            }
        };
        let live_leader = |broker_id: i32| {
            let endpoint = self.image.brokers().endpoint(broker_id)?;
            Some(LiveLeader { broker_id, host_name: str_bytes(&endpoint.host), port: endpoint.port.into() })
        };
        let leaders: SortedSet<i32> = hosted.iter().map(|tp| self.partition(tp).leader).collect();
        let request = LeaderAndIsrRequest {
            controller_id: self.image.settings.node_id,
            controller_epoch: self.epoch.number,
            broker_epoch: self.broker_epoch(broker),
            topic_states: self.group_by_topic(hosted).map(topic).collect(),
            live_leaders: leaders.into_iter().filter_map(live_leader).collect(),
            ..Default::default()
        };
        self.send(broker, ControlBody::LeaderAndIsr(request), ctx);
    }

    pub(super) fn send_update_metadata(&mut self, brokers: &[i32], partitions: &[TopicPartition], ctx: &mut Ctx<'_>) {
        let topic = |(topic, indexes): (&TopicInfo, Vec<i32>)| {
            let states =
                indexes.into_iter().map(|index| self.update_metadata_partition(index, &topic.partitions[&index]));
            UpdateMetadataTopic {
                topic_name: str_bytes(&topic.name),
                topic_id: topic.id,
                partition_states: states.collect(),
            }
        };
        let topics: Vec<UpdateMetadataTopic> = self.group_by_topic(partitions).map(topic).collect();
        self.send_update_metadata_topics(brokers, topics, ctx);
    }

    pub(super) fn update_metadata_partition(
        &self,
        partition_index: i32,
        partition: &PartitionRegistration,
    ) -> UpdateMetadataPartition {
        let offline = self.image.brokers().offline_replicas(partition);
        let is_offline = |id: &i32| offline.contains(id) || !self.image.brokers().is_active(*id);
        UpdateMetadataPartition {
            partition_index,
            controller_epoch: self.epoch.number,
            leader: partition.leader,
            leader_epoch: partition.leader_epoch,
            isr: partition.isr.clone(),
            zk_version: partition.partition_epoch,
            replicas: partition.replicas.clone(),
            offline_replicas: partition.replicas.iter().copied().filter(is_offline).collect(),
        }
    }

    pub(super) fn send_update_metadata_topics(
        &mut self,
        brokers: &[i32],
        topic_states: Vec<UpdateMetadataTopic>,
        ctx: &mut Ctx<'_>,
    ) {
        let endpoint = |listener: &BrokerEndpoint| LiveEndpoint {
            port: listener.port.into(),
            host: listener.host.clone(),
            listener: listener.name.clone(),
            security_protocol: listener.security_protocol,
        };
        let live_broker = |registration: &BrokerRegistration| LiveBroker {
            id: registration.id,
            endpoints: registration.endpoints.iter().map(endpoint).collect(),
            rack: registration.rack.as_deref().map(str_bytes),
        };
        let request = UpdateMetadataRequest {
            controller_id: self.image.settings.node_id,
            controller_epoch: self.epoch.number,
            topic_states,
            live_brokers: self.image.brokers().iter().map(live_broker).collect(),
            ..Default::default()
        };
        for &broker in brokers {
            let request = UpdateMetadataRequest { broker_epoch: self.broker_epoch(broker), ..request.clone() };
            self.send(broker, ControlBody::UpdateMetadata(request), ctx);
        }
    }

    /// Sends StopReplica for `partitions`, each with its leader epoch.
    pub(super) fn send_stop_replica(
        &mut self,
        broker: i32,
        partitions: &[(TopicPartition, i32)],
        delete_partition: bool,
        ctx: &mut Ctx<'_>,
    ) {
        let mut topics: SortedMap<&str, Vec<StopReplicaPartition>> = SortedMap::new();
        for (tp, leader_epoch) in partitions {
            let state =
                StopReplicaPartition { partition_index: tp.partition, leader_epoch: *leader_epoch, delete_partition };
            topics.entry(&tp.topic).or_default().push(state);
        }
        let topic = |(name, partition_states)| StopReplicaTopic { topic_name: str_bytes(name), partition_states };
        let request = StopReplicaRequest {
            controller_id: self.image.settings.node_id,
            controller_epoch: self.epoch.number,
            broker_epoch: self.broker_epoch(broker),
            topic_states: topics.into_iter().map(topic).collect(),
            ..Default::default()
        };
        if !partitions.is_empty() {
            self.send(broker, ControlBody::StopReplica(request), ctx);
        }
    }

    fn broker_epoch(&self, broker: i32) -> i64 {
        self.image.brokers().registration(broker).map_or(-1, |it| it.epoch)
    }

    fn send(&mut self, broker: i32, request: ControlBody, ctx: &mut Ctx<'_>) {
        if let Some(channel) = self.channels.get_mut(&broker) {
            channel.send(request, ctx);
        }
    }

    /// Handles a broker's response. A top-level error means that the broker has re-registered, and it will get the full
    /// state when the controller sees the registration.
    pub(super) fn handle_broker_response(&mut self, broker: i32, request: &ControlBody, response: &ControlBody) {
        match (request, response) {
            (_, ControlBody::LeaderAndIsrResponse(response)) => self.record_offline_replicas(broker, response),
            (ControlBody::StopReplica(request), ControlBody::StopReplicaResponse(response))
                if response.error_code == 0 =>
            {
                self.handle_replicas_stopped(broker, request);
            }
            _ => {}
        }
    }

    fn record_offline_replicas(&mut self, broker: i32, response: &LeaderAndIsrResponse) {
        let old_count = self.offline_replicas.len();
        for topic in &response.topics {
            let Some(name) = self.image.topics().by_id(topic.topic_id).map(|it| it.name.clone()) else { continue };
            for failed in topic.partition_errors.iter().filter(|it| it.error_code == ErrorCode::KAFKA_STORAGE_ERROR.0) {
                self.set_offline(&TopicPartition::new(name.clone(), failed.partition_index), broker, true);
            }
        }
        if self.offline_replicas.len() > old_count {
            self.tasks.extend([
                Task::Repair(Repair::Leaders(ElectionTrigger::LogDirFailed)),
                Task::Repair(Repair::Isrs),
                Task::ResendState(vec![broker]),
            ]);
        }
    }
}

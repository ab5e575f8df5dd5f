//! Applies metadata changes to a broker (`BrokerMetadataPublisher`) and its replicas (`ReplicaManager.applyDelta`).
//!
//! Every change arrives here as a metadata record. In KRaft mode, the records come from the metadata log
//! (`metadata_log`). In ZooKeeper mode, the broker builds them from the controller's requests (`controller_requests`).
//! The broker replays the records, collects what they touch in a [`MetadataDelta`], and then acts on the result.
//!
//! This is where an election takes effect. For each partition that changed, the broker does one of three things:
//!
//! - If it's the leader, it stops fetching. If the leader epoch is new, that epoch starts at its log end offset. It
//!   keeps its whole log, including the records that aren't committed yet.
//! - If it's a follower, it fails the requests that were waiting on it as the leader, and fetches from the new leader.
//!   It doesn't truncate until that leader tells it where their logs diverge (see `fetcher`).
//! - If it's no longer a replica, it deletes its log.
//!
//! Each broker gets the change at a different time, so two brokers can both act as a partition's leader for a while.
//! If the new leader came from the ISR, the old one can't commit anything new, because it's waiting for a
//! replica that has stopped fetching from it.

use super::config::{BrokerConfig, ConfigLayers, TopicConfig};
use super::partition::Partition;
use super::purgatory::LEADER_CHANGED;
use super::{Broker, BrokerProcess, Serving};
use crate::base::{OrdMap, SortedMap, SortedSet, TopicPartition};
use crate::cluster::{PartitionRegistration, ResourceType, TopicInfo};
use crate::machine::{Fact, Mutant};
use crate::storage::{Disk, Log};
use crate::wire::MetadataRecord;
use std::sync::Arc;
use uuid::Uuid;

pub(super) fn partitions_of(topic: &TopicInfo) -> Vec<TopicPartition> {
    topic.partitions.keys().map(|index| TopicPartition::new(topic.name.clone(), *index)).collect()
}

/// The changes to replicas and configs made by a set of metadata records.
#[derive(Default)]
pub(super) struct MetadataDelta {
    pub(super) partitions: SortedSet<(Uuid, i32)>,
    /// The deleted topics and their partitions.
    pub(super) deleted: SortedMap<Uuid, Vec<TopicPartition>>,
    /// Topics whose configs changed.
    pub(super) configs: SortedSet<Arc<str>>,
    /// Whether this broker's configs or the cluster-wide defaults changed.
    pub(super) broker_configs: bool,
    /// Topics whose partitions were added, removed, or reassigned.
    pub(super) topics: SortedSet<Arc<str>>,
    pub(super) has_new_topics: bool,
    pub(super) group_configs: bool,
    /// Whether to skip the replicas because separate requests update them, as in ZooKeeper mode.
    skips_replicas: bool,
    /// Whether the cluster's feature levels changed.
    pub(super) features: bool,
}

impl MetadataDelta {
    /// Returns the same delta, marked to leave the replicas alone.
    pub(super) fn without_replicas(self) -> Self {
        Self { skips_replicas: true, ..self }
    }
}

impl Broker {
    /// Replays a metadata record and adds it to `delta`. [`Broker::publish`] acts on the change.
    pub(super) fn replay_metadata_record(&mut self, record: &MetadataRecord, offset: i64, delta: &mut MetadataDelta) {
        self.add_to_delta(record, delta);
        self.metadata.replay(record, offset);
    }

    /// Adds a record's changes to `delta` before the record is replayed.
    fn add_to_delta(&self, record: &MetadataRecord, delta: &mut MetadataDelta) {
        match record {
            MetadataRecord::Topic(r) => {
                delta.topics.insert((*r.name).into());
                delta.has_new_topics = true;
            }
            MetadataRecord::Partition(r) => {
                delta.topics.extend(self.metadata.topics().by_id(r.topic_id).map(|topic| topic.name.clone()));
                delta.partitions.insert((r.topic_id, r.partition_id));
            }
            MetadataRecord::PartitionChange(r) => {
                let moved = self.metadata.topics().by_id(r.topic_id).filter(|_| r.replicas.is_some());
                delta.topics.extend(moved.map(|topic| topic.name.clone()));
                delta.partitions.insert((r.topic_id, r.partition_id));
            }
            MetadataRecord::RemoveTopic(r) => {
                let topic = self.metadata.topics().by_id(r.topic_id).expect("a topic exists until it's removed");
                delta.topics.insert(topic.name.clone());
                delta.deleted.insert(r.topic_id, partitions_of(topic));
                delta.partitions.retain(|(id, _)| *id != r.topic_id);
            }
            MetadataRecord::FeatureLevel(_) => delta.features = true,
            // This bumps the partition epochs, so the leaders need the update.
            MetadataRecord::ClearElr(r) => delta.partitions.extend(self.metadata.topics().with_elr(&r.topic_name)),
            MetadataRecord::Config(r) => match ResourceType::from_value(r.resource_type) {
                Some(ResourceType::Topic) => {
                    delta.configs.insert((*r.resource_name).into());
                }
                Some(ResourceType::Broker) => delta.broker_configs = true,
                Some(ResourceType::Group) => delta.group_configs = true,
                _ => {}
            },
            _ => {}
        }
    }

    /// Loads and recovers the logs on startup. From this point on, the broker acts on metadata changes.
    pub(super) fn recover_logs(&mut self, serving: &mut Serving<'_, '_>) {
        let recovery = serving.disk.recover();
        if !recovery.logs.is_empty() {
            serving.ctx.fact(Fact::LogsRecovered {
                clean: recovery.clean_shutdown.is_some(),
                logs: recovery.logs.len() as u32,
                truncated_bytes: recovery.logs.iter().map(|(_, log)| log.truncated_bytes as u64).sum(),
            });
        }

        self.published = true;
        self.in_service_since = serving.ctx.now();
        self.apply_broker_configs(serving);
    }

    fn apply_broker_configs(&mut self, serving: &Serving<'_, '_>) {
        self.config = BrokerConfig::new(&ConfigLayers::with_dynamic(&self.metadata, &self.static_configs));
        self.cleaner.configure(&self.config.cleaner, serving.ctx.now());
    }

    /// Applies metadata changes to the replicas, coordinators, and configs, provided that the logs are open.
    pub(super) fn publish(&mut self, delta: &MetadataDelta, serving: &mut Serving<'_, '_>) {
        if !self.published {
            return;
        }

        if delta.broker_configs {
            self.apply_broker_configs(serving);
        }
        if !delta.topics.is_empty() || delta.group_configs {
            self.notify_group_coordinators(&delta.topics, delta.has_new_topics, serving);
        }
        if delta.features {
            self.update_transaction_version(serving);
            self.on_share_version_changed(serving);
        }

        if !delta.skips_replicas {
            self.apply_partitions(delta, serving);
        }

        self.apply_configs(delta, serving);
        if delta.broker_configs || !delta.configs.is_empty() {
            self.wake_cleaner_if_needed(serving);
        }

        let deleted: Vec<TopicPartition> = delta.deleted.values().flatten().cloned().collect();
        if !deleted.is_empty() {
            self.delete_group_offsets(&deleted, serving);
        }

        self.complete_delayed_requests(serving);
    }

    fn apply_partitions(&mut self, delta: &MetadataDelta, serving: &mut Serving<'_, '_>) {
        // Deletions come first, because the same delta can create a new topic with the same name.
        for (topic_id, partitions) in &delta.deleted {
            self.delete_topic(*topic_id, partitions, serving);
        }

        for (topic_id, index) in &delta.partitions {
            let Some(topic) = self.metadata.topics().by_id(*topic_id) else { continue };
            let name = topic.name.clone();
            let registration = topic.partitions[index].clone();
            self.apply_partition(TopicPartition::new(name, *index), *topic_id, registration, serving);
        }
    }

    /// Updates this broker's replica to match a partition's metadata.
    pub(super) fn apply_partition(
        &mut self,
        tp: TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        serving: &mut Serving<'_, '_>,
    ) {
        // Drop the log if the replica was reassigned or its topic was deleted and recreated.
        let stored = serving.disk.log(&tp).and_then(Log::topic_id);
        let is_replica = registration.replicas.contains(&self.id);
        if let Some(old) = stored.filter(|old| *old != topic_id || !is_replica) {
            self.drop_replica(&tp, old, serving);
        }
        if !is_replica {
            return;
        }

        let is_new = self.partitions.log(&tp).is_none();
        if is_new {
            if !self.open_replica(&tp, topic_id, &registration, serving.disk) {
                return;
            }
        } else if registration.partition_epoch < self.partitions[&tp].metadata.partition_epoch {
            // An AlterPartition response already delivered a newer state.
            return;
        }

        let stays_leader = serving.ctx.is_mutant(Mutant::DeposedLeaderStays) && self.partitions[&tp].leader().is_some();
        if registration.leader == self.id || stays_leader {
            self.become_leader(&tp, topic_id, registration, is_new, serving);
        } else {
            self.become_follower(&tp, topic_id, registration, is_new, serving);
        }
    }

    /// Opens a replica with its existing log, or creates one. Returns `false` if its directory is offline.
    fn open_replica(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        registration: &Arc<PartitionRegistration>,
        disk: &mut Disk,
    ) -> bool {
        let config = self.topic_config(&tp.topic);
        let is_stored = disk.log(tp).is_some();
        let id = disk.create_with(tp.clone(), &config.log);
        let log = disk.get_mut(id).expect("the log was just created");
        log.assign_topic_id(topic_id);

        // The topic's configs may have changed while the broker was down.
        log.set_config(config.log.clone());

        if !is_stored {
            self.place_log(tp, disk);
        }
        self.report_dir(tp, registration.directory(self.id), disk);

        let is_online = !disk.is_offline(disk.dir_of(tp));
        if is_online {
            self.partitions.insert(tp.clone(), Partition::new(topic_id, registration.clone(), config, id));
        }
        is_online
    }

    /// Makes this broker a partition's leader, and stops its replica fetcher (`applyLocalLeadersDelta`).
    fn become_leader(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        is_new: bool,
        serving: &mut Serving<'_, '_>,
    ) {
        self.stop_fetching(topic_id, tp.partition);
        self.alter_partitions.cancel(tp);

        let key = (topic_id, tp.partition);
        if serving.disk.stalled.get(&key).is_some_and(|since| registration.leader_epoch > *since) {
            serving.disk.stalled.remove(&key);
        }

        // Parked requests keep waiting unless the high watermark moves, even if their leader epoch has ended
        // (`Partition.makeLeader`).
        self.wake_partition(tp);

        let now = serving.ctx.now();
        let log = serving.disk.log_mut(tp).expect("a replica has a log");
        let partition = self.partitions.get_mut(tp).expect("the partition exists");
        let leader_epoch = registration.leader_epoch;
        let previous = (!is_new).then_some((partition.metadata.leader, partition.metadata.leader_epoch));
        if partition.make_leader(self.id, registration, log, now) {
            partition.log_new_epoch(tp, log, previous, serving.ctx);
            let start_offset = log.log_end_offset();
            serving.ctx.fact(Fact::BecameLeader { partition: tp.clone(), leader_epoch, start_offset });
        }

        // The new ISR may be smaller, so records that were waiting for a removed replica may now be committed.
        self.advance_high_watermark(tp, serving);
        self.on_coordinator_election(tp, leader_epoch, serving);
    }

    /// Makes this broker a partition's follower, and starts fetching from the new leader (`applyLocalFollowersDelta`).
    fn become_follower(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        is_new: bool,
        serving: &mut Serving<'_, '_>,
    ) {
        self.alter_partitions.cancel(tp);
        self.verifications.remove_partition(tp);
        self.wake_delayed_requests(tp, LEADER_CHANGED);

        let leader = registration.leader;
        let leader_epoch = registration.leader_epoch;
        let partition = self.partitions.get_mut(tp).expect("the partition exists");
        let in_isr = registration.isr.contains(&self.id);
        let is_new_epoch = partition.make_follower(registration, is_new);
        if is_new_epoch && let Some(log) = serving.disk.get(partition.log) {
            // Kafka updates a follower first, so it logs the new leader as the previous one.
            partition.log_new_epoch(tp, log, Some((leader, leader_epoch)), serving.ctx);
        }
        self.on_coordinator_resignation(tp, serving);

        // A broker in controlled shutdown would only get in the leader's way (`isInControlledShutdown`).
        if self.lifecycle.state() == BrokerProcess::PendingControlledShutdown && (leader < 0 || !in_isr) {
            return self.stop_fetching(topic_id, tp.partition);
        }

        if !is_new_epoch {
            return;
        }

        if serving.ctx.is_mutant(Mutant::FollowerTruncatesToHighWatermark)
            && let Some((end, high_watermark)) = serving.disk.log(tp).map(|l| (l.log_end_offset(), l.high_watermark()))
        {
            self.truncate_log(tp, end, high_watermark, serving);
        }

        // Restart even if the leader is the same broker, because it rejects fetches that carry the old epoch.
        self.stop_fetching(topic_id, tp.partition);
        if leader >= 0 {
            self.start_fetching(tp, topic_id, leader, leader_epoch);
            serving.ctx.fact(Fact::BecameFollower { partition: tp.clone(), leader, leader_epoch });
        }
    }

    /// Stops a replica and deletes its log.
    pub(super) fn drop_replica(&mut self, tp: &TopicPartition, topic_id: Uuid, serving: &mut Serving<'_, '_>) {
        self.log_dirs.offline.remove(tp);
        serving.disk.delete(tp);
        serving.disk.stalled.remove(&(topic_id, tp.partition));
        self.stop_replica(tp, topic_id, serving);
    }

    /// Stops leading or following a partition.
    pub(super) fn stop_replica(&mut self, tp: &TopicPartition, topic_id: Uuid, serving: &mut Serving<'_, '_>) {
        self.stop_fetching(topic_id, tp.partition);
        self.alter_partitions.cancel(tp);
        self.partitions.remove(tp);
        self.verifications.remove_partition(tp);
        self.wake_delayed_requests(tp, LEADER_CHANGED);
        self.on_coordinator_resignation(tp, serving);
    }

    fn delete_topic(&mut self, topic_id: Uuid, partitions: &[TopicPartition], serving: &mut Serving<'_, '_>) {
        for tp in partitions {
            // A recreated topic with this name will have its own configs.
            self.topic_configs.remove(&tp.topic);
            if serving.disk.log(tp).and_then(Log::topic_id) == Some(topic_id) {
                self.drop_replica(tp, topic_id, serving);
            }
        }
    }

    fn topic_config(&mut self, topic: &Arc<str>) -> Arc<TopicConfig> {
        if let Some(config) = self.topic_configs.get(topic) {
            return config.clone();
        }

        let config = Arc::new(TopicConfig::new(&self.metadata, topic));
        self.topic_configs.insert(topic.clone(), config.clone());
        config
    }

    /// Applies changed topic configs to the affected logs and partitions.
    fn apply_configs(&mut self, delta: &MetadataDelta, serving: &mut Serving<'_, '_>) {
        if delta.broker_configs {
            self.topic_configs = OrdMap::new();
        }
        for topic in &delta.configs {
            self.topic_configs.remove(topic);
        }

        let affected: Vec<TopicPartition> = match delta.broker_configs {
            // Broker configs are the defaults for topic configs, so any partition can be affected.
            true => self.partitions.iter().map(|(tp, _)| tp.clone()).collect(),
            false => delta.configs.iter().flat_map(|topic| self.partitions.of_topic(topic)).cloned().collect(),
        };
        for tp in affected {
            let config = self.topic_config(&tp.topic);
            if self.partitions[&tp].config == config {
                continue;
            }

            if let Some(log) = serving.disk.log_mut(&tp) {
                log.set_config(config.log.clone());
            }
            self.partitions.get_mut(&tp).expect("the partition exists").config = config;

            // Lowering `min.insync.replicas` may let the high watermark advance.
            self.advance_high_watermark(&tp, serving);
        }
    }
}

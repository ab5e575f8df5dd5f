//! The one way by which changes of the metadata reach a broker (`BrokerMetadataPublisher`), and what they mean for its
//! replicas (`ReplicaManager.applyDelta`).
//!
//! A change is a metadata record, wherever it comes from. In KRaft mode the broker reads the records in a log
//! (`metadata_log`). In ZooKeeper mode it makes them from what the controller sends (`controller_requests`).

use super::config::{BrokerConfig, ConfigLayers, TopicConfig};
use super::partition::Partition;
use super::purgatory::LEADER;
use super::{Broker, BrokerProcess, Serving};
use crate::base::{OrdMap, SortedMap, SortedSet, TopicPartition};
use crate::cluster::{PartitionRegistration, ResourceType, TopicInfo};
use crate::machine::{Fact, Mutant};
use crate::storage::{Disk, Log};
use crate::wire::MetadataRecord;
use std::sync::Arc;
use uuid::Uuid;

/// The partitions of a topic.
pub(super) fn partitions_of(topic: &TopicInfo) -> Vec<TopicPartition> {
    topic.partitions.keys().map(|index| TopicPartition::new(topic.name.clone(), *index)).collect()
}

/// What records have changed, as far as replicas and configs are concerned.
#[derive(Default)]
pub(super) struct Delta {
    pub(super) partitions: SortedSet<(Uuid, i32)>,
    /// Topics that are gone, each with its partitions.
    pub(super) deleted: SortedMap<Uuid, Vec<TopicPartition>>,
    /// Topics whose configs changed.
    pub(super) configs: SortedSet<Arc<str>>,
    /// Configs of this broker, or of all, changed.
    pub(super) broker_configs: bool,
    /// Topics whose partitions are more, fewer or elsewhere.
    pub(super) topics: SortedSet<Arc<str>>,
    pub(super) has_new_topics: bool,
    /// Configs of a group changed.
    pub(super) group_configs: bool,
    /// Requests of their own change the replicas, as in ZooKeeper mode.
    leaves_replicas: bool,
    /// The cluster's features changed.
    pub(super) features: bool,
}

impl Delta {
    /// The same changes for all but the replicas.
    pub(super) fn without_replicas(self) -> Self {
        Self { leaves_replicas: true, ..self }
    }
}

impl Broker {
    /// Takes a change of the metadata in. [`Broker::publish`] acts on it.
    pub(super) fn take_in(&mut self, record: &MetadataRecord, offset: i64, delta: &mut Delta) {
        self.note(record, delta);
        self.metadata.replay(record, offset);
    }

    /// Notes what a record will have changed.
    fn note(&self, record: &MetadataRecord, delta: &mut Delta) {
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
                let topic = self.metadata.topics().by_id(r.topic_id).expect("a topic is there until it is removed");
                delta.topics.insert(topic.name.clone());
                delta.deleted.insert(r.topic_id, partitions_of(topic));
                delta.partitions.retain(|(id, _)| *id != r.topic_id);
            }
            MetadataRecord::FeatureLevel(_) => delta.features = true,
            // It raises the partition epochs, so leaders have to hear of it.
            MetadataRecord::ClearElr(r) => delta.partitions.extend(self.metadata.topics().with_elr(&r.topic_name)),
            MetadataRecord::Config(r) => match ResourceType::from_value(r.resource_type) {
                Some(ResourceType::Topic) => drop(delta.configs.insert((*r.resource_name).into())),
                Some(ResourceType::Broker) => delta.broker_configs = true,
                Some(ResourceType::Group) => delta.group_configs = true,
                _ => {}
            },
            _ => {}
        }
    }

    /// Opens the logs. From now on the broker acts on changes.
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
        self.reconfigure(serving);
    }

    fn reconfigure(&mut self, serving: &Serving<'_, '_>) {
        self.config = BrokerConfig::new(&ConfigLayers::with_dynamic(&self.metadata, &self.file));
        self.cleaner.configure(&self.config.cleaner, serving.ctx.now());
    }

    /// Acts on changes that were taken in, once the logs are open.
    pub(super) fn publish(&mut self, delta: &Delta, serving: &mut Serving<'_, '_>) {
        if !self.published {
            return;
        }
        if delta.broker_configs {
            self.reconfigure(serving);
        }
        if !delta.topics.is_empty() || delta.group_configs {
            self.tell_coordinators(&delta.topics, delta.has_new_topics, serving);
        }
        if delta.features {
            self.tell_transactions_version(serving);
        }
        if !delta.leaves_replicas {
            self.apply_partitions(delta, serving);
        }
        self.apply_configs(delta, serving);
        if delta.broker_configs || !delta.configs.is_empty() {
            self.look_for_dirt(serving);
        }
        let deleted: Vec<TopicPartition> = delta.deleted.values().flatten().cloned().collect();
        if !deleted.is_empty() {
            self.delete_group_offsets(&deleted, serving);
        }
        self.complete_touched(serving);
    }

    fn apply_partitions(&mut self, delta: &Delta, serving: &mut Serving<'_, '_>) {
        for (topic_id, partitions) in &delta.deleted {
            self.delete_topic(*topic_id, partitions, serving);
        }
        for (topic_id, index) in &delta.partitions {
            let Some(topic) = self.metadata.topics().by_id(*topic_id) else { continue };
            let (name, registration) = (topic.name.clone(), topic.partitions[index].clone());
            self.apply_partition(TopicPartition::new(name, *index), *topic_id, registration, serving);
        }
    }

    /// Takes in what a partition's metadata says of this broker.
    pub(super) fn apply_partition(
        &mut self,
        tp: TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        serving: &mut Serving<'_, '_>,
    ) {
        // The replica has moved away, or its topic was deleted and made again under the same name.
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
            // The controller's answer to AlterPartition was faster and says more.
            return;
        }
        let stays = serving.ctx.is_mutant(Mutant::DeposedLeaderStays) && self.partitions[&tp].leader().is_some();
        if registration.leader == self.id || stays {
            self.lead(&tp, topic_id, registration, serving);
        } else {
            self.follow(&tp, topic_id, registration, is_new, serving);
        }
    }

    /// Takes up a replica with the log that the disk has, or with a new one; false if its directory is offline.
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
        let log = disk.get_mut(id).expect("it was just made");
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

    fn lead(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        serving: &mut Serving<'_, '_>,
    ) {
        self.stop_fetching(topic_id, tp.partition);
        self.alter_partitions.forget(tp);
        // What waits here goes on waiting unless the high watermark moves, also for a leader epoch that is over
        // (`Partition.makeLeader`).
        self.stir(tp);
        let now = serving.ctx.now();
        let log = serving.disk.log_mut(tp).expect("a replica has a log");
        let partition = self.partitions.get_mut(tp).expect("it is there");
        let leader_epoch = registration.leader_epoch;
        if partition.make_leader(self.id, registration, log, now) {
            let start_offset = log.log_end_offset();
            serving.ctx.fact(Fact::BecameLeader { partition: tp.clone(), leader_epoch, start_offset });
        }
        self.advance_high_watermark(tp, serving);
        self.coordinated_partition_led(tp, leader_epoch, serving);
    }

    fn follow(
        &mut self,
        tp: &TopicPartition,
        topic_id: Uuid,
        registration: Arc<PartitionRegistration>,
        is_new: bool,
        serving: &mut Serving<'_, '_>,
    ) {
        self.alter_partitions.forget(tp);
        self.verifications.forget(tp);
        self.touch(tp, LEADER);
        let (leader, leader_epoch) = (registration.leader, registration.leader_epoch);
        let partition = self.partitions.get_mut(tp).expect("it is there");
        let in_isr = registration.isr.contains(&self.id);
        let is_new_epoch = partition.make_follower(registration, is_new);
        self.coordinated_partition_lost(tp, serving);
        // A broker that is being let go would only be in the leaders' way (`isInControlledShutdown`).
        if self.lifecycle.state() == BrokerProcess::PendingControlledShutdown && (leader < 0 || !in_isr) {
            return self.stop_fetching(topic_id, tp.partition);
        }
        if !is_new_epoch {
            return;
        }
        if serving.ctx.is_mutant(Mutant::FollowerTruncatesToHighWatermark)
            && let Some((end, high_watermark)) = serving.disk.log(tp).map(|l| (l.log_end_offset(), l.high_watermark()))
        {
            self.cut(tp, end, high_watermark, serving);
        }
        self.stop_fetching(topic_id, tp.partition);
        if leader >= 0 {
            self.start_fetching(tp, topic_id, leader, leader_epoch);
            serving.ctx.fact(Fact::BecameFollower { partition: tp.clone(), leader, leader_epoch });
        }
    }

    /// The broker has no replica of a partition any more.
    pub(super) fn drop_replica(&mut self, tp: &TopicPartition, topic_id: Uuid, serving: &mut Serving<'_, '_>) {
        self.log_dirs.offline.remove(tp);
        serving.disk.delete(tp);
        self.stop_replica(tp, topic_id, serving);
    }

    /// The broker neither leads nor follows a partition any more.
    pub(super) fn stop_replica(&mut self, tp: &TopicPartition, topic_id: Uuid, serving: &mut Serving<'_, '_>) {
        self.stop_fetching(topic_id, tp.partition);
        self.alter_partitions.forget(tp);
        self.partitions.remove(tp);
        self.verifications.forget(tp);
        self.touch(tp, LEADER);
        self.coordinated_partition_lost(tp, serving);
    }

    fn delete_topic(&mut self, topic_id: Uuid, partitions: &[TopicPartition], serving: &mut Serving<'_, '_>) {
        for tp in partitions {
            // The next topic of this name has configs of its own.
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

    /// Gives logs and partitions of topics whose configs changed the new ones.
    fn apply_configs(&mut self, delta: &Delta, serving: &mut Serving<'_, '_>) {
        if delta.broker_configs {
            self.topic_configs = OrdMap::new();
        }
        for topic in &delta.configs {
            self.topic_configs.remove(topic);
        }
        let touched: Vec<TopicPartition> = match delta.broker_configs {
            true => self.partitions.iter().map(|(tp, _)| tp.clone()).collect(),
            false => delta.configs.iter().flat_map(|topic| self.partitions.of_topic(topic)).cloned().collect(),
        };
        for tp in touched {
            let config = self.topic_config(&tp.topic);
            if self.partitions[&tp].config == config {
                continue;
            }
            if let Some(log) = serving.disk.log_mut(&tp) {
                log.set_config(config.log.clone());
            }
            self.partitions.get_mut(&tp).expect("it is there").config = config;
            // A smaller min.insync.replicas may let the high watermark go.
            self.advance_high_watermark(&tp, serving);
        }
    }
}

//! What a cluster on ZooKeeper needs beside the operations of KRaft.
//!
//! There is no metadata log in that mode. Its controller and brokers still keep a [`Controller`], and fill it with records that
//! they make from znodes and requests. So elections, placement and the rules for ISRs are one code for both modes.

use super::result::text;
use super::{
    ConfigMap, Controller, ControllerSettings, DIRECTORY_LOST, DIRECTORY_MIGRATING, Election, MetadataVersion,
    PartitionChangeBuilder, PartitionRegistration, ResourceType, TopicInfo,
};
use crate::wire::MetadataRecord;
use crate::wire::metadata_records::{ConfigRecord, FeatureLevelRecord};
use uuid::Uuid;

/// The level at which KRaft's rules are those of ZooKeeper mode: a leader that shrinks its ISR keeps its epoch, and there
/// are neither ids of log directories nor eligible leader replicas.
const RULES_OF: &str = "3.6-IV2";

impl Controller {
    /// The metadata of a node in ZooKeeper mode that has heard nothing yet.
    pub fn on_zookeeper(settings: ControllerSettings) -> Self {
        let mut metadata = Self::new(settings);
        metadata.is_on_zookeeper = true;
        let level = MetadataVersion::from_name(RULES_OF).expect("Kafka has this level");
        metadata.features.replay(&FeatureLevelRecord { name: text(MetadataVersion::FEATURE), feature_level: level.0 });
        metadata
    }

    /// The records after which a resource has exactly these configs.
    pub fn records_for_configs(&self, kind: ResourceType, name: &str, set: &ConfigMap) -> Vec<MetadataRecord> {
        let before = self.configs.of(kind, name).cloned().unwrap_or_default();
        let removed = before.keys().filter(|key| !set.contains_key(*key)).map(|key| (key, None));
        let changed = set.iter().filter(|(key, value)| before.get(*key) != Some(value));
        let record = |(key, value): (&std::sync::Arc<str>, _)| {
            ConfigRecord { resource_type: kind as i8, resource_name: text(name), name: text(key), value }.into()
        };
        removed.chain(changed.map(|(key, value)| (key, Some(text(value))))).map(record).collect()
    }

    /// Gives a resource exactly these configs.
    pub fn replace_configs_of(&mut self, kind: ResourceType, name: &str, set: &ConfigMap) {
        self.records_for_configs(kind, name, set).iter().for_each(|record| self.replay(record, 0));
    }

    /// A partition with a leader if it can have one, and without the replicas that are `gone` in its ISR. The last member
    /// stays, gone or not. A reassignment stays as it is.
    pub fn without_replicas(
        &self,
        topic: &TopicInfo,
        partition: &PartitionRegistration,
        gone: impl Fn(i32) -> bool,
    ) -> PartitionRegistration {
        let settled = partition.without_reassignment();
        // One that is shutting down leads on until another can.
        let may_lead = |replica| !gone(replica) && (replica == partition.leader || self.brokers.is_active(replica));
        let mut builder = self.partition_change(topic, &settled, may_lead);
        if self.unclean_election_enabled(&topic.name) {
            builder.election = Election::Unclean;
        }
        builder.target_isr.retain(|replica| !gone(*replica));
        built(builder, partition)
    }

    /// A partition after its reassignment, if that is complete and one of the replicas that stay can lead.
    pub fn after_reassignment(
        &self,
        topic: &TopicInfo,
        partition: &PartitionRegistration,
    ) -> Option<PartitionRegistration> {
        let builder = self.partition_change(topic, partition, |replica| self.brokers.is_active(replica));
        Some(built(builder, partition))
            .filter(|after| partition.is_reassigning() && !after.is_reassigning() && after.has_leader())
    }
}

fn built(
    builder: PartitionChangeBuilder<'_, impl Fn(i32) -> bool>,
    partition: &PartitionRegistration,
) -> PartitionRegistration {
    match builder.build(Uuid::nil(), 0, |_| DIRECTORY_MIGRATING).map(|change| change.record) {
        Some(MetadataRecord::PartitionChange(change)) => partition.merge(&change),
        _ => partition.clone(),
    }
}

impl PartitionRegistration {
    /// The same as if no replica were being added or removed.
    pub fn without_reassignment(&self) -> Self {
        Self { adding_replicas: Vec::new(), removing_replicas: Vec::new(), ..self.clone() }
    }

    /// The record that puts it in the place of whatever was known. The replicas that are `offline` cannot lead, and
    /// Metadata names them so.
    pub fn replacing_record(&self, topic_id: Uuid, index: i32, offline: impl Fn(i32) -> bool) -> MetadataRecord {
        let directory = |replica: &i32| if offline(*replica) { DIRECTORY_LOST } else { DIRECTORY_MIGRATING };
        let placed = Self { directories: self.replicas.iter().map(directory).collect(), ..self.clone() };
        placed.to_record(topic_id, index, MetadataVersion::LATEST).record
    }
}

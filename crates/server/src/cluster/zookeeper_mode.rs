//! Extra metadata operations for ZooKeeper mode.
//!
//! ZooKeeper mode has no metadata log, but its controller and brokers still keep a [`Controller`] and update it with
//! records that they build from znodes and requests. That lets both modes share the code for elections, placement, and
//! ISR changes.

use super::{
    ConfigMap, Controller, ControllerSettings, DIRECTORY_LOST, DIRECTORY_MIGRATING, Election, MetadataVersion,
    PartitionChangeBuilder, PartitionRegistration, ResourceType, TopicInfo,
};
use crate::wire::MetadataRecord;
use crate::wire::metadata_records::{ConfigRecord, FeatureLevelRecord};
use crate::wire::str_bytes;
use uuid::Uuid;

/// The `metadata.version` at which KRaft behaves like ZooKeeper mode: shrinking the ISR doesn't bump the leader epoch,
/// and there are no log directory IDs or eligible leader replicas.
const EQUIVALENT_METADATA_VERSION: &str = "3.6-IV2";

impl Controller {
    /// Creates empty metadata for a node in ZooKeeper mode.
    pub fn on_zookeeper(settings: ControllerSettings) -> Self {
        let mut metadata = Self::new(settings);
        metadata.is_on_zookeeper = true;
        let level =
            MetadataVersion::from_name(EQUIVALENT_METADATA_VERSION).expect("the metadata version should be known");
        metadata
            .features
            .replay(&FeatureLevelRecord { name: str_bytes(MetadataVersion::FEATURE), feature_level: level.0 });
        metadata
    }

    /// Returns the records that replace a resource's configs with `configs`.
    pub fn records_for_configs(&self, kind: ResourceType, name: &str, configs: &ConfigMap) -> Vec<MetadataRecord> {
        let before = self.configs.of(kind, name).cloned().unwrap_or_default();
        let removed = before.keys().filter(|key| !configs.contains_key(*key)).map(|key| (key, None));
        let changed = configs.iter().filter(|(key, value)| before.get(*key) != Some(value));
        let record = |(key, value): (&std::sync::Arc<str>, _)| {
            ConfigRecord { resource_type: kind as i8, resource_name: str_bytes(name), name: str_bytes(key), value }
                .into()
        };
        removed.chain(changed.map(|(key, value)| (key, Some(str_bytes(value))))).map(record).collect()
    }

    /// Replaces a resource's configs with `configs`.
    pub fn replace_configs_of(&mut self, kind: ResourceType, name: &str, configs: &ConfigMap) {
        for record in &self.records_for_configs(kind, name, configs) {
            self.replay(record, 0);
        }
    }

    /// Returns the partition without the `is_removed` replicas in its ISR, electing a leader if possible. The last ISR
    /// member is never removed, and any reassignment is left unchanged.
    pub fn without_replicas(
        &self,
        topic: &TopicInfo,
        partition: &PartitionRegistration,
        is_removed: impl Fn(i32) -> bool,
    ) -> PartitionRegistration {
        let without_reassignment = partition.without_reassignment();
        // A leader that's shutting down keeps leading until another replica can take over.
        let may_lead =
            |replica| !is_removed(replica) && (replica == partition.leader || self.brokers.is_active(replica));
        let mut builder = self.partition_change_builder(topic, &without_reassignment, may_lead);
        if self.unclean_election_enabled(&topic.name) {
            builder.election = Election::Unclean;
        }
        builder.target_isr.retain(|replica| !is_removed(*replica));
        apply_change(builder, partition)
    }

    /// Returns the partition with its reassignment completed, or `None` if it isn't ready or none of the remaining
    /// replicas can lead.
    pub fn after_reassignment(
        &self,
        topic: &TopicInfo,
        partition: &PartitionRegistration,
    ) -> Option<PartitionRegistration> {
        let builder = self.partition_change_builder(topic, partition, |replica| self.brokers.is_active(replica));
        Some(apply_change(builder, partition))
            .filter(|after| partition.is_reassigning() && !after.is_reassigning() && after.has_leader())
    }
}

fn apply_change(
    builder: PartitionChangeBuilder<'_, impl Fn(i32) -> bool>,
    partition: &PartitionRegistration,
) -> PartitionRegistration {
    match builder.build(Uuid::nil(), 0, |_| DIRECTORY_MIGRATING).map(|change| change.record) {
        Some(MetadataRecord::PartitionChange(change)) => partition.merge(&change),
        _ => partition.clone(),
    }
}

impl PartitionRegistration {
    /// Returns a clone with no replicas marked as being added or removed.
    pub fn without_reassignment(&self) -> Self {
        Self { adding_replicas: Vec::new(), removing_replicas: Vec::new(), ..self.clone() }
    }

    /// Returns a record that overwrites the partition's previous state. Replicas that are `is_offline` can't lead, and
    /// Metadata responses report them as offline.
    pub fn replacing_record(&self, topic_id: Uuid, index: i32, is_offline: impl Fn(i32) -> bool) -> MetadataRecord {
        let directory = |replica: &i32| if is_offline(*replica) { DIRECTORY_LOST } else { DIRECTORY_MIGRATING };
        let with_directories = Self { directories: self.replicas.iter().map(directory).collect(), ..self.clone() };
        with_directories.to_record(topic_id, index, MetadataVersion::LATEST).record
    }
}

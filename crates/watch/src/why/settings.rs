//! Looks up the values that settings had at the time of an event.

use super::explainer::Explainer;
use crate::base::{EventId, HostId};
use crate::cluster::config_defs::{broker_config, topic_config};
use crate::cluster::{ConfigControl, Controller, ControllerSettings, ResourceType};
use crate::queries::{consumer_settings, producer_settings};
use crate::sim::World;
use crate::wire::MetadataRecord;
use std::sync::Arc;
use terrarium_model::inspector::Setting;

impl Explainer<'_> {
    /// Returns a node's setting from its dynamic config, the cluster-wide default, its config file, or Kafka's default,
    /// in that order.
    pub(super) fn node_setting(&self, name: &str, node: i32, id: EventId) -> Setting {
        Setting {
            name: name.into(),
            value: setting_value_at(self.world, name, node, None, self.committed_metadata_offset(id)),
        }
    }

    /// Returns a setting of the client on `host`.
    pub(super) fn client_setting(&self, name: &str, host: Option<HostId>) -> Setting {
        let client = self.host_name(host);
        let consumer = self.world.consumer(&client).map(consumer_settings);
        let producer = self.world.producer(&client).map(producer_settings);
        let value = consumer.into_iter().chain(producer).flatten().find(|(known, _)| *known == name);
        Setting { name: name.into(), value: value.map(|(_, value)| value.into()) }
    }

    /// Returns a topic's setting, falling back to the brokers' value.
    pub(super) fn topic_setting(&self, name: &str, topic: &str, id: EventId) -> Setting {
        let node = self.world.brokers().next().map_or(0, |(_, server)| server.id());
        let value = setting_value_at(self.world, name, node, Some(topic), self.committed_metadata_offset(id));
        Setting { name: name.into(), value }
    }
}

/// Returns a setting's value when the metadata log was committed up to `end`. A topic's setting falls back to its
/// broker-level synonyms, such as `log.cleanup.policy` for `cleanup.policy`.
pub fn setting_value_at(world: &World, name: &str, node: i32, topic: Option<&str>, end: i64) -> Option<Arc<str>> {
    let dynamic = configs_at(world, end);
    let dynamic_value = |kind: ResourceType, owner: &str, name: &str| {
        dynamic.of(kind, owner).and_then(|configs| configs.get(name)).cloned()
    };
    let file_value = |name: &str| world.servers().find(|(_, server)| server.id() == node)?.1.file().get(name).cloned();
    let topic_key = topic.and_then(|_| topic_config(name));
    let broker_names: Vec<(&str, i64)> = match topic_key {
        Some(key) => key.synonyms.to_vec(),
        None => vec![(name, 1)],
    };
    let broker_value = |lookup: &dyn Fn(&str) -> Option<Arc<str>>| {
        broker_names.iter().find_map(|&(name, multiplier)| lookup(name).map(|value| scale(value, multiplier)))
    };
    let default = match topic_key {
        Some(key) => key.default,
        None => broker_config(name).and_then(|config| config.default),
    };
    topic
        .and_then(|topic| dynamic_value(ResourceType::Topic, topic, name))
        .or_else(|| broker_value(&|name: &str| dynamic_value(ResourceType::Broker, &node.to_string(), name)))
        .or_else(|| broker_value(&|name: &str| dynamic_value(ResourceType::Broker, "", name)))
        .or_else(|| broker_value(&file_value))
        .or_else(|| default.map(Arc::from))
}

/// Converts a synonym's value to the topic config's unit, such as from hours to milliseconds.
fn scale(value: Arc<str>, multiplier: i64) -> Arc<str> {
    match value.parse::<i64>() {
        Ok(number) if number > 0 => number.saturating_mul(multiplier).to_string().into(),
        _ => value,
    }
}

/// Returns the dynamic configs when the metadata log was committed up to `end`.
fn configs_at(world: &World, end: i64) -> ConfigControl {
    // ZooKeeper keeps no history.
    if world.spec().has_zookeeper() {
        return world.cluster_metadata().map(|metadata| metadata.configs().clone()).unwrap_or_default();
    }
    let logs = world.servers().map(|(_, server)| server.durable().log);
    let Some(log) = logs.max_by_key(|log| log.high_watermark()) else { return ConfigControl::default() };
    // For records that a snapshot replaced, only the snapshot's state is known.
    let snapshot = log.earliest_snapshot().filter(|_| log.start_offset() > 0).and_then(|id| log.snapshot(id));
    let mut configs = snapshot.map_or_else(ConfigControl::default, |snapshot| {
        Controller::from_snapshot(ControllerSettings::new(0, ""), snapshot).configs().clone()
    });
    for batch in log.batches_from(0).take_while(|batch| batch.header.base_offset <= end) {
        for (_, record) in batch.metadata_records() {
            if let MetadataRecord::Config(config) = &record.record {
                configs.replay(config);
            }
        }
    }
    configs
}

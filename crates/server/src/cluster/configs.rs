//! Stores dynamic configs and resolves effective values (Kafka's `ConfigurationControlManager`).
//!
//! Configs can be set on topics, brokers, groups, and client metrics subscriptions. A broker resource with an empty
//! name holds the cluster-wide defaults.

use super::config_defs::{self, ConfigKey, ConfigType};
use super::{Controller, ELR_FEATURE};
use crate::base::{OrdMap, SortedMap};
use crate::wire::metadata_records::ConfigRecord;
use std::sync::Arc;

/// The type of resource that a config belongs to. The discriminants are used in requests and records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceType {
    Topic = 2,
    /// A single broker, or all brokers if the name is empty.
    Broker = 4,
    /// A broker's loggers. The controller doesn't handle these.
    BrokerLogger = 8,
    /// A client-metrics subscription (KIP-714).
    ClientMetrics = 16,
    /// A group (KIP-848).
    Group = 32,
}

impl ResourceType {
    pub fn from_value(value: i8) -> Option<Self> {
        let all = [Self::Topic, Self::Broker, Self::BrokerLogger, Self::ClientMetrics, Self::Group];
        all.into_iter().find(|kind| *kind as i8 == value)
    }
}

/// The source of a config's value. The discriminants are used in responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigSource {
    Topic = 1,
    /// Set dynamically for one broker.
    DynamicBroker = 2,
    /// Set dynamically for all brokers.
    DynamicDefaultBroker = 3,
    /// Set in the broker's properties file.
    StaticBroker = 4,
    Default = 5,
    ClientMetrics = 7,
    Group = 8,
}

/// A config's effective value and its source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveConfig {
    pub name: &'static str,
    pub value: Option<Arc<str>>,
    pub source: ConfigSource,
}

/// The configs that are explicitly set on one resource.
pub type ConfigMap = SortedMap<Arc<str>, Arc<str>>;

/// The dynamic configs of all resources.
#[derive(Clone, Debug, Default)]
pub struct ConfigControl {
    by_resource: OrdMap<(ResourceType, Arc<str>), Arc<ConfigMap>>,
}

impl ConfigControl {
    /// Returns the configs that are set on a resource.
    pub fn of(&self, kind: ResourceType, name: &str) -> Option<&ConfigMap> {
        self.by_resource.get(&(kind, Arc::from(name))).map(|configs| &**configs)
    }

    /// Iterates over the resources that have at least one config set.
    pub fn iter(&self) -> impl Iterator<Item = (&(ResourceType, Arc<str>), &ConfigMap)> {
        self.by_resource.iter().map(|(resource, configs)| (resource, &**configs))
    }

    /// Replays a config record, and drops the resource if it has no configs left.
    pub fn replay(&mut self, record: &ConfigRecord) {
        let Some(kind) = ResourceType::from_value(record.resource_type) else { return };
        let resource = (kind, Arc::from(record.resource_name.as_str()));
        let mut configs = self.by_resource.get(&resource).map(|configs| ConfigMap::clone(configs)).unwrap_or_default();
        match &record.value {
            Some(value) => {
                configs.insert(record.name.as_str().into(), value.as_str().into());
            }
            None => {
                configs.remove(&*record.name);
            }
        }
        if configs.is_empty() {
            self.by_resource.remove(&resource);
        } else {
            self.by_resource.insert(resource, Arc::new(configs));
        }
    }

    /// Removes all of a resource's configs.
    pub fn remove(&mut self, kind: ResourceType, name: &str) {
        self.by_resource.remove(&(kind, Arc::from(name)));
    }
}

impl Controller {
    /// Returns this node's effective configs for a topic with these `overrides`, sorted by name.
    pub fn effective_topic_configs(&self, overrides: &ConfigMap) -> Vec<EffectiveConfig> {
        let listed = config_defs::topic_configs().iter().filter(|key| key.is_listed(overrides));
        listed.map(|key| self.effective_topic_config(key, overrides)).collect()
    }

    /// Returns this node's effective value for one topic config. The topic's override wins, then the
    /// broker-level synonyms from most to least specific, then Kafka's default.
    pub fn effective_topic_config(&self, key: &ConfigKey, overrides: &ConfigMap) -> EffectiveConfig {
        let effective = |value: Option<Arc<str>>, source| EffectiveConfig { name: key.name, value, source };
        if let Some(value) = overrides.get(key.name) {
            return effective(Some(value.clone()), ConfigSource::Topic);
        }
        for (configs, source) in self.broker_layers() {
            for (synonym, unit_ms) in key.synonyms {
                if let Some(value) = configs.and_then(|configs| configs.get(*synonym)) {
                    return effective(Some(to_milliseconds(value, *unit_ms)), source);
                }
            }
        }
        effective(key.default.map(Arc::from), ConfigSource::Default)
    }

    fn topic_value(&self, topic: &str, name: &str) -> Option<Arc<str>> {
        let empty = ConfigMap::new();
        let overrides = self.configs.of(ResourceType::Topic, topic).unwrap_or(&empty);
        self.effective_topic_config(
            config_defs::topic_config(name).expect("the name is a known topic config"),
            overrides,
        )
        .value
    }

    /// Returns a topic's effective `min.insync.replicas`.
    pub fn min_isr(&self, topic: &str) -> usize {
        let value = self.topic_value(topic, "min.insync.replicas");
        value.and_then(|value| value.trim().parse().ok()).unwrap_or(1)
    }

    /// Returns a topic's effective `unclean.leader.election.enable`.
    pub fn unclean_election_enabled(&self, topic: &str) -> bool {
        let value = self.topic_value(topic, "unclean.leader.election.enable");
        value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// Returns `true` if the config is a list, and so supports APPEND and SUBTRACT.
    pub(super) fn is_list_config(kind: ResourceType, name: &str) -> bool {
        config_type(kind, name) == Some(ConfigType::List)
    }

    /// Returns `true` if changing this config clears the eligible leader replicas, which depend on
    /// `min.insync.replicas`.
    pub(super) fn clears_elr(&self, name: &str) -> bool {
        name == "min.insync.replicas" && self.features.level(ELR_FEATURE) >= 1
    }
}

/// Returns a config's type and default.
fn definition(kind: ResourceType, name: &str) -> Option<(ConfigType, Option<&'static str>)> {
    let table = match kind {
        ResourceType::Broker | ResourceType::BrokerLogger => {
            return config_defs::broker_config(name).map(|key| (key.kind, key.default));
        }
        ResourceType::Topic => config_defs::topic_configs(),
        ResourceType::Group => config_defs::group_configs(),
        ResourceType::ClientMetrics => config_defs::client_metrics_configs(),
    };
    config_defs::find(table, name, |key| key.name).map(|key| (key.kind, key.default))
}

fn config_type(kind: ResourceType, name: &str) -> Option<ConfigType> {
    definition(kind, name).map(|(kind, _)| kind)
}

pub(super) fn default_value(kind: ResourceType, name: &str) -> Option<&'static str> {
    definition(kind, name).and_then(|(_, default)| default)
}

fn to_milliseconds(value: &Arc<str>, unit_ms: i64) -> Arc<str> {
    match value.trim().parse::<i64>() {
        Ok(number) if unit_ms != 1 && number >= 0 => number.saturating_mul(unit_ms).to_string().into(),
        _ => value.clone(),
    }
}

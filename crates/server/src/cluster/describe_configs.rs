//! Handles DescribeConfigs (Kafka's `ConfigHelper`).
//!
//! Reports a resource's effective configs on this node, with each value's source and the values that it overrides (its
//! synonyms, KIP-226).

use super::config_defs::{
    self, ConfigType, Scope, is_simulated_broker_config, is_simulated_topic_config, list_parts, unsimulated_reason,
};
use super::configs::ConfigSource;
use super::names::check_topic_name;
use super::result::ApiError;
use super::{ConfigMap, Controller, ResourceType};
use crate::base::SortedSet;
use crate::wire::ErrorCode;
use crate::wire::messages::describe_configs_request::DescribeConfigsResource;
use crate::wire::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use crate::wire::messages::{DescribeConfigsRequest, DescribeConfigsResponse};
use crate::wire::str_bytes;
use std::sync::Arc;

/// Groups of broker configs that express one setting in different units. The first one that's set wins.
const BROKER_SYNONYMS: [&[&str]; 3] = [
    &["log.roll.ms", "log.roll.hours"],
    &["log.roll.jitter.ms", "log.roll.jitter.hours"],
    &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
];

/// Broker configs that are only listed when they're set (`ConfigDef.defineInternal`), starting with those that are
/// newer than Kafka 4.1.
const INTERNAL_CONFIGS: [&str; 29] = [
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "group.share.assignment.interval.ms",
    "group.share.max.assignment.interval.ms",
    "group.share.min.assignment.interval.ms",
    "group.share.max.delivery.count.limit",
    "group.share.min.delivery.count.limit",
    "group.share.max.partition.max.record.locks",
    "group.share.min.partition.max.record.locks",
    "controller.performance.always.log.threshold.ms",
    "controller.performance.sample.period.ms",
    "group.consumer.regex.refresh.interval.ms",
    "group.share.enable",
    "group.share.persister.class.name",
    "internal.metadata.delete.delay.millis",
    "internal.metadata.log.segment.bytes",
    "internal.metadata.max.batch.size.in.bytes",
    "internal.metadata.max.fetch.size.in.bytes",
    "log.initial.task.delay.ms",
    "producer.id.expiration.check.interval.ms",
    "remote.log.manager.task.retry.backoff.max.ms",
    "remote.log.manager.task.retry.backoff.ms",
    "remote.log.manager.task.retry.jitter",
    "server.max.startup.time.ms",
    "share.coordinator.cold.partition.snapshot.interval.ms",
    "share.coordinator.state.topic.prune.interval.ms",
    "unclean.leader.election.interval.ms",
    "unstable.api.versions.enable",
    "unstable.feature.versions.enable",
];

/// The documentation for a config that has no effect, unless `unsimulated_reason` has a more specific reason. Kafka's
/// documentation strings aren't included.
const NOT_SIMULATED: &str = "This config isn't simulated. Its value is stored but has no effect.";

/// A config's value from one source.
struct Synonym {
    name: Arc<str>,
    value: Option<Arc<str>>,
    source: ConfigSource,
}

/// A config's effective value and metadata.
struct DescribedConfig {
    name: Arc<str>,
    kind: Option<ConfigType>,
    value: Option<Arc<str>>,
    synonyms: Vec<Synonym>,
    read_only: bool,
    is_simulated: bool,
}

impl Controller {
    /// Handles DescribeConfigs from this node's point of view.
    pub fn describe_configs(&self, request: &DescribeConfigsRequest) -> DescribeConfigsResponse {
        let results = request.resources.iter().map(|resource| {
            // Kafka sends an empty message here instead of null.
            let result = DescribeConfigsResult::default()
                .with_error_message(Some(str_bytes("")))
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            match self.describe_resource(resource) {
                Ok(configs) => {
                    let is_requested = |described: &DescribedConfig| match &resource.configuration_keys {
                        Some(keys) if !keys.is_empty() => keys.iter().any(|key| **key == *described.name),
                        _ => true,
                    };
                    let entries = configs.into_iter().filter(is_requested).map(|config| config.into_result(request));
                    result.with_configs(entries.collect())
                }
                Err(rejection) => {
                    let message = rejection.wire_message().unwrap_or_default();
                    result.with_error_code(rejection.error.0).with_error_message(Some(message))
                }
            }
        });
        DescribeConfigsResponse::default().with_results(results.collect())
    }

    fn describe_resource(&self, resource: &DescribeConfigsResource) -> Result<Vec<DescribedConfig>, ApiError> {
        let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
        let name = &*resource.resource_name;
        let empty = ConfigMap::new();
        let overrides = |kind| self.configs.of(kind, name).unwrap_or(&empty);
        match ResourceType::from_value(resource.resource_type) {
            Some(ResourceType::Topic) => {
                check_topic_name(name)?;
                self.topics.by_name(name).ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?;
                Ok(self.describe_topic(overrides(ResourceType::Topic)))
            }
            Some(ResourceType::Broker) if name.is_empty() => Ok(self.describe_broker_defaults()),
            Some(ResourceType::Broker) => {
                self.check_own_id(name, " or empty string")?;
                Ok(self.describe_broker())
            }
            // A simulated broker has no application log, so it has no loggers.
            Some(ResourceType::BrokerLogger) => self.check_own_id(name, "").map(|()| Vec::new()),
            Some(ResourceType::ClientMetrics) if name.is_empty() => {
                Err(invalid("Client metrics subscription name must not be empty".into()))
            }
            Some(ResourceType::ClientMetrics) => Ok(describe_client_metrics(overrides(ResourceType::ClientMetrics))),
            Some(ResourceType::Group) if name.is_empty() => Err(invalid("Group name must not be empty".into())),
            Some(ResourceType::Group) => Ok(self.describe_group(overrides(ResourceType::Group))),
            None => Err(invalid(format!("Unexpected resource type UNKNOWN for resource {name}"))),
        }
    }

    fn check_own_id(&self, name: &str, alternative: &str) -> Result<(), ApiError> {
        let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
        let node_id = self.settings.node_id;
        match name.parse::<i32>() {
            Ok(id) if id == node_id => Ok(()),
            Ok(_) => {
                Err(invalid(format!("Unexpected broker id, expected {node_id}{alternative}, but received {name}")))
            }
            Err(_) => Err(invalid(format!("Broker id must be an integer, but it is: {name}"))),
        }
    }

    fn describe_topic(&self, overrides: &ConfigMap) -> Vec<DescribedConfig> {
        let describe = |key: &config_defs::ConfigKey, value: Option<Arc<str>>| {
            let value = value.map(|value| format_value(key.kind, &value));
            let topic_override = overrides.get(key.name).map(|_| (ConfigSource::Topic, value.clone()));
            let mut synonyms: Vec<Synonym> =
                topic_override.into_iter().map(|source_and_value| Synonym::new(key.name, source_and_value)).collect();
            if let Some((broker_config, _)) = key.synonyms.first() {
                synonyms.extend(self.broker_config_synonyms(broker_config));
            }
            let is_simulated = is_simulated_topic_config(key.name);
            DescribedConfig {
                name: key.name.into(),
                kind: Some(key.kind),
                value,
                synonyms,
                read_only: false,
                is_simulated,
            }
        };
        let listed = config_defs::topic_configs().iter().filter(|key| key.is_listed(overrides));
        listed.map(|key| describe(key, self.effective_topic_config(key, overrides).value)).collect()
    }

    fn describe_group(&self, overrides: &ConfigMap) -> Vec<DescribedConfig> {
        let describe = |key: &config_defs::ConfigKey| {
            let broker_key = config_defs::broker_config(&format!("group.{}", key.name));
            let default = broker_key.and_then(|broker_key| self.effective_broker_config(broker_key.name));
            let value = overrides.get(key.name).cloned().or(default).or_else(|| key.default.map(Arc::from));
            let value = value.map(|value| format_value(key.kind, &value));
            let source = if overrides.contains_key(key.name) { ConfigSource::Group } else { ConfigSource::Default };
            let mut synonyms = vec![Synonym::new(key.name, (source, value.clone()))];
            // The configs of share groups follow Kafka 4.4, which also lists where their defaults come from.
            if key.name.starts_with("share.") || key.name.starts_with("errors.") {
                synonyms.truncate(usize::from(overrides.contains_key(key.name)));
                match broker_key {
                    Some(broker_key) => synonyms.extend(self.broker_config_synonyms(broker_key.name)),
                    None => synonyms.push(Synonym::new(key.name, (ConfigSource::Default, key.default.map(Arc::from)))),
                }
            }
            let (read_only, is_simulated) = (false, config_defs::is_simulated_config(ResourceType::Group, key.name));
            DescribedConfig { name: key.name.into(), kind: Some(key.kind), value, synonyms, read_only, is_simulated }
        };
        config_defs::group_configs().iter().map(describe).collect()
    }

    /// Describes all of this broker's configs, including any static or dynamic ones that Kafka doesn't define.
    fn describe_broker(&self) -> Vec<DescribedConfig> {
        let listed = config_defs::broker_configs().iter().filter(|key| !INTERNAL_CONFIGS.contains(&key.name));
        let known = listed.map(|key| Arc::from(key.name));
        let configured =
            self.broker_layers().into_iter().flat_map(|(configs, _)| configs).flat_map(|configs| configs.keys());
        let names: SortedSet<Arc<str>> = known.chain(configured.cloned()).collect();
        let describe = |name: Arc<str>| {
            let key = config_defs::broker_config(&name);
            let value = self.effective_broker_config(&name);
            let synonyms = self.broker_config_synonyms(&name);
            described_broker_config(name, key, value, synonyms)
        };
        names.into_iter().map(describe).collect()
    }

    /// Describes the cluster-wide dynamic broker configs.
    fn describe_broker_defaults(&self) -> Vec<DescribedConfig> {
        let defaults = self.configs.of(ResourceType::Broker, "").into_iter().flatten();
        let describe = |(name, value): (&Arc<str>, &Arc<str>)| {
            let mut synonyms = self.broker_config_synonyms(name);
            synonyms.retain(|synonym| synonym.source == ConfigSource::DynamicDefaultBroker);
            described_broker_config(name.clone(), config_defs::broker_config(name), Some(value.clone()), synonyms)
        };
        defaults.map(describe).collect()
    }

    /// Returns the sources of broker configs, highest precedence first. Kafka's defaults apply after all of them.
    pub(super) fn broker_layers(&self) -> [(Option<&ConfigMap>, ConfigSource); 3] {
        let per_broker = self.configs.of(ResourceType::Broker, &self.settings.node_id.to_string());
        [
            (per_broker, ConfigSource::DynamicBroker),
            (self.configs.of(ResourceType::Broker, ""), ConfigSource::DynamicDefaultBroker),
            (Some(&self.settings.static_configs), ConfigSource::StaticBroker),
        ]
    }

    /// Returns a broker config's effective value. If a layer sets one of its synonyms, the lower layers are ignored.
    fn effective_broker_config(&self, name: &str) -> Option<Arc<str>> {
        for (configs, _) in self.broker_layers() {
            let Some(configs) = configs else { continue };
            if let Some(value) = configs.get(name) {
                return Some(value.clone());
            }
            if synonym_group(name).iter().any(|other| configs.contains_key(*other)) {
                break;
            }
        }
        config_defs::broker_config(name).and_then(|key| key.default).map(Arc::from)
    }

    /// Returns the values of a broker config and its synonyms in precedence order, starting at the config's own first
    /// value.
    fn broker_config_synonyms(&self, name: &str) -> Vec<Synonym> {
        let names = synonym_group(name);
        let names: Vec<&str> = if names.is_empty() { vec![name] } else { names.to_vec() };
        let mut synonyms = Vec::new();
        for (configs, source) in self.broker_layers() {
            for name in &names {
                let value = configs.and_then(|configs| configs.get(*name));
                synonyms.extend(value.map(|value| Synonym::new(name, (source, Some(value.clone())))));
            }
        }
        for name in &names {
            let default = config_defs::broker_config(name).and_then(|key| key.default);
            synonyms.extend(default.map(|value| Synonym::new(name, (ConfigSource::Default, Some(value.into())))));
        }
        let first = synonyms.iter().position(|synonym| &*synonym.name == name).unwrap_or(synonyms.len());
        synonyms.split_off(first)
    }
}

fn described_broker_config(
    name: Arc<str>,
    key: Option<&config_defs::BrokerConfigKey>,
    value: Option<Arc<str>>,
    synonyms: Vec<Synonym>,
) -> DescribedConfig {
    let value = value.map(|value| key.map_or(value.clone(), |key| format_value(key.kind, &value)));
    let read_only = key.is_none_or(|key| key.scope == Scope::ReadOnly);
    let is_simulated = is_simulated_broker_config(&name);
    DescribedConfig { name, kind: key.map(|key| key.kind), value, synonyms, read_only, is_simulated }
}

fn describe_client_metrics(overrides: &ConfigMap) -> Vec<DescribedConfig> {
    let describe = |key: &config_defs::ConfigKey| {
        let value = overrides.get(key.name).cloned().or_else(|| key.default.map(Arc::from));
        let value = value.map(|value| format_value(key.kind, &value));
        let configured = overrides.get(key.name).map(|_| (ConfigSource::ClientMetrics, value.clone()));
        let synonyms =
            configured.into_iter().map(|source_and_value| Synonym::new(key.name, source_and_value)).collect();
        let read_only = false;
        DescribedConfig { name: key.name.into(), kind: Some(key.kind), value, synonyms, read_only, is_simulated: false }
    };
    config_defs::client_metrics_configs().iter().map(describe).collect()
}

/// Returns the config's synonym group, including the config itself, or an empty slice if it has no synonyms.
fn synonym_group(name: &str) -> &'static [&'static str] {
    if name == "log.flush.interval.ms" {
        return &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"];
    }
    BROKER_SYNONYMS.into_iter().find(|names| names.contains(&name)).unwrap_or_default()
}

impl Synonym {
    fn new(name: &str, (source, value): (ConfigSource, Option<Arc<str>>)) -> Self {
        Self { name: name.into(), value, source }
    }
}

impl DescribedConfig {
    fn into_result(self, request: &DescribeConfigsRequest) -> DescribeConfigsResourceResult {
        // Treat unknown configs as sensitive, because one could be a plugin's password.
        let is_sensitive = self.kind.is_none_or(|kind| kind == ConfigType::Password);
        let visible_value = |value: Option<&Arc<str>>| value.filter(|_| !is_sensitive).map(|value| str_bytes(value));
        let source = self.synonyms.first().map_or(ConfigSource::Default, |synonym| synonym.source);
        let synonym = |synonym: &Synonym| {
            DescribeConfigsSynonym::default()
                .with_name(str_bytes(&synonym.name))
                .with_value(visible_value(synonym.value.as_ref()))
                .with_source(synonym.source as i8)
        };
        let synonyms = self.synonyms.iter().filter(|_| request.include_synonyms).map(synonym).collect();
        let reason = unsimulated_reason(&self.name).unwrap_or(NOT_SIMULATED);
        DescribeConfigsResourceResult::default()
            .with_name(str_bytes(&self.name))
            .with_value(visible_value(self.value.as_ref()))
            .with_read_only(self.read_only)
            .with_config_source(source as i8)
            .with_is_sensitive(is_sensitive)
            .with_synonyms(synonyms)
            .with_config_type(self.kind.map_or(0, config_type_code))
            .with_documentation((request.include_documentation && !self.is_simulated).then(|| str_bytes(reason)))
    }
}

/// Formats a value the way Kafka does after parsing it (`parseType`, then `ConfigDef.convertToString`).
fn format_value(kind: ConfigType, value: &Arc<str>) -> Arc<str> {
    let trimmed = value.trim();
    match kind {
        ConfigType::Boolean => trimmed.to_ascii_lowercase().into(),
        ConfigType::Int | ConfigType::Long | ConfigType::Short => {
            trimmed.parse::<i64>().map_or(value.clone(), |number| number.to_string().into())
        }
        ConfigType::Double => trimmed.parse().map_or(value.clone(), |number| double_text(number).into()),
        ConfigType::List => list_parts(value).collect::<Vec<_>>().join(",").into(),
        ConfigType::Password => value.clone(),
        ConfigType::Class | ConfigType::String => trimmed.into(),
    }
}

/// Formats a number like Java's `Double.toString`.
pub fn double_text(number: f64) -> String {
    if number == 0.0 || (1e-3..1e7).contains(&number.abs()) {
        return format!("{number:?}");
    }
    let text = format!("{number:E}");
    match text.split_once('E') {
        Some((mantissa, exponent)) if !mantissa.contains('.') => format!("{mantissa}.0E{exponent}"),
        _ => text,
    }
}

/// Returns the `DescribeConfigsResponse.ConfigType` code. Code 0 means unknown.
fn config_type_code(kind: ConfigType) -> i8 {
    match kind {
        ConfigType::Boolean => 1,
        ConfigType::String => 2,
        ConfigType::Int => 3,
        ConfigType::Short => 4,
        ConfigType::Long => 5,
        ConfigType::Double => 6,
        ConfigType::List => 7,
        ConfigType::Class => 8,
        ConfigType::Password => 9,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_values_like_java() {
        for (kind, value, text) in [
            (ConfigType::Double, "1.7976931348623157E308", "1.7976931348623157E308"),
            (ConfigType::Double, "0.50", "0.5"),
            (ConfigType::Double, "10000000", "1.0E7"),
            (ConfigType::Boolean, " TRUE ", "true"),
            (ConfigType::Long, "007", "7"),
            (ConfigType::List, "compact, delete", "compact,delete"),
        ] {
            assert_eq!(&*format_value(kind, &value.into()), text);
        }
    }

    #[test]
    fn every_internal_config_is_defined() {
        assert!(INTERNAL_CONFIGS.iter().all(|name| config_defs::broker_config(name).is_some()));
    }
}

//! Handles IncrementalAlterConfigs (KIP-339) and AlterConfigs, and validates the configs of new topics.
//!
//! The controller validates topic, group, and client metrics configs against their definitions. For broker configs, it
//! only validates the resource name, because a broker checks the values before forwarding the request
//! ([`check_dynamic_broker_configs`]). Unknown broker configs are stored, since they may belong to a plugin.
//!
//! In Kafka, the broker also rejects duplicate resources, duplicate keys, and null values. Those checks are in this
//! module instead, because every request passes through it.

use super::config_defs::{self, Scope};
use super::configs::default_value;
use super::names::check_topic_name;
use super::result::{ApiError, v0};
use super::{ConfigMap, Controller, Outcome, ResourceType};
use crate::base::{SortedMap, SortedSet};
use crate::wire::messages::incremental_alter_configs_request::AlterConfigsResource;
use crate::wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use crate::wire::messages::{
    AlterConfigsRequest, AlterConfigsResponse, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
    alter_configs_request as legacy_request, alter_configs_response as legacy_response,
};
use crate::wire::metadata_records::{ClearElrRecord, ConfigRecord};
use crate::wire::{ErrorCode, VersionedRecord, str_bytes};
use std::sync::Arc;

const MAX_VALUE_LEN: usize = i16::MAX as usize;

/// The operation codes in an IncrementalAlterConfigs request (`AlterConfigOp.OpType`).
pub(crate) mod config_op {
    pub(crate) const SET: i8 = 0;
    pub(crate) const DELETE: i8 = 1;
    pub(crate) const APPEND: i8 = 2;
    pub(crate) const SUBTRACT: i8 = 3;
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum ConfigOp<'a> {
    Set(&'a str),
    Delete,
    Append(&'a str),
    Subtract(&'a str),
}

impl Controller {
    /// Handles IncrementalAlterConfigs.
    pub fn incremental_alter_configs(
        &self,
        request: &IncrementalAlterConfigsRequest,
    ) -> Outcome<IncrementalAlterConfigsResponse> {
        let mut records = Vec::new();
        let resource_of = |resource: &AlterConfigsResource| (resource.resource_type, resource.resource_name.clone());
        let responses = request.resources.iter().map(|resource| {
            let response = AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            let is_duplicate =
                request.resources.iter().filter(|other| resource_of(other) == resource_of(resource)).count() > 1;
            let altered = if is_duplicate {
                Err(ApiError::new(ErrorCode::INVALID_REQUEST, "Each resource must appear at most once."))
            } else {
                self.alter_resource(resource)
            };
            match altered {
                Ok(altered) => {
                    records.extend(altered);
                    response.with_error_message(None)
                }
                Err(rejection) => {
                    response.with_error_code(rejection.error.0).with_error_message(rejection.wire_message())
                }
            }
        });
        let response = IncrementalAlterConfigsResponse::default().with_responses(responses.collect());
        if request.validate_only { Outcome::unchanged(response) } else { Outcome { records, response } }
    }

    /// Handles AlterConfigs, which replaces all of a resource's configs. Any config that the request omits is deleted.
    pub fn alter_configs(&self, request: &AlterConfigsRequest) -> Outcome<AlterConfigsResponse> {
        let mut records = Vec::new();
        let responses = request.resources.iter().map(|resource| {
            let response = legacy_response::AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone());
            match self.replace_configs(resource) {
                Ok(altered) => {
                    records.extend(altered);
                    response.with_error_message(None)
                }
                Err(rejection) => {
                    response.with_error_code(rejection.error.0).with_error_message(rejection.wire_message())
                }
            }
        });
        let response = AlterConfigsResponse::default().with_responses(responses.collect());
        if request.validate_only { Outcome::unchanged(response) } else { Outcome { records, response } }
    }

    fn replace_configs(
        &self,
        resource: &legacy_request::AlterConfigsResource,
    ) -> Result<Vec<VersionedRecord>, ApiError> {
        let kind = resource_type(resource.resource_type)?;
        let nulls = resource.configs.iter().filter(|config| config.value.is_none()).map(|config| &*config.name);
        check_no_nulls(nulls.collect())?;
        let is_listed = |name: &str| resource.configs.iter().any(|config| &*config.name == name);
        let entries =
            resource.configs.iter().map(|config| (&*config.name, config.value.as_deref().unwrap_or_default()));
        let mut ops: Vec<(&str, ConfigOp<'_>)> = entries.map(|(name, value)| (name, ConfigOp::Set(value))).collect();
        let current = self.configs.of(kind, &resource.resource_name).into_iter().flat_map(|configs| configs.keys());
        ops.extend(current.filter(|name| !is_listed(name)).map(|name| (&**name, ConfigOp::Delete)));
        self.alter_config_ops(kind, &resource.resource_name, &ops, false)
    }

    fn alter_resource(&self, resource: &AlterConfigsResource) -> Result<Vec<VersionedRecord>, ApiError> {
        let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
        let kind = resource_type(resource.resource_type)?;
        let names: SortedSet<&str> = resource.configs.iter().map(|config| &*config.name).collect();
        if names.len() < resource.configs.len() {
            return Err(invalid("Error due to duplicate config keys".into()));
        }
        let nulls = resource
            .configs
            .iter()
            .filter(|config| config.config_operation != config_op::DELETE && config.value.is_none());
        check_no_nulls(nulls.map(|config| &*config.name).collect())?;
        let mut ops = Vec::new();
        for config in &resource.configs {
            let value = config.value.as_deref().unwrap_or_default();
            let op = match config.config_operation {
                config_op::SET => ConfigOp::Set(value),
                config_op::DELETE => ConfigOp::Delete,
                config_op::APPEND => ConfigOp::Append(value),
                config_op::SUBTRACT => ConfigOp::Subtract(value),
                _ => return Err(ErrorCode::UNKNOWN_SERVER_ERROR.into()),
            };
            ops.push((&*config.name, op));
        }
        self.alter_config_ops(kind, &resource.resource_name, &ops, false)
    }

    /// Validates a new topic's configs and returns their records.
    pub(super) fn new_topic_config_records(
        &self,
        topic: &str,
        configs: &SortedMap<&str, Option<&str>>,
    ) -> Result<Vec<VersionedRecord>, ApiError> {
        let nulls: Vec<&str> = configs.iter().filter(|(_, value)| value.is_none()).map(|(name, _)| *name).collect();
        if !nulls.is_empty() {
            let message = format!("Null value not supported for topic configs: {}", nulls.join(","));
            return Err(ApiError::new(ErrorCode::INVALID_CONFIG, message));
        }
        let ops: Vec<(&str, ConfigOp<'_>)> =
            configs.iter().filter_map(|(name, value)| Some((*name, ConfigOp::Set((*value)?)))).collect();
        if ops.is_empty() { Ok(Vec::new()) } else { self.alter_config_ops(ResourceType::Topic, topic, &ops, true) }
    }

    fn alter_config_ops(
        &self,
        kind: ResourceType,
        name: &str,
        ops: &[(&str, ConfigOp<'_>)],
        is_new: bool,
    ) -> Result<Vec<VersionedRecord>, ApiError> {
        let mut configs = self.configs.of(kind, name).cloned().unwrap_or_default();
        let mut changes: Vec<(&str, Option<Arc<str>>)> = Vec::new();
        for (key, op) in ops {
            let current = configs.get(*key).cloned();
            let value = apply_op(kind, key, current.as_ref(), op)?;
            // Write a broker config even if it's unchanged: the record triggers a reload, and a password file may have
            // changed.
            if value != current || kind == ResourceType::Broker {
                changes.push((key, value));
            }
        }
        for (key, value) in &changes {
            self.check_min_isr_change(kind, name, key, value.is_some())?;
            match value {
                Some(value) if value.len() > MAX_VALUE_LEN => {
                    return Err(invalid_config(format!(
                        "The configuration value cannot be added because it exceeds the maximum value size of \
                         {MAX_VALUE_LEN} bytes."
                    )));
                }
                Some(value) => {
                    configs.insert((*key).into(), value.clone());
                }
                None => {
                    configs.remove(*key);
                }
            }
        }
        self.check_configs(kind, name, &configs)?;
        if !is_new {
            self.check_resource_exists(kind, name)?;
        }
        Ok(self.config_records(kind, name, changes))
    }

    fn config_records(
        &self,
        kind: ResourceType,
        name: &str,
        changes: Vec<(&str, Option<Arc<str>>)>,
    ) -> Vec<VersionedRecord> {
        let clears_elr = changes.iter().any(|(key, _)| self.clears_elr(key));
        let record = |(key, value): (&str, Option<Arc<str>>)| {
            v0(ConfigRecord {
                resource_type: kind as i8,
                resource_name: str_bytes(name),
                name: str_bytes(key),
                value: value.as_deref().map(str_bytes),
            })
        };
        let mut records: Vec<VersionedRecord> = changes.into_iter().map(record).collect();
        if clears_elr {
            let topic_name = if kind == ResourceType::Topic { str_bytes(name) } else { str_bytes("") };
            records.push(v0(ClearElrRecord { topic_name }));
        }
        records
    }

    /// Requires `min.insync.replicas` to stay set at the cluster level while ELR is enabled, because all brokers must
    /// agree on its value.
    fn check_min_isr_change(&self, kind: ResourceType, name: &str, key: &str, is_set: bool) -> Result<(), ApiError> {
        if kind != ResourceType::Broker || !self.clears_elr(key) {
            return Ok(());
        }
        let reject = |message: &str| Err(invalid_config(format!("{message} while ELR is enabled.")));
        match (name, is_set) {
            ("", true) => Ok(()),
            ("", false) => reject("Cluster-level min.insync.replicas cannot be removed"),
            _ => reject("Broker-level min.insync.replicas cannot be altered"),
        }
    }

    /// Validates the full set of configs that a resource will have after the change
    /// (`ControllerConfigurationValidator`).
    fn check_configs(&self, kind: ResourceType, name: &str, configs: &ConfigMap) -> Result<(), ApiError> {
        let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
        match kind {
            ResourceType::Topic if name.is_empty() => Err(invalid("Default topic resources are not allowed.".into())),
            ResourceType::Topic => {
                check_topic_name(name)?;
                check_topic_configs(configs).map_err(invalid_config)
            }
            ResourceType::Broker | ResourceType::BrokerLogger => match name.parse::<i32>() {
                _ if name.is_empty() => Ok(()),
                Ok(id) if id < 0 => Err(invalid("Invalid negative broker ID.".into())),
                Ok(_) => Ok(()),
                Err(_) => Err(invalid("Unable to parse broker name as a base 10 number.".into())),
            },
            ResourceType::ClientMetrics if name.is_empty() => Err(invalid("Subscription name can't be empty".into())),
            ResourceType::ClientMetrics => check_client_metrics_configs(configs),
            ResourceType::Group if name.is_empty() => Err(invalid("Default group resources are not allowed.".into())),
            ResourceType::Group => {
                check_names(configs, config_defs::group_configs(), "group").map_err(invalid_config)?;
                check_values(configs, config_defs::group_configs().iter()).map_err(invalid_config)?;
                self.check_group_bounds(configs).map_err(invalid_config)
            }
        }
    }

    /// Checks that a group's configs are within the broker's limits.
    fn check_group_bounds(&self, configs: &ConfigMap) -> Result<(), String> {
        let number = |name: &str| {
            let configured = self.settings.static_configs.get(name).map(|value| value.to_string());
            let value = configured.or_else(|| config_defs::broker_config(name)?.default.map(str::to_string));
            value.and_then(|value| value.parse::<i64>().ok())
        };
        for (name, value) in configs {
            let Some((kind, rest)) = name.split_once('.') else { continue };
            if &**name == "errors.deadletterqueue.topic.name" && value.trim().starts_with("__") {
                return Err(format!("{name}: DLQ topic name must not start with '__'"));
            }
            let Ok(value) = value.trim().parse::<i64>() else { continue };
            let bound = |side: &str| number(&format!("group.share.{side}.{rest}")).filter(|_| kind == "share");
            if let Some((min, max)) =
                bound("min").zip(bound("max")).filter(|(min, max)| !(*min..=*max).contains(&value))
            {
                return Err(format!("{name} must be in the range {min} to {max} inclusive."));
            }
            for (side, comparison) in [("min", "greater than or equal to"), ("max", "less than or equal to")] {
                let bound_name = format!("group.{kind}.{side}.{rest}");
                let is_out_of_bounds = |bound| if side == "min" { value < bound } else { value > bound };
                if number(&bound_name).is_some_and(is_out_of_bounds) {
                    return Err(format!("{name} must be {comparison} {bound_name}"));
                }
            }
        }
        Ok(())
    }

    fn check_resource_exists(&self, kind: ResourceType, name: &str) -> Result<(), ApiError> {
        match kind {
            ResourceType::Topic if self.topics.by_name(name).is_none() => {
                Err(ApiError::new(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, format!("The topic '{name}' does not exist.")))
            }
            ResourceType::Broker if !name.is_empty() => {
                let is_registered = name.parse().is_ok_and(|id| self.brokers.has_node(id));
                let message = || format!("No node with id {name} found.");
                if is_registered { Ok(()) } else { Err(ApiError::new(ErrorCode::BROKER_ID_NOT_REGISTERED, message())) }
            }
            _ => Ok(()),
        }
    }
}

fn resource_type(value: i8) -> Result<ResourceType, ApiError> {
    match ResourceType::from_value(value) {
        Some(ResourceType::BrokerLogger) | None => {
            Err(ApiError::new(ErrorCode::INVALID_REQUEST, format!("Unknown resource type {value}")))
        }
        Some(kind) => Ok(kind),
    }
}

fn check_no_nulls(nulls: Vec<&str>) -> Result<(), ApiError> {
    if nulls.is_empty() {
        return Ok(());
    }
    let message = format!("Null value not supported for : {}", nulls.join(", "));
    Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
}

fn invalid_config(message: String) -> ApiError {
    ApiError::new(ErrorCode::INVALID_CONFIG, message)
}

/// Returns a config's value after applying `op`.
fn apply_op(
    kind: ResourceType,
    key: &str,
    current: Option<&Arc<str>>,
    op: &ConfigOp<'_>,
) -> Result<Option<Arc<str>>, ApiError> {
    let (operand, is_append) = match op {
        ConfigOp::Set(value) => return Ok(Some((*value).into())),
        ConfigOp::Delete => return Ok(None),
        ConfigOp::Append(operand) => (operand, true),
        ConfigOp::Subtract(operand) => (operand, false),
    };
    if !Controller::is_list_config(kind, key) {
        let name = if is_append { "APPEND" } else { "SUBTRACT" };
        return Err(invalid_config(format!("Can't {name} to key {key} because its type is not LIST.")));
    }
    let current = current.map(|value| &**value).or_else(|| default_value(kind, key)).unwrap_or_default();
    let mut parts: Vec<&str> = config_defs::list_parts(current).collect();
    for part in operand.split(',') {
        match parts.iter().position(|other| *other == part) {
            None if is_append => parts.push(part),
            Some(index) if !is_append => {
                parts.remove(index);
            }
            _ => {}
        }
    }
    Ok(Some(parts.join(",").into()))
}

/// Rejects unknown config names.
fn check_names(
    configs: &ConfigMap,
    table: &'static [config_defs::ConfigKey],
    resource_kind: &str,
) -> Result<(), String> {
    let unknown = |name: &&Arc<str>| config_defs::find(table, name, |key| key.name).is_none();
    configs.keys().find(unknown).map_or(Ok(()), |name| Err(format!("Unknown {resource_kind} config name: {name}")))
}

/// Validates the values in definition order.
fn check_values<'a>(
    configs: &ConfigMap,
    mut keys: impl Iterator<Item = &'a config_defs::ConfigKey>,
) -> Result<(), String> {
    keys.try_for_each(|key| configs.get(key.name).map_or(Ok(()), |value| key.check(value)))
}

/// Validates a topic's configs, both individually and in combination (`LogConfig.validate`).
fn check_topic_configs(configs: &ConfigMap) -> Result<(), String> {
    check_names(configs, config_defs::topic_configs(), "topic")?;
    check_values(configs, config_defs::topic_configs_as_checked())?;
    let number = |name: &str| {
        let value = configs.get(name).map(|value| &**value);
        let value = value.or_else(|| config_defs::topic_config(name)?.default);
        value.and_then(|value| value.trim().parse::<i64>().ok()).expect("the value was already validated")
    };
    let (min_lag, max_lag) = (number("min.compaction.lag.ms"), number("max.compaction.lag.ms"));
    if min_lag > max_lag {
        return Err(format!(
            "conflict topic config setting min.compaction.lag.ms ({min_lag}) > max.compaction.lag.ms ({max_lag})"
        ));
    }
    if configs.get("remote.storage.enable").is_some_and(|value| value.trim().eq_ignore_ascii_case("true")) {
        return Err(
            "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log \
                    storage."
                .into(),
        );
    }
    Ok(())
}

fn check_client_metrics_configs(configs: &ConfigMap) -> Result<(), ApiError> {
    let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
    let find_key = |name: &str| config_defs::find(config_defs::client_metrics_configs(), name, |key| key.name);
    for (name, value) in configs {
        let key = find_key(name).ok_or_else(|| invalid(format!("Unknown client metrics configuration: {name}")))?;
        key.check(value).map_err(invalid_config)?;
        let interval = value.trim().parse::<i64>().unwrap_or_default();
        if key.name == "interval.ms" && !(100..=3_600_000).contains(&interval) {
            let message = "interval must be between 100 and 3600000 (1 hour)";
            return Err(invalid(format!("Invalid value {value} for interval.ms, {message}")));
        }
    }
    Ok(())
}

/// Validates dynamic broker configs, as a broker does before forwarding the request. If `per_broker` is `false`, the
/// configs are cluster-wide defaults. Unknown names are accepted.
///
/// # Errors
/// Returns INVALID_REQUEST with Kafka's message.
pub fn check_dynamic_broker_configs<'a>(
    per_broker: bool,
    configs: impl IntoIterator<Item = (&'a str, &'a str)> + Clone,
) -> Result<(), ApiError> {
    let invalid = |message: String| ApiError::new(ErrorCode::INVALID_REQUEST, message);
    let in_scope = |scope: Scope| {
        let known = configs.clone().into_iter().filter_map(|(name, _)| config_defs::broker_config(name));
        let names: Vec<&str> = known.filter(|key| key.scope == scope).map(|key| key.name).collect();
        (!names.is_empty()).then(|| format!("Set({})", names.join(", ")))
    };
    if let Some(names) = in_scope(Scope::ReadOnly) {
        return Err(invalid(format!("Cannot update these configs dynamically: {names}")));
    }
    if let Some(names) = in_scope(Scope::PerBroker).filter(|_| !per_broker) {
        let message = "Cannot update these configs at default cluster level, broker id must be specified";
        return Err(invalid(format!("{message}: {names}")));
    }
    configs.into_iter().try_for_each(|(name, value)| match config_defs::broker_config(name) {
        Some(key) => key.check(value).map_err(invalid),
        None => Ok(()),
    })
}

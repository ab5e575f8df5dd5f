//! Config operations: `describeConfigs`, `incrementalAlterConfigs`, and `listConfigResources`.

use super::{
    Admin, Call, Route, Step, Throwable, body, check_error, check_not_controller_error, exception_for, str_bytes,
};
use crate::base::SimDuration;
use crate::wire::messages::describe_configs_request::DescribeConfigsResource;
use crate::wire::messages::describe_configs_response::DescribeConfigsResult;
use crate::wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use crate::wire::messages::{DescribeConfigsRequest, IncrementalAlterConfigsRequest, ListConfigResourcesRequest};

/// A resource that has configs. A broker resource with an empty name is the cluster-wide default.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConfigResource {
    /// The `ConfigResource.Type` ID, such as [`ConfigResource::TOPIC`].
    pub kind: i8,
    pub name: String,
}

impl ConfigResource {
    pub const TOPIC: i8 = 2;
    /// One broker, or all brokers if the name is empty.
    pub const BROKER: i8 = 4;
    /// A broker's log levels.
    pub const BROKER_LOGGER: i8 = 8;
    /// A client-metrics subscription (KIP-714).
    pub const CLIENT_METRICS: i8 = 16;
    /// A group (KIP-848).
    pub const GROUP: i8 = 32;

    pub fn new(kind: i8, name: impl Into<String>) -> Self {
        Self { kind, name: name.into() }
    }

    /// Returns the broker that must handle this resource, or `None` if any broker can (`nodeFor`).
    fn node(&self) -> Option<i32> {
        let is_single_broker = self.kind == Self::BROKER_LOGGER || (self.kind == Self::BROKER && !self.name.is_empty());
        if is_single_broker { self.name.parse().ok() } else { None }
    }

    fn route(&self) -> Route {
        self.node().map_or(Route::LeastLoaded, Route::Broker)
    }
}

/// A config from a DescribeConfigs response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEntry {
    pub name: String,
    /// `None` if the config is unset or sensitive.
    pub value: Option<String>,
    /// The `DescribeConfigsResponse.ConfigSource` ID.
    pub source: i8,
    pub is_sensitive: bool,
    /// Other sources for this config and their values, in order of precedence.
    pub synonyms: Vec<ConfigSynonym>,
}

/// One possible source of a config's value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigSynonym {
    pub name: String,
    pub value: Option<String>,
    /// See [`ConfigEntry::source`].
    pub source: i8,
}

impl ConfigEntry {
    pub const TOPIC_CONFIG: i8 = 1;
    pub const DYNAMIC_BROKER_CONFIG: i8 = 2;
    /// A dynamic default for all brokers.
    pub const DYNAMIC_DEFAULT_BROKER_CONFIG: i8 = 3;
    /// A value from the broker's properties file.
    pub const STATIC_BROKER_CONFIG: i8 = 4;
    pub const DEFAULT_CONFIG: i8 = 5;
    pub const DYNAMIC_BROKER_LOGGER_CONFIG: i8 = 6;
    pub const CLIENT_METRICS_CONFIG: i8 = 7;
    pub const GROUP_CONFIG: i8 = 8;

    pub fn is_default(&self) -> bool {
        self.source == Self::DEFAULT_CONFIG
    }

    /// Returns the admin client's name for a source (`ConfigEntry.ConfigSource`).
    pub fn source_name(source: i8) -> &'static str {
        match source {
            Self::TOPIC_CONFIG => "DYNAMIC_TOPIC_CONFIG",
            Self::DYNAMIC_BROKER_CONFIG => "DYNAMIC_BROKER_CONFIG",
            Self::DYNAMIC_DEFAULT_BROKER_CONFIG => "DYNAMIC_DEFAULT_BROKER_CONFIG",
            Self::STATIC_BROKER_CONFIG => "STATIC_BROKER_CONFIG",
            Self::DEFAULT_CONFIG => "DEFAULT_CONFIG",
            Self::DYNAMIC_BROKER_LOGGER_CONFIG => "DYNAMIC_BROKER_LOGGER_CONFIG",
            Self::CLIENT_METRICS_CONFIG => "DYNAMIC_CLIENT_METRICS_CONFIG",
            Self::GROUP_CONFIG => "DYNAMIC_GROUP_CONFIG",
            _ => "UNKNOWN",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigChange {
    Set(String, String),
    /// Removes the override, so the config falls back to its next source.
    Delete(String),
}

impl Admin<'_, '_> {
    /// Describes configs and returns a result per resource (`describeConfigs`). Broker resources go to that broker, and
    /// all others share one request. `future_timeout` is how long the caller waits for the future.
    pub fn describe_configs(
        &mut self,
        resources: &[ConfigResource],
        with_synonyms: bool,
        future_timeout: Option<SimDuration>,
    ) -> Step<Vec<Result<Vec<ConfigEntry>, Throwable>>> {
        let routes = distinct_routes(resources.iter());
        let call = |route: &Route| {
            let routed = resources.iter().filter(|resource| resource.route() == *route);
            let call = Call::new("describeConfigs", *route, describe_request(routed, with_synonyms));
            match future_timeout {
                Some(timeout) => call.awaited(timeout),
                None => call,
            }
        };
        let responses = self.call_all(routes.iter().map(call).collect())?;
        let entries = |resource: &ConfigResource| {
            let index = routes.iter().position(|route| *route == resource.route()).expect("every resource has a call");
            let response = responses[index].clone()?;
            let mut results = body!(DescribeConfigs, &response.body).results.iter();
            let found = results.find(|r| r.resource_type == resource.kind && *r.resource_name == *resource.name);
            found.map_or_else(|| Err(missing_result_error(resource)), to_config_entries)
        };
        Ok(resources.iter().map(entries).collect())
    }

    /// Changes the configs of one resource (`incrementalAlterConfigs`).
    pub fn incremental_alter_configs(
        &mut self,
        resource: &ConfigResource,
        changes: &[ConfigChange],
        timeout: SimDuration,
    ) -> Step<()> {
        self.incremental_alter_all(&[(resource.clone(), changes.to_vec())], Some(timeout))
    }

    /// Changes the configs of several resources, and fails with the first error. Broker resources go to that broker,
    /// and all others share one request.
    pub fn incremental_alter_all(
        &mut self,
        resources: &[(ConfigResource, Vec<ConfigChange>)],
        timeout: Option<SimDuration>,
    ) -> Step<()> {
        let routes = distinct_routes(resources.iter().map(|(resource, _)| resource));
        let call = |route: &Route| {
            let routed = resources.iter().filter(|(resource, _)| resource.route() == *route);
            let request = IncrementalAlterConfigsRequest::default()
                .with_resources(routed.map(to_alter_configs_resource).collect());
            Call::new("incrementalAlterConfigs", *route, request).within(timeout).checked(|response| {
                let codes = body!(IncrementalAlterConfigs, response).responses.iter().map(|r| r.error_code);
                check_not_controller_error(codes)
            })
        };
        let responses = self.call_all(routes.iter().map(call).collect())?;
        for (resource, _) in resources {
            let index = routes.iter().position(|route| *route == resource.route()).expect("every resource has a call");
            let response = responses[index].clone()?;
            let mut results = body!(IncrementalAlterConfigs, &response.body).responses.iter();
            let found = results.find(|r| r.resource_type == resource.kind && *r.resource_name == *resource.name);
            let result = found.ok_or_else(|| missing_result_error(resource))?;
            check_error(result.error_code, result.error_message.as_ref())?;
        }
        Ok(())
    }

    /// Lists the names of the config resources of one type (`listConfigResources`, KIP-1142).
    pub fn list_config_resources(&mut self, kind: i8) -> Step<Vec<String>> {
        let request = ListConfigResourcesRequest::default().with_resource_types(vec![kind]);
        let min_version = if kind == ConfigResource::CLIENT_METRICS { 0 } else { 1 };
        let call = Call::new("listConfigResources", Route::LeastLoaded, request).since(min_version);
        let response = self.call(call)?;
        let response = body!(ListConfigResources, &response.body);
        check_error(response.error_code, None)?;
        let matching = response.config_resources.iter().filter(|resource| resource.resource_type == kind);
        Ok(matching.map(|resource| resource.resource_name.to_string()).collect())
    }
}

/// Returns one route for each call that the resources need.
fn distinct_routes<'a>(resources: impl Iterator<Item = &'a ConfigResource>) -> Vec<Route> {
    let mut routes = Vec::new();
    for route in resources.map(ConfigResource::route) {
        if !routes.contains(&route) {
            routes.push(route);
        }
    }
    routes
}

fn to_alter_configs_resource((resource, changes): &(ConfigResource, Vec<ConfigChange>)) -> AlterConfigsResource {
    let change = |change: &ConfigChange| {
        let (name, operation, value) = match change {
            ConfigChange::Set(name, value) => (name, 0, value.as_str()),
            ConfigChange::Delete(name) => (name, 1, ""),
        };
        AlterableConfig::default()
            .with_name(str_bytes(name))
            .with_config_operation(operation)
            .with_value(Some(str_bytes(value)))
    };
    AlterConfigsResource::default()
        .with_resource_type(resource.kind)
        .with_resource_name(str_bytes(&resource.name))
        .with_configs(changes.iter().map(change).collect())
}

fn describe_request<'a>(
    resources: impl Iterator<Item = &'a ConfigResource>,
    with_synonyms: bool,
) -> DescribeConfigsRequest {
    let resource = |resource: &ConfigResource| {
        DescribeConfigsResource::default()
            .with_resource_type(resource.kind)
            .with_resource_name(str_bytes(&resource.name))
            .with_configuration_keys(None)
    };
    DescribeConfigsRequest::default()
        .with_resources(resources.map(resource).collect())
        .with_include_synonyms(with_synonyms)
}

fn to_config_entries(result: &DescribeConfigsResult) -> Result<Vec<ConfigEntry>, Throwable> {
    if let Some(exception) = exception_for(result.error_code, result.error_message.as_ref()) {
        return Err(exception);
    }
    let entry = |config: &crate::wire::messages::describe_configs_response::DescribeConfigsResourceResult| {
        let synonym =
            |synonym: &crate::wire::messages::describe_configs_response::DescribeConfigsSynonym| ConfigSynonym {
                name: synonym.name.to_string(),
                value: synonym.value.as_ref().map(|value| value.to_string()),
                source: synonym.source,
            };
        ConfigEntry {
            name: config.name.to_string(),
            value: config.value.as_ref().map(|value| value.to_string()),
            source: config.config_source,
            is_sensitive: config.is_sensitive,
            synonyms: config.synonyms.iter().map(synonym).collect(),
        }
    };
    Ok(result.configs.iter().map(entry).collect())
}

fn missing_result_error(resource: &ConfigResource) -> Throwable {
    let kind = match resource.kind {
        ConfigResource::TOPIC => "TOPIC",
        ConfigResource::BROKER => "BROKER",
        ConfigResource::BROKER_LOGGER => "BROKER_LOGGER",
        ConfigResource::CLIENT_METRICS => "CLIENT_METRICS",
        _ => "GROUP",
    };
    let resource = format!("ConfigResource(type={kind}, name='{}')", resource.name);
    let message = format!("The node response did not contain a result for config resource {resource}");
    Throwable::new("org.apache.kafka.common.errors.ApiException", message)
}

//! Validates AlterConfigs and IncrementalAlterConfigs before forwarding them to the controller (`ConfigAdminManager`).
//!
//! The receiving broker checks that each broker config can be changed dynamically and that its new value is valid, so
//! clients send a broker's configs to that broker. Rejected resources aren't forwarded. Their errors are merged into
//! the controller's response.

use super::{Broker, ConfigLayers, Served, Serving};
use crate::cluster::config_op::{APPEND, DELETE, SET, SUBTRACT};
use crate::cluster::{ApiError, ResourceType, check_dynamic_broker_configs};
use crate::network::Pending;
use crate::wire::messages::incremental_alter_configs_request::AlterConfigsResource;
use crate::wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use crate::wire::messages::{
    AlterConfigsRequest, AlterConfigsResponse, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
    alter_configs_response as legacy_response,
};
use crate::wire::{ErrorCode, Request, RequestKind, ResponseKind, StrBytes};
use std::sync::Arc;

/// The thread pool sizes that can be changed dynamically.
const THREAD_POOL_CONFIGS: [&str; 9] = [
    "background.threads",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.reader.threads",
];

/// Rejected resources with their indexes in the request, sorted by index.
pub(super) type RejectedResources = Vec<(usize, Resource, ApiError)>;

/// A resource's type and name.
type Resource = (i8, StrBytes);

/// The config names and values to set on a resource.
type ConfigEntries<'a> = Vec<(&'a str, &'a str)>;

impl Broker {
    /// Validates a config change and forwards the resources that pass.
    pub(super) fn alter_configs(
        &mut self,
        pending: Pending,
        request: &Arc<Request>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let rejected = self.rejected_resources(&request.body);
        if rejected.is_empty() {
            return self.forward(pending, request, serving);
        }
        let mut rest = Request::clone(request);
        if remove_rejected(&mut rest.body, &rejected) == 0 {
            let mut response = match request.body {
                RequestKind::AlterConfigs(_) => ResponseKind::AlterConfigs(AlterConfigsResponse::default()),
                _ => ResponseKind::IncrementalAlterConfigs(IncrementalAlterConfigsResponse::default()),
            };
            insert_rejected(&mut response, rejected);
            return Served::Now(response);
        }
        self.forward_remaining(pending, &Arc::new(rest), rejected, serving)
    }

    fn rejected_resources(&self, request: &RequestKind) -> RejectedResources {
        let resources: Vec<(Resource, Result<ConfigEntries<'_>, ApiError>)> = match request {
            RequestKind::AlterConfigs(body) => legacy_resources(body),
            RequestKind::IncrementalAlterConfigs(body) => incremental_resources(body),
            _ => Vec::new(),
        };
        let rejected = resources.into_iter().enumerate().filter_map(|(index, (resource, entries))| {
            let error = entries.and_then(|entries| self.check_config_resource(&resource, entries)).err()?;
            Some((index, resource, error))
        });
        rejected.collect()
    }

    fn check_config_resource(&self, (kind, name): &Resource, entries: ConfigEntries<'_>) -> Result<(), ApiError> {
        if *kind != ResourceType::Broker as i8 {
            return Ok(());
        }
        let invalid = |message: String| Err(ApiError::new(ErrorCode::INVALID_REQUEST, message));
        let broker_id = self.id;
        match name.parse::<i32>() {
            _ if name.is_empty() => {}
            Ok(id) if id == broker_id => {}
            Ok(_) => return invalid(format!("Unexpected broker id, expected {broker_id}, but received {name}")),
            Err(_) => return invalid(format!("Node id must be an integer, but it is: {name}")),
        }
        check_dynamic_broker_configs(!name.is_empty(), entries.iter().copied())?;
        entries.into_iter().try_for_each(|(config, value)| self.check_thread_count(!name.is_empty(), config, value))
    }

    /// Checks that a single update at most doubles or halves a thread pool.
    fn check_thread_count(&self, per_broker: bool, name: &str, value: &str) -> Result<(), ApiError> {
        let broker_configs = self.metadata.configs().of(ResourceType::Broker, &self.id.to_string());
        let is_overridden = !per_broker && broker_configs.is_some_and(|configs| configs.contains_key(name));
        let Some(new) =
            value.trim().parse::<i32>().ok().filter(|_| THREAD_POOL_CONFIGS.contains(&name) && !is_overridden)
        else {
            return Ok(());
        };
        let current: i32 = ConfigLayers::with_dynamic(&self.metadata, &self.static_configs).number(name);
        let is_cleaner = name == "log.cleaner.threads";
        let reason = match new {
            _ if new < current / 2 && is_cleaner => "cannot be reduced to less than half the current value",
            _ if new < current / 2 => "value should be at least half the current value",
            _ if new > current.saturating_mul(2) && is_cleaner => {
                "cannot be increased to more than double the current value"
            }
            _ if new > current.saturating_mul(2) => "value should not be greater than double the current value",
            _ => return Ok(()),
        };
        let prefix = match is_cleaner {
            true => "Log cleaner threads ".to_owned(),
            false => format!("Dynamic thread count update validation failed for {name}={new}, "),
        };
        let message = format!(
            "Invalid value org.apache.kafka.common.config.ConfigException: {prefix}{reason} {current} for configuration \
             Invalid dynamic configuration"
        );
        Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
    }
}

fn legacy_resources(request: &AlterConfigsRequest) -> Vec<(Resource, Result<ConfigEntries<'_>, ApiError>)> {
    let resources = request.resources.iter().map(|resource| {
        let entries = resource.configs.iter().filter_map(|config| Some((&*config.name, config.value.as_deref()?)));
        ((resource.resource_type, resource.resource_name.clone()), Ok(entries.collect()))
    });
    resources.collect()
}

fn incremental_resources(
    request: &IncrementalAlterConfigsRequest,
) -> Vec<(Resource, Result<ConfigEntries<'_>, ApiError>)> {
    let check_operations = |resource: &AlterConfigsResource| {
        let is_broker = resource.resource_type == ResourceType::Broker as i8;
        let unknown =
            resource.configs.iter().find(|config| ![SET, DELETE, APPEND, SUBTRACT].contains(&config.config_operation));
        match unknown.filter(|_| is_broker) {
            Some(config) => {
                let message = format!("Unknown operations type {}", config.config_operation);
                Err(ApiError::new(ErrorCode::INVALID_REQUEST, message))
            }
            None => Ok(()),
        }
    };
    let resources = request.resources.iter().map(|resource| {
        // APPEND values are validated like SET values. DELETE and SUBTRACT need no validation.
        let added = resource.configs.iter().filter(|config| matches!(config.config_operation, SET | APPEND));
        let pairs = added.filter_map(|config| Some((&*config.name, config.value.as_deref()?))).collect();
        ((resource.resource_type, resource.resource_name.clone()), check_operations(resource).map(|()| pairs))
    });
    resources.collect()
}

/// Removes the rejected resources from a request and returns how many remain.
fn remove_rejected(request: &mut RequestKind, rejected: &RejectedResources) -> usize {
    fn retain_accepted<T>(resources: &mut Vec<T>, rejected: &RejectedResources) -> usize {
        let mut indexes = 0..;
        resources.retain(|_| {
            let index = indexes.next();
            !rejected.iter().any(|(rejected_index, ..)| Some(*rejected_index) == index)
        });
        resources.len()
    }
    match request {
        RequestKind::AlterConfigs(body) => retain_accepted(&mut body.resources, rejected),
        RequestKind::IncrementalAlterConfigs(body) => retain_accepted(&mut body.resources, rejected),
        _ => 0,
    }
}

/// Inserts the rejected resources into the controller's response at their original indexes.
pub(super) fn insert_rejected(response: &mut ResponseKind, rejected: RejectedResources) {
    for (index, (kind, name), error) in rejected {
        let message = error.message.map(StrBytes::from_string);
        match response {
            ResponseKind::AlterConfigs(body) => {
                let rejection = legacy_response::AlterConfigsResourceResponse::default()
                    .with_resource_type(kind)
                    .with_resource_name(name)
                    .with_error_code(error.error.0)
                    .with_error_message(message);
                body.responses.insert(index.min(body.responses.len()), rejection);
            }
            ResponseKind::IncrementalAlterConfigs(body) => {
                let rejection = AlterConfigsResourceResponse::default()
                    .with_resource_type(kind)
                    .with_resource_name(name)
                    .with_error_code(error.error.0)
                    .with_error_message(message);
                body.responses.insert(index.min(body.responses.len()), rejection);
            }
            _ => {}
        }
    }
}

//! Handles DescribeConfigs and ListConfigResources (KIP-1142).

use super::{Broker, BrokerSetup, Served, str_bytes};
use crate::cluster::{ConfigMap, Resource, ResourceType};
use crate::network::Pending;
use crate::wire::acl::AclOperation;
use crate::wire::messages::describe_configs_request::DescribeConfigsResource;
use crate::wire::messages::describe_configs_response::DescribeConfigsResult;
use crate::wire::messages::list_config_resources_response::ConfigResource;
use crate::wire::messages::{DescribeConfigsRequest, ListConfigResourcesRequest, ListConfigResourcesResponse};
use crate::wire::{ErrorCode, ResponseKind};

/// The resource types that ListConfigResources returns by default, in order.
const DEFAULT_RESOURCE_TYPES: [ResourceType; 5] = [
    ResourceType::Group,
    ResourceType::ClientMetrics,
    ResourceType::BrokerLogger,
    ResourceType::Broker,
    ResourceType::Topic,
];

impl Broker {
    pub(super) fn describe_configs(&self, pending: &Pending, request: &DescribeConfigsRequest) -> ResponseKind {
        let authorize = |requested: &DescribeConfigsResource| {
            let resource = match ResourceType::from_value(requested.resource_type) {
                Some(ResourceType::Topic) => Resource::Topic(&requested.resource_name),
                Some(ResourceType::Group) => Resource::Group(&requested.resource_name),
                _ => Resource::Cluster,
            };
            self.authorize(pending.conn, AclOperation::DescribeConfigs, resource)
        };
        let (authorized, unauthorized) =
            request.resources.iter().cloned().partition(|requested| authorize(requested).is_ok());
        let mut response = self.metadata.describe_configs(&request.clone().with_resources(authorized));
        let unauthorized: Vec<DescribeConfigsResource> = unauthorized;
        response.results.extend(unauthorized.iter().map(|requested| {
            let error = authorize(requested).err().unwrap_or(ErrorCode::NONE);
            DescribeConfigsResult::default()
                .with_error_code(error.0)
                .with_error_message(Some(str_bytes(error.message())))
                .with_resource_type(requested.resource_type)
                .with_resource_name(requested.resource_name.clone())
        }));
        ResponseKind::DescribeConfigs(response)
    }

    pub(super) fn list_config_resources(&self, pending: &Pending, request: &ListConfigResourcesRequest) -> Served {
        // Before KIP-1142, this API only listed client metrics subscriptions.
        let supported = if pending.version == 0 { &[ResourceType::ClientMetrics][..] } else { &DEFAULT_RESOURCE_TYPES };
        let is_supported = |kind: &i8| supported.iter().any(|supported| *supported as i8 == *kind);
        if !request.resource_types.iter().all(is_supported) {
            let error_response =
                ListConfigResourcesResponse::default().with_error_code(ErrorCode::UNSUPPORTED_VERSION.0);
            return Served::Now(ResponseKind::ListConfigResources(error_response));
        }
        let is_requested =
            |kind: &ResourceType| request.resource_types.is_empty() || request.resource_types.contains(&(*kind as i8));
        let resources = supported.iter().copied().filter(is_requested).flat_map(|kind| {
            let entry = move |name: String| {
                ConfigResource::default().with_resource_name(str_bytes(&name)).with_resource_type(kind as i8)
            };
            self.resource_names(kind).into_iter().map(entry)
        });
        let response = ListConfigResourcesResponse::default().with_config_resources(resources.collect());
        Served::Now(ResponseKind::ListConfigResources(response))
    }

    /// Returns the names of all resources of a type. Groups and client metrics subscriptions are only listed if they
    /// have configs.
    fn resource_names(&self, kind: ResourceType) -> Vec<String> {
        match kind {
            ResourceType::Topic => self.metadata.topics().iter_by_name().map(|topic| topic.name.to_string()).collect(),
            ResourceType::Broker | ResourceType::BrokerLogger => {
                let brokers = self.metadata.brokers().iter().filter(|broker| !broker.fenced);
                brokers.map(|broker| broker.id.to_string()).collect()
            }
            ResourceType::ClientMetrics | ResourceType::Group => {
                let configured =
                    self.metadata.configs().iter().filter(|((resource_type, _), _)| *resource_type == kind);
                configured.map(|((_, name), _)| name.to_string()).collect()
            }
        }
    }
}

/// Returns a broker's static configs: its identity and listeners, plus the configs that the script sets.
pub(super) fn static_configs(setup: &BrokerSetup) -> ConfigMap {
    let mut configs: ConfigMap = [
        ("process.roles", if setup.is_combined { "broker,controller" } else { "broker" }.to_owned()),
        ("node.id", setup.id.to_string()),
        ("broker.id", setup.id.to_string()),
        ("listeners", super::Listener::list(&setup.listeners, |it| &it.socket)),
        ("advertised.listeners", super::Listener::list(&setup.listeners, |it| &it.advertised)),
        ("inter.broker.listener.name", setup.listeners[0].name.to_string()),
        ("controller.listener.names", "CONTROLLER".to_owned()),
    ]
    .into_iter()
    .map(|(name, value)| (name.into(), value.into()))
    .collect();
    configs.extend(setup.rack.iter().map(|rack| ("broker.rack".into(), rack.clone())));
    configs.extend(setup.file.iter().map(|(name, value)| (name.clone(), value.clone())));
    configs
}

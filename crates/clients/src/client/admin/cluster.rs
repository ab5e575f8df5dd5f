//! Cluster-level operations: `describeCluster`, `unregisterBroker`, and querying each broker's API versions.

use super::{Admin, Call, Route, Step, Throwable, body, caught, check_error};
use crate::wire::messages::{
    ApiVersionsRequest, ApiVersionsResponse, DescribeClusterRequest, MetadataRequest, UnregisterBrokerRequest,
};
use crate::wire::{ErrorCode, StrBytes};

/// A broker (Kafka's `Node`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterNode {
    pub id: i32,
    /// The advertised host name.
    pub host: String,
    /// The advertised port.
    pub port: i32,
    pub rack: Option<String>,
    pub is_fenced: bool,
}

/// The cluster's ID and its brokers, in response order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterDescription {
    pub cluster_id: Option<String>,
    pub nodes: Vec<ClusterNode>,
}

/// Matches Kafka's `Node.toString`.
impl std::fmt::Display for ClusterNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { id, host, port, rack, is_fenced } = self;
        let rack = rack.as_deref().unwrap_or("null");
        write!(f, "{host}:{port} (id: {id} rack: {rack} isFenced: {is_fenced})")
    }
}

/// `EndpointType.BROKER`.
const BROKER_ENDPOINTS: i8 = 1;

impl Admin<'_, '_> {
    /// Returns the cluster's ID and brokers (`describeCluster`). Falls back to Metadata if the broker doesn't support
    /// DescribeCluster, unless the caller also wants fenced brokers (KIP-1073).
    pub fn describe_cluster(&mut self, with_fenced: bool) -> Step<ClusterDescription> {
        let request = DescribeClusterRequest::default()
            .with_endpoint_type(BROKER_ENDPOINTS)
            .with_include_fenced_brokers(with_fenced);
        let min_version = if with_fenced { 2 } else { 0 };
        let response = match caught(self.call(Call::new("listNodes", Route::LeastLoaded, request).since(min_version)))?
        {
            Ok(response) => response,
            Err(exception) if exception.is(ErrorCode::UNSUPPORTED_VERSION) && !with_fenced => {
                return self.describe_cluster_by_metadata();
            }
            Err(exception) => return Err(exception.into()),
        };
        let response = body!(DescribeCluster, &response.body);
        check_error(response.error_code, response.error_message.as_ref())?;
        let node = |broker: &crate::wire::messages::describe_cluster_response::DescribeClusterBroker| ClusterNode {
            id: broker.broker_id.0,
            host: broker.host.to_string(),
            port: broker.port,
            rack: broker.rack.as_ref().map(|rack| rack.to_string()),
            is_fenced: broker.is_fenced,
        };
        let nodes = response.brokers.iter().map(node).collect();
        Ok(ClusterDescription { cluster_id: Some(response.cluster_id.to_string()), nodes })
    }

    fn describe_cluster_by_metadata(&mut self) -> Step<ClusterDescription> {
        self.fetch_nodes("listNodes", Some(Vec::new()))
    }

    /// Returns the brokers from a Metadata request for `topics` (`None` means all topics). `call_name` is the name used in
    /// errors.
    pub(super) fn fetch_nodes(
        &mut self,
        call_name: &str,
        topics: Option<Vec<crate::wire::messages::metadata_request::MetadataRequestTopic>>,
    ) -> Step<ClusterDescription> {
        let request = MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(true);
        let response = self.call(Call::new(call_name, Route::LeastLoaded, request))?;
        let response = body!(Metadata, &response.body);
        let node = |broker: &crate::wire::messages::metadata_response::MetadataResponseBroker| ClusterNode {
            id: broker.node_id.0,
            host: broker.host.to_string(),
            port: broker.port,
            rack: broker.rack.as_ref().map(|rack| rack.to_string()),
            is_fenced: false,
        };
        let cluster_id = response.cluster_id.as_ref().map(|id| id.to_string());
        Ok(ClusterDescription { cluster_id, nodes: response.brokers.iter().map(node).collect() })
    }

    /// Finds all brokers with a Metadata request for all topics, as `kafka-broker-api-versions.sh` does.
    pub fn find_all_brokers(&mut self) -> Step<Vec<ClusterNode>> {
        Ok(self.fetch_nodes("findAllBrokers", None)?.nodes)
    }

    /// Sends ApiVersions to each broker and returns a separate result for each.
    pub fn api_versions(&mut self, brokers: &[i32]) -> Step<Vec<Result<ApiVersionsResponse, Throwable>>> {
        let call = |broker: &i32| Call::new("apiVersions", Route::Broker(*broker), api_versions_request());
        let responses = self.call_all(brokers.iter().map(call).collect())?;
        let versions = responses.into_iter().map(|response| {
            let response = response?;
            let versions = body!(ApiVersions, &response.body);
            check_error(versions.error_code, None).map(|()| versions.clone())
        });
        Ok(versions.collect())
    }

    /// Removes a broker's registration from the cluster (`unregisterBroker`).
    pub fn unregister_broker(&mut self, broker: i32) -> Step<()> {
        let request = UnregisterBrokerRequest::default().with_broker_id(broker.into());
        let call = Call::new("unregisterBroker", Route::LeastLoaded, request).checked(|response| {
            let response = body!(UnregisterBroker, response);
            match ErrorCode(response.error_code) {
                ErrorCode::REQUEST_TIMED_OUT => check_error(response.error_code, response.error_message.as_ref()),
                _ => Ok(()),
            }
        });
        let response = self.call(call)?;
        let response = body!(UnregisterBroker, &response.body);
        Ok(check_error(response.error_code, response.error_message.as_ref())?)
    }
}

/// Builds the ApiVersions request that every Kafka 4.1 client sends (KIP-511).
pub(super) fn api_versions_request() -> ApiVersionsRequest {
    ApiVersionsRequest::default()
        .with_client_software_name(StrBytes::from_static_str("apache-kafka-java"))
        .with_client_software_version(StrBytes::from_static_str("4.1.1"))
}

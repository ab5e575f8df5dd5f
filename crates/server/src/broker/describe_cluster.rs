//! Handles DescribeCluster, which lists the brokers and reports one of them as the controller (KIP-700, KIP-1073).

use super::{Broker, Served, str_bytes};
use crate::network::Pending;
use crate::wire::messages::describe_cluster_response::DescribeClusterBroker;
use crate::wire::messages::{DescribeClusterRequest, DescribeClusterResponse};
use crate::wire::{BrokerId, ErrorCode, ResponseKind, StrBytes};

/// The endpoint type for brokers. The other type is only valid on a controller listener.
const BROKER_ENDPOINT_TYPE: i8 = 1;

impl Broker {
    pub(super) fn describe_cluster(&self, pending: &Pending, request: &DescribeClusterRequest) -> Served {
        if pending.version >= 1 && request.endpoint_type != BROKER_ENDPOINT_TYPE {
            let message = StrBytes::from_static_str(
                "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER",
            );
            let error_response = DescribeClusterResponse::default()
                .with_error_code(ErrorCode::MISMATCHED_ENDPOINT_TYPE.0)
                .with_error_message(Some(message));
            return Served::Now(ResponseKind::DescribeCluster(error_response));
        }
        let include_fenced = pending.version >= 2 && request.include_fenced_brokers;
        let brokers = self.metadata.brokers().iter().filter(|broker| include_fenced || !broker.fenced);
        let entry = |broker: &crate::cluster::BrokerRegistration| {
            let listener = self.address_for(pending.conn, broker)?;
            let entry = DescribeClusterBroker::default()
                .with_broker_id(BrokerId(broker.id))
                .with_host(listener.host.clone())
                .with_port(i32::from(listener.port))
                .with_rack(broker.rack.as_deref().map(str_bytes))
                .with_is_fenced(pending.version >= 2 && broker.fenced);
            Some(entry)
        };
        let mut response = DescribeClusterResponse::default()
            .with_error_message(None)
            .with_cluster_id(self.cluster_id.clone())
            .with_controller_id(BrokerId(self.zookeeper.as_ref().map_or(self.id, |mode| mode.controller.unwrap_or(-1))))
            .with_brokers(brokers.filter_map(entry).collect());
        if request.include_cluster_authorized_operations {
            response.cluster_authorized_operations = self.allowed_cluster_operations(pending.conn);
        }
        Served::Now(ResponseKind::DescribeCluster(response))
    }
}

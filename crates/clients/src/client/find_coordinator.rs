//! FindCoordinator requests and responses, shared by all clients.

use crate::base::Endpoint;
use crate::network::NodeId;
use crate::wire::messages::{FindCoordinatorRequest, FindCoordinatorResponse};
use crate::wire::{ErrorCode, StrBytes};

/// The first version that supports batched lookups.
pub(super) const MIN_BATCHED_VERSION: i16 = 4;

/// Kafka's `CoordinatorType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CoordinatorType {
    Group,
    Transaction,
}

impl CoordinatorType {
    /// Builds a batched request for `keys`.
    pub(super) fn request(self, keys: Vec<StrBytes>) -> FindCoordinatorRequest {
        FindCoordinatorRequest::default().with_key_type(self as i8).with_coordinator_keys(keys)
    }

    /// Builds a request for one key, in any version.
    pub(super) fn single_key_request(self, key: StrBytes, version: i16) -> FindCoordinatorRequest {
        match version {
            0..MIN_BATCHED_VERSION => FindCoordinatorRequest::default().with_key_type(self as i8).with_key(key),
            _ => self.request(vec![key]),
        }
    }

    /// Returns the name of Kafka's enum constant.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Group => "GROUP",
            Self::Transaction => "TRANSACTION",
        }
    }
}

/// The result of a single-key lookup.
pub(super) struct FoundCoordinator {
    pub(super) error: ErrorCode,
    pub(super) message: Option<StrBytes>,
    pub(super) node: NodeId,
    pub(super) endpoint: Endpoint,
}

impl From<&FindCoordinatorResponse> for FoundCoordinator {
    fn from(body: &FindCoordinatorResponse) -> Self {
        let (error, message, node, host, port) = match body.coordinators.first() {
            Some(coordinator) => (
                coordinator.error_code,
                &coordinator.error_message,
                coordinator.node_id,
                &coordinator.host,
                coordinator.port,
            ),
            None => (body.error_code, &body.error_message, body.node_id, &body.host, body.port),
        };
        let endpoint = Endpoint { host: (**host).into(), port: port as u16 };
        Self { error: ErrorCode(error), message: message.clone(), node: node.0, endpoint }
    }
}

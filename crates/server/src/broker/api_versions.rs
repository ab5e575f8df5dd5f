//! Handles ApiVersions, which lists the API versions that this listener supports (KIP-35, KIP-511).

use super::{Broker, Served};
use crate::network::Pending;
use crate::wire::ResponseKind;
use crate::wire::messages::ApiVersionsRequest;

impl Broker {
    pub(super) fn api_versions(&self, pending: &Pending, request: &ApiVersionsRequest) -> Served {
        let features = self.metadata.features();
        let mut response = features.api_versions(self.server.apis(), pending.version, request, self.metadata_offset());
        if self.zookeeper.is_some() {
            response.supported_features.clear();
            response.finalized_features.clear();
            response.finalized_features_epoch = response.finalized_features_epoch.min(0);
        }
        Served::Now(ResponseKind::ApiVersions(response))
    }
}

//! The APIs and versions that brokers and controllers support.

use super::bodies::ResponseKind;
use super::error::ErrorCode;
use super::message::Response;
use crate::base::Sort;
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::{ApiKey, ApiVersionsResponse};
use std::sync::OnceLock;

/// An API and the inclusive range of versions advertised for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ApiRange {
    pub api: ApiKey,
    pub min: i16,
    pub max: i16,
}

const fn range(api: ApiKey, min: i16, max: i16) -> ApiRange {
    ApiRange { api, min, max }
}

/// The ranges that a broker listener advertises, ordered by API key. These are Kafka 4.1's ranges for the APIs that are
/// implemented, plus APIs that Kafka can disable, which are rejected here. The share APIs have Kafka 4.4's ranges.
///
/// Produce is advertised from version 0 even though versions below 3 are rejected. Kafka has done this since 4.0
/// (KAFKA-18659), because some clients disable compression otherwise.
pub const BROKER_APIS: &[ApiRange] = &[
    range(ApiKey::Produce, 0, 13),
    range(ApiKey::Fetch, 4, 18),
    range(ApiKey::ListOffsets, 1, 10),
    range(ApiKey::Metadata, 0, 13),
    range(ApiKey::OffsetCommit, 2, 9),
    range(ApiKey::OffsetFetch, 1, 9),
    range(ApiKey::FindCoordinator, 0, 6),
    range(ApiKey::JoinGroup, 0, 9),
    range(ApiKey::Heartbeat, 0, 4),
    range(ApiKey::LeaveGroup, 0, 5),
    range(ApiKey::SyncGroup, 0, 5),
    range(ApiKey::DescribeGroups, 0, 6),
    range(ApiKey::ListGroups, 0, 5),
    range(ApiKey::SaslHandshake, 0, 1),
    range(ApiKey::ApiVersions, 0, 4),
    range(ApiKey::CreateTopics, 2, 7),
    range(ApiKey::DeleteTopics, 1, 6),
    range(ApiKey::DeleteRecords, 0, 2),
    range(ApiKey::InitProducerId, 0, 5),
    range(ApiKey::OffsetForLeaderEpoch, 2, 4),
    range(ApiKey::AddPartitionsToTxn, 0, 5),
    range(ApiKey::AddOffsetsToTxn, 0, 4),
    range(ApiKey::EndTxn, 0, 5),
    range(ApiKey::WriteTxnMarkers, 1, 1),
    range(ApiKey::TxnOffsetCommit, 0, 5),
    range(ApiKey::DescribeAcls, 1, 3),
    range(ApiKey::CreateAcls, 1, 3),
    range(ApiKey::DeleteAcls, 1, 3),
    range(ApiKey::DescribeConfigs, 1, 4),
    range(ApiKey::AlterConfigs, 0, 2),
    range(ApiKey::AlterReplicaLogDirs, 1, 2),
    range(ApiKey::DescribeLogDirs, 1, 4),
    range(ApiKey::SaslAuthenticate, 0, 2),
    range(ApiKey::CreatePartitions, 0, 3),
    range(ApiKey::CreateDelegationToken, 1, 3),
    range(ApiKey::RenewDelegationToken, 1, 2),
    range(ApiKey::ExpireDelegationToken, 1, 2),
    range(ApiKey::DescribeDelegationToken, 1, 3),
    range(ApiKey::DeleteGroups, 0, 2),
    range(ApiKey::ElectLeaders, 0, 2),
    range(ApiKey::IncrementalAlterConfigs, 0, 1),
    range(ApiKey::AlterPartitionReassignments, 0, 1),
    range(ApiKey::ListPartitionReassignments, 0, 0),
    range(ApiKey::OffsetDelete, 0, 0),
    range(ApiKey::DescribeClientQuotas, 0, 1),
    range(ApiKey::AlterClientQuotas, 0, 1),
    range(ApiKey::DescribeUserScramCredentials, 0, 0),
    range(ApiKey::AlterUserScramCredentials, 0, 0),
    range(ApiKey::DescribeQuorum, 0, 2),
    range(ApiKey::UpdateFeatures, 0, 2),
    range(ApiKey::DescribeCluster, 0, 2),
    range(ApiKey::DescribeProducers, 0, 0),
    range(ApiKey::UnregisterBroker, 0, 0),
    range(ApiKey::DescribeTransactions, 0, 0),
    range(ApiKey::ListTransactions, 0, 2),
    range(ApiKey::ConsumerGroupHeartbeat, 0, 1),
    range(ApiKey::ConsumerGroupDescribe, 0, 1),
    range(ApiKey::ListConfigResources, 0, 1),
    range(ApiKey::DescribeTopicPartitions, 0, 0),
    range(ApiKey::ShareGroupHeartbeat, 1, 1),
    range(ApiKey::ShareGroupDescribe, 1, 1),
    range(ApiKey::ShareFetch, 1, 2),
    range(ApiKey::ShareAcknowledge, 1, 2),
    range(ApiKey::AddRaftVoter, 0, 0),
    range(ApiKey::RemoveRaftVoter, 0, 0),
    range(ApiKey::InitializeShareGroupState, 0, 0),
    range(ApiKey::ReadShareGroupState, 0, 0),
    range(ApiKey::WriteShareGroupState, 0, 1),
    range(ApiKey::DeleteShareGroupState, 0, 0),
    range(ApiKey::ReadShareGroupStateSummary, 0, 1),
    range(ApiKey::DescribeShareGroupOffsets, 0, 1),
    range(ApiKey::AlterShareGroupOffsets, 0, 0),
    range(ApiKey::DeleteShareGroupOffsets, 0, 0),
];

/// The ranges that a controller listener advertises, ordered by API key. These are Kafka 4.1's ranges for the APIs that
/// are implemented. The Raft APIs (KIP-595, KIP-630, KIP-836) and the broker-to-controller APIs are only served here.
/// The rest are requests that brokers forward.
pub const CONTROLLER_APIS: &[ApiRange] = &[
    range(ApiKey::Fetch, 4, 18),
    range(ApiKey::ApiVersions, 0, 4),
    range(ApiKey::CreateTopics, 2, 7),
    range(ApiKey::DeleteTopics, 1, 6),
    range(ApiKey::CreateAcls, 1, 3),
    range(ApiKey::DeleteAcls, 1, 3),
    range(ApiKey::AlterConfigs, 0, 2),
    range(ApiKey::CreatePartitions, 0, 3),
    range(ApiKey::ElectLeaders, 0, 2),
    range(ApiKey::IncrementalAlterConfigs, 0, 1),
    range(ApiKey::AlterPartitionReassignments, 0, 1),
    range(ApiKey::ListPartitionReassignments, 0, 0),
    range(ApiKey::AlterClientQuotas, 0, 1),
    range(ApiKey::AlterUserScramCredentials, 0, 0),
    range(ApiKey::Vote, 0, 2),
    range(ApiKey::BeginQuorumEpoch, 0, 1),
    range(ApiKey::EndQuorumEpoch, 0, 1),
    range(ApiKey::DescribeQuorum, 0, 2),
    range(ApiKey::AlterPartition, 2, 3),
    range(ApiKey::UpdateFeatures, 0, 2),
    range(ApiKey::Envelope, 0, 0),
    range(ApiKey::FetchSnapshot, 0, 1),
    range(ApiKey::BrokerRegistration, 0, 4),
    range(ApiKey::BrokerHeartbeat, 0, 1),
    range(ApiKey::UnregisterBroker, 0, 0),
    range(ApiKey::AllocateProducerIds, 0, 0),
    range(ApiKey::ControllerRegistration, 0, 0),
    range(ApiKey::AssignReplicasToDirs, 0, 0),
    range(ApiKey::AddRaftVoter, 0, 0),
    range(ApiKey::RemoveRaftVoter, 0, 0),
    range(ApiKey::UpdateRaftVoter, 0, 0),
];

/// Returns the ranges that a broker advertises in ZooKeeper mode. These are the [`BROKER_APIS`] that Kafka 3.9 supports
/// in that mode, capped at 3.9's versions, plus two APIs that the controller handles.
pub fn zookeeper_broker_apis() -> &'static [ApiRange] {
    static APIS: OnceLock<Vec<ApiRange>> = OnceLock::new();
    let cap_to_3_9 = |supported: &ApiRange| {
        let max = match supported.api {
            ApiKey::DescribeQuorum
            | ApiKey::UnregisterBroker
            | ApiKey::ListConfigResources
            | ApiKey::DescribeTopicPartitions
            | ApiKey::AddRaftVoter
            | ApiKey::RemoveRaftVoter => return None,
            api if is_share_api(api as i16) => return None,
            ApiKey::Produce => 11,
            ApiKey::Fetch => 17,
            ApiKey::ListOffsets => 9,
            ApiKey::Metadata => 12,
            ApiKey::DescribeGroups => 5,
            ApiKey::EndTxn | ApiKey::TxnOffsetCommit => 4,
            ApiKey::UpdateFeatures | ApiKey::DescribeCluster | ApiKey::ListTransactions => 1,
            ApiKey::AlterPartitionReassignments | ApiKey::ConsumerGroupHeartbeat | ApiKey::ConsumerGroupDescribe => 0,
            _ => supported.max,
        };
        Some(ApiRange { max, ..*supported })
    };
    APIS.get_or_init(|| {
        let controller_apis = [range(ApiKey::AlterPartition, 2, 3), range(ApiKey::AllocateProducerIds, 0, 0)];
        let mut apis: Vec<ApiRange> = BROKER_APIS.iter().filter_map(cap_to_3_9).chain(controller_apis).collect();
        apis.order_by_key(|it| it.api as i16);
        apis
    })
}

/// Returns the range that a broker advertises for an API, if it supports the API.
pub fn api_range(api: ApiKey) -> Option<ApiRange> {
    range_in(BROKER_APIS, api)
}

/// Returns whether an API key belongs to share groups (KIP-932).
pub fn is_share_api(key: i16) -> bool {
    matches!(key, 76..=79 | 83..=87 | 90..=92)
}

/// Returns the versions of an API that the simulation can send.
pub fn client_range(api: ApiKey) -> ApiRange {
    let valid = api.valid_versions();
    let newer = is_share_api(api as i16).then(|| api_range(api)).flatten();
    newer.unwrap_or(range(api, valid.min, valid.max))
}

/// Looks up an API's range in a listener's table.
pub fn range_in(apis: &[ApiRange], api: ApiKey) -> Option<ApiRange> {
    apis.iter().find(|r| r.api as i16 == api as i16).copied()
}

/// Returns the highest version that both sides support, or `None` if the ranges don't overlap.
pub fn negotiate(ours: ApiRange, theirs: ApiRange) -> Option<i16> {
    let version = ours.max.min(theirs.max);
    (version >= ours.min && version >= theirs.min).then_some(version)
}

/// Converts a listener's table to ApiVersions entries.
pub fn api_versions(apis: &[ApiRange]) -> Vec<ApiVersion> {
    let entry = |range: &ApiRange| {
        ApiVersion::default().with_api_key(range.api as i16).with_min_version(range.min).with_max_version(range.max)
    };
    apis.iter().map(entry).collect()
}

/// Builds the response to an ApiVersions request with an unsupported version. It uses version 0, and contains
/// `UNSUPPORTED_VERSION` and the supported range of ApiVersions, so that the client can retry (KIP-511).
pub fn api_versions_refusal(correlation_id: i32, apis: &[ApiRange]) -> Response {
    let supported = range_in(apis, ApiKey::ApiVersions).expect("every listener serves ApiVersions");
    let body = ApiVersionsResponse::default()
        .with_error_code(ErrorCode::UNSUPPORTED_VERSION.0)
        .with_api_keys(api_versions(&[supported]));
    Response { api: ApiKey::ApiVersions, version: 0, correlation_id, body: ResponseKind::ApiVersions(body) }
}

/// Returns Kafka's name for the API, such as `ListOffsets`.
pub fn api_name(api: ApiKey) -> String {
    format!("{api:?}")
}

/// Returns the name of the API with this key, including APIs that only exist in ZooKeeper mode.
pub fn api_key_name(key: i16) -> Option<String> {
    ApiKey::try_from(key)
        .ok()
        .map(api_name)
        .or_else(|| super::controller_requests::control_api_name(key).map(str::to_owned))
}

/// Returns every Kafka API.
pub fn all_apis() -> impl Iterator<Item = ApiKey> {
    (0..i16::from(u8::MAX)).filter_map(|key| ApiKey::try_from(key).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn negotiation_picks_the_highest_common_version() {
        let fetch = |min, max| range(ApiKey::Fetch, min, max);
        assert_eq!(negotiate(fetch(4, 18), fetch(4, 11)), Some(11));
        assert_eq!(negotiate(fetch(4, 11), fetch(4, 18)), Some(11));
        assert_eq!(negotiate(fetch(4, 18), fetch(0, 3)), None);
    }
}

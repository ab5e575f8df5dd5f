//! Builds a response that fails every item in a request with the same error (`AbstractRequest.getErrorResponse`).

use super::bodies::{RequestKind, ResponseKind};
use super::error::ErrorCode;
use crate::base::SortedSet;
use kafka_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::delete_acls_response::DeleteAclsFilterResult;
use kafka_protocol::messages::{
    AddRaftVoterResponse, AllocateProducerIdsResponse, AlterClientQuotasRequest, AlterClientQuotasResponse,
    AlterConfigsResponse, AlterPartitionReassignmentsResponse, AlterPartitionResponse,
    AlterUserScramCredentialsResponse, AssignReplicasToDirsResponse, BrokerHeartbeatResponse,
    BrokerRegistrationResponse, ControllerRegistrationResponse, CreateAclsResponse, CreatePartitionsResponse,
    CreateTopicsResponse, DeleteAclsResponse, DeleteTopicsResponse, DescribeQuorumResponse, ElectLeadersResponse,
    IncrementalAlterConfigsResponse, ListPartitionReassignmentsResponse, RemoveRaftVoterResponse,
    UnregisterBrokerResponse, UpdateFeaturesResponse, alter_client_quotas_response, alter_configs_response,
    alter_partition_reassignments_request, alter_partition_reassignments_response, create_partitions_response,
    create_topics_response, delete_topics_response, elect_leaders_response, incremental_alter_configs_response,
};
use kafka_protocol::protocol::StrBytes;

/// Builds a response at `version` that fails every item in a controller request with `error`.
///
/// # Panics
/// Panics if controllers don't handle this request type.
pub fn error_response(request: &RequestKind, version: i16, error: ErrorCode, message: Option<&str>) -> ResponseKind {
    let code = error.0;
    // Kafka sends these two with a null message (`ApiError.fromThrowable`).
    let has_default = !matches!(error, ErrorCode::REQUEST_TIMED_OUT | ErrorCode::UNKNOWN_SERVER_ERROR);
    let message = message.or_else(|| has_default.then(|| error.message()));
    let text = || message.map(|message| StrBytes::from_string(message.to_owned()));
    match request {
        RequestKind::BrokerRegistration(_) => {
            ResponseKind::BrokerRegistration(BrokerRegistrationResponse::default().with_error_code(code))
        }
        RequestKind::BrokerHeartbeat(_) => {
            ResponseKind::BrokerHeartbeat(BrokerHeartbeatResponse::default().with_error_code(code))
        }
        RequestKind::AlterPartition(_) => {
            ResponseKind::AlterPartition(AlterPartitionResponse::default().with_error_code(code))
        }
        RequestKind::AllocateProducerIds(_) => {
            ResponseKind::AllocateProducerIds(AllocateProducerIdsResponse::default().with_error_code(code))
        }
        RequestKind::AssignReplicasToDirs(_) => {
            ResponseKind::AssignReplicasToDirs(AssignReplicasToDirsResponse::default().with_error_code(code))
        }
        RequestKind::ControllerRegistration(_) => {
            let response = ControllerRegistrationResponse::default().with_error_code(code).with_error_message(text());
            ResponseKind::ControllerRegistration(response)
        }
        RequestKind::UnregisterBroker(_) => {
            let response = UnregisterBrokerResponse::default().with_error_code(code).with_error_message(text());
            ResponseKind::UnregisterBroker(response)
        }
        RequestKind::AddRaftVoter(_) => {
            AddRaftVoterResponse::default().with_error_code(code).with_error_message(text()).into()
        }
        RequestKind::RemoveRaftVoter(_) => {
            RemoveRaftVoterResponse::default().with_error_code(code).with_error_message(text()).into()
        }
        RequestKind::UpdateFeatures(_) => {
            let response = UpdateFeaturesResponse::default().with_error_code(code).with_error_message(text());
            ResponseKind::UpdateFeatures(response)
        }
        RequestKind::DescribeQuorum(_) => {
            ResponseKind::DescribeQuorum(DescribeQuorumResponse::default().with_error_code(code))
        }
        RequestKind::ListPartitionReassignments(_) => {
            let response =
                ListPartitionReassignmentsResponse::default().with_error_code(code).with_error_message(text());
            ResponseKind::ListPartitionReassignments(response)
        }
        RequestKind::AlterClientQuotas(body) => alter_quotas_error(body, error),
        RequestKind::AlterUserScramCredentials(body) => {
            let deleted = body.deletions.iter().map(|deletion| &deletion.name);
            let users: SortedSet<&StrBytes> =
                deleted.chain(body.upsertions.iter().map(|upsertion| &upsertion.name)).collect();
            let result = AlterUserScramCredentialsResult::default().with_error_code(code).with_error_message(text());
            let results = users.into_iter().map(|user| result.clone().with_user(user.clone()));
            AlterUserScramCredentialsResponse::default().with_results(results.collect()).into()
        }
        other => fail_each_item(other, version, code, &text),
    }
}

fn fail_each_item(request: &RequestKind, version: i16, code: i16, text: &dyn Fn() -> Option<StrBytes>) -> ResponseKind {
    match request {
        RequestKind::CreateTopics(body) => {
            let topic = |topic: &kafka_protocol::messages::create_topics_request::CreatableTopic| {
                create_topics_response::CreatableTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_error_code(code)
                    .with_error_message(text())
                    .with_configs(Some(Vec::new()))
            };
            ResponseKind::CreateTopics(
                CreateTopicsResponse::default().with_topics(body.topics.iter().map(topic).collect()),
            )
        }
        RequestKind::DeleteTopics(body) => {
            let result = || delete_topics_response::DeletableTopicResult::default().with_error_code(code);
            let by_name = body.topic_names.iter().map(|name| result().with_name(Some(name.clone())));
            let by_state = body.topics.iter().map(|t| result().with_name(t.name.clone()).with_topic_id(t.topic_id));
            let responses = if version >= 6 { by_state.collect() } else { by_name.collect() };
            ResponseKind::DeleteTopics(DeleteTopicsResponse::default().with_responses(responses))
        }
        RequestKind::CreatePartitions(body) => {
            let result = |topic: &kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic| {
                create_partitions_response::CreatePartitionsTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_error_code(code)
                    .with_error_message(text())
            };
            ResponseKind::CreatePartitions(
                CreatePartitionsResponse::default().with_results(body.topics.iter().map(result).collect()),
            )
        }
        RequestKind::CreateAcls(body) => {
            let result = || AclCreationResult::default().with_error_code(code).with_error_message(text());
            let results = body.creations.iter().map(|_| result()).collect();
            ResponseKind::CreateAcls(CreateAclsResponse::default().with_results(results))
        }
        RequestKind::DeleteAcls(body) => {
            let result = || DeleteAclsFilterResult::default().with_error_code(code).with_error_message(text());
            let results = body.filters.iter().map(|_| result()).collect();
            ResponseKind::DeleteAcls(DeleteAclsResponse::default().with_filter_results(results))
        }
        RequestKind::ElectLeaders(body) => elect_leaders_error(body, version, code, text),
        RequestKind::AlterPartitionReassignments(body) => alter_reassignments_error(body, code, text),
        RequestKind::AlterConfigs(body) => {
            let resource = |r: &kafka_protocol::messages::alter_configs_request::AlterConfigsResource| {
                alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_resource_type(r.resource_type)
                    .with_resource_name(r.resource_name.clone())
                    .with_error_code(code)
                    .with_error_message(text())
            };
            ResponseKind::AlterConfigs(
                AlterConfigsResponse::default().with_responses(body.resources.iter().map(resource).collect()),
            )
        }
        RequestKind::IncrementalAlterConfigs(body) => {
            let resource = |r: &kafka_protocol::messages::incremental_alter_configs_request::AlterConfigsResource| {
                incremental_alter_configs_response::AlterConfigsResourceResponse::default()
                    .with_resource_type(r.resource_type)
                    .with_resource_name(r.resource_name.clone())
                    .with_error_code(code)
                    .with_error_message(text())
            };
            ResponseKind::IncrementalAlterConfigs(
                IncrementalAlterConfigsResponse::default()
                    .with_responses(body.resources.iter().map(resource).collect()),
            )
        }
        other => panic!("controllers do not handle {other:?}"),
    }
}

/// Kafka always uses the code's default message here, regardless of the cause.
fn alter_quotas_error(body: &AlterClientQuotasRequest, error: ErrorCode) -> ResponseKind {
    let entries = body.entries.iter().map(|entry| {
        let entity = entry.entity.iter().map(|part| {
            alter_client_quotas_response::EntityData::default()
                .with_entity_type(part.entity_type.clone())
                .with_entity_name(part.entity_name.clone())
        });
        alter_client_quotas_response::EntryData::default()
            .with_error_code(error.0)
            .with_error_message(Some(StrBytes::from_static_str(error.message())))
            .with_entity(entity.collect())
    });
    AlterClientQuotasResponse::default().with_entries(entries.collect()).into()
}

fn elect_leaders_error(
    body: &kafka_protocol::messages::ElectLeadersRequest,
    version: i16,
    code: i16,
    text: &dyn Fn() -> Option<StrBytes>,
) -> ResponseKind {
    let topic = |topic: &kafka_protocol::messages::elect_leaders_request::TopicPartitions| {
        let result = |partition: &i32| {
            elect_leaders_response::PartitionResult::default()
                .with_partition_id(*partition)
                .with_error_code(code)
                .with_error_message(text())
        };
        elect_leaders_response::ReplicaElectionResult::default()
            .with_topic(topic.topic.clone())
            .with_partition_result(topic.partitions.iter().map(result).collect())
    };
    let results = body.topic_partitions.iter().flatten().map(topic).collect();
    let response = ElectLeadersResponse::default().with_replica_election_results(results);
    // The top-level error code was added in version 1.
    ResponseKind::ElectLeaders(if version >= 1 { response.with_error_code(code) } else { response })
}

fn alter_reassignments_error(
    body: &kafka_protocol::messages::AlterPartitionReassignmentsRequest,
    code: i16,
    text: &dyn Fn() -> Option<StrBytes>,
) -> ResponseKind {
    let topic = |topic: &alter_partition_reassignments_request::ReassignableTopic| {
        let partition = |partition: &alter_partition_reassignments_request::ReassignablePartition| {
            alter_partition_reassignments_response::ReassignablePartitionResponse::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(code)
                .with_error_message(text())
        };
        alter_partition_reassignments_response::ReassignableTopicResponse::default()
            .with_name(topic.name.clone())
            .with_partitions(topic.partitions.iter().map(partition).collect())
    };
    let response = AlterPartitionReassignmentsResponse::default()
        .with_error_code(code)
        .with_error_message(text())
        .with_responses(body.topics.iter().map(topic).collect());
    ResponseKind::AlterPartitionReassignments(response)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{ApiKey, CONTROLLER_APIS};

    /// The Raft APIs, which an inactive controller handles on its own, and the two APIs that every controller always
    /// handles.
    const APIS_WITHOUT_ERROR_RESPONSE: [ApiKey; 8] = [
        ApiKey::Fetch,
        ApiKey::ApiVersions,
        ApiKey::Vote,
        ApiKey::BeginQuorumEpoch,
        ApiKey::EndQuorumEpoch,
        ApiKey::Envelope,
        ApiKey::FetchSnapshot,
        ApiKey::UpdateRaftVoter,
    ];

    #[test]
    fn every_controller_request_has_an_error_response() {
        for range in CONTROLLER_APIS.iter().filter(|range| !APIS_WITHOUT_ERROR_RESPONSE.contains(&range.api)) {
            let request = RequestKind::empty(range.api).expect("a controller speaks it");
            for version in range.min..=range.max {
                let response = error_response(&request, version, ErrorCode::NOT_CONTROLLER, None);
                assert_eq!(response.message().0, range.api as i16);
            }
        }
    }
}

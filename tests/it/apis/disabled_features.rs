//! Tests disabled features, and the permissions that clients have without an authorizer. The expected responses come
//! from Kafka 4.1.1 with `group.coordinator.rebalance.protocols=classic`.

use super::{Client, orders};
use kafka_terrarium::sim::ClusterSpec;
use kafka_terrarium::wire::messages::create_acls_request::AclCreation;
use kafka_terrarium::wire::messages::delete_acls_request::DeleteAclsFilter;
use kafka_terrarium::wire::messages::describe_topic_partitions_request::TopicRequest;
use kafka_terrarium::wire::messages::metadata_request::MetadataRequestTopic;
use kafka_terrarium::wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupHeartbeatRequest, CreateAclsRequest, CreateDelegationTokenRequest,
    DeleteAclsRequest, DescribeAclsRequest, DescribeClusterRequest, DescribeTopicPartitionsRequest, GroupId,
    MetadataRequest, SaslAuthenticateRequest, SaslHandshakeRequest,
};
use kafka_terrarium::wire::{ApiKey, ErrorCode, ResponseKind, StrBytes, TopicName};

fn group() -> GroupId {
    GroupId(StrBytes::from_static_str("g"))
}

#[test]
fn the_consumer_group_protocol_can_be_disabled() {
    let classic = ("group.coordinator.rebalance.protocols".to_owned(), "classic".to_owned());
    let mut client = Client::connect_to(ClusterSpec { configs: vec![classic], ..ClusterSpec::single() });
    for version in 0..=1 {
        let join_request = ConsumerGroupHeartbeatRequest::default().with_group_id(group());
        let response = client.request(ApiKey::ConsumerGroupHeartbeat, version, join_request.into());
        let ResponseKind::ConsumerGroupHeartbeat(response) = response else { panic!() };
        assert_eq!(ErrorCode(response.error_code), ErrorCode::UNSUPPORTED_VERSION);
        assert_eq!((response.error_message, response.member_id, response.assignment), (None, None, None));
        let describe_request = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group()]);
        let response = client.request(ApiKey::ConsumerGroupDescribe, version, describe_request.into());
        let ResponseKind::ConsumerGroupDescribe(response) = response else { panic!() };
        let described = response.groups.iter().map(|group| (&*group.group_id.0, ErrorCode(group.error_code)));
        assert_eq!(described.collect::<Vec<_>>(), [("g", ErrorCode::UNSUPPORTED_VERSION)]);
    }
}

#[test]
fn without_an_authorizer_there_are_no_acls() {
    let mut client = Client::connect();
    let disabled = ErrorCode::SECURITY_DISABLED.0;
    for version in 1..=3 {
        let response = client.request(ApiKey::DescribeAcls, version, DescribeAclsRequest::default().into());
        let ResponseKind::DescribeAcls(response) = response else { panic!() };
        let message = response.error_message.as_deref();
        assert_eq!((response.error_code, message), (disabled, Some("No Authorizer is configured on the broker")));
        let create_request = CreateAclsRequest::default().with_creations(vec![AclCreation::default(); 2]);
        let ResponseKind::CreateAcls(response) = client.request(ApiKey::CreateAcls, version, create_request.into())
        else {
            panic!()
        };
        let results = response.results.iter().map(|result| (result.error_code, result.error_message.as_deref()));
        assert_eq!(results.collect::<Vec<_>>(), [(disabled, Some("No Authorizer is configured.")); 2]);
        let delete_request = DeleteAclsRequest::default().with_filters(vec![DeleteAclsFilter::default()]);
        let ResponseKind::DeleteAcls(response) = client.request(ApiKey::DeleteAcls, version, delete_request.into())
        else {
            panic!()
        };
        let results = response.filter_results.iter().map(|result| (result.error_code, result.error_message.as_deref()));
        assert_eq!(results.collect::<Vec<_>>(), [(disabled, Some("No Authorizer is configured."))]);
    }
}

#[test]
fn a_plaintext_listener_supports_neither_sasl_nor_tokens() {
    let mut client = Client::connect();
    let response = client.request(ApiKey::SaslHandshake, 1, SaslHandshakeRequest::default().into());
    let ResponseKind::SaslHandshake(response) = response else { panic!() };
    assert_eq!((ErrorCode(response.error_code), response.mechanisms), (ErrorCode::ILLEGAL_SASL_STATE, vec![]));
    let response = client.request(ApiKey::SaslAuthenticate, 2, SaslAuthenticateRequest::default().into());
    let ResponseKind::SaslAuthenticate(response) = response else { panic!() };
    assert_eq!(ErrorCode(response.error_code), ErrorCode::ILLEGAL_SASL_STATE);
    let response = client.request(ApiKey::CreateDelegationToken, 3, CreateDelegationTokenRequest::default().into());
    let ResponseKind::CreateDelegationToken(response) = response else { panic!() };
    assert_eq!(ErrorCode(response.error_code), ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    assert_eq!((&*response.principal_name, response.expiry_timestamp_ms), ("ANONYMOUS", -1));
}

#[test]
fn without_an_authorizer_all_operations_are_allowed() {
    const NOT_REQUESTED: i32 = i32::MIN;
    let mut client = Client::connect();
    for (is_requested, topic_operations, cluster_operations) in
        [(true, 3576, 8096), (false, NOT_REQUESTED, NOT_REQUESTED)]
    {
        let topics = [orders(), TopicName(StrBytes::from_static_str("unknown"))];
        let topics = topics.map(|name| MetadataRequestTopic::default().with_name(Some(name)));
        let request = MetadataRequest::default()
            .with_topics(Some(topics.to_vec()))
            .with_allow_auto_topic_creation(false)
            .with_include_topic_authorized_operations(is_requested)
            .with_include_cluster_authorized_operations(is_requested);
        let ResponseKind::Metadata(response) = client.request(ApiKey::Metadata, 8, request.into()) else { panic!() };
        let topics = response.topics.iter().map(|topic| topic.topic_authorized_operations);
        assert_eq!(topics.collect::<Vec<_>>(), [topic_operations; 2]);
        assert_eq!(response.cluster_authorized_operations, cluster_operations);
        let request = DescribeClusterRequest::default().with_include_cluster_authorized_operations(is_requested);
        let ResponseKind::DescribeCluster(response) = client.request(ApiKey::DescribeCluster, 0, request.into()) else {
            panic!()
        };
        assert_eq!(response.cluster_authorized_operations, cluster_operations);
    }
    let topic = TopicRequest::default().with_name(orders());
    let request = DescribeTopicPartitionsRequest::default().with_topics(vec![topic]);
    let response = client.request(ApiKey::DescribeTopicPartitions, 0, request.into());
    let ResponseKind::DescribeTopicPartitions(response) = response else { panic!() };
    assert_eq!(response.topics[0].topic_authorized_operations, 3576);
}

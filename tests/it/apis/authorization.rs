//! Tests the responses that an unauthorized client gets. Alice owns the topic `orders`, the group `g`, and the
//! transactional ID `x`.

use super::{Client, batch, fetch_body, orders, produce_body, versions};
use kafka_terrarium::sim::{ClusterSpec, Command};
use kafka_terrarium::tools::Invocation;
use kafka_terrarium::wire::messages::create_acls_request::AclCreation;
use kafka_terrarium::wire::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_terrarium::wire::messages::delete_topics_request::DeleteTopicState;
use kafka_terrarium::wire::messages::describe_configs_request::DescribeConfigsResource;
use kafka_terrarium::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_terrarium::wire::messages::metadata_request::MetadataRequestTopic;
use kafka_terrarium::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kafka_terrarium::wire::messages::{
    CreateAclsRequest, CreatePartitionsRequest, DeleteGroupsRequest, DeleteTopicsRequest, DescribeAclsRequest,
    DescribeConfigsRequest, DescribeGroupsRequest, DescribeTransactionsRequest, EndTxnRequest, FindCoordinatorRequest,
    GroupId, InitProducerIdRequest, JoinGroupRequest, ListOffsetsRequest, MetadataRequest, OffsetCommitRequest,
    TransactionalId,
};
use kafka_terrarium::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes};

fn client() -> Client {
    let set = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let configs = vec![
        set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        set("allow.everyone.if.no.acl.found", "true"),
    ];
    let mut client = Client::connect_to(ClusterSpec { configs, ..ClusterSpec::single() });
    let args = "--add --allow-principal User:alice --topic orders --group g --transactional-id x";
    client.world.apply("", &Command::Tool(Invocation::new("kafka-acls", args.split(' ')))).unwrap();
    client.wait(1_000);
    client
}

/// Returns the first error code in a response.
fn error_of(response: &ResponseKind) -> ErrorCode {
    ErrorCode(match response {
        ResponseKind::Produce(body) => body.responses[0].partition_responses[0].error_code,
        ResponseKind::Fetch(body) => body.responses[0].partitions[0].error_code,
        ResponseKind::ListOffsets(body) => body.topics[0].partitions[0].error_code,
        ResponseKind::Metadata(body) => body.topics[0].error_code,
        ResponseKind::DescribeConfigs(body) => body.results[0].error_code,
        ResponseKind::DeleteTopics(body) => body.responses[0].error_code,
        ResponseKind::CreatePartitions(body) => body.results[0].error_code,
        ResponseKind::FindCoordinator(body) => body.coordinators[0].error_code,
        ResponseKind::JoinGroup(body) => body.error_code,
        ResponseKind::OffsetCommit(body) => body.topics[0].partitions[0].error_code,
        ResponseKind::DescribeGroups(body) => body.groups[0].error_code,
        ResponseKind::DeleteGroups(body) => body.results[0].error_code,
        ResponseKind::InitProducerId(body) => body.error_code,
        ResponseKind::EndTxn(body) => body.error_code,
        ResponseKind::DescribeTransactions(body) => body.transaction_states[0].error_code,
        other => panic!("{other:?}"),
    })
}

#[test]
fn other_users_cannot_access_alices_resources() {
    let mut client = client();
    let (id, group) = (client.topic_id(), GroupId(StrBytes::from_static_str("g")));
    let transactional = TransactionalId(StrBytes::from_static_str("x"));
    let metadata_topic = MetadataRequestTopic::default().with_name(Some(orders()));
    let offset = ListOffsetsTopic::default().with_name(orders()).with_partitions(vec![ListOffsetsPartition::default()]);
    let config = DescribeConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name(StrBytes::from_static_str("orders"));
    let commit = OffsetCommitRequestTopic::default()
        .with_name(orders())
        .with_partitions(vec![OffsetCommitRequestPartition::default()]);
    let coordinator = |kind| {
        let key = if kind == 0 { "g" } else { "x" };
        FindCoordinatorRequest::default()
            .with_key_type(kind)
            .with_coordinator_keys(vec![StrBytes::from_static_str(key)])
    };
    let topic_denied = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    let group_denied = ErrorCode::GROUP_AUTHORIZATION_FAILED;
    let transaction_denied = ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    let cases: Vec<(ApiKey, i16, RequestKind, ErrorCode)> = vec![
        (ApiKey::Produce, 12, produce_body(12, 1, id, batch(1)), topic_denied),
        (ApiKey::Produce, 13, produce_body(13, -1, id, batch(1)), topic_denied),
        (ApiKey::Fetch, 12, fetch_body(12, id, 0, -1), topic_denied),
        (ApiKey::Fetch, 17, fetch_body(17, id, 0, -1), topic_denied),
        (ApiKey::ListOffsets, 7, ListOffsetsRequest::default().with_topics(vec![offset]).into(), topic_denied),
        (ApiKey::Metadata, 12, MetadataRequest::default().with_topics(Some(vec![metadata_topic])).into(), topic_denied),
        (
            ApiKey::DescribeConfigs,
            4,
            DescribeConfigsRequest::default().with_resources(vec![config]).into(),
            topic_denied,
        ),
        (
            ApiKey::DeleteTopics,
            6,
            DeleteTopicsRequest::default()
                .with_timeout_ms(1_000)
                .with_topics(vec![DeleteTopicState::default().with_name(Some(orders()))])
                .into(),
            ErrorCode::NONE,
        ),
        (
            ApiKey::CreatePartitions,
            3,
            CreatePartitionsRequest::default()
                .with_topics(vec![CreatePartitionsTopic::default().with_name(orders()).with_count(2)])
                .into(),
            topic_denied,
        ),
        (ApiKey::FindCoordinator, 4, coordinator(0).into(), group_denied),
        (ApiKey::FindCoordinator, 4, coordinator(1).into(), transaction_denied),
        (ApiKey::JoinGroup, 9, JoinGroupRequest::default().with_group_id(group.clone()).into(), group_denied),
        (
            ApiKey::OffsetCommit,
            8,
            OffsetCommitRequest::default().with_group_id(group.clone()).with_topics(vec![commit]).into(),
            group_denied,
        ),
        (
            ApiKey::DescribeGroups,
            5,
            DescribeGroupsRequest::default().with_groups(vec![group.clone()]).into(),
            group_denied,
        ),
        (ApiKey::DeleteGroups, 2, DeleteGroupsRequest::default().with_groups_names(vec![group]).into(), group_denied),
        (
            ApiKey::InitProducerId,
            4,
            InitProducerIdRequest::default().with_transactional_id(Some(transactional.clone())).into(),
            transaction_denied,
        ),
        (
            ApiKey::EndTxn,
            3,
            EndTxnRequest::default().with_transactional_id(transactional.clone()).into(),
            transaction_denied,
        ),
        (
            ApiKey::DescribeTransactions,
            0,
            DescribeTransactionsRequest::default().with_transactional_ids(vec![transactional]).into(),
            transaction_denied,
        ),
    ];
    // Cluster-wide permission to delete topics also covers this topic, so test DeleteTopics last.
    let (last, cases): (Vec<_>, Vec<_>) = cases.into_iter().partition(|case| case.0 == ApiKey::DeleteTopics);
    for (api, version, body, expected) in cases.into_iter().chain(last) {
        let response = client.request(api, version, body);
        assert_eq!(error_of(&response), expected, "{api:?} v{version}");
    }
}

#[test]
fn unauthorized_topics_are_hidden() {
    let mut client = client();
    let args = "--create --topic open --partitions 1 --replication-factor 1";
    client.world.apply("", &Command::Tool(Invocation::new("kafka-topics", args.split(' ')))).unwrap();
    client.wait(1_000);
    let all = MetadataRequest::default().with_topics(None).with_include_topic_authorized_operations(true);
    let ResponseKind::Metadata(response) = client.request(ApiKey::Metadata, 12, all.into()) else { panic!() };
    let names: Vec<&str> =
        response.topics.iter().filter_map(|topic| topic.name.as_ref()).map(|name| &***name).collect();
    assert_eq!(names, ["open"]);
    // READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS.
    assert_eq!(response.topics[0].topic_authorized_operations, 0b1101_1111_1000);
}

#[test]
fn describe_acls_works_at_every_version() {
    let mut client = client();
    for version in versions(ApiKey::DescribeAcls) {
        let any = DescribeAclsRequest::default()
            .with_resource_type_filter(1)
            .with_resource_name_filter(None)
            .with_pattern_type_filter(1)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1);
        let ResponseKind::DescribeAcls(response) = client.request(ApiKey::DescribeAcls, version, any.into()) else {
            panic!()
        };
        let found = response.resources.iter().map(|resource| (resource.resource_type, &*resource.resource_name));
        assert_eq!(found.collect::<Vec<_>>(), [(2, "orders"), (3, "g"), (5, "x")]);
        assert_eq!(response.error_message.as_deref(), Some(""));
    }
}

#[test]
fn create_acls_has_an_empty_error_message_on_success() {
    let mut client = client();
    let acl = AclCreation::default()
        .with_resource_type(2)
        .with_resource_name(orders().0)
        .with_principal(StrBytes::from_static_str("User:bob"))
        .with_host(StrBytes::from_static_str("*"))
        .with_operation(3)
        .with_permission_type(3);
    for version in versions(ApiKey::CreateAcls) {
        let request = CreateAclsRequest::default().with_creations(vec![acl.clone()]);
        let ResponseKind::CreateAcls(response) = client.request(ApiKey::CreateAcls, version, request.into()) else {
            panic!()
        };
        assert_eq!((response.results[0].error_code, response.results[0].error_message.as_deref()), (0, Some("")));
    }
    let request =
        CreateAclsRequest::default().with_creations(vec![acl.with_principal(StrBytes::from_static_str("bob"))]);
    let ResponseKind::CreateAcls(response) = client.request(ApiKey::CreateAcls, 3, request.into()) else { panic!() };
    assert_eq!(ErrorCode(response.results[0].error_code), ErrorCode::INVALID_REQUEST, "the principal has no type");
}

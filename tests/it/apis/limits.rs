//! Admin requests with no time left, and strings at the protocol's length limit. The expected values come from Kafka 4.1.1,
//! and from Kafka 3.9.1 for ZooKeeper mode.

use super::{Client, orders};
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::wire::messages::alter_partition_reassignments_request::{
    ReassignablePartition, ReassignableTopic,
};
use kafka_terrarium::wire::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_terrarium::wire::messages::create_topics_request::CreatableTopic;
use kafka_terrarium::wire::messages::elect_leaders_request::TopicPartitions;
use kafka_terrarium::wire::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_terrarium::wire::messages::{
    AlterPartitionReassignmentsRequest, CreatePartitionsRequest, CreateTopicsRequest, DeleteTopicsRequest,
    ElectLeadersRequest, FindCoordinatorRequest, GroupId, JoinGroupRequest, ListPartitionReassignmentsRequest,
};
use kafka_terrarium::wire::{
    ApiKey, BrokerId, ErrorCode, MAX_STRING_BYTES, Request, RequestKind, ResponseKind, StrBytes, TopicName,
};

/// An error code and its message.
type Error = (ErrorCode, Option<String>);

const TIMED_OUT: Error = (ErrorCode::REQUEST_TIMED_OUT, None);

/// Sends a request and returns the first error in its response.
fn request_error(client: &mut Client, api: ApiKey, version: i16, request: impl Into<RequestKind>) -> Error {
    let response = client.request(api, version, request.into());
    let (code, message) = match &response {
        ResponseKind::CreateTopics(body) => (body.topics[0].error_code, &body.topics[0].error_message),
        ResponseKind::CreatePartitions(body) => (body.results[0].error_code, &body.results[0].error_message),
        ResponseKind::DeleteTopics(body) => (body.responses[0].error_code, &body.responses[0].error_message),
        ResponseKind::ElectLeaders(body) => (body.error_code, &None),
        ResponseKind::AlterPartitionReassignments(body) => (body.error_code, &body.error_message),
        ResponseKind::ListPartitionReassignments(body) => (body.error_code, &body.error_message),
        ResponseKind::JoinGroup(body) => (body.error_code, &None),
        other => panic!("{other:?}"),
    };
    (ErrorCode(code), message.as_deref().map(str::to_owned))
}

fn create(names: &[&str], timeout_ms: i32) -> CreateTopicsRequest {
    let topic = |name: &&str| {
        let name = TopicName(StrBytes::from_string((*name).to_owned()));
        CreatableTopic::default().with_name(name).with_num_partitions(1).with_replication_factor(1)
    };
    CreateTopicsRequest::default().with_topics(names.iter().map(topic).collect()).with_timeout_ms(timeout_ms)
}

fn delete(timeout_ms: i32) -> DeleteTopicsRequest {
    DeleteTopicsRequest::default().with_topic_names(vec![orders()]).with_timeout_ms(timeout_ms)
}

#[test]
fn a_kraft_controller_drops_changes_that_have_no_time_left() {
    let client = &mut Client::connect();
    for timeout_ms in [0, -1] {
        assert_eq!(request_error(client, ApiKey::CreateTopics, 7, create(&["hasty"], timeout_ms)), TIMED_OUT);
        assert_eq!(request_error(client, ApiKey::CreateTopics, 7, create(&["orders"], timeout_ms)), TIMED_OUT);
        assert_eq!(request_error(client, ApiKey::DeleteTopics, 5, delete(timeout_ms)), TIMED_OUT);

        let topic = CreatePartitionsTopic::default().with_name(orders()).with_count(2).with_assignments(None);
        let grow = CreatePartitionsRequest::default().with_topics(vec![topic]).with_timeout_ms(timeout_ms);
        assert_eq!(request_error(client, ApiKey::CreatePartitions, 3, grow), TIMED_OUT);

        let topic = TopicPartitions::default().with_topic(orders()).with_partitions(vec![0]);
        for topics in [None, Some(vec![topic])] {
            let elect = ElectLeadersRequest::default().with_topic_partitions(topics).with_timeout_ms(timeout_ms);
            assert_eq!(request_error(client, ApiKey::ElectLeaders, 2, elect), TIMED_OUT);
        }

        let partition = ReassignablePartition::default().with_replicas(Some(vec![BrokerId(1)]));
        let topic = ReassignableTopic::default().with_name(orders()).with_partitions(vec![partition]);
        let reassign = AlterPartitionReassignmentsRequest::default().with_topics(vec![topic]);
        let reassign = reassign.with_timeout_ms(timeout_ms);
        assert_eq!(request_error(client, ApiKey::AlterPartitionReassignments, 1, reassign), TIMED_OUT);
    }
    let topics = client.world.topics();
    assert_eq!((topics.len(), topics[0].partitions), (1, 1), "nothing has changed");
}

#[test]
fn requests_without_a_deadline_never_time_out() {
    let client = &mut Client::connect();
    let duplicate = (ErrorCode::INVALID_REQUEST, Some("Duplicate topic name.".into()));
    assert_eq!(request_error(client, ApiKey::CreateTopics, 7, create(&["a", "a"], 0)), duplicate);
    let elect = ElectLeadersRequest::default().with_topic_partitions(Some(Vec::new())).with_timeout_ms(0);
    assert_eq!(request_error(client, ApiKey::ElectLeaders, 2, elect), (ErrorCode::NONE, None));
    let reassign = AlterPartitionReassignmentsRequest::default().with_timeout_ms(0);
    assert_eq!(
        request_error(client, ApiKey::AlterPartitionReassignments, 1, reassign),
        (ErrorCode::NONE, Some(String::new()))
    );
    let list = ListPartitionReassignmentsRequest::default().with_timeout_ms(0);
    assert_eq!(request_error(client, ApiKey::ListPartitionReassignments, 0, list), (ErrorCode::NONE, None));
}

#[test]
fn zookeeper_mode_times_out_but_still_makes_the_change() {
    let mut runner = Runner::new(Script::parse("cluster --brokers 1 --zookeeper 1\n").unwrap(), 1);
    runner.finish();
    let client = &mut Client::connect_to(runner.world().spec().clone());
    assert_eq!(request_error(client, ApiKey::CreateTopics, 7, create(&["hasty"], 0)), TIMED_OUT);
    assert_eq!(request_error(client, ApiKey::DeleteTopics, 5, delete(-1)), TIMED_OUT);
    assert_eq!(client.world.topics().iter().map(|topic| &*topic.name).collect::<Vec<_>>(), ["hasty"]);

    assert_eq!(
        request_error(client, ApiKey::DeleteTopics, 5, delete(0)),
        (ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None)
    );
    let no_error = (ErrorCode::NONE, Some(String::new()));
    assert_eq!(
        request_error(client, ApiKey::ListPartitionReassignments, 0, ListPartitionReassignmentsRequest::default()),
        no_error
    );
    assert_eq!(
        request_error(client, ApiKey::AlterPartitionReassignments, 0, AlterPartitionReassignmentsRequest::default()),
        no_error
    );
}

#[test]
fn a_response_with_an_oversized_string_becomes_a_server_error() {
    let client = &mut Client::connect();
    let (longest, failed) = ("x".repeat(MAX_STRING_BYTES), (ErrorCode::UNKNOWN_SERVER_ERROR, None));
    // The error message quotes the topic name.
    for version in [4, 7] {
        assert_eq!(request_error(client, ApiKey::CreateTopics, version, create(&[&longest], 1_000)), failed);
    }

    let group = StrBytes::from_static_str("g");
    client.request(ApiKey::FindCoordinator, 3, FindCoordinatorRequest::default().with_key(group.clone()).into());
    client.wait(2_000);
    // The member ID starts with the instance ID.
    let join = JoinGroupRequest::default()
        .with_group_id(GroupId(group))
        .with_session_timeout_ms(10_000)
        .with_rebalance_timeout_ms(1_000)
        .with_group_instance_id(Some(StrBytes::from_string(longest)))
        .with_protocol_type(StrBytes::from_static_str("consumer"))
        .with_protocols(vec![JoinGroupRequestProtocol::default().with_name(StrBytes::from_static_str("range"))]);
    client.response_wait_ms = 5_000;
    assert_eq!(request_error(client, ApiKey::JoinGroup, 5, join), failed);
}

#[test]
fn a_request_with_an_oversized_string_closes_the_connection() {
    let mut client = Client::connect();
    let body = create(&[&"x".repeat(MAX_STRING_BYTES + 1)], 1_000).into();
    let request =
        Request { api: ApiKey::CreateTopics, version: 7, correlation_id: 1, client_id: StrBytes::default(), body };
    client.world.external_send(client.conn, request.frame().slice(4..));
    client.wait(500);
    assert!(client.world.external_take(client.conn).is_empty());
    assert!(!client.world.external_is_open(client.conn));
}

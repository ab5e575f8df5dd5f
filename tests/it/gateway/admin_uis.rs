//! Tests the requests that Kafka admin UIs send on startup: Kafdrop, AKHQ, and Kafbat's kafka-ui. All three use the
//! Java admin client, which picks the highest version that both sides support.

use super::client::{all_topics, api_versions};
use super::{ORDERS, connect};
use kafka_terrarium::gateway::{Gateway, GatewaySpec};
use kafka_terrarium::wire::messages::describe_configs_request::DescribeConfigsResource;
use kafka_terrarium::wire::messages::describe_topic_partitions_request::TopicRequest;
use kafka_terrarium::wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_terrarium::wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kafka_terrarium::wire::messages::{
    ConsumerGroupDescribeRequest, DescribeAclsRequest, DescribeClientQuotasRequest, DescribeClusterRequest,
    DescribeConfigsRequest, DescribeGroupsRequest, DescribeLogDirsRequest, DescribeTopicPartitionsRequest, GroupId,
    ListGroupsRequest, ListOffsetsRequest, OffsetFetchRequest,
};
use kafka_terrarium::wire::{ApiKey, BrokerId, RequestKind, ResponseKind, StrBytes, TopicName};

const SECURITY_DISABLED: i16 = 54;
const GROUP_ID_NOT_FOUND: i16 = 69;

fn topic() -> TopicName {
    TopicName(StrBytes::from_static_str("orders"))
}

fn group() -> GroupId {
    GroupId(StrBytes::from_static_str("bills"))
}

fn describe_configs(kind: i8, name: &'static str) -> RequestKind {
    let name = StrBytes::from_static_str(name);
    let resource = DescribeConfigsResource::default().with_resource_type(kind).with_resource_name(name);
    let request = DescribeConfigsRequest::default().with_resources(vec![resource.with_configuration_keys(None)]);
    RequestKind::DescribeConfigs(request.with_include_synonyms(true).with_include_documentation(true))
}

fn list_offsets(timestamp: i64) -> RequestKind {
    let partition = ListOffsetsPartition::default().with_timestamp(timestamp).with_current_leader_epoch(-1);
    let topic = ListOffsetsTopic::default().with_name(topic()).with_partitions(vec![partition]);
    RequestKind::ListOffsets(ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]))
}

fn offset_fetch() -> RequestKind {
    let group = OffsetFetchRequestGroup::default().with_group_id(group()).with_member_epoch(-1).with_topics(None);
    RequestKind::OffsetFetch(OffsetFetchRequest::default().with_groups(vec![group]))
}

/// Returns the nonzero error codes in a response.
fn error_codes(response: &ResponseKind) -> Vec<i16> {
    let text = format!("{response:?}");
    let codes = text.split("error_code: ").skip(1).map(|rest| rest.split([',', ' ']).next().unwrap_or_default());
    codes.map(|code| code.parse().expect("a number")).filter(|code| *code != 0).collect()
}

#[test]
fn admin_ui_requests_are_served() {
    let bills = "consumer billing --topic orders --group bills\nrun until state(bills) = Stable within 30s\n";
    let gateway = Gateway::start(GatewaySpec::new(format!("{ORDERS}{bills}"))).expect("free ports");
    let mut client = connect(&gateway);
    let ResponseKind::ApiVersions(versions) = client.request(ApiKey::ApiVersions, 3, api_versions()) else { panic!() };
    let max_version = |api: ApiKey| {
        let range = versions.api_keys.iter().find(|range| range.api_key == api as i16);
        range.unwrap_or_else(|| panic!("{api:?} is advertised")).max_version
    };
    let cluster =
        DescribeClusterRequest::default().with_endpoint_type(1).with_include_cluster_authorized_operations(true);
    let partitions = DescribeTopicPartitionsRequest::default()
        .with_topics(vec![TopicRequest::default().with_name(topic())])
        .with_response_partition_limit(2_000);
    // `AclBindingFilter.ANY`: 1 matches any resource, pattern, operation, or permission.
    let acls = DescribeAclsRequest::default().with_resource_type_filter(1).with_pattern_type_filter(1);
    let acls = acls.with_operation(1).with_permission_type(1).with_resource_name_filter(None);
    let acls = acls.with_principal_filter(None).with_host_filter(None);
    let consumer_groups = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group()]);
    let classic_groups = DescribeGroupsRequest::default().with_groups(vec![group()]);
    let requests: [(ApiKey, RequestKind, &[i16]); 14] = [
        (ApiKey::DescribeCluster, RequestKind::DescribeCluster(cluster), &[]),
        (ApiKey::Metadata, all_topics(), &[]),
        (ApiKey::DescribeTopicPartitions, RequestKind::DescribeTopicPartitions(partitions), &[]),
        (ApiKey::DescribeConfigs, describe_configs(4, "1"), &[]),
        (ApiKey::DescribeConfigs, describe_configs(2, "orders"), &[]),
        (
            ApiKey::DescribeLogDirs,
            RequestKind::DescribeLogDirs(DescribeLogDirsRequest::default().with_topics(None)),
            &[],
        ),
        (ApiKey::ListOffsets, list_offsets(-2), &[]),
        (ApiKey::ListOffsets, list_offsets(-1), &[]),
        (ApiKey::ListGroups, RequestKind::ListGroups(ListGroupsRequest::default()), &[]),
        (ApiKey::OffsetFetch, offset_fetch(), &[]),
        // Only kafka-ui requests quotas, with `ClientQuotaFilter.all()`.
        (ApiKey::DescribeClientQuotas, DescribeClientQuotasRequest::default().into(), &[]),
        // The UIs expect these errors, which mean that there's no authorizer and that the group uses the classic
        // protocol.
        (ApiKey::DescribeAcls, RequestKind::DescribeAcls(acls), &[SECURITY_DISABLED]),
        (ApiKey::ConsumerGroupDescribe, RequestKind::ConsumerGroupDescribe(consumer_groups), &[GROUP_ID_NOT_FOUND]),
        (ApiKey::DescribeGroups, RequestKind::DescribeGroups(classic_groups), &[]),
    ];
    for (api, body, expected) in requests {
        let response = client.request(api, max_version(api), body);
        assert_eq!(error_codes(&response), expected, "{api:?}: {response:?}");
    }
}

//! `cli_golden`: what Kafka's tools printed for structured input.
//!
//! Each check turns the input into cluster responses and runs the whole tool against them.

use super::lab::{MockCluster, run};
use crate::{check_eq, int, text};
use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::protocol::Encodable;
use kafka_terrarium::base::{SimTime, uuid_from_text};
use kafka_terrarium::sim::{Applied, ClusterSpec, Command, World};
use kafka_terrarium::tools::{Invocation, ToolOutput};
use kafka_terrarium::wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerGroup;
use kafka_terrarium::wire::messages::consumer_protocol_assignment::TopicPartition as Assigned;
use kafka_terrarium::wire::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult,
};
use kafka_terrarium::wire::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kafka_terrarium::wire::messages::describe_quorum_response::{PartitionData, ReplicaState, TopicData};
use kafka_terrarium::wire::messages::describe_topic_partitions_response::{
    DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use kafka_terrarium::wire::messages::list_groups_response::ListedGroup;
use kafka_terrarium::wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_terrarium::wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_terrarium::wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_terrarium::wire::messages::{
    ConsumerGroupDescribeResponse, ConsumerProtocolAssignment, DescribeConfigsResponse, DescribeGroupsResponse,
    DescribeQuorumResponse, DescribeTopicPartitionsResponse, ListGroupsResponse, ListOffsetsRequest,
    ListOffsetsResponse, MetadataResponse, OffsetFetchResponse,
};
use kafka_terrarium::wire::{ApiKey, BrokerId, ErrorCode, RequestKind, ResponseKind, StrBytes, TopicName};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [crate::Rule; 3] = [
    ("marked for deletion: with KRaft a topic that is deleted is gone, and the tool never says so", |entry| {
        entry["input"]["marked_for_deletion"] == true
    }),
    ("members with their assignments, and a group's state: 4.1 prints other columns (KIP-1099)", |entry| {
        let input = &entry["input"];
        input["what"] == "state" || (input["what"] == "members" && input["verbose"] == true)
    }),
    ("the console consumer does not tell its formatter a record's epoch", |entry| {
        entry["input"]["properties"]["print.epoch"] == "true"
    }),
];

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], text(&entry["expected"]["stdout"]));
    if input["tool"] == "kafka-console-consumer" {
        return check_eq("stdout", produce_and_consume(input).as_str(), expected);
    }
    match text(&input["what"]) {
        "topic_line" => check_eq("the first line", first_line(&topic_line(input)), expected),
        "partition_line" => {
            let output = partition_line(input);
            check_eq("the second line", output.stdout.split_inclusive('\n').nth(1).unwrap_or_default(), expected)
        }
        "offsets" => {
            let output = describe_group(input, &[]);
            let stderr = entry["expected"]["stderr"].as_str().unwrap_or_default();
            check_eq("stderr", output.stderr.as_str(), stderr)?;
            check_eq("stdout", output.stdout.as_str(), expected)
        }
        "members" => check_eq("stdout", describe_group(input, &["--members"]).stdout.as_str(), expected),
        "list" => {
            // Row order depends on the map that the tool reads from.
            let sorted = |text: &str| text.lines().skip(1).map(str::to_owned).collect::<BTreeSet<_>>();
            let output = list_groups(input);
            check_eq("the titles", first_line(&output), first_line_of(expected))?;
            check_eq("the rows", format!("{:?}", sorted(&output.stdout)), format!("{:?}", sorted(expected)))
        }
        "reassignment json" => {
            let output = reassignment(input);
            check_eq("the second line", output.stdout.split_inclusive('\n').nth(1).unwrap_or_default(), expected)
        }
        "describe --replication table" => check_eq("stdout", quorum_replication(input).stdout.as_str(), expected),
        "reset-offsets result" => check_eq("stdout", reset_offsets(input).stdout.as_str(), expected),
        other => Err(format!("an entry of an unknown kind: {other}")),
    }
}

/// Writes a record with the console producer and returns what the console consumer prints.
fn produce_and_consume(input: &Value) -> String {
    let mut world = World::new(ClusterSpec::new(1), 1);
    assert!(world.boot(SimTime(60_000_000)), "the cluster is up");
    let record = &input["record"];
    let part = |value: &Value| value.as_str().unwrap_or("NULL").to_owned();
    let headers = if text(&record["headers"]).contains("h1") { "h1:v1,h2:NULL" } else { "NULL" };
    let line = format!("{headers}\t{}\t{}\n", part(&record["key"]), part(&record["value"]));
    let mut run = |tool: &str, args: Vec<String>, stdin: Option<String>| {
        let invocation = Invocation { tool: tool.to_owned(), args, stdin, ..Invocation::default() };
        let Ok(Applied::Tool(host)) = world.apply("", &Command::Tool(invocation)) else { panic!("a tool runs") };
        while world.tool_output(host).is_none() {
            assert!(world.step(), "the tool waits for ever");
        }
        world.tool_output(host).expect("it has ended").stdout.clone()
    };
    let words = |words: &str| words.split(' ').map(str::to_owned).collect::<Vec<String>>();
    let reader_args = "--property parse.key=true --property parse.headers=true --property null.marker=NULL";
    run("kafka-console-producer", words(&format!("--topic orders {reader_args}")), Some(line));
    let mut args = words("--topic orders --from-beginning --max-messages 1");
    for (name, value) in input["properties"].as_object().expect("properties") {
        args.extend(["--property".to_owned(), format!("{name}={}", text(value))]);
    }
    run("kafka-console-consumer", args, None)
}

fn first_line(output: &ToolOutput) -> &str {
    first_line_of(&output.stdout)
}

fn first_line_of(text: &str) -> &str {
    text.split_inclusive('\n').next().unwrap_or_default()
}

/// Runs a tool from a space-separated command line.
fn run_tool(command_line: &str, stdin: Option<String>, cluster: &MockCluster<'_>) -> ToolOutput {
    let mut words = command_line.split(' ').map(str::to_owned);
    let invocation =
        Invocation { tool: words.next().expect("a tool"), args: words.collect(), stdin, ..Invocation::default() };
    run(invocation, Some(cluster)).expect("the tool ends").0
}

fn topic_name(text: &str) -> TopicName {
    TopicName(str_bytes(text))
}

fn str_bytes(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

fn ids(list: &Value) -> Vec<BrokerId> {
    list.as_array().into_iter().flatten().map(|id| BrokerId(int(id) as i32)).collect()
}

/// Builds a Metadata response with one topic.
fn metadata_response(brokers: &[i32], topic: MetadataResponseTopic) -> ResponseKind {
    let broker = |id: &i32| {
        MetadataResponseBroker::default().with_node_id((*id).into()).with_host(str_bytes("localhost")).with_port(9092)
    };
    MetadataResponse::default()
        .with_brokers(brokers.iter().map(broker).collect())
        .with_controller_id(brokers[0].into())
        .with_topics(vec![topic])
        .into()
}

fn describe_configs_response(topic: &str, configs: &Value) -> ResponseKind {
    let config = |(name, value): (&String, &Value)| {
        DescribeConfigsResourceResult::default()
            .with_name(str_bytes(name))
            .with_value(Some(str_bytes(text(value))))
            .with_config_source(1)
    };
    let result = DescribeConfigsResult::default()
        .with_resource_type(2)
        .with_resource_name(str_bytes(topic))
        .with_configs(configs.as_object().into_iter().flatten().map(config).collect());
    DescribeConfigsResponse::default().with_results(vec![result]).into()
}

fn topic_line(input: &Value) -> ToolOutput {
    let topic = text(&input["topic"]);
    let id = uuid_from_text(text(&input["topic_id"])).expect("a UUID");
    let replicas: Vec<BrokerId> = (1..=int(&input["replication_factor"]) as i32).map(BrokerId).collect();
    let partition = |index: i64| {
        DescribeTopicPartitionsResponsePartition::default()
            .with_partition_index(index as i32)
            .with_leader_id(BrokerId(1))
            .with_replica_nodes(replicas.clone())
            .with_isr_nodes(replicas.clone())
    };
    let described = DescribeTopicPartitionsResponseTopic::default()
        .with_name(Some(topic_name(topic)))
        .with_topic_id(id)
        .with_partitions((0..int(&input["partition_count"])).map(partition).collect());
    let cluster = MockCluster::new(move |request| match request {
        RequestKind::Metadata(request) if request.topics.is_none() => Some(metadata_response(
            &[1],
            MetadataResponseTopic::default().with_name(Some(topic_name(topic))).with_topic_id(id),
        )),
        RequestKind::DescribeTopicPartitions(_) => {
            Some(DescribeTopicPartitionsResponse::default().with_topics(vec![described.clone()]).into())
        }
        RequestKind::DescribeConfigs(_) => {
            Some(describe_configs_response(topic, &input["non_default_configs_in_order"]))
        }
        _ => None,
    });
    run_tool(&format!("kafka-topics --describe --topic {topic}"), None, &cluster)
}

/// Without DescribeTopicPartitions, a broker can't report eligible leader replicas either.
fn partition_line(input: &Value) -> ToolOutput {
    let topic = text(&input["topic"]);
    let (index, leader) = (int(&input["partition"]) as i32, BrokerId(int(&input["leader"]) as i32));
    let (replicas, isr) = (ids(&input["replicas"]), ids(&input["isr"]));
    let optional_ids = |list: &Value| (!list.is_null()).then(|| ids(list));
    let (elr, last_known_elr) = (optional_ids(&input["elr"]), optional_ids(&input["last_known_elr"]));
    let with_elr = elr.is_some();
    let partition = MetadataResponsePartition::default()
        .with_partition_index(index)
        .with_leader_id(leader)
        .with_replica_nodes(replicas.clone())
        .with_isr_nodes(isr.clone());
    let metadata_topic =
        MetadataResponseTopic::default().with_name(Some(topic_name(topic))).with_partitions(vec![partition]);
    let partition = DescribeTopicPartitionsResponsePartition::default()
        .with_partition_index(index)
        .with_leader_id(leader)
        .with_replica_nodes(replicas.clone())
        .with_isr_nodes(isr)
        .with_eligible_leader_replicas(elr)
        .with_last_known_elr(last_known_elr);
    let described = DescribeTopicPartitionsResponseTopic::default()
        .with_name(Some(topic_name(topic)))
        .with_partitions(vec![partition]);
    let brokers: Vec<i32> = replicas.iter().map(|id| id.0).collect();
    let topic_brokers = brokers.clone();
    let mut cluster = MockCluster::new(move |request| match request {
        RequestKind::Metadata(request) if request.topics.as_ref().is_none_or(|topics| !topics.is_empty()) => {
            Some(metadata_response(&topic_brokers, metadata_topic.clone()))
        }
        RequestKind::DescribeTopicPartitions(_) => {
            Some(DescribeTopicPartitionsResponse::default().with_topics(vec![described.clone()]).into())
        }
        RequestKind::DescribeConfigs(_) => Some(describe_configs_response(topic, &Value::Null)),
        _ => None,
    });
    cluster.brokers = brokers;
    cluster.unsupported_apis = if with_elr { Vec::new() } else { vec![ApiKey::DescribeTopicPartitions] };
    run_tool(&format!("kafka-topics --describe --topic {topic}"), None, &cluster)
}

/// Returns what `--generate` prints for the current assignment.
fn reassignment(input: &Value) -> ToolOutput {
    let partition = |index: i32| {
        let replicas: Value = serde_json::from_str(input[format!("foo-{index}")].as_str()?).expect("a list");
        let partition = DescribeTopicPartitionsResponsePartition::default().with_partition_index(index);
        Some(partition.with_replica_nodes(ids(&replicas)))
    };
    let described = DescribeTopicPartitionsResponseTopic::default()
        .with_name(Some(topic_name("foo")))
        .with_partitions((0..).map_while(partition).collect());
    let mut cluster = MockCluster::new(move |request| match request {
        RequestKind::DescribeTopicPartitions(_) => {
            Some(DescribeTopicPartitionsResponse::default().with_topics(vec![described.clone()]).into())
        }
        _ => None,
    });
    cluster.brokers = vec![0, 1, 2, 3];
    let topics = r#"{"topics":[{"topic":"foo"}]}"#.to_owned();
    let args = "--generate --topics-to-move-json-file /dev/stdin --broker-list 0,1,2,3";
    run_tool(&format!("kafka-reassign-partitions {args}"), Some(topics), &cluster)
}

/// Parses a partition name such as `orders-0`.
fn parse_partition(name: &str) -> (String, i32) {
    let (topic, partition) = name.rsplit_once('-').expect("a topic and a partition");
    (topic.to_owned(), partition.parse().expect("a partition"))
}

/// Encodes an assignment in the classic consumer protocol.
fn encode_assignment(partitions: &[(String, i32)]) -> Bytes {
    let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
    for (topic, partition) in partitions.iter() {
        topics.entry(topic).or_default().push(*partition);
    }
    let assigned = |(topic, partitions): (&str, Vec<i32>)| {
        Assigned::default().with_topic(topic_name(topic)).with_partitions(partitions)
    };
    let message =
        ConsumerProtocolAssignment::default().with_assigned_partitions(topics.into_iter().map(assigned).collect());
    let mut bytes = BytesMut::new();
    bytes.put_i16(0);
    message.encode(&mut bytes, 0).expect("an assignment");
    bytes.freeze()
}

/// Builds the group members, with their fields and partitions, from an entry's rows.
fn members(rows: &[Value]) -> Vec<DescribedGroupMember> {
    let mut members: Vec<(&Value, Vec<(String, i32)>)> = Vec::new();
    for row in rows.iter().filter(|row| row["consumer_id"] != "-") {
        let mut partitions: Vec<(String, i32)> =
            row["assignment"].as_array().into_iter().flatten().map(|tp| parse_partition(text(tp))).collect();
        if row["topic"].is_string() {
            partitions.push((text(&row["topic"]).to_owned(), int(&row["partition"]) as i32));
        }
        match members.iter_mut().find(|(known, _)| known["consumer_id"] == row["consumer_id"]) {
            Some((_, known)) => known.extend(partitions),
            None => members.push((row, partitions)),
        }
    }
    let member = |(row, partitions): (&Value, Vec<(String, i32)>)| {
        let instance = row["group_instance_id"].as_str().filter(|id| !id.is_empty());
        DescribedGroupMember::default()
            .with_member_id(str_bytes(text(&row["consumer_id"])))
            .with_group_instance_id(instance.map(str_bytes))
            .with_client_id(str_bytes(text(&row["client_id"])))
            .with_client_host(str_bytes(text(&row["host"])))
            .with_member_assignment(encode_assignment(&partitions))
    };
    members.into_iter().map(member).collect()
}

/// Runs `--describe` on an entry's group, using its rows as the cluster state.
fn describe_group(input: &Value, options: &[&str]) -> ToolOutput {
    let rows = input["rows"].as_array().expect("rows");
    let group = text(&rows[0]["group"]);
    let described = DescribedGroup::default()
        .with_group_id(str_bytes(group).into())
        .with_group_state(str_bytes(text(&input["state"])))
        .with_protocol_type(str_bytes("consumer"))
        .with_members(members(rows));
    let cluster = MockCluster::new(move |request| match request {
        RequestKind::ConsumerGroupDescribe(_) => Some(consumer_group_not_found(group)),
        RequestKind::DescribeGroups(_) => {
            Some(DescribeGroupsResponse::default().with_groups(vec![described.clone()]).into())
        }
        RequestKind::OffsetFetch(_) => Some(offset_fetch_response(group, rows)),
        RequestKind::Metadata(request) if request.topics.as_ref().is_some_and(|topics| !topics.is_empty()) => {
            Some(leaders_response(rows))
        }
        RequestKind::ListOffsets(request) => Some(list_offsets_response(request, |topic, partition| {
            let row = rows.iter().find(|row| row["topic"] == topic && row["partition"] == partition);
            int(&row.expect("a row of the partition")["log_end_offset"])
        })),
        _ => None,
    });
    let options: String = options.iter().map(|option| format!(" {option}")).collect();
    run_tool(&format!("kafka-consumer-groups --describe --group {group}{options}"), None, &cluster)
}

fn consumer_group_not_found(group: &str) -> ResponseKind {
    let group = ConsumerGroup::default()
        .with_group_id(str_bytes(group).into())
        .with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0);
    ConsumerGroupDescribeResponse::default().with_groups(vec![group]).into()
}

fn offset_fetch_response(group: &str, rows: &[Value]) -> ResponseKind {
    let partition = |row: &Value| {
        let offset = row["current_offset"].as_i64().unwrap_or(-1);
        let partition = OffsetFetchResponsePartitions::default()
            .with_partition_index(int(&row["partition"]) as i32)
            .with_committed_offset(offset);
        OffsetFetchResponseTopics::default().with_name(topic_name(text(&row["topic"]))).with_partitions(vec![partition])
    };
    let group = OffsetFetchResponseGroup::default()
        .with_group_id(str_bytes(group).into())
        .with_topics(rows.iter().map(partition).collect());
    OffsetFetchResponse::default().with_groups(vec![group]).into()
}

fn leaders_response(rows: &[Value]) -> ResponseKind {
    let partition = |row: &Value| {
        MetadataResponsePartition::default()
            .with_partition_index(int(&row["partition"]) as i32)
            .with_leader_id(BrokerId(1))
    };
    let topic = MetadataResponseTopic::default()
        .with_name(Some(topic_name(text(&rows[0]["topic"]))))
        .with_partitions(rows.iter().map(partition).collect());
    metadata_response(&[1], topic)
}

/// Builds a ListOffsets response, calling `offset` for each topic and partition.
fn list_offsets_response(request: &ListOffsetsRequest, offset: impl Fn(&str, i32) -> i64) -> ResponseKind {
    let topics = request.topics.iter().map(|topic| {
        let partition = |p: &kafka_terrarium::wire::messages::list_offsets_request::ListOffsetsPartition| {
            ListOffsetsPartitionResponse::default()
                .with_partition_index(p.partition_index)
                .with_offset(if p.timestamp == -2 { 0 } else { offset(&topic.name, p.partition_index) })
        };
        ListOffsetsTopicResponse::default()
            .with_name(topic.name.clone())
            .with_partitions(topic.partitions.iter().map(partition).collect())
    });
    ListOffsetsResponse::default().with_topics(topics.collect()).into()
}

fn list_groups(input: &Value) -> ToolOutput {
    let group = |group: &Value| {
        ListedGroup::default()
            .with_group_id(str_bytes(text(&group["group"])).into())
            .with_protocol_type(str_bytes("consumer"))
            .with_group_type(str_bytes(text(&group["type"])))
            .with_group_state(str_bytes(text(&group["state"])))
    };
    let groups: Vec<ListedGroup> = input["groups"].as_array().expect("groups").iter().map(group).collect();
    let cluster = MockCluster::new(move |request| match request {
        RequestKind::ListGroups(_) => Some(ListGroupsResponse::default().with_groups(groups.clone()).into()),
        _ => None,
    });
    let option = |wanted: &Value, option: &str| if *wanted == true { format!(" {option}") } else { String::new() };
    let options = option(&input["include_type"], "--type") + &option(&input["include_state"], "--state");
    run_tool(&format!("kafka-consumer-groups --list{options}"), None, &cluster)
}

/// Runs `--reset-offsets` with the offsets from a file.
fn reset_offsets(input: &Value) -> ToolOutput {
    let (group, offsets) =
        input.as_object().expect("fields").iter().find(|(_, value)| value.is_object()).expect("a group with offsets");
    let offsets = offsets.as_object().expect("offsets");
    let mut plan = String::new();
    for (name, offset) in offsets {
        let (topic, partition) = parse_partition(name);
        plan += &format!("{topic},{partition},{offset}\n");
    }
    let rows: Vec<Value> = offsets
        .keys()
        .map(|name| parse_partition(name))
        .map(|(topic, partition)| serde_json::json!({"topic": topic, "partition": partition}))
        .collect();
    let cluster = MockCluster::new(move |request| match request {
        RequestKind::ConsumerGroupDescribe(_) => Some(consumer_group_not_found(group)),
        RequestKind::DescribeGroups(_) => {
            let described = DescribedGroup::default()
                .with_group_id(str_bytes(group).into())
                .with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0);
            Some(DescribeGroupsResponse::default().with_groups(vec![described]).into())
        }
        RequestKind::Metadata(request) if request.topics.as_ref().is_some_and(|topics| !topics.is_empty()) => {
            Some(leaders_response(&rows))
        }
        RequestKind::ListOffsets(request) => Some(list_offsets_response(request, |_, _| 1_000)),
        _ => None,
    });
    let command_line =
        format!("kafka-consumer-groups --reset-offsets --group {group} --from-file /dev/stdin --dry-run");
    run_tool(&command_line, Some(plan), &cluster)
}

/// Runs `kafka-metadata-quorum describe --replication` on a quorum with the entry's replicas.
fn quorum_replication(input: &Value) -> ToolOutput {
    let mut partition = PartitionData::default();
    for row in input["rows"].as_array().expect("rows") {
        let number = |column: usize| text(&row[column]).parse::<i64>().expect("a number");
        let replica = ReplicaState::default()
            .with_replica_id(BrokerId(number(0) as i32))
            .with_replica_directory_id(uuid_from_text(text(&row[1])).expect("a directory ID"))
            .with_log_end_offset(number(2))
            .with_last_fetch_timestamp(number(4))
            .with_last_caught_up_timestamp(number(5));
        if row[6] == "Leader" {
            partition.leader_id = replica.replica_id;
        }
        match text(&row[6]) {
            "Observer" => partition.observers.push(replica),
            _ => partition.current_voters.push(replica),
        }
    }
    let topic = TopicData::default().with_topic_name(topic_name("__cluster_metadata")).with_partitions(vec![partition]);
    let response = DescribeQuorumResponse::default().with_topics(vec![topic]);
    let cluster =
        MockCluster::new(|request| matches!(request, RequestKind::DescribeQuorum(_)).then(|| response.clone().into()));
    run_tool("kafka-metadata-quorum --bootstrap-server localhost:9092 describe --replication", None, &cluster)
}

//! Replays the recorded group commands against a mock cluster whose coordinators have the same groups as the real ones.

use super::lab::{MockCluster, run};
use super::{SESSION, is_group_command, normalize, regex_replace, strings, text, to_recorded_format};
use kafka_terrarium::tools::Invocation;
use kafka_terrarium::wire::messages::consumer_group_describe_response::DescribedGroup as ConsumerGroup;
use kafka_terrarium::wire::messages::delete_groups_response::DeletableGroupResult;
use kafka_terrarium::wire::messages::describe_groups_response::DescribedGroup;
use kafka_terrarium::wire::messages::describe_topic_partitions_request::TopicRequest;
use kafka_terrarium::wire::messages::describe_topic_partitions_response::{
    DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use kafka_terrarium::wire::messages::find_coordinator_response::Coordinator;
use kafka_terrarium::wire::messages::list_groups_response::ListedGroup;
use kafka_terrarium::wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_terrarium::wire::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_terrarium::wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_terrarium::wire::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use kafka_terrarium::wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_terrarium::wire::messages::{
    ConsumerGroupDescribeResponse, DeleteGroupsResponse, DescribeGroupsResponse, DescribeTopicPartitionsResponse,
    FindCoordinatorResponse, GroupId, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest, ListOffsetsResponse,
    MetadataRequest, MetadataResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest,
    OffsetDeleteResponse, OffsetFetchRequest, OffsetFetchResponse,
};
use kafka_terrarium::wire::{BrokerId, ErrorCode, RequestKind, ResponseKind, StrBytes, TopicName};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// Groups left behind by console consumers that never committed.
const CONSOLE_CONSUMERS: [&str; 5] = ["46461", "27396", "78167", "41044", "7503"];

#[derive(Default)]
struct Group {
    is_consumer_protocol: bool,
    /// Whether the group has only manually committed offsets and never had a member.
    is_simple: bool,
    committed: BTreeMap<(String, i32), i64>,
}

struct MockGroupCluster {
    groups: BTreeMap<String, Group>,
    /// The number of partitions of `orders`. `keyed` has one.
    orders_partitions: i32,
}

impl MockGroupCluster {
    fn new() -> Self {
        let names = CONSOLE_CONSUMERS.map(|number| (format!("console-consumer-{number}"), Group::default()));
        Self { groups: BTreeMap::from(names), orders_partitions: 5 }
    }

    /// Applies whatever happened before the command with this ID.
    fn prepare_for(&mut self, id: &str) {
        let committed = |first: i64| (0..5).map(move |p| (("orders".to_owned(), p), if p == 0 { first } else { 0 }));
        match id {
            "live-72" => {
                self.groups.insert("g1".into(), Group { committed: committed(4).collect(), ..Group::default() });
                let group = Group { is_consumer_protocol: true, committed: committed(2).collect(), is_simple: false };
                self.groups.insert("g848".into(), group);
            }
            // By now, empty groups without offsets have expired, and the topic has one more partition.
            "more-63" => {
                self.groups.clear();
                self.orders_partitions = 6;
            }
            _ => {}
        }
    }

    fn respond(&mut self, request: &RequestKind) -> Option<ResponseKind> {
        Some(match request {
            RequestKind::Metadata(request) => self.metadata(request).into(),
            RequestKind::DescribeTopicPartitions(request) => {
                let topic = |requested: &TopicRequest| self.described_topic(&requested.name);
                let topics = request.topics.iter().map(topic).collect();
                DescribeTopicPartitionsResponse::default().with_topics(topics).with_next_cursor(None).into()
            }
            RequestKind::FindCoordinator(request) => {
                let coordinator = |key: &StrBytes| {
                    let id = if &**key == "nope" { 2 } else { 1 };
                    let coordinator = Coordinator::default().with_key(key.clone()).with_node_id(BrokerId(id));
                    coordinator.with_host(StrBytes::from_static_str("localhost")).with_port(9091 + id)
                };
                let coordinators = request.coordinator_keys.iter().map(coordinator).collect();
                FindCoordinatorResponse::default().with_coordinators(coordinators).into()
            }
            RequestKind::ListGroups(request) => self.list(request).into(),
            RequestKind::ConsumerGroupDescribe(request) => {
                let groups = request.group_ids.iter().map(|id| self.consumer_group(id)).collect();
                ConsumerGroupDescribeResponse::default().with_groups(groups).into()
            }
            RequestKind::DescribeGroups(request) => {
                let groups = request.groups.iter().map(|id| self.classic_group(id)).collect();
                DescribeGroupsResponse::default().with_groups(groups).into()
            }
            RequestKind::OffsetFetch(request) => self.fetch(request).into(),
            RequestKind::ListOffsets(request) => self.list_offsets(request).into(),
            RequestKind::OffsetCommit(request) => self.commit(request).into(),
            RequestKind::OffsetDelete(request) => self.delete_offsets(request).into(),
            RequestKind::DeleteGroups(request) => {
                let result = |id: &GroupId| {
                    let error = match self.groups.remove(&***id) {
                        Some(_) => ErrorCode::NONE,
                        None => ErrorCode::GROUP_ID_NOT_FOUND,
                    };
                    DeletableGroupResult::default().with_group_id(id.clone()).with_error_code(error.0)
                };
                let results = request.groups_names.iter().map(result).collect();
                DeleteGroupsResponse::default().with_results(results).into()
            }
            _ => return None,
        })
    }

    fn partitions(&self, topic: &str) -> i32 {
        match topic {
            "orders" => self.orders_partitions,
            "keyed" => 1,
            _ => 0,
        }
    }

    fn metadata(&self, request: &MetadataRequest) -> MetadataResponse {
        let broker = |id: i32| {
            let broker = MetadataResponseBroker::default().with_node_id(BrokerId(id)).with_port(9091 + id);
            broker.with_host(StrBytes::from_static_str("localhost"))
        };
        let topic = |name: TopicName| {
            let partition = |index: i32| {
                let partition = MetadataResponsePartition::default().with_partition_index(index);
                partition.with_leader_id(BrokerId(1)).with_replica_nodes(vec![BrokerId(1)])
            };
            let partitions: Vec<_> = (0..self.partitions(&name)).map(partition).collect();
            let error = if partitions.is_empty() { ErrorCode::UNKNOWN_TOPIC_OR_PARTITION } else { ErrorCode::NONE };
            let topic = MetadataResponseTopic::default().with_name(Some(name)).with_error_code(error.0);
            topic.with_partitions(partitions)
        };
        let requested = match &request.topics {
            Some(topics) => topics.iter().filter_map(|topic| topic.name.clone()).collect(),
            None => ["keyed", "orders"].map(|name| TopicName(StrBytes::from_static_str(name))).to_vec(),
        };
        MetadataResponse::default()
            .with_brokers((1..=3).map(broker).collect())
            .with_controller_id(BrokerId(1))
            .with_topics(requested.into_iter().map(topic).collect())
    }

    fn described_topic(&self, name: &TopicName) -> DescribeTopicPartitionsResponseTopic {
        let partition = |index: i32| {
            let partition = DescribeTopicPartitionsResponsePartition::default().with_partition_index(index);
            partition.with_leader_id(BrokerId(1)).with_replica_nodes(vec![BrokerId(1)])
        };
        let partitions: Vec<_> = (0..self.partitions(name)).map(partition).collect();
        let error = if partitions.is_empty() { ErrorCode::UNKNOWN_TOPIC_OR_PARTITION } else { ErrorCode::NONE };
        let topic = DescribeTopicPartitionsResponseTopic::default().with_name(Some(name.clone()));
        topic.with_error_code(error.0).with_partitions(partitions)
    }

    fn list(&self, request: &ListGroupsRequest) -> ListGroupsResponse {
        let matches_filter = |filter: &[StrBytes], value: &str| {
            filter.is_empty() || filter.iter().any(|entry| entry.eq_ignore_ascii_case(value))
        };
        let listed = self.groups.iter().filter_map(|(id, group)| {
            let kind = if group.is_consumer_protocol { "consumer" } else { "classic" };
            let is_wanted =
                matches_filter(&request.states_filter, "Empty") && matches_filter(&request.types_filter, kind);
            let protocol = if group.is_simple { "" } else { "consumer" };
            let listed = ListedGroup::default()
                .with_group_id(bytes(id).into())
                .with_protocol_type(bytes(protocol))
                .with_group_state(bytes("Empty"))
                .with_group_type(bytes(kind));
            is_wanted.then_some(listed)
        });
        ListGroupsResponse::default().with_groups(listed.collect())
    }

    fn consumer_group(&self, id: &GroupId) -> ConsumerGroup {
        let described = ConsumerGroup::default().with_group_id(id.clone());
        let rejected = |message: String| {
            let error = ErrorCode::GROUP_ID_NOT_FOUND.0;
            described.clone().with_error_code(error).with_error_message(Some(bytes(&message)))
        };
        match self.groups.get(&***id) {
            None => rejected(format!("Group {} not found.", **id)),
            Some(group) if !group.is_consumer_protocol => rejected(format!("Group {} is not a consumer group.", **id)),
            Some(_) => described.with_group_state(bytes("Empty")).with_assignor_name(bytes("uniform")),
        }
    }

    fn classic_group(&self, id: &GroupId) -> DescribedGroup {
        let described = DescribedGroup::default().with_group_id(id.clone());
        match self.groups.get(&***id) {
            Some(group) => {
                let protocol = if group.is_simple { "" } else { "consumer" };
                described.with_group_state(bytes("Empty")).with_protocol_type(bytes(protocol))
            }
            None => described
                .with_group_state(bytes("Dead"))
                .with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0)
                .with_error_message(Some(bytes(&format!("Group {} not found.", **id)))),
        }
    }

    fn fetch(&self, request: &OffsetFetchRequest) -> OffsetFetchResponse {
        let empty_group = Group::default();
        let groups = request.groups.iter().map(|requested_group| {
            let group = self.groups.get(&**requested_group.group_id).unwrap_or(&empty_group);
            let topic = |(topic, index): (&str, i32), offset: i64| {
                let partition = OffsetFetchResponsePartitions::default().with_partition_index(index);
                let partition = partition.with_committed_offset(offset);
                let response = OffsetFetchResponseTopics::default().with_name(TopicName(bytes(topic)));
                response.with_partitions(vec![partition])
            };
            let topics = match &requested_group.topics {
                None => group
                    .committed
                    .iter()
                    .map(|((name, index), offset)| topic((name.as_str(), *index), *offset))
                    .collect(),
                Some(topics) => topics
                    .iter()
                    .flat_map(|requested_topic| {
                        requested_topic.partition_indexes.iter().map(|index| (requested_topic.name.to_string(), *index))
                    })
                    .map(|tp| topic((tp.0.as_str(), tp.1), group.committed.get(&tp).copied().unwrap_or(-1)))
                    .collect(),
            };
            OffsetFetchResponseGroup::default().with_group_id(requested_group.group_id.clone()).with_topics(topics)
        });
        OffsetFetchResponse::default().with_groups(groups.collect())
    }

    fn list_offsets(&self, request: &ListOffsetsRequest) -> ListOffsetsResponse {
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|requested| {
                let end = match (&**topic.name, requested.partition_index) {
                    ("orders", 0) => 4,
                    ("keyed", 0) => 3,
                    _ => 0,
                };
                // The records' timestamps are from the time of the recording.
                let offset = match requested.timestamp {
                    -1 => end,
                    -2 => 0,
                    time if end > 0 && time < super::lab::START_MS => 0,
                    _ => -1,
                };
                let response = ListOffsetsPartitionResponse::default().with_partition_index(requested.partition_index);
                response.with_offset(offset).with_timestamp(if offset < 0 { -1 } else { requested.timestamp.max(-1) })
            });
            let response = ListOffsetsTopicResponse::default().with_name(topic.name.clone());
            response.with_partitions(partitions.collect())
        });
        ListOffsetsResponse::default().with_topics(topics.collect())
    }

    fn commit(&mut self, request: &OffsetCommitRequest) -> OffsetCommitResponse {
        let simple = || Group { is_simple: true, ..Group::default() };
        let group = self.groups.entry(request.group_id.to_string()).or_insert_with(simple);
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                let tp = (topic.name.to_string(), partition.partition_index);
                group.committed.insert(tp, partition.committed_offset);
                OffsetCommitResponsePartition::default().with_partition_index(partition.partition_index)
            });
            let partitions = partitions.collect();
            OffsetCommitResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions)
        });
        OffsetCommitResponse::default().with_topics(topics.collect())
    }

    fn delete_offsets(&mut self, request: &OffsetDeleteRequest) -> OffsetDeleteResponse {
        let Some(group) = self.groups.get_mut(&**request.group_id) else {
            return OffsetDeleteResponse::default().with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0);
        };
        let topics = request.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                group.committed.remove(&(topic.name.to_string(), partition.partition_index));
                OffsetDeleteResponsePartition::default().with_partition_index(partition.partition_index)
            });
            let partitions = partitions.collect();
            OffsetDeleteResponseTopic::default().with_name(topic.name.clone()).with_partitions(partitions)
        });
        OffsetDeleteResponse::default().with_topics(topics.collect())
    }
}

fn bytes(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// A lookup that is retried until it times out. On a real network, its last request is still in flight at that point,
/// but here requests take no time.
const ENDLESS_LOOKUP: &str = "more-92";

/// Normalizes the output that varies between runs. Groups are listed in hash map order, and one column's width depends
/// on the coordinator's host and port.
fn normalize_order(args: &[String], output: &str) -> String {
    let text = regex_replace(output, r"(\{broker \d\}  \(\d\)) +", "$1 ");
    if !args.iter().any(|arg| arg == "--list" || arg == "--all-groups") {
        return text;
    }
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    lines.sort_unstable();
    lines.concat()
}

#[test]
fn group_tool_output_matches_kafka() {
    let session: Value = serde_json::from_str(SESSION).expect("the session");
    let mock = RefCell::new(MockGroupCluster::new());
    let cluster = MockCluster::new(|request| mock.borrow_mut().respond(request));
    let (mut mismatches, mut count) = (Vec::new(), 0);
    for entry in session.as_array().expect("steps").iter().filter(|entry| is_group_command(entry)) {
        let id = text(&entry["id"]);
        mock.borrow_mut().prepare_for(id);
        let args: Vec<String> =
            strings(&entry["args"]).map(|arg| arg.replace("{bs}", crate::tools::BOOTSTRAP_SERVER)).collect();
        let stdin = entry["stdin"].as_str().map(str::to_owned);
        let invocation =
            Invocation { tool: text(&entry["tool"]).to_owned(), args: args.clone(), stdin, ..Invocation::default() };
        let (output, _) = run(invocation, Some(&cluster)).expect("the tool ends");
        for (stream, actual, expected) in [
            (
                "stdout",
                normalize_order(&args, &to_recorded_format(&output.stdout)),
                normalize_order(&args, text(&entry["stdout"])),
            ),
            (
                "stderr",
                normalize_order(&args, &to_recorded_format(&output.stderr)),
                normalize_order(&args, text(&entry["stderr"])),
            ),
            ("exit", output.exit.to_string(), entry["exit"].to_string()),
        ] {
            count += 1;
            if id != ENDLESS_LOOKUP && normalize("", &actual) != normalize("", &expected) {
                let line = args.join(" ");
                mismatches
                    .push(format!("{} {line}\n--- {stream}, ours:\n{actual}--- Kafka's:\n{expected}", entry["id"]));
            }
        }
    }
    assert!(mismatches.is_empty(), "{} of {count} differ:\n{}", mismatches.len(), mismatches.join("\n"));
    assert!(count > 100, "{count}");
}

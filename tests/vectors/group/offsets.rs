//! `offset_management`: OffsetCommit, TxnOffsetCommit, OffsetFetch, and OffsetDelete on a given group and offsets.

use super::json;
use super::lab::{Lab, START_MS, context, empty_group};
use crate::{int, text};
use kafka_terrarium::broker::group::{GroupConfig, GroupResponse};
use kafka_terrarium::wire::group_records::*;
use kafka_terrarium::wire::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_terrarium::wire::messages::offset_commit_request::*;
use kafka_terrarium::wire::messages::offset_delete_request::*;
use kafka_terrarium::wire::messages::offset_fetch_request::*;
use kafka_terrarium::wire::messages::*;
use kafka_terrarium::wire::{GroupRecord, StrBytes};
use serde_json::{Value, json};

/// The token of the request under test. Setup requests come before it.
const TESTED_REQUEST: u64 = 1_000;

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let mut lab = create_lab(input);
    let context = context(TESTED_REQUEST, &input["api_version"], "client");
    match text(&input["op"]) {
        "offset_commit" => {
            let mut request = commit_request(&input["request"]).with_retention_time_ms(retention_ms(expected));
            // Some entries only have the leader epoch in their records.
            let epoch = expected["log_records"][0]["value"]["leaderEpoch"].as_i64().unwrap_or(-1) as i32;
            let partitions = request.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
            for partition in partitions {
                partition.committed_leader_epoch = partition.committed_leader_epoch.max(epoch);
            }
            lab.turn(Some(TESTED_REQUEST), |shard, turn| shard.commit_offsets(turn, &context, &request));
        }
        "txn_offset_commit" => {
            let (request, request_json) = (commit_request(&input["request"]), &input["request"]);
            let producer = (int(&request_json["producerId"]), int(&request_json["producerEpoch"]) as i16);
            lab.turn(Some(TESTED_REQUEST), |shard, turn| {
                shard.commit_offsets_in_transaction(turn, &context, &request, producer);
            });
        }
        "offset_delete" => {
            let request = delete_request(&input["request"]);
            lab.turn(Some(TESTED_REQUEST), |shard, turn| shard.delete_offsets(turn, &context, &request));
        }
        "offset_fetch" | "offset_fetch_all" => {
            let is_fetch_all = input["op"] == "offset_fetch_all";
            let request = fetch_request(&input["request"], is_fetch_all);
            if input["require_stable"] == true {
                lab.turn(Some(TESTED_REQUEST), |shard, turn| shard.fetch_stable_offsets(turn, &context, &request));
            } else {
                let response = GroupResponse::OffsetFetch(lab.shard.fetch_offsets(&request));
                lab.responses.insert(TESTED_REQUEST, response);
            }
        }
        other => return Err(format!("no such operation: {other}")),
    }
    check_records(&lab, &expected["log_records"])?;
    lab.commit_all();
    let actual = json::response(lab.responses.get(&TESTED_REQUEST).ok_or("not answered")?);
    match &expected["response"] {
        Value::Null => check_rejection(&actual, &expected["error"]),
        response => json::check_fields("answer", &actual, response),
    }
}

/// Infers a request's retention time, which only appears in the entry's records.
fn retention_ms(expected: &Value) -> i64 {
    let value = &expected["log_records"][0]["value"];
    value["expireTimestamp"].as_i64().map_or(-1, |expires_ms| expires_ms - int(&value["commitTimestamp"]))
}

/// Checks that a coordinator exception became the error of the response, or of every partition in it.
fn check_rejection(response: &Value, error: &Value) -> Result<(), String> {
    if response.get("error").is_some() {
        return json::check_fields("error", &response["error"], error);
    }
    let topics = response["topics"].as_array().into_iter().flatten();
    let mut partitions = topics.flat_map(|topic| topic["partitions"].as_array().into_iter().flatten());
    partitions.try_for_each(|partition| json::check_fields("error", &partition["error"], error))
}

/// Compares the request's records, ignoring the send time, which is specific to the test.
fn check_records(lab: &Lab, expected: &Value) -> Result<(), String> {
    let actual = lab.records_json(TESTED_REQUEST);
    let expected_records = expected.as_array().map_or(&[][..], Vec::as_slice);
    crate::check_eq("number of records", actual.len(), expected_records.len())?;
    for ((key, value), expected) in actual.iter().zip(expected_records) {
        json::check_fields("key", key, &expected["key"])?;
        let mut expected_value = expected["value"].clone();
        if let Some(committed_ms) = expected_value["commitTimestamp"].as_i64() {
            if let Some(expires_ms) = expected_value["expireTimestamp"].as_i64() {
                expected_value["expireTimestamp"] = json!(expires_ms - committed_ms + START_MS);
            }
            expected_value["commitTimestamp"] = json!(START_MS);
        }
        json::check_fields("value", value, &expected_value)?;
    }
    Ok(())
}

/// Creates a shard with the entry's group and offsets.
fn create_lab(input: &Value) -> Lab {
    let (group_id, state) = (&input["request"]["groupId"], &input["group_state"]);
    let mut records = Vec::new();
    match text_or(&state["state"], "") {
        "" => {}
        _ if state["type"] == "consumer" => {
            let topic = |_: &str| uuid::Uuid::nil();
            records.extend(super::consumer_state::records(&str_bytes(group_id), state, 0, 3, &topic, &|_| None));
        }
        "Empty" => records.push(empty_group(group_id)),
        // Start one generation earlier. Rejoining the members then brings the group to the entry's state.
        "CompletingRebalance" => records.push(group_record(group_id, state, int(&state["generation"]) as i32 - 1)),
        _ => records.push(group_record(group_id, state, int(&state["generation"]) as i32)),
    }
    records.extend(offset_records(group_id, &input["offsets_before"]["committed"]));
    let mut config = GroupConfig::default();
    if input["request"].to_string().contains("\"toolarge\"") {
        // Kafka's test sets this, but the entry doesn't record it.
        config.offset_metadata_max_bytes = 5;
    }
    let mut lab = Lab::new(config, &records);
    for (producer_id, pending) in input["offsets_before"]["pending_txn_by_producer"].as_object().into_iter().flatten() {
        let producer_id = producer_id.parse().expect("a producer's id");
        for offset in offset_records(group_id, pending).iter() {
            lab.shard.replay_in_transaction(offset, producer_id);
        }
    }
    if state["state"] == "CompletingRebalance" {
        complete_join(&mut lab, group_id, state);
    }
    lab
}

/// Builds the records for offsets keyed by topic and partition.
fn offset_records(group_id: &Value, offsets: &Value) -> Vec<GroupRecord> {
    let topic_records = |(topic, partitions): (&String, &Value)| {
        let partitions = partitions.as_object().into_iter().flatten();
        partitions
            .map(|(index, offset)| offset_record(group_id, topic, index.parse().expect("a partition"), offset))
            .collect::<Vec<_>>()
    };
    offsets.as_object().into_iter().flatten().flat_map(topic_records).collect()
}

fn text_or<'a>(value: &'a Value, default_text: &'a str) -> &'a str {
    value.as_str().unwrap_or(default_text)
}

fn str_bytes(value: &Value) -> StrBytes {
    StrBytes::from_string(text(value).to_string())
}

fn optional(value: &Value) -> Option<StrBytes> {
    (!value.is_null()).then(|| str_bytes(value))
}

fn group_record(group_id: &Value, state: &Value, generation: i32) -> GroupRecord {
    let members = state["members"].as_object().into_iter().flatten().map(|(id, member)| MemberMetadata {
        member_id: StrBytes::from_string(id.clone()),
        group_instance_id: optional(&member["instance_id"]),
        rebalance_timeout: int(&member["rebalance_timeout_ms"]) as i32,
        session_timeout: int(&member["session_timeout_ms"]) as i32,
        subscription: subscription(&[]),
        ..Default::default()
    });
    let value = GroupMetadataValue {
        protocol_type: optional(&state["protocol_type"]).unwrap_or_default(),
        generation,
        protocol: optional(&state["protocol_name"]),
        leader: optional(&state["leader"]),
        current_state_timestamp: START_MS,
        members: members.collect(),
    };
    GroupRecord::GroupMetadata(GroupMetadataKey { group: str_bytes(group_id) }, Some(value))
}

fn offset_record(group_id: &Value, topic: &str, partition: i32, offset: &Value) -> GroupRecord {
    let topic = StrBytes::from_string(topic.to_string());
    let value = OffsetCommitValue {
        offset: int(&offset["offset"]),
        leader_epoch: int(&offset["leader_epoch"]) as i32,
        metadata: str_bytes(&offset["metadata"]),
        commit_timestamp: START_MS,
        expire_timestamp: int(&offset["expire_timestamp_ms"]),
        ..Default::default()
    };
    GroupRecord::OffsetCommit(OffsetCommitKey { group: str_bytes(group_id), topic, partition }, Some(value))
}

/// Encodes a consumer subscription.
fn subscription(topics: &[&str]) -> bytes::Bytes {
    let mut bytes = vec![0, 0];
    bytes.extend((topics.len() as i32).to_be_bytes());
    for topic in topics {
        bytes.extend((topic.len() as i16).to_be_bytes());
        bytes.extend(topic.bytes());
    }
    bytes.extend((-1i32).to_be_bytes());
    bytes.into()
}

/// Rejoins the leader of a single-member group, which starts the next generation.
fn complete_join(lab: &mut Lab, group_id: &Value, state: &Value) {
    let (id, member) = state["members"].as_object().and_then(|members| members.iter().next()).expect("one member");
    let protocol = JoinGroupRequestProtocol::default().with_name(str_bytes(&state["protocol_name"]));
    let request = JoinGroupRequest::default()
        .with_group_id(GroupId(str_bytes(group_id)))
        .with_member_id(StrBytes::from_string(id.clone()))
        .with_group_instance_id(optional(&member["instance_id"]))
        .with_session_timeout_ms(int(&member["session_timeout_ms"]).max(6_000) as i32)
        .with_rebalance_timeout_ms(int(&member["rebalance_timeout_ms"]) as i32)
        .with_protocol_type(str_bytes(&state["protocol_type"]))
        .with_protocols(vec![protocol.with_metadata(subscription(&[]))]);
    let context = context(1, &json!(9), "client");
    lab.turn(Some(1), |shard, turn| shard.join_group(turn, &context, &request));
}

fn commit_request(request: &Value) -> OffsetCommitRequest {
    let partition = |partition: &Value| {
        OffsetCommitRequestPartition::default()
            .with_partition_index(int(&partition["partitionIndex"]) as i32)
            .with_committed_offset(int(&partition["committedOffset"]))
            .with_committed_leader_epoch(partition["committedLeaderEpoch"].as_i64().unwrap_or(-1) as i32)
            .with_committed_metadata(optional(&partition["committedMetadata"]))
    };
    let topic = |topic: &Value| {
        OffsetCommitRequestTopic::default()
            .with_name(TopicName(str_bytes(&topic["name"])))
            .with_partitions(list(&topic["partitions"], partition))
    };
    // TxnOffsetCommit uses a different field name.
    let generation = request["generationIdOrMemberEpoch"].as_i64().unwrap_or_else(|| int(&request["generationId"]));
    OffsetCommitRequest::default()
        .with_group_id(GroupId(str_bytes(&request["groupId"])))
        .with_generation_id_or_member_epoch(generation as i32)
        .with_member_id(str_bytes(&request["memberId"]))
        .with_group_instance_id(optional(&request["groupInstanceId"]))
        .with_topics(list(&request["topics"], topic))
}

fn delete_request(request: &Value) -> OffsetDeleteRequest {
    let partition = |partition: &Value| {
        OffsetDeleteRequestPartition::default().with_partition_index(int(&partition["partitionIndex"]) as i32)
    };
    let topic = |topic: &Value| {
        OffsetDeleteRequestTopic::default()
            .with_name(TopicName(str_bytes(&topic["name"])))
            .with_partitions(list(&topic["partitions"], partition))
    };
    OffsetDeleteRequest::default()
        .with_group_id(GroupId(str_bytes(&request["groupId"])))
        .with_topics(list(&request["topics"], topic))
}

fn fetch_request(request: &Value, is_fetch_all: bool) -> OffsetFetchRequestGroup {
    let topic = |topic: &Value| {
        OffsetFetchRequestTopics::default()
            .with_name(TopicName(str_bytes(&topic["name"])))
            .with_partition_indexes(list(&topic["partitionIndexes"], |index| int(index) as i32))
    };
    OffsetFetchRequestGroup::default()
        .with_group_id(GroupId(str_bytes(&request["groupId"])))
        .with_member_id(optional(&request["memberId"]))
        .with_member_epoch(request["memberEpoch"].as_i64().unwrap_or(-1) as i32)
        .with_topics((!is_fetch_all).then(|| list(&request["topics"], topic)))
}

fn list<T>(value: &Value, read: impl FnMut(&Value) -> T) -> Vec<T> {
    value.as_array().map_or(Vec::new(), |list| list.iter().map(read).collect())
}

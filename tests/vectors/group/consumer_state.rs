//! Converts consumer groups, records, and responses to and from the entries' JSON.

use super::json::{base64, bytes, text};
use crate::int;
use kafka_terrarium::broker::group::consumer::{ConsumerGroup, ConsumerMember, MemberState, Partitions};
use kafka_terrarium::cluster::uuid_text;
use kafka_terrarium::wire::consumer_protocol::Subscription;
use kafka_terrarium::wire::group_records::*;
use kafka_terrarium::wire::messages::ConsumerGroupHeartbeatResponse;
use kafka_terrarium::wire::{ErrorCode, GroupRecord, StrBytes};
use serde_json::{Map, Value, json};
use uuid::Uuid;

/// Parses a state's partitions, keyed by topic ID.
pub(crate) fn partitions(value: &Value, id: &dyn Fn(&str) -> Uuid) -> Partitions {
    let topics = value.as_object().into_iter().flatten();
    topics
        .map(|(topic, partitions)| {
            (id(topic), partitions.as_array().into_iter().flatten().map(|index| int(index) as i32).collect())
        })
        .collect()
}

pub(crate) fn partitions_json(partitions: &Partitions) -> Value {
    let topics = partitions
        .iter()
        .map(|(topic, partitions)| (uuid_text(topic), partitions.iter().copied().collect::<Vec<i32>>().into()));
    topics.collect::<Map<String, Value>>().into()
}

/// Converts a group's state to JSON, or to null if there's no group.
pub(super) fn group(group: Option<&ConsumerGroup>) -> Value {
    let Some(group) = group else { return Value::Null };
    let state = |member: &ConsumerMember| match member.state {
        MemberState::Stable => "STABLE",
        MemberState::UnrevokedPartitions => "UNREVOKED_PARTITIONS",
        MemberState::UnreleasedPartitions => "UNRELEASED_PARTITIONS",
        MemberState::Unknown => "UNKNOWN",
    };
    let members = group.members().map(|member| {
        let topics: Vec<&str> = member.topics.iter().map(|topic| &**topic).collect();
        let member_json = json!({
            "epoch": member.epoch, "previous_epoch": member.previous_epoch, "state": state(member),
            "instance_id": text(member.instance.as_ref()), "rack_id": text(member.rack.as_ref()),
            "rebalance_timeout_ms": member.rebalance_timeout_ms, "server_assignor": text(member.assignor.as_ref()),
            "subscribed_topic_names": topics, "subscribed_topic_regex": &*member.regex,
            "assigned": partitions_json(&member.assigned), "pending_revocation": partitions_json(&member.revoking),
            "uses_classic_protocol": member.is_classic(),
            "target": partitions_json(&group.target(&member.member_id)),
        });
        (member.member_id.to_string(), member_json)
    });
    json!({
        "type": "consumer", "state": group.state().name(), "group_epoch": group.epoch(),
        "assignment_epoch": group.assignment_epoch(), "members": members.collect::<Map<String, Value>>(),
    })
}

/// Converts a heartbeat response to JSON.
pub(super) fn heartbeat(r: &ConsumerGroupHeartbeatResponse) -> Value {
    let assignment = r.assignment.as_ref().map(|assignment| {
        let topics = assignment.topic_partitions.iter();
        let topics = topics.map(|it| json!({"topicId": uuid_text(it.topic_id), "partitions": it.partitions}));
        json!({"topicPartitions": topics.collect::<Vec<_>>()})
    });
    json!({
        "error": ErrorCode(r.error_code).name(), "memberId": text(r.member_id.as_ref()), "memberEpoch": r.member_epoch,
        "heartbeatIntervalMs": r.heartbeat_interval_ms, "assignment": assignment,
    })
}

/// Returns a record's type, key, and value.
pub(crate) fn record(record: &GroupRecord) -> Option<(&'static str, Value, Value)> {
    let member = |group: &StrBytes, member: &StrBytes| json!({"groupId": &**group, "memberId": &**member});
    let topics = |topics: &[TopicPartitions]| -> Value {
        topics.iter().map(|it| json!({"topicId": uuid_text(it.topic_id), "partitions": it.partitions})).collect()
    };
    let texts = |texts: &[StrBytes]| -> Value { texts.iter().map(|text| text.as_str()).collect() };
    let (kind, key, value) = match record {
        GroupRecord::OffsetCommit(..) | GroupRecord::GroupMetadata(..) => return None,
        GroupRecord::ConsumerGroupMetadata(key, value) => {
            let value = value.as_ref().map(|it| json!({"epoch": it.epoch, "metadataHash": it.metadata_hash}));
            ("ConsumerGroupMetadata", json!({"groupId": &*key.group_id}), value)
        }
        GroupRecord::ConsumerGroupPartitionMetadata(key, value) => {
            let value = value.as_ref().map(|it| json!({"topics": it.topics.len()}));
            ("ConsumerGroupPartitionMetadata", json!({"groupId": &*key.group_id}), value)
        }
        GroupRecord::ConsumerGroupMemberMetadata(key, value) => {
            let classic = |metadata: &ClassicMemberMetadata| {
                let protocols = metadata.supported_protocols.iter();
                let protocols = protocols.map(|it| json!({"name": &*it.name, "metadata": base64(&it.metadata)}));
                json!({"sessionTimeoutMs": metadata.session_timeout_ms, "supportedProtocols": protocols.collect::<Vec<_>>()})
            };
            let value = value.as_ref().map(|value| {
                json!({
                    "instanceId": text(value.instance_id.as_ref()), "rackId": text(value.rack_id.as_ref()),
                    "clientId": &*value.client_id, "clientHost": &*value.client_host,
                    "subscribedTopicNames": texts(&value.subscribed_topic_names),
                    "subscribedTopicRegex": text(value.subscribed_topic_regex.as_ref()),
                    "rebalanceTimeoutMs": value.rebalance_timeout_ms, "serverAssignor": text(value.server_assignor.as_ref()),
                    "classicMemberMetadata": value.classic_member_metadata.as_ref().map(classic),
                })
            });
            ("ConsumerGroupMemberMetadata", member(&key.group_id, &key.member_id), value)
        }
        GroupRecord::ConsumerGroupTargetAssignmentMetadata(key, value) => {
            let value = value.as_ref().map(|it| json!({"assignmentEpoch": it.assignment_epoch}));
            ("ConsumerGroupTargetAssignmentMetadata", json!({"groupId": &*key.group_id}), value)
        }
        GroupRecord::ConsumerGroupTargetAssignmentMember(key, value) => {
            let value = value.as_ref().map(|it| json!({"topicPartitions": topics(&it.topic_partitions)}));
            ("ConsumerGroupTargetAssignmentMember", member(&key.group_id, &key.member_id), value)
        }
        GroupRecord::ConsumerGroupCurrentMemberAssignment(key, value) => {
            let value = value.as_ref().map(|value| {
                json!({
                    "memberEpoch": value.member_epoch, "previousMemberEpoch": value.previous_member_epoch, "state": value.state,
                    "assignedPartitions": topics(&value.assigned_partitions),
                    "partitionsPendingRevocation": topics(&value.partitions_pending_revocation),
                })
            });
            ("ConsumerGroupCurrentMemberAssignment", member(&key.group_id, &key.member_id), value)
        }
        GroupRecord::ConsumerGroupRegularExpression(key, value) => {
            let value = value
                .as_ref()
                .map(|it| json!({"topics": texts(&it.topics), "version": it.version, "timestamp": it.timestamp}));
            let key = json!({"groupId": &*key.group_id, "regularExpression": &*key.regular_expression});
            ("ConsumerGroupRegularExpression", key, value)
        }
        GroupRecord::Share(..) => {
            panic!("the vectors have no share groups")
        }
    };
    Some((kind, key, value.unwrap_or_default()))
}

/// Returns the records that recreate a group's state. `classic` looks up a member's classic protocol metadata.
pub(super) fn records(
    group_id: &StrBytes,
    state: &Value,
    metadata_hash: i64,
    version: i16,
    id: &dyn Fn(&str) -> Uuid,
    classic: &dyn Fn(&str) -> Option<Value>,
) -> Vec<GroupRecord> {
    let key = ConsumerGroupMetadataKey { group_id: group_id.clone() };
    let value = ConsumerGroupMetadataValue { epoch: int(&state["group_epoch"]) as i32, metadata_hash };
    let mut records = vec![GroupRecord::ConsumerGroupMetadata(key, Some(value))];
    let key = ConsumerGroupTargetAssignmentMetadataKey { group_id: group_id.clone() };
    let assignment_epoch = int(&state["assignment_epoch"]) as i32;
    let value = ConsumerGroupTargetAssignmentMetadataValue { assignment_epoch };
    records.push(GroupRecord::ConsumerGroupTargetAssignmentMetadata(key, Some(value)));
    for (member_id, member) in state["members"].as_object().into_iter().flatten() {
        records.extend(member_records(group_id, (member_id, member), version, id, classic));
    }
    records
}

fn member_records(
    group_id: &StrBytes,
    (member_id, member): (&str, &Value),
    version: i16,
    id: &dyn Fn(&str) -> Uuid,
    classic: &dyn Fn(&str) -> Option<Value>,
) -> Vec<GroupRecord> {
    let optional = |value: &Value| value.as_str().map(|text| StrBytes::from_string(text.to_owned()));
    let (group_id, member_id) = (group_id.clone(), StrBytes::from_string(member_id.to_owned()));
    let topics: Vec<StrBytes> =
        member["subscribed_topic_names"].as_array().into_iter().flatten().filter_map(optional).collect();
    let classic_record = classic(&member_id).unwrap_or_default();
    let uses_classic = member["uses_classic_protocol"] == true;
    let metadata = ConsumerGroupMemberMetadataValue {
        instance_id: optional(&member["instance_id"]),
        rack_id: optional(&member["rack_id"]),
        client_id: optional(&classic_record["clientId"]).unwrap_or(StrBytes::from_static_str("client")),
        client_host: optional(&classic_record["clientHost"])
            .unwrap_or(StrBytes::from_static_str("localhost/127.0.0.1")),
        subscribed_topic_regex: optional(&member["subscribed_topic_regex"]),
        rebalance_timeout_ms: int(&member["rebalance_timeout_ms"]) as i32,
        server_assignor: optional(&member["server_assignor"]),
        classic_member_metadata: uses_classic
            .then(|| classic_metadata(&classic_record["classicMemberMetadata"], &topics, version)),
        subscribed_topic_names: topics,
    };
    let state = ["STABLE", "UNREVOKED_PARTITIONS", "UNRELEASED_PARTITIONS"];
    let state = state.iter().position(|state| member["state"] == *state).expect("a known state");
    let topics = |value: &Value| -> Vec<TopicPartitions> {
        let partitions = partitions(value, id);
        partitions
            .iter()
            .map(|(topic_id, indexes)| TopicPartitions { topic_id, partitions: indexes.iter().copied().collect() })
            .collect()
    };
    let current = ConsumerGroupCurrentMemberAssignmentValue {
        member_epoch: int(&member["epoch"]) as i32,
        previous_member_epoch: int(&member["previous_epoch"]) as i32,
        state: state as i8,
        assigned_partitions: topics(&member["assigned"]),
        partitions_pending_revocation: topics(&member["pending_revocation"]),
    };
    let target = ConsumerGroupTargetAssignmentMemberValue { topic_partitions: topics(&member["target"]) };
    let key = ConsumerGroupMemberMetadataKey { group_id: group_id.clone(), member_id: member_id.clone() };
    let target_key =
        ConsumerGroupTargetAssignmentMemberKey { group_id: group_id.clone(), member_id: member_id.clone() };
    let current_key = ConsumerGroupCurrentMemberAssignmentKey { group_id, member_id };
    let mut records = vec![
        GroupRecord::ConsumerGroupMemberMetadata(key, Some(metadata)),
        GroupRecord::ConsumerGroupCurrentMemberAssignment(current_key, Some(current)),
    ];
    // The state doesn't distinguish between a missing target assignment and an empty one.
    if !target.topic_partitions.is_empty() {
        records.push(GroupRecord::ConsumerGroupTargetAssignmentMember(target_key, Some(target)));
    }
    records
}

fn classic_metadata(json: &Value, topics: &[StrBytes], version: i16) -> ClassicMemberMetadata {
    let protocols = json["supportedProtocols"].as_array().into_iter().flatten();
    let mut supported: Vec<ClassicProtocol> = protocols
        .map(|protocol| ClassicProtocol {
            name: StrBytes::from_string(crate::text(&protocol["name"]).to_owned()),
            metadata: bytes(&protocol["metadata"]),
        })
        .collect();
    if supported.is_empty() {
        let topics = topics.iter().map(|topic| topic.as_str().into()).collect();
        let metadata = Subscription { topics, ..Subscription::default() }.encode(version);
        supported.push(ClassicProtocol { name: StrBytes::from_static_str("range"), metadata });
    }
    let session_timeout_ms = json["sessionTimeoutMs"].as_i64().unwrap_or(5_000) as i32;
    ClassicMemberMetadata { session_timeout_ms, supported_protocols: supported }
}

//! Checks the assignments that a group leader computes with each of Kafka's four assignors.

use crate::{check_eq, hex, int, optional_hex, text};
use bytes::Bytes;
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::client::assignor::{AssignError, Assignor, Member, PartitionsPerTopic, read_members};
use kafka_terrarium::wire::StrBytes;
use kafka_terrarium::wire::consumer_protocol::{Assignment, Subscription};
use kafka_terrarium::wire::messages::join_group_response::JoinGroupResponseMember;
use serde_json::Value;
use std::sync::Arc;

/// Checks one of Kafka's own test cases, or a run on random input.
pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let input = &entry["input"];
    // Random entries only name their assignor in their ID.
    let name = input["assignor"].as_str().or_else(|| text(&entry["id"]).split("-random").next());
    let assignor = name.and_then(Assignor::from_name).ok_or("no assignor")?;
    let (members, topics) = (members(input, assignor)?, topics(&input["topics"])?);
    let assigned = assignor
        .assign_preferring(&members, &topics, input["prefer_rack_aware_logic"] == true)
        .map_err(|error| error.to_string())?;
    let expected = &entry["expected"]["assignment"];
    check_eq("members", members.len(), expected.as_object().map_or(0, serde_json::Map::len))?;
    for (member, actual) in members.iter().zip(&assigned) {
        let mut expected = list(&expected[&*member.id], partition)?;
        let mut actual = actual.clone();
        // The range assignor visits topics in Java hash map order, so only the order within a topic is meaningful.
        if assignor == Assignor::Range {
            expected.sort_by(|a, b| a.topic.cmp(&b.topic));
            actual.sort_by(|a, b| a.topic.cmp(&b.topic));
        }
        check_eq(&member.id, actual, expected)?;
    }
    Ok(())
}

/// Checks subscription bytes to assignment bytes against Kafka 4.1.1, on input where hash map order doesn't matter.
pub(crate) fn check_wire(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let assignor = input["assignor"].as_str().and_then(Assignor::from_name).ok_or("no assignor")?;
    let mut joined = Vec::new();
    for member in members(input, assignor)? {
        let version = int(&input["subscriptions"][&*member.id]["version"]) as i16;
        let bytes = member.subscription.encode(version);
        check_eq(&member.id, bytes.to_vec(), hex(&expected["subscription_hex"][&*member.id]))?;
        let instance = member.group_instance_id.map(|id| StrBytes::from(id.to_string()));
        let id = StrBytes::from(member.id.to_string());
        let member = JoinGroupResponseMember::default().with_member_id(id).with_group_instance_id(instance);
        joined.push(member.with_metadata(bytes));
    }
    let members = read_members(&joined).map_err(|error| error.to_string())?;
    let assignments = match assignor.perform_assignment(&members, &topics(&input["topics"])?) {
        Ok(assignments) => assignments,
        Err(AssignError::NullPointer) => return check_eq("error", "NullPointerException", text(&expected["error"])),
        Err(error) => return check_eq("error", error.to_string().as_str(), text(&expected["message"])),
    };
    check_eq("members", assignments.len(), expected["assignment_hex"].as_object().map_or(0, serde_json::Map::len))?;
    assignments.iter().try_for_each(|assignment| {
        let expected = Bytes::from(hex(&expected["assignment_hex"][&*assignment.member_id]));
        if assignor == Assignor::Range {
            return check_eq(
                &assignment.member_id,
                sorted_by_topic(&assignment.assignment)?,
                sorted_by_topic(&expected)?,
            );
        }
        check_eq(&assignment.member_id, &assignment.assignment, &expected)
    })
}

/// Returns an assignment's partitions sorted by topic, because the range assignor uses Java hash map order.
fn sorted_by_topic(assignment: &Bytes) -> Result<Vec<TopicPartition>, String> {
    let mut partitions = Assignment::decode(assignment).map_err(|error| error.to_string())?.partitions;
    partitions.sort_by(|a, b| a.topic.cmp(&b.topic));
    Ok(partitions)
}

/// Returns the members in Kafka's iteration order, if the entry records it. The order decides which members keep an
/// extra partition.
fn members(input: &Value, assignor: Assignor) -> Result<Vec<Member>, String> {
    let subscriptions = input["subscriptions"].as_object().ok_or("no subscriptions")?;
    let ids = match input["members_in_map_order"].as_array() {
        Some(ids) => ids.iter().map(text).collect(),
        None => subscriptions.keys().map(String::as_str).collect::<Vec<_>>(),
    };
    ids.into_iter().map(|id| member(id, &subscriptions[id], assignor)).collect()
}

fn member(id: &str, json: &Value, assignor: Assignor) -> Result<Member, String> {
    let optional = |name: &str| json[name].as_str().map(Arc::from);
    let subscription = Subscription {
        topics: list(&json["topics"], |topic| text(topic).into())?,
        user_data: optional_hex(&json["user_data_hex"]).map(Into::into),
        // A sticky member owns no partitions when it joins. Its previous assignment is only in its user data.
        owned_partitions: match &json["owned"] {
            Value::Array(_) if assignor == Assignor::CooperativeSticky => list(&json["owned"], partition)?,
            _ => Vec::new(),
        },
        generation_id: json["generation"].as_i64().map(|generation| generation as i32).filter(|g| *g >= 0),
        rack_id: optional("rack"),
    };
    Ok(Member { id: id.into(), group_instance_id: optional("group_instance_id"), subscription })
}

fn topics(json: &Value) -> Result<PartitionsPerTopic, String> {
    let topics = json.as_object().ok_or("no topics")?;
    let racks = |topic: &Value| -> Result<Vec<Vec<Arc<str>>>, String> {
        let count = topic.as_i64().unwrap_or_else(|| int(&topic["partitions"])) as usize;
        match &topic["replica_racks_by_partition"] {
            Value::Null => Ok(vec![Vec::new(); count]),
            racks => list(racks, |replicas| replicas.as_array().ok_or("no replicas").map(|all| known_racks(all)))?
                .into_iter()
                .collect::<Result<_, _>>()
                .map_err(str::to_owned),
        }
    };
    topics.iter().map(|(name, topic)| Ok((name.as_str().into(), racks(topic)?))).collect()
}

/// Returns the racks of the replicas that have one.
fn known_racks(replicas: &[Value]) -> Vec<Arc<str>> {
    replicas.iter().filter_map(Value::as_str).map(Arc::from).collect()
}

fn list<T>(values: &Value, read: impl Fn(&Value) -> T) -> Result<Vec<T>, String> {
    Ok(values.as_array().ok_or_else(|| format!("not a list: {values}"))?.iter().map(read).collect())
}

/// Parses a partition name such as `orders-0`.
fn partition(name: &Value) -> TopicPartition {
    let (topic, index) = text(name).rsplit_once('-').expect("a topic and an index");
    TopicPartition::new(topic, index.parse().expect("an index"))
}

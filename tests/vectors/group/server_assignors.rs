//! `server_assignors`: the output of Kafka's server-side consumer group assignors for the same input.

use super::consumer_state::{partitions, partitions_json};
use crate::{check_eq, int, text};
use kafka_terrarium::base::uuid_from_text;
use kafka_terrarium::broker::group::consumer::assignor::{MemberSpec, ServerAssignor};
use kafka_terrarium::wire::StrBytes;
use serde_json::Value;
use std::sync::Arc;

/// The skipped entries and the reasons for skipping them.
pub(crate) const UNCHECKED: [crate::Rule; 2] = [
    ("the assignor is for share groups, and this check only runs those for consumer groups", |entry| {
        entry["input"]["assignor"] == "simple"
    }),
    (
        "until Kafka 4.1 the first members had the partitions that are over; now the last who have room have them",
        |entry| {
            let input = &entry["input"];
            let partitions: i64 =
                input["topic_partition_counts"].as_object().into_iter().flatten().map(|it| int(it.1)).sum();
            let members = input["members"].as_object().into_iter().flatten();
            let count = members.clone().count().max(1) as i64;
            let size = |assignment: &Value| -> i64 {
                assignment
                    .as_object()
                    .into_iter()
                    .flatten()
                    .map(|(_, indexes)| indexes.as_array().map_or(0, Vec::len) as i64)
                    .sum()
            };
            // The first member gets an extra partition that it didn't have, while another member goes without.
            let first = input["members_in_iteration_order"][0].as_str().unwrap_or_default();
            let none_has_extra = members.clone().all(|(_, it)| size(&it["current_assignment"]) <= partitions / count);
            let first_gets_extra = size(&entry["expected"]["assignment"][first]) > partitions / count;
            input["assignor"] == "uniform"
                && input["subscription_type"] == "Homogeneous"
                && none_has_extra
                && first_gets_extra
        },
    ),
];

pub(crate) fn check(entry: &Value) -> Result<(), String> {
    let (input, expected) = (&entry["input"], &entry["expected"]);
    let assignor = ServerAssignor::from_name(text(&input["assignor"])).ok_or("no assignor")?;
    let text_of = |value: &Value| value.as_str().map(|text| StrBytes::from_string(text.to_owned()));
    let ids: Vec<StrBytes> =
        input["members_in_iteration_order"].as_array().into_iter().flatten().filter_map(text_of).collect();
    let instances: Vec<Option<StrBytes>> =
        ids.iter().map(|id| text_of(&input["members"][&**id]["instance_id"])).collect();
    let members = ids.iter().zip(&instances).map(|(id, instance)| {
        let member = &input["members"][&**id];
        let topics = member["subscribed_topic_ids"].as_array().into_iter().flatten();
        MemberSpec {
            member_id: id,
            instance: instance.as_ref(),
            topics: Arc::new(topics.map(|topic| uuid_from_text(text(topic)).expect("an id")).collect()),
            assigned: partitions(&member["current_assignment"], &|id| uuid_from_text(id).expect("an id")),
        }
    });
    let members: Vec<MemberSpec<'_>> = members.collect();
    let counts = |topic| {
        let counts = input["topic_partition_counts"].as_object()?;
        let (_, count) = counts.iter().find(|(id, _)| uuid_from_text(id) == Ok(topic))?;
        Some(int(count) as i32).filter(|count| *count >= 0)
    };
    let assigned = (assignor.assign)(&members, input["subscription_type"] == "Homogeneous", &counts);
    if expected.get("throws").is_some() {
        return check_eq("refused", assigned.is_err(), true);
    }
    for (member, actual) in members.iter().zip(assigned?) {
        // Members with no partitions may be omitted.
        let recorded =
            expected["assignment"].get(&**member.member_id).cloned().unwrap_or_else(|| serde_json::json!({}));
        check_eq(member.member_id, partitions_json(&actual), recorded)?;
    }
    Ok(())
}

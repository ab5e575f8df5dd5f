//! Compares share groups with recordings of Kafka 4.4, message by message.
//!
//! These scenarios have few records, so nothing in a message is random. Each client's heartbeats, each share session,
//! and each broker's requests to the share coordinator and the dead-letter queue must match in full and in order.

use super::wire::{Event, TopicNames, error, int, items, partitions};
use super::{read_recording, run_scenario};
use regex_lite::Regex;
use serde_json::Value;
use std::collections::BTreeMap;

/// Each scenario, and how many seconds a delivery can be early or late. A waiting fetch returns every 0.5 seconds, and a
/// dead leader's session expires 7 to 10 seconds after the crash.
pub(super) const RECORDED_SCENARIOS: [(&str, f64); 5] = [
    ("share-lock-expiry", 0.6),
    ("share-poison", 0.6),
    ("share-consumer-crash", 0.6),
    ("share-renew", 0.6),
    ("share-leader-crash", 2.5),
];

const ACKNOWLEDGE_TYPES: [&str; 5] = ["GAP", "ACCEPT", "RELEASE", "REJECT", "RENEW"];
const RECORD_STATES: [&str; 5] = ["AVAILABLE", "ACQUIRED", "ACKNOWLEDGED", "ARCHIVING", "ARCHIVED"];

/// Formats a message of a share API as in the recordings.
pub(super) fn format_message(api: &str, is_response: bool, body: &Value, names: &TopicNames) -> String {
    let each =
        |list: &Value, format_item: &dyn Fn(&Value) -> String| -> String { items(list).map(format_item).collect() };
    let span = |range: &Value| format!("{}-{}", int(&range["FirstOffset"]), int(&range["LastOffset"]));
    let plain = |topic: &Value, separator: &str| {
        each(&topic["Partitions"], &|index| format!("{separator}{}-{index}", names.topic(topic)))
    };
    let failure = error(&body["ErrorCode"]);
    let text = match (api, is_response) {
        ("ShareGroupHeartbeat", true) if !failure.is_empty() => failure,
        ("ShareGroupHeartbeat", _) => {
            let topics = each(&body["SubscribedTopicNames"], &|name| format!(",{}", name.as_str().expect("a name")));
            let assigned = each(&body["Assignment"]["TopicPartitions"], &|topic| plain(topic, ","));
            let list = |name: &str, field: &str, list: String| match body[field].is_null() {
                true => String::new(),
                false => format!("{name}=[{}]", list.trim_start_matches(',')),
            };
            let (topics, assigned) =
                (list("topics", "SubscribedTopicNames", topics), list("ASSIGN", "Assignment", assigned));
            format!("epoch={} {topics}{assigned}", body["MemberEpoch"])
        }
        ("ShareFetch" | "ShareAcknowledge", false) => {
            let session = ["close", "open", "next"][(int(&body["ShareSessionEpoch"]) + 1).min(2) as usize];
            let limits =
                format!("wait={} records={} mode={}", body["MaxWaitMs"], body["MaxRecords"], body["ShareAcquireMode"]);
            let limits = if api == "ShareFetch" { limits } else { String::new() };
            let renews = if body["IsRenewAck"] == true { "renews" } else { "" };
            let batch = |batch: &Value| {
                let types = items(&batch["AcknowledgeTypes"]).map(|kind| ACKNOWLEDGE_TYPES[int(kind) as usize]);
                format!(" {}:{}", span(batch), types.collect::<Vec<_>>().join(","))
            };
            let format_partition = |partition: &Value| each(&partition["AcknowledgementBatches"], &batch);
            let named = partitions(&body["Topics"], ("Partitions", "PartitionIndex"), names, format_partition);
            let forgotten = each(&body["ForgottenTopicsData"], &|topic| plain(topic, " forget="));
            format!("session={session} {limits} {renews} {named}{forgotten}")
        }
        ("ShareFetch" | "ShareAcknowledge", true) => {
            let acquired =
                |records: &Value| format!(" acquired={}/delivery{}", span(records), records["DeliveryCount"]);
            let format_partition = |partition: &Value| {
                let ack_error = error(&partition["AcknowledgeErrorCode"]).replace("err=", "ackErr=");
                format!(
                    " {} {ack_error}{}",
                    error(&partition["ErrorCode"]),
                    each(&partition["AcquiredRecords"], &acquired)
                )
            };
            let text =
                failure + &partitions(&body["Responses"], ("Partitions", "PartitionIndex"), names, format_partition);
            if text.is_empty() { "ok".into() } else { text }
        }
        _ => {
            let batch = |state_batch: &Value| {
                format!(
                    " {}:{}/delivery{}",
                    span(state_batch),
                    RECORD_STATES[int(&state_batch["DeliveryState"]) as usize],
                    state_batch["DeliveryCount"]
                )
            };
            let format_partition = |partition: &Value| {
                let fields =
                    [("leaderEpoch", "LeaderEpoch"), ("start", "StartOffset"), ("complete", "DeliveryCompleteCount")];
                let fields = fields.map(|(name, field)| partition.get(field).map(|value| format!(" {name}={value}")));
                let fields: String = fields.into_iter().flatten().collect();
                format!(" {}{fields}{}", error(&partition["ErrorCode"]), each(&partition["StateBatches"], &batch))
            };
            partitions(
                &body[if is_response { "Results" } else { "Topics" }],
                ("Partitions", "Partition"),
                names,
                format_partition,
            )
        }
    };
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Each flow's messages in order, and the time of each delivery since the last send, crash, or close.
fn reduce(events: &[Event], marks: &[(f64, String)]) -> (BTreeMap<String, Vec<String>>, Vec<f64>) {
    let pattern = |text: &str| Regex::new(text).expect("a pattern");
    let (node_prefix, has_records, batch) =
        (pattern(r"^\(\S+\) "), pattern(r"\d-\d+[:/]"), pattern(r"\[-?\d+\+(\d+),.*"));
    let (mut flows, mut deliveries) = (BTreeMap::<String, Vec<String>>::new(), Vec::new());
    let mut previous = BTreeMap::new();
    for Event { t, from, to, api, version, response, client, text } in events {
        let is_dead_letter = api == "Produce" && text.contains("dlq.");
        if !api.contains("Share") && !is_dead_letter {
            continue;
        }
        let text = batch.replace(&node_prefix.replace(text, ""), " records=$1").into_owned();
        let involves_client = from == "client" || to == "client";
        let flow = match api.as_str() {
            "ShareGroupHeartbeat" => format!("{client}'s heartbeats"),
            _ if involves_client => format!("{client}'s share sessions"),
            _ => "the brokers' requests".into(),
        };
        let is_repeated = previous.insert((from, to, api, client), text.clone()).is_some_and(|before| before == text);
        if is_repeated && matches!(api.as_str(), "ShareGroupHeartbeat" | "ShareFetch") && !has_records.is_match(&text) {
            continue;
        }
        if text.contains("acquired=") {
            let causes = marks.iter().filter(|(at, label)| at <= t && !label.starts_with("consumer"));
            deliveries.push(t - causes.map(|(at, _)| *at).next_back().expect("a send comes first"));
        }
        let r = if *response { " r" } else { "" };
        flows.entry(flow).or_default().push(format!("{from}>{to} {api} v{version}{r} {text}"));
    }
    (flows, deliveries)
}

#[test]
fn share_groups_match_their_recordings() {
    let mut mismatches = String::new();
    for (name, tolerance) in RECORDED_SCENARIOS {
        let (events, marks) = read_recording(&format!("tests/recordings/{name}.txt"));
        let (recorded, recorded_times) = reduce(&events, &marks);
        let (events, commands) = run_scenario(name, 1);
        let (simulated, simulated_times) = reduce(&events, &commands);
        assert_eq!(recorded.keys().collect::<Vec<_>>(), simulated.keys().collect::<Vec<_>>(), "{name}");
        for (flow, recorded_messages) in
            recorded.iter().filter(|(flow, recorded_messages)| **recorded_messages != simulated[*flow])
        {
            let (recorded_messages, simulated_messages) =
                (recorded_messages.join("\n    "), simulated[flow].join("\n    "));
            mismatches +=
                &format!("{name}, {flow}\n  recorded\n    {recorded_messages}\n  ours\n    {simulated_messages}\n");
        }
        assert!(recorded_times.len() >= 2, "{name} has deliveries");
        if recorded_times
            .iter()
            .zip(&simulated_times)
            .any(|(recorded_time, simulated_time)| (recorded_time - simulated_time).abs() > tolerance)
        {
            mismatches += &format!(
                "{name}: recorded deliveries after {recorded_times:.2?} s, ours after {simulated_times:.2?} s\n"
            );
        }
    }
    assert!(mismatches.is_empty(), "\n{mismatches}");
}

//! Compares simulated Streams instances with a recording of Kafka Streams: why they join and with what state, their
//! assignments, which topics they create and purge, and that they never leave the group.

use super::{read_recording, root};
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::sim::TraceKind;
use kafka_terrarium::streams::protocol::{AssignmentInfo, NEVER, SubscriptionInfo};
use kafka_terrarium::wire::consumer_protocol::{Assignment, Subscription};
use kafka_terrarium::wire::{Message, RequestKind, ResponseKind};
use regex_lite::Regex;
use std::collections::BTreeMap;

/// Random process IDs determine which instance gets two of the three stores. This seed matches the recording.
const SEED: u64 = 17;

/// Maps the recording's instance names to ours.
const NAMES: [(&str, &str); 6] =
    [("i1", "wc-1"), ("i2", "wc-2"), ("j1", "sb-1"), ("j2", "sb-2"), ("k1", "nc-1"), ("k2", "nc-2")];

/// The messages that each instance sent and received, in order.
type InstanceMessages = BTreeMap<String, Vec<String>>;

/// Records the deterministic part of a message in the recording's format.
fn add_message(messages: &mut InstanceMessages, instance: &str, api: &str, text: &str) {
    let find_all = |pattern: &str, text: &str| {
        let pattern = Regex::new(pattern).expect("a pattern");
        let mut found: Vec<&str> = pattern.find_iter(text).map(|found| found.as_str()).collect();
        found.sort_unstable();
        found.join(" ")
    };
    let kept = match api {
        // Whether a member joins before the coordinator is ready is random.
        "JoinGroup" if !text.contains("ownedGen") => return,
        // So is whether empty stores have been restored by then.
        "JoinGroup" if text.contains("cached metadata") => find_all(r"ownedGen=\d+|reason='[^']*'", text),
        "JoinGroup" => {
            let (running, held) = (find_all(r"\d_\d: -2", text), find_all(r"\d_\d: ", text));
            format!("{} runs [{running}] holds [{held}]", find_all(r"ownedGen=\d+|reason='[^']*'", text))
        }
        "SyncGroup" => find_all(r"active=\[[^\]]*\]|\d_\d: \[[^\]]*\]|nextRebalance=\w+", text),
        "CreateTopics" => find_all(r"\S+", text),
        "DeleteRecords" => find_all(r"name=[\w-]+", text),
        "LeaveGroup" => String::new(),
        _ => return,
    };
    let (line, lines) = (format!("{api} {kept}"), messages.entry(instance.into()).or_default());
    // The recording collapses repeated messages.
    if !lines.contains(&line) {
        lines.push(line);
    }
}

fn recorded() -> InstanceMessages {
    let mut messages = InstanceMessages::new();
    for event in read_recording("tests/recordings/streams-word-count.txt").0 {
        let Some((_, instance)) = NAMES.iter().find(|(recorded_name, _)| event.client.starts_with(recorded_name))
        else {
            continue;
        };
        if event.response == (event.api == "SyncGroup") {
            add_message(&mut messages, instance, &event.api, &event.text);
        }
    }
    messages
}

/// Converts one of our messages to the recording's format.
fn format_message(message: &Message) -> Option<(&'static str, String)> {
    let list = |items: Vec<String>| items.join(", ");
    let request = match message {
        Message::Request(request) => &request.body,
        Message::Response(response) => {
            let ResponseKind::SyncGroup(body) = &response.body else { return None };
            let info = AssignmentInfo::decode(&Assignment::decode(&body.assignment).ok()?.user_data?)?;
            let active = list(info.active.iter().map(ToString::to_string).collect());
            let standby = list(info.standby.iter().map(|(task, tps)| format!("{task}: [{}]", tps[0])).collect());
            let next = if info.next_rebalance_ms == NEVER { "never" } else { "set" };
            return Some(("SyncGroup", format!("active=[{active}] standby={{{standby}}} nextRebalance={next}")));
        }
        _ => return None,
    };
    Some(match request {
        RequestKind::JoinGroup(body) => {
            let subscription = Subscription::decode(&body.protocols[0].metadata).ok()?;
            let sums = SubscriptionInfo::decode(&subscription.user_data?)?.offset_sums;
            let sums = list(sums.iter().map(|(task, sum)| format!("{task}: {sum}")).collect());
            ("JoinGroup", format!("ownedGen={} reason='{}' {sums}", subscription.generation_id?, body.reason.as_ref()?))
        }
        RequestKind::CreateTopics(body) => {
            let topic = &body.topics[0];
            let mut text =
                format!("{} partitions={} rf={}", &**topic.name, topic.num_partitions, topic.replication_factor);
            for config in &topic.configs {
                text += &format!(" {}={}", config.name, config.value.as_ref()?);
            }
            ("CreateTopics", text)
        }
        RequestKind::DeleteRecords(body) => ("DeleteRecords", format!("name={}", &**body.topics[0].name)),
        RequestKind::LeaveGroup(_) => ("LeaveGroup", String::new()),
        _ => return None,
    })
}

fn simulate() -> InstanceMessages {
    let text = std::fs::read_to_string(root().join("tests/golden/story-streams-word-count.terra")).expect("the story");
    let mut runner = Runner::new(Script::parse(&text).expect("a script"), SEED);
    runner.finish();
    assert!(runner.summary().is_good() && runner.stopped().is_none(), "{}", runner.summary());
    let mut messages = InstanceMessages::new();
    for event in runner.world_mut().take_trace() {
        let TraceKind::Sent { packet, message } = &event.kind else { continue };
        let client = runner.world().host_name(if packet.response { packet.to } else { packet.from });
        if let Some((instance, (api, text))) = client.strip_prefix("instance ").zip(format_message(message)) {
            add_message(&mut messages, instance, api, &text);
        }
    }
    messages
}

#[test]
#[ignore = "CI tier"]
fn instances_send_the_same_messages_as_kafka_streams() {
    let (recorded, simulated) = (recorded(), simulate());
    assert_eq!(recorded.len(), NAMES.len());
    assert!(simulated == recorded, "recorded {recorded:#?}\nours {simulated:#?}");
}

//! Replays the recorded scenarios with Kafka's Java clients at the gateway, and compares everything that clients see
//! with the real cluster's recordings.
//!
//! `cargo xtask clients --recordings` starts and kills clients as in each recording, and writes a wire log and the
//! start times of the acts. If `UPDATE_STORIES` points to those files, this test converts them into the recordings in
//! `tests/recordings/gateway`.

use super::{
    Event, Flow, RECORDED_SCENARIOS, RecordedScenario, Rule, Sequences, compare, json_lines, read_recording, reduce,
    root, sequence, wire,
};
use std::fs;
use std::path::Path;

/// The scenarios that are replayed at the gateway.
const GATEWAY_SCENARIOS: [&str; 10] = [
    "first-record",
    "leader-crash",
    "leader-pause",
    "isr-shrink",
    "cut-broker-from-controllers",
    "cut-follower-from-leader",
    "group-classic-eager",
    "group-cooperative",
    "coordinator-crash",
    "static-member",
];

/// The additional differences that are allowed at the gateway.
pub(crate) const RULES: &[Rule] = &[Rule {
    reason: "A broker that resumes, or learns late that it's no longer the leader, responds to requests left on a \
             connection that the client has closed. In the recording, those requests were lost with the connection.",
    applies: |scenario, flow, token| {
        let closed = [("leader-pause", "quick"), ("cut-broker-from-controllers", "all")];
        closed.contains(&(scenario, &flow.client)) && token.text.starts_with("err=NOT_LEADER_OR_FOLLOWER")
    },
}];

const HEADER: &str = "\
# Real clients at the gateway, as `cargo xtask clients --recordings` played them; what clients see. Seconds of the world.
# 'r' after the API's version = response. What says nothing new in its act is left out.

";

/// Converts a run's wire log and act times into a recording.
fn write_recording(scenario: &RecordedScenario, folder: &Path) {
    let mut names = wire::TopicNames::default();
    let wire = json_lines(&folder.join("wire.jsonl"));
    let events = wire.iter().filter_map(|line| wire::parse_event(line, &mut names));
    let events: Vec<Event> = events.filter(|event| !event.client.is_empty()).collect();
    let moment = |line: &serde_json::Value| {
        (line["t"].as_f64().expect("a time"), line["what"].as_str().expect("an act").to_owned())
    };
    let moments: Vec<(f64, String)> = json_lines(&folder.join("moments.jsonl")).iter().map(moment).collect();
    let since = super::act_start_times(scenario, &moments)[0] + scenario.since;
    let text = HEADER.to_owned() + &sequence::format_condensed(&events, &moments, since);
    fs::write(root().join(format!("tests/recordings/gateway/{}.txt", scenario.name)), text)
        .expect("the recording can be written");
}

/// Reads a recording and keeps only the flows that clients see.
fn client_flows(scenario: &RecordedScenario, path: &str) -> Sequences {
    let (events, marks) = read_recording(path);
    let mut sequences = reduce(scenario, events, &marks);
    sequences.flows.retain(|Flow { endpoints: ends, client, .. }, _| {
        ends.contains("client") && !client.is_empty() && client != "a tool"
    });
    sequences
}

#[test]
fn real_clients_see_the_same_at_the_gateway_as_on_a_real_cluster() {
    let mut mismatches = String::new();
    let mut used = std::collections::BTreeSet::new();
    let rules: Vec<Rule> = super::RULES.iter().chain(RULES).copied().collect();
    for name in GATEWAY_SCENARIOS {
        let scenario = RECORDED_SCENARIOS.iter().find(|scenario| scenario.name == name).expect("a story");
        if let Some(runs) = std::env::var_os("UPDATE_STORIES") {
            write_recording(scenario, &Path::new(&runs).join(name));
        }
        let recorded = client_flows(scenario, &format!("tests/recordings/{name}.txt"));
        let simulated = client_flows(scenario, &format!("tests/recordings/gateway/{name}.txt"));
        let (differences, rules) = compare(scenario, &recorded, &simulated, &rules);
        used.extend(rules);
        for difference in differences.iter() {
            mismatches += &format!("{name}: {difference}\n");
        }
    }
    assert!(mismatches.is_empty(), "\n{mismatches}");
    for (index, rule) in RULES.iter().enumerate() {
        assert!(used.contains(&(index + super::RULES.len())), "a rule that matches nothing: {}", rule.reason);
    }
}

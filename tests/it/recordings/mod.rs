//! Compares the simulation with recordings of a real Kafka 4.1.1 cluster (`tests/recordings`).
//!
//! Parts of a recording are random: exact times, session IDs, batching, and which broker a client contacts. The rest is
//! deterministic for each flow of messages (sender, receiver, and subject): which kinds of message occur, the order in
//! which they first appear, and in which act. An act is the period between two faults. Both sides are reduced to this
//! form ([`sequence`]) and compared. Any remaining difference must be covered by one of the rules below.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a process is started, files are compared")]

mod copier;
mod gateway;
mod sequence;
mod shares;
mod streams;
mod transactions;
mod wire;
mod zookeeper;

use sequence::{Flow, Sequences, Token};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use wire::Event;

struct RecordedScenario {
    name: &'static str,
    /// The traffic that the recording omits.
    omitted: &'static [OmittedTraffic],
    /// When the comparison starts, in seconds relative to the first act.
    since: f64,
    /// The recording marks and script commands that start an act. If this is empty, faults do.
    acts: &'static [&'static str],
    /// A seed whose random choices match the recording. For most scenarios, any seed works.
    seed: u64,
}

/// Traffic that a recording omits because it's irrelevant to the scenario.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OmittedTraffic {
    /// Metadata log fetches, and announcements of the quorum leader.
    Quorum,
    /// Replica fetches between brokers.
    Replication,
    /// Broker heartbeats.
    Heartbeats,
    /// Metadata requests from clients.
    Metadata,
    /// Coordinator lookups by clients.
    Coordinators,
    /// Fetches and offset lookups by consumers.
    Reading,
    /// All producer traffic.
    Producer,
    /// Offset commits.
    Commits,
    /// ISR changes.
    Isr,
}

use OmittedTraffic::{Commits, Coordinators, Heartbeats, Isr, Metadata, Producer, Quorum, Reading, Replication};

/// The traffic that the group recordings omit.
const OMITTED_FOR_GROUPS: &[OmittedTraffic] =
    &[Quorum, Replication, Heartbeats, Metadata, Coordinators, Reading, Producer];

const RECORDED_SCENARIOS: [RecordedScenario; 24] = [
    RecordedScenario {
        name: "first-record",
        omitted: &[Quorum, Replication, Heartbeats],
        since: DEFAULT_START,
        acts: &["producer", "console", "consumer"],
        seed: 1,
    },
    RecordedScenario { name: "leader-crash", omitted: &[Quorum], since: DEFAULT_START, acts: &[], seed: 1 },
    RecordedScenario { name: "leader-pause", omitted: &[Quorum], since: DEFAULT_START, acts: &[], seed: 1 },
    RecordedScenario { name: "isr-shrink", omitted: &[Quorum], since: DEFAULT_START, acts: &[], seed: 1 },
    RecordedScenario {
        name: "unclean-election",
        omitted: &[Quorum, Metadata],
        since: DEFAULT_START,
        acts: &[],
        seed: 1,
    },
    RecordedScenario { name: "controller-crash", omitted: &[], since: DEFAULT_START, acts: &[], seed: 11 },
    RecordedScenario { name: "controlled-shutdown", omitted: &[Quorum], since: DEFAULT_START, acts: &[], seed: 1 },
    RecordedScenario {
        name: "cut-broker-from-controllers",
        omitted: &[Quorum],
        since: DEFAULT_START,
        acts: &[],
        seed: 1,
    },
    RecordedScenario { name: "cut-follower-from-leader", omitted: &[Quorum], since: DEFAULT_START, acts: &[], seed: 1 },
    RecordedScenario {
        name: "reassignment",
        omitted: &[Quorum, Heartbeats],
        since: DEFAULT_START,
        acts: &["reassign t-0", "add a replica", "kafka-reassign-partitions.sh --execute"],
        seed: 3,
    },
    RecordedScenario {
        name: "group-classic-eager",
        omitted: OMITTED_FOR_GROUPS,
        since: GROUP_START,
        acts: &["c3 starts", "c4 starts", "SIGKILL", "c3 closes", "consumer c3", "consumer c4", "crash", "close c3"],
        seed: 1,
    },
    RecordedScenario {
        name: "group-cooperative",
        omitted: OMITTED_FOR_GROUPS,
        since: GROUP_START,
        acts: &["c3 starts", "c4 starts", "SIGKILL", "c3 closes", "consumer c3", "consumer c4", "crash", "close c3"],
        seed: 1,
    },
    RecordedScenario {
        name: "poll-too-slow",
        omitted: OMITTED_FOR_GROUPS,
        since: GROUP_START,
        acts: &["c1 is busy", "busy c1"],
        seed: 1,
    },
    RecordedScenario {
        name: "static-member",
        omitted: &[Quorum, Replication, Heartbeats, Metadata, Coordinators, Reading, Producer, Commits],
        since: GROUP_START,
        acts: &[
            "c1 closes",
            "c1 starts",
            "a second",
            "c1b SIGKILL",
            "close c1",
            "consumer c1b",
            "consumer c2b",
            "crash",
        ],
        seed: 1,
    },
    RecordedScenario {
        name: "coordinator-crash",
        omitted: &[Quorum, Replication, Heartbeats, Producer, Isr],
        since: -3.0,
        acts: &["SIGKILL", "start 1", "crash", "start broker"],
        seed: 1,
    },
    RecordedScenario {
        name: "txn-commit-abort",
        omitted: &[Quorum, Replication, Heartbeats, Isr],
        since: 0.0,
        acts: &["tx: send a c1", "tx: commit", "tx: abort", "send tx value=c1", "commit tx", "abort tx"],
        seed: 2,
    },
    RecordedScenario {
        name: "zombie-fenced",
        omitted: &[Quorum, Replication, Heartbeats, Isr, Reading],
        since: -1.2,
        acts: &[
            "new: init",
            "new: begin",
            "a transaction left",
            "late: send a late2",
            "begin new",
            "producer late",
            "send late value=late2",
        ],
        seed: 1,
    },
    RecordedScenario {
        name: "group-848",
        omitted: OMITTED_FOR_GROUPS,
        since: GROUP_START,
        acts: &["c3 starts", "c4 starts", "SIGKILL", "c3 closes", "consumer c3", "consumer c4", "crash", "close c3"],
        seed: 1,
    },
    RecordedScenario {
        name: "first-record-848",
        omitted: &[Quorum, Replication, Heartbeats],
        since: DEFAULT_START,
        acts: &["console", "consumer console"],
        seed: 1,
    },
    RecordedScenario {
        name: "poll-too-slow-848",
        omitted: OMITTED_FOR_GROUPS,
        since: GROUP_START,
        acts: &["k1 busy", "busy k1"],
        seed: 1,
    },
    RecordedScenario {
        name: "static-member-848",
        omitted: &[Quorum, Replication, Heartbeats, Metadata, Coordinators, Reading, Producer, Commits],
        since: DEFAULT_START,
        acts: &["KIP-848", "consumer k1", "close k1"],
        seed: 1,
    },
    RecordedScenario {
        name: "coordinator-crash-848",
        omitted: &[Quorum, Replication, Heartbeats, Producer, Isr],
        since: -3.0,
        acts: &["SIGKILL", "start 1", "crash", "start broker"],
        seed: 1,
    },
    RecordedScenario {
        name: "compaction",
        omitted: &[Quorum, Replication, Heartbeats],
        since: 0.0,
        acts: &[
            "first writes",
            "second writes",
            "third writes",
            "fourth writes",
            "fifth writes",
            "kafka-console-producer",
        ],
        seed: 1,
    },
    RecordedScenario {
        name: "retention",
        omitted: &[Quorum, Replication, Heartbeats, Metadata, Coordinators, Producer, Commits],
        since: DEFAULT_START,
        acts: &["slow reader", "producer stops", "pause consumer slow", "resume consumer slow", "close prod"],
        seed: 1,
    },
];

/// An allowed difference and its reason.
#[derive(Clone, Copy)]
struct Rule {
    reason: &'static str,
    applies: fn(&str, &Flow, &Token) -> bool,
}

const RULES: &[Rule] = &[
    Rule {
        reason: "Which broker a client asks, and whether it's already connected to that broker, are random.",
        applies: |_, flow, token| flow.api == "ApiVersions" || token.text.starts_with("brokers="),
    },
    Rule {
        reason: "The choice of group or transaction coordinator is random, and so is which broker needs producer IDs.",
        applies: |scenario, flow, token| match flow.api.as_str() {
            "FindCoordinator" => scenario != "coordinator-crash" && token.text.contains("node "),
            "AllocateProducerIds" => matches!(scenario, "txn-commit-abort" | "zombie-fenced"),
            _ => false,
        },
    },
    Rule {
        reason: "Whether a member arrives before the coordinator has loaded its partition depends on timing.",
        applies: |_, flow, token| {
            let errors =
                ["NOT_COORDINATOR", "NotCoordinator", "COORDINATOR_LOAD_IN_PROGRESS", "CoordinatorLoadInProgress"];
            flow.endpoints.contains("coordinator") && errors.iter().any(|error| token.text.contains(error))
        },
    },
    Rule {
        reason: "Brokers read the metadata log at different times, so a follower's fetch can fail because either the \
                 follower or the new leader hasn't seen a leader change yet.",
        applies: |_, flow, token| {
            flow.api == "Fetch" && flow.response && flow.client.is_empty() && token.text.starts_with("err=")
        },
    },
    Rule {
        reason: "Depending on timing, a pre-vote can be rejected by a voter that hasn't timed out yet, or by one \
                 that's already a candidate.",
        applies: |_, flow, token| flow.api == "Vote" && flow.response && token.text.ends_with("granted=false"),
    },
    Rule {
        reason: "In controlled-shutdown, two of the four recorded partitions are empty, because no key hashes to them.",
        applies: |scenario, flow, token| {
            scenario == "controlled-shutdown" && flow.api == "Fetch" && token.text == "/cle0"
        },
    },
    Rule {
        reason: "Whether a request is in flight to the old leader during a graceful leader change depends on timing.",
        applies: |scenario, flow, token| {
            let is_rejected = token.text.starts_with("err=NOT_LEADER_OR_FOLLOWER");
            scenario == "controlled-shutdown" && flow.api == "Produce" && is_rejected
        },
    },
    Rule {
        reason: "In a graceful leader change, a follower may have fetched one more record than the new leader.",
        applies: |scenario, _, token| {
            matches!(scenario, "leader-crash" | "controlled-shutdown") && token.text.starts_with("DIVERGING")
        },
    },
    Rule {
        reason: "The txn-commit-abort recording lists at most three batches per response, so it omits the marker after \
                 them.",
        applies: |scenario, _, token| scenario == "txn-commit-abort" && token.text.starts_with("ctlrecords"),
    },
    Rule {
        reason: "While retention is deleting segments, the start and end offsets that a consumer gets depend on \
                 timing.",
        applies: |scenario, flow, _| scenario == "retention" && flow.api == "ListOffsets" && flow.response,
    },
    Rule {
        reason: "The retention recording omits group members' heartbeats.",
        applies: |scenario, flow, _| scenario == "retention" && flow.api == "Heartbeat",
    },
];

/// When most recordings start, in seconds relative to the first act.
const DEFAULT_START: f64 = -0.4;

/// When the group recordings start, which is after the group has formed.
const GROUP_START: f64 = -5.05;

/// Faults less than this many seconds apart belong to the same act.
const MIN_ACT_GAP: f64 = 1.0;

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn json_lines(path: &Path) -> Vec<serde_json::Value> {
    let text = fs::read_to_string(path).expect("the program wrote it");
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// Runs a scenario. Returns its messages, and its commands with their times.
fn run_scenario(name: &str, seed: u64) -> (Vec<Event>, Vec<(f64, String)>) {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR"));
    let (wire, trace) = (folder.join(format!("{name}.wire")), folder.join(format!("{name}.trace")));
    Command::new(env!("CARGO_BIN_EXE_terrarium"))
        .arg("run")
        .arg(root().join(format!("tests/golden/story-{name}.terra")))
        .args(["--seed", &seed.to_string()])
        .args([Path::new("--wire"), &wire, Path::new("--trace"), &trace])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .expect("the program runs");
    let mut names = wire::TopicNames::default();
    let events: Vec<Event> = json_lines(&wire).iter().filter_map(|line| wire::parse_event(line, &mut names)).collect();
    let commanded = |line: &serde_json::Value| {
        let text = line["line"].as_str()?;
        Some((line["t"].as_f64()? / 1e6, text.to_string()))
    };
    let trace = json_lines(&trace);
    (events, trace.iter().filter(|line| line["kind"] == "commanded").filter_map(commanded).collect())
}

/// Returns the start time of each act. An act starts with a fault or the end of one.
fn act_start_times(scenario: &RecordedScenario, moments: &[(f64, String)]) -> Vec<f64> {
    let verbs: Vec<&str> = match scenario.acts {
        [] => "crash pause resume stop start cut heal kafka-leader-election SIG elect one second".split(' ').collect(),
        listed => listed.to_vec(),
    };
    let mut acts: Vec<f64> = Vec::new();
    for (at, label) in moments {
        let is_fault = verbs.iter().any(|verb| label.starts_with(verb)) && !label.starts_with("started");
        if is_fault && acts.last().is_none_or(|last| at - last > MIN_ACT_GAP) {
            acts.push(*at);
        }
    }
    acts
}

/// Returns whether the recording omits this message, such as tool traffic or version negotiation between nodes.
fn is_omitted(scenario: &RecordedScenario, event: &Event) -> bool {
    let is_tool = event.client.starts_with("adminclient") && event.api != "ElectLeaders"
        || event.client == "reassign-partitions-tool"
            && !matches!(event.api.as_str(), "AlterPartitionReassignments" | "IncrementalAlterConfigs");
    let is_unrecorded = matches!(event.api.as_str(), "Envelope" | "ControllerRegistration" | "CreateTopics");
    let is_negotiation = event.api == "ApiVersions" && event.client.is_empty();
    let is_metadata_log = event.text.contains("@meta") || event.client.is_empty() && event.text.trim().is_empty();
    let is_of_kind = |traffic: &OmittedTraffic| match traffic {
        Quorum => event.api == "BeginQuorumEpoch" || event.api == "Fetch" && is_metadata_log,
        Replication => event.api == "Fetch" && event.client.is_empty(),
        Heartbeats => event.api == "BrokerHeartbeat",
        Metadata => event.api == "Metadata",
        Coordinators => event.api == "FindCoordinator",
        Reading => event.api == "ListOffsets" || event.api == "Fetch" && !event.client.is_empty(),
        Producer => event.client.starts_with("prod"),
        Commits => event.api == "OffsetCommit",
        Isr => event.api == "AlterPartition",
    };
    is_tool || is_unrecorded || is_negotiation || scenario.omitted.iter().any(is_of_kind)
}

fn reduce(scenario: &RecordedScenario, events: Vec<Event>, moments: &[(f64, String)]) -> Sequences {
    let acts = act_start_times(scenario, moments);
    let zero = acts.first().copied().expect("a story has a fault");
    let shown: Vec<Event> = events
        .into_iter()
        .map(|event| Event { t: event.t - zero, ..event })
        .filter(|event| !is_omitted(scenario, event))
        .collect();
    let acts: Vec<f64> = acts.iter().map(|act| act - zero).collect();
    sequence::sequences(&shown, &acts, scenario.since)
}

/// A flow that differs between the recording and the simulation.
struct Difference {
    flow: Flow,
    recorded: Vec<Token>,
    simulated: Vec<Token>,
}

impl std::fmt::Display for Difference {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let format_tokens = |tokens: &[Token]| {
            tokens.iter().map(|token| format!("{}: {}", token.act, token.text)).collect::<Vec<_>>().join(" | ")
        };
        write!(
            f,
            "{}\n    recorded  {}\n    ours      {}",
            self.flow,
            format_tokens(&self.recorded),
            format_tokens(&self.simulated)
        )
    }
}

/// Reads a recording of a real cluster, or of real clients using the gateway.
fn read_recording(path: &str) -> (Vec<Event>, Vec<(f64, String)>) {
    let text = fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"));
    sequence::parse_recording(&text)
}

/// Compares the recorded flows with ours, ignoring differences that a rule covers. Also tracks which rules were used.
fn compare(
    scenario: &RecordedScenario,
    recorded: &Sequences,
    simulated: &Sequences,
    rules: &[Rule],
) -> (Vec<Difference>, BTreeSet<usize>) {
    let (mut differences, mut used) = (Vec::new(), BTreeSet::new());
    let flows: BTreeSet<&Flow> = recorded.flows.keys().chain(simulated.flows.keys()).collect();
    for flow in flows {
        let (recorded_tokens, simulated_tokens) = (tokens(recorded, flow), tokens(simulated, flow));
        // Messages that already occur before the first fault are routine.
        let routine: BTreeSet<&str> =
            recorded_tokens.iter().chain(simulated_tokens).filter(|t| t.act == 0).map(|t| &*t.text).collect();
        let mut significant = |candidates: &[Token]| -> Vec<Token> {
            let is_kept = |token: &&Token| {
                let rules = rules.iter().enumerate().filter(|(_, rule)| (rule.applies)(scenario.name, flow, token));
                let rules: Vec<usize> = rules.map(|(index, _)| index).collect();
                used.extend(&rules);
                rules.is_empty() && !routine.contains(&*token.text)
            };
            candidates.iter().filter(is_kept).cloned().collect()
        };
        let (recorded_tokens, simulated_tokens) = (significant(recorded_tokens), significant(simulated_tokens));
        if recorded_tokens != simulated_tokens {
            differences.push(Difference { flow: flow.clone(), recorded: recorded_tokens, simulated: simulated_tokens });
        }
    }
    (differences, used)
}

fn tokens<'a>(sequences: &'a Sequences, flow: &Flow) -> &'a [Token] {
    sequences.flows.get(flow).map_or(&[], Vec::as_slice)
}

#[test]
fn a_leader_crash_matches_its_recording() {
    check_recordings(Some("leader-crash"));
}

#[test]
#[ignore = "CI tier"]
fn scenarios_match_their_recordings() {
    // To check one scenario, run `STORY=group-848 cargo test --test it their_recordings -- --ignored`.
    check_recordings(std::env::var("STORY").ok().as_deref());
}

fn check_recordings(only: Option<&str>) {
    assert!(only.is_none_or(|name| RECORDED_SCENARIOS.iter().any(|it| it.name == name)), "unknown scenario {only:?}");

    let (mut mismatches, mut used) = (String::new(), BTreeSet::new());
    for scenario in RECORDED_SCENARIOS.iter().filter(|scenario| only.is_none_or(|name| name == scenario.name)) {
        let (events, marks) = read_recording(&format!("tests/recordings/{}.txt", scenario.name));
        let recorded = reduce(scenario, events, &marks);
        let (events, commands) = run_scenario(scenario.name, scenario.seed);
        let (differences, rules) = compare(scenario, &recorded, &reduce(scenario, events, &commands), RULES);
        used.extend(rules);
        for difference in differences {
            mismatches += &format!("{}: {difference}\n", scenario.name);
        }
    }
    assert!(mismatches.is_empty(), "\n{mismatches}");
    for (index, rule) in RULES.iter().enumerate().filter(|_| only.is_none()) {
        assert!(used.contains(&index), "a rule that matches nothing: {}", rule.reason);
    }
}

#[test]
fn every_recorded_scenario_is_listed_in_the_docs() {
    let table = fs::read_to_string(root().join("docs/internals/recordings.md")).expect("the table");
    let share_scenarios = shares::RECORDED_SCENARIOS.map(|(name, _)| name);
    for name in RECORDED_SCENARIOS
        .iter()
        .chain(&zookeeper::RECORDED_SCENARIOS)
        .map(|scenario| scenario.name)
        .chain(share_scenarios)
    {
        let row = format!("| [{name}]");
        assert!(table.contains(&row), "docs/internals/recordings.md has no row `{row}`");
    }
    for rule in RULES.iter().chain(gateway::RULES).chain(zookeeper::RULES) {
        assert!(table.contains(rule.reason), "docs/internals/recordings.md does not have the rule: {}", rule.reason);
    }
}

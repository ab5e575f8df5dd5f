//! Compares the simulation with recordings of a real Kafka 3.9.1 cluster in ZooKeeper mode.
//!
//! The comparison covers the control plane: the writes to each znode, the events of each watch, and the controller's
//! requests and their responses for each broker and partition. Our run is written in the recordings' format, so that
//! the same parser reduces both.

use super::sequence::{Flow, Sequences, Token};
use super::{RecordedScenario, Rule, act_start_times, compare, root};
use kafka_terrarium::base::HostId;
use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::sim::{TraceKind, World};
use kafka_terrarium::wire::controller_requests::ControlBody;
use kafka_terrarium::wire::zookeeper::{Call, ZkMessage};
use kafka_terrarium::wire::{ErrorCode, Message, RequestKind};
use regex_lite::Regex;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use uuid::Uuid;

/// When a recording starts, in seconds relative to its first act.
const ZOOKEEPER_START: f64 = -0.05;

const fn zookeeper_scenario(name: &'static str, acts: &'static [&'static str]) -> RecordedScenario {
    RecordedScenario { name, omitted: &[], since: ZOOKEEPER_START, acts, seed: 1 }
}

pub(crate) const RECORDED_SCENARIOS: [RecordedScenario; 7] = [
    RecordedScenario { since: -60.0, ..zookeeper_scenario("zk-start", &["create topic", "kafka-topics.sh --create"]) },
    zookeeper_scenario("zk-leader-crash", &["SIG", "start 2", "crash", "start broker", "stop"]),
    zookeeper_scenario(
        "zk-controller-crash",
        &["SIG", "start 1", "by hand", "crash", "start broker", "zookeeper-shell.sh"],
    ),
    zookeeper_scenario("zk-isr", &["SIG", "pause", "resume"]),
    zookeeper_scenario("zk-lost", &["SIG", "start z", "crash", "start zookeeper"]),
    zookeeper_scenario(
        "zk-reassign-admin",
        &[
            "act 1",
            "act 2",
            "act 3",
            "only the",
            "act 4",
            "act 5",
            "SIG",
            "delete topic u",
            "start 2",
            "kafka-re",
            "zookeeper-shell.sh",
            "kafka-le",
            "kafka-topics.sh --delete",
            "crash",
            "start broker",
        ],
    ),
    zookeeper_scenario("zk-unclean", &["SIG", "start ", "unclean", "crash", "kafka-configs.sh"]),
];

pub(crate) const RULES: &[Rule] = &[
    Rule {
        reason: "The partitions of `__consumer_offsets` are placed at random, and the recordings list only some of \
                 them.",
        applies: |_, flow, _| flow.partition.contains("__consumer_offsets"),
    },
    Rule {
        reason: "The number of brokers that a producer asks for its ID is random, and so is the number of ID blocks \
                 allocated.",
        applies: |_, _, token| token.text.contains(r#""block_start":"1000""#),
    },
    Rule {
        reason: "Whether a broker that's shutting down gets the last UpdateMetadata request depends on timing.",
        applies: |scenario, flow, token| {
            scenario == "zk-leader-crash" && flow.endpoints == "2" && flow.api == "UpdateMetadata" && token.act == 4
        },
    },
    Rule {
        reason: "The zk-lost recording truncates long responses, and the zk-unclean recording omits znode creation.",
        applies: |scenario, flow, token| match scenario {
            "zk-lost" => flow.api == "LeaderAndIsr r" && flow.partition == "after1-0",
            "zk-unclean" => token.text.starts_with("create "),
            _ => false,
        },
    },
    Rule {
        reason: "In the first of a reassignment's two final steps, the simulation still lists and notifies the \
                 replicas that are being removed.",
        applies: |scenario, flow, token| {
            scenario == "zk-reassign-admin"
                && flow.partition == "t-0"
                && [" pe=3 replicas", " pe=7 replicas"].iter().any(|step| token.text.contains(step))
        },
    },
    Rule {
        reason: "During a reassignment, Kafka sends a new replica the same LeaderAndIsr request twice. The simulation \
                 sends it once.",
        applies: |scenario, flow, _| scenario == "zk-reassign-admin" && flow.api == "LeaderAndIsr r",
    },
    Rule {
        reason: "Before it deletes a partition, Kafka clears its state one replica at a time. The simulation just \
                 deletes it.",
        applies: |scenario, _, token| {
            scenario == "zk-reassign-admin"
                && [r#""leader":-1"#, r#""leader_epoch":10"#, "L-1/"].iter().any(|state| token.text.contains(state))
        },
    },
];

/// Runs a scenario and formats it as a recording.
fn run_scenario(scenario: &RecordedScenario) -> String {
    let script =
        fs::read_to_string(root().join(format!("tests/golden/story-{}.terra", scenario.name))).expect("a script");
    let mut runner = Runner::new(Script::parse(&script).expect("a script"), scenario.seed);
    runner.finish();
    let (mut text, mut topics) = (String::new(), BTreeMap::new());
    let trace = runner.world_mut().take_trace();
    for event in &trace {
        let entry = match &event.kind {
            TraceKind::Commanded { line } => Some(format!("======== {line}")),
            // The recordings show the shell's writes as marks, not as messages.
            TraceKind::Sent { packet, .. } if runner.world().host_name(packet.to).starts_with("tool") => None,
            TraceKind::Sent { packet, message } => format_message(message, &mut topics).map(|formatted| {
                format!(
                    "{}>{} {formatted}",
                    short_host_name(runner.world(), packet.from),
                    short_host_name(runner.world(), packet.to)
                )
            }),
            _ => None,
        };
        text.extend(entry.map(|entry| format!("{:.3} {entry}\n", event.at.0 as f64 / 1e6)));
    }
    text
}

fn short_host_name(world: &World, host: HostId) -> String {
    world.host_name(host).replace("broker ", "").replace("zookeeper ", "z").replace(' ', "-")
}

/// Formats a message as in the recordings, or returns `None` if they don't include it.
fn format_message(message: &Message, topics: &mut BTreeMap<Uuid, String>) -> Option<String> {
    match message {
        Message::ZooKeeper(message) => match &**message {
            ZkMessage::Response { call: Call::Op(op), reply, zxid, .. } if op.is_write() => Some(format!(
                "zk {op} -> {}",
                reply.as_ref().map_or_else(|it| it.error.to_string(), |_| format!("ok zxid {zxid:x}"))
            )),
            ZkMessage::Event(event) => Some(format!("zk WATCH FIRES {:?} {}", event.kind, event.path)),
            _ => None,
        },
        Message::Control(message) => format_control_message(&message.body, topics),
        Message::Request(request) => {
            let RequestKind::AlterPartition(body) = &request.body else { return None };
            let mut text = format!("AlterPartition v{} broker={}", request.version, body.broker_id.0);
            for (topic, partition) in
                body.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)))
            {
                let isr: Vec<_> = partition
                    .new_isr_with_epochs
                    .iter()
                    .map(|replica| format!("{}(be{})", replica.broker_id.0, replica.broker_epoch))
                    .collect();
                let (name, index) = (&topics[&topic.topic_id], partition.partition_index);
                text += &format!(
                    " {name}-{index} le={} pe={} newIsr=[{}]",
                    partition.leader_epoch,
                    partition.partition_epoch,
                    isr.join(" ")
                );
            }
            Some(text)
        }
        _ => None,
    }
}

fn format_control_message(body: &ControlBody, topics: &mut BTreeMap<Uuid, String>) -> Option<String> {
    let list = |name: &str, ids: &[i32]| if ids.is_empty() { String::new() } else { format!(" {name}{ids:?}") };
    let mut text = String::new();
    match body {
        ControlBody::LeaderAndIsr(body) => {
            text += &format!("LeaderAndIsr v7 controller={}/e{}", body.controller_id, body.controller_epoch);
            for topic in &body.topic_states {
                topics.insert(topic.topic_id, topic.topic_name.to_string());
                for partition in &topic.partition_states {
                    text += &format!(
                        " {}-{} L{}/e{}",
                        topic.topic_name, partition.partition_index, partition.leader, partition.leader_epoch
                    );
                    text += &format!(
                        " isr{:?} pe={} replicas{:?}",
                        partition.isr, partition.partition_epoch, partition.replicas
                    );
                    text +=
                        &(list("adding", &partition.adding_replicas) + &list("removing", &partition.removing_replicas));
                    text += if partition.is_new { " NEW by" } else { " by" };
                }
            }
        }
        ControlBody::UpdateMetadata(body) => {
            text += &format!("UpdateMetadata v8 controller={}/e{}", body.controller_id, body.controller_epoch);
            for topic in &body.topic_states {
                for partition in &topic.partition_states {
                    text += &format!(
                        " {}-{} L{}/e{}",
                        topic.topic_name, partition.partition_index, partition.leader, partition.leader_epoch
                    );
                    text += &format!(
                        " isr{:?} pe={} replicas{:?}",
                        partition.isr, partition.zk_version, partition.replicas
                    );
                    text += &format!("{} by", list("offline", &partition.offline_replicas));
                }
            }
            text += &format!(" liveBrokers={:?}", body.live_brokers.iter().map(|it| it.id).collect::<Vec<_>>());
        }
        ControlBody::StopReplica(body) => {
            text += &format!("StopReplica v4 controller={}/e{}", body.controller_id, body.controller_epoch);
            for topic in &body.topic_states {
                for partition in &topic.partition_states {
                    let delete = if partition.delete_partition { " DELETE" } else { "" };
                    text += &format!(
                        " {}-{} le={}{delete}",
                        topic.topic_name, partition.partition_index, partition.leader_epoch
                    );
                }
            }
        }
        ControlBody::LeaderAndIsrResponse(body) => {
            text += "LeaderAndIsr v7 r";
            for topic in &body.topics {
                for partition in topic.partition_errors.iter().filter(|partition| partition.error_code != 0) {
                    let (name, error) = (&topics[&topic.topic_id], ErrorCode(partition.error_code));
                    text +=
                        &format!(" {{topic={name},partitionErrors=[{{p={},err={error}}}]}}", partition.partition_index);
                }
            }
        }
        ControlBody::ControlledShutdown(body) => text += &format!("ControlledShutdown v3 brokerId={}", body.broker_id),
        _ => return None,
    }
    Some(text)
}

/// Extracts the deterministic parts of a recording's lines.
struct RecordingParser {
    line: Regex,
    random_fields: Regex,
    conditions: Regex,
    write: Regex,
    state: Regex,
    rejection: Regex,
}

impl RecordingParser {
    fn new() -> Self {
        let pattern = |text: &str| Regex::new(text).expect("a pattern");
        Self {
            line: pattern(r"^\s*(-?\d+\.\d+) (?:========|(\S+)>(\S+)) (.*)$"),
            // IDs, times, addresses, and which broker won a race or was asked for a block.
            random_fields: pattern(
                r#""(timestamp|topic_id|id|brokerid|broker|port|host|endpoints)":(\[[^\]]*\]|"[^"]*"|\d+),?"#,
            ),
            // A check that's only for the KRaft migration, and a version condition that we use when adding partitions
            // but Kafka doesn't.
            conditions: pattern(
                r#"^multi\{ check /controller if v0; (.*) \}$|^(setData /brokers/topics/\w+) if v\d+( .*)$"#,
            ),
            write: pattern(r"^zk (.*(?:create|setData|delete) (/[^ ;]*).*) -> ok zxid"),
            state: pattern(r" ([\w.]+-\d+) (L-?\d+/e\d+ .*?(?: by)|le=-?\d+(?: DELETE| pe=\d+ newIsr=\[[^\]]*\])?)"),
            rejection: pattern(r"\{topic=(\w+),partitionErrors=\[\{p=(\d+),err=(\w+)"),
        }
    }

    /// Returns each kind of message in a line: its receiver, API, partition or znode, and contents.
    fn kinds(&self, (from, to): (&str, &str), text: &str) -> Vec<[String; 4]> {
        let kind = |parts: [&str; 4]| parts.map(str::to_owned);
        let words: Vec<&str> = text.split(' ').collect();
        let epoch =
            words.iter().find_map(|word| word.strip_prefix("controller=")?.split('/').nth(1)).unwrap_or_default();
        match words[..] {
            ["zk", "WATCH", "FIRES", event, path] => vec![kind(["", "watch", path, event])],
            ["zk", ..] => {
                let Some(write) = self.write.captures(text) else { return Vec::new() };
                let normalized =
                    self.random_fields.replace_all(&write[1], "").replace("PERSISTENT-SEQUENTIAL", "SEQUENTIAL");
                vec![kind(["", "write", &write[2], &self.conditions.replace(&normalized, "$1$2$3")])]
            }
            [api, _, "r", ..] => self
                .rejection
                .captures_iter(text)
                .map(|it| kind([from, &format!("{api} r"), &format!("{}-{}", &it[1], &it[2]), &it[3]]))
                .collect(),
            ["ControlledShutdown", ..] => vec![kind([from, words[0], "", "asked"])],
            [api, ..] => {
                let broker = if api == "AlterPartition" { from } else { to };
                let states = self
                    .state
                    .captures_iter(text)
                    .map(|it| kind([broker, api, &it[1], &format!("{epoch} {}", &it[2])]));
                let live =
                    text.split_once("liveBrokers=").map(|(_, live)| kind([to, api, "", &format!("{epoch} {live}")]));
                states.chain(live).collect()
            }
            [] => Vec::new(),
        }
    }

    fn reduce(&self, scenario: &RecordedScenario, recording: &str) -> Sequences {
        // A summary line (`~x12 since`) only repeats kinds of message that have already appeared.
        let lines =
            || recording.lines().filter(|line| !line.contains(" ~x")).filter_map(|line| self.line.captures(line));
        let time = |line: &regex_lite::Captures<'_>| line[1].parse::<f64>().expect("a time");
        let marks: Vec<_> =
            lines().filter(|line| line.get(2).is_none()).map(|line| (time(&line), line[4].to_owned())).collect();
        let acts = act_start_times(scenario, &marks);
        let mut sequences = Sequences::default();
        for line in lines().filter(|line| line.get(2).is_some() && time(line) >= acts[0] + scenario.since) {
            let act = 1 + acts.iter().filter(|at| **at <= time(&line)).count();
            for [endpoints, api, partition, text] in self.kinds((&line[2], &line[3]), &line[4]) {
                let flow = Flow { endpoints, api, response: false, client: String::new(), partition };
                let tokens = sequences.flows.entry(flow).or_default();
                if tokens.iter().all(|token| token.text != text) {
                    tokens.push(Token { text, act });
                }
            }
        }
        sequences
    }
}

#[test]
#[ignore = "CI tier"]
fn zookeeper_scenarios_match_their_recordings() {
    let (parser, mut mismatches, mut used) = (RecordingParser::new(), String::new(), BTreeSet::new());
    for scenario in &RECORDED_SCENARIOS {
        let recording =
            fs::read_to_string(root().join(format!("tests/recordings/{}.txt", scenario.name))).expect("a recording");
        let recorded = parser.reduce(scenario, &recording);
        assert!(recorded.flows.len() > 10, "{} has only {:?}", scenario.name, recorded.flows.keys());
        let (differences, rules) =
            compare(scenario, &recorded, &parser.reduce(scenario, &run_scenario(scenario)), RULES);
        used.extend(rules);
        mismatches.extend(differences.iter().map(|difference| format!("{}: {difference}\n", scenario.name)));
    }
    assert!(mismatches.is_empty(), "\n{mismatches}");
    for (index, rule) in RULES.iter().enumerate() {
        assert!(used.contains(&index), "a rule that matches nothing: {}", rule.reason);
    }
}

/// A broker's epoch is the zxid of its registration, and every write uses a zxid, even a rejected one. So these three
/// numbers only match if our brokers make the same writes as real ones.
#[test]
fn brokers_that_start_one_by_one_get_the_recorded_epochs() {
    let epochs = |recording: &str| -> Vec<String> {
        let registrations = recording.lines().filter(|line| line.contains("create /brokers/ids/"));
        registrations.filter_map(|line| Some(line.split("zxid ").nth(1)?.split(' ').next()?.to_owned())).collect()
    };
    let recorded = fs::read_to_string(root().join("tests/recordings/zk-start.txt")).expect("a recording");
    assert_eq!(epochs(&recorded), ["19", "2d", "3d"]);
    assert_eq!(epochs(&run_scenario(&RECORDED_SCENARIOS[0])), epochs(&recorded));
}

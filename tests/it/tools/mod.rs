//! Replays a recorded command-line session and compares the output.
//!
//! `tests/it/tools/session.json` contains the commands and their output, recorded on Kafka 4.1.1 with three combined
//! broker/controller nodes. A simulated cluster must print the same output.
//!
//! Brokers fail between commands. Where Kafka placed replicas randomly, the replay uses the same placement
//! (`assignment`). Output that varies between runs is normalized first ([`normalize`]), and the few commands that
//! can't match are listed with their reasons ([`KNOWN_DIFFERENCES`]).

mod groups;
mod interactive;
#[path = "../../vectors/cli/lab.rs"]
mod lab;
mod quotas;
mod shares;

use kafka_terrarium::base::{HostId, SimDuration};
use kafka_terrarium::sim::{Applied, ClusterSpec, Command, Controllers, Fault, World};
use kafka_terrarium::tools::{Invocation, ToolOutput};
use regex_lite::Regex;
use serde_json::Value;
use std::collections::BTreeSet;

const SESSION: &str = include_str!("session.json");

/// The value of `{bs}` in arguments.
const BOOTSTRAP_SERVER: &str = "bootstrap:9092";

/// With this seed, records without a key go to partition 0, as they did in the recording.
const SEED: u64 = 31;

/// The share APIs follow Kafka 4.4. These are the lines that its `kafka-broker-api-versions.sh` prints differently.
const NEWER_SHARE_APIS: [&str; 5] = [
    "ShareFetch(78): 1 to 2 [usable: 2]",
    "ShareAcknowledge(79): 1 to 2 [usable: 2]",
    "WriteShareGroupState(85): 0 to 1 [usable: 1]",
    "ReadShareGroupStateSummary(87): 0 to 1 [usable: 1]",
    "DescribeShareGroupOffsets(90): 0 to 1 [usable: 1]",
];

/// A reason to skip the comparison, and a predicate for the commands it applies to.
type KnownDifference = (&'static str, fn(&Value) -> bool);

/// The commands whose output isn't compared, grouped by reason.
const KNOWN_DIFFERENCES: [KnownDifference; 3] = [
    ("the recording omits the consumer that created the group g848", |entry| {
        is_group_command(entry)
            && (strings(&entry["args"]).any(|arg| arg == "g848") || text(&entry["stdout"]).contains("g848"))
    }),
    ("the output is about features, and share.version follows Kafka 4.4 rather than 4.1", |entry| {
        let printed = text(&entry["stdout"]);
        printed.contains("group.version") || printed.contains("share.version")
    }),
    ("the recording omits the command that deleted a topic's first records", |entry| {
        text(&entry["stdout"]) == "keyed:0:2\n"
    }),
];

fn is_group_command(entry: &Value) -> bool {
    matches!(entry["tool"].as_str(), Some("kafka-consumer-groups" | "kafka-groups"))
}

struct Replay {
    world: World,
}

impl Replay {
    fn new() -> Self {
        let spec = ClusterSpec { controllers: Controllers::Combined, ..ClusterSpec::new(3) };
        let mut replay = Self { world: World::new(spec, SEED) };
        replay.advance_ms(5_000);
        replay
    }

    fn advance_ms(&mut self, ms: u64) {
        let until = self.world.now() + SimDuration::from_millis(ms);
        self.world.run_until(until);
    }

    fn node(&self, broker: &Value) -> HostId {
        let id = broker.as_i64().expect("a broker's id");
        self.world.servers().find(|(_, server)| i64::from(server.id()) == id).expect("the broker").0
    }

    /// Applies an event that happened between two commands.
    fn apply_step(&mut self, step: &Value) {
        match text(&step["do"]) {
            "crash" => self.fault(Fault::Crash(self.node(&step["broker"]))),
            "start" => self.fault(Fault::Start(self.node(&step["broker"]))),
            // Producing to a missing topic auto-created it.
            "topic" => {
                let args =
                    ["--create", "--topic", text(&step["topic"]), "--replica-assignment", text(&step["assignment"])];
                assert_eq!(self.run(Invocation::new("kafka-topics", args)).exit, 0);
            }
            // Groups without members or offsets are removed every ten minutes.
            "wait" => self.advance_ms(step["minutes"].as_u64().expect("minutes") * 60_000),
            // The first group consumer triggered the creation of this topic.
            "offsets topic" => {
                let configs = ["cleanup.policy=compact", "compression.type=producer", "segment.bytes=104857600"];
                let mut args = vec!["--create", "--topic", "__consumer_offsets"];
                args.extend(configs.iter().flat_map(|config| ["--config", config]));
                args.extend(["--replica-assignment", text(&step["assignment"])]);
                assert_eq!(self.run(Invocation::new("kafka-topics", args)).exit, 0);
            }
            other => panic!("unexpected {other}"),
        }
    }

    fn fault(&mut self, fault: Fault) {
        self.world.apply("", &Command::Fault(fault)).expect("a fault");
        self.advance_ms(12_000);
    }

    /// Runs a tool to completion, then lets its effects settle.
    fn run(&mut self, invocation: Invocation) -> ToolOutput {
        let Ok(Applied::Tool(host)) = self.world.apply("", &Command::Tool(invocation)) else { panic!("a tool runs") };
        while self.world.tool_output(host).is_none() {
            assert!(self.world.step(), "the tool never exits");
        }
        let output = self.world.tool_output(host).expect("it has ended").clone();
        self.advance_ms(1_000);
        output
    }

    fn replay(&mut self, entry: &Value) -> ToolOutput {
        let mut args: Vec<String> = strings(&entry["args"]).map(|arg| arg.replace("{bs}", BOOTSTRAP_SERVER)).collect();
        if let Some(assignment) = entry["assignment"].as_str() {
            for option in ["--partitions", "--replication-factor"] {
                let is_create = args.iter().any(|arg| arg == "--create");
                let topic_value_index = args.iter().position(|arg| arg == "--topic").map(|at| at + 1);
                let option_index =
                    args.iter().enumerate().position(|(at, arg)| arg == option && Some(at) != topic_value_index);
                if let Some(at) = option_index.filter(|_| is_create) {
                    args.drain(at..at + 2);
                }
            }
            args.extend(["--replica-assignment".to_owned(), assignment.to_owned()]);
        }
        let stdin = entry["stdin"].as_str().map(str::to_owned);
        let files = entry["files"].as_object().into_iter().flatten();
        let files = files.map(|(path, content)| (path.clone(), text(content).to_owned())).collect();
        self.run(Invocation { tool: text(&entry["tool"]).to_owned(), args, stdin, files, typed: false })
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("expected a string, found {value}"))
}

fn strings(value: &Value) -> impl Iterator<Item = &str> {
    value.as_array().expect("a list").iter().map(text)
}

/// Converts our output to the recording's format.
fn to_recorded_format(printed: &str) -> String {
    let mut text = printed.replace(BOOTSTRAP_SERVER, "{bs}");
    for id in 1..=3 {
        text = text.replace(&format!("localhost:{}", 9091 + id), &format!("{{broker {id}}}"));
        text = text.replace(&format!("localhost:{}", 19_091 + id), &format!("{{controller {id}}}"));
    }
    text = regex_replace(&text, r"\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\]", "[{time}]");
    regex_replace(&text, r"(?s)(?m:^Option +Description\n).*", "{usage}\n")
}

fn regex_replace(text: &str, pattern: &str, replacement: &str) -> String {
    Regex::new(pattern).expect("an expression").replace_all(text, replacement).into_owned()
}

/// Normalizes the output that also varies between two runs of real Kafka.
fn normalize(tool: &str, output: &str) -> String {
    let text = regex_replace(output, r"TopicId: (\{uuid\}|[A-Za-z0-9_-]{22})", "TopicId: {uuid}");
    // Clients try brokers in random order and log the ones that don't respond. Producers and consumers also log the
    // metadata that they're waiting for.
    let text = regex_replace(&text, r"(?m)^\[\{time\}\] WARN \[(AdminClient|Producer|Consumer) .*\n", "");
    match tool {
        // The metadata log's length and leader vary between runs.
        "kafka-metadata-quorum" => {
            let text = regex_replace(&text, r"ClusterId: +\S+", "ClusterId: {id}");
            regex_replace(&regex_replace(&text, r"\d+", "N"), " +", " ")
        }
        "kafka-cluster" => regex_replace(
            &regex_replace(&text, r"Cluster ID: \S+", "Cluster ID: {id}"),
            r"(localhost|127\.0\.0\.1) +\d+ +",
            "{broker} ",
        ),
        "kafka-features" => regex_replace(
            &regex_replace(&text, r"Epoch: \d+", "Epoch: N"),
            r"Local controller \d",
            "Local controller N",
        ),
        // The end offsets of `__consumer_offsets` differ.
        "kafka-get-offsets" => regex_replace(&text, r"(?m)^(__consumer_offsets:\d+):\d+$", "$1:N"),
        "kafka-log-dirs" => regex_replace(&text, r#","logDir":"[^"]*""#, ""),
        "kafka-consumer-groups" | "kafka-groups" => normalize_group_names(&text),
        // Partitions in the same hash bucket appear in the order of the controller's maps.
        "kafka-leader-election" => text.lines().map(sorted_list).collect(),
        // The same goes for topics.
        "kafka-configs" => sort_topic_sections(&text),
        _ => text,
    }
}

/// Normalizes the random group names of console consumers, which also affect line order and column widths.
fn normalize_group_names(text: &str) -> String {
    let text = regex_replace(&regex_replace(text, r"console-consumer-\d+", "console-consumer-N"), " +", " ");
    // The number of failed attempts doesn't matter either.
    let mask_attempts =
        |line: &str| if line.contains("(callName=") { regex_replace(line, r"\d+", "N") } else { line.to_owned() };
    let text = regex_replace(&text, r"correlation id \d+ due to node \d", "correlation id N due to node N");
    let mut lines: Vec<String> = text.lines().map(mask_attempts).collect();
    lines.sort_unstable();
    lines.join("\n")
}

/// Sorts the list at the end of a line.
fn sorted_list(line: &str) -> String {
    let (before, list) = line.split_once("for partitions ").unwrap_or((line, ""));
    let mut list: Vec<&str> = list.split(", ").collect();
    list.sort_unstable();
    format!("{before}: {}\n", list.join(", "))
}

/// Sorts the per-topic sections by topic.
fn sort_topic_sections(text: &str) -> String {
    let title = "Dynamic configs for topic ";
    let mut sections = text.split(title);
    let before = sections.next().unwrap_or_default();
    let mut sections: Vec<&str> = sections.collect();
    sections.sort_unstable();
    let sections: String = sections.iter().map(|section| format!("{title}{section}")).collect();
    format!("{before}{sections}")
}

/// Returns the names of the static broker configs, which differ between clusters.
fn static_config_names(output: &str) -> BTreeSet<&str> {
    let static_lines = output.lines().filter(|line| line.contains("STATIC_BROKER_CONFIG"));
    static_lines.filter_map(|line| line.trim().split_once('=')).map(|(name, _)| name).collect()
}

fn without_configs<'a>(output: &'a str, names: &BTreeSet<&str>) -> Vec<&'a str> {
    let is_kept = |line: &&str| line.trim().split_once('=').is_none_or(|(name, _)| !names.contains(name));
    output.lines().filter(is_kept).collect()
}

/// Describes how the outputs differ, or returns `None` if they match.
fn difference(entry: &Value, output: &ToolOutput) -> Option<String> {
    let tool = text(&entry["tool"]);
    let mut diff = String::new();
    for (stream, actual, expected) in
        [("stdout", &output.stdout, &entry["stdout"]), ("stderr", &output.stderr, &entry["stderr"])]
    {
        let (actual, expected) = (normalize(tool, &to_recorded_format(actual)), normalize(tool, text(expected)));
        let is_equal = match tool {
            // Supported APIs must have Kafka's version ranges. The others aren't listed.
            "kafka-broker-api-versions" => {
                let trim = |line: &str| line.trim().trim_end_matches(',').to_owned();
                let name = |line: &str| line.trim().split(':').next().map(str::to_owned);
                let is_current = |line: &&str| NEWER_SHARE_APIS.iter().all(|newer| name(newer) != name(line));
                let expected: BTreeSet<String> =
                    expected.lines().filter(is_current).chain(NEWER_SHARE_APIS).map(trim).collect();
                let supported = actual.lines().map(trim).filter(|line| !line.ends_with(": UNSUPPORTED"));
                supported.into_iter().all(|line| expected.contains(&line))
            }
            "kafka-configs" => {
                let names: BTreeSet<&str> =
                    static_config_names(&actual).union(&static_config_names(&expected)).copied().collect();
                without_configs(&actual, &names) == without_configs(&expected, &names)
            }
            _ => actual == expected,
        };
        if !is_equal {
            diff += &format!("--- {stream}, ours:\n{actual}--- Kafka's:\n{expected}");
        }
    }
    let exit = entry["exit"].as_i64().expect("a status");
    if i64::from(output.exit) != exit {
        diff += &format!("--- exit {}, Kafka's {exit}\n", output.exit);
    }
    (!diff.is_empty()).then_some(diff)
}

#[test]
fn tool_output_matches_the_recorded_kafka_session() {
    let session: Value = serde_json::from_str(SESSION).expect("the session");
    let mut replay = Replay::new();
    let mut mismatches = Vec::new();
    let mut used_exceptions = BTreeSet::new();
    for step in session.as_array().expect("steps") {
        if step.get("do").is_some() {
            replay.apply_step(step);
            continue;
        }
        let output = replay.replay(step);
        // This command's output isn't available, but later commands see its effects.
        if step["withheld"] == true {
            continue;
        }
        let difference = difference(step, &output);
        let exceptions = KNOWN_DIFFERENCES.iter().enumerate().filter(|(_, (_, applies))| applies(step));
        let exceptions: Vec<usize> = exceptions.map(|(index, _)| index).collect();
        match difference {
            Some(_) if !exceptions.is_empty() => used_exceptions.extend(exceptions),
            Some(difference) => {
                let args: Vec<&str> = strings(&step["args"]).collect();
                mismatches.push(format!("{}: {} {}\n{difference}", step["id"], step["tool"], args.join(" ")));
            }
            None => {}
        }
    }
    assert!(mismatches.is_empty(), "{} differ:\n{}", mismatches.len(), mismatches.join("\n"));
    for (index, (reason, _)) in KNOWN_DIFFERENCES.iter().enumerate() {
        assert!(used_exceptions.contains(&index), "this exception is no longer needed: {reason}");
    }
}

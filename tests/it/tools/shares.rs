//! Tests the share group tools. `shares.txt` is a session recorded on Kafka 4.4.0, with stack frames and the bootstrap
//! server removed. It mixes stdout and stderr. A `>` line is what applications did in between, as a script line.

use super::{Replay, SEED, recorded_form, replaced};
use kafka_terrarium::script::{Line, Statement};
use kafka_terrarium::sim::{ClusterSpec, Controllers, World};
use kafka_terrarium::tools::{Invocation, ToolOutput};

/// The commands whose output differs, and why.
const UNEQUAL: [(&str, &str); 3] = [
    ("--to-current --dry-run --export", "Kafka throws a NullPointerException for a partition without a start offset"),
    ("--describe --all", "the configs of consumer groups and Streams groups follow Kafka 4.1"),
    ("--delete-config nope", "`kafka-configs.sh` follows Kafka 4.1, which rejects a config that isn't set"),
];

/// The groups that earlier scenarios left on the recorded cluster, with their configs.
const EARLIER_GROUPS: [(&str, &str); 5] = [
    ("lock", "share.record.lock.duration.ms=10000"),
    (
        "poison",
        "share.delivery.count.limit=3,errors.deadletterqueue.topic.name=dlq.t,\
         errors.deadletterqueue.copy.record.enable=true",
    ),
    ("crash", "share.session.timeout.ms=8000"),
    ("renew", "share.record.lock.duration.ms=5000"),
    ("leader", "share.record.lock.duration.ms=30000"),
];

impl Replay {
    fn tool(&mut self, line: &str) -> ToolOutput {
        let (tool, args) = line.split_once(' ').expect("a tool and its arguments");
        self.run(Invocation::new(tool, args.split(' ')))
    }

    fn script_line(&mut self, line: &str) {
        let Statement::Change(command) = Line::parse(line).expect("a script line").kind else { panic!("{line}") };
        self.world.apply(line, &command).expect("a valid command");
        // Consecutive sends share a batch.
        self.pass(if line.starts_with("send") { 0 } else { 4_000 });
    }
}

fn recorded_cluster() -> Replay {
    let configs = [
        ("group.share.min.heartbeat.interval.ms", "1000"),
        ("group.share.min.record.lock.duration.ms", "1000"),
        ("group.share.min.session.timeout.ms", "6000"),
        ("offsets.topic.num.partitions", "1"),
        ("share.coordinator.state.topic.num.partitions", "1"),
    ];
    let mut spec = ClusterSpec { controllers: Controllers::Combined, ..ClusterSpec::new(3) };
    spec.configs.extend(configs.map(|(name, value)| (name.into(), value.into())));
    let mut replay = Replay { world: World::new(spec, SEED) };
    replay.pass(5_000);
    replay.tool("kafka-topics --create --topic __consumer_offsets --replica-assignment 2:3:1");
    replay.tool("kafka-topics --create --topic t1 --replica-assignment 1");
    for (group, configs) in EARLIER_GROUPS {
        replay.tool(&format!(
            "kafka-configs --group {group} --alter --add-config share.heartbeat.interval.ms=2000,{configs}"
        ));
        replay.tool(&format!("kafka-share-groups --reset-offsets --group {group} --topic t1 --to-earliest --execute"));
    }
    replay
}

/// Returns the lines of an output, without member IDs, client addresses, and the clients' own log lines.
fn lines(text: &str) -> Vec<String> {
    let text = replaced(text, r"(?m)^(workers +)[\w-]{22} /[\d.]+ +", "$1{member} {host} ");
    // The recording called each tool's `main` method from another program, so the JVM didn't add this prefix.
    let text = text.replace("Exception in thread \"main\" ", "");
    let is_logged = |line: &&str| line.contains("ERROR [ShareConsumer ") || line.starts_with("The consumer rebalance");
    text.lines().filter(|line| !is_logged(line)).map(str::to_owned).collect()
}

/// Returns whether `all` consists of the lines of `first` and `second`, each in their order.
fn is_interleaving(all: &[String], first: &[String], second: &[String]) -> bool {
    let Some((line, rest)) = all.split_first() else { return first.is_empty() && second.is_empty() };
    first.first() == Some(line) && is_interleaving(rest, &first[1..], second)
        || second.first() == Some(line) && is_interleaving(rest, first, &second[1..])
}

#[test]
fn share_group_tools_print_what_kafkas_do() {
    let (mut replay, mut wrong) = (recorded_cluster(), String::new());
    for entry in include_str!("shares.txt").split("$ ").skip(1) {
        let (command, rest) = entry.split_once('\n').expect("a line");
        let (between, expected): (Vec<&str>, Vec<&str>) =
            rest.split_inclusive('\n').partition(|it| it.starts_with("> "));
        let (output, expected) = (replay.tool(command), expected.concat());
        let [stdout, stderr] = [&output.stdout, &output.stderr]
            .map(|text| lines(&recorded_form(text).replace("{broker 2}", "localhost:9093")));
        let is_equal = is_interleaving(&lines(&expected), &stdout, &stderr);
        if is_equal == UNEQUAL.iter().any(|(end, _)| command.ends_with(end)) {
            wrong += &format!("$ {command}\n{expected}-- ours:\n{}\n{}\n", stdout.join("\n"), stderr.join("\n"));
        }
        if expected.contains("{usage}") || expected.contains("Executing share group command failed") {
            assert_eq!(output.exit, i32::from(expected.contains("{usage}")), "{command}");
        }
        between.iter().for_each(|line| replay.script_line(line[2..].trim_end()));
    }
    assert!(wrong.is_empty(), "\n{wrong}");
}

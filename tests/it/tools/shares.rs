//! Tests the share group tools. `shares.txt` is a session recorded on Kafka 4.4.0, with stack frames and the bootstrap
//! server removed. It mixes stdout and stderr. A `>` line is what applications did in between, as a script line.

use super::{Replay, SEED, regex_replace, to_recorded_format};
use crate::experiments::run_script;
use kafka_terrarium::script::{Line, Statement};
use kafka_terrarium::sim::{ClusterSpec, Controllers, World};
use kafka_terrarium::tools::{Invocation, ToolOutput};

/// The commands whose output differs, and why.
const KNOWN_DIFFERENCES: [(&str, &str); 3] = [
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
    fn run_tool(&mut self, line: &str) -> ToolOutput {
        let (tool, args) = line.split_once(' ').expect("a tool and its arguments");
        self.run(Invocation::new(tool, args.split(' ')))
    }

    fn apply_script_line(&mut self, line: &str) {
        let Statement::Change(command) = Line::parse(line).expect("a script line").kind else { panic!("{line}") };
        self.world.apply(line, &command).expect("a valid command");
        // Consecutive sends share a batch.
        self.advance_ms(if line.starts_with("send") { 0 } else { 4_000 });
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
    replay.advance_ms(5_000);
    replay.run_tool("kafka-topics --create --topic __consumer_offsets --replica-assignment 2:3:1");
    replay.run_tool("kafka-topics --create --topic t1 --replica-assignment 1");
    for (group, configs) in EARLIER_GROUPS {
        replay.run_tool(&format!(
            "kafka-configs --group {group} --alter --add-config share.heartbeat.interval.ms=2000,{configs}"
        ));
        replay.run_tool(&format!(
            "kafka-share-groups --reset-offsets --group {group} --topic t1 --to-earliest --execute"
        ));
    }
    replay
}

/// Returns the lines of an output, without member IDs, client addresses, and the clients' own log lines.
fn normalized_lines(text: &str) -> Vec<String> {
    let text = regex_replace(text, r"(?m)^(workers +)[\w-]{22} /[\d.]+ +", "$1{member} {host} ");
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
    let (mut replay, mut mismatches) = (recorded_cluster(), String::new());
    for entry in include_str!("shares.txt").split("$ ").skip(1) {
        let (command, rest) = entry.split_once('\n').expect("a line");
        let (between, expected): (Vec<&str>, Vec<&str>) =
            rest.split_inclusive('\n').partition(|it| it.starts_with("> "));
        let (output, expected) = (replay.run_tool(command), expected.concat());
        let [stdout, stderr] = [&output.stdout, &output.stderr]
            .map(|text| normalized_lines(&to_recorded_format(text).replace("{broker 2}", "localhost:9093")));
        let is_equal = is_interleaving(&normalized_lines(&expected), &stdout, &stderr);
        if is_equal == KNOWN_DIFFERENCES.iter().any(|(end, _)| command.ends_with(end)) {
            mismatches += &format!("$ {command}\n{expected}-- ours:\n{}\n{}\n", stdout.join("\n"), stderr.join("\n"));
        }
        if expected.contains("{usage}") || expected.contains("Executing share group command failed") {
            assert_eq!(output.exit, i32::from(expected.contains("{usage}")), "{command}");
        }
        for line in between.iter() {
            replay.apply_script_line(line[2..].trim_end());
        }
    }
    assert!(mismatches.is_empty(), "\n{mismatches}");
}

const JOBS: &str = "cluster --brokers 1 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1 \
--set share.coordinator.state.topic.num.partitions=1
kafka-topics.sh --create --topic jobs
kafka-configs.sh --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest
";

fn replay_after(script: &str) -> Replay {
    Replay { world: run_script(&format!("{JOBS}{script}")).world().clone() }
}

#[test]
fn the_tutorial_step_that_enables_share_groups_succeeds_and_never_downgrades() {
    const UPGRADE: &str = "kafka-features upgrade --feature share.version=1";
    let logged_level = |replay: &Replay| {
        let mut levels = replay.world.cluster_metadata().unwrap().features().finalized();
        levels.find(|(name, _)| *name == "share.version").map(|(_, level)| level)
    };
    let mut replay = replay_after("");
    let output = replay.run_tool(UPGRADE);
    assert_eq!(output.stdout, "Share groups are already enabled, so share.version stays at 2.\n");
    assert_eq!((output.exit, logged_level(&replay)), (0, Some(2)));
    assert_eq!(replay.run_tool(&format!("{UPGRADE} --feature group.version=9")).exit, 1);
    replay.run_tool("kafka-features disable --feature share.version");
    assert_eq!(logged_level(&replay), None);
    assert_eq!(replay.run_tool(UPGRADE).stdout, "share.version was upgraded to 1.\n");
    assert_eq!(logged_level(&replay), Some(1));
}

/// The expected text comes from Kafka 4.4.0, which prints no line breaks.
#[test]
fn the_state_formatter_prints_a_json_object_for_each_record() {
    let mut replay = replay_after(
        "consumer w --topic jobs --group workers --share
producer p --topic jobs
send p value=no-key
send p key=alice value=unknown-type
send p key=a value=too-short
run 15s
close w
run 2s
kafka-share-groups.sh --delete --group workers",
    );
    let mut read = |topic: &str| {
        replay.run_tool(&format!(
            "kafka-console-consumer --topic {topic} --from-beginning --timeout-ms 8000 \
             --formatter org.apache.kafka.tools.consumer.group.share.ShareGroupStateMessageFormatter"
        ))
    };
    let printed = read("__share_group_state").stdout;
    assert!(printed.starts_with(r#"{"key":{"type":0,"data":{"groupId":"workers","topicId":""#), "{printed}");
    for part in [
        r#""partition":0}},"value":{"version":0,"data":{"snapshotEpoch":0,"stateEpoch":"#,
        r#""startOffset":-1,"createTimestamp":"#,
        r#""stateBatches":[]}}}{"key":{"type":1,"#,
        r#""startOffset":0,"deliveryCompleteCount":3,"stateBatches":[{"firstOffset":0,"lastOffset":2,"deliveryState":2,"#,
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(printed.ends_with(r#""partition":0}},"value":null}"#), "{printed}");
    let other = read("jobs");
    assert_eq!((other.exit, other.stdout.as_str()), (1, ""));
    assert!(other.stderr.contains("RuntimeException: Could not read record at offset 2 due to"), "{}", other.stderr);
}

/// With the same records and quota, Kafka 4.4.0 delivered offsets 0 to 14 immediately, 20 to 24 after a throttled fetch,
/// and 15 to 19 when their locks expired, as second deliveries.
#[test]
fn a_throttled_share_fetch_keeps_its_records_locked() {
    let sends = format!("send p value={}\nrun 20ms\n", "x".repeat(1_000)).repeat(60);
    replay_after(&format!(
        "kafka-configs.sh --alter --entity-type clients --entity-name w --add-config consumer_byte_rate=2000
producer p --topic jobs --command-property batch.size=1200
{sends}consumer w --topic jobs --group workers --share --command-property max.poll.records=5
run until worked(w) > 0 within 20s
run 300ms
expect worked(w) = 15 and accepted(workers) = 15 and acquired(workers) = 5
run 25s
expect start-offset(workers, jobs-0) = 15 and worked(w) = 35
run 6s
expect deliveries(workers, jobs-0, 15) = 2 and duplicates(workers) = 0"
    ));
}

/// Kafka 4.4.0 stalls in the same way.
#[test]
fn joining_during_a_deletion_stalls_a_group_until_its_offsets_are_reset() {
    run_script(
        "cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=1 \
--set share.coordinator.state.topic.num.partitions=1 --set share.coordinator.state.topic.min.isr=1
kafka-topics.sh --create --topic jobs --replica-assignment 1
kafka-topics.sh --create --topic __consumer_offsets --replica-assignment 1
kafka-topics.sh --create --topic __share_group_state --replica-assignment 2
consumer a --topic jobs --group g --share
producer p --topic jobs --rate 1/s
run 15s
close a
run 2s
stop broker 2
run 10s
at 37s start broker 2
at 39s consumer b --topic jobs --group g --share
kafka-share-groups.sh --delete --group g
run 60s
expect worked(b) = 0 and members(g) = {b}
close b
run 5s
kafka-share-groups.sh --reset-offsets --group g --topic jobs --to-earliest --execute
restart consumer b
run until worked(b) > 60 within 30s",
    );
}

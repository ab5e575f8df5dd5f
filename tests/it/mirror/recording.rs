//! Runs the `mirror` scenario and compares it with its recording (`tests/recordings/mirror.txt`).

use crate::mirror::{assert_passes, tool_output};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::mirror::OffsetSyncStore;
use kafka_terrarium::script::Runner;
use kafka_terrarium::sim::{TraceKind, World};
use kafka_terrarium::wire::mirror_records::OffsetSync;
use kafka_terrarium::wire::{Message, api_name};
use std::collections::BTreeSet;

const RECORDING: &str = include_str!("../../recordings/mirror.txt");

/// Returns the lines of the recording's section whose heading starts with `heading`.
fn recorded_section(heading: &str) -> Vec<&'static str> {
    let part = RECORDING.split("\n$ ").find(|part| part.starts_with(heading)).expect(heading);
    part.lines().skip(1).collect()
}

/// Returns the text after `name` in a line, up to the next comma, brace, or tab.
fn field<'a>(line: &'a str, name: &str) -> &'a str {
    line.split_once(name).expect(name).1.split([',', '}', '\t']).next().unwrap_or_default()
}

fn number(line: &str, name: &str) -> i64 {
    field(line, name).parse().expect("a number")
}

fn partition(line: &str) -> TopicPartition {
    let (topic, index) = field(line, "topicPartition=").rsplit_once('-').expect("a partition");
    TopicPartition::new(topic.trim_start_matches("A."), index.parse().expect("an index"))
}

/// Parses a recorded record into its time and text.
fn parse_record(line: &str) -> (f64, &str) {
    let (time, text) = line.split_once(" t=").and_then(|(_, rest)| rest.split_once(' ')).expect("a record");
    (time.parse().expect("seconds"), text)
}

#[test]
fn the_recorded_syncs_translate_to_the_recorded_checkpoints() {
    let checkpoints = recorded_section("records of A.checkpoints.internal");
    assert_eq!(checkpoints.len(), 31);
    for (time, checkpoint) in checkpoints.into_iter().map(parse_record) {
        let mut store = OffsetSyncStore::default();
        for (_, sync) in
            recorded_section("records of mm2-offset-syncs").into_iter().map(parse_record).filter(|(at, _)| *at <= time)
        {
            let (upstream, downstream) = (number(sync, "upstreamOffset="), number(sync, "downstreamOffset="));
            store.add(OffsetSync { partition: partition(sync), upstream, downstream });
        }
        let translated = store.translate(&partition(checkpoint), number(checkpoint, "upstreamOffset="));
        assert_eq!(translated, Some(number(checkpoint, "downstreamOffset=")), "{checkpoint}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_simulation_matches_the_recording() {
    let read = |cluster: &str, topic: &str, flags: &str| {
        format!(
            "kafka-console-consumer.sh --bootstrap-server {cluster}:9092 --topic {topic} --from-beginning --timeout-ms 6000 {flags}\n"
        )
    };
    let formatter = |name: &str, count: u32| {
        format!("--max-messages {count} --formatter org.apache.kafka.connect.mirror.formatters.{name}Formatter")
    };
    let runner = assert_passes(&[
        include_str!("story.terra"),
        "kafka-topics.sh --bootstrap-server A:9092 --describe\nkafka-topics.sh --bootstrap-server B:9092 --describe\n",
        "crash cluster A\nrun 1s\ncrash consumer live\ncrash producer prod\nrun 7s\ncrash mirror mm2\n",
        "consumer idle-b --cluster B --topic A.orders --group idle\nconsumer live-b --cluster B --topic A.orders --group live\n",
        "run 10s\nstart cluster A\nrun 15s\n",
        &read("A", "mm2-offset-syncs.B.internal", &formatter("OffsetSync", 20)),
        &read("B", "A.checkpoints.internal", &formatter("Checkpoint", 6)),
        &read("B", "heartbeats", &formatter("Heartbeat", 3)),
        &read("B", "A.heartbeats", &formatter("Heartbeat", 3)),
        &read("B", "mm2-offsets.A.internal", "--property print.partition=true --property print.key=true"),
    ]
    .concat());
    assert_topics_match(&runner);
    assert_records_match(&runner);
    assert_requests_match(runner.world());
    for group in ["idle", "live"] {
        assert!(recorded_section(&format!("group {group}: failover"))[0].ends_with("never read although it is on B 0"));
        // The recording has 139 and 248. The limit is 101 per partition, plus what arrives between two checkpoints at
        // 30 records per second.
        let failover = runner.world().failover(group);
        assert!(
            failover.skipped == 0 && (1..=3 * 101 + 6 * 30).contains(&failover.duplicates),
            "{group}: {failover:?}"
        );
    }
}

fn assert_topics_match(runner: &Runner) {
    let topic = |line: &str| {
        let configs: BTreeSet<&str> = line.split_once("Configs: ").expect("configs").1.split(',').collect();
        format!(
            "{} {} {} {configs:?}",
            field(line, "Topic: "),
            field(line, "PartitionCount: "),
            field(line, "ReplicationFactor: ")
        )
    };
    for cluster in ["A", "B"] {
        // The simulation has no Connect worker group, and the heartbeat connector stores no offsets.
        let is_simulated =
            |line: &&str| !["mm2-configs", "mm2-status", "mm2-offsets.B"].iter().any(|name| line.contains(name));
        let real: BTreeSet<String> = recorded_section(&format!("kafka-topics --describe, cluster {cluster}"))
            .into_iter()
            .filter(is_simulated)
            .map(topic)
            .collect();
        let simulated = tool_output(runner, &format!("{cluster}:9092 --describe"));
        assert_eq!(
            simulated.lines().filter(|line| line.contains("PartitionCount")).map(topic).collect::<BTreeSet<_>>(),
            real
        );
    }
}

fn assert_records_match(runner: &Runner) {
    let real =
        |topic: &str| recorded_section(&format!("records of {topic},")).into_iter().map(|line| parse_record(line).1);
    let simulated = |topic: &str| tool_output(runner, &format!("--topic {topic} --from"));
    // Offsets and times vary from run to run, so compare everything except digits.
    let without_digits = |lines: &mut dyn Iterator<Item = &str>| -> BTreeSet<String> {
        lines.map(|line| line.chars().filter(|c| !c.is_ascii_digit()).collect()).collect()
    };
    for topic in ["mm2-offset-syncs.B.internal", "A.checkpoints.internal", "heartbeats", "A.heartbeats"] {
        assert_eq!(without_digits(&mut simulated(topic).lines()), without_digits(&mut real(topic)), "{topic}");
    }
    let syncs = simulated("mm2-offset-syncs.B.internal");
    let first = |lines: &mut dyn Iterator<Item = &str>| -> Vec<String> {
        lines.filter(|line| line.contains("orders-1,")).take(3).map(str::to_owned).collect()
    };
    assert_eq!(first(&mut syncs.lines()), first(&mut real("mm2-offset-syncs.B.internal")), "a pair every 101 records");
    // If a key differed by even one byte, it would hash to another partition.
    let partition_and_key = |line: &str| {
        format!(
            "Partition:{}\t{}",
            &line[1..line.find('@').expect("@")],
            parse_record(line).1.split(" = ").next().unwrap_or_default()
        )
    };
    let recorded_offsets = recorded_section("records of mm2-offsets.A.internal")
        .into_iter()
        .filter(|line| line.contains("MirrorSourceConnector"));
    let positions = simulated("mm2-offsets.A.internal");
    let found = positions.lines().map(|line| line.rsplit_once("\t{\"offset\":").expect("an offset").0.to_owned());
    assert_eq!(found.collect::<BTreeSet<_>>(), recorded_offsets.map(partition_and_key).collect());
}

/// Checks that each connector sends the recorded request types and versions to the same cluster.
fn assert_requests_match(world: &World) {
    let request = |cluster: &str, api: &str, client: &str| {
        let connector =
            ["MirrorSource", "MirrorCheckpoint", "MirrorHeartbeat"].into_iter().find(|it| client.contains(it))?;
        Some(format!("{connector} to {cluster}: {api}"))
    };
    let real = recorded_section("the first request").into_iter().filter_map(|line| {
        let ((cluster, rest), client) = (line.split_once(' ')?, line.rsplit(' ').next()?);
        request(cluster, rest.rsplit_once(' ')?.0, client)
    });
    let simulated = world.untaken_trace().iter().filter_map(|event| {
        let TraceKind::Sent { packet, message: Message::Request(sent) } = &event.kind else { return None };
        let cluster = &world.spec_of(world.cluster_of(packet.to)).name;
        request(cluster, &format!("{} v{}", api_name(sent.api), sent.version), &sent.client_id)
    });
    // APIs that the recording omits.
    let unrecorded = [
        "ApiVersions",
        "Metadata",
        "Fetch",
        "ListOffsets",
        "FindCoordinator",
        "InitProducerId",
        "DescribeCluster",
        "DescribeTopicPartitions",
        "DescribeConfigs",
        "OffsetForLeaderEpoch",
    ];
    let simulated = simulated.filter(|request| !unrecorded.iter().any(|api| request.contains(&format!(": {api} "))));
    assert_eq!(simulated.collect::<BTreeSet<_>>(), real.collect());
}

//! Generates a random cluster, with topics and clients, from a seed.

use super::{chance, pick_random};
use crate::base::Rng;
use std::fmt::Write as _;

/// Settings that get logs compacted within seconds.
const FAST_COMPACTION_CONFIGS: &str = "log.roll.ms=3000 --set log.cleaner.backoff.ms=1000 --set log.cleaner.min.cleanable.ratio=0.1 \
                             --set log.cleaner.delete.retention.ms=1000";

/// Returns the setup script.
pub(super) fn random_setup(rng: &mut Rng, on_zookeeper: bool) -> String {
    let mut text = String::new();
    let brokers = 1 + rng.below(5);
    text += &cluster(rng, brokers, on_zookeeper);
    let topics = 1 + rng.below(3);
    for n in 0..topics {
        text += &topic(rng, n, brokers);
    }
    for n in 0..1 + rng.below(3) {
        text += &producer(rng, n, topics);
    }
    for n in 0..rng.below(3) {
        let topic = rng.below(topics);
        let (reset, fetch_flags) = (pick_random(rng, &["earliest", "latest"]), random_fetch_flags(rng));
        let line =
            format_args!("consumer c{n} --topic t{topic} --consumer-property auto.offset.reset={reset}{fetch_flags}");
        push_line(&mut text, line);
    }
    for n in 0..rng.below(3) {
        text += &group(rng, n, topics, !on_zookeeper);
    }
    if chance(rng, 40) {
        text += &copiers(rng, topics, brokers);
    }
    text
}

/// Returns the lines for copiers that share a topic, and for a consumer that reads their committed output.
fn copiers(rng: &mut Rng, topics: u64, brokers: u64) -> String {
    let (from, partitions, replicas) = (rng.below(topics), 1 + rng.below(2), 1 + rng.below(brokers));
    let work = pick_random(rng, &["", "", " --work 2ms", " --work 20ms"]);
    let records = pick_random(rng, &["", " --consumer-property max.poll.records=3"]);
    let timeout = pick_random(rng, &["5000", "60000"]);
    // A full poll of 500 records would exceed the transaction timeout on every retry.
    let timeout = if work.ends_with("20ms") && records.is_empty() { "60000" } else { timeout };
    let mut text = format!(
        "kafka-topics.sh --create --topic copies --partitions {partitions} --replication-factor {replicas}\n\
         consumer readers --topic copies --consumer-property isolation.level=read_committed \
         --consumer-property auto.offset.reset=earliest\n"
    );
    for n in 0..1 + rng.below(2) {
        push_line(
            &mut text,
            format_args!(
                "copier k{n} --from t{from} --to copies --group copiers --transactional-id k{n}{work}{records} \
                 --consumer-property session.timeout.ms=6000 --producer-property transaction.timeout.ms={timeout}"
            ),
        );
    }
    text
}

fn random_fetch_flags(rng: &mut Rng) -> String {
    let mut text = String::new();
    for property in [
        "max.poll.records=3",
        "fetch.min.bytes=1000",
        "max.partition.fetch.bytes=300",
        "metadata.max.age.ms=3000",
        "isolation.level=read_committed",
        "client.rack=a",
    ] {
        if chance(rng, 15) {
            text += &format!(" --consumer-property {property}");
        }
    }
    text
}

/// Returns the lines for a consumer group. Members differ only in their protocol, because a group may be mid-migration.
fn group(rng: &mut Rng, n: u64, topics: u64, has_consumer_protocol: bool) -> String {
    let topic = rng.below(topics);
    let session = pick_random(rng, &["6000", "10000", "45000"]);
    let assignor = pick_random(rng, &["Range", "RoundRobin", "Sticky", "CooperativeSticky", "CooperativeSticky"]);
    let commit = pick_random(rng, &["", "", " --commit sync", " --commit async", " --commit first"]);
    let work = pick_random(rng, &["", "", " --work 2ms", " --work 10ms"]);
    let poll = pick_random(rng, &["", "", " --consumer-property max.poll.interval.ms=8000"]);
    let is_static = chance(rng, 30);
    let fetch_flags = random_fetch_flags(rng);
    let consumer_protocol_percent = pick_random(rng, &[&0, &0, &50, &100]);
    let mut text = String::new();
    for member in 0..1 + rng.below(3) {
        let instance =
            if is_static { format!(" --consumer-property group.instance.id=i{member}") } else { String::new() };
        let protocol = match chance(rng, *consumer_protocol_percent) && has_consumer_protocol {
            true => "group.protocol=consumer".into(),
            false => format!(
                "session.timeout.ms={session} --consumer-property \
                 partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor}Assignor"
            ),
        };
        push_line(
            &mut text,
            format_args!(
                "consumer g{n}m{member} --topic t{topic} --group g{n}{commit}{work}{poll}{instance}{fetch_flags} \
                 --consumer-property auto.offset.reset=earliest --consumer-property {protocol}"
            ),
        );
    }
    text
}

fn push_line(text: &mut String, line: std::fmt::Arguments<'_>) {
    writeln!(text, "{line}").expect("writing to a String cannot fail");
}

fn cluster(rng: &mut Rng, brokers: u64, on_zookeeper: bool) -> String {
    let controllers = pick_random(rng, &["1", "3", "3", "3", "5", "combined", "combined"]);
    let network = pick_random(rng, &["datacenter", "datacenter", "teaching", "wan", "latency=2ms,jitter=8ms"]);
    let (control_plane, short_session) = match on_zookeeper {
        true => (format!("--zookeeper {}", controllers.replace("combined", "1")), "zookeeper.session.timeout.ms=4000"),
        false => (
            format!("--controllers {controllers}"),
            "broker.session.timeout.ms=3000 --set broker.heartbeat.interval.ms=500",
        ),
    };
    let mut line = format!("cluster --brokers {brokers} {control_plane} --network {network}");
    if brokers > 1 && chance(rng, 30) {
        line += pick_random(rng, &[" --racks a,b", " --racks a"]);
    }
    let mut set = |line: &mut String, percent: u64, pairs: &[&str]| {
        if chance(rng, percent) {
            *line += &format!(" --set {}", pick_random(rng, pairs));
        }
    };
    set(&mut line, 60, &["replica.lag.time.max.ms=2000", "replica.lag.time.max.ms=5000"]);
    set(&mut line, 50, &[short_session]);
    set(&mut line, 60, &["min.insync.replicas=2", "min.insync.replicas=1", "min.insync.replicas=3"]);
    set(&mut line, 30, &["unclean.leader.election.enable=true"]);
    set(&mut line, 40, &["leader.imbalance.check.interval.seconds=5"]);
    set(&mut line, 30, &["metadata.log.max.record.bytes.between.snapshots=3000"]);
    set(&mut line, 20, &["replica.high.watermark.checkpoint.interval.ms=200"]);
    set(&mut line, 100, &["offsets.topic.num.partitions=1", "offsets.topic.num.partitions=3"]);
    set(&mut line, 100, &["transaction.state.log.num.partitions=1", "transaction.state.log.num.partitions=3"]);
    set(&mut line, 30, &["log.dirs=/a,/b,/c", "log.dirs=/a,/b --set metadata.log.dir=/metadata"]);
    // Roll segments quickly, so that the coordinators' logs get compacted too.
    set(&mut line, 30, &[FAST_COMPACTION_CONFIGS]);
    // Use small fetches, but not so small that followers can never catch up on a slow network.
    match network {
        "wan" | "teaching" => {
            set(&mut line, 20, &["replica.fetch.max.bytes=3000", "replica.fetch.response.max.bytes=5000"])
        }
        _ => set(&mut line, 20, &["replica.fetch.max.bytes=300", "replica.fetch.response.max.bytes=500"]),
    }
    if !on_zookeeper && matches!(controllers, "3" | "5") && chance(rng, 30) {
        line += " --quorum dynamic";
    }
    line + "\n"
}

fn topic(rng: &mut Rng, n: u64, brokers: u64) -> String {
    let (partitions, replicas) = (1 + rng.below(3), 1 + rng.below(brokers));
    let mut line =
        format!("kafka-topics.sh --create --topic t{n} --partitions {partitions} --replication-factor {replicas}");
    if chance(rng, 40) {
        line += &format!(" --config min.insync.replicas={}", 1 + rng.below(replicas));
    }
    for (percent, config) in [
        (20, "unclean.leader.election.enable=true"),
        (15, "unclean.leader.election.enable=false"),
        (15, "flush.messages=1"),
        (15, "segment.bytes=1048576"),
        (15, "cleanup.policy=compact"),
    ] {
        if chance(rng, percent) {
            line += &format!(" --config {config}");
        }
    }
    line + "\n"
}

fn producer(rng: &mut Rng, n: u64, topics: u64) -> String {
    let topic = rng.below(topics);
    let workload = pick_random(rng, &["--rate 2/s", "--rate 5/s", "--rate 20/s", "--rate 50/s", "--burst 30/9s"]);
    let is_transactional = chance(rng, 25);
    let acks = if is_transactional { "all" } else { pick_random(rng, &["0", "1", "all", "all", "all"]) };
    let mut line = format!("producer p{n} --topic t{topic} {workload}");
    for property in [
        format!("acks={acks}"),
        "delivery.timeout.ms=20000".into(),
        "request.timeout.ms=4000".into(),
        format!("linger.ms={}", pick_random(rng, &["0", "5", "100"])),
        format!("max.in.flight.requests.per.connection={}", pick_random(rng, &["1", "5"])),
    ] {
        line += &format!(" --producer-property {property}");
    }
    for (percent, property) in [
        (if is_transactional { 0 } else { 30 }, "enable.idempotence=false"),
        (20, "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner"),
        (20, "partitioner.ignore.keys=true"),
        (30, "metadata.max.idle.ms=5000"),
        (30, "metadata.max.age.ms=3000"),
        (20, "batch.size=200"),
        (20, "retry.backoff.ms=1000"),
    ] {
        if chance(rng, percent) {
            line += &format!(" --producer-property {property}");
        }
    }
    if is_transactional {
        // Two producers sometimes share an ID, so the second fences the first.
        let (id, timeout) = (rng.below(3), pick_random(rng, &["3000", "8000", "60000"]));
        line += &format!(" --producer-property transactional.id=x{id}");
        line += &format!(" --producer-property transaction.timeout.ms={timeout}");
    }
    if chance(rng, 50) {
        line += " --keys uniform:20";
    }
    line + "\n"
}

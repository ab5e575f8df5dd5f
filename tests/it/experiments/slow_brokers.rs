//! Slow disks, shared bandwidth, and the metrics that show them. The ranges are around Kafka 4.1.1's figures, which
//! `docs/internals/experiments.md` lists.

use crate::cli::terrarium;
use kafka_terrarium::session::Session;
use terrarium_base::reports::Blocker;
use terrarium_sim::explore::experiment::run;
use terrarium_sim::sim::operator_metrics;

const CLUSTER: &str = "\
cluster --brokers 3 --controllers 1 --network datacenter --set replica.lag.time.max.ms=10000 --set min.insync.replicas=2
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3,2:3:1,3:1:2,1:3:2,2:1:3,3:2:1
producer p --topic orders --rate 20/s --keys uniform:1000 --value-size 1000
run 10s
reset metrics
";

fn assert_passes(lines: &str) -> String {
    let result = terrarium(&["run", "-"], &format!("{CLUSTER}{lines}\n"));
    assert_eq!(result.status, 0, "{}{}", result.out, result.err);
    result.out
}

#[test]
fn a_slow_disk_delays_writes_long_before_the_isr_changes() {
    assert_passes("slow disk broker 3 x200\nrun 30s\nexpect metric(produce-p50) > 25ms and metric(produce-p50) < 60ms");
    assert_passes(
        "slow disk broker 3 x5000\nrun 50s
expect metric(produce-p99) > 25s and metric(produce-p99) < 45s and isr-shrinks() = 0 and follower-lag() = 0",
    );
    let (_, diagnosis) = run(&format!("{CLUSTER}slow disk broker 3 x5000\nrun 30s"), 1).unwrap();
    assert_eq!(diagnosis.writes.unwrap().0, Blocker::SlowDisk);
}

#[test]
fn a_very_slow_broker_keeps_leading_while_its_isrs_flap() {
    assert_passes(
        "slow disk broker 3 x30000\nrun until under-min-isr() > 0 within 100s\nrun until time() > 111s within 100s
expect leader(orders-2) = 3 and epoch(orders-2) = 0 and isr-shrinks() > 6 and isr-expansions() > 2
slow disk broker 3 x1\nrun 3s\nexpect under-replicated() = 0",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_throttle_protects_producers_except_during_its_bursts() {
    let plan = [0, 1, 2, 3].map(|n| format!(r#"{{"topic":"bulk","partition":{n},"replicas":[1,2]}}"#)).join(",");
    for (flag, expected) in [
        ("", "metric(produce-p99) > 14s and time() < 35s"),
        (
            "--throttle 400000",
            "metric(produce-p50) < 20ms and metric(produce-max) > 2500ms and metric(produce-max) < 4500ms and time() > 60s",
        ),
    ] {
        assert_passes(&format!(
            r#"kafka-topics.sh --create --topic bulk --replica-assignment 1,1,1,1 --config min.insync.replicas=1
backlog bulk 200000
limit bandwidth brokers 10Mbit
reset metrics
echo '{{"version":1,"partitions":[{plan}]}}' > plan.json
kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json {flag}
run until follower-lag() > 35000 within 20s
run until isr(bulk-0) = {{1,2}} and isr(bulk-3) = {{1,2}} within 2m
expect {expected}"#
        ));
    }
}

#[test]
fn metrics_belong_to_the_right_broker_and_group() {
    let script = "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2:3 --config min.insync.replicas=3
consumer a --topic t --group fast --commit sync
consumer b --topic t --group stopped --commit sync
producer p --topic t --rate 10/s --value-size 1000
run 10s\nclose b\nrun 10s\nstop broker 3\nrun 5s";
    let mut session = Session::start(script, 1).unwrap();
    while !session.run_lines(1_000) {}
    assert_eq!(session.stopped(), None);
    let metrics = operator_metrics(session.world()).metrics;
    let value_at = |second: usize, name: &str, source: &str| {
        let metric = metrics.iter().find(|it| it.name == name).unwrap();
        metric.sources.iter().find(|it| it.0 == source).unwrap().1[second]
    };
    let bytes = value_at(17, "bytes-in", "broker 1").unwrap();
    assert!((10_000..11_500).contains(&bytes), "{bytes}");
    assert_eq!(value_at(17, "bytes-out", "broker 1"), Some(bytes));
    assert_eq!(
        ["broker 1", "broker 2", "broker 3"].map(|it| value_at(24, "under-min-isr", it)),
        [Some(1), Some(0), None]
    );
    assert_eq!(value_at(24, "group-lag", "group fast"), Some(0));
    assert!((95..105).contains(&value_at(24, "group-lag", "group stopped").unwrap()));
    assert!(assert_passes("metrics").contains("name=UnderMinIsrPartitionCount"));
}

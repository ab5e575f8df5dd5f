//! Tests at-least-once delivery while workers and brokers fail.

use crate::connect::{ONE_BROKER, STRING_CONVERTER, assert_passes, connector, run_with_mutant};
use kafka_terrarium::base::Rng;
use kafka_terrarium::machine::Mutant;

const FAST_SETTINGS: &str = "--set offset.flush.interval.ms=2000 --set offset.storage.partitions=2 --set status.storage.partitions=1 \
                     --set consumer.session.timeout.ms=6000";

/// Returns a pipeline that copies a file to a topic, and the topic to another file.
fn pipeline() -> String {
    let source = connector("src", "FileStreamSource", &format!(r#""file":"in","topic":"t",{STRING_CONVERTER}"#));
    let sink =
        connector("snk", "FileStreamSink", &format!(r#""file":"out","topics":"t","tasks.max":2,{STRING_CONVERTER}"#));
    format!(
        "kafka-topics.sh --create --topic t --partitions 2\nfeed file in --rate 5/s --line '{{n}}'\n{source}{sink}run 15s\n"
    )
}

fn first_violation(script: &str, mutant: Option<Mutant>) -> Option<String> {
    let runner = run_with_mutant(script, 1, mutant);
    assert_eq!(runner.stopped(), None);
    runner
        .world()
        .guarantees()
        .into_iter()
        .find_map(|guarantee| Some(format!("{}: {}", guarantee.name, guarantee.breach?.what)))
}

#[test]
#[ignore = "CI tier"]
fn every_line_arrives_whatever_fails() {
    for seed in 1..=4 {
        let mut rng = Rng::stream(seed, "faults");
        let mut script = "cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=2 \
                          --set default.replication.factor=3 --set min.insync.replicas=2\n"
            .to_owned();
        script.extend(
            (1..=3).map(|n| format!("worker w{n} {FAST_SETTINGS} --set scheduled.rebalance.max.delay.ms=5000\n")),
        );
        script += &pipeline();
        for _ in 0..4 {
            let (worker, broker) = (format!("worker w{}", 1 + rng.below(3)), format!("broker {}", 1 + rng.below(3)));
            let (fault, repair) = match rng.below(5) {
                0 => (format!("crash {worker}"), format!("start {worker}")),
                1 => (format!("pause {worker}"), format!("resume {worker}")),
                2 => (format!("cut {worker} {broker}"), "heal".to_owned()),
                3 => (format!("crash {broker}"), format!("start {broker}")),
                _ => (format!("stop {worker}"), format!("run until state({worker}) = closed\nstart {worker}")),
            };
            script += &format!("{fault}\nrun {}s\n{repair}\nrun {}s\n", 1 + rng.below(20), 1 + rng.below(8));
        }
        script += "feed file in --stop\nrun 60s\nexpect running-tasks(src) = 1 and running-tasks(snk) = 2\ncat in\nsort -n -u out";
        let (_, outputs) = assert_passes(&script, seed);
        let [.., written, copied] = &outputs[..] else { panic!("{outputs:?}") };
        assert!(written.lines().count() > 300 && written == copied, "seed {seed}:\n{script}");
    }
}

#[test]
fn a_returning_worker_gets_its_tasks_only_after_the_rebalance_delay() {
    let worker = |name| format!("worker {name} {FAST_SETTINGS} --set scheduled.rebalance.max.delay.ms=30000\nrun 5s\n");
    let script = format!(
        "{ONE_BROKER}{}{}{}stop worker w2\nrun 10s\nstart worker w2\nrun 15s\nexpect running-tasks(src) + running-tasks(snk) < 3
         run 12s\nexpect running-tasks(src) + running-tasks(snk) = 3 and copied-again(src) + copied-again(snk) = 0",
        worker("w1"),
        worker("w2"),
        pipeline()
    );
    assert_passes(&script, 1);
}

#[test]
fn the_guarantee_catches_a_source_that_stores_offsets_too_early() {
    let script =
        format!("{ONE_BROKER}worker w1 {FAST_SETTINGS}\n{}pause broker 1\nrun 4s\nresume broker 1\nrun 2s", pipeline());
    assert_eq!(first_violation(&script, None), None);
    let violation = first_violation(&script, Some(Mutant::SourceFlushesBeforeAck)).unwrap();
    assert!(violation.starts_with("connect-at-least-once: src stored offset"), "{violation}");
}

#[test]
fn the_guarantee_catches_a_sink_that_commits_failed_records() {
    let sink = connector("snk", "FileStreamSink", r#""file":"out","topics":"t""#);
    let script =
        format!("{ONE_BROKER}worker w1 {FAST_SETTINGS}\necho bad | kafka-console-producer.sh --topic t\n{sink}run 10s");
    assert_eq!(first_violation(&script, None), None);
    let violation = first_violation(&script, Some(Mutant::SinkCommitsWhatFailed)).unwrap();
    assert_eq!(
        violation,
        "connect-at-least-once: snk committed offset 1 for t-0 but never delivered offset 0 to the sink"
    );
}

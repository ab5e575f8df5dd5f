//! Tests that an input that is too large ends with an error. Most tests lower the memory limit, to stay small.

use crate::cli::terrarium;
use kafka_terrarium::base::SimTime;
use kafka_terrarium::explore::experiment::{measure, plan};
use kafka_terrarium::script::{Reply, Script};
use kafka_terrarium::session::{Session, SnapshotLadder};
use terrarium_sim::session::limits;
use terrarium_teach::lesson::Lesson;
use terrarium_watch::history::watch_within;

const TOPIC: &str =
    "cluster --brokers 1 --controllers combined --network datacenter\nkafka-topics.sh --create --topic t\n";

/// Writes 10 MB per second.
const PRODUCER: &str = "producer p --topic t --rate 100/s --value-size 100000";

const PERF_TEST: &str = "kafka-producer-perf-test.sh --topic t --num-records 1000000000000";

const MEMORY_ERROR: &str = "the run needs more than 20 MB of memory, mostly for ";

fn with_memory_limit(lines: &str) -> String {
    format!("{TOPIC}limit memory 20MB\n{lines}\n")
}

fn run_to_end(script: &str) -> Session {
    let mut session = Session::start(script, 1).unwrap();
    while !limits::run_some_lines(&mut session) {
        session.take_trace();
    }
    session
}

#[test]
#[ignore = "CI tier"]
fn a_run_stops_at_the_memory_limit_and_names_the_cause() {
    let huge_buffer = "--command-property buffer.memory=1000000000000";
    for (lines, cause) in [
        (format!("{PRODUCER}\nrun until time() > 1h within 2h"), "the brokers' logs"),
        (format!("at 9s {PRODUCER}\nrun 1h"), "the brokers' logs"),
        (format!("{PERF_TEST} --throughput 100 --record-size 100000"), "the brokers' logs"),
        (
            format!("producer p --topic t --burst 1000/1s --value-size 1000000 {huge_buffer}\nrun 1h"),
            "the clients' buffers",
        ),
        // Every record is rejected immediately, so the tool never blocks.
        (
            format!("{PERF_TEST} --throughput -1 --record-size 9 --command-property max.request.size=1"),
            "the commands' output",
        ),
        (format!("seq 100000 > f\n{}", "cat f\n".repeat(100)), "the commands' output"),
        (["a", "b", "c"].map(|name| format!("consumer {name} --topic t --count 1000\n")).concat(), "hosts"),
    ] {
        let session = run_to_end(&with_memory_limit(&lines));
        let error = session.stopped().expect(&lines);
        assert!(session.world().producers().all(|(_, producer)| producer.pending() < 200), "{lines}");
        assert!(error.message.contains(&format!("{MEMORY_ERROR}{cause}")), "{lines}: {error}");
    }
}

#[test]
fn the_metadata_of_empty_partitions_counts() {
    let topics: String = (0..10)
        .map(|n| format!("kafka-topics.sh --create --topic many{n} --partitions 1000 --replication-factor 1\n"))
        .collect();
    let session = run_to_end(&with_memory_limit(&topics));
    let reason = format!("{:?}", session.stopped());
    assert!(reason.contains(&format!("{MEMORY_ERROR}hosts, their connections, and their metadata")), "{reason}");
}

#[test]
fn the_limit_is_reached_at_the_same_step_however_a_run_is_driven() {
    let script = with_memory_limit(&format!("{PRODUCER}\nrun 1h"));
    let end_state =
        |session: &Session| (session.stopped().cloned(), session.world().steps(), session.world().trace_hash());
    let mut session = run_to_end(&script);
    let expected = end_state(&session);
    assert_eq!(session.stopped().map(|error| error.line), Some(5));
    let written = session.world().producers().map(|(_, producer)| producer.acked()).sum::<u64>();
    assert!((190..=210).contains(&written), "{written} records of 100 kB");

    let mut sliced = Session::start(&script, 1).unwrap();
    for ms in 0..20_000 {
        sliced.advance_to(SimTime(ms * 1_000));
    }
    assert_eq!(end_state(&sliced), expected);
    let (watch, _) = watch_within(Session::start(&script, 1).unwrap(), limits::MAX_OPENING_EVENTS).unwrap();
    assert_eq!(end_state(watch.session()), expected);

    for line in ["run 1s", "show lost()", "limit memory 1GB"] {
        assert!(session.command(line).unwrap_err().message.contains(MEMORY_ERROR), "{line}");
    }
    let loaded = limits::load(&session.to_save()).unwrap();
    assert_eq!((end_state(&loaded), loaded.difference()), (expected, None));
}

#[test]
fn deleted_segments_and_shared_batches_are_not_counted() {
    let script = format!(
        "cluster --brokers 3 --network datacenter --set log.retention.check.interval.ms=500 --set log.initial.task.delay.ms=0
         kafka-topics.sh --create --topic t --replication-factor 3 --config segment.bytes=1048576 \
           --config retention.bytes=8000000 --config file.delete.delay.ms=0
         limit memory 20MB
         run 30s
         {}
         run 60s
         expect acked(p) > 590",
        PRODUCER.replace("100/s", "10/s")
    );
    let session = run_to_end(&script);
    assert_eq!((session.stopped(), session.summary().met), (None, 1));
}

#[test]
#[ignore = "CI tier"]
fn the_state_of_streams_and_connect_counts() {
    // Each store keeps its own copy of the keys, which take little room in the compressed logs.
    let streams = format!(
        "streams s --from t --group-by value --count --property compression.type=lz4
         {PRODUCER} --keys uniform:9 --command-property compression.type=lz4
         run 20s"
    );
    let connect = format!(
        "worker w --set config.storage.replication.factor=1 --set offset.storage.replication.factor=1 \
           --set status.storage.replication.factor=1
         run 10s
         curl -X PUT -H 'Content-Type: application/json' localhost:8083/connectors/c/config \
           -d '{{\"connector.class\":\"FileStreamSink\",\"topics\":\"t\",\"file\":\"f\",\"tasks.max\":\"20\"{}}}'
         run 20s",
        (0..15_000).map(|n| format!(",\"k{n}\":\"\"")).collect::<Vec<_>>().concat()
    );
    for lines in [streams, connect] {
        let session = run_to_end(&with_memory_limit(&lines));
        let error = session.stopped().unwrap_or_else(|| panic!("{lines:.100}"));
        assert!(
            error.message.contains(&format!("{MEMORY_ERROR}the state of Streams and Connect")),
            "{lines:.100}: {error}"
        );
    }
}

#[test]
fn snapshots_are_thinned_only_when_they_could_exceed_the_limit() {
    let kept = |limit: &str| {
        let session = run_to_end(&format!("{TOPIC}limit memory {limit}\nconsumer c --topic t\n{PRODUCER}\nrun 1500ms"));
        let mut ladder = SnapshotLadder::new(1, 16);
        for step in 0..16 {
            ladder.note(step, || step);
        }
        limits::trim_snapshots(&mut ladder, session.world());
        (0..16).filter(|step| ladder.last(|kept| kept == step).is_some()).collect::<Vec<_>>()
    };
    // The world holds about 15 MB, and has moved three times that.
    assert_eq!(kept("100MB").len(), 16);
    assert_eq!(kept("35MB"), [0, 8]);
    assert_eq!(kept("20MB"), [0]);
}

#[test]
#[cfg(target_os = "linux")]
#[expect(clippy::disallowed_types, reason = "only a shell can set `ulimit`")]
#[ignore = "CI tier"]
fn the_default_limit_follows_the_host() {
    let run = |setup: &str| {
        let line = format!("{setup}; echo '{TOPIC}{PRODUCER}\nrun 80s' | \"$0\" run -");
        let output =
            std::process::Command::new("sh").args(["-c", &line, env!("CARGO_BIN_EXE_terrarium")]).output().unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    assert_eq!(run("ulimit -v 3000000"), (Some(0), String::new()));
    for (setup, message) in [
        ("ulimit -v 500000", "needs more than 128 MB of memory"),
        ("export TERRARIUM_MEMORY_MB=20", MEMORY_ERROR),
        ("export TERRARIUM_MEMORY_MB=20", "or give the process more memory"),
        ("export TERRARIUM_MEMORY_MB=2GB", "invalid TERRARIUM_MEMORY_MB `2GB`"),
    ] {
        let (status, error) = run(setup);
        assert!(status == Some(2) && error.contains(message), "{setup}: {error}");
    }
}

#[test]
#[ignore = "CI tier"]
fn every_command_reports_the_limit() {
    let script = with_memory_limit(&format!("{PRODUCER}\nrun 1h"));
    for arguments in
        [&["run", "-"][..], &["check", "-"], &["experiment", "-"], &["explore", "--never", "lost() > 0", "-"]]
    {
        let output = terrarium(arguments, &script);
        assert!(output.status == 2 && output.err.contains(MEMORY_ERROR), "{arguments:?}: {}", output.err);
    }
    let input = format!("limit memory 20MB\n{PERF_TEST} --throughput 100 --record-size 100000\nrun 1h\n");
    assert_eq!(terrarium(&["sh"], &input).err.matches(MEMORY_ERROR).count(), 2);
    let setup = format!("limit memory 20MB\n{PRODUCER}\nrun 1h\n");
    let lesson = include_str!("../../www/lessons/1.1.lesson").replacen("run 2s\n", &setup, 1);
    assert!(Lesson::parse(&lesson).unwrap().resolve(1).unwrap_err().message.contains(MEMORY_ERROR));
}

#[test]
fn the_page_gives_up_on_a_script_or_command_that_takes_too_long() {
    let endless = Session::start(&format!("{TOPIC}run 1000000h"), 1).unwrap();
    let error = watch_within(endless, 5_000).map(drop).unwrap_err();
    assert!(error.line == 3 && error.message.contains("after 5,000 events"), "{error}");

    let mut session = run_to_end(TOPIC);
    let error = limits::command_within(
        &mut session,
        &terrarium_sim::script::TypedLine::parse("run until lost() > 0 within 1000000h").unwrap(),
        5_000,
    )
    .unwrap_err();
    assert!(error.message.starts_with("cannot simulate more than 5,000 events"), "{error}");
    assert_eq!(session.command("run 1s"), Ok(Reply::Done));
}

#[test]
fn a_long_typed_run_hands_over_every_event_in_pieces() {
    let mut session = run_to_end(&format!("{TOPIC}{PRODUCER}"));
    session.take_trace();
    let (before, mut pieces) = (session.world().event_count(), Vec::new());
    let end = session.world().now() + "5s".parse().unwrap();
    while limits::skip_bounded(&mut session, end, None, u64::MAX).is_none() {
        pieces.push(session.take_trace().len() as u64);
    }
    pieces.push(session.take_trace().len() as u64);
    assert!(pieces.len() > 3, "{pieces:?}");
    assert_eq!(pieces.iter().sum::<u64>(), session.world().event_count() - before);
}

#[test]
#[ignore = "CI tier"]
fn an_experiment_counts_what_is_really_sent() {
    let error = measure(&format!("{TOPIC}{PERF_TEST} --throughput 10000 --record-size 100000"), 1).unwrap_err();
    assert!(error.message.contains("MB of records in one run: the limit is 500"), "{error}");
    let fast = "producer p --topic t --rate 10000/s --value-size 100000";
    for lines in [format!("{fast}\nrun until time() > 1h within 2h"), format!("at 9s {fast}\nrun 1h")] {
        let error = measure(&format!("{TOPIC}{lines}"), 1).unwrap_err();
        assert!(error.line == 4 && error.message.contains("MB of records in one run: the limit is 500"), "{error}");
    }
    // These records only fill the buffer, which is much cheaper than delivering them.
    let burst = "producer p --topic t --burst 100000/1us --value-size 1 --command-property buffer.memory=1000000000";
    let error = measure(&format!("{TOPIC}{burst}\nrun 1h"), 1).unwrap_err();
    assert!(error.line == 4 && error.message.contains("records in one run: the limit is 2,000,000"), "{error}");
    let brief = format!("{TOPIC}{fast}\nrun 20ms\ncrash producer p\nrun 10m");
    assert!(plan(&brief).is_ok() && measure(&brief, 1).is_ok());
    let error = plan(&format!("{TOPIC}run 49h")).unwrap_err();
    assert!(error.message.contains("seconds in one run: the limit is 172,800"), "{error}");
}

#[test]
fn a_consumer_fetches_again_what_it_has_no_room_to_unpack() {
    let script = format!(
        "{TOPIC}kafka-topics.sh --create --topic wide --partitions 300
         producer p --topic wide --burst 20/1h --keys uniform:1 --value-size 500000 --command-property compression.type=lz4
         run 5s
         kafka-console-consumer.sh --topic wide --from-beginning --max-messages 20 | sort -u | wc -l
         expect output matches '^20$'"
    );
    let summary = run_to_end(&script).summary();
    assert!(summary.is_good() && summary.met == 1, "{summary}");
}

#[test]
fn text_in_a_note_is_only_expanded_once() {
    let script = "param a 1 --unit '${b}${b}'\nparam b 2\nexperiment --vary a=1,3\n> ${a}, ${b}, ${c}, ${${b}\nrun 1s";
    assert_eq!(&*Script::parse(script).unwrap().lines[0].text, "> 1 ${b}${b}, 2, ${c}, ${2");
    assert_eq!(plan(script).unwrap().question, "1 ${b}${b} or 3 ${b}${b}, 2, ${c}, ${2");
}

#[test]
#[ignore = "CI tier"]
fn text_that_multiplies_is_an_error() {
    let long = "x".repeat(100_000);
    for (lines, message) in [
        (format!("param a 1 --unit {long}\n> {}", "${a}".repeat(50_000)), "cannot expand parameters past"),
        ("at 1h consumer c --topic t --count 1000\n".repeat(9_000), "cannot expand `--count` past 64 MiB"),
        (format!("printf {long}%s{}", " a".repeat(50_000)), "printf: cannot handle more than 32 MiB"),
        (format!("seq 100000 > f\ncat{}", " f".repeat(9_000)), "cat: cannot handle more than 32 MiB"),
        (format!("seq 100000 > f\n{}", "cat f; ".repeat(9_000)), "has printed more than 32 MiB"),
        (format!("seq 100000 > f\nkafka-topics.sh --list{}", " f".repeat(9_000)), "more than 32 MiB of files"),
        (format!("echo '\"{long}\"' | jq '.{}'", " | [., .]".repeat(60)), "cannot produce values this large"),
        (format!("echo 1 | jq '.{}'", " | [.]".repeat(50_000)), "this deeply nested"),
        (format!("{PERF_TEST} --throughput 1 --record-size 2000000000"), "cannot simulate a --record-size"),
        ("expect output matches '(a{100}){20}'\n".repeat(9_000), "more than 200 patterns this large"),
        (
            format!(
                "sql 'create table x (id, {long})'\nfeed table x --rate 1000/s\nrun 9s\nsql \"insert into x values (0, '{long}{long}')\""
            ),
            "it takes 300 MB",
        ),
        ("limit memory 0MB".into(), "invalid size `0MB`"),
        ("limit time 1h".into(), "unknown limit `time`"),
    ] {
        let output = terrarium(&["run", "-"], &format!("{TOPIC}{lines}"));
        assert!(
            matches!(output.status, 1 | 2) && (output.out + &output.err).contains(message),
            "{message}: {:.300}",
            output.err
        );
    }
}

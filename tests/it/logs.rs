//! Tests the logs of processes, and compares them with real Kafka's.
//!
//! Each script in `tests/recordings/logs` reproduces the recording next to it. For each `# compare PROCESS: A | B` line,
//! both logs must contain A and then B. Also, every kind of line that the process logs after `# The fault` must be in the
//! real log, in the order of first appearance, unless an `# ignore` line names it.

#![expect(clippy::disallowed_methods, reason = "the recordings are files")]

use kafka_terrarium::script::{CommandResult, Reply};
use kafka_terrarium::session::Session;
use regex_lite::Regex;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;
use terrarium_base::logs::Level;
use terrarium_sim::sim::logs;

const SHOP: &str = "cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic t --replica-assignment 2:1:3
producer p --topic t --rate 5/s
consumer c --topic t --group g
run 10s
";

fn run(script: &str) -> Session {
    let mut session = Session::start(script, 1).unwrap_or_else(|error| panic!("{error}\n{script}"));
    while !session.run_lines(10_000) {}
    assert_eq!(session.stopped(), None, "{script}");
    assert!(session.summary().is_good(), "{:#?}", session.outputs().iter().collect::<Vec<_>>());
    session
}

/// Returns a command's standard output, and its standard error or the reason it was rejected.
fn run_command(session: &mut Session, line: &str) -> (String, String) {
    match session.command(line) {
        Ok(Reply::Said(CommandResult::Tool(tool))) => (tool.stdout, tool.stderr),
        Ok(Reply::Said(CommandResult::Refused(message))) => (String::new(), message),
        Err(error) => (String::new(), error.message),
        other => panic!("{line}: {other:?}"),
    }
}

/// Masks what varies between runs. The level, prefix, wording, and logger remain.
fn masked(line: &str) -> String {
    static MASKS: LazyLock<[(Regex, &str); 7]> = LazyLock::new(|| {
        [
            (r"^\[.*?\] ", ""),
            (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "ID"),
            (r"(Some\(|Member |partition |topic ID |topicId=)[\w-]{22}([) :.,])", "${1}ID$2"),
            (r"(localhost)?/?127\.0\.0\.1|localhost", "HOST"),
            (r"dir=[^\]]*", "dir=DIR"),
            (r"\[(\w+-\d+(, )?)+\]", "[PARTITIONS]"),
            (r"\d+(,\d+)*", "N"),
        ]
        .map(|(pattern, mask)| (Regex::new(pattern).unwrap(), mask))
    });
    MASKS.iter().fold(line.to_owned(), |line, (pattern, mask)| pattern.replace_all(&line, *mask).into_owned())
}

/// Returns how our lines differ from the real ones.
fn differences(simulated: &[&str], real: &[&str], required: &str) -> Vec<String> {
    let mut problems = Vec::new();
    for (source, lines) in [("our", simulated), ("the real", real)] {
        let mut rest = lines.iter();
        let missing = required.split(" | ").find(|text| !rest.any(|line| line.contains(text)));
        problems.extend(missing.map(|text| format!("missing or too early in {source} log: {text}")));
    }
    let real: Vec<String> = real.iter().map(|line| masked(line)).collect();
    let (mut seen, mut next) = (Vec::new(), 0);
    for kind in simulated.iter().map(|line| masked(line)) {
        if seen.contains(&kind) {
            continue;
        }
        match real[next..].iter().position(|line| *line == kind) {
            Some(index) => next += index + 1,
            None if real.contains(&kind) => problems.push(format!("out of order: {kind}")),
            None => problems.push(format!("not in the real log: {kind}")),
        }
        seen.push(kind);
    }
    problems
}

#[test]
#[ignore = "CI tier"]
fn lines_and_their_order_match_real_kafka() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/recordings/logs");
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let scripts: Vec<_> = paths.filter(|path| path.extension().is_some_and(|it| it == "terra")).collect();
    assert!(scripts.len() >= 8);
    let mut failures = Vec::new();
    for path in scripts {
        let [script, recording] = ["terra", "txt"].map(|it| fs::read_to_string(path.with_extension(it)).unwrap());
        let directives = |name| Vec::from_iter(script.lines().filter_map(|line| line.strip_prefix(name)));
        // The application's lines aren't Kafka's.
        let ignored = [directives("# ignore "), vec!["(com.example.Application)"]].concat();
        assert!(!directives("# compare ").is_empty(), "{path:?}");
        let mut sessions = [script.split_once("# The fault").unwrap().0, &script].map(run);
        for (process, required) in directives("# compare ").iter().map(|it| it.split_once(": ").unwrap()) {
            let [before, after] = sessions.each_mut().map(|session| run_command(session, &format!("logs {process}")).0);
            let simulated = after.strip_prefix(&before).expect("a log only grows").lines();
            let simulated: Vec<_> = simulated.filter(|line| !ignored.iter().any(|text| line.contains(text))).collect();
            let real: Vec<_> = recording.lines().filter_map(|it| it.strip_prefix(&format!("{process} | "))).collect();
            let name = path.file_stem().unwrap().display();
            failures
                .extend(differences(&simulated, &real, required).iter().map(|it| format!("{name}, {process}: {it}")));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn the_comparison_notices_wording_levels_order_and_silence() {
    let (lost, found) = ("[1] WARN Lost node 1 (a)", "[2] INFO Found node 2 (a)");
    let matches = |simulated: &[&str]| differences(simulated, &[lost, found], "node").is_empty();
    assert!(matches(&["[7] WARN Lost node 3 (a)", found]));
    for wrong in [&["[1] WARN Lost a node 1 (a)"][..], &["[1] INFO Lost node 1 (a)"], &[found, lost], &[]] {
        assert!(!matches(wrong), "{wrong:?}");
    }
}

#[test]
fn commands_select_processes_and_lines() {
    let mut session = run(&format!("{SHOP}logs c | grep Adding | tail -1\nexpect output matches \"t-0\""));
    let hash = session.world().trace_hash();
    let mut out = |line: &str| run_command(&mut session, line).0;
    let broker = out("logs broker 2");
    assert!(broker.contains("Leader t-0") && !out("logs broker 1").contains("Leader t-0"));
    assert!(out("logs controller 101").contains("Becoming the active controller"));
    assert_eq!(out("docker logs -f kafka-2 2>&1"), broker);
    assert_eq!(out("docker logs --tail=2 kafka-2"), out("logs broker 2 | tail -2"));
    assert_eq!(out("docker compose logs -n1 kafka-2"), format!("broker 2 | {}\n", broker.lines().last().unwrap()));
    assert_eq!(out("docker compose logs kafka | grep started").lines().count(), 3);
    assert_eq!(out("logs consumer c"), out("logs c"));
    assert_eq!(out("logs c --until 8s") + &out("logs c --since 8s"), out("logs c"));
    assert_eq!(out("logs --tail 1").lines().count(), 6);
    assert_eq!(out("logs").lines().count() as u64, logs::count(session.world()));
    assert_eq!(session.world().trace_hash(), hash);
}

#[test]
fn missing_logs_and_bad_arguments_get_a_message() {
    let mut session = run(&format!("{SHOP}streams app --from t --to t2"));
    for (line, expected) in [
        ("logs c", "a selection of Kafka's lines"),
        ("logs c --tail 0", "No lines to show"),
        ("logs broker 9", "unknown process `broker 9`"),
        ("logs app-1", "has no simulated log"),
        ("logs c --tail many", "invalid `--tail`"),
        ("logs c --since", "invalid `--since`"),
        ("logs c --color", "unknown option `--color`"),
        ("docker logs", "missing container name"),
        ("docker logs postgres | grep ready", "unknown process `postgres`"),
    ] {
        let (_, message) = run_command(&mut session, line);
        assert!(message.contains(expected), "{line}: {message}");
    }
}

#[test]
fn docker_logs_never_stops_a_tutorial() {
    run("docker logs db\ndocker logs kafka | grep nothing\ndocker logs kafka | awk 1\ndocker logs --bad kafka");
}

#[test]
fn a_log_survives_a_restart_and_a_snapshot_keeps_its_own() {
    let mut session = run(&format!("{SHOP}crash broker 2\nrun 12s\nstart broker 2"));
    let before = session.world().clone();
    session.advance_to(before.now() + "10s".parse::<terrarium_base::SimDuration>().unwrap());
    let starts = |world| {
        logs::lines(world).filter(|it| it.process == "broker 2" && it.message == "Kafka Server started").count()
    };
    assert_eq!((starts(&before), starts(session.world())), (1, 2));
    assert!(logs::lines(&before).is_sorted_by_key(|line| line.at));
    let warnings: Vec<_> = logs::lines(&before).filter(|line| line.level > Level::Info).map(|line| line.at).collect();
    assert!(!warnings.is_empty());
    assert_eq!(logs::warning_times(&before), warnings);
    assert!(logs::processes(&before).ends_with(&["p".into(), "c".into()]));
}

#[test]
fn a_full_log_drops_its_oldest_lines() {
    let big = "producer big --topic t --rate 100/s --command-property max.request.size=10\nrun 15s";
    let mut session = run(&format!("{SHOP}{big}"));
    let (lines, note) = run_command(&mut session, "logs big | grep errors.RecordTooLargeException");
    let world = session.world();
    assert_eq!(lines.lines().count(), 1_000);
    assert!(note.contains(&format!("dropped: {}.", logs::dropped(world))), "{note}");
    assert_eq!(logs::lines(world).count() as u64 + logs::dropped(world), logs::count(world));
}

#[test]
#[ignore = "CI tier"]
fn the_application_logs_its_exceptions() {
    for (fault, exception) in [
        ("busy c 310s\nrun 305s\ncommit c\nrun 10s", "consumer.CommitFailedException: Offset commit cannot"),
        ("pause broker 1\npause broker 2\npause broker 3\nrun 150s", "errors.TimeoutException: Expiring"),
        (
            "consumer d --topic t --group h --command-property auto.offset.reset=none\nrun 10s",
            "consumer.NoOffsetForPartitionException: Undefined offset",
        ),
    ] {
        let session = run(&format!("{SHOP}{fault}"));
        assert!(
            logs::lines(session.world()).any(|it| it.level == Level::Error && it.message.contains(exception)),
            "{fault}"
        );
    }
}

#[test]
fn zookeeper_mode_has_no_kraft_lines() {
    let script = SHOP.replace("--controllers 1", "--zookeeper 1") + "crash broker 2\nrun 30s\nstart broker 2\nrun 10s";
    let (log, _) = run_command(&mut run(&script), "logs");
    for line in ["successfully elected", "[KafkaServer id=2] started", "New broker startup callback", "Leader t-0"] {
        assert!(log.contains(line), "{line}");
    }
    assert_eq!(Regex::new("Raft|Quorum|Lifecycle|[fF]encing|name=heartbeat").unwrap().find(&log), None);
}

#[test]
fn a_fenced_auto_commit_stops_its_consumer_before_the_next_heartbeat() {
    let flags = "--topic t --group static --command-property group.instance.id=i \
                 --command-property heartbeat.interval.ms=40000 --command-property auto.commit.interval.ms=500";
    let mut session = run(&format!(
        "{SHOP}consumer old {flags}\nrun 8s\nconsumer new {flags}\nrun 3s\nexpect state(consumer old) != running\n"
    ));
    let (log, _) = run_command(&mut session, "logs old");
    assert!(log.contains("Get fenced exception for group.instance.id i, current member.id is i-"), "{log}");
}

#[test]
fn a_filter_without_a_log_changes_nothing() {
    let changes = |line| terrarium_watch::queries::check_line(line).changes;
    assert_eq!(["grep WARN server.log", "ls", "echo a > b"].map(changes), [false, false, true]);
}

#[test]
fn a_followers_fetch_fails_after_the_request_timeout_and_lists_what_it_removed() {
    let mut session = run("cluster --brokers 2 --controllers 1 --network datacenter \\
            --set request.timeout.ms=3000 --set replica.socket.timeout.ms=60000
        kafka-topics.sh --create --topic kept --replica-assignment 1:2
        kafka-topics.sh --create --topic gone --replica-assignment 1:2
        run 2s
        slow link broker 1 broker 2 --latency 500ms
        run 5s
        kafka-topics.sh --delete --topic gone");
    let removal = Regex::new(r"removed=[\w-]{22}:gone-0, replaced=,").unwrap();
    // The request that removes the partition is in flight during one of these moments.
    let lists_removal = (0..8).any(|_| {
        session.command("run 400ms").unwrap();
        let mut cut_off = session.clone();
        cut_off.command("cut broker 1 broker 2").unwrap();
        cut_off.command("run 4s").unwrap();
        let (log, _) = run_command(&mut cut_off, "logs broker 2 | grep FetchRequest");
        assert_eq!(log.matches("Error in response for fetch request").count(), 1, "{log}");
        removal.is_match(&log)
    });
    assert!(lists_removal);
}

#[test]
fn only_an_attempt_that_never_connected_raises_the_setup_timeout() {
    let mut session = run("cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic t --replica-assignment 2
producer p --topic t --rate 1/s --command-property request.timeout.ms=2000
run 5s\ncut producer p broker 2\nrun 45s\n");
    let (log, _) = run_command(&mut session, "logs p");
    let pattern =
        Regex::new(r"from node 2 due to socket connection setup timeout. The timeout value is (\d+)").unwrap();
    let timeouts: Vec<u32> = pattern.captures_iter(&log).map(|found| found[1].parse().unwrap()).collect();
    assert!(matches!(timeouts[..], [8_000..=12_000, 16_000..=24_000]), "{timeouts:?}\n{log}");
}

#[test]
fn a_consumer_reports_a_timed_out_request_as_a_disconnect() {
    let setup = "cluster --brokers 1 --controllers 1
kafka-topics.sh --create --topic t
producer p --topic t --rate 1/s
consumer c --topic t --group g --commit async --command-property request.timeout.ms=2000 \
--command-property max.poll.interval.ms=5000 --command-property enable.auto.commit=false";
    for (request, expected) in [
        ("SyncGroup", "rebalance failed due to 'null' (DisconnectException)"),
        ("OffsetCommit", "Caused by: org.apache.kafka.common.errors.DisconnectException"),
    ] {
        let mut session = run(&format!("{setup}\ndelay next {request} 20s\nrun 20s\n"));
        let (log, _) = run_command(&mut session, "logs c");
        assert!(log.contains("due to request timeout") && log.contains(expected), "{request}: {log}");
    }
}

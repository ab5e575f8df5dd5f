//! Tests the command line end to end: a real process, its output, and its exit status.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a process is started, files are its input")]

use kafka_terrarium::session::link_of;
use std::fs;
use std::io::{Read as _, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};

pub(crate) fn test_dir(name: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::create_dir_all(&path).expect("a folder for the test");
    path
}

pub(crate) struct CliOutput {
    pub(crate) out: String,
    pub(crate) err: String,
    pub(crate) status: i32,
}

pub(crate) fn terrarium(arguments: &[&str], stdin: &str) -> CliOutput {
    terrarium_with(&[], arguments, stdin)
}

pub(crate) fn terrarium_with(environment: &[(&str, &str)], arguments: &[&str], stdin: &str) -> CliOutput {
    let mut child = Command::new(env!("CARGO_BIN_EXE_terrarium"))
        .args(arguments)
        .env_remove("CLICOLOR_FORCE")
        .env_remove("NO_COLOR")
        .envs(environment.iter().copied())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    // With invalid arguments, the process exits without reading its input.
    let _ = child.stdin.take().expect("a pipe").write_all(stdin.as_bytes());
    let output = child.wait_with_output().expect("it finishes");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
    CliOutput { out: text(output.stdout), err: text(output.stderr), status: output.status.code().expect("a status") }
}

/// Runs a script from standard input.
fn run(script: &str) -> CliOutput {
    terrarium(&["run", "-"], script)
}

#[test]
fn a_successful_run_prints_its_summary_and_exits_with_0() {
    let result = terrarium(
        &["run", "-", "--seed", "7"],
        "cluster --brokers 1\nkafka-topics.sh --create --topic t\nshow leader(t-0)\nexpect laws hold\n",
    );
    let lines: Vec<&str> = result.out.lines().collect();
    assert_eq!(&lines[..4], ["kafka-topics.sh --create --topic t", "Created topic t.", "show leader(t-0)", "1"]);
    let [.., summary, trace] = lines[..] else { panic!("{}", result.out) };
    assert!(summary.starts_with("seed 7 · 3."), "{summary}");
    assert!(summary.ends_with(" messages · 1 of 1 expectations · laws hold"), "{summary}");
    let hash = trace.strip_prefix("trace ").expect("the last line is the hash");
    assert!(hash.len() == 16 && hash.chars().all(|c| c.is_ascii_hexdigit()), "{hash}");
    assert_eq!((result.status, result.err.as_str()), (0, ""));
}

#[test]
#[ignore = "CI tier"]
fn a_saved_session_replays_to_its_saved_position() {
    let file = format!("{}/tests/released/clients-outside.save", env!("CARGO_MANIFEST_DIR"));
    let result = terrarium(&["run", &file, "--show", "time()", "--show", "leader(orders-0) != none"], "");
    assert!(result.out.contains("\nshow time()\n28104696us\nshow leader(orders-0) != none\ntrue\n"), "{}", result.out);
    let [.., summary, trace] = result.out.lines().collect::<Vec<_>>()[..] else { panic!("{}", result.out) };
    assert!(summary.starts_with("seed 11 · 28.104 s · ") && trace.starts_with("trace "), "{}", result.out);
    assert_eq!((result.status, result.err.as_str()), (0, ""));
    // Tracing doesn't change the result, and `--until` can stop earlier or continue past the saved position.
    let path = test_dir("saves").join("trace.jsonl");
    let traced = terrarium(&["run", &file, "--trace", path.to_str().expect("a path")], "");
    assert_eq!(traced.out.lines().next_back(), Some(trace));
    assert!(fs::read_to_string(path).expect("the trace").lines().count() > 10_000);
    for (until, time) in [("9s", "9.0"), ("40s", "40.0")] {
        let result = terrarium(&["run", &file, "--until", until, "--json", "--show", "time()"], "");
        assert!(result.out.contains(&format!("\"show\":{{\"time()\":{time}}}")), "{}", result.out);
    }
    let checked = terrarium(&["check", &file], "");
    assert!(checked.out.contains(" values sent, "), "{}", checked.out);
}

#[test]
fn a_save_that_replays_differently_reports_when_it_diverged() {
    // This save comes from a pre-release engine.
    let file = format!("{}/tests/released/format-1.save", env!("CARGO_MANIFEST_DIR"));
    let result = terrarium(&["run", &file], "");
    let line =
        "The simulation has become more accurate since this session was saved, so its history differs from the start.";
    assert_eq!(result.out.lines().rev().nth(2), Some(line), "{}", result.out);
    let json = terrarium(&["run", &file, "--json"], "");
    assert!(json.out.contains(&format!("\"difference\":\"{line}\"")), "{}", json.out);
    let bytes = fs::read(&file).expect("the save");
    let truncated = test_dir("saves").join("cut.save");
    fs::write(&truncated, &bytes[..1_000]).expect("a file");
    let name = truncated.to_str().expect("a path");
    let result = terrarium(&["run", name], "");
    let error = format!("terrarium: {name}: this saved session is incomplete: the end is missing\n");
    assert_eq!((result.err, result.status), (error, 2));
}

#[test]
fn a_link_replays_the_session_it_contains() {
    let file = format!("{}/tests/released/first-leader-crash.save", env!("CARGO_MANIFEST_DIR"));
    let link = link_of(&fs::read(&file).expect("the save")).expect("a save");
    let url = format!("https://example.org/terrarium/?sandbox#session={link}");
    let (from_file, from_link) = (terrarium(&["run", &file], ""), terrarium(&["run", &url], ""));
    assert_eq!((from_link.out, from_link.err, from_link.status), (from_file.out, from_file.err, from_file.status));
    let result = terrarium(&["run", &url[..url.len() - 9]], "");
    let error = "terrarium: this link is incomplete or damaged. Make sure you copied all of it\n";
    assert_eq!((result.err.as_str(), result.status), (error, 2));
}

#[test]
fn show_prints_a_value_at_the_end_of_the_run() {
    let script = "kafka-topics.sh --create --topic t --partitions 2\n";
    let result = terrarium(&["run", "-", "--show", "leader(t-1) = none", "--until", "5s"], script);
    assert!(
        result.out.contains("Created topic t.\nshow leader(t-1) = none\nfalse\nseed 1 · 5.000 s"),
        "{}",
        result.out
    );
    for (expression, error) in [
        (
            "leader(t-0",
            "terrarium: --show `leader(t-0`: expected `)` to close `leader(`, found the end of the command\n",
        ),
        (
            "leader(u-0)",
            "terrarium: --show `leader(u-0)`: there is no partition u-0 among these topics: t (2 partitions)\n",
        ),
    ] {
        let result = terrarium(&["run", "-", "--show", expression], script);
        assert_eq!((result.err.as_str(), result.status), (error, 2));
    }
}

#[test]
fn check_finds_anomalies_in_the_history() {
    let script = |idempotence: bool| {
        format!(
            "cluster --brokers 1 --controllers 1\nkafka-topics.sh --create --topic t\n\
             producer p --topic t --producer-property enable.idempotence={idempotence} \
             --producer-property request.timeout.ms=2000 --producer-property delivery.timeout.ms=60000\n\
             send p value=a\nrun 1s\ncut broker 1 producer p --one-way\nsend p value=b\nrun 5s\nheal\nrun 60s\n"
        )
    };
    let good = terrarium(&["check", "-"], &script(true));
    assert!(
        good.out.contains("\n2 values sent, 0 read\nno anomalies that violate Kafka's guarantees\nseed 1"),
        "{}",
        good.out
    );
    assert_eq!(good.status, 0);
    let bad = terrarium(&["check", "-"], &script(false));
    assert!(bad.out.contains("\nduplicate: 1. A value appears more than once"), "{}", bad.out);
    assert!(bad.out.contains("\n  t-0: b is at @1 and @2 ("), "{}", bad.out);
    assert_eq!(bad.status, 1);
    let json = terrarium(&["check", "-", "--json"], &script(false));
    assert!(json.out.contains(r#""anomalies":[{"allowed":false,"count":1,"name":"duplicate"}]"#), "{}", json.out);
    assert_eq!(run(&script(false)).status, 0, "`run` doesn't check the history");
}

#[test]
fn the_seed_determines_the_run() {
    let script = "kafka-topics.sh --create --topic t\nproducer p --topic t --rate 20/s --keys uniform:5\nrun 5s\n";
    let output_with_seed = |seed| terrarium(&["run", "-", "--seed", seed], script).out;
    assert_eq!(output_with_seed("3"), output_with_seed("3"));
    assert_ne!(output_with_seed("3"), output_with_seed("4"));
    assert_eq!(run(script).out, output_with_seed("1"), "the default seed");
}

#[test]
fn a_failed_expectation_exits_with_1_and_reports_the_actual_value() {
    let result = run("kafka-topics.sh --create --topic t\nexpect isr(t-0) = {}\nexpect leo(t-0) = 0\n");
    let found = result.err.strip_prefix("stdin:2:1: expected isr(t-0) = {}, but isr(t-0) is ").expect("what was found");
    assert!(["{1}\n", "{2}\n", "{3}\n"].contains(&found), "{found}");
    assert!(result.out.contains(" · 1 of 2 expectations · "), "{}", result.out);
    assert_eq!(result.status, 1);
}

#[test]
#[ignore = "CI tier"]
fn failures_of_every_kind_say_what_was_expected_and_what_was_found() {
    for (script, error) in [
        (
            "expect leader(t-0) = none",
            "1:1: expected leader(t-0) = none, but there is no partition t-0 (no topics exist)",
        ),
        ("expect acked(p) = 0", "1:1: expected acked(p) = 0, but there is no producer p (no producers exist)"),
        (
            "expect time() > 5s and laws hold",
            "1:1: expected time() > 5s and laws hold, but time() is 3.000 s, all guarantees hold",
        ),
        ("expect output <<END\nx\nEND", "1:1: expected output from a tool, but no tool has run yet"),
        (
            "kafka-topics.sh --list\nexpect output <<END\nx\nEND",
            "2:1: expected line 1 of the output to be \"x\", found \"\"",
        ),
        (
            "kafka-topics.sh --list\nexpect output matches \"x.z\"",
            "2:1: expected output matching \"x.z\", found \"\\n\"",
        ),
        (
            "kafka-topics.sh --list\nexpect error \"no\"",
            "2:1: expected an error containing \"no\", but the previous command succeeded",
        ),
        (
            "send p\nexpect error \"weather\"",
            "2:1: expected an error containing \"weather\", found \"producer p is not running\"",
        ),
        (
            "kafka-topics.sh --create --topic t --partitions 0",
            "1:1: the tool failed unexpectedly (no `expect error` follows it): Error while executing topic command : The partitions \
             must be greater than 0",
        ),
        ("run until time() < 0s within 3s", "1:1: waited for time() < 0s until 6.000 s, but time() is 6.000 s"),
        ("run until time() < 0s", "1:1: waited for time() < 0s until 303.000 s, but time() is 303.000 s"),
        ("at 4s expect time() = 2s", "1:7: expected time() = 2s, but time() is 4.000 s"),
    ] {
        let result = run(script);
        assert_eq!((result.err.as_str(), result.status), (format!("stdin:{error}\n").as_str(), 1), "{script}");
    }
}

#[test]
fn an_invalid_script_exits_with_2_and_reports_line_and_column() {
    for (script, error) in [
        ("\n  clutser --brokers 1", "2:3: unknown command `clutser`; did you mean `cluster`?"),
        ("kafka-topic.sh --list", "1:1: unknown command `kafka-topic.sh`; did you mean `kafka-topics.sh`?"),
        (
            "run 10",
            "1:5: invalid duration `10`: expected a number and a unit (us, ms, s, m, h, or d), such as `250ms` or `1.5s`",
        ),
        ("run", "1:4: missing argument: expected a duration such as `10s`, or `until` and a condition"),
        ("show time(\n", "1:11: expected `)` to close `time(`, found the end of the command"),
        ("send p value=\"hello", "1:14: missing closing quote: add \" before the end of the line"),
        ("expect output <<END\nx\n", "1:15: missing end of `<<END`: add a line that contains only `END`"),
        ("status \\", "1:8: expected another line after `\\`, found the end of the script"),
        (
            "run 1s \\ \nstatus",
            "1:8: invalid whitespace after `\\`: remove it to continue the command on the next line",
        ),
        ("status <<END\nEND", "1:8: unexpected `<<`: this command doesn't read standard input"),
        ("cluster --broker 1", "1:9: unknown flag `--broker` after `cluster`; did you mean `--brokers`?"),
        ("cluster --brokers", "1:18: missing argument: expected a number of brokers after `--brokers`"),
        ("cluster --brokers many", "1:19: invalid number `many`: expected a whole number from 0 to 1000"),
        ("cluster --brokers 1 --brokers 1", "1:21: cannot use `--brokers` more than once"),
        (
            "cluster --network latency=5ms,jiter=1ms",
            "1:31: unknown network setting `jiter`: expected `teaching`, `datacenter`, `wan`, or `latency=5ms,jitter=1ms,bandwidth=1Gbit`",
        ),
        ("cluster --controllers 0", "1:23: invalid controller count 0: expected 1 to 9"),
        ("broker 102", "1:8: cannot use 102 as a broker ID: it belongs to a controller"),
        (
            "cluster --date 2026-02-30",
            "1:16: invalid date `2026-02-30`: expected a date such as `2026-01-01T00:00:00Z`",
        ),
        (
            "cluster --set num.partitions=0",
            "1:15: Invalid value 0 for configuration num.partitions: Value must be at least 1",
        ),
        ("status\ncluster", "2:1: cannot use `cluster` after other commands: move it to the top of the script"),
        ("producer p", "1:11: missing flag: expected `--topic NAME`"),
        (
            "producer p --topic t --rate fast",
            "1:29: invalid rate `fast`: expected a number and a unit, such as `5/s` or `30/m`",
        ),
        (
            "producer p --topic t --keys none",
            "1:22: missing `--rate` or `--burst`: `--keys` only applies to the records they generate",
        ),
        (
            "producer p --topic t --producer-property acks=2",
            "1:47: Invalid value 2 for configuration acks: String must be one of: all, -1, 0, 1",
        ),
        ("send p partition=x", "1:18: invalid number `x`: expected a whole number from 0 to 2147483647"),
        (
            "send p colour=red",
            "1:8: unknown `send` argument `colour=`: expected key=K, value=V, partition=N, topic=T, timestamp=T, or header NAME=VALUE",
        ),
        (
            "send p timestamp=noon",
            "1:18: invalid timestamp `noon`: expected a date such as `2026-01-01T00:00:00Z`, or milliseconds since 1970",
        ),
        ("send p header h", "1:15: expected KEY=VALUE, found `h`"),
        (
            "producer p --topic t --burst 5",
            "1:30: invalid burst `5`: expected a record count (1 to 100000) and a duration, such as `100/5s`",
        ),
        (
            "producer p --topic t --rate 1/s --value-size 9-3",
            "1:46: invalid value size `9-3`: expected 0 to 16777216 bytes, or a range such as `50-200`",
        ),
        (
            "producer p --topic t --compression-type brotli",
            "1:41: Invalid value brotli for configuration compression.type: String must be one of: none, gzip, snappy, \
             lz4, zstd",
        ),
        (
            "producer p --topic t --producer-property enable.idempotence=true --producer-property acks=1",
            "1:1: Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee \
             idempotence.",
        ),
        (
            "expect leader(t-0)",
            "1:8: expected a condition, but `leader(t-0)` is a number: use a comparison such as `leader(t-0) = …`",
        ),
        (
            "expect leader(t-0) = {1}",
            "1:22: cannot compare different types: `{1}` is a set, but `leader(t-0)` is a number",
        ),
        ("expect isr(t-0) > {1}", "1:17: cannot use an ordering comparison on a set: use `=` or `!=`"),
        (
            "expect leader(t) = 1",
            "1:15: invalid partition `t`: expected a topic, a dash, and a number, such as `orders-0`",
        ),
        ("expect leder(t-0) = 1", "1:8: unknown function `leder`; did you mean `leader`?"),
        ("expect leader(t-0) == 1", "1:20: unknown operator `==`: use `=` to compare values"),
        (
            "expect law(gravity) holds",
            "1:12: unknown guarantee `gravity`: expected one of acked-lost, committed-stable, hw-monotonic, no-divergence, \
             one-leader-per-epoch, isr-within-replicas, metadata-agrees, offsets-monotonic, one-owner, \
             committed-within-polled, order-per-key, aborted-unread, transactions-whole, fenced-silent, copied-once, \
             newest-kept, connect-at-least-once, mirror-skips-nothing, counted-once, share-one-lock, \
             share-finished-stays, share-delivery-limit, share-skips-nothing",
        ),
        ("expect output matches \"a(\"", "1:23: invalid regular expression `a(`: found open group without closing ')'"),
        ("expect laws hold 7", "1:18: expected `and`, `or`, or the end of the command, found `7`"),
        (
            "at 5s run 1s",
            "1:7: cannot schedule `run` with `at`: expected a command that changes or inspects the cluster",
        ),
        ("run 2s\nat 1s status", "2:1: cannot schedule a command in the past: the time is already 5.000 s"),
        ("send p value=x", "1:1: producer p is not running"),
        ("show acked(p)", "1:6: there is no producer p (no producers exist)"),
    ] {
        let result = run(script);
        assert_eq!((result.err.as_str(), result.status), (format!("stdin:{error}\n").as_str(), 2), "{script}");
    }
}

#[test]
fn share_consumers_reject_what_only_other_consumers_can_do() {
    for (flags, error) in [
        ("--topic t --share", "missing `--group`: a share consumer needs a share group"),
        ("--include t.* --group g --share", "a share consumer needs `--topic`"),
        ("--topic t --group g --renew 5s", "missing `--share`"),
        ("--topic t --group g --share --assign-cost 1s", "a share consumer has no rebalance listener"),
        ("--topic t --group g --share --fail-on x --hand-off", "with explicit acknowledgment"),
        (
            "--topic t --group g --share --commit each --command-property share.acknowledgement.mode=implicit",
            "implicit acknowledgment accepts a whole poll at a time",
        ),
        (
            "--topic t --group g --share --command-property auto.offset.reset=earliest",
            "auto.offset.reset cannot be set when using a share group.",
        ),
    ] {
        let result = run(&format!("consumer c {flags}"));
        assert!(result.status == 2 && result.err.contains(error), "{flags}: {}", result.err);
    }
}

#[test]
fn a_share_consumer_reports_that_zookeeper_mode_has_no_share_groups() {
    let result = run("cluster --zookeeper 1\nconsumer c --topic t --group g --share\nrun 10s\nshow last-error(c)");
    assert!(result.out.contains("The cluster does not support the share group protocol."), "{}", result.out);
}

#[test]
fn unsupported_features_are_rejected_by_name() {
    for (script, error) in [
        ("kafka-streams-groups.sh --list", "1:1: the protocol for Streams groups (KIP-1071) isn't simulated"),
        (
            "consumer c --topic t --consumer-property auto.offset.rest=earliest",
            "1:59: Kafka 4.1 has no config auto.offset.rest for this client; did you mean auto.offset.reset?",
        ),
        (
            "producer p --topic t --producer-property key.serializer=org.apache.kafka.common.serialization.LongSerializer",
            "1:57: key.serializer=org.apache.kafka.common.serialization.LongSerializer isn't simulated",
        ),
    ] {
        let result = run(script);
        assert_eq!((result.err.as_str(), result.status), (format!("stdin:{error}\n").as_str(), 2), "{script}");
        assert_eq!(result.out, "", "{script}");
    }
}

#[test]
fn invalid_arguments_exit_with_2() {
    for (arguments, error) in [
        (&["fly"][..], "unrecognized subcommand 'fly'"),
        (&["help", "fly"], "unrecognized subcommand 'fly'"),
        (&["check"], "the following required arguments were not provided:\n  <FILE>"),
        (&["explore", "--seeds", "x"], "invalid value 'x' for '--seeds <N>': expected a whole number"),
        (&["run"], "the following required arguments were not provided:\n  <FILE>"),
        (&["run", "a", "b"], "unexpected argument 'b' found"),
        (&["run", "-", "--seed", "x"], "invalid value 'x' for '--seed <N>': expected a whole number"),
        (&["run", "-", "--seed"], "a value is required for '--seed <N>' but none was supplied"),
        (
            &["run", "-", "--until", "9"],
            "invalid value '9' for '--until <TIME>': expected a number and a unit (us, ms, s, m, h, or d), such as `250ms` or `1.5s`",
        ),
        (&["run", "-", "--fast"], "unexpected argument '--fast' found"),
        (&["run", "no such file"], "cannot read no such file: No such file or directory (os error 2)"),
        (
            &["run", "-", "--trace", "no/such/folder"],
            "cannot write no/such/folder: No such file or directory (os error 2)",
        ),
    ] {
        let result = terrarium(arguments, "");
        let first_paragraph = result.err.trim_end().split("\n\n").next().unwrap();
        assert_eq!((first_paragraph, result.status), (format!("terrarium: {error}").as_str(), 2), "{arguments:?}");
        assert_eq!(result.out, "", "{arguments:?}");
    }
}

#[test]
fn help_and_version_exit_with_0() {
    for arguments in [
        &["--help"][..],
        &["help"],
        &["help", "run"],
        &["run", "--help"],
        &["help", "gateway"],
        &["gateway", "-h"],
        &["--version"],
        &["-V"],
    ] {
        let result = terrarium(arguments, "");
        assert_eq!((result.status, result.err.as_str()), (0, ""), "{arguments:?}");
        assert!(result.out.contains("terrarium"), "{arguments:?}");
    }
}

#[test]
fn errors_name_the_file() {
    let file = test_dir("named").join("story.terra");
    fs::write(&file, "> A story\n\nstatsu\n").expect("a script");
    let name = file.to_str().expect("a path");
    let result = terrarium(&["run", name], "");
    assert_eq!(result.err, format!("{name}:3:1: unknown command `statsu`; did you mean `status`?\n"));
    fs::write(&file, [0xff, 0xff]).expect("no script");
    let result = terrarium(&["run", name], "");
    assert_eq!(result.err, format!("terrarium: {name} is not a script: it is not UTF-8 text\n"));
    assert_eq!(result.status, 2);
}

#[test]
#[ignore = "CI tier"]
fn the_shell_runs_commands_in_order() {
    let lines = "kafka-topics.sh --create --topic orders \\\n  --partitions 1\nkafka-console-producer.sh --topic orders <<END\n\
                 one\nEND\necho two | kafka-console-producer.sh --topic orders\nshow leo(orders-0)\nstatsu\nrun 1s\n\
                 kafka-console-consumer.sh --topic orders --from-beginning --max-messages 2\n\
                 kafka-console-producer.sh --topic orders\nthree # \"it\"\n";
    let result = terrarium(&["sh"], lines);
    assert_eq!((result.out.as_str(), result.status), ("Created topic orders.\n2\none\ntwo\n", 0), "{}", result.err);
    let errors = "unknown command `statsu`; did you mean `status`?\nProcessed a total of 2 messages\n";
    assert_eq!(result.err, errors);
    let result = terrarium(&["sh"], "kafka-topics.sh --create --topic a\nexit\nkafka-topics.sh --list\n");
    assert_eq!(result.out, "Created topic a.\n");
    let result = terrarium(&["sh"], "crash controller()\ncrash broker 2\nstart all\nstart broker 2\nshow 6 / 2\n");
    assert_eq!(result.out, "3\n");
    let messages: Vec<&str> = result.err.lines().collect();
    assert!(messages[0].starts_with("Crashed controller 10"), "{messages:?}");
    assert_eq!(
        messages[1..],
        ["Crashed broker 2.", "Started every node that was down.", "broker 2 is already running"]
    );
}

#[test]
fn a_roll_takes_as_long_at_the_prompt_as_in_a_script() {
    let lines = "roll brokers --down 20s --gap 5s\nshow time() > 75s and time() < 120s and state(broker 3) = running\n";
    assert_eq!(terrarium(&["sh"], lines).out, "true\n");
    assert!(run(lines).out.contains("\ntrue\n"));
}

#[test]
fn status_merges_the_ranges_that_a_share_group_reprocessed() {
    let result = run("cluster --brokers 1 --controllers 1 --network datacenter\n\
         kafka-topics.sh --create --topic t\n\
         kafka-configs.sh --alter --group g --add-config share.auto.offset.reset=earliest\n\
         seq 12 | kafka-console-producer.sh --topic t\n\
         consumer a --topic t --group g --share --work 1s\nrun until worked(a) = 10\n\
         consumer b --count 2 --topic t --group g --share --work 1s \
         --command-property share.acquire.mode=record_limit --command-property max.poll.records=5\n\
         pause consumer a\nrun 60s\nstatus\n");
    let causes: Vec<&str> = result.out.lines().filter(|line| line.contains("reprocessed:")).collect();
    assert_eq!(
        causes,
        ["group g · t-0: offsets 0 to 9 reprocessed: the share group delivered them again"],
        "{}",
        result.err
    );
}

#[test]
fn the_command_line_says_that_losses_with_acks_0_are_not_counted() {
    let script = "kafka-topics.sh --create --topic t\nproducer p --topic t --producer-property acks=0\n\
                  send p value=a\nsend p value=b\nrun 3s\n";
    let note = "Losses aren't counted for 2 records sent with acks=0";
    for arguments in [&["check", "-"][..], &["check", "-", "--json"], &["run", "-", "--show", "lost(p)"]] {
        assert!(terrarium(arguments, script).out.contains(note), "{arguments:?}");
    }
    assert!(run(&format!("{script}expect lost() = 0\n")).out.contains(note));
}

#[test]
fn a_run_reports_the_count_and_the_cause_of_a_loss() {
    let script = include_str!("../../www/scenarios/unclean-election.terra");
    let result = terrarium(&["run", "-", "--json", "--show", "lost()"], script);
    let object: serde_json::Value = serde_json::from_str(&result.out).expect("one object");
    let (lost, loss) = (&object["show"]["lost()"], &object["losses"][0]);
    assert!(lost.as_u64() > Some(100) && [&object["lost"], &loss["records"]] == [lost, lost], "{object}");
    assert_eq!((&loss["partition"], &loss["causes"]), (&"orders-0".into(), &serde_json::json!(["ForcedElection"])));
    let out = run(script).out;
    let line = out.lines().rev().nth(2).expect("a line before the summary");
    assert!(line.starts_with(&format!("Data loss: {lost} acknowledged records were lost from orders-0")), "{out}");
    assert!(line.contains("forced by an operator"), "{line}");
}

#[test]
fn an_allowed_loss_is_not_a_failure() {
    let script = include_str!("../golden/losses-on-purpose.terra");
    let without_allow: Vec<&str> = script.lines().filter(|line| !line.starts_with("allow ")).collect();
    for command in ["run", "check"] {
        let result = terrarium(&[command, "-", "--json"], script);
        assert!(result.status == 0 && result.out.contains("\"laws_broken\":[]"), "{}{}", result.out, result.err);
        let result = terrarium(&[command, "-", "--json"], &without_allow.join("\n"));
        assert!(
            result.status == 1 && result.out.contains("\"laws_broken\":[\"acked-lost\"]"),
            "{}{}",
            result.out,
            result.err
        );
    }
}

#[test]
fn a_script_is_read_however_an_editor_saves_it() {
    let script = "cluster --brokers 1 --date '2026-01-01 '\ncat <<END  \ncafé\nEND\nexpect output matches \"^café$\"\n\
                  consumer c --topic t --consumer-property \
                  key.deserializer=org.apache.kafka.common.serialization.StringDeserializer\n";
    let utf_16 =
        |order: fn(u16) -> [u8; 2]| -> Vec<u8> { format!("\u{feff}{script}").encode_utf16().flat_map(order).collect() };
    let file = test_dir("saved").join("story.terra");
    let expected = run(script);
    assert_eq!((expected.err.as_str(), expected.status), ("", 0), "{}", expected.out);
    for (form, bytes) in [
        ("UTF-16, little end first", utf_16(u16::to_le_bytes)),
        ("UTF-16, big end first", utf_16(u16::to_be_bytes)),
        ("UTF-8 with its mark", format!("\u{feff}{script}").into()),
        ("Windows", script.replace('\n', "\r\n").into()),
        ("an old Mac", script.replace('\n', "\r").into()),
        ("blanks behind END", script.replace("\nEND\n", "\nEND \t\n").into()),
    ] {
        fs::write(&file, bytes).expect("a script");
        let result = terrarium(&["run", file.to_str().expect("a path")], "");
        assert_eq!((result.out, result.status), (expected.out.clone(), 0), "{form}: {}", result.err);
    }
    let result = terrarium(&["run", "-"], " \n");
    assert_eq!((result.err.as_str(), result.status), ("stdin is empty: there is nothing to run\n", 0));
}

#[test]
fn json_output_is_a_single_object() {
    let script = "kafka-topics.sh --list\nexpect time() = 0s\nexpect laws hold\n";
    let result = terrarium(&["run", "-", "--json", "--seed", "9"], script);
    assert_eq!(result.out.lines().count(), 1);
    let object: serde_json::Value = serde_json::from_str(&result.out).expect("JSON");
    assert_eq!(object["seed"], 9);
    assert_eq!(object["expectations"], serde_json::json!({ "met": 1, "failed": 1 }));
    assert_eq!(object["laws_broken"], serde_json::json!([]));
    assert!(object["time_us"].as_u64() > Some(0) && object["messages"].as_u64() > Some(0));
    assert_eq!(object["trace_hash"].as_str().map(str::len), Some(16));
    assert_eq!(object.as_object().map(serde_json::Map::len), Some(6));
    assert_eq!(result.status, 1);
}

#[test]
fn the_trace_has_one_json_object_per_line() {
    let file = test_dir("trace").join("trace.jsonl");
    let script = "kafka-topics.sh --create --topic t\nproducer p --topic t\nsend p value=x\nrun until acked(p) = 1\n";
    let result = terrarium(&["run", "-", "--trace", file.to_str().expect("a path")], script);
    assert_eq!(result.status, 0);
    let text = fs::read_to_string(&file).expect("the trace");
    let events: Vec<serde_json::Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    for (index, event) in events.iter().enumerate() {
        assert_eq!(event["id"], index, "IDs increase");
        assert!(event["t"].is_u64() && event["kind"].is_string(), "{event}");
        assert!(event["cause"].as_u64().is_none_or(|cause| cause < index as u64), "a cause comes before: {event}");
        assert!(event.get("host").is_some() && event.get("name").is_some(), "{event}");
    }
    let kinds: Vec<&str> = events.iter().filter_map(|event| event["kind"].as_str()).collect();
    for kind in ["started", "commanded", "connecting", "connected", "sent", "received", "appended", "acknowledged"] {
        assert!(kinds.contains(&kind), "{kind} is missing from {kinds:?}");
    }
}

#[test]
fn until_shortens_or_extends_a_run() {
    let result = terrarium(&["run", "-", "--until", "5s"], "run 1s\nrun 5s\nexpect time() = 9s\n");
    assert!(result.out.starts_with("seed 1 · 5.000 s · "), "{}", result.out);
    assert_eq!(result.err, "stdin:3:1: not reached: --until ended the run at 5.000 s\n");
    assert_eq!(result.status, 0);
    let result = terrarium(&["run", "-", "--until", "4.5s"], "kafka-topics.sh --list\n");
    assert!(result.out.contains("seed 1 · 4.500 s · "), "{}", result.out);
    assert_eq!((result.status, result.err.as_str()), (0, ""));
}

#[test]
#[ignore = "CI tier"]
fn a_closed_output_pipe_does_not_affect_the_run() {
    let script: String = "status\n".repeat(20_000) + "expect time() = 1s\n";
    let mut child = Command::new(env!("CARGO_BIN_EXE_terrarium"))
        .args(["run", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    child.stdin.take().expect("a pipe").write_all(script.as_bytes()).expect("it reads");
    let mut first = [0; 7];
    child.stdout.take().expect("a pipe").read_exact(&mut first).expect("its first line");
    // The pipe is closed here.
    assert_eq!(&first, b"status\n");
    let output = child.wait_with_output().expect("it finishes");
    assert_eq!(output.status.code(), Some(1), "the exit status still reports the failed expectation");
    let err = String::from_utf8(output.stderr).expect("text");
    assert_eq!(err, "stdin:20001:1: expected time() = 1s, but time() is 3.000 s\n");
}

#[test]
fn the_wire_log_has_one_json_object_per_message() {
    let file = test_dir("wire").join("wire.jsonl");
    let script = "cluster --brokers 1\nkafka-topics.sh --create --topic t\nproducer p --topic t\nsend p key=k value=v\n\
                  close p\nrun 2s\n";
    let result = terrarium(&["run", "-", "--wire", file.to_str().expect("a path")], script);
    assert_eq!(result.status, 0, "{}", result.err);
    let text = fs::read_to_string(&file).expect("the wire log");
    let lines: Vec<serde_json::Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let requests: Vec<&str> = lines
        .iter()
        .filter(|line| line["kind"] == "request" && line["client"] == "p")
        .map(|line| line["api"].as_str().expect("a name"))
        .collect();
    // Like the Java producer, it bootstraps, gets a producer ID, and then connects to the leader.
    assert_eq!(requests, ["ApiVersions", "Metadata", "InitProducerId", "ApiVersions", "InitProducerId", "Produce"]);
    let produce = lines.iter().find(|line| line["api"] == "Produce" && line["kind"] == "request").expect("a Produce");
    let data = &produce["body"]["TopicData"][0]["PartitionData"][0];
    assert_eq!((&data["Index"], &data["Records"][0]["count"]), (&0.into(), &1.into()));
    assert_eq!((&produce["from"], &produce["to"], &produce["v"]), (&"client".into(), &"1".into(), &13.into()));
    // The client closes each connection first, and the broker follows when it notices.
    let involves_client = |line: &&serde_json::Value| line["from"] == "client" || line["to"] == "client";
    let closes: Vec<&serde_json::Value> =
        lines.iter().filter(|line| line["kind"] == "close").filter(involves_client).collect();
    assert_eq!((&closes[0]["from"], &closes[closes.len() - 1]["from"]), (&"client".into(), &"1".into()));
}

#[test]
#[ignore = "CI tier"]
fn search_prints_a_script_that_reproduces_the_failure() {
    let script = "cluster --brokers 1\nkafka-topics.sh --create --topic t\n";
    let load = "producer p --topic t --rate 5/s";
    let search = |file: &str, faults: &str, stdin: &str| {
        terrarium(&["explore", "--never", "lost(t) > 0", file, "--faults", faults, "--tries", "9"], stdin)
    };
    let mut session = kafka_terrarium::session::Session::start(script, 1).expect("a script");
    for line in ["run 7s", load] {
        session.command(line).expect("it is done");
    }
    let save = test_dir("search").join("night.save");
    fs::write(&save, session.to_save()).expect("a file");
    let found = search(save.to_str().expect("text"), "power-loss", "");
    assert!(found.status == 1 && found.out.contains("terrarium run FILE --seed 1\n"), "{}{}", found.out, found.err);
    assert!(run(&found.out).out.contains("1 of 1 expectations · laws broken: acked-lost"));
    assert_eq!(search("-", "crash", &format!("{script}{load}")).status, 0);
    for (result, message) in
        [(search("-", "crash", script), "no load"), (search("-", "fire", ""), "unknown kind of fault")]
    {
        assert!(result.status == 2 && result.err.contains(message), "{}", result.err);
    }
}

#[test]
fn a_breakpoint_stops_run_at_the_prompt() {
    let input = "kafka-topics.sh --create --topic t --replica-assignment 1:2\nbreak when leader changes\ncrash broker 1\n\
                 run 10m\nshow time() < 20s\nbreak remove 2\nbreak remove 1\nbreak list\n";
    let result = terrarium(&["sh"], input);
    let end =
        "changed from broker 1 to broker 2.\ntrue\nRemoved breakpoint 1: leader changes.\nNo breakpoints are set.";
    assert!(result.out.contains(end) && result.err.contains("unknown breakpoint 2"), "{}{}", result.out, result.err);
}

#[test]
#[ignore = "CI tier"]
fn an_incident_hides_its_cause_until_you_answer() {
    let case = kafka_terrarium::explore::IncidentCase::new(1);
    let (clue, repair) = (&case.par[0].line, case.repair.join("\n"));
    let input = format!("status\nscript\nrepair\n{clue}\nanswer {}\ncheck\n{repair}\ncheck\n", case.cause + 1);
    let result = terrarium(&["sick", "--seed", "1"], &input);
    let (before, after) = result.out.split_once("Correct! You used 1 command,").expect("the answer is right");
    for secret in ["--create", "law ", &case.explanation, &repair] {
        assert!(!before.contains(secret), "{before}");
    }
    assert!(after.contains(&case.explanation) && after.contains("Not fixed") && after.contains("Fixed"), "{after}");
}

#[test]
fn a_problem_in_a_tour_line_is_a_warning() {
    let result = run("cluster --brokers 1\nrun 1s\n#: step \"A\" --if lost() > 0\n#: > A caption.\n#: stop\n");
    let warnings: Vec<&str> = result.err.lines().filter_map(|line| Some(line.split_once(':')?.1)).collect();
    let expected = [
        "5:4: warning: unknown tour line `stop`: expected `cast`, `step`, or `>`",
        "3:4: warning: step \"A\" never happens: `lost() > 0` is never true",
    ];
    assert_eq!((result.status, warnings), (0, expected.to_vec()));
}

#[test]
fn a_lesson_without_steps_passes_its_check_with_warnings() {
    let result = terrarium(&["lesson", "check", "tests/released/lessons/8.3.lesson", "--seeds", "1"], "");
    assert_eq!((result.status, result.out.as_str()), (0, "tests/released/lessons/8.3.lesson: passed on 1 seed\n"));
    assert!(result.err.contains(": warning: the right answer depends on `leo(orders-1)`"), "{}", result.err);
}

#[test]
#[ignore = "CI tier"]
fn a_count_of_one_is_singular() {
    let compared = terrarium(&["compare", "joins", "--members", "1", "--partitions", "1"], "");
    assert!(compared.out.contains("that reads 1 partition (seed"), "{}", compared.out);
    let explored = terrarium(&["explore", "--seeds", "1"], "");
    assert!(explored.out.starts_with("1 seed from "), "{}", explored.out);
}

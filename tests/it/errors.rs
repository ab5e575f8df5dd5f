//! The error catalog: its files, its scenarios, and `terrarium explain`.

#![expect(clippy::disallowed_methods, reason = "the scenarios are files")]

use crate::cli::terrarium;
use kafka_terrarium::script::CommandResult;
use kafka_terrarium::session::Session;
use std::collections::BTreeSet;
use std::fs;
use terrarium_errors::html::CLIENTS;
use terrarium_errors::{
    MAX_BYTES, MESSAGES, Message, Role, SCENARIO_PARTS, Verdict, annotate, identify, message, messages_in,
};
use terrarium_sim::sim::logs;

pub(crate) const ERRORS_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/www/errors");

/// Each scenario's name and script.
pub(crate) fn scenarios() -> Vec<(&'static str, String)> {
    let names = BTreeSet::from_iter(MESSAGES.iter().flat_map(|it| it.article().causes).map(|cause| cause.scenario));
    names
        .into_iter()
        .map(|name| (name, fs::read_to_string(format!("{ERRORS_DIR}/{name}.terra")).expect(name)))
        .collect()
}

#[test]
fn every_message_is_complete() {
    fn has_no_cycle(effect: &Message, depth: usize) -> bool {
        depth < 12 && effect.meaning().follows.iter().all(|id| has_no_cycle(message(id).expect(id), depth + 1))
    }
    assert!(MESSAGES.len() >= 30);
    for entry in MESSAGES {
        let (id, meaning, article) = (entry.id, entry.meaning(), entry.article());
        assert!((1..=3).contains(&article.causes.len()) && has_no_cycle(entry, 0), "{id}");
        assert!(meaning.role == Role::Cause || meaning.look_in.is_some(), "{id}");
        assert!(entry.hides.iter().all(|other| !message(other).expect(other).hides.contains(&id)), "{id}");
        assert!(article.lessons.iter().all(|lesson| terrarium_course::lesson_source(lesson).is_some()), "{id}");
        for (client, text) in article.wording {
            assert!(CLIENTS.iter().any(|(known, _)| known == client), "{id}: {client}");
            assert!(identify(text).contains(&entry), "{id}: {text}");
        }
    }
    assert_eq!(
        fs::read_dir(ERRORS_DIR).unwrap().count(),
        scenarios().len() + 1,
        "only `pages` and the causes' scenarios"
    );
}

/// A cluster mode or a group protocol.
struct Variant {
    /// How advice says that it applies only here.
    name: &'static str,
    /// The log lines, tools, and settings that work only here.
    terms: &'static [&'static str],
}

const KRAFT: Variant = Variant {
    name: "KRaft mode",
    terms: &[
        "UNCLEAN",
        "Fencing broker",
        "fenced broker",
        "its session has timed out",
        "been granted",
        "DUPLICATE_BROKER",
        "kafka-metadata-quorum",
        "kafka-storage",
        "controller.quorum.",
        "broker.session.timeout.ms",
        "metadata.log.dir",
        "node.id",
        "`Elr`",
        "missing controllers",
    ],
};
const ZOOKEEPER: Variant = Variant {
    name: "ZooKeeper mode",
    terms: &[
        "leaderRecoveryState=RECOVERING",
        "Shutting down broker",
        "Broker failure callback",
        "zookeeper-shell",
        "`zookeeper.",
        "/brokers/ids",
    ],
};
const CLASSIC: Variant = Variant {
    name: "the classic protocol",
    terms: &[
        "Preparing to rebalance",
        "has left group",
        "has failed, removing",
        "removed dynamic members",
        "Adding new member",
        "consumer is being closed",
        "`session.timeout.ms",
        "raise the session timeout",
        "`heartbeat.interval.ms",
        "group.max.s",
        "group.min.s",
        "partition.assignment.strategy",
        "cooperative-sticky",
        "both assignors",
    ],
};
const CONSUMER: Variant = Variant {
    name: "`group.protocol=consumer`",
    terms: &[
        "Bumped group epoch",
        "joins the consumer group",
        "left the consumer group",
        "fenced from the group",
        "member session expired",
        "unreleased instance id",
        "consumer.session.timeout.ms",
        "group.consumer.",
    ],
};

/// The searches that work in both modes and with both protocols.
const UNIVERSAL_SEARCHES: [&str; 13] = [
    "Failed authentication",
    "is Denied",
    "Shrinking ISR",
    "Terminating process",
    "loading of .*__consumer_offsets",
    "as the txn coordinator",
    "Initialized transactionalId",
    "Completed rollback",
    "IOException",
    "FileSystemException",
    "AccessDenied",
    "NoSuchFile",
    "ERROR",
];

impl Variant {
    fn term_in(&self, text: &str) -> Option<&'static str> {
        self.terms.iter().copied().find(|term| text.contains(term))
    }
}

/// A message's checks and fixes, in the pieces that are shown together.
fn advice(entry: &Message) -> Vec<String> {
    let article = entry.article();
    let check = format!("{} {}", article.check, article.command.unwrap_or_default());
    let mut pieces = vec![check, entry.meaning().look_in.unwrap_or_default().into()];
    for cause in article.causes {
        pieces.extend([format!("{} {}", cause.clue.unwrap_or_default(), cause.sign), cause.fix.into()]);
    }
    pieces
}

#[test]
fn advice_for_one_mode_or_protocol_says_so_or_has_its_counterpart() {
    let mut problems = Vec::new();
    for (own, other) in [(KRAFT, ZOOKEEPER), (ZOOKEEPER, KRAFT), (CLASSIC, CONSUMER), (CONSUMER, CLASSIC)] {
        // A message that only one of them logs says so in the first words of its summary.
        let is_shared = |entry: &&Message| !entry.meaning().summary.split(',').next().unwrap().ends_with(own.name);
        for entry in MESSAGES.iter().filter(is_shared) {
            for text in advice(entry) {
                let is_covered = text.contains(own.name) || text.contains(other.name) || other.term_in(&text).is_some();
                let term = own.term_in(&text).filter(|_| !is_covered);
                problems.extend(term.map(|term| format!("{}: {term} needs {}: {text}", entry.id, own.name)));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn every_log_search_is_listed_with_where_it_works() {
    for command in MESSAGES.iter().filter_map(|entry| entry.article().command).filter(|it| it.starts_with("grep")) {
        for pattern in command.split('\'').nth(1).expect("the pattern is quoted").split('|') {
            let is_specific = [KRAFT, ZOOKEEPER, CLASSIC, CONSUMER].iter().any(|it| it.terms.contains(&pattern));
            assert!(is_specific || UNIVERSAL_SEARCHES.contains(&pattern), "check where real Kafka logs `{pattern}`");
        }
    }
}

#[test]
fn advice_to_raise_a_groups_session_timeout_names_the_brokers_limit() {
    for text in MESSAGES.iter().flat_map(advice).filter(|it| it.contains("raise the group's `consumer.session")) {
        assert!(text.contains("`group.consumer.max.session.timeout.ms` (broker default: 60 seconds)"), "{text}");
    }
}

/// What a scenario's processes logged and its tools printed.
#[derive(Default)]
struct Outcome {
    before_fix: BTreeSet<&'static str>,
    during_proof: BTreeSet<&'static str>,
    /// The lines that the Logs tab can't explain.
    unexplained: BTreeSet<String>,
    has_passed: bool,
}

fn run(script: &str, seed: u64) -> Outcome {
    // Running only the start of the script gives the state where a part begins.
    let [fix, _, proof] = SCENARIO_PARTS.map(|marker| script.find(marker).expect(marker));
    let [fix, proof, session] = [fix, proof, script.len()].map(|end| {
        let mut session = Session::start(&script[..end], seed).unwrap();
        session.run_lines(u64::MAX);
        session
    });
    let mut outcome =
        Outcome { has_passed: session.stopped().is_none() && session.summary().failed == 0, ..Outcome::default() };
    for line in logs::lines(fix.world()) {
        outcome.before_fix.extend(messages_in(&line).iter().map(|it| it.id));
    }
    for (index, output) in session.outputs().iter().enumerate() {
        let CommandResult::Tool(tool) = &output.said else { continue };
        let ids = Vec::from_iter(tool.combined_output().lines().flat_map(identify).map(|it| it.id));
        if index < fix.outputs().len() {
            outcome.before_fix.extend(ids);
        } else if index >= proof.outputs().len() {
            outcome.during_proof.extend(ids);
        }
    }
    for row in logs::lines(session.world()).map(annotate) {
        if row.line.at > proof.world().now() {
            outcome.during_proof.extend(messages_in(&row.line).iter().map(|it| it.id));
        }
        if row.explanation.is_empty() {
            outcome.unexplained.insert(row.line.message.chars().take(90).collect());
        }
    }
    outcome
}

fn check_scenarios(seed: u64) {
    let mut problems = BTreeSet::new();
    for (name, script) in scenarios() {
        let [start, end, _] = SCENARIO_PARTS.map(|marker| script.find(marker).expect(name));
        let has_fix = script[start..end].lines().any(|line| !line.is_empty() && !line.starts_with('#'));
        let unfixed = has_fix.then(|| run(&[&script[..start], SCENARIO_PARTS[0], &script[end..]].concat(), seed));
        let fixed = run(&script, seed);
        let mut require =
            |is_met: bool, problem: String| problems.extend((!is_met).then(|| format!("{name}: {problem}")));
        require(fixed.has_passed, "an expectation failed".into());
        for entry in MESSAGES {
            let id = entry.id;
            if entry.article().causes.iter().any(|cause| cause.scenario == name && cause.nearest.is_none()) {
                require(fixed.before_fix.contains(id), format!("nothing logs {id}"));
                require(!fixed.during_proof.contains(id), format!("the fix doesn't end {id}"));
                let needs_fix = unfixed.as_ref().is_none_or(|it| !it.has_passed || it.during_proof.contains(id));
                require(needs_fix, format!("{id} ends without the fix"));
            }
        }
        problems.extend(fixed.unexplained.iter().map(|line| format!("no explanation: {line}")));
    }
    assert!(problems.is_empty(), "seed {seed}:\n{}", Vec::from_iter(problems).join("\n"));
}

#[test]
#[ignore = "CI tier"]
fn each_cause_produces_its_message_and_its_fix_ends_it() {
    check_scenarios(1);
}

mod full_tier {
    #[test]
    #[ignore = "full tier"]
    fn the_causes_hold_on_other_seeds() {
        (2..=3).for_each(super::check_scenarios);
    }
}

/// The logs are from real clusters, in KRaft mode (Kafka 4.1.1) and in ZooKeeper mode (3.9.1), and from their Java
/// clients and kcat.
#[test]
fn a_healthy_log_raises_no_alarm() {
    let files = Vec::from_iter(fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings/healthy")).unwrap());
    assert!(files.len() >= 28);
    for path in files.into_iter().map(|file| file.unwrap().path()) {
        let explanation = terrarium_errors::explain(&fs::read_to_string(&path).unwrap()).unwrap();
        let urgent = explanation.findings.iter().find(|it| message(&it.id).unwrap().verdict == Verdict::ActNow);
        let suspected = explanation.quoted.iter().find(|line| line.is_unrecognized_error);
        assert_eq!((urgent, suspected), (None, None), "{path:?}");
    }
}

#[test]
fn the_command_explains_a_file_or_its_input() {
    let file = format!("{ERRORS_DIR}/pages/example.txt");
    let result = terrarium(&["explain", &file], "");
    assert!(
        result.out.starts_with("Start with the poll timeout.\n\nLikely cause\n") && result.status == 0,
        "{}",
        result.out
    );
    let log = fs::read_to_string(file).unwrap();
    let json: serde_json::Value = serde_json::from_str(&terrarium(&["explain", "-", "--json"], &log).out).unwrap();
    let first = &json["findings"][0];
    assert_eq!([&first["id"], &first["section"], &first["verdict"]], ["poll-timeout", "cause", "act-now"]);
    assert_eq!(json["lines"], log.lines().count());
    let excerpt = first["excerpt"].as_str().unwrap();
    assert!(excerpt.contains("poll timeout has expired") && log.contains(excerpt.trim_matches('…')), "{excerpt}");
    assert!(result.out.contains(&format!("\n    > {excerpt}\n")), "{}", result.out);
}

#[test]
fn the_command_lists_first_the_cause_that_the_line_points_to() {
    let log = "ERROR Not authorized to access group: billing";
    let text = terrarium(&["explain", "-"], log).out;
    assert!(text.contains("Common reasons:\n    - No access to the group\n"), "{text}");
    let json: serde_json::Value = serde_json::from_str(&terrarium(&["explain", "-", "--json"], log).out).unwrap();
    assert_eq!(json["findings"][0]["causes"][0]["title"], "No access to the group");
}

#[test]
fn the_command_says_when_the_log_cannot_tell_the_causes_apart() {
    for (log, conclusion, is_ambiguous, has_evidence) in [
        (
            "consumer poll timeout has expired",
            "The log can’t tell these causes apart: “A slow batch”, ",
            true,
            [false; 3],
        ),
        (
            "Connection to node -1 could not be established",
            "Line 1 narrows it down, but the log can’t tell",
            true,
            [true, true, false],
        ),
        (
            "Not authorized to access topics",
            "Line 1 points to this cause: “No access to the topic”.",
            false,
            [true, false, false],
        ),
    ] {
        assert!(terrarium(&["explain", "-"], log).out.contains(conclusion), "{log}");

        let json: serde_json::Value = serde_json::from_str(&terrarium(&["explain", "-", "--json"], log).out).unwrap();
        let finding = &json["findings"][0];
        assert_eq!(finding["ambiguous"], is_ambiguous, "{log}");
        assert_eq!(finding["evidence_line"].as_u64(), has_evidence[0].then_some(1), "{log}");
        assert_eq!([0, 1, 2].map(|n| finding["causes"][n]["has_evidence"] == true), has_evidence, "{log}");
    }
}

#[test]
fn a_consumer_logs_its_deserializers_and_then_the_record_that_it_cannot_read() {
    let mut session =
        Session::start(&fs::read_to_string(format!("{ERRORS_DIR}/wrong-format.terra")).unwrap(), 1).unwrap();
    session.run_lines(u64::MAX);
    let lines = Vec::from_iter(logs::lines(session.world()).filter(|line| line.message.contains("Deserializ")));
    let [client, application] = &lines[..] else { panic!("{lines:?}") };
    assert!(client.message.contains("Value Deserializers with error: Deserializers{keyDeserializer=org.apache."));
    assert!(application.message.contains("Error deserializing VALUE for partition orders-0 at offset 0. If needed"));
}

#[test]
fn the_command_says_why_it_cannot_read_a_log() {
    let huge = "x".repeat(MAX_BYTES + 1);
    for (arguments, input, problem) in [
        (&["explain"][..], "", "required arguments were not provided:\n  <FILE>"),
        (&["explain", "a", "b"], "", "unexpected argument 'b'"),
        (&["explain", "missing.log"], "", "cannot read missing.log"),
        (&["explain", "-"], "", "the log is empty"),
        (&["explain", "-"], &huge, "larger than 100 MB"),
    ] {
        let result = terrarium(arguments, input);
        assert!(
            result.err.contains(problem) && result.out.is_empty() && result.status == 2,
            "{problem}: {}",
            result.err
        );
    }
}

#[test]
fn a_producer_without_an_id_keeps_trying_a_wrong_address_until_its_record_expires() {
    let script = fs::read_to_string(format!("{ERRORS_DIR}/wrong-advertised-address.terra")).unwrap();
    for seed in 1..=5 {
        assert!(run(&script.replace("teaching", "datacenter"), seed).before_fix.contains("records-expired"), "{seed}");
    }
}

#[test]
fn a_wrapper_does_not_hide_the_detail_in_its_exception() {
    let log = "02:00:00 ERROR Cannot execute transactional method because we are in an error state\n\
        org.apache.kafka.common.errors.InvalidPidMappingException: rejected\n";
    for times in [1, 2] {
        let text = terrarium(&["explain", "-"], &log.repeat(times)).out;
        assert!(text.contains("Common reasons:\n    - An expired transactional ID\n"), "{text}");
    }
}

#[test]
fn a_finding_quotes_the_reason_at_the_end_of_its_line() {
    let tls = format!(
        "{} ssl://shop:9093/1: SSL handshake failed: {} certificate verify failed",
        "x".repeat(200),
        "y".repeat(80)
    );
    for (log, id, reason) in [
        (tls.as_str(), "tls-handshake-failed", "verify failed"),
        (
            "java.nio.file.FileSystemException: /mnt/kafka/a-0/0.log: Operation not permitted",
            "storage-failed",
            "permitted",
        ),
        ("mkdir: cannot create directory '/var/lib/kafka/a': Permission denied", "storage-failed", "denied"),
        (
            "java.lang.OutOfMemoryError: Java heap space\n\
            \tat org.apache.kafka.common.memory.MemoryPool$1.tryAllocate(MemoryPool.java:1)",
            "out-of-memory",
            "heap space",
        ),
    ] {
        let finding = terrarium_errors::explain(log).unwrap().findings.remove(0);
        assert!(finding.id == id && finding.excerpt.ends_with(reason), "{}: {}", finding.id, finding.excerpt);
    }
}

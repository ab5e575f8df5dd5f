//! Tests the search for faults that break a setup. docs/reference/experiments.md lists the known failures.

use kafka_terrarium::base::SimTime;
use kafka_terrarium::explore::{Counterexample, FaultKind, Options, Outcome, Search, suggested_goals};
use kafka_terrarium::script::{Runner, Script};

const LOSS: &str = "lost() > 0";
const THREE_REPLICAS: &str = "--replication-factor 3";
const SAFE_TOPIC: &str = "--replication-factor 3 --config min.insync.replicas=2";
const ACKS_1: &str = "--producer-property acks=1";

fn setup_script(topic: &str, rest: &str) -> String {
    format!(
        "cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=1\n\
         kafka-topics.sh --create --topic orders {topic}\nproducer p --topic orders --rate 10/s {rest}\n"
    )
}

fn options_with(faults: &[FaultKind], tries: u32) -> Options {
    Options { faults: faults.into(), tries, ..Options::default() }
}

fn finish(search: Result<Search, String>) -> Outcome {
    let mut search = search.expect("a search");
    std::iter::repeat_with(|| search.step().outcome).flatten().next().expect("it finishes")
}

fn search(script: &str, never: &str, options: Options) -> Outcome {
    finish(Search::new(script, 1, &[], never, options))
}

fn run_script(script: &str, seed: u64) -> Runner {
    let mut runner = Runner::new(Script::parse(script).expect("a script"), seed);
    runner.finish();
    runner
}

/// Unwraps the search result, and checks that it's short and replays to exactly the same moment.
fn expect_counterexample(outcome: Outcome) -> Counterexample {
    let Outcome::Found(found) = outcome else { panic!("{outcome:?}") };
    let runner = run_script(&found.script, found.seed);
    let summary = runner.summary();
    assert_eq!((runner.stopped(), summary.met, summary.failed, summary.time), (None, 1, 0, found.at), "{found:?}");
    assert!(found.lines <= 8 && found.lines as usize == runner.script().lines.len(), "{}", found.script);
    found
}

#[test]
#[ignore = "CI tier"]
fn known_failures_shrink_to_at_most_8_lines() {
    use FaultKind::{Client, Crash, Cut, PowerLoss, Stop};
    let unclean = "--replication-factor 2 --config unclean.leader.election.enable=true";
    let consumer = "\nconsumer c --topic orders --group g --work 90ms";
    for (topic, rest, never, kinds, fault, cause) in [
        (SAFE_TOPIC, ACKS_1, LOSS, &[Cut][..], "cut leader(orders-0)", "due to acks=1"),
        ("", "", LOSS, &[Crash, PowerLoss], "power-loss leader(orders-0)", "a power loss before a flush"),
        (THREE_REPLICAS, "", LOSS, &[Cut, PowerLoss], "power-loss", "a power loss before a flush"),
        (SAFE_TOPIC, "", LOSS, &[PowerLoss], "power-loss", "a power loss before a flush"),
        (unclean, "", LOSS, &[Stop], "stop leader(orders-0)", "unclean.leader.election.enable=true"),
        (SAFE_TOPIC, consumer, "duplicates(g) > 0", &[Client], "crash consumer c", "duplicates(g) is"),
        (&SAFE_TOPIC.replace("=2", "=3"), "", "failed(p) > 0", &FaultKind::ALL, "at 10s stop", "failed(p) is"),
    ] {
        let script = setup_script(topic, rest);
        let found = expect_counterexample(search(&script, never, options_with(kinds, 150)));
        assert!(found.needs_faults && found.script.contains(fault) && found.sentence.contains(cause), "{found:?}");
        assert!(script.lines().all(|line| found.script.contains(line.trim())), "the setup is kept: {found:?}");
    }
}

#[test]
#[ignore = "CI tier"]
fn an_unsuccessful_search_reports_what_it_tried() {
    let outcome = search(&setup_script(SAFE_TOPIC, ""), LOSS, options_with(&[FaultKind::Crash], 24));
    let Outcome::Nothing(message) = outcome else { panic!("{outcome:?}") };
    let tried = "Nothing made lost() > 0 true in 24 tries on 4 seeds: 4 with no added faults, 8 with 1 fault, 6 with 2 faults, \
                 6 with 3 faults. The kinds of faults were crash,";
    assert!(message.starts_with(tried) && message.contains("isn't proof"), "{message}");
    for tries in 1..=8 {
        let outcome =
            search(&setup_script("", "--producer-property acks=0"), LOSS, options_with(&[FaultKind::Slow], tries));
        assert!(matches!(&outcome, Outcome::Nothing(message) if message.contains("p has acks=0")), "{outcome:?}");
    }
}

#[test]
fn an_unsuitable_setup_is_rejected_with_a_reason() {
    for (script, never, reason) in [
        ("kafka-topics.sh --create --topic t".into(), LOSS, "has no load"),
        (setup_script("", "\nkafka-topics.sh --create --topic idle"), "lost(idle) > 0", "--topic idle --rate"),
        (setup_script("", ""), "lost(order) > 0", "no topic order"),
        (setup_script("", ""), "leader(order-0) = none", "no partition order-0"),
        (setup_script("", ""), "duplicates(g) > 0", "no group g"),
        (setup_script("--replication-factor 4", ""), LOSS, "fails at line 2"),
        (setup_script("--config max.message.bytes=10", ""), LOSS, "broken without faults"),
        (setup_script("", "\ncrash broker 9"), LOSS, "stops at line 4"),
    ] {
        let outcome = search(&script, never, options_with(&FaultKind::ALL, 2));
        assert!(matches!(&outcome, Outcome::Unfit(said) if said.contains(reason)), "{never}: {outcome:?}");
    }
    for never in ["", "lost()", "laws hold", "lost() > 0 x", "lost() > 0\nstatus"] {
        assert!(Search::new("", 1, &[], never, Options::default()).is_err(), "{never}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_session_that_lost_records_shrinks_to_the_cause() {
    let commands = [
        (7_123_456, "consumer c --topic orders"),
        (9_000_001, "kafka-topics.sh --describe"),
        (11_500_000, "kafka-topics.sh --create --topic other"),
        (13_000_000, "kafka-console-producer.sh --topic other"),
        (14_000_000, "input it's #1"),
        (15_000_000, "input --end"),
        (17_300_000, "pause broker 3"),
        (19_300_000, "resume broker 3"),
        (23_456_789, "power-loss broker 2"),
        (25_000_000, "show lost()"),
        (26_000_000, "at 41s start broker 2"),
    ];
    let commands = commands.map(|(at, line)| (SimTime(at), line.to_owned()));
    let script = setup_script("--replica-assignment 2", "");
    let found = expect_counterexample(finish(Search::new(&script, 5, &commands, "acked-lost", Options::default())));
    let end =
        "at 10s power-loss leader(orders-0)  # broker 2\nat 10s start broker 2\nrun until not law(acked-lost) holds";
    assert_eq!(found.script, format!("{}\n{end}\n", script.trim()));
    assert!(!found.needs_faults && found.sentence.starts_with("Your own commands break it"), "{found:?}");
}

#[test]
fn records_from_a_file_count_as_load() {
    let script = "cluster --brokers 1 --controllers 1\n$ bin/kafka-topics.sh --create \\\n  --topic t # one\nrun 5s\n\
                  cat <<E > f.txt\na\nE\nkafka-console-producer.sh --topic t < f.txt\ncrash broker 9\nexpect error 'no broker'\n";
    let found = expect_counterexample(search(script, LOSS, options_with(&[FaultKind::Disk], 20)));
    assert!(found.script.contains(" cat <<E > f.txt\na\nE\n") && found.script.contains("replace disk"), "{found:?}");
}

#[test]
#[ignore = "CI tier"]
fn conditions_during_client_startup_are_ignored() {
    let script = setup_script(SAFE_TOPIC, "\nconsumer c --topic orders --group g --work 90ms --commit first");
    assert!(expect_counterexample(search(&script, "state(g) != Stable", Options::default())).needs_faults);
    let found = expect_counterexample(search(&script, "unprocessed(g) > 0", Options::default()));
    assert!(found.sentence.starts_with("This setup is broken without faults."), "{found:?}");
}

#[test]
fn losses_are_counted_by_topic() {
    let rest = "\nkafka-topics.sh --create --topic p --replica-assignment 1\nsend p topic=p value=a\nrun 5s\n\
                power-loss broker 2\nstart all\nrun 20s\nexpect lost(orders) > 0 and lost(orders) = lost(p) and lost(topic p) = 0";
    let runner = run_script(&setup_script("--replica-assignment 2", rest), 1);
    assert_eq!((runner.summary().met, runner.summary().failed), (1, 0));
    let conditions: Vec<String> = suggested_goals(runner.world()).into_iter().map(|promise| promise.never).collect();
    assert_eq!(conditions[..3], ["lost(orders) > 0", "lost(topic p) > 0", "failed(p) > 0"]);
}

#[test]
fn a_stopped_search_returns_its_best_result_so_far() {
    let options = options_with(&[FaultKind::PowerLoss], 50);
    let mut search = Search::new(&setup_script("", ""), 1, &[], LOSS, options).expect("a search");
    while matches!(search.stop(), Outcome::Nothing(_)) {
        assert_eq!(search.step().outcome, None);
    }
    expect_counterexample(search.stop());
}

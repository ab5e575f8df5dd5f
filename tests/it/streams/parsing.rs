//! Tests that invalid commands and invalid member data cause errors rather than panics.

use kafka_terrarium::base::{Rng, TopicPartition};
use kafka_terrarium::script::Script;
use kafka_terrarium::streams::TaskId;
use kafka_terrarium::streams::protocol::{AssignmentInfo, RUNNING, SubscriptionInfo};

#[test]
fn an_invalid_line_gets_an_error_that_explains_the_fix() {
    for (flags, expected) in [
        ("--group-by key --count", "missing flag: expected `--from TOPIC`"),
        ("--from in --count", "`--count` must come after `--group-by`"),
        ("--from in --group-by key --to out", "missing `--count` or `--sum`"),
        ("--from in --group-by customer --count", "a JSON field such as `value.amount`"),
        ("--from in --filter value", "invalid condition `value`"),
        ("--from in --group-by key --window 0s --count", "expected at least 1ms"),
        ("--from in --to in", "also reads it, so it would loop forever"),
        ("--from in --join in", "already been registered"),
        ("--from in --property commit.intervall.ms=1", "did you mean commit.interval.ms?"),
        ("--from in --property processing.guarantee=exactly_once", "at_least_once, exactly_once_v2"),
        ("--from in --exactly-once --property commit.interval.ms=30000", "transaction.timeout.ms=10000 is less"),
        ("--from in --property num.stream.threads=2", "isn't simulated"),
    ] {
        let error = Script::parse(&format!("streams app {flags}\n")).expect_err(flags).to_string();
        assert!(error.contains(expected), "{flags}: {error}");
    }
}

#[test]
#[ignore = "CI tier"]
fn random_words_never_panic_the_parser() {
    let words = "--filter --map --split-words --repartition --join --group-by --window --grace --count --sum --store \
                 --to --instances --exactly-once --property key value.a value. lower(key) upper( é= key=value '=é' \
                 'value>é' 1s 0 99999999999h commit.interval.ms=9223372036854775807 replication.factor=-9";
    let (words, mut rng): (Vec<&str>, _) = (words.split_whitespace().collect(), Rng::stream(1, "words"));
    let mut parsed_count = 0;
    for _ in 0..5_000 {
        let line: Vec<&str> = (0..1 + rng.below(5)).map(|_| words[rng.below(words.len() as u64) as usize]).collect();
        parsed_count += usize::from(Script::parse(&format!("streams app --from in {}\n", line.join(" "))).is_ok());
    }
    assert!(parsed_count > 50, "{parsed_count}");
}

#[test]
fn user_data_round_trips_and_corrupt_data_does_not_panic() {
    let (mut rng, task) = (Rng::stream(1, "user data"), TaskId { subtopology: 1, partition: 2 });
    let subscription = SubscriptionInfo { process: rng.uuid(), offset_sums: [(task, RUNNING)].into(), unique: 7 };
    let standby = [(task, vec![TopicPartition::new("words", 2)])].into();
    let assignment = AssignmentInfo { active: vec![task, task], standby, error: 0, next_rebalance_ms: 5 };
    let encoded = [subscription.encode(), assignment.encode()];
    assert_eq!(
        (SubscriptionInfo::decode(&encoded[0]), AssignmentInfo::decode(&encoded[1])),
        (Some(subscription), Some(assignment))
    );
    for _ in 0..5_000 {
        let mut bytes = encoded[rng.below(2) as usize].to_vec();
        let at = rng.below(bytes.len() as u64) as usize;
        bytes[at] = rng.below(256) as u8;
        bytes.truncate(at + rng.below(100) as usize);
        let decoded = (SubscriptionInfo::decode(&bytes).is_some(), AssignmentInfo::decode(&bytes).is_some());
        assert!(bytes.len() >= 28 || decoded == (false, false));
    }
}

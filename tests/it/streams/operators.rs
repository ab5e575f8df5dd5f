//! Tests the results of each operator.

use super::{CLUSTER, run_and_check};

/// Sends records, then starts an application that emits each result immediately. `expectations` checks what a consumer
/// received.
fn check_pipeline(sends: &[&str], operators: &str, expectations: &str) {
    let sends: String = sends.iter().map(|record| format!("send p {record}\nrun 50ms\n")).collect();
    let script = format!(
        "{CLUSTER}kafka-topics.sh --create --topic in\nkafka-topics.sh --create --topic table\n\
         kafka-topics.sh --create --topic out\nproducer p --topic in\nrun 2s\n{sends}run 1s\n\
         streams app --from in {operators} --to out --property statestore.cache.max.bytes=0\n\
         consumer c --topic out --consumer-property auto.offset.reset=earliest\nrun 6s\n{expectations}\n"
    );
    run_and_check(&script, 1);
}

#[test]
fn a_plain_count_writes_one_record_per_key_per_commit() {
    let script = "cluster --brokers 3 --controllers 1\nkafka-topics.sh --create --topic orders --partitions 3\n\
                  kafka-topics.sh --create --topic counts\nproducer p --topic orders --burst 200/1h --keys uniform:4\n\
                  streams app --from orders --group-by key --count --to counts --instances 2\n\
                  run until counted(app) = 200 within 20s\nexpect leo(counts-0) = 0\nrun 30s\n\
                  expect leo(counts-0) = 4 and lag(app) = 0 and overcount(app) = 0\n\
                  expect tasks(app-1) != {} and tasks(app-2) != {}\n\
                  kafka-topics.sh --describe --topic app-counts-changelog\n\
                  expect output matches \"PartitionCount: 3.*cleanup.policy=compact\"\n";
    run_and_check(script, 1);
}

#[test]
fn a_filter_compares_numbers_as_numbers_and_a_map_takes_a_field() {
    let sends = [r#"value='{"n":9,"who":"anna"}'"#, r#"value='{"n":10,"who":"ben"}'"#, "value=broken", "key=k"];
    check_pipeline(&sends, "--filter 'value.n >= 10' --map 'value=upper(value.who)'", "expect sequence(c) = {BEN}");
}

#[test]
fn words_are_counted_through_a_repartition_topic() {
    let expectations = "expect sequence(c) = {\"1\",\"1\",\"2\",\"3\"} and count(app, to) = 3 and count(app, be) = 1\n\
                expect count(app, not) = 0 and leo(app-counts-repartition-0) = 4 and tasks(app-1) = {0_0,1_0}";
    check_pipeline(&["value='To be, to'", "value=to"], "--split-words --group-by value --count", expectations);
}

#[test]
fn a_sum_skips_records_without_a_key_or_a_number() {
    let sends = ["key=a value=5", "value=100", "key=a value=many", "key=a value=-2", "key=b value=7"];
    check_pipeline(&sends, "--group-by key --sum value", "expect count(app, a) = 3 and counted(app) = 10");
}

#[test]
fn a_join_sees_the_table_as_it_was_at_the_time_of_the_record() {
    let sends = [
        "key=a value=early",
        "topic=table key=a value=Oslo",
        "key=a value=tea",
        "key=b value=unknown",
        "topic=table key=a value=Rome",
        "key=a value=milk",
        "topic=table key=a",
        "key=a value=late",
    ];
    check_pipeline(&sends, "--join table", "expect sequence(c) = {\"tea,Oslo\",\"milk,Rome\"}");
}

#[test]
fn a_field_of_the_table_can_be_grouped_by() {
    let sends = [
        r#"topic=table key=a value='{"city":"Oslo"}'"#,
        r#"topic=table key=b value='{"city":"Oslo"}'"#,
        r#"value='{"who":"a","amount":3}'"#,
        r#"value='{"who":"b","amount":4}'"#,
    ];
    let operators = "--map key=value.who --join table --group-by value.city --sum value.amount";
    check_pipeline(&sends, operators, "expect count(app, Oslo) = 7 and overcount(app) = 0");
}

#[test]
fn a_window_accepts_late_records_until_its_grace_period_ends() {
    let sends = [1_000, 9_999, 11_999, 5_000, 12_000, 6_000].map(|at| format!("key=a value=x timestamp={at}"));
    let expectations = "expect count(app, \"a@0/10000\") = 3 and count(app, \"a@10000/20000\") = 2 and delivered(c) = 5\n\
                kafka-topics.sh --describe --topic app-counts-changelog\n\
                expect output matches \"cleanup.policy=compact,delete.*retention.ms=86412000\"";
    check_pipeline(
        &sends.each_ref().map(String::as_str),
        "--group-by key --window 10s --grace 2s --count",
        expectations,
    );
}

#[test]
fn an_application_exits_if_its_source_is_missing_or_not_copartitioned() {
    let script = format!(
        "{CLUSTER}kafka-topics.sh --create --topic two --partitions 2\nkafka-topics.sh --create --topic one\n\
         streams a --from none --group-by key --count\nstreams b --from two --join one\nrun 5s\n\
         expect state(instance a-1) = error and state(instance b-1) = error\n\
         kafka-topics.sh --create --topic none\nrestart instance a-1\nrun until tasks(a-1) = {{0_0}} within 60s\n"
    );
    let runner = run_and_check(&script, 1);
    let (host, _) = runner.world().instances("b").next().expect("it was started");
    let details = runner.world().process_report(host).expect("it is an instance").details;
    assert!(details[0].1.ends_with("Topics not co-partitioned: [{one=1, two=2}]"), "{details:?}");
}

#[test]
fn an_application_exits_if_its_changelog_has_the_wrong_partition_count() {
    let script = format!(
        "{CLUSTER}kafka-topics.sh --create --topic in\n\
         kafka-topics.sh --create --topic app-counts-changelog --partitions 2\n\
         streams app --from in --group-by key --count\nrun 5s\nexpect state(instance app-1) = error\n"
    );
    let runner = run_and_check(&script, 1);
    let (host, _) = runner.world().instances("app").next().expect("it was started");
    let details = runner.world().process_report(host).expect("it is an instance").details;
    assert!(details[0].1.ends_with("has invalid partitions: expected: 1; actual: 2"), "{details:?}");
}

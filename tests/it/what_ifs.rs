//! Tests what a what-if says: the difference, its cause, and the table of events.

use kafka_terrarium::base::{SimDuration, SimTime, TopicPartition};
use kafka_terrarium::session::Session;
use kafka_terrarium::view::{Branches, Comparison, Goal, MarkKind, Owner, Pair, PairResponse, Watch, WhatIf};
use terrarium_model::scenarios::{STORY_SEED, Scenario};
use terrarium_model::scene::Tone;

/// Runs a scenario from the gallery, followed by the lines in `more`.
fn scenario(name: &str, more: &str) -> Branches {
    let scenario = Scenario::named(name).expect("the gallery has it");
    let session = Session::start(&format!("{}\n{more}\n", scenario.script), STORY_SEED);
    Branches::new(Watch::start(session.expect("a valid script")))
}

/// Returns the moment that the form suggests: a second before the first fault, or else the end.
fn suggested_time(branches: &Branches) -> SimTime {
    let mut marks = branches.open().chronicle.marks().iter();
    let fault = marks.find(|mark| matches!(mark.kind, MarkKind::Fault | MarkKind::Crash));
    fault.map_or(branches.open().end(), |mark| mark.at - SimDuration::from_secs(1))
}

fn compare(mut branches: Branches, what_if: &WhatIf) -> Result<Comparison, String> {
    branches.what_if(what_if);
    assert!(branches.seek(Goal::WhatIf));
    while branches.continue_seek(Goal::WhatIf, u64::MAX).is_none() {}
    branches.list().refused.map_or(Ok(()), Err)?;
    let mut pair = Pair::of_branches(&branches, branches.list().pair().expect("two branches")).expect("both exist");
    match std::iter::repeat_with(|| pair.prepare()).flatten().next() {
        Some(PairResponse::Opened(comparison, ..)) => Ok(*comparison),
        other => panic!("expected a comparison, found {other:?}"),
    }
}

/// Changes a setting at the suggested time.
fn compare_setting(branches: Branches, owner: Owner, name: &str, value: &str) -> Comparison {
    let what_if = WhatIf::setting(suggested_time(&branches), owner, name, value);
    compare(branches, &what_if).expect("a valid setting")
}

/// Gives a client a setting from its start.
fn compare_setting_from_start(branches: Branches, owner: Owner, name: &str, value: &str) -> Comparison {
    compare(branches, &WhatIf::setting(SimTime::ZERO, owner, name, value)).expect("a valid setting")
}

/// Runs a command at the suggested time.
fn compare_command(branches: Branches, line: &str) -> Comparison {
    let what_if = WhatIf::command(suggested_time(&branches), line);
    compare(branches, &what_if).expect("a valid command")
}

fn producer(name: &str) -> Owner {
    Owner::Producer(name.into())
}

fn tones(comparison: &Comparison) -> [Tone; 2] {
    comparison.sides.each_ref().map(|side| side.result.as_ref().expect("a result").1)
}

/// Checks the headline, and that the detail contains `cause`. In `headline`, `8..11` stands for a number in that range.
#[track_caller]
fn assert_verdict(comparison: &Comparison, headline: &str, cause: &str) {
    let expected = format!("In this run, {headline}");
    let [expected, found] = [&expected, &comparison.sentence].map(|text| Vec::from_iter(text.split_whitespace()));
    let matches = |(expected, found): (&&str, &&str)| match (expected.split_once(".."), found.parse::<f64>()) {
        (Some((min, max)), Ok(n)) => {
            (min.parse::<f64>().expect("a number")..=max.parse().expect("a number")).contains(&n)
        }
        _ => expected == found,
    };
    let is_match = expected.len() == found.len() && expected.iter().zip(&found).all(matches);
    assert!(is_match && comparison.detail.contains(cause), "{}\n{}", comparison.sentence, comparison.detail);
}

#[test]
#[ignore = "CI tier"]
fn a_lucky_run_does_not_make_a_weak_acks_setting_look_safe() {
    let acks_one = compare_setting(scenario("leader-crash", ""), producer("shop"), "acks", "1");
    assert_verdict(
        &acks_one,
        "`acks=1` didn’t wait for the followers, but happened to lose no orders.",
        "The new leader already had every acknowledged order. `acks=1` can lose orders",
    );
    assert_eq!(tones(&acks_one), [Tone::Quiet; 2]);
    let rows = Vec::from_iter(acks_one.contrasts.iter().map(|row| row.sides.clone()));
    assert_eq!(rows, [["", "`acks=1`"]], "writes stop and resume on both sides");
    let acks_zero = compare_setting(scenario("leader-crash", ""), producer("shop"), "acks", "0");
    assert_verdict(&acks_zero, "`acks=0` sent orders without waiting for any broker.", "without being counted as lost");
}

#[test]
#[ignore = "CI tier"]
fn a_second_crash_is_measured_by_the_producer_that_waited_longest() {
    let faults = "run 5s\ncrash leader(orders-0)\nrun until epoch(orders-0) > 0\nrun 1500ms\ncrash leader(orders-0)\nrun 60s\nstart all\nrun 20s";
    let branches = scenario("first", faults);
    assert_eq!(branches.open().chronicle.outages(&TopicPartition::new("orders", 0)).len(), 2);
    assert_verdict(
        &compare_setting(branches, Owner::Topic("orders".into()), "min.insync.replicas", "1"),
        "`checkout` stalled for 65..75 s with `min.insync.replicas=2` and stalled for 14..24 s with `min.insync.replicas=1`.",
        "the ISR had 1 replica, but 2 were required",
    );
}

#[test]
#[ignore = "CI tier"]
fn with_two_brokers_down_only_acks_1_keeps_writing() {
    let branches = scenario("first", "run 2s\ncrash broker 2\ncrash broker 3\nrun 25s");
    let comparison = compare_setting(branches, producer("checkout"), "acks", "1");
    assert_verdict(
        &comparison,
        "`checkout` stalled for at least 24..25 s with `acks=all` and stalled for 7..13 s with `acks=1`.",
        "the ISR had 1 replica, but 2 were required. With `acks=1`, consumers can’t read",
    );
    assert_eq!(tones(&comparison), [Tone::Bad, Tone::Quiet]);
}

#[test]
#[ignore = "CI tier"]
fn a_setting_that_never_took_effect_is_not_a_tie() {
    let branches = scenario("first", "crash broker 2\ncrash broker 3\nrun 12s");
    let what_if = WhatIf::setting(branches.open().end(), producer("checkout"), "acks", "1");
    assert_verdict(
        &compare(branches, &what_if).expect("it runs"),
        "`checkout` never got its new setting.",
        "an earlier time",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_blocked_producer_is_named_even_if_another_one_keeps_writing() {
    let branches = scenario("first", "crash broker 2\nrun 14s");
    let what_if = WhatIf::setting(branches.open().end(), Owner::Topic("orders".into()), "min.insync.replicas", "3");
    let comparison = compare(branches, &what_if).expect("it runs");
    let rows = Vec::from_iter(comparison.contrasts.iter().map(|row| row.sides.join(" / ")));
    assert!(!rows.iter().any(|row| row.contains("Still no writes") && row.contains(" stop")), "{rows:?}");
    assert_verdict(
        &comparison,
        "after 25..26 s, `checkout` never stalled with `min.insync.replicas=2` and stalled for at least 18..20 s with \
         `min.insync.replicas=3`.",
        "With `min.insync.replicas=3`, the ISR had 2 replicas, but 3 were required",
    );
}

#[test]
#[ignore = "CI tier"]
fn another_producers_losses_are_not_blamed_on_acks_all() {
    assert_verdict(
        &compare_setting(scenario("leader-cut-off", ""), producer("careful"), "acks", "1"),
        "`careful` lost no orders with `acks=all` and 55..65 with `acks=1`.",
        "before its followers had them. `careful` stalled for",
    );
}

#[test]
#[ignore = "CI tier"]
fn an_order_that_only_the_crashed_leader_has_is_lost() {
    let script = "cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic orders --replica-assignment 1:2:3
producer shop --topic orders --command-property acks=1
send shop value=tea
run 5s
cut broker 1 broker 2
cut broker 1 broker 3
run 600ms
send shop value=bread
run 500ms
crash broker 1
";
    let branches = Branches::new(Watch::start(Session::start(script, 1).unwrap()));
    assert_verdict(
        &compare_setting(branches, producer("shop"), "acks", "all"),
        "Kafka lost 1 order with `acks=1` and none with `acks=all`.",
        "a new leader took over without every acknowledged write",
    );

    let with_kiosk = script
        .replace("run 5s", "producer kiosk --topic orders --command-property acks=1\nsend kiosk value=milk\nrun 5s")
        .replace("run 500ms", "send kiosk value=rice\nrun 500ms");
    let branches = Branches::new(Watch::start(Session::start(&with_kiosk, 1).unwrap()));
    assert_verdict(
        &compare_setting(branches, producer("shop"), "acks", "all"),
        "`shop` lost 1 order with `acks=1` and none with `acks=all`.",
        "a new leader took over without every acknowledged write",
    );
}

#[test]
#[ignore = "CI tier"]
fn an_outage_is_not_over_while_a_producer_is_blocked() {
    let branches = scenario("first", "crash broker 2\nrun 14s");
    let what_if = WhatIf::command(branches.open().end(), "crash broker 1");
    assert_verdict(
        &compare(branches, &what_if).expect("it runs"),
        "after 25..26 s, `checkout` never stalled without broker 1’s crash and stalled for at least 18..30 s with it.",
        "the ISR had 1 replica, but 2 were required",
    );
}

#[test]
#[ignore = "CI tier"]
fn an_outage_names_its_cause() {
    assert_verdict(
        &compare_command(scenario("first", ""), "crash broker 1"),
        "`kiosk` never stalled without broker 1’s crash and stalled for 7..12 s with it.",
        "the controller waited for broker 1’s heartbeat",
    );
    assert_verdict(
        &compare_command(scenario("leader-crash", ""), "crash broker 2"),
        "`shop` stalled for 7..12 s without broker 2’s crash and stalled for at least 19..30 s with it.",
        "the controller quorum had no majority",
    );
}

#[test]
#[ignore = "CI tier"]
fn stopping_a_client_is_neither_a_tie_nor_an_improvement() {
    assert_verdict(
        &compare_command(scenario("leader-crash", ""), "crash producer shop"),
        "consumers could read 390..600 new orders without the producer’s crash and none with it.",
        "`shop` wasn’t running",
    );
    assert_verdict(
        &compare_command(scenario("leader-crash", ""), "crash consumer billing"),
        "`billing` stalled for 7..12 s without the consumer’s crash and stalled for at least 48..60 s with it.",
        "`billing` wasn’t running",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_session_timeout_decides_how_long_a_group_stalls() {
    let branches = scenario("first", "run 2s\ncrash consumer bill-1\nrun 5s");
    assert_verdict(
        &compare_setting(branches, Owner::Consumer("bill-1".into()), "session.timeout.ms", "10000"),
        "`billing` stalled for 42..49 s with `session.timeout.ms=45000` and stalled for 8..17 s with \
         `session.timeout.ms=10000`.",
        "the coordinator waited for `bill-1`’s session to expire",
    );
}

#[test]
#[ignore = "CI tier"]
fn duplicate_writes_and_latency_are_differences() {
    assert_verdict(
        &compare_setting_from_start(scenario("retry-duplicates", ""), producer("plain"), "enable.idempotence", "true"),
        "retries duplicated 1 order with `enable.idempotence=false` and none with `enable.idempotence=true`.",
        "resent a batch that was already stored",
    );
    assert_verdict(
        &compare_setting(scenario("leader-crash", ""), producer("shop"), "linger.ms", "200"),
        "writes took about 5..10 ms with `linger.ms=5` and 200..210 ms with `linger.ms=200`.",
        "`shop` waited longer to fill each batch",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_setting_without_an_effect_is_a_tie_that_mentions_the_shared_outage() {
    assert_verdict(
        &compare_setting(scenario("leader-crash", ""), producer("shop"), "batch.size", "20000"),
        "clients got about the same results with `batch.size=16384` as with `batch.size=20000`.",
        "`shop` stalled for",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_longer_outage_is_blamed_on_what_only_that_side_has() {
    assert_verdict(
        &compare_setting(scenario("rack-loss", ""), Owner::Topic("orders".into()), "min.insync.replicas", "3"),
        "`shop` stalled for 8..12 s with `min.insync.replicas=2` and stalled for 14..19 s with `min.insync.replicas=3`.",
        "the ISR had 2 replicas, but 3 were required",
    );
}

#[test]
fn a_cluster_without_clients_gets_no_verdict() {
    let comparison = compare_command(scenario("one-broker", ""), "crash broker 1");
    assert_verdict(&comparison, "no clients were running to notice a difference.", "Add a producer");
}

#[test]
#[ignore = "CI tier"]
fn a_setting_is_not_blamed_for_the_restart_that_applies_it() {
    let comparison = compare_setting(
        scenario("poll-too-slow", "run 9s"),
        Owner::Group("billing".into()),
        "max.poll.interval.ms",
        "30000",
    );
    let headline = "the restart that applied the setting may have caused the difference.";
    assert_verdict(&comparison, headline, "from its start");
    assert!(!comparison.detail.contains("heartbeats"), "{}", comparison.detail);
    assert_verdict(
        &compare_setting(scenario("retry-duplicates", ""), producer("plain"), "linger.ms", "6"),
        headline,
        "from its start",
    );
    assert_eq!(tones(&comparison), [Tone::Quiet; 2]);
}

#[test]
#[ignore = "CI tier"]
fn a_forced_election_is_not_blamed_on_the_setting() {
    let (orders, name) = (Owner::Topic("orders".into()), "unclean.leader.election.enable");
    let detail = compare_setting(scenario("unclean-election", ""), orders, name, "true").detail;
    assert!(detail.starts_with("With `unclean.leader.election.enable=false`, an operator forced"), "{detail}");
}

#[test]
#[ignore = "CI tier"]
fn outages_add_up_and_a_lower_min_isr_names_its_risk() {
    assert_verdict(
        &compare_setting(scenario("slow-followers", ""), Owner::Topic("orders".into()), "min.insync.replicas", "1"),
        "`shop` stalled for 18..20 s with `min.insync.replicas=2` and stalled for 10..12 s with `min.insync.replicas=1`.",
        "`min.insync.replicas=1` can lose acknowledged orders",
    );
}

const OPEN_TRANSACTION: &str = "kafka-topics.sh --create --topic orders
producer tx --topic orders --command-property transactional.id=t1
producer shop --topic orders --rate 1/s
consumer rc --topic orders --group g --command-property isolation.level=read_committed
run 10s
begin tx
send tx value=a
run 2s
pause producer tx
run 75s";

#[test]
#[ignore = "CI tier"]
fn an_open_transaction_stalls_a_read_committed_consumer() {
    // Both sides also wait 3 s for the group's first rebalance.
    let branches = || scenario("one-broker", OPEN_TRANSACTION);
    assert_verdict(
        &compare_setting_from_start(branches(), producer("tx"), "transaction.timeout.ms", "5000"),
        "`g` stalled for 63..74 s with `transaction.timeout.ms=60000` and stalled for 8..19 s with it set to `5000`.",
        "`t1`’s open transaction kept `read_committed` consumers from reading",
    );
    let uncommitted =
        compare_setting_from_start(branches(), Owner::Consumer("rc".into()), "isolation.level", "read_uncommitted");
    assert!(uncommitted.detail.contains("aborted transactions"), "{}", uncommitted.detail);
}

#[test]
#[ignore = "CI tier"]
fn acks_0_neither_ties_on_losses_nor_wins_on_waiting() {
    for (name, client) in [("leader-cut-off", "careful"), ("power-loss", "shop")] {
        let comparison = compare_setting_from_start(scenario(name, ""), producer(client), "acks", "0");
        assert!(comparison.detail.contains("without being counted as lost"), "{}", comparison.detail);
        assert!(!["lost", "stalled"].iter().any(|word| comparison.sentence.contains(word)), "{}", comparison.sentence);
        assert_eq!(tones(&comparison), [Tone::Quiet; 2]);
    }
}

#[test]
#[ignore = "CI tier"]
fn only_idempotence_decides_about_a_duplicate_write() {
    assert_verdict(
        &compare_setting_from_start(scenario("retry-duplicates", ""), producer("plain"), "acks", "1"),
        "clients got about the same results with `acks=all` as with `acks=1`.",
        "On both sides",
    );
    assert_verdict(
        &compare_setting_from_start(scenario("retry-duplicates", ""), producer("safe"), "enable.idempotence", "false"),
        "retries duplicated 1 order with `enable.idempotence=true` and 2 with `enable.idempotence=false`.",
        "another producer’s duplicates",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_shift_in_timing_is_not_a_settings_effect() {
    assert_verdict(
        &compare_setting(scenario("power-loss", ""), Owner::Topic("orders".into()), "min.insync.replicas", "2"),
        "Kafka lost orders both with `min.insync.replicas=1` and with `min.insync.replicas=2`.",
        "Timing alone",
    );
    assert_verdict(
        &compare_setting_from_start(
            scenario("first", "run 3s\ncrash consumer bill-1\nrun 60s"),
            producer("kiosk"),
            "acks",
            "all",
        ),
        "`acks=1` didn’t wait for the followers, but happened to lose no orders.",
        "`billing` stalled",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_groups_setting_also_reaches_the_consumers_that_join_later() {
    let compare_with = |name, value| {
        compare_setting_from_start(scenario("group-eager", ""), Owner::Group("billing".into()), name, value)
    };
    assert_verdict(
        &compare_with("group.protocol", "consumer"),
        "after the last join, consumers revoked 3 partitions with `group.protocol=classic` and 1 with `group.protocol=consumer`.",
        "",
    );
    assert_verdict(
        &compare_with("auto.offset.reset", "earliest"),
        "consumers skipped 30..60 orders with `auto.offset.reset=latest` and none with `auto.offset.reset=earliest`.",
        "started at the end of the log",
    );
    assert!(!compare_with("max.poll.records", "400").detail.contains("skipped"));
}

#[test]
#[ignore = "CI tier"]
fn an_override_is_rejected_if_the_client_cannot_have_it() {
    for (client, name, value) in [("shop", "delivery.timeout.ms", "1"), ("nobody", "acks", "1")] {
        let what_if = WhatIf::setting(SimTime::ZERO, producer(client), name, value);
        let error = compare(scenario("leader-crash", ""), &what_if).expect_err("it's invalid");
        assert!(error.contains(client) || error.contains(name), "{error}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_small_difference_that_reruns_confirm_is_reported() {
    // Each side reprocesses what it handled since its only commit: about 45 s and about 40 s of orders.
    let script = "kafka-topics.sh --create --topic orders
producer shop --topic orders --rate 10/s
consumer c --topic orders --group g --command-property auto.commit.interval.ms=60000
run 105s
crash consumer c
restart consumer c
run 60s";
    assert_verdict(
        &compare_setting_from_start(
            scenario("one-broker", script),
            Owner::Consumer("c".into()),
            "auto.commit.interval.ms",
            "65000",
        ),
        "consumers reprocessed 400..460 orders with `auto.commit.interval.ms=60000` and 350..410 with it set to `65000`.",
        "resumed from an earlier offset",
    );
}

fn billing() -> Owner {
    Owner::Group("billing".into())
}

#[test]
#[ignore = "CI tier"]
fn records_are_skipped_even_if_nothing_is_committed() {
    assert_verdict(
        &compare_setting_from_start(scenario("group-eager", ""), billing(), "enable.auto.commit", "false"),
        "consumers skipped no orders with `enable.auto.commit=true` and 1..30 with `enable.auto.commit=false`.",
        "reset past them",
    );
    let latest =
        compare_setting_from_start(scenario("crash-before-commit", ""), billing(), "auto.offset.reset", "latest");
    assert!(latest.detail.contains("`latest` skips"), "{}", latest.detail);
    assert_ne!(tones(&latest)[1], Tone::Plain);
}

#[test]
#[ignore = "CI tier"]
fn a_failover_repeats_records_but_does_not_skip_the_processed_ones() {
    assert_verdict(
        &compare_setting_from_start(
            scenario("cluster-failover", ""),
            Owner::Consumer("bill-a".into()),
            "enable.auto.commit",
            "false",
        ),
        "consumers reprocessed 20..40 records with `enable.auto.commit=true` and none with `enable.auto.commit=false`.",
        "",
    );
}

#[test]
#[ignore = "CI tier"]
fn records_that_a_dead_consumer_polled_are_still_waiting() {
    assert_verdict(
        &compare_setting_from_start(scenario("poison-pill", ""), billing(), "session.timeout.ms", "45000"),
        "`billing` stalled for 13..17 s with `session.timeout.ms=6000` and stalled for at least 48..63 s with `session.timeout.ms=45000`.",
        "",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_setting_that_protects_ordering_is_not_called_a_tie() {
    let name = "max.in.flight.requests.per.connection";
    assert_verdict(
        &compare_setting_from_start(scenario("retry-reorders", ""), producer("plain"), name, "1"),
        &format!("retries reordered 1 record with `{name}=5` and none with it set to `1`."),
        "retried a batch after sending a later one",
    );
    assert_verdict(
        &compare_setting_from_start(scenario("retry-reorders", ""), producer("safe"), "enable.idempotence", "false"),
        "retries reordered 1 record with `enable.idempotence=true` and 2 with `enable.idempotence=false`.",
        "Both counts include another producer’s reordered records.",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_run_without_reordering_does_not_make_a_plain_producer_look_safe() {
    assert_verdict(
        &compare_setting_from_start(scenario("leader-crash", ""), producer("shop"), "enable.idempotence", "false"),
        "clients got about the same results with `enable.idempotence=true` as with `enable.idempotence=false`.",
        "reorder them if several requests are in flight",
    );
}

#[test]
#[ignore = "CI tier"]
fn a_change_before_its_topic_exists_says_so() {
    let what_if = WhatIf::setting(SimTime(2_000_000), Owner::Topic("orders".into()), "min.insync.replicas", "3");
    assert_eq!(compare(scenario("leader-crash", ""), &what_if).unwrap_err(), "the topic doesn’t exist at this point");
}

#[test]
#[ignore = "CI tier"]
fn a_dead_leader_is_not_blamed_when_a_new_one_would_be_below_min_isr() {
    let comparison = compare_command(scenario("rack-loss", ""), "crash broker 6");
    assert!(comparison.detail.contains("but 2 were required"), "{}", comparison.detail);
}

//! Tests the guarantees of share groups, and that their state survives each kind of failover.

use super::{assert_violates, run, violated_guarantees};
use kafka_terrarium::machine::Mutant;

/// Returns a script in which the member `slow` holds offset 0, while `fast` processes later records.
fn with_one_record_held(rest: &str) -> String {
    format!(
        "cluster --brokers 3 --controllers 1 --set offsets.topic.num.partitions=1 \
         --set share.coordinator.state.topic.num.partitions=1\n\
         kafka-topics.sh --create --topic t --replica-assignment 1:2:3\n\
         kafka-configs.sh --alter --group g --add-config share.auto.offset.reset=earliest\n\
         producer p --topic t\n\
         consumer slow --topic t --group g --share --work 25s\n\
         run 12s\nsend p value=first\nrun 1s\n\
         consumer fast --topic t --group g --share --fail-on bad\n\
         run 3s\nsend p value=second\nrun 3s\n{rest}"
    )
}

#[test]
fn one_lock_breaks_when_a_leader_ignores_locks() {
    let batch = "cluster --brokers 1\nkafka-topics.sh --create --topic t\n\
                 kafka-configs.sh --alter --group g --add-config share.auto.offset.reset=earliest\n\
                 producer p --topic t\nsend p value=a\nsend p value=b\n";
    let member = |name| {
        format!(
            "consumer {name} --topic t --group g --share --work 20s --command-property max.poll.records=1 \
             --command-property share.acquire.mode=record_limit\n"
        )
    };
    assert_violates(
        "share-one-lock",
        Mutant::ShareLeaderIgnoresLocks,
        &format!("{batch}{}{}run 20s\n", member("a"), member("b")),
    );
}

#[test]
fn finished_stays_breaks_when_a_new_leader_forgets_acknowledgments() {
    assert_violates(
        "share-finished-stays",
        Mutant::ShareLeaderForgetsAcknowledgments,
        &with_one_record_held("crash broker 1\nrun 60s\n"),
    );
}

#[test]
fn delivery_limit_breaks_when_a_leader_ignores_it() {
    assert_violates(
        "share-delivery-limit",
        Mutant::ShareLeaderIgnoresDeliveryLimit,
        &with_one_record_held("send p value=bad\nrun 10s\n"),
    );
}

#[test]
fn skips_nothing_breaks_when_the_start_offset_acts_like_a_committed_offset() {
    assert_violates("share-skips-nothing", Mutant::ShareStartSkipsUnfinished, &with_one_record_held(""));
}

#[test]
fn progress_survives_the_crash_of_the_leader_and_of_each_coordinator() {
    for partition in ["t-0", "__consumer_offsets-0", "__share_group_state-0"] {
        let script = with_one_record_held(&format!(
            "crash leader({partition})\nrun 15s\nsend p value=third\nrun until accepted(g) = 3 within 120s\n\
             run 60s\n"
        ));
        let runner = run(&script, 1, None);
        assert!(
            runner.is_done() && violated_guarantees(&runner).is_empty(),
            "{partition}: {:?}",
            runner.world().guarantees()
        );
        let leader = &runner.world().share_partitions()[0];
        assert_eq!((leader.start_offset, runner.world().group("g").unwrap().members.len()), (3, 2), "{partition}");
    }
}

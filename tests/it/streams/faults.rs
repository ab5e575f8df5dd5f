//! Tests whether counts stay correct after faults.

use super::{CLUSTER, SHORT_SESSION_TIMEOUT, run, run_and_check};
use kafka_terrarium::base::{Rng, TopicPartition};
use kafka_terrarium::machine::Mutant;

/// Returns a script in which two instances count a steady stream through a repartition topic, and both have committed.
fn counting_script(properties: &str) -> String {
    format!(
        "{CLUSTER}kafka-topics.sh --create --topic in --partitions 2\nproducer p --topic in --rate 10/s --keys uniform:20\n\
         streams app --from in --map key=key --group-by key --count --instances 2 {SHORT_SESSION_TIMEOUT} {properties}\n\
         run until tasks(app-1) != {{}} and tasks(app-2) != {{}} and counted(app) > 0 within 20s\nrun 6s\n"
    )
}

const SETTLE: &str = "close p\nrun 40s\nexpect lag(app) = 0\n";

const EXPECT_EXACT_COUNT: &str = "expect counted(app) = acked(p) and overcount(app) = 0\n";

/// Matches the table in the recording: reprocessed source records are counted twice, and without the cache, the others
/// are too.
#[test]
fn at_least_once_overcounts_like_real_kafka_streams() {
    for cache in [10_485_760, 0] {
        let properties = format!("--property commit.interval.ms=5000 --property statestore.cache.max.bytes={cache}");
        let crash = "run until requests(OffsetCommit, app-2) = 3 within 20s\nrun 3s\nclose p\nrun 1s\n\
                     crash instance app-2\nrun 20s\nexpect overcount(app) = counted(app) - acked(p)\n";
        let runner = run_and_check(&(counting_script(&properties) + crash), 1);
        let world = runner.world();
        let written = |topic: &str| -> i64 {
            (0..2)
                .filter_map(|n| world.replica(1, &TopicPartition::new(topic, n)))
                .map(|log| log.log_end_offset())
                .sum()
        };
        let source_duplicates = written("app-counts-repartition") - written("in");
        let all_duplicates = world.duplicates("app") as i64;
        assert!(0 < source_duplicates && source_duplicates < all_duplicates, "{source_duplicates} of {all_duplicates}");
        assert_eq!(world.overcount("app"), Some(if cache > 0 { source_duplicates } else { all_duplicates }));
    }
}

#[test]
fn a_clean_stop_counts_nothing_twice_and_does_not_leave_the_group() {
    let stop = "stop instance app-2\nrun 4s\nexpect requests(LeaveGroup) = 0 and counted(app) = none\n";
    run_and_check(&(counting_script("") + stop + SETTLE + EXPECT_EXACT_COUNT + "expect duplicates(app) = 0\n"), 1);
}

#[test]
fn the_changelog_is_restored_in_full_only_after_a_disk_loss() {
    let script = format!(
        "{CLUSTER}kafka-topics.sh --create --topic in\nproducer p --topic in --burst 50/1h --keys uniform:5\n\
         streams app --from in --group-by key --count {SHORT_SESSION_TIMEOUT} --property statestore.cache.max.bytes=0\n\
         run until counted(app) = 50 within 10s\nrestart instance app-1\nrun 10s\n\
         expect restored(app-1) = 0 and counted(app) = 50\n\
         crash instance app-1\nreplace disk instance app-1\nstart instance app-1\nrun 10s\n\
         expect restored(app-1) = 50 and counted(app) = 50\n"
    );
    run_and_check(&script, 1);
}

#[test]
fn an_instance_that_lags_too_far_warms_up_before_it_gets_a_task() {
    let script = format!(
        "{CLUSTER}kafka-topics.sh --create --topic in --partitions 2\n\
         producer p --topic in --burst 200/1h --keys uniform:50\n\
         streams app --from in --group-by key --count --property statestore.cache.max.bytes=0 \
         --property acceptable.recovery.lag=10 --property probing.rebalance.interval.ms=60000\n\
         run 5s\nstreams app --instances 2\nrun 55s\n\
         expect tasks(app-1) = {{0_0,0_1}} and tasks(app-2) = {{}} and standbys(app-2) != {{}}\nrun 15s\n\
         expect tasks(app-2) != {{}} and standbys(app-2) = {{}} and restored(app-2) = 0\n{EXPECT_EXACT_COUNT}"
    );
    run_and_check(&script, 1);
}

#[test]
fn an_open_transaction_blocks_the_successor_until_it_times_out() {
    let properties = "--exactly-once --property commit.interval.ms=2000 --property statestore.cache.max.bytes=0 \
                      --property transaction.timeout.ms=20000";
    let crash = "run until requests(EndTxn, app-2) = 5 within 20s\nrun 1500ms\ncrash instance app-2\nrun 12s\n\
                 expect members(app) = {app-1-StreamThread-1-consumer} and counted(app) = none\nrun until counted(app) != none within 20s\n";
    run_and_check(
        &(counting_script(properties) + crash + SETTLE + EXPECT_EXACT_COUNT + "expect duplicates(app) > 0\n"),
        1,
    );
}

#[test]
#[ignore = "CI tier"]
fn exactly_once_counts_correctly_after_any_faults() {
    const FAULTS: [(&str, &str); 7] = [
        ("crash instance X", "start instance X"),
        ("crash instance X\nreplace disk instance X", "start instance X"),
        ("pause instance X", "resume instance X"),
        ("cut instance X broker 1", "heal"),
        ("restart instance X", "reset instance X broker 1"),
        ("crash broker 1", "start broker 1"),
        ("streams app --instances 3", "streams app --instances 2"),
    ];
    for seed in 1..=FAULTS.len() as u64 {
        let mut rng = Rng::stream(seed, "faults");
        let (cache, standbys) = (rng.below(2) * 1_000_000, rng.below(2));
        let mut script = counting_script(&format!(
            "--exactly-once --property commit.interval.ms=700 --property statestore.cache.max.bytes={cache} \
             --property num.standby.replicas={standbys}"
        ));
        for kind in [seed - 1, rng.below(7), rng.below(7)] {
            let (fault, recovery) = FAULTS[kind as usize];
            let lines =
                format!("{fault}\nrun {}ms\n{recovery}\nrun {}ms\n", rng.below(14_000), 2_000 + rng.below(8_000));
            script += &lines.replace('X', ["app-1", "app-2"][rng.below(2) as usize]);
        }
        run_and_check(&(script + "run 20s\n" + SETTLE + EXPECT_EXACT_COUNT), seed);
    }
}

#[test]
fn counted_once_breaks_when_a_task_does_not_wait_for_its_state() {
    let script =
        counting_script("--exactly-once --property commit.interval.ms=500") + "crash instance app-2\nrun 25s\n";
    let guarantees = run(&script, 1, Some(Mutant::TaskRunsBeforeItIsRestored)).world().guarantees();
    let broken: Vec<_> =
        guarantees.iter().filter_map(|guarantee| Some((&*guarantee.name, &guarantee.breach.as_ref()?.what))).collect();
    assert!(
        matches!(broken[..], [("counted-once", what)] if what.contains("but the committed total was")),
        "{broken:?}"
    );
    run_and_check(&script, 1);
}

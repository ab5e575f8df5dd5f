//! Tests randomly generated histories: each is determined by its seed and can be reproduced from its script.
//!
//! The submodules test the exploration features: breakpoints, the fault search, incidents, and extreme values.

mod breakpoints;
mod extremes;
mod incidents;
mod search;

use kafka_terrarium::explore::{Finding, explore};
use kafka_terrarium::script::{Runner, Script};

fn explore_seed(seed: u64) -> (Finding, String) {
    let mut script = String::new();
    let finding = explore(seed, &mut script);
    (finding, script)
}

#[test]
#[ignore = "CI tier"]
fn sample_seeds_have_no_problems() {
    for seed in 1..=6 {
        let (finding, script) = explore_seed(seed);
        assert_eq!(finding.problems, [""; 0], "seed {seed}:\n{script}");
        assert!(finding.messages > 500 && script.lines().count() > 10, "{finding:?}\n{script}");
    }
}

/// With seed 592, a tool looks up one leader while its request to another is still in flight. With 5549, a copier's
/// call is rejected after a timeout.
#[test]
#[ignore = "CI tier"]
fn seeds_that_used_to_panic_pass() {
    for seed in [592, 5549] {
        assert_eq!(explore_seed(seed).0.problems, [""; 0], "seed {seed}");
    }
}

/// - 49: A broker with a new disk is elected, which loses records that were on every disk.
/// - 421 and 544: The lost records are between records that were never acknowledged.
/// - 9694: A coordinator moves just after a downgrade, and the group never rebalances.
/// - 1000948: A replica misses a tombstone.
#[test]
#[ignore = "CI tier"]
fn seeds_that_used_to_be_false_positives_pass() {
    for seed in [49, 421, 544, 9694, 1_000_948] {
        assert_eq!(explore_seed(seed).0.problems, [""; 0], "seed {seed}");
    }
}

/// With seed 620, members join a share group while its offsets are being deleted, and both changes commit together.
#[test]
#[ignore = "CI tier"]
fn a_share_group_that_starts_during_an_offset_deletion_gets_its_state() {
    let mut script = String::new();
    let (finding, exemptions) = terrarium_sim::explore::explore_with_exemptions(620, &mut script);
    assert_eq!(finding.problems, [""; 0]);
    assert_eq!(exemptions.first(), None);
    assert!(script.contains("kafka-share-groups.sh --delete-offsets"), "{script}");
}

/// With seed 1895, a copier commits an offset for a deleted partition. The Java producer also hangs until it's
/// restarted.
#[test]
fn a_copier_that_hangs_on_a_deleted_partition_is_restarted() {
    let (finding, script) = explore_seed(1895);
    assert_eq!(finding.problems, [""; 0]);
    assert_eq!((script.matches("restart copier k0").count(), script.matches("restart copier k1").count()), (1, 0));
}

/// With seed 9266, a power loss drops a copier's last batches. Kafka 3.9's producer also fails every commit until it's
/// restarted.
#[test]
#[ignore = "CI tier"]
fn a_copier_that_stays_out_of_sequence_is_restarted() {
    let (finding, script) = explore_seed(9266);
    assert_eq!(finding.problems, [""; 0]);
    assert_eq!(script.matches("restart copier k0").count(), 1, "{script}");
}

/// - 36: Records are lost whose Produce request had a topic name but no topic ID.
/// - 8946: A copier that was evicted from its group sends offsets before it polls again.
/// - 9756: Lost records remain on a broker that no longer hosts a replica.
/// - 666492810216: A leader loses records but keeps its epoch, so its follower can't append the next batch.
/// - 666492801436: A leader loses records but keeps its epoch, and its follower keeps the lost records.
#[test]
#[ignore = "CI tier"]
fn seeds_that_used_to_fail_on_zookeeper_pass() {
    for seed in [36, 8946, 9756, 666_492_810_216, 666_492_801_436] {
        let (finding, script) = explore_seed(seed);
        assert!(script.contains("--zookeeper"), "{script}");
        assert_eq!(finding.problems, [""; 0], "seed {seed}");
    }
}

#[test]
fn the_seed_determines_the_history() {
    let (finding, script) = explore_seed(3);
    assert_eq!((finding.clone(), script), explore_seed(3));
    assert_ne!(finding.trace_hash, explore_seed(4).0.trace_hash);
}

#[test]
fn a_history_can_be_reproduced_from_its_script() {
    for seed in [1, 2, 3] {
        let (finding, script) = explore_seed(seed);
        let mut runner = Runner::new(Script::parse(&script).expect("a script"), seed);
        runner.finish();
        assert_eq!(runner.stopped(), None);
        assert_eq!((runner.world().trace_hash(), runner.world().now()), (finding.trace_hash, finding.time), "{script}");
    }
}

#[test]
fn a_verbose_run_names_the_exemptions_that_a_seed_needed() {
    let output = crate::cli::terrarium(&["explore", "--seeds", "1", "--from", "1895", "--verbose"], "");
    assert_eq!((output.status, &*output.err), (0, "exemption CopierOfDeletedInput in seed 1895\n"));
}

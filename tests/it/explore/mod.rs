//! Random histories are histories like any other: the same from the same seed, and their scripts tell them whole.
//! The modules test what people do with their own clusters: stop them, break them, and find what they have.

mod breakpoints;
mod extremes;
mod search;
mod sick;

use kafka_terrarium::explore::{Finding, explore};
use kafka_terrarium::script::{Runner, Script};

fn explored(seed: u64) -> (Finding, String) {
    let mut script = String::new();
    let finding = explore(seed, &mut script);
    (finding, script)
}

#[test]
fn some_seeds_are_explored_and_all_is_well() {
    for seed in 1..=6 {
        let (finding, script) = explored(seed);
        assert_eq!(finding.problems, [""; 0], "seed {seed}:\n{script}");
        assert!(finding.messages > 500 && script.lines().count() > 10, "{finding:?}\n{script}");
    }
}

/// In 592 a tool looks one leader up while it still asks another. In 5549 a copier's call is refused after a timeout.
#[test]
fn seeds_that_ended_the_program_are_well() {
    for seed in [592, 5549] {
        assert_eq!(explored(seed).0.problems, [""; 0], "seed {seed}");
    }
}

/// In 49 a broker with a new disk is elected, and records are lost that were on every disk. In 421 and 544 what is lost
/// lies between records that were never acknowledged. In 1000948 a replica misses a tombstone. In 9694 a coordinator
/// moves just after a downgrade, and the group stays without its rebalance.
#[test]
fn seeds_that_were_misjudged_are_well() {
    for seed in [49, 421, 544, 9694, 1_000_948] {
        assert_eq!(explored(seed).0.problems, [""; 0], "seed {seed}");
    }
}

/// In 1895 a copier commits the offset of a partition that was deleted. Kafka's producer hangs too, until it is restarted.
#[test]
fn a_copier_that_hangs_on_a_deleted_partition_is_restarted() {
    let (finding, script) = explored(1895);
    assert_eq!(finding.problems, [""; 0]);
    assert_eq!((script.matches("restart copier k0").count(), script.matches("restart copier k1").count()), (1, 0));
}

/// In 9266 a power loss takes a copier's last batches. Kafka 3.9's producer fails in every commit too, until it is restarted.
#[test]
fn a_copier_that_stays_out_of_sequence_is_restarted() {
    let (finding, script) = explored(9266);
    assert_eq!(finding.problems, [""; 0]);
    assert_eq!(script.matches("restart copier k0").count(), 1, "{script}");
}

/// In 36 records are lost whose Produce named its topic and had no topic id. In 8946 a copier that was thrown out of its
/// group sends offsets before it has polled again. In 9756 lost records lie on a broker that has no replica any more.
#[test]
fn seeds_that_failed_on_zookeeper_are_well() {
    for seed in [36, 8946, 9756] {
        let (finding, script) = explored(seed);
        assert!(script.contains("--zookeeper"), "{script}");
        assert_eq!(finding.problems, [""; 0], "seed {seed}");
    }
}

#[test]
fn a_seed_is_one_history() {
    let (finding, script) = explored(3);
    assert_eq!((finding.clone(), script), explored(3));
    assert_ne!(finding.trace_hash, explored(4).0.trace_hash);
}

#[test]
fn a_history_can_be_told_again_by_its_script() {
    for seed in [1, 2, 3] {
        let (finding, script) = explored(seed);
        let mut runner = Runner::new(Script::parse(&script).expect("a script"), seed);
        runner.finish();
        assert_eq!(runner.stopped(), None);
        assert_eq!((runner.world().trace_hash(), runner.world().now()), (finding.trace_hash, finding.time), "{script}");
    }
}

//! Tests that every guarantee can detect a bug. For each one, a mutant (the engine with one deliberate bug) violates
//! only that guarantee in a scenario that the real engine passes.
//!
//! Also tests that a loss that Kafka allows is reported with its cause.

mod copiers;
mod jepsen;
mod losses;
mod reports;
mod shares;
mod transactions;

use kafka_terrarium::base::SimTime;
use kafka_terrarium::machine::Mutant;
use kafka_terrarium::script::{Runner, Script, Turn};
use kafka_terrarium::sim::World;

/// Runs a script to the end, or until a guarantee is violated.
fn run(script: &str, seed: u64, mutant: Option<Mutant>) -> Runner {
    let script = Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"));
    let world = World::new(script.spec.clone(), seed);
    let world = match mutant {
        Some(mutant) => world.with_mutant(mutant),
        None => world,
    };
    let mut runner = Runner::in_world(script, world);
    while !runner.is_done() && runner.world().guarantees_hold() {
        assert_ne!(runner.turn(SimTime(u64::MAX)), Turn::Rests);
    }
    assert_eq!(runner.stopped(), None);
    runner
}

fn violated_guarantees(runner: &Runner) -> Vec<String> {
    let guarantees = runner.world().guarantees().into_iter();
    guarantees.filter(|guarantee| guarantee.breach.is_some()).map(|guarantee| guarantee.name).collect()
}

fn violation_text(runner: &Runner, name: &str) -> String {
    let guarantee =
        runner.world().guarantees().into_iter().find(|guarantee| guarantee.name == name).expect("a known guarantee");
    guarantee.breach.map(|violation| violation.what).unwrap_or_default()
}

/// Asserts that the mutant violates only `guarantee`, and that the real engine finishes the script with no violations.
fn assert_violates(guarantee: &str, mutant: Mutant, script: &str) {
    let mutated = run(script, 1, Some(mutant));
    assert_eq!(violated_guarantees(&mutated), [guarantee], "{mutant:?}: {}", violation_text(&mutated, guarantee));
    let correct = run(script, 1, None);
    assert!(
        correct.is_done() && violated_guarantees(&correct).is_empty(),
        "{:?}: {script}",
        correct.world().guarantees()
    );
}

/// Returns a script with three brokers, one partition led by broker 1, and a producer that uses `acks`.
fn three_brokers(cluster: &str, acks: &str, rest: &str) -> String {
    format!(
        "cluster --brokers 3 --controllers 1 --network latency=20ms {cluster}\n\
         kafka-topics.sh --create --topic t --replica-assignment 1:2:3\n\
         producer p --topic t --rate 50/s --producer-property acks={acks}\n\
         run 3s\n{rest}"
    )
}

#[test]
fn committed_stable_breaks_when_the_watermark_does_not_wait() {
    let script = three_brokers("", "0", "crash broker 1\nrun 15s\nstart broker 1\nrun 15s\n");
    assert_violates("committed-stable", Mutant::HighWatermarkIgnoresFollowers, &script);
}

#[test]
fn committed_stable_breaks_when_followers_truncate_to_their_watermark() {
    // The followers have the record but don't know yet that it's committed. For a few seconds, the eventual leader
    // follows the other follower, which has also crashed.
    let script = "cluster --brokers 3 --controllers 1 --network latency=20ms\n\
                  kafka-topics.sh --create --topic t --replica-assignment 1:2:3\n\
                  producer p --topic t --producer-property acks=0 --producer-property linger.ms=0\n\
                  run 3s\nsend p value=first\nrun 2s\nsend p value=second\nrun until hw(t-0, 1) = 2 within 1s\n\
                  crash broker 1\nrun 3s\ncrash broker 2\nrun 20s\nsend p value=third\nrun 5s\n";
    assert_violates("committed-stable", Mutant::FollowerTruncatesToHighWatermark, script);
}

#[test]
fn committed_stable_breaks_when_a_leader_shrinks_the_isr_alone() {
    let faults = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 8s\ncrash broker 1\nrun 15s\n";
    let script = three_brokers("--set replica.lag.time.max.ms=3000", "0", faults);
    assert_violates("committed-stable", Mutant::IsrShrinksAlone, &script);
}

#[test]
fn acked_lost_breaks_when_followers_are_not_waited_for() {
    let faults = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 1s\ncrash broker 1\nheal\nrun 15s\n";
    let script = three_brokers("", "all", faults);
    assert_violates("acked-lost", Mutant::AcksAllAnsweredAtOnce, &script);
    let mutated = run(&script, 1, Some(Mutant::AcksAllAnsweredAtOnce));
    assert!(violation_text(&mutated, "acked-lost").ends_with("no setting allows that"));
    assert!(mutated.world().unexplained_loss().is_some() && mutated.world().lost() > 0);
}

#[test]
fn hw_monotonic_breaks_when_the_watermark_goes_back() {
    let script = three_brokers("", "0", "crash broker 1\nrun 15s\n");
    assert_violates("hw-monotonic", Mutant::HighWatermarkFollowsSlowest, &script);
}

#[test]
fn no_divergence_breaks_when_epochs_are_not_compared() {
    let faults = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 1s\ncrash broker 1\nheal\nrun 30s\n\
                  start broker 1\nrun 20s\n";
    // Use one record per batch, so that the leader always has a batch that starts where the follower's log ends.
    let script = three_brokers("", "0 --producer-property batch.size=0", faults);
    assert_violates("no-divergence", Mutant::LeaderIgnoresDivergence, &script);
}

#[test]
fn one_leader_per_epoch_breaks_when_a_deposed_leader_stays() {
    let faults = "crash broker 1\nrun 12s\nstart broker 1\nrun until isr(t-0) = {1,2,3} within 30s\n\
                  kafka-leader-election.sh --election-type preferred --topic t --partition 0\nrun 5s\n";
    assert_violates("one-leader-per-epoch", Mutant::DeposedLeaderStays, &three_brokers("", "0", faults));
}

#[test]
fn one_leader_per_epoch_breaks_when_a_voter_votes_twice() {
    // Both remaining controllers must request votes at the same time, which depends on the seed.
    let script = "cluster --brokers 1 --controllers 3 --network latency=150ms\ncrash controller()\nrun 15s\n";
    let violated_by = |mutant: Option<Mutant>| {
        let runs = (1..=12).map(move |seed| run(script, seed, mutant));
        runs.map(|runner| violated_guarantees(&runner)).filter(|violated| !violated.is_empty()).collect::<Vec<_>>()
    };
    let mutated = violated_by(Some(Mutant::VoteGrantedTwice));
    assert!(!mutated.is_empty() && mutated.iter().all(|laws| *laws == ["one-leader-per-epoch"]), "{mutated:?}");
    assert!(violated_by(None).is_empty());
}

#[test]
fn isr_within_replicas_breaks_when_an_unclean_election_keeps_the_isr() {
    let faults = "crash broker 2\ncrash broker 3\nrun 15s\ncrash broker 1\nrun 15s\nstart broker 2\nrun 15s\n";
    let script = three_brokers("--set unclean.leader.election.enable=true", "0", faults);
    assert_violates("isr-within-replicas", Mutant::UncleanElectionKeepsIsr, &script);
}

#[test]
fn metadata_agrees_breaks_when_uncommitted_metadata_is_applied() {
    // The active controller, whichever it is, is cut off for a while and keeps appending.
    let script = |cut_off: i32| {
        let others = (101..=103).filter(|id| *id != cut_off);
        let cuts: String = others.map(|id| format!("cut controller {cut_off} controller {id}\n")).collect();
        format!("cluster --brokers 1 --controllers 3\nrun 2s\n{cuts}run 12s\nheal\nrun 5s\n")
    };
    let violated_by = |mutant: Option<Mutant>| {
        let runs = (101..=103).map(move |id| run(&script(id), 1, mutant));
        runs.map(|runner| violated_guarantees(&runner)).filter(|violated| !violated.is_empty()).collect::<Vec<_>>()
    };
    assert_eq!(violated_by(Some(Mutant::MetadataAppliedBeforeCommit)), [["metadata-agrees"]]);
    assert!(violated_by(None).is_empty());
}

#[test]
fn offsets_monotonic_breaks_when_an_offset_is_reused() {
    assert_violates("offsets-monotonic", Mutant::AppendReusesOffset, &three_brokers("", "0", "run 2s\n"));
}

/// Returns a script with a two-member group on a busy topic with two partitions.
fn group(consumer: &str) -> String {
    format!(
        "cluster --brokers 1 --controllers combined --set offsets.topic.num.partitions=1 \
         --set offsets.topic.replication.factor=1 --set group.initial.rebalance.delay.ms=500\n\
         kafka-topics.sh --create --topic t --partitions 2\nproducer p --topic t --rate 50/s\n\
         consumer c1 --topic t --group g {consumer}\nconsumer c2 --topic t --group g {consumer}\nrun 15s\n"
    )
}

#[test]
fn one_owner_breaks_when_a_member_takes_everything() {
    assert_violates("one-owner", Mutant::MemberTakesEverything, &group(""));
}

#[test]
fn committed_within_polled_breaks_when_fetched_offsets_are_committed() {
    let consumer = "--work 50ms --consumer-property max.poll.records=5 --consumer-property auto.commit.interval.ms=500";
    assert_violates("committed-within-polled", Mutant::ConsumerCommitsWhatIsFetched, &group(consumer));
}

#[test]
fn order_per_key_breaks_when_sequences_are_ignored() {
    // The old leader rejects in-flight batches after newer records have already reached the new leader.
    let script = "cluster --brokers 2 --controllers 1 --network latency=10ms\n\
                  kafka-topics.sh --create --topic t --replica-assignment 1:2\n\
                  producer p --topic t --rate 50/s --producer-property linger.ms=0 \
                  --producer-property metadata.max.age.ms=300\n\
                  run 3s\nslow link producer p broker 1 --latency 1s\nrun 1500ms\nstop broker 1\nrun 20s\n";
    assert_violates("order-per-key", Mutant::LeaderIgnoresSequences, script);
}

/// Runs a script to the end. Returns the number of lost records and the description of the `acked-lost` violation.
fn run_and_describe_loss(script: &str) -> (u64, String) {
    let script = Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"));
    let mut runner = Runner::new(script, 1);
    runner.finish();
    assert_eq!(runner.stopped(), None);
    let world = runner.world();
    assert_eq!(world.unexplained_loss(), None);
    assert_eq!(violated_guarantees(&runner), ["acked-lost"], "{:?}", world.guarantees());
    (world.lost(), violation_text(&runner, "acked-lost"))
}

#[test]
fn a_loss_is_reported_with_its_cause() {
    let cut_off = "cut broker 1 broker 2\ncut broker 1 broker 3\nrun 1s\ncrash broker 1\nheal\nrun 20s\n";
    let (lost, description) = run_and_describe_loss(&three_brokers("", "1", cut_off));
    assert!((30..=70).contains(&lost) && description.contains("due to acks=1"), "{lost}: {description}");

    let alone = "crash broker 2\ncrash broker 3\nrun 15s\ncrash broker 1\nrun 15s\nstart broker 2\nrun 15s\n\
                 start broker 1\nrun 15s\n";
    let (lost, description) =
        run_and_describe_loss(&three_brokers("--set unclean.leader.election.enable=true", "all", alone));
    assert!(lost > 100 && description.contains("unclean.leader.election.enable=true"), "{lost}: {description}");
    assert!(description.contains("only one replica was in sync"), "{description}");

    let script = "cluster --brokers 1 --controllers 1 --network datacenter\nkafka-topics.sh --create --topic t\n\
                  producer p --topic t --rate 50/s --producer-property acks=all\nrun 3s\npower-loss broker 1\n\
                  run 10s\nstart broker 1\nrun 20s\n";
    let (lost, description) = run_and_describe_loss(script);
    assert!(lost > 0 && description.contains("a power loss before a flush"), "{lost}: {description}");
}

#[test]
fn nothing_is_lost_with_acks_all_and_two_in_sync() {
    let faults = "crash broker 1\nrun 15s\nstart broker 1\nrun 15s\npause broker 2\nrun 15s\nresume broker 2\nrun 15s\n\
                  stop broker 3\nrun 10s\nstart broker 3\nrun 20s\n";
    let runner = run(&three_brokers("--set min.insync.replicas=2", "all", faults), 1, None);
    assert!(runner.is_done() && violated_guarantees(&runner).is_empty(), "{:?}", runner.world().guarantees());
    assert!(runner.world().producer("p").is_some_and(|producer| producer.acked() > 3_000));
}

#[test]
fn newest_kept_breaks_when_the_cleaner_does_not_wait_for_transactions() {
    // The cleaner runs after 20 seconds, when an open transaction has a newer value for the key.
    let script = "cluster --brokers 1 --controllers 1 --set log.cleaner.backoff.ms=20000\n\
                  kafka-topics.sh --create --topic t --config cleanup.policy=compact --config segment.ms=1000\n\
                  producer p --topic t\nproducer tx --topic t --producer-property transactional.id=tx\n\
                  send p key=k value=old\nrun 2s\nbegin tx\nsend tx key=k value=new\nrun 2s\n\
                  send p key=other value=x\nrun 30s\n";
    assert_violates("newest-kept", Mutant::CleanerIgnoresTransactions, script);
}

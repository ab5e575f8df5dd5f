//! Tests that `lost()` counts the acknowledged records that a consumer can't read, even after several leader changes
//! have lost and restored records.

use kafka_terrarium::script::{Runner, Script};
use kafka_terrarium::sim::History;

/// Runs a script and checks its expectations. Returns `lost()`, which must match what a consumer can't read, and
/// whether all guarantees hold.
fn run_and_count_lost(script: &str) -> (u64, bool) {
    let mut runner = Runner::new(Script::parse(script).unwrap_or_else(|error| panic!("{error}")), 1);
    runner.finish();
    assert_eq!(runner.stopped(), None);
    let mut history = History::default();
    for event in runner.world_mut().take_trace().iter() {
        history.read(event);
    }
    let world = runner.world();
    let lost = world.lost();
    assert_eq!(history.missing(world, "t", 1), Some(lost..=lost));
    assert_eq!(world.lost_of("p"), Some(lost));
    assert_eq!(world.unexplained_loss(), None);
    (lost, world.guarantees_hold())
}

/// Returns a script with one partition led by broker 1, and a manual producer that sends each record in its own batch.
fn cluster(latency: &str, replicas: &str, rest: &str) -> String {
    format!(
        "cluster --brokers 3 --controllers 1 --network latency={latency} --set unclean.leader.election.enable=true \
         --set broker.session.timeout.ms=3000 --set broker.heartbeat.interval.ms=500\n\
         kafka-topics.sh --create --topic t --replica-assignment {replicas}\n\
         producer p --topic t --producer-property acks=1 --producer-property batch.size=0 \
         --producer-property linger.ms=0\n{rest}"
    )
}

fn send(records: usize) -> String {
    (0..records).map(|n| format!("send p value={n}\n")).chain(["run 3s\n".into()]).collect()
}

/// Returns commands that crash the leader and let a broker that was down take over.
fn hand_over(from: i32, to: i32) -> String {
    format!("crash broker {from}\nstart broker {to}\nrun until leader(t-0) = {to} within 20s\nrun 2s\n")
}

#[test]
fn records_that_an_unclean_election_brings_back_are_not_lost() {
    // Only broker 1 has the first five records. Broker 2 commits three others at the same offsets, and then broker 1
    // leads again.
    let failover = format!("crash broker 2\nrun 5s\n{}{}{}", send(5), hand_over(1, 2), send(3));
    let failback = format!("{failover}{}start broker 2\nrun 10s\n", hand_over(2, 1));
    assert_eq!(run_and_count_lost(&cluster("1ms", "1:2", &failback)), (3, false));
    // They can be lost a second time.
    let again = format!("crash broker 3\n{failback}{}start broker 1\nstart broker 2\nrun 10s\n", hand_over_both());
    assert_eq!(run_and_count_lost(&cluster("1ms", "1:2:3", &again)), (8, false));
}

fn hand_over_both() -> String {
    format!("crash broker 2\n{}", hand_over(1, 3))
}

/// The guarantee checker tracks old batches in groups, and different leaders can have different parts of a group.
#[test]
fn old_records_are_counted_one_by_one() {
    let written = format!("{}crash broker 3\n{}crash broker 2\nrun 5s\n{}", send(3), send(10), send(500));
    let all_up = |down: [i32; 2]| format!("start broker {}\nstart broker {}\nrun 10s\n", down[0], down[1]);
    // Broker 2 has 13 of 513 records, and broker 3 has 3.
    let fewer = format!("{written}{}{}{}{}", hand_over(1, 2), send(1), hand_over(2, 3), all_up([1, 2]));
    assert_eq!(run_and_count_lost(&cluster("1ms", "1:2:3", &fewer)), (511, false));
    let more = format!("{written}{}{}{}{}", hand_over(1, 3), send(600), hand_over(3, 2), all_up([1, 3]));
    assert_eq!(run_and_count_lost(&cluster("1ms", "1:2:3", &more)), (1_100, false));
}

#[test]
fn a_retried_record_that_both_leaders_stored_at_the_same_offset_is_not_lost() {
    // Broker 1 stores the record in epoch 0. Broker 2 stores the retry in epoch 1, and acknowledges it.
    let retry = "cut broker 1 broker 2\nsend p value=retried\nrun until leo(t-0, 1) = 2 within 1s\ncrash broker 1\n\
                 run until leo(t-0, 2) = 2 within 20s\nheal\n";
    let rest = format!("{}{retry}{}{}start broker 2\nrun 10s\n", send(1), send(600), hand_over(2, 1));
    let script = cluster("1ms", "1:2", &rest).replace("acks=1", "acks=all");
    assert_eq!(run_and_count_lost(&script), (600, false));
}

#[test]
fn a_record_in_flight_to_a_follower_survives_a_power_loss() {
    // The acknowledgment reaches the producer after the leader has lost the record, and before the follower has
    // received it.
    let rest = format!(
        "{}slow link broker 1 broker 2 --latency 200ms\nrun 2s\nsend p value=last\n\
         run until leo(t-0, 1) = 2 within 1s\nrun 1ms\npower-loss broker 1\nrun 15s\nstart broker 1\nrun 15s\n",
        send(1)
    );
    assert_eq!(run_and_count_lost(&cluster("20ms", "1:2", &rest)), (0, true));
}

#[test]
fn records_that_a_former_replica_compacted_are_not_missing() {
    // Broker 2 replaces broker 1 as the only replica. The run ends before broker 2 compacts its own log.
    let missing_after_move = |cleaner_backoff_ms: u32| {
        let plan = r#"{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}"#;
        let script = format!(
            "cluster --brokers 2 --set log.roll.ms=1000 --set log.cleaner.backoff.ms={cleaner_backoff_ms}\n\
             kafka-topics.sh --create --topic t --replica-assignment 1 --config cleanup.policy=compact\n\
             producer p --topic t --rate 20/s --keys uniform:3\nrun 4s\nclose p\nrun 2s\n\
             echo '{plan}' > plan.json\n\
             kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json\n\
             run until leader(t-0) = 2 within 2s\nrun 200ms\n"
        );
        let mut runner = Runner::new(Script::parse(&script).unwrap_or_else(|error| panic!("{error}")), 1);
        runner.finish();
        assert_eq!(runner.stopped(), None);
        let mut history = History::default();
        for event in runner.world_mut().take_trace().iter() {
            history.read(event);
        }
        history.missing(runner.world(), "t", 1)
    };
    assert_eq!(missing_after_move(5_000), None);
    // The partition is still checked if no broker has compacted it.
    assert_eq!(missing_after_move(60_000), Some(0..=0));
}

//! Tests when leadership moves away from a broker that crashed or stopped.

use crate::experiments::run_script;
use kafka_terrarium::base::reports::Measure;

const TOPIC: &str = "kafka-topics.sh --create --topic t --replica-assignment 1:2:3";

#[test]
fn the_controller_checks_sessions_every_eighth_of_the_timeout() {
    let failover_ms = |crash_ms: u64| {
        let runner = run_script(&format!(
            "cluster --brokers 3 --controllers 1 --network datacenter --set broker.heartbeat.interval.ms=100
{TOPIC}
run {crash_ms}ms
crash broker 1
run until leader(t-0) = 2 within 11s"
        ));
        runner.world().now().0 / 1_000
    };
    // Crashes that are 400 ms apart are noticed by the same check, or by the next one.
    let mut times: Vec<u64> = (1..=7).map(|step| failover_ms(step * 400)).collect();
    times.dedup_by(|later, earlier| later.abs_diff(*earlier) < 50);
    assert!(times.len() >= 3 && times.windows(2).all(|pair| (pair[1] - pair[0]).abs_diff(1_125) < 50), "{times:?}");
}

/// A Kafka 4.4.0 broker exited in half a second, and was fenced 8 seconds later.
#[test]
fn without_controlled_shutdown_a_stopped_broker_leads_until_it_is_fenced() {
    for (is_enabled, leader) in [(true, 2), (false, 1)] {
        run_script(&format!(
            "cluster --brokers 3 --controllers 1 --set controlled.shutdown.enable={is_enabled}
{TOPIC}
run 5s
stop broker 1
run 6s
expect state(broker 1) != running and leader(t-0) = {leader}
run until leader(t-0) = 2 within 5s"
        ));
    }
}

#[test]
fn without_controlled_shutdown_a_broker_still_closes_its_zookeeper_session() {
    // With the only replica that's in sync, a controlled shutdown retries for 10 seconds.
    for (is_enabled, leader) in [(true, "1"), (false, "none")] {
        run_script(&format!(
            "cluster --brokers 3 --zookeeper 1 --network datacenter --set controlled.shutdown.enable={is_enabled}
kafka-topics.sh --create --topic t --replica-assignment 1:2
stop broker 2
run 3s
stop broker 1
run 3s
expect leader(t-0) = {leader}"
        ));
    }
}

/// This is the likely cause of a real producer's retries after a kill (`docs/internals/experiments.md`).
#[test]
fn a_producer_retries_its_backlog_if_the_new_leader_is_slow_to_learn_that_it_leads() {
    let metrics = |fault: &str| {
        let runner = run_script(&format!(
            "cluster --brokers 3 --controllers 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2:3,3:2:1
producer p --topic t --rate 40/s --keys uniform:100
run 5010ms
{fault}
reset metrics
crash broker 1
run 20s
expect failed(p) = 0 and lost() = 0"
        ));
        runner.world().metrics()
    };
    assert_eq!(metrics("").total(Measure::Retries), 0);
    let slow = metrics("slow link broker 2 controller 101 --latency 1500ms");
    assert!(slow.total(Measure::Retries) > 100, "{:?}", slow.errors);
    assert!(slow.errors.iter().any(|(error, _)| error.ends_with("NOT_LEADER_OR_FOLLOWER")), "{:?}", slow.errors);
}

#[test]
fn a_forwarded_request_finds_the_new_controller_while_the_old_one_is_up() {
    for tool in ["kafka-metadata-quorum.sh describe --status", "kafka-reassign-partitions.sh --list"] {
        // Each controller is paused once, so one of those pauses moves the leadership.
        let rounds = [101, 102, 103]
            .map(|id| format!("pause controller {id}\nrun 6s\nresume controller {id}\nrun 4s\n{tool}\n"));
        let script = format!("cluster --brokers 1 --controllers 3\n{tool}\n{}expect time() < 45s\n", rounds.concat());
        let mut session = kafka_terrarium::session::Session::start(&script, 1).unwrap();
        session.run_lines(u64::MAX);
        assert!(session.summary().is_good(), "{:#?}", Vec::from_iter(session.outputs().iter()));
    }
}

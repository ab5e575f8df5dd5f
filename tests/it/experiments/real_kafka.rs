//! Compares a rolling deploy and a broker roll with the same runs on Kafka 4.1.1 (`tests/recordings/experiments`).
//!
//! The real side is a single run, so each tolerance is the length of a timer whose phase differs from run to run.

use kafka_terrarium::base::reports::{Measure, Unit};
use kafka_terrarium::explore::experiment::{measure, read};

const RESULTS: &str = include_str!("../../recordings/experiments/results.csv");

const ROLLING_DEPLOY: &str = include_str!("../../recordings/experiments/rolling-deploy.terra");

const BROKER_ROLL: &str = include_str!("../../recordings/experiments/broker-roll.terra");

/// Simulates one variant, and checks each measure against the real run. Tolerances for durations are in seconds.
/// Whatever the tolerance, a measure must be zero on both sides or on neither.
fn compare(name: &str, script: &str, shutdown: &str, strategy: &str, tolerances: &[(Measure, f64)]) {
    let mut experiment = read(script).unwrap();
    for parameter in &mut experiment.parameters {
        let value = if parameter.name == "shutdown" { shutdown } else { strategy };
        parameter.value = value.into();
    }
    let result = measure(&experiment.to_script(), 1).unwrap();
    assert_eq!(result.failures, [""; 0]);
    for &(metric, tolerance) in tolerances {
        let quantity = metric.quantity();
        let row = format!("{name},{shutdown},{strategy},{},", quantity.name);
        let real: f64 = RESULTS.lines().find_map(|line| line.strip_prefix(row.as_str())).unwrap().parse().unwrap();
        let scale = if quantity.unit == Unit::Time { 1e6 } else { 1.0 };
        let simulated = result.metrics.total(metric) as f64 / scale;
        let is_close = (simulated - real).abs() <= tolerance && (simulated > 0.0) == (real > 0.0);
        assert!(is_close, "{row} expected {real} within {tolerance}, found {simulated}");
    }
}

fn compare_deploy(shutdown: &str, strategy: &str, unowned: f64) {
    let tolerances = [
        // A consumer that joins just before another one stops can share its rebalance.
        (Measure::Rebalances, 1.0),
        (Measure::UnownedMax, unowned),
        // One consumer's share of the records in one auto-commit interval.
        (Measure::Duplicates, 20.0 * 5.0 / 3.0),
    ];
    compare("rolling-deploy", ROLLING_DEPLOY, shutdown, strategy, &tolerances);
}

#[test]
fn a_graceful_deploy_matches_real_kafka() {
    for strategy in ["eager", "cooperative", "static", "kip-848"] {
        // Members learn about a rebalance from a heartbeat. The classic protocol sends one every 3 seconds.
        compare_deploy("graceful", strategy, 3.0);
    }
}

#[test]
fn a_deploy_that_kills_consumers_matches_real_kafka() {
    // A static member's replacement doesn't wait for any timer, so only the real client's startup time differs.
    compare_deploy("killed", "static", 1.0);
    for strategy in ["eager", "cooperative", "kip-848"] {
        // A partition can be assigned to a member that's already dead, and then it waits for that session too. Which
        // member gets it varies, and the first and last are killed 14 seconds apart.
        compare_deploy("killed", strategy, 14.0);
    }
}

/// Retries after a kill aren't compared, because they're a known difference (`docs/reference/differences.md`).
#[test]
fn a_broker_roll_matches_real_kafka() {
    // After a graceful handoff, the producer backs off for up to a second. After a kill, the wait depends on the
    // broker's last heartbeat (every 2 seconds) and the controller's next check for expired sessions (1.125 seconds).
    for (shutdown, slowest_write) in [("graceful", 1.0), ("killed", 2.0 + 1.125)] {
        let mut tolerances = vec![
            (Measure::ProduceMax, slowest_write),
            // One heartbeat interval for each of the three brokers.
            (Measure::UnderReplicatedTime, 3.0 * 2.0),
            (Measure::Failed, 0.0),
            (Measure::Lost, 0.0),
            (Measure::Rebalances, 0.0),
            (Measure::Duplicates, 0.0),
        ];
        if shutdown == "graceful" {
            // Each handoff can catch one record more or fewer in flight.
            tolerances.push((Measure::Retries, 3.0));
        }
        compare("broker-roll", BROKER_ROLL, shutdown, "eager", &tolerances);
    }
}

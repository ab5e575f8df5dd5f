//! Compares a rolling deploy and a broker roll with the same runs on Kafka 4.1.1 (`tests/recordings/experiments`).
//!
//! Each real figure comes from a single run. So each range follows from Kafka's timers, or from a delay that was
//! measured in the real run. It must contain the real figure, and the median of several seeds.
//! Durations are in seconds.

use kafka_terrarium::base::reports::{Measure, Unit};
use kafka_terrarium::explore::experiment::{measure, read};
use std::ops::RangeInclusive;

const RESULTS: &str = include_str!("../../recordings/experiments/results.csv");

const ROLLING_DEPLOY: &str = include_str!("../../recordings/experiments/rolling-deploy.terra");

const BROKER_ROLL: &str = include_str!("../../recordings/experiments/broker-roll.terra");

/// The consumers' session timeout.
const SESSION: f64 = 15.0;

/// How long the real client needed to connect and join. A killed static member's partitions waited this much longer
/// than the replacement's delay and its rebalance listener explain. A simulated client needs almost no time.
const REAL_JOIN: f64 = 0.321;

/// The longest time that a real JVM needed to close its consumers.
const REAL_CLOSE: f64 = 2.1;

/// One recorded run, and the script that simulates it.
struct Case {
    name: &'static str,
    script: String,
    shutdown: &'static str,
    strategy: &'static str,
}

impl Case {
    fn deploy(shutdown: &'static str, strategy: &'static str) -> Self {
        Self { name: "rolling-deploy", script: ROLLING_DEPLOY.into(), shutdown, strategy }
    }

    fn roll(shutdown: &'static str) -> Self {
        Self { name: "broker-roll", script: BROKER_ROLL.into(), shutdown, strategy: "eager" }
    }

    /// Changes the script, so that it no longer describes the recorded run.
    fn with_mistake(self, right: &str, wrong: &str) -> Self {
        assert!(self.script.contains(right), "the script doesn't contain `{right}`");
        Self { script: self.script.replace(right, wrong), ..self }
    }

    fn recorded(&self, metric: &str) -> f64 {
        let row = format!("{},{},{},{metric},", self.name, self.shutdown, self.strategy);
        RESULTS.lines().find_map(|line| line.strip_prefix(row.as_str())).unwrap().parse().unwrap()
    }

    fn real(&self, metric: Measure) -> f64 {
        self.recorded(metric.quantity().name)
    }

    /// Simulates several seeds, and returns each measure whose simulated figure is outside its range.
    fn mismatches(&self) -> Vec<Measure> {
        let mut experiment = read(&self.script).unwrap();
        for parameter in &mut experiment.parameters {
            let value = if parameter.name == "shutdown" { self.shutdown } else { self.strategy };
            parameter.value = value.into();
        }
        // After a kill, KIP-848 can hand a partition to a member that is dead or about to die. That happens at random,
        // and it can double the pause, so the real run only has to resemble one of the seeds.
        let is_erratic = (self.shutdown, self.strategy) == ("killed", "kip-848");
        let (script, seeds) = (experiment.to_script(), if is_erratic { 10 } else { 5 });
        let runs: Vec<_> = (1..=seeds).map(|seed| measure(&script, seed).unwrap()).collect();
        for run in &runs {
            assert_eq!(run.failures, [""; 0]);
        }
        let mut mismatches = Vec::new();
        let ranges = if self.name == "broker-roll" { self.roll_ranges() } else { self.deploy_ranges() };
        for (metric, range) in ranges {
            let (quantity, real) = (metric.quantity(), self.real(metric));
            let scale = if quantity.unit == Unit::Time { 1e6 } else { 1.0 };
            let mut simulated: Vec<f64> = runs.iter().map(|run| run.metrics.total(metric) as f64 / scale).collect();
            simulated.sort_by(f64::total_cmp);
            let label = format!("{} {} {}", self.shutdown, self.strategy, quantity.name);
            println!("{label}: real {real}, allowed {range:.2?}, simulated {simulated:.2?}");
            assert!(range.contains(&real), "{label}: the range doesn't contain the real figure");
            let is_match = if real == 0.0 {
                simulated.iter().all(|value| *value == 0.0)
            } else if is_erratic && metric != Measure::Rebalances {
                simulated.iter().any(|value| range.contains(value))
            } else {
                range.contains(&simulated[simulated.len() / 2])
            };
            if !is_match {
                mismatches.push(metric);
            }
        }
        mismatches
    }

    fn deploy_ranges(&self) -> Vec<(Measure, RangeInclusive<f64>)> {
        let [rebalances, pause, duplicates] =
            [Measure::Rebalances, Measure::UnownedMax, Measure::Duplicates].map(|metric| self.real(metric));
        let heartbeat = if self.strategy == "kip-848" { 5.0 } else { 3.0 };
        let allowed_pause = match (self.shutdown, self.strategy) {
            // No timer is involved, so only the real client's own delays differ.
            ("graceful", "static") => pause - REAL_CLOSE - REAL_JOIN..=pause,
            ("killed", "static") => pause - REAL_JOIN..=pause,
            // At worst, two partitions are revoked, a survivor waits for its heartbeat and its poll (0.1 seconds), and
            // then it revokes three partitions and is assigned three.
            ("graceful", _) => pause - REAL_CLOSE..=0.2 + heartbeat + 0.1 + 0.3 + 1.5,
            ("killed", "kip-848") => pause - heartbeat..=pause + heartbeat,
            // The rebalance waits for the first dead member's session, which started at its last heartbeat, and then
            // for a whole session of the members that died meanwhile. Assigning two partitions takes another second.
            _ => 2.0 * SESSION - heartbeat + 1.0..=2.0 * SESSION + 1.0,
        };
        // Each real close delayed the steps after it. Without that, a stop can share the previous join's rebalance.
        let can_share = self.shutdown == "graceful" && ["eager", "kip-848"].contains(&self.strategy);
        let fewest_rebalances = if can_share { rebalances - 1.0 } else { rebalances };
        // A killed consumer repeats what it processed since its last auto-commit. Three real JVMs joined at the same
        // time, so their commit timers ran up to three joins late. With the eager protocol, that affects only the first
        // consumer, because the others commit when the rebalance starts.
        let late_timers = match (self.shutdown, self.strategy) {
            ("graceful", _) => 0.0,
            (_, "eager") => 1.0,
            _ => 3.0,
        };
        let from_timers: f64 = late_timers * (3.0 * REAL_JOIN) * (20.0 / 3.0);
        // The keys are random, so a count varies by about its square root. Allow two standard deviations.
        let from_keys: f64 = 2.0 * duplicates.sqrt();
        let fewest_duplicates = (duplicates - from_keys).max(duplicates.min(1.0));
        let most_duplicates = duplicates + (from_keys * from_keys + from_timers * from_timers).sqrt();
        vec![
            (Measure::Rebalances, fewest_rebalances..=rebalances),
            (Measure::UnownedMax, allowed_pause),
            (Measure::Duplicates, fewest_duplicates..=most_duplicates),
        ]
    }

    fn roll_ranges(&self) -> Vec<(Measure, RangeInclusive<f64>)> {
        let under_replicated = self.real(Measure::UnderReplicatedTime);
        let mut ranges = if self.shutdown == "graceful" {
            // The real handoffs were slower than any seed's (`docs/internals/experiments.md`), so the real figures are
            // upper limits. The lower limits are one retry, its backoff, and the brokers' downtime.
            let downtime: f64 = ["down-1", "down-2", "down-3"].map(|metric| self.recorded(metric)).iter().sum();
            vec![
                (Measure::Retries, 1.0..=self.real(Measure::Retries)),
                (Measure::ProduceMax, 0.1..=self.real(Measure::ProduceMax)),
                (Measure::UnderReplicatedTime, downtime..=under_replicated),
            ]
        } else {
            // A broker's session starts at its last heartbeat, and the controller checks for expired ones at intervals.
            // Retries aren't compared, because they're a known difference (`docs/reference/differences.md`).
            let (session, heartbeat, check, max_backoff) = (9.0, 2.0, 1.125, 1.0);
            // Both timers have a random phase, for three brokers in each of two runs. Allow two standard deviations.
            let spread = 2.0 * f64::sqrt(6.0 * (heartbeat * heartbeat + check * check) / 12.0);
            vec![
                (Measure::ProduceMax, session - heartbeat..=session + check + max_backoff),
                (Measure::UnderReplicatedTime, under_replicated - spread..=under_replicated + spread),
            ]
        };
        for metric in [Measure::Failed, Measure::Lost, Measure::Rebalances, Measure::Duplicates] {
            ranges.push((metric, 0.0..=0.0));
        }
        ranges
    }
}

const STRATEGIES: [&str; 4] = ["eager", "cooperative", "static", "kip-848"];

const NONE: [Measure; 0] = [];

#[test]
#[ignore = "CI tier"]
fn a_graceful_deploy_matches_real_kafka() {
    for strategy in STRATEGIES {
        assert_eq!(Case::deploy("graceful", strategy).mismatches(), NONE, "{strategy}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_deploy_that_kills_consumers_matches_real_kafka() {
    for strategy in STRATEGIES {
        assert_eq!(Case::deploy("killed", strategy).mismatches(), NONE, "{strategy}");
    }
}

#[test]
#[ignore = "CI tier"]
fn a_broker_roll_matches_real_kafka() {
    for shutdown in ["graceful", "killed"] {
        assert_eq!(Case::roll(shutdown).mismatches(), NONE, "{shutdown}");
    }
}

#[test]
#[ignore = "CI tier"]
fn the_comparison_rejects_another_session_timeout() {
    let timeout = "session.timeout.ms=15000";
    let classic = Case::deploy("killed", "eager").with_mistake(timeout, "session.timeout.ms=18000");
    assert!(classic.mismatches().contains(&Measure::UnownedMax));
    let kip_848 = Case::deploy("killed", "kip-848").with_mistake(timeout, "session.timeout.ms=10000");
    assert!(kip_848.mismatches().contains(&Measure::UnownedMax));
    let brokers = Case::roll("killed").with_mistake("--brokers 3", "--brokers 3 --set broker.session.timeout.ms=12000");
    assert!(brokers.mismatches().contains(&Measure::UnderReplicatedTime));
}

#[test]
#[ignore = "CI tier"]
fn the_comparison_rejects_another_assignor() {
    let case = Case::deploy("graceful", "cooperative").with_mistake("CooperativeStickyAssignor", "StickyAssignor");
    assert_eq!(case.mismatches(), [Measure::Rebalances, Measure::Duplicates]);
}

#[test]
#[ignore = "CI tier"]
fn the_comparison_rejects_another_commit_interval() {
    let interval = "--work 5ms --consumer-property auto.commit.interval.ms=2000";
    let case = Case::deploy("killed", "static").with_mistake("--work 5ms", interval);
    assert_eq!(case.mismatches(), [Measure::Duplicates]);
}

//! Tests simulated Kafka Streams applications: their results, with and without faults.

mod assignor;
mod faults;
mod operators;
mod parsing;

use kafka_terrarium::base::SimTime;
use kafka_terrarium::machine::Mutant;
use kafka_terrarium::script::{CommandResult, Output, Runner, Script, Turn};
use kafka_terrarium::sim::World;

/// One broker that is immediately ready for groups and transactions.
const CLUSTER: &str = "cluster --brokers 1 --controllers combined --network latency=5ms \
                       --set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1 \
                       --set group.initial.rebalance.delay.ms=0\n";

/// Detects a dead instance after six seconds.
const SHORT_SESSION_TIMEOUT: &str = "--property session.timeout.ms=6000 --property heartbeat.interval.ms=1000";

/// Runs a script to the end.
fn run(script: &str, seed: u64, mutant: Option<Mutant>) -> Runner {
    let parsed = Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"));
    let world = World::new(parsed.spec.clone(), seed);
    let mut runner = Runner::in_world(parsed, mutant.into_iter().fold(world, World::with_mutant));
    while !runner.is_done() && runner.stopped().is_none() {
        assert_ne!(runner.turn(SimTime(u64::MAX)), Turn::Rests);
    }
    runner
}

/// Runs a script and asserts that all expectations and guarantees hold.
fn run_and_check(script: &str, seed: u64) -> Runner {
    let runner = run(script, seed, None);
    let broken: Vec<_> =
        runner.world().guarantees().into_iter().filter(|guarantee| guarantee.breach.is_some()).collect();
    let describe_failure = |output: &Output| match &output.said {
        CommandResult::Failed(reason) | CommandResult::Refused(reason) => Some(format!("{}: {reason}", output.text)),
        _ => None,
    };
    let stopped = runner.stopped().map(ToString::to_string);
    let failures: Vec<String> = runner.outputs().iter().filter_map(describe_failure).chain(stopped).collect();
    assert!(failures.is_empty() && broken.is_empty(), "seed {seed}: {failures:#?}\n{broken:?}\n{script}");
    runner
}

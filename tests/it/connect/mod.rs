//! Tests Kafka Connect: against a recording of the real one, with each kind of pipeline, under faults, and with invalid
//! input.

mod faults;
mod input;
mod pipelines;
mod recording;
mod settings;

use kafka_terrarium::base::SimTime;
use kafka_terrarium::machine::Mutant;
use kafka_terrarium::script::{CommandResult, Runner, Script, Turn};
use kafka_terrarium::sim::World;

/// One broker, with small internal topics.
const ONE_BROKER: &str = "cluster --brokers 1 --controllers combined --set offsets.topic.num.partitions=1 \
                   --set offsets.topic.replication.factor=1\n";

const STRING_CONVERTER: &str = r#""value.converter":"org.apache.kafka.connect.storage.StringConverter""#;

/// Runs a script to the end, or until a guarantee is violated.
fn run_with_mutant(script: &str, seed: u64, mutant: Option<Mutant>) -> Runner {
    let parsed = Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"));
    let world = World::new(parsed.spec.clone(), seed);
    let world = mutant.into_iter().fold(world, World::with_mutant);
    let mut runner = Runner::in_world(parsed, world);
    while !runner.is_done() && runner.world().guarantees_hold() {
        assert_ne!(runner.turn(SimTime(u64::MAX)), Turn::Rests);
    }
    runner
}

/// Runs a script and asserts its expectations. Also returns the output of each shell command.
fn assert_passes(script: &str, seed: u64) -> (Runner, Vec<String>) {
    let runner = run_with_mutant(script, seed, None);
    let results: Vec<&CommandResult> = runner.outputs().iter().map(|output| &output.said).collect();
    let violations: Vec<_> = runner.world().guarantees().into_iter().filter_map(|guarantee| guarantee.breach).collect();
    let is_good = runner.stopped().is_none() && runner.summary().failed == 0 && violations.is_empty();
    let failed: Vec<_> = results.iter().filter(|result| matches!(result, CommandResult::Failed(_))).collect();
    assert!(is_good, "seed {seed}: {:?} {violations:?} {failed:#?}", runner.stopped());
    let printed = results.into_iter().filter_map(|result| match result {
        CommandResult::Tool(output) => Some(output.stdout.clone()),
        _ => None,
    });
    let printed = printed.collect();
    (runner, printed)
}

/// Returns the command that creates or updates a connector. `config` is a JSON object without its braces.
fn connector(name: &str, class: &str, config: &str) -> String {
    let config = format!(r#"{{"connector.class":"{class}",{config}}}"#).replace('\n', " ");
    format!(
        "curl -sf -X PUT -H 'Content-Type: application/json' -d '{config}' localhost:8083/connectors/{name}/config\n"
    )
}

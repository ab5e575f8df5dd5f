//! Tests two clusters in one simulation, with MirrorMaker 2 between them.

mod clusters;
mod mirroring;
mod recording;
mod records;
mod stage;

use kafka_terrarium::script::{CommandResult, Runner, Script};

/// Two single-node clusters on a fast network, with no initial rebalance delay.
const TWO_CLUSTERS: &str = "\
cluster --brokers 1 --controllers combined --network datacenter --set offsets.topic.num.partitions=1 --set group.initial.rebalance.delay.ms=0
cluster --name B --brokers 1 --controllers combined --set offsets.topic.num.partitions=1 --set group.initial.rebalance.delay.ms=0
";

fn parse(script: &str) -> Script {
    Script::parse(script).unwrap_or_else(|error| panic!("{error}\n{script}"))
}

/// Runs a script to the end and asserts that all expectations and guarantees hold.
fn assert_passes(script: &str) -> Runner {
    let mut runner = Runner::new(parse(&format!("{script}\nexpect laws hold\n")), 1);
    runner.finish();
    let results: Vec<String> = runner.outputs().iter().map(|it| format!("{}: {:?}", it.text, it.said)).collect();
    assert!(
        runner.stopped().is_none() && runner.summary().failed == 0,
        "{:?}\n{}",
        runner.stopped(),
        results.join("\n")
    );
    runner
}

/// Returns the output of the tool whose command line contains `command`.
fn tool_output(runner: &Runner, command: &str) -> String {
    let matching = runner.outputs().iter().filter(|output| output.text.contains(command));
    let mut texts = matching.filter_map(|output| match &output.said {
        CommandResult::Tool(output) => Some(output.stdout.clone()),
        _ => None,
    });
    texts.next().unwrap_or_else(|| panic!("no tool `{command}` has printed anything"))
}

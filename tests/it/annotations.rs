//! Tests what a world knows about its trace events: the reason for each election, and the statement of each command.

use ElectionTrigger::*;
use ElectionWinner::*;
use terrarium_base::reports::{ElectionTrigger, ElectionWinner};
use terrarium_protocol::machine::Fact;
use terrarium_sim::script::{EventDetails, Line, Runner, Script};
use terrarium_sim::sim::{TraceKind, election_reason};

const KRAFT: &str = "cluster --brokers 3 --controllers 1";
const ZOOKEEPER: &str = "cluster --brokers 3 --zookeeper 1";

fn run(cluster: &str, topic_flags: &str, commands: &[&str]) -> Runner {
    let commands: String = commands.iter().map(|line| format!("{line}\nrun 25s\n")).collect();
    let script = format!(
        "{cluster}\nkafka-topics.sh --create --topic t --replica-assignment 2:3 {topic_flags}\nrun 2s\n{commands}"
    );
    let mut runner = Script::parse(&script).unwrap().into_runner(1);
    runner.finish();
    assert_eq!(runner.stopped(), None);
    runner
}

/// Returns each new leader of the only partition, with the reason. No other change may have a reason.
fn elections(cluster: &str, topic_flags: &str, commands: &[&str]) -> Vec<(i32, ElectionTrigger, ElectionWinner)> {
    let mut runner = run(cluster, topic_flags, commands);
    let mut previous = Some(2);
    let mut found = Vec::new();
    for event in runner.world_mut().take_trace() {
        let TraceKind::Fact(Fact::PartitionChanged { leader, .. }) = event.kind else { continue };
        let reason = election_reason(runner.world(), event.id);
        assert_eq!(reason.is_some(), leader.is_some() && leader != previous, "{event:?}");
        found.extend(reason.zip(leader).map(|(reason, leader)| (leader, reason.trigger, reason.winner)));
        previous = leader;
    }
    found
}

#[test]
fn clean_elections_have_their_trigger_in_both_modes() {
    let elect = "kafka-leader-election.sh --election-type preferred --all-topic-partitions";
    let plan = r#"echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}' > plan.json"#;
    let reassign = "kafka-reassign-partitions.sh --reassignment-json-file plan.json --execute";
    for cluster in [KRAFT, ZOOKEEPER] {
        assert_eq!(
            elections(
                cluster,
                "",
                &[
                    "stop broker 2",
                    "start broker 2",
                    elect,
                    "crash broker 2",
                    "start broker 2",
                    "run 5m",
                    plan,
                    reassign
                ]
            ),
            [
                (3, ControlledShutdown, InSync),
                (2, PreferredRequest, InSync),
                (3, BrokerFailed, InSync),
                (2, ImbalanceCheck, InSync),
                (1, Reassignment, InSync)
            ],
            "{cluster}"
        );
    }
}

#[test]
fn an_unclean_election_says_what_allowed_it() {
    let outage = ["stop broker 3", "crash broker 2", "start broker 3"];
    let force = "kafka-leader-election.sh --election-type unclean --all-topic-partitions";
    let enable = "kafka-configs.sh --alter --topic t --add-config unclean.leader.election.enable=true\nrun 5m";
    for cluster in [KRAFT, ZOOKEEPER] {
        let after_outage = |line| elections(cluster, "", &[&outage[..], &[line]].concat());
        assert_eq!(after_outage(force), [(3, UncleanRequest, OutOfSync)], "{cluster}");
        assert_eq!(after_outage(enable), [(3, UncleanCheck, OutOfSync)], "{cluster}");

        let enabled = elections(cluster, "--config unclean.leader.election.enable=true", &outage);
        assert_eq!(enabled, [(3, BrokerReturned, OutOfSync)], "{cluster}");
    }
}

#[test]
fn an_empty_isr_falls_back_to_the_elr_and_then_to_the_last_known_leader() {
    let after = |commands: &[&str]| elections(KRAFT, "--config min.insync.replicas=2", commands);
    assert_eq!(after(&["stop broker 3", "crash broker 2", "start broker 3"]), [(3, BrokerReturned, Eligible)]);
    assert_eq!(
        after(&["crash broker 3", "crash broker 2", "start broker 3", "start broker 2"]),
        [(2, BrokerReturned, LastKnownLeader)]
    );
    assert_eq!(
        after(&["crash broker 3", "crash broker 2", "start broker 2", "start broker 3"]),
        [(2, BrokerRegistered(3), LastKnownLeader)]
    );
}

#[test]
fn every_command_in_the_trace_has_the_statement_of_its_text() {
    let commands = [
        "producer p --topic t",
        "drop next Produce",
        "send p value=a",
        "consumer c --topic t --group g",
        "clone consumer c d",
        "restart group g",
        "limit bandwidth brokers 1Gbit",
        "kafka-topics.sh --list | grep t",
        "pause leader(t-0)",
    ];
    let mut runner = run(KRAFT, "", &commands);
    let mut count = 0;
    for event in runner.world_mut().take_trace() {
        let TraceKind::Commanded { line } = &event.kind else { continue };
        let statement = EventDetails::of(&event, runner.world()).statement.expect(line);
        // Positions differ, because the text is no longer part of a script.
        assert_eq!(
            std::mem::discriminant(&*statement),
            std::mem::discriminant(&Line::parse(line).unwrap().kind),
            "{line}"
        );
        count += 1;
    }
    // The topic's creation, the fault that fires, and the second consumer's restart are the extra three.
    assert_eq!(count, commands.len() + 3);
}

#[test]
fn a_scaled_command_keeps_the_values_that_the_user_wrote() {
    let producer = "producer p --topic t --rate 10/s";
    let mut runner = run(&format!("{KRAFT}\nscale traffic 10"), "", &[producer]);
    let events = runner.world_mut().take_trace();
    let last = events.iter().rev().find_map(|event| EventDetails::of(event, runner.world()).statement);
    assert_eq!(*last.unwrap(), Line::parse(producer).unwrap().kind);
}

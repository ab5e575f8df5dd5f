//! Separates the commands that an operator could run on a real cluster from those that only a simulator has.

use super::ast::{Fault, Node, Statement};
use super::shell::{Part, Pipeline};
use crate::client::{ConsumerChanges, ProducerChanges};
use crate::sim::{Command, Restart};
use crate::storage::DiskFault;
use crate::tools::Invocation;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    Reads,
    Changes,
    /// It changes an application's code or its traffic.
    Rewrites,
    /// It looks inside the simulation, or changes the hardware or the network.
    SimulatorOnly,
}

/// The arguments that make a tool change the cluster's configuration.
const CONFIG_CHANGING_ARGS: [&str; 8] =
    ["--create", "--alter", "--delete", "--execute", "--add", "--remove", "add-controller", "remove-controller"];

/// The arguments that make a tool change anything else in the cluster.
const STATE_CHANGING_ARGS: [&str; 8] = [
    "--cancel",
    "--delete-offsets",
    "--election-type",
    "--verify",
    "--offset-json-file",
    "abort",
    "forceTerminateTransaction",
    "unregister",
];

/// The subcommands of `kafka-features.sh` that change the cluster. For other tools, these words can only be names.
const FEATURE_CHANGES: [&str; 3] = ["upgrade", "downgrade", "disable"];

pub fn access(statement: &Statement) -> Access {
    match statement {
        Statement::Tool(tool) => tool_access(tool),
        Statement::Shell(line) => shell_access(line),
        Statement::Input(_) | Statement::Front(_) | Statement::Run(_) | Statement::Note(_) => Access::Reads,
        Statement::Roll(_) | Statement::Fault(Fault::StartAll) => Access::Changes,
        Statement::Change(Command::Close { .. } | Command::Broker(_) | Command::Controller(_)) => Access::Changes,
        Statement::Change(Command::Restart(restart)) if changes_only_config(restart) => Access::Changes,
        Statement::RestartGroup { changes, .. } if changes_only_consumer_config(changes) => Access::Changes,
        Statement::Change(Command::Restart(_)) | Statement::RestartGroup { .. } => Access::Rewrites,
        Statement::Fault(
            Fault::Crash(target)
            | Fault::Stop(target)
            | Fault::Start(target)
            | Fault::Restart(target)
            | Fault::Disk(target, _, DiskFault::Repair | DiskFault::Replace),
        ) if !matches!(target.node, Node::Found(_)) => Access::Changes,
        Statement::Metrics => Access::Reads,
        Statement::ScaleGroup(..) | Statement::RollBack(..) | Statement::ForceRestart(_) | Statement::Rollout(_) => {
            Access::Changes
        }
        Statement::SetUp { .. }
        | Statement::Change(..)
        | Statement::Fault(..)
        | Statement::RunUntil { .. }
        | Statement::At { .. }
        | Statement::Show(..)
        | Statement::Status
        | Statement::Why
        | Statement::Allow(..)
        | Statement::Expect(..)
        | Statement::ExpectOutput(..)
        | Statement::ExpectOutputMatches(..)
        | Statement::ExpectError(..)
        | Statement::Break(..)
        | Statement::Several(..)
        | Statement::ResetMetrics
        | Statement::SetPartition(..)
        | Statement::CancelScript
        | Statement::HealPartition(..)
        | Statement::LimitMemory(..)
        | Statement::CloneConsumer { .. }
        | Statement::Override(..)
        | Statement::Tune(..)
        | Statement::Settle { .. }
        | Statement::ScaleTraffic(..)
        | Statement::Backlog(..)
        | Statement::LimitBandwidth { .. }
        | Statement::RequestFault(..) => Access::SimulatorOnly,
    }
}

fn changes_only_config(restart: &Restart) -> bool {
    match restart {
        Restart::Producer(_, changes) => {
            ProducerChanges { properties: Vec::new(), topic: None, ..changes.clone() } == ProducerChanges::default()
        }
        Restart::Consumer(_, changes) => changes_only_consumer_config(changes),
        Restart::Copier(_, changes) => *changes == Default::default(),
    }
}

fn changes_only_consumer_config(changes: &ConsumerChanges) -> bool {
    ConsumerChanges { properties: Vec::new(), group: None, reads: None, ..changes.clone() }
        == ConsumerChanges::default()
}

/// Returns whether a statement runs a tool that changes the cluster's configuration.
pub(crate) fn changes_cluster_config(statement: &Statement) -> bool {
    match statement {
        Statement::Tool(tool) => tool_changes_config(tool),
        Statement::Shell(line) => shell_changes_config(line),
        _ => false,
    }
}

fn tool_changes_config(tool: &Invocation) -> bool {
    let args: &[&str] = if tool.tool == "kafka-features" { &FEATURE_CHANGES } else { &CONFIG_CHANGING_ARGS };
    args.iter().any(|name| has_arg(tool, name))
}

fn shell_changes_config(line: &[Pipeline]) -> bool {
    line.iter().flat_map(|pipeline| &pipeline.parts).any(|part| match part {
        Part::Tool(tool, _) => tool_changes_config(tool),
        Part::Subshell(inner) => shell_changes_config(inner),
        _ => false,
    })
}

fn has_arg(tool: &Invocation, name: &str) -> bool {
    tool.args.iter().any(|arg| arg.split('=').next() == Some(name))
}

fn tool_access(tool: &Invocation) -> Access {
    let joins_group = tool.tool.ends_with("consumer") && has_arg(tool, "--group");
    let has_mutating_arg = tool_changes_config(tool) || STATE_CHANGING_ARGS.iter().any(|name| has_arg(tool, name));
    let is_mutating = joins_group || tool.tool.contains("producer") || has_mutating_arg;
    let is_dry_run = tool.tool == "kafka-features" && has_arg(tool, "--dry-run");
    if is_mutating && !is_dry_run && !has_arg(tool, "--help") { Access::Changes } else { Access::Reads }
}

fn shell_access(line: &[Pipeline]) -> Access {
    let part_access = |part: &Part| match part {
        Part::Tool(tool, _) => tool_access(tool),
        Part::Subshell(inner) => shell_access(inner),
        Part::Containers(_) => Access::Changes,
        Part::Wrapped(statement) => access(statement),
        Part::Utility(_) | Part::Skipped(_) | Part::Omitted(_) | Part::Launch(_) | Part::Logs(_) | Part::Sleep(_) => {
            Access::Reads
        }
    };
    line.iter().flat_map(|pipeline| &pipeline.parts).map(part_access).max().unwrap_or(Access::Reads)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::Line;

    #[test]
    fn restarting_a_group_with_new_code_rewrites_it() {
        for (line, expected) in [
            ("restart group g", Access::Changes),
            ("restart group g --command-property max.poll.records=5", Access::Changes),
            ("restart group g --work 1ms", Access::Rewrites),
        ] {
            assert_eq!(access(&Line::parse(line).expect(line).kind), expected, "{line}");
        }
    }

    #[test]
    fn removing_acls_and_updating_features_are_changes() {
        for (line, expected) in [
            ("kafka-acls.sh --list", Access::Reads),
            ("kafka-acls.sh --remove --topic orders --force", Access::Changes),
            ("kafka-features.sh describe", Access::Reads),
            ("kafka-features.sh upgrade --feature share.version=1", Access::Changes),
            ("kafka-features.sh upgrade --feature share.version=1 --dry-run", Access::Reads),
            ("kafka-features.sh downgrade --feature share.version=0", Access::Changes),
            ("kafka-features.sh disable --feature share.version", Access::Changes),
        ] {
            assert_eq!(access(&Line::parse(line).expect(line).kind), expected, "{line}");
        }
    }

    #[test]
    fn upgrade_is_only_a_subcommand_of_kafka_features() {
        for (line, expected) in [
            ("kafka-features.sh upgrade --feature share.version=1", true),
            ("kafka-features.sh disable --feature share.version", true),
            ("kafka-features.sh downgrade --feature share.version=0 | grep share", true),
            ("kafka-topics.sh --describe --topic upgrade", false),
            ("kafka-topics.sh --list | grep downgrade", false),
        ] {
            assert_eq!(changes_cluster_config(&Line::parse(line).expect(line).kind), expected, "{line}");
        }
    }
}

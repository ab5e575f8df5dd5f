//! Classifies statements for other crates, which can't see the script commands inside [`Statement::Shell`].

use super::ast::{Node, Statement};
use super::overrides::Override;
use super::shell::{RollbackTarget, ScriptCommand};
use crate::client::Call;
use crate::sim::{Command, Restart};

/// A client or a group that a command disrupts or reconfigures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// The producer with this name.
    Producer(String),
    /// A consumer, or the members of a group.
    Consumers,
}

/// Returns the clients that a statement disrupts or reconfigures.
pub fn targets(statement: &Statement) -> Vec<Target> {
    match statement {
        Statement::At { then, .. } => targets(&then.kind),
        Statement::Fault(fault) => fault.clone().nodes_mut().filter_map(|it| node_target(&it.node)).collect(),
        Statement::Change(Command::Restart(Restart::Producer(name, _))) => vec![Target::Producer(name.clone())],
        Statement::Change(
            Command::Restart(Restart::Consumer(..)) | Command::Call { call: Call::Pause(_) | Call::Resume(_), .. },
        )
        | Statement::RestartGroup { .. } => vec![Target::Consumers],
        Statement::Roll(roll) if roll.group.is_some() => vec![Target::Consumers],
        _ => statement.script_command().and_then(command_target).into_iter().collect(),
    }
}

fn node_target(node: &Node) -> Option<Target> {
    match node {
        Node::Producer(name) => Some(Target::Producer(name.clone())),
        Node::Consumer(_) => Some(Target::Consumers),
        _ => None,
    }
}

fn command_target(command: &ScriptCommand) -> Option<Target> {
    match command {
        ScriptCommand::Override(change) => Some(match &**change {
            Override::Producer(name, _) => Target::Producer(name.clone()),
            Override::Consumer(..) | Override::Group(..) => Target::Consumers,
        }),
        ScriptCommand::RollBack(RollbackTarget::Producer, name) => Some(Target::Producer(name.clone())),
        ScriptCommand::RollBack(..)
        | ScriptCommand::CloneConsumer { .. }
        | ScriptCommand::Rollout(_)
        | ScriptCommand::ScaleGroup(..) => Some(Target::Consumers),
        _ => None,
    }
}

/// What a `limit bandwidth` command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BandwidthChange {
    Limit,
    RemoveLimit,
}

/// Returns what a statement does to the brokers' bandwidth, if it's `limit bandwidth`.
pub fn bandwidth_change(statement: &Statement) -> Option<BandwidthChange> {
    match statement.script_command()? {
        ScriptCommand::LimitBandwidth { bytes_per_second: Some(_), .. } => Some(BandwidthChange::Limit),
        ScriptCommand::LimitBandwidth { .. } => Some(BandwidthChange::RemoveLimit),
        _ => None,
    }
}

/// Returns `true` for an `override` command.
pub fn is_override(statement: &Statement) -> bool {
    matches!(statement.script_command(), Some(ScriptCommand::Override(_)))
}

/// Returns `true` for the `metrics` command.
pub fn is_metrics(statement: &Statement) -> bool {
    matches!(statement.script_command(), Some(ScriptCommand::Metrics))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::script::Line;

    #[test]
    fn targets_come_from_the_statement_and_not_from_its_words() {
        let producer = || vec![Target::Producer("p".into())];
        for (line, expected) in [
            ("cut broker 1 producer p", producer()),
            ("override producer p --command-property acks=1", producer()),
            ("at 5s crash consumer c", vec![Target::Consumers]),
            ("scale group billing 3", vec![Target::Consumers]),
            ("roll brokers", Vec::new()),
            ("echo a consumer of producer p", Vec::new()),
        ] {
            assert_eq!(targets(&Line::parse(line).expect(line).kind), expected, "{line}");
        }
    }
}

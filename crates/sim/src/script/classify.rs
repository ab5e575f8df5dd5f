//! Classifies statements by what they affect.

use super::ast::{Node, Statement};
use super::overrides::Override;
use super::shell::only_reads_text;
use crate::client::Call;
use crate::script::ast::RollbackTarget;
use crate::sim::Tuning;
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
        Statement::Override(change) => vec![match &**change {
            Override::Producer(name, _) => Target::Producer(name.clone()),
            Override::Consumer(..) | Override::Group(..) => Target::Consumers,
        }],
        Statement::Tune(Tuning::Rate { producer, .. }) => vec![Target::Producer(producer.clone())],
        Statement::Tune(Tuning::Work { .. }) => vec![Target::Consumers],
        Statement::RollBack(RollbackTarget::Producer, name) => vec![Target::Producer(name.clone())],
        Statement::RollBack(..)
        | Statement::CloneConsumer { .. }
        | Statement::Rollout(_)
        | Statement::ScaleGroup(..) => vec![Target::Consumers],
        Statement::Note(..)
        | Statement::SetUp { .. }
        | Statement::Change(..)
        | Statement::Tool(..)
        | Statement::Shell(..)
        | Statement::Input(..)
        | Statement::Front(..)
        | Statement::Run(..)
        | Statement::RunUntil { .. }
        | Statement::Show(..)
        | Statement::Status
        | Statement::Allow(..)
        | Statement::Expect(..)
        | Statement::ExpectOutput(..)
        | Statement::ExpectOutputMatches(..)
        | Statement::ExpectError(..)
        | Statement::Break(..)
        | Statement::Several(..)
        | Statement::Roll(..)
        | Statement::ResetMetrics
        | Statement::SetPartition(..)
        | Statement::CancelScript
        | Statement::HealPartition(..)
        | Statement::LimitMemory(..)
        | Statement::Settle { .. }
        | Statement::ScaleTraffic(..)
        | Statement::Backlog(..)
        | Statement::LimitBandwidth { .. }
        | Statement::Metrics
        | Statement::Why
        | Statement::ForceRestart(..)
        | Statement::RequestFault(..) => Vec::new(),
    }
}

fn node_target(node: &Node) -> Option<Target> {
    match node {
        Node::Producer(name) => Some(Target::Producer(name.clone())),
        Node::Consumer(_) => Some(Target::Consumers),
        _ => None,
    }
}

impl Statement {
    /// Returns whether the statement may affect the cluster or its clients when it runs. Any tool counts.
    pub fn acts_on_cluster(&self) -> bool {
        match self {
            Self::Change(..)
            | Self::Tool(..)
            | Self::Shell(..)
            | Self::Fault(..)
            | Self::Several(..)
            | Self::RestartGroup { .. }
            | Self::Roll(..)
            | Self::SetPartition(..)
            | Self::HealPartition(..)
            | Self::LimitMemory(..)
            | Self::CloneConsumer { .. }
            | Self::Override(..)
            | Self::Tune(..)
            | Self::Settle { .. }
            | Self::Rollout(..)
            | Self::ScaleTraffic(..)
            | Self::Backlog(..)
            | Self::LimitBandwidth { .. }
            | Self::ScaleGroup(..)
            | Self::RollBack(..)
            | Self::ForceRestart(..)
            | Self::RequestFault(..) => true,
            Self::Note(..)
            | Self::SetUp { .. }
            | Self::Input(..)
            | Self::Front(..)
            | Self::Run(..)
            | Self::RunUntil { .. }
            | Self::At { .. }
            | Self::Show(..)
            | Self::Status
            | Self::Allow(..)
            | Self::Expect(..)
            | Self::ExpectOutput(..)
            | Self::ExpectOutputMatches(..)
            | Self::ExpectError(..)
            | Self::Break(..)
            | Self::ResetMetrics
            | Self::CancelScript
            | Self::Metrics
            | Self::Why => false,
        }
    }

    /// Returns whether typing the statement in the past has to start a branch.
    pub fn changes_history(&self) -> bool {
        !matches!(self, Self::Run(_) | Self::RunUntil { .. } | Self::Show(_) | Self::Status | Self::Metrics | Self::Why)
            && !only_reads_text(self)
    }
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

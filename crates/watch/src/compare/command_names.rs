//! Names a command in a comparison's summary, such as "broker 2's crash". The command itself is above its stage.

use crate::client::Call;
use crate::script::{Fault, Node, Statement};
use crate::sim::{ClusterCommand, Command, LinkFault, NodesFault, RackFault};

pub(super) fn command_name(line: &str, statement: Option<&Statement>) -> String {
    let name = match statement {
        Some(Statement::Fault(fault)) => fault_name(fault),
        // A restart without new settings.
        Some(Statement::Change(Command::Restart(restart))) if restart.of_copier() == Default::default() => {
            Some(format!("the {}’s restart", restart.kind()))
        }
        Some(Statement::Change(command)) => change_name(command).map(|event| format!("the {event}")),
        Some(Statement::RestartGroup { .. } | Statement::ForceRestart(_)) => Some("the restart".into()),
        Some(Statement::Several(_)) => Some("the new consumers".into()),
        _ => None,
    };
    name.unwrap_or_else(|| if line.len() > 30 { "the command".into() } else { format!("the command `{line}`") })
}

fn fault_name(fault: &Fault) -> Option<String> {
    let (target, event) = match fault {
        Fault::Crash(node) => (node, "crash"),
        Fault::Restart(node) | Fault::Start(node) => (node, "restart"),
        Fault::Pause(node) => (node, "pause"),
        Fault::Stop(node) => (node, "shutdown"),
        Fault::PowerLoss(node) => (node, "power loss"),
        Fault::StartAll => return Some("the restart".into()),
        Fault::Cut { .. } => return Some("the network fault".into()),
        _ => return None,
    };
    Some(match target.node {
        Node::Broker(id) => format!("broker {id}’s {event}"),
        Node::Controller(id) => format!("controller {id}’s {event}"),
        Node::Producer(_) => format!("the producer’s {event}"),
        Node::Consumer(_) => format!("the consumer’s {event}"),
        _ => format!("the {event}"),
    })
}

fn change_name(command: &Command) -> Option<&'static str> {
    use ClusterCommand::{Link, Nodes};
    Some(match command {
        Command::Producer { .. } => "new producer",
        Command::Consumer { .. } => "new consumer",
        Command::Close { .. } | Command::Rack(_, RackFault::Stop) => "shutdown",
        Command::Restart(_)
        | Command::Rack(_, RackFault::Start | RackFault::Restart)
        | Command::Clusters(Nodes(_, NodesFault::Start)) => "restart",
        Command::Rack(_, RackFault::Crash) | Command::Clusters(Nodes(_, NodesFault::Crash)) => "crash",
        Command::Rack(_, RackFault::PowerLoss) | Command::Clusters(Nodes(_, NodesFault::PowerLoss)) => "power loss",
        Command::Rack(_, RackFault::Pause) | Command::Call { call: Call::Pause(_), .. } => "pause",
        Command::Rack(_, RackFault::Cut) | Command::Clusters(Link(_, LinkFault::Cut)) => "network fault",
        _ => return None,
    })
}

//! Confirms a command in one sentence, in the style of Kafka's tools: `Created topic orders.`

use crate::narrate::{describe_command, describe_fault};
use crate::script::{LocatedNode, Node, Statement};
use crate::session::Session;
use terrarium_model::text::{capitalize, count};

/// Returns the confirmation for a line that just ran and printed nothing, or `None` if it had no effect.
pub fn confirm(statement: &Statement, session: &Session) -> Option<String> {
    let text = match statement {
        Statement::Change(command) => describe_command(command)?,
        Statement::Fault(fault) => {
            describe_fault(fault, &|named| node_name(named, session, session.log().len().saturating_sub(1)))
        }
        Statement::At { time, .. } => format!("scheduled for {time}"),
        Statement::Several(lines) => format!("started {}", count(lines.len() as i64, "consumer")),
        Statement::RestartGroup { group, .. } => format!("restarted every consumer in {group}"),
        Statement::Roll(_) => "started the rolling restart".into(),
        Statement::ResetMetrics => "reset the metric totals".into(),
        Statement::Allow(predicate) => format!("allowed {}", predicate.text),
        Statement::RequestFault(fault) => {
            format!("waiting for a matching {} request", crate::wire::api_name(fault.api))
        }
        _ => return None,
    };
    Some(format!("{}.", capitalize(&text)))
}

/// Returns the name of a host that the `nth` typed command named or selected with an expression.
pub(crate) fn node_name(named: &LocatedNode, session: &Session, nth: usize) -> String {
    let world = session.world();
    let host = match &named.node {
        Node::Producer(name) | Node::Consumer(name) | Node::Copier(name) | Node::Program(name) => return name.clone(),
        Node::Registry => return "the registry".into(),
        Node::Process(kind, name) => return format!("{} {name}", kind.process_word()),
        Node::Outside => return "outside".into(),
        Node::ZooKeeper(id) => return format!("zookeeper {id}"),
        Node::Broker(id) | Node::Controller(id) => {
            world.servers().find(|(_, server)| server.id() == *id).map(|(host, _)| host)
        }
        Node::Found(_) => {
            let position = (named.at.line, named.at.column);
            let mut chosen = session.chosen().iter().rev();
            chosen
                .find(|it| it.typed == Some(nth as u32) && (it.line, it.column) == position)
                .and_then(|it| it.host(world))
        }
    };
    host.map_or_else(|| "a node".into(), |host| world.host_name(host).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::released::confirmation;
    use crate::script::Reply;

    /// Every command with no output gets a confirmation that names the nodes it affected.
    #[test]
    fn commands_are_confirmed_with_what_they_did() {
        let script = "cluster --brokers 3 --controllers 1\nkafka-topics.sh --create --topic t --replica-assignment 2:3\n\
                      producer p --topic t\nconsumer c --topic t --group g\n";
        let mut session = Session::start(script, 1).expect("the script is valid");
        while !session.run_lines(1_000) {}
        for (line, sentence) in [
            ("crash leader(t-0)", "Crashed broker 2."),
            ("start all", "Started every node that was down."),
            ("cut broker 1 controller()", "Cut the link between broker 1 and controller 101."),
            ("heal", "Healed all links."),
            ("send p value=a", "Sent a record from p."),
            ("commit c", "Told c to commit."),
            ("pause consumer c", "Paused c."),
            ("allow lost() > 0", "Allowed lost() > 0."),
            ("broker 4", "Added broker 4."),
            ("close p", "Closed p."),
            ("at 1h crash broker 1", "Scheduled for 3600.000 s."),
        ] {
            assert_eq!(session.command(line), Ok(Reply::Done), "{line}");
            assert_eq!(confirmation(line, &session).as_deref(), Some(sentence), "{line}");
        }
        assert_eq!((confirmation("> a note", &session), confirmation("run 1s", &session)), (None, None));
    }
}

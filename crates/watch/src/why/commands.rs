//! Describes commands in the second person: "You crashed broker 2."

use super::explainer::{Explainer, PastEvent, PastEventKind};
use crate::base::{EventId, HostId};
use crate::narrate::{describe_command, describe_fault};
use crate::script::{ExpressionKind, LocatedNode, Node, Query, Statement, statement_of};
use std::sync::Arc;
use terrarium_model::inspector::{Cause, CauseKind};

/// The maximum number of characters quoted from a tool's command line.
const MAX_QUOTE_LEN: usize = 90;

impl Explainer<'_> {
    /// Converts a command to a cause.
    pub(super) fn command_cause(&self, event: &PastEvent) -> Cause {
        let text = match &event.kind {
            PastEventKind::Command(_) if let Some(Statement::SetPartition(tp, _)) = self.statement(event) => {
                format!("An import or a partition command set the leader and the ISR of {tp}.")
            }
            PastEventKind::Command(line) => format!("You {}.", self.describe_line(line, event.id)),
            _ => String::new(),
        };
        Cause::new(event.id, event.at, CauseKind::Command, text)
    }

    /// Returns the last command before an event that matches `predicate`.
    pub(super) fn command_before(&self, id: EventId, predicate: impl Fn(&Statement) -> bool) -> Option<Cause> {
        let is_match = |event: &&PastEvent| self.statement(event).is_some_and(|statement| predicate(&statement));
        self.before(id).find(is_match).map(|event| self.command_cause(event))
    }

    /// Returns the command that caused an event, if there is one.
    pub(super) fn causing_command(&self, event: &PastEvent) -> Option<Cause> {
        let mut at = event.cause;
        while let Some(cause) = at.and_then(|id| self.event(id)) {
            if matches!(cause.kind, PastEventKind::Command(_)) {
                return Some(self.command_cause(cause));
            }
            at = cause.cause;
        }
        None
    }

    /// Returns the parsed command, if the event is one.
    pub(super) fn statement(&self, event: &PastEvent) -> Option<Statement> {
        let PastEventKind::Command(_) = event.kind else { return None };
        statement_of(self.world, event.id).map(Arc::unwrap_or_clone)
    }

    /// Returns the host that a command names.
    pub(super) fn host_of(&self, named: &LocatedNode, id: EventId) -> Option<HostId> {
        match &named.node {
            Node::Broker(broker) => self.broker_host(*broker),
            Node::Controller(controller) => {
                self.host_named(&format!("controller {controller}")).or_else(|| self.broker_host(*controller))
            }
            Node::Producer(name) | Node::Consumer(name) | Node::Copier(name) | Node::Program(name) => {
                self.client_host(name)
            }
            Node::ZooKeeper(server) => self.host_named(&format!("zookeeper {server}")),
            Node::Registry => self.host_named(crate::sim::REGISTRY),
            Node::Process(kind, name) => self.host_named(&format!("{} {name}", kind.process_word())),
            Node::Outside => self.host_named("outside"),
            Node::Found(function) => match &function.kind {
                ExpressionKind::Query(Query::Leader(tp)) => self.broker_host(self.partition_before(tp, id)?.leader?),
                ExpressionKind::Query(Query::Coordinator(group)) => self.broker_host(self.coordinator(group, id)?),
                ExpressionKind::Query(Query::ZooKeeper(_)) => self.zookeeper_leader(id),
                ExpressionKind::Query(Query::Controller) => self.active_controller(id),
                _ => None,
            },
        }
    }

    /// Describes a script line, as the rest of a sentence that starts with "You".
    fn describe_line(&self, line: &str, id: EventId) -> String {
        let Some(statement) = statement_of(self.world, id) else { return quote_line(line) };
        match &*statement {
            Statement::Fault(fault) => describe_fault(fault, &|named| self.host_name(self.host_of(named, id))),
            Statement::Change(command) => describe_command(command).unwrap_or_else(|| quote_line(line)),
            Statement::Tool(tool) if tool.tool == "kafka-leader-election" => "requested a leader election".into(),
            Statement::Tool(tool)
                if tool.tool == "kafka-configs"
                    && let Some(text) = describe_configs(line) =>
            {
                text
            }
            _ => quote_line(line),
        }
    }
}

/// Describes a line that sets configs. They come last in it, where a quotation would be cut off.
fn describe_configs(line: &str) -> Option<String> {
    let value_of = |flags: &[&str]| line.split_whitespace().skip_while(|word| !flags.contains(word)).nth(1);
    let entity = value_of(&["--entity-name", "--topic", "--client", "--user"]).map(|name| format!(" for {name}"));
    Some(format!("set {}{}", value_of(&["--add-config"])?, entity.unwrap_or_default()))
}

/// Quotes a line that needs no description.
fn quote_line(line: &str) -> String {
    let quoted: String = line.chars().take(MAX_QUOTE_LEN).collect();
    let ellipsis = if quoted.len() < line.len() { "…" } else { "" };
    format!("ran {quoted}{ellipsis}")
}

//! Replays a script, possibly on a different engine version.
//!
//! A replay must send the same commands to the same nodes and get as far through the script as the original run did.

use super::{CommandSource, Next, Runner, Scheduled, Wait};
use crate::base::{HostId, OrdMap, SimTime, Vector};
use crate::script::ast::{Fault, LocatedNode, Node};
use crate::script::error::Error;
use crate::script::expression::{Expression, ExpressionKind, Value};
use crate::script::output::{CommandResult, Origin};
use crate::sim::World;
use serde::{Deserialize, Serialize};

/// The node that an expression resolved to, such as broker 2 for `crash leader(orders-0)`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeChoice {
    /// The index of the typed command, starting at 0, or `None` for a script line.
    pub typed: Option<u32>,
    /// The expression's line, starting at 1.
    pub line: u32,
    /// The expression's column, starting at 1.
    pub column: u32,
    /// When the expression was evaluated.
    pub at: SimTime,
    /// The node ID. ZooKeeper server IDs are negated, because a broker can have the same ID.
    pub node: i32,
}

/// Identifies an expression by its typed command (`None` for the script), line, and column.
pub(super) type ExpressionKey = (Option<u32>, u32, u32);

/// The error that stopped a script, and the state needed to resume it anyway.
#[derive(Clone, Debug)]
pub(super) struct Stopped {
    pub(super) error: Error,
    source: CommandSource,
    wait: Wait,
    suspended: OrdMap<(SimTime, u32), Scheduled>,
}

impl NodeChoice {
    pub fn host(&self, world: &World) -> Option<HostId> {
        let zookeeper = world.zookeeper_servers().find(|(_, server)| -server.id() == self.node).map(|(host, _)| host);
        zookeeper.or_else(|| world.servers().find(|(_, server)| server.id() == self.node).map(|(host, _)| host))
    }

    fn key(&self) -> ExpressionKey {
        (self.typed, self.line, self.column)
    }
}

impl Runner {
    /// Returns the nodes that expressions have resolved to so far, in order.
    pub fn chosen(&self) -> &Vector<NodeChoice> {
        &self.chosen
    }

    /// Pins these expressions to the nodes that they resolved to before, even if leadership has changed. Other
    /// expressions are evaluated normally.
    pub fn choose_again(&mut self, chosen: impl IntoIterator<Item = NodeChoice>) {
        self.pinned_choices = chosen.into_iter().map(|choice| (choice.key(), choice.node)).collect();
    }

    /// Resolves the expressions in a fault, using pinned choices where there are any.
    pub(super) fn resolve_nodes(&mut self, fault: &Fault, source: &CommandSource) -> Fault {
        let mut fault = fault.clone();
        let typed = match source.origin {
            Origin::Typed(nth) => Some(nth),
            Origin::Script | Origin::At => None,
        };
        for LocatedNode { node, at } in fault.nodes_mut() {
            if let Node::Producer(id) | Node::Consumer(id) = node {
                self.world.add_client_handle(id);
            }
            let Node::Found(expression) = node else { continue };
            let (line, column) = (at.line, at.column);
            let pinned = self.pinned_choices.get(&(typed, line, column)).map(|id| Value::Number(i64::from(*id)));
            let current = expression.evaluate(&self.world).value;
            if expression.is_zookeeper_id() {
                let current = self.world.zookeeper_leader().map(|(_, server)| -server.id());
                let Some(id) = self.pinned_choices.get(&(typed, line, column)).copied().or(current) else { continue };
                *node = Node::ZooKeeper(id.saturating_neg());
                self.chosen.push_back(NodeChoice { typed, line, column, at: self.world.now(), node: id });
                continue;
            }
            let host_exists = |value: &Value| {
                let expression = Expression { kind: ExpressionKind::Literal(value.clone()), ..expression.clone() };
                Node::Found(expression).host(&self.world).is_ok()
            };
            // If the expression doesn't resolve to a node, applying the fault reports the error.
            let Value::Number(id) = pinned.filter(host_exists).unwrap_or(current) else { continue };
            let Ok(node) = i32::try_from(id) else { continue };
            expression.kind = ExpressionKind::Literal(Value::Number(id));
            self.chosen.push_back(NodeChoice { typed, line, column, at: self.world.now(), node });
        }
        fault
    }

    /// Returns the number of completed script lines. A line that is still waiting doesn't count.
    pub fn lines_done(&self) -> usize {
        match self.wait {
            Wait::Nothing => self.next_line,
            _ => self.next_line.saturating_sub(1),
        }
    }

    /// Stops the script, including the commands that it scheduled with `at`.
    pub(super) fn stop(&mut self, error: Error, source: CommandSource) {
        let scheduled = std::mem::take(&mut self.scheduled);
        let (suspended, typed) =
            scheduled.into_iter().partition::<Vec<_>, _>(|(_, command)| command.origin == Origin::At);
        self.scheduled = typed.into_iter().collect();
        let wait = std::mem::replace(&mut self.wait, Wait::Nothing);
        // The script's roll stops with it.
        let wait = if self.rolling.take_if(|_| matches!(wait, Wait::Roll)).is_some() { Wait::Nothing } else { wait };
        self.stopped = Some(Box::new(Stopped { error, source, wait, suspended: suspended.into_iter().collect() }));
    }

    /// Forces the script to continue past an error or an unfinished `run`. Returns `false` if it's waiting for
    /// something else, or not waiting at all.
    pub fn resume(&mut self) -> bool {
        if self.memory_limit_error().is_some() {
            return false;
        }
        if let Some(stopped) = self.stopped.take() {
            let Stopped { error, source, wait, suspended } = *stopped;
            self.scheduled.extend(suspended);
            self.wait = wait;
            self.push_output(&source, CommandResult::Refused(error.message));
            return true;
        }
        match self.wait {
            Wait::Time(_) | Wait::Roll => self.wait = Wait::Nothing,
            Wait::Predicate { .. } => self.end_run_until(),
            Wait::Nothing | Wait::Cluster(_) | Wait::Tool(_) => return false,
        }
        true
    }

    /// Counts a typed command without running it, because it was originally rejected or can't be parsed.
    pub fn reject_typed(&mut self, message: &str) {
        let origin = Origin::Typed(self.typed_count);
        self.typed_count += 1;
        self.previous_results(origin).failure = Some(message.to_owned());
        self.check_progress();
        self.settle();
    }

    /// Returns `true` if the script is waiting for a simulation event rather than a point in time.
    pub fn waits_for_the_world(&self) -> bool {
        matches!(self.wait, Wait::Cluster(_) | Wait::Tool(_)) && !matches!(self.next(), Next::Nothing)
    }
}

//! Gives observers the statement or the reason behind a trace event, so that they don't have to work it out.

use super::{Line, Statement};
use crate::base::reports::ElectionReason;
use crate::base::{EventId, SimTime};
use crate::machine::Fact;
use crate::sim::request_faults::RequestFault;
use crate::sim::{Annotation, CommandLine, History, TraceEvent, TraceKind, World, election_reason, stall_start};
use std::sync::Arc;

/// What's known about a trace event besides its own fields.
#[derive(Clone, Debug, Default)]
pub struct EventDetails {
    /// The parsed command, for a `Commanded` event.
    pub statement: Option<Arc<Statement>>,
    /// The controller's reason, for a partition change with a new leader.
    pub election: Option<ElectionReason>,
    /// For an acknowledgment that ends a stall, when that stall started.
    pub stall_start: Option<SimTime>,
}

impl EventDetails {
    /// Looks up an event in the world where it happened.
    pub fn of(event: &TraceEvent, world: &World) -> Self {
        match event.kind {
            TraceKind::Commanded { .. } => Self { statement: statement_of(world, event.id), ..Self::default() },
            TraceKind::Fact(Fact::PartitionChanged { .. }) => {
                Self { election: election_reason(world, event.id), ..Self::default() }
            }
            TraceKind::Fact(Fact::Acknowledged { .. }) => {
                Self { stall_start: stall_start(world, event.id), ..Self::default() }
            }
            _ => Self::default(),
        }
    }

    /// Returns what the event alone shows, for released functions that don't take a `World`.
    pub fn without_world(event: &TraceEvent) -> Self {
        let TraceKind::Commanded { line } = &event.kind else { return Self::default() };
        Self { statement: Line::parse(line).ok().map(|line| Arc::new(line.kind)), ..Self::default() }
    }

    /// Returns whether an election was unclean. Without the controller's reason, a recovering leader is the best evidence.
    pub fn is_unclean_election(&self, is_recovering: bool) -> bool {
        self.election.map_or(is_recovering, ElectionReason::is_unclean)
    }

    /// Adds the event to a history of client operations.
    pub fn add_to_history(&self, event: &TraceEvent, history: &mut History) {
        let command =
            if let Some(Statement::Change(command)) = self.statement.as_deref() { Some(command) } else { None };
        history.on_event(event, command);
    }
}

/// Returns the statement of a `Commanded` event. When a request fault fires, the statement names the client that it hit.
pub fn statement_of(world: &World, event: EventId) -> Option<Arc<Statement>> {
    let Annotation::Command(parsed) = world.annotations.get(event)? else { return None };
    if let Some(fired) = parsed.downcast_ref::<RequestFault>() {
        return Some(Arc::new(Statement::RequestFault(Box::new(fired.clone()))));
    }
    if let Some(generated) = parsed.downcast_ref::<String>() {
        return Line::parse(generated).ok().map(|line| Arc::new(line.kind));
    }
    parsed.clone().downcast().ok()
}

/// Parses a command that has no statement yet, such as one step of a `docker stop`.
pub(crate) fn command_line(text: &str) -> CommandLine {
    match Line::parse(text) {
        Ok(line) => CommandLine::new(text.into(), line.kind),
        Err(_) => CommandLine { text: text.into(), parsed: None, part_of: None },
    }
}

impl CommandLine {
    pub(super) fn new(text: Arc<str>, statement: Statement) -> Self {
        Self { text, parsed: Some(Arc::new(statement)), part_of: None }
    }
}

impl Line {
    pub(super) fn command_line(&self) -> CommandLine {
        CommandLine::new(self.text.clone(), self.kind.clone())
    }
}

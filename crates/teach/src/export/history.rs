//! Extracts a session's commands and their times from its trace, whether they came from a script, `at`, or the user.

use crate::base::{HostId, SimTime};
use crate::script::{Statement, statement_of};
use crate::session::Session;
use crate::sim::{TraceEvent, TraceKind};
use crate::tools::{Invocation, ToolInput};
use std::sync::Arc;
use terrarium_watch::history::replay_from_start;

/// How many turns to run between reads of the trace.
const TURNS_PER_SLICE: u64 = 128;

/// A command that took effect.
pub(super) struct ExecutedCommand {
    pub(crate) at: SimTime,
    pub(crate) text: String,
    pub(crate) statement: Option<Statement>,
    /// The tool that the command started, including its files and all its input.
    pub(crate) tool: Option<(HostId, Invocation)>,
    /// When that tool exited.
    pub(crate) exited_at: Option<SimTime>,
}

pub(super) fn executed_commands(original: &Session) -> Vec<ExecutedCommand> {
    let mut session = replay_from_start(original);
    let (mut commands, mut arrived) = (Vec::new(), false);
    while !arrived {
        arrived = session.advance_within(original.world().now(), TURNS_PER_SLICE);
        for event in session.take_trace() {
            record_event(&mut commands, event, &session);
        }
    }
    commands
}

fn record_event(commands: &mut Vec<ExecutedCommand>, event: TraceEvent, session: &Session) {
    match (event.kind, event.host) {
        // With a cause, it's a request fault that fires.
        (TraceKind::Commanded { line }, _) if event.cause.is_none() => {
            match statement_of(session.world(), event.id).map(Arc::unwrap_or_clone) {
                Some(Statement::Input(ToolInput::Line(typed))) => {
                    let mut tools = commands.iter_mut().filter_map(|command| command.tool.as_mut());
                    if let Some((_, tool)) = tools.rfind(|(_, tool)| tool.reads_input()) {
                        *tool.stdin.get_or_insert_default() += &format!("{typed}\n");
                    }
                }
                Some(Statement::Input(_)) => {}
                statement => {
                    commands.push(ExecutedCommand { at: event.at, text: line, statement, tool: None, exited_at: None })
                }
            }
        }
        (TraceKind::Started { .. }, Some(host)) => {
            if let (Some(tool), Some(command)) = (session.world().tool_invocation(host), commands.last_mut()) {
                command.tool.get_or_insert((host, tool.clone()));
            }
        }
        (TraceKind::Exited, Some(host)) => {
            let command = commands
                .iter_mut()
                .rfind(|command| command.tool.as_ref().is_some_and(|(tool_host, _)| *tool_host == host));
            if let Some(command) = command {
                command.exited_at = Some(event.at);
            }
        }
        _ => {}
    }
}

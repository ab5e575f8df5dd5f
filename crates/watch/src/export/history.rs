//! Extracts a session's commands and their times from its trace, whether they came from a script, `at`, or the user.

use crate::base::{HostId, SimTime};
use crate::script::{Line, Statement};
use crate::session::Session;
use crate::sim::{TraceEvent, TraceKind};
use crate::tools::{Invocation, ToolInput};

/// How many turns to run between reads of the trace.
const SLICE: u64 = 128;

/// A command that took effect.
pub(super) struct ExecutedCommand {
    pub(crate) at: SimTime,
    pub(crate) text: String,
    /// The tool that the command started, including its files and all its input.
    pub(crate) tool: Option<(HostId, Invocation)>,
    /// When that tool exited.
    pub(crate) ended: Option<SimTime>,
}

pub(super) fn of(whole: &Session) -> Vec<ExecutedCommand> {
    let mut session = Session::start(whole.source(), whole.seed()).expect("the session has already run once");
    session.follow(whole);
    let (mut all, mut arrived) = (Vec::new(), false);
    while !arrived {
        arrived = session.advance_within(whole.world().now(), SLICE);
        for event in session.take_trace() {
            take(&mut all, event, &session);
        }
    }
    all
}

fn take(all: &mut Vec<ExecutedCommand>, event: TraceEvent, session: &Session) {
    match (event.kind, event.host) {
        // With a cause, it's a request fault that fires.
        (TraceKind::Commanded { line }, _) if event.cause.is_none() => match Line::parse(&line).map(|line| line.kind) {
            Ok(Statement::Input(ToolInput::Line(typed))) => {
                let mut tools = all.iter_mut().filter_map(|done| done.tool.as_mut());
                if let Some((_, tool)) = tools.rfind(|(_, tool)| tool.reads_input()) {
                    *tool.stdin.get_or_insert_default() += &format!("{typed}\n");
                }
            }
            Ok(Statement::Input(_)) => {}
            _ => all.push(ExecutedCommand { at: event.at, text: line, tool: None, ended: None }),
        },
        (TraceKind::Started { .. }, Some(host)) => {
            if let (Some(tool), Some(done)) = (session.world().tool_invocation(host), all.last_mut()) {
                done.tool.get_or_insert((host, tool.clone()));
            }
        }
        (TraceKind::Exited, Some(host)) => {
            let done = all.iter_mut().rfind(|done| done.tool.as_ref().is_some_and(|(its, _)| *its == host));
            done.into_iter().for_each(|done| done.ended = Some(event.at));
        }
        _ => {}
    }
}

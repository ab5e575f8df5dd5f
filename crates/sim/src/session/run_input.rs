//! Replays a run's inputs, each at its recorded position in the history.

use super::{ExternalInput, Session, TypedCommand};
use crate::base::{ConnId, SimTime};
use crate::script::{Statement, TypedLine};
use crate::sim::CommandError;

/// An input to a run.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum RunInput {
    /// A command, and its parsed form if it's available.
    Typed(TypedCommand, Option<TypedLine>),
    /// An action by an external client.
    External(ExternalInput),
}

impl RunInput {
    /// Returns the step count and time at which the input occurred.
    pub(super) fn position(&self) -> (u64, SimTime) {
        match self {
            Self::Typed(typed, _) => (typed.steps, typed.at),
            Self::External(input) => (input.steps, input.at),
        }
    }

    /// Advances the session to the input's time, running whatever was due before it.
    pub(super) fn advance_session(&self, session: &mut Session) {
        let (_, at) = self.position();
        session.runner.settle_until(at);
        session.runner.rest_at(at).expect("a recorded input's position is reachable");
    }

    /// Applies the input now. Returns the connection if it opened one.
    ///
    /// # Errors
    /// Fails if it connects to a broker that doesn't exist.
    pub(super) fn apply(self, session: &mut Session) -> Result<Option<ConnId>, CommandError> {
        match self {
            Self::Typed(typed, parsed) => typed.replay(parsed, session),
            Self::External(input) => return session.replay_external(input.what),
        }
        Ok(None)
    }
}

impl TypedCommand {
    /// Replays the command. If it was rejected originally, it is rejected again even if it would now succeed, because
    /// later commands depend on that.
    fn replay(self, parsed: Option<TypedLine>, session: &mut Session) {
        let line = match parsed.map_or_else(|| TypedLine::parse(&self.line), Ok) {
            Ok(line) if !matches!(line.statement(), Statement::Run(_) | Statement::RunUntil { .. }) => line,
            Ok(_) => return self.reject("cannot replay `run`: a session's log never contains it", session),
            Err(error) => return self.reject(&error.message, session),
        };
        let runner_before = self.refused.is_some().then(|| session.runner.clone());
        let succeeded = session.type_line(&line).is_ok();
        if let (Some(runner_before), Some(message), true) = (runner_before, &self.refused, succeeded) {
            session.runner = runner_before;
            session.log.pop_back();
            session.parsed_log.pop_back();
            self.reject(message, session);
        }
    }

    fn reject(&self, message: &str, session: &mut Session) {
        let (at, steps) = (session.world().now(), session.world().steps());
        let (script, refused) = (session.runner.lines_done() as u32, Some(message.to_owned()));
        session.runner.reject_typed(message);
        session.log.push_back(Self { at, steps, line: self.line.clone(), script, refused });
        session.parsed_log.push_back(None);
    }
}

/// Merges typed commands and external inputs into one sequence. `typed` is the number of commands that precede `log`.
pub(super) fn merge_inputs(
    typed: usize,
    log: impl IntoIterator<Item = (TypedCommand, Option<TypedLine>)>,
    external: impl IntoIterator<Item = ExternalInput>,
) -> Vec<RunInput> {
    let mut external = external.into_iter().peekable();
    let mut inputs = Vec::new();
    for (index, (line, parsed)) in log.into_iter().enumerate() {
        while let Some(input) = external.next_if(|input| input.typed as usize <= typed + index) {
            inputs.push(RunInput::External(input));
        }
        inputs.push(RunInput::Typed(line, parsed));
    }
    inputs.extend(external.map(RunInput::External));
    inputs
}

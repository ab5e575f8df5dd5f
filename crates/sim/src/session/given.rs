//! What somebody did to a run, each with its place in history, and doing it again.

use super::{FromOutside, Session, Typed};
use crate::base::{ConnId, SimTime};
use crate::script::{Line, Statement};
use crate::sim::CommandError;

/// Something that was done to a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Given {
    /// A command that somebody typed.
    Typed(Typed),
    /// What a client outside the world did.
    Outside(FromOutside),
}

impl Given {
    /// Its place in history: after so many steps of the world, at this time.
    pub(super) fn place(&self) -> (u64, SimTime) {
        match self {
            Self::Typed(typed) => (typed.steps, typed.at),
            Self::Outside(came) => (came.steps, came.at),
        }
    }

    /// Lets pass what is left of the moment before it.
    pub(super) fn settle(&self, session: &mut Session) {
        let (_, at) = self.place();
        session.runner.settle_until(at);
        session.runner.rest_at(at).expect("what was done has its place in history");
    }

    /// Does it again, now. The connection, if it made one.
    ///
    /// # Errors
    /// When somebody connects to a broker that is not there.
    pub(super) fn give(self, session: &mut Session) -> Result<Option<ConnId>, CommandError> {
        match self {
            Self::Typed(typed) => typed.give(session),
            Self::Outside(came) => return session.external_again(came.what),
        }
        Ok(None)
    }
}

impl Typed {
    /// Does the command again. One that was refused is refused again, even if it could be done now: whatever was typed
    /// after it counts on that.
    fn give(self, session: &mut Session) {
        let line = match Line::parse(&self.line) {
            Ok(line) if !matches!(line.kind, Statement::Run(_) | Statement::RunUntil { .. }) => line,
            Ok(_) => return self.refuse("`run` is no command of a log", session),
            Err(error) => return self.refuse(&error.message, session),
        };
        let before = self.refused.is_some().then(|| session.runner.clone());
        let done = session.type_line(&self.line, &line).is_ok();
        if let (Some(before), Some(message), true) = (before, &self.refused, done) {
            session.runner = before;
            session.log.pop_back();
            self.refuse(message, session);
        }
    }

    fn refuse(&self, message: &str, session: &mut Session) {
        let (at, steps) = (session.world().now(), session.world().steps());
        let (script, refused) = (session.runner.lines_done() as u32, Some(message.to_owned()));
        session.runner.refuse_typed(message);
        session.log.push_back(Self { at, steps, line: self.line.clone(), script, refused });
    }
}

/// One history of what was typed and what came from outside; `typed` commands had been typed before the first of it.
pub(super) fn in_order(
    typed: usize,
    log: impl IntoIterator<Item = Typed>,
    outside: impl IntoIterator<Item = FromOutside>,
) -> Vec<Given> {
    let mut outside = outside.into_iter().peekable();
    let mut all = Vec::new();
    for (nth, line) in log.into_iter().enumerate() {
        while let Some(came) = outside.next_if(|came| came.typed as usize <= typed + nth) {
            all.push(Given::Outside(came));
        }
        all.push(Given::Typed(line));
    }
    all.extend(outside.map(Given::Outside));
    all
}

//! Loads a save by replaying all of its inputs and comparing the resulting history with the saved one.
//!
//! While the histories match, each command runs at its exact recorded step. A different engine version takes different
//! steps, so after a divergence each command runs at its recorded simulated time instead.

use super::checkpoints::Checkpoint;
use super::response_tracker::ErroredResponse;
use super::run_input::{RunInput, merge_inputs};
use super::save::{FORMAT_VERSION, ReplayInfo, Save};
use super::{Difference, External, Session};
use crate::base::{ConnId, SimDuration, SimTime, SortedMap};
use crate::script::{self, Continuation, Statement, Turn, TypedLine};
use crate::sim::TraceEvent;
use std::fmt;
use std::sync::Arc;

/// Why a save can't be loaded. Callers should keep the bytes, because another version may be able to load them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoadError {
    NotASave,
    /// It was written by a newer version.
    NewerFormat {
        version: u16,
    },
    Truncated,
    Corrupted,
    /// This version can't parse the script, even after skipping lines.
    Script(script::Error),
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotASave => f.write_str("this isn't a saved Kafka Terrarium session"),
            Self::NewerFormat { version } => write!(
                f,
                "this session was saved by a newer version (format {version}), and this version only reads \
                 up to format {FORMAT_VERSION}"
            ),
            Self::Truncated => f.write_str("this saved session is incomplete: the end is missing"),
            Self::Corrupted => f.write_str("this saved session is damaged: its checksum doesn't match its contents"),
            Self::Script(error) => write!(f, "cannot parse the session's script in this version: {error}"),
        }
    }
}

impl std::error::Error for LoadError {}

/// The progress of a load.
#[derive(Debug)]
pub enum Loading {
    /// The fraction done, from 0 to 1.
    Fraction(f64),
    /// Boxed because the other variant is small.
    Ready(Box<Session>),
}

/// Loads a session incrementally, so the caller can do other work in between.
#[derive(Debug)]
pub struct SessionLoader {
    session: Option<Session>,
    inputs: std::vec::IntoIter<RunInput>,
    next_input: Option<RunInput>,
    checkpoints: std::vec::IntoIter<Checkpoint>,
    next_checkpoint: Option<Checkpoint>,
    position: Checkpoint,
    replay_info: Option<ReplayInfo>,
    /// The error responses that external clients got in the original run, if the save recorded them.
    errored_responses: Option<Vec<ErroredResponse>>,
    /// Maps the saved IDs of external connections to their current IDs.
    conns: SortedMap<ConnId, ConnId>,
    matches_until: SimTime,
    has_diverged: bool,
    script_stop: ScriptStop,
    /// The number of completed lines at which the script got stuck waiting.
    stuck_at_line: Option<usize>,
    difference: Difference,
    fraction: f64,
}

/// Whether the original run's script stopped at the same line as the replay. Formats 1 and 2 don't record this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ScriptStop {
    /// The script hasn't stopped.
    NotStopped,
    /// The script has stopped, and the next checkpoint will show whether the original did too.
    Unconfirmed,
    /// The original stopped here too.
    Confirmed,
}

/// The step limit for a replay on a different engine, as a multiple of the saved step count plus a constant. Exceeding
/// it means the save is corrupted: it may claim an end time in the distant future, for example.
const STEP_LIMIT: (u64, u64) = (20, 10_000);

/// The maximum time a command waits for the script to reach the line it was originally at.
const SCRIPT_CATCH_UP_TIMEOUT: SimDuration = SimDuration::from_secs(3);

/// The maximum number of script lines to skip.
const MAX_SKIPPED_LINES: usize = 1_000;

impl Session {
    /// Loads a saved session in one call, by replaying it.
    ///
    /// # Errors
    /// Fails if the save can't be loaded.
    pub fn from_save(bytes: &[u8]) -> Result<Self, LoadError> {
        let mut loader = SessionLoader::new(bytes)?;
        loop {
            if let Loading::Ready(session) = loader.poll(u64::MAX)? {
                return Ok(*session);
            }
        }
    }
}

/// Starts a session, commenting out any commands this version can't parse. Also returns those commands.
fn start_skipping_invalid(script: &str, seed: u64) -> Result<(Session, Vec<String>), LoadError> {
    let mut lines: Vec<String> = script.split('\n').map(str::to_owned).collect();
    let mut skipped = Vec::new();
    loop {
        let error = match Session::start(&lines.join("\n"), seed) {
            Ok(session) => return Ok((session, skipped)),
            Err(error) => error,
        };
        let Some(command) = command_at(&lines, error.line as usize).filter(|_| skipped.len() < MAX_SKIPPED_LINES)
        else {
            return Err(LoadError::Script(error));
        };
        skipped.push(lines[command.start].trim().to_owned());
        for line in lines[command].iter_mut() {
            line.insert_str(0, "# left out: ");
        }
    }
}

/// Returns the 0-based line range of the command that contains the 1-based `line`.
fn command_at(lines: &[String], line: usize) -> Option<std::ops::Range<usize>> {
    let mut start = 0;
    while start < lines.len() {
        let (mut command, mut end) = (Continuation::default(), start + 1);
        while end < lines.len() && command.continues_after(&lines[end - 1]) {
            end += 1;
        }
        if (start..end).contains(&line.checked_sub(1)?) {
            // A comment can't be the cause of the error.
            return (!lines[start].trim_start().starts_with('#')).then_some(start..end);
        }
        start = end;
    }
    None
}

impl SessionLoader {
    /// Starts loading a session.
    ///
    /// # Errors
    /// Fails if the bytes aren't a save that this version can read.
    pub fn new(bytes: &[u8]) -> Result<Self, LoadError> {
        let save = Save::from_bytes(bytes)?;
        let (session, skipped) = start_skipping_invalid(&save.script, save.seed)?;
        Ok(Self::from_parts(save, session, skipped))
    }

    fn from_parts(save: Save, mut session: Session, skipped: Vec<String>) -> Self {
        session.rename(save.title);
        session.runner.choose_again(save.known.iter().flat_map(|info| &info.chosen).cloned());
        let mut inputs = merge_inputs(0, save.log.into_iter().map(|command| (command, None)), save.outside).into_iter();
        let mut checkpoints = save.checkpoints.into_iter();
        Self {
            session: Some(session),
            next_input: inputs.next(),
            inputs,
            next_checkpoint: checkpoints.next(),
            checkpoints,
            position: save.position,
            replay_info: save.known,
            errored_responses: save.failed,
            conns: SortedMap::new(),
            matches_until: SimTime::ZERO,
            has_diverged: false,
            script_stop: ScriptStop::NotStopped,
            stuck_at_line: None,
            difference: Difference { engine: save.engine, left_out: skipped, ..Difference::default() },
            fraction: 0.0,
        }
    }

    /// Returns the session as replayed so far.
    ///
    /// # Panics
    /// Panics if loading has finished or failed.
    pub fn session(&self) -> &Session {
        self.session.as_ref().expect("a loader is not used after it finishes")
    }

    /// Takes the trace events replayed since the last call.
    pub fn take_trace(&mut self) -> Vec<TraceEvent> {
        self.session.as_mut().map(Session::take_trace).unwrap_or_default()
    }

    /// Replays up to `turns` turns.
    ///
    /// # Errors
    /// Fails if the save turns out to be corrupted. The loader is unusable afterward.
    ///
    /// # Panics
    /// Panics if loading has already finished or failed.
    pub fn poll(&mut self, turns: u64) -> Result<Loading, LoadError> {
        let mut session = self.session.take().expect("a loader is not polled after it finishes");
        for _ in 0..turns {
            if self.advance(&mut session) {
                session.drain_external_responses();
                session.difference = self.final_difference(&session).map(Arc::new);
                return Ok(Loading::Ready(Box::new(session)));
            }
            if session.world().steps() > self.position.steps.saturating_mul(STEP_LIMIT.0).saturating_add(STEP_LIMIT.1) {
                return Err(LoadError::Corrupted);
            }
        }
        let (done, total) = match self.has_diverged {
            false => (session.world().steps(), self.position.steps),
            true => (session.world().now().0, self.position.at.0),
        };
        self.fraction = self.fraction.max(done as f64 / total.max(1) as f64).min(1.0);
        self.session = Some(session);
        Ok(Loading::Fraction(self.fraction))
    }

    /// Takes one turn. Returns `true` once the session has reached the saved position.
    fn advance(&mut self, session: &mut Session) -> bool {
        if !self.advance_to_next_input(session) || !self.catch_up_script(session) {
            return false;
        }
        let Some(input) = self.next_input.take() else { return true };
        self.replay_input(input, session);
        self.next_input = self.inputs.next();
        false
    }

    /// Advances toward the next input's position. Returns `true` on reaching it.
    fn advance_to_next_input(&mut self, session: &mut Session) -> bool {
        let (steps, at) = self.next_input.as_ref().map_or((self.position.steps, self.position.at), RunInput::position);
        let turn = match session.world().steps() < steps {
            true => session.turn(at),
            false => {
                session.runner.settle_until(at);
                match session.runner.rest_at(at) {
                    Ok(()) => Turn::Rests,
                    // The replay has more events before this time than the original did.
                    Err(_) => {
                        self.mark_diverged(session);
                        session.turn(at)
                    }
                }
            }
        };
        if turn == Turn::Stepped {
            self.compare_checkpoint(session);
        }
        self.handle_script_stop(session);
        if turn == Turn::Rests && session.world().steps() < steps {
            self.mark_diverged(session);
        }
        turn == Turn::Rests
    }

    /// Compares the session with the save's checkpoint for this step, if there is one.
    fn compare_checkpoint(&mut self, session: &mut Session) {
        let Some(expected) = self.next_checkpoint.filter(|next| next.steps == session.world().steps()) else { return };
        if self.has_diverged {
            return;
        }
        if Checkpoint::of(session.world()) != expected {
            return self.mark_diverged(session);
        }
        self.matches_until = expected.at;
        if self.script_stop == ScriptStop::Unconfirmed {
            self.script_stop = ScriptStop::Confirmed;
        }
        self.next_checkpoint = self.checkpoints.next();
    }

    /// Marks the history as diverged from the save.
    fn mark_diverged(&mut self, session: &mut Session) {
        self.has_diverged = true;
        if self.script_stop == ScriptStop::Unconfirmed {
            self.script_stop = ScriptStop::NotStopped;
            session.resume_script();
        }
    }

    /// Resumes a script that stopped on a rejected line, unless the original run's script stopped too.
    fn handle_script_stop(&mut self, session: &mut Session) {
        if session.stopped().is_none() || self.script_stop != ScriptStop::NotStopped {
            return;
        }
        // The save's next input already resumes it. Resuming twice would cut the next `run` short.
        let resume = External::ScriptGoesOn { done: session.runner.lines_done() as u32 };
        if matches!(&self.next_input, Some(RunInput::External(came)) if came.what == resume) {
            return;
        }
        match &self.replay_info {
            Some(info) if info.stopped && session.runner.lines_done() as u32 >= info.script => {
                self.script_stop = ScriptStop::Confirmed
            }
            None if !self.has_diverged => self.script_stop = ScriptStop::Unconfirmed,
            _ => {
                session.resume_script();
            }
        }
    }

    /// Returns whether the script is as far along as it originally was before the next input. If not, fast-forwards it,
    /// because typed commands depend on it. The script then only waits, briefly, for work in the cluster, such as a
    /// tool creating a topic.
    fn catch_up_script(&mut self, session: &mut Session) -> bool {
        let (total, done) = (session.runner.parsed_script().lines.len(), session.runner.lines_done());
        let original_done = match (&self.next_input, &self.replay_info) {
            (Some(RunInput::Typed(typed, _)), Some(_)) => typed.script as usize,
            (Some(RunInput::External(input)), _) if input.what != External::Arrive => 0,
            (None, Some(info)) => info.script as usize,
            (None, None) => 0,
            // The page only accepts commands, and the gateway only accepts clients, after the script has finished.
            _ if self.has_diverged => total,
            _ => 0,
        };
        if done >= original_done.min(total) || session.stopped().is_some() || self.stuck_at_line == Some(done) {
            return true;
        }
        self.mark_diverged(session);
        if session.resume_script() {
            return false;
        }
        let limit =
            self.next_input.as_ref().map_or(SimTime::ZERO, |input| input.position().1 + SCRIPT_CATCH_UP_TIMEOUT);
        if session.world().now() >= limit || !session.runner.waits_for_the_world() {
            self.stuck_at_line = Some(done);
            return true;
        }
        session.turn(limit);
        self.handle_script_stop(session);
        false
    }

    /// Replays one input.
    fn replay_input(&mut self, input: RunInput, session: &mut Session) {
        let (input, saved_conn) = match input {
            RunInput::Typed(typed, _) => {
                let parsed = TypedLine::parse(&typed.line).ok();
                let is_show = parsed.as_ref().is_some_and(|it| matches!(it.statement(), Statement::Show(_)));
                let line = typed.line.clone();
                let had_succeeded = self.replay_info.is_some() && typed.refused.is_none();
                RunInput::Typed(typed, parsed)
                    .apply(session)
                    .expect("a rejected command is logged, not returned as an error");
                if had_succeeded && session.log().last().is_some_and(|typed| typed.refused.is_some()) && !is_show {
                    self.difference.refused.push(line);
                }
                return;
            }
            RunInput::External(mut external) => match self.translate_conn(&mut external.what, session) {
                Some(saved_conn) => (RunInput::External(external), saved_conn),
                None => return self.mark_inapplicable(session),
            },
        };
        match (input.apply(session), saved_conn) {
            (Ok(Some(new_conn)), Some(old_conn)) => {
                self.conns.insert(old_conn, new_conn);
            }
            (Ok(_), _) => {}
            (Err(_), _) => self.mark_inapplicable(session),
        }
    }

    /// Records that an external input no longer applies in this history.
    fn mark_inapplicable(&mut self, session: &Session) {
        self.difference.outside.get_or_insert(session.world().now());
    }

    /// Replaces a saved connection ID with the current one, or returns `None` if the connection doesn't exist. For a
    /// new connection, returns its saved ID.
    fn translate_conn(&self, action: &mut External, session: &Session) -> Option<Option<ConnId>> {
        match action {
            External::Arrive | External::ScriptGoesOn { .. } | External::Program { .. } => Some(None),
            External::Connect { conn, .. } | External::ConnectHttp { conn, .. } => Some(Some(*conn)),
            External::Send { conn, .. } | External::Close { conn } => {
                *conn = *self.conns.get(conn)?;
                // If the history matches, a frame sent on a closing connection is lost just as it was originally.
                (!self.has_diverged || session.world().external_is_open(*conn)).then_some(None)
            }
        }
    }

    /// Returns how the finished replay differs from the save, if at all.
    fn final_difference(&mut self, session: &Session) -> Option<Difference> {
        let mut difference = std::mem::take(&mut self.difference);
        if !self.has_diverged && Checkpoint::of(session.world()) == self.position {
            return (!difference.left_out.is_empty()).then_some(difference);
        }
        difference.from = Some(self.matches_until);
        let response_divergence =
            session.responses.first_divergence(self.errored_responses.as_deref(), self.matches_until);
        difference.outside = difference.outside.into_iter().chain(response_divergence).min();
        if self.replay_info.is_none() {
            let reevaluated = session.runner.chosen().iter().filter(|choice| choice.at > self.matches_until);
            difference.chosen_again = reevaluated.map(|choice| session.command_of(choice)).collect();
        }
        Some(difference)
    }
}

#[cfg(test)]
mod tests;

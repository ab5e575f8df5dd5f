//! Loads a save by replaying all of its inputs and comparing the resulting history with the saved one.
//!
//! While the histories match, each command runs at its exact recorded step. A different engine version takes different
//! steps, so after a divergence each command runs at its recorded simulated time instead.

use super::answers::ErroredResponse;
use super::checkpoints::Checkpoint;
use super::given::{RunInput, in_order};
use super::save::{FORMAT_VERSION, ReplayInfo, Save};
use super::{Difference, External, Session};
use crate::base::{ConnId, SimDuration, SimTime, SortedMap};
use crate::script::{self, Continuation, Turn};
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
    known: Option<ReplayInfo>,
    /// The error responses that external clients got in the original run, if the save recorded them.
    failed: Option<Vec<ErroredResponse>>,
    /// Maps the saved IDs of external connections to their current IDs.
    conns: SortedMap<ConnId, ConnId>,
    agrees_until: SimTime,
    differs: bool,
    stop: Stop,
    /// The number of completed lines at which the script got stuck waiting.
    hung: Option<usize>,
    difference: Difference,
    fraction: f64,
}

/// Whether the original run's script stopped at the same line as the replay. Formats 1 and 2 don't record this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stop {
    /// The script hasn't stopped.
    Unseen,
    /// The script has stopped, and the next checkpoint will show whether the original did too.
    Unclear,
    /// The original stopped here too.
    Right,
}

/// The step limit for a replay on a different engine, as a multiple of the saved step count plus a constant. Exceeding
/// it means the save is corrupted: it may claim an end time in the distant future, for example.
const MORE_STEPS: (u64, u64) = (20, 10_000);

/// The maximum time a command waits for the script to reach the line it was originally at.
const LATEST: SimDuration = SimDuration::from_secs(3);

/// The maximum number of script lines to skip.
const MOST_LEFT_OUT: usize = 1_000;

impl Session {
    /// Loads a session in one call.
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
fn start(script: &str, seed: u64) -> Result<(Session, Vec<String>), LoadError> {
    let mut lines: Vec<String> = script.split('\n').map(str::to_owned).collect();
    let mut left_out = Vec::new();
    loop {
        let error = match Session::start(&lines.join("\n"), seed) {
            Ok(session) => return Ok((session, left_out)),
            Err(error) => error,
        };
        let Some(command) = command_at(&lines, error.line as usize).filter(|_| left_out.len() < MOST_LEFT_OUT) else {
            return Err(LoadError::Script(error));
        };
        left_out.push(lines[command.start].trim().to_owned());
        lines[command].iter_mut().for_each(|line| line.insert_str(0, "# left out: "));
    }
}

/// Returns the 0-based line range of the command that contains the 1-based `line`.
fn command_at(lines: &[String], line: usize) -> Option<std::ops::Range<usize>> {
    let mut start = 0;
    while start < lines.len() {
        let (mut command, mut end) = (Continuation::default(), start + 1);
        while end < lines.len() && command.goes_on(&lines[end - 1]) {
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
        let (session, left_out) = start(&save.script, save.seed)?;
        Ok(Self::of(save, session, left_out))
    }

    fn of(save: Save, mut session: Session, left_out: Vec<String>) -> Self {
        session.rename(save.title);
        session.runner.choose_again(save.known.iter().flat_map(|known| &known.chosen).cloned());
        let mut inputs = in_order(0, save.log, save.outside).into_iter();
        let mut checkpoints = save.checkpoints.into_iter();
        Self {
            session: Some(session),
            next_input: inputs.next(),
            inputs,
            next_checkpoint: checkpoints.next(),
            checkpoints,
            position: save.position,
            known: save.known,
            failed: save.failed,
            conns: SortedMap::new(),
            agrees_until: SimTime::ZERO,
            differs: false,
            stop: Stop::Unseen,
            hung: None,
            difference: Difference { engine: save.engine, left_out, ..Difference::default() },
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
                session.external_hear();
                session.difference = self.end(&session).map(Arc::new);
                return Ok(Loading::Ready(Box::new(session)));
            }
            if session.world().steps() > self.position.steps.saturating_mul(MORE_STEPS.0).saturating_add(MORE_STEPS.1) {
                return Err(LoadError::Corrupted);
            }
        }
        let (done, all) = match self.differs {
            false => (session.world().steps(), self.position.steps),
            true => (session.world().now().0, self.position.at.0),
        };
        self.fraction = self.fraction.max(done as f64 / all.max(1) as f64).min(1.0);
        self.session = Some(session);
        Ok(Loading::Fraction(self.fraction))
    }

    /// Takes one turn. Returns `true` once the session has reached the saved position.
    fn advance(&mut self, session: &mut Session) -> bool {
        if !self.arrives(session) || !self.script_is_there(session) {
            return false;
        }
        let Some(given) = self.next_input.take() else { return true };
        self.give(given, session);
        self.next_input = self.inputs.next();
        false
    }

    /// Advances toward the next input's position. Returns `true` on reaching it.
    fn arrives(&mut self, session: &mut Session) -> bool {
        let (steps, at) = self.next_input.as_ref().map_or((self.position.steps, self.position.at), RunInput::place);
        let turn = match session.world().steps() < steps {
            true => session.turn(at),
            false => {
                session.runner.settle_until(at);
                match session.runner.rest_at(at) {
                    Ok(()) => Turn::Rests,
                    // The replay has more events before this time than the original did.
                    Err(_) => {
                        self.differ(session);
                        session.turn(at)
                    }
                }
            }
        };
        if turn == Turn::Stepped {
            self.compare(session);
        }
        self.mind_stop(session);
        if turn == Turn::Rests && session.world().steps() < steps {
            self.differ(session);
        }
        turn == Turn::Rests
    }

    /// Compares the session with the save's checkpoint for this step, if there is one.
    fn compare(&mut self, session: &mut Session) {
        let Some(expected) = self.next_checkpoint.filter(|next| next.steps == session.world().steps()) else { return };
        if self.differs {
            return;
        }
        if Checkpoint::of(session.world()) != expected {
            return self.differ(session);
        }
        self.agrees_until = expected.at;
        if self.stop == Stop::Unclear {
            self.stop = Stop::Right;
        }
        self.next_checkpoint = self.checkpoints.next();
    }

    /// Marks the history as diverged from the save.
    fn differ(&mut self, session: &mut Session) {
        self.differs = true;
        if self.stop == Stop::Unclear {
            self.stop = Stop::Unseen;
            session.script_goes_on();
        }
    }

    /// Resumes a script that stopped on a rejected line, unless the original run's script stopped too.
    fn mind_stop(&mut self, session: &mut Session) {
        if session.stopped().is_none() || self.stop != Stop::Unseen {
            return;
        }
        // The save's next input already resumes it. Resuming twice would cut the next `run` short.
        let goes_on = External::ScriptGoesOn { done: session.runner.lines_done() as u32 };
        if matches!(&self.next_input, Some(RunInput::Outside(came)) if came.what == goes_on) {
            return;
        }
        match &self.known {
            Some(known) if known.stopped && session.runner.lines_done() as u32 >= known.script => {
                self.stop = Stop::Right
            }
            None if !self.differs => self.stop = Stop::Unclear,
            _ => drop(session.script_goes_on()),
        }
    }

    /// Returns whether the script is as far along as it originally was before the next input. If not, fast-forwards it,
    /// because typed commands depend on it. The script then only waits, briefly, for work in the cluster, such as a
    /// tool creating a topic.
    fn script_is_there(&mut self, session: &mut Session) -> bool {
        let (all, done) = (session.script().lines.len(), session.runner.lines_done());
        let then = match (&self.next_input, &self.known) {
            (Some(RunInput::Typed(typed)), Some(_)) => typed.script as usize,
            (Some(RunInput::Outside(came)), _) if came.what != External::Arrive => 0,
            (None, Some(known)) => known.script as usize,
            (None, None) => 0,
            // The page only accepts commands, and the gateway only accepts clients, after the script has finished.
            _ if self.differs => all,
            _ => 0,
        };
        if done >= then.min(all) || session.stopped().is_some() || self.hung == Some(done) {
            return true;
        }
        self.differ(session);
        if session.script_goes_on() {
            return false;
        }
        let limit = self.next_input.as_ref().map_or(SimTime::ZERO, |given| given.place().1 + LATEST);
        if session.world().now() >= limit || !session.runner.waits_for_the_world() {
            self.hung = Some(done);
            return true;
        }
        session.turn(limit);
        self.mind_stop(session);
        false
    }

    /// Replays one input.
    fn give(&mut self, given: RunInput, session: &mut Session) {
        let (given, number) = match given {
            RunInput::Typed(typed) => {
                let line = typed.line.clone();
                let only_looks = line.trim_start().starts_with("show ");
                let was_done = self.known.is_some() && typed.refused.is_none() && !only_looks;
                RunInput::Typed(typed).give(session).expect("a rejected command is logged, not returned as an error");
                if was_done && session.log().last().is_some_and(|typed| typed.refused.is_some()) {
                    self.difference.refused.push(line);
                }
                return;
            }
            RunInput::Outside(mut came) => match self.translate(&mut came.what, session) {
                Some(number) => (RunInput::Outside(came), number),
                None => return self.does_not_fit(session),
            },
        };
        match (given.give(session), number) {
            (Ok(Some(made)), Some(then)) => drop(self.conns.insert(then, made)),
            (Ok(_), _) => {}
            (Err(_), _) => self.does_not_fit(session),
        }
    }

    /// Records that an external input no longer applies in this history.
    fn does_not_fit(&mut self, session: &Session) {
        self.difference.outside.get_or_insert(session.world().now());
    }

    /// Replaces a saved connection ID with the current one, or returns `None` if the connection doesn't exist. For a
    /// new connection, returns its saved ID.
    fn translate(&self, what: &mut External, session: &Session) -> Option<Option<ConnId>> {
        match what {
            External::Arrive | External::ScriptGoesOn { .. } | External::Program { .. } => Some(None),
            External::Connect { conn, .. } | External::ConnectHttp { conn, .. } => Some(Some(*conn)),
            External::Send { conn, .. } | External::Close { conn } => {
                *conn = *self.conns.get(conn)?;
                // If the history matches, a frame sent on a closing connection is lost just as it was originally.
                (!self.differs || session.world().external_is_open(*conn)).then_some(None)
            }
        }
    }

    /// Returns how the finished replay differs from the save, if at all.
    fn end(&mut self, session: &Session) -> Option<Difference> {
        let mut difference = std::mem::take(&mut self.difference);
        if !self.differs && Checkpoint::of(session.world()) == self.position {
            return (!difference.left_out.is_empty()).then_some(difference);
        }
        difference.from = Some(self.agrees_until);
        let other = session.answers.first_other(self.failed.as_deref(), self.agrees_until);
        difference.outside = difference.outside.into_iter().chain(other).min();
        if self.known.is_none() {
            let again = session.runner.chosen().iter().filter(|chosen| chosen.at > self.agrees_until);
            difference.chosen_again = again.map(|chosen| session.command_of(chosen)).collect();
        }
        Some(difference)
    }
}

#[cfg(test)]
mod tests;

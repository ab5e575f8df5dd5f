//! Loading: all that was done to the saved run is done again, and its history compared with the saved one.
//!
//! As long as the histories agree each command has its exact place, so many steps of the world after the start. Another
//! engine takes other steps; then a command keeps its moment of virtual time.

use super::answers::Failed;
use super::checkpoints::Checkpoint;
use super::given::{Given, in_order};
use super::save::{FORMAT_VERSION, Known, Save};
use super::{Difference, External, Session};
use crate::base::{ConnId, SimDuration, SimTime, SortedMap};
use crate::script::{self, Turn, goes_on};
use crate::sim::TraceEvent;
use std::fmt;
use std::sync::Arc;

/// Why a save cannot be loaded. Whoever has the bytes keeps them: another version may be able to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoadError {
    /// These bytes are something else.
    NotASave,
    /// A newer version wrote it.
    NewerFormat {
        /// The version of its format.
        version: u16,
    },
    /// Its end is missing.
    Truncated,
    /// Bytes in it have changed.
    Corrupted,
    /// Its script is not understood by this version, not even in part.
    Script(script::Error),
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotASave => f.write_str("this is not a saved session of Kafka Terrarium"),
            Self::NewerFormat { version } => write!(
                f,
                "this session was saved by a newer version (format {version}); this one reads up to format {FORMAT_VERSION}"
            ),
            Self::Truncated => f.write_str("this saved session is incomplete: its end is missing"),
            Self::Corrupted => f.write_str("this saved session is damaged: its checksum does not match its content"),
            Self::Script(error) => write!(f, "this version does not understand the session's script: {error}"),
        }
    }
}

impl std::error::Error for LoadError {}

/// How far loading has come.
#[derive(Debug)]
pub enum Loading {
    /// This part of it is done, from 0 to 1.
    Fraction(f64),
    /// All of it; boxed, because the other variant is small.
    Ready(Box<Session>),
}

/// Loads a session in slices, so that whoever loads it can do other things in between.
#[derive(Debug)]
pub struct SessionLoader {
    session: Option<Session>,
    inputs: std::vec::IntoIter<Given>,
    next_input: Option<Given>,
    checkpoints: std::vec::IntoIter<Checkpoint>,
    next_checkpoint: Option<Checkpoint>,
    position: Checkpoint,
    known: Option<Known>,
    /// The answers with errors that clients outside got then, if the save knows them.
    failed: Option<Vec<Failed>>,
    /// The connections from outside: their numbers in the save, and now.
    conns: SortedMap<ConnId, ConnId>,
    agrees_until: SimTime,
    differs: bool,
    stop: Stop,
    /// With so many lines done the script waits for something that does not come soon.
    hung: Option<usize>,
    difference: Difference,
    fraction: f64,
}

/// Whether the saved run's script had stopped where it stops now: formats 1 and 2 do not say it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stop {
    /// It has not stopped.
    Unseen,
    /// It has, and the next checkpoint tells whether that is right.
    Unclear,
    /// It had.
    Right,
}

/// How many times more steps than the saved run, and how many steps more, another engine may need. What needs more is no
/// run that was saved: a damaged save may say that it stood at the end of time.
const MORE_STEPS: (u64, u64) = (20, 10_000);

/// How long a command waits at most for the script to be where it was.
const LATEST: SimDuration = SimDuration::from_secs(3);

/// How many lines of a script are left out at most.
const MOST_LEFT_OUT: usize = 1_000;

impl Session {
    /// Loads a session at once.
    ///
    /// # Errors
    /// Why it cannot be.
    pub fn from_save(bytes: &[u8]) -> Result<Self, LoadError> {
        let mut loader = SessionLoader::new(bytes)?;
        loop {
            if let Loading::Ready(session) = loader.poll(u64::MAX)? {
                return Ok(*session);
            }
        }
    }
}

/// The session of a script, and the commands in it that this version does not understand: they become comments.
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

/// The lines of the command to which a line belongs, from 1; they count from 0.
fn command_at(lines: &[String], line: usize) -> Option<std::ops::Range<usize>> {
    let mut start = 0;
    while start < lines.len() {
        let mut text = lines[start].clone();
        let mut end = start + 1;
        while end < lines.len() && goes_on(&text) {
            text.push('\n');
            text.push_str(&lines[end]);
            end += 1;
        }
        if (start..end).contains(&line.checked_sub(1)?) {
            // A comment cannot be what is wrong.
            return (!lines[start].trim_start().starts_with('#')).then_some(start..end);
        }
        start = end;
    }
    None
}

impl SessionLoader {
    /// Starts to load a session.
    ///
    /// # Errors
    /// When the bytes are no save that this version reads.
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

    /// The session as far as it has been replayed.
    ///
    /// # Panics
    /// When it was ready or has failed.
    pub fn session(&self) -> &Session {
        self.session.as_ref().expect("a loader is not looked at after its end")
    }

    /// Takes the trace events of what has been replayed since the last call.
    pub fn take_trace(&mut self) -> Vec<TraceEvent> {
        self.session.as_mut().map(Session::take_trace).unwrap_or_default()
    }

    /// Replays for at most `turns` turns of the run.
    ///
    /// # Errors
    /// When the save turns out to be damaged. The loader is of no further use then.
    ///
    /// # Panics
    /// When it is polled again after it was ready or had failed.
    pub fn poll(&mut self, turns: u64) -> Result<Loading, LoadError> {
        let mut session = self.session.take().expect("a loader is not polled after its end");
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

    /// Takes one turn; whether the session stands where the save says.
    fn advance(&mut self, session: &mut Session) -> bool {
        if !self.arrives(session) || !self.script_is_there(session) {
            return false;
        }
        let Some(given) = self.next_input.take() else { return true };
        self.give(given, session);
        self.next_input = self.inputs.next();
        false
    }

    /// Goes on towards the place of what was done next; whether it is there.
    fn arrives(&mut self, session: &mut Session) -> bool {
        let (steps, at) = self.next_input.as_ref().map_or((self.position.steps, self.position.at), Given::place);
        let turn = match session.world().steps() < steps {
            true => session.turn(at),
            false => {
                session.runner.settle_until(at);
                match session.runner.rest_at(at) {
                    Ok(()) => Turn::Rests,
                    // More happens before this moment than then.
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

    /// After a step: compares with the save's checkpoint, if it has one here.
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

    /// The history is another one than that of the save.
    fn differ(&mut self, session: &mut Session) {
        self.differs = true;
        if self.stop == Stop::Unclear {
            self.stop = Stop::Unseen;
            session.script_goes_on();
        }
    }

    /// A line of the script was refused. Unless the saved run's script had stopped, too, it goes on.
    fn mind_stop(&mut self, session: &mut Session) {
        if session.stopped().is_none() || self.stop != Stop::Unseen {
            return;
        }
        // The save itself lets it go on. Doing that twice would cut the next `run` short.
        let goes_on = External::ScriptGoesOn { done: session.runner.lines_done() as u32 };
        if matches!(&self.next_input, Some(Given::Outside(came)) if came.what == goes_on) {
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

    /// Before something is done: whether the script is as far as it was then. If not it hurries, for what was typed counts
    /// on it: it waits only for what the world has to do, such as a topic that a tool creates, and not for long.
    fn script_is_there(&mut self, session: &mut Session) -> bool {
        let (all, done) = (session.script().lines.len(), session.runner.lines_done());
        let then = match (&self.next_input, &self.known) {
            (Some(Given::Typed(typed)), Some(_)) => typed.script as usize,
            (Some(Given::Outside(came)), _) if came.what != External::Arrive => 0,
            (None, Some(known)) => known.script as usize,
            (None, None) => 0,
            // The page takes commands, and the gateway clients, when the script is over.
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

    /// Does again what was done.
    fn give(&mut self, given: Given, session: &mut Session) {
        let (given, number) = match given {
            Given::Typed(typed) => {
                let line = typed.line.clone();
                let only_looks = line.trim_start().starts_with("show ");
                let was_done = self.known.is_some() && typed.refused.is_none() && !only_looks;
                Given::Typed(typed).give(session).expect("what is typed is refused in the log");
                if was_done && session.log().last().is_some_and(|typed| typed.refused.is_some()) {
                    self.difference.refused.push(line);
                }
                return;
            }
            Given::Outside(mut came) => match self.translate(&mut came.what, session) {
                Some(number) => (Given::Outside(came), number),
                None => return self.does_not_fit(session),
            },
        };
        match (given.give(session), number) {
            (Ok(Some(made)), Some(then)) => drop(self.conns.insert(then, made)),
            (Ok(_), _) => {}
            (Err(_), _) => self.does_not_fit(session),
        }
    }

    /// What came from outside now means nothing in this history.
    fn does_not_fit(&mut self, session: &Session) {
        self.difference.outside.get_or_insert(session.world().now());
    }

    /// Puts the present number of a connection in place of the saved one; nothing when there is none. Of a new connection
    /// the saved number is given.
    fn translate(&self, what: &mut External, session: &Session) -> Option<Option<ConnId>> {
        match what {
            External::Arrive | External::ScriptGoesOn { .. } | External::Program { .. } => Some(None),
            External::Connect { conn, .. } => Some(Some(*conn)),
            External::Send { conn, .. } | External::Close { conn } => {
                *conn = *self.conns.get(conn)?;
                // In the same history the same is lost on a connection that closes.
                (!self.differs || session.world().external_is_open(*conn)).then_some(None)
            }
        }
    }

    /// At the end: how the history differs, if it does.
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

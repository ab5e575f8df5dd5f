//! Runs a session within bounds. These aren't methods because `Session` is released, and they're internal.
//!
//! The runner limits the world's memory. The trace and the snapshots keep more alive, and are up to their owner: a
//! caller that runs for an unknown time has to take the trace as it goes.

use super::save::Save;
use super::{LoadError, Loading, Session, SessionLoader, SnapshotLadder};
use crate::base::SimTime;
use crate::base::reports::Unit;
use crate::script::{Error, Expression, Reply, Turn, TypedLine};
use crate::sim::World;
use crate::sim::usage::{MEGABYTE, WORK_PER_EVENT, default_memory_limit};

/// The most work, in events, for a script that has to finish before anything is shown.
pub const MAX_OPENING_EVENTS: u64 = 50_000_000;

/// The most work, in events, for one command whose trace is kept.
pub const MAX_COMMAND_EVENTS: u64 = 2_000_000;

/// A replay of this many steps takes several seconds.
const LONG_REPLAY_STEPS: u64 = 10_000_000;

/// Returns the error that ended the simulation, if it reached its memory limit.
pub fn memory_limit_error(session: &Session) -> Option<&Error> {
    session.runner.memory_limit_error()
}

/// Checks that the world and a recording of `recorded` bytes fit in the host's memory together.
///
/// # Errors
/// Fails if they don't.
pub fn check_recording(session: &Session, recorded: u64) -> Result<(), String> {
    let limit = default_memory_limit();
    if session.world().usage.memory.saturating_add(recorded) <= limit {
        return Ok(());
    }
    Err(format!(
        "cannot record past {}: the cluster and its recording need more than {} MB of memory. Write less, or turn off \
         recording",
        session.world().now(),
        Unit::Count.format(limit / MEGABYTE),
    ))
}

/// Checks how much work a session has done. A kilobyte of records or output counts as one event.
///
/// # Errors
/// Fails at the script's current line if it's more than `max_events`.
pub fn check_work(session: &Session, max_events: u64) -> Result<(), Error> {
    if session.world().work() / WORK_PER_EVENT <= max_events {
        return Ok(());
    }
    let message = format!(
        "cannot open a script this long: it's still running at {}, after {} events. Shorten it, or use `terrarium run`",
        session.world().now(),
        Unit::Count.format(max_events),
    );
    Err(Error::new(session.runner.position(), message))
}

/// Returns whether it's time to take the trace.
pub fn has_large_trace(session: &Session) -> bool {
    session.world().has_large_trace()
}

/// Runs script lines until it's time to take the trace. Returns whether they're finished.
pub fn run_some_lines(session: &mut Session) -> bool {
    while !session.run_lines(1) {
        if has_large_trace(session) {
            return false;
        }
    }
    true
}

/// Like [`Session::advance_to`], but may discard the trace.
pub fn skip_to(session: &mut Session, time: SimTime) {
    while session.turn(time) != Turn::Rests {
        session.runner.world_mut().trim_trace();
    }
}

/// Like [`Session::command`], but a long `run` may discard the trace.
///
/// # Errors
/// Fails if the command is invalid or rejected.
pub fn command(session: &mut Session, typed: &TypedLine) -> Result<Reply, Error> {
    session.command_with(typed, &mut |session| {
        if has_large_trace(session) {
            session.take_trace();
        }
        Ok(())
    })
}

/// Skips toward `end`, or until a predicate is true, for at most `turns` turns. Returns the result once it's there.
pub fn skip_bounded(
    session: &mut Session,
    end: SimTime,
    predicate: Option<&Expression>,
    mut turns: u64,
) -> Option<Reply> {
    let mut has_budget = |session: &Session| {
        turns -= 1;
        turns > 0 && !has_large_trace(session)
    };
    let reply = match predicate {
        Some(predicate) => {
            let within = end.since(session.world().now());
            session
                .run_until(predicate, within, &mut |session| has_budget(session).then_some(()).ok_or_else(String::new))
                .ok()
        }
        None => loop {
            if session.turn(end) == Turn::Rests {
                break Some(Reply::Done);
            }
            if !has_budget(session) {
                break None;
            }
        },
    };
    session.runner.settle();
    reply
}

/// Like [`Session::command`], but for a caller that keeps the whole trace and can't be interrupted.
///
/// # Errors
/// Also fails once a `run` has taken `max_events`. The session can continue from there.
pub fn command_within(session: &mut Session, typed: &TypedLine, max_events: u64) -> Result<Reply, Error> {
    let start = session.world().work();
    session.command_with(typed, &mut |session| {
        if (session.world().work() - start) / WORK_PER_EVENT <= max_events {
            return Ok(());
        }
        session.runner.settle();
        let (now, events) = (session.world().now(), Unit::Count.format(max_events));
        Err(format!("cannot simulate more than {events} events in one command: stopped at {now}, so use shorter steps"))
    })
}

/// Returns a warning if a save's replay will take long enough to look like a hang.
pub fn replay_warning(save: &[u8]) -> Option<String> {
    let end = Save::from_bytes(save).ok()?.position;
    let steps = Unit::Count.format(end.steps);
    (end.steps > LONG_REPLAY_STEPS)
        .then(|| format!("Replaying {steps} steps, up to {}, which can take a long time.", end.at))
}

/// Like [`Session::from_save`], but may discard the trace.
///
/// # Errors
/// Fails if the save can't be loaded.
pub fn load(save: &[u8]) -> Result<Session, LoadError> {
    let mut loader = SessionLoader::new(save)?;
    loop {
        match loader.poll(1)? {
            Loading::Ready(session) => return Ok(*session),
            Loading::Fraction(_) if has_large_trace(loader.session()) => {
                loader.take_trace();
            }
            Loading::Fraction(_) => {}
        }
    }
}

/// Drops snapshots of `world` if they could keep more than its memory limit alive, such as segments that retention has
/// deleted since. Seeking gets slower, but still reaches every moment.
pub fn trim_snapshots<T: Clone>(ladder: &mut SnapshotLadder<T>, world: &World) {
    let usage = &world.usage;
    // The first snapshot is from the start and almost empty, so its share is left for the world itself.
    while usage.moved_bytes > usage.memory_limit
        && ladder.len() > 1
        && ladder.len() as u64 * usage.memory > usage.memory_limit
    {
        ladder.halve();
    }
}

//! Copies a session for a detour.

use crate::branches::Branches;
use crate::script::{Statement, TypedLine};
use crate::session::{Session, SessionExt};
use terrarium_model::activity::CANCEL_SCRIPT;
use terrarium_model::playback::StageFrame;

/// Returns a session with the same past as `session`, and with nothing scripted in its future.
pub fn fork(session: &Session, title: &str) -> Session {
    let mut copy = session.clone();
    copy.rename(Some(title.to_owned()));
    // This fails only at the memory limit, where the script has already stopped.
    let _ = copy.command(CANCEL_SCRIPT);
    copy
}

/// Cancels the script in a detour's new branch, if that branch starts before the detour itself did.
pub fn cancel_script_again(branches: &mut Branches) -> Option<StageFrame> {
    let track = branches.open_mut();
    if track.watch.session().accepted_commands(0).any(|(_, typed)| *typed.statement() == Statement::CancelScript) {
        return None;
    }
    let (_, frame, _) = track.command(&TypedLine::parse(CANCEL_SCRIPT).ok()?, false).ok()?;

    // It's part of the branch's start, so one undo still removes the whole branch.
    track.branch.fork.as_mut()?.commands += 1;
    frame
}

//! Copies a session for a detour.

use crate::session::Session;
use terrarium_model::activity::CANCEL_SCRIPT;

/// Returns a session with the same past as `session`, and with nothing scripted in its future.
pub fn fork(session: &Session, title: &str) -> Session {
    let mut copy = session.clone();
    copy.rename(Some(title.to_owned()));
    // This fails only at the memory limit, where the script has already stopped.
    let _ = copy.command(CANCEL_SCRIPT);
    copy
}

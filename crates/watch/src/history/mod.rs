//! A watched session, which advances in frames and can go back in time.

mod analyzer;
mod playback;
mod watch;

pub use analyzer::HistoryAnalyzer;
pub use playback::Playback;
pub use watch::{HistoryCollector, Replay, ReplayProgress, Watch, watch_within};

use crate::session::Session;

/// Returns a new session that repeats `original` from its start as time advances.
pub(crate) fn replay_from_start(original: &Session) -> Session {
    let mut replay = Session::start(original.source(), original.seed()).expect("the script has already started once");
    replay.follow(original);
    replay
}

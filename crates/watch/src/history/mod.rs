//! A watched session, which advances in frames and can go back in time.

mod analyzer;
mod playback;
mod reports;
mod watch;

pub use analyzer::HistoryAnalyzer;
pub use playback::{Playback, PlaybackExt};
pub use reports::{explain_state, lag_history, log_page};
pub use watch::{HistoryCollector, Replay, ReplayProgress, Watch, WatchExt, watch_within};

use crate::session::Session;

/// Returns a new session that repeats `original` from its start as time advances.
pub fn replay_from_start(original: &Session) -> Session {
    let mut replay = Session::start(original.source(), original.seed()).expect("the script has already started once");
    replay.follow(original);
    replay
}

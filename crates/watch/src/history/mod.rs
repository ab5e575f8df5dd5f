//! A watched session, which advances in frames and can go back in time.

mod analyzer;
mod playback;
mod watch;

pub use analyzer::HistoryAnalyzer;
pub use playback::Playback;
pub use watch::{HistoryCollector, Replay, ReplayProgress, Watch, watch_within};

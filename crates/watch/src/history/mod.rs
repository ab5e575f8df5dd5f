//! A watched session, which advances in frames and can go back in time.

mod judging;
mod playback;
mod watch;

pub use judging::Judging;
pub use playback::Playback;
pub use watch::{HistoryCollector, Replay, ReplayProgress, Watch, watch_within};

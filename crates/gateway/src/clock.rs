//! Maps wall-clock time to simulated time.
//!
//! The driver restarts the clock whenever a command skips ahead or the process has stalled. That way, simulated time
//! never goes backward, and timeouts don't expire while nothing could run.

use crate::base::{SimDuration, SimTime};
use std::time::Duration;

/// A simulated clock that advances in real time. Wall-clock times come from [`crate::System::elapsed`].
#[derive(Default)]
pub(crate) struct Clock {
    wall_start: Duration,
    sim_start: SimTime,
}

impl Clock {
    pub(crate) fn start(at: SimTime, wall: Duration) -> Self {
        Self { wall_start: wall, sim_start: at }
    }

    pub(crate) fn now(&self, wall: Duration) -> SimTime {
        self.sim_start + SimDuration(wall.saturating_sub(self.wall_start).as_micros() as u64)
    }

    /// Returns the real time remaining until a simulated time.
    pub(crate) fn until(&self, target: SimTime, wall: Duration) -> Duration {
        let now = self.now(wall);
        if target > now { Duration::from_micros(target.since(now).0) } else { Duration::ZERO }
    }
}

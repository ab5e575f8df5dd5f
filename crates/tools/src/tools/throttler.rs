//! Limits how fast a tool generates records.

use crate::base::SimTime;

/// Records per second for an unthrottled tool. That's about what a real one generates on one core.
const MAX_RECORDS_PER_SECOND: f64 = 1e6;

/// Due times are rounded up to this step, so a tool generates several records at a time.
const STEP_US: u64 = 1_000;

/// Schedules a tool's records (`ThroughputThrottler`).
#[derive(Clone, Copy, Debug)]
pub(super) struct ThroughputThrottler {
    start: Option<SimTime>,
    /// Records per million seconds, so that a rate can be a fraction.
    rate: u64,
}

impl ThroughputThrottler {
    /// A negative rate means unthrottled.
    pub(super) fn new(per_second: f64) -> Self {
        let per_second = if per_second < 0.0 { MAX_RECORDS_PER_SECOND } else { per_second.min(MAX_RECORDS_PER_SECOND) };
        Self { start: None, rate: (per_second * 1e6 + 0.5) as u64 }
    }

    /// Returns the start time, which is set by the first call.
    pub(super) fn start(&mut self, now: SimTime) -> SimTime {
        *self.start.get_or_insert(now)
    }

    /// Returns when the record with this 0-based number is due, or `None` if the rate is zero.
    pub(super) fn due_at(&mut self, number: u64, now: SimTime) -> Option<SimTime> {
        let start = self.start(now);
        let after = (u128::from(number) * 1_000_000_000_000).checked_div(u128::from(self.rate))? as u64;
        Some(SimTime(start.0 + after.next_multiple_of(STEP_US)))
    }
}

//! How fast a tool makes records.

use crate::base::SimTime;

/// Records a second of a tool that nothing holds back: about what a real one makes on one processor.
const AT_MOST: u64 = 1_000_000;

/// How much later than it could come a record comes at most: a tool makes several at a time.
const STEP_US: u64 = 1_000;

/// The moments at which a tool makes its records (`ThroughputThrottler`).
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    start: Option<SimTime>,
    /// Records a second; none is as fast as it goes.
    per_second: Option<u64>,
}

impl Pace {
    /// So many records a second; as fast as it goes when that is negative.
    pub(super) fn new(per_second: i64) -> Self {
        Self { start: None, per_second: u64::try_from(per_second).ok() }
    }

    /// When it began.
    pub(super) fn start(&mut self, now: SimTime) -> SimTime {
        *self.start.get_or_insert(now)
    }

    /// When the record with this number is due, counted from 0; never when no record is to come in a second.
    pub(super) fn due(&mut self, number: u64, now: SimTime) -> Option<SimTime> {
        let start = self.start(now);
        let per_second = self.per_second.unwrap_or(AT_MOST).min(AT_MOST);
        let after = (u128::from(number) * 1_000_000).checked_div(u128::from(per_second))? as u64;
        Some(SimTime(start.0 + after.next_multiple_of(STEP_US)))
    }
}

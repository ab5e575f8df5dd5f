//! Measures byte rates over recent time windows, for throttles and quotas.

use crate::base::{SimDuration, SimTime};
use std::collections::VecDeque;

/// The windows over which a rate is measured, such as `quota.window.num` and `quota.window.size.seconds`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Windows {
    pub count: u32,
    pub size: SimDuration,
}

impl Windows {
    /// Returns the total duration of all windows.
    pub fn all(self) -> SimDuration {
        self.duration_of(self.count)
    }

    /// Returns the shortest period that a client's rate is averaged over: every window except the current one.
    pub(super) fn min_period(self) -> SimDuration {
        self.duration_of(self.count - 1)
    }

    /// Returns the duration of `count` windows, capped so that adding it to a `SimTime` can't overflow.
    fn duration_of(self, count: u32) -> SimDuration {
        SimDuration(self.size.0.saturating_mul(u64::from(count)).min(u64::MAX / 4))
    }
}

/// A replication throttle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RateLimit {
    /// `None` means unlimited.
    pub bytes_per_second: Option<u64>,
    pub windows: Windows,
}

/// The bytes transferred in recent windows (`SampledStat`).
#[derive(Clone, Debug, Default)]
pub(super) struct Rate {
    samples: VecDeque<Sample>,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    start: SimTime,
    last: SimTime,
    bytes: u64,
}

impl Rate {
    /// Adds transferred bytes to the current window.
    pub(super) fn record(&mut self, bytes: usize, windows: Windows, now: SimTime) {
        match self.samples.back_mut().filter(|sample| now.since(sample.start) < windows.size) {
            Some(sample) => {
                sample.bytes += bytes as u64;
                sample.last = now;
            }
            None => self.samples.push_back(Sample { start: now, last: now, bytes: bytes as u64 }),
        }
        while self.samples.len() > windows.count as usize + 1 {
            self.samples.pop_front();
        }
    }

    /// Undoes the last `record` for bytes that weren't sent after all.
    pub(super) fn unrecord(&mut self, bytes: usize) {
        self.samples.back_mut().expect("the bytes were just recorded").bytes -= bytes as u64;
    }

    /// Returns the bytes that still count and the time since the oldest of them.
    fn recent(&self, windows: Windows, now: SimTime) -> (u64, SimDuration) {
        let recent = self.samples.iter().filter(|sample| now.since(sample.last) < windows.all());
        let (start, bytes) = recent.fold((now, 0), |(start, bytes), s| (start.min(s.start), bytes + s.bytes));
        (bytes, now.since(start))
    }

    /// Returns `true` if the rate exceeds a replication throttle (`SimpleRate`).
    pub(super) fn exceeds(&self, limit: &RateLimit, now: SimTime) -> bool {
        let Some(max_rate) = limit.bytes_per_second else { return false };
        let (bytes, elapsed) = self.recent(limit.windows, now);
        u128::from(bytes) * 1_000_000 > u128::from(max_rate) * u128::from(elapsed.max(limit.windows.size).0)
    }

    /// Returns how long a client must pause for its average to drop to its quota (`Rate`). Windows before the first
    /// sample count as empty, so an idle client can start with a burst.
    pub(super) fn throttle_time(&self, bytes_per_second: f64, windows: Windows, now: SimTime) -> Option<SimDuration> {
        let (bytes, elapsed) = self.recent(windows, now);
        let elapsed = elapsed.max(windows.min_period() + SimDuration(elapsed.0 % windows.size.0));
        let ms = (bytes as f64 * 1_000.0 / bytes_per_second - elapsed.as_millis().max(1) as f64).round() as i32;
        (ms > 0).then(|| SimDuration::from_millis(ms as u64))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOWS: Windows = Windows { count: 11, size: SimDuration::from_secs(1) };
    const LIMIT: RateLimit = RateLimit { bytes_per_second: Some(1_000), windows: WINDOWS };

    #[test]
    fn measures_the_rate_over_recent_windows() {
        let at = |ms: u64| SimTime(ms * 1_000);
        let mut rate = Rate::default();
        assert!(!rate.exceeds(&LIMIT, at(0)));
        rate.record(5_000, WINDOWS, at(0));
        assert!(rate.exceeds(&LIMIT, at(0)) && rate.exceeds(&LIMIT, at(4_999)));
        assert!(!rate.exceeds(&LIMIT, at(5_000)), "5000 bytes in 5 s are what is allowed");
        let unlimited = RateLimit { bytes_per_second: None, ..LIMIT };
        assert!(!rate.exceeds(&unlimited, at(0)));
        // Samples older than all the windows don't count.
        rate.record(900_000, WINDOWS, at(6_000));
        assert!(rate.exceeds(&LIMIT, at(16_999)) && !rate.exceeds(&LIMIT, at(17_000)));
    }
}

//! Bytes a second, measured over the last few windows of time: what throttles and quotas look at.

use crate::base::{SimDuration, SimTime};
use std::collections::VecDeque;

/// The windows over which a rate is measured: `quota.window.num` and `quota.window.size.seconds`, or their like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Windows {
    /// How many count.
    pub count: u32,
    /// How long one is.
    pub size: SimDuration,
}

impl Windows {
    /// All of them together.
    pub fn all(self) -> SimDuration {
        self.times(self.count)
    }

    /// The shortest time over which a client's rate is averaged: all but the window that has just begun.
    pub(super) fn shortest(self) -> SimDuration {
        self.times(self.count - 1)
    }

    /// Bounded, so that the largest configs still give a span that can be added to a moment.
    fn times(self, count: u32) -> SimDuration {
        SimDuration(self.size.0.saturating_mul(u64::from(count)).min(u64::MAX / 4))
    }
}

/// A throttle of replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RateLimit {
    /// Bytes a second; none is endless.
    pub bytes_per_second: Option<u64>,
    /// Over which windows.
    pub windows: Windows,
}

/// How many bytes went through in the last windows (`SampledStat`).
#[derive(Clone, Debug, Default)]
pub(super) struct Flow {
    samples: VecDeque<Sample>,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    start: SimTime,
    last: SimTime,
    bytes: u64,
}

impl Flow {
    /// Notes bytes that went through.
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

    /// The bytes that were just noted did not go through after all.
    pub(super) fn take_back(&mut self, bytes: usize) {
        self.samples.back_mut().expect("they were noted").bytes -= bytes as u64;
    }

    /// The bytes that still count, and the time since the first of them.
    fn recent(&self, windows: Windows, now: SimTime) -> (u64, SimDuration) {
        let recent = self.samples.iter().filter(|sample| now.since(sample.last) < windows.all());
        let (start, bytes) = recent.fold((now, 0), |(start, bytes), s| (start.min(s.start), bytes + s.bytes));
        (bytes, now.since(start))
    }

    /// Whether more went through than a throttle of replicas allows (`SimpleRate`).
    pub(super) fn exceeds(&self, limit: &RateLimit, now: SimTime) -> bool {
        let Some(most) = limit.bytes_per_second else { return false };
        let (bytes, elapsed) = self.recent(limit.windows, now);
        u128::from(bytes) * 1_000_000 > u128::from(most) * u128::from(elapsed.max(limit.windows.size).0)
    }

    /// How long nothing may go through until the average is down to a client's quota (`Rate`). Windows before the first
    /// bytes count as empty ones, so a client that was quiet may begin with a burst.
    pub(super) fn time_to_average(&self, bytes_per_second: f64, windows: Windows, now: SimTime) -> Option<SimDuration> {
        let (bytes, elapsed) = self.recent(windows, now);
        let elapsed = elapsed.max(windows.shortest() + SimDuration(elapsed.0 % windows.size.0));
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
    fn a_rate_is_kept_over_the_windows() {
        let at = |ms: u64| SimTime(ms * 1_000);
        let mut flow = Flow::default();
        assert!(!flow.exceeds(&LIMIT, at(0)));
        flow.record(5_000, WINDOWS, at(0));
        assert!(flow.exceeds(&LIMIT, at(0)) && flow.exceeds(&LIMIT, at(4_999)));
        assert!(!flow.exceeds(&LIMIT, at(5_000)), "5000 bytes in 5 s are what is allowed");
        let endless = RateLimit { bytes_per_second: None, ..LIMIT };
        assert!(!flow.exceeds(&endless, at(0)));
        // What lies further back than all windows does not count.
        flow.record(900_000, WINDOWS, at(6_000));
        assert!(flow.exceeds(&LIMIT, at(16_999)) && !flow.exceeds(&LIMIT, at(17_000)));
    }
}

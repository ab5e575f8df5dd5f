//! Decides when the `settle` command is done waiting.

use crate::base::reports::{Measure, NEVER};
use crate::base::{SimDuration, SimTime};
use crate::sim::World;
use std::collections::VecDeque;

pub(super) const CHECK_INTERVAL: SimDuration = SimDuration::from_secs(1);

/// How many checks in a row must find the cluster healthy. That spans a group heartbeat, which can start a rebalance.
const MIN_HEALTHY_CHECKS: usize = 7;

/// Lag that hasn't shrunk over this many checks is as low as it will get.
const STEADY_LAG_CHECKS: usize = 20;

/// A `settle` command in progress.
#[derive(Clone, Debug)]
pub(super) struct Settling {
    deadline: SimTime,
    /// The lag at the latest checks, since the last one that found the cluster unhealthy.
    lags: VecDeque<u64>,
    duplicates: u64,
}

impl Settling {
    pub(super) fn until(deadline: SimTime) -> Self {
        Self { deadline, lags: VecDeque::new(), duplicates: 0 }
    }

    /// Checks the cluster. Returns whether it settled, or `None` if the command should keep waiting.
    pub(super) fn check(&mut self, world: &World) -> Option<bool> {
        let lag = world.total_lag();
        // A group that is reprocessing records is still recovering, even though its lag isn't shrinking.
        let duplicates_before = std::mem::replace(&mut self.duplicates, world.measure(Measure::Duplicates));
        if self.duplicates == duplicates_before && world.is_healthy() {
            self.lags.push_back(lag);
        } else {
            self.lags.clear();
        }
        let is_steady = self.lags.len() > STEADY_LAG_CHECKS && self.lags.pop_front() <= Some(lag);
        // The meter samples the lag, so it can be a moment late in seeing that the group has caught up.
        let has_caught_up = !world.is_behind(1) && world.measure(Measure::CatchUp) != NEVER;
        let is_settled = is_steady || (self.lags.len() >= MIN_HEALTHY_CHECKS && has_caught_up);
        (is_settled || world.now() >= self.deadline).then_some(is_settled)
    }
}

/// Returns a seed's share of `max`. Steps of the golden ratio spread even a few consecutive seeds over the whole
/// range, which random draws wouldn't.
pub(super) fn jitter(max: SimDuration, seed: u64) -> SimDuration {
    let fraction = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    SimDuration(((u128::from(max.0) * u128::from(fraction)) >> 64) as u64)
}

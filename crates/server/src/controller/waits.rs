//! The timers that the active controller is waiting for.

use super::QuorumController;
use super::tasks::fence_check_interval;
use crate::base::{SimDuration, SimTime};
use crate::quorum::RaftManager;

/// A view of the active controller's timers.
#[derive(Clone, Copy, Debug)]
pub struct ControllerWaits<'a>(pub &'a QuorumController);

impl ControllerWaits<'_> {
    /// Returns when a broker will be fenced unless it sends a heartbeat, and `broker.session.timeout.ms`.
    pub fn fencing(self, broker: i32) -> Option<(SimTime, SimDuration)> {
        let session = self.0.broker_session(broker)?;

        // The controller only looks for expired sessions periodically.
        let (next, interval) = (self.0.active.as_ref()?.next_fence_check, fence_check_interval(&self.0.config).0);
        let checks = session.until.since(next.min(session.until)).0.div_ceil(interval);
        Some((next + SimDuration(checks * interval), self.0.config.broker_session_timeout))
    }

    /// Returns the time of the next unclean election check, and the interval between checks.
    pub fn unclean_election(self) -> Option<(SimTime, SimDuration)> {
        Some((self.0.active.as_ref()?.next_unclean_election, self.0.config.unclean_leader_election_interval))
    }

    /// Returns when leaderships next move back to their preferred replicas, if they do so automatically, and the interval.
    pub fn preferred_election(self) -> Option<(SimTime, SimDuration)> {
        Some((self.0.active.as_ref()?.next_balance?, self.0.config.leader_imbalance_check_interval))
    }
}

/// Returns whether a controller is leaving the quorum gracefully.
pub fn is_shutting_down(raft: &RaftManager) -> bool {
    raft.replica().is_shutting_down()
}

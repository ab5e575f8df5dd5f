//! What the checks can inspect besides facts: every replica's log, and the settings that allow data loss.

use crate::base::{HostId, SimTime, TopicPartition};
use crate::storage::Log;

/// A read-only view of a world.
pub trait Evidence {
    fn now(&self) -> SimTime;

    /// Returns a host's `node.id`, if it's a cluster node.
    fn node(&self, host: HostId) -> Option<i32>;

    /// Returns the index of a host's cluster: 0, or 1 for the second cluster.
    fn cluster(&self, _host: HostId) -> usize {
        0
    }

    /// Returns a broker's on-disk log for a partition, whether or not the broker is running.
    fn log(&self, broker: i32, partition: &TopicPartition) -> Option<&Log>;

    /// Returns every replica's log for a partition.
    fn logs(&self, partition: &TopicPartition) -> Vec<&Log>;

    /// Returns `true` if a host is a consumer with `isolation.level=read_committed`.
    fn reads_committed(&self, host: HostId) -> bool;

    /// Returns `true` if a broker's process is running but not yet serving requests.
    fn is_starting(&self, _broker: i32) -> bool {
        false
    }

    /// Returns a share group's delivery limit, according to the broker on `host`.
    fn delivery_limit(&self, _host: HostId, _group: &str) -> Option<i16> {
        None
    }

    /// Returns a topic's `unclean.leader.election.enable` setting.
    fn allows_unclean_election(&self, topic: &str) -> bool;
}

/// A world with no nodes and no logs.
#[cfg(test)]
pub(super) struct NoEvidence;

#[cfg(test)]
impl Evidence for NoEvidence {
    fn now(&self) -> SimTime {
        SimTime::ZERO
    }
    fn node(&self, _: HostId) -> Option<i32> {
        None
    }
    fn reads_committed(&self, _: HostId) -> bool {
        false
    }
    fn log(&self, _: i32, _: &TopicPartition) -> Option<&Log> {
        None
    }
    fn logs(&self, _: &TopicPartition) -> Vec<&Log> {
        Vec::new()
    }
    fn allows_unclean_election(&self, _: &str) -> bool {
        false
    }
}

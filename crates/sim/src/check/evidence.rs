//! What the laws may look at besides the facts: the logs, wherever they lie, and the settings that allow a loss.

use crate::base::{HostId, SimTime, TopicPartition};
use crate::storage::Log;

/// A look into a world that changes nothing.
pub trait Evidence {
    /// The clock.
    fn now(&self) -> SimTime;

    /// The `node.id` of a host that is a node of the cluster.
    fn node(&self, host: HostId) -> Option<i32>;

    /// The cluster of a host: 0, or 1 for a second one.
    fn cluster(&self, _host: HostId) -> usize {
        0
    }

    /// A broker's log of a partition, as it lies on its disk, whether its process runs or not.
    fn log(&self, broker: i32, partition: &TopicPartition) -> Option<&Log>;

    /// Every log of a partition.
    fn logs(&self, partition: &TopicPartition) -> Vec<&Log>;

    /// Whether a host is a consumer with `isolation.level=read_committed`.
    fn reads_committed(&self, host: HostId) -> bool;

    /// Whether a broker's process is running but not in service yet.
    fn is_starting(&self, _broker: i32) -> bool {
        false
    }

    /// `unclean.leader.election.enable` of a topic.
    fn allows_unclean_election(&self, topic: &str) -> bool;
}

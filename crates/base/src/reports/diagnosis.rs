//! What went wrong in an experiment's run, beyond what its metrics can say.

use super::{Measure, Unmeasured};
use crate::SimDuration;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    /// What was still wrong when the run ended. With a problem, the metrics depend on how long the run was.
    pub problem: Option<Problem>,
    /// What blocked writes for the longest time, and for how long.
    pub writes: Option<(Blocker, SimDuration)>,
    /// The same for reads.
    pub reads: Option<(Blocker, SimDuration)>,
    /// Whether a producer used `acks=0`, whose losses no metric counts.
    pub has_acks_zero: bool,
    /// Whether each simulated record stood for several.
    pub is_scaled: bool,
    /// The metrics that no client could give.
    pub unmeasured: Vec<(Measure, Unmeasured)>,
    /// How long a producer was blocked in `send` because its buffer was full, to the nearest second.
    pub full_buffer: SimDuration,
    /// How long the script's `roll` commands took.
    pub roll_time: SimDuration,
}

/// The reason that a run didn't end in a healthy state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Problem {
    Overloaded(Overload),
    WritesBlocked(Blocker),
    ReadsBlocked(Blocker),
    /// The consumers were working, but hadn't caught up.
    Behind,
}

/// Consumers that get records at least as fast as they can process them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overload {
    pub limit: Bottleneck,
    /// In thousandths of a record per second.
    pub capacity: u64,
    /// In thousandths of a record per second.
    pub traffic: u64,
    /// Whether the group had enough capacity until one of its consumers crashed or stopped.
    pub has_lost_consumer: bool,
}

/// What limits an overloaded group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Bottleneck {
    Consumers,
    /// Some consumers are idle, because there are no partitions left for them.
    Partitions,
    /// The group has enough capacity, but one consumer has more than its share of the traffic.
    BusiestConsumer,
}

/// The entry of `RunMetrics::errors` that counts the records whose acquisition lock expired in a share group.
pub const EXPIRED_LOCKS: &str = "Expired record locks";

/// What keeps records from being written or read. Stored results use these positions, so add new variants at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Blocker {
    /// A broker failed, and too few controllers were left to react.
    NoQuorum,
    /// No replica could become the leader.
    Offline,
    BelowMinIsr {
        replicas: usize,
        min_isr: usize,
    },
    /// The leader or an in-sync follower had failed, and the controller hadn't noticed yet.
    BrokerDown,
    /// The client was still waiting for a broker that had failed.
    HungRequest,
    /// An in-sync follower wasn't replicating.
    SlowFollower,
    /// The group's partition of `__consumer_offsets` couldn't accept writes.
    NoCoordinator,
    /// A consumer was dead or frozen, but still a member of its group.
    AbsentMember,
    NoConsumers,
    Rebalance,
    /// The group was stable, but hadn't assigned the partition.
    Unassigned,
    /// The partition was healthy, but the producer couldn't send as fast as its records arrived.
    Throughput,
    /// The client was frozen, or cut off from the leader.
    ClientUnreachable,
    /// An in-sync replica had a slow disk.
    SlowDisk,
    Unknown,
    /// The leader was waiting for a follower that was catching up and rejoining the ISR.
    BusyFollower,
    SlowLink,
}

impl Blocker {
    /// Returns whether it lasts until the fault is repaired, rather than until one of Kafka's timeouts.
    pub fn is_lasting(self) -> bool {
        matches!(self, Self::NoQuorum | Self::Offline | Self::BelowMinIsr { .. })
    }
}

//! What happens in the brokers of a cluster that runs on ZooKeeper.

use serde::{Deserialize, Serialize};

/// A fact about Kafka in ZooKeeper mode. New kinds go to the end: the trace hash counts them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZkModeFact {
    /// The controller has seen a broker's znode come.
    BrokerJoined {
        /// The broker.
        broker: i32,
    },
    /// The controller has seen that a broker's znode is gone.
    BrokerGone {
        /// The broker.
        broker: i32,
    },
    /// This broker tried to create `/controller`, and another was faster.
    RaceLost {
        /// That one.
        winner: i32,
    },
    /// This broker has learned that its session has expired. It opens a new one and registers again.
    SessionLost,
    /// A new controller has read everything from ZooKeeper, and begins to tell the brokers.
    ControllerReady {
        /// How many partitions it has read.
        partitions: u32,
    },
}

//! What a client is waiting for, as far as it knows. The world follows these waits to explain a stall.

use crate::base::{Endpoint, SimTime, SortedMap, TopicPartition};
use crate::network::ConnectionWait;

/// What a client needs before it can write or read a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientWait {
    /// Nothing: it has records for the application, or the application hasn't asked for any.
    Nothing,
    /// The broker that it takes for the leader.
    Leader(BrokerWait),
    /// The follower that the leader told it to fetch from.
    Follower(BrokerWait),
    /// Metadata that names a leader.
    Metadata,
    /// Room in its buffer, which this partition's batches have taken.
    Buffer(TopicPartition),
    /// A producer ID, or the response to another transactional request.
    Transaction,
    /// The rebalance that is taking this partition away.
    Rebalance,
    /// The group's coordinator, for the committed offset or a commit.
    Coordinator,
    Application(Activity),
}

/// What an application is doing instead of reading a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    Processing {
        until: SimTime,
    },
    /// The work of a `busy` command.
    OtherWork {
        until: SimTime,
    },
    /// It keeps trying a record that it can't process.
    Retrying,
    Listener {
        until: SimTime,
    },
    Closing,
    /// It has paused the partition.
    Paused,
    /// It got an exception for the partition, and stopped fetching it.
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerWait {
    /// A bootstrap server has a negative ID.
    pub broker: i32,
    pub connection: ConnectionWait,
}

/// What made a client refresh its metadata before `metadata.max.age.ms` was up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RefreshTrigger {
    /// Its connection to this address closed or timed out. A bootstrap server has no broker ID.
    Disconnect(Endpoint),
    /// A response had an error for this partition.
    PartitionError(TopicPartition),
}

/// The addresses that a client connects to.
#[derive(Clone, Copy, Debug)]
pub enum Addresses<'a> {
    /// `bootstrap.servers`, until one of them has sent metadata.
    Bootstrap(&'a [Endpoint]),
    /// What each broker advertises.
    Brokers(&'a SortedMap<i32, Endpoint>),
}

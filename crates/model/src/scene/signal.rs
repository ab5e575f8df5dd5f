//! What a message means, which decides its mark and the wire that it travels on.

use crate::base::TopicPartition;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// How many records of a batch are drawn. The rest become a count.
pub const MAX_DRAWN_BATCH_RECORDS: usize = 6;

/// The meaning of a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Signal {
    /// Connection setup, a coordinator lookup, or an empty response that changes nothing. Only Expert draws these.
    #[default]
    Routine,
    /// A Produce request, or a Fetch response with records. Each part has a base offset (-1 in Produce) and keys.
    Records,
    /// A successful Produce response. Each part has the base offset.
    Ack,
    /// A Fetch request from a consumer or a follower, or a ShareFetch request. Each part has the fetch offset, or -1.
    Fetch,
    /// A Fetch response that tells a follower to truncate. The part has the offset where the logs diverge.
    Diverged,
    /// A heartbeat request from a broker or a group member, or a broker's ping to ZooKeeper.
    Heartbeat,
    /// A heartbeat response that says `REBALANCE_IN_PROGRESS`.
    Rebalancing,
    /// A JoinGroup request or response, or the ConsumerGroupHeartbeat request that joins a group.
    Join,
    /// A SyncGroup request.
    Sync,
    /// A SyncGroup response, or a ConsumerGroupHeartbeat response with an assignment. The parts are the partitions.
    Assignment,
    /// A LeaveGroup request, or the ConsumerGroupHeartbeat request that leaves a group.
    Leave,
    /// An OffsetCommit or TxnOffsetCommit request, or an OffsetFetch response. Each part has the offset (-1 for none).
    Offsets,
    /// A client's Metadata request.
    Question,
    /// A Metadata response, a metadata log fetch that changes a partition, or LeaderAndIsr. Each part has the leader, or -1.
    Leaders,
    /// An AlterPartition request.
    IsrChange,
    /// A request for a vote, in KRaft or among ZooKeeper servers.
    Vote,
    /// A vote that was granted.
    Granted,
    /// An EndTxn request, or WriteTxnMarkers with the partitions as its parts. `true` commits.
    Marker(bool),
    /// Any other message that changes something: an HTTP call, a znode write or watch, or an admin request.
    Call,
    /// A response that reports an error.
    Error,
    /// A ShareAcknowledge or ShareFetch request that accepts records. Each part has the first offset.
    Accept,
    /// The same, but it renews a lock.
    Renew,
    /// The same, but it releases a record.
    Release,
    /// The same, but it rejects a record.
    Reject,
}

/// The conversation that a message belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Channel {
    /// Produce and Fetch between a client and a broker.
    Data,
    /// Fetch between a follower and its leader.
    Replication,
    /// Anything between a broker and the controller or ZooKeeper.
    Controller,
    /// A client's Metadata requests.
    Metadata,
    /// Group membership and offsets, between a member and its coordinator.
    Group,
    /// Anything among controllers, or among ZooKeeper servers.
    Quorum,
    /// Requests to and from a transaction coordinator.
    Transactions,
    /// Everything else.
    #[default]
    Other,
}

/// What a message says about one partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionSignal {
    /// The partition, named as in the scene.
    pub partition: TopicPartition,
    /// An offset or a broker ID, depending on the [`Signal`].
    pub value: i64,
    /// The keys of the first [`MAX_DRAWN_BATCH_RECORDS`] records, as labels.
    pub keys: Vec<Option<Arc<str>>>,
    /// The number of records.
    pub records: u32,
    /// The first batch's producer ID and sequence number, if its producer is idempotent.
    pub sequence: Option<(i64, i32)>,
    /// The positions in `keys` of transaction markers, and whether each one commits.
    pub markers: Vec<(usize, bool)>,
}

impl PartitionSignal {
    /// Creates a part without records.
    pub fn new(partition: TopicPartition, value: i64) -> Self {
        Self { partition, value, keys: Vec::new(), records: 0, sequence: None, markers: Vec::new() }
    }
}

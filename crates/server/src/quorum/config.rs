//! The quorum's members and timeouts.

use super::voters::Voters;
use crate::base::{Endpoint, SimDuration, SortedMap, uuid_text};
use std::fmt;
use std::sync::Arc;
use uuid::Uuid;

pub const METADATA_TOPIC: &str = "__cluster_metadata";

/// Kafka's `Uuid.METADATA_TOPIC_ID`.
pub const METADATA_TOPIC_ID: Uuid = Uuid::from_u128(1);

/// Identifies a replica in Vote and Fetch requests by its node ID and log directory ID.
///
/// In a static quorum (`kraft.version` 0), the voters' directories are unknown, so only the node ID identifies a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaKey {
    /// The node ID, or -1 for an observer that doesn't have one.
    pub id: i32,
    /// The ID of the metadata log directory, if known.
    pub directory: Option<Uuid>,
}

impl ReplicaKey {
    /// Creates a key from its wire form, where the zero UUID means an unknown directory.
    pub fn new(id: i32, directory: Uuid) -> Self {
        Self { id, directory: (!directory.is_nil()).then_some(directory) }
    }

    /// Returns the directory ID in its wire form.
    pub fn directory_id(&self) -> Uuid {
        self.directory.unwrap_or_default()
    }

    /// Returns `true` if this key can refer to `other`. If this key's directory is unknown, any directory matches.
    pub fn matches(&self, other: &Self) -> bool {
        self.id == other.id && (self.directory.is_none() || self.directory == other.directory)
    }
}

/// Matches Kafka's `toString`.
impl fmt::Display for ReplicaKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let directory = self.directory.map_or_else(|| "<undefined>".to_owned(), uuid_text);
        write!(f, "ReplicaKey(id={}, directoryId={directory})", self.id)
    }
}

/// A quorum member. Voters elect the leader, and only their logs count toward committing a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    pub key: ReplicaKey,
    /// The voter's controller listener.
    pub endpoint: Endpoint,
}

/// A replica's identity, quorum, and timeouts (the `controller.quorum.*` settings).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumConfig {
    /// `node.id`, or -1 for an observer that doesn't have one.
    pub node_id: i32,
    /// `directory.id` from `meta.properties` in the metadata log directory.
    pub directory_id: Uuid,
    pub cluster_id: Arc<str>,
    /// Normally [`METADATA_TOPIC`].
    pub topic: Arc<str>,
    /// Normally [`METADATA_TOPIC_ID`].
    pub topic_id: Uuid,
    /// The voters of a static quorum (`controller.quorum.voters`). Empty for a dynamic quorum, which stores them in the
    /// log.
    pub voters: Voters,
    /// This node's controller listener, if it has one.
    pub listener: Option<Endpoint>,
    /// The endpoints that the replica knows before it has read the log.
    pub addresses: SortedMap<i32, Endpoint>,
    /// The nodes to fetch from while the leader is unknown, picked at random each time. Defaults to the voters,
    /// including this node, unless `controller.quorum.bootstrap.servers` is set.
    pub bootstrap: Vec<i32>,
    /// `controller.quorum.election.timeout.ms`. Each election times out at a random point between one and two times
    /// this value.
    pub election_timeout: SimDuration,
    /// `controller.quorum.fetch.timeout.ms`: how long a follower waits for a response from the leader. The leader waits
    /// 1.5 times as long for fetches from a majority.
    pub fetch_timeout: SimDuration,
    /// `controller.quorum.election.backoff.max.ms`: the longest that a successor of a resigning leader waits before it
    /// starts an election.
    pub election_backoff_max: SimDuration,
    /// `controller.quorum.append.linger.ms`: how long the leader accumulates records for a batch.
    pub append_linger: SimDuration,
    /// `controller.quorum.request.timeout.ms`: how long a replica waits for a response.
    pub request_timeout: SimDuration,
    /// `controller.quorum.retry.backoff.ms`: how long a replica backs off from a node after an error.
    pub retry_backoff: SimDuration,
}

impl QuorumConfig {
    /// Creates the config for a node in a static quorum, with Kafka's defaults.
    pub fn new(node_id: i32, directory_id: Uuid, cluster_id: impl Into<Arc<str>>, voters: &[(i32, Endpoint)]) -> Self {
        let voter = |(id, endpoint): &(i32, Endpoint)| {
            (*id, Voter { key: ReplicaKey { id: *id, directory: None }, endpoint: endpoint.clone() })
        };
        Self {
            node_id,
            directory_id,
            cluster_id: cluster_id.into(),
            topic: METADATA_TOPIC.into(),
            topic_id: METADATA_TOPIC_ID,
            voters: voters.iter().map(voter).collect(),
            listener: voters.iter().find(|(id, _)| *id == node_id).map(|(_, endpoint)| endpoint.clone()),
            addresses: voters.iter().cloned().collect(),
            bootstrap: voters.iter().map(|(id, _)| *id).collect(),
            election_timeout: SimDuration::from_millis(1_000),
            fetch_timeout: SimDuration::from_millis(2_000),
            election_backoff_max: SimDuration::from_millis(1_000),
            append_linger: SimDuration::from_millis(25),
            request_timeout: SimDuration::from_millis(2_000),
            retry_backoff: SimDuration::from_millis(20),
        }
    }

    pub fn own_key(&self) -> ReplicaKey {
        ReplicaKey::new(self.node_id, self.directory_id)
    }

    /// Returns how long the leader waits for fetches from a majority before it resigns.
    pub fn check_quorum_timeout(&self) -> SimDuration {
        SimDuration(self.fetch_timeout.0 * 3 / 2)
    }

    /// Returns how long a voter follows a leader before it reports its listeners and versions (`UpdateRaftVoter`).
    /// Kafka's `FollowerState.updateVoterPeriodMs` calls this "a few rounds of fetch requests".
    pub fn update_voter_period(&self) -> SimDuration {
        self.fetch_timeout
    }

    /// Returns the interval between the leader's BeginQuorumEpoch requests.
    pub fn begin_epoch_interval(&self) -> SimDuration {
        SimDuration(self.fetch_timeout.0 / 2)
    }
}

//! The scene's view of topics, partitions, and replicas.

use super::hosts::Process;
use crate::base::{Countdown, SimTime, SortedMap, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The number of records that a scene keeps from the end of each log. No screen has room for more.
pub const TAIL: usize = 32;

/// Identifies a replica by partition and broker ID.
pub type ReplicaKey = (TopicPartition, i32);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicView {
    pub partitions: i32,
    pub replication_factor: i16,
    /// `min.insync.replicas`.
    pub min_isr: i32,
    /// The topic's config overrides.
    pub configs: SortedMap<Arc<str>, SetConfig>,
}

/// A config override.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetConfig {
    pub value: Arc<str>,
    /// Whether the simulation implements this config.
    pub built: bool,
}

/// A partition's state in the cluster metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionView {
    pub leader: Option<i32>,
    pub leader_epoch: i32,
    /// The number of times the partition's state has changed.
    pub partition_epoch: i32,
    /// All replicas, with the preferred leader first.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// The eligible leader replicas (KIP-966). They're out of the ISR but have every record below the high watermark.
    pub elr: Vec<i32>,
    /// The last leader before the partition ran out of eligible replicas.
    pub last_known_elr: Vec<i32>,
    /// Whether the leader came from an unclean election and hasn't recovered yet.
    pub recovering: bool,
    /// The most recent election observed.
    pub election: Option<Election>,
    /// The replicas that a reassignment is adding.
    pub adding: Vec<i32>,
    /// The replicas that a reassignment will remove.
    pub removing: Vec<i32>,
}

/// A step in a partition reassignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReassignmentStep {
    /// A reassignment started, or its target brokers changed.
    Begins,
    /// The reassignment completed.
    Done,
    /// The reassignment was canceled.
    CalledOff,
}

/// A leader change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Election {
    pub at: SimTime,
    /// The previous leader, if any.
    pub from: Option<i32>,
    /// The previous leader epoch.
    pub from_epoch: i32,
}

/// A partition's health, from best to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Health {
    /// Every replica is in sync.
    #[default]
    Whole,
    /// A replica is out of sync, but writes still succeed.
    UnderReplicated,
    /// The ISR is smaller than `min.insync.replicas`, so `acks=all` writes are rejected and consumers stall.
    BelowMinIsr,
    /// The partition has no leader.
    Offline,
}

/// A partition's log on one broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaView {
    /// Whether the broker has taken this replica's log directory offline.
    pub on_failed_disk: bool,
    /// Whether the broker believes that it's the leader.
    pub leads: bool,
    /// The leader epoch that the broker knows.
    pub epoch: i32,
    /// The log start offset.
    pub start: i64,
    /// The high watermark: records below it are committed, as far as this replica knows. It can exceed `leo` on a
    /// leader that lost power.
    pub hw: i64,
    /// The last stable offset. No transaction is open below it, and `read_committed` consumers can't read past it.
    pub lso: i64,
    /// The log end offset, where the next record will go.
    pub leo: i64,
    /// The first offset at which the log differs from a live leader's log. The replica will truncate from there.
    pub diverges: Option<i64>,
    /// While the leader is waiting for this replica to catch up, the countdown to its removal from the ISR.
    pub behind: Option<Countdown>,
    /// The last records, at most [`TAIL`].
    pub tail: Vec<Cell>,
    /// The timestamp and the headers of the newest record, as labels.
    pub newest: Option<(String, String)>,
}

/// A record as drawn in a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cell {
    pub offset: i64,
    /// The epoch of the leader that wrote it.
    pub epoch: i32,
    /// The key, if any. See [`super::token::key_label`].
    pub key: Option<Arc<str>>,
    /// The value, if the user wrote it.
    pub text: Option<Arc<str>>,
    /// The record's role in a transaction, if it's part of one.
    pub transaction: Option<TransactionPart>,
    /// Whether it has a key but no value.
    pub is_tombstone: bool,
}

/// A record's role in a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionPart {
    /// A record in a transaction that's still open.
    Open,
    /// A record in a committed transaction.
    Committed,
    /// A record in an aborted transaction.
    Aborted,
    /// The marker that ends a transaction.
    Marker {
        /// `true` for a commit marker, `false` for an abort marker.
        commits: bool,
    },
}

/// Records that a replica truncated from its log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CutView {
    pub at: SimTime,
    /// The first truncated offset.
    pub from: i64,
    /// The offset after the last truncated record.
    pub to: i64,
    /// The first truncated records, if they were observed.
    pub cells: Vec<Cell>,
    /// The number of truncated records that had been acknowledged and count as lost.
    pub lost: u32,
}

/// A replica's role and status in its partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaStatus {
    Leads,
    /// A stale leader, which doesn't know that another replica was elected.
    Deposed,
    /// An in-sync follower.
    InSync {
        /// The number of records by which it lags the leader.
        behind: i64,
    },
    /// An out-of-sync follower.
    OutOfSync {
        /// The number of records by which it lags the leader.
        behind: i64,
    },
    /// The broker is paused.
    Paused {
        /// Whether it's still in the ISR.
        in_isr: bool,
    },
    /// The broker is down.
    Offline {
        /// Whether it can be elected when it returns (KIP-966).
        in_elr: bool,
        /// The number of records by which it lags the leader.
        behind: i64,
    },
}

impl PartitionView {
    /// Returns the current replication factor, not counting replicas that are being added.
    pub fn replication_factor(&self) -> usize {
        self.replicas.len() - self.adding.len()
    }

    /// Returns whether a reassignment is in progress.
    pub fn is_moving(&self) -> bool {
        !(self.adding.is_empty() && self.removing.is_empty())
    }

    /// Returns the reassignment step that happened since `before`, if any.
    pub fn moved_since(&self, before: &Self) -> Option<ReassignmentStep> {
        let contains_all = |superset: &[i32], subset: &[i32]| subset.iter().all(|id| superset.contains(id));
        if self.partition_epoch == 0 {
            return None;
        }
        if self.is_moving() {
            let is_new = !contains_all(&before.adding, &self.adding) || !contains_all(&before.removing, &self.removing);
            return is_new.then_some(ReassignmentStep::Begins);
        }
        let stayed: Vec<i32> = before.replicas.iter().filter(|id| !before.adding.contains(id)).copied().collect();
        let is_same = contains_all(&stayed, &self.replicas) && contains_all(&self.replicas, &stayed);
        match (before.is_moving(), is_same) {
            (true, true) => Some(ReassignmentStep::CalledOff),
            (_, false) => Some(ReassignmentStep::Done),
            (false, true) => None,
        }
    }

    /// Returns the partition's health, given its `min.insync.replicas`.
    pub fn health(&self, min_isr: i32) -> Health {
        match self.isr.len() {
            _ if self.leader.is_none() => Health::Offline,
            n if (n as i32) < min_isr => Health::BelowMinIsr,
            n if n < self.replication_factor() => Health::UnderReplicated,
            _ => Health::Whole,
        }
    }

    /// Returns a replica's role and status. `leader_leo` is the leader's log end offset, if there is a leader.
    pub fn replica_status(
        &self,
        broker: i32,
        process: Process,
        replica: Option<&ReplicaView>,
        leader_leo: Option<i64>,
    ) -> ReplicaStatus {
        let in_isr = self.isr.contains(&broker);
        let behind = (leader_leo.unwrap_or(0) - replica.map_or(0, |r| r.leo)).max(0);
        if !process.is_up() {
            return ReplicaStatus::Offline { in_elr: self.elr.contains(&broker), behind };
        }
        if self.leader == Some(broker) {
            return ReplicaStatus::Leads;
        }
        if replica.is_some_and(|r| r.leads) {
            return ReplicaStatus::Deposed;
        }
        if process == Process::Paused {
            return ReplicaStatus::Paused { in_isr };
        }
        if in_isr { ReplicaStatus::InSync { behind } } else { ReplicaStatus::OutOfSync { behind } }
    }

    /// Returns whether a leader was elected less than three seconds before `now`, which is in microseconds.
    pub fn just_elected(&self, now: f64) -> bool {
        let is_recent = |e: &Election| (e.at.0 as f64) <= now && now < e.at.0 as f64 + 3e6;
        self.leader.is_some() && self.election.as_ref().is_some_and(is_recent)
    }
}

impl ReplicaView {
    /// Returns whether the record at `offset` is below the high watermark.
    pub fn committed(&self, offset: i64) -> bool {
        offset < self.hw
    }

    /// Returns how far the log is known to have reached, even if a power loss has since removed its end.
    pub fn known_end(&self) -> i64 {
        self.leo.max(self.hw)
    }

    /// Returns whether an open transaction is holding back `read_committed` consumers.
    pub fn is_held(&self) -> bool {
        self.lso < self.hw
    }
}

/// Returns whether a topic is internal to Kafka or MirrorMaker. Captions, suggestions, and lists put these topics last
/// or omit them.
pub fn is_system_topic(topic: &str) -> bool {
    let (cluster, name) = crate::base::names::split_topic(topic);
    let is_mirror_maker =
        name.starts_with("mm2-") && name.ends_with(".internal") || name.ends_with(".checkpoints.internal");
    // In the first cluster, a topic with this name more likely belongs to the user.
    let is_heartbeats = cluster.is_some() && name.rsplit('.').next() == Some("heartbeats");
    name.starts_with('_') || is_mirror_maker || is_heartbeats
}

/// Returns whether a topic is internal to Kafka.
pub fn is_internal_topic(topic: &str) -> bool {
    matches!(
        crate::base::names::split_topic(topic).1,
        "__consumer_offsets" | "__transaction_state" | "__share_group_state" | crate::base::names::SCHEMAS_TOPIC
    )
}

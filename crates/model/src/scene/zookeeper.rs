//! The scene's view of ZooKeeper: its servers, its tree, and what Kafka stores there.
//!
//! The tree comes from the server that has applied the most writes. Like Kafka, the scene reads the controller and the
//! registered brokers from that tree, so a dead broker remains the controller until its session expires.

use super::Scene;
use super::hosts::Process;
use crate::base::{SimDuration, SimTime, SortedMap};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The znode whose owner is the controller.
pub const CONTROLLER_ZNODE: &str = "/controller";

/// The znode whose children are the registered brokers.
pub const BROKERS_ZNODE: &str = "/brokers/ids";

/// How long a write or a race is shown as new.
const RECENT_WINDOW: SimDuration = SimDuration::from_secs(4);

/// The ZooKeeper ensemble.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnsembleView {
    /// Servers by ID.
    pub servers: SortedMap<i32, ZooKeeperView>,
    /// The leader, if there is one and it's running.
    pub leader: Option<i32>,
    /// When the ensemble lost its leader, if it had one and doesn't now.
    pub leaderless_since: Option<SimTime>,
    /// The broker that owns `/controller`.
    pub controller: Option<i32>,
    /// The value of `/controller_epoch`.
    pub controller_epoch: i32,
    /// The most recent race for `/controller`.
    pub race: Option<Race>,
    /// The most recent writes, oldest first.
    pub writes: Vec<ZnodeWrite>,
    /// The hosts watching each path.
    pub watches: SortedMap<Arc<str>, Vec<u32>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZooKeeperView {
    pub host: u32,
    /// The role that it believes it has in the ensemble.
    pub role: ZooKeeperRole,
    /// The last write that it applied.
    pub zxid: i64,
}

/// A server's role in the ensemble.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZooKeeperRole {
    /// Has no known leader and can't serve clients.
    Looking,
    /// Serves clients and forwards writes to the leader.
    Follower,
    /// Orders all writes.
    Leader,
    /// The only server.
    Standalone,
}

impl ZooKeeperRole {
    /// Returns ZooKeeper's name for this role.
    pub fn word(self) -> &'static str {
        match self {
            Self::Looking => "looking",
            Self::Follower => "follower",
            Self::Leader => "leader",
            Self::Standalone => "standalone",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeView {
    pub data: Option<Arc<str>>,
    /// The number of times the data has been changed.
    pub version: i32,
    /// The write that last changed the data.
    pub zxid: i64,
    /// For an ephemeral znode, the host whose session owns it.
    pub owner: Option<u32>,
}

/// A write that ZooKeeper has applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeWrite {
    pub at: SimTime,
    /// Each change and the path that it applies to.
    pub changes: Vec<(ZnodeChange, Arc<str>)>,
}

/// A write's effect on a znode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZnodeChange {
    Created,
    Set,
    Deleted,
}

impl ZnodeChange {
    pub fn word(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Set => "set",
            Self::Deleted => "deleted",
        }
    }
}

/// A race between brokers to create `/controller`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Race {
    /// When it was decided.
    pub at: SimTime,
    pub winner: i32,
    /// The brokers that ZooKeeper rejected.
    pub refused: Vec<i32>,
}

/// Returns whether `at` is shortly before `now`, which is in microseconds.
pub fn is_recent(at: SimTime, now: f64) -> bool {
    now < (at + RECENT_WINDOW).0 as f64
}

impl EnsembleView {
    /// Returns the number of servers that must agree to a write.
    pub fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }
}

impl Scene {
    /// Returns the state of a ZooKeeper server's process.
    pub fn zookeeper_process(&self, id: i32) -> Process {
        let server = self.ensemble.as_ref().and_then(|it| it.servers.get(&id));
        server.and_then(|it| self.hosts.get(&it.host)).map_or(Process::Stopped, |host| host.process)
    }

    /// Returns the largest number of running ZooKeeper servers that any one of them can reach, including itself.
    pub fn max_connected_zookeepers(&self) -> usize {
        let servers = self.ensemble.iter().flat_map(|it| &it.servers);
        let running = servers.filter(|(id, _)| self.zookeeper_process(**id) == Process::Running);
        let hosts: Vec<u32> = running.map(|(_, server)| server.host).collect();
        let count_reachable = |from: &u32| hosts.iter().filter(|to| !self.link(*from, **to).cut).count();
        hosts.iter().map(count_reachable).max().unwrap_or(0)
    }

    /// Returns whether there is an ensemble and too few of its servers can reach each other to elect a leader.
    pub fn lacks_majority(&self) -> bool {
        self.ensemble.as_ref().is_some_and(|it| self.max_connected_zookeepers() < it.majority())
    }

    /// Returns whether a broker is the controller in ZooKeeper mode.
    pub fn is_controller(&self, broker: i32) -> bool {
        self.ensemble.as_ref().is_some_and(|it| it.controller == Some(broker))
    }

    /// Returns the label for a broker that's out of service. Only KRaft has fencing.
    pub fn out_of_service(&self) -> &'static str {
        if self.ensemble.is_some() { "no znode" } else { "fenced" }
    }
}

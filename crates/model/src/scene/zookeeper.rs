//! ZooKeeper in a scene: its servers, its tree, and what Kafka keeps in it.
//!
//! The tree is the one of the server that has applied most. Who is the controller and which brokers are registered is read
//! from that tree, as Kafka reads it: a dead broker stays the controller for as long as its session lasts.

use super::Scene;
use super::hosts::Process;
use crate::base::{SimDuration, SimTime, SortedMap};
use crate::stage::Selection;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The znode that makes its owner the controller.
pub const CONTROLLER_ZNODE: &str = "/controller";

/// The znode whose children are the brokers that are registered.
pub const BROKERS_ZNODE: &str = "/brokers/ids";

/// For how long a write or a race is shown as new.
const RECENT: SimDuration = SimDuration::from_secs(4);

/// The ZooKeeper servers together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnsembleView {
    /// Its servers by id.
    pub servers: SortedMap<i32, ZooKeeperView>,
    /// The server that leads, if one does and runs.
    pub leader: Option<i32>,
    /// Since when none does, if one ever did.
    pub leaderless_since: Option<SimTime>,
    /// The broker that owns `/controller`.
    pub controller: Option<i32>,
    /// What `/controller_epoch` holds.
    pub controller_epoch: i32,
    /// The last race for `/controller`.
    pub race: Option<Race>,
    /// The last writes, the newest last.
    pub writes: Vec<ZnodeWrite>,
    /// The hosts that watch each path.
    pub watches: SortedMap<Arc<str>, Vec<u32>>,
}

/// A ZooKeeper server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZooKeeperView {
    /// Its number as a host.
    pub host: u32,
    /// What it is in the ensemble, as it believes itself.
    pub role: ZooKeeperRole,
    /// The last write that it has applied.
    pub zxid: i64,
}

/// What a server is in the ensemble.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZooKeeperRole {
    /// It knows no leader, and serves nobody.
    Looking,
    /// It serves, and passes writes on to the leader.
    Follower,
    /// It orders all writes.
    Leader,
    /// It is the only server.
    Standalone,
}

impl ZooKeeperRole {
    /// ZooKeeper's word for it.
    pub fn word(self) -> &'static str {
        match self {
            Self::Looking => "looking",
            Self::Follower => "follower",
            Self::Leader => "leader",
            Self::Standalone => "standalone",
        }
    }
}

/// A znode.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeView {
    /// What it holds.
    pub data: Option<Arc<str>>,
    /// How often that was written.
    pub version: i32,
    /// The write that did it last.
    pub zxid: i64,
    /// If it is ephemeral: the host whose session it belongs to.
    pub owner: Option<u32>,
}

/// A write that ZooKeeper has applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeWrite {
    /// When.
    pub at: SimTime,
    /// What it did to which znodes.
    pub changes: Vec<(ZnodeChange, Arc<str>)>,
}

/// What a write does to a znode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZnodeChange {
    /// It creates it.
    Created,
    /// It gives it other data.
    Set,
    /// It deletes it.
    Deleted,
}

impl ZnodeChange {
    /// The change in a word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Set => "set",
            Self::Deleted => "deleted",
        }
    }
}

/// Brokers tried to create `/controller`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Race {
    /// When it was decided.
    pub at: SimTime,
    /// The broker that was first.
    pub winner: i32,
    /// Those that ZooKeeper refused.
    pub refused: Vec<i32>,
}

/// Whether a moment is a short while before `now`, in microseconds.
pub fn is_recent(at: SimTime, now: f64) -> bool {
    now < (at + RECENT).0 as f64
}

impl EnsembleView {
    /// How many servers must agree to a write.
    pub fn majority(&self) -> usize {
        self.servers.len() / 2 + 1
    }
}

impl Scene {
    /// How a ZooKeeper server's process is.
    pub fn zookeeper_process(&self, id: i32) -> Process {
        let server = self.ensemble.as_ref().and_then(|it| it.servers.get(&id));
        server.and_then(|it| self.hosts.get(&it.host)).map_or(Process::Stopped, |host| host.process)
    }

    /// The most ZooKeeper servers that run and that one of them can reach, itself included.
    pub fn zookeepers_together(&self) -> usize {
        let servers = self.ensemble.iter().flat_map(|it| &it.servers);
        let running = servers.filter(|(id, _)| self.zookeeper_process(**id) == Process::Running);
        let hosts: Vec<u32> = running.map(|(_, server)| server.host).collect();
        let reached = |from: &u32| hosts.iter().filter(|to| !self.link(*from, **to).cut).count();
        hosts.iter().map(reached).max().unwrap_or(0)
    }

    /// Whether there is an ensemble, and too few of its servers are together to elect a leader.
    pub fn lacks_majority(&self) -> bool {
        self.ensemble.as_ref().is_some_and(|it| self.zookeepers_together() < it.majority())
    }

    /// Whether a broker is the controller of a cluster in ZooKeeper mode.
    pub fn is_controller(&self, broker: i32) -> bool {
        self.ensemble.as_ref().is_some_and(|it| it.controller == Some(broker))
    }

    /// The word for a broker that is out of service. Only KRaft fences.
    pub fn out_of_service(&self) -> &'static str {
        if self.ensemble.is_some() { "no znode" } else { "fenced" }
    }

    /// The ids of what stands in the bar above the brokers: controllers, or ZooKeeper's servers.
    pub(crate) fn bar_ids(&self) -> Vec<i32> {
        match &self.ensemble {
            Some(ensemble) => ensemble.servers.keys().copied().collect(),
            None => self.controllers.keys().copied().collect(),
        }
    }

    /// One of those as a selection.
    pub(crate) fn bar_node(&self, id: i32) -> Selection {
        if self.ensemble.is_some() { Selection::ZooKeeper(id) } else { Selection::Controller(id) }
    }
}

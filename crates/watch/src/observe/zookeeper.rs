//! Observes ZooKeeper's servers, its tree, and the brokers' sessions.

use super::Observer;
use crate::base::{HostId, SimDuration, SimTime, Sort, SortedMap};
use crate::machine::ZooKeeperFact;
use crate::narrate::broker_of;
use crate::sim::World;
use crate::zookeeper::{Role, SessionInfo, TICK, Tree, ZooKeeperServer};
use std::sync::Arc;
use terrarium_model::scene::{
    BROKERS_ZNODE, BrokerView, CONTROLLER_ZNODE, Delta, EnsembleView, Process, Race, ZnodeView, ZnodeWrite,
    ZooKeeperRole, ZooKeeperView,
};

const MAX_RECENT_WRITES: usize = 6;

const EPOCH_ZNODE: &str = "/controller_epoch";

/// What the trace records about ZooKeeper but its state doesn't.
#[derive(Clone, Debug, Default)]
pub(super) struct ZooKeeperHistory {
    /// The most recently elected server, and when it stopped leading.
    leader: Option<(HostId, Option<SimTime>)>,
    race: Option<Race>,
    writes: Vec<ZnodeWrite>,
}

impl ZooKeeperHistory {
    /// Records a fact from a server.
    pub(super) fn on_fact(&mut self, fact: &ZooKeeperFact, host: HostId, at: SimTime) {
        match fact {
            ZooKeeperFact::Elected { .. } => self.leader = Some((host, None)),
            ZooKeeperFact::Looking { .. } => self.end_leadership(host, at),
            ZooKeeperFact::Written { session, created, .. } if created.iter().any(|path| path == CONTROLLER_ZNODE) => {
                self.race = broker_of(session).map(|winner| Race { at, winner, refused: Vec::new() });
            }
            ZooKeeperFact::Refused { session, path, .. } if path == CONTROLLER_ZNODE => {
                if let Some((race, id)) = self.race.as_mut().zip(broker_of(session))
                    && id != race.winner
                    && !race.refused.contains(&id)
                {
                    race.refused.push(id);
                    race.refused.order();
                }
            }
            _ => {}
        }
        let changes: Vec<_> = crate::narrate::znode_changes(fact).map(|(change, path)| (change, path.into())).collect();
        if !changes.is_empty() {
            self.writes.drain(..(self.writes.len() + 1).saturating_sub(MAX_RECENT_WRITES));
            self.writes.push(ZnodeWrite { at, changes });
        }
    }

    /// Returns whether the simulation has a ZooKeeper ensemble that has started serving.
    pub(super) fn has_started(&self) -> bool {
        self.leader.is_some()
    }

    /// Records that a host stopped leading, if it was the leader.
    pub(super) fn end_leadership(&mut self, host: HostId, at: SimTime) {
        if self.leader == Some((host, None)) {
            self.leader = Some((host, Some(at)));
        }
    }
}

impl Observer {
    /// Updates everything about ZooKeeper, if the simulation has it.
    pub(super) fn update_zookeeper(&mut self, world: &World, delta: &mut Delta) {
        let Some(tree) = world.znodes() else { return };
        if self.zxid.replace(tree.zxid()) != Some(tree.zxid()) {
            self.update_znodes(world, tree, delta);
        }
        let is_running = |host: HostId| super::hosts::process_state(world, host) == Process::Running;
        let leader = world.zookeeper_leader().filter(|(host, _)| is_running(*host));
        let history = &self.digest.zookeeper;
        let since = history.leader.map(|(host, ended)| ended.unwrap_or(world.host_since(host)));
        let owner = self.scene.znodes.get(CONTROLLER_ZNODE).and_then(|znode| znode.owner);
        let view = EnsembleView {
            servers: world.zookeeper_servers().map(|(host, it)| (it.id(), server_view(host, it))).collect(),
            leader: leader.map(|(_, server)| server.id()),
            leaderless_since: since.filter(|_| leader.is_none()),
            controller: owner.and_then(|host| self.broker_id(HostId(host))),
            controller_epoch: tree.get(EPOCH_ZNODE).and_then(|it| it.data.as_deref()?.parse().ok()).unwrap_or(0),
            race: history.race.clone(),
            writes: history.writes.clone(),
            watches: watches(world),
        };
        if self.scene.ensemble.as_ref() != Some(&view) {
            self.scene.ensemble = Some(view.clone());
            delta.ensemble = Some(Some(view));
        }
        let sessions = leader.map(|(_, server)| server.sessions()).unwrap_or_default();
        for (id, previous) in self.scene.brokers.clone() {
            let view = self.with_registration(tree, &sessions, id, previous);
            delta.brokers.put(&mut self.scene.brokers, id, view);
        }
    }

    /// Returns a broker's view, updated from its znode and its session.
    fn with_registration(&self, tree: &Tree, sessions: &[SessionInfo], id: i32, previous: BrokerView) -> BrokerView {
        let stat = tree.get(&format!("{BROKERS_ZNODE}/{id}")).map(|znode| znode.stat);
        let session = stat.and_then(|stat| sessions.iter().find(|it| it.id == stat.ephemeral_owner));
        BrokerView {
            epoch: stat.map(|stat| stat.czxid),
            fenced: stat.is_none(),
            fenced_since: self.digest.fenced_since.get(&id).copied().unwrap_or_default(),
            session: session.and_then(|it| it.countdown),
            // A follower reports pings to the leader twice per tick.
            heartbeat: session.map_or(SimDuration::ZERO, |it| SimDuration(it.timeout.0 / 3 + TICK.0 / 2)),
            ..previous
        }
    }

    fn update_znodes(&mut self, world: &World, tree: &Tree, delta: &mut Delta) {
        for (path, znode) in tree.znodes() {
            if self.scene.znodes.get(path).is_none_or(|known| known.zxid != znode.stat.mzxid) {
                let view = ZnodeView {
                    data: znode.data.as_deref().filter(|data| !data.is_empty()).map(Into::into),
                    version: znode.stat.version,
                    zxid: znode.stat.mzxid,
                    owner: world.zookeeper_client(znode.stat.ephemeral_owner).map(|host| host.0),
                };
                delta.znodes.put(&mut self.scene.znodes, path.into(), view);
            }
        }
        let gone: Vec<Arc<str>> = self.scene.znodes.keys().filter(|path| tree.get(path).is_none()).cloned().collect();
        for path in gone.iter() {
            delta.znodes.remove(&mut self.scene.znodes, path);
        }
    }
}

fn server_view(host: HostId, server: &ZooKeeperServer) -> ZooKeeperView {
    let role = match server.role() {
        Role::Leader => ZooKeeperRole::Leader,
        Role::Standalone => ZooKeeperRole::Standalone,
        Role::Follower => ZooKeeperRole::Follower,
        _ => ZooKeeperRole::Looking,
    };
    ZooKeeperView { host: host.0, role, zxid: server.tree().zxid() }
}

/// Returns the hosts watching each path. Each server only knows about its own clients' watches.
fn watches(world: &World) -> SortedMap<Arc<str>, Vec<u32>> {
    let mut hosts_by_path: SortedMap<Arc<str>, Vec<u32>> = SortedMap::new();
    for watch in world.zookeeper_servers().flat_map(|(_, server)| server.watches()) {
        hosts_by_path
            .entry(watch.path.into())
            .or_default()
            .extend(world.zookeeper_client(watch.session).map(|host| host.0));
    }
    for hosts in hosts_by_path.values_mut() {
        hosts.order();
        hosts.dedup();
    }
    hosts_by_path
}

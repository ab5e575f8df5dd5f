//! The ZooKeeper ensemble of a world: its hosts, and what only the world knows of it.

use super::host::{Host, Node};
use super::world::World;
use crate::base::{HostId, OrdMap};
use crate::machine::{Input, ZooKeeperFact};
use crate::zookeeper::{Role, Tree, ZooKeeperServer};

/// What the world keeps about its ensemble.
#[derive(Clone, Debug, Default)]
pub(super) struct Ensemble {
    /// How many servers it has. They are the world's first hosts.
    size: u32,
    /// The host that opened each session.
    clients: OrdMap<i64, HostId>,
    /// The last transaction in the trace.
    told_zxid: i64,
}

impl World {
    /// Starts the servers of the spec's ensemble, before any other host.
    pub(super) fn start_ensemble(&mut self) {
        let addresses = self.spec().zookeeper_servers();
        self.ensemble.size = addresses.len() as u32;
        self.listeners.extend(addresses.iter().cloned().zip((0..).map(HostId)));
        let servers = (1..=addresses.len() as i32).map(|id| ZooKeeperServer::new(id, &addresses));
        let host = |server: ZooKeeperServer| {
            Host::new(format!("zookeeper {}", server.id()), Node::ZooKeeper(Box::new(server)), self.seed(), self.now())
        };
        // All are there before the first one connects to the others.
        let hosts: Vec<Host> = servers.map(host).collect();
        let hosts: Vec<HostId> = hosts.into_iter().map(|host| self.add_host_because(host, None)).collect();
        for id in hosts {
            self.with_host(id, None, |host, ctx| host.handle(Input::Started, ctx));
        }
    }

    /// ZooKeeper's servers by id, running or not. A KRaft world has none.
    pub fn zookeeper_servers(&self) -> impl Iterator<Item = (HostId, &ZooKeeperServer)> {
        (0..self.ensemble.size).map(HostId).filter_map(|host| Some((host, self.zookeeper_server(host)?)))
    }

    /// The ZooKeeper server on a host, if it is one.
    pub fn zookeeper_server(&self, host: HostId) -> Option<&ZooKeeperServer> {
        match &self.host(host).node {
            Node::ZooKeeper(server) => Some(server),
            _ => None,
        }
    }

    /// The server that leads the ensemble, or is alone. Of two that think so, the one with the later epoch.
    pub fn zookeeper_leader(&self) -> Option<(HostId, &ZooKeeperServer)> {
        let leaders = self.zookeeper_servers().filter(|(_, it)| matches!(it.role(), Role::Leader | Role::Standalone));
        leaders.max_by_key(|(_, server)| server.epoch())
    }

    /// The latest tree that any server has, running or not.
    pub fn znodes(&self) -> Option<&Tree> {
        self.zookeeper_servers().map(|(_, server)| server.tree()).max_by_key(|tree| tree.zxid())
    }

    /// The host that opened a session, also after the session has ended.
    pub fn zookeeper_client(&self, session: i64) -> Option<HostId> {
        self.ensemble.clients.get(&session).copied()
    }

    /// Names the client in a fact; whether the fact is news. A new leader commits again what it did not know to be committed.
    pub(super) fn complete_zookeeper_fact(&mut self, fact: &mut ZooKeeperFact) -> bool {
        match fact.zxid() {
            Some(zxid) if zxid <= self.ensemble.told_zxid => return false,
            Some(zxid) => self.ensemble.told_zxid = zxid,
            None => {}
        }
        let Some(session) = fact.session_mut() else { return true };
        let host = self.zookeeper_client(session.id).or_else(|| {
            let conn = self.zookeeper_servers().find_map(|(_, server)| server.connection_of(session.id))?;
            let host = self.connections.get(conn)?.client;
            self.ensemble.clients.insert(session.id, host);
            Some(host)
        });
        session.client = host.map(|host| self.host_name(host).to_owned());
        true
    }
}

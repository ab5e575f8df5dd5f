//! A world's ZooKeeper ensemble: its hosts, and the state that only the world can track.

use super::host::{Host, Node};
use super::world::World;
use crate::base::{HostId, OrdMap};
use crate::machine::{Input, ZooKeeperFact};
use crate::zookeeper::{Role, Tree, ZooKeeperServer};

/// The world's bookkeeping for its ensemble.
#[derive(Clone, Debug, Default)]
pub(super) struct Ensemble {
    /// The number of servers. They are the world's first hosts.
    size: u32,
    /// The host that opened each session.
    clients: OrdMap<i64, HostId>,
    /// The zxid of the last transaction in the trace.
    last_traced_zxid: i64,
}

impl World {
    /// Starts the ensemble's servers. Must run before any other host is added.
    pub(super) fn start_ensemble(&mut self) {
        let addresses = self.spec().zookeeper_servers();
        self.ensemble.size = addresses.len() as u32;
        self.listeners.extend(addresses.iter().cloned().zip((0..).map(HostId)));
        let servers = (1..=addresses.len() as i32).map(|id| ZooKeeperServer::new(id, &addresses));
        let host = |server: ZooKeeperServer| {
            Host::new(format!("zookeeper {}", server.id()), Node::ZooKeeper(Box::new(server)), self.seed(), self.now())
        };
        // Add all servers before starting any, so they can connect to each other.
        let hosts: Vec<Host> = servers.map(host).collect();
        let hosts: Vec<HostId> = hosts.into_iter().map(|host| self.add_host_with_cause(host, None)).collect();
        for id in hosts {
            self.with_host(id, None, |host, ctx| host.handle(Input::Started, ctx));
        }
    }

    /// Returns the ZooKeeper servers in ID order, running or not. There are none in KRaft mode.
    pub fn zookeeper_servers(&self) -> impl Iterator<Item = (HostId, &ZooKeeperServer)> {
        (0..self.ensemble.size).map(HostId).filter_map(|host| Some((host, self.zookeeper_server(host)?)))
    }

    /// Returns the ZooKeeper server on a host, if any.
    pub fn zookeeper_server(&self, host: HostId) -> Option<&ZooKeeperServer> {
        match &self.host(host).node {
            Node::ZooKeeper(server) => Some(server),
            _ => None,
        }
    }

    /// Returns the ensemble's leader, or the standalone server. If two servers claim to lead, the later epoch wins.
    pub fn zookeeper_leader(&self) -> Option<(HostId, &ZooKeeperServer)> {
        let leaders = self.zookeeper_servers().filter(|(_, it)| matches!(it.role(), Role::Leader | Role::Standalone));
        leaders.max_by_key(|(_, server)| server.epoch())
    }

    /// Returns the most recent tree on any server, running or not.
    pub fn znodes(&self) -> Option<&Tree> {
        self.zookeeper_servers().map(|(_, server)| server.tree()).max_by_key(|tree| tree.zxid())
    }

    /// Returns the host that opened a session, even if the session has ended.
    pub fn zookeeper_client(&self, session: i64) -> Option<HostId> {
        self.ensemble.clients.get(&session).copied()
    }

    /// Adds the client's name to a fact. Returns `false` for a duplicate, which happens when a new leader recommits
    /// transactions that it didn't know were committed.
    pub(super) fn complete_zookeeper_fact(&mut self, fact: &mut ZooKeeperFact) -> bool {
        match fact.zxid() {
            Some(zxid) if zxid <= self.ensemble.last_traced_zxid => return false,
            Some(zxid) => self.ensemble.last_traced_zxid = zxid,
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

//! Finds a world's HTTP servers by address.
//!
//! They all run on the learner's machine or in containers on it, so a server is identified by its port and accepts any
//! local name. For example, `localhost:8081` and `schema-registry:8081` are the same server.

use super::CommandError;
use super::host::Node;
use super::world::World;
use crate::base::{Endpoint, HostId};
use crate::wire::http::is_local;

impl World {
    /// Returns the host that serves HTTP at an address, whether or not it's running.
    pub fn http_host(&self, address: &Endpoint) -> Option<HostId> {
        self.hosts().find(|(_, host)| host.node.serves_http(address)).map(|(id, _)| id)
    }

    /// Returns the host and port of every HTTP server, whether or not it's running.
    pub fn http_servers(&self) -> impl Iterator<Item = (HostId, u16)> {
        self.hosts().filter_map(|(id, host)| Some((id, host.node.http_port()?)))
    }

    /// Checks that a port is available for a new HTTP server.
    ///
    /// # Errors
    /// Names the host that is using the port.
    pub fn check_free_port(&self, port: u16) -> Result<(), CommandError> {
        let address = Endpoint { host: "localhost".into(), port };
        match self.http_host(&address).or_else(|| self.listeners.get(&address).copied()) {
            Some(host) => Err(CommandError(format!("port {port} is already in use by {}", self.host_name(host)))),
            None => Ok(()),
        }
    }
}

impl Node {
    /// Returns `true` if the process accepts connections at this address while it's running.
    pub(super) fn listens_on(&self, address: &Endpoint) -> bool {
        match self {
            Self::Server(server) => server.listens(address),
            Self::ZooKeeper(_) => true,
            _ => self.serves_http(address),
        }
    }

    /// Returns `true` if this is the HTTP server at an address.
    fn serves_http(&self, address: &Endpoint) -> bool {
        self.http_port() == Some(address.port) && is_local(&address.host)
    }

    /// Returns the node's HTTP port, if it has one.
    pub(super) fn http_port(&self) -> Option<u16> {
        match self {
            Self::Registry(registry) => Some(registry.port()),
            Self::Application(process) => process.http_port(),
            _ => None,
        }
    }
}

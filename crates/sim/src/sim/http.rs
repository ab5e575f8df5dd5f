//! The HTTP servers of a world, and who is found at an address.
//!
//! All of them run on the learner's machine, or in containers beside it. So a server is known by its port, under any local
//! name: `localhost:8081` and `schema-registry:8081` are the same.

use super::CommandError;
use super::host::Node;
use super::world::World;
use crate::base::{Endpoint, HostId};
use crate::wire::http::is_local;

impl World {
    /// The host whose process serves HTTP at an address, whether it runs or not.
    pub fn http_host(&self, at: &Endpoint) -> Option<HostId> {
        self.hosts().find(|(_, host)| host.node.serves_http(at)).map(|(id, _)| id)
    }

    /// Whether a new HTTP server can have a port.
    ///
    /// # Errors
    /// Who has it.
    pub fn check_free_port(&self, port: u16) -> Result<(), CommandError> {
        let at = Endpoint { host: "localhost".into(), port };
        match self.http_host(&at).or_else(|| self.listeners.get(&at).copied()) {
            Some(host) => Err(CommandError(format!("{} has port {port} already", self.host_name(host)))),
            None => Ok(()),
        }
    }
}

impl Node {
    /// Whether its process, while it runs, takes connections at an address.
    pub(super) fn listens(&self, at: &Endpoint) -> bool {
        match self {
            Self::Server(server) => server.listens(at),
            Self::ZooKeeper(_) => true,
            _ => self.serves_http(at),
        }
    }

    /// Whether it is the HTTP server at an address.
    fn serves_http(&self, at: &Endpoint) -> bool {
        self.http_port() == Some(at.port) && is_local(&at.host)
    }

    /// The port at which it serves HTTP, if it does.
    fn http_port(&self) -> Option<u16> {
        match self {
            Self::Registry(registry) => Some(registry.port()),
            Self::Application(process) => process.http_port(),
            _ => None,
        }
    }
}

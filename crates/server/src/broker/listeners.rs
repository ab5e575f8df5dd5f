//! Tracks which listener each connection arrived on, which determines the addresses in its responses.
//!
//! Kafka returns the addresses that brokers advertise for the listener that received the request. That's how a cluster
//! can have one set of addresses inside a Docker network and another outside it.

use super::Broker;
use crate::base::{ConnId, Endpoint, OrdMap};
use crate::cluster::BrokerRegistration;
use crate::wire::metadata_records::BrokerEndpoint;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listener {
    /// For example, `INTERNAL`.
    pub name: Arc<str>,
    /// The bind address, from `listeners`.
    pub socket: Endpoint,
    /// The address given to clients, from `advertised.listeners`.
    pub advertised: Endpoint,
}

impl Listener {
    /// Creates the default listener for a broker that doesn't configure any.
    pub fn plaintext(endpoint: &Endpoint) -> Self {
        Self { name: "PLAINTEXT".into(), socket: endpoint.clone(), advertised: endpoint.clone() }
    }

    /// Formats listeners as a Kafka config value, using `address` to choose the bound or advertised address.
    pub fn list(listeners: &[Self], address: fn(&Self) -> &Endpoint) -> String {
        let entries: Vec<String> = listeners.iter().map(|it| format!("{}://{}", it.name, address(it))).collect();
        entries.join(",")
    }
}

/// A broker's listeners. The first is the inter-broker listener.
#[derive(Clone, Debug)]
pub(super) struct Listeners {
    all: Arc<[Listener]>,
    /// The listener index of each connection that didn't arrive on the first listener.
    by_connection: OrdMap<ConnId, usize>,
}

impl Listeners {
    pub(super) fn new(all: Arc<[Listener]>) -> Self {
        Self { all, by_connection: OrdMap::new() }
    }
}

impl Broker {
    /// Returns `true` if one of the broker's listeners binds or advertises this address.
    pub fn has_address(&self, address: &Endpoint) -> bool {
        self.listeners.all.iter().any(|listener| listener.socket == *address || listener.advertised == *address)
    }

    pub(super) fn accept(&mut self, conn: ConnId, socket: &Endpoint) {
        self.server.accept(conn);
        let Listeners { all, by_connection } = &mut self.listeners;
        // Connections can close in many ways, so prune the closed ones here periodically.
        if by_connection.len() > 2 * self.server.connection_count() {
            by_connection.retain(|conn, _| self.server.owns(*conn));
        }
        if let Some(index @ 1..) = all.iter().rposition(|listener| listener.socket == *socket) {
            by_connection.insert(conn, index);
        }
    }

    /// Returns a broker's address for this connection's listener.
    ///
    /// If the broker doesn't have that listener, Kafka omits it. We use its first listener instead, so that brokers
    /// that join later are reachable.
    pub(super) fn address_for<'a>(&self, conn: ConnId, broker: &'a BrokerRegistration) -> Option<&'a BrokerEndpoint> {
        let name = &self.listeners.all[self.listeners.by_connection.get(&conn).copied().unwrap_or(0)].name;
        broker.endpoints.iter().find(|endpoint| *endpoint.name == **name).or(broker.endpoints.first())
    }
}

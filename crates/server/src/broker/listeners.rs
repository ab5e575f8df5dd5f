//! A broker with several listeners: which of them a connection came in by, and so which addresses it is told.
//!
//! Kafka answers with the addresses that the brokers advertise under the name of the listener that got the request. That
//! is how one cluster has one set of addresses inside a Docker network and another outside.

use super::Broker;
use crate::base::{ConnId, Endpoint, OrdMap};
use crate::cluster::BrokerRegistration;
use crate::wire::metadata_records::BrokerEndpoint;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One of a broker's listeners.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listener {
    /// Its name, such as `INTERNAL`.
    pub name: Arc<str>,
    /// What it binds: its entry in `listeners`.
    pub socket: Endpoint,
    /// What clients are told: its entry in `advertised.listeners`.
    pub advertised: Endpoint,
}

impl Listener {
    /// The one listener of a broker that names none.
    pub fn plaintext(at: &Endpoint) -> Self {
        Self { name: "PLAINTEXT".into(), socket: at.clone(), advertised: at.clone() }
    }

    /// Listeners as Kafka's configs list them, each with one of its two addresses.
    pub fn list(listeners: &[Self], address: fn(&Self) -> &Endpoint) -> String {
        let entries: Vec<String> = listeners.iter().map(|it| format!("{}://{}", it.name, address(it))).collect();
        entries.join(",")
    }
}

/// A broker's listeners. Other brokers use the first.
#[derive(Clone, Debug)]
pub(super) struct Listeners {
    all: Arc<[Listener]>,
    /// The connections that did not come in by the first, each with its listener's place.
    others: OrdMap<ConnId, usize>,
}

impl Listeners {
    pub(super) fn new(all: Arc<[Listener]>) -> Self {
        Self { all, others: OrdMap::new() }
    }
}

impl Broker {
    /// Whether one of its listeners binds or advertises this address.
    pub fn has_address(&self, address: &Endpoint) -> bool {
        self.listeners.all.iter().any(|listener| listener.socket == *address || listener.advertised == *address)
    }

    pub(super) fn accept(&mut self, conn: ConnId, socket: &Endpoint) {
        self.server.accept(conn);
        let Listeners { all, others } = &mut self.listeners;
        // Connections end in many ways, so those that are gone are forgotten here, now and then.
        if others.len() > 2 * self.server.connection_count() {
            others.retain(|conn, _| self.server.owns(*conn));
        }
        if let Some(place @ 1..) = all.iter().rposition(|listener| listener.socket == *socket) {
            others.insert(conn, place);
        }
    }

    /// The address of a broker for whoever asks on this connection. A broker that lacks the connection's listener is named
    /// by its first one, where Kafka would leave it out: so a broker that joins later can be reached.
    pub(super) fn address_for<'a>(&self, conn: ConnId, broker: &'a BrokerRegistration) -> Option<&'a BrokerEndpoint> {
        let name = &self.listeners.all[self.listeners.others.get(&conn).copied().unwrap_or(0)].name;
        broker.endpoints.iter().find(|endpoint| *endpoint.name == **name).or(broker.endpoints.first())
    }
}

//! Where an address leads when brokers run in containers, as with Docker Compose.
//!
//! There is one host and one Docker network. Inside the network a container is found by its names, and `localhost` is the
//! container that asks. The host knows no container's name: it comes in by the ports that are published. An IP address or a
//! name with dots that a broker advertises is taken for the host's own, since nothing here can look it up.
//!
//! Only brokers with named listeners are found this way. The others have one address, which everybody reaches.

use super::host::Node;
use super::spec::{BrokerSpec, ClusterSpec};
use super::world::World;
use crate::base::{Endpoint, HostId};
use crate::broker::Listener;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The listener that the gateway's clients come in by, which `--host` and `--port` give a broker with named listeners.
pub const GATEWAY_LISTENER: &str = "GATEWAY";

/// The name by which a container calls its host.
const DOCKER_HOST: &str = "host.docker.internal";

/// The container that a broker runs in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Container {
    /// The names by which other containers find it.
    pub names: Vec<Arc<str>>,
    /// Its published ports: each port of the host, with the container's port that it leads to.
    pub published: Vec<(u16, u16)>,
}

/// Where a connection begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// On the host.
    Host,
    /// In a container of the network that holds no broker.
    Docker,
    /// In the container of the broker with this id.
    Broker(i32),
}

/// Why an address leads to no broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreachable {
    /// A container asks for `localhost`.
    OwnContainer,
    /// The host asks for a container's name.
    NameOfContainer,
    /// Nobody has this name.
    UnknownName,
    /// No published port of the host has this number.
    NotPublished,
    /// No listener has the port.
    NoListener,
    /// The listener binds `localhost`.
    BoundToLoopback,
}

impl Unreachable {
    /// The reason for this address, to follow a colon.
    pub fn reason(self, to: &Endpoint) -> String {
        let Endpoint { host, port } = to;
        match self {
            Self::OwnContainer => format!("in a container, {host} is that container itself"),
            Self::NameOfContainer => format!("only containers know the name {host}"),
            Self::UnknownName => format!("no container has the name {host}"),
            Self::NotPublished => format!("no broker publishes port {port} on the host"),
            Self::NoListener => "no listener of the broker has the port that it leads to".to_owned(),
            Self::BoundToLoopback => {
                "the listener binds localhost, so it takes no connection from elsewhere".to_owned()
            }
        }
    }

    /// The `reason` of a `Fact::Unreachable`. It's part of the trace hash, so it must not change; reword [`Self::reason`] instead.
    pub(super) fn frozen(self, to: &Endpoint) -> String {
        let Endpoint { host, port } = to;
        match self {
            Self::OwnContainer => format!("in a container, {host} is that container itself"),
            Self::NameOfContainer => format!("only containers know the name {host}"),
            Self::UnknownName => format!("no container has the name {host}"),
            Self::NotPublished => format!("no broker publishes port {port} on the host"),
            Self::NoListener => "no listener of the broker has the port that it leads to".to_owned(),
            Self::BoundToLoopback => {
                "the listener binds localhost, so it takes no connection from elsewhere".to_owned()
            }
        }
    }

    /// Turns the `address` and `reason` of a `Fact::Unreachable` into the wording of [`Self::reason`].
    pub fn explain(address: &str, frozen: &str) -> Option<String> {
        let (host, port) = address.rsplit_once(':')?;
        let to = Endpoint { host: host.into(), port: port.parse().ok()? };
        let all = [
            Self::OwnContainer,
            Self::NameOfContainer,
            Self::UnknownName,
            Self::NotPublished,
            Self::NoListener,
            Self::BoundToLoopback,
        ];
        all.into_iter().find(|why| why.frozen(&to) == frozen).map(|why| why.reason(&to))
    }
}

/// Whether a machine means itself by this name.
pub fn is_loopback(host: &str) -> bool {
    matches!(host, "localhost" | "::1" | "[::1]") || host.starts_with("127.")
}

/// A broker and one of its listeners, or why there is none.
pub type Route<'a> = Result<(&'a BrokerSpec, &'a Listener), Unreachable>;

impl BrokerSpec {
    /// Its named listeners, but for that of the gateway.
    pub fn own_listeners(&self) -> impl Iterator<Item = &Listener> {
        self.listeners.iter().filter(|listener| &*listener.name != GATEWAY_LISTENER)
    }

    /// Where its own connections begin.
    pub fn place(&self) -> Place {
        if self.container.is_some() { Place::Broker(self.id) } else { Place::Host }
    }

    /// The ports of the host that lead to it, each with the port that it comes out at.
    pub fn host_ports(&self) -> Vec<(u16, u16)> {
        match &self.container {
            Some(container) => container.published.clone(),
            None => self.own_listeners().map(|listener| (listener.socket.port, listener.socket.port)).collect(),
        }
    }

    /// The listener at a port, for a connection from its own machine or from another.
    fn at_port(&self, port: u16, is_local: bool) -> Route<'_> {
        match self.own_listeners().find(|listener| listener.socket.port == port) {
            None => Err(Unreachable::NoListener),
            Some(listener) if !is_local && is_loopback(&listener.socket.host) => Err(Unreachable::BoundToLoopback),
            Some(listener) => Ok((self, listener)),
        }
    }
}

impl ClusterSpec {
    /// Whether any broker has named listeners.
    pub fn has_listeners(&self) -> bool {
        self.brokers.iter().any(|broker| !broker.listeners.is_empty())
    }

    /// Where a connection from a place to an address comes out.
    ///
    /// # Errors
    /// Why it comes to no broker.
    pub fn route(&self, from: Place, to: &Endpoint) -> Route<'_> {
        let host = &*to.host;
        if is_loopback(host) || host == "0.0.0.0" {
            return match from {
                Place::Host => self.on_host(to.port, true),
                Place::Docker => Err(Unreachable::OwnContainer),
                Place::Broker(id) => {
                    let own = self.brokers.iter().find(|broker| broker.id == id);
                    own.and_then(|broker| broker.at_port(to.port, true).ok()).ok_or(Unreachable::OwnContainer)
                }
            };
        }
        let has_name = |it: &Container| it.names.iter().any(|name| name.eq_ignore_ascii_case(host));
        if let Some(broker) = self.brokers.iter().find(|broker| broker.container.as_ref().is_some_and(has_name)) {
            return match from {
                Place::Host => Err(Unreachable::NameOfContainer),
                _ => broker.at_port(to.port, false),
            };
        }
        let mut advertising = self.all_listeners().filter(|(_, listener)| listener.advertised.host == to.host);
        // A broker outside Docker has a machine of its own, by whatever name.
        match advertising.clone().find(|(broker, it)| broker.container.is_none() && it.advertised == *to) {
            Some((broker, listener)) => broker.at_port(listener.socket.port, false),
            None if host == DOCKER_HOST || (host.contains(['.', ':']) && advertising.next().is_some()) => {
                self.on_host(to.port, false)
            }
            None => Err(Unreachable::UnknownName),
        }
    }

    /// The addresses at which a client in a place would begin: one for each broker that it can find, and if there is one,
    /// that of a listener whose answers it can use.
    pub fn entrances(&self, from: Place) -> Vec<Endpoint> {
        let entrance = |broker: &BrokerSpec| {
            let all: Vec<Endpoint> = match (&broker.container, from) {
                (_, Place::Host) => broker
                    .host_ports()
                    .iter()
                    .map(|(port, _)| Endpoint { host: "localhost".into(), port: *port })
                    .collect(),
                (Some(container), _) => {
                    let at = |it: &Listener| Some(Endpoint { host: container.names.first()?.clone(), ..it.socket });
                    broker.own_listeners().filter_map(at).collect()
                }
                (None, _) => {
                    broker.own_listeners().map(|it| Endpoint { host: DOCKER_HOST.into(), ..it.socket }).collect()
                }
            };
            let mut open = all.iter().filter_map(|at| Some((at, self.route(from, at).ok()?.1)));
            let works = open.clone().find(|(_, listener)| self.route(from, &listener.advertised).is_ok());
            works.or(open.next()).map(|(at, _)| at.clone())
        };
        self.brokers.iter().filter_map(entrance).collect()
    }

    /// Whether a named listener uses this port, in its container or on the host.
    pub(super) fn uses_port(&self, port: u16) -> bool {
        self.all_listeners().any(|(_, it)| it.socket.port == port || it.advertised.port == port)
            || self.brokers.iter().any(|broker| broker.host_ports().iter().any(|(on_host, _)| *on_host == port))
    }

    fn all_listeners(&self) -> impl Iterator<Item = (&BrokerSpec, &Listener)> + Clone {
        let all = self.brokers.iter().flat_map(|broker| broker.listeners.iter().map(move |it| (broker, it)));
        all.filter(|(_, listener)| &*listener.name != GATEWAY_LISTENER)
    }

    fn on_host(&self, port: u16, is_local: bool) -> Route<'_> {
        for broker in &self.brokers {
            if let Some((_, inner)) = broker.host_ports().into_iter().find(|(on_host, _)| *on_host == port) {
                return broker.at_port(inner, is_local && broker.container.is_none());
            }
        }
        Err(Unreachable::NotPublished)
    }

    /// The route of somebody who has no place, such as one of Kafka's tools: a tutorial runs those on the host or with
    /// `docker exec`, so whatever works in one of these places works.
    fn route_from_anywhere(&self, to: &Endpoint) -> Route<'_> {
        let in_containers = self.brokers.iter().map(BrokerSpec::place);
        let mut routes = [Place::Host, Place::Docker].into_iter().chain(in_containers).map(|from| self.route(from, to));
        let advertised = || self.all_listeners().find(|(_, listener)| listener.advertised == *to).map(Ok);
        routes.find(Result::is_ok).or_else(advertised).unwrap_or_else(|| self.route(Place::Host, to))
    }
}

/// The place that a client was given.
fn place_of(is_in_docker: Option<bool>) -> Option<Place> {
    is_in_docker.map(|is_in_docker| if is_in_docker { Place::Docker } else { Place::Host })
}

/// Whether a node's client runs in a container, if it was told.
pub(super) fn is_in_docker(node: &Node) -> Option<bool> {
    let of_producer = node.producer().and_then(|producer| producer.config().common.is_in_docker);
    of_producer.or_else(|| node.consumer()?.config().common.is_in_docker)
}

impl World {
    /// The broker and its socket that a host comes to by an address, if brokers have named listeners.
    pub(super) fn route(&self, client: HostId, to: &Endpoint) -> Option<Result<(HostId, Endpoint), Unreachable>> {
        let spec = self.spec();
        if !spec.has_listeners() {
            return None;
        }
        let node = &self.host(client).node;
        let host = |broker: &BrokerSpec| self.host_of_node(broker.id).expect("a broker of the set-up has a host");
        if self.outside == Some(client) {
            let broker =
                spec.brokers.iter().find(|it| it.listeners.last().is_some_and(|last| last.advertised == *to))?;
            return Some(Ok((host(broker), broker.listeners.last()?.socket.clone())));
        }
        let place = match node {
            Node::Server(server) => spec.brokers.iter().find(|it| it.id == server.id()).map(BrokerSpec::place),
            _ => place_of(is_in_docker(node)),
        };
        let route = place.map_or_else(|| spec.route_from_anywhere(to), |from| spec.route(from, to));
        Some(route.map(|(broker, listener)| (host(broker), listener.socket.clone())))
    }

    /// The bootstrap servers of a client that has a place, if brokers have named listeners.
    pub(super) fn entrances(&self, is_in_docker: Option<bool>) -> Option<Vec<Endpoint>> {
        let from = place_of(is_in_docker)?;
        let found = Some(self.spec()).filter(|spec| spec.has_listeners())?.entrances(from);
        Some(if found.is_empty() { vec![ClusterSpec::first_listener()] } else { found })
    }
}

//! Resolves addresses when brokers run in containers, as with Docker Compose.
//!
//! There is one host and one Docker network. Inside the network, containers are reached by name, and `localhost` is the
//! calling container. The host can't resolve container names and must use published ports. An advertised IP address or
//! dotted name can't be looked up here, so it's assumed to be the host's.
//!
//! This only applies to brokers with named listeners. Other brokers have a single address that every client can reach.

use super::host::Node;
use super::spec::{BrokerSpec, ClusterSpec};
use super::world::World;
use crate::base::{Endpoint, HostId};
use crate::broker::Listener;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The listener for the gateway's clients. `--host` and `--port` add it to a broker that has named listeners.
pub const GATEWAY_LISTENER: &str = "GATEWAY";

/// The name that containers use for the host.
const DOCKER_HOST: &str = "host.docker.internal";

/// The container that a broker runs in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Container {
    /// The names that other containers can reach it by.
    pub names: Vec<Arc<str>>,
    /// Pairs of host port and container port.
    pub published: Vec<(u16, u16)>,
}

/// Where a connection originates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkLocation {
    /// On the host.
    Host,
    /// In a container on the Docker network that isn't running a broker.
    Docker,
    /// In the container of the broker with this ID.
    Broker(i32),
}

/// Why an address doesn't reach a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreachable {
    /// A container connects to `localhost`.
    OwnContainer,
    /// The host connects to a container name.
    NameOfContainer,
    /// The name doesn't resolve.
    UnknownName,
    /// The port isn't published on the host.
    NotPublished,
    /// No listener is bound to the port.
    NoListener,
    /// The listener is bound to `localhost`.
    BoundToLoopback,
}

impl Unreachable {
    /// Explains why `to` is unreachable, as a clause that can follow a colon.
    pub fn reason(self, to: &Endpoint) -> String {
        let Endpoint { host, port } = to;
        match self {
            Self::OwnContainer => format!("in a container, {host} is that container itself"),
            Self::NameOfContainer => format!("only containers know the name {host}"),
            Self::UnknownName => format!("no container has the name {host}"),
            Self::NotPublished => format!("no broker publishes port {port} on the host"),
            Self::NoListener => "the broker has no listener on the target port".to_owned(),
            Self::BoundToLoopback => {
                "the listener is bound to localhost, so it only accepts local connections".to_owned()
            }
        }
    }

    /// The `reason` of a `Fact::Unreachable`. It's part of the trace hash, so it must not change; reword
    /// [`Self::reason`] instead.
    pub(super) fn trace_reason(self, to: &Endpoint) -> String {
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
    pub fn explain(address: &str, trace_reason: &str) -> Option<String> {
        let (host, port) = address.rsplit_once(':')?;
        let to = Endpoint { host: host.into(), port: port.parse().ok()? };
        let causes = [
            Self::OwnContainer,
            Self::NameOfContainer,
            Self::UnknownName,
            Self::NotPublished,
            Self::NoListener,
            Self::BoundToLoopback,
        ];
        causes.into_iter().find(|cause| cause.trace_reason(&to) == trace_reason).map(|cause| cause.reason(&to))
    }
}

/// Returns `true` if `host` is a loopback name or address.
pub fn is_loopback(host: &str) -> bool {
    matches!(host, "localhost" | "::1" | "[::1]") || host.starts_with("127.")
}

/// The broker and listener that an address reaches, or why it reaches none.
pub type Route<'a> = Result<(&'a BrokerSpec, &'a Listener), Unreachable>;

impl BrokerSpec {
    /// Returns the named listeners, except the gateway's.
    pub fn own_listeners(&self) -> impl Iterator<Item = &Listener> {
        self.listeners.iter().filter(|listener| &*listener.name != GATEWAY_LISTENER)
    }

    /// Returns where the broker's own connections originate.
    pub fn network_location(&self) -> NetworkLocation {
        if self.container.is_some() { NetworkLocation::Broker(self.id) } else { NetworkLocation::Host }
    }

    /// Returns the host ports that reach the broker, each with the port that it maps to.
    pub fn host_ports(&self) -> Vec<(u16, u16)> {
        match &self.container {
            Some(container) => container.published.clone(),
            None => self.own_listeners().map(|listener| (listener.socket.port, listener.socket.port)).collect(),
        }
    }

    /// Returns the listener on `port`. `is_local` means that the connection comes from the broker's own machine.
    fn route_to_port(&self, port: u16, is_local: bool) -> Route<'_> {
        match self.own_listeners().find(|listener| listener.socket.port == port) {
            None => Err(Unreachable::NoListener),
            Some(listener) if !is_local && is_loopback(&listener.socket.host) => Err(Unreachable::BoundToLoopback),
            Some(listener) => Ok((self, listener)),
        }
    }
}

impl ClusterSpec {
    /// Returns `true` if any broker has named listeners.
    pub fn has_listeners(&self) -> bool {
        self.brokers.iter().any(|broker| !broker.listeners.is_empty())
    }

    /// Resolves a connection from `from` to the address `to`.
    ///
    /// # Errors
    /// Returns the reason if the address doesn't reach a broker.
    pub fn route(&self, from: NetworkLocation, to: &Endpoint) -> Route<'_> {
        let host = &*to.host;
        if is_loopback(host) || host == "0.0.0.0" {
            return match from {
                NetworkLocation::Host => self.route_to_host_port(to.port, true),
                NetworkLocation::Docker => Err(Unreachable::OwnContainer),
                NetworkLocation::Broker(id) => {
                    let broker_spec = self.brokers.iter().find(|broker| broker.id == id);
                    broker_spec
                        .and_then(|broker| broker.route_to_port(to.port, true).ok())
                        .ok_or(Unreachable::OwnContainer)
                }
            };
        }
        let has_name = |container: &Container| container.names.iter().any(|name| name.eq_ignore_ascii_case(host));
        if let Some(broker) = self.brokers.iter().find(|broker| broker.container.as_ref().is_some_and(has_name)) {
            return match from {
                NetworkLocation::Host => Err(Unreachable::NameOfContainer),
                _ => broker.route_to_port(to.port, false),
            };
        }
        let mut advertising = self.all_listeners().filter(|(_, listener)| listener.advertised.host == to.host);
        // A broker outside Docker has its own machine, whatever its name is.
        match advertising.clone().find(|(broker, listener)| broker.container.is_none() && listener.advertised == *to) {
            Some((broker, listener)) => broker.route_to_port(listener.socket.port, false),
            None if host == DOCKER_HOST || (host.contains(['.', ':']) && advertising.next().is_some()) => {
                self.route_to_host_port(to.port, false)
            }
            None => Err(Unreachable::UnknownName),
        }
    }

    /// Returns bootstrap addresses for a client at `from`, one for each reachable broker. Prefers a listener whose
    /// advertised address the client can also reach.
    pub fn bootstrap_addresses(&self, from: NetworkLocation) -> Vec<Endpoint> {
        let bootstrap_address = |broker: &BrokerSpec| {
            let addresses: Vec<Endpoint> = match (&broker.container, from) {
                (_, NetworkLocation::Host) => broker
                    .host_ports()
                    .iter()
                    .map(|(port, _)| Endpoint { host: "localhost".into(), port: *port })
                    .collect(),
                (Some(container), _) => {
                    let address_of = |listener: &Listener| {
                        Some(Endpoint { host: container.names.first()?.clone(), ..listener.socket })
                    };
                    broker.own_listeners().filter_map(address_of).collect()
                }
                (None, _) => {
                    broker.own_listeners().map(|it| Endpoint { host: DOCKER_HOST.into(), ..it.socket }).collect()
                }
            };
            let mut reachable =
                addresses.iter().filter_map(|address| Some((address, self.route(from, address).ok()?.1)));
            let preferred = reachable.clone().find(|(_, listener)| self.route(from, &listener.advertised).is_ok());
            preferred.or(reachable.next()).map(|(address, _)| address.clone())
        };
        self.brokers.iter().filter_map(bootstrap_address).collect()
    }

    /// Returns `true` if a named listener uses this port, either in its container or on the host.
    pub(super) fn uses_port(&self, port: u16) -> bool {
        self.all_listeners().any(|(_, it)| it.socket.port == port || it.advertised.port == port)
            || self.brokers.iter().any(|broker| broker.host_ports().iter().any(|(host_port, _)| *host_port == port))
    }

    fn all_listeners(&self) -> impl Iterator<Item = (&BrokerSpec, &Listener)> + Clone {
        let listeners = self.brokers.iter().flat_map(|broker| broker.listeners.iter().map(move |it| (broker, it)));
        listeners.filter(|(_, listener)| &*listener.name != GATEWAY_LISTENER)
    }

    fn route_to_host_port(&self, port: u16, is_local: bool) -> Route<'_> {
        for broker in &self.brokers {
            if let Some((_, container_port)) = broker.host_ports().into_iter().find(|(host_port, _)| *host_port == port)
            {
                return broker.route_to_port(container_port, is_local && broker.container.is_none());
            }
        }
        Err(Unreachable::NotPublished)
    }

    /// Resolves an address for a client with no fixed location, such as one of Kafka's tools. Tutorials run those on
    /// the host or with `docker exec`, so any address that works from either is accepted.
    fn route_from_anywhere(&self, to: &Endpoint) -> Route<'_> {
        let in_containers = self.brokers.iter().map(BrokerSpec::network_location);
        let mut routes = [NetworkLocation::Host, NetworkLocation::Docker]
            .into_iter()
            .chain(in_containers)
            .map(|from| self.route(from, to));
        let advertised = || self.all_listeners().find(|(_, listener)| listener.advertised == *to).map(Ok);
        routes.find(Result::is_ok).or_else(advertised).unwrap_or_else(|| self.route(NetworkLocation::Host, to))
    }
}

/// Returns a client's configured location, if any.
fn configured_location(is_in_docker: Option<bool>) -> Option<NetworkLocation> {
    is_in_docker.map(|is_in_docker| if is_in_docker { NetworkLocation::Docker } else { NetworkLocation::Host })
}

/// Returns whether a node's client runs in a container, if that was configured.
pub(super) fn is_in_docker(node: &Node) -> Option<bool> {
    let from_producer = node.producer().and_then(|producer| producer.config().common.is_in_docker);
    from_producer.or_else(|| node.consumer()?.config().common.is_in_docker)
}

impl World {
    /// Resolves an address to a broker and its socket. Returns `None` if no broker has named listeners.
    pub(super) fn route(&self, client: HostId, to: &Endpoint) -> Option<Result<(HostId, Endpoint), Unreachable>> {
        let spec = self.spec();
        if !spec.has_listeners() {
            return None;
        }
        let node = &self.host(client).node;
        let host = |broker: &BrokerSpec| self.host_of_node(broker.id).expect("every broker in the spec has a host");
        if self.outside == Some(client) {
            let broker =
                spec.brokers.iter().find(|it| it.listeners.last().is_some_and(|last| last.advertised == *to))?;
            return Some(Ok((host(broker), broker.listeners.last()?.socket.clone())));
        }
        let location = match node {
            Node::Server(server) => {
                spec.brokers.iter().find(|it| it.id == server.id()).map(BrokerSpec::network_location)
            }
            _ => configured_location(is_in_docker(node)),
        };
        let route = location.map_or_else(|| spec.route_from_anywhere(to), |from| spec.route(from, to));
        Some(route.map(|(broker, listener)| (host(broker), listener.socket.clone())))
    }

    /// Returns the bootstrap servers for a client with a configured location, if brokers have named listeners.
    pub(super) fn located_bootstrap_servers(&self, is_in_docker: Option<bool>) -> Option<Vec<Endpoint>> {
        let from = configured_location(is_in_docker)?;
        let addresses = Some(self.spec()).filter(|spec| spec.has_listeners())?.bootstrap_addresses(from);
        Some(if addresses.is_empty() { vec![ClusterSpec::first_listener()] } else { addresses })
    }
}

//! Lets commands and functions refer to one of the gateway's clients by its `client.id`.
//!
//! All those clients share the host `outside`. When a fault first names one, it gets a *handle*: a host without a
//! process, whose links and pauses apply to every connection with that ID.

use super::Client;
use crate::base::{ConnId, HostId, SortedSet, TopicPartition};
use crate::sim::World;
use crate::sim::host::{Host, Node};
use crate::sim::net::Side;
use crate::sim::outside::Outside;

/// Returns a client's handle, if a fault has named it.
pub fn real_client_host(world: &World, client_id: &str) -> Option<HostId> {
    world.real_clients.handles.get(client_id).copied()
}

/// Returns whether one of the gateway's clients has asked to join a group.
pub fn has_external_consumers(world: &World) -> bool {
    world.external_clients().any(|(_, client)| client.groups.values().any(|has_joined| *has_joined))
}

impl World {
    /// Returns the gateway's clients by ID.
    pub(crate) fn external_clients(&self) -> impl Iterator<Item = (&str, &Client)> {
        let external = self.real_clients.clients.iter().filter(|((host, _), _)| Some(*host) == self.outside);
        external.map(|((_, id), client)| (&**id, client))
    }

    pub(crate) fn external_client(&self, client_id: &str) -> Option<&Client> {
        self.real_clients.clients.get(&(self.outside?, client_id.into()))
    }

    /// Gives a client its handle, unless it has one or has never connected.
    pub(crate) fn add_client_handle(&mut self, client_id: &str) {
        if self.external_client(client_id).is_some() && real_client_host(self, client_id).is_none() {
            let node = Node::Outside(Outside::default());
            let host = self.insert_host(Host::new(format!("client {client_id}"), node, self.seed(), self.now()));
            self.real_clients.handles.insert(client_id.into(), host);
        }
    }

    /// Returns `paused`, `running` if the client has a connection, or else `closed`.
    pub(crate) fn external_client_state(&self, client_id: &str) -> &'static str {
        let mut open = self.connections.iter().filter(|(_, it)| it.is_open(Side::Client));
        if real_client_host(self, client_id).is_some_and(|host| self.is_paused(host)) {
            "paused"
        } else if open.any(|(conn, _)| self.client_id_of(conn) == Some(client_id)) {
            "running"
        } else {
            "closed"
        }
    }

    /// Returns the partitions that coordinators have assigned to the members with this ID.
    pub(crate) fn assigned_to(&self, client_id: &str) -> SortedSet<TopicPartition> {
        let groups = self.external_client(client_id).into_iter().flat_map(|client| client.groups.keys());
        let members = groups.filter_map(|group| self.group(group)).flat_map(|group| group.members);
        members.filter(|member| *member.client == *client_id).flat_map(|member| member.assigned).collect()
    }

    pub(in crate::sim) fn is_client_handle(&self, host: HostId) -> bool {
        self.real_clients.handles.values().any(|handle| *handle == host)
    }

    /// Returns a host, and every client's handle too if it's `outside`.
    pub(in crate::sim) fn with_handles(&self, host: HostId) -> Vec<HostId> {
        self.real_clients.handles.values().copied().filter(|_| Some(host) == self.outside).chain([host]).collect()
    }

    /// Returns the handle of a connection's client.
    pub(in crate::sim) fn client_handle(&self, conn: ConnId) -> Option<HostId> {
        if self.real_clients.handles.is_empty() {
            return None;
        }
        real_client_host(self, self.client_id_of(conn)?)
    }

    /// Returns the one-way link toward a side of a connection, with the client's handle as its end.
    pub(in crate::sim) fn client_link(&self, conn: ConnId, toward: Side) -> Option<(HostId, HostId)> {
        let (client, server) = (self.client_handle(conn)?, self.connections.get(conn)?.server?);
        Some(if toward == Side::Server { (client, server) } else { (server, client) })
    }

    fn client_id_of(&self, conn: ConnId) -> Option<&str> {
        self.connections.get(conn).filter(|it| Some(it.client) == self.outside)?.real.as_ref()?.client_id.as_deref()
    }
}

//! The endpoint for real clients outside the simulation. It exchanges raw bytes.
//!
//! All external clients share one host, `outside`, so faults can refer to it: `cut broker 1 outside`. The gateway must
//! only send a connection's next frame when its broker is [ready for it](World::external_is_ready), because a real
//! broker doesn't read the socket until then.

use super::CommandError;
use super::host::{Host, Node};
use super::net::Side;
use super::world::World;
use crate::base::{ConnId, Endpoint, HostId, SortedMap, SortedSet};
use crate::machine::Input;
use crate::wire::Message;
use crate::wire::http::HttpRequest;
use bytes::Bytes;

/// The state of each external connection, and the responses received on it.
#[derive(Clone, Debug, Default)]
pub(super) struct Outside {
    connections: SortedMap<ConnId, ExternalConnection>,
    /// Connections with activity that hasn't been collected yet.
    updated: SortedSet<ConnId>,
}

#[derive(Clone, Debug, Default)]
struct ExternalConnection {
    /// Whether the simulation closed it. Earlier responses can still be taken.
    is_closed: bool,
    responses: Vec<Message>,
}

impl Outside {
    pub(super) fn handle(&mut self, input: Input) {
        let conn = match input {
            Input::Connected(conn) => {
                self.connections.insert(conn, ExternalConnection::default());
                conn
            }
            Input::Disconnected(conn) => {
                self.connections.entry(conn).or_default().is_closed = true;
                conn
            }
            Input::Received(conn, message) => {
                self.connections.entry(conn).or_default().responses.push(message);
                conn
            }
            _ => return,
        };
        self.updated.insert(conn);
    }

    fn take_responses(&mut self, conn: ConnId) -> Vec<Message> {
        let Some(connection) = self.connections.get_mut(&conn) else { return Vec::new() };
        let responses = std::mem::take(&mut connection.responses);
        if connection.is_closed {
            self.connections.remove(&conn);
        }
        responses
    }
}

impl World {
    /// Adds the `outside` host if it doesn't exist yet, so faults can refer to it.
    pub fn ensure_external_host(&mut self) -> HostId {
        if let Some(host) = self.outside {
            return host;
        }
        let outside = Node::Outside(Outside::default());
        let host = self.add_host(Host::new("outside".into(), outside, self.seed(), self.now()));
        *self.outside.insert(host)
    }

    /// Opens an external connection to a broker.
    ///
    /// # Errors
    /// Fails if the broker doesn't exist.
    pub fn external_connect(&mut self, broker_id: i32) -> Result<ConnId, CommandError> {
        let server = self.brokers().find(|(_, server)| server.id() == broker_id).map(|(_, server)| server);
        let listener = server.and_then(|server| server.outer_address().cloned());
        let listener = listener.ok_or_else(|| CommandError(format!("unknown broker {broker_id}")))?;
        Ok(self.external_open(listener))
    }

    /// Opens an external connection to the schema registry or a Connect worker, by its simulated port.
    pub fn external_connect_http(&mut self, port: u16) -> ConnId {
        self.external_open(Endpoint { host: "localhost".into(), port })
    }

    fn external_open(&mut self, listener: Endpoint) -> ConnId {
        let host = self.ensure_external_host();
        let mut connected = None;
        self.with_host(host, None, |_, ctx| connected = Some(ctx.connect(listener)));
        self.drop_stale_alarms();
        connected.expect("the context returned a connection")
    }

    /// Sends a frame, without its length prefix, on an external connection. On a connection to an HTTP server, the
    /// frame is one complete request.
    pub fn external_send(&mut self, conn: ConnId, frame: Bytes) {
        let Some(host) = self.outside else { return };
        let server = self.connections.get(conn).and_then(|connection| connection.server);
        let is_http = server.is_some_and(|server| self.host(server).node.http_port().is_some());
        let request = is_http.then(|| HttpRequest::parse(&frame).ok().flatten()).flatten();
        let message = request.map_or(Message::Frame(frame), |(request, _)| request.into());
        self.with_host(host, None, |_, ctx| ctx.send(conn, message));
        self.drop_stale_alarms();
    }

    /// Returns the host that represents external clients, once there is one.
    pub fn external_host(&self) -> Option<HostId> {
        self.outside
    }

    /// Closes an external connection.
    pub fn external_close(&mut self, conn: ConnId) {
        if let Some(host) = self.outside {
            self.with_host(host, None, |_, ctx| ctx.close(conn));
            if let Some(outside) = self.outside_mut() {
                outside.connections.remove(&conn);
            }
            self.drop_stale_alarms();
        }
    }

    /// Returns the external connections that have opened, closed, or received something to [take](World::external_take)
    /// since the last call.
    pub fn external_take_updates(&mut self) -> SortedSet<ConnId> {
        match self.outside_host() {
            Some(outside) if !outside.updated.is_empty() => {
                self.outside_mut().map(|outside| std::mem::take(&mut outside.updated)).unwrap_or_default()
            }
            _ => SortedSet::new(),
        }
    }

    /// Takes the frames received on an external connection, including their length prefixes.
    pub fn external_take(&mut self, conn: ConnId) -> Vec<Bytes> {
        let responses = self.outside_mut().map(|outside| outside.take_responses(conn)).unwrap_or_default();
        responses.iter().map(Message::frame).collect()
    }

    /// Discards all untaken responses, for runs where no external client is waiting for them.
    pub fn external_discard_responses(&mut self) {
        for conn in self.external_take_updates() {
            self.outside_mut().map(|outside| outside.take_responses(conn));
        }
    }

    /// Returns `true` if an external connection is open.
    pub fn external_is_open(&self, conn: ConnId) -> bool {
        self.outside_host()
            .and_then(|outside| outside.connections.get(&conn))
            .is_some_and(|connection| !connection.is_closed)
    }

    /// Returns `true` if the broker has handled everything sent on an external connection and would read more. Kafka
    /// mutes a connection between a request and its response.
    ///
    /// It's also `true` if the broker's machine has rebooted and forgotten the connection, which the next frame resets.
    pub fn external_is_ready(&self, conn: ConnId) -> bool {
        let Some(connection) = self.connections.get(conn).filter(|c| c.front(Side::Server).is_none()) else {
            return false;
        };
        let server = connection.server.map(|server| self.host(server));
        if !connection.is_open(Side::Server) {
            return server.is_some_and(|host| !host.is_powered_off) && !connection.is_closing(Side::Client);
        }
        match server.map(|host| (&host.node, host.is_paused)) {
            Some((Node::Server(server), false)) => server.broker().is_some_and(|broker| broker.would_read(conn)),
            _ => false,
        }
    }

    fn outside_host(&self) -> Option<&Outside> {
        match &self.host(self.outside?).node {
            Node::Outside(outside) => Some(outside),
            _ => None,
        }
    }

    fn outside_mut(&mut self) -> Option<&mut Outside> {
        match &mut self.host_mut(self.outside?).node {
            Node::Outside(outside) => Some(outside),
            _ => None,
        }
    }
}

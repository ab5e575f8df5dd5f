//! Opens and closes connections, and carries messages between hosts.

use super::{ScheduledAction, World};
use crate::base::{ConnId, Endpoint, EventId, HostId, SimDuration, SimTime};
use crate::machine::{Fact, Input};
use crate::sim::docker::Unreachable;
use crate::sim::faults::Link;
use crate::sim::host::Node;
use crate::sim::net::{Connection, InFlight, LaneItem, Side};
use crate::sim::slow_disk::records_in;
use crate::sim::spec::NetworkProfile;
use crate::sim::trace::{Packet, TraceKind};
use crate::wire::http::HTTP_API;
use crate::wire::zookeeper::ZOOKEEPER_API;
use crate::wire::{Message, request_head};

impl World {
    /// Resolves an address to a host and its socket. If it's unreachable, records the reason in the trace, once per
    /// client and address.
    fn find_listener(&mut self, client: HostId, to: &Endpoint, cause: Option<EventId>) -> (Option<HostId>, Endpoint) {
        let found = self.listeners.get(to).copied().or_else(|| self.http_host(to));
        let route = found.is_none().then(|| self.route(client, to)).flatten();
        let is_unknown = matches!(route, Some(Err(Unreachable::NameOfContainer | Unreachable::UnknownName)));
        self.host_mut(client).log.record_resolution(to, !is_unknown);
        match route {
            Some(Ok((host, socket))) => return (Some(host), socket),
            Some(Err(reason)) if self.unreachable.insert((client, to.clone())) => {
                self.report_fact(
                    client,
                    Fact::Unreachable { address: to.to_string(), reason: reason.trace_reason(to) },
                    cause,
                );
            }
            _ => {}
        }
        (found, to.clone())
    }

    /// Returns the broker that an address leads a client to, whether or not that broker is running.
    pub(in crate::sim) fn host_at(&self, client: HostId, address: &Endpoint) -> Option<HostId> {
        self.listeners.get(address).copied().or_else(|| Some(self.route(client, address)?.ok()?.0))
    }

    /// Opens a simulated TCP connection. It's refused if nothing is listening.
    pub(super) fn connect(&mut self, client: HostId, conn: ConnId, to: &Endpoint, cause: Option<EventId>) {
        let (host, socket) = self.find_listener(client, to, cause);
        if let Some(server) = host {
            self.move_client_to_server_cluster(client, server);
        }
        let to = &socket;
        let listens = |id: &HostId| {
            let host = self.host(*id);
            host.is_running && host.node.listens_on(to)
        };
        let is_powered_off = host.is_some_and(|id| self.host(id).is_powered_off);
        let server = host.filter(listens);
        let mut connection = Connection::new(client, server, to.clone(), self.seed, conn.0);
        connection.real = matches!(self.host(client).node, Node::Outside(_) | Node::Program(_)).then(Box::default);
        let sent = self.emit(Some(client), cause, TraceKind::Connecting { conn, to: server });
        let network = self.network_between(client, server);
        let arrives_at_server = connection.reserve_arrival(Side::Server, self.now, || 0, &network);
        let planned = match server {
            Some(_) => Some((Side::Server, LaneItem::Open, arrives_at_server)),
            // A machine without power doesn't respond.
            None if is_powered_off => None,
            // Nothing is listening, so the connection is refused.
            None => Some((
                Side::Client,
                LaneItem::Close,
                connection.reserve_arrival(Side::Client, arrives_at_server, || 0, &network),
            )),
        };
        if let Some((side, payload, at)) = planned {
            connection.push(side, InFlight { sent, arrives: at, payload });
            self.scheduler.plan(at, ScheduledAction::Arrival(conn, side));
        }
        self.connections.insert(conn, connection);
    }

    /// Resolves a host's connection ID to the connection and the host's side of it.
    fn resolve_local_conn(&self, host: HostId, conn: ConnId) -> (ConnId, Side) {
        match self.loopback_ends.get(&conn) {
            Some(conn) => (*conn, Side::Server),
            None => (conn, self.connections.get(conn).map_or(Side::Client, |connection| connection.side_of(host))),
        }
    }

    /// Returns the ID that a host uses for its end of a connection.
    pub(in crate::sim) fn local_conn_id(&self, conn: ConnId, side: Side) -> ConnId {
        let is_loopback = |connection: &Connection| connection.server == Some(connection.client);
        match side == Side::Server && self.connections.get(conn).is_some_and(is_loopback) {
            true => {
                self.loopback_ends.iter().find(|(_, target)| **target == conn).map_or(conn, |(local_id, _)| *local_id)
            }
            false => conn,
        }
    }

    /// Sends a message over the simulated network, and schedules its arrival.
    pub(super) fn send(&mut self, from: HostId, conn: ConnId, mut message: Message, cause: Option<EventId>) {
        let (conn, side) = self.resolve_local_conn(from, conn);
        let Some(connection) = self.connections.get(conn) else { return };
        let (true, Some(to)) = (connection.is_open(side), connection.host(side.other())) else { return };
        let may_have_faults = connection.faults.is_some() || self.pending_faults().next().is_some();
        if side == Side::Client && connection.real.is_some() {
            self.observe_real_request(conn, &message);
        }
        if matches!(self.host(from).node, Node::Tool(_)) {
            self.blame_tool(from, &message);
        }
        let delay = if may_have_faults { self.apply_request_faults(conn, &mut message) } else { None };
        let toward = side.other();
        let client_link = self.client_link(conn, toward).filter(|link| self.links.contains_key(link));
        let link = client_link.unwrap_or((from, to));
        let network = self.apply_link_limits(self.network_between(from, Some(to)), client_link);
        let unsimulated_per_record = self.traffic_scale() - 1;
        // Scaled records use the bandwidth of all the records that they stand for.
        let size = || {
            message.size()
                + if unsimulated_per_record > 0 {
                    (records_in(&message).1 * unsimulated_per_record) as usize
                } else {
                    0
                }
        };
        let departs = self.transmit(conn, from, to, size) + delay.unwrap_or(SimDuration::ZERO);
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        let mut arrives = connection.reserve_arrival(toward, departs, size, &network);
        if let Some(loss) = self.links.get(&link).and_then(|link| link.limits.loss_per_million) {
            arrives = connection.retransmit(toward, message.size(), loss);
        }
        let packet = packet_for(&message, conn, from, to, arrives);
        self.usage.add_message(&message, self.nodes.len());
        if !packet.response {
            self.requests.on_sent(from, packet.api);
        }
        // The connection needs the event's ID before the event is emitted.
        connection.push(
            toward,
            InFlight { sent: EventId(self.event_count), arrives, payload: LaneItem::Message(message.clone()) },
        );
        if !self.is_lean {
            connection.exchanges.on_sent(&packet, EventId(self.event_count), self.now);
            self.meter_message(&packet, &message);
        }
        self.emit(Some(from), cause, TraceKind::Sent { packet, message });
        self.scheduler.plan(arrives, ScheduledAction::Arrival(conn, toward));
    }

    pub(super) fn close(&mut self, host: HostId, conn: ConnId, cause: Option<EventId>) {
        let (conn, side) = self.resolve_local_conn(host, conn);
        let Some(connection) = self.connections.get(conn) else { return };
        if !connection.is_open(side) {
            return;
        }
        let (now, toward) = (self.now, side.other());
        let network = self.network_between(host, connection.host(toward));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        connection.set_open(side, false);
        let at = connection.reserve_arrival(toward, now, || 0, &network);
        connection.push(toward, InFlight { sent: EventId(self.event_count), arrives: at, payload: LaneItem::Close });
        self.emit(Some(host), cause, TraceKind::Disconnected { conn });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, toward));
    }

    /// Delivers the next message, open, or close on a connection, unless it's blocked.
    pub(super) fn handle_arrival(&mut self, conn: ConnId, side: Side) {
        if self.hold_if_blocked(conn, side) {
            return;
        }
        let local_id = self.local_conn_id(conn, side);
        let connection = self.connections.get_mut(conn).expect("every arrival has a connection");
        let InFlight { sent, payload, .. } = connection.pop(side).expect("every arrival has an item in flight");
        let is_open = connection.is_open(side);
        let host = connection.host(side);
        let reaches_real_client = side == Side::Client && connection.real.is_some();
        match payload {
            LaneItem::Open => self.handle_handshake(conn, side, sent),
            LaneItem::Close if is_open => {
                connection.set_open(side, false);
                let host = host.expect("an open end has a host");
                let event = self.emit(Some(host), Some(sent), TraceKind::Disconnected { conn });
                // Both ends are now closed, and both know it.
                self.deliver_input(host, Input::Disconnected(local_id), event);
            }
            LaneItem::Close => {}
            LaneItem::Message(message) if is_open => {
                let delivered = match &mut connection.faults {
                    Some(faults) => faults.deliver(side, sent, message),
                    None => Some(message),
                };
                let Some(message) = delivered else {
                    self.emit(host, Some(sent), TraceKind::Lost { sent });
                    return;
                };
                if let Some(exchange) = connection.exchanges.on_arrival(sent, self.now) {
                    self.latest_exchanges.on_arrival(exchange);
                    self.observe_episode_message(&message, exchange);
                }
                self.message_count += 1;
                let host = host.expect("an open end has a host");
                let event = self.emit(Some(host), Some(sent), TraceKind::Received { sent });
                if reaches_real_client {
                    self.observe_real_response(conn, &message, event);
                }
                self.deliver(host, local_id, message, event);
            }
            LaneItem::Message(_) => {
                let event = self.emit(host, Some(sent), TraceKind::Lost { sent });
                self.reset_stale_connection(conn, side, event);
            }
        }
        if self.connections.get(conn).is_some_and(|connection| connection.is_finished()) {
            self.connections.remove(conn);
            self.loopback_ends.remove(&local_id);
        }
    }

    /// Resets a connection when a message arrives at a machine that has forgotten it, as after a power loss.
    fn reset_stale_connection(&mut self, conn: ConnId, side: Side, event: EventId) {
        let now = self.now;
        let Some(connection) = self.connections.get(conn) else { return };
        let toward = side.other();
        let (Some(host), Some(to)) = (connection.host(side), connection.host(toward)) else { return };
        if self.host(host).is_powered_off || !connection.is_open(toward) || connection.is_closing(toward) {
            return;
        }
        let network = self.network_between(host, Some(to));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        let at = connection.reserve_arrival(toward, now, || 0, &network);
        connection.push(toward, InFlight { sent: event, arrives: at, payload: LaneItem::Close });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, toward));
    }

    /// Handles a handshake arriving at the server, which responds, or back at the client.
    fn handle_handshake(&mut self, conn: ConnId, side: Side, sent: EventId) {
        let now = self.now;
        let connection = self.connections.get(conn).expect("the connection is being opened");
        let Some(host) = connection.host(side) else { return };
        let network = self.network_between(host, connection.host(side.other()));
        let connection = self.connections.get_mut(conn).expect("the connection exists");
        if side == Side::Client {
            if connection.is_open(Side::Client) {
                let event = self.emit(Some(host), Some(sent), TraceKind::Connected { conn });
                self.deliver_input(host, Input::Connected(conn), event);
            }
            return;
        }
        let listener = connection.listener.clone();
        let is_listening = {
            let host = &self.hosts[host.0 as usize];
            host.is_running && host.node.listens_on(&listener)
        };
        connection.set_open(Side::Server, is_listening);
        let is_loopback = connection.client == host;
        let at = connection.reserve_arrival(Side::Client, now, || 0, &network);
        let payload = if is_listening { LaneItem::Open } else { LaneItem::Close };
        connection.push(Side::Client, InFlight { sent: EventId(self.event_count), arrives: at, payload });
        let event = self.emit(Some(host), Some(sent), TraceKind::Connected { conn });
        self.scheduler.plan(at, ScheduledAction::Arrival(conn, Side::Client));
        if is_listening {
            let mut local_id = conn;
            if is_loopback {
                local_id = ConnId(self.next_conn);
                self.next_conn += 1;
                self.loopback_ends.insert(local_id, conn);
            }
            self.deliver_input(host, Input::Accepted(local_id, listener), event);
        }
    }

    /// Returns the current network profile between two hosts. External clients already cross a real network, so the
    /// world only adds the latency that a fault asks for.
    pub(in crate::sim) fn network_between(&self, from: HostId, to: Option<HostId>) -> NetworkProfile {
        let is_external = self.outside.is_some() && (self.outside == Some(from) || self.outside == to);
        let crosses_clusters = |to: &HostId| self.cluster_of(from) != self.cluster_of(*to);
        let network = match &self.spec.second {
            _ if is_external => NetworkProfile::NONE,
            Some(second) if to.as_ref().is_some_and(crosses_clusters) => second.network,
            _ => self.spec.network,
        };
        self.apply_link_limits(network, to.map(|to| (from, to)))
    }

    /// Applies a link's limits, if it has any.
    fn apply_link_limits(&self, network: NetworkProfile, link: Option<(HostId, HostId)>) -> NetworkProfile {
        let Some(Link { limits, .. }) = link.and_then(|link| self.links.get(&link)) else { return network };
        let bandwidth_bytes_per_s = limits.bandwidth_bytes_per_s.or(network.bandwidth_bytes_per_s);
        NetworkProfile { latency: limits.latency.unwrap_or(network.latency), bandwidth_bytes_per_s, ..network }
    }
}

fn packet_for(message: &Message, conn: ConnId, from: HostId, to: HostId, arrives: SimTime) -> Packet {
    let (api, version, correlation_id, response) = match message {
        Message::Request(request) => (request.api as i16, request.version, request.correlation_id, false),
        Message::Response(response) => (response.api as i16, response.version, response.correlation_id, true),
        // Read the request header. Bytes that aren't a request have no known API.
        Message::Frame(frame) => match request_head(frame) {
            Some((api, version, correlation_id)) => (api, version, correlation_id, false),
            None => (-1, -1, -1, false),
        },
        Message::HttpRequest(_) => (HTTP_API, HTTP_API, 0, false),
        Message::HttpResponse(_) => (HTTP_API, HTTP_API, 0, true),
        Message::Control(control) => (control.api(), control.version(), control.correlation_id, control.is_response()),
        Message::ZooKeeper(zk_message) => {
            (zk_message.kind(), ZOOKEEPER_API, zk_message.xid(), zk_message.is_response())
        }
    };
    Packet { conn, from, to, api, version, correlation_id, response, arrives }
}

//! Ordered connections with latency, jitter, and bandwidth.
//!
//! A connection has one lane in each direction. As in TCP, a lane delivers in order, so a message with a short latency
//! still waits for the one before it. Opens and closes travel on the lanes too, so a peer only sees a close after
//! everything that was sent before it.

use super::exchanges::ConnectionExchanges;
use super::faults::RETRANSMISSION_TIMEOUT;
use super::real_clients::RealConnection;
use super::request_faults::ConnectionFaults;
use super::spec::NetworkProfile;
use crate::base::{ConnId, Endpoint, EventId, HostId, Rng, SimDuration, SimTime, Slots};
use crate::wire::Message;
use std::collections::VecDeque;
use std::sync::Arc;

/// The payload of a TCP segment on Ethernet.
const PACKET_BYTES: usize = 1_460;

/// `TCP_RTO_MAX` on Linux.
const MAX_RETRANSMISSION_TIMEOUT: SimDuration = SimDuration::from_secs(120);

/// One end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    /// The end that initiated the connection.
    Client,
    /// The end that accepted it.
    Server,
}

impl Side {
    pub(super) fn other(self) -> Self {
        match self {
            Self::Client => Self::Server,
            Self::Server => Self::Client,
        }
    }
}

/// What travels on a lane.
#[derive(Clone, Debug)]
pub(super) enum LaneItem {
    /// The handshake.
    Open,
    /// A message, identified by the event that sent it.
    Message(Message),
    /// The end of the stream.
    Close,
}

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub(super) sent: EventId,
    pub(super) arrives: SimTime,
    pub(super) payload: LaneItem,
}

/// One direction of a connection.
#[derive(Clone, Debug)]
struct Lane {
    in_flight: VecDeque<InFlight>,
    /// When the sender will have finished transmitting everything queued so far.
    free_at: SimTime,
    last_arrival: SimTime,
    rng: Rng,
}

#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) client: HostId,
    /// `None` if nothing is listening, in which case the client is about to be refused.
    pub(super) server: Option<HostId>,
    /// The address that it connects to.
    pub(super) listener: Endpoint,
    /// Set if the client is a real one.
    pub(super) real: Option<Box<RealConnection>>,
    pub(super) faults: Option<Box<ConnectionFaults>>,
    pub(super) exchanges: ConnectionExchanges,
    client_open: bool,
    server_open: bool,
    to_client: Lane,
    to_server: Lane,
}

/// All of a world's connections.
#[derive(Clone, Debug)]
pub(super) struct Connections(Slots<Arc<Connection>>);

impl Connections {
    pub(super) fn new() -> Self {
        Self(Slots::default())
    }

    pub(super) fn get(&self, conn: ConnId) -> Option<&Connection> {
        self.0.get(conn.0 as usize).map(|connection| &**connection)
    }

    pub(super) fn get_mut(&mut self, conn: ConnId) -> Option<&mut Connection> {
        self.0.get_mut(conn.0 as usize).map(Arc::make_mut)
    }

    pub(super) fn insert(&mut self, conn: ConnId, connection: Connection) {
        self.0.insert(conn.0 as usize, Arc::new(connection));
    }

    pub(super) fn remove(&mut self, conn: ConnId) -> Option<Connection> {
        self.0.remove(conn.0 as usize).map(Arc::unwrap_or_clone)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (ConnId, &Connection)> {
        self.0.iter().map(|(n, connection)| (ConnId(n as u32), &**connection))
    }
}

impl Connection {
    pub(super) fn new(client: HostId, server: Option<HostId>, listener: Endpoint, seed: u64, conn_number: u32) -> Self {
        let lane = |direction: &str| Lane {
            // Most lanes carry one message at a time.
            in_flight: VecDeque::with_capacity(1),
            free_at: SimTime::ZERO,
            last_arrival: SimTime::ZERO,
            rng: Rng::stream(seed, &format!("connection {conn_number} to {direction}")),
        };
        Self {
            client,
            server,
            listener,
            real: None,
            faults: None,
            exchanges: ConnectionExchanges::default(),
            client_open: true,
            server_open: false,
            to_client: lane("client"),
            to_server: lane("server"),
        }
    }

    /// Returns the messages in flight in both directions.
    pub(super) fn messages(&self) -> impl Iterator<Item = &Message> {
        self.to_client.in_flight.iter().chain(&self.to_server.in_flight).filter_map(|item| match &item.payload {
            LaneItem::Message(message) => Some(message),
            LaneItem::Open | LaneItem::Close => None,
        })
    }

    pub(super) fn host(&self, side: Side) -> Option<HostId> {
        match side {
            Side::Client => Some(self.client),
            Side::Server => self.server,
        }
    }

    /// Returns a host's side of the connection. The host must not be at both ends.
    pub(super) fn side_of(&self, host: HostId) -> Side {
        if host == self.client { Side::Client } else { Side::Server }
    }

    pub(super) fn is_open(&self, side: Side) -> bool {
        match side {
            Side::Client => self.client_open,
            Side::Server => self.server_open,
        }
    }

    pub(super) fn set_open(&mut self, side: Side, open: bool) {
        match side {
            Side::Client => self.client_open = open,
            Side::Server => self.server_open = open,
        }
    }

    /// Returns `true` if a close is in flight toward `side`.
    pub(super) fn is_closing(&self, side: Side) -> bool {
        self.lane_to(side).in_flight.iter().any(|in_flight| matches!(in_flight.payload, LaneItem::Close))
    }

    /// Returns `true` if both ends are closed and nothing is in flight.
    pub(super) fn is_finished(&self) -> bool {
        let is_idle = self.to_client.in_flight.is_empty() && self.to_server.in_flight.is_empty();
        is_idle && !self.client_open && !self.server_open
    }

    /// Chooses the network latency, with random jitter, for `size` bytes sent toward `side` now.
    /// Returns their arrival time.
    pub(super) fn reserve_arrival(
        &mut self,
        side: Side,
        now: SimTime,
        size: impl FnOnce() -> usize,
        network: &NetworkProfile,
    ) -> SimTime {
        let lane = self.lane_to_mut(side);
        let transmit_us = network.bandwidth_bytes_per_s.map_or(0, |bandwidth| size() as u64 * 1_000_000 / bandwidth);
        lane.free_at = lane.free_at.max(now) + SimDuration(transmit_us);
        let latency = network.latency + SimDuration(lane.rng.below(network.jitter.0 + 1));
        lane.last_arrival = lane.last_arrival.max(lane.free_at + latency);
        lane.last_arrival
    }

    /// Simulates packet loss: delays the message that was just sent toward `side` if any of its packets are dropped.
    /// Returns its arrival time. Lost packets are resent after a timeout that doubles with each attempt.
    pub(super) fn retransmit(&mut self, side: Side, size: usize, loss_per_million: u32) -> SimTime {
        let lane = self.lane_to_mut(side);
        let (mut packets, mut timeout) = (size.div_ceil(PACKET_BYTES).max(1), RETRANSMISSION_TIMEOUT);
        let mut arrives = lane.free_at;
        loop {
            packets = (0..packets).filter(|_| lane.rng.below(1_000_000) < loss_per_million.into()).count();
            if packets == 0 {
                lane.last_arrival = lane.last_arrival.max(arrives);
                return lane.last_arrival;
            }
            arrives += timeout;
            timeout = (timeout * 2).min(MAX_RETRANSMISSION_TIMEOUT);
        }
    }

    /// Returns the next item to arrive at `side`.
    pub(super) fn front(&self, side: Side) -> Option<&InFlight> {
        self.lane_to(side).in_flight.front()
    }

    /// Returns the event that sent the `n`th item in flight toward `side`, if that item is a message.
    pub(super) fn nth_message(&self, side: Side, n: usize) -> Option<EventId> {
        let item = self.lane_to(side).in_flight.get(n)?;
        matches!(item.payload, LaneItem::Message(_)).then_some(item.sent)
    }

    /// Returns the side that an in-flight message is headed to.
    pub(super) fn side_of_message(&self, message: EventId) -> Option<Side> {
        let is_message = |item: &InFlight| item.sent == message && matches!(item.payload, LaneItem::Message(_));
        [Side::Client, Side::Server].into_iter().find(|side| self.lane_to(*side).in_flight.iter().any(is_message))
    }

    /// Delays a message and everything after it. Returns the affected messages with their new arrival times.
    pub(super) fn delay_message(
        &mut self,
        side: Side,
        message: EventId,
        duration: SimDuration,
    ) -> Vec<(EventId, SimTime)> {
        let lane = self.lane_to_mut(side);
        let first = lane.in_flight.iter().position(|f| f.sent == message).expect("the message is in flight");
        let until = lane.in_flight[first].arrives + duration;
        lane.last_arrival = lane.last_arrival.max(until);
        let mut delayed = Vec::new();
        for in_flight in lane.in_flight.iter_mut().skip(first).take_while(|f| f.arrives < until) {
            in_flight.arrives = until;
            if matches!(in_flight.payload, LaneItem::Message(_)) {
                delayed.push((in_flight.sent, until));
            }
        }
        delayed
    }

    pub(super) fn push(&mut self, side: Side, in_flight: InFlight) {
        self.lane_to_mut(side).in_flight.push_back(in_flight);
    }

    pub(super) fn pop(&mut self, side: Side) -> Option<InFlight> {
        self.lane_to_mut(side).in_flight.pop_front()
    }

    fn lane_to(&self, side: Side) -> &Lane {
        match side {
            Side::Client => &self.to_client,
            Side::Server => &self.to_server,
        }
    }

    fn lane_to_mut(&mut self, toward: Side) -> &mut Lane {
        match toward {
            Side::Client => &mut self.to_client,
            Side::Server => &mut self.to_server,
        }
    }
}

//! A ZooKeeper client, which keeps one session over one connection at a time to any server.
//!
//! It pings after a third of the session timeout without sending, and drops a server after two thirds without hearing
//! from it. It then tries the next server, sending its session ID, last seen zxid, and watches. The client never
//! expires its own session. Only a server can tell it that the session has expired.

use super::send;
use crate::base::{ConnId, Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Input};
use crate::wire::Message;
use crate::wire::zookeeper::{Call, Op, Reply, WatchEvent, WatchKind, Watches, ZkError, ZkMessage};
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;

/// The maximum random delay before reconnecting. The client waits this much longer after it has tried every server.
const RECONNECT_BACKOFF: SimDuration = SimDuration::from_secs(1);
const PING_XID: i32 = -2;
const SET_WATCHES_XID: i32 = -8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEvent {
    /// The client connected or reconnected, and has a session.
    Connected,
    /// The client lost its server and is trying another. In-flight operations have failed with `ConnectionLoss`.
    Disconnected,
    /// The session expired. No more replies will follow.
    Expired,
    /// The reply to the operation that has this ticket.
    Answered(i32, Reply),
    Watch(WatchEvent),
    /// The client closed at its owner's request.
    Closed,
}

#[derive(Clone, Debug)]
pub struct ZooKeeperClient {
    /// The servers, in the order that they're tried.
    servers: Arc<[Endpoint]>,
    /// The index of the current or next server.
    server_index: usize,
    /// The index of the last connected server. Getting back to it means that all servers have been tried.
    last_server_index: usize,
    state: State,
    session: Option<i64>,
    timeout: SimDuration,
    last_zxid: i64,
    last_xid: i32,
    /// Calls that are waiting for a connection, with their xids.
    queued: VecDeque<(i32, Call)>,
    /// The xids of operations that have been sent but have no reply yet.
    in_flight: VecDeque<i32>,
    watches: Watches,
    is_closing: bool,
}

#[derive(Clone, Copy, Debug)]
enum State {
    BackingOff { until: SimTime },
    Connecting { conn: ConnId, until: SimTime },
    Connected { conn: ConnId, last_received_at: SimTime, last_sent_at: SimTime },
    Closed,
}

impl ZooKeeperClient {
    /// Creates a client and starts connecting to one of `servers`, which must not be empty.
    pub fn new(mut servers: Vec<Endpoint>, session_timeout: SimDuration, ctx: &mut Ctx<'_>) -> Self {
        assert!(!servers.is_empty(), "a ZooKeeper client needs at least one server");
        for index in 1..servers.len() {
            servers.swap(index, ctx.rng().below(index as u64 + 1) as usize);
        }
        let mut client = Self {
            servers: servers.into(),
            server_index: 0,
            last_server_index: 0,
            state: State::Closed,
            session: None,
            timeout: session_timeout,
            last_zxid: 0,
            last_xid: 0,
            queued: VecDeque::new(),
            in_flight: VecDeque::new(),
            watches: Watches::default(),
            is_closing: false,
        };
        client.connect(ctx);
        client
    }

    /// Sends an operation, or queues it until there's a connection. Returns the ticket that its reply will carry.
    pub fn send(&mut self, op: Op, ctx: &mut Ctx<'_>) -> i32 {
        self.enqueue(Call::Op(Arc::new(op)), ctx)
    }

    /// Closes the session. [`ClientEvent::Closed`] follows. If the client is disconnected, the session is left to
    /// expire.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_connected() {
            self.enqueue(Call::Close, ctx);
        } else {
            if let Some(conn) = self.conn() {
                ctx.close(conn);
            }
            self.state = State::BackingOff { until: ctx.now() };
        }
        self.is_closing = true;
    }

    pub fn owns(&self, conn: ConnId) -> bool {
        self.conn() == Some(conn)
    }

    pub fn session_id(&self) -> Option<i64> {
        self.session
    }

    /// Returns `true` if the session is established on a server.
    pub fn is_connected(&self) -> bool {
        matches!(self.state, State::Connected { .. })
    }

    /// Returns `true` during a connection attempt.
    pub fn is_connecting(&self) -> bool {
        matches!(self.state, State::Connecting { .. })
    }

    /// Returns the connection that it expects to hear from, and when it will try another server.
    pub(crate) fn connection_wait(&self) -> Option<ConnectionWait> {
        match self.state {
            State::Connecting { conn, until } => Some(ConnectionWait::Handshake { conn, until }),
            State::Connected { conn, last_received_at, .. } => {
                Some(ConnectionWait::Response { conn, until: last_received_at + self.ping_interval() * 2 })
            }
            State::BackingOff { .. } | State::Closed => None,
        }
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.state {
            State::BackingOff { until } | State::Connecting { until, .. } => Some(until),
            State::Connected { last_received_at, last_sent_at, .. } => {
                Some((last_sent_at + self.ping_interval()).min(last_received_at + self.ping_interval() * 2))
            }
            State::Closed => None,
        }
    }

    /// Handles an input for the client's connection, or [`Input::Woken`].
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<ClientEvent> {
        let mut events = Vec::new();
        // Check timers first: a process that was paused sees them expire before it reads what arrived in the meantime.
        if self.next_deadline().is_some_and(|at| at <= ctx.now()) {
            match self.state {
                State::BackingOff { .. } if !self.is_closing => self.connect(ctx),
                State::Connected { last_received_at, .. }
                    if ctx.now() < last_received_at + self.ping_interval() * 2 =>
                {
                    self.transmit(PING_XID, Call::Ping, ctx);
                }
                _ => self.switch_server(&mut events, ctx),
            }
        }
        match input {
            Input::Connected(conn) if self.owns(conn) => {
                let (session, timeout, last_zxid) = (self.session.unwrap_or(0), self.timeout, self.last_zxid);
                send(conn, ZkMessage::Connect { session, timeout, last_zxid }, ctx);
            }
            Input::Received(conn, Message::ZooKeeper(message)) if self.owns(conn) => {
                self.receive(conn, &message, &mut events, ctx);
            }
            Input::Received(conn, _) | Input::Disconnected(conn) if self.owns(conn) => {
                self.switch_server(&mut events, ctx)
            }
            _ => {}
        }
        events
    }

    fn ping_interval(&self) -> SimDuration {
        SimDuration(self.timeout.0 / 3)
    }

    fn conn(&self) -> Option<ConnId> {
        match self.state {
            State::Connecting { conn, .. } | State::Connected { conn, .. } => Some(conn),
            State::BackingOff { .. } | State::Closed => None,
        }
    }

    fn connect(&mut self, ctx: &mut Ctx<'_>) {
        let conn = ctx.connect(self.servers[self.server_index].clone());
        let connect_timeout = SimDuration(self.timeout.0 / self.servers.len() as u64);
        self.state = State::Connecting { conn, until: ctx.after(connect_timeout) };
    }

    fn enqueue(&mut self, call: Call, ctx: &mut Ctx<'_>) -> i32 {
        self.last_xid += 1;
        if !self.is_closing && !matches!(self.state, State::Closed) {
            self.queued.push_back((self.last_xid, call));
            self.flush(ctx);
        }
        self.last_xid
    }

    fn flush(&mut self, ctx: &mut Ctx<'_>) {
        while self.is_connected() {
            let Some((xid, call)) = self.queued.pop_front() else { break };
            if matches!(call, Call::Op(_)) {
                self.in_flight.push_back(xid);
            }
            self.transmit(xid, call, ctx);
        }
    }

    fn transmit(&mut self, xid: i32, call: Call, ctx: &mut Ctx<'_>) {
        if let State::Connected { conn, last_sent_at, .. } = &mut self.state {
            *last_sent_at = ctx.now();
            send(*conn, ZkMessage::Request { xid, call }, ctx);
        }
    }

    /// Drops the current server and schedules a connection to the next one.
    fn switch_server(&mut self, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        let connection_loss = |xid| ClientEvent::Answered(xid, Err(ZkError::ConnectionLoss.into()));
        events.extend(self.in_flight.drain(..).map(connection_loss));
        if self.is_closing {
            return self.terminate(ClientEvent::Closed, events, ctx);
        }
        events.extend(self.is_connected().then_some(ClientEvent::Disconnected));
        if let Some(conn) = self.conn() {
            ctx.close(conn);
        }
        self.server_index = (self.server_index + 1) % self.servers.len();
        let backoff = SimDuration::from_millis(ctx.rng().below(RECONNECT_BACKOFF.as_millis()));
        let backoff = if self.server_index == self.last_server_index { backoff + RECONNECT_BACKOFF } else { backoff };
        self.state = State::BackingOff { until: ctx.after(backoff) };
    }

    fn terminate(&mut self, event: ClientEvent, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        if let Some(conn) = self.conn() {
            ctx.close(conn);
        }
        self.state = State::Closed;
        self.queued.clear();
        events.push(event);
    }

    fn receive(&mut self, conn: ConnId, message: &ZkMessage, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        if let State::Connected { last_received_at, .. } = &mut self.state {
            *last_received_at = ctx.now();
        }
        match message {
            ZkMessage::Connected { timeout: SimDuration::ZERO, .. } => {
                self.terminate(ClientEvent::Expired, events, ctx)
            }
            &ZkMessage::Connected { session, timeout } if !self.is_connected() => {
                self.session = Some(session);
                self.timeout = timeout;
                self.last_server_index = self.server_index;
                self.state = State::Connected { conn, last_received_at: ctx.now(), last_sent_at: ctx.now() };
                if self.watches != Watches::default() {
                    self.transmit(SET_WATCHES_XID, Call::SetWatches(self.watches.clone(), self.last_zxid), ctx);
                }
                self.flush(ctx);
                events.push(ClientEvent::Connected);
            }
            ZkMessage::Response { call: Call::Close, .. } => self.terminate(ClientEvent::Closed, events, ctx),
            ZkMessage::Response { xid, zxid, call: Call::Op(op), reply } => {
                assert_eq!(self.in_flight.pop_front(), Some(*xid), "responses should arrive in request order");
                self.last_zxid = *zxid;
                self.register_watch(op, reply.is_ok());
                events.push(ClientEvent::Answered(*xid, reply.clone()));
            }
            ZkMessage::Response { zxid, call: Call::SetWatches(..), .. } => self.last_zxid = *zxid,
            ZkMessage::Event(event) if self.remove_triggered_watches(event) => {
                events.push(ClientEvent::Watch(event.clone()))
            }
            _ => {}
        }
    }

    fn register_watch(&mut self, op: &Op, exists: bool) {
        let paths = match (op, exists) {
            (Op::Exists { watch: true, .. } | Op::GetData { watch: true, .. }, true) => &mut self.watches.data,
            (Op::Exists { watch: true, .. }, false) => &mut self.watches.exist,
            (Op::GetChildren { watch: true, .. }, true) => &mut self.watches.child,
            _ => return,
        };
        paths.insert(op.path().into());
    }

    /// Removes the watches that an event triggers. Returns `true` if there were any.
    fn remove_triggered_watches(&mut self, WatchEvent { kind, path }: &WatchEvent) -> bool {
        let Watches { data, exist, child } = &mut self.watches;
        let triggers_znode = *kind != WatchKind::NodeChildrenChanged;
        let triggers_children = matches!(kind, WatchKind::NodeChildrenChanged | WatchKind::NodeDeleted);
        let lists = [(data, triggers_znode), (exist, triggers_znode), (child, triggers_children)];
        lists.into_iter().filter(|(_, is_triggered)| *is_triggered).filter_map(|(paths, _)| paths.remove(path)).count()
            > 0
    }
}

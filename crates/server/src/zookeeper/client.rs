//! ZooKeeper's client: one session, over one connection at a time, to any server.
//!
//! It pings after a third of the session's timeout without sending, and gives up a server after two thirds without hearing
//! from it. Then it tries the next, with its session's id, the last zxid that it has seen, and its watches. It never decides
//! by itself that its session is over: only a server can tell it so.

use super::send;
use crate::base::{ConnId, Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Input};
use crate::wire::Message;
use crate::wire::zookeeper::{Call, Op, Reply, WatchEvent, WatchKind, Watches, ZkError, ZkMessage};
use std::collections::VecDeque;
use std::sync::Arc;

/// The client waits for up to this long before it connects again, and this long more when it has tried every server.
const RECONNECT_WAIT: SimDuration = SimDuration::from_secs(1);
const PING_XID: i32 = -2;
const SET_WATCHES_XID: i32 = -8;

/// What a client tells its owner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEvent {
    /// It has a session and a server, for the first time or again.
    Connected,
    /// It has lost its server, and looks for another. What was in flight has been answered with `ConnectionLoss`.
    Disconnected,
    /// Its session is over. It answers nothing more.
    Expired,
    /// The reply to the operation with this ticket.
    Answered(i32, Reply),
    /// A watch fires.
    Watch(WatchEvent),
    /// It is closed, as its owner has asked.
    Closed,
}

/// A client of ZooKeeper.
#[derive(Clone, Debug)]
pub struct ZooKeeperClient {
    /// In the order in which it tries them.
    servers: Arc<[Endpoint]>,
    /// The one that it has, or tries next.
    server: usize,
    /// The one that it had last: coming back to it, it has tried them all.
    last_server: usize,
    state: State,
    session: Option<i64>,
    timeout: SimDuration,
    last_zxid: i64,
    last_xid: i32,
    /// What waits for a connection, by xid.
    queued: VecDeque<(i32, Call)>,
    /// The xids of the operations that are sent and have no answer.
    in_flight: VecDeque<i32>,
    watches: Watches,
    is_closing: bool,
}

#[derive(Clone, Copy, Debug)]
enum State {
    Waiting { until: SimTime },
    Connecting { conn: ConnId, until: SimTime },
    Connected { conn: ConnId, heard_at: SimTime, sent_at: SimTime },
    Ended,
}

impl ZooKeeperClient {
    /// A client that begins to connect to one of `servers`, of which there is one at least.
    pub fn new(mut servers: Vec<Endpoint>, session_timeout: SimDuration, ctx: &mut Ctx<'_>) -> Self {
        assert!(!servers.is_empty(), "a client has a server to ask");
        for index in 1..servers.len() {
            servers.swap(index, ctx.rng().below(index as u64 + 1) as usize);
        }
        let mut client = Self {
            servers: servers.into(),
            server: 0,
            last_server: 0,
            state: State::Ended,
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

    /// Sends an operation, now or as soon as there is a connection. Its answer will have the ticket that this gives.
    pub fn send(&mut self, op: Op, ctx: &mut Ctx<'_>) -> i32 {
        self.call(Call::Op(Arc::new(op)), ctx)
    }

    /// Ends the session. [`ClientEvent::Closed`] follows. Without a server the session is left to expire.
    pub fn close(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_connected() {
            self.call(Call::Close, ctx);
        } else {
            self.conn().into_iter().for_each(|conn| ctx.close(conn));
            self.state = State::Waiting { until: ctx.now() };
        }
        self.is_closing = true;
    }

    /// Whether a connection is its own.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.conn() == Some(conn)
    }

    /// Its session, once it has one.
    pub fn session_id(&self) -> Option<i64> {
        self.session
    }

    /// Whether a server has taken its session.
    pub fn is_connected(&self) -> bool {
        matches!(self.state, State::Connected { .. })
    }

    /// Whether it is in the middle of a try to connect.
    pub fn is_connecting(&self) -> bool {
        matches!(self.state, State::Connecting { .. })
    }

    /// When it wants to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.state {
            State::Waiting { until } | State::Connecting { until, .. } => Some(until),
            State::Connected { heard_at, sent_at, .. } => {
                Some((sent_at + self.third()).min(heard_at + self.third() * 2))
            }
            State::Ended => None,
        }
    }

    /// Takes an input about its connection, or [`Input::Woken`].
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<ClientEvent> {
        let mut events = Vec::new();
        // Time comes first: a process that stood still finds its timers run out before it reads what has come meanwhile.
        if self.next_deadline().is_some_and(|at| at <= ctx.now()) {
            match self.state {
                State::Waiting { .. } if !self.is_closing => self.connect(ctx),
                State::Connected { heard_at, .. } if ctx.now() < heard_at + self.third() * 2 => {
                    self.transmit(PING_XID, Call::Ping, ctx);
                }
                _ => self.give_up(&mut events, ctx),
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
            Input::Received(conn, _) | Input::Disconnected(conn) if self.owns(conn) => self.give_up(&mut events, ctx),
            _ => {}
        }
        events
    }

    fn third(&self) -> SimDuration {
        SimDuration(self.timeout.0 / 3)
    }

    fn conn(&self) -> Option<ConnId> {
        match self.state {
            State::Connecting { conn, .. } | State::Connected { conn, .. } => Some(conn),
            State::Waiting { .. } | State::Ended => None,
        }
    }

    fn connect(&mut self, ctx: &mut Ctx<'_>) {
        let conn = ctx.connect(self.servers[self.server].clone());
        let share = SimDuration(self.timeout.0 / self.servers.len() as u64);
        self.state = State::Connecting { conn, until: ctx.after(share) };
    }

    fn call(&mut self, call: Call, ctx: &mut Ctx<'_>) -> i32 {
        self.last_xid += 1;
        if !self.is_closing && !matches!(self.state, State::Ended) {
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
        if let State::Connected { conn, sent_at, .. } = &mut self.state {
            *sent_at = ctx.now();
            send(*conn, ZkMessage::Request { xid, call }, ctx);
        }
    }

    /// Leaves its server, and plans to try the next.
    fn give_up(&mut self, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        let lost = |xid| ClientEvent::Answered(xid, Err(ZkError::ConnectionLoss.into()));
        events.extend(self.in_flight.drain(..).map(lost));
        if self.is_closing {
            return self.end(ClientEvent::Closed, events, ctx);
        }
        events.extend(self.is_connected().then_some(ClientEvent::Disconnected));
        self.conn().into_iter().for_each(|conn| ctx.close(conn));
        self.server = (self.server + 1) % self.servers.len();
        let wait = SimDuration::from_millis(ctx.rng().below(RECONNECT_WAIT.as_millis()));
        let wait = if self.server == self.last_server { wait + RECONNECT_WAIT } else { wait };
        self.state = State::Waiting { until: ctx.after(wait) };
    }

    fn end(&mut self, how: ClientEvent, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        self.conn().into_iter().for_each(|conn| ctx.close(conn));
        self.state = State::Ended;
        self.queued.clear();
        events.push(how);
    }

    fn receive(&mut self, conn: ConnId, message: &ZkMessage, events: &mut Vec<ClientEvent>, ctx: &mut Ctx<'_>) {
        if let State::Connected { heard_at, .. } = &mut self.state {
            *heard_at = ctx.now();
        }
        match message {
            ZkMessage::Connected { timeout: SimDuration::ZERO, .. } => self.end(ClientEvent::Expired, events, ctx),
            &ZkMessage::Connected { session, timeout } if !self.is_connected() => {
                (self.session, self.timeout, self.last_server) = (Some(session), timeout, self.server);
                self.state = State::Connected { conn, heard_at: ctx.now(), sent_at: ctx.now() };
                if self.watches != Watches::default() {
                    self.transmit(SET_WATCHES_XID, Call::SetWatches(self.watches.clone(), self.last_zxid), ctx);
                }
                self.flush(ctx);
                events.push(ClientEvent::Connected);
            }
            ZkMessage::Response { call: Call::Close, .. } => self.end(ClientEvent::Closed, events, ctx),
            ZkMessage::Response { xid, zxid, call: Call::Op(op), reply } => {
                assert_eq!(self.in_flight.pop_front(), Some(*xid), "answers come in the order of the requests");
                self.last_zxid = *zxid;
                self.note_watch(op, reply.is_ok());
                events.push(ClientEvent::Answered(*xid, reply.clone()));
            }
            ZkMessage::Response { zxid, call: Call::SetWatches(..), .. } => self.last_zxid = *zxid,
            ZkMessage::Event(event) if self.forget_watch(event) => events.push(ClientEvent::Watch(event.clone())),
            _ => {}
        }
    }

    fn note_watch(&mut self, op: &Op, exists: bool) {
        let paths = match (op, exists) {
            (Op::Exists { watch: true, .. } | Op::GetData { watch: true, .. }, true) => &mut self.watches.data,
            (Op::Exists { watch: true, .. }, false) => &mut self.watches.exist,
            (Op::GetChildren { watch: true, .. }, true) => &mut self.watches.child,
            _ => return,
        };
        paths.insert(op.path().into());
    }

    /// Forgets the watches that an event ends; whether there were any.
    fn forget_watch(&mut self, WatchEvent { kind, path }: &WatchEvent) -> bool {
        let Watches { data, exist, child } = &mut self.watches;
        let of_znode = *kind != WatchKind::NodeChildrenChanged;
        let of_children = matches!(kind, WatchKind::NodeChildrenChanged | WatchKind::NodeDeleted);
        let lists = [(data, of_znode), (exist, of_znode), (child, of_children)];
        lists.into_iter().filter(|(_, ends)| *ends).filter_map(|(paths, _)| paths.remove(path)).count() > 0
    }
}

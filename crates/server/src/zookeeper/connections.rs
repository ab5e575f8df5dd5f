//! A server's client connections, with their sessions, request queues, and watches.
//!
//! Writes go to the leader immediately, but responses must stay in request order, so a read waits for earlier writes.
//! Watches belong to the connection and are dropped with it. The client sets them again when it reconnects.

use super::tree::Tree;
use super::{TICK, send};
use crate::base::{ConnId, OrdSet, SimDuration, SortedMap, SortedSet};
use crate::machine::{Ctx, Fact, ZooKeeperFact};
use crate::wire::zookeeper::{
    Call, Change, Op, Peer, Reply, Transaction, WatchEvent, WatchKind, Watches, ZkMessage, ZkOpResult,
};
use std::collections::VecDeque;

/// A watch registered on a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Watch<'a> {
    pub session: i64,
    pub path: &'a str,
    /// `true` for a child watch, and `false` for a watch on the znode itself.
    pub is_of_children: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Connections {
    by_conn: SortedMap<ConnId, Connection>,
    /// The sessions that have been active since the last report to the leader.
    touched_sessions: SortedSet<i64>,
    last_session_id: i64,
}

#[derive(Clone, Debug, Default)]
struct Connection {
    session: i64,
    timeout: SimDuration,
    /// Requests that have no response yet, with their xids. The first one is always a write.
    pending_requests: VecDeque<(i32, Call)>,
    data_watches: OrdSet<String>,
    child_watches: OrdSet<String>,
}

impl Connections {
    /// Initializes session IDs for a new process. They start with the server ID and the time, which makes them unique.
    pub(super) fn init_session_ids(&mut self, server: i32, wall_clock_ms: i64) {
        let first = (i64::from(server) << 56) | ((wall_clock_ms & 0xff_ffff_ffff) << 16);
        self.last_session_id = self.last_session_id.max(first - 1);
    }

    /// Removes and returns all connections.
    pub(super) fn clear(&mut self) -> Vec<ConnId> {
        self.touched_sessions.clear();
        std::mem::take(&mut self.by_conn).into_keys().collect()
    }

    pub(super) fn handle_disconnect(&mut self, conn: ConnId) {
        self.by_conn.remove(&conn);
    }

    pub(super) fn take_touched_sessions(&mut self) -> Vec<i64> {
        std::mem::take(&mut self.touched_sessions).into_iter().collect()
    }

    pub(super) fn connection_of(&self, session: i64) -> Option<ConnId> {
        self.by_conn.iter().find(|(_, connection)| connection.session == session).map(|(conn, _)| *conn)
    }

    pub(super) fn watches(&self) -> Vec<Watch<'_>> {
        let mut watches = Vec::new();
        for Connection { session, data_watches, child_watches, .. } in self.by_conn.values() {
            for (paths, is_child_watch) in [(data_watches, false), (child_watches, true)] {
                watches.extend(paths.iter().map(|path| Watch {
                    session: *session,
                    path,
                    is_of_children: is_child_watch,
                }));
            }
        }
        watches
    }

    /// Handles a client's message. Returns the request to forward to the leader, if any.
    pub(super) fn receive(
        &mut self,
        conn: ConnId,
        message: &ZkMessage,
        tree: &Tree,
        ctx: &mut Ctx<'_>,
    ) -> Option<Peer> {
        match (message, self.by_conn.get_mut(&conn)) {
            // Don't serve a client that has already seen a newer state than this server's.
            (&ZkMessage::Connect { session, timeout, last_zxid }, None) if last_zxid <= tree.zxid() => {
                let timeout = timeout.clamp(TICK * 2, TICK * 20);
                let is_new = session == 0;
                self.last_session_id += i64::from(is_new);
                let session = if is_new { self.last_session_id } else { session };
                self.close(session, ctx);
                self.by_conn.insert(conn, Connection { session, timeout, ..Connection::default() });
                Some(if is_new { Peer::Request(session, 0, Change::Open(timeout)) } else { Peer::Revalidate(session) })
            }
            (ZkMessage::Request { xid, call }, Some(connection)) => {
                self.touched_sessions.insert(connection.session);
                connection.pending_requests.push_back((*xid, call.clone()));
                connection.respond_to_reads(conn, tree, ctx);
                required_change(call).map(|change| Peer::Request(connection.session, *xid, change))
            }
            _ => {
                self.by_conn.remove(&conn);
                ctx.close(conn);
                None
            }
        }
    }

    /// Applies the leader's decision about a session.
    pub(super) fn handle_session_decision(&mut self, verdict: &Peer, ctx: &mut Ctx<'_>) {
        match *verdict {
            Peer::Revalidated(session, is_open) => self.send_connect_response(session, is_open, ctx),
            Peer::Moved(session) => self.close(session, ctx),
            _ => {}
        }
    }

    fn send_connect_response(&mut self, session: i64, is_open: bool, ctx: &mut Ctx<'_>) {
        let Some(conn) = self.connection_of(session) else { return };
        if is_open {
            send(conn, ZkMessage::Connected { session, timeout: self.by_conn[&conn].timeout }, ctx);
        } else {
            send(conn, ZkMessage::Connected { session: 0, timeout: SimDuration::ZERO }, ctx);
            self.close(session, ctx);
        }
    }

    fn close(&mut self, session: i64, ctx: &mut Ctx<'_>) {
        if let Some(conn) = self.connection_of(session) {
            self.by_conn.remove(&conn);
            ctx.close(conn);
        }
    }

    /// Notifies the clients that are watching for `event`, and removes those watches.
    pub(super) fn trigger_watches(&mut self, event: &WatchEvent, ctx: &mut Ctx<'_>) {
        let triggers_data = event.kind != WatchKind::NodeChildrenChanged;
        let triggers_children = matches!(event.kind, WatchKind::NodeChildrenChanged | WatchKind::NodeDeleted);
        for (conn, connection) in self.by_conn.iter_mut() {
            let had_data = triggers_data && connection.data_watches.remove(&event.path).is_some();
            let had_children = triggers_children && connection.child_watches.remove(&event.path).is_some();
            if had_data || had_children {
                connection.notify(*conn, event.clone(), ctx);
            }
        }
    }

    /// Responds to an applied transaction's client if it's connected to this server.
    pub(super) fn handle_applied_transaction(
        &mut self,
        transaction: &Transaction,
        reply: Reply,
        tree: &Tree,
        ctx: &mut Ctx<'_>,
    ) {
        let Transaction { zxid, session, xid, .. } = *transaction;
        let Some(conn) = self.connection_of(session) else { return };
        let connection = self.by_conn.get_mut(&conn).expect("the connection was found above");
        if connection.pending_requests.front().is_some_and(|(first, _)| *first == xid) {
            let (_, call) = connection.pending_requests.pop_front().expect("the queue was checked above");
            send(conn, ZkMessage::Response { xid, zxid, call, reply }, ctx);
        }
        match transaction.change {
            Change::Open(_) => self.send_connect_response(session, true, ctx),
            Change::Close | Change::Expire(_) => self.close(session, ctx),
            Change::Write(_) => connection.respond_to_reads(conn, tree, ctx),
        }
    }
}

/// Returns the transaction that a call needs, or `None` if the server can respond locally.
fn required_change(call: &Call) -> Option<Change> {
    match call {
        Call::Op(op) if op.is_write() => Some(Change::Write(op.clone())),
        Call::Close => Some(Change::Close),
        _ => None,
    }
}

impl Connection {
    /// Responds to queued requests up to the next write.
    fn respond_to_reads(&mut self, conn: ConnId, tree: &Tree, ctx: &mut Ctx<'_>) {
        while self.pending_requests.front().is_some_and(|(_, call)| required_change(call).is_none()) {
            let (xid, call) = self.pending_requests.pop_front().expect("the queue was checked above");
            let reply = match &call {
                Call::Op(op) => self.read(op, tree),
                Call::SetWatches(watches, last_seen_zxid) => {
                    self.set_watches(conn, (watches, *last_seen_zxid), tree, ctx);
                    Ok(ZkOpResult::Done)
                }
                Call::Ping | Call::Close => Ok(ZkOpResult::Done),
            };
            send(conn, ZkMessage::Response { xid, zxid: tree.zxid(), call, reply }, ctx);
        }
    }

    fn read(&mut self, op: &Op, tree: &Tree) -> Reply {
        let reply = tree.read(op);
        match (op, &reply) {
            (Op::Exists { path, watch: true }, _) | (Op::GetData { path, watch: true }, Ok(_)) => {
                self.data_watches.insert(path.clone());
            }
            (Op::GetChildren { path, watch: true }, Ok(_)) => {
                self.child_watches.insert(path.clone());
            }
            _ => {}
        }
        reply
    }

    /// Restores a reconnecting client's watches. A watch fires immediately if its znode has changed since the client's
    /// last seen zxid.
    fn set_watches(
        &mut self,
        conn: ConnId,
        (watches, last_seen_zxid): (&Watches, i64),
        tree: &Tree,
        ctx: &mut Ctx<'_>,
    ) {
        use WatchKind::{NodeChildrenChanged, NodeCreated, NodeDataChanged, NodeDeleted};
        let lists =
            [(&watches.data, NodeDataChanged), (&watches.exist, NodeCreated), (&watches.child, NodeChildrenChanged)];
        for (paths, awaited) in lists {
            for path in paths.iter().cloned() {
                let missed = match (awaited, tree.get(&path)) {
                    (NodeCreated, znode) => znode.map(|_| NodeCreated),
                    (_, None) => Some(NodeDeleted),
                    (NodeChildrenChanged, Some(znode)) => (znode.stat.pzxid > last_seen_zxid).then_some(awaited),
                    (_, Some(znode)) => (znode.stat.mzxid > last_seen_zxid).then_some(awaited),
                };
                match missed {
                    Some(kind) => self.notify(conn, WatchEvent { kind, path }, ctx),
                    None if awaited == NodeChildrenChanged => {
                        self.child_watches.insert(path);
                    }
                    None => {
                        self.data_watches.insert(path);
                    }
                }
            }
        }
    }

    fn notify(&self, conn: ConnId, event: WatchEvent, ctx: &mut Ctx<'_>) {
        ctx.fact(Fact::ZooKeeper(ZooKeeperFact::WatchFired { session: self.session.into(), event: event.clone() }));
        send(conn, ZkMessage::Event(event), ctx);
    }
}

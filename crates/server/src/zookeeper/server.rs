//! A ZooKeeper server process, which passes each input to its current role and switches between roles.

use super::connections::{Connections, Watch};
use super::election::Election;
use super::follower::Follower;
use super::leader::Leader;
use super::replica::{NextRole, Replica};
use super::send_peer;
use super::tree::Tree;
use crate::base::{ConnId, Countdown, Endpoint, SimDuration, SimTime};
use crate::machine::{Ctx, Fact, Input, ZooKeeperFact};
use crate::wire::Message;
use crate::wire::zookeeper::{Peer, ZkElectionState, ZkMessage};
use std::collections::VecDeque;
use std::fmt;

/// One server in an ensemble, including its on-disk state.
#[derive(Clone, Debug)]
pub struct ZooKeeperServer {
    replica: Replica,
    state: State,
    /// The round of the last election that the server took part in.
    round: u64,
}

#[derive(Clone, Debug)]
enum State {
    Down,
    Looking(Election),
    Following(Follower),
    Leading(Leader),
}

/// A server's role as its clients see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The process isn't running.
    Down,
    /// Voting, or not yet synced with a majority. Doesn't serve clients.
    Looking,
    /// Serves reads and forwards writes to the leader.
    Follower,
    /// Orders all writes.
    Leader,
    /// The only server in the ensemble.
    Standalone,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Down => "down",
            Self::Looking => "looking",
            Self::Follower => "follower",
            Self::Leader => "leader",
            Self::Standalone => "standalone",
        })
    }
}

/// One server's view of an open session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionInfo {
    pub id: i64,
    pub timeout: SimDuration,
    /// The time from the session's last activity to its expiration. Only the leader tracks this.
    pub countdown: Option<Countdown>,
    /// Whether the session's client is connected to this server.
    pub is_connected: bool,
}

impl ZooKeeperServer {
    /// Creates server `id` (starting at 1) with an empty disk, in an ensemble that listens on `servers`.
    pub fn new(id: i32, servers: &[Endpoint]) -> Self {
        let replica = Replica {
            id,
            servers: servers.into(),
            tree: Tree::default(),
            proposed: VecDeque::new(),
            accepted_epoch: 0,
            current_epoch: 0,
            clients: Connections::default(),
        };
        Self { replica, state: State::Down, round: 0 }
    }

    /// Returns `myid`.
    pub fn id(&self) -> i32 {
        self.replica.id
    }

    pub fn address(&self) -> Endpoint {
        self.replica.address_of(self.id())
    }

    pub fn role(&self) -> Role {
        match &self.state {
            State::Down => Role::Down,
            State::Leading(_) if self.replica.servers.len() == 1 => Role::Standalone,
            State::Leading(leader) if leader.is_serving() => Role::Leader,
            State::Following(follower) if follower.is_serving => Role::Follower,
            _ => Role::Looking,
        }
    }

    /// Returns `true` if the server accepts clients.
    pub fn is_serving(&self) -> bool {
        !matches!(self.role(), Role::Down | Role::Looking)
    }

    /// Returns the server that this one votes for or follows, or its own ID if it's the leader.
    pub fn choice(&self) -> Option<i32> {
        match &self.state {
            State::Down => None,
            State::Looking(election) => Some(election.vote.server),
            State::Following(follower) => Some(follower.leader),
            State::Leading(_) => Some(self.id()),
        }
    }

    /// Returns the epoch of the last leader that the server synced with.
    pub fn epoch(&self) -> i64 {
        self.replica.current_epoch
    }

    /// Returns the zxid of the last logged transaction, even if it isn't committed.
    pub fn last_zxid(&self) -> i64 {
        self.replica.last_zxid()
    }

    pub fn tree(&self) -> &Tree {
        &self.replica.tree
    }

    /// Returns the open sessions.
    pub fn sessions(&self) -> Vec<SessionInfo> {
        let info = |(id, timeout)| {
            let countdown = if let State::Leading(leader) = &self.state { leader.countdown(id) } else { None };
            SessionInfo { id, timeout, countdown, is_connected: self.connection_of(id).is_some() }
        };
        self.tree().sessions().map(info).collect()
    }

    /// Returns the session's connection if its client is connected to this server.
    pub fn connection_of(&self, session: i64) -> Option<ConnId> {
        self.replica.clients.connection_of(session)
    }

    /// Returns the watches of this server's clients.
    pub fn watches(&self) -> Vec<Watch<'_>> {
        self.replica.clients.watches()
    }

    /// Handles any kind of process exit. The disk is preserved.
    pub fn end(&mut self) {
        self.state = State::Down;
        self.round = 0;
        self.replica.clients.clear();
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        match &self.state {
            State::Down => None,
            State::Looking(election) => Some(election.next_deadline()),
            State::Following(follower) => Some(follower.leader_deadline),
            State::Leading(leader) => leader.next_deadline(),
        }
    }

    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        // Check timers first: a process that was paused sees them expire before it reads what arrived in the meantime.
        if self.next_deadline().is_some_and(|at| at <= ctx.now()) {
            let next = match &mut self.state {
                State::Looking(election) => election.handle_timeout(&self.replica, ctx),
                State::Leading(leader) => leader.handle_timeout(&mut self.replica, ctx),
                State::Following(_) | State::Down => Some(NextRole::Look),
            };
            self.change_role(next, ctx);
        }
        let next = self.dispatch_input(input, ctx);
        self.change_role(next, ctx);
    }

    fn dispatch_input(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Option<NextRole> {
        let replica = &mut self.replica;
        match (input, &mut self.state) {
            (Input::Started, _) => {
                replica.clients.init_session_ids(replica.id, ctx.wall_clock_ms());
                return Some(if replica.servers.len() == 1 { NextRole::Lead } else { NextRole::Look });
            }
            (Input::Connected(conn), State::Looking(election)) => election.handle_connect(conn, replica, ctx),
            (Input::Connected(conn), State::Following(follower)) if conn == follower.conn => {
                follower.handle_connect(replica, ctx)
            }
            (Input::Disconnected(conn), state) => {
                replica.clients.handle_disconnect(conn);
                match state {
                    State::Looking(election) => election.handle_disconnect(conn),
                    State::Following(follower) if conn == follower.conn => return Some(NextRole::Look),
                    State::Leading(leader) => return leader.handle_disconnect(conn, replica),
                    _ => {}
                }
            }
            (Input::Received(conn, Message::ZooKeeper(message)), _) => match &*message {
                ZkMessage::Peer(message) => return self.handle_peer_message(conn, message, ctx),
                message => self.handle_client_message(conn, message, ctx),
            },
            // The peer is using a different protocol.
            (Input::Received(conn, _), _) => ctx.close(conn),
            _ => {}
        }
        None
    }

    fn handle_peer_message(&mut self, conn: ConnId, message: &Peer, ctx: &mut Ctx<'_>) -> Option<NextRole> {
        let id = self.id();
        match (message, &mut self.state) {
            (&Peer::Notification(from, peer_state), State::Looking(election)) => {
                return election.handle_notification(conn, (from, peer_state), &self.replica, ctx);
            }
            (Peer::Notification(_, ZkElectionState::Looking(..)), State::Following(follower)) => {
                send_peer(conn, Peer::Notification(id, ZkElectionState::Following(follower.leader)), ctx);
            }
            (Peer::Notification(_, ZkElectionState::Looking(..)), State::Leading(_)) => {
                send_peer(conn, Peer::Notification(id, ZkElectionState::Leading), ctx);
            }
            (Peer::Notification(..), _) => {}
            // The other server finished the election first.
            (Peer::FollowerInfo(..), State::Looking(election)) if election.vote.server == id => {
                self.change_role(Some(NextRole::Lead), ctx);
                return self.handle_peer_message(conn, message, ctx);
            }
            (_, State::Leading(leader)) => return leader.receive(conn, message, &mut self.replica, ctx),
            (_, State::Following(follower)) if conn == follower.conn => {
                return follower.receive(message, &mut self.replica, ctx);
            }
            _ => ctx.close(conn),
        }
        None
    }

    fn handle_client_message(&mut self, conn: ConnId, message: &ZkMessage, ctx: &mut Ctx<'_>) {
        if !self.is_serving() {
            return ctx.close(conn);
        }
        let replica = &mut self.replica;
        let request = replica.clients.receive(conn, message, &replica.tree, ctx);
        match (&mut self.state, request) {
            (State::Following(follower), Some(request)) => send_peer(follower.conn, request, ctx),
            (State::Leading(leader), request) => {
                leader.touch_sessions(&replica.clients.take_touched_sessions(), ctx.now());
                if let Some(decision) =
                    request.and_then(|request| leader.handle_forwarded_request(replica.id, &request, replica, ctx))
                {
                    replica.clients.handle_session_decision(&decision, ctx);
                }
            }
            _ => {}
        }
    }

    /// Switches to the `next` role, if any, and closes all connections from the old role.
    fn change_role(&mut self, next: Option<NextRole>, ctx: &mut Ctx<'_>) {
        let Some(next) = next else { return };
        let stops_serving = self.is_serving();
        let peer_conns = match &self.state {
            State::Down => Vec::new(),
            State::Looking(election) => {
                self.round = election.round;
                election.connections()
            }
            State::Following(follower) => vec![follower.conn],
            State::Leading(leader) => leader.connections(),
        };
        for conn in peer_conns.into_iter().chain(self.replica.clients.clear()) {
            ctx.close(conn);
        }
        self.state = match next {
            NextRole::Look => {
                ctx.fact(Fact::ZooKeeper(ZooKeeperFact::Looking { stops_serving }));
                State::Looking(Election::new(self.round + 1, &self.replica, ctx))
            }
            NextRole::Follow(leader) => State::Following(Follower::new(leader, &self.replica, ctx)),
            NextRole::Lead => State::Leading(Leader::new(&mut self.replica, ctx)),
        };
    }
}

//! Leader election for a server that has no leader.
//!
//! A server votes for itself, and switches its vote whenever it hears of a better candidate. Its election ends when a
//! majority agrees and no better vote arrives for a short time. The result is only a good guess: a candidate that is
//! behind, or that doesn't really have a majority, fails when it tries to lead.

use super::replica::{NextRole, Replica};
use super::send_peer;
use crate::base::{ConnId, SimDuration, SimTime, SortedMap};
use crate::machine::Ctx;
use crate::wire::zookeeper::{Peer, Vote, ZkElectionState};

/// How long a server waits for a better vote once a majority agrees. Also the initial timeout for receiving any vote.
const FINALIZE_WAIT: SimDuration = SimDuration::from_millis(200);
/// The timeout for receiving votes doubles up to this limit.
const MAX_NOTIFICATION_INTERVAL: SimDuration = SimDuration::from_secs(60);
/// `cnxTimeout`.
const CONNECT_TIMEOUT: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
pub(super) struct Election {
    pub(super) round: u64,
    pub(super) vote: Vote,
    /// The other servers' votes in this round.
    votes: SortedMap<i32, Vote>,
    /// Connections to the other servers.
    peers: SortedMap<i32, PeerConnection>,
    notification_timeout: SimDuration,
    /// When to resend the vote.
    resend_at: SimTime,
    decide_at: Option<SimTime>,
}

#[derive(Clone, Copy, Debug)]
struct PeerConnection {
    conn: ConnId,
    /// The connection deadline, or `None` once connected.
    connect_deadline: Option<SimTime>,
}

impl Election {
    pub(super) fn new(round: u64, replica: &Replica, ctx: &mut Ctx<'_>) -> Self {
        let mut election = Self {
            round,
            vote: replica.vote(),
            votes: SortedMap::new(),
            peers: SortedMap::new(),
            notification_timeout: FINALIZE_WAIT,
            resend_at: ctx.after(FINALIZE_WAIT),
            decide_at: None,
        };
        election.broadcast_vote(replica, ctx);
        election
    }

    pub(super) fn connections(&self) -> Vec<ConnId> {
        self.peers.values().map(|link| link.conn).collect()
    }

    pub(super) fn next_deadline(&self) -> SimTime {
        self.decide_at.unwrap_or(self.resend_at)
    }

    pub(super) fn handle_timeout(&mut self, replica: &Replica, ctx: &mut Ctx<'_>) -> Option<NextRole> {
        if self.decide_at.is_some() {
            return Some(if self.vote.server == replica.id {
                NextRole::Lead
            } else {
                NextRole::Follow(self.vote.server)
            });
        }
        self.notification_timeout = (self.notification_timeout * 2).min(MAX_NOTIFICATION_INTERVAL);
        self.resend_at = ctx.after(self.notification_timeout);
        self.broadcast_vote(replica, ctx);
        None
    }

    pub(super) fn handle_connect(&mut self, conn: ConnId, replica: &Replica, ctx: &mut Ctx<'_>) {
        let Some(peer) = self.peers.values_mut().find(|peer| peer.conn == conn) else { return };
        peer.connect_deadline = None;
        self.send_vote(conn, replica, ctx);
    }

    pub(super) fn handle_disconnect(&mut self, conn: ConnId) {
        self.peers.retain(|_, link| link.conn != conn);
    }

    /// Counts a peer's vote in ZooKeeper's leader election, and adopts it if it's better.
    pub(super) fn handle_notification(
        &mut self,
        conn: ConnId,
        (from, peer_state): (i32, ZkElectionState),
        replica: &Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<NextRole> {
        let (round, vote) = match peer_state {
            ZkElectionState::Leading => return Some(NextRole::Follow(from)),
            // Only trust the leader itself. A follower may not have noticed that its leader is gone.
            ZkElectionState::Following(_) => return None,
            ZkElectionState::Looking(round, vote) => (round, vote),
        };
        self.notification_timeout = FINALIZE_WAIT;
        self.resend_at = ctx.after(FINALIZE_WAIT);
        if (round, vote) > (self.round, self.vote) {
            if round > self.round {
                self.votes.clear();
            }
            self.round = round;
            self.vote = vote.max(replica.vote());
            self.decide_at = None;
            self.broadcast_vote(replica, ctx);
        } else if (round, vote) < (self.round, self.vote) {
            self.send_vote(conn, replica, ctx);
        }
        if round == self.round {
            self.votes.insert(from, vote);
        }
        if 1 + self.votes.values().filter(|vote| **vote == self.vote).count() >= replica.majority() {
            self.decide_at.get_or_insert(ctx.after(FINALIZE_WAIT));
        }
        None
    }

    fn send_vote(&self, conn: ConnId, replica: &Replica, ctx: &mut Ctx<'_>) {
        send_peer(conn, Peer::Notification(replica.id, ZkElectionState::Looking(self.round, self.vote)), ctx);
    }

    /// Sends this server's vote to all other servers, connecting first where needed.
    fn broadcast_vote(&mut self, replica: &Replica, ctx: &mut Ctx<'_>) {
        for server in (1..=replica.servers.len() as i32).filter(|server| *server != replica.id) {
            match self.peers.get(&server).copied() {
                Some(PeerConnection { conn, connect_deadline: None }) => self.send_vote(conn, replica, ctx),
                Some(PeerConnection { connect_deadline: Some(until), .. }) if ctx.now() < until => {}
                stale => {
                    if let Some(link) = stale {
                        ctx.close(link.conn);
                    }
                    let conn = ctx.connect(replica.address_of(server));
                    self.peers
                        .insert(server, PeerConnection { conn, connect_deadline: Some(ctx.after(CONNECT_TIMEOUT)) });
                }
            }
        }
    }
}

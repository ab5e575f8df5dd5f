//! A server without a leader looks for one.
//!
//! It votes for itself, and changes its vote whenever it hears of a better candidate. When a majority agrees and nothing
//! better comes for a moment, the election is over for it. The result is only a good guess: a candidate that is behind,
//! or that has no majority after all, fails when it tries to lead.

use super::replica::{Next, Replica};
use super::send_peer;
use crate::base::{ConnId, SimDuration, SimTime, SortedMap};
use crate::machine::Ctx;
use crate::wire::zookeeper::{Peer, Stance, Vote};

/// How long a server waits for a better vote when a majority agrees, and at first for any vote.
const FINALIZE_WAIT: SimDuration = SimDuration::from_millis(200);
/// The wait for votes doubles up to this.
const LONGEST_WAIT: SimDuration = SimDuration::from_secs(60);
/// `cnxTimeout`.
const CONNECT_TIMEOUT: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
pub(super) struct Election {
    pub(super) round: u64,
    pub(super) vote: Vote,
    /// The others' votes in this round.
    votes: SortedMap<i32, Vote>,
    /// Its connections to the others.
    links: SortedMap<i32, Link>,
    wait: SimDuration,
    /// When it sends its vote again.
    ask_at: SimTime,
    decide_at: Option<SimTime>,
}

#[derive(Clone, Copy, Debug)]
struct Link {
    conn: ConnId,
    /// Until when it may take to connect; none when it stands.
    connects_until: Option<SimTime>,
}

impl Election {
    pub(super) fn new(round: u64, replica: &Replica, ctx: &mut Ctx<'_>) -> Self {
        let mut election = Self {
            round,
            vote: replica.vote(),
            votes: SortedMap::new(),
            links: SortedMap::new(),
            wait: FINALIZE_WAIT,
            ask_at: ctx.after(FINALIZE_WAIT),
            decide_at: None,
        };
        election.tell_all(replica, ctx);
        election
    }

    pub(super) fn connections(&self) -> Vec<ConnId> {
        self.links.values().map(|link| link.conn).collect()
    }

    pub(super) fn next_deadline(&self) -> SimTime {
        self.decide_at.unwrap_or(self.ask_at)
    }

    /// Its deadline has come.
    pub(super) fn wake(&mut self, replica: &Replica, ctx: &mut Ctx<'_>) -> Option<Next> {
        if self.decide_at.is_some() {
            return Some(if self.vote.server == replica.id { Next::Lead } else { Next::Follow(self.vote.server) });
        }
        self.wait = (self.wait * 2).min(LONGEST_WAIT);
        self.ask_at = ctx.after(self.wait);
        self.tell_all(replica, ctx);
        None
    }

    pub(super) fn connected(&mut self, conn: ConnId, replica: &Replica, ctx: &mut Ctx<'_>) {
        let Some(link) = self.links.values_mut().find(|link| link.conn == conn) else { return };
        link.connects_until = None;
        self.tell(conn, replica, ctx);
    }

    pub(super) fn disconnected(&mut self, conn: ConnId) {
        self.links.retain(|_, link| link.conn != conn);
    }

    /// Another server says where it stands.
    pub(super) fn hear(
        &mut self,
        conn: ConnId,
        (from, stance): (i32, Stance),
        replica: &Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<Next> {
        let (round, vote) = match stance {
            Stance::Leading => return Some(Next::Follow(from)),
            // Only the leader's own word counts: this one may not know yet that it is gone.
            Stance::Following(_) => return None,
            Stance::Looking(round, vote) => (round, vote),
        };
        (self.wait, self.ask_at) = (FINALIZE_WAIT, ctx.after(FINALIZE_WAIT));
        if (round, vote) > (self.round, self.vote) {
            if round > self.round {
                self.votes.clear();
            }
            (self.round, self.vote, self.decide_at) = (round, vote.max(replica.vote()), None);
            self.tell_all(replica, ctx);
        } else if (round, vote) < (self.round, self.vote) {
            self.tell(conn, replica, ctx);
        }
        if round == self.round {
            self.votes.insert(from, vote);
        }
        if 1 + self.votes.values().filter(|vote| **vote == self.vote).count() >= replica.majority() {
            self.decide_at.get_or_insert(ctx.after(FINALIZE_WAIT));
        }
        None
    }

    fn tell(&self, conn: ConnId, replica: &Replica, ctx: &mut Ctx<'_>) {
        send_peer(conn, Peer::Notification(replica.id, Stance::Looking(self.round, self.vote)), ctx);
    }

    /// Sends its vote to all others, or connects in order to.
    fn tell_all(&mut self, replica: &Replica, ctx: &mut Ctx<'_>) {
        for server in (1..=replica.servers.len() as i32).filter(|server| *server != replica.id) {
            match self.links.get(&server).copied() {
                Some(Link { conn, connects_until: None }) => self.tell(conn, replica, ctx),
                Some(Link { connects_until: Some(until), .. }) if ctx.now() < until => {}
                stale => {
                    stale.into_iter().for_each(|link| ctx.close(link.conn));
                    let conn = ctx.connect(replica.address_of(server));
                    self.links.insert(server, Link { conn, connects_until: Some(ctx.after(CONNECT_TIMEOUT)) });
                }
            }
        }
    }
}

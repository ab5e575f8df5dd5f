//! A leader: it wins a majority for a new epoch and for its history, then orders all writes and ends silent sessions.

use super::replica::{Next, Replica};
use super::{INIT_LIMIT, SYNC_LIMIT, TICK, send_peer};
use crate::base::{ConnId, Countdown, SimDuration, SimTime, Sort, SortedMap};
use crate::machine::{Ctx, Fact, ZooKeeperFact};
use crate::wire::zookeeper::{Change, Peer, Transaction};

/// A leader pings its followers twice a tick.
const PING_INTERVAL: SimDuration = SimDuration(TICK.0 / 2);

#[derive(Clone, Debug)]
pub(super) struct Leader {
    phase: Phase,
    followers: SortedMap<ConnId, Learner>,
    /// When it pings next, or gives up if it does not serve by then. None for a server that is alone.
    acts_at: Option<SimTime>,
    /// The sessions that are open and not about to end.
    sessions: SortedMap<i64, Session>,
    /// Its clock does not tick with the world's seconds, but so much earlier.
    tick_offset: SimDuration,
}

/// How far a leader has come, or a follower with it. The leader enters a phase when a majority is ready for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// The highest epoch so far is being found.
    Gathering,
    /// The new epoch is proposed.
    Proposing,
    /// The leader's history is sent.
    Syncing,
    /// Clients are served.
    Serving,
}

/// A follower, as its leader knows it.
#[derive(Clone, Debug)]
struct Learner {
    id: i32,
    phase: Phase,
    /// It has answered in its phase.
    is_ready: bool,
    /// It counts for the majority that accepts the new epoch: it has not promised that epoch to anybody before.
    counts: bool,
    accepted_epoch: i64,
    /// What it has on its disk.
    acked: i64,
    heard_at: SimTime,
}

#[derive(Clone, Copy, Debug)]
struct Session {
    timeout: SimDuration,
    countdown: Countdown,
    /// The server at which its client connected last.
    server: Option<i32>,
}

impl Leader {
    pub(super) fn new(replica: &mut Replica, ctx: &mut Ctx<'_>) -> Self {
        let mut leader = Self {
            phase: Phase::Gathering,
            followers: SortedMap::new(),
            acts_at: Some(ctx.after(INIT_LIMIT)),
            sessions: SortedMap::new(),
            tick_offset: SimDuration::from_millis(ctx.rng().below(TICK.as_millis())),
        };
        if replica.servers.len() == 1 {
            leader.serve(replica, ctx);
            leader.acts_at = None;
        }
        leader
    }

    pub(super) fn is_serving(&self) -> bool {
        self.phase == Phase::Serving
    }

    pub(super) fn connections(&self) -> Vec<ConnId> {
        self.followers.keys().copied().collect()
    }

    pub(super) fn countdown(&self, session: i64) -> Option<Countdown> {
        self.sessions.get(&session).map(|session| session.countdown)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.sessions.values().map(|session| session.countdown.until).chain(self.acts_at).min()
    }

    /// Its deadline has come.
    pub(super) fn wake(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) -> Option<Next> {
        let now = ctx.now();
        if self.acts_at.is_some_and(|at| at <= now) {
            self.drop_followers(&|follower| now.since(follower.heard_at) > SYNC_LIMIT, ctx);
            if !self.is_serving() || !self.has_majority(replica) {
                return Some(Next::Look);
            }
            self.broadcast(&Peer::Ping, ctx);
            self.acts_at = Some(ctx.after(PING_INTERVAL));
        }
        let over = self.sessions.iter().filter(|(_, session)| session.countdown.until <= now);
        let over: Vec<(i64, SimTime)> = over.map(|(id, session)| (*id, session.countdown.since)).collect();
        for (session, since) in over {
            self.sessions.remove(&session);
            self.propose((session, 0, Change::Expire(now.since(since))), replica, ctx);
        }
        None
    }

    pub(super) fn disconnected(&mut self, conn: ConnId, replica: &Replica) -> Option<Next> {
        self.followers.remove(&conn)?;
        (self.is_serving() && !self.has_majority(replica)).then_some(Next::Look)
    }

    /// Takes a message from a follower.
    pub(super) fn receive(
        &mut self,
        conn: ConnId,
        message: &Peer,
        replica: &mut Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<Next> {
        if let Peer::FollowerInfo(id, accepted_epoch) = *message {
            // It could never follow. A new election gives an epoch that it can accept.
            if self.phase > Phase::Gathering && accepted_epoch > replica.accepted_epoch {
                ctx.close(conn);
                return Some(Next::Look);
            }
            self.drop_followers(&|follower| follower.id == id, ctx);
            let (phase, heard_at) = (Phase::Gathering, ctx.now());
            let follower = Learner { id, phase, is_ready: true, counts: true, accepted_epoch, acked: 0, heard_at };
            self.followers.insert(conn, follower);
        }
        let follower = self.followers.get_mut(&conn)?;
        follower.heard_at = ctx.now();
        match message {
            Peer::AckEpoch(history) => {
                let own = (replica.current_epoch, replica.last_zxid());
                if self.phase == Phase::Proposing && history.is_some_and(|its| (its.epoch, its.zxid) > own) {
                    return Some(Next::Look);
                }
                (follower.is_ready, follower.counts) = (true, history.is_some());
            }
            Peer::Ack(zxid) => (follower.is_ready, follower.acked) = (true, *zxid),
            Peer::Pong(sessions) => self.touch(sessions, ctx.now()),
            request => {
                let server = follower.id;
                if let Some(verdict) = self.request(server, request, replica, ctx) {
                    send_peer(conn, verdict, ctx);
                }
            }
        }
        self.advance(replica, ctx);
        self.commit(replica, ctx);
        None
    }

    /// Takes what a server asks for a client, and gives the answer if there is one besides the commit.
    pub(super) fn request(
        &mut self,
        server: i32,
        request: &Peer,
        replica: &mut Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<Peer> {
        match *request {
            Peer::Revalidate(id) => {
                self.touch(&[id], ctx.now());
                let is_open = self.sessions.get_mut(&id).map(|session| session.server = Some(server)).is_some();
                return Some(Peer::Revalidated(id, is_open));
            }
            Peer::Request(id, xid, ref change) => {
                if let Change::Open(timeout) = *change {
                    self.track(id, timeout, Some(server), ctx.now());
                }
                // A late write from a server that the client has left must not overtake its newer ones.
                if self.sessions.get(&id).is_none_or(|session| session.server != Some(server)) {
                    return Some(Peer::Moved(id));
                }
                self.touch(&[id], ctx.now());
                if *change == Change::Close {
                    self.sessions.remove(&id);
                }
                self.propose((id, xid, change.clone()), replica, ctx);
            }
            _ => {}
        }
        None
    }

    /// These sessions have given a sign of life.
    pub(super) fn touch(&mut self, sessions: &[i64], now: SimTime) {
        for id in sessions {
            if let Some(Session { timeout, server, .. }) = self.sessions.get(id).copied() {
                self.track(*id, timeout, server, now);
            }
        }
    }

    /// Gives a session its timeout from now, up to the next tick.
    fn track(&mut self, id: i64, timeout: SimDuration, server: Option<i32>, now: SimTime) {
        let ticks = (now + timeout + self.tick_offset).0 / TICK.0 + 1;
        let until = SimTime(ticks * TICK.0) - self.tick_offset;
        self.sessions.insert(id, Session { timeout, countdown: Countdown { since: now, until }, server });
    }

    /// Enters the next phase if a majority is ready for it, and takes along every follower that is ready.
    fn advance(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        let phase = self.phase;
        let is_ready = |it: &&Learner| it.phase == phase && it.is_ready && (it.counts || phase != Phase::Proposing);
        if 1 + self.followers.values().filter(is_ready).count() >= replica.majority() {
            match phase {
                Phase::Gathering => {
                    let theirs = self.followers.values().map(|follower| follower.accepted_epoch);
                    replica.accepted_epoch = theirs.fold(replica.accepted_epoch, i64::max) + 1;
                    self.phase = Phase::Proposing;
                }
                Phase::Proposing => (replica.current_epoch, self.phase) = (replica.accepted_epoch, Phase::Syncing),
                Phase::Syncing => self.serve(replica, ctx),
                Phase::Serving => {}
            }
        }
        for (conn, follower) in self.followers.iter_mut().filter(|(_, it)| it.is_ready && it.phase < self.phase) {
            let (phase, message) = match follower.phase {
                Phase::Gathering => (Phase::Proposing, Peer::LeaderInfo(replica.accepted_epoch)),
                Phase::Proposing => {
                    (Phase::Syncing, Peer::Sync(replica.tree.0.clone(), replica.proposed.iter().cloned().collect()))
                }
                Phase::Syncing | Phase::Serving => (Phase::Serving, Peer::UpToDate(replica.tree.zxid())),
            };
            (follower.phase, follower.is_ready) = (phase, false);
            send_peer(*conn, message, ctx);
        }
    }

    /// A majority has its history, so all of it is committed. It cannot know when a session was last heard from.
    fn serve(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        replica.commit(replica.epoch_start(), true, ctx);
        replica.tree.sessions().for_each(|(id, timeout)| self.track(id, timeout, None, ctx.now()));
        (self.phase, self.acts_at) = (Phase::Serving, Some(ctx.after(PING_INTERVAL)));
        let sessions = self.sessions.len() as u32;
        ctx.fact(Fact::ZooKeeper(ZooKeeperFact::Elected { epoch: replica.current_epoch, sessions }));
    }

    fn propose(&mut self, (session, xid, change): (i64, i32, Change), replica: &mut Replica, ctx: &mut Ctx<'_>) {
        let transaction =
            Transaction { zxid: replica.last_zxid() + 1, time_ms: ctx.wall_clock_ms(), session, xid, change };
        replica.proposed.push_back(transaction.clone());
        self.broadcast(&Peer::Proposal(transaction), ctx);
        self.commit(replica, ctx);
    }

    /// Commits what a majority has on its disks.
    fn commit(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        if !self.is_serving() || replica.proposed.is_empty() {
            return;
        }
        let mut acked: Vec<i64> = self.followers.values().map(|it| it.acked).chain([replica.last_zxid()]).collect();
        acked.order_by_key(|zxid| -zxid);
        if let Some(&zxid) = acked.get(replica.majority() - 1).filter(|zxid| **zxid > replica.tree.zxid()) {
            self.broadcast(&Peer::Commit(zxid), ctx);
            replica.commit(zxid, true, ctx);
        }
    }

    /// Sends to every follower that was sent the history.
    fn broadcast(&self, message: &Peer, ctx: &mut Ctx<'_>) {
        for (conn, _) in self.followers.iter().filter(|(_, follower)| follower.phase >= Phase::Syncing) {
            send_peer(*conn, message.clone(), ctx);
        }
    }

    fn has_majority(&self, replica: &Replica) -> bool {
        1 + self.followers.values().filter(|follower| follower.phase >= Phase::Syncing).count() >= replica.majority()
    }

    fn drop_followers(&mut self, goes: &dyn Fn(&Learner) -> bool, ctx: &mut Ctx<'_>) {
        self.followers.iter().filter(|(_, follower)| goes(follower)).for_each(|(conn, _)| ctx.close(*conn));
        self.followers.retain(|_, follower| !goes(follower));
    }
}

//! The leader role: gets a majority to accept a new epoch and its history, then orders writes and expires idle
//! sessions.

use super::replica::{NextRole, Replica};
use super::{INIT_LIMIT, SYNC_LIMIT, TICK, send_peer};
use crate::base::{ConnId, Countdown, SimDuration, SimTime, Sort, SortedMap};
use crate::machine::{Ctx, Fact, ZooKeeperFact};
use crate::wire::zookeeper::{Change, Peer, Transaction};

/// The leader pings its followers twice per tick.
const PING_INTERVAL: SimDuration = SimDuration(TICK.0 / 2);

#[derive(Clone, Debug)]
pub(super) struct Leader {
    phase: Phase,
    followers: SortedMap<ConnId, Learner>,
    /// When to ping next, or to step down if it isn't serving by then. `None` for a standalone server.
    next_check_at: Option<SimTime>,
    /// Open sessions that aren't being closed.
    sessions: SortedMap<i64, Session>,
    /// How much earlier this leader's ticks are than the simulation's, so that they don't fall on whole seconds.
    tick_offset: SimDuration,
}

/// The progress of the leader, or of one follower's handshake. The leader enters a phase once a majority is ready for
/// it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// Discovering the highest accepted epoch.
    Discovery,
    /// Proposing the new epoch.
    ProposingEpoch,
    /// Sending the leader's history.
    Syncing,
    /// Serving clients.
    Serving,
}

/// The leader's view of a follower.
#[derive(Clone, Debug)]
struct Learner {
    id: i32,
    phase: Phase,
    /// Whether the follower has responded in its current phase.
    is_ready: bool,
    /// Whether the follower counts toward the majority for the new epoch, which requires that it hadn't already
    /// accepted that epoch.
    counts_toward_quorum: bool,
    accepted_epoch: i64,
    /// The last zxid that the follower has on disk.
    acked_zxid: i64,
    last_contact: SimTime,
}

#[derive(Clone, Copy, Debug)]
struct Session {
    timeout: SimDuration,
    countdown: Countdown,
    /// The server that the client last connected to.
    server: Option<i32>,
}

impl Leader {
    pub(super) fn new(replica: &mut Replica, ctx: &mut Ctx<'_>) -> Self {
        let mut leader = Self {
            phase: Phase::Discovery,
            followers: SortedMap::new(),
            next_check_at: Some(ctx.after(INIT_LIMIT)),
            sessions: SortedMap::new(),
            tick_offset: SimDuration::from_millis(ctx.rng().below(TICK.as_millis())),
        };
        if replica.servers.len() == 1 {
            leader.start_serving(replica, ctx);
            leader.next_check_at = None;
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
        self.sessions.values().map(|session| session.countdown.until).chain(self.next_check_at).min()
    }

    /// Expires ZooKeeper sessions and pings the followers. Steps down if the leader has lost its majority.
    pub(super) fn handle_timeout(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) -> Option<NextRole> {
        let now = ctx.now();
        if self.next_check_at.is_some_and(|at| at <= now) {
            self.drop_followers(&|follower| now.since(follower.last_contact) > SYNC_LIMIT, ctx);
            if !self.is_serving() || !self.has_majority(replica) {
                return Some(NextRole::Look);
            }
            self.broadcast(&Peer::Ping, ctx);
            self.next_check_at = Some(ctx.after(PING_INTERVAL));
        }
        let expired = self.sessions.iter().filter(|(_, session)| session.countdown.until <= now);
        let expired: Vec<(i64, SimTime)> = expired.map(|(id, session)| (*id, session.countdown.since)).collect();
        for (session, since) in expired {
            self.sessions.remove(&session);
            self.propose((session, 0, Change::Expire(now.since(since))), replica, ctx);
        }
        None
    }

    pub(super) fn handle_disconnect(&mut self, conn: ConnId, replica: &Replica) -> Option<NextRole> {
        self.followers.remove(&conn)?;
        (self.is_serving() && !self.has_majority(replica)).then_some(NextRole::Look)
    }

    pub(super) fn receive(
        &mut self,
        conn: ConnId,
        message: &Peer,
        replica: &mut Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<NextRole> {
        if let Peer::FollowerInfo(id, accepted_epoch) = *message {
            // This follower could never accept our epoch. A new election will produce one that it can.
            if self.phase > Phase::Discovery && accepted_epoch > replica.accepted_epoch {
                ctx.close(conn);
                return Some(NextRole::Look);
            }
            self.drop_followers(&|follower| follower.id == id, ctx);
            let (phase, last_contact) = (Phase::Discovery, ctx.now());
            let follower = Learner {
                id,
                phase,
                is_ready: true,
                counts_toward_quorum: true,
                accepted_epoch,
                acked_zxid: 0,
                last_contact,
            };
            self.followers.insert(conn, follower);
        }
        let follower = self.followers.get_mut(&conn)?;
        follower.last_contact = ctx.now();
        match message {
            Peer::AckEpoch(history) => {
                let local = (replica.current_epoch, replica.last_zxid());
                if self.phase == Phase::ProposingEpoch
                    && history.is_some_and(|remote| (remote.epoch, remote.zxid) > local)
                {
                    return Some(NextRole::Look);
                }
                follower.is_ready = true;
                follower.counts_toward_quorum = history.is_some();
            }
            Peer::Ack(zxid) => {
                follower.is_ready = true;
                follower.acked_zxid = *zxid;
            }
            Peer::Pong(sessions) => self.touch_sessions(sessions, ctx.now()),
            request => {
                let server = follower.id;
                if let Some(response) = self.handle_forwarded_request(server, request, replica, ctx) {
                    send_peer(conn, response, ctx);
                }
            }
        }
        self.advance_phase(replica, ctx);
        self.commit(replica, ctx);
        None
    }

    /// Handles a request that a server forwarded for a client. Returns a direct response if there is one besides the
    /// commit.
    pub(super) fn handle_forwarded_request(
        &mut self,
        server: i32,
        request: &Peer,
        replica: &mut Replica,
        ctx: &mut Ctx<'_>,
    ) -> Option<Peer> {
        match *request {
            Peer::Revalidate(id) => {
                self.touch_sessions(&[id], ctx.now());
                let is_open = self.sessions.get_mut(&id).map(|session| session.server = Some(server)).is_some();
                return Some(Peer::Revalidated(id, is_open));
            }
            Peer::Request(id, xid, ref change) => {
                if let Change::Open(timeout) = *change {
                    self.track_session(id, timeout, Some(server), ctx.now());
                }
                // A late write through a server that the client has left must not be applied after its newer writes.
                if self.sessions.get(&id).is_none_or(|session| session.server != Some(server)) {
                    return Some(Peer::Moved(id));
                }
                self.touch_sessions(&[id], ctx.now());
                if *change == Change::Close {
                    self.sessions.remove(&id);
                }
                self.propose((id, xid, change.clone()), replica, ctx);
            }
            _ => {}
        }
        None
    }

    /// Resets the timeouts of sessions that have been active.
    pub(super) fn touch_sessions(&mut self, sessions: &[i64], now: SimTime) {
        for id in sessions {
            if let Some(Session { timeout, server, .. }) = self.sessions.get(id).copied() {
                self.track_session(*id, timeout, server, now);
            }
        }
    }

    /// Sets a session to expire on the first tick after `timeout` from now.
    fn track_session(&mut self, id: i64, timeout: SimDuration, server: Option<i32>, now: SimTime) {
        let ticks = (now + timeout + self.tick_offset).0 / TICK.0 + 1;
        let until = SimTime(ticks * TICK.0) - self.tick_offset;
        self.sessions.insert(id, Session { timeout, countdown: Countdown { since: now, until }, server });
    }

    /// Enters the next phase if a majority is ready, and moves every ready follower forward.
    fn advance_phase(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        let phase = self.phase;
        let is_ready = |follower: &&Learner| {
            follower.phase == phase
                && follower.is_ready
                && (follower.counts_toward_quorum || phase != Phase::ProposingEpoch)
        };
        if 1 + self.followers.values().filter(is_ready).count() >= replica.majority() {
            match phase {
                Phase::Discovery => {
                    let follower_epochs = self.followers.values().map(|follower| follower.accepted_epoch);
                    replica.accepted_epoch = follower_epochs.fold(replica.accepted_epoch, i64::max) + 1;
                    self.phase = Phase::ProposingEpoch;
                }
                Phase::ProposingEpoch => {
                    replica.current_epoch = replica.accepted_epoch;
                    self.phase = Phase::Syncing;
                }
                Phase::Syncing => self.start_serving(replica, ctx),
                Phase::Serving => {}
            }
        }
        for (conn, follower) in self.followers.iter_mut().filter(|(_, it)| it.is_ready && it.phase < self.phase) {
            let (phase, message) = match follower.phase {
                Phase::Discovery => (Phase::ProposingEpoch, Peer::LeaderInfo(replica.accepted_epoch)),
                Phase::ProposingEpoch => {
                    (Phase::Syncing, Peer::Sync(replica.tree.0.clone(), replica.proposed.iter().cloned().collect()))
                }
                Phase::Syncing | Phase::Serving => (Phase::Serving, Peer::UpToDate(replica.tree.zxid())),
            };
            follower.phase = phase;
            follower.is_ready = false;
            send_peer(*conn, message, ctx);
        }
    }

    /// Commits the whole history, which a majority now has, and starts serving. Every session gets a fresh timeout,
    /// because a new leader doesn't know when each was last active.
    fn start_serving(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        replica.commit(replica.epoch_start_zxid(), true, ctx);
        for (id, timeout) in replica.tree.sessions() {
            self.track_session(id, timeout, None, ctx.now());
        }
        self.phase = Phase::Serving;
        self.next_check_at = Some(ctx.after(PING_INTERVAL));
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

    /// Commits the proposals that a majority has on disk.
    fn commit(&mut self, replica: &mut Replica, ctx: &mut Ctx<'_>) {
        if !self.is_serving() || replica.proposed.is_empty() {
            return;
        }
        let mut acked: Vec<i64> =
            self.followers.values().map(|it| it.acked_zxid).chain([replica.last_zxid()]).collect();
        acked.order_by_key(|zxid| -zxid);
        if let Some(&zxid) = acked.get(replica.majority() - 1).filter(|zxid| **zxid > replica.tree.zxid()) {
            self.broadcast(&Peer::Commit(zxid), ctx);
            replica.commit(zxid, true, ctx);
        }
    }

    /// Sends `message` to every follower that has been sent the history.
    fn broadcast(&self, message: &Peer, ctx: &mut Ctx<'_>) {
        for (conn, _) in self.followers.iter().filter(|(_, follower)| follower.phase >= Phase::Syncing) {
            send_peer(*conn, message.clone(), ctx);
        }
    }

    fn has_majority(&self, replica: &Replica) -> bool {
        1 + self.followers.values().filter(|follower| follower.phase >= Phase::Syncing).count() >= replica.majority()
    }

    fn drop_followers(&mut self, should_drop: &dyn Fn(&Learner) -> bool, ctx: &mut Ctx<'_>) {
        for (conn, _) in self.followers.iter().filter(|(_, follower)| should_drop(follower)) {
            ctx.close(*conn);
        }
        self.followers.retain(|_, follower| !should_drop(follower));
    }
}

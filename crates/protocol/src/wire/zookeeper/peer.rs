//! What the servers of an ensemble say to each other: votes, and ZooKeeper's atomic broadcast (Zab).

use super::{Op, Stat};
use crate::base::{OrdMap, SimDuration};
use std::sync::Arc;

/// A znode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Znode {
    /// Its data.
    pub data: Option<String>,
    /// What is known about it.
    pub stat: Stat,
}

/// All that the committed transactions have made. It is cheap to copy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    /// The last of them.
    pub zxid: i64,
    /// The znodes by path.
    pub znodes: OrdMap<Arc<str>, Arc<Znode>>,
    /// The open sessions with their timeouts.
    pub sessions: OrdMap<i64, SimDuration>,
}

/// What a transaction does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Opens its session, with this timeout.
    Open(SimDuration),
    /// Closes its session, as the client has asked.
    Close,
    /// Ends its session, which has been silent for so long.
    Expire(SimDuration),
    /// Writes to the tree, or is refused.
    Write(Arc<Op>),
}

/// One step of the ensemble's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// Its place: the leader's epoch in the upper 32 bits, a counter in the lower.
    pub zxid: i64,
    /// The leader's wall clock.
    pub time_ms: i64,
    /// Whose it is.
    pub session: i64,
    /// The client's number for the request.
    pub xid: i32,
    /// What it does.
    pub change: Change,
}

/// A candidate. The greater vote wins: the later history, then the higher id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Vote {
    /// The epoch of the last leader whose history it took.
    pub epoch: i64,
    /// The last transaction in its log.
    pub zxid: i64,
    /// Its id.
    pub server: i32,
}

/// Where a server stands in an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stance {
    /// It has no leader. In this round of the election it votes so.
    Looking(u64, Vote),
    /// It follows this server.
    Following(i32),
    /// It leads.
    Leading,
}

/// A message between two servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Peer {
    /// A server's id, and where it stands.
    Notification(i32, Stance),
    /// A follower's first word: its id, and the highest epoch that it has accepted.
    FollowerInfo(i32, i64),
    /// The leader's epoch.
    LeaderInfo(i64),
    /// The follower accepts the epoch, and says how far its history goes; nothing if it had accepted that epoch before.
    AckEpoch(Option<Vote>),
    /// The leader's history, which replaces the follower's: what is committed, and what is only proposed.
    Sync(Snapshot, Vec<Transaction>),
    /// The follower has everything up to this zxid on its disk.
    Ack(i64),
    /// Everything up to this zxid is committed, and the follower may serve clients.
    UpToDate(i64),
    /// A follower passes on what a client asks: the session, the request's xid, the change.
    Request(i64, i32, Change),
    /// The leader proposes a transaction.
    Proposal(Transaction),
    /// Everything up to this zxid is committed.
    Commit(i64),
    /// The leader is alive.
    Ping,
    /// So is the follower, and it has heard from these sessions.
    Pong(Vec<i64>),
    /// A client has come to a follower with this session.
    Revalidate(i64),
    /// Whether the session is still open.
    Revalidated(i64, bool),
    /// The session has ended, or its client has gone to another server.
    Moved(i64),
}

impl Peer {
    /// What it says, behind its name.
    pub(super) fn details(&self) -> String {
        match self {
            Self::Notification(_, Stance::Looking(round, vote)) => {
                format!("for zookeeper {} with zxid {:#x}, round {round}", vote.server, vote.zxid)
            }
            Self::Notification(_, Stance::Following(leader)) => format!("is over: zookeeper {leader} leads"),
            Self::Notification(server, Stance::Leading) => format!("is over: zookeeper {server} leads"),
            Self::FollowerInfo(_, epoch) | Self::LeaderInfo(epoch) => format!("epoch {epoch}"),
            Self::AckEpoch(Some(vote)) => format!("zxid {:#x}", vote.zxid),
            Self::Sync(tree, _) => format!("{} znodes at zxid {:#x}", tree.znodes.len(), tree.zxid),
            Self::Ack(zxid) | Self::UpToDate(zxid) | Self::Commit(zxid) => format!("zxid {zxid:#x}"),
            Self::Request(session, _, change) => change.summary(*session),
            Self::Proposal(it) => format!("zxid {:#x}: {}", it.zxid, it.change.summary(it.session)),
            Self::Revalidate(session) | Self::Moved(session) => format!("session {session:#x}"),
            Self::Revalidated(session, true) => format!("session {session:#x} -> ok"),
            Self::Revalidated(session, false) => format!("session {session:#x} -> expired"),
            Self::AckEpoch(None) | Self::Ping | Self::Pong(_) => String::new(),
        }
    }
}

impl Change {
    fn summary(&self, session: i64) -> String {
        match self {
            Self::Open(_) => format!("createSession {session:#x}"),
            Self::Close | Self::Expire(_) => format!("closeSession {session:#x}"),
            Self::Write(op) => op.to_string(),
        }
    }
}

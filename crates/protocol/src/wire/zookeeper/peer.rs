//! Messages between the servers in an ensemble: leader election and ZooKeeper's atomic broadcast (Zab).

use super::{Op, Stat};
use crate::base::{OrdMap, SimDuration};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Znode {
    pub data: Option<String>,
    pub stat: Stat,
}

/// The state that results from all committed transactions. It's cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    /// The last transaction included.
    pub zxid: i64,
    /// The znodes by path.
    pub znodes: OrdMap<Arc<str>, Arc<Znode>>,
    /// The open sessions with their timeouts.
    pub sessions: OrdMap<i64, SimDuration>,
}

/// The effect of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Opens the session with this timeout.
    Open(SimDuration),
    /// Closes the session at the client's request.
    Close,
    /// Expires the session, which has been inactive for this long.
    Expire(SimDuration),
    /// Attempts a write to the tree, which can be rejected.
    Write(Arc<Op>),
}

/// An entry in the ensemble's transaction log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The leader's epoch in the upper 32 bits, and a counter in the lower 32.
    pub zxid: i64,
    /// The leader's wall clock time.
    pub time_ms: i64,
    /// The session that the transaction belongs to.
    pub session: i64,
    /// The client's ID for the request.
    pub xid: i32,
    pub change: Change,
}

/// A vote for a candidate. The greater vote wins: first by more recent history, and then by higher ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Vote {
    /// The epoch of the last leader that the candidate synced with.
    pub epoch: i64,
    /// The last transaction in the candidate's log.
    pub zxid: i64,
    pub server: i32,
}

/// A server's state in an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ZkElectionState {
    /// The server has no leader. Contains the election round and its vote.
    Looking(u64, Vote),
    /// The server is following this leader.
    Following(i32),
    /// The server is the leader.
    Leading,
}

/// A message between two servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Peer {
    /// A server's ID and election state.
    Notification(i32, ZkElectionState),
    /// A follower's first message, with its ID and the highest epoch that it has accepted.
    FollowerInfo(i32, i64),
    /// The leader's epoch.
    LeaderInfo(i64),
    /// The follower accepts the epoch and reports how far its history goes. This is `None` if it had already accepted
    /// the epoch.
    AckEpoch(Option<Vote>),
    /// The leader's history, which replaces the follower's. Contains the committed state and the uncommitted proposals.
    Sync(Snapshot, Vec<Transaction>),
    /// The follower has persisted everything up to this zxid.
    Ack(i64),
    /// Everything up to this zxid is committed, and the follower can serve clients.
    UpToDate(i64),
    /// A follower forwards a client's request: the session, the xid, and the change.
    Request(i64, i32, Change),
    /// The leader proposes a transaction.
    Proposal(Transaction),
    /// Everything up to this zxid is committed.
    Commit(i64),
    /// The leader's heartbeat.
    Ping,
    /// The follower's response to a ping, with the sessions that it has heard from.
    Pong(Vec<i64>),
    /// A client connected to a follower with this session.
    Revalidate(i64),
    /// Whether the session is still open.
    Revalidated(i64, bool),
    /// The session has ended, or its client has moved to another server.
    Moved(i64),
}

impl Peer {
    /// Returns the part of the summary that follows the message's name.
    pub(super) fn details(&self) -> String {
        match self {
            Self::Notification(_, ZkElectionState::Looking(round, vote)) => {
                format!("for zookeeper {} with zxid {:#x}, round {round}", vote.server, vote.zxid)
            }
            Self::Notification(_, ZkElectionState::Following(leader)) => format!("is over: zookeeper {leader} leads"),
            Self::Notification(server, ZkElectionState::Leading) => format!("is over: zookeeper {server} leads"),
            Self::FollowerInfo(_, epoch) | Self::LeaderInfo(epoch) => format!("epoch {epoch}"),
            Self::AckEpoch(Some(vote)) => format!("zxid {:#x}", vote.zxid),
            Self::Sync(tree, _) => format!("{} znodes at zxid {:#x}", tree.znodes.len(), tree.zxid),
            Self::Ack(zxid) | Self::UpToDate(zxid) | Self::Commit(zxid) => format!("zxid {zxid:#x}"),
            Self::Request(session, _, change) => change.summary(*session),
            Self::Proposal(proposal) => {
                format!("zxid {:#x}: {}", proposal.zxid, proposal.change.summary(proposal.session))
            }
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

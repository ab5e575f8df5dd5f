//! What happens in a ZooKeeper ensemble. The leader tells of a transaction when it commits it.

use crate::base::SimDuration;
use crate::wire::zookeeper::{WatchEvent, ZkError};
use serde::{Deserialize, Serialize};

/// A session, as a fact names it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionName {
    /// Its id.
    pub id: i64,
    /// The name of its client's host, such as `broker 2`. ZooKeeper does not know it: the world fills it in.
    pub client: Option<String>,
}

impl From<i64> for SessionName {
    fn from(id: i64) -> Self {
        Self { id, client: None }
    }
}

/// A fact about ZooKeeper. New kinds go to the end: the trace hash counts them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZooKeeperFact {
    /// A server has no leader and begins an election.
    Looking {
        /// It has served clients until now, and closes their connections.
        stops_serving: bool,
    },
    /// A majority has taken this server's history. It leads, and serves clients.
    Elected {
        /// Its epoch; 0 for a server that is alone.
        epoch: i64,
        /// How many sessions get their full timeout again.
        sessions: u32,
    },
    /// A server has its leader's history, and serves clients.
    Following {
        /// The leader's id.
        leader: i32,
        /// The leader's epoch.
        epoch: i64,
    },
    /// A client has a new session.
    SessionOpened {
        /// The transaction.
        zxid: i64,
        /// The session.
        session: SessionName,
        /// How long it may be silent.
        timeout: SimDuration,
    },
    /// A client has closed its session.
    SessionClosed {
        /// The transaction.
        zxid: i64,
        /// The session.
        session: SessionName,
        /// The ephemeral znodes that go with it.
        deleted: Vec<String>,
    },
    /// A session was silent for too long.
    SessionExpired {
        /// The transaction.
        zxid: i64,
        /// The session.
        session: SessionName,
        /// How long the leader has not heard of it.
        silent: SimDuration,
        /// The ephemeral znodes that go with it.
        deleted: Vec<String>,
    },
    /// A write is applied.
    Written {
        /// The transaction.
        zxid: i64,
        /// Whose it is.
        session: SessionName,
        /// The znodes that it creates.
        created: Vec<String>,
        /// Those that were there and get new data.
        changed: Vec<String>,
        /// Those that it deletes.
        deleted: Vec<String>,
    },
    /// A write is refused. It takes a zxid all the same.
    Refused {
        /// The transaction.
        zxid: i64,
        /// Whose it is.
        session: SessionName,
        /// The path of the operation that failed.
        path: String,
        /// Why.
        error: ZkError,
    },
    /// A watch fires, at the server that its client is connected to.
    WatchFired {
        /// Who watched.
        session: SessionName,
        /// What it is told.
        event: WatchEvent,
    },
}

impl ZooKeeperFact {
    /// The transaction that it tells of.
    pub fn zxid(&self) -> Option<i64> {
        match self {
            Self::SessionOpened { zxid, .. }
            | Self::SessionClosed { zxid, .. }
            | Self::SessionExpired { zxid, .. }
            | Self::Written { zxid, .. }
            | Self::Refused { zxid, .. } => Some(*zxid),
            Self::Looking { .. } | Self::Elected { .. } | Self::Following { .. } | Self::WatchFired { .. } => None,
        }
    }

    /// The session that it is about.
    pub fn session_mut(&mut self) -> Option<&mut SessionName> {
        match self {
            Self::SessionOpened { session, .. }
            | Self::SessionClosed { session, .. }
            | Self::SessionExpired { session, .. }
            | Self::Written { session, .. }
            | Self::Refused { session, .. }
            | Self::WatchFired { session, .. } => Some(session),
            Self::Looking { .. } | Self::Elected { .. } | Self::Following { .. } => None,
        }
    }
}

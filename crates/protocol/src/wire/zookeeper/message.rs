//! ZooKeeper's messages, with their names and one-line summaries.

use super::{ANY_VERSION, Op, Peer, Reply, WatchEvent, ZkOpResult};
use crate::base::{OrdSet, SimDuration};
use std::fmt;
use std::sync::Arc;

/// A message on a connection to a ZooKeeper server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZkMessage {
    /// A client's connect request.
    Connect {
        /// The session to resume, or 0 to request a new one.
        session: i64,
        /// The requested session timeout.
        timeout: SimDuration,
        /// The latest zxid that the client has seen.
        last_zxid: i64,
    },
    /// The server's connect response.
    Connected {
        session: i64,
        /// The negotiated timeout. Zero means that the session has expired.
        timeout: SimDuration,
    },
    /// A client request.
    Request {
        /// The client's ID for the request.
        xid: i32,
        call: Call,
    },
    /// A server response.
    Response {
        xid: i32,
        /// The server's latest zxid.
        zxid: i64,
        /// The original call. It isn't serialized, but it determines the response's layout.
        call: Call,
        reply: Reply,
    },
    /// A watch notification.
    Event(WatchEvent),
    /// A message between servers.
    Peer(Peer),
}

/// A client request within a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Call {
    /// An operation on the tree.
    Op(Arc<Op>),
    /// Keeps the session alive.
    Ping,
    /// Restores the watches from the client's previous connection. Includes the last zxid that it saw.
    SetWatches(Watches, i64),
    /// Closes the session.
    Close,
}

/// The paths that a client is watching.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Watches {
    /// Existing znodes, watched for data changes and deletion.
    pub data: OrdSet<String>,
    /// Missing znodes, watched for creation.
    pub exist: OrdSet<String>,
    /// Znodes watched for changes to their children.
    pub child: OrdSet<String>,
}

/// Kinds are numbered from here, so that they can't collide with Kafka's API keys.
const FIRST_KIND: i16 = 1_000;

/// The name of each kind. Add new ones at the end, because the trace hash includes the index.
const KINDS: [&str; 26] = [
    "connect",
    "create",
    "delete",
    "setData",
    "check",
    "multi",
    "exists",
    "getData",
    "getChildren",
    "ping",
    "setWatches",
    "closeSession",
    "watch event",
    "vote",
    "follower info",
    "leader info",
    "ack epoch",
    "sync",
    "ack",
    "up to date",
    "request",
    "proposal",
    "commit",
    "quorum ping",
    "revalidate",
    "session moved",
];

/// Returns the name of a [`ZkMessage::kind`], such as `getData`.
pub fn kind_name(kind: i16) -> Option<&'static str> {
    KINDS.get(usize::try_from(kind.checked_sub(FIRST_KIND)?).ok()?).copied()
}

impl ZkMessage {
    /// Returns the message's name. A response has the same name as its request.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Connect { .. } | Self::Connected { .. } => "connect",
            Self::Request { call, .. } | Self::Response { call, .. } => match call {
                Call::Op(op) => op.name(),
                Call::Ping => "ping",
                Call::SetWatches(..) => "setWatches",
                Call::Close => "closeSession",
            },
            Self::Event(_) => "watch event",
            Self::Peer(peer) => match peer {
                Peer::Notification(..) => "vote",
                Peer::FollowerInfo(..) => "follower info",
                Peer::LeaderInfo(_) => "leader info",
                Peer::AckEpoch(_) => "ack epoch",
                Peer::Sync(..) => "sync",
                Peer::Ack(_) => "ack",
                Peer::UpToDate(_) => "up to date",
                Peer::Request(..) => "request",
                Peer::Proposal(_) => "proposal",
                Peer::Commit(_) => "commit",
                Peer::Ping | Peer::Pong(_) => "quorum ping",
                Peer::Revalidate(_) | Peer::Revalidated(..) => "revalidate",
                Peer::Moved(_) => "session moved",
            },
        }
    }

    /// Returns the numeric form of the name, for use in packets.
    pub fn kind(&self) -> i16 {
        let name = self.name();
        FIRST_KIND + KINDS.iter().position(|kind| *kind == name).expect("every name is listed") as i16
    }

    /// Returns the ID that pairs a client's request with its response, or 0 for other messages.
    pub fn xid(&self) -> i32 {
        match self {
            Self::Request { xid, .. } | Self::Response { xid, .. } => *xid,
            _ => 0,
        }
    }

    pub fn is_response(&self) -> bool {
        match self {
            Self::Peer(peer) => {
                matches!(peer, Peer::AckEpoch(_) | Peer::Ack(_) | Peer::Pong(_) | Peer::Revalidated(..))
            }
            _ => matches!(self, Self::Connected { .. } | Self::Response { .. }),
        }
    }

    /// Returns whether the message is only a heartbeat.
    pub fn is_ping(&self) -> bool {
        match self {
            Self::Request { call, .. } | Self::Response { call, .. } => matches!(call, Call::Ping),
            Self::Peer(peer) => matches!(peer, Peer::Ping | Peer::Pong(_)),
            _ => false,
        }
    }

    /// Returns a one-line summary, such as `setData /controller_epoch if v0 1`.
    pub fn summary(&self) -> String {
        match self {
            Self::Connect { session, timeout, last_zxid } => {
                format!("connect session={session:x} timeout={} lastZxid={last_zxid:x}", timeout.as_millis())
            }
            Self::Connected { timeout: SimDuration::ZERO, .. } => "connect -> session expired".into(),
            Self::Connected { session, timeout } => {
                format!("connect -> session={session:x} timeout={}", timeout.as_millis())
            }
            Self::Request { call: Call::Op(op), .. } => op.to_string(),
            Self::Request { call: Call::SetWatches(watches, zxid), .. } => {
                let list = |paths: &OrdSet<String>| paths.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
                let (data, exist, child) = (list(&watches.data), list(&watches.exist), list(&watches.child));
                format!("setWatches since zxid {zxid:x} data=[{data}] exist=[{exist}] child=[{child}]")
            }
            Self::Response { call: Call::Op(op), zxid, reply, .. } => {
                let path = reply.as_ref().err().and_then(|rejection| op.parts().get(rejection.at)).unwrap_or(op).path();
                format!("{} {path} -> {}", op.name(), describe_reply(op, *zxid, reply))
            }
            Self::Request { .. } => self.name().into(),
            Self::Response { .. } => format!("{} -> ok", self.name()),
            Self::Event(event) => format!("{:?} {}", event.kind, event.path),
            Self::Peer(peer) => format!("{} {}", self.name(), peer.details()).trim_end().into(),
        }
    }
}

fn describe_reply(op: &Op, zxid: i64, reply: &Reply) -> String {
    match reply {
        Err(rejection) => rejection.error.to_string(),
        Ok(ZkOpResult::Stat(stat)) if op.is_write() => format!("ok zxid {zxid:x} v{}", stat.version),
        Ok(ZkOpResult::Stat(stat)) => format!("yes v{}", stat.version),
        Ok(ZkOpResult::Data(data, stat)) => format!("{} v{}", data.as_deref().unwrap_or("null"), stat.version),
        Ok(ZkOpResult::Children(names, _)) => format!("[{}]", names.join(" ")),
        Ok(ZkOpResult::Created(_) | ZkOpResult::Done | ZkOpResult::Multi(_)) => format!("ok zxid {zxid:x}"),
    }
}

impl Op {
    /// Returns ZooKeeper's name for the operation.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Create { .. } => "create",
            Self::Delete { .. } => "delete",
            Self::SetData { .. } => "setData",
            Self::Check { .. } => "check",
            Self::Multi(_) => "multi",
            Self::Exists { .. } => "exists",
            Self::GetData { .. } => "getData",
            Self::GetChildren { .. } => "getChildren",
        }
    }
}

impl fmt::Display for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Self::Multi(ops) = self {
            return write!(f, "multi{{ {} }}", ops.iter().map(Self::to_string).collect::<Vec<_>>().join("; "));
        }
        write!(f, "{} {}", self.name(), self.path())?;
        match self {
            Self::Create { mode, .. } => {
                f.write_str(if mode.is_ephemeral() { " EPHEMERAL" } else { "" })?;
                f.write_str(if mode.is_sequential() { " SEQUENTIAL" } else { "" })?;
            }
            Self::Delete { version, .. } | Self::SetData { version, .. } | Self::Check { version, .. }
                if *version != ANY_VERSION =>
            {
                write!(f, " if v{version}")?;
            }
            Self::Exists { watch: true, .. }
            | Self::GetData { watch: true, .. }
            | Self::GetChildren { watch: true, .. } => f.write_str(" +watch")?,
            _ => {}
        }
        match self {
            Self::Create { data: Some(data), .. } | Self::SetData { data: Some(data), .. } => write!(f, " {data}"),
            _ => Ok(()),
        }
    }
}

//! ZooKeeper's protocol: operations on the znode tree, and their results.
//!
//! Like Kafka messages, these are passed as typed values, and [`ZkMessage::frame`] serializes them on demand. Messages
//! between a client and a server use ZooKeeper's real encoding (jute). A znode's data is a string here, because Kafka
//! only stores text.

mod jute;
mod message;
mod peer;

pub use crate::base::names::ZOOKEEPER_API;
pub use message::{Call, Watches, ZkMessage, kind_name};
pub use peer::{Change, Peer, Snapshot, Transaction, Vote, ZkElectionState, Znode};

use serde::{Deserialize, Serialize};
use std::fmt;

/// The version that makes a write unconditional.
pub const ANY_VERSION: i32 = -1;

/// The type of znode to create.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CreateMode {
    /// The znode stays until it's deleted.
    Persistent,
    /// The znode is deleted when its session ends.
    Ephemeral,
    /// Persistent, with the parent's counter appended to the name.
    PersistentSequential,
    /// Ephemeral, with the parent's counter appended to the name.
    EphemeralSequential,
}

impl CreateMode {
    /// Returns whether the znode is deleted when its session ends.
    pub fn is_ephemeral(self) -> bool {
        matches!(self, Self::Ephemeral | Self::EphemeralSequential)
    }

    /// Returns whether a sequence number is appended to the znode's name.
    pub fn is_sequential(self) -> bool {
        matches!(self, Self::PersistentSequential | Self::EphemeralSequential)
    }
}

/// An operation on the tree. A write only succeeds if `version` matches the znode's or is [`ANY_VERSION`]. A read with
/// `watch` requests a single notification when the result changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Op {
    /// Creates a znode under an existing parent.
    Create { path: String, data: Option<String>, mode: CreateMode },
    /// Deletes a znode that has no children.
    Delete { path: String, version: i32 },
    /// Replaces a znode's data and increments its version.
    SetData { path: String, data: Option<String>, version: i32 },
    /// Fails a multi if the znode has a different version, and changes nothing.
    Check { path: String, version: i32 },
    /// Applies several writes atomically.
    Multi(Vec<Op>),
    /// Reads a znode's [`Stat`]. The watch is set even if the znode doesn't exist.
    Exists { path: String, watch: bool },
    /// Reads a znode's data.
    GetData { path: String, watch: bool },
    /// Reads the names of a znode's children.
    GetChildren { path: String, watch: bool },
}

impl Op {
    /// Returns whether this is a write, which must go through the leader.
    pub fn is_write(&self) -> bool {
        !matches!(self, Self::Exists { .. } | Self::GetData { .. } | Self::GetChildren { .. })
    }

    /// Returns the znode's path. For a multi, this is the path of the last operation.
    pub fn path(&self) -> &str {
        match self {
            Self::Multi(ops) => ops.last().map_or("", Self::path),
            Self::Create { path, .. }
            | Self::Delete { path, .. }
            | Self::SetData { path, .. }
            | Self::Check { path, .. }
            | Self::Exists { path, .. }
            | Self::GetData { path, .. }
            | Self::GetChildren { path, .. } => path,
        }
    }

    /// Returns a multi's operations, or just this operation.
    pub fn parts(&self) -> &[Op] {
        match self {
            Self::Multi(ops) => ops,
            _ => std::slice::from_ref(self),
        }
    }
}

/// A znode's metadata.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stat {
    /// The zxid that created the znode.
    pub czxid: i64,
    /// The zxid that last set the data.
    pub mzxid: i64,
    /// The creation time, in milliseconds since the Unix epoch.
    pub ctime: i64,
    /// When the data was last set.
    pub mtime: i64,
    /// The number of times that the data was set.
    pub version: i32,
    /// The number of times that a child was added or removed.
    pub cversion: i32,
    /// The session that owns an ephemeral znode, or 0 for a persistent one.
    pub ephemeral_owner: i64,
    /// The size of the data, in bytes.
    pub data_length: i32,
    pub num_children: i32,
    /// The zxid that last added or removed a child.
    pub pzxid: i64,
}

/// The result of a successful operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZkOpResult {
    /// From `create`: the path, including the sequence number if there is one.
    Created(String),
    /// From `delete` and `check`.
    Done,
    /// From `setData` and `exists`.
    Stat(Stat),
    /// From `getData`.
    Data(Option<String>, Stat),
    /// From `getChildren`. The names are sorted.
    Children(Vec<String>, Stat),
    /// From `multi`: one result per operation.
    Multi(Vec<ZkOpResult>),
}

/// Why an operation failed. The discriminants are ZooKeeper's codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZkError {
    /// The znode doesn't exist, or a new znode's parent doesn't.
    NoNode = -101,
    /// The znode already exists.
    NodeExists = -110,
    /// The znode has a different version.
    BadVersion = -103,
    /// The znode has children.
    NotEmpty = -111,
    /// The parent is ephemeral.
    NoChildrenForEphemerals = -108,
    /// The path is invalid or reserved by ZooKeeper.
    BadArguments = -8,
    /// The connection closed before the response arrived. A write may or may not have been applied.
    ConnectionLoss = -4,
    /// The session has ended.
    SessionExpired = -112,
}

impl fmt::Display for ZkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoNode => "NO_NODE",
            Self::NodeExists => "NODE_EXISTS",
            Self::BadVersion => "BADVERSION",
            Self::NotEmpty => "NOT_EMPTY",
            Self::NoChildrenForEphemerals => "NO_CHILDREN_FOR_EPHEMERALS",
            Self::BadArguments => "BAD_ARGUMENTS",
            Self::ConnectionLoss => "CONNECTION_LOSS",
            Self::SessionExpired => "SESSION_EXPIRED",
        })
    }
}

/// A failed operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ZkOpFailure {
    pub error: ZkError,
    /// The index of the failed operation in a multi, or 0 otherwise.
    pub at: usize,
}

impl From<ZkError> for ZkOpFailure {
    fn from(error: ZkError) -> Self {
        Self { error, at: 0 }
    }
}

/// The result that a client gets for an operation.
pub type Reply = Result<ZkOpResult, ZkOpFailure>;

/// What happened to a watched znode. The discriminants are ZooKeeper's codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchKind {
    NodeCreated = 1,
    NodeDeleted = 2,
    /// The data was set.
    NodeDataChanged = 3,
    /// A child was added or removed.
    NodeChildrenChanged = 4,
}

/// A watch notification. It has the event type and the path, but no data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchEvent {
    pub kind: WatchKind,
    pub path: String,
}

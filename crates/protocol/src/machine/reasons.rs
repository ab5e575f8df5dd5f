//! Typed views of the `reason` strings in facts.
//!
//! A fact's `reason` is part of the trace hash, and saved sessions store that hash. So these strings are frozen: changing one
//! makes old saves replay differently. Code that needs to know a reason uses the types here, and writes its own sentence.

/// Why a member was removed from its group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// It left, or an admin removed it (LeaveGroup).
    Left,
    /// Its session expired: no heartbeat arrived within `session.timeout.ms`.
    SessionExpired,
    /// It did not join the next generation before the rebalance timeout.
    DidNotJoin,
    /// It did not ask for its assignment before the rebalance timeout.
    DidNotSync,
    /// It did not release its revoked partitions before the rebalance timeout.
    DidNotRevoke,
}

impl Removal {
    /// The `reason` of a `Fact::MemberRemoved`.
    pub fn frozen(self) -> &'static str {
        match self {
            Self::Left => "it left",
            Self::SessionExpired => "its session ran out",
            Self::DidNotJoin => "it did not join the next generation in time",
            Self::DidNotSync => "it did not ask for its assignment in time",
            Self::DidNotRevoke => "it did not give up its partitions in time",
        }
    }

    /// The inverse of [`Self::frozen`].
    pub fn of(reason: &str) -> Option<Self> {
        let all = [Self::Left, Self::SessionExpired, Self::DidNotJoin, Self::DidNotSync, Self::DidNotRevoke];
        all.into_iter().find(|removal| removal.frozen() == reason)
    }
}

/// What the Java consumer sends when it leaves because `max.poll.interval.ms` has passed.
pub const POLL_TIMEOUT: &str = "consumer poll timeout has expired.";
/// What the Java consumer sends when it rejoins because the partitions of its topics have changed.
pub const METADATA_CHANGED: &str = "cached metadata has changed";
/// What the Java consumer sends when it rejoins with a different subscription.
pub const SUBSCRIPTION_CHANGED: &str = "subscription has changed";
/// What the coordinator says when it can't store a group's assignment. The missing space is Kafka's.
pub const ASSIGNMENT_NOT_STORED: &str = "when storing group assignmentduring SyncGroup";

/// Why a group is rebalancing, other than members joining or leaving.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rebalance {
    /// The group's leader saw that the partitions had changed.
    MetadataChanged,
    /// A member changed its subscription.
    SubscriptionChanged,
    /// The group has more members than `group.max.size`.
    OverCapacity,
    /// The group is downgrading to the classic protocol.
    Downgrade,
}

impl Rebalance {
    /// Reads the `reason` of a `Fact::GroupRebalancing`, which is the message in the coordinator's log.
    pub fn of(reason: &str) -> Option<Self> {
        Some(match reason {
            _ if reason.starts_with("Downgrade group") => Self::Downgrade,
            _ if reason.contains(METADATA_CHANGED) => Self::MetadataChanged,
            _ if reason.contains(SUBSCRIPTION_CHANGED) => Self::SubscriptionChanged,
            _ if reason.contains("over capacity") => Self::OverCapacity,
            _ => return None,
        })
    }
}

/// Why a server's process halted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Halt {
    /// The broker's znode still belongs to its previous ZooKeeper session.
    OldSession,
    /// A log directory has failed.
    LogDir,
}

impl Halt {
    /// The `reason` of the `Fact::FatalFault` for [`Self::OldSession`].
    pub fn old_session(path: &str, session: impl std::fmt::LowerHex) -> String {
        format!(
            "NodeExistsException: {path} still belongs to session {session:#x}. The broker can start when that session has \
             expired"
        )
    }

    /// Reads the `reason` of a `Fact::FatalFault`.
    pub fn of(reason: &str) -> Option<Self> {
        Some(match reason {
            _ if reason.starts_with("NodeExistsException") => Self::OldSession,
            _ if reason.contains("log dir") => Self::LogDir,
            _ => return None,
        })
    }
}

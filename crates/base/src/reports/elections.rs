//! Why a controller gave a partition a new leader.

use serde::{Deserialize, Serialize};

/// The reason for an election, according to the controller that held it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElectionReason {
    pub trigger: ElectionTrigger,
    pub winner: ElectionWinner,
}

/// What made the controller hold an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ElectionTrigger {
    /// A broker was fenced, or its ZooKeeper session ended.
    BrokerFailed,
    ControlledShutdown,
    LogDirFailed,
    BrokerUnregistered,
    /// This broker registered after a restart. It can't lead until it's unfenced.
    BrokerRegistered(i32),
    /// A broker became available while the partition had no leader.
    BrokerReturned,
    /// In ZooKeeper mode, a new controller found the partition without a live leader.
    ControllerFailover,
    /// The periodic check for `auto.leader.rebalance.enable`.
    ImbalanceCheck,
    /// The controller found that an offline partition has `unclean.leader.election.enable=true`.
    UncleanCheck,
    /// An operator requested a preferred election.
    PreferredRequest,
    /// An operator requested an unclean election.
    UncleanRequest,
    /// A reassignment was completed or canceled.
    Reassignment,
    /// The simulator's `partition` or `heal` command.
    Command,
}

/// What qualified the new leader, in the order that the controller tries them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ElectionWinner {
    InSync,
    /// An eligible leader replica (KIP-966).
    Eligible,
    /// The last known leader, after the ISR and the ELR became empty.
    LastKnownLeader,
    /// A live replica outside the ISR and the ELR.
    OutOfSync,
}

impl ElectionReason {
    /// Returns whether the new leader may be missing committed records.
    pub fn is_unclean(self) -> bool {
        matches!(self.winner, ElectionWinner::LastKnownLeader | ElectionWinner::OutOfSync)
    }
}

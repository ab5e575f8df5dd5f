//! A replica's states, and the election state that it persists.
//!
//! A voter grants at most one vote per epoch, and only to a candidate whose log is at least as up to date as its own.
//! The first rule allows at most one leader per epoch, because any two majorities share a voter. The second gives that
//! leader every committed record, because a majority has each of them. The vote is part of [`ElectionState`], so that a
//! voter can't vote again after a restart.

use super::config::ReplicaKey;
use super::leader::LeaderState;
use super::log::OffsetAndEpoch;
use super::tally::Tally;
use crate::base::{SimTime, SortedSet};
use bytes::BytesMut;
use std::fmt;

/// The election state that survives a crash (the `quorum-state` file).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ElectionState {
    pub epoch: i32,
    pub leader: Option<i32>,
    /// The candidate that this replica voted for in `epoch`.
    pub voted: Option<ReplicaKey>,
}

/// A replica's role in the current epoch. The names match Kafka's `current-state` metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Has no leader to follow, and may have voted.
    Unattached,
    /// Lost its leader and is asking for pre-votes without starting a new epoch (KIP-996).
    Prospective,
    /// Started a new epoch, voted for itself, and is asking for votes.
    Candidate,
    Leader,
    /// Was the leader of this epoch, but stepped down or restarted.
    Resigned,
    Follower,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

/// A snapshot that a follower is fetching in chunks.
#[derive(Clone, Debug)]
pub(super) struct SnapshotDownload {
    pub(super) id: OffsetAndEpoch,
    pub(super) received: BytesMut,
}

/// A replica's role and the data specific to that role.
#[derive(Clone, Debug)]
pub(super) enum State {
    Unattached {
        leader: Option<i32>,
        voted: Option<ReplicaKey>,
        /// `None` for observers, which never start elections.
        election_deadline: Option<SimTime>,
    },
    Prospective {
        leader: Option<i32>,
        voted: Option<ReplicaKey>,
        tally: Tally,
        election_deadline: SimTime,
    },
    Candidate {
        tally: Tally,
        election_deadline: SimTime,
    },
    Leader(Box<LeaderState>),
    Resigned {
        unacknowledged: SortedSet<i32>,
        successors: Vec<ReplicaKey>,
        election_deadline: SimTime,
    },
    Follower {
        leader: i32,
        voted: Option<ReplicaKey>,
        fetch_deadline: SimTime,
        has_fetched: bool,
        /// When to send this voter's listeners to the leader, or `None` if the leader doesn't need them.
        update_voter_at: Option<SimTime>,
        download: Option<SnapshotDownload>,
    },
}

impl State {
    pub(super) fn role(&self) -> Role {
        match self {
            Self::Unattached { .. } => Role::Unattached,
            Self::Prospective { .. } => Role::Prospective,
            Self::Candidate { .. } => Role::Candidate,
            Self::Leader(_) => Role::Leader,
            Self::Resigned { .. } => Role::Resigned,
            Self::Follower { .. } => Role::Follower,
        }
    }

    /// Returns the epoch's leader. `own_id` is this replica's ID.
    pub(super) fn leader(&self, own_id: i32) -> Option<i32> {
        match self {
            Self::Unattached { leader, .. } | Self::Prospective { leader, .. } => *leader,
            Self::Candidate { .. } => None,
            Self::Leader(_) | Self::Resigned { .. } => Some(own_id),
            Self::Follower { leader, .. } => Some(*leader),
        }
    }

    /// Returns the candidate that this replica (`own_key`) voted for in this epoch. A leader voted for itself, but
    /// returns `None`.
    pub(super) fn voted(&self, own_key: ReplicaKey) -> Option<ReplicaKey> {
        match self {
            Self::Unattached { voted, .. } | Self::Prospective { voted, .. } | Self::Follower { voted, .. } => *voted,
            Self::Candidate { .. } => Some(own_key),
            Self::Leader(_) | Self::Resigned { .. } => None,
        }
    }

    /// Returns `true` if this replica grants `candidate` its vote. `up_to_date` means that the candidate's log is at
    /// least as up to date as this replica's.
    pub(super) fn can_grant_vote(&self, candidate: &ReplicaKey, up_to_date: bool, pre_vote: bool) -> bool {
        match self {
            Self::Unattached { leader, voted, .. } | Self::Prospective { leader, voted, .. } => match (voted, leader) {
                // A pre-vote isn't binding, so a voter can grant any number of them.
                _ if pre_vote => up_to_date,
                // The same candidate can ask again if the response was lost.
                (Some(voted), _) => voted.matches(candidate),
                // This epoch already has a leader.
                (None, Some(_)) => false,
                (None, None) => up_to_date,
            },
            // A follower that has fetched successfully from its leader sees no need for an election.
            Self::Follower { has_fetched, .. } => pre_vote && up_to_date && !has_fetched,
            // These replicas have already voted for themselves in this epoch.
            Self::Candidate { .. } | Self::Resigned { .. } => pre_vote && up_to_date,
            Self::Leader(_) => false,
        }
    }
}

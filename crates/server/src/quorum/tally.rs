//! Counts the votes in one election or pre-vote (Kafka's `EpochElection`).
//!
//! Winning takes a majority of all the voters, not just of those that respond. That's why three controllers can elect a
//! leader with one of them down, and why only one side of a network partition can.

use super::voters::majority;
use crate::base::SortedMap;

/// Each voter's vote, or `None` if it hasn't responded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Tally {
    votes: SortedMap<i32, Option<bool>>,
}

impl Tally {
    /// Starts an election among `voters`, in which `local_id` has voted for itself.
    pub(super) fn new(voters: impl Iterator<Item = i32>, local_id: i32) -> Self {
        Self { votes: voters.map(|id| (id, (id == local_id).then_some(true))).collect() }
    }

    /// Records a vote. Ignores nodes that aren't voters.
    pub(super) fn record(&mut self, voter: i32, granted: bool) {
        if let Some(vote) = self.votes.get_mut(&voter) {
            *vote = Some(granted);
        }
    }

    fn count(&self, wanted: Option<bool>) -> usize {
        self.votes.values().filter(|vote| **vote == wanted).count()
    }

    pub(super) fn is_won(&self) -> bool {
        self.count(Some(true)) >= majority(self.votes.len())
    }

    /// Returns `true` if a majority is no longer possible.
    pub(super) fn is_lost(&self) -> bool {
        self.count(Some(true)) + self.count(None) < majority(self.votes.len())
    }

    /// Returns the voters that haven't responded.
    pub(super) fn unrecorded_voters(&self) -> Vec<i32> {
        self.votes.iter().filter(|(_, vote)| vote.is_none()).map(|(id, _)| *id).collect()
    }

    pub(super) fn granting_voters(&self) -> Vec<i32> {
        self.votes.iter().filter(|(_, vote)| **vote == Some(true)).map(|(id, _)| *id).collect()
    }
}

//! A group's recent rebalances, step by step.

use crate::base::{EventId, SimTime};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The rebalances of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rebalances {
    /// The group.
    pub group: Arc<str>,
    /// Its rebalances in order.
    pub rounds: Vec<Round>,
}

/// A rebalance: from what began it to the assignment of the next generation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Round {
    /// When its first message was sent.
    pub from: SimTime,
    /// When the assignment was in the log, or the group had no members left; none while that is to come.
    pub to: Option<SimTime>,
    /// The generation that came of it, once its members have joined, or the epoch that its coordinator has assigned for.
    pub generation: Option<i32>,
    /// Whether its coordinator assigns (KIP-848): then it lasts until the last member has followed.
    pub is_of_consumers: bool,
    /// Why, in Kafka's words, once the coordinator has said so.
    pub reason: Option<String>,
    /// What happened, in order.
    pub notes: Vec<Note>,
}

/// Something that happened in a rebalance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    /// The event.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// What, in a sentence.
    pub text: String,
    /// Whether it is a message, which can be taken apart.
    pub is_message: bool,
}

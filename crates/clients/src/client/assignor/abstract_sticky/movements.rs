//! Tracks partition moves between members (Kafka's `PartitionMovements`).
//!
//! If a topic's partition 1 has moved from A to B, there's no need to move its partition 2 from B to A. Moving
//! partition 1 back has the same effect, and both members keep what they had.

use crate::base::{SortedMap, SortedSet};

/// A move as `(from, to)` members.
type MemberPair = (usize, usize);

/// The moves made during one assignment.
#[derive(Default)]
pub(super) struct Movements {
    /// The moved slots, keyed by topic and direction.
    by_topic: SortedMap<(usize, MemberPair), SortedSet<usize>>,
    by_slot: SortedMap<usize, MemberPair>,
}

impl Movements {
    /// Returns the slot to move: one that earlier moved in the opposite direction, or else `slot`. If there are
    /// several, Kafka takes the first in its hash set, and this takes the lowest index.
    pub(super) fn slot_to_move(&self, slot: usize, topic: usize, from: usize, to: usize) -> usize {
        let source = self.by_slot.get(&slot).map_or(from, |(source, _)| *source);
        let reverse_moves = self.by_topic.get(&(topic, (to, source)));
        reverse_moves.and_then(|slots| slots.first()).copied().unwrap_or(slot)
    }

    /// Records a move. A slot that moves again counts as moved from its original owner, or as unmoved if it's back
    /// there.
    pub(super) fn record_move(&mut self, slot: usize, topic: usize, from: usize, to: usize) {
        let previous_move = self.by_slot.remove(&slot);
        if let Some(pair) = previous_move {
            let key = (topic, pair);
            let slots = self.by_topic.get_mut(&key).expect("every moved slot is indexed by topic");
            slots.remove(&slot);
            if slots.is_empty() {
                self.by_topic.remove(&key);
            }
        }
        let source = previous_move.map_or(from, |(source, _)| source);
        if previous_move.is_none() || source != to {
            self.by_slot.insert(slot, (source, to));
            self.by_topic.entry((topic, (source, to))).or_default().insert(slot);
        }
    }
}

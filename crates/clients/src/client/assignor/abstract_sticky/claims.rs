//! Resolves the members' claims to the partitions that they owned before the rebalance.
//!
//! Two members can claim the same partition if one was cut off and hasn't noticed that it lost ownership. The claim
//! from the later generation wins. Two claims from the same generation can't both be right, so both are dropped
//! (KIP-792).

use super::{DEFAULT_GENERATION, MemberData, remove_first};
use crate::base::SortedSet;
use crate::client::assignor::layout::Layout;

pub(super) struct Claims {
    /// The slots that each member claims, valid or not. Topics that aren't being assigned are left out.
    pub(super) claimed: Vec<Vec<usize>>,
    /// Each member's generation, if it reports one.
    pub(super) generations: Vec<Option<i32>>,
    pub(super) max_generation: i32,
    /// Each member's valid claims.
    pub(super) owned: Vec<Vec<usize>>,
    /// Slots claimed by more than one member in the same generation.
    pub(super) doubly_claimed: Vec<bool>,
    /// Whether all members subscribe to the same topics, which allows the constrained algorithm.
    pub(super) has_equal_subscriptions: bool,
}

impl Claims {
    pub(super) fn new(layout: &mut Layout<'_>, data: &[MemberData<'_>]) -> Self {
        let slots = |data: &MemberData<'_>| data.partitions.iter().filter_map(|tp| layout.claimed_slot(tp)).collect();
        let claimed: Vec<Vec<usize>> = data.iter().map(slots).collect();
        let generations: Vec<Option<i32>> = data.iter().map(|data| data.generation).collect();
        let generation = |member: usize| generations[member].unwrap_or(DEFAULT_GENERATION);
        let max_generation = (0..data.len()).map(generation).max().unwrap_or(DEFAULT_GENERATION);
        let mut owned: Vec<Vec<usize>> = vec![Vec::new(); data.len()];
        let mut owner: Vec<Option<usize>> = vec![None; layout.slot_count()];
        let mut doubly_claimed = vec![false; layout.slot_count()];
        for (member, slots) in claimed.iter().enumerate() {
            for slot in slots {
                let Some(other) = owner[*slot].replace(member) else {
                    owned[member].push(*slot);
                    continue;
                };
                // Kafka reads the other member's generation from its subscription, even when this member's comes from
                // user data.
                let other_generation = layout.members[other].subscription.generation_id.unwrap_or(DEFAULT_GENERATION);
                if generation(member) < other_generation {
                    owner[*slot] = Some(other);
                    continue;
                }
                if generation(member) == other_generation {
                    doubly_claimed[*slot] = true;
                } else {
                    owned[member].push(*slot);
                }
                // `other` can be this same member, in which case it loses the slot.
                remove_first(&mut owned[other], *slot);
            }
        }
        let has_equal_subscriptions = all_subscriptions_equal(layout);
        Self { claimed, generations, max_generation, owned, doubly_claimed, has_equal_subscriptions }
    }
}

/// Returns whether all members subscribe to the same topics.
///
/// Like Kafka, this ignores leading members with empty subscriptions, so the constrained algorithm can give them topics
/// that they didn't ask for. That happens to members whose pattern doesn't match anything yet.
fn all_subscriptions_equal(layout: &Layout<'_>) -> bool {
    let mut first_topics = SortedSet::new();
    let mut compared = SortedSet::new();
    for (index, member) in layout.members.iter().enumerate() {
        let topics = &member.subscription.topics;
        if first_topics.is_empty() {
            first_topics.extend(topics);
        } else if compared.insert(layout.topic_list_index(index))
            && !(topics.len() == first_topics.len() && topics.iter().all(|topic| first_topics.contains(topic)))
        {
            return false;
        }
    }
    true
}

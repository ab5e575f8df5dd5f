//! Assignment for groups with different subscriptions, by moving partitions until they're balanced
//! (`GeneralAssignmentBuilder`).
//!
//! Valid claims are kept, and each free partition goes to the least loaded eligible member. Partitions then move, one
//! at a time, away from members that have at least two more than another eligible member. A partition's owner from an
//! older generation is tried first, even if it no longer subscribes to the topic, because Kafka doesn't check. If the
//! moves didn't improve the balance, they're undone.
//!
//! Kafka rescans every partition to check the balance before each move. Here, the result is cached until something
//! moves, and the scan starts at the topic that was last unbalanced.

use super::claims::Claims;
use super::cohorts::Cohorts;
use super::movements::Movements;
use super::racks::Racks;
use super::{DEFAULT_GENERATION, remove_first};
use crate::base::Sort;
use crate::client::assignor::AssignError;
use crate::client::assignor::layout::Layout;

struct GeneralAssignmentBuilder<'a> {
    layout: &'a Layout<'a>,
    racks: &'a Racks<'a>,
    cohorts: Cohorts,
    assignment: Vec<Vec<usize>>,
    /// Each slot's current owner.
    owner: Vec<Option<usize>>,
    /// Each slot's most recent owner from an older generation, with that generation.
    previous_owner: Vec<Option<(usize, i32)>>,
    subscriber_counts: Vec<usize>,
    /// Members that are at capacity and have nothing that another member could take.
    is_fixed: Vec<bool>,
    movements: Movements,
    /// Whether a claim was dropped because its owner is no longer eligible for the partition.
    revocation_required: bool,
    /// The cached result of `is_balanced`, cleared by each move.
    balanced: Option<bool>,
    /// The topic that the last check found unbalanced.
    unbalanced_topic: usize,
}

/// Returns each member's slots.
pub(super) fn assign(layout: &Layout<'_>, racks: &Racks<'_>, claims: &Claims) -> Result<Vec<Vec<usize>>, AssignError> {
    let mut subscriber_counts = vec![0; layout.topics.len()];
    for topic in (0..layout.members.len()).flat_map(|m| layout.subscribed(m)) {
        subscriber_counts[*topic] += 1;
    }
    let mut builder = GeneralAssignmentBuilder {
        layout,
        racks,
        cohorts: Cohorts::new(layout, racks),
        assignment: claims.owned.clone(),
        owner: vec![None; layout.slot_count()],
        previous_owner: previous_owners(layout, claims),
        subscriber_counts,
        is_fixed: vec![false; layout.members.len()],
        movements: Movements::default(),
        revocation_required: false,
        balanced: None,
        unbalanced_topic: 0,
    };
    builder.keep_owned();
    builder.balance()?;
    Ok(builder.assignment)
}

/// Finds each slot's most recent owner before the highest generation.
fn previous_owners(layout: &Layout<'_>, claims: &Claims) -> Vec<Option<(usize, i32)>> {
    let mut previous: Vec<Option<(usize, i32)>> = vec![None; layout.slot_count()];
    for (member, slots) in claims.claimed.iter().enumerate() {
        let generation = claims.generations[member].unwrap_or(DEFAULT_GENERATION);
        if generation >= claims.max_generation {
            continue;
        }
        for slot in slots {
            if previous[*slot].is_none_or(|(_, latest)| generation > latest) {
                previous[*slot] = Some((member, generation));
            }
        }
    }
    previous
}

impl GeneralAssignmentBuilder<'_> {
    /// Keeps the claims that are still valid, and adds the members to their cohorts.
    fn keep_owned(&mut self) {
        for member in 0..self.assignment.len() {
            let (subscribed, rack) = (self.layout.subscribed(member), self.racks.member_rack(member));
            let slots = &mut self.assignment[member];
            let claimed_count = slots.len();
            slots.retain(|slot| {
                subscribed.contains(&self.layout.topic_of(*slot)) && !self.racks.is_mismatch(rack, *slot)
            });
            self.revocation_required |= slots.len() < claimed_count;
            for slot in slots.iter() {
                self.owner[*slot] = Some(member);
            }
            self.cohorts.insert(member, slots.len());
        }
    }

    /// Returns Kafka's sort key for a slot. Slots with the fewest eligible members come first.
    fn sort_key(&self, slot: usize) -> (usize, usize, i32) {
        let (topic, index) = self.layout.topic_and_partition(slot);
        (self.subscriber_counts[topic], topic, index)
    }

    /// Returns all partitions and the unowned partitions, both sorted. As in the constrained algorithm, a kept
    /// partition that doesn't exist hides the kept partitions after it.
    fn all_and_unassigned(&self) -> (Vec<usize>, Vec<usize>) {
        let mut all: Vec<usize> = (0..self.layout.partition_count()).collect();
        all.order_by_key(|slot| self.sort_key(*slot));
        let mut kept: Vec<usize> = self.assignment.iter().flatten().copied().collect();
        kept.order_by_key(|slot| self.sort_key(*slot));
        let mut kept = kept.into_iter().peekable();
        let unassigned = all.iter().copied().filter(|slot| kept.next_if_eq(slot).is_none()).collect();
        (all, unassigned)
    }

    fn balance(&mut self) -> Result<(), AssignError> {
        let (mut all, mut unassigned) = self.all_and_unassigned();
        let is_initializing = self.cohorts.min_and_max_counts().is_none_or(|(_, max)| max == 0);
        let mut free = unassigned.clone();
        if self.racks.is_rack_aware {
            free.retain(|slot| !self.assign_to_least_loaded(*slot, true));
        }
        for slot in free {
            self.assign_to_least_loaded(slot, false);
        }
        let may_move = |slot: &usize| self.subscriber_counts[self.layout.topic_of(*slot)] >= 2;
        all.retain(may_move);
        unassigned.retain(may_move);
        self.mark_fixed_members();
        let before = self.assignment.clone();
        if !self.revocation_required {
            self.reassign_all(&unassigned)?;
        }
        let moved = self.reassign_all(&all)?;
        if !is_initializing && moved && self.balance_score(&self.assignment) >= self.balance_score(&before) {
            self.assignment = before;
        }
        Ok(())
    }

    /// Assigns a slot to the least loaded eligible member, optionally only in a matching rack. Returns `false` if there
    /// is none.
    fn assign_to_least_loaded(&mut self, slot: usize, within_racks: bool) -> bool {
        let accepts_rack = |rack| !within_racks || !self.racks.is_mismatch(rack, slot);
        let Some(member) = self.cohorts.least_loaded(self.layout.topic_of(slot), accepts_rack) else { return false };
        self.cohorts.remove(member, self.assignment[member].len());
        self.assignment[member].push(slot);
        self.cohorts.insert(member, self.assignment[member].len());
        self.owner[slot] = Some(member);
        true
    }

    /// Excludes the members that can't give or receive any partition.
    fn mark_fixed_members(&mut self) {
        for member in 0..self.assignment.len() {
            let slots = &self.assignment[member];
            let is_shared = |slot: &usize| self.subscriber_counts[self.layout.topic_of(*slot)] >= 2;
            if slots.len() >= self.cohorts.capacity(member) && !slots.iter().any(is_shared) {
                self.cohorts.remove(member, slots.len());
                self.is_fixed[member] = true;
            }
        }
    }

    /// Moves slots until no move improves the balance. Returns whether anything moved.
    fn reassign_all(&mut self, slots: &[usize]) -> Result<bool, AssignError> {
        let mut has_moved_any = false;
        loop {
            let mut modified = false;
            for slot in slots {
                if self.is_balanced() {
                    break;
                }
                modified |= self.reassign(*slot)?;
            }
            has_moved_any |= modified;
            if !modified {
                return Ok(has_moved_any);
            }
        }
    }

    /// Moves a slot, or a substitute for it, if its owner has at least two more partitions than another eligible
    /// member. Kafka searches the slot's racks first and then all members, but the outcome is the same.
    fn reassign(&mut self, slot: usize) -> Result<bool, AssignError> {
        let topic = self.layout.topic_of(slot);
        let size = self.size(self.owner[slot])?;
        if let Some((previous, _)) = self.previous_owner[slot]
            && size > self.size(Some(previous))? + 1
        {
            self.move_to(slot, topic, previous);
            return Ok(true);
        }
        let Some(least_loaded) = self.cohorts.least_loaded(topic, |_| true) else { return Ok(false) };
        let improves_balance = size > self.assignment[least_loaded].len() + 1;
        if improves_balance {
            self.move_to(slot, topic, least_loaded);
        }
        Ok(improves_balance)
    }

    /// Returns the slot count of a member that takes part in balancing. For any other member, Kafka throws.
    fn size(&self, member: Option<usize>) -> Result<usize, AssignError> {
        let member = member.filter(|member| !self.is_fixed[*member]).ok_or(AssignError::NullPointer)?;
        Ok(self.assignment[member].len())
    }

    fn move_to(&mut self, slot: usize, topic: usize, to: usize) {
        let from = self.owner[slot].expect("only owned slots are moved");
        let slot = self.movements.slot_to_move(slot, topic, from, to);
        let from = self.owner[slot].expect("a moved slot has an owner");
        self.cohorts.remove(from, self.assignment[from].len());
        self.cohorts.remove(to, self.assignment[to].len());
        self.movements.record_move(slot, topic, from, to);
        remove_first(&mut self.assignment[from], slot);
        self.assignment[to].push(slot);
        self.owner[slot] = Some(to);
        self.cohorts.insert(to, self.assignment[to].len());
        self.cohorts.insert(from, self.assignment[from].len());
        self.balanced = None;
    }

    /// Returns whether no member has at least two more partitions than another member that could take one of them.
    fn is_balanced(&mut self) -> bool {
        if let Some(cached) = self.balanced {
            return cached;
        }
        let is_even = self.cohorts.min_and_max_counts().is_none_or(|(min, max)| min + 1 >= max);
        let topics = self.layout.topics.len();
        let mut scan_order = (self.unbalanced_topic..topics).chain(0..self.unbalanced_topic);
        let unbalanced = if is_even { None } else { scan_order.find(|topic| self.is_unbalanced(*topic)) };
        self.unbalanced_topic = unbalanced.unwrap_or(self.unbalanced_topic);
        *self.balanced.insert(unbalanced.is_none())
    }

    fn is_unbalanced(&self, topic: usize) -> bool {
        let Some(min_count) = self.cohorts.min_count_below_capacity(topic) else { return false };
        let owners = self.layout.topics[topic].slots().filter_map(|slot| self.owner[slot]);
        owners.into_iter().any(|owner| self.assignment[owner].len() > min_count + 1)
    }

    /// Sums the size differences between all pairs of participating members, so 0 is perfectly even. Wraps like Java's
    /// `int`.
    fn balance_score(&self, assignment: &[Vec<usize>]) -> i32 {
        let participating = assignment.iter().zip(&self.is_fixed).filter(|(_, fixed)| !**fixed);
        let mut sizes: Vec<i64> = participating.map(|(slots, _)| slots.len() as i64).collect();
        sizes.order();
        let members = sizes.len() as i64;
        let terms = sizes.iter().zip(0..).map(|(size, index)| size * (2 * index - members + 1));
        terms.sum::<i64>() as i32
    }
}

//! The range assignor, which splits each topic's partitions into consecutive ranges, one per member.
//!
//! In every topic, the remainder goes to the first members. That makes range uneven across many topics, but it also
//! makes it *co-partition*: topics with the same partition count and subscribers are split at the same points, so one
//! member gets partition 3 of each.
//!
//! With racks (KIP-881), each member first gets partitions with a replica in its rack, up to its share. For
//! co-partitioned topics, that requires a replica there in all of the topics. The remaining partitions are assigned in
//! ranges as usual.

use super::layout::{Layout, use_rack_aware_assignment};
use crate::base::{Sort, SortedMap, SortedSet};

/// The progress of one topic's assignment (`TopicAssignmentState`).
struct TopicState<'a> {
    /// The subscribers, sorted and deduplicated.
    members: Vec<usize>,
    first_slot: usize,
    is_assigned: Vec<bool>,
    unassigned_count: usize,
    /// Every partition before this index is taken.
    first_unassigned: usize,
    assigned_counts: SortedMap<usize, usize>,
    partitions_per_member: usize,
    /// How many more members can get an extra partition.
    remaining_extras: usize,
    /// Each partition's racks. Empty if no subscriber has a rack.
    racks: &'a [Vec<usize>],
    is_rack_aware: bool,
}

/// Returns each member's slots.
pub(super) fn assign(layout: &Layout<'_>, prefer_racks: bool) -> Vec<Vec<usize>> {
    let members = layout.members_by_topic(&layout.sorted_members());
    let topics = members.into_iter().enumerate();
    let mut states: Vec<_> =
        topics.map(|(topic, members)| TopicState::new(layout, topic, members, prefer_racks)).collect();
    let mut assignment = vec![Vec::new(); layout.members.len()];
    let is_rack_aware = states.iter().any(|state| state.is_rack_aware);
    if is_rack_aware {
        match_racks(layout, &mut states, &mut assignment);
    }
    for state in states.iter_mut() {
        state.assign_ranges(|_, _| true, &mut assignment);
    }
    if is_rack_aware {
        // Sorting slots orders them by topic, then partition.
        for slots in assignment.iter_mut() {
            slots.order();
        }
    }
    assignment
}

/// Makes the rack-local assignments. Topics with the same subscribers and partition count are assigned together.
fn match_racks(layout: &Layout<'_>, states: &mut [TopicState<'_>], assignment: &mut [Vec<usize>]) {
    let mut groups: SortedMap<(Vec<usize>, usize), Vec<usize>> = SortedMap::new();
    for (topic, state) in states.iter().enumerate() {
        groups.entry((state.members.clone(), state.racks.len())).or_default().push(topic);
    }
    for ((members, partitions), group) in groups {
        match group[..] {
            [topic] if states[topic].is_rack_aware => {
                let racks = states[topic].racks;
                let may_assign = |member: usize, index: usize| in_rack(layout, member, &racks[index]);
                states[topic].assign_ranges(may_assign, assignment);
            }
            [_] => {}
            _ => match_racks_together(layout, states, &group, members, partitions, assignment),
        }
    }
}

/// Assigns each partition index, across all topics in `group`, to the first member whose rack matches in every topic.
fn match_racks_together(
    layout: &Layout<'_>,
    states: &mut [TopicState<'_>],
    group: &[usize],
    mut members: Vec<usize>,
    partitions: usize,
    assignment: &mut [Vec<usize>],
) {
    for index in 0..partitions {
        let may_assign = |state: &TopicState<'_>, member: usize| {
            state.max_assignable(member) > 0 && in_rack(layout, member, &state.racks[index])
        };
        let position = members.iter().position(|member| group.iter().all(|topic| may_assign(&states[*topic], *member)));
        let Some(position) = position else { continue };
        let member = members[position];
        for topic in group.iter() {
            states[*topic].assign_partitions(member, &[index], assignment);
        }
        if group.iter().all(|topic| states[*topic].max_assignable(member) == 0) {
            members.remove(position);
        }
    }
}

/// Returns whether a member's rack is among `racks`. A member without a rack always matches.
fn in_rack(layout: &Layout<'_>, member: usize, racks: &[usize]) -> bool {
    layout.member_racks[member].is_none_or(|rack| racks.contains(&rack))
}

impl<'a> TopicState<'a> {
    fn new(layout: &'a Layout<'_>, topic: usize, mut members: Vec<usize>, prefer_racks: bool) -> Self {
        let topic = &layout.topics[topic];
        // A subscription can list a topic twice, and the duplicate entries are adjacent.
        members.dedup();
        let consumer_racks: SortedSet<usize> = members.iter().filter_map(|m| layout.member_racks[*m]).collect();
        let racks = if consumer_racks.is_empty() { &[][..] } else { &layout.partition_racks[topic.slots()] };
        Self {
            first_slot: topic.first_slot,
            is_assigned: vec![false; topic.partition_count],
            unassigned_count: topic.partition_count,
            first_unassigned: 0,
            assigned_counts: SortedMap::new(),
            partitions_per_member: topic.partition_count / members.len(),
            remaining_extras: topic.partition_count % members.len(),
            is_rack_aware: use_rack_aware_assignment(&consumer_racks, racks, prefer_racks),
            racks,
            members,
        }
    }

    /// Returns how many more partitions a member can get.
    fn max_assignable(&self, member: usize) -> usize {
        let assigned_count = self.assigned_counts.get(&member).copied().unwrap_or(0);
        (self.partitions_per_member + usize::from(self.remaining_extras > 0)).saturating_sub(assigned_count)
    }

    /// Gives each member in turn as many of the partitions that satisfy `may_assign` as its share allows.
    fn assign_ranges(&mut self, may_assign: impl Fn(usize, usize) -> bool, assignment: &mut [Vec<usize>]) {
        for position in 0..self.members.len() {
            if self.unassigned_count == 0 {
                break;
            }
            let member = self.members[position];
            let free = (self.first_unassigned..self.is_assigned.len())
                .filter(|index| !self.is_assigned[*index] && may_assign(member, *index));
            let indexes: Vec<usize> = free.take(self.max_assignable(member)).collect();
            if !indexes.is_empty() {
                self.assign_partitions(member, &indexes, assignment);
            }
        }
    }

    fn assign_partitions(&mut self, member: usize, indexes: &[usize], assignment: &mut [Vec<usize>]) {
        for index in indexes {
            self.is_assigned[*index] = true;
            assignment[member].push(self.first_slot + index);
        }
        self.unassigned_count -= indexes.len();
        while self.is_assigned.get(self.first_unassigned) == Some(&true) {
            self.first_unassigned += 1;
        }
        let assigned_count = self.assigned_counts.entry(member).or_insert(0);
        *assigned_count += indexes.len();
        if *assigned_count > self.partitions_per_member {
            self.remaining_extras = self.remaining_extras.saturating_sub(1);
        }
    }
}

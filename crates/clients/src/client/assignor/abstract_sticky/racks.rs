//! Rack information for the sticky assignors (Kafka's `RackInfo`).

use crate::base::{Sort, SortedSet};
use crate::client::assignor::layout::{Layout, use_rack_aware_assignment};

pub(super) struct Racks<'a> {
    pub(super) is_rack_aware: bool,
    member_racks: &'a [Option<usize>],
    partition_racks: &'a [Vec<usize>],
    members_per_rack: Vec<usize>,
}

impl<'a> Racks<'a> {
    pub(super) fn new(layout: &'a Layout<'_>, prefer_racks: bool) -> Self {
        let used: SortedSet<usize> = layout.member_racks.iter().flatten().copied().collect();
        let highest = layout.partition_racks.iter().flatten().chain(&used).max();
        let mut members_per_rack = vec![0; highest.map_or(0, |rack| rack + 1)];
        for rack in layout.member_racks.iter().flatten() {
            members_per_rack[*rack] += 1;
        }
        Self {
            is_rack_aware: use_rack_aware_assignment(&used, &layout.partition_racks, prefer_racks),
            member_racks: &layout.member_racks,
            partition_racks: &layout.partition_racks,
            members_per_rack,
        }
    }

    /// Returns the index of a member's rack, if it has one.
    pub(super) fn member_rack(&self, member: usize) -> Option<usize> {
        self.member_racks[member]
    }

    /// Returns a partition's racks, which are empty if the partition doesn't exist.
    fn replica_racks(&self, slot: usize) -> &[usize] {
        self.partition_racks.get(slot).map_or(&[], Vec::as_slice)
    }

    /// Returns whether assignment is rack-aware and `rack` has no replica of the partition. No rack matches everything.
    pub(super) fn is_mismatch(&self, rack: Option<usize>, slot: usize) -> bool {
        self.is_rack_aware && rack.is_some_and(|rack| !self.replica_racks(slot).contains(&rack))
    }

    /// Sorts slots by the number of members in their racks. Those with the fewest come first, because they're hardest
    /// to place.
    pub(super) fn sort_by_members(&self, slots: &mut [usize]) {
        slots.order_by_key(|slot| {
            self.replica_racks(*slot).iter().map(|rack| self.members_per_rack[*rack]).sum::<usize>()
        });
    }

    /// Returns the index of the first member in `list` that shares a rack with the partition, starting at `from` and
    /// wrapping around.
    pub(super) fn next_member(&self, slot: usize, list: &[usize], from: usize) -> Option<usize> {
        let racks = self.replica_racks(slot);
        let in_rack = |index: &usize| self.member_racks[list[*index]].is_some_and(|rack| racks.contains(&rack));
        (from..list.len()).chain(0..from.min(list.len())).find(in_rack)
    }
}

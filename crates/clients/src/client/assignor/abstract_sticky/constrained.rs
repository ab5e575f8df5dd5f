//! Quota-based assignment for groups whose members all subscribe to the same topics (`ConstrainedAssignmentBuilder`).
//!
//! With n partitions and m members, n mod m members get one extra partition. Each member keeps its partitions up to its
//! quota, and the rest go round-robin to members below quota. Iteration order decides which members keep an extra one.

use super::Transfers;
use super::claims::Claims;
use super::racks::Racks;
use crate::base::{Sort, SortedMap};
use crate::client::assignor::AssignError;
use crate::client::assignor::layout::Layout;
use std::collections::VecDeque;

struct ConstrainedAssignmentBuilder<'a> {
    layout: &'a Layout<'a>,
    racks: &'a Racks<'a>,
    claims: &'a Claims,
    min_quota: usize,
    max_quota: usize,
    expected_over_min_quota: usize,
    over_min_quota: usize,
    under_min_quota: Vec<usize>,
    /// Members at the minimum quota that may get one more partition.
    at_min_quota: VecDeque<usize>,
    assignment: Vec<Vec<usize>>,
    /// Slots revoked from an owner, which may still get them back.
    revoked: SortedMap<usize, usize>,
    transferring: Transfers,
}

/// Returns each member's slots, and the slots that change owners.
pub(super) fn assign(
    layout: &Layout<'_>,
    racks: &Racks<'_>,
    claims: &Claims,
) -> Result<(Vec<Vec<usize>>, Transfers), AssignError> {
    let (partitions, members) = (layout.partition_count(), layout.members.len());
    let mut builder = ConstrainedAssignmentBuilder {
        layout,
        racks,
        claims,
        min_quota: partitions / members,
        max_quota: partitions.div_ceil(members),
        expected_over_min_quota: partitions % members,
        over_min_quota: 0,
        under_min_quota: Vec::new(),
        at_min_quota: VecDeque::new(),
        assignment: vec![Vec::new(); members],
        revoked: SortedMap::new(),
        transferring: Transfers::new(),
    };
    for member in 0..members {
        builder.keep_owned(member);
    }
    let mut unassigned = builder.unassigned();
    builder.under_min_quota.order_by_key(|member| layout.rank[*member]);
    builder.at_min_quota.make_contiguous().order_by_key(|member| layout.rank[*member]);
    racks.sort_by_members(&mut unassigned);
    if racks.is_rack_aware {
        builder.assign_within_racks(&mut unassigned);
    }
    builder.assign_round_robin(&unassigned)?;
    // The unassigned partitions always fill the quotas. There can be extras if claims to nonexistent partitions hid
    // some.
    assert!(builder.under_min_quota.is_empty(), "some members are below quota after all partitions were assigned");
    Ok((builder.assignment, builder.transferring))
}

impl ConstrainedAssignmentBuilder<'_> {
    /// Lets a member keep its partitions up to its quota, lowest indexes first.
    fn keep_owned(&mut self, member: usize) {
        let rack = self.racks.member_rack(member);
        let mut owned = self.claims.owned[member].clone();
        for slot in owned.extract_if(.., |slot| self.racks.is_mismatch(rack, *slot)) {
            self.revoked.insert(slot, member);
        }
        owned.retain(|slot| !self.claims.doubly_claimed[*slot]);
        owned.order_by_key(|slot| {
            let (topic, index) = self.layout.topic_and_partition(*slot);
            (index, topic)
        });
        if owned.len() < self.min_quota {
            self.under_min_quota.push(member);
        } else if owned.len() >= self.max_quota && self.over_min_quota < self.expected_over_min_quota {
            self.over_min_quota += 1;
            if self.over_min_quota == self.expected_over_min_quota {
                self.at_min_quota.clear();
            }
            self.revoke(member, &mut owned, self.max_quota);
        } else {
            self.revoke(member, &mut owned, self.min_quota);
            if self.over_min_quota < self.expected_over_min_quota {
                self.at_min_quota.push_back(member);
            }
        }
        self.assignment[member] = owned;
    }

    /// Revokes a member's partitions beyond `quota`.
    fn revoke(&mut self, member: usize, owned: &mut Vec<usize>, quota: usize) {
        self.revoked.extend(owned.drain(quota..).map(|slot| (slot, member)));
    }

    /// Returns the partitions that no member kept. Kafka walks the sorted lists of all and kept partitions in step, so
    /// after a kept partition that doesn't exist, it misses all later kept ones.
    fn unassigned(&self) -> Vec<usize> {
        let mut kept: Vec<usize> = self.assignment.iter().flatten().copied().collect();
        kept.order_by_key(|slot| self.layout.topic_and_partition(*slot));
        let mut kept = kept.into_iter().peekable();
        (0..self.layout.partition_count()).filter(|slot| kept.next_if_eq(slot).is_none()).collect()
    }

    /// Assigns partitions round-robin to members below quota in a matching rack. Those with no match stay in
    /// `unassigned`.
    fn assign_within_racks(&mut self, unassigned: &mut Vec<usize>) {
        let mut next = 0;
        unassigned.retain(|slot| {
            let member = match self.racks.next_member(*slot, &self.under_min_quota, next) {
                Some(position) => Some(self.pick_under_min_quota(position, &mut next)),
                None => self.pick_at_min_quota(*slot),
            };
            if let Some(member) = member {
                self.assign_slot(*slot, member);
            }
            member.is_none()
        });
    }

    /// Picks the member at index `position` in `under_min_quota`, and advances `next`.
    fn pick_under_min_quota(&mut self, position: usize, next: &mut usize) -> usize {
        let member = self.under_min_quota[position];
        let count = self.assignment[member].len() + 1;
        let mut following = position + 1;
        if count >= self.min_quota {
            self.under_min_quota.remove(position);
            following = position;
            if count < self.max_quota && self.over_min_quota < self.expected_over_min_quota {
                self.at_min_quota.push_back(member);
            }
        }
        *next = if self.under_min_quota.is_empty() { 0 } else { following % self.under_min_quota.len() };
        member
    }

    /// Picks a member at the minimum quota whose rack matches the partition.
    fn pick_at_min_quota(&mut self, slot: usize) -> Option<usize> {
        let position = self.racks.next_member(slot, self.at_min_quota.make_contiguous(), 0)?;
        let member = self.at_min_quota[position];
        if self.assignment[member].len() + 1 == self.max_quota {
            self.at_min_quota.remove(position);
            self.over_min_quota += 1;
            if self.over_min_quota == self.expected_over_min_quota {
                self.at_min_quota.clear();
            }
        }
        Some(member)
    }

    /// Assigns partitions round-robin to members below quota, then one more each to members at the minimum quota.
    fn assign_round_robin(&mut self, unassigned: &[usize]) -> Result<(), AssignError> {
        let mut next = 0;
        for slot in unassigned {
            if next >= self.under_min_quota.len() {
                next = 0;
            }
            let is_under_min_quota = !self.under_min_quota.is_empty();
            let member =
                if is_under_min_quota { Some(self.under_min_quota[next]) } else { self.at_min_quota.pop_front() };
            let member =
                member.ok_or(AssignError::IllegalState("No more unfilled consumers to be assigned.".into()))?;
            let count = self.assign_slot(*slot, member);
            if is_under_min_quota && count == self.min_quota {
                self.under_min_quota.remove(next);
                self.at_min_quota.push_back(member);
            } else {
                next += 1;
                self.over_min_quota += usize::from(count == self.max_quota);
            }
        }
        Ok(())
    }

    fn assign_slot(&mut self, slot: usize, member: usize) -> usize {
        self.assignment[member].push(slot);
        let had_other_owner = self.revoked.get(&slot).is_some_and(|owner| *owner != member);
        if had_other_owner || self.claims.doubly_claimed[slot] {
            self.transferring.insert(slot, member);
        }
        self.assignment[member].len()
    }
}

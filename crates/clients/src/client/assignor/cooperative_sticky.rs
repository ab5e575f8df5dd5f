//! The cooperative-sticky assignor: the sticky assignment, applied in two rebalances (KIP-429).
//!
//! A cooperative member keeps its partitions while it rejoins, and must revoke a partition before another member can
//! have it. So the leader leaves a moving partition out of the new owner's assignment. The old owner sees that it's
//! gone, revokes it, and rejoins, which frees it for the second rebalance.
//!
//! Two rebalances are enough if all subscriptions are equal and racks aren't in use. Otherwise, each rebalance
//! recomputes the assignment from current ownership and may withhold more partitions. With racks and unequal
//! subscriptions, some groups never converge, both here and in Kafka 4.1.1.

use super::AssignError;
use super::abstract_sticky::{self, DEFAULT_GENERATION, MemberData, Outcome, Transfers, remove_first};
use super::layout::Layout;
use crate::base::SortedSet;
use crate::wire::consumer_protocol::Subscription;
use bytes::{Buf, Bytes};
use std::borrow::Cow;

/// Encodes the generation of a member's last assignment, or -1 if it hasn't had one.
pub(super) fn user_data(generation: i32) -> Bytes {
    Bytes::copy_from_slice(&generation.to_be_bytes())
}

/// Reads a member's claims. The generation is a subscription field since version 2, and is also in the user data for
/// older leaders.
pub(super) fn member_data(subscription: &Subscription) -> MemberData<'_> {
    let from_user_data =
        || subscription.user_data.clone().map(|mut data| data.try_get_i32().unwrap_or(DEFAULT_GENERATION));
    MemberData {
        partitions: Cow::Borrowed(&subscription.owned_partitions),
        generation: subscription.generation_id.or_else(from_user_data),
    }
}

/// Returns each member's slots, minus those that another member has to revoke first.
pub(super) fn assign(layout: &mut Layout<'_>, prefer_racks: bool) -> Result<Vec<Vec<usize>>, AssignError> {
    let members = layout.members;
    let data: Vec<MemberData<'_>> = members.iter().map(|member| member_data(&member.subscription)).collect();
    let mut outcome = abstract_sticky::assign(layout, &data, prefer_racks)?;
    let transferring = outcome.transferring.take().unwrap_or_else(|| transferring_ownership(&outcome));
    for (slot, member) in transferring {
        remove_first(&mut outcome.assignment[member], slot);
    }
    Ok(outcome.assignment)
}

/// Finds the slots that are assigned to one member but still owned by another. Claims from any generation count,
/// because the member may still be processing the partition.
fn transferring_ownership(outcome: &Outcome) -> Transfers {
    let (mut added, mut revoked) = (Transfers::new(), SortedSet::new());
    for (member, (assigned, claimed)) in outcome.assignment.iter().zip(&outcome.claimed).enumerate() {
        let (owned, target) = (SortedSet::from_iter(claimed), SortedSet::from_iter(assigned));
        added.extend(target.difference(&owned).map(|slot| (**slot, member)));
        revoked.extend(owned.difference(&target).map(|slot| **slot));
    }
    added.retain(|slot, _| revoked.contains(slot));
    added
}

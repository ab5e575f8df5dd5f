//! The algorithm shared by the sticky and cooperative-sticky assignors (Kafka's `AbstractStickyAssignor`).
//!
//! Balance comes first and stickiness second: as many partitions as possible stay with the members that claim them.
//! After `claims` resolves conflicts, one of two algorithms runs:
//!
//! - `constrained` applies quotas when all members subscribe to the same topics. It's roughly linear in the partition
//!   count.
//! - `general` otherwise moves partitions one at a time, until none can move to a less loaded member.
//!
//! With racks (KIP-881), both make rack-local assignments first and drop cross-rack claims.

mod claims;
mod cohorts;
mod constrained;
mod general;
mod movements;
mod racks;

use super::AssignError;
use super::layout::Layout;
use crate::base::{SortedMap, TopicPartition};
use claims::Claims;
use racks::Racks;
use std::borrow::Cow;

/// A member's report of its previous assignment (`MemberData`).
pub(super) struct MemberData<'a> {
    pub(super) partitions: Cow<'a, [TopicPartition]>,
    /// The generation of that assignment, if reported.
    pub(super) generation: Option<i32>,
}

/// Used for members that don't report a generation.
pub(super) const DEFAULT_GENERATION: i32 = -1;

/// A complete assignment, before the cooperative assignor withholds any partitions.
pub(super) struct Outcome {
    /// Each member's slots.
    pub(super) assignment: Vec<Vec<usize>>,
    /// The slots that each member claimed.
    pub(super) claimed: Vec<Vec<usize>>,
    /// The slots that change owners. The general algorithm doesn't track them.
    pub(super) transferring: Option<Transfers>,
}

/// Maps each slot that changes owners to its new owner.
pub(super) type Transfers = SortedMap<usize, usize>;

/// Assigns every partition in the layout.
pub(super) fn assign(
    layout: &mut Layout<'_>,
    data: &[MemberData<'_>],
    prefer_racks: bool,
) -> Result<Outcome, AssignError> {
    let claims = Claims::new(layout, data);
    let racks = Racks::new(layout, prefer_racks);
    let (assignment, transferring) = if claims.has_equal_subscriptions {
        let (assignment, transferring) = constrained::assign(layout, &racks, &claims)?;
        (assignment, Some(transferring))
    } else {
        (general::assign(layout, &racks, &claims)?, None)
    };
    Ok(Outcome { assignment, claimed: claims.claimed, transferring })
}

/// Removes the first occurrence of a slot.
pub(super) fn remove_first(slots: &mut Vec<usize>, slot: usize) {
    if let Some(at) = slots.iter().position(|other| *other == slot) {
        slots.remove(at);
    }
}

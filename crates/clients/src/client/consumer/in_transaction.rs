//! Consumer methods for applications that commit offsets in a producer's transaction.

use super::membership::Protocol;
use super::{Consumer, Position};
use crate::client::GroupMetadata;

impl Consumer {
    /// Returns the consumer's identity in its group (`groupMetadata()`), or `None` if it has no group.
    pub fn group_metadata(&self) -> Option<GroupMetadata> {
        let member = self.membership.as_ref()?;
        // A member that was removed must still send its old generation, so that the commit is rejected. Without a
        // generation, it would look like a standalone consumer, and could commit offsets that another member is
        // processing.
        let generation = match &member.protocol {
            Protocol::Classic(member) => member.assignment_generation.clone(),
            Protocol::Consumer(member) => member.generation(),
        };
        Some(GroupMetadata {
            group: member.group.clone(),
            generation: generation.id,
            member: generation.member_id,
            instance: member.instance.clone(),
        })
    }

    /// Returns whether a manually polling application has no poll, processing, or call in progress.
    pub fn is_idle(&self) -> bool {
        self.application.is_idle()
    }

    /// Abandons the rest of the current batch, as an exception would.
    pub fn stop_working(&mut self) {
        self.application.stop_working();
    }

    /// Rewinds every partition to its committed offset, which the next poll fetches.
    pub fn seek_to_committed(&mut self) {
        for (_, position) in self.subscription.iter_mut() {
            let (paused, pending_revocation) = (position.paused, position.pending_revocation);
            *position = Position { paused, pending_revocation, ..Position::default() };
        }
    }
}

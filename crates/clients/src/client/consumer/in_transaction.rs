//! What an application asks of its consumer when it commits offsets in a producer's transaction.

use super::membership::Protocol;
use super::{Consumer, Position};
use crate::client::GroupMetadata;

impl Consumer {
    /// Who it is in its group (`groupMetadata()`); none of one that is in no group.
    pub fn group_metadata(&self) -> Option<GroupMetadata> {
        let member = self.membership.as_ref()?;
        // A member that was thrown out still names its old generation, and is refused. Without one it would pass for a
        // consumer that is in no group, and could commit what another member is working on.
        let generation = match &member.protocol {
            Protocol::Classic(member) => member.assigned_in.clone(),
            Protocol::Consumer(member) => member.generation(),
        };
        Some(GroupMetadata {
            group: member.group.clone(),
            generation: generation.id,
            member: generation.member_id,
            instance: member.instance.clone(),
        })
    }

    /// Whether its application, which polls by hand, has nothing to do: no poll, no work, no call.
    pub fn is_idle(&self) -> bool {
        self.application.is_idle()
    }

    /// An exception has ended its application's work on what it has: it does not come to the rest.
    pub fn stop_working(&mut self) {
        self.application.stop_working();
    }

    /// Goes back to what its group has committed, in every partition. The next poll asks for it.
    pub fn seek_to_committed(&mut self) {
        for (_, position) in self.subscription.iter_mut() {
            let (paused, pending_revocation) = (position.paused, position.pending_revocation);
            *position = Position { paused, pending_revocation, ..Position::default() };
        }
    }
}

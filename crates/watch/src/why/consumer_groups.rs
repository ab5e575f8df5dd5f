//! Explains assignments and member fencing in groups that use the consumer protocol (KIP-848).

use super::explainer::{Explainer, PastEvent};
use super::groups::{MIN_NOTABLE_WAIT, changes_topics};
use crate::base::{EventId, HostId};
use crate::machine::Fact;
use crate::narrate::member_client;
use terrarium_model::inspector::{Cause, CauseKind, Setting};
use terrarium_model::text::format_duration;

impl Explainer<'_> {
    /// Explains a new target assignment: members joined or left since the last one, or topics changed.
    pub(super) fn explain_target_assignment(&self, event: &PastEvent, group: &str) -> Vec<Cause> {
        let is_last = |fact: &Fact| matches!(fact, Fact::GroupTargeted { group: other, .. } if **other == *group);
        let since: Vec<_> = self.facts_before(event.id).take_while(|(_, fact)| !is_last(fact)).collect();
        let member_causes = since.iter().find_map(|(other, fact)| match fact {
            Fact::MemberJoined { group: other_group, member, .. } if **other_group == *group => {
                Some(self.explain_join(other, member))
            }
            Fact::MemberRemoved { group: other_group, member, reason } if **other_group == *group => {
                Some(self.explain_member_removal(other, member, reason))
            }
            _ => None,
        });
        let topic_causes = || {
            let changed = since.iter().find(|(_, fact)| changes_topics(fact));
            changed.map_or_else(Vec::new, |(changed, _)| self.explain_event(changed.id))
        };
        let mut causes = member_causes.unwrap_or_else(topic_causes);
        let text =
            format!("{}, the coordinator for {group}, assigned the group’s partitions.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Explains a group's last target assignment, and how long a member took to learn about it. Returns `None` for a
    /// classic group.
    pub(super) fn explain_reconciliation(&self, event: &PastEvent, group: &str) -> Option<Vec<Cause>> {
        let last = self.facts_before(event.id).find_map(|(other, fact)| match fact {
            Fact::GroupTargeted { group: other_group, .. } if **other_group == *group => Some(Some(other)),
            Fact::GroupRebalancing { group: other_group, .. } if **other_group == *group => Some(None),
            _ => None,
        })??;
        let mut causes = self.explain_event(last.id);
        if event.at.since(last.at) >= MIN_NOTABLE_WAIT {
            let span = format_duration(event.at.since(last.at));
            let text = format!("{} found out from a heartbeat response {span} later.", self.subject(event.host));
            let setting = self.node_setting("group.consumer.heartbeat.interval.ms", self.node_id(last), event.id);
            causes.push(Cause::new(event.id, event.at, CauseKind::Event, text).with(setting));
        }
        Some(causes)
    }

    /// Explains why a member was fenced.
    pub(super) fn explain_member_fencing(&self, event: &PastEvent, group: &str, member: &str) -> Vec<Cause> {
        let removed = self.facts_before(event.id).find_map(|(other, fact)| match fact {
            Fact::MemberRemoved { group: other_group, member: removed_member, reason }
                if **other_group == *group && **removed_member == *member =>
            {
                Some(self.explain_member_removal(other, removed_member, reason))
            }
            _ => None,
        });
        let mut causes = removed.unwrap_or_default();
        let text = format!("{} learned that it was no longer a member of {group}.", self.subject(event.host));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }

    /// Returns the fencing that made a member lose its partitions, if there was one.
    pub(super) fn fencing_behind_loss(&self, host: Option<HostId>, id: EventId) -> Option<EventId> {
        let last = self.facts_before(id).find(|(event, _)| event.host == host);
        last.filter(|(_, fact)| matches!(fact, Fact::MemberFenced { .. })).map(|(event, _)| event.id)
    }

    /// Returns the session timeout that the coordinator sets for members that don't request one.
    pub(super) fn coordinator_session_timeout(&self, event: &PastEvent) -> Setting {
        self.node_setting("group.consumer.session.timeout.ms", self.node_id(event), event.id)
    }

    /// Explains why a member joined a group that has no generations.
    pub(super) fn explain_member_entry(&self, event: &PastEvent, group: &str, member: &str) -> Vec<Cause> {
        let mut causes = self.explain_join(event, member);
        let text = format!("{} joined {group}.", member_client(member));
        causes.push(Cause::new(event.id, event.at, CauseKind::Event, text));
        causes
    }
}

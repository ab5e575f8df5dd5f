//! Explains what happened to a share group's record, one delivery at a time.

use super::explainer::{Explainer, PastEvent};
use crate::base::reports::{AcknowledgeType, ArchiveCause};
use crate::base::{EventId, TopicPartition};
use crate::machine::{Fact, SharePartitionEvent, ShareRecordEvent};
use crate::narrate::member_client;
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::format_duration;

impl Explainer<'_> {
    /// Lists the deliveries of a record up to an event, and how each one ended.
    pub(super) fn explain_share_deliveries(
        &self,
        event: &PastEvent,
        group: &str,
        tp: &TopicPartition,
        offset: i64,
    ) -> Vec<Cause> {
        let mut causes = Vec::new();
        for (event, fact) in self.facts_before(EventId(event.id.0 + 1)) {
            let Fact::SharePartition { group: other_group, partition, event: partition_event } = fact else { continue };
            let SharePartitionEvent::Records { first_offset, last_offset, delivery_count, event: record_event, .. } =
                partition_event
            else {
                continue;
            };
            if **other_group != *group || partition != tp || !(*first_offset..=*last_offset).contains(&offset) {
                continue;
            }
            let leader = self.subject(event.host);
            let text = match record_event {
                ShareRecordEvent::Acquired { member, lock } => format!(
                    "{} acquired offset {offset} of {tp} for {} (delivery {delivery_count}).",
                    member_client(member),
                    format_duration(*lock)
                ),
                ShareRecordEvent::Acknowledged { member, kind } => {
                    let verb = if *kind == AcknowledgeType::Reject { "rejected" } else { "released" };
                    format!("{} {verb} it.", member_client(member))
                }
                ShareRecordEvent::LockExpired { member } => {
                    format!("{} didn’t acknowledge it within share.record.lock.duration.ms.", member_client(member))
                }
                ShareRecordEvent::SessionClosed { member } => {
                    format!("The share session of {} closed, which released it.", member_client(member))
                }
                ShareRecordEvent::Archived { cause: ArchiveCause::DeliveryLimit } => {
                    format!("{leader} archived it, because it had reached share.delivery.count.limit.")
                }
                ShareRecordEvent::Archived { .. } => format!("{leader} archived it."),
                ShareRecordEvent::DeadLettered { topic } => format!("{leader} dead-lettered it to {topic}."),
                ShareRecordEvent::DeadLetterFailed { topic, reason } => {
                    format!("{leader} couldn’t dead-letter it to {topic}: {}.", reason.trim_end_matches('.'))
                }
                _ => continue,
            };
            causes.insert(0, Cause::new(event.id, event.at, CauseKind::Event, text));
            if matches!(record_event, ShareRecordEvent::Acquired { .. }) && *delivery_count == 1 {
                break;
            }
        }
        causes
    }
}

/// Returns whether an event can be part of such a list.
pub(super) fn is_cause(event: &SharePartitionEvent) -> bool {
    match event {
        SharePartitionEvent::Records { event: ShareRecordEvent::Acknowledged { kind, .. }, .. } => {
            matches!(kind, AcknowledgeType::Release | AcknowledgeType::Reject)
        }
        SharePartitionEvent::Records { event, .. } => !matches!(
            event,
            ShareRecordEvent::Saved
                | ShareRecordEvent::Delivered { .. }
                | ShareRecordEvent::AcknowledgmentCompleted { .. }
        ),
        _ => false,
    }
}

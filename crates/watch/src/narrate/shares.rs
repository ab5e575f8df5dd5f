//! Event log sentences and timeline marks for the records of share groups.

use super::groups::member_client;
use super::offsets;
use crate::base::TopicPartition;
use crate::base::reports::{AcknowledgeType, ArchiveCause};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use terrarium_model::text::long;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};
use terrarium_model::timeline::{MarkDetail, ShareEvent, Weight};

pub(super) fn share_text(
    who: &str,
    group: &str,
    tp: &TopicPartition,
    event: &SharePartitionEvent,
) -> Option<(Weight, String)> {
    let state = format!("the state of share group {group} for {tp}");
    Some(match event {
        SharePartitionEvent::Initialized { start_offset: ..0, .. } => (Routine, format!("{who} initializes {state}.")),
        SharePartitionEvent::Initialized { start_offset, .. } => {
            (Notable, format!("{who} initializes {state}, with start offset {start_offset}."))
        }
        SharePartitionEvent::Deleted => (Notable, format!("{who} deletes {state}.")),
        SharePartitionEvent::Loaded { start_offset, is_reset, .. } => {
            let why = if *is_reset { ", based on share.auto.offset.reset" } else { "" };
            (Notable, format!("{who} loads {state}. The start offset is {start_offset}{why}."))
        }
        SharePartitionEvent::Unloaded => (Notable, format!("{who} drops {state}, along with its locks.")),
        SharePartitionEvent::StartMoved { to, .. } => {
            (Routine, format!("The start offset of share group {group} for {tp} moves to {to}."))
        }
        SharePartitionEvent::StateFailed { error } => (Alarm, format!("{who} can’t read or write {state}: {error}.")),
        SharePartitionEvent::Records { first_offset, last_offset, delivery_count, event, .. } => {
            return records_text(
                who,
                &format!("{} of {tp}", offsets(*first_offset, *last_offset)),
                *delivery_count,
                event,
            );
        }
    })
}

fn records_text(who: &str, what: &str, deliveries: i16, event: &ShareRecordEvent) -> Option<(Weight, String)> {
    Some(match event {
        ShareRecordEvent::Acquired { member, lock } => {
            let text =
                format!("{} acquires {what} for {} (delivery {deliveries}).", member_client(member), long(*lock));
            (if deliveries > 1 { Notable } else { Routine }, text)
        }
        ShareRecordEvent::Renewed { member, lock } => {
            (Routine, format!("{} renews its lock on {what} for {}.", member_client(member), long(*lock)))
        }
        ShareRecordEvent::Acknowledged { member, kind } => {
            let (weight, verb) = match kind {
                AcknowledgeType::Accept => (Routine, "accepts"),
                AcknowledgeType::Release => (Notable, "releases"),
                AcknowledgeType::Reject => (Notable, "rejects"),
                AcknowledgeType::Gap | AcknowledgeType::Renew => return None,
            };
            (weight, format!("{} {verb} {what}.", member_client(member)))
        }
        ShareRecordEvent::LockExpired { member } => {
            (Alarm, format!("The lock that {} has on {what} expires.", member_client(member)))
        }
        ShareRecordEvent::SessionClosed { member } => {
            (Notable, format!("{who} releases {what}, because the share session of {} closed.", member_client(member)))
        }
        ShareRecordEvent::Archived { cause } => {
            let (weight, why) = match cause {
                ArchiveCause::Rejected => (Alarm, "a consumer’s rejection"),
                ArchiveCause::DeliveryLimit => (Alarm, "the delivery limit (share.delivery.count.limit)"),
                ArchiveCause::Aborted => (Routine, "an aborted transaction"),
                ArchiveCause::Deleted => (Notable, "a deletion from the log"),
                ArchiveCause::Gap => return None,
            };
            (weight, format!("{who} archives {what} because of {why}."))
        }
        ShareRecordEvent::DeadLettered { topic } => (Notable, format!("{who} dead-letters {what} to {topic}.")),
        ShareRecordEvent::DeadLetterFailed { topic, reason } => {
            (Alarm, format!("{who} can’t dead-letter {what} to {topic}: {}.", reason.trim_end_matches('.')))
        }
        ShareRecordEvent::RolledBack { .. } => (Alarm, format!("{who} can’t save the acknowledgment of {what}.")),
        ShareRecordEvent::Delivered { .. } => (Routine, format!("{who} reads {what} (delivery {deliveries}).")),
        ShareRecordEvent::AcknowledgmentCompleted { error, .. } if !error.is_ok() => {
            (Alarm, format!("{who} fails to acknowledge {what}: {error}."))
        }
        ShareRecordEvent::AcknowledgmentCompleted { .. } | ShareRecordEvent::Saved => return None,
    })
}

/// Returns the facts for the event's mark, if it gets one.
pub(super) fn share_detail(event: &SharePartitionEvent) -> Option<MarkDetail> {
    let SharePartitionEvent::Records { first_offset, last_offset, delivery_count, event, .. } = event else {
        return None;
    };
    let event = match event {
        ShareRecordEvent::LockExpired { member } => ShareEvent::Expired(member_client(member).into()),
        ShareRecordEvent::Archived { cause: ArchiveCause::Rejected } => ShareEvent::Rejected,
        ShareRecordEvent::Archived { cause: ArchiveCause::DeliveryLimit } => {
            ShareEvent::OutOfDeliveries(*delivery_count)
        }
        ShareRecordEvent::DeadLettered { topic } => ShareEvent::DeadLettered(topic.to_string()),
        ShareRecordEvent::DeadLetterFailed { topic, .. } => ShareEvent::NotDeadLettered(topic.to_string()),
        _ => return None,
    };
    Some(MarkDetail::Shared(*first_offset, *last_offset, event))
}

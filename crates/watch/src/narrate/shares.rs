//! Event log sentences and timeline marks for the records of share groups.

use super::groups::member_client;
use super::offset_range;
use crate::base::TopicPartition;
use crate::base::reports::{AcknowledgeType, ArchiveCause};
use crate::machine::{SharePartitionEvent, ShareRecordEvent};
use terrarium_model::text::format_duration;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};
use terrarium_model::timeline::{MarkDetail, ShareEvent, Weight};

pub(super) fn share_text(
    actor: &str,
    group: &str,
    tp: &TopicPartition,
    event: &SharePartitionEvent,
) -> Option<(Weight, String)> {
    let state = format!("the state of share group {group} for {tp}");
    Some(match event {
        SharePartitionEvent::Initialized { start_offset: ..0, .. } => {
            (Routine, format!("{actor} initializes {state}."))
        }
        SharePartitionEvent::Initialized { start_offset, .. } => {
            (Notable, format!("{actor} initializes {state}, with start offset {start_offset}."))
        }
        SharePartitionEvent::Deleted => (Notable, format!("{actor} deletes {state}.")),
        SharePartitionEvent::Loaded { start_offset, is_reset, .. } => {
            let basis = if *is_reset { ", based on share.auto.offset.reset" } else { "" };
            (Notable, format!("{actor} loads {state}. The start offset is {start_offset}{basis}."))
        }
        SharePartitionEvent::Unloaded => (Notable, format!("{actor} drops {state}, along with its locks.")),
        SharePartitionEvent::StartMoved { to, .. } => {
            (Routine, format!("The start offset of share group {group} for {tp} moves to {to}."))
        }
        SharePartitionEvent::StateFailed { error } => (Alarm, format!("{actor} can’t read or write {state}: {error}.")),
        SharePartitionEvent::Records { first_offset, last_offset, delivery_count, event, .. } => {
            return records_text(
                actor,
                &format!("{} of {tp}", offset_range(*first_offset, *last_offset)),
                *delivery_count,
                event,
            );
        }
    })
}

fn records_text(actor: &str, records: &str, deliveries: i16, event: &ShareRecordEvent) -> Option<(Weight, String)> {
    Some(match event {
        ShareRecordEvent::Acquired { member, lock } => {
            let text = format!(
                "{} acquires {records} for {} (delivery {deliveries}).",
                member_client(member),
                format_duration(*lock)
            );
            (if deliveries > 1 { Notable } else { Routine }, text)
        }
        ShareRecordEvent::Renewed { member, lock } => {
            (Routine, format!("{} renews its lock on {records} for {}.", member_client(member), format_duration(*lock)))
        }
        ShareRecordEvent::Acknowledged { member, kind } => {
            let (weight, verb) = match kind {
                AcknowledgeType::Accept => (Routine, "accepts"),
                AcknowledgeType::Release => (Notable, "releases"),
                AcknowledgeType::Reject => (Notable, "rejects"),
                AcknowledgeType::Gap | AcknowledgeType::Renew => return None,
            };
            (weight, format!("{} {verb} {records}.", member_client(member)))
        }
        ShareRecordEvent::LockExpired { member } => {
            (Alarm, format!("The lock that {} has on {records} expires.", member_client(member)))
        }
        ShareRecordEvent::SessionClosed { member } => (
            Notable,
            format!("{actor} releases {records}, because the share session of {} closed.", member_client(member)),
        ),
        ShareRecordEvent::Archived { cause } => {
            let (weight, reason) = match cause {
                ArchiveCause::Rejected => (Alarm, "a consumer’s rejection"),
                ArchiveCause::DeliveryLimit => (Alarm, "the delivery limit (share.delivery.count.limit)"),
                ArchiveCause::Aborted => (Routine, "an aborted transaction"),
                ArchiveCause::Deleted => (Notable, "a deletion from the log"),
                ArchiveCause::Gap => return None,
            };
            (weight, format!("{actor} archives {records} because of {reason}."))
        }
        ShareRecordEvent::DeadLettered { topic } => (Notable, format!("{actor} dead-letters {records} to {topic}.")),
        ShareRecordEvent::DeadLetterFailed { topic, reason } => {
            (Alarm, format!("{actor} can’t dead-letter {records} to {topic}: {}.", reason.trim_end_matches('.')))
        }
        ShareRecordEvent::RolledBack { .. } => (Alarm, format!("{actor} can’t save the acknowledgment of {records}.")),
        ShareRecordEvent::Delivered { .. } => (Routine, format!("{actor} reads {records} (delivery {deliveries}).")),
        ShareRecordEvent::AcknowledgmentCompleted { error, .. } if !error.is_ok() => {
            (Alarm, format!("{actor} fails to acknowledge {records}: {error}."))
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

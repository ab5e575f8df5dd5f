//! Event log sentences for group members.

use super::offset_range;
use crate::base::TopicPartition;
use crate::machine::Fact;
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

pub(super) fn member_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    let list = |partitions: &[TopicPartition]| match partitions {
        [] => "nothing".into(),
        partitions => partitions.iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(", "),
    };
    let committed = |offsets: &[(TopicPartition, i64)]| {
        let describe = |(tp, offset): &(TopicPartition, i64)| format!("{tp} at {offset}");
        offsets.iter().map(describe).collect::<Vec<_>>().join(", ")
    };
    Some(match fact {
        Fact::Processed { partition, first_offset, last_offset, .. } => {
            (Routine, format!("{actor} has processed {partition}, {}.", offset_range(*first_offset, *last_offset)))
        }
        Fact::JoinedGroup { group, generation, protocol, leads, .. } => {
            let leader_suffix = if *leads { " as the leader" } else { "" };
            (Notable, format!("{actor} joins generation {generation} of group {group}{leader_suffix} ({protocol})."))
        }
        Fact::MemberEpoch { group, epoch, joins: true, .. } => {
            (Notable, format!("{actor} joins group {group} in epoch {epoch}."))
        }
        Fact::MemberEpoch { group, epoch, .. } => {
            (Notable, format!("{actor} moves to epoch {epoch} of group {group}."))
        }
        Fact::MemberFenced { group, reason, .. } => {
            let reason = reason.trim_end_matches('.');
            (Alarm, format!("{actor} is fenced and has to rejoin group {group} ({reason})."))
        }
        Fact::PartitionsAssigned { added, owned, .. } => {
            (Notable, format!("{actor} is assigned {} and now has {}.", list(added), list(owned)))
        }
        Fact::ShareAssigned { group, owned, .. } => {
            (Notable, format!("{actor} is assigned {} in share group {group}.", list(owned)))
        }
        Fact::PartitionsRevoked { partitions, .. } => (Notable, format!("{actor} revokes {}.", list(partitions))),
        Fact::PartitionsLost { partitions, .. } => (Alarm, format!("{actor} has lost {}.", list(partitions))),
        Fact::LeftGroup { group, reason, .. } => (Notable, format!("{actor} leaves group {group}: {reason}")),
        Fact::CommitAcknowledged { group, offsets, .. } => {
            (Routine, format!("{actor} has committed {} for group {group}.", committed(offsets)))
        }
        Fact::CommitFailed { offsets, message, .. } => {
            (Alarm, format!("{actor} fails to commit {}: {message}", committed(offsets)))
        }
        _ => return None,
    })
}

//! Event log sentences for group members.

use super::offsets;
use crate::base::TopicPartition;
use crate::machine::Fact;
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

pub(super) fn member_text(fact: &Fact, who: &str) -> Option<(Weight, String)> {
    let all = |partitions: &[TopicPartition]| match partitions {
        [] => "nothing".into(),
        some => some.iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(", "),
    };
    let committed = |offsets: &[(TopicPartition, i64)]| {
        let one = |(tp, offset): &(TopicPartition, i64)| format!("{tp} at {offset}");
        offsets.iter().map(one).collect::<Vec<_>>().join(", ")
    };
    Some(match fact {
        Fact::Processed { partition, first_offset, last_offset, .. } => {
            (Routine, format!("{who} has processed {partition}, {}.", offsets(*first_offset, *last_offset)))
        }
        Fact::JoinedGroup { group, generation, protocol, leads, .. } => {
            let leads = if *leads { " as the leader" } else { "" };
            (Notable, format!("{who} joins generation {generation} of group {group}{leads} ({protocol})."))
        }
        Fact::MemberEpoch { group, epoch, joins: true, .. } => {
            (Notable, format!("{who} joins group {group} in epoch {epoch}."))
        }
        Fact::MemberEpoch { group, epoch, .. } => (Notable, format!("{who} moves to epoch {epoch} of group {group}.")),
        Fact::MemberFenced { group, reason, .. } => {
            let reason = reason.trim_end_matches('.');
            (Alarm, format!("{who} is fenced and has to rejoin group {group} ({reason})."))
        }
        Fact::PartitionsAssigned { added, owned, .. } => {
            (Notable, format!("{who} is assigned {} and now has {}.", all(added), all(owned)))
        }
        Fact::ShareAssigned { group, owned, .. } => {
            (Notable, format!("{who} is assigned {} in share group {group}.", all(owned)))
        }
        Fact::PartitionsRevoked { partitions, .. } => (Notable, format!("{who} revokes {}.", all(partitions))),
        Fact::PartitionsLost { partitions, .. } => (Alarm, format!("{who} has lost {}.", all(partitions))),
        Fact::LeftGroup { group, reason, .. } => (Notable, format!("{who} leaves group {group}: {reason}")),
        Fact::CommitAcknowledged { group, offsets, .. } => {
            (Routine, format!("{who} has committed {} for group {group}.", committed(offsets)))
        }
        Fact::CommitFailed { offsets, message, .. } => {
            (Alarm, format!("{who} fails to commit {}: {message}", committed(offsets)))
        }
        _ => return None,
    })
}

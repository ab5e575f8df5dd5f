//! What the members of groups do, in plain sentences.

use super::offsets;
use crate::base::TopicPartition;
use crate::machine::Fact;
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

/// The sentence for a fact about a member.
pub(super) fn member_text(fact: &Fact, who: &str) -> Option<(Weight, String)> {
    let all = |partitions: &[TopicPartition]| match partitions {
        [] => "nothing".into(),
        some => some.iter().map(TopicPartition::to_string).collect::<Vec<_>>().join(", "),
    };
    let committed = |offsets: &[(TopicPartition, i64)]| {
        let one = |(tp, offset): &(TopicPartition, i64)| format!("{tp} to {offset}");
        offsets.iter().map(one).collect::<Vec<_>>().join(", ")
    };
    Some(match fact {
        Fact::Processed { partition, first_offset, last_offset, .. } => {
            (Routine, format!("{who} has worked on {partition}, {}.", offsets(*first_offset, *last_offset)))
        }
        Fact::JoinedGroup { group, generation, protocol, leads, .. } => {
            let leads = if *leads { ", leads it" } else { "" };
            (Notable, format!("{who} joins generation {generation} of group {group}{leads} ({protocol})."))
        }
        Fact::MemberEpoch { group, epoch, joins: true, .. } => {
            (Notable, format!("{who} joins group {group} in epoch {epoch}."))
        }
        Fact::MemberEpoch { group, epoch, .. } => (Notable, format!("{who} comes to epoch {epoch} of group {group}.")),
        Fact::MemberFenced { group, reason, .. } => {
            let reason = reason.trim_end_matches('.');
            (Alarm, format!("{who} is fenced: it has to join group {group} again ({reason})."))
        }
        Fact::PartitionsAssigned { added, owned, .. } => {
            (Notable, format!("{who} is assigned {} and now has {}.", all(added), all(owned)))
        }
        Fact::PartitionsRevoked { partitions, .. } => (Notable, format!("{who} gives up {}.", all(partitions))),
        Fact::PartitionsLost { partitions, .. } => (Alarm, format!("{who} has lost {}.", all(partitions))),
        Fact::LeftGroup { group, reason, .. } => (Notable, format!("{who} leaves group {group}: {reason}")),
        Fact::CommitAcknowledged { group, offsets, .. } => {
            (Routine, format!("{who} has committed for group {group}: {}.", committed(offsets)))
        }
        Fact::CommitFailed { offsets, message, .. } => {
            (Alarm, format!("{who} could not commit {}: {message}", committed(offsets)))
        }
        _ => return None,
    })
}

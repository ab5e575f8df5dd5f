//! Event log sentences for group coordinators.

use crate::base::format::count;
use crate::base::{TopicPartition, member_name};
use crate::machine::reasons::Removal;
use crate::machine::{Assigned, Fact};
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

const UUID_CHARS_SHOWN: usize = 4;

/// The maximum number of partitions that a sentence lists for an assignment or a commit.
const MAX_LISTED: usize = 6;

/// Shortens a member ID, keeping just enough of its UUID to distinguish it.
pub(super) fn short_member(id: &str) -> String {
    let uuid = member_name::split(id).1.map_or(0, str::len);
    id[..id.len() - uuid.saturating_sub(UUID_CHARS_SHOWN)].to_owned()
}

/// Returns a member ID without its UUID, which leaves the client ID or the instance ID.
pub(crate) fn member_client(id: &str) -> &str {
    match member_name::split(id) {
        ("", Some(_)) => id,
        (client, _) => client,
    }
}

/// Describes what the leader of an internal topic's partition coordinates.
fn coordinated(partition: &TopicPartition) -> String {
    let state = match &*partition.topic {
        "__transaction_state" => "transactions",
        "__share_group_state" => "share group state",
        _ => "groups",
    };
    format!("the {state} in {partition}")
}

pub(crate) fn group_text(fact: &Fact, actor: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::CoordinatorLoaded { groups: 0, .. } | Fact::ShareStateLoaded { states: 0, .. } => return None,
        Fact::ShareStateLoaded { partition, .. } => {
            (Notable, format!("{actor} has loaded {partition} and is now its share coordinator."))
        }
        Fact::CoordinatorLoaded { partition, groups, offsets } => {
            let groups = count(i64::from(*groups), "group");
            let offsets = count(i64::from(*offsets), "offset");
            (Notable, format!("{actor} has loaded {partition} and now coordinates {groups} ({offsets})."))
        }
        Fact::CoordinatorUnloaded { partition } => {
            (Routine, format!("{actor} no longer coordinates {}.", coordinated(partition)))
        }
        Fact::CoordinatorFailed { partition, .. } => (
            Alarm,
            format!(
                "{actor} can’t coordinate {}, because that partition contains an unreadable record.",
                coordinated(partition)
            ),
        ),
        Fact::MemberJoined { group, member, instance } => {
            let member_text = match instance {
                Some(instance) => format!("static member {instance} ({})", short_member(member)),
                None => format!("member {}", short_member(member)),
            };
            (Notable, format!("{actor} adds {member_text} to group {group}."))
        }
        Fact::MemberReplaced { group, instance, old, member } => {
            let (old, new) = (short_member(old), short_member(member));
            let text =
                format!("{actor} gives static member {instance} of group {group} the new ID {new} and fences {old}.");
            (Notable, text)
        }
        Fact::MemberRemoved { group, member, reason } => {
            let (weight, reason) = match Removal::of(reason)? {
                Removal::Left => (Notable, "it left"),
                Removal::SessionExpired => (Alarm, "its session timed out"),
                Removal::DidNotJoin => (Alarm, "it didn’t rejoin in time"),
                Removal::DidNotSync => (Alarm, "it didn’t request its assignment in time"),
                Removal::DidNotRevoke => (Alarm, "it didn’t revoke its partitions in time"),
            };
            (weight, format!("Member {} is removed from group {group} because {reason}.", short_member(member)))
        }
        Fact::GroupRebalancing { group, reason, .. } => {
            let reason = reason.trim_end_matches('.');
            (Notable, format!("{actor} starts rebalancing group {group} and waits for its members to join: {reason}."))
        }
        Fact::GroupGeneration { group, generation, protocol, leader, members } => {
            let members = count(members.len() as i64, "member");
            let leader = short_member(leader);
            let text = format!(
                "Group {group} starts generation {generation} with {members}. Its leader is {leader}, and \
                 its assignor is {protocol}."
            );
            (Notable, text)
        }
        Fact::GroupAssigned { group, generation, assignment } => {
            let assignments = format_assignment(assignment, short_member);
            (Notable, format!("Group {group} is stable in generation {generation}: {assignments}."))
        }
        Fact::GroupTargeted { group, epoch, assignment } => {
            let assignments = format_assignment(assignment, |member| member_client(member).to_owned());
            (Notable, format!("{actor} computes the assignment for epoch {epoch} of group {group}: {assignments}."))
        }
        Fact::GroupEmpty { group, .. } => (Notable, format!("Group {group} is now empty.")),
        Fact::OffsetsCommitted { group, offsets, .. }
        | Fact::TransactionOffsetsEnded { group, offsets, is_commit: true, .. } => {
            (Routine, format!("Group {group} has committed {}.", format_offsets(offsets)))
        }
        Fact::OffsetsPending { group, offsets, .. } => {
            let text = format!("Group {group} will commit {} when the transaction commits.", format_offsets(offsets));
            (Routine, text)
        }
        Fact::TransactionOffsetsEnded { group, offsets, .. } => {
            let text = format!(
                "Group {group} doesn’t commit {}, because the transaction was aborted.",
                format_offsets(offsets)
            );
            (Notable, text)
        }
        _ => return None,
    })
}

/// Lists each member's partitions, for up to `MAX_LISTED` members.
fn format_assignment(assignment: &[Assigned], name: impl Fn(&str) -> String) -> String {
    let describe =
        |assigned: &Assigned| format!("{} gets {}", name(&assigned.member), format_list(assigned.partitions.iter()));
    let entries: Vec<String> = assignment.iter().take(MAX_LISTED).map(describe).collect();
    let more = if assignment.len() > MAX_LISTED { "; …" } else { "" };
    entries.join("; ") + more
}

/// Lists partitions with their offsets.
fn format_offsets(offsets: &[(TopicPartition, i64)]) -> String {
    let texts: Vec<String> = offsets.iter().map(|(partition, offset)| format!("{partition} at {offset}")).collect();
    format_list(texts.iter())
}

/// Joins up to `MAX_LISTED` items with commas and counts the rest.
fn format_list<'a, T: std::fmt::Display + 'a>(items: impl ExactSizeIterator<Item = &'a T>) -> String {
    let len = items.len();
    let shown: Vec<String> = items.take(MAX_LISTED).map(T::to_string).collect();
    match len {
        0 => "nothing".into(),
        _ if len > MAX_LISTED => format!("{} and {} more", shown.join(", "), len - MAX_LISTED),
        _ => shown.join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::TopicPartition;

    #[test]
    fn member_ids_are_shortened() {
        let id = "c1-3f2a0d5c-6f0e-4c6e-9f0a-1c9b3a1a2b3c";
        assert_eq!((short_member(id).as_str(), member_client(id), member_client("x")), ("c1-3f2a", "c1", "x"));
        assert_eq!((short_member(""), short_member("ü".repeat(40).as_str())), (String::new(), "ü".repeat(40)));
    }

    #[test]
    fn long_assignments_are_abbreviated() {
        let partitions: Vec<TopicPartition> = (0..8).map(|index| TopicPartition::new("t", index)).collect();
        let assignment = vec![Assigned { member: "m".into(), partitions }];
        let fact = Fact::GroupAssigned { group: "g".into(), generation: 2, assignment };
        let text = group_text(&fact, "Broker 1").map(|(_, text)| text);
        let expected = "Group g is stable in generation 2: m gets t-0, t-1, t-2, t-3, t-4, t-5 and 2 more.";
        assert_eq!(text.as_deref(), Some(expected));
    }
}

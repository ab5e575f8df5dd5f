//! Groups of consumers in plain sentences.

use crate::base::{TopicPartition, member_name};
use crate::machine::reasons::Removal;
use crate::machine::{Assigned, Fact};
use terrarium_model::timeline::Weight;
use terrarium_model::timeline::Weight::{Alarm, Notable, Routine};

/// As much of a member's UUID as is shown.
const SHOWN: usize = 4;

/// How many partitions of an assignment or a commit a sentence names.
const NAMED: usize = 6;

/// A member's id without most of its UUID: enough to tell it from others.
pub(super) fn short_member(id: &str) -> String {
    let uuid = member_name::split(id).1.map_or(0, str::len);
    id[..id.len() - uuid.saturating_sub(SHOWN)].to_owned()
}

/// The client that a member's id was made for, or the instance: the id without its UUID.
pub(crate) fn member_client(id: &str) -> &str {
    match member_name::split(id) {
        ("", Some(_)) => id,
        (client, _) => client,
    }
}

/// What the leader of a partition of an internal topic coordinates.
fn coordinated(partition: &TopicPartition) -> String {
    let what = if &*partition.topic == "__transaction_state" { "transactions" } else { "groups" };
    format!("the {what} of {partition}")
}

/// The sentence for a fact about a group.
pub(crate) fn group_text(fact: &Fact, who: &str) -> Option<(Weight, String)> {
    Some(match fact {
        Fact::CoordinatorLoaded { groups: 0, .. } => return None,
        Fact::CoordinatorLoaded { partition, groups, offsets } => {
            let groups = if *groups == 1 { "1 group".to_owned() } else { format!("{groups} groups") };
            let offsets = if *offsets == 1 { "1 offset".to_owned() } else { format!("{offsets} offsets") };
            (Notable, format!("{who} has read {partition} and coordinates its {groups} ({offsets})."))
        }
        Fact::CoordinatorUnloaded { partition } => {
            (Routine, format!("{who} does not coordinate {} any more.", coordinated(partition)))
        }
        Fact::CoordinatorFailed { partition, .. } => (
            Alarm,
            format!(
                "{who} can’t coordinate {}, because that partition contains an unreadable record.",
                coordinated(partition)
            ),
        ),
        Fact::MemberJoined { group, member, instance } => {
            let whom = match instance {
                Some(instance) => format!("static member {instance} ({})", short_member(member)),
                None => format!("member {}", short_member(member)),
            };
            (Notable, format!("{who} takes {whom} into group {group}."))
        }
        Fact::MemberReplaced { group, instance, old, member } => {
            let (old, new) = (short_member(old), short_member(member));
            let text = format!("{who} lets static member {instance} of group {group} go on as {new}; {old} is fenced.");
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
            (weight, format!("Member {} is out of group {group}: {reason}.", short_member(member)))
        }
        Fact::GroupRebalancing { group, reason, .. } => {
            let reason = reason.trim_end_matches('.');
            (Notable, format!("{who} rebalances group {group}, and waits for its members to join: {reason}."))
        }
        Fact::GroupGeneration { group, generation, protocol, leader, members } => {
            let members = if members.len() == 1 { "1 member".to_owned() } else { format!("{} members", members.len()) };
            let leader = short_member(leader);
            let text = format!(
                "Group {group} is in generation {generation} with {members}; {leader} leads and assigns by {protocol}."
            );
            (Notable, text)
        }
        Fact::GroupAssigned { group, generation, assignment } => {
            let all = shares(assignment, short_member);
            (Notable, format!("Group {group} is stable in generation {generation}: {all}."))
        }
        Fact::GroupTargeted { group, epoch, assignment } => {
            let all = shares(assignment, |member| member_client(member).to_owned());
            (Notable, format!("{who} assigns for epoch {epoch} of group {group}: {all}."))
        }
        Fact::GroupEmpty { group, .. } => (Notable, format!("Group {group} has no members any more.")),
        Fact::OffsetsCommitted { group, offsets, .. }
        | Fact::TransactionOffsetsEnded { group, offsets, is_commit: true, .. } => {
            (Routine, format!("Group {group} has committed {}.", places(offsets)))
        }
        Fact::OffsetsPending { group, offsets, .. } => {
            let text = format!("Group {group} commits {} when its transaction is committed.", places(offsets));
            (Routine, text)
        }
        Fact::TransactionOffsetsEnded { group, offsets, .. } => {
            let text = format!("Group {group} has not committed {}: its transaction is aborted.", places(offsets));
            (Notable, text)
        }
        _ => return None,
    })
}

/// Who gets which partitions, up to a number of members.
fn shares(assignment: &[Assigned], name: impl Fn(&str) -> String) -> String {
    let share = |to: &Assigned| format!("{} {}", name(&to.member), listed(to.partitions.iter()));
    let all: Vec<String> = assignment.iter().take(NAMED).map(share).collect();
    let more = if assignment.len() > NAMED { "; …" } else { "" };
    all.join("; ") + more
}

/// Offsets in a sentence.
fn places(offsets: &[(TopicPartition, i64)]) -> String {
    let texts: Vec<String> = offsets.iter().map(|(partition, offset)| format!("{partition} at {offset}")).collect();
    listed(texts.iter())
}

/// What stands in a list, with commas, up to a number.
fn listed<'a, T: std::fmt::Display + 'a>(all: impl ExactSizeIterator<Item = &'a T>) -> String {
    let count = all.len();
    let named: Vec<String> = all.take(NAMED).map(T::to_string).collect();
    match count {
        0 => "nothing".into(),
        _ if count > NAMED => format!("{} and {} more", named.join(", "), count - NAMED),
        _ => named.join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::TopicPartition;

    #[test]
    fn members_are_told_apart_by_little() {
        let id = "c1-3f2a0d5c-6f0e-4c6e-9f0a-1c9b3a1a2b3c";
        assert_eq!((short_member(id).as_str(), member_client(id), member_client("x")), ("c1-3f2a", "c1", "x"));
        assert_eq!((short_member(""), short_member("ü".repeat(40).as_str())), (String::new(), "ü".repeat(40)));
    }

    #[test]
    fn long_assignments_are_cut() {
        let partitions: Vec<TopicPartition> = (0..8).map(|index| TopicPartition::new("t", index)).collect();
        let assignment = vec![Assigned { member: "m".into(), partitions }];
        let fact = Fact::GroupAssigned { group: "g".into(), generation: 2, assignment };
        let text = group_text(&fact, "Broker 1").map(|(_, text)| text);
        let expected = "Group g is stable in generation 2: m t-0, t-1, t-2, t-3, t-4, t-5 and 2 more.";
        assert_eq!(text.as_deref(), Some(expected));
    }
}

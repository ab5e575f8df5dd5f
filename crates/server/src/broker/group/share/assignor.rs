//! Implements Kafka's `simple` assignor for share groups.
//!
//! Every partition gets the same number of members: just enough that no member is left without a partition. Members
//! keep their partitions where they can. If the subscriptions differ, each topic is assigned separately.

use super::ShareGroup;
use crate::wire::share::{NamedPartitions, TopicPartitions};

/// Returns each member's assignment, in member order. Only the partitions in `topics` are assigned.
pub(super) fn assign(group: &ShareGroup, topics: &[NamedPartitions]) -> Vec<Vec<TopicPartitions>> {
    let mut assigned = vec![Vec::new(); group.members.len()];
    let is_homogeneous = group.members.is_sorted_by(|a, b| a.metadata.topics == b.metadata.topics);
    for topics in topics.chunks(if is_homogeneous { topics.len().max(1) } else { 1 }) {
        let subscribes = |index: &usize| group.members[*index].metadata.topics.contains(&topics[0].topic_name);
        let members: Vec<usize> = (0..group.members.len()).filter(subscribes).collect();
        let partitions: Vec<_> =
            topics.iter().flat_map(|it| it.partitions.iter().map(|index| (it.topic_id, *index))).collect();
        let was_assigned = |member: usize, partition: usize| {
            let (id, index) = partitions[partition];
            group.members[members[member]].target().iter().any(|it| it.topic_id == id && it.partitions.contains(&index))
        };
        for (holders, (topic_id, index)) in
            distribute(members.len(), partitions.len(), &was_assigned).iter().zip(&partitions)
        {
            for member in holders {
                let member_topics: &mut Vec<TopicPartitions> = &mut assigned[members[*member]];
                match member_topics.last_mut().filter(|topic| topic.topic_id == *topic_id) {
                    Some(topic) => topic.partitions.push(*index),
                    None => member_topics.push(TopicPartitions { topic_id: *topic_id, partitions: vec![*index] }),
                }
            }
        }
    }
    assigned
}

/// Returns each partition's members, by index. `was_assigned` says whether a member had a partition before.
fn distribute(
    member_count: usize,
    partition_count: usize,
    was_assigned: &dyn Fn(usize, usize) -> bool,
) -> Vec<Vec<usize>> {
    let members_per_partition = member_count.div_ceil(partition_count.max(1));
    let cumulative_quota = |member: usize| (members_per_partition * partition_count * member).div_ceil(member_count);
    let (mut holders, mut counts) = (vec![Vec::new(); partition_count], vec![0; member_count]);
    for is_sticky_pass in [true, false] {
        for (partition, holders) in holders.iter_mut().enumerate() {
            while holders.len() < members_per_partition {
                let is_eligible = |member: &usize| {
                    counts[*member] < cumulative_quota(member + 1) - cumulative_quota(*member)
                        && !holders.contains(member)
                        && (!is_sticky_pass || was_assigned(*member, partition))
                };
                let Some(member) = (0..member_count).filter(is_eligible).min_by_key(|member| counts[*member]) else {
                    break;
                };
                counts[member] += 1;
                holders.push(member);
            }
        }
    }
    holders
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_member_and_partition_is_used_and_a_repeat_changes_nothing() {
        for partitions in 1..9 {
            let mut before = vec![Vec::new(); partitions];
            for members in (1..14).chain((1..13).rev()) {
                let holders = distribute(members, partitions, &|member, partition| before[partition].contains(&member));
                assert!(holders.iter().all(|of| (1..=members.div_ceil(partitions)).contains(&of.len())), "{holders:?}");
                assert!((0..members).all(|member| holders.iter().any(|of| of.contains(&member))), "{holders:?}");
                let again = distribute(members, partitions, &|member, partition| holders[partition].contains(&member));
                assert!(holders.iter().zip(&again).all(|(a, b)| a.iter().all(|member| b.contains(member))));
                before = holders;
            }
        }
    }

    #[test]
    fn four_members_share_three_partitions_in_pairs() {
        assert_eq!(distribute(4, 3, &|_, _| false), [[0, 1], [2, 3], [0, 2]]);
    }
}

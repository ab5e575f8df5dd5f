//! Assigns partitions when all members subscribe to the same topics (Kafka's `UniformHomogeneousAssignmentBuilder`).
//!
//! Each member keeps its partitions up to an even share. The rest go to members that are below their share.

use super::{MemberSpec, PartitionCounts, partition_count};
use crate::base::{Sort, SortedMap, SortedSet};
use crate::broker::group::consumer::partitions::Partitions;
use uuid::Uuid;

/// Runs the server-side uniform assignor for identical subscriptions. Members keep partitions up to an even share.
pub(super) fn assign(members: &[MemberSpec<'_>], counts: PartitionCounts<'_>) -> Result<Vec<Partitions>, String> {
    let Some(first) = members.first() else { return Ok(Vec::new()) };
    let topics = &first.topics;
    let mut free = find_unassigned(members, topics, counts)?;
    let total: usize = free.total;
    let (quota, mut extra) = (total / members.len(), total % members.len());
    let mut assigned: Vec<Partitions> = Vec::with_capacity(members.len());
    let mut unfilled = Vec::new();
    for (index, member) in members.iter().enumerate() {
        let may_have_extra = extra > 0;
        let mut remaining = quota + usize::from(may_have_extra);
        assigned.push(retain_within_quota(&member.assigned, topics, &mut remaining, &mut free.partitions));
        // Leave the extra partition for a later member, unless every remaining member has to take one.
        let skips_extra = remaining > 0 && may_have_extra && members.len() - index > extra;
        remaining -= usize::from(skips_extra);
        if remaining > 0 {
            unfilled.push((index, remaining));
        }
        extra -= usize::from(may_have_extra && !skips_extra);
    }
    let mut free = free.partitions.into_iter();
    for (index, remaining) in unfilled {
        let mut owned = std::mem::take(&mut assigned[index]).into_map();
        for (topic, partition) in free.by_ref().take(remaining) {
            owned.entry(topic).or_default().insert(partition);
        }
        assigned[index] = owned.into_iter().collect();
    }
    match free.next() {
        None => Ok(assigned),
        Some(_) => Err("Partitions were left unassigned".into()),
    }
}

/// The unassigned partitions, and the total partition count including assigned ones.
struct FreePartitions {
    partitions: Vec<(Uuid, i32)>,
    total: usize,
}

fn find_unassigned(
    members: &[MemberSpec<'_>],
    topics: &SortedSet<Uuid>,
    counts: PartitionCounts<'_>,
) -> Result<FreePartitions, String> {
    let mut is_assigned = SortedMap::<Uuid, Vec<bool>>::new();
    for topic in topics {
        is_assigned.insert(*topic, vec![false; partition_count(*topic, counts)? as usize]);
    }
    for (topic, partitions) in members.iter().flat_map(|member| member.assigned.iter()) {
        let Some(is_assigned) = is_assigned.get_mut(&topic) else { continue };
        for index in partitions {
            if let Some(flag) = is_assigned.get_mut(*index as usize) {
                *flag = true;
            }
        }
    }
    let total = is_assigned.values().map(Vec::len).sum();
    let mut in_order: Vec<(Uuid, Vec<bool>)> = is_assigned.into_iter().collect();
    in_order.order_by_key(|(topic, _)| java_bucket(*topic, topics.len()));
    let free = in_order.iter().flat_map(|(topic, assigned)| {
        assigned.iter().enumerate().filter(|(_, is_assigned)| !**is_assigned).map(|(index, _)| (*topic, index as i32))
    });
    Ok(FreePartitions { partitions: free.collect(), total })
}

/// Returns the bucket for `id` in a Java `HashSet` of `topic_count` topics. Java iterates in bucket order.
fn java_bucket(id: Uuid, topic_count: usize) -> u32 {
    let (high, low) = id.as_u64_pair();
    let folded = high ^ low;
    let hash = (folded >> 32) as u32 ^ folded as u32;
    let buckets = (topic_count * 4 / 3 + 1).max(16).next_power_of_two() as u32;
    (hash ^ hash >> 16) & (buckets - 1)
}

/// Returns the partitions that a member keeps, up to `remaining`, and adds the excess to `free`.
fn retain_within_quota(
    owned: &Partitions,
    topics: &SortedSet<Uuid>,
    remaining: &mut usize,
    free: &mut Vec<(Uuid, i32)>,
) -> Partitions {
    let fits = owned.iter().all(|(topic, _)| topics.contains(&topic)) && owned.each().count() <= *remaining;
    if fits {
        *remaining -= owned.each().count();
        return owned.clone();
    }
    owned.filter(|topic, partition| {
        let is_subscribed = topics.contains(&topic);
        let is_kept = is_subscribed && *remaining > 0;
        *remaining -= usize::from(is_kept);
        if is_subscribed && !is_kept {
            free.push((topic, partition));
        }
        is_kept
    })
}

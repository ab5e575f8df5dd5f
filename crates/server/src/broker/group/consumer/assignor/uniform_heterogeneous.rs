//! Assigns partitions when members subscribe to different topics (Kafka's `UniformHeterogeneousAssignmentBuilder`).
//!
//! Members start with the partitions they already have. Unassigned partitions go to the least loaded subscribers.
//! Partitions then move until no topic can be spread more evenly.

use super::balancer::Balancer;
use super::{MemberSpec, PartitionCounts, partition_count};
use crate::base::{Sort, SortedMap, SortedSet};
use crate::broker::group::consumer::partitions::Partitions;
use std::cmp::Reverse;
use uuid::Uuid;

/// The maximum number of passes over all topics. Overlapping subscriptions can take a long time to converge.
const MAX_ROUNDS: usize = 16;

/// The assignment progress for one topic. Members are identified by index.
struct Topic {
    id: Uuid,
    subscribers: Vec<usize>,
    owners: Vec<Option<usize>>,
}

pub(super) fn assign(members: &[MemberSpec<'_>], counts: PartitionCounts<'_>) -> Result<Vec<Partitions>, String> {
    let mut topics = SortedMap::<Uuid, Topic>::new();
    for (member_index, member) in members.iter().enumerate() {
        for id in &*member.topics {
            let count = partition_count(*id, counts)? as usize;
            let new_topic = || Topic { id: *id, subscribers: Vec::new(), owners: vec![None; count] };
            topics.entry(*id).or_insert_with(new_topic).subscribers.push(member_index);
        }
    }
    let mut loads = vec![0; members.len()];
    for (member_index, member) in members.iter().enumerate() {
        for (id, index) in member.assigned.each().filter(|(id, _)| member.topics.contains(id)) {
            let owner = topics.get_mut(&id).and_then(|topic| topic.owners.get_mut(index as usize));
            if let Some(owner) = owner {
                *owner = Some(member_index);
            }
            loads[member_index] += 1;
        }
    }
    let mut topics: Vec<Topic> = topics.into_values().collect();
    topics.order_by(|a, b| {
        // Sort by most partitions per subscriber, then fewest subscribers, then topic ID in Java's signed order.
        let share = |a: &Topic, b: &Topic| a.owners.len() * b.subscribers.len();
        let tie_breaker =
            |topic: &Topic| (topic.subscribers.len(), topic.id.as_u64_pair().0 as i64, topic.id.as_u64_pair().1 as i64);
        Reverse(share(a, b)).cmp(&Reverse(share(b, a))).then_with(|| tie_breaker(a).cmp(&tie_breaker(b)))
    });
    for topic in &mut topics {
        topic.assign_unowned(&mut loads);
    }
    balance(&mut topics, &mut loads);
    Ok(collect_assignments(members, &topics))
}

impl Topic {
    /// Assigns each unassigned partition to the least loaded subscriber.
    fn assign_unowned(&mut self, loads: &mut [i64]) {
        let mut balancer = Balancer::new(&self.subscribers, loads);
        for owner in self.owners.iter_mut().filter(|owner| owner.is_none()) {
            let receiver = balancer.next_least_loaded(loads);
            *owner = Some(receiver);
            loads[receiver] += 1;
        }
    }

    /// Moves partitions from the most loaded subscribers to the least loaded. Returns `true` if any moved.
    fn balance(&mut self, loads: &mut [i64]) -> bool {
        let subscriber_loads = || self.subscribers.iter().map(|member| loads[*member]);
        if subscriber_loads().max().unwrap_or(0) - subscriber_loads().min().unwrap_or(0) <= 1 {
            return false;
        }
        let mut balancer = Balancer::new(&self.subscribers, loads);
        let mut owned = SortedMap::<usize, Vec<usize>>::new();
        for (partition, owner) in self.owners.iter().enumerate() {
            if let Some(owner) = owner {
                owned.entry(*owner).or_default().push(partition);
            }
        }
        let mut has_moved = false;
        while !balancer.is_balanced() {
            let Some(giver) = balancer.next_most_loaded(loads) else { break };
            let Some(partition) = owned.get_mut(&giver).and_then(Vec::pop) else {
                balancer.exclude_most_loaded();
                continue;
            };
            let receiver = balancer.next_least_loaded(loads);
            if balancer.is_balanced() {
                break;
            }
            self.owners[partition] = Some(receiver);
            loads[giver] -= 1;
            loads[receiver] += 1;
            has_moved = true;
        }
        has_moved
    }
}

/// Balances the topics repeatedly until a full pass moves nothing, for at most `MAX_ROUNDS` passes.
fn balance(topics: &mut [Topic], loads: &mut [i64]) {
    let mut shared: Vec<&mut Topic> = topics.iter_mut().filter(|topic| topic.subscribers.len() > 1).collect();
    let mut last_changed = None;
    for _ in 0..MAX_ROUNDS {
        for (index, topic) in shared.iter_mut().enumerate() {
            if last_changed == Some(index) {
                return;
            }
            if topic.balance(loads) || last_changed.is_none() {
                last_changed = Some(index);
            }
        }
    }
}

fn collect_assignments(members: &[MemberSpec<'_>], topics: &[Topic]) -> Vec<Partitions> {
    let mut assigned = vec![SortedMap::<Uuid, SortedSet<i32>>::new(); members.len()];
    for topic in topics {
        for (index, owner) in topic.owners.iter().enumerate() {
            let Some(owner) = owner else { continue };
            assigned[*owner].entry(topic.id).or_default().insert(index as i32);
        }
    }
    assigned.into_iter().map(|topics| topics.into_iter().collect()).collect()
}

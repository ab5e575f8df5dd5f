//! `UniformHeterogeneousAssignmentBuilder`: members subscribe to different topics. Each keeps what it has; what is free goes
//! to the subscribers with the least; then partitions move until no topic can be shared out more evenly.

use super::balancer::Balancer;
use super::{MemberSpec, PartitionCounts, count_of};
use crate::base::{Sort, SortedMap, SortedSet};
use crate::broker::group::consumer::partitions::Partitions;
use std::cmp::Reverse;
use uuid::Uuid;

/// How often it goes through all topics at most. With subscriptions that overlap it may take long to find the last move.
const MAX_ROUNDS: usize = 16;

/// A topic while its partitions are handed out; members are numbers.
struct Topic {
    id: Uuid,
    subscribers: Vec<usize>,
    owners: Vec<Option<usize>>,
}

pub(super) fn assign(members: &[MemberSpec<'_>], counts: PartitionCounts<'_>) -> Result<Vec<Partitions>, String> {
    let mut topics = SortedMap::<Uuid, Topic>::new();
    for (number, member) in members.iter().enumerate() {
        for id in &*member.topics {
            let count = count_of(*id, counts)? as usize;
            let new = || Topic { id: *id, subscribers: Vec::new(), owners: vec![None; count] };
            topics.entry(*id).or_insert_with(new).subscribers.push(number);
        }
    }
    let mut loads = vec![0; members.len()];
    for (number, member) in members.iter().enumerate() {
        for (id, index) in member.assigned.each().filter(|(id, _)| member.topics.contains(id)) {
            let owner = topics.get_mut(&id).and_then(|topic| topic.owners.get_mut(index as usize));
            owner.into_iter().for_each(|owner| *owner = Some(number));
            loads[number] += 1;
        }
    }
    let mut topics: Vec<Topic> = topics.into_values().collect();
    topics.order_by(|a, b| {
        // More partitions for each subscriber first; then fewer subscribers; then by id, as Java compares it.
        let share = |a: &Topic, b: &Topic| a.owners.len() * b.subscribers.len();
        let rest =
            |topic: &Topic| (topic.subscribers.len(), topic.id.as_u64_pair().0 as i64, topic.id.as_u64_pair().1 as i64);
        Reverse(share(a, b)).cmp(&Reverse(share(b, a))).then_with(|| rest(a).cmp(&rest(b)))
    });
    for topic in &mut topics {
        topic.hand_out(&mut loads);
    }
    balance(&mut topics, &mut loads);
    Ok(collect(members, &topics))
}

impl Topic {
    /// Gives what nobody has to the subscribers with the least.
    fn hand_out(&mut self, loads: &mut [i64]) {
        let mut balancer = Balancer::new(&self.subscribers, loads);
        for owner in self.owners.iter_mut().filter(|owner| owner.is_none()) {
            let taker = balancer.taker(loads);
            *owner = Some(taker);
            loads[taker] += 1;
        }
    }

    /// Moves partitions from the subscribers with the most to those with the least. Whether any moved.
    fn balance(&mut self, loads: &mut [i64]) -> bool {
        let of_subscribers = || self.subscribers.iter().map(|member| loads[*member]);
        if of_subscribers().max().unwrap_or(0) - of_subscribers().min().unwrap_or(0) <= 1 {
            return false;
        }
        let mut balancer = Balancer::new(&self.subscribers, loads);
        let mut owned = SortedMap::<usize, Vec<usize>>::new();
        for (partition, owner) in self.owners.iter().enumerate() {
            owner.iter().for_each(|owner| owned.entry(*owner).or_default().push(partition));
        }
        let mut has_moved = false;
        while !balancer.is_balanced() {
            let Some(giver) = balancer.giver(loads) else { break };
            let Some(partition) = owned.get_mut(&giver).and_then(Vec::pop) else {
                balancer.leave_out();
                continue;
            };
            let taker = balancer.taker(loads);
            if balancer.is_balanced() {
                break;
            }
            self.owners[partition] = Some(taker);
            loads[giver] -= 1;
            loads[taker] += 1;
            has_moved = true;
        }
        has_moved
    }
}

/// Goes through the topics until a whole round has moved nothing.
fn balance(topics: &mut [Topic], loads: &mut [i64]) {
    let mut shared: Vec<&mut Topic> = topics.iter_mut().filter(|topic| topic.subscribers.len() > 1).collect();
    let mut last = None;
    for _ in 0..MAX_ROUNDS {
        for (at, topic) in shared.iter_mut().enumerate() {
            if last == Some(at) {
                return;
            }
            if topic.balance(loads) || last.is_none() {
                last = Some(at);
            }
        }
    }
}

fn collect(members: &[MemberSpec<'_>], topics: &[Topic]) -> Vec<Partitions> {
    let mut assigned = vec![SortedMap::<Uuid, SortedSet<i32>>::new(); members.len()];
    for topic in topics {
        for (index, owner) in topic.owners.iter().enumerate() {
            let Some(owner) = owner else { continue };
            assigned[*owner].entry(topic.id).or_default().insert(index as i32);
        }
    }
    assigned.into_iter().map(|topics| topics.into_iter().collect()).collect()
}

//! Members ordered by partition count (Kafka's `sortedCurrentSubscriptions`).
//!
//! Kafka scans all members to find the least loaded one that can take a partition. Members with the same topics and the
//! same rack are interchangeable, so only the first member of each such *cohort* can be the answer. Searching cohorts
//! takes one step in the common case, and never more steps than Kafka's scan.

use super::racks::Racks;
use crate::base::{SortedMap, SortedSet};
use crate::client::assignor::layout::Layout;

/// Members ordered by partition count, then by member ID.
pub(super) struct Cohorts {
    cohort_by_member: Vec<usize>,
    /// The cohorts that subscribe to each topic.
    cohorts_by_topic: Vec<Vec<usize>>,
    rack: Vec<Option<usize>>,
    /// The maximum number of partitions that a member of each cohort can have.
    capacity: Vec<usize>,
    /// Each cohort's members as `(partition count, rank)`.
    queues: Vec<SortedSet<(usize, usize)>>,
    rank: Vec<usize>,
    member_by_rank: Vec<usize>,
}

impl Cohorts {
    /// Builds a group's cohorts, with empty queues.
    pub(super) fn new(layout: &Layout<'_>, racks: &Racks<'_>) -> Self {
        let mut cohort_ids: SortedMap<(usize, Option<usize>), usize> = SortedMap::new();
        let mut member_by_rank = vec![0; layout.members.len()];
        let mut cohorts = Self {
            cohort_by_member: Vec::new(),
            cohorts_by_topic: vec![Vec::new(); layout.topics.len()],
            rack: Vec::new(),
            capacity: Vec::new(),
            queues: Vec::new(),
            rank: layout.rank.clone(),
            member_by_rank: Vec::new(),
        };
        for member in 0..layout.members.len() {
            member_by_rank[layout.rank[member]] = member;
            let rack = racks.member_rack(member);
            let next = cohort_ids.len();
            let cohort = *cohort_ids.entry((layout.topic_list_index(member), rack)).or_insert(next);
            if cohort == next {
                let topics = layout.subscribed(member);
                cohorts.capacity.push(topics.iter().map(|topic| layout.topics[*topic].partition_count).sum());
                for topic in topics.iter() {
                    cohorts.cohorts_by_topic[*topic].push(cohort);
                }
                cohorts.rack.push(rack);
                cohorts.queues.push(SortedSet::new());
            }
            cohorts.cohort_by_member.push(cohort);
        }
        cohorts.member_by_rank = member_by_rank;
        cohorts
    }

    /// Adds a member that has `size` partitions to its cohort's queue.
    pub(super) fn insert(&mut self, member: usize, size: usize) {
        self.queues[self.cohort_by_member[member]].insert((size, self.rank[member]));
    }

    pub(super) fn remove(&mut self, member: usize, size: usize) {
        self.queues[self.cohort_by_member[member]].remove(&(size, self.rank[member]));
    }

    /// Returns the maximum number of partitions that `member` can have.
    pub(super) fn capacity(&self, member: usize) -> usize {
        self.capacity[self.cohort_by_member[member]]
    }

    /// Returns the least loaded subscriber of `topic` whose rack satisfies `accepts_rack`.
    pub(super) fn least_loaded(&self, topic: usize, accepts_rack: impl Fn(Option<usize>) -> bool) -> Option<usize> {
        let cohorts = self.cohorts_by_topic[topic].iter().filter(|cohort| accepts_rack(self.rack[**cohort]));
        let first = cohorts.filter_map(|cohort| self.queues[*cohort].first()).min();
        first.map(|(_, rank)| self.member_by_rank[*rank])
    }

    /// Returns the lowest partition count among the subscribers of `topic` that aren't at capacity.
    pub(super) fn min_count_below_capacity(&self, topic: usize) -> Option<usize> {
        let min_count = |cohort: &usize| {
            let (queue, capacity) = (&self.queues[*cohort], self.capacity[*cohort]);
            let first = queue.first().filter(|(size, _)| *size != capacity);
            first.or_else(|| queue.range((capacity + 1, 0)..).next()).map(|(size, _)| *size)
        };
        self.cohorts_by_topic[topic].iter().filter_map(min_count).min()
    }

    /// Returns the lowest and highest partition counts of any member.
    pub(super) fn min_and_max_counts(&self) -> Option<(usize, usize)> {
        let min = self.queues.iter().filter_map(SortedSet::first).min()?;
        let max = self.queues.iter().filter_map(SortedSet::last).max()?;
        Some((min.0, max.0))
    }
}

//! Maps a group's members, topics, and partitions to indexes, so that the assignors never look up names.
//!
//! Members are numbered in input order, topics by name, and partitions by topic and then index. That way, numeric order
//! matches Kafka's wherever it sorts by name. A partition's number is called its *slot*.

use super::{Member, PartitionsPerTopic};
use crate::base::{Sort, SortedMap, SortedSet, TopicPartition};
use std::sync::Arc;

/// A topic that has partitions and at least one subscriber.
pub(super) struct Topic<'a> {
    name: &'a Arc<str>,
    /// The slot of partition 0.
    pub(super) first_slot: usize,
    pub(super) partition_count: usize,
}

impl Topic<'_> {
    pub(super) fn slots(&self) -> std::ops::Range<usize> {
        self.first_slot..self.first_slot + self.partition_count
    }
}

/// A group and its assignable topics.
pub(super) struct Layout<'a> {
    /// The members, in the order that stands in for Kafka's iteration order.
    pub(super) members: &'a [Member],
    /// The topics to assign, sorted by name.
    pub(super) topics: Vec<Topic<'a>>,
    /// Each member's position when sorted by member ID.
    pub(super) rank: Vec<usize>,
    /// Lists of existing subscribed topics, in subscription order. Members with equal subscriptions share a list.
    topic_lists: Vec<Vec<usize>>,
    topic_list_by_member: Vec<usize>,
    /// Each slot's topic and partition index. Existing partitions come first, then those that are only claimed.
    partitions: Vec<(usize, i32)>,
    partition_count: usize,
    claimed_only: SortedMap<(usize, i32), usize>,
    /// The index of each member's rack.
    pub(super) member_racks: Vec<Option<usize>>,
    /// The sorted replica racks of each existing partition. Empty if no member has a rack.
    pub(super) partition_racks: Vec<Vec<usize>>,
}

impl<'a> Layout<'a> {
    pub(super) fn new(members: &'a [Member], per_topic: &'a PartitionsPerTopic) -> Self {
        let subscribed: SortedSet<&Arc<str>> = members.iter().flat_map(|m| &m.subscription.topics).collect();
        let assignable = per_topic.iter().filter(|(name, racks)| !racks.is_empty() && subscribed.contains(name));
        let (mut topics, mut partitions) = (Vec::new(), Vec::new());
        for (name, racks) in assignable {
            partitions.extend((0..racks.len()).map(|p| (topics.len(), p as i32)));
            topics.push(Topic { name, first_slot: partitions.len() - racks.len(), partition_count: racks.len() });
        }
        let mut by_id: Vec<usize> = (0..members.len()).collect();
        by_id.order_by_key(|m| &members[*m].id);
        let mut rank = vec![0; members.len()];
        for (position, member) in by_id.iter().enumerate() {
            rank[*member] = position;
        }
        let mut layout = Self {
            members,
            rank,
            topic_lists: Vec::new(),
            topic_list_by_member: Vec::with_capacity(members.len()),
            partition_count: partitions.len(),
            partitions,
            claimed_only: SortedMap::new(),
            member_racks: Vec::new(),
            partition_racks: Vec::new(),
            topics,
        };
        layout.look_up_subscriptions();
        layout.look_up_racks(per_topic);
        layout
    }

    fn look_up_subscriptions(&mut self) {
        let mut seen: SortedMap<&[Arc<str>], usize> = SortedMap::new();
        for member in self.members {
            let names = &member.subscription.topics[..];
            let list = *seen.entry(names).or_insert(self.topic_lists.len());
            if list == self.topic_lists.len() {
                self.topic_lists.push(names.iter().filter_map(|name| self.topic_index(name)).collect());
            }
            self.topic_list_by_member.push(list);
        }
    }

    fn look_up_racks(&mut self, per_topic: &PartitionsPerTopic) {
        let mut rack_indexes: SortedMap<&str, usize> = SortedMap::new();
        let mut rack_index = |rack| {
            let next = rack_indexes.len();
            *rack_indexes.entry(rack).or_insert(next)
        };
        let racks = self.members.iter().map(|m| m.subscription.rack_id.as_deref().filter(|rack| !rack.is_empty()));
        self.member_racks = racks.map(|rack| rack.map(&mut rack_index)).collect();
        if self.member_racks.iter().all(Option::is_none) {
            return;
        }
        for racks in self.topics.iter().flat_map(|topic| &per_topic[topic.name]) {
            let distinct: SortedSet<usize> = racks.iter().map(|rack| rack_index(rack)).collect();
            self.partition_racks.push(distinct.into_iter().collect());
        }
    }

    /// Returns a topic's index, if it's being assigned.
    pub(super) fn topic_index(&self, name: &str) -> Option<usize> {
        self.topics.binary_search_by(|topic| (**topic.name).cmp(name)).ok()
    }

    /// Returns the number of partitions to assign.
    pub(super) fn partition_count(&self) -> usize {
        self.partition_count
    }

    /// Returns the number of slots, including partitions that are claimed but don't exist.
    pub(super) fn slot_count(&self) -> usize {
        self.partitions.len()
    }

    /// Returns the slot for a claimed partition, or `None` if its topic isn't being assigned. A nonexistent partition
    /// also gets a slot, because Kafka only checks the topic.
    pub(super) fn claimed_slot(&mut self, tp: &TopicPartition) -> Option<usize> {
        let topic_index = self.topic_index(&tp.topic)?;
        let topic = &self.topics[topic_index];
        if let Some(index) = usize::try_from(tp.partition).ok().filter(|index| *index < topic.partition_count) {
            return Some(topic.first_slot + index);
        }
        let key = (topic_index, tp.partition);
        let slot = *self.claimed_only.entry(key).or_insert(self.partitions.len());
        if slot == self.partitions.len() {
            self.partitions.push(key);
        }
        Some(slot)
    }

    /// Returns a slot's topic and partition index, which is Kafka's sort key.
    pub(super) fn topic_and_partition(&self, slot: usize) -> (usize, i32) {
        self.partitions[slot]
    }

    pub(super) fn topic_of(&self, slot: usize) -> usize {
        self.partitions[slot].0
    }

    /// Returns a member's assignable topics, in subscription order.
    pub(super) fn subscribed(&self, member: usize) -> &[usize] {
        &self.topic_lists[self.topic_list_by_member[member]]
    }

    /// Returns the index of a member's topic list. Members with the same index have the same subscription.
    pub(super) fn topic_list_index(&self, member: usize) -> usize {
        self.topic_list_by_member[member]
    }

    /// Returns each topic's subscribers, following `order`.
    pub(super) fn members_by_topic(&self, order: &[usize]) -> Vec<Vec<usize>> {
        let mut subscribers = vec![Vec::new(); self.topics.len()];
        for member in order {
            for topic in self.subscribed(*member).iter() {
                subscribers[*topic].push(*member);
            }
        }
        subscribers
    }

    /// Sorts members as Kafka does for range and round-robin (`MemberInfo`). Static members come first, by instance ID,
    /// so that restarting with a new member ID changes nothing (KIP-345). The rest follow by member ID.
    pub(super) fn sorted_members(&self) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.members.len()).collect();
        order.order_by_key(|index| {
            let member = &self.members[*index];
            (member.group_instance_id.is_none(), member.group_instance_id.as_ref().unwrap_or(&member.id))
        });
        order
    }

    pub(super) fn to_topic_partitions(&self, assignment: &[Vec<usize>]) -> Vec<Vec<TopicPartition>> {
        let to_partition = |slot: &usize| {
            let (topic, partition) = self.partitions[*slot];
            TopicPartition { topic: self.topics[topic].name.clone(), partition }
        };
        assignment.iter().map(|slots| slots.iter().map(to_partition).collect()).collect()
    }
}

/// Returns whether to use rack-aware assignment (KIP-881). Some consumer must share a rack with some partition, and
/// unless `prefer` is set, some partition must be missing from a rack that another partition is in.
pub(super) fn use_rack_aware_assignment(
    consumer_racks: &SortedSet<usize>,
    partition_racks: &[Vec<usize>],
    prefer: bool,
) -> bool {
    let all_racks: SortedSet<usize> = partition_racks.iter().flatten().copied().collect();
    !consumer_racks.is_disjoint(&all_racks)
        && (prefer || partition_racks.iter().any(|racks| racks.len() != all_racks.len()))
}

//! Assigns consecutive ranges of each topic to its subscribers (Kafka's `RangeAssignor`).
//!
//! Subscribers are sorted by ID, with static members first.

use super::{MemberSpec, PartitionCounts};
use crate::base::{Sort, SortedMap, SortedSet};
use crate::broker::group::consumer::partitions::Partitions;
use uuid::Uuid;

/// The assignment progress for one topic.
struct Topic {
    partitions: i32,
    subscribers: i32,
    /// The first unassigned partition.
    next: i32,
    /// The number of members still due an extra partition.
    extra: i32,
}

/// Runs the server-side range assignor, which gives each member a contiguous range of each topic's partitions.
pub(super) fn assign(members: &[MemberSpec<'_>], counts: PartitionCounts<'_>) -> Result<Vec<Partitions>, String> {
    let mut topics = SortedMap::<Uuid, Topic>::new();
    for member in members {
        for topic in &*member.topics {
            if !topics.contains_key(topic) {
                let partitions = counts(*topic).ok_or("Member is subscribed to a non-existent topic")?;
                topics.insert(*topic, Topic { partitions, subscribers: 0, next: 0, extra: 0 });
            }
            topics.get_mut(topic).expect("the topic was just inserted").subscribers += 1;
        }
    }
    for topic in topics.values_mut() {
        topic.extra = topic.partitions % topic.subscribers;
    }
    let mut order: Vec<usize> = (0..members.len()).collect();
    order.order_by_key(|index| {
        let member = &members[*index];
        (member.instance.is_none(), member.instance.unwrap_or(member.member_id))
    });
    let mut assigned = vec![Partitions::default(); members.len()];
    for index in order {
        let ranges = members[index].topics.iter().map(|id| {
            let topic = topics.get_mut(id).expect("every subscribed topic was inserted above");
            let first = topic.next;
            topic.next += topic.partitions / topic.subscribers + i32::from(topic.extra > 0);
            topic.extra -= 1;
            (*id, (first..topic.next).collect::<SortedSet<i32>>())
        });
        assigned[index] = ranges.collect();
    }
    Ok(assigned)
}

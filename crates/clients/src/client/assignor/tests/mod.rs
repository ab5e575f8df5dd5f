//! Assignor tests: worked examples, and properties checked on random groups.

mod examples;
mod promises;

use super::*;
use crate::wire::consumer_protocol::Subscription;

/// Builds topics with the given partition counts and no racks.
fn topics(partition_counts: &[(&str, usize)]) -> PartitionsPerTopic {
    partition_counts.iter().map(|(name, count)| ((*name).into(), vec![Vec::new(); *count])).collect()
}

fn member(id: &str, topics: &[&str]) -> Member {
    let topics = topics.iter().map(|topic| (*topic).into()).collect();
    Member { id: id.into(), subscription: Subscription { topics, ..Subscription::default() }, ..Member::default() }
}

/// Returns `member` as it would rejoin after being assigned `owned` in `generation`.
fn rejoining(assignor: Assignor, member: &Member, owned: &[TopicPartition], generation: i32) -> Member {
    let mut member = member.clone();
    let last = LastAssignment { partitions: Some(owned.to_vec()), generation };
    let cooperative = assignor.protocol() == RebalanceProtocol::Cooperative;
    member.subscription.user_data = assignor.user_data(&last);
    member.subscription.owned_partitions = if cooperative { owned.to_vec() } else { Vec::new() };
    member.subscription.generation_id = Some(generation);
    member
}

/// Parses a partition list such as `a-0 a-1 b-0`.
fn partitions(names: &str) -> Vec<TopicPartition> {
    let partition = |name: &str| {
        let (topic, index) = name.rsplit_once('-').expect("a topic and an index");
        TopicPartition::new(topic, index.parse().expect("an index"))
    };
    names.split_whitespace().map(partition).collect()
}

/// Runs an assignor and formats each member's partitions as a string.
fn assigned(assignor: Assignor, members: &[Member], topics: &PartitionsPerTopic) -> Vec<String> {
    let assigned = assignor.assign(members, topics).expect("the claims match the topics");
    let text = |partitions: Vec<TopicPartition>| {
        let names: Vec<String> = partitions.iter().map(TopicPartition::to_string).collect();
        names.join(" ")
    };
    assigned.into_iter().map(text).collect()
}

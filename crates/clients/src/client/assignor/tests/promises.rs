//! Property tests for the assignors, on groups generated from seeds.

use super::*;
use crate::base::{Rng, SortedMap, SortedSet};

const SEEDS: u64 = 400;
const STICKY: [Assignor; 2] = [Assignor::Sticky, Assignor::CooperativeSticky];

/// A random group in which every member subscribes to at least one topic.
struct RandomGroup {
    topics: PartitionsPerTopic,
    members: Vec<Member>,
    equal: bool,
}

fn drawn(seed: u64) -> (Rng, RandomGroup) {
    let mut rng = Rng::stream(seed, "group");
    let with_racks = rng.below(2) == 0;
    let rack = |rng: &mut Rng| Arc::<str>::from(["ra", "rb", "rc"][rng.below(3) as usize]);
    let names: Vec<Arc<str>> = (0..1 + rng.below(6)).map(|n| format!("topic-{n}").into()).collect();
    let mut topics = PartitionsPerTopic::new();
    for name in &names {
        let racks = |rng: &mut Rng| if with_racks { vec![rack(rng), rack(rng)] } else { Vec::new() };
        topics.insert(name.clone(), (0..1 + rng.below(12)).map(|_| racks(&mut rng)).collect());
    }
    let equal = rng.below(2) == 0;
    let some = |rng: &mut Rng| {
        let mut some: Vec<Arc<str>> = names.iter().filter(|_| rng.below(3) > 0).cloned().collect();
        if some.is_empty() {
            some.push(names[rng.below(names.len() as u64) as usize].clone());
        }
        some
    };
    let common = some(&mut rng);
    let members = (0..1 + rng.below(10)).map(|n| {
        let topics = if equal { common.clone() } else { some(&mut rng) };
        let rack_id = (with_racks && rng.below(4) > 0).then(|| rack(&mut rng));
        let subscription = Subscription { topics, rack_id, ..Subscription::default() };
        let group_instance_id = (rng.below(4) == 0).then(|| format!("instance-{}", 99 - n).into());
        Member { id: format!("member-{n}").into(), group_instance_id, subscription }
    });
    let members = members.collect();
    (rng, RandomGroup { topics, members, equal })
}

fn subscribes(member: &Member, topic: &str) -> bool {
    member.subscription.topics.iter().any(|name| &**name == topic)
}

/// Returns each assigned partition's owner, and asserts that it has only one, which subscribes to the topic.
fn owners(group: &RandomGroup, assigned: &[Vec<TopicPartition>]) -> SortedMap<TopicPartition, usize> {
    assert_eq!(assigned.len(), group.members.len());
    let mut owners = SortedMap::new();
    for (member, partitions) in assigned.iter().enumerate() {
        for tp in partitions {
            assert!(subscribes(&group.members[member], &tp.topic), "{tp} was assigned to a non-subscriber");
            assert_eq!(owners.insert(tp.clone(), member), None, "{tp} was assigned twice");
        }
    }
    owners
}

/// Like `owners`, but also asserts that every subscribed partition is assigned.
fn all_owned(group: &RandomGroup, assigned: &[Vec<TopicPartition>]) -> SortedMap<TopicPartition, usize> {
    let owners = owners(group, assigned);
    assert_eq!(owners.len(), wanted(group));
    owners
}

/// Counts the partitions of all subscribed topics.
fn wanted(group: &RandomGroup) -> usize {
    let wanted = group.topics.iter().filter(|(topic, _)| group.members.iter().any(|m| subscribes(m, topic)));
    wanted.map(|(_, partitions)| partitions.len()).sum()
}

/// Returns whether no member has at least two more partitions than another member that could take one of them.
fn is_balanced(group: &RandomGroup, assigned: &[Vec<TopicPartition>]) -> bool {
    let more = assigned.iter().flat_map(|more| group.members.iter().zip(assigned).map(move |less| (more, less)));
    more.filter(|(more, (_, less))| more.len() > less.len() + 1)
        .all(|(more, (member, _))| more.iter().all(|tp| !subscribes(member, &tp.topic)))
}

fn assign(assignor: Assignor, group: &RandomGroup) -> Vec<Vec<TopicPartition>> {
    assignor.assign(&group.members, &group.topics).expect("the claims match the topics")
}

/// Returns the group at its next rebalance, with each member owning what it was assigned.
fn rejoined(assignor: Assignor, group: &RandomGroup, assigned: &[Vec<TopicPartition>], generation: i32) -> RandomGroup {
    let members = group.members.iter().zip(assigned);
    RandomGroup {
        members: members.map(|(member, had)| rejoining(assignor, member, had, generation)).collect(),
        topics: group.topics.clone(),
        ..*group
    }
}

/// Applies a random change: a member leaves, joins, or changes its subscription, or a topic gains a partition.
fn changed(rng: &mut Rng, group: &mut RandomGroup) {
    let names: Vec<Arc<str>> = group.topics.keys().cloned().collect();
    let name = names[rng.below(names.len() as u64) as usize].clone();
    let at = rng.below(group.members.len() as u64) as usize;
    match rng.below(4) {
        0 if group.members.len() > 1 => {
            group.members.remove(at);
        }
        1 if !group.equal => {
            let topics = &mut group.members[at].subscription.topics;
            match topics.iter().position(|topic| *topic == name) {
                Some(place) if topics.len() > 1 => {
                    topics.remove(place);
                }
                Some(_) => {}
                None => topics.push(name),
            }
        }
        2 => {
            let racks = group.topics[&name][0].clone();
            group.topics.get_mut(&name).expect("the topic exists").push(racks);
        }
        _ => {
            let topics = group.members[at].subscription.topics.clone();
            let subscription = Subscription { topics, ..Subscription::default() };
            let id = format!("newcomer-{}", rng.below(1 << 30)).into();
            group.members.push(Member { id, group_instance_id: None, subscription });
        }
    }
}

#[test]
fn every_partition_goes_to_one_subscriber() {
    for seed in 0..SEEDS {
        let (_, group) = drawn(seed);
        for assignor in Assignor::ALL {
            all_owned(&group, &assign(assignor, &group));
        }
    }
}

/// Range is balanced per topic, round-robin when subscriptions are equal, and the sticky assignors always.
#[test]
fn shares_differ_by_at_most_one() {
    for seed in 0..SEEDS {
        let (_, group) = drawn(seed);
        for assignor in STICKY {
            assert!(is_balanced(&group, &assign(assignor, &group)), "seed {seed}, {assignor:?}");
        }
        assert!(!group.equal || is_balanced(&group, &assign(Assignor::RoundRobin, &group)), "seed {seed}");
        let range = assign(Assignor::Range, &group);
        for topic in group.topics.keys() {
            let share = |(_, had): (_, &Vec<TopicPartition>)| had.iter().filter(|tp| tp.topic == *topic).count();
            let subscribers = group.members.iter().zip(&range).filter(|(member, _)| subscribes(member, topic));
            let shares: Vec<usize> = subscribers.map(share).collect();
            let (least, most) = (shares.iter().min(), shares.iter().max());
            assert!(least.zip(most).is_none_or(|(least, most)| most - least <= 1), "seed {seed}: {shares:?}");
        }
    }
}

/// Topics with the same partition count and subscribers are split the same way, with or without racks.
#[test]
fn range_co_partitions() {
    for seed in 0..SEEDS {
        let (_, group) = drawn(seed);
        let owners = owners(&group, &assign(Assignor::Range, &group));
        let subscribers = |topic: &str| group.members.iter().map(|m| subscribes(m, topic)).collect::<Vec<_>>();
        for (a, racks) in &group.topics {
            for (b, _) in group.topics.iter().filter(|(b, other)| other.len() == racks.len() && *b > a) {
                // With racks, Kafka only guarantees this if both topics' racks allow the same placement.
                let with_racks = group.members.iter().any(|member| member.subscription.rack_id.is_some());
                let alike = group.topics[b] == *racks || !with_racks;
                if !alike || subscribers(a) != subscribers(b) {
                    continue;
                }
                for p in 0..racks.len() as i32 {
                    let owner = |topic: &Arc<str>| owners.get(&TopicPartition::new(topic.clone(), p));
                    assert_eq!(owner(a), owner(b), "seed {seed}: partition {p} of {a} and {b}");
                }
            }
        }
    }
}

/// Checks Kafka's `isSticky`: no two members swap partitions of a topic. If the group is unchanged, nothing moves.
#[test]
fn sticky_assignors_avoid_unnecessary_moves() {
    for seed in 0..SEEDS {
        let (mut rng, mut group) = drawn(seed);
        for member in group.members.iter_mut() {
            member.subscription.rack_id = None;
        }
        let mut assigned = assign(Assignor::Sticky, &group);
        for generation in 1..6 {
            let had = all_owned(&group, &assigned);
            let ids: Vec<Arc<str>> = group.members.iter().map(|member| member.id.clone()).collect();
            group = rejoined(Assignor::Sticky, &group, &assigned, generation);
            let unchanged = all_owned(&group, &assign(Assignor::Sticky, &group));
            assert_eq!(unchanged, had, "seed {seed}: nothing changed");
            changed(&mut rng, &mut group);
            assigned = assign(Assignor::Sticky, &group);
            let has = all_owned(&group, &assigned);
            assert!(is_balanced(&group, &assigned), "seed {seed}, generation {generation}");
            let moves = has.iter().filter_map(|(tp, to)| {
                let (from, to) = (&ids[*had.get(tp)?], &group.members[*to].id);
                (from != to).then(|| (tp.topic.clone(), from.clone(), to.clone()))
            });
            let moves: SortedSet<_> = moves.collect();
            for (topic, from, to) in &moves {
                let back = (topic.clone(), to.clone(), from.clone());
                assert!(!moves.contains(&back), "seed {seed}: {from} and {to} exchange partitions of {topic}");
            }
        }
    }
}

/// With equal subscriptions, a member keeps its partitions up to the maximum quota.
#[test]
fn with_equal_subscriptions_only_the_surplus_moves() {
    for seed in 0..SEEDS {
        let (mut rng, mut group) = drawn(seed);
        for member in group.members.iter_mut() {
            member.subscription.rack_id = None;
        }
        if !group.equal {
            continue;
        }
        let assigned = assign(Assignor::Sticky, &group);
        group = rejoined(Assignor::Sticky, &group, &assigned, 1);
        let ids: Vec<Arc<str>> = group.members.iter().map(|member| member.id.clone()).collect();
        changed(&mut rng, &mut group);
        let now = assign(Assignor::Sticky, &group);
        let share = now.iter().map(Vec::len).min().unwrap_or(0);
        for (member, has) in group.members.iter().zip(&now) {
            let Some(at) = ids.iter().position(|id| *id == member.id) else { continue };
            let kept = assigned[at].iter().filter(|tp| has.contains(tp)).count();
            assert!(kept >= assigned[at].len().min(share), "seed {seed}: {} keeps {kept}", member.id);
        }
    }
}

/// No rebalance assigns a partition that another member still owns (KIP-429). After the members revoke and rejoin, the
/// assignment is complete and balanced.
///
/// That takes two rebalances with equal subscriptions and no racks, and at most three with unequal subscriptions and no
/// racks, as in Kafka 4.1.1. With racks and unequal subscriptions, Kafka doesn't guarantee convergence.
#[test]
#[ignore = "CI tier"]
fn cooperative_sticky_never_assigns_a_partition_that_is_still_owned() {
    let (assignor, mut waited) = (Assignor::CooperativeSticky, 0);
    for seed in 0..SEEDS {
        let (mut rng, mut group) = drawn(seed);
        let with_racks = group.members.iter().any(|member| member.subscription.rack_id.is_some());
        let limit = if with_racks {
            8
        } else if group.equal {
            2
        } else {
            3
        };
        let mut assigned = assign(assignor, &group);
        for generation in 1..40 {
            let had = holders(&group, &assigned);
            group = rejoined(assignor, &group, &assigned, generation);
            let (changes, rebalances) = (generation % 8 == 1, (generation - 1) % 8);
            if changes {
                changed(&mut rng, &mut group);
            }
            assigned = assign(assignor, &group);
            let has = holders(&group, &assigned);
            let present = |id: &Arc<str>| group.members.iter().any(|member| member.id == *id);
            for (tp, holder) in had.iter().filter(|(_, holder)| present(holder)) {
                assert!(has.get(tp).is_none_or(|now| now == holder), "seed {seed}: {tp} is taken from {holder}");
            }
            if rebalances + 1 >= limit && !with_racks {
                all_owned(&group, &assigned);
                assert!(is_balanced(&group, &assigned), "seed {seed}, generation {generation}");
                assert!(rebalances < limit || had == has, "seed {seed}: the assignment didn't converge");
            }
            waited += usize::from(changes && has.len() < wanted(&group));
        }
    }
    assert!(waited > SEEDS as usize, "only {waited} changes took more than one rebalance");
}

/// Maps each assigned partition to its owner's member ID.
fn holders(group: &RandomGroup, assigned: &[Vec<TopicPartition>]) -> SortedMap<TopicPartition, Arc<str>> {
    owners(group, assigned).into_iter().map(|(tp, member)| (tp, group.members[member].id.clone())).collect()
}

/// Conflicting claims, and claims to nonexistent partitions, always produce the same assignment or error.
#[test]
fn arbitrary_claims_give_a_deterministic_result() {
    for seed in 0..SEEDS {
        let (mut rng, mut group) = drawn(seed);
        for assignor in STICKY {
            let names: Vec<Arc<str>> = group.topics.keys().cloned().collect();
            for member in &mut group.members {
                let tp = |rng: &mut Rng| {
                    let name = names[rng.below(names.len() as u64) as usize].clone();
                    TopicPartition::new(name, rng.below(15) as i32 - 1)
                };
                let claims: Vec<TopicPartition> = (0..rng.below(8)).map(|_| tp(&mut rng)).collect();
                *member = rejoining(assignor, member, &claims, rng.below(3) as i32);
            }
            let once = assignor.assign(&group.members, &group.topics);
            assert_eq!(once, assignor.assign(&group.members, &group.topics), "seed {seed}");
        }
    }
}

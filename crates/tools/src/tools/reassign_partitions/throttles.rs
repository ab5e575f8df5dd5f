//! Sets throttles before a reassignment starts, and removes them when it's complete.
//!
//! A throttle has two parts: a rate on the brokers, and a list of throttled replicas on each topic. A move's sources
//! are throttled as leaders, and its destinations as followers.

use super::super::java::hash_set_order;
use super::super::{future_get, out::Out};
use super::join_commas;
use super::plan::Plan;
use crate::base::format::plural;
use crate::base::{SortedMap, SortedSet, TopicPartition};
use crate::client::admin::{Admin, ConfigChange, ConfigResource, Reassignment, Step};

const RATE_CONFIGS: [&str; 3] = [
    "leader.replication.throttled.rate",
    "follower.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];
const REPLICA_CONFIGS: [&str; 2] = ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// The source and destination brokers of a moving partition (`PartitionMove`).
#[derive(Clone, Debug, Default)]
pub(super) struct Move {
    sources: SortedSet<i32>,
    destinations: SortedSet<i32>,
}

/// Combines the moves in progress with the plan's moves (`calculateProposedMoveMap`).
pub(super) fn proposed_moves(
    ongoing: &SortedMap<TopicPartition, Reassignment>,
    plan: &Plan,
    current: &SortedMap<TopicPartition, Vec<i32>>,
) -> SortedMap<TopicPartition, Move> {
    let ongoing_move = |(tp, reassignment): (&TopicPartition, &Reassignment)| {
        let sources = reassignment.replicas.iter().filter(|id| !reassignment.adding.contains(id)).copied().collect();
        (tp.clone(), Move { sources, destinations: reassignment.adding.iter().copied().collect() })
    };
    let mut moves: SortedMap<TopicPartition, Move> = ongoing.iter().map(ongoing_move).collect();
    for (tp, replicas) in &plan.partitions {
        let partition_move = moves.entry(tp.clone()).or_insert_with(|| {
            let sources = current.get(tp).into_iter().flatten().copied().collect();
            Move { sources, ..Move::default() }
        });
        partition_move.destinations =
            replicas.iter().filter(|id| !partition_move.sources.contains(id)).copied().collect();
    }
    moves
}

/// Throttles moves between brokers (`modifyReassignmentThrottle`).
pub(super) fn set_inter_broker(
    moves: &SortedMap<TopicPartition, Move>,
    rate: i64,
    admin: &mut Admin<'_, '_>,
    out: &mut Out,
) -> Step<()> {
    let mut topics: SortedMap<&str, [SortedSet<String>; 2]> = SortedMap::new();
    for (tp, partition_move) in moves {
        let replica = |id: &i32| format!("{}:{id}", tp.partition);
        let [leaders, followers] = topics.entry(&*tp.topic).or_default();
        leaders.extend(partition_move.sources.iter().map(replica));
        followers.extend(partition_move.destinations.iter().map(replica));
    }
    let topic = |(name, replicas): (&str, [SortedSet<String>; 2])| {
        let changes = REPLICA_CONFIGS.iter().zip(&replicas);
        let changes = changes.map(|(name, list)| ConfigChange::Set((*name).into(), join_commas(list.iter()))).collect();
        (ConfigResource::new(ConfigResource::TOPIC, name), changes)
    };
    let topics: Vec<_> = topics.into_iter().map(topic).collect();
    future_get(admin.incremental_alter_all(&topics, None))?;
    let brokers: SortedSet<i32> =
        moves.values().flat_map(|it| it.sources.iter().chain(&it.destinations)).copied().collect();
    set_rates(&brokers, &RATE_CONFIGS[..2], rate, admin)?;
    out.line(format_args!("The inter-broker throttle limit was set to {rate} B/s"));
    Ok(())
}

/// Throttles moves between log directories on these brokers (`modifyLogDirThrottle`).
pub(super) fn set_log_dir(brokers: &SortedSet<i32>, rate: i64, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    set_rates(brokers, &RATE_CONFIGS[2..], rate, admin)?;
    out.line(format_args!("The replica-alter-dir throttle limit was set to {rate} B/s"));
    Ok(())
}

fn set_rates(brokers: &SortedSet<i32>, configs: &[&str], rate: i64, admin: &mut Admin<'_, '_>) -> Step<()> {
    let changes: Vec<ConfigChange> =
        configs.iter().map(|name| ConfigChange::Set((*name).into(), rate.to_string())).collect();
    let broker = |id: &i32| (ConfigResource::new(ConfigResource::BROKER, id.to_string()), changes.clone());
    future_get(admin.incremental_alter_all(&brokers.iter().map(broker).collect::<Vec<_>>(), None))
}

/// Removes all throttles, because there's no record of who set which (`clearAllThrottles`).
pub(super) fn clear(plan: &Plan, admin: &mut Admin<'_, '_>, out: &mut Out) -> Step<()> {
    let deleted = |names: &[&str]| names.iter().map(|name| ConfigChange::Delete((*name).into())).collect::<Vec<_>>();
    let nodes = future_get(admin.describe_cluster(false))?.nodes.into_iter().map(|node| node.id);
    let planned = plan.partitions.iter().flat_map(|(_, replicas)| replicas.iter().copied());
    let brokers = hash_set_order(nodes.chain(planned));
    let (s, list) = (plural(brokers.len() as i64, "", "s"), join_commas(&brokers));
    out.line(format_args!("Clearing broker-level throttles on broker{s} {list}"));
    let broker = |id: &i32| (ConfigResource::new(ConfigResource::BROKER, id.to_string()), deleted(&RATE_CONFIGS));
    future_get(admin.incremental_alter_all(&brokers.iter().map(broker).collect::<Vec<_>>(), None))?;
    let topics = hash_set_order(plan.partitions.iter().map(|(tp, _)| tp.topic.to_string()));
    let (s, list) = (plural(topics.len() as i64, "", "s"), join_commas(&topics));
    out.line(format_args!("Clearing topic-level throttles on topic{s} {list}"));
    let topic = |name: &String| (ConfigResource::new(ConfigResource::TOPIC, name.as_str()), deleted(&REPLICA_CONFIGS));
    future_get(admin.incremental_alter_all(&topics.iter().map(topic).collect::<Vec<_>>(), None))
}

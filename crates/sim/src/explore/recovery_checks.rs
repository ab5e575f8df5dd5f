//! Checks whether a cluster and its clients have recovered.

use super::exemptions::{Exemption, Problem};
use super::{Explorer, shares};
use crate::base::{HostId, Sort, SortedSet, TopicPartition};
use crate::broker::{Broker, BrokerProcess, throttles_followers};
use crate::check::{DIVERGENCE_GUARANTEE, LOSS_GUARANTEE, newest_committed};
use crate::client::Consumer;
use crate::sim::World;
use crate::storage::Log;
use crate::wire::share::SHARE_STATE_TOPIC;

/// Reports everything that keeps a recovery from being complete.
pub(super) fn recovery_problems(explorer: &Explorer<'_>) -> Vec<Problem> {
    let world = explorer.world();
    let mut problems: Vec<Problem> = cluster_problems(world).into_iter().map(Problem::from).collect();
    problems.extend(client_problems(world));
    problems.extend(shares::lag_problems(world, &explorer.topic_changes, &explorer.late_share_deletions));
    // Comparing logs is slow, and they keep changing until everything else has recovered.
    if problems.iter().all(|problem| problem.exemption.is_some()) {
        problems.extend(replica_problems(world));
    }
    problems
}

/// Reports brokers that aren't in service, partitions without a leader, and incomplete ISRs.
pub(super) fn cluster_problems(world: &World) -> Vec<String> {
    cluster_problems_in(world, world.all_partitions())
}

/// Like [`cluster_problems`], but leaves out the partitions whose leaders throttle their followers.
pub(super) fn unthrottled_cluster_problems(world: &World) -> Vec<String> {
    let is_throttled = |tp: &TopicPartition| {
        let leader = world.partition(tp).and_then(|info| world.broker(info.leader?));
        leader.is_some_and(|broker| throttles_followers(broker, tp))
    };
    cluster_problems_in(world, world.all_partitions().into_iter().filter(|tp| !is_throttled(tp)))
}

fn cluster_problems_in(world: &World, partitions: impl IntoIterator<Item = TopicPartition>) -> Vec<String> {
    let mut problems = Vec::new();
    for (host, server) in world.brokers() {
        if server.broker().is_none_or(|broker| broker.process() != BrokerProcess::Running) {
            problems.push(format!("{} is not in service", world.host_name(host)));
        }
    }
    if world.active_controller().is_none() {
        problems.push("no controller is active".into());
    }
    for tp in partitions {
        let Some(info) = world.partition(&tp) else { continue };
        let mut isr = info.isr.clone();
        let mut replicas = info.replicas.clone();
        isr.order();
        replicas.order();
        match info.leader {
            None => problems.push(format!("{tp} has no leader: ISR {isr:?}, ELR {:?}", info.elr)),
            Some(leader) if isr != replicas => {
                problems.push(format!("{tp} (leader {leader}) has ISR {isr:?}, but its replicas are {replicas:?}"));
            }
            Some(_) => {}
        }
    }
    problems
}

/// Reports producers with pending records and consumers that haven't caught up.
fn client_problems(world: &World) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (_, producer) in world.producers().filter(|(_, producer)| producer.pending() > 0) {
        let text = format!("producer {} still has {} pending records", producer.name(), producer.pending());
        let is_stuck = waits_for_lost_epoch(world, producer.name());
        problems.push(Problem::from(text).exempt_if(is_stuck, Exemption::LostProducerEpoch));
    }
    for (host, consumer) in world.consumers() {
        for tp in world.all_partitions().into_iter().filter(|tp| consumer.reads_without_group(&tp.topic)) {
            problems.extend(lag_problem(world, host, consumer, &tp));
        }
    }
    problems.extend(group_problems(world));
    problems
}

/// Returns whether a client is waiting for a transaction that will never end. If a power loss erases the producer's
/// latest epochs from the coordinator, it sends markers with an older epoch. Every leader rejects them, and Kafka's
/// coordinator waits forever too. Copiers share a group, so they also wait for each other's offsets.
fn waits_for_lost_epoch(world: &World, client: &str) -> bool {
    let shards = world.brokers().filter_map(|(_, server)| server.broker()).flat_map(Broker::transaction_shards);
    let mut transactions = shards.flat_map(|shard| shard.transactions());
    world.producer(client).is_some()
        && world.guarantee_state().may_have_lost("__transaction_state")
        && transactions.any(|(_, transaction)| transaction.state.is_ending())
}

/// Reports a consumer that hasn't reached the end of a partition even though it could.
fn lag_problem(world: &World, host: HostId, consumer: &Consumer, tp: &TopicPartition) -> Option<Problem> {
    let position = consumer.positions().into_iter().find(|(known, _)| known == tp).map(|(_, position)| position);
    let end = leader_log(world, tp).map(Log::high_watermark);
    // A consumer that starts at the latest offset and has received nothing is either at the end or has no position yet.
    let is_behind = position.unwrap_or_default() < end.unwrap_or_default();
    is_behind.then(|| {
        Problem::from(format!("{} is at {position:?} in {tp}, which ends at {end:?}", world.host_name(host)))
            .exempt_if(follows_a_deleted_topic(world, consumer, tp), Exemption::EpochOfDeletedTopic)
            .exempt_if(waits_for_lost_epoch(world, consumer.name()), Exemption::LostProducerEpoch)
    })
}

/// Returns whether a consumer has a leader epoch that the partition never reached. This happens when it applies a
/// broker's leader hint for a deleted topic to a new topic with the same name. The Java client does the same
/// (`Metadata.updatePartitionLeadership` ignores the topic ID), and reads nothing until the epoch passes that value or
/// the client restarts.
fn follows_a_deleted_topic(world: &World, consumer: &Consumer, tp: &TopicPartition) -> bool {
    let epoch = world.partition(tp).map(|info| info.leader_epoch);
    epoch.zip(consumer.leader_epoch(tp)).is_some_and(|(epoch, known)| known > epoch)
}

/// Reports a group's partitions unless each has exactly one owner that is running and caught up.
pub(super) fn group_problems(world: &World) -> Vec<Problem> {
    let mut problems = Vec::new();
    let names: SortedSet<&str> =
        world.consumers().filter(|(_, it)| !it.is_share()).filter_map(|(_, it)| it.group()).collect();
    for group in names {
        let members: Vec<_> = world.consumers().filter(|(_, consumer)| consumer.group() == Some(group)).collect();
        let is_stuck = members.iter().any(|(_, consumer)| waits_for_lost_epoch(world, consumer.name()));
        let keeps_assignment = members.iter().any(|(_, consumer)| consumer.has_skipped_assignment());
        let topics: SortedSet<&str> = members.iter().flat_map(|(_, c)| c.topics().map(|topic| &**topic)).collect();
        for tp in world.all_partitions().into_iter().filter(|tp| topics.contains(&*tp.topic)) {
            let owners: Vec<_> = members.iter().filter(|(_, consumer)| consumer.assigned().contains(&tp)).collect();
            let problem = match owners[..] {
                [(host, consumer)] => lag_problem(world, *host, consumer, &tp),
                _ => Some(
                    Problem::from(format!("{tp} has {} owners in group {group}", owners.len()))
                        .exempt_if(owners.is_empty() && keeps_assignment, Exemption::SkippedAssignment)
                        .exempt_if(
                            owners.is_empty() && has_lost_pending_rebalance(world, group),
                            Exemption::LostRebalance,
                        ),
                ),
            };
            problems.extend(problem.map(|problem| problem.exempt_if(is_stuck, Exemption::LostProducerEpoch)));
        }
    }
    problems
}

/// Returns whether a group's coordinator moved between a downgrade and the rebalance that must follow it. Kafka
/// persists the classic group but not the pending rebalance (`convertToClassicGroup`), so the new coordinator loads it
/// as stable. The departed member's partitions stay unassigned until the next rebalance.
fn has_lost_pending_rebalance(world: &World, group: &str) -> bool {
    let generation = world.guarantee_state().downgraded_in(group);
    let info = generation.and_then(|_| world.group(group));
    info.is_some_and(|info| !info.is_of_consumers && info.state == "Stable" && Some(info.generation) == generation)
}

pub(super) fn leader_log<'a>(world: &'a World, tp: &TopicPartition) -> Option<&'a Log> {
    world.replica(world.partition(tp)?.leader?, tp)
}

/// Reports replicas that differ from their leader.
pub(super) fn replica_problems(world: &World) -> Vec<Problem> {
    let mut problems = Vec::new();
    for tp in world.all_partitions() {
        let (Some(info), Some(leader)) = (world.partition(&tp), leader_log(world, &tp)) else { continue };
        if leader.high_watermark() != leader.log_end_offset() {
            let (hw, end) = (leader.high_watermark(), leader.log_end_offset());
            problems.push(format!("{tp} ends at {end}, but its high watermark is {hw}").into());
        }
        // A replica may have compacted a record away in favor of a newer one that was later lost. Kafka never repairs
        // this.
        let may_differ = leader.config().compaction.is_some() && world.guarantee_state().may_have_lost(&tp.topic);
        // A follower never lowers its log start offset, so it stays ahead of a leader that missed a pruning, or crashed
        // before checkpointing it. Kafka does the same, and the pruned records are redundant.
        let was_pruned = |log: &Log| {
            &*tp.topic == SHARE_STATE_TOPIC
                && comparable_content(log, 0) == comparable_content(leader, log.log_start_offset())
        };
        for replica in info.replicas {
            let log = world.replica(replica, &tp);
            if log.is_some_and(|log| comparable_content(log, 0) == comparable_content(leader, 0)) {
                continue;
            }
            let end = log.map(Log::log_end_offset);
            let has_reused_offsets = log.is_some_and(|log| differs_only_at_reused_offsets(world, &tp, log, leader));
            let problem =
                Problem::from(format!("{tp} on broker {replica} (log end offset {end:?}) differs from its leader"))
                    .exempt_if(may_differ && end == Some(leader.log_end_offset()), Exemption::CompactedAfterLoss)
                    .exempt_if(has_reused_offsets, Exemption::DivergedWithinEpoch)
                    .exempt_if(log.is_some_and(was_pruned), Exemption::PrunedShareState)
                    .exempt_if(log.is_some_and(|log| missed_a_tombstone(log, leader)), Exemption::MissedTombstone);
            problems.push(problem);
        }
    }
    problems
}

/// Returns whether reused offsets explain the difference. On ZooKeeper, a new controller keeps the epoch of any leader
/// that is registered (`PartitionStateMachine.initializePartitionState`), even one that has restarted and lost records.
/// If that leader's log grows past a follower's before the next fetch, the follower keeps the lost records forever,
/// because `Partition.readRecords` only compares epochs and end offsets. `no-divergence` must have reported it.
fn differs_only_at_reused_offsets(world: &World, tp: &TopicPartition, log: &Log, leader: &Log) -> bool {
    let other_batches = |log: &Log| -> Vec<(i64, u32, i32)> {
        log.batches_from(log.log_start_offset())
            .filter(|batch| !world.guarantee_state().may_be_reused(tp, batch.base_offset, batch.leader_epoch))
            .map(|batch| (batch.base_offset, batch.crc, batch.leader_epoch))
            .collect()
    };
    world.spec().has_zookeeper()
        && leader.config().compaction.is_none()
        && log.log_end_offset() == leader.log_end_offset()
        && world.guarantees().iter().any(|it| it.name == DIVERGENCE_GUARANTEE && it.breach.is_some())
        && other_batches(log) == other_batches(leader)
}

/// Returns whether missed tombstones explain the difference. A replica that is offline for longer than
/// `delete.retention.ms` never gets the tombstones from that period, so it keeps keys that the others have deleted, as
/// in Kafka.
fn missed_a_tombstone(log: &Log, other: &Log) -> bool {
    let has_short_retention = log.config().compaction.is_some_and(|config| config.delete_retention_ms < 60_000);
    let (records, other_records) = (newest_committed(log, i64::MAX), newest_committed(other, i64::MAX));
    let (fewer, more) =
        if records.len() < other_records.len() { (records, other_records) } else { (other_records, records) };
    has_short_retention
        && log.log_end_offset() == other.log_end_offset()
        && fewer.iter().all(|record| more.contains(record))
}

/// Returns the parts of a log that replicas must agree on. This excludes the high watermark: a follower only learns it
/// along with records or when it advances, so it can stay stale on an idle partition.
/// Batches before `from` are left out.
fn comparable_content(log: &Log, from: i64) -> impl PartialEq + use<> {
    let (end, batches) = (log.log_end_offset(), log.batches_from(log.log_start_offset().max(from)));
    // Replicas are compacted at different times, so they only agree on the latest record for each key.
    let newest = log.config().compaction.map(|_| newest_committed(log, end));
    let fingerprints =
        batches.filter(|_| newest.is_none()).map(|batch| (batch.base_offset, batch.crc, batch.leader_epoch));
    let fingerprints: Vec<(i64, u32, i32)> = fingerprints.collect();
    (end, fingerprints, newest)
}

/// Reports violated guarantees. Lost records only count if no setting explains the loss. On ZooKeeper, replicas may
/// differ at reused offsets (see [`differs_only_at_reused_offsets`]), and a copier's transaction may be left open
/// (see [`SkippedMarkers`](super::exemptions::SkippedMarkers)).
pub(super) fn guarantee_problems(explorer: &Explorer<'_>) -> Vec<Problem> {
    let world = explorer.world();
    let skipped_at = explorer.skipped_markers.first.filter(|_| world.spec().has_zookeeper());
    let mut problems = Vec::new();
    for guarantee in world.guarantees().into_iter().filter(|guarantee| guarantee.name != LOSS_GUARANTEE) {
        let (name, Some(first)) = (guarantee.name, guarantee.breach) else { continue };
        let may_be_exempt = name == DIVERGENCE_GUARANTEE && world.spec().has_zookeeper();
        let unexplained = world.guarantee_state().unexplained_divergence().filter(|_| may_be_exempt);
        let breach = unexplained.unwrap_or(&first);
        let problem =
            Problem::from(format!("{name} has been violated since event {}: {}", breach.event.0, breach.what));
        let follows_skipped_markers = name == "copied-once" && skipped_at.is_some_and(|event| event < breach.event);
        problems.push(
            problem
                .exempt_if(may_be_exempt && unexplained.is_none(), Exemption::DivergedWithinEpoch)
                .exempt_if(follows_skipped_markers, Exemption::HangingTransaction),
        );
    }
    if let Some(loss) = world.unexplained_loss() {
        problems.push(Problem::from(format!("acked-lost was violated at event {}: {}", loss.event.0, loss.what)));
    }
    problems
}

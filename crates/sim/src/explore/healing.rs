//! Ends all faults and waits for the cluster to recover.
//!
//! Where real Kafka doesn't recover automatically, this module does what an operator would do, and counts an [`Exemption`].

use super::exemptions::{Exemption, failures};
use super::recovery_checks::{
    cluster_problems, guarantee_problems, leader_log, recovery_problems, unthrottled_cluster_problems,
};
use super::{Explorer, client_hosts, has_disk, node_hosts, recovery_time};
use crate::base::{HostId, SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::broker::group::GroupShard;
use crate::broker::{Broker, has_offset_mismatch};
use crate::client::Producer;
use crate::machine::Fact;
use crate::sim::{PartitionInfo, TraceEvent, TraceKind, World};
use crate::wire::ErrorCode;
use crate::wire::quota::CLIENT_ID;

const HEALTH_CHECK_INTERVAL: SimDuration = SimDuration::from_millis(500);
/// The maximum number of health checks before recovery counts as failed. Dead connections time out after 30 s, and
/// session timeouts and backoffs add to that. A consumer only discovers a new partition after `metadata.max.age.ms`
/// (five minutes).
const MAX_HEALTH_CHECKS: u64 = 700;
/// How many health checks a transaction can stay open for if its coordinator knows about it. The longest transaction
/// timeout is one minute, and the coordinator checks for expired transactions every 10 seconds.
const MAX_OPEN_TRANSACTION_CHECKS: u64 = 150;
/// Extra health checks after a consumer reads its last record, to cover its offset commit and the final check.
const EXTRA_HEALTH_CHECKS: u64 = 4;
/// The time a copier may need, on the slowest network, to finish the records it has already read.
const LAST_TRANSACTION_TIMEOUT: SimDuration = SimDuration::from_secs(60);
/// More rejected batches than this in one producer epoch means that every transaction is failing.
const MAX_REJECTIONS: u32 = 20;
/// The time to allow for reassigning one partition.
const REASSIGNMENT_TIME: SimDuration = SimDuration::from_secs(10);
/// How long the producers keep running for the sake of a throttled follower that hasn't caught up.
const THROTTLED_CATCH_UP_TIME: SimDuration = SimDuration::from_secs(30);

/// Ends all faults, waits for the cluster to recover, and returns the problems that remain.
pub(super) fn heal(explorer: &mut Explorer<'_>) -> Vec<String> {
    end_faults(explorer);
    wait_for_cluster(explorer);
    // A tool that couldn't reach any node may still change the cluster.
    explorer.runner.finish();
    explorer.take_trace();
    remove_quotas(explorer);
    // The topic gets recreated with fewer partitions, and records without keys stick to a deleted partition until a
    // batch fills up.
    if explorer.topic_changes.deleted.contains("copies") {
        restart_copiers(explorer, Exemption::CopierOfDeletedOutput, |_, _| true);
    }
    close_producers(explorer);
    wait_for_full_recovery(explorer);
    let mut problems = recovery_problems(explorer);
    explorer.take_trace();
    problems.extend(guarantee_problems(explorer));
    explorer.exemptions.extend(problems.iter().filter_map(|problem| problem.exemption));
    failures(problems)
}

/// Waits for the cluster to recover while the producers are still running. As in Kafka, a throttled follower may never
/// catch up with them, because the in-sync followers' bytes count toward the leader's limit too (KIP-73). The throttle
/// stays, and that follower must catch up after the producers close.
fn wait_for_cluster(explorer: &mut Explorer<'_>) {
    let deadline = explorer.world().now() + THROTTLED_CATCH_UP_TIME;
    wait_until(explorer, MAX_HEALTH_CHECKS, |explorer| {
        let world = explorer.world();
        let problems =
            if world.now() < deadline { cluster_problems(world) } else { unthrottled_cluster_problems(world) };
        problems.is_empty()
    });
}

/// Waits for a full recovery, allowing extra time if the clients' settings call for it.
fn wait_for_full_recovery(explorer: &mut Explorer<'_>) {
    let is_recovered = |explorer: &Explorer<'_>| failures(recovery_problems(explorer)).is_empty();
    let checks_for = |time: SimDuration| time.0.div_ceil(HEALTH_CHECK_INTERVAL.0) + EXTRA_HEALTH_CHECKS;
    // A problem with an exemption gets the usual time too, so that an exemption only counts if the run needs it.
    let has_no_problems = |explorer: &Explorer<'_>| recovery_problems(explorer).is_empty();
    if wait_until(explorer, MAX_HEALTH_CHECKS, has_no_problems) || is_recovered(explorer) {
        return;
    }
    let release_time = recovery_time::time_to_revoke_deleted(explorer.world());
    if release_time > SimDuration::ZERO {
        wait_until(explorer, checks_for(release_time), |explorer| {
            recovery_time::time_to_revoke_deleted(explorer.world()) == SimDuration::ZERO
        });
        // The groups can only start to recover now.
        if wait_until(explorer, MAX_HEALTH_CHECKS, is_recovered) {
            return;
        }
    }
    // A copier's output is more input for other consumers, so keep waiting as long as the backlog shrinks.
    let mut remaining = recovery_time::time_to_catch_up(explorer.world());
    while !wait_until(explorer, checks_for(remaining + LAST_TRANSACTION_TIMEOUT), is_recovered) {
        let before = std::mem::replace(&mut remaining, recovery_time::time_to_catch_up(explorer.world()));
        if remaining >= before {
            return;
        }
    }
}

/// Waits for `is_healthy`, intervening as an operator would. Returns `false` if it isn't true after `max_checks` checks.
fn wait_until(explorer: &mut Explorer<'_>, max_checks: u64, is_healthy: impl Fn(&Explorer<'_>) -> bool) -> bool {
    let (mut open, mut rejections) = (SortedMap::new(), SortedMap::new());
    for check in 0..max_checks {
        start_stopped_nodes(explorer);
        explorer.advance_by(HEALTH_CHECK_INTERVAL);
        restart_copiers_out_of_sequence(explorer, &mut rejections);
        if check % 100 == 99 {
            // The broker that handled the earlier request may not have known about a quota yet.
            remove_quotas(explorer);
            force_unclean_elections(explorer);
            rebuild_diverged_followers(explorer);
            abort_hanging_transactions(explorer, &mut open, check);
            restart_copiers_without_a_coordinator(explorer);
            restart_copiers_of_deleted_partitions(explorer);
            restart_coordinators_of_members_without_sessions(explorer);
        }
        if check % 2 == 0 && is_healthy(explorer) {
            return true;
        }
    }
    false
}

fn end_faults(explorer: &mut Explorer<'_>) {
    explorer.run_command("heal");
    if explorer.has_limited_bandwidth {
        explorer.run_command("limit bandwidth brokers none");
    }
    let world = explorer.world();
    let nodes: Vec<String> = node_hosts(world).map(|host| world.host_name(host).to_owned()).collect();
    for node in &nodes {
        explorer.run_command(&format!("skew {node} +0ms"));
        if has_disk(node) {
            explorer.run_command(&format!("slow disk {node} x1"));
        }
        explorer.run_command(&format!("slow cpu {node} x1"));
    }
    let world = explorer.world();
    let hosts = node_hosts(world).chain(client_hosts(world));
    let paused = hosts.filter(|host| world.is_paused(*host));
    for host in paused.map(|host| world.host_name(host).to_owned()).collect::<Vec<_>>() {
        explorer.run_command(&format!("resume {host}"));
    }
    repair_disks(explorer);
}

/// Repairs failed disks and restarts their brokers, because a broker only picks up a repaired directory at startup.
fn repair_disks(explorer: &mut Explorer<'_>) {
    for host in explorer.world().servers().map(|(host, _)| host).collect::<Vec<_>>() {
        let (node, dirs) = (explorer.world().host_name(host).to_owned(), explorer.world().log_dirs(host));
        if dirs.iter().any(|dir| dir.trouble().is_some()) {
            explorer.run_command(&format!("repair disk {node}"));
        }
        if dirs.iter().any(|dir| dir.offline) {
            explorer.run_command(&format!("restart {node}"));
        }
    }
}

fn remove_quotas(explorer: &mut Explorer<'_>) {
    let Some(quotas) = explorer.world().cluster_metadata().map(|metadata| metadata.quotas().clone()) else { return };
    for (entity, values) in quotas.iter() {
        let flags = entity.parts().iter().map(|(kind, name)| {
            let kind = if **kind == *CLIENT_ID { "client" } else { kind };
            name.as_ref().map_or_else(|| format!("--{kind}-defaults"), |name| format!("--{kind} {name}"))
        });
        let keys = values.keys().map(|key| key.as_str()).collect::<Vec<_>>().join(",");
        let entity_flags = flags.collect::<Vec<_>>().join(" ");
        explorer.run_command(&format!("kafka-configs.sh --alter {entity_flags} --delete-config {keys}"));
    }
}

/// Starts every node that is down, including any that have just finished shutting down.
fn start_stopped_nodes(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let down = node_hosts(world).filter(|host| !world.is_running(*host));
    for node in down.map(|host| world.host_name(host).to_owned()).collect::<Vec<_>>() {
        explorer.run_command(&format!("start {node}"));
    }
}

/// Forces an unclean election, as an operator would, for partitions with an empty ISR and no eligible leader replicas.
/// Restarting brokers can't bring these back. It happens when `min.insync.replicas` changes while the partition has no
/// leader (a ClearElrRecord), and a real cluster behaves the same way.
fn force_unclean_elections(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let is_stranded = |tp: &TopicPartition| {
        // A reassignment can leave brokers in the ELR that no longer host a replica.
        let has_eligible = |info: &PartitionInfo| info.elr.iter().any(|id| info.replicas.contains(id));
        world.partition(tp).is_some_and(|info| info.leader.is_none() && info.isr.is_empty() && !has_eligible(&info))
    };
    for tp in world.all_partitions().into_iter().filter(is_stranded).collect::<Vec<_>>() {
        let (topic, index) = (&tp.topic, tp.partition);
        let election = "kafka-leader-election.sh --election-type unclean";
        explorer.exemptions.insert(Exemption::ForcedElection);
        explorer.run_command(&format!("{election} --topic {topic} --partition {index}"));
    }
}

/// Removes and re-adds, as an operator would, any follower whose log ends in the middle of one of its leader's batches.
/// On ZooKeeper, a leader that loses records keeps its epoch if no controller notices that it restarted. It then reuses
/// their offsets, and the follower has no epoch to truncate by. Kafka's follower gives up on the partition
/// (`UnexpectedAppendOffsetException` in `AbstractFetcherThread.processFetchRequest`), and does so again after a restart.
fn rebuild_diverged_followers(explorer: &mut Explorer<'_>) {
    if !explorer.world().spec().has_zookeeper() {
        return;
    }
    for tp in explorer.world().all_partitions() {
        let world = explorer.world();
        let Some(info) = world.partition(&tp) else { continue };
        let mut intact = info.replicas.clone();
        intact.retain(|id| world.broker(*id).is_none_or(|broker| !has_offset_mismatch(broker, &tp)));
        if intact == info.replicas || !world.guarantee_state().may_have_lost(&tp.topic) {
            continue;
        }
        explorer.exemptions.insert(Exemption::DivergedWithinEpoch);
        for replicas in [intact, info.replicas] {
            let command = explorer.plan_reassignment(&tp.topic, tp.partition, &replicas, "--execute --additional");
            explorer.run_command(&command);
            explorer.advance_by(REASSIGNMENT_TIME);
        }
    }
}

/// Aborts hanging transactions, as an operator would. A transaction hangs when its coordinator loses the record of
/// which partitions it wrote to, because the state partition had one replica or an unclean election. `open` tracks the
/// health check at which each transaction was first seen.
fn abort_hanging_transactions(
    explorer: &mut Explorer<'_>,
    open: &mut SortedMap<(TopicPartition, i64), u64>,
    check: u64,
) {
    let world = explorer.world();
    let first_open = |tp: TopicPartition| {
        let log = leader_log(world, &tp).filter(|log| log.open_transactions() > 0)?;
        Some((tp, log.last_stable_offset()))
    };
    let still_open: SortedSet<(TopicPartition, i64)> =
        world.all_partitions().into_iter().filter_map(first_open).collect();
    open.retain(|transaction, _| still_open.contains(transaction));
    for transaction in &still_open {
        if check - *open.entry(transaction.clone()).or_insert(check) > MAX_OPEN_TRANSACTION_CHECKS {
            let (TopicPartition { topic, partition }, start) = transaction;
            explorer.exemptions.insert(Exemption::HangingTransaction);
            explorer.run_command(&format!(
                "kafka-transactions.sh abort --topic {topic} --partition {partition} --start-offset {start}"
            ));
        }
    }
}

/// Restarts, as an operator would, any coordinator with a member that can never expire. When a classic member joins a
/// group that uses the consumer protocol, its session only starts once the write is committed. If the write times out and
/// the member never retries, it keeps its partitions until the group is loaded again. Kafka 4.1.1 does this too.
fn restart_coordinators_of_members_without_sessions(explorer: &mut Explorer<'_>) {
    let is_stuck = |shard: &GroupShard| {
        shard.consumer_groups().any(|group| {
            group.members().any(|it| it.is_classic() && shard.session(group.group_id(), &it.member_id).is_none())
        })
    };
    let brokers = explorer.world().brokers().filter_map(|(_, server)| server.broker());
    let stuck: Vec<i32> = brokers.filter(|broker| broker.group_shards().any(is_stuck)).map(Broker::id).collect();
    for id in stuck {
        explorer.exemptions.insert(Exemption::MemberWithoutSession);
        explorer.run_command(&format!("restart broker {id}"));
    }
}

/// Restarts the copiers, as an operator would, if `__transaction_state` was deleted mid-transaction. Leaders can't find
/// the transaction's coordinator until a client's coordinator lookup recreates the topic, and a producer that already
/// has a coordinator never does a lookup.
fn restart_copiers_without_a_coordinator(explorer: &mut Explorer<'_>) {
    if explorer.world().topics().iter().all(|topic| &*topic.name != "__transaction_state") {
        restart_copiers(explorer, Exemption::CopierWithoutCoordinator, |_, _| true);
    }
}

/// Restarts, as an operator would, any copier that is committing an offset for a deleted partition. Kafka's producer
/// retries forever (`TxnOffsetCommitHandler` has no deadline), and the EndTxn for an abort is queued behind it.
fn restart_copiers_of_deleted_partitions(explorer: &mut Explorer<'_>) {
    restart_copiers(explorer, Exemption::CopierOfDeletedInput, |world, producer| {
        let is_gone = |tp| world.partition(tp).is_none();
        producer.transaction_manager().is_some_and(|manager| manager.pending_offsets().any(is_gone))
    });
}

/// Restarts, as an operator would, any copier whose latest batches the leader has lost. With transaction version 1, an
/// OUT_OF_ORDER_SEQUENCE_NUMBER during a commit doesn't bump the epoch, so every later transaction fails the same way.
/// Kafka 3.9.1 does this too. `rejections` counts these errors by producer and epoch.
fn restart_copiers_out_of_sequence(
    explorer: &mut Explorer<'_>,
    rejections: &mut SortedMap<(HostId, Option<i16>), u32>,
) {
    let is_rejection = |event: &TraceEvent| {
        matches!(event.kind, TraceKind::Fact(Fact::SendFailed { error: ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, .. }))
    };
    let hosts: Vec<HostId> = explorer.take_trace().into_iter().filter(is_rejection).filter_map(|it| it.host).collect();
    let mut stuck = Vec::new();
    for (host, producer) in explorer.world().producers().filter(|(host, _)| hosts.contains(host)) {
        let count = rejections.entry((host, producer.epoch())).or_default();
        *count += hosts.iter().filter(|other| **other == host).count() as u32;
        if *count > MAX_REJECTIONS && producer.transaction_manager().is_some_and(|manager| !manager.is_v2()) {
            stuck.push(producer.name().to_owned());
        }
    }
    if !stuck.is_empty() {
        restart_copiers(explorer, Exemption::CopierOutOfSequence, |_, producer| {
            stuck.iter().any(|name| name == producer.name())
        });
    }
}

fn restart_copiers(
    explorer: &mut Explorer<'_>,
    exemption: Exemption,
    should_restart: impl Fn(&World, &Producer) -> bool,
) {
    let world = explorer.world();
    let chosen = world.producers().filter(|(_, producer)| should_restart(world, producer));
    let copiers = chosen.map(|(_, producer)| producer.name()).filter(|name| is_copier(world, name));
    for name in copiers.map(str::to_owned).collect::<Vec<_>>() {
        explorer.exemptions.insert(exemption);
        // A graceful shutdown would try to finish the transaction first.
        explorer.run_command(&format!("crash copier {name}"));
        explorer.run_command(&format!("restart copier {name}"));
    }
}

/// Returns whether `name` is a copier, which is a process with both a producer and a consumer of that name.
pub(super) fn is_copier(world: &World, name: &str) -> bool {
    world.consumer(name).is_some() && world.producer(name).is_some()
}

/// Closes all producers except the copiers, which keep running until everything is copied.
fn close_producers(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let plain_producers = world.producers().filter(|(_, producer)| !is_copier(world, producer.name()));
    let names: Vec<String> = plain_producers.map(|(_, producer)| producer.name().to_owned()).collect();
    for name in names {
        explorer.run_command(&format!("close {name}"));
    }
}

#[cfg(test)]
mod tests {
    use super::super::recovery_checks::{group_problems, replica_problems};
    use super::super::shares::lag_problems;
    use super::*;
    use crate::script::Script;
    use crate::wire::share::SHARE_STATE_TOPIC;

    fn explorer_after(script: &mut String, seed: u64) -> Explorer<'_> {
        let mut runner = Script::parse(script).unwrap().into_runner(seed);
        runner.finish();
        assert_eq!(runner.stopped(), None);
        Explorer::new(runner, script)
    }

    #[test]
    #[ignore = "CI tier"]
    fn a_throttled_follower_catches_up_after_the_producers_close() {
        let mut script = String::from(
            r#"cluster --brokers 3 --controllers 1 --network datacenter --set replica.fetch.max.bytes=1000
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer p --topic t --rate 20/s
run 20s
echo '{"partitions":[{"topic":"t","partition":0,"replicas":[1,2,3]}]}' > plan.json
kafka-reassign-partitions.sh --execute --throttle 2000 --reassignment-json-file plan.json
run 1s"#,
        );
        let mut explorer = explorer_after(&mut script, 1);
        let started_at = explorer.world().now();
        assert_eq!(heal(&mut explorer), [""; 0]);
        let time = explorer.world().now().since(started_at);
        assert!(time > THROTTLED_CATCH_UP_TIME && time < SimDuration::from_secs(200), "{time}");
        assert_eq!(explorer.world().partition(&TopicPartition::new("t", 0)).unwrap().isr, [1, 2, 3]);
        assert!(explorer.exemptions.is_empty());
    }

    #[test]
    fn a_follower_can_have_pruned_more_share_state_than_its_leader() {
        let mut script = String::from(
            "cluster --brokers 3 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1 \
--set share.coordinator.state.topic.num.partitions=1 --set share.coordinator.state.topic.prune.interval.ms=3000
kafka-topics.sh --create --topic __share_group_state --replica-assignment 1:2
kafka-topics.sh --create --topic jobs --replica-assignment 3
consumer w --topic jobs --group g --share
producer p --topic jobs --rate 5/s
run 15s
close p
run 1s
stop broker 2
run 4s
crash broker 1
run 12s
start broker 1
start broker 2
run 10s",
        );
        let explorer = explorer_after(&mut script, 1);
        let (world, tp) = (explorer.world(), TopicPartition::new(SHARE_STATE_TOPIC, 0));
        assert_eq!(leader_log(world, &tp).unwrap().log_start_offset(), 0);
        assert!(world.replica(2, &tp).unwrap().log_start_offset() > 0);
        let exemptions = Vec::from_iter(replica_problems(world).into_iter().map(|problem| problem.exemption));
        assert_eq!(exemptions, [Some(Exemption::PrunedShareState)]);
    }

    #[test]
    fn a_coordinator_skips_markers_if_it_loads_before_its_first_metadata() {
        // The broker crashes between PrepareCommit and the markers.
        let mut script = String::from(
            "cluster --brokers 1 --zookeeper 1 --network latency=50ms \
--set offsets.topic.num.partitions=1 --set transaction.state.log.num.partitions=1 \
--set offsets.topic.replication.factor=1 --set transaction.state.log.replication.factor=1 \
--set transaction.state.log.min.isr=1
kafka-topics.sh --create --topic in
kafka-topics.sh --create --topic out
producer p --topic in
copier c --from in --to out --group g --transactional-id t --consumer-property auto.offset.reset=earliest
run 20s
send p value=a
run 1450ms
crash broker 1
run 30s
start broker 1
run 20s",
        );
        let mut explorer = explorer_after(&mut script, 1);
        explorer.take_trace();
        let exemptions = Vec::from_iter(guarantee_problems(&explorer).into_iter().map(|problem| problem.exemption));
        assert_eq!(exemptions, [Some(Exemption::HangingTransaction)]);

        // An ordinary restart skips nothing.
        let mut script = script.replace("run 1450ms", "run 5s");
        let mut explorer = explorer_after(&mut script, 1);
        explorer.take_trace();
        assert_eq!(explorer.skipped_markers.first, None);
    }

    #[test]
    fn a_retried_deletion_can_remove_the_state_of_a_new_share_consumer() {
        let mut script = String::from(
            "cluster --brokers 2 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1 \
--set share.coordinator.state.topic.num.partitions=1 --set share.coordinator.state.topic.min.isr=1
kafka-topics.sh --create --topic __consumer_offsets --replica-assignment 1
kafka-topics.sh --create --topic __share_group_state --replica-assignment 1:2
kafka-topics.sh --create --topic jobs --replica-assignment 1
consumer a --topic jobs --group g --share
run 10s
crash consumer a
run 50s
cut broker 1 broker 2
at 64s consumer b --topic jobs --group g --share
at 68s heal
at 62s kafka-share-groups.sh --delete-offsets --group g --topic jobs
run 12s",
        );
        let mut explorer = explorer_after(&mut script, 1);
        explorer.take_trace();
        let problems = lag_problems(explorer.world(), &explorer.topic_changes, &explorer.late_share_deletions);
        let exemptions = Vec::from_iter(problems.into_iter().map(|problem| problem.exemption));
        assert_eq!(exemptions, [Some(Exemption::LateShareDeletion)]);
    }

    #[test]
    fn a_classic_member_whose_join_timed_out_stays_until_its_coordinator_restarts() {
        let mut script = String::from(
            "cluster --brokers 2 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic __consumer_offsets --replica-assignment 1:2
kafka-topics.sh --create --topic t --replica-assignment 1,1
consumer a --topic t --group g --command-property group.protocol=consumer
run 3s
cut broker 1 broker 2
consumer b --topic t --group g --command-property session.timeout.ms=6000
run 2s
crash consumer b
run 5s
heal
run 60s",
        );
        let mut explorer = explorer_after(&mut script, 1);
        assert_eq!(failures(group_problems(explorer.world())), ["t-1 has 0 owners in group g"]);
        assert_eq!(heal(&mut explorer), [""; 0]);
        assert_eq!(Vec::from_iter(explorer.exemptions.iter()), [&Exemption::MemberWithoutSession]);
        assert_eq!(script.matches("restart broker").count(), 1);
    }

    #[test]
    fn a_follower_that_ends_inside_a_batch_stays_out_of_the_isr_until_it_is_rebuilt() {
        // Broker 3 is the controller, and it's down while broker 1's session expires and broker 1 registers again.
        let mut script = String::from(
            "cluster --brokers 3 --zookeeper 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2 --config min.insync.replicas=2
producer a --topic t --rate 5/s
run 2s
close a
run 1s
power-loss broker 1
run 10s
crash broker 3
run 12s
start broker 1
run 3s
pause broker 2
run 5s
producer b --topic t --rate 50/s --producer-property acks=1 --producer-property linger.ms=1000
run 2s
close b
run 1s
resume broker 2
run 90s",
        );
        let mut explorer = explorer_after(&mut script, 1);
        let tp = TopicPartition::new("t", 0);
        let info = explorer.world().partition(&tp).unwrap();
        assert_eq!((info.leader_epoch, info.partition_epoch, info.isr), (0, 1, vec![1]));
        assert_eq!(heal(&mut explorer), [""; 0]);
        assert_eq!(Vec::from_iter(explorer.exemptions.iter()), [&Exemption::DivergedWithinEpoch]);
        assert_eq!(explorer.world().partition(&tp).unwrap().isr, [1, 2]);
    }

    #[test]
    #[ignore = "CI tier"]
    fn a_follower_keeps_lost_records_if_its_leader_reuses_their_offsets_in_the_same_epoch() {
        // In the second case, the follower's high watermark passes all the lost records before the power loss.
        for power_loss in ["power-loss broker 1\nclose a", "close a\nrun 1s\npower-loss broker 1"] {
            let mut script = format!(
                "cluster --brokers 3 --zookeeper 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer a --topic t --rate 5/s
run 2s
{power_loss}
run 10s
crash broker 3
run 12s
start broker 1
run 3s
pause broker 2
run 5s
producer b --topic t --rate 5/s --producer-property acks=1
run 5s
close b
run 1s
resume broker 2
run 40s"
            );
            let mut explorer = explorer_after(&mut script, 1);
            let info = explorer.world().partition(&TopicPartition::new("t", 0)).unwrap();
            assert_eq!((info.leader_epoch, info.isr), (0, vec![1, 2]));
            let violations = guarantee_problems(&explorer);
            assert_eq!(violations.len(), 1, "{power_loss}");
            assert!(violations[0].text.starts_with("no-divergence"), "{}", violations[0].text);
            assert_eq!(replica_problems(explorer.world()).len(), 1);
            assert_eq!(heal(&mut explorer), [""; 0]);
            assert_eq!(Vec::from_iter(explorer.exemptions.iter()), [&Exemption::DivergedWithinEpoch]);
        }
    }

    #[test]
    fn a_follower_that_truncates_inside_a_batch_keeps_a_gap() {
        // The follower's high watermark only passes the lost batch before the power loss in the first case.
        for delay in ["1s", "100ms"] {
            let mut script = format!(
                "cluster --brokers 3 --zookeeper 1 --network datacenter
kafka-topics.sh --create --topic t --replica-assignment 1:2
producer a --topic t --rate 50/s --producer-property linger.ms=1000
run 2s
close a
run {delay}
power-loss broker 1
run 10s
crash broker 3
run 12s
start broker 1
run 3s
pause broker 2
run 5s
producer b --topic t --rate 5/s --producer-property acks=1
run 2s
close b
run 1s
resume broker 2
run 40s"
            );
            let mut explorer = explorer_after(&mut script, 1);
            let violations = guarantee_problems(&explorer);
            assert_eq!(violations.len(), 1, "{delay}");
            assert!(violations[0].text.contains("broker 2 is missing leader 1's batch"), "{}", violations[0].text);
            assert_eq!(replica_problems(explorer.world()).len(), 1);
            assert_eq!(heal(&mut explorer), [""; 0]);
            assert_eq!(Vec::from_iter(explorer.exemptions.iter()), [&Exemption::DivergedWithinEpoch]);
        }
    }

    #[test]
    fn only_a_command_that_succeeds_changes_a_topic() {
        let mut script = String::from("cluster --brokers 1\n");
        for topic in ["grown", "gone", "same"] {
            script += &format!("kafka-topics.sh --create --topic {topic} --partitions 2\n");
        }
        let mut explorer = explorer_after(&mut script, 1);
        for flags in
            ["--alter --topic grown --partitions 3", "--alter --topic same --partitions 1", "--delete --topic gone"]
        {
            explorer.run_command(&format!("kafka-topics.sh {flags}"));
            explorer.advance_by(SimDuration::from_secs(5));
        }
        explorer.take_trace();
        let changes = &explorer.topic_changes;
        let names =
            [&changes.expanded, &changes.deleted].map(|topics| Vec::from_iter(topics.iter().map(|topic| &**topic)));
        assert_eq!(names, [["grown"], ["gone"]]);
    }

    #[test]
    #[ignore = "CI tier"]
    fn an_outdated_assignment_belongs_to_the_epoch_it_was_made_in() {
        // The cut comes after `a` is told to add the partition of `b`, and blocks the commit that it makes first.
        const SCRIPT: &str =
            "cluster --brokers 2 --controllers 1 --network datacenter --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic __consumer_offsets --replica-assignment 1:2
kafka-topics.sh --create --topic t --replica-assignment 1,1
producer p --topic t --rate 5/s --keys uniform:20
consumer a --topic t --group g --command-property group.protocol=consumer --command-property request.timeout.ms=7000
consumer b --topic t --group g --command-property group.protocol=consumer
run 12s
close b
run until generation(g) = 3 within 10s
run until state(g) = Stable within 10s
run 8ms
cut broker 1 broker 2
consumer c --topic t --group g
run 20s
pause consumer a
heal
run 1s
resume consumer a
run 15s";
        let mut overlaps = 0;
        for seed in 1..=12 {
            let mut script = SCRIPT.to_owned();
            let mut explorer = explorer_after(&mut script, seed);
            let epochs = explorer.take_trace().into_iter().filter_map(|event| match event.kind {
                TraceKind::Fact(Fact::PartitionsAssigned { generation, added, .. }) if !added.is_empty() => {
                    Some(generation)
                }
                _ => None,
            });
            // Depending on a random backoff, `c` gets the partition in epoch 4 before `a` applies epoch 3.
            overlaps += usize::from(epochs.collect::<Vec<_>>().ends_with(&[4, 3]));
            assert_eq!(failures(guarantee_problems(&explorer)), [""; 0], "seed {seed}");
        }
        assert!(overlaps > 0);
    }
}

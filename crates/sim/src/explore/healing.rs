//! All faults end, and the cluster has to become whole again.

use super::{Explorer, client_hosts, has_disk, node_hosts, patience};
use crate::base::{HostId, SimDuration, Sort, SortedMap, SortedSet, TopicPartition};
use crate::broker::{Broker, BrokerProcess};
use crate::check::newest_committed;
use crate::client::{Consumer, Producer};
use crate::machine::Fact;
use crate::sim::{PartitionInfo, TraceEvent, TraceKind, World};
use crate::storage::Log;
use crate::wire::ErrorCode;
use crate::wire::quota::CLIENT_ID;

/// How often it is looked whether all is well.
const LOOK_EVERY: SimDuration = SimDuration::from_millis(500);
/// How long becoming whole may take at most: connections that nobody closed are given up after 30 s, sessions and
/// backoffs come on top; a consumer learns of a partition that was added after `metadata.max.age.ms`, five minutes.
const MAX_LOOKS: u64 = 700;
/// For how many looks a transaction can be open that its coordinator knows of: the longest has a minute, and it is looked
/// for those that are over every ten seconds.
const LONGEST_TRANSACTION: u64 = 150;
/// What follows the last record that a consumer reads: its commit, and the look that finds all well.
const LAST_LOOKS: u64 = 4;
/// What a copier may need for the records that it has read already, on the slowest network.
const LAST_TRANSACTION: SimDuration = SimDuration::from_secs(60);
/// More batches than this are not refused under one epoch unless one transaction after the other fails.
const MOST_REFUSALS: u32 = 20;

/// Ends all faults and waits until all is well; what is not in the end.
pub(super) fn heal(explorer: &mut Explorer<'_>) -> Vec<String> {
    end_faults(explorer);
    wait_until(explorer, MAX_LOOKS, |world| in_service(world).is_empty());
    // A tool that found nobody to ask may change the cluster yet.
    explorer.runner.finish();
    remove_quotas(explorer);
    // The topic is created again with fewer partitions. Records without keys stick to one that is gone until a batch is full.
    if explorer.script.contains("--delete --topic copies") {
        restart_copiers(explorer, |_, _| true);
    }
    close_producers(explorer);
    become_whole(explorer);
    let world = explorer.world();
    [in_service(world), clients(world), replicas(world), laws(world)].concat()
}

/// Waits until all is well; where settings make that long, as long as they may.
fn become_whole(explorer: &mut Explorer<'_>) {
    let is_whole =
        |world: &World| in_service(world).is_empty() && clients(world).is_empty() && replicas(world).is_empty();
    let looks = |time: SimDuration| time.0.div_ceil(LOOK_EVERY.0) + LAST_LOOKS;
    if wait_until(explorer, MAX_LOOKS, is_whole) {
        return;
    }
    let time_to_let_go = patience::time_to_let_go(explorer.world());
    if time_to_let_go > SimDuration::ZERO {
        wait_until(explorer, looks(time_to_let_go), |world| patience::time_to_let_go(world) == SimDuration::ZERO);
        // Only now its groups can begin to heal.
        if wait_until(explorer, MAX_LOOKS, is_whole) {
            return;
        }
    }
    // What a copier writes is more to read for others. Patience lasts while what is left gets less.
    let mut left = patience::time_to_read(explorer.world());
    while !wait_until(explorer, looks(left + LAST_TRANSACTION), is_whole) {
        let before = std::mem::replace(&mut left, patience::time_to_read(explorer.world()));
        if left >= before {
            return;
        }
    }
}

/// Waits until the cluster is well, and does what an operator would do for it; whether it is well in the end.
fn wait_until(explorer: &mut Explorer<'_>, looks: u64, is_well: impl Fn(&World) -> bool) -> bool {
    let (mut open, mut refused) = (SortedMap::new(), SortedMap::new());
    for look in 0..looks {
        start_what_is_down(explorer);
        explorer.pass(LOOK_EVERY);
        restart_copiers_out_of_sequence(explorer, &mut refused);
        if look % 100 == 99 {
            // The broker that was asked may not have known of a quota yet.
            remove_quotas(explorer);
            elect_where_nobody_may_lead(explorer);
            abort_hanging_transactions(explorer, &mut open, look);
            restart_copiers_without_a_coordinator(explorer);
            restart_copiers_of_deleted_partitions(explorer);
        }
        if look % 2 == 0 && is_well(explorer.world()) {
            return true;
        }
    }
    false
}

fn end_faults(explorer: &mut Explorer<'_>) {
    explorer.act("heal");
    let world = explorer.world();
    let nodes: Vec<String> = node_hosts(world).map(|host| world.host_name(host).to_owned()).collect();
    for node in &nodes {
        explorer.act(&format!("skew {node} +0ms"));
        if has_disk(node) {
            explorer.act(&format!("slow disk {node} x1"));
        }
        explorer.act(&format!("slow cpu {node} x1"));
    }
    let world = explorer.world();
    let hosts = node_hosts(world).chain(client_hosts(world));
    let paused = hosts.filter(|host| world.is_paused(*host));
    for host in paused.map(|host| world.host_name(host).to_owned()).collect::<Vec<_>>() {
        explorer.act(&format!("resume {host}"));
    }
    repair_disks(explorer);
}

/// A broker uses a repaired directory only when it starts again.
fn repair_disks(explorer: &mut Explorer<'_>) {
    for host in explorer.world().servers().map(|(host, _)| host).collect::<Vec<_>>() {
        let (node, dirs) = (explorer.world().host_name(host).to_owned(), explorer.world().log_dirs(host));
        if dirs.iter().any(|dir| dir.trouble().is_some()) {
            explorer.act(&format!("repair disk {node}"));
        }
        if dirs.iter().any(|dir| dir.offline) {
            explorer.act(&format!("restart {node}"));
        }
    }
}

fn remove_quotas(explorer: &mut Explorer<'_>) {
    let Some(quotas) = explorer.world().cluster_metadata().map(|metadata| metadata.quotas().clone()) else { return };
    for (entity, set) in quotas.iter() {
        let flags = entity.parts().iter().map(|(kind, name)| {
            let kind = if **kind == *CLIENT_ID { "client" } else { kind };
            name.as_ref().map_or_else(|| format!("--{kind}-defaults"), |name| format!("--{kind} {name}"))
        });
        let keys = set.keys().map(|key| key.as_str()).collect::<Vec<_>>().join(",");
        let whom = flags.collect::<Vec<_>>().join(" ");
        explorer.act(&format!("kafka-configs.sh --alter {whom} --delete-config {keys}"));
    }
}

/// Also what was told to stop, once it has.
fn start_what_is_down(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let down = node_hosts(world).filter(|host| !world.is_running(*host));
    for node in down.map(|host| world.host_name(host).to_owned()).collect::<Vec<_>>() {
        explorer.act(&format!("start {node}"));
    }
}

/// What an operator would do for partitions with an empty ISR and no eligible leader replicas, which no broker's return
/// brings back: `min.insync.replicas` was changed while nobody led (a ClearElrRecord; a live cluster does the same).
fn elect_where_nobody_may_lead(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let stranded = |tp: &TopicPartition| {
        // A reassignment can leave brokers in the ELR that have no replica any more.
        let has_eligible = |info: &PartitionInfo| info.elr.iter().any(|id| info.replicas.contains(id));
        world.partition(tp).is_some_and(|info| info.leader.is_none() && info.isr.is_empty() && !has_eligible(&info))
    };
    for tp in partitions(world).into_iter().filter(stranded).collect::<Vec<_>>() {
        let (topic, index) = (&tp.topic, tp.partition);
        let election = "kafka-leader-election.sh --election-type unclean";
        explorer.act(&format!("{election} --topic {topic} --partition {index}"));
    }
}

/// What an operator would do for transactions that nobody will end: their coordinator had one replica or an unclean
/// election, and has lost the record that says which partitions they wrote to. `open` holds at which look each was first
/// seen.
fn abort_hanging_transactions(
    explorer: &mut Explorer<'_>,
    open: &mut SortedMap<(TopicPartition, i64), u64>,
    look: u64,
) {
    let world = explorer.world();
    let first = |tp: TopicPartition| {
        let log = leaders_log(world, &tp).filter(|log| log.open_transactions() > 0)?;
        Some((tp, log.last_stable_offset()))
    };
    let now: SortedSet<(TopicPartition, i64)> = partitions(world).into_iter().filter_map(first).collect();
    open.retain(|transaction, _| now.contains(transaction));
    for transaction in &now {
        if look - *open.entry(transaction.clone()).or_insert(look) > LONGEST_TRANSACTION {
            let (TopicPartition { topic, partition }, start) = transaction;
            explorer.act(&format!(
                "kafka-transactions.sh abort --topic {topic} --partition {partition} --start-offset {start}"
            ));
        }
    }
}

/// What an operator would do after `__transaction_state` was deleted in the middle of a transaction. No leader can ask who
/// coordinates it until somebody looks for a coordinator, which creates the topic, and a producer that has one does not look.
fn restart_copiers_without_a_coordinator(explorer: &mut Explorer<'_>) {
    if explorer.world().topics().iter().all(|topic| &*topic.name != "__transaction_state") {
        restart_copiers(explorer, |_, _| true);
    }
}

/// What an operator would do for a copier that commits the offset of a partition that was deleted. Kafka's producer tries
/// for ever (`TxnOffsetCommitHandler` has no deadline), and the EndTxn of an abort waits behind that.
fn restart_copiers_of_deleted_partitions(explorer: &mut Explorer<'_>) {
    restart_copiers(explorer, |world, producer| {
        let is_gone = |tp| world.partition(tp).is_none();
        producer.transaction_manager().is_some_and(|manager| manager.pending_offsets().any(is_gone))
    });
}

/// What an operator would do for a copier whose leader has lost its last batches. With transaction version 1, an
/// OUT_OF_ORDER_SEQUENCE_NUMBER that comes during a commit raises no epoch, so every later transaction gets it too. The real
/// 3.9.1 does the same. `refused` counts these errors by producer and epoch.
fn restart_copiers_out_of_sequence(explorer: &mut Explorer<'_>, refused: &mut SortedMap<(HostId, Option<i16>), u32>) {
    let is_refusal = |event: &TraceEvent| {
        matches!(event.kind, TraceKind::Fact(Fact::SendFailed { error: ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER, .. }))
    };
    let hosts: Vec<HostId> = explorer.take_trace().into_iter().filter(is_refusal).filter_map(|it| it.host).collect();
    let mut stuck = Vec::new();
    for (host, producer) in explorer.world().producers().filter(|(host, _)| hosts.contains(host)) {
        let count = refused.entry((host, producer.epoch())).or_default();
        *count += hosts.iter().filter(|other| **other == host).count() as u32;
        if *count > MOST_REFUSALS && producer.transaction_manager().is_some_and(|manager| !manager.is_v2()) {
            stuck.push(producer.name().to_owned());
        }
    }
    if !stuck.is_empty() {
        restart_copiers(explorer, |_, producer| stuck.iter().any(|name| name == producer.name()));
    }
}

fn restart_copiers(explorer: &mut Explorer<'_>, which: impl Fn(&World, &Producer) -> bool) {
    let world = explorer.world();
    let chosen = world.producers().filter(|(_, producer)| which(world, producer));
    let copiers = chosen.map(|(_, producer)| producer.name()).filter(|name| is_copier(world, name));
    for name in copiers.map(str::to_owned).collect::<Vec<_>>() {
        // In good order it would end its transaction first.
        explorer.act(&format!("crash copier {name}"));
        explorer.act(&format!("restart copier {name}"));
    }
}

/// Whether a client is one of a copier: its process has a producer and a consumer of this name.
pub(super) fn is_copier(world: &World, name: &str) -> bool {
    world.consumer(name).is_some() && world.producer(name).is_some()
}

/// Copiers go on until all is copied.
fn close_producers(explorer: &mut Explorer<'_>) {
    let world = explorer.world();
    let own = world.producers().filter(|(_, producer)| !is_copier(world, producer.name()));
    let names: Vec<String> = own.map(|(_, producer)| producer.name().to_owned()).collect();
    for name in names {
        explorer.act(&format!("close {name}"));
    }
}

/// Brokers that are not in service, partitions that are not led, ISRs that are not full.
fn in_service(world: &World) -> Vec<String> {
    let mut problems = Vec::new();
    for (host, server) in world.brokers() {
        if server.broker().is_none_or(|broker| broker.process() != BrokerProcess::Running) {
            problems.push(format!("{} is not in service", world.host_name(host)));
        }
    }
    if world.active_controller().is_none() {
        problems.push("no controller is active".into());
    }
    for tp in partitions(world) {
        let Some(info) = world.partition(&tp) else { continue };
        let mut isr = info.isr.clone();
        let mut replicas = info.replicas.clone();
        isr.order();
        replicas.order();
        match info.leader {
            None => problems.push(format!("{tp} has no leader: ISR {isr:?}, ELR {:?}", info.elr)),
            Some(leader) if isr != replicas => {
                problems.push(format!("{tp}, led by {leader}, has ISR {isr:?} of {replicas:?}"));
            }
            Some(_) => {}
        }
    }
    problems
}

fn partitions(world: &World) -> Vec<TopicPartition> {
    let all =
        |topic: crate::sim::TopicInfo| (0..topic.partitions).map(move |n| TopicPartition::new(topic.name.clone(), n));
    world.topics().into_iter().flat_map(all).collect()
}

/// Producers that still hold records, consumers that are not at the end.
fn clients(world: &World) -> Vec<String> {
    let mut problems = Vec::new();
    let holds = |producer: &Producer| producer.pending() > 0 && !waits_for_lost_epoch(world, producer.name());
    for (_, producer) in world.producers().filter(|(_, producer)| holds(producer)) {
        problems.push(format!("producer {} still holds {} records", producer.name(), producer.pending()));
    }
    for (host, consumer) in world.consumers() {
        for tp in partitions(world).into_iter().filter(|tp| consumer.reads_alone(&tp.topic)) {
            problems.extend(behind(world, host, consumer, &tp));
        }
    }
    problems.extend(groups(world));
    problems
}

/// Whether a client waits for a transaction that never ends: a power loss took the newest epochs of its producer from the
/// coordinator, which sends markers of an older one. Every leader refuses those, and Kafka's coordinator waits for ever, too.
/// Copiers share a group, and so wait for each other's offsets.
fn waits_for_lost_epoch(world: &World, client: &str) -> bool {
    let shards = world.brokers().filter_map(|(_, server)| server.broker()).flat_map(Broker::transaction_shards);
    let mut all = shards.flat_map(|shard| shard.transactions());
    world.producer(client).is_some()
        && world.law_state().may_have_lost("__transaction_state")
        && all.any(|(_, transaction)| transaction.state.is_ending())
}

/// A consumer that is not at a partition's end, and can get there.
fn behind(world: &World, host: HostId, consumer: &Consumer, tp: &TopicPartition) -> Option<String> {
    if follows_a_deleted_topic(world, consumer, tp) || waits_for_lost_epoch(world, consumer.name()) {
        return None;
    }
    let position = consumer.positions().into_iter().find(|(known, _)| known == tp).map(|(_, position)| position);
    let end = leaders_log(world, tp).map(Log::high_watermark);
    // Whoever reads from the latest offset on and nothing came has no position yet, or one at the end.
    let is_behind = position.unwrap_or_default() < end.unwrap_or_default();
    is_behind.then(|| format!("{} is at {position:?} of {tp}, which ends at {end:?}", world.host_name(host)))
}

/// Whether a consumer holds a leader epoch that the partition never had: it took a broker's hint about a deleted topic for
/// the topic of the same name that came after it. Kafka's client does the same (`Metadata.updatePartitionLeadership` looks
/// at no topic id) and reads nothing until the epoch has grown beyond that or it is started again.
fn follows_a_deleted_topic(world: &World, consumer: &Consumer, tp: &TopicPartition) -> bool {
    let epoch = world.partition(tp).map(|info| info.leader_epoch);
    epoch.zip(consumer.leader_epoch(tp)).is_some_and(|(epoch, known)| known > epoch)
}

/// Groups whose partitions are not each with one running member that is at the end.
fn groups(world: &World) -> Vec<String> {
    let mut problems = Vec::new();
    let names: SortedSet<&str> = world.consumers().filter_map(|(_, consumer)| consumer.group()).collect();
    for group in names {
        let members: Vec<_> = world.consumers().filter(|(_, consumer)| consumer.group() == Some(group)).collect();
        if members.iter().any(|(_, consumer)| waits_for_lost_epoch(world, consumer.name())) {
            continue;
        }
        let keeps_assignment = members.iter().any(|(_, consumer)| consumer.has_skipped_assignment());
        let topics: SortedSet<&str> = members.iter().flat_map(|(_, c)| c.topics().map(|topic| &**topic)).collect();
        for tp in partitions(world).into_iter().filter(|tp| topics.contains(&*tp.topic)) {
            let owners: Vec<_> = members.iter().filter(|(_, consumer)| consumer.assigned().contains(&tp)).collect();
            match owners[..] {
                [(host, consumer)] => problems.extend(behind(world, *host, consumer, &tp)),
                [] if keeps_assignment || forgot_to_rebalance(world, group) => {}
                _ => problems.push(format!("{tp} has {} owners in group {group}", owners.len())),
            }
        }
    }
    problems
}

/// Whether a group's coordinator moved between a downgrade and the rebalance that must follow it. Kafka writes down the
/// classic group but not that it rebalances (`convertToClassicGroup`), and loads it as stable. Nobody has the partitions of
/// the member that left until the next rebalance.
fn forgot_to_rebalance(world: &World, group: &str) -> bool {
    let generation = world.law_state().downgraded_in(group);
    let info = generation.and_then(|_| world.group(group));
    info.is_some_and(|info| !info.is_of_consumers && info.state == "Stable" && Some(info.generation) == generation)
}

pub(super) fn leaders_log<'a>(world: &'a World, tp: &TopicPartition) -> Option<&'a Log> {
    world.replica(world.partition(tp)?.leader?, tp)
}

/// Replicas that are not what their leader is.
fn replicas(world: &World) -> Vec<String> {
    let mut problems = Vec::new();
    for tp in partitions(world) {
        let (Some(info), Some(leaders)) = (world.partition(&tp), leaders_log(world, &tp)) else { continue };
        if leaders.high_watermark() != leaders.log_end_offset() {
            let (hw, end) = (leaders.high_watermark(), leaders.log_end_offset());
            problems.push(format!("{tp} ends at {end} and is committed to {hw}"));
        }
        // A replica may have compacted a record away for a newer one that was then lost. Kafka never repairs that.
        let may_differ = leaders.config().compaction.is_some() && world.law_state().may_have_lost(&tp.topic);
        let differs = |log: &Log| match may_differ {
            true => log.log_end_offset() != leaders.log_end_offset(),
            false => content(log) != content(leaders) && !missed_a_tombstone(log, leaders),
        };
        for replica in info.replicas {
            let log = world.replica(replica, &tp);
            if log.is_none_or(differs) {
                let end = log.map(Log::log_end_offset);
                problems.push(format!("{tp} on broker {replica}, to {end:?}, is not what its leader has"));
            }
        }
    }
    problems
}

/// A replica that is away for longer than `delete.retention.ms` never gets the tombstones of that time. It keeps keys that the
/// others have deleted, as in Kafka.
fn missed_a_tombstone(one: &Log, other: &Log) -> bool {
    let is_brief = one.config().compaction.is_some_and(|config| config.delete_retention_ms < 60_000);
    let (ones, others) = (newest_committed(one, i64::MAX), newest_committed(other, i64::MAX));
    let (few, more) = if ones.len() < others.len() { (ones, others) } else { (others, ones) };
    is_brief && one.log_end_offset() == other.log_end_offset() && few.iter().all(|record| more.contains(record))
}

/// Without the high watermark: a follower learns it with records or when it moves, so in a partition to which nobody
/// writes any more it may stay behind.
fn content(log: &Log) -> impl PartialEq + use<> {
    let (end, batches) = (log.log_end_offset(), log.batches_from(log.log_start_offset()));
    // Replicas are compacted at moments of their own. What they share is the newest record of each key.
    let newest = log.config().compaction.map(|_| newest_committed(log, end));
    let all = batches.filter(|_| newest.is_none()).map(|batch| (batch.base_offset, batch.crc, batch.leader_epoch));
    let all: Vec<(i64, u32, i32)> = all.collect();
    (end, all, newest)
}

/// Laws that are broken; a loss of records counts when nothing allowed it.
fn laws(world: &World) -> Vec<String> {
    let broken = world.laws().into_iter().filter(|law| law.name != "acked-lost");
    let broken = broken.filter_map(|law| Some((law.name, law.breach?)));
    let mut problems: Vec<String> = broken
        .map(|(name, breach)| format!("{name} is broken since event {}: {}", breach.event.0, breach.what))
        .collect();
    if let Some(loss) = world.unexplained_loss() {
        problems.push(format!("acked-lost is broken at event {}: {}", loss.event.0, loss.what));
    }
    problems
}

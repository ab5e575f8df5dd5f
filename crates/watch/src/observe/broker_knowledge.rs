//! What each broker knows about its replicas and transactions.

use super::Observer;
use super::partitions::has_stepped_down;
use crate::base::{Countdown, HostId, SimDuration, SimTime, SortedMap, TopicPartition};
use crate::broker::Broker;
use crate::broker::transaction::TransactionState;
use crate::cluster::ResourceType;
use crate::machine::qualified;
use crate::sim::World;
use crate::sim::is_stalled;
use crate::storage::Log;
use std::sync::Arc;
use terrarium_model::scene::{Delta, ReplicaKnowledge, ReplicaView, TransactionView};

/// How many of a log's segments the scene has.
const MAX_SEGMENTS: usize = 8;

impl Observer {
    pub(super) fn update_replica_knowledge(&mut self, world: &World, tp: &TopicPartition, id: i32, delta: &mut Delta) {
        let key = (tp.clone(), id);
        let host = self.scene.brokers.get(&id).map(|broker| HostId(broker.host));
        let Some((host, log)) = host.zip(world.replica(id, tp)).filter(|_| self.scene.replicas.contains_key(&key))
        else {
            return delta.beliefs.remove(&mut self.scene.beliefs, &key);
        };
        if let Some(known) = self.scene.replicas.get(&key).filter(|it| it.leads && has_stepped_down(world, id, tp)) {
            let view = ReplicaView { leads: false, ..known.clone() };
            delta.replicas.put(&mut self.scene.replicas, key.clone(), view);
        }
        let changes = self.digest.replica_changes.get(&(tp.clone(), host)).copied().unwrap_or_default();
        let mut knowledge = ReplicaKnowledge {
            switched: changes.role_changed_at,
            appended: changes.appended,
            watermark: changes.watermark,
            has_lost_power: world.host_state(host) == "dark",
            ..ReplicaKnowledge::default()
        };
        let broker = world.broker_on(host);
        let local_tp = world.split_partition(tp).1;
        let mut is_settled = broker.is_none() || world.is_log_offline(host, tp);
        if let Some((broker, partition)) = broker.and_then(|broker| Some((broker, broker.partition(&local_tp)?))) {
            let metadata = &partition.metadata;
            is_settled = self.scene.partitions.get(tp).is_some_and(|it| it.partition_epoch == metadata.partition_epoch);
            match partition.leader() {
                Some(leader) => {
                    let in_sync = leader.followers.iter().filter(|(id, _)| metadata.isr.contains(id));
                    knowledge.followers = in_sync.map(|(id, it)| (*id, it.log_end_offset)).collect();
                    knowledge.segments = segment_deletion_times(world, broker, log);
                    knowledge.is_compacted = log.config().compaction.is_some();
                    let is_current =
                        |(id, end): &(i32, i64)| world.replica(*id, tp).is_some_and(|it| it.log_end_offset() == *end);
                    is_settled &= knowledge.followers.iter().all(is_current)
                        && self.has_topic_configs(broker, &tp.topic, &local_tp.topic);
                }
                None => knowledge.follows = Some(metadata.leader).filter(|leader| *leader >= 0 && *leader != id),
            }
        }
        let is_out_of_sync =
            self.scene.partitions.get(tp).is_none_or(|it| !it.isr.contains(&id) || it.leader.is_none());
        knowledge.is_stalled = broker.is_some() && is_out_of_sync && is_stalled(world, tp, id);
        if !is_settled || knowledge.is_stalled {
            self.unsettled.entry(id).or_default().insert(tp.clone());
        }
        delta.beliefs.put(&mut self.scene.beliefs, key, knowledge);
    }

    /// Checks a broker's unsettled replicas again.
    pub(super) fn recheck_unsettled(&mut self, world: &World, id: i32, delta: &mut Delta) {
        for tp in self.unsettled.remove(&id).unwrap_or_default() {
            self.update_replica_knowledge(world, &tp, id, delta);
        }
    }

    /// Whether a broker has the topic configs that the scene shows.
    fn has_topic_configs(&self, broker: &Broker, topic: &str, local_name: &str) -> bool {
        let broker_configs =
            broker.metadata_image().configs().of(ResourceType::Topic, local_name).into_iter().flatten();
        let shown = self.scene.topics.get(topic).into_iter().flat_map(|it| &it.configs);
        broker_configs.eq(shown.map(|(name, config)| (name, &config.value)))
    }

    /// Updates all transactions.
    pub(super) fn update_transactions(&mut self, world: &World, delta: &mut Delta) {
        let mut found: SortedMap<Arc<str>, (i32, TransactionView)> = SortedMap::new();
        for (host, broker) in world.brokers().filter_map(|(host, server)| Some((host, server.broker()?))) {
            let prefix = world.prefix(world.cluster_of(host));
            let start_ms = world.spec().start_ms + world.host_impairments(host).skew_us / 1_000;
            for shard in broker.transaction_shards() {
                for (id, transaction) in shard.transactions() {
                    let since = sim_time_of(transaction.start_ms, start_ms);
                    let until = since + SimDuration::from_millis(transaction.timeout_ms.max(0) as u64);
                    let timeout =
                        (transaction.state == TransactionState::Ongoing).then_some(Countdown { since, until });
                    let view =
                        TransactionView { coordinator: broker.id(), state: transaction.state.name().into(), timeout };
                    // A deposed coordinator may not know yet that it has been replaced.
                    let id = qualified(prefix, id);
                    if found.get(&id).is_none_or(|(epoch, _)| *epoch < shard.epoch()) {
                        found.insert(id, (shard.epoch(), view));
                    }
                }
            }
        }
        let removed: Vec<Arc<str>> =
            self.scene.transactions.keys().filter(|id| !found.contains_key(*id)).cloned().collect();
        for id in removed {
            delta.transactions.remove(&mut self.scene.transactions, &id);
        }
        for (id, (_, view)) in found {
            delta.transactions.put(&mut self.scene.transactions, id, view);
        }
    }
}

/// The base offsets of a log's last segments, and when retention will delete each one.
fn segment_deletion_times(world: &World, broker: &Broker, log: &Log) -> Vec<(i64, Option<SimTime>)> {
    let (now, start_ms) = (world.now(), world.spec().start_ms);
    let deletions = log.segment_expiries(now, start_ms + (now.0 / 1_000) as i64);
    let deletion_time = |n: usize| Some(broker.next_retention_check(sim_time_of(deletions.get(n)?.at_ms, start_ms)));
    let skipped = log.segments().count().saturating_sub(MAX_SEGMENTS);
    log.segments().enumerate().skip(skipped).map(|(n, segment)| (segment.base_offset(), deletion_time(n))).collect()
}

/// The simulated time of a wall clock reading, given the reading at time zero. Readings are capped at a century.
fn sim_time_of(ms: i64, start_ms: i64) -> SimTime {
    const CENTURY_MS: i64 = 100 * 365 * 24 * 3_600_000;
    SimTime(ms.saturating_sub(start_ms).clamp(0, CENTURY_MS) as u64 * 1_000)
}

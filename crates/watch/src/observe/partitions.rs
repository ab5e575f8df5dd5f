//! Observes topics, partitions, and replicas.

use super::Observer;
use crate::base::{Countdown, HostId, Json, SortedMap, TopicPartition};
use crate::broker::Broker;
use crate::cluster::ResourceType;
use crate::cluster::config_defs::is_simulated_topic_config;
use crate::machine::qualified;
use crate::script::format_utc;
use crate::sim::{Cluster, World};
use crate::storage::Log;
use crate::wire::records::{BatchHeader, Record};
use crate::wire::{MetadataRecord, control, records};
use bytes::Bytes;
use std::sync::Arc;
use terrarium_model::scene::{
    Cell, CutView, Delta, PartitionView, ReplicaKey, ReplicaView, Role, SetConfig, TAIL, TopicView, TransactionPart,
    key_label, user_value_label,
};

/// The number of truncated records that the scene keeps per truncation.
const MAX_TRUNCATED_CELLS: usize = 8;

impl Observer {
    /// Updates every topic, and removes everything that belonged to a deleted one.
    pub(super) fn update_topics(&mut self, world: &World, delta: &mut Delta) {
        let mut current = SortedMap::new();
        for topic in world.topics() {
            self.topic_names.insert(topic.id, topic.name.clone());
            let (partitions, replication_factor) = (topic.partitions, topic.replication_factor);
            let metadata = world.metadata_for(&topic.name);
            let min_isr = metadata.map_or(1, |(metadata, name)| metadata.min_isr(name)) as i32;
            let overrides = metadata.and_then(|(m, name)| m.configs().of(ResourceType::Topic, name));
            let config_view = |(name, value): (&Arc<str>, &Arc<str>)| {
                (name.clone(), SetConfig { value: value.clone(), built: is_simulated_topic_config(name) })
            };
            let configs = overrides.into_iter().flatten().map(config_view).collect();
            current.insert(topic.name, TopicView { partitions, replication_factor, min_isr, configs });
        }
        for cluster in world.clusters().filter(|cluster| world.metadata_of(*cluster).is_none()) {
            current.extend(self.topics_on_disk(world, cluster));
        }
        let deleted: Vec<Arc<str>> =
            self.scene.topics.keys().filter(|name| !current.contains_key(*name)).cloned().collect();
        for (name, view) in current {
            if self.scene.topics.get(&name).is_some_and(|known| known.configs != view.configs) {
                self.unsettle_topic(&name);
            }
            delta.topics.put(&mut self.scene.topics, name, view);
        }
        for name in deleted {
            self.remove_topic(&name, delta);
        }
    }

    /// Returns the topics of a cluster that's completely down, with partitions from the trace and configs from its
    /// disks.
    fn topics_on_disk(&self, world: &World, cluster: Cluster) -> SortedMap<Arc<str>, TopicView> {
        let mut topics = SortedMap::new();
        for (tp, view) in self.digest.partitions.iter().filter(|(tp, _)| world.split_name(&tp.topic).0 == cluster) {
            let replication_factor = view.replicas.len() as i16;
            let first = TopicView { partitions: 0, replication_factor, min_isr: 1, configs: SortedMap::new() };
            topics.entry(tp.topic.clone()).or_insert(first).partitions = tp.partition + 1;
        }
        let logs = world.servers_of(cluster).map(|(_, server)| server.durable().log);
        let Some(log) = logs.max_by_key(|log| log.end_offset()) else { return topics };
        for (_, record) in log.batches_from(log.start_offset()).flat_map(|batch| batch.metadata_records()) {
            if let MetadataRecord::Config(config) = record.record
                && config.resource_type == ResourceType::Topic as i8
                && let Some(topic) = topics.get_mut(&qualified(world.prefix(cluster), config.resource_name.as_str()))
            {
                let (name, value) = (config.name.as_str(), config.value.as_deref());
                if name == "min.insync.replicas" {
                    topic.min_isr = value.and_then(|value| value.parse().ok()).unwrap_or(1);
                }
                match value.map(|value| SetConfig { value: value.into(), built: is_simulated_topic_config(name) }) {
                    Some(config) => topic.configs.insert(name.into(), config),
                    None => topic.configs.remove(name),
                };
            }
        }
        topics
    }

    /// Marks a topic's leaders for another check after a config change, since their segments may now expire at
    /// different times.
    fn unsettle_topic(&mut self, name: &str) {
        for (tp, view) in self.scene.partitions.iter().filter(|(tp, _)| &*tp.topic == name) {
            if let Some(leader) = view.leader {
                self.unsettled.entry(leader).or_default().insert(tp.clone());
            }
        }
    }

    /// Returns a partition's committed state. If its whole cluster is down, this is the last state in the trace.
    fn partition_state(&self, world: &World, tp: &TopicPartition) -> Option<PartitionView> {
        let election = self.digest.elections.get(tp).copied();
        let Some(info) = world.partition(tp) else {
            let last = self.digest.partitions.get(tp).filter(|_| world.metadata_for(&tp.topic).is_none())?;
            return Some(PartitionView { election, ..PartitionView::clone(last) });
        };
        Some(PartitionView {
            leader: info.leader,
            leader_epoch: info.leader_epoch,
            partition_epoch: info.partition_epoch,
            replicas: info.replicas,
            isr: info.isr,
            elr: info.elr,
            last_known_elr: info.last_known_elr,
            recovering: info.recovering,
            election,
            adding: info.adding,
            removing: info.removing,
        })
    }

    fn remove_topic(&mut self, name: &Arc<str>, delta: &mut Delta) {
        delta.topics.remove(&mut self.scene.topics, name);
        let is_in_topic = |tp: &&TopicPartition| tp.topic == *name;
        let partitions: Vec<TopicPartition> = self.scene.partitions.keys().filter(is_in_topic).cloned().collect();
        for tp in partitions {
            self.update_broker_counts(&tp, &PartitionView::default(), delta);
            delta.partitions.remove(&mut self.scene.partitions, &tp);
        }
        let replicas: Vec<_> = self.scene.replicas.keys().filter(|(tp, _)| tp.topic == *name).cloned().collect();
        for key in replicas {
            self.remove_replica(&key, delta);
        }
    }

    fn remove_replica(&mut self, key: &ReplicaKey, delta: &mut Delta) {
        delta.cuts.remove(&mut self.scene.cuts, key);
        delta.beliefs.remove(&mut self.scene.beliefs, key);
        delta.replicas.remove(&mut self.scene.replicas, key);
    }

    /// Updates a partition's metadata and each of its logs.
    pub(super) fn update_partition(&mut self, world: &World, tp: &TopicPartition, delta: &mut Delta) {
        let Some(info) = self.partition_state(world, tp) else { return };
        let leader = world.acting_leader(tp).and_then(|id| Some((id, world.replica(id, tp)?)));
        for broker in &info.replicas {
            let Some(log) = world.replica(*broker, tp) else {
                // A dead leader whose disk was replaced has no log, but the partition keeps its high watermark.
                let key = (tp.clone(), *broker);
                match world.guarantee_state().committed_end(tp).filter(|hw| *hw > 0 && info.leader == Some(*broker)) {
                    Some(hw) => {
                        let empty = ReplicaView { epoch: info.leader_epoch, hw, lso: hw, ..ReplicaView::default() };
                        delta.replicas.put(&mut self.scene.replicas, key, empty);
                    }
                    None => self.remove_replica(&key, delta),
                }
                continue;
            };
            let host = self.scene.brokers.get(broker).map(|b| HostId(b.host));
            let role = host.and_then(|host| self.digest.replica_roles.get(&(tp.clone(), host)));
            let (leads, epoch) = role.copied().unwrap_or((false, info.leader_epoch));
            let leads = leads && !has_stepped_down(world, *broker, tp);
            let other_leader = leader.filter(|(id, _)| id != broker);
            let diverges = other_leader.and_then(|(_, leader)| divergence(log, leader));
            let behind = other_leader.and_then(|(id, log)| {
                isr_removal_countdown(world.broker(id)?, &world.split_partition(tp).1, *broker, log)
            });
            let on_failed_disk = host.is_some_and(|host| world.is_log_offline(host, tp));
            let hw = world.shown_high_watermark(*broker, tp, log);
            let mut view =
                ReplicaView { on_failed_disk, leads, epoch, diverges, behind, ..replica_view(world, log, hw) };
            // A crashed broker's checkpoint can be older than its last deletion.
            let down = host.filter(|host| !world.is_running(*host));
            if let Some(changes) = down.and_then(|host| self.digest.replica_changes.get(&(tp.clone(), host))) {
                view.start = view.start.max(changes.log_start_offset.min(view.leo));
            }
            if let Some((leader, _)) = other_leader.filter(|_| behind.is_some()) {
                self.lagging.entry(leader).or_default().insert((tp.clone(), *broker));
            }
            self.update_truncation(world, tp, *broker, host, delta);
            delta.replicas.put(&mut self.scene.replicas, (tp.clone(), *broker), view);
        }
        let replicas = info.replicas.clone();
        let before = self.scene.partitions.get(tp).into_iter().flat_map(|it| &it.replicas);
        for moved in before.copied().filter(|id| !replicas.contains(id)).collect::<Vec<_>>() {
            self.remove_replica(&(tp.clone(), moved), delta);
        }
        self.update_broker_counts(tp, &info, delta);
        delta.partitions.put(&mut self.scene.partitions, tp.clone(), info);
        for broker in replicas {
            self.update_replica_knowledge(world, tp, broker, delta);
        }
    }

    /// Rechecks a leader's lagging followers. Each fetch updates the leader's view of their progress, but the trace has
    /// no fact for that.
    pub(super) fn recheck_followers(&mut self, world: &World, id: i32, delta: &mut Delta) {
        for key in self.lagging.remove(&id).unwrap_or_default() {
            let (tp, broker) = &key;
            let leader = world.acting_leader(tp).filter(|id| id != broker);
            let log = leader.and_then(|id| Some((world.broker(id)?, world.replica(id, tp)?)));
            let behind =
                log.and_then(|(leader, log)| isr_removal_countdown(leader, &world.split_partition(tp).1, *broker, log));
            let Some(known) = self.scene.replicas.get(&key) else { continue };
            if known.behind != behind {
                let view = ReplicaView { behind, ..known.clone() };
                delta.replicas.put(&mut self.scene.replicas, key.clone(), view);
            }
            if let Some(leader) = leader.filter(|_| behind.is_some()) {
                self.lagging.entry(leader).or_default().insert(key);
            }
        }
    }

    fn update_truncation(
        &mut self,
        world: &World,
        tp: &TopicPartition,
        broker: i32,
        host: Option<HostId>,
        delta: &mut Delta,
    ) {
        let key = (tp.clone(), broker);
        let Some(cut) = host.and_then(|host| self.digest.truncations.get(&(tp.clone(), host))) else { return };
        let (at, from, to) = (cut.at, cut.from, cut.to);
        let cells = match self.scene.cuts.get(&key).filter(|cut| (cut.at, cut.from, cut.to) == (at, from, to)) {
            Some(known) => known.cells.clone(),
            None => {
                let removed = cut.batches.iter().flat_map(|batch| {
                    let transaction = TransactionOutcomes::default().transaction_part(&batch.bytes);
                    cells(
                        world,
                        records::decode(&batch.bytes).unwrap_or_default(),
                        batch.base_offset,
                        batch.epoch,
                        transaction,
                    )
                });
                removed.filter(|cell| (from..to).contains(&cell.offset)).take(MAX_TRUNCATED_CELLS).collect()
            }
        };
        // A former leader that is down may still have the records, but it will truncate them too.
        let stranded = terrarium_sim::check::stranded_by_truncation(world.guarantee_state(), tp, cut.event);
        let lost = (world.guarantee_state().lost_in_truncation(tp, cut.event) + stranded) as u32;
        delta.cuts.put(&mut self.scene.cuts, key, CutView { at, from, to, cells, lost });
    }

    /// Updates the brokers' leader and replica counts before `view` replaces a partition's current state.
    fn update_broker_counts(&mut self, tp: &TopicPartition, view: &PartitionView, delta: &mut Delta) {
        let empty = PartitionView::default();
        let old = self.scene.partitions.get(tp).unwrap_or(&empty);
        if (old.leader, &old.replicas) == (view.leader, &view.replicas) {
            return;
        }
        let mut changes: SortedMap<i32, (i32, i32)> = SortedMap::new();
        for (partition, change) in [(old, -1), (view, 1)] {
            if let Some(leader) = partition.leader {
                changes.entry(leader).or_default().0 += change;
            }
            for broker in &partition.replicas {
                changes.entry(*broker).or_default().1 += change;
            }
        }
        for (id, (leader_change, replica_change)) in changes {
            let Some(mut broker) = self.scene.brokers.get(&id).cloned() else { continue };
            broker.leads = broker.leads.saturating_add_signed(leader_change);
            broker.holds = broker.holds.saturating_add_signed(replica_change);
            delta.brokers.put(&mut self.scene.brokers, id, broker);
        }
    }

    /// Returns a host's broker ID, if it's a broker.
    pub(super) fn broker_id(&self, host: HostId) -> Option<i32> {
        match self.scene.hosts.get(&host.0).map(|h| h.role) {
            Some(Role::Broker(id)) => Some(id),
            _ => None,
        }
    }
}

/// Returns whether a broker is running and doesn't lead a partition. No fact reports this during a shutdown or a
/// restart.
pub(super) fn has_stepped_down(world: &World, id: i32, tp: &TopicPartition) -> bool {
    let local_tp = world.split_partition(tp).1;
    world.broker(id).is_some_and(|broker| broker.partition(&local_tp).is_none_or(|it| it.leader().is_none()))
}

/// Returns the countdown until the leader asks to remove a lagging follower from the ISR.
fn isr_removal_countdown(leader: &Broker, tp: &TopicPartition, follower: i32, log: &Log) -> Option<Countdown> {
    let partition = leader.partition(tp)?;
    let known = partition.leader()?.followers.get(&follower)?;
    let since = known.last_caught_up.filter(|_| partition.metadata.isr.contains(&follower))?;
    let is_lagging = log.log_end_offset() > known.log_end_offset;
    is_lagging.then_some(Countdown { since, until: since + leader.config().replica_lag_time_max })
}

/// Returns the offset at which a log diverges from its leader's, based on their leader epochs. A follower works this
/// out over several fetches (KIP-101, KIP-279), but here it's computed directly.
fn divergence(log: &Log, leader: &Log) -> Option<i64> {
    let end = log.log_end_offset();
    let mut epoch = log.epochs().latest()?;
    loop {
        let theirs = leader.epochs().end_offset_for(epoch, leader.log_end_offset());
        let ours = log.epochs().end_offset_for(epoch, end);
        if theirs.end_offset < 0 || ours.end_offset < 0 {
            // The leader has no epoch that old, so there's no known divergence.
            return None;
        }
        if theirs.epoch == epoch {
            let at = theirs.end_offset.min(ours.end_offset);
            return (at < end).then_some(at);
        }
        match log.epochs().previous_of(epoch) {
            Some(previous) => epoch = previous,
            None => return Some(theirs.end_offset.min(end)).filter(|at| *at < end),
        }
    }
}

/// Returns the text for a record's cell. For Avro, that's the first string field.
fn label(world: &World, value: &[u8]) -> Option<Arc<str>> {
    match world.decoded(value) {
        Some((_, Json::Object(fields))) => {
            user_value_label(fields.iter().find_map(|(_, value)| value.text())?.as_bytes())
        }
        Some((_, other)) => user_value_label(other.text()?.as_bytes()),
        None => user_value_label(value),
    }
}

/// Returns the cells of a batch, with `shift` added to their offsets.
pub(super) fn cells(
    world: &World,
    batch: Vec<(i64, Record)>,
    shift: i64,
    epoch: i32,
    transaction: Option<TransactionPart>,
) -> impl DoubleEndedIterator<Item = Cell> {
    let is_marker = matches!(transaction, Some(TransactionPart::Marker { .. }));
    batch.into_iter().map(move |(offset, record)| Cell {
        offset: offset + shift,
        epoch,
        key: record.key.as_deref().filter(|_| !is_marker).map(key_label),
        text: record.value.as_deref().filter(|_| !is_marker).and_then(|value| label(world, value)),
        transaction,
        is_tombstone: record.key.is_some() && record.value.is_none(),
    })
}

/// Returns a log's records at some offsets, newest first.
pub(crate) fn cells_between(world: &World, log: &Log, offsets: std::ops::Range<i64>) -> Vec<Cell> {
    let batches = log.batches_newest_first().skip_while(|batch| batch.base_offset >= offsets.end);
    let all = batches.flat_map(|batch| {
        cells(world, records::decode(&batch.bytes).unwrap_or_default(), 0, batch.leader_epoch, None).rev()
    });
    all.take_while(|cell| cell.offset >= offsets.start).filter(|cell| cell.offset < offsets.end).collect()
}

/// Formats a record's timestamp and its first headers as labels.
fn timestamp_and_headers(record: &Record) -> (String, String) {
    const END_OF_9999: i64 = 253_402_300_799_999;
    let timestamp = match record.timestamp_ms {
        ms @ 0..=END_OF_9999 => format_utc(ms),
        ms => ms.to_string(),
    };
    let header = |(name, value): &(String, Option<Bytes>)| {
        format!("{}={}", key_label(name.as_bytes()), key_label(value.as_deref().unwrap_or(b"null")))
    };
    (timestamp, record.headers.iter().take(3).map(header).collect::<Vec<_>>().join(", "))
}

fn replica_view(world: &World, log: &Log, hw: i64) -> ReplicaView {
    let (mut tail, mut outcomes, mut newest) = (Vec::new(), TransactionOutcomes::default(), None);
    for batch in log.batches_newest_first() {
        if tail.len() >= TAIL {
            break;
        }
        let transaction = outcomes.transaction_part(&batch.bytes);
        let records = records::decode(&batch.bytes).unwrap_or_default();
        newest = newest.or_else(|| records.last().map(|(_, record)| timestamp_and_headers(record)));
        tail.extend(cells(world, records, 0, batch.leader_epoch, transaction).rev());
    }
    tail.truncate(TAIL);
    tail.reverse();
    let (start, leo) = (log.log_start_offset(), log.log_end_offset());
    let lso = log.last_stable_offset_at(hw);
    ReplicaView { start, hw, lso, leo, tail, newest, ..ReplicaView::default() }
}

/// Tracks how each producer's transactions ended, while a log is read backward.
#[derive(Default)]
struct TransactionOutcomes(SortedMap<i64, bool>);

impl TransactionOutcomes {
    /// Returns a batch's role in a transaction. Batches must be passed newest first.
    fn transaction_part(&mut self, batch: &Bytes) -> Option<TransactionPart> {
        let header = records::header(batch).ok().filter(BatchHeader::is_transactional)?;
        if !header.is_control() {
            return Some(match self.0.get(&header.producer_id) {
                None => TransactionPart::Open,
                Some(true) => TransactionPart::Committed,
                Some(false) => TransactionPart::Aborted,
            });
        }
        let commits = control::end_of_transaction(batch)?;
        self.0.insert(header.producer_id, commits);
        Some(TransactionPart::Marker { commits })
    }
}

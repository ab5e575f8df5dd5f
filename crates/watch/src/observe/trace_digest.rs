//! Collects what the trace records but the simulation's state doesn't, such as host names, election times, and brokers'
//! stale broker knowledge.

use super::Touched;
use super::clients::ClientHistories;
use super::held_requests::OpenRequests;
use super::produced_batches::{ProducedBatches, RetainedBatch};
use super::real_events::RealEvents;
use super::shares::ShareHistories;
use super::traffic::Traffic;
use crate::base::{EventId, HostId, OrdMap, OrdSet, SimTime, TopicPartition};
use crate::machine::Fact;
use crate::queries::{LagLog, RebalanceLog};
use crate::script::{EventDetails, Statement};
use crate::sim::{TraceEvent, TraceKind};
use crate::why::Causes;
use crate::wire::{Message, RequestKind};
use std::collections::VecDeque;
use std::sync::Arc;
use terrarium_model::scene::{Change, Election, PartitionView};

/// Must receive every event from the start of the trace. Cloning has to stay cheap, because every session snapshot has
/// a copy.
#[derive(Clone, Debug, Default)]
pub struct TraceDigest {
    last_tool: Option<String>,
    /// Whether a `Sampler` owns it. Then it only gets messages through `on_traffic`, and keeps no history.
    pub(super) is_sampled: bool,
    /// What real clients have sent and received.
    pub(super) traffic: Traffic,
    pub(super) real_events: RealEvents,
    /// What their cluster did. It's kept apart, so that it can't push out their messages.
    pub(super) cluster_events: RealEvents,
    /// Each host's display name, in the order the hosts started. A tool is named after the command that started it.
    pub(super) host_names: OrdMap<HostId, String>,
    /// When each node last became the active controller, and when that ended.
    pub(super) controller_terms: OrdMap<HostId, (EventId, Option<SimTime>)>,
    /// When each broker was last fenced or unfenced.
    pub(super) fenced_since: OrdMap<i32, SimTime>,
    /// The brokers that were unregistered and haven't come back.
    pub(super) unregistered: OrdSet<i32>,
    /// The most recent leader change of each partition that has had one.
    pub(super) elections: OrdMap<TopicPartition, Election>,
    /// The last committed state of each partition.
    pub(super) partitions: OrdMap<TopicPartition, Arc<PartitionView>>,
    /// Whether each broker believes that it's the leader, and in which epoch.
    pub(super) replica_roles: OrdMap<(TopicPartition, HostId), (bool, i32)>,
    /// When each replica's role, log end offset, and high watermark last changed.
    pub(super) replica_changes: OrdMap<(TopicPartition, HostId), ReplicaChanges>,
    /// The last truncation of each replica.
    pub(super) truncations: OrdMap<(TopicPartition, HostId), Arc<Truncation>>,
    /// What clients did recently.
    pub(super) clients: ClientHistories,
    pub(crate) details: super::details::DetailHistory,
    /// What share groups finished recently.
    pub(super) shares: ShareHistories,
    /// The requests that are waiting for a response.
    pub(super) requests: OpenRequests,
    /// What producers have sent.
    pub(super) produced: ProducedBatches,
    /// The offset at which each consumer's position was last set other than by consuming.
    pub(super) reset_offsets: OrdMap<(HostId, TopicPartition), i64>,
    /// The most recent batches that leaders wrote, by partition.
    recent_batches: OrdMap<TopicPartition, VecDeque<Batch>>,
    /// The causal links between events.
    pub(crate) causes: Causes,
    /// The events that made up each group's rebalances.
    pub(crate) rebalances: RebalanceLog,
    pub(crate) lags: LagLog,
    pub(super) zookeeper: super::zookeeper::ZooKeeperHistory,
    /// Each node's last role in the metadata quorum.
    pub(super) raft_roles: OrdMap<HostId, Arc<str>>,
    /// The highest committed end offset of the metadata log that each node has seen.
    pub(super) metadata_ends: OrdMap<HostId, i64>,
    /// The last batch that a node saw committed.
    pub(super) last_committed_batch: Option<(HostId, i64)>,
}

/// A replica's most recent changes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReplicaChanges {
    pub(super) role_changed_at: Option<SimTime>,
    pub(super) appended: Option<Change>,
    pub(super) watermark: Option<Change>,
    /// The most recent log start offset.
    pub(super) log_start_offset: i64,
    /// The leader epoch of the last append.
    epoch: i32,
}

#[derive(Debug)]
pub(super) struct Truncation {
    pub(super) event: EventId,
    pub(super) at: SimTime,
    /// The first removed offset.
    pub(super) from: i64,
    /// The previous log end offset.
    pub(super) to: i64,
    /// The removed batches that are known.
    pub(super) batches: Vec<RetainedBatch>,
}

/// A batch that a leader wrote.
#[derive(Clone, Copy, Debug)]
struct Batch {
    base: i64,
    last: i64,
    /// The event that wrote it.
    id: EventId,
}

/// The number of batches to retain per partition, which is enough for the records that the page shows.
const MAX_BATCHES: usize = 256;

impl TraceDigest {
    /// Records an event.
    pub(crate) fn record(&mut self, event: &TraceEvent, details: &EventDetails) {
        self.clients.on_event(event, &mut |_| {});
        self.requests.on_event(event, &mut |_| {});
        self.record_event(event, details);
    }

    /// Records an event, and notes which clients and held requests it changed.
    pub(super) fn on_event_tracking(&mut self, event: &TraceEvent, details: &EventDetails, touched: &mut Touched) {
        self.clients.on_event(event, &mut |host| touched.clients.extend([host]));
        self.requests.on_event(event, &mut |key| touched.held.push(key));
        self.record_event(event, details);
    }

    pub(super) fn on_traffic(&mut self, event: &TraceEvent) {
        if let Some(request) =
            self.traffic.on_event(event).filter(|_| !self.is_sampled || self.produced.is_collecting_keys())
        {
            self.produced.on_produce_request(&request);
        }
    }

    fn record_event(&mut self, event: &TraceEvent, details: &EventDetails) {
        if !self.is_sampled {
            self.causes.on_event(event);
            self.rebalances.on_event(event);
            self.details.on_event(event, details);
            self.on_traffic(event);
            self.real_events.record(event, &self.traffic);
            self.lags.on_event(event);
            if self.traffic.outside.is_some() {
                self.cluster_events.record_change(event);
            }
            if let TraceKind::Sent { packet, .. } = &event.kind
                && let Some(connection) = self.traffic.connections.get(&packet.conn)
                && let Some(client) = self.traffic.clients.get(&connection.client).filter(|it| !it.id.is_empty())
            {
                self.causes.name_real_client(event.id, client.id.clone());
            }
        }
        if let (TraceKind::Exited, Some(host)) = (&event.kind, event.host) {
            self.zookeeper.end_leadership(host, event.at);
        }
        match (&event.kind, event.host) {
            (TraceKind::Commanded { .. }, _) => {
                self.last_tool = match details.statement.as_deref() {
                    Some(Statement::Tool(invocation)) => Some(invocation.tool.clone()),
                    _ => None,
                };
            }
            (TraceKind::Started { name }, Some(host)) => {
                let tool = self.last_tool.as_ref().filter(|_| name.starts_with("tool "));
                self.host_names.insert(host, tool.unwrap_or(name).clone());
            }
            (TraceKind::Exited | TraceKind::Fact(Fact::ControllerInactive { .. }), Some(host)) => {
                if let Some((_, ended)) = self.controller_terms.get_mut(&host) {
                    ended.get_or_insert(event.at);
                }
            }
            (TraceKind::Sent { message: Message::Request(request), .. }, _) => {
                if let RequestKind::Produce(body) = &request.body {
                    self.produced.on_produce_request(body);
                }
            }
            (TraceKind::Fact(fact), Some(host)) => self.on_fact(fact, host, event),
            _ => {}
        }
    }

    fn on_fact(&mut self, fact: &Fact, host: HostId, event: &TraceEvent) {
        let (id, at) = (event.id, event.at);
        match fact {
            Fact::ControllerActive { .. } => {
                self.controller_terms.insert(host, (id, None));
            }
            Fact::BrokerFenced { broker } | Fact::BrokerUnfenced { broker } => {
                self.fenced_since.insert(*broker, at);
            }
            Fact::ZooKeeper(fact) => {
                self.zookeeper.on_fact(fact, host, at);
                self.fenced_since.extend(crate::narrate::registration(fact).map(|(broker, _)| (broker, at)));
            }
            Fact::BrokerUnregistered { broker } => {
                self.unregistered.insert(*broker);
            }
            Fact::BrokerRegistered { broker, .. } => {
                self.unregistered.remove(broker);
            }
            Fact::PartitionChanged { partition, recovering, .. } => {
                if let Some(view) = crate::narrate::changed_partition(fact) {
                    self.record_partition_change(partition, PartitionView { recovering: *recovering, ..view }, at);
                }
            }
            Fact::BecameLeader { partition, leader_epoch, .. } => {
                self.record_role(partition, host, (true, *leader_epoch), at)
            }
            Fact::BecameFollower { partition, leader_epoch, .. } => {
                self.record_role(partition, host, (false, *leader_epoch), at);
            }
            Fact::LogDirFailed { partitions, .. } => {
                for tp in partitions {
                    self.replica_roles.remove(&(tp.clone(), host));
                }
            }
            Fact::OffsetReset { partition, offset, .. } => {
                self.reset_offsets.insert((host, partition.clone()), *offset);
            }
            Fact::Truncated { partition, from, to } => {
                let key = (partition.clone(), host);
                let epoch = self.replica_changes.get(&key).map_or(0, |changes| changes.epoch);
                let batches = self.produced.batches_between(partition, *to, *from, epoch);
                self.truncations.insert(key, Arc::new(Truncation { event: id, at, from: *to, to: *from, batches }));
            }
            Fact::Appended { partition, base_offset, last_offset, leader_epoch, crc, .. } => {
                push_batch(&mut self.recent_batches, partition, Batch { base: *base_offset, last: *last_offset, id });
                self.produced.on_appended(partition, (*base_offset, *last_offset), *leader_epoch, *crc);
                self.record_append(partition, host, *base_offset, at);
            }
            Fact::Replicated { partition, base_offset, .. } => self.record_append(partition, host, *base_offset, at),
            Fact::HighWatermark { partition, from, .. } => {
                self.replica_changes.entry((partition.clone(), host)).or_default().watermark =
                    Some(Change { at, from: *from });
            }
            Fact::LogStartMoved { partition, to, .. } => {
                self.replica_changes.entry((partition.clone(), host)).or_default().log_start_offset = *to;
            }
            // The leader rewrote the batch that it just appended, so the append reported a different checksum.
            Fact::Rewritten { partition, sent_crc, .. } => {
                let batch = self.recent_batches.get(partition).and_then(VecDeque::back);
                if let Some((batch, changes)) = batch.zip(self.replica_changes.get(&(partition.clone(), host))) {
                    self.produced.on_appended(partition, (batch.base, batch.last), changes.epoch, *sent_crc);
                }
            }
            Fact::SharePartition { group, partition, event } => self.shares.on_event(group, partition, event),
            Fact::TopicCreated { topic, id } => self.produced.on_topic_created(topic, *id),
            Fact::MetadataCommitted { base_offset, last_offset, .. } => {
                self.last_committed_batch = Some((host, *base_offset));
                let end = self.metadata_ends.entry(host).or_default();
                *end = (*end).max(last_offset + 1);
            }
            Fact::QuorumRole { role, .. } => {
                self.raft_roles.insert(host, role.clone());
            }
            Fact::TopicDeleted { topic } => {
                let is_deleted = |tp: &TopicPartition| tp.topic == *topic;
                remove_where(&mut self.elections, is_deleted);
                remove_where(&mut self.partitions, is_deleted);
                remove_where(&mut self.replica_changes, |(tp, _)| is_deleted(tp));
                self.produced.on_topic_deleted(topic);
                self.shares.on_topic_deleted(topic);
                remove_where(&mut self.replica_roles, |(tp, _)| is_deleted(tp));
                remove_where(&mut self.truncations, |(tp, _)| is_deleted(tp));
                remove_where(&mut self.reset_offsets, |(_, tp)| is_deleted(tp));
                remove_where(&mut self.recent_batches, is_deleted);
            }
            _ => {}
        }
    }

    /// Returns the event that wrote a record, if its batch is still retained.
    pub(crate) fn written_by(&self, tp: &TopicPartition, offset: i64) -> Option<EventId> {
        let contains = |batch: &&Batch| (batch.base..=batch.last).contains(&offset);
        self.recent_batches.get(tp)?.iter().rev().find(contains).map(|batch| batch.id)
    }

    /// Records a role change. `role` is whether the broker is the leader, and in which epoch.
    fn record_role(&mut self, tp: &TopicPartition, host: HostId, role: (bool, i32), at: SimTime) {
        if self.replica_roles.insert((tp.clone(), host), role).is_some_and(|(was_leader, _)| was_leader != role.0) {
            self.replica_changes.entry((tp.clone(), host)).or_default().role_changed_at = Some(at);
        }
    }

    fn record_append(&mut self, tp: &TopicPartition, host: HostId, from: i64, at: SimTime) {
        let key = (tp.clone(), host);
        let epoch = self.replica_roles.get(&key).map_or(0, |(_, epoch)| *epoch);
        let changes = self.replica_changes.entry(key).or_default();
        // Batches that arrive together count as one append.
        let first = changes.appended.filter(|last| last.at == at && last.from < from);
        changes.appended = first.or(Some(Change { at, from }));
        changes.epoch = epoch;
    }

    fn record_partition_change(&mut self, tp: &TopicPartition, view: PartitionView, at: SimTime) {
        let (leader, epoch) = (view.leader, view.leader_epoch);
        let before = self.partitions.insert(tp.clone(), Arc::new(view)).map(|it| (it.leader, it.leader_epoch));
        // A partition's first leader doesn't count as an election.
        let Some((from, from_epoch)) = before.filter(|(_, from_epoch)| *from_epoch != epoch) else { return };
        // In ZooKeeper mode, the epoch also increases when the controller shrinks the ISR.
        if from == leader && self.zookeeper.has_started() {
            return;
        }
        // After a period without a leader, report the last real leader as the previous one.
        let last = self.elections.get(tp).filter(|_| from.is_none());
        let (from, from_epoch) = last.map_or((from, from_epoch), |e| (e.from, e.from_epoch));
        self.elections.insert(tp.clone(), Election { at, from, from_epoch });
    }
}

fn push_batch(batches: &mut OrdMap<TopicPartition, VecDeque<Batch>>, tp: &TopicPartition, batch: Batch) {
    let list = batches.entry(tp.clone()).or_default();
    if list.len() == MAX_BATCHES {
        list.pop_front();
    }
    list.push_back(batch);
}

fn remove_where<K: Ord + Clone, V: Clone>(map: &mut OrdMap<K, V>, should_remove: impl Fn(&K) -> bool) {
    let keys: Vec<K> = map.keys().filter(|key| should_remove(key)).cloned().collect();
    for key in keys {
        map.remove(&key);
    }
}

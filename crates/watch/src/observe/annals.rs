//! Collects what the trace records but the simulation's state doesn't, such as host names, election times, and brokers'
//! stale beliefs.

use super::Touched;
use super::clients::ClientHistories;
use super::held::OpenRequests;
use super::produced::{ProducedBatches, RetainedBatch};
use super::real_events::RealEvents;
use super::shares::ShareHistories;
use super::traffic::Traffic;
use crate::base::{EventId, HostId, OrdMap, OrdSet, SimTime, TopicPartition};
use crate::machine::Fact;
use crate::queries::GroupNotes;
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
    command: Option<String>,
    /// Whether a `Sampler` owns it. Then it only gets messages through `hear_traffic`, and keeps no history.
    pub(super) is_sampled: bool,
    /// What real clients have sent and received.
    pub(super) traffic: Traffic,
    pub(super) real_events: RealEvents,
    /// Each host's display name, in the order the hosts started. A tool is named after the command that started it.
    pub(super) started: OrdMap<HostId, String>,
    /// When each node last became the active controller, and when that ended.
    pub(super) terms: OrdMap<HostId, (EventId, Option<SimTime>)>,
    /// When each broker was last fenced or unfenced.
    pub(super) fenced_since: OrdMap<i32, SimTime>,
    /// The brokers that were unregistered and haven't come back.
    pub(super) unregistered: OrdSet<i32>,
    /// The most recent leader change of each partition that has had one.
    pub(super) elections: OrdMap<TopicPartition, Election>,
    /// The last committed state of each partition.
    pub(super) partitions: OrdMap<TopicPartition, Arc<PartitionView>>,
    /// Whether each broker believes that it's the leader, and in which epoch.
    pub(super) beliefs: OrdMap<(TopicPartition, HostId), (bool, i32)>,
    /// When each replica's role, log end offset, and high watermark last changed.
    pub(super) moves: OrdMap<(TopicPartition, HostId), ReplicaChanges>,
    /// The last truncation of each replica.
    pub(super) cuts: OrdMap<(TopicPartition, HostId), Arc<Cut>>,
    /// What clients did recently.
    pub(super) clients: ClientHistories,
    pub(crate) details: super::details::DetailNotes,
    /// What share groups finished recently.
    pub(super) shares: ShareHistories,
    /// The requests that are waiting for a response.
    pub(super) requests: OpenRequests,
    /// What producers have sent.
    pub(super) produced: ProducedBatches,
    /// The offset at which each consumer's position was last set other than by consuming.
    pub(super) begun: OrdMap<(HostId, TopicPartition), i64>,
    /// The most recent batches that leaders wrote, by partition.
    written: OrdMap<TopicPartition, VecDeque<Batch>>,
    /// The causal links between events.
    pub(crate) causes: Causes,
    /// The events that made up each group's rebalances.
    pub(crate) rebalances: GroupNotes,
    pub(super) zookeeper: super::zookeeper::ZooKeeperNotes,
    /// Each node's last role in the metadata quorum.
    pub(super) raft_roles: OrdMap<HostId, Arc<str>>,
    /// The highest committed end offset of the metadata log that each node has seen.
    pub(super) metadata_ends: OrdMap<HostId, i64>,
    /// The last batch that a node saw committed.
    pub(super) committed: Option<(HostId, i64)>,
}

/// A replica's most recent changes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ReplicaChanges {
    pub(super) switched: Option<SimTime>,
    pub(super) appended: Option<Change>,
    pub(super) watermark: Option<Change>,
    /// The most recent log start offset.
    pub(super) start: i64,
    /// The leader epoch of the last append.
    epoch: i32,
}

/// A truncation.
#[derive(Debug)]
pub(super) struct Cut {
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
const BATCHES: usize = 256;

impl TraceDigest {
    /// Records an event.
    pub fn hear(&mut self, event: &TraceEvent) {
        self.clients.hear(event, &mut |_| {});
        self.requests.hear(event, &mut |_| {});
        self.hear_rest(event);
    }

    /// Records an event, and notes which clients and held requests it changed.
    pub(super) fn hear_noting(&mut self, event: &TraceEvent, touched: &mut Touched) {
        self.clients.hear(event, &mut |host| touched.clients.extend([host]));
        self.requests.hear(event, &mut |key| touched.held.push(key));
        self.hear_rest(event);
    }

    pub(super) fn hear_traffic(&mut self, event: &TraceEvent) {
        if let Some(request) = self.traffic.hear(event).filter(|_| !self.is_sampled || self.produced.collects_keys()) {
            self.produced.sent(&request);
        }
    }

    fn hear_rest(&mut self, event: &TraceEvent) {
        if !self.is_sampled {
            self.causes.hear(event);
            self.rebalances.hear(event);
            self.details.hear(event);
            self.hear_traffic(event);
            self.real_events.record(event, &self.traffic);
        }
        if let (TraceKind::Exited, Some(host)) = (&event.kind, event.host) {
            self.zookeeper.ended(host, event.at);
        }
        match (&event.kind, event.host) {
            (TraceKind::Commanded { line }, _) => {
                let word = line.split_whitespace().next().unwrap_or_default();
                self.command = Some(word.trim_end_matches(".sh").to_owned());
            }
            (TraceKind::Started { name }, Some(host)) => {
                let tool = self.command.as_ref().filter(|_| name.starts_with("tool "));
                self.started.insert(host, tool.unwrap_or(name).clone());
            }
            (TraceKind::Exited | TraceKind::Fact(Fact::ControllerInactive { .. }), Some(host)) => {
                if let Some((_, ended)) = self.terms.get_mut(&host) {
                    ended.get_or_insert(event.at);
                }
            }
            (TraceKind::Sent { message: Message::Request(request), .. }, _) => {
                if let RequestKind::Produce(body) = &request.body {
                    self.produced.sent(body);
                }
            }
            (TraceKind::Fact(fact), Some(host)) => self.fact(fact, host, event),
            _ => {}
        }
    }

    fn fact(&mut self, fact: &Fact, host: HostId, event: &TraceEvent) {
        let (id, at) = (event.id, event.at);
        match fact {
            Fact::ControllerActive { .. } => {
                self.terms.insert(host, (id, None));
            }
            Fact::BrokerFenced { broker } | Fact::BrokerUnfenced { broker } => {
                self.fenced_since.insert(*broker, at);
            }
            Fact::ZooKeeper(fact) => {
                self.zookeeper.hear(fact, host, at);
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
                    self.partition_changed(partition, PartitionView { recovering: *recovering, ..view }, at);
                }
            }
            Fact::BecameLeader { partition, leader_epoch, .. } => {
                self.became(partition, host, (true, *leader_epoch), at)
            }
            Fact::BecameFollower { partition, leader_epoch, .. } => {
                self.became(partition, host, (false, *leader_epoch), at);
            }
            Fact::LogDirFailed { partitions, .. } => {
                for tp in partitions {
                    self.beliefs.remove(&(tp.clone(), host));
                }
            }
            Fact::OffsetReset { partition, offset, .. } => {
                self.begun.insert((host, partition.clone()), *offset);
            }
            Fact::Truncated { partition, from, to } => {
                let key = (partition.clone(), host);
                let epoch = self.moves.get(&key).map_or(0, |moves| moves.epoch);
                let batches = self.produced.between(partition, *to, *from, epoch);
                self.cuts.insert(key, Arc::new(Cut { event: id, at, from: *to, to: *from, batches }));
            }
            Fact::Appended { partition, base_offset, last_offset, leader_epoch, crc, .. } => {
                remember(&mut self.written, partition, Batch { base: *base_offset, last: *last_offset, id });
                self.produced.appended(partition, (*base_offset, *last_offset), *leader_epoch, *crc);
                self.appended(partition, host, *base_offset, at);
            }
            Fact::Replicated { partition, base_offset, .. } => self.appended(partition, host, *base_offset, at),
            Fact::HighWatermark { partition, from, .. } => {
                self.moves.entry((partition.clone(), host)).or_default().watermark = Some(Change { at, from: *from });
            }
            Fact::LogStartMoved { partition, to, .. } => {
                self.moves.entry((partition.clone(), host)).or_default().start = *to;
            }
            // The leader rewrote the batch that it just appended, so the append reported a different checksum.
            Fact::Rewritten { partition, sent_crc, .. } => {
                let batch = self.written.get(partition).and_then(VecDeque::back);
                if let Some((batch, moves)) = batch.zip(self.moves.get(&(partition.clone(), host))) {
                    self.produced.appended(partition, (batch.base, batch.last), moves.epoch, *sent_crc);
                }
            }
            Fact::SharePartition { group, partition, event } => self.shares.hear(group, partition, event),
            Fact::TopicCreated { topic, id } => self.produced.topic_created(topic, *id),
            Fact::MetadataCommitted { base_offset, last_offset, .. } => {
                self.committed = Some((host, *base_offset));
                let end = self.metadata_ends.entry(host).or_default();
                *end = (*end).max(last_offset + 1);
            }
            Fact::QuorumRole { role, .. } => {
                self.raft_roles.insert(host, role.clone());
            }
            Fact::TopicDeleted { topic } => {
                let gone = |tp: &TopicPartition| tp.topic == *topic;
                forget(&mut self.elections, gone);
                forget(&mut self.partitions, gone);
                forget(&mut self.moves, |(tp, _)| gone(tp));
                self.produced.topic_deleted(topic);
                self.shares.topic_deleted(topic);
                forget(&mut self.beliefs, |(tp, _)| gone(tp));
                forget(&mut self.cuts, |(tp, _)| gone(tp));
                forget(&mut self.begun, |(_, tp)| gone(tp));
                forget(&mut self.written, gone);
            }
            _ => {}
        }
    }

    /// Returns the event that wrote a record, if its batch is still retained.
    pub(crate) fn written_by(&self, tp: &TopicPartition, offset: i64) -> Option<EventId> {
        let holds = |batch: &&Batch| (batch.base..=batch.last).contains(&offset);
        self.written.get(tp)?.iter().rev().find(holds).map(|batch| batch.id)
    }

    /// Records a role change. `belief` is whether the broker is the leader, and in which epoch.
    fn became(&mut self, tp: &TopicPartition, host: HostId, belief: (bool, i32), at: SimTime) {
        if self.beliefs.insert((tp.clone(), host), belief).is_some_and(|(led, _)| led != belief.0) {
            self.moves.entry((tp.clone(), host)).or_default().switched = Some(at);
        }
    }

    fn appended(&mut self, tp: &TopicPartition, host: HostId, from: i64, at: SimTime) {
        let key = (tp.clone(), host);
        let epoch = self.beliefs.get(&key).map_or(0, |(_, epoch)| *epoch);
        let moves = self.moves.entry(key).or_default();
        // Batches that arrive together count as one append.
        let first = moves.appended.filter(|last| last.at == at && last.from < from);
        (moves.appended, moves.epoch) = (first.or(Some(Change { at, from })), epoch);
    }

    fn partition_changed(&mut self, tp: &TopicPartition, view: PartitionView, at: SimTime) {
        let (leader, epoch) = (view.leader, view.leader_epoch);
        let before = self.partitions.insert(tp.clone(), Arc::new(view)).map(|it| (it.leader, it.leader_epoch));
        // A partition's first leader doesn't count as an election.
        let Some((from, from_epoch)) = before.filter(|(_, from_epoch)| *from_epoch != epoch) else { return };
        // In ZooKeeper mode, the epoch also increases when the controller shrinks the ISR.
        if from == leader && self.zookeeper.has_heard() {
            return;
        }
        // After a period without a leader, report the last real leader as the previous one.
        let last = self.elections.get(tp).filter(|_| from.is_none());
        let (from, from_epoch) = last.map_or((from, from_epoch), |e| (e.from, e.from_epoch));
        self.elections.insert(tp.clone(), Election { at, from, from_epoch });
    }
}

fn remember(all: &mut OrdMap<TopicPartition, VecDeque<Batch>>, tp: &TopicPartition, batch: Batch) {
    let list = all.entry(tp.clone()).or_default();
    if list.len() == BATCHES {
        list.pop_front();
    }
    list.push_back(batch);
}

fn forget<K: Ord + Clone, V: Clone>(all: &mut OrdMap<K, V>, gone: impl Fn(&K) -> bool) {
    let keys: Vec<K> = all.keys().filter(|key| gone(key)).cloned().collect();
    for key in keys {
        all.remove(&key);
    }
}

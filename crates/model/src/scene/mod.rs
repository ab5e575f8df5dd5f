//! The scene, which is everything the page knows about a simulation at one moment.
//!
//! It contains only plain values. Each one is read from a state machine, except for timestamps of past events, which
//! come from the trace.

mod applications;
mod clients;
mod clusters;
mod data;
mod delta;
mod details;
pub mod fixture;
mod groups;
mod hosts;
mod knowledge;
mod packet;
mod real_clients;
mod registry;
mod shares;
mod signal;
mod status_text;
mod token;
mod waits;
mod zookeeper;

pub(crate) use applications::describe_process;
pub use clients::{ConsumerView, ProducerView, TransactionStage, acks_label};
pub use clusters::TwoClusters;
pub use data::{
    Cell, CutView, Election, Health, PartitionView, ReassignmentStep, ReplicaKey, ReplicaStatus, ReplicaView,
    SetConfig, TAIL, TopicView, TransactionPart, is_internal_topic, is_system_topic,
};
pub use delta::{Delta, MapDelta};
pub use details::{Readout, StageDetails};
pub use groups::{AssignmentStatus, GroupState, GroupView, is_lag_complete, lag_text};
pub use hosts::{
    BrokerPhase, BrokerView, ControllerView, HostView, LinkView, Process, ProgramView, QuorumRecord, QuorumView,
    RaftRole, Role,
};
pub use knowledge::{
    Change, ClientKnowledge, ConsumedRecord, HeldRequestKey, HeldRequestKind, OutgoingRecord, RECORD_HISTORY_LEN,
    ReplicaKnowledge, TransactionView,
};
pub(crate) use packet::LOST;
pub use packet::{Arrival, MAX_DRAWN_RECORDS, MessagePayload, PacketView, records_text};
pub use real_clients::{
    FIRST_REAL_HOST, OUTSIDE, RATE_WINDOW_SECONDS, RealClient, has_real_clients, is_real_client, is_recording,
};
pub use registry::{RegistryView, SubjectView, VersionView};
pub use shares::{ShareRun, ShareState, ShareView};
pub use signal::{Channel, MAX_DRAWN_BATCH_RECORDS, PartitionSignal, Signal};
pub use status_text::{Tone, partition_words, replica_sentence, replica_word, replica_words};
pub use token::{Shape, Token, key_label, user_value_label};
pub(crate) use waits::is_member_down;
pub use waits::{Wait, WaitKind, waits};
pub use zookeeper::{
    BROKERS_ZNODE, CONTROLLER_ZNODE, EnsembleView, Race, ZnodeChange, ZnodeView, ZnodeWrite, ZooKeeperRole,
    ZooKeeperView, is_recent,
};

use crate::base::reports::Loss;
use crate::base::{SortedMap, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A snapshot of the parts of a simulation that the page shows.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Scene {
    /// Brokers by ID.
    pub brokers: SortedMap<i32, BrokerView>,
    /// Controllers by ID. A combined node has the same ID and host here and in `brokers`.
    pub controllers: SortedMap<i32, ControllerView>,
    pub quorum: QuorumView,
    /// The ZooKeeper servers. Only set in ZooKeeper mode, which has no controllers or quorum.
    pub ensemble: Option<EnsembleView>,
    /// Znodes by path.
    pub znodes: SortedMap<Arc<str>, ZnodeView>,
    /// With two clusters, which hosts belong to which. The second cluster's topics and groups are prefixed with its
    /// name.
    pub clusters: Option<TwoClusters>,
    /// Topics by name.
    pub topics: SortedMap<Arc<str>, TopicView>,
    pub partitions: SortedMap<TopicPartition, PartitionView>,
    pub replicas: SortedMap<ReplicaKey, ReplicaView>,
    /// The most recent truncation of each replica that has had one.
    pub cuts: SortedMap<ReplicaKey, CutView>,
    /// Producers by name.
    pub producers: SortedMap<Arc<str>, ProducerView>,
    /// Consumers by name.
    pub consumers: SortedMap<Arc<str>, ConsumerView>,
    /// Groups by ID, including those that a consumer is configured to use but no broker has loaded.
    pub groups: SortedMap<Arc<str>, GroupView>,
    /// Hosts by ID, which is how messages identify their endpoints. A host stays listed after its process exits.
    pub hosts: SortedMap<u32, HostView>,
    /// Links that differ from the network profile, by source and destination host.
    pub links: SortedMap<(u32, u32), LinkView>,
    pub registry: Option<registry::RegistryView>,
    /// Application processes by host.
    pub processes: SortedMap<u32, crate::base::reports::ProcessReport>,
    /// The guarantees being checked.
    pub laws: Vec<GuaranteeView>,
    /// Every loss of acknowledged records so far, oldest first.
    pub losses: Vec<Loss>,
    /// What each client knows, by host.
    pub clients: SortedMap<u32, ClientKnowledge>,
    /// What each replica knows.
    pub beliefs: SortedMap<ReplicaKey, ReplicaKnowledge>,
    /// The requests that brokers are holding, with when the oldest one arrives or arrived.
    pub held: SortedMap<HeldRequestKey, crate::base::SimTime>,
    /// Transactions by transactional ID.
    pub transactions: SortedMap<Arc<str>, TransactionView>,
    /// The listeners of each broker that configures its own: each one's name and advertised address.
    pub listeners: SortedMap<i32, Vec<(Arc<str>, String)>>,
    /// The first 42 record keys that were produced to user topics, in order. A key's position determines its token.
    pub keys: Vec<Arc<str>>,
    /// The name and row count of each table in the database.
    pub tables: Vec<(Arc<str>, u64)>,
    /// Real clients by host.
    pub real: SortedMap<u32, RealClient>,
}

/// A guarantee and its status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuaranteeView {
    /// Its short name, such as `acked-lost`.
    pub name: String,
    /// A description of the guarantee.
    pub title: String,
    /// Whether it has held so far.
    pub holds: bool,
    /// How it was violated. If it hasn't been, the reason why it isn't being checked.
    pub detail: Option<String>,
}

/// Returns whether a guarantee could be broken without anyone seeing it.
pub fn is_unchecked(guarantee: &GuaranteeView) -> bool {
    guarantee.holds && guarantee.detail.is_some()
}

impl Scene {
    /// Returns a host's name, or a placeholder if the host is unknown.
    pub fn host_name(&self, host: u32) -> Arc<str> {
        self.hosts.get(&host).map_or_else(|| "someone".into(), |h| h.name.clone())
    }

    /// Returns a partition's leader and its replica.
    pub fn leader_replica(&self, tp: &TopicPartition) -> Option<(i32, &ReplicaView)> {
        let leader = self.partitions.get(tp)?.leader?;
        Some((leader, self.replicas.get(&(tp.clone(), leader))?))
    }

    /// Returns the replica whose offsets describe a partition: the leader or, if there is none, the replica with the
    /// highest high watermark.
    pub fn foremost_replica(&self, tp: &TopicPartition) -> Option<&ReplicaView> {
        let replicas = self.partitions.get(tp)?.replicas.iter().filter_map(|id| self.replicas.get(&(tp.clone(), *id)));
        self.leader_replica(tp).map(|(_, leader)| leader).or_else(|| replicas.max_by_key(|replica| replica.hw))
    }

    /// Returns the leader's log end offset, or the highest one among the replicas if there is no leader.
    pub fn log_end_offset(&self, tp: &TopicPartition) -> i64 {
        let Some(partition) = self.partitions.get(tp) else { return 0 };
        let ends = partition.replicas.iter().filter_map(|id| Some(self.replicas.get(&(tp.clone(), *id))?.leo));
        self.leader_replica(tp).map(|(_, leader)| leader.leo).or_else(|| ends.max()).unwrap_or(0)
    }

    /// Returns the percentage of a partition that a broker has copied, or `None` unless a reassignment is adding that
    /// broker.
    pub fn copied(&self, tp: &TopicPartition, broker: i32) -> Option<i64> {
        let view = self.partitions.get(tp).filter(|view| view.adding.contains(&broker))?;
        let (_, leader) = self.leader_replica(tp)?;
        let leader_size = leader.leo - leader.start;
        let copied = self.replicas.get(&(tp.clone(), broker)).map_or(0, |replica| replica.leo - leader.start);
        if leader_size == 0 || view.isr.contains(&broker) {
            Some(100)
        } else {
            Some((copied.clamp(0, leader_size) * 100) / leader_size)
        }
    }

    /// Returns the last user-written value that a consumer read, as long as the record is still in its partition's
    /// tail.
    pub fn text_read(&self, consumer: &ConsumerView) -> Option<Arc<str>> {
        let read = consumer.positions.iter().zip(&consumer.begun).filter_map(|((tp, end), start)| {
            let (_, log) = self.leader_replica(tp)?;
            let is_skipped =
                |cell: &Cell| consumer.read_committed && cell.transaction == Some(TransactionPart::Aborted);
            let is_read = |cell: &&Cell| (*start..*end).contains(&cell.offset) && !is_skipped(cell);
            let cell = log.tail.iter().rev().filter(|cell| cell.text.is_some()).find(is_read)?;
            Some((log.leo - cell.offset, cell.text.clone()?))
        });
        read.min_by_key(|(age, _)| *age).map(|(_, text)| text)
    }

    pub fn role(&self, host: u32) -> Option<Role> {
        self.hosts.get(&host).map(|host| host.role)
    }

    /// Returns the tools that are running, oldest first.
    pub fn tools(&self) -> impl Iterator<Item = (u32, &HostView)> {
        self.hosts
            .iter()
            .filter(|(id, h)| h.role == Role::Tool && h.process.is_up() && !is_real_client(**id))
            .map(|(id, h)| (*id, h))
    }

    /// Returns the state of a broker's process. An unknown broker counts as stopped.
    pub fn broker_process(&self, broker: i32) -> Process {
        let host = self.brokers.get(&broker).and_then(|b| self.hosts.get(&b.host));
        host.map_or(Process::Stopped, |h| h.process)
    }

    /// Returns whether a broker is running but not in service yet. Until it is, it doesn't accept connections.
    pub fn is_starting(&self, broker: i32) -> bool {
        let phase = self.brokers.get(&broker).map(|view| view.phase);
        let is_starting = matches!(phase, Some(BrokerPhase::Starting | BrokerPhase::Recovery));
        is_starting && self.broker_process(broker) == Process::Running
    }

    /// Returns the state of a controller's process.
    pub fn controller_process(&self, controller: i32) -> Process {
        let host = self.controllers.get(&controller).and_then(|c| self.hosts.get(&c.host));
        host.map_or(Process::Stopped, |h| h.process)
    }

    /// Returns whether a leader from an unclean election is missing records that another replica has.
    pub fn has_stale_leader(&self, tp: &TopicPartition) -> bool {
        let end = |id: i32| self.replicas.get(&(tp.clone(), id)).map_or(0, |replica| replica.leo);
        let is_stale = |view: &PartitionView| {
            view.leader.is_some_and(|leader| view.replicas.iter().any(|id| end(*id) > end(leader)))
        };
        self.partitions.get(tp).is_some_and(|view| view.recovering && is_stale(view))
    }

    /// Returns the faults between two hosts in both directions combined. The link is cut if either direction is, and it
    /// has the higher latency.
    pub fn link(&self, a: u32, b: u32) -> LinkView {
        let one_way = |from, to| self.links.get(&(from, to)).copied().unwrap_or_default();
        let (forward, backward) = (one_way(a, b), one_way(b, a));
        LinkView { cut: forward.cut || backward.cut, latency: forward.latency.max(backward.latency) }
    }

    /// Returns the link between two brokers. See [`Scene::link`].
    pub fn broker_link(&self, a: i32, b: i32) -> LinkView {
        match (self.brokers.get(&a), self.brokers.get(&b)) {
            (Some(a), Some(b)) => self.link(a.host, b.host),
            _ => LinkView::default(),
        }
    }

    /// Returns whether a partition's `cleanup.policy` includes `compact`. If its topic doesn't set one, the leader's
    /// `log.cleanup.policy` applies.
    pub(crate) fn is_compacted(&self, tp: &TopicPartition) -> bool {
        let policy = self.topics.get(&tp.topic).and_then(|topic| topic.configs.get("cleanup.policy"));
        if let Some(policy) = policy {
            return policy.value.contains("compact");
        }
        let leader = self.partitions.get(tp).and_then(|partition| self.beliefs.get(&(tp.clone(), partition.leader?)));
        leader.is_some_and(|leader| leader.is_compacted)
    }

    /// Returns the smallest ISR with which a partition accepts `acks=all` writes.
    pub fn min_isr(&self, tp: &TopicPartition) -> i32 {
        let configured = self.topics.get(&tp.topic).map_or(1, |t| t.min_isr);
        let replicas = self.partitions.get(tp).map_or(1, |p| p.replicas.len() as i32);
        // Kafka caps this at the replica count (`Partition.effectiveMinIsr`).
        configured.min(replicas.max(1))
    }

    pub fn health(&self, tp: &TopicPartition) -> Health {
        self.partitions.get(tp).map_or(Health::Offline, |p| p.health(self.min_isr(tp)))
    }

    /// Returns whether a partition's high watermark is stalled because it has a leader but too few in-sync replicas
    /// (KIP-966).
    pub fn hw_held(&self, tp: &TopicPartition) -> bool {
        self.partitions.get(tp).is_some_and(|p| p.leader.is_some() && (p.isr.len() as i32) < self.min_isr(tp))
    }

    /// Returns a replica's role and status, including its lag behind the leader.
    pub fn replica_status(&self, tp: &TopicPartition, broker: i32) -> ReplicaStatus {
        let Some(partition) = self.partitions.get(tp) else {
            return ReplicaStatus::Offline { in_elr: false, behind: 0 };
        };
        let replica = self.replicas.get(&(tp.clone(), broker));
        let leader_end = self.leader_replica(tp).map(|(_, r)| r.known_end());
        // The metadata may still list a starting broker as the leader, but it isn't reachable yet.
        let is_leader_starting = partition.leader == Some(broker) && self.is_starting(broker);
        let process = if is_leader_starting { Process::Stopped } else { self.broker_process(broker) };
        partition.replica_status(broker, process, replica, leader_end)
    }
}

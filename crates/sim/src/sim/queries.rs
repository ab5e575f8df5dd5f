//! Read-only queries on a world. Every number on screen is read from a machine's state here.

use super::clusters::Cluster;
use super::host::{Host, Node};
use super::world::World;
use crate::base::{HostId, SimDuration, SimTime, Sort, SortedSet, TopicPartition};
use crate::broker::Broker;
use crate::broker::group::coordinator_partition;
use crate::check::{
    Breach, CONNECT_GUARANTEE, Evidence, GuaranteeReport, Loss, METADATA_GUARANTEE, MIRROR_GUARANTEE,
    SHARE_GUARANTEE_PREFIX, STREAMS_GUARANTEE,
};
use crate::client::{Consumer, Producer};
use crate::cluster::{Controller, PartitionRegistration};
use crate::machine::qualified;
use crate::server::Server;
use crate::storage::Log;
use crate::streams::Instance;
use crate::tools::ToolOutput;
use crate::zk_mode::KafkaController;
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicInfo {
    pub name: Arc<str>,
    pub id: Uuid,
    pub partitions: i32,
    pub replication_factor: i16,
}

/// A partition, as the controller sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionInfo {
    /// The leader's broker ID, if there is a leader.
    pub leader: Option<i32>,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    /// Broker IDs, starting with the preferred leader.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// The eligible leader replicas (KIP-966).
    pub elr: Vec<i32>,
    /// The last ELR member to lead, once both the ISR and the ELR are empty.
    pub last_known_elr: Vec<i32>,
    /// The topic's `min.insync.replicas`.
    pub min_insync_replicas: usize,
    /// Whether the leader was elected uncleanly and may be missing committed records.
    pub recovering: bool,
    /// The replicas that a reassignment is adding.
    pub adding: Vec<i32>,
    /// The replicas that a reassignment will remove.
    pub removing: Vec<i32>,
}

/// A KRaft controller's status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerInfo {
    /// Its `node.id`.
    pub id: i32,
    pub host: HostId,
    /// Its role in the quorum, such as `Leader` or `Follower`. `None` while it's down.
    pub role: Option<String>,
    /// The latest quorum epoch that it knows of.
    pub epoch: i32,
    pub log_end_offset: i64,
    /// `None` if it doesn't know the high watermark.
    pub high_watermark: Option<i64>,
    /// Whether it's the active controller.
    pub is_active: bool,
    /// When it will time out if it doesn't hear from a leader. See
    /// [`crate::quorum::Replica::leader_timeout_deadline`].
    pub patience: Option<SimTime>,
}

/// A host's clock skew and slowdowns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Impairments {
    /// The wall clock's skew, in microseconds.
    pub skew_us: i64,
    /// The disk's slowdown factor, where 1 is normal.
    pub slow_disk: u32,
    /// The CPU's slowdown factor, where 1 is normal.
    pub slow_cpu: u32,
}

/// A one-way link that differs from the network profile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkInfo {
    pub from: HostId,
    pub to: HostId,
    /// Whether all traffic is blocked.
    pub cut: bool,
    /// The latency, if a fault overrides it.
    pub latency: Option<SimDuration>,
}

impl World {
    /// Returns a host's name, such as `broker 1`.
    pub fn host_name(&self, host: HostId) -> &str {
        &self.host(host).name
    }

    /// Looks up a host by name.
    pub fn host_named(&self, name: &str) -> Option<HostId> {
        self.hosts().find(|(_, host)| host.name == name).map(|(id, _)| id)
    }

    /// Returns the state of a host's process: `running`, `paused`, `crashed`, `dark` after a power loss, or `closed`
    /// after a normal exit.
    pub fn host_state(&self, host: HostId) -> &'static str {
        match self.host(host) {
            host if host.is_powered_off => "dark",
            host if host.has_crashed => "crashed",
            host if !host.is_running => "closed",
            host if host.is_paused => "paused",
            _ => "running",
        }
    }

    /// Returns when a host's process entered its current state.
    pub fn host_since(&self, host: HostId) -> SimTime {
        self.host(host).state_since
    }

    /// Returns a host's clock skew and slowdowns.
    pub fn host_impairments(&self, host: HostId) -> Impairments {
        let host = self.host(host);
        Impairments { skew_us: host.skew_us, slow_disk: host.slow_disk, slow_cpu: host.slow_cpu }
    }

    /// Returns every one-way link that differs from the network profile.
    pub fn unusual_links(&self) -> impl Iterator<Item = LinkInfo> {
        self.links.iter().map(|((from, to), link)| LinkInfo {
            from: *from,
            to: *to,
            cut: link.is_cut(),
            latency: link.limits.latency,
        })
    }

    /// Returns `true` if a host's process is running.
    pub fn is_running(&self, host: HostId) -> bool {
        self.host(host).is_running
    }

    /// Returns all brokers and controllers, running or not.
    pub fn servers(&self) -> impl Iterator<Item = (HostId, &Server)> {
        self.server_ids().filter_map(|id| match &self.host(id).node {
            Node::Server(server) => Some((id, &**server)),
            _ => None,
        })
    }

    /// Returns `true` unless the broker refuses connections. A machine without power doesn't refuse them, because it
    /// doesn't respond at all.
    pub fn takes_connections(&self, broker_id: i32) -> bool {
        let accepts = |(host, server): (HostId, &Server)| {
            let listens = server.broker_listener().is_some_and(|listener| server.listens(listener));
            server.id() == broker_id && (listens && self.is_running(host) || self.host(host).is_powered_off)
        };
        self.brokers().any(accepts)
    }

    /// Returns `true` if the broker is running and not frozen.
    pub fn is_broker_working(&self, broker_id: i32) -> bool {
        self.brokers().any(|(host, server)| server.id() == broker_id && self.is_working(host))
    }

    /// Returns all brokers, running or not.
    pub fn brokers(&self) -> impl Iterator<Item = (HostId, &Server)> {
        self.servers().filter(|(_, server)| server.broker_listener().is_some())
    }

    /// Returns all controllers, sorted by ID.
    pub fn controllers(&self) -> Vec<ControllerInfo> {
        let info = |(host, server): (HostId, &Server)| {
            server.controller_listener()?;
            let replica = server.raft().map(crate::quorum::RaftManager::replica);
            Some(ControllerInfo {
                id: server.id(),
                host,
                role: replica.map(|replica| replica.role().to_string()),
                epoch: replica.map_or_else(|| server.durable().election.epoch, crate::quorum::Replica::epoch),
                log_end_offset: replica.map_or_else(|| server.durable().log.end_offset(), |r| r.log().end_offset()),
                high_watermark: replica.and_then(crate::quorum::Replica::high_watermark),
                patience: replica.and_then(crate::quorum::Replica::leader_timeout_deadline),
                is_active: server.controller().is_some_and(crate::controller::QuorumController::is_active),
            })
        };
        let mut controllers: Vec<ControllerInfo> = self.servers().filter_map(info).collect();
        controllers.order_by_key(|controller| controller.id);
        controllers
    }

    /// Returns the active controller. If several claim to be active, the latest epoch wins.
    pub fn active_controller(&self) -> Option<i32> {
        self.active_controller_of(Cluster::First)
    }

    /// Like `active_controller`, but for either cluster.
    pub fn active_controller_of(&self, cluster: Cluster) -> Option<i32> {
        let active = self.controllers().into_iter().filter(|it| it.is_active && self.cluster_of(it.host) == cluster);
        let active = active.max_by_key(|controller| controller.epoch).map(|controller| controller.id);
        active.or_else(|| Some(self.zookeeper_controller(cluster)?.0))
    }

    /// Returns the active controller in ZooKeeper mode, with its broker's ID.
    fn zookeeper_controller(&self, cluster: Cluster) -> Option<(i32, &KafkaController)> {
        let controllers =
            self.servers_of(cluster).filter_map(|(_, server)| Some((server.id(), server.zookeeper_controller()?)));
        controllers.max_by_key(|(_, controller)| controller.epoch())
    }

    /// Returns the committed metadata from the most up-to-date controller, or from the most up-to-date broker if no
    /// controller is running.
    pub fn cluster_metadata(&self) -> Option<&Controller> {
        self.metadata_of(Cluster::First)
    }

    /// Like `cluster_metadata`, but for either cluster.
    pub fn metadata_of(&self, cluster: Cluster) -> Option<&Controller> {
        let controllers = self.servers_of(cluster).filter_map(|(_, server)| server.controller());
        let controller = controllers.max_by_key(|controller| controller.metadata_end());
        let brokers = || self.servers_of(cluster).filter_map(|(_, server)| server.broker());
        let broker = || brokers().max_by_key(|broker| broker.metadata_offset()).map(Broker::metadata_image);
        let on_zookeeper = || self.zookeeper_controller(cluster)?.1.metadata();
        controller.map(crate::controller::QuorumController::metadata).or_else(on_zookeeper).or_else(broker)
    }

    /// Returns all running producers, including those inside tools.
    pub fn producers(&self) -> impl Iterator<Item = (HostId, &Producer)> {
        self.hosts().filter(|(_, host)| host.is_running).filter_map(|(id, host)| Some((id, host.node.producer()?)))
    }

    /// Returns all running consumers, including those inside tools.
    pub fn consumers(&self) -> impl Iterator<Item = (HostId, &Consumer)> {
        self.hosts().filter(|(_, host)| host.is_running).filter_map(|(id, host)| Some((id, host.node.consumer()?)))
    }

    pub(super) fn server_on(&self, host: HostId) -> Option<&Server> {
        match &self.host(host).node {
            Node::Server(server) => Some(server),
            _ => None,
        }
    }

    /// Returns whether a host's process is running and isn't frozen.
    pub(super) fn is_working(&self, host: HostId) -> bool {
        self.is_running(host) && !self.is_paused(host)
    }

    /// Returns the broker on a host, if it's running.
    pub fn broker_on(&self, host: HostId) -> Option<&Broker> {
        match &self.host(host).node {
            Node::Server(server) => server.broker(),
            _ => None,
        }
    }

    /// Returns the producer on a host, even if it has exited.
    pub fn producer_on(&self, host: HostId) -> Option<&Producer> {
        self.host(host).node.producer()
    }

    /// Returns the consumer on a host, even if it has exited.
    pub fn consumer_on(&self, host: HostId) -> Option<&Consumer> {
        self.host(host).node.consumer()
    }

    /// Returns the broker with this ID, if it's running.
    pub fn broker(&self, id: i32) -> Option<&Broker> {
        self.brokers().find(|(_, server)| server.id() == id)?.1.broker()
    }

    /// Returns the producer with this name, running or closed.
    pub fn producer(&self, name: &str) -> Option<&Producer> {
        self.hosts().filter_map(|(_, host)| host.node.producer()).find(|producer| producer.name() == name)
    }

    /// Returns the consumer with this name, running or closed.
    pub fn consumer(&self, name: &str) -> Option<&Consumer> {
        self.hosts().filter_map(|(_, host)| host.node.consumer()).find(|consumer| consumer.name() == name)
    }

    /// Returns the topics that a client has metadata for, or `None` if the client is unknown.
    pub fn known_topics(&self, client: &str) -> Option<SortedSet<&str>> {
        let (producer, consumer) = (self.producer(client), self.consumer(client));
        let topics = producer.into_iter().flat_map(Producer::known_topics);
        let topics = topics.chain(consumer.into_iter().flat_map(Consumer::known_topics)).collect();
        (producer.is_some() || consumer.is_some()).then_some(topics)
    }

    /// Returns the text of the last exception that a client's application received, if any. The outer `None` means that
    /// the client is unknown.
    pub fn last_error(&self, client: &str) -> Option<Option<&str>> {
        let (producer, consumer) = (self.producer(client), self.consumer(client));
        let error = consumer.and_then(Consumer::last_error).or_else(|| producer?.last_error());
        (producer.is_some() || consumer.is_some()).then_some(error)
    }

    /// Returns the producer with this name, as it will be after any pending restart.
    pub fn upcoming_producer(&self, name: &str) -> Option<&Producer> {
        self.upcoming_client(name)?.producer()
    }

    /// Returns the consumer with this name, as it will be after any pending restart.
    pub fn upcoming_consumer(&self, name: &str) -> Option<&Consumer> {
        self.upcoming_client(name)?.consumer()
    }

    fn upcoming_client(&self, name: &str) -> Option<&Node> {
        self.hosts().map(|(_, host)| host.upcoming_node()).find(|node| node.client_name() == Some(name))
    }

    /// Returns all topics, sorted by name within each cluster.
    pub fn topics(&self) -> Vec<TopicInfo> {
        self.clusters().flat_map(|cluster| self.topics_of(cluster)).collect()
    }

    /// Returns every partition of every topic.
    pub(crate) fn all_partitions(&self) -> Vec<TopicPartition> {
        let partitions =
            |topic: TopicInfo| (0..topic.partitions).map(move |n| TopicPartition::new(topic.name.clone(), n));
        self.topics().into_iter().flat_map(partitions).collect()
    }

    fn topics_of(&self, cluster: Cluster) -> Vec<TopicInfo> {
        let Some(metadata) = self.metadata_of(cluster) else { return Vec::new() };
        let info = |topic: &crate::cluster::TopicInfo| TopicInfo {
            name: self
                .prefix(cluster)
                .map_or_else(|| topic.name.clone(), |prefix| qualified(Some(prefix), &topic.name)),
            id: topic.id,
            partitions: topic.partitions.len() as i32,
            replication_factor: topic.partitions.get(&0).map_or(0, |p| p.replicas.len() as i16),
        };
        metadata.topics().iter_by_name().map(info).collect()
    }

    /// Returns a partition's state, if it exists.
    pub fn partition(&self, tp: &TopicPartition) -> Option<PartitionInfo> {
        let partition = self.partition_registration(tp)?;
        Some(PartitionInfo {
            leader: partition.has_leader().then_some(partition.leader),
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.partition_epoch,
            replicas: partition.replicas.clone(),
            isr: partition.isr.clone(),
            elr: partition.elr.clone(),
            last_known_elr: partition.last_known_elr.clone(),
            adding: partition.adding_replicas.clone(),
            removing: partition.removing_replicas.clone(),
            min_insync_replicas: self.metadata_for(&tp.topic).map(|(metadata, topic)| metadata.min_isr(topic))?,
            recovering: partition.leader_recovery_state == crate::cluster::LeaderRecoveryState::Recovering,
        })
    }

    pub(super) fn partition_registration(&self, tp: &TopicPartition) -> Option<&PartitionRegistration> {
        let (metadata, topic) = self.metadata_for(&tp.topic)?;
        let topic = metadata.topics().by_name(topic)?;
        topic.partitions.get(&tp.partition).map(|partition| &**partition)
    }

    /// Returns a broker's log for a partition, even if the broker is down.
    pub fn replica(&self, broker_id: i32, tp: &TopicPartition) -> Option<&Log> {
        let (cluster, tp) = self.split_partition(tp);
        let host = self.host_of_node(broker_id).filter(|host| self.cluster_of(*host) == cluster)?;
        self.host(host).disk.log(&tp)
    }

    /// Returns a partition's leader if it's running, has taken over in the current epoch, and can use its log.
    /// Otherwise the leader's log says nothing about the partition's future, because another replica may be elected
    /// instead.
    pub fn acting_leader(&self, tp: &TopicPartition) -> Option<i32> {
        let registration = self.partition_registration(tp).filter(|registration| registration.has_leader())?;
        let host = self.host_of_node(registration.leader).filter(|host| self.is_running(*host))?;
        let replica = self.broker(registration.leader)?.partition(&self.split_partition(tp).1)?;
        let is_leader = replica.leader().is_some() && replica.metadata.leader_epoch == registration.leader_epoch;
        (is_leader && !self.is_log_offline(host, tp)).then_some(registration.leader)
    }

    /// Returns the high watermark to display for a broker's log.
    ///
    /// A dead broker's disk has only an old checkpoint, so this returns the last value that the broker knew. For a
    /// leader that stopped [acting](Self::acting_leader), it returns the partition's committed offset. After a power
    /// loss, that can be past the end of the leader's log.
    pub fn shown_high_watermark(&self, broker_id: i32, tp: &TopicPartition, log: &Log) -> i64 {
        let guarantees = self.guarantee_state();
        let is_down = self.host_of_node(broker_id).is_some_and(|host| !self.is_running(host));
        let last_known = if is_down { guarantees.last_high_watermark(tp, broker_id) } else { None };
        let local = last_known.unwrap_or(0).min(log.log_end_offset()).max(log.high_watermark());
        let Some(registration) =
            self.partition_registration(tp).filter(|registration| registration.leader == broker_id)
        else {
            return local;
        };
        // A follower that was just elected really does have a lower high watermark (KIP-207).
        let replica = self.broker(broker_id).and_then(|broker| broker.partition(&self.split_partition(tp).1));
        let is_taking_over = !is_down && replica.is_some_and(|it| it.metadata.leader_epoch < registration.leader_epoch);
        if is_taking_over || self.acting_leader(tp).is_some() {
            return local;
        }
        local.max(guarantees.committed_end(tp).unwrap_or(0))
    }

    /// Returns a tool's output and exit status, once it has exited.
    pub fn tool_output(&self, host: HostId) -> Option<&ToolOutput> {
        match &self.host(host).node {
            Node::Tool(tool) => tool.output(),
            _ => None,
        }
    }

    /// Returns the invocation that started the tool on a host.
    pub fn tool_invocation(&self, host: HostId) -> Option<&crate::tools::Invocation> {
        match &self.host(host).node {
            Node::Tool(tool) => Some(tool.invocation()),
            _ => None,
        }
    }

    /// Returns what a tool has printed so far.
    pub fn tool_printed(&self, host: HostId) -> Option<&ToolOutput> {
        match &self.host(host).node {
            Node::Tool(tool) => Some(tool.printed()),
            _ => None,
        }
    }

    /// Returns the broker that coordinates a group, or would if the group existed. That's the leader of the group's
    /// `__consumer_offsets` partition, according to the controller. Returns `None` if the topic doesn't exist or the
    /// partition has no leader.
    pub fn coordinator(&self, group: &str) -> Option<i32> {
        let (metadata, group) = self.metadata_for(group)?;
        let topic = metadata.topics().by_name("__consumer_offsets")?;
        let partition = topic.partitions.get(&coordinator_partition(group, topic.partitions.len() as i32))?;
        partition.has_leader().then_some(partition.leader)
    }

    /// Returns the number of acknowledged records that have been lost.
    pub fn lost(&self) -> u64 {
        self.guarantee_state().lost()
    }

    /// Returns how many of a producer's acknowledged records have been lost, or `None` if the producer is unknown.
    pub fn lost_of(&self, producer: &str) -> Option<u64> {
        let is_producer = |(_, host): &(HostId, &Host)| host.node.producer().is_some_and(|it| it.name() == producer);
        self.hosts().find(is_producer).map(|(host, _)| self.guarantee_state().lost_of(host))
    }

    /// Returns the longest time that a partition went without a consumer after it first had one, or `None` if it never
    /// had one.
    pub fn unread(&self, tp: &TopicPartition) -> Option<SimDuration> {
        self.guarantee_state().unread(tp, self.now())
    }

    /// Returns how many times a group reprocessed a record.
    pub fn duplicates(&self, group: &str) -> u64 {
        self.guarantee_state().duplicates(&self.trace_name(group))
    }

    /// Returns the number of records before a group's committed offsets that it never processed.
    pub fn unprocessed(&self, group: &str) -> u64 {
        let from_share_groups: u64 = self.share_progress(group).iter().map(|(_, it)| it.unprocessed()).sum();
        self.guarantee_state().unprocessed(&self.trace_name(group)) + from_share_groups
    }

    /// Returns how many of the unprocessed records were skipped because of `auto.offset.reset`, a seek, or a manually
    /// set offset.
    pub fn skipped(&self, group: &str) -> u64 {
        let from_share_groups: u64 = self.share_progress(group).iter().map(|(_, it)| it.skipped()).sum();
        self.guarantee_state().skipped(&self.trace_name(group)) + from_share_groups
    }

    /// Explains why a group reprocessed records or never processed them.
    pub fn duplicate_causes(&self, group: &str) -> Vec<String> {
        self.guarantee_state().causes(&self.trace_name(group))
    }

    /// Returns the first loss of acknowledged records that no setting allowed.
    pub fn unexplained_loss(&self) -> Option<&Breach> {
        self.guarantee_state().unexplained_loss()
    }

    /// Returns every loss of acknowledged records, oldest first. Their counts add up to [`World::lost`].
    pub fn losses(&self) -> &[Loss] {
        self.guarantee_state().losses()
    }

    /// Returns the `acked-lost` violation, whether allowed or not. It has the event of the first loss and a summary of
    /// all losses.
    pub fn first_loss(&self) -> Option<&Breach> {
        self.guarantee_state().first_loss()
    }

    /// Returns `true` if no guarantee has been violated.
    pub fn guarantees_hold(&self) -> bool {
        self.guarantee_state().hold() || self.guarantees().iter().all(|guarantee| guarantee.breach.is_none())
    }

    /// Returns the status of every guarantee that applies to this world. Losses that the scenario allows aren't
    /// violations.
    pub fn guarantees(&self) -> Vec<GuaranteeReport> {
        let mut guarantees = self.guarantee_state().report();
        guarantees.retain(|guarantee| self.guarantee_state().has_connect() || guarantee.name != CONNECT_GUARANTEE);
        guarantees.retain(|guarantee| {
            self.guarantee_state().has_shares() || !guarantee.name.starts_with(SHARE_GUARANTEE_PREFIX)
        });
        guarantees.retain(|guarantee| !self.spec().has_zookeeper() || guarantee.name != METADATA_GUARANTEE);
        guarantees.retain(|guarantee| self.spec().second.is_some() || guarantee.name != MIRROR_GUARANTEE);
        guarantees
            .retain(|guarantee| guarantee.name != STREAMS_GUARANTEE || self.processes::<Instance>().next().is_some());
        if let Some(loss) = self.first_loss().filter(|_| self.allows_losses()) {
            for guarantee in guarantees.iter_mut().filter(|guarantee| guarantee.breach.as_ref() == Some(loss)) {
                guarantee.breach = None;
            }
        }
        guarantees
    }
}

impl Evidence for World {
    fn now(&self) -> SimTime {
        self.now()
    }

    fn node(&self, host: HostId) -> Option<i32> {
        match &self.host(host).node {
            Node::Server(server) => Some(server.id()),
            _ => None,
        }
    }

    fn cluster(&self, host: HostId) -> usize {
        self.cluster_of(host) as usize
    }

    fn log(&self, broker: i32, partition: &TopicPartition) -> Option<&Log> {
        self.replica(broker, partition)
    }

    fn logs(&self, partition: &TopicPartition) -> Vec<&Log> {
        let (cluster, partition) = self.split_partition(partition);
        // In ZooKeeper mode, a replica that was moved away while its broker was down stays on that disk forever and is
        // never read.
        let metadata = self.spec().has_zookeeper().then(|| self.metadata_of(cluster)).flatten();
        let registration =
            metadata.and_then(|it| it.topics().by_name(&partition.topic)?.partitions.get(&partition.partition));
        let replicas = self
            .servers_of(cluster)
            .filter(|(_, server)| registration.is_none_or(|it| it.replicas.contains(&server.id())));
        replicas.filter_map(|(host, _)| self.host(host).disk.log(&partition)).collect()
    }

    fn reads_committed(&self, host: HostId) -> bool {
        self.host(host).node.consumer().is_some_and(Consumer::reads_committed)
    }

    fn is_starting(&self, broker: i32) -> bool {
        self.host_of_node(broker).is_some_and(|host| self.is_running(host)) && !self.takes_connections(broker)
    }

    fn delivery_limit(&self, host: HostId, group: &str) -> Option<i16> {
        let Node::Server(server) = &self.host(host).node else { return None };
        let prefix = self.prefix(self.cluster_of(host)).map_or(0, |prefix| prefix.len() + 1);
        Some(server.broker()?.share_delivery_limit(&group[prefix..]))
    }

    fn allows_unclean_election(&self, topic: &str) -> bool {
        self.metadata_for(topic).is_some_and(|(metadata, topic)| metadata.unclean_election_enabled(topic))
    }
}

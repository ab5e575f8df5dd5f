//! Observes brokers, controllers, clients, and the links between them.

use super::Observer;
use super::clusters::{qualify_consumer, qualify_producer};
use super::metadata_records::summarize_record;
use super::registry::registry_view;
use crate::base::{HostId, SimDuration, SortedMap, SortedSet, TopicPartition};
use crate::broker::{BrokerProcess, ConfigLayers};
use crate::client::WaitingReads;
use crate::client::{Consumer, Producer, ProducerState, TransactionManager};
use crate::cluster::Controller;
use crate::quorum::LogBatch;
use crate::sim::monitoring::is_slow_link;
use crate::sim::{Cluster, ControllerInfo, World, client_of, process_of};
use crate::wire::{ErrorCode, MetadataRecord};
use std::sync::Arc;
use terrarium_model::playback::NotableEvent;
use terrarium_model::scene::{
    BrokerPhase, BrokerView, ConsumerView, ControllerView, Delta, HostView, LinkView, Process, ProducerView,
    ProgramView, QuorumRecord, QuorumView, RaftRole, Role, TransactionStage, TwoClusters, is_real_client,
};

/// An acknowledgment that takes longer than this is a notable event.
const LONG_WAIT: SimDuration = SimDuration::from_secs(1);

impl Observer {
    /// Adds a new host to the scene.
    pub(super) fn add_host(&mut self, world: &World, host: HostId, delta: &mut Delta) {
        let full_name = self.digest.host_names.get(&host).cloned().unwrap_or_default();
        let server = world.servers().find(|(id, _)| *id == host).map(|(_, server)| server);
        // Identify clients by name, because the simulation forgets a client once it exits.
        let (role, display_name) = match (server, client_of(&full_name)) {
            (Some(server), _) if server.broker_listener().is_some() => (Role::Broker(server.id()), &*full_name),
            (Some(server), _) => (Role::Controller(server.id()), &*full_name),
            _ if let Some(server) = world.zookeeper_server(host) => (Role::ZooKeeper(server.id()), &*full_name),
            (None, Some(("producer", name))) => (Role::Producer, name),
            (None, Some(("consumer", name))) => (Role::Consumer, name),
            (None, Some(("copier", name))) => (Role::Copier, name),
            // A program's actual role depends on the clients that it creates.
            (None, Some(("program", name))) => (Role::Producer, name),
            _ if let Some((_, registry)) = world.registry().filter(|(id, _)| *id == host) => {
                (Role::Registry, registry.name())
            }
            _ => {
                process_of(&full_name).map_or((Role::Tool, &*full_name), |(kind, name)| (Role::Application(kind), name))
            }
        };
        let view = HostView {
            name: display_name.into(),
            role,
            process: process_state(world, host),
            since: world.host_since(host),
            skew_ms: 0,
            slow_disk: 1,
            slow_cpu: 1,
            dirs: Vec::new(),
            program: world.program(host).map(|_| ProgramView::default()),
        };
        delta.hosts.put(&mut self.scene.hosts, host.0, with_impairments(world, host, view));
        self.update_server(world, host, delta);
        if let Role::Broker(id) = role {
            self.update_listeners(world, host, id, delta);
        }
    }

    fn update_listeners(&mut self, world: &World, host: HostId, id: i32, delta: &mut Delta) {
        let spec = world.spec_of(world.cluster_of(host)).brokers.iter().filter(|it| it.id == id);
        let configured = spec.flat_map(|it| it.own_listeners());
        let listeners: Vec<_> = configured.map(|it| (it.name.clone(), it.advertised.to_string())).collect();
        if !listeners.is_empty() {
            delta.listeners.put(&mut self.scene.listeners, id, listeners);
        }
    }

    pub(super) fn update_process(&mut self, world: &World, host: HostId, delta: &mut Delta) {
        let Some(mut view) = self.scene.hosts.get(&host.0).cloned() else { return };
        let process = process_state(world, host);
        if view.process != process {
            view.process = process;
            view.since = world.host_since(host);
        }
        delta.hosts.put(&mut self.scene.hosts, host.0, with_impairments(world, host, view));
    }

    /// Updates a node's state as a broker and as a controller.
    pub(super) fn update_server(&mut self, world: &World, host: HostId, delta: &mut Delta) {
        match self.scene.hosts.get(&host.0).map(|h| h.role) {
            Some(Role::Broker(id)) => self.update_broker(world, id, delta),
            Some(Role::Controller(_)) => {}
            Some(Role::Application(_)) => return self.update_application(world, host, delta),
            Some(Role::Registry) => return self.update_registry(world, delta),
            _ => return,
        }
        if world.servers().any(|(id, server)| id == host && server.controller_listener().is_some()) {
            self.update_controllers(world, delta);
        }
    }

    fn update_registry(&mut self, world: &World, delta: &mut Delta) {
        let view = world.registry().map(|(host, registry)| registry_view(host.0, registry));
        if view != self.scene.registry {
            self.scene.registry.clone_from(&view);
            delta.registry = Some(view);
        }
    }

    /// Updates an application process's report.
    fn update_application(&mut self, world: &World, host: HostId, delta: &mut Delta) {
        if let Some(report) = world.process_report(host) {
            delta.processes.put(&mut self.scene.processes, host.0, report);
        }
    }

    /// Updates a broker from its own process and from the cluster metadata.
    pub(super) fn update_broker(&mut self, world: &World, id: i32, delta: &mut Delta) {
        let Some((host, server)) = world.brokers().find(|(_, server)| server.id() == id) else { return };
        let known = self.scene.brokers.get(&id).cloned().unwrap_or_default();
        let process = server.broker();
        // An unregistered broker with no process has left the cluster.
        if process.is_none() && self.digest.unregistered.contains(&id) {
            return delta.brokers.remove(&mut self.scene.brokers, &id);
        }
        let registration =
            world.metadata_of(world.cluster_of(host)).and_then(|metadata| metadata.brokers().registration(id));
        let phase = process.map_or(BrokerPhase::default(), |broker| match broker.process() {
            BrokerProcess::Starting => BrokerPhase::Starting,
            BrokerProcess::Recovery => BrokerPhase::Recovery,
            BrokerProcess::Running => BrokerPhase::Running,
            BrokerProcess::PendingControlledShutdown | BrokerProcess::ShuttingDown => BrokerPhase::Stopping,
        });
        // In ZooKeeper mode, these fields come from the broker's znode and are updated along with ZooKeeper.
        let known = match world.spec().has_zookeeper() {
            true => known,
            false => BrokerView {
                heartbeat: ConfigLayers::file(server.file()).millis("broker.heartbeat.interval.ms"),
                epoch: registration.map(|r| r.epoch),
                fenced: registration.is_none_or(|r| r.fenced),
                fenced_since: self.digest.fenced_since.get(&id).copied().unwrap_or_default(),
                metadata_offset: process.map_or(0, |broker| broker.metadata_offset()),
                ..known
            },
        };
        let view = BrokerView {
            host: host.0,
            rack: server.rack().map(Into::into),
            listener: server.broker_listener().map(ToString::to_string).unwrap_or_default(),
            phase,
            ..known
        };
        delta.brokers.put(&mut self.scene.brokers, id, view);
    }

    /// Updates every controller and the quorum.
    pub(super) fn update_controllers(&mut self, world: &World, delta: &mut Delta) {
        if !world.spec().has_zookeeper() {
            for cluster in world.clusters() {
                self.update_quorum(world, cluster, delta);
            }
        }
    }

    fn known_quorum(&self, cluster: Cluster) -> Option<&QuorumView> {
        match cluster {
            Cluster::First => Some(&self.scene.quorum),
            Cluster::Second => self.scene.clusters.as_ref().map(|clusters| &clusters.quorum),
        }
    }

    fn set_quorum(&mut self, cluster: Cluster, quorum: QuorumView, delta: &mut Delta) {
        match (cluster, &self.scene.clusters) {
            _ if self.known_quorum(cluster) == Some(&quorum) => {}
            (Cluster::Second, Some(known)) => self.set_clusters(TwoClusters { quorum, ..known.clone() }, delta),
            (Cluster::Second, None) => {}
            (Cluster::First, _) => {
                self.scene.quorum = quorum.clone();
                delta.quorum = Some(quorum);
            }
        }
    }

    fn update_quorum(&mut self, world: &World, cluster: Cluster, delta: &mut Delta) {
        let Some(before) = self.known_quorum(cluster).cloned() else { return };
        let mut controllers = world.controllers();
        controllers.retain(|controller| world.cluster_of(controller.host) == cluster);
        let latest_epoch = controllers.iter().map(|c| c.epoch).max().unwrap_or(0);
        let active = controllers.iter().filter(|c| c.is_active && c.epoch == latest_epoch).map(|c| c.id).next();
        let committed = |c: &ControllerInfo| c.high_watermark.max(self.digest.metadata_ends.get(&c.host).copied());
        let hw = controllers.iter().filter_map(committed).max().unwrap_or(0);
        // To the other nodes, a frozen active controller is the same as none.
        let active_host = active.and_then(|id| controllers.iter().find(|c| c.id == id)).map(|c| c.host);
        let frozen = active_host
            .filter(|host| process_state(world, *host) != Process::Running)
            .map(|host| world.host_since(host));
        let since = controllers
            .iter()
            .filter_map(|c| self.digest.controller_terms.get(&c.host))
            .max()
            .and_then(|(_, ended)| *ended);
        let leaderless_since = frozen.or(since.filter(|_| active.is_none()));
        for controller in &controllers {
            let last_role = || self.digest.raft_roles.get(&controller.host).map(|role| &**role);
            let view = ControllerView {
                host: controller.host.0,
                role: controller.role.as_deref().or_else(last_role).map_or(RaftRole::Unattached, raft_role),
                epoch: controller.epoch,
                leo: controller.log_end_offset,
                hw: controller.high_watermark,
                patience: controller.patience.filter(|_| leaderless_since.is_some()),
            };
            delta.controllers.put(&mut self.scene.controllers, controller.id, view);
        }
        let active_controller =
            active_host.and_then(|host| world.servers().find(|(id, _)| *id == host)?.1.controller());
        let brokers: Vec<i32> = world.servers_of(cluster).map(|(_, server)| server.id()).collect();
        for id in brokers {
            let session = active_controller.and_then(|controller| controller.broker_session(id));
            let Some(known) = self.scene.brokers.get(&id).filter(|known| known.session != session) else { continue };
            let view = BrokerView { session, ..known.clone() };
            delta.brokers.put(&mut self.scene.brokers, id, view);
        }
        let record = self.committed_record(world, cluster).or(before.record);
        // A cluster that is completely down has no metadata to describe the record with.
        let record =
            record.filter(|_| controllers.iter().any(|c| c.role.is_some()) || world.metadata_of(cluster).is_some());
        self.set_quorum(cluster, QuorumView { active, epoch: latest_epoch, hw, record, leaderless_since }, delta);
    }

    /// Returns the most notable record in the last committed batch, read from the log that has it.
    fn committed_record(&mut self, world: &World, cluster: Cluster) -> Option<QuorumRecord> {
        let (host, base) = self.digest.last_committed_batch.take_if(|(host, _)| world.cluster_of(*host) == cluster)?;
        let (_, server) = world.servers().find(|(id, _)| *id == host)?;
        let batch = server.raft()?.replica().log().batches_from(base).next()?;
        most_notable_record(batch, world.metadata_of(cluster)?)
    }

    /// Updates the most recent notable record from the whole committed log, for a simulation that wasn't watched.
    pub(super) fn update_last_record(&mut self, world: &World, cluster: Cluster, delta: &mut Delta) {
        let Some(known) = self.known_quorum(cluster).cloned() else { return };
        let replicas = world.servers_of(cluster).filter_map(|(_, server)| Some(server.raft()?.replica()));
        let Some(replica) = replicas.max_by_key(|replica| replica.high_watermark()) else { return };
        let (Some(hw), Some(metadata)) = (replica.high_watermark(), world.metadata_of(cluster)) else { return };
        let committed = replica.log().batches_from(0).take_while(|batch| batch.header.last_offset() < hw);
        let record = committed.filter_map(|batch| most_notable_record(batch, metadata)).last();
        self.set_quorum(cluster, QuorumView { record, ..known }, delta);
    }

    /// Updates the links that have faults.
    pub(super) fn update_links(&mut self, world: &World, delta: &mut Delta) {
        // A fault applies to every real client if it names `outside`, or else to those with its `client.id`.
        let scene = &self.scene;
        let endpoints = |host: HostId| {
            let is_named =
                move |id: &str| [world.external_host(), crate::sim::real_client_host(world, id)].contains(&Some(host));
            let real = scene.real.iter().filter(move |(_, client)| is_named(&client.client_id));
            real.map(|(host, _)| *host).chain(Some(host.0).filter(|host| scene.hosts.contains_key(host)))
        };
        let mut current: SortedMap<(u32, u32), LinkView> = SortedMap::new();
        for link in world.unusual_links().filter(|link| link.cut || is_slow_link(world, link.from, link.to)) {
            let view = LinkView { cut: link.cut, latency: link.latency };
            current.extend(endpoints(link.from).flat_map(|from| endpoints(link.to).map(move |to| ((from, to), view))));
        }
        let removed: Vec<(u32, u32)> =
            self.scene.links.keys().filter(|key| !current.contains_key(key)).copied().collect();
        for key in removed {
            delta.links.remove(&mut self.scene.links, &key);
        }
        for (key, view) in current {
            delta.links.put(&mut self.scene.links, key, view);
        }
    }

    /// Returns the number of controllers that are requesting votes or pre-votes.
    pub(super) fn candidate_count(&self) -> usize {
        let is_candidate = |view: &&ControllerView| matches!(view.role, RaftRole::Prospective | RaftRole::Candidate);
        self.scene.controllers.values().filter(is_candidate).count()
    }

    /// Returns a notable event if a producer's records failed, or were acknowledged after a long wait, since the last
    /// frame.
    pub(super) fn producer_notable_event(&self, world: &World) -> Option<NotableEvent> {
        let notable_event = |(_, producer): (HostId, &Producer)| {
            let known = self.scene.producers.get(producer.name())?;
            let oldest = producer.oldest_batch().map(|(_, wait)| wait.since);
            let waited = |since| world.now() > since + LONG_WAIT && oldest.is_none_or(|oldest| oldest > since);
            let waited = known.oldest.as_ref().is_some_and(|(_, wait)| waited(wait.since));
            match (producer.failed() > known.failed, producer.acked() > known.acked && waited) {
                (true, _) => Some(NotableEvent::GivenUp),
                (_, true) => Some(NotableEvent::Acknowledged),
                _ => None,
            }
        };
        NotableEvent::greatest(world.producers().filter_map(notable_event))
    }

    /// Updates every client. This runs after each step, because clients' counters change without a trace event. Returns
    /// whether any consumer was added or removed.
    pub(super) fn update_clients(&mut self, world: &World, delta: &mut Delta) -> bool {
        for host in self.scene.processes.keys().copied().collect::<Vec<_>>() {
            self.update_application(world, HostId(host), delta);
        }
        let (mut live_hosts, mut has_new_consumer) = (SortedSet::new(), false);
        for (host, producer) in world.producers() {
            let (acks, pending, acked, failed) =
                (producer.config().acks, producer.pending(), producer.acked(), producer.failed());
            let oldest = producer.oldest_batch().map(|(tp, countdown)| (tp.clone(), countdown));
            let transaction = producer.transaction_manager().and_then(transaction_stage);
            let (host, topic) = (host.0, producer.topic().into());
            let mut view = ProducerView { host, topic, acks, pending, acked, failed, oldest, transaction };
            qualify_producer(world, &mut view);
            delta.producers.put(&mut self.scene.producers, producer.name().into(), view);
            live_hosts.insert(host);
        }
        for (host, c) in world.consumers() {
            let mut view = consumer_view(host, c);
            qualify_consumer(world, &mut view);
            let start_offset = |(tp, at): &(_, i64)| {
                self.digest.reset_offsets.get(&(host, TopicPartition::clone(tp))).copied().unwrap_or(*at)
            };
            view.begun = view.positions.iter().map(start_offset).collect();
            has_new_consumer |= !self.scene.consumers.contains_key(c.name());
            delta.consumers.put(&mut self.scene.consumers, c.name().into(), view);
            live_hosts.insert(host.0);
        }
        has_new_consumer |= self.update_programs(world, &mut live_hosts, delta);
        let is_gone = |host: u32| !live_hosts.contains(&host) && !is_real_client(host);
        let producers: Vec<Arc<str>> =
            self.scene.producers.iter().filter(|(_, p)| is_gone(p.host)).map(key_of).collect();
        for name in &producers {
            delta.producers.remove(&mut self.scene.producers, name);
        }
        let consumers: Vec<Arc<str>> =
            self.scene.consumers.iter().filter(|(_, c)| is_gone(c.host)).map(key_of).collect();
        for name in &consumers {
            delta.consumers.remove(&mut self.scene.consumers, name);
        }
        has_new_consumer || !consumers.is_empty()
    }
}

fn consumer_view(host: HostId, consumer: &Consumer) -> ConsumerView {
    let membership = consumer.membership();
    ConsumerView {
        is_closing: consumer.is_closing(),
        host: host.0,
        delivered: consumer.delivered(),
        read_committed: consumer.config().read_committed,
        positions: consumer.positions(),
        begun: Vec::new(),
        group: consumer.group().map(Into::into),
        member: membership.map(|(id, _)| id.into()),
        generation: membership.map_or(-1, |(_, generation)| generation),
        rebalances: consumer.is_rebalancing(),
        assigned: consumer.assigned(),
        heartbeat: WaitingReads(consumer).heartbeat_interval(),
        overworked: consumer.poll_timeout_countdown(),
    }
}

fn key_of<V>((name, _): (&Arc<str>, V)) -> Arc<str> {
    name.clone()
}

/// Returns `view` with the host's current impairments.
fn with_impairments(world: &World, host: HostId, view: HostView) -> HostView {
    let impairments = world.host_impairments(host);
    HostView {
        skew_ms: impairments.skew_us / 1_000,
        slow_disk: impairments.slow_disk,
        slow_cpu: impairments.slow_cpu,
        dirs: world.log_dirs(host),
        ..view
    }
}

pub(super) fn process_state(world: &World, host: HostId) -> Process {
    match world.host_state(host) {
        "running" => Process::Running,
        "paused" => Process::Paused,
        "crashed" | "dark" => Process::Crashed,
        _ => Process::Stopped,
    }
}

fn raft_role(role: &str) -> RaftRole {
    match role {
        "Leader" => RaftRole::Leader,
        "Follower" => RaftRole::Follower,
        "Candidate" => RaftRole::Candidate,
        "Prospective" => RaftRole::Prospective,
        "Resigned" => RaftRole::Resigned,
        _ => RaftRole::Unattached,
    }
}

/// The default of `PartitionChangeRecord.leader`, which leaves the leader unchanged.
pub(super) const NO_LEADER_CHANGE: i32 = -2;

/// Returns the most notable record in a metadata batch.
fn most_notable_record(batch: &LogBatch, metadata: &Controller) -> Option<QuorumRecord> {
    let ranked = |(offset, record): (i64, crate::wire::VersionedRecord)| {
        let rank = match &record.record {
            MetadataRecord::PartitionChange(r) if r.leader != NO_LEADER_CHANGE => 2,
            MetadataRecord::PartitionChange(_) => 1,
            _ => 0,
        };
        Some((rank, QuorumRecord { offset, words: summarize_record(&record.record, metadata)? }))
    };
    // A failover is one batch, and the new leader is more informative than the fencing of the old one.
    let records: Vec<(u8, QuorumRecord)> = batch.metadata_records().into_iter().filter_map(ranked).collect();
    records.into_iter().max_by_key(|(rank, record)| (*rank, record.offset)).map(|(_, record)| record)
}

fn transaction_stage(manager: &TransactionManager) -> Option<TransactionStage> {
    let stage = match manager.state() {
        ProducerState::InTransaction => TransactionStage::Open,
        ProducerState::CommittingTransaction => TransactionStage::Commits,
        ProducerState::AbortingTransaction => TransactionStage::Aborts,
        ProducerState::AbortableError(_) => TransactionStage::Failed,
        ProducerState::FatalError(ErrorCode::PRODUCER_FENCED) => TransactionStage::Fenced,
        _ => return None,
    };
    manager.is_transactional().then_some(stage)
}

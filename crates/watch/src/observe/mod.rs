//! Observes a simulation, and reports what happened and how the scene changed after each step.

mod broker_knowledge;
mod causes;
mod clients;
mod clusters;
mod details;
mod groups;
mod held_requests;
mod hosts;
#[cfg(test)]
mod knowledge_tests;
mod metadata_records;
mod partitions;
mod parts;
mod payload;
mod produced_batches;
mod programs;
mod readouts;
mod real_clients;
mod real_events;
mod recent_fetches;
mod registry;
mod sampler;
#[cfg(test)]
mod seek_tests;
mod shares;
mod signal;
#[cfg(test)]
mod tests;
mod trace_digest;
mod traffic;
mod zookeeper;

use crate::messages::{api_label, is_metadata};
use crate::narrate::{PreviousPartitions, changed_partition, event_line, is_marked, mark_breach_in, mark_event};
use crate::script::{EventDetails, Fault, Statement, unchecked_reason};
use crate::storage::DiskFault;
pub(crate) use details::WantedDetails;
pub(crate) use partitions::cells_between;
pub(crate) use readouts::is_setting;
pub use sampler::Sampler;
pub(crate) use signal::classify;
use std::sync::OnceLock;
use terrarium_model::playback::{Frame, NotableEvent, Position, StageFrame};
use terrarium_model::scene::{
    Delta, GuaranteeView, HeldRequestKey, PacketView, Readout, ReplicaKey, Scene, StageDetails, is_real_client,
};
pub use trace_digest::TraceDigest;

use crate::base::reports::Situation;
use crate::base::{Countdown, HostId, SortedMap, SortedSet, TopicPartition};
use crate::check::{Allowance, GuaranteeReport, Loss};
use crate::machine::Fact;
use crate::sim::episodes::{change_count, situation};
use crate::sim::{Packet, TraceEvent, TraceKind, World};
use crate::wire::{ApiKey, Message};
use payload::{TopicNames, payload_of};
use terrarium_model::timeline::TimelineDelta;

/// Maintains a simulation's scene and produces a frame for each step.
///
/// It only checks what a step may have changed: the hosts that had events, the partitions named in facts, the clients,
/// and the guarantees.
#[derive(Clone, Debug, Default)]
pub struct Observer {
    scene: Scene,
    pub(crate) details: Option<Box<StageDetails>>,
    pub(crate) situation: Situation,
    /// The world's count of changes when it reported that situation.
    change_count: u64,
    /// Caches the result of [`Observer::scene`] if there are details.
    pub(crate) released_scene: OnceLock<Scene>,
    topic_names: TopicNames,
    digest: TraceDigest,
    /// By leader, the followers that are missing some of its records.
    lagging: SortedMap<i32, SortedSet<ReplicaKey>>,
    /// By broker, the replicas whose knowledge is about to change.
    unsettled: SortedMap<i32, SortedSet<TopicPartition>>,
    /// The counters of each running client, as of the last frame.
    counters: SortedMap<HostId, clients::Counters>,
    /// The last write reflected in the scene's znodes.
    zxid: Option<i64>,
    /// The readouts of the settings that a lesson shows.
    settings: Vec<Readout>,
    /// Whether frames leave out the messages and the log lines, which take longer to describe than to simulate.
    pub(crate) is_skipping: bool,
}

/// What a step may have changed.
#[derive(Default)]
struct Touched {
    hosts: SortedSet<HostId>,
    brokers: SortedSet<i32>,
    partitions: SortedSet<TopicPartition>,
    clients: SortedSet<HostId>,
    held: Vec<HeldRequestKey>,
    topics: bool,
    transactions: bool,
    groups: bool,
    clusters: bool,
    zookeeper: bool,
}

impl Observer {
    /// Returns the scene as of the last frame.
    pub(crate) fn stage_scene(&self) -> &Scene {
        &self.scene
    }

    pub fn digest(&self) -> &TraceDigest {
        &self.digest
    }

    /// Builds a frame from the events since the last one.
    pub(crate) fn next_frame(&mut self, world: &World, events: &[TraceEvent]) -> StageFrame {
        self.frame_touching(world, events, Touched::default())
    }

    /// Like [`Observer::next_frame`], but it also checks what is already in `touched`.
    fn frame_touching(&mut self, world: &World, events: &[TraceEvent], mut touched: Touched) -> StageFrame {
        let mut delta = Delta::default();
        let mut frame = Frame { position: position(world), ..Frame::default() };
        let candidates_before = self.candidate_count();
        for event in events {
            self.on_event(world, event, &mut touched, &mut delta);
        }
        self.digest.lags.sample(world);
        // A timer can expire without a trace event.
        let has_expired = |timer: Option<Countdown>| timer.is_some_and(|timer| timer.until <= world.now());
        touched.groups |= self.scene.groups.values().any(|group| has_expired(group.rebalance));
        if self.scene.brokers.values().any(|broker| has_expired(broker.session)) {
            self.update_controllers(world, &mut delta);
        }
        if touched.clusters {
            self.update_clusters(world, &mut delta);
        }
        for host in &touched.hosts {
            self.update_server(world, *host, &mut delta);
        }
        for id in &touched.brokers {
            self.update_broker(world, *id, &mut delta);
        }
        if touched.zookeeper {
            self.update_zookeeper(world, &mut delta);
            // No fact reports when the controller has read a topic's config.
            touched.topics = true;
        }
        if touched.topics {
            self.update_topics(world, &mut delta);
        }
        if world.losses() != self.scene.losses {
            // An acknowledgment can arrive after its record was truncated, which changes that truncation's count.
            touched.partitions.extend(world.losses().iter().map(|loss| loss.partition.clone()));
            self.scene.losses = world.losses().to_vec();
            delta.losses = Some(self.scene.losses.clone());
        }
        let mut before = PreviousPartitions::new();
        for tp in &touched.partitions {
            before.extend(self.scene.partitions.get(tp).map(|view| (tp.clone(), view.clone())));
            self.update_partition(world, tp, &mut delta);
        }
        for host in &touched.hosts {
            if let Some(id) = self.broker_id(*host) {
                self.recheck_followers(world, id, &mut delta);
                self.recheck_unsettled(world, id, &mut delta);
            }
        }
        for key in touched.held {
            self.update_held_request(key, &mut delta);
        }
        if touched.transactions {
            self.update_transactions(world, &mut delta);
        }
        let new_candidate = (self.candidate_count() > candidates_before).then_some(NotableEvent::Candidate);
        let exited = events.iter().any(|event| matches!(event.kind, TraceKind::Exited)).then_some(NotableEvent::Ended);
        let producer_event = self.producer_notable_event(world);
        let clients_changed = self.update_clients(world, &mut delta) | self.update_real_clients(world, &mut delta);
        if touched.groups || clients_changed {
            self.update_groups(world, &mut delta);
        }
        self.update_client_knowledge(world, touched.clients, &mut delta);
        let tables = world.tables();
        if tables != self.scene.tables {
            self.scene.tables.clone_from(&tables);
            delta.tables = Some(tables);
        }
        let details = self.update_details(world, touched.topics || touched.clusters);
        let reports = world.guarantees();
        let was_holding = |guarantee: &&GuaranteeReport| {
            self.scene.laws.iter().all(|known| known.name != guarantee.name || known.holds)
        };
        let mut broken = TimelineDelta::default();
        for guarantee in reports.iter().filter(was_holding) {
            mark_breach_in(&mut broken, guarantee, world);
        }
        let guarantees: Vec<GuaranteeView> = reports.into_iter().map(|it| guarantee_view(it, world)).collect();
        if guarantees != self.scene.laws {
            self.scene.laws.clone_from(&guarantees);
            delta.laws = Some(guarantees);
        }
        for event in events {
            match event.kind {
                TraceKind::Lost { .. } | TraceKind::Delayed { .. } | TraceKind::Fact(_) => {}
                _ if self.is_skipping && !is_marked(event) => continue,
                _ => {}
            }
            self.add_to_frame(event, &EventDetails::of(event, world), &before, &mut frame);
        }
        if self.is_skipping {
            frame.sent.clear();
            frame.lines.clear();
        }
        frame.chapter.marks.extend(broken.marks);
        frame.news = NotableEvent::greatest(
            [NotableEvent::of(&frame.chapter), producer_event, new_candidate, exited].into_iter().flatten(),
        );
        frame.delta = delta;
        StageFrame { base: frame, details, situation: self.update_situation(world) }
    }

    /// Updates the situation, and returns it if it changed.
    fn update_situation(&mut self, world: &World) -> Option<Box<Situation>> {
        let count = change_count(world);
        if std::mem::replace(&mut self.change_count, count) == count {
            return None;
        }
        let current = Some(situation(world)).filter(|current| *current != self.situation)?;
        self.situation = current.clone();
        Some(Box::new(current))
    }

    /// Rebuilds the whole scene, for a simulation whose steps weren't watched. `digest` must have received its full
    /// trace.
    pub fn rebuild(&mut self, world: &World, digest: TraceDigest) {
        let mut delta = Delta::default();
        self.digest = digest;
        let started: Vec<HostId> = self.digest.host_names.keys().copied().collect();
        for host in &started {
            self.add_host(world, *host, &mut delta);
        }
        self.update_clusters(world, &mut delta);
        self.update_controllers(world, &mut delta);
        self.zxid = None;
        self.update_zookeeper(world, &mut delta);
        for cluster in world.clusters() {
            self.update_last_record(world, cluster, &mut delta);
        }
        self.update_links(world, &mut delta);
        self.update_topics(world, &mut delta);
        let partitions_of = |(name, topic): (_, &terrarium_model::scene::TopicView)| {
            let name: std::sync::Arc<str> = std::sync::Arc::clone(name);
            (0..topic.partitions).map(move |p| TopicPartition::new(name.clone(), p)).collect::<Vec<_>>()
        };
        let partitions: Vec<TopicPartition> = self.scene.topics.iter().flat_map(partitions_of).collect();
        for tp in &partitions {
            self.update_partition(world, tp, &mut delta);
        }
        self.update_clients(world, &mut delta);
        self.update_real_clients(world, &mut delta);
        self.update_groups(world, &mut delta);
        self.update_client_knowledge(world, started.into_iter().collect(), &mut delta);
        for key in self.digest.requests.keys() {
            self.update_held_request(key, &mut delta);
        }
        self.update_transactions(world, &mut delta);
        self.update_details(world, true);
        self.change_count = change_count(world);
        self.situation = situation(world);
        self.scene.tables = world.tables();
        self.scene.laws = world.guarantees().into_iter().map(|it| guarantee_view(it, world)).collect();
        self.scene.losses = world.losses().to_vec();
    }

    fn on_event(&mut self, world: &World, event: &TraceEvent, touched: &mut Touched, delta: &mut Delta) {
        let details = EventDetails::of(event, world);
        self.digest.on_event_tracking(event, &details, touched);
        touched.hosts.extend(event.host);
        touched.clusters |= matches!(
            event.kind,
            TraceKind::Started { .. } | TraceKind::Commanded { .. } | TraceKind::Connecting { .. }
        );
        touched.zookeeper |= matches!(event.kind, TraceKind::Started { .. } | TraceKind::Commanded { .. })
            || event.host.is_some_and(|host| world.zookeeper_server(host).is_some());
        touched.groups |= self.affects_groups(event);
        touched.transactions |= matches!(event.kind, TraceKind::Exited | TraceKind::Commanded { .. });
        match (&event.kind, event.host) {
            (TraceKind::Started { .. }, Some(host)) => {
                self.add_host(world, host, delta);
                self.touch_logs(host, touched);
            }
            (TraceKind::Exited, Some(host)) => {
                touched.topics |= world.metadata_of(world.cluster_of(host)).is_none();
                self.update_process(world, host, delta);
                self.touch_logs(host, touched);
            }
            // A fault can change any host or link.
            (TraceKind::Commanded { .. }, _) => {
                // Healing a replica causes no event on its broker.
                let unsettled = self.unsettled.keys().filter_map(|id| self.scene.brokers.get(id));
                touched.hosts.extend(unsettled.map(|broker| HostId(broker.host)));
                let hosts: Vec<u32> = self.scene.hosts.keys().copied().filter(|host| !is_real_client(*host)).collect();
                if matches!(details.statement.as_deref(), Some(Statement::Fault(Fault::Disk(.., DiskFault::Replace)))) {
                    for host in hosts.iter() {
                        self.touch_logs(HostId(*host), touched);
                    }
                }
                for host in hosts {
                    self.update_process(world, HostId(host), delta);
                }
                self.update_links(world, delta);
                self.update_controllers(world, delta);
            }
            (TraceKind::Fact(Fact::LogsRecovered { .. }), Some(host)) => self.touch_logs(host, touched),
            (TraceKind::Fact(Fact::LogDirFailed { .. }), Some(host)) => {
                self.update_process(world, host, delta);
                self.touch_logs(host, touched);
            }
            (TraceKind::Fact(fact), _) => touch(fact, touched),
            _ => {}
        }
    }

    /// Marks a broker's logs as changed after its process started or exited, since only what's on disk survives.
    fn touch_logs(&self, host: HostId, touched: &mut Touched) {
        let Some(id) = self.broker_id(host) else { return };
        let hosted = self.scene.partitions.iter().filter(|(_, view)| view.replicas.contains(&id));
        touched.partitions.extend(hosted.map(|(tp, _)| tp.clone()));
    }

    /// Adds an event's messages and log lines to a frame.
    fn add_to_frame(&self, event: &TraceEvent, details: &EventDetails, before: &PreviousPartitions, frame: &mut Frame) {
        let attributed = self.attribute_to_real_client(event);
        let event = attributed.as_ref().unwrap_or(event);
        match &event.kind {
            TraceKind::Sent { packet, message } => frame.sent.push(self.packet_view(event, packet, message)),
            TraceKind::Lost { sent } => frame.lost.push(*sent),
            TraceKind::Delayed { sent, arrives } => frame.delayed.push((*sent, *arrives)),
            _ => {}
        }
        let line = event_line(event, details, &self.scene, before);
        mark_event(&mut frame.chapter, event, details, line.as_ref(), &self.scene, before);
        frame.lines.extend(self.log_line(event, line));
    }

    /// Returns the messages and log lines for events that happened before the scene.
    pub(crate) fn recall_with<'a>(
        &self,
        events: impl IntoIterator<Item = &'a TraceEvent>,
        details_of: impl Fn(&TraceEvent) -> EventDetails,
    ) -> Frame {
        let (mut frame, mut before) = (Frame::default(), PreviousPartitions::new());
        for event in events {
            self.add_to_frame(event, &details_of(event), &before, &mut frame);
            if let TraceKind::Fact(fact @ Fact::PartitionChanged { partition, .. }) = &event.kind
                && let Some(view) = changed_partition(fact)
            {
                before.insert(partition.clone(), view);
            }
        }
        frame
    }

    /// Turns a sent message into the packet that the stage shows.
    fn packet_view(&self, event: &TraceEvent, packet: &Packet, message: &Message) -> PacketView {
        let acks = self.scene.producers.values().find(|p| p.host == packet.to.0).map_or(-1, |p| p.acks);
        let (payload, error) = payload_of(message, &self.topic_names, acks);
        let api = ApiKey::try_from(packet.api).ok();
        let decoded = signal::decode_frame(packet, message);
        let (channel, signal) = signal::classify_with(&|host| self.broker_id(host).is_some(), packet, &decoded);
        let server = if packet.response { packet.from } else { packet.to };
        let second = self.scene.clusters.as_ref().filter(|clusters| clusters.second.contains(&server.0));
        let parts = parts::parts(&decoded, signal, &self.topic_names, second.map(|clusters| &*clusters.names[1]));
        PacketView {
            id: event.id,
            from: packet.from.0,
            to: packet.to.0,
            api: api_label(packet.api).or_else(|| message.http_summary()).map_or_else(|| "bytes".into(), Into::into),
            version: packet.version,
            correlation_id: packet.correlation_id,
            response: packet.response,
            sent: event.at,
            arrives: packet.arrives,
            until: Some(packet.arrives),
            size: message.size() as u32,
            cargo: payload,
            error,
            metadata: is_metadata(api, message),
            replication: self.broker_id(packet.from).is_some() && self.broker_id(packet.to).is_some(),
            signal,
            channel,
            parts,
        }
    }
}

/// Marks what a fact may have changed.
fn touch(fact: &Fact, touched: &mut Touched) {
    match fact {
        Fact::PartitionChanged { partition, .. } => {
            touched.topics = true;
            touched.partitions.insert(partition.clone());
        }
        Fact::Appended { partition, .. }
        | Fact::HighWatermark { partition, .. }
        | Fact::Replicated { partition, .. }
        | Fact::Truncated { partition, .. }
        | Fact::LogCleaned { partition, .. }
        | Fact::SegmentsDeleted { partition, .. }
        | Fact::LogStartMoved { partition, .. } => {
            touched.partitions.insert(partition.clone());
        }
        Fact::BecameLeader { partition, .. } | Fact::BecameFollower { partition, .. } => {
            touched.transactions |= partition.topic.ends_with("__transaction_state");
            touched.partitions.insert(partition.clone());
        }
        Fact::TransactionChanged { .. }
        | Fact::TransactionsLoaded { .. }
        | Fact::TransactionalIdExpired { .. }
        | Fact::CoordinatorUnloaded { .. } => touched.transactions = true,
        // A topic's config may have changed.
        Fact::TopicDeleted { .. } | Fact::MetadataCommitted { .. } => touched.topics = true,
        Fact::BrokerRegistered { broker, .. }
        | Fact::BrokerFenced { broker }
        | Fact::BrokerUnfenced { broker }
        | Fact::ControlledShutdown { broker }
        | Fact::BrokerUnregistered { broker } => {
            touched.brokers.insert(*broker);
        }
        _ => {}
    }
}

/// Returns a simulation's position in history.
pub fn position(world: &World) -> Position {
    Position { at: world.now(), steps: world.steps(), events: world.event_count(), hash: world.trace_hash() }
}

fn guarantee_view(report: GuaranteeReport, world: &World) -> GuaranteeView {
    // Unlike acks=1, the other causes can lose committed records, which this check then skips.
    let may_be_committed = |loss: &Loss| loss.causes.iter().any(|cause| *cause != Allowance::AcksOne);
    let has_skipped_loss = report.name == "committed-stable" && world.losses().iter().any(may_be_committed);
    let skipped = has_skipped_loss.then_some("records were lost in a way that Kafka allows");
    let unchecked = unchecked_reason(&report.name, world).or(skipped).map(str::to_owned);
    GuaranteeView {
        name: report.name,
        title: report.title,
        holds: report.breach.is_none(),
        detail: report.breach.map(|breach| breach.what).or(unchecked),
    }
}

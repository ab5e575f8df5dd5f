//! Stores and queries the events that explanations use: commands, process starts and exits, and most facts.

use super::About;
use super::messages::MessageLog;
use super::retention::deletes_record;
use crate::base::{EventId, HostId, OrdMap, SimTime, TopicPartition, Vector};
use crate::broker::group::coordinator_partition;
use crate::machine::{Fact, RegistryFact, ZooKeeperFact, qualified, split_topic};
use crate::narrate::registration;
use crate::sim::{TraceEvent, TraceKind, World, client_of};
use std::sync::Arc;
use terrarium_model::text::capitalize;

/// The events that explanations use. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct PastEvents {
    events: Vector<PastEvent>,
    hosts: OrdMap<HostId, Arc<str>>,
    /// The last committed offset of the metadata log.
    metadata_offset: i64,
}

/// An event that may be a cause.
#[derive(Clone, Debug)]
pub(super) struct PastEvent {
    pub(super) id: EventId,
    pub(super) at: SimTime,
    pub(super) cause: Option<EventId>,
    pub(super) host: Option<HostId>,
    pub(super) kind: PastEventKind,
}

impl PastEvent {
    pub(super) fn fact(&self) -> Option<&Fact> {
        if let PastEventKind::Fact(fact) = &self.kind { Some(fact) } else { None }
    }
}

#[derive(Clone, Debug)]
pub(super) enum PastEventKind {
    Command(Arc<str>),
    Started,
    Exited,
    /// The metadata log is committed up to this offset.
    MetadataCommitted(i64),
    Fact(Arc<Fact>),
}

impl PastEvents {
    pub(super) fn on_event(&mut self, event: &TraceEvent) {
        let kind = match &event.kind {
            TraceKind::Commanded { line } => PastEventKind::Command(line.as_str().into()),
            TraceKind::Started { name } => {
                self.hosts.extend(event.host.map(|host| (host, name.as_str().into())));
                PastEventKind::Started
            }
            TraceKind::Exited => PastEventKind::Exited,
            TraceKind::Fact(Fact::MetadataCommitted { last_offset, .. }) if *last_offset > self.metadata_offset => {
                self.metadata_offset = *last_offset;
                PastEventKind::MetadataCommitted(*last_offset)
            }
            TraceKind::Fact(fact) if is_relevant(fact) => PastEventKind::Fact(Arc::new(fact.clone())),
            _ => return,
        };
        self.events.push_back(PastEvent { id: event.id, at: event.at, cause: event.cause, host: event.host, kind });
    }
}

/// Returns whether a fact can be a cause or have an explanation.
fn is_relevant(fact: &Fact) -> bool {
    if let Fact::SharePartition { event, .. } = fact {
        return super::shares::is_cause(event);
    }
    !matches!(
        fact,
        Fact::HighWatermark { .. }
            | Fact::Replicated { .. }
            | Fact::Polled { .. }
            | Fact::OffsetsCommitted { .. }
            | Fact::OffsetsPending { .. }
            | Fact::TransactionOffsetsEnded { .. }
            | Fact::MetadataCommitted { .. }
            | Fact::BecameFollower { .. }
            | Fact::ProducerIdSet { .. }
            | Fact::ConfigNotBuilt { .. }
            | Fact::LoggedIn { .. }
    )
}

/// A run's recorded events, and the `World` that supplies its settings.
#[derive(Clone, Copy)]
pub(super) struct Explainer<'a> {
    pub(super) past: &'a PastEvents,
    pub(super) messages: &'a MessageLog,
    pub(super) world: &'a World,
}

/// A partition's state according to the controller.
#[derive(Clone, Copy, Debug)]
pub(super) struct PartitionState<'a> {
    /// The event that produced this state.
    pub(super) id: EventId,
    pub(super) replicas: &'a [i32],
    pub(super) leader: Option<i32>,
    pub(super) epoch: i32,
    pub(super) isr: &'a [i32],
    /// The replicas that a reassignment is adding, and those that it will remove.
    pub(super) reassignment: (&'a [i32], &'a [i32]),
}

impl PartitionState<'_> {
    pub(super) fn is_reassigning(&self) -> bool {
        !(self.reassignment.0.is_empty() && self.reassignment.1.is_empty())
    }
}

impl<'a> PartitionState<'a> {
    /// Returns the state of `tp` that a fact reports, if it's about that partition.
    pub(super) fn from_fact(event: &PastEvent, fact: &'a Fact, tp: &TopicPartition) -> Option<Self> {
        let Fact::PartitionChanged { partition, replicas, leader, leader_epoch, isr, adding, removing, .. } = fact
        else {
            return None;
        };
        (partition == tp).then_some(Self {
            id: event.id,
            replicas,
            leader: *leader,
            epoch: *leader_epoch,
            isr,
            reassignment: (adding, removing),
        })
    }
}

impl<'a> Explainer<'a> {
    fn index_of(&self, id: EventId) -> usize {
        self.past.events.partition_point(|event| event.id < id)
    }

    pub(super) fn event(&self, id: EventId) -> Option<&'a PastEvent> {
        self.past.events.get(self.index_of(id)).filter(|event| event.id == id)
    }

    /// Iterates over the events before `id`, latest first.
    pub(super) fn before(&self, id: EventId) -> impl Iterator<Item = &'a PastEvent> + use<'a> {
        let events = &self.past.events;
        (0..self.index_of(id)).rev().filter_map(move |n| events.get(n))
    }

    /// Iterates over the events after `id`, in order.
    pub(super) fn after(&self, id: EventId) -> impl Iterator<Item = &'a PastEvent> + use<'a> {
        let events = &self.past.events;
        (self.index_of(EventId(id.0 + 1))..events.len()).filter_map(move |n| events.get(n))
    }

    /// Iterates over the facts before an event, latest first.
    pub(super) fn facts_before(&self, id: EventId) -> impl Iterator<Item = (&'a PastEvent, &'a Fact)> + use<'a> {
        self.before(id).filter_map(|event| match &event.kind {
            PastEventKind::Fact(fact) => Some((event, &**fact)),
            _ => None,
        })
    }

    /// Returns a partition's state before an event, if it existed.
    pub(super) fn partition_before(&self, tp: &TopicPartition, id: EventId) -> Option<PartitionState<'a>> {
        let is_deletion = |fact: &Fact| matches!(fact, Fact::TopicDeleted { topic } if *topic == tp.topic);
        let facts = self.facts_before(id).take_while(|(_, fact)| !is_deletion(fact));
        facts.into_iter().find_map(|(event, fact)| PartitionState::from_fact(event, fact, tp))
    }

    pub(super) fn host_named(&self, name: &str) -> Option<HostId> {
        self.past.hosts.iter().find(|(_, known)| &***known == name).map(|(host, _)| *host)
    }

    /// Returns the host of the named client.
    pub(super) fn client_host(&self, name: &str) -> Option<HostId> {
        let is_match = |host: &str| client_of(host).is_some_and(|(_, client)| client == name);
        self.past.hosts.iter().find(|(_, known)| is_match(known)).map(|(host, _)| *host)
    }

    pub(super) fn broker_host(&self, id: i32) -> Option<HostId> {
        self.host_named(&format!("broker {id}"))
    }

    /// Returns the broker that coordinates a group at an event.
    pub(super) fn coordinator(&self, group: &str, id: EventId) -> Option<i32> {
        self.partition_before(&self.partition_of_group(group, id)?, id)?.leader
    }

    /// Returns the partition that stores a group's offsets.
    fn partition_of_group(&self, group: &str, id: EventId) -> Option<TopicPartition> {
        let (cluster, group) = split_topic(group);
        let topic = qualified(cluster, "__consumer_offsets");
        let offsets = self.facts_before(id).filter_map(|(_, fact)| match fact {
            Fact::PartitionChanged { partition, .. } if partition.topic == topic => Some(partition.partition),
            _ => None,
        });
        let partitions = offsets.max()? + 1;
        Some(TopicPartition::new(topic, coordinator_partition(group, partitions)))
    }

    /// Returns the host of the active controller at an event.
    pub(super) fn active_controller(&self, id: EventId) -> Option<HostId> {
        let active =
            |(event, fact): (&PastEvent, &Fact)| matches!(fact, Fact::ControllerActive { .. }).then_some(event.host);
        self.facts_before(id).find_map(active).flatten()
    }

    /// Returns a host's name for use in a sentence. Clients go by their own names.
    pub(super) fn host_name(&self, host: Option<HostId>) -> String {
        let name = host.and_then(|host| self.past.hosts.get(&host)).map_or("someone", |name| &**name);
        match client_of(name) {
            Some((_, client)) => client.to_owned(),
            None if name.starts_with("tool ") => "a tool".into(),
            None => name.to_owned(),
        }
    }

    /// Returns a host's name in its role as a controller, which a broker can also have.
    pub(super) fn controller_name(&self, host: Option<HostId>) -> String {
        if self.has_zookeeper() {
            "the controller".into()
        } else {
            self.host_name(host).replacen("broker", "controller", 1)
        }
    }

    /// Returns a host's name for the start of a sentence.
    pub(super) fn subject(&self, host: Option<HostId>) -> String {
        let name = self.host_name(host);
        // Client names aren't capitalized.
        if ["broker ", "controller ", "zookeeper ", "a tool", "someone"].iter().any(|word| name.starts_with(word)) {
            capitalize(&name)
        } else {
            name
        }
    }

    /// Returns the host of the ZooKeeper leader at an event.
    pub(super) fn zookeeper_leader(&self, id: EventId) -> Option<HostId> {
        let is_election = |fact: &Fact| matches!(fact, Fact::ZooKeeper(ZooKeeperFact::Elected { .. }));
        self.facts_before(id).find(|(_, fact)| is_election(fact))?.0.host
    }

    pub(super) fn has_zookeeper(&self) -> bool {
        self.world.spec().has_zookeeper()
    }

    /// Returns a host's `node.id`, or a ZooKeeper server's ID.
    pub(super) fn node_id(&self, host: Option<HostId>) -> i32 {
        let kafka = self.world.servers().map(|(host, server)| (host, server.id()));
        let zookeeper = self.world.zookeeper_servers().map(|(host, server)| (host, server.id()));
        kafka.chain(zookeeper).find(|(other, _)| Some(*other) == host).map_or(0, |(_, id)| id)
    }

    /// Returns the last change of a partition's leader before an event.
    pub(super) fn election_before(&self, tp: &TopicPartition, id: EventId) -> Option<EventId> {
        let change = self.last_change(tp, id, |now, before| now.leader != before.leader)?;
        self.partition_before(tp, change).map(|_| change)
    }

    /// Returns the last committed offset of the metadata log at an event.
    pub(super) fn committed_metadata_offset(&self, id: EventId) -> i64 {
        let committed = |event: &PastEvent| match event.kind {
            PastEventKind::MetadataCommitted(offset) => Some(offset),
            _ => None,
        };
        self.before(id).find_map(committed).unwrap_or(-1)
    }

    /// Returns when a broker last went out of or into service. After a graceful shutdown, the session expires later and
    /// the controller fences the broker again. That second fencing is ignored.
    fn last_service_change(&self, id: i32) -> Option<EventId> {
        let changes = self.facts_before(EventId(u64::MAX)).filter_map(|(event, fact)| {
            service_change(fact)
                .filter(|(broker, _)| *broker == id)
                .map(|(_, is_in_service)| (event.id, !is_in_service))
        });
        let mut changes = changes.peekable();
        let (_, is_fenced_now) = *changes.peek()?;
        changes.take_while(|(_, fenced)| *fenced == is_fenced_now).last().map(|(event, _)| event)
    }

    /// Returns the event to explain for a subject.
    pub(super) fn event_to_explain(&self, about: &About) -> Option<EventId> {
        let end = EventId(u64::MAX);
        let last = |predicate: &dyn Fn(&PastEvent, &Fact) -> bool| {
            self.facts_before(end).find(|(event, fact)| predicate(event, fact)).map(|(event, _)| event.id)
        };
        match about {
            About::Event(id) => Some(*id),
            About::Leader(tp) => self.last_change(tp, end, |now, before| now.epoch != before.epoch),
            About::Isr(tp) => self.last_change(tp, end, |now, before| now.isr != before.isr),
            About::Record(tp, offset) => self.compaction_that_removed(tp, *offset).or_else(|| {
                last(&|_, fact| match fact {
                    Fact::Truncated { partition, from, to } => partition == tp && (*to..*from).contains(offset),
                    Fact::Acknowledged { partition, base_offset, records, .. } => {
                        partition == tp && (*base_offset..base_offset + i64::from(*records)).contains(offset)
                    }
                    other => deletes_record(other, tp, *offset),
                })
            }),
            About::Refusal(tp) => last(&|_, fact| matches!(fact, Fact::Refused { partition, .. } if partition == tp)),
            About::Broker(id) => self.last_service_change(*id),
            About::Controller => last(&|_, fact| matches!(fact, Fact::ControllerActive { .. })),
            About::Group(id) => last(&|_, fact| match fact {
                Fact::GroupRebalancing { group, .. }
                | Fact::GroupAssigned { group, .. }
                | Fact::GroupTargeted { group, .. }
                | Fact::GroupEmpty { group, .. } => group == id,
                _ => false,
            }),
            About::Topic(name) => last(&|_, fact| match fact {
                Fact::TopicCreated { topic, .. }
                | Fact::TopicNotCreated { topic, .. }
                | Fact::TopicDeleted { topic } => topic == name,
                _ => false,
            }),
            About::Coordinator(group) => {
                let tp = self.partition_of_group(group, end)?;
                if self.partition_before(&tp, end)?.leader.is_none() {
                    return self.election_before(&tp, end);
                }
                last(&|_, fact| matches!(fact, Fact::CoordinatorLoaded { partition, .. } if *partition == tp))
            }
            About::Received(name) => self.last_read_start(name),
            About::Written(tp, offset) => self.last_write(tp, *offset),
            About::Restored(instance) => self.last_restore(instance),
            About::Sent(producer) => self.last_ack(producer),
            About::ReadTwice(group) => self.last_reprocessing(group),
            About::NeverRead(group) => self.last_skip(group),
            About::Client(name) => {
                let host = self.client_host(name)?;
                let notable = self.before(end).find(|event| event.host == Some(host) && is_notable(&event.kind));
                // If a consumer failed to deserialize a record, that's why it closed.
                let is_deserialization_failure = |kind: &PastEventKind| matches!(kind, PastEventKind::Fact(fact) if matches!(**fact, Fact::Registry(RegistryFact::NotDeserialized { .. })));
                let host_events = self.before(end).filter(|event| event.host == Some(host));
                let failure = host_events
                    .take_while(|event| !matches!(event.kind, PastEventKind::Started))
                    .find(|event| is_deserialization_failure(&event.kind));
                let notable = failure.or(notable);
                let throttled = last(&|_, fact| self.is_throttling_of(fact, name));
                notable.map(|event| event.id).max(throttled).max(self.latest_stall_cause(host))
            }
        }
    }

    fn is_throttling_of(&self, fact: &Fact, client: &str) -> bool {
        let producer = self.world.producer(client).map(|producer| &producer.config().common);
        let configs = producer.or_else(|| self.world.consumer(client).map(|consumer| &consumer.config().common));
        let id = configs.and_then(|configs| configs.client_id.as_deref()).unwrap_or(client);
        matches!(fact, Fact::Throttled { client_id, .. } if **client_id == *id)
    }

    /// Returns the last change of a partition before `end` that `differs` from the state before it, or else its creation.
    pub(super) fn last_change(
        &self,
        tp: &TopicPartition,
        end: EventId,
        differs: impl Fn(&PartitionState<'_>, &PartitionState<'_>) -> bool,
    ) -> Option<EventId> {
        let mut now = self.partition_before(tp, end)?;
        while let Some(before) = self.partition_before(tp, now.id) {
            if differs(&now, &before) {
                return Some(now.id);
            }
            now = before;
        }
        Some(now.id)
    }
}

/// Returns the broker that a fact takes into or out of service, in either mode, and whether it's in service afterward.
fn service_change(fact: &Fact) -> Option<(i32, bool)> {
    match fact {
        Fact::BrokerFenced { broker } => Some((*broker, false)),
        Fact::BrokerUnfenced { broker } => Some((*broker, true)),
        Fact::ZooKeeper(fact) => registration(fact),
        _ => None,
    }
}

/// Returns whether a client's event is worth explaining.
fn is_notable(kind: &PastEventKind) -> bool {
    match kind {
        PastEventKind::Started | PastEventKind::Exited => true,
        PastEventKind::Fact(fact) => matches!(
            **fact,
            Fact::SendFailed { .. }
                | Fact::ProducerFenced { .. }
                | Fact::LeftGroup { .. }
                | Fact::MemberFenced { .. }
                | Fact::PartitionsAssigned { .. }
                | Fact::PartitionsRevoked { .. }
                | Fact::PartitionsLost { .. }
        ),
        _ => false,
    }
}

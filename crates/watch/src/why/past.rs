//! Stores and queries the events that explanations use: commands, process starts and exits, and most facts.

use super::About;
use super::messages::Messages;
use super::retention::takes;
use crate::base::{EventId, HostId, OrdMap, SimTime, TopicPartition, Vector};
use crate::broker::group::coordinator_partition;
use crate::machine::{Fact, RegistryFact, qualified, split_topic};
use crate::narrate::member_client;
use crate::sim::{TraceEvent, TraceKind, World, client_of};
use crate::wire::{Message, RequestKind};
use std::sync::Arc;
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::text::capital;

/// The events that explanations use. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct Notes {
    all: Vector<Note>,
    hosts: OrdMap<HostId, Arc<str>>,
    /// Each member's host, session timeout, and rebalance timeout (in milliseconds), keyed by its join event.
    joins: OrdMap<EventId, (HostId, i32, i32)>,
    /// The last committed offset of the metadata log.
    committed: i64,
}

/// An event that may be a cause.
#[derive(Clone, Debug)]
pub(super) struct Note {
    pub(super) id: EventId,
    pub(super) at: SimTime,
    pub(super) cause: Option<EventId>,
    pub(super) host: Option<HostId>,
    pub(super) what: NoteKind,
}

#[derive(Clone, Debug)]
pub(super) enum NoteKind {
    Command(Arc<str>),
    Started,
    Ended,
    /// The metadata log is committed up to this offset.
    Committed(i64),
    Fact(Arc<Fact>),
}

impl Notes {
    pub(super) fn hear(&mut self, event: &TraceEvent) {
        let what = match &event.kind {
            TraceKind::Commanded { line } => NoteKind::Command(line.as_str().into()),
            TraceKind::Started { name } => {
                self.hosts.extend(event.host.map(|host| (host, name.as_str().into())));
                NoteKind::Started
            }
            TraceKind::Exited => NoteKind::Ended,
            TraceKind::Fact(Fact::MetadataCommitted { last_offset, .. }) if *last_offset > self.committed => {
                self.committed = *last_offset;
                NoteKind::Committed(*last_offset)
            }
            TraceKind::Fact(fact) if explains(fact) => NoteKind::Fact(Arc::new(fact.clone())),
            TraceKind::Sent { message: Message::Request(request), packet } => {
                if let RequestKind::JoinGroup(join) = &request.body {
                    let terms = (packet.from, join.session_timeout_ms, join.rebalance_timeout_ms);
                    self.joins.insert(event.id, terms);
                }
                return;
            }
            _ => return,
        };
        self.all.push_back(Note { id: event.id, at: event.at, cause: event.cause, host: event.host, what });
    }
}

/// Returns whether a fact can be a cause or have an explanation.
fn explains(fact: &Fact) -> bool {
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
    pub(super) notes: &'a Notes,
    pub(super) messages: &'a Messages,
    pub(super) world: &'a World,
}

/// A partition's state according to the controller.
#[derive(Clone, Copy, Debug)]
pub(super) struct Partition<'a> {
    /// The event that produced this state.
    pub(super) id: EventId,
    pub(super) replicas: &'a [i32],
    pub(super) leader: Option<i32>,
    pub(super) epoch: i32,
    pub(super) isr: &'a [i32],
    pub(super) recovering: bool,
    /// The replicas that a reassignment is adding, and those that it will remove.
    pub(super) moving: (&'a [i32], &'a [i32]),
}

impl Partition<'_> {
    pub(super) fn is_moving(&self) -> bool {
        !(self.moving.0.is_empty() && self.moving.1.is_empty())
    }
}

impl<'a> Partition<'a> {
    /// Returns the state of `tp` that a fact reports, if it's about that partition.
    pub(super) fn of(note: &Note, fact: &'a Fact, tp: &TopicPartition) -> Option<Self> {
        let Fact::PartitionChanged {
            partition, replicas, leader, leader_epoch, isr, recovering, adding, removing, ..
        } = fact
        else {
            return None;
        };
        (partition == tp).then_some(Self {
            id: note.id,
            replicas,
            leader: *leader,
            epoch: *leader_epoch,
            isr,
            recovering: *recovering,
            moving: (adding, removing),
        })
    }
}

impl<'a> Explainer<'a> {
    fn place(&self, id: EventId) -> usize {
        self.notes.all.partition_point(|note| note.id < id)
    }

    pub(super) fn note(&self, id: EventId) -> Option<&'a Note> {
        self.notes.all.get(self.place(id)).filter(|note| note.id == id)
    }

    /// Iterates over the notes before an event, latest first.
    pub(super) fn before(&self, id: EventId) -> impl Iterator<Item = &'a Note> + use<'a> {
        let all = &self.notes.all;
        (0..self.place(id)).rev().filter_map(move |n| all.get(n))
    }

    /// Iterates over the notes after an event, in order.
    pub(super) fn after(&self, id: EventId) -> impl Iterator<Item = &'a Note> + use<'a> {
        let all = &self.notes.all;
        (self.place(EventId(id.0 + 1))..all.len()).filter_map(move |n| all.get(n))
    }

    /// Iterates over the facts before an event, latest first.
    pub(super) fn facts_before(&self, id: EventId) -> impl Iterator<Item = (&'a Note, &'a Fact)> + use<'a> {
        self.before(id).filter_map(|note| match &note.what {
            NoteKind::Fact(fact) => Some((note, &**fact)),
            _ => None,
        })
    }

    /// Returns a partition's state before an event, if it existed.
    pub(super) fn partition(&self, tp: &TopicPartition, id: EventId) -> Option<Partition<'a>> {
        let deleted = |fact: &Fact| matches!(fact, Fact::TopicDeleted { topic } if *topic == tp.topic);
        let facts = self.facts_before(id).take_while(|(_, fact)| !deleted(fact));
        facts.into_iter().find_map(|(note, fact)| Partition::of(note, fact, tp))
    }

    pub(super) fn host_named(&self, name: &str) -> Option<HostId> {
        self.notes.hosts.iter().find(|(_, known)| &***known == name).map(|(host, _)| *host)
    }

    /// Returns the host of the named client.
    pub(super) fn client(&self, name: &str) -> Option<HostId> {
        let is_it = |host: &str| client_of(host).is_some_and(|(_, client)| client == name);
        self.notes.hosts.iter().find(|(_, known)| is_it(known)).map(|(host, _)| *host)
    }

    pub(super) fn broker(&self, id: i32) -> Option<HostId> {
        self.host_named(&format!("broker {id}"))
    }

    /// Returns the broker that coordinates a group at an event.
    pub(super) fn coordinator(&self, group: &str, id: EventId) -> Option<i32> {
        self.partition(&self.partition_of_group(group, id)?, id)?.leader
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
        let active = |(note, fact): (&Note, &Fact)| matches!(fact, Fact::ControllerActive { .. }).then_some(note.host);
        self.facts_before(id).find_map(active).flatten()
    }

    /// Returns a host's name for use in a sentence. Clients go by their own names.
    pub(super) fn name(&self, host: Option<HostId>) -> String {
        let name = host.and_then(|host| self.notes.hosts.get(&host)).map_or("someone", |name| &**name);
        match client_of(name) {
            Some((_, client)) => client.to_owned(),
            None if name.starts_with("tool ") => "a tool".into(),
            None => name.to_owned(),
        }
    }

    /// Returns a host's name in its role as a controller, which a broker can also have.
    pub(super) fn controller(&self, host: Option<HostId>) -> String {
        if self.has_zookeeper() { "the controller".into() } else { self.name(host).replacen("broker", "controller", 1) }
    }

    /// Returns a controller's name for the start of a sentence.
    pub(super) fn controller_subject(&self, host: Option<HostId>) -> String {
        capital(&self.controller(host))
    }

    /// Returns a host's name for the start of a sentence.
    pub(super) fn subject(&self, host: Option<HostId>) -> String {
        let name = self.name(host);
        // Client names aren't capitalized.
        if ["broker ", "controller ", "zookeeper ", "a tool", "someone"].iter().any(|word| name.starts_with(word)) {
            capital(&name)
        } else {
            name
        }
    }

    /// Returns the host of a group member, given its member ID or instance ID.
    pub(super) fn member_host(&self, member: &str, id: EventId) -> Option<HostId> {
        let joined = self.facts_before(id).find_map(|(note, fact)| match fact {
            Fact::JoinedGroup { member: known, .. }
            | Fact::MemberEpoch { member: known, .. }
            | Fact::ShareAssigned { member: known, .. }
                if **known == *member =>
            {
                note.host
            }
            _ => None,
        });
        joined.or_else(|| self.client(member_client(member)))
    }

    /// Returns the session and rebalance timeouts, in milliseconds, from a member's last join.
    pub(super) fn member_timeouts(&self, host: HostId, id: EventId) -> Option<(i32, i32)> {
        let joins = self.notes.joins.range(..id).rev();
        joins.into_iter().find(|(_, (of, ..))| *of == host).map(|(_, (_, session, rebalance))| (*session, *rebalance))
    }

    /// Returns the last committed offset of the metadata log at an event.
    pub(super) fn committed(&self, id: EventId) -> i64 {
        let committed = |note: &Note| match note.what {
            NoteKind::Committed(offset) => Some(offset),
            _ => None,
        };
        self.before(id).find_map(committed).unwrap_or(-1)
    }

    /// Returns a cause for something that hasn't happened since `since`. It's placed no earlier than the last cause in
    /// `after`.
    pub(super) fn missing(&self, since: (EventId, SimTime), note: &Note, after: &[Cause], text: String) -> Cause {
        let at = after.last().map_or(since.1, |cause| cause.at.max(since.1));
        Cause::new(since.0, at, CauseKind::Missing(note.at.since(since.1)), text)
    }

    /// Returns when a broker last went out of or into service. After a graceful shutdown, the session expires later and
    /// the controller fences the broker again. That second fencing is ignored.
    fn last_turn_of(&self, id: i32) -> Option<EventId> {
        let turns = self.facts_before(EventId(u64::MAX)).filter_map(|(note, fact)| {
            super::zookeeper::turn_of(fact).filter(|(broker, _)| *broker == id).map(|(_, is_in)| (note.id, !is_in))
        });
        let mut turns = turns.peekable();
        let (_, now) = *turns.peek()?;
        turns.take_while(|(_, fenced)| *fenced == now).last().map(|(event, _)| event)
    }

    /// Returns the event to explain for a subject.
    pub(super) fn last(&self, about: &About) -> Option<EventId> {
        let end = EventId(u64::MAX);
        let last = |wanted: &dyn Fn(&Note, &Fact) -> bool| {
            self.facts_before(end).find(|(note, fact)| wanted(note, fact)).map(|(note, _)| note.id)
        };
        match about {
            About::Event(id) => Some(*id),
            About::Leader(tp) => self.last_change(tp, |now, before| now.epoch != before.epoch),
            About::Isr(tp) => self.last_change(tp, |now, before| now.isr != before.isr),
            About::Record(tp, offset) => self.taken_by_compaction(tp, *offset).or_else(|| {
                last(&|_, fact| match fact {
                    Fact::Truncated { partition, from, to } => partition == tp && (*to..*from).contains(offset),
                    Fact::Acknowledged { partition, base_offset, records, .. } => {
                        partition == tp && (*base_offset..base_offset + i64::from(*records)).contains(offset)
                    }
                    other => takes(other, tp, *offset),
                })
            }),
            About::Refusal(tp) => last(&|_, fact| matches!(fact, Fact::Refused { partition, .. } if partition == tp)),
            About::Broker(id) => self.last_turn_of(*id),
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
                if let Some(taken) = self.leader_lost(&tp) {
                    return Some(taken);
                }
                last(&|_, fact| matches!(fact, Fact::CoordinatorLoaded { partition, .. } if *partition == tp))
            }
            About::Received(name) => self.last_begun(name),
            About::Written(tp, offset) => self.last_written(tp, *offset),
            About::Restored(instance) => self.last_restored(instance),
            About::Sent(producer) => self.last_sent(producer),
            About::ReadTwice(group) => self.last_read_again(group),
            About::NeverRead(group) => self.last_passed_over(group),
            About::Client(name) => {
                let host = self.client(name)?;
                let news = self.before(end).find(|note| note.host == Some(host) && is_news(&note.what));
                // If a consumer failed to deserialize a record, that's why it closed.
                let is_unread = |what: &NoteKind| matches!(what, NoteKind::Fact(fact) if matches!(**fact, Fact::Registry(RegistryFact::NotDeserialized { .. })));
                let own = self.before(end).filter(|note| note.host == Some(host));
                let unread =
                    own.take_while(|note| !matches!(note.what, NoteKind::Started)).find(|note| is_unread(&note.what));
                let news = unread.or(news);
                let throttled = self.last_throttled(host, end).map(|note| note.id);
                news.map(|note| note.id).max(self.link_impaired(host)).max(throttled)
            }
        }
    }

    fn last_change(
        &self,
        tp: &TopicPartition,
        differs: impl Fn(&Partition<'_>, &Partition<'_>) -> bool,
    ) -> Option<EventId> {
        let mut now = self.partition(tp, EventId(u64::MAX))?;
        while let Some(before) = self.partition(tp, now.id) {
            if differs(&now, &before) {
                return Some(now.id);
            }
            now = before;
        }
        Some(now.id)
    }
}

/// Returns whether a client's event is worth explaining.
fn is_news(what: &NoteKind) -> bool {
    match what {
        NoteKind::Started | NoteKind::Ended => true,
        NoteKind::Fact(fact) => matches!(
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

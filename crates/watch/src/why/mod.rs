//! Explains why something happened.
//!
//! An explanation has two parts: the causes that a person would name, in time order, and the chain of messages that
//! carried them. Something that didn't happen (a heartbeat, a fetch, or a poll) is a cause too, and names the setting
//! behind it.
//!
//! Explanations are derived from the trace. The `World` supplies only what the trace doesn't have, such as settings and
//! recorded losses.

mod cluster;
mod commands;
mod compaction;
mod consumer_groups;
mod delivery;
mod disks;
mod groups;
mod messages;
mod partitions;
mod past;
mod quotas;
mod reading;
mod records;
mod retention;
mod schemas;
mod sending;
mod settings;
mod shares;
mod silence;
mod streams;
#[cfg(test)]
mod tests;
mod transactions;
mod zookeeper;

pub(crate) use commands::{command_words, fault_words};
pub use settings::value;

use crate::base::{EventId, TopicPartition};
use crate::machine::{Fact, RegistryFact, SharePartitionEvent};
use crate::sim::{TraceEvent, World};
use crate::wire::ErrorCode;
use messages::Messages;
use past::{Explainer, NoteKind, Notes};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use terrarium_model::inspector::{Cause, CauseKind, Why};

/// The subject of a question. The explanation covers the last thing that happened to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum About {
    /// A specific event.
    Event(EventId),
    /// A partition's leader and leader epoch.
    Leader(TopicPartition),
    /// A partition's ISR.
    Isr(TopicPartition),
    /// Why a record was lost, truncated, or acknowledged late.
    Record(TopicPartition, i64),
    /// The last rejected write to a partition.
    Refusal(TopicPartition),
    /// Why a broker is out of service, or back in service.
    Broker(i32),
    /// The active controller.
    Controller,
    /// Why a topic exists, or couldn't be created.
    Topic(Arc<str>),
    /// A group's partition assignment.
    Group(Arc<str>),
    /// The broker that coordinates a group.
    Coordinator(Arc<str>),
    /// Records that a group read twice.
    ReadTwice(Arc<str>),
    /// Records that a group never read.
    NeverRead(Arc<str>),
    /// A client, by name.
    Client(Arc<str>),
    /// What the named consumer has received since it last started reading.
    Received(Arc<str>),
    /// How a record got to its offset.
    Written(TopicPartition, i64),
    /// The named producer's last write: how its partition was chosen, and how it was batched.
    Sent(Arc<str>),
    /// The last task that a Streams instance restored.
    Restored(Arc<str>),
}

impl About {
    /// Returns the first lost record, if there is one.
    pub fn first_loss(world: &World) -> Option<Self> {
        let losses = world.losses();
        let loss = losses.iter().find(|loss| loss.records > 0).or(losses.first())?;
        Some(Self::Record(loss.partition.clone(), loss.offsets.start))
    }

    /// Returns the first lost record that the text of an `acked-lost` breach names.
    #[deprecated(note = "this depends on the wording of the breach; use `About::first_loss`")]
    pub fn loss(breach: &str) -> Option<Self> {
        let (tp, rest) = breach.split_once(" lost from ")?.1.split_once(" starting at offset ")?;
        format!("record({tp}, {})", rest.split([' ', ',']).next()?).parse().ok()
    }
}

/// Formats the subject in script syntax, such as `leader(orders-0)`.
impl fmt::Display for About {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Event(id) => write!(f, "event({})", id.0),
            Self::Leader(tp) => write!(f, "leader({tp})"),
            Self::Isr(tp) => write!(f, "isr({tp})"),
            Self::Record(tp, offset) => write!(f, "record({tp}, {offset})"),
            Self::Refusal(tp) => write!(f, "refusal({tp})"),
            Self::Broker(id) => write!(f, "broker({id})"),
            Self::Controller => f.write_str("controller()"),
            Self::Topic(name) => write!(f, "topic({name})"),
            Self::Group(group) => write!(f, "group({group})"),
            Self::Coordinator(group) => write!(f, "coordinator({group})"),
            Self::ReadTwice(group) => write!(f, "read-twice({group})"),
            Self::NeverRead(group) => write!(f, "never-read({group})"),
            Self::Client(name) => write!(f, "client({name})"),
            Self::Received(name) => write!(f, "received({name})"),
            Self::Written(tp, offset) => write!(f, "written({tp}, {offset})"),
            Self::Restored(name) => write!(f, "restored({name})"),
            Self::Sent(name) => write!(f, "sent({name})"),
        }
    }
}

/// Parses the `Display` form of [`About`].
impl FromStr for About {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let unknown = || {
            format!(
                "cannot explain `{text}`: expected a subject such as `leader(orders-0)`, `isr(orders-0)`, \
                 `record(orders-0, 3)`, `written(orders-0, 3)`, `refusal(orders-0)`, `broker(1)`, \
                 `controller()`, `topic(orders)`, `group(g)`, `coordinator(g)`, `read-twice(g)`, \
                 `never-read(g)`, `client(c1)`, `sent(p1)`, or `received(c1)`"
            )
        };
        let (word, rest) = text.trim().split_once('(').ok_or_else(unknown)?;
        let inside = rest.strip_suffix(')').ok_or_else(unknown)?.trim();
        let (first, second) = inside.split_once(',').map_or((inside, None), |(one, other)| (one, Some(other.trim())));
        let name = || Some(first).filter(|name| !name.is_empty() && second.is_none()).map(Arc::from);
        let partition = || {
            let (topic, partition) = first.trim().rsplit_once('-')?;
            Some(TopicPartition::new(topic, partition.parse().ok()?))
        };
        let alone = || partition().filter(|_| second.is_none());
        let record = || Some((partition()?, second?.parse().ok()?));
        let about = match word {
            "leader" => alone().map(Self::Leader),
            "isr" => alone().map(Self::Isr),
            "refusal" => alone().map(Self::Refusal),
            "record" => record().map(|(tp, offset)| Self::Record(tp, offset)),
            "written" => record().map(|(tp, offset)| Self::Written(tp, offset)),
            "broker" => inside.parse().ok().map(Self::Broker),
            "controller" => inside.is_empty().then_some(Self::Controller),
            "topic" => name().map(Self::Topic),
            "group" => name().map(Self::Group),
            "coordinator" => name().map(Self::Coordinator),
            "read-twice" => name().map(Self::ReadTwice),
            "never-read" => name().map(Self::NeverRead),
            "client" => name().map(Self::Client),
            "received" => name().map(Self::Received),
            "restored" => name().map(Self::Restored),
            "sent" => name().map(Self::Sent),
            _ => None,
        };
        about.ok_or_else(unknown)
    }
}

/// The parts of a trace that explanations need. It must see the trace from the start. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Causes {
    messages: Messages,
    notes: Notes,
}

impl Causes {
    /// Records an event. Events must arrive in order, starting with the simulation's first.
    pub fn hear(&mut self, event: &TraceEvent) {
        self.messages.hear(event);
        self.notes.hear(event);
    }

    /// Explains the last known event of a subject. Settings come from `world`, with the values they had at the time.
    pub fn explain(&self, about: &About, world: &World) -> Option<Why> {
        let past = Explainer { notes: &self.notes, messages: &self.messages, world };
        let id = past.last(about)?;
        let chain = self.messages.chain(id, |host| world.host_name(host).to_owned())?;
        let mut causes = past.lost(id);
        if causes.is_empty() {
            causes = match about {
                About::Received(_) | About::Written(..) => past.delivered(id),
                About::Sent(producer) => past.sent(id, producer),
                About::Coordinator(group) => past.coordinated(id, group),
                _ => past.causes(id),
            };
        }
        if let Some(last) = causes.last_mut() {
            last.kind = CauseKind::Outcome;
        }
        Some(Why { causes, ..chain })
    }
}

impl Explainer<'_> {
    /// Returns the causes of an event, ending with the event itself. It's empty if only the message chain explains the
    /// event.
    fn causes(&self, id: EventId) -> Vec<Cause> {
        let Some(note) = self.note(id) else { return Vec::new() };
        match &note.what {
            NoteKind::Command(_) => vec![self.commanded(note)],
            NoteKind::Ended => self.ended(note),
            NoteKind::Started => self.started(note),
            NoteKind::Committed(_) => Vec::new(),
            NoteKind::Fact(fact) => match &**fact {
                Fact::BrokerFenced { broker } => self.fenced(note, *broker),
                Fact::BrokerUnfenced { broker } => self.unfenced(note, *broker),
                Fact::ControlledShutdown { broker } => self.shut_down(note, *broker),
                Fact::ZooKeeper(fact) => self.in_zookeeper(note, fact),
                Fact::ControllerActive { epoch } if self.has_zookeeper() => self.race_won(note, *epoch),
                Fact::ControllerActive { epoch } => self.controller_elected(note, *epoch),
                Fact::TopicCreated { topic, .. } | Fact::TopicDeleted { topic } => self.topic_changed(note, topic),
                Fact::TopicNotCreated { .. } => self.topic_not_created(note, fact),
                Fact::FatalFault { .. } => self.fault(note),
                Fact::LogDirFailed { path, .. } => self.log_dir_failed(note, path),
                Fact::PartitionChanged { .. } => self.partition_changed(note, fact),
                Fact::Truncated { .. } => self.cut_off(note, fact),
                Fact::LogCleaned { .. } => self.compacted(note, fact),
                Fact::Throttled { .. } => self.throttled(note, fact),
                Fact::Refused { .. } => self.refused(note, fact),
                Fact::Acknowledged { .. } => self.acknowledged(note, fact),
                Fact::TransactionTimedOut { id } => self.transaction_timed_out(note, id),
                Fact::ProducerFenced { id, epoch, .. } => self.producer_fenced(note, id, *epoch),
                Fact::SendFailed { error: ErrorCode::INVALID_PRODUCER_EPOCH, records, topic } => {
                    self.written_in_an_old_epoch(note, topic, *records)
                }
                Fact::SendFailed { .. } => self.given_up(note, fact),
                Fact::GroupRebalancing { .. }
                | Fact::GroupGeneration { .. }
                | Fact::GroupAssigned { .. }
                | Fact::GroupEmpty { .. }
                | Fact::MemberJoined { .. }
                | Fact::MemberRemoved { .. }
                | Fact::LeftGroup { .. }
                | Fact::GroupTargeted { .. }
                | Fact::MemberEpoch { .. }
                | Fact::MemberFenced { .. }
                | Fact::PartitionsAssigned { .. }
                | Fact::PartitionsRevoked { .. }
                | Fact::PartitionsLost { .. } => self.group_changed(note, fact),
                Fact::CoordinatorLoaded { partition, groups: 1.., .. } => self.coordinator_moved(note, partition),
                Fact::Registry(RegistryFact::NotDeserialized { partition, offset, reason }) => {
                    self.not_deserialized(note, partition, *offset, reason)
                }
                Fact::Streams(fact @ crate::machine::StreamsFact::Restored { .. }) => self.restored(note, fact),
                Fact::SharePartition { group, partition, event: SharePartitionEvent::Records { first_offset, .. } } => {
                    self.shared(note, group, partition, *first_offset)
                }
                Fact::Processed { .. } => self.read_again(note, fact),
                Fact::OffsetReset { .. } => self.passed_over(note, fact),
                Fact::SegmentsDeleted { .. } | Fact::LogStartMoved { .. } => self.dropped(note, fact),
                _ => Vec::new(),
            },
        }
    }
}

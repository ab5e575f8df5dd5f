//! Why something happened.
//!
//! Two answers: the causes that a person would name, in order of time, and the messages that carried them, one caused by
//! the next. What did not happen (a heartbeat, a fetch, a poll) is a cause like any other, and names the setting behind it.
//!
//! Everything is worked out from the trace; the world is asked only for the values of settings.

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
mod silence;
mod streams;
#[cfg(test)]
mod tests;
mod transactions;
mod zookeeper;

pub(in crate::view) use commands::{command_words, fault_words};
pub use messages::Link;
pub(crate) use past::long;

use crate::base::{EventId, SimDuration, SimTime, TopicPartition};
use crate::machine::{Fact, RegistryFact};
use crate::sim::{TraceEvent, World};
use crate::wire::ErrorCode;
use messages::Messages;
use past::{Notes, Past, What};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// Why something happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Why {
    /// The event that was asked about.
    pub id: EventId,
    /// The causes that a person would name, in order of time; the last one is the event itself. There are none where
    /// only messages led to it.
    pub causes: Vec<Cause>,
    /// The messages and commands that led to it, the nearest first; the event itself is among them if it is one.
    pub links: Vec<Link>,
    /// Whether the chain of messages goes further back than is shown.
    pub more: bool,
    /// The last command before the event, when the chain of messages does not end in one.
    pub before: Option<(SimTime, Arc<str>)>,
}

/// One of the causes of something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The event to look at. For something that did not happen: the last time that it did.
    pub id: EventId,
    /// The moment to look at.
    pub at: SimTime,
    /// What kind of cause it is.
    pub kind: CauseKind,
    /// What happened, or did not, in a sentence.
    pub text: String,
    /// The setting behind it.
    pub setting: Option<Setting>,
}

/// Kinds of causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CauseKind {
    /// Somebody gave a command.
    Command,
    /// Something did not happen for so long.
    Missing(SimDuration),
    /// Something happened.
    Event,
    /// What was asked about.
    Outcome,
}

impl CauseKind {
    /// Its name in a style sheet.
    pub fn word(self) -> &'static str {
        match self {
            Self::Command => "command",
            Self::Missing(_) => "missing",
            Self::Event => "",
            Self::Outcome => "outcome",
        }
    }
}

/// A setting of Kafka's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// Its name.
    pub name: Arc<str>,
    /// The value that was in force, where it is known.
    pub value: Option<Arc<str>>,
}

/// `acks=1`, or the name alone.
impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{}={value}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

/// What somebody asks about: the last thing that happened to it is explained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum About {
    /// This event.
    Event(EventId),
    /// The leader of a partition, and its epoch.
    Leader(TopicPartition),
    /// The in-sync replicas of a partition.
    Isr(TopicPartition),
    /// A record: why it is lost, cut off, or was acknowledged late.
    Record(TopicPartition, i64),
    /// The last refused write to a partition.
    Refusal(TopicPartition),
    /// A broker: why it is out of service, or back.
    Broker(i32),
    /// The active controller.
    Controller,
    /// A topic: why it is there, or could not be created.
    Topic(Arc<str>),
    /// A group: who has which partitions.
    Group(Arc<str>),
    /// The broker that coordinates a group.
    Coordinator(Arc<str>),
    /// Records that a group read a second time.
    ReadTwice(Arc<str>),
    /// Records that a group never read.
    NeverRead(Arc<str>),
    /// A client, by its name.
    Client(Arc<str>),
    /// What a consumer got since it last began to read, by its name.
    Received(Arc<str>),
    /// Where a record stands: how it came there.
    Written(TopicPartition, i64),
    /// What a producer last wrote, by its name: how it came to its partition, and in whose company.
    Sent(Arc<str>),
    /// The last task that an instance of a Streams application has restored.
    Restored(Arc<str>),
}

impl About {
    /// The first lost record that the text of an `acked-lost` breach names.
    pub fn loss(breach: &str) -> Option<Self> {
        let (tp, rest) = breach.split_once(" lost from ")?.1.split_once(" starting at offset ")?;
        format!("record({tp}, {})", rest.split([' ', ',']).next()?).parse().ok()
    }
}

/// As a script would ask: `leader(orders-0)`.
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

/// Reads what [`About`] is written as.
impl FromStr for About {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let unknown = || {
            format!(
                "`{text}` is nothing that has causes; `leader(orders-0)`, `isr(orders-0)`, `record(orders-0, 3)`, \
                `written(orders-0, 3)`, `refusal(orders-0)`, `broker(1)`, `controller()`, `topic(orders)`, `group(g)`, \
                `coordinator(g)`, `read-twice(g)`, `never-read(g)`, `client(c1)`, `sent(p1)` and `received(c1)` have"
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

/// What is kept of a history to explain it. It hears a trace from its start. Copies are cheap.
#[derive(Clone, Debug, Default)]
pub struct Causes {
    messages: Messages,
    notes: Notes,
}

impl Causes {
    /// Takes an event in; the first is the world's first.
    pub fn hear(&mut self, event: &TraceEvent) {
        self.messages.hear(event);
        self.notes.hear(event);
    }

    /// Why the last thing happened that is known about something. The values of settings are those of `world`, as they
    /// were then.
    pub fn explain(&self, about: &About, world: &World) -> Option<Why> {
        let past = Past { notes: &self.notes, messages: &self.messages, world };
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

impl Cause {
    fn new(id: EventId, at: SimTime, kind: CauseKind, text: impl Into<String>) -> Self {
        Self { id, at, kind, text: text.into(), setting: None }
    }

    fn with(self, setting: Setting) -> Self {
        Self { setting: Some(setting), ..self }
    }
}

impl Past<'_> {
    /// The causes of an event, itself the last; none of one that only messages explain.
    fn causes(&self, id: EventId) -> Vec<Cause> {
        let Some(note) = self.note(id) else { return Vec::new() };
        match &note.what {
            What::Command(_) => vec![self.commanded(note)],
            What::Ended => self.ended(note),
            What::Started => self.started(note),
            What::Committed(_) => Vec::new(),
            What::Fact(fact) => match &**fact {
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
                Fact::Processed { .. } => self.read_again(note, fact),
                Fact::OffsetReset { .. } => self.passed_over(note, fact),
                Fact::SegmentsDeleted { .. } | Fact::LogStartMoved { .. } => self.dropped(note, fact),
                _ => Vec::new(),
            },
        }
    }
}

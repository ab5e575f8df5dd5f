//! Explains why something happened.
//!
//! An explanation has two parts: the causes that a person would name, in time order, and the chain of messages that
//! carried them.
//!
//! The causes of a failover, a rebalance, or a stall come from the world's episodes. `grounds` follows them, and
//! `sentences` puts each event into words. The other modules tell the history of a record or a transaction from the trace.

mod commands;
mod compaction;
mod delivery;
mod explainer;
mod grounds;
mod messages;
mod reading;
mod records;
mod retention;
mod schemas;
mod sending;
mod sentences;
mod settings;
mod shares;
mod streams;
#[cfg(test)]
mod tests;
mod transactions;

pub use settings::setting_value_at;

use crate::base::reports::EpisodeSubject;
use crate::base::{EventId, TopicPartition};
use crate::machine::{Fact, RegistryFact, SharePartitionEvent};
use crate::sim::{TraceEvent, World};
use crate::wire::ErrorCode;
use explainer::{Explainer, PastEventKind, PastEvents};
use messages::MessageLog;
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
        let (first, second) = inside.split_once(',').map_or((inside, None), |(left, right)| (left, Some(right.trim())));
        let name = || Some(first).filter(|name| !name.is_empty() && second.is_none()).map(Arc::from);
        let partition = || {
            let (topic, partition) = first.trim().rsplit_once('-')?;
            Some(TopicPartition::new(topic, partition.parse().ok()?))
        };
        let only_partition = || partition().filter(|_| second.is_none());
        let record = || Some((partition()?, second?.parse().ok()?));
        let about = match word {
            "leader" => only_partition().map(Self::Leader),
            "isr" => only_partition().map(Self::Isr),
            "refusal" => only_partition().map(Self::Refusal),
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
    messages: MessageLog,
    events: PastEvents,
}

impl Causes {
    /// Records an event. Events must arrive in order, starting with the simulation's first.
    pub fn on_event(&mut self, event: &TraceEvent) {
        self.messages.on_event(event);
        self.events.on_event(event);
    }

    /// Records the `client.id` of the real client that sent or gets a message.
    pub(crate) fn name_real_client(&mut self, sent: EventId, client_id: Arc<str>) {
        self.messages.real_clients.insert(sent, client_id);
    }

    /// Explains the last known event of a subject. Settings come from `world`, with the values they had at the time.
    pub fn explain(&self, about: &About, world: &World) -> Option<Why> {
        let explainer = Explainer { past: &self.events, messages: &self.messages, world };
        let id = explainer.event_to_explain(about)?;
        let chain = self.messages.chain(id, |host| world.host_name(host).to_owned())?;
        let mut causes = explainer.explain_loss(id);
        if causes.is_empty() {
            causes = match about {
                About::Received(_) | About::Written(..) => explainer.explain_delivery(id),
                About::Sent(producer) => explainer.explain_send(id, producer),
                About::Coordinator(group) => explainer.explain_coordinator(id, group),
                About::Event(_) => {
                    [explainer.explain_event(id), Vec::from_iter(explainer.rejected_writes(id))].concat()
                }
                _ => explainer.explain_event(id),
            };
        }
        if let Some(last) = causes.last_mut() {
            last.kind = CauseKind::Outcome;
        }
        Some(Why { causes, ..chain })
    }

    pub(crate) fn explain_state(&self, subject: &EpisodeSubject, world: &World) -> Vec<Cause> {
        Explainer { past: &self.events, messages: &self.messages, world }.explain_state(subject)
    }
}

impl Explainer<'_> {
    /// Returns the causes of an event, ending with the event itself. It's empty if only the message chain explains the
    /// event.
    fn explain_event(&self, id: EventId) -> Vec<Cause> {
        let Some(event) = self.event(id) else { return Vec::new() };
        match &event.kind {
            PastEventKind::Command(_) => vec![self.command_cause(event)],
            PastEventKind::Exited | PastEventKind::Started => self.explain_decision(event),
            PastEventKind::MetadataCommitted(_) => Vec::new(),
            PastEventKind::Fact(fact) => match &**fact {
                Fact::Truncated { .. } => self.explain_truncation(event, fact),
                Fact::LogCleaned { .. } => self.explain_compaction(event, fact),
                Fact::Refused { .. } => self.explain_rejection(event, fact),
                Fact::Acknowledged { .. } => self.explain_late_ack(event, fact),
                Fact::TransactionTimedOut { id } => self.explain_transaction_timeout(event, id),
                Fact::ProducerFenced { id, epoch, .. } => self.explain_producer_fencing(event, id, *epoch),
                Fact::SendFailed { error: ErrorCode::INVALID_PRODUCER_EPOCH, records, topic } => {
                    self.explain_stale_epoch(event, topic, *records)
                }
                Fact::SendFailed { .. } => self.explain_send_failure(event, fact),
                Fact::Registry(RegistryFact::NotDeserialized { partition, offset, reason }) => {
                    self.explain_deserialization_failure(event, partition, *offset, reason)
                }
                Fact::Streams(fact @ crate::machine::StreamsFact::Restored { .. }) => self.explain_restore(event, fact),
                Fact::SharePartition { group, partition, event: SharePartitionEvent::Records { first_offset, .. } } => {
                    self.explain_share_deliveries(event, group, partition, *first_offset)
                }
                Fact::Processed { .. } => self.explain_reprocessing(event, fact),
                Fact::OffsetReset { .. } => self.explain_skip(event, fact),
                Fact::SegmentsDeleted { .. } | Fact::LogStartMoved { .. } => self.explain_deletion(event, fact),
                _ => self.explain_decision(event),
            },
        }
    }
}

//! Breakpoints: what somebody waits for, and noticing that it has happened.
//!
//! They read events and the world, and change neither. Whoever lets time pass shows them each turn, and stops at a hit.

use super::error::Error;
use super::evaluate::partitions;
use super::expression::{Expression, Value};
use crate::base::{EventId, OrdMap, TopicPartition};
use crate::machine::Fact;
use crate::sim::{TraceEvent, TraceKind, World};
use crate::wire::records;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The breakpoints that are no expression, each as its text and what it waits for.
pub const BREAKPOINTS: [(&str, &str); 5] = [
    ("isr shrinks", "a replica falls out of sync; a topic or partition may follow"),
    ("leader changes", "a partition gets another leader, or none; a topic or partition may follow"),
    ("group rebalances", "a group begins to rebalance; its name may follow"),
    ("law breaks", "one of Kafka's promises is broken; its name may follow"),
    ("key KEY is read", "a consumer gets a record with this key"),
];

/// Something to stop at. It is read from a short text, and printed as that.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Breakpoint {
    pub(super) text: String,
    pub(super) when: When,
}

/// What a breakpoint waits for. A name narrows it to one topic, partition, group or law.
#[derive(Clone, Debug)]
pub(super) enum When {
    IsrShrinks(Option<String>),
    LeaderChanges(Option<String>),
    GroupRebalances(Option<String>),
    LawBreaks(Option<String>),
    KeyIsRead(String),
    True(Box<Expression>),
}

/// What follows `break`.
#[derive(Clone, Debug, PartialEq)]
pub enum BreakCommand {
    /// `break when …`.
    Add(Breakpoint),
    /// `break list`.
    List,
    /// `break remove 2`, by its place in the list, from 1.
    Remove(usize),
    /// `break remove all`.
    RemoveAll,
}

/// A set of breakpoints, with what they must remember to notice a change.
#[derive(Clone, Debug, Default)]
pub struct Breakpoints {
    /// Each with whether its expression was true at the last look.
    all: Vec<(Breakpoint, bool)>,
    /// Leader and ISR of each partition: an event tells only the new ones.
    partitions: OrdMap<TopicPartition, Led>,
    broken_laws: Vec<String>,
    /// The first event that they have not seen.
    next_event: u64,
}

type Led = (Option<i32>, Vec<i32>);

/// A breakpoint's place in the set, the event, and the sentence.
type Noticed = (usize, Option<EventId>, String);

impl Breakpoint {
    /// Reads what follows `break when`.
    ///
    /// # Errors
    /// What is wrong with it, and where.
    pub fn parse(text: &str) -> Result<Self, Error> {
        super::grammar::breakpoint(text)
    }

    fn is_true(&self, world: &World) -> bool {
        let When::True(expression) = &self.when else { return false };
        let found = expression.evaluate(world);
        found.value == Value::Truth(true) && found.missing.is_empty()
    }

    /// Why it may wait for longer than somebody expects. A name may be misspelt, or still to come.
    fn warning(&self, world: &World) -> Option<String> {
        match &self.when {
            When::IsrShrinks(scope @ Some(name)) | When::LeaderChanges(scope @ Some(name)) => {
                let exists = partitions(world).iter().any(|tp| covers(scope, tp));
                (!exists).then(|| format!("There is no topic or partition {name} yet."))
            }
            When::GroupRebalances(Some(name)) => {
                let exists = world.group(name).is_some() || world.consumers().any(|(_, c)| c.group() == Some(name));
                (!exists).then(|| format!("There is no group {name} yet."))
            }
            When::True(_) if self.is_true(world) => Some("It is true now, and has to be false first.".into()),
            When::True(expression) => {
                expression.evaluate(world).missing.first().map(|(_, missing)| format!("So far: {missing}."))
            }
            _ => None,
        }
    }
}

impl Breakpoints {
    /// All of them, the oldest first.
    pub fn all(&self) -> impl Iterator<Item = &Breakpoint> {
        self.all.iter().map(|(breakpoint, _)| breakpoint)
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Replaces them all.
    pub fn set(&mut self, all: Vec<Breakpoint>, world: &World) {
        self.all = all.into_iter().map(|breakpoint| (breakpoint, false)).collect();
        self.reset(world);
    }

    /// Takes the world as it is: only what changes from here on is a hit. Needed after a jump in time.
    pub fn reset(&mut self, world: &World) {
        for (breakpoint, was_true) in &mut self.all {
            *was_true = breakpoint.is_true(world);
        }
        let led = |tp: TopicPartition| world.partition(&tp).map(|info| (tp, (info.leader, info.isr)));
        self.partitions = partitions(world).into_iter().filter_map(led).collect();
        self.broken_laws = world.laws().into_iter().filter(|law| law.breach.is_some()).map(|law| law.name).collect();
        self.next_event = world.event_count();
    }

    /// Does a `break` command, and says what it did.
    ///
    /// # Errors
    /// When there is no such breakpoint to remove.
    pub fn command(&mut self, command: &BreakCommand, world: &World) -> Result<String, String> {
        match command {
            BreakCommand::Add(new) => {
                let known = self.all().position(|breakpoint| breakpoint == new);
                if known.is_none() {
                    self.all.push((new.clone(), false));
                    self.reset(world);
                }
                let warning = new.warning(world).map(|warning| format!(" {warning}")).unwrap_or_default();
                Ok(format!("Breakpoint {}: {new}.{warning}", known.map_or(self.all.len(), |index| index + 1)))
            }
            BreakCommand::List if self.is_empty() => Ok("No breakpoints. `break when leader changes` sets one.".into()),
            BreakCommand::List => {
                Ok(self.all().zip(1..).map(|(one, n)| format!("{n}  {one}")).collect::<Vec<_>>().join("\n"))
            }
            BreakCommand::Remove(number) if (1..=self.all.len()).contains(number) => {
                Ok(format!("Removed breakpoint {number}: {}.", self.all.remove(number - 1).0))
            }
            BreakCommand::Remove(number) => Err(format!("no breakpoint {number}; `break list` shows their numbers")),
            BreakCommand::RemoveAll => {
                self.all.clear();
                Ok("Removed all breakpoints.".into())
            }
        }
    }

    /// Looks at the events of a turn and at the world after it. It passes over events that it has seen.
    pub fn look(&mut self, events: &[TraceEvent], world: &World) -> Option<Hit> {
        if self.is_empty() {
            return None;
        }
        let mut noticed = Vec::new();
        for event in &events[events.partition_point(|event| event.id.0 < self.next_event)..] {
            self.look_at_event(event, world, &mut noticed);
        }
        self.next_event = world.event_count();
        self.look_at_laws(world, &mut noticed);
        for (index, (breakpoint, was_true)) in self.all.iter_mut().enumerate() {
            let is_true = breakpoint.is_true(world);
            if let (false, true, When::True(it)) = (std::mem::replace(was_true, is_true), is_true, &breakpoint.when) {
                noticed.push((index, None, format!("{} has become true: {}.", it.text, it.findings(world))));
            }
        }
        let (index, event, _) = noticed.first()?;
        let (breakpoint, sentence) = (self.all[*index].0.clone(), self.sentence(&noticed));
        Some(Hit { at: world.now(), steps: world.steps(), event: *event, breakpoint, sentence })
    }

    /// The first thing that each breakpoint noticed: one crash changes many partitions in a step.
    fn sentence(&self, noticed: &[Noticed]) -> String {
        let of = |index: usize| {
            let mut own = noticed.iter().filter(|one| one.0 == index);
            let (_, _, first) = own.next()?;
            Some(match own.count() {
                0 => first.clone(),
                more => format!("{first} ({more} more like it.)"),
            })
        };
        let mut sentences: Vec<String> = (0..self.all.len()).filter_map(of).collect();
        sentences.dedup();
        sentences.join(" ")
    }

    fn look_at_event(&mut self, event: &TraceEvent, world: &World, noticed: &mut Vec<Noticed>) {
        let TraceKind::Fact(fact) = &event.kind else { return };
        let before = match fact {
            Fact::PartitionChanged { partition, leader, isr, partition_epoch, .. } => {
                // At epoch 0 it is new, though a deleted topic may have had its name.
                self.partitions.insert(partition.clone(), (*leader, isr.clone())).filter(|_| *partition_epoch > 0)
            }
            _ => None,
        };
        let host = event.host.map_or("", |host| world.host_name(host));
        for (index, breakpoint) in self.all().enumerate() {
            let sentence = breakpoint.when.notices(fact, before.as_ref(), host, world);
            noticed.extend(sentence.map(|sentence| (index, Some(event.id), sentence)));
        }
    }

    fn look_at_laws(&mut self, world: &World, noticed: &mut Vec<Noticed>) {
        if !self.all().any(|one| matches!(one.when, When::LawBreaks(_))) || world.laws_hold() {
            return;
        }
        for law in world.laws() {
            let Some(breach) = law.breach.filter(|_| !self.broken_laws.contains(&law.name)) else { continue };
            let waits = |one: &Breakpoint| matches!(&one.when, When::LawBreaks(name) if is_meant(name, &law.name));
            let sentence = format!("The law {} broke: {}.", law.name, breach.what);
            noticed.extend(self.all().position(waits).map(|index| (index, Some(breach.event), sentence)));
            self.broken_laws.push(law.name);
        }
    }
}

impl When {
    /// A fact of `host` in a sentence, if it is what this waits for.
    fn notices(&self, fact: &Fact, before: Option<&Led>, host: &str, world: &World) -> Option<String> {
        let set = |ids: &[i32]| Value::Set(ids.iter().map(|id| Value::Number(i64::from(*id))).collect());
        let broker = |id: &Option<i32>| id.map_or("none".into(), |id| format!("broker {id}"));
        match (self, fact) {
            (Self::IsrShrinks(scope), Fact::PartitionChanged { partition, isr, .. }) if covers(scope, partition) => {
                let (_, old) = before.filter(|(_, old)| old.len() > isr.len())?;
                Some(format!("The ISR of {partition} shrank from {} to {}.", set(old), set(isr)))
            }
            (Self::LeaderChanges(scope), Fact::PartitionChanged { partition, leader, .. }) => {
                let (old, _) = before.filter(|(old, _)| old != leader && covers(scope, partition))?;
                Some(format!("The leader of {partition} changed from {} to {}.", broker(old), broker(leader)))
            }
            (Self::GroupRebalances(name), Fact::GroupRebalancing { group, reason, .. }) if is_meant(name, group) => {
                Some(format!("Group {group} rebalances: {}.", reason.trim_end_matches('.')))
            }
            (Self::GroupRebalances(name), Fact::GroupTargeted { group, epoch, .. }) if is_meant(name, group) => {
                Some(format!("Group {group} rebalances: its coordinator has made the assignment of epoch {epoch}."))
            }
            (Self::KeyIsRead(key), Fact::Polled { partition, first_offset, last_offset, .. }) => {
                let offset = offset_of_key(world, partition, (*first_offset, *last_offset), key)?;
                Some(format!("The key {key} was read by {host}, at offset {offset} of {partition}."))
            }
            _ => None,
        }
    }
}

fn is_meant(wanted: &Option<String>, name: &str) -> bool {
    wanted.as_deref().is_none_or(|wanted| wanted == name)
}

/// Kafka's own topics count only when they are named: their fifty partitions would drown the others.
fn covers(scope: &Option<String>, tp: &TopicPartition) -> bool {
    scope.as_ref().map_or(!tp.topic.starts_with("__"), |name| **name == *tp.topic || *name == tp.to_string())
}

/// The first record with a key among those of a poll. The event has only offsets, so the keys come from a log.
fn offset_of_key(world: &World, tp: &TopicPartition, (first, last): (i64, i64), key: &str) -> Option<i64> {
    let info = world.partition(tp)?;
    let mut logs = info.leader.iter().chain(&info.replicas).filter_map(|broker| world.replica(*broker, tp));
    let batches = logs.find(|log| log.log_end_offset() > last)?.batches_from(first);
    let batches = batches.take_while(|batch| batch.base_offset <= last);
    let mut all = batches.flat_map(|batch| records::decode(&batch.bytes).unwrap_or_default());
    all.find(|(offset, record)| (first..=last).contains(offset) && record.key.as_deref() == Some(key.as_bytes()))
        .map(|(offset, _)| offset)
}

impl PartialEq for Breakpoint {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl fmt::Display for Breakpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl From<Breakpoint> for String {
    fn from(breakpoint: Breakpoint) -> Self {
        breakpoint.text
    }
}

impl TryFrom<String> for Breakpoint {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        Self::parse(&text)
    }
}

/// A breakpoint that was hit.
pub type Hit = crate::base::reports::Hit<Breakpoint>;

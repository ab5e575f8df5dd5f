//! Breakpoints: conditions that stop the simulation, and the logic that detects them.
//!
//! Breakpoints read events and the `World` but must never change either. The caller that advances time checks them
//! after every turn and stops on a hit.

use super::error::Error;
use super::expression::{Expression, Value};
use crate::base::{EventId, OrdMap, TopicPartition};
use crate::machine::Fact;
use crate::sim::{TraceEvent, TraceKind, World};
use crate::wire::records;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The built-in breakpoints, each with its syntax and description. Any predicate also works as a breakpoint.
pub const BREAKPOINTS: [(&str, &str); 5] = [
    ("isr shrinks", "a replica drops out of the ISR (optionally, add a topic or partition)"),
    ("leader changes", "a partition changes or loses its leader (optionally, add a topic or partition)"),
    ("group rebalances", "a group starts rebalancing (optionally, add a group name)"),
    ("law breaks", "a guarantee is broken (optionally, add its name)"),
    ("key KEY is read", "a consumer receives a record with this key"),
];

/// A condition to stop on. It's displayed and serialized as its source text.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Breakpoint {
    pub(super) text: String,
    pub(super) when: BreakTrigger,
}

/// A breakpoint's trigger. The optional name limits it to one topic, partition, group, or guarantee.
#[derive(Clone, Debug)]
pub(super) enum BreakTrigger {
    IsrShrinks(Option<String>),
    LeaderChanges(Option<String>),
    GroupRebalances(Option<String>),
    GuaranteeBreaks(Option<String>),
    KeyIsRead(String),
    True(Box<Expression>),
}

/// A `break` subcommand.
#[derive(Clone, Debug, PartialEq)]
pub enum BreakCommand {
    /// `break when …`.
    Add(Breakpoint),
    /// `break list`.
    List,
    /// `break remove 2`. Breakpoints are numbered from 1.
    Remove(usize),
    /// `break remove all`.
    RemoveAll,
}

/// A set of breakpoints, plus the state needed to detect changes.
#[derive(Clone, Debug, Default)]
pub struct Breakpoints {
    /// Each breakpoint, and whether its expression was true at the last check.
    entries: Vec<(Breakpoint, bool)>,
    /// The last known leader and ISR of each partition. Events only carry the new values.
    partitions: OrdMap<TopicPartition, PartitionLeadership>,
    broken_guarantees: Vec<String>,
    /// The ID of the first event that hasn't been checked.
    next_event: u64,
}

type PartitionLeadership = (Option<i32>, Vec<i32>);

/// A triggered breakpoint's index, the triggering event, and a description.
type Triggered = (usize, Option<EventId>, String);

impl Breakpoint {
    /// Parses the text after `break when`.
    ///
    /// # Errors
    /// Fails if `text` isn't a valid breakpoint.
    pub fn parse(text: &str) -> Result<Self, Error> {
        super::grammar::breakpoint(text)
    }

    fn is_true(&self, world: &World) -> bool {
        let BreakTrigger::True(expression) = &self.when else { return false };
        let evaluated = expression.evaluate(world);
        evaluated.value == Value::Truth(true) && evaluated.missing.is_empty()
    }

    /// Explains why the breakpoint might not trigger as soon as expected. An unknown name is only a warning, because it
    /// may be created later.
    fn warning(&self, world: &World) -> Option<String> {
        match &self.when {
            BreakTrigger::IsrShrinks(scope @ Some(name)) | BreakTrigger::LeaderChanges(scope @ Some(name)) => {
                let exists = world.all_partitions().iter().any(|tp| is_in_scope(scope, tp));
                (!exists).then(|| format!("No topic or partition named {name} exists yet."))
            }
            BreakTrigger::GroupRebalances(Some(name)) => {
                (!world.group_exists(name)).then(|| format!("No group named {name} exists yet."))
            }
            BreakTrigger::True(_) if self.is_true(world) => {
                Some("It's already true, so it must become false before it can trigger.".into())
            }
            BreakTrigger::True(expression) => {
                expression.evaluate(world).missing.first().map(|(_, missing)| format!("Right now, {missing}."))
            }
            _ => None,
        }
    }
}

impl Breakpoints {
    /// Returns all breakpoints, oldest first.
    pub fn all(&self) -> impl Iterator<Item = &Breakpoint> {
        self.entries.iter().map(|(breakpoint, _)| breakpoint)
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Replaces all breakpoints.
    pub fn set(&mut self, breakpoints: Vec<Breakpoint>, world: &World) {
        self.entries = breakpoints.into_iter().map(|breakpoint| (breakpoint, false)).collect();
        self.reset(world);
    }

    /// Takes the current state as the baseline, so only later changes trigger a hit. Call this after jumping in time.
    pub fn reset(&mut self, world: &World) {
        for (breakpoint, was_true) in &mut self.entries {
            *was_true = breakpoint.is_true(world);
        }
        let leadership = |tp: TopicPartition| world.partition(&tp).map(|info| (tp, (info.leader, info.isr)));
        self.partitions = world.all_partitions().into_iter().filter_map(leadership).collect();
        self.broken_guarantees = world
            .guarantees()
            .into_iter()
            .filter(|guarantee| guarantee.breach.is_some())
            .map(|guarantee| guarantee.name)
            .collect();
        self.next_event = world.event_count();
    }

    /// Runs a `break` command and returns the text to print.
    ///
    /// # Errors
    /// Fails if the breakpoint to remove doesn't exist.
    pub fn command(&mut self, command: &BreakCommand, world: &World) -> Result<String, String> {
        match command {
            BreakCommand::Add(new) => {
                let existing_index = self.all().position(|breakpoint| breakpoint == new);
                if existing_index.is_none() {
                    self.entries.push((new.clone(), false));
                    self.reset(world);
                }
                let warning = new.warning(world).map(|warning| format!(" {warning}")).unwrap_or_default();
                Ok(format!(
                    "Breakpoint {}: {new}.{warning}",
                    existing_index.map_or(self.entries.len(), |index| index + 1)
                ))
            }
            BreakCommand::List if self.is_empty() => {
                Ok("No breakpoints are set. Try `break when leader changes`.".into())
            }
            BreakCommand::List => Ok(self
                .all()
                .zip(1..)
                .map(|(breakpoint, n)| format!("{n}  {breakpoint}"))
                .collect::<Vec<_>>()
                .join("\n")),
            BreakCommand::Remove(number) if (1..=self.entries.len()).contains(number) => {
                Ok(format!("Removed breakpoint {number}: {}.", self.entries.remove(number - 1).0))
            }
            BreakCommand::Remove(number) => {
                Err(format!("unknown breakpoint {number}: use `break list` to see their numbers"))
            }
            BreakCommand::RemoveAll => {
                self.entries.clear();
                Ok("Removed all breakpoints.".into())
            }
        }
    }

    /// Checks a turn's events and the resulting state for a hit. Skips events that it has already seen.
    pub fn check(&mut self, events: &[TraceEvent], world: &World) -> Option<Hit> {
        if self.is_empty() {
            return None;
        }
        let mut triggered = Vec::new();
        for event in &events[events.partition_point(|event| event.id.0 < self.next_event)..] {
            self.check_event(event, world, &mut triggered);
        }
        self.next_event = world.event_count();
        self.check_guarantees(world, &mut triggered);
        for (index, (breakpoint, was_true)) in self.entries.iter_mut().enumerate() {
            let is_true = breakpoint.is_true(world);
            if let (false, true, BreakTrigger::True(expression)) =
                (std::mem::replace(was_true, is_true), is_true, &breakpoint.when)
            {
                triggered.push((
                    index,
                    None,
                    format!("{} became true: {}.", expression.text, expression.findings(world)),
                ));
            }
        }
        let (index, event, _) = triggered.first()?;
        let (breakpoint, sentence) = (self.entries[*index].0.clone(), self.describe_hits(&triggered));
        Some(Hit { at: world.now(), steps: world.steps(), event: *event, breakpoint, sentence })
    }

    /// Describes only the first trigger of each breakpoint, because one crash can change many partitions in a single
    /// step.
    fn describe_hits(&self, triggered: &[Triggered]) -> String {
        let describe = |index: usize| {
            let mut hits = triggered.iter().filter(|hit| hit.0 == index);
            let (_, _, first) = hits.next()?;
            Some(match hits.count() {
                0 => first.clone(),
                more => format!("{first} ({more} more like it.)"),
            })
        };
        let mut sentences: Vec<String> = (0..self.entries.len()).filter_map(describe).collect();
        sentences.dedup();
        sentences.join(" ")
    }

    fn check_event(&mut self, event: &TraceEvent, world: &World, triggered: &mut Vec<Triggered>) {
        let TraceKind::Fact(fact) = &event.kind else { return };
        let before = match fact {
            Fact::PartitionChanged { partition, leader, isr, partition_epoch, .. } => {
                // Epoch 0 means a new partition, even if a deleted topic had the same name.
                self.partitions.insert(partition.clone(), (*leader, isr.clone())).filter(|_| *partition_epoch > 0)
            }
            _ => None,
        };
        let host = event.host.map_or("", |host| world.host_name(host));
        for (index, breakpoint) in self.all().enumerate() {
            let sentence = breakpoint.when.describe_match(fact, before.as_ref(), host, world);
            triggered.extend(sentence.map(|sentence| (index, Some(event.id), sentence)));
        }
    }

    fn check_guarantees(&mut self, world: &World, triggered: &mut Vec<Triggered>) {
        if !self.all().any(|breakpoint| matches!(breakpoint.when, BreakTrigger::GuaranteeBreaks(_)))
            || world.guarantees_hold()
        {
            return;
        }
        for guarantee in world.guarantees() {
            let Some(breach) = guarantee.breach.filter(|_| !self.broken_guarantees.contains(&guarantee.name)) else {
                continue;
            };
            let watches = |breakpoint: &Breakpoint| matches!(&breakpoint.when, BreakTrigger::GuaranteeBreaks(name) if matches_filter(name, &guarantee.name));
            let sentence = format!("The {} guarantee was broken: {}.", guarantee.name, breach.what);
            triggered.extend(self.all().position(watches).map(|index| (index, Some(breach.event), sentence)));
            self.broken_guarantees.push(guarantee.name);
        }
    }
}

impl BreakTrigger {
    /// Describes a fact from `host` if it triggers this breakpoint.
    fn describe_match(
        &self,
        fact: &Fact,
        before: Option<&PartitionLeadership>,
        host: &str,
        world: &World,
    ) -> Option<String> {
        let set = |ids: &[i32]| Value::Set(ids.iter().map(|id| Value::Number(i64::from(*id))).collect());
        let broker = |id: &Option<i32>| id.map_or("none".into(), |id| format!("broker {id}"));
        match (self, fact) {
            (Self::IsrShrinks(scope), Fact::PartitionChanged { partition, isr, .. })
                if is_in_scope(scope, partition) =>
            {
                let (_, old) = before.filter(|(_, old)| old.len() > isr.len())?;
                Some(format!("The ISR of {partition} shrank from {} to {}.", set(old), set(isr)))
            }
            (Self::LeaderChanges(scope), Fact::PartitionChanged { partition, leader, .. }) => {
                let (old, _) = before.filter(|(old, _)| old != leader && is_in_scope(scope, partition))?;
                Some(format!("The leader of {partition} changed from {} to {}.", broker(old), broker(leader)))
            }
            (Self::GroupRebalances(name), Fact::GroupRebalancing { group, reason, .. })
                if matches_filter(name, group) =>
            {
                Some(format!("Group {group} is rebalancing: {}.", reason.trim_end_matches('.')))
            }
            (Self::GroupRebalances(name), Fact::GroupTargeted { group, epoch, .. }) if matches_filter(name, group) => {
                Some(format!(
                    "Group {group} is rebalancing: its coordinator computed the assignment for epoch {epoch}."
                ))
            }
            (Self::KeyIsRead(key), Fact::Polled { partition, first_offset, last_offset, .. }) => {
                let offset = offset_of_key(world, partition, (*first_offset, *last_offset), key)?;
                Some(format!("Key {key} was read by {host} at offset {offset} of {partition}."))
            }
            _ => None,
        }
    }
}

fn matches_filter(filter: &Option<String>, name: &str) -> bool {
    filter.as_deref().is_none_or(|filter| filter == name)
}

/// Internal topics only match when named explicitly, because their 50 partitions would drown out the others.
fn is_in_scope(scope: &Option<String>, tp: &TopicPartition) -> bool {
    scope.as_ref().map_or(!tp.topic.starts_with("__"), |name| **name == *tp.topic || *name == tp.to_string())
}

/// Finds the first polled record with `key`. The event only has offsets, so the keys are read from a replica's log.
fn offset_of_key(world: &World, tp: &TopicPartition, (first, last): (i64, i64), key: &str) -> Option<i64> {
    let info = world.partition(tp)?;
    let mut logs = info.leader.iter().chain(&info.replicas).filter_map(|broker| world.replica(*broker, tp));
    let batches = logs.find(|log| log.log_end_offset() > last)?.batches_from(first);
    let batches = batches.take_while(|batch| batch.base_offset <= last);
    let mut decoded = batches.flat_map(|batch| records::decode(&batch.bytes).unwrap_or_default());
    decoded
        .find(|(offset, record)| (first..=last).contains(offset) && record.key.as_deref() == Some(key.as_bytes()))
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

pub type Hit = crate::base::reports::Hit<Breakpoint>;

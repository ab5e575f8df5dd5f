//! The metrics behind an incident's alert, charts, and customer impact. Each is read once per simulated second.

use super::unstored::Unstored;
use crate::base::reports::Unit;
use crate::base::{SimDuration, TopicPartition};
use crate::machine::Fact;
use crate::machine::reasons::Removal;
use crate::script::{Error, Expression, Kind, Position, Value};
use crate::sim::{TraceEvent, TraceKind, World, deployments, monitoring};
use std::collections::VecDeque;
use terrarium_watch::text::expression_at;

/// A record is late if it hasn't been processed after this many seconds.
const LATE_AFTER_SECS: usize = 60;

/// The seconds that a rate is averaged over, and that a latency is the peak of.
const WINDOW_SECS: usize = 10;

const MILLION: u64 = 1_000_000;

#[derive(Clone, Debug)]
enum Source {
    Lag(String),
    Processed(String),
    Late(String),
    Missing(String),
    Evicted(String),
    Duplicates(String),
    Written(String),
    Failed(String),
    Delayed(String),
    Latency(String),
    Expression(Expression),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Window {
    Latest,
    Peak,
    PerSecond,
    PerMinute,
}

/// A metric and its readings so far.
#[derive(Clone, Debug)]
pub(super) struct Metric {
    pub(super) label: String,
    pub(super) at: Position,
    pub(super) unit: Unit,
    /// For a total of failed records: how many of the producer's records have been saved.
    pub(super) saved: Option<u64>,
    source: Source,
    window: Window,
    readings: Vec<Option<u64>>,
    /// What only this metric counts: evictions, or millionths of the records that a producer had to turn away.
    tally: u64,
    /// The recent high watermarks, oldest first, for counting late records.
    end_offsets: VecDeque<Vec<(TopicPartition, i64)>>,
}

/// Splits `name(argument)`.
fn split_call(text: &str) -> Option<(&str, &str)> {
    text.trim().strip_suffix(')')?.split_once('(')
}

impl Metric {
    pub(super) fn parse(label: &str, text: &str, at: Position) -> Result<Self, Error> {
        let (window, text) = match split_call(text) {
            Some(("per-second", inner)) => (Window::PerSecond, inner),
            Some(("per-minute", inner)) => (Window::PerMinute, inner),
            Some(("latency", _)) => (Window::Peak, text),
            _ => (Window::Latest, text),
        };
        let source = match split_call(text).filter(|(_, name)| !name.contains([',', '('])) {
            Some(("lag", group)) => Source::Lag(group.into()),
            Some(("processed", group)) => Source::Processed(group.into()),
            Some(("late", group)) => Source::Late(group.into()),
            Some(("duplicates", group)) => Source::Duplicates(group.into()),
            Some(("evicted", group)) => Source::Evicted(group.into()),
            Some(("missing", group)) => Source::Missing(group.into()),
            Some(("written", producer)) => Source::Written(producer.into()),
            Some(("failed", producer)) => Source::Failed(producer.into()),
            Some(("delayed", producer)) => Source::Delayed(producer.into()),
            Some(("latency", producer)) => Source::Latency(producer.into()),
            _ => Source::Expression(expression_at(text, at)?),
        };
        let unit = match &source {
            Source::Latency(_) => Unit::Time,
            Source::Expression(expression) if expression.kind() == Kind::Duration => Unit::Time,
            Source::Expression(expression) if !matches!(expression.kind(), Kind::Number | Kind::Set) => {
                return Err(Error::new(
                    at,
                    format!("invalid metric `{text}`: expected a number, a duration, or a set"),
                ));
            }
            _ if window == Window::PerSecond => Unit::Rate,
            _ => Unit::Count,
        };
        Ok(Self {
            label: label.into(),
            at,
            unit,
            saved: None,
            source,
            window,
            readings: Vec::new(),
            tally: 0,
            end_offsets: VecDeque::new(),
        })
    }

    /// Parses a threshold in this metric's unit.
    pub(super) fn threshold(&self, text: &str) -> Option<u64> {
        match self.unit {
            Unit::Time => text.parse::<SimDuration>().ok().map(|span| span.0),
            Unit::Rate => text.parse::<u32>().ok().map(|number| u64::from(number) * 1_000),
            Unit::Count | Unit::Records => text.parse::<u32>().ok().map(u64::from),
        }
    }

    /// Whether this metric can count the records that `other` counts.
    pub(super) fn includes(&self, other: &Self) -> bool {
        matches!(
            (&self.source, &other.source),
            (Source::Late(a), Source::Missing(b)) | (Source::Delayed(a), Source::Failed(b)) if a == b
        )
    }

    /// Whether it's a total of late or failed records, which no other cost covers.
    pub(super) fn counts_outage(&self) -> bool {
        self.window == Window::Latest && matches!(self.source, Source::Late(_) | Source::Failed(_) | Source::Delayed(_))
    }

    /// Takes a reading. `events` are those since the last one. With `unstored`, failures include those that a producer
    /// can't see.
    pub(super) fn sample(&mut self, world: &World, events: &[TraceEvent], unstored: Option<&Unstored>) {
        self.tally += match &self.source {
            Source::Failed(name) | Source::Delayed(name) => rejected_traffic(world, name).unwrap_or(0),
            Source::Evicted(group) => events.iter().filter(|event| is_eviction(event, group)).count() as u64,
            _ => 0,
        };
        let writes = |name: &str| {
            let host = world.host_named(&format!("producer {name}"))?;
            let mut totals = monitoring::writes(world, host);
            let hidden = unstored.map_or(0, |it| it.of(host));
            totals.failed += hidden;
            totals.acknowledged = totals.acknowledged.saturating_sub(hidden);
            Some(totals)
        };
        if let (Source::Failed(name), Window::Latest) = (&self.source, self.window) {
            self.saved = writes(name).map(|it| it.acknowledged);
        }
        // Once an application has changed its `group.id`, the old group's counters say nothing about it.
        let is_used = |group: &str| {
            deployments::group_instances(world, group).is_ok()
                || world.consumers().any(|(_, it)| it.group() == Some(group))
        };
        let partitions = |group: &str| {
            Some(monitoring::end_offsets(world, group)).filter(|offsets| !offsets.is_empty() && is_used(group))
        };
        let reading = match &self.source {
            Source::Lag(group) => monitoring::lag(world, group),
            Source::Missing(group) => partitions(group).map(|_| monitoring::missing(world, group)),
            Source::Duplicates(group) => is_used(group).then(|| world.duplicates(group)),
            Source::Processed(group) => partitions(group).map(|offsets| {
                let distinct = offsets.iter().map(|(tp, _)| monitoring::processed(world, group, tp, 0..i64::MAX));
                distinct.sum::<u64>() + world.duplicates(group)
            }),
            Source::Late(group) => partitions(group).map(|offsets| {
                self.end_offsets.push_back(offsets);
                let before = self.readings.iter().rev().flatten().next().unwrap_or(&0);
                before + newly_late(&mut self.end_offsets, world, group)
            }),
            Source::Evicted(group) => is_used(group).then_some(self.tally),
            Source::Written(name) => writes(name).map(|it| it.acknowledged),
            Source::Failed(name) => writes(name).map(|it| it.failed + self.tally / MILLION),
            // With `acks=0`, a producer never learns how long a write took.
            Source::Delayed(name) if has_no_acks(world, name) => None,
            Source::Delayed(name) => writes(name).map(|it| it.delayed + self.tally / MILLION),
            Source::Latency(name) => writes(name).and_then(|it| Some(it.latency?.0)),
            Source::Expression(expression) => match expression.evaluate(world).value {
                Value::Number(number) => Some(number.max(0) as u64),
                Value::Duration(span) => Some(span.0),
                Value::Set(members) => Some(members.len() as u64),
                _ => None,
            },
        };
        self.readings.push(reading);
    }

    /// Returns the value at a second, or `None` if there's no data.
    pub(super) fn value(&self, second: u32) -> Option<u64> {
        let second = second as usize;
        let latest = (*self.readings.get(second)?)?;
        let recent = |seconds: usize| self.readings[second.saturating_sub(seconds)..=second].iter().flatten();
        Some(match self.window {
            Window::Latest => latest,
            Window::Peak => *recent(WINDOW_SECS).max()?,
            Window::PerSecond => {
                latest.saturating_sub(*recent(WINDOW_SECS).next()?).saturating_mul(1_000) / WINDOW_SECS as u64
            }
            Window::PerMinute => latest.saturating_sub(*recent(60).next()?),
        })
    }
}

fn has_no_acks(world: &World, producer: &str) -> bool {
    world.upcoming_producer(producer).is_some_and(|producer| producer.config().acks == 0)
}

/// Returns how many of the records that have just reached their deadline are unprocessed.
fn newly_late(end_offsets: &mut VecDeque<Vec<(TopicPartition, i64)>>, world: &World, group: &str) -> u64 {
    if end_offsets.len() <= LATE_AFTER_SECS + 1 {
        return 0;
    }
    let earlier = end_offsets.pop_front().expect("the queue is full");
    let late = |(tp, end): &(TopicPartition, i64)| {
        let start = earlier.iter().find(|(other, _)| other == tp).map_or(*end, |it| it.1.min(*end));
        (end - start) as u64 - monitoring::processed(world, group, tp, start..*end)
    };
    end_offsets[0].iter().map(late).sum()
}

/// Returns a second of a producer's traffic, in millionths of a record, if it's closing or down. Customers don't wait for it.
fn rejected_traffic(world: &World, name: &str) -> Option<u64> {
    deployments::instances(world)
        .find(|it| it.name == name && (it.closing_since.is_some() || !world.is_running(it.host)))?;
    (MILLION * MILLION).checked_div(world.upcoming_producer(name)?.workload()?.interval?.0)
}

fn is_eviction(event: &TraceEvent, wanted: &str) -> bool {
    matches!(&event.kind, TraceKind::Fact(Fact::MemberRemoved { group, reason, .. }) if **group == *wanted && **reason != *Removal::Left.frozen())
}

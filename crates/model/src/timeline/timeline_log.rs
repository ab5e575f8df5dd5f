//! The history behind the timeline: marks for notable events, leadership changes, broker downtime, acknowledged writes,
//! and write outages.

use super::MarkDetail;
use super::writes::{Write, Writes};
use crate::base::{EventId, SimDuration, SimTime, Sort, SortedMap, TopicPartition};
use crate::scene::Health;
use crate::stage::Selection;
use crate::text::capitalize;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A notable event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    pub id: EventId,
    pub at: SimTime,
    pub kind: MarkKind,
    /// A one-sentence description, or a command as it was typed.
    pub text: String,
    /// The event's subject.
    pub about: Option<Selection>,
    /// The facts behind the text.
    pub detail: MarkDetail,
}

/// The kinds of marks, in ascending order of severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MarkKind {
    /// A command from the script or the user.
    Command,
    /// A command that repairs something.
    Repair,
    /// A command that injects a fault other than a crash.
    Fault,
    /// A log was compacted.
    Compacted,
    /// A schema subject has a new version.
    Registered,
    /// A partition deleted its oldest records.
    Dropped,
    /// An ISR grew.
    IsrGrows,
    /// A partition reassignment started.
    Moving,
    /// A partition reassignment finished or was canceled.
    Moved,
    /// A partition's records are being acknowledged again after an outage.
    Resumed,
    /// A transaction began or ended.
    Transaction,
    /// ZooKeeper has a new leader.
    ZooKeeperLeader,
    /// There's a new active controller.
    Controller,
    /// A broker was unfenced.
    Unfenced,
    /// A group started to rebalance.
    Rebalance,
    /// A group's members received their assignments.
    Assigned,
    /// A share group's lock on a record expired.
    LockExpired,
    /// A share group archived a record that was never accepted, or wrote it to the dead-letter queue.
    Archived,
    /// A transaction timed out and is being aborted.
    TransactionTimedOut,
    /// A schema was rejected, or a record didn't match its schema.
    WrongSchema,
    /// A producer was fenced by another one.
    ProducerFenced,
    /// An ISR shrank.
    IsrShrinks,
    /// A partition has a new leader.
    Election,
    /// A partition has a new leader that wasn't in the ISR.
    UncleanElection,
    /// A broker was fenced.
    Fenced,
    /// A broker took a log directory offline.
    LogDirFailed,
    /// A command crashed a process.
    Crash,
    /// A process exited after a fatal error.
    Halted,
    /// A partition has no leader.
    NoLeader,
    /// A log was truncated.
    Cut,
    /// A guarantee was violated.
    Broken,
}

impl MarkKind {
    /// Returns `true` if a command caused it, rather than the cluster.
    pub fn is_command(self) -> bool {
        matches!(self, Self::Command | Self::Repair | Self::Fault | Self::Crash)
    }
}

impl Mark {
    /// Returns `true` if its text contains `name` as a whole word.
    pub(crate) fn mentions(&self, name: &str) -> bool {
        // The name is capitalized at the start of a sentence.
        let (text, capitalized) = (&self.text, capitalize(name));
        text.match_indices(name).chain(text.match_indices(capitalized.as_str())).any(|(at, _)| {
            let is_boundary = |c: Option<char>| c.is_none_or(|c| !c.is_alphanumeric() && c != '-');
            is_boundary(text[..at].chars().next_back()) && is_boundary(text[at + name.len()..].chars().next())
        })
    }

    /// Returns `true` if it's about an internal topic.
    pub fn is_internal(&self) -> bool {
        self.about.as_ref().and_then(Selection::partition).is_some_and(|tp| crate::scene::is_system_topic(&tp.topic))
    }
}

/// A partition's leadership from a point in time onward.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leadership {
    /// The event that started it.
    pub id: EventId,
    pub at: SimTime,
    pub leader: Option<i32>,
    /// The leader epoch.
    pub epoch: i32,
    pub health: Health,
}

/// A broker's process started or stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessChange {
    pub id: EventId,
    pub at: SimTime,
    /// Whether it's running after the change.
    pub up: bool,
}

/// A group's assignment from a point in time onward.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The event that started it.
    pub id: EventId,
    pub at: SimTime,
    /// Each member's client and partitions. `None` during a rebalance, when members keep their old partitions until
    /// they learn about it.
    pub assigned: Option<Vec<(Arc<str>, Vec<TopicPartition>)>>,
}

/// The timeline data for a period of history. Every list is in chronological order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimelineDelta {
    pub marks: Vec<Mark>,
    pub leaderships: Vec<(TopicPartition, Leadership)>,
    pub processes: Vec<(i32, ProcessChange)>,
    pub assignments: Vec<(Arc<str>, Assignment)>,
    pub writes: Vec<(TopicPartition, Write)>,
    /// When the session's script finished, if that was in this period.
    pub ready: Option<SimTime>,
}

/// A period when a producer was trying to write to a partition, but nothing was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// The first acknowledgment after the outage.
    pub id: EventId,
    pub from: SimTime,
    /// When records were acknowledged again.
    pub to: SimTime,
    /// Whether a broker went down. If so, no producer could write. Otherwise, all that's known is that no write was
    /// acknowledged.
    pub broker_down: bool,
}

/// Events this close together look simultaneous to a person.
const SIMULTANEOUS_WINDOW: SimDuration = SimDuration::from_millis(40);

impl TimelineDelta {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The timeline data for a whole history, built from deltas. It ignores events that it has already seen, so replaying
/// a period doesn't change it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TimelineLog {
    marks: Vec<Mark>,
    leaderships: SortedMap<TopicPartition, Vec<Leadership>>,
    processes: SortedMap<i32, Vec<ProcessChange>>,
    assignments: SortedMap<Arc<str>, Vec<Assignment>>,
    writes: Writes,
    outages: SortedMap<TopicPartition, Vec<Outage>>,
    ready: SimTime,
    /// The ID of the first event that it hasn't seen.
    next_event_id: u64,
}

impl TimelineLog {
    /// Adds a delta's events.
    pub fn apply(&mut self, delta: TimelineDelta) {
        let from = EventId(self.next_event_id);
        let mut last = None;
        self.ready = delta.ready.unwrap_or(self.ready);
        for (tp, leadership) in delta.leaderships.into_iter().filter(|(_, leadership)| leadership.id >= from) {
            last = last.max(Some(leadership.id));
            self.leaderships.entry(tp).or_default().push(leadership);
        }
        for (broker, change) in delta.processes.into_iter().filter(|(_, change)| change.id >= from) {
            last = last.max(Some(change.id));
            self.processes.entry(broker).or_default().push(change);
        }
        for (group, assignment) in delta.assignments.into_iter().filter(|(_, assignment)| assignment.id >= from) {
            last = last.max(Some(assignment.id));
            self.assignments.entry(group).or_default().push(assignment);
        }
        for (tp, write) in delta.writes.into_iter().filter(|(_, write)| write.id >= from) {
            last = last.max(Some(write.id));
            self.writes.add(tp, write);
        }
        for mark in delta.marks.into_iter().filter(|mark| mark.id >= from) {
            last = last.max(Some(mark.id));
            self.record_outage(&mark);
            self.marks.push(mark);
        }
        if let Some(last) = last {
            self.next_event_id = last.0 + 1;
            self.marks.order_by_key(|mark| (mark.at, mark.id));
        }
    }

    /// Records the outage that a mark ends, if it ends one.
    fn record_outage(&mut self, mark: &Mark) {
        let (Some(Selection::Partition(tp)), MarkDetail::Resumed(_, from)) = (&mark.about, &mark.detail) else {
            return;
        };

        // Each producer has its own stall, but the partition's outage ends with the first write that gets through.
        let previous = self.outages(tp).last();
        if previous.is_some_and(|previous| *from < previous.to) {
            return;
        }

        let broker_down = self.processes.values().flatten().any(|it| !it.up && (*from..=mark.at).contains(&it.at));
        self.outages.entry(tp.clone()).or_default().push(Outage { id: mark.id, from: *from, to: mark.at, broker_down });
    }

    /// Removes and returns everything after the first `events` events, because the history has diverged there.
    pub fn cut(&mut self, events: u64) -> TimelineDelta {
        let from = EventId(events);
        let mut delta = TimelineDelta::default();
        let (kept, removed) = std::mem::take(&mut self.marks).into_iter().partition(|mark: &Mark| mark.id < from);
        self.marks = kept;
        delta.marks = removed;
        for outages in self.outages.values_mut() {
            outages.retain(|outage| outage.id < from);
        }
        self.outages.retain(|_, outages| !outages.is_empty());
        delta.writes = self.writes.cut(from);
        for (tp, leaderships) in self.leaderships.iter_mut() {
            let at = leaderships.partition_point(|leadership| leadership.id < from);
            delta.leaderships.extend(leaderships.split_off(at).into_iter().map(|leadership| (tp.clone(), leadership)));
        }
        for (broker, processes) in self.processes.iter_mut() {
            let at = processes.partition_point(|change| change.id < from);
            delta.processes.extend(processes.split_off(at).into_iter().map(|change| (*broker, change)));
        }
        for (group, assignments) in self.assignments.iter_mut() {
            let at = assignments.partition_point(|assignment| assignment.id < from);
            delta
                .assignments
                .extend(assignments.split_off(at).into_iter().map(|assignment| (group.clone(), assignment)));
        }
        self.assignments.retain(|_, assignments| !assignments.is_empty());
        self.leaderships.retain(|_, leaderships| !leaderships.is_empty());
        self.next_event_id = self.next_event_id.min(events);
        delta
    }

    /// Returns the whole history as one delta.
    pub fn whole(&self) -> TimelineDelta {
        TimelineDelta { ready: Some(self.ready), ..self.clone().cut(0) }
    }

    /// Returns all marks in chronological order.
    pub fn marks(&self) -> &[Mark] {
        &self.marks
    }

    /// Returns a partition's leadership changes in order.
    pub fn leaderships(&self, tp: &TopicPartition) -> &[Leadership] {
        self.leaderships.get(tp).map_or(&[], Vec::as_slice)
    }

    /// Returns each group's assignments in order.
    pub fn assignments(&self) -> impl Iterator<Item = (&Arc<str>, &[Assignment])> {
        self.assignments.iter().map(|(group, assignments)| (group, assignments.as_slice()))
    }

    /// Returns one group's assignments in order.
    pub fn assignments_of(&self, group: &str) -> &[Assignment] {
        self.assignments.get(group).map_or(&[], Vec::as_slice)
    }

    /// Returns a broker's process changes, oldest first.
    pub fn processes(&self, broker: i32) -> &[ProcessChange] {
        self.processes.get(&broker).map_or(&[], Vec::as_slice)
    }

    /// Returns the acknowledged writes.
    pub fn writes(&self) -> &Writes {
        &self.writes
    }

    /// Returns a partition's write outages in order.
    pub fn outages(&self, tp: &TopicPartition) -> &[Outage] {
        self.outages.get(tp).map_or(&[], Vec::as_slice)
    }

    /// Returns the time when the session's script finished, which is where the page opens.
    pub fn ready(&self) -> SimTime {
        self.ready
    }

    /// Returns the first mark after `now`, in microseconds.
    pub fn next_mark(&self, now: f64) -> Option<&Mark> {
        self.marks.iter().find(|mark| mark.at.0 as f64 > now)
    }

    /// Returns the last mark before `now`, in microseconds.
    pub fn previous_mark(&self, now: f64) -> Option<&Mark> {
        self.marks.iter().rev().find(|mark| (mark.at.0 as f64) < now)
    }

    /// Returns the times that a presentation stops at: faults, repairs, and their effects, from the end of the script
    /// onward.
    pub fn stops(&self) -> Vec<SimTime> {
        let marks = self.marks.iter().filter(|mark| mark.at >= self.ready && mark.kind != MarkKind::Command);
        let mut stops: Vec<SimTime> = marks.filter(|mark| !mark.is_internal()).map(|mark| mark.at).collect();
        stops.dedup_by(|next, last| next.since(*last) < SIMULTANEOUS_WINDOW);
        stops
    }

    /// Returns the last mark at or before `now` whose text contains `name` as a whole word.
    pub fn last_about(&self, name: &str, now: f64) -> Option<&Mark> {
        self.marks.iter().rev().find(|mark| mark.at.0 as f64 <= now && mark.mentions(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(id: u64, at: u64, text: &str) -> Mark {
        Mark {
            id: EventId(id),
            at: SimTime(at),
            kind: MarkKind::Election,
            text: text.into(),
            about: None,
            detail: crate::timeline::MarkDetail::None,
        }
    }

    fn leadership(id: u64) -> (TopicPartition, Leadership) {
        let (at, health) = (SimTime(id * 10), Health::Whole);
        (TopicPartition::new("orders", 0), Leadership { id: EventId(id), at, leader: Some(1), epoch: 0, health })
    }

    #[test]
    fn ignores_repeated_events_and_returns_what_is_cut() {
        let delta = TimelineDelta {
            marks: vec![mark(3, 30, "a"), mark(9, 90, "b")],
            leaderships: vec![leadership(2), leadership(9)],
            processes: vec![(1, ProcessChange { id: EventId(4), at: SimTime(40), up: false })],
            assignments: vec![("g".into(), Assignment { id: EventId(5), at: SimTime(50), assigned: None })],
            ..TimelineDelta::default()
        };
        let mut timeline = TimelineLog::default();
        timeline.apply(delta.clone());
        let expected = timeline.clone();
        timeline.apply(delta);
        assert_eq!(timeline, expected);
        let later = timeline.cut(4);
        assert_eq!(
            (timeline.marks().len(), later.marks.len(), later.leaderships.len(), later.processes.len()),
            (1, 1, 1, 1)
        );
        assert_eq!((timeline.assignments().count(), later.assignments.len()), (0, 1));
        timeline.apply(later);
        assert_eq!(timeline, expected);
        assert_eq!(timeline.next_mark(30.0).map(|m| m.id), Some(EventId(9)));
        assert_eq!(timeline.previous_mark(30.0), None);
    }

    #[test]
    fn finds_the_last_mark_that_mentions_a_whole_name() {
        let mut timeline = TimelineLog::default();
        let marks = vec![mark(1, 10, "Controller 101 fences broker 1: so."), mark(2, 20, "start broker 10")];
        timeline.apply(TimelineDelta { marks, ..TimelineDelta::default() });
        assert_eq!(timeline.last_about("broker 1", 99.0).map(|m| m.id), Some(EventId(1)));
        assert_eq!(timeline.last_about("broker 10", 15.0), None);
        assert_eq!(timeline.last_about("controller 101", 99.0).map(|m| m.id), Some(EventId(1)));
    }
}

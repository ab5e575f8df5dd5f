//! The history behind the timeline: marks for notable events, leadership changes, broker downtime, acknowledged writes,
//! and write outages.

use super::MarkDetail;
use super::writes::{Write, Writes};
use crate::base::{EventId, SimDuration, SimTime, Sort, SortedMap, TopicPartition};
use crate::scene::Health;
use crate::stage::Selection;
use crate::text::capital;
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
pub struct Chapter {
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

/// The shortest gap that counts as an outage.
const OUTAGE: SimDuration = SimDuration::from_secs(1);

/// Events this close together look simultaneous to a person.
const AT_ONCE: SimDuration = SimDuration::from_millis(40);

impl Chapter {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// The timeline data for a whole history, built from chapters. It ignores events that it has already seen, so replaying
/// a period doesn't change it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chronicle {
    marks: Vec<Mark>,
    leaderships: SortedMap<TopicPartition, Vec<Leadership>>,
    processes: SortedMap<i32, Vec<ProcessChange>>,
    assignments: SortedMap<Arc<str>, Vec<Assignment>>,
    writes: Writes,
    outages: SortedMap<TopicPartition, Vec<Outage>>,
    ready: SimTime,
    /// The ID of the first event that it hasn't seen.
    next: u64,
}

impl Chronicle {
    /// Adds a chapter.
    pub fn hear(&mut self, chapter: Chapter) {
        let from = EventId(self.next);
        let mut last = None;
        self.ready = chapter.ready.unwrap_or(self.ready);
        for mark in chapter.marks.into_iter().filter(|mark| mark.id >= from) {
            last = last.max(Some(mark.id));
            self.marks.push(mark);
        }
        for (tp, leadership) in chapter.leaderships.into_iter().filter(|(_, leadership)| leadership.id >= from) {
            last = last.max(Some(leadership.id));
            self.leaderships.entry(tp).or_default().push(leadership);
        }
        for (broker, change) in chapter.processes.into_iter().filter(|(_, change)| change.id >= from) {
            last = last.max(Some(change.id));
            self.processes.entry(broker).or_default().push(change);
        }
        for (group, assignment) in chapter.assignments.into_iter().filter(|(_, assignment)| assignment.id >= from) {
            last = last.max(Some(assignment.id));
            self.assignments.entry(group).or_default().push(assignment);
        }
        for (tp, write) in chapter.writes.into_iter().filter(|(_, write)| write.id >= from) {
            last = last.max(Some(write.id));
            self.wrote(tp, write);
        }
        if let Some(last) = last {
            self.next = last.0 + 1;
            self.marks.order_by_key(|mark| (mark.at, mark.id));
        }
    }

    /// Records a write, which may end an outage.
    fn wrote(&mut self, tp: TopicPartition, write: Write) {
        if let Some((from, broker_down)) = self.nothing_written(&tp, write.at) {
            let (id, at) = (write.id, write.at);
            let seconds = at.since(from).0 as f64 / 1e6;
            let text = format!("Writes to {tp} resumed after {seconds:.1} s.");
            let about = Some(Selection::Partition(tp.clone()));
            self.marks.push(Mark { id, at, kind: MarkKind::Resumed, text, about, detail: MarkDetail::None });
            self.outages.entry(tp.clone()).or_default().push(Outage { id, from, to: at, broker_down });
        }
        self.writes.add(tp, write);
    }

    /// Checks whether the write at `next` ends an outage: the gap was much longer than usual, and the leader or the ISR
    /// changed during it. Returns the outage's start, and whether a broker went down.
    fn nothing_written(&self, tp: &TopicPartition, next: SimTime) -> Option<(SimTime, bool)> {
        let (last, usual) = self.writes.rhythm(tp, next)?;
        let meanwhile = |at: SimTime| at > last && at <= next;
        if next.since(last) <= usual * 2 + OUTAGE || !self.leaderships(tp).iter().any(|change| meanwhile(change.at)) {
            return None;
        }
        let ended = self.processes.values().flatten().filter(|change| !change.up && meanwhile(change.at));
        let ended = ended.map(|change| change.at).min();
        let from = ended.unwrap_or(last);
        (next.since(from) > OUTAGE).then_some((from, ended.is_some()))
    }

    /// Removes and returns everything after the first `events` events, because the history has diverged there.
    pub fn cut(&mut self, events: u64) -> Chapter {
        let from = EventId(events);
        let mut out = Chapter::default();
        let (kept, gone) = std::mem::take(&mut self.marks).into_iter().partition(|mark: &Mark| mark.id < from);
        (self.marks, out.marks) = (kept, gone);
        // These are derived from the writes.
        out.marks.retain(|mark| mark.kind != MarkKind::Resumed);
        self.outages.values_mut().for_each(|all| all.retain(|outage| outage.id < from));
        self.outages.retain(|_, all| !all.is_empty());
        out.writes = self.writes.cut(from);
        for (tp, leaderships) in self.leaderships.iter_mut() {
            let at = leaderships.partition_point(|leadership| leadership.id < from);
            out.leaderships.extend(leaderships.split_off(at).into_iter().map(|leadership| (tp.clone(), leadership)));
        }
        for (broker, processes) in self.processes.iter_mut() {
            let at = processes.partition_point(|change| change.id < from);
            out.processes.extend(processes.split_off(at).into_iter().map(|change| (*broker, change)));
        }
        for (group, assignments) in self.assignments.iter_mut() {
            let at = assignments.partition_point(|assignment| assignment.id < from);
            out.assignments.extend(assignments.split_off(at).into_iter().map(|assignment| (group.clone(), assignment)));
        }
        self.assignments.retain(|_, assignments| !assignments.is_empty());
        self.leaderships.retain(|_, leaderships| !leaderships.is_empty());
        self.next = self.next.min(events);
        out
    }

    /// Returns the whole history as one chapter.
    pub fn whole(&self) -> Chapter {
        Chapter { ready: Some(self.ready), ..self.clone().cut(0) }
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
        let told = self.marks.iter().filter(|mark| mark.at >= self.ready && mark.kind != MarkKind::Command);
        let mut out: Vec<SimTime> = told.filter(|mark| !mark.is_internal()).map(|mark| mark.at).collect();
        out.dedup_by(|next, last| next.since(*last) < AT_ONCE);
        out
    }

    /// Returns the last mark at or before `now` whose text contains `name` as a whole word.
    pub fn last_about(&self, name: &str, now: f64) -> Option<&Mark> {
        // The name is capitalized at the start of a sentence.
        let capital = capital(name);
        let speaks = |text: &str| {
            text.match_indices(name).chain(text.match_indices(&capital)).any(|(at, _)| {
                let edge = |c: Option<char>| c.is_none_or(|c| !c.is_alphanumeric() && c != '-');
                edge(text[..at].chars().next_back()) && edge(text[at + name.len()..].chars().next())
            })
        };
        self.marks.iter().rev().find(|mark| mark.at.0 as f64 <= now && speaks(&mark.text))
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
        let chapter = Chapter {
            marks: vec![mark(3, 30, "a"), mark(9, 90, "b")],
            leaderships: vec![leadership(2), leadership(9)],
            processes: vec![(1, ProcessChange { id: EventId(4), at: SimTime(40), up: false })],
            assignments: vec![("g".into(), Assignment { id: EventId(5), at: SimTime(50), assigned: None })],
            ..Chapter::default()
        };
        let mut chronicle = Chronicle::default();
        chronicle.hear(chapter.clone());
        let whole = chronicle.clone();
        chronicle.hear(chapter);
        assert_eq!(chronicle, whole);
        let later = chronicle.cut(4);
        assert_eq!(
            (chronicle.marks().len(), later.marks.len(), later.leaderships.len(), later.processes.len()),
            (1, 1, 1, 1)
        );
        assert_eq!((chronicle.assignments().count(), later.assignments.len()), (0, 1));
        chronicle.hear(later);
        assert_eq!(chronicle, whole);
        assert_eq!(chronicle.next_mark(30.0).map(|m| m.id), Some(EventId(9)));
        assert_eq!(chronicle.previous_mark(30.0), None);
    }

    #[test]
    fn finds_the_last_mark_that_mentions_a_whole_name() {
        let mut chronicle = Chronicle::default();
        let marks = vec![mark(1, 10, "Controller 101 fences broker 1: so."), mark(2, 20, "start broker 10")];
        chronicle.hear(Chapter { marks, ..Chapter::default() });
        assert_eq!(chronicle.last_about("broker 1", 99.0).map(|m| m.id), Some(EventId(1)));
        assert_eq!(chronicle.last_about("broker 10", 15.0), None);
        assert_eq!(chronicle.last_about("controller 101", 99.0).map(|m| m.id), Some(EventId(1)));
    }
}

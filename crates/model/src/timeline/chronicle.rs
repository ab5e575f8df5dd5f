//! What a timeline shows of a history: marks of what is worth stopping at, who led what and when, when brokers were
//! down, when records were acknowledged, and when nobody could write.

use super::MarkDetail;
use super::writes::{Write, Writes};
use crate::base::{EventId, SimDuration, SimTime, Sort, SortedMap, TopicPartition};
use crate::scene::Health;
use crate::stage::Selection;
use crate::text::capital;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something worth stopping at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The event.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// What kind of thing.
    pub kind: MarkKind,
    /// What happened, in a sentence; a command as it was given.
    pub text: String,
    /// What it happened to.
    pub about: Option<Selection>,
    /// The facts behind the text.
    pub detail: MarkDetail,
}

/// The kinds of marks, the graver later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MarkKind {
    /// A command of the script or of somebody who typed it.
    Command,
    /// A command that repairs something.
    Repair,
    /// A command that breaks something, but for a crash.
    Fault,
    /// A log was compacted.
    Compacted,
    /// A subject has a new version.
    Registered,
    /// A partition has deleted its oldest records.
    Dropped,
    /// An ISR grew.
    IsrGrows,
    /// A partition begins to move to other brokers.
    Moving,
    /// A partition has moved, or stays after all.
    Moved,
    /// Records of a partition are acknowledged again after an outage.
    Resumed,
    /// A producer's transaction has begun, or is over.
    Transaction,
    /// ZooKeeper has another leader.
    ZooKeeperLeader,
    /// There is another active controller.
    Controller,
    /// A broker was let into service.
    Unfenced,
    /// A group is rebalanced.
    Rebalance,
    /// The members of a group have their partitions.
    Assigned,
    /// A transaction took too long, and is aborted.
    TransactionTimedOut,
    /// A schema was refused, or a record that does not fit one.
    WrongSchema,
    /// A producer was shut out by another.
    ProducerFenced,
    /// An ISR shrank.
    IsrShrinks,
    /// A partition has another leader.
    Election,
    /// A partition has a leader that was not in sync.
    UncleanElection,
    /// A broker was taken out of service.
    Fenced,
    /// A broker took a log directory offline.
    LogDirFailed,
    /// A process was crashed.
    Crash,
    /// A process ended by a fault of its own.
    Halted,
    /// A partition has no leader.
    NoLeader,
    /// A log was cut back.
    Cut,
    /// A law was broken.
    Broken,
}

impl MarkKind {
    /// Whether somebody did it, rather than the cluster.
    pub fn is_command(self) -> bool {
        matches!(self, Self::Command | Self::Repair | Self::Fault | Self::Crash)
    }
}

impl Mark {
    /// Whether it is about one of Kafka's own topics, whose affairs are no story.
    pub fn is_internal(&self) -> bool {
        self.about.as_ref().and_then(Selection::partition).is_some_and(|tp| crate::scene::is_system_topic(&tp.topic))
    }
}

/// How a partition was led from a moment on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leadership {
    /// The event that began it.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// The leader, if there was one.
    pub leader: Option<i32>,
    /// The leader's epoch.
    pub epoch: i32,
    /// How the partition was.
    pub health: Health,
}

/// A broker's process came or went.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessChange {
    /// The event.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// Whether it runs from here on.
    pub up: bool,
}

/// What a group's members have from a moment on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The event that began it.
    pub id: EventId,
    /// When.
    pub at: SimTime,
    /// Each member's client with its partitions; none while the group is rebalanced, and members have what they had until
    /// they hear of it.
    pub assigned: Option<Vec<(Arc<str>, Vec<TopicPartition>)>>,
}

/// A stretch of history, as a timeline shows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chapter {
    /// Marks, in order.
    pub marks: Vec<Mark>,
    /// Changes of partitions, in order.
    pub leaderships: Vec<(TopicPartition, Leadership)>,
    /// Brokers' processes that came or went, in order.
    pub processes: Vec<(i32, ProcessChange)>,
    /// What groups have assigned, in order.
    pub assignments: Vec<(Arc<str>, Assignment)>,
    /// Records that were acknowledged, in order.
    pub writes: Vec<(TopicPartition, Write)>,
    /// When the session's script was done, if that is in it.
    pub ready: Option<SimTime>,
}

/// A time in which nothing was written to a partition, though somebody wanted to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// The first acknowledgement after it.
    pub id: EventId,
    /// When it began.
    pub from: SimTime,
    /// When records were acknowledged again.
    pub to: SimTime,
    /// Whether a broker had gone down: then nobody could write; else nobody was told that anything was written.
    pub broker_down: bool,
}

/// Less is no outage.
const OUTAGE: SimDuration = SimDuration::from_secs(1);

/// What happens within so long is one moment to a person.
const AT_ONCE: SimDuration = SimDuration::from_millis(40);

impl Chapter {
    /// Whether there is nothing in it.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A whole history, as a timeline shows it: chapters put together. What it has heard once it does not hear again, so
/// that a stretch that is played a second time leaves it as it was.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chronicle {
    marks: Vec<Mark>,
    leaderships: SortedMap<TopicPartition, Vec<Leadership>>,
    processes: SortedMap<i32, Vec<ProcessChange>>,
    assignments: SortedMap<Arc<str>, Vec<Assignment>>,
    writes: Writes,
    outages: SortedMap<TopicPartition, Vec<Outage>>,
    ready: SimTime,
    /// The number of the first event that it has not heard.
    next: u64,
}

impl Chronicle {
    /// Takes a chapter in.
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

    /// Records were acknowledged: perhaps for the first time since nobody could write.
    fn wrote(&mut self, tp: TopicPartition, write: Write) {
        if let Some((from, broker_down)) = self.nothing_written(&tp, write.at) {
            let (id, at) = (write.id, write.at);
            let seconds = at.since(from).0 as f64 / 1e6;
            let text = format!("Records of {tp} are acknowledged again, for the first time in {seconds:.1} s.");
            let about = Some(Selection::Partition(tp.clone()));
            self.marks.push(Mark { id, at, kind: MarkKind::Resumed, text, about, detail: MarkDetail::None });
            self.outages.entry(tp.clone()).or_default().push(Outage { id, from, to: at, broker_down });
        }
        self.writes.add(tp, write);
    }

    /// Since when nothing was written to a partition until `next`, if its leader or its ISR changed meanwhile and it took much
    /// longer than usual; and whether a broker had gone down.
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

    /// Forgets what came after the first `events` events, and gives it: history goes another way from there.
    pub fn cut(&mut self, events: u64) -> Chapter {
        let from = EventId(events);
        let mut out = Chapter::default();
        let (kept, gone) = std::mem::take(&mut self.marks).into_iter().partition(|mark: &Mark| mark.id < from);
        (self.marks, out.marks) = (kept, gone);
        // These follow from the writes.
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

    /// All of it.
    pub fn whole(&self) -> Chapter {
        Chapter { ready: Some(self.ready), ..self.clone().cut(0) }
    }

    /// All marks, in the order of their times.
    pub fn marks(&self) -> &[Mark] {
        &self.marks
    }

    /// How a partition was led, in order.
    pub fn leaderships(&self, tp: &TopicPartition) -> &[Leadership] {
        self.leaderships.get(tp).map_or(&[], Vec::as_slice)
    }

    /// What each group's members had, in order.
    pub fn assignments(&self) -> impl Iterator<Item = (&Arc<str>, &[Assignment])> {
        self.assignments.iter().map(|(group, assignments)| (group, assignments.as_slice()))
    }

    /// What one group's members had, in order.
    pub fn assignments_of(&self, group: &str) -> &[Assignment] {
        self.assignments.get(group).map_or(&[], Vec::as_slice)
    }

    /// When a broker's process came and went, in order.
    pub fn processes(&self, broker: i32) -> &[ProcessChange] {
        self.processes.get(&broker).map_or(&[], Vec::as_slice)
    }

    /// When records were acknowledged.
    pub fn writes(&self) -> &Writes {
        &self.writes
    }

    /// When nothing was written to a partition though somebody wanted to, in order.
    pub fn outages(&self, tp: &TopicPartition) -> &[Outage] {
        self.outages.get(tp).map_or(&[], Vec::as_slice)
    }

    /// When the session's script was done: there the page opens.
    pub fn ready(&self) -> SimTime {
        self.ready
    }

    /// The first mark that is later than `now`, in microseconds.
    pub fn next_mark(&self, now: f64) -> Option<&Mark> {
        self.marks.iter().find(|mark| mark.at.0 as f64 > now)
    }

    /// The last mark that is earlier than `now`, in microseconds.
    pub fn previous_mark(&self, now: f64) -> Option<&Mark> {
        self.marks.iter().rev().find(|mark| (mark.at.0 as f64) < now)
    }

    /// The moments that a presentation stops at: what somebody broke or repaired, and what came of it. It begins when the
    /// script is done.
    pub fn stops(&self) -> Vec<SimTime> {
        let told = self.marks.iter().filter(|mark| mark.at >= self.ready && mark.kind != MarkKind::Command);
        let mut out: Vec<SimTime> = told.filter(|mark| !mark.is_internal()).map(|mark| mark.at).collect();
        out.dedup_by(|next, last| next.since(*last) < AT_ONCE);
        out
    }

    /// The last mark, no later than `now`, whose sentence speaks of `name` as a word.
    pub fn last_about(&self, name: &str, now: f64) -> Option<&Mark> {
        // A sentence may begin with it.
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
    fn what_is_heard_twice_is_kept_once_and_what_is_cut_comes_back() {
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
    fn what_was_last_said_of_a_thing_is_found_by_its_whole_name() {
        let mut chronicle = Chronicle::default();
        let marks = vec![mark(1, 10, "Controller 101 fences broker 1: so."), mark(2, 20, "start broker 10")];
        chronicle.hear(Chapter { marks, ..Chapter::default() });
        assert_eq!(chronicle.last_about("broker 1", 99.0).map(|m| m.id), Some(EventId(1)));
        assert_eq!(chronicle.last_about("broker 10", 15.0), None);
        assert_eq!(chronicle.last_about("controller 101", 99.0).map(|m| m.id), Some(EventId(1)));
    }
}

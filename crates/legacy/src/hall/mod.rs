//! The simplified view for presentations: one partition with its replicas, a group with its members, or a topic with
//! its clients.
//!
//! Anything that the audience doesn't need is left out. A note next to a row explains its state.

mod group;
mod outside;
mod pair;
mod topic;

use std::sync::Arc;
use terrarium_base::format::format_short_seconds;
use terrarium_base::{SimDuration, SimTime, Sort, TopicPartition};
use terrarium_model::presentation::{FALLING, Subject};
use terrarium_model::scene::{
    Cell, PacketView, PartitionView, Process, ProducerView, ReplicaStatus, Scene, Tone, Wait, WaitKind,
};
use terrarium_model::stage::Selection;
use terrarium_model::text::count;
use terrarium_model::timeline::{MarkKind, TimelineLog};
use topic::topic;

/// The maximum number of rows.
pub(super) const ROWS: usize = 5;

/// The number of records that fit in a row next to a note.
pub(super) const CELLS: i64 = 10;

/// The number that fit next to a group's members.
pub(super) const CELLS_OF_GROUP: i64 = 8;

/// The number that fit between producers and consumers, with room to show each record's content.
pub(super) const CELLS_OF_TOPIC: i64 = 7;

/// A presentation view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Hall {
    /// From top to bottom.
    pub rows: Vec<HallRow>,
    /// The producers, or the group's members.
    pub clients: Vec<HallClient>,
    /// The topic's consumers.
    pub readers: Vec<HallClient>,
    /// The number of records that fit in a row.
    pub cells: i64,
    /// The number of rows that didn't fit.
    pub more: usize,
    /// The messages in flight to or from a topic.
    pub flights: Vec<HallFlight>,
    pub shape: HallShape,
}

/// The layout of a presentation view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HallShape {
    /// The producer, and then the partition's replicas.
    #[default]
    Copies,
    /// The partitions, and then the group's members.
    Group,
    /// The producers, the partitions, and then the consumers.
    Topic,
}

/// Records in flight, or their acknowledgment.
#[derive(Clone, Debug, PartialEq)]
pub struct HallFlight {
    pub from: HallSpot,
    pub to: HallSpot,
    /// The fraction of the way traveled, from 0 to 1.
    pub part: f64,
    /// The first record's key.
    pub key: Option<Arc<str>>,
    /// The record's text, if a person wrote it.
    pub text: Option<Arc<str>>,
    /// The number of records, or 0 for an acknowledgment.
    pub records: u32,
}

/// One end of a message's path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HallSpot {
    /// An index into `Hall::clients`.
    Writer(usize),
    /// An index into `Hall::rows`.
    Row(usize),
    /// An index into `Hall::readers`.
    Reader(usize),
}

/// A position that one or more consumers are at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HallMark {
    /// The offset of the next record that they will read.
    pub offset: i64,
    pub names: Vec<Arc<str>>,
}

/// A broker with its replica, or a partition as its leader stores it.
#[derive(Clone, Debug, PartialEq)]
pub struct HallRow {
    pub of: Selection,
    /// The broker that hosts the replica.
    pub broker: Option<i32>,
    /// For example, `Broker 2` or `orders-0`.
    pub name: String,
    /// For example, `leader` or `down`.
    pub role: &'static str,
    /// `Tone::Bad` if its process is down.
    pub tone: Tone,
    /// The replica's log.
    pub tape: Option<HallTape>,
    /// Explains the row's state.
    pub note: Option<(String, Tone)>,
    /// The wait for its heartbeat, if that's overdue.
    pub wait: Option<Wait>,
}

/// A replica's log.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HallTape {
    /// The first offset that is shown.
    pub first: i64,
    pub leads: bool,
    /// Whether it was just elected.
    pub elected: bool,
    /// The leader epoch that its broker knows. `None` while the broker is starting, and in views that hide the leader.
    pub epoch: Option<i32>,
    /// The log end offset.
    pub end: i64,
    /// The visible records.
    pub records: Vec<Cell>,
    /// The records from this offset on will be truncated.
    pub doomed: Option<i64>,
    /// Acknowledged records that were lost.
    pub lost: Vec<Cell>,
    /// The group's committed offset.
    pub reads: Option<i64>,
    /// The positions of individual consumers.
    pub marks: Vec<HallMark>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct HallClient {
    /// Its host, if it has one in this scene.
    pub of: Option<Selection>,
    pub name: Arc<str>,
    /// Its status. Screen readers say this right after the name.
    pub does: String,
    pub tone: Tone,
    /// The rows that it writes to or reads from.
    pub rows: Vec<usize>,
    /// The wait for its heartbeat, if that's overdue.
    pub wait: Option<Wait>,
}

impl Hall {
    /// Builds the view of a subject at `now`, in microseconds. A topic view also shows the messages in `flights` that
    /// carry records.
    pub fn new(subject: &Subject, scene: &Scene, waits: &[Wait], flights: &[PacketView], now: f64) -> Self {
        match subject {
            Subject::Topic(name) => topic(name, scene, flights, now),
            Subject::Partition(tp) => partition(tp, scene, waits, now).unwrap_or_default(),
            Subject::Group(id) => {
                let none = || Self { shape: HallShape::Group, ..Self::default() };
                scene.groups.get(id).map_or_else(none, |it| group::group_view(id, it, scene, waits, now))
            }
        }
    }

    /// Scrolls each replica of `tp` that is too far behind to be visible to its own end, or to the records that it just
    /// lost.
    pub fn show_stragglers(&mut self, tp: &TopicPartition, scene: &Scene, now: f64) {
        for row in &mut self.rows {
            let (Some(broker), Some(shown)) = (row.broker, &row.tape) else { continue };
            // A replica catches up within milliseconds of its loss.
            let cut = scene.cuts.get(&(tp.clone(), broker)).filter(|cut| cut.lost > 0);
            let has_just_lost = cut.is_some_and(|cut| now < (cut.at + SimDuration::from_millis(500)).0 as f64);
            if shown.lost.is_empty() && (shown.records.is_empty() || has_just_lost) {
                let lost =
                    tape(tp, broker, scene, (0, i64::MAX), now).and_then(|all| Some(all.lost.last()?.offset + 1));
                let first = (lost.unwrap_or(shown.end) - CELLS).max(0);
                row.tape = tape(tp, broker, scene, (first, first + CELLS), now);
            }
        }
    }

    /// Shows the producer called `name` next to a partition's replicas, whether or not it is running.
    pub(crate) fn show_producer(&mut self, name: &Arc<str>, scene: &Scene) {
        if self.rows.is_empty() {
            return;
        }
        let leads = self.rows.iter().position(|row| row.role == "leader");
        self.clients = vec![scene.producers.get(name).map_or_else(|| absent(name), |view| writer(name, view, leads))];
    }

    /// Adds the clients that only `other` has, marked as not running, as far as there is room.
    pub(crate) fn add_clients_of(&mut self, other: &Self) {
        if self.rows.is_empty() {
            return;
        }
        for (own, others) in [(&mut self.clients, &other.clients), (&mut self.readers, &other.readers)] {
            for client in others {
                if own.len() < ROWS && own.iter().all(|known| known.name != client.name) {
                    own.push(absent(&client.name));
                }
            }
        }
    }

    /// Returns a one-sentence summary of the view while nothing is happening.
    pub fn headline(&self, name: &str) -> String {
        match self.shape {
            HallShape::Topic => topic::headline(name, self),
            HallShape::Group => group::headline(name, self),
            HallShape::Copies => self.who_leads(name),
        }
    }

    fn who_leads(&self, partition: &str) -> String {
        let name = terrarium_model::caption::name(partition);
        match self.rows.iter().find(|row| row.role == "leader") {
            None => format!("{name} has no leader."),
            Some(leader) if self.rows.len() == 1 => format!("{} leads {name}.", leader.name),
            Some(leader) => format!("{} leads {name}, and the others replicate it.", leader.name),
        }
    }

    /// Describes the view for screen readers.
    pub fn said(&self) -> String {
        if self.shape == HallShape::Topic {
            return topic::screen_reader_text(self);
        }
        let row = |row: &HallRow| {
            let role = if row.role.is_empty() { String::new() } else { format!(": {}", row.role) };
            let note = row.note.as_ref().map_or(String::new(), |(note, _)| format!(", {note}"));
            format!("{}{role}{note}", row.name)
        };
        let client = |client: &HallClient| format!("{} {}", client.name, client.does);
        self.rows.iter().map(row).chain(self.clients.iter().map(client)).collect::<Vec<_>>().join(". ")
    }
}

fn partition(tp: &TopicPartition, scene: &Scene, waits: &[Wait], now: f64) -> Option<Hall> {
    let view = scene.partitions.get(tp)?;
    let mut brokers = view.replicas.clone();
    brokers.order();
    let more = brokers.len().saturating_sub(ROWS);
    brokers.truncate(ROWS);
    let end = |id: &i32| scene.replicas.get(&(tp.clone(), *id)).map(|replica| replica.leo);
    let in_sync = view.isr.iter().filter(|id| scene.broker_process(**id).is_up()).filter_map(end);
    // Show the last records, but never scroll so far that an in-sync follower has nothing to show.
    let last = brokers.iter().filter_map(end).max().unwrap_or(0);
    let first = (last.min(in_sync.min().unwrap_or(last) + CELLS / 2) - CELLS).max(0);
    let row = |id: &i32| {
        let process = scene.broker_process(*id);
        let leads = view.leader == Some(*id) && process.is_up();
        let (role, tone) = match process {
            Process::Running if scene.is_starting(*id) => ("starting", Tone::Warn),
            Process::Running if leads => ("leader", Tone::Quiet),
            Process::Running => ("follower", Tone::Quiet),
            Process::Paused => ("frozen", Tone::Warn),
            Process::Crashed | Process::Stopped => ("down", Tone::Bad),
        };
        let silent = |wait: &&Wait| wait.kind == WaitKind::BrokerSilent { broker: *id };
        HallRow {
            of: Selection::Broker(*id),
            broker: Some(*id),
            name: format!("Broker {id}"),
            role,
            tone,
            tape: tape(tp, *id, scene, (first, first + CELLS), now),
            note: note(tp, view, *id, scene),
            wait: waits.iter().find(silent).cloned(),
        }
    };
    let rows: Vec<HallRow> = brokers.iter().map(row).collect();
    let leads = rows.iter().position(|row| row.role == "leader");
    let clients = producer(tp, scene, leads).into_iter().collect();
    Some(Hall { rows, clients, cells: CELLS, more, ..Hall::default() })
}

pub(super) fn tape(
    tp: &TopicPartition,
    broker: i32,
    scene: &Scene,
    (from, to): (i64, i64),
    now: f64,
) -> Option<HallTape> {
    let key = (tp.clone(), broker);
    let (view, replica) = (scene.partitions.get(tp)?, scene.replicas.get(&key)?);
    let starts = scene.is_starting(broker);
    let is_leader = view.leader == Some(broker) && !starts;
    let is_shown = |cell: &&Cell| (from..to).contains(&cell.offset);
    let cut = scene.cuts.get(&key).filter(|cut| cut.lost > 0 && now < (cut.at + FALLING).0 as f64);
    Some(HallTape {
        first: from,
        leads: !starts && (replica.leads || is_leader),
        elected: is_leader && view.just_elected(now),
        // A new leader learns of its election a moment later.
        epoch: (!starts).then_some(if is_leader { view.leader_epoch } else { replica.epoch }),
        end: replica.leo,
        records: replica.tail.iter().filter(is_shown).cloned().collect(),
        doomed: replica.diverges,
        lost: cut.map_or_else(Vec::new, |cut| cut.cells.iter().filter(is_shown).cloned().collect()),
        reads: None,
        marks: Vec::new(),
    })
}

/// Explains a replica's state. Returns `None` if there's nothing to explain.
fn note(tp: &TopicPartition, view: &PartitionView, broker: i32, scene: &Scene) -> Option<(String, Tone)> {
    let is_fenced = scene.brokers.get(&broker).is_some_and(|broker| broker.fenced);
    let records = |n: i64| count(n, "record");
    let replica = scene.replicas.get(&(tp.clone(), broker));
    if let Some(cut) = replica.and_then(|replica| Some(replica.leo - replica.diverges?)).filter(|cut| *cut > 0) {
        return Some((format!("{} only on this broker", records(cut)), Tone::Bad));
    }
    let lost = scene.cuts.get(&(tp.clone(), broker)).map_or(0, |cut| cut.lost);
    Some(match scene.replica_status(tp, broker) {
        _ if lost > 0 => (format!("lost {}", records(i64::from(lost))), Tone::Bad),
        ReplicaStatus::Leads if scene.has_stale_leader(tp) => ("leads, but is out of date".into(), Tone::Bad),
        ReplicaStatus::Leads if scene.hw_held(tp) => ("too few in sync: no writes".into(), Tone::Warn),
        ReplicaStatus::Leads if view.replicas.first() != Some(&broker) && view.election.is_some() => {
            ("in sync, so it was elected".into(), Tone::Plain)
        }
        ReplicaStatus::Offline { .. } if scene.is_starting(broker) => ("not in service yet".into(), Tone::Warn),
        ReplicaStatus::Offline { .. } if !is_fenced => return None,
        ReplicaStatus::Offline { .. } if scene.broker_process(broker) == Process::Stopped => {
            ("stopped".into(), Tone::Plain)
        }
        ReplicaStatus::Offline { .. } => ("its session timed out".into(), Tone::Bad),
        ReplicaStatus::Deposed => ("still thinks it’s the leader".into(), Tone::Warn),
        ReplicaStatus::OutOfSync { behind: 0 } => ("not in sync yet".into(), Tone::Warn),
        ReplicaStatus::OutOfSync { behind } => (format!("{} behind", records(behind)), Tone::Warn),
        ReplicaStatus::Paused { in_isr: false } => ("its session timed out".into(), Tone::Bad),
        ReplicaStatus::Leads | ReplicaStatus::InSync { .. } | ReplicaStatus::Paused { .. } => return None,
    })
}

/// Returns the producer to show next to a partition, preferring one that is waiting for an acknowledgment.
fn producer(tp: &TopicPartition, scene: &Scene, leads: Option<usize>) -> Option<HallClient> {
    let waits = |view: &ProducerView| view.oldest.as_ref().is_some_and(|(of, _)| of == tp);
    let up = |view: &ProducerView| scene.hosts.get(&view.host).is_some_and(|host| host.process.is_up());
    let running = scene.producers.iter().filter(|(_, view)| up(view));
    let (name, view) = running.min_by_key(|(_, view)| (!waits(view), view.topic != tp.topic, view.acked == 0))?;
    Some(writer(name, view, leads))
}

/// Returns a placeholder for a client that exists only on the other side of a comparison, or at another time.
fn absent(name: &Arc<str>) -> HallClient {
    let (name, does) = (name.clone(), "not running".into());
    HallClient { of: None, name, does, tone: Tone::Quiet, rows: Vec::new(), wait: None }
}

/// Describes a producer next to a partition's replicas. `leads` is the leader's row.
fn writer(name: &Arc<str>, view: &ProducerView, leads: Option<usize>) -> HallClient {
    let (does, tone) = match (leads, view.acks) {
        (None, _) => ("can’t write".into(), Tone::Bad),
        _ if view.failed > 0 => (format!("failed to send {}", count(view.failed as i64, "record")), Tone::Bad),
        (_, 0) => ("writes".into(), Tone::Quiet),
        (_, 1) => (format!("{} acknowledged", view.acked), Tone::Quiet),
        _ => (format!("{} written", view.acked), Tone::Quiet),
    };
    let (of, name) = (Some(Selection::Client(view.host)), name.clone());
    HallClient { of, name, does, tone, rows: leads.into_iter().collect(), wait: None }
}

/// The timeline of the last few seconds, shown below a presentation. Positions are fractions of its width, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HallLane {
    /// When records were acknowledged.
    pub writes: Vec<f64>,
    /// The faults and repairs that the user triggered.
    pub deeds: Vec<(f64, MarkKind)>,
    /// Periods when writing or reading was blocked. Each gets a label once it's over.
    pub outages: Vec<(f64, f64, String)>,
    pub now: f64,
}

/// The length of the lane, in microseconds.
const SPAN: f64 = 24e6;

/// How many microseconds before the start of a presentation are included.
const BEFORE: f64 = 2e6;

/// The rightmost position of the current time.
const PRESENT: f64 = 0.92;

/// Ticks closer together than this are merged.
const CLOSE: f64 = 0.008;

impl HallLane {
    /// Builds the lane for a subject at `now`, in microseconds.
    pub fn new(subject: &Subject, scene: &Scene, chronicle: &TimelineLog, now: f64) -> Self {
        let from = (now - SPAN * PRESENT).max(chronicle.ready().0 as f64 - BEFORE).max(0.0);
        let place = |at: f64| (at - from) / SPAN;
        let seen = |at: SimTime| (from..=now).contains(&(at.0 as f64)).then(|| place(at.0 as f64));
        let deeds = chronicle.marks().iter().filter(|mark| mark.kind.is_command() && mark.kind != MarkKind::Command);
        let outages = match subject {
            Subject::Partition(tp) => partition_outages(tp, scene, chronicle, now),
            Subject::Topic(_) => Vec::new(),
            Subject::Group(id) => rebalances(id, chronicle, now),
        };
        let is_seen = |(begin, end, _): &(f64, f64, String)| *end > from && *begin < now;
        let outages = outages.into_iter().filter(is_seen);
        let mut writes: Vec<f64> = match subject {
            Subject::Partition(tp) => chronicle.writes().of(tp).iter().filter_map(|write| seen(write.at)).collect(),
            Subject::Group(_) => Vec::new(),
            Subject::Topic(name) => {
                let own = scene.partitions.keys().filter(|tp| tp.topic == *name);
                let mut all: Vec<f64> =
                    own.flat_map(|tp| chronicle.writes().of(tp).iter().filter_map(|write| seen(write.at))).collect();
                all.order_by(|a, b| a.total_cmp(b));
                all
            }
        };
        writes.dedup_by(|next, last| *next - *last < CLOSE);
        Self {
            writes,
            deeds: deeds.filter_map(|mark| Some((seen(mark.at)?, mark.kind))).collect(),
            outages: outages.map(|(begin, end, text)| (place(begin).max(0.0), place(end.min(now)), text)).collect(),
            now: place(now),
        }
    }
}

/// Returns a partition's write outages, in microseconds. The last one may be ongoing.
fn partition_outages(tp: &TopicPartition, scene: &Scene, chronicle: &TimelineLog, now: f64) -> Vec<(f64, f64, String)> {
    let known = chronicle.outages(tp).iter().map(|outage| {
        let (from, to) = (outage.from.0 as f64, outage.to.0 as f64);
        let words = if outage.broker_down { "writes unavailable" } else { "no writes" };
        let text = format!("{words}: {}", format_short_seconds(outage.to.since(outage.from)));
        (from, to, if to <= now { text } else { String::new() })
    });
    let mut all: Vec<(f64, f64, String)> = known.collect();
    let leader = scene.partitions.get(tp).and_then(|view| view.leader);
    let is_led = leader.is_some_and(|id| scene.broker_process(id) == Process::Running);
    if !is_led && !all.iter().any(|(from, to, _)| (*from..*to).contains(&now)) {
        let before = |at: SimTime| at.0 as f64 <= now;
        let last = chronicle.writes().of(tp).iter().rev().map(|write| write.at).find(|at| before(*at));
        let ended = leader.into_iter().flat_map(|id| chronicle.processes(id)).filter(|change| !change.up);
        let ended = ended.map(|change| change.at).filter(|at| before(*at)).max();
        all.extend(ended.max(last).map(|from| (from.0 as f64, now, String::new())));
    }
    all
}

/// Returns a group's rebalances, in microseconds.
fn rebalances(id: &Arc<str>, chronicle: &TimelineLog, now: f64) -> Vec<(f64, f64, String)> {
    let all = chronicle.assignments_of(id);
    let begins = all.iter().enumerate().filter(|(_, it)| it.assigned.is_none());
    let span = |(n, it): (usize, &terrarium_model::timeline::Assignment)| {
        let end = all[n..].iter().find(|next| next.assigned.is_some());
        let (from, to) = (it.at.0 as f64, end.map_or(now, |end| end.at.0 as f64));
        let text = end
            .filter(|end| end.at.0 as f64 <= now)
            .map(|end| format!("rebalanced: {}", format_short_seconds(end.at.since(it.at))));
        (from, to, text.unwrap_or_default())
    };
    begins.map(span).collect()
}

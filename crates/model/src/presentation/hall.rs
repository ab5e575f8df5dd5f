//! The picture of a presentation: one partition with all its copies, or a group with what its members read. Everything that
//! a hall does not need is left out. What stands beside a row says why it is as it is.

use super::topic::topic;
use crate::base::{SimDuration, SimTime, Sort, TopicPartition};
use crate::caption::{Caption, CaptionWeight, is_internal, seconds};
use crate::scene::{Cell, PacketView, PartitionView, Process, ProducerView, Scene, Standing, Tone, Wait, WaitKind};
use crate::stage::Selection;
use crate::text::count;
use crate::timeline::{Chronicle, MarkKind};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What a presentation shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// A partition, with a row for each broker that has a copy.
    Partition(TopicPartition),
    /// A group, with a row for each partition that it reads.
    Group(Arc<str>),
    /// A topic, with a row for each partition, who writes and who reads.
    Topic(Arc<str>),
}

/// How many rows there are at most.
pub(super) const ROWS: usize = 5;

/// How many records a row has room for beside words.
pub(super) const CELLS: i64 = 10;

/// The same beside consumers.
pub(super) const CELLS_OF_GROUP: i64 = 8;

/// The same between those who write and those who read: there is room for what is in them.
pub(super) const CELLS_OF_TOPIC: i64 = 7;

/// A record that was lost is seen falling for so long.
pub const FALLING: SimDuration = SimDuration::from_secs(15);

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Hall {
    /// Its rows, from the top.
    pub rows: Vec<HallRow>,
    /// Who writes, or the members of the group.
    pub clients: Vec<HallClient>,
    /// Who reads a topic.
    pub readers: Vec<HallClient>,
    /// How many records each row has room for.
    pub cells: i64,
    /// How many rows there was no room for.
    pub more: usize,
    /// What is on its way to a topic, or from it.
    pub flights: Vec<HallFlight>,
    /// How its parts stand.
    pub shape: HallShape,
}

/// How the parts of a picture stand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HallShape {
    /// Who writes, then the copies of a partition.
    #[default]
    Copies,
    /// Partitions, then the members of the group that reads them.
    Group,
    /// Who writes, then partitions, then who reads.
    Topic,
}

/// Records on their way, or the answer that they are written.
#[derive(Clone, Debug, PartialEq)]
pub struct HallFlight {
    /// Where they come from.
    pub from: HallSpot,
    /// Where they go.
    pub to: HallSpot,
    /// How much of the way lies behind them: 0 to 1.
    pub part: f64,
    /// The key of the first.
    pub key: Option<Arc<str>>,
    /// What a person wrote in it.
    pub text: Option<Arc<str>>,
    /// How many; none in an answer.
    pub records: u32,
}

/// An end of a way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HallSpot {
    /// Somebody who writes.
    Writer(usize),
    /// A row.
    Row(usize),
    /// Somebody who reads.
    Reader(usize),
}

/// Where consumers go on reading.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HallMark {
    /// The offset of the record that they get next.
    pub offset: i64,
    /// Their names.
    pub names: Vec<Arc<str>>,
}

/// A broker with its copy, or a partition as its leader has it.
#[derive(Clone, Debug, PartialEq)]
pub struct HallRow {
    /// What it is.
    pub of: Selection,
    /// The broker whose copy it is.
    pub broker: Option<i32>,
    /// `Broker 2`, `orders-0`.
    pub name: String,
    /// `leader`, `down`.
    pub role: &'static str,
    /// How it is: bad where its process is gone.
    pub tone: Tone,
    /// The copy.
    pub tape: Option<HallTape>,
    /// Why it is as it is.
    pub note: Option<(String, Tone)>,
    /// A heartbeat that somebody waits for.
    pub wait: Option<Wait>,
}

/// A copy of a partition.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HallTape {
    /// The first offset that is shown.
    pub first: i64,
    /// Whether its broker leads.
    pub leads: bool,
    /// Whether it was elected just now.
    pub elected: bool,
    /// The epoch that its broker knows; none of one that starts, and where nothing is told of who leads.
    pub epoch: Option<i32>,
    /// Where its log ends.
    pub end: i64,
    /// Its records, as far as they are shown.
    pub records: Vec<Cell>,
    /// From this offset on its records will be cut off.
    pub doomed: Option<i64>,
    /// Records that had been acknowledged and are lost.
    pub lost: Vec<Cell>,
    /// Where the group goes on reading.
    pub reads: Option<i64>,
    /// Where single consumers do.
    pub marks: Vec<HallMark>,
}

/// A client.
#[derive(Clone, Debug, PartialEq)]
pub struct HallClient {
    /// Its host, while it has one here.
    pub of: Option<Selection>,
    /// Its name.
    pub name: Arc<str>,
    /// What it does.
    pub does: String,
    /// How that is.
    pub tone: Tone,
    /// The rows that it has to do with.
    pub rows: Vec<usize>,
    /// A heartbeat that somebody waits for.
    pub wait: Option<Wait>,
}

impl Subject {
    /// What to show once `caption` is told. The picture stays as long as it shows what the caption is about.
    pub fn next(current: Option<Self>, caption: &Caption, scene: &Scene) -> Option<Self> {
        if caption.weight < CaptionWeight::Wait {
            return current;
        }
        let tp = match &caption.about {
            Some(Selection::Group(id)) => return Some(Self::Group(id.clone())),
            Some(about) => about.partition().filter(|tp| !is_internal(tp)),
            None => None,
        };
        let (Some(tp), Some(Self::Partition(shown))) = (tp, &current) else {
            return tp.cloned().map(Self::Partition).or(current);
        };
        let is_named = caption.plain().contains(&tp.to_string());
        let led_by = |tp: &TopicPartition| scene.partitions.get(tp).and_then(|view| view.leader);
        let stays = match caption.wait.as_ref().map(|wait| &wait.kind) {
            Some(WaitKind::BrokerSilent { broker }) => led_by(shown) == Some(*broker) || led_by(tp) != Some(*broker),
            _ => !is_named,
        };
        if stays && scene.partitions.contains_key(shown) { current } else { Some(Self::Partition(tp.clone())) }
    }
}

impl Hall {
    /// The picture of a subject at `now`, in microseconds. Of the messages in `flights` a topic shows those with records.
    pub fn new(subject: &Subject, scene: &Scene, waits: &[Wait], flights: &[PacketView], now: f64) -> Self {
        match subject {
            Subject::Topic(name) => topic(name, scene, flights, now),
            Subject::Partition(tp) => partition(tp, scene, waits, now).unwrap_or_default(),
            Subject::Group(id) => {
                let none = || Self { shape: HallShape::Group, ..Self::default() };
                scene.groups.get(id).map_or_else(none, |it| super::group::group(id, it, scene, waits, now))
            }
        }
    }

    /// Lets each copy of `tp` that is too far behind to be seen show its own end, or the records that it has just lost.
    pub fn show_stragglers(&mut self, tp: &TopicPartition, scene: &Scene, now: f64) {
        for row in &mut self.rows {
            let (Some(broker), Some(shown)) = (row.broker, &row.tape) else { continue };
            // A copy catches up within milliseconds of its loss.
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

    /// What matters in a picture while nothing happens, in one sentence.
    pub fn headline(&self, name: &str) -> String {
        match self.shape {
            HallShape::Topic => super::topic::headline(name, self),
            HallShape::Group => super::group::headline(name, self),
            HallShape::Copies => self.who_leads(name),
        }
    }

    fn who_leads(&self, partition: &str) -> String {
        let name = crate::caption::name(partition);
        match self.rows.iter().find(|row| row.role == "leader") {
            None => format!("{name} has no leader."),
            Some(leader) if self.rows.len() == 1 => format!("{} leads {name}.", leader.name),
            Some(leader) => format!("{} leads {name}, and the others copy it.", leader.name),
        }
    }

    /// What somebody hears who does not see it.
    pub fn said(&self) -> String {
        if self.shape == HallShape::Topic {
            return super::topic::said(self);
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
    // The last records, but never so far ahead that a follower in sync has nothing to show.
    let last = brokers.iter().filter_map(end).max().unwrap_or(0);
    let first = (last.min(in_sync.min().unwrap_or(last) + CELLS / 2) - CELLS).max(0);
    let row = |id: &i32| {
        let process = scene.broker_process(*id);
        let leads = view.leader == Some(*id) && process.is_up();
        let (role, tone) = match process {
            Process::Running if scene.starts(*id) => ("starts", Tone::Warn),
            Process::Running if leads => ("leader", Tone::Quiet),
            Process::Running => ("follower", Tone::Quiet),
            Process::Paused => ("stands still", Tone::Warn),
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
    let starts = scene.starts(broker);
    let is_leader = view.leader == Some(broker) && !starts;
    let is_shown = |cell: &&Cell| (from..to).contains(&cell.offset);
    let cut = scene.cuts.get(&key).filter(|cut| cut.lost > 0 && now < (cut.at + FALLING).0 as f64);
    Some(HallTape {
        first: from,
        leads: !starts && (replica.leads || is_leader),
        elected: is_leader && view.just_elected(now),
        // A new leader hears of its election a moment later.
        epoch: (!starts).then_some(if is_leader { view.leader_epoch } else { replica.epoch }),
        end: replica.leo,
        records: replica.tail.iter().filter(is_shown).cloned().collect(),
        doomed: replica.diverges,
        lost: cut.map_or_else(Vec::new, |cut| cut.cells.iter().filter(is_shown).cloned().collect()),
        reads: None,
        marks: Vec::new(),
    })
}

/// Why a broker's copy is as it is; nothing of one that is as it should be.
fn note(tp: &TopicPartition, view: &PartitionView, broker: i32, scene: &Scene) -> Option<(String, Tone)> {
    let is_fenced = scene.brokers.get(&broker).is_some_and(|broker| broker.fenced);
    let records = |n: i64| count(n, "record");
    let replica = scene.replicas.get(&(tp.clone(), broker));
    if let Some(cut) = replica.and_then(|replica| Some(replica.leo - replica.diverges?)).filter(|cut| *cut > 0) {
        return Some((format!("{} nobody else has", records(cut)), Tone::Bad));
    }
    let lost = scene.cuts.get(&(tp.clone(), broker)).map_or(0, |cut| cut.lost);
    Some(match scene.standing(tp, broker) {
        _ if lost > 0 => (format!("lost {}", records(i64::from(lost))), Tone::Bad),
        Standing::Leads if scene.leads_with_old_copy(tp) => ("an old copy, but it leads".into(), Tone::Bad),
        Standing::Leads if scene.hw_held(tp) => ("too few copies: no writes".into(), Tone::Warn),
        Standing::Leads if view.replicas.first() != Some(&broker) && view.election.is_some() => {
            ("next in line, so it leads".into(), Tone::Plain)
        }
        Standing::Offline { .. } if scene.starts(broker) => ("not let in yet".into(), Tone::Warn),
        Standing::Offline { .. } if !is_fenced => return None,
        Standing::Offline { .. } if scene.broker_process(broker) == Process::Stopped => ("stopped".into(), Tone::Plain),
        Standing::Offline { .. } => ("silent too long, so it is out".into(), Tone::Bad),
        Standing::Deposed => ("does not know that it lost the lead".into(), Tone::Warn),
        Standing::OutOfSync { behind: 0 } => ("not in sync yet".into(), Tone::Warn),
        Standing::OutOfSync { behind } => (format!("{} behind", records(behind)), Tone::Warn),
        Standing::Paused { in_isr: false } => ("silent too long, so it is out".into(), Tone::Bad),
        Standing::Leads | Standing::InSync { .. } | Standing::Paused { .. } => return None,
    })
}

/// The producer that writes to a partition, first of all one that waits for an answer.
fn producer(tp: &TopicPartition, scene: &Scene, leads: Option<usize>) -> Option<HallClient> {
    let waits = |view: &ProducerView| view.oldest.as_ref().is_some_and(|(of, _)| of == tp);
    let up = |view: &ProducerView| scene.hosts.get(&view.host).is_some_and(|host| host.process.is_up());
    let running = scene.producers.iter().filter(|(_, view)| up(view));
    let (name, view) = running.min_by_key(|(_, view)| (!waits(view), view.topic != tp.topic, view.acked == 0))?;
    Some(writer(name, view, leads))
}

/// A client that exists only on the other side of a comparison, or at another time.
fn absent(name: &Arc<str>) -> HallClient {
    let (name, does) = (name.clone(), "not running".into());
    HallClient { of: None, name, does, tone: Tone::Quiet, rows: Vec::new(), wait: None }
}

/// A producer next to a partition's replicas. `leads` is the leader's row.
fn writer(name: &Arc<str>, view: &ProducerView, leads: Option<usize>) -> HallClient {
    let (does, tone) = match (leads, view.acks) {
        (None, _) => ("cannot write".into(), Tone::Bad),
        _ if view.failed > 0 => (format!("gave up {}", count(view.failed as i64, "record")), Tone::Bad),
        (_, 0) => ("writes".into(), Tone::Quiet),
        (_, 1) => (format!("{} acknowledged", view.acked), Tone::Quiet),
        _ => (format!("{} written", view.acked), Tone::Quiet),
    };
    let (of, name) = (Some(Selection::Client(view.host)), name.clone());
    HallClient { of, name, does, tone, rows: leads.into_iter().collect(), wait: None }
}

/// The last seconds, as a presentation shows them below the picture. Places are fractions of its width, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HallLane {
    /// Records were acknowledged.
    pub writes: Vec<f64>,
    /// What somebody did.
    pub deeds: Vec<(f64, MarkKind)>,
    /// Stretches in which nobody could write, or read; with words once they are over.
    pub outages: Vec<(f64, f64, String)>,
    /// The present.
    pub now: f64,
}

/// How much time a lane shows.
const SPAN: f64 = 24e6;

/// How much of the time before a presentation begins is in it.
const BEFORE: f64 = 2e6;

/// Where in it the present is at the latest.
const PRESENT: f64 = 0.92;

/// Ticks closer than this are one.
const CLOSE: f64 = 0.008;

impl HallLane {
    /// The lane of a subject at `now`, in microseconds.
    pub fn new(subject: &Subject, scene: &Scene, chronicle: &Chronicle, now: f64) -> Self {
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

/// When nobody could write to a partition, in microseconds; the last one may go on.
fn partition_outages(tp: &TopicPartition, scene: &Scene, chronicle: &Chronicle, now: f64) -> Vec<(f64, f64, String)> {
    let known = chronicle.outages(tp).iter().map(|outage| {
        let (from, to) = (outage.from.0 as f64, outage.to.0 as f64);
        let words = if outage.broker_down { "nobody could write" } else { "nothing was written" };
        let text = format!("{words}: {}", seconds(outage.to.since(outage.from)));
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

/// When a group was rebalanced, in microseconds.
fn rebalances(id: &Arc<str>, chronicle: &Chronicle, now: f64) -> Vec<(f64, f64, String)> {
    let all = chronicle.assignments_of(id);
    let begins = all.iter().enumerate().filter(|(_, it)| it.assigned.is_none());
    let span = |(n, it): (usize, &crate::timeline::Assignment)| {
        let end = all[n..].iter().find(|next| next.assigned.is_some());
        let (from, to) = (it.at.0 as f64, end.map_or(now, |end| end.at.0 as f64));
        let text =
            end.filter(|end| end.at.0 as f64 <= now).map(|end| format!("rebalanced: {}", seconds(end.at.since(it.at))));
        (from, to, text.unwrap_or_default())
    };
    begins.map(span).collect()
}

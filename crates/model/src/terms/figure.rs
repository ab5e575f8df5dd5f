//! The small diagrams on glossary cards. They use the same symbols as the stage, with values from the running cluster.

use super::FigureKind;
use super::values::Moment;
use crate::base::reports::MemberInfo;
use crate::base::{SimTime, Sort, TopicPartition};
use crate::scene::{Cell, Process, ReplicaStatus, ReplicaView, WaitKind, waits};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq)]
pub enum Figure {
    Tapes(Tapes),
    /// The replicas of a partition, and whether they are in sync.
    InSync(Vec<ReplicaFigure>),
    /// A group's members and their partitions.
    Group(Vec<MemberFigure>),
    /// Brokers, and how overdue their heartbeats are.
    Heartbeats(Vec<HeartbeatFigure>),
}

/// A stack of logs.
#[derive(Clone, Debug, PartialEq)]
pub struct Tapes {
    pub tapes: Vec<Tape>,
    /// The number of records that fit in each log.
    pub room: i64,
    /// Whether the high watermark is drawn.
    pub water: bool,
    /// A consumer's or group's position.
    pub flag: Option<Flag>,
}

/// The last records of a log.
#[derive(Clone, Debug, PartialEq)]
pub struct Tape {
    pub label: String,
    pub leads: bool,
    /// The first visible offset.
    pub first: i64,
    /// The log end offset.
    pub end: i64,
    /// The high watermark.
    pub water: i64,
    pub cells: Vec<Cell>,
}

/// The next offset that a consumer or group will read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flag {
    pub name: Arc<str>,
    pub tp: TopicPartition,
    pub at: i64,
    /// The number of records left to read.
    pub left: i64,
}

/// A replica of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaFigure {
    pub broker: i32,
    pub leads: bool,
    pub in_sync: bool,
    /// Whether its broker is up.
    pub is_up: bool,
}

/// A member of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberFigure {
    pub name: Arc<str>,
    pub partitions: Vec<i32>,
}

/// The state of a broker's heartbeats, as the controller sees it.
#[derive(Clone, Debug, PartialEq)]
pub struct HeartbeatFigure {
    pub broker: i32,
    /// The label to show if it's out of service.
    pub out: Option<&'static str>,
    /// If a heartbeat is overdue, the fraction of the timeout that has elapsed, from 0 to 1.
    pub silent: Option<f64>,
}

/// The maximum number of rows in a diagram.
const MAX_ROWS: usize = 3;

/// The number of records in a log.
const LOG_SLOTS: i64 = 10;

/// The number of records in a log when they are labeled with their offsets.
const NUMBERED_LOG_SLOTS: i64 = 7;

/// Builds a diagram. Returns `None` if there's nothing to draw.
pub(super) fn build_figure(kind: FigureKind, moment: &Moment) -> Option<Figure> {
    let figure = match kind {
        FigureKind::Partitions => Figure::Tapes(partitions_figure(moment)?),
        FigureKind::Replicas => Figure::Tapes(replicas_figure(moment)?),
        FigureKind::Records | FigureKind::Epochs => Figure::Tapes(log_figure(moment)?),
        FigureKind::Lag => {
            Figure::Tapes(position_figure(moment, moment.group_position().or_else(|| moment.consumer_position())?)?)
        }
        FigureKind::Position => Figure::Tapes(position_figure(moment, moment.consumer_position()?)?),
        FigureKind::InSync => Figure::InSync(isr_figure(moment)?),
        FigureKind::Group => Figure::Group(group_figure(moment)?),
        FigureKind::Heartbeats => Figure::Heartbeats(heartbeats_figure(moment)),
    };
    let is_empty = match &figure {
        Figure::Tapes(logs) => logs.tapes.iter().all(|tape| tape.cells.is_empty()),
        Figure::InSync(replicas) => replicas.is_empty(),
        Figure::Group(members) => members.is_empty(),
        Figure::Heartbeats(brokers) => brokers.is_empty(),
    };
    (!is_empty).then_some(figure)
}

fn log_row(label: String, replica: &ReplicaView, is_leader: bool, first: i64) -> Tape {
    let cells = replica.tail.iter().filter(|cell| cell.offset >= first).cloned().collect();
    Tape { label, leads: is_leader, first, end: replica.leo, water: replica.hw.min(replica.leo), cells }
}

/// Draws the leader's log.
fn log_figure(moment: &Moment) -> Option<Tapes> {
    let log = moment.leader_log()?;
    let first = (log.leo - NUMBERED_LOG_SLOTS).max(0);
    Some(Tapes {
        tapes: vec![log_row(String::new(), log, true, first)],
        room: NUMBERED_LOG_SLOTS,
        water: false,
        flag: None,
    })
}

/// Draws each of a topic's partitions from its leader's log.
fn partitions_figure(moment: &Moment) -> Option<Tapes> {
    let topic = &moment.partition()?.topic;
    let scene = moment.scene;
    let partitions = scene.partitions.keys().filter(|tp| tp.topic == *topic).take(MAX_ROWS);
    let to_row = |tp: &TopicPartition| {
        let (_, log) = scene.leader_replica(tp)?;
        Some(log_row(format!("P{}", tp.partition), log, true, (log.leo - LOG_SLOTS).max(0)))
    };
    Some(Tapes { tapes: partitions.filter_map(to_row).collect(), room: LOG_SLOTS, water: false, flag: None })
}

/// Draws a partition's replicas with their offsets aligned, leader first.
fn replicas_figure(moment: &Moment) -> Option<Tapes> {
    let (scene, tp) = (moment.scene, moment.partition()?);
    let view = scene.partitions.get(tp)?;
    let (leader, log) = scene.leader_replica(tp)?;
    let first = (log.leo - LOG_SLOTS).max(0);
    let others = view.replicas.iter().copied().filter(|id| *id != leader);
    let to_row = |id: i32| {
        let replica = scene.replicas.get(&(tp.clone(), id))?;
        Some(log_row(format!("B{id}"), replica, scene.replica_status(tp, id) == ReplicaStatus::Leads, first))
    };
    let tapes = [leader].into_iter().chain(others).take(MAX_ROWS).filter_map(to_row).collect();
    Some(Tapes { tapes, room: LOG_SLOTS, water: true, flag: None })
}

/// Draws a log with a consumer's or group's position.
fn position_figure(moment: &Moment, (name, tp, at): (&Arc<str>, &TopicPartition, i64)) -> Option<Tapes> {
    let (_, log) = moment.scene.leader_replica(tp)?;
    let first = (log.leo - LOG_SLOTS).max(0);
    let flag = Flag { name: name.clone(), tp: tp.clone(), at, left: (log.hw - at).max(0) };
    Some(Tapes {
        tapes: vec![log_row(String::new(), log, true, first)],
        room: LOG_SLOTS,
        water: false,
        flag: Some(flag),
    })
}

fn isr_figure(moment: &Moment) -> Option<Vec<ReplicaFigure>> {
    let view = moment.scene.partitions.get(moment.partition()?)?;
    let to_figure = |id: &i32| ReplicaFigure {
        broker: *id,
        leads: view.leader == Some(*id),
        in_sync: view.isr.contains(id),
        is_up: moment.scene.broker_process(*id).is_up(),
    };
    Some(view.replicas.iter().take(6).map(to_figure).collect())
}

fn group_figure(moment: &Moment) -> Option<Vec<MemberFigure>> {
    let (_, group) = moment.group()?;
    let to_figure = |member: &MemberInfo| MemberFigure {
        name: member.client.clone(),
        partitions: member.assigned.iter().map(|tp| tp.partition).take(6).collect(),
    };
    Some(group.members.iter().take(MAX_ROWS).map(to_figure).collect())
}

fn heartbeats_figure(moment: &Moment) -> Vec<HeartbeatFigure> {
    let scene = moment.scene;
    let waits = waits(scene, SimTime(moment.now as u64));
    let timeout_fraction = |id: i32| {
        let wait = waits.iter().find(|wait| wait.kind == WaitKind::BrokerSilent { broker: id } && wait.overdue)?;
        wait.fraction(moment.now)
    };
    // Prefer the brokers that aren't responding.
    let is_unresponsive = |id: &i32| timeout_fraction(*id).is_some() || scene.broker_process(*id) != Process::Running;
    let (unresponsive, healthy): (Vec<i32>, Vec<i32>) = scene.brokers.keys().copied().partition(is_unresponsive);
    let mut shown: Vec<i32> = unresponsive.into_iter().chain(healthy).take(MAX_ROWS + 1).collect();
    shown.order();
    let label = if scene.ensemble.is_some() { "gone" } else { "fenced" };
    let fenced_label = |id: &i32| scene.brokers[id].fenced.then_some(label);
    shown
        .iter()
        .map(|id| HeartbeatFigure { broker: *id, out: fenced_label(id), silent: timeout_fraction(*id) })
        .collect()
}

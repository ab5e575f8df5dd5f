//! The view of a cluster from the outside, for a learner who is diagnosing an incident.
//!
//! It shows the machines, the clients, the records, and what each client received or failed to send. It must not reveal
//! the leaders, which processes are running, or a group's progress, because the learner is meant to find those with
//! Kafka's tools.

use super::{CELLS, CELLS_OF_TOPIC, Hall, HallClient, HallMark, HallRow, HallShape, HallTape, ROWS, Subject};
use std::sync::Arc;
use terrarium_base::{Sort, TopicPartition};
use terrarium_model::scene::{ConsumerView, ProducerView, ReplicaView, Scene, Tone};
use terrarium_model::stage::Selection;
use terrarium_model::text::count;

impl Hall {
    /// Builds the view of a subject without revealing the cluster's internal state.
    pub fn from_outside(subject: &Subject, scene: &Scene) -> Self {
        match subject {
            Subject::Partition(tp) => partition(tp, scene),
            Subject::Group(group) => self::group(group, scene),
            Subject::Topic(name) => topic(name, scene),
        }
    }
}

fn row(selection: Selection, broker: Option<i32>, name: String, tape: Option<HallTape>) -> HallRow {
    HallRow { of: selection, broker, name, role: "", tone: Tone::Quiet, tape, note: None, wait: None }
}

/// Returns a log's records from the offset `first` on.
fn tape(replica: &ReplicaView, first: i64) -> HallTape {
    let records = replica.tail.iter().filter(|cell| cell.offset >= first).cloned().collect();
    HallTape { first, end: replica.leo, records, ..HallTape::default() }
}

fn partition(tp: &TopicPartition, scene: &Scene) -> Hall {
    let mut brokers = scene.partitions.get(tp).map(|view| view.replicas.clone()).unwrap_or_default();
    brokers.order();
    let more = brokers.len().saturating_sub(ROWS);
    let replica_on = |id: &i32| scene.replicas.get(&(tp.clone(), *id));
    let first = (brokers.iter().filter_map(replica_on).map(|replica| replica.leo).max().unwrap_or(0) - CELLS).max(0);
    let broker_row = |id: &i32| {
        row(
            Selection::Broker(*id),
            Some(*id),
            format!("Broker {id}"),
            replica_on(id).map(|replica| tape(replica, first)),
        )
    };
    let rows = brokers.iter().take(ROWS).map(broker_row).collect();
    let clients = scene.producers.iter().take(1).map(|(name, view)| producer_client(name, view, Vec::new())).collect();
    Hall { rows, clients, cells: CELLS, more, ..Hall::default() }
}

fn topic(name: &Arc<str>, scene: &Scene) -> Hall {
    let tps = partitions(scene, |tp| tp.topic == *name);
    let consumers: Vec<_> = scene.consumers.iter().take(ROWS).collect();
    let partition_row = |tp: &TopicPartition| {
        // Use the longest replica, to avoid revealing the leader.
        let replicas = scene.replicas.iter().filter(|((partition, _), _)| partition == tp).map(|(_, replica)| replica);
        let replica = replicas.max_by_key(|replica| replica.leo);
        let shown = replica.map(|replica| {
            let first = (replica.leo + 1 - CELLS_OF_TOPIC).max(0);
            HallTape { marks: marks(tp, &consumers, first), ..tape(replica, first) }
        });
        row(Selection::Partition(tp.clone()), None, tp.to_string(), shown)
    };
    let rows = tps.iter().take(ROWS).map(partition_row).collect();
    let all_rows: Vec<usize> = (0..tps.len().min(ROWS)).collect();
    let clients =
        scene.producers.iter().take(ROWS).map(|(name, view)| producer_client(name, view, all_rows.clone())).collect();
    let row_index = |tp: &TopicPartition| tps.iter().position(|partition| partition == tp);
    let rows_read = |view: &ConsumerView| match view.delivered {
        0 => Vec::new(),
        _ => view.positions.iter().filter_map(|(tp, _)| row_index(tp)).collect(),
    };
    let consumers = consumers.iter().map(|(name, view)| consumer_client(name, view, rows_read(view))).collect();
    let more = tps.len().saturating_sub(ROWS);
    Hall { rows, clients, readers: consumers, cells: CELLS_OF_TOPIC, more, shape: HallShape::Topic, ..Hall::default() }
}

/// Builds a group's view. It has no records, because they would reveal the group's progress.
fn group(id: &Arc<str>, scene: &Scene) -> Hall {
    let tps = partitions(scene, |tp| !terrarium_model::scene::is_system_topic(&tp.topic));
    let partition_row = |tp: &TopicPartition| row(Selection::Partition(tp.clone()), None, tp.to_string(), None);
    let members = scene.consumers_of(id);
    Hall {
        rows: tps.iter().take(ROWS).map(partition_row).collect(),
        clients: members.take(ROWS).map(|(name, view)| consumer_client(name, view, Vec::new())).collect(),
        more: tps.len().saturating_sub(ROWS),
        shape: HallShape::Group,
        ..Hall::default()
    }
}

fn partitions(scene: &Scene, predicate: impl Fn(&TopicPartition) -> bool) -> Vec<TopicPartition> {
    let mut matching: Vec<TopicPartition> = scene.partitions.keys().filter(|tp| predicate(tp)).cloned().collect();
    matching.order();
    matching
}

/// Returns the positions of the consumers that have received at least one record.
fn marks(tp: &TopicPartition, consumers: &[(&Arc<str>, &ConsumerView)], first: i64) -> Vec<HallMark> {
    let mut marks: Vec<HallMark> = Vec::new();
    for (name, view) in consumers.iter().filter(|(_, view)| view.delivered > 0) {
        let Some((_, at)) = view.positions.iter().find(|(partition, at)| partition == tp && *at >= first) else {
            continue;
        };
        match marks.iter_mut().find(|mark| mark.offset == *at) {
            Some(mark) => mark.names.push((*name).clone()),
            None => marks.push(HallMark { offset: *at, names: vec![(*name).clone()] }),
        }
    }
    marks.order_by_key(|mark| mark.offset);
    marks
}

fn producer_client(name: &Arc<str>, view: &ProducerView, rows: Vec<usize>) -> HallClient {
    let (status, tone) = match view.failed {
        0 => (format!("has written {}", view.acked), Tone::Quiet),
        failed => (format!("failed to send {}", count(failed as i64, "record")), Tone::Bad),
    };
    HallClient { of: None, name: name.clone(), does: status, tone, rows, wait: None }
}

fn consumer_client(name: &Arc<str>, view: &ConsumerView, rows: Vec<usize>) -> HallClient {
    let status = if view.delivered == 0 { "has read nothing".into() } else { format!("has read {}", view.delivered) };
    HallClient { of: None, name: name.clone(), does: status, tone: Tone::Quiet, rows, wait: None }
}

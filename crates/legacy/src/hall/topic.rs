//! The presentation view of a topic: its producers, partitions, consumers, and the records in flight.
//!
//! It's for people who are seeing a log for the first time, so brokers and replicas are left out.

use super::{CELLS_OF_TOPIC, Hall, HallClient, HallFlight, HallMark, HallRow, HallShape, HallSpot, ROWS, tape};
use std::sync::Arc;
use terrarium_base::{Sort, TopicPartition};
use terrarium_model::caption::name as marked;
use terrarium_model::scene::{
    ConsumerView, HostView, MessagePayload, PacketView, ProducerView, Role, Scene, Tone, TransactionStage,
};
use terrarium_model::stage::Selection;
use terrarium_model::text::count;

/// Builds the view of a topic at `now`, in microseconds.
pub(super) fn topic(topic: &Arc<str>, scene: &Scene, flights: &[PacketView], now: f64) -> Hall {
    let partitions = scene.partitions.keys().filter(|tp| tp.topic == *topic);
    let mut tps: Vec<TopicPartition> = partitions.cloned().collect();
    tps.order();
    let more = tps.len().saturating_sub(ROWS);
    tps.truncate(ROWS);
    let clients: Vec<_> =
        scene.consumers.iter().filter(|(_, view)| reads_topic(view, topic, scene)).take(ROWS).collect();
    let rows = tps.iter().map(|tp| row(tp, &clients, scene, now)).collect();
    let row_index = |tp: &TopicPartition| tps.iter().position(|partition| partition == tp);
    let mut producers: Vec<HallClient> =
        scene.producers.iter().take(ROWS).map(|(id, view)| producer_client(id, view, &tps, scene)).collect();
    producers.extend(registry(scene));
    let mut consumers: Vec<HallClient> =
        clients.iter().map(|(id, view)| consumer_client(id, view, &row_index, scene)).collect();
    consumers.extend(exited_consumers(scene).take(ROWS - consumers.len()));
    let flights = flights.iter().filter(|packet| packet.in_flight(now));
    let flights = flights.filter_map(|packet| flight(packet, &producers, &consumers, &row_index, now)).collect();
    Hall { rows, clients: producers, readers: consumers, cells: CELLS_OF_TOPIC, more, flights, shape: HallShape::Topic }
}

/// Returns the schema registry. It isn't connected to the topic, because records don't pass through it.
fn registry(scene: &Scene) -> Option<HallClient> {
    let view = scene.registry.as_ref()?;
    let host = scene.hosts.get(&view.host)?;
    let versions = view.subjects.iter().flat_map(|subject| &subject.versions).filter(|it| !it.deleted).count();
    let (status, tone) = match host.process.is_up() {
        true => (format!("has {}", count(versions as i64, "schema")), Tone::Quiet),
        false => ("is down".into(), Tone::Bad),
    };
    Some(unconnected_client(view.host, host, status, tone))
}

/// Returns the consumers that have exited, except for console tools. They stay visible if there's a schema registry,
/// because a record may have crashed them.
fn exited_consumers(scene: &Scene) -> impl Iterator<Item = HallClient> {
    let has_ended = |host: &HostView| host.role == Role::Consumer && !host.process.is_up();
    let exited = scene.hosts.iter().filter(move |(_, host)| scene.registry.is_some() && has_ended(host));
    let non_console = exited.filter(|(_, host)| !host.name.contains("console-consumer"));
    non_console.map(|(id, host)| unconnected_client(*id, host, "has exited".into(), Tone::Bad))
}

/// Describes a client that neither writes to the topic nor reads it.
fn unconnected_client(id: u32, host: &HostView, status: String, tone: Tone) -> HallClient {
    HallClient {
        of: Some(Selection::Client(id)),
        name: host.name.clone(),
        does: status,
        tone,
        rows: Vec::new(),
        wait: None,
    }
}

/// Returns `true` if a consumer is running and, as far as is known, reads the topic.
fn reads_topic(view: &ConsumerView, topic: &Arc<str>, scene: &Scene) -> bool {
    let reads_others = view.positions.iter().map(|(tp, _)| tp).chain(&view.assigned).any(|tp| tp.topic != *topic);
    let reads_this = view.positions.iter().map(|(tp, _)| tp).chain(&view.assigned).any(|tp| tp.topic == *topic);
    scene.hosts.get(&view.host).is_some_and(|host| host.process.is_up()) && (reads_this || !reads_others)
}

/// Returns a consumer's positions, except in revoked partitions, where it may still remember one.
fn current_positions(view: &ConsumerView) -> impl Iterator<Item = &(TopicPartition, i64)> {
    view.positions.iter().filter(|(tp, _)| view.group.is_none() || view.assigned.contains(tp))
}

fn row(tp: &TopicPartition, consumers: &[(&Arc<str>, &ConsumerView)], scene: &Scene, now: f64) -> HallRow {
    let leader = scene.leader_replica(tp);
    // Leave the last cell for the next record, because consumers may be waiting there.
    let first = (leader.map_or(0, |(_, replica)| replica.leo) + 1 - CELLS_OF_TOPIC).max(0);
    let shown = leader.and_then(|(broker, _)| tape(tp, broker, scene, (first, first + CELLS_OF_TOPIC), now));
    let mut marks: Vec<HallMark> = Vec::new();
    for (name, view) in consumers {
        let Some((_, at)) = current_positions(view).find(|(partition, at)| partition == tp && *at >= first) else {
            continue;
        };
        match marks.iter_mut().find(|mark| mark.offset == *at) {
            Some(mark) => mark.names.push((*name).clone()),
            None => marks.push(HallMark { offset: *at, names: vec![(*name).clone()] }),
        }
    }
    marks.order_by_key(|mark| mark.offset);
    HallRow {
        of: Selection::Partition(tp.clone()),
        broker: None,
        name: tp.to_string(),
        role: if shown.is_some() { "" } else { "no leader" },
        tone: if shown.is_some() { Tone::Quiet } else { Tone::Bad },
        tape: shown.map(|shown| super::HallTape { marks, elected: false, ..shown }),
        note: None,
        wait: None,
    }
}

fn producer_client(id: &Arc<str>, view: &ProducerView, tps: &[TopicPartition], scene: &Scene) -> HallClient {
    let is_up = scene.hosts.get(&view.host).is_some_and(|host| host.process.is_up());
    let (status, tone) = match view {
        _ if !is_up => ("is stopped".into(), Tone::Quiet),
        ProducerView { transaction: Some(TransactionStage::Fenced), .. } => ("is fenced".into(), Tone::Bad),
        ProducerView { transaction: Some(_), .. } => ("is in a transaction".into(), Tone::Quiet),
        ProducerView { failed: 1.., .. } => {
            (format!("failed to send {}", count(view.failed as i64, "record")), Tone::Bad)
        }
        ProducerView { pending: 1.., .. } => {
            (format!("is sending {}", count(view.pending as i64, "record")), Tone::Quiet)
        }
        ProducerView { acked: 0, .. } => ("has written nothing".into(), Tone::Quiet),
        _ => (format!("has written {}", view.acked), Tone::Quiet),
    };
    HallClient {
        of: Some(Selection::Client(view.host)),
        name: id.clone(),
        does: status,
        tone,
        rows: (0..tps.len()).collect(),
        wait: None,
    }
}

fn consumer_client(
    id: &Arc<str>,
    view: &ConsumerView,
    row_index: &impl Fn(&TopicPartition) -> Option<usize>,
    scene: &Scene,
) -> HallClient {
    let rows: Vec<usize> = current_positions(view).filter_map(|(tp, _)| row_index(tp)).collect();
    let is_member = view.group.is_some();
    let has_no_assignment = is_member && view.assigned.is_empty();
    let (status, tone) = match (rows.len(), view.delivered) {
        (0, _) if has_no_assignment && !view.rebalances && view.generation >= 0 => {
            ("nothing to read".into(), Tone::Quiet)
        }
        (0, 1..) if has_no_assignment => ("is waiting for its assignment".into(), Tone::Warn),
        (0, 0) if is_member => ("is joining its group".into(), Tone::Quiet),
        (0, 0) => ("is finding the topic".into(), Tone::Quiet),
        (_, 0) => (NOTHING_READ.into(), Tone::Quiet),
        (_, delivered) => (format!("has read {delivered}"), Tone::Quiet),
    };
    let host = scene.hosts.contains_key(&view.host).then_some(Selection::Client(view.host));
    HallClient { of: host, name: id.clone(), does: status, tone, rows, wait: None }
}

/// Converts a message that carries records, or an acknowledgment, into a flight.
fn flight(
    packet: &PacketView,
    producers: &[HallClient],
    consumers: &[HallClient],
    row_index: &impl Fn(&TopicPartition) -> Option<usize>,
    now: f64,
) -> Option<HallFlight> {
    let row = packet.first_partition().and_then(row_index).map(HallSpot::Row)?;
    let index_of =
        |clients: &[HallClient], host: u32| clients.iter().position(|it| it.of == Some(Selection::Client(host)));
    // A message that is held up stops halfway.
    let is_held = packet.until.is_none_or(|until| until > packet.arrives);
    let progress = packet.progress(now).min(if is_held { 0.5 } else { 1.0 });
    match &packet.cargo {
        MessagePayload::Data { riders, text, records: records @ 1.., .. } if !packet.replication => {
            let (from, to) = match packet.response {
                false => (HallSpot::Writer(index_of(producers, packet.from)?), row),
                true => (row, HallSpot::Reader(index_of(consumers, packet.to)?)),
            };
            let key = riders.first().cloned().flatten();
            Some(HallFlight { from, to, part: progress, key, text: text.clone(), records: *records })
        }
        MessagePayload::Ack { .. } if packet.error.is_none() => {
            let to = HallSpot::Writer(index_of(producers, packet.to)?);
            Some(HallFlight { from: row, to, part: progress, key: None, text: None, records: 0 })
        }
        _ => None,
    }
}

/// Returns a one-sentence summary of a topic: how many records it has, and who still has to read them.
pub(super) fn headline(topic: &str, hall: &Hall) -> String {
    let name = marked(topic);
    let lag_of = |consumer: &HallClient| {
        let tapes = hall.rows.iter().filter_map(|row| row.tape.as_ref());
        let marks = tapes.flat_map(|tape| tape.marks.iter().map(move |mark| (mark, tape.end)));
        marks.filter(|(mark, _)| mark.names.contains(&consumer.name)).map(|(mark, end)| end - mark.offset).sum::<i64>()
    };
    let records: i64 = hall.rows.iter().filter_map(|row| row.tape.as_ref()).map(|tape| tape.end).sum();
    if hall.rows.is_empty() {
        return format!("{name} doesn’t exist yet.");
    }
    if let Some(row) = hall.rows.iter().find(|row| row.tape.is_none()) {
        return format!("{} has no leader, so clients can’t write to it or read it.", marked(&row.name));
    }
    if records == 0 {
        return format!("{name} is empty.");
    }
    let assigned = hall.readers.iter().filter(|consumer| !consumer.rows.is_empty());
    let behind = assigned.clone().map(|consumer| (lag_of(consumer), consumer)).max_by_key(|(left, _)| *left);
    match behind {
        None => format!("{name} has {}. No consumer is reading it.", count(records, "record")),
        Some((0, consumer)) if consumer.does == NOTHING_READ => {
            format!("{} is at the end, waiting for new records.", marked(&consumer.name))
        }
        Some((0, _)) => format!("{name} has {}. All consumers are caught up.", count(records, "record")),
        Some((left, consumer)) => format!("{} has {} left to read.", marked(&consumer.name), count(left, "record")),
    }
}

/// The status of a consumer that hasn't received a record yet.
const NOTHING_READ: &str = "has read nothing";

/// Describes the view for screen readers.
pub(super) fn screen_reader_text(hall: &Hall) -> String {
    let client = |client: &HallClient| format!("{} {}", client.name, client.does);
    let row = |row: &HallRow| {
        let records = row.tape.as_ref().map_or(0, |tape| tape.end);
        format!("{} has {}", row.name, count(records, "record"))
    };
    let parts: Vec<String> = hall
        .clients
        .iter()
        .map(client)
        .chain(hall.rows.iter().map(row))
        .chain(hall.readers.iter().map(client))
        .collect();
    parts.join(". ")
}

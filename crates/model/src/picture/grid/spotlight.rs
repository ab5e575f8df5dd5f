//! An outage's own actors, for a stage that has little room: the waiting client, the controller, and a few brokers.

use super::brokers::draw_broker;
use super::{CONTROLLER_HEIGHT, Cell, NAME_WIDTH, draw_cell, draw_glass};
use crate::base::reports::EpisodeSubject;
use crate::base::{Sort, TopicPartition};
use crate::picture::layout::Card;
use crate::picture::marks::partition_color;
use crate::picture::shapes::{Align, Shape};
use crate::picture::sketch::{Rank, Sketch, Text};
use crate::picture::view::{Client, View};
use crate::picture::{Picture, Spotlight, clients};
use crate::scene::Process;
use crate::stage::{Rect, Selection};

const MAX_BROKERS: usize = 4;
const MAX_CLIENTS: usize = 3;

const CLIENT_WIDTH: f64 = 112.0;
const CLIENT_HEIGHT: f64 = 50.0;

const MAX_PARTITIONS: usize = 3;

/// The width of a replica's name and role.
const REPLICA_WIDTH: f64 = 44.0;

/// Returns `None` if none of the partitions exists.
pub(in crate::picture) fn draw(view: &View, spotlight: &Spotlight) -> Option<Picture> {
    let left = CLIENT_WIDTH + 20.0;
    let room = view.setup.width - left - NAME_WIDTH - 26.0;
    let partitions = partitions(view, spotlight, ((room / REPLICA_WIDTH) as usize).clamp(1, MAX_PARTITIONS));
    let brokers = brokers(view, &partitions, &spotlight.subject).filter(|it| !it.is_empty())?;

    let header = if view.cast.controller { CONTROLLER_HEIGHT } else { 14.0 };
    let row_height = ((view.setup.height - header - 20.0) / brokers.len() as f64).clamp(24.0, 56.0).floor();
    let glass = Rect::new(left, 4.0, view.setup.width - left - 8.0, header + row_height * brokers.len() as f64 + 4.0);
    let mut sketch = Sketch::new(view.setup.width, view.setup.height.max(glass.bottom() + 10.0));
    let s = &mut sketch;
    draw_glass(s, view, glass, &brokers);

    let row =
        |index| Rect::new(left + 6.0, glass.y + header + index as f64 * row_height, glass.w - 12.0, row_height - 4.0);
    let rows = Vec::from_iter(brokers.iter().enumerate().map(|(index, id)| (*id, row(index))));
    for (id, row) in &rows {
        draw_broker(s, view, *id, *row);
        draw_replicas(s, view, &partitions, *id, *row);
    }

    let clients = waiting_clients(view, &spotlight.subject);
    let top = (glass.middle() - clients.len() as f64 * CLIENT_HEIGHT / 2.0).max(2.0);
    for (index, client) in clients.into_iter().enumerate() {
        let area = Rect::new(4.0, top + index as f64 * CLIENT_HEIGHT, CLIENT_WIDTH, CLIENT_HEIGHT - 6.0);
        draw_wires(s, view, (client, area), &partitions, &rows);
        clients::draw_compact_card(s, view, &Card { client: client.clone(), area, client_group: None });
        s.picture.rows.extend(client.host.map(|host| vec![Selection::Client(host)]));
    }

    s.picture.aliases = partitions.iter().map(|tp| (tp.to_string(), format!("P{}", tp.partition))).collect();
    Some(sketch.finish(view.setup.detail.max_labels()))
}

/// Returns as many partitions as fit. Those whose preferred leader is down or has been replaced matter the most.
fn partitions<'a>(view: &View, spotlight: &'a Spotlight, room: usize) -> Vec<&'a TopicPartition> {
    let is_as_usual = |tp: &TopicPartition| {
        let partition = &view.scene.partitions[tp];
        partition.leader.is_some_and(|id| partition.replicas.first() == Some(&id) && view.is_broker_up(id))
    };

    let mut partitions =
        Vec::from_iter(spotlight.partitions.iter().filter(|tp| view.scene.partitions.contains_key(*tp)));
    partitions.order_by_key(|tp| (is_as_usual(tp), *tp));
    partitions.truncate(room);
    partitions
}

/// Returns the first partition's brokers, and then as many of the others' and the group's coordinator as fit.
fn brokers(view: &View, partitions: &[&TopicPartition], subject: &EpisodeSubject) -> Option<Vec<i32>> {
    let replicas = |tp: &&TopicPartition| view.scene.partitions[*tp].replicas.iter().copied();
    let coordinator = if let EpisodeSubject::Group(id) = subject { view.scene.groups.get(id) } else { None };
    let all = replicas(partitions.first()?).chain(coordinator.and_then(|it| it.coordinator));

    let mut brokers = Vec::new();
    for id in all.chain(partitions.iter().flat_map(replicas)).filter(|id| view.scene.brokers.contains_key(id)) {
        brokers.extend((brokers.len() < MAX_BROKERS && !brokers.contains(&id)).then_some(id));
    }
    brokers.order();
    Some(brokers)
}

/// Returns the waiting client, or some of a group's members. Those that are down come first.
fn waiting_clients<'v>(view: &'v View, subject: &EpisodeSubject) -> Vec<&'v Client> {
    let mut clients: Vec<&Client> = match subject {
        EpisodeSubject::Group(id) => {
            view.client_groups.iter().filter(|it| it.id.as_ref() == Some(id)).flat_map(|it| &it.members).collect()
        }
        EpisodeSubject::Host(host) => {
            view.producers.iter().chain(view.consumers()).filter(|it| it.host == Some(host.0)).collect()
        }
        _ => Vec::new(),
    };
    clients.order_by_key(|it| it.host.is_some_and(|host| view.process(host) == Process::Running));
    clients.truncate(MAX_CLIENTS);
    clients.order_by_key(|it| it.host);
    clients
}

fn draw_replicas(sketch: &mut Sketch, view: &View, partitions: &[&TopicPartition], broker: i32, row: Rect) {
    for (index, tp) in partitions.iter().enumerate() {
        let (partition, x) = (&view.scene.partitions[*tp], row.x + NAME_WIDTH + 8.0 + index as f64 * REPLICA_WIDTH);
        if !partition.replicas.contains(&broker) {
            continue;
        }

        let (mark, at) = (Rect::new(x, row.middle() - 9.0, 16.0, 18.0), (x + 8.0, row.middle()));
        match (partition.leader == Some(broker), view.is_broker_up(broker)) {
            (true, true) => draw_cell(sketch, mark, Cell::Held(partition_color(tp.partition)), true),
            (true, false) => draw_cell(sketch, mark, Cell::Vacated, true),
            _ if partition.isr.contains(&broker) => sketch.fill(Shape::Circle(at, 3.5), "line-3"),
            _ => sketch.stroke(Shape::Circle(at, 3.5), "bad", 1.5),
        }
        let name = Text::new(format!("P{}", tp.partition), Rank::Status).color("ink");
        sketch.label(name, (mark.right() + 2.0, row.middle()), Align::Left);
        sketch.add_actor(Selection::Replica((*tp).clone(), broker), Rect { w: REPLICA_WIDTH - 4.0, ..mark });
    }
}

/// Connects a client to each broker that it takes for the leader of one of its partitions.
fn draw_wires(
    sketch: &mut Sketch,
    view: &View,
    (client, card): (&Client, Rect),
    partitions: &[&TopicPartition],
    rows: &[(i32, Rect)],
) {
    let Some(host) = client.host.filter(|host| view.process(*host).is_up()) else { return };
    let assigned = view.assigned(client);
    let used = || partitions.iter().filter(|tp| !client.role.reads() || assigned.contains(tp));

    for (broker, row) in rows.iter().filter(|(id, _)| used().any(|tp| view.believed_leader(client, tp) == Some(*id))) {
        let wire = Shape::Line(vec![(card.right(), card.middle()), (row.x, row.middle())]);
        match view.broker_host(*broker).filter(|it| view.process(*it).is_up() && !view.scene.link(host, *it).cut) {
            Some(_) => sketch.stroke(wire, "wire", 1.5),
            None => sketch.dash(wire, "bad", 1.8, [3.0, 4.0]),
        }
    }
}

//! Wires. Each one shows what a client or a follower believes, so it stays on a dead leader until new metadata arrives.

use super::clients::partition_ports;
use super::coordinators::{member_slots, transaction_ring};
use super::layout::{Card, Layout, LogBar};
use super::marks::{self, partition_color};
use super::panel_contents::Item;
use super::quorum_panel::QuorumPanel;
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, lerp, square};
use super::view::{Client, View};
use crate::base::reports::TaskHealth;
use crate::base::{SimTime, TopicPartition};
use crate::scene::{HeldRequestKind, Process, Role, ShareState, Signal, is_real_client};
use crate::stage::{Rect, Route, Selection};
use crate::text::format_duration;

/// The most wires of one client that are drawn to folded partitions.
const MAX_FOLDED_WIRES: usize = 8;

/// The distance between the dots of a stream, and how far they move per second.
const DOT_GAP: f64 = 8.0;
const DOT_SPEED: f64 = 24.0;

/// A curve that leaves `from` and reaches `to` horizontally.
fn horizontal_curve(from: Point, to: Point) -> Vec<Point> {
    cubic([from, (lerp(from.0, to.0, 0.55), from.1), (lerp(from.0, to.0, 0.45), to.1), to], 14)
}

fn cubic([a, b, c, d]: [Point; 4], pieces: i32) -> Vec<Point> {
    let point = |n: i32| {
        let (t, u) = (f64::from(n) / f64::from(pieces), f64::from(pieces - n) / f64::from(pieces));
        let axis = |a: f64, b: f64, c: f64, d: f64| u * u * u * a + 3.0 * u * t * (u * b + t * c) + t * t * t * d;
        (axis(a.0, b.0, c.0, d.0), axis(a.1, b.1, c.1, d.1))
    };
    (0..=pieces).map(point).collect()
}

fn distance(a: Point, b: Point) -> f64 {
    ((a.0 - b.0) * (a.0 - b.0) + (a.1 - b.1) * (a.1 - b.1)).sqrt()
}

/// Returns the distance from a point to the nearest part of a path.
pub(super) fn distance_to_path(point: Point, path: &[Point]) -> f64 {
    let to_segment = |ends: &[Point]| {
        let (from, (dx, dy)) = (ends[0], (ends[1].0 - ends[0].0, ends[1].1 - ends[0].1));
        let along = ((point.0 - from.0) * dx + (point.1 - from.1) * dy) / (dx * dx + dy * dy).max(f64::EPSILON);
        distance(point, (from.0 + dx * along.clamp(0.0, 1.0), from.1 + dy * along.clamp(0.0, 1.0)))
    };
    path.windows(2).map(to_segment).fold(f64::MAX, f64::min)
}

pub(super) fn path_length(points: &[Point]) -> f64 {
    points.windows(2).map(|pair| distance(pair[0], pair[1])).sum()
}

/// A line through some corners, each rounded with its own radius.
fn rounded_path(from: Point, corners: &[(Point, f64)], to: Point) -> Vec<Point> {
    let mut points = vec![from];
    for (n, (corner, radius)) in corners.iter().enumerate() {
        let before = n.checked_sub(1).map_or(from, |n| corners[n].0);
        let after = corners.get(n + 1).map_or(to, |next| next.0);
        let share = |is_end: bool| if is_end { 1.0 } else { 0.5 };
        let radius = radius
            .min(distance(before, *corner) * share(n == 0))
            .min(distance(after, *corner) * share(n + 1 == corners.len()));
        let toward = |other: Point, fraction: f64| {
            let fraction = fraction * radius / distance(*corner, other).max(0.01);
            (lerp(corner.0, other.0, fraction), lerp(corner.1, other.1, fraction))
        };
        let curve = [toward(before, 1.0), toward(before, 0.45), toward(after, 0.45), toward(after, 1.0)];
        points.extend(cubic(curve, if radius > 20.0 { 10 } else { 5 }));
    }
    points.push(to);
    points
}

/// The part of a line between two fractions of its length.
pub(super) fn subpath(points: &[Point], from: f64, to: f64) -> Vec<Point> {
    let route = Route::new(points.to_vec());
    let length = path_length(points);
    let place = |fraction: f64| (route.at(fraction).x, route.at(fraction).y);
    let (mut out, mut along) = (vec![place(from)], 0.0);
    for pair in points.windows(2) {
        along += distance(pair[0], pair[1]);
        out.extend((along > from * length && along < to * length).then_some(pair[1]));
    }
    out.push(place(to));
    out
}

/// The broker that a consumer fetches a partition from: its cached leader, unless it's waiting at another replica.
pub(super) fn fetch_source(view: &View, client: &Client, tp: &TopicPartition) -> Option<i32> {
    let partition = view.scene.partitions.get(tp)?;
    let Some(knowledge) = view.knowledge(client).filter(|it| !it.leaders.is_empty()) else { return partition.leader };
    let leader = view.believed_leader(client, tp)?;
    let is_fetching_from = |id: &i32| {
        let (Some(broker), Some(client_host)) = (view.broker_host(*id), client.host) else { return false };
        let is_between = |packet: &crate::scene::PacketView| {
            [(packet.from, packet.to), (packet.to, packet.from)].contains(&(client_host, broker))
        };
        view.scene.held.contains_key(&(broker, client_host, HeldRequestKind::Fetch))
            || view.in_flight.iter().any(|it| &*it.api == "Fetch" && is_between(it))
    };
    let leads_anything = |id: &i32| knowledge.leaders.iter().any(|(_, leaders)| leaders.contains(id));
    let nearer = partition.replicas.iter().find(|id| !leads_anything(id) && is_fetching_from(id));
    Some(nearer.copied().filter(|_| !is_fetching_from(&leader)).unwrap_or(leader))
}

/// The partitions that an application's tasks use outside of a group: each with its leader, and whether they write to it.
fn task_partitions<'a>(view: &'a View, client: &Client) -> impl Iterator<Item = (&'a TopicPartition, i32, bool)> {
    let mut tasks = client.host.and_then(|host| view.scene.processes.get(&host)).into_iter().flat_map(|it| &it.tasks);
    let is_working = tasks.any(|task| task.health == TaskHealth::Working);
    let assigned = view.assigned(client);
    let used = view.knowledge(client).filter(|_| is_working).into_iter().flat_map(|it| &it.used);
    used.filter(move |(tp, _)| view.shown_partition(tp).is_some_and(|it| !it.is_internal) && !assigned.contains(&tp))
        .filter_map(|(tp, writes)| Some((tp, view.scene.partitions.get(tp)?.leader?, *writes)))
}

/// The geometry of every wire. Points run from the client, follower, or member to the server.
pub(super) struct Wires<'a> {
    pub(super) view: &'a View<'a>,
    pub(super) layout: &'a Layout<'a>,
    pub(super) quorum_panels: &'a [Option<QuorumPanel>],
}

impl Wires<'_> {
    fn cluster_area(&self, broker: i32) -> Rect {
        self.layout.cluster_boxes[self.layout.broker_panel(broker).map_or(0, |broker_panel| broker_panel.side)].area
    }

    /// A small shift that keeps the wires of different partitions apart.
    fn spread(&self, tp: Option<&TopicPartition>) -> f64 {
        let user_partitions = || self.view.partitions.iter().filter(|it| !it.is_internal).take(7);
        let at = user_partitions().position(|it| Some(it.tp) == tp);
        at.map_or(0.0, |at| at as f64 - (user_partitions().count() as f64 - 1.0) / 2.0)
    }

    /// The y coordinate of the listener whose address a client was given for a broker.
    fn listener_y(&self, card: &Card, broker: i32) -> Option<f64> {
        let (listeners, known) =
            (self.view.scene.listeners.get(&broker)?, &self.view.knowledge(&card.client)?.addresses);
        let n = listeners.iter().position(|(_, address)| known.contains(address))?;
        Some(self.layout.broker_panel(broker)?.listener_y(n, listeners.len()))
    }

    /// From a client's card to the side of a broker panel, at a y coordinate.
    pub(super) fn path_to_broker_panel(
        &self,
        card: &Card,
        broker: i32,
        tp: Option<&TopicPartition>,
        y: f64,
    ) -> Option<Vec<Point>> {
        let (view, broker_panel, cluster_box, area) =
            (self.view, self.layout.broker_panel(broker)?.area, self.cluster_area(broker), card.area);
        let (spread, listener_y) = (self.spread(tp), self.listener_y(card, broker));
        if card.client_group.is_none() {
            if view.is_phone {
                let x = cluster_box.x - 11.0 + spread * 2.6;
                let turn = area.bottom() + 6.0 + spread;
                let from = (area.x + 22.0, area.bottom());
                let mut corners = vec![((from.0, turn), 6.0), ((x, turn), 12.0), ((x, listener_y.unwrap_or(y)), 12.0)];
                corners.extend(
                    listener_y.iter().flat_map(|entry_y| {
                        [((broker_panel.x + 13.0, *entry_y), 8.0), ((broker_panel.x + 13.0, y), 8.0)]
                    }),
                );
                return Some(rounded_path(
                    from,
                    &corners,
                    (broker_panel.x + if listener_y.is_some() { 26.0 } else { 0.0 }, y),
                ));
            }
            let from = (area.right(), area.middle() + spread * (area.h / 9.0).min(10.0));
            return Some(match listener_y {
                Some(listener_y) => {
                    let inside = rounded_path(
                        (cluster_box.x, listener_y),
                        &[((broker_panel.x + 20.0, listener_y), 12.0), ((broker_panel.x + 20.0, y), 12.0)],
                        (broker_panel.x + 40.0, y),
                    );
                    [horizontal_curve(from, (cluster_box.x - 14.0, listener_y)), inside].concat()
                }
                None => [horizontal_curve(from, (cluster_box.x + 2.0, y)), vec![(broker_panel.x, y)]].concat(),
            });
        }
        let port = tp
            .and_then(|tp| partition_ports(view, card).0.into_iter().find(|(partition, _)| *partition == tp))
            .map(|(_, at)| at);
        if view.is_phone {
            let from = port.unwrap_or((area.center(), area.y));
            let (x, turn) = (cluster_box.right() + 11.0 - spread * 2.6, area.y - 17.0 - spread * 1.4);
            return Some(rounded_path(
                from,
                &[((from.0, turn), 8.0), ((x, turn), 12.0), ((x, y), 12.0)],
                (broker_panel.right(), y),
            ));
        }
        let from = port.unwrap_or((area.x, area.middle()));
        Some(
            [
                vec![from],
                horizontal_curve((area.x - 24.0, from.1), (cluster_box.right() - 4.0, y)),
                vec![(broker_panel.right(), y)],
            ]
            .concat(),
        )
    }

    /// The path from a producer to a partition's leader. With an offset, the wire continues into that slot.
    pub(super) fn produce_path(
        &self,
        card: &Card,
        tp: &TopicPartition,
        broker: i32,
        offset: Option<f64>,
    ) -> Option<Vec<Point>> {
        let Some(bar) = self.layout.bar(tp, broker) else { return self.path_to_broker(card, broker) };
        if card.client_group.is_some() {
            return self.consume_path(card, tp, broker, offset);
        }
        let mut points = self.path_to_broker_panel(card, broker, Some(tp), bar.produce_lane_y())?;
        if let (Some(offset), Some(from)) = (offset, points.last().copied()) {
            let slot = bar.slot_center(offset);
            points.extend(rounded_path(from, &[((slot.0, from.1), 16.0)], slot));
        }
        Some(points)
    }

    /// The path from a consumer to a replica. With an offset, the wire continues into that slot.
    pub(super) fn consume_path(
        &self,
        card: &Card,
        tp: &TopicPartition,
        broker: i32,
        offset: Option<f64>,
    ) -> Option<Vec<Point>> {
        let Some(bar) = self.layout.bar(tp, broker) else { return self.path_to_broker(card, broker) };
        if card.client_group.is_none() {
            return self.produce_path(card, tp, broker, offset);
        }
        let mut points = self.path_to_broker_panel(card, broker, Some(tp), bar.fetch_point().1)?;
        points.extend([bar.fetch_point()].into_iter().chain(offset.map(|offset| bar.slot_center(offset))));
        Some(points)
    }

    /// The frame of a group that is too large for each member to have its own wires to brokers.
    fn large_frame(&self, card: &Card) -> Option<Rect> {
        let is_large = |client_group: usize| {
            Some(client_group) == card.client_group && self.view.client_groups[client_group].members.len() > 4
        };
        self.layout.group_frames.iter().find(|(client_group, _)| is_large(*client_group)).map(|(_, area)| *area)
    }

    /// From a client to a broker as a whole.
    pub(super) fn path_to_broker(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let broker_panel = self.layout.broker_panel(broker)?;
        let frame = self.large_frame(card).map(|area| Card {
            client: card.client.clone(),
            area,
            client_group: card.client_group,
        });
        let card = frame.as_ref().unwrap_or(card);
        let chips =
            broker_panel.items.iter().find(|(item, _)| matches!(item, Item::Chips(_))).map(|(_, row)| row.middle());
        self.path_to_broker_panel(
            card,
            broker,
            None,
            chips.unwrap_or(broker_panel.area.bottom() - (broker_panel.area.h / 2.0).min(16.0)),
        )
    }

    /// From a follower's log bar to its leader's.
    pub(super) fn replication_path(&self, follower: &LogBar, leader: &LogBar) -> Vec<Point> {
        let (from, to) = (follower.fetch_point(), leader.fetch_point());
        let broker_panel = self.layout.broker_panel(leader.broker).map_or(to.0, |it| it.area.right());
        let (low, high) = (from.1.min(to.1), from.1.max(to.1));
        let is_far = self.layout.broker_panels.iter().any(|it| it.area.y > low && it.area.bottom() < high);
        let fraction = if self.view.is_single_partition {
            if is_far { 0.72 } else { 0.46 }
        } else {
            0.5 + 0.2 * self.spread(Some(leader.partition.tp)).clamp(-1.6, 1.6)
        };
        let x = lerp(broker_panel, self.cluster_area(leader.broker).right(), fraction);
        rounded_path(from, &[((x, from.1), 30.0), ((x, to.1), 30.0)], to)
    }

    /// From a broker to its ring on the controller's card.
    pub(super) fn heartbeat_path(&self, broker: i32) -> Option<Vec<Point>> {
        let broker_panel = self.layout.broker_panel(broker).filter(|broker_panel| broker_panel.id_strip_width > 0.0)?;
        let (cluster_box, quorum_panel) =
            (&self.layout.cluster_boxes[broker_panel.side], self.quorum_panels[broker_panel.side].as_ref()?);
        let ring = quorum_panel.rings.iter().find(|(id, _)| *id == broker).map(|(_, at)| *at);
        let count = cluster_box.brokers.len() as f64;
        let fraction = cluster_box.brokers.iter().position(|id| *id == broker)? as f64 / (count - 1.0).max(1.0);
        let (from, gutter) =
            ((broker_panel.area.x, broker_panel.area.middle()), cluster_box.inside.x - cluster_box.area.x);
        let x = cluster_box.inside.x - gutter * lerp(0.28, 0.72, fraction);
        let Some(ring) = ring else {
            let to = (quorum_panel.card.x, quorum_panel.card.middle());
            return Some(rounded_path(from, &[((x, from.1), 10.0), ((x, to.1), 30.0)], to));
        };
        let y = quorum_panel.card.y - lerp(4.0, if quorum_panel.card.h > 50.0 { 15.0 } else { 10.0 }, fraction);
        let turn = cluster_box.radius * lerp(0.72, 0.9, fraction);
        Some(rounded_path(
            from,
            &[((x, from.1), 12.0), ((x, y), turn), ((ring.0, y), 10.0)],
            (ring.0, ring.1 - quorum_panel.radius),
        ))
    }

    /// From one broker to another, along the left side of their panels.
    pub(super) fn path_between_brokers(&self, from: i32, to: i32) -> Option<Vec<Point>> {
        let (a, b) = (self.layout.broker_panel(from)?, self.layout.broker_panel(to)?);
        let (from, to) = ((a.area.x, a.area.middle() - 8.0), (b.area.x, b.area.middle() - 8.0));
        let x = lerp(self.layout.cluster_boxes[a.side].inside.x, self.layout.cluster_boxes[a.side].area.x, 0.85);
        Some(rounded_path(from, &[((x, from.1), 9.0), ((x, to.1), 9.0)], to))
    }

    /// The path of a vote or another quorum message: an arc between two voters.
    pub(super) fn vote_path(&self, from: u32, to: u32) -> Option<Vec<Point>> {
        let voters = || {
            self.quorum_panels
                .iter()
                .flatten()
                .flat_map(|quorum_panel| &quorum_panel.voters)
                .filter(|it| it.area.w > 0.0)
        };
        let [a, b] = [from, to].map(|host| voters().find(|it| it.host == host).map(|it| it.area));
        let (from, to) = ((a?.center(), a?.y), (b?.center(), b?.y));
        let y = from.1 - 12.0 - ((from.0 - to.0).abs() * 0.04).min(12.0);
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// From a member to its slot in its coordinator's panel.
    pub(super) fn membership_path(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let (view, area) = (self.view, card.area);
        let id = view.client_groups[card.client_group?].id.as_ref()?;
        let is_own = |(item, _): &&(Item, Rect)| matches!(item, Item::Coordinator(group) if group == id);
        let slots = member_slots(view, id, self.layout.broker_panel(broker)?.items.iter().find(is_own)?.1);
        let n = slots.iter().rposition(|slot| slot.client == card.client.name)?;
        let (slot, rank) = (&slots[n], (slots.len() - 1 - n).min(4) as f64);
        if let Some(frame) = self.large_frame(card).filter(|_| !view.is_phone) {
            let (from, last) = ((frame.x, frame.bottom() - 16.0), &slots[slots.len() - 1]);
            let (x, to) = (frame.x - 14.0, (last.at.0 + last.radius, last.at.1));
            return Some(rounded_path(from, &[((x, from.1), 12.0), ((x, to.1), 18.0)], to));
        }
        if view.is_phone {
            let (from, to) = ((area.x + 12.0, area.y), (slot.at.0, slot.at.1 + slot.radius));
            return Some(cubic([from, (from.0, from.1 - 40.0), (to.0, to.1 + 40.0), to], 18));
        }
        let from = (area.x, area.bottom() - (area.h * 0.12).min(13.0));
        let x = area.x - 36.0 - rank.min(3.0) * super::layout::lane_gap(view);
        if rank == 0.0 {
            return Some(rounded_path(
                from,
                &[((x, from.1), 14.0), ((x, slot.at.1), 18.0)],
                (slot.at.0 + slot.radius, slot.at.1),
            ));
        }
        let (to, y) = ((slot.at.0, slot.at.1 - slot.radius), slot.at.1 - slot.radius - 2.0 - rank * 4.0);
        Some(rounded_path(from, &[((x, from.1), 14.0), ((x, y), 18.0), ((to.0, y), 8.0)], to))
    }

    /// The panel of a transaction coordinator in a broker's panel.
    fn transaction_panel(&self, broker: i32) -> Option<Rect> {
        self.layout
            .broker_panel(broker)?
            .items
            .iter()
            .find(|(item, _)| matches!(item, Item::Transaction(_)))
            .map(|(_, row)| *row)
    }

    /// From a producer to its transaction coordinator.
    pub(super) fn transaction_path(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let panel = self.transaction_panel(broker)?;
        let mut points = self.path_to_broker_panel(card, broker, None, panel.middle())?;
        points.push((if card.client_group.is_some() { panel.right() } else { panel.x }, panel.middle()));
        Some(points)
    }

    /// From a transaction coordinator to the end of a log.
    pub(super) fn transaction_marker_path(&self, broker: i32, bar: &LogBar, offset: f64) -> Option<Vec<Point>> {
        let (from, to) = (transaction_ring(self.transaction_panel(broker)?).0, bar.slot_center(offset));
        let y = (from.1 + to.1) / 2.0;
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// From the record that a broker is archiving to a slot in the dead-letter queue.
    pub(super) fn dead_letter_path(&self, broker: i32, queue: &LogBar, offset: f64) -> Option<Vec<Point>> {
        let from = self.layout.bars.iter().filter(|bar| bar.broker == broker).find_map(|bar| {
            let runs = &super::shares::shown_share_group(self.view, bar.partition.tp)?.1.runs;
            Some(bar.slot_center(runs.iter().find(|run| run.state == ShareState::Archiving)?.first as f64))
        })?;
        let to = queue.slot_center(offset);
        let y = (from.1 + to.1) / 2.0;
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// A line between any two hosts on the stage.
    pub(super) fn path_between_hosts(&self, from: u32, to: u32) -> Option<Vec<Point>> {
        let broker = |host: u32| if let Some(Role::Broker(id)) = self.view.scene.role(host) { Some(id) } else { None };
        let forward =
            |from: u32, to: u32| match (self.layout.card(from), broker(from), self.layout.card(to), broker(to)) {
                (Some(card), _, _, Some(broker)) => self.path_to_broker(card, broker),
                (Some(a), _, Some(b), _)
                    if a.client_group.is_none() && b.client_group.is_none() && !self.view.is_phone =>
                {
                    let (from, to) = ((a.area.right(), a.area.middle()), (b.area.right(), b.area.middle()));
                    Some(cubic([from, (from.0 + 34.0, from.1), (to.0 + 34.0, to.1), to], 14))
                }
                (Some(a), _, Some(b), _) => {
                    let (from, to) = ((a.area.center(), a.area.y), (b.area.center(), b.area.y));
                    let y = (from.1.min(to.1) - 60.0).max(0.0);
                    Some(cubic([from, (from.0, y), (to.0, y), to], 18))
                }
                (_, Some(a), _, Some(b)) => self.path_between_brokers(a, b),
                (_, Some(broker), None, None) if self.view.scene.role(to)?.is_server() => self.heartbeat_path(broker),
                _ => self.vote_path(from, to),
            };
        forward(from, to).or_else(|| Some(forward(to, from)?.into_iter().rev().collect()))
    }

    fn color(&self, tp: &TopicPartition) -> Color {
        if self.view.is_single_partition { "wire" } else { partition_color(tp.partition) }
    }

    /// A link that is cut one way mustn't seem to block records that are going the other way.
    fn looks_cut(&self, a: u32, b: u32) -> bool {
        let view = self.view;
        let passes = |ends| [(a, b), (b, a)].contains(&ends) && view.scene.links.get(&ends).is_none_or(|it| !it.cut);
        view.scene.link(a, b).cut
            && !view.in_flight.iter().any(|it| it.signal == Signal::Records && passes((it.from, it.to)))
    }

    /// Draws a data wire between two hosts, and returns where it's broken, if it is.
    fn draw_data_wire(
        &self,
        sketch: &mut Sketch,
        points: Vec<Point>,
        color: Color,
        ends: (u32, u32),
        progress: f64,
    ) -> Option<Point> {
        let view = self.view;
        if !view.is_guided() {
            sketch.picture.wires.push((Selection::link(ends.0, ends.1), points.clone()));
        }

        let (is_down, is_cut) =
            (!view.process(ends.1).is_up(), !view.cast.from_outside && self.looks_cut(ends.0, ends.1));
        if is_down || is_cut {
            let at = if is_down { points.last().copied() } else { subpath(&points, 0.5, 0.5).pop() };
            sketch.faded(0.75, |sketch| sketch.dash(Shape::Line(points), "bad", 1.8, [5.0, 6.0]));
            return at;
        }
        let flowing = self.flowing_line(&points, ends.0);
        let line = Shape::Line(if progress < 1.0 { subpath(&points, 0.0, progress) } else { points });
        if super::messages::has_streams(view) {
            sketch.add_to_legend(super::Mark::Traffic);
            sketch.faded(0.18, |sketch| sketch.stroke(line.clone(), color, 6.0));
            sketch.dash(flowing.unwrap_or(line), color, 3.2, [0.1, DOT_GAP]);
        } else {
            sketch.stroke(line, color, if view.is_single_partition && !view.is_phone { 2.4 } else { 1.6 });
        }
        None
    }

    /// Shortens a busy real client's wire over time, so that the dots on it move in the direction of its records. Its
    /// messages take no simulated time, so they are never in flight.
    fn flowing_line(&self, points: &[Point], host: u32) -> Option<Shape> {
        self.view.scene.real.get(&host).filter(|client| client.recent > 0 && !self.view.setup.has_reduced_motion)?;
        let mut points = points.to_vec();
        if self.view.scene.role(host)?.reads() {
            points.reverse();
        }
        let length = path_length(&points);
        let shift = (self.view.now / 1e6 * DOT_SPEED) % (DOT_GAP + 0.1);
        Some(Shape::Line(subpath(&points, shift / length.max(DOT_GAP), 1.0)))
    }

    pub(super) fn draw_control_wire(&self, sketch: &mut Sketch, points: Vec<Point>, is_alive: bool) {
        let (color, alpha) = if is_alive { ("beat", 0.8) } else { ("dead", 0.4) };
        sketch.faded(alpha, |sketch| {
            sketch.dash(Shape::Line(points), color, if self.view.is_phone { 1.8 } else { 2.2 }, [0.1, 5.5])
        });
    }

    /// Draws the wires that stay visible between messages, and returns where they are broken.
    pub(super) fn draw_wires(&self, sketch: &mut Sketch) -> Vec<Point> {
        let (view, layout) = (self.view, self.layout);
        let mut breaks = Vec::new();
        for broker_panel in &layout.broker_panels {
            let is_running =
                view.broker_host(broker_panel.broker).is_some_and(|host| view.process(host) == Process::Running);
            let is_alive = is_running
                && (view.scene.ensemble.is_some()
                    || view.scene.quorum_of(broker_panel.broker).leaderless_since.is_none());
            if let Some(points) = self.heartbeat_path(broker_panel.broker) {
                self.draw_control_wire(sketch, points, is_alive);
            }
        }
        for bar in layout.bars.iter().filter(|bar| view.is_broker_up(bar.broker) && !view.cast.from_outside) {
            let knowledge = view.scene.beliefs.get(&(bar.partition.tp.clone(), bar.broker));
            let Some(leader) = knowledge.and_then(|it| layout.bar(bar.partition.tp, it.follows?)) else { continue };
            let Some(ends) = view.broker_host(bar.broker).zip(view.broker_host(leader.broker)) else { continue };
            let progress = view.ease(knowledge.and_then(|it| it.switched), 0.3);
            breaks.extend(self.draw_data_wire(
                sketch,
                self.replication_path(bar, leader),
                self.color(bar.partition.tp),
                ends,
                progress,
            ));
        }
        // The members of a large group share their wires.
        let (mut folded, mut last_group) = (Vec::new(), None);
        for card in layout.cards.iter().filter(|_| !view.cast.from_outside) {
            let Some(host) = card.client.host else { continue };
            let coordinator = card.client_group.and_then(|client_group| {
                view.scene.groups.get(view.client_groups[client_group].id.as_ref()?)?.coordinator
            });
            let is_shared = self.large_frame(card).is_some()
                && std::mem::replace(&mut last_group, card.client_group) == card.client_group;
            if !is_shared {
                folded.clear();
            }
            if let Some(points) =
                coordinator.filter(|_| !is_shared).and_then(|broker| self.membership_path(card, broker))
            {
                self.draw_control_wire(
                    sketch,
                    points,
                    view.process(host) == Process::Running && coordinator.is_some_and(|id| view.is_broker_up(id)),
                );
            }
            if view.process(host).is_up() {
                breaks.extend(self.draw_client_wires(sketch, card, host, &mut folded));
            }
        }
        breaks
    }

    /// Draws a client's data wires. `folded` has the brokers that already got a wire for their folded partitions.
    fn draw_client_wires(&self, sketch: &mut Sketch, card: &Card, host: u32, folded: &mut Vec<i32>) -> Vec<Point> {
        let (view, client) = (self.view, &card.client);
        let knowledge = view.knowledge(client);
        if let Some(address) = knowledge.and_then(|it| it.unreachable.as_ref()) {
            return vec![self.draw_dead_end(sketch, card, address)];
        }
        self.draw_changelogs(sketch, card, host);
        let topic = view.producer(client).map(|producer| &producer.topic);
        let written = view
            .partitions
            .iter()
            .filter(|it| topic.is_some_and(|topic| *topic == it.tp.topic || is_real_client(host)));
        let written = written.filter_map(|it| Some((it.tp, view.believed_leader(client, it.tp)?, true)));
        let read = partition_ports(view, card)
            .0
            .into_iter()
            .filter_map(|(tp, _)| Some((tp, fetch_source(view, client, tp)?, false)));
        let mut breaks = Vec::new();
        for (tp, broker, writes) in written.take(64).chain(read.take(64)).chain(task_partitions(view, client).take(64))
        {
            let (bar, Some(server)) = (self.layout.bar(tp, broker), view.broker_host(broker)) else { continue };
            if bar.is_none() {
                if folded.contains(&broker)
                    || folded.len() == MAX_FOLDED_WIRES
                    || self.layout.broker_panel(broker).is_none_or(|it| it.id_strip_width == 0.0)
                {
                    continue;
                }
                folded.push(broker);
            }
            let added: Option<SimTime> =
                knowledge.and_then(|it| it.added.as_ref()).filter(|it| it.1.contains(tp)).map(|it| it.0);
            let is_open =
                view.is_broker_up(broker) && !view.scene.link(host, server).cut && card.client_group.is_none();
            let end = is_open.then(|| super::log_bars::log_end(view, tp, broker));
            let points = if writes {
                self.produce_path(card, tp, broker, end)
            } else {
                self.consume_path(card, tp, broker, None)
            };
            let color = if bar.is_some() { self.color(tp) } else { "line-2" };
            let Some(points) = points else { continue };
            if !writes && view.is_stale(client, tp) {
                sketch.dash(Shape::Line(points), "warn", 1.4, [3.0, 5.0]);
            } else if writes
                && is_open
                && bar.is_some()
                && !view.leads(tp, broker)
                && view.shown_partition(tp).is_some_and(|it| it.primary_broker != broker)
            {
                marks::draw_stale_wire(sketch, points);
            } else {
                breaks.extend(self.draw_data_wire(sketch, points, color, (host, server), view.ease(added, 0.35)));
            }
        }
        breaks
    }

    /// Connects a Streams instance to the changelog partitions that back its tasks' stores.
    fn draw_changelogs(&self, sketch: &mut Sketch, card: &Card, host: u32) {
        let Some(report) = self.view.scene.processes.get(&host) else { return };
        for bar in self.layout.bars.iter().filter(|bar| bar.partition.primary_broker == bar.broker) {
            let tp = bar.partition.tp;
            let is_own = tp.topic.starts_with(&*report.application) && tp.topic.ends_with("-changelog");
            if is_own
                && report.tasks.iter().any(|task| task.label.ends_with(&format!("_{}", tp.partition)))
                && let Some(points) = self.consume_path(card, tp, bar.broker, None)
            {
                sketch.stroke(Shape::Line(points), "hw", 1.8);
            }
        }
    }

    /// A wire toward an advertised address that leads nowhere. Returns its end.
    fn draw_dead_end(&self, sketch: &mut Sketch, card: &Card, address: &str) -> Point {
        let area = card.area;
        let down = if self.view.is_phone && card.client_group.is_some() { -1.0 } else { 1.0 };
        let from = (area.x + 24.0, if down > 0.0 { area.bottom() } else { area.y });
        let to = (from.0, from.1 + down * if self.view.is_phone { 10.0 } else { 26.0 });
        sketch.dash(Shape::Line(vec![from, to]), "bad", 1.8, [4.0, 5.0]);
        let text = Text::new(address, Rank::Status).pill("bad", "bad-soft").fit_width(220.0);
        sketch
            .label_among(text, &[0.0, -14.0, 20.0, 40.0, 60.0].map(|shift| ((to.0 + 12.0, to.1 + shift), Align::Left)));
        to
    }

    /// Marks each link between live hosts that is cut or slow.
    pub(super) fn draw_link_faults(&self, sketch: &mut Sketch) {
        let view = self.view;
        let links = view.scene.links.iter().filter(|((a, b), _)| a < b || !view.scene.links.contains_key(&(*b, *a)));
        let is_live =
            |(a, b): &(u32, u32)| view.process(*a).is_up() && view.process(*b).is_up() && !view.cast.from_outside;
        for (&(a, b), _) in links.filter(|(ends, _)| is_live(ends)).take(24) {
            let (link, Some(points)) = (view.scene.link(a, b), self.link_path(a, b)) else { continue };
            let Some(at) = subpath(&points, 0.5, 0.5).pop() else { continue };
            if self.looks_cut(a, b) {
                sketch.faded(0.75, |sketch| sketch.dash(Shape::Line(points), "bad", 1.8, [5.0, 6.0]));
                marks::draw_broken_badge(sketch, at, 9.0);
            } else if let Some(latency) = link.latency {
                let route = Route::new(points);
                let places =
                    [0.5, 0.35, 0.65, 0.2, 0.8].map(|part| ((route.at(part).x, route.at(part).y), Align::Center));

                // The wires between brokers run side by side, so the label's place doesn't say which one is slow.
                // A phone has no room for that.
                let broker = |host: u32| view.scene.brokers.iter().find(|(_, it)| it.host == host).map(|(id, _)| *id);
                let ends = broker(a)
                    .zip(broker(b))
                    .filter(|_| !view.is_phone)
                    .map(|(a, b)| format!("B{a}–B{b}: "))
                    .unwrap_or_default();
                sketch.label_among(
                    Text::new(ends + &format_duration(latency), Rank::Tag)
                        .exempt_from_limit()
                        .pill("on-amber", "amber"),
                    &places,
                );
            }
            sketch.add_actor(Selection::link(a, b), square(at, 26.0));
        }
    }

    /// The wire that stands for the link between two hosts: their first data wire, if they have one.
    fn link_path(&self, a: u32, b: u32) -> Option<Vec<Point>> {
        let (view, layout) = (self.view, self.layout);
        let data = |from: u32, to: u32| {
            layout.bars.iter().filter(|bar| view.broker_host(bar.broker) == Some(to)).find_map(|bar| {
                let tp = bar.partition.tp;
                if let Some(card) = layout.card(from) {
                    let is_used = view.believed_leader(&card.client, tp) == Some(bar.broker);
                    return self.produce_path(card, tp, bar.broker, None).filter(|_| is_used);
                }
                let follower =
                    layout.bars.iter().find(|it| it.partition.tp == tp && view.broker_host(it.broker) == Some(from))?;
                view.leads(tp, bar.broker).then(|| self.replication_path(follower, bar))
            })
        };
        data(a, b).or_else(|| data(b, a)).or_else(|| self.path_between_hosts(a, b))
    }
}

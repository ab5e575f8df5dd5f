//! Wires. Each one shows what a client or a follower believes, so it stays on a dead leader until new metadata arrives.

use super::clients::ports;
use super::coordinators::{seats, transaction_ring};
use super::dome::Dome;
use super::layout::{Card, Layout, Tube};
use super::marks::{self, partition_color};
use super::shapes::{Align, Color, Point, Shape};
use super::shelving::Item;
use super::sketch::{Rank, Sketch, Text, mix, square};
use super::view::{Client, View};
use crate::base::reports::TaskHealth;
use crate::base::{SimTime, TopicPartition};
use crate::scene::{Held, Process, Role, ShareState, Signal, is_real};
use crate::stage::{Rect, Route, Selection};
use crate::text::long;

/// The most wires of one client that are drawn to folded partitions.
const MOST_FOLDED: usize = 8;

/// The distance between the dots of a stream, and how far they move per second.
const DOT_GAP: f64 = 8.0;
const DOT_SPEED: f64 = 24.0;

/// A curve that leaves `from` and reaches `to` horizontally.
fn sweep(from: Point, to: Point) -> Vec<Point> {
    cubic([from, (mix(from.0, to.0, 0.55), from.1), (mix(from.0, to.0, 0.45), to.1), to], 14)
}

fn cubic([a, b, c, d]: [Point; 4], pieces: i32) -> Vec<Point> {
    let point = |n: i32| {
        let (t, u) = (f64::from(n) / f64::from(pieces), f64::from(pieces - n) / f64::from(pieces));
        let axis = |a: f64, b: f64, c: f64, d: f64| u * u * u * a + 3.0 * u * t * (u * b + t * c) + t * t * t * d;
        (axis(a.0, b.0, c.0, d.0), axis(a.1, b.1, c.1, d.1))
    };
    (0..=pieces).map(point).collect()
}

pub(super) fn distance(a: Point, b: Point) -> f64 {
    ((a.0 - b.0) * (a.0 - b.0) + (a.1 - b.1) * (a.1 - b.1)).sqrt()
}

/// A line through some corners, each rounded with its own radius.
fn bend(from: Point, corners: &[(Point, f64)], to: Point) -> Vec<Point> {
    let mut points = vec![from];
    for (n, (corner, radius)) in corners.iter().enumerate() {
        let before = n.checked_sub(1).map_or(from, |n| corners[n].0);
        let after = corners.get(n + 1).map_or(to, |next| next.0);
        let share = |is_end: bool| if is_end { 1.0 } else { 0.5 };
        let radius = radius
            .min(distance(before, *corner) * share(n == 0))
            .min(distance(after, *corner) * share(n + 1 == corners.len()));
        let toward = |other: Point, part: f64| {
            let part = part * radius / distance(*corner, other).max(0.01);
            (mix(corner.0, other.0, part), mix(corner.1, other.1, part))
        };
        let curve = [toward(before, 1.0), toward(before, 0.45), toward(after, 0.45), toward(after, 1.0)];
        points.extend(cubic(curve, if radius > 20.0 { 10 } else { 5 }));
    }
    points.push(to);
    points
}

/// The part of a line between two fractions of its length.
pub(super) fn portion(points: &[Point], from: f64, to: f64) -> Vec<Point> {
    let route = Route::new(points.to_vec());
    let length: f64 = points.windows(2).map(|pair| distance(pair[0], pair[1])).sum();
    let place = |part: f64| (route.at(part).x, route.at(part).y);
    let (mut out, mut along) = (vec![place(from)], 0.0);
    for pair in points.windows(2) {
        along += distance(pair[0], pair[1]);
        out.extend((along > from * length && along < to * length).then_some(pair[1]));
    }
    out.push(place(to));
    out
}

/// The broker that a consumer fetches a partition from: its cached leader, unless it's waiting at another replica.
pub(super) fn source(v: &View, client: &Client, tp: &TopicPartition) -> Option<i32> {
    let partition = v.scene.partitions.get(tp)?;
    let Some(knowledge) = v.knowledge(client).filter(|it| !it.leaders.is_empty()) else { return partition.leader };
    let leader = v.believed_leader(client, tp)?;
    let is_asked = |id: &i32| {
        let (Some(broker), Some(own)) = (v.broker_host(*id), client.host) else { return false };
        let is_between = |it: &crate::scene::PacketView| [(it.from, it.to), (it.to, it.from)].contains(&(own, broker));
        v.scene.held.contains_key(&(broker, own, Held::Fetch))
            || v.flights.iter().any(|it| &*it.api == "Fetch" && is_between(it))
    };
    let leads_anything = |id: &i32| knowledge.leaders.iter().any(|(_, leaders)| leaders.contains(id));
    let nearer = partition.replicas.iter().find(|id| !leads_anything(id) && is_asked(id));
    Some(nearer.copied().filter(|_| !is_asked(&leader)).unwrap_or(leader))
}

/// The partitions that an application's tasks use outside of a group: each with its leader, and whether they write to it.
fn task_partitions<'a>(v: &'a View, client: &Client) -> impl Iterator<Item = (&'a TopicPartition, i32, bool)> {
    let mut tasks = client.host.and_then(|host| v.scene.processes.get(&host)).into_iter().flat_map(|it| &it.tasks);
    let is_working = tasks.any(|task| task.health == TaskHealth::Working);
    let assigned = v.assigned(client);
    let used = v.knowledge(client).filter(|_| is_working).into_iter().flat_map(|it| &it.used);
    used.filter(move |(tp, _)| v.shown(tp).is_some_and(|it| !it.is_internal) && !assigned.contains(&tp))
        .filter_map(|(tp, writes)| Some((tp, v.scene.partitions.get(tp)?.leader?, *writes)))
}

/// The geometry of every wire. Points run from the client, follower, or member to the server.
pub(super) struct Wires<'a> {
    pub(super) v: &'a View<'a>,
    pub(super) l: &'a Layout<'a>,
    pub(super) domes: &'a [Option<Dome>],
}

impl Wires<'_> {
    fn glass(&self, broker: i32) -> Rect {
        self.l.glasses[self.l.shelf(broker).map_or(0, |shelf| shelf.side)].area
    }

    /// A small shift that keeps the wires of different partitions apart.
    fn spread(&self, tp: Option<&TopicPartition>) -> f64 {
        let own = || self.v.partitions.iter().filter(|it| !it.is_internal).take(7);
        let at = own().position(|it| Some(it.tp) == tp);
        at.map_or(0.0, |at| at as f64 - (own().count() as f64 - 1.0) / 2.0)
    }

    /// The height of the door whose address a client was given for a broker.
    fn door(&self, card: &Card, broker: i32) -> Option<f64> {
        let (listeners, known) = (self.v.scene.listeners.get(&broker)?, &self.v.knowledge(&card.client)?.addresses);
        let n = listeners.iter().position(|(_, address)| known.contains(address))?;
        Some(self.l.shelf(broker)?.door(n, listeners.len()))
    }

    /// From a client's card to the side of a shelf, at a height.
    pub(super) fn to_shelf(&self, card: &Card, broker: i32, tp: Option<&TopicPartition>, y: f64) -> Option<Vec<Point>> {
        let (v, shelf, glass, area) = (self.v, self.l.shelf(broker)?.area, self.glass(broker), card.area);
        let (spread, door) = (self.spread(tp), self.door(card, broker));
        if card.team.is_none() {
            if v.phone {
                let x = glass.x - 11.0 + spread * 2.6;
                let turn = area.bottom() + 6.0 + spread;
                let from = (area.x + 22.0, area.bottom());
                let mut corners = vec![((from.0, turn), 6.0), ((x, turn), 12.0), ((x, door.unwrap_or(y)), 12.0)];
                corners
                    .extend(door.iter().flat_map(|door| [((shelf.x + 13.0, *door), 8.0), ((shelf.x + 13.0, y), 8.0)]));
                return Some(bend(from, &corners, (shelf.x + if door.is_some() { 26.0 } else { 0.0 }, y)));
            }
            let from = (area.right(), area.middle() + spread * (area.h / 9.0).min(10.0));
            return Some(match door {
                Some(door) => {
                    let inside = bend(
                        (glass.x, door),
                        &[((shelf.x + 20.0, door), 12.0), ((shelf.x + 20.0, y), 12.0)],
                        (shelf.x + 40.0, y),
                    );
                    [sweep(from, (glass.x - 14.0, door)), inside].concat()
                }
                None => [sweep(from, (glass.x + 2.0, y)), vec![(shelf.x, y)]].concat(),
            });
        }
        let port = tp.and_then(|tp| ports(v, card).0.into_iter().find(|(own, _)| *own == tp)).map(|(_, at)| at);
        if v.phone {
            let from = port.unwrap_or((area.center(), area.y));
            let (x, turn) = (glass.right() + 11.0 - spread * 2.6, area.y - 17.0 - spread * 1.4);
            return Some(bend(from, &[((from.0, turn), 8.0), ((x, turn), 12.0), ((x, y), 12.0)], (shelf.right(), y)));
        }
        let from = port.unwrap_or((area.x, area.middle()));
        Some([vec![from], sweep((area.x - 24.0, from.1), (glass.right() - 4.0, y)), vec![(shelf.right(), y)]].concat())
    }

    /// From a producer to a partition's leader. With an offset, the wire continues into that slot.
    pub(super) fn produce(
        &self,
        card: &Card,
        tp: &TopicPartition,
        broker: i32,
        offset: Option<f64>,
    ) -> Option<Vec<Point>> {
        let Some(tube) = self.l.tube(tp, broker) else { return self.to_broker(card, broker) };
        if card.team.is_some() {
            return self.consume(card, tp, broker, offset);
        }
        let mut points = self.to_shelf(card, broker, Some(tp), tube.lane())?;
        if let (Some(offset), Some(from)) = (offset, points.last().copied()) {
            let slot = tube.slot(offset);
            points.extend(bend(from, &[((slot.0, from.1), 16.0)], slot));
        }
        Some(points)
    }

    /// From a consumer to a replica. With an offset, the wire continues into that slot.
    pub(super) fn consume(
        &self,
        card: &Card,
        tp: &TopicPartition,
        broker: i32,
        offset: Option<f64>,
    ) -> Option<Vec<Point>> {
        let Some(tube) = self.l.tube(tp, broker) else { return self.to_broker(card, broker) };
        if card.team.is_none() {
            return self.produce(card, tp, broker, offset);
        }
        let mut points = self.to_shelf(card, broker, Some(tp), tube.mouth().1)?;
        points.extend([tube.mouth()].into_iter().chain(offset.map(|offset| tube.slot(offset))));
        Some(points)
    }

    /// The frame of a group that is too large for each member to have its own wires to brokers.
    fn large_frame(&self, card: &Card) -> Option<Rect> {
        let is_large = |team: usize| Some(team) == card.team && self.v.teams[team].members.len() > 4;
        self.l.frames.iter().find(|(team, _)| is_large(*team)).map(|(_, area)| *area)
    }

    /// From a client to a broker as a whole.
    pub(super) fn to_broker(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let shelf = self.l.shelf(broker)?;
        let frame = self.large_frame(card).map(|area| Card { client: card.client.clone(), area, team: card.team });
        let card = frame.as_ref().unwrap_or(card);
        let chips = shelf.items.iter().find(|(item, _)| matches!(item, Item::Chips(_))).map(|(_, row)| row.middle());
        self.to_shelf(card, broker, None, chips.unwrap_or(shelf.area.bottom() - (shelf.area.h / 2.0).min(16.0)))
    }

    /// From a follower's tube to its leader's.
    pub(super) fn replicate(&self, follower: &Tube, leader: &Tube) -> Vec<Point> {
        let (from, to) = (follower.mouth(), leader.mouth());
        let shelf = self.l.shelf(leader.broker).map_or(to.0, |it| it.area.right());
        let (low, high) = (from.1.min(to.1), from.1.max(to.1));
        let is_far = self.l.shelves.iter().any(|it| it.area.y > low && it.area.bottom() < high);
        let part = if self.v.single {
            if is_far { 0.72 } else { 0.46 }
        } else {
            0.5 + 0.2 * self.spread(Some(leader.shown.tp)).clamp(-1.6, 1.6)
        };
        let x = mix(shelf, self.glass(leader.broker).right(), part);
        bend(from, &[((x, from.1), 30.0), ((x, to.1), 30.0)], to)
    }

    /// From a broker to its ring on the controller's card.
    pub(super) fn heartbeat(&self, broker: i32) -> Option<Vec<Point>> {
        let shelf = self.l.shelf(broker).filter(|shelf| shelf.spine > 0.0)?;
        let (glass, dome) = (&self.l.glasses[shelf.side], self.domes[shelf.side].as_ref()?);
        let ring = dome.rings.iter().find(|(id, _)| *id == broker).map(|(_, at)| *at);
        let count = glass.brokers.len() as f64;
        let part = glass.brokers.iter().position(|id| *id == broker)? as f64 / (count - 1.0).max(1.0);
        let (from, gutter) = ((shelf.area.x, shelf.area.middle()), glass.inside.x - glass.area.x);
        let x = glass.inside.x - gutter * mix(0.28, 0.72, part);
        let Some(ring) = ring else {
            let to = (dome.card.x, dome.card.middle());
            return Some(bend(from, &[((x, from.1), 10.0), ((x, to.1), 30.0)], to));
        };
        let y = dome.card.y - mix(4.0, if dome.card.h > 50.0 { 15.0 } else { 10.0 }, part);
        let turn = glass.radius * mix(0.72, 0.9, part);
        Some(bend(from, &[((x, from.1), 12.0), ((x, y), turn), ((ring.0, y), 10.0)], (ring.0, ring.1 - dome.radius)))
    }

    /// From one broker to another, along the left side of their shelves.
    pub(super) fn between_brokers(&self, from: i32, to: i32) -> Option<Vec<Point>> {
        let (a, b) = (self.l.shelf(from)?, self.l.shelf(to)?);
        let (from, to) = ((a.area.x, a.area.middle() - 8.0), (b.area.x, b.area.middle() - 8.0));
        let x = mix(self.l.glasses[a.side].inside.x, self.l.glasses[a.side].area.x, 0.85);
        Some(bend(from, &[((x, from.1), 9.0), ((x, to.1), 9.0)], to))
    }

    /// An arc between two voters.
    pub(super) fn vote(&self, from: u32, to: u32) -> Option<Vec<Point>> {
        let voters = || self.domes.iter().flatten().flat_map(|dome| &dome.voters).filter(|it| it.area.w > 0.0);
        let [a, b] = [from, to].map(|host| voters().find(|it| it.host == host).map(|it| it.area));
        let (from, to) = ((a?.center(), a?.y), (b?.center(), b?.y));
        let y = from.1 - 12.0 - ((from.0 - to.0).abs() * 0.04).min(12.0);
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// From a member to its seat in its coordinator's panel.
    pub(super) fn membership(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let (v, area) = (self.v, card.area);
        let id = v.teams[card.team?].id.as_ref()?;
        let is_own = |(item, _): &&(Item, Rect)| matches!(item, Item::Coordinator(group) if group == id);
        let seats = seats(v, id, self.l.shelf(broker)?.items.iter().find(is_own)?.1);
        let n = seats.iter().rposition(|seat| seat.client == card.client.name)?;
        let (seat, rank) = (&seats[n], (seats.len() - 1 - n).min(4) as f64);
        if let Some(frame) = self.large_frame(card).filter(|_| !v.phone) {
            let (from, last) = ((frame.x, frame.bottom() - 16.0), &seats[seats.len() - 1]);
            let (x, to) = (frame.x - 14.0, (last.at.0 + last.radius, last.at.1));
            return Some(bend(from, &[((x, from.1), 12.0), ((x, to.1), 18.0)], to));
        }
        if v.phone {
            let (from, to) = ((area.x + 12.0, area.y), (seat.at.0, seat.at.1 + seat.radius));
            return Some(cubic([from, (from.0, from.1 - 40.0), (to.0, to.1 + 40.0), to], 18));
        }
        let from = (area.x, area.bottom() - (area.h * 0.12).min(13.0));
        let x = area.x - 36.0 - rank.min(3.0) * super::layout::lane_gap(v);
        if rank == 0.0 {
            return Some(bend(
                from,
                &[((x, from.1), 14.0), ((x, seat.at.1), 18.0)],
                (seat.at.0 + seat.radius, seat.at.1),
            ));
        }
        let (to, y) = ((seat.at.0, seat.at.1 - seat.radius), seat.at.1 - seat.radius - 2.0 - rank * 4.0);
        Some(bend(from, &[((x, from.1), 14.0), ((x, y), 18.0), ((to.0, y), 8.0)], to))
    }

    /// The panel of a transaction coordinator on a broker's shelf.
    fn transaction_panel(&self, broker: i32) -> Option<Rect> {
        self.l.shelf(broker)?.items.iter().find(|(item, _)| matches!(item, Item::Transaction(_))).map(|(_, row)| *row)
    }

    /// From a producer to its transaction coordinator.
    pub(super) fn transaction(&self, card: &Card, broker: i32) -> Option<Vec<Point>> {
        let panel = self.transaction_panel(broker)?;
        let mut points = self.to_shelf(card, broker, None, panel.middle())?;
        points.push((if card.team.is_some() { panel.right() } else { panel.x }, panel.middle()));
        Some(points)
    }

    /// From a transaction coordinator to the end of a log.
    pub(super) fn marker(&self, broker: i32, tube: &Tube, offset: f64) -> Option<Vec<Point>> {
        let (from, to) = (transaction_ring(self.transaction_panel(broker)?).0, tube.slot(offset));
        let y = (from.1 + to.1) / 2.0;
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// From the record that a broker is archiving to a slot in the dead-letter queue.
    pub(super) fn dead_letter(&self, broker: i32, queue: &Tube, offset: f64) -> Option<Vec<Point>> {
        let from = self.l.tubes.iter().filter(|tube| tube.broker == broker).find_map(|tube| {
            let runs = &super::shares::shown(self.v, tube.shown.tp)?.1.runs;
            Some(tube.slot(runs.iter().find(|run| run.state == ShareState::Archiving)?.first as f64))
        })?;
        let to = queue.slot(offset);
        let y = (from.1 + to.1) / 2.0;
        Some(cubic([from, (from.0, y), (to.0, y), to], 16))
    }

    /// A line between any two hosts on the stage.
    pub(super) fn between(&self, from: u32, to: u32) -> Option<Vec<Point>> {
        let broker = |host: u32| if let Some(Role::Broker(id)) = self.v.scene.role(host) { Some(id) } else { None };
        let forward = |from: u32, to: u32| match (self.l.card(from), broker(from), self.l.card(to), broker(to)) {
            (Some(card), _, _, Some(broker)) => self.to_broker(card, broker),
            (Some(a), _, Some(b), _) if a.team.is_none() && b.team.is_none() && !self.v.phone => {
                let (from, to) = ((a.area.right(), a.area.middle()), (b.area.right(), b.area.middle()));
                Some(cubic([from, (from.0 + 34.0, from.1), (to.0 + 34.0, to.1), to], 14))
            }
            (Some(a), _, Some(b), _) => {
                let (from, to) = ((a.area.center(), a.area.y), (b.area.center(), b.area.y));
                let y = (from.1.min(to.1) - 60.0).max(0.0);
                Some(cubic([from, (from.0, y), (to.0, y), to], 18))
            }
            (_, Some(a), _, Some(b)) => self.between_brokers(a, b),
            (_, Some(broker), None, None) if self.v.scene.role(to)?.is_server() => self.heartbeat(broker),
            _ => self.vote(from, to),
        };
        forward(from, to).or_else(|| Some(forward(to, from)?.into_iter().rev().collect()))
    }

    fn color(&self, tp: &TopicPartition) -> Color {
        if self.v.single { "wire" } else { partition_color(tp.partition) }
    }

    /// A link that is cut one way mustn't seem to block records that are going the other way.
    fn looks_cut(&self, a: u32, b: u32) -> bool {
        let v = self.v;
        let passes = |ends| [(a, b), (b, a)].contains(&ends) && v.scene.links.get(&ends).is_none_or(|it| !it.cut);
        v.scene.link(a, b).cut && !v.flights.iter().any(|it| it.signal == Signal::Records && passes((it.from, it.to)))
    }

    /// Draws a data wire between two hosts, and returns where it's broken, if it is.
    fn data(&self, s: &mut Sketch, points: Vec<Point>, color: Color, ends: (u32, u32), grown: f64) -> Option<Point> {
        let v = self.v;
        let (is_down, is_cut) = (!v.process(ends.1).is_up(), !v.cast.from_outside && self.looks_cut(ends.0, ends.1));
        if is_down || is_cut {
            let at = if is_down { points.last().copied() } else { portion(&points, 0.5, 0.5).pop() };
            s.faded(0.75, |s| s.dash(Shape::Line(points), "bad", 1.8, [5.0, 6.0]));
            return at;
        }
        let flowing = self.flowing(&points, ends.0);
        let line = Shape::Line(if grown < 1.0 { portion(&points, 0.0, grown) } else { points });
        if super::messages::has_streams(v) {
            s.mark(super::Mark::Traffic);
            s.faded(0.18, |s| s.stroke(line.clone(), color, 6.0));
            s.dash(flowing.unwrap_or(line), color, 3.2, [0.1, DOT_GAP]);
        } else {
            s.stroke(line, color, if v.single && !v.phone { 2.4 } else { 1.6 });
        }
        None
    }

    /// Shortens a busy real client's wire over time, so that the dots on it move in the direction of its records. Its
    /// messages take no simulated time, so they are never in flight.
    fn flowing(&self, points: &[Point], host: u32) -> Option<Shape> {
        self.v.scene.real.get(&host).filter(|client| client.recent > 0 && !self.v.setup.still)?;
        let mut points = points.to_vec();
        if self.v.scene.role(host)?.reads() {
            points.reverse();
        }
        let length: f64 = points.windows(2).map(|pair| distance(pair[0], pair[1])).sum();
        let shift = (self.v.now / 1e6 * DOT_SPEED) % (DOT_GAP + 0.1);
        Some(Shape::Line(portion(&points, shift / length.max(DOT_GAP), 1.0)))
    }

    pub(super) fn control(&self, s: &mut Sketch, points: Vec<Point>, is_alive: bool) {
        let (color, alpha) = if is_alive { ("beat", 0.8) } else { ("dead", 0.4) };
        s.faded(alpha, |s| s.dash(Shape::Line(points), color, if self.v.phone { 1.8 } else { 2.2 }, [0.1, 5.5]));
    }

    /// Draws the wires that stay visible between messages, and returns where they are broken.
    pub(super) fn draw(&self, s: &mut Sketch) -> Vec<Point> {
        let (v, l) = (self.v, self.l);
        let mut breaks = Vec::new();
        for shelf in &l.shelves {
            let is_running = v.broker_host(shelf.broker).is_some_and(|host| v.process(host) == Process::Running);
            let is_alive = is_running
                && (v.scene.ensemble.is_some() || v.scene.quorum_of(shelf.broker).leaderless_since.is_none());
            self.heartbeat(shelf.broker).into_iter().for_each(|points| self.control(s, points, is_alive));
        }
        for tube in l.tubes.iter().filter(|tube| v.is_broker_up(tube.broker) && !v.cast.from_outside) {
            let knowledge = v.scene.beliefs.get(&(tube.shown.tp.clone(), tube.broker));
            let Some(leader) = knowledge.and_then(|it| l.tube(tube.shown.tp, it.follows?)) else { continue };
            let Some(ends) = v.broker_host(tube.broker).zip(v.broker_host(leader.broker)) else { continue };
            let grown = v.ease(knowledge.and_then(|it| it.switched), 0.3);
            breaks.extend(self.data(s, self.replicate(tube, leader), self.color(tube.shown.tp), ends, grown));
        }
        // The members of a large group share their wires.
        let (mut folded, mut last_team) = (Vec::new(), None);
        for card in l.cards.iter().filter(|_| !v.cast.from_outside) {
            let Some(host) = card.client.host else { continue };
            let coordinator = card.team.and_then(|team| v.scene.groups.get(v.teams[team].id.as_ref()?)?.coordinator);
            let is_shared =
                self.large_frame(card).is_some() && std::mem::replace(&mut last_team, card.team) == card.team;
            if !is_shared {
                folded.clear();
            }
            if let Some(points) = coordinator.filter(|_| !is_shared).and_then(|broker| self.membership(card, broker)) {
                self.control(
                    s,
                    points,
                    v.process(host) == Process::Running && coordinator.is_some_and(|id| v.is_broker_up(id)),
                );
            }
            if v.process(host).is_up() {
                breaks.extend(self.client(s, card, host, &mut folded));
            }
        }
        breaks
    }

    /// Draws a client's data wires. `folded` has the brokers that already got a wire for their folded partitions.
    fn client(&self, s: &mut Sketch, card: &Card, host: u32, folded: &mut Vec<i32>) -> Vec<Point> {
        let (v, client) = (self.v, &card.client);
        let knowledge = v.knowledge(client);
        if let Some(address) = knowledge.and_then(|it| it.unreachable.as_ref()) {
            return vec![self.dead_end(s, card, address)];
        }
        self.changelogs(s, card, host);
        let topic = v.producer(client).map(|producer| &producer.topic);
        let written = v.partitions.iter().filter(|it| topic.is_some_and(|own| *own == it.tp.topic || is_real(host)));
        let written = written.filter_map(|it| Some((it.tp, v.believed_leader(client, it.tp)?, true)));
        let read = ports(v, card).0.into_iter().filter_map(|(tp, _)| Some((tp, source(v, client, tp)?, false)));
        let mut breaks = Vec::new();
        for (tp, broker, writes) in written.take(64).chain(read.take(64)).chain(task_partitions(v, client).take(64)) {
            let (tube, Some(server)) = (self.l.tube(tp, broker), v.broker_host(broker)) else { continue };
            if tube.is_none() {
                if folded.contains(&broker)
                    || folded.len() == MOST_FOLDED
                    || self.l.shelf(broker).is_none_or(|it| it.spine == 0.0)
                {
                    continue;
                }
                folded.push(broker);
            }
            let added: Option<SimTime> =
                knowledge.and_then(|it| it.added.as_ref()).filter(|it| it.1.contains(tp)).map(|it| it.0);
            let is_open = v.is_broker_up(broker) && !v.scene.link(host, server).cut && card.team.is_none();
            let end = is_open.then(|| super::tubes::log_end(v, tp, broker));
            let points =
                if writes { self.produce(card, tp, broker, end) } else { self.consume(card, tp, broker, None) };
            let color = if tube.is_some() { self.color(tp) } else { "line-2" };
            let Some(points) = points else { continue };
            if !writes && v.is_stale(client, tp) {
                s.dash(Shape::Line(points), "warn", 1.4, [3.0, 5.0]);
            } else if writes
                && is_open
                && tube.is_some()
                && !v.leads(tp, broker)
                && v.shown(tp).is_some_and(|it| it.home != broker)
            {
                marks::stale_wire(s, points);
            } else {
                breaks.extend(self.data(s, points, color, (host, server), v.ease(added, 0.35)));
            }
        }
        breaks
    }

    /// Connects a Streams instance to the changelog partitions that back its tasks' stores.
    fn changelogs(&self, s: &mut Sketch, card: &Card, host: u32) {
        let Some(report) = self.v.scene.processes.get(&host) else { return };
        for tube in self.l.tubes.iter().filter(|tube| tube.shown.home == tube.broker) {
            let tp = tube.shown.tp;
            let is_own = tp.topic.starts_with(&*report.application) && tp.topic.ends_with("-changelog");
            if is_own && report.tasks.iter().any(|task| task.label.ends_with(&format!("_{}", tp.partition))) {
                self.consume(card, tp, tube.broker, None)
                    .into_iter()
                    .for_each(|points| s.stroke(Shape::Line(points), "hw", 1.8));
            }
        }
    }

    /// A wire toward an advertised address that leads nowhere. Returns its end.
    fn dead_end(&self, s: &mut Sketch, card: &Card, address: &str) -> Point {
        let area = card.area;
        let down = if self.v.phone && card.team.is_some() { -1.0 } else { 1.0 };
        let from = (area.x + 24.0, if down > 0.0 { area.bottom() } else { area.y });
        let to = (from.0, from.1 + down * if self.v.phone { 10.0 } else { 26.0 });
        s.dash(Shape::Line(vec![from, to]), "bad", 1.8, [4.0, 5.0]);
        let text = Text::new(address, Rank::Status).pill("bad", "bad-soft").within(220.0);
        s.label_among(text, &[0.0, -14.0, 20.0, 40.0, 60.0].map(|shift| ((to.0 + 12.0, to.1 + shift), Align::Left)));
        to
    }

    /// Marks each link between live hosts that is cut or slow.
    pub(super) fn faults(&self, s: &mut Sketch) {
        let v = self.v;
        let links = v.scene.links.iter().filter(|((a, b), _)| a < b || !v.scene.links.contains_key(&(*b, *a)));
        let is_live = |(a, b): &(u32, u32)| v.process(*a).is_up() && v.process(*b).is_up() && !v.cast.from_outside;
        for (&(a, b), _) in links.filter(|(ends, _)| is_live(ends)).take(24) {
            let (link, Some(points)) = (v.scene.link(a, b), self.link(a, b)) else { continue };
            let Some(at) = portion(&points, 0.5, 0.5).pop() else { continue };
            if self.looks_cut(a, b) {
                s.faded(0.75, |s| s.dash(Shape::Line(points), "bad", 1.8, [5.0, 6.0]));
                marks::broken(s, at, 9.0);
            } else if let Some(latency) = link.latency {
                let route = Route::new(points);
                let places =
                    [0.5, 0.35, 0.65, 0.2, 0.8].map(|part| ((route.at(part).x, route.at(part).y), Align::Center));
                s.label_among(Text::new(long(latency), Rank::Tag).of_record().pill("on-amber", "amber"), &places);
            }
            s.actor(Selection::link(a, b), square(at, 26.0));
        }
    }

    /// The wire that stands for the link between two hosts: their first data wire, if they have one.
    fn link(&self, a: u32, b: u32) -> Option<Vec<Point>> {
        let (v, l) = (self.v, self.l);
        let data = |from: u32, to: u32| {
            l.tubes.iter().filter(|tube| v.broker_host(tube.broker) == Some(to)).find_map(|tube| {
                let tp = tube.shown.tp;
                if let Some(card) = l.card(from) {
                    let is_used = v.believed_leader(&card.client, tp) == Some(tube.broker);
                    return self.produce(card, tp, tube.broker, None).filter(|_| is_used);
                }
                let follower = l.tubes.iter().find(|it| it.shown.tp == tp && v.broker_host(it.broker) == Some(from))?;
                v.leads(tp, tube.broker).then(|| self.replicate(follower, tube))
            })
        };
        data(a, b).or_else(|| data(b, a)).or_else(|| self.between(a, b))
    }
}

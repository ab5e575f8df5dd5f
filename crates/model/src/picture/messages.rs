//! Messages in flight. Each one leaves when the trace says it was sent, and lands when it arrives.

use super::marks;
use super::shapes::{Align, Color, Point, Shape};
use super::shelving::Item;
use super::sketch::{Rank, Sketch, Text, mix, rounded, smoothstep, square};
use super::view::View;
use super::wires::{Wires, distance, portion};
use crate::base::Sort;
use crate::scene::{Channel, PacketView, Part, Process, Role, Signal, TRAIN, TransactionPart, is_system_topic};
use crate::stage::{Rect, Route, Selection};
use std::sync::Arc;

/// With more messages than this in flight, data wires become streams.
const BUSY: usize = 24;
const ARROWHEAD: &str = "M1 0L-.8 .8V-.8z";

fn is_carried(v: &View, packet: &PacketView) -> bool {
    v.is_expert() || v.cast.carries(packet.channel, packet.signal)
}

fn is_data(packet: &PacketView) -> bool {
    matches!(packet.channel, Channel::Data | Channel::Replication)
        && !matches!(packet.signal, Signal::Error | Signal::Diverged)
}

/// Whether there is too much data to draw one message at a time.
pub(super) fn has_streams(v: &View) -> bool {
    let is_counted = |it: &&PacketView| is_data(it) && it.signal != Signal::Routine && is_carried(v, it);
    v.setup.blurred || v.flights.iter().filter(is_counted).nth(BUSY).is_some()
}

/// One message on one wire. A message that covers several partitions travels on each of their wires.
struct Trip<'a> {
    packet: &'a PacketView,
    part: Option<&'a Part>,
    /// From the sender to the receiver.
    points: Vec<Point>,
    /// Whether its wire is drawn even when nothing travels on it.
    has_wire: bool,
}

fn trips<'a>(w: &Wires, packet: &'a PacketView) -> Vec<Trip<'a>> {
    let (v, l) = (w.v, w.l);
    let (client, server) = if packet.response { (packet.to, packet.from) } else { (packet.from, packet.to) };
    let broker = |host: u32| if let Some(Role::Broker(id)) = v.scene.role(host) { Some(id) } else { None };
    let (card, asker, target) = (l.card(client), broker(client), broker(server));
    if is_data(packet) && target.is_some_and(|id| l.shelf(id).is_some_and(|shelf| shelf.spine == 0.0)) {
        return Vec::new();
    }
    // Only plain producers and consumers keep their wires between messages, and only while they have metadata.
    let has_metadata = v.scene.clients.get(&client).is_some_and(|it| !it.leaders.is_empty());
    let has_wires = |role: Role| role == Role::Producer || role == Role::Consumer && &*packet.api != "Produce";
    let is_wired = card.map_or(packet.channel != Channel::Data, |it| has_metadata && has_wires(it.client.role));
    let trip = |part, has_wire: bool, mut points: Vec<Point>| {
        if packet.response {
            points.reverse();
        }
        Trip { packet, part, points, has_wire: has_wire && is_wired }
    };
    let on_wire = |part: &Part| {
        let (tp, target) = (&part.partition, target?);
        let tube = l.tube(tp, target)?;
        let is_running = |host: u32| v.process(host) == Process::Running;
        let is_open = is_running(server) && is_running(client) && !v.scene.link(client, server).cut;
        let end = v.scene.replicas.get(&(tp.clone(), target)).map_or(0, |it| it.leo);
        // A train leaves from its last record, so that it doesn't pass over the others.
        let rest =
            if packet.channel == Channel::Data && packet.response { i64::from(part.records.max(1)) - 1 } else { 0 };
        let offset = if part.value < 0 || packet.signal == Signal::Leaders { end } else { part.value + rest } as f64;
        match packet.channel {
            Channel::Data if &*packet.api == "Produce" && asker.is_some() => w.dead_letter(asker?, tube, offset),
            Channel::Data if &*packet.api == "Produce" => w.produce(card?, tp, target, is_open.then_some(offset)),
            Channel::Data => w.consume(card?, tp, target, is_open.then_some(offset)),
            Channel::Replication => {
                let follower = l.tube(tp, asker?)?;
                let slots = (
                    Vec::from_iter(is_open.then(|| follower.slot(offset))),
                    Vec::from_iter(is_open.then(|| tube.slot(offset))),
                );
                Some([slots.0, w.replicate(follower, tube), slots.1].concat())
            }
            _ if &*packet.api == "WriteTxnMarkers" => w.marker(asker?, tube, end as f64),
            _ => None,
        }
    };
    let most = if packet.signal == Signal::Fetch { 1 } else { 6 };
    let on_tubes = packet.parts.iter().filter_map(|part| Some(trip(Some(part), is_data(packet), on_wire(part)?)));
    let on_tubes: Vec<Trip> = on_tubes.take(most).collect();
    if !on_tubes.is_empty() {
        return on_tubes;
    }
    let is_shown = |part: &Part| v.shown(&part.partition).is_some();
    let has_wire =
        matches!(packet.channel, Channel::Group | Channel::Controller | Channel::Data | Channel::Replication);
    let points = match packet.channel {
        // A fetch session leaves out the partitions that haven't changed, so this uses the first wire between the two.
        Channel::Data | Channel::Replication if packet.parts.is_empty() && &*packet.api == "Fetch" => {
            l.tubes.iter().filter(|tube| Some(tube.broker) == target).find_map(|tube| {
                let tp = tube.shown.tp;
                let value = match card {
                    Some(card) => v.consumer(&card.client)?.positions.iter().find(|it| it.0 == *tp)?.1,
                    None => {
                        let key = (tp.clone(), asker?);
                        v.scene.beliefs.get(&key).filter(|it| it.follows == target)?;
                        v.scene.replicas.get(&key)?.leo
                    }
                };
                let is_source = card.is_none_or(|it| super::wires::source(v, &it.client, tp) == target);
                on_wire(&Part::new(tp.clone(), value)).filter(|_| is_source)
            })
        }
        // So does a share session.
        Channel::Data if packet.parts.is_empty() && packet.api.starts_with("Share") => card.and_then(|card| {
            let is_source = |tp: &&_| super::wires::source(v, &card.client, tp) == target;
            let partition = v.assigned(&card.client).into_iter().find(is_source)?.clone();
            on_wire(&Part::new(partition, -1))
        }),
        Channel::Replication => None,
        Channel::Data if !packet.parts.is_empty() && !packet.parts.iter().any(is_shown) => None,
        Channel::Group => {
            card.zip(target).and_then(|(card, id)| w.membership(card, id).or_else(|| w.to_broker(card, id)))
        }
        Channel::Transactions => {
            card.zip(target).and_then(|(card, id)| w.transaction(card, id).or_else(|| w.to_broker(card, id)))
        }
        Channel::Controller if v.scene.ensemble.is_none() || target.is_none() => asker.and_then(|id| w.heartbeat(id)),
        Channel::Quorum => w.vote(client, server),
        _ if client == server => None,
        _ => w.between(client, server),
    };
    let has_wire =
        has_wire && (packet.channel != Channel::Controller || target.is_none() || v.scene.ensemble.is_none());
    points.map(|points| trip(packet.parts.iter().find(|it| is_shown(it)), has_wire, points)).into_iter().collect()
}

pub(super) fn messages(s: &mut Sketch, w: &Wires) {
    let (v, streams) = (w.v, has_streams(w.v));
    let is_drawn = |it: &&PacketView| {
        is_carried(v, it) && if v.setup.blurred { it.signal == Signal::Error } else { !(streams && is_data(it)) }
    };
    let all: Vec<Trip> = v.flights.iter().filter(is_drawn).take(3 * BUSY).flat_map(|packet| trips(w, packet)).collect();
    let mut taken = if all.is_empty() { Vec::new() } else { s.place_labels() };
    taken.extend(s.picture.records.iter().map(|(_, area)| *area));
    taken.extend(s.picture.texts().map(|(_, area)| area.grown(3.0)).chain(s.badges.iter().copied()));
    let bounds = Rect::new(0.0, 0.0, s.picture.width, s.picture.height);
    let spots: Vec<Spot> = all.iter().map(|trip| trip.spot(v, &mut taken, bounds)).collect();
    for (trip, spot) in all.iter().zip(&spots) {
        trail(s, v, trip, spot.along);
    }
    s.begin_foreground();
    for (trip, spot) in all.iter().zip(&spots) {
        message(s, v, trip, spot);
    }
    if !v.is_guided() && !v.has_numbers() {
        return;
    }
    // One label for each kind of wire, on the message that says the most.
    let mut labeled: Vec<Channel> = Vec::new();
    let mut order: Vec<usize> = (0..all.len()).collect();
    order.order_by_key(|n| (weight(all[*n].packet.signal), std::cmp::Reverse(all[*n].packet.sent)));
    for n in order {
        let channel = all[n].packet.channel;
        let is_stuck = v.now > all[n].packet.arrives.0 as f64 && all[n].packet.signal != Signal::Ack;
        // While a group is the subject, a steady producer's records are background.
        let is_background = is_data(all[n].packet) && v.is_guided() && v.cast.coordinator && v.cast.records == 0;
        if !is_stuck && !is_background && !labeled.contains(&channel) && (!v.phone || labeled.is_empty()) {
            labeled.push(channel);
            tag(s, w, &all[n], spots[n].pieces[0], &taken);
        }
    }
}

/// Lower is more important.
fn weight(signal: Signal) -> u8 {
    match signal {
        Signal::Routine => 5,
        Signal::Fetch => 4,
        Signal::Heartbeat | Signal::Question => 3,
        Signal::Records | Signal::Ack => 2,
        Signal::Error | Signal::Diverged | Signal::Rebalancing | Signal::Assignment => 0,
        _ => 1,
    }
}

/// The size of a record in flight.
fn flying_size(v: &View) -> f64 {
    match (v.single, v.phone || v.setup.height < 560.0) {
        (true, false) => 34.0,
        (true, true) => 26.0,
        (false, false) => 24.0,
        (false, true) => 19.0,
    }
}

/// Where a message is drawn.
struct Spot {
    along: f64,
    /// Its token, or its records or partitions from the first to the last. Any that don't fit become a count at the end.
    pieces: Vec<Rect>,
}

impl Trip<'_> {
    fn is_blocked(&self, v: &View) -> bool {
        v.scene.links.get(&(self.packet.from, self.packet.to)).is_some_and(|it| it.cut)
    }

    /// Returns whether the `n`th record of a fetch response belongs to an aborted transaction.
    fn is_aborted(&self, v: &View, n: usize) -> bool {
        let part = self.part.filter(|_| self.packet.response);
        let cell = part.and_then(|part| v.cell(&part.partition, part.value + n as i64));
        cell.is_some_and(|cell| cell.transaction == Some(TransactionPart::Aborted))
    }

    /// How many records or partitions it carries, or 1 for a token.
    fn load(&self) -> usize {
        match (self.packet.signal, self.part) {
            (Signal::Assignment, _) => self.packet.parts.len().max(1),
            (Signal::Records, Some(part)) if !part.keys.is_empty() => (part.records as usize).max(1),
            _ => 1,
        }
    }

    /// Returns the `+N` label that replaces the last piece when this many pieces can't show the whole load.
    fn remainder(&self, pieces: usize) -> Option<Text> {
        let keys = self.keys().len();
        let is_counted = self.load() > pieces || pieces > keys && keys > 0;
        is_counted.then(|| Text::new(format!("+{}", self.load() + 1 - pieces), Rank::Extra).bold("shelf").on("ink"))
    }

    /// Finds its place, and adds that to `taken`. When time is paused, that's the nearest free place on its wire, or
    /// else next to the wire.
    fn spot(&self, v: &View, taken: &mut Vec<Rect>, bounds: Rect) -> Spot {
        let (route, length, along) = (Route::new(self.points.clone()), self.length(), self.along(v));
        let is_wide = self.packet.signal == Signal::Assignment;
        let size = if is_wide { 28.0 } else { flying_size(v) };
        let at = |along: f64, count: usize, (dx, dy): Point| {
            let piece = |n: usize| {
                let place = route.at(along - n as f64 * (size + 3.0) / length);
                square(((place.x + dx).min(bounds.w - size / 2.0).max(size / 2.0), place.y + dy), size)
            };
            Spot { along, pieces: (0..count).map(piece).collect() }
        };
        // A large count is wider than its piece.
        let count_area = |spot: &Spot| {
            let last = spot.pieces.last()?;
            Some(self.remainder(spot.pieces.len())?.area((last.center(), last.middle()), Align::Center))
        };
        let is_free = |spot: &Spot| {
            spot.pieces.iter().enumerate().all(|(n, piece)| {
                (0.0..bounds.h - size).contains(&piece.y)
                    && !taken.iter().any(|it| it.overlaps(piece))
                    && !spot.pieces[..n].iter().any(|it| it.grown(-size * 0.25).overlaps(piece))
            }) && count_area(spot).is_none_or(|area| !taken.iter().any(|it| it.overlaps(&area)))
        };
        let whole = self.load().min(if is_wide { TRAIN } else { self.keys().len() } + 1);
        // A message never slides past a cut.
        let furthest = if self.is_blocked(v) { along } else { 1.0 };
        let slides = || {
            let steps = (0..(length / 6.0) as usize + 1).flat_map(|n| [-6.0, 6.0].map(|step| n as f64 * step / length));
            steps.map(|shift| along + shift).filter(|it| (0.0..=furthest).contains(it))
        };
        let beside = [8.0, 18.0, 30.0, 46.0].into_iter().flat_map(|it| [(0.0, -it), (0.0, it), (-it, 0.0), (it, 0.0)]);
        let attempts = [(whole, (0.0, 0.0))]
            .into_iter()
            .chain([(0.0, 0.0)].into_iter().chain(beside).map(|it| (whole.min(2), it)));
        let mut free = attempts
            .filter(|_| !v.setup.moving)
            .flat_map(|(count, shift)| slides().map(move |it| at(it, count, shift)));
        let spot = free.find(is_free).unwrap_or_else(|| at(along, whole, (0.0, 0.0)));
        taken.extend(spot.pieces.iter().map(|piece| piece.grown(1.0)).chain(count_area(&spot)));
        spot
    }

    /// How much of its wire is behind it.
    fn along(&self, v: &View) -> f64 {
        let (packet, raw) = (self.packet, self.packet.progress(v.now));
        let along = if v.setup.still { 0.5 } else { mix(raw, smoothstep(raw), 0.6) };
        // A message that a cut link is holding up waits in front of the cut.
        match packet.until != Some(packet.arrives) {
            _ if self.is_blocked(v) => along.min((0.5 - 26.0 / self.length()).max(0.1)),
            // One that a paused process hasn't read waits outside.
            true => along.min(0.55),
            false => along,
        }
    }

    fn length(&self) -> f64 {
        self.points.windows(2).map(|pair| distance(pair[0], pair[1])).sum::<f64>().max(1.0)
    }

    fn keys(&self) -> &[Option<Arc<str>>] {
        self.part.filter(|_| self.packet.signal == Signal::Records).map(|part| &part.keys[..]).unwrap_or_default()
    }
}

/// The streak behind a message. With reduced motion, its whole wire is highlighted instead.
fn trail(s: &mut Sketch, v: &View, trip: &Trip, along: f64) {
    let (packet, points, size) = (trip.packet, &trip.points, flying_size(v));
    let length = trip.length();
    let color =
        trip.keys().first().map_or(marks::signal_color(packet.signal), |key| marks::key_color(v.token(key.as_ref())));
    if !trip.has_wire {
        s.faded(0.8, |s| s.dash(Shape::Line(points.clone()), "wire", 1.8, [0.1, 5.5]));
    }
    if v.setup.still {
        let reach = if trip.is_blocked(v) { along } else { 1.0 };
        // A wire can end in the middle of a partition's chip.
        let margin = (16.0 / length).min(0.25 * reach);
        s.faded(0.55, |s| s.stroke(Shape::Line(portion(points, margin, reach - margin)), color, 4.0));
        let tip = Route::new(points.clone()).at(0.75 * reach);
        s.fill(
            Shape::Glyph { path: ARROWHEAD, at: (tip.x, tip.y), scale: 9.0, turn: libm::atan2(tip.dy, tip.dx) },
            color,
        );
    } else if packet.signal != Signal::Routine {
        for (reach, width) in [(1.0, 0.15), (0.6, 0.26), (0.3, 0.38)] {
            let trail = portion(points, (along - reach * size * 3.6 / length).max(0.0), along);
            s.faded(if packet.signal == Signal::Fetch { 0.08 } else { 0.17 }, |s| {
                s.stroke(Shape::Line(trail), color, size * width)
            });
        }
    }
}

fn message(s: &mut Sketch, v: &View, trip: &Trip, spot: &Spot) {
    let (packet, keys) = (trip.packet, trip.keys());
    let is_committed = packet.channel == Channel::Data && packet.response;
    let mut remainder = trip.remainder(spot.pieces.len());
    let shown = spot.pieces.len() - usize::from(remainder.is_some());
    for (n, piece) in spot.pieces.iter().enumerate().rev() {
        let (at, size) = ((piece.center(), piece.middle()), piece.w);
        s.actor(Selection::Packet(packet.id), *piece);
        if let Some(count) = remainder.take() {
            s.write(count, at);
            s.picture.tiles += trip.load() - shown;
        } else if let Some(part) = packet.parts.get(n).filter(|_| packet.signal == Signal::Assignment) {
            marks::chip(s, part.partition.partition, at);
        } else if let Some(key) = keys.get(n) {
            s.fill(rounded(square(at, size + 3.0), size * 0.3), "shelf");
            match trip.part.and_then(|part| part.markers.iter().find(|(index, _)| *index == n)) {
                Some((_, commits)) => marks::marker(s, *commits, at, size),
                None if trip.is_aborted(v, n) => marks::aborted_tile(s, v.token(key.as_ref()), at, size),
                None => marks::tile(s, v.token(key.as_ref()), at, size, is_committed),
            }
        } else {
            marks::token(s, packet.signal, at, size * 0.47);
        }
        if n < shown && trip.is_blocked(v) {
            marks::blocked(s, at, size / 2.0);
        }
    }
}

fn words(v: &View, trip: &Trip) -> String {
    let packet = trip.packet;
    let is_one_commit = packet.signal == Signal::Offsets && packet.parts.len() == 1;
    let value = trip.part.map(|part| part.value).filter(|value| *value >= 0 && (v.single || is_one_commit));
    let name = || {
        if packet.response && !packet.is_http() {
            format!("{} response", packet.api)
        } else {
            packet.label().into_owned()
        }
    };
    match (packet.signal, value) {
        (Signal::Records, _) if v.scene.role(packet.from).is_some_and(Role::is_server) && !packet.response => {
            "Dead letter".into()
        }
        (Signal::Records, _) if !packet.response => {
            match trip.part.and_then(|it| it.sequence).filter(|_| v.cast.sequences) {
                Some((id, sequence)) => format!("Produce: ID {id}, seq {sequence}"),
                None => "Produce".into(),
            }
        }
        (Signal::Ack, _) if trip.is_blocked(v) => "Ack can't get through".into(),
        (Signal::Ack, Some(offset)) if v.cast.sequences => format!("Ack: stored at offset {offset}"),
        (Signal::Accept, _) => "Accept".into(),
        (Signal::Renew, _) => "Renew".into(),
        (Signal::Release, _) => "Release".into(),
        (Signal::Reject, _) => "Reject".into(),
        (Signal::Ack, _) => "Ack".into(),
        (Signal::Fetch, Some(offset)) => format!("Fetch from offset {offset}"),
        (Signal::Diverged, Some(offset)) => format!("Diverged at offset {offset}"),
        (Signal::Heartbeat, _) if packet.is_zookeeper() => "Ping".into(),
        (Signal::Heartbeat, _) => "Heartbeat".into(),
        (Signal::Rebalancing, _) => "Rebalance in progress".into(),
        (Signal::Offsets, Some(offset)) if packet.response => format!("Committed offset: {offset}"),
        (Signal::Offsets, Some(offset)) => format!("OffsetCommit: {offset}"),
        (Signal::Offsets, None) if packet.response && packet.parts.iter().all(|it| it.value < 0) => {
            "No committed offset".into()
        }
        (Signal::Question, _) => "Who leads?".into(),
        (Signal::Leaders, Some(broker)) => format!("Broker {broker} leads"),
        (Signal::Leaders, None) if packet.parts.iter().all(|it| is_system_topic(&it.partition.topic)) => {
            "Metadata".into()
        }
        (Signal::Leaders, None) if &*packet.api == "Metadata" && packet.parts.iter().all(|it| it.value < 0) => {
            "No leader".into()
        }
        (Signal::Leaders, None) if v.scene.brokers.len() == 1 => "Metadata".into(),
        (Signal::Leaders, None) => "Leader metadata".into(),
        (Signal::Assignment, _) if packet.parts.is_empty() && v.scene.role(packet.to) == Some(Role::Consumer) => {
            "Empty assignment".into()
        }
        (Signal::Assignment, _) if &*packet.api != "SyncGroup" => "New assignment".into(),
        (Signal::Granted, _) => "Vote granted".into(),
        (Signal::Marker(true), _) if &*packet.api != "EndTxn" => "Commit marker".into(),
        (Signal::Marker(false), _) if &*packet.api != "EndTxn" => "Abort marker".into(),
        (Signal::Call, _) if &*packet.api == "Fetch" => "Metadata".into(),
        (Signal::Error, _) => {
            let error = packet.error.clone().unwrap_or_else(|| format!("{} failed", packet.api));
            // Producers' wires run side by side.
            let is_unclear = v.scene.producers.len() > 1 && v.scene.role(packet.to) == Some(Role::Producer);
            if is_unclear && !v.phone { format!("To {}: {error}", v.scene.host_name(packet.to)) } else { error }
        }
        _ => name(),
    }
}

/// Names a message, in a place that covers no record and no card if there is one.
fn tag(s: &mut Sketch, w: &Wires, trip: &Trip, token: Rect, taken: &[Rect]) {
    let (x, y) = (token.center(), token.middle());
    let (ink, back): (Color, Color) = match trip.packet.signal {
        _ if trip.is_blocked(w.v) => ("shelf", "bad"),
        Signal::Leaders => ("gold-ink", "gold"),
        Signal::Rebalancing | Signal::IsrChange | Signal::Release | Signal::Renew => ("on-amber", "amber"),
        Signal::Diverged | Signal::Error | Signal::Reject => ("shelf", "bad"),
        Signal::Ack | Signal::Heartbeat | Signal::Granted | Signal::Accept => ("accent-ink", "accent"),
        _ => ("shelf", "ink"),
    };
    let rank = match weight(trip.packet.signal) {
        _ if back == "bad" && w.v.is_guided() => Rank::Status,
        4.. => Rank::Minor,
        _ => Rank::Tag,
    };
    let mut text = Text::new(words(w.v, trip), rank).pill(ink, back).within(300.0);
    if let Some(part) = trip.part.filter(|_| trip.packet.signal == Signal::Offsets && trip.packet.parts.len() == 1) {
        text = text.offset(part.value);
    }
    let gap = flying_size(w.v) / 2.0 + 9.0;
    let around = |far: f64| {
        let (up, down) = (y - gap - 6.0 - far, y + gap + 6.0 + far);
        let beside = [((x - gap - far, y), Align::Right), ((x + gap + far + 6.0, y), Align::Left)];
        let rows =
            [up, down].map(|y| [((x, y), Align::Center), ((x + 8.0, y), Align::Right), ((x - 8.0, y), Align::Left)]);
        beside.into_iter().chain(rows.into_iter().flatten())
    };
    let cards = w.l.cards.iter().map(|card| card.area).chain(w.domes.iter().flatten().map(|dome| dome.card));
    let panels =
        w.l.shelves.iter().flat_map(|shelf| &shelf.items).filter(|(item, _)| matches!(item, Item::Coordinator(_)));
    // On another partition's tube, the label would seem to belong to that partition.
    let others = w.l.tubes.iter().filter(|tube| trip.part.is_some_and(|part| part.partition != *tube.shown.tp));
    let avoided: Vec<Rect> = others
        .map(|tube| tube.body)
        .chain(w.l.tubes.iter().map(|tube| tube.locks).filter(|lane| lane.h > 0.0))
        .chain(cards)
        .chain(panels.map(|(_, row)| *row))
        .collect();
    let is_clear = |(at, align): &(Point, Align), of: &[Rect]| {
        let area = text.area(*at, *align);
        area.x >= 2.0
            && area.right() <= s.picture.width - 2.0
            && area.y >= 0.0
            && area.bottom() <= s.picture.height
            && !of.iter().any(|it| it.overlaps(&area))
    };
    let distances: &[f64] = if rank == Rank::Status {
        &[0.0, 11.0, 22.0, 35.0, 48.0, 62.0, 76.0, 90.0, 110.0, 135.0]
    } else {
        &[0.0, 22.0, 48.0]
    };
    let mut places: Vec<(Point, Align)> =
        distances.iter().copied().flat_map(around).filter(|it| is_clear(it, taken)).collect();
    // An error is worth covering an empty part of something else.
    if rank > Rank::Status || places.iter().any(|it| is_clear(it, &avoided)) {
        places.retain(|it| is_clear(it, &avoided));
    }
    s.label_among(text, &places);
}

//! Messages in flight. Each one leaves when the trace says it was sent, and lands when it arrives.

use super::marks;
use super::panel_contents::Item;
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, lerp, rounded, smoothstep, square};
use super::view::View;
use super::wires::{Wires, path_length, subpath};
use crate::base::Sort;
use crate::scene::{
    Channel, MAX_DRAWN_BATCH_RECORDS, PacketView, PartitionSignal, Process, Role, Signal, TransactionPart,
    is_system_topic,
};
use crate::stage::{Rect, Route, Selection};
use std::sync::Arc;

/// With more messages than this in flight, data wires become streams.
const MAX_SINGLE_MESSAGES: usize = 24;
const ARROWHEAD: &str = "M1 0L-.8 .8V-.8z";

fn is_visible(view: &View, packet: &PacketView) -> bool {
    view.is_expert() || view.cast.carries(packet.channel, packet.signal)
}

fn is_data(packet: &PacketView) -> bool {
    matches!(packet.channel, Channel::Data | Channel::Replication)
        && !matches!(packet.signal, Signal::Error | Signal::Diverged)
}

/// Whether there is too much data to draw one message at a time.
pub(super) fn has_streams(view: &View) -> bool {
    let is_counted =
        |packet: &&PacketView| is_data(packet) && packet.signal != Signal::Routine && is_visible(view, packet);
    view.setup.is_blurred || view.in_flight.iter().filter(is_counted).nth(MAX_SINGLE_MESSAGES).is_some()
}

/// One message on one wire. A message that covers several partitions travels on each of their wires.
struct MessagePath<'a> {
    packet: &'a PacketView,
    part: Option<&'a PartitionSignal>,
    /// From the sender to the receiver.
    points: Vec<Point>,
    /// Whether its wire is drawn even when nothing travels on it.
    has_wire: bool,
}

/// Returns the paths that a message in flight travels along.
fn message_paths<'a>(wires: &Wires, packet: &'a PacketView) -> Vec<MessagePath<'a>> {
    let (view, layout) = (wires.view, wires.layout);
    let (client, server) = if packet.response { (packet.to, packet.from) } else { (packet.from, packet.to) };
    let broker = |host: u32| if let Some(Role::Broker(id)) = view.scene.role(host) { Some(id) } else { None };
    let (card, source_broker, target) = (layout.card(client), broker(client), broker(server));
    if is_data(packet)
        && target
            .is_some_and(|id| layout.broker_panel(id).is_some_and(|broker_panel| broker_panel.id_strip_width == 0.0))
    {
        return Vec::new();
    }
    // Only plain producers and consumers keep their wires between messages, and only while they have metadata.
    let has_metadata = view.scene.clients.get(&client).is_some_and(|it| !it.leaders.is_empty());
    let has_wires = |role: Role| role == Role::Producer || role == Role::Consumer && &*packet.api != "Produce";
    let is_wired = card.map_or(packet.channel != Channel::Data, |it| has_metadata && has_wires(it.client.role));
    let path = |part, has_wire: bool, mut points: Vec<Point>| {
        if packet.response {
            points.reverse();
        }
        MessagePath { packet, part, points, has_wire: has_wire && is_wired }
    };
    let on_wire = |part: &PartitionSignal| {
        let (tp, target) = (&part.partition, target?);
        let bar = layout.bar(tp, target)?;
        let is_running = |host: u32| view.process(host) == Process::Running;
        let is_open = is_running(server) && is_running(client) && !view.scene.link(client, server).cut;
        let end = view.scene.replicas.get(&(tp.clone(), target)).map_or(0, |it| it.leo);
        // A batch leaves from its last record, so that it doesn't pass over the others.
        let rest =
            if packet.channel == Channel::Data && packet.response { i64::from(part.records.max(1)) - 1 } else { 0 };
        let offset = if part.value < 0 || packet.signal == Signal::Leaders { end } else { part.value + rest } as f64;
        match packet.channel {
            Channel::Data if &*packet.api == "Produce" && source_broker.is_some() => {
                wires.dead_letter_path(source_broker?, bar, offset)
            }
            Channel::Data if &*packet.api == "Produce" => {
                wires.produce_path(card?, tp, target, is_open.then_some(offset))
            }
            Channel::Data => wires.consume_path(card?, tp, target, is_open.then_some(offset)),
            Channel::Replication => {
                let follower = layout.bar(tp, source_broker?)?;
                let slots = (
                    Vec::from_iter(is_open.then(|| follower.slot_center(offset))),
                    Vec::from_iter(is_open.then(|| bar.slot_center(offset))),
                );
                Some([slots.0, wires.replication_path(follower, bar), slots.1].concat())
            }
            _ if &*packet.api == "WriteTxnMarkers" => wires.transaction_marker_path(source_broker?, bar, end as f64),
            _ => None,
        }
    };
    let max_wires = if packet.signal == Signal::Fetch { 1 } else { 6 };
    let on_bars = packet.parts.iter().filter_map(|part| Some(path(Some(part), is_data(packet), on_wire(part)?)));
    let on_bars: Vec<MessagePath> = on_bars.take(max_wires).collect();
    if !on_bars.is_empty() {
        return on_bars;
    }
    let is_shown = |part: &PartitionSignal| view.shown_partition(&part.partition).is_some();
    let has_wire =
        matches!(packet.channel, Channel::Group | Channel::Controller | Channel::Data | Channel::Replication);
    let points = match packet.channel {
        // A fetch session leaves out the partitions that haven't changed, so this uses the first wire between the two.
        Channel::Data | Channel::Replication if packet.parts.is_empty() && &*packet.api == "Fetch" => {
            layout.bars.iter().filter(|bar| Some(bar.broker) == target).find_map(|bar| {
                let tp = bar.partition.tp;
                let value = match card {
                    Some(card) => view.consumer(&card.client)?.positions.iter().find(|it| it.0 == *tp)?.1,
                    None => {
                        let key = (tp.clone(), source_broker?);
                        view.scene.beliefs.get(&key).filter(|it| it.follows == target)?;
                        view.scene.replicas.get(&key)?.leo
                    }
                };
                let is_source = card.is_none_or(|it| super::wires::fetch_source(view, &it.client, tp) == target);
                on_wire(&PartitionSignal::new(tp.clone(), value)).filter(|_| is_source)
            })
        }
        // So does a share session.
        Channel::Data if packet.parts.is_empty() && packet.api.starts_with("Share") => card.and_then(|card| {
            let is_source = |tp: &&_| super::wires::fetch_source(view, &card.client, tp) == target;
            let partition = view.assigned(&card.client).into_iter().find(is_source)?.clone();
            on_wire(&PartitionSignal::new(partition, -1))
        }),
        Channel::Replication => None,
        Channel::Data if !packet.parts.is_empty() && !packet.parts.iter().any(is_shown) => None,
        Channel::Group => card
            .zip(target)
            .and_then(|(card, id)| wires.membership_path(card, id).or_else(|| wires.path_to_broker(card, id))),
        Channel::Transactions => card
            .zip(target)
            .and_then(|(card, id)| wires.transaction_path(card, id).or_else(|| wires.path_to_broker(card, id))),
        Channel::Controller if view.scene.ensemble.is_none() || target.is_none() => {
            source_broker.and_then(|id| wires.heartbeat_path(id))
        }
        Channel::Quorum => wires.vote_path(client, server),
        _ if client == server => None,
        _ => wires.path_between_hosts(client, server),
    };
    let has_wire =
        has_wire && (packet.channel != Channel::Controller || target.is_none() || view.scene.ensemble.is_none());
    points.map(|points| path(packet.parts.iter().find(|it| is_shown(it)), has_wire, points)).into_iter().collect()
}

/// Draws the messages in flight. Each message's dot is animated along its wire, by simulated time.
pub(super) fn draw_messages(sketch: &mut Sketch, wires: &Wires) {
    let (view, is_streaming) = (wires.view, has_streams(wires.view));
    let is_drawn = |packet: &&PacketView| {
        is_visible(view, packet)
            && if view.setup.is_blurred { packet.signal == Signal::Error } else { !(is_streaming && is_data(packet)) }
    };
    let paths: Vec<MessagePath> = view
        .in_flight
        .iter()
        .filter(is_drawn)
        .take(3 * MAX_SINGLE_MESSAGES)
        .flat_map(|packet| message_paths(wires, packet))
        .collect();
    let mut taken = if paths.is_empty() { Vec::new() } else { sketch.place_labels() };
    taken.extend(sketch.picture.records.iter().map(|(_, area)| *area));
    taken.extend(sketch.picture.texts().map(|(_, area)| area.grown(3.0)).chain(sketch.badges.iter().copied()));
    let bounds = Rect::new(0.0, 0.0, sketch.picture.width, sketch.picture.height);
    let placements: Vec<Placement> = paths.iter().map(|path| path.place(view, &mut taken, bounds)).collect();
    for (path, placement) in paths.iter().zip(&placements) {
        draw_trail(sketch, view, path, placement.progress);
    }
    sketch.begin_foreground();
    for (path, placement) in paths.iter().zip(&placements) {
        draw_message(sketch, view, path, placement);
    }
    if !view.is_guided() && !view.has_numbers() {
        return;
    }
    // One label for each kind of wire, on the message that says the most.
    let mut labeled: Vec<Channel> = Vec::new();
    let mut order: Vec<usize> = (0..paths.len()).collect();
    order.order_by_key(|n| (label_priority(paths[*n].packet.signal), std::cmp::Reverse(paths[*n].packet.sent)));
    for n in order {
        let channel = paths[n].packet.channel;
        let is_stuck = view.now > paths[n].packet.arrives.0 as f64 && paths[n].packet.signal != Signal::Ack;
        // While a group is the subject, a steady producer's records are background.
        let is_background =
            is_data(paths[n].packet) && view.is_guided() && view.cast.coordinator && view.cast.records == 0;
        if !is_stuck && !is_background && !labeled.contains(&channel) && (!view.is_phone || labeled.is_empty()) {
            labeled.push(channel);
            draw_message_label(sketch, wires, &paths[n], placements[n].pieces[0], &taken);
        }
    }
}

/// Lower is more important.
fn label_priority(signal: Signal) -> u8 {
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
fn in_flight_size(view: &View) -> f64 {
    match (view.is_single_partition, view.is_phone || view.setup.height < 560.0) {
        (true, false) => 34.0,
        (true, true) => 26.0,
        (false, false) => 24.0,
        (false, true) => 19.0,
    }
}

/// Where a message is drawn.
struct Placement {
    progress: f64,
    /// Its icon, or its records or partitions from the first to the last. Any that don't fit become a count at the end.
    pieces: Vec<Rect>,
}

impl MessagePath<'_> {
    fn is_blocked(&self, view: &View) -> bool {
        view.scene.links.get(&(self.packet.from, self.packet.to)).is_some_and(|it| it.cut)
    }

    /// Returns whether the `n`th record of a fetch response belongs to an aborted transaction.
    fn is_aborted(&self, view: &View, n: usize) -> bool {
        let part = self.part.filter(|_| self.packet.response);
        let cell = part.and_then(|part| view.cell(&part.partition, part.value + n as i64));
        cell.is_some_and(|cell| cell.transaction == Some(TransactionPart::Aborted))
    }

    /// How many records or partitions it carries, or 1 for an icon.
    fn item_count(&self) -> usize {
        match (self.packet.signal, self.part) {
            (Signal::Assignment, _) => self.packet.parts.len().max(1),
            (Signal::Records, Some(part)) if !part.keys.is_empty() => (part.records as usize).max(1),
            _ => 1,
        }
    }

    /// Returns the `+N` label that replaces the last piece when this many pieces can't show every item.
    fn remainder(&self, pieces: usize) -> Option<Text> {
        let keys = self.keys().len();
        let is_counted = self.item_count() > pieces || pieces > keys && keys > 0;
        is_counted.then(|| {
            Text::new(format!("+{}", self.item_count() + 1 - pieces), Rank::Extra).bold("shelf").with_background("ink")
        })
    }

    /// Finds its place, and adds that to `taken`. When time is paused, that's the nearest free place on its wire, or
    /// else next to the wire.
    fn place(&self, view: &View, taken: &mut Vec<Rect>, bounds: Rect) -> Placement {
        let (route, length, along) = (Route::new(self.points.clone()), self.length(), self.progress(view));
        let is_wide = self.packet.signal == Signal::Assignment;
        let size = if is_wide { 28.0 } else { in_flight_size(view) };
        let at = |along: f64, count: usize, (dx, dy): Point| {
            let piece = |n: usize| {
                let place = route.at(along - n as f64 * (size + 3.0) / length);
                square(((place.x + dx).min(bounds.w - size / 2.0).max(size / 2.0), place.y + dy), size)
            };
            Placement { progress: along, pieces: (0..count).map(piece).collect() }
        };
        // A large count is wider than its piece.
        let count_area = |placement: &Placement| {
            let last = placement.pieces.last()?;
            Some(self.remainder(placement.pieces.len())?.area((last.center(), last.middle()), Align::Center))
        };
        let is_free = |placement: &Placement| {
            placement.pieces.iter().enumerate().all(|(n, piece)| {
                (0.0..bounds.h - size).contains(&piece.y)
                    && !taken.iter().any(|it| it.overlaps(piece))
                    && !placement.pieces[..n].iter().any(|it| it.grown(-size * 0.25).overlaps(piece))
            }) && count_area(placement).is_none_or(|area| !taken.iter().any(|it| it.overlaps(&area)))
        };
        let max_pieces = self.item_count().min(if is_wide { MAX_DRAWN_BATCH_RECORDS } else { self.keys().len() } + 1);
        // A message never slides past a cut.
        let furthest = if self.is_blocked(view) { along } else { 1.0 };
        let slides = || {
            let steps = (0..(length / 6.0) as usize + 1).flat_map(|n| [-6.0, 6.0].map(|step| n as f64 * step / length));
            steps.map(|shift| along + shift).filter(|it| (0.0..=furthest).contains(it))
        };
        let beside = [8.0, 18.0, 30.0, 46.0].into_iter().flat_map(|it| [(0.0, -it), (0.0, it), (-it, 0.0), (it, 0.0)]);
        let attempts = [(max_pieces, (0.0, 0.0))]
            .into_iter()
            .chain([(0.0, 0.0)].into_iter().chain(beside).map(|it| (max_pieces.min(2), it)));
        let mut free = attempts
            .filter(|_| !view.setup.is_moving)
            .flat_map(|(count, shift)| slides().map(move |it| at(it, count, shift)));
        let placement = free.find(is_free).unwrap_or_else(|| at(along, max_pieces, (0.0, 0.0)));
        taken.extend(placement.pieces.iter().map(|piece| piece.grown(1.0)).chain(count_area(&placement)));
        placement
    }

    /// How far a message's dot has moved along its wire, from 0 to 1. This is what animates the message.
    fn progress(&self, view: &View) -> f64 {
        let (packet, raw) = (self.packet, self.packet.progress(view.now));
        let along = if view.setup.has_reduced_motion { 0.5 } else { lerp(raw, smoothstep(raw), 0.6) };
        // A message that a cut link is holding up waits in front of the cut.
        match packet.until != Some(packet.arrives) {
            _ if self.is_blocked(view) => along.min((0.5 - 26.0 / self.length()).max(0.1)),
            // One that a paused process hasn't read waits outside.
            true => along.min(0.55),
            false => along,
        }
    }

    fn length(&self) -> f64 {
        path_length(&self.points).max(1.0)
    }

    fn keys(&self) -> &[Option<Arc<str>>] {
        self.part.filter(|_| self.packet.signal == Signal::Records).map(|part| &part.keys[..]).unwrap_or_default()
    }
}

/// The streak behind a message. With reduced motion, its whole wire is highlighted instead.
fn draw_trail(sketch: &mut Sketch, view: &View, path: &MessagePath, along: f64) {
    let (packet, points, size) = (path.packet, &path.points, in_flight_size(view));
    let length = path.length();
    let color = path
        .keys()
        .first()
        .map_or(marks::signal_color(packet.signal), |key| marks::key_color(view.token(key.as_ref())));
    if !path.has_wire {
        sketch.faded(0.8, |sketch| sketch.dash(Shape::Line(points.clone()), "wire", 1.8, [0.1, 5.5]));
    }
    if view.setup.has_reduced_motion {
        let reach = if path.is_blocked(view) { along } else { 1.0 };
        // A wire can end in the middle of a partition's chip.
        let margin = (16.0 / length).min(0.25 * reach);
        sketch.faded(0.55, |sketch| sketch.stroke(Shape::Line(subpath(points, margin, reach - margin)), color, 4.0));
        let tip = Route::new(points.clone()).at(0.75 * reach);
        sketch.fill(
            Shape::Glyph { path: ARROWHEAD, at: (tip.x, tip.y), scale: 9.0, rotation: libm::atan2(tip.dy, tip.dx) },
            color,
        );
    } else if packet.signal != Signal::Routine {
        for (reach, width) in [(1.0, 0.15), (0.6, 0.26), (0.3, 0.38)] {
            let trail = subpath(points, (along - reach * size * 3.6 / length).max(0.0), along);
            sketch.faded(if packet.signal == Signal::Fetch { 0.08 } else { 0.17 }, |sketch| {
                sketch.stroke(Shape::Line(trail), color, size * width)
            });
        }
    }
}

/// Draws one message in flight, as its records or as an icon.
fn draw_message(sketch: &mut Sketch, view: &View, path: &MessagePath, placement: &Placement) {
    let (packet, keys) = (path.packet, path.keys());
    let is_committed = packet.channel == Channel::Data && packet.response;
    let mut remainder = path.remainder(placement.pieces.len());
    let shown = placement.pieces.len() - usize::from(remainder.is_some());
    for (n, piece) in placement.pieces.iter().enumerate().rev() {
        let (at, size) = ((piece.center(), piece.middle()), piece.w);
        sketch.add_actor(Selection::Packet(packet.id), *piece);
        if let Some(count) = remainder.take() {
            sketch.write(count, at);
            sketch.picture.tiles += path.item_count() - shown;
        } else if let Some(part) = packet.parts.get(n).filter(|_| packet.signal == Signal::Assignment) {
            marks::draw_chip(sketch, part.partition.partition, at);
        } else if let Some(key) = keys.get(n) {
            sketch.fill(rounded(square(at, size + 3.0), size * 0.3), "shelf");
            match path.part.and_then(|part| part.markers.iter().find(|(index, _)| *index == n)) {
                Some((_, commits)) => marks::draw_marker(sketch, *commits, at, size),
                None if path.is_aborted(view, n) => {
                    marks::draw_aborted_tile(sketch, view.token(key.as_ref()), at, size)
                }
                None => marks::draw_tile(sketch, view.token(key.as_ref()), at, size, is_committed),
            }
        } else {
            marks::draw_message_icon(sketch, packet.signal, at, size * 0.47);
        }
        if n < shown && path.is_blocked(view) {
            marks::draw_blocked(sketch, at, size / 2.0);
        }
    }
}

fn message_text(view: &View, path: &MessagePath) -> String {
    let packet = path.packet;
    let is_one_commit = packet.signal == Signal::Offsets && packet.parts.len() == 1;
    let value =
        path.part.map(|part| part.value).filter(|value| *value >= 0 && (view.is_single_partition || is_one_commit));
    let name = || {
        if packet.response && !packet.is_http() {
            format!("{} response", packet.api)
        } else {
            packet.label().into_owned()
        }
    };
    match (packet.signal, value) {
        (Signal::Records, _) if view.scene.role(packet.from).is_some_and(Role::is_server) && !packet.response => {
            "Dead letter".into()
        }
        (Signal::Records, _) if !packet.response => {
            match path.part.and_then(|it| it.sequence).filter(|_| view.cast.sequences) {
                Some((id, sequence)) => format!("Produce: ID {id}, seq {sequence}"),
                None => "Produce".into(),
            }
        }
        (Signal::Ack, _) if path.is_blocked(view) => "Ack can't get through".into(),
        (Signal::Ack, Some(offset)) if view.cast.sequences => format!("Ack: stored at offset {offset}"),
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
        (Signal::Leaders, None) if view.scene.brokers.len() == 1 => "Metadata".into(),
        (Signal::Leaders, None) => "Leader metadata".into(),
        (Signal::Assignment, _) if packet.parts.is_empty() && view.scene.role(packet.to) == Some(Role::Consumer) => {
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
            let is_unclear = view.scene.producers.len() > 1 && view.scene.role(packet.to) == Some(Role::Producer);
            if is_unclear && !view.is_phone {
                format!("To {}: {error}", view.scene.host_name(packet.to))
            } else {
                error
            }
        }
        _ => name(),
    }
}

/// Names a message, in a place that covers no record and no card if there is one.
fn draw_message_label(sketch: &mut Sketch, wires: &Wires, path: &MessagePath, token: Rect, taken: &[Rect]) {
    let (x, y) = (token.center(), token.middle());
    let (ink, background): (Color, Color) = match path.packet.signal {
        _ if path.is_blocked(wires.view) => ("shelf", "bad"),
        Signal::Leaders => ("gold-ink", "gold"),
        Signal::Rebalancing | Signal::IsrChange | Signal::Release | Signal::Renew => ("on-amber", "amber"),
        Signal::Diverged | Signal::Error | Signal::Reject => ("shelf", "bad"),
        Signal::Ack | Signal::Heartbeat | Signal::Granted | Signal::Accept => ("accent-ink", "accent"),
        _ => ("shelf", "ink"),
    };
    let rank = match label_priority(path.packet.signal) {
        _ if background == "bad" && wires.view.is_guided() => Rank::Status,
        4.. => Rank::Minor,
        _ => Rank::Tag,
    };
    let mut text = Text::new(message_text(wires.view, path), rank).pill(ink, background).fit_width(300.0);
    if let Some(part) = path.part.filter(|_| path.packet.signal == Signal::Offsets && path.packet.parts.len() == 1) {
        text = text.offset(part.value);
    }
    let gap = in_flight_size(wires.view) / 2.0 + 9.0;
    let around = |far: f64| {
        let (up, down) = (y - gap - 6.0 - far, y + gap + 6.0 + far);
        let beside = [((x - gap - far, y), Align::Right), ((x + gap + far + 6.0, y), Align::Left)];
        let rows =
            [up, down].map(|y| [((x, y), Align::Center), ((x + 8.0, y), Align::Right), ((x - 8.0, y), Align::Left)]);
        beside.into_iter().chain(rows.into_iter().flatten())
    };
    let cards = wires
        .layout
        .cards
        .iter()
        .map(|card| card.area)
        .chain(wires.quorum_panels.iter().flatten().map(|quorum_panel| quorum_panel.card));
    let panels = wires
        .layout
        .broker_panels
        .iter()
        .flat_map(|broker_panel| &broker_panel.items)
        .filter(|(item, _)| matches!(item, Item::Coordinator(_)));
    // On another partition's log bar, the label would seem to belong to that partition.
    let others =
        wires.layout.bars.iter().filter(|bar| path.part.is_some_and(|part| part.partition != *bar.partition.tp));
    let avoided: Vec<Rect> = others
        .map(|bar| bar.body)
        .chain(wires.layout.bars.iter().map(|bar| bar.lock_lane).filter(|lane| lane.h > 0.0))
        .chain(cards)
        .chain(panels.map(|(_, row)| *row))
        .collect();
    let is_clear = |(at, align): &(Point, Align), obstacles: &[Rect]| {
        let area = text.area(*at, *align);
        area.x >= 2.0
            && area.right() <= sketch.picture.width - 2.0
            && area.y >= 0.0
            && area.bottom() <= sketch.picture.height
            && !obstacles.iter().any(|it| it.overlaps(&area))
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
    sketch.label_among(text, &places);
}

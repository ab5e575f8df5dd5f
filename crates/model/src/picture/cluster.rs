//! The cluster's box, its racks, and its broker panels.

use super::layout::{BrokerPanel, ClusterBox, Layout};
use super::marks::{self, broker_color, partition_color};
use super::panel_contents::Item;
use super::shapes::{Align, Color, Fill, Point, Shape, Stroke};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::view::{ShownPartition, View};
use super::{coordinators, log_bars};
use crate::scene::{BrokerPhase, Health, Process};
use crate::stage::{Rect, Selection};
use crate::text::{count, format_duration};

const DOOR: &str = "M-.55 1V-.45A.55 .55 0 0 1 .55-.45V1zM.25 .15V.16";

/// Returns the area of its title.
pub(super) fn draw_cluster_box(sketch: &mut Sketch, view: &View, layout: &Layout, cluster_box: &ClusterBox) -> Rect {
    let (area, r) = (cluster_box.area, cluster_box.radius);
    sketch.fill(Shape::Box(Rect::new(area.center() - 18.0, area.y - 8.0, 36.0, 10.0), [8.0, 8.0, 0.0, 0.0]), "soil");
    let edge = Stroke { color: "glass-edge", width: 2.0, dash: None };
    sketch.push_op(Shape::Box(area, [r, r, 0.0, 0.0]), Some(Fill::Down("glass-1", "glass-2")), Some(edge));
    let shine = |n: i32| {
        let angle = 0.3 + f64::from(n) * 0.1;
        (area.right() - r + (r - 7.0) * libm::sin(angle), area.y + r - (r - 7.0) * libm::cos(angle))
    };
    sketch.stroke(Shape::Line((0..9).map(shine).collect()), "glass-shine", 3.5);
    if cluster_box.inside.x - area.x > 30.0 {
        marks::draw_fern(sketch, (area.x + 12.0, area.bottom()), 56.0, 18.0);
        for (height, lean) in [(0.8, -26.0), (0.55, 30.0), (0.4, -48.0)].into_iter().filter(|_| area.w > 640.0) {
            marks::draw_fern(
                sketch,
                (cluster_box.inside.right() - 34.0, cluster_box.inside.y + 2.0),
                cluster_box.top_area.h.min(88.0) * height,
                lean,
            );
        }
    }
    let top = layout
        .broker_panels
        .iter()
        .filter(|it| it.side == cluster_box.side)
        .map(|it| it.area.y)
        .fold(area.bottom(), f64::min);
    if top - cluster_box.inside.y > 50.0 && !view.cast.controller {
        let height = (top - cluster_box.inside.y).min(130.0);
        for (fraction, size, lean) in
            [(0.16, 1.0, -0.3), (0.17, 0.7, 0.45), (0.15, 0.5, -0.6), (0.85, 0.7, 0.3), (0.84, 0.5, -0.5)]
        {
            marks::draw_fern(sketch, (area.x + area.w * fraction, top + 2.0), height * size, height * lean);
        }
    }
    if area.right() - cluster_box.inside.right() > 30.0 {
        marks::draw_fern(sketch, (area.right() - 12.0, area.bottom()), 48.0, -24.0);
    }
    let overhang = if view.is_phone { 4.0 } else { 12.0 };
    let base = Rect::new(area.x - overhang, area.bottom() - 1.0, area.w + 2.0 * overhang, 11.0);
    sketch.fill(Shape::Box(base, [3.0, 3.0, 7.0, 7.0]), "soil");
    let title = Text::new(
        cluster_title(view, cluster_box.side) + &hidden_followers_text(view, layout, cluster_box.side),
        Rank::Essential,
    )
    .pill("part-ink", "soil")
    .fit_width(area.w - 20.0);
    // On a phone, a group's messages cross the bottom of the cluster box.
    let is_on_top = view.is_phone && view.cast.coordinator && !view.cast.controller && !view.client_groups.is_empty();
    let title_center = (area.center(), if is_on_top { area.y - 2.0 } else { base.middle() });
    let title_area = title.area(title_center, Align::Center);
    sketch.label(title, title_center, Align::Center);
    if cluster_box.brokers.is_empty() {
        sketch.label(
            Text::new("No brokers yet", Rank::Status),
            (area.center(), cluster_box.inside.middle()),
            Align::Center,
        );
    }
    if let Some(link) = view.scene.clusters.as_ref().filter(|_| cluster_box.side == 1) {
        let (x, y) = (area.right() - r - 10.0, area.y);
        sketch.dash(
            Shape::Line(vec![(x, y - 22.0), (x, y)]),
            if link.is_cut { "bad" } else { "wire" },
            2.4,
            [0.1, 5.0],
        );
        let text = if link.is_cut { "Link cut".into() } else { format!("Link: {}", format_duration(link.latency)) };
        sketch.label(Text::new(text, Rank::Extra), (x - 8.0, y - 11.0), Align::Right);
    }
    if view.cast.racks {
        draw_racks(sketch, view, layout, cluster_box);
    }
    if let Some(area) = cluster_box.dots_area {
        draw_partition_dots(sketch, view, cluster_box, area);
    }
    title_area
}

fn cluster_title(view: &View, side: usize) -> String {
    let user_partitions =
        || view.partitions.iter().filter(|it| !it.is_internal && view.scene.side_of_name(&it.tp.topic) == side);
    let mut topics: Vec<&str> = user_partitions().map(|it| view.scene.own_name(&it.tp.topic)).collect();
    topics.dedup();
    let topics_text = match (&topics[..], user_partitions().next()) {
        (_, None) => "No topics yet".to_owned(),
        ([topic], Some(only)) if view.is_single_partition && view.cast.followers && only.replicas.len() > 1 => {
            format!("Partition: {topic}-{}", only.tp.partition)
        }
        ([topic], _) if view.has_numbers() => {
            format!("Topic: {topic} · {}", count(user_partitions().count() as i64, "partition"))
        }
        ([topic], _) => format!("Topic: {topic}"),
        ([first, second], _) => format!("Topics: {first}, {second}"),
        // Kafka's tools count the registry's topic as an ordinary one.
        (topics, _) if view.scene.topics.contains_key("_schemas") && !topics.contains(&"_schemas") => {
            format!("{} topics and _schemas", topics.len())
        }
        (topics, _) => format!("{} topics", topics.len()),
    };
    match &view.scene.clusters {
        Some(clusters) => format!("Cluster {} · {topics_text}", clusters.names[side]),
        None => topics_text,
    }
}

/// Counts the missing followers of the partitions that have log bars, which would otherwise look unreplicated.
fn hidden_followers_text(view: &View, layout: &Layout, side: usize) -> String {
    let partitions =
        view.partitions.iter().filter(|it| view.cast.followers && view.scene.side_of_name(&it.tp.topic) == side);
    let drawn =
        partitions.map(|it| (it.replicas.len(), layout.bars.iter().filter(|bar| bar.partition.tp == it.tp).count()));
    match drawn.filter(|(_, bars)| *bars > 0).map(|(replicas, bars)| replicas.saturating_sub(bars)).sum::<usize>() {
        0 => String::new(),
        folded => format!(" · {} hidden", count(folded as i64, "follower")),
    }
}

fn draw_racks(sketch: &mut Sketch, view: &View, layout: &Layout, cluster_box: &ClusterBox) {
    let rack = |broker_panel: &BrokerPanel| view.scene.brokers[&broker_panel.broker].rack.clone();
    let broker_panels: Vec<&BrokerPanel> =
        layout.broker_panels.iter().filter(|it| it.side == cluster_box.side && it.id_strip_width > 0.0).collect();
    for rack_panels in broker_panels.chunk_by(|a, b| rack(a) == rack(b)) {
        let Some(name) = rack(rack_panels[0]) else { continue };
        let inner = rack_panels[0].area.around(&rack_panels[rack_panels.len() - 1].area).grown(2.0);
        let area = Rect::new(cluster_box.inside.x, inner.y, inner.right() - cluster_box.inside.x, inner.h);
        let is_down = rack_panels.iter().all(|broker_panel| !view.is_broker_up(broker_panel.broker));
        let (fill, line, ink) = if is_down { ("bad-soft", "bad", "bad") } else { ("glass-1", "line-2", "ink") };
        sketch.paint(rounded(area, 14.0), fill, line, if is_down { 2.0 } else { 1.0 });
        let (x, room) = ((area.x + inner.x) / 2.0 + 1.0, inner.x - area.x);
        let is_titled = room > 30.0 && area.h > 44.0;
        if is_titled {
            sketch.label(
                Text::new("Rack", Rank::Extra).with_background(fill).term("rack"),
                (x, area.middle() - 9.0),
                Align::Center,
            );
        }
        let name = Text::new(name, Rank::Status).bold(ink).with_background(fill).size(17.0).fit_width(room);
        sketch.label(name, (x, area.middle() + if is_titled { 9.0 } else { 0.0 }), Align::Center);
    }
}

/// Every partition of a cluster that is too large for chips, as one dot each.
fn draw_partition_dots(sketch: &mut Sketch, view: &View, cluster_box: &ClusterBox, area: Rect) {
    let partitions: Vec<&ShownPartition> =
        view.partitions.iter().filter(|it| view.scene.side_of_name(&it.tp.topic) == cluster_box.side).collect();
    let (text, color) = health_text(partitions.iter().copied());
    let text = Text::new(text, Rank::Status).bold(color);
    let dots = Rect::new(area.x, area.y + 20.0, area.w, area.h - 20.0);
    let cells = match named_cells(view, &partitions, dots) {
        Some((cells, names)) => {
            for (name, at) in names {
                sketch.label(name, at, Align::Left);
            }
            cells
        }
        None => grid_cells(partitions.len(), dots),
    };
    let hidden = partitions.iter().skip(cells.len()).filter(|it| !it.is_internal && Some(it.tp) != view.focus).count();
    sketch.label(text.fit_width(area.w).omits("partitions", hidden), (area.x, area.y + 8.0), Align::Left);
    let pitch = cells.first().map_or(0.0, |cell| cell.w);
    let mut by_health = [const { Vec::new() }; 4];
    for (partition, cell) in partitions.iter().zip(cells) {
        // An unhealthy partition is a slash, so that it stands out without color.
        let lean = if partition.health == Health::Whole { 0.01 } else { pitch * 0.25 };
        let (x, y) = (cell.center(), cell.middle());
        by_health[partition.health as usize].push([(x - lean, y + lean), (x + lean, y - lean)]);
        sketch.add_actor(Selection::Partition(partition.tp.clone()), cell);
    }
    for (dots, color) in by_health.into_iter().zip(["line-3", "amber", "warn", "bad"]) {
        sketch.stroke(Shape::Segments(dots), color, pitch * 0.45);
    }
}

/// Returns square cells for as many of `count` dots as fit.
fn grid_cells(count: usize, area: Rect) -> Vec<Rect> {
    let pitch = ((area.w * area.h / count.max(1) as f64).sqrt() * 0.9).clamp(4.0, 20.0);
    let (columns, rows) = (((area.w / pitch) as usize).max(1), (area.h / pitch) as usize);
    let cell = |n: usize| {
        Rect::new(area.x + (n % columns) as f64 * pitch, area.y + (n / columns) as f64 * pitch, pitch, pitch)
    };
    (0..count.min(columns * rows)).map(cell).collect()
}

/// Each name, and where it starts.
type TopicNames = Vec<(Text, Point)>;

/// Lays out the dots in rows, with each topic's name before its dots. Returns their cells and the names, or `None` if
/// they don't all fit or the title already names the only topic.
fn named_cells(view: &View, partitions: &[&ShownPartition], area: Rect) -> Option<(Vec<Rect>, TopicNames)> {
    const LINE: f64 = 17.0;
    if partitions.first()?.tp.topic == partitions.last()?.tp.topic {
        return None;
    }
    [12.0, 8.0, 5.0].into_iter().find_map(|pitch| {
        let (mut cells, mut names, mut x, mut y) = (Vec::new(), Vec::new(), area.x, area.y);
        for (n, partition) in partitions.iter().enumerate() {
            let is_first = n == 0 || partitions[n - 1].tp.topic != partition.tp.topic;
            let name =
                is_first.then(|| Text::new(view.scene.own_name(&partition.tp.topic), Rank::Status).exempt_from_limit());
            let indent = name.as_ref().map_or(0.0, |name| name.width() + 14.0);
            if x + indent + pitch > area.right() {
                x = area.x;
                y += LINE;
            }
            if y + LINE > area.bottom() || indent + pitch > area.w {
                return None;
            }
            names.extend(name.map(|name| (name, (x + 10.0, y + LINE / 2.0))));
            cells.push(Rect::new(x + indent, y, pitch, LINE));
            x += indent + pitch;
        }
        Some((cells, names))
    })
}

/// Counts some partitions, and says how they're doing.
pub(super) fn health_text<'a>(partitions: impl Iterator<Item = &'a ShownPartition<'a>> + Clone) -> (String, Color) {
    let (summary, color) = worst_health_summary(partitions.clone()).unwrap_or(("all healthy".into(), "ink-2"));
    (format!("{}: {summary}", count(partitions.count() as i64, "partition")), color)
}

/// The worst thing that is wrong with some partitions, in words.
fn worst_health_summary<'a>(
    partitions: impl Iterator<Item = &'a ShownPartition<'a>> + Clone,
) -> Option<(String, Color)> {
    let worst = partitions.clone().map(|it| it.health).max()?;
    let (label, color) = match worst {
        Health::Whole => return None,
        Health::UnderReplicated => ("under-replicated", "warn"),
        Health::BelowMinIsr => ("below min ISR", "warn"),
        Health::Offline => ("offline", "bad"),
    };
    Some((format!("{} {label}", partitions.filter(|it| it.health == worst).count()), color))
}

/// The empty broker panel, which goes behind the wires.
pub(super) fn draw_broker_background(sketch: &mut Sketch, view: &View, layout: &Layout, broker_panel: &BrokerPanel) {
    sketch.add_actor(Selection::Broker(broker_panel.broker), broker_panel.area);
    sketch.add_name(format!("broker {}", broker_panel.broker));
    sketch.add_readable(&["state"], &format!("broker {}", broker_panel.broker));
    if broker_panel.id_strip_width == 0.0 {
        return;
    }
    let elected_at = |tp| {
        view.scene
            .beliefs
            .get(&(Clone::clone(tp), broker_panel.broker))?
            .switched
            .filter(|_| view.leads(tp, broker_panel.broker))
    };
    let bars =
        layout.bars.iter().filter(|bar| bar.broker == broker_panel.broker && view.is_broker_up(broker_panel.broker));
    if let Some(at) = bars.filter_map(|bar| elected_at(bar.partition.tp)).max() {
        marks::draw_glow(sketch, broker_panel.area, corner_radius(broker_panel), view.glow(at));
    }
    sketch.card(broker_panel.area, corner_radius(broker_panel), "shelf", "line-2");
}

/// A broker's coordinator panels, which also go behind the wires.
pub(super) fn draw_coordinator_panels(sketch: &mut Sketch, view: &View, broker_panel: &BrokerPanel) {
    for (item, row) in &broker_panel.items {
        match item {
            Item::Coordinator(group) => coordinators::draw_group_panel(sketch, view, group, *row),
            Item::Transaction(name) => coordinators::draw_transaction_panel(sketch, view, name, *row),
            Item::Header | Item::Bar(..) | Item::Chips(_) => {}
        }
    }
}

fn corner_radius(broker_panel: &BrokerPanel) -> f64 {
    (broker_panel.area.h * 0.3).min(if broker_panel.id_strip_width < 30.0 { 11.0 } else { 15.0 })
}

/// Draws a broker: its panel's contents, and what has happened to it, such as a crash.
pub(super) fn draw_broker_panel(sketch: &mut Sketch, view: &View, layout: &Layout, broker_panel: &BrokerPanel) {
    let (id, area, r) = (broker_panel.broker, broker_panel.area, corner_radius(broker_panel));
    let host = view.scene.brokers[&id].host;
    let process = view.process(host);
    let color = if process.is_up() { broker_color(id) } else { "wreck" };
    if broker_panel.id_strip_width == 0.0 {
        sketch.fill(rounded(area, 5.0), color);
        sketch.label(Text::new(id, Rank::Essential).bold("brk-ink"), (area.center(), area.middle()), Align::Center);
        if broker_status(view, id).is_some() {
            sketch.dash(rounded(area, 5.0), if process.is_up() { "amber" } else { "bad" }, 2.5, [4.0, 4.0]);
        }
        return;
    }
    // On the edge of a crowded panel, a status could belong to either neighbor, so it goes next to the chips.
    let inset = broker_status(view, id)
        .filter(|_| !process.is_up() && matches!(broker_panel.items[..], [(Item::Chips(_), _), ..]));
    let inset = inset
        .map(|(label, ink, background)| Text::new(label, Rank::Status).pill(ink, background).width() + 16.0)
        .filter(|width| *width < area.w / 3.0);
    for (item, row) in &broker_panel.items {
        match item {
            Item::Header => draw_broker_header(sketch, view, id, *row),
            Item::Bar(partition, ..) => {
                if let Some(bar) = layout.bar(partition.tp, id) {
                    log_bars::draw_log_bar(sketch, view, bar);
                }
            }
            Item::Chips(partitions) => {
                draw_partition_chips(sketch, view, id, partitions, Rect { w: row.w - inset.unwrap_or(0.0), ..*row })
            }
            Item::Coordinator(_) | Item::Transaction(_) => {}
        }
    }
    if process != Process::Running {
        marks::draw_down_overlay(sketch, area, r, process == Process::Crashed);
    }
    let age = view.scene.hosts.get(&host).map_or(1.0, |it| view.age(it.since) / 0.4);
    if process == Process::Crashed && age < 1.0 {
        let spread = 20.0 * age * (2.0 - age);
        sketch.faded(1.0 - age, |sketch| sketch.stroke(rounded(area.grown(spread), r + spread), "bad", 4.0));
    }
    sketch.fill(Shape::Box(Rect { w: broker_panel.id_strip_width, ..area }, [r, 0.0, 0.0, r]), color);
    let (x, y) = (area.x + broker_panel.id_strip_width / 2.0, area.middle());
    let size = if broker_panel.id_strip_width < 30.0 { 16.0 } else { (area.h * 0.25).clamp(18.0, 30.0).floor() };
    let number = Text::new(id, Rank::Essential).bold("brk-ink").size(size).fit_width(broker_panel.id_strip_width);

    // The power button goes below the number, which moves up if that's the only way to fit both.
    let button = (broker_panel.id_strip_width - 4.0).min(26.0);
    let needed = if broker_panel.id_strip_width < 30.0 { 10.0 } else { size / 2.0 + 10.0 };
    let has_button = !view.is_guided() && area.h >= 2.0 * needed + button + 6.0;
    let y = if has_button { y.min(area.bottom() - button - 5.0 - needed) } else { y };
    let place = has_button.then(|| square((x, area.bottom() - 4.0 - button / 2.0), button));
    sketch.picture.power_buttons.extend(place.map(|place| (Selection::Broker(id), place)));

    if broker_panel.id_strip_width < 30.0 {
        sketch.label(number, (x, y), Align::Center);
        if broker_panel.items.first().is_some_and(|(_, row)| row.y - area.y > 24.0) {
            sketch.label(
                Text::new(format!("Broker {id}"), Rank::Extra),
                (area.x + broker_panel.id_strip_width + 8.0, area.y + 14.0),
                Align::Left,
            );
        }
    } else {
        sketch.label(Text::new("Broker", Rank::Tag).color("brk-ink"), (x, y - size / 2.0 - 1.0), Align::Center);
        sketch.label(number, (x, y + 8.0), Align::Center);
    }
    let y = area.middle();
    let first = layout.bars.iter().find(|bar| bar.broker == id).map_or(area.y, |bar| bar.body.y);
    let top = if first - area.y > 44.0 { area.y + 15.0 } else { (area.y - 1.0).min(first - 9.0) };
    let is_bare = broker_panel.items.is_empty();
    let top = if inset.is_some() { broker_panel.items[0].1.middle() } else { top };
    let mut right = area.right() - 16.0;
    let controller_pill =
        (view.scene.is_controller(id) && !view.cast.from_outside).then_some(("Controller".into(), "gold-ink", "gold"));
    for (label, ink, background) in broker_status(view, id).into_iter().chain(controller_pill) {
        let text =
            Text::new(label, Rank::Status).pill(ink, background).fit_width(area.w - broker_panel.id_strip_width - 24.0);
        let width = text.width();
        let heights = [if is_bare { y } else { top }, area.y + 1.0, y, area.bottom(), area.bottom() + 6.0];
        let places =
            [right, area.center() + width / 2.0, area.x + width].map(|x| heights.map(|y| ((x, y), Align::Right)));
        sketch.label_among(text, places.as_flattened());
        right -= width + 6.0;
    }
    if view.scene.is_controller(id) {
        sketch.add_name("controller");
    }
    draw_listeners(sketch, view, layout, broker_panel);
}

/// What is unusual about a broker, with the colors of its pill.
pub(super) fn broker_status(view: &View, id: i32) -> Option<(String, Color, Color)> {
    let broker = view.scene.brokers.get(&id).filter(|_| !view.cast.from_outside)?;
    let host = view.scene.hosts.get(&broker.host)?;
    let label = match (host.process, broker.phase) {
        (Process::Crashed, _)
            if view.scene.beliefs.iter().any(|((_, broker_id), it)| *broker_id == id && it.has_lost_power) =>
        {
            return Some(("Lost power".into(), "shelf", "bad"));
        }
        (Process::Crashed, _) => return Some(("Crashed".into(), "shelf", "bad")),
        (Process::Stopped, _) => return Some(("Stopped".into(), "shelf", "ink-2")),
        (Process::Paused, _) => "Paused".into(),
        (_, BrokerPhase::Starting | BrokerPhase::Recovery) => "Starting".into(),
        (_, BrokerPhase::Stopping) => "Shutting down".into(),
        _ if broker.fenced && (view.has_numbers() || !view.cast.controller) => {
            crate::text::capitalize(view.scene.out_of_service())
        }
        _ => crate::text::capitalize(&Some(host.impairments().join(", ")).filter(|all| !all.is_empty())?),
    };
    Some((label, "on-amber", "amber"))
}

fn draw_broker_header(sketch: &mut Sketch, view: &View, id: i32, row: Rect) {
    let broker = &view.scene.brokers[&id];
    let mut parts = Vec::new();
    if let Some(listeners) = view.scene.listeners.get(&id) {
        let describe_listener = |(name, address): &(_, String)| {
            if row.w < 420.0 { address.clone() } else { format!("{address} on {name}") }
        };
        let addresses: Vec<String> = listeners.iter().map(describe_listener).collect();
        parts.push(format!("Advertises {}", addresses.join(", ")));
    }
    if view.is_expert() {
        parts.push(format!("Leads {}, follows {}", broker.leads, broker.holds.saturating_sub(broker.leads)));
        if view.scene.ensemble.is_none() && view.is_broker_up(id) {
            parts.push(format!("metadata offset {}", broker.metadata_offset));
        }
    }
    let room = if broker_status(view, id).is_some() || view.scene.is_controller(id) { row.w - 110.0 } else { row.w };
    while parts.len() > 1 && Text::new(parts.join(" · "), Rank::Status).width() > room {
        parts.pop();
    }
    let rank = if view.scene.listeners.contains_key(&id) { Rank::Status } else { Rank::Extra };
    sketch.label(Text::new(parts.join(" · "), rank).fit_width(room), (row.x + 2.0, row.middle()), Align::Left);
}

/// Each listener is a door icon on the left edge of the cluster box.
fn draw_listeners(sketch: &mut Sketch, view: &View, layout: &Layout, broker_panel: &BrokerPanel) {
    let Some(listeners) = view.scene.listeners.get(&broker_panel.broker) else { return };
    let x = layout.cluster_boxes[broker_panel.side].area.x;
    for (n, (name, _)) in listeners.iter().enumerate() {
        let (y, size) = (
            broker_panel.listener_y(n, listeners.len()),
            (broker_panel.area.h * 0.3 / listeners.len() as f64).min(20.0),
        );
        sketch.paint(glyph(DOOR, (x, y), size), "shelf", "ink", 1.8);
        if !view.is_phone {
            let text = Text::new(name, Rank::Extra)
                .family("font-mono")
                .bold("ink")
                .with_background("stage")
                .term("listener")
                .fit_width(84.0);
            sketch.label(text, (x - 14.0, if n == 0 { y - size } else { y + size }), Align::Right);
        }
    }
}

fn draw_partition_chips(sketch: &mut Sketch, view: &View, broker: i32, partitions: &[ShownPartition], row: Rect) {
    // The summary reads as the broker's total, so it includes the partitions that have log bars.
    let own_partitions = view.partitions.iter().filter(|it| it.primary_broker == broker);
    let summary = worst_health_summary(own_partitions).map(|(label, color)| Text::new(label, Rank::Status).bold(color));
    let end = row.right() - summary.as_ref().map_or(0.0, |text| text.width() + 6.0);
    if let Some(text) = summary {
        sketch.label(text, (row.right(), row.middle()), Align::Right);
    }
    let (mut x, has_names) = (row.x, log_bars::has_topic_names(view));
    for (n, partition) in partitions.iter().enumerate() {
        let is_named = (partition.is_internal || has_names)
            && partitions[..n].last().is_none_or(|it| it.tp.topic != partition.tp.topic);
        let topic = is_named.then(|| {
            Text::new(view.scene.own_name(&partition.tp.topic), Rank::Status).exempt_from_limit().fit_width(190.0)
        });
        let name_width = topic.as_ref().map_or(0.0, |text| text.width() + 8.0);
        let width = marks::chip_area((0.0, 0.0), partition.tp.partition).w + 4.0;
        if n == 12 || x + name_width + width > end - if n + 1 < partitions.len() { 62.0 } else { 0.0 } {
            return sketch.label(
                Text::new(format!("+{} more", partitions.len() - n), Rank::Status)
                    .omits("partitions", partitions[n..].iter().filter(|it| !it.is_internal).count()),
                (x, row.middle()),
                Align::Left,
            );
        }
        if let Some(text) = topic {
            sketch.label(text, (x + 3.0, row.middle()), Align::Left);
        }
        let area = Rect::new(x + name_width, row.middle() - 9.0, width, 18.0);
        let text = Text::new(format!("P{}", partition.tp.partition), Rank::Extra);
        let text = match partition.health {
            Health::Whole => {
                sketch.paint(
                    rounded(area, 5.0),
                    "tube",
                    if partition.is_internal { "line-2" } else { partition_color(partition.tp.partition) },
                    1.0,
                );
                text
            }
            health => {
                let (fill, line, ink) =
                    if health == Health::Offline { ("bad-soft", "bad", "bad") } else { ("warn-soft", "amber", "warn") };
                sketch.fill(rounded(area, 5.0), fill);
                sketch.dash(
                    rounded(area, 5.0),
                    line,
                    1.8,
                    [4.0, if health == Health::UnderReplicated { 0.0 } else { 3.5 }],
                );
                text.bold(ink)
            }
        };
        sketch.label(text, (area.center(), area.middle()), Align::Center);
        sketch.add_actor(Selection::Partition(partition.tp.clone()), area);
        sketch.add_name(partition.tp);
        sketch.add_name(&partition.tp.topic);
        sketch.add_readable(&["leader"], partition.tp);
        sketch.picture.aliases.extend(
            (!log_bars::has_full_names(view))
                .then(|| (partition.tp.to_string(), format!("P{}", partition.tp.partition))),
        );
        x = area.right() + 4.0;
    }
}

//! The glass, its racks, and the brokers' shelves.

use super::layout::{Glass, Layout, Shelf};
use super::marks::{self, broker_color, partition_color};
use super::shapes::{Align, Color, Fill, Point, Shape, Stroke};
use super::shelving::Item;
use super::sketch::{Rank, Sketch, Text, glyph, rounded};
use super::view::{Shown, View};
use super::{coordinators, tubes};
use crate::scene::{BrokerPhase, Health, Process};
use crate::stage::{Rect, Selection};
use crate::text::{count, long};

const DOOR: &str = "M-.55 1V-.45A.55 .55 0 0 1 .55-.45V1zM.25 .15V.16";

pub(super) fn glass(s: &mut Sketch, v: &View, l: &Layout, glass: &Glass) {
    let (area, r) = (glass.area, glass.radius);
    s.fill(Shape::Box(Rect::new(area.center() - 18.0, area.y - 8.0, 36.0, 10.0), [8.0, 8.0, 0.0, 0.0]), "soil");
    let edge = Stroke { color: "glass-edge", width: 2.0, dash: None };
    s.put(Shape::Box(area, [r, r, 0.0, 0.0]), Some(Fill::Down("glass-1", "glass-2")), Some(edge));
    let shine = |n: i32| {
        let angle = 0.3 + f64::from(n) * 0.1;
        (area.right() - r + (r - 7.0) * libm::sin(angle), area.y + r - (r - 7.0) * libm::cos(angle))
    };
    s.stroke(Shape::Line((0..9).map(shine).collect()), "glass-shine", 3.5);
    if glass.inside.x - area.x > 30.0 {
        marks::fern(s, (area.x + 12.0, area.bottom()), 56.0, 18.0);
        for (height, lean) in [(0.8, -26.0), (0.55, 30.0), (0.4, -48.0)].into_iter().filter(|_| area.w > 640.0) {
            marks::fern(s, (glass.inside.right() - 34.0, glass.inside.y + 2.0), glass.dome.h.min(88.0) * height, lean);
        }
    }
    let top = l.shelves.iter().filter(|it| it.side == glass.side).map(|it| it.area.y).fold(area.bottom(), f64::min);
    if top - glass.inside.y > 50.0 && !v.cast.controller {
        let height = (top - glass.inside.y).min(130.0);
        for (part, size, lean) in
            [(0.16, 1.0, -0.3), (0.17, 0.7, 0.45), (0.15, 0.5, -0.6), (0.85, 0.7, 0.3), (0.84, 0.5, -0.5)]
        {
            marks::fern(s, (area.x + area.w * part, top + 2.0), height * size, height * lean);
        }
    }
    if area.right() - glass.inside.right() > 30.0 {
        marks::fern(s, (area.right() - 12.0, area.bottom()), 48.0, -24.0);
    }
    let overhang = if v.phone { 4.0 } else { 12.0 };
    let base = Rect::new(area.x - overhang, area.bottom() - 1.0, area.w + 2.0 * overhang, 11.0);
    s.fill(Shape::Box(base, [3.0, 3.0, 7.0, 7.0]), "soil");
    let title = Text::new(title(v, glass.side) + &folded_followers(v, l, glass.side), Rank::Essential)
        .pill("part-ink", "soil")
        .within(area.w - 20.0);
    // On a phone, a group's messages cross the base.
    let is_on_top = v.phone && v.cast.coordinator && !v.cast.controller && !v.teams.is_empty();
    s.label(title, (area.center(), if is_on_top { area.y - 2.0 } else { base.middle() }), Align::Center);
    if glass.brokers.is_empty() {
        s.label(Text::new("No brokers yet", Rank::Status), (area.center(), glass.inside.middle()), Align::Center);
    }
    if let Some(link) = v.scene.clusters.as_ref().filter(|_| glass.side == 1) {
        let (x, y) = (area.right() - r - 10.0, area.y);
        s.dash(Shape::Line(vec![(x, y - 22.0), (x, y)]), if link.is_cut { "bad" } else { "wire" }, 2.4, [0.1, 5.0]);
        let text = if link.is_cut { "Link cut".into() } else { format!("Link: {}", long(link.latency)) };
        s.label(Text::new(text, Rank::Extra), (x - 8.0, y - 11.0), Align::Right);
    }
    if v.cast.racks {
        racks(s, v, l, glass);
    }
    glass.field.into_iter().for_each(|area| field(s, v, glass, area));
}

fn title(v: &View, side: usize) -> String {
    let own = || v.partitions.iter().filter(|it| !it.is_internal && v.scene.side_of_name(&it.tp.topic) == side);
    let mut topics: Vec<&str> = own().map(|it| v.scene.own_name(&it.tp.topic)).collect();
    topics.dedup();
    let what = match (&topics[..], own().next()) {
        (_, None) => "No topics yet".to_owned(),
        ([topic], Some(only)) if v.single && v.cast.followers && only.replicas.len() > 1 => {
            format!("Partition: {topic}-{}", only.tp.partition)
        }
        ([topic], _) if v.has_numbers() => format!("Topic: {topic} · {}", count(own().count() as i64, "partition")),
        ([topic], _) => format!("Topic: {topic}"),
        ([first, second], _) => format!("Topics: {first}, {second}"),
        // Kafka's tools count the registry's topic as an ordinary one.
        (all, _) if v.scene.topics.contains_key("_schemas") && !all.contains(&"_schemas") => {
            format!("{} topics and _schemas", all.len())
        }
        (all, _) => format!("{} topics", all.len()),
    };
    match &v.scene.clusters {
        Some(clusters) => format!("Cluster {} · {what}", clusters.names[side]),
        None => what,
    }
}

/// Counts the missing followers of the partitions that have tubes, which would otherwise look unreplicated.
fn folded_followers(v: &View, l: &Layout, side: usize) -> String {
    let own = v.partitions.iter().filter(|it| v.cast.followers && v.scene.side_of_name(&it.tp.topic) == side);
    let drawn = own.map(|it| (it.replicas.len(), l.tubes.iter().filter(|tube| tube.shown.tp == it.tp).count()));
    match drawn.filter(|(_, tubes)| *tubes > 0).map(|(replicas, tubes)| replicas.saturating_sub(tubes)).sum::<usize>() {
        0 => String::new(),
        folded => format!(" · {} hidden", count(folded as i64, "follower")),
    }
}

fn racks(s: &mut Sketch, v: &View, l: &Layout, glass: &Glass) {
    let rack = |shelf: &Shelf| v.scene.brokers[&shelf.broker].rack.clone();
    let shelves: Vec<&Shelf> = l.shelves.iter().filter(|it| it.side == glass.side && it.spine > 0.0).collect();
    for same in shelves.chunk_by(|a, b| rack(a) == rack(b)) {
        let Some(name) = rack(same[0]) else { continue };
        let inner = same[0].area.around(&same[same.len() - 1].area).grown(2.0);
        let area = Rect::new(glass.inside.x, inner.y, inner.right() - glass.inside.x, inner.h);
        let is_down = same.iter().all(|shelf| !v.is_broker_up(shelf.broker));
        let (fill, line, ink) = if is_down { ("bad-soft", "bad", "bad") } else { ("glass-1", "line-2", "ink") };
        s.paint(rounded(area, 14.0), fill, line, if is_down { 2.0 } else { 1.0 });
        let (x, room) = ((area.x + inner.x) / 2.0 + 1.0, inner.x - area.x);
        let is_titled = room > 30.0 && area.h > 44.0;
        if is_titled {
            s.label(Text::new("Rack", Rank::Extra).on(fill).term("rack"), (x, area.middle() - 9.0), Align::Center);
        }
        let name = Text::new(name, Rank::Status).bold(ink).on(fill).size(17.0).within(room);
        s.label(name, (x, area.middle() + if is_titled { 9.0 } else { 0.0 }), Align::Center);
    }
}

/// Every partition of a cluster that is too large for chips, as one dot each.
fn field(s: &mut Sketch, v: &View, glass: &Glass, area: Rect) {
    let all: Vec<&Shown> = v.partitions.iter().filter(|it| v.scene.side_of_name(&it.tp.topic) == glass.side).collect();
    let (summary, color) = trouble(all.iter().copied()).unwrap_or(("all healthy".into(), "ink-2"));
    let text = Text::new(format!("{}: {summary}", count(all.len() as i64, "partition")), Rank::Status).bold(color);
    let dots = Rect::new(area.x, area.y + 20.0, area.w, area.h - 20.0);
    let cells = match named_cells(v, &all, dots) {
        Some((cells, names)) => {
            for (name, at) in names {
                s.label(name, at, Align::Left);
            }
            cells
        }
        None => grid_cells(all.len(), dots),
    };
    let hidden = all.iter().skip(cells.len()).filter(|it| !it.is_internal && Some(it.tp) != v.focus).count();
    s.label(text.within(area.w).omits("partitions", hidden), (area.x, area.y + 8.0), Align::Left);
    let pitch = cells.first().map_or(0.0, |cell| cell.w);
    let mut by_health = [const { Vec::new() }; 4];
    for (shown, cell) in all.iter().zip(cells) {
        // An unhealthy partition is a slash, so that it stands out without color.
        let lean = if shown.health == Health::Whole { 0.01 } else { pitch * 0.25 };
        let (x, y) = (cell.center(), cell.middle());
        by_health[shown.health as usize].push([(x - lean, y + lean), (x + lean, y - lean)]);
        s.actor(Selection::Partition(shown.tp.clone()), cell);
    }
    for (dots, color) in by_health.into_iter().zip(["line-3", "amber", "warn", "bad"]) {
        s.stroke(Shape::Segments(dots), color, pitch * 0.45);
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
fn named_cells(v: &View, all: &[&Shown], area: Rect) -> Option<(Vec<Rect>, TopicNames)> {
    const LINE: f64 = 17.0;
    if all.first()?.tp.topic == all.last()?.tp.topic {
        return None;
    }
    [12.0, 8.0, 5.0].into_iter().find_map(|pitch| {
        let (mut cells, mut names, mut x, mut y) = (Vec::new(), Vec::new(), area.x, area.y);
        for (n, shown) in all.iter().enumerate() {
            let is_first = n == 0 || all[n - 1].tp.topic != shown.tp.topic;
            let name = is_first.then(|| Text::new(v.scene.own_name(&shown.tp.topic), Rank::Status).of_record());
            let indent = name.as_ref().map_or(0.0, |name| name.width() + 14.0);
            if x + indent + pitch > area.right() {
                (x, y) = (area.x, y + LINE);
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

/// The worst thing that is wrong with some partitions, in words.
fn trouble<'a>(all: impl Iterator<Item = &'a Shown<'a>> + Clone) -> Option<(String, Color)> {
    let worst = all.clone().map(|it| it.health).max()?;
    let (words, color) = match worst {
        Health::Whole => return None,
        Health::UnderReplicated => ("under-replicated", "warn"),
        Health::BelowMinIsr => ("below min ISR", "warn"),
        Health::Offline => ("offline", "bad"),
    };
    Some((format!("{} {words}", all.filter(|it| it.health == worst).count()), color))
}

/// The empty shelf, which goes behind the wires.
pub(super) fn shelf_back(s: &mut Sketch, v: &View, l: &Layout, shelf: &Shelf) {
    s.actor(Selection::Broker(shelf.broker), shelf.area);
    s.name(format!("broker {}", shelf.broker));
    s.shows(&["state"], &format!("broker {}", shelf.broker));
    if shelf.spine == 0.0 {
        return;
    }
    let won =
        |tp| v.scene.beliefs.get(&(Clone::clone(tp), shelf.broker))?.switched.filter(|_| v.leads(tp, shelf.broker));
    let own = l.tubes.iter().filter(|tube| tube.broker == shelf.broker && v.is_broker_up(shelf.broker));
    if let Some(at) = own.filter_map(|tube| won(tube.shown.tp)).max() {
        marks::glow(s, shelf.area, radius(shelf), v.glow(at));
    }
    s.card(shelf.area, radius(shelf), "shelf", "line-2");
}

/// A shelf's coordinators, which also go behind the wires.
pub(super) fn panels(s: &mut Sketch, v: &View, shelf: &Shelf) {
    for (item, row) in &shelf.items {
        match item {
            Item::Coordinator(group) => coordinators::group_panel(s, v, group, *row),
            Item::Transaction(name) => coordinators::transaction_panel(s, v, name, *row),
            Item::Header | Item::Tube(..) | Item::Chips(_) => {}
        }
    }
}

fn radius(shelf: &Shelf) -> f64 {
    (shelf.area.h * 0.3).min(if shelf.spine < 30.0 { 11.0 } else { 15.0 })
}

/// What is on a shelf, and what has happened to its broker.
pub(super) fn shelf(s: &mut Sketch, v: &View, l: &Layout, shelf: &Shelf) {
    let (id, area, r) = (shelf.broker, shelf.area, radius(shelf));
    let host = v.scene.brokers[&id].host;
    let process = v.process(host);
    let color = if process.is_up() { broker_color(id) } else { "wreck" };
    if shelf.spine == 0.0 {
        s.fill(rounded(area, 5.0), color);
        s.label(Text::new(id, Rank::Essential).bold("brk-ink"), (area.center(), area.middle()), Align::Center);
        if state(v, id).is_some() {
            s.dash(rounded(area, 5.0), if process.is_up() { "amber" } else { "bad" }, 2.5, [4.0, 4.0]);
        }
        return;
    }
    // On the edge of a crowded shelf, a status could belong to either neighbor, so it goes next to the chips.
    let inset = state(v, id).filter(|_| !process.is_up() && matches!(shelf.items[..], [(Item::Chips(_), _), ..]));
    let inset = inset
        .map(|(words, ink, back)| Text::new(words, Rank::Status).pill(ink, back).width() + 16.0)
        .filter(|width| *width < area.w / 3.0);
    for (item, row) in &shelf.items {
        match item {
            Item::Header => header(s, v, id, *row),
            Item::Tube(shown, ..) => l.tube(shown.tp, id).into_iter().for_each(|tube| tubes::tube(s, v, tube)),
            Item::Chips(all) => chips(s, v, all, Rect { w: row.w - inset.unwrap_or(0.0), ..*row }),
            Item::Coordinator(_) | Item::Transaction(_) => {}
        }
    }
    if process != Process::Running {
        marks::wreck(s, area, r, process == Process::Crashed);
    }
    let age = v.scene.hosts.get(&host).map_or(1.0, |it| v.age(it.since) / 0.4);
    if process == Process::Crashed && age < 1.0 {
        let spread = 20.0 * age * (2.0 - age);
        s.faded(1.0 - age, |s| s.stroke(rounded(area.grown(spread), r + spread), "bad", 4.0));
    }
    s.fill(Shape::Box(Rect { w: shelf.spine, ..area }, [r, 0.0, 0.0, r]), color);
    let (x, y) = (area.x + shelf.spine / 2.0, area.middle());
    let size = if shelf.spine < 30.0 { 16.0 } else { (area.h * 0.25).clamp(18.0, 30.0).floor() };
    let number = Text::new(id, Rank::Essential).bold("brk-ink").size(size).within(shelf.spine);
    if shelf.spine < 30.0 {
        s.label(number, (x, y), Align::Center);
        if shelf.items.first().is_some_and(|(_, row)| row.y - area.y > 24.0) {
            s.label(
                Text::new(format!("Broker {id}"), Rank::Extra),
                (area.x + shelf.spine + 8.0, area.y + 14.0),
                Align::Left,
            );
        }
    } else {
        s.label(Text::new("Broker", Rank::Tag).color("brk-ink"), (x, y - size / 2.0 - 1.0), Align::Center);
        s.label(number, (x, y + 8.0), Align::Center);
    }
    let first = l.tubes.iter().find(|tube| tube.broker == id).map_or(area.y, |tube| tube.body.y);
    let top = if first - area.y > 44.0 { area.y + 15.0 } else { (area.y - 1.0).min(first - 9.0) };
    let is_bare = shelf.items.is_empty();
    let top = if inset.is_some() { shelf.items[0].1.middle() } else { top };
    let mut right = area.right() - 16.0;
    let controls =
        (v.scene.is_controller(id) && !v.cast.from_outside).then_some(("Controller".into(), "gold-ink", "gold"));
    for (words, ink, back) in state(v, id).into_iter().chain(controls) {
        let text = Text::new(words, Rank::Status).pill(ink, back).within(area.w - shelf.spine - 24.0);
        let width = text.width();
        let heights = [if is_bare { y } else { top }, area.y + 1.0, y, area.bottom(), area.bottom() + 6.0];
        let places =
            [right, area.center() + width / 2.0, area.x + width].map(|x| heights.map(|y| ((x, y), Align::Right)));
        s.label_among(text, places.as_flattened());
        right -= width + 6.0;
    }
    if v.scene.is_controller(id) {
        s.name("controller");
    }
    doors(s, v, l, shelf);
}

/// What is unusual about a broker, with the colors of its pill.
fn state(v: &View, id: i32) -> Option<(String, Color, Color)> {
    let broker = v.scene.brokers.get(&id).filter(|_| !v.cast.from_outside)?;
    let host = v.scene.hosts.get(&broker.host)?;
    let words = match (host.process, broker.phase) {
        (Process::Crashed, _) if v.scene.beliefs.iter().any(|((_, own), it)| *own == id && it.has_lost_power) => {
            return Some(("Lost power".into(), "shelf", "bad"));
        }
        (Process::Crashed, _) => return Some(("Crashed".into(), "shelf", "bad")),
        (Process::Stopped, _) => return Some(("Stopped".into(), "shelf", "ink-2")),
        (Process::Paused, _) => "Paused".into(),
        (_, BrokerPhase::Starting | BrokerPhase::Recovery) => "Starting".into(),
        (_, BrokerPhase::Stopping) => "Shutting down".into(),
        _ if broker.fenced && (v.has_numbers() || !v.cast.controller) => crate::text::capital(v.scene.out_of_service()),
        _ => crate::text::capital(&Some(host.impairments().join(", ")).filter(|all| !all.is_empty())?),
    };
    Some((words, "on-amber", "amber"))
}

fn header(s: &mut Sketch, v: &View, id: i32, row: Rect) {
    let broker = &v.scene.brokers[&id];
    let mut words = Vec::new();
    if let Some(listeners) = v.scene.listeners.get(&id) {
        let named = |(name, address): &(_, String)| {
            if row.w < 420.0 { address.clone() } else { format!("{address} on {name}") }
        };
        let addresses: Vec<String> = listeners.iter().map(named).collect();
        words.push(format!("Advertises {}", addresses.join(", ")));
    }
    if v.is_expert() {
        words.push(format!("Leads {}, follows {}", broker.leads, broker.holds.saturating_sub(broker.leads)));
        if v.scene.ensemble.is_none() && v.is_broker_up(id) {
            words.push(format!("metadata offset {}", broker.metadata_offset));
        }
    }
    let room = if state(v, id).is_some() || v.scene.is_controller(id) { row.w - 110.0 } else { row.w };
    while words.len() > 1 && Text::new(words.join(" · "), Rank::Status).width() > room {
        words.pop();
    }
    let rank = if v.scene.listeners.contains_key(&id) { Rank::Status } else { Rank::Extra };
    s.label(Text::new(words.join(" · "), rank).within(room), (row.x + 2.0, row.middle()), Align::Left);
}

/// Each listener is a door in the glass.
fn doors(s: &mut Sketch, v: &View, l: &Layout, shelf: &Shelf) {
    let Some(listeners) = v.scene.listeners.get(&shelf.broker) else { return };
    let x = l.glasses[shelf.side].area.x;
    for (n, (name, _)) in listeners.iter().enumerate() {
        let (y, size) = (shelf.door(n, listeners.len()), (shelf.area.h * 0.3 / listeners.len() as f64).min(20.0));
        s.paint(glyph(DOOR, (x, y), size), "shelf", "ink", 1.8);
        if !v.phone {
            let text =
                Text::new(name, Rank::Extra).family("font-mono").bold("ink").on("stage").term("listener").within(84.0);
            s.label(text, (x - 14.0, if n == 0 { y - size } else { y + size }), Align::Right);
        }
    }
}

fn chips(s: &mut Sketch, v: &View, all: &[Shown], row: Rect) {
    let summary = trouble(all.iter()).map(|(words, color)| Text::new(words, Rank::Status).bold(color));
    let end = row.right() - summary.as_ref().map_or(0.0, |text| text.width() + 6.0);
    summary.into_iter().for_each(|text| s.label(text, (row.right(), row.middle()), Align::Right));
    let (mut x, has_names) = (row.x, tubes::has_topic_names(v));
    for (n, shown) in all.iter().enumerate() {
        let is_named =
            (shown.is_internal || has_names) && all[..n].last().is_none_or(|it| it.tp.topic != shown.tp.topic);
        let topic =
            is_named.then(|| Text::new(v.scene.own_name(&shown.tp.topic), Rank::Status).of_record().within(190.0));
        let name_width = topic.as_ref().map_or(0.0, |text| text.width() + 8.0);
        let width = marks::chip_area((0.0, 0.0), shown.tp.partition).w + 4.0;
        if n == 12 || x + name_width + width > end - if n + 1 < all.len() { 62.0 } else { 0.0 } {
            return s.label(
                Text::new(format!("+{} more", all.len() - n), Rank::Status)
                    .omits("partitions", all[n..].iter().filter(|it| !it.is_internal).count()),
                (x, row.middle()),
                Align::Left,
            );
        }
        topic.into_iter().for_each(|text| s.label(text, (x + 3.0, row.middle()), Align::Left));
        let area = Rect::new(x + name_width, row.middle() - 9.0, width, 18.0);
        let text = Text::new(format!("P{}", shown.tp.partition), Rank::Extra);
        let text = match shown.health {
            Health::Whole => {
                s.paint(
                    rounded(area, 5.0),
                    "tube",
                    if shown.is_internal { "line-2" } else { partition_color(shown.tp.partition) },
                    1.0,
                );
                text
            }
            health => {
                let (fill, line, ink) =
                    if health == Health::Offline { ("bad-soft", "bad", "bad") } else { ("warn-soft", "amber", "warn") };
                s.fill(rounded(area, 5.0), fill);
                s.dash(rounded(area, 5.0), line, 1.8, [4.0, if health == Health::UnderReplicated { 0.0 } else { 3.5 }]);
                text.bold(ink)
            }
        };
        s.label(text, (area.center(), area.middle()), Align::Center);
        s.actor(Selection::Partition(shown.tp.clone()), area);
        s.name(shown.tp);
        s.name(&shown.tp.topic);
        s.shows(&["leader"], shown.tp);
        s.picture
            .aliases
            .extend((!tubes::has_full_names(v)).then(|| (shown.tp.to_string(), format!("P{}", shown.tp.partition))));
        x = area.right() + 4.0;
    }
}

//! Replicas: a tube of records, with water up to its high watermark.

use super::annotations;
use super::layout::Tube;
use super::marks::{self, CROWN, partition_color};
use super::shapes::{Align, Fill, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, mix, rounded, square};
use super::view::View;
use crate::base::TopicPartition;
use crate::scene::{Cell, Change, ReplicaKnowledge, ReplicaView, TAIL, TransactionPart};
use crate::stage::{Rect, Selection};
use std::sync::Arc;

/// Whether tubes have to name their topics, because one cluster shows several.
pub(super) fn has_topic_names(v: &View) -> bool {
    let own = || v.partitions.iter().filter(|it| !it.is_internal).map(|it| &it.tp.topic);
    let differs = |side| {
        let mut topics = own().filter(|topic| v.scene.side_of_name(topic) == side);
        topics.next().is_some_and(|first| topics.next_back().is_some_and(|last| last != first))
    };
    differs(0) || v.scene.clusters.is_some() && differs(1)
}

/// A value on its way from the previous one.
pub(super) fn eased(v: &View, value: i64, change: Option<Change>, seconds: f64) -> f64 {
    let change = change.filter(|change| change.from < value);
    change.map_or(value as f64, |it| mix(it.from as f64, value as f64, v.ease(Some(it.at), seconds)))
}

/// A replica's log end offset, eased so that the tube scrolls smoothly.
pub(super) fn log_end(v: &View, tp: &TopicPartition, broker: i32) -> f64 {
    let key = (tp.clone(), broker);
    let appended = v.scene.beliefs.get(&key).and_then(|it| it.appended);
    v.scene.replicas.get(&key).map_or(0.0, |replica| eased(v, replica.leo, appended, 0.4))
}

pub(super) fn tube(s: &mut Sketch, v: &View, tube: &Tube) {
    let (tp, body) = (tube.shown.tp, tube.body);
    let key = (tp.clone(), tube.broker);
    let (empty, unknown) = (ReplicaView::default(), ReplicaKnowledge::default());
    let replica = v.scene.replicas.get(&key).unwrap_or(&empty);
    let knowledge = v.scene.beliefs.get(&key).unwrap_or(&unknown);
    let (leads, r) = (v.leads(tp, tube.broker), (body.h / 2.0).min(if v.phone { 9.0 } else { 12.0 }));
    s.fill(rounded(body, r), "tube");
    let water = if v.cast.from_outside { replica.leo as f64 } else { eased(v, replica.hw, knowledge.watermark, 0.4) };
    // A power loss can leave a log that ends before the last known high watermark.
    let (left, level) = (body.x + tube.cap, tube.inside(water.min(replica.leo as f64)));
    let wet = Shape::Box(Rect::new(left, body.y, level - left, body.h), [0.0; 4]);
    if !v.cast.from_outside {
        s.faded(mix(0.6, 1.0, tube.tall), |s| s.put(wet, Some(Fill::Across("water-1", "water-2")), None));
        annotations::lag(s, v, tube, replica, level);
        s.stroke(
            Shape::Line(vec![(level, body.y + 1.5), (level, body.bottom() - 1.5)]),
            "hw",
            mix(1.6, 3.0, tube.tall),
        );
    }
    s.actor(if leads { Selection::Partition(tp.clone()) } else { Selection::Replica(tp.clone(), tube.broker) }, body);
    records(s, v, tube, replica, knowledge, water);
    cap(s, v, tube, replica, r);
    let outline = match (leads, v.single) {
        (true, true) => "ink-2",
        (true, false) => partition_color(tp.partition),
        (false, _) => "line-2",
    };
    s.stroke(rounded(body, r), outline, if leads { 1.8 } else { 1.0 });
    s.name(tp);
    s.name(&tp.topic);
    s.shows(&["leo", "record", "start", "replicas"], tp);
    s.shows(&["topic"], &tp.topic);
    s.shows(&["topics", "time"], &"");
    if !v.cast.from_outside {
        s.shows(&["leader", "hw", "lso"], tp);
        annotations::annotate(s, v, tube, replica, knowledge, level);
    }
}

/// What a tube calls its partition.
pub(super) fn name(v: &View, tp: &TopicPartition) -> String {
    let topic = v.scene.own_name(&tp.topic);
    // Streams puts the application's ID in front of its internal topics.
    let own = v.scene.processes.values().find_map(|it| topic.strip_prefix(&*it.application)?.strip_prefix('-'));
    let is_long = v.phone && (own.is_some() || topic.starts_with("__"));
    let topic = own.unwrap_or(topic);
    let topic = if is_long { topic.rsplit(['-', '_']).next().unwrap_or(topic) } else { topic };
    match (has_topic_names(v), v.single && !v.phone) {
        (true, _) if v.scene.topics.get(&tp.topic).is_some_and(|it| it.partitions > 1) => {
            format!("{topic}-{}", tp.partition)
        }
        (true, _) | (_, true) => topic.to_owned(),
        (false, false) if v.single => String::new(),
        (false, false) => format!("P{}", tp.partition),
    }
}

/// The left end of a tube, which names its role or its partition.
fn cap(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView, r: f64) {
    let (tp, leads) = (tube.shown.tp, v.leads(tube.shown.tp, tube.broker));
    let area = Rect { w: tube.cap, ..tube.body };
    let (shape, (x, y)) = (Shape::Box(area, [r, 0.0, 0.0, r]), (area.center(), area.middle()));
    let has_roles = tube.shown.replicas.len() > 1 && v.cast.followers && !v.cast.from_outside;
    let is_strong = leads || v.cast.from_outside;
    if v.single && has_roles {
        s.fill(shape, if leads { "cap" } else { "bg" });
        let has_epoch = v.has_numbers() && area.h > 60.0 && !v.phone;
        let y = if has_epoch { y - 8.0 } else { y };
        let is_stacked = area.h > 44.0 && !v.phone;
        if leads {
            let (at, size) =
                if is_stacked { ((x, y - 10.0), 12.0) } else { ((if v.phone { x } else { area.x + 13.0 }, y), 8.0) };
            s.fill(glyph(CROWN, at, size), "gold");
        }
        let (role, at) = match (leads, is_stacked) {
            _ if v.phone => return,
            (true, true) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x, y + 12.0)),
            (true, false) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x + 11.0, y)),
            _ if v.is_broker_up(tube.broker) => (Text::new("Follower", Rank::Status).term("follower"), (x, y)),
            _ => (Text::new("Offline", Rank::Status).bold("ink-2"), (x, y)),
        };
        s.label(role, at, Align::Center);
        if has_epoch {
            let epoch = Text::new(format!("epoch {}", replica.epoch), Rank::Extra).term("leader epoch");
            s.label(epoch.color(if leads { "part-ink" } else { "ink-2" }), (x, at.1 + 16.0), Align::Center);
        }
        return;
    }
    s.fill(shape.clone(), "tube");
    s.faded(if is_strong { 1.0 } else { 0.16 }, |s| s.fill(shape, partition_color(tp.partition)));
    let name = name(v, tp);
    let crown = if has_roles && area.w > 50.0 { 20.0 } else { 0.0 };
    if leads && crown > 0.0 {
        s.fill(glyph(CROWN, (area.x + 14.0, y), 7.5), "gold");
    }
    if area.h >= 13.0 {
        let name = Text::new(name, if is_strong { Rank::Status } else { Rank::Extra });
        let name = if is_strong { name.bold("part-ink") } else { name };
        s.label(name.within(area.w - crown - 4.0), (x + crown / 2.0, y), Align::Center);
    }
}

fn records(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView, knowledge: &ReplicaKnowledge, water: f64) {
    let (tp, first) = (tube.shown.tp, tube.first.floor() as i64);
    let last = (tube.first + tube.slots).ceil() as i64;
    let older = super::shares::shown(v, tp).map_or(&[][..], |(_, share)| &share.cells);
    let older = &older[..older.partition_point(|cell| replica.tail.first().is_some_and(|it| cell.offset < it.offset))];
    let visible = || older.iter().chain(&replica.tail).filter(|cell| (first..last).contains(&cell.offset));
    // People are told apart by their keys, unless the keys repeat.
    let keys_repeat = visible().any(|a| a.key.is_some() && visible().any(|b| a.offset < b.offset && a.key == b.key));
    let caption = |cell: &Cell| match (&cell.key, &cell.text) {
        (key, _) if v.cast.keys => key.clone(),
        _ if cell.is_tombstone => Some("null".into()),
        (Some(key), Some(_)) if !keys_repeat => Some(key.clone()),
        (_, text) => text.clone(),
    };
    let fits = |cell: &Cell| {
        caption(cell).is_none_or(|it| named(v, cell.offset, &it, Rank::Minor).width() <= tube.pitch - 2.0)
    };
    let has_words = tube.has_offsets && visible().all(fits);
    let mut cells = visible().peekable();
    for offset in first..replica.leo.min(last) {
        let (at, cell) = (tube.slot(offset as f64), cells.next_if(|cell| cell.offset == offset));
        // The oldest record shrinks away as the tube scrolls.
        let presence = (1.0 - (tube.first - offset as f64) * 2.0).min(1.0);
        if presence <= 0.1 || tube.edge(offset as f64 + 1.0) > tube.body.right() {
            continue;
        }
        let appended = knowledge.appended.filter(|change| offset >= change.from);
        let age = appended.map_or(1.0, |change| (v.age(change.at) / 0.28).min(1.0));
        let size = tube.size * presence * (1.0 + 0.56 * age * (1.0 - age));
        match cell.filter(|_| offset >= replica.start) {
            Some(cell) => {
                record(s, v, cell, at, size, water > offset as f64 + 0.5);
                s.shows(&["record"], &format_args!("{tp}, {offset}"));
                s.picture.records.push(((tp.clone(), tube.broker, offset), square(at, size)));
                if replica.diverges.is_some_and(|from| offset >= from) && !v.cast.from_outside {
                    s.dash(rounded(square(at, size + 5.0), size * 0.28), "bad", 2.0, [4.0, 4.0]);
                }
            }
            // Only the leader has a lagging share group's records in the scene, and there may be no leader.
            None if older.is_empty()
                && offset >= replica.start
                && replica.tail.len() == TAIL
                && offset < replica.tail[0].offset =>
            {
                s.fill(rounded(square(at, size), size * 0.24), "line-3");
            }
            // Retention or compaction removed it, and its offset stays unused.
            None => s.stroke(Shape::Circle(at, size * 0.22), "line-3", 1.4),
        }
        if tube.has_offsets && presence > 0.9 {
            let words = cell.filter(|_| has_words && offset >= replica.start).and_then(caption);
            label(s, v, tube, offset, words, (at.0, at.1 + tube.size / 2.0 + 9.5));
        }
    }
    if v.scene.topics.get(&tp.topic).is_some_and(is_compacted) && tube.tall > 0.5 {
        replacements(s, v, tube, &visible().collect::<Vec<_>>());
    }
}

fn is_compacted(topic: &crate::scene::TopicView) -> bool {
    topic.configs.get("cleanup.policy").is_some_and(|policy| policy.value.contains("compact"))
}

fn record(s: &mut Sketch, v: &View, cell: &Cell, at: Point, size: f64, is_committed: bool) {
    let token = v.token(cell.key.as_ref());
    match cell.transaction {
        Some(TransactionPart::Marker { commits }) => marks::marker(s, commits, at, size),
        Some(TransactionPart::Aborted) => marks::aborted_tile(s, token, at, size),
        _ if cell.is_tombstone => {
            s.fill(Shape::Box(square(at, size), [size / 2.0, size / 2.0, 2.0, 2.0]), "ink-2");
            s.fill(glyph(marks::key_path(token), (at.0, at.1 + size * 0.06), size * 0.22), "shelf");
        }
        _ => marks::tile(s, token, at, size, is_committed),
    }
}

fn named(v: &View, offset: i64, words: &str, rank: Rank) -> Text {
    if v.cast.keys {
        return Text::new(words, rank);
    }
    let colon = if words.starts_with(|first: char| first.is_ascii_digit()) { ":" } else { "" };
    Text::new(format!("{offset}{colon} {words}"), rank).offset(offset)
}

/// A record's offset, with its key or value if every record in the tube has room for one.
fn label(s: &mut Sketch, v: &View, tube: &Tube, offset: i64, words: Option<Arc<str>>, at: Point) {
    let number =
        if offset < 1_000 || tube.pitch > 60.0 { offset.to_string() } else { format!("…{:02}", offset % 100) };
    let is_main = v.leads(tube.shown.tp, tube.broker) || v.cast.from_outside;
    if let Some(words) = words {
        s.label(named(v, offset, &words, if is_main { Rank::Extra } else { Rank::Minor }), at, Align::Center);
    }
    let number = Text::new(number, Rank::Minor).offset(offset);
    if number.width() < tube.pitch {
        s.label(number, at, Align::Center);
    }
}

/// On a compacted topic, an arc from each record to the newest one with the same key.
fn replacements(s: &mut Sketch, v: &View, tube: &Tube, cells: &[&Cell]) {
    let top = tube.body.y - 1.0;
    for old in cells.iter().filter(|cell| cell.key.is_some() && cell.offset as f64 >= tube.first) {
        let Some(new) = cells.iter().rfind(|it| it.key == old.key).filter(|it| it.offset > old.offset) else {
            continue;
        };
        let (from, to) = (tube.slot(old.offset as f64).0, tube.slot(new.offset as f64).0);
        let height = (tube.body.y - tube.row.y - 2.0).min(8.0 + (to - from) * 0.1);
        let point = |n: i32| {
            let part = f64::from(n) / 16.0;
            (mix(from, to, super::sketch::smoothstep(part)), top - height * 4.0 * part * (1.0 - part))
        };
        let color = marks::key_color(v.token(old.key.as_ref()));
        s.dash(Shape::Line((0..=16).map(point).collect()), color, 1.8, [3.0, 4.0]);
        s.fill(Shape::Circle((to, top), 3.5), color);
    }
}

//! Replicas: a tube of records, with water up to its high watermark.

use super::annotations;
use super::layout::Tube;
use super::legend::Mark;
use super::marks::{self, CROWN, partition_color};
use super::shapes::{Align, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, mix, rounded, square};
use super::view::View;
use crate::base::TopicPartition;
use crate::scene::{Cell, Change, ReplicaKnowledge, ReplicaView, TAIL, TransactionPart};
use crate::stage::{Rect, Selection};

/// Whether tubes have to name their topics, because one cluster shows several.
pub(super) fn has_topic_names(v: &View) -> bool {
    let own = || v.partitions.iter().filter(|it| !it.is_internal).map(|it| &it.tp.topic);
    let differs = |side| {
        let mut topics = own().filter(|topic| v.scene.side_of_name(topic) == side);
        topics.next().is_some_and(|first| topics.next_back().is_some_and(|last| last != first))
    };
    differs(0) || v.scene.clusters.is_some() && differs(1)
}

/// Whether tubes have room for their partitions' full names, or need them.
pub(super) fn has_full_names(v: &View) -> bool {
    has_topic_names(v) || !v.single && v.setup.width > 1_100.0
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
    let level = tube.inside(water.min(replica.leo as f64));
    let has_deleted = replica.start as f64 > tube.first.max(0.0);
    let left = if has_deleted { tube.inside(replica.start as f64).min(level) } else { body.x + tube.cap };
    let wet = Rect::new(left, body.y, level - left, body.h);
    if !v.cast.from_outside {
        s.faded(mix(0.6, 1.0, tube.tall), |s| marks::water(s, wet));
        super::offsets::shade_backlog(s, v, tube, replica, level);
        if replica.is_held() && annotations::is_main(tube) {
            let x = tube.inside(replica.lso as f64).min(level);
            marks::unstable(s, Rect::new(x, body.y, level - x, body.h));
        }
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
    let is_long = v.is_small() && (own.is_some() || topic.starts_with("__"));
    let topic = own.unwrap_or(topic);
    let topic = if is_long { topic.rsplit(['-', '_']).next().unwrap_or(topic) } else { topic };
    match (has_topic_names(v), v.single && !v.is_small()) {
        (true, _) if v.scene.topics.get(&tp.topic).is_some_and(|it| it.partitions > 1) => {
            format!("{topic}-{}", tp.partition)
        }
        (true, _) | (_, true) => topic.to_owned(),
        (false, false) if v.single => String::new(),
        (false, false) if has_full_names(v) => format!("{topic}-{}", tp.partition),
        (false, false) => format!("P{}", tp.partition),
    }
}

/// The left end of a tube, which names its role or its partition.
fn cap(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView, r: f64) {
    let (tp, leads) = (tube.shown.tp, v.leads(tube.shown.tp, tube.broker));
    let area = Rect { w: tube.cap, ..tube.body };
    let (shape, (x, y)) = (Shape::Box(area, [r, 0.0, 0.0, r]), (area.center(), area.middle()));
    let is_replicated =
        tube.shown.replicas.len() > 1 || v.partitions.iter().any(|it| it.tp.topic == tp.topic && it.replicas.len() > 1);
    let has_roles = is_replicated && v.cast.followers && !v.cast.from_outside;
    let is_elected = v.scene.partitions.get(tp).is_some_and(|it| it.leader == Some(tube.broker));
    let is_strong = leads || is_elected || v.cast.from_outside;
    if v.single && has_roles {
        s.fill(shape, if leads { "cap" } else { "bg" });
        let has_epoch = v.has_numbers() && area.h > 60.0 && !v.is_small();
        let y = if has_epoch { y - 8.0 } else { y };
        let is_stacked = area.h > 44.0 && !v.is_small();
        if leads {
            let (at, size) = if is_stacked {
                ((x, y - 10.0), 12.0)
            } else {
                ((if v.is_small() { x } else { area.x + 13.0 }, y), 8.0)
            };
            s.fill(glyph(CROWN, at, size), "gold");
            if v.is_small() {
                s.mark(Mark::Leader);
            }
        }
        let (role, at) = match (leads, is_stacked) {
            _ if v.is_small() => return,
            (true, true) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x, y + 12.0)),
            (true, false) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x + 11.0, y)),
            // The broker hasn't heard about its election yet.
            _ if is_elected => (Text::new("Elected", Rank::Status).bold("ink").term("leader"), (x, y)),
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
    let alias = if name.is_empty() { v.scene.own_name(&tp.topic).into() } else { name.clone() };
    s.picture.aliases.push((tp.to_string(), alias));
    let crown = if has_roles { 18.0 } else { 0.0 };
    if leads && has_roles {
        s.fill(glyph(CROWN, (area.x + 12.0, y), 7.0), "gold");
        s.mark(Mark::Leader);
    }
    let name = Text::new(name, Rank::Status).of_record();
    let name = if is_strong { name.bold("part-ink") } else { name };
    s.label(name.within(area.w - crown - 4.0), (x + crown / 2.0, y), Align::Center);
}

fn records(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView, knowledge: &ReplicaKnowledge, water: f64) {
    let (tp, first) = (tube.shown.tp, tube.first.floor() as i64);
    let last = (tube.first + tube.slots).ceil() as i64;
    let older = super::shares::shown(v, tp).map_or(&[][..], |(_, share)| &share.cells);
    let older = &older[..older.partition_point(|cell| replica.tail.first().is_some_and(|it| cell.offset < it.offset))];
    let visible = || older.iter().chain(&replica.tail).filter(|cell| (first..last).contains(&cell.offset));
    let words = |offset: i64, cell: Option<&Cell>| {
        cell.or_else(|| v.cell(tp, offset)).and_then(|it| v.words(it)).map(str::to_owned)
    };
    let fits = |text: String| Text::new(text, Rank::Minor).width() <= tube.pitch - 2.0;
    let form = match () {
        () if visible().all(|cell| fits(named(cell.offset, v.words(cell)))) => LabelForm::Both,
        () if tube.size >= 18.0
            && visible().any(|cell| v.words(cell).is_some())
            && visible().all(|cell| v.words(cell).is_none_or(|it| fits(it.into()))) =>
        {
            LabelForm::Split
        }
        () => LabelForm::Offset,
    };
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
                let is_original = |it: &Cell| it.offset < offset && has_same_content(it, cell);
                if v.cast.duplicates && !v.cast.from_outside && replica.tail.iter().any(is_original) {
                    marks::duplicate(s, square(at, size + 6.0));
                }
                record(s, v, cell, at, size, water > offset as f64 + 0.5);
                s.shows(&["record"], &format_args!("{tp}, {offset}"));
                if let Some(value) = &cell.text {
                    s.shows(&["partition-of"], &format_args!("{}, {value}", tp.topic));
                }
                s.picture.records.push(((tp.clone(), tube.broker, offset), square(at, size)));
                if replica.diverges.is_some_and(|from| offset >= from)
                    && !v.cast.from_outside
                    && !was_resent(v, tp, replica)
                {
                    marks::diverged(s, at, size);
                }
            }
            // Only the leader has a lagging share group's records in the scene, and there may be no leader.
            None if older.is_empty()
                && offset >= replica.start
                && replica.tail.len() == TAIL
                && offset < replica.tail[0].offset =>
            {
                marks::old_tile(s, at, size);
            }
            None => marks::removed(s, at, size),
        }
        if tube.has_offsets && presence > 0.9 {
            label(s, tube, offset, words(offset, cell).as_deref(), form);
        }
    }
    if is_compacted(v, tp) && tube.tall > 0.5 {
        replacements(s, v, tube, &visible().collect::<Vec<_>>());
    }
    if v.cast.sequences && v.single && v.teams.is_empty() && annotations::is_main(tube) {
        sequences(s, v, tube);
    }
}

fn has_same_content(a: &Cell, b: &Cell) -> bool {
    a.text.is_some() && (&a.key, &a.text) == (&b.key, &b.text)
}

/// Whether the leader has received all of a replica's diverged records again, in a later epoch.
pub(super) fn was_resent(v: &View, tp: &TopicPartition, replica: &ReplicaView) -> bool {
    let Some((from, (_, leader))) = replica.diverges.zip(v.scene.leader_replica(tp)) else { return false };
    let is_resent = |cell: &Cell| leader.tail.iter().any(|it| it.offset == cell.offset && has_same_content(it, cell));
    (from..replica.leo).all(|offset| replica.tail.iter().any(|cell| cell.offset == offset && is_resent(cell)))
}

/// Writes each record's producer ID and sequence number below it.
fn sequences(s: &mut Sketch, v: &View, tube: &Tube) {
    let all = v.details.iter().flat_map(|it| &it.sequences);
    for (_, offset, (id, sequence)) in all.filter(|(tp, offset, _)| tp == tube.shown.tp && *offset as f64 >= tube.first)
    {
        for (words, below) in [(format!("ID {id}"), 11.0), (format!("seq {sequence}"), 25.0)] {
            let text = Text::new(words, Rank::Tag).bold("ink").term("producer id").of_record();
            s.label(text, (tube.slot(*offset as f64).0, tube.body.bottom() + below), Align::Center);
        }
    }
}

pub(super) fn is_compacted(v: &View, tp: &TopicPartition) -> bool {
    let policy = v.scene.topics.get(&tp.topic).and_then(|topic| topic.configs.get("cleanup.policy"));
    policy.is_some_and(|policy| policy.value.contains("compact"))
}

fn record(s: &mut Sketch, v: &View, cell: &Cell, at: Point, size: f64, is_committed: bool) {
    let token = v.token(cell.key.as_ref());
    match cell.transaction {
        Some(TransactionPart::Marker { commits }) => marks::marker(s, commits, at, size),
        Some(TransactionPart::Aborted) => marks::aborted_tile(s, token, at, size),
        _ => marks::handled_tile(s, v, Some(cell), at, size, is_committed),
    }
}

/// How much of their labels a tube's records have room for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LabelForm {
    /// The offset and the name, below the tile.
    Both,
    /// The offset on the tile's top edge, and the name below it.
    Split,
    Offset,
}

/// A record's offset and its name.
pub(super) fn named(offset: i64, words: Option<&str>) -> String {
    match words {
        Some(words) if words.starts_with(|first: char| first.is_ascii_digit() || first == '-') => {
            format!("{offset}: {words}")
        }
        Some(words) => format!("{offset} {words}"),
        None => offset.to_string(),
    }
}

fn label(s: &mut Sketch, tube: &Tube, offset: i64, words: Option<&str>, form: LabelForm) {
    let text = |text: String| Text::new(text, Rank::Tag).of_record();
    let (x, y) = tube.slot(offset as f64);
    let below = (x, y + tube.size / 2.0 + 9.0);
    match form {
        LabelForm::Split if tube.locks.h == 0.0 => {
            s.label(text(words.unwrap_or_default().into()), below, Align::Center);
            let edge = (x, y - tube.size / 2.0 - 3.0);
            s.label(text(offset.to_string()).offset(offset).on("shelf"), edge, Align::Center);
        }
        LabelForm::Both => s.label(text(named(offset, words)).offset(offset), below, Align::Center),
        // Wide numbers leave room for only every nth offset.
        _ if offset % ((text(offset.to_string()).width() + 3.0) / tube.pitch).ceil() as i64 == 0 => {
            s.label(text(offset.to_string()).offset(offset), below, Align::Center);
        }
        _ => {}
    }
}

/// On a compacted topic, an arc from each record to the next one with the same key.
fn replacements(s: &mut Sketch, v: &View, tube: &Tube, cells: &[&Cell]) {
    let top = tube.body.y - 1.0;
    for old in cells.iter().filter(|cell| cell.key.is_some() && cell.offset as f64 >= tube.first) {
        let Some(new) = cells.iter().find(|it| it.key == old.key && it.offset > old.offset) else {
            continue;
        };
        let (from, to) = (tube.slot(old.offset as f64).0, tube.slot(new.offset as f64).0);
        let height = (tube.body.y - tube.row.y - 2.0).min(8.0 + (to - from) * 0.1);
        marks::arc(s, v.token(old.key.as_ref()), (from, to), top, height);
    }
}

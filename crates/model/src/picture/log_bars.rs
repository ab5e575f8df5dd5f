//! Replicas: each one is a bar of records, shaded up to its high watermark.

use super::annotations;
use super::layout::LogBar;
use super::legend::Mark;
use super::marks::{self, CROWN, partition_color};
use super::shapes::{Align, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, lerp, rounded, square};
use super::view::View;
use crate::base::TopicPartition;
use crate::scene::{Cell, Change, ReplicaKnowledge, ReplicaView, TAIL, TransactionPart};
use crate::stage::{Rect, Selection};

/// Whether log bars have to name their topics, because one cluster shows several.
pub(super) fn has_topic_names(view: &View) -> bool {
    let user_topics = || view.partitions.iter().filter(|it| !it.is_internal).map(|it| &it.tp.topic);
    let differs = |side| {
        let mut topics = user_topics().filter(|topic| view.scene.side_of_name(topic) == side);
        topics.next().is_some_and(|first| topics.next_back().is_some_and(|last| last != first))
    };
    differs(0) || view.scene.clusters.is_some() && differs(1)
}

/// Whether log bars have room for their partitions' full names, or need them.
pub(super) fn has_full_names(view: &View) -> bool {
    has_topic_names(view) || !view.is_single_partition && view.setup.width > 1_100.0
}

/// A value on its way from the previous one. A paused picture shows the value itself, as its labels do.
pub(super) fn eased(view: &View, value: i64, change: Option<Change>, seconds: f64) -> f64 {
    let change = change.filter(|change| view.setup.is_moving && change.from < value);
    change.map_or(value as f64, |it| lerp(it.from as f64, value as f64, view.ease(Some(it.at), seconds)))
}

/// A replica's log end offset, eased so that the log bar scrolls smoothly.
pub(super) fn log_end(view: &View, tp: &TopicPartition, broker: i32) -> f64 {
    let key = (tp.clone(), broker);
    let appended = view.scene.beliefs.get(&key).and_then(|it| it.appended);
    view.scene.replicas.get(&key).map_or(0.0, |replica| eased(view, replica.leo, appended, 0.4))
}

/// Draws one replica of a partition as a log bar with its records.
pub(super) fn draw_log_bar(sketch: &mut Sketch, view: &View, bar: &LogBar) {
    let (tp, body) = (bar.partition.tp, bar.body);
    let key = (tp.clone(), bar.broker);
    let (empty, unknown) = (ReplicaView::default(), ReplicaKnowledge::default());
    let replica = view.scene.replicas.get(&key).unwrap_or(&empty);
    let knowledge = view.scene.beliefs.get(&key).unwrap_or(&unknown);
    let (is_leader, r) = (view.leads(tp, bar.broker), (body.h / 2.0).min(if view.is_phone { 9.0 } else { 12.0 }));
    sketch.fill(rounded(body, r), "tube");
    let fill_offset =
        if view.cast.from_outside { replica.leo as f64 } else { eased(view, replica.hw, knowledge.watermark, 0.4) };
    // A power loss can leave a log that ends before the last known high watermark.
    let hw_x = bar.clamped_x(fill_offset.min(replica.leo as f64));
    let has_deleted = replica.start as f64 > bar.first_offset.max(0.0);
    let left = if has_deleted { bar.clamped_x(replica.start as f64).min(hw_x) } else { body.x + bar.label_width };
    let fill_area = Rect::new(left, body.y, hw_x - left, body.h);
    if !view.cast.from_outside {
        sketch.faded(lerp(0.6, 1.0, bar.prominence), |sketch| marks::draw_readable_fill(sketch, fill_area));
        super::offsets::shade_backlog(sketch, view, bar, replica, hw_x);
        if replica.is_held() && annotations::is_main(bar) {
            let x = bar.clamped_x(replica.lso as f64).min(hw_x);
            marks::draw_unstable(sketch, Rect::new(x, body.y, hw_x - x, body.h));
        }
        sketch.stroke(
            Shape::Line(vec![(hw_x, body.y + 1.5), (hw_x, body.bottom() - 1.5)]),
            "hw",
            lerp(1.6, 3.0, bar.prominence),
        );
    }
    sketch.add_actor(
        if is_leader { Selection::Partition(tp.clone()) } else { Selection::Replica(tp.clone(), bar.broker) },
        body,
    );
    draw_records(sketch, view, bar, replica, knowledge, fill_offset);
    draw_bar_label(sketch, view, bar, replica, r);
    let outline = match (is_leader, view.is_single_partition) {
        (true, true) => "ink-2",
        (true, false) => partition_color(tp.partition),
        (false, _) => "line-2",
    };
    sketch.stroke(rounded(body, r), outline, if is_leader { 1.8 } else { 1.0 });

    // Without this, records that scroll away would look deleted.
    if (bar.first_offset + 0.5).min(replica.leo as f64) >= replica.start as f64 + 1.0 {
        marks::draw_earlier(sketch, (body.x + bar.label_width + 1.5, body.middle()), (body.h - 4.0).clamp(8.0, 16.0));
    }

    sketch.add_name(tp);
    sketch.add_name(&tp.topic);
    sketch.add_readable(&["leo", "record", "start", "replicas"], tp);
    sketch.add_readable(&["topic"], &tp.topic);
    sketch.add_readable(&["topics", "time"], &"");
    if !view.cast.from_outside {
        sketch.add_readable(&["leader", "hw", "lso"], tp);
        annotations::draw_replica_annotations(sketch, view, bar, replica, knowledge, hw_x);
    }
}

/// What a log bar calls its partition.
pub(super) fn partition_label(view: &View, tp: &TopicPartition) -> String {
    let topic = view.scene.own_name(&tp.topic);
    // Streams puts the application's ID in front of its internal topics.
    let unprefixed =
        view.scene.processes.values().find_map(|it| topic.strip_prefix(&*it.application)?.strip_prefix('-'));
    let is_long = view.is_small() && (unprefixed.is_some() || topic.starts_with("__"));
    let topic = unprefixed.unwrap_or(topic);
    let topic = if is_long { topic.rsplit(['-', '_']).next().unwrap_or(topic) } else { topic };
    match (has_topic_names(view), view.is_single_partition && !view.is_small()) {
        (true, _) if view.scene.topics.get(&tp.topic).is_some_and(|it| it.partitions > 1) => {
            format!("{topic}-{}", tp.partition)
        }
        (true, _) | (_, true) => topic.to_owned(),
        (false, false) if view.is_single_partition => String::new(),
        (false, false) if has_full_names(view) => format!("{topic}-{}", tp.partition),
        (false, false) => format!("P{}", tp.partition),
    }
}

/// The left end of a log bar, which names its role or its partition.
fn draw_bar_label(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView, r: f64) {
    let (tp, is_leader) = (bar.partition.tp, view.leads(bar.partition.tp, bar.broker));
    let area = Rect { w: bar.label_width, ..bar.body };
    let (shape, (x, y)) = (Shape::Box(area, [r, 0.0, 0.0, r]), (area.center(), area.middle()));
    let is_replicated = bar.partition.replicas.len() > 1
        || view.partitions.iter().any(|it| it.tp.topic == tp.topic && it.replicas.len() > 1);
    let has_roles = is_replicated && view.cast.followers && !view.cast.from_outside;
    let is_elected = view.scene.partitions.get(tp).is_some_and(|it| it.leader == Some(bar.broker));
    let is_strong = is_leader || is_elected || view.cast.from_outside;
    if view.is_single_partition && has_roles {
        sketch.fill(shape, if is_leader { "cap" } else { "bg" });
        let has_epoch = view.has_numbers() && area.h > 60.0 && !view.is_small();
        let y = if has_epoch { y - 8.0 } else { y };
        let is_stacked = area.h > 44.0 && !view.is_small();
        if is_leader {
            let (at, size) = if is_stacked {
                ((x, y - 10.0), 12.0)
            } else {
                ((if view.is_small() { x } else { area.x + 13.0 }, y), 8.0)
            };
            sketch.fill(glyph(CROWN, at, size), "gold");
            if view.is_small() {
                sketch.add_to_legend(Mark::Leader);
            }
        }
        let (role, at) = match (is_leader, is_stacked) {
            _ if view.is_small() => return,
            (true, true) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x, y + 12.0)),
            (true, false) => (Text::new("Leader", Rank::Status).bold("part-ink").term("leader"), (x + 11.0, y)),
            // The broker hasn't learned of its election yet.
            _ if is_elected => (Text::new("Elected", Rank::Status).bold("ink").term("leader"), (x, y)),
            _ if view.is_broker_up(bar.broker) => (Text::new("Follower", Rank::Status).term("follower"), (x, y)),
            _ => (Text::new("Offline", Rank::Status).bold("ink-2"), (x, y)),
        };
        sketch.label(role, at, Align::Center);
        if has_epoch {
            let epoch = Text::new(format!("epoch {}", replica.epoch), Rank::Extra).term("leader epoch");
            sketch.label(epoch.color(if is_leader { "part-ink" } else { "ink-2" }), (x, at.1 + 16.0), Align::Center);
        }
        return;
    }
    sketch.fill(shape.clone(), "tube");
    sketch.faded(if is_strong { 1.0 } else { 0.16 }, |sketch| sketch.fill(shape, partition_color(tp.partition)));
    let name = partition_label(view, tp);
    let alias = if name.is_empty() { view.scene.own_name(&tp.topic).into() } else { name.clone() };
    sketch.picture.aliases.push((tp.to_string(), alias));
    let crown = if has_roles { 18.0 } else { 0.0 };
    if is_leader && has_roles {
        sketch.fill(glyph(CROWN, (area.x + 12.0, y), 7.0), "gold");
        sketch.add_to_legend(Mark::Leader);
    }
    let name = Text::new(name, Rank::Status).exempt_from_limit();
    let name = if is_strong { name.bold("part-ink") } else { name };
    sketch.label(name.fit_width(area.w - crown - 4.0), (x + crown / 2.0, y), Align::Center);
}

fn draw_records(
    sketch: &mut Sketch,
    view: &View,
    bar: &LogBar,
    replica: &ReplicaView,
    knowledge: &ReplicaKnowledge,
    fill_offset: f64,
) {
    let (tp, first) = (bar.partition.tp, bar.first_offset.floor() as i64);
    let last = (bar.first_offset + bar.slots).ceil() as i64;
    let older = super::shares::shown_share_group(view, tp).map_or(&[][..], |(_, share)| &share.cells);
    let older = &older[..older.partition_point(|cell| replica.tail.first().is_some_and(|it| cell.offset < it.offset))];
    let visible = || older.iter().chain(&replica.tail).filter(|cell| (first..last).contains(&cell.offset));
    let record_name = |offset: i64, cell: Option<&Cell>| {
        cell.or_else(|| view.cell(tp, offset)).and_then(|it| view.record_name(it)).map(str::to_owned)
    };
    let fits = |text: String| Text::new(text, Rank::Minor).width() <= bar.pitch - 2.0;
    let form = match () {
        () if visible().all(|cell| fits(record_label(cell.offset, view.record_name(cell)))) => LabelForm::Both,
        () if bar.size >= 18.0
            && visible().any(|cell| view.record_name(cell).is_some())
            && visible().all(|cell| view.record_name(cell).is_none_or(|it| fits(it.into()))) =>
        {
            LabelForm::Split
        }
        () => LabelForm::Offset,
    };
    let mut cells = visible().peekable();
    for offset in first..replica.leo.min(last) {
        let (at, cell) = (bar.slot_center(offset as f64), cells.next_if(|cell| cell.offset == offset));
        // The oldest record shrinks away as the log bar scrolls.
        let presence = (1.0 - (bar.first_offset - offset as f64) * 2.0).min(1.0);
        if presence <= 0.1 || bar.slot_x(offset as f64 + 1.0) > bar.body.right() {
            continue;
        }
        let appended = knowledge.appended.filter(|change| offset >= change.from);
        let age = appended.map_or(1.0, |change| (view.age(change.at) / 0.28).min(1.0));
        let size = bar.size * presence * (1.0 + 0.56 * age * (1.0 - age));
        match cell.filter(|_| offset >= replica.start) {
            Some(cell) => {
                let is_original = |other: &Cell| other.offset < offset && has_same_content(other, cell);
                let marks_duplicates = view.cast.duplicates || view.details.is_some_and(|it| it.retried.contains(tp));
                if marks_duplicates && !view.cast.from_outside && replica.tail.iter().any(is_original) {
                    marks::draw_duplicate(sketch, square(at, size + 6.0));
                } else if view.details.is_some_and(|it| it.refetched.contains(&(tp.clone(), offset))) {
                    marks::draw_replayed(sketch, square(at, size + 6.0));
                }
                let skip = skipping_group(view, bar, offset);
                sketch.faded(if skip.is_some() { 0.3 } else { 1.0 }, |sketch| {
                    draw_record(sketch, view, cell, at, size, fill_offset > offset as f64 + 0.5);
                });
                if let Some(group) = skip {
                    let (before, now) =
                        (view.baseline(&format!("unprocessed({group})")), skipped_up_to(view, group, offset));
                    marks::draw_skipped(sketch, at, size, now <= before);
                }
                sketch.add_readable(&["record"], &format_args!("{tp}, {offset}"));
                if let Some(value) = &cell.text {
                    sketch.add_readable(&["partition-of", "key-of"], &format_args!("{}, {value}", tp.topic));
                }
                sketch.picture.records.push(((tp.clone(), bar.broker, offset), square(at, size)));
                if replica.diverges.is_some_and(|from| offset >= from)
                    && !view.cast.from_outside
                    && !was_resent(view, tp, replica)
                {
                    marks::draw_diverged(sketch, at, size);
                }
            }
            // Only the leader has a lagging share group's records in the scene, and there may be no leader.
            None if older.is_empty()
                && offset >= replica.start
                && replica.tail.len() == TAIL
                && offset < replica.tail[0].offset =>
            {
                marks::draw_old_tile(sketch, at, size);
            }
            None => marks::draw_removed(sketch, at, size),
        }
        if bar.has_offsets && presence > 0.9 {
            draw_record_label(sketch, bar, offset, record_name(offset, cell).as_deref(), form);
        }
    }
    if view.scene.is_compacted(tp) && bar.prominence > 0.5 {
        draw_replacements(sketch, view, bar, &visible().collect::<Vec<_>>());
    }
    if view.cast.sequences && view.is_single_partition && view.client_groups.is_empty() && annotations::is_main(bar) {
        draw_sequences(sketch, view, bar);
    }
}

/// Returns a group on the stage that has skipped a record.
fn skipping_group<'a>(view: &View<'a>, bar: &LogBar, offset: i64) -> Option<&'a str> {
    let skipped = view.details.filter(|_| annotations::is_main(bar) && !view.cast.from_outside)?.skipped.iter();
    let is_shown = |group: &str| view.client_groups.iter().any(|it| it.id.as_deref() == Some(group));
    skipped.filter(|(_, tp, at)| (tp, *at) == (bar.partition.tp, offset)).map(|it| &*it.0).find(|group| is_shown(group))
}

/// Counts the records that a group has skipped up to an offset. In a challenge, the first few aren't the learner's.
fn skipped_up_to(view: &View, group: &str, offset: i64) -> u64 {
    view.details.into_iter().flat_map(|it| &it.skipped).filter(|it| &*it.0 == group && it.2 <= offset).count() as u64
}

fn has_same_content(a: &Cell, b: &Cell) -> bool {
    a.text.is_some() && (&a.key, &a.text) == (&b.key, &b.text)
}

/// Whether the leader has received all of a replica's diverged records again, in a later epoch.
pub(super) fn was_resent(view: &View, tp: &TopicPartition, replica: &ReplicaView) -> bool {
    let Some((from, (_, leader))) = replica.diverges.zip(view.scene.leader_replica(tp)) else { return false };
    let is_resent = |cell: &Cell| leader.tail.iter().any(|it| it.offset == cell.offset && has_same_content(it, cell));
    (from..replica.leo).all(|offset| replica.tail.iter().any(|cell| cell.offset == offset && is_resent(cell)))
}

/// Writes each record's producer ID and sequence number below it.
fn draw_sequences(sketch: &mut Sketch, view: &View, bar: &LogBar) {
    let sequences = view.details.iter().flat_map(|it| &it.sequences);
    for (_, offset, (id, sequence)) in
        sequences.filter(|(tp, offset, _)| tp == bar.partition.tp && *offset as f64 >= bar.first_offset)
    {
        for (label, below) in [(format!("ID {id}"), 11.0), (format!("seq {sequence}"), 25.0)] {
            let text = Text::new(label, Rank::Tag).bold("ink").term("producer id").exempt_from_limit();
            sketch.label(text, (bar.slot_center(*offset as f64).0, bar.body.bottom() + below), Align::Center);
        }
    }
}

fn draw_record(sketch: &mut Sketch, view: &View, cell: &Cell, at: Point, size: f64, is_committed: bool) {
    let token = view.token(cell.key.as_ref());
    match cell.transaction {
        Some(TransactionPart::Marker { commits }) => marks::draw_marker(sketch, commits, at, size),
        Some(TransactionPart::Aborted) => marks::draw_aborted_tile(sketch, token, at, size),
        _ => marks::draw_handled_tile(sketch, view, Some(cell), at, size, is_committed),
    }
}

/// How much of their labels a log bar's records have room for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LabelForm {
    /// The offset and the name, below the tile.
    Both,
    /// The offset on the tile's top edge, and the name below it.
    Split,
    Offset,
}

/// A record's offset and its name. Without the colon, "2 eggs" would read as a quantity.
pub(super) fn record_label(offset: i64, name: Option<&str>) -> String {
    match name {
        Some(name) => format!("{offset}: {name}"),
        None => offset.to_string(),
    }
}

fn draw_record_label(sketch: &mut Sketch, bar: &LogBar, offset: i64, name: Option<&str>, form: LabelForm) {
    let text = |text: String| Text::new(text, Rank::Tag).exempt_from_limit();
    let (x, y) = bar.slot_center(offset as f64);
    let below = (x, y + bar.size / 2.0 + 9.0);
    match form {
        LabelForm::Split if bar.lock_lane.h == 0.0 => {
            sketch.label(text(name.unwrap_or_default().into()), below, Align::Center);
            let edge = (x, y - bar.size / 2.0 - 3.0);
            sketch.label(text(offset.to_string()).offset(offset).with_background("shelf"), edge, Align::Center);
        }
        LabelForm::Both => sketch.label(text(record_label(offset, name)).offset(offset), below, Align::Center),
        // Wide numbers leave room for only every nth offset.
        _ if offset % ((text(offset.to_string()).width() + 3.0) / bar.pitch).ceil() as i64 == 0 => {
            sketch.label(text(offset.to_string()).offset(offset), below, Align::Center);
        }
        _ => {}
    }
}

/// On a compacted topic, an arc from each record to the next one with the same key.
fn draw_replacements(sketch: &mut Sketch, view: &View, bar: &LogBar, cells: &[&Cell]) {
    let top = bar.body.y - 1.0;
    for old in cells.iter().filter(|cell| cell.key.is_some() && cell.offset as f64 >= bar.first_offset) {
        let Some(new) = cells.iter().find(|it| it.key == old.key && it.offset > old.offset) else {
            continue;
        };
        let (from, to) = (bar.slot_center(old.offset as f64).0, bar.slot_center(new.offset as f64).0);
        let height = (bar.body.y - bar.row.y - 2.0).min(8.0 + (to - from) * 0.1);
        marks::draw_arc(sketch, view.token(old.key.as_ref()), (from, to), top, height);
    }
}

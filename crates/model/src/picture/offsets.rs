//! A partition's numbers: its end offset, consumers' positions, committed offsets, and lag.

use super::PositionHandle;
use super::annotations::{consumer_positions, is_main, is_unread};
use super::layout::LogBar;
use super::legend::Mark;
use super::marks::{self, FLAG, POINTER};
use super::shapes::{Align, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph};
use super::view::{Client, ClientGroup, View};
use crate::base::TopicPartition;
use crate::scene::{Change, GroupState, ReplicaView};
use crate::stage::Rect;

const GAP: f64 = 7.0;
const FLAG_WIDTH: f64 = 12.0;

/// Whether the picture has committed offsets. A lesson shows them once it's about groups.
fn has_commits(view: &View) -> bool {
    view.cast.commits
        || view.cast.coordinator
        || view.has_numbers()
        || view.client_groups.iter().any(|client_group| client_group.members.len() > 1)
}

fn committed(view: &View, client_group: &ClientGroup, tp: &TopicPartition) -> Option<i64> {
    view.scene.groups.get(client_group.id.as_ref()?).filter(|group| !group.is_share())?.committed(tp)
}

/// Each consumer group on the stage that has committed an offset for a partition.
fn commits<'a>(view: &'a View, tp: &'a TopicPartition) -> impl Iterator<Item = (&'a str, i64)> {
    view.client_groups
        .iter()
        .filter(|_| has_commits(view))
        .filter_map(move |client_group| Some((&**client_group.id.as_ref()?, committed(view, client_group, tp)?)))
}

/// The client group that is furthest behind, and the first offset that it has yet to process.
fn slowest_group<'a>(view: &'a View, tp: &TopicPartition) -> Option<(&'a ClientGroup, i64)> {
    let progress = |client_group: &'a ClientGroup| {
        let group_positions = consumer_positions(view, tp)
            .filter(|(client, _)| client_group.members.iter().any(|it| it.host == client.host));
        // Records that were polled but not processed count too, if it's clear which partition they're from.
        let next = group_positions.map(|(client, at)| {
            at - view.knowledge(client).filter(|_| view.assigned(client).len() == 1).map_or(0, |it| it.backlog as i64)
        });
        let (next, committed) = (next.max(), committed(view, client_group, tp));
        Some((client_group, if view.cast.commits { committed.or(next) } else { next.or(committed) }?))
    };
    view.client_groups.iter().filter_map(progress).min_by_key(|(_, at)| *at)
}

/// Where the backlog starts, if it's large enough to point out.
fn backlog_start(view: &View, bar: &LogBar, replica: &ReplicaView) -> Option<i64> {
    let (_, at) = slowest_group(view, bar.partition.tp).filter(|_| is_main(bar))?;
    (replica.hw - at > if is_unread(view, bar.partition.tp) { 0 } else { 2 }).then_some(at)
}

/// Colors the log bar amber from the slowest consumer to the high watermark, which is at `hw_x`.
pub(super) fn shade_backlog(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView, hw_x: f64) {
    if let Some(at) = backlog_start(view, bar, replica) {
        let x = bar.clamped_x(at as f64).min(hw_x);
        marks::draw_backlog(sketch, Rect::new(x, bar.body.y, hw_x - x, bar.body.h));
    }
}

/// Whether a log bar's numbers go on the line below it instead of in its right end.
pub(super) fn has_numbers_below(bar: &LogBar) -> bool {
    bar.row.bottom() - bar.body.bottom() >= 15.0
}

/// The width that a partition's numbers need in a log bar's right end. It changes only when the end offset gains a
/// digit.
pub(super) fn numbers_width(view: &View, bar: &LogBar, end: f64) -> f64 {
    let number = 8.3 * (end.ceil() as i64).to_string().len() as f64;
    let flag = if has_commits(view) { FLAG_WIDTH + number + GAP } else { 0.0 };
    let progress = if view.client_groups.is_empty() { 0.0 } else { flag + 25.0 + number };
    10.0 + if is_stacked(view, bar) { progress.max(27.0 + number) } else { progress + GAP + 27.0 + number }
}

fn is_stacked(view: &View, bar: &LogBar) -> bool {
    bar.body.h >= 29.0 && (!view.has_numbers() || view.is_phone)
}

/// Draws the log end offset, the lag, and the consumers' offsets on the replica that clients use.
pub(super) fn draw_offsets_and_lag(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let (tp, body) = (bar.partition.tp, bar.body);
    draw_positions(sketch, view, bar);
    draw_committed_offsets(sketch, view, bar);
    let has_line = view.is_single_partition || has_numbers_below(bar);
    let lag = lag_text(view, bar, replica, has_line);
    let end = Text::new(format!("end {}", replica.leo), Rank::Status).term("log end offset").exempt_from_limit();
    let end = end.offset(replica.leo).with_reading(format!("leo({tp}, {})", bar.broker), replica.leo);
    if view.is_single_partition {
        let spots = |y: f64| [4.0, 56.0, 110.0, 150.0, 190.0].map(|shift| ((body.right() - shift, y), Align::Right));
        let places = [spots(body.y - 9.0), spots(body.bottom() + 10.0)].concat();
        if let Some(text) = lag {
            sketch.label_among(text.with_background("shelf"), &places);
        }
        let (x, y) = bar.slot_center(replica.leo as f64);
        match bar.has_offsets && bar.slot_x(replica.leo as f64) + end.width() + 6.0 < body.right() {
            true => {
                let left = (x - end.width() / 2.0).max(bar.slot_x(replica.leo as f64) + 4.0);
                sketch.label(end, (left, y + bar.size / 2.0 + 9.0), Align::Left);
            }
            false => sketch.label_among(end.with_background("shelf"), &places),
        }
    } else {
        let y = if has_line { body.bottom() + 10.0 } else { body.middle() };
        let (upper, lower) = match () {
            () if has_line => (y, y),
            () if is_stacked(view, bar) => (y - 7.0, y + 7.0),
            () if view.has_numbers() && !view.is_phone => (y + 7.0, y + 7.0),
            () => (y, y),
        };
        // Places a label that ends at a point, and returns where the one before it ends.
        let place_label = |sketch: &mut Sketch, text: Text, at: Point| {
            let before = at.0 - text.width() - GAP;
            sketch.label(if has_line { text } else { text.with_tight_background("tube") }, at, Align::Right);
            before
        };
        let right = body.right() - 10.0;
        let after_end = place_label(sketch, end, (right, upper));
        let x = if upper == lower { after_end } else { right };
        let x = lag.map_or(x, |text| place_label(sketch, text, (x, lower)));
        let featured = featured_group(view, bar, replica).and_then(|client_group| client_group.id.as_deref());
        if let Some((group, offset)) = commits(view, tp).find(|(group, _)| Some(*group) == featured) {
            let text = Text::new(offset, Rank::Status).color("ink").term("committed offset");
            let x = place_label(
                sketch,
                text.offset(offset).with_reading(format!("committed({group}, {tp})"), offset),
                (x, lower),
            );
            sketch.fill(glyph(FLAG, (x, lower), 5.5), "ink");
            sketch.add_to_legend(Mark::Committed);
        }
    }

    // A few records are always on their way to the followers, but not if one of those is down.
    let is_held_back = view.scene.partitions.get(tp).is_some_and(|it| it.isr.iter().any(|id| !view.is_broker_up(*id)));
    let has_unreadable = replica.leo - replica.hw > if is_held_back { 0 } else { 3 };
    if !view.is_single_partition && !view.has_numbers() && has_unreadable && view.is_broker_up(bar.broker) {
        // Lag counts up to the high watermark, so the numbers wouldn't add up without it.
        let is_readable = view.cast.from_outside || view.leads(tp, bar.broker);
        // A group can commit any offset, so a commit past the high watermark implies a fall only after an election.
        let has_fallen = view.scene.partitions.get(tp).is_some_and(|partition| partition.election.is_some())
            && commits(view, tp).any(|(_, offset)| replica.hw < offset && offset <= replica.leo);
        let words = match (is_readable, has_fallen) {
            (true, true) if !view.is_phone => "New leader's high watermark:",
            (true, false) => "Readable before",
            _ => "High watermark:",
        };
        let text = Text::new(format!("{words} {}", replica.hw), Rank::Tag)
            .bold("hw")
            .with_background("shelf")
            .term("high watermark");
        sketch.label(text.exempt_from_limit(), (body.x + 4.0, body.y - 5.0), Align::Left);
    } else if let Some(hidden @ 1..) = backlog_start(view, bar, replica)
        .map(|at| replica.hw.min(bar.first_offset.ceil() as i64) - at.max(replica.start))
    {
        let text = Text::new(format!("+{hidden}"), Rank::Tag).bold("on-amber").with_background("amber").term("lag");
        sketch.label(text, (body.x + bar.label_width - 4.0, body.y - 4.0), Align::Left);
    }
    if is_unread(view, tp) && view.is_broker_up(bar.broker) {
        // At the fetch point, it would seem to pause the wires of the followers or of another group.
        let is_replicated = view.is_single_partition && view.cast.followers && bar.partition.replicas.len() > 1;
        marks::draw_unread_badge(
            sketch,
            (
                body.right() + if is_replicated || view.client_groups.len() > 1 { -16.0 } else { 1.0 },
                bar.fetch_point().1,
            ),
            if view.is_small() { 7.0 } else { 9.0 },
        );
    }
}

/// The client group whose numbers are shown: the one that has a backlog, or else the first that has committed an
/// offset.
fn featured_group<'a>(view: &'a View, bar: &LogBar, replica: &ReplicaView) -> Option<&'a ClientGroup> {
    let tp = bar.partition.tp;
    let behind = slowest_group(view, tp)
        .filter(|_| backlog_start(view, bar, replica).is_some())
        .map(|(client_group, _)| client_group);
    behind.or_else(|| view.client_groups.iter().find(|client_group| committed(view, client_group, tp).is_some()))
}

/// The featured client group's lag. Next to a committed offset, it's measured from there, as Kafka's tools do.
fn lag_text(view: &View, bar: &LogBar, replica: &ReplicaView, has_room: bool) -> Option<Text> {
    let tp = bar.partition.tp;
    let label = |words: &str| Text::new(words, Rank::Status).term("lag").exempt_from_limit();
    let featured = featured_group(view, bar, replica);

    // Only a coordinator knows its groups' committed offsets.
    let mut groups = view.client_groups.iter().filter_map(|it| view.scene.groups.get(it.id.as_ref()?));
    let has_no_coordinator =
        has_commits(view) && featured.is_none() && groups.any(|it| it.state == GroupState::Unknown);
    if has_no_coordinator || view.scene.partitions.get(tp).is_some_and(|partition| partition.leader.is_none()) {
        let has_consumer = featured.is_some() || consumer_positions(view, tp).next().is_some();
        return has_consumer.then(|| label(if has_room { "lag unknown" } else { "lag ?" }));
    }
    let (client_group, backlog) = (featured?, backlog_start(view, bar, replica));
    let commit = commits(view, tp).find(|(group, _)| Some(*group) == client_group.id.as_deref());
    let lag = (replica.hw - commit.map(|(_, offset)| offset).or(backlog)?).max(0);
    let owner = match (&client_group.members[..], &client_group.id) {
        _ if view.client_groups.len() == 1 || !has_room => String::new(),
        ([_, _, ..], Some(id)) => format!("{id}: "),
        (members, _) => format!("{}: ", members[0].name),
    };
    let mut text = label(&format!("{owner}lag {lag}"));
    if let Some((group, _)) = commit.filter(|_| view.is_broker_up(bar.broker)) {
        text = text.with_reading(format!("lag({group}, {tp})"), lag);
    }
    Some(if backlog.is_some() { text.bold("warn") } else { text })
}

/// Draws each consumer's position on a log bar.
fn draw_positions(sketch: &mut Sketch, view: &View, bar: &LogBar) {
    let (tp, body) = (bar.partition.tp, bar.body);
    let has_line =
        view.is_single_partition && !view.cast.segments && !(view.cast.followers && bar.partition.replicas.len() > 1);
    for (client, offset) in consumer_positions(view, tp) {
        let polled = view.knowledge(client).and_then(|it| it.polled.iter().rfind(|record| record.partition == *tp));
        let change = polled.filter(|it| it.offset + 1 == offset).map(|it| Change { at: it.at, from: it.offset });
        let x = bar.clamped_x(super::log_bars::eased(view, offset, change, 0.3));
        // A position that has scrolled out of view points to the left.
        let rotation = if (offset as f64) < bar.first_offset.floor() { -std::f64::consts::FRAC_PI_2 } else { 0.0 };
        let (at, scale) = ((x, body.bottom() - 1.0), if view.is_single_partition { 7.5 } else { 6.0 });
        sketch.paint(Shape::Glyph { path: POINTER, at, scale, rotation }, "ink", "shelf", 1.0);
        sketch.add_to_legend(Mark::Position);
        let sharing = || consumer_positions(view, tp).filter(|(_, other)| *other == offset).map(|(client, _)| client);

        // Consumers at the same offset share one label, so that it stays under their marker.
        if view.setup.has_position_handles {
            let row = sharing().position(|other| other.host == client.host).unwrap_or(0);
            sketch.picture.position_handles.extend(position_handle(view, bar, (client, offset), row, has_line));
        } else if has_line && sharing().next().is_some_and(|first| first.host == client.host) {
            let names = Vec::from_iter(sharing().map(|client| &*client.name)).join(", ");
            let (label, y) = (Text::new(names, Rank::Extra), body.bottom() + 12.0);
            let mut places = vec![((x, y), Align::Center), ((x + 6.0, y), Align::Right), ((x - 6.0, y), Align::Left)];
            if bar.row.bottom() > y + 18.0 {
                places.insert(1, ((x, y + 14.0), Align::Center));
            }
            sketch.label_among(label, &places);
        }
        sketch.add_readable(&["position"], &client.name);
    }
}

/// Returns the handle for a position. The handles of consumers at the same offset are in separate rows.
fn position_handle(
    view: &View,
    bar: &LogBar,
    (client, offset): (&Client, i64),
    row: usize,
    has_name: bool,
) -> Option<PositionHandle> {
    let replica = view.scene.replicas.get(&(bar.partition.tp.clone(), bar.broker))?;
    let first = (bar.first_offset.ceil() as i64).max(replica.start);
    let last = ((bar.first_offset + bar.slots) as i64).min(replica.hw);

    let (left, right) = (bar.clamped_x(first as f64), bar.clamped_x(last as f64));
    let y = bar.body.bottom() + if has_name { 15.0 } else { -5.0 } + row as f64 * 22.0;
    (first < last).then(|| PositionHandle {
        consumer: client.name.clone(),
        partition: bar.partition.tp.clone(),
        offset,
        offsets: (first, last),
        track: Rect::new(left, y, right - left, 0.0),
        has_name,
    })
}

/// Draws a flag at each group's committed offset.
fn draw_committed_offsets(sketch: &mut Sketch, view: &View, bar: &LogBar) {
    let (tp, body, y) = (bar.partition.tp, bar.body, bar.body.y - 9.0);
    let label =
        |text: String| Text::new(text, Rank::Status).bold("ink").with_background("shelf").term("committed offset");
    for (n, (group, offset)) in commits(view, tp).enumerate() {
        let (x, size) = (bar.clamped_x(offset as f64), ((body.y - bar.row.y) * 0.3).clamp(5.0, 11.0));
        let is_in_view = offset as f64 >= bar.first_offset.floor();
        if is_in_view {
            sketch.fill(glyph(FLAG, (x + size * 0.57, body.y - size), size), "ink");
            sketch.badges.push(Rect::new(x, body.y - 2.0 * size, 1.6 * size, 2.0 * size));
            sketch.add_to_legend(Mark::Committed);
        }
        if view.is_single_partition && is_in_view {
            sketch.stroke(Shape::Line(vec![(x, body.y - size), (x, body.bottom())]), "ink", 2.2);
        }
        if view.is_single_partition && n < 2 {
            let owner = if commits(view, tp).count() > 1 { group } else { "Committed" };
            let text = label(format!("{}{owner}: {offset}", if is_in_view { "" } else { "← " }));
            let after = x + if is_in_view { size * 2.0 } else { 36.0 };
            let places = [((x - 6.0, y), Align::Right), ((after, y), Align::Left), ((body.x, y), Align::Left)];
            let fits = x - 6.0 - text.width() >= body.x;
            sketch.label_among(
                text.offset(offset).with_reading(format!("committed({group}, {tp})"), offset),
                &places[usize::from(!fits)..],
            );
        }
        sketch.add_readable(&["committed"], &group);
    }
    // A missing flag says that the group hasn't committed.
    for id in
        view.client_groups.iter().filter_map(|client_group| client_group.id.as_ref()).filter(|_| view.cast.commits)
    {
        let is_known = view.scene.groups.get(id).is_none_or(|group| group.generation >= 0 && !group.is_share());
        if view.is_single_partition && view.client_groups.len() == 1 && is_known && commits(view, tp).next().is_none() {
            sketch.label(label("No committed offset".into()), (body.x, y), Align::Left);
        }
        sketch.add_readable(&["committed", "lag"], id);
    }
}

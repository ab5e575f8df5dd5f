//! A share group's marks on a log bar. Each record shows its delivery count, and the lane below it shows its state or
//! its lock.

use super::coordinators::initial;
use super::layout::LogBar;
use super::legend::Mark;
use super::marks::{self, ARROW, CHECK, CROSS, FLAG, LOCK};
use super::panel_contents::HeightRange;
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::view::{ShownPartition, View};
use crate::base::{Countdown, TopicPartition};
use crate::scene::{Process, ReplicaView, ShareState, ShareView, Signal};
use crate::stage::{Rect, Selection};
use std::sync::Arc;

/// The height of a lock.
const LOCK_HEIGHT: f64 = 20.0;

/// The share group that a partition shows: the selected one, or else the first that reads it.
pub(super) fn shown_share_group<'a>(view: &View<'a>, tp: &TopicPartition) -> Option<(&'a Arc<str>, &'a ShareView)> {
    let is_on_stage = |id: &Arc<str>| {
        view.client_groups.iter().any(|client_group| client_group.id.as_ref() == Some(id))
            || has_members(view, id) && !view.is_guided()
    };
    let groups = view.scene.groups.iter().filter_map(|(id, group)| Some((id, group.share(tp)?)));
    let is_selected = |id: &Arc<str>| matches!(&view.setup.selected, Some(Selection::Group(own)) if own == id);
    groups
        .filter(|(id, _)| (is_on_stage(id) || is_selected(id)) && !view.cast.from_outside)
        .min_by_key(|(id, _)| !is_selected(id))
}

fn has_members(view: &View, id: &str) -> bool {
    view.scene.groups.get(id).is_some_and(|group| !group.members.is_empty())
}

/// The height of the lane below a replica. Only the replica that clients use has a lane.
pub(super) fn lock_lane_height(view: &View, partition: &ShownPartition, broker: i32) -> HeightRange {
    match shown_share_group(view, partition.tp).filter(|_| partition.primary_broker == broker) {
        Some(_) if view.is_single_partition || view.is_guided() => {
            HeightRange::new(if view.cast.followers { 24.0 } else { 40.0 }, 46.0)
        }
        Some(_) => HeightRange::new(22.0, 48.0),
        None => HeightRange::default(),
    }
}

/// The latest offset that a log bar with this many slots may start at, so that a lagging group's locks stay in view.
pub(super) fn first_offset(view: &View, tp: &TopicPartition, slots: f64) -> f64 {
    let share = shown_share_group(view, tp).filter(|(id, _)| has_members(view, id));
    share.map_or(f64::MAX, |(_, share)| share.window(slots as i64) as f64)
}

/// Draws a share group's record locks and delivery states on a log bar.
pub(super) fn draw_share_locks(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let (tp, body, lane) = (bar.partition.tp, bar.body, bar.lock_lane);
    let Some((id, share)) = shown_share_group(view, tp).filter(|_| lane.h > 0.0) else { return };
    let (y, has_labels) = (lane.y + 3.0 + LOCK_HEIGHT / 2.0, lane.h >= 35.0);
    let state = |offset: i64| match share.run(offset) {
        Some(run) => Some(run.state),
        None => (offset >= share.start).then_some(ShareState::Available),
    };
    let end = replica.hw.min((bar.first_offset + bar.slots) as i64);
    for offset in (bar.first_offset.ceil() as i64).max(replica.start)..end {
        let (at, size, run) = (bar.slot_center(offset as f64), bar.size, share.run(offset));
        let (mark, radius) = ((at.0, y), (bar.pitch * 0.4).min(9.0));
        // Fading would be wrong for any other consumers, which may not have read the record yet.
        if state(offset).is_none_or(ShareState::is_finished)
            && view.client_groups.iter().all(|client_group| client_group.id.as_ref() == Some(id))
        {
            sketch.faded(0.62, |sketch| sketch.fill(rounded(square(at, size + 1.0), size * 0.24), "water-1"));
        }
        let (label, color) = match (state(offset), run.and_then(|it| it.holder.as_ref())) {
            (None, _) => continue,
            (_, Some((name, timer))) => {
                sketch.stroke(Shape::Line(vec![(at.0, body.bottom()), mark]), "amber", 2.0);
                sketch.stroke(rounded(square(at, size + 4.0), size * 0.28), "amber", (size * 0.06).max(1.6));
                draw_lock_with_holder(
                    sketch,
                    view,
                    name,
                    *timer,
                    Rect::new(at.0 - bar.pitch / 2.0 + 2.0, lane.y + 3.0, bar.pitch - 4.0, LOCK_HEIGHT),
                );
                (format!("{} s", view.seconds_to(timer.until).ceil()), "warn")
            }
            (Some(state), None) => {
                let is_failed = matches!(state, ShareState::Archived | ShareState::DeadLettered);
                (draw_unlocked_state(sketch, state, mark, radius).to_owned(), if is_failed { "bad" } else { "ink-2" })
            }
        };
        // A row of records with the same state needs only one word.
        let is_repeat = offset + 1 < end && state(offset + 1) == state(offset);
        let is_wanted = color == "warn" || !is_repeat && (view.is_single_partition || view.is_guided());
        let label = Text::new(label, if color == "warn" { Rank::Status } else { Rank::Extra }).color(color);
        if has_labels && is_wanted && label.width() < bar.pitch + 8.0 {
            sketch.label(label, (at.0, y + 19.0), Align::Center);
        }
        if let Some(count @ 1..) = run.map(|it| it.deliveries).filter(|it| bar.pitch >= 28.0 || *it > 1) {
            sketch.add_to_legend(Mark::Deliveries);
            sketch.label(
                delivery_count_text(count),
                (at.0 + (size / 2.0 - 11.0).max(0.0), at.1 - size / 2.0 - 3.0),
                Align::Center,
            );
        }
    }
    if bar.label_width > 56.0 {
        let name =
            Text::new(view.scene.own_name(id), Rank::Extra).family("font-text").bold("ink-2").term("share group");
        sketch.label(name.fit_width(bar.label_width), (body.x + bar.label_width / 2.0, y), Align::Center);
    }
    // Other consumers have their own lag.
    let group = if view.client_groups.len() > 1 && !view.is_phone {
        format!("{}: ", view.scene.own_name(id))
    } else {
        String::new()
    };
    draw_start_offset(sketch, view, bar, share, &group, (replica.hw - share.start - share.finished).max(0));
    sketch.add_name(id);
    sketch.add_readable(&["lag", "start-offset", "acquired", "accepted", "archived", "redelivered", "deliveries"], id);
}

/// A record's delivery count. A redelivery stands out.
pub(super) fn delivery_count_text(count: i16) -> Text {
    let text = Text::new(format!("×{count}"), Rank::Status).term("delivery count");
    if count > 1 { text.bold("shelf").with_background("bad") } else { text.with_background("shelf") }
}

/// The mark of a record that no consumer has locked. Returns the word for its state.
pub(super) fn draw_unlocked_state(sketch: &mut Sketch, state: ShareState, at: Point, r: f64) -> &'static str {
    let (path, color, word) = match state {
        ShareState::Available | ShareState::Acquired => {
            sketch.dash(Shape::Circle(at, r * 0.8), "line-3", 1.4, [2.0, 3.5]);
            sketch.add_to_legend(Mark::Available);
            return "Available";
        }
        ShareState::Acknowledged => (CHECK, "accent", "Accepted"),
        ShareState::Archiving => (ARROW, "amber", "To DLQ"),
        ShareState::Archived => (CROSS, "bad", "Archived"),
        ShareState::DeadLettered => (ARROW, "bad", "DLQ"),
    };
    sketch.add_to_legend(match state {
        ShareState::Acknowledged => Mark::Message(Signal::Accept),
        ShareState::Archived => Mark::Archived,
        _ => Mark::DeadLettered,
    });
    marks::draw_badge(sketch, path, at, r, color);
    word
}

/// A lock that drains from right to left. `left` is the fraction of its duration that remains.
pub(super) fn draw_lock(sketch: &mut Sketch, area: Rect, left: f64, line: Color) {
    sketch.add_to_legend(Mark::Lock);
    sketch.fill(rounded(area, 6.0), "shelf");
    // Whole units keep a lock that drains slowly from being repainted in every frame.
    sketch.faded(0.45, |sketch| {
        sketch.fill(rounded(Rect { w: (area.w * left).ceil().min(area.w), ..area }, 6.0), "amber")
    });
    sketch.stroke(rounded(area, 6.0), line, 1.6);
}

/// A lock with its holder's name, or as much of it as fits. It turns red if the holder can't acknowledge anything.
fn draw_lock_with_holder(sketch: &mut Sketch, view: &View, name: &str, timer: Countdown, area: Rect) {
    let host = view.consumers().find(|client| *client.name == *name).and_then(|client| client.host);
    let is_stuck = host.is_some_and(|host| view.process(host) != Process::Running);
    let left = view.seconds_to(timer.until) * 1e6 / timer.span().0.max(1) as f64;
    draw_lock(sketch, area, left, if is_stuck { "bad" } else { "amber" });
    let text = |name: &str| Text::new(name, Rank::Status).bold("ink").term("acquisition lock");
    let number = initial(name);
    let short = if name.ends_with(&number) {
        format!("{}{number}", name.chars().next().unwrap_or(' '))
    } else {
        number.clone()
    };
    let Some(text) = [name, &short, &number].into_iter().map(text).find(|it| it.width() < area.w - 2.0) else { return };
    let icon = if text.width() + 20.0 < area.w { 7.0 } else { 0.0 };
    if icon > 0.0 {
        sketch.fill(glyph(LOCK, (area.center() - text.width() / 2.0 - 1.0, area.middle()), 6.0), "ink");
    }
    sketch.label(text, (area.center() + icon, area.middle()), Align::Center);
}

/// The start offset's flag and the group's lag, above the log bar.
fn draw_start_offset(sketch: &mut Sketch, view: &View, bar: &LogBar, share: &ShareView, group: &str, lag: i64) {
    let (body, x) = (bar.body, bar.clamped_x(share.start as f64));
    let (size, y) = (((body.y - bar.row.y) * 0.3).clamp(5.0, 11.0), body.y - 15.0);
    sketch.stroke(Shape::Line(vec![(x, body.y - size), (x, body.bottom())]), "ink", 2.2);
    sketch.add_to_legend(Mark::ShareStart);
    sketch.fill(glyph(FLAG, (x + size * 0.57, body.y - size), size), "ink");
    sketch.badges.push(Rect::new(x, body.y - 2.0 * size, 1.6 * size, 2.0 * size));
    let text = Text::new(format!("{group}lag {lag}"), Rank::Status).with_background("shelf").term("lag");
    let left = if body.right() - x < text.width() + 24.0 { body.x } else { body.right() - 4.0 - text.width() };
    sketch.label_among(
        if lag > 2 { text.bold("warn") } else { text },
        &[((left, y), Align::Left), ((body.x, y), Align::Left)],
    );
    if body.y - bar.row.y >= 15.0 && (view.is_single_partition || view.is_guided()) {
        let text = Text::new(
            format!("Start offset {}", share.start),
            if view.is_single_partition { Rank::Status } else { Rank::Tag },
        )
        .offset(share.start)
        .bold("ink")
        .with_background("shelf");
        let places = [((x - 6.0, y), Align::Right), ((x + size * 2.0, y), Align::Left)];
        let fits = x - 6.0 - text.width() >= body.x;
        sketch.label_among(text.term("share-partition start offset"), &places[usize::from(!fits)..]);
    }
}

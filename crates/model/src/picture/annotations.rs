//! The marks around a log bar: who is waiting for what, what is wrong, and what was lost.

use super::layout::{BrokerPanel, Layout, LogBar};
use super::marks::{self, Ring};
use super::panel_contents::FIELDS_HEIGHT;
use super::shapes::{Align, Color, Shape};
use super::sketch::{Rank, Sketch, Text, lerp, rounded};
use super::view::{Client, ClientGroup, View};
use crate::base::format::format_approx_duration;
use crate::base::{SimDuration, Sort, TopicPartition};
use crate::scene::{CutView, Health, HeldRequestKind, ReplicaKnowledge, ReplicaStatus, ReplicaView, Role};
use crate::stage::Rect;
use crate::text::count;

/// A truncated record stays in the picture for this many microseconds, unless it had been acknowledged.
const TRUNCATION_DISPLAY_TIME: f64 = 10e6;

/// Whether a log bar is the one that clients use.
pub(super) fn is_main(bar: &LogBar) -> bool {
    bar.partition.primary_broker == bar.broker && bar.prominence > 0.5
}

/// Where each consumer of a partition will read next.
pub(super) fn consumer_positions<'a>(
    view: &'a View,
    tp: &'a TopicPartition,
) -> impl Iterator<Item = (&'a Client, i64)> {
    view.consumers()
        .filter_map(move |client| Some((client, view.consumer(client)?.positions.iter().find(|it| it.0 == *tp)?.1)))
}

/// Whether a group that reads a partition's topic has no live consumer for the partition.
pub(super) fn is_unread(view: &View, tp: &TopicPartition) -> bool {
    let is_group = |client_group: &&ClientGroup| {
        client_group.id.as_ref().is_some_and(|id| {
            view.scene.groups.contains_key(id) && view.scene.side_of_name(id) == view.scene.side_of_name(&tp.topic)
        }) && !matches!(client_group.members[0].role, Role::Application(_))
    };
    view.client_groups.iter().filter(is_group).any(|client_group| {
        let reads_topic = |client: &Client| {
            let has_read = view
                .knowledge(client)
                .is_some_and(|it| it.revoked.contains(tp) || it.processed.iter().any(|record| record.partition == *tp));
            has_read || view.assigned(client).iter().any(|assigned| assigned.topic == tp.topic)
        };
        client_group.members.iter().all(|client| !view.assigned(client).contains(&tp))
            && client_group.members.iter().any(reads_topic)
    })
}

/// Draws a replica's annotations around its log bar, such as its offsets and its waiting fetches.
pub(super) fn draw_replica_annotations(
    sketch: &mut Sketch,
    view: &View,
    bar: &LogBar,
    replica: &ReplicaView,
    knowledge: &ReplicaKnowledge,
    hw_x: f64,
) {
    let (tp, is_up) = (bar.partition.tp, view.is_broker_up(bar.broker));
    let is_leader = view.leads(tp, bar.broker);
    if is_up {
        draw_held_requests(sketch, view, bar, replica, knowledge);
    }
    super::shares::draw_share_locks(sketch, view, bar, replica);
    if is_leader && is_up && view.is_single_partition && view.cast.followers && bar.partition.replicas.len() > 1 {
        draw_replication_progress(sketch, bar, replica, knowledge, hw_x);
    }
    if is_main(bar) {
        if replica.is_held() {
            draw_last_stable_offset(sketch, view, bar, replica);
        }
        super::offsets::draw_offsets_and_lag(sketch, view, bar, replica);
        if view.cast.segments && view.is_single_partition {
            draw_segments(sketch, view, bar, replica, knowledge);
        }
        if view.cast.fields && view.is_single_partition {
            draw_record_fields(sketch, view, bar, replica);
        }
    }
    if view.has_numbers() && is_up && !view.is_phone {
        draw_replica_numbers(sketch, view, bar, replica, is_leader);
    }
    draw_replica_problem(sketch, view, bar, replica);
    draw_truncation(sketch, view, bar, replica);
    if view.cast.followers {
        sketch.add_readable(&["isr", "elr"], tp);
    }
    sketch.add_readable(&["lost"], &"");
    sketch.add_readable(&["lost", "unread"], tp);
    sketch.add_readable(&["lost"], &tp.topic);
}

/// The y coordinate of the line below a log bar.
fn y_below_bar(bar: &LogBar) -> f64 {
    bar.body.bottom() + ((bar.row.bottom() - bar.body.bottom()) / 2.0).clamp(10.0, 14.0)
}

/// Fetches that are waiting in the slot that they asked for, and an acknowledgment that is waiting for the ISR.
fn draw_held_requests(
    sketch: &mut Sketch,
    view: &View,
    bar: &LogBar,
    replica: &ReplicaView,
    knowledge: &ReplicaKnowledge,
) {
    let (tp, Some(host)) = (bar.partition.tp, view.broker_host(bar.broker)) else { return };
    let is_held = |from: u32, kind| view.scene.held.get(&(host, from, kind)).is_some_and(|at| at.0 as f64 <= view.now);
    let followers = knowledge.followers.iter().filter(|(id, _)| {
        view.cast.followers
            && view.is_broker_up(*id)
            && view.broker_host(*id).is_some_and(|from| is_held(from, HeldRequestKind::Fetch))
    });
    // A share consumer has no position. It waits for the next record to become available.
    let share_consumers =
        view.consumers().filter(|client| view.share_group(client).is_some() && view.assigned(client).contains(&tp));
    let consumers = consumer_positions(view, tp).chain(share_consumers.map(|client| (client, replica.hw)));
    let consumers =
        consumers.filter(|(client, _)| client.host.is_some_and(|from| is_held(from, HeldRequestKind::Fetch)));
    let consumers = consumers.filter(|(client, _)| super::wires::fetch_source(view, client, tp) == Some(bar.broker));
    let mut offsets: Vec<i64> = followers.map(|(_, at)| *at).chain(consumers.map(|(_, at)| at)).collect();
    offsets.order();
    offsets.dedup();
    let is_in_view = |at: f64| at >= bar.first_offset && (bar.lock_lane.h == 0.0 || at < bar.first_offset + bar.slots);
    for offset in offsets.into_iter().filter(|at| is_in_view(*at as f64) && bar.size >= 15.0) {
        marks::draw_fetch_slot(
            sketch,
            bar.slot_center(offset as f64),
            bar.size + if offset < replica.leo { 3.0 } else { -2.0 },
        );
    }
    let mut producers = view.producers.iter().filter(|client| view.believed_leader(client, tp) == Some(bar.broker));
    if replica.leads
        && replica.leo > replica.hw
        && producers.any(|it| it.host.is_some_and(|from| is_held(from, HeldRequestKind::Produce)))
    {
        let (at, r) = (
            (bar.slot_center(replica.leo as f64 - 1.0).0, bar.produce_lane_y()),
            if view.is_single_partition { 11.0 } else { 8.0 },
        );
        marks::draw_held_ack(sketch, at, r);
        if view.is_single_partition && !view.is_phone {
            let text =
                Text::new("Ack on hold", Rank::Extra).color("accent").with_background("shelf").term("acknowledged");
            sketch.label(text, (at.0 - r - 4.0, at.1), Align::Right);
        }
    }
}

/// Draws the high watermark, and each in-sync follower's progress as the leader knows it.
fn draw_replication_progress(
    sketch: &mut Sketch,
    bar: &LogBar,
    replica: &ReplicaView,
    knowledge: &ReplicaKnowledge,
    hw_x: f64,
) {
    let y = y_below_bar(bar);
    sketch.stroke(Shape::Line(vec![(hw_x, bar.body.bottom()), (hw_x, y + 6.0)]), "hw", 3.0);
    // The chips stay in the order of their offsets, and share the room that's left at the log bar's end.
    let mut followers: Vec<(i32, i64)> = knowledge.followers.iter().copied().filter(|it| it.1 >= 0).collect();
    followers.order_by_key(|(_, offset)| *offset);
    let (mut start, mut end) = (hw_x, f64::MIN);
    for (n, (id, offset)) in followers.iter().enumerate() {
        let pitch = 16.0 + 8.5 * id.to_string().len() as f64;
        let x =
            (bar.clamped_x(*offset as f64) + 3.0).min(bar.body.right() - pitch * (followers.len() - n) as f64).max(end);
        marks::draw_follower(sketch, *id, (x + pitch / 2.0, y));
        start = start.min(x);
        end = x + pitch;
    }
    let (left_x, end) = (start, end.max(hw_x));
    let text = Text::new(format!("High watermark: {}", replica.hw), Rank::Tag).bold("hw").term("high watermark");
    let text = text.offset(replica.hw).exempt_from_limit();
    let text = if bar.lock_lane.h > 0.0 { text.with_background("shelf") } else { text };
    let fits = left_x - 7.0 - text.width() >= bar.body.x;
    let (at, align) = if fits { ((left_x - 7.0, y), Align::Right) } else { ((end + 4.0, y), Align::Left) };
    sketch.label(text, at, align);
}

/// A panel below the log bar with the fields of its newest record.
fn draw_record_fields(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let (Some(cell), Some((timestamp, headers))) = (replica.tail.last(), &replica.newest) else { return };
    let w = bar.body.w.min(380.0);
    let area = Rect::new(bar.body.center() - w / 2.0, bar.row.bottom() - FIELDS_HEIGHT, w, FIELDS_HEIGHT);
    sketch.paint(rounded(area, 10.0), "shelf", marks::key_color(view.token(cell.key.as_ref())), 1.8);
    let (key, value) = (cell.key.as_deref().unwrap_or("null"), cell.text.as_deref().unwrap_or("…"));
    let lines = [
        format!("Offset {} · Key: {key} · Value: {}", cell.offset, if cell.is_tombstone { "null" } else { value }),
        format!("Timestamp: {timestamp}"),
        format!("Headers: {}", if headers.is_empty() { "none" } else { headers }),
    ];
    for (n, line) in lines.iter().enumerate() {
        let text = Text::new(line, Rank::Status).color("ink").size(if view.is_phone { 13.0 } else { 15.0 });
        sketch.label(text.fit_width(w - 16.0), (area.x + 10.0, area.y + 12.0 + n as f64 * 18.0), Align::Left);
    }
}

/// The last stable offset, where `read_committed` consumers wait.
fn draw_last_stable_offset(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let x = bar.clamped_x(replica.lso as f64);
    let bottom = bar.body.bottom() + 2.0;
    sketch.stroke(Shape::Line(vec![(x, bar.body.y - 4.0), (x, bottom)]), "amber", 5.0);
    let text =
        Text::new("Last stable offset", Rank::Tag).bold("warn").with_background("shelf").term("last stable offset");
    let places = [
        ((x + 8.0, bar.body.y - 10.0), Align::Left),
        ((x - 8.0, bar.body.y - 10.0), Align::Right),
        ((x + 8.0, y_below_bar(bar)), Align::Left),
    ];
    if view.is_single_partition || bar.body.y - bar.row.y >= 15.0 {
        sketch.label_among(text, &places[..2 + usize::from(view.is_single_partition)]);
    }
}

/// A bracket under each segment, with the time until retention deletes it.
fn draw_segments(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView, knowledge: &ReplicaKnowledge) {
    let y = bar.body.bottom() + 7.0;
    let mut bracket = |from: i64, to: i64, label: String, color: Color, remaining_fraction: Option<f64>| {
        let (left, right) = (bar.clamped_x(from as f64) + 3.0, bar.clamped_x(to as f64) - 3.0);
        if right - left > 6.0 {
            let points = vec![(left, y), (left, y + 5.0), (right, y + 5.0), (right, y)];
            sketch.stroke(Shape::Line(points), if color == "warn" { "amber" } else { "line-3" }, 2.0);
            let text = Text::new(label, Rank::Tag).color(color).term("segment");
            let (middle, half) = ((left + right) / 2.0, text.width() / 2.0);
            if let Some(fraction) = remaining_fraction.filter(|_| right - left > 2.0 * half + 36.0) {
                marks::draw_ring(sketch, Ring::Late(fraction), (middle - half - 11.0, y + 17.0), 6.0, "");
            }
            sketch.label_among(text, &[((middle, y + 17.0), Align::Center), ((left, y + 17.0), Align::Left)]);
        }
    };
    bracket(0, replica.start, "Deleted".into(), "ink-2", None);
    let configs = view.scene.topics.get(&bar.partition.tp.topic).map(|topic| &topic.configs);
    let is_compacted = view.scene.is_compacted(bar.partition.tp);
    let retention = configs.and_then(|it| crate::text::parse_decimal(&it.get("retention.ms")?.value));
    for (n, (base, expires)) in knowledge.segments.iter().enumerate() {
        let next = knowledge.segments.get(n + 1).map(|(base, _)| *base);
        // The default retention is a week, which isn't worth a countdown.
        let left = expires.map(|at| view.seconds_to(at)).filter(|seconds| *seconds < 86_400.0 || retention.is_some());
        let label = match (left.map(|seconds| format_approx_duration(SimDuration((seconds * 1e6) as u64))), next) {
            (Some(left), None) => format!("Active, expires in {left}"),
            (Some(left), _) => format!("Expires in {left}"),
            (None, None) if is_compacted => "Active: cleaner can't see it".into(),
            (None, _) if is_compacted => "Closed".into(),
            (None, None) => "Active segment".into(),
            (None, _) => "Segment".into(),
        };
        let (color, fraction) =
            (if left.is_some() { "warn" } else { "ink-2" }, left.zip(retention).map(|(left, ms)| left * 1e3 / ms));
        bracket((*base).max(replica.start), next.unwrap_or(replica.leo + 1), label, color, fraction);
    }
}

fn draw_replica_numbers(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView, is_leader: bool) {
    let (body, partition) = (bar.body, view.scene.partitions.get(bar.partition.tp));
    let leo = Text::new(format!("LEO {}", replica.leo), Rank::Minor)
        .color("ink-3")
        .with_tight_background("tube")
        .term("log end offset");
    let ids = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(" ");
    let Some(partition) = partition.filter(|_| is_leader) else {
        let right = body.right() - 10.0;
        if body.h >= 13.0 && right - leo.width() >= bar.slot_x(replica.leo as f64) {
            sketch.label(leo, (right, body.middle()), Align::Right);
        } else if view.is_single_partition {
            sketch.label(leo.with_background("shelf"), (body.right() - 4.0, body.y - 9.0), Align::Right);
        }
        return;
    };
    let mut isr_text = format!("ISR {}", ids(&partition.isr));
    if !partition.elr.is_empty() {
        isr_text += &format!(" · ELR {}", ids(&partition.elr));
    }
    let text = |label: String| Text::new(label, Rank::Extra);
    if view.is_single_partition {
        let places = [4.0, 130.0].map(|shift| ((body.right() - shift, body.y - 9.0), Align::Right));
        return sketch.label_among(text(isr_text).term("ISR").with_background("shelf"), &places);
    }
    if view.is_expert() && bar.is_wide() {
        isr_text += &format!(" · e{}", replica.epoch);
    }
    let watermark = text(format!("HW {}", replica.hw)).color("hw").term("high watermark").exempt_from_limit();
    let (x, y) = (body.right() - 10.0, body.middle() - 7.0);
    let at = if super::offsets::has_numbers_below(bar) { (x, y + 14.0) } else { (x - watermark.width() - 7.0, y) };
    sketch.label(watermark.with_tight_background("tube"), (x, y), Align::Right);
    sketch.label(text(isr_text).term("ISR").with_tight_background("tube"), at, Align::Right);
}

/// What is wrong with a replica, in the free end of its log bar.
fn draw_replica_problem(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let (tp, body) = (bar.partition.tp, bar.body);
    let is_primary = bar.partition.primary_broker == bar.broker;
    let expires =
        replica.behind.filter(|it| view.now > it.since.0 as f64 + 1e6).map(|it| view.seconds_to(it.until).ceil());
    let expires = expires.filter(|left| *left < 25.0 || view.has_numbers());
    let behind = view.scene.log_end_offset(tp) - replica.leo;
    let is_eligible = view.scene.partitions.get(tp).is_some_and(|it| it.elr.contains(&bar.broker));
    let (label, color) = match view.scene.replica_status(tp, bar.broker) {
        _ if replica.on_failed_disk && bar.partition.health == Health::Offline => {
            ("Disk failed, no leader".into(), "bad")
        }
        _ if replica.on_failed_disk => ("Disk failed".into(), "bad"),
        _ if is_primary && bar.partition.health == Health::Offline => ("No leader".into(), "bad"),
        ReplicaStatus::Leads if bar.partition.health == Health::BelowMinIsr => {
            let in_sync = view.scene.partitions.get(tp).map_or(0, |it| it.isr.len());
            (format!("Below min ISR: {in_sync} < {}", view.scene.min_isr(tp)), "warn")
        }
        ReplicaStatus::Deposed => ("Stale leader".into(), "warn"),
        _ if let Some(percent) = view.scene.copied(tp, bar.broker) => (format!("{percent}% copied"), "warn"),
        _ if view.is_single_partition && super::log_bars::was_resent(view, tp, replica) => {
            ("Earlier attempt".into(), "ink-2")
        }
        _ if let Some(from) = replica.diverges.filter(|_| view.is_single_partition) => {
            let is_reused = view.scene.leader_replica(tp).is_some_and(|(_, leader)| leader.leo > from);
            (if is_reused { "Diverged" } else { "Not on the leader" }.into(), "bad")
        }
        ReplicaStatus::OutOfSync { .. } | ReplicaStatus::Paused { in_isr: false } if is_eligible => {
            ("Out of ISR, but eligible to lead".into(), "warn")
        }
        ReplicaStatus::OutOfSync { .. } | ReplicaStatus::Paused { in_isr: false } => {
            (if behind > 0 { format!("Out of ISR, {behind} behind") } else { "Out of ISR".into() }, "warn")
        }
        ReplicaStatus::InSync { .. } | ReplicaStatus::Paused { .. } if let Some(left) = expires => {
            (if left > 0.0 { format!("Out of sync in {left} s") } else { "Leaving the ISR".into() }, "warn")
        }
        ReplicaStatus::InSync { .. } if view.cast.isr => ("In the ISR".into(), "ink-2"),
        _ if behind > 0 && (bar.is_left_behind || (replica.leo as f64) < bar.first_offset) => {
            (format!("{behind} behind"), "ink-2")
        }
        _ => return,
    };
    let text = Text::new(label, if color == "ink-2" { Rank::Tag } else { Rank::Status }).bold(color);
    // The main log bar keeps the next slot free for a fetch, and has its numbers at its end.
    let used = bar.clamped_x(replica.leo as f64 + f64::from(is_primary)) + 12.0;
    let right = body.right() - 12.0 - if is_main(bar) || view.has_numbers() { bar.numbers_width } else { 0.0 };
    if right - text.width() > used {
        sketch.label(text, (right, body.middle()), Align::Right);
    } else if bar.prominence > 0.5 || view.is_single_partition {
        let at = |y: f64| [0.0, 50.0, 110.0, 170.0].map(|shift| ((body.right() - shift, y), Align::Right));
        let rows = [body.y - 8.0, body.bottom() + 8.0];
        // A note about diverged records goes next to those records.
        let diverged =
            replica.diverges.filter(|from| *from as f64 >= bar.first_offset).map(|from| bar.slot_center(from as f64).0);
        let at_record = diverged.into_iter().flat_map(|x| rows.map(|y| ((x, y), Align::Center)));
        let places = Vec::from_iter(at_record.chain(rows.into_iter().flat_map(at)));
        sketch.label_among(text.with_background(if color == "bad" { "bad-soft" } else { "warn-soft" }), &places);
    }
}

/// Whether a truncation is still in the picture, for a log bar that starts at `first_offset`.
fn is_visible(view: &View, truncation: &CutView, first_offset: f64) -> bool {
    let is_recent = view.now < truncation.at.0 as f64 + TRUNCATION_DISPLAY_TIME;
    Some(truncation.at) > view.cast.judged_from
        && (truncation.lost > 0 || is_recent && truncation.from as f64 >= first_offset)
}

/// Says how many acknowledged records a broker without log bars has truncated, if any.
pub(super) fn truncation_total(view: &View, broker: i32) -> Option<Text> {
    let is_shown = |tp| view.shown_partition(tp).is_some_and(|it| !it.is_internal);
    let own =
        view.scene.cuts.iter().filter(|((tp, id), it)| *id == broker && is_shown(tp) && is_visible(view, it, f64::MAX));
    let truncations = Vec::from_iter(own.map(|(_, truncation)| truncation));
    (!truncations.is_empty()).then(|| truncation_text(view, &format!("Broker {broker}: "), &truncations))
}

/// Says how many records one broker's truncations removed.
fn truncation_text(view: &View, prefix: &str, truncations: &[&CutView]) -> Text {
    let lost: u32 = truncations.iter().map(|it| it.lost).sum();
    let truncated: i64 = truncations.iter().map(|it| it.to - it.from).sum();
    let first_cell = truncations.iter().find_map(|it| it.cells.first()).filter(|_| view.is_guided());
    let label = match (lost, truncated) {
        (0, _) => format!("{truncated} truncated, no acked write lost"),
        (1, 1) if let Some(name) = first_cell.and_then(|cell| view.record_name(cell)) => {
            format!("Acknowledged, then lost: {name}")
        }
        (1, _) => "Acknowledged, then lost".to_owned(),
        _ => format!("{lost} acknowledged, then lost"),
    };
    let text = Text::new(format!("{prefix}{label}"), Rank::Status);
    if lost > 0 { text.pill("shelf", "bad") } else { text.pill("warn", "warn-soft") }
}

/// Labels a broker with the total that it truncated, if there are several partitions. Their log bars are too close
/// together for a label each, and some may be folded.
pub(super) fn draw_truncation_total(sketch: &mut Sketch, view: &View, layout: &Layout, panel: &BrokerPanel) {
    if view.is_single_partition || view.cast.from_outside {
        return;
    }
    let (area, mut truncations, mut partitions) = (panel.area, Vec::new(), Vec::new());
    let bars = || layout.bars.iter().filter(|bar| bar.broker == panel.broker);
    for ((tp, _), truncation) in view.scene.cuts.iter().filter(|((_, broker), _)| *broker == panel.broker) {
        let first_offset = bars().find(|bar| bar.partition.tp == tp).map_or(f64::MAX, |bar| bar.first_offset);
        if view.shown_partition(tp).is_some_and(|it| !it.is_internal) && is_visible(view, truncation, first_offset) {
            truncations.push(truncation);
            partitions.push(tp);
        }
    }
    if truncations.is_empty() {
        return;
    }
    if panel.id_strip_width == 0.0 {
        // A folded broker has room only for its ID, so the label names it and goes outside the grid.
        let text = truncation_text(view, &format!("Broker {}: ", panel.broker), &truncations);
        let grid = layout.broker_panels.iter().filter(|it| it.side == panel.side && it.id_strip_width == 0.0);
        let top = grid.clone().map(|it| it.area.y).fold(area.y, f64::min);
        let bottom = grid.map(|it| it.area.bottom()).fold(area.bottom(), f64::max);
        let heights = [top - 12.0, bottom + 12.0, bottom + 36.0, bottom + 60.0, bottom + 84.0];
        let places = [area.center(), view.setup.width, 0.0].map(|x| heights.map(|y| ((x, y), Align::Center)));
        return sketch.label_among(text, places.as_flattened());
    }

    // The label may not fit on its own log bar, so it names its topic if it could land on another one's.
    let topic = &partitions[0].topic;
    let is_ambiguous =
        partitions.iter().all(|tp| tp.topic == *topic) && bars().any(|it| it.partition.tp.topic != *topic);
    let text = truncation_text(view, &if is_ambiguous { format!("{topic}: ") } else { String::new() }, &truncations);
    let rows = bars().filter(|bar| partitions.iter().any(|tp| tp.topic == bar.partition.tp.topic));
    let rows = Vec::from_iter(rows.map(|bar| bar.body.middle()));
    let room = (area.w - panel.id_strip_width - 16.0 - text.width()).max(0.0);

    // Of the other places, the closest to its own log bar is the least likely to be mistaken for another one's.
    let mut others = [area.middle(), area.y + 1.0, area.bottom() - 6.0];
    if is_ambiguous && let Some(row) = rows.first() {
        others.order_by_key(|y| (y - row).abs() as u64);
    }
    let mut places = Vec::new();
    for step in 0..=6_u8 {
        let x = area.right() - 16.0 - room * f64::from(step) / 6.0;
        for y in rows.iter().copied().chain(others) {
            places.push(((x, y), Align::Right));
        }
    }
    sketch.label_among(text, &places);
}

/// Draws truncated or lost records as they tip out of their log bar.
fn draw_truncation(sketch: &mut Sketch, view: &View, bar: &LogBar, replica: &ReplicaView) {
    let (tp, body) = (bar.partition.tp, bar.body);
    let truncation = view.scene.cuts.get(&(tp.clone(), bar.broker));
    let lost: u64 = view.scene.losses.iter().filter(|loss| loss.partition == *tp).map(|loss| loss.records).sum();
    let is_shown_elsewhere =
        bar.partition.replicas.iter().any(|id| view.scene.cuts.get(&(tp.clone(), *id)).is_some_and(|it| it.lost > 0));
    let y = body.y - if view.is_single_partition { 11.0 } else { 3.0 };
    let Some(truncation) = truncation.filter(|truncation| is_visible(view, truncation, bar.first_offset)) else {
        // While the records are still on some broker's disk, the diverged replica's log bar shows them.
        let replicas = bar.partition.replicas.iter().filter_map(|id| view.scene.replicas.get(&(tp.clone(), *id)));
        if lost > 0 && !is_shown_elsewhere && is_main(bar) && replicas.clone().all(|it| it.diverges.is_none()) {
            let label = format!("{} lost", count(lost as i64, "acknowledged record"));
            // With more partitions, a label far below this log bar would be on another one.
            let last = if view.is_single_partition { (body.x, body.bottom() + 28.0) } else { (body.center(), y) };
            let places = [(body.x, y), (body.x, body.bottom() + 8.0), last].map(|at| (at, Align::Left));
            let text = match view.baseline(&format!("lost({tp})")) {
                0 => Text::new(label, Rank::Status).pill("shelf", "bad"),
                earlier if lost > earlier => {
                    Text::new(format!("{label} ({} new)", lost - earlier), Rank::Status).pill("shelf", "bad")
                }
                _ => Text::new(format!("{lost} lost (from before)"), Rank::Status).pill("ink-2", "bg"),
            };
            sketch.label_among(text, &places);
        }
        return;
    };
    let progress =
        1.0 - (1.0 - (view.age(truncation.at) / 0.5).min(1.0)) * (1.0 - (view.age(truncation.at) / 0.5).min(1.0));
    let size = lerp(bar.size, bar.size.min(if view.is_phone { 26.0 } else { 36.0 }), progress);
    let from = bar.slot_center((truncation.from as f64).max(bar.first_offset).min(replica.leo as f64));
    let shown = (truncation.to - truncation.from).min(3) as usize;
    let first = match (truncation.from as f64) < bar.first_offset {
        // The tiles would cover the partition's name, and the broker's total still counts them.
        true if !view.is_single_partition => return,
        true => body.x + bar.label_width / 2.0,
        false => (from.0 + progress * bar.pitch * 0.6).min(body.right() - size * 0.8 * shown as f64),
    };
    for n in 0..shown {
        let at = (
            (first + n as f64 * size * 0.8).min(body.right() - size / 2.0),
            lerp(from.1, body.y - size * 0.3, progress),
        );
        let token = truncation.cells.get(n).map(|cell| view.token(cell.key.as_ref()));
        marks::draw_lost_tile(sketch, token, at, size, progress * 0.26);
    }
    if !view.is_single_partition {
        return;
    }
    let text = truncation_text(view, "", &[truncation]);
    let after = first + size * 0.8 * shown as f64;
    let places = [
        (first - size * 0.8 - text.width() >= body.x - 20.0).then_some(((first - size * 0.8, y), Align::Right)),
        (after + text.width() <= body.right()).then_some(((after, y), Align::Left)),
        Some(((first, body.bottom() + 8.0), Align::Center)),
        Some(((body.x, body.bottom() + 26.0), Align::Left)),
    ];
    sketch.label_among(text, &places.into_iter().flatten().collect::<Vec<_>>());
}

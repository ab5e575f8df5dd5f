//! The cards of producers, consumers, applications, and tools, and the frames of their groups.

use super::layout::{Card, Layout};
use super::legend::Mark;
use super::marks::{self, CHECK};
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::status::{status, subtitle};
use super::view::{Client, View};
use crate::base::reports::{ProcessReport, TaskHealth, TaskReport};
use crate::base::{Sort, TopicPartition};
use crate::scene::{ConsumedRecord, Process, Role, Signal, lag_text};
use crate::stage::{Rect, Selection};
use crate::text::count;

const STORE: &str = "M-.8-.6C-.8-1.1 .8-1.1 .8-.6V.6C.8 1.1-.8 1.1-.8 .6zM-.8-.6C-.8-.1 .8-.1 .8-.6";

pub(super) fn process_state_text(process: Process) -> Option<&'static str> {
    match process {
        Process::Running => None,
        Process::Paused => Some("Paused"),
        Process::Crashed => Some("Crashed"),
        Process::Stopped => Some("Not running"),
    }
}

/// Draws the frame around each consumer group's members.
pub(super) fn draw_group_frames(sketch: &mut Sketch, view: &View, layout: &Layout) {
    for (client_group, area) in &layout.group_frames {
        let client_group = &view.client_groups[*client_group];
        let Some(id) = &client_group.id else { continue };
        sketch.faded(0.7, |sketch| sketch.paint(rounded(*area, 18.0), "bg", "line-2", 1.4));
        let kind = match client_group.members[0].role {
            Role::Application(kind) => kind.name(),
            _ if view.is_share(client_group) => "Share group",
            _ => "Group",
        };
        let group =
            view.scene.groups.get(id).filter(|it| view.has_numbers() && !it.committed.is_empty() && !it.is_share());
        let lag = group.map(|it| Text::new(format!("lag {}", lag_text(view.scene, it)), Rank::Extra).term("lag"));
        let (x, y) = if view.is_phone { (area.x + 12.0, area.bottom() - 10.0) } else { (area.x + 14.0, area.y + 17.0) };
        let room = area.right() - x - 8.0 - lag.as_ref().map_or(0.0, |text| text.width() + 4.0);
        let title = |text: String| Text::new(text, Rank::Essential).family("font-text").bold("ink-2");
        let (full, name) = (title(format!("{kind}: {id}")), title(id.to_string()));
        sketch.label(if full.width() <= room { full } else { name.fit_width(room) }, (x, y), Align::Left);
        if let Some(text) = lag {
            sketch.label(text, (area.right() - 8.0, y), Align::Right);
        }
        if view.scene.groups.contains_key(id) {
            sketch.add_actor(Selection::Group(id.clone()), *area);
        }
        sketch.add_name(id);
        sketch.add_readable(&["members"], id);
        if view.cast.coordinator {
            sketch.add_readable(&["coordinator"], id);
        }
    }
    for &(rest, (x, y)) in &layout.overflow {
        let text = Text::new(format!("+{rest} more"), Rank::Essential).bold("ink-2").omits("clients", rest);
        sketch.label_among(text, &[0.0, 35.0, -35.0, 70.0, -70.0, 110.0].map(|shift| ((x + shift, y), Align::Center)));
    }
}

/// Returns where each of a consumer's partitions is plugged in, and how many chips the card can have.
pub(super) fn partition_ports<'a>(view: &View<'a>, card: &Card) -> (Vec<(&'a TopicPartition, Point)>, usize) {
    let mut partitions = view.held_by(&card.client);
    partitions.retain(|tp| view.shown_partition(tp).is_some_and(|it| !it.is_internal));
    let (room, pitch) = port_room_and_pitch(view, card);
    let is_wanted = view.cast.coordinator
        || partitions.iter().any(|tp| view.is_stale(&card.client, tp))
        || !view.is_single_partition
        || view.share_group(&card.client).is_some();
    let max_chips = if is_wanted && !view.cast.from_outside { ((room + 1.0) / pitch) as usize } else { 0 };
    let count = partitions.len();
    let pitch = if count <= max_chips { pitch } else { (room * 0.6 / count as f64).min(6.0) };
    let port = |(n, tp)| (tp, port_position(view, card, n, count, pitch));
    (partitions.into_iter().enumerate().map(port).collect(), max_chips)
}

/// Returns the length of the edge that has a card's ports, and the distance between two chips on it.
fn port_room_and_pitch(view: &View, card: &Card) -> (f64, f64) {
    if view.is_phone { (card.area.w - 16.0, 29.0) } else { (card.area.h + 6.0, 21.0) }
}

fn port_position(view: &View, card: &Card, n: usize, count: usize, pitch: f64) -> Point {
    let (area, shift) = (card.area, (n as f64 - (count as f64 - 1.0) / 2.0) * pitch);
    if view.is_phone { (area.center() + 8.0 + shift, area.y) } else { (area.x, area.middle() - area.h * 0.04 + shift) }
}

/// Draws a chip for each of a consumer's partitions. If they don't all fit, the last chip counts the rest.
fn draw_assignment(sketch: &mut Sketch, view: &View, card: &Card) {
    let (ports, max_chips) = partition_ports(view, card);
    let (chips, (_, pitch)) = (ports.len().min(max_chips), port_room_and_pitch(view, card));
    for (n, (tp, _)) in ports.iter().enumerate().take(chips) {
        let at = port_position(view, card, n, chips, pitch);
        if n + 1 == chips && chips < ports.len() {
            marks::draw_overflow_chip(sketch, ports.len() - n, at);
        } else if view.is_stale(&card.client, tp) {
            marks::draw_stale_chip(sketch, tp.partition, at);
        } else {
            let letter = topic_letter(&tp.topic, ports.iter().map(|(other, _)| &*other.topic));
            marks::draw_lettered_chip(sketch, letter.unwrap_or('P'), tp.partition, at);
        }
    }
}

/// Returns the first letter that tells a topic from the others, or else its initial. A lone topic needs none.
fn topic_letter<'a>(topic: &str, all: impl Iterator<Item = &'a str>) -> Option<char> {
    let shared = |other: &str| topic.bytes().zip(other.bytes()).take_while(|(a, b)| a == b).count();
    let prefix = all.filter(|other| *other != topic).map(shared).max()?;
    topic.get(prefix..)?.chars().chain(topic.chars()).find(char::is_ascii_alphabetic)
}

/// Draws a producer, a consumer, or another client as a card.
pub(super) fn draw_client_card(sketch: &mut Sketch, view: &View, card: &Card) {
    draw_compact_card(sketch, view, card);
    draw_assignment(sketch, view, card);
}

/// Draws a client's card without the chips for its partitions.
pub(super) fn draw_compact_card(sketch: &mut Sketch, view: &View, card: &Card) {
    let (client, area) = (&card.client, card.area);
    let r = (area.h * 0.3).min(15.0);
    let process = client.host.map(|host| view.process(host));
    let (status, color) = status(view, client);
    let is_stopped = color == "warn" && client.role == Role::Consumer && view.assigned(client).is_empty();
    match process {
        None => sketch.dash(rounded(area, r), "line-3", 1.2, [4.0, 6.0]),
        Some(_) if is_stopped => sketch.card(area, r, "warn-soft", "amber"),
        Some(_) => sketch.card(area, r, "shelf", "line-2"),
    }
    if let Some(process) = process.filter(|it| *it != Process::Running) {
        marks::draw_down_overlay(sketch, area, r, process == Process::Crashed && !view.cast.exits);
    }
    let x = area.x + if card.client_group.is_some() && !view.is_phone { 19.0 } else { 8.0 };
    let room = area.right() - x - 4.0;
    let short = client.name.strip_prefix("kafka-").filter(|_| client.role == Role::Tool && client.name.len() > 16);
    let name = Text::new(short.unwrap_or(&client.name), Rank::Essential);
    let name = if client.role == Role::Tool { name.color("ink") } else { name.bold("ink") };
    let status =
        if color == "ink-2" { Text::new(status, Rank::Status) } else { Text::new(status, Rank::Status).bold(color) };
    let report =
        client.host.and_then(|host| view.scene.processes.get(&host)).filter(|_| process.is_some_and(Process::is_up));
    if area.h < 32.0 {
        // A row has room for its status only if something is wrong.
        let status = (color != "ink-2").then(|| status.fit_width(room * 0.55));
        let taken = status.as_ref().map_or(0.0, |text| text.width() + 4.0);
        sketch.label(name.fit_width(room - taken), (x, area.middle()), Align::Left);
        if let Some(text) = status {
            sketch.label(text, (area.right() - 6.0, area.middle()), Align::Right);
        }
    } else {
        let is_tall = area.h >= 84.0;
        let has_list = report.is_some() || client.role == Role::Registry;
        let is_beside = !is_tall && !has_list && area.w > 230.0;
        let is_below = !has_list && !is_beside && area.h >= 66.0;
        let lifted = if view.is_phone && card.client_group.is_some() { 4.0 } else { 0.0 };
        let top = lifted
            + if is_below || has_list { area.y + if is_tall { 19.0 } else { 14.0 } } else { area.middle() - 8.0 };
        let room = if is_beside { room - 104.0 } else { room };
        let name = name.size(if is_tall { 16.0 } else { 14.0 }).fit_width(room);
        let (subtitle, after) = (subtitle(view, client), name.width() + 8.0);
        if area.h < 124.0 && !has_list && after + subtitle.width() <= room {
            sketch.label(subtitle.clone(), (x + after, top), Align::Left);
        } else if area.h < 124.0
            && view.producer(client).is_some()
            && view.scene.producers.values().any(|it| it.acks != -1)
        {
            // A weak `acks` changes what the check marks mean, so it goes on the card's edge.
            sketch.label(
                subtitle.clone().with_background("shelf"),
                (area.right() - 6.0, area.bottom() + 3.0),
                Align::Right,
            );
        }
        sketch.label(name, (x, top), Align::Left);
        let mut y = top + if is_tall { 19.0 } else { 16.0 };
        if area.h >= 124.0 && !has_list {
            sketch.label(subtitle.fit_width(room), (x, y), Align::Left);
            y = area.bottom() - 18.0;
            draw_recent_records(sketch, view, client, Rect::new(x, top + 30.0, room, y - top - 42.0));
        } else if is_below {
            draw_recent_records(sketch, view, client, Rect::new(x, y + 8.0, room, area.bottom() - y - 12.0));
        } else if is_beside {
            draw_recent_records(
                sketch,
                view,
                client,
                Rect::new(area.right() - 108.0, area.y + 6.0, 100.0, area.h - 12.0),
            );
        }
        sketch.label(status.fit_width(room), (x, y), Align::Left);
        let list = Rect::new(x, y + 9.0, room, area.bottom() - y - 12.0);
        if let Some(report) = report {
            draw_tasks(sketch, report, list);
        }
        if client.role == Role::Registry {
            draw_subjects(sketch, view, list);
        }
    }
    if let Some(host) = client.host {
        sketch.add_actor(Selection::Client(host), area);
    }
    sketch.add_name(&client.name);
    sketch.add_readable(&["state"], &format!("{} {}", client.role.word(), client.name));
    match client.role {
        Role::Registry => sketch.add_name("registry"),
        Role::Application(_) => sketch.add_readable(&["tasks", "standbys", "state"], &client.name),
        Role::Tool => {}
        role => {
            if role.writes() {
                sketch.add_readable(&["acked", "failed", "lost", "last-error"], &client.name);
            }
            if role.reads() {
                sketch.add_readable(&["delivered", "worked", "assigned", "last-error"], &client.name);
            }
        }
    }
}

/// The last records that a client sent or received.
fn draw_recent_records(sketch: &mut Sketch, view: &View, client: &Client, area: Rect) {
    let Some(knowledge) = view.knowledge(client).filter(|_| !view.hides_progress(client)) else { return };
    let size = ((area.w - 14.0) / 3.0).min(area.h - 3.0).min(34.0);
    let at = |n: usize| (area.x + size / 2.0 + n as f64 * (size + 6.0), area.middle());
    let is_up = client.host.is_some_and(|host| view.process(host).is_up());
    if client.role.reads() {
        // Records that an earlier process polled were lost when it exited.
        let polled = view.consumer(client).map_or(u64::MAX, |it| it.delivered) > 0;
        let run = knowledge.polled.last().filter(|_| polled).map(|it| it.restarts);
        let records: Vec<&ConsumedRecord> =
            knowledge.polled.iter().filter(|it| is_up && Some(it.restarts) == run).collect();
        for (n, record) in records.iter().enumerate() {
            let is_done = (records.len() - n) as u64 > knowledge.backlog;
            let size = size * (0.5 + 0.5 * view.ease(Some(record.at), 0.25));
            let cell = view.cell(&record.partition, record.offset);
            let is_same = |other: &ConsumedRecord| {
                (other.offset, &other.partition) == (record.offset, &record.partition) && other.at >= record.at
            };
            // A poll can be dropped in a rebalance, and that isn't a failure.
            if is_done && knowledge.can_fail && !knowledge.processed.iter().any(is_same) {
                marks::draw_failed_tile(sketch, cell.map(|cell| view.token(cell.key.as_ref())), at(n), size);
            } else if cell.is_none() && record.key.is_some() {
                marks::draw_tile(sketch, view.token(record.key.as_ref()), at(n), size, is_done);
            } else {
                marks::draw_handled_tile(sketch, view, cell, at(n), size, is_done);
            }
            sketch.badges.push(square(at(n), size));
        }
    } else {
        let has_failed = view.has_failures(client) && !knowledge.is_failure_old;
        let outbox = &knowledge.outbox[usize::from(has_failed && knowledge.outbox.len() == 3)..];
        let earlier = outbox.iter().filter(|it| it.acked.is_some() && it.acked <= knowledge.failed_at).count();
        if has_failed {
            marks::draw_failed_tile(
                sketch,
                knowledge.failed_key.as_ref().map(|key| view.token(Some(key))),
                at(earlier),
                size,
            );
        }
        for (n, record) in outbox.iter().enumerate().filter(|_| is_up) {
            let n = n + usize::from(has_failed && n >= earlier);
            marks::draw_tile(sketch, view.token(record.key.as_ref()), at(n), size, record.acked.is_some());
            if record.acked.is_some() {
                sketch.add_to_legend(Mark::Message(Signal::Ack));
                let (x, y) = at(n);
                let r = size * 0.24 * view.ease(record.acked, 0.18).max(0.1);
                marks::draw_badge(sketch, CHECK, (x + size * 0.38, y + size * 0.38), r, "accent");
            }
        }
    }
}

pub(super) fn health_color(health: TaskHealth) -> Color {
    match health {
        TaskHealth::Working | TaskHealth::Idle => "ink-2",
        TaskHealth::Waiting => "warn",
        TaskHealth::Failed => "bad",
    }
}

/// Writes as many lines as fit. If some don't, the last line counts them.
fn draw_lines(sketch: &mut Sketch, area: Rect, total: usize, mut line: impl FnMut(&mut Sketch, usize, Point)) {
    let room = (area.h / 15.0) as usize;
    let (shown, pitch) =
        (if total > room { room.saturating_sub(1) } else { total }, (area.h / total.max(1) as f64).clamp(15.0, 20.0));
    let at = |n: usize| (area.x, area.y + (n as f64 + 0.5) * pitch);
    for n in 0..shown {
        line(sketch, n, at(n));
    }
    if shown < total && room > 0 {
        sketch.label(Text::new(format!("+{} more", total - shown), Rank::Tag), at(shown), Align::Left);
    }
}

/// Whether a Streams task has a state store. Its report starts with the number of keys in it.
fn has_store(task: &TaskReport) -> bool {
    task.detail.split(" · ").next().is_some_and(|first| first.ends_with(" key") || first.ends_with(" keys"))
}

/// A line for each task, followed by lines for the first entries of its store.
pub(super) fn task_lines(report: &ProcessReport) -> Vec<(&TaskReport, Option<&str>)> {
    let mut lines = Vec::new();
    for task in &report.tasks {
        lines.push((task, None));
        let store = task.detail.rsplit(" · ").next().and_then(|last| last.split_once(": ")).filter(|_| has_store(task));
        lines.extend(
            store
                .iter()
                .flat_map(|(_, entries)| entries.split(" (").take(1).flat_map(|all| all.split(", ")))
                .take(4)
                .map(|entry| (task, Some(entry))),
        );
    }
    lines
}

/// The tasks of a Streams instance or a Connect worker. A task with a state store has a cylinder.
fn draw_tasks(sketch: &mut Sketch, report: &ProcessReport, area: Rect) {
    let mut rows = task_lines(report);
    if rows.is_empty() && area.h >= 15.0 {
        sketch.label(Text::new("No tasks", Rank::Tag), (area.x, area.y + 9.0), Align::Left);
    }
    if rows.len() as f64 * 15.0 > area.h {
        rows.order_by_key(|(task, _)| {
            (task.health != TaskHealth::Failed, !has_store(task), task.detail.starts_with("connector"))
        });
    }
    draw_lines(sketch, area, rows.len(), |sketch, n, (x, y)| {
        let (task, contents) = rows[n];
        if let Some(contents) = contents {
            sketch.add_readable(&["count"], &report.application);
            return sketch.label(
                Text::new(contents, Rank::Tag).color("hw").fit_width(area.w - 15.0),
                (x + 15.0, y),
                Align::Left,
            );
        }
        let detail = task.detail.split(" · ").next().unwrap_or_default();
        match task.health {
            TaskHealth::Failed => marks::draw_failed_tile(sketch, None, (x + 5.0, y), 13.0),
            TaskHealth::Waiting => sketch.fill(Shape::Circle((x + 5.0, y), 4.0), "amber"),
            _ if has_store(task) => sketch.paint(glyph(STORE, (x + 5.0, y), 6.5), "water-2", "hw", 1.2),
            TaskHealth::Idle => sketch.stroke(Shape::Circle((x + 5.0, y), 4.0), "line-3", 1.4),
            TaskHealth::Working => sketch.fill(Shape::Circle((x + 5.0, y), 4.0), "beat"),
        }
        let state = task.state.to_lowercase();
        let label = if task.health == TaskHealth::Working && !detail.is_empty() { detail } else { &state };
        let text = Text::new(format!("{}: {label}", task.label), Rank::Tag).color(health_color(task.health));
        sketch.label(text.fit_width(area.w - 15.0), (x + 15.0, y), Align::Left);
        let connector = task.label.rsplit_once('-').map_or(&*task.label, |(name, _)| name);
        sketch.add_name(connector);
        sketch.add_readable(&["running-tasks", "failed-tasks", "copied", "state"], &connector);
    });
    sketch.add_readable(&["counted", "rows", "restored", "state"], &report.application);
}

/// A line for each table, with its row count, followed by lines for its last rows.
pub(super) fn table_lines<'a>(view: &View<'a>) -> Vec<(&'a str, Option<u64>)> {
    let rows = |table: &'a str| view.details.into_iter().flat_map(|it| &it.rows).filter(move |it| *it.0 == *table);
    let tables = view.scene.tables.iter();
    tables
        .flat_map(|(name, count)| [(&**name, Some(*count))].into_iter().chain(rows(name).map(|it| (&*it.1, None))))
        .collect()
}

/// The database, wired to the producer above it. A phone has no room for its title.
pub(super) fn draw_database(sketch: &mut Sketch, view: &View, layout: &Layout, area: Rect) {
    if let Some(card) = layout.cards.iter().rfind(|card| card.client.role == Role::Producer).map(|card| card.area) {
        let ends = match view.is_phone {
            true => [(card.right(), card.middle()), (area.x, card.middle())],
            false => [(card.center(), card.bottom()), (card.center(), area.y)],
        };
        sketch.stroke(Shape::Line(ends.into()), "hw", 2.4);
    }
    sketch.card(area, 12.0, "shelf", "hw");
    let icon = (area.x + 16.0, area.y + 16.0);
    sketch.paint(glyph(STORE, icon, 8.0), "water-2", "hw", 1.2);
    if !view.is_phone {
        sketch.label(Text::new("Database", Rank::Essential).bold("ink"), (icon.0 + 14.0, icon.1), Align::Left);
    }
    let (left, top) = if view.is_phone { (30.0, 4.0) } else { (6.0, 28.0) };
    let (entries, list) =
        (table_lines(view), Rect::new(area.x + left, area.y + top, area.w - left - 2.0, area.h - top - 4.0));
    draw_lines(sketch, list, entries.len(), |sketch, n, (x, y)| match entries[n] {
        (table, Some(rows)) => {
            let text = Text::new(format!("{table}: {}", count(rows as i64, "row")), Rank::Essential).color("hw");
            sketch.label(text.fit_width(list.w), (x, y), Align::Left);
            sketch.add_name(table);
            sketch.add_readable(&["rows"], &table);
        }
        (row, None) => {
            if view.details.is_some_and(|it| it.stranded.iter().any(|stranded| stranded == row)) {
                marks::draw_stranded(sketch, Rect::new(x - 2.0, y - 7.5, list.w - 2.0, 15.0));
            }

            // A row that starts with a record's key gets that key's shape.
            if let Some((key, _)) = row.split_once(", ") {
                marks::draw_tile(sketch, view.token(Some(&key.into())), (x + 8.0, y), 14.0, true);
            }
            sketch.label(
                Text::new(row, Rank::Status).color("ink").exempt_from_limit().fit_width(list.w - 19.0),
                (x + 19.0, y),
                Align::Left,
            );
        }
    });
    sketch.add_name("database");
}

fn draw_subjects(sketch: &mut Sketch, view: &View, area: Rect) {
    let subjects: Vec<_> = view.scene.registry.iter().flat_map(|registry| registry.latest()).collect();
    draw_lines(sketch, area, subjects.len(), |sketch, n, (x, y)| {
        let (subject, latest) = subjects[n];
        let version = Text::new(format!("v{}", latest.version), Rank::Tag).bold("ink");
        sketch.label(
            Text::new(&subject.name, Rank::Tag).fit_width(area.w - version.width() - 4.0),
            (x, y),
            Align::Left,
        );
        sketch.label(version, (area.right(), y), Align::Right);
        sketch.add_name(&subject.name);
        sketch.add_readable(&["versions"], &subject.name);
    });
}

#[cfg(test)]
mod tests {
    use super::topic_letter;

    #[test]
    fn a_chip_tells_a_consumers_topics_apart() {
        let topics = ["clicks", "orders", "orders-retry"];
        assert_eq!(topics.map(|topic| topic_letter(topic, topics.into_iter())), [Some('c'), Some('o'), Some('r')]);
        assert_eq!(topic_letter("orders", ["orders"; 2].into_iter()), None);
    }
}

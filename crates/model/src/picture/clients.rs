//! The cards of producers, consumers, applications, and tools, and the frames of their groups.

use super::layout::{Card, Layout};
use super::legend::Mark;
use super::marks::{self, CHECK};
use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::status::{status, subtitle};
use super::view::{Client, View, is_same_client};
use crate::base::reports::{ProcessReport, TaskHealth, TaskReport};
use crate::base::{Sort, TopicPartition};
use crate::scene::{Handled, Process, Role, Signal};
use crate::stage::{Rect, Selection};
use crate::text::count;

const STORE: &str = "M-.8-.6C-.8-1.1 .8-1.1 .8-.6V.6C.8 1.1-.8 1.1-.8 .6zM-.8-.6C-.8-.1 .8-.1 .8-.6";

pub(super) fn process_words(process: Process) -> Option<&'static str> {
    match process {
        Process::Running => None,
        Process::Paused => Some("Paused"),
        Process::Crashed => Some("Crashed"),
        Process::Stopped => Some("Not running"),
    }
}

pub(super) fn frames(s: &mut Sketch, v: &View, l: &Layout) {
    for (team, area) in &l.frames {
        let team = &v.teams[*team];
        let Some(id) = &team.id else { continue };
        s.faded(0.7, |s| s.paint(rounded(*area, 18.0), "bg", "line-2", 1.4));
        let kind = match team.members[0].role {
            Role::Application(kind) => kind.name(),
            _ if v.is_share(team) => "Share group",
            _ => "Group",
        };
        let group = v.scene.groups.get(id).filter(|it| v.has_numbers() && !it.committed.is_empty() && !it.is_share());
        let lag = group.map(|it| Text::new(format!("lag {}", v.scene.group_lag(it)), Rank::Extra).term("lag"));
        let (x, y) = if v.phone { (area.x + 12.0, area.bottom() - 10.0) } else { (area.x + 14.0, area.y + 17.0) };
        let room = area.right() - x - 8.0 - lag.as_ref().map_or(0.0, |text| text.width() + 4.0);
        let title = |text: String| Text::new(text, Rank::Essential).family("font-text").bold("ink-2");
        let (full, name) = (title(format!("{kind}: {id}")), title(id.to_string()));
        s.label(if full.width() <= room { full } else { name.within(room) }, (x, y), Align::Left);
        lag.into_iter().for_each(|text| s.label(text, (area.right() - 8.0, y), Align::Right));
        if v.scene.groups.contains_key(id) {
            s.actor(Selection::Group(id.clone()), *area);
        }
        s.name(id);
        s.shows(&["members"], id);
        if v.cast.coordinator {
            s.shows(&["coordinator"], id);
        }
    }
    for &(rest, (x, y)) in &l.overflow {
        let text = Text::new(format!("+{rest} more"), Rank::Essential).bold("ink-2").omits("clients", rest);
        s.label_among(text, &[0.0, 35.0, -35.0, 70.0, -70.0, 110.0].map(|shift| ((x + shift, y), Align::Center)));
    }
}

/// Where each of a consumer's partitions is plugged in. The flag is false if there is no room for their chips.
pub(super) fn ports<'a>(v: &View<'a>, card: &Card) -> (Vec<(&'a TopicPartition, Point)>, bool) {
    let mut own = v.assigned(&card.client);
    // A consumer that is down keeps its partitions until the coordinator removes it.
    if card.client.host.is_some_and(|host| !v.process(host).is_up()) {
        let members = v.group_of(&card.client).into_iter().flat_map(|group| &group.members);
        // A static member keeps its first client ID when another consumer takes its place.
        let members = members.filter(|it| v.scene.consumers.values().all(|live| live.member.as_ref() != Some(&it.id)));
        own = members.filter(|it| is_same_client(&it.client, &card.client.name)).flat_map(|it| &it.assigned).collect();
    }
    own.retain(|tp| v.shown(tp).is_some_and(|it| !it.is_internal));
    let (area, count) = (card.area, own.len() as f64);
    let (room, pitch) = if v.phone { (area.w - 16.0, 29.0) } else { (area.h + 6.0, 21.0) };
    let is_wanted = v.cast.coordinator
        || own.iter().any(|tp| v.is_stale(&card.client, tp))
        || !v.single
        || v.share_group(&card.client).is_some();
    let has_chips = count * pitch <= room + 1.0 && is_wanted && !v.cast.from_outside;
    let pitch = if has_chips { pitch } else { (room * 0.6 / count).min(6.0) };
    let port = |(n, tp)| {
        let shift = (n as f64 - (count - 1.0) / 2.0) * pitch;
        (
            tp,
            if v.phone {
                (area.center() + 8.0 + shift, area.y)
            } else {
                (area.x, area.middle() - area.h * 0.04 + shift)
            },
        )
    };
    (own.into_iter().enumerate().map(port).collect(), has_chips)
}

pub(super) fn card(s: &mut Sketch, v: &View, card: &Card) {
    let (client, area) = (&card.client, card.area);
    let r = (area.h * 0.3).min(15.0);
    let process = client.host.map(|host| v.process(host));
    let (status, color) = status(v, client);
    let is_stopped = color == "warn" && client.role == Role::Consumer && v.assigned(client).is_empty();
    match process {
        None => s.dash(rounded(area, r), "line-3", 1.2, [4.0, 6.0]),
        Some(_) if is_stopped => s.card(area, r, "warn-soft", "amber"),
        Some(_) => s.card(area, r, "shelf", "line-2"),
    }
    if let Some(process) = process.filter(|it| *it != Process::Running) {
        marks::wreck(s, area, r, process == Process::Crashed && !v.cast.exits);
    }
    let (ports, has_chips) = ports(v, card);
    let x = area.x + if card.team.is_some() && !v.phone { 19.0 } else { 8.0 };
    let room = area.right() - x - 4.0;
    let short = client.name.strip_prefix("kafka-").filter(|_| client.role == Role::Tool && client.name.len() > 16);
    let name = Text::new(short.unwrap_or(&client.name), Rank::Essential);
    let name = if client.role == Role::Tool { name.color("ink") } else { name.bold("ink") };
    let status =
        if color == "ink-2" { Text::new(status, Rank::Status) } else { Text::new(status, Rank::Status).bold(color) };
    let report =
        client.host.and_then(|host| v.scene.processes.get(&host)).filter(|_| process.is_some_and(Process::is_up));
    if area.h < 32.0 {
        // A row has room for its status only if something is wrong.
        let status = (color != "ink-2").then(|| status.within(room * 0.55));
        let taken = status.as_ref().map_or(0.0, |text| text.width() + 4.0);
        s.label(name.within(room - taken), (x, area.middle()), Align::Left);
        status.into_iter().for_each(|text| s.label(text, (area.right() - 6.0, area.middle()), Align::Right));
    } else {
        let is_tall = area.h >= 84.0;
        let has_list = report.is_some() || client.role == Role::Registry;
        let is_beside = !is_tall && !has_list && area.w > 230.0;
        let is_below = !has_list && !is_beside && area.h >= 66.0;
        let lifted = if v.phone && card.team.is_some() { 4.0 } else { 0.0 };
        let top = lifted
            + if is_below || has_list { area.y + if is_tall { 19.0 } else { 14.0 } } else { area.middle() - 8.0 };
        let room = if is_beside { room - 104.0 } else { room };
        let name = name.size(if is_tall { 16.0 } else { 14.0 }).within(room);
        let (subtitle, after) = (subtitle(v, client), name.width() + 8.0);
        if area.h < 124.0 && !has_list && after + subtitle.width() <= room {
            s.label(subtitle.clone(), (x + after, top), Align::Left);
        } else if area.h < 124.0 && v.producer(client).is_some() && v.scene.producers.values().any(|it| it.acks != -1) {
            // A weak `acks` changes what the check marks mean, so it goes on the card's edge.
            s.label(subtitle.clone().on("shelf"), (area.right() - 6.0, area.bottom() + 3.0), Align::Right);
        }
        s.label(name, (x, top), Align::Left);
        let mut y = top + if is_tall { 19.0 } else { 16.0 };
        if area.h >= 124.0 && !has_list {
            s.label(subtitle.within(room), (x, y), Align::Left);
            y = area.bottom() - 18.0;
            tray(s, v, client, Rect::new(x, top + 30.0, room, y - top - 42.0));
        } else if is_below {
            tray(s, v, client, Rect::new(x, y + 8.0, room, area.bottom() - y - 12.0));
        } else if is_beside {
            tray(s, v, client, Rect::new(area.right() - 108.0, area.y + 6.0, 100.0, area.h - 12.0));
        }
        s.label(status.within(room), (x, y), Align::Left);
        let list = Rect::new(x, y + 9.0, room, area.bottom() - y - 12.0);
        report.into_iter().for_each(|report| tasks(s, report, list));
        if client.role == Role::Registry {
            subjects(s, v, list);
        }
    }
    for (tp, at) in ports.into_iter().filter(|_| has_chips) {
        if v.is_stale(client, tp) { marks::stale_chip(s, tp.partition, at) } else { marks::chip(s, tp.partition, at) }
    }
    client.host.into_iter().for_each(|host| s.actor(Selection::Client(host), area));
    s.name(&client.name);
    s.shows(&["state"], &format!("{} {}", client.role.word(), client.name));
    match client.role {
        Role::Registry => s.name("registry"),
        Role::Application(_) => s.shows(&["tasks", "standbys", "state"], &client.name),
        Role::Tool => {}
        role => {
            if role.writes() {
                s.shows(&["acked", "failed", "lost", "last-error"], &client.name);
            }
            if role.reads() {
                s.shows(&["delivered", "worked", "assigned", "last-error"], &client.name);
            }
        }
    }
}

/// The last records that a client sent or received.
fn tray(s: &mut Sketch, v: &View, client: &Client, area: Rect) {
    let Some(knowledge) = v.knowledge(client).filter(|_| !v.hides_progress(client)) else { return };
    let size = ((area.w - 14.0) / 3.0).min(area.h - 3.0).min(34.0);
    let at = |n: usize| (area.x + size / 2.0 + n as f64 * (size + 6.0), area.middle());
    let is_up = client.host.is_some_and(|host| v.process(host).is_up());
    if client.role.reads() {
        // Records that an earlier process polled were lost when it exited.
        let polled = v.consumer(client).map_or(u64::MAX, |it| it.delivered) > 0;
        let run = knowledge.polled.last().filter(|_| polled).map(|it| it.restarts);
        let own: Vec<&Handled> = knowledge.polled.iter().filter(|it| is_up && Some(it.restarts) == run).collect();
        for (n, record) in own.iter().enumerate() {
            let is_done = (own.len() - n) as u64 > knowledge.backlog;
            let size = size * (0.5 + 0.5 * v.ease(Some(record.at), 0.25));
            let cell = v.cell(&record.partition, record.offset);
            let is_same =
                |it: &Handled| (it.offset, &it.partition) == (record.offset, &record.partition) && it.at >= record.at;
            // A poll can be dropped in a rebalance, and that isn't a failure.
            if is_done && knowledge.can_fail && !knowledge.processed.iter().any(is_same) {
                marks::failed_tile(s, cell.map(|cell| v.token(cell.key.as_ref())), at(n), size);
            } else {
                marks::handled_tile(s, v, cell, at(n), size, is_done);
            }
            s.badges.push(square(at(n), size));
        }
    } else {
        let has_failed = v.has_failures(client) && !knowledge.is_failure_old;
        let outbox = &knowledge.outbox[usize::from(has_failed && knowledge.outbox.len() == 3)..];
        let earlier = outbox.iter().filter(|it| it.acked.is_some() && it.acked <= knowledge.failed_at).count();
        if has_failed {
            marks::failed_tile(s, knowledge.failed_key.as_ref().map(|key| v.token(Some(key))), at(earlier), size);
        }
        for (n, record) in outbox.iter().enumerate().filter(|_| is_up) {
            let n = n + usize::from(has_failed && n >= earlier);
            marks::tile(s, v.token(record.key.as_ref()), at(n), size, record.acked.is_some());
            if record.acked.is_some() {
                s.mark(Mark::Message(Signal::Ack));
                let (x, y) = at(n);
                let r = size * 0.24 * v.ease(record.acked, 0.18).max(0.1);
                marks::badge(s, CHECK, (x + size * 0.38, y + size * 0.38), r, "accent");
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
fn lines(s: &mut Sketch, area: Rect, all: usize, mut line: impl FnMut(&mut Sketch, usize, Point)) {
    let room = (area.h / 15.0) as usize;
    let (shown, pitch) =
        (if all > room { room.saturating_sub(1) } else { all }, (area.h / all.max(1) as f64).clamp(15.0, 20.0));
    let at = |n: usize| (area.x, area.y + (n as f64 + 0.5) * pitch);
    (0..shown).for_each(|n| line(s, n, at(n)));
    if shown < all && room > 0 {
        s.label(Text::new(format!("+{} more", all - shown), Rank::Tag), at(shown), Align::Left);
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
fn tasks(s: &mut Sketch, report: &ProcessReport, area: Rect) {
    let mut all = task_lines(report);
    if all.is_empty() && area.h >= 15.0 {
        s.label(Text::new("No tasks", Rank::Tag), (area.x, area.y + 9.0), Align::Left);
    }
    if all.len() as f64 * 15.0 > area.h {
        all.order_by_key(|(task, _)| {
            (task.health != TaskHealth::Failed, !has_store(task), task.detail.starts_with("connector"))
        });
    }
    lines(s, area, all.len(), |s, n, (x, y)| {
        let (task, contents) = all[n];
        if let Some(contents) = contents {
            s.shows(&["count"], &report.application);
            return s.label(
                Text::new(contents, Rank::Tag).color("hw").within(area.w - 15.0),
                (x + 15.0, y),
                Align::Left,
            );
        }
        let detail = task.detail.split(" · ").next().unwrap_or_default();
        match task.health {
            TaskHealth::Failed => marks::failed_tile(s, None, (x + 5.0, y), 13.0),
            TaskHealth::Waiting => s.fill(Shape::Circle((x + 5.0, y), 4.0), "amber"),
            _ if has_store(task) => s.paint(glyph(STORE, (x + 5.0, y), 6.5), "water-2", "hw", 1.2),
            TaskHealth::Idle => s.stroke(Shape::Circle((x + 5.0, y), 4.0), "line-3", 1.4),
            TaskHealth::Working => s.fill(Shape::Circle((x + 5.0, y), 4.0), "beat"),
        }
        let state = task.state.to_lowercase();
        let words = if task.health == TaskHealth::Working && !detail.is_empty() { detail } else { &state };
        let text = Text::new(format!("{}: {words}", task.label), Rank::Tag).color(health_color(task.health));
        s.label(text.within(area.w - 15.0), (x + 15.0, y), Align::Left);
        let connector = task.label.rsplit_once('-').map_or(&*task.label, |(name, _)| name);
        s.name(connector);
        s.shows(&["running-tasks", "failed-tasks", "copied", "state"], &connector);
    });
    s.shows(&["counted", "rows", "restored", "state"], &report.application);
}

/// A line for each table, with its row count, followed by lines for its last rows.
pub(super) fn table_lines<'a>(v: &View<'a>) -> Vec<(&'a str, Option<u64>)> {
    let rows = |table: &'a str| v.details.into_iter().flat_map(|it| &it.rows).filter(move |it| *it.0 == *table);
    let tables = v.scene.tables.iter();
    tables
        .flat_map(|(name, count)| [(&**name, Some(*count))].into_iter().chain(rows(name).map(|it| (&*it.1, None))))
        .collect()
}

/// The database, wired to the producer above it. A phone has no room for its title.
pub(super) fn database(s: &mut Sketch, v: &View, l: &Layout, area: Rect) {
    if let Some(card) = l.cards.iter().rfind(|card| card.client.role == Role::Producer).map(|card| card.area) {
        let ends = match v.phone {
            true => [(card.right(), card.middle()), (area.x, card.middle())],
            false => [(card.center(), card.bottom()), (card.center(), area.y)],
        };
        s.stroke(Shape::Line(ends.into()), "hw", 2.4);
    }
    s.card(area, 12.0, "shelf", "hw");
    let icon = (area.x + 16.0, area.y + 16.0);
    s.paint(glyph(STORE, icon, 8.0), "water-2", "hw", 1.2);
    if !v.phone {
        s.label(Text::new("Database", Rank::Essential).bold("ink"), (icon.0 + 14.0, icon.1), Align::Left);
    }
    let (left, top) = if v.phone { (30.0, 4.0) } else { (6.0, 28.0) };
    let (all, list) = (table_lines(v), Rect::new(area.x + left, area.y + top, area.w - left - 2.0, area.h - top - 4.0));
    lines(s, list, all.len(), |s, n, (x, y)| match all[n] {
        (table, Some(rows)) => {
            let text = Text::new(format!("{table}: {}", count(rows as i64, "row")), Rank::Essential).color("hw");
            s.label(text.within(list.w), (x, y), Align::Left);
            s.name(table);
            s.shows(&["rows"], &table);
        }
        (row, None) => {
            // A row that starts with a record's key gets that key's shape.
            if let Some((key, _)) = row.split_once(", ") {
                marks::tile(s, v.token(Some(&key.into())), (x + 8.0, y), 14.0, true);
            }
            s.label(
                Text::new(row, Rank::Status).color("ink").of_record().within(list.w - 19.0),
                (x + 19.0, y),
                Align::Left,
            );
        }
    });
    s.name("database");
}

fn subjects(s: &mut Sketch, v: &View, area: Rect) {
    let all: Vec<_> = v.scene.registry.iter().flat_map(|registry| registry.latest()).collect();
    lines(s, area, all.len(), |s, n, (x, y)| {
        let (subject, latest) = all[n];
        let version = Text::new(format!("v{}", latest.version), Rank::Tag).bold("ink");
        s.label(Text::new(&subject.name, Rank::Tag).within(area.w - version.width() - 4.0), (x, y), Align::Left);
        s.label(version, (area.right(), y), Align::Right);
        s.name(&subject.name);
        s.shows(&["versions"], &subject.name);
    });
}

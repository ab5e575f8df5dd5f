//! The processing history below the glass: one row for each run of each consumer, with duplicates framed in red.

use super::clients::token_of;
use super::layout::Layout;
use super::marks;
use super::shapes::{Align, Shape};
use super::sketch::{Rank, Sketch, Text, rounded};
use super::view::{Client, View};
use crate::base::{Sort, TopicPartition};
use crate::scene::{Handled, Role};
use crate::stage::Rect;

const MOST_ROWS: usize = 3;

struct Row<'a> {
    client: &'a Client,
    team: usize,
    is_restarted: bool,
    records: Vec<&'a Handled>,
}

fn rows<'a>(v: &'a View) -> Vec<Row<'a>> {
    let mut rows = Vec::new();
    for (team, client) in v.teams.iter().enumerate().flat_map(|(n, team)| team.members.iter().map(move |it| (n, it))) {
        if matches!(client.role, Role::Application(_)) {
            continue;
        }
        let all = v.knowledge(client).map(|it| &it.processed[..]).unwrap_or_default();
        let runs = all.chunk_by(|a, b| a.restarts == b.restarts).chain(all.is_empty().then_some(all));
        rows.extend(runs.enumerate().map(|(n, run)| Row {
            client,
            team,
            is_restarted: n > 0,
            records: run.iter().collect(),
        }));
    }
    rows.truncate(MOST_ROWS);
    rows
}

/// How many rows to leave room for. A lone consumer gets a second one, for after its restart.
pub(super) fn row_count(v: &View) -> usize {
    match rows(v).len() {
        0 => 0,
        rows => rows.max(2),
    }
}

pub(super) fn ledger(s: &mut Sketch, v: &View, l: &Layout, area: Rect) {
    s.faded(0.7, |s| s.paint(rounded(area, 14.0), "bg", "line-2", 1.2));
    let title = Text::new("Processed", Rank::Status).family("font-text").bold("ink-2");
    s.label(title, (area.x + 12.0, area.y + 11.0), Align::Left);
    let rows = rows(v);
    let mut columns: Vec<(&TopicPartition, i64)> =
        rows.iter().flat_map(|row| &row.records).map(|it| (&it.partition, it.offset)).collect();
    // With one partition, the columns line up with its tube, and records that were skipped leave gaps.
    let tube = l.tubes.iter().find(|tube| v.single && tube.shown.home == tube.broker);
    if let Some(tube) = tube {
        let end = super::tubes::log_end(v, tube.shown.tp, tube.broker).ceil() as i64;
        columns = (tube.first.ceil() as i64..end).map(|offset| (tube.shown.tp, offset)).collect();
    }
    columns.order();
    columns.dedup();
    let start = tube.map_or(area.x + 130.0, |tube| tube.body.x + tube.cap);
    let pitch = tube.map_or(((area.right() - start - 8.0) / columns.len().max(1) as f64).min(44.0), |tube| tube.pitch);
    let height = (area.h - 22.0) / row_count(v) as f64;
    let (top, size) = (area.y + 19.0, (height - 6.0).min(pitch / 1.2));
    let mut repeats = 0;
    for (n, (tp, offset)) in columns.iter().enumerate() {
        let x = tube.map_or(start + (n as f64 + 0.5) * pitch, |tube| tube.slot(*offset as f64).0);
        let own = |row: &'_ Row| row.records.iter().filter(|it| it.partition == **tp && it.offset == *offset).count();
        let times = |team: usize| rows.iter().filter(|row| row.team == team).map(own).sum::<usize>();
        if let Some(first) = rows.iter().position(|row| times(row.team) > 1) {
            let count = rows.iter().filter(|row| row.team == rows[first].team).count() as f64;
            let frame =
                Rect::new(x - size / 2.0 - 3.0, top + first as f64 * height - 1.0, size + 6.0, height * count + 2.0);
            s.paint(rounded(frame, size * 0.3), "bad-soft", "bad", 2.0);
            repeats += 1;
        }
        for (at, row) in rows.iter().enumerate() {
            let at = (x, top + (at as f64 + 0.5) * height);
            match row.records.iter().rfind(|it| it.partition == **tp && it.offset == *offset) {
                Some(record) => {
                    let size = size * (0.4 + 0.6 * v.ease(Some(record.at), 0.2));
                    marks::tile(s, token_of(v, record).unwrap_or(v.token(None)), at, size, true);
                }
                None => s.fill(Shape::Circle(at, 2.0), "line-2"),
            }
        }
    }
    for (n, row) in rows.iter().enumerate() {
        s.shows(&["sequence"], &row.client.name);
        let name = if row.is_restarted { "restarted" } else { &*row.client.name };
        let text = Text::new(name, Rank::Status).bold("ink-2").within(start - area.x - 8.0);
        s.label(text, (area.x + if v.phone { 6.0 } else { 12.0 }, top + (n as f64 + 0.5) * height), Align::Left);
    }
    if repeats > 0 {
        let text = Text::new(format!("{repeats} processed twice"), Rank::Essential).pill("shelf", "bad");
        let id = v.teams.iter().find_map(|team| team.id.as_deref()).unwrap_or_default();
        let text = text.reads(format!("duplicates({id})"), repeats);
        s.label(text, (area.right() - 10.0, area.y + 6.0), Align::Right);
    }
    for id in v.teams.iter().filter_map(|team| team.id.as_ref()) {
        s.shows(&["unprocessed", "skipped"], id);
    }
}

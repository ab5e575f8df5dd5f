//! The history below the cluster box: what was sent, and what each consumer processed.
//!
//! With one partition, it's a grid with a column for each offset and a row for each pass over them. Otherwise, the records
//! are in the order that they were processed.

use super::Reading;
use super::marks;
use super::shapes::{Align, Point};
use super::sketch::{Rank, Sketch, Text, rounded, square};
use super::view::{Client, ClientGroup, View};
use crate::base::Sort;
use crate::scene::{Cell, ConsumedRecord, RECORD_HISTORY_LEN, Role};
use crate::stage::Rect;

/// A consumer's older passes share its first row.
const MAX_PASSES: usize = 3;
const MAX_CONSUMERS: usize = 4;
/// The heights of the grid's header, and of the line below a tile.
const HEADER_HEIGHT: f64 = 20.0;
const LABEL_HEIGHT: f64 = 15.0;

struct Row<'a> {
    name: &'a str,
    client: &'a Client,
    client_group: usize,
    records: &'a [ConsumedRecord],
}

fn is_grid(view: &View) -> bool {
    view.is_single_partition && !view.cast.sent
}

fn rows<'a>(view: &'a View) -> Vec<Row<'a>> {
    let members = view
        .client_groups
        .iter()
        .enumerate()
        .flat_map(|(n, client_group)| client_group.members.iter().map(move |it| (n, it)));
    let consumers = members.filter(|(_, client)| view.cast.history && !matches!(client.role, Role::Application(_)));
    let mut rows = Vec::new();
    for (client_group, client) in consumers.take(MAX_CONSUMERS) {
        let processed = view.knowledge(client).map(|it| &it.processed[..]).unwrap_or_default();
        let is_restart = |n: usize| processed[n - 1].restarts != processed[n].restarts;
        let starts_pass =
            |n: &usize| is_grid(view) && (is_restart(*n) || processed[*n].offset <= processed[n - 1].offset);
        let mut starts: Vec<usize> = (1..processed.len()).filter(starts_pass).collect();
        starts.drain(..starts.len().saturating_sub(MAX_PASSES - 1));
        for (from, to) in [0].iter().chain(&starts).zip(starts.iter().chain(&[processed.len()])) {
            let name = match from {
                0 => &*client.name,
                _ if is_restart(*from) => "after restart",
                _ => "again",
            };
            rows.push(Row { name, client, client_group, records: &processed[*from..*to] });
        }
    }
    rows
}

/// A group's grid keeps a second row free for a restart.
fn min_rows(view: &View) -> usize {
    1 + usize::from(view.client_groups.iter().any(|client_group| client_group.id.is_some()))
}

/// Returns the height that it needs, or 0.
pub(super) fn height(view: &View, is_roomy: bool) -> f64 {
    let tile = if is_roomy { 36.0 } else { 23.0 };
    match rows(view).len() + usize::from(view.cast.sent) {
        0 => 0.0,
        rows if is_grid(view) => HEADER_HEIGHT + rows.max(min_rows(view)) as f64 * tile + 4.0,
        rows => rows as f64 * (tile + LABEL_HEIGHT) + 4.0,
    }
}

/// Draws the history of what was sent, and what each consumer processed.
pub(super) fn draw_processing_history(sketch: &mut Sketch, view: &View, area: Rect) {
    sketch.faded(0.7, |sketch| sketch.paint(rounded(area, 12.0), "bg", "line-2", 1.2));
    let rows = rows(view);
    let names = rows.iter().map(|row| name_text(row.name).width()).fold(76.0, f64::max).min(120.0);
    let tiles = Rect::new(area.x + names + 12.0, area.y + 2.0, area.w - names - 16.0, area.h - 4.0);
    let is_all_shown = if is_grid(view) {
        draw_grid(sketch, view, &rows, area.x + 8.0, tiles)
    } else {
        draw_in_order(sketch, view, &rows, area.x + 8.0, tiles)
    };
    for row in &rows {
        sketch.add_readable(&["sequence"], &row.client.name);
    }
    for (client_group, id) in
        view.client_groups.iter().enumerate().filter_map(|(n, client_group)| Some((n, client_group.id.as_ref()?)))
    {
        let records = rows.iter().filter(|row| row.client_group == client_group).flat_map(|row| row.records);
        let repeats = records.filter(|record| is_duplicate(view, &rows, client_group, record)).count() as u64;
        let call = format!("duplicates({id})");
        if is_all_shown && view.cast.history && is_complete(view, &rows) {
            sketch.add_reading(Reading::Value(call.clone(), (view.baseline(&call) + repeats).to_string()));
        }
    }
}

fn draw_repeat_frame(sketch: &mut Sketch, view: &View, row: &Row, area: Rect) {
    if view.cast.replay || view.cast.replayers.contains(&row.client.name) {
        marks::draw_replayed(sketch, area)
    } else {
        marks::draw_duplicate(sketch, area)
    }
}

fn name_text(name: &str) -> Text {
    Text::new(name, Rank::Status).bold("ink-2")
}

/// Whether a client group had already processed a record. In a challenge, only the learner's own duplicates count.
fn is_duplicate(view: &View, rows: &[Row], client_group: usize, record: &ConsumedRecord) -> bool {
    let mut records = rows.iter().filter(|row| row.client_group == client_group).flat_map(|row| row.records);
    Some(record.at) > view.cast.judged_from
        && records.any(|other| {
            other.at < record.at
                && (other.offset, &other.partition, &other.group) == (record.offset, &record.partition, &record.group)
        })
}

/// Whether a record is a duplicate, or its consumer had already processed it in another group.
fn is_repeat(view: &View, rows: &[Row], row: &Row, record: &ConsumedRecord) -> bool {
    let mut processed = view.knowledge(row.client).into_iter().flat_map(|it| &it.processed);
    is_duplicate(view, rows, row.client_group, record)
        || Some(record.at) > view.cast.judged_from
            && processed.any(|it| it.at < record.at && (it.offset, &it.partition) == (record.offset, &record.partition))
}

/// Returns how many of the first columns don't fit, and the distance between the others.
fn fit_columns(sketch: &mut Sketch, columns: usize, area: &mut Rect) -> (usize, f64) {
    const MIN_PITCH: f64 = 22.0;
    if columns as f64 * MIN_PITCH <= area.w {
        return (0, (area.w / columns.max(1) as f64).min(68.0));
    }
    *area = Rect { x: area.x + 30.0, w: area.w - 30.0, ..*area };
    let hidden = columns - (area.w / MIN_PITCH) as usize;
    sketch.label(name_text(&format!("+{hidden}")), (area.x - 15.0, area.middle()), Align::Center);
    (hidden, MIN_PITCH)
}

/// Draws the grid, and returns whether it has every column.
fn draw_grid(sketch: &mut Sketch, view: &View, rows: &[Row], left: f64, mut area: Rect) -> bool {
    let Some(tp) = view.focus else { return false };
    sketch.label(name_text("Processed").family("font-text"), (left, area.y + HEADER_HEIGHT / 2.0), Align::Left);
    let end = view.scene.log_end_offset(tp);
    let (hidden, pitch) = fit_columns(sketch, end as usize, &mut area);
    let height = (area.h - HEADER_HEIGHT) / rows.len().max(min_rows(view)) as f64;
    let (size, y) =
        ((height - 4.0).min(pitch - 5.0), |row: usize| area.y + HEADER_HEIGHT + (row as f64 + 0.5) * height);
    let header = |offset: i64| {
        let record_name = view.cell(tp, offset).and_then(|cell| view.record_name(cell));
        [
            super::log_bars::record_label(offset, record_name),
            record_name.map_or_else(|| offset.to_string(), Into::into),
            offset.to_string(),
        ]
        .map(|text| Text::new(text, Rank::Status).exempt_from_limit())
    };
    let form = (0..3).find(|form| (hidden as i64..end).all(|offset| header(offset)[*form].width() < pitch));
    // How many skipped records of each client group are from before the challenge. Hidden columns could have any of
    // them.
    let earlier = |client_group: &ClientGroup| {
        client_group.id.as_ref().map_or(0, |id| view.baseline(&format!("unprocessed({id})")))
    };
    let mut earlier_skips: Vec<u64> =
        view.client_groups.iter().map(|client_group| earlier(client_group).saturating_sub(hidden as u64)).collect();
    for offset in hidden as i64..end {
        let x = area.x + ((offset - hidden as i64) as f64 + 0.5) * pitch;
        if let Some(form) = form {
            sketch.label(header(offset)[form].clone(), (x, area.y + HEADER_HEIGHT / 2.0), Align::Center);
        }
        let find = |row: &'_ Row| row.records.iter().rfind(|it| it.offset == offset && it.partition == *tp).cloned();
        let repeats = |row: &Row| row.records.iter().any(|it| it.offset == offset && is_repeat(view, rows, row, it));
        for last in (0..view.client_groups.len())
            .filter_map(|client_group| rows.iter().rposition(|row| row.client_group == client_group && repeats(row)))
        {
            let first = rows
                .iter()
                .position(|row| row.client_group == rows[last].client_group && find(row).is_some())
                .unwrap_or(last);
            draw_repeat_frame(
                sketch,
                view,
                &rows[last],
                square((x, y(first)), size + 5.0).around(&square((x, y(last)), size + 5.0)),
            );
        }
        for (n, row) in rows.iter().enumerate() {
            let is_last = rows.get(n + 1).is_none_or(|next| next.client_group != row.client_group);
            let is_missed = is_last && rows.iter().all(|it| it.client_group != row.client_group || find(it).is_none());
            match find(row) {
                Some(record) => draw_tile(sketch, view, &record, (x, y(n)), size),
                None if is_missed && is_complete(view, rows) && is_passed(view, row, offset) => {
                    marks::draw_skipped(sketch, (x, y(n)), size, earlier_skips[row.client_group] > 0);
                    earlier_skips[row.client_group] = earlier_skips[row.client_group].saturating_sub(1);
                }
                None => marks::draw_not_processed(sketch, (x, y(n))),
            }
        }
    }
    for (n, row) in rows.iter().enumerate() {
        sketch.label(name_text(row.name).fit_width(120.0), (left, y(n)), Align::Left);
    }
    hidden == 0
}

/// Whether the rows have every record that was processed.
fn is_complete(view: &View, rows: &[Row]) -> bool {
    view.consumers().count() <= MAX_CONSUMERS
        && rows.iter().filter_map(|row| view.knowledge(row.client)).all(|it| it.processed.len() < RECORD_HISTORY_LEN)
}

/// Whether a group has moved past an ordinary record, and its consumer isn't still processing it.
fn is_passed(view: &View, row: &Row, offset: i64) -> bool {
    let Some((tp, group)) =
        view.focus.zip(view.client_groups[row.client_group].id.as_ref().and_then(|id| view.scene.groups.get(id)))
    else {
        return false;
    };
    let position = view.consumer(row.client).and_then(|it| it.positions.first()).map(|(_, at)| *at);
    view.knowledge(row.client).is_some_and(|it| it.backlog == 0)
        && position.or(group.committed(tp)) > Some(offset)
        && view.cell(tp, offset).is_some_and(|cell| cell.transaction.is_none())
}

fn draw_tile(sketch: &mut Sketch, view: &View, record: &ConsumedRecord, at: Point, size: f64) {
    let size = size * (0.4 + 0.6 * view.ease(Some(record.at), 0.2));
    marks::draw_handled_tile(sketch, view, view.cell(&record.partition, record.offset), at, size, true);
}

/// Whether `record` was sent after `other`, with the same key.
fn overtakes(view: &View, sent: &[Cell], record: &ConsumedRecord, other: &ConsumedRecord) -> bool {
    let find = |handled: &ConsumedRecord| {
        let cell = view.cell(&handled.partition, handled.offset)?;
        Some((cell.key.as_ref()?, sent.iter().position(|it| (&it.key, &it.text) == (&cell.key, &cell.text))?))
    };
    Some(record.at) > view.cast.judged_from
        && find(record).zip(find(other)).is_some_and(|(a, b)| a.0 == b.0 && a.1 > b.1)
}

/// Draws the records from left to right as they happened, and returns whether all of them fit.
fn draw_in_order(sketch: &mut Sketch, view: &View, rows: &[Row], left: f64, mut area: Rect) -> bool {
    let sent = view.details.filter(|_| view.cast.sent).map_or(&[][..], |it| &it.sent);
    let first = usize::from(view.cast.sent);
    let mut records: Vec<(usize, &ConsumedRecord)> =
        rows.iter().enumerate().flat_map(|(n, row)| row.records.iter().map(move |it| (n, it))).collect();
    records.order_by_key(|(_, record)| record.at);
    // Next to the send order, the rows share one sequence. Otherwise, each row has its own.
    let column =
        |n: usize| if view.cast.sent { n } else { records[..n].iter().filter(|it| it.0 == records[n].0).count() };
    let columns = (0..records.len()).map(|n| column(n) + 1).fold(sent.len(), usize::max);
    let (hidden, pitch) = fit_columns(sketch, columns, &mut area);
    let height = area.h / (rows.len() + first) as f64;
    let size = (height - LABEL_HEIGHT - 4.0).min(pitch - 5.0);
    let at = |column: usize, row: usize| {
        (area.x + ((column - hidden) as f64 + 0.5) * pitch, area.y + (row as f64 + 0.5) * height - LABEL_HEIGHT / 2.0)
    };
    let label = |sketch: &mut Sketch, cell: Option<&Cell>, (x, y): Point| {
        let text =
            Text::new(cell.and_then(|cell| view.record_name(cell)).unwrap_or_default(), Rank::Tag).exempt_from_limit();
        sketch.label(text, (x, y + size / 2.0 + 9.0), Align::Center);
    };
    let names = view.cast.sent.then_some(("Sent", "in this order")).into_iter();
    for (n, (title, subtitle)) in names.chain(rows.iter().map(|row| (row.name, "processed"))).enumerate() {
        let y = area.y + (n as f64 + 0.5) * height;
        sketch.label(name_text(title).fit_width(120.0), (left, y - 7.0), Align::Left);
        sketch.label(Text::new(subtitle, Rank::Status), (left, y + 7.0), Align::Left);
    }
    for (n, cell) in sent.iter().enumerate().skip(hidden) {
        if view.details.is_some_and(|it| it.rejected.contains(&cell.offset)) {
            marks::draw_rejected_tile(sketch, view.token(cell.key.as_ref()), at(n, 0), size);
        } else {
            marks::draw_handled_tile(sketch, view, Some(cell), at(n, 0), size, true);
        }
        label(sketch, Some(cell), at(n, 0));
    }
    for (n, (row, record)) in records.iter().enumerate().filter(|(n, _)| column(*n) >= hidden) {
        let at = at(column(n), row + first);
        if is_repeat(view, rows, &rows[*row], record) {
            draw_repeat_frame(sketch, view, &rows[*row], square(at, size + 6.0));
        } else if records[n + 1..].iter().any(|(_, later)| overtakes(view, sent, record, later)) {
            marks::draw_out_of_order(sketch, square(at, size + 6.0));
        }
        draw_tile(sketch, view, record, at, size);
        label(sketch, view.cell(&record.partition, record.offset), at);
    }
    hidden == 0
}

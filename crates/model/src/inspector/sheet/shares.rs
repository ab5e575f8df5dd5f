//! The inspector's content for share groups and their consumers.

use super::{Sheet, Table};
use crate::base::TopicPartition;
use crate::scene::{GroupView, Scene, ShareRun, ShareState, Tone};

/// The maximum number of rows in a table of records.
const MAX_ROWS: usize = 20;

/// Adds a share group's progress in each partition, and its records.
pub(super) fn add_group_tables(out: &mut Sheet, scene: &Scene, view: &GroupView, now: f64) {
    out.add_row("Acquired records", view.locks(None));
    if let Some(share) = view.shares.iter().flatten().find(|it| it.limit > 0) {
        out.add_row("share.delivery.count.limit", share.limit);
    }
    out.tables.extend(start_offsets_table(scene, view));
    out.tables.extend(records(view, now, &|_, _| true));
}

fn start_offsets_table(scene: &Scene, view: &GroupView) -> Option<Table> {
    let table = super::committed_offsets_table(scene, view)?;
    Some(Table { title: "Start offsets", head: vec!["", "offset", "lag"], ..table })
}

/// Builds a table of the records that `wanted` accepts, with the unfinished ones first. `now` is in microseconds.
pub fn records(view: &GroupView, now: f64, wanted: &dyn Fn(&TopicPartition, &ShareRun) -> bool) -> Option<Table> {
    let mut rows = Vec::new();
    for is_finished in [false, true] {
        for share in view.shares.iter().flatten() {
            for run in &share.runs {
                let tone = match run.state {
                    ShareState::Available | ShareState::Acquired | ShareState::Archiving => Tone::Plain,
                    ShareState::Acknowledged => Tone::Quiet,
                    ShareState::Archived | ShareState::DeadLettered => Tone::Bad,
                };
                if is_finished != run.state.is_finished() || rows.len() == MAX_ROWS || !wanted(&share.partition, run) {
                    continue;
                }
                let last = if run.last > run.first { format!("–{}", run.last) } else { String::new() };
                let state = match &run.holder {
                    Some((name, lock)) => {
                        format!("acquired by {name}, {} s left", ((lock.until.0 as f64 - now) / 1e6).ceil().max(0.0))
                    }
                    None => run.state.name().into(),
                };
                let location = format!("{} @{}{last}", share.partition, run.first);
                rows.push((vec![location, run.deliveries.to_string(), state], tone));
            }
        }
    }
    (!rows.is_empty()).then(|| Table { title: "Share group records", head: vec!["", "deliveries", "state"], rows })
}

//! Builds an instance's status report for the page.

use super::{Instance, InstanceState};
use crate::base::format::count;
use crate::client::{ProcessReport, TaskHealth, TaskReport};
use crate::streams::{Store, Task, TaskState};
use bytes::Bytes;

const MAX_SHOWN_ENTRIES: usize = 6;

/// The maximum number of characters shown per key or value.
const MAX_TEXT_LEN: usize = 40;

impl Instance {
    pub(super) fn describe(&self) -> ProcessReport {
        let guarantee = if self.config.exactly_once { "exactly_once_v2" } else { "at_least_once" };
        let on_disk = self.directory.checkpoints.iter().map(|(id, checkpoint)| {
            format!("{id} up to {}", checkpoint.stores.iter().map(|store| store.offset).sum::<i64>())
        });
        let on_disk = Some(on_disk.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty());
        let mut details: Vec<(String, String)> = self.error.iter().map(|it| ("Error".into(), it.clone())).collect();
        details.extend([
            ("Guarantee".into(), guarantee.into()),
            ("Commit interval".into(), self.config.commit_interval.to_string()),
            ("Restored".into(), count(self.restored as i64, "record")),
            ("Checkpoints".into(), on_disk.unwrap_or("none".into())),
        ]);
        ProcessReport {
            application: self.config.application.clone(),
            topology: self.config.topology.describe(),
            state: self.state.name().into(),
            health: match self.state {
                InstanceState::Running => TaskHealth::Working,
                InstanceState::Error => TaskHealth::Failed,
                _ => TaskHealth::Waiting,
            },
            details,
            tasks: self.tasks().map(task_report).collect(),
            ..ProcessReport::default()
        }
    }
}

fn task_report(task: &Task) -> TaskReport {
    let keys = || count(task.stores.iter().map(|store| store.entries().len() as i64).sum(), "key");
    let offset = || task.stores.iter().map(|store| store.offset).sum::<i64>();
    let end = task.restore_ranges.iter().flatten().map(|(_, end)| end).sum::<i64>();
    let (state, health, mut parts) = match task.state {
        TaskState::Restoring if offset() < end => {
            ("RESTORING", TaskHealth::Waiting, vec![format!("{} of {end}", offset()), "reading changelog".into()])
        }
        TaskState::Restoring => ("RESTORING", TaskHealth::Waiting, vec!["starting".into(), "fetching offsets".into()]),
        TaskState::Standby => ("STANDBY", TaskHealth::Idle, vec![keys(), format!("changelog read up to {}", offset())]),
        TaskState::Running => {
            let read = format!("{} read", task.processed);
            ("RUNNING", TaskHealth::Working, if task.stores.is_empty() { vec![read] } else { vec![keys(), read] })
        }
    };
    if task.dropped > 0 {
        parts.push(format!("{} dropped", task.dropped));
    }
    parts.extend(task.stores.iter().filter(|store| store.entries().len() > 0).map(format_store));
    TaskReport { label: task.id.to_string(), state: state.into(), health, detail: parts.join(" · ") }
}

/// Formats a store, such as `counts: anna=3, ben=5 (2 in the cache)`.
fn format_store(store: &Store) -> String {
    let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).chars().take(MAX_TEXT_LEN).collect::<String>();
    let entry = |(key, value): (&Bytes, &Bytes)| format!("{}={}", text(key), text(value));
    let mut entries: Vec<String> = store.entries().take(MAX_SHOWN_ENTRIES).map(entry).collect();
    if store.entries().len() > MAX_SHOWN_ENTRIES {
        entries.push("…".into());
    }
    let cached = if store.cached() > 0 { format!(" ({} in the cache)", store.cached()) } else { String::new() };
    format!("{}: {}{cached}", store.name, entries.join(", "))
}

//! Applications in a scene: their processes together, and the inspector's sheet of one process.

use super::Scene;
use super::hosts::Role;
use super::words::Tone;
use crate::base::reports::{ApplicationKind, ProcessReport, TaskHealth, TaskReport};
use crate::inspector::{Sheet, Table};
use std::sync::Arc;

/// An application with its processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplicationView<'a> {
    /// Its name.
    pub name: &'a Arc<str>,
    /// What it is built on.
    pub kind: ApplicationKind,
    /// Its processes by host, in the order in which they came.
    pub processes: Vec<(u32, &'a ProcessReport)>,
}

impl ApplicationView<'_> {
    /// How records flow, as the first process tells it that runs.
    pub fn topology(&self) -> &[String] {
        let best = self.processes.iter().find(|(_, it)| !it.tasks.is_empty()).or(self.processes.first());
        best.map_or(&[], |(_, report)| &report.topology)
    }
}

impl Scene {
    /// All applications, in the order in which they came.
    pub fn applications(&self) -> Vec<ApplicationView<'_>> {
        let mut all: Vec<ApplicationView<'_>> = Vec::new();
        for (host, report) in &self.processes {
            let Some(Role::Application(kind)) = self.role(*host) else { continue };
            match all.iter_mut().find(|it| *it.name == report.application) {
                Some(known) => known.processes.push((*host, report)),
                None => all.push(ApplicationView { name: &report.application, kind, processes: vec![(*host, report)] }),
            }
        }
        all
    }

    /// Whether a group is that of Connect's workers, who share tasks and not partitions.
    pub fn is_connect(&self, group: &str) -> bool {
        self.application_kind(group) == Some(ApplicationKind::Connect)
    }

    /// What the application is built on whose processes make up a group; none of a plain group.
    pub(crate) fn application_kind(&self, group: &str) -> Option<ApplicationKind> {
        self.applications().iter().find(|it| **it.name == *self.own_name(group)).map(|it| it.kind)
    }

    /// Whether an application keeps a topic for itself.
    pub fn hides(&self, topic: &str) -> bool {
        self.processes.values().any(|report| report.hidden_topics.iter().any(|hidden| **hidden == *topic))
    }
}

/// The colour of a state.
fn health_tone(health: TaskHealth) -> Tone {
    match health {
        TaskHealth::Working => Tone::Plain,
        TaskHealth::Idle => Tone::Quiet,
        TaskHealth::Waiting => Tone::Warn,
        TaskHealth::Failed => Tone::Bad,
    }
}

/// Adds what a process says of itself to its sheet.
pub(crate) fn describe(out: &mut Sheet, kind: ApplicationKind, report: &ProcessReport) {
    out.lead = format!("A process of {}, in the application {}.", kind.name(), report.application);
    out.state.get_or_insert((report.state.clone(), health_tone(report.health)));
    let detail = |(name, value): &(String, String)| (vec![name.clone(), value.clone()], Tone::Plain);
    let task = |task: &TaskReport| {
        (vec![task.label.clone(), format!("{} {}", task.state, task.detail)], health_tone(task.health))
    };
    let tables = [
        Table { title: "Tasks", head: vec!["", "state"], rows: report.tasks.iter().map(task).collect() },
        Table { title: "Process", head: vec!["", "value"], rows: report.details.iter().map(detail).collect() },
    ];
    out.tables.extend(tables.into_iter().filter(|table| !table.rows.is_empty()));
}

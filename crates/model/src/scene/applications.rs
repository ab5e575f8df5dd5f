//! Groups a scene's processes into applications, and describes a process for the inspector.

use super::Scene;
use super::hosts::Role;
use super::status_text::Tone;
use crate::base::reports::{ApplicationKind, ProcessReport, TaskHealth, TaskReport};
use crate::inspector::{Sheet, Table};
use std::sync::Arc;

/// An application and its processes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApplicationView<'a> {
    pub name: &'a Arc<str>,
    /// The framework it's built on.
    pub kind: ApplicationKind,
    /// Its processes by host ID, in the order they were added.
    pub processes: Vec<(u32, &'a ProcessReport)>,
}

impl ApplicationView<'_> {
    /// Returns the topology reported by the first running process.
    pub fn topology(&self) -> &[String] {
        let best = self.processes.iter().find(|(_, it)| !it.tasks.is_empty()).or(self.processes.first());
        best.map_or(&[], |(_, report)| &report.topology)
    }
}

impl Scene {
    /// Returns all applications, in the order they were added.
    pub fn applications(&self) -> Vec<ApplicationView<'_>> {
        let mut applications: Vec<ApplicationView<'_>> = Vec::new();
        for (host, report) in &self.processes {
            let Some(Role::Application(kind)) = self.role(*host) else { continue };
            match applications.iter_mut().find(|it| *it.name == report.application) {
                Some(known) => known.processes.push((*host, report)),
                None => applications.push(ApplicationView {
                    name: &report.application,
                    kind,
                    processes: vec![(*host, report)],
                }),
            }
        }
        applications
    }

    /// Returns whether a group consists of Connect workers, which share tasks rather than partitions.
    pub fn is_connect(&self, group: &str) -> bool {
        self.application_kind(group) == Some(ApplicationKind::Connect)
    }

    /// Returns the framework of the application behind a group, or `None` for a plain consumer group.
    pub(crate) fn application_kind(&self, group: &str) -> Option<ApplicationKind> {
        self.applications().iter().find(|it| **it.name == *self.own_name(group)).map(|it| it.kind)
    }

    /// Returns whether a topic is internal to an application.
    pub fn is_application_topic(&self, topic: &str) -> bool {
        self.processes.values().any(|report| report.hidden_topics.iter().any(|hidden| **hidden == *topic))
    }
}

fn health_tone(health: TaskHealth) -> Tone {
    match health {
        TaskHealth::Working => Tone::Plain,
        TaskHealth::Idle => Tone::Quiet,
        TaskHealth::Waiting => Tone::Warn,
        TaskHealth::Failed => Tone::Bad,
    }
}

/// Adds a process's own report to its inspector sheet.
pub(crate) fn describe_process(out: &mut Sheet, kind: ApplicationKind, report: &ProcessReport) {
    out.lead = format!("A {} process in the application {}.", kind.name(), report.application);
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

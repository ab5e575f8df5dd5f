//! The scene's view of the schema registry.

use super::status_text::Tone;
use crate::inspector::{Sheet, Table};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The schema registry. While it's down, this is its last known state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryView {
    pub host: u32,
    /// The HTTP port.
    pub port: u16,
    /// Whether it has finished reading its topic.
    pub is_ready: bool,
    /// The default compatibility level, for subjects that don't set one.
    pub level: String,
    /// The subjects, sorted by name.
    pub subjects: Arc<[SubjectView]>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectView {
    pub name: Arc<str>,
    /// The effective compatibility level.
    pub level: String,
    /// A description of what that level guarantees.
    pub promise: String,
    /// The versions, oldest first.
    pub versions: Vec<VersionView>,
}

/// One version of a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionView {
    pub version: i32,
    /// The schema ID.
    pub id: i32,
    /// Whether it's soft-deleted.
    pub deleted: bool,
    /// The schema's name, or its type if it has no name.
    pub name: String,
    /// A short description of each field of a record schema.
    pub fields: Vec<String>,
    /// The schema's text.
    pub text: String,
}

impl RegistryView {
    /// Returns the URL that clients use.
    pub fn url(&self) -> String {
        format!("http://localhost:{}", self.port)
    }

    /// Returns each subject with its latest version that isn't deleted. Subjects without one are skipped.
    pub fn latest(&self) -> impl Iterator<Item = (&SubjectView, &VersionView)> {
        self.subjects.iter().filter_map(|subject| Some((subject, subject.versions.iter().rfind(|it| !it.deleted)?)))
    }

    /// Adds the registry's state to its host's inspector sheet.
    pub(crate) fn describe(&self, sheet: &mut Sheet) {
        sheet.rows.push(("Address", self.url(), Tone::Plain));
        sheet.rows.push(("Compatibility", self.level.clone(), Tone::Plain));
        let row = |(subject, latest): (&SubjectView, &VersionView)| {
            (vec![subject.name.to_string(), latest.version.to_string(), latest.id.to_string()], Tone::Plain)
        };
        let rows: Vec<_> = self.latest().map(row).collect();
        if !rows.is_empty() {
            sheet.tables.push(Table { title: "Subjects", head: vec!["", "version", "id"], rows });
        }
    }
}

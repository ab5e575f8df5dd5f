//! The schema registry as the page shows it.

use super::words::Tone;
use crate::inspector::{Sheet, Table};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The schema registry. Of one that is down, what it knew last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryView {
    /// Its number as a host.
    pub host: u32,
    /// Where it answers HTTP.
    pub port: u16,
    /// Whether it has read its topic.
    pub is_ready: bool,
    /// The compatibility level of subjects that have none of their own.
    pub level: String,
    /// Its subjects, by name.
    pub subjects: Arc<[SubjectView]>,
}

/// A subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectView {
    /// Its name.
    pub name: Arc<str>,
    /// The compatibility level that counts for it.
    pub level: String,
    /// What that level promises.
    pub promise: String,
    /// Its versions, oldest first.
    pub versions: Vec<VersionView>,
}

/// A version of a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionView {
    /// Its number.
    pub version: i32,
    /// The id of its schema.
    pub id: i32,
    /// It is deleted, but not for good.
    pub deleted: bool,
    /// The schema's name, or the word for its kind.
    pub name: String,
    /// The fields of a record, each in a few words.
    pub fields: Vec<String>,
    /// The schema.
    pub text: String,
}

impl RegistryView {
    /// Where clients find it.
    pub fn url(&self) -> String {
        format!("http://localhost:{}", self.port)
    }

    /// The subjects with a version that is not deleted, each with the latest.
    pub fn latest(&self) -> impl Iterator<Item = (&SubjectView, &VersionView)> {
        self.subjects.iter().filter_map(|subject| Some((subject, subject.versions.iter().rfind(|it| !it.deleted)?)))
    }

    /// Adds what it knows to its host's sheet.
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

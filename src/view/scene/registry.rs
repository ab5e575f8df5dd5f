//! The schema registry as the page shows it.

use crate::client::registry::{Registry, Version};
use crate::machine::RegistryFact;
use crate::view::narrate::Weight::{self, Alarm, Notable};
use crate::view::{Sheet, Table, Tone};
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
    pub(in crate::view) fn of(host: u32, registry: &Registry) -> Self {
        let store = registry.store();
        let version = |it: &&Version| {
            let (name, fields, text) = (it.schema.name().into(), it.schema.fields(), it.schema.text().into());
            VersionView { version: it.version, id: it.id, deleted: it.deleted, name, fields, text }
        };
        let subject = |all: &[&Version]| {
            let (name, level) = (all[0].subject.clone(), store.level(Some(&all[0].subject)));
            let versions = all.iter().map(version).collect();
            SubjectView { name, level: level.name().into(), promise: level.promise(), versions }
        };
        let all: Vec<&Version> = store.all().collect();
        let subjects = all.chunk_by(|a, b| a.subject == b.subject).map(subject).collect();
        Self {
            host,
            port: registry.port(),
            is_ready: registry.is_ready(),
            level: store.level(None).name().into(),
            subjects,
        }
    }

    /// Where clients find it.
    pub fn url(&self) -> String {
        format!("http://localhost:{}", self.port)
    }

    /// The subjects with a version that is not deleted, each with the latest.
    pub fn latest(&self) -> impl Iterator<Item = (&SubjectView, &VersionView)> {
        self.subjects.iter().filter_map(|subject| Some((subject, subject.versions.iter().rfind(|it| !it.deleted)?)))
    }

    /// Adds what it knows to its host's sheet.
    pub(in crate::view) fn describe(&self, sheet: &mut Sheet) {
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

/// The sentence for a fact about schemas.
pub(in crate::view) fn registry_text(fact: &RegistryFact, who: &str) -> (Weight, String) {
    match fact {
        RegistryFact::Loaded { versions: 0 } => (Notable, format!("{who} is ready. It has no schemas yet.")),
        RegistryFact::Loaded { versions } => {
            let schemas = if *versions == 1 { "1 schema".into() } else { format!("{versions} schemas") };
            (Notable, format!("{who} has read {schemas} from _schemas, and is ready."))
        }
        RegistryFact::Registered { subject, version, id } => (
            Notable,
            format!("{who} keeps version {version} of {subject}. Records in this schema begin with its id, {id}."),
        ),
        RegistryFact::Refused { subject, version, level, reason } => (
            Alarm,
            format!(
                "{who} refuses a schema for {subject}. It is not {level} compatible with version {version}: {reason}."
            ),
        ),
        RegistryFact::LevelSet { subject, level } => {
            let whose = subject.as_deref().unwrap_or("all subjects");
            (Notable, format!("{who} sets the compatibility of {whose} to {level}."))
        }
        RegistryFact::NotDeserialized { partition, offset, reason } => {
            (Alarm, format!("{who} cannot read offset {offset} of {partition}. {}.", reason.trim_end_matches('!')))
        }
        RegistryFact::NotSerialized { topic, reason } => {
            // The registry's details are told where it refuses.
            let reason = reason.split(", details:").next().unwrap_or_default();
            (Alarm, format!("{who} cannot serialize a record for {topic}. {reason}."))
        }
    }
}

//! The registry's in-memory state, and the `_schemas` records that it's built from.
//!
//! The store only changes when a record is read. A request that modifies it must write records first.

use super::level::Level;
use crate::base::{Json, OrdMap};
use crate::wire::avro::Schema;
use crate::wire::records::Record;
use std::sync::Arc;

/// One version of a subject.
#[derive(Clone, Debug, PartialEq)]
pub struct Version {
    pub subject: Arc<str>,
    /// The version number within the subject, starting at 1.
    pub version: i32,
    /// The schema ID, which is the same in every subject.
    pub id: i32,
    pub schema: Arc<Schema>,
    /// Whether the version is soft-deleted. Its ID can still be looked up.
    pub deleted: bool,
}

/// Subjects, with their versions and compatibility levels. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Store {
    versions: OrdMap<(Arc<str>, i32), Version>,
    /// Explicitly set levels, by subject. The `None` key is the global level.
    levels: OrdMap<Option<Arc<str>>, Level>,
    /// The level used until a global one is set.
    default_level: Level,
    highest_id: i32,
}

/// A record in `_schemas`.
#[derive(Clone, Debug)]
pub(super) enum Change {
    /// A marker whose offset shows where the topic ends.
    Noop,
    Put(Version),
    /// Permanently deletes a version.
    Remove(Arc<str>, i32),
    /// Soft-deletes a subject's versions up to and including this one.
    DeleteSubject(Arc<str>, i32),
    /// Sets or clears a subject's level or the global level.
    Config(Option<Arc<str>>, Option<Level>),
}

impl Store {
    pub(super) fn new(default_level: Level) -> Self {
        Self { default_level, ..Self::default() }
    }

    /// Returns all versions, including soft-deleted ones, sorted by subject and version.
    pub fn all(&self) -> impl Iterator<Item = &Version> {
        self.versions.values()
    }

    /// Returns a subject's versions, oldest first.
    pub fn versions(&self, subject: &str, with_deleted: bool) -> Vec<&Version> {
        let subject: Arc<str> = subject.into();
        let versions = self.versions.range((subject.clone(), i32::MIN)..=(subject, i32::MAX));
        versions.map(|(_, version)| version).filter(|it| with_deleted || !it.deleted).collect()
    }

    pub fn schema(&self, id: i32) -> Option<&Arc<Schema>> {
        self.all().find(|it| it.id == id).map(|it| &it.schema)
    }

    /// Returns the effective level for a subject, or the global level for `None`.
    pub fn level(&self, subject: Option<&str>) -> Level {
        self.explicit_level(subject).or_else(|| self.explicit_level(None)).unwrap_or(self.default_level)
    }

    pub(super) fn explicit_level(&self, subject: Option<&str>) -> Option<Level> {
        self.levels.get(&subject.map(Arc::from)).copied()
    }

    /// Returns a schema's existing ID or the next free one, or `None` if the IDs are exhausted.
    pub(super) fn id_for(&self, schema: &Schema) -> Option<i32> {
        let known = self.all().find(|it| it.schema.text() == schema.text());
        known.map(|it| it.id).or(self.highest_id.checked_add(1))
    }

    pub(super) fn apply(&mut self, change: Change) {
        match change {
            Change::Noop => {}
            Change::Put(version) => {
                self.highest_id = self.highest_id.max(version.id);
                self.versions.insert((version.subject.clone(), version.version), version);
            }
            Change::Remove(subject, version) => {
                self.versions.remove(&(subject, version));
            }
            Change::DeleteSubject(subject, last) => {
                let versions = self.versions(&subject, false).into_iter().filter(|it| it.version <= last);
                for version in versions.cloned().collect::<Vec<_>>() {
                    self.apply(Change::Put(Version { deleted: true, ..version }));
                }
            }
            Change::Config(subject, Some(level)) => {
                self.levels.insert(subject, level);
            }
            Change::Config(subject, None) => {
                self.levels.remove(&subject);
            }
        }
    }
}

impl Change {
    /// Encodes the change in Confluent's record format.
    pub(super) fn to_record(&self) -> Record {
        let subject_field = |subject: &str| ("subject", Json::from(subject));
        let (kind, key_fields, value) = match self {
            Self::Noop => ("NOOP", Vec::new(), None),
            Self::Put(version) => {
                let key_fields = vec![subject_field(&version.subject), ("version", version.version.into())];
                let rest = [
                    ("id", version.id.into()),
                    ("schema", version.schema.text().into()),
                    ("deleted", version.deleted.into()),
                ];
                ("SCHEMA", key_fields.clone(), Some([&key_fields[..], &rest].concat()))
            }
            Self::Remove(subject, version) => {
                ("SCHEMA", vec![subject_field(subject), ("version", (*version).into())], None)
            }
            Self::DeleteSubject(subject, last) => (
                "DELETE_SUBJECT",
                vec![subject_field(subject)],
                Some(vec![subject_field(subject), ("version", (*last).into())]),
            ),
            Self::Config(subject, level) => {
                let key_fields: Vec<_> = subject.as_deref().map(subject_field).into_iter().collect();
                let value =
                    level.map(|level| [&key_fields[..], &[("compatibilityLevel", level.name().into())]].concat());
                ("CONFIG", key_fields, value)
            }
        };
        let key =
            [&[("keytype", kind.into())], &key_fields[..], &[("magic", i32::from(kind == "SCHEMA").into())]].concat();
        let bytes = |fields: Vec<(&str, Json)>| Json::object(fields).to_string().into();
        Record { timestamp_ms: 0, key: Some(bytes(key)), value: value.map(bytes), headers: Vec::new() }
    }

    /// Decodes a record, or returns `None` if it isn't recognized.
    pub(super) fn from_record(record: &Record) -> Option<Self> {
        let json = |bytes: &[u8]| Json::parse(std::str::from_utf8(bytes).ok()?).ok();
        let number = |json: &Json, name: &str| i32::try_from(json.field(name)?.integer()?).ok();
        let key = json(record.key.as_deref()?)?;
        let subject = key.field("subject").and_then(Json::text).map(Arc::from);
        let value = match record.value.as_deref() {
            Some(bytes) => Some(json(bytes)?),
            None => None,
        };
        Some(match (key.field("keytype")?.text()?, value) {
            ("NOOP", _) => Self::Noop,
            ("SCHEMA", None) => Self::Remove(subject?, number(&key, "version")?),
            ("SCHEMA", Some(value)) => Self::Put(Version {
                subject: subject?,
                version: number(&key, "version")?,
                id: number(&value, "id")?,
                schema: Arc::new(Schema::parse(value.field("schema")?.text()?).ok()?),
                deleted: value.field("deleted") == Some(&Json::Bool(true)),
            }),
            ("DELETE_SUBJECT", Some(value)) => Self::DeleteSubject(subject?, number(&value, "version")?),
            ("CONFIG", None) => Self::Config(subject, None),
            ("CONFIG", Some(value)) => {
                Self::Config(subject, Some(Level::named(value.field("compatibilityLevel")?.text()?)?))
            }
            _ => return None,
        })
    }
}

//! Compatibility levels: which earlier versions a new schema is checked against, and in which direction.

use super::store::Version;
use crate::wire::avro::{Incompatibility, Mismatch, Schema};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Level {
    name: &'static str,
    /// The new schema must be able to read data written with the old ones.
    backward: bool,
    /// The old schemas must be able to read data written with the new one.
    forward: bool,
    /// Check against all earlier versions, not just the latest.
    transitive: bool,
}

const fn level(name: &'static str, backward: bool, forward: bool, transitive: bool) -> Level {
    Level { name, backward, forward, transitive }
}

const LEVELS: [Level; 7] = [
    level("BACKWARD", true, false, false),
    level("BACKWARD_TRANSITIVE", true, false, true),
    level("FORWARD", false, true, false),
    level("FORWARD_TRANSITIVE", false, true, true),
    level("FULL", true, true, false),
    level("FULL_TRANSITIVE", true, true, true),
    level("NONE", false, false, false),
];

/// The error for an unknown level name.
pub(super) const INVALID_LEVEL_MESSAGE: &str = "Invalid compatibility level. Valid values are none, backward, forward, full, \
                                  backward_transitive, forward_transitive, and full_transitive";

impl Default for Level {
    fn default() -> Self {
        LEVELS[0]
    }
}

/// Why a schema is incompatible with an earlier version.
#[derive(Clone, Debug)]
pub(super) struct Conflict {
    pub(super) old_version: Version,
    /// Each incompatibility, and whether the new schema was the reader.
    reasons: Vec<(Incompatibility, bool)>,
}

impl Level {
    /// Looks up a level by name, ignoring case.
    pub fn named(name: &str) -> Option<Self> {
        LEVELS.into_iter().find(|level| level.name.eq_ignore_ascii_case(name))
    }

    pub fn name(self) -> &'static str {
        self.name
    }

    /// Describes the level's guarantee in one sentence.
    pub fn describe_guarantee(self) -> String {
        let old = if self.transitive { "every earlier version" } else { "the previous version" };
        match (self.backward, self.forward) {
            (true, true) => format!("A new schema and {old} must be able to read each other’s records."),
            (true, false) => format!("A new schema must be able to read records written with {old}."),
            (false, true) => format!("Records written with a new schema must be readable with {old}."),
            (false, false) => "Any schema is accepted.".to_owned(),
        }
    }

    /// Finds the newest version that `new` is incompatible with. `earlier` must be sorted oldest first.
    pub(super) fn find_conflict(self, new: &Schema, earlier: &[&Version]) -> Option<Conflict> {
        earlier.iter().rev().take(if self.transitive { usize::MAX } else { 1 }).find_map(|old| {
            let mut reasons = Vec::new();
            if self.forward {
                reasons.extend(old.schema.cannot_read(new).into_iter().map(|reason| (reason, false)));
            }
            if self.backward {
                reasons.extend(new.cannot_read(&old.schema).into_iter().map(|reason| (reason, true)));
            }
            (!reasons.is_empty()).then(|| Conflict { old_version: (*old).clone(), reasons })
        })
    }
}

impl Conflict {
    /// Returns the messages that Confluent's registry reports for this conflict.
    pub(super) fn messages(&self, level: Level) -> Vec<String> {
        let message = |(reason, is_new_reader): &(Incompatibility, bool)| {
            let (kind, description, info) = (reason.kind.name(), describe(reason, *is_new_reader), &reason.message);
            format!("{{errorType:'{kind}', description:'{description}', additionalInfo:'{info}'}}")
        };
        let mut messages: Vec<String> = self.reasons.iter().map(message).collect();
        // With `FULL`, only the second of the two checks reports the old schema.
        if !level.backward || self.reasons.iter().any(|(_, is_new_reader)| *is_new_reader) {
            messages.push(format!("{{oldSchemaVersion: {}}}", self.old_version.version));
            messages.push(format!("{{oldSchema: '{}'}}", self.old_version.schema.text()));
        }
        messages.push(format!("{{validateFields: 'false', compatibility: '{}'}}", level.name));
        messages
    }

    /// Returns the first reason, as a sentence without a period.
    pub(super) fn reason(&self) -> String {
        self.reasons.first().map(|(reason, is_new_reader)| describe(reason, *is_new_reader)).unwrap_or_default()
    }
}

fn describe(Incompatibility { kind, path, message }: &Incompatibility, is_new_reader: bool) -> String {
    let (reader, writer) = if is_new_reader { ("new", "old") } else { ("old", "new") };
    match kind {
        Mismatch::Name => format!("The name of the schema has changed (path '{path}')"),
        Mismatch::FixedSize => format!(
            "The size of FIXED type field at path '{path}' in the {reader} schema does not match with the {writer} schema"
        ),
        Mismatch::EnumSymbols => {
            format!("The {reader} schema is missing enum symbols '{message}' at path '{path}' in the {writer} schema")
        }
        Mismatch::MissingDefault => format!(
            "The field '{message}' at path '{path}' in the {reader} schema has no default value and is missing in the \
             {writer} schema"
        ),
        Mismatch::Type => {
            format!(
                "The type (path '{path}') of a field in the {reader} schema does not match with the {writer} schema"
            )
        }
        Mismatch::UnionBranch => {
            format!(
                "The {reader} schema is missing a type inside a union field at path '{path}' in the {writer} schema"
            )
        }
    }
}

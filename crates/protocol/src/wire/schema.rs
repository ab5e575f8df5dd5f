//! Parses Kafka's own message definitions (`schema.txt`), which drive the codec and the inspector.
//!
//! The file lists the fields, types, and version ranges of every message, and of every key and value in
//! `__consumer_offsets` and `__share_group_state`. A field with the versions `none` isn't Kafka's: it's a placeholder
//! that lets similar messages use one struct (`share.rs`).

use std::ops::{Deref, RangeInclusive};
use std::sync::OnceLock;

const SCHEMA: &str = include_str!("schema.txt");

/// The definition of a message or field.
#[derive(Debug)]
pub(super) struct Definition {
    /// Kafka's name for the field.
    pub(super) name: &'static str,
    /// The field's type, or its element type if it's an array.
    pub(super) kind: Kind,
    pub(super) is_array: bool,
    /// The versions in which the field exists.
    pub(super) versions: Versions,
    /// The versions in which the field can be null.
    pub(super) nullable: Versions,
    tag: Option<(u32, Versions)>,
    /// The default for a number. It's only specified where it determines whether a tagged field is written.
    pub(super) default: i64,
    /// False for the client ID, which never uses the compact encoding.
    pub(super) may_be_compact: bool,
    /// A struct's fields.
    pub(super) fields: Fields,
}

/// The fields of a message or struct, in order.
#[derive(Debug)]
pub(super) struct Fields {
    definitions: Vec<Definition>,
    last_version: i16,
    sizes: OnceLock<Vec<FieldSizes>>,
}

/// Precomputed size information for the fields at one version.
#[derive(Debug)]
pub(super) struct FieldSizes {
    /// The total size of the fixed-width fields.
    pub(super) fixed_size: usize,
    /// The indexes of the remaining fields.
    pub(super) variable_fields: Vec<usize>,
}

impl Fields {
    /// Returns the size information for a valid version. It's computed when the first message is measured.
    pub(super) fn sizes_at(&self, version: i16) -> &FieldSizes {
        let compute = |version: i16| {
            let present = self.iter().enumerate().filter(|(_, field)| field.versions.contains(&version));
            let (mut fixed_size, mut variable_fields) = (0, Vec::new());
            for (n, field) in present {
                match field.width().filter(|_| field.tag_at(version).is_none()) {
                    Some(width) => fixed_size += width,
                    None => variable_fields.push(n),
                }
            }
            FieldSizes { fixed_size, variable_fields }
        };
        &self.sizes.get_or_init(|| (0..=self.last_version).map(compute).collect())[version as usize]
    }
}

impl Deref for Fields {
    type Target = [Definition];

    fn deref(&self) -> &[Definition] {
        &self.definitions
    }
}

impl Definition {
    /// Returns the field's size, if it's fixed.
    pub(super) fn width(&self) -> Option<usize> {
        match self.kind {
            _ if self.is_array => None,
            Kind::Bool => Some(1),
            Kind::Int(width) => Some(width),
            Kind::UInt16 => Some(2),
            Kind::Float64 => Some(8),
            Kind::Uuid => Some(16),
            Kind::Text | Kind::Bytes | Kind::Records | Kind::Struct => None,
        }
    }

    /// Returns the field's tag, if it's a tagged field at `version`.
    pub(super) fn tag_at(&self, version: i16) -> Option<u32> {
        self.tag.as_ref().filter(|(_, versions)| versions.contains(&version)).map(|(tag, _)| *tag)
    }
}

pub(super) type Versions = RangeInclusive<i16>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    Bool,
    Int(usize),
    UInt16,
    Float64,
    Text,
    Uuid,
    Bytes,
    Records,
    Struct,
}

/// The definition for one API key and direction.
#[derive(Debug)]
pub(super) struct Schema {
    pub(super) fields: Fields,
    /// The versions that Kafka 4.1 supports, or Kafka 4.4 for share groups.
    pub(super) valid: Versions,
    /// The versions that use the flexible encoding (KIP-482).
    pub(super) flexible: Versions,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Direction {
    Header,
    Request,
    Response,
    /// The key of a coordinator record. The record type takes the place of the API key.
    Key,
    /// The value of a coordinator record.
    Value,
}

/// Headers are stored under pseudo API keys.
pub(super) const REQUEST_HEADER: i16 = -1;
pub(super) const RESPONSE_HEADER: i16 = -2;

/// Returns a message's definition, if Kafka has one.
pub(super) fn schema(message: (i16, Direction)) -> Option<&'static Schema> {
    let (key, direction) = message;
    schemas().get(table_index(key))?[direction as usize].as_ref()
}

/// Returns an API's index in the table. The headers come first.
fn table_index(key: i16) -> usize {
    usize::try_from(i32::from(key) - i32::from(RESPONSE_HEADER)).unwrap_or(usize::MAX)
}

/// Returns all definitions, indexed by API and direction. The lookup must be fast, because it happens whenever a
/// message is written or measured.
fn schemas() -> &'static [[Option<Schema>; 5]] {
    static SCHEMAS: OnceLock<Vec<[Option<Schema>; 5]>> = OnceLock::new();
    SCHEMAS.get_or_init(|| {
        let mut lines = SCHEMA.lines().peekable();
        let mut schemas: Vec<[Option<Schema>; 5]> = Vec::new();
        while let Some(line) = lines.next() {
            let words: Vec<&str> = line.split(' ').collect();
            let [name, key, direction, valid, flexible] = words[..] else { panic!("schema: {line}") };
            let key = match name {
                "RequestHeader" => REQUEST_HEADER,
                "ResponseHeader" => RESPONSE_HEADER,
                _ => key.parse().expect("an API key"),
            };
            let direction = match direction {
                "request" => Direction::Request,
                "response" => Direction::Response,
                "key" => Direction::Key,
                "value" => Direction::Value,
                _ => Direction::Header,
            };
            let valid = parse_versions(valid);
            let fields = parse_fields(&mut lines, 1, *valid.end());
            let schema = Schema { fields, valid, flexible: parse_versions(flexible) };
            schemas.resize_with(schemas.len().max(table_index(key) + 1), Default::default);
            schemas[table_index(key)][direction as usize] = Some(schema);
        }
        schemas
    })
}

/// Parses the fields that are indented by `depth` spaces. Each line is `Name type versions`, followed by optional
/// attributes.
fn parse_fields(lines: &mut std::iter::Peekable<std::str::Lines<'static>>, depth: usize, last_version: i16) -> Fields {
    let mut definitions = Vec::new();
    while let Some(line) = lines.next_if(|line| line.len() - line.trim_start().len() == depth) {
        let mut words = line.trim_start().split(' ');
        let mut next = || words.next().unwrap_or_default();
        let (name, kind) = (next(), next());
        let is_array = kind.starts_with("[]");
        let mut definition = Definition {
            name,
            kind: parse_kind(kind.trim_start_matches("[]")),
            is_array,
            versions: parse_versions(next()),
            nullable: parse_versions("none"),
            tag: None,
            default: 0,
            may_be_compact: true,
            fields: Fields { definitions: Vec::new(), last_version, sizes: OnceLock::new() },
        };
        loop {
            match next() {
                "null" => definition.nullable = parse_versions(next()),
                "tag" => definition.tag = Some((next().parse().expect("a tag"), parse_versions(next()))),
                "default" => definition.default = next().parse().expect("a number"),
                "flexible" => definition.may_be_compact = next() != "none",
                _ => break,
            }
        }
        definition.fields = parse_fields(lines, depth + 1, last_version);
        definitions.push(definition);
    }
    Fields { definitions, last_version, sizes: OnceLock::new() }
}

fn parse_kind(name: &str) -> Kind {
    match name {
        "bool" => Kind::Bool,
        "int8" => Kind::Int(1),
        "int16" => Kind::Int(2),
        "uint16" => Kind::UInt16,
        "int32" => Kind::Int(4),
        "int64" => Kind::Int(8),
        "float64" => Kind::Float64,
        "string" => Kind::Text,
        "uuid" => Kind::Uuid,
        "bytes" => Kind::Bytes,
        "records" => Kind::Records,
        _ => Kind::Struct,
    }
}

/// Parses a version range: `3+`, `0-12`, `4`, or `none`.
#[expect(clippy::reversed_empty_ranges, reason = "an empty range means no versions")]
fn parse_versions(text: &str) -> Versions {
    let number = |text: &str| text.parse().expect("a version");
    match text.split_once('-') {
        Some((first, last)) => number(first)..=number(last),
        None if text == "none" => 1..=0,
        None => match text.strip_suffix('+') {
            Some(first) => number(first)..=i16::MAX,
            None => number(text)..=number(text),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_every_definition() {
        let schemas: Vec<&Schema> = schemas().iter().flatten().flatten().collect();
        assert!(schemas.len() > 170, "{}", schemas.len());
        assert!(schemas.iter().all(|schema| schema.fields.iter().all(|field| !field.name.is_empty())));
    }
}

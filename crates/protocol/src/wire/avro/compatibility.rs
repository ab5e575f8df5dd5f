//! Checks whether one schema can read everything that another writes, using Avro's schema resolution rules
//! (`SchemaCompatibility`).

use super::{Field, Name, Schema, Type, split_name};
use crate::base::{OrdMap, OrdSet, Sort};
use std::fmt;

/// The recursion limit. Named references can nest types more deeply than the JSON does.
const MAX_DEPTH: usize = 200;

/// The most pairs of types to compare. Two unions need a comparison for each pair of branches.
const MAX_PAIRS: usize = 100_000;

/// One reason why a reader schema can't read a writer schema's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incompatibility {
    pub kind: Mismatch,
    /// The location in the reader's schema, such as `/fields/1`.
    pub path: String,
    /// Avro's message.
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// A record, enum, or fixed type has a different name.
    Name,
    /// A fixed type has a different size.
    FixedSize,
    /// The reader's enum is missing symbols and has no default.
    EnumSymbols,
    /// The reader has a field with no default that the writer doesn't have.
    MissingDefault,
    /// The writer's type can't be read as the reader's type.
    Type,
    /// No branch of the reader's union can read the writer's type.
    UnionBranch,
}

impl Mismatch {
    /// Returns Avro's name for this kind of incompatibility.
    pub fn name(self) -> &'static str {
        match self {
            Self::Name => "NAME_MISMATCH",
            Self::FixedSize => "FIXED_SIZE_MISMATCH",
            Self::EnumSymbols => "MISSING_ENUM_SYMBOLS",
            Self::MissingDefault => "READER_FIELD_MISSING_DEFAULT_VALUE",
            Self::Type => "TYPE_MISMATCH",
            Self::UnionBranch => "MISSING_UNION_BRANCH",
        }
    }
}

impl fmt::Display for Incompatibility {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            Mismatch::MissingDefault => write!(f, "missing required field {}", self.message),
            kind => write!(f, "{} at {}: {}", kind.name(), self.path, self.message),
        }
    }
}

impl Schema {
    /// Returns the reasons why this schema can't read everything that `writer` writes. The result is empty if it can.
    pub fn cannot_read(&self, writer: &Self) -> Vec<Incompatibility> {
        let mut check = Check { reader: self, writer, known: OrdMap::new(), depth: 0 };
        let all = check.pair(self.root, writer.root, "");
        if check.known.len() < MAX_PAIRS {
            return all;
        }
        found(Mismatch::Type, "", format!("the simulator can't compare more than {MAX_PAIRS} pairs of types"))
    }
}

struct Check<'a> {
    reader: &'a Schema,
    writer: &'a Schema,
    /// The result for each pair of types. A pair that is still being checked counts as compatible, because records can
    /// be recursive.
    known: OrdMap<(usize, usize), Vec<Incompatibility>>,
    depth: usize,
}

fn found(kind: Mismatch, path: &str, message: String) -> Vec<Incompatibility> {
    vec![Incompatibility { kind, path: if path.is_empty() { "/".into() } else { path.into() }, message }]
}

impl Check<'_> {
    fn pair(&mut self, reader: usize, writer: usize, path: &str) -> Vec<Incompatibility> {
        if let Some(known) = self.known.get(&(reader, writer)) {
            return known.clone();
        }
        if self.known.len() == MAX_PAIRS {
            // This ends the search quickly, and `cannot_read` reports the limit.
            return Vec::new();
        }
        if self.depth == MAX_DEPTH {
            return found(Mismatch::Type, path, format!("types are nested more than {MAX_DEPTH} levels deep"));
        }
        self.known.insert((reader, writer), Vec::new());
        self.depth += 1;
        let mut all = self.compare(reader, writer, path);
        self.depth -= 1;
        // If each level refers to a type twice, the list would double at every level.
        all.truncate(100);
        self.known.insert((reader, writer), all.clone());
        all
    }

    fn compare(&mut self, reads: usize, writes: usize, path: &str) -> Vec<Incompatibility> {
        let (reader, writer) = (&self.reader.types[reads], &self.writer.types[writes]);
        let mut all = match (reader.name(), writer.name()) {
            (Some(own), Some(other)) if reader.kind() == writer.kind() && !is_named(own, other) => {
                found(Mismatch::Name, &format!("{path}/name"), format!("expected: {}", other.full))
            }
            _ => Vec::new(),
        };
        all.extend(match (reader, writer) {
            (Type::Array(reader), Type::Array(writer)) => self.pair(*reader, *writer, &format!("{path}/items")),
            (Type::Map(reader), Type::Map(writer)) => self.pair(*reader, *writer, &format!("{path}/values")),
            (Type::Fixed(_, own), Type::Fixed(_, other)) if own != other => {
                found(Mismatch::FixedSize, &format!("{path}/size"), format!("expected: {other}, found: {own}"))
            }
            (Type::Enum(_, own, None), Type::Enum(_, other, _)) => missing_symbols(own, other, path),
            (Type::Record(_, own), Type::Record(_, other)) => self.fields(own, other, writes, path),
            (_, Type::Union(branches)) => self.branches(reads, branches, path),
            (Type::Union(own), _) if own.iter().any(|branch| self.pair(*branch, writes, "").is_empty()) => Vec::new(),
            (Type::Union(_), _) => lacking(writer, path),
            _ if reader.kind() == writer.kind() || is_promoted(reader, writer) => Vec::new(),
            _ => {
                let (own, other) = (reader.kind().to_uppercase(), writer.kind().to_uppercase());
                found(Mismatch::Type, path, format!("reader type: {own} not compatible with writer type: {other}"))
            }
        });
        all
    }

    /// Each branch of the writer's union must be readable.
    fn branches(&mut self, reads: usize, branches: &[usize], path: &str) -> Vec<Incompatibility> {
        let mut all = Vec::new();
        for (n, branch) in branches.iter().enumerate() {
            if !matches!(self.reader.types[reads], Type::Union(_)) {
                // Java drops the path here.
                all.extend(self.pair(reads, *branch, ""));
            } else if !self.pair(reads, *branch, "").is_empty() {
                all.extend(lacking(&self.writer.types[*branch], &format!("{path}/{n}")));
            }
        }
        all
    }

    fn fields(&mut self, own: &[Field], other: &[Field], writes: usize, path: &str) -> Vec<Incompatibility> {
        let mut all = Vec::new();
        let types: OrdMap<&str, usize> = other.iter().map(|written| (&*written.name, written.of)).collect();
        for (n, field) in own.iter().enumerate() {
            let path = format!("{path}/fields/{n}");
            let mut names = std::iter::once(&field.name).chain(&field.aliases);
            all.extend(match names.find_map(|name| types.get(name.as_str())) {
                Some(written) => self.pair(field.of, *written, &format!("{path}/type")),
                None if field.default.is_some() => continue,
                // Java compares an enum that has a default against the writer's record, so it reports a type mismatch.
                None if matches!(self.reader.types[field.of], Type::Enum(_, _, Some(_))) => {
                    self.pair(field.of, writes, &format!("{path}/type"))
                }
                None => found(Mismatch::MissingDefault, &path, field.name.clone()),
            });
        }
        all
    }
}

/// Returns whether two names match. Namespaces are ignored, except in aliases.
fn is_named(reader: &Name, writer: &Name) -> bool {
    split_name(&reader.full).1 == split_name(&writer.full).1 || reader.aliases.contains(&writer.full)
}

fn is_promoted(reader: &Type, writer: &Type) -> bool {
    matches!(
        (reader, writer),
        (Type::Long, Type::Int)
            | (Type::Float, Type::Int | Type::Long)
            | (Type::Double, Type::Int | Type::Long | Type::Float)
            | (Type::Bytes, Type::String)
            | (Type::String, Type::Bytes)
    )
}

fn lacking(writer: &Type, path: &str) -> Vec<Incompatibility> {
    found(Mismatch::UnionBranch, path, format!("reader union lacking writer type: {}", writer.kind().to_uppercase()))
}

fn missing_symbols(own: &[String], other: &[String], path: &str) -> Vec<Incompatibility> {
    let own: OrdSet<String> = own.iter().cloned().collect();
    let mut missing: Vec<&str> = other.iter().filter(|symbol| !own.contains(*symbol)).map(String::as_str).collect();
    missing.order();
    match missing.is_empty() {
        true => Vec::new(),
        false => found(Mismatch::EnumSymbols, &format!("{path}/symbols"), format!("[{}]", missing.join(", "))),
    }
}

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
        let mut checker = Checker { reader: self, writer, cache: OrdMap::new(), depth: 0 };
        let problems = checker.check_pair(self.root, writer.root, "");
        if checker.cache.len() < MAX_PAIRS {
            return problems;
        }
        incompatibility(Mismatch::Type, "", format!("the simulator can't compare more than {MAX_PAIRS} pairs of types"))
    }
}

struct Checker<'a> {
    reader: &'a Schema,
    writer: &'a Schema,
    /// The result for each pair of types. A pair that is still being checked counts as compatible, because records can
    /// be recursive.
    cache: OrdMap<(usize, usize), Vec<Incompatibility>>,
    depth: usize,
}

fn incompatibility(kind: Mismatch, path: &str, message: String) -> Vec<Incompatibility> {
    vec![Incompatibility { kind, path: if path.is_empty() { "/".into() } else { path.into() }, message }]
}

impl Checker<'_> {
    fn check_pair(&mut self, reader: usize, writer: usize, path: &str) -> Vec<Incompatibility> {
        if let Some(cached) = self.cache.get(&(reader, writer)) {
            return cached.clone();
        }
        if self.cache.len() == MAX_PAIRS {
            // This ends the search quickly, and `cannot_read` reports the limit.
            return Vec::new();
        }
        if self.depth == MAX_DEPTH {
            return incompatibility(
                Mismatch::Type,
                path,
                format!("types are nested more than {MAX_DEPTH} levels deep"),
            );
        }
        self.cache.insert((reader, writer), Vec::new());
        self.depth += 1;
        let mut problems = self.compare(reader, writer, path);
        self.depth -= 1;
        // If each level refers to a type twice, the list would double at every level.
        problems.truncate(100);
        self.cache.insert((reader, writer), problems.clone());
        problems
    }

    fn compare(&mut self, reader_index: usize, writer_index: usize, path: &str) -> Vec<Incompatibility> {
        let (reader, writer) = (&self.reader.types[reader_index], &self.writer.types[writer_index]);
        let mut problems = match (reader.name(), writer.name()) {
            (Some(reader_name), Some(writer_name))
                if reader.kind() == writer.kind() && !names_match(reader_name, writer_name) =>
            {
                incompatibility(Mismatch::Name, &format!("{path}/name"), format!("expected: {}", writer_name.full))
            }
            _ => Vec::new(),
        };
        problems.extend(match (reader, writer) {
            (Type::Array(reader), Type::Array(writer)) => self.check_pair(*reader, *writer, &format!("{path}/items")),
            (Type::Map(reader), Type::Map(writer)) => self.check_pair(*reader, *writer, &format!("{path}/values")),
            (Type::Fixed(_, reader_size), Type::Fixed(_, writer_size)) if reader_size != writer_size => {
                incompatibility(
                    Mismatch::FixedSize,
                    &format!("{path}/size"),
                    format!("expected: {writer_size}, found: {reader_size}"),
                )
            }
            (Type::Enum(_, reader_symbols, None), Type::Enum(_, writer_symbols, _)) => {
                missing_symbols(reader_symbols, writer_symbols, path)
            }
            (Type::Record(_, reader_fields), Type::Record(_, writer_fields)) => {
                self.check_fields(reader_fields, writer_fields, writer_index, path)
            }
            (_, Type::Union(branches)) => self.check_branches(reader_index, branches, path),
            (Type::Union(branches), _)
                if branches.iter().any(|branch| self.check_pair(*branch, writer_index, "").is_empty()) =>
            {
                Vec::new()
            }
            (Type::Union(_), _) => missing_union_branch(writer, path),
            _ if reader.kind() == writer.kind() || is_promotable(reader, writer) => Vec::new(),
            _ => {
                let (reader_kind, writer_kind) = (reader.kind().to_uppercase(), writer.kind().to_uppercase());
                incompatibility(
                    Mismatch::Type,
                    path,
                    format!("reader type: {reader_kind} not compatible with writer type: {writer_kind}"),
                )
            }
        });
        problems
    }

    /// Each branch of the writer's union must be readable.
    fn check_branches(&mut self, reader_index: usize, branches: &[usize], path: &str) -> Vec<Incompatibility> {
        let mut problems = Vec::new();
        for (n, branch) in branches.iter().enumerate() {
            if !matches!(self.reader.types[reader_index], Type::Union(_)) {
                // Java drops the path here.
                problems.extend(self.check_pair(reader_index, *branch, ""));
            } else if !self.check_pair(reader_index, *branch, "").is_empty() {
                problems.extend(missing_union_branch(&self.writer.types[*branch], &format!("{path}/{n}")));
            }
        }
        problems
    }

    fn check_fields(
        &mut self,
        reader_fields: &[Field],
        writer_fields: &[Field],
        writer_index: usize,
        path: &str,
    ) -> Vec<Incompatibility> {
        let mut problems = Vec::new();
        let types: OrdMap<&str, usize> =
            writer_fields.iter().map(|written| (&*written.name, written.type_index)).collect();
        for (n, field) in reader_fields.iter().enumerate() {
            let path = format!("{path}/fields/{n}");
            let mut names = std::iter::once(&field.name).chain(&field.aliases);
            problems.extend(match names.find_map(|name| types.get(name.as_str())) {
                Some(written) => self.check_pair(field.type_index, *written, &format!("{path}/type")),
                None if field.default.is_some() => continue,
                // Java compares an enum that has a default against the writer's record, so it reports a type mismatch.
                None if matches!(self.reader.types[field.type_index], Type::Enum(_, _, Some(_))) => {
                    self.check_pair(field.type_index, writer_index, &format!("{path}/type"))
                }
                None => incompatibility(Mismatch::MissingDefault, &path, field.name.clone()),
            });
        }
        problems
    }
}

/// Returns whether two names match. Namespaces are ignored, except in aliases.
fn names_match(reader: &Name, writer: &Name) -> bool {
    split_name(&reader.full).1 == split_name(&writer.full).1 || reader.aliases.contains(&writer.full)
}

fn is_promotable(reader: &Type, writer: &Type) -> bool {
    matches!(
        (reader, writer),
        (Type::Long, Type::Int)
            | (Type::Float, Type::Int | Type::Long)
            | (Type::Double, Type::Int | Type::Long | Type::Float)
            | (Type::Bytes, Type::String)
            | (Type::String, Type::Bytes)
    )
}

fn missing_union_branch(writer: &Type, path: &str) -> Vec<Incompatibility> {
    incompatibility(
        Mismatch::UnionBranch,
        path,
        format!("reader union lacking writer type: {}", writer.kind().to_uppercase()),
    )
}

fn missing_symbols(reader_symbols: &[String], writer_symbols: &[String], path: &str) -> Vec<Incompatibility> {
    let reader_symbols: OrdSet<String> = reader_symbols.iter().cloned().collect();
    let mut missing: Vec<&str> =
        writer_symbols.iter().filter(|symbol| !reader_symbols.contains(*symbol)).map(String::as_str).collect();
    missing.order();
    match missing.is_empty() {
        true => Vec::new(),
        false => {
            incompatibility(Mismatch::EnumSymbols, &format!("{path}/symbols"), format!("[{}]", missing.join(", ")))
        }
    }
}

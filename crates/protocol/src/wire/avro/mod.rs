//! Apache Avro: schemas, which of them can read which, and values as bytes and as JSON.
//!
//! It follows Avro's Java library (1.11), which Confluent's registry and serializers use: a schema has the text that
//! Java gives it, and what does not fit is said in Java's words. Logical types are kept and change nothing.

mod compatibility;
mod decode;
mod encode;
mod parse;
mod sample;

pub use compatibility::{Incompatibility, Mismatch};
pub use decode::Unions;

use crate::base::Json;
use bytes::Bytes;

/// A schema.
#[derive(Clone, Debug, PartialEq)]
pub struct Schema {
    /// Its types. They name each other by their place here, so that a record can hold itself.
    types: Vec<Type>,
    root: usize,
    text: String,
}

#[derive(Clone, Debug, PartialEq)]
enum Type {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Array(usize),
    Map(usize),
    Union(Vec<usize>),
    Record(Name, Vec<Field>),
    /// With its symbols, and the one that stands for those that it lacks.
    Enum(Name, Vec<String>, Option<String>),
    Fixed(Name, usize),
}

#[derive(Clone, Debug, PartialEq)]
struct Name {
    /// With its namespace.
    full: String,
    /// Other full names that it had.
    aliases: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
struct Field {
    name: String,
    aliases: Vec<String>,
    of: usize,
    default: Option<Json>,
}

impl Type {
    /// Avro's word for its kind.
    fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int => "int",
            Self::Long => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::Bytes => "bytes",
            Self::String => "string",
            Self::Array(_) => "array",
            Self::Map(_) => "map",
            Self::Union(_) => "union",
            Self::Record(..) => "record",
            Self::Enum(..) => "enum",
            Self::Fixed(..) => "fixed",
        }
    }

    fn name(&self) -> Option<&Name> {
        match self {
            Self::Record(name, _) | Self::Enum(name, ..) | Self::Fixed(name, _) => Some(name),
            _ => None,
        }
    }

    /// What it is called as a branch of a union.
    fn label(&self) -> &str {
        self.name().map_or(self.kind(), |name| &name.full)
    }
}

impl Schema {
    /// Its text as a registry keeps it: without blanks, and with its attributes in Java's order.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its name with its namespace, or the word for its kind.
    pub fn name(&self) -> &str {
        self.types[self.root].label()
    }

    /// Its fields, each in a few words: `note: null | string = null`. None if it is no record.
    pub fn fields(&self) -> Vec<String> {
        let Type::Record(_, fields) = &self.types[self.root] else { return Vec::new() };
        let words = |field: &Field| {
            let default = field.default.as_ref().map(|default| format!(" = {default}")).unwrap_or_default();
            format!("{}: {}{default}", field.name, self.words(field.of))
        };
        fields.iter().map(words).collect()
    }

    fn words(&self, of: usize) -> String {
        match &self.types[of] {
            Type::Union(branches) => branches.iter().map(|of| self.words(*of)).collect::<Vec<_>>().join(" | "),
            it @ (Type::Array(of) | Type::Map(of)) => format!("{}<{}>", it.kind(), self.words(*of)),
            other => split_name(other.label()).1.to_owned(),
        }
    }
}

/// A full name's namespace, which may be empty, and the name behind it.
fn split_name(full: &str) -> (&str, &str) {
    full.rsplit_once('.').unwrap_or(("", full))
}

/// A value as Confluent's serializers write it: a zero, the id of its schema, and the value's own bytes.
pub fn framed(id: i32, value: &[u8]) -> Bytes {
    [&[0][..], &id.to_be_bytes(), value].concat().into()
}

/// The id and the value in bytes that are framed so.
pub fn unframed(bytes: &[u8]) -> Option<(i32, &[u8])> {
    let (id, value) = bytes.strip_prefix(&[0])?.split_first_chunk()?;
    Some((i32::from_be_bytes(*id), value))
}

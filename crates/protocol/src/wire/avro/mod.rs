//! Apache Avro: schema parsing, compatibility checks, and binary and JSON encoding.
//!
//! This follows Avro's Java library (1.11), which Confluent's registry and serializers use. Schemas are printed the way
//! Java prints them, and errors use Java's wording. Logical types are preserved but have no effect.

mod compatibility;
mod decode;
mod encode;
mod parse;
mod sample;

pub use compatibility::{Incompatibility, Mismatch};
pub use decode::{Unions, java_double};

use crate::base::Json;
use bytes::Bytes;

#[derive(Clone, Debug, PartialEq)]
pub struct Schema {
    /// All the types in the schema. They refer to each other by index, so that records can be recursive.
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
    /// The name, the symbols, and the default for unknown symbols.
    Enum(Name, Vec<String>, Option<String>),
    Fixed(Name, usize),
}

#[derive(Clone, Debug, PartialEq)]
struct Name {
    /// The name, including its namespace.
    full: String,
    /// The full names of the aliases.
    aliases: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
struct Field {
    name: String,
    aliases: Vec<String>,
    type_index: usize,
    default: Option<Json>,
}

impl Type {
    /// Returns Avro's name for this kind of type.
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

    /// Returns the name that identifies this type as a union branch.
    fn label(&self) -> &str {
        self.name().map_or(self.kind(), |name| &name.full)
    }
}

impl Schema {
    /// Returns the text that a registry stores, with no whitespace and with attributes in Java's order.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the schema's full name, or its kind if it has no name.
    pub fn name(&self) -> &str {
        self.types[self.root].label()
    }

    /// Summarizes each field, as in `note: null | string = null`. The result is empty if the schema isn't a record.
    pub fn fields(&self) -> Vec<String> {
        let Type::Record(_, fields) = &self.types[self.root] else { return Vec::new() };
        let describe_field = |field: &Field| {
            let default = field.default.as_ref().map(|default| format!(" = {default}")).unwrap_or_default();
            format!("{}: {}{default}", field.name, self.describe_type(field.type_index))
        };
        fields.iter().map(describe_field).collect()
    }

    fn describe_type(&self, type_index: usize) -> String {
        match &self.types[type_index] {
            Type::Union(branches) => {
                branches.iter().map(|branch| self.describe_type(*branch)).collect::<Vec<_>>().join(" | ")
            }
            container @ (Type::Array(inner) | Type::Map(inner)) => {
                format!("{}<{}>", container.kind(), self.describe_type(*inner))
            }
            other => split_name(other.label()).1.to_owned(),
        }
    }
}

/// Splits a full name into its namespace, which may be empty, and its simple name.
fn split_name(full: &str) -> (&str, &str) {
    full.rsplit_once('.').unwrap_or(("", full))
}

/// Frames a value like Confluent's serializers do: a zero byte, the schema ID, and then the encoded value.
pub fn framed(id: i32, value: &[u8]) -> Bytes {
    [&[0][..], &id.to_be_bytes(), value].concat().into()
}

/// Splits the output of [`framed`] into the schema ID and the value.
pub fn unframed(bytes: &[u8]) -> Option<(i32, &[u8])> {
    let (id, value) = bytes.strip_prefix(&[0])?.split_first_chunk()?;
    Some((i32::from_be_bytes(*id), value))
}

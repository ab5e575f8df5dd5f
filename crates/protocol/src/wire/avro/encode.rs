//! Encodes Avro JSON values as binary (`JsonDecoder`, `BinaryEncoder`).
//!
//! In Avro's JSON encoding, a union value is tagged with its branch, as in `{"string": "tea"}`. Every field must be
//! present, even if it has a default.

use super::{Field, Schema, Type};
use crate::base::{Json, OrdMap};
use crate::wire::records::put_varint;

impl Schema {
    /// Encodes a value.
    ///
    /// # Errors
    /// Fails if the value doesn't match this schema.
    pub fn encode(&self, value: &Json) -> Result<Vec<u8>, String> {
        let mut out = Vec::new();
        self.put_value(self.root, value, &mut out).map(|()| out)
    }

    fn put_value(&self, type_index: usize, value: &Json, out: &mut Vec<u8>) -> Result<(), String> {
        let avro_type = &self.types[type_index];
        match (avro_type, value) {
            (Type::Null, Json::Null) => {}
            (Type::Boolean, Json::Bool(value)) => out.push(u8::from(*value)),
            (Type::Int, Json::Number(number)) if i32::try_from(*number).is_err() => {
                return Err(format!("Numeric value ({number}) out of range of int"));
            }
            (Type::Int | Type::Long, Json::Number(number)) => put_varint(out, *number),
            // Java drops the fraction.
            (Type::Int | Type::Long, Json::Decimal(text)) => {
                let min = if *avro_type == Type::Int { i32::MIN.into() } else { i64::MIN as f64 };
                let max = if *avro_type == Type::Int { i32::MAX.into() } else { i64::MAX as f64 };
                if !(min..=max).contains(&to_f64(value)) || !text.contains(['.', 'e', 'E']) {
                    return Err(format!("Numeric value ({text}) out of range of {}", avro_type.kind()));
                }
                put_varint(out, to_f64(value) as i64);
            }
            (Type::Float, Json::Number(_) | Json::Decimal(_)) => out.extend((to_f64(value) as f32).to_le_bytes()),
            (Type::Double, Json::Number(_) | Json::Decimal(_)) => out.extend(to_f64(value).to_le_bytes()),
            (Type::String, Json::Text(text)) => put_bytes(text.as_bytes(), out),
            (Type::Bytes, Json::Text(text)) => put_bytes(&latin1(text), out),
            (Type::Fixed(_, size), Json::Text(text)) => match latin1(text) {
                bytes if bytes.len() == *size => out.extend(bytes),
                bytes => return Err(format!("Expected fixed length {size}, but got{}", bytes.len())),
            },
            (Type::Enum(_, symbols, _), Json::Text(text)) => {
                let index = symbols.iter().position(|symbol| symbol == text);
                put_varint(out, index.ok_or_else(|| format!("Unknown symbol in enum {text}"))? as i64);
            }
            (Type::Array(item_type), Json::Array(items)) => {
                put_count(items.len(), out);
                items.iter().try_for_each(|item| self.put_value(*item_type, item, out))?;
                out.push(0);
            }
            (Type::Map(value_type), Json::Object(entries)) => {
                put_count(entries.len(), out);
                for (key, value) in entries {
                    put_bytes(key.as_bytes(), out);
                    self.put_value(*value_type, value, out)?;
                }
                out.push(0);
            }
            (Type::Union(branches), Json::Null) => self.put_branch(branches, "null", value, out)?,
            (Type::Union(branches), Json::Object(tagged)) if tagged.len() == 1 => {
                self.put_branch(branches, &tagged[0].0, &tagged[0].1, out)?;
            }
            (Type::Record(_, fields), Json::Object(_)) => self.put_fields(fields, value, out)?,
            _ => return Err(format!("Expected {}. Got {}", expected_token(avro_type), token_name(value))),
        }
        Ok(())
    }

    fn put_branch(&self, branches: &[usize], label: &str, value: &Json, out: &mut Vec<u8>) -> Result<(), String> {
        let index = branches.iter().position(|branch| self.types[*branch].label() == label);
        let index = index.ok_or_else(|| format!("Unknown union branch {label}"))?;
        put_varint(out, index as i64);
        self.put_value(branches[index], value, out)
    }

    /// Encodes a record's fields, ignoring any that aren't in the schema.
    fn put_fields(&self, fields: &[Field], record: &Json, out: &mut Vec<u8>) -> Result<(), String> {
        let given: &[(String, Json)] = if let Json::Object(given) = record { given } else { &[] };
        let mut positions = OrdMap::new();
        for (position, (name, _)) in given.iter().enumerate() {
            positions.entry(name.as_str()).or_insert(position);
        }
        for field in fields {
            let mut names = std::iter::once(&field.name).chain(&field.aliases);
            let value = names.find_map(|name| positions.get(name.as_str())).map(|position| &given[*position].1);
            self.put_value(
                field.type_index,
                value.ok_or_else(|| format!("Expected field name not found: {}", field.name))?,
                out,
            )?;
        }
        Ok(())
    }
}

fn to_f64(number: &Json) -> f64 {
    number.to_string().parse().unwrap_or(f64::NAN)
}

fn latin1(text: &str) -> Vec<u8> {
    text.chars().map(|c| u8::try_from(c).unwrap_or(b'?')).collect()
}

/// Starts the single block of an array or map. An empty collection only has the end marker.
fn put_count(count: usize, out: &mut Vec<u8>) {
    if count > 0 {
        put_varint(out, count as i64);
    }
}

fn put_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    put_varint(out, bytes.len() as i64);
    out.extend_from_slice(bytes);
}

fn expected_token(avro_type: &Type) -> &'static str {
    match avro_type {
        Type::Array(_) => "array-start",
        Type::Map(_) => "map-start",
        Type::Record(..) => "record-start",
        Type::Union(_) => "start-union",
        // Java reports `fixed` for enums too.
        Type::Enum(..) => "fixed",
        other => other.kind(),
    }
}

/// Returns Jackson's name for a value's first token.
fn token_name(value: &Json) -> &'static str {
    match value {
        Json::Null => "VALUE_NULL",
        Json::Bool(true) => "VALUE_TRUE",
        Json::Bool(false) => "VALUE_FALSE",
        Json::Number(_) => "VALUE_NUMBER_INT",
        Json::Decimal(_) => "VALUE_NUMBER_FLOAT",
        Json::Text(_) => "VALUE_STRING",
        Json::Array(_) => "START_ARRAY",
        Json::Object(_) => "START_OBJECT",
    }
}

//! Decodes binary Avro values to JSON (`BinaryDecoder`, `JsonEncoder`).

use super::{Schema, Type};
use crate::base::Json;

/// The maximum nesting depth of a value.
const MAX_DEPTH: usize = 100;

/// How many nested values are allowed on top of the per-byte budget. A null takes no space, so a few bytes could
/// otherwise declare billions of values.
const EXTRA_VALUE_BUDGET: usize = 10_000;

/// How to render union values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unions {
    /// Tagged with the branch, as in Avro's JSON encoding: `{"string": "tea"}`.
    Named,
    /// Untagged, which is easier to read.
    Bare,
}

impl Schema {
    /// Decodes the value at the start of `bytes`, and returns it with its length in bytes.
    ///
    /// # Errors
    /// Fails if the bytes aren't a valid value for this schema.
    pub fn decode(&self, bytes: &[u8], unions: Unions) -> Result<(Json, usize), String> {
        let mut decoder =
            Decoder { schema: self, rest: bytes, unions, value_budget: 4 * bytes.len() + EXTRA_VALUE_BUDGET };
        let value = decoder.value(self.root, 0)?;
        Ok((value, bytes.len() - decoder.rest.len()))
    }
}

struct Decoder<'a> {
    schema: &'a Schema,
    rest: &'a [u8],
    unions: Unions,
    /// How many more values the decoder is allowed to read.
    value_budget: usize,
}

impl<'a> Decoder<'a> {
    fn value(&mut self, type_index: usize, depth: usize) -> Result<Json, String> {
        self.value_budget = self
            .value_budget
            .checked_sub(1)
            .filter(|_| depth < MAX_DEPTH)
            .ok_or("the value is too large or too deep")?;
        let schema = self.schema;
        Ok(match &schema.types[type_index] {
            Type::Null => Json::Null,
            Type::Boolean => Json::Bool(self.take(1)? == [1]),
            Type::Int => Json::from(i32::try_from(self.long()?).map_err(|_| "Invalid int encoding")?),
            Type::Long => Json::Number(self.long()?),
            Type::Float => {
                let number = f32::from_le_bytes(self.array()?);
                format_java_float(number.into(), format!("{number:?}"), &format!("{number:E}"))
            }
            Type::Double => {
                let number = f64::from_le_bytes(self.array()?);
                java_double(number)
            }
            Type::String => self.string()?.into(),
            Type::Bytes => latin1(self.bytes()?),
            Type::Fixed(_, size) => latin1(self.take(*size)?),
            Type::Enum(_, symbols, _) => self.select_by_index(symbols)?.as_str().into(),
            Type::Array(item_type) => {
                Json::Array(self.blocks(*item_type, false, depth)?.into_iter().map(|(_, item)| item).collect())
            }
            Type::Map(value_type) => Json::Object(self.blocks(*value_type, true, depth)?),
            Type::Union(branches) => {
                let branch = *self.select_by_index(branches)?;
                match self.value(branch, depth + 1)? {
                    value if self.unions == Unions::Bare || value == Json::Null => value,
                    value => Json::object([(schema.types[branch].label(), value)]),
                }
            }
            Type::Record(_, fields) => {
                let mut record = Vec::new();
                for field in fields {
                    record.push((field.name.clone(), self.value(field.type_index, depth + 1)?));
                }
                Json::Object(record)
            }
        })
    }

    /// Reads an array's items or a map's entries.
    fn blocks(&mut self, type_index: usize, has_keys: bool, depth: usize) -> Result<Vec<(String, Json)>, String> {
        let mut entries = Vec::new();
        loop {
            let count = self.long()?;
            match count {
                0 => return Ok(entries),
                // A negative count is followed by the block's size, so that readers can skip the block.
                ..0 => {
                    self.long()?;
                }
                _ => {}
            }
            for _ in 0..count.unsigned_abs() {
                let key = if has_keys { self.string()? } else { String::new() };
                entries.push((key, self.value(type_index, depth + 1)?));
            }
        }
    }

    fn select_by_index<'b, T>(&mut self, choices: &'b [T]) -> Result<&'b T, String> {
        let index = self.long()?;
        let found = usize::try_from(index).ok().and_then(|index| choices.get(index));
        found.ok_or_else(|| format!("Index {index} out of bounds for length {}", choices.len()))
    }

    fn long(&mut self) -> Result<i64, String> {
        let mut value = 0_u64;
        for shift in (0..70).step_by(7) {
            let [byte] = self.array()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Ok((value >> 1) as i64 ^ -((value & 1) as i64));
            }
        }
        Err("Invalid long encoding".into())
    }

    fn string(&mut self) -> Result<String, String> {
        Ok(String::from_utf8_lossy(self.bytes()?).into_owned())
    }

    fn bytes(&mut self) -> Result<&'a [u8], String> {
        let length = self.long()?;
        self.take(usize::try_from(length).map_err(|_| format!("Malformed data. Length is negative: {length}"))?)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], String> {
        Ok(self.take(N)?.try_into().expect("`take` returns exactly N bytes"))
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], String> {
        let (taken, rest) = self.rest.split_at_checked(length).ok_or("the value ends too early")?;
        self.rest = rest;
        Ok(taken)
    }
}

fn latin1(bytes: &[u8]) -> Json {
    Json::Text(bytes.iter().copied().map(char::from).collect())
}

/// Formats a number like Java's `Double.toString`.
pub fn java_double(number: f64) -> Json {
    format_java_float(number, format!("{number:?}"), &format!("{number:E}"))
}

/// Formats a number like Java does, given Rust's plain and scientific forms.
fn format_java_float(number: f64, plain: String, scientific: &str) -> Json {
    if !number.is_finite() {
        return plain.replace("inf", "Infinity").into();
    }
    Json::Decimal(match scientific {
        _ if number == 0.0 || (1e-3..1e7).contains(&number.abs()) => plain,
        text if text.contains('.') => text.to_owned(),
        text => text.replace('E', ".0E"),
    })
}

//! Generates sample values for a schema. A producer with a workload sends these.

use super::{Schema, Type};
use crate::base::Json;

/// Limits the size of a value. A record that must contain itself would otherwise recurse forever.
const MAX_VALUES: usize = 200;

impl Schema {
    /// Generates sample value `number` in Avro's JSON encoding. Nullable fields are null, and collections are empty.
    pub fn sample(&self, number: u64) -> Json {
        self.generate(self.root, "value", (number % 1_000_000_000) as i64, &mut { MAX_VALUES })
    }

    fn generate(&self, type_index: usize, name: &str, number: i64, budget: &mut usize) -> Json {
        *budget = budget.saturating_sub(1);
        match &self.types[type_index] {
            Type::Boolean => (number % 2 == 0).into(),
            Type::Int | Type::Long | Type::Float | Type::Double => number.into(),
            Type::String | Type::Bytes => format!("{name} #{number}").into(),
            Type::Fixed(_, size) if *size <= 1_024 => "0".repeat(*size).into(),
            Type::Enum(_, symbols, _) if !symbols.is_empty() => {
                symbols[number as usize % symbols.len()].as_str().into()
            }
            Type::Array(_) => Json::Array(Vec::new()),
            Type::Map(_) => Json::Object(Vec::new()),
            Type::Union(branches)
                if !branches.is_empty() && branches.iter().all(|branch| self.types[*branch] != Type::Null) =>
            {
                Json::object([(self.types[branches[0]].label(), self.generate(branches[0], name, number, budget))])
            }
            Type::Record(_, fields) if *budget > 0 => Json::object(
                fields.iter().map(|field| (&*field.name, self.generate(field.type_index, &field.name, number, budget))),
            ),
            _ => Json::Null,
        }
    }
}

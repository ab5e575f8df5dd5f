//! A request or response, decoded field by field.

use crate::base::EventId;
use serde::{Deserialize, Serialize};

/// A decoded message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dissection {
    /// The event that sent it.
    pub id: u64,
    /// The matching request or response, if it's still retained.
    pub other: Option<EventId>,
    /// The wire bytes, including the length prefix. Only the first few thousand are kept.
    pub bytes: Vec<u8>,
    /// The full size in bytes.
    pub size: u32,
    /// The fields, outermost first.
    pub rows: Vec<Row>,
    /// The reason that decoding stopped early, if it did.
    pub trouble: Option<String>,
}

/// One field of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// The nesting depth.
    pub depth: u8,
    /// Kafka's name for the field.
    pub name: String,
    /// Empty for a field that contains other fields.
    pub value: String,
    /// The offset of the field's first byte.
    pub from: u32,
    /// The offset after the field's last byte.
    pub to: u32,
}

impl Dissection {
    /// Returns the innermost field that contains a byte.
    pub fn row_at(&self, byte: u32) -> Option<usize> {
        let contains_byte = |row: &&(usize, &Row)| (row.1.from..row.1.to).contains(&byte);
        let rows: Vec<(usize, &Row)> = self.rows.iter().enumerate().collect();
        rows.iter()
            .filter(contains_byte)
            .min_by_key(|(n, row)| (row.to - row.from, std::cmp::Reverse(*n)))
            .map(|(n, _)| *n)
    }
}

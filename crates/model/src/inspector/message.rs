//! A request or response, field by field.

use crate::base::EventId;
use serde::{Deserialize, Serialize};

/// A message taken apart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dissection {
    /// The event that sent it.
    pub id: u64,
    /// The request that it answers, or the response to it, while that is remembered.
    pub other: Option<EventId>,
    /// Its bytes as they are on the wire, length prefix included; at most the first few thousand.
    pub bytes: Vec<u8>,
    /// How many bytes it has.
    pub size: u32,
    /// Its fields, from the outside in.
    pub rows: Vec<Row>,
    /// Why it could not be taken apart further, if it could not.
    pub trouble: Option<String>,
}

/// A field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Row {
    /// How deep it lies.
    pub depth: u8,
    /// Kafka's name for it.
    pub name: String,
    /// What it holds; empty for what holds others.
    pub value: String,
    /// Where it begins in the bytes.
    pub from: u32,
    /// Where it ends.
    pub to: u32,
}

impl Dissection {
    /// The innermost field that holds a byte.
    pub fn row_at(&self, byte: u32) -> Option<usize> {
        let holds = |row: &&(usize, &Row)| (row.1.from..row.1.to).contains(&byte);
        let rows: Vec<(usize, &Row)> = self.rows.iter().enumerate().collect();
        rows.iter().filter(holds).min_by_key(|(n, row)| (row.to - row.from, std::cmp::Reverse(*n))).map(|(n, _)| *n)
    }
}

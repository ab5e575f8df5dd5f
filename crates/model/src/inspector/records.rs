//! A page of a partition's records, and the query that selects it.

use super::segments::SegmentView;
use crate::base::TopicPartition;
use crate::text::{in_quotes, printable_text};
use serde::{Deserialize, Serialize};

/// Selects the records to show.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Query {
    pub tp: TopicPartition,
    pub from: From,
    /// Only records whose key, value, or headers contain this text match.
    pub filter: String,
}

/// Where a page of records starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum From {
    /// The most recent records.
    Latest,
    Offset(i64),
    /// The first record at or after this timestamp, in milliseconds since the Unix epoch.
    Timestamp(i64),
}

/// A page of records from a partition's leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Records {
    /// The broker whose log this is. `None` if there is no leader or the leader is down.
    pub leader: Option<i32>,
    /// The log start offset.
    pub start: i64,
    /// The high watermark.
    pub hw: i64,
    /// The log end offset.
    pub leo: i64,
    /// Oldest first.
    pub segments: Vec<SegmentView>,
    /// How many segments are omitted from the middle of the list.
    pub left_out: usize,
    /// The records, in offset order.
    pub rows: Vec<BrowsedRecord>,
    /// Whether more records follow.
    pub more: bool,
}

/// A record in a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrowsedRecord {
    pub offset: i64,
    /// Milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
    /// The epoch of the leader that wrote it.
    pub epoch: i32,
    /// The idempotent producer that sent it, or -1.
    pub producer_id: i64,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    /// The key and the value as JSON, each with its schema ID, if they are Avro.
    pub decoded: [Option<(i32, String)>; 2],
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

/// How to display bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// Text, or hex for bytes that aren't text.
    #[default]
    Text,
    /// Pretty-printed JSON.
    Json,
    Hex,
}

impl BrowsedRecord {
    /// Returns `true` if the key, the value, or a header contains `needle`, ignoring ASCII case.
    pub fn contains_text(&self, needle: &str) -> bool {
        let contains_needle =
            |bytes: &[u8]| bytes.windows(needle.len()).any(|part| part.eq_ignore_ascii_case(needle.as_bytes()));
        let field_matches = |bytes: &Option<Vec<u8>>| bytes.as_deref().is_some_and(contains_needle);
        let header_matches =
            |(name, value): &(String, Option<Vec<u8>>)| contains_needle(name.as_bytes()) || field_matches(value);
        let in_avro = || self.decoded.iter().flatten().any(|(_, json)| contains_needle(json.as_bytes()));
        needle.is_empty()
            || in_avro()
            || field_matches(&self.key)
            || field_matches(&self.value)
            || self.headers.iter().any(header_matches)
    }
}

/// Formats bytes for display.
pub fn format_bytes(bytes: Option<&[u8]>, format: Format) -> String {
    let Some(bytes) = bytes else { return "null".into() };
    match (format, std::str::from_utf8(bytes)) {
        (Format::Hex, _) => bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(" "),
        (Format::Json, Ok(json)) if json.trim_start().starts_with(['{', '[']) => pretty_print_json(json),
        (_, Ok(plain)) if !plain.chars().any(char::is_control) => plain.to_owned(),
        _ => printable_text(bytes),
    }
}

/// Pretty-prints JSON. It only looks at brackets, commas, and colons, so invalid JSON stays readable.
fn pretty_print_json(json: &str) -> String {
    let mut out = String::new();
    let (mut depth, mut in_string, mut escaped) = (0usize, false, false);
    let new_line = |out: &mut String, depth: usize| {
        out.push('\n');
        out.push_str(&"  ".repeat(depth));
    };
    for c in json.chars() {
        if in_string {
            out.push(c);
            in_string = escaped || c != '"';
            escaped = c == '\\' && !escaped;
            continue;
        }
        match c {
            '{' | '[' => {
                depth += 1;
                out.push(c);
                new_line(&mut out, depth);
            }
            '}' | ']' => {
                depth = depth.saturating_sub(1);
                new_line(&mut out, depth);
                out.push(c);
            }
            ',' => {
                out.push(c);
                new_line(&mut out, depth);
            }
            ':' => out.push_str(": "),
            c if c.is_whitespace() => {}
            c => {
                in_string = c == '"';
                out.push(c);
            }
        }
    }
    out
}

/// Returns the command that sends a record through a producer.
pub fn send_line(producer: &str, tp: &TopicPartition, key: &str, value: &str) -> String {
    let key = if key.is_empty() { String::new() } else { format!(" key={}", in_quotes(key)) };
    format!("send {producer} topic={} partition={}{key} value={}", tp.topic, tp.partition, in_quotes(value))
}

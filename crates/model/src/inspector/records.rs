//! A page of a partition's records, and the query that selects it.

use super::segments::SegmentView;
use crate::base::TopicPartition;
use crate::text::{in_quotes, text};
use serde::{Deserialize, Serialize};

/// What somebody wants to see.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Query {
    /// The partition.
    pub tp: TopicPartition,
    /// From where on.
    pub from: From,
    /// Only records whose key, value or a header holds this text.
    pub filter: String,
}

/// From where on records are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum From {
    /// The last ones.
    Latest,
    /// An offset.
    Offset(i64),
    /// The first record with this timestamp or a later one, in milliseconds since 1970.
    Timestamp(i64),
}

/// Records of a partition's leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Records {
    /// The broker whose log it is; none when nobody leads or the leader is down.
    pub leader: Option<i32>,
    /// Offset of the first record that is kept.
    pub start: i64,
    /// The high watermark.
    pub hw: i64,
    /// The log end offset.
    pub leo: i64,
    /// Its segments, the oldest first.
    pub segments: Vec<SegmentView>,
    /// How many of them are left out in the middle.
    pub left_out: usize,
    /// The records, by offset.
    pub rows: Vec<Stored>,
    /// Whether there are more behind them.
    pub more: bool,
}

/// A record in a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stored {
    /// Its offset.
    pub offset: i64,
    /// Its timestamp, in milliseconds since 1970.
    pub timestamp_ms: i64,
    /// The epoch of the leader that wrote it.
    pub epoch: i32,
    /// The idempotent producer that sent it, or -1.
    pub producer_id: i64,
    /// Its key.
    pub key: Option<Vec<u8>>,
    /// Its value.
    pub value: Option<Vec<u8>>,
    /// Its key and its value as JSON, if they are in Avro, each with the id of its schema.
    pub decoded: [Option<(i32, String)>; 2],
    /// Its headers.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

/// How bytes are shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// As text; what is none in hexadecimal digits.
    #[default]
    Text,
    /// As JSON, in lines.
    Json,
    /// In hexadecimal digits.
    Hex,
}

impl Stored {
    /// Whether a text is in its key, its value or a header.
    pub fn holds(&self, wanted: &str) -> bool {
        let within =
            |bytes: &[u8]| bytes.windows(wanted.len()).any(|part| part.eq_ignore_ascii_case(wanted.as_bytes()));
        let any = |bytes: &Option<Vec<u8>>| bytes.as_deref().is_some_and(within);
        let header = |(name, value): &(String, Option<Vec<u8>>)| within(name.as_bytes()) || any(value);
        let in_avro = || self.decoded.iter().flatten().any(|(_, json)| within(json.as_bytes()));
        wanted.is_empty() || in_avro() || any(&self.key) || any(&self.value) || self.headers.iter().any(header)
    }
}

/// Bytes as somebody wants to read them.
pub fn shown(bytes: Option<&[u8]>, format: Format) -> String {
    let Some(bytes) = bytes else { return "null".into() };
    match (format, std::str::from_utf8(bytes)) {
        (Format::Hex, _) => bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(" "),
        (Format::Json, Ok(json)) if json.trim_start().starts_with(['{', '[']) => indented(json),
        (_, Ok(plain)) if !plain.chars().any(char::is_control) => plain.to_owned(),
        _ => text(bytes),
    }
}

/// JSON in lines. Only its brackets, commas and colons are looked at: what is no JSON stays readable.
fn indented(json: &str) -> String {
    let mut out = String::new();
    let (mut depth, mut quoted, mut escaped) = (0usize, false, false);
    let line = |out: &mut String, depth: usize| {
        out.push('\n');
        out.push_str(&"  ".repeat(depth));
    };
    for c in json.chars() {
        if quoted {
            out.push(c);
            quoted = escaped || c != '"';
            escaped = c == '\\' && !escaped;
            continue;
        }
        match c {
            '{' | '[' => {
                depth += 1;
                out.push(c);
                line(&mut out, depth);
            }
            '}' | ']' => {
                depth = depth.saturating_sub(1);
                line(&mut out, depth);
                out.push(c);
            }
            ',' => {
                out.push(c);
                line(&mut out, depth);
            }
            ':' => out.push_str(": "),
            c if c.is_whitespace() => {}
            c => {
                quoted = c == '"';
                out.push(c);
            }
        }
    }
    out
}

/// The line that hands a record to a producer.
pub fn send_line(producer: &str, tp: &TopicPartition, key: &str, value: &str) -> String {
    let key = if key.is_empty() { String::new() } else { format!(" key={}", in_quotes(key)) };
    format!("send {producer} topic={} partition={}{key} value={}", tp.topic, tp.partition, in_quotes(value))
}

//! Dissects a message into its fields, down to individual records, with Kafka's field names and each field's byte
//! range.

use crate::base::format::count;
use crate::sim::{TraceEvent, TraceKind, World};
use crate::wire::inspect::{Field, Value};
use crate::wire::{Compression, ErrorCode, Message, inspect, records};
use std::ops::Range;
use terrarium_model::inspector::{Dissection, Row};
use terrarium_model::text::printable_text;

const MAX_SHOWN_BYTES: usize = 4_096;

/// The maximum number of rows shown for a message.
const MAX_ROWS: usize = 600;

/// The length of a frame's size prefix.
const SIZE_PREFIX_LEN: usize = 4;

struct RowBuilder<'a> {
    rows: Vec<Row>,
    frame: &'a [u8],
}

impl RowBuilder<'_> {
    fn add(&mut self, depth: u8, name: &str, value: String, range: Range<usize>) {
        if self.rows.len() < MAX_ROWS {
            self.rows.push(Row { depth, name: name.into(), value, from: range.start as u32, to: range.end as u32 });
        }
    }

    fn add_fields(&mut self, depth: u8, fields: &[Field]) {
        for field in fields {
            self.add_field(depth, field.name, field);
        }
    }

    fn add_field(&mut self, depth: u8, name: &str, field: &Field) {
        let range = field.range.start + SIZE_PREFIX_LEN..field.range.end + SIZE_PREFIX_LEN;
        match &field.value {
            Value::Array(elements) => {
                self.add(depth, name, count(elements.len() as i64, "element"), range);
                for (n, element) in elements.iter().enumerate() {
                    self.add_field(depth + 1, &format!("{name}[{n}]"), element);
                }
            }
            Value::Struct(fields) => {
                self.add(depth, name, String::new(), range);
                self.add_fields(depth + 1, fields);
            }
            Value::Records(byte_range) => {
                let bytes = byte_range.start + SIZE_PREFIX_LEN..byte_range.end + SIZE_PREFIX_LEN;
                self.add(depth, name, format!("{} bytes", bytes.len()), range);
                self.add_batches(depth + 1, bytes);
            }
            value => self.add(depth, name, format_value(name, value), range),
        }
    }

    /// Adds rows for consecutive record batches.
    fn add_batches(&mut self, depth: u8, bytes: Range<usize>) {
        let mut at = bytes.start;
        while let Ok(header) = records::header(&self.frame[at..bytes.end]) {
            let end = (at + header.size).min(bytes.end);
            self.add(depth, "RecordBatch", String::new(), at..end);
            self.add_batch(depth + 1, at..end);
            if end <= at {
                return;
            }
            at = end;
        }
    }

    fn add_batch(&mut self, depth: u8, batch: Range<usize>) {
        let frame = self.frame;
        let read_int = |at: usize, width: usize| {
            let bytes = &frame[batch.start + at..batch.start + at + width];
            let sign = if bytes[0] & 0x80 == 0 { 0 } else { -1 };
            bytes.iter().fold(sign, |value: i64, byte| value << 8 | i64::from(*byte))
        };
        for (name, at, width) in BATCH_HEADER_FIELDS {
            let value = if name == "crc" {
                format!("0x{:08x}", read_int(at, width) as u32)
            } else {
                read_int(at, width).to_string()
            };
            self.add(depth, name, value, batch.start + at..batch.start + at + width);
        }
        let records_start = batch.start + BATCH_HEADER_LEN;
        let compression = Compression::of_attributes(read_int(21, 2) as i16);
        if compression != Some(Compression::None) {
            let name = compression.map_or("unknown", Compression::name);
            return self.add(depth, "records", format!("compressed: {name}"), records_start..batch.end);
        }
        let mut at = records_start;
        let mut index = 0;
        while at < batch.end {
            let Some(end) = self.add_record(depth, index, at, batch.end) else { return };
            at = end;
            index += 1;
        }
    }

    /// Adds rows for one record of an uncompressed batch, and returns where the record ends.
    fn add_record(&mut self, depth: u8, index: usize, start: usize, limit: usize) -> Option<usize> {
        let mut cursor = Cursor { bytes: &self.frame[..limit], position: start };
        let length = cursor.read_varint()?;
        let end = cursor.position.checked_add(usize::try_from(length).ok()?).filter(|end| *end <= limit)?;
        let mut parts: Vec<(String, String, Range<usize>)> = Vec::new();
        parts.push(("length".into(), length.to_string(), start..cursor.position));
        cursor.position += 1;
        for name in ["timestampDelta", "offsetDelta"] {
            let from = cursor.position;
            parts.push((name.into(), cursor.read_varint()?.to_string(), from..cursor.position));
        }
        for name in ["key", "value"] {
            let from = cursor.position;
            let bytes = cursor.read_bytes()?;
            parts.push((name.into(), bytes.map_or("null".into(), printable_text), from..cursor.position));
        }
        let from = cursor.position;
        let headers = cursor.read_varint()?;
        parts.push(("headers".into(), count(headers.max(0), "element"), from..cursor.position));
        for _ in 0..headers.max(0) {
            let from = cursor.position;
            let name = cursor.read_bytes()?.map(printable_text).unwrap_or_default();
            let value = cursor.read_bytes()?.map_or("null".into(), printable_text);
            parts.push((format!("header {name}"), value, from..cursor.position));
        }
        self.add(depth, &format!("record[{index}]"), String::new(), start..end);
        for (name, value, range) in parts {
            self.add(depth + 1, &name, value, range);
        }
        Some(end)
    }
}

/// The name, position, and width of each field in a record batch header (message format v2).
const BATCH_HEADER_FIELDS: [(&str, usize, usize); 13] = [
    ("baseOffset", 0, 8),
    ("batchLength", 8, 4),
    ("partitionLeaderEpoch", 12, 4),
    ("magic", 16, 1),
    ("crc", 17, 4),
    ("attributes", 21, 2),
    ("lastOffsetDelta", 23, 4),
    ("baseTimestamp", 27, 8),
    ("maxTimestamp", 35, 8),
    ("producerId", 43, 8),
    ("producerEpoch", 51, 2),
    ("baseSequence", 53, 4),
    ("recordsCount", 57, 4),
];

const BATCH_HEADER_LEN: usize = 61;

struct Cursor<'a> {
    bytes: &'a [u8],
    position: usize,
}

impl<'a> Cursor<'a> {
    /// Reads a zigzag-encoded varint.
    fn read_varint(&mut self) -> Option<i64> {
        let mut value = 0u64;
        for shift in (0..70).step_by(7) {
            let byte = *self.bytes.get(self.position)?;
            self.position += 1;
            value |= u64::from(byte & 0x7f).wrapping_shl(shift);
            if byte & 0x80 == 0 {
                return Some((value >> 1) as i64 ^ -((value & 1) as i64));
            }
        }
        None
    }

    /// Reads length-prefixed bytes. The inner `None` means null.
    fn read_bytes(&mut self) -> Option<Option<&'a [u8]>> {
        let Ok(length) = usize::try_from(self.read_varint()?) else { return Some(None) };
        let bytes = self.bytes.get(self.position..self.position.checked_add(length)?)?;
        self.position += length;
        Some(Some(bytes))
    }
}

fn format_value(name: &str, value: &Value) -> String {
    match value {
        Value::Null => "null".into(),
        Value::Bool(value) => value.to_string(),
        Value::Int(number) if name == "ErrorCode" => format!("{number} {}", ErrorCode(*number as i16).name()),
        Value::Int(number) if name == "RequestApiKey" => {
            format!("{number} {}", crate::wire::api_key_name(*number as i16).unwrap_or("unknown".into()))
        }
        Value::Int(-1) if name == "Acks" => "-1 all".into(),
        Value::Int(number) => number.to_string(),
        Value::Float(number) => number.to_string(),
        Value::Text(text) => format!("{text:?}"),
        Value::Uuid(id) => id.to_string(),
        Value::Bytes(byte_range) => format!("{} bytes", byte_range.len()),
        Value::Records(_) | Value::Array(_) | Value::Struct(_) => String::new(),
    }
}

/// Dissects the message that an event sent, and searches `events` for the matching request or response.
pub fn dissect<'a>(event: &TraceEvent, events: impl IntoIterator<Item = &'a TraceEvent>) -> Option<Dissection> {
    let TraceKind::Sent { packet, message } = &event.kind else { return None };
    let is_counterpart = |other: &&TraceEvent| {
        matches!(&other.kind, TraceKind::Sent { packet: p, .. } if p.conn == packet.conn
            && p.correlation_id == packet.correlation_id && p.response != packet.response && p.from == packet.to)
    };
    // HTTP has no correlation IDs, so a response belongs to the latest request before it.
    let counterparts = events.into_iter().filter(is_counterpart).map(|other| other.id);
    let other = match packet.response {
        true => counterparts.filter(|id| *id < event.id).max(),
        false => counterparts.filter(|id| *id > event.id).min(),
    };
    Some(Dissection { id: event.id.0, other, ..dissect_message(message) })
}

fn dissect_message(message: &Message) -> Dissection {
    let (frame, parts) = match message {
        Message::Request(request) => {
            let frame = request.frame();
            let parts = inspect::request(&frame[SIZE_PREFIX_LEN..]);
            (frame, parts)
        }
        Message::Response(response) => {
            let frame = response.frame();
            let parts = inspect::response(&frame[SIZE_PREFIX_LEN..], response.api, response.version);
            (frame, parts)
        }
        Message::Frame(bytes) => {
            let frame = [&(bytes.len() as u32).to_be_bytes()[..], bytes].concat();
            let parts = inspect::request(bytes);
            (frame.into(), parts)
        }
        Message::Control(message) => {
            let frame = message.frame();
            let parts = inspect::control(&frame[SIZE_PREFIX_LEN..], message);
            (frame, parts)
        }
        Message::ZooKeeper(message) => return dissect_zookeeper(&message.frame(), message.summary()),
        Message::HttpRequest(request) => return dissect_http(&request.bytes(), request.body.len()),
        Message::HttpResponse(response) => return dissect_http(&response.bytes(), response.body.len()),
    };
    let mut rows = RowBuilder { rows: Vec::new(), frame: &frame };
    rows.add(0, "Size", (frame.len() - SIZE_PREFIX_LEN).to_string(), 0..SIZE_PREFIX_LEN);
    let mut decode_error = None;
    match parts {
        Ok((header, body)) => {
            let end = |fields: &[Field], start: usize| fields.last().map_or(start, |f| f.range.end + SIZE_PREFIX_LEN);
            let header_end = end(&header, SIZE_PREFIX_LEN);
            rows.add(0, "Header", String::new(), SIZE_PREFIX_LEN..header_end);
            rows.add_fields(1, &header);
            rows.add(0, "Body", String::new(), header_end..frame.len());
            rows.add_fields(1, &body);
        }
        Err(error) => decode_error = Some(error.to_string()),
    }
    let rows = rows.rows;
    Dissection {
        rows,
        trouble: decode_error,
        size: frame.len() as u32,
        bytes: frame[..frame.len().min(MAX_SHOWN_BYTES)].to_vec(),
        ..Dissection::default()
    }
}

/// Decodes a dissection's Avro keys and values, if their bytes are among those shown.
pub(crate) fn with_avro(mut dissection: Dissection, world: &World) -> Dissection {
    for row in dissection.rows.iter_mut().filter(|row| row.name == "key" || row.name == "value") {
        let bytes = Cursor { bytes: &dissection.bytes, position: row.from as usize }.read_bytes().flatten();
        if let Some((id, json)) = bytes.and_then(|bytes| world.decoded(bytes)) {
            row.value = format!("{json} (Avro, ID {id})");
        }
    }
    dissection
}

/// Shows a ZooKeeper message as a single field.
fn dissect_zookeeper(frame: &[u8], summary: String) -> Dissection {
    let mut rows = RowBuilder { rows: Vec::new(), frame };
    rows.add(0, "Size", (frame.len() - SIZE_PREFIX_LEN).to_string(), 0..SIZE_PREFIX_LEN);
    rows.add(0, "Message", summary, SIZE_PREFIX_LEN..frame.len());
    let bytes = frame[..frame.len().min(MAX_SHOWN_BYTES)].to_vec();
    Dissection { rows: rows.rows, size: frame.len() as u32, bytes, ..Dissection::default() }
}

/// Dissects an HTTP message whose last `body` bytes are its body.
fn dissect_http(frame: &[u8], body: usize) -> Dissection {
    let (head, body) = frame.split_at(frame.len() - body);
    let (mut rows, mut at) = (RowBuilder { rows: Vec::new(), frame }, 0);
    for line in String::from_utf8_lossy(head).split_terminator("\r\n").filter(|line| !line.is_empty()) {
        let (name, value) = line.split_once(": ").filter(|_| at > 0).unwrap_or(("Start line", line));
        rows.add(0, name, value.to_owned(), at..at + line.len());
        at += line.len() + 2;
    }
    if !body.is_empty() {
        rows.add(
            0,
            "Body",
            String::from_utf8_lossy(&body[..body.len().min(MAX_SHOWN_BYTES)]).into(),
            head.len()..frame.len(),
        );
    }
    let bytes = frame[..frame.len().min(MAX_SHOWN_BYTES)].to_vec();
    Dissection { rows: rows.rows, size: frame.len() as u32, bytes, ..Dissection::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::messages::ProduceRequest;
    use crate::wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
    use crate::wire::records::{Record, build};
    use crate::wire::{Request, RequestKind, StrBytes, TopicName};
    use std::sync::Arc;

    fn dissect_produce() -> Dissection {
        let record = |key: &'static str| Record {
            timestamp_ms: 1_000,
            key: Some(key.as_bytes().into()),
            value: Some(b"{\"total\":42}".as_slice().into()),
            headers: vec![("trace".into(), Some(b"\x00\x01".as_slice().into()))],
        };
        let batch = build(&[record("cart-04"), record("cart-05")]);
        let data = PartitionProduceData::default().with_index(3).with_records(Some(batch));
        let topic = TopicProduceData::default()
            .with_name(TopicName(StrBytes::from_static_str("orders")))
            .with_partition_data(vec![data]);
        let body = ProduceRequest::default().with_acks(-1).with_topic_data(vec![topic]);
        let request = Request {
            api: crate::wire::ApiKey::Produce,
            version: 12,
            correlation_id: 211,
            client_id: StrBytes::from_static_str("checkout"),
            body: RequestKind::Produce(body),
        };
        dissect_message(&Message::Request(Arc::new(request)))
    }

    #[test]
    fn a_produce_request_is_dissected_down_to_its_records() {
        let dissection = dissect_produce();
        assert_eq!(dissection.trouble, None);
        let value = |name: &str| dissection.rows.iter().find(|row| row.name == name).map(|row| row.value.as_str());
        assert_eq!(value("RequestApiKey"), Some("0 Produce"));
        assert_eq!((value("Acks"), value("CorrelationId")), (Some("-1 all"), Some("211")));
        assert_eq!((value("recordsCount"), value("magic")), (Some("2"), Some("2")));
        let keys: Vec<&str> =
            dissection.rows.iter().filter(|row| row.name == "key").map(|row| row.value.as_str()).collect();
        assert_eq!(keys, ["\"cart-04\"", "\"cart-05\""]);
        assert_eq!(value("header \"trace\""), Some("0x0001"));
    }

    #[test]
    fn fields_nest_inside_their_parents_and_bytes_map_to_fields() {
        let dissection = dissect_produce();
        for (n, row) in dissection.rows.iter().enumerate() {
            let parent = dissection.rows[..n].iter().rev().find(|other| other.depth < row.depth);
            if let Some(parent) = parent {
                assert!(parent.from <= row.from && row.to <= parent.to, "{row:?} in {parent:?}");
            }
            assert!(row.to <= dissection.size);
        }
        let key = dissection.rows.iter().position(|row| row.name == "key").expect("a key");
        assert_eq!(dissection.row_at(dissection.rows[key].from + 2), Some(key));
        let bytes = &dissection.bytes[dissection.rows[key].from as usize + 1..dissection.rows[key].to as usize];
        assert_eq!(bytes, b"cart-04");
    }
}

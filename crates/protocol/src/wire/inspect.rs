//! Parses any frame into a tree of fields with their byte ranges, for the inspector and the wire log.
//!
//! The tree follows Kafka's own message definitions (`schema.txt`) rather than the `kafka-protocol` crate's types.

use super::controller_requests::{ControlMessage, HEADER_VERSIONS};
use super::cursor::Cursor;
use super::message::FrameError;
use super::schema::{Definition, Direction, Kind, REQUEST_HEADER, RESPONSE_HEADER, schema};
use kafka_protocol::messages::ApiKey;
use std::ops::Range;
use uuid::Uuid;

/// A message field or an array element.
#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    pub name: &'static str,
    /// The field's byte range in the frame, including the field's length prefix.
    pub range: Range<usize>,
    pub value: Value,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(String),
    Uuid(Uuid),
    /// Raw bytes, as a range in the frame.
    Bytes(Range<usize>),
    /// Record batches, as a range in the frame.
    Records(Range<usize>),
    Array(Vec<Field>),
    Struct(Vec<Field>),
}

/// Parses a request frame, without its length prefix, into header and body fields.
///
/// # Errors
/// Says where and why parsing failed.
pub fn request(frame: &[u8]) -> Result<(Vec<Field>, Vec<Field>), FrameError> {
    Reader { frame, position: 0 }.request()
}

/// Parses a response frame for `api` at `version`, without its length prefix, into header and body fields.
///
/// # Errors
/// Says where and why parsing failed.
pub fn response(frame: &[u8], api: ApiKey, version: i16) -> Result<(Vec<Field>, Vec<Field>), FrameError> {
    let mut reader = Reader { frame, position: 0 };
    let header = reader.message((RESPONSE_HEADER, Direction::Header), api.response_header_version(version))?;
    let body = reader.message((api as i16, Direction::Response), version)?;
    Ok((header, body))
}

/// Parses a ZooKeeper mode controller message, without its length prefix, into header and body fields.
///
/// # Errors
/// Says where and why parsing failed.
pub fn control(frame: &[u8], message: &ControlMessage) -> Result<(Vec<Field>, Vec<Field>), FrameError> {
    let (header, header_version, direction) = match message.is_response() {
        true => (RESPONSE_HEADER, HEADER_VERSIONS.1, Direction::Response),
        false => (REQUEST_HEADER, HEADER_VERSIONS.0, Direction::Request),
    };
    let mut reader = Reader { frame, position: 0 };
    let header = reader.message((header, Direction::Header), header_version)?;
    Ok((header, reader.message((message.api(), direction), message.version())?))
}

/// Parses a request body that has no header. Trailing bytes are ignored.
///
/// # Errors
/// Says where and why parsing failed.
pub fn request_body(bytes: &[u8], api_key: i16, version: i16) -> Result<Vec<Field>, FrameError> {
    Reader { frame: bytes, position: 0 }.message((api_key, Direction::Request), version)
}

/// Parses a response body that has no header. Trailing bytes are ignored.
///
/// # Errors
/// Says where and why parsing failed.
pub fn response_body(bytes: &[u8], api_key: i16, version: i16) -> Result<Vec<Field>, FrameError> {
    Reader { frame: bytes, position: 0 }.message((api_key, Direction::Response), version)
}

/// Parses a coordinator record's key into its record type and fields.
///
/// # Errors
/// Says where and why parsing failed. Returns [`FrameError::UnknownApi`] for an unknown record type.
pub fn coordinator_key(bytes: &[u8]) -> Result<(i16, Vec<Field>), FrameError> {
    let mut reader = Reader { frame: bytes, position: 0 };
    let kind = reader.int(2)? as i16;
    Ok((kind, reader.message((kind, Direction::Key), 0)?))
}

/// Parses the value of a coordinator record of type `kind` into its version and fields.
///
/// # Errors
/// Says where and why parsing failed.
pub fn coordinator_value(bytes: &[u8], kind: i16) -> Result<(i16, Vec<Field>), FrameError> {
    let mut reader = Reader { frame: bytes, position: 0 };
    let version = reader.int(2)? as i16;
    Ok((version, reader.message((kind, Direction::Value), version)?))
}

type Reader<'a> = Cursor<&'a [u8]>;

impl Reader<'_> {
    fn request(&mut self) -> Result<(Vec<Field>, Vec<Field>), FrameError> {
        let frame = self.frame;
        if frame.len() < 8 {
            return Err(FrameError::TooShort(frame.len()));
        }
        let (key, version) = (i16::from_be_bytes([frame[0], frame[1]]), i16::from_be_bytes([frame[2], frame[3]]));
        let api = ApiKey::try_from(key).map_err(|()| FrameError::UnknownApi(key))?;
        let header = self.message((REQUEST_HEADER, Direction::Header), api.request_header_version(version))?;
        let body = self.message((key, Direction::Request), version)?;
        Ok((header, body))
    }

    fn message(&mut self, key: (i16, Direction), version: i16) -> Result<Vec<Field>, FrameError> {
        let schema = schema(key).ok_or(FrameError::UnknownApi(key.0))?;
        self.fields(&schema.fields, version, schema.flexible.contains(&version))
    }

    fn fields(
        &mut self,
        definitions: &'static [Definition],
        version: i16,
        flexible: bool,
    ) -> Result<Vec<Field>, FrameError> {
        let mut fields = Vec::new();
        for definition in definitions.iter().filter(|d| d.versions.contains(&version) && d.tag_at(version).is_none()) {
            fields.push(self.field(definition, version, flexible)?);
        }
        if flexible {
            for _ in 0..self.unsigned_varint()? {
                let (tag, length) = (self.unsigned_varint()?, self.unsigned_varint()? as usize);
                let start = self.position;
                match definitions.iter().find(|d| d.tag_at(version) == Some(tag)) {
                    Some(definition) => fields.push(self.field(definition, version, flexible)?),
                    None => {
                        self.skip(length)?;
                    }
                }
                if self.position != start + length {
                    return Err(self.malformed("a tagged field has another length than it says"));
                }
            }
        }
        Ok(fields)
    }

    fn field(&mut self, definition: &'static Definition, version: i16, flexible: bool) -> Result<Field, FrameError> {
        let start = self.position;
        let flexible = flexible && definition.may_be_compact;
        let nullable = definition.nullable.contains(&version);
        let value = if definition.is_array {
            match self.length(4, flexible)? {
                None if nullable => Value::Null,
                None => return Err(self.malformed("null where an array must be")),
                // Every element takes at least one byte.
                Some(count) if count > self.unread() => {
                    return Err(self.malformed("an array is longer than its frame"));
                }
                Some(count) => {
                    let elements = (0..count).map(|_| self.element(definition, version, flexible));
                    Value::Array(elements.collect::<Result<_, _>>()?)
                }
            }
        } else if definition.kind == Kind::Struct && nullable && self.int(1)? <= 0 {
            Value::Null
        } else {
            self.value(definition, version, flexible, nullable)?
        };
        Ok(Field { name: definition.name, range: start..self.position, value })
    }

    fn element(&mut self, definition: &'static Definition, version: i16, flexible: bool) -> Result<Field, FrameError> {
        let start = self.position;
        let value = self.value(definition, version, flexible, false)?;
        Ok(Field { name: "", range: start..self.position, value })
    }

    fn value(
        &mut self,
        definition: &'static Definition,
        version: i16,
        flexible: bool,
        nullable: bool,
    ) -> Result<Value, FrameError> {
        Ok(match definition.kind {
            Kind::Bool => Value::Bool(self.int(1)? != 0),
            Kind::Int(width) => Value::Int(self.int(width)?),
            Kind::UInt16 => Value::Int(self.int(2)? & 0xffff),
            Kind::Float64 => Value::Float(f64::from_bits(self.int(8)? as u64)),
            Kind::Uuid => Value::Uuid(Uuid::from_slice(self.take(16)?).expect("16 bytes")),
            Kind::Struct => Value::Struct(self.fields(&definition.fields, version, flexible)?),
            Kind::Text | Kind::Bytes | Kind::Records => {
                let width = if definition.kind == Kind::Text { 2 } else { 4 };
                let Some(length) = self.length(width, flexible)? else {
                    return if nullable { Ok(Value::Null) } else { Err(self.malformed("null where a value must be")) };
                };
                let start = self.position;
                let bytes = self.take(length)?;
                match definition.kind {
                    Kind::Text => match std::str::from_utf8(bytes) {
                        Ok(text) => Value::Text(text.to_string()),
                        Err(_) => return Err(self.malformed("a text is not UTF-8")),
                    },
                    Kind::Records => Value::Records(start..start + length),
                    _ => Value::Bytes(start..start + length),
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_a_request_field_by_field() {
        // A Metadata v12 request for one topic by name, from the client "py".
        let frame = b"\0\x03\0\x0c\0\0\0\x01\0\x02py\0\x02\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x03t1\0\x01\0\0";
        let (header, body) = request(frame).unwrap();
        assert_eq!((header[3].name, &header[3].value), ("ClientId", &Value::Text("py".into())));
        let Value::Array(topics) = &body[0].value else { panic!("{body:?}") };
        let Value::Struct(topic) = &topics[0].value else { panic!("{topics:?}") };
        assert_eq!((topic[1].name, &topic[1].value), ("Name", &Value::Text("t1".into())));
        assert_eq!(&frame[topic[1].range.clone()], b"\x03t1");
        assert_eq!((body[1].name, &body[1].value), ("AllowAutoTopicCreation", &Value::Bool(true)));
    }

    #[test]
    fn rejects_impossible_lengths() {
        // A Metadata v1 request that claims two billion topics.
        let huge = b"\0\x03\0\x01\0\0\0\x01\xff\xff\x7f\xff\xff\xff";
        let Err(FrameError::Malformed(reason)) = request(huge) else { panic!("the frame should be malformed") };
        assert!(reason.contains("an array is longer than its frame"), "{reason}");
        for frame in [&b"\0\x12\0\x03\0\0\0\x01\0\x05ab"[..], b"\0\x03\0\x01\0\0\0\x01\xff\xff\0\0\0\x01\xff\xff"] {
            assert!(matches!(request(frame), Err(FrameError::Malformed(_))));
        }
    }
}

//! Field encoding for the generated record types.
//!
//! Kafka has two encodings. In the flexible one (KIP-482), lengths are unsigned varints and optional fields are tagged.
//! In the older one, string lengths are 16 bits, other lengths are 32 bits, and a length of -1 means null. Metadata
//! records have been flexible since version 0. The records in `__consumer_offsets` are older, and most aren't flexible.
//!
//! The `kafka-protocol` crate's field codec is private, so this module reimplements it.

use super::StrBytes;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::fmt;
use uuid::Uuid;

/// Why a record couldn't be decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordError {
    /// The input ends in the middle of a field.
    Truncated,
    /// A string isn't valid UTF-8.
    NotUtf8,
    /// A length is invalid, or a non-nullable field is null.
    Length,
    /// The frame version isn't 1.
    Frame(u32),
    /// No record type has this API key.
    ApiKey(i16),
    /// The record type with this API key doesn't have this version.
    Version(i16, i16),
    /// This many bytes are left over after the record.
    Garbage(usize),
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Truncated => f.write_str("the record ends inside a field"),
            Self::NotUtf8 => f.write_str("a text in the record is not UTF-8"),
            Self::Length => f.write_str("a field of the record has a length that it cannot have"),
            Self::Frame(version) => write!(f, "frame version {version} is not 1"),
            Self::ApiKey(key) => write!(f, "no record has api key {key}"),
            Self::Version(key, version) => write!(f, "the record with api key {key} has no version {version}"),
            Self::Garbage(n) => write!(f, "{n} bytes follow the record"),
        }
    }
}

impl std::error::Error for RecordError {}

/// The version and encoding used to write or read a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Format {
    pub(super) version: i16,
    pub(super) flexible: bool,
}

impl Format {
    /// Returns the format for a record type whose versions are all flexible.
    pub(super) fn flexible(version: i16) -> Self {
        Self { version, flexible: true }
    }
}

/// A field that can be written and read.
pub(super) trait Wire: Sized {
    fn put(&self, out: &mut BytesMut, format: Format);
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError>;
}

/// A key or value in a coordinator's log (`coordinator-key` and `coordinator-value` in Kafka's schemas).
pub(super) trait CoordinatorMessage: Wire {
    /// The record type, which is written at the start of the key.
    const API_KEY: i16;
    /// The highest version that Kafka 4.1 reads. The version is written at the start of the value.
    const MAX_VERSION: i16;
    /// The first flexible version, or `i16::MAX` if there isn't one.
    const FLEXIBLE_FROM: i16;

    /// Returns the format for `version`.
    fn format(version: i16) -> Format {
        Format { version, flexible: version >= Self::FLEXIBLE_FROM }
    }
}

macro_rules! number {
    ($type:ty, $put:ident, $get:ident) => {
        impl Wire for $type {
            fn put(&self, out: &mut BytesMut, _format: Format) {
                out.$put(*self);
            }
            fn get(input: &mut Bytes, _format: Format) -> Result<Self, RecordError> {
                input.$get().map_err(|_| RecordError::Truncated)
            }
        }
    };
}

number!(i8, put_i8, try_get_i8);
number!(i16, put_i16, try_get_i16);
number!(u16, put_u16, try_get_u16);
number!(i32, put_i32, try_get_i32);
number!(i64, put_i64, try_get_i64);
number!(f64, put_f64, try_get_f64);

impl Wire for bool {
    fn put(&self, out: &mut BytesMut, _format: Format) {
        out.put_u8(u8::from(*self));
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        Ok(i8::get(input, format)? != 0)
    }
}

impl Wire for Uuid {
    fn put(&self, out: &mut BytesMut, _format: Format) {
        out.put_slice(self.as_bytes());
    }
    fn get(input: &mut Bytes, _format: Format) -> Result<Self, RecordError> {
        Ok(Self::from_u128(input.try_get_u128().map_err(|_| RecordError::Truncated)?))
    }
}

impl Wire for StrBytes {
    fn put(&self, out: &mut BytesMut, format: Format) {
        put_length(out, Some(self.len()), LengthKind::String, format);
        out.put_slice(self.as_bytes());
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        Option::get(input, format)?.ok_or(RecordError::Length)
    }
}

impl Wire for Option<StrBytes> {
    fn put(&self, out: &mut BytesMut, format: Format) {
        match self {
            Some(text) => text.put(out, format),
            None => put_length(out, None, LengthKind::String, format),
        }
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        let Some(length) = get_length(input, LengthKind::String, format)? else { return Ok(None) };
        StrBytes::from_utf8(input.split_to(length)).map(Some).map_err(|_| RecordError::NotUtf8)
    }
}

impl Wire for Bytes {
    fn put(&self, out: &mut BytesMut, format: Format) {
        put_length(out, Some(self.len()), LengthKind::BytesOrArray, format);
        out.put_slice(self);
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        let length = get_length(input, LengthKind::BytesOrArray, format)?.ok_or(RecordError::Length)?;
        Ok(input.split_to(length))
    }
}

/// Implements `Wire` for a nullable tagged struct. A leading byte says whether the struct is present.
macro_rules! nullable_structure {
    ($type:ty) => {
        impl Wire for Option<$type> {
            fn put(&self, out: &mut BytesMut, format: Format) {
                i8::from(self.is_some()).put(out, format);
                if let Some(structure) = self {
                    structure.put(out, format);
                }
            }

            fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
                if i8::get(input, format)? <= 0 { Ok(None) } else { <$type>::get(input, format).map(Some) }
            }
        }
    };
}
pub(super) use nullable_structure;

impl<T: Wire> Wire for Vec<T> {
    fn put(&self, out: &mut BytesMut, format: Format) {
        put_length(out, Some(self.len()), LengthKind::BytesOrArray, format);
        for element in self.iter() {
            element.put(out, format);
        }
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        Option::get(input, format)?.ok_or(RecordError::Length)
    }
}

impl<T: Wire> Wire for Option<Vec<T>> {
    fn put(&self, out: &mut BytesMut, format: Format) {
        match self {
            Some(elements) => elements.put(out, format),
            None => put_length(out, None, LengthKind::BytesOrArray, format),
        }
    }
    fn get(input: &mut Bytes, format: Format) -> Result<Self, RecordError> {
        let Some(length) = get_length(input, LengthKind::BytesOrArray, format)? else { return Ok(None) };
        (0..length).map(|_| T::get(input, format)).collect::<Result<_, _>>().map(Some)
    }
}

/// The tagged fields at the end of a flexible struct.
#[derive(Default)]
pub(super) struct Tags {
    count: u32,
    bytes: BytesMut,
}

impl Tags {
    /// Adds a field. Tags must be added in ascending order.
    pub(super) fn add(&mut self, tag: u32, value: &impl Wire, format: Format) {
        let mut field = BytesMut::new();
        value.put(&mut field, format);
        put_varint(&mut self.bytes, tag);
        put_varint(&mut self.bytes, field.len() as u32);
        self.bytes.put(field);
        self.count += 1;
    }

    pub(super) fn finish(self, out: &mut BytesMut, format: Format) {
        if format.flexible {
            put_varint(out, self.count);
            out.put(self.bytes);
        }
    }
}

/// Reads the tagged fields at the end of a flexible struct. Unknown tags are skipped.
pub(super) fn read_tags(
    input: &mut Bytes,
    format: Format,
    mut read_field: impl FnMut(u32, &mut Bytes) -> Result<(), RecordError>,
) -> Result<(), RecordError> {
    if !format.flexible {
        return Ok(());
    }
    for _ in 0..get_varint(input)? {
        let (tag, size) = (get_varint(input)?, get_varint(input)? as usize);
        if size > input.len() {
            return Err(RecordError::Truncated);
        }
        read_field(tag, &mut input.split_to(size))?;
    }
    Ok(())
}

/// Returns whether a field exists at the version being written. Panics if a non-default value would be lost, because
/// that's a bug.
pub(super) fn only_in(exists: bool, is_default: bool, field: &str) -> bool {
    assert!(exists || is_default, "the record sets {field}, which does not exist at this version");
    exists
}

/// What a length measures, which determines its width in the older encoding.
#[derive(Clone, Copy)]
enum LengthKind {
    /// A string's bytes (16 bits).
    String,
    /// Raw bytes or array elements (32 bits).
    BytesOrArray,
}

fn put_length(out: &mut BytesMut, length: Option<usize>, kind: LengthKind, format: Format) {
    match kind {
        _ if format.flexible => put_varint(out, length.map_or(0, |length| length as u32 + 1)),
        LengthKind::String => {
            let to_i16 = |length| i16::try_from(length).expect("a string has at most 32,767 bytes");
            out.put_i16(length.map_or(-1, to_i16));
        }
        LengthKind::BytesOrArray => out.put_i32(length.map_or(-1, |length| length as i32)),
    }
}

/// Reads a length. Each item takes at least one byte, so a length that exceeds the input is rejected before anything is
/// allocated.
fn get_length(input: &mut Bytes, kind: LengthKind, format: Format) -> Result<Option<usize>, RecordError> {
    let length = match kind {
        _ if format.flexible => i64::from(get_varint(input)?) - 1,
        LengthKind::String => i64::from(i16::get(input, format)?),
        LengthKind::BytesOrArray => i64::from(i32::get(input, format)?),
    };
    match usize::try_from(length) {
        Ok(length) if length > input.len() => Err(RecordError::Truncated),
        Ok(length) => Ok(Some(length)),
        Err(_) if length == -1 => Ok(None),
        Err(_) => Err(RecordError::Length),
    }
}

pub(crate) fn put_varint(out: &mut BytesMut, mut value: u32) {
    while value >= 0x80 {
        out.put_u8(value as u8 | 0x80);
        value >>= 7;
    }
    out.put_u8(value as u8);
}

pub(crate) fn get_varint(input: &mut impl Buf) -> Result<u32, RecordError> {
    let mut value = 0;
    for shift in (0..35).step_by(7) {
        let byte = input.try_get_u8().map_err(|_| RecordError::Truncated)?;
        value |= u32::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok(value);
        }
    }
    Err(RecordError::Length)
}

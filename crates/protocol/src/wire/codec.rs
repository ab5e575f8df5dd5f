//! Encodes and decodes messages using Kafka's own message definitions (`schema.txt`).
//!
//! The `kafka-protocol` crate generates separate code for every version of every field, which would be a tenth of the
//! page's download. Here, a message only exposes its fields (`fields.rs`), and a single walk over its definition
//! measures, writes, or reads it. Debug builds check every message against the crate's codec (`bodies.rs`). That also
//! catches fields that are set but don't exist at the version.
//!
//! Input can come from outside the simulation, so a length that doesn't fit in the frame must be rejected before
//! anything is allocated.

use super::cursor::Cursor;
use super::message::FrameError;
use super::schema::{Definition, Direction, Fields, Schema, schema};
use super::{BrokerId, StrBytes, TopicName};
use crate::base::Sort;
use bytes::{Bytes, BytesMut};
use kafka_protocol::messages::{GroupId, ProducerId, TransactionalId};
use std::collections::BTreeMap;
use uuid::Uuid;

/// A field's value.
pub(super) trait Item {
    /// Writes the value, or only counts its bytes.
    fn write(&self, definition: &Definition, out: &mut Writer<'_>);

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError>;

    /// Returns whether the value is the default. A tagged field with its default value is omitted.
    fn is_default(&self, definition: &Definition) -> bool;
}

/// A struct whose fields are indexed in definition order.
pub(super) trait Structure {
    fn field(&self, n: usize) -> Option<&dyn Item>;

    fn field_mut(&mut self, n: usize) -> Option<&mut dyn Item>;

    /// Returns the tagged fields that aren't in the definition, or `None` if no version has tagged fields.
    fn unknown(&self) -> Option<&BTreeMap<i32, Bytes>> {
        None
    }

    fn unknown_mut(&mut self) -> Option<&mut BTreeMap<i32, Bytes>> {
        None
    }
}

const MISSING_FIELD: &str = "fields.rs has every field of the definition";

/// The longest string that Kafka reads or writes, even in versions whose encoding could hold more.
pub const MAX_STRING_BYTES: usize = i16::MAX as usize;

/// The result of writing or counting a message.
#[derive(Clone, Copy)]
pub(super) struct WriteOutcome {
    pub(super) size: usize,
    /// `false` if a string is longer than [`MAX_STRING_BYTES`], in which case the bytes aren't a valid message.
    pub(super) fits: bool,
}

/// Writes a message to a buffer, or only measures it.
pub(super) struct Writer<'a> {
    out: Option<&'a mut BytesMut>,
    size: usize,
    fits: bool,
    version: i16,
    flexible: bool,
}

impl<'a> Writer<'a> {
    /// Writes a message at `version`, or only counts its bytes if there's no buffer.
    pub(super) fn message(
        message: (i16, Direction),
        version: i16,
        fields: &dyn Structure,
        out: Option<&'a mut BytesMut>,
    ) -> WriteOutcome {
        let schema =
            schema(message).filter(|schema| schema.valid.contains(&version)).expect("the version exists in Kafka");
        let mut writer = Writer { out, size: 0, fits: true, version, flexible: schema.flexible.contains(&version) };
        writer.fields(&schema.fields, fields);
        WriteOutcome { size: writer.size, fits: writer.fits }
    }

    fn fields(&mut self, definitions: &Fields, fields: &dyn Structure) {
        let Some(_) = self.out else { return self.measure(definitions, fields) };
        let mut tagged = Vec::new();
        for (n, definition) in definitions.iter().enumerate() {
            if definition.versions.contains(&self.version) {
                let field = fields.field(n).expect(MISSING_FIELD);
                match definition.tag_at(self.version) {
                    None => field.write(definition, self),
                    Some(_) if field.is_default(definition) => {}
                    Some(tag) => tagged.push((tag, n)),
                }
            }
        }
        if self.flexible {
            let unknown = self.write_tag_count(tagged.len(), fields);
            tagged.order();
            for (tag, n) in tagged {
                self.write_tagged_field(tag, &definitions[n], fields.field(n).expect(MISSING_FIELD));
            }
            self.write_unknown_tags(unknown);
        }
    }

    /// Measures the fields. Most are fixed-width numbers, so their values don't need to be read.
    fn measure(&mut self, definitions: &Fields, fields: &dyn Structure) {
        let (layout, mut tags) = (definitions.sizes_at(self.version), 0);
        self.size += layout.fixed_size;
        for n in &layout.variable_fields {
            let (definition, field) = (&definitions[*n], fields.field(*n).expect(MISSING_FIELD));
            match definition.tag_at(self.version) {
                None => field.write(definition, self),
                Some(_) if field.is_default(definition) => {}
                Some(tag) => {
                    tags += 1;
                    self.write_tagged_field(tag, definition, field);
                }
            }
        }
        if self.flexible {
            let unknown = self.write_tag_count(tags, fields);
            self.write_unknown_tags(unknown);
        }
    }

    /// Writes the number of tagged fields, and returns the ones that aren't in the definition.
    fn write_tag_count<'f>(&mut self, known: usize, fields: &'f dyn Structure) -> Option<&'f BTreeMap<i32, Bytes>> {
        let unknown = fields.unknown().filter(|unknown| !unknown.is_empty());
        self.unsigned_varint(known + unknown.map_or(0, BTreeMap::len));
        unknown
    }

    fn write_unknown_tags(&mut self, unknown: Option<&BTreeMap<i32, Bytes>>) {
        for (tag, bytes) in unknown.into_iter().flatten() {
            self.unsigned_varint(*tag as usize);
            self.unsigned_varint(bytes.len());
            self.put(bytes);
        }
    }

    /// Writes a field's tag, size, and value.
    fn write_tagged_field(&mut self, tag: u32, definition: &Definition, field: &dyn Item) {
        let mut measurer = Writer { out: None, size: 0, ..*self };
        field.write(definition, &mut measurer);
        let size = measurer.size;
        self.fits &= measurer.fits;
        self.unsigned_varint(tag as usize);
        self.unsigned_varint(size);
        match self.out {
            Some(_) => field.write(definition, self),
            None => self.size += size,
        }
    }

    fn put(&mut self, bytes: &[u8]) {
        self.size += bytes.len();
        if let Some(out) = &mut self.out {
            out.extend_from_slice(bytes);
        }
    }

    fn int(&mut self, value: i64, width: usize) {
        self.put(&value.to_be_bytes()[8 - width..]);
    }

    fn unsigned_varint(&mut self, value: usize) {
        let mut rest = value as u32;
        while rest >= 0x80 {
            self.put(&[rest as u8 | 0x80]);
            rest >>= 7;
        }
        self.put(&[rest as u8]);
    }

    /// Writes a length or null, either in compact form or in `width` bytes.
    fn length(&mut self, definition: &Definition, length: Option<usize>, width: usize) {
        if self.flexible && definition.may_be_compact {
            self.unsigned_varint(length.map_or(0, |length| length + 1));
        } else {
            self.int(length.map_or(-1, |length| length as i64), width);
        }
    }

    /// Writes length-prefixed bytes, or null.
    fn bytes(&mut self, definition: &Definition, bytes: Option<&[u8]>, width: usize) {
        self.length(definition, bytes.map(<[u8]>::len), width);
        self.put(bytes.unwrap_or_default());
    }

    fn text(&mut self, definition: &Definition, text: Option<&StrBytes>) {
        self.fits &= text.is_none_or(|text| text.len() <= MAX_STRING_BYTES);
        self.bytes(definition, text.map(|text| text.as_bytes()), 2);
    }
}

/// Reads a message from a frame without its length prefix.
pub(super) struct Reader {
    cursor: Cursor<Bytes>,
    version: i16,
    flexible: bool,
    /// How many more array elements and tagged fields the frame may have.
    pub(super) entries_left: usize,
}

impl Reader {
    pub(super) fn new(frame: Bytes) -> Self {
        Self { cursor: Cursor { frame, position: 0 }, version: 0, flexible: false, entries_left: usize::MAX }
    }

    /// Returns the unread bytes.
    pub(super) fn rest(&self) -> Bytes {
        self.cursor.frame.slice(self.cursor.position..)
    }

    /// Reads a message at `version` into `fields`, which must be empty.
    ///
    /// # Errors
    /// Says where and why parsing failed.
    pub(super) fn message(
        &mut self,
        message: (i16, Direction),
        version: i16,
        fields: &mut dyn Structure,
    ) -> Result<(), FrameError> {
        let Schema { fields: definitions, valid, flexible } =
            schema(message).ok_or(FrameError::UnknownApi(message.0))?;
        if !valid.contains(&version) {
            return Err(FrameError::Malformed("specified version not supported by this message type".into()));
        }
        self.version = version;
        self.flexible = flexible.contains(&version);
        self.fields(definitions, fields)
    }

    fn fields(&mut self, definitions: &[Definition], fields: &mut dyn Structure) -> Result<(), FrameError> {
        let version = self.version;
        for (n, definition) in definitions.iter().enumerate() {
            if definition.versions.contains(&version) && definition.tag_at(version).is_none() {
                fields.field_mut(n).expect(MISSING_FIELD).read(definition, self)?;
            }
        }
        if !self.flexible {
            return Ok(());
        }
        for _ in 0..self.cursor.unsigned_varint()? {
            self.consume_entries(1)?;
            let (tag, length) = (self.cursor.unsigned_varint()?, self.cursor.unsigned_varint()? as usize);
            let start = self.cursor.position;
            match definitions.iter().position(|definition| definition.tag_at(version) == Some(tag)) {
                Some(n) => fields.field_mut(n).expect(MISSING_FIELD).read(&definitions[n], self)?,
                None => {
                    let bytes = self.take(length)?;
                    fields.unknown_mut().and_then(|unknown| unknown.insert(tag as i32, bytes));
                }
            }
            if self.cursor.position != start + length {
                return Err(self.cursor.malformed("a tagged field has another length than it says"));
            }
        }
        Ok(())
    }

    fn take(&mut self, length: usize) -> Result<Bytes, FrameError> {
        let range = self.cursor.skip(length)?;
        Ok(self.cursor.frame.slice(range))
    }

    /// Reads a length, or `None` if the field is null and may be.
    fn length(&mut self, definition: &Definition, width: usize) -> Result<Option<usize>, FrameError> {
        match self.cursor.length(width, self.flexible && definition.may_be_compact)? {
            Some(length) => Ok(Some(length)),
            None if definition.nullable.contains(&self.version) => Ok(None),
            None if definition.is_array => Err(self.cursor.malformed("null where an array must be")),
            None => Err(self.cursor.malformed("null where a value must be")),
        }
    }

    /// Reads an array's length. Every element takes at least one byte, which bounds the length.
    fn array_length(&mut self, definition: &Definition) -> Result<Option<usize>, FrameError> {
        let count = self.length(definition, 4)?;
        if count.is_some_and(|count| count > self.cursor.unread()) {
            return Err(self.cursor.malformed("an array is longer than its frame"));
        }
        self.consume_entries(count.unwrap_or(0))?;
        Ok(count)
    }

    fn consume_entries(&mut self, entries: usize) -> Result<(), FrameError> {
        self.entries_left = self.entries_left.checked_sub(entries).ok_or(FrameError::TooManyEntries)?;
        Ok(())
    }

    /// Reads length-prefixed bytes, or null.
    fn bytes(&mut self, definition: &Definition, width: usize) -> Result<Option<Bytes>, FrameError> {
        self.length(definition, width)?.map(|length| self.take(length)).transpose()
    }

    fn text(&mut self, definition: &Definition) -> Result<Option<StrBytes>, FrameError> {
        let Some(bytes) = self.bytes(definition, 2)? else { return Ok(None) };
        if bytes.len() > MAX_STRING_BYTES {
            return Err(self.cursor.malformed("a string is longer than 32,767 bytes"));
        }
        StrBytes::from_utf8(bytes).map(Some).map_err(|_| self.cursor.malformed("a text is not UTF-8"))
    }
}

impl<T: Structure> Item for T {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.fields(&definition.fields, self);
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        input.fields(&definition.fields, self)
    }

    fn is_default(&self, definition: &Definition) -> bool {
        all_default(self, &definition.fields)
    }
}

fn all_default(fields: &dyn Structure, definitions: &[Definition]) -> bool {
    let mut indexed = definitions.iter().enumerate();
    indexed.all(|(n, definition)| fields.field(n).expect(MISSING_FIELD).is_default(definition))
        && fields.unknown().is_none_or(BTreeMap::is_empty)
}

impl<T: Structure + Default> Item for Option<T> {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        if definition.nullable.contains(&out.version) {
            out.int(if self.is_some() { 1 } else { -1 }, 1);
        }
        if let Some(fields) = self {
            out.fields(&definition.fields, fields);
        }
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = None;
        if definition.nullable.contains(&input.version) && input.cursor.int(1)? < 0 {
            return Ok(());
        }
        input.fields(&definition.fields, self.insert(T::default()))
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_none()
    }
}

impl<T: Item + Default> Item for Vec<T> {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.length(definition, Some(self.len()), 4);
        for element in self.iter() {
            element.write(definition, out);
        }
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        for _ in 0..input.array_length(definition)?.unwrap_or_default() {
            self.push(T::default());
            self.last_mut().expect("an element was just pushed").read(definition, input)?;
        }
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_empty()
    }
}

impl<T: Item + Default> Item for Option<Vec<T>> {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        match self {
            Some(elements) => elements.write(definition, out),
            None => out.length(definition, None, 4),
        }
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = None;
        let Some(count) = input.array_length(definition)? else { return Ok(()) };
        let elements = self.insert(Vec::new());
        for _ in 0..count {
            elements.push(T::default());
            elements.last_mut().expect("an element was just pushed").read(definition, input)?;
        }
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_none()
    }
}

macro_rules! numbers {
    ($($type:ty, $width:literal;)*) => {
        $(impl Item for $type {
            fn write(&self, _definition: &Definition, out: &mut Writer<'_>) {
                out.int(i64::from(*self), $width);
            }

            fn read(&mut self, _definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
                *self = input.cursor.int($width)? as $type;
                Ok(())
            }

            fn is_default(&self, definition: &Definition) -> bool {
                i64::from(*self) == definition.default
            }
        })*
    };
}

numbers! { i8, 1; i16, 2; u16, 2; i32, 4; i64, 8; }

impl Item for f64 {
    fn write(&self, _definition: &Definition, out: &mut Writer<'_>) {
        out.put(&self.to_be_bytes());
    }

    fn read(&mut self, _definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = Self::from_bits(input.cursor.int(8)? as u64);
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        *self == 0.0
    }
}

impl Item for bool {
    fn write(&self, _definition: &Definition, out: &mut Writer<'_>) {
        out.int(i64::from(*self), 1);
    }

    fn read(&mut self, _definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = input.cursor.int(1)? != 0;
        Ok(())
    }

    fn is_default(&self, definition: &Definition) -> bool {
        i64::from(*self) == definition.default
    }
}

impl Item for Uuid {
    fn write(&self, _definition: &Definition, out: &mut Writer<'_>) {
        out.put(self.as_bytes());
    }

    fn read(&mut self, _definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = Uuid::from_slice(&input.take(16)?).expect("16 bytes");
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_nil()
    }
}

impl Item for StrBytes {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.text(definition, Some(self));
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = input.text(definition)?.unwrap_or_default();
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_empty()
    }
}

impl Item for Option<StrBytes> {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.text(definition, self.as_ref());
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = input.text(definition)?;
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_none()
    }
}

impl Item for Bytes {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.bytes(definition, Some(self), 4);
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = input.bytes(definition, 4)?.unwrap_or_default();
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_empty()
    }
}

impl Item for Option<Bytes> {
    fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
        out.bytes(definition, self.as_deref(), 4);
    }

    fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
        *self = input.bytes(definition, 4)?;
        Ok(())
    }

    fn is_default(&self, _definition: &Definition) -> bool {
        self.is_none()
    }
}

/// Implements `Item` for the crate's newtypes around numbers and strings.
macro_rules! named {
    ($($type:ident)*) => {
        $(impl Item for $type {
            fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
                self.0.write(definition, out);
            }

            fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
                self.0.read(definition, input)
            }

            fn is_default(&self, definition: &Definition) -> bool {
                self.0.is_default(definition)
            }
        })*
    };
}

named! { BrokerId ProducerId GroupId TopicName TransactionalId }

/// Implements `Item` for nullable string newtypes.
macro_rules! named_or_null {
    ($($type:ident)*) => {
        $(impl Item for Option<$type> {
            fn write(&self, definition: &Definition, out: &mut Writer<'_>) {
                out.text(definition, self.as_deref());
            }

            fn read(&mut self, definition: &Definition, input: &mut Reader) -> Result<(), FrameError> {
                *self = input.text(definition)?.map($type);
                Ok(())
            }

            fn is_default(&self, _definition: &Definition) -> bool {
                self.is_none()
            }
        })*
    };
}

named_or_null! { TopicName TransactionalId }

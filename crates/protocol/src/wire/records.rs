//! Record batches in format v2, which producers build, logs store, and consumers read.
//!
//! A batch is a 61-byte header followed by its records. The CRC-32C checksum covers everything from the attributes
//! onward. The base offset and leader epoch come before that, so a broker can set them without touching the rest. All
//! integers are big-endian, except that lengths and deltas inside a record are zigzag varints. The records can be
//! compressed, but the header never is.

use super::compression::Compression;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use std::fmt;

/// The size of a batch header, which is also the minimum size of a batch.
pub const HEADER_LEN: usize = 61;
/// The size of the base offset and batch length fields, which the batch length excludes.
const LOG_OVERHEAD: usize = 12;
/// The minimum batch length in any format, which is the overhead of a v0 record.
const MIN_LENGTH: i32 = 14;
/// The format version.
const MAGIC: i8 = 2;
/// The attribute bits that identify the codec.
pub(super) const CODEC: i16 = 7;
/// The attribute bit for `LogAppendTime` timestamps.
pub(super) const APPEND_TIME: i16 = 1 << 3;
/// The attribute bit for a transactional batch.
const TRANSACTIONAL: i16 = 1 << 4;
/// The attribute bit for a control batch.
const CONTROL: i16 = 1 << 5;
/// The attribute bit that says the base timestamp is the delete horizon.
pub(super) const DELETE_HORIZON: i16 = 1 << 6;

const BASE_OFFSET: usize = 0;
const LENGTH: usize = 8;
const LEADER_EPOCH: usize = 12;
const MAGIC_OFFSET: usize = 16;
const CRC: usize = 17;
pub(super) const ATTRIBUTES: usize = 21;
const LAST_OFFSET_DELTA: usize = 23;
pub(super) const BASE_TIMESTAMP: usize = 27;
pub(super) const MAX_TIMESTAMP: usize = 35;
const PRODUCER_ID: usize = 43;
const PRODUCER_EPOCH: usize = 51;
const BASE_SEQUENCE: usize = 53;
pub(super) const RECORD_COUNT: usize = 57;

/// A record as the application passes it to a producer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// Milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
    pub key: Option<Bytes>,
    /// `None` is a tombstone in a compacted topic.
    pub value: Option<Bytes>,
    /// The headers, in order. Keys can repeat.
    pub headers: Vec<(String, Option<Bytes>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchHeader {
    /// The offset of the first record.
    pub base_offset: i64,
    /// The size of the whole batch, in bytes.
    pub size: usize,
    /// The epoch of the leader that appended the batch, or -1 in a Produce request.
    pub leader_epoch: i32,
    pub crc: u32,
    /// Attribute bits: compression (0-2), timestamp type (3), transactional (4), control (5), delete horizon (6).
    pub attributes: i16,
    /// The last record's offset minus the base offset.
    pub last_offset_delta: i32,
    /// The first record's timestamp, in milliseconds since the Unix epoch.
    pub base_timestamp_ms: i64,
    /// The largest record timestamp, in milliseconds since the Unix epoch.
    pub max_timestamp_ms: i64,
    /// The idempotent producer's ID, or -1.
    pub producer_id: i64,
    /// The idempotent producer's epoch, or -1.
    pub producer_epoch: i16,
    /// The first record's sequence number, or -1.
    pub base_sequence: i32,
    pub record_count: i32,
}

impl BatchHeader {
    /// Returns the offset of the last record.
    pub fn last_offset(&self) -> i64 {
        self.base_offset + i64::from(self.last_offset_delta)
    }

    /// Returns the offset after the last record.
    pub fn next_offset(&self) -> i64 {
        self.last_offset() + 1
    }

    /// Returns the batch's compression codec.
    ///
    /// # Errors
    /// Fails if the codec ID is unknown.
    pub fn compression(&self) -> Result<Compression, BatchError> {
        Compression::of_attributes(self.attributes).ok_or(BatchError::Codec(self.attributes & 7))
    }

    /// Returns the timestamp that all the records share, if the batch uses `LogAppendTime`.
    pub fn append_time_ms(&self) -> Option<i64> {
        (self.attributes & APPEND_TIME != 0).then_some(self.max_timestamp_ms)
    }

    /// Returns when the batch's tombstones or marker can be removed, in milliseconds since the Unix epoch. This is
    /// `None` until the first cleaning.
    pub fn delete_horizon_ms(&self) -> Option<i64> {
        (self.attributes & DELETE_HORIZON != 0).then_some(self.base_timestamp_ms)
    }

    pub fn is_transactional(&self) -> bool {
        self.attributes & TRANSACTIONAL != 0
    }

    /// Returns whether the batch contains control records rather than application data.
    pub fn is_control(&self) -> bool {
        self.attributes & CONTROL != 0
    }
}

/// Identifies a batch's idempotent producer and its position in that producer's sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerStamp {
    pub producer_id: i64,
    pub epoch: i16,
    /// The first record's sequence number.
    pub base_sequence: i32,
}

impl ProducerStamp {
    /// The stamp for a non-idempotent producer.
    pub const NONE: Self = Self { producer_id: -1, epoch: -1, base_sequence: -1 };
}

/// Why a record batch is invalid. Clients see `CORRUPT_MESSAGE` or a similar error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchError {
    /// The input is shorter than a header, or shorter than the header claims.
    Truncated,
    /// The length field is invalid.
    BadLength(i32),
    /// The format (`magic`) isn't v2.
    Magic(i8),
    /// The checksum does not match the content.
    Crc {
        /// The checksum in the header.
        stored: u32,
        /// The checksum of the content.
        computed: u32,
    },
    /// A record is malformed, or the record count is wrong.
    Record(&'static str),
    /// The compression codec is unknown.
    Codec(i16),
    /// The compressed records are corrupt or too large.
    Decompress(Compression, String),
}

impl fmt::Display for BatchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Truncated => f.write_str("the batch is cut short"),
            Self::BadLength(n) if *n < MIN_LENGTH => {
                write!(f, "Record size {n} is less than the minimum record overhead ({MIN_LENGTH})")
            }
            Self::BadLength(n) => write!(f, "a batch length of {n} is less than a batch header's"),
            Self::Magic(m) => write!(f, "Invalid magic found in record: {m}"),
            Self::Crc { stored, computed } => {
                write!(f, "Record is corrupt (stored crc = {stored}, computed crc = {computed})")
            }
            Self::Record(reason) => f.write_str(reason),
            Self::Codec(id) => write!(f, "Unknown compression type id: {id}"),
            Self::Decompress(codec, reason) => write!(f, "records compressed with {codec} do not decompress: {reason}"),
        }
    }
}

impl std::error::Error for BatchError {}

/// Reads the header of the batch at the start of `bytes`, and checks that the batch is complete and in format v2. Use
/// [`check_crc`] to verify the checksum too.
pub fn header(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    if bytes.len() < LOG_OVERHEAD {
        return Err(BatchError::Truncated);
    }
    let length = i32_at(bytes, LENGTH);
    if length < MIN_LENGTH {
        return Err(BatchError::BadLength(length));
    }
    if bytes.len() <= MAGIC_OFFSET {
        return Err(BatchError::Truncated);
    }
    let magic = bytes[MAGIC_OFFSET] as i8;
    if magic != MAGIC {
        return Err(BatchError::Magic(magic));
    }
    if length < (HEADER_LEN - LOG_OVERHEAD) as i32 {
        return Err(BatchError::BadLength(length));
    }
    let size = LOG_OVERHEAD + length as usize;
    if bytes.len() < HEADER_LEN.max(size) {
        return Err(BatchError::Truncated);
    }
    Ok(BatchHeader {
        base_offset: i64_at(bytes, BASE_OFFSET),
        size,
        leader_epoch: i32_at(bytes, LEADER_EPOCH),
        crc: i32_at(bytes, CRC) as u32,
        attributes: i16_at(bytes, ATTRIBUTES),
        last_offset_delta: i32_at(bytes, LAST_OFFSET_DELTA),
        base_timestamp_ms: i64_at(bytes, BASE_TIMESTAMP),
        max_timestamp_ms: i64_at(bytes, MAX_TIMESTAMP),
        producer_id: i64_at(bytes, PRODUCER_ID),
        producer_epoch: i16_at(bytes, PRODUCER_EPOCH),
        base_sequence: i32_at(bytes, BASE_SEQUENCE),
        record_count: i32_at(bytes, RECORD_COUNT),
    })
}

/// Verifies the checksum of the batch at the start of `bytes`.
pub fn check_crc(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let header = header(bytes)?;
    let computed = crc32c::crc32c(&bytes[ATTRIBUTES..header.size]);
    if computed == header.crc { Ok(header) } else { Err(BatchError::Crc { stored: header.crc, computed }) }
}

/// Returns the batch with the base offset and leader epoch that a leader assigns. The checksum doesn't cover these.
pub fn stamp(batch: &Bytes, base_offset: i64, leader_epoch: i32) -> Bytes {
    let mut out = BytesMut::from(&batch[..]);
    out[BASE_OFFSET..LENGTH].copy_from_slice(&base_offset.to_be_bytes());
    out[LEADER_EPOCH..MAGIC_OFFSET].copy_from_slice(&leader_epoch.to_be_bytes());
    out.freeze()
}

/// Splits concatenated batches. A truncated batch at the end is dropped, as a consumer does in a fetch response.
pub fn split(mut bytes: Bytes) -> Result<Vec<(BatchHeader, Bytes)>, BatchError> {
    let mut batches = Vec::new();
    while !bytes.is_empty() {
        match header(&bytes) {
            Ok(header) => batches.push((header, bytes.split_to(header.size))),
            Err(BatchError::Truncated) => break,
            Err(e) => return Err(e),
        }
    }
    Ok(batches)
}

/// Builds an uncompressed batch like a non-idempotent producer does.
///
/// # Panics
/// Panics if there are no records, because producers never send empty batches.
pub fn build(records: &[Record]) -> Bytes {
    build_with(records.iter(), Compression::None, 0, ProducerStamp::NONE)
}

/// Builds a batch like a producer does: offsets start at 0, there's no leader epoch, and the first record sets the base
/// timestamp. `level` is the compression level.
///
/// # Panics
/// Panics if there are no records, because producers never send empty batches.
pub fn build_with<'a>(
    records: impl ExactSizeIterator<Item = &'a Record>,
    compression: Compression,
    level: i32,
    stamp: ProducerStamp,
) -> Bytes {
    let count = records.len() as i32;
    let mut out = BytesMut::with_capacity(HEADER_LEN + 64 * records.len());
    out.put_bytes(0, HEADER_LEN);
    let (mut base_timestamp_ms, mut max_timestamp_ms) = (None, i64::MIN);
    for (delta, record) in records.enumerate() {
        let base = *base_timestamp_ms.get_or_insert(record.timestamp_ms);
        max_timestamp_ms = max_timestamp_ms.max(record.timestamp_ms);
        put_record(&mut out, record, record.timestamp_ms.wrapping_sub(base), delta as i64);
    }
    let base_timestamp_ms = base_timestamp_ms.expect("a batch has at least one record");
    if compression != Compression::None {
        let compressed = compression.compress(&out[HEADER_LEN..], level);
        out.truncate(HEADER_LEN);
        out.extend_from_slice(&compressed);
    }
    let length = (out.len() - LOG_OVERHEAD) as i32;
    put(&mut out, LENGTH, &length.to_be_bytes());
    put(&mut out, LEADER_EPOCH, &(-1i32).to_be_bytes());
    put(&mut out, MAGIC_OFFSET, &MAGIC.to_be_bytes());
    put(&mut out, ATTRIBUTES, &compression.id().to_be_bytes());
    put(&mut out, LAST_OFFSET_DELTA, &(count - 1).to_be_bytes());
    put(&mut out, BASE_TIMESTAMP, &base_timestamp_ms.to_be_bytes());
    put(&mut out, MAX_TIMESTAMP, &max_timestamp_ms.to_be_bytes());
    put(&mut out, RECORD_COUNT, &count.to_be_bytes());
    put_stamp(&mut out, stamp);
    out.freeze()
}

/// Returns the batch with a new producer stamp and an updated checksum.
pub fn restamp(batch: &Bytes, stamp: ProducerStamp) -> Bytes {
    let mut out = BytesMut::from(&batch[..]);
    put_stamp(&mut out, stamp);
    out.freeze()
}

pub(super) fn put(out: &mut BytesMut, at: usize, value: &[u8]) {
    out[at..at + value.len()].copy_from_slice(value);
}

/// Finishes a batch by filling in its length and checksum.
pub(super) fn seal(mut out: BytesMut) -> Bytes {
    let length = (out.len() - LOG_OVERHEAD) as i32;
    put(&mut out, LENGTH, &length.to_be_bytes());
    put_crc(&mut out);
    out.freeze()
}

fn put_stamp(out: &mut BytesMut, stamp: ProducerStamp) {
    put(out, PRODUCER_ID, &stamp.producer_id.to_be_bytes());
    put(out, PRODUCER_EPOCH, &stamp.epoch.to_be_bytes());
    put(out, BASE_SEQUENCE, &stamp.base_sequence.to_be_bytes());
    put_crc(out);
}

fn put_crc(out: &mut BytesMut) {
    let crc = crc32c::crc32c(&out[ATTRIBUTES..]);
    put(out, CRC, &crc.to_be_bytes());
}

/// Like [`build`], but marks the result as a control batch.
pub(super) fn build_control(records: &[Record]) -> Bytes {
    with_attribute(&build(records), CONTROL)
}

/// Returns the batch marked as transactional.
pub fn in_transaction(batch: &Bytes) -> Bytes {
    with_attribute(batch, TRANSACTIONAL)
}

fn with_attribute(batch: &Bytes, attribute: i16) -> Bytes {
    let mut out = BytesMut::from(&batch[..]);
    let attributes = i16_at(batch, ATTRIBUTES) | attribute;
    put(&mut out, ATTRIBUTES, &attributes.to_be_bytes());
    put_crc(&mut out);
    out.freeze()
}

/// Returns an upper bound on the bytes that a record adds to a batch, at any position
/// (`DefaultRecord.recordSizeUpperBound`).
pub fn size_upper_bound(record: &Record) -> usize {
    /// The maximum size of the length, attributes, timestamp delta, and offset delta.
    const MAX_RECORD_OVERHEAD: usize = 21;
    MAX_RECORD_OVERHEAD + fields_size(record)
}

/// Returns a record's uncompressed size in a batch (`DefaultRecord.sizeInBytes`).
pub fn record_size(record: &Record, timestamp_delta: i64, offset_delta: i64) -> usize {
    let body = body_size(record, timestamp_delta, offset_delta);
    varint_size(body as i64) + body
}

/// Returns a record's size without its length prefix.
fn body_size(record: &Record, timestamp_delta: i64, offset_delta: i64) -> usize {
    1 + varint_size(timestamp_delta) + varint_size(offset_delta) + fields_size(record)
}

fn fields_size(record: &Record) -> usize {
    let field_size = |b: Option<usize>| b.map_or(1, |length| varint_size(length as i64) + length);
    let header_size = |(key, value): &(String, Option<Bytes>)| {
        field_size(Some(key.len())) + field_size(value.as_ref().map(Bytes::len))
    };
    let (key, value) = (record.key.as_ref().map(Bytes::len), record.value.as_ref().map(Bytes::len));
    let headers: usize = record.headers.iter().map(header_size).sum();
    field_size(key) + field_size(value) + varint_size(record.headers.len() as i64) + headers
}

/// Decodes a batch's records and their offsets.
pub fn decode(batch: &Bytes) -> Result<Vec<(i64, Record)>, BatchError> {
    let header = header(batch)?;
    let records = match header.compression()? {
        Compression::None => batch.slice(HEADER_LEN..header.size),
        codec => codec.decompress(&batch[HEADER_LEN..header.size])?.into(),
    };
    let to_bytes = |part: Option<&[u8]>| part.map(|part| records.slice_ref(part));
    let mut decoded = Vec::new();
    let mut rest = &records[..];
    for _ in 0..header.record_count {
        let mut headers = Vec::new();
        let parsed = get_record(&mut rest, |key, value| headers.push((key.to_owned(), to_bytes(value))))?;
        let timestamp_ms = parsed.timestamp_ms(&header);
        let record = Record { timestamp_ms, key: to_bytes(parsed.key), value: to_bytes(parsed.value), headers };
        decoded.push((header.base_offset.wrapping_add(parsed.offset_delta), record));
    }
    check_no_trailing_bytes(rest)?;
    Ok(decoded)
}

/// Returns the batch recompressed with the given codec and level, and with the log append time if there is one.
///
/// # Errors
/// Fails if the records can't be decompressed.
pub fn rewritten(
    batch: &Bytes,
    (codec, level): (Compression, i32),
    append_time_ms: Option<i64>,
) -> Result<Bytes, BatchError> {
    let header = header(batch)?;
    let (current_codec, compressed) = (header.compression()?, &batch[HEADER_LEN..header.size]);
    let mut out = BytesMut::from(&batch[..HEADER_LEN]);
    if current_codec == codec {
        out.extend_from_slice(compressed);
    } else {
        out.extend_from_slice(&codec.compress(&current_codec.decompress(compressed)?, level));
    }
    let mut attributes = header.attributes & !CODEC | codec.id();
    if let Some(append_time_ms) = append_time_ms {
        attributes |= APPEND_TIME;
        put(&mut out, MAX_TIMESTAMP, &append_time_ms.to_be_bytes());
    }
    put(&mut out, ATTRIBUTES, &attributes.to_be_bytes());
    Ok(seal(out))
}

/// Checks that a batch's records parse and match its record count, without keeping them.
pub fn check_records(batch: &[u8]) -> Result<(), BatchError> {
    for_each_record(batch, |_, _| {})
}

/// A record borrowed from its batch.
#[derive(Clone, Copy, Debug)]
pub struct RecordRef<'a> {
    /// Milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
}

/// Calls `visit` with each record and its offset, stopping at the first malformed record.
///
/// # Errors
/// Fails if a record is malformed or the record count is wrong.
pub fn for_each_record(batch: &[u8], mut visit: impl FnMut(i64, RecordRef<'_>)) -> Result<(), BatchError> {
    let header = header(batch)?;
    let compressed = &batch[HEADER_LEN..header.size];
    let decompressed = match header.compression()? {
        Compression::None => None,
        codec => Some(codec.decompress(compressed)?),
    };
    let mut rest = decompressed.as_deref().unwrap_or(compressed);
    for _ in 0..header.record_count {
        let record = get_record(&mut rest, |_, _| {})?;
        let (timestamp_ms, key, value) = (record.timestamp_ms(&header), record.key, record.value);
        visit(header.base_offset.wrapping_add(record.offset_delta), RecordRef { timestamp_ms, key, value });
    }
    check_no_trailing_bytes(rest)
}

fn check_no_trailing_bytes(rest: &[u8]) -> Result<(), BatchError> {
    if rest.is_empty() { Ok(()) } else { Err(BatchError::Record("bytes follow the last record")) }
}

pub(super) fn put_record(out: &mut BytesMut, record: &Record, timestamp_delta: i64, offset_delta: i64) {
    let body = body_size(record, timestamp_delta, offset_delta);
    put_varint(out, body as i64);
    out.put_i8(0);
    put_varint(out, timestamp_delta);
    put_varint(out, offset_delta);
    put_bytes(out, record.key.as_deref());
    put_bytes(out, record.value.as_deref());
    put_varint(out, record.headers.len() as i64);
    for (key, value) in &record.headers {
        put_bytes(out, Some(key.as_bytes()));
        put_bytes(out, value.as_deref());
    }
}

/// A record borrowed from its batch, without its headers.
struct ParsedRecord<'a> {
    timestamp_delta: i64,
    offset_delta: i64,
    key: Option<&'a [u8]>,
    value: Option<&'a [u8]>,
}

impl ParsedRecord<'_> {
    fn timestamp_ms(&self, batch: &BatchHeader) -> i64 {
        batch.append_time_ms().unwrap_or_else(|| batch.base_timestamp_ms.wrapping_add(self.timestamp_delta))
    }
}

/// Parses the next record, and passes each of its headers to `on_header`.
fn get_record<'a>(
    rest: &mut &'a [u8],
    mut on_header: impl FnMut(&'a str, Option<&'a [u8]>),
) -> Result<ParsedRecord<'a>, BatchError> {
    let length = get_varint(rest)?;
    if length < 0 || length as usize > rest.len() {
        return Err(BatchError::Record("a record is longer than its batch"));
    }
    let (mut body, after) = rest.split_at(length as usize);
    *rest = after;
    if body.is_empty() {
        return Err(BatchError::Record("a record is empty"));
    }
    body.advance(1);
    let (timestamp_delta, offset_delta) = (get_varint(&mut body)?, get_varint(&mut body)?);
    let (key, value) = (get_bytes(&mut body)?, get_bytes(&mut body)?);
    for _ in 0..get_varint(&mut body)? {
        let key = get_bytes(&mut body)?.ok_or(BatchError::Record("a header has no key"))?;
        let key = std::str::from_utf8(key).map_err(|_| BatchError::Record("a header key is not UTF-8"))?;
        on_header(key, get_bytes(&mut body)?);
    }
    if !body.is_empty() {
        return Err(BatchError::Record("bytes follow a record's headers"));
    }
    Ok(ParsedRecord { timestamp_delta, offset_delta, key, value })
}

/// Writes a zigzag varint, which is also how Avro encodes an `int` or a `long`.
pub(super) fn put_varint(out: &mut impl BufMut, value: i64) {
    let mut zigzag = ((value << 1) ^ (value >> 63)) as u64;
    while zigzag >= 0x80 {
        out.put_u8(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.put_u8(zigzag as u8);
}

/// Returns the size of a number as a zigzag varint.
fn varint_size(value: i64) -> usize {
    let zigzag = ((value << 1) ^ (value >> 63)) as u64;
    (64 - (zigzag | 1).leading_zeros() as usize).div_ceil(7)
}

fn get_varint(rest: &mut &[u8]) -> Result<i64, BatchError> {
    let mut zigzag = 0u64;
    for shift in (0..64).step_by(7) {
        let byte = rest.try_get_u8().map_err(|_| BatchError::Record("a number is cut short"))?;
        zigzag |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok((zigzag >> 1) as i64 ^ -((zigzag & 1) as i64));
        }
    }
    Err(BatchError::Record("a number is too long"))
}

fn put_bytes(out: &mut BytesMut, bytes: Option<&[u8]>) {
    match bytes {
        None => put_varint(out, -1),
        Some(bytes) => {
            put_varint(out, bytes.len() as i64);
            out.put_slice(bytes);
        }
    }
}

fn get_bytes<'a>(rest: &mut &'a [u8]) -> Result<Option<&'a [u8]>, BatchError> {
    match get_varint(rest)? {
        -1 => Ok(None),
        n if n >= 0 && n as usize <= rest.len() => {
            let (bytes, after) = rest.split_at(n as usize);
            *rest = after;
            Ok(Some(bytes))
        }
        _ => Err(BatchError::Record("a field is longer than its record")),
    }
}

pub(super) fn i16_at(bytes: &[u8], at: usize) -> i16 {
    i16::from_be_bytes(bytes[at..at + 2].try_into().expect("two bytes"))
}

fn i32_at(bytes: &[u8], at: usize) -> i32 {
    i32::from_be_bytes(bytes[at..at + 4].try_into().expect("four bytes"))
}

fn i64_at(bytes: &[u8], at: usize) -> i64 {
    i64::from_be_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checking_and_decoding_report_the_same_errors() {
        let record = |n: i64| Record {
            timestamp_ms: n,
            key: (n % 2 == 0).then(|| Bytes::from_static(b"key")),
            value: Some(Bytes::from_static(b"value")),
            headers: vec![("header".into(), Some(Bytes::from_static(b"h"))), ("none".into(), None)],
        };
        let records: Vec<Record> = (0..3).map(record).collect();
        for compression in [Compression::None, Compression::Gzip] {
            let valid = build_with(records.iter(), compression, 6, ProducerStamp::NONE);
            assert_eq!(check_records(&valid), Ok(()));
            let mut rejected = 0;
            for at in 0..valid.len() {
                for bit in 0..8 {
                    let mut damaged = valid.to_vec();
                    damaged[at] ^= 1 << bit;
                    let result = check_records(&damaged);
                    assert_eq!(result, decode(&damaged.into()).map(drop), "bit {bit} of byte {at}");
                    rejected += usize::from(result.is_err());
                }
            }
            assert!(rejected > 100, "{rejected} of the damaged batches were rejected");
        }
    }
}

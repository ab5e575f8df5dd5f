//! Rebuilds batches after compaction removes records from them (`MemoryRecords.filterTo`).
//!
//! No matter how few records remain, a batch must keep its first and last offsets, its producer, and its sequence
//! numbers, because replicas and producers rely on them. Tombstones and transaction markers are only removed after a
//! delay that starts at the first cleaning that sees them. That cleaning stores the deadline (the delete horizon) in
//! the batch's base timestamp field.

use super::compression::Compression;
use super::records::{
    self, APPEND_TIME, ATTRIBUTES, BASE_TIMESTAMP, BatchError, CODEC, DELETE_HORIZON, HEADER_LEN, MAX_TIMESTAMP,
    RECORD_COUNT, Record, i16_at, put, put_record, seal,
};
use bytes::{Bytes, BytesMut};

/// Rebuilds a batch with only the `kept` records, which must not be empty. `delete_horizon_ms` is when its tombstones
/// or marker can be removed, if it has any.
///
/// # Errors
/// Fails if the batch is invalid.
pub fn with_records(
    batch: &Bytes,
    kept: &[(i64, Record)],
    delete_horizon_ms: Option<i64>,
) -> Result<Bytes, BatchError> {
    let header = records::header(batch)?;
    let codec = header.compression()?;
    let first = kept.first().map(|(_, record)| record.timestamp_ms);
    let base = delete_horizon_ms.or(first).ok_or(BatchError::Record("a batch has a record"))?;
    let mut body = BytesMut::with_capacity(header.size);
    for (offset, record) in kept {
        put_record(&mut body, record, record.timestamp_ms.wrapping_sub(base), offset - header.base_offset);
    }
    let mut out = BytesMut::from(&batch[..HEADER_LEN]);
    match codec {
        Compression::None => out.extend_from_slice(&body),
        codec => out.extend_from_slice(&codec.compress(&body, codec.default_level())),
    }
    let horizon = if delete_horizon_ms.is_some() { DELETE_HORIZON } else { 0 };
    put(&mut out, ATTRIBUTES, &(header.attributes & !DELETE_HORIZON | horizon).to_be_bytes());
    put(&mut out, BASE_TIMESTAMP, &base.to_be_bytes());
    if header.attributes & APPEND_TIME == 0 {
        let max_timestamp = kept.iter().map(|(_, record)| record.timestamp_ms).max().unwrap_or(base);
        put(&mut out, MAX_TIMESTAMP, &max_timestamp.to_be_bytes());
    }
    put(&mut out, RECORD_COUNT, &(kept.len() as i32).to_be_bytes());
    Ok(seal(out))
}

/// Returns just the batch's header, which preserves the producer's progress.
pub fn without_records(batch: &Bytes) -> Bytes {
    let mut out = BytesMut::from(&batch[..HEADER_LEN]);
    let attributes = i16_at(batch, ATTRIBUTES) & !(CODEC | DELETE_HORIZON);
    put(&mut out, ATTRIBUTES, &attributes.to_be_bytes());
    put(&mut out, BASE_TIMESTAMP, &(-1i64).to_be_bytes());
    put(&mut out, RECORD_COUNT, &0i32.to_be_bytes());
    seal(out)
}

#[cfg(test)]
mod tests {
    use super::super::records::{ProducerStamp, build_with, check_crc, decode, in_transaction, stamp};
    use super::*;

    fn record(timestamp_ms: i64, key: &str, value: Option<&str>) -> Record {
        let to_bytes = |text: &str| Bytes::copy_from_slice(text.as_bytes());
        Record { timestamp_ms, key: Some(to_bytes(key)), value: value.map(to_bytes), headers: vec![("h".into(), None)] }
    }

    #[test]
    fn a_cleaned_batch_keeps_its_offsets_producer_and_remaining_records() {
        let records = [record(100, "a", Some("1")), record(90, "b", None), record(120, "a", Some("2"))];
        let producer = ProducerStamp { producer_id: 7, epoch: 1, base_sequence: 40 };
        for codec in [Compression::None, Compression::Gzip, Compression::Lz4] {
            let batch =
                stamp(&in_transaction(&build_with(records.iter(), codec, codec.default_level(), producer)), 50, 3);
            let before = check_crc(&batch).unwrap();
            for horizon in [None, Some(5_000)] {
                let kept = decode(&batch).unwrap().split_off(1);
                let cleaned = with_records(&batch, &kept[..1], horizon).unwrap();
                let after = check_crc(&cleaned).unwrap();
                assert_eq!(decode(&cleaned).unwrap(), [(51, records[1].clone())]);
                assert_eq!((after.delete_horizon_ms(), after.max_timestamp_ms), (horizon, 90));
                assert_eq!((after.base_offset, after.last_offset(), after.leader_epoch), (50, 52, 3));
                assert_eq!((after.producer_id, after.producer_epoch, after.base_sequence), (7, 1, 40));
                assert!(after.is_transactional() && after.compression() == before.compression());
                let empty = without_records(&cleaned);
                let after = check_crc(&empty).unwrap();
                assert_eq!((empty.len(), after.record_count, decode(&empty)), (HEADER_LEN, 0, Ok(Vec::new())));
                assert_eq!((after.last_offset(), after.base_sequence, after.delete_horizon_ms()), (52, 40, None));
                assert_eq!((after.base_timestamp_ms, after.max_timestamp_ms), (-1, 90));
            }
        }
    }
}

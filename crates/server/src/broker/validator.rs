//! Validates a producer's batch and converts it to the topic's settings before the leader appends it (`UnifiedLog`,
//! `LogValidator`).

use super::config::{RecordRules, TopicConfig};
use crate::base::TopicPartition;
use crate::wire::records::{self, BatchError, BatchHeader};
use crate::wire::{Compression, ErrorCode};
use bytes::Bytes;

/// The reason a batch was rejected.
#[derive(Debug)]
pub(super) struct BatchRejection {
    pub(super) error: ErrorCode,
    pub(super) message: Option<String>,
    /// Only set if the log itself rejected the batch. Otherwise -1.
    pub(super) log_start_offset: i64,
    /// The index and error message of each invalid record.
    pub(super) record_errors: Vec<(i32, String)>,
}

impl From<ErrorCode> for BatchRejection {
    fn from(error: ErrorCode) -> Self {
        Self { error, message: None, log_start_offset: -1, record_errors: Vec::new() }
    }
}

/// The timestamp of a record that doesn't have one.
const NO_TIMESTAMP: i64 = -1;
/// The maximum number of record errors listed in a message.
const MAX_LISTED_ERRORS: usize = 3;

/// Validates a batch and returns it in the form to append. `now_ms` is the leader's clock.
///
/// # Errors
/// Returns the reason the batch was rejected.
pub(super) fn validate(
    (header, batch): (&BatchHeader, &Bytes),
    tp: &TopicPartition,
    config: &TopicConfig,
    log_start_offset: i64,
    now_ms: i64,
) -> Result<(BatchHeader, Bytes), BatchRejection> {
    if header.size > config.max_message_bytes {
        return Err(ErrorCode::MESSAGE_TOO_LARGE.into());
    }
    records::check_crc(batch).map_err(|_| ErrorCode::CORRUPT_MESSAGE)?;
    let with_log_start = |rejection: BatchRejection| BatchRejection { log_start_offset, ..rejection };
    if header.record_count < 1 || header.last_offset_delta != header.record_count - 1 {
        return Err(with_log_start(ErrorCode::INVALID_RECORD.into()));
    }
    check_records(batch, tp, &config.records, now_ms).map_err(with_log_start)?;
    let (header, batch) = match config.records.rewrite_batch(header, batch, now_ms) {
        Some(rewritten) => rewritten.map_err(|error| with_log_start(to_rejection(&error)))?,
        None => (*header, batch.clone()),
    };
    if header.size > config.max_message_bytes {
        return Err(ErrorCode::MESSAGE_TOO_LARGE.into());
    }
    if header.size as u64 > config.log.segment_bytes as u64 {
        return Err(ErrorCode::RECORD_LIST_TOO_LARGE.into());
    }
    Ok((header, batch))
}

/// Validates every record and reports all the invalid ones.
fn check_records(batch: &Bytes, tp: &TopicPartition, rules: &RecordRules, now_ms: i64) -> Result<(), BatchRejection> {
    let (mut record_errors, mut has_invalid_timestamp) = (Vec::new(), false);
    let mut batch_index = 0;
    let parsed = records::for_each_record(batch, |offset, record| {
        if rules.compacted && record.key.is_none() {
            record_errors.push((
                batch_index,
                format!("Compacted topic cannot accept message without key in topic partition {tp}"),
            ));
        } else if let Some(message) = rules.timestamp_error(offset, record.timestamp_ms, now_ms) {
            record_errors.push((batch_index, message));
            has_invalid_timestamp = true;
        }
        batch_index += 1;
    });
    parsed.map_err(|error| to_rejection(&error))?;
    if record_errors.is_empty() {
        return Ok(());
    }
    let (error, message) = if has_invalid_timestamp {
        (ErrorCode::INVALID_TIMESTAMP, "One or more records have been rejected due to invalid timestamp".to_owned())
    } else {
        let listed: Vec<String> = record_errors
            .iter()
            .take(MAX_LISTED_ERRORS)
            .map(|(batch_index, message)| format!("RecordError(batchIndex={batch_index}, message='{message}')"))
            .collect();
        let message = format!(
            "One or more records have been rejected due to {} record errors in total, and only showing the first three \
             errors at most: [{}]",
            record_errors.len(),
            listed.join(", ")
        );
        (ErrorCode::INVALID_RECORD, message)
    };
    Err(BatchRejection { message: Some(message), record_errors, ..error.into() })
}

fn to_rejection(error: &BatchError) -> BatchRejection {
    match error {
        // Kafka has no specific error code for a decompression failure.
        BatchError::Decompress(..) | BatchError::Codec(_) => ErrorCode::UNKNOWN_SERVER_ERROR.into(),
        _ => ErrorCode::INVALID_RECORD.into(),
    }
}

impl RecordRules {
    /// Returns an error message if a record's timestamp is out of range.
    fn timestamp_error(&self, offset: i64, timestamp_ms: i64, now_ms: i64) -> Option<String> {
        if self.by_append_time || timestamp_ms == NO_TIMESTAMP {
            return None;
        }
        let age = now_ms.wrapping_sub(timestamp_ms);
        let is_out_of_range = age > self.before_max_ms || age.wrapping_neg() > self.after_max_ms;
        let (from, to) = (now_ms.wrapping_sub(self.before_max_ms), now_ms.wrapping_add(self.after_max_ms));
        is_out_of_range.then(|| {
            format!(
                "Timestamp {timestamp_ms} of message with offset {offset} is out of range. The timestamp should be \
                 within [{from}, {to}]"
            )
        })
    }

    /// Rewrites a batch with the topic's compression and, if configured, the log append time. Returns `None` if no
    /// change is needed.
    fn rewrite_batch(
        &self,
        header: &BatchHeader,
        batch: &Bytes,
        now_ms: i64,
    ) -> Option<Result<(BatchHeader, Bytes), BatchError>> {
        let source_codec = header.compression().unwrap_or(Compression::None);
        let (codec, level) = self.compression.unwrap_or((source_codec, source_codec.default_level()));
        if codec == source_codec && !self.by_append_time {
            return None;
        }
        let append_time = self.by_append_time.then_some(now_ms);
        let rewritten = records::rewritten(batch, (codec, level), append_time);
        Some(rewritten.and_then(|batch| Ok((records::header(&batch)?, batch))))
    }
}

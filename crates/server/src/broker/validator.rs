//! What a leader checks of a producer's batch before it appends it, and how it changes the batch to the topic's taste
//! (`UnifiedLog`, `LogValidator`).

use super::config::{RecordRules, TopicConfig};
use crate::base::TopicPartition;
use crate::wire::records::{self, BatchError, BatchHeader};
use crate::wire::{Compression, ErrorCode};
use bytes::Bytes;

/// Why a batch is not appended.
#[derive(Debug)]
pub(super) struct Refusal {
    pub(super) error: ErrorCode,
    pub(super) message: Option<String>,
    /// Known when the log itself refused.
    pub(super) log_start_offset: i64,
    /// The records at fault, by their place in the batch, each with what is wrong with it.
    pub(super) records: Vec<(i32, String)>,
}

impl From<ErrorCode> for Refusal {
    fn from(error: ErrorCode) -> Self {
        Self { error, message: None, log_start_offset: -1, records: Vec::new() }
    }
}

/// What a record without a timestamp has.
const NO_TIMESTAMP: i64 = -1;
/// How many faults of records a message names.
const NAMED: usize = 3;

/// Checks a batch for a partition, and gives it as the log takes it. `now_ms` is the leader's clock.
///
/// # Errors
/// Why the log does not take it.
pub(super) fn validate(
    (header, batch): (&BatchHeader, &Bytes),
    tp: &TopicPartition,
    config: &TopicConfig,
    log_start_offset: i64,
    now_ms: i64,
) -> Result<(BatchHeader, Bytes), Refusal> {
    if header.size > config.max_message_bytes {
        return Err(ErrorCode::MESSAGE_TOO_LARGE.into());
    }
    records::check_crc(batch).map_err(|_| ErrorCode::CORRUPT_MESSAGE)?;
    let of_log = |refusal: Refusal| Refusal { log_start_offset, ..refusal };
    if header.record_count < 1 || header.last_offset_delta != header.record_count - 1 {
        return Err(of_log(ErrorCode::INVALID_RECORD.into()));
    }
    check_records(batch, tp, &config.records, now_ms).map_err(of_log)?;
    let (header, batch) = match config.records.rewritten(header, batch, now_ms) {
        Some(changed) => changed.map_err(|error| of_log(of_batch(&error)))?,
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

/// Checks each record: all that are at fault are named.
fn check_records(batch: &Bytes, tp: &TopicPartition, rules: &RecordRules, now_ms: i64) -> Result<(), Refusal> {
    let (mut wrong, mut untimely) = (Vec::new(), false);
    let mut place = 0;
    let parsed = records::look_at_records(batch, |offset, record| {
        if rules.compacted && record.key.is_none() {
            wrong.push((place, format!("Compacted topic cannot accept message without key in topic partition {tp}")));
        } else if let Some(why) = rules.out_of_range(offset, record.timestamp_ms, now_ms) {
            wrong.push((place, why));
            untimely = true;
        }
        place += 1;
    });
    parsed.map_err(|error| of_batch(&error))?;
    if wrong.is_empty() {
        return Ok(());
    }
    let (error, message) = if untimely {
        (ErrorCode::INVALID_TIMESTAMP, "One or more records have been rejected due to invalid timestamp".to_owned())
    } else {
        let named: Vec<String> = wrong
            .iter()
            .take(NAMED)
            .map(|(place, why)| format!("RecordError(batchIndex={place}, message='{why}')"))
            .collect();
        let message = format!(
            "One or more records have been rejected due to {} record errors in total, and only showing the first three \
             errors at most: [{}]",
            wrong.len(),
            named.join(", ")
        );
        (ErrorCode::INVALID_RECORD, message)
    };
    Err(Refusal { message: Some(message), records: wrong, ..error.into() })
}

fn of_batch(error: &BatchError) -> Refusal {
    match error {
        // What does not decompress is no fault that Kafka has a code for.
        BatchError::Decompress(..) | BatchError::Codec(_) => ErrorCode::UNKNOWN_SERVER_ERROR.into(),
        _ => ErrorCode::INVALID_RECORD.into(),
    }
}

impl RecordRules {
    /// Why a record's timestamp is not taken, if it is not.
    fn out_of_range(&self, offset: i64, timestamp_ms: i64, now_ms: i64) -> Option<String> {
        if self.by_append_time || timestamp_ms == NO_TIMESTAMP {
            return None;
        }
        let age = now_ms.wrapping_sub(timestamp_ms);
        let is_out = age > self.before_max_ms || age.wrapping_neg() > self.after_max_ms;
        let (from, to) = (now_ms.wrapping_sub(self.before_max_ms), now_ms.wrapping_add(self.after_max_ms));
        is_out.then(|| {
            format!(
                "Timestamp {timestamp_ms} of message with offset {offset} is out of range. The timestamp should be \
                 within [{from}, {to}]"
            )
        })
    }

    /// The batch with the topic's compression and, if the topic wants it, the time of its appending; none where it can stay
    /// as it is.
    fn rewritten(
        &self,
        header: &BatchHeader,
        batch: &Bytes,
        now_ms: i64,
    ) -> Option<Result<(BatchHeader, Bytes), BatchError>> {
        let own = header.compression().unwrap_or(Compression::None);
        let (codec, level) = self.compression.unwrap_or((own, own.default_level()));
        if codec == own && !self.by_append_time {
            return None;
        }
        let append_time = self.by_append_time.then_some(now_ms);
        let rewritten = records::rewritten(batch, (codec, level), append_time);
        Some(rewritten.and_then(|batch| Ok((records::header(&batch)?, batch))))
    }
}

//! Tracks each idempotent producer's state in a log, and validates its batches.
//!
//! The log remembers a producer's last five batches. That's enough to recognize a retry with five requests in flight,
//! and to respond with the original offsets. Any other batch must continue from the last sequence number. An unknown
//! producer can start at any sequence number, because its records may have been deleted. Sequence numbers wrap from
//! 2147483647 to 0.
//!
//! Followers and crash recovery skip validation, because the leader has already validated everything in the log.

use crate::wire::ErrorCode;
use crate::wire::control::{self, Control};
use crate::wire::records::{self, BatchHeader};
use bytes::Bytes;

/// The number of batches remembered per producer (`ProducerStateEntry.NUM_BATCHES_TO_RETAIN`).
const NUM_BATCHES_TO_RETAIN: usize = 5;
const NO_SEQUENCE: i32 = -1;
/// The epoch of an unknown producer.
const NO_EPOCH: i16 = -1;

/// Adds `step` to a sequence number, wrapping around to 0.
pub fn sequence_after(sequence: i32, step: i32) -> i32 {
    if sequence > i32::MAX - step { step - (i32::MAX - sequence) - 1 } else { sequence + step }
}

/// Subtracts `step` from a sequence number, wrapping around to `i32::MAX`.
pub fn sequence_before(sequence: i32, step: i32) -> i32 {
    if sequence < step { i32::MAX - (step - sequence) + 1 } else { sequence - step }
}

/// The source of an append, which determines how it's validated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A producer. Its sequence numbers are checked.
    Client,
    /// A coordinator. Its epochs are checked, but it has no sequence numbers.
    Coordinator,
    /// Replication from the leader, or a replay of the log itself. Nothing is checked.
    Replication,
}

/// One of a producer's recently appended batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RememberedBatch {
    pub last_sequence: i32,
    pub last_offset: i64,
    /// The last offset minus the first.
    pub offset_delta: i32,
    /// The batch's largest timestamp, in ms since the Unix epoch.
    pub timestamp_ms: i64,
}

impl RememberedBatch {
    pub fn first_sequence(&self) -> i32 {
        sequence_before(self.last_sequence, self.offset_delta)
    }

    pub fn first_offset(&self) -> i64 {
        self.last_offset - i64::from(self.offset_delta)
    }
}

/// One producer's state in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    /// -1 if the producer is unknown.
    pub epoch: i16,
    /// The epoch of the transaction coordinator that wrote the last marker, or -1 if there hasn't been one.
    pub coordinator_epoch: i32,
    /// The last batch's timestamp in ms since the Unix epoch. Used to expire the producer.
    pub last_timestamp_ms: i64,
    /// The first offset of the producer's open transaction.
    pub transaction_start: Option<i64>,
    /// Up to five recent batches from the current epoch, oldest first.
    pub batches: Vec<RememberedBatch>,
}

impl Default for ProducerEntry {
    fn default() -> Self {
        Self {
            epoch: NO_EPOCH,
            coordinator_epoch: -1,
            last_timestamp_ms: -1,
            transaction_start: None,
            batches: Vec::new(),
        }
    }
}

impl ProducerEntry {
    /// Returns the last record's sequence number, or -1 if no batch is remembered.
    pub fn last_sequence(&self) -> i32 {
        self.batches.last().map_or(NO_SEQUENCE, |batch| batch.last_sequence)
    }

    /// Returns the remembered batch that `header` duplicates, if any.
    pub fn duplicate_of(&self, header: &BatchHeader) -> Option<RememberedBatch> {
        let last_sequence = last_sequence_of(header);
        let has_same_sequences =
            |b: &&RememberedBatch| b.first_sequence() == header.base_sequence && b.last_sequence == last_sequence;
        if header.producer_epoch == self.epoch { self.batches.iter().find(has_same_sequences).copied() } else { None }
    }

    /// Switches to `epoch`, clearing the remembered batches if it's a new one.
    fn maybe_update_epoch(&mut self, epoch: i16) {
        if self.epoch != epoch {
            self.batches.clear();
            self.epoch = epoch;
        }
    }

    fn add_batch(&mut self, batch: RememberedBatch) {
        if self.batches.len() == NUM_BATCHES_TO_RETAIN {
            self.batches.remove(0);
        }
        self.batches.push(batch);
    }

    /// Applies the result of an append.
    pub(super) fn update(&mut self, appended: ProducerEntry) {
        self.maybe_update_epoch(appended.epoch);
        for batch in appended.batches {
            self.add_batch(batch);
        }
        self.coordinator_epoch = appended.coordinator_epoch;
        self.transaction_start = appended.transaction_start;
        self.last_timestamp_ms = appended.last_timestamp_ms;
    }
}

/// A transaction that was ended by a marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompletedTransaction {
    pub first_offset: i64,
    /// The marker's offset.
    pub last_offset: i64,
    pub aborted: bool,
}

/// A transaction marker from a coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndMarker {
    /// `true` for a commit and `false` for an abort.
    pub commit: bool,
    pub coordinator_epoch: i32,
}

/// The fields of a data batch that affect producer state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SequencedBatch {
    /// The producer epoch.
    pub epoch: i16,
    pub first_sequence: i32,
    pub last_sequence: i32,
    pub first_offset: i64,
    pub last_offset: i64,
    /// The batch's largest timestamp, in ms since the Unix epoch.
    pub timestamp_ms: i64,
    pub transactional: bool,
}

/// The state that a leader keeps while it verifies a transaction with the coordinator (KIP-890).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Verification {
    /// The lowest sequence number seen during verification. The transaction can't start with a higher one.
    pub lowest_sequence: i32,
    /// Whether the producer's epoch is bumped with each transaction, in which case an unknown producer must start at
    /// sequence 0.
    pub epoch_bump: bool,
}

impl Verification {
    /// Returns `true` if a transaction can start at sequence number `first_sequence`, given the producer's state in the
    /// log.
    pub fn admits(&self, first_sequence: i32, entry: Option<&ProducerEntry>) -> bool {
        let must_be_zero = self.epoch_bump && entry.is_none_or(|known| known.batches.is_empty());
        first_sequence <= self.lowest_sequence && (first_sequence == 0 || !must_be_zero)
    }
}

/// A pending append. It validates each batch against the producer's state and collects the changes.
#[derive(Clone, Debug)]
pub struct ProducerAppend {
    /// The producer's state before the append.
    pub known: ProducerEntry,
    /// The updated epochs and open transaction, with only the batches from this append.
    pub new: ProducerEntry,
    pub origin: Origin,
    /// The verification in progress, if any.
    pub verification: Option<Verification>,
}

impl ProducerAppend {
    /// Starts an append for a producer whose current state is `current`.
    pub fn new(current: &ProducerEntry, origin: Origin) -> Self {
        let new = ProducerEntry { batches: Vec::new(), ..*current };
        Self { known: current.clone(), new, origin, verification: None }
    }

    /// Validates and applies a data batch.
    ///
    /// # Errors
    /// `INVALID_PRODUCER_EPOCH` if the producer was fenced, `OUT_OF_ORDER_SEQUENCE_NUMBER`, or `INVALID_TXN_STATE` for
    /// a non-transactional batch in an open transaction.
    pub fn batch(&mut self, batch: &SequencedBatch) -> Result<(), ErrorCode> {
        self.check_epoch(batch.epoch)?;
        if self.origin == Origin::Client {
            self.check_sequence(batch.epoch, batch.first_sequence)?;
        }
        self.new.maybe_update_epoch(batch.epoch);
        self.new.add_batch(RememberedBatch {
            last_sequence: batch.last_sequence,
            last_offset: batch.last_offset,
            offset_delta: (batch.last_offset - batch.first_offset) as i32,
            timestamp_ms: batch.timestamp_ms,
        });
        self.new.last_timestamp_ms = batch.timestamp_ms;
        match (self.new.transaction_start, batch.transactional) {
            (Some(_), false) => return Err(ErrorCode::INVALID_TXN_STATE),
            (None, true) => self.new.transaction_start = Some(batch.first_offset),
            _ => {}
        }
        Ok(())
    }

    /// Validates and applies a transaction marker.
    ///
    /// # Errors
    /// `INVALID_PRODUCER_EPOCH`, or `TRANSACTION_COORDINATOR_FENCED` if a newer coordinator has taken over.
    pub fn marker(
        &mut self,
        marker: EndMarker,
        epoch: i16,
        offset: i64,
        timestamp_ms: i64,
    ) -> Result<Option<CompletedTransaction>, ErrorCode> {
        self.check_epoch(epoch)?;
        if self.new.coordinator_epoch > marker.coordinator_epoch && self.origin != Origin::Replication {
            return Err(ErrorCode::TRANSACTION_COORDINATOR_FENCED);
        }
        let to_completed =
            |first_offset| CompletedTransaction { first_offset, last_offset: offset, aborted: !marker.commit };
        let completed = self.new.transaction_start.take().map(to_completed);
        self.new.maybe_update_epoch(epoch);
        self.new.coordinator_epoch = marker.coordinator_epoch;
        self.new.last_timestamp_ms = timestamp_ms;
        Ok(completed)
    }

    /// Validates and applies an encoded data batch or marker.
    ///
    /// # Errors
    /// See [`Self::batch`] and [`Self::marker`].
    pub fn stored(&mut self, header: &BatchHeader, bytes: &Bytes) -> Result<Option<CompletedTransaction>, ErrorCode> {
        if !header.is_control() {
            return self.batch(&to_sequenced_batch(header)).map(|()| None);
        }
        match decode_end_marker(bytes) {
            Some((marker, timestamp_ms)) => {
                self.marker(marker, header.producer_epoch, header.base_offset, timestamp_ms)
            }
            None => Ok(None),
        }
    }

    /// Rejects a write from a fenced producer, which has an old producer epoch.
    fn check_epoch(&self, epoch: i16) -> Result<(), ErrorCode> {
        let is_fenced = epoch < self.new.epoch && self.origin != Origin::Replication;
        if is_fenced { Err(ErrorCode::INVALID_PRODUCER_EPOCH) } else { Ok(()) }
    }

    /// Rejects an idempotent producer's batch if its sequence number is out of order.
    fn check_sequence(&self, epoch: i16, first_sequence: i32) -> Result<(), ErrorCode> {
        let is_in_order = match self.verification {
            Some(verification) if !verification.admits(first_sequence, Some(&self.known)) => false,
            _ if epoch != self.new.epoch => first_sequence == 0 || self.new.epoch == NO_EPOCH,
            _ => {
                let last = match self.new.batches.last() {
                    Some(batch) => batch.last_sequence,
                    None if epoch == self.known.epoch => self.known.last_sequence(),
                    None => NO_SEQUENCE,
                };
                let is_next =
                    i64::from(first_sequence) == i64::from(last) + 1 || (first_sequence == 0 && last == i32::MAX);
                self.known.epoch == NO_EPOCH || is_next
            }
        };
        if is_in_order { Ok(()) } else { Err(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER) }
    }
}

fn last_sequence_of(header: &BatchHeader) -> i32 {
    match header.base_sequence {
        NO_SEQUENCE => NO_SEQUENCE,
        first => sequence_after(first, header.last_offset_delta),
    }
}

fn to_sequenced_batch(header: &BatchHeader) -> SequencedBatch {
    SequencedBatch {
        epoch: header.producer_epoch,
        first_sequence: header.base_sequence,
        last_sequence: last_sequence_of(header),
        first_offset: header.base_offset,
        last_offset: header.last_offset(),
        timestamp_ms: header.max_timestamp_ms,
        transactional: header.is_transactional(),
    }
}

/// Decodes a transaction marker and its timestamp. Returns `None` for other control batches.
fn decode_end_marker(batch: &Bytes) -> Option<(EndMarker, i64)> {
    let (_, record) = records::decode(batch).ok()?.into_iter().next()?;
    match control::read(&record).ok()? {
        Control::EndTransaction { is_commit, coordinator_epoch } => {
            Some((EndMarker { commit: is_commit, coordinator_epoch }, record.timestamp_ms))
        }
        _ => None,
    }
}

//! Partitions become part of a transaction (AddPartitionsToTxn, AddOffsetsToTxn).

use super::metadata::Transaction;
use super::shard::{Answer, Entry, Then, TransactionShard, Turn};
use super::state::TransactionState;
use crate::base::TopicPartition;
use crate::broker::coordinators::{Effect, RequestToken};
use crate::wire::{ErrorCode, StrBytes};

/// Who writes: a transactional id with its producer's id and epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Writer {
    /// The transactional id.
    pub id: StrBytes,
    /// The producer's id.
    pub producer_id: i64,
    /// The producer's epoch.
    pub epoch: i16,
    /// The version of transactions that it speaks.
    pub version: i16,
}

impl TransactionShard {
    /// Adds partitions to a transaction, which begins with the first.
    pub fn add_partitions(
        &mut self,
        turn: &mut Turn<'_>,
        token: RequestToken,
        writer: &Writer,
        partitions: &[TopicPartition],
    ) {
        match self.joined_by(writer, partitions, turn.now_ms()) {
            Ok(Some(next)) => {
                self.change(turn, &writer.id, next, Then::Answer(token, Answer::Added(ErrorCode::NONE)));
            }
            Ok(None) => turn.push(Effect::Respond { request: token, response: Answer::Added(ErrorCode::NONE) }),
            Err(error) => turn.push(Effect::Respond { request: token, response: Answer::Added(error) }),
        }
    }

    /// The transaction with these partitions; none where it has them.
    fn joined_by(
        &self,
        writer: &Writer,
        partitions: &[TopicPartition],
        now_ms: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        // First: the producer may have an id that it gets with what is under way.
        if self.entries.get(&writer.id).is_some_and(|entry| entry.pending.is_some()) {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let Entry { is, .. } = self.entry_of(writer)?;
        if is.state.is_ending() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let has_all = is.state == TransactionState::Ongoing && partitions.iter().all(|tp| is.partitions.contains(tp));
        Ok((!has_all).then(|| is.with_partitions(partitions, writer.version, now_ms)))
    }

    /// Whether partitions are part of a transaction, as a leader asks for a client that adds them itself; an error for each.
    ///
    /// # Errors
    /// What is wrong with the writer.
    pub fn verify_partitions(
        &self,
        writer: &Writer,
        partitions: &[TopicPartition],
    ) -> Result<Vec<ErrorCode>, ErrorCode> {
        let Entry { is, .. } = self.entry_of(writer)?;
        if is.state.is_ending() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let verify = |tp: &TopicPartition| match is.partitions.contains(tp) {
            true => ErrorCode::NONE,
            false => ErrorCode::TRANSACTION_ABORTABLE,
        };
        Ok(partitions.iter().map(verify).collect())
    }

    fn entry_of(&self, writer: &Writer) -> Result<&Entry, ErrorCode> {
        if writer.id.is_empty() {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        let entry = self.entries.get(&writer.id).ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        match () {
            () if entry.is.producer_id != writer.producer_id => Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING),
            () if entry.is.epoch != writer.epoch => Err(ErrorCode::PRODUCER_FENCED),
            () => Ok(entry),
        }
    }
}

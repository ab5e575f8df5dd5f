//! Adds partitions to a transaction (AddPartitionsToTxn and AddOffsetsToTxn).

use super::metadata::Transaction;
use super::shard::{AfterCommit, Entry, TransactionShard, Turn, TxnShardResponse};
use super::state::TransactionState;
use crate::base::TopicPartition;
use crate::broker::coordinators::{Effect, RequestToken};
use crate::wire::{ErrorCode, StrBytes};

/// Identifies a transactional producer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Writer {
    /// The transactional ID.
    pub id: StrBytes,
    pub producer_id: i64,
    pub epoch: i16,
    /// The transaction version that the producer uses.
    pub version: i16,
}

impl TransactionShard {
    /// Adds partitions to a transaction. The first one begins it.
    pub fn add_partitions(
        &mut self,
        turn: &mut Turn<'_>,
        token: RequestToken,
        producer: &Writer,
        partitions: &[TopicPartition],
    ) {
        match self.prepare_add_partitions(producer, partitions, turn.now_ms()) {
            Ok(Some(next)) => {
                self.start_transition(
                    turn,
                    &producer.id,
                    next,
                    AfterCommit::Respond(token, TxnShardResponse::Added(ErrorCode::NONE)),
                );
            }
            Ok(None) => {
                turn.push(Effect::Respond { request: token, response: TxnShardResponse::Added(ErrorCode::NONE) })
            }
            Err(error) => turn.push(Effect::Respond { request: token, response: TxnShardResponse::Added(error) }),
        }
    }

    /// Returns the transaction with these partitions added, or `None` if it already has them all.
    fn prepare_add_partitions(
        &self,
        producer: &Writer,
        partitions: &[TopicPartition],
        now_ms: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        // Check this first, because the producer may already be using the ID from the pending change.
        if self.entries.get(&producer.id).is_some_and(|entry| entry.pending_state.is_some()) {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let Entry { metadata: txn, .. } = self.validated_entry(producer)?;
        if txn.state.is_ending() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let has_all = txn.state == TransactionState::Ongoing && partitions.iter().all(|tp| txn.partitions.contains(tp));
        Ok((!has_all).then(|| txn.with_partitions(partitions, producer.version, now_ms)))
    }

    /// Checks that each partition is in the transaction, and returns an error code for each. Leaders request this for
    /// clients that add partitions themselves.
    ///
    /// # Errors
    /// Fails if `producer` isn't the ID's current producer, or if the transaction is ending.
    pub fn verify_partitions(
        &self,
        producer: &Writer,
        partitions: &[TopicPartition],
    ) -> Result<Vec<ErrorCode>, ErrorCode> {
        let Entry { metadata: txn, .. } = self.validated_entry(producer)?;
        if txn.state.is_ending() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        let verify = |tp: &TopicPartition| match txn.partitions.contains(tp) {
            true => ErrorCode::NONE,
            false => ErrorCode::TRANSACTION_ABORTABLE,
        };
        Ok(partitions.iter().map(verify).collect())
    }

    fn validated_entry(&self, producer: &Writer) -> Result<&Entry, ErrorCode> {
        if producer.id.is_empty() {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        let entry = self.entries.get(&producer.id).ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        match () {
            () if entry.metadata.producer_id != producer.producer_id => Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING),
            () if entry.metadata.epoch != producer.epoch => Err(ErrorCode::PRODUCER_FENCED),
            () => Ok(entry),
        }
    }
}

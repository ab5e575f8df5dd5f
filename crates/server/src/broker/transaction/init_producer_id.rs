//! Handles InitProducerId for a transactional ID. The new producer takes over the ID and fences the previous one.

use super::metadata::{NO_PRODUCER_ID, Transaction};
use super::shard::{AfterCommit, Entry, TransactionShard, Turn, TxnShardResponse};
use super::state::TransactionState;
use crate::broker::coordinators::{Effect, RequestToken};
use crate::wire::ErrorCode;
use crate::wire::messages::InitProducerIdRequest;
use std::sync::Arc;

/// The outcome of validating an InitProducerId.
#[derive(Debug)]
enum InitDecision {
    /// The producer takes over the ID, with this new state.
    TakeOver(Transaction),
    /// The ID's open transaction must be aborted first.
    AbortFirst,
}

/// Returns the producer ID and epoch from the request, which a producer sends when it's recovering from an error.
fn expected_id_and_epoch(request: &InitProducerIdRequest) -> Option<(i64, i16)> {
    (request.producer_id.0 != NO_PRODUCER_ID).then_some((request.producer_id.0, request.producer_epoch))
}

impl TransactionShard {
    /// Returns `true` if an InitProducerId needs a new producer ID, because the transactional ID is new or its epochs
    /// are exhausted.
    pub fn needs_producer_id(&self, request: &InitProducerIdRequest) -> bool {
        let Some(id) = &request.transactional_id else { return true };
        if !(1..=self.config.max_timeout_ms).contains(&request.transaction_timeout_ms) {
            return false;
        }
        self.entries.get(&**id).is_none_or(|entry| {
            let is_exhausted = entry.metadata.is_epoch_exhausted() && entry.metadata.state.is_idle();
            is_exhausted
                && entry.pending_state.is_none()
                && is_new_or_current_epoch(entry, expected_id_and_epoch(request))
        })
    }

    /// Handles an InitProducerId request. Pass a producer ID in `new_id` if [`TransactionShard::needs_producer_id`]
    /// returns `true`.
    pub fn init_producer_id(
        &mut self,
        turn: &mut Turn<'_>,
        token: RequestToken,
        request: &InitProducerIdRequest,
        new_id: Option<Result<i64, ErrorCode>>,
    ) {
        let id =
            request.transactional_id.as_deref().expect("the broker handles requests with no transactional ID").clone();
        match self.prepare_init_producer_id(turn, request, new_id) {
            Ok(InitDecision::TakeOver(next)) => {
                let response = TxnShardResponse::Initialised(Ok((next.producer_id, next.epoch)));
                self.start_transition(turn, &id, next, AfterCommit::Respond(token, response));
            }
            Ok(InitDecision::AbortFirst) => self.abort_and_fence_producer(turn, &id, Some(token)),
            Err(error) => {
                turn.push(Effect::Respond { request: token, response: TxnShardResponse::Initialised(Err(error)) })
            }
        }
    }

    /// Bumps the producer epoch, which fences the previous producer, unless an open transaction must abort first.
    fn prepare_init_producer_id(
        &mut self,
        turn: &Turn<'_>,
        request: &InitProducerIdRequest,
        new_id: Option<Result<i64, ErrorCode>>,
    ) -> Result<InitDecision, ErrorCode> {
        let (id, timeout_ms) = (
            request.transactional_id.as_ref().expect("the request has a transactional ID"),
            request.transaction_timeout_ms,
        );
        if !(1..=self.config.max_timeout_ms).contains(&timeout_ms) {
            return Err(ErrorCode::INVALID_TRANSACTION_TIMEOUT);
        }
        let now_ms = turn.now_ms();
        if !self.entries.contains_key(&**id) {
            let producer_id = new_id.unwrap_or(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS))?;
            self.store_metadata(&id.0, Arc::new(Transaction::new(producer_id, timeout_ms, now_ms)));
        }
        let entry = &self.entries[&**id];
        let (txn, expected) = (&entry.metadata, expected_id_and_epoch(request));
        if entry.pending_state.is_some() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }
        if expected.is_some_and(|expected| !is_valid_producer_id(txn, expected)) {
            return Err(ErrorCode::PRODUCER_FENCED);
        }
        match txn.state {
            TransactionState::Ongoing => Ok(InitDecision::AbortFirst),
            state if !state.is_idle() => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
            _ if txn.is_epoch_exhausted() && is_new_or_current_epoch(entry, expected) => {
                let producer_id = new_id.unwrap_or(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS))?;
                Ok(InitDecision::TakeOver(txn.with_new_producer_id(
                    producer_id,
                    timeout_ms,
                    expected.is_some(),
                    now_ms,
                )))
            }
            _ => txn.with_next_epoch(timeout_ms, expected.map(|(_, epoch)| epoch), now_ms).map(InitDecision::TakeOver),
        }
    }
}

/// Returns `true` if a recovering producer could be the one that the coordinator knows. Its epoch is checked later.
fn is_valid_producer_id(txn: &Transaction, (producer_id, epoch): (i64, i16)) -> bool {
    let is_previous_id = producer_id == txn.previous_producer_id && epoch >= i16::MAX - 1;
    txn.epoch == -1 || producer_id == txn.producer_id || is_previous_id
}

/// Returns `true` if the producer is new or has the current epoch.
fn is_new_or_current_epoch(entry: &Entry, expected: Option<(i64, i16)>) -> bool {
    expected.is_none_or(|(_, epoch)| epoch == entry.metadata.epoch)
}

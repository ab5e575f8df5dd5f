//! Ends transactions by handling EndTxn, fencing producers, and tracking markers.

use super::metadata::{NO_PRODUCER_ID, TXN_VERSION_WITH_EPOCH_BUMP, Transaction};
use super::shard::{AfterCommit, Entry, Event, Markers, TransactionShard, Turn, TxnShardResponse};
use super::state::TransactionState;
use crate::base::TopicPartition;
use crate::broker::coordinators::{Effect, RequestToken};
use crate::wire::messages::EndTxnRequest;
use crate::wire::{ErrorCode, StrBytes};

/// The first EndTxn version that uses transaction version 2.
const MIN_API_VERSION_WITH_EPOCH_BUMP: i16 = 5;

/// The outcome of validating an EndTxn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EndTxnDecision {
    /// A retry. The transaction already ended this way, but the response was lost.
    Repeated,
    /// The transaction ends now.
    Now,
}

/// Returns the transaction version that an EndTxn API version implies.
fn client_version(api_version: i16) -> i16 {
    if api_version >= MIN_API_VERSION_WITH_EPOCH_BUMP { TXN_VERSION_WITH_EPOCH_BUMP } else { 0 }
}

impl TransactionShard {
    /// Commits or aborts a transaction (EndTxn). Pass a producer ID in `new_id` if
    /// [`TransactionShard::end_needs_producer_id`] returns `true`.
    pub fn end_transaction(
        &mut self,
        turn: &mut Turn<'_>,
        token: RequestToken,
        (request, api_version): (&EndTxnRequest, i16),
        new_id: Option<Result<i64, ErrorCode>>,
    ) {
        let respond = |respond| Effect::Respond { request: token, response: TxnShardResponse::Ended(respond) };
        let version = client_version(api_version);
        let id = &*request.transactional_id;
        let decision = self
            .validate_end_txn(request, version)
            .and_then(|action| new_id.transpose().map(|new_id| (action, new_id)));
        let (action, new_id) = match decision {
            Ok(decision) => decision,
            Err(error) => return turn.push(respond(Err(error))),
        };
        let txn = &self.entries[id].metadata;
        let next_id_and_epoch = |next: &Transaction| match version >= TXN_VERSION_WITH_EPOCH_BUMP {
            true => (next.producer_id, next.epoch),
            false => (NO_PRODUCER_ID, -1),
        };
        match action {
            EndTxnDecision::Repeated => turn.push(respond(Ok(next_id_and_epoch(txn)))),
            EndTxnDecision::Now => {
                let now_ms = turn.now_ms();
                let prepared =
                    txn.prepare_abort_or_commit(request.committed, version, new_id.unwrap_or(NO_PRODUCER_ID), now_ms);
                let response = TxnShardResponse::Ended(Ok(next_id_and_epoch(&prepared.prepare_complete(now_ms))));
                self.start_transition(turn, id, prepared, AfterCommit::WriteMarkers(Some((token, response))));
            }
        }
    }

    /// Returns `true` if this EndTxn must give the producer a new ID because its epochs are exhausted.
    pub fn end_needs_producer_id(&self, request: &EndTxnRequest, api_version: i16) -> bool {
        let version = client_version(api_version);
        let is_exhausted = |entry: &Entry| entry.metadata.is_epoch_exhausted();
        version >= TXN_VERSION_WITH_EPOCH_BUMP
            && self.entries.get(&*request.transactional_id).is_some_and(is_exhausted)
            && self.validate_end_txn(request, version) == Ok(EndTxnDecision::Now)
    }

    fn validate_end_txn(&self, request: &EndTxnRequest, version: i16) -> Result<EndTxnDecision, ErrorCode> {
        if request.transactional_id.is_empty() {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        let entry = self.entries.get(&*request.transactional_id).ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        let (producer_id, epoch, commit) = (request.producer_id.0, request.producer_epoch, request.committed);
        match version >= TXN_VERSION_WITH_EPOCH_BUMP {
            true => validate_with_epoch_bump(entry, producer_id, epoch, commit),
            false => validate_without_epoch_bump(entry, producer_id, epoch, commit),
        }
    }

    /// Aborts an open transaction and fences its (zombie) producer by bumping the producer epoch. The requester gets
    /// CONCURRENT_TRANSACTIONS and retries until the abort completes.
    pub(super) fn abort_and_fence_producer(
        &mut self,
        turn: &mut Turn<'_>,
        id: &StrBytes,
        requester: Option<RequestToken>,
    ) {
        let Entry { metadata: txn, has_failed_fence, .. } = &self.entries[id];
        debug_assert!(txn.state == TransactionState::Ongoing, "fencing aborts an open transaction");
        let prepared = match self.version >= TXN_VERSION_WITH_EPOCH_BUMP {
            true => txn.prepare_abort_or_commit(false, self.version, NO_PRODUCER_ID, turn.now_ms()),
            false => txn.prepare_fence_producer_epoch(*has_failed_fence).prepare_abort_or_commit(
                false,
                0,
                NO_PRODUCER_ID,
                turn.now_ms(),
            ),
        };
        let response =
            requester.map(|token| (token, TxnShardResponse::Initialised(Err(ErrorCode::CONCURRENT_TRANSACTIONS))));
        self.start_transition(turn, id, prepared, AfterCommit::WriteMarkers(response));
    }

    /// Asks the broker to write the markers for a transaction whose outcome is decided.
    pub(super) fn write_markers(&mut self, turn: &mut Turn<'_>, id: &StrBytes) {
        let entry = self.entries.get_mut(id).expect("the transaction's outcome was just written");
        debug_assert!(entry.metadata.state.is_ending(), "markers are only written once the outcome is in the log");
        // From here on, the only valid transition is to the completed state.
        entry.pending_state = Some(entry.metadata.prepare_complete(0).state);
        let markers = Markers {
            id: id.clone(),
            producer_id: entry.metadata.producer_id,
            epoch: entry.metadata.epoch,
            coordinator_epoch: self.epoch,
            commit: entry.metadata.state == TransactionState::PrepareCommit,
            partitions: entry.metadata.partitions.iter().cloned().collect(),
        };
        match markers.partitions.is_empty() {
            true => self.complete(turn, id),
            false => turn.push(Effect::Event(Event::Write(markers))),
        }
    }

    /// Records that these partitions have their marker or no longer exist. Completes the transaction when none are
    /// left.
    pub fn markers_written(&mut self, turn: &mut Turn<'_>, id: &StrBytes, written: &[TopicPartition]) {
        let Some(entry) = self.entries.get_mut(id).filter(|entry| entry.metadata.state.is_ending()) else { return };
        let txn = std::sync::Arc::make_mut(&mut entry.metadata);
        let previous_count = txn.partitions.len();
        for tp in written {
            txn.partitions.remove(tp);
        }
        if previous_count > 0 && txn.partitions.is_empty() {
            self.complete(turn, id);
        }
    }

    fn complete(&mut self, turn: &mut Turn<'_>, id: &StrBytes) {
        debug_assert!(self.entries[id].metadata.partitions.is_empty(), "a transaction completes after its last marker");
        let completed = self.entries[id].metadata.prepare_complete(turn.now_ms());
        self.start_transition(turn, id, completed, AfterCommit::Complete);
    }
}

/// Validates an EndTxn under transaction version 2, where ending a transaction bumps the epoch. A request with the
/// previous epoch is a retry. One with the current epoch refers to the next transaction, which may be empty.
fn validate_with_epoch_bump(
    entry: &Entry,
    producer_id: i64,
    epoch: i16,
    commit: bool,
) -> Result<EndTxnDecision, ErrorCode> {
    let txn = &entry.metadata;
    if entry.pending_state.is_some() {
        return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
    }
    let has_new_id = txn.previous_producer_id == producer_id && epoch == i16::MAX - 1 && txn.epoch == 0;
    let is_retry = has_new_id || i32::from(txn.epoch) == i32::from(epoch) + 1;
    if txn.producer_id != producer_id && !has_new_id {
        return Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
    }
    let is_current = epoch == txn.epoch;
    let is_valid_epoch = match txn.state {
        TransactionState::PrepareCommit | TransactionState::PrepareAbort => is_retry && !has_new_id,
        TransactionState::CompleteCommit | TransactionState::CompleteAbort => is_retry || is_current,
        _ => is_current,
    };
    if !is_valid_epoch {
        return Err(ErrorCode::PRODUCER_FENCED);
    }
    match (txn.state, commit) {
        (TransactionState::Ongoing, _) => Ok(EndTxnDecision::Now),
        (TransactionState::PrepareCommit, true) | (TransactionState::PrepareAbort, false) => {
            Err(ErrorCode::CONCURRENT_TRANSACTIONS)
        }
        (TransactionState::CompleteCommit, true) | (TransactionState::CompleteAbort, false) if is_retry => {
            Ok(EndTxnDecision::Repeated)
        }
        // A transaction with no writes can still be aborted.
        (TransactionState::Empty | TransactionState::CompleteCommit | TransactionState::CompleteAbort, false)
            if !is_retry =>
        {
            Ok(EndTxnDecision::Now)
        }
        _ => Err(ErrorCode::INVALID_TXN_STATE),
    }
}

fn validate_without_epoch_bump(
    entry: &Entry,
    producer_id: i64,
    epoch: i16,
    commit: bool,
) -> Result<EndTxnDecision, ErrorCode> {
    let txn = &entry.metadata;
    if txn.producer_id != producer_id {
        return Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
    }
    if txn.epoch != epoch {
        return Err(ErrorCode::PRODUCER_FENCED);
    }
    if entry.pending_state.is_some() {
        return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
    }
    match (txn.state, commit) {
        (TransactionState::Ongoing, _) => Ok(EndTxnDecision::Now),
        (TransactionState::CompleteCommit, true) | (TransactionState::CompleteAbort, false) => {
            Ok(EndTxnDecision::Repeated)
        }
        (TransactionState::PrepareCommit, true) | (TransactionState::PrepareAbort, false) => {
            Err(ErrorCode::CONCURRENT_TRANSACTIONS)
        }
        _ => Err(ErrorCode::INVALID_TXN_STATE),
    }
}

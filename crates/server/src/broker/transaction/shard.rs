//! Manages a transaction shard's lifecycle, pending writes, and timers.

use super::config::TransactionConfig;
use super::metadata::{TXN_VERSION_WITH_EPOCH_BUMP, Transaction};
use super::state::TransactionState;
use crate::base::{OrdMap, OrdSet, SimDuration, SimTime, TopicPartition, Vector, earlier};
use crate::broker::coordinators::{self, RequestToken, WriteId};
use crate::wire::{ErrorCode, StrBytes, TransactionRecord};
use std::sync::Arc;

/// A result from the shard. The broker converts it to a response, based on the request and its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TxnShardResponse {
    /// The producer ID and epoch for InitProducerId.
    Initialised(Result<(i64, i16), ErrorCode>),
    /// The result of AddPartitionsToTxn or AddOffsetsToTxn.
    Added(ErrorCode),
    /// The producer ID and epoch to use after EndTxn, or -1 if they don't change.
    Ended(Result<(i64, i16), ErrorCode>),
}

impl TxnShardResponse {
    /// Returns the same variant with `error` as its result.
    fn with_error(&self, error: ErrorCode) -> Self {
        match self {
            Self::Initialised(_) => Self::Initialised(Err(error)),
            Self::Added(_) => Self::Added(error),
            Self::Ended(_) => Self::Ended(Err(error)),
        }
    }
}

/// The markers that end a transaction in its partitions (WriteTxnMarkers).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    /// The transactional ID.
    pub id: StrBytes,
    pub producer_id: i64,
    /// The producer epoch in the markers. In transaction version 2, it's already bumped.
    pub epoch: i16,
    /// Partition leaders reject markers from an older coordinator epoch.
    pub coordinator_epoch: i32,
    /// `true` to commit and `false` to abort.
    pub commit: bool,
    pub partitions: Vec<TopicPartition>,
}

/// A notification from the shard, other than a write or a response.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// The broker must write these markers.
    Write(Markers),
    /// A change to a transactional ID was committed.
    Changed(StrBytes, Arc<Transaction>),
    /// A transaction timed out and is being aborted.
    TimedOut(StrBytes),
    /// An unused transactional ID expired and was removed.
    Expired(StrBytes),
}

/// An effect that the shard emits for its broker to execute.
pub type Effect = coordinators::Effect<TransactionRecord, TxnShardResponse, Event>;

/// The context passed to the shard with each input.
pub type Turn<'a> = coordinators::Turn<'a, Effect>;

/// The state of one transactional ID.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The committed metadata.
    pub(super) metadata: Arc<Transaction>,
    /// The target state of the transition in progress. No other transition can start until it finishes.
    pub(super) pending_state: Option<TransactionState>,
    /// Whether a write that fences an older-version producer has failed. If so, the retry doesn't bump the epoch again.
    pub(super) has_failed_fence: bool,
}

impl Entry {
    /// Asserts that the ID may move to `next`.
    fn check_transition(&self, next: &Transaction, after_commit: &AfterCommit) {
        let current = &self.metadata;
        debug_assert!(
            next.state.is_ending() == matches!(after_commit, AfterCommit::WriteMarkers(_)),
            "markers are written exactly when an outcome is decided"
        );
        if matches!(after_commit, AfterCommit::Complete) {
            debug_assert!(
                current.state.is_ending() && next.state == current.prepare_complete(0).state,
                "a transaction completes with the outcome that it prepared"
            );
        } else {
            debug_assert!(self.pending_state.is_none(), "only one transition is pending at a time");
            debug_assert!(
                next.epoch >= current.epoch || current.is_epoch_exhausted(),
                "the producer epoch never decreases until it's exhausted"
            );
        }
    }
}

/// The action to take when a write is committed.
#[derive(Clone, Debug)]
pub(super) enum AfterCommit {
    /// Responds to the request.
    Respond(RequestToken, TxnShardResponse),
    /// Responds to the request, if there is one, and starts writing markers.
    WriteMarkers(Option<(RequestToken, TxnShardResponse)>),
    /// Completes the transaction.
    Complete,
    /// Removes the transactional ID.
    Remove,
}

/// The backoff before retrying a failed completion record. Kafka retries in its sender's next iteration.
const COMPLETION_RETRY_BACKOFF: SimDuration = SimDuration::from_millis(100);

/// A record that is appended but not yet committed.
#[derive(Clone, Debug)]
struct PendingWrite {
    write_id: WriteId,
    transactional_id: StrBytes,
    new_metadata: Arc<Transaction>,
    /// When the write times out and the waiting request fails.
    deadline: SimTime,
    after_commit: AfterCommit,
}

/// The coordinator for the transactional IDs in one partition of `__transaction_state`.
#[derive(Clone, Debug)]
pub struct TransactionShard {
    pub(super) config: TransactionConfig,
    /// The `transaction.version` feature level.
    pub(super) version: i16,
    /// The partition's leader epoch.
    pub(super) epoch: i32,
    pub(super) entries: OrdMap<StrBytes, Entry>,
    /// The IDs that have an open transaction.
    open_transactions: OrdSet<StrBytes>,
    pending_writes: Vector<PendingWrite>,
    /// Completion records that failed to be written, each with its retry time.
    completion_retries: Vector<(SimTime, StrBytes, Arc<Transaction>)>,
    last_write_id: u64,
    /// When the broker started serving. Periodic checks are aligned to this time.
    started_at: SimTime,
    last_timeout_check: SimTime,
    last_expiration_check: SimTime,
}

impl TransactionShard {
    /// Creates an empty shard. `version` is the `transaction.version` feature level, `epoch` is the partition's leader
    /// epoch, and `started_at` is when the broker started serving.
    pub fn new(config: TransactionConfig, version: i16, epoch: i32, started_at: SimTime) -> Self {
        Self {
            config,
            version,
            epoch,
            entries: OrdMap::new(),
            open_transactions: OrdSet::new(),
            pending_writes: Vector::new(),
            completion_retries: Vector::new(),
            last_write_id: 0,
            started_at,
            last_timeout_check: started_at,
            last_expiration_check: started_at,
        }
    }

    /// Replays the partition's next record during loading.
    pub fn replay(&mut self, record: &TransactionRecord) {
        match record.value.as_ref().and_then(Transaction::from_record) {
            Some(transaction) => self.store_metadata(&record.transactional_id, Arc::new(transaction)),
            None => self.remove_entry(&record.transactional_id),
        }
    }

    /// Finishes loading, and resumes writing any markers that the previous coordinator didn't finish. Returns a write
    /// ID that represents the loaded records.
    pub fn loaded(&mut self, turn: &mut Turn<'_>) -> WriteId {
        self.last_timeout_check = turn.now;
        self.last_expiration_check = turn.now;
        let write_id = self.next_write_id();
        let ending =
            self.entries.iter().filter(|(_, entry)| entry.metadata.state.is_ending()).map(|(id, _)| id.clone());
        for id in ending.collect::<Vec<_>>() {
            self.write_markers(turn, &id);
        }
        write_id
    }

    /// Unloads the shard after a leadership change, failing all waiting requests with NOT_COORDINATOR.
    pub fn unload(mut self, turn: &mut Turn<'_>) {
        while let Some(write) = self.pending_writes.pop_front() {
            self.respond_with_error(turn, write.after_commit, ErrorCode::NOT_COORDINATOR);
        }
    }

    /// Updates the `transaction.version` feature level.
    pub fn set_version(&mut self, version: i16) {
        self.version = version;
    }

    /// Returns the partition's leader epoch, which markers carry as the coordinator epoch.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns a transactional ID's committed metadata.
    pub fn transaction(&self, id: &StrBytes) -> Option<&Transaction> {
        self.entries.get(id).map(|entry| &*entry.metadata)
    }

    /// Returns all transactional IDs in sorted order, with their metadata.
    pub fn transactions(&self) -> impl Iterator<Item = (&StrBytes, &Transaction)> {
        self.entries.iter().map(|(id, entry)| (id, &*entry.metadata))
    }

    /// Stores a transactional ID's metadata and clears any pending transition.
    pub(super) fn store_metadata(&mut self, id: &StrBytes, metadata: Arc<Transaction>) {
        if metadata.state == TransactionState::Ongoing {
            self.open_transactions.insert(id.clone());
        } else {
            self.open_transactions.remove(id);
        }
        self.entries.insert(id.clone(), Entry { metadata, pending_state: None, has_failed_fence: false });
    }

    fn remove_entry(&mut self, id: &StrBytes) {
        self.entries.remove(id);
        self.open_transactions.remove(id);
    }

    fn next_write_id(&mut self) -> WriteId {
        self.last_write_id += 1;
        WriteId(self.last_write_id)
    }

    /// Starts a transition by appending the transactional ID's new metadata.
    pub(super) fn start_transition(
        &mut self,
        turn: &mut Turn<'_>,
        id: &StrBytes,
        new_metadata: Transaction,
        after_commit: AfterCommit,
    ) {
        if cfg!(debug_assertions) {
            self.entries[id].check_transition(&new_metadata, &after_commit);
        }
        let write_id = self.next_write_id();
        let record = TransactionRecord {
            transactional_id: id.clone(),
            value: Some(new_metadata.to_record()),
            version: self.version.min(1),
        };
        if !record.fits() {
            return self.respond_with_error(turn, after_commit, ErrorCode::UNKNOWN_SERVER_ERROR);
        }
        self.entries.get_mut(id).expect("the transactional ID exists").pending_state = Some(new_metadata.state);
        turn.push(Effect::Append { write: write_id, records: vec![record], atomic: true, producer: None });
        let deadline = turn.now + SimDuration::from_millis(new_metadata.timeout_ms.max(0) as u64);
        self.pending_writes.push_back(PendingWrite {
            write_id,
            transactional_id: id.clone(),
            new_metadata: Arc::new(new_metadata),
            deadline,
            after_commit,
        });
    }

    /// Applies this write and all earlier ones, now that the high watermark has passed them.
    pub fn committed(&mut self, turn: &mut Turn<'_>, write_id: WriteId) {
        while self.pending_writes.front().is_some_and(|first| first.write_id <= write_id) {
            let PendingWrite { transactional_id: id, new_metadata, after_commit, .. } =
                self.pending_writes.pop_front().expect("the queue is not empty");
            debug_assert!(
                self.entries.get(&id).is_some_and(|entry| entry.pending_state.is_some()),
                "a transition is pending until its write is committed"
            );
            if matches!(after_commit, AfterCommit::Remove) {
                self.remove_entry(&id);
                turn.push(Effect::Event(Event::Expired(id)));
                continue;
            }
            self.store_metadata(&id, new_metadata.clone());
            turn.push(Effect::Event(Event::Changed(id.clone(), new_metadata)));
            match after_commit {
                AfterCommit::Respond(request, response) => turn.push(Effect::Respond { request, response }),
                AfterCommit::WriteMarkers(response) => {
                    if let Some((request, response)) = response {
                        turn.push(Effect::Respond { request, response });
                    }
                    self.write_markers(turn, &id);
                }
                AfterCommit::Complete | AfterCommit::Remove => {}
            }
        }
    }

    /// Fails a write that the log rejected.
    pub fn failed(&mut self, turn: &mut Turn<'_>, write_id: WriteId, error: ErrorCode) {
        while let Some(index) = self.pending_writes.iter().position(|write| write.write_id == write_id) {
            let write = self.pending_writes.remove(index);
            self.fail_write(turn, write, coordinator_error(error));
        }
    }

    /// Abandons a failed transition, leaving the ID in its old state. A completion record is retried instead if the
    /// error is COORDINATOR_NOT_AVAILABLE.
    fn fail_write(&mut self, turn: &mut Turn<'_>, write: PendingWrite, error: ErrorCode) {
        let PendingWrite { transactional_id: id, new_metadata, after_commit, .. } = write;
        if matches!(after_commit, AfterCommit::Complete) && error == ErrorCode::COORDINATOR_NOT_AVAILABLE {
            return self.completion_retries.push_back((turn.now + COMPLETION_RETRY_BACKOFF, id, new_metadata));
        }
        if let Some(entry) = self.entries.get_mut(&id) {
            entry.pending_state = None;
            // Keep the epoch that was meant to fence a version 1 producer. No producer received it, so the retry can
            // reuse it.
            if new_metadata.client_version < TXN_VERSION_WITH_EPOCH_BUMP
                && new_metadata.epoch > entry.metadata.epoch
                && entry.metadata.epoch >= 0
            {
                entry.metadata =
                    Arc::new(Transaction { epoch: new_metadata.epoch, last_epoch: -1, ..(*entry.metadata).clone() });
                entry.has_failed_fence = true;
            }
        }
        self.respond_with_error(turn, after_commit, error);
    }

    fn respond_with_error(&self, turn: &mut Turn<'_>, after_commit: AfterCommit, error: ErrorCode) {
        if let AfterCommit::Respond(request, response) | AfterCommit::WriteMarkers(Some((request, response))) =
            after_commit
        {
            turn.push(Effect::Respond { request, response: response.with_error(error) });
        }
    }

    /// Times out writes, retries completion records, and runs the periodic checks that are due.
    pub fn poll(&mut self, turn: &mut Turn<'_>) {
        while self.pending_writes.front().is_some_and(|first| first.deadline <= turn.now) {
            let write = self.pending_writes.pop_front().expect("the queue is not empty");
            self.fail_write(turn, write, ErrorCode::COORDINATOR_NOT_AVAILABLE);
        }
        while self.completion_retries.front().is_some_and(|(at, ..)| *at <= turn.now) {
            let (_, id, new_metadata) = self.completion_retries.pop_front().expect("the queue is not empty");
            self.start_transition(turn, &id, (*new_metadata).clone(), AfterCommit::Complete);
        }
        if self.next_check(self.last_timeout_check, self.config.timeout_check_interval) <= turn.now {
            self.last_timeout_check = turn.now;
            self.abort_timed_out_transactions(turn);
        }
        if self.next_check(self.last_expiration_check, self.config.expiration_check_interval) <= turn.now {
            self.last_expiration_check = turn.now;
            self.expire_transactional_ids(turn);
        }
    }

    /// Returns the first check time after `last`. Checks run at multiples of `interval` after `started_at`.
    fn next_check(&self, last: SimTime, interval: SimDuration) -> SimTime {
        let rounds = last.since(self.started_at).0 / interval.0.max(1);
        self.started_at + SimDuration((rounds + 1) * interval.0.max(1))
    }

    /// Returns the next time that the shard needs to be polled.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let timeouts = || self.next_check(self.last_timeout_check, self.config.timeout_check_interval);
        let expiry = || self.next_check(self.last_expiration_check, self.config.expiration_check_interval);
        let checks =
            earlier((!self.open_transactions.is_empty()).then(timeouts), (!self.entries.is_empty()).then(expiry));
        let next_retry = self.completion_retries.front().map(|(at, ..)| *at);
        earlier(earlier(self.pending_writes.front().map(|first| first.deadline), next_retry), checks)
    }

    /// Aborts the transactions that have been open for longer than `transaction.timeout.ms`.
    fn abort_timed_out_transactions(&mut self, turn: &mut Turn<'_>) {
        let now_ms = turn.now_ms();
        let is_timed_out = |id: &StrBytes| {
            let Entry { metadata, pending_state: pending, .. } = &self.entries[id];
            pending.is_none() && metadata.start_ms + i64::from(metadata.timeout_ms) < now_ms
        };
        for id in self.open_transactions.iter().filter(|id| is_timed_out(id)).cloned().collect::<Vec<_>>() {
            turn.push(Effect::Event(Event::TimedOut(id.clone())));
            self.abort_and_fence_producer(turn, &id, None);
        }
    }

    /// Expires transactional IDs that have been unused for too long.
    fn expire_transactional_ids(&mut self, turn: &mut Turn<'_>) {
        let cutoff_ms = turn.now_ms() - self.config.id_expiration_ms;
        let is_expired = |entry: &Entry| {
            entry.pending_state.is_none() && entry.metadata.state.is_idle() && entry.metadata.updated_ms <= cutoff_ms
        };
        let expired: Vec<StrBytes> =
            self.entries.iter().filter(|(_, e)| is_expired(e)).map(|(id, _)| id.clone()).collect();
        if expired.is_empty() {
            return;
        }
        // All the tombstones share one write.
        let (write_id, deadline) = (self.next_write_id(), turn.now + self.config.request_timeout);
        let tombstone = |id: &StrBytes| TransactionRecord { transactional_id: id.clone(), value: None, version: 0 };
        let records = expired.iter().map(tombstone).collect();
        turn.push(Effect::Append { write: write_id, records, atomic: false, producer: None });
        for id in expired {
            let entry = self.entries.get_mut(&id).expect("the ID was just read from `entries`");
            entry.pending_state = Some(TransactionState::Dead);
            let new_metadata = entry.metadata.clone();
            self.pending_writes.push_back(PendingWrite {
                write_id,
                transactional_id: id,
                new_metadata,
                deadline,
                after_commit: AfterCommit::Remove,
            });
        }
    }
}

/// Maps a log error to one that a producer can handle.
fn coordinator_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        | ErrorCode::NOT_ENOUGH_REPLICAS
        | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND
        | ErrorCode::REQUEST_TIMED_OUT => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::KAFKA_STORAGE_ERROR => ErrorCode::NOT_COORDINATOR,
        ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE => ErrorCode::UNKNOWN_SERVER_ERROR,
        other => other,
    }
}

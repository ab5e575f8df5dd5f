//! The shard as a whole: its life from loading to unloading, its writes and what waits for them, its timers.

use super::config::TransactionConfig;
use super::metadata::{Transaction, WITH_EPOCH_BUMP};
use super::state::TransactionState;
use crate::base::{OrdMap, OrdSet, SimDuration, SimTime, TopicPartition, Vector, earlier};
use crate::broker::coordinators::{self, RequestToken, WriteId};
use crate::wire::{ErrorCode, StrBytes, TransactionRecord};
use std::sync::Arc;

/// What the shard answers. Which response that is depends on the request and its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// To InitProducerId: the producer's id and epoch.
    Initialised(Result<(i64, i16), ErrorCode>),
    /// To AddPartitionsToTxn and AddOffsetsToTxn.
    Added(ErrorCode),
    /// To EndTxn: the id and epoch that the producer goes on with; -1 where it keeps its own.
    Ended(Result<(i64, i16), ErrorCode>),
}

impl Answer {
    /// The same answer as a failure.
    fn failed(&self, error: ErrorCode) -> Self {
        match self {
            Self::Initialised(_) => Self::Initialised(Err(error)),
            Self::Added(_) => Self::Added(error),
            Self::Ended(_) => Self::Ended(Err(error)),
        }
    }
}

/// The end of a transaction, to be written into its partitions (WriteTxnMarkers).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    /// The transactional id.
    pub id: StrBytes,
    /// The producer's id.
    pub producer_id: i64,
    /// The epoch that the markers carry: with version 2 of transactions the next one.
    pub epoch: i16,
    /// The coordinator's epoch: a leader takes no marker of an older one.
    pub coordinator_epoch: i32,
    /// Commit, or abort.
    pub commit: bool,
    /// The partitions.
    pub partitions: Vec<TopicPartition>,
}

/// What the shard tells beside writes and answers.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// Markers are to be written.
    Write(Markers),
    /// A transactional id stands otherwise, for good.
    Changed(StrBytes, Arc<Transaction>),
    /// A transaction has taken longer than its timeout, and is aborted.
    TimedOut(StrBytes),
    /// A transactional id was not used for long, and is forgotten.
    Expired(StrBytes),
}

/// What the shard asks of its owner.
pub type Effect = coordinators::Effect<TransactionRecord, Answer, Event>;

/// What the shard is given with each input.
pub type Turn<'a> = coordinators::Turn<'a, Effect>;

/// A transactional id.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// What is committed.
    pub(super) is: Arc<Transaction>,
    /// What it is about to become. Nobody else may change it meanwhile.
    pub(super) pending: Option<TransactionState>,
    /// A write that fenced a producer of an older version has failed: its epoch is not counted up again.
    pub(super) has_failed_fence: bool,
}

/// What is to be done when a write is committed.
#[derive(Clone, Debug)]
pub(super) enum Then {
    /// Answer.
    Answer(RequestToken, Answer),
    /// Answer, if somebody asked, and have markers written.
    Mark(Option<(RequestToken, Answer)>),
    /// The transaction is complete.
    Complete,
    /// The id is forgotten.
    Forget,
}

/// The pause before the log is asked again to take that a transaction is complete. Kafka does so in its sender's next round.
const REWRITE_AFTER: SimDuration = SimDuration::from_millis(100);

/// A record that is appended and not committed.
#[derive(Clone, Debug)]
struct Write {
    number: WriteId,
    id: StrBytes,
    becomes: Arc<Transaction>,
    /// When whoever waits is told that it failed.
    deadline: SimTime,
    then: Then,
}

/// The coordinator of the transactional ids in one partition of `__transaction_state`.
#[derive(Clone, Debug)]
pub struct TransactionShard {
    pub(super) config: TransactionConfig,
    /// The level of `transaction.version`.
    pub(super) version: i16,
    /// The partition's leader epoch.
    pub(super) epoch: i32,
    pub(super) entries: OrdMap<StrBytes, Entry>,
    /// The ids with an open transaction.
    open: OrdSet<StrBytes>,
    writes: Vector<Write>,
    /// Transactions that are complete, which the log did not take; when it is asked again.
    unwritten: Vector<(SimTime, StrBytes, Arc<Transaction>)>,
    last_write: u64,
    /// When its broker began to serve: what is looked for at intervals is looked for from then on.
    since: SimTime,
    looked_for_timeouts: SimTime,
    looked_for_expired: SimTime,
}

impl TransactionShard {
    /// A shard that has read nothing yet. `version` is the level of `transaction.version`, `epoch` the partition's leader
    /// epoch, `since` when the broker began to serve.
    pub fn new(config: TransactionConfig, version: i16, epoch: i32, since: SimTime) -> Self {
        Self {
            config,
            version,
            epoch,
            entries: OrdMap::new(),
            open: OrdSet::new(),
            writes: Vector::new(),
            unwritten: Vector::new(),
            last_write: 0,
            since,
            looked_for_timeouts: since,
            looked_for_expired: since,
        }
    }

    /// Takes in the next record of the partition while it loads.
    pub fn replay(&mut self, record: &TransactionRecord) {
        match record.value.as_ref().and_then(Transaction::from_record) {
            Some(transaction) => self.put(&record.transactional_id, Arc::new(transaction)),
            None => self.forget(&record.transactional_id),
        }
    }

    /// The partition is read to its end: the shard serves, and first writes the markers that the last one did not. Gives
    /// the write that stands for what was read.
    pub fn loaded(&mut self, turn: &mut Turn<'_>) -> WriteId {
        (self.looked_for_timeouts, self.looked_for_expired) = (turn.now, turn.now);
        let read = self.next_write();
        let ending = self.entries.iter().filter(|(_, entry)| entry.is.state.is_ending()).map(|(id, _)| id.clone());
        for id in ending.collect::<Vec<_>>() {
            self.write_markers(turn, &id);
        }
        read
    }

    /// Another broker leads the partition: all that waits is told so. The shard ends here.
    pub fn unload(mut self, turn: &mut Turn<'_>) {
        while let Some(write) = self.writes.pop_front() {
            self.answer_failure(turn, write.then, ErrorCode::NOT_COORDINATOR);
        }
    }

    /// The cluster's level of `transaction.version` from now on.
    pub fn set_version(&mut self, version: i16) {
        self.version = version;
    }

    /// Its partition's leader epoch, which markers carry as the coordinator's.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// A transactional id.
    pub fn transaction(&self, id: &StrBytes) -> Option<&Transaction> {
        self.entries.get(id).map(|entry| &*entry.is)
    }

    /// All transactional ids, in order.
    pub fn transactions(&self) -> impl Iterator<Item = (&StrBytes, &Transaction)> {
        self.entries.iter().map(|(id, entry)| (id, &*entry.is))
    }

    /// Sets what a transactional id is.
    pub(super) fn put(&mut self, id: &StrBytes, is: Arc<Transaction>) {
        match is.state == TransactionState::Ongoing {
            true => drop(self.open.insert(id.clone())),
            false => drop(self.open.remove(id)),
        }
        self.entries.insert(id.clone(), Entry { is, pending: None, has_failed_fence: false });
    }

    fn forget(&mut self, id: &StrBytes) {
        self.entries.remove(id);
        self.open.remove(id);
    }

    fn next_write(&mut self) -> WriteId {
        self.last_write += 1;
        WriteId(self.last_write)
    }

    /// Appends what a transactional id is to become.
    pub(super) fn change(&mut self, turn: &mut Turn<'_>, id: &StrBytes, becomes: Transaction, then: Then) {
        let number = self.next_write();
        let record = TransactionRecord {
            transactional_id: id.clone(),
            value: Some(becomes.to_record()),
            version: self.version.min(1),
        };
        if !record.fits() {
            return self.answer_failure(turn, then, ErrorCode::UNKNOWN_SERVER_ERROR);
        }
        self.entries.get_mut(id).expect("it is there").pending = Some(becomes.state);
        turn.push(Effect::Append { write: number, records: vec![record], atomic: true, producer: None });
        let deadline = turn.now + SimDuration::from_millis(becomes.timeout_ms.max(0) as u64);
        self.writes.push_back(Write { number, id: id.clone(), becomes: Arc::new(becomes), deadline, then });
    }

    /// The high watermark has passed a write, and so all before it.
    pub fn committed(&mut self, turn: &mut Turn<'_>, number: WriteId) {
        while self.writes.front().is_some_and(|first| first.number <= number) {
            let Write { id, becomes, then, .. } = self.writes.pop_front().expect("there is a first");
            if matches!(then, Then::Forget) {
                self.forget(&id);
                turn.push(Effect::Event(Event::Expired(id)));
                continue;
            }
            self.put(&id, becomes.clone());
            turn.push(Effect::Event(Event::Changed(id.clone(), becomes)));
            match then {
                Then::Answer(request, response) => turn.push(Effect::Respond { request, response }),
                Then::Mark(asked) => {
                    if let Some((request, response)) = asked {
                        turn.push(Effect::Respond { request, response });
                    }
                    self.write_markers(turn, &id);
                }
                Then::Complete | Then::Forget => {}
            }
        }
    }

    /// The log has refused a write.
    pub fn failed(&mut self, turn: &mut Turn<'_>, number: WriteId, error: ErrorCode) {
        while let Some(at) = self.writes.iter().position(|write| write.number == number) {
            let write = self.writes.remove(at);
            self.give_up(turn, write, coordinator_error(error));
        }
    }

    /// A change is not made: the id stands as before. That a transaction is complete is written again and again.
    fn give_up(&mut self, turn: &mut Turn<'_>, write: Write, error: ErrorCode) {
        let Write { id, becomes, then, .. } = write;
        if matches!(then, Then::Complete) && error == ErrorCode::COORDINATOR_NOT_AVAILABLE {
            return self.unwritten.push_back((turn.now + REWRITE_AFTER, id, becomes));
        }
        if let Some(entry) = self.entries.get_mut(&id) {
            entry.pending = None;
            // The epoch that was to fence a producer of version 1 stays. Nobody got it, so the next try needs no other.
            if becomes.client_version < WITH_EPOCH_BUMP && becomes.epoch > entry.is.epoch && entry.is.epoch >= 0 {
                entry.is = Arc::new(Transaction { epoch: becomes.epoch, last_epoch: -1, ..(*entry.is).clone() });
                entry.has_failed_fence = true;
            }
        }
        self.answer_failure(turn, then, error);
    }

    fn answer_failure(&self, turn: &mut Turn<'_>, then: Then, error: ErrorCode) {
        if let Then::Answer(request, answer) | Then::Mark(Some((request, answer))) = then {
            turn.push(Effect::Respond { request, response: answer.failed(error) });
        }
    }

    /// Does what is due.
    pub fn poll(&mut self, turn: &mut Turn<'_>) {
        while self.writes.front().is_some_and(|first| first.deadline <= turn.now) {
            let write = self.writes.pop_front().expect("there is a first");
            self.give_up(turn, write, ErrorCode::COORDINATOR_NOT_AVAILABLE);
        }
        while self.unwritten.front().is_some_and(|(at, ..)| *at <= turn.now) {
            let (_, id, becomes) = self.unwritten.pop_front().expect("there is a first");
            self.change(turn, &id, (*becomes).clone(), Then::Complete);
        }
        if self.next_look(self.looked_for_timeouts, self.config.timeout_check_interval) <= turn.now {
            self.looked_for_timeouts = turn.now;
            self.abort_late(turn);
        }
        if self.next_look(self.looked_for_expired, self.config.expiration_check_interval) <= turn.now {
            self.looked_for_expired = turn.now;
            self.expire(turn);
        }
    }

    /// When it is looked again, at an interval since it began to serve.
    fn next_look(&self, last: SimTime, interval: SimDuration) -> SimTime {
        let rounds = last.since(self.since).0 / interval.0.max(1);
        self.since + SimDuration((rounds + 1) * interval.0.max(1))
    }

    /// When it wants to be polled next.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let timeouts = || self.next_look(self.looked_for_timeouts, self.config.timeout_check_interval);
        let expiry = || self.next_look(self.looked_for_expired, self.config.expiration_check_interval);
        let looks = earlier((!self.open.is_empty()).then(timeouts), (!self.entries.is_empty()).then(expiry));
        let again = self.unwritten.front().map(|(at, ..)| *at);
        earlier(earlier(self.writes.front().map(|first| first.deadline), again), looks)
    }

    /// Aborts the transactions that have taken longer than their timeout.
    fn abort_late(&mut self, turn: &mut Turn<'_>) {
        let now_ms = turn.now_ms();
        let is_late = |id: &StrBytes| {
            let Entry { is, pending, .. } = &self.entries[id];
            pending.is_none() && is.start_ms + i64::from(is.timeout_ms) < now_ms
        };
        for id in self.open.iter().filter(|id| is_late(id)).cloned().collect::<Vec<_>>() {
            turn.push(Effect::Event(Event::TimedOut(id.clone())));
            self.fence(turn, &id, None);
        }
    }

    /// Forgets the ids that were not used for long.
    fn expire(&mut self, turn: &mut Turn<'_>) {
        let oldest = turn.now_ms() - self.config.id_expiration_ms;
        let is_old =
            |entry: &Entry| entry.pending.is_none() && entry.is.state.is_at_rest() && entry.is.updated_ms <= oldest;
        let old: Vec<StrBytes> = self.entries.iter().filter(|(_, e)| is_old(e)).map(|(id, _)| id.clone()).collect();
        if old.is_empty() {
            return;
        }
        // All of them are one write.
        let (number, deadline) = (self.next_write(), turn.now + self.config.request_timeout);
        let tombstone = |id: &StrBytes| TransactionRecord { transactional_id: id.clone(), value: None, version: 0 };
        let records = old.iter().map(tombstone).collect();
        turn.push(Effect::Append { write: number, records, atomic: false, producer: None });
        for id in old {
            let entry = self.entries.get_mut(&id).expect("it was just looked at");
            entry.pending = Some(TransactionState::Dead);
            let becomes = entry.is.clone();
            self.writes.push_back(Write { number, id, becomes, deadline, then: Then::Forget });
        }
    }
}

/// What a client is told when a write fails: the log's own errors say nothing to it.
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

//! The leader's view of the other replicas, and its accumulator for records that haven't been written yet.

use super::config::{QuorumConfig, ReplicaKey};
use super::voters::{Voters, majority};
use crate::base::{SimDuration, SimTime, Sort, SortedMap, SortedSet};
use crate::wire::records::{self, Record};
use bytes::Bytes;

/// The leader forgets an observer that hasn't fetched for this long.
const OBSERVER_SESSION_TIMEOUT: SimDuration = SimDuration::from_secs(300);

/// Kafka's `KafkaRaftClient.MAX_BATCH_SIZE_BYTES`.
pub(super) const MAX_BATCH_BYTES: usize = 8 * 1024 * 1024;

/// A replica's progress, which the leader learns from fetches and reports in DescribeQuorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    pub key: ReplicaKey,
    /// The replica's log end offset, taken from its last fetch.
    pub end_offset: Option<i64>,
    pub last_fetch: Option<SimTime>,
    /// When the replica last had all of the leader's records.
    pub last_caught_up: Option<SimTime>,
    leader_end_at_fetch: i64,
}

impl Progress {
    fn new(key: ReplicaKey) -> Self {
        Self { key, end_offset: None, last_fetch: None, last_caught_up: None, leader_end_at_fetch: -1 }
    }

    fn update_on_fetch(&mut self, now: SimTime, offset: i64, leader_end: i64) {
        if offset >= leader_end {
            self.last_caught_up = self.last_caught_up.max(Some(now));
        } else if self.leader_end_at_fetch > 0 && offset >= self.leader_end_at_fetch {
            self.last_caught_up = self.last_caught_up.max(self.last_fetch);
        }
        self.leader_end_at_fetch = leader_end;
        self.last_fetch = self.last_fetch.max(Some(now));
        self.end_offset = Some(offset);
    }
}

#[derive(Clone, Debug)]
pub(super) struct LeaderState {
    local_id: i32,
    pub(super) epoch_start: i64,
    pub(super) granting_voters: Vec<i32>,
    /// The leader's log end offset.
    local_end_offset: i64,
    voters: SortedMap<i32, Progress>,
    observers: SortedMap<ReplicaKey, Progress>,
    fetched_voters: SortedSet<i32>,
    check_quorum_deadline: Option<SimTime>,
    pub(super) next_begin_epoch: SimTime,
    pub(super) resign_requested: bool,
    pub(super) accumulator: Accumulator,
    /// The directories and endpoints that the voters of a static quorum have reported. Needed to upgrade to a dynamic
    /// quorum.
    pub(super) reported_voters: Voters,
}

impl LeaderState {
    /// Creates the state for a leader that was elected by `granting_voters` and whose log ends at `epoch_start`.
    pub(super) fn new(
        config: &QuorumConfig,
        voters: &Voters,
        epoch_start: i64,
        granting_voters: Vec<i32>,
        now: SimTime,
    ) -> Self {
        debug_assert!(granting_voters.len() >= majority(voters.len()), "a minority of the voters elected the leader");
        let is_only_voter = voters.len() == 1;
        Self {
            local_id: config.node_id,
            epoch_start,
            granting_voters,
            local_end_offset: epoch_start,
            reported_voters: Voters::new(),
            voters: voters.iter().map(|(id, voter)| (*id, Progress::new(voter.key))).collect(),
            observers: SortedMap::new(),
            fetched_voters: SortedSet::new(),
            check_quorum_deadline: (!is_only_voter).then_some(now + config.check_quorum_timeout()),
            next_begin_epoch: now,
            resign_requested: false,
            accumulator: Accumulator::new(epoch_start),
        }
    }

    /// Returns when the leader will resign unless a majority has fetched, or `None` if it's the only voter.
    pub(super) fn check_quorum_deadline(&self) -> Option<SimTime> {
        self.check_quorum_deadline
    }

    pub(super) fn set_local_end_offset(&mut self, end: i64) {
        self.local_end_offset = end;
        // A leader that removed itself is no longer a voter, but it stays leader until the removal is committed.
        if let Some(local) = self.voters.get_mut(&self.local_id) {
            local.end_offset = Some(end);
        }
    }

    /// Replaces the voter set, keeping each replica's progress.
    pub(super) fn set_voters(&mut self, voters: &Voters, config: &QuorumConfig, now: SimTime) {
        let mut previous: SortedMap<ReplicaKey, Progress> = std::mem::take(&mut self.observers);
        previous.extend(std::mem::take(&mut self.voters).into_values().map(|progress| (progress.key, progress)));
        for (id, voter) in voters {
            // The old key has no directory if the quorum was static.
            let key = previous.keys().find(|key| key.matches(&voter.key)).copied();
            let found = key.and_then(|key| previous.remove(&key));
            let progress = found.unwrap_or_else(|| Progress::new(voter.key));
            self.voters.insert(*id, Progress { key: voter.key, ..progress });
        }
        previous.retain(|key, _| key.id != self.local_id);
        self.observers = previous;
        self.fetched_voters.retain(|id| self.voters.contains_key(id));
        let is_only_voter = self.voters.len() == 1 && self.voters.contains_key(&self.local_id);
        let deadline = self.check_quorum_deadline.unwrap_or(now + config.check_quorum_timeout());
        self.check_quorum_deadline = (!is_only_voter).then_some(deadline);
    }

    /// Returns `true` if the observer has caught up at least once and has fetched within `max_fetch_age`.
    pub(super) fn has_caught_up(&self, key: &ReplicaKey, now: SimTime, max_fetch_age: SimDuration) -> bool {
        let progress = self.observers.get(key);
        let has_fetched_recently =
            |progress: &Progress| progress.last_fetch.is_some_and(|at| now.since(at) < max_fetch_age);
        progress.is_some_and(|progress| progress.last_caught_up.is_some() && has_fetched_recently(progress))
    }

    /// Records a fetch from `offset`. Replicas without an ID aren't tracked.
    pub(super) fn record_fetch(&mut self, key: ReplicaKey, offset: i64, now: SimTime, config: &QuorumConfig) {
        if key.id < 0 {
            return;
        }
        let local_end_offset = self.local_end_offset;
        let progress = match self.voters.get_mut(&key.id) {
            Some(voter) if voter.key.matches(&key) => voter,
            _ => self.observers.entry(key).or_insert_with(|| Progress::new(key)),
        };
        progress.update_on_fetch(now, offset, local_end_offset);
        self.update_check_quorum(key, now, config);
    }

    /// Counts a Fetch or FetchSnapshot toward the check-quorum timer, and resets the timer once a majority has fetched.
    pub(super) fn update_check_quorum(&mut self, key: ReplicaKey, now: SimTime, config: &QuorumConfig) {
        if self.voters.get(&key.id).is_some_and(|voter| voter.key.matches(&key)) {
            self.fetched_voters.insert(key.id);
        }
        let local_count = usize::from(self.voters.contains_key(&self.local_id));
        if self.fetched_voters.len() + local_count >= majority(self.voters.len()) {
            self.fetched_voters.clear();
            self.check_quorum_deadline = self.check_quorum_deadline.map(|_| now + config.check_quorum_timeout());
        }
    }

    /// Returns the offset that a majority of the voters has reached, or `None` until that is past the start of the
    /// leader's epoch. Records from earlier epochs are only committed along with one from this epoch (Raft, section
    /// 5.4.2).
    pub(super) fn majority_offset(&self) -> Option<i64> {
        let mut ends: Vec<Option<i64>> = self.voters.values().map(|voter| voter.end_offset).collect();
        ends.order_by(|a, b| b.cmp(a));
        ends[ends.len() / 2].filter(|offset| *offset > self.epoch_start)
    }

    /// Returns the other voters, longest log first.
    pub(super) fn successors(&self) -> Vec<ReplicaKey> {
        let mut others: Vec<&Progress> = self.voters.values().filter(|voter| voter.key.id != self.local_id).collect();
        others.order_by_key(|voter| (std::cmp::Reverse(voter.end_offset), voter.key));
        others.into_iter().map(|voter| voter.key).collect()
    }

    pub(super) fn voters(&self) -> impl Iterator<Item = &Progress> {
        self.voters.values()
    }

    /// Returns the observers that have fetched recently.
    pub(super) fn observers(&self, now: SimTime) -> impl Iterator<Item = &Progress> {
        self.observers.values().filter(move |progress| progress.last_fetch.is_some_and(|at| is_session_active(at, now)))
    }

    pub(super) fn remove_expired_observers(&mut self, now: SimTime) {
        self.observers.retain(|_, progress| progress.last_fetch.is_some_and(|at| is_session_active(at, now)));
    }
}

fn is_session_active(last_fetch: SimTime, now: SimTime) -> bool {
    now.since(last_fetch) < OBSERVER_SESSION_TIMEOUT
}

/// Accumulates appended records until a batch is full or `controller.quorum.append.linger.ms` has passed, so that many
/// records share one write and one round of fetches.
#[derive(Clone, Debug)]
pub(super) struct Accumulator {
    completed_batches: Vec<Bytes>,
    open_records: Vec<Record>,
    open_bytes: usize,
    next_offset: i64,
    drain_at: Option<SimTime>,
}

impl Accumulator {
    fn new(next_offset: i64) -> Self {
        Self { completed_batches: Vec::new(), open_records: Vec::new(), open_bytes: 0, next_offset, drain_at: None }
    }

    /// Adds records to a single batch and returns the last one's offset.
    pub(super) fn append(&mut self, records: Vec<Record>, now: SimTime, linger: SimDuration) -> i64 {
        let bytes: usize = records.iter().map(records::size_upper_bound).sum();
        if !self.open_records.is_empty() && self.open_bytes + bytes > MAX_BATCH_BYTES {
            self.close_batch(now);
        }
        self.next_offset += records.len() as i64;
        self.open_bytes += bytes;
        self.open_records.extend(records);
        self.drain_at.get_or_insert(now + linger);
        self.next_offset - 1
    }

    /// Adds a control batch with `record_count` records, bypassing the linger time. Returns its last offset.
    pub(super) fn append_control(&mut self, batch: Bytes, record_count: i64, now: SimTime) -> i64 {
        self.close_batch(now);
        self.next_offset += record_count;
        self.completed_batches.push(batch);
        self.drain_at = Some(now);
        self.next_offset - 1
    }

    pub(super) fn next_offset(&self) -> i64 {
        self.next_offset
    }

    fn close_batch(&mut self, now: SimTime) {
        if !self.open_records.is_empty() {
            self.completed_batches.push(records::build(&std::mem::take(&mut self.open_records)));
            self.open_bytes = 0;
            self.drain_at = Some(now);
        }
    }

    /// Returns when the batches are due to be written, or `None` if there aren't any.
    pub(super) fn drain_at(&self) -> Option<SimTime> {
        self.drain_at
    }

    /// Removes and returns all batches, in order.
    pub(super) fn drain(&mut self, now: SimTime) -> Vec<Bytes> {
        self.close_batch(now);
        self.drain_at = None;
        std::mem::take(&mut self.completed_batches)
    }
}

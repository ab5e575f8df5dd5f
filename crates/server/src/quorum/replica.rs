//! A metadata log replica and its state transitions (Kafka's `KafkaRaftClient` and `QuorumState`).
//!
//! The [parent module](super) describes the protocol. Timers (`poll.rs`), requests (`requests.rs`), and responses
//! (`responses.rs`) decide when to change state, and call the `become_*` methods here. A voter that wins an election
//! goes through `become_prospective`, `become_candidate`, and `become_leader`. The others end in `become_follower`.
//!
//! Every transition goes through `transition_to`, which persists the epoch, the leader, and the vote. The epoch never
//! decreases, and a vote never changes within an epoch, even across a restart. Most transitions also forget the
//! requests in flight, so that a late pre-vote response, for example, isn't counted as a vote.

use super::change_voters::VoterChange;
use super::config::{QuorumConfig, ReplicaKey};
use super::connections::Connections;
use super::effect::{Effect, RequestToken, Turn};
use super::fetch::ParkedFetch;
use super::leader::{LeaderState, MAX_BATCH_BYTES, Progress};
use super::log::{BOOTSTRAP_VOTERS_OFFSET, MetadataLog, OffsetAndEpoch};
use super::state::{ElectionState, Role, State};
use super::tally::Tally;
use super::voters::to_record;
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, SortedSet};
use crate::wire::records::Record;
use crate::wire::{ErrorCode, control};
use bytes::Bytes;
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppendError {
    /// This replica isn't the leader of the given epoch.
    NotLeader,
    /// There are no records, or they don't fit in one batch.
    BadSize,
}

impl fmt::Display for AppendError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotLeader => "cannot append: this replica is not the leader of that epoch",
            Self::BadSize => "invalid append: expected at least one record and at most 8 MiB",
        })
    }
}

impl std::error::Error for AppendError {}

/// The part of a replica that survives a process restart.
#[derive(Clone, Debug, Default)]
pub struct DurableRaftState {
    /// The contents of the `quorum-state` file.
    pub election: ElectionState,
    pub log: MetadataLog,
}

/// A metadata log replica, either a voter or an observer (a broker).
///
/// The owner passes in requests, responses, and records. It must call [`poll`](Self::poll) after each of them and at
/// [`next_deadline`](Self::next_deadline).
#[derive(Clone, Debug)]
pub struct Replica {
    pub(super) config: Arc<QuorumConfig>,
    pub(super) epoch: i32,
    pub(super) state: State,
    pub(super) high_watermark: Option<i64>,
    pub(super) log: MetadataLog,
    pub(super) connections: Connections,
    pub(super) parked_fetches: Vec<ParkedFetch>,
    pub(super) shutdown_deadline: Option<SimTime>,
    pub(super) stopped: bool,
    pub(super) wake_at: Option<SimTime>,
    /// Endpoints learned from other nodes.
    pub(super) addresses: SortedMap<i32, Endpoint>,
    /// The pending voter change, if any.
    pub(super) voter_change: Option<VoterChange>,
    election: ElectionState,
}

impl Replica {
    /// Starts a replica from the state on its disk.
    ///
    /// A former leader restarts as Resigned. It may have lost the tail of its log, and it must not reuse those offsets
    /// in the same epoch.
    pub fn start(config: Arc<QuorumConfig>, disk: DurableRaftState, turn: &mut Turn<'_>) -> Self {
        let DurableRaftState { election, log } = disk;
        let own_key = config.own_key();
        let connections = Connections::new(config.request_timeout, config.retry_backoff);
        let state = State::Unattached { leader: None, voted: None, election_deadline: None };
        let mut replica = Self {
            epoch: election.epoch.max(log.last_epoch()),
            state,
            high_watermark: None,
            log,
            connections,
            parked_fetches: Vec::new(),
            shutdown_deadline: None,
            stopped: false,
            wake_at: Some(turn.now),
            addresses: SortedMap::new(),
            voter_change: None,
            election,
            config,
        };

        // Resume from the stored election state, so that a restart doesn't allow a second vote in the same epoch.
        let deadline = replica.random_election_deadline(turn);
        let state = if election.epoch < replica.log.last_epoch() {
            // The stored leader and vote belong to an epoch that the log has already passed.
            State::Unattached { leader: None, voted: None, election_deadline: Some(deadline) }
        } else if election.leader == Some(own_key.id) {
            replica.resigned_state(Vec::new(), deadline)
        } else if election.voted.is_some_and(|voted| voted.matches(&own_key)) {
            State::Candidate { tally: replica.new_tally(), election_deadline: deadline }
        } else if let Some(leader) = election.leader.filter(|leader| replica.voters().contains_key(leader)) {
            replica.follower_state(leader, election.voted, turn.now)
        } else {
            State::Unattached { leader: election.leader, voted: election.voted, election_deadline: Some(deadline) }
        };

        replica.transition_to(state, turn);
        replica.elect_if_only_voter(turn);
        replica
    }

    /// Elects a sole voter immediately, because its own vote is a majority.
    fn elect_if_only_voter(&mut self, turn: &mut Turn<'_>) {
        if let State::Candidate { tally, .. } = &self.state {
            if tally.is_won() {
                self.become_leader(turn);
            }
        } else if self.is_only_voter() {
            self.become_prospective(turn);
        }
    }

    /// Returns the state that would survive if the process exited now.
    pub fn durable(&self) -> DurableRaftState {
        DurableRaftState { election: self.election, log: self.log.reopened() }
    }

    /// Returns the state that would survive if the host lost power now.
    pub fn durable_after_power_loss(&self) -> DurableRaftState {
        DurableRaftState { election: self.election, log: self.log.after_power_loss() }
    }

    pub fn config(&self) -> &QuorumConfig {
        &self.config
    }

    pub fn role(&self) -> Role {
        self.state.role()
    }

    /// Returns when this voter will act if it doesn't hear from a leader. A follower starts an election after
    /// `controller.quorum.fetch.timeout.ms`, and a candidate retries when its election times out. Returns `None` for
    /// leaders and observers.
    pub fn leader_timeout_deadline(&self) -> Option<SimTime> {
        match &self.state {
            _ if !self.is_voter() => None,
            State::Unattached { election_deadline, .. } => *election_deadline,
            State::Prospective { election_deadline, .. }
            | State::Candidate { election_deadline, .. }
            | State::Resigned { election_deadline, .. } => Some(*election_deadline),
            State::Follower { fetch_deadline, .. } => Some(*fetch_deadline),
            State::Leader(_) => None,
        }
    }

    /// Returns the latest epoch that this replica knows of.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Returns the current epoch's leader, if known.
    pub fn leader(&self) -> Option<i32> {
        self.state.leader(self.config.node_id)
    }

    /// Returns this replica's vote in the current epoch. Always `None` in the Leader and Resigned states.
    pub fn voted(&self) -> Option<ReplicaKey> {
        self.state.voted(self.config.own_key())
    }

    /// Returns the offset below which everything is committed. On a new leader, this is `None` until a majority has a
    /// record from its epoch. On a follower, it's `None` until such a leader has sent it.
    pub fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    /// Returns the offset of the epoch's first record if this replica is the leader. Kafka's controller becomes active
    /// once it has applied that record, and therefore everything that earlier leaders committed.
    pub fn epoch_start(&self) -> Option<i64> {
        self.leader_state().map(|leader| leader.epoch_start)
    }

    pub fn log(&self) -> &MetadataLog {
        &self.log
    }

    /// Returns the log so that the owner can store snapshots in it.
    pub fn log_mut(&mut self) -> &mut MetadataLog {
        &mut self.log
    }

    /// Returns `true` after a shutdown or a fatal error.
    pub fn is_stopped(&self) -> bool {
        self.stopped
    }

    /// Returns the offset of the next record if this replica is the leader.
    pub fn next_offset(&self) -> Option<i64> {
        self.leader_state().map(|leader| leader.accumulator.next_offset())
    }

    /// Returns each voter's progress if this replica is the leader.
    pub fn voter_progress(&self) -> impl Iterator<Item = &Progress> {
        self.leader_state().into_iter().flat_map(LeaderState::voters)
    }

    /// Queues records as the leader of `epoch`. They're written with other records after
    /// `controller.quorum.append.linger.ms`.
    ///
    /// Returns the last record's offset. The records are committed if the high watermark passes that offset while this
    /// replica is still the leader of `epoch`.
    pub fn append(&mut self, epoch: i32, records: Vec<Record>, turn: &mut Turn<'_>) -> Result<i64, AppendError> {
        let linger = self.config.append_linger;
        let bytes: usize = records.iter().map(crate::wire::records::size_upper_bound).sum();

        let State::Leader(leader) = &mut self.state else { return Err(AppendError::NotLeader) };
        if epoch != self.epoch || self.stopped {
            return Err(AppendError::NotLeader);
        }
        if records.is_empty() || bytes > MAX_BATCH_BYTES {
            return Err(AppendError::BadSize);
        }

        self.wake_at = Some(turn.now);
        Ok(leader.accumulator.append(records, turn.now, linger))
    }

    /// Resigns if this replica is the leader of `epoch`. A controller calls this when it can't continue.
    pub fn resign(&mut self, epoch: i32, turn: &mut Turn<'_>) {
        if let State::Leader(leader) = &mut self.state
            && epoch == self.epoch
        {
            leader.resign_requested = true;
            self.wake_at = Some(turn.now);
        }
    }

    /// Starts a graceful shutdown, which ends with [`Effect::Stopped`]. A leader resigns and waits up to `timeout` for
    /// a new leader.
    pub fn shutdown(&mut self, timeout: SimDuration, turn: &mut Turn<'_>) {
        self.shutdown_deadline.get_or_insert(turn.now + timeout);
        self.wake_at = Some(turn.now);
    }

    /// Drops a parked request whose connection has closed.
    pub fn forget(&mut self, request: RequestToken) {
        self.parked_fetches.retain(|parked| parked.request != request);
    }

    pub(super) fn leader_state(&self) -> Option<&LeaderState> {
        match &self.state {
            State::Leader(leader) => Some(leader),
            _ => None,
        }
    }
}

/// State transitions. A transition that Kafka forbids means there's a bug here, or a peer violated the protocol.
impl Replica {
    /// Stops the replica with a fatal error, where Kafka's process would exit.
    pub(super) fn fail(&mut self, reason: impl Into<String>, turn: &mut Turn<'_>) {
        self.stopped = true;
        turn.push(Effect::Failed(reason.into()));
    }

    /// Returns a random deadline between one and two times `controller.quorum.election.timeout.ms` from now. Voters
    /// that time out together could split the vote again and again, so each picks its own deadline.
    pub(super) fn random_election_deadline(&self, turn: &mut Turn<'_>) -> SimTime {
        // With a zero timeout, elections would repeat forever without advancing the clock.
        let timeout = self.config.election_timeout.max(SimDuration::from_millis(1));
        turn.now + timeout + SimDuration(turn.rng.below(timeout.0))
    }

    fn new_tally(&self) -> Tally {
        Tally::new(self.voters().keys().copied(), self.config.node_id)
    }

    fn follower_state(&self, leader: i32, voted: Option<ReplicaKey>, now: SimTime) -> State {
        let fetch_deadline = now + self.config.fetch_timeout;
        // In a static quorum, the leader only keeps voter updates in memory, so each new leader needs them again.
        let needs_voter_update = self.is_voter() && !self.is_dynamic();
        let update_voter_at = needs_voter_update.then(|| now + self.config.update_voter_period());
        State::Follower { leader, voted, fetch_deadline, has_fetched: false, update_voter_at, download: None }
    }

    fn resigned_state(&self, successors: Vec<ReplicaKey>, election_deadline: SimTime) -> State {
        let unacknowledged: SortedSet<i32> = self.remote_voters().into_iter().collect();
        State::Resigned { unacknowledged, successors, election_deadline }
    }

    /// Switches to `state`, persists the election state if it changed, and notifies the owner.
    fn transition_to(&mut self, state: State, turn: &mut Turn<'_>) {
        self.state = state;

        let election =
            ElectionState { epoch: self.epoch, leader: self.leader(), voted: self.state.voted(self.config.own_key()) };
        debug_assert!(election.epoch >= self.election.epoch, "the epoch decreased");
        debug_assert!(election.epoch >= self.log.last_epoch(), "the log has a later epoch than the replica");
        debug_assert!(
            election.epoch > self.election.epoch
                || election.voted.zip(self.election.voted).is_none_or(|(new, old)| new.id == old.id),
            "the replica changed its vote within an epoch"
        );

        // Effects run in order, so this reaches the disk before any request or response that depends on it is sent.
        if election != self.election {
            self.election = election;
            turn.push(Effect::Persist(election));
        }

        self.wake_at = Some(turn.now);
        if self.role() != Role::Leader {
            self.complete_voter_change(ErrorCode::NOT_LEADER_OR_FOLLOWER, None, turn);
        }
        turn.push(Effect::Changed { role: self.role(), epoch: self.epoch, leader: self.leader() });
    }

    /// Transitions to Unattached. `epoch` must be a later epoch, or the current one after a failed pre-vote.
    pub(super) fn become_unattached(&mut self, epoch: i32, leader: Option<i32>, turn: &mut Turn<'_>) {
        let is_prospective = self.role() == Role::Prospective;
        assert!(
            epoch > self.epoch || (epoch == self.epoch && is_prospective),
            "invalid transition from {} in epoch {} to Unattached in epoch {epoch}",
            self.role(),
            self.epoch
        );

        // A later epoch doesn't restart a running election timer. Otherwise, candidates that this voter rejects could
        // keep postponing its own election.
        let election_deadline = match &self.state {
            _ if !self.is_voter() => None,
            State::Unattached { election_deadline, .. } => *election_deadline,
            State::Candidate { election_deadline, .. } | State::Resigned { election_deadline, .. } => {
                Some(*election_deadline)
            }
            State::Prospective { tally, election_deadline, .. } if !tally.is_lost() => Some(*election_deadline),
            _ => Some(self.random_election_deadline(turn)),
        };

        // A vote only applies to the epoch in which it was cast.
        let voted = if epoch == self.epoch { self.voted() } else { None };
        self.epoch = epoch;
        self.transition_to(State::Unattached { leader, voted, election_deadline }, turn);
        self.connections.reset();
    }

    /// Records a vote for `candidate` in the current epoch.
    pub(super) fn add_vote(&mut self, candidate: ReplicaKey, turn: &mut Turn<'_>) {
        assert_ne!(candidate.id, self.config.node_id, "a candidate should not send a Vote request to itself");

        // The candidate's log is at least as up to date as this one, so give it a full timeout to win.
        let deadline = self.random_election_deadline(turn);
        let state = match &self.state {
            State::Unattached { leader, voted: None, .. } => {
                State::Unattached { leader: *leader, voted: Some(candidate), election_deadline: Some(deadline) }
            }
            State::Prospective { leader, voted: None, .. } => State::Prospective {
                leader: *leader,
                voted: Some(candidate),
                tally: self.new_tally(),
                election_deadline: deadline,
            },
            // The candidate repeated its request.
            _ => return,
        };
        self.transition_to(state, turn);
    }

    /// Transitions to Follower of `leader` in `epoch`, if the leader's endpoint is known.
    pub(super) fn become_follower(&mut self, epoch: i32, leader: i32, turn: &mut Turn<'_>) {
        // In a dynamic quorum, this log may not have the record that makes the leader a voter yet.
        let is_static_quorum = !self.config.voters.is_empty() && !self.is_dynamic();
        if leader == self.config.node_id || (is_static_quorum && !self.voters().contains_key(&leader)) {
            return self.fail(format!("cannot follow {leader} in epoch {epoch}: it is no other voter"), turn);
        }

        // The replica can't fetch without an endpoint, but it must still move to the later epoch.
        if self.endpoint(leader).is_none() {
            if epoch > self.epoch {
                self.become_unattached(epoch, Some(leader), turn);
            }
            return;
        }

        let has_leader = matches!(self.role(), Role::Follower | Role::Leader);
        assert!(
            epoch > self.epoch || (epoch == self.epoch && !has_leader),
            "invalid transition from {} in epoch {} to Follower in epoch {epoch}",
            self.role(),
            self.epoch
        );

        let voted = if epoch == self.epoch { self.voted() } else { None };
        self.epoch = epoch;
        self.transition_to(self.follower_state(leader, voted, turn.now), turn);
        self.connections.reset();
        self.reject_parked_fetches(turn);
    }

    /// Transitions to Prospective because the leader is unknown or isn't responding. The epoch doesn't change.
    pub(super) fn become_prospective(&mut self, turn: &mut Turn<'_>) {
        assert!(self.is_voter(), "an observer cannot start an election");
        assert!(
            !matches!(self.role(), Role::Leader | Role::Prospective),
            "invalid transition from {} to Prospective",
            self.role()
        );

        let tally = self.new_tally();
        let has_won = tally.is_won();

        // Remember the leader, to follow it again if the pre-vote fails. The vote stays too, as the epoch is the same.
        let leader = self.leader();
        let voted = self.voted();
        let election_deadline = self.random_election_deadline(turn);
        self.transition_to(State::Prospective { leader, voted, tally, election_deadline }, turn);

        if has_won {
            self.become_candidate(turn);
        } else {
            self.connections.reset();
        }
    }

    /// Transitions to Candidate after winning the pre-vote. The replica starts a new epoch and votes for itself.
    pub(super) fn become_candidate(&mut self, turn: &mut Turn<'_>) {
        assert_eq!(self.role(), Role::Prospective, "only a Prospective voter can become a Candidate");

        self.epoch += 1;
        let tally = self.new_tally();
        let has_won = tally.is_won();
        let election_deadline = self.random_election_deadline(turn);
        self.transition_to(State::Candidate { tally, election_deadline }, turn);

        if has_won {
            self.become_leader(turn);
        } else {
            self.connections.reset();
        }
    }

    /// Transitions to Leader and starts the epoch with a LeaderChange record. The high watermark is unknown until that
    /// record is committed, because this replica's old value may be lower than one that others have already seen.
    pub(super) fn become_leader(&mut self, turn: &mut Turn<'_>) {
        let State::Candidate { tally, .. } = &self.state else {
            panic!("invalid transition from {} to Leader", self.role());
        };
        assert!(tally.is_won(), "cannot become Leader without a majority of the votes");

        let granting_voters = tally.granting_voters();
        let mut leader =
            LeaderState::new(&self.config, self.voters(), self.log.end_offset(), granting_voters, turn.now);

        // A leader can only commit earlier epochs' records along with one of its own (Raft, section 5.4.2). Appending
        // one now means that they don't have to wait for the next metadata change.
        let (batch, record_count) = self.leader_change_batch(&leader.granting_voters, turn);
        leader.accumulator.append_control(batch, record_count, turn.now);

        self.log.begin_epoch(self.epoch);
        self.high_watermark = None;
        self.transition_to(State::Leader(Box::new(leader)), turn);
        self.connections.reset();
    }

    /// Returns the control batch that starts a new epoch, and its record count.
    fn leader_change_batch(&self, granting_voters: &[i32], turn: &Turn<'_>) -> (Bytes, i64) {
        let voters = self.voters();
        let ids: Vec<i32> = voters.keys().copied().collect();

        // The first leader of a dynamic quorum adds two records: `kraft.version`, and the voters it was formatted with.
        let formatted = (self.log.voters_offset() == Some(BOOTSTRAP_VOTERS_OFFSET)).then(|| to_record(voters));
        let now_ms = turn.wall_clock_ms(turn.now);
        let batch = control::leader_change(now_ms, self.config.node_id, &ids, granting_voters, formatted.as_ref());
        (batch, if formatted.is_some() { 3 } else { 1 })
    }

    /// Transitions to Resigned and asks the voters to elect a new leader, preferring those with the longest logs.
    pub(super) fn become_resigned(&mut self, turn: &mut Turn<'_>) {
        self.reject_parked_fetches(turn);

        let successors = self.leader_state().expect("only the leader can resign").successors();
        let deadline = self.random_election_deadline(turn);
        self.high_watermark = None;
        self.transition_to(self.resigned_state(successors, deadline), turn);
        self.connections.reset();
    }

    pub(super) fn set_high_watermark(&mut self, offset: i64, turn: &mut Turn<'_>) {
        debug_assert!(self.high_watermark.is_none_or(|known| known <= offset), "the high watermark decreased");
        self.high_watermark = Some(offset);
        self.log.advance_high_watermark(offset);
        turn.push(Effect::HighWatermark(offset));
    }

    /// Returns the log's end offset and last epoch, which voters use to compare logs.
    pub(super) fn log_end(&self) -> OffsetAndEpoch {
        self.log.end()
    }
}

//! Runs a replica's timers and sends the requests that its current state requires (`KafkaRaftClient.poll`).
//!
//! Timeouts drive elections. A voter that stops hearing from its leader becomes Prospective, and sends Vote requests
//! until it has a result or times out. A leader announces itself with BeginQuorumEpoch, and resigns if the voters that
//! are still fetching no longer give it a majority. A resigned leader sends EndQuorumEpoch until the voters acknowledge
//! it.
//!
//! Requests aren't queued for a retry. Each poll works out what the current state still needs, and sends it to every
//! node that has no request in flight and isn't in backoff.

use super::effect::{Effect, Turn};
use super::messages::version_of;
use super::replica::Replica;
use super::state::{Role, State};
use crate::base::{SimDuration, SimTime};
use crate::wire::{ApiKey, RequestKind};

/// The result of polling a state.
enum PollOutcome {
    /// The state changed, so the new one must be polled.
    Again,
    /// There's nothing to do until this time, which may be `NEVER`.
    At(SimTime),
}

/// The resolution of Kafka's clock.
const CLOCK_RESOLUTION: SimDuration = SimDuration::from_millis(1);

const NEVER: SimTime = SimTime(u64::MAX);

impl Replica {
    /// Sends requests, writes appended records, and times out elections and leadership. The owner must call this after
    /// every input and at each deadline.
    pub fn poll(&mut self, turn: &mut Turn<'_>) {
        self.expire_parked_fetches(turn);
        let change_deadline = self.expire_voter_change(turn).unwrap_or(NEVER);

        self.wake_at = None;
        while !self.stopped {
            if self.is_shutdown_done(turn.now) {
                self.stopped = true;
                turn.push(Effect::Stopped);
                return;
            }

            let next = match self.role() {
                Role::Unattached => self.poll_unattached(turn),
                Role::Prospective | Role::Candidate => self.poll_election(turn),
                Role::Leader => self.poll_leader(turn),
                Role::Resigned => self.poll_resigned(turn),
                Role::Follower => self.poll_follower(turn),
            };

            match next {
                PollOutcome::Again => {}
                PollOutcome::At(at) if at < NEVER => {
                    // A zero timeout would expire forever without advancing the clock. In Kafka, each iteration takes
                    // some time.
                    let at = at.max(turn.now + CLOCK_RESOLUTION);
                    self.wake_at = Some(at.min(self.shutdown_deadline.unwrap_or(NEVER)).min(change_deadline));
                    return;
                }
                PollOutcome::At(_) => {
                    self.wake_at = self.shutdown_deadline;
                    return;
                }
            }
        }
    }

    /// Returns when to call [`poll`](Self::poll) next if there's no other input.
    pub fn next_deadline(&self) -> Option<SimTime> {
        if self.stopped {
            return None;
        }
        let parked = self.parked_fetches.iter().map(|parked| parked.deadline).min();
        self.wake_at.into_iter().chain(parked).min()
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        self.shutdown_deadline.is_some()
    }

    /// Returns `true` if a graceful shutdown has finished: another node is the leader, there's no one to hand over to,
    /// or the timeout has expired.
    fn is_shutdown_done(&self, now: SimTime) -> bool {
        let has_other_leader = self.leader().is_some_and(|leader| leader != self.config.node_id);
        let has_no_successor = !self.is_voter() || self.is_only_voter();
        self.shutdown_deadline.is_some_and(|until| until <= now || has_other_leader || has_no_successor)
    }

    /// Sends a request to `node` unless one is in flight or the node is in backoff. Returns the time to check again.
    pub(super) fn send(
        &mut self,
        node: i32,
        api: ApiKey,
        body: impl FnOnce(&Self) -> RequestKind,
        turn: &mut Turn<'_>,
    ) -> SimTime {
        if let Err(until) = self.connections.ready(node, turn.now) {
            return until;
        }

        let body = body(self);
        let (correlation_id, until) = self.connections.on_request_sent(node, turn.now);
        turn.push(Effect::Send { to: node, correlation_id, version: version_of(api), body });
        until
    }

    fn poll_unattached(&mut self, turn: &mut Turn<'_>) -> PollOutcome {
        let State::Unattached { election_deadline, .. } = self.state else {
            unreachable!("expected the Unattached state")
        };

        // An observer can't start an election, so all it can do is look for the leader.
        if !self.is_voter() {
            return PollOutcome::At(self.fetch_from_any(turn));
        }
        if let Some(until) = self.shutdown_deadline {
            return PollOutcome::At(until);
        }

        let deadline = election_deadline.unwrap_or(NEVER);
        if deadline <= turn.now {
            self.become_prospective(turn);
            return PollOutcome::Again;
        }

        // Keep fetching in case there's a leader whose BeginQuorumEpoch hasn't arrived.
        PollOutcome::At(self.fetch_from_any(turn).min(deadline))
    }

    /// Requests votes or pre-votes in a Raft election, and handles the election timeout.
    fn poll_election(&mut self, turn: &mut Turn<'_>) -> PollOutcome {
        let (State::Prospective { tally, election_deadline, .. } | State::Candidate { tally, election_deadline }) =
            &self.state
        else {
            unreachable!("expected the Prospective or Candidate state")
        };
        let deadline = *election_deadline;
        let pre_vote = self.role() == Role::Prospective;

        // A candidate that times out goes back to a pre-vote, so it can't keep raising the epoch without a majority.
        if deadline <= turn.now && self.shutdown_deadline.is_none() {
            if pre_vote {
                self.abandon_pre_vote(turn);
            } else {
                self.become_prospective(turn);
            }
            return PollOutcome::Again;
        }

        let undecided_voters = if tally.is_lost() { Vec::new() } else { tally.unrecorded_voters() };
        let mut wake_at = self.shutdown_deadline.unwrap_or(deadline);
        for voter in undecided_voters {
            let key = self.voters()[&voter].key;
            let body = |replica: &Self| {
                let request = replica.config.vote_request(&key, replica.epoch, replica.log_end(), pre_vote);
                RequestKind::Vote(request)
            };
            wake_at = wake_at.min(self.send(voter, ApiKey::Vote, body, turn));
        }
        PollOutcome::At(wake_at)
    }

    /// Writes the Raft leader's batches, or resigns if a majority has stopped fetching (check quorum).
    fn poll_leader(&mut self, turn: &mut Turn<'_>) -> PollOutcome {
        let State::Leader(leader) = &mut self.state else { unreachable!("expected the Leader state") };

        // If a majority has stopped fetching, it may have elected a new leader that this one can't hear from.
        let check_quorum = leader.check_quorum_deadline().unwrap_or(NEVER);
        if self.shutdown_deadline.is_some() || leader.resign_requested || check_quorum <= turn.now {
            self.become_resigned(turn);
            return PollOutcome::Again;
        }

        let mut wake_at = check_quorum;
        match leader.accumulator.drain_at() {
            Some(at) if at <= turn.now => self.write_accumulated_batches(turn),
            Some(at) => wake_at = wake_at.min(at),
            None => {}
        }

        PollOutcome::At(wake_at.min(self.maybe_send_begin_quorum_epoch(turn)))
    }

    /// Writes the accumulated batches and completes the fetches that are waiting for them.
    fn write_accumulated_batches(&mut self, turn: &mut Turn<'_>) {
        let State::Leader(leader) = &mut self.state else { unreachable!("expected the Leader state") };
        let voters_before = self.log.voters_offset();
        for batch in leader.accumulator.drain(turn.now) {
            self.log.append_as_leader(&batch, self.epoch);
        }

        // A new voter set takes effect when it's appended, not when it's committed.
        if let Some(voters) = self.log.voters().filter(|_| self.log.voters_offset() != voters_before) {
            leader.set_voters(voters, &self.config, turn.now);
        }

        let end = self.log.end_offset();
        debug_assert!(end == leader.accumulator.next_offset(), "records didn't get the offsets they were promised");
        debug_assert!(self.log.last_epoch() == self.epoch, "the leader's log doesn't end in its own epoch");
        leader.set_local_end_offset(end);

        // The leader's own log counts toward the majority. For a sole voter, that's enough to commit.
        self.advance_high_watermark(turn);
        self.complete_parked_fetches(|offset| offset < end, turn);
    }

    /// Sends BeginQuorumEpoch at intervals of half of `controller.quorum.fetch.timeout.ms`, even to voters that already
    /// know the leader.
    fn maybe_send_begin_quorum_epoch(&mut self, turn: &mut Turn<'_>) -> SimTime {
        let State::Leader(leader) = &mut self.state else { unreachable!("expected the Leader state") };
        if leader.next_begin_epoch > turn.now {
            return leader.next_begin_epoch;
        }

        let next = turn.now + self.config.begin_epoch_interval();
        leader.next_begin_epoch = next;
        for voter in self.remote_voters() {
            let key = self.voters()[&voter].key;
            let body = |replica: &Self| {
                RequestKind::BeginQuorumEpoch(replica.config.begin_quorum_epoch_request(&key, replica.epoch))
            };
            self.send(voter, ApiKey::BeginQuorumEpoch, body, turn);
        }
        next
    }

    fn poll_resigned(&mut self, turn: &mut Turn<'_>) -> PollOutcome {
        let State::Resigned { unacknowledged, successors, election_deadline } = &self.state else {
            unreachable!("expected the Resigned state")
        };

        let deadline = self.shutdown_deadline.unwrap_or(*election_deadline);
        if deadline <= turn.now {
            self.become_unattached(self.epoch + 1, None, turn);
            return PollOutcome::Again;
        }

        let mut wake_at = deadline;
        let request = self.config.end_quorum_epoch_request(self.epoch, successors);
        for voter in unacknowledged.iter().copied().collect::<Vec<_>>() {
            let body = |_: &Self| RequestKind::EndQuorumEpoch(request.clone());
            wake_at = wake_at.min(self.send(voter, ApiKey::EndQuorumEpoch, body, turn));
        }
        PollOutcome::At(wake_at)
    }

    /// Fetches from the Raft leader. A voter starts an election after `controller.quorum.fetch.timeout.ms` without it.
    fn poll_follower(&mut self, turn: &mut Turn<'_>) -> PollOutcome {
        let State::Follower { leader, fetch_deadline, update_voter_at, .. } = self.state else {
            unreachable!("expected the Follower state")
        };

        let has_fetch_timed_out = fetch_deadline <= turn.now;
        if has_fetch_timed_out && !self.is_voter() {
            return PollOutcome::At(self.fetch_from_any(turn));
        }
        if has_fetch_timed_out {
            self.become_prospective(turn);
            return PollOutcome::Again;
        }

        let update_voter_at = update_voter_at.unwrap_or(NEVER);
        let wake_at = match update_voter_at <= turn.now {
            true => self.send_update_voter(leader, turn),
            false => self.fetch_from(leader, turn).min(update_voter_at),
        };
        PollOutcome::At(wake_at.min(fetch_deadline))
    }

    /// Fetches from the leader. If the leader isn't responding, fetches from any node that might know of a new one.
    fn fetch_from(&mut self, leader: i32, turn: &mut Turn<'_>) -> SimTime {
        if self.connections.has_timed_out(leader, turn.now) {
            self.connections.reset_node(leader);
            return self.fetch_from_any(turn);
        }
        if self.connections.is_backing_off(leader, turn.now) {
            return self.fetch_from_any(turn);
        }

        match self.connections.in_flight_deadline(turn.now) {
            Some(until) => until,
            None => self.send_fetch(leader, turn),
        }
    }

    fn fetch_from_any(&mut self, turn: &mut Turn<'_>) -> SimTime {
        match self.connections.find_ready_node(&self.config.bootstrap, turn.now, turn.rng) {
            Ok(node) => {
                let body = |replica: &Self| replica.build_fetch_request();
                self.send(node, ApiKey::Fetch, body, turn)
            }
            Err(until) => until,
        }
    }

    fn send_fetch(&mut self, leader: i32, turn: &mut Turn<'_>) -> SimTime {
        let State::Follower { download: Some(download), .. } = &self.state else {
            return self.send(leader, ApiKey::Fetch, Self::build_fetch_request, turn);
        };

        let id = download.id;
        let position = download.received.len() as i64;
        let body = |replica: &Self| {
            RequestKind::FetchSnapshot(replica.config.fetch_snapshot_request(replica.epoch, id, position))
        };
        self.send(leader, ApiKey::FetchSnapshot, body, turn)
    }

    fn build_fetch_request(&self) -> RequestKind {
        RequestKind::Fetch(self.config.fetch_request(self.epoch, self.log_end(), self.high_watermark))
    }
}

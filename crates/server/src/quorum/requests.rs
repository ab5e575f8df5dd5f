//! Dispatches incoming Raft requests, and handles Vote, BeginQuorumEpoch, and EndQuorumEpoch.
//!
//! - **Vote** asks for a vote or a pre-vote. It carries the end of the sender's log, for the voter to compare with its
//!   own (see `State::can_grant_vote`).
//! - **BeginQuorumEpoch** announces the winner, so that the voters know where to fetch from.
//! - **EndQuorumEpoch** says that the leader has resigned, so that the voters don't wait for their fetch timeouts.
//!
//! All three carry the sender's epoch. A replica rejects an older epoch with FENCED_LEADER_EPOCH, and moves to a newer
//! one before it acts on the request. Its response names its own epoch and leader, which is how a stale sender catches
//! up.

use super::config::ReplicaKey;
use super::effect::{Effect, RequestToken, Turn};
use super::log::OffsetAndEpoch;
use super::messages::QuorumLeaderInfo;
use super::replica::Replica;
use super::state::{Role, State};
use crate::base::{SimDuration, SimTime};
use crate::machine::Mutant;
use crate::wire::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest, EndQuorumEpochResponse, VoteRequest,
    VoteResponse,
};
use crate::wire::{ErrorCode, RequestKind, ResponseKind, StrBytes};

impl Replica {
    /// Handles a request from this node's controller listener. The response is an [`Effect::Respond`] with the same
    /// token, and a fetch may get it later. Returns `false` if the request isn't a Raft API.
    pub fn handle_request(
        &mut self,
        request: RequestToken,
        version: i16,
        body: &RequestKind,
        turn: &mut Turn<'_>,
    ) -> bool {
        if self.stopped {
            return true;
        }

        self.wake_at = Some(turn.now);
        let response = match body {
            RequestKind::Vote(body) => ResponseKind::Vote(self.handle_vote(version, body, turn)),
            RequestKind::BeginQuorumEpoch(body) => {
                ResponseKind::BeginQuorumEpoch(self.handle_begin_quorum_epoch(version, body, turn))
            }
            RequestKind::EndQuorumEpoch(body) => {
                ResponseKind::EndQuorumEpoch(self.handle_end_quorum_epoch(version, body, turn))
            }
            RequestKind::Fetch(body) => match self.handle_fetch(request, version, body, turn) {
                Some(response) => ResponseKind::Fetch(response),
                None => return true,
            },
            RequestKind::FetchSnapshot(body) => {
                ResponseKind::FetchSnapshot(self.handle_fetch_snapshot(version, body, turn))
            }
            RequestKind::DescribeQuorum(body) => {
                ResponseKind::DescribeQuorum(self.handle_describe_quorum(version, body, turn))
            }
            RequestKind::UpdateRaftVoter(body) => {
                ResponseKind::UpdateRaftVoter(self.handle_update_voter_request(body, turn))
            }
            RequestKind::AddRaftVoter(body) => match self.handle_add_voter(request, body, turn) {
                Some(response) => response.into(),
                None => return true,
            },
            RequestKind::RemoveRaftVoter(body) => match self.handle_remove_voter(request, body, turn) {
                Some(response) => response.into(),
                None => return true,
            },
            _ => return false,
        };

        if !self.stopped {
            turn.push(Effect::Respond { request, body: response });
        }
        true
    }

    /// Returns the epoch and leader to include in responses. An Unattached replica only knows the leader secondhand, so
    /// it omits the endpoint.
    pub(super) fn leader_info(&self) -> QuorumLeaderInfo {
        let leader = self.leader();
        let direct_leader = leader.filter(|_| self.role() != Role::Unattached);
        let endpoint = direct_leader.and_then(|id| self.endpoint(id)).cloned();
        QuorumLeaderInfo { epoch: self.epoch, leader, endpoint }
    }

    pub(super) fn is_own_cluster(&self, cluster: Option<&StrBytes>) -> bool {
        cluster.is_none_or(|id| **id == *self.config.cluster_id)
    }

    /// Returns `true` if a message is for the metadata log and no other partition.
    pub(super) fn is_own_topic<'a>(&self, name: &str, mut partitions: impl Iterator<Item = &'a i32>) -> bool {
        name == &*self.config.topic && partitions.next() == Some(&0) && partitions.next().is_none()
    }

    /// Returns the error, if any, for another voter's request in `epoch`.
    fn voter_error(&self, sender: i32, epoch: i32) -> Option<ErrorCode> {
        if epoch < self.epoch {
            Some(ErrorCode::FENCED_LEADER_EPOCH)
        } else if sender < 0 {
            Some(ErrorCode::INVALID_REQUEST)
        } else {
            None
        }
    }

    /// Returns `true` if the request's voter key matches this replica (KIP-853), or the request doesn't have one.
    fn is_addressed_to_self(&self, voter: ReplicaKey) -> bool {
        voter.id < 0 || voter.matches(&self.config.own_key())
    }

    fn handle_vote(&mut self, version: i16, request: &VoteRequest, turn: &mut Turn<'_>) -> VoteResponse {
        if !self.is_own_cluster(request.cluster_id.as_ref()) {
            return VoteResponse::default().with_error_code(ErrorCode::INCONSISTENT_CLUSTER_ID.0);
        }
        let [topic] = &request.topics[..] else { return invalid_vote_response() };
        if !self.is_own_topic(&topic.topic_name, topic.partitions.iter().map(|p| &p.partition_index)) {
            return invalid_vote_response();
        }

        let partition = &topic.partitions[0];
        let candidate = ReplicaKey::new(partition.replica_id.0, partition.replica_directory_id);
        let voter = ReplicaKey::new(request.voter_id.0, partition.voter_directory_id);
        let end = OffsetAndEpoch { offset: partition.last_offset, epoch: partition.last_offset_epoch };

        let decision = self.decide_vote(candidate, voter, partition.replica_epoch, end, partition.pre_vote, turn);
        let (error, granted) = match decision {
            Ok(granted) => (ErrorCode::NONE, granted),
            Err(error) => (error, false),
        };
        self.config.vote_response(&self.leader_info(), version, error, granted)
    }

    /// Grants or rejects `candidate`'s vote request in a Raft election. `voter` is the key that it was addressed to.
    fn decide_vote(
        &mut self,
        candidate: ReplicaKey,
        voter: ReplicaKey,
        epoch: i32,
        end: OffsetAndEpoch,
        pre_vote: bool,
        turn: &mut Turn<'_>,
    ) -> Result<bool, ErrorCode> {
        // A candidate has started a new epoch, but a pre-vote can use the same epoch as the sender's last record.
        let illegal_epoch = if pre_vote { end.epoch > epoch } else { end.epoch >= epoch };
        if end.offset < 0 || end.epoch < 0 || illegal_epoch {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        if let Some(error) = self.voter_error(candidate.id, epoch) {
            return Err(error);
        }

        // A later epoch ends this replica's current role, even if it goes on to reject the candidate.
        if epoch > self.epoch {
            self.become_unattached(epoch, None, turn);
        }
        if !self.is_addressed_to_self(voter) {
            return Err(ErrorCode::INVALID_VOTER_KEY);
        }

        let granted = self.state.can_grant_vote(&candidate, end >= self.log_end(), pre_vote)
            || turn.is_mutant(Mutant::VoteGrantedTwice);
        if granted && !pre_vote {
            self.add_vote(candidate, turn);
        }
        Ok(granted)
    }

    fn handle_begin_quorum_epoch(
        &mut self,
        version: i16,
        request: &BeginQuorumEpochRequest,
        turn: &mut Turn<'_>,
    ) -> BeginQuorumEpochResponse {
        let reject = |error: ErrorCode| BeginQuorumEpochResponse::default().with_error_code(error.0);
        if !self.is_own_cluster(request.cluster_id.as_ref()) {
            return reject(ErrorCode::INCONSISTENT_CLUSTER_ID);
        }
        let [topic] = &request.topics[..] else { return reject(ErrorCode::INVALID_REQUEST) };
        if !self.is_own_topic(&topic.topic_name, topic.partitions.iter().map(|p| &p.partition_index)) {
            return reject(ErrorCode::INVALID_REQUEST);
        }

        let partition = &topic.partitions[0];
        if let Some(listener) = request.leader_endpoints.first() {
            self.learn_address(partition.leader_id.0, &listener.host, listener.port);
        }

        let error = match self.voter_error(partition.leader_id.0, partition.leader_epoch) {
            Some(error) => error,
            None => {
                self.maybe_transition(Some(partition.leader_id.0), partition.leader_epoch, turn);
                let voter = ReplicaKey::new(request.voter_id.0, partition.voter_directory_id);
                if self.is_addressed_to_self(voter) { ErrorCode::NONE } else { ErrorCode::INVALID_VOTER_KEY }
            }
        };
        self.config.begin_quorum_epoch_response(&self.leader_info(), version, error)
    }

    fn handle_end_quorum_epoch(
        &mut self,
        version: i16,
        request: &EndQuorumEpochRequest,
        turn: &mut Turn<'_>,
    ) -> EndQuorumEpochResponse {
        let reject = |error: ErrorCode| EndQuorumEpochResponse::default().with_error_code(error.0);
        if !self.is_own_cluster(request.cluster_id.as_ref()) {
            return reject(ErrorCode::INCONSISTENT_CLUSTER_ID);
        }
        let [topic] = &request.topics[..] else { return reject(ErrorCode::INVALID_REQUEST) };
        if !self.is_own_topic(&topic.topic_name, topic.partitions.iter().map(|p| &p.partition_index)) {
            return reject(ErrorCode::INVALID_REQUEST);
        }

        let partition = &topic.partitions[0];
        let error = self.voter_error(partition.leader_id.0, partition.leader_epoch);
        if error.is_none() {
            self.maybe_transition(Some(partition.leader_id.0), partition.leader_epoch, turn);

            // Version 0 identifies the successors by node ID only.
            let candidates = partition
                .preferred_candidates
                .iter()
                .map(|candidate| ReplicaKey::new(candidate.candidate_id.0, candidate.candidate_directory_id));
            let ids = partition.preferred_successors.iter().map(|id| ReplicaKey { id: *id, directory: None });
            let successors: Vec<ReplicaKey> =
                if partition.preferred_candidates.is_empty() { ids.collect() } else { candidates.collect() };
            self.schedule_election(partition.leader_id.0, &successors, turn.now);
        }

        self.config.end_quorum_epoch_response(&self.leader_info(), version, error.unwrap_or(ErrorCode::NONE))
    }

    /// Schedules an election after the leader resigns. Its first successor starts immediately, and the others back off.
    fn schedule_election(&mut self, resigned: i32, successors: &[ReplicaKey], now: SimTime) {
        let own_key = self.config.own_key();
        let position = successors.iter().position(|key| key.matches(&own_key)).unwrap_or(successors.len());
        let wait = successor_backoff(self.config.election_backoff_max, position, successors.len());

        // A follower starts an election when its fetch timeout expires. Different waits make a split vote less likely.
        if let State::Follower { leader, fetch_deadline, .. } = &mut self.state
            && *leader == resigned
        {
            *fetch_deadline = now + wait;
        }
    }

    /// Applies an epoch and leader that a peer reported.
    pub(super) fn maybe_transition(&mut self, leader: Option<i32>, epoch: i32, turn: &mut Turn<'_>) {
        if !self.has_consistent_leader(leader, epoch) {
            let own_epoch = self.epoch;
            let known_leader = self.leader();
            let reason = format!(
                "told of leader {leader:?} of epoch {epoch}, but knows {known_leader:?} as leader of {own_epoch}"
            );
            return self.fail(reason, turn);
        }

        match leader {
            Some(leader) if epoch > self.epoch => self.become_follower(epoch, leader, turn),
            None if epoch > self.epoch => self.become_unattached(epoch, None, turn),
            Some(leader) if self.leader().is_none() => self.become_follower(epoch, leader, turn),
            // An Unattached replica that only knew the leader secondhand can now fetch from it.
            Some(leader) if self.role() == Role::Unattached => self.become_follower(epoch, leader, turn),
            _ => {}
        }
    }

    /// Returns `true` if a peer's view of the leader is consistent with ours. An epoch has only one leader, and this
    /// replica knows whether it's the leader.
    fn has_consistent_leader(&self, leader: Option<i32>, epoch: i32) -> bool {
        if leader == Some(self.config.node_id) {
            return self.role() == Role::Leader;
        }
        epoch != self.epoch || leader.is_none() || self.leader().is_none() || leader == self.leader()
    }
}

fn invalid_vote_response() -> VoteResponse {
    VoteResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.0)
}

/// Returns the election backoff for the voter at index `position` among `count` successors. The first doesn't wait.
/// After that, the wait doubles with each position, up to `controller.quorum.election.backoff.max.ms`. An unlisted
/// voter waits the maximum.
fn successor_backoff(max: SimDuration, position: usize, count: usize) -> SimDuration {
    if position == 0 {
        return SimDuration::ZERO;
    }
    if position >= count {
        return max;
    }

    let base = max.as_millis() >> (count - 1).min(63);
    SimDuration::from_millis((base << (position - 1).min(63)).min(max.as_millis()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successors_back_off_by_position() {
        let ms = |position, count| successor_backoff(SimDuration::from_millis(1_000), position, count).as_millis();
        assert_eq!([ms(0, 2), ms(1, 2), ms(2, 2)], [0, 500, 1_000]);
        assert_eq!([ms(0, 4), ms(1, 4), ms(2, 4), ms(3, 4), ms(4, 4)], [0, 125, 250, 500, 1_000]);
        assert_eq!([ms(0, 0), ms(0, 1), ms(1, 1)], [0, 0, 1_000]);
    }
}

//! Reports a voter's listeners and supported `kraft.version` range to the leader (UpdateRaftVoter, KIP-853).
//!
//! In a static quorum (`kraft.version` 0), the voter set isn't in the log. The leader keeps the updates in memory in
//! case the quorum is upgraded, so voters must report to every new leader. In a dynamic quorum, the leader writes any
//! changes to the log.

use super::config::{ReplicaKey, Voter};
use super::effect::Turn;
use super::messages::LISTENER_NAME;
use super::replica::Replica;
use super::responses::ResponseOutcome;
use super::state::State;
use super::voters::KRAFT_VERSIONS;
use crate::base::{Endpoint, SimTime};
use crate::wire::messages::update_raft_voter_request::{KRaftVersionFeature, Listener};
use crate::wire::messages::update_raft_voter_response::CurrentLeader;
use crate::wire::messages::{UpdateRaftVoterRequest, UpdateRaftVoterResponse};
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes};

impl Replica {
    /// Sends UpdateRaftVoter to the leader, after any in-flight fetch has finished. Returns the time to check again.
    pub(super) fn send_update_voter(&mut self, leader: i32, turn: &mut Turn<'_>) -> SimTime {
        if let Err(until) = self.connections.ready(leader, turn.now) {
            return until;
        }
        let retry_at = turn.now + self.config.update_voter_period();
        if let State::Follower { update_voter_at, .. } = &mut self.state {
            *update_voter_at = Some(retry_at);
        }
        let body = |replica: &Self| RequestKind::UpdateRaftVoter(replica.update_voter_request());
        self.send(leader, ApiKey::UpdateRaftVoter, body, turn).min(retry_at)
    }

    fn update_voter_request(&self) -> UpdateRaftVoterRequest {
        let endpoint = self.config.listener.as_ref().expect("a voter should have a controller listener");
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str(LISTENER_NAME))
            .with_host(StrBytes::from_string(endpoint.host.to_string()))
            .with_port(endpoint.port);
        let versions = KRaftVersionFeature::default()
            .with_min_supported_version(KRAFT_VERSIONS.0)
            .with_max_supported_version(KRAFT_VERSIONS.1);
        UpdateRaftVoterRequest::default()
            .with_cluster_id(self.config.wire_cluster_id())
            .with_current_leader_epoch(self.epoch)
            .with_voter_id(self.config.node_id)
            .with_voter_directory_id(self.config.directory_id)
            .with_listeners(vec![listener])
            .with_k_raft_version_feature(versions)
    }

    /// Handles UpdateRaftVoter on the leader (`UpdateVoterHandler`).
    pub(super) fn handle_update_voter_request(
        &mut self,
        request: &UpdateRaftVoterRequest,
        turn: &mut Turn<'_>,
    ) -> UpdateRaftVoterResponse {
        let error = self.update_voter_error(request).unwrap_or(ErrorCode::NONE);
        if error == ErrorCode::NONE {
            self.store_voter_update(request, turn);
        }
        let leader_info = self.leader_info();
        let mut leader =
            CurrentLeader::default().with_leader_id(leader_info.leader_id()).with_leader_epoch(leader_info.epoch);
        if let Some((_, host, port)) = leader_info.node_endpoint(true) {
            leader = leader.with_host(host).with_port(i32::from(port));
        }
        UpdateRaftVoterResponse::default().with_error_code(error.0).with_current_leader(leader)
    }

    /// Stores a voter's update: in the log for a dynamic quorum, and in memory for a static one.
    fn store_voter_update(&mut self, request: &UpdateRaftVoterRequest, turn: &mut Turn<'_>) {
        let Some(listener) = request.listeners.iter().find(|listener| *listener.name == *LISTENER_NAME) else { return };
        let endpoint = Endpoint { host: listener.host.as_str().into(), port: listener.port };
        let voter = Voter { key: ReplicaKey::new(request.voter_id, request.voter_directory_id), endpoint };
        if !self.is_dynamic() {
            if let State::Leader(leader) = &mut self.state {
                leader.reported_voters.insert(request.voter_id, voter);
            }
        } else if self.voters().get(&request.voter_id) != Some(&voter) {
            let mut voters = self.voters().clone();
            voters.insert(request.voter_id, voter);
            self.append_voters(&voters, turn);
        }
    }

    fn update_voter_error(&self, request: &UpdateRaftVoterRequest) -> Option<ErrorCode> {
        if !self.is_own_cluster(request.cluster_id.as_ref()) {
            return Some(ErrorCode::INCONSISTENT_CLUSTER_ID);
        }
        if let Some(error) = self.leader_error(request.current_leader_epoch) {
            return Some(error);
        }
        let has_listener = request.listeners.iter().any(|listener| *listener.name == *LISTENER_NAME);
        let versions = &request.k_raft_version_feature;
        let level = i16::from(self.is_dynamic());
        let is_supported = (versions.min_supported_version..=versions.max_supported_version).contains(&level);
        if request.voter_id < 0 || request.voter_directory_id.is_nil() || !has_listener {
            Some(ErrorCode::INVALID_REQUEST)
        } else if self.high_watermark.is_none() {
            // Kafka waits for the high watermark and then checks the request's timeout. The voter will retry.
            Some(ErrorCode::REQUEST_TIMED_OUT)
        } else if !is_supported {
            Some(ErrorCode::INVALID_REQUEST)
        } else if !self.voters().contains_key(&request.voter_id) {
            Some(ErrorCode::VOTER_NOT_FOUND)
        } else {
            None
        }
    }

    /// Handles the response on a follower, which stops sending updates to this leader unless it needs to retry.
    pub(super) fn handle_update_voter_response(
        &mut self,
        body: &UpdateRaftVoterResponse,
        turn: &mut Turn<'_>,
    ) -> ResponseOutcome {
        let (error, leader) = (ErrorCode(body.error_code), &body.current_leader);
        if let Some(outcome) = self.maybe_handle_common_response(error, leader.leader_id.0, leader.leader_epoch, turn) {
            return outcome;
        }
        if error != ErrorCode::NONE && error != ErrorCode::UNSUPPORTED_VERSION {
            return ResponseOutcome::BackOff;
        }
        if let State::Follower { update_voter_at, .. } = &mut self.state {
            *update_voter_at = None;
        }
        ResponseOutcome::Handled
    }
}

//! Adds and removes voters on the leader (AddRaftVoter and RemoveRaftVoter, KIP-853).
//!
//! Voters change one at a time, and a change can't start until the previous one is committed. This guarantees that the
//! old and new majorities overlap, so there is never more than one leader.

use super::config::{ReplicaKey, Voter};
use super::effect::{Effect, RequestToken, Turn};
use super::messages::LISTENER_NAME;
use super::replica::Replica;
use super::responses::ResponseOutcome;
use super::state::State;
use super::voters::{KRAFT_VERSIONS, Voters, format_voters, to_record};
use crate::base::{Endpoint, SimDuration, SimTime};
use crate::wire::messages::{
    AddRaftVoterRequest, AddRaftVoterResponse, ApiVersionsRequest, ApiVersionsResponse, RemoveRaftVoterRequest,
    RemoveRaftVoterResponse,
};
use crate::wire::{ApiKey, ErrorCode, RequestKind, ResponseKind, StrBytes, control};

/// A new voter must have caught up, and must have fetched within this time.
const NEW_VOTER_MAX_FETCH_AGE: SimDuration = SimDuration::from_secs(3_600);

/// A pending AddRaftVoter or RemoveRaftVoter request.
#[derive(Clone, Debug)]
pub(super) struct VoterChange {
    request: RequestToken,
    /// The voter to add, or `None` for a removal. The leader first asks it which versions it supports.
    added: Option<Voter>,
    /// The offset of the voters record, once it has been appended.
    offset: Option<i64>,
    deadline: SimTime,
}

/// The error code and Kafka's message for a rejected voter change.
type VoterChangeError = (ErrorCode, Option<String>);

fn reject<T>(error: ErrorCode, message: impl Into<String>) -> Result<T, VoterChangeError> {
    Err((error, Some(message.into())))
}

/// Returns `message`, or else the error's default message. A success has no default.
fn error_message(error: ErrorCode, message: Option<String>) -> Option<StrBytes> {
    message.or_else(|| (error != ErrorCode::NONE).then(|| error.message().to_owned())).map(StrBytes::from_string)
}

fn add_voter_response(error: ErrorCode, message: Option<String>) -> AddRaftVoterResponse {
    AddRaftVoterResponse::default().with_error_code(error.0).with_error_message(error_message(error, message))
}

fn remove_voter_response(error: ErrorCode, message: Option<String>) -> RemoveRaftVoterResponse {
    RemoveRaftVoterResponse::default().with_error_code(error.0).with_error_message(error_message(error, message))
}

impl Replica {
    /// Handles AddRaftVoter. Returns `None` if the response is deferred.
    pub(super) fn handle_add_voter(
        &mut self,
        request: RequestToken,
        body: &AddRaftVoterRequest,
        turn: &mut Turn<'_>,
    ) -> Option<AddRaftVoterResponse> {
        self.start_adding_voter(request, body, turn).err().map(|(error, message)| add_voter_response(error, message))
    }

    /// Handles RemoveRaftVoter. Returns `None` if the response is deferred.
    pub(super) fn handle_remove_voter(
        &mut self,
        request: RequestToken,
        body: &RemoveRaftVoterRequest,
        turn: &mut Turn<'_>,
    ) -> Option<RemoveRaftVoterResponse> {
        self.start_removing_voter(request, body, turn)
            .err()
            .map(|(error, message)| remove_voter_response(error, message))
    }

    fn start_adding_voter(
        &mut self,
        request: RequestToken,
        body: &AddRaftVoterRequest,
        turn: &mut Turn<'_>,
    ) -> Result<(), VoterChangeError> {
        self.check_is_leader(body.cluster_id.as_ref())?;
        let key = ReplicaKey::new(body.voter_id, body.voter_directory_id);
        if key.id < 0 || key.directory.is_none() {
            return reject(ErrorCode::INVALID_REQUEST, "Add voter request didn't include a valid voter");
        }
        let Some(listener) = body.listeners.iter().find(|listener| *listener.name == *LISTENER_NAME) else {
            let message = format!(
                "Add voter request didn't include the endpoint (Endpoints(endpoints={{}})) for the default listener \
                 ListenerName({LISTENER_NAME})"
            );
            return reject(ErrorCode::INVALID_REQUEST, message);
        };
        let voters = self.changeable_voters("adding", turn.now)?;
        if voters.contains_key(&key.id) {
            let message =
                format!("The voter id for {key} is already part of the set of voters {}.", format_voters(voters));
            return reject(ErrorCode::DUPLICATE_VOTER, message);
        }
        let endpoint = Endpoint { host: listener.host.as_str().into(), port: listener.port };
        self.learn_address(key.id, &endpoint.host, endpoint.port);
        if self.connections.ready(key.id, turn.now).is_err() {
            let message = format!("New voter {key} is not ready to receive requests");
            return reject(ErrorCode::REQUEST_TIMED_OUT, message);
        }
        let str_bytes = StrBytes::from_static_str;
        let versions_request = ApiVersionsRequest::default()
            .with_client_software_name(str_bytes("apache-kafka-java"))
            .with_client_software_version(str_bytes("4.1.1"));
        self.send(key.id, ApiKey::ApiVersions, |_| RequestKind::ApiVersions(versions_request), turn);
        let deadline = turn.now + self.config.request_timeout;
        self.voter_change = Some(VoterChange { request, added: Some(Voter { key, endpoint }), offset: None, deadline });
        Ok(())
    }

    fn start_removing_voter(
        &mut self,
        request: RequestToken,
        body: &RemoveRaftVoterRequest,
        turn: &mut Turn<'_>,
    ) -> Result<(), VoterChangeError> {
        self.check_is_leader(body.cluster_id.as_ref())?;
        let key = ReplicaKey::new(body.voter_id, body.voter_directory_id);
        if key.id < 0 || key.directory.is_none() {
            return reject(ErrorCode::INVALID_REQUEST, "Remove voter request didn't include a valid voter");
        }
        let voters = self.changeable_voters("removing", turn.now)?;
        let is_member = voters.get(&key.id).is_some_and(|voter| voter.key == key);
        if !is_member || voters.len() == 1 {
            let message = format!("Cannot remove voter {key} from the set of voters {}", format_voters(voters));
            return reject(ErrorCode::VOTER_NOT_FOUND, message);
        }
        let mut voters = voters.clone();
        voters.remove(&key.id);
        let offset = Some(self.append_voters(&voters, turn));
        let deadline = turn.now + self.config.request_timeout;
        self.voter_change = Some(VoterChange { request, added: None, offset, deadline });
        Ok(())
    }

    fn check_is_leader(&self, cluster: Option<&StrBytes>) -> Result<(), VoterChangeError> {
        if !self.is_own_cluster(cluster) {
            return Err((ErrorCode::INCONSISTENT_CLUSTER_ID, None));
        }
        self.leader_error(self.epoch).map_or(Ok(()), |error| Err((error, None)))
    }

    /// Returns the current voters, or an error if they can't be changed right now.
    fn changeable_voters(&self, action: &str, now: SimTime) -> Result<&Voters, VoterChangeError> {
        let timed_out =
            |awaited: &str| reject(ErrorCode::REQUEST_TIMED_OUT, format!("Request timed out waiting for {awaited}"));
        if self.voter_change.as_ref().is_some_and(|change| change.deadline > now) {
            return timed_out("leader to handle previous voter change request");
        }
        let Some(committed) = self.high_watermark else {
            return timed_out("leader to establish HWM and fence previous voter changes");
        };
        let Some((voters, offset)) = self.log.voters().zip(self.log.voters_offset()) else {
            let message = format!("Cluster doesn't support {action} voter because the kraft.version feature is 0");
            return reject(ErrorCode::UNSUPPORTED_VERSION, message);
        };
        if offset >= committed {
            return timed_out(&format!(
                "voters to commit the latest voter change at Optional[{offset}] with HWM {committed}"
            ));
        }
        Ok(voters)
    }

    /// Appends a voters record and returns its offset.
    pub(super) fn append_voters(&mut self, voters: &Voters, turn: &mut Turn<'_>) -> i64 {
        debug_assert!(!voters.is_empty(), "a quorum needs a voter");
        debug_assert!(voters.len().abs_diff(self.voters().len()) <= 1, "voters must change one at a time");
        let batch = control::voters(turn.wall_clock_ms(turn.now), &to_record(voters));
        self.wake_at = Some(turn.now);
        let State::Leader(leader) = &mut self.state else { unreachable!("only the leader can change the voters") };
        leader.accumulator.append_control(batch, 1, turn.now)
    }

    /// Handles the new voter's ApiVersions response, and adds the voter if it's compatible and caught up.
    pub(super) fn handle_api_versions_response(
        &mut self,
        from: i32,
        body: &ApiVersionsResponse,
        turn: &mut Turn<'_>,
    ) -> ResponseOutcome {
        let waiting = self.voter_change.as_ref().filter(|change| change.offset.is_none());
        let Some(voter) = waiting.and_then(|change| change.added.clone()).filter(|voter| voter.key.id == from) else {
            return ResponseOutcome::Handled;
        };
        let key = voter.key;
        let versions = body.supported_features.iter().find(|feature| *feature.name == *"kraft.version");
        let is_compatible =
            versions.is_some_and(|range| (range.min_version..=range.max_version).contains(&KRAFT_VERSIONS.1));
        let error = ErrorCode(body.error_code);
        if error != ErrorCode::NONE {
            let message = format!("Aborted add voter operation for since API_VERSIONS returned an error {error}");
            self.complete_voter_change(ErrorCode::REQUEST_TIMED_OUT, Some(message), turn);
            return ResponseOutcome::BackOff;
        }
        if !is_compatible {
            let range = versions.map_or((0, 0), |range| (range.min_version, range.max_version));
            let message = format!(
                "Aborted add voter operation for {key} since the kraft.version range (min: {}, max: {}) doesn't support \
                 the finalized version 1",
                range.0, range.1
            );
            self.complete_voter_change(ErrorCode::INVALID_REQUEST, Some(message), turn);
            return ResponseOutcome::Handled;
        }
        let State::Leader(leader) = &self.state else { return ResponseOutcome::Handled };
        if !leader.has_caught_up(&key, turn.now, NEW_VOTER_MAX_FETCH_AGE) {
            let message = format!("Aborted add voter operation for {key} since it is lagging behind");
            self.complete_voter_change(ErrorCode::REQUEST_TIMED_OUT, Some(message), turn);
            return ResponseOutcome::Handled;
        }
        let mut voters = self.voters().clone();
        voters.insert(key.id, voter);
        let offset = self.append_voters(&voters, turn);
        if let Some(change) = &mut self.voter_change {
            change.offset = Some(offset);
        }
        ResponseOutcome::Handled
    }

    /// Responds to the pending voter change, if there is one.
    pub(super) fn complete_voter_change(&mut self, error: ErrorCode, message: Option<String>, turn: &mut Turn<'_>) {
        let Some(change) = self.voter_change.take() else { return };
        let body: ResponseKind = match change.added {
            Some(_) => add_voter_response(error, message).into(),
            None => remove_voter_response(error, message).into(),
        };
        turn.push(Effect::Respond { request: change.request, body });
    }

    /// Completes the pending voter change if the high watermark has passed it. A leader that removed itself then
    /// resigns.
    pub(super) fn maybe_complete_voter_change(&mut self, turn: &mut Turn<'_>) {
        let committed = self.high_watermark;
        let is_done = |change: &VoterChange| {
            change.offset.zip(committed).is_some_and(|(offset, high_watermark)| high_watermark > offset)
        };
        if self.voter_change.as_ref().is_some_and(is_done) {
            self.complete_voter_change(ErrorCode::NONE, None, turn);
        }
        let is_committed =
            self.log.voters_offset().zip(committed).is_some_and(|(offset, high_watermark)| high_watermark > offset);
        if is_committed && !self.is_voter() {
            self.wake_at = Some(turn.now);
            if let State::Leader(leader) = &mut self.state {
                leader.resign_requested = true;
            }
        }
    }

    /// Fails the pending voter change if it has timed out. Otherwise, returns its deadline.
    pub(super) fn expire_voter_change(&mut self, turn: &mut Turn<'_>) -> Option<SimTime> {
        if self.voter_change.as_ref()?.deadline > turn.now {
            return self.voter_change.as_ref().map(|change| change.deadline);
        }
        self.complete_voter_change(ErrorCode::REQUEST_TIMED_OUT, None, turn);
        None
    }

    /// Sets `kraft.version` if this replica is the leader. From version 1 on, the voters are stored in the log.
    ///
    /// # Errors
    /// Returns Kafka's error code and message if the upgrade is rejected.
    pub fn upgrade_kraft_version(
        &mut self,
        level: i16,
        validate_only: bool,
        turn: &mut Turn<'_>,
    ) -> Result<(), (ErrorCode, String)> {
        let (current, invalid) = (i16::from(self.is_dynamic()), ErrorCode::INVALID_UPDATE_VERSION);
        if level == current {
            return Ok(());
        }
        if level < current {
            let message = format!(
                "Invalid upgrade of kraft.version from {current} to {level} because the new version is a downgrade"
            );
            return Err((invalid, message));
        }
        let State::Leader(leader) = &mut self.state else { return Err((ErrorCode::NOT_CONTROLLER, String::new())) };
        let mut reported_voters = leader.reported_voters.clone();
        if let Some(endpoint) = self.config.listener.clone() {
            reported_voters.insert(self.config.node_id, Voter { key: self.config.own_key(), endpoint });
        }
        if !self.config.voters.keys().all(|id| reported_voters.contains_key(id)) {
            let message = format!(
                "Unable to upgrade kraft.version to {level} because not all of the voters have told the leader of their \
                 directories"
            );
            return Err((invalid, message));
        }
        if !validate_only {
            let batch = control::kraft_version(turn.wall_clock_ms(turn.now), &to_record(&reported_voters));
            leader.accumulator.append_control(batch, 2, turn.now);
            self.wake_at = Some(turn.now);
        }
        Ok(())
    }
}

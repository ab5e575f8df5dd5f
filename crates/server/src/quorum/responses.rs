//! Handles the responses to a replica's requests.
//!
//! Vote and fetch responses name the responder's epoch and leader, and the replica checks those first. It ignores a
//! response from an older epoch, and moves to a newer one. Only a response from the current epoch goes any further:
//!
//! - A Vote response is counted, and a majority wins the pre-vote or the election.
//! - A Fetch response has records to append, an offset to truncate to, or a snapshot to download. It also shows that
//!   the leader is alive, which restarts the fetch timeout.
//!
//! If a response contradicts Raft's guarantees, such as by truncating committed records, the replica fails.

use super::effect::{Effect, Turn};
use super::log::OffsetAndEpoch;
use super::replica::Replica;
use super::state::{Role, SnapshotDownload, State};
use crate::wire::messages::fetch_response::PartitionData;
use crate::wire::messages::{
    BeginQuorumEpochResponse, EndQuorumEpochResponse, FetchResponse, FetchSnapshotResponse, VoteResponse,
};
use crate::wire::{ErrorCode, ResponseKind};
use bytes::BytesMut;

/// After a `BackOff` outcome, the replica backs off from the node for `controller.quorum.retry.backoff.ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ResponseOutcome {
    Handled,
    BackOff,
}

use ResponseOutcome::{BackOff, Handled};

/// Evaluates to the partition and its error in a Vote, BeginQuorumEpoch, or EndQuorumEpoch response. If there's nothing
/// more to process, it returns the outcome from the calling function instead. The three types share their field names
/// but no trait.
macro_rules! partition_or_return {
    ($replica:expr, $body:expr, $turn:expr) => {{
        if $body.error_code != 0 {
            return $replica.handle_top_level_error(ErrorCode($body.error_code), $turn);
        }
        let [topic] = &$body.topics[..] else { return BackOff };
        if !$replica.is_own_topic(&topic.topic_name, topic.partitions.iter().map(|p| &p.partition_index)) {
            return BackOff;
        }
        let partition = &topic.partitions[0];

        let error = ErrorCode(partition.error_code);
        let leader = partition.leader_id.0;
        if let Some(outcome) = $replica.maybe_handle_common_response(error, leader, partition.leader_epoch, $turn) {
            return outcome;
        }
        (partition, error)
    }};
}

impl Replica {
    /// Handles a response from node `from`. Ignores it if the replica is no longer waiting for it.
    pub fn handle_response(&mut self, from: i32, correlation_id: i32, body: &ResponseKind, turn: &mut Turn<'_>) {
        if self.stopped || !self.connections.is_response_expected(from, correlation_id) {
            return;
        }

        self.wake_at = Some(turn.now);
        self.learn_addresses(body);
        let outcome = match body {
            ResponseKind::Vote(body) => self.handle_vote_response(from, body, turn),
            ResponseKind::BeginQuorumEpoch(body) => self.handle_begin_quorum_epoch_response(body, turn),
            ResponseKind::EndQuorumEpoch(body) => self.handle_end_quorum_epoch_response(from, body, turn),
            ResponseKind::Fetch(body) => self.handle_fetch_response(body, turn),
            ResponseKind::FetchSnapshot(body) => self.handle_fetch_snapshot_response(body, turn),
            ResponseKind::UpdateRaftVoter(body) => self.handle_update_voter_response(body, turn),
            ResponseKind::ApiVersions(body) => self.handle_api_versions_response(from, body, turn),
            _ => BackOff,
        };

        self.connections.on_response(from, correlation_id, outcome == Handled, turn.now);
    }

    /// Handles a failed request. `error` is BROKER_NOT_AVAILABLE if the connection failed or broke, and
    /// UNSUPPORTED_VERSION if the node doesn't support the request's version.
    pub fn handle_failure(&mut self, from: i32, correlation_id: i32, error: ErrorCode, turn: &mut Turn<'_>) {
        if self.stopped || !self.connections.is_response_expected(from, correlation_id) {
            return;
        }

        self.wake_at = Some(turn.now);
        let outcome = self.handle_top_level_error(error, turn);
        self.connections.on_response(from, correlation_id, outcome == Handled, turn.now);
    }

    fn handle_top_level_error(&mut self, error: ErrorCode, turn: &mut Turn<'_>) -> ResponseOutcome {
        match error {
            // A voter that predates KIP-996 doesn't support pre-votes.
            ErrorCode::UNSUPPORTED_VERSION if self.role() == Role::Prospective => {
                self.become_candidate(turn);
                return Handled;
            }
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED => self.fail("a node refuses requests of this cluster", turn),
            _ => {}
        }
        BackOff
    }

    /// Handles the error, leader, and epoch that all responses share. Returns `None` if the caller should process the
    /// rest of the response.
    pub(super) fn maybe_handle_common_response(
        &mut self,
        error: ErrorCode,
        leader: i32,
        epoch: i32,
        turn: &mut Turn<'_>,
    ) -> Option<ResponseOutcome> {
        let leader = (leader >= 0).then_some(leader);

        // The responder is behind, or the response is from before this replica's last epoch change.
        if epoch < self.epoch || error == ErrorCode::UNKNOWN_LEADER_EPOCH {
            return Some(Handled);
        }

        let is_newer = epoch > self.epoch;
        if is_newer || error == ErrorCode::FENCED_LEADER_EPOCH || error == ErrorCode::NOT_LEADER_OR_FOLLOWER {
            self.maybe_transition(leader, epoch, turn);
            return Some(Handled);
        }

        // In a dynamic quorum, a replica can learn the leader's ID before its endpoint.
        let is_dynamic = self.is_dynamic() || self.config.voters.is_empty();
        let awaits_endpoint = is_dynamic && self.role() == Role::Unattached && leader != Some(self.config.node_id);
        if let Some(leader) = leader.filter(|_| awaits_endpoint || self.leader().is_none()) {
            self.become_follower(epoch, leader, turn);
            let is_follower = self.role() == Role::Follower && !self.stopped;
            return (!is_follower || error != ErrorCode::NONE).then_some(Handled);
        }

        match error {
            ErrorCode::BROKER_NOT_AVAILABLE => Some(BackOff),
            ErrorCode::INVALID_VOTER_KEY => Some(Handled),
            ErrorCode::INVALID_REQUEST => {
                self.fail("Received unexpected invalid request error", turn);
                Some(BackOff)
            }
            _ => None,
        }
    }

    /// Counts a vote. With a majority, a pre-vote starts the Raft election, and a candidate becomes the leader.
    fn handle_vote_response(&mut self, from: i32, body: &VoteResponse, turn: &mut Turn<'_>) -> ResponseOutcome {
        let (partition, error) = partition_or_return!(self, body, turn);
        if error != ErrorCode::NONE {
            return BackOff;
        }

        match &mut self.state {
            State::Prospective { tally, .. } => {
                tally.record(from, partition.vote_granted);
                if tally.is_won() {
                    self.become_candidate(turn);
                } else if tally.is_lost() {
                    self.abandon_pre_vote(turn);
                }
            }
            // A candidate that has lost waits for its timeout or for a new leader.
            State::Candidate { tally, .. } => {
                tally.record(from, partition.vote_granted);
                if tally.is_won() {
                    self.become_leader(turn);
                }
            }
            _ => {}
        }
        Handled
    }

    /// Abandons a pre-vote. The replica follows its last known leader again, or waits for a new one.
    pub(super) fn abandon_pre_vote(&mut self, turn: &mut Turn<'_>) {
        match self.leader() {
            Some(leader) if self.voters().contains_key(&leader) => self.become_follower(self.epoch, leader, turn),
            leader => self.become_unattached(self.epoch, leader, turn),
        }
    }

    fn handle_begin_quorum_epoch_response(
        &mut self,
        body: &BeginQuorumEpochResponse,
        turn: &mut Turn<'_>,
    ) -> ResponseOutcome {
        let (_, error) = partition_or_return!(self, body, turn);
        if error == ErrorCode::NONE { Handled } else { BackOff }
    }

    fn handle_end_quorum_epoch_response(
        &mut self,
        from: i32,
        body: &EndQuorumEpochResponse,
        turn: &mut Turn<'_>,
    ) -> ResponseOutcome {
        let (_, error) = partition_or_return!(self, body, turn);
        match &mut self.state {
            State::Resigned { unacknowledged, .. } if error == ErrorCode::NONE => {
                unacknowledged.remove(&from);
                Handled
            }
            _ => BackOff,
        }
    }

    fn handle_fetch_response(&mut self, body: &FetchResponse, turn: &mut Turn<'_>) -> ResponseOutcome {
        if body.error_code != 0 {
            return self.handle_top_level_error(ErrorCode(body.error_code), turn);
        }
        let [topic] = &body.responses[..] else { return BackOff };
        let [partition] = &topic.partitions[..] else { return BackOff };
        if topic.topic_id != self.config.topic_id || partition.partition_index != 0 {
            return BackOff;
        }

        let error = ErrorCode(partition.error_code);
        let leader = &partition.current_leader;
        if let Some(outcome) = self.maybe_handle_common_response(error, leader.leader_id.0, leader.leader_epoch, turn) {
            return outcome;
        }
        if self.role() != Role::Follower {
            self.fail(format!("the answer to a fetch came to a {}", self.role()), turn);
            return BackOff;
        }
        if error != ErrorCode::NONE {
            return BackOff;
        }

        let outcome = self.apply_fetch_response(partition, turn);
        if outcome == Handled {
            self.reset_fetch_timeout(turn);
        }
        outcome
    }

    /// Applies the leader's fetch response by truncating the log, starting a snapshot download, or appending.
    fn apply_fetch_response(&mut self, partition: &PartitionData, turn: &mut Turn<'_>) -> ResponseOutcome {
        let diverging = &partition.diverging_epoch;
        if diverging.epoch >= 0 {
            let end = OffsetAndEpoch { offset: diverging.end_offset, epoch: diverging.epoch };
            return self.truncate(end, turn);
        }

        // A snapshot ID means that the leader no longer has the records that this replica needs next.
        let snapshot = &partition.snapshot_id;
        if snapshot.epoch >= 0 || snapshot.end_offset >= 0 {
            if snapshot.epoch < 0 || snapshot.end_offset < 0 {
                return BackOff;
            }
            let id = OffsetAndEpoch { offset: snapshot.end_offset, epoch: snapshot.epoch };
            if let State::Follower { download, .. } = &mut self.state
                && self.log.snapshot(id).is_none()
            {
                *download = Some(SnapshotDownload { id, received: BytesMut::new() });
            }
            return Handled;
        }

        if !self.log.append_as_follower(partition.records.clone().unwrap_or_default(), self.epoch) {
            self.fail("the leader's records do not go on where this log ends", turn);
            return BackOff;
        }

        // A voter's next fetch counts toward committing these records, so they must be on disk before it's sent.
        if self.is_voter() {
            self.log.flush();
        }

        self.follow_high_watermark(partition.high_watermark, turn)
    }

    /// Truncates the metadata log to where it diverges from the Raft leader's. `end` is the leader's diverging epoch
    /// and its end offset.
    fn truncate(&mut self, end: OffsetAndEpoch, turn: &mut Turn<'_>) -> ResponseOutcome {
        // Every leader has all of the committed records, so a correct one never asks for them to be removed.
        let offset = self.log.truncation_offset(end);
        let committed = self.log.high_watermark();
        if offset < committed {
            self.fail(format!("the leader's log parts at {offset}, but {committed} is committed"), turn);
            return BackOff;
        }

        self.log.truncate(offset);
        turn.push(Effect::Truncated(offset));
        Handled
    }

    /// Adopts the leader's high watermark, capped at the log end offset. A new leader sends -1 until it knows the
    /// value.
    fn follow_high_watermark(&mut self, leader_high_watermark: i64, turn: &mut Turn<'_>) -> ResponseOutcome {
        let offset = leader_high_watermark.min(self.log.end_offset());
        match self.high_watermark {
            _ if leader_high_watermark < 0 => Handled,
            Some(known) if known == offset => Handled,
            Some(known) if known > offset => {
                self.fail(format!("the high watermark falls from {known} to {offset}"), turn);
                BackOff
            }
            _ => {
                self.set_high_watermark(offset, turn);
                Handled
            }
        }
    }

    fn reset_fetch_timeout(&mut self, turn: &Turn<'_>) {
        let timeout = self.config.fetch_timeout;
        if let State::Follower { fetch_deadline, has_fetched, .. } = &mut self.state {
            *fetch_deadline = turn.now + timeout;
            *has_fetched = true;
        }
    }

    fn handle_fetch_snapshot_response(&mut self, body: &FetchSnapshotResponse, turn: &mut Turn<'_>) -> ResponseOutcome {
        if body.error_code != 0 {
            return self.handle_top_level_error(ErrorCode(body.error_code), turn);
        }
        let [topic] = &body.topics[..] else { return BackOff };
        if !self.is_own_topic(&topic.name, topic.partitions.iter().map(|p| &p.index)) {
            return BackOff;
        }
        let partition = &topic.partitions[0];

        let error = ErrorCode(partition.error_code);
        let leader = &partition.current_leader;
        if let Some(outcome) = self.maybe_handle_common_response(error, leader.leader_id.0, leader.leader_epoch, turn) {
            return outcome;
        }
        let State::Follower { download, .. } = &mut self.state else {
            self.fail(format!("a piece of a snapshot came to a {}", self.role()), turn);
            return BackOff;
        };

        // If the snapshot is gone, go back to Fetch, whose response names the leader's current one.
        let id = OffsetAndEpoch { offset: partition.snapshot_id.end_offset, epoch: partition.snapshot_id.epoch };
        if error == ErrorCode::SNAPSHOT_NOT_FOUND || id.offset < 0 || id.epoch < 0 {
            *download = None;
            self.reset_fetch_timeout(turn);
            return Handled;
        }
        if error != ErrorCode::NONE {
            return BackOff;
        }

        let expected = download.as_ref().map(|d| (d.id, d.received.len() as i64));
        if expected != Some((id, partition.position)) {
            self.fail(format!("a piece at {} of snapshot {id:?} came unasked", partition.position), turn);
            return BackOff;
        }

        let in_progress = download.as_mut().expect("the download was checked above");
        in_progress.received.extend_from_slice(&partition.unaligned_records);
        if in_progress.received.len() as i64 == partition.size {
            let content = download.take().expect("the download was checked above").received.freeze();
            self.log.reset_to_snapshot(id, content);
            turn.push(Effect::SnapshotTaken(id.offset));
            self.set_high_watermark(self.log.high_watermark(), turn);
        }

        self.reset_fetch_timeout(turn);
        Handled
    }
}

//! Serves metadata log fetches on the leader, and uses them to track each replica's progress.

use super::config::ReplicaKey;
use super::effect::{Effect, RequestToken, Turn};
use super::leader::LeaderState;
use super::log::Validity;
use super::messages::MAX_FETCH_BYTES;
use super::replica::Replica;
use super::state::{Role, State};
use crate::base::{SimDuration, SimTime};
use crate::wire::messages::fetch_request::{FetchPartition, FetchTopic};
use crate::wire::messages::fetch_response::{EpochEndOffset, PartitionData, SnapshotId};
use crate::wire::messages::{FetchRequest, FetchResponse};
use crate::wire::{ErrorCode, ResponseKind};
use bytes::Bytes;

/// The first Fetch version with the `ReplicaState` field.
const MIN_VERSION_WITH_REPLICA_STATE: i16 = 15;

/// The sender and position of a fetch.
#[derive(Clone, Copy, Debug)]
pub(super) struct MetadataFetchParams {
    version: i16,
    replica: ReplicaKey,
    epoch: i32,
    offset: i64,
    last_epoch: i32,
}

/// A fetch that is waiting for records or a new high watermark.
#[derive(Clone, Debug)]
pub(super) struct ParkedFetch {
    pub(super) request: RequestToken,
    params: MetadataFetchParams,
    pub(super) deadline: SimTime,
    /// The response built when the fetch arrived. It's sent if the wait times out.
    timeout_response: FetchResponse,
}

impl Replica {
    /// Handles a Fetch request. Returns `None` if the fetch was parked to wait for new data.
    pub(super) fn handle_fetch(
        &mut self,
        token: RequestToken,
        version: i16,
        request: &FetchRequest,
        turn: &mut Turn<'_>,
    ) -> Option<FetchResponse> {
        if !self.is_own_cluster(request.cluster_id.as_ref()) {
            return Some(FetchResponse::default().with_error_code(ErrorCode::INCONSISTENT_CLUSTER_ID.0));
        }
        let Some(partition) = self.fetched_partition(&request.topics) else {
            return Some(FetchResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.0));
        };
        let (epoch, last_epoch) = (partition.current_leader_epoch, partition.last_fetched_epoch);
        if request.max_wait_ms < 0 || partition.fetch_offset < 0 || last_epoch < 0 || last_epoch > epoch {
            return Some(self.fetch_error(version, ErrorCode::INVALID_REQUEST));
        }
        let replica = if version >= MIN_VERSION_WITH_REPLICA_STATE {
            request.replica_state.replica_id
        } else {
            request.replica_id
        };
        let params = MetadataFetchParams {
            version,
            replica: ReplicaKey::new(replica.0, partition.replica_directory_id),
            epoch,
            offset: partition.fetch_offset,
            last_epoch,
        };
        let response = self.try_fetch(&params, turn);
        if request.max_wait_ms == 0 || should_respond_now(&response, partition.high_watermark) {
            return Some(response);
        }
        let deadline = turn.now + SimDuration::from_millis(request.max_wait_ms as u64);
        self.parked_fetches.push(ParkedFetch { request: token, params, deadline, timeout_response: response });
        None
    }

    /// Returns the fetch's only partition if it's the metadata log. The topic must be given by ID, which requires
    /// version 13 or later.
    fn fetched_partition<'a>(&self, topics: &'a [FetchTopic]) -> Option<&'a FetchPartition> {
        let [topic] = topics else { return None };
        let [partition] = &topic.partitions[..] else { return None };
        (topic.topic_id == self.config.topic_id && partition.partition == 0).then_some(partition)
    }

    /// Returns the error, if any, for a request that only the leader of `epoch` can serve.
    pub(super) fn leader_error(&self, epoch: i32) -> Option<ErrorCode> {
        if epoch < self.epoch {
            Some(ErrorCode::FENCED_LEADER_EPOCH)
        } else if epoch > self.epoch {
            Some(ErrorCode::UNKNOWN_LEADER_EPOCH)
        } else if self.role() != Role::Leader {
            Some(ErrorCode::NOT_LEADER_OR_FOLLOWER)
        } else if self.shutdown_deadline.is_some() {
            Some(ErrorCode::BROKER_NOT_AVAILABLE)
        } else {
            None
        }
    }

    /// Builds a fetch response from the current log, and records the fetch offset as the replica's progress.
    fn try_fetch(&mut self, params: &MetadataFetchParams, turn: &mut Turn<'_>) -> FetchResponse {
        if let Some(error) = self.leader_error(params.epoch) {
            return self.fetch_error(params.version, error);
        }
        if params.replica.id == self.config.node_id && params.replica.id >= 0 {
            return self.fetch_error(params.version, ErrorCode::UNKNOWN_SERVER_ERROR);
        }
        // A replica with an empty log starts from the snapshot.
        let validity = match self.log.latest_snapshot() {
            Some(snapshot) if params.offset == 0 && snapshot.offset > 0 => Validity::Snapshot(snapshot),
            _ => self.log.validate(params.offset, params.last_epoch),
        };
        let mut records = Bytes::new();
        if validity == Validity::Valid {
            records = self.log.read(params.offset, MAX_FETCH_BYTES as usize);
            let State::Leader(leader) = &mut self.state else {
                unreachable!("`leader_error` already checked the role")
            };
            leader.record_fetch(params.replica, params.offset, turn.now, &self.config);
            self.advance_high_watermark(turn);
        }
        let mut partition = PartitionData::default().with_records(Some(records));
        partition.high_watermark = self.high_watermark.unwrap_or(-1);
        partition.log_start_offset = self.log.start_offset();
        match validity {
            Validity::Valid => {}
            Validity::Diverging(end) => {
                partition.diverging_epoch = EpochEndOffset::default().with_epoch(end.epoch).with_end_offset(end.offset);
            }
            Validity::Snapshot(id) => {
                partition.snapshot_id = SnapshotId::default().with_epoch(id.epoch).with_end_offset(id.offset);
            }
        }
        self.config.fetch_response(&self.leader_info(), params.version, partition)
    }

    fn fetch_error(&self, version: i16, error: ErrorCode) -> FetchResponse {
        let partition = PartitionData::default()
            .with_error_code(error.0)
            .with_high_watermark(-1)
            .with_log_start_offset(self.log.start_offset());
        self.config.fetch_response(&self.leader_info(), version, partition)
    }

    /// Advances the high watermark to the offset that a majority has reached, then completes all parked fetches.
    pub(super) fn advance_high_watermark(&mut self, turn: &mut Turn<'_>) {
        let committed = self.leader_state().and_then(LeaderState::majority_offset);
        let Some(offset) = committed.filter(|offset| self.high_watermark.is_none_or(|known| known < *offset)) else {
            return;
        };
        debug_assert!(offset <= self.log.end_offset(), "the leader committed records that it doesn't have");
        self.set_high_watermark(offset, turn);
        self.maybe_complete_voter_change(turn);
        self.complete_parked_fetches(|_| true, turn);
    }

    /// Completes the parked fetches whose offsets satisfy `is_ready`.
    pub(super) fn complete_parked_fetches(&mut self, is_ready: impl Fn(i64) -> bool, turn: &mut Turn<'_>) {
        let ready: Vec<ParkedFetch> =
            self.parked_fetches.extract_if(.., |parked| is_ready(parked.params.offset)).collect();
        for parked in ready {
            let response = self.try_fetch(&parked.params, turn);
            turn.push(Effect::Respond { request: parked.request, body: ResponseKind::Fetch(response) });
        }
    }

    pub(super) fn expire_parked_fetches(&mut self, turn: &mut Turn<'_>) {
        let now = turn.now;
        for parked in self.parked_fetches.extract_if(.., |parked| parked.deadline <= now) {
            turn.push(Effect::Respond { request: parked.request, body: ResponseKind::Fetch(parked.timeout_response) });
        }
    }

    /// Fails all parked fetches because this replica is no longer the leader.
    pub(super) fn reject_parked_fetches(&mut self, turn: &mut Turn<'_>) {
        for parked in std::mem::take(&mut self.parked_fetches) {
            let response = self.fetch_error(parked.params.version, ErrorCode::NOT_LEADER_OR_FOLLOWER);
            turn.push(Effect::Respond { request: parked.request, body: ResponseKind::Fetch(response) });
        }
    }
}

/// Returns `true` if the response should be sent immediately to a replica whose high watermark is `high_watermark`.
/// Replicas send theirs in version 18 and later (KIP-1166). In older versions, the field's default means that a new
/// high watermark never triggers a response.
fn should_respond_now(response: &FetchResponse, high_watermark: i64) -> bool {
    let partition = &response.responses[0].partitions[0];
    partition.error_code != 0
        || partition.records.as_ref().is_some_and(|records| !records.is_empty())
        || partition.diverging_epoch != EpochEndOffset::default()
        || partition.snapshot_id != SnapshotId::default()
        || high_watermark < partition.high_watermark
}

//! Builds Raft requests and responses. The metadata log is the only partition in each of them.

use super::config::{QuorumConfig, ReplicaKey};
use super::log::OffsetAndEpoch;
use crate::base::Endpoint;
use crate::wire::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest, EndQuorumEpochResponse, FetchRequest,
    FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse, VoteRequest, VoteResponse,
};
use crate::wire::messages::{
    begin_quorum_epoch_request as begin_request, begin_quorum_epoch_response as begin_response,
    end_quorum_epoch_request as end_request, end_quorum_epoch_response as end_response, fetch_request, fetch_response,
    fetch_snapshot_request as snapshot_request, fetch_snapshot_response as snapshot_response, vote_request,
    vote_response,
};
use crate::wire::{ApiKey, BrokerId, CONTROLLER_APIS, ErrorCode, StrBytes, TopicName, range_in};

/// How long a fetch waits for records on the leader (`KafkaRaftClient.MAX_FETCH_WAIT_MS`).
const MAX_FETCH_WAIT_MS: i32 = 500;
/// The size limit for one Fetch or FetchSnapshot.
pub(super) const MAX_FETCH_BYTES: i32 = 8 * 1024 * 1024;
/// The name of the controller listener that a leader advertises.
pub(crate) const LISTENER_NAME: &str = "CONTROLLER";

/// Returns the API version that replicas send, which is the highest supported one.
pub(super) fn version_of(api: ApiKey) -> i16 {
    range_in(CONTROLLER_APIS, api).expect("the controller listener should support every Raft API").max
}

/// The current epoch and leader, which every response includes.
#[derive(Clone, Debug)]
pub(super) struct QuorumLeaderInfo {
    pub(super) epoch: i32,
    pub(super) leader: Option<i32>,
    pub(super) endpoint: Option<Endpoint>,
}

impl QuorumLeaderInfo {
    pub(super) fn leader_id(&self) -> BrokerId {
        BrokerId(self.leader.unwrap_or(-1))
    }

    /// Returns the leader's ID, host, and port if they're known and the version supports node endpoints.
    pub(super) fn node_endpoint(&self, has_nodes: bool) -> Option<(BrokerId, StrBytes, u16)> {
        let endpoint = self.endpoint.as_ref().filter(|_| has_nodes)?;
        Some((BrokerId(self.leader?), StrBytes::from_string(endpoint.host.to_string()), endpoint.port))
    }
}

impl QuorumConfig {
    pub(super) fn wire_cluster_id(&self) -> Option<StrBytes> {
        Some(StrBytes::from_string(self.cluster_id.to_string()))
    }

    fn topic_name(&self) -> TopicName {
        TopicName(StrBytes::from_string(self.topic.to_string()))
    }

    /// Builds a request for `voter`'s vote or pre-vote in `epoch`.
    pub(super) fn vote_request(
        &self,
        voter: &ReplicaKey,
        epoch: i32,
        end: OffsetAndEpoch,
        pre_vote: bool,
    ) -> VoteRequest {
        let partition = vote_request::PartitionData::default()
            .with_replica_epoch(epoch)
            .with_replica_id(BrokerId(self.node_id))
            .with_replica_directory_id(self.directory_id)
            .with_voter_directory_id(voter.directory_id())
            .with_last_offset_epoch(end.epoch)
            .with_last_offset(end.offset)
            .with_pre_vote(pre_vote);
        let topic =
            vote_request::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        VoteRequest::default()
            .with_cluster_id(self.wire_cluster_id())
            .with_voter_id(BrokerId(voter.id))
            .with_topics(vec![topic])
    }

    pub(super) fn vote_response(
        &self,
        leader_info: &QuorumLeaderInfo,
        version: i16,
        error: ErrorCode,
        granted: bool,
    ) -> VoteResponse {
        let partition = vote_response::PartitionData::default()
            .with_error_code(error.0)
            .with_leader_id(leader_info.leader_id())
            .with_leader_epoch(leader_info.epoch)
            .with_vote_granted(granted);
        let topic =
            vote_response::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        let node =
            |(id, host, port)| vote_response::NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port);
        VoteResponse::default()
            .with_topics(vec![topic])
            .with_node_endpoints(leader_info.node_endpoint(version >= 1).map(node).into_iter().collect())
    }

    /// Builds a request that tells `voter` this replica is the leader of `epoch`.
    pub(super) fn begin_quorum_epoch_request(&self, voter: &ReplicaKey, epoch: i32) -> BeginQuorumEpochRequest {
        let partition = begin_request::PartitionData::default()
            .with_voter_directory_id(voter.directory_id())
            .with_leader_id(BrokerId(self.node_id))
            .with_leader_epoch(epoch);
        let topic =
            begin_request::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        let endpoint = self.listener.as_ref().map(|listener| {
            begin_request::LeaderEndpoint::default()
                .with_name(StrBytes::from_static_str(LISTENER_NAME))
                .with_host(StrBytes::from_string(listener.host.to_string()))
                .with_port(listener.port)
        });
        BeginQuorumEpochRequest::default()
            .with_cluster_id(self.wire_cluster_id())
            .with_voter_id(BrokerId(voter.id))
            .with_topics(vec![topic])
            .with_leader_endpoints(endpoint.into_iter().collect())
    }

    pub(super) fn begin_quorum_epoch_response(
        &self,
        leader_info: &QuorumLeaderInfo,
        version: i16,
        error: ErrorCode,
    ) -> BeginQuorumEpochResponse {
        let partition = begin_response::PartitionData::default()
            .with_error_code(error.0)
            .with_leader_id(leader_info.leader_id())
            .with_leader_epoch(leader_info.epoch);
        let topic =
            begin_response::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        let node =
            |(id, host, port)| begin_response::NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port);
        BeginQuorumEpochResponse::default()
            .with_topics(vec![topic])
            .with_node_endpoints(leader_info.node_endpoint(version >= 1).map(node).into_iter().collect())
    }

    /// Builds a request that announces this replica's resignation from `epoch` and lists its preferred successors.
    pub(super) fn end_quorum_epoch_request(&self, epoch: i32, successors: &[ReplicaKey]) -> EndQuorumEpochRequest {
        let candidate = |key: &ReplicaKey| {
            end_request::ReplicaInfo::default()
                .with_candidate_id(BrokerId(key.id))
                .with_candidate_directory_id(key.directory_id())
        };
        let partition = end_request::PartitionData::default()
            .with_leader_id(BrokerId(self.node_id))
            .with_leader_epoch(epoch)
            .with_preferred_candidates(successors.iter().map(candidate).collect());
        let topic =
            end_request::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        EndQuorumEpochRequest::default().with_cluster_id(self.wire_cluster_id()).with_topics(vec![topic])
    }

    pub(super) fn end_quorum_epoch_response(
        &self,
        leader_info: &QuorumLeaderInfo,
        version: i16,
        error: ErrorCode,
    ) -> EndQuorumEpochResponse {
        let partition = end_response::PartitionData::default()
            .with_error_code(error.0)
            .with_leader_id(leader_info.leader_id())
            .with_leader_epoch(leader_info.epoch);
        let topic =
            end_response::TopicData::default().with_topic_name(self.topic_name()).with_partitions(vec![partition]);
        let node =
            |(id, host, port)| end_response::NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port);
        EndQuorumEpochResponse::default()
            .with_topics(vec![topic])
            .with_node_endpoints(leader_info.node_endpoint(version >= 1).map(node).into_iter().collect())
    }

    /// Builds a request for the records after `end`.
    pub(super) fn fetch_request(&self, epoch: i32, end: OffsetAndEpoch, high_watermark: Option<i64>) -> FetchRequest {
        let partition = fetch_request::FetchPartition::default()
            .with_current_leader_epoch(epoch)
            .with_fetch_offset(end.offset)
            .with_last_fetched_epoch(end.epoch)
            .with_replica_directory_id(self.directory_id)
            .with_high_watermark(high_watermark.unwrap_or(-1));
        let topic = fetch_request::FetchTopic::default().with_topic_id(self.topic_id).with_partitions(vec![partition]);
        FetchRequest::default()
            .with_cluster_id(self.wire_cluster_id())
            .with_replica_state(fetch_request::ReplicaState::default().with_replica_id(BrokerId(self.node_id)))
            .with_max_wait_ms(MAX_FETCH_WAIT_MS)
            .with_max_bytes(MAX_FETCH_BYTES)
            .with_topics(vec![topic])
    }

    /// Builds a Fetch response. The caller sets the partition's error, offsets, and records.
    pub(super) fn fetch_response(
        &self,
        leader_info: &QuorumLeaderInfo,
        version: i16,
        partition: fetch_response::PartitionData,
    ) -> FetchResponse {
        let leader = fetch_response::LeaderIdAndEpoch::default()
            .with_leader_id(leader_info.leader_id())
            .with_leader_epoch(leader_info.epoch);
        let topic = fetch_response::FetchableTopicResponse::default()
            .with_topic_id(self.topic_id)
            .with_partitions(vec![partition.with_current_leader(leader)]);
        let node = |(id, host, port)| {
            fetch_response::NodeEndpoint::default().with_node_id(id).with_host(host).with_port(i32::from(port))
        };
        FetchResponse::default()
            .with_responses(vec![topic])
            .with_node_endpoints(leader_info.node_endpoint(version >= 17).map(node).into_iter().collect())
    }

    /// Builds a request for the snapshot chunk that starts at `position`.
    pub(super) fn fetch_snapshot_request(&self, epoch: i32, id: OffsetAndEpoch, position: i64) -> FetchSnapshotRequest {
        let id = snapshot_request::SnapshotId::default().with_end_offset(id.offset).with_epoch(id.epoch);
        let partition = snapshot_request::PartitionSnapshot::default()
            .with_current_leader_epoch(epoch)
            .with_snapshot_id(id)
            .with_position(position)
            .with_replica_directory_id(self.directory_id);
        let topic =
            snapshot_request::TopicSnapshot::default().with_name(self.topic_name()).with_partitions(vec![partition]);
        FetchSnapshotRequest::default()
            .with_cluster_id(self.wire_cluster_id())
            .with_replica_id(BrokerId(self.node_id))
            .with_max_bytes(MAX_FETCH_BYTES)
            .with_topics(vec![topic])
    }

    /// Builds a FetchSnapshot response. The caller fills in the partition, and this adds the leader's endpoint.
    pub(super) fn fetch_snapshot_response(
        &self,
        leader_info: &QuorumLeaderInfo,
        version: i16,
        partition: snapshot_response::PartitionSnapshot,
    ) -> FetchSnapshotResponse {
        let topic =
            snapshot_response::TopicSnapshot::default().with_name(self.topic_name()).with_partitions(vec![partition]);
        let node = |(id, host, port)| {
            snapshot_response::NodeEndpoint::default().with_node_id(id).with_host(host).with_port(port)
        };
        FetchSnapshotResponse::default()
            .with_topics(vec![topic])
            .with_node_endpoints(leader_info.node_endpoint(version >= 1).map(node).into_iter().collect())
    }
}

//! Metadata quorum operations: `describeMetadataQuorum`, `addRaftVoter`, and `removeRaftVoter`.

use super::{Admin, Call, Route, Step, Throwable, body, check_error, str_bytes, topic_name};
use crate::wire::messages::add_raft_voter_request::Listener;
use crate::wire::messages::describe_quorum_request::{PartitionData, TopicData};
use crate::wire::messages::describe_quorum_response::ReplicaState;
use crate::wire::messages::{AddRaftVoterRequest, DescribeQuorumRequest, RemoveRaftVoterRequest};
use crate::wire::{ErrorCode, RequestKind, ResponseKind};
use uuid::Uuid;

/// The leader's view of the quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumInfo {
    pub leader_id: i32,
    pub leader_epoch: i32,
    /// The high watermark of the metadata log.
    pub high_watermark: i64,
    pub voters: Vec<QuorumReplica>,
    /// Brokers and non-voting controllers.
    pub observers: Vec<QuorumReplica>,
    /// The voters' listeners as `NAME://host:port`, by node.
    pub endpoints: Vec<(i32, Vec<String>)>,
}

/// A replica of the metadata log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumReplica {
    pub id: i32,
    /// Zero if unknown.
    pub directory_id: Uuid,
    /// -1 if unknown.
    pub log_end_offset: i64,
    /// The time of the last fetch, in milliseconds since the Unix epoch.
    pub last_fetch_ms: Option<i64>,
    /// When the replica was last caught up with the leader, in milliseconds since the Unix epoch.
    pub last_caught_up_ms: Option<i64>,
}

const METADATA_TOPIC: &str = "__cluster_metadata";

impl Admin<'_, '_> {
    /// Describes the metadata quorum (`describeMetadataQuorum`).
    pub fn describe_metadata_quorum(&mut self) -> Step<QuorumInfo> {
        let topic = TopicData::default()
            .with_topic_name(topic_name(METADATA_TOPIC))
            .with_partitions(vec![PartitionData::default().with_partition_index(0)]);
        let request = DescribeQuorumRequest::default().with_topics(vec![topic]);
        let call =
            Call::new("describeMetadataQuorum", Route::LeastLoaded, request).checked(check_describe_quorum_response);
        let response = self.call(call)?;
        let response = body!(DescribeQuorum, &response.body);
        let partition = &response.topics[0].partitions[0];
        let listener = |listener: &crate::wire::messages::describe_quorum_response::Listener| {
            let host =
                if listener.host.contains(':') { format!("[{}]", &*listener.host) } else { listener.host.to_string() };
            format!("{}://{host}:{}", &*listener.name, listener.port)
        };
        let nodes = response.nodes.iter();
        Ok(QuorumInfo {
            leader_id: partition.leader_id.0,
            leader_epoch: partition.leader_epoch,
            high_watermark: partition.high_watermark,
            voters: partition.current_voters.iter().map(replica).collect(),
            observers: partition.observers.iter().map(replica).collect(),
            endpoints: nodes.map(|n| (n.node_id.0, n.listeners.iter().map(listener).collect())).collect(),
        })
    }
}

/// A controller's listener.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VoterEndpoint {
    pub listener: String,
    pub host: String,
    pub port: u16,
}

impl Admin<'_, '_> {
    /// Adds a controller to the metadata quorum as a voter (`addRaftVoter`).
    pub fn add_raft_voter(&mut self, id: i32, directory: Uuid, endpoints: &[VoterEndpoint]) -> Step<()> {
        let listener = |endpoint: &VoterEndpoint| {
            Listener::default()
                .with_name(str_bytes(&endpoint.listener))
                .with_host(str_bytes(&endpoint.host))
                .with_port(endpoint.port)
        };
        let request = AddRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(id)
            .with_voter_directory_id(directory)
            .with_listeners(endpoints.iter().map(listener).collect());
        let call = Call::new("addRaftVoter", Route::LeastLoaded, request).set_request_timeout(|request, timeout_ms| {
            match request {
                RequestKind::AddRaftVoter(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            }
        });
        let response = self.call(call)?;
        let response = body!(AddRaftVoter, &response.body);
        Ok(check_error(response.error_code, response.error_message.as_ref())?)
    }

    /// Demotes a voter to an observer (`removeRaftVoter`).
    pub fn remove_raft_voter(&mut self, id: i32, directory: Uuid) -> Step<()> {
        let request = RemoveRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(id)
            .with_voter_directory_id(directory);
        let response = self.call(Call::new("removeRaftVoter", Route::LeastLoaded, request))?;
        let response = body!(RemoveRaftVoter, &response.body);
        Ok(check_error(response.error_code, response.error_message.as_ref())?)
    }
}

/// Checks that a response describes the metadata partition. A retriable error causes a retry.
fn check_describe_quorum_response(response: &ResponseKind) -> Result<(), Throwable> {
    let response = body!(DescribeQuorum, response);
    check_error(response.error_code, response.error_message.as_ref())?;
    let unknown_error = |message: String| Err(Throwable::of(ErrorCode::UNKNOWN_SERVER_ERROR, Some(&message)));
    let [topic] = &response.topics[..] else {
        let count = response.topics.len();
        return unknown_error(format!("DescribeMetadataQuorum received {count} topics when 1 was expected"));
    };
    let name = &**topic.topic_name;
    if name != METADATA_TOPIC {
        return unknown_error(format!(
            "DescribeMetadataQuorum received a topic with name {name} when {METADATA_TOPIC} was expected"
        ));
    }
    let [partition] = &topic.partitions[..] else {
        let count = topic.partitions.len();
        let prefix = format!("DescribeMetadataQuorum received a topic {name} with {count} partitions");
        return unknown_error(format!("{prefix} when 1 was expected"));
    };
    check_error(partition.error_code, partition.error_message.as_ref())
}

fn replica(state: &ReplicaState) -> QuorumReplica {
    let optional_timestamp = |timestamp: i64| Some(timestamp).filter(|timestamp| *timestamp != -1);
    QuorumReplica {
        id: state.replica_id.0,
        directory_id: state.replica_directory_id,
        log_end_offset: state.log_end_offset,
        last_fetch_ms: optional_timestamp(state.last_fetch_timestamp),
        last_caught_up_ms: optional_timestamp(state.last_caught_up_timestamp),
    }
}

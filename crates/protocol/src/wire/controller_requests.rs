//! The four ZooKeeper mode APIs that Kafka 4 removed.
//!
//! The controller sends LeaderAndIsr, StopReplica, and UpdateMetadata to tell brokers about changes. A broker sends
//! ControlledShutdown before it stops.
//!
//! The `kafka-protocol` crate removed these APIs and their keys too, so the structs are defined here, only at the
//! version that Kafka 3.9 sends. Like all other messages, they're encoded using their definitions in `schema.txt`.

use super::codec::{Item, Structure, Writer};
use super::fields::{fields, plain_structures};
use super::schema::{Direction, REQUEST_HEADER, RESPONSE_HEADER};
use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::messages::{RequestHeader, ResponseHeader};
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

/// Marks a partition that is being deleted. It's used as the leader in UpdateMetadata and as the leader epoch in
/// StopReplica.
pub const DURING_DELETE: i32 = -2;

/// Each API's name and version, starting at key 4.
const APIS: [(&str, i16); 4] =
    [("LeaderAndIsr", 7), ("StopReplica", 4), ("UpdateMetadata", 8), ("ControlledShutdown", 3)];
const FIRST_KEY: i16 = 4;

/// The request and response header versions for flexible bodies.
pub(super) const HEADER_VERSIONS: (i16, i16) = (2, 1);

plain_structures! {
    /// Tells each partition's replicas which broker is the leader.
    LeaderAndIsrRequest {
        controller_id: i32,
        is_kraft_controller: bool,
        controller_epoch: i32,
        broker_epoch: i64,
        kind: i8,
        topic_states: Vec<LeaderAndIsrTopic>,
        live_leaders: Vec<LiveLeader>,
    }
    LeaderAndIsrTopic { topic_name: StrBytes, topic_id: Uuid, partition_states: Vec<LeaderAndIsrPartition> }
    LeaderAndIsrPartition {
        partition_index: i32,
        controller_epoch: i32,
        leader: i32,
        leader_epoch: i32,
        isr: Vec<i32>,
        partition_epoch: i32,
        replicas: Vec<i32>,
        adding_replicas: Vec<i32>,
        removing_replicas: Vec<i32>,
        is_new: bool,
        leader_recovery_state: i8,
    }
    /// A leader's address.
    LiveLeader { broker_id: i32, host_name: StrBytes, port: i32 }
    LeaderAndIsrResponse { error_code: i16, topics: Vec<TopicErrors> }
    TopicErrors { topic_id: Uuid, partition_errors: Vec<PartitionError> }
    PartitionError { partition_index: i32, error_code: i16 }

    /// Tells a broker to stop following partitions, or to delete its replicas of them.
    StopReplicaRequest {
        controller_id: i32,
        is_kraft_controller: bool,
        controller_epoch: i32,
        broker_epoch: i64,
        topic_states: Vec<StopReplicaTopic>,
    }
    StopReplicaTopic { topic_name: StrBytes, partition_states: Vec<StopReplicaPartition> }
    StopReplicaPartition { partition_index: i32, leader_epoch: i32, delete_partition: bool }
    StopReplicaResponse { error_code: i16, partition_errors: Vec<StopReplicaError> }
    StopReplicaError { topic_name: StrBytes, partition_index: i32, error_code: i16 }

    /// Updates the cache that a broker uses for Metadata responses, with all live brokers and the partitions that
    /// changed.
    UpdateMetadataRequest {
        controller_id: i32,
        is_kraft_controller: bool,
        kind: i8,
        controller_epoch: i32,
        broker_epoch: i64,
        topic_states: Vec<UpdateMetadataTopic>,
        live_brokers: Vec<LiveBroker>,
    }
    UpdateMetadataTopic { topic_name: StrBytes, topic_id: Uuid, partition_states: Vec<UpdateMetadataPartition> }
    UpdateMetadataPartition {
        partition_index: i32,
        controller_epoch: i32,
        leader: i32,
        leader_epoch: i32,
        isr: Vec<i32>,
        zk_version: i32,
        replicas: Vec<i32>,
        offline_replicas: Vec<i32>,
    }
    LiveBroker { id: i32, endpoints: Vec<LiveEndpoint>, rack: Option<StrBytes> }
    LiveEndpoint { port: i32, host: StrBytes, listener: StrBytes, security_protocol: i16 }
    UpdateMetadataResponse { error_code: i16 }

    /// Asks the controller to move a broker's leaderships to other brokers.
    ControlledShutdownRequest { broker_id: i32, broker_epoch: i64 }
    ControlledShutdownResponse { error_code: i16, remaining_partitions: Vec<RemainingPartition> }
    /// A partition that the broker still leads.
    RemainingPartition { topic_name: StrBytes, partition_index: i32 }
}

/// A request or response body.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ControlBody {
    LeaderAndIsr(LeaderAndIsrRequest),
    LeaderAndIsrResponse(LeaderAndIsrResponse),
    StopReplica(StopReplicaRequest),
    StopReplicaResponse(StopReplicaResponse),
    UpdateMetadata(UpdateMetadataRequest),
    UpdateMetadataResponse(UpdateMetadataResponse),
    ControlledShutdown(ControlledShutdownRequest),
    ControlledShutdownResponse(ControlledShutdownResponse),
}

/// A request or response for one of the four APIs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControlMessage {
    /// Matches a response to its request.
    pub correlation_id: i32,
    /// The broker that sent the request. Its ID is used as the client ID.
    pub asker: i32,
    pub body: ControlBody,
}

/// Returns the API's name if `key` is one of the four APIs.
pub fn control_api_name(key: i16) -> Option<&'static str> {
    APIS.get(usize::try_from(key.checked_sub(FIRST_KEY)?).ok()?).map(|(name, _)| *name)
}

impl ControlMessage {
    fn parts(&self) -> (i16, Direction, &dyn Structure) {
        match &self.body {
            ControlBody::LeaderAndIsr(body) => (4, Direction::Request, body),
            ControlBody::LeaderAndIsrResponse(body) => (4, Direction::Response, body),
            ControlBody::StopReplica(body) => (5, Direction::Request, body),
            ControlBody::StopReplicaResponse(body) => (5, Direction::Response, body),
            ControlBody::UpdateMetadata(body) => (6, Direction::Request, body),
            ControlBody::UpdateMetadataResponse(body) => (6, Direction::Response, body),
            ControlBody::ControlledShutdown(body) => (7, Direction::Request, body),
            ControlBody::ControlledShutdownResponse(body) => (7, Direction::Response, body),
        }
    }

    pub fn api(&self) -> i16 {
        self.parts().0
    }

    pub fn version(&self) -> i16 {
        APIS[(self.api() - FIRST_KEY) as usize].1
    }

    pub fn is_response(&self) -> bool {
        self.parts().1 == Direction::Response
    }

    /// Builds the response to this request.
    pub fn answer(&self, body: ControlBody) -> Self {
        Self { correlation_id: self.correlation_id, asker: self.asker, body }
    }

    /// Returns the message's wire format, including the length prefix.
    pub fn frame(&self) -> Bytes {
        let mut out = BytesMut::new();
        out.put_i32(self.size() as i32 - 4);
        self.write(Some(&mut out));
        out.freeze()
    }

    /// Returns the length of [`ControlMessage::frame`].
    pub fn size(&self) -> usize {
        4 + self.write(None)
    }

    fn write(&self, mut out: Option<&mut BytesMut>) -> usize {
        let (api, direction, body) = self.parts();
        let header = if self.is_response() {
            let header = ResponseHeader::default().with_correlation_id(self.correlation_id);
            Writer::message((RESPONSE_HEADER, Direction::Header), HEADER_VERSIONS.1, &header, out.as_deref_mut()).size
        } else {
            let header = RequestHeader::default()
                .with_request_api_key(api)
                .with_request_api_version(self.version())
                .with_correlation_id(self.correlation_id)
                .with_client_id(Some(StrBytes::from_string(self.asker.to_string())));
            Writer::message((REQUEST_HEADER, Direction::Header), HEADER_VERSIONS.0, &header, out.as_deref_mut()).size
        };
        header + Writer::message((api, direction), self.version(), body, out).size
    }
}

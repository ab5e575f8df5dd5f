//! The requests and responses of share groups (KIP-932), at Kafka 4.4's versions.
//!
//! The `kafka-protocol` crate stops at the versions of the 4.1 preview, so the structs are defined here. Messages with
//! nearly the same fields use one struct, and `schema.txt` gives a field the versions `none` where a message lacks it.
//! `Default` gives zeros, not Kafka's defaults.

use super::codec::{Item, Structure};
use super::fields::{fields, plain_structures};
use bytes::Bytes;
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

pub use crate::base::reports::{AcknowledgeType, ShareRecordState};

/// The feature that enables share groups at level 1, and dead-letter queues at level 2 (KIP-1191).
pub const SHARE_FEATURE: &str = "share.version";

/// The topic in which the share coordinators store delivery state.
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

/// The share session epoch that opens a session.
pub const OPEN_SESSION: i32 = 0;

/// The share session epoch that closes a session.
pub const CLOSE_SESSION: i32 = -1;

/// The `share_acquire_mode` for `share.acquire.mode=record_limit` (KIP-1206). `batch_optimized` is 0.
pub const RECORD_LIMIT: i8 = 1;

/// ShareAcknowledge omits the fields from `max_wait_ms` through `share_acquire_mode`, and `forgotten_topics_data`.
pub type ShareAcknowledgeRequest = ShareFetchRequest;

/// ShareAcknowledge reports each partition's result in `error_code`, and has no records.
pub type ShareAcknowledgeResponse = ShareFetchResponse;

plain_structures! {
    TopicPartitions { topic_id: Uuid, partitions: Vec<i32> }
    NamedPartitions { topic_id: Uuid, topic_name: StrBytes, partitions: Vec<i32> }

    ShareGroupHeartbeatRequest {
        group_id: StrBytes,
        member_id: StrBytes,
        member_epoch: i32,
        rack_id: Option<StrBytes>,
        subscribed_topic_names: Option<Vec<StrBytes>>,
    }
    ShareGroupHeartbeatResponse {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<StrBytes>,
        member_id: Option<StrBytes>,
        member_epoch: i32,
        heartbeat_interval_ms: i32,
        assignment: Option<Assignment>,
    }
    Assignment { topic_partitions: Vec<TopicPartitions> }

    ShareGroupDescribeRequest { group_ids: Vec<StrBytes>, include_authorized_operations: bool }
    ShareGroupDescribeResponse { throttle_time_ms: i32, groups: Vec<DescribedGroup> }
    DescribedGroup {
        error_code: i16,
        error_message: Option<StrBytes>,
        group_id: StrBytes,
        group_state: StrBytes,
        group_epoch: i32,
        assignment_epoch: i32,
        assignor_name: StrBytes,
        members: Vec<DescribedMember>,
        authorized_operations: i32,
    }
    DescribedMember {
        member_id: StrBytes,
        rack_id: Option<StrBytes>,
        member_epoch: i32,
        client_id: StrBytes,
        client_host: StrBytes,
        subscribed_topic_names: Vec<StrBytes>,
        assignment: NamedAssignment,
    }
    NamedAssignment { topic_partitions: Vec<NamedPartitions> }

    /// Acknowledges records and acquires more. `share_acquire_mode` and `is_renew_ack` are new in version 2.
    ShareFetchRequest {
        group_id: Option<StrBytes>,
        member_id: Option<StrBytes>,
        share_session_epoch: i32,
        max_wait_ms: i32,
        min_bytes: i32,
        max_bytes: i32,
        max_records: i32,
        batch_size: i32,
        share_acquire_mode: i8,
        is_renew_ack: bool,
        topics: Vec<FetchTopic>,
        forgotten_topics_data: Vec<TopicPartitions>,
    }
    FetchTopic { topic_id: Uuid, partitions: Vec<FetchPartition> }
    FetchPartition { partition_index: i32, acknowledgement_batches: Vec<AcknowledgementBatch> }
    /// Has either one [`AcknowledgeType`] for the whole range, or one for each offset.
    AcknowledgementBatch { first_offset: i64, last_offset: i64, acknowledge_types: Vec<i8> }
    ShareFetchResponse {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<StrBytes>,
        acquisition_lock_timeout_ms: i32,
        responses: Vec<TopicResponse>,
        node_endpoints: Vec<NodeEndpoint>,
    }
    TopicResponse { topic_id: Uuid, partitions: Vec<PartitionData> }
    /// `records` has whole batches, which can include records that aren't in `acquired_records`.
    PartitionData {
        partition_index: i32,
        error_code: i16,
        error_message: Option<StrBytes>,
        acknowledge_error_code: i16,
        acknowledge_error_message: Option<StrBytes>,
        current_leader: LeaderIdAndEpoch,
        records: Bytes,
        acquired_records: Vec<AcquiredRecords>,
    }
    LeaderIdAndEpoch { leader_id: i32, leader_epoch: i32 }
    AcquiredRecords { first_offset: i64, last_offset: i64, delivery_count: i16 }
    NodeEndpoint { node_id: i32, host: StrBytes, port: i32, rack: Option<StrBytes> }

    /// A request to the share coordinator: to initialize, read, write, delete, or summarize state.
    StateRequest { group_id: StrBytes, topics: Vec<StateTopic> }
    StateTopic { topic_id: Uuid, partitions: Vec<PartitionState> }
    StateResponse { results: Vec<StateTopic> }
    /// One partition of a [`StateRequest`] or [`StateResponse`]. Each API has only some of the fields.
    PartitionState {
        partition: i32,
        error_code: i16,
        error_message: Option<StrBytes>,
        state_epoch: i32,
        leader_epoch: i32,
        start_offset: i64,
        delivery_complete_count: i32,
        state_batches: Vec<StateBatch>,
    }
    /// A range of records with the same [`ShareRecordState`] and delivery count.
    StateBatch { first_offset: i64, last_offset: i64, delivery_state: i8, delivery_count: i16 }

    DescribeShareGroupOffsetsRequest { groups: Vec<DescribeOffsetsGroup> }
    /// Without `topics`, asks for every partition that the group has state for.
    DescribeOffsetsGroup { group_id: StrBytes, topics: Option<Vec<DescribeOffsetsTopic>> }
    DescribeOffsetsTopic { topic_name: StrBytes, partitions: Vec<i32> }
    DescribeShareGroupOffsetsResponse { throttle_time_ms: i32, groups: Vec<GroupOffsets> }
    GroupOffsets { group_id: StrBytes, topics: Vec<TopicOffsets>, error_code: i16, error_message: Option<StrBytes> }
    /// A topic in the APIs that describe, alter, and delete offsets. Only a deletion's response has the topic's error.
    TopicOffsets {
        topic_name: StrBytes,
        topic_id: Uuid,
        partitions: Vec<PartitionOffset>,
        error_code: i16,
        error_message: Option<StrBytes>,
    }
    /// `lag` is new in version 1 of DescribeShareGroupOffsets, and is -1 if it's unknown.
    PartitionOffset {
        partition_index: i32,
        start_offset: i64,
        leader_epoch: i32,
        lag: i64,
        error_code: i16,
        error_message: Option<StrBytes>,
    }
    /// AlterShareGroupOffsets, with topic names and start offsets, or DeleteShareGroupOffsets, with only topic names.
    ChangeOffsetsRequest { group_id: StrBytes, topics: Vec<TopicOffsets> }
    ChangeOffsetsResponse {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<StrBytes>,
        responses: Vec<TopicOffsets>,
    }
}

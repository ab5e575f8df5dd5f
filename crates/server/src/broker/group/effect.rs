//! Defines a group shard's inputs, and the responses and events that it sends to its broker.

use super::consumer::Partitions;
use crate::broker::coordinators;
pub use crate::broker::coordinators::{MemberIdRandom, RequestToken, WriteId};
pub use crate::machine::reasons::Removal;
use crate::wire::messages::delete_groups_response::DeletableGroupResult;
use crate::wire::messages::offset_fetch_response::OffsetFetchResponseGroup;
use crate::wire::messages::{
    ConsumerGroupHeartbeatResponse, HeartbeatResponse, JoinGroupResponse, LeaveGroupResponse, OffsetCommitResponse,
    OffsetDeleteResponse, SyncGroupResponse,
};
use crate::wire::{GroupRecord, StrBytes};
use bytes::Bytes;
use std::sync::Arc;
use uuid::Uuid;

/// Identifies a request and its sender.
#[derive(Clone, Debug)]
pub struct RequestContext {
    pub token: RequestToken,
    pub api_version: i16,
    /// The `client.id`, which is used as the prefix of member IDs.
    pub client_id: StrBytes,
    /// The client's address in Java's format, such as `/127.0.0.1`.
    pub client_host: StrBytes,
}

/// A shard's response to a request. If a request can span several coordinators, this is one part of the full response.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupResponse {
    Join(JoinGroupResponse),
    Sync(SyncGroupResponse),
    Heartbeat(HeartbeatResponse),
    Leave(LeaveGroupResponse),
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse),
    ShareHeartbeat(crate::wire::share::ShareGroupHeartbeatResponse),
    OffsetCommit(OffsetCommitResponse),
    /// The result for one group in an OffsetFetch.
    OffsetFetch(OffsetFetchResponseGroup),
    OffsetDelete(OffsetDeleteResponse),
    /// The results for this shard's groups in a DeleteGroups.
    DeleteGroups(Vec<DeletableGroupResult>),
}

/// An effect that the shard emits for its broker to execute.
pub type Effect = coordinators::Effect<GroupRecord, GroupResponse, GroupEvent>;

/// The context passed to the shard with each input.
pub type Turn<'a> = coordinators::Turn<'a, Effect>;

/// The rebalance events that Kafka's coordinator logs. Members are identified by their names in the trace
/// (`member_name`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupEvent {
    /// The group started waiting for its members to join.
    PreparingRebalance {
        group: StrBytes,
        /// The generation that is ending.
        generation: i32,
        /// The reason, in Kafka's wording.
        reason: String,
    },
    /// A member joined the group.
    Joined {
        group: StrBytes,
        member_id: StrBytes,
        /// The `group.instance.id` of a static member.
        instance: Option<StrBytes>,
    },
    /// A static member rejoined with a new ID, and its old ID is now fenced (KIP-345).
    Replaced {
        group: StrBytes,
        /// The member's `group.instance.id`.
        instance: StrBytes,
        old_id: StrBytes,
        /// The new member ID.
        member_id: StrBytes,
    },
    /// All members joined or the rebalance timed out. The leader computes the assignment next.
    Stabilized {
        group: StrBytes,
        /// The new generation.
        generation: i32,
        /// The protocol that the members voted for.
        protocol: StrBytes,
        leader: StrBytes,
        members: Vec<StrBytes>,
    },
    /// The leader's assignment is in the log and is being sent to the members.
    Assigned {
        group: StrBytes,
        generation: i32,
        /// Whether the members are consumers, in which case their assignments can be decoded.
        is_of_consumers: bool,
        /// Each member's encoded assignment.
        assignment: Vec<(StrBytes, Bytes)>,
    },
    /// The coordinator computed a target assignment (KIP-848). Each member converges on it independently.
    Targeted {
        group: StrBytes,
        epoch: i32,
        /// Each member's target assignment.
        assignment: Vec<(StrBytes, Partitions)>,
        /// The names of the topics in the assignment.
        topics: Vec<(Uuid, Arc<str>)>,
    },
    /// A transaction that included offsets for this group ended, so those offsets are now committed or discarded.
    TransactionEnded {
        group: StrBytes,
        producer_id: i64,
        /// `true` for a commit and `false` for an abort.
        is_commit: bool,
        /// The topic, partition, and offset of the next record to read.
        offsets: Vec<(StrBytes, i32, i64)>,
    },
    /// The group became empty.
    Emptied {
        group: StrBytes,
        /// The new generation.
        generation: i32,
    },
    /// A member was removed from the group.
    Removed { group: StrBytes, member_id: StrBytes, why: Removal },
    /// A change to a share group's state is in the log, or has failed. The broker takes it to the share coordinators.
    Share(Box<super::share::StateChange>),
}

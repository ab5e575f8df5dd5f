//! What a shard is given to act with, and what it asks of the broker that owns it.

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

/// Who sent a request.
#[derive(Clone, Debug)]
pub struct RequestContext {
    /// The request's number.
    pub token: RequestToken,
    /// The version of its API.
    pub api_version: i16,
    /// The client's name for itself (`client.id`), with which the ids of its members begin.
    pub client_id: StrBytes,
    /// The client's address as Java prints it: `/127.0.0.1`.
    pub client_host: StrBytes,
}

/// The answer to a request. Those that a client may ask several coordinators for in one request are parts of a response.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupResponse {
    /// To JoinGroup.
    Join(JoinGroupResponse),
    /// To SyncGroup.
    Sync(SyncGroupResponse),
    /// To Heartbeat.
    Heartbeat(HeartbeatResponse),
    /// To LeaveGroup.
    Leave(LeaveGroupResponse),
    /// To ConsumerGroupHeartbeat.
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse),
    /// To OffsetCommit.
    OffsetCommit(OffsetCommitResponse),
    /// To one group of an OffsetFetch.
    OffsetFetch(OffsetFetchResponseGroup),
    /// To OffsetDelete.
    OffsetDelete(OffsetDeleteResponse),
    /// To the groups of a DeleteGroups that are this shard's.
    DeleteGroups(Vec<DeletableGroupResult>),
}

/// What the shard asks of its owner.
pub type Effect = coordinators::Effect<GroupRecord, GroupResponse, GroupEvent>;

/// What the shard is given with each input.
pub type Turn<'a> = coordinators::Turn<'a, Effect>;

/// What Kafka's coordinator logs of a group's rebalances. Members stand in it by the names under which the trace speaks of
/// them (`member_name`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupEvent {
    /// The group waits for its members to join.
    PreparingRebalance {
        /// The group.
        group: StrBytes,
        /// Its generation, which ends.
        generation: i32,
        /// Why, in Kafka's words.
        reason: String,
    },
    /// A member is in the group.
    Joined {
        /// The group.
        group: StrBytes,
        /// The member.
        member_id: StrBytes,
        /// Its `group.instance.id`, if it is a static member.
        instance: Option<StrBytes>,
    },
    /// A static member came back: it has a new id, and whoever has the old one is fenced (KIP-345).
    Replaced {
        /// The group.
        group: StrBytes,
        /// The member's `group.instance.id`.
        instance: StrBytes,
        /// The id that it had.
        old_id: StrBytes,
        /// The id that it has.
        member_id: StrBytes,
    },
    /// All have joined, or the time for it is over; the leader now assigns.
    Stabilized {
        /// The group.
        group: StrBytes,
        /// Its new generation.
        generation: i32,
        /// What the members have voted for.
        protocol: StrBytes,
        /// The member that assigns.
        leader: StrBytes,
        /// Its members.
        members: Vec<StrBytes>,
    },
    /// The leader's assignment is in the log, and the members get it.
    Assigned {
        /// The group.
        group: StrBytes,
        /// Its generation.
        generation: i32,
        /// Whether its members are consumers, so that what they are assigned can be read.
        is_of_consumers: bool,
        /// What each member is assigned.
        assignment: Vec<(StrBytes, Bytes)>,
    },
    /// The coordinator has assigned (KIP-848); each member comes to it in its own time.
    Targeted {
        /// The group.
        group: StrBytes,
        /// Its epoch.
        epoch: i32,
        /// What each member shall have.
        assignment: Vec<(StrBytes, Partitions)>,
        /// The names of the topics in it.
        topics: Vec<(Uuid, Arc<str>)>,
    },
    /// The transaction of a producer has ended that had offsets of the group: they count from now on, or are forgotten.
    TransactionEnded {
        /// The group.
        group: StrBytes,
        /// The producer's id.
        producer_id: i64,
        /// It was committed, not aborted.
        is_commit: bool,
        /// The offsets: topic, partition, and the offset of the next record to read.
        offsets: Vec<(StrBytes, i32, i64)>,
    },
    /// The group has no members any more.
    Emptied {
        /// The group.
        group: StrBytes,
        /// Its new generation.
        generation: i32,
    },
    /// A member is out.
    Removed {
        /// The group.
        group: StrBytes,
        /// The member.
        member_id: StrBytes,
        /// Why.
        why: Removal,
    },
}

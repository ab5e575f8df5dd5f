//! Tracks one member of a consumer group (Kafka's `ConsumerGroupMember`).
//!
//! A member is stored as two records: its metadata, which includes its subscription, and its current assignment. A
//! reconciliation step rewrites only the second.

use super::partitions::Partitions;
use crate::base::{SortedSet, member_name};
use crate::wire::GroupRecord;
use crate::wire::StrBytes;
use crate::wire::group_records::{
    ClassicMemberMetadata, ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue,
    ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue,
};
use std::sync::Arc;

/// A member's progress toward its target assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberState {
    /// The member has its full assignment for its epoch.
    Stable = 0,
    /// The member must revoke partitions before it can move to the next epoch.
    UnrevokedPartitions = 1,
    /// The member is waiting for other members to release partitions.
    UnreleasedPartitions = 2,
    /// An unrecognized state, written by a newer version of Kafka.
    Unknown = 127,
}

impl MemberState {
    fn from_value(value: i8) -> Self {
        match value {
            0 => Self::Stable,
            1 => Self::UnrevokedPartitions,
            2 => Self::UnreleasedPartitions,
            _ => Self::Unknown,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerMember {
    /// Consumer-protocol clients generate this ID themselves.
    pub member_id: StrBytes,
    /// The epoch of the member's current assignment. It's 0 while joining, and -2 for a static member that has left
    /// temporarily.
    pub epoch: i32,
    /// The previous epoch, which the member may send again if a response was lost.
    pub previous_epoch: i32,
    pub state: MemberState,
    /// The `group.instance.id` of a static member.
    pub instance: Option<StrBytes>,
    /// `client.rack`.
    pub rack: Option<StrBytes>,
    /// How long the member has to revoke partitions.
    pub rebalance_timeout_ms: i32,
    /// `client.id`.
    pub client_id: StrBytes,
    /// The address that the member connects from.
    pub client_host: StrBytes,
    /// The topics subscribed to by name.
    pub topics: Arc<SortedSet<StrBytes>>,
    /// The subscribed regular expression, or empty if there is none.
    pub regex: StrBytes,
    /// The server-side assignor that the member requested.
    pub assignor: Option<StrBytes>,
    /// The partitions that the member owns or may start consuming.
    pub assigned: Partitions,
    /// The partitions that the member must revoke.
    pub revoking: Partitions,
    /// The member's JoinGroup metadata, if it uses the classic protocol.
    pub classic: Option<Arc<ClassicMemberMetadata>>,
}

impl ConsumerMember {
    /// Creates a member with no metadata or assignment.
    pub(super) fn new(member_id: StrBytes) -> Self {
        Self {
            member_id,
            epoch: 0,
            previous_epoch: -1,
            state: MemberState::Stable,
            instance: None,
            rack: None,
            rebalance_timeout_ms: -1,
            client_id: StrBytes::new(),
            client_host: StrBytes::new(),
            topics: Arc::default(),
            regex: StrBytes::new(),
            assignor: None,
            assigned: Partitions::default(),
            revoking: Partitions::default(),
            classic: None,
        }
    }

    /// Returns the member's name in the trace.
    pub fn label(&self) -> StrBytes {
        StrBytes::from_string(member_name::of(&self.client_id, &self.member_id))
    }

    /// Returns `true` if the member has its full assignment for `epoch`.
    pub fn is_reconciled_to(&self, epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == epoch
    }

    /// Returns `true` if the member uses the classic protocol.
    pub fn is_classic(&self) -> bool {
        self.classic.is_some()
    }

    /// Returns the session timeout that a classic member requested.
    pub(super) fn classic_session_timeout_ms(&self) -> Option<i32> {
        self.classic.as_ref().map(|classic| classic.session_timeout_ms)
    }

    pub(super) fn apply_metadata(&mut self, record: &ConsumerGroupMemberMetadataValue) {
        self.instance = record.instance_id.clone();
        self.rack = record.rack_id.clone();
        self.client_id = record.client_id.clone();
        self.client_host = record.client_host.clone();
        self.topics = Arc::new(record.subscribed_topic_names.iter().cloned().collect());
        self.regex = record.subscribed_topic_regex.clone().unwrap_or_default();
        self.rebalance_timeout_ms = record.rebalance_timeout_ms;
        self.assignor = record.server_assignor.clone();
        self.classic = record.classic_member_metadata.clone().map(Arc::new);
    }

    pub(super) fn apply_assignment(&mut self, record: &ConsumerGroupCurrentMemberAssignmentValue) {
        self.epoch = record.member_epoch;
        self.previous_epoch = record.previous_member_epoch;
        self.state = MemberState::from_value(record.state);
        self.assigned = Partitions::from_record(&record.assigned_partitions);
        self.revoking = Partitions::from_record(&record.partitions_pending_revocation);
    }

    /// Clears the epochs and assignment of a member that is being removed.
    pub(super) fn clear_assignment(&mut self) {
        self.epoch = -1;
        self.previous_epoch = -1;
        self.assigned = Partitions::default();
        self.revoking = Partitions::default();
    }

    /// Builds the record for the member's metadata and subscription.
    pub(super) fn metadata_record(&self, group_id: &StrBytes) -> GroupRecord {
        let value = ConsumerGroupMemberMetadataValue {
            instance_id: self.instance.clone(),
            rack_id: self.rack.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            subscribed_topic_names: self.topics.iter().cloned().collect(),
            subscribed_topic_regex: Some(self.regex.clone()),
            rebalance_timeout_ms: self.rebalance_timeout_ms,
            server_assignor: self.assignor.clone(),
            classic_member_metadata: self.classic.as_deref().cloned(),
        };
        let key = ConsumerGroupMemberMetadataKey { group_id: group_id.clone(), member_id: self.member_id.clone() };
        GroupRecord::ConsumerGroupMemberMetadata(key, Some(value))
    }

    /// Builds the record for the member's current assignment and epoch.
    pub(super) fn assignment_record(&self, group_id: &StrBytes) -> GroupRecord {
        let value = ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state as i8,
            assigned_partitions: self.assigned.to_record(),
            partitions_pending_revocation: self.revoking.to_record(),
        };
        let key =
            ConsumerGroupCurrentMemberAssignmentKey { group_id: group_id.clone(), member_id: self.member_id.clone() };
        GroupRecord::ConsumerGroupCurrentMemberAssignment(key, Some(value))
    }
}

//! A member of a consumer group (`ConsumerGroupMember`).

use super::partitions::Partitions;
use crate::base::{SortedSet, member_name};
use crate::wire::GroupRecord;
use crate::wire::StrBytes;
use crate::wire::group_records::{
    ClassicMemberMetadata, ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue,
    ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue,
};
use std::sync::Arc;

/// How far a member is on the way to what it shall have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberState {
    /// It has what it shall have as of its epoch.
    Stable = 0,
    /// It must give partitions up before it comes to the next epoch.
    UnrevokedPartitions = 1,
    /// It waits for partitions that others have not given up yet.
    UnreleasedPartitions = 2,
    /// A later Kafka wrote a state that this one does not know.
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

/// A member of a consumer group.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerMember {
    /// Its id, which a client of the consumer protocol makes for itself.
    pub member_id: StrBytes,
    /// The epoch of the assignment that it has; 0 for one that joins, -2 for a static member that is away.
    pub epoch: i32,
    /// The epoch before, with which it may come once more when the answer was lost.
    pub previous_epoch: i32,
    /// How far it is.
    pub state: MemberState,
    /// `group.instance.id` of a static member.
    pub instance: Option<StrBytes>,
    /// `client.rack`.
    pub rack: Option<StrBytes>,
    /// How long it may take to give partitions up, in ms.
    pub rebalance_timeout_ms: i32,
    /// `client.id`.
    pub client_id: StrBytes,
    /// The address that it speaks from.
    pub client_host: StrBytes,
    /// The topics that it subscribes to by name.
    pub topics: Arc<SortedSet<StrBytes>>,
    /// The regular expression that it subscribes to; empty for none.
    pub regex: StrBytes,
    /// The server's assignor that it wishes for.
    pub assignor: Option<StrBytes>,
    /// The partitions that it has or may take.
    pub assigned: Partitions,
    /// The partitions that it has to give up.
    pub revoking: Partitions,
    /// What it said in JoinGroup, if it speaks the classic protocol.
    pub classic: Option<Arc<ClassicMemberMetadata>>,
}

impl ConsumerMember {
    /// A member of which nothing is known yet.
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

    /// The name under which the trace speaks of it.
    pub fn label(&self) -> StrBytes {
        StrBytes::from_string(member_name::of(&self.client_id, &self.member_id))
    }

    /// Whether it has all that it shall have as of an epoch.
    pub fn is_reconciled_to(&self, epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == epoch
    }

    /// Whether it speaks the classic protocol.
    pub fn is_classic(&self) -> bool {
        self.classic.is_some()
    }

    /// The session that a member of the classic protocol has asked for, in ms.
    pub(super) fn classic_session_timeout_ms(&self) -> Option<i32> {
        self.classic.as_ref().map(|classic| classic.session_timeout_ms)
    }

    pub(super) fn take_metadata(&mut self, record: &ConsumerGroupMemberMetadataValue) {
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

    pub(super) fn take_assignment(&mut self, record: &ConsumerGroupCurrentMemberAssignmentValue) {
        self.epoch = record.member_epoch;
        self.previous_epoch = record.previous_member_epoch;
        self.state = MemberState::from_value(record.state);
        self.assigned = Partitions::from_record(&record.assigned_partitions);
        self.revoking = Partitions::from_record(&record.partitions_pending_revocation);
    }

    /// It is on its way out of the group.
    pub(super) fn forget_assignment(&mut self) {
        self.epoch = -1;
        self.previous_epoch = -1;
        self.assigned = Partitions::default();
        self.revoking = Partitions::default();
    }

    /// The record of what it says of itself.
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

    /// The record of what it has, and its epoch.
    pub(super) fn assignment_record(&self, group_id: &StrBytes) -> GroupRecord {
        let value = ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state as i8,
            assigned_partitions: self.assigned.to_record(),
            partitions_pending_revocation: self.revoking.to_record(),
        };
        let (group_id, member_id) = (group_id.clone(), self.member_id.clone());
        let key = ConsumerGroupCurrentMemberAssignmentKey { group_id, member_id };
        GroupRecord::ConsumerGroupCurrentMemberAssignment(key, Some(value))
    }
}

//! Tracks one member of a classic group (Kafka's `ClassicGroupMember`).
//!
//! A member is *static* if it has a `group.instance.id`, which outlives its process (KIP-345), and *dynamic* otherwise.

use super::effect::RequestToken;
use crate::base::{OrdSet, SortedSet};
use crate::wire::StrBytes;
use crate::wire::group_records::MemberMetadata;
use crate::wire::messages::describe_groups_response::DescribedGroupMember;
use crate::wire::messages::join_group_request::JoinGroupRequestProtocol;
use crate::wire::messages::join_group_response::JoinGroupResponseMember;
use bytes::Bytes;
use std::sync::Arc;

/// A protocol that a member supports, with its metadata. For consumers, a protocol is an assignor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protocol {
    pub name: StrBytes,
    /// For consumers, this is the encoded subscription.
    pub metadata: Bytes,
}

/// Returns a request's protocols in order of preference. If a name appears twice, the first entry wins.
pub(super) fn protocols(requested: &[JoinGroupRequestProtocol]) -> Arc<[Protocol]> {
    let mut names = SortedSet::new();
    let unique = requested.iter().filter(|protocol| names.insert(&protocol.name));
    unique.map(|protocol| Protocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() }).collect()
}

/// A JoinGroup or SyncGroup request that is waiting for its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ParkedRequest {
    pub(super) token: RequestToken,
    pub(super) api_version: i16,
}

#[derive(Clone, Debug)]
pub struct ClassicMember {
    pub(super) member_id: StrBytes,
    pub(super) group_instance_id: Option<StrBytes>,
    pub(super) client_id: StrBytes,
    pub(super) client_host: StrBytes,
    pub(super) rebalance_timeout_ms: i32,
    pub(super) session_timeout_ms: i32,
    pub(super) protocols: Arc<[Protocol]>,
    pub(super) assignment: Bytes,
    pub(super) awaiting_join: Option<ParkedRequest>,
    pub(super) awaiting_sync: Option<ParkedRequest>,
    /// Whether the member is still waiting for its first JoinGroup response. It has no ID for heartbeats yet, so it's
    /// removed after the new member timeout even though its request is parked.
    pub(super) is_new: bool,
    /// The number of members that were added to the group before this one.
    pub(super) insertion_order: u64,
}

impl ClassicMember {
    /// Restores a member from the group's record, which only stores the selected protocol.
    pub(super) fn from_record(record: &MemberMetadata, protocol: &StrBytes) -> Self {
        // Version 0 of the record has no rebalance timeout.
        let rebalance_timeout_ms =
            if record.rebalance_timeout == -1 { record.session_timeout } else { record.rebalance_timeout };
        Self {
            member_id: record.member_id.clone(),
            group_instance_id: record.group_instance_id.clone(),
            client_id: record.client_id.clone(),
            client_host: record.client_host.clone(),
            rebalance_timeout_ms,
            session_timeout_ms: record.session_timeout,
            protocols: [Protocol { name: protocol.clone(), metadata: record.subscription.clone() }].into(),
            assignment: record.assignment.clone(),
            awaiting_join: None,
            awaiting_sync: None,
            is_new: false,
            insertion_order: 0,
        }
    }

    /// Builds the member's entry in the group's record.
    pub(super) fn to_record(&self, protocol: &StrBytes, assignment: Bytes) -> MemberMetadata {
        MemberMetadata {
            member_id: self.member_id.clone(),
            group_instance_id: self.group_instance_id.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            rebalance_timeout: self.rebalance_timeout_ms,
            session_timeout: self.session_timeout_ms,
            subscription: self.metadata(protocol),
            assignment,
        }
    }

    pub fn member_id(&self) -> &StrBytes {
        &self.member_id
    }

    /// Returns the `group.instance.id` of a static member (KIP-345).
    pub fn group_instance_id(&self) -> Option<&StrBytes> {
        self.group_instance_id.as_ref()
    }

    /// Returns the `client.id` of the client that the member ID was generated for.
    pub fn client_id(&self) -> &StrBytes {
        &self.client_id
    }

    /// Returns the address that the member joined from.
    pub fn client_host(&self) -> &StrBytes {
        &self.client_host
    }

    /// Returns how long a rebalance waits for this member.
    pub fn rebalance_timeout_ms(&self) -> i32 {
        self.rebalance_timeout_ms
    }

    /// Returns how long the member can go without a heartbeat.
    pub fn session_timeout_ms(&self) -> i32 {
        self.session_timeout_ms
    }

    /// Returns the supported protocols in order of preference. After a coordinator load, only the selected protocol is
    /// known.
    pub fn protocols(&self) -> &[Protocol] {
        &self.protocols
    }

    /// Returns the assignment that the leader gave this member.
    pub fn assignment(&self) -> &Bytes {
        &self.assignment
    }

    /// Returns `true` if the member's JoinGroup is parked until the others join.
    pub fn is_awaiting_join(&self) -> bool {
        self.awaiting_join.is_some()
    }

    /// Returns `true` if the member's SyncGroup is parked until the leader sends the assignment.
    pub fn is_awaiting_sync(&self) -> bool {
        self.awaiting_sync.is_some()
    }

    /// Returns `true` during the member's first rebalance.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// Returns `true` if no heartbeat is expected, because the member has a parked request and its connection is muted.
    pub(super) fn has_satisfied_heartbeat(&self) -> bool {
        !self.is_new && (self.is_awaiting_join() || self.is_awaiting_sync())
    }

    /// Returns the member's metadata for a protocol that it supports.
    pub(super) fn metadata(&self, protocol: &StrBytes) -> Bytes {
        let found = self.protocols.iter().find(|offered| offered.name == *protocol);
        found
            .unwrap_or_else(|| panic!("member {} does not support protocol {protocol}", self.member_id))
            .metadata
            .clone()
    }

    /// Returns the member's preferred protocol among the candidates.
    pub(super) fn vote<'a>(&'a self, candidates: &OrdSet<StrBytes>) -> &'a StrBytes {
        let found = self.protocols.iter().find(|offered| candidates.contains(&offered.name));
        &found.unwrap_or_else(|| panic!("member {} supports none of the candidate protocols", self.member_id)).name
    }

    /// Builds the member's entry in the leader's JoinGroup response.
    pub(super) fn to_join_response_member(&self, protocol: &StrBytes) -> JoinGroupResponseMember {
        JoinGroupResponseMember::default()
            .with_member_id(self.member_id.clone())
            .with_group_instance_id(self.group_instance_id.clone())
            .with_metadata(self.metadata(protocol))
    }

    /// Builds the member's entry in a DescribeGroups response. Includes its metadata only if `protocol` is given.
    pub(super) fn describe(&self, protocol: Option<&StrBytes>) -> DescribedGroupMember {
        DescribedGroupMember::default()
            .with_member_id(self.member_id.clone())
            .with_group_instance_id(self.group_instance_id.clone())
            .with_client_id(self.client_id.clone())
            .with_client_host(self.client_host.clone())
            .with_member_metadata(protocol.map(|protocol| self.metadata(protocol)).unwrap_or_default())
            .with_member_assignment(self.assignment.clone())
    }
}

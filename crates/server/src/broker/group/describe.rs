//! Handles the admin requests DescribeGroups, ListGroups, and DeleteGroups.
//!
//! Describing and listing use the committed log to decide which groups exist, but report a classic group's current
//! contents.

use super::classic::{ClassicGroup, ClassicState};
use super::effect::{GroupResponse, RequestContext, Turn};
use super::offsets::offset_tombstone;
use super::shard::GroupShard;
use crate::base::Sort;
use crate::wire::messages::delete_groups_response::DeletableGroupResult;
use crate::wire::messages::describe_groups_response::DescribedGroup;
use crate::wire::messages::list_groups_response::ListedGroup;
use crate::wire::messages::{GroupId, ListGroupsRequest};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

/// The state reported for a group that doesn't exist.
const DEAD: StrBytes = StrBytes::from_static_str("Dead");

/// The group type of a classic group (KIP-848).
const CLASSIC: StrBytes = StrBytes::from_static_str("classic");

/// The group type of a consumer group, which is also its members' protocol type.
const CONSUMER: StrBytes = StrBytes::from_static_str("consumer");

/// The group type of a share group, which is also its protocol type.
const SHARE: StrBytes = StrBytes::from_static_str("share");

/// The first DescribeGroups version that returns an error for an unknown group (KIP-1043).
const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND: i16 = 6;

impl GroupShard {
    /// Handles this shard's part of a DescribeGroups request.
    pub fn describe_groups(&self, api_version: i16, group_ids: &[GroupId]) -> Vec<DescribedGroup> {
        let describe = |group_id: &GroupId| match self.timeline.committed().group(group_id) {
            Some(group) => describe_classic_group(self.timeline.group(group)),
            None => {
                let is_other_type = self.timeline.committed().has_group(group_id);
                not_found(api_version, group_id, if is_other_type { "is not a classic group" } else { "not found" })
            }
        };
        group_ids.iter().map(describe).collect()
    }

    /// Handles this shard's part of a ListGroups request. Both filters are case-insensitive, and an unknown value
    /// matches nothing.
    pub fn list_groups(&self, request: &ListGroupsRequest) -> Vec<ListedGroup> {
        let matches_filters = |group: &ListedGroup| {
            let is_in_state = |state: &StrBytes| state.trim().eq_ignore_ascii_case(&group.group_state);
            let is_of_type = |kind: &StrBytes| kind.eq_ignore_ascii_case(&group.group_type);
            (request.states_filter.is_empty() || request.states_filter.iter().any(is_in_state))
                && (request.types_filter.is_empty() || request.types_filter.iter().any(is_of_type))
        };
        let snapshot = self.timeline.committed();
        let classic = snapshot.groups().map(|(_, group)| to_listed_group(self.timeline.group(group)));
        let consumer = snapshot.consumer_groups().map(|group| {
            ListedGroup::default()
                .with_group_id(GroupId(group.group_id().clone()))
                .with_protocol_type(CONSUMER)
                .with_group_state(StrBytes::from_static_str(group.state().name()))
                .with_group_type(CONSUMER)
        });
        let share = snapshot.share_groups().map(|group| {
            let listed = ListedGroup::default().with_group_id(GroupId(group.id.clone()));
            listed.with_protocol_type(SHARE).with_group_state(group.state()).with_group_type(SHARE)
        });
        let mut groups: Vec<ListedGroup> = classic.chain(consumer).chain(share).filter(matches_filters).collect();
        groups.order_by_key(|group| group.group_id.0.clone());
        groups
    }

    /// Handles this shard's part of a DeleteGroups request. Only empty groups can be deleted, and their offsets are
    /// deleted with them.
    pub fn delete_groups(&mut self, turn: &mut Turn<'_>, context: &RequestContext, group_ids: &[GroupId]) {
        let mut records = Vec::new();
        let mut results = Vec::new();
        for group_id in group_ids {
            let error = self.delete_group(group_id, &mut records).err().unwrap_or(ErrorCode::NONE);
            results.push(DeletableGroupResult::default().with_group_id(group_id.clone()).with_error_code(error.0));
        }
        self.append_and_respond(turn, records, context.token, GroupResponse::DeleteGroups(results));
    }

    fn delete_group(&self, group_id: &GroupId, records: &mut Vec<GroupRecord>) -> Result<(), ErrorCode> {
        let snapshot = self.timeline.current();
        if let Some(group) = snapshot.share_group(group_id) {
            return self.share_tombstones(group).map(|tombstones| records.extend(tombstones));
        }
        let (is_empty, tombstones) = match snapshot.consumer_group(group_id) {
            Some(group) => (group.members().len() == 0, group.tombstones()),
            None => {
                let group = snapshot.group(group_id).ok_or(ErrorCode::GROUP_ID_NOT_FOUND)?;
                let group = self.timeline.group(group);
                (group.state() == ClassicState::Empty, vec![group.tombstone()])
            }
        };
        if !is_empty {
            return Err(ErrorCode::NON_EMPTY_GROUP);
        }
        for (topic, partitions) in snapshot.offsets.committed_for(group_id).into_iter().flatten() {
            records.extend(partitions.keys().map(|index| offset_tombstone(group_id, topic, *index)));
        }
        for (topic, partitions) in snapshot.offsets.pending_for(group_id).flatten() {
            let is_new = |index: &&i32| snapshot.offsets.get(group_id, topic, **index).is_none();
            records.extend(partitions.keys().filter(is_new).map(|index| offset_tombstone(group_id, topic, *index)));
        }
        records.extend(tombstones);
        Ok(())
    }
}

fn describe_classic_group(group: &ClassicGroup) -> DescribedGroup {
    // The protocol and the members' metadata are only reported once the group is stable.
    let protocol = group.protocol_name().filter(|_| group.state() == ClassicState::Stable);
    DescribedGroup::default()
        .with_group_id(GroupId(group.group_id().clone()))
        .with_group_state(StrBytes::from_static_str(group.state().name()))
        .with_protocol_type(group.protocol_type().cloned().unwrap_or_default())
        .with_protocol_data(protocol.cloned().unwrap_or_default())
        .with_members(group.members().map(|member| member.describe(protocol)).collect())
}

fn not_found(api_version: i16, group_id: &GroupId, reason: &str) -> DescribedGroup {
    let group = DescribedGroup::default().with_group_id(group_id.clone()).with_group_state(DEAD);
    if api_version < FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND {
        return group;
    }
    let message = StrBytes::from_string(format!("Group {} {reason}.", group_id.as_str()));
    group.with_error_code(ErrorCode::GROUP_ID_NOT_FOUND.0).with_error_message(Some(message))
}

fn to_listed_group(group: &ClassicGroup) -> ListedGroup {
    ListedGroup::default()
        .with_group_id(GroupId(group.group_id().clone()))
        .with_protocol_type(group.protocol_type().cloned().unwrap_or_default())
        .with_group_state(StrBytes::from_static_str(group.state().name()))
        .with_group_type(CLASSIC)
}

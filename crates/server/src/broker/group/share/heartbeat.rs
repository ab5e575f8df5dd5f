//! Handles ShareGroupHeartbeat, which members use to join, stay in, and leave a share group.

use super::{Rejection, ShareGroup, assignor, find_share_group};
use crate::base::SortedSet;
use crate::broker::group::effect::{Effect, GroupEvent, GroupResponse, Removal, RequestContext, Turn};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::{Completion, Replay};
use crate::broker::share::Settings;
use crate::wire::share::{Assignment, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, TopicPartitions};
use crate::wire::share_records::{GroupEpoch, MemberAssignment, MemberMetadata, ShareGroupValue, TargetEpoch};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

/// The member epoch that means "leave the group."
const LEAVE_GROUP_EPOCH: i32 = -1;

pub(in crate::broker) fn error_response(error: ErrorCode, message: Option<String>) -> ShareGroupHeartbeatResponse {
    ShareGroupHeartbeatResponse {
        error_code: error.0,
        error_message: message.map(StrBytes::from),
        ..Default::default()
    }
}

/// Validates the parts of a heartbeat that don't depend on the group.
fn validate_heartbeat(request: &ShareGroupHeartbeatRequest) -> Result<(), Rejection> {
    let is_blank = |text: &str| text.trim().is_empty();
    let message = match request.member_epoch {
        _ if is_blank(&request.member_id) => "MemberId can't be empty.",
        _ if is_blank(&request.group_id) => "GroupId can't be empty.",
        _ if request.rack_id.as_deref().is_some_and(is_blank) => "RackId can't be empty.",
        0 if request.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) => {
            "SubscribedTopicNames must be set in first request."
        }
        epoch if epoch < LEAVE_GROUP_EPOCH => "MemberEpoch is invalid.",
        _ => return Ok(()),
    };
    Err((ErrorCode::INVALID_REQUEST, message.to_owned()))
}

impl GroupShard {
    pub(super) fn share_setting(&self, group: &str, name: &str) -> i32 {
        Settings::new(self.image.configs(), &self.static_configs, group).number(name)
    }

    /// Handles a ShareGroupHeartbeat request.
    pub fn share_group_heartbeat(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &ShareGroupHeartbeatRequest,
    ) {
        let group = validate_heartbeat(request).and_then(|()| self.validate_share_member(request));
        match group {
            Ok(group) if request.member_epoch == LEAVE_GROUP_EPOCH => {
                let member_id = Some(request.member_id.clone());
                let response =
                    ShareGroupHeartbeatResponse { member_id, member_epoch: LEAVE_GROUP_EPOCH, ..Default::default() };
                let completion = Completion::Respond(context.token, GroupResponse::ShareHeartbeat(response));
                self.remove_share_member(turn, group, &request.member_id, Removal::Left, completion);
            }
            Ok(group) => self.share_join_or_heartbeat(turn, context, request, group),
            Err((error, message)) => {
                let response = GroupResponse::ShareHeartbeat(error_response(error, Some(message)));
                turn.push(Effect::Respond { request: context.token, response });
            }
        }
    }

    /// Checks the member's ID and epoch, and returns a copy of its group.
    fn validate_share_member(&self, request: &ShareGroupHeartbeatRequest) -> Result<ShareGroup, Rejection> {
        let ShareGroupHeartbeatRequest { group_id, member_id, member_epoch: epoch, .. } = request;
        let group = find_share_group(self.timeline.current(), group_id, *epoch == 0)?;
        let max_size = self.share_setting("", "group.share.max.size");
        match group.member(member_id).map(|member| &member.current) {
            None if *epoch != LEAVE_GROUP_EPOCH && group.members.len() >= max_size as usize => {
                let message = format!("The share group has reached its maximum capacity of {max_size} members.");
                Err((ErrorCode::GROUP_MAX_SIZE_REACHED, message))
            }
            None if *epoch != 0 => {
                Err((ErrorCode::UNKNOWN_MEMBER_ID, format!("Member {member_id} is not a member of group {group_id}.")))
            }
            Some(current) if ![LEAVE_GROUP_EPOCH, 0, current.epoch, current.previous_epoch].contains(epoch) => {
                let comparison = if *epoch > current.epoch { "greater" } else { "smaller" };
                let message = format!(
                    "The share group member has a {comparison} member epoch ({epoch}) than the one known by the group \
                     coordinator ({}). The member must abandon all its partitions and rejoin.",
                    current.epoch
                );
                Err((ErrorCode::FENCED_MEMBER_EPOCH, message))
            }
            _ => Ok(group),
        }
    }

    /// Handles a share group heartbeat (KIP-932): adds or updates the member, and sends it any new assignment.
    fn share_join_or_heartbeat(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &ShareGroupHeartbeatRequest,
        mut group: ShareGroup,
    ) {
        let (id, records) = (&request.member_id, &mut Vec::new());
        let (is_new, before) = (group.member(id).is_none(), group.member_mut(id).clone());
        let sorted = |names: &Vec<StrBytes>| names.iter().cloned().collect::<SortedSet<_>>().into_iter().collect();
        let metadata = MemberMetadata {
            rack_id: request.rack_id.clone().or(before.metadata.rack_id.clone()),
            client_id: context.client_id.clone(),
            client_host: context.client_host.clone(),
            topics: request.subscribed_topic_names.as_ref().map_or_else(|| before.metadata.topics.clone(), sorted),
        };
        let has_resubscribed = metadata.topics != before.metadata.topics;
        if metadata != before.metadata {
            group.write(id, ShareGroupValue::Member(Some(metadata)), records);
        }
        if is_new {
            let member_id = group.member_mut(id).label();
            turn.push(Effect::Event(GroupEvent::Joined { group: group.id.clone(), member_id, instance: None }));
        }
        self.update_share_target(turn, &mut group, has_resubscribed, records);
        let (epoch, member) = (group.target.epoch, group.member_mut(id));
        let is_subscribed = |topic: &&TopicPartitions| {
            self.image.topic_name(topic.topic_id).is_some_and(|name| member.metadata.topics.contains(&name))
        };
        let partitions: Vec<TopicPartitions> = member.target().iter().filter(is_subscribed).cloned().collect();
        let is_changed = partitions != before.current.partitions;
        let sends_assignment = is_changed || request.subscribed_topic_names.is_some();
        let response = ShareGroupHeartbeatResponse {
            member_id: Some(id.clone()),
            member_epoch: epoch,
            heartbeat_interval_ms: self.share_setting(&group.id, "group.share.heartbeat.interval.ms"),
            assignment: sends_assignment.then(|| Assignment { topic_partitions: partitions.clone() }),
            ..ShareGroupHeartbeatResponse::default()
        };
        if is_changed || epoch != before.current.epoch {
            let previous_epoch =
                if epoch == before.current.epoch { before.current.previous_epoch } else { before.current.epoch };
            let current = MemberAssignment { epoch, previous_epoch, state: 0, partitions };
            group.write(id, ShareGroupValue::Current(Some(current)), records);
        }
        self.schedule_share_session(turn, &group.id, id);
        let change = self.initialize_subscribed(turn, &group, records);
        self.append_and_respond(turn, std::mem::take(records), context.token, GroupResponse::ShareHeartbeat(response));
        if let Some(change) = change {
            self.append_records(turn, Vec::new(), Replay::Now, true, Completion::Share(Box::new(change)));
        }
    }

    /// Bumps the group epoch if anything has changed, and computes a new target assignment at most once per
    /// `share.assignment.interval.ms`.
    fn update_share_target(
        &mut self,
        turn: &mut Turn<'_>,
        group: &mut ShareGroup,
        has_resubscribed: bool,
        records: &mut Vec<GroupRecord>,
    ) {
        let (no_member, names) = (&StrBytes::new(), group.topics());
        let mut topics = self.without_deleted_topics(&group.partitions).initialized;
        topics.retain(|topic| names.contains(&topic.topic_name));
        let is_assigned = |id, index: &i32| {
            let mut targets = group.members.iter().flat_map(|member| member.target());
            targets.any(|topic| topic.topic_id == id && topic.partitions.contains(index))
        };
        let has_unassigned = group.target.epoch >= group.epoch.epoch
            && !topics.iter().all(|topic| topic.partitions.iter().all(|index| is_assigned(topic.topic_id, index)));
        let metadata_hash = self.image.cached_metadata_hash(names.iter(), &mut self.topic_hashes);
        if has_resubscribed || has_unassigned || metadata_hash != group.epoch.metadata_hash {
            let epoch = GroupEpoch { epoch: group.epoch.epoch + 1, metadata_hash };
            group.write(no_member, ShareGroupValue::Epoch(Some(epoch)), records);
        }
        let (epoch, timestamp_ms) = (group.epoch.epoch, turn.now_ms());
        let is_too_soon = || {
            let interval = self.share_setting(&group.id, "group.share.assignment.interval.ms");
            interval > 0
                && group.target.timestamp_ms != 0
                && timestamp_ms < group.target.timestamp_ms + i64::from(interval)
        };
        if group.target.epoch >= epoch || is_too_soon() {
            return;
        }
        let mut assignment = Vec::new();
        for (index, topic_partitions) in assignor::assign(group, &topics).into_iter().enumerate() {
            let member = &group.members[index];
            let partitions = topic_partitions.iter().map(|it| (it.topic_id, it.partitions.iter().copied().collect()));
            assignment.push((member.label(), partitions.collect()));
            if member.target.as_ref() != Some(&topic_partitions) {
                group.write(
                    &member.id.clone(),
                    ShareGroupValue::Target(Some(Assignment { topic_partitions })),
                    records,
                );
            }
        }
        group.write(no_member, ShareGroupValue::TargetEpoch(Some(TargetEpoch { epoch, timestamp_ms })), records);
        let topics = topics.iter().map(|topic| (topic.topic_id, (*topic.topic_name).into())).collect();
        turn.push(Effect::Event(GroupEvent::Targeted { group: group.id.clone(), epoch, assignment, topics }));
    }

    fn remove_share_member(
        &mut self,
        turn: &mut Turn<'_>,
        mut group: ShareGroup,
        id: &StrBytes,
        removal: Removal,
        completion: Completion,
    ) {
        let (no_member, mut records, member_id) = (&StrBytes::new(), Vec::new(), group.member_mut(id).label());
        turn.push(Effect::Event(GroupEvent::Removed { group: group.id.clone(), member_id, why: removal }));
        for tombstone in [ShareGroupValue::Current(None), ShareGroupValue::Target(None), ShareGroupValue::Member(None)]
        {
            group.write(id, tombstone, &mut records);
        }
        let (epoch, metadata_hash) =
            (group.epoch.epoch + 1, self.image.cached_metadata_hash(group.topics().iter(), &mut self.topic_hashes));
        group.write(no_member, ShareGroupValue::Epoch(Some(GroupEpoch { epoch, metadata_hash })), &mut records);
        if group.members.is_empty() {
            group.write(
                no_member,
                ShareGroupValue::TargetEpoch(Some(TargetEpoch { epoch, timestamp_ms: 0 })),
                &mut records,
            );
        }
        self.timers.cancel(&TimerKey::Session(group.id, id.clone()));
        self.append_records(turn, records, Replay::Now, true, completion);
    }

    fn schedule_share_session(&mut self, turn: &Turn<'_>, group: &StrBytes, member: &StrBytes) {
        let timeout_ms = self.share_setting(group, "group.share.session.timeout.ms");
        self.timers.schedule(
            TimerKey::Session(group.clone(), member.clone()),
            turn.now,
            timeout_ms.into(),
            TimerTask::Plain,
        );
    }

    /// Starts the session timers of the share groups that were just loaded from the log.
    pub(in crate::broker::group) fn start_share_member_timers(&mut self, turn: &Turn<'_>) {
        for group in self.timeline.current().clone().share_groups() {
            for member in group.members.iter() {
                self.schedule_share_session(turn, &group.id, &member.id);
            }
        }
    }

    /// Removes a member whose session has expired, if it's in a share group.
    pub(in crate::broker::group) fn expire_share_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: &StrBytes,
        member: &StrBytes,
    ) {
        if let Some(group) = self.timeline.current().share_group(group).filter(|group| group.member(member).is_some()) {
            self.remove_share_member(turn, group.clone(), member, Removal::SessionExpired, Completion::Nothing);
        }
    }
}

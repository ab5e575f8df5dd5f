//! Handles ConsumerGroupHeartbeat, which members use to join, stay in, and leave a group and to get their assignment
//! (KIP-848).
//!
//! Unless the member is leaving, each heartbeat goes through the same steps (Kafka's
//! `GroupMetadataManager.consumerGroupHeartbeat`):
//!
//! 1. Find or create the member, and check its epoch.
//! 2. Update its subscription, and bump the group epoch if the group's subscriptions or topics changed.
//! 3. Compute a new target assignment if the current one is behind the group epoch.
//! 4. Move this member, and no other, one step toward its target.
//! 5. Append the records from these steps, and respond once they're committed.
//!
//! In a stable group, steps 2 to 4 change nothing, so a heartbeat only restarts the session timer. Both sides omit
//! what hasn't changed: a null field in a request keeps its value, and a null assignment in a response does too.

use super::draft::Draft;
use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use super::partitions::Partitions;
use super::rejection::GroupRejection;
use crate::base::{member_name, uuid_text};
use crate::broker::group::effect::{Effect, GroupEvent, GroupResponse, Removal, RequestContext, Turn};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::Completion;
use crate::machine::logging::log;
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;
use crate::wire::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use crate::wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
use crate::wire::{ErrorCode, StrBytes};
use std::sync::Arc;

/// The member epoch that means "leave the group."
pub(super) const LEAVE_GROUP_EPOCH: i32 = -1;

/// The member epoch that a static member sends to leave temporarily.
pub(super) const STATIC_LEAVE_EPOCH: i32 = -2;

/// The first version in which clients generate their own member IDs (KIP-1082).
const FIRST_VERSION_WITH_CLIENT_GENERATED_ID: i16 = 1;

/// Builds the error response for a rejected heartbeat.
pub(in crate::broker) fn error_response(error: ErrorCode, message: Option<StrBytes>) -> ConsumerGroupHeartbeatResponse {
    ConsumerGroupHeartbeatResponse::default().with_member_id(None).with_error_code(error.0).with_error_message(message)
}

impl GroupShard {
    /// Handles a ConsumerGroupHeartbeat request.
    pub fn consumer_group_heartbeat(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &ConsumerGroupHeartbeatRequest,
    ) {
        let result = self.check_heartbeat(context.api_version, request).and_then(|()| match request.member_epoch {
            LEAVE_GROUP_EPOCH | STATIC_LEAVE_EPOCH => self.leave_consumer_group(turn, context, request),
            _ => self.join_or_heartbeat(turn, context, request),
        });

        if let Err(rejection) = result {
            let response = GroupResponse::ConsumerHeartbeat(error_response(rejection.error, rejection.message()));
            turn.push(Effect::Respond { request: context.token, response });
        }
    }

    /// Validates the parts of a heartbeat that don't depend on the group.
    fn check_heartbeat(&self, version: i16, request: &ConsumerGroupHeartbeatRequest) -> Result<(), GroupRejection> {
        let invalid = |message: &str| Err(GroupRejection::new(ErrorCode::INVALID_REQUEST, message));
        let is_blank = |text: &str| text.trim().is_empty();
        let epoch = request.member_epoch;

        let needs_id = version >= FIRST_VERSION_WITH_CLIENT_GENERATED_ID || epoch > 0 || epoch == LEAVE_GROUP_EPOCH;
        if needs_id && is_blank(&request.member_id) {
            return invalid("MemberId can't be empty.");
        }
        if is_blank(&request.group_id) {
            return invalid("GroupId can't be empty.");
        }
        if request.instance_id.as_deref().is_some_and(is_blank) {
            return invalid("InstanceId can't be empty.");
        }
        if request.rack_id.as_deref().is_some_and(is_blank) {
            return invalid("RackId can't be empty.");
        }

        // A joining member has no earlier values to fall back on, and it can't own any partitions yet.
        match epoch {
            0 if request.rebalance_timeout_ms == -1 => {
                return invalid("RebalanceTimeoutMs must be provided in first request.");
            }
            0 if request.topic_partitions.as_ref().is_none_or(|owned| !owned.is_empty()) => {
                return invalid("TopicPartitions must be empty when (re-)joining.");
            }
            0 if request.subscribed_topic_names.is_none() && request.subscribed_topic_regex.is_none() => {
                let message = "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
                return invalid(message);
            }
            STATIC_LEAVE_EPOCH if request.instance_id.is_none() => return invalid("InstanceId can't be null."),
            ..STATIC_LEAVE_EPOCH => return invalid("MemberEpoch is invalid."),
            _ => {}
        }

        let assignors = &self.config.consumer.assignors;
        match &request.server_assignor {
            Some(requested) if !assignors.iter().any(|assignor| assignor.name == &**requested) => {
                let supported: Vec<&str> = assignors.iter().map(|assignor| assignor.name).collect();
                let supported = supported.join(", ");
                let message = format!("ServerAssignor {requested} is not supported. Supported assignors: {supported}.");
                Err(GroupRejection::new(ErrorCode::UNSUPPORTED_ASSIGNOR, message))
            }
            _ => Ok(()),
        }
    }

    /// Handles a consumer group heartbeat (KIP-848): adds or updates the member, and reconciles its assignment.
    fn join_or_heartbeat(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<(), GroupRejection> {
        let is_joining = request.member_epoch == 0;
        let mut draft = self.start_draft(turn, &request.group_id, is_joining)?;
        self.check_group_size(&draft.group, &request.member_id)?;

        // Only a version 0 client can join without an ID. Later clients generate their own, so a retried join doesn't
        // create a second member (KIP-1082).
        let member_id = match request.member_id.is_empty() {
            true => StrBytes::from_string(uuid_text(turn.random.member_uuid())),
            false => request.member_id.clone(),
        };
        let owned = request.topic_partitions.as_deref();
        let joined_event = join_event(&draft.group, &member_id, context, request.instance_id.as_ref());
        let member = match &request.instance_id {
            None => dynamic_member(&draft.group, &member_id, is_joining)?,
            Some(instance) => static_member(&mut draft, &member_id, instance, is_joining, false)?,
        };
        check_epoch(&member, request.member_epoch, owned)?;

        let updated = updated_member(&member, context, request);
        let bump_epoch = self.update_subscription(turn, &mut draft, &member, &updated)?;
        self.maybe_bump_group_epoch(turn, &mut draft, bump_epoch);
        let target_event = self.update_target_assignment(&mut draft)?;
        let updated = self.reconcile(turn, &mut draft, &updated, owned)?;

        // The request can no longer be rejected, so it's safe to log the join and restart the session timer.
        if let Some(GroupEvent::Joined { group, instance: None, .. }) = &joined_event {
            log!(
                turn,
                Info,
                GROUP_METADATA,
                "[GroupId {}] Member {} joins the consumer group using the consumer protocol.",
                group,
                member_id
            );
        }
        if let Some(GroupEvent::Targeted { group, epoch, .. }) = &target_event {
            log!(
                turn,
                Info,
                GROUP_METADATA,
                "[GroupId {}] Computed a new target assignment for epoch {} with '{}' assignor in 0ms.",
                group,
                epoch,
                self.assignor_of(&draft.group).name
            );
        }
        for event in joined_event.into_iter().chain(target_event) {
            turn.push(Effect::Event(event));
        }

        let group_id = draft.group.group_id.clone();
        self.schedule_session(turn, &group_id, &updated);

        // A client sends every field after an error or a timeout. It may have missed a response, so resend its
        // assignment even if nothing changed.
        let is_full_request = request.rebalance_timeout_ms != -1
            && (request.subscribed_topic_names.is_some() || request.subscribed_topic_regex.is_some())
            && request.topic_partitions.is_some();
        let sends_assignment = is_joining || is_full_request || member.assigned != updated.assigned;
        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(updated.member_id.clone()))
            .with_member_epoch(updated.epoch)
            .with_heartbeat_interval_ms(self.heartbeat_interval_ms(&group_id))
            .with_assignment(sends_assignment.then(|| to_assignment(&updated.assigned)));

        // The response waits for the commit, so the member never acts on an assignment that a failover could lose.
        let (records, replay) = draft.finish();
        let completion = Completion::Respond(context.token, GroupResponse::ConsumerHeartbeat(response));
        self.append_records(turn, records, replay, true, completion);
        Ok(())
    }

    /// Removes a member that leaves the group. A static member can keep its partitions until its session expires.
    fn leave_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<(), GroupRejection> {
        let group = self.require_consumer_group(&request.group_id)?;
        let member = require_identified_member(&group, &request.member_id, request.instance_id.as_ref())?;

        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(member.member_id.clone()))
            .with_member_epoch(request.member_epoch);
        let response = GroupResponse::ConsumerHeartbeat(response);

        if request.instance_id.is_some() && request.member_epoch == STATIC_LEAVE_EPOCH {
            // Keep the session running, so a member with the same instance ID can take over before it expires.
            let departed =
                ConsumerMember { epoch: STATIC_LEAVE_EPOCH, revoking: Partitions::default(), ..member.clone() };
            let records = vec![departed.assignment_record(&group.group_id)];
            self.append_and_respond(turn, records, context.token, response);
            return Ok(());
        }

        let members = vec![member.member_id.clone()];
        let completion = Completion::Respond(context.token, response);
        log!(turn, Info, GROUP_METADATA, "[GroupId {}] Member {} left the consumer group.", group.group_id, members[0]);
        self.fence_members(turn, &group, &members, Removal::Left, completion);
        Ok(())
    }

    /// Returns an existing consumer group, or fails with GROUP_ID_NOT_FOUND.
    pub(super) fn require_consumer_group(&self, group_id: &StrBytes) -> Result<Arc<ConsumerGroup>, GroupRejection> {
        let snapshot = self.timeline.current();
        if let Some(group) = snapshot.consumer_group(group_id) {
            return Ok(group.clone());
        }
        let message = match snapshot.has_group(group_id) {
            true => format!("Group {group_id} is not a consumer group."),
            false => format!("Group {group_id} not found."),
        };
        Err(GroupRejection::new(ErrorCode::GROUP_ID_NOT_FOUND, message))
    }

    /// Starts a draft of the group that a heartbeat applies to. A joining member creates the group if it's missing, or
    /// upgrades it if it's a classic group.
    fn start_draft(
        &mut self,
        turn: &mut Turn<'_>,
        group_id: &StrBytes,
        is_joining: bool,
    ) -> Result<Draft, GroupRejection> {
        let snapshot = self.timeline.current();
        if let Some(group) = snapshot.consumer_group(group_id) {
            return Ok(Draft::new(ConsumerGroup::clone(group)));
        }

        match snapshot.group(group_id) {
            Some(classic) if is_joining => self.upgrade_to_consumer_group(turn, classic),
            None if is_joining && !snapshot.has_group(group_id) => Ok(Draft::new(ConsumerGroup::new(group_id.clone()))),
            _ if snapshot.has_group(group_id) => {
                let message = format!("Group {group_id} is not a consumer group.");
                Err(GroupRejection::new(ErrorCode::GROUP_ID_NOT_FOUND, message))
            }
            _ => {
                let message = format!("Consumer group {group_id} not found.");
                Err(GroupRejection::new(ErrorCode::GROUP_ID_NOT_FOUND, message))
            }
        }
    }

    /// Rejects a new member if the group is full. Existing members always pass.
    pub(super) fn check_group_size(&self, group: &ConsumerGroup, member_id: &StrBytes) -> Result<(), GroupRejection> {
        let max_size = self.config.consumer.max_size;
        if (group.members().len() as i64) < i64::from(max_size) || group.member(member_id).is_some() {
            return Ok(());
        }

        let message = format!("The consumer group has reached its maximum capacity of {max_size} members.");
        Err(GroupRejection::new(ErrorCode::GROUP_MAX_SIZE_REACHED, message))
    }

    /// Restarts a member's session timer.
    pub(super) fn schedule_session(&mut self, turn: &Turn<'_>, group_id: &StrBytes, member: &ConsumerMember) {
        // A classic member chooses its own timeout. For the others, the group's config overrides the broker's.
        let group_override = self.image.group_config(group_id, "consumer.session.timeout.ms");
        let timeout_ms =
            member.classic_session_timeout_ms().or(group_override).unwrap_or(self.config.consumer.session_timeout_ms);
        let key = TimerKey::Session(group_id.clone(), member.member_id.clone());
        self.timers.schedule(key, turn.now, timeout_ms.into(), TimerTask::Plain);
    }

    /// Returns how often the group's members should send a heartbeat.
    fn heartbeat_interval_ms(&self, group_id: &StrBytes) -> i32 {
        let group_override = self.image.group_config(group_id, "consumer.heartbeat.interval.ms");
        group_override.unwrap_or(self.config.consumer.heartbeat_interval_ms)
    }
}

/// Returns the event to report for a joining member, or `None` if its ID is already in the group.
pub(super) fn join_event(
    group: &ConsumerGroup,
    member_id: &StrBytes,
    context: &RequestContext,
    instance: Option<&StrBytes>,
) -> Option<GroupEvent> {
    if group.member(member_id).is_some() {
        return None;
    }

    let group_id = group.group_id.clone();
    let member_id = StrBytes::from_string(member_name::of(&context.client_id, member_id));
    let replaced = instance.and_then(|instance| Some((instance.clone(), group.static_member(instance)?)));
    Some(match replaced {
        Some((instance, old)) => GroupEvent::Replaced { group: group_id, instance, old_id: old.label(), member_id },
        None => GroupEvent::Joined { group: group_id, member_id, instance: instance.cloned() },
    })
}

/// Looks up a dynamic member, or creates one if it's joining.
pub(super) fn dynamic_member(
    group: &ConsumerGroup,
    member_id: &StrBytes,
    is_joining: bool,
) -> Result<ConsumerMember, GroupRejection> {
    match require_member(group, member_id) {
        Err(_) if is_joining => Ok(ConsumerMember::new(member_id.clone())),
        member => member.cloned(),
    }
}

/// Looks up a static member by instance ID. A joining member replaces the existing one. If both use the consumer
/// protocol, the existing one must have left first.
pub(super) fn static_member(
    draft: &mut Draft,
    member_id: &StrBytes,
    instance: &StrBytes,
    is_joining: bool,
    is_classic: bool,
) -> Result<ConsumerMember, GroupRejection> {
    let Some(existing) = draft.group.static_member(instance) else {
        return match is_joining {
            true => dynamic_member(&draft.group, member_id, true),
            false => Err(unknown_instance(instance)),
        };
    };

    if !is_joining {
        check_instance(existing, member_id, instance)?;
        return Ok(existing.clone());
    }

    // A member that hasn't left may still be consuming its partitions, so the newcomer is rejected. A classic group
    // fences the old member instead.
    let old_id = existing.member_id.clone();
    if !is_classic && !existing.is_classic() && existing.epoch != STATIC_LEAVE_EPOCH {
        let message = format!(
            "Static member {member_id} with instance id {instance} cannot join the group because the instance id is \
             owned by {old_id} member."
        );
        return Err(GroupRejection::new(ErrorCode::UNRELEASED_INSTANCE_ID, message));
    }

    Ok(draft.replace(&old_id, member_id.clone()))
}

/// Looks up a member, or fails with UNKNOWN_MEMBER_ID.
pub(super) fn require_member<'a>(
    group: &'a ConsumerGroup,
    member_id: &StrBytes,
) -> Result<&'a ConsumerMember, GroupRejection> {
    let unknown = || format!("Member {member_id} is not a member of group {}.", group.group_id);
    group.member(member_id).ok_or_else(|| GroupRejection::new(ErrorCode::UNKNOWN_MEMBER_ID, unknown()))
}

/// Looks up the member that a request identifies, checking its instance ID if it has one.
pub(super) fn require_identified_member<'a>(
    group: &'a ConsumerGroup,
    member_id: &StrBytes,
    instance: Option<&StrBytes>,
) -> Result<&'a ConsumerMember, GroupRejection> {
    let Some(instance) = instance else { return require_member(group, member_id) };
    let member = group.static_member(instance).ok_or_else(|| unknown_instance(instance))?;
    check_instance(member, member_id, instance)?;
    Ok(member)
}

pub(super) fn unknown_instance(instance: &StrBytes) -> GroupRejection {
    GroupRejection::new(ErrorCode::UNKNOWN_MEMBER_ID, format!("Instance id {instance} is unknown."))
}

/// Checks that the instance ID belongs to `member_id`.
pub(super) fn check_instance(
    existing: &ConsumerMember,
    member_id: &StrBytes,
    instance: &StrBytes,
) -> Result<(), GroupRejection> {
    if existing.member_id == *member_id {
        return Ok(());
    }

    let other = &existing.member_id;
    let message = format!("Static member {member_id} with instance id {instance} was fenced by member {other}.");
    Err(GroupRejection::new(ErrorCode::FENCED_INSTANCE_ID, message))
}

/// Checks a member's epoch against the coordinator's. The previous epoch is also accepted if the member only owns
/// partitions assigned to it, because it may have missed a response.
fn check_epoch(member: &ConsumerMember, epoch: i32, owned: Option<&[Owned]>) -> Result<(), GroupRejection> {
    let is_assigned = |topic: &Owned| topic.partitions.iter().all(|p| member.assigned.contains(topic.topic_id, *p));
    let missed_response = epoch < member.epoch
        && epoch == member.previous_epoch
        && owned.is_some_and(|owned| owned.iter().all(is_assigned));
    if epoch == member.epoch || missed_response {
        return Ok(());
    }

    let comparison = if epoch > member.epoch { "greater" } else { "smaller" };
    let current_epoch = member.epoch;
    let message = format!(
        "The consumer group member has a {comparison} member epoch ({epoch}) than the one known by the group \
         coordinator ({current_epoch}). The member must abandon all its partitions and rejoin."
    );
    Err(GroupRejection::new(ErrorCode::FENCED_MEMBER_EPOCH, message))
}

/// Returns the member as updated by a heartbeat. Fields that the heartbeat omits keep their values.
fn updated_member(
    member: &ConsumerMember,
    context: &RequestContext,
    request: &ConsumerGroupHeartbeatRequest,
) -> ConsumerMember {
    let timeout_ms = request.rebalance_timeout_ms;
    ConsumerMember {
        instance: request.instance_id.clone().or_else(|| member.instance.clone()),
        rack: request.rack_id.clone().or_else(|| member.rack.clone()),
        rebalance_timeout_ms: if timeout_ms == -1 { member.rebalance_timeout_ms } else { timeout_ms },
        assignor: request.server_assignor.clone().or_else(|| member.assignor.clone()),
        topics: match &request.subscribed_topic_names {
            Some(names) => Arc::new(names.iter().map(|name| name.0.clone()).collect()),
            None => member.topics.clone(),
        },
        regex: request.subscribed_topic_regex.clone().unwrap_or_else(|| member.regex.clone()),
        client_id: context.client_id.clone(),
        client_host: context.client_host.clone(),
        classic: None,
        ..member.clone()
    }
}

fn to_assignment(partitions: &Partitions) -> Assignment {
    let topics = partitions.iter().map(|(topic, partitions)| {
        TopicPartitions::default().with_topic_id(topic).with_partitions(partitions.iter().copied().collect())
    });
    Assignment::default().with_topic_partitions(topics.collect())
}

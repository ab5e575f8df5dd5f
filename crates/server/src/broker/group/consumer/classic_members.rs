//! Serves classic-protocol members of a consumer group during a rolling client upgrade (KIP-848).
//!
//! The coordinator reconciles these members like any other, and translates their requests:
//!
//! | Request | Meaning in a consumer group |
//! |---|---|
//! | JoinGroup | Reports the subscription and owned partitions, and takes one reconciliation step. |
//! | SyncGroup | Returns the member's current assignment, which a JoinGroup response has no field for. |
//! | Heartbeat | Extends the session. Returns REBALANCE_IN_PROGRESS when the member needs another step. |
//!
//! The generation ID is the member epoch. No member is the group leader, because the coordinator computes the
//! assignment, and no request waits for other members. A member that doesn't rejoin or sync within its rebalance
//! timeout is removed.

use super::draft::Draft;
use super::group::ConsumerGroup;
use super::heartbeat::{
    check_instance, dynamic_member, join_event, require_identified_member, require_member, static_member,
    unknown_instance,
};
use super::member::{ConsumerMember, MemberState};
use super::rejection::GroupRejection;
use crate::base::{SortedSet, TopicPartition, uuid_text};
use crate::broker::group::classic::CONSUMER;
use crate::broker::group::effect::{Effect, GroupResponse, Removal, RequestContext, Turn};
use crate::broker::group::member::ParkedRequest;
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::{Completion, Replay};
use crate::broker::group::{join, sync};
use crate::wire::consumer_protocol::{Assignment, Subscription};
use crate::wire::group_records::{ClassicMemberMetadata, ClassicProtocol};
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use crate::wire::messages::leave_group_request::MemberIdentity;
use crate::wire::messages::{
    HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, SyncGroupRequest, SyncGroupResponse,
};
use crate::wire::{ErrorCode, StrBytes};
use std::sync::Arc;

/// A JoinGroup or SyncGroup response that is waiting for its write to be committed.
#[derive(Clone, Debug)]
pub(in crate::broker::group) struct PendingClassicResponse {
    parked: ParkedRequest,
    group_id: StrBytes,
    member: ConsumerMember,
    /// `false` if this request downgraded the group to a classic group.
    is_consumer_group: bool,
    response: JoinOrSync,
}

#[derive(Clone, Debug)]
enum JoinOrSync {
    Join(JoinGroupResponse),
    Sync(SyncGroupResponse),
}

impl GroupShard {
    /// Handles a JoinGroup for a non-empty consumer group.
    pub(in crate::broker::group) fn join_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        parked: ParkedRequest,
        context: &RequestContext,
        request: &JoinGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) {
        if let Err(rejection) = self.try_join(turn, parked, context, request, group) {
            self.respond_to_join(turn, Some(parked), join::error_response("", rejection.error));
        }
    }

    /// Takes a classic member through the same steps as a ConsumerGroupHeartbeat.
    fn try_join(
        &mut self,
        turn: &mut Turn<'_>,
        parked: ParkedRequest,
        context: &RequestContext,
        request: &JoinGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) -> Result<(), GroupRejection> {
        let is_new = request.member_id.is_empty();
        let member_id = match is_new {
            true => StrBytes::from_string(uuid_text(turn.random.member_uuid())),
            false => request.member_id.clone(),
        };

        self.check_group_size(group, &member_id)?;
        // The classic members need a common protocol in case the group is downgraded.
        if !group.supports(&request.protocol_type, request.protocols.iter().map(|protocol| &protocol.name)) {
            let message = format!("Member {member_id}'s protocols are not supported.");
            return Err(GroupRejection::new(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, message));
        }

        // The ID isn't stored as pending, because a dynamic member can join a consumer group with any ID.
        let instance = request.group_instance_id.as_ref();
        if is_new && instance.is_none() && context.api_version >= join::FIRST_VERSION_REQUIRING_MEMBER_ID {
            let response = join::error_response(&member_id, ErrorCode::MEMBER_ID_REQUIRED);
            self.respond_to_join(turn, Some(parked), response);
            return Ok(());
        }

        let mut draft = Draft::new(ConsumerGroup::clone(group));
        let join_event = join_event(group, &member_id, context, instance);
        let member = match instance {
            None => dynamic_member(group, &member_id, true)?,
            Some(instance) => static_member(&mut draft, &member_id, instance, is_new, true)?,
        };

        // If this member replaces the last one that uses the consumer protocol, the group can become classic again.
        let replaced = instance.and_then(|instance| group.static_member(instance));
        let downgrades = replaced.is_some_and(|old| {
            !old.is_classic() && self.should_downgrade(group, std::slice::from_ref(&old.member_id), 1)
        });

        let (updated, subscription) = updated_member(&member, context, request)?;
        let bump_epoch = self.update_subscription(turn, &mut draft, &member, &updated)?;
        self.maybe_bump_group_epoch(turn, &mut draft, bump_epoch);

        let owned = self.owned_by_topic_id(&subscription.owned_partitions);
        let mut target_event = None;
        let updated = if downgrades {
            // If the subscription changed, skip reconciliation, because the classic group will rebalance anyway.
            let updated = if bump_epoch { updated } else { self.reconcile(turn, &mut draft, &updated, Some(&owned))? };
            self.downgrade_after_replacement(turn, &mut draft, bump_epoch);
            updated
        } else {
            target_event = self.update_target_assignment(&mut draft)?;
            self.reconcile(turn, &mut draft, &updated, Some(&owned))?
        };
        for event in join_event.into_iter().chain(target_event) {
            turn.push(Effect::Event(event));
        }

        // The response names no leader, so the client sends SyncGroup without computing an assignment.
        let response = JoinGroupResponse::default()
            .with_member_id(updated.member_id.clone())
            .with_generation_id(updated.epoch)
            .with_protocol_type(Some(StrBytes::from_static_str(CONSUMER)))
            .with_protocol_name(request.protocols.first().map(|protocol| protocol.name.clone()));

        // A downgrade has already replaced the group, so the draft must not be stored.
        let (records, replay) = draft.finish();
        let replay = if downgrades { Replay::Skip } else { replay };
        let pending = PendingClassicResponse {
            parked,
            group_id: group.group_id.clone(),
            member: updated,
            is_consumer_group: !downgrades,
            response: JoinOrSync::Join(response),
        };
        self.append_records(turn, records, replay, true, Completion::ClassicMember(Box::new(pending)));
        Ok(())
    }

    /// Handles a SyncGroup for a consumer group.
    pub(in crate::broker::group) fn sync_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        parked: ParkedRequest,
        request: &SyncGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) {
        let member = match self.check_sync(turn, request, group) {
            Ok(member) => member,
            Err(rejection) => return self.respond_to_sync(turn, Some(parked), sync::error_response(rejection.error)),
        };

        let classic = member.classic.as_ref().expect("the member uses the classic protocol");
        // Encode the assignment with the same version as the member's subscription.
        let version =
            classic.supported_protocols.first().map_or(0, |protocol| subscription_version(&protocol.metadata));
        let response = SyncGroupResponse::default()
            .with_protocol_type(request.protocol_type.clone())
            .with_protocol_name(request.protocol_name.clone())
            .with_assignment(self.classic_assignment(&member.assigned).encode(version));

        let pending = PendingClassicResponse {
            parked,
            group_id: group.group_id.clone(),
            member,
            is_consumer_group: true,
            response: JoinOrSync::Sync(response),
        };
        self.append_records(turn, Vec::new(), Replay::Now, true, Completion::ClassicMember(Box::new(pending)));
    }

    /// Converts partitions to a classic assignment, which uses topic names instead of IDs.
    pub(super) fn classic_assignment(&self, partitions: &super::partitions::Partitions) -> Assignment {
        let with_topic_name = |(topic, index)| Some(TopicPartition::new(&*self.image.topic_name(topic)?, index));
        Assignment { partitions: partitions.each().filter_map(with_topic_name).collect(), user_data: None }
    }

    /// Validates a SyncGroup and returns its member. Tells the member to rejoin if the group has moved on since it
    /// joined.
    fn check_sync(
        &mut self,
        turn: &Turn<'_>,
        request: &SyncGroupRequest,
        group: &ConsumerGroup,
    ) -> Result<ConsumerMember, GroupRejection> {
        let reject = |error| Err(GroupRejection::new(error, ""));
        let member = classic_member(group, &request.member_id, request.group_instance_id.as_ref())?;
        if member.epoch != request.generation_id {
            return reject(ErrorCode::ILLEGAL_GENERATION);
        }

        let protocol = member.classic.iter().flat_map(|classic| &classic.supported_protocols).next();
        let is_other_type = request.protocol_type.as_deref().is_some_and(|requested| requested != CONSUMER);
        let is_other_name = request
            .protocol_name
            .as_ref()
            .is_some_and(|requested| protocol.is_none_or(|protocol| protocol.name != *requested));
        if is_other_type || is_other_name {
            return reject(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }

        // A member with partitions to revoke has already rejoined for this rebalance.
        if group.epoch > member.epoch && member.state != MemberState::UnrevokedPartitions {
            self.schedule_join_timeout(turn, &group.group_id, member);
            return reject(ErrorCode::REBALANCE_IN_PROGRESS);
        }
        Ok(member.clone())
    }

    /// Responds to a JoinGroup or SyncGroup once its write is committed or has failed.
    pub(in crate::broker::group) fn complete_classic_member(
        &mut self,
        turn: &mut Turn<'_>,
        pending: PendingClassicResponse,
        result: Result<(), ErrorCode>,
    ) {
        let PendingClassicResponse { parked, group_id, member, is_consumer_group, response } = pending;
        let member_id = &member.member_id;

        match (response, result) {
            (JoinOrSync::Join(_), Err(error)) => self.fail_join(turn, parked, error),
            (JoinOrSync::Sync(_), Err(error)) => {
                let error = crate::broker::group::writes::response_error(error);
                self.respond_to_sync(turn, Some(parked), sync::error_response(error));
            }
            (JoinOrSync::Join(response), Ok(())) => {
                self.timers.cancel(&TimerKey::ClassicJoin(group_id.clone(), member_id.clone()));
                if is_consumer_group {
                    self.schedule_session(turn, &group_id, &member);
                    let key = TimerKey::ClassicSync(group_id.clone(), member_id.clone());
                    self.timers.schedule(key, turn.now, member.rebalance_timeout_ms.into(), TimerTask::Plain);
                }
                self.respond_to_join(turn, Some(parked), response);
            }
            (JoinOrSync::Sync(response), Ok(())) => {
                self.timers.cancel(&TimerKey::ClassicSync(group_id.clone(), member_id.clone()));
                self.schedule_session(turn, &group_id, &member);
                self.respond_to_sync(turn, Some(parked), response);
            }
        }
    }

    /// Handles a Heartbeat for a consumer group. Tells the member to rejoin if there is a new epoch, it has partitions
    /// to revoke, or the partitions it was waiting for have been released.
    pub(in crate::broker::group) fn classic_member_heartbeat(
        &mut self,
        turn: &Turn<'_>,
        request: &HeartbeatRequest,
        group: &ConsumerGroup,
    ) -> Result<ErrorCode, ErrorCode> {
        let member = classic_member(group, &request.member_id, request.group_instance_id.as_ref());
        let member = member.map_err(|rejection| rejection.error)?;
        if member.epoch != request.generation_id {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }

        self.schedule_session(turn, &group.group_id, member);

        let must_rejoin = member.epoch < group.epoch
            || member.state == MemberState::UnrevokedPartitions
            || member.state == MemberState::UnreleasedPartitions && !group.is_waiting_for_release(member);
        if !must_rejoin {
            return Ok(ErrorCode::NONE);
        }

        self.schedule_join_timeout(turn, &group.group_id, member);
        Ok(ErrorCode::REBALANCE_IN_PROGRESS)
    }

    /// Gives a member its rebalance timeout to rejoin. Telling it to rejoin again doesn't restart the timer.
    fn schedule_join_timeout(&mut self, turn: &Turn<'_>, group_id: &StrBytes, member: &ConsumerMember) {
        let key = TimerKey::ClassicJoin(group_id.clone(), member.member_id.clone());
        if self.timers.countdown(&key).is_none() {
            self.timers.schedule(key, turn.now, member.rebalance_timeout_ms.into(), TimerTask::Plain);
        }
    }

    /// Handles a LeaveGroup for a consumer group. It can also remove consumer-protocol members.
    pub(in crate::broker::group) fn leave_consumer_group_classic(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        members: &[MemberIdentity],
        respond: impl FnOnce(Vec<Result<(), ErrorCode>>) -> GroupResponse,
        group: &Arc<ConsumerGroup>,
    ) {
        let mut removed = SortedSet::new();
        let mut results = Vec::new();
        for leaving in members {
            let found = match &leaving.group_instance_id {
                None => require_member(group, &leaving.member_id),
                Some(instance) => {
                    let member = group.static_member(instance).ok_or_else(|| unknown_instance(instance));
                    // An admin client sends only the instance ID.
                    let check_member_id = |member: &ConsumerMember| match leaving.member_id.is_empty() {
                        true => Ok(()),
                        false => check_instance(member, &leaving.member_id, instance),
                    };
                    member.and_then(|member| check_member_id(member).map(|()| member))
                }
            };
            results.push(match found {
                Ok(member) => {
                    removed.insert(member.member_id.clone());
                    Ok(())
                }
                Err(rejection) => Err(rejection.error),
            });
        }

        let completion = Completion::Respond(context.token, respond(results));
        let removed: Vec<StrBytes> = removed.into_iter().collect();
        self.fence_members(turn, group, &removed, Removal::Left, completion);
    }

    /// Converts a member's owned partitions from topic names to topic IDs.
    fn owned_by_topic_id(&self, partitions: &[TopicPartition]) -> Vec<TopicPartitions> {
        let owned = partitions.iter().filter_map(|tp| {
            let topic = self.image.topic(&tp.topic)?;
            Some(TopicPartitions::default().with_topic_id(topic.id).with_partitions(vec![tp.partition]))
        });
        owned.collect()
    }
}

/// Returns the version of a classic member's encoded subscription. Its assignment must use the same version.
pub(super) fn subscription_version(subscription: &[u8]) -> i16 {
    subscription.get(..2).map_or(0, |version| i16::from_be_bytes([version[0], version[1]]).max(0))
}

/// Looks up the member that a request identifies, and checks that it uses the classic protocol.
fn classic_member<'a>(
    group: &'a ConsumerGroup,
    member_id: &StrBytes,
    instance: Option<&StrBytes>,
) -> Result<&'a ConsumerMember, GroupRejection> {
    let member = require_identified_member(group, member_id, instance)?;
    match member.is_classic() {
        true => Ok(member),
        false => {
            let message = format!("Member {member_id} does not use the classic protocol.");
            Err(GroupRejection::new(ErrorCode::UNKNOWN_MEMBER_ID, message))
        }
    }
}

/// Returns the member as updated by a JoinGroup, along with its decoded subscription.
fn updated_member(
    member: &ConsumerMember,
    context: &RequestContext,
    request: &JoinGroupRequest,
) -> Result<(ConsumerMember, Subscription), GroupRejection> {
    let protocol = request.protocols.first().expect("the request has a protocol that the group supports");
    let subscription = Subscription::decode(&protocol.metadata).map_err(|_| {
        let message = "Malformed embedded consumer protocol in subscription deserialization.";
        GroupRejection::new(ErrorCode::UNKNOWN_SERVER_ERROR, message)
    })?;

    let text = |text: &Arc<str>| StrBytes::from_string(text.to_string());
    let protocols = request
        .protocols
        .iter()
        .map(|protocol| ClassicProtocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });

    // JoinGroup v0 has no rebalance timeout, so the session timeout is used for both.
    let timeout_ms = if context.api_version == 0 { request.session_timeout_ms } else { request.rebalance_timeout_ms };

    let updated = ConsumerMember {
        instance: request.group_instance_id.clone().or_else(|| member.instance.clone()),
        rack: subscription.rack_id.as_ref().map(text).or_else(|| member.rack.clone()),
        rebalance_timeout_ms: timeout_ms,
        topics: Arc::new(subscription.topics.iter().map(text).collect()),
        client_id: context.client_id.clone(),
        client_host: context.client_host.clone(),
        classic: Some(Arc::new(ClassicMemberMetadata {
            session_timeout_ms: request.session_timeout_ms,
            supported_protocols: protocols.collect(),
        })),
        ..member.clone()
    };
    Ok((updated, subscription))
}

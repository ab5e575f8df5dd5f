//! Members of the classic protocol in a consumer group, while its clients are upgraded one by one (KIP-848). Each takes the
//! assignment that the server has made, by JoinGroup and SyncGroup; a heartbeat tells it to join again when there is more.

use super::draft::Draft;
use super::group::ConsumerGroup;
use super::heartbeat::{
    arrival, check_instance, dynamic_member, known_member, named_member, static_member, unknown_instance,
};
use super::member::{ConsumerMember, MemberState};
use super::refused::Refused;
use crate::base::{SortedSet, TopicPartition, uuid_text};
use crate::broker::group::effect::{Effect, GroupResponse, Removal, RequestContext, Turn};
use crate::broker::group::member::Parked;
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

/// The protocol type of consumers.
const CONSUMER: StrBytes = StrBytes::from_static_str("consumer");

/// A member that joins or syncs, while what it is answered is being written.
#[derive(Clone, Debug)]
pub(in crate::broker::group) struct ClassicAnswer {
    parked: Parked,
    group_id: StrBytes,
    member: ConsumerMember,
    /// Whether the group is a consumer group still.
    is_consumer_group: bool,
    answer: JoinOrSync,
}

#[derive(Clone, Debug)]
enum JoinOrSync {
    Join(JoinGroupResponse),
    Sync(SyncGroupResponse),
}

impl GroupShard {
    /// Serves a JoinGroup to a consumer group that has members.
    pub(in crate::broker::group) fn join_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        parked: Parked,
        context: &RequestContext,
        request: &JoinGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) {
        if let Err(refused) = self.try_to_join(turn, parked, context, request, group) {
            self.answer_join(turn, Some(parked), join::refusal("", refused.error));
        }
    }

    fn try_to_join(
        &mut self,
        turn: &mut Turn<'_>,
        parked: Parked,
        context: &RequestContext,
        request: &JoinGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) -> Result<(), Refused> {
        let is_new = request.member_id.is_empty();
        let member_id = match is_new {
            true => StrBytes::from_string(uuid_text(turn.random.member_uuid())),
            false => request.member_id.clone(),
        };
        self.check_room(group, &member_id)?;
        if !group.supports(&request.protocol_type, request.protocols.iter().map(|protocol| &protocol.name)) {
            let message = format!("Member {member_id}'s protocols are not supported.");
            return Err(Refused::new(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, message));
        }
        let instance = request.group_instance_id.as_ref();
        if is_new && instance.is_none() && context.api_version >= join::FIRST_VERSION_REQUIRING_MEMBER_ID {
            let response = join::refusal(&member_id, ErrorCode::MEMBER_ID_REQUIRED);
            self.answer_join(turn, Some(parked), response);
            return Ok(());
        }
        let mut draft = Draft::new(ConsumerGroup::clone(group));
        let arrival = arrival(group, &member_id, context, instance);
        let member = match instance {
            None => dynamic_member(group, &member_id, true)?,
            Some(instance) => static_member(&mut draft, &member_id, instance, is_new, true)?,
        };
        let replaced = instance.and_then(|instance| group.static_member(instance));
        let downgrades = replaced
            .is_some_and(|old| !old.is_classic() && self.may_downgrade(group, std::slice::from_ref(&old.member_id), 1));
        let (updated, subscription) = said(&member, context, request)?;
        let bump = self.subscribe(turn, &mut draft, &member, &updated)?;
        self.update_epoch(turn, &mut draft, bump);
        let owned = self.owned(&subscription.owned_partitions);
        let mut targeted = None;
        let updated = if downgrades {
            // Where it subscribes to something else, the classic group rebalances anyway.
            let updated = if bump { updated } else { self.reconcile(turn, &mut draft, &updated, Some(&owned))? };
            self.downgrade_with(turn, &mut draft, bump);
            updated
        } else {
            targeted = self.update_target(&mut draft)?;
            self.reconcile(turn, &mut draft, &updated, Some(&owned))?
        };
        arrival.into_iter().chain(targeted).for_each(|event| turn.push(Effect::Event(event)));
        let response = JoinGroupResponse::default()
            .with_member_id(updated.member_id.clone())
            .with_generation_id(updated.epoch)
            .with_protocol_type(Some(CONSUMER))
            .with_protocol_name(request.protocols.first().map(|protocol| protocol.name.clone()));
        let (records, replay) = draft.finish();
        let replay = if downgrades { Replay::Not } else { replay };
        let answer = ClassicAnswer {
            parked,
            group_id: group.group_id.clone(),
            member: updated,
            is_consumer_group: !downgrades,
            answer: JoinOrSync::Join(response),
        };
        self.append_records(turn, records, replay, true, Completion::ClassicMember(Box::new(answer)));
        Ok(())
    }

    /// Serves a SyncGroup to a consumer group.
    pub(in crate::broker::group) fn sync_consumer_group(
        &mut self,
        turn: &mut Turn<'_>,
        parked: Parked,
        request: &SyncGroupRequest,
        group: &Arc<ConsumerGroup>,
    ) {
        let member = match self.check_sync(turn, request, group) {
            Ok(member) => member,
            Err(refused) => return self.answer_sync(turn, Some(parked), sync::refusal(refused.error)),
        };
        let classic = member.classic.as_ref().expect("it speaks the classic protocol");
        // The assignment is written as the member writes its subscription.
        let version = classic.supported_protocols.first().map_or(0, |protocol| version_of(&protocol.metadata));
        let response = SyncGroupResponse::default()
            .with_protocol_type(request.protocol_type.clone())
            .with_protocol_name(request.protocol_name.clone())
            .with_assignment(self.classic_assignment(&member.assigned).encode(version));
        let answer = ClassicAnswer {
            parked,
            group_id: group.group_id.clone(),
            member,
            is_consumer_group: true,
            answer: JoinOrSync::Sync(response),
        };
        self.append_records(turn, Vec::new(), Replay::Now, true, Completion::ClassicMember(Box::new(answer)));
    }

    /// Partitions as the classic protocol names them.
    pub(super) fn classic_assignment(&self, partitions: &super::partitions::Partitions) -> Assignment {
        let named = |(topic, index)| Some(TopicPartition::new(&*self.image.name(topic)?, index));
        Assignment { partitions: partitions.each().filter_map(named).collect(), user_data: None }
    }

    fn check_sync(
        &mut self,
        turn: &Turn<'_>,
        request: &SyncGroupRequest,
        group: &ConsumerGroup,
    ) -> Result<ConsumerMember, Refused> {
        let refuse = |error| Err(Refused::new(error, ""));
        let member = classic_member(group, &request.member_id, request.group_instance_id.as_ref())?;
        if member.epoch != request.generation_id {
            return refuse(ErrorCode::ILLEGAL_GENERATION);
        }
        let protocol = member.classic.iter().flat_map(|classic| &classic.supported_protocols).next();
        let is_other_type = request.protocol_type.as_ref().is_some_and(|named| *named != CONSUMER);
        let is_other_name =
            request.protocol_name.as_ref().is_some_and(|named| protocol.is_none_or(|protocol| protocol.name != *named));
        if is_other_type || is_other_name {
            return refuse(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }
        // One that has to give partitions up has joined for it already.
        if group.epoch > member.epoch && member.state != MemberState::UnrevokedPartitions {
            self.await_join(turn, &group.group_id, member);
            return refuse(ErrorCode::REBALANCE_IN_PROGRESS);
        }
        Ok(member.clone())
    }

    /// What a JoinGroup or SyncGroup came to is in the log, or is not.
    pub(in crate::broker::group) fn complete_classic_member(
        &mut self,
        turn: &mut Turn<'_>,
        answer: ClassicAnswer,
        result: Result<(), ErrorCode>,
    ) {
        let ClassicAnswer { parked, group_id, member, is_consumer_group, answer } = answer;
        let id = (group_id.clone(), member.member_id.clone());
        match (answer, result) {
            (JoinOrSync::Join(_), Err(error)) => self.fail_join(turn, parked, error),
            (JoinOrSync::Sync(_), Err(error)) => {
                let error = crate::broker::group::writes::response_error(error);
                self.answer_sync(turn, Some(parked), sync::refusal(error));
            }
            (JoinOrSync::Join(response), Ok(())) => {
                self.timers.cancel(&TimerKey::ClassicJoin(id.0.clone(), id.1.clone()));
                if is_consumer_group {
                    self.schedule_session(turn, &group_id, &member);
                    let (key, timeout_ms) = (TimerKey::ClassicSync(id.0, id.1), member.rebalance_timeout_ms.into());
                    self.timers.schedule(key, turn.now, timeout_ms, TimerTask::Plain);
                }
                self.answer_join(turn, Some(parked), response);
            }
            (JoinOrSync::Sync(response), Ok(())) => {
                self.timers.cancel(&TimerKey::ClassicSync(id.0, id.1));
                self.schedule_session(turn, &group_id, &member);
                self.answer_sync(turn, Some(parked), response);
            }
        }
    }

    /// A Heartbeat to a consumer group: whether the member has to join again, because there is a new epoch, something to
    /// give up, or something that has become free.
    pub(in crate::broker::group) fn heartbeat_of_classic_member(
        &mut self,
        turn: &Turn<'_>,
        request: &HeartbeatRequest,
        group: &ConsumerGroup,
    ) -> Result<ErrorCode, ErrorCode> {
        let member = classic_member(group, &request.member_id, request.group_instance_id.as_ref());
        let member = member.map_err(|refused| refused.error)?;
        if member.epoch != request.generation_id {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }
        self.schedule_session(turn, &group.group_id, member);
        let has_news = member.epoch < group.epoch
            || member.state == MemberState::UnrevokedPartitions
            || member.state == MemberState::UnreleasedPartitions && !group.waits_for_others(member);
        if !has_news {
            return Ok(ErrorCode::NONE);
        }
        self.await_join(turn, &group.group_id, member);
        Ok(ErrorCode::REBALANCE_IN_PROGRESS)
    }

    /// A member was told to join again: it has its rebalance timeout for it, counted from the first time.
    fn await_join(&mut self, turn: &Turn<'_>, group_id: &StrBytes, member: &ConsumerMember) {
        let key = TimerKey::ClassicJoin(group_id.clone(), member.member_id.clone());
        if self.timers.countdown(&key).is_none() {
            self.timers.schedule(key, turn.now, member.rebalance_timeout_ms.into(), TimerTask::Plain);
        }
    }

    /// A LeaveGroup to a consumer group: also members of the consumer protocol can be sent away by it.
    pub(in crate::broker::group) fn leave_consumer_group_classic(
        &mut self,
        turn: &mut Turn<'_>,
        context: &RequestContext,
        members: &[MemberIdentity],
        respond: impl FnOnce(Vec<Result<(), ErrorCode>>) -> GroupResponse,
        group: &Arc<ConsumerGroup>,
    ) {
        let mut gone = SortedSet::new();
        let mut results = Vec::new();
        for leaving in members {
            let found = match &leaving.group_instance_id {
                None => known_member(group, &leaving.member_id),
                Some(instance) => {
                    let member = group.static_member(instance).ok_or_else(|| unknown_instance(instance));
                    // An operator names the instance alone.
                    let is_named = |member: &ConsumerMember| match leaving.member_id.is_empty() {
                        true => Ok(()),
                        false => check_instance(member, &leaving.member_id, instance),
                    };
                    member.and_then(|member| is_named(member).map(|()| member))
                }
            };
            results.push(match found {
                Ok(member) => {
                    gone.insert(member.member_id.clone());
                    Ok(())
                }
                Err(refused) => Err(refused.error),
            });
        }
        let completion = Completion::Respond(context.token, respond(results));
        let gone: Vec<StrBytes> = gone.into_iter().collect();
        self.fence(turn, group, &gone, Removal::Left, completion);
    }

    /// What a member says that it has, by the topics' ids.
    fn owned(&self, partitions: &[TopicPartition]) -> Vec<TopicPartitions> {
        let owned = partitions.iter().filter_map(|tp| {
            let topic = self.image.topic(&tp.topic)?;
            Some(TopicPartitions::default().with_topic_id(topic.id).with_partitions(vec![tp.partition]))
        });
        owned.collect()
    }
}

/// The version in which a member of the classic protocol has written its subscription: its assignment comes in the same.
pub(super) fn version_of(subscription: &[u8]) -> i16 {
    subscription.get(..2).map_or(0, |version| i16::from_be_bytes([version[0], version[1]]).max(0))
}

/// A member that speaks the classic protocol, as a request names it.
fn classic_member<'a>(
    group: &'a ConsumerGroup,
    member_id: &StrBytes,
    instance: Option<&StrBytes>,
) -> Result<&'a ConsumerMember, Refused> {
    let member = named_member(group, member_id, instance)?;
    match member.is_classic() {
        true => Ok(member),
        false => {
            let message = format!("Member {member_id} does not use the classic protocol.");
            Err(Refused::new(ErrorCode::UNKNOWN_MEMBER_ID, message))
        }
    }
}

/// The member with what a JoinGroup says of it, and its subscription.
fn said(
    member: &ConsumerMember,
    context: &RequestContext,
    request: &JoinGroupRequest,
) -> Result<(ConsumerMember, Subscription), Refused> {
    let protocol = request.protocols.first().expect("it has a protocol that the group supports");
    let subscription = Subscription::decode(&protocol.metadata).map_err(|_| {
        let message = "Malformed embedded consumer protocol in subscription deserialization.";
        Refused::new(ErrorCode::UNKNOWN_SERVER_ERROR, message)
    })?;
    let text = |text: &Arc<str>| StrBytes::from_string(text.to_string());
    let protocols = request
        .protocols
        .iter()
        .map(|protocol| ClassicProtocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });
    // Version 0 has one time for both.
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

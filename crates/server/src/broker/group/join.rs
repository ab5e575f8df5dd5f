//! Handles JoinGroup, the first phase of a classic group's rebalance.
//!
//! What happens depends on who sends the request:
//!
//! | Sender | Result |
//! |---|---|
//! | A new dynamic member | It gets an ID with MEMBER_ID_REQUIRED, and is added when it retries with it (KIP-394). |
//! | A new static member | It's added immediately, because its instance ID already identifies a retry (KIP-345). |
//! | A restarted static member | It takes over its old membership under a new ID, usually without a rebalance. |
//! | An existing member, during PreparingRebalance | It waits for the others. |
//! | An existing member with changed protocols, or a stable group's leader | The group rebalances. |
//! | Any other existing member | It gets the current generation again, because it may have missed the response. |
//!
//! Adding a member always starts a rebalance, unless one is already waiting for members. The request then stays parked
//! until the next generation starts (`rebalance.rs`).

use super::classic::{ClassicGroup, ClassicState, JoinSettings};
use super::effect::{Effect, GroupEvent, RequestContext, Turn};
use super::member::{ClassicMember, ParkedRequest, Protocol, protocols};
use super::shard::GroupShard;
use super::timeline::Incarnation;
use super::timers::{TimerKey, TimerTask};
use super::writes::{Completion, Write, response_error};
use crate::broker::str_bytes;
use crate::machine::logging::log;
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::wire::messages::{JoinGroupRequest, JoinGroupResponse};
use crate::wire::{ErrorCode, StrBytes};
use bytes::Bytes;
use std::sync::Arc;

/// How long a new member's JoinGroup can stay parked (`CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`). The member has no ID
/// for heartbeats yet, and a client that times out and retries would count as a second member.
const NEW_MEMBER_JOIN_TIMEOUT_MS: i64 = 300_000;

/// The first version in which a new member must rejoin with the ID that it's given (KIP-394).
pub(super) const FIRST_VERSION_REQUIRING_MEMBER_ID: i16 = 4;

/// The first JoinGroup version whose response can have a null protocol name.
pub(in crate::broker) const FIRST_JOIN_WITHOUT_PROTOCOL: i16 = 7;

/// The first version in which the leader can be told to skip the assignment (KIP-814).
const FIRST_VERSION_SKIPPING_ASSIGNMENT: i16 = 9;

/// A JoinGroup request that is being handled.
struct JoinAttempt<'a> {
    parked: ParkedRequest,
    context: &'a RequestContext,
    request: &'a JoinGroupRequest,
    protocols: Arc<[Protocol]>,
}

impl JoinAttempt<'_> {
    fn instance(&self) -> Option<&StrBytes> {
        self.request.group_instance_id.as_ref()
    }

    /// Returns the request's protocols and timeouts. Version 0 uses the session timeout as the rebalance timeout.
    fn settings(&self) -> JoinSettings {
        let session_timeout_ms = self.request.session_timeout_ms;
        let rebalance_timeout_ms =
            if self.parked.api_version == 0 { session_timeout_ms } else { self.request.rebalance_timeout_ms };
        JoinSettings { protocols: self.protocols.clone(), rebalance_timeout_ms, session_timeout_ms }
    }

    /// Appends the client's reason for joining to a rebalance reason (KIP-800).
    fn reason(&self, reason: &str) -> String {
        let client = self.request.reason.as_deref().filter(|client| !client.is_empty()).unwrap_or("not provided");
        format!("{reason}; client reason: {client}")
    }

    /// Generates a member ID: the instance ID or `client.id`, followed by a random UUID.
    fn new_member_id(&self, turn: &mut Turn<'_>) -> StrBytes {
        let prefix = self.instance().unwrap_or(&self.context.client_id);
        StrBytes::from_string(format!("{prefix}-{}", turn.random.member_uuid()))
    }
}

/// A static member's rejoin that is waiting for its new ID to be committed.
#[derive(Clone, Debug)]
pub(super) struct StaticRejoin {
    group: Incarnation,
    generation: i32,
    instance: StrBytes,
    old_id: StrBytes,
    new_id: StrBytes,
    old_settings: JoinSettings,
    /// The group leader before the rejoin.
    leader: StrBytes,
    parked: ParkedRequest,
}

/// Builds the error response for a rejected JoinGroup.
pub(super) fn error_response(member_id: &str, error: ErrorCode) -> JoinGroupResponse {
    JoinGroupResponse::default().with_member_id(str_bytes(member_id)).with_error_code(error.0)
}

/// Builds a JoinGroup response for the group's current generation.
pub(super) fn generation_response(group: &ClassicGroup, member_id: &StrBytes) -> JoinGroupResponse {
    JoinGroupResponse::default()
        .with_member_id(member_id.clone())
        .with_generation_id(group.generation())
        .with_protocol_name(group.protocol_name().cloned())
        .with_protocol_type(group.protocol_type().cloned())
        .with_leader(group.leader().cloned().expect("a group with members has a leader"))
}

impl GroupShard {
    /// Handles a JoinGroup request. The response is sent either immediately or when the join phase completes.
    pub fn join_group(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &JoinGroupRequest) {
        let parked = ParkedRequest { token: context.token, api_version: context.api_version };
        self.parked_requests.insert(context.token);

        let timeouts = self.config.min_session_timeout_ms..=self.config.max_session_timeout_ms;
        let error = match request {
            _ if request.group_id.is_empty() => ErrorCode::INVALID_GROUP_ID,
            _ if !timeouts.contains(&request.session_timeout_ms) => ErrorCode::INVALID_SESSION_TIMEOUT,
            _ if self.timeline.current().share_group(&request.group_id).is_some() => {
                ErrorCode::INCONSISTENT_GROUP_PROTOCOL
            }
            _ => {
                let attempt = JoinAttempt { parked, context, request, protocols: protocols(&request.protocols) };
                return self.join_classic_group(turn, &attempt);
            }
        };
        self.respond_to_join(turn, Some(parked), error_response(&request.member_id, error));
    }

    /// Finds or creates the group, and handles the request as a new or an existing member's.
    fn join_classic_group(&mut self, turn: &mut Turn<'_>, attempt: &JoinAttempt<'_>) {
        let group_id = &attempt.request.group_id.0;
        let member_id = &attempt.request.member_id;

        // A consumer group with members serves classic clients itself. An empty one is replaced by a classic group.
        let mut records = Vec::new();
        if let Some(group) = self.timeline.current().consumer_group(group_id).cloned() {
            if group.members().len() != 0 {
                return self.join_consumer_group(turn, attempt.parked, attempt.context, attempt.request, &group);
            }
            if member_id.is_empty() {
                records = group.tombstones();
                self.timeline.remove_consumer_group(group_id);
            }
        }

        let existing = self.timeline.current().group(group_id);
        // Only a first-time join (empty member ID) can create a group.
        let group = match existing {
            Some(group) => group,
            None if member_id.is_empty() => {
                self.timeline.create(ClassicGroup::new(group_id.clone(), Some(turn.now_ms())))
            }
            None => {
                let response = error_response(member_id, ErrorCode::UNKNOWN_MEMBER_ID);
                return self.respond_to_join(turn, Some(attempt.parked), response);
            }
        };

        let write = if !self.has_room_for(group, member_id) {
            self.timeline.group_mut(group).remove(member_id);
            self.respond_now(turn, attempt, error_response("", ErrorCode::GROUP_MAX_SIZE_REACHED))
        } else if member_id.is_empty() {
            self.join_new_member(turn, group, attempt)
        } else {
            self.join_existing_member(turn, group, attempt)
        };

        // A new group must be written to the log before anything that depends on it.
        let new_group = || {
            records.push(self.timeline.group(group).to_empty_record());
            Write { records, completion: Completion::NewGroup(attempt.parked) }
        };
        let write = write.or_else(|| existing.is_none().then(new_group));
        self.append(turn, write);
    }

    /// Responds to a JoinGroup immediately. Always returns `None`, because there is nothing to write.
    fn respond_now(
        &mut self,
        turn: &mut Turn<'_>,
        attempt: &JoinAttempt<'_>,
        response: JoinGroupResponse,
    ) -> Option<Write> {
        self.respond_to_join(turn, Some(attempt.parked), response);
        None
    }

    /// Returns `true` if the group has room for the member. During a rebalance, only members that have already rejoined
    /// count, so if the limit was lowered, the last ones to rejoin are removed.
    fn has_room_for(&self, group: Incarnation, member_id: &StrBytes) -> bool {
        let group = self.timeline.group(group);
        let has_room = |size: usize| (size as i64) < i64::from(self.config.max_size);
        match group.state() {
            ClassicState::Empty => true,
            ClassicState::PreparingRebalance => {
                group.member(member_id).is_some_and(ClassicMember::is_awaiting_join) || has_room(group.awaiting_join())
            }
            ClassicState::CompletingRebalance | ClassicState::Stable => {
                group.member(member_id).is_some() || has_room(group.members().len())
            }
        }
    }

    /// Handles a JoinGroup with no member ID. A dynamic member usually has to retry with one (MEMBER_ID_REQUIRED).
    fn join_new_member(&mut self, turn: &mut Turn<'_>, group: Incarnation, attempt: &JoinAttempt<'_>) -> Option<Write> {
        if !self.timeline.group(group).supports(&attempt.request.protocol_type, &attempt.protocols) {
            return self.respond_now(turn, attempt, error_response("", ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
        }

        // A static member needs no second request. If it retries, its instance ID finds the same membership.
        let member_id = attempt.new_member_id(turn);
        if let Some(instance) = attempt.instance() {
            return match self.timeline.group(group).static_member_id(instance).cloned() {
                Some(old_id) => self.rejoin_static_member(turn, group, attempt, old_id, member_id),
                None => self.add_member(turn, group, attempt, member_id),
            };
        }

        if attempt.parked.api_version < FIRST_VERSION_REQUIRING_MEMBER_ID {
            return self.add_member(turn, group, attempt, member_id);
        }

        // Hand out the ID before parking anything. Otherwise, a client that timed out and retried would add another
        // member each time. The ID expires if the client doesn't use it within its session timeout.
        let group = self.timeline.group_mut(group);
        group.pending_join.insert(member_id.clone());
        let key = TimerKey::Heartbeat(group.group_id().clone(), member_id.clone());
        self.timers.schedule(key, turn.now, attempt.request.session_timeout_ms.into(), TimerTask::Plain);
        self.respond_now(turn, attempt, error_response(&member_id, ErrorCode::MEMBER_ID_REQUIRED))
    }

    /// Handles a JoinGroup with a member ID, which is either a pending member's or an existing member's.
    fn join_existing_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        attempt: &JoinAttempt<'_>,
    ) -> Option<Write> {
        let member_id = &attempt.request.member_id;
        let classic = self.timeline.group(group);
        if !classic.supports(&attempt.request.protocol_type, &attempt.protocols) {
            return self.respond_now(turn, attempt, error_response(member_id, ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
        }

        if classic.pending_join.contains(member_id) {
            // Only dynamic members are issued pending IDs.
            return match attempt.instance() {
                Some(_) => self.respond_now(turn, attempt, error_response("", ErrorCode::UNKNOWN_SERVER_ERROR)),
                None => self.add_member(turn, group, attempt, member_id.clone()),
            };
        }

        if let Err(error) = classic.validate_member(member_id, attempt.instance()) {
            return self.respond_now(turn, attempt, error_response(member_id, error).with_protocol_name(None));
        }
        self.rejoin_member(turn, group, attempt)
    }

    /// Handles an existing member's JoinGroup. Responds with the current generation if nothing changed, and rebalances
    /// otherwise.
    fn rejoin_member(&mut self, turn: &mut Turn<'_>, group: Incarnation, attempt: &JoinAttempt<'_>) -> Option<Write> {
        let member_id = &attempt.request.member_id;
        let classic = self.timeline.group(group);
        let is_leader = classic.is_leader(member_id);
        let is_unchanged = classic.member(member_id).is_some_and(|member| member.protocols == attempt.protocols);
        let state = classic.state().name();

        let reason = match classic.state() {
            ClassicState::PreparingRebalance => format!("Member {member_id} is joining group during {state}"),
            // The member may have missed the response. If it's the leader, it needs the member list again.
            ClassicState::CompletingRebalance if is_unchanged => {
                let members = if is_leader { classic.joined_members() } else { Vec::new() };
                let response = generation_response(classic, member_id).with_members(members);
                return self.respond_now(turn, attempt, response);
            }
            // The assignment also depends on topic metadata, such as partition counts, which the leader watches. So the
            // leader can always trigger a rebalance.
            ClassicState::Stable if is_leader => format!("Leader {member_id} re-joining group during {state}"),
            ClassicState::Stable if is_unchanged => {
                let response = generation_response(classic, member_id);
                return self.respond_now(turn, attempt, response);
            }
            ClassicState::CompletingRebalance | ClassicState::Stable => {
                format!("Updating metadata for member {member_id} during {state}")
            }
            ClassicState::Empty => unreachable!("an empty group has no members"),
        };

        self.timeline.group_mut(group).update_member(member_id, attempt.settings(), Some(attempt.parked));
        self.prepare_rebalance_or_complete_join(turn, group, attempt.reason(&reason))
    }

    /// Adds a new member to a classic group, which triggers a rebalance.
    fn add_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        attempt: &JoinAttempt<'_>,
        member_id: StrBytes,
    ) -> Option<Write> {
        let settings = attempt.settings();
        let member = ClassicMember {
            member_id: member_id.clone(),
            group_instance_id: attempt.instance().cloned(),
            client_id: attempt.context.client_id.clone(),
            client_host: attempt.context.client_host.clone(),
            rebalance_timeout_ms: settings.rebalance_timeout_ms,
            session_timeout_ms: settings.session_timeout_ms,
            protocols: settings.protocols,
            assignment: Bytes::new(),
            awaiting_join: Some(attempt.parked),
            awaiting_sync: None,
            is_new: true,
            insertion_order: 0,
        };

        // A member that arrives during the initial delay extends it, because more may be starting (KIP-134).
        let classic = self.timeline.group_mut(group);
        if classic.state == ClassicState::PreparingRebalance && classic.previous_state == Some(ClassicState::Empty) {
            classic.new_member_added = true;
        }

        classic.add(member, &attempt.request.protocol_type);
        turn.push(Effect::Event(GroupEvent::Joined {
            group: classic.group_id().clone(),
            member_id: member_id.clone(),
            instance: attempt.instance().cloned(),
        }));

        // The member can't send heartbeats until it has joined, so its session timeout doesn't apply yet.
        let key = TimerKey::Heartbeat(classic.group_id().clone(), member_id.clone());
        self.timers.schedule(key, turn.now, NEW_MEMBER_JOIN_TIMEOUT_MS, TimerTask::Plain);

        let instance = attempt.instance().map_or("null", |instance| instance);
        let reason = format!("Adding new member {member_id} with group instance id {instance}");
        self.prepare_rebalance_or_complete_join(turn, group, attempt.reason(&reason))
    }

    /// Handles a static member that rejoins without a member ID. It gets a new ID, and the old one is fenced. If the
    /// group is stable and the selected protocol doesn't change, it keeps its assignment without a rebalance.
    fn rejoin_static_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        attempt: &JoinAttempt<'_>,
        old_id: StrBytes,
        new_id: StrBytes,
    ) -> Option<Write> {
        let instance = attempt.instance().expect("the member is static").clone();
        let leader = self.timeline.group(group).leader().cloned().expect("a group with members has a leader");

        self.replace_static_member(turn, group, &instance, &old_id, &new_id);
        let classic = self.timeline.group_mut(group);
        let old_settings = classic.update_member(&new_id, attempt.settings(), Some(attempt.parked));

        let reason = match classic.state() {
            // Write the new ID to the log before responding. Otherwise, the next coordinator would load the old ID and
            // fence this member.
            ClassicState::Stable if classic.protocol_name == Some(classic.select_protocol()) => {
                let records = vec![classic.to_record(|member| member.assignment.clone())];
                let generation = classic.generation();
                let parked = attempt.parked;
                let rejoin = StaticRejoin { group, generation, instance, old_id, new_id, old_settings, leader, parked };
                return Some(Write { records, completion: Completion::StaticRejoin(Box::new(rejoin)) });
            }
            ClassicState::Stable => format!(
                "Group's selectedProtocol will change because static member {new_id} with instance id {instance} \
                 joined with change of protocol"
            ),
            // The leader may be assigning partitions to the old ID.
            ClassicState::CompletingRebalance => {
                format!("Updating metadata for static member {new_id} with instance id {instance}")
            }
            ClassicState::PreparingRebalance => return self.complete_join_if_all_joined(turn, group),
            ClassicState::Empty => unreachable!("an empty group has no static members"),
        };
        self.prepare_rebalance_or_complete_join(turn, group, attempt.reason(&reason))
    }

    /// Gives a static member a new ID and session, and fences any requests parked under the old ID.
    fn replace_static_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        instance: &StrBytes,
        old_id: &StrBytes,
        new_id: &StrBytes,
    ) {
        let classic = self.timeline.group_mut(group);
        log!(
            turn,
            Info,
            GROUP_METADATA,
            "Static member with groupInstanceId={} and unknown member id joins group {} in {} state. Replacing \
             previously mapped member {} with this groupInstanceId.",
            instance,
            classic.group_id(),
            classic.state().name(),
            old_id
        );

        let parked = classic.replace_static_member(instance, old_id, new_id);
        turn.push(Effect::Event(GroupEvent::Replaced {
            group: classic.group_id().clone(),
            instance: instance.clone(),
            old_id: old_id.clone(),
            member_id: new_id.clone(),
        }));

        // The old process may still be running. FENCED_INSTANCE_ID is fatal, so it won't take the instance ID back.
        let fenced = ErrorCode::FENCED_INSTANCE_ID;
        self.respond_to_join(turn, parked.join, error_response(old_id, fenced).with_protocol_name(None));
        self.respond_to_sync(turn, parked.sync, super::sync::error_response(fenced));

        self.schedule_heartbeat(turn, group, new_id);
    }

    /// Finishes a static member's rejoin once the write of its new ID is committed or has failed.
    pub(super) fn complete_static_rejoin(
        &mut self,
        turn: &mut Turn<'_>,
        rejoin: StaticRejoin,
        result: Result<(), ErrorCode>,
    ) {
        match result {
            Ok(()) => self.confirm_static_rejoin(turn, rejoin),
            Err(error) => self.undo_static_rejoin(turn, rejoin, error),
        }
    }

    /// Sends a static member its new ID and the current generation. It then gets its old assignment with SyncGroup.
    fn confirm_static_rejoin(&mut self, turn: &mut Turn<'_>, rejoin: StaticRejoin) {
        let StaticRejoin { group, new_id, leader, parked, .. } = rejoin;
        let classic = self.timeline.group_mut(group);
        let is_leader = classic.is_leader(&new_id);
        if is_leader && classic.state() == ClassicState::PreparingRebalance {
            // There is no generation to report, so the member waits for the next one with the others.
            return;
        }

        // The member may have been replaced again, left, or already received a response from a rebalance.
        let Some(parked_join) = classic.take_join(&new_id) else { return };
        let response = generation_response(classic, &new_id);
        let response = if parked.api_version >= FIRST_VERSION_SKIPPING_ASSIGNMENT {
            // Tell the leader that it's the leader, but that its previous assignment still applies.
            let members = if is_leader { classic.joined_members() } else { Vec::new() };
            response.with_members(members).with_skip_assignment(is_leader)
        } else {
            // Report the old leader ID. If the member thought it was the leader, it would compute a new assignment.
            response.with_leader(leader)
        };
        self.respond_to_join(turn, Some(parked_join), response);
    }

    /// Restores a static member's old ID. If the group has moved on, keeps the new ID and only fails the request,
    /// because the old protocols may no longer be compatible with the group. (Kafka restores the old ID even then.)
    fn undo_static_rejoin(&mut self, turn: &mut Turn<'_>, rejoin: StaticRejoin, error: ErrorCode) {
        let StaticRejoin { group, generation, instance, old_id, new_id, old_settings, leader, parked } = rejoin;
        let classic = self.timeline.group_mut(group);
        let is_current = classic.state() == ClassicState::Stable && classic.generation() == generation;
        if !is_current || classic.member(&new_id).is_none() {
            return self.fail_join(turn, parked, error);
        }

        let response = generation_response(classic, &StrBytes::new()).with_leader(leader);
        classic.update_member(&new_id, old_settings, None);
        self.replace_static_member(turn, group, &instance, &new_id, &old_id);
        self.respond_to_join(turn, Some(parked), response.with_error_code(response_error(error).0));
    }

    /// Fails a JoinGroup after a failed write, if it's still parked. A member that was already added still counts as
    /// awaiting join.
    pub(super) fn fail_join(&mut self, turn: &mut Turn<'_>, parked: ParkedRequest, error: ErrorCode) {
        self.respond_to_join(turn, Some(parked), error_response("", response_error(error)));
    }
}

//! Handles SyncGroup, the second phase of a classic group's rebalance.
//!
//! Every member sends SyncGroup after its JoinGroup response, and only the leader's request has an assignment. The
//! coordinator parks the requests and writes that assignment to `__consumer_offsets`. Once the write is committed, each
//! member gets its part and the group is Stable. A member that syncs after that gets its part immediately.
//!
//! No member sees the assignment before it's committed, so the next coordinator knows every assignment that's in use.
//! If the write fails, or another rebalance starts first, the parked requests fail and the members rejoin.

use super::classic::ClassicState;
use super::effect::{Effect, GroupEvent, RequestContext, Turn};
use super::member::ParkedRequest;
use super::shard::GroupShard;
use super::timeline::Incarnation;
use super::timers::TimerKey;
use super::writes::{Completion, Write, response_error};
use crate::base::SortedMap;
use crate::machine::logging::log;
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::machine::reasons::ASSIGNMENT_NOT_STORED;
use crate::wire::messages::{SyncGroupRequest, SyncGroupResponse};
use crate::wire::{ErrorCode, StrBytes};
use bytes::Bytes;
use std::sync::Arc;

/// The first SyncGroup version that must include the protocol type and name (KIP-559).
pub(in crate::broker) const FIRST_SYNC_WITH_PROTOCOLS: i16 = 5;

/// A leader's assignment that is waiting to be committed to the log.
#[derive(Clone, Debug)]
pub(super) struct PendingAssignment {
    group: Incarnation,
    generation: i32,
    leader: StrBytes,
    parked: ParkedRequest,
    by_member: Arc<SortedMap<StrBytes, Bytes>>,
}

/// Builds the error response for a rejected SyncGroup.
pub(super) fn error_response(error: ErrorCode) -> SyncGroupResponse {
    SyncGroupResponse::default().with_error_code(error.0)
}

impl GroupShard {
    /// Handles a SyncGroup request. The response is sent either immediately or once the leader's assignment is
    /// committed.
    pub fn sync_group(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &SyncGroupRequest) {
        let parked = ParkedRequest { token: context.token, api_version: context.api_version };
        self.parked_requests.insert(context.token);

        if let Some(group) = self.timeline.current().consumer_group(&request.group_id).cloned() {
            return self.sync_consumer_group(turn, parked, request, &group);
        }

        let has_protocol_fields = request.protocol_type.is_some() && request.protocol_name.is_some();
        let group = match self.validate_sync(request) {
            _ if context.api_version >= FIRST_SYNC_WITH_PROTOCOLS && !has_protocol_fields => {
                Err(ErrorCode::INCONSISTENT_GROUP_PROTOCOL)
            }
            group => group,
        };
        match group {
            Ok(group) => self.sync_classic_group(turn, group, parked, request),
            Err(error) => self.respond_to_sync(turn, Some(parked), error_response(error)),
        }
    }

    /// Stores the group leader's assignment. Each member's SyncGroup waits for it, and returns that member's part.
    fn sync_classic_group(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        parked: ParkedRequest,
        request: &SyncGroupRequest,
    ) {
        let member_id = &request.member_id;
        let classic = self.timeline.group_mut(group);

        match classic.state() {
            ClassicState::Empty => unreachable!("an empty group has no members"),
            ClassicState::PreparingRebalance => {
                self.respond_to_sync(turn, Some(parked), error_response(ErrorCode::REBALANCE_IN_PROGRESS));
            }
            // The leader's request is parked too, because its assignment isn't in the log yet.
            ClassicState::CompletingRebalance => {
                classic.member_mut(member_id).expect("the member was validated").awaiting_sync = Some(parked);
                let is_leader = classic.is_leader(member_id);
                if is_leader {
                    log!(
                        turn,
                        Info,
                        GROUP_METADATA,
                        "Assignment received from leader {} for group {} for generation {}. The group has {} \
                         members, {} of which are static.",
                        member_id,
                        classic.group_id(),
                        classic.generation(),
                        classic.members().len(),
                        classic.members().filter(|member| member.group_instance_id().is_some()).count()
                    );
                }

                self.mark_synced(group, member_id);
                let write = is_leader.then(|| self.assignment_write(group, parked, request));
                self.append(turn, write);
            }
            // The member is syncing after the leader, or it missed the response.
            ClassicState::Stable => {
                let response = SyncGroupResponse::default()
                    .with_protocol_type(classic.protocol_type().cloned())
                    .with_protocol_name(classic.protocol_name().cloned())
                    .with_assignment(classic.member(member_id).expect("the member was validated").assignment().clone());
                self.mark_synced(group, member_id);
                self.respond_to_sync(turn, Some(parked), response);
            }
        }
    }

    /// Validates a SyncGroup and returns its group.
    fn validate_sync(&self, request: &SyncGroupRequest) -> Result<Incarnation, ErrorCode> {
        if request.group_id.is_empty() {
            return Err(ErrorCode::INVALID_GROUP_ID);
        }

        let group = self.timeline.current().group(&request.group_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
        let classic = self.timeline.group(group);
        classic.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
        if request.generation_id != classic.generation() {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }

        // A member that expects another protocol would misread the assignment (KIP-559).
        let differs = |requested: &Option<StrBytes>, actual: Option<&StrBytes>| {
            requested.as_ref().zip(actual).is_some_and(|(requested, actual)| requested != actual)
        };
        if differs(&request.protocol_type, classic.protocol_type())
            || differs(&request.protocol_name, classic.protocol_name())
        {
            return Err(ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
        }

        Ok(group)
    }

    /// Records that a member has synced, and cancels the sync timer once all members have.
    fn mark_synced(&mut self, group: Incarnation, member_id: &StrBytes) {
        let classic = self.timeline.group_mut(group);
        classic.pending_sync.remove(member_id);
        if classic.pending_sync.is_empty() {
            self.timers.cancel(&TimerKey::Sync(classic.group_id().clone()));
        }
    }

    /// Builds the write for the leader's assignment. Members that the leader left out get an empty assignment.
    fn assignment_write(&self, group: Incarnation, parked: ParkedRequest, request: &SyncGroupRequest) -> Write {
        let assigned = request.assignments.iter().map(|entry| (entry.member_id.clone(), entry.assignment.clone()));
        let by_member: SortedMap<StrBytes, Bytes> = assigned.collect();

        // For now, only the record has the assignment. The members get it when the write is committed.
        let classic = self.timeline.group(group);
        let record = classic.to_record(|member| by_member.get(member.member_id()).cloned().unwrap_or_default());

        let completion = Completion::Assign(PendingAssignment {
            group,
            generation: classic.generation(),
            leader: request.member_id.clone(),
            parked,
            by_member: Arc::new(by_member),
        });
        Write { records: vec![record], completion }
    }

    /// Finishes a SyncGroup once the leader's assignment is committed or its write has failed.
    pub(super) fn complete_assignment(
        &mut self,
        turn: &mut Turn<'_>,
        assignment: PendingAssignment,
        result: Result<(), ErrorCode>,
    ) {
        let PendingAssignment { group, generation, leader, parked, by_member } = assignment;
        let classic = self.timeline.group_mut(group);

        // Another rebalance may have started while the write was in flight.
        let is_current = classic.state() == ClassicState::CompletingRebalance && classic.generation() == generation;
        match result {
            Ok(()) if is_current => {
                for member_id in classic.member_ids() {
                    let assigned = by_member.get(&member_id).cloned().unwrap_or_default();
                    classic.member_mut(&member_id).expect("the member is in the group").assignment = assigned;
                }
                turn.push(Effect::Event(GroupEvent::Assigned {
                    group: classic.group_id().clone(),
                    generation,
                    is_of_consumers: classic.uses_consumer_protocol(),
                    assignment: classic
                        .members()
                        .map(|member| (member.member_id().clone(), member.assignment().clone()))
                        .collect(),
                }));

                self.propagate_assignment(turn, group);
                self.timeline.group_mut(group).transition_to(ClassicState::Stable, turn.now_ms());
            }
            // That rebalance has already failed the parked requests.
            Ok(()) => {}
            Err(error) => {
                let error = response_error(error);
                if is_current {
                    self.propagate_error(turn, group, error);
                    let reason = format!("Error {error} {ASSIGNMENT_NOT_STORED} (member: {leader}).");
                    let write = self.prepare_rebalance_or_complete_join(turn, group, reason);
                    assert!(write.is_none(), "nothing is written until the members rejoin");
                }
                self.respond_to_sync(turn, Some(parked), error_response(error));
            }
        }
    }

    /// Sends each waiting member its assignment and restarts its session, which couldn't expire while it waited.
    fn propagate_assignment(&mut self, turn: &mut Turn<'_>, group: Incarnation) {
        let classic = self.timeline.group(group);
        let response = SyncGroupResponse::default()
            .with_protocol_type(classic.protocol_type().cloned())
            .with_protocol_name(classic.protocol_name().cloned());
        self.send_sync_responses(turn, group, &response);
    }

    /// Clears every member's assignment and fails any parked SyncGroup with `error`.
    pub(super) fn propagate_error(&mut self, turn: &mut Turn<'_>, group: Incarnation, error: ErrorCode) {
        let classic = self.timeline.group_mut(group);
        for member_id in classic.member_ids() {
            classic.member_mut(&member_id).expect("the member is in the group").assignment = Bytes::new();
        }

        self.send_sync_responses(turn, group, &error_response(error));
    }

    /// Responds to each parked SyncGroup with `response` plus the member's assignment, and restarts its session.
    fn send_sync_responses(&mut self, turn: &mut Turn<'_>, group: Incarnation, response: &SyncGroupResponse) {
        for member_id in self.timeline.group(group).member_ids() {
            let classic = self.timeline.group_mut(group);
            let Some(parked) = classic.take_sync(&member_id) else { continue };
            let assignment = classic.member(&member_id).expect("the member is in the group").assignment().clone();
            self.respond_to_sync(turn, Some(parked), response.clone().with_assignment(assignment));
            self.schedule_heartbeat(turn, group, &member_id);
        }
    }
}

//! Handles LeaveGroup, which members send to leave and admin clients send to remove members by instance ID.
//!
//! Leaving starts a rebalance immediately. A consumer that crashes instead keeps its partitions until its session
//! expires. A static member deliberately doesn't send LeaveGroup when it closes, so that it can restart without a
//! rebalance (KIP-345).

use super::classic::ClassicState;
use super::effect::{Effect, GroupEvent, GroupResponse, Removal, RequestContext, Turn};
use super::join;
use super::rebalance::format_member_ids;
use super::shard::GroupShard;
use super::timeline::Incarnation;
use super::timers::TimerKey;
use super::writes::{Completion, Replay, Write};
use crate::machine::logging::log;
use crate::machine::logging::loggers::GROUP_METADATA;
use crate::wire::messages::leave_group_request::MemberIdentity;
use crate::wire::messages::leave_group_response::MemberResponse;
use crate::wire::messages::{LeaveGroupRequest, LeaveGroupResponse};
use crate::wire::{ErrorCode, StrBytes};

impl GroupShard {
    /// Handles a LeaveGroup request.
    pub fn leave_group(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &LeaveGroupRequest) {
        // Through version 2, the request has a single member, whose error becomes the top-level error.
        let is_single_member = context.api_version <= 2;
        let members = match is_single_member {
            true => &[MemberIdentity::default().with_member_id(request.member_id.clone())],
            false => &request.members[..],
        };
        let respond = |members: Vec<MemberResponse>| {
            let response = LeaveGroupResponse::default();
            GroupResponse::Leave(match members.first() {
                Some(member) if is_single_member => response.with_error_code(member.error_code),
                _ => response.with_members(members),
            })
        };

        if let Some(group) = self.timeline.current().consumer_group(&request.group_id).cloned() {
            let to_response = |results: Vec<_>| {
                respond(members.iter().zip(results).map(|(member, result)| member_response(member, result)).collect())
            };
            return self.leave_consumer_group_classic(turn, context, members, to_response, &group);
        }

        let Some(group) = self.timeline.current().group(&request.group_id) else {
            let unknown = |member| member_response(member, Err(ErrorCode::UNKNOWN_MEMBER_ID));
            let response = match request.group_id.is_empty() {
                true => {
                    GroupResponse::Leave(LeaveGroupResponse::default().with_error_code(ErrorCode::INVALID_GROUP_ID.0))
                }
                false => respond(members.iter().map(unknown).collect()),
            };
            return turn.push(Effect::Respond { request: context.token, response });
        };

        // Remove all the members first, so that they cause only one rebalance.
        let results: Vec<MemberResponse> =
            members.iter().map(|member| member_response(member, self.remove_member(turn, group, member))).collect();
        let write = self.rebalance_without(turn, group, &results);

        let records = write.map(|Write { records, .. }| records).unwrap_or_default();
        let completion = Completion::Respond(context.token, respond(results));
        self.append_records(turn, records, Replay::Skip, true, completion);
    }

    /// Removes one member or pending member, without starting a rebalance.
    fn remove_member(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        leaving: &MemberIdentity,
    ) -> Result<(), ErrorCode> {
        let classic = self.timeline.group(group);
        let instance = leaving.group_instance_id.as_ref();
        let member_id = match instance {
            // An admin client sends only the instance ID.
            _ if leaving.member_id.is_empty() => {
                instance.and_then(|instance| classic.static_member_id(instance)).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?
            }
            _ if classic.pending_join.contains(&leaving.member_id) => &leaving.member_id,
            _ => classic.validate_member(&leaving.member_id, instance).map(|()| &leaving.member_id)?,
        };
        let member_id = member_id.clone();

        let classic = self.timeline.group_mut(group);
        self.timers.cancel(&TimerKey::Heartbeat(classic.group_id().clone(), member_id.clone()));

        // Fail any parked JoinGroup. If the client is still alive, it will retry.
        let parked = classic.take_join(&member_id);
        if classic.member(&member_id).is_some() {
            let reason = leaving.reason.as_deref().unwrap_or("not provided");
            log!(
                turn,
                Info,
                GROUP_METADATA,
                "[Group {}] Member {} has left group through explicit `LeaveGroup` request; client reason: {}",
                classic.group_id(),
                member_id,
                reason
            );
            turn.push(Effect::Event(GroupEvent::Removed {
                group: classic.group_id().clone(),
                member_id: member_id.clone(),
                why: Removal::Left,
            }));
        }
        classic.remove(&member_id);
        self.respond_to_join(turn, parked, join::error_response("", ErrorCode::UNKNOWN_MEMBER_ID));
        Ok(())
    }

    /// Rebalances the group if any member in `results` was removed.
    fn rebalance_without(
        &mut self,
        turn: &mut Turn<'_>,
        group: Incarnation,
        results: &[MemberResponse],
    ) -> Option<Write> {
        let removed = results.iter().filter(|member| member.error_code == 0).map(|member| member.member_id.clone());
        let removed: Vec<StrBytes> = removed.collect();

        match self.timeline.group(group).state() {
            _ if removed.is_empty() => None,
            ClassicState::Stable | ClassicState::CompletingRebalance => {
                let reason = format!("explicit `LeaveGroup` request for ({}) members.", format_member_ids(&removed));
                self.prepare_rebalance_or_complete_join(turn, group, reason)
            }
            // The rebalance may have been waiting only for the members that left.
            ClassicState::PreparingRebalance => self.complete_join_if_all_joined(turn, group),
            ClassicState::Empty => None,
        }
    }
}

fn member_response(member: &MemberIdentity, result: Result<(), ErrorCode>) -> MemberResponse {
    MemberResponse::default()
        .with_member_id(member.member_id.clone())
        .with_group_instance_id(member.group_instance_id.clone())
        .with_error_code(result.err().unwrap_or(ErrorCode::NONE).0)
}

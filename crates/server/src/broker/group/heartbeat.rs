//! Handles Heartbeat, which keeps a classic member's session alive and tells it when the group is rebalancing.
//!
//! The Java consumer sends one every `heartbeat.interval.ms` (default: 3 seconds), so that's about how long it can take
//! to notice a rebalance. Heartbeats come from a background thread, and only show that the process is alive. The
//! consumer enforces `max.poll.interval.ms` itself (KIP-62).

use super::classic::ClassicState;
use super::effect::{Effect, GroupResponse, RequestContext, Turn};
use super::shard::GroupShard;
use crate::wire::ErrorCode;
use crate::wire::messages::{HeartbeatRequest, HeartbeatResponse};

impl GroupShard {
    /// Handles a Heartbeat request.
    pub fn heartbeat(&mut self, turn: &mut Turn<'_>, context: &RequestContext, request: &HeartbeatRequest) {
        let response = HeartbeatResponse::default();
        match self.heartbeat_error(turn, request) {
            // Nothing is written, but the response may reveal earlier writes, so it waits for them.
            Ok(error) => {
                let response = GroupResponse::Heartbeat(response.with_error_code(error.0));
                self.append_and_respond(turn, Vec::new(), context.token, response);
            }
            Err(error) => {
                let response = GroupResponse::Heartbeat(response.with_error_code(error.0));
                turn.push(Effect::Respond { request: context.token, response });
            }
        }
    }

    /// Extends a classic member's session, and returns REBALANCE_IN_PROGRESS if it has to rejoin the group.
    ///
    /// # Errors
    /// If the sender isn't a member of the current generation. Its session isn't extended.
    fn heartbeat_error(&mut self, turn: &Turn<'_>, request: &HeartbeatRequest) -> Result<ErrorCode, ErrorCode> {
        if request.group_id.is_empty() {
            return Err(ErrorCode::INVALID_GROUP_ID);
        }
        if let Some(group) = self.timeline.current().consumer_group(&request.group_id).cloned() {
            return self.classic_member_heartbeat(turn, request, &group);
        }

        let group = self.timeline.current().group(&request.group_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
        let classic = self.timeline.group(group);
        classic.validate_member(&request.member_id, request.group_instance_id.as_ref())?;
        if request.generation_id != classic.generation() {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }

        let error = match classic.state() {
            ClassicState::PreparingRebalance => ErrorCode::REBALANCE_IN_PROGRESS,
            // Members can start sending heartbeats as soon as they've joined.
            ClassicState::Empty | ClassicState::CompletingRebalance | ClassicState::Stable => ErrorCode::NONE,
        };

        // The session is extended during a rebalance too, so a busy member has the whole rebalance timeout to rejoin.
        self.schedule_heartbeat(turn, group, &request.member_id);
        Ok(error)
    }
}

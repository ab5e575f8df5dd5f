//! The state of a classic group member, and its reason for rejoining (`AbstractCoordinator`).
//!
//! ```text
//! Unjoined --> PreparingRebalance --JoinGroup--> CompletingRebalance --SyncGroup--> Stable
//!                      ^                                                              |
//!                      +--------------------------- rejoin ---------------------------+
//! ```
//!
//! Each rebalance starts a new *generation*. A member sends its ID and generation with every heartbeat and offset
//! commit, so the coordinator can reject a member that missed a rebalance and may no longer own its partitions. That
//! member goes back to `Unjoined`, as does one that leaves.
//!
//! Java uses two threads. `joining` has what the application thread does inside `poll`, and `heartbeat` has what the
//! heartbeat thread does at any time. Responses update this state as soon as they arrive.

use super::heartbeat::Heartbeat;
use super::joining::JoinState;
use super::membership::Protocol;
use super::{Consumer, ConsumerConfig, ConsumerRequestContext};
use crate::base::{SimTime, SortedMap, SortedSet};
use crate::client::assignor::{Assignor, LastAssignment, PartitionsPerTopic, RebalanceProtocol};
use crate::machine::logging::log;
use crate::machine::logging::loggers::CONSUMER_COORDINATOR;
use crate::machine::{Ctx, Fact};
use crate::wire::messages::LeaveGroupRequest;
use crate::wire::messages::leave_group_request::MemberIdentity;
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes};
use std::sync::Arc;

/// Kafka's `MemberState`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MemberState {
    /// Not in a group.
    Unjoined,
    /// JoinGroup is in flight or about to be sent.
    PreparingRebalance,
    /// Joined, and waiting for an assignment.
    CompletingRebalance,
    /// Has its assignment.
    Stable,
}

/// A generation and member ID. They are -1 and empty before the first join.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Generation {
    pub(super) id: i32,
    pub(super) member_id: Arc<str>,
    pub(super) protocol: Option<Arc<str>>,
}

impl Generation {
    pub(super) fn none() -> Self {
        Self { id: -1, member_id: "".into(), protocol: None }
    }

    /// Returns whether the member is outside any generation.
    pub(super) fn is_none(&self) -> bool {
        self.id == -1 || self.member_id.is_empty()
    }

    /// Returns whether the heartbeat thread or an error has reset the generation.
    pub(super) fn is_reset(&self) -> bool {
        self.id == -1 && self.protocol.is_none()
    }
}

#[derive(Clone, Debug)]
pub(super) struct ClassicMember {
    /// `None` if it has no assignor, in which case it can't subscribe.
    pub(super) protocol: Option<RebalanceProtocol>,
    pub(super) state: MemberState,
    pub(super) generation: Generation,
    /// The last generation in which it took an assignment. This stays the same when a heartbeat finds that the member
    /// has been removed from the group.
    pub(super) assignment_generation: Generation,
    pub(super) rejoin_needed: bool,
    pub(super) rejoin_reason: String,
    /// Whether the member still has to commit offsets and revoke partitions before its next join.
    pub(super) needs_join_prepare: bool,
    pub(super) join_prepare_deadline: Option<SimTime>,
    pub(super) join: JoinState,
    pub(super) join_not_before: SimTime,
    /// The topics of all members, if it's the group leader.
    pub(super) group_topics: SortedSet<Arc<str>>,
    pub(super) is_leader: bool,
    /// The topic metadata from which it computed the last assignment.
    pub(super) assignment_snapshot: Option<PartitionsPerTopic>,
    /// The topic metadata has changed since the last assignment.
    pub(super) metadata_changed: bool,
    /// It rejoined as a static leader, so the previous assignment stays in effect (KIP-814).
    pub(super) has_skipped_assignment: bool,
    /// The subscription that it sent in its last JoinGroup.
    pub(super) joined_topics: Option<SortedSet<Arc<str>>>,
    pub(super) last_assignments: SortedMap<Assignor, LastAssignment>,
    pub(super) heartbeat: Heartbeat,
}

impl ClassicMember {
    pub(super) fn new(config: &ConsumerConfig) -> Self {
        Self {
            protocol: config.rebalance_protocol(),
            state: MemberState::Unjoined,
            generation: Generation::none(),
            assignment_generation: Generation::none(),
            rejoin_needed: true,
            rejoin_reason: String::new(),
            needs_join_prepare: true,
            join_prepare_deadline: None,
            join: JoinState::Idle,
            join_not_before: SimTime::ZERO,
            group_topics: SortedSet::new(),
            is_leader: false,
            assignment_snapshot: None,
            metadata_changed: false,
            has_skipped_assignment: false,
            joined_topics: None,
            last_assignments: SortedMap::new(),
            heartbeat: Heartbeat::default(),
        }
    }

    pub(super) fn member_id(&self) -> StrBytes {
        StrBytes::from_string(self.generation.member_id.to_string())
    }

    pub(super) fn is_rebalancing(&self) -> bool {
        matches!(self.state, MemberState::PreparingRebalance | MemberState::CompletingRebalance)
    }

    /// Returns whether the heartbeat thread is running.
    pub(super) fn is_heartbeating(&self) -> bool {
        matches!(self.state, MemberState::CompletingRebalance | MemberState::Stable)
    }

    pub(super) fn request_rejoin(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        log!(ctx, Info, CONSUMER_COORDINATOR, "Request joining group due to: {}", reason);
        self.rejoin_reason = reason.into();
        self.rejoin_needed = true;
    }

    /// Resets the generation, and optionally the member ID, and requests a rejoin (`resetStateAndRejoin`).
    pub(super) fn reset_and_rejoin(&mut self, reason: &str, reset_member_id: bool, ctx: &mut Ctx<'_>) {
        let member_id_clause = if reset_member_id { "and member id " } else { "" };
        log!(ctx, Info, CONSUMER_COORDINATOR, "Resetting generation {}due to: {}", member_id_clause, reason);

        let member_id = if reset_member_id { "".into() } else { self.generation.member_id.clone() };
        self.generation = Generation { member_id, ..Generation::none() };
        self.state = MemberState::Unjoined;
        self.request_rejoin(reason, ctx);
        self.needs_join_prepare = true;
    }

    /// Rejoins after a response rejected its member ID or generation.
    pub(super) fn reset_on_error(&mut self, api: &str, error: ErrorCode, ctx: &mut Ctx<'_>) {
        // Kafka prints both the error and the API as enum constants.
        let reason = format!("encountered {error} from {api} response");

        // After `ILLEGAL_GENERATION`, the member ID may still be valid. Keeping it means that the next rebalance
        // doesn't have to wait for the old ID to time out.
        self.reset_and_rejoin(&reason, error != ErrorCode::ILLEGAL_GENERATION, ctx);
    }
}

impl Consumer {
    /// Returns the classic member. Panics if the group uses the consumer protocol.
    pub(super) fn classic(&mut self) -> &mut ClassicMember {
        match &mut self.member().protocol {
            Protocol::Classic(member) => member,
            Protocol::Consumer(_) => panic!("expected the classic group protocol"),
        }
    }

    /// Sends LeaveGroup without waiting for the response, unless the member is static or hasn't joined
    /// (`maybeLeaveGroup`).
    pub(super) fn leave_classic_group(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        let coordinator = self.coordinator(ctx);
        let is_static = self.member().instance.is_some();
        let member = self.classic();
        let has_joined = member.state != MemberState::Unjoined && !member.generation.member_id.is_empty();

        // A static member stays in the group until its session expires, so it can restart without a rebalance
        // (KIP-345).
        if !is_static
            && has_joined
            && let Some(node) = coordinator
        {
            let member_id = member.member_id();
            log!(
                ctx,
                Info,
                CONSUMER_COORDINATOR,
                "Member {} sending LeaveGroup request to coordinator {} due to {}",
                member_id,
                self.net.describe(node),
                reason
            );

            // The request is never retried. If it's lost, the session timeout removes the member.
            let group = self.member().group_id();
            let leave_reason = StrBytes::from_string(reason.to_owned());
            if self.net.ready(node, ctx) {
                self.net.send(node, ApiKey::LeaveGroup, Some(ConsumerRequestContext::Leave), ctx, |version| {
                    let request = LeaveGroupRequest::default().with_group_id(group);
                    RequestKind::LeaveGroup(match version {
                        0..3 => request.with_member_id(member_id),
                        _ => {
                            let identity = MemberIdentity::default().with_member_id(member_id);
                            let identity =
                                if version >= 5 { identity.with_reason(Some(leave_reason)) } else { identity };
                            request.with_members(vec![identity])
                        }
                    })
                });
                self.leaves_in_flight += 1;
                let group = self.member().group.clone();
                let member = self.member().owner_name();
                ctx.fact(Fact::LeftGroup { group, member, reason: reason.into() });
            }
        }

        self.classic().reset_and_rejoin("consumer pro-actively leaving the group", true, ctx);
    }
}

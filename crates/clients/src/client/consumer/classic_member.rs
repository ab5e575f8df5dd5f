//! A member of a classic group (`AbstractCoordinator`): what state it is in, and why it joins again.
//!
//! Java has two threads here. What the application's thread does inside `poll` is in `joining`; what the heartbeat thread
//! does at any time, in `heartbeat`. Responses change this state as soon as they come.

use super::heartbeat::Heartbeat;
use super::joining::Join;
use super::membership::Protocol;
use super::{Asked, Consumer, ConsumerConfig};
use crate::base::{SimTime, SortedMap, SortedSet};
use crate::client::assignor::{Assignor, LastAssignment, PartitionsPerTopic, RebalanceProtocol};
use crate::machine::{Ctx, Fact};
use crate::wire::messages::LeaveGroupRequest;
use crate::wire::messages::leave_group_request::MemberIdentity;
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes};
use std::sync::Arc;

/// What a member is doing (`MemberState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MemberState {
    /// It is in no group.
    Unjoined,
    /// JoinGroup is on its way, or about to be.
    PreparingRebalance,
    /// It has joined and waits for its assignment.
    CompletingRebalance,
    /// It has its assignment.
    Stable,
}

/// Which member of which generation one is; -1 and no id before the first.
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

    /// Whether it is in no group.
    pub(super) fn is_none(&self) -> bool {
        self.id == -1 || self.member_id.is_empty()
    }

    /// Whether the heartbeat thread, or an error, has taken it away.
    pub(super) fn is_reset(&self) -> bool {
        self.id == -1 && self.protocol.is_none()
    }
}

/// A member of a classic group.
#[derive(Clone, Debug)]
pub(super) struct ClassicMember {
    /// How it rebalances; none: it has no assignor and cannot subscribe.
    pub(super) protocol: Option<RebalanceProtocol>,
    pub(super) state: MemberState,
    pub(super) generation: Generation,
    /// The last generation in which it took an assignment. A heartbeat that finds it gone from the group leaves this as it is.
    pub(super) assigned_in: Generation,
    pub(super) rejoin_needed: bool,
    pub(super) rejoin_reason: String,
    pub(super) needs_join_prepare: bool,
    pub(super) join_prepare_until: Option<SimTime>,
    pub(super) join: Join,
    pub(super) join_not_before: SimTime,
    /// The topics of all members, when it leads the group.
    pub(super) group_topics: SortedSet<Arc<str>>,
    pub(super) is_leader: bool,
    /// What the topics were when it last assigned them.
    pub(super) assigned_from: Option<PartitionsPerTopic>,
    /// The topics are not what they were then.
    pub(super) metadata_changed: bool,
    /// It leads as a static member that came back: what was assigned before stays (KIP-814).
    pub(super) has_skipped_assignment: bool,
    pub(super) joined_topics: Option<SortedSet<Arc<str>>>,
    pub(super) last: SortedMap<Assignor, LastAssignment>,
    pub(super) heartbeat: Heartbeat,
}

impl ClassicMember {
    pub(super) fn new(config: &ConsumerConfig) -> Self {
        Self {
            protocol: config.rebalance_protocol(),
            state: MemberState::Unjoined,
            generation: Generation::none(),
            assigned_in: Generation::none(),
            rejoin_needed: true,
            rejoin_reason: String::new(),
            needs_join_prepare: true,
            join_prepare_until: None,
            join: Join::Idle,
            join_not_before: SimTime::ZERO,
            group_topics: SortedSet::new(),
            is_leader: false,
            assigned_from: None,
            metadata_changed: false,
            has_skipped_assignment: false,
            joined_topics: None,
            last: SortedMap::new(),
            heartbeat: Heartbeat::default(),
        }
    }

    pub(super) fn member_id(&self) -> StrBytes {
        StrBytes::from_string(self.generation.member_id.to_string())
    }

    pub(super) fn is_rebalancing(&self) -> bool {
        matches!(self.state, MemberState::PreparingRebalance | MemberState::CompletingRebalance)
    }

    /// Whether the heartbeat thread runs.
    pub(super) fn heartbeats(&self) -> bool {
        matches!(self.state, MemberState::CompletingRebalance | MemberState::Stable)
    }

    pub(super) fn request_rejoin(&mut self, reason: impl Into<String>) {
        self.rejoin_reason = reason.into();
        self.rejoin_needed = true;
    }

    /// Forgets its generation, and its member id too or not, and joins again (`resetStateAndRejoin`).
    pub(super) fn reset_and_rejoin(&mut self, reason: impl Into<String>, forget_member: bool) {
        let member_id = if forget_member { "".into() } else { self.generation.member_id.clone() };
        self.generation = Generation { member_id, ..Generation::none() };
        self.state = MemberState::Unjoined;
        self.request_rejoin(reason);
        self.needs_join_prepare = true;
    }

    /// A response said that it is not who it believes to be.
    pub(super) fn reset_on_error(&mut self, api: &str, error: ErrorCode) {
        // Kafka formats the error as an enum's constant, and the API as one too.
        let reason = format!("encountered {error} from {api} response");
        self.reset_and_rejoin(reason, error != ErrorCode::ILLEGAL_GENERATION);
    }
}

impl Consumer {
    /// The member, which is one of a classic group.
    pub(super) fn classic(&mut self) -> &mut ClassicMember {
        match &mut self.member().protocol {
            Protocol::Classic(member) => member,
            Protocol::Consumer(_) => panic!("its group is none of the classic protocol"),
        }
    }

    /// Leaves the group, unless it is a static member or in none (`maybeLeaveGroup`). Nobody waits for the answer.
    pub(super) fn leave_classic_group(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        let coordinator = self.coordinator(ctx);
        let is_static = self.member().instance.is_some();
        let member = self.classic();
        let joined = member.state != MemberState::Unjoined && !member.generation.member_id.is_empty();
        if !is_static
            && joined
            && let Some(node) = coordinator
        {
            let member_id = member.member_id();
            let group = self.member().group_id();
            let said = StrBytes::from_string(reason.to_owned());
            if self.net.ready(node, ctx) {
                self.net.send(node, ApiKey::LeaveGroup, Some(Asked::Leave), ctx, |version| {
                    let request = LeaveGroupRequest::default().with_group_id(group);
                    RequestKind::LeaveGroup(match version {
                        0..3 => request.with_member_id(member_id),
                        _ => {
                            let identity = MemberIdentity::default().with_member_id(member_id);
                            let identity = if version >= 5 { identity.with_reason(Some(said)) } else { identity };
                            request.with_members(vec![identity])
                        }
                    })
                });
                self.leaving += 1;
                let (group, member) = (self.member().group.clone(), self.member().owner());
                ctx.fact(Fact::LeftGroup { group, member, reason: reason.into() });
            }
        }
        self.classic().reset_and_rejoin("consumer pro-actively leaving the group", true);
    }
}

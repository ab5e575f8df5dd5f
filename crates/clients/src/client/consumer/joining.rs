//! Runs classic rebalances on the application thread, inside `poll` (`ConsumerCoordinator.poll`, `joinGroupIfNeeded`).
//!
//! In the classic protocol, the coordinator decides who is in the group, and one member, the group leader, decides who
//! gets which partitions. Every member takes these steps, which `join_if_needed` drives:
//!
//! 1. Prepare: commit offsets if auto-commit is on, and revoke partitions as needed.
//! 2. Send JoinGroup with the subscription. The coordinator holds its responses until every member has rejoined or the
//!    rebalance timeout has passed. It then starts a new generation, and sends all the subscriptions to the leader.
//! 3. Compute the assignment (leader only).
//! 4. Send SyncGroup. The leader's request carries the assignment, and each member's response has its own part.
//! 5. Take the assignment, and call the rebalance listener.
//!
//! A partition must be revoked from one member before it's assigned to another. The two rebalance protocols ensure that
//! in different ways:
//!
//! - Eager: every member revokes all of its partitions in step 1, so the whole group stops consuming.
//! - Cooperative (KIP-429): members keep their partitions, and list them in JoinGroup. If a partition has to move, the
//!   leader first leaves it unassigned. Its owner revokes it in step 5 and rejoins, and a second rebalance assigns it.
//!
//! A member rejoins when a heartbeat tells it to (`heartbeat`), or when its subscription changes. The leader also
//! rejoins when the topic metadata that it assigned from changes.

use super::classic_member::{Generation, MemberState};
use super::logging::CoordinatorLoss;
use super::membership::Membership;
use super::{Consumer, ConsumerRequestContext, RebalanceStep};
use crate::base::{SimDuration, SortedSet, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::assignor::{
    self, Assignor, LastAssignment, Member, PartitionsPerTopic, RebalanceProtocol, read_members, subscribed_topics,
};
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::CONSUMER_COORDINATOR;
use crate::machine::reasons::{METADATA_CHANGED, SUBSCRIPTION_CHANGED};
use crate::machine::{Ctx, Fact, Mutant};
use crate::network::{Limits, NodeId};
use crate::wire::consumer_protocol::{Assignment, CONSUMER_PROTOCOL_VERSION, Subscription};
use crate::wire::messages::join_group_request::JoinGroupRequestProtocol;
use crate::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use crate::wire::messages::{JoinGroupRequest, JoinGroupResponse, SyncGroupRequest, SyncGroupResponse};
use crate::wire::{ApiKey, ErrorCode, ErrorHandling, RequestKind, StrBytes};
use bytes::Bytes;
use std::sync::Arc;

/// Kafka's `JOIN_GROUP_TIMEOUT_LAPSE`: how much longer than the rebalance timeout a join may take.
const JOIN_GROUP_TIMEOUT_LAPSE: SimDuration = SimDuration::from_secs(5);

const PROTOCOL_TYPE: &str = "consumer";

/// The progress of a join (`joinFuture`).
#[derive(Clone, Debug)]
pub(super) enum JoinState {
    Idle,
    /// JoinGroup will be sent as soon as the coordinator is reachable.
    ReadyToSend,
    /// JoinGroup or SyncGroup is in flight, or the application is computing the assignment.
    InFlight,
    /// The leader is waiting for a metadata refresh. If there's no assignor, the application assigns.
    Leading(Vec<Member>, Option<Assignor>),
    /// The member received this assignment.
    Done(Bytes),
    Failed(JoinFailure),
}

#[derive(Clone, Debug)]
pub(super) struct JoinFailure {
    /// `None` if the failure has no error code.
    error: Option<ErrorCode>,
    /// The name of Kafka's exception, which becomes part of the next join's reason.
    exception_name: String,
    /// The exception's message, if it has one.
    message: Option<&'static str>,
    recovery: JoinRecovery,
}

#[derive(Clone, Debug)]
enum JoinRecovery {
    RetryImmediately,
    RetryAfterBackoff,
    Throw(Throwable),
}

/// Returns the Java exception for an error code, such as `NotCoordinatorException` for NOT_COORDINATOR.
fn java_exception_name(error: ErrorCode) -> String {
    if error == ErrorCode::NETWORK_EXCEPTION {
        return "DisconnectException".into();
    }
    simple_class_name(Throwable::of(error, None).class())
}

fn simple_class_name(class: &str) -> String {
    class.rsplit('.').next().unwrap_or(class).into()
}

impl JoinFailure {
    fn from_error(error: ErrorCode) -> Self {
        // Joining again is the fix for the first four errors, so there's no need to wait.
        let recovery = match error {
            ErrorCode::UNKNOWN_MEMBER_ID
            | ErrorCode::ILLEGAL_GENERATION
            | ErrorCode::REBALANCE_IN_PROGRESS
            | ErrorCode::MEMBER_ID_REQUIRED => JoinRecovery::RetryImmediately,
            error if error.treatment() == ErrorHandling::Fatal => JoinRecovery::Throw(Throwable::of(error, None)),
            _ => JoinRecovery::RetryAfterBackoff,
        };

        let is_disconnect = matches!(error, ErrorCode::NETWORK_EXCEPTION);
        Self {
            error: Some(error),
            exception_name: java_exception_name(error),
            message: (!is_disconnect).then(|| error.message()),
            recovery,
        }
    }

    fn fatal(class: &'static str, message: String) -> Self {
        let exception_name = simple_class_name(class);
        Self {
            error: None,
            exception_name,
            message: None,
            recovery: JoinRecovery::Throw(Throwable::new(class, message)),
        }
    }
}

impl Consumer {
    /// Throws if there's no assignor, because a subscription needs one.
    pub(super) fn check_assignment_strategy(&mut self, ctx: &mut Ctx<'_>) {
        if self.classic().protocol.is_none() {
            let message = "User configured partition.assignment.strategy to empty while trying to subscribe for group \
                           protocol to auto assign partitions";
            self.throw(Throwable::new(exceptions::ILLEGAL_STATE, message), ctx);
        }
    }

    /// Advances the rebalance, if one is needed. Returns whether the member has its assignment.
    pub(super) fn join_if_needed(&mut self, ctx: &mut Ctx<'_>) -> bool {
        while !self.is_closing() && self.rejoin_needed_or_pending(ctx) {
            if self.is_in_listener(ctx) {
                return false;
            }

            // A pattern has to be matched against the cluster's topics before the member knows what to subscribe to.
            if self.has_rebalance_step() || self.subscription.is_pattern() && !self.net.metadata().has_been_refreshed()
            {
                return false;
            }
            if self.classic().join_not_before > ctx.now() {
                let at = self.classic().join_not_before;
                self.wake(at);
                return false;
            }

            let Some(node) = self.ensure_coordinator_ready(ctx) else { return false };

            // A join can take several polls, but the member only commits and revokes once.
            if self.classic().needs_join_prepare && !self.prepare_to_join(ctx) {
                return false;
            }
            self.classic().needs_join_prepare = false;

            match std::mem::replace(&mut self.classic().join, JoinState::Idle) {
                JoinState::Idle => {
                    self.classic().state = MemberState::PreparingRebalance;
                    self.classic().join = JoinState::ReadyToSend;
                }
                // A custom assignor's user data has to come from the application first.
                JoinState::ReadyToSend
                    if self.custom_assignor.as_ref().is_some_and(|assignor| assignor.user_data.is_none()) =>
                {
                    self.classic().join = JoinState::ReadyToSend;
                    self.queue_rebalance_step(RebalanceStep::Subscribe);
                }
                JoinState::ReadyToSend => {
                    self.classic().join = JoinState::InFlight;
                    self.send_join(node, ctx);
                    return false;
                }
                pending @ (JoinState::InFlight | JoinState::Leading(..)) => {
                    self.classic().join = pending;
                    return false;
                }
                JoinState::Done(assignment) => self.on_join_complete(&assignment, ctx),
                JoinState::Failed(failure) => self.on_join_failure(failure, ctx),
            }
        }

        !self.is_closing()
    }

    /// Returns whether the consumer must rejoin. A changed subscription or topic metadata triggers a rebalance.
    fn rejoin_needed_or_pending(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if !self.subscription.has_auto_assigned_partitions() {
            return false;
        }
        let Some(member) = self.membership.as_mut().and_then(Membership::classic_mut) else { return false };

        let subscription_changed =
            member.joined_topics.as_ref().is_some_and(|joined| *joined != self.subscription.topics);
        let reason = match (member.metadata_changed, subscription_changed) {
            (true, _) => METADATA_CHANGED,
            (false, true) => SUBSCRIPTION_CHANGED,
            (false, false) => return member.rejoin_needed || !matches!(member.join, JoinState::Idle),
        };

        if !member.rejoin_needed {
            member.request_rejoin(reason, ctx);
        }
        true
    }

    /// Returns the topic metadata that the leader's assignment depends on (`MetadataSnapshot`). It includes racks only
    /// if `client.rack` is set.
    fn metadata_snapshot(&self) -> PartitionsPerTopic {
        let with_racks = !self.config.client_rack.is_empty();
        let group_topics =
            self.membership.iter().filter_map(Membership::classic).flat_map(|member| &member.group_topics);
        self.net.metadata().partitions_per_topic(group_topics.chain(&self.subscription.topics), with_racks)
    }

    /// Checks whether the metadata has changed since this member computed the assignment.
    pub(super) fn check_metadata_changed(&mut self) {
        let member = self.membership.as_ref().and_then(Membership::classic);
        let assigned_from = member.and_then(|member| member.assignment_snapshot.as_ref());
        let changed = assigned_from.is_some_and(|known| *known != self.metadata_snapshot());
        if let Some(member) = self.membership.as_mut().and_then(Membership::classic_mut) {
            member.metadata_changed = changed;
        }
    }

    /// Commits offsets and revokes partitions before a join (`onJoinPrepare`). An eager rebalance revokes all of them.
    /// Returns `false` while it's waiting.
    fn prepare_to_join(&mut self, ctx: &mut Ctx<'_>) -> bool {
        // Commit first, so that each partition's next owner starts where this member stopped. Stop waiting after the
        // rebalance timeout, because the coordinator won't wait any longer for the member to rejoin.
        let deadline = ctx.now() + self.config.max_poll_interval;
        let deadline = *self.classic().join_prepare_deadline.get_or_insert(deadline);
        if self.config.is_auto_commit_enabled() && deadline > ctx.now() {
            self.mark_pending_revocation();
            if !self.commit_before_rebalance(ctx) {
                self.wake(deadline);
                return false;
            }
        }

        let owned = self.subscription.assigned();
        let member = self.classic();
        member.join_prepare_deadline = None;
        member.is_leader = false;
        member.group_topics.clear();

        let is_reset = member.generation.is_none();
        let is_cooperative = member.protocol == Some(RebalanceProtocol::Cooperative);
        if is_reset {
            // The member is out of the group, so others may already own its partitions. They're lost, not revoked.
            if !owned.is_empty() {
                log!(
                    ctx,
                    Info,
                    CONSUMER_COORDINATOR,
                    "Giving away all assigned partitions as lost since generation/memberID has been reset,indicating \
                     that consumer is in old state or no longer part of the group"
                );
                self.notify_partitions_lost(owned.into_iter().collect(), ctx);
                self.subscription.assign(&SortedSet::new());
            }
        } else if is_cooperative {
            // Until the assignment arrives, the member only knows that it must revoke the topics it unsubscribed from.
            let topics = self.subscription.topics.clone();
            let (kept, revoked): (SortedSet<_>, SortedSet<_>) =
                owned.into_iter().partition(|tp| topics.contains(&tp.topic));
            if !revoked.is_empty() {
                self.notify_partitions_revoked(revoked.into_iter().collect(), ctx);
                self.subscription.assign(&kept);
            }
        } else {
            self.notify_partitions_revoked(owned.into_iter().collect(), ctx);
            self.subscription.assign(&SortedSet::new());
        }

        self.commits.before_rebalance_result = None;
        true
    }

    /// Stops returning records from partitions that will be revoked, so that the commit stays accurate.
    fn mark_pending_revocation(&mut self) {
        let is_cooperative = self.classic().protocol == Some(RebalanceProtocol::Cooperative);
        let topics = self.subscription.topics.clone();
        for (tp, position) in self.subscription.iter_mut() {
            position.pending_revocation = !is_cooperative || !topics.contains(&tp.topic);
        }
    }

    fn send_join(&mut self, node: NodeId, ctx: &mut Ctx<'_>) {
        log!(ctx, Info, CONSUMER_COORDINATOR, "(Re-)joining group");
        let protocols = self.join_protocols();

        // The coordinator may hold this request for the whole rebalance timeout. That's `max.poll.interval.ms`, because
        // the other members only rejoin when they next poll.
        let timeout = self.config.common.request_timeout.max(self.config.max_poll_interval + JOIN_GROUP_TIMEOUT_LAPSE);
        let session = self.config.session_timeout;
        let rebalance = self.config.max_poll_interval;

        let member = self.classic();
        let generation = member.generation.clone();
        let reason: String = member.rejoin_reason.chars().take(255).collect();
        let member_id = member.member_id();
        let group = self.member().group_id();
        let instance = self.member().instance_id();
        let context = ConsumerRequestContext::Join { generation };

        self.net.send_with(
            Limits { timeout: Some(timeout), ..Limits::default() },
            node,
            ApiKey::JoinGroup,
            Some(context),
            ctx,
            |version| {
                let request = JoinGroupRequest::default()
                    .with_group_id(group)
                    .with_session_timeout_ms(session.as_millis() as i32)
                    .with_rebalance_timeout_ms(rebalance.as_millis() as i32)
                    .with_member_id(member_id)
                    .with_protocol_type(StrBytes::from_static_str(PROTOCOL_TYPE))
                    .with_protocols(protocols);
                let request = if version >= 5 { request.with_group_instance_id(instance) } else { request };
                let reason = Some(StrBytes::from_string(reason));
                RequestKind::JoinGroup(if version >= 8 { request.with_reason(reason) } else { request })
            },
        );
    }

    /// Builds the member's subscription metadata for each assignor (`ConsumerCoordinator.metadata`).
    fn join_protocols(&mut self) -> Vec<JoinGroupRequestProtocol> {
        let topics = self.subscription.topics.clone();
        let owned_partitions: Vec<TopicPartition> = self.subscription.assigned().into_iter().collect();
        let rack = Some(&self.config.client_rack).filter(|rack| !rack.is_empty()).map(|rack| rack.as_str().into());
        let assignors = self.config.assignors();
        let custom = self.custom_assignor.as_mut().map(|custom| (custom.name, custom.user_data.take()));

        let member = self.classic();
        member.joined_topics = Some(topics.clone());
        let generation = member.generation.id;

        // Sticky assignors use the owned partitions to limit movement. If two members claim the same partition, the
        // generation shows which claim is stale.
        let protocol = |assignor: Assignor| {
            let last = member.last_assignments.get(&assignor).cloned().unwrap_or_default();
            let (name, user_data) = custom.clone().unwrap_or_else(|| (assignor.name(), assignor.user_data(&last)));
            let subscription = Subscription {
                topics: topics.iter().cloned().collect(),
                user_data,
                owned_partitions: owned_partitions.clone(),
                generation_id: (generation >= 0).then_some(generation),
                rack_id: rack.clone(),
            };
            JoinGroupRequestProtocol::default()
                .with_name(StrBytes::from_static_str(name))
                .with_metadata(subscription.encode(CONSUMER_PROTOCOL_VERSION))
        };
        assignors.into_iter().map(protocol).collect()
    }

    /// Continues with SyncGroup after a successful join. Otherwise, records the failure for `join_if_needed`.
    pub(super) fn handle_join_response(
        &mut self,
        sent_generation: &Generation,
        response: &JoinGroupResponse,
        ctx: &mut Ctx<'_>,
    ) {
        let error = ErrorCode(response.error_code);
        if error.is_ok() {
            return self.handle_join_success(response, ctx);
        }

        if matches!(error, ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) {
            self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx);
        }
        self.log_join_error(ApiKey::JoinGroup, error, sent_generation, ctx);

        let mut failure = JoinFailure::from_error(error);
        match error {
            // If the generation has changed since the request was sent, the error is about the old one.
            ErrorCode::UNKNOWN_MEMBER_ID if self.classic().generation == *sent_generation => {
                self.classic().reset_on_error("JOIN_GROUP", error, ctx);
            }
            // A dynamic member's first join only gets it an ID, so that retries don't each add a member (KIP-394).
            ErrorCode::MEMBER_ID_REQUIRED => {
                let member_id: Arc<str> = (*response.member_id).into();
                let member = self.classic();
                member.request_rejoin(&format!("need to re-join with the given member-id: {member_id}"), ctx);
                member.generation = Generation { member_id, ..Generation::none() };
            }
            _ => {}
        }

        if let JoinRecovery::Throw(exception) = &mut failure.recovery {
            *exception = self.fatal_exception(error, "Unexpected error in join group response: ");
        }
        self.classic().join = JoinState::Failed(failure);
    }

    fn handle_join_success(&mut self, response: &JoinGroupResponse, ctx: &mut Ctx<'_>) {
        let is_consistent = response.protocol_type.as_ref().is_none_or(|kind| &**kind == PROTOCOL_TYPE);
        if !is_consistent {
            self.classic().join = JoinState::Failed(JoinFailure::from_error(ErrorCode::INCONSISTENT_GROUP_PROTOCOL));
            return;
        }
        if self.classic().state != MemberState::PreparingRebalance {
            // The member left the group while the request was in flight.
            let failure = JoinFailure {
                error: None,
                exception_name: "UnjoinedGroupException".into(),
                message: None,
                recovery: JoinRecovery::RetryAfterBackoff,
            };
            self.classic().join = JoinState::Failed(failure);
            return;
        }

        let is_leader = response.leader == response.member_id;
        let member = self.classic();
        member.state = MemberState::CompletingRebalance;
        member.generation = Generation {
            id: response.generation_id,
            member_id: (*response.member_id).into(),
            protocol: response.protocol_name.as_ref().map(|name| (**name).into()),
        };

        log!(ctx, Info, CONSUMER_COORDINATOR, "Successfully joined group with generation {}", member.generation);
        let generation = member.generation.id;
        let protocol = member.generation.protocol.clone().unwrap_or_default();
        let group = self.member().group.clone();
        let member = self.member().owner_name();
        ctx.fact(Fact::JoinedGroup { group, member, generation, protocol, leads: is_leader });

        // Heartbeats start before SyncGroup, so that the session stays alive while the leader computes the assignment.
        self.enable_heartbeat(ctx);
        match is_leader {
            true => self.on_leader_elected(response, ctx),
            false => self.send_sync(Vec::new(), ctx),
        }
    }

    /// As group leader, collects all the members' topics and assigns their partitions (`onLeaderElected`).
    fn on_leader_elected(&mut self, response: &JoinGroupResponse, ctx: &mut Ctx<'_>) {
        // The coordinator has picked an assignor that every member supports.
        let name = response.protocol_name.as_ref().map_or("", |name| &**name);
        let assignor = Assignor::from_name(name).filter(|assignor| self.config.assignors().contains(assignor));
        if assignor.is_none() && self.custom_assignor.as_ref().is_none_or(|custom| custom.name != name) {
            let message = format!("Coordinator selected invalid assignment protocol: {name}");
            self.classic().join = JoinState::Failed(JoinFailure::fatal(exceptions::ILLEGAL_STATE, message));
            return;
        }

        let members = match read_members(&response.members) {
            Ok(members) => members,
            Err(error) => {
                let failure = JoinFailure::fatal(exceptions::SCHEMA, error.to_string());
                self.classic().join = JoinState::Failed(failure);
                return;
            }
        };

        // The leader watches the metadata of all the members' topics, including those that it doesn't subscribe to.
        self.classic().group_topics = subscribed_topics(&members);
        self.classic().is_leader = true;
        self.update_metadata_topics();

        // A static leader that restarts in a stable group must not reassign, but it resumes watching (KIP-814).
        self.classic().has_skipped_assignment = response.skip_assignment;
        if response.skip_assignment {
            self.save_assignment_snapshot();
            return self.send_sync(Vec::new(), ctx);
        }

        self.classic().join = JoinState::Leading(members, assignor);
        if !self.net.metadata().is_refresh_requested() {
            self.perform_assignment(ctx);
        }
    }

    /// Computes the assignment if this member is the leader. Kafka's leader waits for a pending metadata refresh
    /// (`ensureFreshMetadata`), but not for every topic to appear, because a topic may not exist.
    pub(super) fn perform_assignment(&mut self, ctx: &mut Ctx<'_>) {
        let metadata = self.net.metadata();
        let Some(member) = self.membership.as_ref().and_then(Membership::classic) else { return };
        let JoinState::Leading(members, assignor) = &member.join else { return };
        let topics = metadata.partitions_per_topic(member.group_topics.iter(), true);

        // With a custom assignor, the application computes the assignment, and SyncGroup waits for it.
        let Some(assignor) = assignor else {
            let counts = topics.iter().map(|(topic, partitions)| (topic.clone(), partitions.len() as i32)).collect();
            let step = RebalanceStep::Assign(members.clone(), counts);
            self.classic().join = JoinState::InFlight;
            self.save_assignment_snapshot();
            return self.queue_rebalance_step(step);
        };

        match assignor.perform_assignment(members, &topics) {
            Ok(assignments) => {
                self.save_assignment_snapshot();
                self.send_sync(assignments, ctx);
            }
            Err(error) => {
                let exception = match error {
                    assignor::AssignError::NullPointer => exceptions::NULL_POINTER,
                    assignor::AssignError::IllegalState(_) => exceptions::ILLEGAL_STATE,
                    assignor::AssignError::Subscription(_) => exceptions::SCHEMA,
                };
                self.classic().join = JoinState::Failed(JoinFailure::fatal(exception, error.to_string()));
                self.needs_another_round = true;
            }
        }
    }

    /// Remembers the metadata behind the assignment, so that a change, such as a new partition, triggers a rebalance.
    fn save_assignment_snapshot(&mut self) {
        let snapshot = self.metadata_snapshot();
        self.classic().assignment_snapshot = Some(snapshot);
        self.classic().metadata_changed = false;
    }

    /// Sends SyncGroup. `assignments` is empty unless this member is the leader and has computed them.
    pub(super) fn send_sync(&mut self, assignments: Vec<SyncGroupRequestAssignment>, ctx: &mut Ctx<'_>) {
        let Some(node) = self.coordinator(ctx).filter(|node| self.net.can_send(*node)) else {
            self.classic().join = JoinState::Failed(JoinFailure::from_error(ErrorCode::COORDINATOR_NOT_AVAILABLE));
            self.needs_another_round = true;
            return;
        };

        let group = self.member().group_id();
        let instance = self.member().instance_id();
        let member = self.classic();
        member.join = JoinState::InFlight;
        let generation = member.generation.clone();

        let request = SyncGroupRequest::default()
            .with_group_id(group)
            .with_generation_id(generation.id)
            .with_member_id(member.member_id())
            .with_assignments(assignments);
        let protocol = generation.protocol.as_ref().map(|name| StrBytes::from_string(name.to_string()));
        self.net.send(node, ApiKey::SyncGroup, Some(ConsumerRequestContext::Sync { generation }), ctx, |version| {
            let request = if version >= 3 { request.with_group_instance_id(instance) } else { request };
            // From v5, the coordinator checks that the member agrees on the protocol type and name (KIP-559).
            RequestKind::SyncGroup(match version {
                0..5 => request,
                _ => request
                    .with_protocol_type(Some(StrBytes::from_static_str(PROTOCOL_TYPE)))
                    .with_protocol_name(protocol),
            })
        });
    }

    /// Stores the member's assignment or the failure. `join_if_needed` acts on it inside `poll`.
    pub(super) fn handle_sync_response(
        &mut self,
        sent_generation: &Generation,
        response: &SyncGroupResponse,
        ctx: &mut Ctx<'_>,
    ) {
        let error = ErrorCode(response.error_code);
        self.log_join_error(ApiKey::SyncGroup, error, sent_generation, ctx);

        let member = self.classic();
        if error.is_ok() {
            let is_same_type = response.protocol_type.as_ref().is_none_or(|kind| &**kind == PROTOCOL_TYPE);
            let is_same_name =
                response.protocol_name.as_ref().is_none_or(|n| Some(&**n) == member.generation.protocol.as_deref());
            member.join = if member.generation.is_reset() || member.state != MemberState::CompletingRebalance {
                // The member left or was removed while the request was in flight, so this assignment is outdated.
                JoinState::Failed(JoinFailure::from_error(ErrorCode::ILLEGAL_GENERATION))
            } else if !is_same_type || !is_same_name {
                JoinState::Failed(JoinFailure::from_error(ErrorCode::INCONSISTENT_GROUP_PROTOCOL))
            } else {
                log!(ctx, Info, CONSUMER_COORDINATOR, "Successfully synced group in generation {}", member.generation);
                member.state = MemberState::Stable;
                member.rejoin_reason.clear();
                member.rejoin_needed = false;
                JoinState::Done(response.assignment.clone())
            };
            return;
        }

        let mut failure = JoinFailure::from_error(error);
        match error {
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION => {
                if member.generation == *sent_generation {
                    member.reset_on_error("SYNC_GROUP", error, ctx);
                }
            }
            ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR => {
                self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx)
            }
            // Another rebalance has already started. The member keeps its ID and joins again.
            ErrorCode::REBALANCE_IN_PROGRESS => {}
            error => {
                failure.recovery =
                    JoinRecovery::Throw(self.fatal_exception(error, "Unexpected error from SyncGroup: "));
            }
        }
        self.classic().join = JoinState::Failed(failure);
    }

    /// Handles a JoinGroup or SyncGroup request that will never get a response.
    pub(super) fn handle_join_request_failure(&mut self, error: ErrorCode) {
        let member = self.classic();
        if matches!(member.join, JoinState::InFlight) {
            member.join = JoinState::Failed(JoinFailure::from_error(error));
        }
    }

    fn on_join_failure(&mut self, failure: JoinFailure, ctx: &mut Ctx<'_>) {
        let not_before = ctx.now() + self.config.common.retry_backoff;
        let member = self.classic();

        // `MEMBER_ID_REQUIRED` has already requested a rejoin, with its own reason.
        if failure.error != Some(ErrorCode::MEMBER_ID_REQUIRED) {
            // The log gets a longer reason than the coordinator does.
            log!(
                ctx,
                Info,
                CONSUMER_COORDINATOR,
                "Request joining group due to: rebalance failed due to '{}' ({})",
                failure.message,
                failure.exception_name
            );
            member.rejoin_reason = format!("rebalance failed due to {}", failure.exception_name);
            member.rejoin_needed = true;
        }

        match failure.recovery {
            JoinRecovery::RetryImmediately => {}
            JoinRecovery::RetryAfterBackoff => member.join_not_before = not_before,
            JoinRecovery::Throw(exception) => self.throw(exception, ctx),
        }
    }

    /// Applies the assignment (`onJoinComplete`). A cooperative rebalance revokes the moved partitions and rejoins.
    fn on_join_complete(&mut self, assignment: &Bytes, ctx: &mut Ctx<'_>) {
        let member = self.classic();
        member.needs_join_prepare = true;

        // The member may have left or been removed between the SyncGroup response and this poll.
        if member.generation.is_reset() || member.state != MemberState::Stable {
            let Generation { id, member_id, .. } = &member.generation;
            let reason = format!(
                "rebalance failed since the generation/state was modified by heartbeat thread to Generation{{\
                 generationId={id}, memberId='{member_id}', protocol='null'}}/{} before the rebalance callback \
                 triggered",
                "UNJOINED"
            );
            return member.reset_and_rejoin(&reason, true, ctx);
        }

        member.assignment_generation = member.generation.clone();
        if !member.is_leader {
            // Only the leader watches for metadata changes.
            member.assignment_snapshot = None;
            member.metadata_changed = false;
            member.has_skipped_assignment = false;
        }

        let (assigned, user_data): (SortedSet<TopicPartition>, _) = match Assignment::decode(assignment) {
            Ok(assignment) => (assignment.partitions.into_iter().collect(), assignment.user_data),
            Err(error) => return self.throw(Throwable::new(exceptions::SCHEMA, error.0), ctx),
        };
        let assigned = match ctx.is_mutant(Mutant::MemberTakesEverything) {
            true => {
                self.subscription.topics.iter().flat_map(|topic| self.net.metadata().partitions_of(topic)).collect()
            }
            false => assigned,
        };

        // The application may have changed its subscription during the rebalance.
        if !self.subscription.is_pattern() && assigned.iter().any(|tp| !self.subscription.topics.contains(&tp.topic)) {
            return self.classic().request_rejoin("received assignment does not match the current subscription", ctx);
        }

        // A cooperative member only now learns which partitions to revoke. Rejoining starts the second rebalance, which
        // gives them to their new owners.
        let owned = self.subscription.assigned();
        let added: Vec<TopicPartition> = assigned.difference(&owned).cloned().collect();
        if self.classic().protocol == Some(RebalanceProtocol::Cooperative) {
            let revoked: Vec<TopicPartition> = owned.difference(&assigned).cloned().collect();
            if !revoked.is_empty() {
                self.notify_partitions_revoked(revoked, ctx);
                self.classic().request_rejoin("need to revoke partitions and re-join", ctx);
            }
        }

        // A sticky assignor sends its last assignment or generation in the next JoinGroup.
        let member = self.classic();
        if let Some(assignor) = member.generation.protocol.as_deref().and_then(Assignor::from_name) {
            let partitions = Some(assigned.iter().cloned().collect());
            member.last_assignments.insert(assignor, LastAssignment { partitions, generation: member.generation.id });
        }

        self.commits.next_auto_commit_at = self.next_auto_commit(ctx.now());
        self.subscription.assign(&assigned);
        let generation = self.member().generation().id;
        self.notify_partitions_assigned(added, generation, ctx);
        self.queue_rebalance_step(RebalanceStep::Assigned(user_data));
        self.needs_another_round = true;
    }
}

//! Sends heartbeats for the consumer and share group protocols (`AbstractHeartbeatRequestManager`).
//!
//! A member uses heartbeats to join, stay in, and leave the group, and to receive its assignment (KIP-848). The member
//! epoch in the request says which:
//!
//! | Member epoch | Meaning |
//! |---|---|
//! | 0 | Join, or rejoin after being fenced. |
//! | Positive | Stay. This is the last epoch that the coordinator gave the member. |
//! | -1 | Leave. |
//! | -2 | Leave as a static member, whose partitions stay reserved until its session expires. |
//!
//! The response has the member's epoch, the heartbeat interval, and any new assignment, which `consumer_member`
//! reconciles. The broker's configs set the interval and the session timeout, but the member itself still enforces
//! `max.poll.interval.ms`.
//!
//! Only one regular heartbeat is in flight at a time, and it only includes the fields that have changed since the last
//! successful one. After a failure, the member can't know what the coordinator has, so it sends the fields again.

use super::consumer_member::{LocalAssignment, MemberState, PartitionsByTopicId};
use super::logging::CoordinatorLoss;
use super::subscription::Reads;
use super::{Consumer, ConsumerRequestContext, topic_name};
use crate::base::{SimDuration, SimTime, SortedSet};
use crate::client::admin::Throwable;
use crate::machine::reasons::POLL_TIMEOUT;
use crate::machine::{Ctx, Fact};
use crate::wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use crate::wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
use crate::wire::share::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes};
use std::sync::Arc;

/// The network thread's longest sleep (`ConsumerNetworkThread.MAX_POLL_TIMEOUT_MS`). The thread only checks whether the
/// application is still polling when it wakes up.
const MAX_SLEEP: SimDuration = SimDuration::from_secs(5);

/// The member epochs that mean leaving: permanently, or, for a static member, until the instance returns.
const LEAVE_GROUP_MEMBER_EPOCH: i32 = -1;
const LEAVE_GROUP_STATIC_MEMBER_EPOCH: i32 = -2;

const CONSUMER_PROTOCOL_NOT_SUPPORTED: &str = "The cluster does not support the new CONSUMER group protocol. Set \
    group.protocol=classic on the consumer configs to revert to the CLASSIC protocol until the cluster is upgraded.";

const SHARE_PROTOCOL_NOT_SUPPORTED: &str = "The cluster does not support the share group protocol. To use share \
    groups, the cluster must have the share group protocol enabled.";

/// The fields that the member has already sent to the coordinator.
#[derive(Clone, Debug, Default)]
struct SentHeartbeatFields {
    rebalance_timeout: Option<SimDuration>,
    topics: Option<SortedSet<Arc<str>>>,
    regex: Option<String>,
    assignor: Option<String>,
    /// The owned partitions. `Some(None)` means that it has owned nothing since it joined.
    owned: Option<Option<LocalAssignment>>,
}

/// The schedule and contents of the next heartbeat.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupHeartbeat {
    /// Set by the coordinator.
    pub(super) interval: SimDuration,
    pub(super) due: SimTime,
    not_before: SimTime,
    pub(super) in_flight: bool,
    sent_fields: SentHeartbeatFields,
}

impl Consumer {
    /// Sends a consumer or share group heartbeat when it's due, as Kafka's network thread does.
    pub(super) fn drive_group_heartbeat(&mut self, ctx: &mut Ctx<'_>) {
        let Some(node) = self.last_known_coordinator() else { return self.find_coordinator(ctx) };
        if !self.consumer_member().is_in_group() {
            return;
        }

        let now = ctx.now();
        if self.has_stopped_polling(now) {
            return self.leave_on_poll_timeout(ctx);
        }
        if !self.application.is_polling() {
            self.wake(now + MAX_SLEEP);
        }

        // Joins and acknowledgments don't wait for the interval, because the rebalance can't progress without them.
        let member = self.consumer_member();
        let should_heartbeat_now = matches!(member.state, MemberState::Joining | MemberState::Acknowledging);
        let heartbeat = &member.heartbeat;
        let due = if should_heartbeat_now { now } else { heartbeat.due.max(heartbeat.not_before) };
        if heartbeat.in_flight {
            return;
        }
        if due > now {
            return self.wake(due);
        }

        if self.net.ready(node, ctx) {
            self.send_group_heartbeat(node, ctx);
        } else if !self.net.is_waiting(node) {
            self.handle_group_heartbeat_disconnect(ctx);
            self.needs_another_round = true;
        }
    }

    /// Returns whether the application has gone `max.poll.interval.ms` without polling. Returning to `poll` at this
    /// exact moment counts as on time.
    fn has_stopped_polling(&self, now: SimTime) -> bool {
        let polled_at = self.membership.as_ref().map_or(now, |member| member.polled_at);
        let is_still_processing = self.application.done_at(SimDuration::ZERO).is_none_or(|until| until > now);
        !self.application.is_polling() && is_still_processing && polled_at + self.config.max_poll_interval <= now
    }

    fn send_group_heartbeat(&mut self, node: i32, ctx: &mut Ctx<'_>) {
        if self.is_share() && self.net.advertised(node, ApiKey::ShareGroupHeartbeat).is_none() {
            return self.handle_group_heartbeat_error(ErrorCode::UNSUPPORTED_VERSION, None, ctx);
        }

        let is_joining = self.consumer_member().state == MemberState::Joining;
        let (topics, regex) = self.subscribed_topics_or_regex();
        let request = self.build_heartbeat_request(is_joining, topics, regex);

        let now = ctx.now();
        let member = self.consumer_member();
        member.heartbeat.in_flight = true;
        member.heartbeat.due = now + member.heartbeat.interval;
        member.on_heartbeat_sent(ctx);

        self.send_heartbeat_request(node, request, ConsumerRequestContext::GroupHeartbeat, ctx);
        self.needs_another_round = true;
    }

    /// Sends a heartbeat. A share group's heartbeat has some of the same fields.
    fn send_heartbeat_request(
        &mut self,
        node: i32,
        request: ConsumerGroupHeartbeatRequest,
        context: ConsumerRequestContext,
        ctx: &mut Ctx<'_>,
    ) {
        let request = match self.is_share() {
            true => RequestKind::ShareGroupHeartbeat(ShareGroupHeartbeatRequest {
                group_id: request.group_id.0,
                member_id: request.member_id,
                member_epoch: request.member_epoch,
                rack_id: request.rack_id,
                subscribed_topic_names: request
                    .subscribed_topic_names
                    .map(|names| names.into_iter().map(|it| it.0).collect()),
            }),
            false => RequestKind::ConsumerGroupHeartbeat(request),
        };
        let api = if self.is_share() { ApiKey::ShareGroupHeartbeat } else { ApiKey::ConsumerGroupHeartbeat };
        self.net.send(node, api, Some(context), ctx, |_| request);
    }

    /// Returns the subscription: topic names, or a regular expression for the coordinator to resolve.
    fn subscribed_topics_or_regex(&self) -> (SortedSet<Arc<str>>, Option<String>) {
        match &self.subscription.reads {
            Some(Reads::BrokerPattern(regex)) => (SortedSet::new(), Some(regex.clone())),
            _ => (self.subscription.topics.clone(), None),
        }
    }

    /// Builds a heartbeat with the fields that have changed, or with all of them when joining.
    fn build_heartbeat_request(
        &mut self,
        send_all_fields: bool,
        topics: SortedSet<Arc<str>>,
        regex: Option<String>,
    ) -> ConsumerGroupHeartbeatRequest {
        let timeout = self.config.max_poll_interval;
        let assignor = self.config.group_remote_assignor.clone();
        let rack = Some(self.config.client_rack.clone()).filter(|rack| send_all_fields && !rack.is_empty());
        let group = self.member().group_id();
        let instance = self.member().instance_id();

        let member = self.consumer_member();
        let mut request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(group)
            .with_member_id(StrBytes::from_string(member.member_id().to_string()))
            .with_member_epoch(member.epoch())
            .with_instance_id(instance)
            .with_rack_id(rack.map(StrBytes::from_string));

        // A field that is left unset tells the coordinator that it hasn't changed.
        let owned = member.current.clone();
        let sent = &mut member.heartbeat.sent_fields;
        if send_all_fields || sent.rebalance_timeout != Some(timeout) {
            request.rebalance_timeout_ms = timeout.as_millis() as i32;
            sent.rebalance_timeout = Some(timeout);
        }
        if send_all_fields || sent.topics.as_ref() != Some(&topics) {
            request.subscribed_topic_names = Some(topics.iter().map(|topic| topic_name(topic)).collect());
            sent.topics = Some(topics);
        }
        if send_all_fields && regex.is_some() || sent.regex != regex {
            // Null means unchanged, so it takes an empty string to remove the regular expression.
            request.subscribed_topic_regex = Some(StrBytes::from_string(regex.clone().unwrap_or_default()));
            sent.regex = regex;
        }
        if assignor.is_some() && (send_all_fields || sent.assignor != assignor) {
            request.server_assignor = assignor.clone().map(StrBytes::from_string);
            sent.assignor = assignor;
        }

        // Listing the owned partitions is how the member acknowledges an assignment.
        if send_all_fields || sent.owned.as_ref() != Some(&owned) {
            let topics = owned.iter().flat_map(|owned| &owned.partitions);
            let topic = |(id, partitions): (&uuid::Uuid, &SortedSet<i32>)| {
                TopicPartitions::default().with_topic_id(*id).with_partitions(partitions.iter().copied().collect())
            };
            request.topic_partitions = Some(topics.map(topic).collect());
            sent.owned = Some(owned);
        }

        request
    }

    /// Handles a share group's response like a consumer group's, which has the same fields.
    pub(super) fn handle_share_heartbeat_response(
        &mut self,
        response: &ShareGroupHeartbeatResponse,
        ctx: &mut Ctx<'_>,
    ) {
        use crate::wire::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};

        let mut converted = ConsumerGroupHeartbeatResponse::default();
        converted.error_code = response.error_code;
        converted.error_message = response.error_message.clone();
        converted.member_epoch = response.member_epoch;
        converted.heartbeat_interval_ms = response.heartbeat_interval_ms;
        converted.assignment = response.assignment.as_ref().map(|assignment| {
            let topics = assignment.topic_partitions.iter();
            let topics = topics
                .map(|it| TopicPartitions::default().with_topic_id(it.topic_id).with_partitions(it.partitions.clone()));
            Assignment::default().with_topic_partitions(topics.collect())
        });

        self.handle_group_heartbeat_response(&converted, ctx);
    }

    /// Takes the heartbeat interval, the member epoch, and any new target assignment from a response.
    pub(super) fn handle_group_heartbeat_response(
        &mut self,
        response: &ConsumerGroupHeartbeatResponse,
        ctx: &mut Ctx<'_>,
    ) {
        let error = ErrorCode(response.error_code);
        if !error.is_ok() {
            return self.handle_group_heartbeat_error(error, response.error_message.as_deref(), ctx);
        }

        let interval = SimDuration::from_millis(response.heartbeat_interval_ms.max(0) as u64);
        let now = ctx.now();
        let member = self.consumer_member();
        let heartbeat = &mut member.heartbeat;
        heartbeat.in_flight = false;
        heartbeat.not_before = SimTime::ZERO;
        if heartbeat.interval != interval {
            heartbeat.interval = interval;
            heartbeat.due = now + interval;
        }

        // The member may have left while the heartbeat was in flight.
        if !member.is_in_group() || response.member_epoch < 0 {
            return;
        }
        self.update_member_epoch(response.member_epoch, ctx);

        if let Some(assignment) = &response.assignment {
            let topic = |topic: &crate::wire::messages::consumer_group_heartbeat_response::TopicPartitions| {
                (topic.topic_id, topic.partitions.iter().copied().collect())
            };
            let assigned: PartitionsByTopicId = assignment.topic_partitions.iter().map(topic).collect();
            self.consumer_member().set_target_assignment(assigned, ctx);
            self.update_metadata_topics();
        }
        self.needs_another_round = true;
    }

    /// Handles an error response (`onErrorResponse`).
    fn handle_group_heartbeat_error(&mut self, error: ErrorCode, message: Option<&str>, ctx: &mut Ctx<'_>) {
        self.back_off_group_heartbeat(ctx);
        self.needs_another_round = true;

        let error_message = message.unwrap_or(error.message());
        let backoff = self.consumer_member().heartbeat.not_before.since(ctx.now());
        self.log_heartbeat_error(error, error_message, backoff, ctx);

        match error {
            // Skip the backoff, so that the next heartbeat goes out as soon as the new coordinator is found.
            ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_NOT_AVAILABLE => {
                self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx);
                self.consumer_member().heartbeat.not_before = SimTime::ZERO;
            }
            // This is the right coordinator, but it's still loading its groups. Retry after the backoff.
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS => {}
            // Skip the backoff, so that the member rejoins as soon as it has dropped its partitions.
            ErrorCode::FENCED_MEMBER_EPOCH | ErrorCode::UNKNOWN_MEMBER_ID => {
                self.consumer_member().heartbeat.not_before = SimTime::ZERO;
                self.transition_to_fenced(error_message, ctx);
            }
            error => {
                let message = match error {
                    ErrorCode::GROUP_AUTHORIZATION_FAILED => self.fatal_exception(error, "").message().into(),
                    ErrorCode::UNSUPPORTED_VERSION if self.is_share() => SHARE_PROTOCOL_NOT_SUPPORTED.into(),
                    ErrorCode::UNSUPPORTED_VERSION => CONSUMER_PROTOCOL_NOT_SUPPORTED.into(),
                    ErrorCode::INVALID_REGULAR_EXPRESSION => {
                        format!("Invalid RE2J SubscriptionPattern provided in the call to subscribe. {error_message}")
                    }
                    _ => error_message.to_owned(),
                };
                self.consumer_member().reset_to(MemberState::Fatal, ctx);
                self.throw(Throwable::of(error, Some(&message)), ctx);
            }
        }
    }

    /// Handles the coordinator rejecting the member's ID or epoch. Its partitions are lost on the next poll.
    fn transition_to_fenced(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        if !self.consumer_member().is_in_group() {
            return;
        }

        let group = self.member().group.clone();
        let member = self.member().owner_name();
        let epoch = self.consumer_member().epoch();
        ctx.fact(Fact::MemberFenced { group, member, epoch, reason: reason.into() });
        self.consumer_member().reset_to(MemberState::Fenced, ctx);
    }

    /// Handles a heartbeat whose connection was lost.
    pub(super) fn handle_group_heartbeat_disconnect(&mut self, ctx: &mut Ctx<'_>) {
        self.back_off_group_heartbeat(ctx);
        self.mark_coordinator_unknown(CoordinatorLoss::Disconnected, ctx);
    }

    /// Backs off, and makes the next heartbeat send every field again. Kafka passes `max.poll.interval.ms` as the
    /// backoff's jitter, so the backoff is either zero or the maximum.
    fn back_off_group_heartbeat(&mut self, ctx: &mut Ctx<'_>) {
        let backoff = self.config.common.retry_backoff;
        let max = self.config.common.retry_backoff_max;
        let wait = if max > backoff && ctx.rng().below(2) == 0 { SimDuration::ZERO } else { max };

        let now = ctx.now();
        let heartbeat = &mut self.consumer_member().heartbeat;
        heartbeat.in_flight = false;
        heartbeat.due = now;
        heartbeat.not_before = now + wait;
        heartbeat.sent_fields = SentHeartbeatFields::default();
    }

    /// Leaves the group because the application exceeded `max.poll.interval.ms` between polls.
    fn leave_on_poll_timeout(&mut self, ctx: &mut Ctx<'_>) {
        self.log_poll_timeout(ctx);
        let (topics, regex) = self.subscribed_topics_or_regex();
        self.send_leave(POLL_TIMEOUT, topics, regex, ctx);

        self.consumer_member().reset_to(MemberState::Stale, ctx);
        let heartbeat = &mut self.consumer_member().heartbeat;
        *heartbeat = GroupHeartbeat { interval: heartbeat.interval, ..GroupHeartbeat::default() };
    }

    /// Leaves the group. A static member only leaves until a consumer with the same instance ID joins.
    pub(super) fn leave_consumer_group(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        if self.consumer_member().is_in_group() {
            self.send_leave(reason, SortedSet::new(), None, ctx);
        }
        self.consumer_member().reset_to(MemberState::Unsubscribed, ctx);
    }

    /// Sends a heartbeat with a leave epoch, if the coordinator is reachable. Otherwise, the session has to time out.
    fn send_leave(&mut self, reason: &str, topics: SortedSet<Arc<str>>, regex: Option<String>, ctx: &mut Ctx<'_>) {
        let Some(node) = self.last_known_coordinator().filter(|node| self.net.can_send(*node)) else { return };

        self.consumer_member().current = None;
        let is_static = self.member().instance.is_some();
        let request = self.build_heartbeat_request(false, topics, regex);
        let request = request.with_member_epoch(if is_static {
            LEAVE_GROUP_STATIC_MEMBER_EPOCH
        } else {
            LEAVE_GROUP_MEMBER_EPOCH
        });
        self.send_heartbeat_request(node, request, ConsumerRequestContext::Leave, ctx);
        self.leaves_in_flight += 1;

        if !is_static {
            let group = self.member().group.clone();
            let member = self.member().owner_name();
            ctx.fact(Fact::LeftGroup { group, member, reason: reason.into() });
        }
    }
}

//! Group membership: the state that both group protocols share, and the dispatch between them.
//!
//! A consumer group divides its topics' partitions among its members, so that each partition has one owner at a time.
//! The group coordinator (`coordinator`) tracks the members by their heartbeats. When one joins, leaves, or times out,
//! the group *rebalances*. `group.protocol` chooses how:
//!
//! | | Classic (`classic_member`, `joining`, `heartbeat`) | Consumer, KIP-848 (`consumer_member`, `group_heartbeat`) |
//! |---|---|---|
//! | Requests | JoinGroup, SyncGroup, Heartbeat, LeaveGroup | ConsumerGroupHeartbeat |
//! | Assignor | the group leader | the coordinator |
//! | Rebalance | all members rejoin | each heartbeat advances one member |
//! | Version | the group's generation | the member's own epoch |
//!
//! Both protocols tell the application's rebalance listener when partitions are *assigned*, *revoked*, or *lost*. A
//! member still owns a partition while it's being revoked, so it can commit offsets. A lost partition may already
//! belong to another member.
//!
//! A share group's member is a KIP-848 member with its own heartbeat API. It doesn't own its partitions, so it has
//! nothing to revoke.
//!
//! Other modules should call the methods here, and match on [`Protocol`] only for features that exist in just one
//! protocol.

use super::classic_member::{ClassicMember, Generation};
use super::consumer_member::{ConsumerMember, MemberState};
use super::coordinator::Coordinator;
use super::{Consumer, ConsumerConfig, RebalanceStep};
use crate::base::{SimTime, SortedSet, TopicPartition};
use crate::client::admin::Throwable;
use crate::client::consumer::config::GroupProtocol;
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::REBALANCE_LISTENER;
use crate::machine::{Ctx, Fact};
use crate::wire::messages::GroupId;
use crate::wire::{ErrorCode, StrBytes};
use std::sync::Arc;
use uuid::Uuid;

#[derive(Clone, Debug)]
pub(super) struct Membership {
    pub(super) group: Arc<str>,
    /// The `group.instance.id` of a static member (KIP-345).
    pub(super) instance: Option<Arc<str>>,
    pub(super) coordinator: Coordinator,
    /// When the application was last seen polling.
    pub(super) polled_at: SimTime,
    pub(super) protocol: Protocol,
}

/// The protocol-specific state of a member.
#[derive(Clone, Debug)]
pub(super) enum Protocol {
    Classic(Box<ClassicMember>),
    Consumer(Box<ConsumerMember>),
}

impl Membership {
    pub(super) fn new(config: &ConsumerConfig) -> Option<Self> {
        Some(Self {
            group: config.group_id.as_deref()?.into(),
            instance: config.group_instance_id.as_deref().map(Into::into),
            coordinator: Coordinator::default(),
            polled_at: SimTime::ZERO,
            protocol: match config.group_protocol {
                GroupProtocol::Classic if !config.share.enabled => {
                    Protocol::Classic(Box::new(ClassicMember::new(config)))
                }
                _ => Protocol::Consumer(Box::default()),
            },
        })
    }

    pub(super) fn group_id(&self) -> GroupId {
        GroupId(StrBytes::from_string(self.group.to_string()))
    }

    pub(super) fn instance_id(&self) -> Option<StrBytes> {
        self.instance.as_ref().map(|id| StrBytes::from_string(id.to_string()))
    }

    pub(super) fn classic(&self) -> Option<&ClassicMember> {
        match &self.protocol {
            Protocol::Classic(member) => Some(member),
            Protocol::Consumer(_) => None,
        }
    }

    pub(super) fn classic_mut(&mut self) -> Option<&mut ClassicMember> {
        match &mut self.protocol {
            Protocol::Classic(member) => Some(member),
            Protocol::Consumer(_) => None,
        }
    }

    /// Returns the member ID, which is empty if there isn't one yet.
    pub(super) fn member_id(&self) -> &str {
        match &self.protocol {
            Protocol::Classic(member) => &member.generation.member_id,
            Protocol::Consumer(member) => member.member_id(),
        }
    }

    /// Returns the member ID and the generation or epoch, which is -1 while the member isn't in the group.
    pub(super) fn generation(&self) -> Generation {
        match &self.protocol {
            Protocol::Classic(member) => member.generation.clone(),
            Protocol::Consumer(member) => member.generation(),
        }
    }

    /// Returns the member ID and epoch to send in OffsetFetch. Only the consumer protocol sends them.
    pub(super) fn member_id_and_epoch(&self) -> Option<(StrBytes, i32)> {
        let Protocol::Consumer(member) = &self.protocol else { return None };
        let generation = Some(member.generation()).filter(|generation| !generation.is_none())?;
        Some((StrBytes::from_string(generation.member_id.to_string()), generation.id))
    }

    /// Returns the name under which the member owns partitions. A static member uses its instance ID, which outlives
    /// the process.
    pub(super) fn owner_name(&self) -> Arc<str> {
        self.instance.clone().unwrap_or_else(|| match &self.protocol {
            Protocol::Classic(member) => member.generation.member_id.clone(),
            Protocol::Consumer(member) => member.name().clone(),
        })
    }

    pub(super) fn is_rebalancing(&self) -> bool {
        match &self.protocol {
            Protocol::Classic(member) => member.is_rebalancing(),
            Protocol::Consumer(member) => member.is_rebalancing(),
        }
    }

    /// Returns the IDs of the assigned topics. Only the consumer protocol assigns by topic ID.
    pub(super) fn assigned_topics(&self) -> SortedSet<Uuid> {
        match &self.protocol {
            Protocol::Classic(_) => SortedSet::new(),
            Protocol::Consumer(member) => member.assigned_topics(),
        }
    }

    /// Returns whether responses are read while the application is busy. A classic member's heartbeat thread reads
    /// them, as does the consumer protocol's network thread.
    pub(super) fn reads_responses_in_background(&self) -> bool {
        match &self.protocol {
            Protocol::Classic(member) => member.is_heartbeating(),
            Protocol::Consumer(_) => true,
        }
    }

    /// Returns whether the member will leave the group if the application stops polling.
    fn enforces_poll_timeout(&self) -> bool {
        match &self.protocol {
            Protocol::Classic(member) => member.is_heartbeating(),
            Protocol::Consumer(member) => member.is_in_group(),
        }
    }
}

impl Consumer {
    pub(super) fn member(&mut self) -> &mut Membership {
        self.membership.as_mut().expect("the consumer is in a group")
    }

    /// Returns the membership while the session timeout and `max.poll.interval.ms` are being enforced.
    pub(super) fn member_enforcing_timeouts(&self) -> Option<&Membership> {
        self.membership.as_ref().filter(|member| member.enforces_poll_timeout())
    }

    /// See [`Membership::reads_responses_in_background`].
    pub(super) fn reads_responses_in_background(&self) -> bool {
        self.membership.as_ref().is_some_and(Membership::reads_responses_in_background)
    }

    /// Sends heartbeats in the background, whatever the application is doing.
    pub(super) fn drive_heartbeats(&mut self, ctx: &mut Ctx<'_>) {
        match self.membership.as_ref().map(|member| &member.protocol) {
            Some(Protocol::Classic(_)) => self.drive_classic_heartbeat(ctx),
            Some(Protocol::Consumer(member)) => {
                // A share consumer has no rebalance listener to wait for.
                if self.is_share() && matches!(member.state, MemberState::Reconciling | MemberState::Fenced) {
                    self.reconcile(ctx);
                }
                self.drive_group_heartbeat(ctx);
            }
            None => {}
        }
    }

    /// Does the application thread's part of a rebalance inside `poll`. Returns whether the consumer can continue with
    /// its current assignment.
    pub(super) fn rebalance(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.membership.as_ref().map(|member| &member.protocol) {
            // A consumer with manually assigned partitions only uses its group for offsets, and never joins it.
            _ if !self.subscription.has_auto_assigned_partitions() => true,
            Some(Protocol::Classic(_)) => {
                self.check_assignment_strategy(ctx);
                self.join_if_needed(ctx)
            }
            Some(Protocol::Consumer(_)) => {
                self.reconcile(ctx);
                !self.is_closing()
            }
            None => true,
        }
    }

    /// Leaves the group without waiting for the response.
    pub(super) fn leave(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        match self.member().protocol {
            Protocol::Classic(_) => self.leave_classic_group(reason, ctx),
            Protocol::Consumer(_) => self.leave_consumer_group(reason, ctx),
        }
    }

    /// Returns Kafka's exception for a fatal error.
    pub(super) fn fatal_exception(&self, error: ErrorCode, unexpected_prefix: &str) -> Throwable {
        let group = self.membership.as_ref().map_or("", |member| &*member.group);
        let message = match error {
            ErrorCode::GROUP_AUTHORIZATION_FAILED => format!("Not authorized to access group: {group}"),
            ErrorCode::GROUP_MAX_SIZE_REACHED => {
                format!("Consumer group {group} already has the configured maximum number of members.")
            }
            ErrorCode::FENCED_INSTANCE_ID
            | ErrorCode::INCONSISTENT_GROUP_PROTOCOL
            | ErrorCode::INVALID_SESSION_TIMEOUT
            | ErrorCode::INVALID_GROUP_ID
            | ErrorCode::UNSUPPORTED_VERSION => error.message().into(),
            error => return Throwable::new(exceptions::KAFKA, format!("{unexpected_prefix}{}", error.message())),
        };
        Throwable::of(error, Some(&message))
    }

    /// Notifies the application's rebalance listener of an assignment that the coordinator made in `generation`.
    pub(super) fn notify_partitions_assigned(
        &mut self,
        added: Vec<TopicPartition>,
        generation: i32,
        ctx: &mut Ctx<'_>,
    ) {
        self.call_listener(self.config.application.assign_cost * added.len() as u64, ctx);

        let owned = self.subscription.assigned().into_iter().collect();
        if self.is_share() {
            return self.report_share_assignment(owned, ctx);
        }

        log!(ctx, Info, REBALANCE_LISTENER, "Adding newly assigned partitions: [{}]", added);
        let member = self.member();
        let group = member.group.clone();
        ctx.fact(Fact::PartitionsAssigned { group, member: member.owner_name(), generation, added, owned });
    }

    /// Calls the rebalance listener's `onPartitionsRevoked`.
    pub(super) fn notify_partitions_revoked(&mut self, partitions: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        self.call_listener(self.config.application.revoke_cost * partitions.len() as u64, ctx);

        let member = self.member();
        log!(ctx, Info, REBALANCE_LISTENER, "Revoke previously assigned partitions [{}]", partitions);
        ctx.fact(Fact::PartitionsRevoked { group: member.group.clone(), member: member.owner_name(), partitions });
    }

    /// Calls the rebalance listener's `onPartitionsLost`.
    pub(super) fn notify_partitions_lost(&mut self, partitions: Vec<TopicPartition>, ctx: &mut Ctx<'_>) {
        if self.is_share() {
            return self.report_share_assignment(Vec::new(), ctx);
        }

        self.call_listener(self.config.application.revoke_cost * partitions.len() as u64, ctx);

        let member = self.member();
        log!(ctx, Info, REBALANCE_LISTENER, "Lost previously assigned partitions [{}]", partitions);
        ctx.fact(Fact::PartitionsLost { group: member.group.clone(), member: member.owner_name(), partitions });
        self.queue_rebalance_step(RebalanceStep::Lost);
    }

    /// Drops the assignment before leaving the group (`onLeavePrepare`).
    pub(super) fn drop_assignment(&mut self, ctx: &mut Ctx<'_>) {
        let dropped: Vec<_> = self.subscription.assigned().into_iter().collect();
        if !self.subscription.has_auto_assigned_partitions() || dropped.is_empty() {
            return;
        }

        // A member that can't be sure it still owns its partitions reports them as lost.
        let is_lost = match &self.member().protocol {
            Protocol::Classic(member) => member.generation.is_none() || member.is_rebalancing(),
            Protocol::Consumer(member) => member.generation().is_none(),
        };
        match is_lost || self.is_share() {
            true => self.notify_partitions_lost(dropped, ctx),
            false => self.notify_partitions_revoked(dropped, ctx),
        }

        self.subscription.assign(&SortedSet::new());
    }

    pub(super) fn unsubscribe(&mut self, ctx: &mut Ctx<'_>) {
        if self.membership.is_some() {
            self.drop_assignment(ctx);
            self.leave("the consumer unsubscribed from all topics", ctx);
        }

        self.subscription.clear();
        self.update_metadata_topics();
    }
}

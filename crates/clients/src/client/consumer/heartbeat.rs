//! The classic protocol's heartbeat thread (KIP-62, `Heartbeat` and `HeartbeatThread`).
//!
//! It keeps a member in the group while the application processes records, by sending a Heartbeat request every
//! `heartbeat.interval.ms`. Two timeouts detect two different failures:
//!
//! | Timeout | Detects | Enforced by |
//! |---|---|---|
//! | `session.timeout.ms` | a process that crashed or is unreachable | the coordinator, which removes the member |
//! | `max.poll.interval.ms` | an application that stopped polling | this thread, which leaves the group |
//!
//! The coordinator can't contact a member, so a heartbeat response is also how a member learns of a rebalance. The
//! thread only notes that the member must rejoin. The application thread does that in its next `poll` (`joining`).

use super::classic_member::{Generation, MemberState};
use super::logging::CoordinatorLoss;
use super::{Consumer, ConsumerRequestContext};
use crate::base::{SimTime, exponential_backoff};
use crate::machine::Ctx;
use crate::machine::logging::log;
use crate::machine::logging::loggers::CONSUMER_COORDINATOR;
use crate::machine::reasons::POLL_TIMEOUT;
use crate::wire::messages::{HeartbeatRequest, HeartbeatResponse};
use crate::wire::{ApiKey, ErrorCode, RequestKind};

/// A member's heartbeat timers.
#[derive(Clone, Debug, Default)]
pub(super) struct Heartbeat {
    /// When the next heartbeat is due.
    pub(super) due: SimTime,
    pub(super) in_flight: bool,
    failures: u32,
    /// The coordinator is presumed dead if it hasn't responded by this time.
    pub(super) session_deadline: SimTime,
}

impl Consumer {
    /// Resets all the timers after a join (`HeartbeatThread.enable`).
    pub(super) fn enable_heartbeat(&mut self, ctx: &Ctx<'_>) {
        let now = ctx.now();
        let interval = self.config.heartbeat_interval;
        let session = self.config.session_timeout;

        let heartbeat = &mut self.classic().heartbeat;
        heartbeat.due = now + interval;
        heartbeat.session_deadline = now + session;
        self.member().polled_at = now;
    }

    /// Runs the heartbeat thread once: sends a heartbeat, or leaves the group if `max.poll.interval.ms` has passed.
    pub(super) fn drive_classic_heartbeat(&mut self, ctx: &mut Ctx<'_>) {
        if !self.classic().is_heartbeating() {
            return;
        }

        let now = ctx.now();
        let Some(node) = self.ensure_coordinator_ready(ctx) else { return };
        let is_polling = self.application.is_polling();
        let max_poll_interval = self.config.max_poll_interval;
        let poll_deadline = self.member().polled_at + max_poll_interval;

        let heartbeat = &mut self.classic().heartbeat;
        if heartbeat.session_deadline <= now {
            // Only the coordinator can expire a session. The member just suspects that the coordinator has failed.
            self.mark_coordinator_unknown(CoordinatorLoss::SessionTimeout, ctx);
            self.needs_another_round = true;
        } else if !is_polling && poll_deadline <= now {
            // More heartbeats would let a stuck application keep its partitions without consuming them.
            self.log_poll_timeout(ctx);
            self.leave(POLL_TIMEOUT, ctx);
        } else if !heartbeat.in_flight && heartbeat.due <= now {
            self.send_heartbeat(node, ctx);
        } else {
            let due = if heartbeat.in_flight { heartbeat.session_deadline } else { heartbeat.due };
            let due = due.min(heartbeat.session_deadline);
            self.wake(if is_polling { due } else { due.min(poll_deadline) });
        }
    }

    fn send_heartbeat(&mut self, node: i32, ctx: &mut Ctx<'_>) {
        let interval = self.config.heartbeat_interval;
        let group = self.member().group_id();
        let instance = self.member().instance_id();

        let member = self.classic();
        member.heartbeat.due = ctx.now() + interval;
        member.heartbeat.in_flight = true;

        let generation = member.generation.clone();
        let request = HeartbeatRequest::default()
            .with_group_id(group)
            .with_generation_id(generation.id)
            .with_member_id(member.member_id());
        self.net.send(
            node,
            ApiKey::Heartbeat,
            Some(ConsumerRequestContext::Heartbeat { generation }),
            ctx,
            |version| {
                RequestKind::Heartbeat(if version >= 3 { request.with_group_instance_id(instance) } else { request })
            },
        );
        self.needs_another_round = true;
    }

    /// Rejoins the group if a heartbeat says that it's rebalancing, or that this member is no longer in it.
    pub(super) fn handle_heartbeat_response(
        &mut self,
        sent_generation: &Generation,
        response: &HeartbeatResponse,
        ctx: &mut Ctx<'_>,
    ) {
        let member = self.classic();
        let is_current = member.generation == *sent_generation;

        match ErrorCode(response.error_code) {
            ErrorCode::NONE => self.on_heartbeat_success(ctx),
            error @ (ErrorCode::COORDINATOR_NOT_AVAILABLE | ErrorCode::NOT_COORDINATOR) => {
                log!(
                    ctx,
                    Info,
                    CONSUMER_COORDINATOR,
                    "Attempt to heartbeat failed since coordinator {} is either not started or not valid",
                    self.describe_coordinator()
                );
                self.on_heartbeat_failure(ctx);
                self.mark_coordinator_unknown(CoordinatorLoss::Error(error), ctx);
            }
            ErrorCode::REBALANCE_IN_PROGRESS => {
                // A member that isn't stable is already rebalancing. Either way, the heartbeat kept its session alive.
                if member.state == MemberState::Stable {
                    member.request_rejoin("group is already rebalancing", ctx);
                }
                self.on_heartbeat_success(ctx);
            }
            error @ (ErrorCode::ILLEGAL_GENERATION | ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::FENCED_INSTANCE_ID) => {
                // The error is about a generation that the member has since left.
                if !is_current {
                    return self.on_heartbeat_success(ctx);
                }

                log!(
                    ctx,
                    Info,
                    CONSUMER_COORDINATOR,
                    "Attempt to heartbeat with {} and group instance id {} failed due to {}, resetting generation",
                    sent_generation,
                    self.describe_instance(),
                    error
                );
                self.classic().reset_on_error("HEARTBEAT", error, ctx);
                self.on_heartbeat_failure(ctx);

                // Another consumer has taken over this `group.instance.id`. Rejoining would fence that one in turn.
                if error == ErrorCode::FENCED_INSTANCE_ID {
                    log!(
                        ctx,
                        Error,
                        CONSUMER_COORDINATOR,
                        "Caught fenced group.instance.id {} error in heartbeat thread",
                        self.describe_instance()
                    );
                    self.throw(self.fatal_exception(error, ""), ctx);
                }
            }
            error => {
                self.on_heartbeat_failure(ctx);
                if error == ErrorCode::GROUP_AUTHORIZATION_FAILED {
                    self.throw(self.fatal_exception(error, ""), ctx);
                }
            }
        }
    }

    fn on_heartbeat_success(&mut self, ctx: &Ctx<'_>) {
        let session = self.config.session_timeout;
        let heartbeat = &mut self.classic().heartbeat;
        heartbeat.in_flight = false;
        heartbeat.failures = 0;
        heartbeat.session_deadline = ctx.now() + session;
    }

    /// Schedules the next heartbeat after the retry backoff instead of `heartbeat.interval.ms`.
    pub(super) fn on_heartbeat_failure(&mut self, ctx: &mut Ctx<'_>) {
        let backoff = self.config.common.retry_backoff;
        let max = self.config.common.retry_backoff_max;

        let heartbeat = &mut self.classic().heartbeat;
        heartbeat.in_flight = false;
        heartbeat.failures += 1;
        heartbeat.due = ctx.now() + exponential_backoff(heartbeat.failures, backoff, max, ctx.rng());
    }
}

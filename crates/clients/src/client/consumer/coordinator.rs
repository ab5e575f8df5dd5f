//! Finds the group coordinator.
//!
//! The coordinator is the broker that leads the group's partition of `__consumer_offsets`. It manages the group's
//! members and stores its committed offsets, and the role moves whenever that partition's leader changes.
//!
//! The consumer sends FindCoordinator to any broker. It asks again if the coordinator stops responding or says that it
//! doesn't coordinate the group. A move doesn't require a rebalance, because the new coordinator loads the group from
//! the same log.

use super::logging::CoordinatorLoss;
use super::membership::Protocol;
use super::{Consumer, ConsumerRequestContext};
use crate::base::{SimTime, exponential_backoff};
use crate::client::find_coordinator::{CoordinatorType, FoundCoordinator};
use crate::machine::Ctx;
use crate::network::NodeId;
use crate::wire::messages::FindCoordinatorResponse;
use crate::wire::{ApiKey, ErrorCode, ErrorHandling, RequestKind, StrBytes};

/// A coordinator gets a separate node ID so that it doesn't share a connection with fetches. A broker handles each
/// connection's requests in order, so a heartbeat could otherwise be stuck waiting for a fetch.
pub(super) const COORDINATOR_BASE: NodeId = NodeId::MAX;

/// The state of coordinator discovery.
#[derive(Clone, Debug, Default)]
pub(super) struct Coordinator {
    node: Option<NodeId>,
    lookup_in_flight: bool,
    not_before: SimTime,
    failures: u32,
}

impl Consumer {
    /// Returns the last discovered coordinator, whether or not it's reachable.
    pub(super) fn last_known_coordinator(&self) -> Option<NodeId> {
        self.membership.as_ref()?.coordinator.node
    }

    /// Returns the coordinator if it's known and its connection hasn't failed (`checkAndGetCoordinator`).
    pub(super) fn coordinator(&mut self, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        let node = self.last_known_coordinator()?;

        // The connection failed and is still in its reconnect backoff (`NetworkClientUtils.isUnavailable`).
        if self.net.retry_at(node).is_some_and(|at| at > ctx.now()) {
            self.log_coordinator_lost(node, CoordinatorLoss::Disconnected, ctx);
            self.member().coordinator.node = None;
            return None;
        }

        Some(node)
    }

    /// Returns the coordinator if it can take a request now. Starts a lookup if it's unknown
    /// (`ensureCoordinatorReady`).
    pub(super) fn ensure_coordinator_ready(&mut self, ctx: &mut Ctx<'_>) -> Option<NodeId> {
        match self.coordinator(ctx) {
            Some(node) if self.ensure_node_ready(node, ctx) => Some(node),
            Some(_) => None,
            None => {
                self.find_coordinator(ctx);
                None
            }
        }
    }

    /// Sends FindCoordinator, unless a lookup is already in flight or in its backoff.
    pub(super) fn find_coordinator(&mut self, ctx: &mut Ctx<'_>) {
        let Coordinator { lookup_in_flight, not_before, .. } = self.member().coordinator;
        if lookup_in_flight {
            return;
        }
        if not_before > ctx.now() {
            return self.wake(not_before);
        }

        let Some(node) = self.net.least_loaded(ctx) else {
            self.net.metadata_mut().request_refresh();
            return self.wait_for_broker(ctx);
        };

        let key = StrBytes::from_string(self.member().group.to_string());
        self.net.send(node, ApiKey::FindCoordinator, Some(ConsumerRequestContext::FindCoordinator), ctx, |version| {
            RequestKind::FindCoordinator(CoordinatorType::Group.single_key_request(key, version))
        });
        self.member().coordinator.lookup_in_flight = true;
    }

    /// Schedules a retry when no broker is available (`noBrokersAvailable`). A connection in progress needs no timer,
    /// because its outcome wakes the consumer.
    fn wait_for_broker(&mut self, ctx: &mut Ctx<'_>) {
        match self.net.reachable_at() {
            None => {}
            Some(at) if at > ctx.now() => self.wake(at),
            Some(_) => {
                self.back_off_coordinator_lookup(ctx);
                let at = self.member().coordinator.not_before;
                self.wake(at);
            }
        }
    }

    pub(super) fn handle_find_coordinator_response(&mut self, response: &FindCoordinatorResponse, ctx: &mut Ctx<'_>) {
        self.member().coordinator.lookup_in_flight = false;

        let FoundCoordinator { error, node, endpoint, .. } = response.into();
        match error {
            ErrorCode::NONE => {
                let id = COORDINATOR_BASE - node;
                self.log_coordinator_found(node, id, &endpoint, ctx);
                self.net.add_node(id, endpoint);
                self.member().coordinator.node = Some(id);
                self.on_coordinator_discovered(id, ctx);

                // Start connecting now, ahead of the first request.
                self.net.ready(id, ctx);
            }
            error if error.treatment() == ErrorHandling::Fatal => {
                self.handle_find_coordinator_failure(error, ctx);
                self.throw(self.fatal_exception(error, "Group coordinator lookup failed: "), ctx);
            }
            error => self.handle_find_coordinator_failure(error, ctx),
        }
    }

    /// Handles a successful lookup. The backoff before the next lookup depends on the group protocol.
    fn on_coordinator_discovered(&mut self, node: NodeId, ctx: &mut Ctx<'_>) {
        let is_in_backoff = self.net.retry_at(node).is_some_and(|at| at > ctx.now());
        let session_deadline = ctx.now() + self.config.session_timeout;

        match &mut self.member().protocol {
            Protocol::Classic(member) => {
                // The coordinator gets a full session timeout to respond before the member looks for another.
                member.heartbeat.session_deadline = session_deadline;
                // Don't immediately retry a connection that just failed.
                if is_in_backoff {
                    return self.back_off_coordinator_lookup(ctx);
                }
            }
            // This protocol backs off after every lookup, even a successful one.
            Protocol::Consumer(_) => {
                self.member().coordinator.failures = 0;
                self.back_off_coordinator_lookup(ctx);
            }
        }
        self.member().coordinator.failures = 0;
    }

    pub(super) fn handle_find_coordinator_failure(&mut self, error: ErrorCode, ctx: &mut Ctx<'_>) {
        self.member().coordinator.lookup_in_flight = false;
        self.net.metadata_mut().request_refresh();
        self.back_off_coordinator_lookup(ctx);
        self.fail_waiting_commits(error, ctx);
    }

    fn back_off_coordinator_lookup(&mut self, ctx: &mut Ctx<'_>) {
        let backoff = self.config.common.retry_backoff;
        let max = self.config.common.retry_backoff_max;
        let coordinator = &mut self.member().coordinator;
        coordinator.failures += 1;
        coordinator.not_before = ctx.now() + exponential_backoff(coordinator.failures, backoff, max, ctx.rng());
    }

    /// Forgets the coordinator. A classic member also closes the connection, which fails its in-flight requests.
    pub(super) fn mark_coordinator_unknown(&mut self, cause: CoordinatorLoss, ctx: &mut Ctx<'_>) {
        let Some(node) = self.member().coordinator.node.take() else { return };
        self.log_coordinator_lost(node, cause, ctx);

        if matches!(self.member().protocol, Protocol::Classic(_)) {
            for (context, error) in self.net.disconnect(node, ctx) {
                self.handle_request_failure(context, error, ctx);
            }
        }
    }
}

//! Sends producer ID and transaction requests (`Sender.maybeSendAndPollTransactionalRequest`).
//!
//! Only one is in flight at a time, and no batch is sent while one is in flight or waiting to be sent. An idempotent
//! producer gets its ID from the least loaded broker, and a transactional producer uses its coordinator. While the
//! coordinator is unreachable, the producer repeats the lookup with no backoff, as the Java client does.

use super::transaction_manager::ProducerState;
use super::transactions::{Destination, TransactionalRequest};
use super::{Producer, ProducerRequestContext};
use crate::base::SimDuration;
use crate::base::SimTime;
use crate::client::exceptions;
use crate::machine::logging::log;
use crate::machine::logging::loggers::TRANSACTION_MANAGER;
use crate::machine::{Ctx, Fact};
use crate::network::{Limits, NodeId};
use crate::wire::{ApiKey, ErrorCode, ResponseKind};

/// The first InitProducerId version that can bump an epoch (KIP-360).
const MIN_EPOCH_BUMP_VERSION: i16 = 3;

/// The state of the current transactional request.
#[derive(Clone, Debug, Default)]
pub(super) enum TxnRequestState {
    #[default]
    Idle,
    /// Waiting until this time, and until its broker is reachable.
    Waiting(TransactionalRequest, SimTime),
    InFlight,
}

impl Producer {
    /// Advances the sequence, producer ID, and transaction state. Returns whether batches can be sent.
    pub(super) fn prepare_transaction(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let Some(manager) = &mut self.manager else { return true };
        manager.resolve_sequences();
        match manager.state() {
            ProducerState::FatalError(error) => {
                self.abort_batches(error, ctx);
                return false;
            }
            ProducerState::AbortableError(error) if !manager.is_transactional() || is_authorization_error(error) => {
                manager.reset_state();
                self.abort_batches(error, ctx);
            }
            _ => {}
        }
        let manager = self.manager.as_mut().expect("the producer is idempotent");
        if manager.maybe_bump_epoch(&mut self.accumulator.batches) {
            log!(
                ctx,
                Info,
                TRANSACTION_MANAGER,
                "ProducerId set to {} with epoch {}",
                manager.producer_id(),
                manager.epoch()
            );
            ctx.fact(Fact::ProducerIdSet { producer_id: manager.producer_id(), epoch: manager.epoch() });
        }
        manager.maybe_request_producer_id();
        self.maybe_send_transactional_request(ctx)
    }

    /// Sends the next request, if possible. Returns whether batches can be sent.
    fn maybe_send_transactional_request(&mut self, ctx: &mut Ctx<'_>) -> bool {
        if matches!(self.txn_request, TxnRequestState::InFlight) {
            return false;
        }
        self.abort_undrained_batches(ctx);
        loop {
            let manager = self.manager.as_mut().expect("the producer is idempotent");
            let backoff = self.config.common.retry_backoff;
            let (request, at) = match std::mem::take(&mut self.txn_request) {
                TxnRequestState::Waiting(request, at) => (request, at),
                _ => match manager.next_request(!self.accumulator.batches.is_empty()) {
                    Some(request) => {
                        let at = ctx.after(request.delay(backoff));
                        (request, at)
                    }
                    None => return true,
                },
            };
            let destination = manager.destination(&request);
            if at > ctx.now() {
                self.sender_wakeup_at = Some(at);
                self.txn_request = TxnRequestState::Waiting(request, at);
                return false;
            }
            match self.check_reachability(destination, ctx) {
                BrokerReachability::Ready(node) => self.send_transactional(node, destination, request, ctx),
                BrokerReachability::Wait(until) => {
                    self.sender_wakeup_at = until;
                    self.txn_request = TxnRequestState::Waiting(request, at);
                }
                BrokerReachability::Unreachable => {
                    let manager = self.manager.as_mut().expect("the producer is idempotent");
                    manager.look_up_coordinator_for(&request);
                    manager.retry(request);
                    continue;
                }
            }
            return false;
        }
    }

    fn check_reachability(&mut self, destination: Destination, ctx: &mut Ctx<'_>) -> BrokerReachability {
        let Destination::Coordinator(node) = destination else {
            return match self.net.least_loaded(ctx) {
                Some(node) => BrokerReachability::Ready(node),
                None => {
                    // A bootstrap server can be reachable while every known broker is backing off.
                    let retry = ctx.after(self.config.common.retry_backoff.max(SimDuration::from_millis(1)));
                    BrokerReachability::Wait(self.net.reachable_at().map(|at| if at > ctx.now() { at } else { retry }))
                }
            };
        };
        let node = node.expect("the coordinator is known");
        if self.net.ready(node, ctx) {
            return BrokerReachability::Ready(node);
        }
        // Don't wait for a connection that just failed.
        match self.net.retry_at(node).is_some_and(|at| at > ctx.now()) {
            true => BrokerReachability::Unreachable,
            false => BrokerReachability::Wait(None),
        }
    }

    fn send_transactional(
        &mut self,
        node: NodeId,
        destination: Destination,
        request: TransactionalRequest,
        ctx: &mut Ctx<'_>,
    ) {
        let manager = self.manager.as_mut().expect("the producer is idempotent");
        if destination != Destination::AnyBroker && request.api() != ApiKey::TxnOffsetCommit {
            let versions = self.net.advertised(node, ApiKey::InitProducerId);
            manager.coordinator_ready(versions.is_some_and(|range| range.max >= MIN_EPOCH_BUMP_VERSION));
        }
        let (id, timeout_ms) = manager.id_and_timeout();
        let limits = Limits { version: request.version_limit(), ..Limits::default() };
        let (api, sent) = (request.api(), request.clone());
        let body = move |version| sent.body(id.as_deref(), timeout_ms, version);
        self.txn_request = TxnRequestState::InFlight;
        self.net.send_with(limits, node, api, Some(ProducerRequestContext::Transactional(request)), ctx, body);
    }

    pub(super) fn handle_transactional_response(
        &mut self,
        request: TransactionalRequest,
        body: &ResponseKind,
        ctx: &mut Ctx<'_>,
    ) {
        self.txn_request = TxnRequestState::Idle;
        let manager = self.manager.as_mut().expect("only an idempotent producer sends these requests");
        let is_init = request.api() == ApiKey::InitProducerId;
        let identity = (manager.producer_id(), manager.epoch());
        let before = manager.state();
        if let Some((node, endpoint)) = manager.handle_response(request, body) {
            self.net.add_node(node, endpoint);
        }
        if manager.has_producer_id() && identity != (manager.producer_id(), manager.epoch()) {
            log!(
                ctx,
                Info,
                TRANSACTION_MANAGER,
                "ProducerId set to {} with epoch {}",
                manager.producer_id(),
                manager.epoch()
            );
        }
        if is_init && !manager.is_transactional() && manager.has_producer_id() {
            ctx.fact(Fact::ProducerIdSet { producer_id: manager.producer_id(), epoch: manager.epoch() });
        }
        self.report_error_transition(before, ctx);
    }

    /// Handles a transactional request whose connection was lost.
    pub(super) fn handle_transactional_disconnect(&mut self, request: TransactionalRequest) {
        self.txn_request = TxnRequestState::Idle;
        self.manager.as_mut().expect("only an idempotent producer sends these requests").handle_disconnect(request);
    }

    /// Logs a new error state, and reports a fact if another producer has just taken over this transactional ID.
    pub(super) fn report_error_transition(&mut self, before: ProducerState, ctx: &mut Ctx<'_>) {
        if let Some(manager) = self.manager.as_ref().filter(|manager| manager.has_error() && manager.state() != before)
            && let Some(error) = &manager.last_error
        {
            log!(
                ctx,
                Info,
                TRANSACTION_MANAGER,
                "Transiting to {} error state due to {}",
                if manager.is_fatal() { "fatal" } else { "abortable" },
                exceptions::producer_exception(error.error, &error.message)
            );
        }
        let fenced = ProducerState::FatalError(ErrorCode::PRODUCER_FENCED);
        let Some(manager) = self.manager.as_ref().filter(|manager| manager.state() == fenced && before != fenced)
        else {
            return;
        };
        if let Some(id) = manager.id_and_timeout().0 {
            ctx.fact(Fact::ProducerFenced { id, producer_id: manager.producer_id(), epoch: manager.epoch() });
        }
    }

    /// Fails the unsent batches of a transaction that is aborting or must abort.
    fn abort_undrained_batches(&mut self, ctx: &mut Ctx<'_>) {
        let manager = self.manager.as_ref().filter(|manager| manager.is_transactional());
        let reason = match manager.map(|manager| (manager.state(), manager.last_error.as_ref())) {
            Some((ProducerState::AbortableError(_), Some(error))) => (error.error, error.message.to_string()),
            Some((ProducerState::AbortingTransaction, _)) => {
                (ErrorCode::TRANSACTION_ABORTABLE, "Failing batch since transaction was aborted".to_owned())
            }
            _ => return,
        };
        for id in self.accumulator.take_unsent() {
            self.drop_batch(id, reason.0, &reason.1, ctx);
        }
    }
}

/// Whether a broker can take a request.
enum BrokerReachability {
    Ready(NodeId),
    /// Not yet. Includes the time to try again, if it's only waiting for a backoff.
    Wait(Option<SimTime>),
    /// The connection failed.
    Unreachable,
}

/// Returns whether this is an authorization error, after which the producer starts over.
fn is_authorization_error(error: ErrorCode) -> bool {
    matches!(error, ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED | ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
}

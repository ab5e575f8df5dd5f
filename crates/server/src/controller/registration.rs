//! Registers a controller with the active controller (Kafka's `ControllerRegistrationManager`, KIP-919).

use super::{Node, QuorumController};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, earlier, exponential_backoff};
use crate::cluster::supported_features;
use crate::machine::{Ctx, Input};
use crate::network::controller_channel::{ActiveController, ChannelEvent};
use crate::network::{ControllerChannel, envelope};
use crate::quorum::LISTENER_NAME;
use crate::wire::messages::ControllerRegistrationRequest;
use crate::wire::messages::controller_registration_request::{Feature, Listener};
use crate::wire::{ApiKey, ErrorCode, RequestKind, StrBytes};
use uuid::Uuid;

const REQUEST_TIMEOUT: SimDuration = SimDuration::from_secs(30);
/// `resendExponentialBackoff`: from 100 ms to 120 s.
const BACKOFF: SimDuration = SimDuration::from_millis(100);
const BACKOFF_MAX: SimDuration = SimDuration::from_secs(120);

#[derive(Clone, Debug)]
pub(super) struct ControllerRegistration {
    node_id: i32,
    listener: Endpoint,
    incarnation_id: Uuid,
    channel: ControllerChannel<()>,
    is_pending: bool,
    /// The number of error responses since the last success.
    failures: u32,
    /// When the backoff after an error response ends.
    retry_at: Option<SimTime>,
}

impl ControllerRegistration {
    pub(super) fn new(node_id: i32, listener: Endpoint, ctx: &mut Ctx<'_>) -> Self {
        Self {
            node_id,
            listener,
            incarnation_id: uuid::Builder::from_random_bytes(ctx.rng().bytes16()).into_uuid(),
            channel: ControllerChannel::new(node_id, REQUEST_TIMEOUT, None),
            is_pending: false,
            failures: 0,
            retry_at: None,
        }
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        for event in self.channel.handle(input, ctx) {
            self.is_pending = false;
            let ChannelEvent::Answered((), response) = event else { continue };
            self.handle_response(envelope::error_of(&response.body), ctx);
        }
    }

    fn handle_response(&mut self, error: ErrorCode, ctx: &mut Ctx<'_>) {
        if error == ErrorCode::NONE {
            self.failures = 0;
        } else {
            self.failures += 1;
            self.retry_at = Some(ctx.now() + exponential_backoff(self.failures, BACKOFF, BACKOFF_MAX, ctx.rng()));
        }
    }

    /// Ends the backoff if it's due, whether or not a retry is still needed.
    fn expire_backoff(&mut self, now: SimTime) {
        self.retry_at = self.retry_at.filter(|at| *at > now);
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        earlier(self.channel.next_deadline(leader), self.retry_at)
    }

    fn build_request(&self) -> ControllerRegistrationRequest {
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str(LISTENER_NAME))
            .with_host(StrBytes::from_string(self.listener.host.to_string()))
            .with_port(self.listener.port);
        let feature = |feature: crate::wire::metadata_records::BrokerFeature| {
            Feature::default()
                .with_name(feature.name)
                .with_min_supported_version(feature.min_supported_version)
                .with_max_supported_version(feature.max_supported_version)
        };
        ControllerRegistrationRequest::default()
            .with_controller_id(self.node_id)
            .with_incarnation_id(self.incarnation_id)
            .with_listeners(vec![listener])
            .with_features(supported_features().into_iter().map(feature).collect())
    }
}

impl QuorumController {
    /// Registers with the active controller, unless this incarnation is already registered. Waits until the feature
    /// levels have been read from the metadata log.
    pub(super) fn maybe_register(&mut self, node: &mut Node<'_, '_>) {
        let leader = node.raft.leader();
        let registration = &mut self.registration;
        let registered_incarnation = self.committed.brokers().controller(registration.node_id);
        let is_registered = registered_incarnation == Some(registration.incarnation_id);
        let is_ready = self.committed.features().finalized().count() > 1;
        registration.expire_backoff(node.ctx.now());
        if !is_registered && is_ready && !registration.is_pending && registration.retry_at.is_none() {
            let request = RequestKind::ControllerRegistration(registration.build_request());
            registration.channel.enqueue((), ApiKey::ControllerRegistration, request, node.ctx.now());
            registration.is_pending = true;
        }
        registration.channel.poll(&leader, node.ctx);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn a_backoff_expires_once_and_a_success_resets_it() {
        let (mut rng, mut next_conn, mut effects) = (Rng::stream(1, "registration"), 0, Vec::new());
        let mut ctx = Ctx::new(SimTime::ZERO, 0, &mut rng, &mut next_conn, &mut effects);
        let listener = Endpoint { host: "localhost".into(), port: 9093 };
        let mut registration = ControllerRegistration::new(1, listener, &mut ctx);
        registration.handle_response(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, &mut ctx);
        let retry_at = registration.next_deadline(&None).expect("an error should schedule a retry");
        registration.expire_backoff(SimTime::ZERO);
        assert_eq!(registration.next_deadline(&None), Some(retry_at));
        registration.expire_backoff(retry_at);
        registration.handle_response(ErrorCode::NONE, &mut ctx);
        assert_eq!((registration.next_deadline(&None), registration.failures), (None, 0));
    }
}

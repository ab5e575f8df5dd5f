//! Registers a controller with the active controller (Kafka's `ControllerRegistrationManager`, KIP-919).

use super::{Node, QuorumController};
use crate::base::{ConnId, Endpoint, SimDuration, SimTime, earlier, exponential_backoff};
use crate::cluster::supported_features;
use crate::machine::{Ctx, Input};
use crate::network::controller_channel::{ActiveController, ChannelEvent};
use crate::network::{ControllerChannel, envelope};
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
    failures: u32,
    retry_at: SimTime,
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
            retry_at: SimTime::ZERO,
        }
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        for event in self.channel.handle(input, ctx) {
            self.is_pending = false;
            let ChannelEvent::Answered((), response) = event else { continue };
            if envelope::error_of(&response.body) != ErrorCode::NONE {
                self.failures += 1;
                self.retry_at = ctx.now() + exponential_backoff(self.failures, BACKOFF, BACKOFF_MAX, ctx.rng());
            }
        }
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let retry = (self.failures > 0 && !self.is_pending).then_some(self.retry_at);
        earlier(self.channel.next_deadline(leader), retry)
    }

    fn build_request(&self) -> ControllerRegistrationRequest {
        let listener = Listener::default()
            .with_name(StrBytes::from_static_str("CONTROLLER"))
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
        if !is_registered && is_ready && !registration.is_pending && registration.retry_at <= node.ctx.now() {
            let request = RequestKind::ControllerRegistration(registration.build_request());
            registration.channel.enqueue((), ApiKey::ControllerRegistration, request, node.ctx.now());
            registration.is_pending = true;
        }
        registration.channel.poll(&leader, node.ctx);
    }
}

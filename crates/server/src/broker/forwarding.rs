//! Forwards requests that change the cluster to the active controller (`ForwardingManager`, KIP-590).

use super::alter_configs::{RejectedResources, insert_rejected};
use super::{Broker, Served, Serving};
use crate::machine::Input;
use crate::network::controller_channel::ChannelEvent;
use crate::network::{Pending, envelope};
use crate::wire::{ApiKey, ErrorCode, Request, ResponseKind, error_response};
use std::sync::Arc;

/// A client request that has been forwarded to the controller.
#[derive(Clone, Debug)]
pub(super) struct Forwarded {
    pending: Pending,
    request: Arc<Request>,
    /// The resources that the broker rejected before forwarding.
    rejected: RejectedResources,
}

impl Broker {
    /// Forwards a request in an Envelope. The client's connection is muted until the response arrives.
    pub(super) fn forward(
        &mut self,
        pending: Pending,
        request: &Arc<Request>,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        self.forward_remaining(pending, request, RejectedResources::new(), serving)
    }

    /// Forwards the rest of a request after some of its resources were rejected.
    pub(super) fn forward_remaining(
        &mut self,
        pending: Pending,
        request: &Arc<Request>,
        rejected: RejectedResources,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        if self.zookeeper.is_some() {
            return self.delegate(Some(pending), request.clone(), rejected);
        }
        let body = envelope::seal(request, &self.server.caller(pending.conn));
        let forwarded = Forwarded { pending, request: request.clone(), rejected };
        self.forwarding.enqueue(forwarded, ApiKey::Envelope, body, serving.ctx.now());
        Served::Parked
    }

    pub(super) fn handle_forwarding_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        let events = self.forwarding.handle(input, serving.ctx);
        self.handle_forwarding_events(events, serving);
    }

    pub(super) fn send_forwarded(&mut self, serving: &mut Serving<'_, '_>) {
        let events = self.forwarding.poll(serving.leader, serving.ctx);
        self.handle_forwarding_events(events, serving);
    }

    fn handle_forwarding_events(&mut self, events: Vec<ChannelEvent<Forwarded>>, serving: &mut Serving<'_, '_>) {
        for event in events {
            let (forwarded, result) = match event {
                ChannelEvent::Answered(forwarded, response) => {
                    let ResponseKind::Envelope(body) = &response.body else {
                        panic!("unexpected response type: {response:?}")
                    };
                    let (api, version) = (forwarded.request.api, forwarded.request.version);
                    (forwarded, envelope::unwrap(body, api, version))
                }
                ChannelEvent::TimedOut(forwarded) => (forwarded, Err(ErrorCode::REQUEST_TIMED_OUT)),
            };
            let Forwarded { pending, request, rejected } = forwarded;
            let mut body = result.unwrap_or_else(|error| error_response(&request.body, request.version, error, None));
            insert_rejected(&mut body, rejected);
            if self.server.owns(pending.conn) {
                self.complete_request(&pending, body, serving);
            }
        }
    }
}

//! Sends requests over the network to brokers, including this one (`InterBrokerSendThread`).
//!
//! The entries queued for a broker are batched into one request, which is sent as soon as the previous one completes.

use crate::base::{ConnId, Endpoint, SimDuration, SimTime, SortedMap, earlier};
use crate::machine::{Ctx, Input};
use crate::network::{NetEvent, NetworkClient, NetworkConfig};
use crate::wire::{ApiKey, RequestKind, Response};
use std::sync::Arc;

/// The outcome of sending entries to a broker.
#[derive(Debug)]
pub(super) enum PeerEvent<E> {
    Response(Vec<E>, Arc<Response>),
    /// The broker was unreachable or didn't respond.
    Failed(Vec<E>),
}

/// The queued entries and the connection for each destination broker.
#[derive(Clone, Debug)]
pub(super) struct Peers<E> {
    api: ApiKey,
    net: NetworkClient<Vec<E>>,
    queued: SortedMap<i32, Vec<E>>,
}

impl<E: Clone> Peers<E> {
    pub(super) fn new(api: ApiKey, client_id: String, request_timeout: SimDuration) -> Self {
        let config = NetworkConfig {
            request_timeout,
            reconnect_backoff_max: SimDuration::from_millis(50),
            max_in_flight: 1,
            ..NetworkConfig::new(client_id)
        };
        Self { api, net: NetworkClient::new(config), queued: SortedMap::new() }
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.net.owns(conn)
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.net.close(ctx);
    }

    /// Returns the queue of unsent entries for a broker.
    pub(super) fn queue_mut(&mut self, broker: i32) -> &mut Vec<E> {
        self.queued.entry(broker).or_default()
    }

    /// Drops the unsent entries for which `keep` returns `false`.
    pub(super) fn retain(&mut self, mut keep: impl FnMut(&E) -> bool) {
        for entries in self.queued.values_mut() {
            entries.retain(&mut keep);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let queued = self.queued.iter().filter(|(_, entries)| !entries.is_empty());
        queued.fold(self.net.next_deadline(), |deadline, (broker, _)| earlier(deadline, self.net.retry_at(*broker)))
    }

    /// Handles an input on one of these connections.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<PeerEvent<E>> {
        let mut events = Vec::new();
        for event in self.net.handle(input, ctx) {
            match event {
                NetEvent::Response(_, entries, response) => events.push(PeerEvent::Response(entries, response)),
                NetEvent::Failed(_, entries, _) => events.push(PeerEvent::Failed(entries)),
                NetEvent::Disconnected(broker) => {
                    let entries = self.queued.remove(&broker).unwrap_or_default();
                    events.extend((!entries.is_empty()).then_some(PeerEvent::Failed(entries)));
                }
            }
        }
        events
    }

    /// Sends queued entries to every broker that is ready. `body` builds one request from a broker's entries.
    pub(super) fn poll(
        &mut self,
        endpoint_of: impl Fn(i32) -> Option<Endpoint>,
        body: impl Fn(&[E]) -> RequestKind,
        ctx: &mut Ctx<'_>,
    ) {
        for (broker, entries) in self.queued.iter_mut() {
            let Some(endpoint) = endpoint_of(*broker).filter(|_| !entries.is_empty()) else { continue };
            if self.net.ready(*broker, &endpoint, ctx) {
                let entries = std::mem::take(entries);
                let body = body(&entries);
                self.net.send(*broker, self.api, Some(entries), ctx, |_| body);
            }
        }
    }
}

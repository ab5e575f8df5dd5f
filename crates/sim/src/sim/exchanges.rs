//! Pairs requests with their responses, so that an episode can name the messages that decided it.

use super::World;
use super::trace::Packet;
use crate::base::reports::{Exchange, Transit};
use crate::base::{EventId, HostId, OrdMap, SimTime};
use crate::wire::ApiKey;
use std::collections::VecDeque;

/// Some requests never get a response, such as a Produce with `acks=0`, so a connection only remembers this many.
const MAX_UNANSWERED: usize = 8;

/// One connection's recent exchanges.
#[derive(Clone, Debug, Default)]
pub(super) struct ConnectionExchanges {
    /// Oldest first, each with its correlation ID. An exchange stays here until its response arrives.
    unanswered: VecDeque<(i32, Exchange)>,
    answered: Option<Exchange>,
}

impl ConnectionExchanges {
    pub(super) fn on_sent(&mut self, packet: &Packet, id: EventId, now: SimTime) {
        let message = Transit { id, sent_at: now, arrived_at: None };
        if packet.response {
            let is_its_request = |(correlation_id, exchange): &&mut (i32, Exchange)| {
                *correlation_id == packet.correlation_id && exchange.client == packet.to && exchange.response.is_none()
            };
            if let Some((_, exchange)) = self.unanswered.iter_mut().find(is_its_request) {
                exchange.response = Some(message);
            }
            return;
        }

        if self.unanswered.len() == MAX_UNANSWERED {
            self.unanswered.pop_front();
        }
        let exchange =
            Exchange { api: packet.api, client: packet.from, server: packet.to, request: message, response: None };
        self.unanswered.push_back((packet.correlation_id, exchange));
    }

    /// Returns the exchange that the message belongs to.
    pub(super) fn on_arrival(&mut self, id: EventId, now: SimTime) -> Option<Exchange> {
        let index = self.unanswered.iter().position(|(_, exchange)| exchange.last_message().id == id)?;
        let exchange = &mut self.unanswered[index].1;
        exchange.response.as_mut().unwrap_or(&mut exchange.request).arrived_at = Some(now);

        let exchange = *exchange;
        if exchange.response.is_some() {
            self.unanswered.remove(index);
            self.answered = Some(exchange);
        }
        Some(exchange)
    }

    pub(super) fn oldest_unanswered(&self) -> Option<Exchange> {
        self.unanswered.front().map(|(_, exchange)| *exchange)
    }

    /// Returns the latest exchange whose request has arrived.
    pub(super) fn latest_received(&self) -> Option<Exchange> {
        self.newest_first().find(|exchange| exchange.request.arrived_at.is_some())
    }

    /// Returns the exchange of a message that arrived at this time.
    pub(super) fn arrived_at(&self, time: SimTime) -> Option<Exchange> {
        let has_arrived = |it: &Exchange| [it.request, it.last_message()].iter().any(|it| it.arrived_at == Some(time));
        self.newest_first().find(has_arrived)
    }

    fn newest_first(&self) -> impl Iterator<Item = Exchange> {
        self.unanswered.iter().rev().map(|(_, exchange)| *exchange).chain(self.answered)
    }
}

/// Each client's latest exchange of each API. Unlike a connection's, these outlast a crash.
#[derive(Clone, Debug, Default)]
pub(super) struct LatestExchanges(OrdMap<(HostId, i16), Exchange>);

impl LatestExchanges {
    pub(super) fn on_arrival(&mut self, exchange: Exchange) {
        // These are far too frequent.
        if ![ApiKey::Produce, ApiKey::Fetch, ApiKey::ShareFetch].iter().any(|api| *api as i16 == exchange.api) {
            self.0.insert((exchange.client, exchange.api), exchange);
        }
    }
}

impl World {
    /// Returns a client's latest exchange of each API that doesn't carry records.
    pub(super) fn latest_exchanges(&self, client: HostId) -> impl Iterator<Item = Exchange> {
        self.latest_exchanges.0.range((client, i16::MIN)..=(client, i16::MAX)).map(|(_, exchange)| *exchange)
    }
}

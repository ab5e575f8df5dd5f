//! The requests that brokers are holding.

use super::Observer;
use crate::base::{ConnId, EventId, OrdMap, SimTime};
use crate::messages::is_metadata;
use crate::sim::{Packet, TraceEvent, TraceKind};
use crate::wire::{ApiKey, Message, RequestKind};
use terrarium_model::scene::{Delta, HeldRequestKey, HeldRequestKind};

/// The Fetch, ShareFetch, and `acks=all` Produce requests that were sent and have no response yet.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenRequests(OrdMap<RequestKey, OpenRequest>);

/// A request's place in the scene, its connection, and its correlation ID.
type RequestKey = (HeldRequestKey, ConnId, i32);

#[derive(Clone, Copy, Debug)]
struct OpenRequest {
    sent: EventId,
    /// `None` while a cut link is holding it up.
    arrives: Option<SimTime>,
}

impl OpenRequests {
    /// Takes in an event, and reports each scene entry that it may have changed.
    pub(super) fn on_event(&mut self, event: &TraceEvent, on_change: &mut dyn FnMut(HeldRequestKey)) {
        match &event.kind {
            TraceKind::Sent { packet, message } => {
                let Some(key) = request_key(packet, message) else { return };
                match packet.response {
                    true => self.0.remove(&key),
                    false => self.0.insert(key, OpenRequest { sent: event.id, arrives: Some(packet.arrives) }),
                };
                on_change(key.0);
            }
            TraceKind::Delayed { sent, arrives } => {
                if let Some(key) = self.0.iter().find(|(_, open)| open.sent == *sent).map(|(key, _)| *key) {
                    self.0.insert(key, OpenRequest { sent: *sent, arrives: *arrives });
                    on_change(key.0);
                }
            }
            TraceKind::Lost { sent } => self.close(&|_, open| open.sent == *sent, on_change),
            TraceKind::Disconnected { conn } => self.close(&|key, _| key.1 == *conn, on_change),
            TraceKind::Exited => {
                let host = event.host.map(|host| host.0);
                self.close(&|((broker, sender, _), ..), _| host == Some(*broker) || host == Some(*sender), on_change);
            }
            _ => {}
        }
    }

    fn close(
        &mut self,
        is_closed: &dyn Fn(&RequestKey, &OpenRequest) -> bool,
        on_change: &mut dyn FnMut(HeldRequestKey),
    ) {
        let closed: Vec<RequestKey> = self.0.iter().filter(|it| is_closed(it.0, it.1)).map(|(key, _)| *key).collect();
        for key in closed {
            self.0.remove(&key);
            on_change(key.0);
        }
    }

    /// The scene entries of all open requests.
    pub(super) fn keys(&self) -> Vec<HeldRequestKey> {
        self.0.keys().map(|key| key.0).collect()
    }

    fn first_arrival(&self, held: HeldRequestKey) -> Option<SimTime> {
        let open = self.0.range((held, ConnId(0), i32::MIN)..).take_while(|(key, _)| key.0 == held);
        open.filter_map(|(_, open)| open.arrives).min()
    }
}

/// The key of a request that a broker may hold, or of the request that a response belongs to.
fn request_key(packet: &Packet, message: &Message) -> Option<RequestKey> {
    let kind = match message {
        Message::Request(request) => match &request.body {
            RequestKind::Produce(body) if body.acks == -1 => HeldRequestKind::Produce,
            RequestKind::Fetch(_) if !is_metadata(None, message) => HeldRequestKind::Fetch,
            RequestKind::ShareFetch(_) => HeldRequestKind::Fetch,
            _ => return None,
        },
        Message::Response(response) if response.api == ApiKey::ShareFetch => HeldRequestKind::Fetch,
        Message::Response(response) if response.api == ApiKey::Produce => HeldRequestKind::Produce,
        Message::Response(response) if response.api == ApiKey::Fetch && !is_metadata(None, message) => {
            HeldRequestKind::Fetch
        }
        _ => return None,
    };
    let (broker, sender) = if packet.response { (packet.from, packet.to) } else { (packet.to, packet.from) };
    Some(((broker.0, sender.0, kind), packet.conn, packet.correlation_id))
}

impl Observer {
    /// Updates one entry of the scene's held requests.
    pub(super) fn update_held_request(&mut self, key: HeldRequestKey, delta: &mut Delta) {
        match self.digest.requests.first_arrival(key) {
            Some(arrives) => delta.held.put(&mut self.scene.held, key, arrives),
            None => delta.held.remove(&mut self.scene.held, &key),
        }
    }
}

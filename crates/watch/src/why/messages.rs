//! Traces the chain of messages that led to an event, back to a command or up to a length limit.

use crate::base::{EventId, HostId, OrdMap, SimDuration, SimTime, Vector};
use crate::messages::api_label;
use crate::sim::{TraceEvent, TraceKind};
use crate::wire::http::HTTP_API;
use std::sync::Arc;
use terrarium_model::inspector::{Link, Why};
use terrarium_model::scene::OUTSIDE;
use terrarium_model::text::capitalize;

/// The maximum length of a chain. Anything further back rarely explains much.
const MAX_CHAIN_LEN: usize = 14;

/// Every event in a run and its cause, with only the fields that chains need. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct MessageLog {
    events: Vector<ChainEvent>,
    /// The `client.id` for each message to or from a real client, since they all share one host.
    pub(super) real_clients: OrdMap<EventId, Arc<str>>,
}

#[derive(Clone, Debug)]
struct ChainEvent {
    at: SimTime,
    cause: Option<EventId>,
    host: Option<HostId>,
    kind: ChainEventKind,
}

#[derive(Clone, Debug)]
enum ChainEventKind {
    Sent {
        api: i16,
        response: bool,
        to: HostId,
    },
    Received(EventId),
    Connecting(Option<HostId>),
    Connected,
    Disconnected,
    Started,
    Exited,
    Command(Arc<str>),
    /// An event that chains leave out.
    Omitted,
}

impl MessageLog {
    /// Records an event. Events must arrive in order, starting with the simulation's first.
    pub(super) fn on_event(&mut self, event: &TraceEvent) {
        let kind = match &event.kind {
            TraceKind::Sent { packet, .. } => {
                ChainEventKind::Sent { api: packet.api, response: packet.response, to: packet.to }
            }
            TraceKind::Received { sent } => ChainEventKind::Received(*sent),
            TraceKind::Connecting { to, .. } => ChainEventKind::Connecting(*to),
            TraceKind::Connected { .. } => ChainEventKind::Connected,
            TraceKind::Disconnected { .. } => ChainEventKind::Disconnected,
            TraceKind::Started { .. } => ChainEventKind::Started,
            TraceKind::Exited => ChainEventKind::Exited,
            TraceKind::Commanded { line } => ChainEventKind::Command(line.as_str().into()),
            TraceKind::Lost { .. } | TraceKind::Fact(_) | TraceKind::Delayed { .. } => ChainEventKind::Omitted,
        };
        if event.id.0 == self.events.len() as u64 {
            self.events.push_back(ChainEvent { at: event.at, cause: event.cause, host: event.host, kind });
        }
    }

    /// Returns the messages that led to an event. `name` looks up host names.
    pub(super) fn chain(&self, id: EventId, name: impl Fn(HostId) -> String) -> Option<Why> {
        self.event(id)?;
        let mut why = Why { id, causes: Vec::new(), links: Vec::new(), more: false, before: None };
        let mut next = Some(id);
        while let Some((at, event)) = next.and_then(|id| Some((id, self.event(id)?))) {
            if why.links.len() == MAX_CHAIN_LEN {
                why.more = true;
                break;
            }
            let name_or_client_id = |host: HostId| match self.real_clients.get(&at) {
                _ if name(host) != OUTSIDE => name(host),
                Some(client_id) => format!("client {client_id}"),
                // Only a request has a `client.id`.
                None => "a real client".into(),
            };
            if let Some(text) = event.text(name_or_client_id) {
                let is_message = matches!(event.kind, ChainEventKind::Sent { .. });
                let is_command = matches!(event.kind, ChainEventKind::Command(_));
                let waited = self.wait_before(event);
                why.links.push(Link { id: at, at: event.at, text, is_message, is_command, waited });
            }
            next = event.cause;
        }
        if !why.links.last().is_some_and(|link| link.is_command) {
            why.before = self.last_command(id);
        }
        Some(why)
    }

    pub(super) fn time_of(&self, id: EventId) -> Option<SimTime> {
        self.event(id).map(|event| event.at)
    }

    fn event(&self, id: EventId) -> Option<&ChainEvent> {
        self.events.get(usize::try_from(id.0).ok()?)
    }

    /// Returns how long a host waited between a cause and its own event. Time spent in transit doesn't count.
    fn wait_before(&self, event: &ChainEvent) -> SimDuration {
        match event.cause.and_then(|cause| self.event(cause)) {
            Some(cause) if cause.host == event.host => event.at.since(cause.at),
            _ => SimDuration::ZERO,
        }
    }

    /// Iterates over the events between two IDs, latest first.
    fn events_newest_first(&self, from: EventId, until: EventId) -> impl Iterator<Item = (EventId, &ChainEvent)> {
        let until = usize::try_from(until.0).unwrap_or(usize::MAX).min(self.events.len());
        let from = usize::try_from(from.0).unwrap_or(usize::MAX).min(until);
        (from..until).rev().filter_map(|n| Some((EventId(n as u64), self.events.get(n)?)))
    }

    /// Returns the sender of the message that caused an event.
    pub(super) fn sender(&self, id: EventId) -> Option<HostId> {
        match self.event(self.event(id)?.cause?)?.kind {
            ChainEventKind::Received(sent) => self.event(sent)?.host,
            _ => None,
        }
    }

    fn last_command(&self, before: EventId) -> Option<(SimTime, Arc<str>)> {
        self.events_newest_first(EventId(0), before).find_map(|(_, event)| match &event.kind {
            // A command with a cause is a fault that fires, not one that was typed.
            ChainEventKind::Command(line) if event.cause.is_none() => Some((event.at, line.clone())),
            _ => None,
        })
    }
}

impl ChainEvent {
    fn text(&self, name: impl Fn(HostId) -> String) -> Option<String> {
        let subject = || capitalize(&self.host.map_or_else(|| "someone".into(), &name));
        Some(match &self.kind {
            ChainEventKind::Sent { api: HTTP_API, response, to } => match response {
                true => format!("{} responds to {}’s HTTP request.", subject(), name(*to)),
                false => format!("{} sends {} an HTTP request.", subject(), name(*to)),
            },
            ChainEventKind::Sent { api, response, to } => {
                let api = api_label(*api).unwrap_or_else(|| "bytes".into());
                let (subject, recipient) = (subject(), name(*to));
                if *response {
                    format!("{subject} responds to {recipient}’s {api}.")
                } else {
                    format!("{subject} sends {api} to {recipient}.")
                }
            }
            ChainEventKind::Connecting(Some(to)) => format!("{} connects to {}.", subject(), name(*to)),
            ChainEventKind::Connecting(None) => format!("{} tries to connect, but nothing is listening.", subject()),
            ChainEventKind::Connected => format!("{} is connected.", subject()),
            ChainEventKind::Disconnected => format!("{} loses a connection.", subject()),
            ChainEventKind::Started => format!("{} starts.", subject()),
            ChainEventKind::Exited => format!("{} exits.", subject()),
            ChainEventKind::Command(line) => line.to_string(),
            ChainEventKind::Received(_) | ChainEventKind::Omitted => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Session;

    /// Covers both a direct effect of a command and an event that a host's timer triggers later.
    #[test]
    fn a_chain_ends_in_a_command_or_names_the_last_one() {
        let script = "cluster --brokers 1 --controllers combined\nkafka-topics.sh --create --topic t\n\
                      producer p --topic t --rate 2/s\nrun 3s\n";
        let mut session = Session::start(script, 1).expect("the script is valid");
        session.advance_to(SimTime(9_000_000));
        let (mut log, events) = (MessageLog::default(), session.take_trace());
        for event in events.iter() {
            log.on_event(event);
        }
        let name = |host: HostId| session.world().host_name(host).to_owned();
        let first =
            |predicate: &dyn Fn(&TraceKind) -> bool| events.iter().find(|e| predicate(&e.kind)).expect("it exists").id;
        let started = first(&|kind| matches!(kind, TraceKind::Started { name } if name == "producer p"));
        let why = log.chain(started, name).expect("there is an explanation");
        assert_eq!(
            why.links.last().map(|link| (link.is_command, link.text.starts_with("producer p"))),
            Some((true, true))
        );
        assert_eq!(why.before, None);
        let response =
            first(&|kind| matches!(kind, TraceKind::Sent { packet, .. } if packet.api == 0 && packet.response));
        let why = log.chain(response, name).expect("there is an explanation");
        assert_eq!(why.links[0].text, "Broker 1 responds to producer p’s Produce.");
        assert_eq!(why.links[1].text, "Producer p sends Produce to broker 1.");
        let times: Vec<SimTime> = why.links.iter().map(|link| link.at).collect();
        assert!(times.is_sorted_by(|a, b| a >= b) && why.links.len() <= MAX_CHAIN_LEN, "{times:?}");
        let sent = events.iter().rev().find(|e| matches!(&e.kind, TraceKind::Sent { packet, .. } if packet.api == 0));
        let why = log.chain(sent.expect("it exists").id, name).expect("there is an explanation");
        let ends_in_command = why.links.last().is_some_and(|link| link.is_command);
        assert!(
            ends_in_command || why.before.is_some_and(|(_, line)| line.starts_with("producer p")),
            "{:?}",
            why.links
        );
        assert_eq!(log.chain(EventId(u64::MAX), name), None);
    }
}

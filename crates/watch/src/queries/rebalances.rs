//! Reconstructs a group's rebalances request by request, from the trigger to the final assignment.

use crate::base::{ConnId, EventId, HostId, OrdMap, SimTime, Vector};
use crate::machine::Fact;
use crate::narrate::group_text;
use crate::sim::{Packet, TraceEvent, TraceKind};
use crate::wire::{ApiKey, ErrorCode, Message, RequestKind, ResponseKind, api_key_name};
use std::sync::Arc;
use terrarium_model::inspector::{Note, Rebalances, Round};

/// How many of a group's most recent rebalances are reported.
const MAX_REPORTED_REBALANCES: usize = 24;

const MAX_EVENTS_PER_GROUP: usize = 4_000;

/// The rebalance events of every group. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct RebalanceLog {
    /// The group of each in-flight request.
    in_flight: OrdMap<(ConnId, i32), Arc<str>>,
    groups: OrdMap<Arc<str>, Vector<RebalanceEvent>>,
    ownership: OrdMap<Arc<str>, Vector<OwnershipChange>>,
}

/// When a consumer reported that it got or lost partitions, its host, and its report.
type OwnershipChange = (SimTime, HostId, Arc<Fact>);

#[derive(Clone, Debug)]
struct RebalanceEvent {
    id: EventId,
    at: SimTime,
    kind: RebalanceEventKind,
}

#[derive(Clone, Debug)]
enum RebalanceEventKind {
    Message { from: HostId, to: HostId, api: i16, response: bool, error: Option<Arc<str>>, is_trailing: bool },
    Fact(HostId, Arc<Fact>),
}

impl RebalanceLog {
    pub(crate) fn on_event(&mut self, event: &TraceEvent) {
        match (&event.kind, event.host) {
            (TraceKind::Sent { packet, message }, _) => self.on_message_sent(event, packet, message),
            (TraceKind::Fact(fact), Some(host)) => {
                if let Fact::PartitionsAssigned { group, .. }
                | Fact::PartitionsRevoked { group, .. }
                | Fact::PartitionsLost { group, .. }
                | Fact::ShareAssigned { group, .. } = fact
                {
                    let changes = self.ownership.entry(group.clone()).or_default();
                    if changes.len() == MAX_EVENTS_PER_GROUP {
                        changes.pop_front();
                    }
                    changes.push_back((event.at, host, Arc::new(fact.clone())));
                } else if let Some(group) = group_of(fact) {
                    self.push_event(group.clone(), event, RebalanceEventKind::Fact(host, Arc::new(fact.clone())));
                }
            }
            _ => {}
        }
    }

    /// Returns when a group's consumers got and lost partitions, oldest first.
    pub(crate) fn ownership_changes(&self, group: &str) -> impl Iterator<Item = &OwnershipChange> {
        self.ownership.get(group).into_iter().flatten()
    }

    /// Whether [`Self::ownership_changes`] still has every change after `at`.
    pub(crate) fn knows_ownership_since(&self, group: &str, at: SimTime) -> bool {
        self.ownership
            .get(group)
            .is_none_or(|changes| changes.len() < MAX_EVENTS_PER_GROUP || changes.iter().any(|change| change.0 <= at))
    }

    fn on_message_sent(&mut self, event: &TraceEvent, packet: &Packet, message: &Message) {
        let key = (packet.conn, packet.correlation_id);
        let (from, to, api, response) = (packet.from, packet.to, packet.api, packet.response);
        let mut is_trailing = response && [ApiKey::SyncGroup as i16, ApiKey::LeaveGroup as i16].contains(&api);
        let (group, error) = match message {
            Message::Request(request) => {
                let Some(group) = request_group(&request.body) else { return };
                self.in_flight.insert(key, group.clone());
                // Skip heartbeats that change nothing, which is most of them.
                match &request.body {
                    RequestKind::Heartbeat(_) => return,
                    RequestKind::ConsumerGroupHeartbeat(body) if body.member_epoch > 0 => {
                        if body.topic_partitions.is_none() {
                            return;
                        }
                        is_trailing = true;
                    }
                    _ => {}
                }
                (group, None)
            }
            Message::Response(response) => {
                let Some(code) = response_error_code(&response.body) else { return };
                let Some(group) = self.in_flight.remove(&key) else { return };
                let error = ErrorCode(code).name();
                match &response.body {
                    ResponseKind::Heartbeat(_) if code == 0 => return,
                    ResponseKind::ConsumerGroupHeartbeat(body) if code == 0 && body.member_epoch > 0 => {
                        if body.assignment.is_none() {
                            return;
                        }
                        is_trailing = true;
                    }
                    _ => {}
                }
                (group, (code != 0).then(|| Arc::from(error)))
            }
            _ => return,
        };
        self.push_event(group, event, RebalanceEventKind::Message { from, to, api, response, error, is_trailing });
    }

    fn push_event(&mut self, group: Arc<str>, event: &TraceEvent, kind: RebalanceEventKind) {
        let events = self.groups.entry(group).or_default();
        if events.len() == MAX_EVENTS_PER_GROUP {
            events.pop_front();
        }
        events.push_back(RebalanceEvent { id: event.id, at: event.at, kind });
    }

    /// Returns a group's rebalances. `host_name` looks up host names.
    pub(crate) fn rebalances(&self, group: &str, host_name: impl Fn(HostId) -> String) -> Rebalances {
        let mut rounds: Vec<Round> = Vec::new();
        let mut is_open = false;
        for event in self.groups.get(group).into_iter().flatten() {
            // Responses to SyncGroup, or to the last member's LeaveGroup, arrive after the rebalance has ended.
            let is_in_last_round = is_open || event.is_trailing() && !rounds.is_empty();
            if !is_in_last_round {
                rounds.push(Round { from: event.at, ..Round::default() });
                is_open = true;
            }
            let round = rounds.last_mut().expect("a round has been started");
            round.notes.extend(event.to_note(&host_name));
            match &event.kind {
                RebalanceEventKind::Fact(_, fact) => is_open = !add_fact(round, fact, event.at),
                // With the consumer protocol, members catch up one at a time.
                RebalanceEventKind::Message { .. } if round.is_of_consumers && !is_open => round.to = Some(event.at),
                RebalanceEventKind::Message { .. } => {}
            }
        }
        let skipped = rounds.len().saturating_sub(MAX_REPORTED_REBALANCES);
        Rebalances { group: group.into(), rounds: rounds.split_off(skipped) }
    }
}

impl RebalanceEvent {
    fn is_trailing(&self) -> bool {
        matches!(&self.kind, RebalanceEventKind::Message { is_trailing: true, .. })
    }

    fn to_note(&self, host_name: impl Fn(HostId) -> String) -> Option<Note> {
        let text = match &self.kind {
            RebalanceEventKind::Message { from, to, api, response, error, .. } => {
                let api = api_key_name(*api).unwrap_or_else(|| "bytes".into());
                let (from, to) = (host_name(*from), host_name(*to));
                match (response, error) {
                    (false, _) => format!("{from} sends {api} to {to}."),
                    (true, None) => format!("{from} responds to {to}’s {api}."),
                    (true, Some(error)) => format!("{from} responds to {to}’s {api} with {error}."),
                }
            }
            RebalanceEventKind::Fact(host, fact) => group_text(fact, &host_name(*host))?.1,
        };
        Some(Note {
            id: self.id,
            at: self.at,
            text,
            is_message: matches!(self.kind, RebalanceEventKind::Message { .. }),
        })
    }
}

/// Returns a fact's group, if the fact is part of a rebalance.
fn group_of(fact: &Fact) -> Option<&Arc<str>> {
    match fact {
        Fact::GroupRebalancing { group, .. }
        | Fact::GroupGeneration { group, .. }
        | Fact::GroupAssigned { group, .. }
        | Fact::GroupEmpty { group, .. }
        | Fact::GroupTargeted { group, .. }
        | Fact::MemberJoined { group, .. }
        | Fact::MemberReplaced { group, .. }
        | Fact::MemberRemoved { group, .. } => Some(group),
        _ => None,
    }
}

/// Returns the group of a membership request.
fn request_group(body: &RequestKind) -> Option<Arc<str>> {
    let group = match body {
        RequestKind::JoinGroup(body) => &body.group_id,
        RequestKind::SyncGroup(body) => &body.group_id,
        RequestKind::LeaveGroup(body) => &body.group_id,
        RequestKind::Heartbeat(body) => &body.group_id,
        RequestKind::ConsumerGroupHeartbeat(body) => return Some(body.group_id.as_str().into()),
        _ => return None,
    };
    Some(group.as_str().into())
}

/// Returns the error code of a membership response.
fn response_error_code(body: &ResponseKind) -> Option<i16> {
    Some(match body {
        ResponseKind::JoinGroup(body) => body.error_code,
        ResponseKind::SyncGroup(body) => body.error_code,
        ResponseKind::LeaveGroup(body) => body.error_code,
        ResponseKind::Heartbeat(body) => body.error_code,
        ResponseKind::ConsumerGroupHeartbeat(body) => body.error_code,
        _ => return None,
    })
}

/// Adds a fact to a round. Returns `true` if it ends the rebalance.
fn add_fact(round: &mut Round, fact: &Fact, at: SimTime) -> bool {
    match fact {
        Fact::GroupRebalancing { reason, .. } => {
            round.reason.get_or_insert_with(|| reason.clone());
            false
        }
        Fact::GroupGeneration { generation, .. } => {
            round.generation = Some(*generation);
            false
        }
        Fact::GroupTargeted { epoch, .. } => {
            round.generation = Some(*epoch);
            round.is_of_consumers = true;
            round.to = Some(at);
            true
        }
        Fact::GroupAssigned { .. } | Fact::GroupEmpty { .. } => {
            round.to = Some(at);
            true
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::Session;

    #[test]
    fn a_rebalance_spans_its_first_request_to_the_assignment() {
        let script = "kafka-topics.sh --create --topic t --partitions 3 --replication-factor 3\n\
            consumer c1 --topic t --group g\nrun 15s\nconsumer c2 --topic t --group g\nrun 15s\n\
            close c1\nrun 10s\nclose c2\nrun 5s\n";
        let mut session = Session::start(script, 3).expect("the script is valid");
        session.advance_to(SimTime(60_000_000));
        let mut log = RebalanceLog::default();
        for event in session.take_trace().iter() {
            log.on_event(event);
        }
        let rebalances = log.rebalances("g", |host| session.world().host_name(host).to_owned());
        let generations: Vec<Option<i32>> = rebalances.rounds.iter().map(|round| round.generation).collect();
        assert_eq!(generations, [Some(1), Some(2), Some(3), None], "{:#?}", rebalances.rounds);
        assert!(rebalances.rounds.iter().all(|round| round.to.is_some_and(|to| to >= round.from)));
        let join_round = &rebalances.rounds[1];
        let has = |text: &str| join_round.notes.iter().any(|note| note.text.contains(text));
        for text in ["consumer c2 sends", "JoinGroup", "REBALANCE_IN_PROGRESS", "SyncGroup", "starts generation 2"] {
            assert!(has(text), "{text} in {:#?}", join_round.notes);
        }
        assert!(join_round.notes.windows(2).all(|pair| pair[0].id < pair[1].id));
        assert!(rebalances.rounds[2].notes.iter().any(|note| note.text.contains("LeaveGroup")));
        assert_eq!(log.rebalances("other", |_| String::new()).rounds, []);
    }

    #[test]
    fn consumer_protocol_members_catch_up_one_at_a_time() {
        let script = "kafka-topics.sh --create --topic t --partitions 3 --replication-factor 3\n\
            consumer c1 --topic t --group g --consumer-property group.protocol=consumer\nrun 15s\n\
            consumer c2 --topic t --group g --consumer-property group.protocol=consumer\nrun 15s\nclose c1\nrun 10s\n";
        let mut session = Session::start(script, 3).expect("the script is valid");
        session.advance_to(SimTime(60_000_000));
        let mut log = RebalanceLog::default();
        for event in session.take_trace().iter() {
            log.on_event(event);
        }
        let rebalances = log.rebalances("g", |host| session.world().host_name(host).to_owned());
        let epochs: Vec<Option<i32>> = rebalances.rounds.iter().map(|round| round.generation).collect();
        assert_eq!(epochs, [Some(1), Some(2), Some(3)], "{:#?}", rebalances.rounds);
        let join_round = &rebalances.rounds[1];
        assert!(
            join_round.to.is_some_and(|to| to.since(join_round.from).0 > 1_000_000),
            "c1 finds out later: {join_round:#?}"
        );
    }
}

//! The grounds for the decisions of group coordinators and their members.

use super::super::obstacle::{GroupKind, Obstacle, Reason};
use super::super::origins::{Causes, Origin};
use super::super::{Client, ClientState, MIN_RECORD_WAIT};
use super::{Basis, Decision, Recorder, State};
use crate::base::{EventId, HostId, SimDuration, SimTime, member_name};
use crate::machine::Fact;
use crate::machine::reasons::{ASSIGNMENT_NOT_STORED, POLL_TIMEOUT, Rebalance, Removal};
use std::sync::Arc;

/// A rebalance of a large group is explained by this many of its joins and removals.
const MAX_CHANGES: usize = 4;

pub(super) fn is_decision(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::MemberJoined { .. }
            | Fact::MemberRemoved { .. }
            | Fact::GroupRebalancing { .. }
            | Fact::GroupTargeted { .. }
            | Fact::GroupEmpty { .. }
            | Fact::GroupGeneration { .. }
            | Fact::GroupAssigned { .. }
            | Fact::JoinedGroup { .. }
            | Fact::MemberEpoch { .. }
            | Fact::ShareAssigned { .. }
            | Fact::LeftGroup { .. }
            | Fact::MemberFenced { .. }
            | Fact::PartitionsAssigned { .. }
            | Fact::PartitionsRevoked { .. }
            | Fact::PartitionsLost { .. }
    )
}

impl<'a> Recorder<'a> {
    pub(super) fn group_basis(&mut self, decision: &Decision) -> Option<Basis> {
        let Decision { event, host, .. } = *decision;

        Some(match &decision.fact {
            Fact::MemberJoined { group, member, .. } => {
                self.add_change(group, event);
                self.join(event, member)?
            }
            Fact::MemberRemoved { group, member, reason } => {
                self.add_change(group, event);
                self.removal(event, group, (member, decision.member?), Removal::of(reason)?)
            }
            Fact::GroupRebalancing { group, reason, .. } => self.rebalance_start(event, group, Some(reason)),
            Fact::GroupTargeted { group, .. } => self.rebalance_start(event, group, None),
            Fact::GroupEmpty { group, .. } => {
                Basis::of(self.take_changes(group)).and(self.state(State::Rebalance(group.clone())))
            }

            // The join phase is over, so this stands for the whole rebalance from now on.
            Fact::GroupGeneration { group, .. } => {
                let basis = self.rebalance(group).and(self.take_changes(group));
                self.set(State::Rebalance(group.clone()), event);
                basis
            }
            Fact::GroupAssigned { group, .. } => Basis::of(self.state(State::Rebalance(group.clone()))),

            Fact::JoinedGroup { member, .. } | Fact::ShareAssigned { member, .. } => {
                self.decisions.members.insert(member.clone(), host);
                return None;
            }
            Fact::MemberEpoch { group, member, .. } => {
                self.decisions.members.insert(member.clone(), host);
                self.rebalance(group)
            }
            Fact::LeftGroup { reason, .. } => {
                self.set(State::Departed(host), event);
                self.departure(host, &**reason == POLL_TIMEOUT)
            }
            Fact::MemberFenced { .. } => Basis::of(self.latest_departure(host)),
            Fact::PartitionsLost { .. } if let Some(departure) = self.latest_departure(host) => Basis::of([departure]),
            Fact::PartitionsAssigned { group, .. }
            | Fact::PartitionsRevoked { group, .. }
            | Fact::PartitionsLost { group, .. } => self.rebalance(group),
            _ => return None,
        })
    }

    fn group(&self, group: &Arc<str>) -> Option<&'a ClientState> {
        self.clients.get(&Client::Group(group.clone()))
    }

    fn add_change(&mut self, group: &Arc<str>, event: EventId) {
        let changes = self.decisions.changes.entry(group.clone()).or_default();
        changes.extend((changes.len() < MAX_CHANGES).then_some(event));
    }

    fn take_changes(&mut self, group: &Arc<str>) -> Vec<EventId> {
        self.decisions.changes.remove(group).unwrap_or_default()
    }

    /// Returns how a consumer left its group, unless it has joined again.
    fn latest_departure(&self, host: HostId) -> Option<EventId> {
        self.state(State::Departed(host)).filter(|it| Some(*it) > self.state(State::Joined(host)))
    }

    fn join(&mut self, event: EventId, member: &Arc<str>) -> Option<Basis> {
        let host = self.sender?;
        self.decisions.members.insert(member.clone(), host);

        // It's either a new process, or one that lost its membership.
        let departure = self.latest_departure(host);
        let previous = self.decisions.states.insert(State::Joined(host), event);
        Some(match self.state(State::Started(host)).filter(|start| Some(*start) > previous) {
            Some(start) => Basis::of([start]),
            None => Basis::of(departure).and(departure.and_then(|_| self.recovery(host, previous))),
        })
    }

    /// Returns what has stopped a member since it joined, or has kept it from its coordinator.
    fn member_trouble(&self, host: HostId) -> Causes {
        let mut causes = self.inquiry.outage(host).unwrap_or_default();
        let joined = self.state(State::Joined(host));
        let is_its_start =
            |event| self.state(State::Started(host)) <= joined && Some(event) <= self.state(State::Started(host));
        let membership = self.inquiry.origin(Origin::Membership(host));
        for action in membership.iter().filter(|it| it.is_command && !is_its_start(it.event)) {
            causes.add(&Causes::of(action.clone()));
        }
        causes
    }

    fn departure(&self, host: HostId, has_timed_out: bool) -> Basis {
        let (causes, now) = (self.member_trouble(host), self.inquiry.now);
        let Some(consumer) = self.inquiry.world.host(host).node.consumer().filter(|_| has_timed_out) else {
            return Basis::of(causes.events());
        };

        // Without a fault, the cause is the workload that it was started with.
        let start = self.state(State::Started(host)).filter(|_| causes.events().next().is_none());
        let timeout = consumer.config().max_poll_interval;
        Basis::expiry(Reason::PollTimeout { client: host, timeout }, causes, earlier(now, timeout), now).and(start)
    }

    fn removal(&mut self, event: EventId, group: &Arc<str>, (member, host): (&str, HostId), removal: Removal) -> Basis {
        if removal == Removal::Left {
            return Basis::of(self.state(State::Departed(host)));
        }

        // After a restart, it's the old process's member that is removed.
        let is_replaced = self.decisions.members.iter().any(|(_, other)| *other == host);
        let causes = match self.member_trouble(host) {
            causes if is_replaced && causes.is_empty() => self.inquiry.why_stopped(host),
            causes => causes,
        };
        if !is_replaced {
            self.set(State::Departed(host), event);
        }

        // If the member missed the rebalance timeout, that wait belongs to the rebalance.
        let state = self.group(group).filter(|_| removal == Removal::SessionExpired);
        let Some((state, known)) =
            state.and_then(|it| Some((it, it.members.iter().find(|it| member.ends_with(&*it.id))?)))
        else {
            return Basis::of(causes.events());
        };
        let (timeout, now) = (known.session_timeout, self.inquiry.now);
        let protocol = state.protocol.unwrap_or(GroupKind::Classic);
        let member = member_name::split(member).0.into();
        let reason = Reason::MemberSession {
            member,
            host: Some(host),
            timeout,
            protocol,
            is_static: false,
            is_restarted: false,
        };
        Basis::expiry(reason, causes, earlier(now, timeout), now)
    }

    /// Only a classic group's coordinator gives a `reason`. Any other rebalances for its members or for new metadata.
    fn rebalance_start(&mut self, event: EventId, group: &Arc<str>, reason: Option<&str>) -> Basis {
        let previous = self.decisions.states.insert(State::Rebalance(group.clone()), event);
        self.decisions.changed_at.insert(State::Rebalance(group.clone()), self.inquiry.now);
        let changes = self.take_changes(group);

        match reason.map_or(Some(Rebalance::MetadataChanged), Rebalance::of) {
            _ if !changes.is_empty() => Basis::of(changes),
            Some(Rebalance::MetadataChanged) => {
                let topics = self.group(group).into_iter().flat_map(|state| state.flows.keys());
                let states = topics.map(|tp| State::Partitions(tp.topic.clone()));
                let changed =
                    states.filter_map(|it| Some((self.state(it.clone())?, *self.decisions.changed_at.get(&it)?)));
                let Some((change, at)) = changed.max().filter(|(it, _)| Some(*it) > previous) else {
                    return Basis::default();
                };

                // In a classic group, it takes a member to notice.
                let member = self.sender.and_then(|host| Some((host, self.inquiry.world.consumer_on(host)?)));
                let is_classic = self.group(group).is_some_and(|it| it.protocol == Some(GroupKind::Classic));
                let waits = member.filter(|_| is_classic).map(|(client, consumer)| {
                    let reason = Reason::MetadataAge { client, age: consumer.config().common.metadata_max_age };
                    (Obstacle::certain(reason, Causes::default()), at, self.inquiry.now)
                });
                Basis { waits: Vec::from_iter(waits), ..Basis::of([change]) }
            }
            None if reason.is_some_and(|reason| reason.contains(ASSIGNMENT_NOT_STORED)) => {
                let Some(obstacle) = self.inquiry.offsets_obstacle(group, true).filter(|it| it.is_certain) else {
                    return Basis::default();
                };
                let start = obstacle.causes.iter().next().map_or(self.inquiry.now, |first| first.at);
                let events = obstacle.causes.events().collect();
                Basis { events, waits: vec![(obstacle, start, self.inquiry.now)], ..Basis::default() }
            }
            _ => Basis::of(self.sender.into_iter().flat_map(|host| Vec::from_iter(self.member_trouble(host).events()))),
        }
    }

    /// Returns what started a group's latest rebalance, and what it has waited for since.
    fn rebalance(&self, group: &Arc<str>) -> Basis {
        let mut basis = Basis::of(self.state(State::Rebalance(group.clone())));
        let started_at = self.decisions.changed_at.get(&State::Rebalance(group.clone())).copied().unwrap_or_default();
        let Some((waits, ended_at)) = self.group(group).and_then(|state| state.rebalance_waits.as_ref()) else {
            return basis;
        };

        // An expired session is a separate decision.
        let is_listed = |it: &Obstacle| !it.reason.is_brief() && !matches!(it.reason, Reason::MemberSession { .. });
        for (start, end, obstacle) in waits.spans().filter(|(_, _, obstacle)| is_listed(obstacle)) {
            let (start, end) = (start.max(started_at), end.or(*ended_at).unwrap_or(self.inquiry.now));
            if end >= start + MIN_RECORD_WAIT {
                basis.events.extend(obstacle.causes.events());
                basis.waits.push((obstacle.clone(), start, end));
            }
        }
        basis
    }
}

fn earlier(time: SimTime, span: SimDuration) -> SimTime {
    SimTime(time.0.saturating_sub(span.0))
}

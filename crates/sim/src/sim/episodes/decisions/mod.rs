//! Records the grounds of each notable decision, such as an election or a rebalance, in the step that makes it.
//!
//! Grounds are the commands in `origins`, the timers that expired, and the earlier decisions that put something in its
//! current state. Following them from one decision to the next leads back to the commands that started it all.

mod cluster;
mod groups;

use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason};
use super::origins::{Action, Causes, Origin, Origins, Roles};
use super::{Client, ClientState, Episodes};
use crate::base::{ConnId, Countdown, EventId, HostId, OrdMap, SimDuration, SimTime, Sort, TopicPartition};
use crate::machine::{Fact, ZooKeeperFact};
use crate::sim::World;
use crate::sim::host::Node;
use std::sync::Arc;

/// Beyond this many, the oldest decisions lose their grounds.
const MAX_DECISIONS: usize = 20_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Decisions {
    /// The current step's decisions.
    pending: Vec<Decision>,
    bases: OrdMap<EventId, Arc<Basis>>,
    /// The event that put each thing in its current state.
    states: OrdMap<State, EventId>,

    /// The timers that machines have reported as expired, and when, until their decisions are committed.
    pub(super) expired_sessions: OrdMap<HostId, (Countdown, SimTime)>,
    pub(super) lagging_followers: OrdMap<(TopicPartition, i32), (Countdown, SimTime)>,
    zookeeper_timeouts: OrdMap<i64, SimDuration>,
    /// When each controller and ZooKeeper leader took over, each topic changed, and each rebalance started.
    changed_at: OrdMap<State, SimTime>,

    /// The host of each member that has joined, by its name in the trace.
    members: OrdMap<Arc<str>, HostId>,
    /// Each group's joins and removals that no rebalance has taken into account yet.
    changes: OrdMap<Arc<str>, Vec<EventId>>,
}

#[derive(Clone, Debug)]
pub(super) struct Decision {
    pub(super) event: EventId,
    pub(super) host: HostId,
    pub(super) fact: Fact,
    /// For a partition change, what it changes.
    pub(super) old_roles: Option<Arc<Roles>>,
    /// For the removal of a member, its host.
    pub(super) member: Option<HostId>,
}

/// The grounds of one decision.
#[derive(Clone, Debug, Default)]
pub(super) struct Basis {
    pub(super) events: Vec<EventId>,
    /// Each with its start and its end.
    pub(super) waits: Vec<(Obstacle, SimTime, SimTime)>,
    pub(super) unreplicated: Vec<EventId>,
}

/// Something that stays true from one event until another replaces it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    /// The command that started the process, or the exit that a restart followed.
    Started(HostId),
    /// The process was resumed, or one of its links or replicas was healed.
    Repaired(HostId),
    Halted(HostId),
    Exited(HostId),
    FailedDisk(HostId),

    /// A broker has at most one of these two.
    InService(HostId),
    OutOfService(HostId),
    /// For the cluster with this index.
    Controller(usize),
    ZooKeeperLeader,
    ControllerZnodeDeleted,
    /// The broker learned of that deletion.
    Racing(HostId),

    Leader(TopicPartition),
    OutOfSync(TopicPartition, i32),
    /// A `partition` command that hasn't been committed yet.
    Forced(TopicPartition),
    /// The topic got a partition, or was deleted.
    Partitions(Arc<str>),

    Joined(HostId),
    Departed(HostId),
    Rebalance(Arc<str>),
}

impl Decisions {
    pub(super) fn basis(&self, event: EventId) -> Option<&Basis> {
        self.bases.get(&event).map(|basis| &**basis)
    }

    pub(super) fn state(&self, state: State) -> Option<EventId> {
        self.states.get(&state).copied()
    }

    /// Returns the host that joined a group with a member ID.
    pub(super) fn host_of_member(&self, id: &str) -> Option<HostId> {
        self.members.iter().find(|(name, _)| name.ends_with(id)).map(|(_, host)| *host)
    }

    /// Keeps a fact until the end of the step, if it's a decision.
    pub(super) fn on_fact(&mut self, event: EventId, host: HostId, fact: &Fact, origins: &Origins) {
        let old_roles = match fact {
            Fact::PartitionChanged { partition, .. } => origins.partitions.get(partition).cloned(),
            Fact::MemberReplaced { old, .. } => {
                self.members.remove(old);
                return;
            }
            _ if cluster::is_decision(fact) || groups::is_decision(fact) => None,
            _ => return,
        };
        let member = match fact {
            Fact::MemberRemoved { member, .. } => self.members.remove(member),
            _ => None,
        };
        self.pending.push(Decision { event, host, fact: fact.clone(), old_roles, member });
    }

    fn record(&mut self, event: EventId, basis: Basis) {
        if basis.events.is_empty() && basis.waits.is_empty() && basis.unreplicated.is_empty() {
            return;
        }
        self.bases.insert(event, Arc::new(basis));

        let oldest = self.bases.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| self.bases.len() > MAX_DECISIONS) {
            self.bases.remove(&oldest);
        }
    }
}

impl Basis {
    fn of(events: impl IntoIterator<Item = EventId>) -> Self {
        Self { events: events.into_iter().collect(), ..Self::default() }
    }

    fn and(mut self, events: impl IntoIterator<Item = EventId>) -> Self {
        self.events.extend(events);
        self
    }

    /// Returns the grounds for a timer that has expired. Like a stall, the wait for it starts with the trouble.
    fn expiry(reason: Reason, causes: Causes, since: SimTime, end: SimTime) -> Self {
        let start = causes.iter().next().map_or(since, |first| first.at.max(since));
        Self {
            events: causes.events().collect(),
            waits: vec![(Obstacle::certain(reason, causes), start.min(end), end)],
            ..Self::default()
        }
    }
}

/// Finds the grounds of one step's decisions.
struct Recorder<'a> {
    inquiry: Inquiry<'a>,
    decisions: &'a mut Decisions,
    clients: &'a OrdMap<Client, ClientState>,
    tools: &'a OrdMap<HostId, Arc<Action>>,
    controller_lost_at: [Option<SimTime>; 2],
    /// The client end of the connection whose message started the step.
    sender: Option<HostId>,
}

impl Recorder<'_> {
    fn state(&self, state: State) -> Option<EventId> {
        self.decisions.state(state)
    }

    fn set(&mut self, state: State, event: EventId) {
        self.decisions.states.insert(state, event);
    }

    fn commands(&self, origin: Origin) -> Vec<EventId> {
        self.inquiry.origin(origin).events().collect()
    }

    /// Returns what last brought a host back, if that was after an event.
    fn recovery(&self, host: HostId, after: Option<EventId>) -> Option<EventId> {
        let latest = self.state(State::Started(host)).max(after.and(self.state(State::Repaired(host))));
        latest.filter(|event| Some(*event) > after)
    }
}

impl World {
    #[inline]
    pub(super) fn explain_decisions(&mut self, input: Option<ConnId>) {
        if !self.episodes.decisions.pending.is_empty() {
            self.explain_pending(input);
        }
    }

    #[inline(never)]
    fn explain_pending(&mut self, input: Option<ConnId>) {
        let mut episodes = std::mem::take(&mut self.episodes);
        let Episodes { decisions, milestones, origins, clients, tools, controller_lost_at, .. } = &mut episodes;

        // The controller writes a fencing and its effects as one batch, with the cause last.
        let mut pending = std::mem::take(&mut decisions.pending);
        pending.order_by_key(|decision| !matches!(decision.fact, Fact::BrokerFenced { .. }));

        let connection = input.and_then(|conn| self.connections.get(conn));
        let sender = connection.map(|connection| connection.client);
        let exchange = connection.and_then(|connection| connection.exchanges.arrived_at(self.now()));

        let inquiry = Inquiry::new(self, origins);
        let mut recorder =
            Recorder { inquiry, decisions, clients, tools, controller_lost_at: *controller_lost_at, sender };
        for decision in &pending {
            let basis = match &decision.fact {
                Fact::ZooKeeper(ZooKeeperFact::SessionOpened { session, timeout, .. }) => {
                    recorder.decisions.zookeeper_timeouts.insert(session.id, *timeout);
                    None
                }
                fact if groups::is_decision(fact) => recorder.group_basis(decision),
                _ => recorder.cluster_basis(decision),
            };
            recorder.decisions.record(decision.event, basis.unwrap_or_default());
            milestones.on_decision(self, decision, exchange);
        }
        self.episodes = episodes;
    }

    /// Records why a process exited. It had been running, unfrozen, since `running_since`.
    pub(in crate::sim) fn explain_exit(&mut self, event: EventId, host: HostId, running_since: SimTime) {
        self.blame_own_exit(event, host, running_since);
        if self.is_lean || matches!(self.host(host).node, Node::Tool(_)) {
            return;
        }
        // A machine reports a fatal error in the same step.
        self.explain_decisions(None);

        let Episodes { decisions, origins, .. } = &mut self.episodes;
        let commands = origins.get(&Origin::Process(host));
        let command =
            commands.iter().find(|action| action.is_command && action.at >= running_since).map(|action| action.event);
        let halt = decisions.states.remove(&State::Halted(host));
        decisions.record(event, Basis::of(halt.or(command)));
        decisions.states.insert(State::Exited(host), event);
    }

    /// Records what is starting a process: a command, or the exit of the process that it replaces.
    pub(in crate::sim) fn record_start(&mut self, host: HostId, cause: EventId) {
        if !matches!(self.host(host).node, Node::Tool(_)) {
            self.episodes.decisions.states.insert(State::Started(host), cause);
        }
    }

    pub(in crate::sim) fn record_repair(&mut self, host: HostId, command: EventId) {
        self.episodes.decisions.states.insert(State::Repaired(host), command);
    }

    pub(in crate::sim) fn record_forced_state(&mut self, tp: &TopicPartition, command: EventId) {
        self.episodes.decisions.states.insert(State::Forced(tp.clone()), command);
    }
}

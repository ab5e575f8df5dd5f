//! The grounds for the decisions of controllers, brokers, and ZooKeeper.

use super::super::obstacle::{Obstacle, Reason};
use super::super::origins::{Origin, Roles};
use super::{Basis, Decision, Recorder, State};
use crate::base::{EventId, HostId, SimTime, TopicPartition};
use crate::machine::reasons::Halt;
use crate::machine::{Fact, ZkModeFact, ZooKeeperFact};
use crate::wire::zookeeper::WatchKind;
use std::sync::Arc;

const CONTROLLER_ZNODE: &str = "/controller";

pub(super) fn is_decision(fact: &Fact) -> bool {
    match fact {
        Fact::ZooKeeper(ZooKeeperFact::Written { created, deleted, .. }) => !created.is_empty() || !deleted.is_empty(),
        Fact::ZooKeeper(ZooKeeperFact::WatchFired { event, .. }) => {
            event.path == CONTROLLER_ZNODE && event.kind == WatchKind::NodeDeleted
        }
        Fact::ZooKeeper(fact) => fact.zxid().is_some() || matches!(fact, ZooKeeperFact::Elected { .. }),
        Fact::Throttled { again, .. } => !again,
        Fact::BecameLeader { leader_epoch, .. } => *leader_epoch > 0,
        _ => matches!(
            fact,
            Fact::BrokerFenced { .. }
                | Fact::BrokerUnfenced { .. }
                | Fact::ControlledShutdown { .. }
                | Fact::ControllerActive { .. }
                | Fact::ZkMode(ZkModeFact::BrokerGone { .. } | ZkModeFact::BrokerJoined { .. })
                | Fact::TopicCreated { .. }
                | Fact::TopicDeleted { .. }
                | Fact::TopicNotCreated { .. }
                | Fact::LogDirFailed { .. }
                | Fact::FatalFault { .. }
                | Fact::Truncated { .. }
                | Fact::CoordinatorLoaded { .. }
        ),
    }
}

impl Recorder<'_> {
    pub(super) fn cluster_basis(&mut self, decision: &Decision) -> Option<Basis> {
        let Decision { event, host, .. } = *decision;
        let world = self.inquiry.world;

        Some(match &decision.fact {
            Fact::BrokerFenced { broker } => self.fencing(event, world.host_of_node(*broker)?),
            Fact::BrokerUnfenced { broker } => self.return_to_service(event, world.host_of_node(*broker)?),
            Fact::ControlledShutdown { broker } => {
                let broker = world.host_of_node(*broker)?;
                self.take_out_of_service(event, broker);
                Basis::of(self.commands(Origin::Process(broker)))
            }
            Fact::ControllerActive { .. } => self.controller_election(event, host),
            Fact::ZooKeeper(fact) => self.zookeeper_basis(event, fact)?,

            // In ZooKeeper mode, the controller only acts once a watch has fired.
            Fact::ZkMode(ZkModeFact::BrokerGone { broker }) => {
                let state = State::OutOfService(world.host_of_node(*broker)?);
                Basis::of(self.decisions.states.insert(state, event))
            }
            Fact::ZkMode(ZkModeFact::BrokerJoined { broker }) => {
                let state = State::InService(world.host_of_node(*broker)?);
                Basis::of(self.decisions.states.insert(state, event))
            }

            Fact::TopicCreated { topic, .. } => Basis::of(self.commands(Origin::Topic(topic.clone()))),
            Fact::TopicDeleted { topic } => {
                self.change_partitions(topic, event);
                Basis::of(self.commands(Origin::Topic(topic.clone())))
            }
            Fact::TopicNotCreated { .. } => {
                let brokers = world.servers_of(world.cluster_of(host));
                Basis::of(brokers.filter_map(|(broker, _)| self.state(State::OutOfService(broker))))
            }
            Fact::PartitionChanged { partition, .. } => {
                self.partition_change(decision, partition, &Roles::of(&decision.fact)?)
            }

            Fact::LogDirFailed { .. } => {
                self.set(State::FailedDisk(host), event);
                Basis::of(self.commands(Origin::BrokenDisk(host)))
            }
            Fact::FatalFault { reason } => {
                self.set(State::Halted(host), event);
                match Halt::of(reason)? {
                    Halt::OldSession => Basis::of(self.commands(Origin::Process(host))).and(self.recovery(host, None)),
                    Halt::LogDir => Basis::of(self.commands(Origin::BrokenDisk(host))),
                }
            }
            Fact::Truncated { partition, .. } => {
                let election = self.state(State::Leader(partition.clone()));
                Basis::of(election).and(election.and_then(|_| self.recovery(host, election)))
            }
            Fact::CoordinatorLoaded { partition, .. } => Basis::of(self.state(State::Leader(partition.clone()))),
            Fact::Throttled { client_id, .. } => Basis::of(self.inquiry.origins.quota(client_id).events()),
            _ => return None,
        })
    }

    fn change_partitions(&mut self, topic: &Arc<str>, event: EventId) {
        self.set(State::Partitions(topic.clone()), event);
        self.decisions.changed_at.insert(State::Partitions(topic.clone()), self.inquiry.now);
    }

    fn take_out_of_service(&mut self, event: EventId, broker: HostId) {
        self.decisions.states.remove(&State::InService(broker));
        self.set(State::OutOfService(broker), event);
    }

    fn return_to_service(&mut self, event: EventId, broker: HostId) -> Basis {
        let outage = self.decisions.states.remove(&State::OutOfService(broker));
        self.decisions.expired_sessions.remove(&broker);
        self.set(State::InService(broker), event);

        // A broker can restart before its old session expires.
        Basis::of(
            self.recovery(broker, outage)
                .or_else(|| self.recovery(broker, self.commands(Origin::Process(broker)).pop())),
        )
    }

    fn fencing(&mut self, event: EventId, broker: HostId) -> Basis {
        // After a graceful shutdown, the session still expires, and the controller fences the broker again.
        let session = self.decisions.expired_sessions.remove(&broker);
        if let Some(earlier) = self.state(State::OutOfService(broker)) {
            return Basis::of([earlier]);
        }
        self.take_out_of_service(event, broker);

        // A broker that leads nothing is fenced as soon as it asks to shut down.
        let Some((session, expired_at)) = session else { return Basis::of(self.commands(Origin::Process(broker))) };

        // A new controller starts every session over.
        let controller = State::Controller(self.inquiry.world.cluster_of(broker) as usize);
        let is_restarted = self.decisions.changed_at.get(&controller).is_some_and(|at| *at >= session.since);
        let reason = Reason::BrokerSession { broker, timeout: session.span() };
        Basis::expiry(reason, self.inquiry.origin(Origin::Fencing(broker)), session.since, expired_at)
            .and(self.state(controller).filter(|_| is_restarted))
    }

    fn controller_election(&mut self, event: EventId, winner: HostId) -> Basis {
        let (world, now) = (self.inquiry.world, self.inquiry.now);
        let cluster = world.cluster_of(winner);
        let state = State::Controller(cluster as usize);
        self.decisions.changed_at.insert(state.clone(), now);
        let Some(previous) = self.decisions.states.insert(state, event) else { return Basis::default() };

        if world.spec_of(cluster).has_zookeeper() {
            let news = self.state(State::Racing(winner)).max(self.state(State::ControllerZnodeDeleted));
            return Basis::of(news.filter(|news| *news > previous));
        }

        let mut causes = self.inquiry.quorum_trouble(cluster);
        let repairs = self.repaired_voters(winner, previous);
        let Some(lost_at) = self.controller_lost_at[cluster as usize] else { return Basis::of(causes.events()) };
        causes.add(&self.inquiry.origin(Origin::Controller(cluster as usize)));

        let config = world.server_on(winner).and_then(|it| it.raft()).map(|it| it.replica().config());
        let split_at = self.inquiry.origins.vote_split_at[cluster as usize];
        let detection = Reason::ControllerElection { timeout: config.map(|it| it.fetch_timeout) };
        let mut basis = Basis::expiry(detection, causes.clone(), lost_at, split_at.unwrap_or(now));

        if let Some((at, config)) = split_at.zip(config) {
            basis.waits.push((
                Obstacle::certain(Reason::SplitVote { timeout: config.election_timeout }, causes),
                at,
                now,
            ));
        }
        basis.and(repairs)
    }

    /// Returns what has brought back the voters of a host's cluster since an event.
    fn repaired_voters(&self, host: HostId, since: EventId) -> Vec<EventId> {
        let voters = self.inquiry.voters(self.inquiry.world.cluster_of(host));
        voters.into_iter().filter_map(|voter| self.recovery(voter, Some(since))).collect()
    }

    fn zookeeper_basis(&mut self, event: EventId, fact: &ZooKeeperFact) -> Option<Basis> {
        let (world, now) = (self.inquiry.world, self.inquiry.now);
        let (session, created, deleted) = match fact {
            ZooKeeperFact::Elected { .. } => return self.zookeeper_election(event),
            ZooKeeperFact::WatchFired { session, .. } => {
                self.set(State::Racing(world.zookeeper_client(session.id)?), event);
                return Some(Basis::of(self.state(State::ControllerZnodeDeleted)));
            }
            ZooKeeperFact::SessionExpired { session, deleted, .. }
            | ZooKeeperFact::SessionClosed { session, deleted, .. } => (session.id, &[][..], deleted),
            ZooKeeperFact::Written { session, created, deleted, .. } => (session.id, &created[..], deleted),
            _ => return None,
        };

        let broker_in = |paths: &[String]| {
            paths.iter().find_map(|path| world.host_of_node(path.strip_prefix("/brokers/ids/")?.parse().ok()?))
        };
        if let Some(broker) = broker_in(created) {
            return Some(self.return_to_service(event, broker));
        }
        if let Some(broker) = broker_in(deleted).filter(|it| self.state(State::OutOfService(*it)).is_none()) {
            self.take_out_of_service(event, broker);
        }
        if deleted.iter().any(|path| path == CONTROLLER_ZNODE) {
            self.set(State::ControllerZnodeDeleted, event);
        }

        if let ZooKeeperFact::Written { .. } = fact {
            return Some(Basis::of([self.tools.get(&world.zookeeper_client(session)?)?.event]));
        }
        let timeout = self.decisions.zookeeper_timeouts.remove(&session)?;
        let broker = broker_in(deleted)?;
        let ZooKeeperFact::SessionExpired { silent, .. } = fact else {
            return Some(Basis::of(self.commands(Origin::Process(broker))));
        };

        // A new leader starts every session over.
        let since = SimTime(now.0.saturating_sub(silent.0));
        let causes = self.inquiry.missed_heartbeats(broker);
        let changed_at = self.decisions.changed_at.get(&State::ZooKeeperLeader);
        let is_restarted = changed_at.zip(causes.iter().next()).is_some_and(|(at, first)| *at >= first.at);
        let election = self.state(State::ZooKeeperLeader).filter(|_| is_restarted);
        Some(Basis::expiry(Reason::ZooKeeperSession { broker, timeout }, causes, since, now).and(election))
    }

    fn zookeeper_election(&mut self, event: EventId) -> Option<Basis> {
        self.decisions.changed_at.insert(State::ZooKeeperLeader, self.inquiry.now);
        let previous = self.decisions.states.insert(State::ZooKeeperLeader, event)?;

        // The server whose loss started the election may be back by now.
        let (server, _) = self.inquiry.world.zookeeper_servers().next()?;
        let cluster = self.inquiry.world.cluster_of(server);
        let earlier = self.commands(Origin::Controller(cluster as usize)).into_iter().filter(|it| *it > previous);
        Some(
            Basis::of(earlier)
                .and(self.inquiry.quorum_trouble(cluster).events())
                .and(self.repaired_voters(server, previous)),
        )
    }

    fn partition_change(&mut self, decision: &Decision, tp: &TopicPartition, new: &Roles) -> Basis {
        let Decision { event, host: controller, .. } = *decision;
        let world = self.inquiry.world;
        let Some(old) = &decision.old_roles else {
            self.change_partitions(&tp.topic, event);
            return Basis::of(self.inquiry.why_added(tp).events());
        };

        let previous_election = match old.leader == new.leader {
            true => None,
            false => self.decisions.states.insert(State::Leader(tp.clone()), event),
        };
        let was_out = Vec::from_iter(old.out_of_sync().filter_map(|id| self.state(State::OutOfSync(tp.clone(), id))));
        let left = Vec::from_iter(old.isr().iter().copied().filter(|id| !new.isr().contains(id)));
        let mut basis = Basis::default();
        for id in new.isr().iter().filter(|id| !old.isr().contains(id)) {
            let removal = self.decisions.states.remove(&State::OutOfSync(tp.clone(), *id));
            let broker = world.host_of_node(*id).filter(|_| removal.is_some());
            basis.events.extend(broker.and_then(|it| {
                self.recovery(it, removal).or(self.state(State::InService(it)).filter(|it| Some(*it) > removal))
            }));
        }
        for id in &left {
            self.set(State::OutOfSync(tp.clone(), *id), event);
        }

        if let Some(command) = self.decisions.states.remove(&State::Forced(tp.clone())) {
            return Basis::of([command]);
        }
        if world.is_requested_election(event) {
            basis.events.extend(self.commands(Origin::Election(tp.clone())));
        } else if old.is_moving != new.is_moving || old.replicas() != new.replicas() {
            basis.events.extend(self.commands(Origin::Reassignment(tp.clone())));
        }

        // Whoever lost a role, and whoever came back to take one.
        let deposed = old.leader.filter(|id| new.leader != Some(*id) && !left.contains(id));
        for id in left.iter().copied().chain(deposed).filter(|id| new.replicas().contains(id)) {
            self.add_replica_trouble(&mut basis, tp, id, old.leader);
        }
        if old.leader.is_none() {
            let returned = new.leader.and_then(|id| self.state(State::InService(world.host_of_node(id)?)));
            basis
                .events
                .extend(previous_election.into_iter().chain(returned.filter(|it| Some(*it) > previous_election)));
        }

        // A change that had to wait for a new controller.
        let takeover = self.state(State::Controller(world.cluster_of(controller) as usize));
        let latest = basis.events.iter().max().copied();
        basis.events.extend(takeover.filter(|_| latest.is_some() && takeover > latest));

        // With too few replicas left, it also matters why the others were already gone.
        let min_isr = world.partition(tp).map_or(1, |it| it.min_insync_replicas).min(new.replicas().len());
        if new.leader.is_none() || new.isr().len() < min_isr && !left.is_empty() {
            basis.events.extend(was_out);
        }
        if old.leader.is_some() && old.leader != new.leader {
            basis.unreplicated = self.commands(Origin::Unreplicated(tp.clone()));
        }
        basis
    }

    /// Adds why a replica lost its role.
    fn add_replica_trouble(&mut self, basis: &mut Basis, tp: &TopicPartition, id: i32, leader: Option<i32>) {
        let world = self.inquiry.world;
        let Some(follower) = world.host_of_node(id) else { return };
        let timer = self.decisions.lagging_followers.remove(&(tp.clone(), id));
        let failed_disk = self.state(State::FailedDisk(follower)).filter(|_| world.is_log_offline(follower, tp));

        if let Some(decision) = self.state(State::OutOfService(follower)).or(failed_disk) {
            basis.events.push(decision);
        } else if let Some(((timer, expired_at), leader)) = timer.zip(leader.and_then(|id| world.host_of_node(id))) {
            let reason = Reason::LaggingFollower { leader, follower, timeout: timer.span() };
            let expiry =
                Basis::expiry(reason, self.inquiry.origin(Origin::Isr(tp.clone(), id)), timer.since, expired_at);
            basis.events.extend(expiry.events);
            basis.waits.extend(expiry.waits);
        } else {
            basis.events.extend(self.inquiry.replica_trouble(follower, None, tp).events());
        }
    }
}

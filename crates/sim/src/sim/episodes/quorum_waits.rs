//! The end of most chains: the controller or ZooKeeper, waiting for a broker's session to expire or for its own election.
#![allow(clippy::result_large_err, reason = "a review looks for the controller once, and caches the result")]

use super::inquiry::{Inquiry, any_of};
use super::obstacle::{Obstacle, Reason};
use super::origins::{Causes, Origin};
use crate::base::{HostId, SimDuration, SimTime};
use crate::broker::{ConfigLayers, heartbeat_wait};
use crate::client::waits::BrokerWait;
use crate::controller::{ControllerWaits, QuorumController, is_shutting_down};
use crate::quorum::{Role, quorum_connection_wait};
use crate::server::zookeeper_wait;
use crate::sim::Cluster;
use terrarium_protocol::network::ConnectionWait;

impl<'a> Inquiry<'a> {
    /// Returns the controller that can change a cluster's metadata now, or else what it takes to get one.
    pub(super) fn controller(&self, cluster: Cluster) -> Result<HostId, Obstacle> {
        let find = || match self.world.spec_of(cluster).has_zookeeper() {
            true => self.zookeeper_controller(cluster),
            false => self.quorum_controller(cluster),
        };
        self.controllers[cluster as usize].get_or_init(|| find().map_err(Obstacle::only_aggravating)).clone()
    }

    pub(super) fn quorum_controller_on(&self, host: HostId) -> Option<&'a QuorumController> {
        self.world.server_on(host)?.controller()
    }

    /// Returns a cluster's controllers or, in ZooKeeper mode, the ZooKeeper servers.
    pub(super) fn voters(&self, cluster: Cluster) -> Vec<HostId> {
        if self.world.spec_of(cluster).has_zookeeper() {
            return self.ensemble();
        }
        let voters = self.world.servers_of(cluster).filter(|(_, server)| {
            server.controller_listener().is_some() && server.raft().is_none_or(|raft| raft.replica().is_voter())
        });
        voters.map(|(host, _)| host).collect()
    }

    fn quorum_controller(&self, cluster: Cluster) -> Result<HostId, Obstacle> {
        let voters = self.voters(cluster);
        let is_active = |host: &HostId| self.quorum_controller_on(*host).is_some_and(QuorumController::is_active);
        match voters.iter().copied().filter(is_active).find(|host| self.has_majority(*host, &voters)) {
            Some(active) => Ok(active),
            None => Err(self.election(&voters, self.quorum_election(&voters, cluster), Reason::NoQuorum, cluster)),
        }
    }

    /// The voters first wait for their fetches to time out. A split vote then lasts until the election times out too.
    fn quorum_election(&self, voters: &[HostId], cluster: Cluster) -> Reason {
        let replica = |host: &HostId| Some(self.world.server_on(*host)?.raft()?.replica());
        let electable = || voters.iter().filter(|host| self.has_majority(**host, voters)).filter_map(replica);

        // Each candidate votes for itself, which can leave too few other votes for any of them to win.
        let epoch = electable().map(|it| it.epoch()).max();
        let candidates = electable().filter(|it| it.role() == Role::Candidate && Some(it.epoch()) == epoch).count();
        let most_votes = electable().count() + 1 - candidates;
        let is_split =
            candidates > 1 && most_votes * 2 <= voters.len() || self.origins.vote_split_at[cluster as usize].is_some();

        match electable().next().map(|it| it.config()) {
            Some(config) if is_split => Reason::SplitVote { timeout: config.election_timeout },
            config => Reason::ControllerElection { timeout: config.map(|it| it.fetch_timeout) },
        }
    }

    fn has_majority(&self, host: HostId, voters: &[HostId]) -> bool {
        let reachable = voters.iter().filter(|it| self.world.is_working(**it) && self.cut(host, **it).is_none());
        self.world.is_working(host) && reachable.count() * 2 > voters.len()
    }

    fn election(&self, voters: &[HostId], electing: Reason, no_majority: Reason, cluster: Cluster) -> Obstacle {
        if voters.iter().any(|host| self.has_majority(*host, voters)) {
            return Obstacle::certain(electing, self.origin(Origin::Controller(cluster as usize)));
        }
        Obstacle::certain(no_majority, voters.iter().filter_map(|host| self.voter_trouble(*host, voters)).collect())
    }

    fn voter_trouble(&self, host: HostId, voters: &[HostId]) -> Option<Causes> {
        any_of([self.outage(host)].into_iter().chain(voters.iter().map(|other| self.cut(host, *other))))
    }

    /// Returns what has happened to a controller that was active a moment ago.
    pub(super) fn controller_trouble(&self, host: HostId) -> Causes {
        let cluster = self.world.cluster_of(host);
        if self.world.spec_of(cluster).has_zookeeper() {
            let servers = self.ensemble();
            let ensemble = servers.iter().filter(|_| self.ensemble_leader(cluster).is_err());
            let troubles = ensemble.map(|server| self.voter_trouble(*server, &servers));
            return any_of(troubles.chain([self.silence(host)])).unwrap_or_default();
        }

        let voters = self.world.servers_of(cluster).filter(|(_, server)| server.controller_listener().is_some());
        let others = voters.map(|(other, _)| any_of([self.outage(other), self.cut(host, other)]));
        let is_stopping = self.world.server_on(host).and_then(|it| it.raft()).is_some_and(is_shutting_down);
        let own = self.outage(host).or_else(|| is_stopping.then(|| self.why_stopped(host)));
        own.or_else(|| any_of(others)).unwrap_or_default()
    }

    fn ensemble(&self) -> Vec<HostId> {
        self.world.zookeeper_servers().map(|(host, _)| host).collect()
    }

    fn ensemble_leader(&self, cluster: Cluster) -> Result<HostId, Obstacle> {
        let servers = self.ensemble();
        match self.world.zookeeper_leader().filter(|(host, _)| self.has_majority(*host, &servers)) {
            Some((leader, _)) => Ok(leader),
            None => Err(self.election(&servers, Reason::ZooKeeperElection, Reason::NoEnsemble, cluster)),
        }
    }

    /// Returns the causes if a cluster's ZooKeeper ensemble has no leader.
    pub(super) fn ensemble_outage(&self, cluster: Cluster) -> Option<Causes> {
        let is_down = self.world.spec_of(cluster).has_zookeeper() && self.ensemble_leader(cluster).is_err();
        is_down.then(|| self.quorum_trouble(cluster))
    }

    /// In ZooKeeper mode, a broker is the controller for as long as its session lasts.
    fn zookeeper_controller(&self, cluster: Cluster) -> Result<HostId, Obstacle> {
        self.ensemble_leader(cluster)?;

        let brokers = self.world.servers_of(cluster);
        let controllers = brokers.filter_map(|(host, server)| Some((server.zookeeper_controller()?.epoch(), host)));
        if let Some((_, host)) = controllers.max().filter(|(_, host)| self.silence(*host).is_none()) {
            return self.hung_zookeeper_connection(host).map_or(Ok(host), Err);
        }

        // No other broker can take over until the old controller's znode is gone.
        let causes = self.origin(Origin::Controller(cluster as usize));
        let znode = self.world.znodes().and_then(|tree| tree.get("/controller"));
        let session = znode.and_then(|znode| self.zookeeper_session(|id| id == znode.stat.ephemeral_owner));
        let is_any_running = self.world.servers_of(cluster).any(|(host, _)| self.world.is_running(host));
        Err(match session {
            _ if !is_any_running => Obstacle::certain(Reason::NoBrokers { is_any_running }, causes),
            Some((broker, until, timeout)) if let Some(silence) = self.silence(broker) => {
                Obstacle::certain(Reason::ControllerSession { broker, timeout }, silence).until(until)
            }
            _ => match self.world.servers_of(cluster).map(|(host, _)| self.why_unelectable(host)).collect() {
                Some(causes) => Obstacle::certain(Reason::NoBrokers { is_any_running }, causes),
                None => Obstacle::certain(Reason::ControllerElection { timeout: None }, causes),
            },
        })
    }

    /// Returns the causes if a broker can't become the controller. One that has yet to register still can.
    fn why_unelectable(&self, broker: HostId) -> Option<Causes> {
        self.outage(broker).or_else(|| self.cut_from_ensemble(broker))
    }

    /// Returns the causes if a broker can't reach ZooKeeper. A server in the minority can't renew a session.
    fn cut_from_ensemble(&self, broker: HostId) -> Option<Causes> {
        let ensemble = self.ensemble();
        let servers = ensemble.iter().filter(|server| self.has_majority(**server, &ensemble));
        let cuts: Vec<Causes> = servers.map(|server| self.cut(broker, *server)).collect::<Option<_>>()?;
        any_of(cuts.into_iter().map(Some))
    }

    /// Returns a broker's own timeout, if it's connected to a ZooKeeper server that will never respond.
    fn hung_zookeeper_connection(&self, broker: HostId) -> Option<Obstacle> {
        let server = self.world.server_on(broker)?;
        let wait = BrokerWait { broker: -1, connection: zookeeper_wait(server)? };
        let hang = self.dead_connection(broker, SimDuration::ZERO, wait)?;

        let timeout = ConfigLayers::file(server.file()).millis("zookeeper.session.timeout.ms");
        Some(Obstacle { reason: Reason::ZooKeeperConnection { broker, timeout }, message: None, ..hang })
    }

    /// Returns the oldest matching session's client, deadline, and timeout.
    fn zookeeper_session(&self, is_match: impl Fn(i64) -> bool) -> Option<(HostId, SimTime, SimDuration)> {
        let sessions = self.world.zookeeper_leader()?.1.sessions().into_iter().filter(|it| is_match(it.id));
        let sessions =
            sessions.filter_map(|it| Some((self.world.zookeeper_client(it.id)?, it.countdown?.until, it.timeout)));
        sessions.min_by_key(|(_, until, _)| *until)
    }

    /// Returns the causes if the session that a broker is registered with gets no heartbeats.
    pub(super) fn silence(&self, broker: HostId) -> Option<Causes> {
        // A new process can't renew its predecessor's session.
        let is_new = self.world.broker_on(broker).is_some_and(|it| it.epoch().is_none());
        let stopped = self.outage(broker).or_else(|| is_new.then(|| self.why_stopped(broker)));

        let cluster = self.world.cluster_of(broker);
        let cut = if self.world.spec_of(cluster).has_zookeeper() {
            self.cut_from_ensemble(broker)
        } else {
            // A cut to a standby controller is harmless until a failover makes that one active.
            let cut = self.controller(cluster).ok().and_then(|controller| self.cut(broker, controller));
            cut.map(|cut| Causes::from_iter([self.origin(Origin::Controller(cluster as usize)).since(&cut), cut]))
        };
        any_of([stopped, cut])
    }

    /// Returns the causes if a broker can't learn of the controller's decisions.
    pub(super) fn missing_metadata(&self, broker: HostId) -> Option<Causes> {
        if let Some(known) = self.missing_metadata.borrow().get(&broker) {
            return known.clone();
        }
        let cut = || self.cut(broker, self.controller(self.world.cluster_of(broker)).ok()?);
        let causes = self.silence(broker).or_else(cut);
        self.missing_metadata.borrow_mut().insert(broker, causes.clone());
        causes
    }

    /// Returns the causes if a broker that has missed one of the controller's decisions can't catch up.
    pub(super) fn why_uninformed(&self, broker: HostId) -> Option<Causes> {
        // A broker whose session has expired gets no metadata until it reconnects to ZooKeeper and registers again.
        let unregistered = || self.hung_zookeeper_connection(broker).filter(|_| self.session_expiry(broker).is_none());
        let obstacle = || self.controller(self.world.cluster_of(broker)).err().or_else(unregistered);
        self.missing_metadata(broker).or_else(|| Some(obstacle()?.causes))
    }

    /// Returns why a broker's session has just expired. Its heartbeats may only have been slow, or may have resumed.
    pub(super) fn missed_heartbeats(&self, broker: HostId) -> Causes {
        let cluster = self.world.cluster_of(broker);
        let peers = self.ensemble().into_iter().chain(self.controller(cluster).ok());
        let slow = || any_of(peers.map(|peer| Some(self.slowness(broker, peer)?.causes)));

        // A hung heartbeat times out before the session does, unless the broker had already been silent.
        let earlier = || {
            let hung = self.hung_heartbeat(broker).map(|it| it.causes).unwrap_or_default();
            Causes::from_iter([self.origin(Origin::Silence(broker)), hung])
        };
        self.silence(broker).or_else(slow).unwrap_or_else(earlier)
    }

    /// Returns a broker's own timeout, if its heartbeats are stuck on a connection that a failed controller left behind.
    pub(super) fn hung_heartbeat(&self, host: HostId) -> Option<Obstacle> {
        let broker = self.world.broker_on(host)?;
        let (controller, connection) = heartbeat_wait(broker)?;
        let (request_timeout, session_timeout) = (broker.config().request_timeout, broker.config().session_timeout);
        let hang = self.dead_connection(host, request_timeout, BrokerWait { broker: controller, connection })?;

        // A heartbeat times out after half of the session timeout, if that's sooner.
        Some(match hang.reason {
            Reason::RequestTimeout { .. } if session_timeout.0 / 2 < request_timeout.0 => {
                Obstacle { reason: Reason::HeartbeatTimeout { broker: host, session_timeout }, ..hang }
            }
            _ => hang,
        })
    }

    /// Returns a broker's own timeout, if it gets no metadata because it's still connecting to a controller that was down.
    pub(super) fn hung_metadata_fetch(&self, broker: HostId) -> Option<Obstacle> {
        let controller = self.world.server_on(self.controller(self.world.cluster_of(broker)).ok()?)?.id();
        let connection = quorum_connection_wait(self.world.server_on(broker)?.raft()?, controller);
        let is_connecting = matches!(connection, ConnectionWait::Handshake { .. });

        let hang = self.dead_connection(broker, SimDuration::ZERO, BrokerWait { broker: controller, connection });
        hang.filter(|_| is_connecting).map(Obstacle::only_aggravating)
    }

    /// Returns the causes if a broker is looking for the active controller, and has asked one that won't respond.
    pub(super) fn hung_quorum_lookup(&self, broker: HostId) -> Option<Causes> {
        let raft = self.world.server_on(broker)?.raft()?;
        self.voters(self.world.cluster_of(broker)).into_iter().find_map(|voter| {
            let id = self.world.server_on(voter)?.id();
            let wait = BrokerWait { broker: id, connection: quorum_connection_wait(raft, id) };
            Some(self.dead_connection(broker, SimDuration::ZERO, wait)?.causes)
        })
    }

    /// Returns what is wrong with any of a cluster's controllers or ZooKeeper servers.
    pub(super) fn quorum_trouble(&self, cluster: Cluster) -> Causes {
        let voters = self.voters(cluster);
        voters.iter().filter_map(|host| self.voter_trouble(*host, &voters)).collect()
    }

    /// If a broker has gone silent, returns what it takes to fence it and to replace it as a leader and in the ISRs.
    pub(super) fn fencing(&self, broker: HostId) -> Option<Obstacle> {
        let causes = self.silence(broker)?;
        let cluster = self.world.cluster_of(broker);
        let session = self.session_expiry(broker).map(|it| it.blaming(&causes));

        // A new KRaft controller starts every session over, even if its predecessor failed before the broker did.
        let failover = self.origin(Origin::Controller(cluster as usize));
        let is_restarted = causes.latest().is_some_and(|at| at < self.origins.controller_since[cluster as usize]);
        let failover = if is_restarted { failover } else { failover.since(&causes) };
        let session = session.map(|it| match self.world.spec_of(cluster).has_zookeeper() {
            true => self.with_ensemble_failover(it),
            false if failover.is_empty() => it,
            false => it.prolonged_by(&failover).blocked_anyway_until(self.latest_fencing(broker, &causes)),
        });

        Some(match (self.controller(cluster), session) {
            // ZooKeeper expires a session whether or not there's a controller.
            (_, Some(session)) => session,
            (Err(no_controller), None) => {
                no_controller.blaming(&causes).blocked_anyway_until(self.latest_fencing(broker, &causes))
            }
            (Ok(_), None) => Obstacle::certain(Reason::ElectionCommit, causes),
        })
    }

    /// In ZooKeeper mode, a new controller doesn't affect any session, but a new ZooKeeper leader starts each one over.
    fn with_ensemble_failover(&self, session: Obstacle) -> Obstacle {
        let failed_at = session.causes.iter().filter(|cause| cause.is_command).map(|cause| cause.at).max();
        let Some(failed_at) = failed_at.filter(|at| self.origins.ensemble_down_at >= Some(*at)) else { return session };

        let first_deadline = session.reason.timeout().map(|timeout| failed_at + timeout);
        session.prolonged_by(&self.origin(Origin::Ensemble)).blocked_anyway_until(first_deadline)
    }

    /// Returns the time by which a working controller would have fenced a broker that failed without warning. A missing
    /// controller is only to blame for a stall that lasts longer.
    fn latest_fencing(&self, broker: HostId, causes: &Causes) -> Option<SimTime> {
        // A frozen ZooKeeper server keeps its sessions' deadlines.
        if let Some((_, until, _)) = self.zookeeper_session(|id| self.world.zookeeper_client(id) == Some(broker)) {
            return Some(until);
        }

        let is_sudden = self.world.is_paused(broker) || self.world.host(broker).has_crashed;
        let failed_at = causes.iter().next().filter(|_| is_sudden)?.at;
        Some(failed_at + self.session_timeout(broker)?)
    }

    pub(super) fn session_timeout(&self, broker: HostId) -> Option<SimDuration> {
        let has_zookeeper = self.world.spec_of(self.world.cluster_of(broker)).has_zookeeper();
        let setting = if has_zookeeper { "zookeeper.session.timeout.ms" } else { "broker.session.timeout.ms" };
        Some(ConfigLayers::file(self.world.server_on(broker)?.file()).millis(setting))
    }

    /// Returns the wait for the session that a broker is registered with to expire.
    pub(super) fn session_expiry(&self, broker: HostId) -> Option<Obstacle> {
        let (cluster, server) = (self.world.cluster_of(broker), self.world.server_on(broker)?);
        let is_restarted = self.world.is_working(broker) && server.broker().is_some_and(|it| it.epoch().is_none());

        let (reason, until) = if self.world.spec_of(cluster).has_zookeeper() {
            self.ensemble_leader(cluster).ok()?;
            let is_old = |id: i64| !is_restarted || server.zookeeper_session() != Some(id);
            let (_, until, timeout) =
                self.zookeeper_session(|id| self.world.zookeeper_client(id) == Some(broker) && is_old(id))?;
            (Reason::ZooKeeperSession { broker, timeout }, until)
        } else {
            let controller = self.quorum_controller_on(self.controller(cluster).ok()?)?;
            let (until, timeout) = ControllerWaits(controller).fencing(server.id())?;

            // After a graceful shutdown, the session only matters to the broker's next process.
            let registration = controller.metadata().brokers().registration(server.id());
            let has_left = registration.is_some_and(|it| it.fenced || it.in_controlled_shutdown);
            let reason = match is_restarted {
                true => Reason::OldSession { broker, timeout },
                false if has_left => return None,
                false => Reason::BrokerSession { broker, timeout },
            };
            (reason, until)
        };
        Some(Obstacle::certain(reason, Causes::default()).until(until))
    }
}

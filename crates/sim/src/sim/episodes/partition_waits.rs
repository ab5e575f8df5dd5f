//! What keeps a partition from serving any client: its leader, its followers, or an open transaction.

use super::inquiry::{Inquiry, any_of};
use super::obstacle::{FollowerState, InternalTopic, Obstacle, Reason, SlowPart, TRANSACTION_STATE, last_of};
use super::origins::{Causes, MIN_ISR, Origin};
use crate::base::{HostId, SimDuration, SimTime, Sort, TopicPartition};
use crate::broker::group::coordinator_partition;
use crate::broker::transaction::TransactionState;
use crate::broker::{BrokerProcess, ConfigLayers, FollowerWait, LeaderWait, isr_change_wait};
use crate::client::waits::BrokerWait;
use crate::cluster::PartitionRegistration;
use crate::controller::ControllerWaits;
use crate::machine::qualified;
use crate::sim::{Cluster, is_stalled};
use terrarium_protocol::network::ConnectionWait;

impl Inquiry<'_> {
    /// Returns what keeps a partition from having a leader that serves requests.
    pub(super) fn leader_obstacle(&self, tp: &TopicPartition) -> Option<Obstacle> {
        let registration = self.registration(tp)?;
        let Some(leader) = self.world.host_of_node(registration.leader) else {
            return Some(self.no_leader(tp, registration));
        };

        let broker = self.world.broker_on(leader).filter(|it| self.world.is_working(leader) && it.epoch().is_some());
        let Some(broker) = broker else { return Some(self.if_irreplaceable(self.fencing(leader)?, tp, || 1)) };
        if self.world.is_log_offline(leader, tp) {
            let reason = Reason::FailedDisk { broker: leader };
            return Some(self.through_controller(leader, reason, self.origin(Origin::BrokenDisk(leader))));
        }

        let replica = broker.partition(&self.world.split_partition(tp).1);
        let knows = replica.is_some_and(|it| it.leader().is_some()) && broker.is_accepting();
        (!knows).then(|| {
            let reason = match broker.process() {
                BrokerProcess::Running => Reason::LeaderMetadata { broker: leader },
                _ if self.is_stopping(leader) => Reason::BrokerShutdown { broker: leader },
                _ => Reason::BrokerStartup { broker: leader },
            };
            self.through_controller(leader, reason, self.origin(Origin::Leader(tp.clone())))
        })
    }

    /// Returns whether a broker has started to shut down, and its process is still up.
    pub(super) fn is_stopping(&self, broker: HostId) -> bool {
        self.world.broker_on(broker).is_some_and(|it| it.process() > BrokerProcess::Running)
    }

    /// Returns what keeps a partition from committing new records, starting with its leader.
    pub(super) fn commit_obstacle(&self, tp: &TopicPartition) -> Option<Obstacle> {
        let Some(obstacle) = self.leader_obstacle(tp) else { return self.replication_obstacle(tp) };

        Some(self.if_irreplaceable(obstacle.also_blaming(&self.isr_outages(tp)), tp, || self.min_isr(tp)))
    }

    /// Returns what has stopped any of a partition's in-sync replicas. Whichever broker leads has to wait for them.
    pub(super) fn isr_outages(&self, tp: &TopicPartition) -> Causes {
        let isr = self.registration(tp).into_iter().flat_map(|registration| &registration.isr);
        isr.filter_map(|id| self.outage(self.world.host_of_node(*id)?)).collect()
    }

    /// Returns what keeps a partition's readers from having a leader.
    pub(super) fn read_leader_obstacle(&self, tp: &TopicPartition) -> Option<Obstacle> {
        let obstacle = self.leader_obstacle(tp)?;
        if obstacle.aggravating.is_empty() {
            return Some(obstacle);
        }

        // If the next leader has uncommitted records, or will accept some, it needs enough followers to commit them.
        let is_working = |id: &&i32| self.world.host_of_node(**id).is_some_and(|host| self.world.is_working(host));
        let mut logs =
            self.registration(tp)?.isr.iter().filter(is_working).filter_map(|id| self.world.replica(*id, tp));
        let needs_followers = logs.any(|log| log.log_end_offset() > log.high_watermark())
            || self.steady_producers(tp).any(|(_, producer)| producer.config().acks != -1);
        Some(if needs_followers { self.if_irreplaceable(obstacle, tp, || self.min_isr(tp)) } else { obstacle })
    }

    fn min_isr(&self, tp: &TopicPartition) -> usize {
        self.world.partition(tp).map_or(1, |partition| partition.min_insync_replicas.min(partition.replicas.len()))
    }

    /// A missing controller isn't to blame while a partition has fewer working replicas than it needs.
    fn if_irreplaceable(&self, obstacle: Obstacle, tp: &TopicPartition, needed: impl FnOnce() -> usize) -> Obstacle {
        let Some(registration) = self.registration(tp).filter(|_| !obstacle.aggravating.is_empty()) else {
            return obstacle;
        };

        let leader = self.leader(tp).filter(|leader| self.world.is_working(*leader));
        let is_usable = |host: &HostId| {
            self.world.is_working(*host) && leader.is_none_or(|leader| self.cut(leader, *host).is_none())
        };
        let replicas = || registration.replicas.iter().filter_map(|id| self.world.host_of_node(*id));
        let (usable, needed) = (replicas().filter(is_usable).count(), needed());
        if usable >= needed {
            return obstacle;
        }

        // If one more replica would be enough, blame each stopped replica instead of the controller.
        let missing = replicas().filter(|_| usable + 1 == needed).filter_map(|host| self.outage(host));
        let obstacle = Obstacle { causes: obstacle.sufficient_causes(), aggravating: Causes::default(), ..obstacle };
        obstacle.prolonged_by(&missing.collect()).also_blaming(&self.raised_min_isr(tp, usable))
    }

    /// Returns the command that raised a topic's minimum ISR, if this many replicas would have met the earlier one.
    fn raised_min_isr(&self, tp: &TopicPartition, replicas: usize) -> Causes {
        let was_enough = self.origins.earlier_min_isr.get(&tp.topic).is_some_and(|earlier| replicas >= *earlier);
        if was_enough { self.origins.config(&tp.topic, MIN_ISR, MIN_ISR) } else { Causes::default() }
    }

    /// Returns the wait for a step that a broker can only take together with the controller.
    fn through_controller(&self, broker: HostId, step: Reason, causes: Causes) -> Obstacle {
        let obstacle = self.fencing(broker).unwrap_or_else(|| match self.controller(self.world.cluster_of(broker)) {
            Err(no_controller) => no_controller,
            Ok(controller) => match self.cut(broker, controller) {
                Some(cut) => Obstacle::certain(Reason::CutFromController { broker }, cut).only_aggravating(),
                None => match self.slowness(broker, controller) {
                    Some(slow) => Obstacle { is_certain: true, ..slow },
                    None if matches!(step, Reason::LeaderMetadata { .. })
                        && let Some(hang) = self.hung_metadata_fetch(broker) =>
                    {
                        hang
                    }
                    None => Obstacle::certain(step, Causes::default()),
                },
            },
        });
        obstacle.blaming(&causes)
    }

    fn no_leader(&self, tp: &TopicPartition, registration: &PartitionRegistration) -> Obstacle {
        let PartitionRegistration { replicas, isr, elr, last_known_elr, .. } = registration;
        let is_down = |id: &i32| self.world.host_of_node(*id).is_none_or(|host| !self.world.is_working(host));
        let has_crashed = |id: &i32| self.world.host_of_node(*id).is_some_and(|host| self.world.host(host).has_crashed);

        // A broker that restarts after a crash leaves the ELR (KIP-966). Once they all have, the last known leader wins.
        let trusted = Vec::from_iter(elr.iter().copied().filter(|id| !has_crashed(id)));
        let needs_all = isr.is_empty() && trusted.is_empty() && !elr.is_empty();
        let mut candidates = match [isr, &trusted, last_known_elr].into_iter().find(|it| !it.is_empty()) {
            _ if needs_all => elr.iter().chain(last_known_elr).copied().filter(is_down).collect(),
            list => list.cloned().unwrap_or_default(),
        };
        candidates.order();
        candidates.dedup();

        // Any replica could have prevented this by staying in sync. A later fault only matters if it could be elected.
        let why_unable = |id: &i32| match self.origin(Origin::Isr(tp.clone(), *id)) {
            removal if !removal.is_empty() && !candidates.contains(id) => removal,
            _ => self.why_out_of_sync(*id, None, tp),
        };
        let mut causes: Causes = replicas.iter().map(why_unable).collect();
        causes.add(&self.origin(Origin::Leader(tp.clone())));

        let is_back = |host: &HostId| {
            self.world.is_working(*host) && !self.is_stopping(*host) && !self.world.is_log_offline(*host, tp)
        };
        let back = |ids: &[i32]| ids.iter().filter_map(|id| self.world.host_of_node(*id)).find(is_back);
        if let Some(broker) = back(&candidates) {
            let is_starting = self.world.broker_on(broker).is_some_and(|it| it.process() != BrokerProcess::Running);
            let step = if is_starting { Reason::BrokerStartup { broker } } else { Reason::ElectionCommit };
            return match (self.controller(self.world.cluster_of(broker)), self.silence(broker)) {
                (Err(no_controller), _) => no_controller.blaming(&causes),
                (Ok(_), Some(silence)) if !is_starting => {
                    let news = self.why_clients_refresh(broker, tp, &silence);
                    Obstacle::certain(Reason::CutFromController { broker }, causes).blaming(&silence).blaming(&news)
                }
                (Ok(_), Some(_)) if let Some(session) = self.session_expiry(broker) => session.blaming(&causes),
                (Ok(_), None) if let Some(hang) = self.hung_heartbeat(broker) => hang.blaming(&causes),
                (Ok(_), _) => Obstacle::certain(step, causes),
            };
        }

        match back(replicas).and_then(|broker| self.next_unclean_election(broker, tp)) {
            Some((at, interval)) => Obstacle::certain(Reason::UncleanElection { interval }, causes).until(at),
            None if let [broker] = replicas[..]
                && back(replicas).is_none() =>
            {
                Obstacle::certain(Reason::OnlyReplica { broker }, causes)
            }
            // Changing the minimum ISR makes the controller forget the eligible leader replicas.
            None if candidates.is_empty() => Obstacle::certain(Reason::NoEligibleReplica, causes)
                .blaming(&self.origins.config(&tp.topic, MIN_ISR, MIN_ISR)),
            None => Obstacle::certain(Reason::NoLeader { candidates, needs_all }, causes),
        }
    }

    /// A leader that can't hear that it's fenced keeps serving, until another partition makes the clients look it up.
    fn why_clients_refresh(&self, broker: HostId, tp: &TopicPartition, silence: &Causes) -> Causes {
        if self.world.producers().any(|(client, _)| self.cut(client, broker).is_some()) {
            return Causes::default();
        }

        let trouble = |other: TopicPartition| {
            let has_leader = self.leader(&other).is_some();
            let causes = self.origin(Origin::Leader(other));
            if has_leader { causes.since(silence) } else { causes }
        };

        // Only another broker can tell them, so they don't find out while all the others are down.
        let others =
            self.world.brokers().map(|(host, _)| host).filter(|it| *it != broker && self.world.is_working(*it));
        let was_down =
            |host| (Some(self.world.host(host).state_since) > silence.latest()).then(|| self.why_stopped(host));
        let outages = others.map(was_down).collect::<Option<Causes>>();
        self.partitions(tp.topic.clone()).map(trouble).chain(outages).collect()
    }

    fn next_unclean_election(&self, replica: HostId, tp: &TopicPartition) -> Option<(SimTime, SimDuration)> {
        let (cluster, local) = self.world.split_partition(tp);
        let controller = self.quorum_controller_on(self.controller(cluster).ok()?)?;
        let is_allowed = controller.metadata().unclean_election_enabled(&local.topic);
        ControllerWaits(controller).unclean_election().filter(|_| is_allowed && self.silence(replica).is_none())
    }

    /// Returns what keeps a working leader's high watermark from advancing.
    pub(super) fn replication_obstacle(&self, tp: &TopicPartition) -> Option<Obstacle> {
        if let Some(known) = self.replication.borrow().get(tp) {
            return known.clone();
        }
        let obstacle = self.find_replication_obstacle(tp);
        self.replication.borrow_mut().insert(tp.clone(), obstacle.clone());
        obstacle
    }

    fn find_replication_obstacle(&self, tp: &TopicPartition) -> Option<Obstacle> {
        let (registration, leader) = (self.registration(tp)?, self.leader(tp)?);
        let log_end_offset = self.world.replica(registration.leader, tp)?.log_end_offset();
        let local = self.world.split_partition(tp).1;

        match LeaderWait::of(self.world.broker_on(leader)?, &local, log_end_offset, self.now)? {
            LeaderWait::MinIsr { isr, min_isr } => Some(self.below_min_isr(tp, leader, &isr, min_isr)),
            LeaderWait::Followers(followers) => {
                let is_replicated = followers.iter().all(|it| !it.is_behind);
                let obstacle = last_of(followers.iter().map(|it| self.follower_obstacle(tp, leader, it)))
                    .or_else(|| is_replicated.then(|| self.outdated_high_watermark(tp, leader))?)?;
                Some(self.if_irreplaceable(obstacle, tp, || self.min_isr(tp)))
            }
        }
    }

    /// A leader only recomputes its high watermark when a replica gets new records. So once it has given up on a follower
    /// outside the ISR, it keeps holding the write that waited for that follower.
    fn outdated_high_watermark(&self, tp: &TopicPartition, leader: HostId) -> Option<Obstacle> {
        let registration = self.registration(tp)?;
        self.world.replica(registration.leader, tp).filter(|log| log.high_watermark() < log.log_end_offset())?;

        self.held_write(tp, leader, self.why_isr_shrank(tp, leader, &registration.isr))
    }

    /// Returns why the replicas outside an ISR are out of sync.
    fn why_isr_shrank(&self, tp: &TopicPartition, leader: HostId, isr: &[i32]) -> Causes {
        let replicas = self.registration(tp).into_iter().flat_map(|registration| &registration.replicas);
        replicas.filter(|id| !isr.contains(id)).map(|id| self.why_out_of_sync(*id, Some(leader), tp)).collect()
    }

    fn below_min_isr(&self, tp: &TopicPartition, leader: HostId, isr: &[i32], min_isr: usize) -> Obstacle {
        let replicas = self.registration(tp).map_or(&[][..], |registration| &registration.replicas);
        let causes = self.why_isr_shrank(tp, leader, isr);
        let raised = self.raised_min_isr(tp, isr.len());
        let reason = Reason::BelowMinIsr { isr: isr.len(), min_isr, replicas: replicas.len() };

        // If enough followers are fetching again, only the controller can hold them up. A fenced follower can't rejoin.
        let hosts = replicas.iter().filter(|id| !isr.contains(id)).filter_map(|id| self.world.host_of_node(*id));
        let is_able = |host: &HostId| {
            let is_registered = self.world.broker_on(*host).is_some_and(|it| it.epoch().is_some());
            self.world.is_working(*host)
                && self.cut(leader, *host).is_none()
                && !self.world.is_log_offline(*host, tp)
                && !(is_registered && self.silence(*host).is_some())
        };
        let returning: Vec<HostId> = hosts.filter(is_able).collect();
        let no_controller = self.controller(self.world.cluster_of(leader)).err();
        let unanswered = no_controller.or_else(|| self.fencing(leader)).or_else(|| self.hung_isr_change(leader));
        match unanswered.filter(|_| isr.len() + returning.len() >= min_isr) {
            Some(obstacle) => obstacle.blaming(&causes).blaming(&raised),
            None if causes.is_empty() => Obstacle::certain(reason, raised),
            None => Obstacle::certain(reason, causes).prolonged_by(&raised),
        }
    }

    fn follower_obstacle(&self, tp: &TopicPartition, leader: HostId, wait: &FollowerWait) -> Option<Obstacle> {
        let follower = self.world.host_of_node(wait.follower)?;
        let rejected = || self.missed_epoch(leader, tp).filter(|_| !self.has_old_epoch(follower, tp));
        let Some(causes) = self.follower_trouble(follower, leader, tp).or_else(rejected) else {
            return wait.is_behind.then(|| self.follower_delay(tp, leader, wait))?;
        };

        if wait.is_rejoining {
            return self.rejoining_obstacle(tp, leader, wait, &causes).filter(|_| wait.is_behind);
        }

        // The leader's own timer needs the controller, so it can't help a leader that's about to be fenced.
        let removal = self.through_controller(leader, Reason::IsrChange { leader }, causes.clone());
        if self.missing_metadata(leader).is_some() {
            let removed_at = self.fencing(follower).map_or(wait.removal_at, |fencing| fencing.until);

            // If the controller has already removed the follower, the leader only waits because it doesn't know that.
            let removed_at =
                removed_at.filter(|_| self.registration(tp).is_some_and(|it| it.isr.contains(&wait.follower)));
            return Some(removal.only_with(&causes).blocked_anyway_until(removed_at));
        }
        let is_controller_ready = |at: &SimTime| match removal.reason {
            Reason::IsrChange { .. } | Reason::Slow { .. } => true,
            _ => !removal.aggravating.is_empty() && removal.until.is_some_and(|until| until < *at),
        };
        let by_leader = match wait.removal_at.filter(is_controller_ready) {
            Some(at) => {
                let timeout = self.world.broker_on(leader)?.config().replica_lag_time_max;
                let reason = Reason::LaggingFollower { leader, follower, timeout };
                Obstacle::certain(reason, removal.sufficient_causes()).until(at)
            }
            None if matches!(removal.reason, Reason::IsrChange { .. }) => {
                self.hung_isr_change(leader).map_or(removal, |hang| hang.blaming(&causes))
            }
            None => removal,
        };

        // Whichever comes first ends the wait.
        let is_sooner = |fencing: &Obstacle| match (fencing.until, by_leader.until) {
            (Some(fenced_at), Some(removed_at)) => fenced_at <= removed_at,
            (_, removed_at) => removed_at.is_none() || fencing.reason.is_brief(),
        };
        Some(match self.fencing(follower).filter(is_sooner) {
            Some(fencing)
                if fencing.reason.is_brief()
                    && let Some(slow) = self.slow_epoch(leader, tp) =>
            {
                Obstacle { is_certain: true, ..slow.blaming(&causes) }
            }
            Some(fencing) if fencing.causes.overlaps(&causes) => fencing.blaming(&causes),
            // Whatever else keeps its heartbeats from the controller only makes the wait shorter.
            Some(fencing) => Obstacle { causes, aggravating: Causes::default(), ..fencing },
            None if by_leader.reason.awaits_controller() => by_leader.blocked_anyway_until(wait.removal_at),
            None => by_leader,
        })
    }

    /// Returns what is delaying a follower that can fetch, but hasn't caught up yet.
    fn follower_delay(&self, tp: &TopicPartition, leader: HostId, wait: &FollowerWait) -> Option<Obstacle> {
        let follower = self.world.host_of_node(wait.follower)?;

        // A follower that is catching up is what uses up a limited bandwidth.
        let is_running = self.world.broker_on(follower).is_some_and(|it| it.process() == BrokerProcess::Running);
        let is_busy = is_running && self.origins.is_catching_up(self.registration(tp)?.leader, wait.follower);
        Some(match self.slowness(leader, follower) {
            _ if let Some(slow) = self.slow_epoch(leader, tp).or_else(|| self.slow_epoch(follower, tp)) => slow,
            Some(slow) if !is_busy || !matches!(slow.reason, Reason::Slow { part: SlowPart::Bandwidth, .. }) => {
                slow.prolonged_by(&self.why_adding(tp, wait.follower))
            }
            slow if is_busy => {
                Obstacle::possible(Reason::BusyFollower { leader, follower }, self.why_stopped(follower))
                    .blaming(&slow.map(|it| it.causes).unwrap_or_default())
            }
            _ if let Some(obstacle) = self.unfinished_shutdown(follower) => obstacle,
            _ if let Some(obstacle) = self.unassigned_follower(follower, tp) => obstacle,
            _ => Obstacle::possible(Reason::Replication { leader, follower }, Causes::default()),
        })
    }

    /// The high watermark also waits for a follower that was about to rejoin the ISR, until it's fenced or too far behind.
    fn rejoining_obstacle(
        &self,
        tp: &TopicPartition,
        leader: HostId,
        wait: &FollowerWait,
        trouble: &Causes,
    ) -> Option<Obstacle> {
        let follower = self.world.host_of_node(wait.follower)?;
        if self.silence(follower).is_some() {
            return Some(Obstacle { is_certain: false, ..self.session_expiry(follower)?.blaming(trouble) });
        }

        let timeout = self.world.broker_on(leader)?.config().replica_lag_time_max;
        let causes = self.why_out_of_sync(wait.follower, Some(leader), tp);
        Some(Obstacle::possible(Reason::RejoiningFollower { leader, follower, timeout }, causes).until(wait.removal_at))
    }

    /// A broker that is shutting down may have stopped fetching, but only a controller can remove it from the ISRs.
    pub(super) fn unfinished_shutdown(&self, broker: HostId) -> Option<Obstacle> {
        self.is_stopping(broker).then_some(())?;
        let no_controller = self.controller(self.world.cluster_of(broker)).err()?;
        Some(Obstacle { is_certain: false, ..no_controller.blaming(&self.why_stopped(broker)) })
    }

    /// In ZooKeeper mode, a broker that has restarted doesn't fetch until a controller has told it which leader to follow.
    fn unassigned_follower(&self, broker: HostId, tp: &TopicPartition) -> Option<Obstacle> {
        self.world.broker_on(broker).filter(|it| it.partition(&self.world.split_partition(tp).1).is_none())?;
        let no_controller = self.controller(self.world.cluster_of(broker)).err()?;
        Some(no_controller.blaming(&self.why_stopped(broker)))
    }

    /// Returns a leader's own timeout, if it has sent an ISR change to a controller that will never respond.
    fn hung_isr_change(&self, leader: HostId) -> Option<Obstacle> {
        let broker = self.world.broker_on(leader)?;
        let (controller, connection) = isr_change_wait(broker)?;
        let timeout = broker.config().request_timeout;

        // A controller that can't reach ZooKeeper doesn't know that it has been replaced, so it holds the request.
        let held = || {
            let ConnectionWait::Response { until, .. } = connection else { return None };
            self.world.spec_of(self.world.cluster_of(leader)).has_zookeeper().then_some(())?;
            let old = self.world.host_of_node(controller)?;
            let reason = Reason::RequestTimeout { client: leader, broker: Some(old), timeout };
            Some(Obstacle::certain(reason, self.silence(old)?).until(until))
        };

        let hang = self.dead_connection(leader, timeout, BrokerWait { broker: controller, connection });
        hang.or_else(held).map(Obstacle::only_aggravating)
    }

    /// A broker that is shutting down stops fetching once the controller has removed it, whether or not the leader knows.
    fn has_left_isr_to_stop(&self, follower: HostId, tp: &TopicPartition) -> bool {
        let isr = || self.registration(tp).map_or(&[][..], |registration| &registration.isr);
        self.is_stopping(follower) && !isr().iter().any(|id| self.world.host_of_node(*id) == Some(follower))
    }

    /// Returns the causes if a follower can't get any records from its leader.
    fn follower_trouble(&self, follower: HostId, leader: HostId, tp: &TopicPartition) -> Option<Causes> {
        let unable = self.fetch_trouble(follower, leader, tp);

        // A follower that can't get metadata keeps fetching with the old epoch, unless the same fault stops its fetches.
        let missed = self.missed_epoch(follower, tp);
        any_of([missed.filter(|missed| !unable.as_ref().is_some_and(|it| it.overlaps(missed))), unable])
    }

    /// Returns the causes if a follower can't fetch from its leader at all.
    fn fetch_trouble(&self, follower: HostId, leader: HostId, tp: &TopicPartition) -> Option<Causes> {
        let id = self.world.server_on(follower)?.id();
        let broker = self.world.broker_on(follower);
        let is_starting =
            broker.is_some_and(|it| matches!(it.process(), BrokerProcess::Starting | BrokerProcess::Recovery));

        let is_missed = self.has_left_isr_to_stop(follower, tp) && self.missing_metadata(leader).is_some();

        let is_held_back =
            self.registration(tp).is_some_and(|it| !it.isr.contains(&id)) && is_stalled(self.world, tp, id);

        any_of([
            self.outage(follower),
            (is_starting || is_missed).then(|| self.why_stopped(follower)),
            self.cut(leader, follower),
            self.world.is_log_offline(follower, tp).then(|| self.origin(Origin::BrokenDisk(follower))),
            is_held_back.then(|| self.origin(Origin::Isr(tp.clone(), id))),
        ])
    }

    pub(super) fn has_old_epoch(&self, broker: HostId, tp: &TopicPartition) -> bool {
        let replica = self.world.broker_on(broker).and_then(|it| it.partition(&self.world.split_partition(tp).1));
        replica.zip(self.registration(tp)).is_some_and(|(it, now)| it.metadata.leader_epoch < now.leader_epoch)
    }

    /// Returns the causes if a working replica can't hear of a new epoch. A leader rejects a fetch with any other epoch.
    pub(super) fn missed_epoch(&self, broker: HostId, tp: &TopicPartition) -> Option<Causes> {
        let is_outdated = || self.world.is_working(broker) && self.has_old_epoch(broker, tp);
        let uninformed = self.missing_metadata(broker).filter(|_| is_outdated())?;
        Some(Causes::from_iter([self.why_epoch_changed(tp, &uninformed), uninformed]))
    }

    /// Returns what has changed a partition's epoch, while a `fault` kept a broker from hearing of it. In ZooKeeper mode,
    /// the epoch also changes when the controller adds or removes a follower.
    pub(super) fn why_epoch_changed(&self, tp: &TopicPartition, fault: &Causes) -> Causes {
        let removed =
            self.registration(tp).into_iter().flat_map(|it| it.replicas.iter().filter(|id| !it.isr.contains(id)));
        let removals = removed.map(|id| self.origin(Origin::Isr(tp.clone(), *id)));

        let reassignment = self.origin(Origin::Reassignment(tp.clone()));
        let reassignment = if self.origins.is_moving(tp) { reassignment } else { reassignment.since(fault) };

        let has_moved = self.origins.moved_at.get(tp).is_some_and(|at| Some(*at) >= fault.latest());
        let election = has_moved.then(|| self.origin(Origin::Leader(tp.clone())));
        removals.chain([reassignment]).chain(election).collect()
    }

    /// Returns what is slowing down the news of a partition's epoch on its way to a replica.
    fn slow_epoch(&self, broker: HostId, tp: &TopicPartition) -> Option<Obstacle> {
        let controller = self.controller(self.world.cluster_of(broker)).ok()?;
        let slow = self.slowness(broker, controller).filter(|_| self.has_old_epoch(broker, tp))?;

        let is_moving = self.origins.is_moving(tp);
        let change = if is_moving { Origin::Reassignment(tp.clone()) } else { Origin::Leader(tp.clone()) };
        Some(slow.blaming(&self.origin(change)))
    }

    /// Returns everything that's wrong with a replica now, at the moment when it loses its role.
    pub(super) fn replica_trouble(&self, host: HostId, leader: Option<HostId>, tp: &TopicPartition) -> Causes {
        let is_leaving = self.world.broker_on(host).is_some_and(|it| it.process() != BrokerProcess::Running);
        let leader = leader.filter(|leader| *leader != host);

        // A broker whose heartbeats are lost is removed no matter which epoch it has.
        let silence = self.silence(host);
        let as_follower = leader.and_then(|leader| match silence {
            Some(_) => self.fetch_trouble(host, leader, tp),
            None => self.follower_trouble(host, leader, tp),
        });
        let trouble = any_of([
            silence,
            Some(self.origin(Origin::Fencing(host))).filter(|causes| !causes.is_empty()),
            is_leaving.then(|| self.why_stopped(host)),
            self.world.is_log_offline(host, tp).then(|| self.origin(Origin::BrokenDisk(host))),
            as_follower,
        ]);

        let peer = leader.or_else(|| self.controller(self.world.cluster_of(host)).ok());
        let slow = || Some(self.slowness(host, peer?)?.causes);

        // In ZooKeeper mode, a broker can be back before the controller has acted on its expired session.
        let has_zookeeper = self.world.spec_of(self.world.cluster_of(host)).has_zookeeper();
        let expired = || (has_zookeeper && self.session_expiry(host).is_none()).then(|| self.missed_heartbeats(host));
        trouble.or_else(slow).or_else(expired).unwrap_or_default()
    }

    /// Returns what keeps a replica from rejoining the ISR.
    pub(super) fn replica_obstacle(&self, tp: &TopicPartition, id: i32) -> Option<Obstacle> {
        let (follower, leader) = (self.world.host_of_node(id)?, self.leader(tp)?);
        let causes = self.why_out_of_sync(id, Some(leader), tp);
        let state = match () {
            () if !self.world.is_running(follower) => FollowerState::Down,
            () if self.world.is_paused(follower) => FollowerState::Frozen,
            () if self.cut(leader, follower).is_some() => FollowerState::CutOff,
            () if self.world.is_log_offline(follower, tp) => FollowerState::FailedDisk,
            () if is_stalled(self.world, tp, id) => FollowerState::Stalled,
            () if let Some(obstacle) = self.broker_obstacle(follower).or_else(|| self.slowness(leader, follower)) => {
                return Some(obstacle.blaming(&causes));
            }
            () => FollowerState::CatchingUp,
        };
        Some(Obstacle::certain(Reason::OutOfSync { follower, state }, causes))
    }

    /// Returns what keeps a broker from serving, if its session is getting no heartbeats.
    pub(super) fn broker_obstacle(&self, host: HostId) -> Option<Obstacle> {
        let causes = self.silence(host)?;
        let cluster = self.world.cluster_of(host);
        let cut = || {
            let is_cut = self.world.broker_on(host)?.epoch().is_some()
                || self.cut(host, self.controller(cluster).ok()?).is_some();
            let obstacle = Obstacle::certain(Reason::CutFromController { broker: host }, Causes::default());
            (is_cut && self.world.is_working(host)).then_some(obstacle)
        };
        let obstacle = self.session_expiry(host).or_else(|| self.controller(cluster).err()).or_else(cut)?;
        Some(obstacle.blaming(&causes))
    }

    /// Returns why a replica left the ISR, and why it can't return.
    fn why_out_of_sync(&self, id: i32, leader: Option<HostId>, tp: &TopicPartition) -> Causes {
        let now = self.world.host_of_node(id).map(|host| self.replica_trouble(host, leader, tp));
        Causes::from_iter([now.unwrap_or_default(), self.origin(Origin::Isr(tp.clone(), id))])
    }

    /// Returns the partition of an internal topic that stores a key, if that topic exists.
    pub(super) fn coordinator_partition(&self, cluster: Cluster, topic: &str, key: &str) -> Option<TopicPartition> {
        let topic = qualified(self.world.prefix(cluster), topic);
        let count = self.partition_count(&topic) as i32;
        (count > 0).then(|| TopicPartition::new(topic, coordinator_partition(key, count)))
    }

    /// Returns the obstacle if a cluster can't create an internal topic with all of its replicas.
    pub(super) fn too_few_brokers(&self, cluster: Cluster, topic: &'static InternalTopic) -> Option<Obstacle> {
        let brokers = || self.world.servers_of(cluster).filter(|(_, server)| server.broker_listener().is_some());
        let factor: usize = ConfigLayers::file(brokers().next()?.1.file()).number(topic.replication_setting);

        // A KRaft controller also places replicas on fenced brokers.
        let needs_live = self.world.spec_of(cluster).has_zookeeper();
        let outages = Vec::from_iter(brokers().filter(|_| needs_live).filter_map(|(host, _)| self.outage(host)));
        let usable = brokers().count() - outages.len();
        let causes = outages.into_iter().collect();
        (usable < factor).then(|| Obstacle::certain(Reason::TooFewBrokers { topic, factor }, causes))
    }

    /// Returns what keeps the coordinator of a transactional ID from storing anything.
    pub(super) fn transaction_state_obstacle(&self, cluster: Cluster, id: &str) -> Option<Obstacle> {
        let Some(state) = self.coordinator_partition(cluster, TRANSACTION_STATE.name, id) else {
            let no_controller = self.controller(cluster).err().map(|it| Obstacle::certain(it.reason, it.causes));
            return last_of([no_controller, self.too_few_brokers(cluster, &TRANSACTION_STATE)]);
        };
        Some(self.commit_obstacle(&state).filter(|it| !it.reason.is_brief())?.via(&state))
    }

    /// Before a leader appends a transaction's first record, it has to add the partition at the coordinator.
    pub(super) fn transaction_link_obstacle(&self, id: &str, tp: &TopicPartition) -> Option<Obstacle> {
        let state = self.coordinator_partition(self.world.split_partition(tp).0, TRANSACTION_STATE.name, id)?;
        let cut = self.unreachable(self.leader(tp)?, self.leader(&state)?)?;
        Some(Obstacle { is_certain: false, ..cut.via(&state) })
    }

    /// Returns the open transaction that keeps a `read_committed` consumer from reading past `offset`.
    pub(super) fn transaction_obstacle(&self, tp: &TopicPartition, offset: i64) -> Option<Obstacle> {
        let log = self.world.replica(self.registration(tp)?.leader, tp)?;
        let stable = log.last_stable_offset();
        if offset < stable || stable >= log.high_watermark() {
            return None;
        }

        let producer_id = log.producers().iter().find(|(_, it)| it.transaction_start == Some(stable)).map(|it| it.0);
        let brokers = self.world.brokers().filter_map(|(_, server)| server.broker());
        let mut transactions = brokers.flat_map(|broker| {
            let transactions = broker.transaction_shards().flat_map(|shard| shard.transactions());
            transactions.map(move |(id, transaction)| (broker, id, transaction))
        });
        let Some((coordinator, id, transaction)) = transactions.find(|(.., it)| Some(it.producer_id) == producer_id)
        else {
            let reason = Reason::OpenTransaction { id: None, timeout: SimDuration::ZERO };
            return Some(Obstacle::possible(reason, Causes::default()));
        };

        let mut hosts = self.world.hosts().filter_map(|(host, it)| Some((host, it.node.producer()?)));
        let owner = hosts.find(|(_, it)| it.config().transactional_id.as_deref() == Some(&**id)).map(|it| it.0);
        let own = owner.map(|host| self.outage(host).unwrap_or_else(|| self.origin(Origin::Application(host))));

        // It can't commit until every one of its partitions has stored its records.
        let blocked =
            transaction.partitions.iter().filter_map(|tp| self.commit_obstacle(tp)).filter(|it| it.is_certain);
        let causes = blocked.map(|obstacle| obstacle.causes).chain(own).collect();

        let timeout = SimDuration::from_millis(transaction.timeout_ms as u64);
        let started = SimTime((transaction.start_ms - self.world.spec().start_ms).max(0) as u64 * 1_000);
        let until = (transaction.state == TransactionState::Ongoing).then_some(started + timeout);
        let id = id.as_str().into();
        Some(match until {
            Some(until) if until <= self.now => {
                let interval = coordinator.config().transactions.timeout_check_interval;
                Obstacle::possible(Reason::TransactionCleanup { id, interval }, causes)
            }
            _ => Obstacle::possible(Reason::OpenTransaction { id: Some(id), timeout }, causes).until(until),
        })
    }
}

//! Follows a producer's or a consumer's wait to the broker that it needs.

use super::flow::Flow;
use super::inquiry::{Inquiry, any_of};
use super::obstacle::{Obstacle, Reason, last_of};
use super::origins::{Causes, Origin};
use crate::base::{HostId, SimDuration, SimTime, TopicPartition};
use crate::broker::{BrokerProcess, LeaderWait, is_holding_produce};
use crate::client::waits::{Activity, Addresses, BrokerWait, ClientWait, RefreshTrigger};
use crate::client::{CommonClientConfigs, Consumer, Producer, WaitingReads, WaitingWrites};
use crate::cluster::PartitionRegistration;
use crate::machine::qualified_partition;
use crate::sim::net::Side;
use crate::wire::ErrorHandling;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;

/// After an injected error, a client needs about this long to back off and try again.
const INJECTED_FAULT_EFFECT: SimDuration = SimDuration::from_secs(2);

/// A message that is further from its arrival has been delayed.
const MAX_USUAL_LATENCY: SimDuration = SimDuration::from_millis(100);

/// A client that is trying to reach a broker.
#[derive(Clone, Copy)]
pub(super) struct Caller<'a> {
    pub(super) host: HostId,
    pub(super) config: &'a CommonClientConfigs,
    /// The broker that it's asking where to go.
    pub(super) lookup: Option<BrokerWait>,
}

impl Inquiry<'_> {
    /// Returns what keeps a producer from getting records acknowledged by a partition.
    pub(super) fn write_obstacle(&self, host: HostId, producer: &Producer, tp: &TopicPartition) -> Option<Obstacle> {
        let waiting = WaitingWrites(producer);
        let local = self.world.split_partition(tp).1;
        let qualify = |tp: &TopicPartition| qualified_partition(self.world.prefix(self.world.cluster_of(host)), tp);
        let caller = Caller { host, config: &producer.config().common, lookup: waiting.metadata_source() };
        let in_partition = |tp: &TopicPartition| match producer.config().acks {
            -1 => self.commit_obstacle(tp),
            _ => self.leader_obstacle(tp),
        };

        // If it doesn't know the leader yet, its metadata request can be stuck behind a write.
        let held_lookup = |known: Option<BrokerWait>| {
            let is_current = known.is_some_and(|it| self.registration(tp).is_some_and(|now| now.leader == it.broker));
            let lookup = caller.lookup.filter(|_| !is_current)?;
            let by_old_leader = || {
                let mut held =
                    waiting.in_flight().map(qualify).filter(|other| other != tp && self.is_held(lookup, other));
                let old = self.world.host_of_node(lookup.broker)?;
                held.find_map(|other| Some(self.old_leader_obstacle(caller, lookup, old, &other)?.via(&other)))
            };
            let neighbors = self.neighbors(host, producer, lookup, tp);
            let obstacle = self.held_request(producer, lookup, &neighbors).or_else(by_old_leader)?;
            self.leader(tp)
                .map(|_| Obstacle { is_certain: false, ..obstacle.blaming(&self.origin(Origin::Leader(tp.clone()))) })
        };

        let own = match waiting.partition(&local) {
            _ if self.world.is_paused(host) => {
                Some(Obstacle::certain(Reason::Frozen { client: host }, self.why_stopped(host)))
            }
            _ if let Some(obstacle) = self.bootstrap_obstacle(host) => Some(obstacle),
            _ if self.registration(tp).is_none() => {
                let topic = tp.topic.clone();
                Some(Obstacle::possible(Reason::NoTopic { topic: topic.clone() }, self.origin(Origin::Deletion(topic))))
            }
            ClientWait::Leader(wait) => {
                let neighbors = self.neighbors(host, producer, wait, tp);

                // The sender stops at a retry that has to wait for an earlier batch, still in flight to the old leader.
                let is_idle = matches!(wait.connection, ConnectionWait::Nothing { .. });
                let earlier = neighbors.iter().filter(|_| is_idle);
                let out_of_order = earlier.map(|other| self.earlier_batch_obstacle(caller, producer, other));

                let is_retry = waiting.oldest_in(&local).is_some_and(|(_, is_retry)| is_retry);
                let reason =
                    if is_retry { Reason::Retrying { client: host } } else { Reason::Sending { client: host } };
                let sending = Obstacle::possible(reason, Causes::default());
                let held = self.held_request(producer, wait, &neighbors).map(|it| self.only_if_exposed(it, tp));
                let path = [self.leader_path(caller, Some(wait), tp), held_lookup(Some(wait)), Some(sending)];
                last_of([held].into_iter().chain(out_of_order).chain(path))
            }
            ClientWait::Buffer(full) => {
                let full = qualify(&full);
                self.write_obstacle(host, producer, &full).map(|obstacle| obstacle.via(&full))
            }
            ClientWait::Transaction => {
                let setup = Obstacle::possible(Reason::TransactionSetup { client: host }, Causes::default());
                last_of([waiting.transaction_source().and_then(|wait| self.hang(caller, wait)), Some(setup)])
            }
            _ => last_of([self.leader_path(caller, None, tp), held_lookup(None)]),
        };

        let error = self.origins.failed_sends.get(&host).filter(|error| error.treatment() == ErrorHandling::Fatal);
        let rejected = error.map(|&error| {
            Obstacle::possible(Reason::Rejected { client: host, error }, self.origins.rejection(&tp.topic, error))
        });

        // A transaction's calls need its coordinator. So does its first write to a partition, but the later ones don't.
        let coordinator = producer.config().transactional_id.as_deref().and_then(|id| {
            let Some(obstacle) = self.transaction_state_obstacle(self.world.cluster_of(host), id) else {
                return self.transaction_link_obstacle(id, tp);
            };
            Some(Obstacle { is_certain: obstacle.is_certain && waiting.blocking_call().is_some(), ..obstacle })
        });
        let obstacle = self.with_partition(in_partition(tp), last_of([own, rejected, coordinator]), host, tp)?;
        let obstacle = self.behind_neighbor(obstacle, (host, producer), tp);

        // A quota that is throttling it on another broker would hold up this partition too.
        Some(match obstacle.is_certain && waiting.is_throttled() {
            true => obstacle.also_blaming(&self.origins.quota(self.client_id(caller))),
            false => obstacle,
        })
    }

    /// Returns what is holding up a partition's earlier batch, if a retry is waiting for it.
    fn earlier_batch_obstacle(&self, caller: Caller<'_>, producer: &Producer, tp: &TopicPartition) -> Option<Obstacle> {
        let (waiting, local) = (WaitingWrites(producer), self.world.split_partition(tp).1);
        let ClientWait::Leader(old) = waiting.has_retry_queued(&local).then(|| waiting.partition(&local))? else {
            return None;
        };

        let misled = || self.old_leader_obstacle(caller, old, self.world.host_of_node(old.broker)?, tp);
        let held = || self.held_request(producer, old, &self.neighbors(caller.host, producer, old, tp));
        let delayed = || self.injected_fault(caller.host, old);
        let obstacle = self.hang(caller, old).or_else(misled).or_else(delayed).or_else(held)?;

        let stuck_at = obstacle.causes.latest().unwrap_or(self.now);
        let news = waiting.leader_trigger(&local).map(|it| self.why_refreshed(caller.host, &tp.topic, it, stuck_at));
        Some(Obstacle { is_certain: false, ..obstacle.blaming(&news.unwrap_or_default()).via(tp) })
    }

    /// Returns what made a producer ask for metadata. While its request is stuck, nothing else tells it of a new leader.
    fn why_refreshed(&self, client: HostId, topic: &Arc<str>, trigger: &RefreshTrigger, stuck_at: SimTime) -> Causes {
        match trigger {
            RefreshTrigger::Disconnect(address) => {
                let broker = self.world.host_at(client, address);
                broker.map(|broker| self.why_disconnected(client, broker, topic)).unwrap_or_default()
            }
            RefreshTrigger::PartitionError(local) => {
                let tp = qualified_partition(self.world.prefix(self.world.cluster_of(client)), local);
                Causes::from_iter([self.origins.why_replaced(&tp, stuck_at), self.origin(Origin::Leader(tp))])
            }
        }
    }

    /// Returns the last fault that could have broken a producer's connection to a broker, or made a request time out.
    fn why_disconnected(&self, client: HostId, broker: HostId, topic: &Arc<str>) -> Causes {
        if let Some(causes) = any_of([self.outage(broker), self.cut(client, broker)]) {
            return causes;
        }

        // A write also times out if the broker can't replicate it.
        let led = self.partitions(topic.clone()).filter(|tp| self.leader(tp) == Some(broker));
        let held = led.filter_map(|tp| self.replication_obstacle(&tp)).filter(|it| it.is_certain).map(|it| it.causes);

        let was_hit = self.origins.request_faults.get(&client).is_some_and(|(_, target)| *target == Some(broker));
        let links = [Origin::reset(client, broker), Origin::Cut(client, broker), Origin::Cut(broker, client)];
        let faults = links.into_iter().chain(was_hit.then_some(Origin::Requests(client))).map(|it| self.origin(it));
        let stops = [broker, client].map(|host| self.why_stopped(host));
        [held.collect()].into_iter().chain(faults).chain(stops).max_by_key(Causes::latest).unwrap_or_default()
    }

    /// Returns the other partitions for which a producer has batches in flight to a broker.
    fn neighbors(
        &self,
        host: HostId,
        producer: &Producer,
        wait: BrokerWait,
        tp: &TopicPartition,
    ) -> Vec<TopicPartition> {
        let prefix = self.world.prefix(self.world.cluster_of(host));
        let others = WaitingWrites(producer).in_flight().map(|other| qualified_partition(prefix, other));
        others
            .filter(|other| other != tp && self.registration(other).is_some_and(|it| it.leader == wait.broker))
            .collect()
    }

    /// A broker responds in order, so one partition in a request holds up everything else on that connection.
    fn held_request(&self, producer: &Producer, wait: BrokerWait, neighbors: &[TopicPartition]) -> Option<Obstacle> {
        if producer.config().acks != -1 {
            return None;
        }
        last_of(neighbors.iter().map(|other| {
            let obstacle = self.replication_obstacle(other).filter(|it| !it.reason.is_brief())?;

            // Below the minimum ISR, a leader rejects new writes right away.
            let is_rejected = matches!(obstacle.reason, Reason::BelowMinIsr { .. }) && !self.is_held(wait, other);
            (!is_rejected).then(|| obstacle.via(other))
        }))
    }

    /// Attributes a wait for a lagging follower to the partition whose write is blocking the producer's connection. The
    /// leader doesn't wait for `tp`'s follower until a write to `tp` arrives.
    pub(super) fn behind_neighbor(
        &self,
        obstacle: Obstacle,
        (host, producer): (HostId, &Producer),
        tp: &TopicPartition,
    ) -> Obstacle {
        let neighbor = || {
            let log = self.world.replica(self.registration(tp)?.leader, tp)?;
            let ClientWait::Leader(wait) = WaitingWrites(producer).partition(&self.world.split_partition(tp).1) else {
                return None;
            };
            let held = self.held_request(producer, wait, &self.neighbors(host, producer, wait, tp))?;
            (held.reason == obstacle.reason && log.high_watermark() == log.log_end_offset()).then_some(held)
        };

        let is_own = matches!(obstacle.reason, Reason::LaggingFollower { .. }) && obstacle.via.is_none();
        match is_own.then(neighbor).flatten() {
            Some(held) => Obstacle { via: held.via, until: held.until, ..obstacle },
            None => obstacle,
        }
    }

    /// Returns whether a broker is holding a producer's request until a partition's high watermark advances.
    fn is_held(&self, wait: BrokerWait, tp: &TopicPartition) -> bool {
        let ConnectionWait::Response { conn, .. } = wait.connection else { return false };
        let local = self.world.split_partition(tp).1;
        self.world.broker(wait.broker).is_some_and(|broker| is_holding_produce(broker, conn, &local))
    }

    /// Returns the timeout of a write that a partition's leader is holding.
    pub(super) fn held_write(&self, tp: &TopicPartition, leader: HostId, causes: Causes) -> Option<Obstacle> {
        let local = self.world.split_partition(tp).1;
        self.world.producers().find_map(|(client, producer)| {
            let ClientWait::Leader(wait) = WaitingWrites(producer).partition(&local) else { return None };
            let ConnectionWait::Response { until, .. } = wait.connection else { return None };

            let timeout = producer.config().common.request_timeout;
            let reason = Reason::RequestTimeout { client, broker: Some(leader), timeout };
            self.is_held(wait, tp).then(|| Obstacle::possible(reason, causes.clone()).until(until))
        })
    }

    /// Combines a partition's obstacle with a client's.
    pub(super) fn with_partition(
        &self,
        in_partition: Option<Obstacle>,
        own: Option<Obstacle>,
        client: HostId,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        let is_certain = in_partition.as_ref().is_some_and(|it| it.is_certain);
        let is_served = is_certain && self.is_still_served(client, tp);
        let is_blocked = is_certain && !is_served;
        let in_partition = in_partition.map(|it| Obstacle { is_certain: is_blocked, ..it });
        let obstacle = match (in_partition, own) {
            // If none of its addresses leads to a broker, nothing in the cluster makes a difference.
            (_, Some(own)) if matches!(own.reason, Reason::Bootstrap { .. }) && own.causes.is_empty() => own,
            // A fenced leader keeps serving the clients that can reach it.
            (Some(Obstacle { reason: Reason::CutFromController { broker }, .. }), _)
                if self.leader(tp).is_none()
                    && self.is_unaware(broker, tp)
                    && let Some(cut) = self.cut(client, broker) =>
            {
                Obstacle::certain(Reason::Cut { client, broker }, cut)
            }
            // Without the fault that has moved it, the partition wouldn't share a connection with the one in the way.
            (Some(blocked), Some(Obstacle { via: Some(other), .. }))
                if is_blocked
                    && other.topic == tp.topic
                    && blocked.causes.overlaps(&self.origin(Origin::Leader(tp.clone()))) =>
            {
                blocked
            }
            (Some(blocked), Some(own)) if is_blocked && own.reason.is_clients_own() => {
                self.before_clients_wait(blocked, &own, tp)
            }
            (Some(slow), Some(own)) if own.is_certain && slow.is_slow() && self.is_exposed_by(&slow, &own, tp) => own,
            // A former leader that keeps serving isn't what holds the client up.
            (Some(_), Some(own)) if is_served && !own.reason.is_brief() => own,
            (in_partition, own) => last_of([in_partition, own])?,
        };

        let cut = self.leader(tp).and_then(|broker| {
            let cut = Obstacle::certain(Reason::Cut { client, broker }, self.cut(client, broker)?);
            Some(self.only_if_exposed(cut, tp).sufficient_causes())
        });
        Some(obstacle.also_blaming(&cut.unwrap_or_default()))
    }

    /// Combines what is blocking a partition with a client's `own` wait, which doesn't count until that's over.
    fn before_clients_wait(&self, blocked: Obstacle, own: &Obstacle, tp: &TopicPartition) -> Obstacle {
        let is_connecting = matches!(own.reason, Reason::ConnectTimeout { .. });
        let is_hang = is_connecting || matches!(own.reason, Reason::RequestTimeout { .. });
        let is_new_leaders_trouble =
            || self.leader(tp).is_some_and(|leader| !own.reason.involves(leader)) && self.leader_obstacle(tp).is_some();

        match self.replaced_leader(tp, own).filter(|_| is_hang).map(|former| own.reason.involves(former)) {
            // Without the other faults, that broker wouldn't have been elected, or the client would have left it by now.
            Some(was_leader) if (!was_leader || is_connecting) && blocked.needs(&own.causes) => blocked,
            // Without the fault that it's waiting for, the partition wouldn't have moved.
            Some(true) if is_new_leaders_trouble() => blocked.hiding(own).blaming(&own.causes).only_with(&own.causes),
            _ => blocked.in_front_of(own),
        }
    }

    /// Returns whether a partition's former leader keeps serving a client, because it can't hear that it was replaced.
    fn is_still_served(&self, client: HostId, tp: &TopicPartition) -> bool {
        let local = self.world.split_partition(tp).1;
        let producer = self.world.producer_on(client);
        let known_leader = match producer {
            Some(producer) => WaitingWrites(producer).known_leader(&local),
            None => self.world.consumer_on(client).and_then(|consumer| WaitingReads(consumer).known_leader(&local)),
        };
        let Some((id, old)) = known_leader.and_then(|id| Some((id, self.world.host_of_node(id)?))) else {
            return false;
        };

        let is_unaware = |broker: HostId, peer: HostId| self.cut(broker, peer).is_none() && self.is_unaware(broker, tp);
        if !is_unaware(old, client) {
            return false;
        }

        // It can only commit records while its followers haven't heard either.
        let log_end_offset = self.world.replica(id, tp).map_or(0, |log| log.log_end_offset());
        match self.world.broker_on(old).and_then(|broker| LeaderWait::of(broker, &local, log_end_offset, self.now)) {
            Some(_) if producer.is_some_and(|producer| producer.config().acks != -1) => true,
            Some(LeaderWait::Followers(waits)) => {
                waits.iter().filter_map(|wait| self.world.host_of_node(wait.follower)).all(|it| is_unaware(it, old))
            }
            Some(LeaderWait::MinIsr { .. }) | None => false,
        }
    }

    /// Returns whether a working broker has an old leader epoch for a partition, and either can't get the new one or is
    /// still running while the partition has no leader.
    pub(super) fn is_unaware(&self, broker: HostId, tp: &TopicPartition) -> bool {
        let is_running = self.world.broker_on(broker).is_some_and(|it| it.process() == BrokerProcess::Running);
        let is_cut_off = || self.missing_metadata(broker).is_some() || self.hung_metadata_fetch(broker).is_some();
        self.world.is_working(broker)
            && self.has_old_epoch(broker, tp)
            && (is_running && self.leader(tp).is_none() || is_cut_off())
    }

    /// Returns what keeps a consumer from reading a partition that's assigned to it, apart from the partition itself.
    pub(super) fn fetch_obstacle(
        &self,
        host: HostId,
        consumer: &Consumer,
        wait: &ClientWait,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        let caller =
            Caller { host, config: &consumer.config().common, lookup: WaitingReads(consumer).metadata_source() };
        let waiting = || {
            let reason = match consumer.config().fetch_min_bytes {
                ..=1 => Reason::Resuming { client: host },
                _ => Reason::FetchMinBytes { client: host, wait: consumer.config().fetch_max_wait },
            };
            Obstacle::possible(reason, Causes::default())
        };

        match wait {
            ClientWait::Leader(wait) => {
                // After an epoch change, a consumer needs more round trips, which only matter if they're slow.
                let is_validating = WaitingReads(consumer).is_validating(&self.world.split_partition(tp).1);
                let path = self.leader_path(caller, Some(*wait), tp).map(|it| match is_validating && it.is_slow() {
                    true => {
                        let change = self.origin(Origin::Epoch(tp.clone())).since(&it.causes);
                        it.prolonged_by(&change)
                    }
                    false => it,
                });
                last_of([path, Some(waiting())])
            }
            ClientWait::Follower(wait) => {
                let follower = self.world.host_of_node(wait.broker)?;
                let leader = self.leader(tp)?;
                let is_stale = self.cut(leader, follower).map(|causes| {
                    let reason = Reason::StaleFollower { client: host, follower, age: caller.config.metadata_max_age };
                    Obstacle::possible(reason, causes)
                });
                last_of([self.hang(caller, *wait), self.broker_path(caller, *wait, follower), is_stale])
            }
            ClientWait::Metadata => self.leader_path(caller, None, tp),
            ClientWait::Application(activity) => Some(self.activity_obstacle(host, consumer, *activity)),
            _ => None,
        }
    }

    pub(super) fn activity_obstacle(&self, client: HostId, consumer: &Consumer, activity: Activity) -> Obstacle {
        let told = || self.origin(Origin::Application(client));
        match activity {
            Activity::Processing { until } => {
                let config = consumer.config();
                let (max_poll_records, per_record) = (config.max_poll_records, config.application.work);
                let reason = Reason::Processing { client, max_poll_records, per_record };
                let slow = self.world.host(client).slow_cpu > 1;
                let origin = if slow { Origin::SlowCpu(client) } else { Origin::Workload(client) };
                let obstacle = Obstacle::possible(reason, self.origin(origin)).until(until);
                Obstacle { is_certain: WaitingReads(consumer).is_stuck(), ..obstacle }
            }
            Activity::OtherWork { until } => Obstacle::certain(Reason::OtherWork { client }, told()).until(until),
            Activity::Retrying => {
                let (partition, offset) = WaitingReads(consumer).failing_record().expect("it's retrying a record");
                let reason = Reason::FailingRecord { client, partition: partition.clone(), offset };
                Obstacle::certain(reason, Causes::default())
            }
            Activity::Listener { until } => {
                Obstacle::certain(Reason::Listener { client }, Causes::default()).until(until)
            }
            Activity::Closing => {
                let path = self.coordinator_path(client, consumer, true).filter(|it| !it.reason.is_brief());
                let slowing = path.as_ref().map(|it| it.causes.clone()).unwrap_or_default();
                let commit = path.filter(|it| it.is_certain);

                // It also waits for its last fetches.
                let caller = Caller { host: client, config: &consumer.config().common, lookup: None };
                let fetch = || last_of(WaitingReads(consumer).connections().map(|wait| self.hang(caller, wait)));
                let told = self.why_stopped(client);
                let held_up = commit.or_else(fetch).map(|it| it.only_aggravating().blaming(&told));
                held_up.unwrap_or_else(|| Obstacle::certain(Reason::Closing { client }, told).prolonged_by(&slowing))
            }
            Activity::Paused => Obstacle::possible(Reason::PausedPartition { client }, told()),
            Activity::Failed => Obstacle::certain(Reason::FailedPartition { client }, Causes::default()),
        }
    }

    fn addresses(&self, client: HostId) -> Option<Addresses<'_>> {
        let from_producer = self.world.producer_on(client).map(|producer| WaitingWrites(producer).addresses());
        from_producer.or_else(|| Some(WaitingReads(self.world.consumer_on(client)?).addresses()))
    }

    /// Returns the obstacle if a client has no metadata, and none of its bootstrap servers can send any.
    pub(super) fn bootstrap_obstacle(&self, client: HostId) -> Option<Obstacle> {
        let Addresses::Bootstrap(addresses) = self.addresses(client)? else { return None };
        let trouble = |address| match self.world.host_at(client, address) {
            Some(broker) => any_of([self.outage(broker), self.cut(client, broker)]),
            None => Some(Causes::default()),
        };
        let causes = addresses.iter().map(trouble).collect::<Option<Causes>>()?;
        Some(Obstacle::certain(Reason::Bootstrap { client }, causes))
    }

    /// Returns the obstacle if the address that a broker advertises doesn't lead a client to that broker.
    fn wrong_address(&self, client: HostId, id: i32, broker: HostId) -> Option<Obstacle> {
        let Addresses::Brokers(addresses) = self.addresses(client)? else { return None };
        let address = addresses.get(&id).filter(|address| self.world.host_at(client, address) != Some(broker))?;
        Some(Obstacle::certain(Reason::WrongAddress { client, broker, address: address.clone() }, Causes::default()))
    }

    /// Returns what keeps a client from talking to a partition's real leader. `wait` is for the one that it knows of.
    fn leader_path(&self, caller: Caller<'_>, wait: Option<BrokerWait>, tp: &TopicPartition) -> Option<Obstacle> {
        let client = caller.host;
        let finding = Obstacle::possible(Reason::FindingLeader { client }, Causes::default());

        // An injected fault or a quota holds up its request no matter who leads by now.
        let held = || wait.and_then(|wait| self.injected_fault(client, wait).or(self.throttling(caller, wait)));
        let Some(leader) = self.leader(tp) else {
            return wait.and_then(|wait| self.hang(caller, wait)).or_else(held).or(Some(finding));
        };
        let believed = wait.and_then(|wait| self.world.host_of_node(wait.broker));
        let misled = || self.old_leader_obstacle(caller, wait?, believed?, tp);

        let cut = self.unreachable(client, leader).map(|cut| {
            let cut = Obstacle { is_certain: !self.is_still_served(client, tp), ..self.only_if_exposed(cut, tp) };

            // It may be stuck on the old leader, without having tried the new one.
            let stuck = wait.filter(|_| believed != Some(leader)).and_then(|it| self.hang(caller, it).or_else(misled));
            stuck.iter().fold(cut, Obstacle::hiding)
        });
        if let Some(obstacle) = cut.or_else(|| self.bootstrap_obstacle(client)) {
            return Some(obstacle);
        }
        if let Some(wait) = wait.filter(|_| believed == Some(leader)) {
            let path = || last_of([self.broker_path(caller, wait, leader), self.epoch_mismatch(caller, leader, tp)]);
            return self.hang(caller, wait).or_else(path);
        }

        // The client doesn't know about the election yet. Finding out would end its attempt to connect.
        let lookup = || self.hang(caller, caller.lookup?).map(Obstacle::only_aggravating);
        let is_waiting_for_news = |wait: &BrokerWait| {
            let is_connecting = matches!(wait.connection, ConnectionWait::Handshake { .. });
            is_connecting && caller.lookup.is_some_and(|it| it.broker != wait.broker) && lookup().is_some()
        };
        if let Some(hang) = wait.filter(|it| !is_waiting_for_news(it)).and_then(|wait| self.hang(caller, wait)) {
            // If it hadn't been frozen, its request would have timed out by now.
            let timed_out_at = hang.causes.latest().map(|at| at + caller.config.request_timeout);
            let is_late = timed_out_at.is_some_and(|at| at <= self.world.host(client).state_since);
            let freeze = self.missed_election(client, tp).filter(|_| is_late);

            // That broker may only have been elected after it failed.
            let failed_at = hang.causes.latest().filter(|_| self.was_led_elsewhere(tp, &hang));
            let election = failed_at.map(|at| self.origins.why_replaced(tp, at));
            return Some(hang.blaming(&freeze.into_iter().chain(election).collect()));
        } else if let Some(held) = held() {
            return Some(held);
        }

        // A request that it has already sent to the old leader can be slow.
        let is_sent = wait.is_some_and(|wait| matches!(wait.connection, ConnectionWait::Response { .. }));
        let old = believed.filter(|old| is_sent && (self.why_uninformed(*old).is_none() || misled().is_none()));
        if let Some(slow) = old.and_then(|old| self.slowness(client, old)) {
            return Some(slow);
        }

        let mut moved = self.origin(Origin::Leader(tp.clone()));
        if believed.is_some()
            && let Some(freeze) = self.missed_election(client, tp)
        {
            moved.add(&freeze);
        }
        let slow = |wait: Option<BrokerWait>| {
            let path = self.broker_path(caller, wait?, self.world.host_of_node(wait?.broker)?);
            path.filter(|it| !it.reason.is_brief())
        };
        let obstacle = misled().or_else(lookup).or_else(|| self.stale_metadata(client, tp));
        let obstacle = obstacle.or_else(|| slow(caller.lookup)).or_else(|| slow(wait));

        // A consumer always finds out, but a producer only does once it has something to send.
        let finding = Obstacle { is_certain: self.world.consumer_on(client).is_some(), ..finding };
        Some(obstacle.unwrap_or(finding).blaming(&moved))
    }

    /// Returns what stopped or froze a client, if a partition's latest election happened in the meantime.
    fn missed_election(&self, client: HostId, tp: &TopicPartition) -> Option<Causes> {
        let (freeze, elected_at) = (self.why_stopped(client), *self.origins.moved_at.get(tp)?);
        (freeze.latest()?..self.world.host(client).state_since).contains(&elected_at).then_some(freeze)
    }

    /// A client that is stopped or busy sends no requests, which can hide a fault that would have stalled it.
    pub(super) fn with_avoided_hang(&self, obstacle: Obstacle, tp: &TopicPartition, flow: &Flow) -> Obstacle {
        let is_busy = matches!(obstacle.reason, Reason::OtherWork { .. });
        let client = flow.process.filter(|host| obstacle.is_certain && (is_busy || !self.world.is_working(*host)));
        obstacle.also_blaming(&client.and_then(|client| self.avoided_hang(client, tp)).unwrap_or_default())
    }

    /// Returns the fault that a client's request to a partition's leader would be hanging on, if it were sending any.
    fn avoided_hang(&self, client: HostId, tp: &TopicPartition) -> Option<Causes> {
        let (node, local) = (&self.world.host(client).node, self.world.split_partition(tp).1);
        let (leader, config) = match (node.producer(), node.consumer()) {
            (Some(producer), _) => (WaitingWrites(producer).known_leader(&local)?, &producer.config().common),
            (_, consumer) => (WaitingReads(consumer?).known_leader(&local)?, &consumer?.config().common),
        };

        let leader = self.world.host_of_node(leader)?;
        let frozen = self.world.is_paused(leader).then(|| self.why_stopped(leader));
        let faults = [frozen, Some(self.origin(Origin::PowerLoss(leader))), self.cut(client, leader)];
        let is_pending = |fault: &Causes| fault.latest().is_some_and(|at| self.now < at + config.request_timeout);
        Some(faults.into_iter().flatten().filter(is_pending).collect())
    }

    /// A leader rejects a consumer's fetches while only one of them has heard of the partition's new epoch.
    fn epoch_mismatch(&self, caller: Caller<'_>, leader: HostId, tp: &TopicPartition) -> Option<Obstacle> {
        let (client, consumer) = (caller.host, self.world.consumer_on(caller.host)?);
        let lost = || {
            let hang = self.has_old_epoch(leader, tp).then(|| self.hung_quorum_lookup(leader))??;
            Some(Causes::from_iter([hang, self.origin(Origin::Leader(tp.clone()))]))
        };
        if let Some(causes) = self.missed_epoch(leader, tp).or_else(lost) {
            return Some(Obstacle::possible(Reason::CutFromController { broker: leader }, causes));
        }

        let local = self.world.split_partition(tp).1;
        let known_epoch = WaitingReads(consumer).known_epoch(&local)?;
        self.world.broker_on(leader)?.partition(&local).filter(|it| known_epoch < it.metadata.leader_epoch)?;

        // Either its request for metadata is stuck, or the broker that it asks hasn't heard.
        let broker = self.world.host_of_node(WaitingReads(consumer).informant()?)?;
        let slow = || self.slowness(broker, self.controller(self.world.cluster_of(broker)).ok()?);
        let stale = || Some(Obstacle::possible(Reason::StaleMetadata { client, broker }, self.why_uninformed(broker)?));
        let lookup = || Some(Obstacle { is_certain: false, ..self.hang(caller, caller.lookup?)? });
        let obstacle = slow().or_else(stale).or_else(lookup)?;

        let change = self.why_epoch_changed(tp, &obstacle.causes);
        Some(obstacle.blaming(&change))
    }

    /// Returns a partition as a broker describes it in its Metadata responses.
    pub(super) fn cached_registration(&self, broker: HostId, tp: &TopicPartition) -> Option<&PartitionRegistration> {
        let local = self.world.split_partition(tp).1;
        let topic = self.world.broker_on(broker)?.metadata_image().topics().by_name(&local.topic)?;
        topic.partitions.get(&tp.partition).map(|partition| &**partition)
    }

    /// Returns the obstacle if a client keeps getting its metadata from a broker that hasn't heard of an election.
    fn stale_metadata(&self, client: HostId, tp: &TopicPartition) -> Option<Obstacle> {
        let from_producer = self.world.producer_on(client).map(|producer| WaitingWrites(producer).informant());
        let informant = from_producer.or_else(|| Some(WaitingReads(self.world.consumer_on(client)?).informant()))??;
        let broker = self.world.host_of_node(informant).filter(|host| self.world.is_working(*host))?;
        let causes = self.why_uninformed(broker)?;

        let is_stale = self.cached_registration(broker, tp)?.leader != self.registration(tp)?.leader;
        let is_consumer = self.world.consumer_on(client).is_some();
        let obstacle = Obstacle::possible(Reason::StaleMetadata { client, broker }, causes);
        is_stale.then_some(Obstacle { is_certain: is_consumer, ..obstacle })
    }

    /// Returns the obstacle if a client's link to a broker is cut. Fencing that broker would end it too.
    pub(super) fn unreachable(&self, client: HostId, broker: HostId) -> Option<Obstacle> {
        let cut = self.cut(client, broker)?;
        Some(match self.fencing(broker) {
            // If another fault blocks a running broker's heartbeats, that only shortens the wait.
            Some(fencing) if self.world.is_working(broker) && !fencing.causes.overlaps(&cut) => {
                Obstacle { causes: cut, aggravating: Causes::default(), ..fencing }
            }
            Some(fencing) => fencing.blaming(&cut),
            None => Obstacle::certain(Reason::Cut { client, broker }, cut),
        })
    }

    /// Returns the obstacle if a client is talking to a broker that still believes that it's the leader.
    fn old_leader_obstacle(
        &self,
        caller: Caller<'_>,
        wait: BrokerWait,
        old: HostId,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        self.world.broker_on(old)?.partition(&self.world.split_partition(tp).1)?.leader()?;
        let causes = self.why_uninformed(old)?;
        let client = caller.host;

        // It holds a write until the request times out. But it answers a fetch, so nothing makes a consumer look elsewhere.
        Some(match (wait.connection, self.world.consumer_on(client)) {
            (_, Some(consumer)) => {
                let reason = Reason::MetadataAge { client, age: caller.config.metadata_max_age };
                let refresh_at = Some(WaitingReads(consumer).next_metadata_refresh()).filter(|at| *at > self.now)?;
                Obstacle::certain(reason, causes).until(refresh_at)
            }
            (ConnectionWait::Response { until, .. }, None) if self.world.producer_on(client)?.config().acks == -1 => {
                let reason =
                    Reason::RequestTimeout { client, broker: Some(old), timeout: caller.config.request_timeout };
                Obstacle::certain(reason, causes).until(until)
            }
            _ => return None,
        })
    }

    /// Returns the client's own timeout, if it's waiting on a connection that will never deliver anything.
    pub(super) fn hang(&self, caller: Caller<'_>, wait: BrokerWait) -> Option<Obstacle> {
        self.dead_connection(caller.host, caller.config.request_timeout, wait)
    }

    /// Like [`Self::hang`], for any host that makes requests with this `timeout`.
    pub(super) fn dead_connection(&self, client: HostId, timeout: SimDuration, wait: BrokerWait) -> Option<Obstacle> {
        let (conn, until, is_handshake) = match wait.connection {
            ConnectionWait::Handshake { conn, until } => (conn, until, true),
            ConnectionWait::Response { conn, until } => (conn, until, false),
            _ => return None,
        };
        let connection = self.world.connections.get(conn)?;
        let broker = connection.server.or_else(|| self.world.listeners.get(&connection.listener).copied());
        let broker = broker.or_else(|| self.world.host_of_node(wait.broker));

        // A machine without power never says that the connection is gone, even once it's back.
        let is_on_its_way =
            connection.front(Side::Client).is_some() || is_handshake && connection.front(Side::Server).is_some();
        let is_dead = !is_on_its_way && (connection.server.is_none() || !connection.is_open(Side::Server));
        let is_withheld = connection.faults.as_ref().is_some_and(|faults| faults.is_withholding());
        let causes = any_of([
            broker.filter(|it| is_dead || self.world.is_paused(*it)).map(|broker| self.why_stopped(broker)),
            broker.and_then(|broker| self.cut(client, broker)),
            self.connection_fault(conn).filter(|_| is_withheld),
        ])?;

        let reason = match is_handshake {
            true => Reason::ConnectTimeout { client, broker },
            false => Reason::RequestTimeout { client, broker, timeout },
        };
        Some(Obstacle::certain(reason, causes).until(until).started_by(connection.exchanges.oldest_unanswered()))
    }

    /// Returns what slows a client down on its way to the right broker.
    pub(super) fn broker_path(&self, caller: Caller<'_>, wait: BrokerWait, broker: HostId) -> Option<Obstacle> {
        let client = caller.host;
        let is_connecting =
            matches!(wait.connection, ConnectionWait::Backoff { .. } | ConnectionWait::Handshake { .. });
        let own = is_connecting.then(|| Obstacle::possible(Reason::Reconnecting { client }, Causes::default()));
        let slow = self.slowness(client, broker);
        match self.throttling(caller, wait) {
            Some(throttled) => Some(slow.iter().fold(throttled, Obstacle::hiding)),
            None => {
                last_of([own, self.wrong_address(client, wait.broker, broker), self.injected_fault(client, wait), slow])
            }
        }
    }

    fn throttling(&self, caller: Caller<'_>, wait: BrokerWait) -> Option<Obstacle> {
        let ConnectionWait::Throttle { until } = wait.connection else { return None };
        let client_id = self.client_id(caller);
        let reason = Reason::Throttled { client: caller.host, quota: self.origins.quotas.get(client_id).cloned() };
        Some(Obstacle::possible(reason, self.origins.quota(client_id)).until(until))
    }

    fn client_id<'c>(&'c self, caller: Caller<'c>) -> &'c str {
        let name = self.world.host(caller.host).node.client_name().unwrap_or_default();
        caller.config.client_id.as_deref().unwrap_or(name)
    }

    fn injected_fault(&self, client: HostId, wait: BrokerWait) -> Option<Obstacle> {
        let delay = || {
            let ConnectionWait::Response { conn, .. } = wait.connection else { return None };
            let (causes, connection) = (self.connection_fault(conn)?, self.world.connections.get(conn)?);
            let mut fronts = [Side::Client, Side::Server].into_iter().filter_map(|side| connection.front(side));

            // A connection outlives its fault, and a slow link holds up every message.
            let link = connection.server.and_then(|broker| self.world.links.get(&(client, broker)));
            let usual = MAX_USUAL_LATENCY + link.and_then(|link| link.limits.latency).unwrap_or_default();
            fronts.any(|front| front.arrives > self.now + usual).then_some(causes)
        };
        let recent = || {
            let (fired_at, broker) = *self.origins.request_faults.get(&client)?;
            let is_affected = broker == self.world.host_of_node(wait.broker);
            (is_affected && self.now <= fired_at + INJECTED_FAULT_EFFECT).then(|| self.origin(Origin::Requests(client)))
        };
        Some(Obstacle::possible(Reason::InjectedFault { client }, delay().or_else(recent)?))
    }
}

//! Finds the command that exposed a partition to an earlier fault, such as by moving it to a broker that had crashed.

use super::flow::{Flow, RECOVERY_TIME};
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason, SlowPart, TRANSACTION_STATE};
use super::origins::{Causes, Origin};
use super::{MAX_BRIEF_WAIT, MIN_RECORD_WAIT};
use crate::base::{HostId, SimTime, TopicPartition};
use crate::sim::World;

impl World {
    /// Records what moved these partitions from another consumer to this one.
    pub(super) fn blame_handover(&mut self, host: HostId, added: &[TopicPartition]) {
        let now = self.now();
        let client = self.episodes.readers.get(&host);
        let Some(state) = client.and_then(|client| self.episodes.clients.get_mut(client)) else { return };

        for tp in added {
            if let Some(flow) = state.flows.get_mut(tp).filter(|flow| flow.process.is_some_and(|owner| owner != host)) {
                flow.handover = Some(Box::new((host, now, state.rebalance_causes.clone())));
            }
        }
    }

    /// Records why a slow disk has extra work, if the append at `offset` leaves it with a long queue.
    pub(super) fn blame_disk_work(&mut self, host: HostId, tp: &TopicPartition, offset: i64) {
        let free_at = self.host(host).disk_queue.free_at;
        let is_busy = free_at.since(self.now()) >= MIN_RECORD_WAIT;
        let Some(id) = self.server_on(host).filter(|_| is_busy).map(|server| server.id()) else { return };

        // The first record of a leader epoch needs an fsync, and a follower that is catching up writes a lot.
        let epoch_at = |offset| Some(self.replica(id, tp)?.batch_at(offset)?.leader_epoch);
        let is_new_epoch = epoch_at(offset - 1) != epoch_at(offset);
        let origins = &self.episodes.origins;
        let is_catching_up = origins.partitions.get(tp).is_some_and(|roles| !roles.isr().contains(&id));

        // A replica that was already there when the disk slowed down is part of the usual work.
        let replica = Origin::Replica(tp.clone(), id);
        let is_added = origins.get(&replica).latest() >= origins.get(&Origin::SlowDisk(host)).latest();

        let extra_work = [
            (is_added || is_catching_up).then_some(replica),
            is_new_epoch.then(|| Origin::Leader(tp.clone())),
            is_catching_up.then(|| Origin::Isr(tp.clone(), id)),
        ];

        // Only transactions write to the transaction log.
        let is_transaction_log = self.split_name(&tp.topic).1 == TRANSACTION_STATE.name;
        let writers = self.producers().filter(|(_, it)| is_transaction_log && it.config().transactional_id.is_some());
        let extra_work = extra_work.into_iter().flatten().chain(writers.map(|(host, _)| Origin::Application(host)));

        let causes: Causes = extra_work.map(|origin| origins.get(&origin)).collect();
        if !causes.is_empty() {
            self.episodes.origins.disk_work.insert(host, (causes, free_at));
        }
    }
}

impl Flow {
    /// Returns what gave the partition to a consumer that was already stuck or busy.
    fn bad_handover(&self, obstacle: &Obstacle) -> Option<Causes> {
        let (owner, moved_at, causes) = self.handover.as_deref()?;
        let (Reason::BusyMember { member: host, .. }
        | Reason::Processing { client: host, .. }
        | Reason::OtherWork { client: host }) = obstacle.reason
        else {
            return None;
        };
        (host == *owner && obstacle.causes.latest()? <= *moved_at).then(|| causes.clone())
    }
}

impl Inquiry<'_> {
    /// Adds whatever exposed a partition to an obstacle.
    pub(super) fn with_exposure(&self, obstacle: Obstacle, tp: &TopicPartition, flow: &Flow) -> Obstacle {
        // A delay only shows once the election that started the stall is over.
        let is_starting =
            flow.waits().is_none_or(|waits| !obstacle.is_certain && self.now.since(waits.start()) <= RECOVERY_TIME);

        // Once the stall has started, an exposure only counts if it's also a cause of the first wait.
        let mut exposure = self.exposure(&obstacle, tp);
        exposure.add(&self.late_shutdown(&obstacle.causes));
        exposure.add(&flow.bad_handover(&obstacle).unwrap_or_default());
        if let Some(waits) = flow.waits().filter(|_| !is_starting) {
            exposure = exposure.among(&waits.all[0].1.causes);
        }
        exposure.add(&self.recent_reset(&obstacle));
        exposure.add(&self.slow_successor(&obstacle, tp, flow).unwrap_or_default());
        exposure.add(&self.late_record(&obstacle, flow).unwrap_or_default());
        obstacle.blaming(&exposure)
    }

    /// Returns what made a broker with a slow disk the leader. As a follower, it only delays producers with `acks=all`.
    fn slow_successor(&self, obstacle: &Obstacle, tp: &TopicPartition, flow: &Flow) -> Option<Causes> {
        let Reason::Slow { part: SlowPart::Disk, host } = obstacle.reason else { return None };
        self.world.producer_on(flow.process?).filter(|producer| producer.config().acks != -1)?;

        let former = self.origins.former_leader(tp, self.origin(Origin::SlowDisk(host)).latest()?)?;
        let has_taken_over = self.leader(tp) == Some(host) && self.world.host_of_node(former) != Some(host);
        has_taken_over.then(|| self.origin(Origin::Leader(tp.clone())))
    }

    /// Some commands only take effect with the next record. Returns the causes of a stall that has just held that record
    /// up for so long that the effect would have been over by now.
    fn late_record(&self, obstacle: &Obstacle, flow: &Flow) -> Option<Causes> {
        let effect = match obstacle.reason {
            Reason::BusyMember { timeout, .. } => timeout,
            Reason::Processing { .. } | Reason::InjectedFault { .. } => MAX_BRIEF_WAIT,
            _ => return None,
        };

        let (start, end, causes) = flow.last_stall.as_ref().filter(|_| flow.waits().is_none())?;
        let delay = end.since(obstacle.causes.latest()?.max(*start));
        (delay > effect && self.now.since(*end) <= MAX_BRIEF_WAIT).then(|| causes.clone())
    }

    /// Returns what held up a shutdown that is among these causes, if that shutdown is only taking effect now.
    fn late_shutdown(&self, causes: &Causes) -> Causes {
        let holdup = |host: HostId| {
            let is_now = self.is_stopping(host) || self.now.since(self.world.host(host).state_since) <= MAX_BRIEF_WAIT;
            let stop = is_now.then(|| self.why_stopped(host)).filter(|stop| stop.overlaps(causes))?;
            Some(self.origin(Origin::LateShutdown(host))).filter(|holdup| holdup.overlaps(&stop))
        };
        let brokers = self.world.brokers().take_while(|_| !causes.is_empty());
        brokers.filter_map(|(host, _)| holdup(host)).collect()
    }

    /// Returns why a broker is a follower, if a reassignment that is still in progress has added it.
    pub(super) fn why_adding(&self, tp: &TopicPartition, follower: i32) -> Causes {
        let added = self.origins.is_moving(tp).then(|| self.origin(Origin::Replica(tp.clone(), follower)));
        let added = added.unwrap_or_default().among(&self.origin(Origin::Reassignment(tp.clone())));
        if added.is_empty() { added } else { Causes::from_iter([added, self.late_reassignment(tp, &[follower])]) }
    }

    /// Returns what held up a reassignment that is only finishing now. It needed a controller and each of its new replicas.
    pub(super) fn late_reassignment(&self, tp: &TopicPartition, replicas: &[i32]) -> Causes {
        let started_at = self.origin(Origin::Reassignment(tp.clone())).latest().unwrap_or(self.now);
        let is_late = |back_at: SimTime| back_at.since(started_at) > MAX_BRIEF_WAIT;

        let added = replicas.iter().filter(|id| !self.origin(Origin::Replica(tp.clone(), **id)).is_empty());
        let hosts = added.filter_map(|id| self.world.host_of_node(*id));
        let outages = hosts.filter(|host| is_late(self.world.host(*host).state_since));

        let cluster = self.world.split_partition(tp).0 as usize;
        let failover =
            is_late(self.origins.controller_since[cluster]).then(|| self.origin(Origin::Controller(cluster)));
        outages.map(|host| self.why_stopped(host)).chain(failover).collect()
    }

    /// If a partition was only exposed to an obstacle later, neither command could stall it without the other.
    pub(super) fn only_if_exposed(&self, obstacle: Obstacle, tp: &TopicPartition) -> Obstacle {
        let mut exposure = self.exposure(&obstacle, tp);
        exposure.remove(&obstacle.causes);
        if exposure.is_empty() {
            return obstacle;
        }

        // Whatever is hidden behind the obstacle needs that exposure too.
        let blocked_anyway_until = obstacle.blocked_anyway_until.filter(|_| !obstacle.aggravating.is_empty());
        Obstacle { blocked_anyway_until, ..obstacle.blaming(&exposure).only_aggravating() }
    }

    /// Returns whether a broker that an obstacle doesn't involve led a partition when that obstacle appeared.
    pub(super) fn was_led_elsewhere(&self, tp: &TopicPartition, obstacle: &Obstacle) -> bool {
        self.replaced_leader(tp, obstacle).is_some_and(|former| !obstacle.reason.involves(former))
    }

    /// Returns the broker that led a partition when an obstacle appeared, if it has been replaced since.
    pub(super) fn replaced_leader(&self, tp: &TopicPartition, obstacle: &Obstacle) -> Option<HostId> {
        self.world.host_of_node(self.origins.former_leader(tp, obstacle.causes.latest()?)?)
    }

    /// Returns whether something is only on a partition's path because of the failover that led to an obstacle.
    pub(super) fn is_exposed_by(&self, hidden: &Obstacle, obstacle: &Obstacle, tp: &TopicPartition) -> bool {
        let mut exposure = self.exposure(hidden, tp);
        if !hidden.is_slow() {
            exposure.remove(&hidden.causes);
        }
        exposure.overlaps(&obstacle.causes)
    }

    fn exposure(&self, obstacle: &Obstacle, tp: &TopicPartition) -> Causes {
        let is_bad_link = matches!(
            obstacle.reason,
            Reason::Cut { .. } | Reason::LaggingFollower { .. } | Reason::Slow { part: SlowPart::Link(_), .. }
        );

        // A partition's roles don't affect its coordinator, but the coordinator can move to a slow broker or a bad link.
        let (tp, neighbor) = match obstacle.via.as_ref() {
            Some(other) if other.topic != tp.topic && (obstacle.is_slow() || is_bad_link) => (other, None),
            Some(other) if other.topic != tp.topic => return Causes::default(),
            neighbor => (tp, neighbor),
        };
        let Some(failed_at) = obstacle.causes.latest() else { return Causes::default() };
        let Some(registration) = self.registration(tp) else { return Causes::default() };
        let is_involved = |id: i32| self.world.host_of_node(id).is_some_and(|host| obstacle.reason.involves(host));

        // A delay comes and goes wherever the leader is, so an election only explains the stall that follows it. But
        // a bad link is only in the way while the leader is at one of its ends.
        let former = self.origins.former_leader(tp, failed_at);
        let has_moved_to_link = is_bad_link && self.was_led_elsewhere(tp, obstacle);
        let is_lasting = obstacle.is_certain || has_moved_to_link;
        let earliest = if is_lasting { failed_at } else { failed_at.max(self.now - MAX_BRIEF_WAIT) };

        // An election can choose the faulty broker, or make two partitions share a producer's connection.
        let mut causes = Causes::default();
        let was_exposed = obstacle.is_certain && former == Some(registration.leader);
        if neighbor.is_some() || is_involved(registration.leader) && !was_exposed {
            let has_moved = |tp: &&TopicPartition| self.origins.moved_at.get(*tp).is_some_and(|at| *at >= earliest);
            let moved = [tp].into_iter().chain(neighbor).filter(has_moved);
            causes = moved.map(|tp| self.origin(Origin::Leader(tp.clone()))).collect();
        }

        // A reassignment can give that broker a replica of the partition that's in the way.
        let blocked = neighbor.unwrap_or(tp);
        for id in self.registration(blocked).into_iter().flat_map(|it| &it.replicas).filter(|id| is_involved(**id)) {
            let reassignment = self.origin(Origin::Replica(blocked.clone(), *id));
            if obstacle.causes.iter().any(|fault| reassignment.latest() >= Some(fault.at)) {
                causes.add(&reassignment);
            }
        }
        causes
    }

    /// Returns the reset that has just broken a connection on a slow link. Reconnecting takes several round trips.
    fn recent_reset(&self, obstacle: &Obstacle) -> Causes {
        let Reason::Slow { part: SlowPart::Link(other), host } = obstacle.reason else { return Causes::default() };
        let reset = self.origin(Origin::reset(host, other));
        let earliest = obstacle.causes.latest().max(Some(self.now - MAX_BRIEF_WAIT));
        if reset.latest() >= earliest { reset } else { Causes::default() }
    }
}

//! Follows a coordinator's wait for one member of a group: for its session, its next heartbeat, or its join.

use super::client_waits::Caller;
use super::flow::RECOVERY_TIME;
use super::group_waits::Readers;
use super::inquiry::{Inquiry, any_of};
use super::obstacle::{GroupKind, Obstacle, Reason, last_of};
use super::origins::{Causes, Origin};
use super::{MAX_BRIEF_WAIT, Member};
use crate::base::{HostId, SimDuration, SimTime};
use crate::client::waits::Activity;
use crate::client::{Consumer, GroupProtocol, WaitingReads};
use crate::sim::{GroupInfo, MemberInfo};

/// On a healthy network, a request gets its response within this time.
const MAX_ROUND_TRIP: SimDuration = SimDuration::from_millis(500);

impl Inquiry<'_> {
    /// Returns what keeps a member from taking its next step in a rebalance.
    pub(super) fn member_obstacle(
        &self,
        readers: &Readers<'_>,
        info: &GroupInfo,
        member: &MemberInfo,
    ) -> Option<Obstacle> {
        let Some((host, consumer)) = readers.consumer_of(member) else {
            return Some(Obstacle::certain(Reason::MissingMember { member: member.client.clone() }, Causes::default()));
        };

        // A classic member of a consumer group keeps its own timeouts.
        let protocol = match readers.kind(info) {
            GroupKind::Consumer if consumer.config().group_protocol == GroupProtocol::Classic => GroupKind::Classic,
            kind => kind,
        };
        let waiting = WaitingReads(consumer);
        let offsets = self.offsets_partition(readers.group?);
        let session = |causes: Causes| {
            // A coordinator doesn't know how much of a session had passed before it took over.
            let is_decisive = |moved_at: &SimTime| {
                let is_unrenewed = member.session.is_some_and(|it| it.since.since(*moved_at) <= RECOVERY_TIME);
                is_unrenewed || Some(*moved_at) >= causes.latest()
            };
            let failover = offsets.clone().filter(|tp| self.origins.moved_at.get(tp).is_some_and(is_decisive));
            let moved = failover.map(|tp| self.origin(Origin::Leader(tp))).unwrap_or_default();
            let is_restarted = member.session.is_some_and(|session| moved.latest() < Some(session.since));
            let is_own = causes.is_empty() || moved.overlaps(&causes);
            let moved = if is_restarted && !is_own { moved } else { Causes::default() };

            let timeout = member.session.map_or(SimDuration::ZERO, |it| it.until.since(it.since));
            let reason = Reason::MemberSession {
                member: consumer.name().into(),
                host: Some(host),
                timeout,
                protocol,
                is_static: member.instance.is_some(),
                is_restarted: !moved.is_empty(),
            };

            // Without that failover, a consumer that closed would have left the group instead.
            let has_exited = !self.world.is_running(host) || waiting.member_id() != &*member.id;
            let has_crashed = self.origin(Origin::Crash(host)).latest() >= causes.latest();
            let has_closed = has_exited && !has_crashed && !self.stays_member(host, consumer);
            let first_deadline = causes.latest().filter(|_| !moved.is_empty() && !has_closed).map(|at| at + timeout);
            let obstacle = Obstacle::certain(reason, causes).until(member.session.map(|it| it.until));
            obstacle.prolonged_by(&moved).blocked_anyway_until(first_deadline)
        };

        // A static member's new process takes the old one's place. Any other has to wait for the old session to expire.
        let is_leaving = consumer.is_closing() && self.world.is_working(host) && waiting.member_id().is_empty();
        let is_replaced = waiting.member_id() != &*member.id && !is_leaving;
        if is_replaced && self.world.is_working(host) && member.instance.is_some() {
            let joining = self.joining_obstacle(host, consumer);
            if !waiting.is_stuck() || readers.consumers.len() == 1 {
                return Some(joining);
            }

            // It kept sending heartbeats until its poll timed out, and it won't be back in time.
            let expiry = waiting.poll_deadline().zip(member.session).map(|(at, session)| at + session.span());
            return Some(session(joining.causes).blocked_anyway_until(expiry));
        }
        let exit = self.origin(Origin::Abandoned(member.id.clone()));
        if is_replaced && member.instance.is_none() && !exit.is_empty() {
            // Without that exit, a later one would have left this member behind.
            return Some(session(exit).also_blaming(&self.origin(Origin::LaterExits(member.id.clone()))));
        }
        let abandoned = is_replaced.then(|| self.origin(Origin::Membership(host)));
        let abandoned = abandoned.or(Some(exit).filter(|exit| !exit.is_empty()));
        let coordinator = offsets.as_ref().and_then(|tp| self.leader(tp));
        match (any_of([self.outage(host), abandoned]), coordinator.and_then(|it| self.cut(host, it))) {
            (Some(causes), cut) => {
                // A cut only outlasts a session if the coordinator isn't about to be replaced.
                let cut = cut.filter(|_| coordinator.is_some_and(|it| self.silence(it).is_none()));
                return Some(session(causes).also_blaming(&cut.unwrap_or_default()));
            }
            (None, Some(cut)) => return Some(session(cut)),
            (None, None) => {}
        }

        // The coordinator stores a new member before it responds to its join.
        let is_joining = protocol == GroupKind::Consumer && consumer.membership().is_none_or(|(_, epoch)| epoch == 0);
        let path = self.coordinator_path(host, consumer, is_joining);
        let is_path_clear = path.as_ref().is_none_or(|it| it.reason.is_brief());
        if let Some(path) = path.filter(|it| it.is_certain) {
            let expires_first = path.until.zip(member.session).is_some_and(|(until, it)| it.until < until);
            return Some(match expires_first {
                true => session(path.causes),
                // A consumer that isn't closing keeps reading while it waits for its coordinator.
                false if consumer.is_closing() => path.only_aggravating().blaming(&self.why_stopped(host)),
                false => path,
            });
        }

        // A rejected heartbeat doesn't restart the session, so a member that can't get past its join looks silent.
        let silence = member.session.filter(|it| self.now.since(it.since) > MAX_ROUND_TRIP);
        if let Some(session) = silence.filter(|_| is_joining && is_path_clear && !consumer.is_closing()) {
            let reason = Reason::FencedJoin { member: host, timeout: session.span() };
            let obstacle = Obstacle::certain(reason, self.origin(Origin::Membership(host)));
            return Some(obstacle.blaming(&readers.rebalance_causes).until(session.until));
        }

        // A member that will be done before its next heartbeat isn't holding anything up. A share consumer never is.
        let heartbeat_at = waiting.next_heartbeat().map(|(due, _)| due).filter(|_| !waiting.knows_of_rebalance());
        let is_in_the_way = |activity: &Activity| match activity {
            Activity::Processing { until } => !consumer.is_share() && heartbeat_at.is_none_or(|due| due < *until),
            _ => true,
        };
        match waiting.activity(self.now).filter(is_in_the_way) {
            Some(activity @ (Activity::Processing { until } | Activity::OtherWork { until })) => {
                let causes = self.activity_obstacle(host, consumer, activity).causes;
                let reason = Reason::BusyMember { member: host, timeout: consumer.config().max_poll_interval };
                Some(Obstacle::certain(reason, causes).until(waiting.poll_deadline().map(|at| at.min(until))))
            }
            Some(activity) => Some(self.activity_obstacle(host, consumer, activity)),
            None if consumer.is_rebalancing() => {
                last_of([self.coordinator_path(host, consumer, true), self.assignor_obstacle(host, consumer)])
            }
            None => {
                let (due, interval) = waiting.next_heartbeat()?;
                let reason = Reason::NextHeartbeat { member: host, interval, protocol };
                let is_sent = waiting.has_heartbeat_in_flight();

                // A partition can wait for a member that only joined during this rebalance.
                let newcomer = self.why_joining(host);
                let heartbeat = (due > self.now && !is_sent)
                    .then(|| Obstacle::certain(reason, Causes::default()).prolonged_by(&newcomer).until(due));

                // If the coordinator computes the assignment, it stores that before it responds.
                heartbeat.or_else(|| self.coordinator_path(host, consumer, is_sent && protocol != GroupKind::Classic))
            }
        }
    }

    /// Returns what has stopped a consumer without ending its session, and the member that has that session.
    pub(super) fn absence<'r>(
        &self,
        readers: &'r Readers<'_>,
        (host, consumer): (HostId, &Consumer),
    ) -> Option<(Causes, Option<&'r Member>)> {
        let mut members = readers.members.iter().filter(|member| member.host == Some(host));
        if let Some(outage) = self.outage(host) {
            return self.stays_member(host, consumer).then(|| (outage, members.next()));
        }

        // After a restart, a static member replaces the old one, and a share consumer can read next to it.
        let has_to_wait = consumer.config().group_instance_id.is_none() && !consumer.is_share();
        let crash = has_to_wait.then(|| self.origin(Origin::Crash(host)))?;
        let abandoned = members.find(|member| self.origin(Origin::Abandoned(member.id.clone())).overlaps(&crash))?;
        Some((crash, Some(abandoned)))
    }

    /// Returns whether a consumer that has stopped did so without asking to leave its group.
    fn stays_member(&self, host: HostId, consumer: &Consumer) -> bool {
        consumer.config().group_instance_id.is_some() || self.world.is_paused(host) || self.world.host(host).has_crashed
    }

    /// Returns what is holding up the metadata that a group's leader needs for the assignment.
    fn assignor_obstacle(&self, host: HostId, consumer: &Consumer) -> Option<Obstacle> {
        let waiting = WaitingReads(consumer);
        let lookup = waiting.is_about_to_assign().then(|| waiting.metadata_source())??;
        let caller = Caller { host, config: &consumer.config().common, lookup: Some(lookup) };
        let slow = || self.slowness(host, self.world.host_of_node(lookup.broker)?);
        self.hang(caller, lookup).or_else(slow).map(Obstacle::only_aggravating)
    }

    /// Returns what keeps a consumer that isn't a member from joining.
    pub(super) fn joining_obstacle(&self, host: HostId, consumer: &Consumer) -> Obstacle {
        let activity = WaitingReads(consumer).activity(self.now).map(|it| self.activity_obstacle(host, consumer, it));

        // The coordinator stores a static member's new ID before it responds.
        let is_static = consumer.config().group_instance_id.is_some();
        let obstacle = last_of([activity, self.coordinator_path(host, consumer, is_static)]);
        let rejoining = || Obstacle::possible(Reason::Rejoining, Causes::default());
        let obstacle = obstacle.unwrap_or_else(rejoining);

        // A coordinator's outage is also among the member's troubles, but it still needs something else to stall anyone.
        let mut troubles = self.origin(Origin::Membership(host));
        troubles.remove(&obstacle.aggravating);
        obstacle.blaming(&troubles)
    }

    /// Returns the command that started or restarted a consumer, until its group has settled.
    pub(super) fn why_joining(&self, host: HostId) -> Causes {
        let causes = self.origin(Origin::Membership(host));
        causes.iter().filter(|action| action.host == Some(host)).cloned().map(Causes::of).collect()
    }

    /// Returns what has delayed the join of a consumer that a command started or restarted.
    pub(super) fn join_delays(&self, host: HostId) -> Causes {
        let (mut causes, started) = (self.origin(Origin::Membership(host)), self.why_joining(host));
        causes.remove(&started);
        if started.is_empty() { Causes::default() } else { causes }
    }

    /// Returns what has kept a consumer's heartbeats from its coordinator, or has made it leave.
    pub(super) fn membership_trouble(&self, host: HostId, consumer: &Consumer) -> Option<Obstacle> {
        // However long its last records take, a consumer that was told to close leaves because of that.
        let is_finishing = WaitingReads(consumer).is_finishing() && !WaitingReads(consumer).is_stuck();
        let activity = if is_finishing { Some(Activity::Closing) } else { WaitingReads(consumer).activity(self.now) };
        let activity = activity.map(|it| self.activity_obstacle(host, consumer, it));
        let own = activity.filter(|it| !matches!(it.reason, Reason::Listener { .. }) && !it.causes.is_empty());

        // A closing consumer leaves its group even if its last fetch hangs.
        let own = own.map(|it| match it.reason.is_clients_own() && it.via.is_none() {
            true => Obstacle { causes: self.why_stopped(host), ..it },
            false => it,
        });

        // A stuck consumer is going to leave, whether or not it can reach its coordinator.
        let can_stay = own.is_none() || !WaitingReads(consumer).is_stuck();
        let path = || self.coordinator_path(host, consumer, false).filter(|it| can_stay && !it.causes.is_empty());
        let told = if consumer.is_closing() { self.why_stopped(host) } else { Causes::default() };
        self.stopped_member(host).or_else(|| Some(last_of([own, path()])?.blaming(&told)))
    }

    pub(super) fn stopped_member(&self, host: HostId) -> Option<Obstacle> {
        Some(Obstacle::certain(Reason::Down { client: host }, self.outage(host)?))
    }

    /// If something has kept a new consumer from joining for long, it shares the blame for the rebalance that follows.
    pub(super) fn delayed_join(&self, host: HostId, consumer: &Consumer) -> Option<Obstacle> {
        let started = self.origin(Origin::Membership(host));
        let is_late = self.now.since(self.world.host(host).state_since) > MAX_BRIEF_WAIT;
        if started.is_empty() || !is_late || WaitingReads(consumer).is_stuck() {
            return None;
        }

        let path = self.coordinator_path(host, consumer, true).filter(|it| it.is_certain && !it.reason.is_brief())?;
        Some(path.blaming(&started))
    }
}

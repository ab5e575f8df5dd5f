//! Follows a group's wait for a partition: to the member that has it, or through the coordinator to the members that it
//! waits for.

use super::Member;
use super::flow::RECOVERY_TIME;
use super::inquiry::Inquiry;
use super::obstacle::{GroupKind, Obstacle, Reason, last_of};
use super::origins::{Causes, Origin};
use super::roster::is_steady;
use crate::base::{HostId, SimDuration, TopicPartition};
use crate::client::waits::{Activity, ClientWait};
use crate::client::{Consumer, Producer, WaitingReads, WaitingWrites};
use crate::sim::{GroupInfo, MemberInfo};
use std::cell::OnceCell;

/// The consumers that read some partitions together: a group, or one consumer that assigns its own partitions.
pub(super) struct Readers<'a> {
    /// The group that assigns the partitions.
    pub(super) group: Option<&'a str>,
    /// Including those that have exited. It's empty if they aren't simulated consumers.
    pub(super) consumers: Vec<(HostId, &'a Consumer)>,
    /// The group's members, as of the last time that it had a coordinator.
    pub(super) members: Vec<Member>,
    /// What started the rebalance that is moving the partition in question.
    pub(super) rebalance_causes: Causes,
    /// Those of these causes that have only made the rebalance later.
    pub(super) rebalance_delays: Causes,
    /// The group as its coordinator has it.
    pub(super) info: OnceCell<Option<GroupInfo>>,
}

impl<'a> Readers<'a> {
    pub(super) fn info(&self, inquiry: &Inquiry<'_>) -> Option<&GroupInfo> {
        let on_fenced = |group| inquiry.world.group_on(inquiry.fenced_coordinator(group)?, group);
        self.info.get_or_init(|| inquiry.world.group(self.group?).or_else(|| on_fenced(self.group?))).as_ref()
    }

    /// Returns the consumer that joined as this member. Its process may have been replaced since.
    pub(super) fn consumer_of(&self, member: &MemberInfo) -> Option<(HostId, &'a Consumer)> {
        let find = |is_match: &dyn Fn(&Consumer) -> bool| self.consumers.iter().copied().find(|(_, it)| is_match(it));
        let has_instance = |it: &Consumer| {
            member.instance.is_some() && it.config().group_instance_id.as_deref() == member.instance.as_deref()
        };

        // If two consumers share an instance ID, an unclaimed member belongs to the one that is still joining.
        find(&|it| WaitingReads(it).member_id() == &*member.id)
            .or_else(|| find(&|it| has_instance(it) && WaitingReads(it).member_id().is_empty()))
            .or_else(|| find(&has_instance))
            .or_else(|| find(&|it| it.config().common.client_id.as_deref().unwrap_or(it.name()) == &*member.client))
    }

    fn reads_committed(&self) -> bool {
        self.consumers.iter().any(|(_, consumer)| consumer.reads_committed())
    }

    pub(super) fn kind(&self, info: &GroupInfo) -> GroupKind {
        match self.consumers.first() {
            Some((_, consumer)) if consumer.is_share() => GroupKind::Share,
            _ if info.is_of_consumers => GroupKind::Consumer,
            _ => GroupKind::Classic,
        }
    }
}

/// How far the readers have come in a partition.
#[derive(Clone, Copy)]
pub(super) struct Progress {
    pub(super) next_offset: i64,
    /// Whether a producer is writing to the topic steadily, so there would be more to read.
    pub(super) has_traffic: bool,
}

impl Inquiry<'_> {
    /// Returns the furthest position in a partition, if the readers use `read_committed`.
    pub(super) fn committed_position(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<i64> {
        let working =
            readers.consumers.iter().filter(|(host, it)| it.reads_committed() && self.world.is_working(*host));
        working.filter_map(|(_, it)| it.position(&self.world.split_partition(tp).1)).max()
    }

    /// Returns what keeps some readers from getting a partition's next record.
    pub(super) fn read_obstacle(
        &self,
        readers: &Readers<'_>,
        tp: &TopicPartition,
        progress: Progress,
    ) -> Option<Obstacle> {
        let local = self.world.split_partition(tp).1;
        let share_state = self.share_state_obstacle(readers, tp);
        let in_partition = self.read_leader_obstacle(tp).or_else(|| {
            let transaction = readers.reads_committed().then(|| self.transaction_obstacle(tp, progress.next_offset));

            // A leader keeps delivering until too much of a share group's progress is unsaved.
            let share_state = share_state.clone().map(|it| Obstacle { is_certain: false, ..it });
            last_of([self.high_watermark_obstacle(tp, progress), transaction.flatten(), share_state])
        });
        if readers.consumers.is_empty() {
            return last_of([
                in_partition,
                self.silent_owner(readers, tp).or_else(|| self.visible_rebalance(readers, tp)),
            ]);
        }

        // A rebalance only takes a moment, so it adds nothing to a fault that blocks both the coordinator and the partition.
        let followers = || if progress.has_traffic { self.isr_outages(tp) } else { Causes::default() };
        let is_shared =
            |faults: &Causes, blocked: &Obstacle| faults.overlaps(&blocked.causes) || faults.overlaps(&followers());
        let absorb = |obstacle: Obstacle| match &in_partition {
            Some(blocked) if obstacle.via.is_some() && is_shared(&obstacle.aggravating, blocked) => {
                Obstacle { aggravating: obstacle.causes.clone(), ..obstacle }
            }
            _ => obstacle,
        };

        // One owner that can read is enough, even if the group has already given up on it.
        let is_out = |consumer: &Consumer| WaitingReads(consumer).is_stuck() && consumer.membership().is_none();
        let working = readers.consumers.iter().filter(|(host, it)| self.world.is_working(*host) && !is_out(it));
        let owners = working.filter_map(|(host, it)| Some((*host, *it, WaitingReads(it).partition(&local, self.now)?)));
        let mut blocked = Vec::new();
        for (host, consumer, wait) in owners {
            if wait == ClientWait::Nothing {
                return None;
            }
            let mut own = self.owner_obstacle(readers, (host, consumer), &wait, tp).map(absorb);
            if wait == ClientWait::Application(Activity::Paused) {
                // It isn't asking for the partition, so nothing else can be in its way.
                return own;
            }
            if wait == ClientWait::Application(Activity::Closing) {
                // A share consumer waits for its last acknowledgments, like the members that stay.
                let acknowledgment = share_state.clone().map(|it| Obstacle { is_certain: true, ..it });
                own = acknowledgment.or(own.map(|it| self.closing_obstacle(it, host, tp)));
            }

            // A broker holds acknowledgments until they're saved, and any news of a new leader waits behind them.
            if let Some(finding) = own.as_mut().filter(|it| matches!(it.reason, Reason::FindingLeader { .. }))
                && let Some(saving) = share_state
                    .clone()
                    .or_else(|| Some(self.held_share_request(readers, consumer, &wait, tp)?.blaming(&finding.causes)))
            {
                *finding = Obstacle { is_certain: true, ..saving };
            }

            let obstacle = self.with_partition(in_partition.clone(), own, host, tp)?;
            if !obstacle.is_certain {
                return Some(self.with_hidden(obstacle, share_state, readers, tp, progress));
            }
            blocked.push(obstacle);
        }

        let is_blocked = in_partition.as_ref().is_some_and(|it| it.is_certain);
        let blocked = blocked.into_iter().reduce(Obstacle::or);
        let obstacle = blocked
            .map(|it| if is_blocked { it } else { self.with_stopped_owners(it, readers, tp) })
            .or_else(|| {
                let unowned = self.assignment_obstacle(readers, tp, progress);
                let unowned = unowned.filter(|it| !(is_blocked && it.reason.is_clients_own() && it.via.is_none()));

                // A fenced leader would have kept serving the previous owner, but a new owner can't find that broker.
                let would_serve = |broker| {
                    self.is_unaware(broker, tp)
                        && readers.consumers.iter().all(|(host, _)| self.cut(*host, broker).is_none())
                };
                let in_partition = in_partition.clone().map(|it| match it.reason {
                    Reason::CutFromController { broker } if self.leader(tp).is_none() && would_serve(broker) => {
                        it.only_aggravating().blaming(&readers.rebalance_causes)
                    }
                    _ => it,
                });
                Some(self.with_absent_members(last_of([in_partition, unowned.map(absorb)])?, readers))
            })?;

        Some(self.with_hidden(obstacle, share_state, readers, tp, progress))
    }

    /// Adds what the readers would be waiting for if they were caught up.
    fn with_hidden(
        &self,
        obstacle: Obstacle,
        share_state: Option<Obstacle>,
        readers: &Readers<'_>,
        tp: &TopicPartition,
        progress: Progress,
    ) -> Obstacle {
        let is_saving = share_state.as_ref().is_some_and(|it| it.is_certain && it.reason == obstacle.reason);
        if !obstacle.is_certain && !is_saving {
            return obstacle;
        }

        let caught_up = Progress { next_offset: i64::MAX, ..progress };
        let hidden = [self.high_watermark_obstacle(tp, caught_up), share_state].into_iter().flatten();
        let obstacle = hidden.fold(obstacle, |obstacle, hidden| match hidden.reason == obstacle.reason {
            true => obstacle.also_blaming(&hidden.redundant),
            false if self.is_exposed_by(&hidden, &obstacle, tp) => obstacle,
            false => obstacle.hiding(&hidden),
        });

        let followers = progress.has_traffic.then(|| self.isr_outages(tp));
        let transactions = readers.reads_committed().then(|| self.open_transactions(tp));
        obstacle.also_blaming(&followers.into_iter().chain(transactions).collect())
    }

    /// A consumer's last fetch from a partition's leader would be hanging even if it weren't closing.
    fn closing_obstacle(&self, mut obstacle: Obstacle, host: HostId, tp: &TopicPartition) -> Obstacle {
        let failure = self.leader_obstacle(tp).map_or_else(|| self.origin(Origin::Leader(tp.clone())), |it| it.causes);
        let is_own_fetch = self.leader(tp).is_some_and(|leader| obstacle.reason.involves(leader));
        if obstacle.reason.is_clients_own() && (is_own_fetch || obstacle.causes.overlaps(&failure)) {
            obstacle.causes.remove(&self.why_stopped(host));
            obstacle.aggravating = Causes::default();
        }
        obstacle
    }

    /// Adds any member that caused this rebalance by stopping without leaving the group. Its session keeps the others
    /// from taking over, even once the group has a coordinator again.
    fn with_absent_members(&self, mut obstacle: Obstacle, readers: &Readers<'_>) -> Obstacle {
        for (host, consumer) in &readers.consumers {
            let absence = self.absence(readers, (*host, consumer));
            let Some((causes, member)) = absence.filter(|(it, _)| it.overlaps(&readers.rebalance_causes)) else {
                continue;
            };

            let expiry = causes.latest().zip(member).map(|(at, member)| at + member.session_timeout);
            let is_handover =
                obstacle.via.is_some() || obstacle.sufficient_causes() == causes && !obstacle.aggravating.is_empty();
            obstacle = obstacle.also_blaming(&causes).blocked_anyway_until(expiry.filter(|_| is_handover));
        }
        obstacle
    }

    /// Any owner in a share group could read, so whatever has stopped the others shares the blame, unless a failover
    /// would have blocked them anyway.
    fn with_stopped_owners(&self, obstacle: Obstacle, readers: &Readers<'_>, tp: &TopicPartition) -> Obstacle {
        let has_stopped = readers.consumers.iter().any(|(host, it)| it.is_share() && !self.world.is_working(*host));
        if !has_stopped || obstacle.causes.overlaps(&self.origin(Origin::Leader(tp.clone()))) {
            return obstacle;
        }

        let members = readers.info(self).into_iter().flat_map(|info| &info.members);
        let owners = members.filter(|member| member.assigned.contains(tp));
        obstacle.blaming(&owners.filter_map(|member| self.outage(readers.consumer_of(member)?.0)).collect())
    }

    /// Returns the commands that have left a transaction open in a partition, or are about to.
    fn open_transactions(&self, tp: &TopicPartition) -> Causes {
        let local = self.world.split_partition(tp).1;
        let is_writing =
            |it: &Producer| it.config().transactional_id.is_some() && WaitingWrites(it).oldest_in(&local).is_some();
        let writers = self.world.producers().filter(|(_, producer)| is_writing(producer));
        let open = self.transaction_obstacle(tp, i64::MAX).map(|obstacle| obstacle.causes);
        writers.map(|(host, _)| self.origin(Origin::Application(host))).chain(open).collect()
    }

    /// Returns what keeps records from being committed, if the readers have read all that are.
    fn high_watermark_obstacle(&self, tp: &TopicPartition, progress: Progress) -> Option<Obstacle> {
        let log = self.world.replica(self.registration(tp)?.leader, tp)?;
        let has_uncommitted = log.log_end_offset() > log.high_watermark();
        let obstacle = self.replication_obstacle(tp).filter(|_| progress.next_offset >= log.high_watermark())?;

        // If the leader is below the minimum ISR, or no producer can reach it, there may be nothing to read.
        let accepts_writes = !matches!(obstacle.reason, Reason::BelowMinIsr { .. });
        let expects_records = || progress.has_traffic && accepts_writes && !self.is_cut_from_producers(tp);
        let obstacle = (has_uncommitted || expects_records()).then_some(obstacle)?;
        Some(self.steady_producers(tp).fold(obstacle, |it, producer| self.behind_neighbor(it, producer, tp)))
    }

    /// Returns the producers that keep writing to a partition's topic.
    pub(super) fn steady_producers(&self, tp: &TopicPartition) -> impl Iterator<Item = (HostId, &Producer)> {
        let (cluster, topic) = self.world.split_name(&tp.topic);
        let steady = self.world.producers().filter(|(_, producer)| is_steady(producer));
        steady.filter(move |(host, producer)| producer.topic() == topic && self.world.cluster_of(*host) == cluster)
    }

    fn is_cut_from_producers(&self, tp: &TopicPartition) -> bool {
        let mut steady = self.steady_producers(tp).peekable();
        let is_cut = |host| self.leader(tp).is_some_and(|leader| self.cut(host, leader).is_some());
        steady.peek().is_some() && steady.all(|(host, _)| is_cut(host))
    }

    fn owner_obstacle(
        &self,
        readers: &Readers<'_>,
        (host, consumer): (HostId, &Consumer),
        wait: &ClientWait,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        let own = match wait {
            // A commit between two polls is a small part of working through the records.
            ClientWait::Coordinator if WaitingReads(consumer).is_committing() => {
                let processing = self.activity_obstacle(host, consumer, Activity::Processing { until: self.now });
                let path = self.coordinator_path(host, consumer, true).filter(|it| !it.reason.is_brief());
                path.or(Some(processing.until(None)))
            }
            ClientWait::Rebalance | ClientWait::Coordinator => {
                let rejoining = Obstacle::possible(Reason::Rejoining, Causes::default());
                let path = last_of([self.coordinator_path(host, consumer, true), Some(rejoining)]);
                path.map(|it| if *wait == ClientWait::Rebalance { it.blaming(&readers.rebalance_causes) } else { it })
            }
            ClientWait::Application(Activity::Listener { .. }) => {
                self.fetch_obstacle(host, consumer, wait, tp).map(|it| it.blaming(&readers.rebalance_causes))
            }
            ClientWait::Application(_) => self.fetch_obstacle(host, consumer, wait, tp),
            _ => last_of([
                self.fetch_obstacle(host, consumer, wait, tp),
                self.validation_obstacle(readers, (host, consumer), tp),
            ]),
        }?;

        // If the owner is about to lose its membership, another member takes over then.
        let has_successor = readers.consumers.iter().any(|(other, _)| *other != host && self.world.is_working(*other));
        let member = readers.info(self).filter(|_| own.is_certain && has_successor).and_then(|info| {
            let member = info.members.iter().find(|it| &*it.id == WaitingReads(consumer).member_id())?;
            self.member_obstacle(readers, info, member)
        });
        let is_sooner = |it: &Obstacle| it.until.is_some_and(|until| own.until.is_none_or(|own| until < own));
        let is_removal = |it: &Obstacle| matches!(it.reason, Reason::MemberSession { .. } | Reason::BusyMember { .. });
        Some(match member.filter(|it| is_removal(it) && is_sooner(it)) {
            // If another fault blocks its heartbeats, that only shortens the wait.
            Some(removal) if !own.causes.is_empty() && !removal.causes.overlaps(&own.causes) => {
                Obstacle { causes: own.causes, aggravating: own.aggravating, ..removal }
            }
            Some(removal) => removal.blaming(&own.causes),
            None if has_successor => self.blocked_handover((host, consumer), readers, &own).unwrap_or(own),
            None => own,
        })
    }

    /// After a leader change, a consumer can't read until it has checked its position, which it only does as a member.
    fn validation_obstacle(
        &self,
        readers: &Readers<'_>,
        (host, consumer): (HostId, &Consumer),
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        if !WaitingReads(consumer).must_join_to_read(&self.world.split_partition(tp).1) {
            return None;
        }

        let rebalance = readers.info(self).and_then(|info| self.rebalance_obstacle(readers, info));
        let rebalance = rebalance.filter(|_| consumer.is_rebalancing()).map(|it| it.blaming(&readers.rebalance_causes));
        let obstacle = last_of([self.coordinator_path(host, consumer, false), rebalance])?;
        let mut moved = self.origin(Origin::Leader(tp.clone()));
        if moved.is_empty() {
            moved = self.why_epoch_changed(tp, &obstacle.causes);
        }
        (!obstacle.reason.is_brief()).then(|| obstacle.only_aggravating().blaming(&moved))
    }

    /// Returns what it takes for a partition that no working consumer has to get one.
    fn assignment_obstacle(&self, readers: &Readers<'_>, tp: &TopicPartition, progress: Progress) -> Option<Obstacle> {
        let working = || readers.consumers.iter().copied().filter(|(host, _)| self.world.is_working(*host));
        if working().next().is_none() {
            // Stopping the consumers of an idle topic is routine, but an exit after an error isn't.
            let obstacle = self.stopped_readers(readers, tp)?;
            let is_certain = progress.has_traffic || obstacle.causes.has_own_action();
            let obstacle = Obstacle { is_certain, ..obstacle };

            // They might not get anywhere even if they were running.
            let cuts = readers.consumers.iter().map(|(host, _)| self.cut(*host, self.leader(tp)?));
            return Some(obstacle.also_blaming(&cuts.collect::<Option<Causes>>().unwrap_or_default()));
        }

        let lost: Option<Vec<Obstacle>> = working()
            .map(|(host, _)| Some(self.bootstrap_obstacle(host)?.prolonged_by(&self.why_joining(host))))
            .collect();
        if let Some(obstacle) = lost.and_then(|lost| lost.into_iter().reduce(Obstacle::and)) {
            return Some(obstacle);
        }

        let local = self.world.split_partition(tp).1;
        let unaware = |(client, consumer): (HostId, &Consumer)| {
            let reason = Reason::MetadataAge { client, age: consumer.config().common.metadata_max_age };
            let obstacle = Obstacle::possible(reason, self.why_added(tp));
            (!WaitingReads(consumer).knows(&local))
                .then(|| obstacle.until(WaitingReads(consumer).next_metadata_refresh()))
        };
        let Some(group) = readers.group else { return working().find_map(unaware) };

        // Whatever else happens, the coordinator has to be able to store the new assignment.
        let storing = self.offsets_obstacle(group, true);
        let storing = storing.filter(|it| it.is_certain || matches!(it.reason, Reason::Slow { .. }));
        let joining = || {
            let paths = working().map(|(host, consumer)| self.joining_obstacle(host, consumer));
            let obstacle = paths.min_by_key(|it| (it.is_certain, it.until, it.blocked_anyway_until))?;

            if obstacle.reason.is_brief() || obstacle.causes.is_empty() {
                return Some(obstacle);
            }

            // Any of the consumers that have stopped since then could have taken over.
            let stopped: Causes = readers.consumers.iter().filter_map(|(host, _)| self.outage(*host)).collect();
            let stopped = stopped.since(&obstacle.causes);

            // But if one of them had the partition, then another consumer's trouble only matters because of that.
            let revoked_by = &readers.rebalance_causes;
            Some(match stopped.overlaps(revoked_by) && !obstacle.causes.overlaps(revoked_by) {
                true => obstacle.only_aggravating().blaming(&stopped),
                false => obstacle.prolonged_by(&stopped),
            })
        };
        let in_group = match readers.info(self).filter(|info| !info.members.is_empty()) {
            None => joining(),
            Some(info) => match self.members_obstacle(readers, info, tp) {
                Some(obstacle) => Some(obstacle),
                None => {
                    let leader = info.members.iter().find(|it| Some(&it.id) == info.leader.as_ref());
                    let is_outside = working().any(|(_, it)| it.membership().is_none());
                    let unassigned = Obstacle::possible(Reason::Unassigned, self.why_unassigned(readers, tp));
                    let idle = leader.and_then(|it| readers.consumer_of(it)).and_then(unaware);
                    match idle {
                        None if is_outside => joining(),
                        idle => return idle.or(Some(unassigned)),
                    }
                }
            },
        };

        let is_unavailable = storing.as_ref().is_some_and(|it| it.is_certain);
        let in_group = in_group.filter(|it| !(is_unavailable && it.reason.is_clients_own()));
        let obstacle = last_of([storing, in_group])?;

        // If every consumer is stuck on a record, it makes no difference what else the group is waiting for.
        let stuck_until = |(host, consumer): &(HostId, &Consumer)| match WaitingReads(consumer).activity(self.now) {
            Some(Activity::Processing { until })
                if self.world.is_working(*host) && WaitingReads(consumer).is_stuck() =>
            {
                Some(until)
            }
            _ => None,
        };
        let obstacle = obstacle.blocked_anyway_until(readers.consumers.iter().map(stuck_until).min().flatten());

        // The partitions of a member that is dead or closing would be stuck without any rebalance. A group's only
        // consumer had all of them, even if it has already left.
        let members = readers.info(self).into_iter().flat_map(|info| &info.members);
        let owners = members.filter(|it| it.assigned.contains(tp)).filter_map(|it| readers.consumer_of(it));
        let mut owners = owners.chain(working().filter(|_| readers.consumers.len() == 1));
        let is_gone = |(host, consumer): (HostId, &Consumer)| match obstacle.reason {
            Reason::MemberSession { host: awaited, .. } => !self.world.is_working(host) || Some(host) == awaited,
            _ => consumer.is_closing(),
        };
        let mut triggers = readers.rebalance_causes.clone();
        triggers.remove(&readers.rebalance_delays);
        let has_started_it =
            |causes: Causes| causes.is_part_of(&readers.rebalance_causes) && causes.overlaps(&triggers);

        let obstacle = match obstacle.causes.is_empty() {
            true => obstacle.blaming(&readers.rebalance_causes),
            false if let Some((host, consumer)) = owners.next().filter(|owner| is_gone(*owner)) => {
                if consumer.is_closing() { self.closing_obstacle(obstacle, host, tp) } else { obstacle }
            }
            // If one fault both started the rebalance and is holding it up, the other causes aren't to blame.
            false if has_started_it(obstacle.sufficient_causes()) => obstacle,
            // On its own, a rebalance would have been over in a moment.
            false if obstacle.aggravating.is_empty() => obstacle.prolonged_by(&readers.rebalance_causes),
            false => obstacle.blaming(&readers.rebalance_causes),
        };
        Some(Obstacle { is_certain: true, ..obstacle })
    }

    /// Returns why a stable group has left a partition out of its assignment.
    fn why_unassigned(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Causes {
        let added = self.why_added(tp);
        let subscribers = readers.consumers.iter().filter(|(host, it)| self.topics_of(*host, it).contains(&tp.topic));

        // A static member's restart doesn't start a rebalance, even if it now subscribes to another topic.
        let restart = |(host, consumer): &(HostId, &Consumer)| {
            consumer.config().group_instance_id.as_ref()?;
            Some(self.why_stopped(*host).since(&added)).filter(|causes| !causes.is_empty())
        };
        let restarts = subscribers.map(restart).collect::<Option<Causes>>().unwrap_or_default();
        [restarts, readers.rebalance_causes.clone()].into_iter().find(|causes| !causes.is_empty()).unwrap_or(added)
    }

    /// Returns the obstacle if every consumer is down or frozen.
    fn stopped_readers(&self, readers: &Readers<'_>, tp: &TopicPartition) -> Option<Obstacle> {
        let members = readers.info(self).into_iter().flat_map(|info| &info.members);
        let owners = Vec::from_iter(members.filter(|member| member.assigned.contains(tp)));
        let everyone = Vec::from_iter(readers.consumers.iter().map(|(host, _)| *host));
        let mut awaited = Vec::from_iter(owners.iter().filter_map(|member| Some(readers.consumer_of(member)?.0)));
        if awaited.is_empty() {
            awaited.clone_from(&everyone);
        }

        let reason = match (awaited.iter().chain(&everyone).find(|host| self.world.is_paused(**host)), readers.group) {
            (Some(client), _) => Reason::Frozen { client: *client },
            (None, None) => Reason::Down { client: *awaited.first()? },
            (None, Some(_)) => Reason::NoConsumers,
        };

        // No other consumer can take over the partition until its owner's session expires.
        let why_stopped = |hosts: &[HostId]| hosts.iter().map(|host| self.why_stopped(*host)).collect();
        let expires_at = owners.iter().filter_map(|member| Some(member.session?.until)).min();
        let obstacle = Obstacle::certain(reason, why_stopped(&awaited));
        Some(obstacle.prolonged_by(&why_stopped(&everyone)).blocked_anyway_until(expires_at))
    }

    /// Returns the command that added a partition, or else created its topic.
    pub(super) fn why_added(&self, tp: &TopicPartition) -> Causes {
        self.origins.first_of([Origin::PartitionCount(tp.topic.clone()), Origin::Topic(tp.topic.clone())])
    }

    /// Returns what the coordinator is waiting for, if a group is rebalancing.
    pub(super) fn rebalance_obstacle(&self, readers: &Readers<'_>, info: &GroupInfo) -> Option<Obstacle> {
        match info.state {
            "PreparingRebalance" if info.gathers => {
                let id = self.world.coordinator(readers.group?).or_else(|| self.fenced_coordinator(readers.group?))?;
                let coordinator = self.world.broker(id)?;
                let delay = SimDuration::from_millis(coordinator.config().group.initial_rebalance_delay_ms as u64);
                let joined = info.members.iter().filter_map(|it| Some(self.why_joining(readers.consumer_of(it)?.0)));

                // If something else has removed the partition's owner, that owner would start this delay on its own.
                let trigger = &readers.rebalance_causes;
                let joined = Some(joined.collect()).filter(|it| trigger.is_empty() || trigger.overlaps(it));
                let gathering = Obstacle::certain(Reason::InitialDelay { delay }, joined.unwrap_or_default());
                Some(gathering.until(info.rebalance.map(|it| it.until)))
            }
            "PreparingRebalance" => self.awaited_members(readers, info, &|member| !member.awaits_join),
            "CompletingRebalance" => self.awaited_members(readers, info, &|it| Some(&it.id) == info.leader.as_ref()),
            "Reconciling" => self.awaited_members(readers, info, &|member| {
                member.target.as_ref().is_some_and(|(_, target)| *target != member.assigned)
            }),
            _ => None,
        }
    }

    fn awaited_members(
        &self,
        readers: &Readers<'_>,
        info: &GroupInfo,
        is_awaited: &dyn Fn(&MemberInfo) -> bool,
    ) -> Option<Obstacle> {
        let rejoining = Some(Obstacle::possible(Reason::Rejoining, Causes::default()));
        let members = info.members.iter().filter(|it| is_awaited(it));
        last_of(members.map(|member| self.member_obstacle(readers, info, member)).chain([rejoining]))
    }

    /// Returns which members the coordinator is waiting for, or `None` if it has no plans for the partition.
    pub(super) fn members_obstacle(
        &self,
        readers: &Readers<'_>,
        info: &GroupInfo,
        tp: &TopicPartition,
    ) -> Option<Obstacle> {
        let rejoining = Some(Obstacle::possible(Reason::Rejoining, Causes::default()));
        let waiting_for = |is_awaited: &dyn Fn(&MemberInfo) -> bool| self.awaited_members(readers, info, is_awaited);
        let is_target = |member: &MemberInfo| member.target.as_ref().is_some_and(|(_, target)| target.contains(tp));

        match info.state {
            "PreparingRebalance" | "CompletingRebalance" => {
                let mut obstacle = self.rebalance_obstacle(readers, info)?;

                // Of sessions that expire together, the owner's is the one that this partition would need anyway.
                let expiry = |it: &Obstacle| it.until.filter(|_| matches!(it.reason, Reason::MemberSession { .. }));
                if let Some(last) = expiry(&obstacle)
                    && let Some(owner) = waiting_for(&|it| it.assigned.contains(tp))
                    && expiry(&owner).is_some_and(|own| last.since(own) <= RECOVERY_TIME)
                {
                    return Some(owner);
                }

                // Without this rebalance, a member that doesn't have the partition couldn't hold it up.
                let others = info.members.iter().filter(|member| !member.assigned.contains(tp));
                for (host, _) in others.filter_map(|member| readers.consumer_of(member)) {
                    let trouble = self.origin(Origin::Membership(host));
                    obstacle.blocked_anyway_until.take_if(|_| obstacle.redundant.overlaps(&trouble));
                    obstacle.redundant.remove(&trouble);
                }
                Some(obstacle)
            }
            _ if info.members.iter().any(|it| it.assigned.contains(tp)) => {
                // Several members of a share group can have it, and then one that a restart left behind doesn't matter.
                let is_current = |member: &MemberInfo| {
                    readers.consumer_of(member).is_some_and(|(_, it)| WaitingReads(it).member_id() == &*member.id)
                };
                let has_current = info.members.iter().any(|it| it.assigned.contains(tp) && is_current(it));
                waiting_for(&|it| it.assigned.contains(tp) && (is_current(it) || !has_current))
            }

            // A member that hasn't reached the group's epoch may still have to release the partition.
            _ if info.members.iter().any(is_target) => waiting_for(&|member| {
                let is_behind = member.target.as_ref().is_some_and(|(epoch, _)| *epoch < info.generation);
                is_target(member) || is_behind && self.still_holds(readers, member, tp)
            }),

            // The next heartbeat from any member makes the coordinator compute a new assignment.
            _ if info.is_of_consumers => {
                let members = info.members.iter().filter_map(|member| self.member_obstacle(readers, info, member));
                members.min_by_key(|it| it.until).or(rejoining)
            }

            // A classic member that has noticed a change, or is revoking partitions, is about to start a rebalance.
            _ => {
                let working = readers.consumers.iter().filter(|(host, _)| self.world.is_working(*host));
                last_of(working.map(|(host, consumer)| match WaitingReads(consumer).activity(self.now) {
                    Some(activity @ Activity::Listener { .. }) => {
                        Some(self.activity_obstacle(*host, consumer, activity))
                    }
                    _ => rejoining.clone().filter(|_| consumer.is_rebalancing()),
                }))
            }
        }
    }

    fn still_holds(&self, readers: &Readers<'_>, member: &MemberInfo, tp: &TopicPartition) -> bool {
        let local = self.world.split_partition(tp).1;
        readers.consumer_of(member).is_none_or(|(_, consumer)| {
            // If their epochs differ, the coordinator can't know whether the member has released the partition.
            WaitingReads(consumer).member_id() != &*member.id
                || consumer.membership().map(|(_, epoch)| epoch) != member.target.as_ref().map(|(epoch, _)| *epoch)
                || WaitingReads(consumer).partition(&local, self.now).is_some()
        })
    }
}

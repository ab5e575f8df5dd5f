//! Decides when to look for obstacles, and for which clients and partitions.

use super::flow::{Finding, Flow, Waits};
use super::group_waits::{Progress, Readers};
use super::inquiry::Inquiry;
use super::obstacle::{GroupKind, Obstacle, Reason, last_of};
use super::origins::{Causes, Origin};
use super::roster::{Roster, is_steady};
use super::{Client, ClientState, Episodes, MAX_BRIEF_WAIT, Member};
use crate::base::{ConnId, HostId, SimDuration, SimTime, SortedSet, TopicPartition};
use crate::client::{Consumer, Reads, WaitingReads, WaitingWrites};
use crate::machine::{qualified, qualified_partition};
use crate::sim::World;
use std::sync::Arc;

/// The time between reviews when nothing has changed. A quiet world only checks for overdue records.
const TICK: SimDuration = SimDuration::from_millis(250);

/// The time between full reviews when every stall is only waiting for a timer or an operator.
pub(super) const SLOW_TICK: SimDuration = SimDuration::from_secs(1);

/// Changes come in bursts, which share a review.
const MIN_GAP: SimDuration = SimDuration::from_millis(10);

/// A review takes time for each flow, so with very many flows, there are fewer reviews.
const GAP_PER_FLOW: SimDuration = SimDuration(200);

/// For this long after a change, every review is a full one, because some obstacles take a moment to form.
const ALERT_TIME: SimDuration = SimDuration::from_secs(2);

#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    next_at: SimTime,
    last_at: SimTime,
    /// The first change since the last review.
    changed_at: Option<SimTime>,
    alert_until: SimTime,
    /// When to take another look at the stalls whose obstacles are certain.
    stalls_due_at: SimTime,
    gap: SimDuration,
    /// The number of reviews and changes so far.
    pub(super) count: u64,
}

/// How soon the clients need a full review.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    Never,
    /// Nothing can end their waits but a timer or a change.
    WhenDue,
    Now,
}

impl Schedule {
    pub(super) fn on_change(&mut self, now: SimTime) {
        self.count += 1;
        self.changed_at.get_or_insert(now);
        self.alert_until = now + ALERT_TIME;
        self.next_at = self.next_at.min(self.last_at + self.gap);
    }
}

impl Urgency {
    fn of(waits: &Waits) -> Self {
        let is_settled = waits.all.last().is_some_and(|(_, it)| it.is_certain && !it.reason.is_brief());
        if is_settled { Self::WhenDue } else { Self::Now }
    }
}

impl World {
    /// Explains a step's decisions, and reviews the world if that's due. `input` is the connection that woke the machine.
    #[inline]
    pub(in crate::sim) fn review_step(&mut self, input: Option<ConnId>) {
        self.explain_decisions(input);

        // A script may stop at the very step that loses a record.
        if self.now() >= self.episodes.schedule.next_at || self.lost() > self.episodes.history.counted_lost {
            self.review();
        }
    }

    /// Reviews a command's effects right away, so that its episode is complete before time moves on.
    pub(in crate::sim) fn review_command(&mut self) {
        self.explain_decisions(None);
        let Schedule { changed_at, alert_until, gap, .. } = self.episodes.schedule;
        let has_just_changed = changed_at.is_some() && alert_until == self.now() + ALERT_TIME;
        if has_just_changed && gap <= MIN_GAP {
            self.review();
        }
    }

    #[inline(never)]
    fn review(&mut self) {
        let mut episodes = std::mem::take(&mut self.episodes);
        let (world, now) = (&*self, self.now());

        let urgency = episodes.find_waiting_records(world);
        let Schedule { changed_at, alert_until, mut stalls_due_at, .. } = episodes.schedule;
        let is_due = urgency == Urgency::Now || urgency == Urgency::WhenDue && now >= stalls_due_at;
        if is_due || now < alert_until || changed_at.is_some() {
            let roster = Roster::of(world);
            episodes.follow_controllers(world);
            episodes.origins.blame_held_up_shutdowns(world);
            episodes.find_clients(world, &roster);
            let deadline = episodes.follow_waits(world, &roster);
            stalls_due_at = deadline.map_or(now + SLOW_TICK, |deadline| deadline.min(now + SLOW_TICK));
        }
        episodes.count_losses(world);
        episodes.count_group_harm(world);
        episodes.count_duplicate_writes(world);

        let flows: usize = episodes.clients.values().map(|state| state.flows.len()).sum();
        let gap = MIN_GAP.max(GAP_PER_FLOW * flows as u64);
        let tick_at = now + TICK.max(episodes.schedule.gap * 4);
        let next_at = if stalls_due_at > now { tick_at.min(stalls_due_at) } else { tick_at }.max(now + gap);
        let count = episodes.schedule.count + 1;
        episodes.schedule =
            Schedule { next_at, last_at: now, changed_at: None, alert_until, stalls_due_at, gap, count };
        self.episodes = episodes;

        if !self.is_lean {
            self.follow_idle_times(now < alert_until);
        }
    }
}

impl Episodes {
    /// Notes which flows have records waiting.
    fn find_waiting_records(&mut self, world: &World) -> Urgency {
        let inquiry = Inquiry::new(world, &self.origins);
        let (now, last_review) = (world.now(), self.schedule.last_at);

        let mut urgency = Urgency::Never;
        for (client, state) in self.clients.iter_mut() {
            if let Some((waits, None)) = &state.rebalance_waits {
                urgency = urgency.max(Urgency::of(waits));
            }
            for (tp, flow) in state.flows.iter_mut() {
                if flow.waits().is_some() || !flow.is_fresh(now) {
                    flow.set_waiting(match client {
                        Client::Producer(host) => inquiry.oldest_write(*host, tp),
                        Client::Application(..) => None,
                        _ => (!state.is_opaque && inquiry.has_unread(tp, flow.next_offset)).then_some(last_review),
                    });
                    let overdue = flow.overdue_since(now).map_or(Urgency::Never, |_| Urgency::Now);
                    urgency = urgency.max(flow.waits().map_or(overdue, Urgency::of));
                }
            }
        }

        // A record can be stuck in a partition that its producer has no flow for yet.
        let is_stuck = |(client, state): (&Client, &ClientState)| {
            let Client::Producer(host) = client else { return false };
            let is_stalled = || state.flows.values().any(|flow| flow.waits().is_some());
            world.producer_on(*host).is_some_and(|producer| {
                let oldest = WaitingWrites(producer).oldest().map(|(since, _)| since);
                let since = oldest.or_else(|| WaitingWrites(producer).blocking_call());
                since.is_some_and(|since| now.since(since) >= super::MIN_RECORD_WAIT + producer.config().linger)
            }) && !is_stalled()
        };
        if self.clients.iter().any(is_stuck) { Urgency::Now } else { urgency }
    }

    /// Remembers each cluster's controller, to blame whatever takes it out.
    fn follow_controllers(&mut self, world: &World) {
        for cluster in world.clusters() {
            let inquiry = Inquiry::new(world, &self.origins);
            let (current, known) = (inquiry.controller(cluster).ok(), self.controllers[cluster as usize]);
            let trouble = known.filter(|_| current != known).map(|host| inquiry.controller_trouble(host));
            let is_split = inquiry.controller(cluster).is_err_and(|it| matches!(it.reason, Reason::SplitVote { .. }));

            if let Some(causes) = current.is_none().then(|| inquiry.ensemble_outage(cluster)).flatten() {
                self.origins.ensemble_down_at = Some(world.now());
                if !causes.is_empty() {
                    self.origins.set(Origin::Ensemble, causes);
                }
            }

            // The trouble can be over before a new controller has taken over, so it's only replaced by more trouble.
            let lost_at = &mut self.controller_lost_at[cluster as usize];
            if let Some(causes) = trouble.filter(|causes| !causes.is_empty() || lost_at.is_none()) {
                self.origins.set(Origin::Controller(cluster as usize), causes);
            }
            let since = self.schedule.changed_at.unwrap_or(world.now());
            *lost_at = (current.is_none() && known.is_some()).then(|| lost_at.unwrap_or(since));
            self.controllers[cluster as usize] = current.or(known);

            let split_at = &mut self.origins.vote_split_at[cluster as usize];
            *split_at = is_split.then(|| split_at.unwrap_or(since));
        }
    }

    /// Adds the clients that have started, and updates each group's members.
    fn find_clients(&mut self, world: &World, roster: &Roster<'_>) {
        let producers = roster.producers.iter().map(|(host, _)| Client::Producer(*host));
        let real = world.real_clients.has_producers().then_some(Client::RealProducers);
        for client in producers.chain(real).chain(roster.consumers.keys().cloned()) {
            self.clients.entry(client).or_default();
        }

        self.readers = Default::default();
        for (client, consumers) in &roster.consumers {
            for (host, _) in consumers {
                self.readers.insert(*host, client.clone());
            }
        }
    }

    /// Updates every flow. Returns the next deadline of any obstacle.
    fn follow_waits(&mut self, world: &World, roster: &Roster<'_>) -> Option<SimTime> {
        let now = world.now();
        let mut deadline = None;

        for client in self.clients.keys().cloned().collect::<Vec<_>>() {
            let mut state = self.clients.remove(&client).expect("the client was just listed");
            let mut readers = roster.readers(&client);
            state.is_opaque = matches!(client, Client::RealProducers | Client::Application(..))
                || readers.group.is_some() && readers.consumers.is_empty();
            state.found_at.get_or_insert(now);

            if readers.group.is_some() {
                self.follow_members(world, &readers, &mut state);
                readers.members = state.members.clone();
                readers.rebalance_delays = state.rebalance_delays.clone();
            }

            let inquiry = Inquiry::new(world, &self.origins);
            let rebalance = readers.info(&inquiry).and_then(|info| inquiry.rebalance_obstacle(&readers, info));
            if let Some(group) = readers.group {
                let is_rebalancing = !state.is_settled && (rebalance.is_some() || readers.info(&inquiry).is_none());
                let outage = is_rebalancing.then(|| inquiry.offsets_obstacle(group, true)).flatten();
                state.follow_holdup([outage, rebalance.clone()], now);
                state.follow_revocations(&inquiry);
            }
            let has_ended = rebalance.is_none() && matches!(state.rebalance_waits, Some((_, None)));
            state.follow_rebalance(rebalance, self.schedule.changed_at.unwrap_or(now));
            if has_ended && let Some(note) = state.explain_slow_rebalance(world) {
                self.history.add_harm(note);
            }

            let partitions = inquiry.partitions_of(&client, &readers, &state);
            for (tp, flow) in state.flows.iter_mut().filter(|(tp, _)| !partitions.contains(*tp)) {
                if let Some(stall) = flow.end(self.schedule.changed_at.unwrap_or(now)) {
                    self.history.add_stall(&client, tp, stall, state.is_opaque);
                }
            }
            state.flows.retain(|tp, _| partitions.contains(tp));

            let backlog = state.follow_backlog(&readers, now);
            for tp in &partitions {
                let flow = state.flows.entry(tp.clone()).or_insert_with(|| inquiry.new_flow(&client, tp));
                if self.schedule.changed_at.is_none() && flow.is_flowing(now) {
                    continue;
                }

                // A consumer moves past a transaction's marker without delivering anything.
                flow.next_offset = flow.next_offset.max(inquiry.committed_position(&readers, tp));

                readers.rebalance_causes = flow.revoked_by.clone();
                let has_traffic = roster.busy_topics.contains(&tp.topic);
                let obstacle = inquiry.obstacle(&client, &readers, tp, flow, has_traffic);
                let obstacle = obstacle.map(|it| inquiry.with_exposure(it, tp, flow));
                let obstacle = obstacle.map(|it| inquiry.with_avoided_hang(it, tp, flow));
                let obstacle = obstacle.map(|it| match it.reason {
                    Reason::Processing { .. } if !it.is_certain => it.blaming(&backlog),
                    _ if world.is_lean => it,
                    _ => inquiry.with_last_contact(it),
                });
                deadline =
                    crate::base::earlier(deadline, obstacle.as_ref().and_then(|it| it.until).filter(|at| *at > now));

                // Without a known change, a new obstacle appeared at some time since the last look.
                let earliest = SimTime(self.schedule.last_at.0.saturating_sub(SLOW_TICK.0));
                let examined_at = std::mem::replace(&mut flow.examined_at, now).max(earliest);
                let unknown = if flow.waits().is_some() { now } else { examined_at };
                let since = self.schedule.changed_at.unwrap_or(unknown);
                let ended = match obstacle {
                    None if !readers.consumers.is_empty() => flow.on_delivery(now).or_else(|| flow.end(now)),
                    obstacle => flow.update(Finding { obstacle, since }, now),
                };
                if let Some(stall) = ended {
                    self.history.add_stall(&client, tp, stall, state.is_opaque);
                }
            }

            let is_gone = match &client {
                Client::Producer(host) => !world.is_running(*host),
                Client::Consumer(_) => readers.consumers.is_empty(),
                Client::Group(_) | Client::RealProducers | Client::Application(..) => {
                    state.is_opaque && state.members.is_empty() && partitions.is_empty()
                }
            };
            if !is_gone {
                self.clients.insert(client, state);
            }
        }
        deadline
    }

    /// Blames a group's rebalance on whatever made its members come or go.
    fn follow_members(&mut self, world: &World, readers: &Readers<'_>, state: &mut ClientState) {
        let mut troubled = self.follow_troubles(world, readers, state);
        let Some(info) = readers.info(&Inquiry::new(world, &self.origins)) else {
            // The next coordinator will load the same members.
            return self.blame_abandoned_members(world, &state.members);
        };
        let find = |members: &[Member], id: &str| members.binary_search_by(|known| (*known.id).cmp(id)).ok();
        let members = info.members.iter().map(|member| {
            let known = find(&state.members, &member.id).map(|index| &state.members[index]);
            let host = match known {
                Some(known) if known.host.is_some() || state.is_opaque => known.host,
                _ if state.is_opaque => self.decisions.host_of_member(&member.id),
                _ => readers.consumer_of(member).map(|(host, _)| host),
            };
            let session_timeout = member.session.map(|it| it.span()).or(known.map(|it| it.session_timeout));
            Member { id: member.id.clone(), host, session_timeout: session_timeout.unwrap_or_default() }
        });
        let members: Vec<_> = members.collect();
        state.protocol = Some(readers.kind(info));

        self.blame_abandoned_members(world, &members);

        let left = state.members.iter().filter(|it| find(&members, &it.id).is_none());
        let joined = Vec::from_iter(members.iter().filter(|it| find(&state.members, &it.id).is_none()));
        let changed = left.chain(joined.iter().copied());
        let causes = Vec::from_iter(changed.map(|member| {
            self.origins.take(&Origin::LaterExits(member.id.clone()));
            let abandoned = self.origins.take(&Origin::Abandoned(member.id.clone()));
            abandoned.or_else(|| Some(self.origins.get(&Origin::Membership(member.host?)))).unwrap_or_default()
        }));

        for member in &joined {
            let Some(host) = member.host else { continue };
            if members.iter().any(|old| old.id != member.id && old.host == member.host) {
                self.note_second_membership(world, host);
            }
            self.note_shared_instance_id(world, host, &state.members);
        }

        let working = || readers.consumers.iter().filter(|(host, _)| world.is_working(*host));

        // A coordinator that has lost its latest records is about to fence the members that it told about them.
        let is_ahead = |consumer: &Consumer| consumer.membership().is_some_and(|(_, epoch)| epoch > info.generation);

        // One that has just resumed is about to remove the members whose sessions expired while it was frozen.
        let has_overdue_session = info.members.iter().any(|it| it.session.is_some_and(|it| it.until <= world.now()));

        // A cooperative group is stable between the rebalance that revokes partitions and the one that assigns them.
        // So is a share group until its partitions' state has been initialized.
        let assigned = info.members.iter().map(|member| member.assigned.len()).sum();
        let is_settled = info.state == "Stable"
            && info.members.iter().all(|it| it.target.as_ref().is_none_or(|(epoch, _)| *epoch >= info.generation))
            && !has_overdue_session
            && assigned >= state.settled_partitions.min(state.flows.len())
            && working().all(|(_, it)| it.is_settled(world.now()) && !it.is_closing() && !is_ahead(it));
        if is_settled && state.protocol != Some(GroupKind::Consumer) {
            state.settled_partitions = assigned;
        }

        if state.is_settled && !(is_settled && causes.is_empty()) {
            state.rebalance_delays = Causes::default();
            let finished = std::mem::take(&mut state.rebalance_causes);
            if !finished.is_empty() {
                state.earlier_causes = finished;
            }
            self.origins.set(Origin::Rewind(readers.group.unwrap_or_default().into()), Causes::default());
        }

        let inquiry = Inquiry::new(world, &self.origins);
        let delays: Causes = joined.iter().filter_map(|member| Some(inquiry.join_delays(member.host?))).collect();
        let mut triggers: Causes = causes.into_iter().collect();
        triggers.remove(&delays);
        state.add_rebalance_delays(delays);
        state.rebalance_causes.add(&triggers);
        state.rebalance_delays.remove(&triggers);

        // With the same members, it's about new partitions, or about a member that has trouble with its coordinator.
        let is_rebalancing = info.state != "Stable" || working().any(|(_, it)| it.is_rebalancing() || is_ahead(it));
        if !is_settled && is_rebalancing && state.rebalance_causes.is_empty() {
            let topics = state.flows.keys().map(|tp| Origin::PartitionCount(tp.topic.clone()));
            let unsettled = working().filter(|(_, it)| !it.is_settled(world.now()) || is_ahead(it));
            let origins = topics.chain(unsettled.map(|(host, _)| Origin::Membership(*host)));
            state.rebalance_causes = origins.map(|origin| self.origins.get(&origin)).collect();

            // A change of a partition's racks starts a new epoch, and a member that misses it is fenced within a session.
            let session = members.iter().map(|member| member.session_timeout).max();
            if let Some(session) = session.filter(|_| state.rebalance_causes.is_empty() && info.is_of_consumers) {
                let moves = state.flows.keys().map(|tp| self.origins.reassignment_since(tp, world.now() - session));
                state.rebalance_causes = moves.collect();
            }
        }

        // Whatever brought the members into the group has played out, unless a restart has left an old member behind.
        let mut hosts = SortedSet::new();
        troubled.extend(members.iter().filter_map(|member| member.host).filter(|host| !hosts.insert(*host)));

        // A member that has just resumed can still be removed, until its next heartbeat arrives.
        let unheard = members.iter().zip(&info.members).filter_map(|(member, it)| Some((member.host?, it.session?)));
        troubled.extend(unheard.filter(|(host, session)| session.since < world.host(*host).state_since).map(|it| it.0));

        let was_settled = |host: &HostId| {
            let is_known = |member: &Member| member.host != Some(*host) || find(&state.members, &member.id).is_some();
            let is_calm = world.consumer_on(*host).is_some_and(|it| it.is_settled(world.now()));
            state.is_settled && is_calm && !has_overdue_session && members.iter().all(is_known)
        };
        for host in hosts.into_iter().filter(|host| (is_settled || was_settled(host)) && !troubled.contains(host)) {
            self.origins.set(Origin::Membership(host), Causes::default());
        }
        state.is_settled = is_settled;
        state.members = members;
    }

    /// Records each member's trouble now, because it may be over by the time that the member is removed. Returns the
    /// members that have any.
    fn follow_troubles(&mut self, world: &World, readers: &Readers<'_>, state: &mut ClientState) -> SortedSet<HostId> {
        let inquiry = Inquiry::new(world, &self.origins);
        let simulated = readers.consumers.iter().map(|(host, consumer)| match consumer.membership() {
            None if world.is_working(*host) && !consumer.is_closing() => (*host, inquiry.delayed_join(*host, consumer)),
            _ => (*host, inquiry.membership_trouble(*host, consumer)),
        });
        let others = state.members.iter().filter(|_| state.is_opaque).filter_map(|member| member.host);
        let troubles = simulated.chain(others.map(|host| (host, inquiry.stopped_member(host))));
        let troubles = Vec::from_iter(troubles.filter_map(|(host, trouble)| Some((host, trouble?))));

        let previously_blocked = std::mem::take(&mut state.blocked_members);
        for (host, trouble) in &troubles {
            let earlier = self.origins.get(&Origin::Membership(*host));

            // Once a member has been removed, a new fault can't be why.
            let is_member = state.members.iter().any(|member| member.host == Some(*host));
            let is_same_trouble = is_member || trouble.causes.is_part_of(&earlier);
            let has_failed = world.is_paused(*host) || world.host(*host).has_crashed;
            let was_blocked = is_same_trouble && previously_blocked.contains(host) && !has_failed;
            let is_brief = trouble.reason.is_brief() || trouble.is_slow();

            let causes = if is_brief && !earlier.is_empty() {
                // A delay, such as finding a new coordinator, doesn't replace whatever happened before.
                earlier
            } else if was_blocked {
                // When one obstacle follows another, it may take both to outlast a session. A fault that started and
                // ended during the current one adds nothing.
                Causes::from_iter([earlier.before(&trouble.causes), trouble.causes.clone()])
            } else {
                trouble.causes.clone()
            };
            self.origins.set(Origin::Membership(*host), causes);

            if trouble.is_certain || is_brief && was_blocked {
                state.blocked_members.insert(*host);
            }
        }
        troubles.into_iter().map(|(host, _)| host).collect()
    }

    /// A consumer that keeps crashing leaves a member behind each time, and each of them has its own cause.
    fn blame_abandoned_members(&mut self, world: &World, members: &[Member]) {
        for member in members {
            let Some(host) = member.host.filter(|host| !world.is_running(*host)) else { continue };
            let Some(consumer) = world.host(host).node.consumer() else { continue };
            let mut exit = Inquiry::new(world, &self.origins).why_stopped(host);

            // One that closed would have left the group, if nothing had kept it from its coordinator.
            if !world.host(host).has_crashed && consumer.config().group_instance_id.is_none() {
                exit.add(&self.origins.get(&Origin::Membership(host)));
            }

            if WaitingReads(consumer).member_id() == &*member.id {
                self.origins.set(Origin::Abandoned(member.id.clone()), exit);
            } else {
                let origin = Origin::LaterExits(member.id.clone());
                self.origins.set(origin.clone(), Causes::from_iter([self.origins.get(&origin), exit]));
            }
        }
    }
}

impl ClientState {
    /// Returns the causes of the stall that records piled up in. Working through them can stall one partition after another.
    fn follow_backlog(&mut self, readers: &Readers<'_>, now: SimTime) -> Causes {
        let has_caught_up = self.flows.values().all(|flow| flow.waits().is_none())
            && readers.consumers.iter().all(|(_, consumer)| WaitingReads(consumer).unfinished() == 0);

        let (causes, seen_at) = &mut self.backlog;
        if has_caught_up || now.since(*seen_at) > ALERT_TIME {
            *causes = Causes::default();
        }

        for waits in self.flows.values().filter_map(Flow::waits) {
            *seen_at = now;
            if causes.is_empty() && now.since(waits.start()) >= ALERT_TIME {
                *causes = waits.causes(now);
            }
        }
        causes.clone()
    }

    /// Whatever holds up a rebalance for long is why the rest of it happens when it does.
    fn follow_holdup(&mut self, obstacles: [Option<Obstacle>; 2], now: SimTime) {
        // Every rebalance waits for the next heartbeats, so that doesn't count.
        let is_holdup = |it: &Obstacle| {
            it.is_certain && !it.causes.is_empty() && !matches!(it.reason, Reason::NextHeartbeat { .. })
        };
        let holdup = last_of(obstacles.map(|it| it.filter(is_holdup))).map(|it| it.causes);

        match (holdup, self.holdup.take()) {
            (Some(causes), known) => {
                self.holdup = known.filter(|(_, known)| known.overlaps(&causes)).or(Some((now, causes)));
            }
            (None, Some((since, causes))) if !self.is_settled && now.since(since) > MAX_BRIEF_WAIT => {
                self.add_rebalance_delays(causes);
            }
            (None, _) => {}
        }
    }

    fn add_rebalance_delays(&mut self, mut delays: Causes) {
        delays.remove(&self.rebalance_causes);
        self.rebalance_causes.add(&delays);
        self.rebalance_delays.add(&delays);
    }

    /// Updates what each partition's move would be blamed on. Once it has stalled, later changes can only prolong that.
    fn follow_revocations(&mut self, inquiry: &Inquiry<'_>) {
        let world = inquiry.world;
        let has_left = |host: &HostId| {
            !world.is_working(*host)
                || world.consumer_on(*host).is_some_and(|it| it.is_closing() || it.membership().is_none())
        };

        // A consumer stops reading as soon as it's told to close, even if something keeps it from leaving.
        let why_left = |host: HostId| match world.consumer_on(host) {
            Some(consumer) if world.is_working(host) && consumer.is_closing() => inquiry.why_stopped(host),
            _ => inquiry.origin(Origin::Membership(host)),
        };

        for (_, flow) in self.flows.iter_mut() {
            if self.is_settled {
                flow.revoked_by = Causes::default();
                flow.process = flow.process.filter(|host| self.members.iter().any(|it| it.host == Some(*host)));
            }

            // A group can look settled without its member, such as while it has no coordinator.
            if flow.waits().is_none() || flow.revoked_by.is_empty() {
                let own = flow.process.filter(has_left).map(why_left);
                let rebalance = || (!self.is_settled).then(|| self.rebalance_causes.clone());
                flow.revoked_by = own.filter(|it| !it.is_empty()).or_else(rebalance).unwrap_or_default();
            }
        }
    }

    fn follow_rebalance(&mut self, obstacle: Option<Obstacle>, since: SimTime) {
        match (&mut self.rebalance_waits, obstacle) {
            (Some((waits, None)), Some(obstacle)) => waits.add(since, obstacle),
            (Some((_, end @ None)), None) => *end = Some(since),
            (_, Some(obstacle)) => self.rebalance_waits = Some((Waits::new(since, obstacle), None)),
            (_, None) => {}
        }
    }
}

impl Inquiry<'_> {
    /// Returns the topics that a consumer subscribes to, including any that match its pattern without its knowledge.
    pub(super) fn topics_of(&self, host: HostId, consumer: &Consumer) -> SortedSet<Arc<str>> {
        let prefix = self.world.prefix(self.world.cluster_of(host));
        let mut topics = SortedSet::from_iter(consumer.topics().map(|topic| qualified(prefix, topic)));
        if let Reads::Pattern(_) = consumer.reads() {
            let is_match = |topic: &&Arc<str>| {
                let (cluster, name) = self.world.split_name(topic);
                cluster == self.world.cluster_of(host) && WaitingReads(consumer).matches_pattern(name)
            };
            topics.extend(self.world.guarantee_state().topic_names().filter(is_match).cloned());
        }
        topics
    }

    /// Returns the partitions that a client uses now.
    fn partitions_of(&self, client: &Client, readers: &Readers<'_>, state: &ClientState) -> SortedSet<TopicPartition> {
        let all_of = |topic: Arc<str>| self.partitions(topic);
        let prefix = |host: HostId| self.world.prefix(self.world.cluster_of(host));

        match client {
            Client::Producer(host) => {
                let Some(producer) = self.world.producer_on(*host).filter(|_| self.world.is_running(*host)) else {
                    return SortedSet::new();
                };
                // It only writes to the partitions that it knows of.
                let known = WaitingWrites(producer).known_partitions(producer.topic()).unwrap_or(usize::MAX);
                // A record that is waiting for metadata or for a transactional call could go to any of them.
                let needs_any = is_steady(producer)
                    || matches!(WaitingWrites(producer).oldest(), Some((_, None)))
                    || WaitingWrites(producer).blocking_call().is_some();
                let steady = all_of(qualified(prefix(*host), producer.topic())).take(known).filter(|_| needs_any);
                let used = producer.queues().into_keys().map(|tp| qualified_partition(prefix(*host), &tp));
                steady.chain(used.filter(|tp| self.oldest_write(*host, tp).is_some())).collect()
            }
            Client::RealProducers => self.world.real_clients.written_topics().cloned().flat_map(all_of).collect(),
            Client::Application(..) => {
                state.flows.keys().filter(|tp| self.registration(tp).is_some()).cloned().collect()
            }
            Client::Consumer(host)
                if let [(_, consumer)] = readers.consumers[..]
                    && let Reads::Partitions(_) = consumer.reads() =>
            {
                consumer.assigned().iter().map(|tp| qualified_partition(prefix(*host), tp)).collect()
            }
            Client::Group(_) if state.is_opaque => {
                let members = readers.info(self).map_or(&[][..], |info| &info.members);
                let known =
                    state.flows.keys().filter(|tp| self.registration(tp).is_some() && !state.members.is_empty());
                members.iter().flat_map(|member| &member.assigned).chain(known).cloned().collect()
            }
            Client::Group(_) | Client::Consumer(_) => {
                let is_any_running = readers.consumers.iter().any(|(host, _)| self.world.is_running(*host));
                let current =
                    readers.consumers.iter().filter(|(host, _)| self.world.is_running(*host) || !is_any_running);
                let topics = current.flat_map(|(host, consumer)| self.topics_of(*host, consumer));
                topics.collect::<SortedSet<_>>().into_iter().flat_map(all_of).collect()
            }
        }
    }

    fn new_flow(&self, client: &Client, tp: &TopicPartition) -> Flow {
        let oldest = if let Client::Producer(host) = client { self.oldest_write(*host, tp) } else { None };
        let mut flow = Flow::new(oldest.unwrap_or(self.now).min(self.now));
        flow.set_waiting(oldest);
        flow
    }

    fn obstacle(
        &self,
        client: &Client,
        readers: &Readers<'_>,
        tp: &TopicPartition,
        flow: &Flow,
        has_traffic: bool,
    ) -> Option<Obstacle> {
        match client {
            Client::Producer(host) => self.write_obstacle(*host, self.world.producer_on(*host)?, tp),
            Client::RealProducers => self.commit_obstacle(tp),
            Client::Application(application, kind) => self.application_obstacle((*application, *kind), tp, flow),
            Client::Group(_) | Client::Consumer(_) => {
                let unknown = if readers.consumers.is_empty() { i64::MAX } else { 0 };
                self.read_obstacle(
                    readers,
                    tp,
                    Progress { next_offset: flow.next_offset.unwrap_or(unknown), has_traffic },
                )
            }
        }
    }

    /// Returns since when a producer's oldest batch for a partition has been due.
    fn oldest_write(&self, host: HostId, tp: &TopicPartition) -> Option<SimTime> {
        let producer = self.world.producer_on(host)?;
        let (created_at, _) = WaitingWrites(producer).oldest_in(&self.world.split_partition(tp).1)?;
        Some(created_at + producer.config().linger)
    }

    fn has_unread(&self, tp: &TopicPartition, next_offset: Option<i64>) -> bool {
        // A fenced leader can keep accepting records for a partition that has no other replica.
        let holder = self.registration(tp).map(|it| if let [only] = it.replicas[..] { only } else { it.leader });
        let log = holder.and_then(|id| self.world.replica(id, tp));
        log.is_some_and(|log| log.log_end_offset() > next_offset.unwrap_or(0).max(log.log_start_offset()))
    }
}

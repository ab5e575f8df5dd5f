//! Works out what the cluster and its clients are waiting for, such as a heartbeat, a response, or a replica catching
//! up.
//!
//! Every deadline is read from the state machine's own timer, so a wait ends exactly at its timeout, or earlier if the
//! awaited event happens.

use super::Scene;
use super::clients::{ConsumerView, ProducerView};
use super::data::PartitionView;
use super::groups::{GroupState, GroupView};
use super::hosts::{BrokerPhase, BrokerView, Process};
use crate::base::reports::MemberInfo;
use crate::base::{Countdown, SimDuration, SimTime, Sort, TopicPartition};
use std::sync::Arc;

/// Something that the cluster or a client is waiting for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    pub kind: WaitKind,
    /// When the wait started. For a missing heartbeat, this is the time of the last one.
    pub since: SimTime,
    /// When the timeout expires, or `None` if only the awaited event can end the wait.
    pub until: Option<SimTime>,
    /// The Kafka setting that controls the timeout.
    pub setting: Option<&'static str>,
    /// Whether an expected heartbeat has been missed.
    pub overdue: bool,
}

/// The kinds of waits, most important first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitKind {
    /// There is no active controller until one becomes a candidate and wins the election.
    Election {
        /// The running controller whose timeout expires first, if any.
        next: Option<i32>,
    },
    /// ZooKeeper has no leader and can't serve clients.
    ZooKeeperLeader {
        /// Whether enough servers can reach each other to elect one.
        has_majority: bool,
    },
    /// The active controller is waiting for a broker's heartbeat, or ZooKeeper for its ping. Without one, the session
    /// expires.
    BrokerSilent { broker: i32 },
    /// `/controller` is gone, and the brokers are racing to create it.
    Race,
    /// A broker's znode is gone, and the controller is still updating the znodes of its partitions.
    Failover { broker: i32 },
    /// A partition has no leader and is waiting for one of `candidates` to come back.
    NoLeader {
        partition: TopicPartition,
        /// The brokers that could lead it.
        candidates: Vec<i32>,
    },
    /// A coordinator is waiting for a member's heartbeat, and will remove the member if none arrives.
    MemberSilent {
        group: Arc<str>,
        /// The member's client ID.
        member: Arc<str>,
    },
    /// A group is rebalancing. Its coordinator is waiting for members to join or for the group leader's assignment.
    Rebalance {
        group: Arc<str>,
        /// The client IDs of the members that it's still waiting for.
        missing: Vec<Arc<str>>,
    },
    /// An application has more work than it can finish before its poll deadline, so its consumer is about to leave the
    /// group.
    NotPolling { group: Arc<str>, consumer: Arc<str> },
    /// A producer has been waiting unusually long for an acknowledgment.
    AwaitingAck {
        producer: Arc<str>,
        /// The partition of its oldest records.
        partition: TopicPartition,
    },
    /// A leader is waiting for a follower to catch up, and will ask to remove it from the ISR if it doesn't.
    ReplicaBehind {
        partition: TopicPartition,
        /// The follower.
        broker: i32,
    },
    /// A broker is running but isn't in service yet.
    BrokerStarting { broker: i32 },
    /// A broker is handing over its leaderships before it stops.
    BrokerStopping { broker: i32 },
    /// An out-of-sync replica is catching up to rejoin the ISR.
    CatchingUp { partition: TopicPartition, broker: i32 },
    /// A command-line tool is waiting for a response.
    Tool { name: Arc<str>, host: u32 },
    /// A script is letting time pass, and nothing else matters in the meantime.
    Pause,
}

/// Something that normally takes a few hops counts as a wait after this long.
const LONG: SimDuration = SimDuration::from_millis(250);

/// A heartbeat counts as missed once it's this late. During fast-forward, the scene can be up to a quarter of a second
/// old.
const MISSED: SimDuration = SimDuration::from_millis(500);

/// A caught-up follower fetches twice a second (`replica.fetch.wait.max.ms`), so it only counts as late after this
/// long.
const LATE_FETCH: SimDuration = SimDuration::from_secs(1);

/// Returns every wait at `now`, most important first.
pub fn waits(scene: &Scene, now: SimTime) -> Vec<Wait> {
    let mut all: Vec<Wait> = Vec::new();
    all.extend(election(scene));
    all.extend(zookeeper(scene));
    all.extend(scene.brokers.iter().filter_map(|(id, view)| broker(scene, *id, view, now)));
    all.extend(scene.groups.iter().flat_map(|(id, group)| members(scene, id, group, now)));
    all.extend(scene.groups.iter().filter_map(|(id, group)| rebalance(id, group)));
    all.extend(scene.consumers.iter().filter_map(|(name, view)| not_polling(name, view)));
    all.extend(scene.producers.iter().filter_map(|(name, view)| acknowledgement(name, view, now)));
    partitions(scene, now, &mut all);
    let tool = |(host, view): (u32, &super::hosts::HostView)| {
        Wait::open(WaitKind::Tool { name: view.name.clone(), host }, view.since)
    };
    all.extend(scene.tools().map(tool));
    all.order_by(|a, b| a.kind.cmp(&b.kind));
    all
}

impl Wait {
    /// Creates a wait for a pause in a script.
    pub(crate) fn pause(since: SimTime, until: SimTime) -> Self {
        Self { until: Some(until), ..Self::open(WaitKind::Pause, since) }
    }

    fn open(kind: WaitKind, since: SimTime) -> Self {
        Self { kind, since, until: None, setting: None, overdue: false }
    }

    fn within(kind: WaitKind, countdown: Countdown, setting: &'static str) -> Self {
        let Countdown { since, until } = countdown;
        Self { kind, since, until: Some(until), setting: Some(setting), overdue: false }
    }

    /// Returns the elapsed fraction of the timeout, from 0 to 1, or `None` if there is no timeout. `now` is in
    /// microseconds.
    pub fn fraction(&self, now: f64) -> Option<f64> {
        let (since, until) = (self.since.0 as f64, self.until?.0 as f64);
        Some(if until <= since { 1.0 } else { ((now - since) / (until - since)).clamp(0.0, 1.0) })
    }
}

fn election(scene: &Scene) -> Option<Wait> {
    // A cluster that's down isn't waiting for an election.
    let is_awaited = |id: &&i32| scene.clusters.is_none() || scene.controller_process(**id).is_up();
    let leaderless = |id: &i32| Some((scene.side_of_node(*id), scene.quorum_of(*id).leaderless_since?));
    let (side, since) = scene.controllers.keys().filter(is_awaited).find_map(leaderless)?;
    let up = scene
        .controllers
        .iter()
        .filter(|(id, _)| scene.side_of_node(**id) == side)
        .filter(|(id, _)| scene.controller_process(**id) == Process::Running);
    let next = up.filter_map(|(id, view)| Some((view.patience?, *id))).min();
    let kind = WaitKind::Election { next: next.map(|(_, id)| id) };
    Some(match next {
        Some((until, _)) => Wait::within(kind, Countdown { since, until }, "controller.quorum.fetch.timeout.ms"),
        None => Wait::open(kind, since),
    })
}

/// Returns the first unmet step in ZooKeeper mode: an ensemble leader, then a controller, then the controller's
/// failover. Each needs the one before it.
fn zookeeper(scene: &Scene) -> Option<Wait> {
    let ensemble = scene.ensemble.as_ref()?;
    if let Some(since) = ensemble.leaderless_since {
        return Some(Wait::open(WaitKind::ZooKeeperLeader { has_majority: !scene.lacks_majority() }, since));
    }
    let Some(controller) = ensemble.controller else {
        let races =
            scene.brokers.iter().any(|(id, view)| !view.fenced && scene.broker_process(*id) == Process::Running);
        return ensemble.writes.last().filter(|_| races).map(|write| Wait::open(WaitKind::Race, write.at));
    };
    // A new controller first removes a dead broker's leadership, and elects a replacement in a second step.
    let can_lead = |id: &i32| scene.brokers.get(id).is_some_and(|view| !view.fenced);
    let is_unsettled = |it: &PartitionView, id: i32| match it.leader {
        Some(_) => it.isr.contains(&id),
        None => it.replicas.contains(&id) && it.isr.iter().any(can_lead),
    };
    let is_counted_on = |id: i32| scene.partitions.values().any(|it| is_unsettled(it, id));
    let (broker, view) = scene.brokers.iter().find(|(id, view)| view.fenced && is_counted_on(**id))?;
    let acts = scene.broker_process(controller) == Process::Running;
    acts.then(|| Wait::open(WaitKind::Failover { broker: *broker }, view.fenced_since))
}

fn broker(scene: &Scene, id: i32, view: &BrokerView, now: SimTime) -> Option<Wait> {
    let host = scene.hosts.get(&view.host)?;
    // A broker that lost its znode isn't starting. It keeps running as before.
    let starts =
        view.fenced && scene.ensemble.is_none() || matches!(view.phase, BrokerPhase::Starting | BrokerPhase::Recovery);
    match host.process {
        Process::Running if view.phase == BrokerPhase::Stopping => {
            return Some(Wait::open(WaitKind::BrokerStopping { broker: id }, host.since));
        }
        Process::Running if starts => return Some(Wait::open(WaitKind::BrokerStarting { broker: id }, host.since)),
        _ => {}
    }
    let session = view.session.filter(|_| !view.fenced)?;
    let overdue = now > session.since + view.heartbeat + MISSED;
    let setting = if scene.ensemble.is_some() { "zookeeper.session.timeout.ms" } else { "broker.session.timeout.ms" };
    let wait = Wait::within(WaitKind::BrokerSilent { broker: id }, session, setting);
    (overdue || host.process != Process::Running).then_some(Wait { overdue, ..wait })
}

fn members<'a>(
    scene: &'a Scene,
    id: &'a Arc<str>,
    group: &'a GroupView,
    now: SimTime,
) -> impl Iterator<Item = Wait> + 'a {
    group.members.iter().filter_map(move |member| {
        let session = member.session.filter(|_| !member.awaits_join && !member.awaits_sync)?;
        let consumer = scene.consumer_of(member).map(|(_, view)| view);
        // An external client's heartbeat interval is unknown. Kafka recommends three heartbeats per session timeout.
        let interval = consumer.filter(|_| !group.is_share()).map(|consumer| consumer.heartbeat);
        let interval = interval.unwrap_or(SimDuration(session.span().0 / 3));
        let overdue = now > session.since + interval + MISSED;
        let kind = WaitKind::MemberSilent { group: id.clone(), member: member.client.clone() };
        let setting = if group.is_share() { "group.share.session.timeout.ms" } else { "session.timeout.ms" };
        let wait = Wait::within(kind, session, setting);
        (overdue || is_silent(scene, member)).then_some(Wait { overdue, ..wait })
    })
}

/// Returns whether a member is a simulated consumer that's no longer running.
fn is_silent(scene: &Scene, member: &MemberInfo) -> bool {
    if let Some((_, consumer)) = scene.consumer_of(member) {
        return scene.hosts.get(&consumer.host).is_some_and(|host| host.process != Process::Running);
    }
    let mut named = scene.hosts.values().filter(|host| host.role.reads() && host.name == member.client);
    named.next_back().is_some_and(|host| !host.process.is_up())
}

fn rebalance(id: &Arc<str>, group: &GroupView) -> Option<Wait> {
    let countdown = group.rebalance.filter(|_| group.state.rebalances())?;
    let joins = group.state == GroupState::PreparingRebalance;
    let missing = |member: &&MemberInfo| if joins { !member.awaits_join } else { !member.awaits_sync };
    let missing = match group.gathers {
        true => Vec::new(),
        false => group.members.iter().filter(missing).map(|member| member.client.clone()).collect(),
    };
    let setting = if group.gathers { "group.initial.rebalance.delay.ms" } else { "max.poll.interval.ms" };
    Some(Wait::within(WaitKind::Rebalance { group: id.clone(), missing }, countdown, setting))
}

fn not_polling(name: &Arc<str>, view: &ConsumerView) -> Option<Wait> {
    let kind = WaitKind::NotPolling { group: view.group.clone()?, consumer: name.clone() };
    Some(Wait::within(kind, view.overworked?, "max.poll.interval.ms"))
}

fn acknowledgement(name: &Arc<str>, view: &ProducerView, now: SimTime) -> Option<Wait> {
    let (partition, countdown) = view.oldest.clone().filter(|(_, countdown)| now > countdown.since + LONG)?;
    let kind = WaitKind::AwaitingAck { producer: name.clone(), partition };
    Some(Wait::within(kind, countdown, "delivery.timeout.ms"))
}

/// Adds the waits for missing leaders and for followers that need to catch up.
fn partitions(scene: &Scene, now: SimTime, all: &mut Vec<Wait>) {
    let runs = |id: i32| {
        let stops = scene.brokers.get(&id).is_some_and(|broker| broker.phase == BrokerPhase::Stopping);
        scene.broker_process(id) == Process::Running && !stops
    };
    let lacks = |tp: &TopicPartition, broker: i32| {
        let end = scene.leader_replica(tp).map_or(0, |(_, replica)| replica.leo);
        runs(broker) && scene.replicas.get(&(tp.clone(), broker)).is_some_and(|replica| replica.leo < end)
    };
    for (tp, view) in &scene.partitions {
        if view.leader.is_none() {
            let candidates = view.isr.iter().chain(&view.elr).copied().collect();
            let since = view.election.map_or(SimTime::ZERO, |election| election.at);
            all.push(Wait::open(WaitKind::NoLeader { partition: tp.clone(), candidates }, since));
        } else if view.isr.len() < view.copies() {
            // A replica that's stalled or can't reach the leader isn't catching up.
            let reaches = |id: i32| view.leader.is_some_and(|leader| !scene.broker_link(leader, id).cut);
            let is_out = |id: &&i32| !view.isr.contains(id) && !view.adding.contains(id);
            let fetches = |id: &&i32| scene.beliefs.get(&(tp.clone(), **id)).is_none_or(|replica| !replica.is_stalled);
            let lagging = view.replicas.iter().filter(is_out).filter(fetches).filter(|id| runs(**id) && reaches(**id));
            for broker in lagging {
                let since = scene.brokers.get(broker).map_or(SimTime::ZERO, |broker| broker.fenced_since);
                all.push(Wait::open(WaitKind::CatchingUp { partition: tp.clone(), broker: *broker }, since));
            }
        }
    }
    for ((tp, broker), replica) in &scene.replicas {
        if let Some(behind) = replica.behind.filter(|behind| now > behind.since + LATE_FETCH && lacks(tp, *broker)) {
            let kind = WaitKind::ReplicaBehind { partition: tp.clone(), broker: *broker };
            all.push(Wait::within(kind, behind, "replica.lag.time.max.ms"));
        }
    }
}

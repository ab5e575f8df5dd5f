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
const MIN_WAIT: SimDuration = SimDuration::from_millis(250);

/// A heartbeat counts as missed once it's this late. During fast-forward, the scene can be up to a quarter of a second
/// old.
const HEARTBEAT_GRACE: SimDuration = SimDuration::from_millis(500);

/// A caught-up follower fetches twice a second (`replica.fetch.wait.max.ms`), so it only counts as late after this
/// long.
const LATE_FETCH_THRESHOLD: SimDuration = SimDuration::from_secs(1);

/// Returns every wait at `now`, most important first.
pub fn waits(scene: &Scene, now: SimTime) -> Vec<Wait> {
    let mut waits: Vec<Wait> = Vec::new();
    waits.extend(election_wait(scene));
    waits.extend(zookeeper_wait(scene));
    waits.extend(scene.brokers.iter().filter_map(|(id, view)| broker_wait(scene, *id, view, now)));
    waits.extend(scene.groups.iter().flat_map(|(id, group)| member_waits(scene, id, group, now)));
    waits.extend(scene.groups.iter().filter_map(|(id, group)| rebalance_wait(id, group)));
    waits.extend(scene.consumers.iter().filter_map(|(name, view)| poll_wait(name, view)));
    waits.extend(scene.producers.iter().filter_map(|(name, view)| ack_wait(name, view, now)));
    add_partition_waits(scene, now, &mut waits);
    let tool = |(host, view): (u32, &super::hosts::HostView)| {
        Wait::without_timeout(WaitKind::Tool { name: view.name.clone(), host }, view.since)
    };
    waits.extend(scene.tools().map(tool));
    waits.order_by(|a, b| a.kind.cmp(&b.kind));
    waits
}

impl Wait {
    /// Creates a wait for a pause in a script.
    pub(crate) fn pause(since: SimTime, until: SimTime) -> Self {
        Self { until: Some(until), ..Self::without_timeout(WaitKind::Pause, since) }
    }

    fn without_timeout(kind: WaitKind, since: SimTime) -> Self {
        Self { kind, since, until: None, setting: None, overdue: false }
    }

    fn with_timeout(kind: WaitKind, countdown: Countdown, setting: &'static str) -> Self {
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

fn election_wait(scene: &Scene) -> Option<Wait> {
    // A cluster that's down isn't waiting for an election.
    let is_awaited = |id: &&i32| scene.clusters.is_none() || scene.controller_process(**id).is_up();
    let leaderless = |id: &i32| Some((scene.side_of_node(*id), scene.quorum_of(*id).leaderless_since?));
    let (side, since) = scene.controllers.keys().filter(is_awaited).find_map(leaderless)?;
    let running = scene
        .controllers
        .iter()
        .filter(|(id, _)| scene.side_of_node(**id) == side)
        .filter(|(id, _)| scene.controller_process(**id) == Process::Running);
    let next = running.filter_map(|(id, view)| Some((view.patience?, *id))).min();
    let kind = WaitKind::Election { next: next.map(|(_, id)| id) };
    Some(match next {
        Some((until, _)) => Wait::with_timeout(kind, Countdown { since, until }, "controller.quorum.fetch.timeout.ms"),
        None => Wait::without_timeout(kind, since),
    })
}

/// Returns the first unmet step in ZooKeeper mode: an ensemble leader, then a controller, then the controller's
/// failover. Each needs the one before it.
fn zookeeper_wait(scene: &Scene) -> Option<Wait> {
    let ensemble = scene.ensemble.as_ref()?;
    if let Some(since) = ensemble.leaderless_since {
        return Some(Wait::without_timeout(WaitKind::ZooKeeperLeader { has_majority: !scene.lacks_majority() }, since));
    }
    let Some(controller) = ensemble.controller else {
        let has_candidates =
            scene.brokers.iter().any(|(id, view)| !view.fenced && scene.broker_process(*id) == Process::Running);
        return ensemble
            .writes
            .last()
            .filter(|_| has_candidates)
            .map(|write| Wait::without_timeout(WaitKind::Race, write.at));
    };
    // A new controller first removes a dead broker's leadership, and elects a replacement in a second step.
    let can_lead = |id: &i32| scene.brokers.get(id).is_some_and(|view| !view.fenced);
    let needs_failover = |partition: &PartitionView, id: i32| match partition.leader {
        Some(_) => partition.isr.contains(&id),
        None => partition.replicas.contains(&id) && partition.isr.iter().any(can_lead),
    };
    let has_pending_failover = |id: i32| scene.partitions.values().any(|it| needs_failover(it, id));
    let (broker, view) = scene.brokers.iter().find(|(id, view)| view.fenced && has_pending_failover(**id))?;
    let is_controller_running = scene.broker_process(controller) == Process::Running;
    is_controller_running.then(|| Wait::without_timeout(WaitKind::Failover { broker: *broker }, view.fenced_since))
}

fn broker_wait(scene: &Scene, id: i32, view: &BrokerView, now: SimTime) -> Option<Wait> {
    let host = scene.hosts.get(&view.host)?;
    // A broker that lost its znode isn't starting. It keeps running as before.
    let is_starting =
        view.fenced && scene.ensemble.is_none() || matches!(view.phase, BrokerPhase::Starting | BrokerPhase::Recovery);
    match host.process {
        Process::Running if view.phase == BrokerPhase::Stopping => {
            return Some(Wait::without_timeout(WaitKind::BrokerStopping { broker: id }, host.since));
        }
        Process::Running if is_starting => {
            return Some(Wait::without_timeout(WaitKind::BrokerStarting { broker: id }, host.since));
        }
        _ => {}
    }
    let session = view.session.filter(|_| !view.fenced)?;
    let overdue = now > session.since + view.heartbeat + HEARTBEAT_GRACE;
    let setting = if scene.ensemble.is_some() { "zookeeper.session.timeout.ms" } else { "broker.session.timeout.ms" };
    let wait = Wait::with_timeout(WaitKind::BrokerSilent { broker: id }, session, setting);
    (overdue || host.process != Process::Running).then_some(Wait { overdue, ..wait })
}

fn member_waits<'a>(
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
        let overdue = now > session.since + interval + HEARTBEAT_GRACE;
        let kind = WaitKind::MemberSilent { group: id.clone(), member: member.client.clone() };
        let setting = match member.target {
            _ if group.is_share() => "group.share.session.timeout.ms",
            Some(_) => "group.consumer.session.timeout.ms",
            None => "session.timeout.ms",
        };
        let wait = Wait::with_timeout(kind, session, setting);
        (overdue || is_member_down(scene, member)).then_some(Wait { overdue, ..wait })
    })
}

/// Returns whether a member is a simulated consumer that's no longer running.
pub(crate) fn is_member_down(scene: &Scene, member: &MemberInfo) -> bool {
    if let Some((_, consumer)) = scene.consumer_of(member) {
        return scene.hosts.get(&consumer.host).is_some_and(|host| host.process != Process::Running);
    }
    let mut named = scene.hosts.values().filter(|host| host.role.reads() && host.name == member.client);
    named.next_back().is_some_and(|host| !host.process.is_up())
}

fn rebalance_wait(id: &Arc<str>, group: &GroupView) -> Option<Wait> {
    let countdown = group.rebalance.filter(|_| group.state.rebalances())?;
    let is_joining = group.state == GroupState::PreparingRebalance;
    let is_missing = |member: &&MemberInfo| if is_joining { !member.awaits_join } else { !member.awaits_sync };
    let missing = match group.gathers {
        true => Vec::new(),
        false => group.members.iter().filter(is_missing).map(|member| member.client.clone()).collect(),
    };
    let setting = if group.gathers { "group.initial.rebalance.delay.ms" } else { "max.poll.interval.ms" };
    Some(Wait::with_timeout(WaitKind::Rebalance { group: id.clone(), missing }, countdown, setting))
}

fn poll_wait(name: &Arc<str>, view: &ConsumerView) -> Option<Wait> {
    let kind = WaitKind::NotPolling { group: view.group.clone()?, consumer: name.clone() };
    Some(Wait::with_timeout(kind, view.overworked?, "max.poll.interval.ms"))
}

fn ack_wait(name: &Arc<str>, view: &ProducerView, now: SimTime) -> Option<Wait> {
    let (partition, countdown) = view.oldest.clone().filter(|(_, countdown)| now > countdown.since + MIN_WAIT)?;
    let kind = WaitKind::AwaitingAck { producer: name.clone(), partition };
    Some(Wait::with_timeout(kind, countdown, "delivery.timeout.ms"))
}

/// Adds the waits for missing leaders and for followers that need to catch up.
fn add_partition_waits(scene: &Scene, now: SimTime, waits: &mut Vec<Wait>) {
    let is_running = |id: i32| {
        let is_stopping = scene.brokers.get(&id).is_some_and(|broker| broker.phase == BrokerPhase::Stopping);
        scene.broker_process(id) == Process::Running && !is_stopping
    };
    let is_behind = |tp: &TopicPartition, broker: i32| {
        let end = scene.leader_replica(tp).map_or(0, |(_, replica)| replica.leo);
        is_running(broker) && scene.replicas.get(&(tp.clone(), broker)).is_some_and(|replica| replica.leo < end)
    };
    for (tp, view) in &scene.partitions {
        if view.leader.is_none() {
            let candidates = view.isr.iter().chain(&view.elr).copied().collect();
            let since = view.election.map_or(SimTime::ZERO, |election| election.at);
            waits.push(Wait::without_timeout(WaitKind::NoLeader { partition: tp.clone(), candidates }, since));
        } else if view.isr.len() < view.replication_factor() {
            // A replica that's stalled or can't reach the leader isn't catching up.
            let can_reach_leader = |id: i32| view.leader.is_some_and(|leader| !scene.broker_link(leader, id).cut);
            let is_out_of_sync = |id: &&i32| !view.isr.contains(id) && !view.adding.contains(id);
            let is_fetching =
                |id: &&i32| scene.beliefs.get(&(tp.clone(), **id)).is_none_or(|replica| !replica.is_stalled);
            let lagging = view
                .replicas
                .iter()
                .filter(is_out_of_sync)
                .filter(is_fetching)
                .filter(|id| is_running(**id) && can_reach_leader(**id));
            for broker in lagging {
                let since = scene.brokers.get(broker).map_or(SimTime::ZERO, |broker| broker.fenced_since);
                waits.push(Wait::without_timeout(
                    WaitKind::CatchingUp { partition: tp.clone(), broker: *broker },
                    since,
                ));
            }
        }
    }
    for ((tp, broker), replica) in &scene.replicas {
        if let Some(behind) =
            replica.behind.filter(|behind| now > behind.since + LATE_FETCH_THRESHOLD && is_behind(tp, *broker))
        {
            let kind = WaitKind::ReplicaBehind { partition: tp.clone(), broker: *broker };
            waits.push(Wait::with_timeout(kind, behind, "replica.lag.time.max.ms"));
        }
    }
}

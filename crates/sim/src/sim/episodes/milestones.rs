//! The decisions and the messages that determined how long a stall lasted.
//!
//! A decision is logged when a machine makes it, along with the message that prompted it. A stall's milestones are the
//! decisions about whatever its waits were for, plus the message that started each of their timers.

use super::Client;
use super::decisions::Decision;
use super::history::StoredStall;
use super::inquiry::Inquiry;
use super::obstacle::{Obstacle, Reason};
use super::wording::marked_name;
use crate::base::reports::{Exchange, Milestone, StallKind};
use crate::base::{EventId, HostId, SimTime, Sort, SortedMap, TopicPartition, Vector};
use crate::machine::{Fact, ZkModeFact};
use crate::sim::World;
use crate::wire::zookeeper::kind_name;
use crate::wire::{ApiKey, ErrorCode, Message, ResponseKind};
use std::sync::Arc;

/// Beyond this many, the oldest stalls lose their milestones.
const MAX_ENTRIES: usize = 20_000;

/// Each of these restarts the timer of a member's session.
const MEMBER_SESSION_APIS: [ApiKey; 6] = [
    ApiKey::Heartbeat,
    ApiKey::OffsetCommit,
    ApiKey::JoinGroup,
    ApiKey::SyncGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
];

#[derive(Clone, Debug, Default)]
pub(super) struct Milestones {
    /// In the order in which they were logged.
    entries: Vector<Arc<Entry>>,
    pub(super) dropped_before: Option<SimTime>,
}

#[derive(Debug)]
struct Entry {
    logged_at: SimTime,
    concern: Concern,
    milestone: Milestone,
}

/// The stalls that a milestone belongs to.
#[derive(Clone, Debug, PartialEq)]
enum Concern {
    /// Those that waited for this broker or member.
    Host(HostId),
    /// Those that waited for a controller.
    Quorum,
    /// Those that needed this partition.
    Leader(TopicPartition),
    Isr(TopicPartition),
    /// This client's stalls in these partitions.
    Flows(Client, Vec<TopicPartition>),
}

impl Milestones {
    fn add(&mut self, now: SimTime, concern: Concern, milestone: Milestone) {
        self.entries.push_back(Arc::new(Entry { logged_at: now, concern, milestone }));
        if self.entries.len() > MAX_ENTRIES {
            self.dropped_before = self.entries.pop_front().map(|entry| entry.logged_at);
        }
    }

    fn since(&self, start: SimTime) -> impl Iterator<Item = &Entry> {
        let first = self.entries.partition_point(|entry| entry.logged_at < start);
        (first..self.entries.len()).map(|index| &*self.entries[index])
    }

    /// Returns a stall's milestones, in order.
    pub(super) fn of(&self, stall: &StoredStall) -> Vec<Milestone> {
        let obstacles = || stall.waits.all.iter().map(|(_, obstacle)| obstacle);
        let belongs = |concern: &Concern| match concern {
            Concern::Host(host) => obstacles().any(|it| it.reason.awaited_host() == Some(*host)),
            Concern::Quorum => obstacles().any(|it| it.reason.awaits_controller()),
            Concern::Leader(tp) | Concern::Isr(tp) => {
                *tp == stall.last_partition || obstacles().any(|it| it.via.as_ref() == Some(tp))
            }
            Concern::Flows(client, partitions) => *client == stall.client && partitions.contains(&stall.last_partition),
        };

        let start = stall.waits.start();
        let logged = self.since(start).take_while(|entry| entry.logged_at <= stall.end);
        let decisions = logged.filter(|entry| entry.milestone.at >= start && belongs(&entry.concern));

        let mut milestones = Vec::from_iter(obstacles().filter_map(timer_start));
        milestones.extend(decisions.map(|entry| entry.milestone.clone()));
        milestones.order_by_key(|milestone| (milestone.at, milestone.event));
        milestones.dedup();
        milestones
    }

    /// Logs a fact if it's a milestone. `input` is the message that its machine was handling, if any.
    pub(super) fn on_decision(&mut self, world: &World, decision: &Decision, input: Option<Exchange>) {
        let (now, event, host) = (world.now(), decision.event, decision.host);
        let mut add = |concern, text: String, exchange| {
            self.add(now, concern, Milestone { at: now, event, host, text, exchange });
        };
        let flows = |group: &Arc<str>, partitions: &[TopicPartition]| {
            Concern::Flows(Client::Group(group.clone()), partitions.to_vec())
        };

        match &decision.fact {
            Fact::BrokerFenced { broker } | Fact::ZkMode(ZkModeFact::BrokerGone { broker }) => {
                let verb = if matches!(decision.fact, Fact::BrokerFenced { .. }) { "Fences" } else { "Removes" };
                if let Some(gone) = world.host_of_node(*broker) {
                    add(Concern::Host(gone), format!("{verb} broker {broker}"), None);
                }
            }
            Fact::ControllerActive { .. } => add(Concern::Quorum, "Becomes the active controller".into(), None),

            Fact::PartitionChanged { partition, leader, isr, .. } if let Some(old) = &decision.old_roles => {
                if old.leader != *leader {
                    let text = leader.map_or("Finds no leader".into(), |leader| format!("Elects broker {leader}"));
                    add(Concern::Leader(partition.clone()), text, None);
                } else if old.isr() != isr {
                    add(Concern::Isr(partition.clone()), format!("Sets the ISR to {isr:?}"), None);
                }
            }
            Fact::BecameLeader { partition, .. } => {
                add(Concern::Leader(partition.clone()), "Becomes the leader".into(), input);
            }

            Fact::MemberRemoved { .. } if let Some(member) = decision.member => {
                add(Concern::Host(member), format!("Removes {}", marked_name(world, member)), input);
            }
            Fact::PartitionsRevoked { group, partitions, .. } => {
                add(flows(group, partitions), "Revokes the partition".into(), input)
            }
            Fact::PartitionsLost { group, partitions, .. } => {
                add(flows(group, partitions), "Loses the partition".into(), input)
            }
            Fact::PartitionsAssigned { group, added, .. } if !added.is_empty() => {
                let apis = [ApiKey::SyncGroup, ApiKey::ConsumerGroupHeartbeat];
                add(flows(group, added), "Gets the partition".into(), latest_response(world, host, &apis));

                if let Some(join) = latest_response(world, host, &[ApiKey::JoinGroup]) {
                    self.add(now, flows(group, added), Milestone::of_request(join, "Joins the group"));
                }
            }
            _ => {}
        }
    }

    /// Logs how a client got going again, after a stall that began at `start`.
    pub(super) fn on_recovery(&mut self, world: &World, host: HostId, flow: (Client, &TopicPartition), start: SimTime) {
        let (now, (client, tp)) = (world.now(), flow);
        let text = if matches!(client, Client::Producer(_) | Client::Application(_, StallKind::Writes)) {
            "Writes again"
        } else {
            "Reads again"
        };
        let concern = Concern::Flows(client, vec![tp.clone()]);

        let elections = self.since(start).filter(|entry| entry.concern == Concern::Leader(tp.clone()));
        let election = elections.map(|entry| entry.milestone.event).min();
        let is_after_election = |it: &Exchange| election.is_some_and(|election| it.last_message().id > election);
        if let Some(refresh) = latest_response(world, host, &[ApiKey::Metadata]).filter(is_after_election) {
            self.add(now, concern.clone(), Milestone::of_response(refresh, "Finds the new leader"));
        }

        // If the application was busy, its records arrived some time ago.
        let connections = world.connections.iter().filter(|(_, connection)| connection.client == host);
        let exchange = connections
            .filter_map(|(_, connection)| connection.exchanges.arrived_at(now))
            .find(|it| it.response.is_some() && is_one_of(it, &[ApiKey::Produce, ApiKey::Fetch, ApiKey::ShareFetch]));
        let event = EventId(world.event_count());
        self.add(now, concern, Milestone { at: now, event, host, text: text.into(), exchange });
    }
}

impl World {
    /// Logs a message that has just arrived, if it tells a classic member about a rebalance. No fact reports that.
    pub(in crate::sim) fn observe_episode_message(&mut self, message: &Message, exchange: Exchange) {
        if let Message::Response(response) = message
            && let ResponseKind::Heartbeat(body) = &response.body
            && body.error_code == ErrorCode::REBALANCE_IN_PROGRESS.0
        {
            let milestone = Milestone::of_response(exchange, "Learns of the rebalance");
            let now = self.now();
            self.episodes.milestones.add(now, Concern::Host(exchange.client), milestone);
        }
    }
}

impl Inquiry<'_> {
    /// Adds the message that last restarted an obstacle's timer.
    pub(super) fn with_last_contact(&self, obstacle: Obstacle) -> Obstacle {
        let latest = |client: HostId, timeout, renews: &dyn Fn(&Exchange) -> bool| {
            // A later message is from a new process, which can't renew its predecessor's session.
            let is_in_time = |it: &Exchange| {
                it.request.arrived_at.zip(obstacle.until).is_some_and(|(at, until)| at + timeout <= until)
            };
            self.world.latest_exchanges(client).filter(|it| renews(it) && is_in_time(it)).max_by_key(|it| it.request.id)
        };

        let message = match obstacle.reason {
            Reason::BrokerSession { broker, timeout } | Reason::OldSession { broker, timeout } => {
                latest(broker, timeout, &|it| is_one_of(it, &[ApiKey::BrokerHeartbeat]))
            }
            Reason::ZooKeeperSession { broker, timeout } | Reason::ControllerSession { broker, timeout } => {
                latest(broker, timeout, &|it| kind_name(it.api).is_some())
            }
            Reason::MemberSession { host: Some(member), timeout, .. } => {
                latest(member, timeout, &|it| is_one_of(it, &MEMBER_SESSION_APIS))
            }
            Reason::LaggingFollower { leader, follower, .. } => {
                self.replica_fetches.get_or_init(|| self.find_replica_fetches()).get(&(follower, leader)).copied()
            }
            _ => return obstacle,
        };
        obstacle.started_by(message)
    }

    /// Returns the latest Fetch that each broker has received from each of its followers.
    fn find_replica_fetches(&self) -> SortedMap<(HostId, HostId), Exchange> {
        let connections = self.world.connections.iter().filter_map(|(_, connection)| {
            let server = self.world.server_on(connection.server?)?;
            let is_for_metadata = server.controller_listener() == Some(&connection.listener);
            let fetch = connection.exchanges.latest_received().filter(|it| is_one_of(it, &[ApiKey::Fetch]))?;
            (!is_for_metadata).then_some(((fetch.client, fetch.server), fetch))
        });
        connections.collect()
    }
}

fn timer_start(obstacle: &Obstacle) -> Option<Milestone> {
    let text = match obstacle.reason {
        Reason::RequestTimeout { .. } | Reason::HeartbeatTimeout { .. } => "Sends a request that gets no response",
        Reason::LaggingFollower { .. } => "Last fetch",
        _ => "Last contact",
    };
    Some(Milestone::of_request(**obstacle.message.as_ref()?, text))
}

fn is_one_of(exchange: &Exchange, apis: &[ApiKey]) -> bool {
    apis.iter().any(|api| *api as i16 == exchange.api)
}

/// Returns a client's latest exchange that uses one of `apis` and has a response.
fn latest_response(world: &World, client: HostId, apis: &[ApiKey]) -> Option<Exchange> {
    let answered = world.latest_exchanges(client).filter(|it| is_one_of(it, apis) && it.response.is_some());
    answered.max_by_key(|it| it.last_message().id)
}

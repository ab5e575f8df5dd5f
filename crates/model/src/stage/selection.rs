//! The selection on the stage: its name, its screen reader text, and arrow key navigation.

use crate::base::{EventId, TopicPartition};
use crate::scene::{
    AssignmentStatus, ConsumerView, GroupState, PacketView, Process, Role, Scene, lag_text, partition_words,
    replica_sentence,
};
use crate::text::count;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something on the stage that can be selected.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Selection {
    /// A partition as a whole.
    Partition(TopicPartition),
    /// A broker's replica of a partition.
    Replica(TopicPartition, i32),
    Broker(i32),
    Controller(i32),
    /// A client or a tool, by host.
    Client(u32),
    Group(Arc<str>),
    /// The link between two hosts.
    Link(u32, u32),
    /// A message in flight.
    Packet(EventId),
    ZooKeeper(i32),
}

/// A direction for keyboard navigation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NavDirection {
    Left,
    Right,
    Up,
    Down,
    /// The first item in the row.
    First,
    /// The last item in the row.
    Last,
}

impl Selection {
    /// Selects the link between two hosts. The order of the arguments doesn't matter.
    pub fn link(a: u32, b: u32) -> Self {
        Self::Link(a.min(b), a.max(b))
    }

    /// Returns the selected partition, or the partition of the selected replica.
    pub fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::Partition(tp) | Self::Replica(tp, _) => Some(tp),
            _ => None,
        }
    }

    /// Returns the host that a fault on this selection would affect: a replica's broker, a partition's leader, or a
    /// group's coordinator.
    pub fn host(&self, scene: &Scene) -> Option<u32> {
        let broker = |id: &i32| scene.brokers.get(id).map(|b| b.host);
        match self {
            Self::Replica(_, id) | Self::Broker(id) => broker(id),
            Self::Partition(tp) => broker(&scene.partitions.get(tp)?.leader?),
            Self::Controller(id) => scene.controllers.get(id).map(|c| c.host),
            Self::ZooKeeper(id) => scene.ensemble.as_ref()?.servers.get(id).map(|it| it.host),
            Self::Client(host) => scene.hosts.contains_key(host).then_some(*host),
            Self::Group(id) => broker(&scene.groups.get(id)?.coordinator?),
            Self::Link(..) | Self::Packet(_) => None,
        }
    }

    /// Returns whether the selection still exists. Messages are looked up in `flights`.
    pub fn exists(&self, scene: &Scene, flights: &[PacketView]) -> bool {
        match self {
            Self::Partition(tp) => scene.partitions.contains_key(tp),
            Self::Replica(tp, broker) => scene.partitions.get(tp).is_some_and(|p| p.replicas.contains(broker)),
            Self::Broker(id) => scene.brokers.contains_key(id),
            Self::Controller(id) => scene.controllers.contains_key(id),
            Self::ZooKeeper(_) => self.host(scene).is_some(),
            Self::Client(host) => scene.hosts.get(host).is_some_and(|h| h.role != Role::Tool || h.process.is_up()),
            Self::Group(id) => scene.groups.contains_key(id),
            Self::Link(a, b) => scene.hosts.contains_key(a) && scene.hosts.contains_key(b),
            Self::Packet(id) => flights.iter().any(|p| p.id == *id),
        }
    }

    /// Returns the display name, such as `broker 2`, `orders-0`, or `link broker 1 to broker 3`.
    pub fn name(&self, scene: &Scene) -> String {
        match self {
            Self::Partition(tp) => tp.to_string(),
            Self::Replica(tp, broker) => format!("{tp} on broker {broker}"),
            Self::Broker(id) => format!("broker {id}"),
            Self::Controller(id) => format!("controller {id}"),
            Self::ZooKeeper(id) => format!("zookeeper {id}"),
            Self::Client(host) => scene.host_name(*host).to_string(),
            Self::Group(id) => format!("group {id}"),
            Self::Link(a, b) => format!("link {} to {}", scene.host_name(*a), scene.host_name(*b)),
            Self::Packet(id) => format!("message {}", id.0),
        }
    }

    /// Returns the glossary term for the selection, if it has one.
    pub fn term(&self, scene: &Scene) -> Option<&'static str> {
        Some(match self {
            Self::Partition(_) => "partition",
            Self::Replica(tp, broker) if scene.partitions.get(tp)?.leader == Some(*broker) => "leader",
            Self::Replica(..) => "follower",
            Self::Broker(_) => "broker",
            Self::Controller(_) => "controller",
            Self::ZooKeeper(_) => "ZooKeeper",
            Self::Client(host) => match scene.hosts.get(host)?.role {
                Role::Registry => "schema registry",
                role @ (Role::Producer | Role::Consumer) => role.word(),
                _ => return None,
            },
            Self::Group(_) => "consumer group",
            Self::Packet(_) => "request",
            Self::Link(..) => return None,
        })
    }

    /// Returns the ID of the selection's DOM element.
    pub fn id(&self) -> String {
        match self {
            Self::Partition(tp) => format!("at-{tp}"),
            Self::Replica(tp, broker) => format!("at-{tp}-on-{broker}"),
            Self::Broker(id) => format!("at-broker-{id}"),
            Self::Controller(id) => format!("at-controller-{id}"),
            Self::ZooKeeper(id) => format!("at-zookeeper-{id}"),
            Self::Client(host) => format!("at-client-{host}"),
            Self::Group(id) => format!("at-group-{id}"),
            Self::Link(a, b) => format!("at-link-{a}-{b}"),
            Self::Packet(id) => format!("at-message-{}", id.0),
        }
    }

    /// Describes the selection for screen readers.
    pub fn sentence(&self, scene: &Scene, now: f64) -> String {
        match self {
            Self::Replica(tp, broker) => replica_sentence(scene, tp, *broker),
            Self::Partition(tp) => {
                let leader = scene.partitions.get(tp).and_then(|p| p.leader);
                let leadership = leader.map_or("offline".into(), |id| format!("led by broker {id}"));
                let status = partition_words(scene, tp, now).0;
                if status.is_empty() { format!("{tp}, {leadership}") } else { format!("{tp}, {leadership}, {status}") }
            }
            Self::Broker(id) => describe_broker(scene, *id),
            Self::Controller(id) => match scene.controllers.get(id) {
                Some(c) => {
                    let process = process_word(scene.controller_process(*id)).unwrap_or("running");
                    format!("controller {id}, {}, {process}, epoch {}, log end offset {}", c.role, c.epoch, c.leo)
                }
                None => self.name(scene),
            },
            Self::Client(host) => match scene.hosts.get(host) {
                Some(h) => {
                    let state = process_word(h.process).map(|w| format!(", {w}")).unwrap_or_default();
                    let consumer = scene.consumers.get(&h.name).filter(|_| h.role.reads());
                    let assignment = consumer.map(|c| describe_assignment(scene, c)).unwrap_or_default();
                    format!("{} {}{state}{assignment}", h.role.word(), h.name)
                }
                None => self.name(scene),
            },
            Self::ZooKeeper(id) => {
                let role = scene.ensemble.as_ref().and_then(|it| it.servers.get(id)).map(|it| it.role.word());
                let state = process_word(scene.zookeeper_process(*id)).or(role).unwrap_or_default();
                format!("ZooKeeper server {id}, {state}")
            }
            Self::Group(id) => describe_group(scene, id),
            Self::Link(..) | Self::Packet(_) => self.name(scene),
        }
    }

    /// Returns the selection that an arrow key moves to, given everything reachable, row by row.
    pub fn moved_in(&self, direction: NavDirection, rows: &[Vec<Self>]) -> Option<Self> {
        let position = rows.iter().enumerate().find_map(|(r, row)| Some((r, row.iter().position(|s| s == self)?)));
        let Some((r, c)) = position else {
            let mut all = rows.iter().flatten();
            return all.clone().find(|s| s.partition() == self.partition()).or_else(|| all.next()).cloned();
        };
        match direction {
            NavDirection::Left => c.checked_sub(1).map(|c| rows[r][c].clone()),
            NavDirection::Right => rows[r].get(c + 1).cloned(),
            NavDirection::First => rows[r].first().cloned(),
            NavDirection::Last => rows[r].last().cloned(),
            NavDirection::Up => r.checked_sub(1).and_then(|r| self.nearest(&rows[r], c)),
            NavDirection::Down => rows.get(r + 1).and_then(|row| self.nearest(row, c)),
        }
    }

    /// Picks the best match in another row: a replica of the same partition, then an item of the same kind, then the
    /// item at the same index.
    fn nearest(&self, row: &[Self], index: usize) -> Option<Self> {
        let is_same_partition = |s: &&Self| self.partition().is_some() && s.partition() == self.partition();
        let is_same_kind = |s: &&Self| std::mem::discriminant(*s) == std::mem::discriminant(self);
        let at_same_index = || row.get(index.min(row.len().checked_sub(1)?));
        row.iter().find(is_same_partition).or_else(|| row.iter().find(is_same_kind)).or_else(at_same_index).cloned()
    }
}

/// Describes a group member's partitions, such as `, in group billing, owns orders-0, about to get orders-2`.
fn describe_assignment(scene: &Scene, consumer: &ConsumerView) -> String {
    let Some(group) = &consumer.group else { return String::new() };
    if let Some(view) = scene.groups.get(group).filter(|it| it.is_share()) {
        let locks = view.locks(Some(&scene.host_name(consumer.host)));
        return format!(", in share group {group}, holds {}", count(locks, "record"));
    }
    let assignment = scene.assignment_statuses(consumer);
    let describe = |wanted: AssignmentStatus, label: &str| {
        let partitions: Vec<String> = assignment
            .iter()
            .filter(|(_, status)| *status == wanted)
            .map(|(tp, _)| tp.to_string())
            .take(MAX_LISTED_PARTITIONS)
            .collect();
        if partitions.is_empty() { String::new() } else { format!(", {label} {}", partitions.join(", ")) }
    };
    let owns =
        if assignment.is_empty() { ", owns no partitions".into() } else { describe(AssignmentStatus::Owned, "owns") };
    let (revoked, next) =
        (describe(AssignmentStatus::Revoked, "revoking"), describe(AssignmentStatus::Assigned, "about to get"));
    format!(", in group {group}{owns}{revoked}{next}")
}

/// The maximum number of partitions to list in a description.
const MAX_LISTED_PARTITIONS: usize = 6;

fn describe_group(scene: &Scene, id: &str) -> String {
    let Some(group) = scene.groups.get(id) else { return format!("group {id}") };
    let coordinator = group.coordinator.map_or("no coordinator".into(), |id| format!("coordinator broker {id}"));
    if group.state == GroupState::Unknown {
        return format!("group {id}, not loaded on any broker, {coordinator}");
    }
    let members = count(group.members.len() as i64, "member");
    let (state, generation, lag) = (group_word(group.state), group.generation_text(), lag_text(scene, group));
    let kind = if group.is_share() { "share " } else { "" };
    format!("{kind}group {id}, {state}, {generation}, {members}, lag {lag}, {coordinator}")
}

/// Returns a short description of a group's state.
pub fn group_word(state: GroupState) -> &'static str {
    match state {
        GroupState::Unknown => "not loaded",
        GroupState::Empty => "empty",
        GroupState::PreparingRebalance => "rebalancing: members joining",
        GroupState::CompletingRebalance => "rebalancing: leader assigning",
        GroupState::Stable => "stable",
        GroupState::Assigning => "awaiting assignment",
        GroupState::Reconciling => "moving partitions",
    }
}

/// Returns a one-word label for a process state, or `None` if it's running.
pub fn process_word(process: Process) -> Option<&'static str> {
    match process {
        Process::Running => None,
        Process::Paused => Some("paused"),
        Process::Crashed => Some("down"),
        Process::Stopped => Some("stopped"),
    }
}

fn describe_broker(scene: &Scene, id: i32) -> String {
    let Some(broker) = scene.brokers.get(&id) else { return format!("broker {id}") };
    let rack = broker.rack.as_ref().map(|rack| format!(", rack {rack}")).unwrap_or_default();
    let process = process_word(scene.broker_process(id)).unwrap_or("running");
    let fenced = if broker.fenced { format!(", {}", scene.out_of_service()) } else { String::new() };
    let controller = if scene.is_controller(id) { ", controller" } else { "" };
    format!(
        "broker {id}{rack}, {process}{fenced}{controller}, leader count {}, replica count {}",
        broker.leads, broker.holds
    )
}

/// Returns the selection for a controller or, in ZooKeeper mode, a ZooKeeper server.
pub fn quorum_node_selection(scene: &Scene, id: i32) -> Selection {
    if scene.ensemble.is_some() { Selection::ZooKeeper(id) } else { Selection::Controller(id) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::fixture;

    fn replica(p: i32, broker: i32) -> Selection {
        Selection::Replica(TopicPartition::new("orders", p), broker)
    }

    #[test]
    fn every_selection_has_screen_reader_text() {
        let scene = fixture::two_faults();
        let describe = |s: Selection| s.sentence(&scene, 12.8e6);
        assert_eq!(
            describe(replica(0, 3)),
            "orders-0 on broker 3, follower, out of ISR, 6 behind, high watermark 44, log end offset 44"
        );
        assert_eq!(
            describe(replica(0, 1)),
            "orders-0 on broker 1, leader, high watermark 46 (stalled), log end offset 50"
        );
        assert_eq!(describe(Selection::Broker(2)), "broker 2, rack b, down, fenced, leader count 0, replica count 3");
        assert_eq!(
            describe(Selection::Controller(102)),
            "controller 102, leader, running, epoch 3, log end offset 320"
        );
        assert_eq!(
            describe(Selection::Group("billing".into())),
            "group billing, rebalancing: leader assigning, generation 9, 3 members, lag 9, coordinator broker 3"
        );
        let host = scene.consumers["bill-1"].host;
        assert_eq!(describe(Selection::Client(host)), "consumer bill-1, in group billing, owns orders-0, orders-2");
        let text = describe(Selection::Partition(TopicPartition::new("orders", 1)));
        assert_eq!(text, "orders-1, led by broker 3, leader epoch changed from 4 to 5");
    }
}

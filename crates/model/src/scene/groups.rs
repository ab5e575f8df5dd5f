//! The scene's view of consumer groups, as their coordinators see them.

use super::Scene;
use super::clients::ConsumerView;
use crate::base::reports::MemberInfo;
use crate::base::{Countdown, Sort, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupView {
    /// The leader of the group's `__consumer_offsets` partition, which is or would be its coordinator.
    pub coordinator: Option<i32>,
    pub state: GroupState,
    /// The generation, or the group epoch under KIP-848. It's -1 while the group has no coordinator.
    pub generation: i32,
    /// Whether the group uses the consumer protocol (KIP-848) rather than the classic one.
    pub is_of_consumers: bool,
    /// The assignor that the members voted for, or `None` if there are no members.
    pub protocol: Option<Arc<str>>,
    /// During a rebalance, the deadline for members to join.
    pub rebalance: Option<Countdown>,
    /// Whether `rebalance` is the initial delay in which an empty group waits for its first members.
    pub gathers: bool,
    /// The member ID of the group leader, which computes the assignment.
    pub leader: Option<Arc<str>>,
    /// The members, sorted by ID.
    pub members: Vec<MemberInfo>,
    /// Each partition's committed offset, which is the next offset to read. For a share group, its start offset.
    pub committed: Vec<(TopicPartition, i64)>,
    /// A share group's progress in each partition. `None` for any other type of group.
    pub shares: Option<Vec<super::ShareView>>,
}

/// A group's state, using Kafka's names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupState {
    /// No broker has the group loaded, because its coordinator is down, still loading, or not elected yet. Its
    /// committed offsets are on disk but can't be fetched.
    #[default]
    Unknown,
    /// The group has no members.
    Empty,
    /// The coordinator is waiting for members to join.
    PreparingRebalance,
    /// All members have joined, and the coordinator is waiting for the group leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment or can request it.
    Stable,
    /// The coordinator is about to compute an assignment (KIP-848).
    Assigning,
    /// Some members haven't reached their target assignment yet (KIP-848).
    Reconciling,
}

/// A group member's relationship to a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AssignmentStatus {
    /// The consumer is reading it, and the group agrees.
    Owned,
    /// The consumer is still reading it, but the group has reassigned it or is about to.
    Revoked,
    /// The group has assigned it, but the consumer hasn't picked it up yet.
    Assigned,
}

impl GroupState {
    /// Returns Kafka's name for this state.
    pub fn name(self) -> &'static str {
        match self {
            Self::Unknown => "Unknown",
            Self::Empty => "Empty",
            Self::PreparingRebalance => "PreparingRebalance",
            Self::CompletingRebalance => "CompletingRebalance",
            Self::Stable => "Stable",
            Self::Assigning => "Assigning",
            Self::Reconciling => "Reconciling",
        }
    }

    /// Parses Kafka's name for a state.
    pub fn named(name: &str) -> Self {
        let classic = [Self::Empty, Self::PreparingRebalance, Self::CompletingRebalance, Self::Stable];
        let mut states = classic.into_iter().chain([Self::Assigning, Self::Reconciling]);
        states.find(|state| state.name() == name).unwrap_or_default()
    }

    /// Returns whether a rebalance is in progress.
    pub fn rebalances(self) -> bool {
        use GroupState::{Assigning, CompletingRebalance, PreparingRebalance, Reconciling};
        matches!(self, PreparingRebalance | CompletingRebalance | Assigning | Reconciling)
    }
}

impl GroupView {
    /// Creates a view of a group that no broker has loaded.
    pub fn unknown(coordinator: Option<i32>) -> Self {
        Self { coordinator, state: GroupState::Unknown, generation: -1, ..Self::default() }
    }

    /// Returns `generation 5`, or `epoch 5` under KIP-848.
    pub fn generation_text(&self) -> String {
        format!("{} {}", if self.is_of_consumers { "epoch" } else { "generation" }, self.generation)
    }

    /// Returns a partition's committed offset, if any.
    pub fn committed(&self, tp: &TopicPartition) -> Option<i64> {
        self.committed.iter().find(|(partition, _)| partition == tp).map(|(_, offset)| *offset)
    }

    /// Returns the member that a partition is assigned to.
    pub fn owner(&self, tp: &TopicPartition) -> Option<&MemberInfo> {
        self.members.iter().find(|member| member.assigned.contains(tp))
    }
}

/// Returns whether [`Scene::group_lag`] covers everything that a group reads. It can't count a partition without a
/// leader, or an assigned one that has records but no committed offset.
pub fn is_lag_complete(scene: &Scene, group: &GroupView) -> bool {
    let is_empty = |tp: &TopicPartition| scene.leader_replica(tp).is_some_and(|(_, leader)| leader.hw <= leader.start);
    let mut assigned = group.members.iter().flat_map(|member| &member.assigned);
    !group.committed.is_empty()
        && group.committed.iter().all(|(tp, _)| scene.leader_replica(tp).is_some())
        && assigned.all(|tp| group.committed(tp).is_some() || is_empty(tp))
}

/// Formats a group's total lag, such as `9`, `at least 9`, or `unknown`.
pub fn lag_text(scene: &Scene, group: &GroupView) -> String {
    match scene.group_lag(group) {
        lag if is_lag_complete(scene, group) => lag.to_string(),
        0 => "unknown".into(),
        lag => format!("at least {lag}"),
    }
}

impl Scene {
    /// Returns the lag as Kafka's tool reports it: the leader's high watermark minus the committed offset. Returns
    /// `None` if there is no leader.
    pub fn lag(&self, tp: &TopicPartition, committed: i64) -> Option<i64> {
        self.leader_replica(tp).map(|(_, replica)| (replica.hw - committed).max(0))
    }

    /// Returns a group's total lag across the partitions that have both a committed offset and a leader.
    pub fn group_lag(&self, group: &GroupView) -> i64 {
        group.committed.iter().filter_map(|(tp, committed)| self.lag_of(group, tp, *committed)).sum()
    }

    /// Returns the consumers configured to use a group, sorted by name.
    pub fn consumers_of<'a>(&'a self, group: &'a str) -> impl Iterator<Item = (&'a Arc<str>, &'a ConsumerView)> {
        self.consumers.iter().filter(move |(_, consumer)| consumer.group.as_deref() == Some(group))
    }

    /// Returns the consumer behind a member, if it's part of the simulation and still has that member ID.
    pub fn consumer_of(&self, member: &MemberInfo) -> Option<(&Arc<str>, &ConsumerView)> {
        self.consumers.iter().find(|(_, consumer)| consumer.member.as_deref() == Some(&*member.id))
    }

    /// Returns the coordinator's view of a consumer, once it's a member.
    pub fn member_of(&self, consumer: &ConsumerView) -> Option<&MemberInfo> {
        let (group, id) = (self.groups.get(consumer.group.as_ref()?)?, consumer.member.as_ref()?);
        group.members.iter().find(|member| member.id == *id)
    }

    /// Returns a consumer's partitions in order, each with its `AssignmentStatus`. A standalone consumer owns all of its
    /// partitions.
    pub fn assignment_statuses(&self, consumer: &ConsumerView) -> Vec<(TopicPartition, AssignmentStatus)> {
        let owned = |tp: &TopicPartition| (tp.clone(), AssignmentStatus::Owned);
        let Some(group) = consumer.group.as_ref().and_then(|id| self.groups.get(id)) else {
            return consumer.assigned.iter().map(owned).collect();
        };
        // Nothing counts as revoked until the group is loaded and has a new assignment.
        let is_stable = group.state == GroupState::Stable;
        let group_assignment = self.member_of(consumer).filter(|_| is_stable).map(|member| member.assigned.as_slice());
        let with_status = |tp: &TopicPartition| match group_assignment {
            Some(assigned) if !assigned.contains(tp) => (tp.clone(), AssignmentStatus::Revoked),
            _ => owned(tp),
        };
        let mut statuses: Vec<(TopicPartition, AssignmentStatus)> = consumer.assigned.iter().map(with_status).collect();
        let next = group_assignment.unwrap_or_default().iter().filter(|tp| !consumer.assigned.contains(tp));
        statuses.extend(next.map(|tp| (tp.clone(), AssignmentStatus::Assigned)));
        statuses.order_by(|a, b| a.0.cmp(&b.0));
        statuses
    }
}

//! Computes a consumer group's target assignment on the broker (Kafka's `ConsumerGroupPartitionAssignor`).
//!
//! Classic groups don't use these assignors, because their leader computes the assignment.

mod balancer;
mod range;
mod uniform;
mod uniform_heterogeneous;

use super::partitions::Partitions;
use crate::base::SortedSet;
use crate::wire::StrBytes;
use std::sync::Arc;
use uuid::Uuid;

/// Computes each member's target assignment, in member order. The flag is `true` if all members subscribe to the same
/// topics. Fails if a member subscribes to a topic that doesn't exist.
pub type Assign = fn(&[MemberSpec<'_>], bool, PartitionCounts<'_>) -> Result<Vec<Partitions>, String>;

/// A server-side assignor. Assignors are compared by name.
#[derive(Clone, Copy, Debug)]
pub struct ServerAssignor {
    /// The name used in `group.consumer.assignors` and in requests.
    pub name: &'static str,
    pub assign: Assign,
}

impl PartialEq for ServerAssignor {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for ServerAssignor {}

impl ServerAssignor {
    /// Spreads all partitions evenly while moving as few as possible.
    pub const UNIFORM: Self = Self {
        name: "uniform",
        assign: |members, is_homogeneous, counts| match is_homogeneous {
            true => uniform::assign(members, counts),
            false => uniform_heterogeneous::assign(members, counts),
        },
    };

    /// Gives each member a range of every topic, so topics with the same partition count stay co-partitioned.
    pub const RANGE: Self = Self { name: "range", assign: |members, _, counts| range::assign(members, counts) };

    /// Looks up an assignor by its short name or its Kafka class name.
    pub fn from_name(name: &str) -> Option<Self> {
        let class = |class: &str| format!("org.apache.kafka.coordinator.group.assignor.{class}");
        match name {
            "uniform" => Some(Self::UNIFORM),
            "range" => Some(Self::RANGE),
            name if name == class("UniformAssignor") => Some(Self::UNIFORM),
            name if name == class("RangeAssignor") => Some(Self::RANGE),
            _ => None,
        }
    }
}

/// An assignor's view of a member.
#[derive(Clone, Debug)]
pub struct MemberSpec<'a> {
    pub member_id: &'a StrBytes,
    /// The member's `group.instance.id`.
    pub instance: Option<&'a StrBytes>,
    /// The IDs of the subscribed topics.
    pub topics: Arc<SortedSet<Uuid>>,
    /// The member's previous target assignment.
    pub assigned: Partitions,
}

/// Returns a topic's partition count, or `None` if the topic doesn't exist.
pub type PartitionCounts<'a> = &'a dyn Fn(Uuid) -> Option<i32>;

/// Returns the partition count of a subscribed topic.
fn partition_count(topic: Uuid, counts: PartitionCounts<'_>) -> Result<i32, String> {
    let missing = || {
        let topic = crate::base::uuid_text(topic);
        format!("Members are subscribed to topic {topic} which doesn't exist in the topic metadata.")
    };
    counts(topic).ok_or_else(missing)
}

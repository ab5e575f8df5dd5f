//! The server's assignors (`ConsumerGroupPartitionAssignor`): what each member of a consumer group shall have. Groups of
//! the classic protocol know nothing of them: there a member assigns.

mod balancer;
mod range;
mod uniform;
mod uniform_mixed;

use super::partitions::Partitions;
use crate::base::SortedSet;
use crate::wire::StrBytes;
use std::sync::Arc;
use uuid::Uuid;

/// What an assignor does: what each member shall have, in the order of the members. The flag says that all of them
/// subscribe to the same topics. It fails when a member subscribes to a topic that does not exist.
pub type Assign = fn(&[MemberSpec<'_>], bool, PartitionCounts<'_>) -> Result<Vec<Partitions>, String>;

/// An assignor of the server's. Two with one name are the same.
#[derive(Clone, Copy, Debug)]
pub struct ServerAssignor {
    /// Its name in `group.consumer.assignors` and in requests.
    pub name: &'static str,
    /// What it does.
    pub assign: Assign,
}

impl PartialEq for ServerAssignor {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for ServerAssignor {}

impl ServerAssignor {
    /// Spreads all partitions evenly, and moves as few as it can.
    pub const UNIFORM: Self = Self {
        name: "uniform",
        assign: |members, is_homogeneous, counts| match is_homogeneous {
            true => uniform::assign(members, counts),
            false => uniform_mixed::assign(members, counts),
        },
    };

    /// Gives each member a range of every topic, so that topics with as many partitions stay together.
    pub const RANGE: Self = Self { name: "range", assign: |members, _, counts| range::assign(members, counts) };

    /// The assignor with this name; also by the name of Kafka's class.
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

/// A member as an assignor sees it.
#[derive(Clone, Debug)]
pub struct MemberSpec<'a> {
    /// Its id.
    pub member_id: &'a StrBytes,
    /// Its `group.instance.id`.
    pub instance: Option<&'a StrBytes>,
    /// The topics that it subscribes to.
    pub topics: Arc<SortedSet<Uuid>>,
    /// What it was assigned last.
    pub assigned: Partitions,
}

/// How many partitions a topic has; none where it does not exist.
pub type PartitionCounts<'a> = &'a dyn Fn(Uuid) -> Option<i32>;

/// The partition count of a topic that a member subscribes to.
fn count_of(topic: Uuid, counts: PartitionCounts<'_>) -> Result<i32, String> {
    let missing = || {
        let topic = crate::base::uuid_text(topic);
        format!("Members are subscribed to topic {topic} which doesn't exist in the topic metadata.")
    };
    counts(topic).ok_or_else(missing)
}

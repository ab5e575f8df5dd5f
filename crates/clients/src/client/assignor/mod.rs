//! The Java client's partition assignors for classic consumer groups.
//!
//! In a classic group, the *leader's client* computes the assignment, and the coordinator only relays bytes. So this is
//! client code: it takes the members' encoded [`Subscription`]s and the leader's topic metadata, and returns each
//! member's encoded [`Assignment`]. It's pure, with no clock, state, or randomness.
//!
//! `range` and `round_robin` start from scratch each time. `sticky` and `cooperative_sticky` share an algorithm
//! (`abstract_sticky`) that preserves ownership. They differ in how members report what they own, and in that a
//! cooperative group takes two rebalances to move a partition. All but round-robin are rack-aware (KIP-881).
//!
//! *Ordering.* Kafka iterates over members in Java `HashMap` order, which is arbitrary. Where that matters (which
//! member keeps an extra partition, or whose claim is seen first), this code uses the input order, and [`read_members`]
//! sorts by member ID. The topics in an assignment are sorted by name. Names compare by code point rather than by
//! UTF-16 unit, which only differs from Java above U+FFFF.
//!
//! *Kafka's bugs are preserved.* If a topic is recreated with fewer partitions, a member may claim one that no longer
//! exists. Kafka only checks the topic name, so it assigns that partition again and may fail. [`AssignError`] then
//! reports what Kafka's client would throw. One difference is that a Java assignor remembers the highest generation it
//! has ever seen, even after the group is gone. That doesn't affect assignments as long as generations only increase.

mod abstract_sticky;
mod cooperative_sticky;
mod layout;
mod range;
mod round_robin;
mod sticky;
#[cfg(test)]
mod tests;

use crate::base::{Sort, SortedMap, SortedSet, TopicPartition};
use crate::wire::StrBytes;
use crate::wire::consumer_protocol::{Assignment, CONSUMER_PROTOCOL_VERSION, ConsumerProtocolError, Subscription};
use crate::wire::messages::join_group_response::JoinGroupResponseMember;
use crate::wire::messages::sync_group_request::SyncGroupRequestAssignment;
use bytes::Bytes;
use layout::Layout;
use std::fmt;
use std::sync::Arc;

/// A value of `partition.assignment.strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assignor {
    Range,
    RoundRobin,
    Sticky,
    CooperativeSticky,
}

/// How a group's members rebalance (KIP-429).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RebalanceProtocol {
    /// Each member revokes all of its partitions before it rejoins.
    Eager,
    /// Each member keeps its partitions and revokes only those that move.
    Cooperative,
}

/// A group member, as the group leader sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    pub id: Arc<str>,
    /// `group.instance.id`, for a static member (KIP-345).
    pub group_instance_id: Option<Arc<str>>,
    /// The subscription from its JoinGroup request.
    pub subscription: Subscription,
}

/// The racks of a partition's replicas, in any order. Brokers that are unknown or have no rack are left out.
pub type ReplicaRacks = Vec<Arc<str>>;

/// The leader's topic metadata, indexed by partition. Topics that are missing here aren't assigned.
pub type PartitionsPerTopic = SortedMap<Arc<str>, Vec<ReplicaRacks>>;

/// The state that Kafka's `onAssignment` saves between rebalances. Each of a member's assignors has its own, and only
/// the assignor that the group selected is updated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastAssignment {
    /// `None` until the first assignment.
    pub partitions: Option<Vec<TopicPartition>>,
    /// -1 until the first assignment.
    pub generation: i32,
}

impl Default for LastAssignment {
    fn default() -> Self {
        Self { partitions: None, generation: abstract_sticky::DEFAULT_GENERATION }
    }
}

/// An assignment failure. Kafka's client throws it from the leader's `poll`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AssignError {
    /// A member's subscription couldn't be parsed.
    Subscription(ConsumerProtocolError),
    /// An `IllegalStateException`, thrown when the members' claims don't match the topics.
    IllegalState(String),
    /// A `NullPointerException`, thrown when a partition's previous owner is a member that was excluded from balancing.
    NullPointer,
}

impl fmt::Display for AssignError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Subscription(error) => error.fmt(f),
            Self::IllegalState(text) => f.write_str(text),
            Self::NullPointer => f.write_str("NullPointerException in the assignor"),
        }
    }
}

impl std::error::Error for AssignError {}

impl RebalanceProtocol {
    /// Returns the best protocol that all of `assignors` support, or `None` for an empty list. One eager assignor makes
    /// the member eager, as in Kafka's default list of range and cooperative-sticky.
    pub fn of(assignors: &[Assignor]) -> Option<Self> {
        assignors.iter().map(|assignor| assignor.protocol()).min()
    }
}

impl Assignor {
    pub const ALL: [Self; 4] = [Self::Range, Self::RoundRobin, Self::Sticky, Self::CooperativeSticky];

    /// Returns the protocol name used in JoinGroup.
    pub fn name(self) -> &'static str {
        match self {
            Self::Range => "range",
            Self::RoundRobin => "roundrobin",
            Self::Sticky => "sticky",
            Self::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// Returns the class name used in `partition.assignment.strategy`.
    pub fn class_name(self) -> &'static str {
        match self {
            Self::Range => "org.apache.kafka.clients.consumer.RangeAssignor",
            Self::RoundRobin => "org.apache.kafka.clients.consumer.RoundRobinAssignor",
            Self::Sticky => "org.apache.kafka.clients.consumer.StickyAssignor",
            Self::CooperativeSticky => "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|assignor| assignor.name() == name)
    }

    pub fn from_class_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|assignor| assignor.class_name() == name)
    }

    /// Returns the best protocol that this assignor supports.
    pub fn protocol(self) -> RebalanceProtocol {
        match self {
            Self::CooperativeSticky => RebalanceProtocol::Cooperative,
            Self::Range | Self::RoundRobin | Self::Sticky => RebalanceProtocol::Eager,
        }
    }

    /// Returns the user data for a member's subscription (Kafka's `subscriptionUserData`).
    pub fn user_data(self, last: &LastAssignment) -> Option<Bytes> {
        match self {
            Self::Range | Self::RoundRobin => None,
            Self::Sticky => last.partitions.as_ref().map(|partitions| sticky::user_data(partitions, last.generation)),
            Self::CooperativeSticky => Some(cooperative_sticky::user_data(last.generation)),
        }
    }

    /// Returns each member's partitions, in the order of `members`. Fails where Kafka's sticky assignors would throw on
    /// the members' claims. Range and round-robin never fail.
    pub fn assign(
        self,
        members: &[Member],
        topics: &PartitionsPerTopic,
    ) -> Result<Vec<Vec<TopicPartition>>, AssignError> {
        self.assign_preferring(members, topics, false)
    }

    /// Like [`Assignor::assign`], but `prefer_racks` forces rack-aware assignment even if every partition has a replica
    /// in every rack. Only Kafka's tests do that (`preferRackAwareLogic`).
    pub fn assign_preferring(
        self,
        members: &[Member],
        topics: &PartitionsPerTopic,
        prefer_racks: bool,
    ) -> Result<Vec<Vec<TopicPartition>>, AssignError> {
        if members.is_empty() {
            return Ok(Vec::new());
        }
        let mut layout = Layout::new(members, topics);
        let assignment = match self {
            Self::Range => range::assign(&layout, prefer_racks),
            Self::RoundRobin => round_robin::assign(&layout),
            Self::Sticky => {
                let data: Vec<_> = members.iter().map(|m| sticky::member_data(&m.subscription)).collect();
                abstract_sticky::assign(&mut layout, &data, prefer_racks)?.assignment
            }
            Self::CooperativeSticky => cooperative_sticky::assign(&mut layout, prefer_racks)?,
        };
        Ok(layout.to_topic_partitions(&assignment))
    }

    /// Runs [`Assignor::assign`] and encodes the result for the leader's SyncGroup request, in the order of `members`.
    pub fn perform_assignment(
        self,
        members: &[Member],
        topics: &PartitionsPerTopic,
    ) -> Result<Vec<SyncGroupRequestAssignment>, AssignError> {
        let assigned = self.assign(members, topics)?;
        let encoded = members.iter().zip(assigned).map(|(member, partitions)| {
            let assignment = Assignment { partitions, user_data: None };
            SyncGroupRequestAssignment::default()
                .with_member_id(StrBytes::from(member.id.to_string()))
                .with_assignment(assignment.encode(CONSUMER_PROTOCOL_VERSION))
        });
        Ok(encoded.collect())
    }
}

/// Decodes the members in the leader's JoinGroup response and sorts them by member ID. Fails on a malformed
/// subscription.
pub fn read_members(members: &[JoinGroupResponseMember]) -> Result<Vec<Member>, AssignError> {
    let read = |member: &JoinGroupResponseMember| {
        let subscription = Subscription::decode(&member.metadata).map_err(AssignError::Subscription)?;
        let group_instance_id = member.group_instance_id.as_ref().map(|id| Arc::from(&**id));
        Ok(Member { id: (*member.member_id).into(), group_instance_id, subscription })
    };
    let mut members: Vec<Member> = members.iter().map(read).collect::<Result<_, _>>()?;
    members.order_by(|a, b| a.id.cmp(&b.id));
    Ok(members)
}

/// Returns every subscribed topic. The leader fetches their metadata before it assigns.
pub fn subscribed_topics(members: &[Member]) -> SortedSet<Arc<str>> {
    members.iter().flat_map(|member| &member.subscription.topics).cloned().collect()
}

//! Expression functions that have no variant in `Query`.
//!
//! `Query` is a released enum, so it can't grow. The payload of `Query::Streams` isn't exported, so new functions go
//! here.

use super::expression::Kind;
use super::streams::StreamsQuery;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExtendedQuery {
    /// A query about a Kafka Streams application.
    Streams(StreamsQuery),
    /// `refetched(group)`.
    Refetched(String),
    /// `pending-faults()`.
    PendingFaults,
    /// `duplicate-writes(topic)`.
    DuplicateWrites(String),
    /// `partition-of(topic, value)`.
    PartitionOf(String, String),
    /// `key-of(topic, value)`.
    KeyOf(String, String),
    /// `unrouted(producer)`.
    Unrouted(String),
    /// `longest-stall(client)`.
    LongestStall(String),
    /// `under-min-isr()`, `isr-shrinks()`, `isr-expansions()`, or `follower-lag()`.
    Brokers(crate::sim::BrokerMetric),
}

impl ExtendedQuery {
    pub(super) fn kind(&self) -> Kind {
        match self {
            Self::Streams(query) => query.kind(),
            Self::KeyOf(..) => Kind::Name,
            Self::LongestStall(_) => Kind::Duration,
            Self::Refetched(_)
            | Self::Unrouted(_)
            | Self::DuplicateWrites(_)
            | Self::PartitionOf(..)
            | Self::Brokers(_)
            | Self::PendingFaults => Kind::Number,
        }
    }
}

//! Expression functions that have no variant in `Query`.
//!
//! `Query` is a released enum, so it can't grow. The payload of `Query::Streams` isn't exported, so new functions go
//! here.

use super::expression::Kind;
use super::streams::StreamsQuery;
use crate::base::TopicPartition;
use crate::client::{consumer_configs, producer_configs};
use crate::cluster::ResourceType;
use crate::cluster::config_defs::topic_config;
use crate::sim::World;
use crate::wire::records::{self, Record};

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
    /// `members(group)`, when it's compared with a number.
    MemberCount(String),
    /// `keyed(topic)`.
    Keyed(String),
    /// `config(client or topic, name)`.
    Config(String, String),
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
            | Self::MemberCount(_)
            | Self::Keyed(_)
            | Self::Config(..)
            | Self::Unrouted(_)
            | Self::DuplicateWrites(_)
            | Self::PartitionOf(..)
            | Self::Brokers(_)
            | Self::PendingFaults => Kind::Number,
        }
    }
}

/// Returns the records on a partition's leader.
pub(super) fn leader_records<'a>(world: &'a World, tp: &TopicPartition) -> impl Iterator<Item = Record> + use<'a> {
    let log = world.partition(tp).and_then(|info| world.replica(info.leader?, tp));
    let batches = log.into_iter().flat_map(|log| log.batches_from(log.log_start_offset()));
    batches.filter_map(|batch| records::decode(&batch.bytes).ok()).flatten().map(|(_, record)| record)
}

/// Returns the number that a client's or a topic's config has, even if that's the default.
pub(super) fn config_value(world: &World, owner: &str, name: &str) -> Result<i64, String> {
    let of_client = || {
        let producer = world.producer(owner).map(|it| producer_configs(it.config()));
        let configs = producer.or_else(|| Some(consumer_configs(world.consumer(owner)?.config())))?;
        Some(configs.into_iter().find(|(known, _)| *known == name).map(|(_, value)| value))
    };
    let of_topic = || {
        let (cluster, topic) = world.split_name(owner);
        let metadata = world.metadata_of(cluster).filter(|it| it.topics().by_name(topic).is_some())?;
        let overrides = metadata.configs().of(ResourceType::Topic, topic).cloned().unwrap_or_default();
        Some(
            topic_config(name)
                .and_then(|key| Some(metadata.effective_topic_config(key, &overrides).value?.to_string())),
        )
    };

    match of_client().or_else(of_topic) {
        None => Err(format!("there is no client or topic named {owner}")),
        Some(None) => Err(format!("{owner} has no config named {name}")),
        Some(Some(value)) if name == "acks" && value == "all" => Ok(-1),
        Some(Some(value)) => {
            value.parse().map_err(|_| format!("{name} is {value}, but `config` only reads whole numbers"))
        }
    }
}

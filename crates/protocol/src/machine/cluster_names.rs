//! Qualifies names in a simulation with two clusters.
//!
//! Both clusters can have a topic or group with the same name, and both have `__consumer_offsets`. So outside the
//! protocol, names in the second cluster are prefixed with the cluster's name: `B/orders`. This is unambiguous because
//! Kafka topic names can't contain `/`. Machines never see the prefix. It's added to their facts on the way to the
//! trace, so the checkers and the page can treat both clusters as one namespace.

use super::{Fact, SharePartitionEvent, ShareRecordEvent};
use crate::base::TopicPartition;
pub use crate::base::names::split_topic;
use std::sync::Arc;

/// Prefixes `name` with its cluster. The first cluster is `None`, and its names are unchanged.
pub fn qualified(cluster: Option<&str>, name: &str) -> Arc<str> {
    cluster.map_or_else(|| name.into(), |cluster| format!("{cluster}/{name}").into())
}

/// Like [`qualified`], but for a partition.
pub fn qualified_partition(cluster: Option<&str>, tp: &TopicPartition) -> TopicPartition {
    match cluster {
        Some(_) => TopicPartition::new(qualified(cluster, &tp.topic), tp.partition),
        None => tp.clone(),
    }
}

impl Fact {
    /// Prefixes this fact's topics, groups, and transactional IDs with `cluster`.
    pub fn qualify(&mut self, cluster: &str) {
        let prefix = |name: &mut Arc<str>| *name = qualified(Some(cluster), name);
        if let Some(name) = self.name_mut() {
            prefix(name);
        }
        for tp in self.partitions_mut() {
            prefix(&mut tp.topic);
        }
        if let Self::Copied { id, to, .. } = self {
            prefix(id);
            prefix(to);
        }
        if let Self::SharePartition { event: SharePartitionEvent::Records { event, .. }, .. } = self
            && let ShareRecordEvent::DeadLettered { topic } | ShareRecordEvent::DeadLetterFailed { topic, .. } = event
        {
            prefix(topic);
        }
    }

    /// Returns the topic, group, or transactional ID that this fact is about.
    fn name_mut(&mut self) -> Option<&mut Arc<str>> {
        match self {
            Self::TopicCreated { topic, .. }
            | Self::TopicDeleted { topic }
            | Self::TopicNotCreated { topic, .. }
            | Self::SendFailed { topic, .. } => Some(topic),
            Self::Processed { group, .. }
            | Self::JoinedGroup { group, .. }
            | Self::PartitionsAssigned { group, .. }
            | Self::PartitionsRevoked { group, .. }
            | Self::PartitionsLost { group, .. }
            | Self::LeftGroup { group, .. }
            | Self::CommitAcknowledged { group, .. }
            | Self::CommitFailed { group, .. }
            | Self::MemberJoined { group, .. }
            | Self::MemberReplaced { group, .. }
            | Self::MemberRemoved { group, .. }
            | Self::GroupRebalancing { group, .. }
            | Self::GroupGeneration { group, .. }
            | Self::GroupAssigned { group, .. }
            | Self::GroupEmpty { group, .. }
            | Self::OffsetsCommitted { group, .. }
            | Self::OffsetsPending { group, .. }
            | Self::TransactionOffsetsEnded { group, .. }
            | Self::MemberEpoch { group, .. }
            | Self::MemberFenced { group, .. }
            | Self::GroupTargeted { group, .. }
            | Self::ShareAssigned { group, .. }
            | Self::SharePartition { group, .. }
            | Self::Copied { group, .. } => Some(group),
            Self::TransactionChanged { id, .. }
            | Self::TransactionTimedOut { id }
            | Self::TransactionalIdExpired { id }
            | Self::TransactionCalled { id, .. }
            | Self::TransactionCallFailed { id, .. }
            | Self::ProducerFenced { id, .. } => Some(id),
            _ => None,
        }
    }

    /// Returns every partition that this fact mentions.
    fn partitions_mut(&mut self) -> Vec<&mut TopicPartition> {
        match self {
            Self::Appended { partition, .. }
            | Self::HighWatermark { partition, .. }
            | Self::Refused { partition, .. }
            | Self::Acknowledged { partition, .. }
            | Self::Polled { partition, .. }
            | Self::OffsetReset { partition, .. }
            | Self::Processed { partition, .. }
            | Self::PartitionChanged { partition, .. }
            | Self::BecameLeader { partition, .. }
            | Self::BecameFollower { partition, .. }
            | Self::Replicated { partition, .. }
            | Self::Truncated { partition, .. }
            | Self::CoordinatorLoaded { partition, .. }
            | Self::CoordinatorUnloaded { partition }
            | Self::CoordinatorFailed { partition, .. }
            | Self::Rewritten { partition, .. }
            | Self::TransactionsLoaded { partition, .. }
            | Self::PassedOver { partition, .. }
            | Self::CleaningBegan { partition, .. }
            | Self::LogCleaned { partition, .. }
            | Self::CleaningFailed { partition, .. }
            | Self::SegmentsDeleted { partition, .. }
            | Self::SharePartition { partition, .. }
            | Self::ShareStateLoaded { partition, .. }
            | Self::LogStartMoved { partition, .. } => vec![partition],
            Self::PartitionsAssigned { added, owned, .. } => added.iter_mut().chain(owned).collect(),
            Self::PartitionsRevoked { partitions, .. }
            | Self::PartitionsLost { partitions, .. }
            | Self::TransactionChanged { partitions, .. }
            | Self::MemberEpoch { owned: partitions, .. }
            | Self::ShareAssigned { owned: partitions, .. }
            | Self::LogDirFailed { partitions, .. } => partitions.iter_mut().collect(),
            Self::CommitAcknowledged { offsets, .. }
            | Self::CommitFailed { offsets, .. }
            | Self::OffsetsCommitted { offsets, .. }
            | Self::OffsetsPending { offsets, .. }
            | Self::TransactionOffsetsEnded { offsets, .. } => offsets.iter_mut().map(|(tp, _)| tp).collect(),
            Self::GroupAssigned { assignment, .. } | Self::GroupTargeted { assignment, .. } => {
                assignment.iter_mut().flat_map(|assigned| &mut assigned.partitions).collect()
            }
            Self::Copied { read, .. } => read.iter_mut().map(|(tp, ..)| tp).collect(),
            _ => Vec::new(),
        }
    }
}

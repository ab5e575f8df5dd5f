//! Read-only views of share groups, and counts of what happened to their records.
//!
//! The counts come from facts, so they outlive a leader's copy of the state. They're part of the world, but nothing in
//! them reaches the trace.

use super::{GroupInfo, World};
use crate::base::reports::{AcknowledgeType, ArchiveCause, SharePartitionInfo};
use crate::base::{OrdMap, TopicPartition};
use crate::broker::Broker;
use crate::check::OffsetSet;
use crate::machine::{Fact, SharePartitionEvent, ShareRecordEvent, qualified};
use std::sync::Arc;

/// The group that every `kafka-console-share-consumer.sh` joins by default. It's abandoned when the tool exits.
const CONSOLE_GROUP: &str = "console-share-consumer";

/// What a share group has done with a partition's records since its offsets were last reset.
#[derive(Clone, Debug, Default)]
pub struct ShareProgress {
    /// `None` until a leader applies `share.auto.offset.reset`.
    start_offset: Option<i64>,
    skipped: u64,
    redelivered: u64,
    /// The records that reached each delivery count, starting with 1.
    deliveries: Vec<OffsetSet>,
    accepted: OffsetSet,
    archived: OffsetSet,
    /// The offsets that won't be delivered again, including gaps and everything before the start offset.
    finished: OffsetSet,
    processed: OffsetSet,
    /// Whether a simulated consumer received records. Real clients don't report what they process.
    is_observed: bool,
}

impl ShareProgress {
    /// Returns the offset before which the group is finished with every record.
    pub fn start_offset(&self) -> Option<i64> {
        self.start_offset
    }

    pub fn accepted(&self) -> u64 {
        self.accepted.len()
    }

    /// Returns the number of records that were rejected or reached the delivery limit.
    pub fn archived(&self) -> u64 {
        self.archived.len()
    }

    /// Returns the number of deliveries after a record's first.
    pub fn redelivered(&self) -> u64 {
        self.redelivered
    }

    /// Returns a record's highest delivery count.
    pub fn deliveries(&self, offset: i64) -> u64 {
        let span = (offset, offset.saturating_add(1));
        self.deliveries.iter().rposition(|it| it.count(span) > 0).map_or(0, |index| index as u64 + 1)
    }

    /// Returns the number of records that the group started after, because of `share.auto.offset.reset`.
    pub(super) fn skipped(&self) -> u64 {
        if self.is_observed { self.skipped } else { 0 }
    }

    /// Returns the number of records that were skipped, accepted, or archived without being processed.
    pub(super) fn unprocessed(&self) -> u64 {
        let count_unprocessed = |offsets: &OffsetSet| offsets.len() - offsets.count_shared(&self.processed);
        if self.is_observed {
            self.skipped + count_unprocessed(&self.accepted) + count_unprocessed(&self.archived)
        } else {
            0
        }
    }

    /// Returns whether a record has yet to be processed.
    pub(super) fn is_waiting(&self, offset: i64) -> bool {
        self.finished.count((offset, offset + 1)) + self.processed.count((offset, offset + 1)) == 0
    }

    fn start_at(&mut self, offset: i64) {
        if offset >= 0 {
            self.start_offset = self.start_offset.max(Some(offset));
            self.finished.set((0, offset), true);
        }
    }

    fn observe(&mut self, span: (i64, i64), delivery_count: i16, event: &ShareRecordEvent) {
        let (accepted, archived, finished) = match event {
            ShareRecordEvent::Acquired { .. } => {
                let count = delivery_count.max(1) as usize;
                self.deliveries.resize(self.deliveries.len().max(count), OffsetSet::default());
                self.redelivered += self.deliveries[0].count(span);
                self.deliveries[0].set(span, true);
                self.deliveries[count - 1].set(span, true);
                (false, false, false)
            }
            ShareRecordEvent::RolledBack { .. } => (false, false, false),
            ShareRecordEvent::Acknowledged { kind: AcknowledgeType::Accept, .. } => (true, false, true),
            ShareRecordEvent::Archived { cause } => {
                (false, matches!(cause, ArchiveCause::Rejected | ArchiveCause::DeliveryLimit), true)
            }
            ShareRecordEvent::Delivered { .. } => {
                self.is_observed = true;
                return;
            }
            _ => return,
        };
        self.accepted.set(span, accepted);
        self.archived.set(span, archived);
        self.finished.set(span, finished);
    }
}

/// Each share group's progress, by its name and partition in the trace.
pub(super) type Shares = OrdMap<(Arc<str>, TopicPartition), Arc<ShareProgress>>;

impl World {
    /// Updates the share groups' progress.
    pub(super) fn observe_share_fact(&mut self, fact: &Fact) {
        let (key, event) = match fact {
            Fact::SharePartition { group, partition, event } => ((group.clone(), partition.clone()), event),
            Fact::Processed { group, partition, first_offset, last_offset, .. } if !self.shares.is_empty() => {
                if let Some(progress) = self.shares.get_mut(&(group.clone(), partition.clone())) {
                    Arc::make_mut(progress).processed.set((*first_offset, last_offset + 1), true);
                }
                return;
            }
            Fact::TopicDeleted { topic } => return self.shares.retain(|(_, tp), _| tp.topic != *topic),
            _ => return,
        };
        if matches!(event, SharePartitionEvent::Initialized { .. } | SharePartitionEvent::Deleted) {
            self.shares.remove(&key);
        }
        let log_start =
            |world: &Self| Some(world.replica(world.partition(&key.1)?.leader?, &key.1)?.log_start_offset());
        let skipped = match event {
            SharePartitionEvent::Loaded { start_offset, is_reset: true, .. } => {
                log_start(self).map(|oldest| (start_offset - oldest).max(0) as u64)
            }
            SharePartitionEvent::Initialized { .. } | SharePartitionEvent::Loaded { .. } => None,
            _ if self.shares.contains_key(&key) => None,
            _ => return,
        };
        let progress = Arc::make_mut(self.shares.entry(key).or_default());
        progress.skipped = skipped.unwrap_or(progress.skipped);
        match event {
            SharePartitionEvent::Initialized { start_offset: offset, .. }
            | SharePartitionEvent::Loaded { start_offset: offset, .. }
            | SharePartitionEvent::StartMoved { to: offset, .. } => progress.start_at(*offset),
            SharePartitionEvent::Records { first_offset, last_offset, delivery_count, event, .. } => {
                progress.observe((*first_offset, last_offset + 1), *delivery_count, event);
            }
            _ => {}
        }
    }

    /// Returns a share group's progress in each of its partitions.
    pub fn share_progress(&self, group: &str) -> Vec<(&TopicPartition, &ShareProgress)> {
        let group = self.trace_name(group);
        self.shares.iter().filter(|(key, _)| key.0 == group).map(|((_, tp), it)| (tp, &**it)).collect()
    }

    /// Returns the number of a partition's committed records that a share group isn't finished with.
    pub fn share_lag(&self, tp: &TopicPartition, progress: &ShareProgress) -> Option<u64> {
        let (start, end) = (progress.start_offset?, self.guarantee_state().committed_end(tp).unwrap_or(0));
        Some((end - start).max(0) as u64 - progress.finished.count((start, end)))
    }

    /// Returns the number of committed records that share groups have yet to process. As for consumer groups, a record
    /// stops counting when it's processed, even if the broker doesn't know that yet.
    pub(super) fn share_backlog(&self) -> u64 {
        let backlogs = self.share_positions().filter_map(|(_, tp, _, progress)| {
            let unacknowledged = progress.processed.len() - progress.processed.count_shared(&progress.finished);
            Some(self.share_lag(tp, progress)?.saturating_sub(unacknowledged))
        });
        backlogs.sum()
    }

    /// Returns each share group and partition, with its start offset and progress.
    pub(super) fn share_positions(&self) -> impl Iterator<Item = (&Arc<str>, &TopicPartition, i64, &ShareProgress)> {
        let long_lived = self.shares.iter().filter(move |((group, _), _)| self.split_name(group).1 != CONSOLE_GROUP);
        long_lived.filter_map(|((group, tp), progress)| Some((group, tp, progress.start_offset?, &**progress)))
    }

    /// Returns the state of every share partition that a running leader has loaded, with names as in the trace.
    pub fn share_partitions(&self) -> Vec<SharePartitionInfo> {
        let mut partitions = Vec::new();
        for (host, server) in self.servers().filter(|(host, _)| self.is_running(*host)) {
            let prefix = self.prefix(self.cluster_of(host));
            for mut info in server.broker().map(Broker::share_partitions).unwrap_or_default() {
                info.group = qualified(prefix, &info.group);
                info.partition.topic = qualified(prefix, &info.partition.topic);
                // A deposed leader may not know yet.
                if self.partition(&info.partition).is_some_and(|it| it.leader == Some(server.id())) {
                    partitions.push(info);
                }
            }
        }
        partitions
    }

    /// Returns a share group's state in a partition, if the leader has loaded it.
    pub fn share_partition(&self, group: &str, tp: &TopicPartition) -> Option<SharePartitionInfo> {
        let (cluster, local_group) = self.split_name(group);
        let leader = self.host_of_node(self.partition(tp)?.leader?)?;
        if !self.is_running(leader) || self.cluster_of(leader) != cluster {
            return None;
        }
        let info = self.broker_on(leader)?.share_partition(local_group, &self.split_partition(tp).1)?;
        let partition = TopicPartition::new(self.trace_name(&tp.topic), tp.partition);
        Some(SharePartitionInfo { group: self.trace_name(group), partition, ..info })
    }

    /// Returns whether a group is a share group.
    pub fn is_share_group(&self, group: &str) -> bool {
        !self.share_progress(group).is_empty() || self.share_group(group).is_some()
    }

    /// Returns a share group as its coordinator sees it, without the cluster's prefix. The start offsets take the place
    /// of committed offsets.
    pub(super) fn share_group(&self, group: &str) -> Option<GroupInfo> {
        let local_name = self.split_name(group).1;
        let info =
            self.broker(self.coordinator(group)?)?.share_groups().into_iter().find(|it| *it.id == *local_name)?;
        let start = |(tp, progress): (&TopicPartition, &ShareProgress)| {
            Some((self.split_partition(tp).1.into_owned(), progress.start_offset?))
        };
        Some(GroupInfo {
            id: info.id,
            state: if info.members.is_empty() { "Empty" } else { "Stable" },
            generation: info.epoch,
            is_of_consumers: true,
            protocol: (!info.members.is_empty()).then(|| "simple".into()),
            leader: None,
            rebalance: None,
            gathers: false,
            members: info.members,
            committed: self.share_progress(group).into_iter().filter_map(start).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::ClusterSpec;

    #[test]
    fn only_the_console_group_is_left_out_of_the_positions() {
        let mut world = World::new(ClusterSpec::new(3), 1);
        for group in [CONSOLE_GROUP, "my-console-share-consumer"] {
            let progress = ShareProgress { start_offset: Some(0), ..ShareProgress::default() };
            world.shares.insert((Arc::from(group), TopicPartition::new("orders", 0)), Arc::new(progress));
        }
        let groups: Vec<String> = world.share_positions().map(|(group, ..)| group.to_string()).collect();
        assert_eq!(groups, ["my-console-share-consumer"]);
    }
}

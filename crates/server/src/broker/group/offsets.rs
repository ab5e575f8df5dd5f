//! Stores every group's committed offsets and pending transactional offsets (the state of Kafka's
//! `OffsetMetadataManager`).

use crate::base::OrdMap;
use crate::wire::GroupRecord;
use crate::wire::StrBytes;
use crate::wire::group_records::{OffsetCommitKey, OffsetCommitValue};
use uuid::Uuid;

/// An offset that a group has committed for a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetAndMetadata {
    /// The offset of the next record to read.
    pub offset: i64,
    /// The leader epoch of the previous record, if the consumer knew it (KIP-320).
    pub leader_epoch: Option<i32>,
    /// The metadata string that the consumer committed with the offset.
    pub metadata: StrBytes,
    /// When the offset was committed (ms since the Unix epoch).
    pub commit_timestamp_ms: i64,
    /// The expiration time, if the request set one (OffsetCommit v4 and earlier).
    pub expire_timestamp_ms: Option<i64>,
    /// The topic ID, if the request included one (OffsetCommit v10 and later).
    pub topic_id: Uuid,
    /// This commit's position in the coordinator's log. If a partition has two commits, the later one wins.
    pub(super) commit_order: u64,
}

impl OffsetAndMetadata {
    /// Returns `true` if the offset is past its explicit expiration time or, if it has none, `retention_ms` past
    /// `since_ms`.
    pub(super) fn is_expired(&self, since_ms: i64, now_ms: i64, retention_ms: i64) -> bool {
        self.expire_timestamp_ms.map_or(now_ms - since_ms >= retention_ms, |expires_ms| now_ms >= expires_ms)
    }

    fn from_record(value: &OffsetCommitValue, commit_order: u64) -> Self {
        Self {
            offset: value.offset,
            leader_epoch: (value.leader_epoch != -1).then_some(value.leader_epoch),
            metadata: value.metadata.clone(),
            commit_timestamp_ms: value.commit_timestamp,
            expire_timestamp_ms: (value.expire_timestamp != -1).then_some(value.expire_timestamp),
            topic_id: value.topic_id,
            commit_order,
        }
    }
}

/// Builds the record that commits an offset.
pub(super) fn offset_record(
    group: &StrBytes,
    topic: &StrBytes,
    partition: i32,
    value: OffsetCommitValue,
) -> GroupRecord {
    GroupRecord::OffsetCommit(key(group, topic, partition), Some(value))
}

pub(super) fn offset_tombstone(group: &StrBytes, topic: &StrBytes, partition: i32) -> GroupRecord {
    GroupRecord::OffsetCommit(key(group, topic, partition), None)
}

fn key(group: &StrBytes, topic: &StrBytes, partition: i32) -> OffsetCommitKey {
    OffsetCommitKey { group: group.clone(), topic: topic.clone(), partition }
}

/// Offsets by partition.
pub(super) type PartitionOffsets = OrdMap<i32, OffsetAndMetadata>;

/// Offsets by topic.
pub(super) type TopicOffsets = OrdMap<StrBytes, PartitionOffsets>;

/// The offsets of all groups. Empty inner maps are removed.
#[derive(Clone, Debug, Default)]
pub(super) struct Offsets {
    by_group: OrdMap<StrBytes, TopicOffsets>,
    /// Offsets in open transactions, by group and then by producer ID.
    pending: OrdMap<StrBytes, OrdMap<i64, TopicOffsets>>,
    /// The `commit_order` to give the next offset.
    next_commit_order: u64,
}

impl Offsets {
    /// Returns a group's committed offsets.
    pub(super) fn committed_for(&self, group: &StrBytes) -> Option<&TopicOffsets> {
        self.by_group.get(group)
    }

    /// Returns a group's pending offsets, with one item for each open transaction.
    pub(super) fn pending_for(&self, group: &StrBytes) -> impl Iterator<Item = &TopicOffsets> {
        self.pending.get(group).into_iter().flat_map(OrdMap::values)
    }

    /// Iterates over both committed and pending offsets, by group. A group can appear more than once.
    pub(super) fn all(&self) -> impl Iterator<Item = (&StrBytes, &TopicOffsets)> {
        let pending = self.pending.iter();
        let pending = pending.flat_map(|(group, producers)| producers.values().map(move |topics| (group, topics)));
        self.by_group.iter().chain(pending)
    }

    /// Returns a committed offset.
    pub(super) fn get(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> Option<&OffsetAndMetadata> {
        self.by_group.get(group)?.get(topic)?.get(&partition)
    }

    /// Returns `true` if an open transaction has an offset for this partition.
    pub(super) fn is_pending(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> bool {
        self.pending_for(group)
            .any(|topics| topics.get(topic).is_some_and(|partitions| partitions.contains_key(&partition)))
    }

    /// Returns `true` if an open transaction has an offset for this group.
    pub(super) fn has_pending(&self, group: &StrBytes) -> bool {
        self.pending.contains_key(group)
    }

    /// Stores an offset. If `producer_id` is set, the offset is pending in that producer's transaction.
    pub(super) fn insert(&mut self, key: &OffsetCommitKey, value: &OffsetCommitValue, producer_id: Option<i64>) {
        let offset = OffsetAndMetadata::from_record(value, self.next_commit_order);
        self.next_commit_order += 1;
        let topics = match producer_id {
            None => self.by_group.entry(key.group.clone()).or_default(),
            Some(producer_id) => self.pending.entry(key.group.clone()).or_default().entry(producer_id).or_default(),
        };
        topics.entry(key.topic.clone()).or_default().insert(key.partition, offset);
    }

    /// Removes an offset, including from open transactions.
    pub(super) fn remove(&mut self, key: &OffsetCommitKey) {
        if let Some(topics) = self.by_group.get_mut(&key.group)
            && remove_offset(topics, key)
        {
            self.by_group.remove(&key.group);
        }
        let Some(producers) = self.pending.get_mut(&key.group) else { return };
        for producer_id in producers.keys().copied().collect::<Vec<_>>() {
            if producers.get_mut(&producer_id).is_some_and(|topics| remove_offset(topics, key)) {
                producers.remove(&producer_id);
            }
        }
        if producers.is_empty() {
            self.pending.remove(&key.group);
        }
    }

    /// Ends a producer's transaction. On commit, its offsets take effect unless a later commit has superseded them.
    /// Returns the transaction's offsets by group.
    pub(super) fn end_transaction(&mut self, producer_id: i64, is_commit: bool) -> Vec<(StrBytes, TopicOffsets)> {
        let mut ended = Vec::new();
        for group in self.pending.keys().cloned().collect::<Vec<_>>() {
            let producers = self.pending.get_mut(&group).expect("the group has pending offsets");
            let Some(topics) = producers.remove(&producer_id) else { continue };
            if producers.is_empty() {
                self.pending.remove(&group);
            }
            ended.push((group, topics));
        }
        for (group, topics) in ended.iter().filter(|_| is_commit) {
            let committed = self.by_group.entry(group.clone()).or_default();
            for (topic, partitions) in topics {
                let committed = committed.entry(topic.clone()).or_default();
                for (partition, offset) in partitions {
                    if committed.get(partition).is_none_or(|existing| existing.commit_order < offset.commit_order) {
                        committed.insert(*partition, offset.clone());
                    }
                }
            }
        }
        ended
    }
}

/// Removes an offset from a group's offsets. Returns `true` if none are left.
fn remove_offset(topics: &mut TopicOffsets, key: &OffsetCommitKey) -> bool {
    if let Some(partitions) = topics.get_mut(&key.topic) {
        partitions.remove(&key.partition);
        if partitions.is_empty() {
            topics.remove(&key.topic);
        }
    }
    topics.is_empty()
}

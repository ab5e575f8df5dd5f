//! The offsets of all groups, committed and in open transactions (`OffsetMetadataManager`'s state).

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
    /// The leader epoch of the record before it, where the consumer knew it (KIP-320).
    pub leader_epoch: Option<i32>,
    /// What the consumer wrote beside it.
    pub metadata: StrBytes,
    /// When it was committed (ms since the Unix epoch).
    pub commit_timestamp_ms: i64,
    /// When it expires, where the request said so (OffsetCommit up to version 4).
    pub expire_timestamp_ms: Option<i64>,
    /// The topic's id, where the request had it (OffsetCommit since version 10).
    pub topic_id: Uuid,
    /// Where its record stands among those of its coordinator: of two offsets of a partition the later one counts.
    pub(super) place: u64,
}

impl OffsetAndMetadata {
    /// Whether its time is over, counted from some moment unless its request named its end.
    pub(super) fn is_over(&self, since_ms: i64, now_ms: i64, retention_ms: i64) -> bool {
        self.expire_timestamp_ms.map_or(now_ms - since_ms >= retention_ms, |expires_ms| now_ms >= expires_ms)
    }

    fn from_record(value: &OffsetCommitValue, place: u64) -> Self {
        Self {
            offset: value.offset,
            leader_epoch: (value.leader_epoch != -1).then_some(value.leader_epoch),
            metadata: value.metadata.clone(),
            commit_timestamp_ms: value.commit_timestamp,
            expire_timestamp_ms: (value.expire_timestamp != -1).then_some(value.expire_timestamp),
            topic_id: value.topic_id,
            place,
        }
    }
}

/// The record that commits an offset.
pub(super) fn offset_record(
    group: &StrBytes,
    topic: &StrBytes,
    partition: i32,
    value: OffsetCommitValue,
) -> GroupRecord {
    GroupRecord::OffsetCommit(key(group, topic, partition), Some(value))
}

/// The record that deletes an offset.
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

/// The offsets of all groups. Empty maps are not kept.
#[derive(Clone, Debug, Default)]
pub(super) struct Offsets {
    by_group: OrdMap<StrBytes, TopicOffsets>,
    /// Those that count when a transaction is committed: by group, and by the producer whose transaction it is.
    pending: OrdMap<StrBytes, OrdMap<i64, TopicOffsets>>,
    /// The place of the next one.
    next_place: u64,
}

impl Offsets {
    /// The offsets of a group.
    pub(super) fn of_group(&self, group: &StrBytes) -> Option<&TopicOffsets> {
        self.by_group.get(group)
    }

    /// Those of a group that are part of open transactions, by transaction.
    pub(super) fn pending_of(&self, group: &StrBytes) -> impl Iterator<Item = &TopicOffsets> {
        self.pending.get(group).into_iter().flat_map(OrdMap::values)
    }

    /// All offsets, also those of open transactions, by group. A group can come several times.
    pub(super) fn all(&self) -> impl Iterator<Item = (&StrBytes, &TopicOffsets)> {
        let pending = self.pending.iter();
        let pending = pending.flat_map(|(group, producers)| producers.values().map(move |topics| (group, topics)));
        self.by_group.iter().chain(pending)
    }

    /// An offset.
    pub(super) fn get(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> Option<&OffsetAndMetadata> {
        self.by_group.get(group)?.get(topic)?.get(&partition)
    }

    /// Whether an open transaction has an offset of a partition.
    pub(super) fn is_pending(&self, group: &StrBytes, topic: &StrBytes, partition: i32) -> bool {
        self.pending_of(group).any(|topics| topics.get(topic).is_some_and(|of| of.contains_key(&partition)))
    }

    /// Whether an open transaction has an offset of a group.
    pub(super) fn has_pending(&self, group: &StrBytes) -> bool {
        self.pending.contains_key(group)
    }

    /// Takes in an offset; `producer_id` is that of the transaction that it is part of, if it is.
    pub(super) fn put(&mut self, key: &OffsetCommitKey, value: &OffsetCommitValue, producer_id: Option<i64>) {
        let offset = OffsetAndMetadata::from_record(value, self.next_place);
        self.next_place += 1;
        let topics = match producer_id {
            None => self.by_group.entry(key.group.clone()).or_default(),
            Some(producer_id) => self.pending.entry(key.group.clone()).or_default().entry(producer_id).or_default(),
        };
        topics.entry(key.topic.clone()).or_default().insert(key.partition, offset);
    }

    /// Forgets an offset, also in open transactions.
    pub(super) fn remove(&mut self, key: &OffsetCommitKey) {
        if let Some(topics) = self.by_group.get_mut(&key.group)
            && remove(topics, key)
        {
            self.by_group.remove(&key.group);
        }
        let Some(producers) = self.pending.get_mut(&key.group) else { return };
        for producer_id in producers.keys().copied().collect::<Vec<_>>() {
            if producers.get_mut(&producer_id).is_some_and(|topics| remove(topics, key)) {
                producers.remove(&producer_id);
            }
        }
        if producers.is_empty() {
            self.pending.remove(&key.group);
        }
    }

    /// A producer's transaction has ended: with a commit its offsets count, but for those that others were committed after.
    /// Gives what the transaction had, by group.
    pub(super) fn end_transaction(&mut self, producer_id: i64, is_commit: bool) -> Vec<(StrBytes, TopicOffsets)> {
        let mut ended = Vec::new();
        for group in self.pending.keys().cloned().collect::<Vec<_>>() {
            let producers = self.pending.get_mut(&group).expect("it was just there");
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
                    if committed.get(partition).is_none_or(|known| known.place < offset.place) {
                        committed.insert(*partition, offset.clone());
                    }
                }
            }
        }
        ended
    }
}

/// Removes an offset from those of a group; whether none is left.
fn remove(topics: &mut TopicOffsets, key: &OffsetCommitKey) -> bool {
    if let Some(partitions) = topics.get_mut(&key.topic) {
        partitions.remove(&key.partition);
        if partitions.is_empty() {
            topics.remove(&key.topic);
        }
    }
    topics.is_empty()
}

//! Stores topics and partitions by replaying their records (Kafka's `ReplicationControlManager`).

use super::PartitionRegistration;
use crate::base::{Interner, OrdMap};
use crate::wire::metadata_records::{
    ClearElrRecord, PartitionChangeRecord, PartitionRecord, RemoveTopicRecord, TopicRecord,
};
use std::cell::RefCell;
use std::ops::Bound;
use std::sync::Arc;
use uuid::Uuid;

type PartitionChunk = Vec<(i32, Arc<PartitionRegistration>)>;

thread_local! {
    /// Interns partition state across all of the simulated nodes on this thread.
    static REGISTRATIONS: RefCell<Interner<PartitionRegistration>> = const { RefCell::new(Interner::new(1 << 14)) };
    /// Interns chunks of consecutive partitions in the same way.
    static PARTITIONS: RefCell<Interner<PartitionChunk>> = const { RefCell::new(Interner::new(1 << 10)) };
    /// Recent topic names. Names that share an allocation are faster to compare.
    static NAMES: RefCell<[Option<Arc<str>>; 64]> = const { RefCell::new([const { None }; 64]) };
}

fn intern_name(record: &TopicRecord) -> Arc<str> {
    NAMES.with_borrow_mut(|names| {
        let slot = &mut names[usize::from(record.topic_id.as_bytes()[15]) % 64];
        slot.take_if(|name| **name != *record.name.as_str());
        slot.get_or_insert_with(|| record.name.as_str().into()).clone()
    })
}

/// Interns a partition's state so that all nodes with the same view share one allocation.
fn intern_registration(topic_id: Uuid, index: i32, registration: PartitionRegistration) -> Arc<PartitionRegistration> {
    let slot_key = topic_id.as_u64_pair().1.wrapping_add(index as u64);
    REGISTRATIONS.with_borrow_mut(|registrations| registrations.keep(slot_key, registration))
}

#[derive(Clone, Debug)]
pub struct TopicInfo {
    pub name: Arc<str>,
    /// Never reused, even after the topic is deleted (KIP-516).
    pub id: Uuid,
    /// Keyed by partition index.
    pub partitions: OrdMap<i32, Arc<PartitionRegistration>>,
}

/// All topics, indexed by ID and by name.
#[derive(Clone, Debug, Default)]
pub struct ReplicationControl {
    topics: OrdMap<Uuid, TopicInfo>,
    ids: OrdMap<Arc<str>, Uuid>,
}

impl ReplicationControl {
    /// Iterates over the topics in ID order.
    pub fn iter(&self) -> impl Iterator<Item = &TopicInfo> {
        self.topics.values()
    }

    /// Iterates over the topics in name order.
    pub fn iter_by_name(&self) -> impl Iterator<Item = &TopicInfo> {
        self.ids.values().map(|id| &self.topics[id])
    }

    /// Returns the topic names that start with `prefix`, in sorted order.
    pub(super) fn names_with_prefix(&self, prefix: &str) -> impl Iterator<Item = &str> {
        let from = (Bound::Included(prefix), Bound::Unbounded);
        self.ids.range::<str>(from).map(|(name, _)| &**name).take_while(move |name| name.starts_with(prefix))
    }

    pub fn by_id(&self, id: Uuid) -> Option<&TopicInfo> {
        self.topics.get(&id)
    }

    pub fn by_name(&self, name: &str) -> Option<&TopicInfo> {
        self.topics.get(self.ids.get(name)?)
    }

    /// Returns `true` if the broker leads at least one partition.
    pub fn leads_any(&self, broker: i32) -> bool {
        self.iter().any(|topic| topic.partitions.values().any(|partition| partition.leader == broker))
    }

    pub fn replay_topic(&mut self, record: &TopicRecord) {
        let name = intern_name(record);
        self.ids.insert(name.clone(), record.topic_id);
        let topic = TopicInfo { name, id: record.topic_id, partitions: OrdMap::new() };
        self.topics.insert(record.topic_id, topic);
    }

    /// Replays a new partition.
    ///
    /// # Panics
    /// Panics if the topic doesn't exist. Like the other replay methods, this one assumes that the controller wrote a
    /// consistent log.
    pub fn replay_partition(&mut self, record: &PartitionRecord) {
        let partition =
            intern_registration(record.topic_id, record.partition_id, PartitionRegistration::from_record(record));
        let partitions = &mut self.topic_mut(record.topic_id).partitions;
        partitions.insert(record.partition_id, partition);
        partitions.share_last_chunk(|chunk_index, chunk| {
            let slot_key = record.topic_id.as_u64_pair().1.wrapping_add(chunk_index as u64);
            PARTITIONS.with_borrow_mut(|interner| interner.keep(slot_key, chunk))
        });
    }

    /// Replays a partition change.
    ///
    /// # Panics
    /// Panics if the partition doesn't exist.
    pub fn replay_partition_change(&mut self, record: &PartitionChangeRecord) {
        let topic = self.topic_mut(record.topic_id);
        let partition = topic.partitions.get_mut(&record.partition_id).expect("the partition exists");
        *partition = intern_registration(record.topic_id, record.partition_id, partition.merge(record));
    }

    /// Replays a topic deletion and returns the topic's name.
    ///
    /// # Panics
    /// Panics if the topic doesn't exist.
    pub fn replay_remove_topic(&mut self, record: &RemoveTopicRecord) -> Arc<str> {
        let topic = self.topics.remove(&record.topic_id).expect("the topic exists");
        self.ids.remove(&topic.name);
        topic.name
    }

    /// Returns the partitions that a `ClearElrRecord` would change: those with eligible leader replicas. An empty
    /// `topic` means all topics.
    pub fn with_elr(&self, topic: &str) -> Vec<(Uuid, i32)> {
        let topics = self.iter().filter(|info| topic.is_empty() || *info.name == *topic);
        let has_elr = |p: &PartitionRegistration| !p.elr.is_empty() || !p.last_known_elr.is_empty();
        let partitions = |info: &TopicInfo| {
            let (id, partitions) = (info.id, info.partitions.clone());
            partitions.into_iter().filter(|(_, p)| has_elr(p)).map(move |(index, _)| (id, index)).collect::<Vec<_>>()
        };
        topics.flat_map(partitions).collect()
    }

    /// Clears the eligible leader replicas of one topic, or of all topics if the record doesn't name one.
    pub fn replay_clear_elr(&mut self, record: &ClearElrRecord) {
        let clear_elr = PartitionChangeRecord {
            eligible_leader_replicas: Some(Vec::new()),
            last_known_elr: Some(Vec::new()),
            ..Default::default()
        };
        for (id, index) in self.with_elr(&record.topic_name) {
            let partition = &mut self.topic_mut(id).partitions[&index];
            *partition = intern_registration(id, index, partition.merge(&clear_elr));
        }
    }

    fn topic_mut(&mut self, id: Uuid) -> &mut TopicInfo {
        self.topics.get_mut(&id).expect("the topic exists")
    }
}

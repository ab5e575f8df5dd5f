//! Keeps a shard's current state and a snapshot for each uncommitted write (Kafka's `SnapshotRegistry` and timeline
//! collections).
//!
//! The set of groups and the offsets are rolled back when a write fails, and can be read as of the last committed write
//! by requests that must not see anything newer. Consumer and share groups are rolled back in full.
//!
//! A classic group's contents are never rolled back and are always read in their current state, because responses to
//! its members can't be taken back. A snapshot therefore maps a group ID to an *incarnation*, and the classic groups
//! themselves are stored separately.

use super::classic::ClassicGroup;
use super::consumer::ConsumerGroup;
use super::effect::WriteId;
use super::offsets::{Offsets, TopicOffsets};
use super::share::ShareGroup;
use crate::base::{OrdMap, Vector};
use crate::wire::group_records::{OffsetCommitKey, OffsetCommitValue};
use crate::wire::{GroupRecord, StrBytes};
use std::sync::Arc;

/// One lifetime of a classic group. A group that is deleted and created again gets a new incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Incarnation(u64);

/// A snapshot of the state that can be rolled back.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupSnapshot {
    /// The classic groups.
    groups: OrdMap<StrBytes, Incarnation>,
    consumer_groups: OrdMap<StrBytes, Arc<ConsumerGroup>>,
    share_groups: Vec<Arc<ShareGroup>>,
    pub(super) offsets: Offsets,
    /// Incarnations from this number on were created after the snapshot.
    next_incarnation: u64,
}

impl GroupSnapshot {
    pub(super) fn consumer_group(&self, group_id: &StrBytes) -> Option<&Arc<ConsumerGroup>> {
        self.consumer_groups.get(group_id)
    }

    pub(super) fn consumer_groups(&self) -> impl Iterator<Item = &Arc<ConsumerGroup>> {
        self.consumer_groups.values()
    }

    pub(super) fn share_group(&self, group_id: &StrBytes) -> Option<&ShareGroup> {
        self.share_groups().find(|group| group.id == *group_id)
    }

    pub(super) fn share_groups(&self) -> impl Iterator<Item = &ShareGroup> {
        self.share_groups.iter().map(|group| &**group)
    }

    /// Returns `true` if a group of any type has this ID.
    pub(super) fn has_group(&self, group_id: &StrBytes) -> bool {
        self.groups.contains_key(group_id)
            || self.consumer_groups.contains_key(group_id)
            || self.share_group(group_id).is_some()
    }

    /// Looks up a classic group.
    pub(super) fn group(&self, group_id: &StrBytes) -> Option<Incarnation> {
        self.groups.get(group_id).copied()
    }

    /// Iterates over the classic groups.
    pub(super) fn groups(&self) -> impl Iterator<Item = (&StrBytes, Incarnation)> {
        self.groups.iter().map(|(id, incarnation)| (id, *incarnation))
    }
}

/// A shard's current state, committed state, and the snapshots in between.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    current: GroupSnapshot,
    committed: GroupSnapshot,
    /// A snapshot for each uncommitted write.
    snapshots: OrdMap<WriteId, GroupSnapshot>,
    groups: OrdMap<Incarnation, Arc<ClassicGroup>>,
    /// Deleted groups, each kept until the write that deleted it is committed.
    deleted: Vector<(WriteId, Incarnation)>,
    next_incarnation: u64,
}

impl Timeline {
    /// Returns the latest state, including uncommitted writes.
    pub(super) fn current(&self) -> &GroupSnapshot {
        &self.current
    }

    /// Returns the state as of the last committed write.
    pub(super) fn committed(&self) -> &GroupSnapshot {
        &self.committed
    }

    /// Returns a classic group's current state.
    ///
    /// # Panics
    /// If the incarnation has been dropped.
    pub(super) fn group(&self, incarnation: Incarnation) -> &ClassicGroup {
        &self.groups[&incarnation]
    }

    /// Returns a classic group for modification.
    ///
    /// # Panics
    /// If the incarnation has been dropped.
    pub(super) fn group_mut(&mut self, incarnation: Incarnation) -> &mut ClassicGroup {
        Arc::make_mut(self.groups.get_mut(&incarnation).expect("the incarnation has not been dropped"))
    }

    /// Adds a classic group as a new incarnation.
    pub(super) fn create(&mut self, group: ClassicGroup) -> Incarnation {
        let incarnation = Incarnation(self.next_incarnation);
        self.next_incarnation += 1;
        self.current.next_incarnation = self.next_incarnation;
        self.current.groups.insert(group.group_id.clone(), incarnation);
        self.groups.insert(incarnation, Arc::new(group));
        incarnation
    }

    /// Applies a record that `write` will append or, if `write` is `None`, a record loaded from the log.
    pub(super) fn replay(&mut self, record: &GroupRecord, write: Option<WriteId>) {
        match record {
            GroupRecord::OffsetCommit(key, Some(value)) => self.put_offset(key, value, None),
            GroupRecord::OffsetCommit(key, None) => self.current.offsets.remove(key),
            GroupRecord::GroupMetadata(key, value) => {
                self.delete_classic_group(&key.group, write);
                if let Some(value) = value {
                    self.create(ClassicGroup::from_record(key.group.clone(), value));
                }
            }
            GroupRecord::Share(key, value) => {
                if self.current.share_group(&key.group_id).is_none() && !value.is_tombstone() {
                    self.delete_classic_group(&key.group_id, write);
                    self.current.share_groups.push(Arc::new(ShareGroup::new(key.group_id.clone())));
                }
                let groups = &mut self.current.share_groups;
                groups
                    .retain_mut(|group| group.id != key.group_id || Arc::make_mut(group).replay(&key.member_id, value));
            }
            other => self.replay_consumer_group_record(other, write),
        }
    }

    /// Applies a transactional offset. Tombstones are never treated as transactional.
    pub(super) fn replay_in_transaction(&mut self, record: &GroupRecord, producer_id: i64) {
        match record {
            GroupRecord::OffsetCommit(key, Some(value)) => self.put_offset(key, value, Some(producer_id)),
            other => self.replay(other, None),
        }
    }

    fn put_offset(&mut self, key: &OffsetCommitKey, value: &OffsetCommitValue, producer_id: Option<i64>) {
        if !self.current.has_group(&key.group) {
            self.create(ClassicGroup::new(key.group.clone(), None));
        }
        self.current.offsets.insert(key, value, producer_id);
    }

    /// Ends a producer's transaction and returns its offsets by group.
    pub(super) fn end_transaction(&mut self, producer_id: i64, is_commit: bool) -> Vec<(StrBytes, TopicOffsets)> {
        self.current.offsets.end_transaction(producer_id, is_commit)
    }

    /// Applies a consumer group record. The first record creates the group, replacing any classic group that only
    /// existed to store offsets.
    fn replay_consumer_group_record(&mut self, record: &GroupRecord, write: Option<WriteId>) {
        let group_id = record.group();
        if !self.current.consumer_groups.contains_key(group_id) {
            if record.is_tombstone() {
                return;
            }
            self.delete_classic_group(group_id, write);
            self.current.consumer_groups.insert(group_id.clone(), Arc::new(ConsumerGroup::new(group_id.clone())));
        }
        let group = self.current.consumer_groups.get_mut(group_id).expect("the group exists or was just created");
        if !Arc::make_mut(group).replay(record) {
            self.current.consumer_groups.remove(group_id);
        }
    }

    /// Stores a consumer group as updated by `write`, replacing any classic group with the same ID.
    pub(super) fn put_consumer_group(&mut self, group: Arc<ConsumerGroup>, write: WriteId) {
        self.delete_classic_group(group.group_id(), Some(write));
        self.current.consumer_groups.insert(group.group_id().clone(), group);
    }

    /// Deletes a classic group, if it exists.
    fn delete_classic_group(&mut self, group_id: &StrBytes, write: Option<WriteId>) {
        let Some(incarnation) = self.current.groups.remove(group_id) else { return };
        match write {
            Some(write) => self.deleted.push_back((write, incarnation)),
            // Loading is past the high watermark, so reads must see this group until the loaded records are committed.
            None if self.committed.groups.get(group_id) == Some(&incarnation) => {
                self.deleted.push_back((WriteId(0), incarnation))
            }
            None => {
                self.groups.remove(&incarnation);
            }
        }
    }

    /// Removes a consumer group. The caller still has to append its tombstones.
    pub(super) fn remove_consumer_group(&mut self, group_id: &StrBytes) {
        self.current.consumer_groups.remove(group_id);
    }

    /// Takes a snapshot of the current state for `write`, which was just appended.
    pub(super) fn take_snapshot(&mut self, write: WriteId) {
        debug_assert!(self.snapshots.get_max().is_none_or(|(last, _)| *last < write), "write IDs increase");
        self.snapshots.insert(write, self.current.clone());
    }

    /// Returns the last uncommitted write in the log before `write`.
    pub(super) fn last_written_before(&self, write: WriteId) -> Option<WriteId> {
        self.snapshots.get_prev(&WriteId(write.0 - 1)).map(|(last, _)| *last)
    }

    /// Marks the current state as committed.
    pub(super) fn commit_all(&mut self) {
        self.committed = self.current.clone();
    }

    /// Marks `write` and all earlier writes as committed.
    pub(super) fn commit(&mut self, write: WriteId) {
        let Some((_, snapshot)) = self.snapshots.get_prev(&write) else { return };
        self.committed = snapshot.clone();
        while let Some((first, _)) = self.snapshots.get_min().filter(|(first, _)| *first <= write) {
            let first = *first;
            self.snapshots.remove(&first);
        }
    }

    /// Drops the classic groups that `write` or an earlier write deleted, once no completion can refer to them.
    pub(super) fn drop_deleted(&mut self, write: WriteId) {
        while self.deleted.front().is_some_and(|(deleted_by, _)| *deleted_by <= write) {
            let (_, incarnation) = self.deleted.pop_front().expect("the queue is not empty");
            self.groups.remove(&incarnation);
        }
    }

    /// Rolls back `write` and all later writes, which never reached the log.
    pub(super) fn revert(&mut self, write: WriteId) {
        while let Some((last, _)) = self.snapshots.get_max().filter(|(last, _)| *last >= write) {
            let last = *last;
            self.snapshots.remove(&last);
        }
        self.current = self.snapshots.get_max().map_or(&self.committed, |(_, snapshot)| snapshot).clone();
        self.deleted.retain(|(deleted_by, _)| *deleted_by < write);
        let first_reverted = Incarnation(self.current.next_incarnation);
        self.groups.retain(|incarnation, _| *incarnation < first_reverted);
    }
}

//! What a shard knows, and what it knew as of each write that is not committed yet (Kafka's `SnapshotRegistry` with the
//! timeline collections over it).
//!
//! Which groups there are and which offsets are committed goes back to an earlier moment when a write fails, and is read
//! as of the last commit by those who must not see more. What is inside a classic group does not go back and is always read
//! as it is: members that have been answered cannot be unanswered. So the timeline maps a group's id to the *incarnation*
//! of the group, and the groups themselves are beside it. Consumer groups go back with everything that is in them.

use super::classic::ClassicGroup;
use super::consumer::ConsumerGroup;
use super::effect::WriteId;
use super::offsets::{Offsets, TopicOffsets};
use crate::base::{OrdMap, Vector};
use crate::wire::group_records::{OffsetCommitKey, OffsetCommitValue};
use crate::wire::{GroupRecord, StrBytes};
use std::sync::Arc;

/// One life of a group: a group that is deleted and comes again is another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Incarnation(u64);

/// What goes back in time.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    /// The classic groups.
    groups: OrdMap<StrBytes, Incarnation>,
    consumer_groups: OrdMap<StrBytes, Arc<ConsumerGroup>>,
    pub(super) offsets: Offsets,
    /// Incarnations from here on began later.
    next_incarnation: u64,
}

impl Known {
    /// A consumer group.
    pub(super) fn consumer_group(&self, group_id: &StrBytes) -> Option<&Arc<ConsumerGroup>> {
        self.consumer_groups.get(group_id)
    }

    /// All consumer groups.
    pub(super) fn consumer_groups(&self) -> impl Iterator<Item = &Arc<ConsumerGroup>> {
        self.consumer_groups.values()
    }

    /// Whether there is a group of either kind.
    pub(super) fn has_group(&self, group_id: &StrBytes) -> bool {
        self.groups.contains_key(group_id) || self.consumer_groups.contains_key(group_id)
    }

    /// A classic group.
    pub(super) fn group(&self, group_id: &StrBytes) -> Option<Incarnation> {
        self.groups.get(group_id).copied()
    }

    /// All classic groups.
    pub(super) fn groups(&self) -> impl Iterator<Item = (&StrBytes, Incarnation)> {
        self.groups.iter().map(|(id, incarnation)| (id, *incarnation))
    }
}

/// What a shard knows, now and as of its writes.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    now: Known,
    committed: Known,
    /// As of each write that is not committed.
    written: OrdMap<WriteId, Known>,
    groups: OrdMap<Incarnation, Arc<ClassicGroup>>,
    /// Groups that a write deleted: they are forgotten when it is committed.
    deleted: Vector<(WriteId, Incarnation)>,
    next_incarnation: u64,
}

impl Timeline {
    /// What is known now, committed or not.
    pub(super) fn now(&self) -> &Known {
        &self.now
    }

    /// What is known as of the last committed write.
    pub(super) fn committed(&self) -> &Known {
        &self.committed
    }

    /// A group as it is.
    ///
    /// # Panics
    /// When it is forgotten.
    pub(super) fn group(&self, incarnation: Incarnation) -> &ClassicGroup {
        &self.groups[&incarnation]
    }

    /// A group, to change it.
    ///
    /// # Panics
    /// When it is forgotten.
    pub(super) fn group_mut(&mut self, incarnation: Incarnation) -> &mut ClassicGroup {
        Arc::make_mut(self.groups.get_mut(&incarnation).expect("a group that is not forgotten"))
    }

    /// A new group.
    pub(super) fn create(&mut self, group: ClassicGroup) -> Incarnation {
        let incarnation = Incarnation(self.next_incarnation);
        self.next_incarnation += 1;
        self.now.next_incarnation = self.next_incarnation;
        self.now.groups.insert(group.group_id.clone(), incarnation);
        self.groups.insert(incarnation, Arc::new(group));
        incarnation
    }

    /// Takes in a record that `write` is to append, or, without one, a record of the log.
    pub(super) fn replay(&mut self, record: &GroupRecord, write: Option<WriteId>) {
        match record {
            GroupRecord::OffsetCommit(key, Some(value)) => self.put_offset(key, value, None),
            GroupRecord::OffsetCommit(key, None) => self.now.offsets.remove(key),
            GroupRecord::GroupMetadata(key, value) => {
                self.delete(&key.group, write);
                if let Some(value) = value {
                    self.create(ClassicGroup::from_record(key.group.clone(), value));
                }
            }
            of_consumer_group => self.replay_of_consumer_group(of_consumer_group, write),
        }
    }

    /// Takes in an offset that is part of a producer's transaction. A tombstone is part of none.
    pub(super) fn replay_in_transaction(&mut self, record: &GroupRecord, producer_id: i64) {
        match record {
            GroupRecord::OffsetCommit(key, Some(value)) => self.put_offset(key, value, Some(producer_id)),
            other => self.replay(other, None),
        }
    }

    fn put_offset(&mut self, key: &OffsetCommitKey, value: &OffsetCommitValue, producer_id: Option<i64>) {
        if !self.now.has_group(&key.group) {
            self.create(ClassicGroup::new(key.group.clone(), None));
        }
        self.now.offsets.put(key, value, producer_id);
    }

    /// A producer's transaction has ended. Gives the offsets that it had, by group.
    pub(super) fn end_transaction(&mut self, producer_id: i64, is_commit: bool) -> Vec<(StrBytes, TopicOffsets)> {
        self.now.offsets.end_transaction(producer_id, is_commit)
    }

    /// Takes in a record of a consumer group. The first one makes the group, in place of a classic one that is only there
    /// because offsets were committed.
    fn replay_of_consumer_group(&mut self, record: &GroupRecord, write: Option<WriteId>) {
        let group_id = record.group();
        if !self.now.consumer_groups.contains_key(group_id) {
            if record.is_tombstone() {
                return;
            }
            self.delete(group_id, write);
            self.now.consumer_groups.insert(group_id.clone(), Arc::new(ConsumerGroup::new(group_id.clone())));
        }
        let group = self.now.consumer_groups.get_mut(group_id).expect("it is there or was just made");
        if !Arc::make_mut(group).replay(record) {
            self.now.consumer_groups.remove(group_id);
        }
    }

    /// A consumer group is as the records of a write make it, also in place of a classic one.
    pub(super) fn put(&mut self, group: Arc<ConsumerGroup>, write: WriteId) {
        self.delete(group.group_id(), Some(write));
        self.now.consumer_groups.insert(group.group_id().clone(), group);
    }

    /// Deletes a classic group, if there is one.
    fn delete(&mut self, group_id: &StrBytes, write: Option<WriteId>) {
        let Some(before) = self.now.groups.remove(group_id) else { return };
        match write {
            Some(write) => self.deleted.push_back((write, before)),
            // Loading has passed the high watermark: reads show this group until what was loaded is committed.
            None if self.committed.groups.get(group_id) == Some(&before) => {
                self.deleted.push_back((WriteId(0), before))
            }
            None => drop(self.groups.remove(&before)),
        }
    }

    /// A consumer group is no more; the records that say so are yet to be appended.
    pub(super) fn remove_consumer_group(&mut self, group_id: &StrBytes) {
        self.now.consumer_groups.remove(group_id);
    }

    /// `write` was appended: what is known now is so as of it.
    pub(super) fn written(&mut self, write: WriteId) {
        self.written.insert(write, self.now.clone());
    }

    /// The last write before `write` that is in the log and not committed yet.
    pub(super) fn last_written_before(&self, write: WriteId) -> Option<WriteId> {
        self.written.get_prev(&WriteId(write.0 - 1)).map(|(last, _)| *last)
    }

    /// What is known now is committed, with nothing written since.
    pub(super) fn all_committed(&mut self) {
        self.committed = self.now.clone();
    }

    /// `write` and all before it are committed.
    pub(super) fn commit(&mut self, write: WriteId) {
        let Some((_, known)) = self.written.get_prev(&write) else { return };
        self.committed = known.clone();
        while let Some((first, _)) = self.written.get_min().filter(|(first, _)| *first <= write) {
            let first = *first;
            self.written.remove(&first);
        }
        while self.deleted.front().is_some_and(|(deleted_by, _)| *deleted_by <= write) {
            let (_, incarnation) = self.deleted.pop_front().expect("there is a first");
            self.groups.remove(&incarnation);
        }
    }

    /// `write` and all after it are not in the log: goes back to what was known as of the write before.
    pub(super) fn revert(&mut self, write: WriteId) {
        while let Some((last, _)) = self.written.get_max().filter(|(last, _)| *last >= write) {
            let last = *last;
            self.written.remove(&last);
        }
        self.now = self.written.get_max().map_or(&self.committed, |(_, known)| known).clone();
        self.deleted.retain(|(deleted_by, _)| *deleted_by < write);
        let later = Incarnation(self.now.next_incarnation);
        self.groups.retain(|incarnation, _| *incarnation < later);
    }
}

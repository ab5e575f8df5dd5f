//! Restores stores from their changelogs (`StoreChangelogReader`).
//!
//! A standby task reads continuously. A new active task reads up to the end offsets from when it was assigned.

use super::{Checkpoint, Instance};
use crate::client::SeekTo;
use crate::machine::{Ctx, Fact, Mutant, StreamsFact};
use crate::streams::leader::ChangelogEndOffsets;
use crate::streams::{Store, Task, TaskId, TaskState};

/// A task writes a checkpoint after this many changelog records (`OFFSET_DELTA_THRESHOLD_FOR_CHECKPOINT`).
const CHECKPOINT_DELTA: i64 = 10_000;

impl Instance {
    /// Starts reading a task's changelogs from its stores' current offsets.
    pub(super) fn read_changelogs(&mut self, id: TaskId, ctx: &mut Ctx<'_>) {
        for store in &self.tasks[&id].stores {
            let from = if store.offset > 0 { SeekTo::Offset(store.offset) } else { SeekTo::Beginning };
            self.restore_consumer.assign_also(&store.changelog, from, ctx);
        }
    }

    /// Returns whether a task is waiting for its changelogs' end offsets before it can restore.
    pub(super) fn needs_end_offsets(task: &Task) -> bool {
        task.state == TaskState::Restoring && task.restore_ranges.is_none() && !task.stores.is_empty()
    }

    /// Starts restoring these tasks, now that their end offsets are known.
    pub(super) fn start_restoring(&mut self, ids: &[TaskId], ends: &ChangelogEndOffsets, ctx: &mut Ctx<'_>) {
        for id in ids {
            let Some(task) = self.tasks.get_mut(id).filter(|task| Self::needs_end_offsets(task)) else { continue };
            let end = |store: &Store| ends.get(&store.changelog).copied().unwrap_or(0);
            // The changelog lost records or was recreated, so the local state is invalid.
            if task.stores.iter().any(|store| store.offset > end(store)) {
                *task = Task::new(*id, &self.config.topology.subtopologies[id.subtopology], TaskState::Restoring);
            }
            task.restore_ranges = Some(task.stores.iter().map(|store| (store.offset, end(store))).collect());
            if task.stores.iter().any(|store| store.offset < end(store)) {
                self.read_changelogs(*id, ctx);
            }
        }
    }

    /// Restores state stores from their changelogs, for both restoring and standby tasks.
    pub(super) fn apply_changelog_records(&mut self) {
        let records = self.restore_consumer.take_records();
        for task in self.tasks.values_mut().filter(|task| task.state != TaskState::Running) {
            for store in &mut task.stores {
                for consumed in records.iter().filter(|consumed| consumed.partition.partition == task.id.partition) {
                    if consumed.partition == store.changelog {
                        store.restore(consumed.offset, &consumed.record);
                        task.restored += 1;
                    }
                }
                store.offset = self.restore_consumer.position(&store.changelog).unwrap_or(store.offset);
                if !records.is_empty() {
                    store.remove_closed_windows();
                }
            }
        }
        if !records.is_empty() {
            self.maybe_checkpoint(TaskState::Standby);
        }
    }

    /// Checkpoints the tasks in `state` that have advanced by more than `CHECKPOINT_DELTA`.
    pub(super) fn maybe_checkpoint(&mut self, state: TaskState) {
        let sum = |stores: &[Store]| stores.iter().map(|store| store.offset).sum::<i64>();
        for task in self.tasks.values().filter(|task| task.state == state) {
            let before = self.directory.checkpoints.get(&task.id).map_or(0, |checkpoint| sum(&checkpoint.stores));
            if sum(&task.stores) - before > CHECKPOINT_DELTA {
                let checkpoint = Checkpoint { stores: task.stores.clone(), unused_since: None };
                self.directory.checkpoints.insert(task.id, checkpoint);
            }
        }
    }

    /// Starts the tasks that are fully restored and know their committed offsets. Returns whether any started.
    pub(super) fn start_restored_tasks(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let mut started = false;
        for task in self.tasks.values_mut().filter(|task| task.state == TaskState::Restoring) {
            let spans = task.restore_ranges.as_deref().unwrap_or_default();
            let is_restored = task.stores.iter().zip(spans).all(|(store, (_, end))| store.offset >= *end)
                || ctx.is_mutant(Mutant::TaskRunsBeforeItIsRestored);
            let has_positions = task.inputs.iter().all(|input| self.consumer.position(&input.partition).is_some());
            if Self::needs_end_offsets(task) || !is_restored || !has_positions {
                continue;
            }
            if !task.stores.is_empty() {
                let span = |(store, (from, _)): (&Store, &(i64, i64))| (store.changelog.clone(), *from, store.offset);
                let changelogs = task.stores.iter().zip(spans).map(span).collect();
                let (name, records) = (task.id.to_string().into(), task.restored);
                ctx.fact(Fact::Streams(StreamsFact::Restored { task: name, changelogs, records }));
                for store in task.stores.iter() {
                    self.restore_consumer.unassign(&store.changelog);
                }
                let checkpoint = Checkpoint { stores: task.stores.clone(), unused_since: None };
                self.directory.checkpoints.insert(task.id, checkpoint);
            }
            for input in &mut task.inputs {
                input.position = self.consumer.position(&input.partition).unwrap_or(0);
            }
            task.mark_committed(&self.config.topology.subtopologies[task.id.subtopology]);
            task.state = TaskState::Running;
            started = true;
            self.restored += task.restored;
        }
        started
    }
}

//! The stream thread's side of a rebalance: building its subscription, and opening and closing tasks.

use super::{Checkpoint, Instance, StreamThreadStage};
use crate::base::{SimDuration, SimTime, SortedMap};
use crate::client::RebalanceStep;
use crate::machine::{Ctx, Fact, StreamsFact};
use crate::streams::protocol::{AssignmentInfo, MISSING_SOURCE_TOPIC, NEVER, RUNNING, SubscriptionInfo};
use crate::streams::{Store, Task, TaskId, TaskState};
use bytes::Bytes;
use std::sync::Arc;

impl Instance {
    pub(super) fn handle_rebalance_step(&mut self, step: RebalanceStep, ctx: &mut Ctx<'_>) {
        match step {
            RebalanceStep::Subscribe => {
                self.clean_up_unused_state(ctx.now());
                self.join_count = self.join_count.wrapping_add(1);
                let info = SubscriptionInfo {
                    process: self.process_id(),
                    offset_sums: self.offset_sums(),
                    unique: self.join_count,
                };
                self.consumer.subscribe_with(info.encode());
            }
            RebalanceStep::Assign(members, partitions) => {
                self.stage = StreamThreadStage::Assigning;
                self.start_assignment(members, &partitions, ctx);
            }
            RebalanceStep::Assigned(user_data) => self.handle_assignment(user_data.as_ref(), ctx),
            RebalanceStep::Lost => self.drop_active_tasks("it is no longer a member of its group".into(), ctx),
        }
    }

    /// Returns the changelog offset sum for each task that has state in memory or on disk.
    fn offset_sums(&self) -> SortedMap<TaskId, i64> {
        let sum = |stores: &[Store]| stores.iter().map(|store| (store.offset - 1).max(0)).sum::<i64>();
        let on_disk = self.directory.checkpoints.iter().map(|(id, checkpoint)| (*id, sum(&checkpoint.stores)));
        let mut sums: SortedMap<TaskId, i64> = on_disk.collect();
        for task in self.tasks().filter(|task| !task.stores.is_empty()) {
            sums.insert(task.id, if task.state == TaskState::Running { RUNNING } else { sum(&task.stores) });
        }
        sums
    }

    /// Deletes the files of tasks that left this instance at least `state.cleanup.delay.ms` ago.
    fn clean_up_unused_state(&mut self, now: SimTime) {
        let delay = self.config.cleanup_delay;
        self.directory
            .checkpoints
            .retain(|_, checkpoint| checkpoint.unused_since.is_none_or(|since| now < since + delay));
    }

    fn handle_assignment(&mut self, user_data: Option<&Bytes>, ctx: &mut Ctx<'_>) {
        let subtopologies = self.config.topology.subtopologies.len();
        let is_valid = |info: &AssignmentInfo| {
            info.active.iter().chain(info.standby.keys()).all(|task| task.subtopology < subtopologies)
        };
        let Some(info) = user_data.and_then(|bytes| AssignmentInfo::decode(bytes)).filter(is_valid) else {
            return self.fail("Failed to decode AssignmentInfo".into(), ctx);
        };
        if info.error != 0 {
            let message = match info.error {
                MISSING_SOURCE_TOPIC => "One or more source topics were missing during rebalance",
                _ => "Hit an unexpected exception during task assignment phase of rebalance",
            };
            // Only the leader has the details.
            let details = self.jobs.assignment_error.take().map(|details| format!(": {details}")).unwrap_or_default();
            return self.fail(format!("{message}{details}"), ctx);
        }
        self.group_metadata = self.consumer.group_metadata();
        let wait = SimDuration::from_millis(
            info.next_rebalance_ms.saturating_sub(ctx.wall_clock_ms()).clamp(0, 1 << 42) as u64,
        );
        self.next_rebalance = (info.next_rebalance_ms != NEVER).then(|| (ctx.now() + wait, info.next_rebalance_ms));
        let must_commit = self.tasks().any(|task| task.needs_commit() && !info.active.contains(&task.id));
        if must_commit {
            self.pending_assignment = Some(info);
            return self.commit(ctx);
        }
        self.apply_assignment(&info, ctx);
        if !info.active.is_empty() {
            self.begin_transaction(ctx);
        }
    }

    /// Closes the revoked tasks and opens the new ones.
    pub(super) fn apply_assignment(&mut self, info: &AssignmentInfo, ctx: &mut Ctx<'_>) {
        let before = self.task_names();
        let is_revoked = |task: &Task| match task.state {
            TaskState::Standby => !info.standby.contains_key(&task.id),
            _ => !info.active.contains(&task.id),
        };
        self.close_tasks(&is_revoked, ctx);
        let active = info.active.iter().map(|id| (*id, TaskState::Restoring));
        for (id, state) in active.chain(info.standby.keys().map(|id| (*id, TaskState::Standby))) {
            if !self.tasks.contains_key(&id) {
                self.open_task(id, state, ctx);
            }
        }
        for (_, checkpoint) in self.directory.checkpoints.iter_mut().filter(|(id, _)| !self.tasks.contains_key(*id)) {
            checkpoint.unused_since.get_or_insert(ctx.now());
        }
        let (active, standby) = self.task_names();
        if (&active, &standby) != (&before.0, &before.1) {
            ctx.fact(Fact::Streams(StreamsFact::Tasks { active, standby }));
        }
    }

    /// Returns the names of the active tasks and the standby tasks.
    fn task_names(&self) -> (Vec<Arc<str>>, Vec<Arc<str>>) {
        let names = |standby: bool| {
            let tasks = self.tasks().filter(|task| (task.state == TaskState::Standby) == standby);
            tasks.map(|task| task.id.to_string().into()).collect()
        };
        (names(false), names(true))
    }

    /// Opens a task, starting from its checkpoint if there is one.
    fn open_task(&mut self, id: TaskId, state: TaskState, ctx: &mut Ctx<'_>) {
        let mut task = Task::new(id, &self.config.topology.subtopologies[id.subtopology], state);
        if let Some(checkpoint) = self.directory.checkpoints.get_mut(&id) {
            task.stores = checkpoint.stores.clone();
            checkpoint.unused_since = None;
        }
        self.tasks.insert(id, task);
        if state == TaskState::Standby {
            self.read_changelogs(id, ctx);
        }
    }

    /// Closes the matching tasks. A fully committed task writes a checkpoint. With exactly-once, any other task's state
    /// is wiped.
    pub(super) fn close_tasks(&mut self, should_close: &dyn Fn(&Task) -> bool, ctx: &Ctx<'_>) {
        let ids: Vec<TaskId> = self.tasks().filter(|task| should_close(task)).map(|task| task.id).collect();
        for id in ids {
            let task = self.tasks.remove(&id).expect("the task was just listed");
            for store in task.stores.iter() {
                self.restore_consumer.unassign(&store.changelog);
            }
            if task.needs_commit() && self.config.exactly_once {
                self.directory.checkpoints.remove(&id);
            } else if !task.needs_commit() && !task.stores.is_empty() {
                let checkpoint = Checkpoint { stores: task.stores, unused_since: Some(ctx.now()) };
                self.directory.checkpoints.insert(id, checkpoint);
            }
        }
    }

    /// Returns the time of the follow-up rebalance that the leader scheduled.
    pub(super) fn rebalance_due_at(&self) -> Option<SimTime> {
        self.next_rebalance.filter(|_| self.consumer.is_stable()).map(|(at, _)| at)
    }

    pub(super) fn rebalance_if_due(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let is_due = self.rebalance_due_at().is_some_and(|at| at <= ctx.now());
        let Some((_, planned_ms)) = self.next_rebalance.take_if(|_| is_due) else { return false };
        self.consumer.enforce_rebalance(&format!("triggered followup rebalance scheduled for {planned_ms}"), ctx);
        true
    }
}

//! Runs an instance's admin client jobs, one at a time.

use super::{Instance, StreamThreadStage};
use crate::base::{SimDuration, SimTime, SortedMap, TopicPartition};
use crate::client::admin::Stop;
use crate::client::assignor::Member;
use crate::machine::Ctx;
use crate::streams::leader::{self, AssignmentFailure, ChangelogEndOffsets, Group};
use crate::streams::protocol::ASSIGNMENT_ERROR;
use crate::streams::{TaskId, TaskState};
use std::sync::Arc;

/// The delay before retrying a job.
const BACKOFF: SimDuration = SimDuration::from_millis(100);

#[derive(Clone, Debug)]
enum AdminJob {
    /// Creates the internal topics before assigning tasks to these members. Includes each sub-topology's task count.
    Prepare(Vec<Member>, Vec<i32>),
    /// Fetches the end offsets of these tasks' changelogs.
    EndOffsets(Vec<TaskId>, Vec<TopicPartition>),
    /// Deletes the committed records from repartition topics.
    Purge(SortedMap<TopicPartition, i64>),
}

/// The admin client's running and queued jobs.
#[derive(Clone, Debug, Default)]
pub(super) struct AdminJobs {
    running: Option<AdminJob>,
    prepare: Option<AdminJob>,
    purge: Option<AdminJob>,
    /// No job starts before this time.
    pub(super) retry_at: Option<SimTime>,
    /// Why the assignment failed, if this instance was the group leader.
    pub(super) assignment_error: Option<String>,
}

impl Instance {
    /// Starts assigning tasks to the group's members.
    pub(super) fn start_assignment(
        &mut self,
        members: Vec<Member>,
        partitions: &SortedMap<Arc<str>, i32>,
        ctx: &mut Ctx<'_>,
    ) {
        match leader::task_counts(&self.config.topology, partitions) {
            Ok(counts) => self.jobs.prepare = Some(AdminJob::Prepare(members, counts)),
            Err(failure) => self.fail_assignment(&members, failure, ctx),
        }
    }

    fn fail_assignment(&mut self, members: &[Member], (error, reason): AssignmentFailure, ctx: &mut Ctx<'_>) {
        self.jobs.assignment_error = Some(reason);
        self.stage = StreamThreadStage::Polling;
        self.consumer.send_assignments(leader::error_assignments(members, error), ctx);
    }

    pub(super) fn purge_repartition_topics(&mut self) {
        let tasks = self.tasks().filter(|task| task.state == TaskState::Running && task.id.subtopology > 0);
        let sources = tasks.filter_map(|task| task.inputs.last()).filter(|input| input.committed > 0);
        let before: SortedMap<_, _> = sources.map(|input| (input.partition.clone(), input.committed)).collect();
        self.jobs.purge = (!before.is_empty()).then_some(AdminJob::Purge(before));
    }

    fn next_job(&mut self) -> Option<AdminJob> {
        self.jobs.prepare.take().or_else(|| self.end_offsets_job()).or_else(|| self.jobs.purge.take())
    }

    fn end_offsets_job(&self) -> Option<AdminJob> {
        let tasks = || self.tasks().filter(|task| Self::needs_end_offsets(task));
        let changelogs: Vec<_> = tasks().flat_map(|task| &task.stores).map(|store| store.changelog.clone()).collect();
        (!changelogs.is_empty()).then(|| AdminJob::EndOffsets(tasks().map(|task| task.id).collect(), changelogs))
    }

    /// Advances the admin client. Returns whether a job finished.
    pub(super) fn drive_admin_job(&mut self, ctx: &mut Ctx<'_>) -> bool {
        self.jobs.retry_at.take_if(|at| *at <= ctx.now());
        if self.jobs.running.is_none() && self.jobs.retry_at.is_none() {
            self.jobs.running = self.next_job();
        }
        let Some(job) = self.jobs.running.as_ref().filter(|_| self.admin.has_completed_step()) else { return false };
        let result = self.admin.run_program(ctx, |admin| match job {
            AdminJob::Prepare(_, counts) => leader::prepare_internal_topics(admin, &self.config, counts),
            AdminJob::EndOffsets(_, changelogs) => leader::changelog_end_offsets(admin, changelogs),
            // Anything that can't be deleted now is deleted by the next purge.
            AdminJob::Purge(before) => admin.delete_records(before).map(|_| ChangelogEndOffsets::new()),
        });
        let result = match result {
            Ok(ends) => Ok(ends),
            Err(Stop::Failed(error)) => Err(error),
            Err(Stop::Pending | Stop::Exit(_)) => return self.admin.has_completed_step(),
        };
        self.admin.finish();
        match (self.jobs.running.take().expect("a job is running"), result) {
            (AdminJob::Purge(_), _) => {}
            (job, Err(error)) if error.is_retriable() => {
                self.jobs.retry_at = Some(ctx.after(BACKOFF));
                if matches!(job, AdminJob::Prepare(..)) {
                    self.jobs.prepare = Some(job);
                }
            }
            (AdminJob::Prepare(members, counts), Ok(ends)) => self.complete_assignment(&members, &counts, &ends, ctx),
            (AdminJob::Prepare(members, _), Err(error)) => {
                self.fail_assignment(&members, (ASSIGNMENT_ERROR, error.message().into()), ctx)
            }
            (AdminJob::EndOffsets(tasks, _), Ok(ends)) => self.start_restoring(&tasks, &ends, ctx),
            (AdminJob::EndOffsets(..), Err(error)) => self.fail(error.message().into(), ctx),
        }
        true
    }

    fn complete_assignment(
        &mut self,
        members: &[Member],
        counts: &[i32],
        ends: &ChangelogEndOffsets,
        ctx: &mut Ctx<'_>,
    ) {
        match (Group { config: &self.config, members, task_counts: counts, end_offsets: ends })
            .assign(self.process_id(), ctx.wall_clock_ms())
        {
            Ok(assignments) => {
                self.stage = StreamThreadStage::Polling;
                self.consumer.send_assignments(assignments, ctx);
            }
            Err(failure) => self.fail_assignment(members, failure, ctx),
        }
    }
}

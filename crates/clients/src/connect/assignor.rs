//! Assigns connectors and tasks to workers (`IncrementalCooperativeAssignor`, KIP-415).
//!
//! Moving a job takes two rebalances: one revokes it and the next assigns it. A lost worker's jobs wait for
//! `scheduled.rebalance.max.delay.ms` in case the worker returns. Only the leader's memory tracks those jobs, so a new
//! leader treats them as new and assigns them immediately.

use super::protocol::{Assignment, JobId};
use crate::base::{SimDuration, SimTime, Sort, SortedSet};

/// The state that the leader keeps between generations.
#[derive(Clone, Debug, Default)]
pub(super) struct Assignor {
    /// The last generation that this worker assigned.
    generation: i32,
    /// The jobs that were assigned in that generation or were waiting for a lost worker.
    previous_jobs: SortedSet<JobId>,
    members: Vec<String>,
    /// When the delayed jobs will be assigned.
    scheduled_rebalance: Option<SimTime>,
    /// Members that joined with no jobs during the delay. They get the delayed jobs.
    candidates: Vec<String>,
}

/// A member, its current jobs, and its new assignment.
pub(super) struct WorkerLoad {
    pub(super) member: String,
    pub(super) jobs: Vec<JobId>,
    pub(super) assignment: Assignment,
}

impl WorkerLoad {
    fn count(&self, is_task: bool) -> usize {
        self.jobs.iter().filter(|job| job.task.is_some() == is_task).count()
    }

    fn assign(&mut self, job: JobId) {
        self.jobs.push(job.clone());
        self.assignment.assigned.push(job);
    }
}

impl Assignor {
    /// Assigns connectors and tasks to workers in an incremental cooperative rebalance. `completed` is the last
    /// generation that this worker completed, and `generation` is the new one.
    pub(super) fn assign(
        &mut self,
        loads: &mut [WorkerLoad],
        configured: &SortedSet<JobId>,
        (completed, generation): (i32, i32),
        (now, max_delay): (SimTime, SimDuration),
    ) {
        if self.generation != completed {
            *self = Self::default();
        }
        let active: Vec<JobId> = loads.iter().flat_map(|load| load.jobs.clone()).collect();
        let is_deleted_or_duplicate =
            |job: &JobId| !configured.contains(job) || active.iter().filter(|it| *it == job).count() > 1;
        for load in loads.iter_mut() {
            (load.assignment.revoked, load.jobs) =
                std::mem::take(&mut load.jobs).into_iter().partition(is_deleted_or_duplicate);
        }
        let unassigned = configured.iter().filter(|job| !active.contains(job)).cloned();
        let (mut lost, mut new): (Vec<JobId>, Vec<JobId>) =
            unassigned.partition(|job| self.previous_jobs.contains(job));
        let delay = self.handle_lost_assignments(&mut lost, &mut new, loads, (now, max_delay));
        for is_task in [false, true].into_iter().filter(|_| delay == SimDuration::ZERO) {
            revoke_excess(loads, configured.iter().filter(|job| job.task.is_some() == is_task).count(), is_task);
        }
        for job in new {
            let least_loaded = loads.iter_mut().min_by_key(|load| load.count(job.task.is_some()));
            least_loaded.expect("the leader is a member").assign(job);
        }
        for load in loads.iter_mut() {
            load.assignment.delay_ms = delay.as_micros().div_ceil(1_000) as i32;
        }
        self.previous_jobs = loads.iter().flat_map(|load| load.jobs.clone()).chain(lost).collect();
        self.members = loads.iter().map(|load| load.member.clone()).collect();
        self.generation = generation;
    }

    /// Delays reassigning a departed worker's jobs for up to `scheduled.rebalance.max.delay.ms`. Leaves the jobs that
    /// must keep waiting in `lost`, and returns the remaining delay.
    fn handle_lost_assignments(
        &mut self,
        lost: &mut Vec<JobId>,
        new: &mut Vec<JobId>,
        loads: &mut [WorkerLoad],
        (now, max_delay): (SimTime, SimDuration),
    ) -> SimDuration {
        let has_all_members = self.members.iter().all(|member| loads.iter().any(|load| load.member == *member));
        let until = self.scheduled_rebalance.take().unwrap_or(if has_all_members { now } else { now + max_delay });
        if !lost.is_empty() && now < until {
            self.candidates.extend(loads.iter().filter(|load| load.jobs.is_empty()).map(|load| load.member.clone()));
            self.scheduled_rebalance = Some(until);
            return until.since(now);
        }
        let candidates = std::mem::take(&mut self.candidates);
        for job in lost.drain(..) {
            let returned = loads.iter_mut().filter(|load| candidates.contains(&load.member));
            match returned.min_by_key(|load| load.count(job.task.is_some())) {
                Some(load) => load.assign(job),
                None => new.push(job),
            }
        }
        SimDuration::ZERO
    }
}

/// Revokes each member's connectors, or tasks, beyond an even share.
fn revoke_excess(loads: &mut [WorkerLoad], total: usize, is_task: bool) {
    let (share, mut extras) = (total / loads.len(), total % loads.len());
    for load in loads.iter_mut().filter(|load| load.count(is_task) > share) {
        let max_jobs = share + usize::from(extras > 0);
        extras = extras.saturating_sub(1);
        load.jobs.order_by(|a, b| a.connector.cmp(&b.connector));
        while load.count(is_task) > max_jobs {
            let first =
                load.jobs.iter().position(|job| job.task.is_some() == is_task).expect("the member is over its share");
            let job = load.jobs.remove(first);
            match load.assignment.assigned.contains(&job) {
                true => load.assignment.assigned.retain(|it| *it != job),
                false => load.assignment.revoked.push(job),
            }
        }
    }
}

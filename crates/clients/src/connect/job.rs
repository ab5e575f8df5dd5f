//! A connector or task that is running on a worker.

use super::config::WorkerConfig;
use super::logs::Logs;
use super::plugins::Plugin;
use super::protocol::JobId;
use super::setup::Setup;
use super::sink_task::SinkTask;
use super::source_task::SourceTask;
use super::stores::TargetState;
use super::systems::Systems;
use crate::base::{SimDuration, SimTime};
use crate::client::{TaskHealth, TaskReport};
use crate::machine::{ConnectFact, Ctx, Input};
use std::sync::Arc;

/// The exception class that starts a failure's stack trace.
pub(super) const EXCEPTION: &str = "org.apache.kafka.connect.errors.ConnectException";

/// `task.shutdown.graceful.timeout.ms`.
const GRACE: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
pub(super) struct Job {
    pub(super) id: JobId,
    /// The config version that the job started with.
    pub(super) version: i64,
    /// `None` if the config is invalid, which only happens if it didn't come from the REST API.
    pub(super) setup: Option<Arc<Setup>>,
    work: Work,
    /// The stack trace, if the job has failed. A failed job must be restarted manually.
    pub(super) trace: Option<String>,
    /// The last state written to the status topic.
    pub(super) written: &'static str,
    /// While the job is stopping, how long the worker will wait for it.
    pub(super) stops_by: Option<SimTime>,
    pub(super) restarts: bool,
}

#[derive(Clone, Debug)]
enum Work {
    /// A connector, which only generates task configs, or a task that failed to start.
    Nothing,
    Source(Box<SourceTask>),
    Sink(Box<SinkTask>),
}

impl Work {
    fn start(setup: Arc<Setup>, worker: &WorkerConfig, logs: &mut Logs, ctx: &mut Ctx<'_>) -> Result<Self, String> {
        if setup.id.task.is_none() {
            return Ok(Self::Nothing);
        }
        if let Some(why) = &setup.failure {
            return Err(why.clone());
        }
        Ok(match setup.plugin.is_sink() {
            true => Self::Sink(Box::new(SinkTask::new(setup, worker, logs)?)),
            false => Self::Source(Box::new(SourceTask::start(setup, worker, logs, ctx)?)),
        })
    }
}

impl Job {
    /// Starts a job, or returns `None` if the worker hasn't read its config yet.
    pub(super) fn start(id: &JobId, worker: &WorkerConfig, logs: &mut Logs, ctx: &mut Ctx<'_>) -> Option<Self> {
        let (config, version) = logs.stores.config(id)?;
        let read = Setup::read(id, config, worker).map(Arc::new).map_err(|(_, why)| why);
        let (id, setup, work) = (id.clone(), read.clone().ok(), Work::Nothing);
        let mut job = Self { id, version, setup, work, trace: None, written: "", stops_by: None, restarts: false };
        match read.and_then(|setup| Work::start(setup, worker, logs, ctx)) {
            Ok(work) => job.work = work,
            Err(why) => job.fail(format!("{EXCEPTION}: {why}"), ctx),
        }
        Some(job)
    }

    /// Returns the state to write to the status topic.
    pub(super) fn state(&self, target: TargetState) -> &'static str {
        match target {
            _ if self.trace.is_some() => "FAILED",
            TargetState::Stopped if self.id.task.is_none() => "STOPPED",
            TargetState::Paused => "PAUSED",
            TargetState::Started | TargetState::Stopped => "RUNNING",
        }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        match &mut self.work {
            Work::Nothing => {}
            Work::Source(task) => task.handle(input, ctx),
            Work::Sink(task) => task.handle(input, ctx),
        }
    }

    pub(super) fn drive(&mut self, logs: &mut Logs, systems: &mut Systems, ctx: &mut Ctx<'_>) {
        let is_paused = logs.stores.target(&self.id.connector) != TargetState::Started;
        let result = match &mut self.work {
            Work::Nothing => Ok(()),
            Work::Source(task) => task.drive(is_paused, logs, systems, ctx),
            Work::Sink(task) => task.drive(is_paused, systems, ctx),
        };
        if let Err(trace) = result {
            self.fail(trace, ctx);
            self.close(ctx);
        }
    }

    fn fail(&mut self, trace: String, ctx: &mut Ctx<'_>) {
        if self.trace.is_none() {
            ctx.fact(ConnectFact::TaskFailed { task: self.id.to_string(), why: cause(&trace).into() }.into());
            self.trace = Some(trace);
        }
    }

    pub(super) fn stop(&mut self, ctx: &mut Ctx<'_>) {
        if self.stops_by.is_none() {
            self.stops_by = Some(ctx.after(GRACE));
            self.close(ctx);
        }
    }

    fn close(&mut self, ctx: &mut Ctx<'_>) {
        match &mut self.work {
            Work::Nothing => {}
            Work::Source(task) => task.close(ctx),
            Work::Sink(task) => task.close(ctx),
        }
    }

    /// Returns whether the job's clients are closed.
    pub(super) fn has_ended(&self) -> bool {
        match &self.work {
            Work::Nothing => true,
            Work::Source(task) => task.has_ended(),
            Work::Sink(task) => task.has_ended(),
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match &self.work {
            Work::Nothing => None,
            Work::Source(task) => task.next_deadline(),
            Work::Sink(task) => task.next_deadline(),
        }
    }

    /// Returns why the job failed, if it did.
    pub(super) fn error(&self) -> Option<&str> {
        self.trace.as_deref().map(cause)
    }

    pub(super) fn report(&self, target: TargetState) -> TaskReport {
        let (health, detail) = match (&self.work, &self.trace) {
            (_, Some(trace)) => (TaskHealth::Failed, cause(trace).into()),
            (Work::Nothing, _)
                if let Some(setup) = self.setup.as_ref().filter(|it| it.plugin == Plugin::JdbcSource) =>
            {
                (TaskHealth::Working, format!("connector · tasks.max={}, at most one task per table", setup.max_tasks))
            }
            (Work::Nothing, _) => (TaskHealth::Working, "connector · generates task configs".into()),
            (Work::Source(task), _) => task.report(),
            (Work::Sink(task), _) => task.report(),
        };
        let (state, health) = match (self.state(target), health) {
            _ if self.stops_by.is_some() => ("stopping", TaskHealth::Waiting),
            (state @ ("PAUSED" | "STOPPED"), _) => (state, TaskHealth::Idle),
            // The REST API reports these as `RUNNING`.
            (_, TaskHealth::Waiting) => ("waiting", health),
            (_, TaskHealth::Idle) => ("idle", health),
            other => other,
        };
        TaskReport { label: self.id.to_string(), state: state.into(), health, detail }
    }

    /// Returns the estimated bytes of memory for a task.
    pub(super) fn memory(&self) -> u64 {
        match &self.work {
            Work::Nothing => 0,
            Work::Source(task) => task.memory(),
            Work::Sink(task) => task.memory(),
        }
    }
}

/// Returns the message of the last exception in a stack trace.
fn cause(trace: &str) -> &str {
    let message = trace.rsplit_once("Exception: ").map_or(trace, |(_, message)| message);
    message.trim_end_matches([':', ' ', '.'])
}

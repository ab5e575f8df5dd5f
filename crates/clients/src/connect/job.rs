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
pub(super) const CONNECT_EXCEPTION: &str = "org.apache.kafka.connect.errors.ConnectException";

/// `task.shutdown.graceful.timeout.ms`.
const GRACEFUL_SHUTDOWN_TIMEOUT: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
pub(super) struct Job {
    pub(super) id: JobId,
    /// The config version that the job started with.
    pub(super) config_version: i64,
    /// `None` if the config is invalid, which only happens if it didn't come from the REST API.
    pub(super) setup: Option<Arc<Setup>>,
    task: Task,
    /// The stack trace, if the job has failed. A failed job must be restarted manually.
    pub(super) stack_trace: Option<String>,
    /// The last state written to the status topic.
    pub(super) written_state: &'static str,
    /// While the job is stopping, how long the worker will wait for it.
    pub(super) stop_deadline: Option<SimTime>,
    pub(super) needs_restart: bool,
}

#[derive(Clone, Debug)]
enum Task {
    /// A connector, which only generates task configs, or a task that failed to start.
    None,
    Source(Box<SourceTask>),
    Sink(Box<SinkTask>),
}

impl Task {
    fn start(setup: Arc<Setup>, worker: &WorkerConfig, logs: &mut Logs, ctx: &mut Ctx<'_>) -> Result<Self, String> {
        if setup.id.task.is_none() {
            return Ok(Self::None);
        }
        if let Some(reason) = &setup.start_failure {
            return Err(reason.clone());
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
        let parsed = Setup::parse(id, config, worker).map(Arc::new).map_err(|(_, message)| message);
        let (id, setup, task) = (id.clone(), parsed.clone().ok(), Task::None);
        let mut job = Self {
            id,
            config_version: version,
            setup,
            task,
            stack_trace: None,
            written_state: "",
            stop_deadline: None,
            needs_restart: false,
        };
        match parsed.and_then(|setup| Task::start(setup, worker, logs, ctx)) {
            Ok(task) => job.task = task,
            Err(reason) => job.fail(format!("{CONNECT_EXCEPTION}: {reason}"), ctx),
        }
        Some(job)
    }

    /// Returns the state to write to the status topic.
    pub(super) fn state(&self, target: TargetState) -> &'static str {
        match target {
            _ if self.stack_trace.is_some() => "FAILED",
            TargetState::Stopped if self.id.task.is_none() => "STOPPED",
            TargetState::Paused => "PAUSED",
            TargetState::Started | TargetState::Stopped => "RUNNING",
        }
    }

    pub(super) fn handle(&mut self, input: &Input, ctx: &mut Ctx<'_>) {
        match &mut self.task {
            Task::None => {}
            Task::Source(task) => task.handle(input, ctx),
            Task::Sink(task) => task.handle(input, ctx),
        }
    }

    pub(super) fn drive(&mut self, logs: &mut Logs, systems: &mut Systems, ctx: &mut Ctx<'_>) {
        let is_paused = logs.stores.target_state(&self.id.connector) != TargetState::Started;
        let result = match &mut self.task {
            Task::None => Ok(()),
            Task::Source(task) => task.drive(is_paused, logs, systems, ctx),
            Task::Sink(task) => task.drive(is_paused, systems, ctx),
        };
        if let Err(stack_trace) = result {
            self.fail(stack_trace, ctx);
            self.close(ctx);
        }
    }

    fn fail(&mut self, stack_trace: String, ctx: &mut Ctx<'_>) {
        if self.stack_trace.is_none() {
            ctx.fact(
                ConnectFact::TaskFailed { task: self.id.to_string(), why: root_cause(&stack_trace).into() }.into(),
            );
            self.stack_trace = Some(stack_trace);
        }
    }

    pub(super) fn stop(&mut self, ctx: &mut Ctx<'_>) {
        if self.stop_deadline.is_none() {
            self.stop_deadline = Some(ctx.after(GRACEFUL_SHUTDOWN_TIMEOUT));
            self.close(ctx);
        }
    }

    fn close(&mut self, ctx: &mut Ctx<'_>) {
        match &mut self.task {
            Task::None => {}
            Task::Source(task) => task.close(ctx),
            Task::Sink(task) => task.close(ctx),
        }
    }

    /// Returns whether the job's clients are closed.
    pub(super) fn has_ended(&self) -> bool {
        match &self.task {
            Task::None => true,
            Task::Source(task) => task.has_ended(),
            Task::Sink(task) => task.has_ended(),
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        match &self.task {
            Task::None => None,
            Task::Source(task) => task.next_deadline(),
            Task::Sink(task) => task.next_deadline(),
        }
    }

    /// Returns why the job failed, if it did.
    pub(super) fn error(&self) -> Option<&str> {
        self.stack_trace.as_deref().map(root_cause)
    }

    pub(super) fn report(&self, target: TargetState) -> TaskReport {
        let (health, detail) = match (&self.task, &self.stack_trace) {
            (_, Some(trace)) => (TaskHealth::Failed, root_cause(trace).into()),
            (Task::None, _) if let Some(setup) = self.setup.as_ref().filter(|it| it.plugin == Plugin::JdbcSource) => {
                (TaskHealth::Working, format!("connector · tasks.max={}, at most one task per table", setup.max_tasks))
            }
            (Task::None, _) => (TaskHealth::Working, "connector · generates task configs".into()),
            (Task::Source(task), _) => task.report(),
            (Task::Sink(task), _) => task.report(),
        };
        let (state, health) = match (self.state(target), health) {
            _ if self.stop_deadline.is_some() => ("stopping", TaskHealth::Waiting),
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
        match &self.task {
            Task::None => 0,
            Task::Source(task) => task.memory(),
            Task::Sink(task) => task.memory(),
        }
    }
}

/// Returns the message of the last exception in a stack trace.
fn root_cause(stack_trace: &str) -> &str {
    let message = stack_trace.rsplit_once("Exception: ").map_or(stack_trace, |(_, message)| message);
    message.trim_end_matches([':', ' ', '.'])
}

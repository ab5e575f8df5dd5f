//! A Connect worker process (`DistributedHerder`).
//!
//! After every input, the worker compares its running jobs with its assignment and the config topic, and stops or
//! starts jobs to match. Only the worker that runs a task writes its status, so the REST API shows a crashed worker's
//! tasks as `RUNNING` until another worker starts them.

use super::VERSION;
use super::config::WorkerConfig;
use super::job::Job;
use super::logs::{FatalError, Logs};
use super::member::Member;
use super::plugins::Plugin;
use super::protocol::JobId;
use super::rest::{PendingRequest, SIGNATURE_ALGORITHM_HEADER};
use super::stores::{Change, TargetState};
use super::systems::Systems;
use crate::base::{Endpoint, Json, SimDuration, SimTime, Sort, earlier, uuid_text};
use crate::client::{ApplicationProcess, HttpCall, ProcessReport, TaskHealth};
use crate::machine::{ConnectFact, Ctx, Input};
use crate::wire::http::{HttpRequest, Url, percent_encoded};
use std::fmt;
use std::sync::Arc;

/// The maximum time that a stopping worker waits for its tasks and its group.
const STOP_TIMEOUT: SimDuration = SimDuration::from_secs(10);
/// How often connectors check whether their task configs should change (`table.poll.interval.ms`).
const RECONFIGURE_INTERVAL: SimDuration = SimDuration::from_secs(60);
/// The delay before a connector asks the leader again to write its task configs.
const RECONFIGURE_BACKOFF: SimDuration = SimDuration::from_millis(250);

#[derive(Clone)]
pub struct Worker {
    name: Arc<str>,
    port: u16,
    pub(super) config: Arc<WorkerConfig>,
    /// The simulation's files and tables during this worker's turn. Empty at all other times.
    pub(super) systems: Systems,
    pub(super) logs: Logs,
    pub(super) member: Member,
    pub(super) jobs: Vec<Job>,
    /// Tasks that didn't stop in time and whose clients are still closing.
    abandoned: Vec<Job>,
    pub(super) requests: Vec<PendingRequest>,
    /// When the connectors next recheck their task configs, unless the config topic changes first.
    reconfigure_at: SimTime,
    /// The pending request for the leader to write task configs.
    reconfigure_call: Option<HttpCall>,
    /// The last generation in which this worker did the leader's housekeeping.
    housekeeping_generation: i32,
    stop_deadline: Option<SimTime>,
    /// The time of the worker's last turn.
    now: SimTime,
    has_ended: bool,
    /// Why the worker exited, if it failed.
    error: Option<String>,
}

impl Worker {
    pub fn new(name: &str, port: u16, config: WorkerConfig, bootstrap: Vec<Endpoint>) -> Self {
        let config = Arc::new(config);
        Self {
            name: name.into(),
            port,
            systems: Systems::default(),
            logs: Logs::new(name, &config, bootstrap.clone()),
            member: Member::new(name, format!("http://localhost:{port}/"), config.clone(), bootstrap),
            config,
            jobs: Vec::new(),
            abandoned: Vec::new(),
            requests: Vec::new(),
            reconfigure_at: SimTime::ZERO,
            reconfigure_call: None,
            housekeeping_generation: -1,
            stop_deadline: None,
            now: SimTime::ZERO,
            has_ended: false,
            error: None,
        }
    }

    /// Swaps files and tables with the simulation. Called before and after each turn.
    pub fn swap_systems(&mut self, systems: &mut Systems) {
        std::mem::swap(&mut self.systems, systems);
    }

    /// Returns whether the worker has read this connector's config.
    pub fn has_connector(&self, connector: &str) -> bool {
        self.logs.stores.connectors.contains_key(connector)
    }

    /// Counts this worker's tasks of `connector` that are in a state such as `RUNNING`.
    pub fn tasks_in(&self, connector: &str, state: &str) -> usize {
        let tasks = self.jobs.iter().filter(|job| *job.id.connector == *connector && job.id.task.is_some());
        tasks.filter(|job| job.written_state == state && job.stop_deadline.is_none()).count()
    }

    /// Returns why one of this worker's jobs failed. `name` is a task, such as `sink-0`, or its connector. The outer
    /// `None` means that the worker has no such job.
    pub fn job_error(&self, name: &str) -> Option<Option<&str>> {
        let matching = || self.jobs.iter().filter(|job| *job.id.connector == *name || job.id.to_string() == name);
        matching().next().map(|_| matching().find_map(Job::error))
    }

    /// Returns each of this worker's connectors that has settings with no effect, and a sentence that lists them.
    pub fn notes(&self) -> Vec<(String, String)> {
        let setups = self.jobs.iter().filter(|job| job.id.task.is_none()).filter_map(|job| job.setup.as_ref());
        setups.flat_map(|setup| setup.notes.iter().map(|note| (setup.id.to_string(), note.clone()))).collect()
    }

    /// Returns the worker ID used in the status topic and the REST API.
    pub(super) fn id(&self) -> String {
        format!("localhost:{}", self.port)
    }

    /// Returns whether the group is stable and the worker has caught up with the leader's configs.
    pub(super) fn is_ready(&self, now: SimTime) -> bool {
        let is_caught_up =
            self.member.stable_assignment(now).is_some_and(|it| it.config_offset <= self.logs.stores.config_offset);
        is_caught_up && self.stop_deadline.is_none()
    }

    fn drive(&mut self, ctx: &mut Ctx<'_>) -> Result<(), FatalError> {
        self.now = ctx.now();
        self.systems.catch_up(ctx.now());
        self.apply_config_changes(ctx);
        while self.logs.drive(ctx)? {}
        for job in self.jobs.iter_mut().chain(&mut self.abandoned) {
            job.drive(&mut self.logs, &mut self.systems, ctx);
        }
        self.abandoned.retain(|job| !job.has_ended());
        self.serve_requests(ctx);
        self.stop_jobs(ctx);
        if self.logs.is_loaded() && self.stop_deadline.is_none() {
            self.start_jobs(ctx);
            self.do_leader_housekeeping(ctx);
            self.update_task_configs(ctx);
        }
        self.write_statuses(ctx);
        while self.logs.drive(ctx)? {}
        if let Some(deadline) = self.stop_deadline {
            let is_done = self.jobs.is_empty() && self.logs.is_flushed() && self.member.leave(ctx);
            self.has_ended = is_done || deadline <= ctx.now();
        }
        if self.logs.is_loaded() && !self.has_ended {
            let may_join = self.stop_deadline.is_none() && self.jobs.iter().all(|job| job.stop_deadline.is_none());
            self.member.drive(&self.logs.stores, may_join, ctx);
        }
        // The worker may have just lost its assignment.
        self.stop_jobs(ctx);
        Ok(())
    }

    fn apply_config_changes(&mut self, ctx: &mut Ctx<'_>) {
        let before = self.logs.stores.config_offset;
        for change in self.logs.take_changes(ctx) {
            match change {
                Change::Rebalance => self.member.rejoin(ctx.now()),
                Change::Restart { connector, include_tasks, only_failed } => {
                    for job in self.jobs.iter_mut().filter(|job| job.id.connector == connector) {
                        job.needs_restart |=
                            (include_tasks || job.id.task.is_none()) && (job.stack_trace.is_some() || !only_failed);
                    }
                }
            }
        }
        if self.logs.stores.config_offset != before {
            self.reconfigure_at = ctx.now();
        }
    }

    /// Stops the jobs that were revoked, have a new config, or need to restart.
    fn stop_jobs(&mut self, ctx: &mut Ctx<'_>) {
        for job in &mut self.jobs {
            let is_outdated =
                self.logs.stores.config(&job.id).is_some_and(|(_, version)| version != job.config_version);
            if job.needs_restart
                || is_outdated
                || self.stop_deadline.is_some()
                || !self.member.assigned_jobs().contains(&job.id)
            {
                job.stop(ctx);
            }
        }
        let now = ctx.now();
        let has_stopped = |job: &Job| job.stop_deadline.is_some_and(|deadline| deadline <= now || job.has_ended());
        while let Some(job) = self.jobs.iter().position(has_stopped).map(|n| self.jobs.remove(n)) {
            // Another worker may have taken over the job and written its status already.
            let is_owner = self.logs.stores.status(&job.id, "worker_id").is_none_or(|worker| worker == self.id());
            if self.logs.stores.config(&job.id).is_none() {
                self.logs.write_status(&job.id, None, ctx);
            } else if is_owner && job.stack_trace.is_none() {
                self.write_status(&job.id, "UNASSIGNED", None, ctx);
            }
            self.abandoned.extend(Some(job).filter(|job| !job.has_ended()));
        }
    }

    fn start_jobs(&mut self, ctx: &mut Ctx<'_>) {
        if !self.is_ready(ctx.now()) {
            return;
        }
        let is_new = |id: &&JobId| self.jobs.iter().all(|job| job.id != **id);
        for id in self.member.assigned_jobs().iter().filter(is_new).cloned().collect::<Vec<_>>() {
            let Some(mut job) = Job::start(&id, &self.config, &mut self.logs, ctx) else { continue };
            job.drive(&mut self.logs, &mut self.systems, ctx);
            self.jobs.push(job);
            self.jobs.order_by(|a, b| a.id.cmp(&b.id));
            self.reconfigure_at = ctx.now();
        }
    }

    fn write_statuses(&mut self, ctx: &mut Ctx<'_>) {
        for n in 0..self.jobs.len() {
            let job = &mut self.jobs[n];
            let state = job.state(self.logs.stores.target_state(&job.id.connector));
            if job.stop_deadline.is_none() && std::mem::replace(&mut job.written_state, state) != state {
                let (id, trace) = (job.id.clone(), job.stack_trace.clone());
                self.write_status(&id, state, trace, ctx);
            }
        }
    }

    fn write_status(&mut self, job: &JobId, state: &str, trace: Option<String>, ctx: &mut Ctx<'_>) {
        let status = Json::object([
            ("state", state.into()),
            ("trace", trace.map_or(Json::Null, Json::from)),
            ("worker_id", self.id().into()),
            ("generation", self.member.completed_generation().into()),
            ("version", if state == "UNASSIGNED" { Json::Null } else { VERSION.into() }),
        ]);
        self.logs.write_status(job, Some(status), ctx);
    }

    /// Does the leader's housekeeping: creates the session key, and deletes the statuses that dead workers left for
    /// deleted jobs.
    fn do_leader_housekeeping(&mut self, ctx: &mut Ctx<'_>) {
        if !self.member.is_leader()
            || !self.is_ready(ctx.now())
            || self.housekeeping_generation == self.member.completed_generation()
        {
            return;
        }
        self.housekeeping_generation = self.member.completed_generation();
        if !self.logs.stores.has_session_key && !self.logs.is_writing_configs() {
            let key = format!("{}{}", uuid_text(ctx.rng().uuid()), uuid_text(ctx.rng().uuid()));
            let created = ctx.wall_clock_ms().into();
            let value = [("key", key.into()), ("algorithm", "HmacSHA256".into()), ("creation-timestamp", created)];
            self.logs.write_config("session-key".into(), Some(Json::object(value)), ctx);
        }
        let stores = &self.logs.stores;
        for job in stores.statuses.keys().filter(|job| stores.config(job).is_none()).cloned().collect::<Vec<_>>() {
            self.logs.write_status(&job, None, ctx);
        }
    }

    /// Finds a connector whose task configs are outdated, and writes new ones or asks the leader to.
    fn update_task_configs(&mut self, ctx: &mut Ctx<'_>) {
        let is_busy = self.reconfigure_call.is_some() || self.logs.is_writing_configs();
        if is_busy || self.reconfigure_at > ctx.now() || !self.is_ready(ctx.now()) {
            return;
        }
        self.reconfigure_at = ctx.after(RECONFIGURE_INTERVAL);
        let stores = &self.logs.stores;
        let outdated =
            self.jobs.iter().filter(|job| job.id.task.is_none() && job.stop_deadline.is_none()).find_map(|job| {
                let (name, connector) = (&job.id.connector, stores.connectors.get(&job.id.connector)?);
                let setup = job.setup.as_ref().filter(|_| job.config_version == connector.version)?;
                let tasks = setup.task_configs(&connector.config, &self.systems);
                (stores.target_state(name) == TargetState::Started && *tasks != *connector.tasks)
                    .then(|| (name.clone(), tasks))
            });
        let Some((name, tasks)) = outdated else { return };
        if self.member.is_leader() {
            return self.logs.write_tasks(&name, &tasks, ctx);
        }
        let request = HttpRequest::new("POST", &format!("/connectors/{}/tasks", percent_encoded(&name)));
        let request = request
            .with_header(SIGNATURE_ALGORITHM_HEADER, "HmacSHA256")
            .with_json(&Json::array(tasks.iter().map(super::config::Properties::to_json)));
        self.reconfigure_call =
            self.leader_endpoint(ctx.now()).map(|leader| HttpCall::start(&leader, request, RECONFIGURE_INTERVAL, ctx));
    }

    /// Returns the leader's HTTP endpoint.
    pub(super) fn leader_endpoint(&self, now: SimTime) -> Option<Endpoint> {
        Url::parse(&self.member.stable_assignment(now)?.leader_url).ok().map(|url| url.endpoint)
    }

    fn drive_or_exit(&mut self, ctx: &mut Ctx<'_>) {
        if let Err(FatalError { prefix, reason }) = self.drive(ctx) {
            ctx.fact(ConnectFact::Trouble { message: format!("{prefix}{reason}") }.into());
            self.error = Some(reason);
            self.has_ended = true;
        }
        ctx.cancel_exit();
        if self.has_ended {
            ctx.exit();
        }
    }
}

/// Returns the estimated bytes of memory for a worker's state and its tasks' clients. Files and tables have their own
/// limits.
pub fn worker_memory(worker: &Worker) -> u64 {
    worker.logs.memory() + worker.jobs.iter().chain(&worker.abandoned).map(Job::memory).sum::<u64>()
}

impl fmt::Debug for Worker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worker").finish_non_exhaustive()
    }
}

impl ApplicationProcess for Worker {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            let fresh = Self::new(&self.name, self.port, (*self.config).clone(), self.logs.bootstrap.clone());
            *self = Self { systems: std::mem::take(&mut self.systems), ..fresh };
        }
        self.logs.handle(&input, ctx);
        self.member.handle(&input, ctx);
        for job in self.jobs.iter_mut().chain(&mut self.abandoned) {
            job.handle(&input, ctx);
        }
        self.handle_http(&input, ctx);
        if self.reconfigure_call.as_mut().and_then(|call| call.handle(&input, ctx)).is_some() {
            self.reconfigure_call = None;
            self.reconfigure_at = ctx.after(RECONFIGURE_BACKOFF);
        }
        self.drive_or_exit(ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        let deadlines = [
            self.logs.next_deadline(),
            self.member.next_deadline(),
            self.reconfigure_call.as_ref().map(HttpCall::deadline),
            Some(self.reconfigure_at).filter(|at| *at > self.now),
            self.stop_deadline,
        ];
        let jobs = self.jobs.iter().chain(&self.abandoned).map(Job::next_deadline);
        let timeouts = self
            .jobs
            .iter()
            .map(|job| job.stop_deadline)
            .chain(self.requests.iter().map(PendingRequest::next_deadline));
        deadlines.into_iter().chain(jobs).chain(timeouts).fold(None, earlier)
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.stop_deadline.get_or_insert(ctx.after(STOP_TIMEOUT));
        self.drive_or_exit(ctx);
    }

    fn report(&self) -> ProcessReport {
        let stores = &self.logs.stores;
        let (state, health) = match self.member.is_leader() {
            _ if self.stop_deadline.is_some() => ("stopping", TaskHealth::Waiting),
            _ if self.member.completed_generation() < 0 => ("starting", TaskHealth::Waiting),
            _ if self.member.is_rebalancing() => ("rebalancing", TaskHealth::Waiting),
            true => ("leader", TaskHealth::Working),
            false => ("follower", TaskHealth::Working),
        };
        let mut details = vec![("REST".into(), format!("http://{}", self.id()))];
        details.extend(self.member.delayed_until().map(|at| ("Lost tasks reassigned at".into(), at.to_string())));
        details.extend(self.notes());
        let flows = stores.connectors.iter().filter_map(|(name, connector)| {
            Some(Plugin::from_config(&connector.config)?.describe_flow(name, &connector.config))
        });
        ProcessReport {
            application: self.config.string("group.id").into(),
            topology: flows.collect(),
            state: state.into(),
            health,
            details,
            tasks: self.jobs.iter().map(|job| job.report(stores.target_state(&job.id.connector))).collect(),
            hidden_topics: self.config.topics().map(Into::into).into(),
        }
    }

    fn last_error(&self) -> Option<&str> {
        self.error.as_deref().or_else(|| self.jobs.iter().find_map(Job::error))
    }

    fn http_port(&self) -> Option<u16> {
        Some(self.port)
    }

    fn copy(&self) -> Box<dyn ApplicationProcess> {
        Box::new(self.clone())
    }
}

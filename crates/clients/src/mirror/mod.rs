//! MirrorMaker 2, which copies topics between clusters and translates consumer group offsets.
//!
//! It's built from ordinary producers, consumers, and admin clients, so brokers don't treat it specially. Each
//! direction has three tasks, one for each of Kafka's connectors:
//!
//! | File | Connector | Purpose |
//! |---|---|---|
//! | `source` | `MirrorSourceConnector` | Copies records, writes offset syncs, and stores its position on the target |
//! | `checkpoint` | `MirrorCheckpointConnector` | Translates committed offsets, and optionally commits them on the target |
//! | `heartbeat` | `MirrorHeartbeatConnector` | Writes heartbeats to the target |
//!
//! Kafka distributes these tasks across a group of Connect workers. Here, one process runs them all, so there's no
//! group, config topic, or status topic.

mod checkpoint;
mod clients;
mod config;
mod heartbeat;
mod offset_syncs;
mod source;
mod topics;

pub use clients::Site;
pub use config::{FlowConfig, MirrorConfig};
pub use offset_syncs::{OffsetSyncStore, OffsetSyncWriter};

use crate::base::{SimDuration, SimTime, earlier};
use crate::client::{ApplicationProcess, ProcessReport, TaskHealth, TaskReport};
use crate::machine::{Ctx, Fact, Input};
use checkpoint::CheckpointTask;
use heartbeat::HeartbeatTask;
use source::SourceTask;
use std::fmt;
use std::sync::Arc;

/// `task.shutdown.graceful.timeout.ms`: how long a stopping process waits for its last writes.
const GRACEFUL_TIMEOUT: SimDuration = SimDuration::from_secs(5);

/// One direction of replication.
#[derive(Debug)]
struct Flow {
    source: Site,
    target: Site,
    config: FlowConfig,
}

impl Flow {
    /// Returns a name such as `A->B`.
    fn name(&self) -> String {
        format!("{}->{}", self.source.alias, self.target.alias)
    }

    /// This topic is on the source.
    fn offset_syncs_topic(&self) -> String {
        format!("mm2-offset-syncs.{}.internal", self.target.alias)
    }

    /// This topic is on the target.
    fn checkpoints_topic(&self) -> String {
        format!("{}.checkpoints.internal", self.source.alias)
    }

    /// This topic is on the target.
    fn offsets_topic(&self) -> String {
        format!("mm2-offsets.{}.internal", self.source.alias)
    }

    /// Returns a source topic's name on the target.
    fn remote_topic(&self, topic: &str) -> String {
        match self.config.is_identity_policy && !topics::is_heartbeats(topic) {
            true => topic.to_owned(),
            false => format!("{}.{topic}", self.source.alias),
        }
    }

    fn internal_topics(&self) -> [Arc<str>; 5] {
        let Self { source, target, .. } = self;
        [
            source.qualified_topic(&self.offset_syncs_topic()),
            target.qualified_topic(&self.checkpoints_topic()),
            target.qualified_topic(&self.offsets_topic()),
            target.qualified_topic(heartbeat::TOPIC),
            target.qualified_topic(&self.remote_topic(heartbeat::TOPIC)),
        ]
    }
}

#[derive(Clone)]
pub struct MirrorMaker {
    flows: [Arc<Flow>; 2],
    sources: Vec<SourceTask>,
    checkpoints: Vec<CheckpointTask>,
    heartbeats: Vec<HeartbeatTask>,
    /// The shutdown deadline, once the process has been told to stop.
    stop_deadline: Option<SimTime>,
}

impl MirrorMaker {
    /// Creates an unstarted MirrorMaker. The two sites must be in the order of [`MirrorConfig::clusters`].
    pub fn new(config: MirrorConfig, [a, b]: [Site; 2]) -> Self {
        let [forward, reverse] = config.flows;
        let forward = Flow { source: a.clone(), target: b.clone(), config: forward };
        let flows = [forward, Flow { source: b, target: a, config: reverse }].map(Arc::new);
        Self { flows, sources: Vec::new(), checkpoints: Vec::new(), heartbeats: Vec::new(), stop_deadline: None }
    }

    /// Creates the tasks. MirrorMaker has no local state, so it always starts from what's stored in the clusters.
    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let flows = |is_wanted: fn(&FlowConfig) -> bool| self.flows.iter().filter(move |flow| is_wanted(&flow.config));
        self.sources = flows(|it| it.is_enabled).map(|flow| SourceTask::new(flow, ctx)).collect();
        let checkpoints = flows(|it| it.is_enabled && it.emit_checkpoints_interval.is_some());
        self.checkpoints = checkpoints.map(|flow| CheckpointTask::new(flow, ctx)).collect();
        self.heartbeats =
            flows(|it| it.emit_heartbeats_interval.is_some()).map(|flow| HeartbeatTask::new(flow, ctx)).collect();
        self.stop_deadline = None;
    }

    fn exit_if_stopped(&mut self, ctx: &mut Ctx<'_>) {
        if self.stop_deadline.is_some_and(|at| at <= ctx.now() || self.sources.iter().all(SourceTask::has_stopped)) {
            ctx.exit();
        }
    }

    fn enabled_flows(&self) -> impl Iterator<Item = &Arc<Flow>> {
        self.flows.iter().filter(|flow| flow.config.is_enabled)
    }
}

impl fmt::Debug for MirrorMaker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MirrorMaker").finish_non_exhaustive()
    }
}

impl ApplicationProcess for MirrorMaker {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        // Each client starts when it's created, so don't pass `Started` on.
        let input = match input {
            Input::Started => {
                self.start(ctx);
                Input::Woken
            }
            input => input,
        };
        for task in &mut self.sources {
            task.handle(&input, ctx);
        }
        for task in &mut self.checkpoints {
            task.handle(&input, ctx);
        }
        for task in &mut self.heartbeats {
            task.handle(&input, ctx);
        }
        if let Some(reason) = self.sources.iter().find_map(SourceTask::fatal_error) {
            ctx.fact(Fact::ClientError { message: format!("exits: {reason}") });
            return ctx.exit();
        }
        self.exit_if_stopped(ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        let sources = self.sources.iter().map(SourceTask::next_deadline);
        let checkpoints = self.checkpoints.iter().map(CheckpointTask::next_deadline);
        let heartbeats = self.heartbeats.iter().map(HeartbeatTask::next_deadline);
        sources.chain(checkpoints).chain(heartbeats).fold(self.stop_deadline, earlier)
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.stop_deadline.get_or_insert(ctx.after(GRACEFUL_TIMEOUT));
        for task in &mut self.sources {
            task.stop(ctx);
        }
        self.exit_if_stopped(ctx);
    }

    fn report(&self) -> ProcessReport {
        let sources = self.sources.iter().map(SourceTask::report);
        let checkpoints = self.checkpoints.iter().map(CheckpointTask::report);
        let tasks: Vec<TaskReport> =
            sources.chain(checkpoints).chain(self.heartbeats.iter().map(HeartbeatTask::report)).collect();
        let (state, health) = match self.stop_deadline {
            Some(_) => ("stopping", TaskHealth::Waiting),
            None => ("running", TaskHealth::Working),
        };
        let names: Vec<String> = self.enabled_flows().map(|flow| flow.name()).collect();
        let mut details: Vec<(String, String)> =
            self.enabled_flows().flat_map(|flow| flow.config.details(&flow.name())).collect();
        details.push(("Simplified".into(), "one process runs all tasks, without a group of Connect workers".into()));
        ProcessReport {
            application: format!("MirrorMaker {}", names.join(", ")).trim_end().into(),
            topology: self.sources.iter().flat_map(SourceTask::topology).collect(),
            state: state.into(),
            health,
            details,
            tasks,
            hidden_topics: self.flows.iter().flat_map(|flow| flow.internal_topics()).collect(),
        }
    }

    fn last_error(&self) -> Option<&str> {
        let checkpoints = self.checkpoints.iter().map(CheckpointTask::error);
        let heartbeats = self.heartbeats.iter().map(HeartbeatTask::error);
        self.sources.iter().map(SourceTask::error).chain(checkpoints).chain(heartbeats).flatten().next()
    }

    fn copy(&self) -> Box<dyn ApplicationProcess> {
        Box::new(self.clone())
    }
}

/// Returns the estimated bytes of memory for the records that MirrorMaker has read but not written yet.
pub fn mirror_memory(mirror: &MirrorMaker) -> u64 {
    mirror.sources.iter().map(SourceTask::memory).sum()
}

/// Builds a task's report. `error` is the error from its last admin call, if that failed.
fn task_report(label: String, is_ready: bool, detail: String, error: Option<&str>) -> TaskReport {
    let (state, health) = if is_ready { ("RUNNING", TaskHealth::Working) } else { ("UNASSIGNED", TaskHealth::Waiting) };
    let detail = error.map_or(detail.clone(), |error| format!("{detail} · {error}"));
    TaskReport { label, state: state.into(), health, detail }
}

//! A node's process in KRaft mode (Kafka's `KafkaRaftServer` and `SharedServer`).
//!
//! The process runs a broker, a controller, or both. They share one replica of the metadata log.

use super::{ServerSetup, broker_setup, controller_settings};
use crate::base::reports::ElectionTrigger;
use crate::base::{SimDuration, SimTime, earlier};
use crate::broker::{Broker, ConfigLayers, Serving};
use crate::cluster::Controller;
use crate::controller::{ControllerConfig, Node, QuorumController};
use crate::machine::logging::log;
use crate::machine::logging::loggers::RAFT_SERVER;
use crate::machine::{Ctx, Fact, Input};
use crate::network::controller_channel::ActiveController;
use crate::quorum::{DurableRaftState, LogBatch, QuorumConfig, RaftEvent, RaftManager, Voters};
use crate::storage::Disk;
use crate::wire::VersionedRecord;
use crate::zk_mode::ServerExit;
use std::sync::Arc;

/// How long a stopping controller waits for another one to take over (`KafkaRaftClient.shutdown`).
const RAFT_SHUTDOWN_TIMEOUT: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
pub(super) struct KraftProcess {
    pub(super) raft: RaftManager,
    pub(super) broker: Option<Broker>,
    pub(super) controller: Option<QuorumController>,
    /// The current phase of a graceful shutdown.
    shutdown_phase: ShutdownPhase,
    snapshots: SnapshotSchedule,
    /// The cached Raft leader and Raft deadline. Most inputs only concern the broker and don't change either.
    leader: ActiveController,
    raft_deadline: Option<SimTime>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShutdownPhase {
    NotStarted,
    /// The broker is handing off its leaderships.
    Broker,
    /// The Raft replica is waiting for a new leader.
    Raft,
    /// A fatal fault halted the process (Kafka's `ProcessTerminatingFaultHandler`).
    Halted,
}

/// Tracks when the next metadata snapshot is due.
#[derive(Clone, Copy, Debug)]
struct SnapshotSchedule {
    /// `metadata.log.max.record.bytes.between.snapshots`.
    max_bytes: usize,
    /// `metadata.log.max.snapshot.interval.ms`. `None` disables time-based snapshots.
    max_interval: Option<SimDuration>,
    counted_to_offset: i64,
    bytes_since_snapshot: usize,
    last_snapshot_at: SimTime,
}

impl KraftProcess {
    /// Starts a process from the metadata log on its disk.
    pub(super) fn start(setup: &ServerSetup, durable: DurableRaftState, ctx: &mut Ctx<'_>, disk: &mut Disk) -> Self {
        let layers = ConfigLayers::file(&setup.file);
        let (raft, events) = RaftManager::start(Arc::new(quorum_config(setup, &layers)), durable, ctx);
        let controller = setup.controller.clone().map(|listener| {
            QuorumController::new(controller_settings(setup), controller_config(&layers), listener, ctx)
        });
        let broker = broker_setup(setup).map(|broker| Broker::new(broker, disk, ctx));
        // A broker logs this once it's unfenced.
        if broker.is_none() {
            log!(ctx, Info, RAFT_SERVER, "Kafka Server started");
        }
        let interval: u64 = layers.number("metadata.log.max.snapshot.interval.ms");
        let snapshots = SnapshotSchedule {
            max_bytes: layers.number("metadata.log.max.record.bytes.between.snapshots"),
            max_interval: (interval > 0).then(|| SimDuration::from_millis(interval)),
            counted_to_offset: 0,
            bytes_since_snapshot: 0,
            last_snapshot_at: ctx.now(),
        };
        let (shutdown_phase, leader, raft_deadline) = (ShutdownPhase::NotStarted, None, None);
        let mut process = Self { raft, broker, controller, shutdown_phase, snapshots, leader, raft_deadline };
        process.dispatch_raft_events(events, ctx, disk);
        process
    }

    /// Returns how the process exited. Only meaningful after it has.
    pub(super) fn exit_reason(&self) -> ServerExit {
        if self.shutdown_phase == ShutdownPhase::Halted { ServerExit::Halted } else { ServerExit::Stopped }
    }

    /// Handles an input. Returns `true` if the process has stopped.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let mut events = Vec::new();
        let mut stopped = false;
        let conn = input.connection();
        if matches!(input, Input::Woken | Input::Started) {
            let is_due = |at: Option<SimTime>| matches!(input, Input::Started) || at.is_some_and(|at| at <= ctx.now());
            let controller = self.controller.as_ref().and_then(|controller| controller.next_deadline(&self.leader));
            if !is_due(self.raft_deadline) && !is_due(controller) {
                return self.handle_broker_input(Input::Woken, ctx, disk)
                    | (self.shutdown_phase == ShutdownPhase::Halted);
            }
            self.raft.handle(Input::Woken, ctx, &mut events);
            self.handle_controller_input(Input::Woken, ctx, &mut events);
            self.refresh_raft_cache();
            stopped |= self.handle_broker_input(Input::Woken, ctx, disk);
        } else if conn.is_some_and(|conn| self.raft.owns(conn)) {
            self.raft.handle(input, ctx, &mut events);
        } else if self.is_for_controller(&input) {
            self.handle_controller_input(input, ctx, &mut events);
        } else {
            // Fast path: most inputs are for the broker. The Raft replica gets a separate wakeup when it has work due.
            return self.handle_broker_input(input, ctx, disk) | (self.shutdown_phase == ShutdownPhase::Halted);
        }
        // A fatal fault may have occurred during startup.
        stopped | self.dispatch_raft_events(events, ctx, disk) | (self.shutdown_phase == ShutdownPhase::Halted)
    }

    /// Makes the active controller append records. Returns `true` if the process has stopped.
    pub(super) fn append(&mut self, records: Vec<VersionedRecord>, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let mut events = Vec::new();
        if let Some(controller) = &mut self.controller {
            controller.append(
                records,
                Some(ElectionTrigger::Command),
                &mut Node { ctx, raft: &mut self.raft, events: &mut events },
            );
        }
        self.dispatch_raft_events(events, ctx, disk)
    }

    fn is_for_controller(&self, input: &Input) -> bool {
        let Some(controller) = &self.controller else { return false };
        match input {
            Input::Accepted(_, endpoint) => controller.listener() == endpoint,
            _ => input.connection().is_some_and(|conn| controller.owns(conn)),
        }
    }

    fn handle_controller_input(&mut self, input: Input, ctx: &mut Ctx<'_>, events: &mut Vec<RaftEvent>) {
        if let Some(controller) = &mut self.controller {
            controller.handle(input, &mut Node { ctx, raft: &mut self.raft, events });
        }
    }

    /// Passes an input to the broker. Returns `true` if the process has stopped.
    fn handle_broker_input(&mut self, input: Input, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let Some(broker) = &mut self.broker else { return false };
        let may_stop = broker.handle(input, &mut Serving { ctx, disk, leader: &self.leader });
        may_stop && self.shutdown_phase == ShutdownPhase::Broker && self.stop_raft(ctx, disk)
    }

    /// Delivers Raft events to the broker and controller until none are left. Returns `true` if the process has
    /// stopped.
    fn dispatch_raft_events(&mut self, events: Vec<RaftEvent>, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let mut stopped = false;
        let mut events = std::collections::VecDeque::from(events);
        loop {
            let mut new_events = Vec::new();
            // A new append or request may need immediate work.
            self.raft.poll(ctx, &mut new_events);
            events.extend(new_events);
            self.refresh_raft_cache();
            let Some(event) = events.pop_front() else { return stopped };
            let mut new_events = Vec::new();
            match event {
                RaftEvent::Respond(pending, body) => {
                    let mut node = Node { ctx, raft: &mut self.raft, events: &mut new_events };
                    if let Some(controller) = &mut self.controller {
                        controller.respond(&pending, body, &mut node);
                    }
                }
                RaftEvent::Stopped => {
                    self.raft.close(ctx);
                    stopped = true;
                }
                RaftEvent::Failed(reason) => {
                    ctx.fact(Fact::FatalFault { reason: reason.into() });
                    self.shutdown_phase = ShutdownPhase::Halted;
                    return true;
                }
                RaftEvent::Changed { .. } | RaftEvent::Committed => {
                    let mut node = Node { ctx, raft: &mut self.raft, events: &mut new_events };
                    if let Some(controller) = &mut self.controller {
                        controller.raft_event(&mut node);
                    }
                    stopped |= self.notify_broker(ctx, disk);
                    self.maybe_snapshot(ctx.now(), ctx.wall_clock_ms());
                }
            }
            events.extend(new_events);
        }
    }

    /// Refreshes the cached Raft leader and deadline.
    fn refresh_raft_cache(&mut self) {
        self.leader = self.raft.leader();
        self.raft_deadline = self.raft.next_deadline();
    }

    fn notify_broker(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let leader = self.raft.leader();
        let Some(broker) = &mut self.broker else { return false };
        let may_stop = broker.metadata_event(self.raft.replica(), &mut Serving { ctx, disk, leader: &leader });
        may_stop && self.shutdown_phase == ShutdownPhase::Broker && self.stop_raft(ctx, disk)
    }

    /// Starts a graceful shutdown: first the broker, then the controller. Returns `true` if it finishes immediately.
    pub(super) fn stop(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        if self.shutdown_phase != ShutdownPhase::NotStarted {
            return false;
        }
        let leader = self.raft.leader();
        self.shutdown_phase = ShutdownPhase::Broker;
        match &mut self.broker {
            Some(broker) => {
                let serving = &mut Serving { ctx, disk, leader: &leader };
                broker.begin_controlled_shutdown(serving) && self.stop_raft(ctx, disk)
            }
            None => self.stop_raft(ctx, disk),
        }
    }

    /// Closes the broker after its controlled shutdown, then starts shutting down the Raft replica.
    fn stop_raft(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        self.shutdown_phase = ShutdownPhase::Raft;
        let leader = self.raft.leader();
        if let Some(broker) = &mut self.broker {
            broker.shut_down(&mut Serving { ctx, disk, leader: &leader });
        }
        self.broker = None;
        let mut events = Vec::new();
        self.raft.act(ctx, &mut events, |replica, turn| replica.shutdown(RAFT_SHUTDOWN_TIMEOUT, turn));
        self.dispatch_raft_events(events, ctx, disk)
    }

    /// Takes a metadata snapshot if enough bytes or time have accumulated since the last one (KIP-630).
    fn maybe_snapshot(&mut self, now: SimTime, timestamp_ms: i64) {
        let Some(high_watermark) = self.raft.replica().high_watermark() else { return };
        let log = self.raft.replica().log();
        let uncounted = log.batches_from(self.snapshots.counted_to_offset.max(log.start_offset()));
        let is_committed = |batch: &&LogBatch| batch.header.last_offset() < high_watermark;
        self.snapshots.bytes_since_snapshot +=
            uncounted.take_while(is_committed).map(|batch| batch.bytes.len()).sum::<usize>();
        self.snapshots.counted_to_offset = self.snapshots.counted_to_offset.max(high_watermark);
        let is_interval_over =
            self.snapshots.max_interval.is_some_and(|interval| self.snapshots.last_snapshot_at + interval <= now);
        if self.snapshots.bytes_since_snapshot < self.snapshots.max_bytes && !is_interval_over {
            return;
        }
        let Some((metadata, offset)) = self.metadata() else { return };
        if offset <= log.start_offset() || offset > high_watermark {
            return;
        }
        let voters = log.voters_record_before(offset);
        let content = metadata.to_snapshot(timestamp_ms, voters.as_ref());
        self.raft.keep_snapshot(offset, content);
        self.snapshots.bytes_since_snapshot = 0;
        self.snapshots.last_snapshot_at = now;
    }

    /// Returns the committed metadata and its end offset.
    fn metadata(&self) -> Option<(&Controller, i64)> {
        match (&self.controller, &self.broker) {
            (Some(controller), _) => Some((controller.metadata(), controller.metadata_end())),
            (None, Some(broker)) => Some((broker.metadata_image(), broker.metadata_offset() + 1)),
            (None, None) => None,
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        let mut deadline = self.raft_deadline;
        if let Some(controller) = &self.controller {
            deadline = earlier(deadline, controller.next_deadline(&self.leader));
        }
        if let Some(broker) = &self.broker {
            deadline = earlier(deadline, broker.next_deadline(&self.leader));
        }
        deadline
    }
}

fn quorum_config(setup: &ServerSetup, layers: &ConfigLayers<'_>) -> QuorumConfig {
    let base = QuorumConfig::new(setup.id, setup.directory_id, setup.cluster_id.clone(), &setup.voters);
    QuorumConfig {
        voters: if setup.is_dynamic { Voters::new() } else { base.voters.clone() },
        listener: setup.controller.clone(),
        election_timeout: layers.millis("controller.quorum.election.timeout.ms"),
        fetch_timeout: layers.millis("controller.quorum.fetch.timeout.ms"),
        election_backoff_max: layers.millis("controller.quorum.election.backoff.max.ms"),
        append_linger: layers.millis("controller.quorum.append.linger.ms"),
        request_timeout: layers.millis("controller.quorum.request.timeout.ms"),
        retry_backoff: layers.millis("controller.quorum.retry.backoff.ms"),
        ..base
    }
}

fn controller_config(layers: &ConfigLayers<'_>) -> ControllerConfig {
    ControllerConfig {
        broker_session_timeout: layers.millis("broker.session.timeout.ms"),
        metadata_max_idle_interval: layers.millis("metadata.max.idle.interval.ms"),
        leader_imbalance_check_interval: layers.seconds("leader.imbalance.check.interval.seconds"),
        auto_leader_rebalance: layers.boolean("auto.leader.rebalance.enable"),
        unclean_leader_election_interval: layers.millis("unclean.leader.election.interval.ms"),
        min_insync_replicas: layers.number("min.insync.replicas"),
        mutation_burst: layers.windows("controller.quota").all(),
    }
}

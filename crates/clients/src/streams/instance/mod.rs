//! An instance of a Streams application: a process with one stream thread and a state directory.
//!
//! The thread polls, processes records, and periodically commits (`commit`). It takes part in rebalances from inside
//! `poll` (`rebalance`). In parallel, stores read their changelogs (`restore`) and the admin client runs one job at a
//! time (`admin_jobs`). Only the state directory survives a crash. It contains the process ID and each store's last
//! checkpoint.

mod admin_jobs;
mod commit;
mod rebalance;
mod report;
mod restore;

use super::protocol::{ASSIGNOR, AssignmentInfo};
use super::task::ProcessorContext;
use super::{Store, StreamsConfig, Task, TaskId, TaskState};
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, earlier};
use crate::client::admin::{AdminClient, AdminConfig};
use crate::client::{
    ApplicationProcess, Call, Consumer, ConsumerConfig, GroupMetadata, OffsetReset, ProcessReport, Producer,
    ProducerRecord, Reads, consumer_memory, process, producer_memory,
};
use crate::machine::{Ctx, Fact, Input, StreamsFact};
use crate::wire::records::size_upper_bound;
use std::fmt;
use std::sync::Arc;
use uuid::Uuid;

/// The poll timeout. Kafka's thread loops on 100 ms polls, which is indistinguishable from one long poll.
const POLL_TIMEOUT: SimDuration = SimDuration::from_secs(3_600);

/// `buffered.records.per.partition`: a partition is paused while it has more queued records than this.
const MAX_QUEUED: usize = 1_000;

/// The state of an instance (`KafkaStreams.State`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstanceState {
    Created,
    /// Waiting for tasks or restoring them.
    Rebalancing,
    Running,
    /// Committing and closing.
    PendingShutdown,
    /// Closed.
    NotRunning,
    /// An exception killed the stream thread. The process keeps running but does nothing.
    Error,
}

impl InstanceState {
    /// Returns Kafka's name for the state.
    pub fn name(self) -> &'static str {
        match self {
            Self::Created => "CREATED",
            Self::Rebalancing => "REBALANCING",
            Self::Running => "RUNNING",
            Self::PendingShutdown => "PENDING_SHUTDOWN",
            Self::NotRunning => "NOT_RUNNING",
            Self::Error => "ERROR",
        }
    }
}

/// What the stream thread is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StreamThreadStage {
    Polling,
    /// This instance is the group leader, and its admin client is preparing the assignment.
    Assigning,
    /// The producer is initializing or beginning a transaction.
    BeginningTransaction,
    /// The first half of a commit: waiting for all sent records to be acknowledged.
    Flushing,
    /// The second half of a commit: committing the offsets.
    Committing,
    /// The consumers are closing.
    Closing,
    Ended,
}

/// An instance's on-disk state.
#[derive(Clone, Debug, Default)]
struct StateDirectory {
    process_id: Option<Uuid>,
    checkpoints: SortedMap<TaskId, Checkpoint>,
}

/// A task's stores, as last written to disk.
#[derive(Clone, Debug)]
struct Checkpoint {
    stores: Vec<Store>,
    /// When the task left this instance.
    unused_since: Option<SimTime>,
}

#[derive(Clone)]
pub struct Instance {
    name: Arc<str>,
    config: Arc<StreamsConfig>,
    /// The config for the next start.
    next_config: Arc<StreamsConfig>,
    bootstrap: Vec<Endpoint>,
    directory: StateDirectory,
    consumer: Consumer,
    restore_consumer: Consumer,
    producer: Producer,
    admin: AdminClient,
    jobs: admin_jobs::AdminJobs,
    tasks: SortedMap<TaskId, Task>,
    stage: StreamThreadStage,
    state: InstanceState,
    /// The group metadata from the last assignment. Commits include it, so that a removed member is fenced.
    group_metadata: Option<GroupMetadata>,
    /// An assignment that is waiting for the tasks that it revokes to commit.
    pending_assignment: Option<AssignmentInfo>,
    /// When to rejoin, and the wall-clock time that the leader scheduled for it.
    next_rebalance: Option<(SimTime, i64)>,
    join_count: u8,
    last_commit_at: SimTime,
    purged_at: SimTime,
    /// The number of changelog records that active tasks have restored since startup.
    restored: u64,
    stopping: bool,
    error: Option<String>,
}

impl Instance {
    /// Creates an unstarted instance with an empty disk.
    pub fn new(name: &str, config: Arc<StreamsConfig>, bootstrap: Vec<Endpoint>) -> Self {
        let mut main_config = config.consumer.clone();
        main_config.common.client_id = Some(format!("{name}-StreamThread-1-consumer"));
        main_config.group_instance_id = main_config.group_instance_id.map(|id| format!("{id}-{name}"));
        let reads = Reads::Topics(config.topology.inputs().map(|topic| topic.to_string()).collect());
        let consumer = Consumer::new(name, reads, main_config, bootstrap.clone());
        let mut admin = AdminConfig::new(format!("{name}-admin"), bootstrap.clone());
        let common = &config.consumer.common;
        admin.common.uses_sasl = common.uses_sasl;
        admin.common.sasl_mechanism = common.sasl_mechanism.clone();
        admin.common.sasl_jaas_config = common.sasl_jaas_config.clone();
        Self {
            name: name.into(),
            directory: StateDirectory::default(),
            consumer: consumer.reading(usize::MAX, true).with_own_assignor(ASSIGNOR),
            restore_consumer: create_restore_consumer(name, &config.consumer, &bootstrap),
            producer: create_producer(name, &config, Uuid::nil(), &bootstrap),
            admin: AdminClient::new(admin),
            jobs: admin_jobs::AdminJobs::default(),
            tasks: SortedMap::new(),
            stage: StreamThreadStage::Polling,
            state: InstanceState::Created,
            group_metadata: None,
            pending_assignment: None,
            next_rebalance: None,
            join_count: 0,
            last_commit_at: SimTime::ZERO,
            purged_at: SimTime::ZERO,
            restored: 0,
            stopping: false,
            error: None,
            next_config: config.clone(),
            config,
            bootstrap,
        }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the config for the next start. It's the current config unless `configure` has changed it.
    pub fn next_config(&self) -> &Arc<StreamsConfig> {
        &self.next_config
    }

    /// Sets the config for the next start.
    pub fn configure(&mut self, config: Arc<StreamsConfig>) {
        self.next_config = config;
    }

    pub fn state(&self) -> InstanceState {
        self.state
    }

    /// Returns the group generation of the current assignment.
    pub fn generation(&self) -> Option<i32> {
        self.group_metadata.as_ref().map(|member| member.generation)
    }

    /// Returns the tasks, sorted by ID.
    pub fn tasks(&self) -> impl Iterator<Item = &Task> {
        self.tasks.values()
    }

    /// Returns the number of changelog records that active tasks have restored since startup.
    pub fn restored(&self) -> u64 {
        self.restored
    }

    /// Wipes the state directory. The process must be down.
    pub fn lose_disk(&mut self) {
        self.directory = StateDirectory::default();
    }

    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let directory = std::mem::take(&mut self.directory);
        let fresh = Self::new(&self.name, self.next_config.clone(), self.bootstrap.clone());
        *self = Self { directory, last_commit_at: ctx.now(), purged_at: ctx.now(), ..fresh };
        let process_id = *self.directory.process_id.get_or_insert_with(|| ctx.rng().uuid());
        self.producer = create_producer(&self.name, &self.config, process_id, &self.bootstrap);
    }

    fn process_id(&self) -> Uuid {
        self.directory.process_id.unwrap_or_default()
    }

    /// Runs until everything is blocked.
    fn run_until_blocked(&mut self, ctx: &mut Ctx<'_>) {
        while self.step(ctx) {}
        ctx.cancel_exit();
        let state = self.current_state();
        if std::mem::replace(&mut self.state, state) != state {
            ctx.fact(Fact::Streams(StreamsFact::State(state.name().into())));
        }
        if self.stage == StreamThreadStage::Ended && self.stopping {
            ctx.exit();
        }
    }

    fn current_state(&self) -> InstanceState {
        let is_stable = || self.consumer.is_stable() && self.tasks().all(|task| task.state != TaskState::Restoring);
        match self.stage {
            _ if self.error.is_some() => InstanceState::Error,
            StreamThreadStage::Ended => InstanceState::NotRunning,
            _ if self.stopping => InstanceState::PendingShutdown,
            _ if self.pending_assignment.is_none() && is_stable() => InstanceState::Running,
            _ => InstanceState::Rebalancing,
        }
    }

    /// Runs one step. Returns `false` if everything is blocked.
    fn step(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.stage {
            StreamThreadStage::Ended => return false,
            StreamThreadStage::Closing => {
                if self.consumer.has_ended() && self.restore_consumer.has_ended() {
                    self.stage = StreamThreadStage::Ended;
                }
                return false;
            }
            _ => {}
        }
        let failed = [&self.consumer, &self.restore_consumer].into_iter().find(|consumer| consumer.is_closing());
        if let Some(message) = failed.map(|it| it.last_error().unwrap_or("a consumer has failed").to_owned()) {
            self.fail(message, ctx);
            return true;
        }
        self.apply_changelog_records();
        if self.handle_send_outcomes(ctx) || self.drive_admin_job(ctx) {
            return true;
        }
        match self.stage {
            StreamThreadStage::Polling => self.poll(ctx),
            StreamThreadStage::Assigning if self.stopping => {
                self.close(ctx);
                true
            }
            StreamThreadStage::BeginningTransaction | StreamThreadStage::Flushing | StreamThreadStage::Committing => {
                self.continue_commit(ctx)
            }
            StreamThreadStage::Assigning | StreamThreadStage::Closing | StreamThreadStage::Ended => false,
        }
    }

    /// Runs one iteration of the stream thread's loop. Returns `false` if it's blocked in `poll`.
    fn poll(&mut self, ctx: &mut Ctx<'_>) -> bool {
        self.enqueue_polled_records();
        if !self.for_running_tasks(Self::process, ctx) {
            return true;
        }
        if let Some(step) = self.consumer.take_rebalance_step() {
            self.handle_rebalance_step(step, ctx);
            return true;
        }
        let is_due = self.next_commit_at().is_some_and(|at| at <= ctx.now());
        if is_due || self.stopping {
            self.commit(ctx);
            return true;
        }
        self.advance_commit_timer(ctx.now());
        if self.start_restored_tasks(ctx) || self.rebalance_if_due(ctx) {
            return true;
        }
        let running = self.tasks().filter(|task| task.state == TaskState::Running).flat_map(|task| &task.inputs);
        let wanted = running.filter(|input| input.queue.len() <= MAX_QUEUED).map(|input| input.partition.clone());
        let wanted: SortedSet<TopicPartition> = wanted.collect();
        self.consumer.pause_all_but(&wanted, ctx);
        let is_idle = self.consumer.is_idle();
        if is_idle {
            self.consumer.call(Call::Poll(POLL_TIMEOUT), ctx).expect("the stream thread polls manually");
        }
        is_idle
    }

    /// Moves the polled records into the tasks' queues.
    fn enqueue_polled_records(&mut self) {
        let running = self.tasks.values_mut().filter(|task| task.state == TaskState::Running);
        let mut inputs: Vec<_> = running.flat_map(|task| &mut task.inputs).collect();
        for record in self.consumer.take_records() {
            let input = inputs.iter_mut().find(|input| input.partition == record.partition);
            let input = input.expect("only running tasks have unpaused partitions");
            input.position = record.offset + 1;
            input.queue.push_back((record.offset, record.record));
        }
        for input in inputs {
            // The consumer's position also skips transaction markers.
            input.position = self.consumer.position(&input.partition).unwrap_or(input.position);
        }
    }

    fn process(task: &mut Task, consumer: &Consumer, context: &mut ProcessorContext<'_>) {
        task.process(&|tp| consumer.lag(tp) == Some(0), context);
    }

    /// Calls `action` on each running task and sends the output. Returns `false` if the producer rejects a record.
    fn for_running_tasks(
        &mut self,
        action: fn(&mut Task, &Consumer, &mut ProcessorContext<'_>),
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let stores: usize =
            self.tasks().filter(|task| task.state == TaskState::Running).map(|it| it.stores.len()).sum();
        let cache_bytes = self.config.cache_max_bytes / stores.max(1);
        let mut out: Vec<ProducerRecord> = Vec::new();
        for task in self.tasks.values_mut().filter(|task| task.state == TaskState::Running) {
            let subtopology = &self.config.topology.subtopologies[task.id.subtopology];
            action(task, &self.consumer, &mut ProcessorContext { subtopology, cache_bytes, out: &mut out });
        }
        for record in out {
            if let Err(error) = self.producer.send(record, ctx) {
                if !self.handle_send_outcomes(ctx) {
                    self.drop_tasks_and_rejoin(error.0, ctx);
                }
                return false;
            }
        }
        true
    }

    /// Handles an uncaught exception by shutting down the instance (`SHUTDOWN_CLIENT`).
    fn fail(&mut self, message: String, ctx: &mut Ctx<'_>) {
        if self.consumer.last_error() != Some(&message) {
            ctx.fact(Fact::ClientError { message: message.clone() });
        }
        self.error = Some(message);
        self.close(ctx);
    }

    /// Closes the tasks and clients. The instance doesn't leave its group, because it may return before its session
    /// expires.
    fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.close_tasks(&|_| true, ctx);
        self.producer.close_now(ctx);
        self.admin.close(ctx);
        self.consumer.close(ctx);
        self.restore_consumer.close(ctx);
        self.stage = StreamThreadStage::Closing;
    }

    /// Returns the clients that are still open.
    fn clients(&self) -> Vec<&dyn process::Client> {
        match self.stage {
            StreamThreadStage::Ended => Vec::new(),
            StreamThreadStage::Closing => vec![&self.consumer, &self.restore_consumer],
            _ => vec![&self.consumer, &self.restore_consumer, &self.producer, &self.admin],
        }
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Instance").finish_non_exhaustive()
    }
}

/// Returns the estimated bytes of memory for an instance's stores, queued records, and clients.
pub fn instance_memory(instance: &Instance) -> u64 {
    // A running task shares most of its state with its checkpoint.
    let unused = instance.directory.checkpoints.iter().filter(|(id, _)| !instance.tasks.contains_key(*id));
    let stores = instance.tasks.values().flat_map(|task| &task.stores);
    let stores = stores.chain(unused.flat_map(|(_, checkpoint)| &checkpoint.stores));
    let queued = instance.tasks.values().flat_map(|task| &task.inputs).flat_map(|input| &input.queue);
    stores.map(|store| store.memory).sum::<u64>()
        + queued.map(|(_, record)| size_upper_bound(record) as u64).sum::<u64>()
        + consumer_memory(&instance.consumer)
        + consumer_memory(&instance.restore_consumer)
        + producer_memory(&instance.producer)
}

impl ApplicationProcess for Instance {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            self.start(ctx);
        }
        let open = self.clients().len();
        let Self { consumer, restore_consumer, producer, admin, .. } = self;
        let mut clients: [&mut dyn process::Client; 4] = [consumer, restore_consumer, producer, admin];
        process::route_input(&mut clients[..open], &input, ctx);
        self.run_until_blocked(ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        let deadline = match self.stage {
            StreamThreadStage::Closing | StreamThreadStage::Ended => None,
            StreamThreadStage::Polling => {
                earlier(earlier(self.next_commit_at(), self.rebalance_due_at()), self.jobs.retry_at)
            }
            _ => self.jobs.retry_at,
        };
        earlier(deadline, process::next_deadline(&self.clients()))
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.stopping = true;
        self.run_until_blocked(ctx);
    }

    fn report(&self) -> ProcessReport {
        self.describe()
    }

    fn last_error(&self) -> Option<&str> {
        self.error.as_deref()
    }

    fn copy(&self) -> Box<dyn ApplicationProcess> {
        Box::new(self.clone())
    }
}

/// Creates the changelog consumer, which has no group and polls continuously.
fn create_restore_consumer(name: &str, main: &ConsumerConfig, bootstrap: &[Endpoint]) -> Consumer {
    let mut config = ConsumerConfig {
        read_committed: main.read_committed,
        max_poll_records: main.max_poll_records,
        auto_offset_reset: OffsetReset::Earliest,
        allow_auto_create_topics: false,
        common: main.common.clone(),
        ..ConsumerConfig::default()
    };
    config.common.client_id = Some(format!("{name}-StateUpdater-1-restore-consumer"));
    Consumer::new(name, Reads::Partitions(Vec::new()), config, bootstrap.to_vec()).reading(usize::MAX, true)
}

/// Creates the thread's producer. Its transactional ID includes the process ID, so it's stable as long as the disk
/// survives.
fn create_producer(name: &str, config: &StreamsConfig, process_id: Uuid, bootstrap: &[Endpoint]) -> Producer {
    let mut producer_config = config.producer.clone();
    producer_config.common.client_id = Some(format!("{name}-StreamThread-1-producer"));
    producer_config.transactional_id = config.exactly_once.then(|| format!("{}-{process_id}-1", config.application));
    Producer::new(name, config.topology.sink().unwrap_or_default(), producer_config, None, bootstrap.to_vec())
        .reporting()
}

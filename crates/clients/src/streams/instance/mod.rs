//! An instance of an application: a process with one stream thread and a state directory.
//!
//! The thread polls, works on what it got, and commits now and then (`commit`). It takes part in rebalances from inside
//! `poll` (`rebalance`). Beside it, stores read their changelogs (`restore`), and the admin client does one job at a time
//! (`jobs`). A crash takes all of that. Only the state directory stays: the process id, and each store as it was at its last
//! checkpoint.

mod commit;
mod jobs;
mod rebalance;
mod report;
mod restore;

use super::protocol::{ASSIGNOR, AssignmentInfo};
use super::task::Work;
use super::{Store, StreamsConfig, Task, TaskId, TaskState};
use crate::base::{Endpoint, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, earlier};
use crate::client::admin::{AdminClient, AdminConfig};
use crate::client::{
    ApplicationProcess, Call, Consumer, ConsumerConfig, GroupMetadata, OffsetReset, ProcessReport, Producer,
    ProducerRecord, Reads, process,
};
use crate::machine::{Ctx, Fact, Input, StreamsFact};
use std::sync::Arc;
use uuid::Uuid;

/// How long a poll waits. Kafka's thread polls for 100 ms again and again, which shows nowhere.
const POLL: SimDuration = SimDuration::from_secs(3_600);

/// `buffered.records.per.partition`: a partition is paused while more of its records wait.
const MAX_QUEUED: usize = 1_000;

/// The state of an instance (`KafkaStreams.State`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstanceState {
    /// It has not started.
    Created,
    /// It waits for its tasks, or restores them.
    Rebalancing,
    /// All its tasks work.
    Running,
    /// It commits and closes.
    PendingShutdown,
    /// It was closed.
    NotRunning,
    /// An exception has ended its thread. The process stays, and does nothing.
    Error,
}

impl InstanceState {
    /// Kafka's name for it.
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

/// What the stream thread waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Doing {
    Polling,
    /// It leads the group, and its admin client prepares the assignment.
    Assigning,
    /// Its producer is initialised, or begins a transaction.
    Beginning,
    /// The first half of a commit: all that was sent must be acknowledged.
    Flushing,
    /// The second half: the offsets.
    Committing,
    /// Its consumers close.
    Closing,
    Ended,
}

/// What an instance has on its disk.
#[derive(Clone, Debug, Default)]
struct StateDirectory {
    process_id: Option<Uuid>,
    checkpoints: SortedMap<TaskId, Checkpoint>,
}

/// A task's stores as they were written to disk.
#[derive(Clone, Debug)]
struct Checkpoint {
    stores: Vec<Store>,
    /// Since when the task is no longer here.
    unused_since: Option<SimTime>,
}

/// An instance's process.
#[derive(Clone, Debug)]
pub struct Instance {
    name: Arc<str>,
    config: Arc<StreamsConfig>,
    /// What it is started with the next time.
    next_config: Arc<StreamsConfig>,
    bootstrap: Vec<Endpoint>,
    directory: StateDirectory,
    consumer: Consumer,
    restore_consumer: Consumer,
    producer: Producer,
    admin: AdminClient,
    jobs: jobs::Jobs,
    tasks: SortedMap<TaskId, Task>,
    doing: Doing,
    state: InstanceState,
    /// Who it was in its group at its last assignment. A commit says this, so that a member that is out is refused.
    member: Option<GroupMetadata>,
    /// An assignment that waits for the commit of the tasks that it takes away.
    assignment: Option<AssignmentInfo>,
    /// When it is to join again, and the time that its leader has named for that.
    next_rebalance: Option<(SimTime, i64)>,
    joins: u8,
    commit_timer: SimTime,
    purged_at: SimTime,
    /// How many changelog records its active tasks have restored since it started.
    restored: u64,
    stopping: bool,
    error: Option<String>,
}

impl Instance {
    /// An instance with an empty disk that has not started yet.
    pub fn new(name: &str, config: Arc<StreamsConfig>, bootstrap: Vec<Endpoint>) -> Self {
        let mut main = config.consumer.clone();
        main.common.client_id = Some(format!("{name}-StreamThread-1-consumer"));
        main.group_instance_id = main.group_instance_id.map(|id| format!("{id}-{name}"));
        let reads = Reads::Topics(config.topology.inputs().map(|topic| topic.to_string()).collect());
        let consumer = Consumer::new(name, reads, main, bootstrap.clone());
        let mut admin = AdminConfig::new(format!("{name}-admin"), bootstrap.clone());
        let common = &config.consumer.common;
        (admin.common.uses_sasl, admin.common.sasl_mechanism, admin.common.sasl_jaas_config) =
            (common.uses_sasl, common.sasl_mechanism.clone(), common.sasl_jaas_config.clone());
        Self {
            name: name.into(),
            directory: StateDirectory::default(),
            consumer: consumer.reading(usize::MAX, true).with_own_assignor(ASSIGNOR),
            restore_consumer: restore_consumer(name, &config.consumer, &bootstrap),
            producer: producer(name, &config, Uuid::nil(), &bootstrap),
            admin: AdminClient::new(admin),
            jobs: jobs::Jobs::default(),
            tasks: SortedMap::new(),
            doing: Doing::Polling,
            state: InstanceState::Created,
            member: None,
            assignment: None,
            next_rebalance: None,
            joins: 0,
            commit_timer: SimTime::ZERO,
            purged_at: SimTime::ZERO,
            restored: 0,
            stopping: false,
            error: None,
            next_config: config.clone(),
            config,
            bootstrap,
        }
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// What it runs with, or will run with when it starts again.
    pub fn next_config(&self) -> &Arc<StreamsConfig> {
        &self.next_config
    }

    /// Gives it other configs for its next start.
    pub fn configure(&mut self, config: Arc<StreamsConfig>) {
        self.next_config = config;
    }

    /// Its state.
    pub fn state(&self) -> InstanceState {
        self.state
    }

    /// The generation of its group in which it got its tasks.
    pub fn generation(&self) -> Option<i32> {
        self.member.as_ref().map(|member| member.generation)
    }

    /// Its tasks, by name.
    pub fn tasks(&self) -> impl Iterator<Item = &Task> {
        self.tasks.values()
    }

    /// How many changelog records its active tasks have had to restore since it started.
    pub fn restored(&self) -> u64 {
        self.restored
    }

    /// Empties its state directory. Its process must be down.
    pub fn lose_disk(&mut self) {
        self.directory = StateDirectory::default();
    }

    fn start(&mut self, ctx: &mut Ctx<'_>) {
        let directory = std::mem::take(&mut self.directory);
        let fresh = Self::new(&self.name, self.next_config.clone(), self.bootstrap.clone());
        *self = Self { directory, commit_timer: ctx.now(), purged_at: ctx.now(), ..fresh };
        let process_id = *self.directory.process_id.get_or_insert_with(|| ctx.rng().uuid());
        self.producer = producer(&self.name, &self.config, process_id, &self.bootstrap);
    }

    fn process_id(&self) -> Uuid {
        self.directory.process_id.unwrap_or_default()
    }

    /// Does what there is to do until everything waits.
    fn go_on(&mut self, ctx: &mut Ctx<'_>) {
        while self.step(ctx) {}
        ctx.stay();
        let state = self.current_state();
        if std::mem::replace(&mut self.state, state) != state {
            ctx.fact(Fact::Streams(StreamsFact::State(state.name().into())));
        }
        if self.doing == Doing::Ended && self.stopping {
            ctx.exit();
        }
    }

    fn current_state(&self) -> InstanceState {
        let is_settled = || self.consumer.is_stable() && self.tasks().all(|task| task.state != TaskState::Restoring);
        match self.doing {
            _ if self.error.is_some() => InstanceState::Error,
            Doing::Ended => InstanceState::NotRunning,
            _ if self.stopping => InstanceState::PendingShutdown,
            _ if self.assignment.is_none() && is_settled() => InstanceState::Running,
            _ => InstanceState::Rebalancing,
        }
    }

    /// The next thing that happens; false when everything waits.
    fn step(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.doing {
            Doing::Ended => return false,
            Doing::Closing => {
                if self.consumer.has_ended() && self.restore_consumer.has_ended() {
                    self.doing = Doing::Ended;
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
        self.follow_changelogs();
        if self.hear_producer(ctx) || self.do_job(ctx) {
            return true;
        }
        match self.doing {
            Doing::Polling => self.poll(ctx),
            Doing::Assigning if self.stopping => {
                self.close(ctx);
                true
            }
            Doing::Beginning | Doing::Flushing | Doing::Committing => self.go_on_committing(ctx),
            Doing::Assigning | Doing::Closing | Doing::Ended => false,
        }
    }

    /// One round of the stream thread's loop; false if it waits in `poll`.
    fn poll(&mut self, ctx: &mut Ctx<'_>) -> bool {
        self.take_records();
        if !self.work(Self::process, ctx) {
            return true;
        }
        if let Some(step) = self.consumer.take_rebalance_step() {
            self.take_step(step, ctx);
            return true;
        }
        let is_due = self.next_commit().is_some_and(|at| at <= ctx.now());
        if is_due || self.stopping {
            self.commit(ctx);
            return true;
        }
        self.run_commit_timer(ctx.now());
        if self.start_restored_tasks(ctx) || self.rebalance_if_due(ctx) {
            return true;
        }
        let running = self.tasks().filter(|task| task.state == TaskState::Running).flat_map(|task| &task.inputs);
        let wanted = running.filter(|input| input.queue.len() <= MAX_QUEUED).map(|input| input.partition.clone());
        let wanted: SortedSet<TopicPartition> = wanted.collect();
        self.consumer.pause_all_but(&wanted, ctx);
        let is_idle = self.consumer.is_idle();
        if is_idle {
            self.consumer.call(Call::Poll(POLL), ctx).expect("it polls by hand");
        }
        is_idle
    }

    /// Puts what `poll` has returned into the queues of the tasks.
    fn take_records(&mut self) {
        let running = self.tasks.values_mut().filter(|task| task.state == TaskState::Running);
        let mut inputs: Vec<_> = running.flat_map(|task| &mut task.inputs).collect();
        for record in self.consumer.take_records() {
            let input = inputs.iter_mut().find(|input| input.partition == record.partition);
            let input = input.expect("the partitions of all other tasks are paused");
            input.position = record.offset + 1;
            input.queue.push_back((record.offset, record.record));
        }
        for input in inputs {
            // The consumer also moves past the markers of transactions.
            input.position = self.consumer.position(&input.partition).unwrap_or(input.position);
        }
    }

    fn process(task: &mut Task, consumer: &Consumer, work: &mut Work<'_>) {
        task.process(&|tp| consumer.lag(tp) == Some(0), work);
    }

    /// Has each running task do something, and sends what comes of it; false if the producer refuses.
    fn work(&mut self, act: fn(&mut Task, &Consumer, &mut Work<'_>), ctx: &mut Ctx<'_>) -> bool {
        let stores: usize =
            self.tasks().filter(|task| task.state == TaskState::Running).map(|it| it.stores.len()).sum();
        let cache_bytes = self.config.cache_max_bytes / stores.max(1);
        let mut out: Vec<ProducerRecord> = Vec::new();
        for task in self.tasks.values_mut().filter(|task| task.state == TaskState::Running) {
            let sub = &self.config.topology.subtopologies[task.id.subtopology];
            act(task, &self.consumer, &mut Work { sub, cache_bytes, out: &mut out });
        }
        for record in out {
            if let Err(error) = self.producer.send(record, ctx) {
                if !self.hear_producer(ctx) {
                    self.start_over(error.0, ctx);
                }
                return false;
            }
        }
        true
    }

    /// An exception ends the thread, and with it the instance (`SHUTDOWN_CLIENT`).
    fn fail(&mut self, message: String, ctx: &mut Ctx<'_>) {
        if self.consumer.last_error() != Some(&message) {
            ctx.fact(Fact::ClientError { message: message.clone() });
        }
        self.error = Some(message);
        self.close(ctx);
    }

    /// Closes its tasks and its clients. It does not leave its group: it may be back before its session ends.
    fn close(&mut self, ctx: &mut Ctx<'_>) {
        self.close_tasks(&|_| true, ctx);
        self.producer.close_now(ctx);
        self.admin.close(ctx);
        self.consumer.close(ctx);
        self.restore_consumer.close(ctx);
        self.doing = Doing::Closing;
    }

    /// Its clients that are open.
    fn clients(&self) -> Vec<&dyn process::Client> {
        match self.doing {
            Doing::Ended => Vec::new(),
            Doing::Closing => vec![&self.consumer, &self.restore_consumer],
            _ => vec![&self.consumer, &self.restore_consumer, &self.producer, &self.admin],
        }
    }
}

impl ApplicationProcess for Instance {
    fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            self.start(ctx);
        }
        let open = self.clients().len();
        let Self { consumer, restore_consumer, producer, admin, .. } = self;
        let mut clients: [&mut dyn process::Client; 4] = [consumer, restore_consumer, producer, admin];
        process::give(&mut clients[..open], &input, ctx);
        self.go_on(ctx);
    }

    fn next_deadline(&self) -> Option<SimTime> {
        let own = match self.doing {
            Doing::Closing | Doing::Ended => None,
            Doing::Polling => earlier(earlier(self.next_commit(), self.rebalance_due_at()), self.jobs.retry_at),
            _ => self.jobs.retry_at,
        };
        earlier(own, process::next_deadline(&self.clients()))
    }

    fn stop(&mut self, ctx: &mut Ctx<'_>) {
        self.stopping = true;
        self.go_on(ctx);
    }

    fn report(&self) -> ProcessReport {
        self.describe()
    }

    fn copy(&self) -> Box<dyn ApplicationProcess> {
        Box::new(self.clone())
    }
}

/// The consumer that reads changelogs: in no group, and always polling.
fn restore_consumer(name: &str, main: &ConsumerConfig, bootstrap: &[Endpoint]) -> Consumer {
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

/// The thread's producer. Its transactional id has the process id in it: the same disk gives the same id.
fn producer(name: &str, config: &StreamsConfig, process_id: Uuid, bootstrap: &[Endpoint]) -> Producer {
    let mut own = config.producer.clone();
    own.common.client_id = Some(format!("{name}-StreamThread-1-producer"));
    own.transactional_id = config.exactly_once.then(|| format!("{}-{process_id}-1", config.application));
    Producer::new(name, config.topology.sink().unwrap_or_default(), own, None, bootstrap.to_vec()).reporting()
}

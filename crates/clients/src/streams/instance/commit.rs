//! Commits all tasks together: flushes the caches, waits for the producer to send everything, then commits the offsets.
//!
//! With at-least-once, a crash between these steps leaves output whose input offsets aren't committed. With
//! exactly-once, it all happens in one transaction, and the next transaction begins as soon as that one ends.

use super::{Instance, StreamThreadStage, create_producer};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::client::{ProducerState, TransactionOffset, TransactionStatus};
use crate::machine::{Ctx, Fact, Input, StreamsFact, TransactionCall};
use crate::streams::{Task, TaskState};
use crate::wire::ErrorCode;

/// Errors that recreating the producer wouldn't fix.
const FATAL_ERRORS: [ErrorCode; 12] = [
    ErrorCode::TOPIC_AUTHORIZATION_FAILED,
    ErrorCode::GROUP_AUTHORIZATION_FAILED,
    ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
    ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    ErrorCode::SASL_AUTHENTICATION_FAILED,
    ErrorCode::INVALID_TRANSACTION_TIMEOUT,
    ErrorCode::INVALID_TOPIC_EXCEPTION,
    ErrorCode::INVALID_TIMESTAMP,
    ErrorCode::INVALID_RECORD,
    ErrorCode::MESSAGE_TOO_LARGE,
    ErrorCode::RECORD_LIST_TOO_LARGE,
    ErrorCode::FENCED_INSTANCE_ID,
];

impl Instance {
    /// Returns the commit interval, raised to at least 1 ms, the resolution of Kafka's clock.
    fn commit_interval(&self) -> SimDuration {
        self.config.commit_interval.max(SimDuration::from_millis(1))
    }

    /// Returns the next commit time, or `None` if there's nothing to commit or the group is rebalancing.
    pub(super) fn next_commit_at(&self) -> Option<SimTime> {
        let should_commit = self.consumer.is_stable() && self.tasks().any(Task::needs_commit);
        should_commit.then(|| self.last_commit_at + self.commit_interval())
    }

    /// Advances the commit timer past idle intervals, so that the process doesn't have to wake up for them.
    pub(super) fn advance_commit_timer(&mut self, now: SimTime) {
        if !self.tasks().any(Task::needs_commit) {
            let interval = self.commit_interval();
            self.last_commit_at += interval * (now.since(self.last_commit_at).0 / interval.0);
        }
    }

    /// Starts committing the Streams tasks, by flushing their state stores and the producer.
    pub(super) fn commit(&mut self, ctx: &mut Ctx<'_>) {
        self.consumer.wake_up();
        if !self.tasks().any(Task::needs_commit) {
            return self.after_commit(ctx);
        }
        if self.pending_assignment.is_none() {
            self.last_commit_at = ctx.now();
        }
        self.stage = StreamThreadStage::Flushing;
        if self.for_running_tasks(|task, _, work| task.flush(work), ctx) {
            self.producer.flush(ctx);
        }
    }

    /// Begins a transaction if exactly-once is enabled and none is open. The first call also initializes the producer.
    pub(super) fn begin_transaction(&mut self, ctx: &mut Ctx<'_>) {
        let state = self.producer.transaction_manager().map(|manager| manager.state());
        if self.config.exactly_once && state != Some(ProducerState::InTransaction) {
            self.stage = StreamThreadStage::BeginningTransaction;
            if let Err(error) = self.producer.begin_transaction(ctx) {
                self.handle_producer_error(error.error, error.message.to_string(), ctx);
            }
        }
    }

    /// Advances the commit. Returns `false` if it's still waiting.
    pub(super) fn continue_commit(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.stage {
            StreamThreadStage::Flushing if self.producer.pending() > 0 => return false,
            StreamThreadStage::Flushing => self.send_offsets(ctx),
            _ if self.config.exactly_once => return self.handle_transaction_status(ctx),
            _ => match self.consumer.take_commit_outcome() {
                Some(true) => self.handle_commit_success(ctx),
                // Keep the tasks. If the member has been removed from the group, the next poll reports that.
                Some(false) => self.after_commit(ctx),
                None => return false,
            },
        }
        true
    }

    /// Commits the tasks' input offsets. With exactly-once, it sends them to the transaction instead.
    fn send_offsets(&mut self, ctx: &mut Ctx<'_>) {
        self.stage = StreamThreadStage::Committing;
        let dirty_tasks: Vec<&Task> = self.tasks().filter(|task| task.needs_commit()).collect();
        let inputs =
            dirty_tasks.iter().flat_map(|task| &task.inputs).filter(|input| input.next_offset() != input.committed);
        let offsets: Vec<(TopicPartition, i64)> =
            inputs.map(|input| (input.partition.clone(), input.next_offset())).collect();
        if !self.config.exactly_once {
            return self.consumer.commit_offsets(offsets, ctx);
        }
        let progress = |task: &Task| task.progress(&self.config.topology.subtopologies[task.id.subtopology]);
        let (application, tasks) = (self.config.application.clone(), dirty_tasks.into_iter().map(progress).collect());
        ctx.fact(Fact::Streams(StreamsFact::Committing { application, tasks }));
        let offsets = offsets.into_iter().map(|(tp, offset)| TransactionOffset::new(tp, offset)).collect();
        let member = self.group_metadata.clone().expect("an instance with tasks has had an assignment");
        if let Err(error) = self.producer.send_offsets_to_transaction(offsets, member, ctx) {
            self.handle_producer_error(error.error, error.message.to_string(), ctx);
        }
    }

    fn handle_transaction_status(&mut self, ctx: &mut Ctx<'_>) -> bool {
        match self.producer.transaction_status() {
            TransactionStatus::Unused | TransactionStatus::Waits(_) => return false,
            TransactionStatus::Failed(_, error) => {
                self.handle_producer_error(error.error, error.message.to_string(), ctx)
            }
            TransactionStatus::Done(TransactionCall::SendOffsets) => {
                if let Err(error) = self.producer.commit_transaction(ctx) {
                    self.handle_producer_error(error.error, error.message.to_string(), ctx);
                }
            }
            TransactionStatus::Done(TransactionCall::Commit) => self.handle_commit_success(ctx),
            TransactionStatus::Done(TransactionCall::Begin | TransactionCall::Abort) => {
                self.stage = StreamThreadStage::Polling
            }
        }
        true
    }

    fn handle_commit_success(&mut self, ctx: &mut Ctx<'_>) {
        for task in self.tasks.values_mut().filter(|task| task.needs_commit()) {
            task.mark_committed(&self.config.topology.subtopologies[task.id.subtopology]);
        }
        if !self.config.exactly_once {
            self.maybe_checkpoint(TaskState::Running);
        }
        if ctx.now() >= self.purged_at + self.config.purge_interval {
            self.purged_at = ctx.now();
            self.purge_repartition_topics();
        }
        self.after_commit(ctx);
    }

    /// Resumes whatever was waiting for the commit.
    fn after_commit(&mut self, ctx: &mut Ctx<'_>) {
        if self.stopping {
            return self.close(ctx);
        }
        self.stage = StreamThreadStage::Polling;
        if let Some(assignment) = self.pending_assignment.take() {
            self.apply_assignment(&assignment, ctx);
        }
        if self.tasks().any(|task| task.state != TaskState::Standby) {
            self.begin_transaction(ctx);
        }
    }

    /// Processes the outcomes of sent records. Returns `true` if one failed.
    pub(super) fn handle_send_outcomes(&mut self, ctx: &mut Ctx<'_>) -> bool {
        for outcome in self.producer.take_outcomes() {
            let (partition, offset) = match outcome.result {
                Ok(partition_offset) => partition_offset,
                Err((error, message)) => {
                    let message = format!("Error encountered sending record to topic {}: {message}", outcome.topic);
                    self.handle_producer_error(error, message, ctx);
                    return true;
                }
            };
            let changelog = TopicPartition::new(outcome.topic, partition);
            let running = self.tasks.values_mut().filter(|task| task.state == TaskState::Running);
            for store in running.flat_map(|task| &mut task.stores).filter(|store| store.changelog == changelog) {
                // With `acks=0`, the offset is unknown.
                if offset >= 0 {
                    store.offset = store.offset.max(offset + outcome.records.len() as i64);
                }
            }
        }
        false
    }

    fn handle_producer_error(&mut self, error: ErrorCode, message: String, ctx: &mut Ctx<'_>) {
        if FATAL_ERRORS.contains(&error) { self.fail(message, ctx) } else { self.drop_tasks_and_rejoin(message, ctx) }
    }

    /// Drops the active tasks, whose work can no longer be committed, and rejoins as a new member.
    pub(super) fn drop_tasks_and_rejoin(&mut self, reason: String, ctx: &mut Ctx<'_>) {
        let was_assigning = self.stage == StreamThreadStage::Assigning;
        self.drop_active_tasks(reason, ctx);
        self.consumer.subscribe_again(ctx);
        self.stage = if was_assigning { StreamThreadStage::Assigning } else { StreamThreadStage::Polling };
    }

    /// Drops the active tasks and replaces the producer, discarding its pending records.
    pub(super) fn drop_active_tasks(&mut self, reason: String, ctx: &mut Ctx<'_>) {
        ctx.fact(Fact::Streams(StreamsFact::Migrated { reason }));
        self.pending_assignment = None;
        self.consumer.take_records();
        self.close_tasks(&|task| task.state != TaskState::Standby, ctx);
        self.producer.close_now(ctx);
        self.producer = create_producer(&self.name, &self.config, self.process_id(), &self.bootstrap);
        self.producer.handle(Input::Started, ctx);
    }
}

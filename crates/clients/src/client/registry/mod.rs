//! A schema registry modeled on Confluent's: a Kafka client that serves HTTP.
//!
//! Its only storage is the compacted `_schemas` topic. On startup, it creates the topic, writes a record to find the
//! end, and reads up to that record. Reads are served from memory. Changes are written to the topic one at a time, and
//! take effect once the registry has read them back.
//!
//! A simulation has only one registry, so there's no leader election or request forwarding.

mod config;
mod level;
mod rest;
mod store;

pub use crate::base::names::SCHEMAS_TOPIC;
pub use config::RegistryConfig;
pub use level::Level;
pub use store::{Store, Version};

use crate::base::{ConnId, Endpoint, SimDuration, SimTime, TopicPartition, earlier};
use crate::client::admin::{Admin, AdminClient, AdminConfig, NewTopic, Step, Stop, caught};
use crate::client::storage_topics::describe_cleanup_policy;
use crate::client::{Consumer, ConsumerConfig, Producer, ProducerConfig, ProducerRecord, Reads, SeekTo, process};
use crate::machine::{Ctx, Fact, Input, RegistryFact};
use crate::wire::http::{HttpRequest, HttpResponse};
use crate::wire::{ErrorCode, Message};
use rest::RestOutcome;
use std::collections::VecDeque;
use std::sync::Arc;
use store::Change;

/// `kafkastore.init.timeout.ms`: the time limit for loading the topic.
const INIT_TIMEOUT: SimDuration = SimDuration::from_secs(60);

#[derive(Clone, Debug)]
pub struct Registry {
    name: Arc<str>,
    config: RegistryConfig,
    bootstrap: Vec<Endpoint>,
    stage: Stage,
    consumer: Consumer,
    producer: Producer,
    store: Store,
    /// The offset after the last record read.
    read_offset: i64,
    /// Whether all writes have been read back. It's `false` after a failed write, whose outcome is unknown.
    is_caught_up: bool,
    queued_requests: VecDeque<(ConnId, Arc<HttpRequest>)>,
    /// The current request, and its answer once the store is up to date.
    current_request: Option<(ConnId, Arc<HttpRequest>, Option<RestOutcome>)>,
    pending_write: Option<PendingWrite>,
    /// Why the process exited, if it failed.
    error: Option<String>,
}

#[derive(Clone, Debug)]
enum Stage {
    /// Creating the topic, or checking the existing one.
    Preparing(Box<AdminClient>),
    /// Reading the topic, with a deadline.
    Loading(SimTime),
    Serving,
}

/// A write that hasn't been read back yet.
#[derive(Clone, Copy, Debug)]
struct PendingWrite {
    /// Set once the write is acknowledged.
    offset: Option<i64>,
    deadline: SimTime,
}

/// Why a write failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WriteFailure {
    Rejected,
    TimedOut,
}

impl Registry {
    pub fn new(name: &str, config: RegistryConfig, bootstrap: Vec<Endpoint>) -> Self {
        let reads = Reads::Partitions(vec![TopicPartition::new(SCHEMAS_TOPIC, 0)]);
        let mut consumer_config = ConsumerConfig::default();
        consumer_config.set("auto.offset.reset", "earliest").expect("the value is valid");
        let consumer = Consumer::new(name, reads, consumer_config, bootstrap.clone());
        // Confluent's registry doesn't retry writes.
        let mut producer_config = ProducerConfig::default();
        producer_config.set("retries", "0").expect("the value is valid");
        Self {
            name: name.into(),
            stage: Stage::Preparing(Box::new(AdminClient::new(AdminConfig::new(name, bootstrap.clone())))),
            consumer: consumer.reading(usize::MAX, true).seeking(SeekTo::Beginning),
            producer: Producer::new(name, SCHEMAS_TOPIC, producer_config, None, bootstrap.clone()).reporting(),
            store: Store::new(config.level()),
            read_offset: 0,
            is_caught_up: false,
            queued_requests: VecDeque::new(),
            current_request: None,
            pending_write: None,
            error: None,
            config,
            bootstrap,
        }
    }

    /// Returns the registry's name, which is also the `client.id` of its clients.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn port(&self) -> u16 {
        self.config.port
    }

    /// Returns the store. After the process exits, this is its last state.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Returns whether the registry has loaded its topic and is serving requests.
    pub fn is_ready(&self) -> bool {
        matches!(self.stage, Stage::Serving)
    }

    /// Returns why the process exited, if it failed.
    pub fn last_error(&self) -> Option<&str> {
        self.error.as_deref()
    }

    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            *self = Self::new(&self.name.clone(), self.config.clone(), self.bootstrap.clone());
        }
        match (&input, &mut self.stage) {
            (Input::Accepted(..), _) => return,
            (Input::Received(conn, Message::HttpRequest(request)), _) => self.accept_request(*conn, request, ctx),
            // A client mistook the registry for a broker.
            (Input::Received(conn, Message::Request(_) | Message::Frame(_)), _) => return ctx.close(*conn),
            (_, Stage::Preparing(admin)) => admin.handle(input, ctx),
            _ => process::route_input(&mut [&mut self.consumer, &mut self.producer], &input, ctx),
        }
        if let Err(message) = self.drive(ctx) {
            self.error = Some(message.clone());
            ctx.fact(Fact::ClientError { message });
            ctx.exit();
        }
    }

    pub fn next_deadline(&self) -> Option<SimTime> {
        let deadline = match &self.stage {
            Stage::Preparing(admin) => return admin.next_deadline(),
            Stage::Loading(until) => Some(*until),
            Stage::Serving => None,
        };
        let deadline = earlier(deadline, self.pending_write.map(|write| write.deadline));
        earlier(deadline, process::next_deadline(&[&self.consumer, &self.producer]))
    }

    /// Responds to a read immediately, unless an earlier request on its connection is pending. Queues everything else.
    fn accept_request(&mut self, conn: ConnId, request: &Arc<HttpRequest>, ctx: &mut Ctx<'_>) {
        let mut pending_conns =
            self.queued_requests.iter().map(|(conn, _)| conn).chain(self.current_request.iter().map(|(conn, ..)| conn));
        match self.is_ready() && !rest::is_write(request) && !pending_conns.any(|other| *other == conn) {
            true => ctx.send(conn, rest::handle_request(&self.store, request).response.into()),
            false => self.queued_requests.push_back((conn, request.clone())),
        }
    }

    /// Makes as much progress as possible. An error is fatal to the process.
    fn drive(&mut self, ctx: &mut Ctx<'_>) -> Result<(), String> {
        self.prepare(ctx)?;
        if matches!(self.stage, Stage::Preparing(_)) {
            return Ok(());
        }
        for consumed in self.consumer.take_records() {
            if let Some(change) = Change::from_record(&consumed.record) {
                self.store.apply(change);
            }
            self.read_offset = consumed.offset + 1;
        }
        if self.consumer.is_closing() {
            return Err(self.consumer.last_error().unwrap_or_default().to_owned());
        }
        loop {
            let failure = self.poll_write(ctx).err();
            if let Stage::Loading(until) = self.stage {
                self.load(until, failure, ctx)?;
            } else if let (Some(failure), Some((conn, request, _))) =
                (failure, self.current_request.take_if(|_| failure.is_some()))
            {
                ctx.send(conn, write_failure_response(&request, failure).into());
            }
            if !self.is_ready() || self.pending_write.is_some() || !self.serve(ctx) {
                return Ok(());
            }
        }
    }

    fn prepare(&mut self, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let replication_factor = self.config.replication_factor;
        while let Stage::Preparing(admin) = &mut self.stage
            && admin.has_completed_step()
        {
            match admin.run_program(ctx, |admin| prepare_topic(admin, replication_factor)) {
                Ok(Some(problem)) => return Err(problem),
                Ok(None) => {
                    admin.close(ctx);
                    self.stage = Stage::Loading(ctx.after(INIT_TIMEOUT));
                    process::route_input(&mut [&mut self.consumer, &mut self.producer], &Input::Started, ctx);
                }
                Err(Stop::Failed(thrown)) => {
                    return Err(format!(
                        "Failed trying to create or validate schema topic configuration: {}",
                        thrown.message()
                    ));
                }
                Err(_) => {}
            }
        }
        Ok(())
    }

    /// Finds the end of the topic and reads up to it. A new topic may reject the first write.
    fn load(&mut self, until: SimTime, failure: Option<WriteFailure>, ctx: &mut Ctx<'_>) -> Result<(), String> {
        if self.is_caught_up {
            self.stage = Stage::Serving;
            let versions = self.store.all().filter(|it| !it.deleted).count() as u32;
            ctx.fact(Fact::Registry(RegistryFact::Loaded { versions }));
        } else if ctx.now() >= until {
            let reason = self.producer.last_error().unwrap_or("no answer in time");
            return Err(format!("Failed to write Noop record to kafka store: {reason}"));
        } else if failure == Some(WriteFailure::Rejected) {
            // Retry when this placeholder write times out.
            self.pending_write =
                Some(PendingWrite { offset: None, deadline: ctx.after(self.config.timeout.max(MIN_RETRY_BACKOFF)) });
        } else if self.pending_write.is_none() {
            self.start_write(&Change::Noop, until, ctx);
        }
        Ok(())
    }

    /// Advances the current request by one step. Returns `false` if there are no requests.
    fn serve(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let next = self
            .current_request
            .take()
            .or_else(|| self.queued_requests.pop_front().map(|(conn, request)| (conn, request, None)));
        let Some((conn, request, mut outcome)) = next else { return false };
        if self.is_caught_up || !rest::is_write(&request) {
            outcome.get_or_insert_with(|| rest::handle_request(&self.store, &request));
        }
        let change = match &mut outcome {
            None => Change::Noop,
            Some(outcome) if !outcome.changes.is_empty() => outcome.changes.remove(0),
            Some(RestOutcome { response, fact, .. }) => {
                if let Some(fact) = fact.take() {
                    ctx.fact(Fact::Registry(fact));
                }
                ctx.send(conn, std::mem::take(response).into());
                return true;
            }
        };
        self.current_request = Some((conn, request, outcome));
        self.start_write(&change, ctx.after(self.config.timeout), ctx);
        true
    }

    fn start_write(&mut self, change: &Change, deadline: SimTime, ctx: &mut Ctx<'_>) {
        self.pending_write = Some(PendingWrite { offset: None, deadline });
        self.is_caught_up = false;
        let record = ProducerRecord { partition: Some(0), record: change.to_record(), ..ProducerRecord::default() };
        // An immediate failure is also reported as an outcome.
        let _ = self.producer.send(record, ctx);
    }

    /// Checks the pending write's progress, and clears it once it completes.
    fn poll_write(&mut self, ctx: &Ctx<'_>) -> Result<(), WriteFailure> {
        // Outcomes arrive in order. While records are still pending, any outcome belongs to an earlier, abandoned
        // write.
        let outcome = self.producer.take_outcomes().pop().filter(|_| self.producer.pending() == 0);
        let Some(mut write) = self.pending_write.take() else { return Ok(()) };
        if let Some(outcome) = outcome {
            let (_, base_offset) = outcome.result.map_err(|_| WriteFailure::Rejected)?;
            write.offset = Some(base_offset + outcome.records.len() as i64 - 1);
            write.deadline = write.deadline.max(ctx.after(self.config.timeout));
        }
        self.is_caught_up = write.offset.is_some_and(|offset| offset < self.read_offset);
        if !self.is_caught_up && ctx.now() >= write.deadline {
            return Err(WriteFailure::TimedOut);
        }
        self.pending_write = (!self.is_caught_up).then_some(write);
        Ok(())
    }
}

/// The minimum delay between attempts to find the end of the topic.
const MIN_RETRY_BACKOFF: SimDuration = SimDuration::from_millis(100);

/// Creates the topic if it's missing. Otherwise, returns what's wrong with it, if anything.
fn prepare_topic(admin: &mut Admin<'_, '_>, replication_factor: i16) -> Step<Option<String>> {
    if admin.list_topics(true)?.iter().any(|topic| topic.name == SCHEMAS_TOPIC) {
        return check_topic(admin);
    }
    let brokers = i16::try_from(admin.describe_cluster(false)?.nodes.len()).unwrap_or(i16::MAX);
    let topic = NewTopic {
        name: SCHEMAS_TOPIC.into(),
        partitions: Some(1),
        replication_factor: Some(replication_factor.min(brokers)),
        assignments: Vec::new(),
        configs: vec![("cleanup.policy".into(), "compact".into())],
    };
    match caught(admin.create_topic(&topic))? {
        Err(thrown) if !thrown.is(ErrorCode::TOPIC_ALREADY_EXISTS) => Err(thrown.into()),
        Err(_) => check_topic(admin),
        Ok(()) => Ok(None),
    }
}

/// Returns Confluent's message unless the topic has one partition and is only compacted.
fn check_topic(admin: &mut Admin<'_, '_>) -> Step<Option<String>> {
    let described = admin.describe_all_topics(&[SCHEMAS_TOPIC.to_owned()].into_iter().collect(), 2_000)?;
    let partitions: usize = described.iter().map(|topic| topic.partitions.len()).sum();
    if partitions != 1 {
        return Ok(Some(format!("The schema topic {SCHEMAS_TOPIC} should have only 1 partition but has {partitions}")));
    }
    let policy = describe_cleanup_policy(SCHEMAS_TOPIC, admin)??;
    let policy = policy.as_deref().unwrap_or("null");
    Ok((policy != "compact").then(|| {
        format!(
            "The retention policy of the schema topic {SCHEMAS_TOPIC} is incorrect. Expected cleanup.policy to be \
             'compact' but it is {policy}"
        )
    }))
}

/// Builds the response for a request whose write failed.
fn write_failure_response(request: &HttpRequest, failure: WriteFailure) -> HttpResponse {
    match (request.method.as_str(), failure) {
        ("POST", WriteFailure::TimedOut) => rest::error(50002, "Register operation timed out"),
        ("POST", WriteFailure::Rejected) => {
            rest::error(50001, "Register schema operation failed while writing to the Kafka store")
        }
        ("PUT", _) => rest::error(50001, "Failed to update compatibility level"),
        (_, WriteFailure::TimedOut) => rest::error(50002, "Delete operation timed out"),
        (_, WriteFailure::Rejected) => rest::error(50001, "Delete operation failed while writing to the Kafka store"),
    }
}

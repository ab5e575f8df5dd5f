//! A schema registry, as Confluent's: a client of the cluster that answers HTTP.
//!
//! It keeps nothing but the compacted topic `_schemas`. At its start it creates the topic, writes a record to learn where
//! the topic ends, and reads up to there. It answers questions from memory. A change is written to the topic, and counts when
//! the registry has read it back; changes take turns.
//!
//! A world has one registry, so there is no election among several, and nothing is forwarded.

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
use crate::client::{Consumer, ConsumerConfig, Producer, ProducerConfig, ProducerRecord, Reads, SeekTo, process};
use crate::machine::{Ctx, Fact, Input, RegistryFact};
use crate::wire::http::{HttpRequest, HttpResponse};
use crate::wire::{ErrorCode, Message};
use rest::Answer;
use std::collections::VecDeque;
use std::sync::Arc;
use store::Change;

/// `kafkastore.init.timeout.ms`: how long it tries to read its topic before it gives up.
const INIT_TIMEOUT: SimDuration = SimDuration::from_secs(60);

/// A registry's process.
#[derive(Clone, Debug)]
pub struct Registry {
    name: Arc<str>,
    config: RegistryConfig,
    bootstrap: Vec<Endpoint>,
    stage: Stage,
    consumer: Consumer,
    producer: Producer,
    store: Store,
    /// The offset behind the last record that it has read.
    read_to: i64,
    /// Whether it has read all that it wrote. After a write that failed, it cannot know.
    is_current: bool,
    /// Requests that wait for their turn.
    waiting: VecDeque<(ConnId, Arc<HttpRequest>)>,
    /// The request whose turn it is, and its answer once the store is current.
    turn: Option<(ConnId, Arc<HttpRequest>, Option<Answer>)>,
    write: Option<Write>,
}

#[derive(Clone, Debug)]
enum Stage {
    /// It sees to it that its topic is there.
    Preparing(Box<AdminClient>),
    /// It reads its topic, until this moment at most.
    Loading(SimTime),
    Serving,
}

/// A record on its way to the topic and back.
#[derive(Clone, Copy, Debug)]
struct Write {
    /// Its offset, once it is acknowledged.
    offset: Option<i64>,
    deadline: SimTime,
}

/// Why a write has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    Refused,
    TimedOut,
}

impl Registry {
    /// A registry that has not started yet.
    pub fn new(name: &str, config: RegistryConfig, bootstrap: Vec<Endpoint>) -> Self {
        let reads = Reads::Partitions(vec![TopicPartition::new(SCHEMAS_TOPIC, 0)]);
        let mut reader = ConsumerConfig::default();
        reader.set("auto.offset.reset", "earliest").expect("a value that it has");
        let consumer = Consumer::new(name, reads, reader, bootstrap.clone());
        // Confluent's does not try a write again.
        let mut writer = ProducerConfig::default();
        writer.set("retries", "0").expect("a value that it has");
        Self {
            name: name.into(),
            stage: Stage::Preparing(Box::new(AdminClient::new(AdminConfig::new(name, bootstrap.clone())))),
            consumer: consumer.reading(usize::MAX, true).seeking(SeekTo::Beginning),
            producer: Producer::new(name, SCHEMAS_TOPIC, writer, None, bootstrap.clone()).reporting(),
            store: Store::new(config.level()),
            read_to: 0,
            is_current: false,
            waiting: VecDeque::new(),
            turn: None,
            write: None,
            config,
            bootstrap,
        }
    }

    /// Its name, and the `client.id` of its clients.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Where it answers HTTP.
    pub fn port(&self) -> u16 {
        self.config.port
    }

    /// What it knows; of a process that has ended, what it knew last.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Whether it has read its topic, and answers.
    pub fn is_ready(&self) -> bool {
        matches!(self.stage, Stage::Serving)
    }

    /// Takes an input.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if matches!(input, Input::Started) {
            *self = Self::new(&self.name.clone(), self.config.clone(), self.bootstrap.clone());
        }
        match (&input, &mut self.stage) {
            (Input::Accepted(..), _) => return,
            (Input::Received(conn, Message::HttpRequest(request)), _) => self.take_request(*conn, request, ctx),
            // Somebody takes it for a broker.
            (Input::Received(conn, Message::Request(_) | Message::Frame(_)), _) => return ctx.close(*conn),
            (_, Stage::Preparing(admin)) => admin.handle(input, ctx),
            _ => process::give(&mut [&mut self.consumer, &mut self.producer], &input, ctx),
        }
        if let Err(message) = self.go_on(ctx) {
            ctx.fact(Fact::ClientError { message });
            ctx.exit();
        }
    }

    /// When it wants to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let own = match &self.stage {
            Stage::Preparing(admin) => return admin.next_deadline(),
            Stage::Loading(until) => Some(*until),
            Stage::Serving => None,
        };
        let own = earlier(own, self.write.map(|write| write.deadline));
        earlier(own, process::next_deadline(&[&self.consumer, &self.producer]))
    }

    /// A question is answered at once, unless its connection is owed an earlier answer.
    fn take_request(&mut self, conn: ConnId, request: &Arc<HttpRequest>, ctx: &mut Ctx<'_>) {
        let mut owed = self.waiting.iter().map(|(conn, _)| conn).chain(self.turn.iter().map(|(conn, ..)| conn));
        match self.is_ready() && !rest::writes(request) && !owed.any(|other| *other == conn) {
            true => ctx.send(conn, rest::answer(&self.store, request).response.into()),
            false => self.waiting.push_back((conn, request.clone())),
        }
    }

    /// Does what can be done now.
    ///
    /// # Errors
    /// Why the process ends.
    fn go_on(&mut self, ctx: &mut Ctx<'_>) -> Result<(), String> {
        self.prepare(ctx)?;
        if matches!(self.stage, Stage::Preparing(_)) {
            return Ok(());
        }
        for read in self.consumer.take_records() {
            Change::read(&read.record).into_iter().for_each(|change| self.store.apply(change));
            self.read_to = read.offset + 1;
        }
        if self.consumer.is_closing() {
            return Err(self.consumer.last_error().unwrap_or_default().to_owned());
        }
        loop {
            let failure = self.follow_write(ctx).err();
            if let Stage::Loading(until) = self.stage {
                self.load(until, failure, ctx)?;
            } else if let (Some(failure), Some((conn, request, _))) =
                (failure, self.turn.take_if(|_| failure.is_some()))
            {
                ctx.send(conn, failed(&request, failure).into());
            }
            if !self.is_ready() || self.write.is_some() || !self.serve(ctx) {
                return Ok(());
            }
        }
    }

    fn prepare(&mut self, ctx: &mut Ctx<'_>) -> Result<(), String> {
        let replication_factor = self.config.replication_factor;
        while let Stage::Preparing(admin) = &mut self.stage
            && admin.has_news()
        {
            match admin.pass(ctx, |admin| create_topic(admin, replication_factor)) {
                Ok(()) => {
                    admin.close(ctx);
                    self.stage = Stage::Loading(ctx.after(INIT_TIMEOUT));
                    process::give(&mut [&mut self.consumer, &mut self.producer], &Input::Started, ctx);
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

    /// Finds the topic's end and reads up to it. A topic that is new may refuse the first write.
    fn load(&mut self, until: SimTime, failure: Option<Failure>, ctx: &mut Ctx<'_>) -> Result<(), String> {
        if self.is_current {
            self.stage = Stage::Serving;
            let versions = self.store.all().filter(|it| !it.deleted).count() as u32;
            ctx.fact(Fact::Registry(RegistryFact::Loaded { versions }));
        } else if ctx.now() >= until {
            let why = self.producer.last_error().unwrap_or("no answer in time");
            return Err(format!("Failed to write Noop record to kafka store: {why}"));
        } else if failure == Some(Failure::Refused) {
            // The next try comes when this one's time is up.
            self.write = Some(Write { offset: None, deadline: ctx.after(self.config.timeout.max(RETRY)) });
        } else if self.write.is_none() {
            self.begin_write(&Change::Noop, until, ctx);
        }
        Ok(())
    }

    /// Takes the next step for the request whose turn it is; false if none waits.
    fn serve(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let next = self.turn.take().or_else(|| self.waiting.pop_front().map(|(conn, request)| (conn, request, None)));
        let Some((conn, request, mut answer)) = next else { return false };
        if self.is_current || !rest::writes(&request) {
            answer.get_or_insert_with(|| rest::answer(&self.store, &request));
        }
        let change = match &mut answer {
            None => Change::Noop,
            Some(answer) if !answer.changes.is_empty() => answer.changes.remove(0),
            Some(Answer { response, fact, .. }) => {
                fact.take().into_iter().for_each(|fact| ctx.fact(Fact::Registry(fact)));
                ctx.send(conn, std::mem::take(response).into());
                return true;
            }
        };
        self.turn = Some((conn, request, answer));
        self.begin_write(&change, ctx.after(self.config.timeout), ctx);
        true
    }

    fn begin_write(&mut self, change: &Change, deadline: SimTime, ctx: &mut Ctx<'_>) {
        (self.write, self.is_current) = (Some(Write { offset: None, deadline }), false);
        let record = ProducerRecord { partition: Some(0), record: change.record(), ..ProducerRecord::default() };
        // A record that is refused at once has an outcome like any other.
        let _ = self.producer.send(record, ctx);
    }

    /// Looks how far the write has come, and forgets it when it is over.
    fn follow_write(&mut self, ctx: &Ctx<'_>) -> Result<(), Failure> {
        // Outcomes come in order. While records are pending, they are of earlier writes that nobody waits for any more.
        let outcome = self.producer.take_outcomes().pop().filter(|_| self.producer.pending() == 0);
        let Some(mut write) = self.write.take() else { return Ok(()) };
        if let Some(outcome) = outcome {
            let (_, first) = outcome.result.map_err(|_| Failure::Refused)?;
            write.offset = Some(first + outcome.records.len() as i64 - 1);
            write.deadline = write.deadline.max(ctx.after(self.config.timeout));
        }
        self.is_current = write.offset.is_some_and(|offset| offset < self.read_to);
        if !self.is_current && ctx.now() >= write.deadline {
            return Err(Failure::TimedOut);
        }
        self.write = Some(write).filter(|_| !self.is_current);
        Ok(())
    }
}

/// The least time between two tries to find the topic's end.
const RETRY: SimDuration = SimDuration::from_millis(100);

fn create_topic(admin: &mut Admin<'_, '_>, replication_factor: i16) -> Step<()> {
    if admin.list_topics(true)?.iter().any(|topic| topic.name == SCHEMAS_TOPIC) {
        return Ok(());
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
        _ => Ok(()),
    }
}

/// The response to a request whose records could not be written.
fn failed(request: &HttpRequest, failure: Failure) -> HttpResponse {
    match (request.method.as_str(), failure) {
        ("POST", Failure::TimedOut) => rest::error(50002, "Register operation timed out"),
        ("POST", Failure::Refused) => {
            rest::error(50001, "Register schema operation failed while writing to the Kafka store")
        }
        ("PUT", _) => rest::error(50001, "Failed to update compatibility level"),
        (_, Failure::TimedOut) => rest::error(50002, "Delete operation timed out"),
        (_, Failure::Refused) => rest::error(50001, "Delete operation failed while writing to the Kafka store"),
    }
}

//! Tools that read records: an application around a real consumer.

use super::console::avro::SERIALIZATION;
use super::out::Out;
use crate::base::{Endpoint, SimDuration, SimTime, earlier};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerConfig, ConsumerRecord, Reads, SeekTo};
use crate::machine::{Ctx, Input};
use std::fmt;

/// How long a tool that nobody watches waits for a record before it gets Ctrl+C, and one that wants so many of them.
const PATIENCE: (SimDuration, SimDuration) = (SimDuration::from_secs(10), SimDuration::from_secs(60));

/// The exceptions of `poll` that have a class of their own, by how their messages begin.
const THROWN: [(&str, &str); 9] = [
    ("Authentication failed", "org.apache.kafka.common.errors.SaslAuthenticationException"),
    ("Client SASL mechanism", "org.apache.kafka.common.errors.UnsupportedSaslMechanismException"),
    ("Unexpected handshake request", "org.apache.kafka.common.errors.IllegalSaslStateException"),
    ("Error deserializing ", SERIALIZATION),
    ("Invalid topics: ", "org.apache.kafka.common.errors.InvalidTopicException"),
    ("Not authorized to access topics: ", "org.apache.kafka.common.errors.TopicAuthorizationException"),
    ("Not authorized to access group: ", "org.apache.kafka.common.errors.GroupAuthorizationException"),
    ("Undefined offset ", "org.apache.kafka.clients.consumer.NoOffsetForPartitionException"),
    ("Fetch position ", "org.apache.kafka.clients.consumer.OffsetOutOfRangeException"),
];

/// What a tool does with its consumer.
pub(super) trait Reader: fmt::Debug + Send + Sync {
    /// A copy, as a snapshot takes it.
    fn copy(&self) -> Box<dyn Reader>;

    /// How it reads. `luck` is a number by chance, for a group's name.
    ///
    /// # Errors
    /// What is thrown for configs that cannot be.
    fn plan(&self, brokers: &[Endpoint], luck: u64) -> Result<Plan, Throwable>;

    /// Something has happened to its consumer, perhaps to its assignment.
    fn look(&mut self, _consumer: &Consumer, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// It has read records. An error is the exit status with which it ends now.
    fn read(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32>;

    /// No record has come for as long as it waits for one.
    fn late(&mut self, ctx: &Ctx<'_>, out: &mut Out);

    /// An exception has come out of `poll`.
    fn thrown(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// An exception was thrown before it had a consumer: it ends with status 1.
    fn not_begun(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// It reads no more: its consumer is about to close.
    fn closes(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// Its consumer is closed: its last words.
    fn ended(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}
}

impl Clone for Box<dyn Reader> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

/// How a tool reads.
pub(super) struct Plan {
    pub(super) reads: Reads,
    pub(super) config: ConsumerConfig,
    /// Where it begins in partitions that it assigns itself.
    pub(super) seek: Option<SeekTo>,
    /// How many records it reads; then it ends.
    pub(super) at_most: Option<usize>,
    /// Whether it also reads the others that the last poll gives.
    pub(super) whole_polls: bool,
    /// How long it waits for a record.
    pub(super) timeout: Option<SimDuration>,
}

/// A tool's process with its consumer.
#[derive(Clone, Debug)]
pub(super) struct Consuming {
    reader: Box<dyn Reader>,
    consumer: Consumer,
    /// How long it waits for a record, and whether somebody would press Ctrl+C then.
    patience: Option<(SimDuration, bool)>,
    waits_since: SimTime,
    exit: Option<i32>,
}

impl Consuming {
    /// A tool that reads, unless it cannot begin; `watched` says that somebody sits before it, who can end it.
    pub(super) fn new(
        mut reader: Box<dyn Reader>,
        name: &str,
        watched: bool,
        brokers: &[Endpoint],
        ctx: &mut Ctx<'_>,
        out: &mut Out,
    ) -> Option<Self> {
        let luck = ctx.rng().below(100_000);
        let plan = reader.plan(brokers, luck).map_err(|thrown| reader.not_begun(&thrown, ctx, out)).ok()?;
        let Plan { reads, config, seek, at_most, whole_polls, timeout } = plan;
        let consumer = Consumer::new(name, reads, config, brokers.to_vec());
        let consumer = consumer.reading(at_most.unwrap_or(usize::MAX), whole_polls);
        let consumer = match seek {
            Some(seek) => consumer.seeking(seek),
            None => consumer,
        };
        let unwatched = if at_most.is_some() { PATIENCE.1 } else { PATIENCE.0 };
        let patience = timeout.map(|timeout| (timeout, false)).or((!watched).then_some((unwatched, true)));
        Some(Self { reader, consumer, patience, waits_since: ctx.now(), exit: None })
    }

    pub(super) fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    /// Takes an input; its exit status once it has ended.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.consumer.handle(input, ctx);
        self.go_on(ctx, out)
    }

    /// Ctrl+C: the consumer leaves its group.
    pub(super) fn interrupt(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if self.exit.replace(exit).is_none() {
            self.consumer.close(ctx);
        }
        self.go_on(ctx, out)
    }

    fn go_on(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.reader.look(&self.consumer, ctx, out);
        let records = self.consumer.take_records();
        if !records.is_empty() && self.exit.is_none() {
            self.waits_since = ctx.now();
            if let Err(exit) = self.reader.read(records, ctx, out) {
                self.end(exit, ctx, out);
            }
        }
        if self.exit.is_none() && self.consumer.is_closing() {
            let mut exit = 0;
            if let Some(message) = self.consumer.last_error() {
                let class = THROWN.iter().find(|(start, _)| message.starts_with(start));
                let class = class.map_or(Throwable::KAFKA, |(_, class)| *class);
                self.reader.thrown(&Throwable::new(class, message), ctx, out);
                exit = i32::from(class == SERIALIZATION);
            }
            self.end(exit, ctx, out);
        }
        if self.late_at().is_some_and(|at| at <= ctx.now()) {
            let (patience, is_pressed) = self.patience.expect("it is late");
            if is_pressed {
                out.error_line(format_args!("Nothing has come for {patience}: Ctrl+C."));
            } else {
                self.reader.late(ctx, out);
            }
            self.end(0, ctx, out);
        }
        let exit = self.exit.filter(|_| self.consumer.has_ended())?;
        self.reader.ended(ctx, out);
        Some(exit)
    }

    fn end(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) {
        if self.exit.is_none() {
            self.exit = Some(exit);
            self.reader.closes(ctx, out);
            self.consumer.close(ctx);
        }
    }

    fn late_at(&self) -> Option<SimTime> {
        let (patience, _) = self.patience.filter(|_| self.exit.is_none())?;
        Some(self.waits_since + patience)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.consumer.next_deadline(), self.late_at())
    }
}

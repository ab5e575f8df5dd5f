//! Runs the tools that consume records, on top of a real consumer.

use super::console::avro::SERIALIZATION;
use super::out::Out;
use crate::base::{Endpoint, SimDuration, SimTime, earlier};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerConfig, ConsumerRecord, Reads, SeekTo};
use crate::machine::{Ctx, Input};
use crate::wire::share::AcknowledgeType;
use std::fmt;

/// How long an unattended tool waits for a record before it gets a Ctrl+C. The second value applies if the tool is
/// waiting for a specific number of records.
const PATIENCE: (SimDuration, SimDuration) = (SimDuration::from_secs(10), SimDuration::from_secs(60));

/// Maps message prefixes to the exception classes that `poll` throws.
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

const GROUP_NOT_FOUND: &str = "org.apache.kafka.common.errors.GroupIdNotFoundException";

/// The tool-specific behavior of a tool that consumes records.
pub(super) trait Reader: fmt::Debug + Send + Sync {
    /// Clones the reader for a snapshot.
    fn copy(&self) -> Box<dyn Reader>;

    /// Returns the consumer's setup. `luck` is a random number for generating a group ID.
    ///
    /// # Errors
    /// Returns the exception for an invalid config.
    fn plan(&self, brokers: &[Endpoint], luck: u64) -> Result<Plan, Throwable>;

    /// Called after the consumer handles an input, which may have changed its assignment.
    fn look(&mut self, _consumer: &Consumer, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// Handles polled records. An `Err` makes the tool exit with that status.
    fn read(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32>;

    /// Returns how a share consumer acknowledges the records of the last `read`, in order.
    fn take_acknowledgments(&mut self) -> Vec<AcknowledgeType> {
        Vec::new()
    }

    /// Called when the tool times out waiting for a record.
    fn late(&mut self, ctx: &Ctx<'_>, out: &mut Out);

    /// Called when `poll` throws an exception.
    fn thrown(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// Called when an exception is thrown before the consumer is created. The tool then exits with status 1.
    fn not_begun(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// Called just before the consumer closes.
    fn closes(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// Called after the consumer has closed, to print any final output.
    fn ended(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}
}

impl Clone for Box<dyn Reader> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

/// How a tool sets up its consumer.
pub(super) struct Plan {
    pub(super) reads: Reads,
    pub(super) config: ConsumerConfig,
    /// The starting position for manually assigned partitions.
    pub(super) seek: Option<SeekTo>,
    /// The tool exits after reading this many records.
    pub(super) at_most: Option<usize>,
    /// Whether to process the whole last poll, even if that exceeds `at_most`.
    pub(super) whole_polls: bool,
    /// How long to wait for a record.
    pub(super) timeout: Option<SimDuration>,
}

/// A running tool and its consumer.
#[derive(Clone, Debug)]
pub(super) struct ConsumerToolProcess {
    reader: Box<dyn Reader>,
    consumer: Consumer,
    /// How long to wait for a record, and whether the wait ends with a simulated Ctrl+C.
    patience: Option<(SimDuration, bool)>,
    waits_since: SimTime,
    exit: Option<i32>,
}

impl ConsumerToolProcess {
    /// Creates the tool, or returns `None` if it fails to start. `watched` means that a user is at the terminal and can
    /// stop it.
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

    /// Handles an input. Returns the exit status once the tool has finished.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.consumer.handle(input, ctx);
        self.go_on(ctx, out)
    }

    /// Handles Ctrl+C by closing the consumer, which leaves its group.
    pub(super) fn interrupt(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if self.exit.replace(exit).is_none() {
            self.consumer.close(ctx);
        }
        self.go_on(ctx, out)
    }

    fn go_on(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        loop {
            self.reader.look(&self.consumer, ctx, out);
            let records = self.consumer.take_records();
            if records.is_empty() || self.exit.is_some() {
                break;
            }
            self.waits_since = ctx.now();
            let result = self.reader.read(records, ctx, out);
            let is_share = self.consumer.is_share();
            if is_share {
                self.consumer.acknowledge_taken(&self.reader.take_acknowledgments(), result.is_err(), ctx);
            }
            if let Err(exit) = result {
                self.end(exit, ctx, out);
            }
            // Only a share consumer has polled again in the meantime.
            if !is_share {
                break;
            }
        }
        if self.exit.is_none() && self.consumer.is_closing() {
            let mut exit = 0;
            if let Some(message) = self.consumer.last_error() {
                let class = match THROWN.iter().find(|(start, _)| message.starts_with(start)) {
                    Some((_, class)) => class,
                    None if message.ends_with(" is not a share group.") => GROUP_NOT_FOUND,
                    None => Throwable::KAFKA,
                };
                self.reader.thrown(&Throwable::new(class, message), ctx, out);
                exit = i32::from(class == SERIALIZATION);
            }
            self.end(exit, ctx, out);
        }
        if self.late_at().is_some_and(|at| at <= ctx.now()) {
            let (patience, is_pressed) = self.patience.expect("`late_at` is only set if there is a timeout");
            if is_pressed {
                out.error_line(format_args!("No records for {patience}, so the tool was stopped with Ctrl+C."));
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

//! Runs the tools that consume records, on top of a real consumer.

use super::console::avro::SERIALIZATION_EXCEPTION;
use super::out::Out;
use crate::base::{Endpoint, SimDuration, SimTime, earlier};
use crate::client::admin::Throwable;
use crate::client::{Consumer, ConsumerRecord, ConsumerSettings, Reads, SeekTo, last_exception};
use crate::machine::{Ctx, Input};
use crate::wire::share::AcknowledgeType;
use std::fmt;

/// How long an unattended tool waits for a record before it gets a Ctrl+C. The second value applies if the tool is
/// waiting for a specific number of records.
const UNATTENDED_TIMEOUTS: (SimDuration, SimDuration) = (SimDuration::from_secs(10), SimDuration::from_secs(60));

/// The tool-specific behavior of a tool that consumes records.
pub(super) trait ConsumerTool: fmt::Debug + Send + Sync {
    /// Clones the tool for a snapshot.
    fn clone_box(&self) -> Box<dyn ConsumerTool>;

    /// Returns the consumer's setup. `group_suffix` is a random number for generating a group ID.
    ///
    /// # Errors
    /// Returns the exception for an invalid config.
    fn consumer_setup(&self, brokers: &[Endpoint], group_suffix: u64) -> Result<ConsumerSetup, Throwable>;

    /// Called after the consumer handles an input, which may have changed its assignment.
    fn after_input(&mut self, _consumer: &Consumer, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// Handles polled records. An `Err` makes the tool exit with that status.
    fn on_records(&mut self, records: Vec<ConsumerRecord>, ctx: &Ctx<'_>, out: &mut Out) -> Result<(), i32>;

    /// Returns how a share consumer acknowledges the records from the last `on_records` call, in order.
    fn take_acknowledgments(&mut self) -> Vec<AcknowledgeType> {
        Vec::new()
    }

    /// Called when the tool times out waiting for a record.
    fn on_timeout(&mut self, ctx: &Ctx<'_>, out: &mut Out);

    /// Called when `poll` throws an exception.
    fn on_poll_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// Called when an exception is thrown before the consumer is created. The tool then exits with status 1.
    fn on_startup_error(&mut self, thrown: &Throwable, ctx: &Ctx<'_>, out: &mut Out);

    /// Called just before the consumer closes.
    fn on_closing(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}

    /// Called after the consumer has closed, to print any final output.
    fn on_closed(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}
}

impl Clone for Box<dyn ConsumerTool> {
    fn clone(&self) -> Self {
        self.clone_box()
    }
}

pub(super) struct ConsumerSetup {
    pub(super) reads: Reads,
    pub(super) config: ConsumerSettings,
    /// The starting position for manually assigned partitions.
    pub(super) seek: Option<SeekTo>,
    /// The tool exits after reading this many records.
    pub(super) max_records: Option<usize>,
    /// Whether to process the whole last poll, even if that exceeds `max_records`.
    pub(super) finishes_last_poll: bool,
    /// How long to wait for a record.
    pub(super) timeout: Option<SimDuration>,
}

/// A running tool and its consumer.
#[derive(Clone, Debug)]
pub(super) struct ConsumerToolProcess {
    tool: Box<dyn ConsumerTool>,
    consumer: Consumer,
    /// How long to wait for a record, and whether the wait ends with a simulated Ctrl+C.
    idle_timeout: Option<(SimDuration, bool)>,
    idle_since: SimTime,
    exit: Option<i32>,
}

impl ConsumerToolProcess {
    /// Creates the tool, or returns `None` if it fails to start. `is_interactive` means that a user is at the terminal
    /// and can stop it.
    pub(super) fn new(
        mut tool: Box<dyn ConsumerTool>,
        name: &str,
        is_interactive: bool,
        brokers: &[Endpoint],
        ctx: &mut Ctx<'_>,
        out: &mut Out,
    ) -> Option<Self> {
        let group_suffix = ctx.rng().below(100_000);
        let setup = tool
            .consumer_setup(brokers, group_suffix)
            .map_err(|thrown| tool.on_startup_error(&thrown, ctx, out))
            .ok()?;
        let ConsumerSetup { reads, config, seek, max_records, finishes_last_poll, timeout } = setup;
        let consumer = config.into_consumer(name, reads, brokers.to_vec());
        let consumer = consumer.reading(max_records.unwrap_or(usize::MAX), finishes_last_poll);
        let consumer = match seek {
            Some(seek) => consumer.seeking(seek),
            None => consumer,
        };
        let unattended_timeout = if max_records.is_some() { UNATTENDED_TIMEOUTS.1 } else { UNATTENDED_TIMEOUTS.0 };
        let idle_timeout =
            timeout.map(|timeout| (timeout, false)).or((!is_interactive).then_some((unattended_timeout, true)));
        Some(Self { tool, consumer, idle_timeout, idle_since: ctx.now(), exit: None })
    }

    pub(super) fn consumer(&self) -> &Consumer {
        &self.consumer
    }

    /// Handles an input. Returns the exit status once the tool has finished.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.consumer.handle(input, ctx);
        self.advance(ctx, out)
    }

    /// Handles Ctrl+C by closing the consumer, which leaves its group.
    pub(super) fn interrupt(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if self.exit.replace(exit).is_none() {
            self.consumer.close(ctx);
        }
        self.advance(ctx, out)
    }

    fn advance(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        loop {
            self.tool.after_input(&self.consumer, ctx, out);
            let records = self.consumer.take_records();
            if records.is_empty() || self.exit.is_some() {
                break;
            }
            self.idle_since = ctx.now();
            let result = self.tool.on_records(records, ctx, out);
            let is_share = self.consumer.is_share();
            if is_share {
                self.consumer.acknowledge_taken(&self.tool.take_acknowledgments(), result.is_err(), ctx);
            }
            if let Err(exit) = result {
                self.close(exit, ctx, out);
            }
            // Only a share consumer has polled again in the meantime.
            if !is_share {
                break;
            }
        }
        if self.exit.is_none() && self.consumer.is_closing() {
            let mut exit = 0;
            if let Some(thrown) = last_exception(&self.consumer) {
                self.tool.on_poll_error(thrown, ctx, out);
                exit = i32::from(thrown.class() == SERIALIZATION_EXCEPTION);
            }
            self.close(exit, ctx, out);
        }
        if self.idle_deadline().is_some_and(|at| at <= ctx.now()) {
            let (timeout, is_interrupt) = self.idle_timeout.expect("there is only a deadline if there is a timeout");
            if is_interrupt {
                out.error_line(format_args!("No records for {timeout}, so the tool was stopped with Ctrl+C."));
            } else {
                self.tool.on_timeout(ctx, out);
            }
            self.close(0, ctx, out);
        }
        let exit = self.exit.filter(|_| self.consumer.has_ended())?;
        self.tool.on_closed(ctx, out);
        Some(exit)
    }

    fn close(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) {
        if self.exit.is_none() {
            self.exit = Some(exit);
            self.tool.on_closing(ctx, out);
            self.consumer.close(ctx);
        }
    }

    fn idle_deadline(&self) -> Option<SimTime> {
        let (timeout, _) = self.idle_timeout.filter(|_| self.exit.is_none())?;
        Some(self.idle_since + timeout)
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.consumer.next_deadline(), self.idle_deadline())
    }
}

//! Runs the tools that produce records, on top of a real producer.

use super::out::Out;
use crate::base::{Endpoint, SimTime, earlier};
use crate::client::admin::Throwable;
use crate::client::{Outcome, Produced, Producer, ProducerRecord, ProducerSettings};
use crate::machine::{Ctx, Input};
use std::fmt;

/// After printing this many bytes, a tool continues on its next wakeup, so that the simulator can check its limits.
const MAX_OUTPUT_PER_INPUT: usize = 16 << 20;

/// The tool-specific behavior of a tool that produces records.
pub(super) trait ProducerTool: fmt::Debug + Send + Sync {
    /// Clones the tool for a snapshot.
    fn clone_box(&self) -> Box<dyn ProducerTool>;

    /// Returns the topic and the producer's configs.
    ///
    /// # Errors
    /// Returns the exception for an invalid config.
    fn producer_setup(&self, brokers: &[Endpoint]) -> Result<(String, ProducerSettings), Throwable>;

    /// Returns the next step, once the producer can accept a record. `pending` is the number of records that haven't
    /// been acknowledged or failed yet.
    fn next_action(&mut self, pending: u64, ctx: &Ctx<'_>, out: &mut Out) -> NextAction;

    /// Handles the result of sending some records.
    fn on_completion(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out);

    /// Handles a line of interactive input. `None` means end of input.
    fn on_stdin_line(&mut self, _line: Option<&str>) {}

    /// Called after the producer has closed or Ctrl+C has stopped it, to print any final output.
    fn on_closed(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}
}

impl Clone for Box<dyn ProducerTool> {
    fn clone(&self) -> Self {
        self.clone_box()
    }
}

pub(super) enum NextAction {
    Send(ProducerRecord),
    /// Waits until the given time, or for the next event if `None`.
    Wait(Option<SimTime>),
    /// Closes the producer, which flushes its buffered records, and exits with this status.
    Close(i32),
}

/// A running tool and its producer.
#[derive(Clone, Debug)]
pub(super) struct ProducerToolProcess {
    tool: Box<dyn ProducerTool>,
    producer: Producer,
    next_at: Option<SimTime>,
    exit: Option<i32>,
}

impl ProducerToolProcess {
    pub(super) fn new(tool: Box<dyn ProducerTool>, name: &str, brokers: &[Endpoint]) -> Result<Self, Throwable> {
        let (topic, config) = tool.producer_setup(brokers)?;
        let producer = config.into_producer(name, &topic, None, brokers.to_vec()).reporting();
        Ok(Self { tool, producer, next_at: None, exit: None })
    }

    pub(super) fn producer(&self) -> &Producer {
        &self.producer
    }

    /// Handles an input. Returns the exit status once the tool has finished.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.producer.handle(input, ctx);
        self.advance(ctx, out)
    }

    /// Handles a line of interactive input. `None` means end of input.
    pub(super) fn handle_stdin_line(&mut self, line: Option<&str>, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.tool.on_stdin_line(line);
        self.advance(ctx, out)
    }

    /// Handles Ctrl+C. The producer still flushes its buffered records.
    pub(super) fn interrupt(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if self.exit.replace(exit).is_none() {
            self.producer.close(ctx);
        }
        self.advance(ctx, out)
    }

    fn advance(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        let before = Produced::by(&self.producer);
        loop {
            for outcome in self.producer.take_outcomes() {
                self.tool.on_completion(&outcome, ctx, out);
            }
            if let Some(exit) = self.exit.filter(|_| self.producer.has_ended()) {
                self.tool.on_closed(ctx, out);
                return Some(exit);
            }
            self.next_at = None;
            if self.exit.is_some() || self.producer.blocked() > 0 {
                return None;
            }
            if Produced::by(&self.producer).since(before).exceeds_input_limit()
                || out.stdout.len() + out.stderr.len() > MAX_OUTPUT_PER_INPUT
            {
                self.next_at = Some(ctx.now());
                return None;
            }
            match self.tool.next_action(self.producer.pending(), ctx, out) {
                // The tool gets the result through `on_completion`, even if the record is rejected immediately.
                NextAction::Send(record) => {
                    let _ = self.producer.send(record, ctx);
                }
                NextAction::Wait(until) => {
                    self.next_at = until;
                    return None;
                }
                NextAction::Close(exit) => {
                    self.exit = Some(exit);
                    self.producer.close(ctx);
                }
            }
        }
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.producer.next_deadline(), self.next_at)
    }
}

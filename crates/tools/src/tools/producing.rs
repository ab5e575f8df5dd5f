//! Tools that write records: an application around a real producer.

use super::out::Out;
use crate::base::{Endpoint, SimTime, earlier};
use crate::client::admin::Throwable;
use crate::client::{Outcome, Producer, ProducerConfig, ProducerRecord};
use crate::machine::{Ctx, Input};
use std::fmt;

/// What a tool does with its producer.
pub(super) trait Writer: fmt::Debug + Send + Sync {
    /// A copy, as a snapshot takes it.
    fn copy(&self) -> Box<dyn Writer>;

    /// Its topic, and its producer's configs; `brokers` is where the cluster can be reached.
    ///
    /// # Errors
    /// What is thrown for configs that cannot be.
    fn producer(&self, brokers: &[Endpoint]) -> Result<(String, ProducerConfig), Throwable>;

    /// What it does now that the producer can take a record. `pending` records are neither acknowledged nor given up.
    fn next(&mut self, pending: u64, ctx: &Ctx<'_>, out: &mut Out) -> Next;

    /// What became of some of its records.
    fn told(&mut self, outcome: &Outcome, ctx: &Ctx<'_>, out: &mut Out);

    /// A line of standard input has been typed, or its end.
    fn typed(&mut self, _line: Option<&str>) {}

    /// Its producer is closed, or Ctrl+C has ended it: its last words.
    fn ended(&mut self, _ctx: &Ctx<'_>, _out: &mut Out) {}
}

impl Clone for Box<dyn Writer> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

/// What a writer does next.
pub(super) enum Next {
    /// It sends a record.
    Send(ProducerRecord),
    /// It waits: until a moment, or only for what it is told.
    Wait(Option<SimTime>),
    /// It closes its producer, which sends what it holds, and ends with this exit status.
    Close(i32),
}

/// A tool's process with its producer.
#[derive(Clone, Debug)]
pub(super) struct Producing {
    writer: Box<dyn Writer>,
    producer: Producer,
    next_at: Option<SimTime>,
    exit: Option<i32>,
}

impl Producing {
    pub(super) fn new(writer: Box<dyn Writer>, name: &str, brokers: &[Endpoint]) -> Result<Self, Throwable> {
        let (topic, config) = writer.producer(brokers)?;
        let producer = Producer::new(name, &topic, config, None, brokers.to_vec()).reporting();
        Ok(Self { writer, producer, next_at: None, exit: None })
    }

    pub(super) fn producer(&self) -> &Producer {
        &self.producer
    }

    /// Takes an input; its exit status once it has ended.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.producer.handle(input, ctx);
        self.go_on(ctx, out)
    }

    /// Somebody types a line, or the end of standard input.
    pub(super) fn typed(&mut self, line: Option<&str>, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        self.writer.typed(line);
        self.go_on(ctx, out)
    }

    /// Ctrl+C: the producer still sends what it holds.
    pub(super) fn interrupt(&mut self, exit: i32, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        if self.exit.replace(exit).is_none() {
            self.producer.close(ctx);
        }
        self.go_on(ctx, out)
    }

    fn go_on(&mut self, ctx: &mut Ctx<'_>, out: &mut Out) -> Option<i32> {
        loop {
            for outcome in self.producer.take_outcomes() {
                self.writer.told(&outcome, ctx, out);
            }
            if let Some(exit) = self.exit.filter(|_| self.producer.has_ended()) {
                self.writer.ended(ctx, out);
                return Some(exit);
            }
            self.next_at = None;
            if self.exit.is_some() || self.producer.blocked() > 0 {
                return None;
            }
            match self.writer.next(self.producer.pending(), ctx, out) {
                // What comes of it, it is told: also of a record that is refused at once.
                Next::Send(record) => drop(self.producer.send(record, ctx)),
                Next::Wait(until) => {
                    self.next_at = until;
                    return None;
                }
                Next::Close(exit) => {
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

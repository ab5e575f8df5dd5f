//! Defines a shard's inputs (`Turn`) and its outputs to the owning broker (`Effect`).

use crate::base::{Rng, SimTime};
use crate::machine::Ctx;
use crate::machine::logging::{LogSink, Outbox, ToValue};
use uuid::Uuid;

/// Identifies a request that a shard may respond to later. The broker uses it to find the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestToken(pub u64);

/// Identifies a write to the shard's partition. Writes must be appended in ID order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WriteId(pub u64);

/// An action that a shard asks its broker to perform. `R` is the record type, `A` the response type, and `E` the event
/// type. Effects must be executed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect<R, A, E> {
    /// Appends records to the shard's partition. The broker reports the write as committed once the high watermark
    /// passes it, or as failed if the log rejects it.
    Append {
        write: WriteId,
        records: Vec<R>,
        /// Whether the records must go in a single batch. Expiration tombstones don't have to.
        atomic: bool,
        /// The producer ID and epoch, if the write is transactional.
        producer: Option<(i64, i16)>,
    },
    /// Responds to a request.
    Respond {
        request: RequestToken,
        /// The response, already adapted to the request's API version.
        response: A,
    },
    /// Reports an event to the broker.
    Event(E),
}

/// The source of randomness for new member IDs.
pub trait MemberIdRandom {
    /// Returns the UUID suffix for a new member ID.
    fn member_uuid(&mut self) -> Uuid;
}

impl MemberIdRandom for Rng {
    fn member_uuid(&mut self) -> Uuid {
        uuid::Builder::from_random_bytes(self.bytes16()).into_uuid()
    }
}

/// The context passed to a shard with each input. `F` is the effect type.
pub struct Turn<'a, F> {
    pub(in crate::broker) now: SimTime,
    pub(in crate::broker) start_ms: i64,
    pub(in crate::broker) random: &'a mut dyn MemberIdRandom,
    pub(in crate::broker) effects: &'a mut Vec<F>,
    /// `None` while logging is off.
    outbox: Option<Outbox>,
}

impl<'a, F> Turn<'a, F> {
    /// Creates a turn at `now` in a simulation that started at `start_ms` (ms since the Unix epoch).
    pub fn new(now: SimTime, start_ms: i64, random: &'a mut dyn MemberIdRandom, effects: &'a mut Vec<F>) -> Self {
        Self { now, start_ms, random, effects, outbox: None }
    }

    /// Returns the current time in ms since the Unix epoch.
    pub(in crate::broker) fn now_ms(&self) -> i64 {
        self.start_ms + (self.now.0 / 1_000) as i64
    }

    pub(in crate::broker) fn push(&mut self, effect: F) {
        self.effects.push(effect);
    }
}

impl<F> LogSink for Turn<'_, F> {
    fn outbox(&mut self) -> Option<&mut Outbox> {
        self.outbox.as_mut()
    }
}

/// Runs `action` with a new turn for a partition's shard, and returns the effects. Log lines go to the broker's log.
pub(super) fn run_turn<F>(partition: i32, ctx: &mut Ctx<'_>, action: impl FnOnce(&mut Turn<'_, F>)) -> Vec<F> {
    let mut effects = Vec::new();
    let (now, start_ms) = (ctx.now(), ctx.start_ms());
    let outbox = ctx.outbox().map(|_| Outbox::default());
    let mut turn = Turn { outbox, ..Turn::new(now, start_ms, ctx.rng(), &mut effects) };
    action(&mut turn);
    forward_log(turn.outbox, partition, ctx);
    effects
}

/// Moves a shard's events to the broker's log, with the shard's partition as their subject.
#[inline(never)]
fn forward_log(shard_outbox: Option<Outbox>, partition: i32, ctx: &mut Ctx<'_>) {
    let (Some(shard_outbox), Some(broker_outbox)) = (shard_outbox, ctx.outbox()) else { return };
    for mut event in shard_outbox.events {
        event.source.subject = partition.to_value();
        broker_outbox.events.push(event);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::logging::loggers::GROUP_METADATA;
    use crate::machine::logging::{Value, log, with_outbox};

    #[test]
    fn log_lines_from_a_turn_reach_the_broker() {
        let (mut rng, mut next_conn, mut effects) = (Rng::stream(1, "test"), 0, Vec::new());
        let mut outbox = Outbox::default();
        let mut ctx =
            with_outbox(Ctx::new(SimTime::ZERO, 0, &mut rng, &mut next_conn, &mut effects), Some(&mut outbox));
        run_turn::<()>(7, &mut ctx, |turn| log!(turn, Info, GROUP_METADATA, "Loaded {} groups.", 3_i32));
        assert_eq!(outbox.events.len(), 1);
        assert!(matches!(outbox.events[0].source.subject, Value::Number(7)));
    }
}

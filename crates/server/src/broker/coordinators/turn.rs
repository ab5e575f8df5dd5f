//! What a coordinator's shard is given to act with, and what it asks of the broker that owns it.

use crate::base::{Rng, SimTime};
use uuid::Uuid;

/// A request that a shard may answer later: a number by which its owner finds the connection again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestToken(pub u64);

/// A write to the shard's partition, numbered in the order in which writes are to be appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WriteId(pub u64);

/// What a shard asks of its owner: `R` are its log's records, `A` its answers, `E` what else it tells. Effects are to be
/// carried out in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect<R, A, E> {
    /// Append records to the shard's partition. The owner reports the write as committed when the high watermark has
    /// passed them, or as failed when the log has refused them.
    Append {
        /// The write's number.
        write: WriteId,
        /// What to append, in this order.
        records: Vec<R>,
        /// Whether it must be one batch. Tombstones of what has expired need not be.
        atomic: bool,
        /// The producer in whose transaction they are, if they are: its id and epoch.
        producer: Option<(i64, i16)>,
    },
    /// Answer a request.
    Respond {
        /// The request.
        request: RequestToken,
        /// The answer, as the request's version has it.
        response: A,
    },
    /// Something that happened.
    Event(E),
}

/// Where the ids of new members come from.
pub trait MemberIdRandom {
    /// The UUID that a new member's id ends with.
    fn member_uuid(&mut self) -> Uuid;
}

impl MemberIdRandom for Rng {
    fn member_uuid(&mut self) -> Uuid {
        uuid::Builder::from_random_bytes(self.bytes16()).into_uuid()
    }
}

/// What a shard is given with each input. `F` are its effects.
pub struct Turn<'a, F> {
    pub(in crate::broker) now: SimTime,
    pub(in crate::broker) start_ms: i64,
    pub(in crate::broker) random: &'a mut dyn MemberIdRandom,
    pub(in crate::broker) effects: &'a mut Vec<F>,
}

impl<'a, F> Turn<'a, F> {
    /// An input at `now` in a world that started at `start_ms` (ms since the Unix epoch).
    pub fn new(now: SimTime, start_ms: i64, random: &'a mut dyn MemberIdRandom, effects: &'a mut Vec<F>) -> Self {
        Self { now, start_ms, random, effects }
    }

    /// The moment as a timestamp: ms since the Unix epoch.
    pub(in crate::broker) fn now_ms(&self) -> i64 {
        self.start_ms + (self.now.0 / 1_000) as i64
    }

    pub(in crate::broker) fn push(&mut self, effect: F) {
        self.effects.push(effect);
    }
}
